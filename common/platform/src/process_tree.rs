//! Finds out from `/proc` whether all descendants of this process, or of some others, sleep.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt};
use std::path::Path;
use std::time::{Duration, Instant};

use crate::linux::{adopt_orphans, cpu_time_of};
use crate::real_timeouts;

/// Positions among the fields of `stat` that follow the name.
const STATE: usize = 0;
const PARENT: usize = 1;
const CODE_END: usize = 24;
const STACK_START: usize = 25;
/// The id, the name and the state are within this many bytes.
const STATE_BYTES: usize = 40;
/// The column of `softnet_stat` with the number of packets that a CPU has yet to deliver.
const BACKLOG: usize = 11;
/// The type and the owner of the ELF note that Go's linker puts near the beginning of a program.
const GO_NOTE: &[u8] = b"\x04\0\0\0Go\0\0";
const PROGRAM_HEAD_BYTES: u64 = 16 * 1024;
/// Listing the descriptors costs as much as several steps of the clock.
const DESCRIPTORS_INTERVAL: Duration = Duration::from_millis(20);

pub struct ProcessTree {
    own_id: i32,
    /// The tree has their descendants. This process is a root, unless there is a `variable`.
    roots: BTreeSet<i32>,
    /// `NAME=VALUE`. A process with it in its environment is a root too, so that one that has detached is found.
    variable: Option<String>,
    /// Threads of this process whose names begin like this are watched too.
    own_threads: &'static [&'static str],
    processes: BTreeMap<i32, Process>,
    unrelated: BTreeSet<i32>,
    /// The one that was last seen working comes first.
    threads: Vec<Thread>,
    /// It ends with the last id that the system has given out. `None` if it does not, as in gVisor.
    load: Option<File>,
    packets: Option<File>,
    /// The last id that the system had given out at the last scan, if that scan is still complete.
    scanned_to: Option<String>,
    /// The inodes of the pipes that the processes have in place of a terminal.
    empty_inputs: BTreeSet<u64>,
    buffer: Vec<u8>,
}

struct Thread {
    id: i32,
    process: i32,
    stat: File,
    /// It shows the system call in which the thread sleeps. `None` until it could be opened.
    call: Option<File>,
}

impl Thread {
    /// Describes a wait of the sleeping thread that has, or may have, a timeout on the real clock.
    fn real_timeout(&mut self, buffer: &mut [u8]) -> Option<String> {
        let path = || format!("/proc/{}/task/{}/syscall", self.process, self.id);
        if self.call.is_none() {
            self.call = File::open(path()).ok();
        }
        let call = self.call.as_ref().map_or("", |file| read(file, buffer));
        if call.is_empty() {
            let error =
                fs::read(path()).err().map_or("it is empty".to_owned(), |error| error.to_string());
            return Some(format!("may wait on real time, which {} does not show: {error}", path()));
        }
        real_timeouts::in_system_call(self.process, call)
    }
}

#[derive(Default)]
struct Process {
    parent: i32,
    /// Addresses that change when it runs another program.
    layout: [Option<u64>; 2],
    /// `None` until its current program has been examined.
    clock: Option<ClockUse>,
    descriptors_listed: Option<Instant>,
    /// Its CPU time when the tree was last found asleep, and when its waits were last found to be on the virtual clock.
    cpu_time: Option<Duration>,
    cpu_time_examined: Option<Duration>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ClockUse {
    /// It has the library.
    Preloaded,
    Real,
    /// It is no part of the bot.
    Exempt,
}

/// A wait on the real clock, in a process that has the library.
pub struct UnseenWait {
    /// The name of the process.
    pub name: String,
    /// What was seen, as the rest of a sentence that begins with the name.
    pub cause: String,
}

/// A process whose clock cannot be replaced.
pub struct RealClockProcess {
    pub name: String,
    /// It has a child or reads from a pipe, so it probably waits for another process and not for a timer.
    pub is_auxiliary: bool,
}

impl ProcessTree {
    pub fn new(own_threads: &'static [&'static str]) -> io::Result<ProcessTree> {
        adopt_orphans()?;
        let mut tree = ProcessTree { own_threads, ..ProcessTree::empty()? };
        tree.add_root(std::process::id());
        Ok(tree)
    }

