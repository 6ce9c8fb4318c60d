//! The controlling side of the library in `preload`: it sets a bot's clock and expires its timers. Times are
//! nanoseconds since 1970.
#![allow(unsafe_code)]

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::sync::atomic::Ordering::SeqCst;
use std::{env, io};

use memmap2::{MmapOptions, MmapRaw};
use rustix::process::{Pid, Signal, kill_process};

use crate::linux::signal_thread;
use crate::process_tree::{ProcessTree, RealClockProcess, UnseenWait};
use crate::shared::{FAR_FUTURE_S, SharedClock, VARIABLE, WAKE_SIGNAL};

const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/preload.so"));
/// The environment variable with the path of the clock for `own_clock`.
pub(crate) const OWN_VARIABLE: &str = "SIMULATED_EXCHANGE_CLOCK";
/// What the monotonic clocks show at the start. Programs often take 0 for "long ago".
const UPTIME_NS: i64 = 7 * 24 * 3_600 * 1_000_000_000;

pub struct VirtualClock {
    map: MmapRaw,
    file: PathBuf,
}

/// A thread that waits with a timeout, or an alarm. Timers sort in the order in which they have to expire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timer {
    pub deadline: u64,
    /// Negative for an alarm.
    pub thread: i32,
    pub process: i32,
    index: usize,
}

/// Whether this process runs on a virtual clock. Such a clock stands while any thread works.
pub fn is_in_use() -> bool {
    static IS_IN_USE: LazyLock<bool> = LazyLock::new(|| env::var_os(OWN_VARIABLE).is_some());
    *IS_IN_USE
}

/// What the library has counted in all processes of the bot.
pub struct Usage {
    pub clock_reads: u64,
    /// Responses of servers other than the exchange.
    pub awaited_responses: i32,
    pub has_timerfd: bool,
}

/// The environment variable with the libraries that a program loads first.
pub const PRELOAD_VARIABLE: &str = "LD_PRELOAD";

/// The environment variable that loads a library before those that it names already.
pub fn preloading(library: &Path) -> (&'static str, String) {
    let others = env::var(PRELOAD_VARIABLE).map(|it| format!(":{it}")).unwrap_or_default();
    (PRELOAD_VARIABLE, format!("{}{others}", library.display()))
}

impl VirtualClock {
    /// Writes the clock's file and the library into a folder.
    pub fn create(folder: &Path, start: u64) -> io::Result<VirtualClock> {
        let path = folder.canonicalize()?.join("clock");
        if path.to_str().is_none_or(|it| it.contains([' ', ':'])) {
            return Err(io::Error::other(
                "the path of a preloaded library must have no space or colon: set TMPDIR",
            ));
        }
        fs::write(path.with_extension("so"), LIBRARY)?;
        let library = File::open(path.with_extension("so"))?;
        // SAFETY: the map is dropped without being read.
        if let Err(error) = unsafe { MmapOptions::new().map_exec(&library) } {
            return Err(io::Error::other(format!(
                "a library in {} cannot be executed ({error}): set TMPDIR to a folder that is not mounted noexec",
                folder.display()
            )));
        }
        fs::write(&path, vec![0; size_of::<SharedClock>()])?;
        let map = MmapRaw::map_raw(&File::options().read(true).write(true).open(&path)?)?;
        let clock = VirtualClock { map, file: path };
        clock.shared().boot.store(start.cast_signed() - UPTIME_NS, SeqCst);
        clock.advance_to(start);
        Ok(clock)
    }

    /// What this system's shell says if it cannot load the library, as in Alpine Linux. Its other warnings do not count.
    pub fn load_error(&self) -> Option<String> {
        let output = Command::new("sh").args(["-c", ":"]).envs(self.variables()).output().ok()?;
        let said = String::from_utf8_lossy(&output.stderr);
        let library = self.file.with_extension("so").display().to_string();
        let line = match said.lines().find(|line| line.contains(&library)) {
            Some(line) => line,
            None if output.status.success() => return None,
            None => said.lines().last().unwrap_or_default(),
        };
        // The library's own message is written for a backtest, and has its cause between these marks.
        let own = line.split_once("the bot: ").and_then(|(_, rest)| rest.split(';').next());
        Some(format!(
            "`sh` cannot load the clock library ({}): {}",
            output.status,
            own.unwrap_or(line)
        ))
    }

    /// The ports on which the bot reaches the exchange, up to four. Others belong to servers that keep the real clock.
    pub fn set_exchange_ports(&self, ports: &[u16]) {
        for (known, port) in self.shared().exchange_ports.iter().zip(ports) {
            known.store(*port, SeqCst);
        }
    }

