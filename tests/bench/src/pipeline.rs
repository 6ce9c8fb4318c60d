//! A node and its producers in one process, for the benchmarks that measure the whole pipeline.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use bus::{EventReader, Readers, Slot, Waker};
use load::CpuTime;
use node::{Node, NodeOptions, Threads, WaitStrategy};
use protocol::{Command, Event, Stamp};
use replication::{Durability, SystemClock};
use tempfile::TempDir;

use crate::Result;
use crate::measurements::{Measurements, histogram};
use crate::tape::{Length, Tape};

/// The most commands that a producer has in flight.
const IN_FLIGHT_MAX: u64 = 4096;
pub(crate) const RING_BYTES: usize = 4 << 20;
const SHARED_MEMORY: &str = "/dev/shm";

pub(crate) fn name(durability: Durability) -> &'static str {
    match durability {
        Durability::Memory => "memory",
        Durability::Async => "async",
        Durability::Sync => "sync",
    }
}

/// Makes a temporary folder. It first removes those that an interrupted benchmark has left.
fn folder_in(parent: &Path) -> io::Result<TempDir> {
    const PREFIX: &str = "outcry-bench-";
    let is_of_bench = |folder: &PathBuf| {
        folder.file_name().is_some_and(|name| name.to_string_lossy().starts_with(PREFIX))
    };
    for abandoned in platform::temporary::abandoned(parent).into_iter().filter(is_of_bench) {
        // Another benchmark may be removing it too.
        let _ = std::fs::remove_dir_all(abandoned);
    }
    let folder = TempDir::with_prefix_in(PREFIX, parent)?;
    platform::temporary::mark_as_own(folder.path())?;
    Ok(folder)
}

/// A node's folders for one round. They are removed on drop.
pub(crate) struct Folders {
    pub(crate) data: TempDir,
    pub(crate) shared_memory: TempDir,
}

impl Folders {
    /// In the folder for temporary files if no other is given.
    pub(crate) fn new(data: Option<&Path>) -> Result<Folders> {
        let temporary = std::env::temp_dir();
        let shared_memory = Some(Path::new(SHARED_MEMORY)).filter(|folder| folder.is_dir());
        Ok(Folders {
            data: folder_in(data.unwrap_or(&temporary))?,
            shared_memory: folder_in(shared_memory.unwrap_or(&temporary))?,
        })
    }

    /// A new node.
    pub(crate) fn open(&self, durability: Durability) -> Result<Node> {
        Ok(Node::open(&self.options(durability), Box::new(SystemClock::default()))?.0)
    }

    pub(crate) fn options(&self, durability: Durability) -> NodeOptions {
        NodeOptions {
            data: self.data.path().join("data"),
            durability,
            async_interval: Duration::from_millis(100),
            segment_bytes: 64 << 20,
            frame_bytes_max: 1 << 20,
            uncommitted_bytes_max: 16 << 20,
            snapshots_kept: 1,
            retention_bytes_max: 0,
            reader_behind_bytes_max: 1 << 30,
            archive: node::Archive::Off,
            cluster: 1,
            cluster_config: None,
            storage: store::Disk::shared(),
            shared_memory: self.shared_memory.path().to_path_buf(),
            regenerates_events: false,
            is_simulated: false,
        }
    }
}

/// All stages on one thread.
pub(crate) fn threads(waiting: WaitStrategy) -> Threads {
    Threads {
        is_fused: true,
        waiting,
        cores: Vec::new(),
        strict_pinning: false,
        on_published: None,
        on_snapshot: None,
        times: None,
    }
}

/// The idle action of a producer with many commands in flight: it leaves its core to the busy threads.
pub(crate) fn rest() -> Result<()> {
    thread::sleep(Duration::from_micros(50));
    Ok(())
}

/// The idle action of a producer whose node runs on its own thread.
pub(crate) fn yield_core() -> Result<()> {
    thread::yield_now();
    Ok(())
}

/// Sends all commands, first pipelined and then one at a time. Returns the CPU time of all threads except the
/// producers during the pipelined part.
pub(crate) fn drive(
    mut senders: Vec<Sender>,
    tape: &Tape,
    length: Length,
    measurements: &mut Measurements,
) -> Result<Duration> {
    senders.remove(0).set_up(&tape.venue, yield_core)?;
    for sender in &mut senders {
        sender.join(yield_core)?;
    }
    let (pipelined, serial) = tape.market.split_at(length.pipelined as usize);
    let barrier = Barrier::new(senders.len());
    let prepare = |sender: Sender| {
        let own = pipelined.iter().filter(|it| it.slot == sender.gateway.origin().slot);
        let commands: Vec<Command> = own.map(|taped| taped.command.clone()).collect();
        (sender, commands)
    };
    let senders: Vec<_> = senders.into_iter().map(prepare).collect();
    let before = CpuTime::now();
    let spans: Vec<(Sender, Span)> = thread::scope(|scope| {
        let mut running = Vec::new();
        for (mut sender, commands) in senders {
            let barrier = &barrier;
            running.push(scope.spawn(move || -> Result<(Sender, Span)> {
                barrier.wait();
                let (began, before) = (Instant::now(), CpuTime::now());
                sender.send_all(&commands, rest)?;
                let cpu = Duration::from_nanos(CpuTime::now().since(before).thread_ns);
                Ok((sender, Span { began, ended: Instant::now(), cpu }))
            }));
        }
        let joined = running.into_iter().map(|it| it.join().map_err(|_| "a producer panicked"));
        joined.map(|it| it?).collect::<Result<_>>()
    })?;
    let all = CpuTime::now().since(before);
    let producers: Duration = spans.iter().map(|(_, span)| span.cpu).sum();
    let nodes = Duration::from_micros(all.user_us + all.system_us).saturating_sub(producers);
    let began = spans.iter().map(|(_, span)| span.began).min();
    let ended = spans.iter().map(|(_, span)| span.ended).max();
    let elapsed = began.zip(ended).map_or(Duration::ZERO, |(began, ended)| ended - began);
    measurements.add_rate(length.pipelined as f64 / elapsed.as_secs_f64());
    let mut histogram = histogram()?;
    if let Some((mut sender, _)) = spans.into_iter().next() {
        sender.catch_up()?;
        for taped in serial {
            let began = Instant::now();
            sender.send_one(&taped.command)?;
            histogram.saturating_record(began.elapsed().as_nanos() as u64);
        }
    }
    measurements.add_times(&histogram);
    Ok(nodes)
}