    pub(crate) fn with_variable(variable: &str) -> io::Result<ProcessTree> {
        Ok(ProcessTree { variable: Some(variable.to_owned()), ..ProcessTree::empty()? })
    }

    pub fn add_root(&mut self, process: u32) {
        self.roots.insert(process.cast_signed());
        self.scanned_to = None;
    }

    fn empty() -> io::Result<ProcessTree> {
        Ok(ProcessTree {
            own_id: std::process::id().cast_signed(),
            roots: BTreeSet::new(),
            variable: None,
            own_threads: &[],
            processes: BTreeMap::new(),
            unrelated: BTreeSet::new(),
            threads: Vec::new(),
            load: Some(File::open("/proc/loadavg")?).filter(shows_new_threads),
            packets: File::open("/proc/net/softnet_stat").ok(),
            scanned_to: None,
            empty_inputs: BTreeSet::new(),
            buffer: vec![0; 64 * 1024],
        })
    }

    /// Names a pipe into which nothing is ever written. Having it as input does not make a process auxiliary.
    pub fn add_empty_input(&mut self, pipe: impl AsFd) -> io::Result<()> {
        self.empty_inputs.insert(File::from(pipe.as_fd().try_clone_to_owned()?).metadata()?.ino());
        Ok(())
    }

    /// Whether all threads slept at one moment of this call, with no packet on its way. They are read one by one, so
    /// their CPU time must not change meanwhile. The caller has to check that for the threads of this process.
    pub fn is_asleep(&mut self) -> bool {
        // Most checks that fail find the same thread at work.
        if !self.threads.is_empty() && !self.sleeps(0) {
            return false;
        }
        self.processes.iter_mut().for_each(|(id, process)| process.cpu_time = cpu_time_of(*id));
        if self.has_packets() || !self.known_threads_sleep() {
            return false;
        }
        let last_id = self.load.as_ref().and_then(last_id);
        let is_complete = last_id.is_some() && last_id == self.scanned_to;
        // A short process may end before the scan finds it. It has then woken its parent, which may still wait for a
        // core, so the threads are read again.
        if !is_complete && (self.scan() || self.has_packets() || !self.known_threads_sleep()) {
            return false;
        }
        let is_asleep =
            self.processes.iter().all(|(id, process)| process.cpu_time == cpu_time_of(*id));
        if is_asleep {
            self.scanned_to = last_id;
        }
        is_asleep
    }

    fn known_threads_sleep(&mut self) -> bool {
        let Some(working) = (0..self.threads.len()).find(|at| !self.sleeps(*at)) else {
            return true;
        };
        if let Some(threads) = self.threads.get_mut(..=working) {
            threads.rotate_right(1);
        }
        false
    }

    /// Of the processes that are still alive.
    pub fn cpu_time(&self) -> Duration {
        self.processes.keys().filter_map(|id| cpu_time_of(*id)).sum()
    }

    fn has_packets(&mut self) -> bool {
        let cpus = self.packets.as_ref().map_or("", |it| read(it, &mut self.buffer));
        cpus.lines().any(|it| it.split(' ').nth(BACKLOG).is_some_and(|count| count != "00000000"))
    }

    /// A thread that has ended is removed, and counts as working this once.
    fn sleeps(&mut self, at: usize) -> bool {
        let Thread { id, process, ref stat, .. } = self.threads[at];
        // A thread that runs another program becomes the first of its process, so only that one has to be read whole.
        let is_first = id == process;
        let length = if is_first { self.buffer.len() } else { STATE_BYTES };
        let stat = read(stat, &mut self.buffer[..length]);
        let Some(state) = live_state(stat) else {
            self.threads.remove(at);
            self.scanned_to = None;
            return false;
        };
        if is_first && let Some(process) = self.processes.get_mut(&process) {
            let layout = [CODE_END, STACK_START].map(|it| field(stat, it));
            if std::mem::replace(&mut process.layout, layout) != layout {
                process.clock = None;
                process.descriptors_listed = None;
            }
        }
        state == 'S'
    }

