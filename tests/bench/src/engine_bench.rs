//! Benchmark of the engine, its book and the full pipeline against a naive book and any third-party books.

use std::fs::{self, OpenOptions};
use std::path::PathBuf;

use clap::Args;
use platform::process::memory_bytes;
use protocol::text::grouped;
use random_market::Shape;
use serde_json::{Value, json};
use workload::{
    BUY, CHUNK, Exchange, Kind, Operation, QUANTILE_NAMES, Stopwatch, Timing, Translator, clock_ns,
};

use crate::contest::{self, Contest, Contestant};
use crate::measurements::Measurements;
use crate::tape::{Length, Tape};
use crate::workload::{FULL_SIZE, Mix};
use crate::{Result, instructions, machine};

#[derive(Debug, Clone, Args)]
pub struct Arguments {
    /// Operations of each mix
    #[arg(long, default_value_t = FULL_SIZE)]
    pub operations: usize,
    /// Commands of the random market
    #[arg(long, default_value_t = 500_000)]
    pub commands: u64,
    #[arg(long, default_value_t = 7)]
    pub seed: u64,
    #[arg(long, default_value_t = 5)]
    pub rounds: usize,
    /// Only these mixes
    #[arg(long = "mix", value_enum, default_values_t = Mix::ALL)]
    pub mixes: Vec<Mix>,
    /// Operations of each mix whose instructions are counted, by callgrind; 0 for none
    #[arg(long, default_value_t = 20_000)]
    pub counted: usize,
    /// Keep all figures in this file
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Play a file on one contestant and say nothing
    #[arg(long, hide = true, num_args = 2, value_names = ["CONTESTANT", "FILE"])]
    pub play: Vec<String>,
}

/// Runs the benchmark and passes each line of output to `print`.
pub fn run(
    options: &Arguments,
    others: Vec<Contestant>,
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    let contestants: Vec<Contestant> = contest::ours().into_iter().chain(others).collect();
    if let [name, file] = &options.play[..] {
        return contest::play(&contestants, name, file.as_ref());
    }
    if let Some(file) = &options.json {
        // Report an unwritable file now, not after the run.
        let opened = OpenOptions::new().create(true).append(true).open(file);
        opened.map_err(|error| format!("{}: {error}", file.display()))?;
    }
    let Arguments { rounds, operations, commands, .. } = options;
    print(&format!(
        "one thread, a pipeline two; {}; {rounds} interleaved rounds, medians; {operations} operations of each \
         mix, {commands} commands of the market; a reading of the clock ({} ns) is part of every percentile",
        machine::describe(),
        clock_ns()
    ));
    print(
        "our book: trades and levels as events, encoded; our engine: accounts, holds, fees, all events \
         encoded and hashed; pipeline: ring, log, engine, event log, reader; others: no events, no accounts",
    );
    let counted = match options.counted > 0 && !instructions::can_count() {
        true => {
            print("instructions are not counted: that takes valgrind, which does not start here");
            0
        }
        false => options.counted,
    };
    print(&memory_of_resting_orders()?);
    print(&header());
    let market = market(options, print)?;
    let mut mixes = Vec::new();
    for &mix in &options.mixes {
        let (operations, rounds) = (*operations, *rounds);
        let contest = Contest { mix, operations, rounds, counted, contestants: &contestants };
        mixes.push(contest.run(print)?);
    }
    if let Some(file) = &options.json {
        let mut fields = machine::facts();
        fields["rounds"] = json!(rounds);
        fields["random_market"] = market;
        fields["mixes"] = json!(mixes);
        fs::write(file, format!("{fields:#}\n"))?;
    }
    Ok(())
}

fn header() -> String {
    let names: String =
        QUANTILE_NAMES.iter().map(|name| format!(" {:>11}", format!("{name} ns"))).collect();
    let ratios = "instructions  /naive   /peer /engine";
    format!("{:<24}{:>14}{names} {ratios}", "", "operations/s")
}

const TIMINGS: [Timing; 2] = [Timing::Total, Timing::Each];

fn add(measurements: &mut Measurements, timing: Timing, watch: &Stopwatch) {
    match timing {
        Timing::Total => measurements.add_rate(watch.per_second() as f64),
        Timing::Each => measurements.add_quantiles(watch.quantiles()),
    }
}

/// Runs the engine on a random market. Returns the results as JSON.
fn market(options: &Arguments, print: &mut dyn FnMut(&str)) -> Result<Value> {
    let length = Length { pipelined: options.commands, serial: 0 };
    let tape = Tape::generate(options.seed, &Shape::default(), 1, length);
    let (mut measurements, mut hash) = (Measurements::default(), None);
    for _ in 0..options.rounds {
        for timing in TIMINGS {
            let mut watch = Stopwatch::new(timing);
            let played = play(&tape, &mut watch);
            add(&mut measurements, timing, &watch);
            if *hash.get_or_insert(played) != played {
                return Err("the same commands gave other events".into());
            }
        }
    }
    let (hash, state) = hash.unwrap_or_default();
    print(&format!("{:<24}{measurements}", "random market"));
    print(&format!("  events hash {hash:016x}, state hash {state:016x}, equal in all rounds"));
    let mut fields = measurements.as_json();
    fields["commands"] = json!(options.commands);
    Ok(fields)
}