struct Span {
    began: Instant,
    ended: Instant,
    /// CPU time of the producer's thread.
    cpu: Duration,
}

/// A gateway that counts its responses and collects all trades.
pub(crate) struct Sender {
    pub(crate) gateway: Slot,
    responded: u64,
    /// Maker's order id and quantity of each trade since they were last taken.
    pub(crate) trades: Vec<(u64, u64)>,
}

/// `poll` is called when the sender is idle, to let the node run.
impl Sender {
    pub(crate) fn attach(slot: u8, node: &mut Node, readers: &Readers) -> Result<Sender> {
        let (gateway, consumer) = Slot::new(slot, RING_BYTES, readers, Waker::default())?;
        node.ingest.attach(consumer);
        Ok(Sender { gateway, responded: 0, trades: Vec::new() })
    }

    fn join(&mut self, mut poll: impl FnMut() -> Result<()>) -> Result<()> {
        Ok(self.gateway.join(1, || Ok(poll().map_err(io::Error::other)?))?)
    }

    /// Defines the venue by sending its commands through the pipeline.
    pub(crate) fn set_up(
        &mut self,
        venue: &[Command],
        mut poll: impl FnMut() -> Result<()>,
    ) -> Result<()> {
        let is_genesis = |command: &&Command| matches!(command, Command::Genesis(_));
        for command in venue.iter().filter(is_genesis) {
            self.gateway.push(command)?;
        }
        self.join(&mut poll)?;
        let others: Vec<Command> = venue.iter().filter(|it| !is_genesis(it)).cloned().collect();
        self.send_all(&others, poll)
    }

    /// Sends the commands with a window in flight, until each has a response.
    pub(crate) fn send_all(
        &mut self,
        commands: &[Command],
        mut poll: impl FnMut() -> Result<()>,
    ) -> Result<()> {
        let mut commands = commands.iter().peekable();
        while commands.peek().is_some() || self.responded < self.gateway.sent() {
            let mut is_busy = false;
            while self.gateway.sent() - self.responded < IN_FLIGHT_MAX
                && let Some(command) = commands.peek()
                && self.gateway.send((*command).clone(), Stamp::NEVER).is_ok()
            {
                commands.next();
                is_busy = true;
            }
            if !self.read_events()? && !is_busy {
                poll()?;
            }
        }
        Ok(())
    }

    /// Sends one command and waits for its response.
    pub(crate) fn send_one(&mut self, command: &Command) -> Result<()> {
        while self.gateway.send(command.clone(), Stamp::NEVER).is_err() {
            self.read_events()?;
        }
        while self.responded < self.gateway.sent() {
            if !self.read_events()? {
                thread::yield_now();
            }
        }
        Ok(())
    }

    /// Reads the events that other producers have caused.
    fn catch_up(&mut self) -> Result<()> {
        while self.read_events()? {}
        Ok(())
    }

    /// Reads the published events. Returns false if there were none.
    fn read_events(&mut self) -> Result<bool> {
        let origin = self.gateway.origin();
        let Sender { gateway, responded, trades } = self;
        let mut gap = None;
        let seen = gateway.poll(|seen| {
            match seen.event {
                Event::CommandAnswered(_) if Slot::is_own(&origin, &seen) => {
                    let number = seen.command.origin.number;
                    if number != *responded + 1 {
                        gap = Some(number);
                    }
                    *responded = number;
                }
                Event::Trade(trade) => trades.push((trade.maker_order.0, trade.quantity.0)),
                _ => {}
            }
            Ok(())
        })?;
        match gap {
            None => Ok(seen),
            Some(number) => Err(format!("a command before number {number} has no response").into()),
        }
    }
}

/// Reads the event log, and returns its hash after the events of command `last`.
pub(crate) fn hash_after(readers: &Readers, last: u64) -> Result<u64> {
    let mut hash = 0;
    EventReader::from_start(readers)?.poll(|seen| {
        if seen.command.sequence.0 <= last {
            hash = seen.hash();
        }
        Ok(())
    })?;
    Ok(hash)
}