    /// Looks for new processes and threads, and returns whether there are any.
    fn scan(&mut self) -> bool {
        let all = ids_in("/proc");
        self.unrelated.retain(|id| all.contains(id));
        for &id in all.difference(&self.unrelated.clone()) {
            let Some(parent) = parent_of(id) else { continue };
            let mut line = std::iter::successors(Some(id), |process| parent_of(*process));
            // The line is cut short if an ancestor ends meanwhile. The next scan then tries again.
            match line.find(|process| *process == 0 || self.is_root(*process)) {
                Some(found) if found == 0 || id == self.own_id => _ = self.unrelated.insert(id),
                Some(_) => self.processes.entry(id).or_default().parent = parent,
                None => {}
            }
        }
        let known = BTreeSet::from_iter(self.threads.iter().map(|it| it.id));
        let own = (!self.own_threads.is_empty()).then_some(&self.own_id);
        for &process in self.processes.keys().chain(own) {
            for &id in ids_in(&format!("/proc/{process}/task")).difference(&known) {
                let Ok(stat) = File::open(format!("/proc/{process}/task/{id}/stat")) else {
                    continue;
                };
                let is_named = |name: &str| self.own_threads.iter().any(|it| name.starts_with(it));
                let is_watched = process != self.own_id || is_named(&name_of(id));
                if is_watched && live_state(read(&stat, &mut self.buffer)).is_some() {
                    self.threads.push(Thread { id, process, stat, call: None });
                }
            }
        }
        self.processes.retain(|id, _| self.threads.iter().any(|it| it.process == *id));
        self.threads.len() > known.len()
    }

    fn is_root(&self, process: i32) -> bool {
        let has_variable = |variable: &String| {
            let environment = fs::read(format!("/proc/{process}/environ")).unwrap_or_default();
            environment.split(|byte| *byte == 0).any(|entry| entry == variable.as_bytes())
        };
        self.roots.contains(&process)
            || self.processes.contains_key(&process)
            || self.variable.as_ref().is_some_and(has_variable)
    }

    /// Whether this process was alive when the tree was last found asleep.
    pub fn has_process(&self, id: u32) -> bool {
        self.processes.contains_key(&id.cast_signed())
    }

    pub(crate) fn process_of(&self, thread: i32) -> Option<i32> {
        self.threads.iter().find(|it| it.id == thread).map(|it| it.process)
    }

    /// Returns the processes that do not get their time from this file, apart from copies of this program.
    pub(crate) fn real_clock_processes(
        &mut self,
        clock: &Path,
        except: Option<u32>,
    ) -> Vec<RealClockProcess> {
        for (id, process) in &mut self.processes {
            if Some(id.cast_unsigned()) == except {
                process.clock = Some(ClockUse::Exempt);
            }
            process.clock.get_or_insert_with(|| clock_use(*id, clock).unwrap_or(ClockUse::Real));
        }
        let found =
            self.processes.iter().filter(|(_, process)| process.clock == Some(ClockUse::Real));
        Vec::from_iter(found.map(|(&id, _)| {
            let is_from_process = |input: fs::Metadata| {
                let kind = input.file_type();
                kind.is_socket() || (kind.is_fifo() && !self.empty_inputs.contains(&input.ino()))
            };
            let is_auxiliary = fs::metadata(format!("/proc/{id}/fd/0")).is_ok_and(is_from_process)
                || self.processes.values().any(|it| it.parent == id);
            RealClockProcess { name: name_of(id), is_auxiliary }
        }))
    }

