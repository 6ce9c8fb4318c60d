//! Benchmark of the full pipeline in one process, for each durability mode: rings → sequencer → replication →
//! command log → engine → event log → reader.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use bus::{EventReader, Readers, Slot, Waker};
use load::CpuTime;
use node::{Node, NodeOptions, RunningNode, Threads, WaitStrategy};
use protocol::{Command, Event, Stamp};
use random_market::Shape;
use replication::{Durability, SystemClock};
use tempfile::TempDir;
use workload::QUANTILE_NAMES;

use crate::measurements::{Measurements, histogram};
use crate::tape::{Length, Tape};
use crate::{Result, machine};

/// The most commands that a producer has in flight.
const IN_FLIGHT_MAX: u64 = 4096;
pub(crate) const RING_BYTES: usize = 4 << 20;
const SHARED_MEMORY: &str = "/dev/shm";

#[derive(Debug, Clone)]
pub struct Options {
    /// Commands of the throughput run, over all producers.
    pub commands: u64,
    /// Commands of the latency run. `None` selects a default that suits the durability mode.
    pub latency: Option<u64>,
    pub producers: u8,
    pub seed: u64,
    pub rounds: usize,
    pub waiting: WaitStrategy,
    pub durabilities: Vec<Durability>,
    /// The parent of the data folders. `None` selects the folder for temporary files.
    pub data: Option<PathBuf>,
}

/// Runs the benchmark and passes each line of output to `print`.
pub fn run(options: &Options, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Options { rounds, commands, producers, waiting, .. } = options;
    print(&format!(
        "whole path, stages fused, waiting by {waiting:?}: {}; {rounds} rounds, medians; \
         {producers} producers, {commands} commands, {IN_FLIGHT_MAX} in flight each; round trips \
         with one in flight",
        machine::describe()
    ));
    let names: String =
        QUANTILE_NAMES.iter().map(|name| format!(" {:>11}", format!("{name} ns"))).collect();
    print(&format!("{:<16}{:>14}{names}  of memory: commands/s, p50", "", "commands/s"));
    let mut measurements = vec![Measurements::default(); options.durabilities.len()];
    for _ in 0..options.rounds {
        for (measurements, &durability) in measurements.iter_mut().zip(&options.durabilities) {
            measure(durability, options, measurements)?;
        }
    }
    let memory = options.durabilities.iter().position(|it| *it == Durability::Memory);
    let memory = memory.map(|at| (measurements[at].per_second(), measurements[at].quantiles()[0]));
    for (measurements, durability) in measurements.iter().zip(&options.durabilities) {
        let ratios = memory.map_or(String::new(), |(per_second, p50)| {
            let rate = measurements.per_second() / per_second;
            let time = measurements.quantiles()[0] as f64 / p50.max(1) as f64;
            format!("  {rate:.3}, {time:.2}")
        });
        print(&format!("{:<16}{measurements}{ratios}", name(*durability)));
    }
    print(
        "  every command answered once and in order; the reader's hash is the node's, in all rounds",
    );
    Ok(())
}

pub fn name(durability: Durability) -> &'static str {
    match durability {
        Durability::Memory => "memory",
        Durability::Async => "async",
        Durability::Sync => "sync",
    }
}

fn latency_of(durability: Durability, options: &Options) -> u64 {
    options.latency.unwrap_or(match durability {
        Durability::Memory | Durability::Async => 20_000,
        Durability::Sync => 3_000,
    })
}

/// One round of one durability, in folders of its own.
fn measure(
    durability: Durability,
    options: &Options,
    measurements: &mut Measurements,
) -> Result<()> {
    let folders = Folders::new(options.data.as_deref())?;
    let serial = latency_of(durability, options);
    let length = Length { pipelined: options.commands, serial };
    let tape = Tape::generate(options.seed, &Shape::default(), options.producers, length);
    let mut node = folders.open(durability)?;
    let readers = node.readers();
    let mut senders = Vec::new();
    for slot in 0..=options.producers {
        senders.push(Sender::attach(slot, &mut node, &readers)?);
    }
    let running = RunningNode::start(node, &threads(options.waiting))?;
    senders.iter_mut().for_each(|sender| sender.gateway.set_waker(running.waker()));
    let measured = drive(senders, &tape, length, measurements);
    // If a stage failed, that is the cause of any error of the producers, so it is reported first.
    let mut node = running.stop()?;
    measured?;
    node.drain()?;
    check_hash(&readers, node.apply.events_hash())?;
    node.close()?;
    Ok(())
}

/// A node's folders for one round. They are removed on drop.
pub(crate) struct Folders {
    pub(crate) data: TempDir,
    pub(crate) shared_memory: TempDir,
}

impl Folders {
    /// In the folder for temporary files if no other is given.
    pub(crate) fn new(data: Option<&Path>) -> Result<Folders> {
        let data = data.map_or_else(tempfile::tempdir, tempfile::tempdir_in)?;
        let shared_memory = match Path::new(SHARED_MEMORY).is_dir() {
            true => tempfile::tempdir_in(SHARED_MEMORY)?,
            false => tempfile::tempdir()?,
        };
        Ok(Folders { data, shared_memory })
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

/// Checks that the hash of the complete event log equals the one that the engine's thread computed.
fn check_hash(readers: &Readers, expected: u64) -> Result<()> {
    let hash = hash_after(readers, u64::MAX)?;
    match hash == expected {
        true => Ok(()),
        false => Err(format!("events hash {hash:016x}, expected {expected:016x}").into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_durability_responds_to_every_command() {
        let options = Options {
            commands: 2_000,
            latency: Some(20),
            producers: 2,
            seed: 7,
            rounds: 1,
            waiting: WaitStrategy::Park,
            durabilities: vec![Durability::Memory, Durability::Async, Durability::Sync],
            data: None,
        };
        let mut lines = Vec::new();
        run(&options, &mut |line| lines.push(line.to_owned())).unwrap();
        assert_eq!(lines.len(), 6, "{lines:#?}");
    }
}