    /// An empty tree that takes in the processes whose environment names this clock.
    pub fn process_tree(&self) -> io::Result<ProcessTree> {
        let [_, (name, file), _] = self.variables();
        ProcessTree::with_variable(&format!("{name}={file}"))
    }

    fn shared(&self) -> &SharedClock {
        // SAFETY: the map is aligned to a page and has the size of this type, which consists of atomics.
        unsafe { &*self.map.as_ptr().cast() }
    }

    /// The environment variables of a process that is to use this clock.
    pub fn variables(&self) -> [(&'static str, String); 3] {
        [
            preloading(&self.file.with_extension("so")),
            (VARIABLE.to_str().unwrap_or_default(), self.file.display().to_string()),
            // With io_uring, Node would sleep while the kernel works for it.
            ("UV_USE_IO_URING", "0".to_owned()),
        ]
    }

    /// The environment variable with which this program uses this clock.
    pub fn own_variable(&self) -> (&'static str, &Path) {
        (OWN_VARIABLE, &self.file)
    }

    pub fn now(&self) -> u64 {
        self.shared().now.load(SeqCst).cast_unsigned()
    }

    /// It expires no timer.
    pub fn advance_to(&self, time: u64) {
        self.shared().now.fetch_max(time.cast_signed(), SeqCst);
    }

    pub fn usage(&self) -> Usage {
        let shared = self.shared();
        Usage {
            clock_reads: shared.reads.load(SeqCst),
            awaited_responses: shared.awaited.load(SeqCst),
            has_timerfd: shared.has_timerfd.load(SeqCst),
        }
    }

    /// Returns the processes of a sleeping tree that do not use this clock.
    pub fn real_clock_processes(
        &self,
        tree: &mut ProcessTree,
        except: Option<u32>,
    ) -> Vec<RealClockProcess> {
        tree.real_clock_processes(&self.file, except)
    }

    /// Returns a wait in a sleeping tree that this clock cannot end. Call [`VirtualClock::real_clock_processes`] first.
    pub fn unseen_wait(&self, tree: &mut ProcessTree) -> Option<UnseenWait> {
        let used = self.shared().timers.iter().take(self.shared().timers_used.load(SeqCst));
        tree.unseen_wait(&Vec::from_iter(used.map(|timer| timer.thread.load(SeqCst))))
    }

    /// Returns the timers of a sleeping tree, and frees those of threads that were killed.
    pub fn timers(&self, tree: &ProcessTree) -> impl Iterator<Item = Timer> {
        let used = self.shared().timers.iter().take(self.shared().timers_used.load(SeqCst));
        used.enumerate().filter_map(|(index, timer)| {
            let thread = Some(timer.thread.load(SeqCst)).filter(|it| *it != 0)?;
            let process = tree.process_of(thread.abs());
            if process.is_none() && !Path::new(&format!("/proc/{}", thread.abs())).exists() {
                let _ = timer.thread.compare_exchange(thread, 0, SeqCst, SeqCst);
            }
            let deadline = timer.deadline.load(SeqCst).cast_unsigned();
            if deadline > self.now() {
                // If several timers expire at once, one thread can wake another first, whose next timer is then hit.
                timer.real_deadline[0].store(FAR_FUTURE_S, SeqCst);
            }
            (timer.real_deadline[0].load(SeqCst) > 0).then_some(Timer {
                deadline,
                thread,
                process: process?,
                index,
            })
        })
    }

    /// Wakes the timer's thread. The clock must have reached its deadline.
    pub fn expire(&self, timer: Timer) {
        let shared = &self.shared().timers[timer.index];
        if shared.thread.load(SeqCst) != timer.thread
            || shared.deadline.load(SeqCst).cast_unsigned() != timer.deadline
        {
            return;
        }
        if timer.thread < 0 {
            return self.send_alarm(timer);
        }
        shared.real_deadline[0].store(0, SeqCst);
        // The thread may have been killed just now.
        let _ = signal_thread(timer.process, timer.thread, WAKE_SIGNAL);
    }

    fn send_alarm(&self, timer: Timer) {
        let shared = &self.shared().timers[timer.index];
        let interval = shared.interval.load(SeqCst);
        if interval > 0 {
            // As in the kernel, the intervals that were missed give no signals.
            let now = self.now().cast_signed();
            let last = now - (now - timer.deadline.cast_signed()) % interval;
            shared.deadline.store(last.saturating_add(interval), SeqCst);
        } else {
            shared.thread.store(0, SeqCst);
        }
        // The process may have ended just now.
        let _ = Pid::from_raw(timer.process).map(|process| kill_process(process, Signal::ALARM));
    }
}