    /// Examines the processes that the last call of `real_clock_processes` has found to have the library. The threads in
    /// `with_timer` are known to wait on the virtual clock.
    pub(crate) fn unseen_wait(&mut self, with_timer: &[i32]) -> Option<UnseenWait> {
        for (&id, process) in &mut self.processes {
            if process.clock != Some(ClockUse::Preloaded) {
                continue;
            }
            if process.descriptors_listed.is_none_or(|time| time.elapsed() > DESCRIPTORS_INTERVAL) {
                if let Some(cause) = real_timeouts::kernel_timer(id) {
                    return Some(UnseenWait { name: name_of(id), cause });
                }
                process.descriptors_listed = Some(Instant::now());
            }
            // A process that has not run is still in the same waits.
            if process.cpu_time.is_some() && process.cpu_time == process.cpu_time_examined {
                continue;
            }
            let mut threads = self
                .threads
                .iter_mut()
                .filter(|thread| thread.process == id && !with_timer.contains(&thread.id));
            if let Some(cause) = threads.find_map(|thread| thread.real_timeout(&mut self.buffer)) {
                return Some(UnseenWait { name: name_of(id), cause });
            }
            process.cpu_time_examined = process.cpu_time;
        }
        None
    }
}

fn last_id(load: &File) -> Option<String> {
    read(load, &mut [0; 128]).rsplit(' ').next().map(str::to_owned)
}

fn shows_new_threads(load: &File) -> bool {
    let before = last_id(load);
    std::thread::spawn(|| ()).join().is_ok() && last_id(load) != before
}

fn clock_use(process: i32, clock: &Path) -> io::Result<ClockUse> {
    let (program, mut head) = (format!("/proc/{process}/exe"), Vec::new());
    if fs::read_link(&program)? == std::env::current_exe()? {
        return Ok(ClockUse::Exempt);
    }
    let contains = |all: &[u8], part: &[u8]| all.windows(part.len()).any(|it| it == part);
    File::open(program)?.take(PROGRAM_HEAD_BYTES).read_to_end(&mut head)?;
    // Go may load the library, but makes its own system calls.
    let is_preloaded = !contains(&head, GO_NOTE)
        && contains(
            &fs::read(format!("/proc/{process}/maps"))?,
            clock.as_os_str().as_encoded_bytes(),
        );
    Ok(if is_preloaded { ClockUse::Preloaded } else { ClockUse::Real })
}

/// Reads a file of `/proc` anew. Of `stat` it returns what follows the name, which may have any bytes.
fn read<'a>(file: &File, buffer: &'a mut [u8]) -> &'a str {
    let length = file.read_at(buffer, 0).unwrap_or(0);
    str::from_utf8(buffer[..length].rsplit(|it| *it == b')').next().unwrap_or_default())
        .unwrap_or("")
}

fn field<T: std::str::FromStr>(stat: &str, at: usize) -> Option<T> {
    stat.split_ascii_whitespace().nth(at)?.parse().ok()
}

fn live_state(stat: &str) -> Option<char> {
    field(stat, STATE).filter(|it| !['Z', 'X'].contains(it))
}

fn parent_of(process: i32) -> Option<i32> {
    field(read(&File::open(format!("/proc/{process}/stat")).ok()?, &mut [0; 256]), PARENT)
}

pub fn name_of(thread: i32) -> String {
    fs::read_to_string(format!("/proc/{thread}/comm")).unwrap_or_default().trim_end().to_owned()
}

fn ids_in(folder: &str) -> BTreeSet<i32> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|it| it.file_name().to_str()?.parse().ok()).collect()
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn a_parent_of_short_processes_is_not_asleep_before_the_last_has_ended() {
        let folder = tempfile::tempdir().unwrap();
        let script = format!("{} : > done; read line", "/bin/true;".repeat(100));
        let mut command = Command::new("sh");
        command.args(["-c", &script]).current_dir(&folder).stdin(Stdio::piped());
        let mut shell = command.spawn().unwrap();
        let mut tree = ProcessTree::empty().unwrap();
        tree.add_root(shell.id());

        while !tree.is_asleep() {
            std::thread::yield_now();
        }
        let is_done = folder.path().join("done").exists();
        shell.wait().unwrap();
        assert!(is_done, "the shell still had work");
    }
}
