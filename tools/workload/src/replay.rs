//! The replay loop. Operations are prepared in chunks, applied and then settled; only applying them is timed.

use engine::{BareBook, OperationKind};
use protocol::{Command, Price, RejectReason};

use super::chunk::{CHUNK, Operations};
use super::error::Error;
use super::exchange::{Exchange, LOT, TICK, Translator};
use super::log::MemoryLog;
use super::operation::{Operation, Outcome};
use super::stopwatch::{Stopwatch, Timing};

/// A rejected operation: its index in the chunk, and the reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedOperation(pub usize, pub String);

/// An engine or book on which operations are replayed.
pub trait Subject {
    /// An operation as the subject takes it.
    type Prepared;

    /// Converts an operation. Not timed.
    fn prepare(&mut self, operation: &Operation) -> Result<Self::Prepared, String>;

    /// Applies a single operation. Timed.
    fn apply(&mut self, prepared: &Self::Prepared);

    /// Applies a batch of operations in order. Timed. A subject that can prefetch does so here.
    #[inline]
    fn apply_all(&mut self, batch: &[Self::Prepared]) {
        batch.iter().for_each(|prepared| self.apply(prepared));
    }

    /// Adds the trades of a chunk to the outcome. Not timed.
    fn settle(&mut self, outcome: &mut Outcome) -> Result<(), RejectedOperation>;
}

/// Replays operations from the start. An error names the invalid operation.
pub fn replay<S: Subject>(
    subject: &mut S,
    operations: &mut dyn Operations,
    watch: &mut Stopwatch,
) -> Result<Outcome, Error> {
    let (mut outcome, mut prepared) = (Outcome::default(), Vec::with_capacity(CHUNK));
    operations.each_chunk(&mut |chunk| {
        prepared.clear();
        for (operation, number) in chunk.operations.iter().zip(chunk.first..) {
            let ready = subject.prepare(operation);
            prepared.push(ready.map_err(|what| Error::of_operation(number, what))?);
        }
        if chunk.is_timed {
            watch.start();
            on_the_clock(subject, &prepared, watch);
            watch.stop(prepared.len());
        } else {
            subject.apply_all(&prepared);
        }
        let settled = subject.settle(&mut outcome);
        settled.map_err(|RejectedOperation(at, what)| {
            Error::of_operation(chunk.first + at as u64, what)
        })
    })?;
    Ok(outcome)
}

/// The timed part. Instructions are counted by the name of this function, so it is never inlined.
#[inline(never)]
fn on_the_clock<S: Subject>(subject: &mut S, prepared: &[S::Prepared], watch: &mut Stopwatch) {
    match watch.timing() {
        Timing::Total => subject.apply_all(prepared),
        Timing::Each => {
            for operation in prepared {
                subject.apply(operation);
                watch.lap();
            }
        }
    }
}

/// The full engine, with accounts, holds and fees. Every event is encoded and hashed.
pub struct FullEngine {
    pub exchange: Exchange,
    translator: Translator,
    /// Commands before the chunk.
    settled: u64,
}

impl Default for FullEngine {
    fn default() -> FullEngine {
        let mut translator = Translator::default();
        let exchange = Exchange::of_operations(&mut translator);
        let settled = exchange.log.commands;
        FullEngine { exchange, translator, settled }
    }
}

impl Subject for FullEngine {
    type Prepared = Command;

    fn prepare(&mut self, operation: &Operation) -> Result<Command, String> {
        self.translator.command(operation)
    }

    #[inline]
    fn apply(&mut self, command: &Command) {
        self.exchange.apply(command);
    }

    #[inline]
    fn apply_all(&mut self, commands: &[Command]) {
        self.exchange.apply_all(commands, |command| command);
    }

    fn settle(&mut self, outcome: &mut Outcome) -> Result<(), RejectedOperation> {
        let before = std::mem::replace(&mut self.settled, self.exchange.log.commands);
        let log = self.exchange.log.totals();
        self.translator.add(&mut log.trades, outcome);
        match log.rejected.take() {
            Some((command, reason)) => {
                Err(RejectedOperation((command - before) as usize, reason.to_string()))
            }
            None => Ok(()),
        }
    }
}

/// The engine's book without the engine around it; every event encoded.
pub struct BookOnly {
    book: BareBook,
    pub log: MemoryLog,
    translator: Translator,
    /// Operations before the chunk.
    settled: u64,
    /// The first operation of the chunk that referred to no open order.
    idle: Option<u64>,
}

impl Default for BookOnly {
    fn default() -> BookOnly {
        BookOnly {
            book: BareBook::with_tick(Price(TICK)),
            log: MemoryLog::without_hash(),
            translator: Translator::default(),
            settled: 0,
            idle: None,
        }
    }
}

impl Subject for BookOnly {
    type Prepared = engine::Operation;

    fn prepare(&mut self, operation: &Operation) -> Result<engine::Operation, String> {
        self.translator.book_operation(operation)
    }

    #[inline]
    fn apply(&mut self, operation: &engine::Operation) {
        let events = self.log.pending.count();
        self.book.apply(operation, &mut self.log.pending);
        // A cancel or a replace changes a level, so one without events referred to no open order.
        if self.log.pending.count() == events && is_about_an_order(operation) {
            self.idle.get_or_insert(self.log.commands);
        }
        self.log.end_command();
    }

    fn settle(&mut self, outcome: &mut Outcome) -> Result<(), RejectedOperation> {
        for (maker, quantity) in self.log.totals().trades.drain(..) {
            outcome.add(maker, quantity / LOT);
        }
        let before = std::mem::replace(&mut self.settled, self.log.commands);
        match self.idle.take() {
            Some(at) => Err(RejectedOperation(
                (at - before) as usize,
                RejectReason::UnknownOrder.to_string(),
            )),
            None => Ok(()),
        }
    }
}

fn is_about_an_order(operation: &engine::Operation) -> bool {
    matches!(operation.kind, OperationKind::Cancel | OperationKind::Replace)
}
