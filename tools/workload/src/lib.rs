//! Operation files: deterministic order flow for one book, replayed on the engine or on a book alone.
//!
//! ```text
//! file:       "OPSF0001" | prefill u64 | operations u64 | next id u64 | operations …
//! operation:  kind u8 | side u8 | 6 zeros | id u64 | price i64 | quantity u64
//! ```
//! Little endian. Kinds: 0 GTC limit, 1 IOC limit, 2 cancel, 3 replace (loses priority: same id, new
//! price, quantity is the new open quantity). Sides: 0 buy, 1 sell. Prices are ticks, quantities
//! lots. The prefill comes first and is not timed. A new order has an id that no order before it
//! had; a cancel or replace names an order that is open. `next id` is the id that a further order
//! would have; nothing reads it.

mod chunk;
mod error;
mod exchange;
mod file;
mod log;
mod operation;
mod replay;
mod stopwatch;

use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use cli_support::build_profile;

pub use chunk::{CHUNK, Chunk, ChunkCallback, Operations};
pub use error::Error;
pub use exchange::{Exchange, Translator};
pub use file::OperationFile;
pub use log::{MemoryLog, Totals};
pub use operation::{BUY, Kind, Operation, Outcome, SELL};
pub use replay::{BookOnly, FullEngine, RejectedOperation, Subject, replay};
pub use stopwatch::{QUANTILE_NAMES, Stopwatch, Timing, clock_ns};

/// `bench engine`: replays a file twice, in batches like the node for the throughput, and one operation at a
/// time for the percentiles. `book_only` leaves out accounts, holds and fees.
///
/// If the file is invalid, the cause of the error is an [`Error`] with the offset.
pub fn bench_engine(file: &Path, book_only: bool, out: &mut dyn Write) -> Result<()> {
    measure(file, book_only, out).with_context(|| file.display().to_string())
}

fn measure(path: &Path, book_only: bool, out: &mut dyn Write) -> Result<()> {
    let mut file = OperationFile::open(path)?;
    let (prefill, operations) = (file.prefill(), file.operations());
    if let Some(notice) = build_profile::NOTICE {
        writeln!(out, "{notice}")?;
    }
    writeln!(out, "{}: {operations} operations behind {prefill} of prefill", path.display())?;
    match book_only {
        true => {
            writeln!(out, "book alone; events encoded")?;
            let mut book = run_twice(&mut file, BookOnly::default, out)?;
            print_events(book.log.totals(), out)
        }
        false => {
            writeln!(out, "engine with accounts, holds and fees; events encoded and hashed")?;
            let mut engine = run_twice(&mut file, FullEngine::default, out)?;
            print_events(engine.exchange.log.totals(), out)?;
            engine.exchange.engine().check_invariants();
            let state = engine.exchange.engine().state_hash();
            writeln!(out, "conserved: what was deposited is there; state {state:016x}")?;
            Ok(())
        }
    }
}

fn print_events(log: &Totals, out: &mut dyn Write) -> Result<()> {
    let hash = log.hash.map_or_else(String::new, |hash| format!(", hash {:016x}", hash.0));
    writeln!(out, "events {} of {} bytes{hash}", log.events, log.bytes)?;
    Ok(())
}

/// Prints the throughput of one run, the percentiles of another, and their outcome. Returns the last subject.
fn run_twice<S: Subject>(
    file: &mut OperationFile,
    subject: impl Fn() -> S,
    out: &mut dyn Write,
) -> Result<S> {
    let mut run = |timing| -> Result<_> {
        file.rewind()?;
        let (mut subject, mut watch) = (subject(), Stopwatch::new(timing));
        let outcome = replay(&mut subject, file, &mut watch)?;
        Ok((subject, watch, outcome))
    };
    let (_, total, outcome) = run(Timing::Total)?;
    let (subject, each, again) = run(Timing::Each)?;
    ensure!(outcome == again, "{outcome} in the first run, {again} in the second");
    writeln!(out, "{} operations/s in batches of {CHUNK}", total.per_second())?;
    write!(out, "one at a time:")?;
    for (name, value) in QUANTILE_NAMES.iter().zip(each.quantiles()) {
        write!(out, " {name} {value}")?;
    }
    writeln!(out, " ns (a reading of the clock, {}, is in each)", clock_ns())?;
    writeln!(out, "{outcome}")?;
    Ok(subject)
}
