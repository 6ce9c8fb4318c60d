//! Runs the operations of a mix through the full pipeline: ring → sequencer → replication → command log →
//! engine → event log → reader.

use std::slice;
use std::time::{Duration, Instant};

use node::{Node, RunningNode, WaitStrategy};
use protocol::Command;
use replication::Durability;
use workload::{Operation, Outcome, RejectedOperation, Subject, Translator};

use crate::Result;
use crate::measurements::{Measurements, histogram};
use crate::pipeline::{Folders, Sender, rest, threads, yield_core};
use crate::workload::Workload;

/// The number of commands that are prepared before timing starts. It is large enough that the time to fill
/// and drain the pipeline is negligible.
const PREPARED: usize = 1 << 16;
/// The slot of the only producer.
const SLOT: u8 = 1;

/// Times one round. The node runs on its own thread, the producer and reader on this one. The first
/// operations are sent one at a time, for the percentiles. The rest are pipelined, for the throughput.
pub(crate) fn time(
    workload: &Workload,
    durability: Durability,
    measurements: &mut Measurements,
) -> Result<Outcome> {
    let folders = Folders::new(None)?;
    let mut node = folders.open(durability)?;
    let readers = node.readers();
    let mut sender = Sender::attach(SLOT, &mut node, &readers)?;
    let running = RunningNode::start(node, &threads(WaitStrategy::Park))?;
    sender.gateway.set_waker(running.waker());
    let serial = workload.operations.len() / 10;
    let serial = serial.min(if durability == Durability::Sync { 3_000 } else { 20_000 });
    let outcome = drive(sender, workload, serial, measurements);
    // If a stage failed, that is the cause of any error of the producer, so it is reported first.
    running.stop()?.close()?;
    outcome
}

fn drive(
    sender: Sender,
    workload: &Workload,
    serial: usize,
    measurements: &mut Measurements,
) -> Result<Outcome> {
    let mut producer = Producer::new(sender, yield_core)?;
    for operations in workload.prefill.chunks(PREPARED) {
        producer.prepare(operations)?;
        producer.send_all()?;
    }
    let (serial, pipelined) = workload.operations.split_at(serial);
    let mut histogram = histogram()?;
    producer.prepare(serial)?;
    for command in &producer.commands {
        let began = Instant::now();
        producer.sender.send_one(command)?;
        histogram.saturating_record(began.elapsed().as_nanos() as u64);
    }
    measurements.add_times(&histogram);
    let mut elapsed = Duration::ZERO;
    for operations in pipelined.chunks(PREPARED) {
        producer.prepare(operations)?;
        let began = Instant::now();
        producer.send_all()?;
        elapsed += began.elapsed();
    }
    measurements.add_rate(pipelined.len() as f64 / elapsed.as_secs_f64());
    producer.settle();
    Ok(producer.outcome)
}

/// Sends operations as commands.
struct Producer {
    sender: Sender,
    translator: Translator,
    commands: Vec<Command>,
    outcome: Outcome,
}

impl Producer {
    /// Defines the venue. `poll` lets the node run.
    fn new(mut sender: Sender, poll: impl FnMut() -> Result<()>) -> Result<Producer> {
        let mut translator = Translator::default();
        let mut venue = translator.venue();
        venue.retain(|command| !matches!(command, Command::GatewayJoined(_)));
        sender.set_up(&venue, poll)?;
        Ok(Producer { sender, translator, commands: Vec::new(), outcome: Outcome::default() })
    }

    fn prepare(&mut self, operations: &[Operation]) -> Result<()> {
        self.settle();
        self.commands.clear();
        for operation in operations {
            self.commands.push(self.translator.command(operation)?);
        }
        Ok(())
    }

    fn send_all(&mut self) -> Result<()> {
        self.sender.send_all(&self.commands, rest)
    }

    fn settle(&mut self) {
        self.translator.add(&mut self.sender.trades, &mut self.outcome);
    }
}

/// The pipeline on a single thread, where it is deterministic. Used to count instructions.
pub(crate) struct OneThread {
    node: Node,
    producer: Producer,
    failure: Option<String>,
    _folders: Folders,
}

impl OneThread {
    pub(crate) fn new() -> Result<OneThread> {
        let folders = Folders::new(None)?;
        let mut node = folders.open(Durability::Memory)?;
        let readers = node.readers();
        let sender = Sender::attach(SLOT, &mut node, &readers)?;
        let producer = Producer::new(sender, || poll(&mut node))?;
        Ok(OneThread { node, producer, failure: None, _folders: folders })
    }
}

fn poll(node: &mut Node) -> Result<()> {
    node.poll()?;
    Ok(())
}

impl Subject for OneThread {
    type Prepared = Command;

    fn prepare(&mut self, operation: &Operation) -> Result<Command, String> {
        self.producer.translator.command(operation)
    }

    fn apply(&mut self, command: &Command) {
        self.apply_all(slice::from_ref(command));
    }

    fn apply_all(&mut self, commands: &[Command]) {
        let OneThread { node, producer, .. } = self;
        let sent = producer.sender.send_all(commands, || poll(node));
        self.failure = sent.err().map(|error| error.to_string()).or(self.failure.take());
    }

    fn settle(&mut self, outcome: &mut Outcome) -> Result<(), RejectedOperation> {
        self.producer.settle();
        *outcome = self.producer.outcome;
        self.failure.take().map_or(Ok(()), |what| Err(RejectedOperation(0, what)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::Mix;
    use workload::{Stopwatch, Timing, replay};

    #[test]
    fn what_went_through_the_path_traded_alike() {
        for mix in [Mix::A, Mix::B] {
            let workload = Workload::generate(mix, 3_000);
            for durability in [Durability::Memory, Durability::Sync] {
                let outcome = time(&workload, durability, &mut Measurements::default()).unwrap();
                assert_eq!(outcome, workload.outcome, "{mix:?}, {durability:?}");
            }
            let mut watch = Stopwatch::new(Timing::Total);
            let outcome = replay(&mut OneThread::new().unwrap(), &mut &workload, &mut watch);
            assert_eq!(outcome.unwrap(), workload.outcome, "{mix:?}");
        }
    }
}