/// Plays a tape from the start. Returns the hashes of the events and of the state.
fn play(tape: &Tape, watch: &mut Stopwatch) -> (u64, u64) {
    let mut exchange = Exchange::default();
    tape.setup.iter().for_each(|taped| exchange.apply(&taped.command));
    for chunk in tape.market.chunks(CHUNK) {
        watch.start();
        match watch.timing() {
            Timing::Total => exchange.apply_all(chunk, |taped| &taped.command),
            Timing::Each => {
                for taped in chunk {
                    exchange.apply(&taped.command);
                    watch.lap();
                }
            }
        }
        watch.stop(chunk.len());
        exchange.log.totals().trades.clear();
    }
    exchange.engine().check_invariants();
    let hash = exchange.log.totals().hash.expect("the log of an engine has a hash").0;
    (hash, exchange.engine().state_hash())
}

const RESTING_ORDERS: u64 = 1_000_000;

/// The memory that a million resting orders add to the process, with 50,000 levels and 1,000 accounts. Their
/// commands are built beforehand. The process must not have freed memory before.
fn memory_of_resting_orders() -> Result<String> {
    // Freed memory would be reused, and hide what the engine allocates.
    let mut translator = Translator::with_capacity(RESTING_ORDERS as usize);
    let mut exchange = Exchange::of_operations(&mut translator);
    let mut commands = Vec::with_capacity(RESTING_ORDERS as usize);
    for id in 1..=RESTING_ORDERS {
        commands.push(translator.command(&resting(id))?);
    }
    let before = memory_bytes();
    commands.iter().for_each(|command| exchange.apply(command));
    let megabytes = memory_bytes().saturating_sub(before) / 1_000_000;
    exchange.engine().check_invariants();
    let orders = grouped(exchange.engine().open_orders_count() as u64);
    Ok(format!("{orders} resting orders in our engine take {megabytes} MB (goal: below 400)"))
}

fn resting(id: u64) -> Operation {
    let (side, distance) = ((id % 2) as u8, 1 + (id.wrapping_mul(7_919) % 25_000) as i64);
    let price = if side == BUY { 100_000 - distance } else { 100_000 + distance };
    Operation { kind: Kind::Limit, side, id, price, quantity: 1 + id % 50 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::book::Book;
    use crate::workload::Workload;
    use workload::{BookOnly, FullEngine, replay};

    #[test]
    fn naive_book_our_book_and_our_engine_trade_alike() {
        for mix in [Mix::A, Mix::B] {
            let workload = Workload::generate(mix, 50_000);
            let watch = || Stopwatch::new(Timing::Total);
            let naive = replay(&mut Book::default(), &mut &workload, &mut watch()).unwrap();
            let book = replay(&mut BookOnly::default(), &mut &workload, &mut watch()).unwrap();
            let mut engine = FullEngine::default();
            let full = replay(&mut engine, &mut &workload, &mut watch()).unwrap();
            engine.exchange.engine().check_invariants();
            assert_eq!([naive, book, full], [workload.outcome; 3], "{mix:?}");
            assert!(naive.trades > 1_000, "{mix:?}");
        }
    }

    #[test]
    fn a_short_run_reports_the_trades_of_its_workload_for_every_contestant() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("figures.json");
        let options = Arguments {
            operations: 3_000,
            commands: 2_000,
            seed: 7,
            rounds: 1,
            mixes: vec![Mix::A],
            counted: 0,
            json: Some(file.clone()),
            play: vec![],
        };
        let mut lines = Vec::new();
        run(&options, vec![], &mut |line| lines.push(line.to_owned())).unwrap();
        let figures: Value = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();

        let mix = &figures["mixes"][0];
        let expected = Workload::generate(Mix::A, options.operations).outcome;
        assert!(expected.trades > 0);
        assert_eq!(mix["trades"], expected.trades);
        assert_eq!(mix["hash"], format!("{:016x}", expected.hash));

        let contestants = mix["contestants"].as_array().unwrap();
        assert_eq!(contestants.len(), contest::ours().len());
        for contestant in contestants {
            assert_eq!(contestant["trades_alike"], true, "{contestant}");
            let rates = contestant["operations_per_second"].as_array().unwrap();
            assert_eq!(rates.len(), options.rounds, "{contestant}");
            let row = format!("{}: {}", Mix::A.name(), contestant["name"].as_str().unwrap());
            assert!(lines.iter().any(|line| line.starts_with(&row)), "{row} in {lines:#?}");
        }
    }
}
