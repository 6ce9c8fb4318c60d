//! Comparison of books and engines on the same operations: throughput, percentiles and instruction counts.

use std::io::{IsTerminal, stderr};
use std::path::Path;
use std::thread::available_parallelism;

use protocol::text::grouped;
use replication::Durability;
use serde_json::{Value, json};
use workload::{
    BookOnly, FullEngine, OperationFile, Operations, Outcome, Stopwatch, Subject, Timing, replay,
};

use crate::book::Book;
use crate::machine::Load;
use crate::measurements::Measurements;
use crate::path::{self, OneThread};
use crate::pipeline::name as name_of;
use crate::workload::{FULL_SIZE, Mix, Workload};
use crate::{Result, instructions};

/// Runs the operations, starting from an empty book.
type Run = Box<dyn Fn(&mut dyn Operations, &mut Stopwatch) -> Result<Outcome>>;

/// One of the implementations that are compared.
pub struct Contestant {
    name: String,
    role: Role,
    /// Whether its trades must equal those of the others.
    agrees: bool,
    once: bool,
    run: Run,
}

/// Decides what a contestant's speed is compared with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    /// The baseline for all others.
    Naive,
    /// Our book alone.
    Book,
    Engine,
    /// The full pipeline around the engine.
    Path(Durability),
    /// A third-party book.
    Peer,
}

impl Contestant {
    /// A third-party book. Each run starts with a new one from `make`.
    pub fn new<S: Subject>(name: &str, make: impl Fn() -> S + 'static) -> Contestant {
        Contestant::of(Role::Peer, name, move || Ok(make()))
    }

    fn of<S: Subject>(
        role: Role,
        name: &str,
        make: impl Fn() -> Result<S> + 'static,
    ) -> Contestant {
        let run = move |operations: &mut dyn Operations, watch: &mut Stopwatch| {
            Ok(replay(&mut make()?, operations, watch)?)
        };
        Contestant { name: name.to_owned(), role, agrees: true, once: false, run: Box::new(run) }
    }

    /// For a book that is known to produce different trades. It is marked in the output instead of failing.
    #[must_use]
    pub fn with_other_trades(self) -> Contestant {
        Contestant { agrees: false, ..self }
    }

    /// For a book that is so slow that it runs only in the first round.
    #[must_use]
    pub fn in_one_round(self) -> Contestant {
        Contestant { once: true, ..self }
    }

    /// Times one round and adds the results.
    fn time(&self, workload: &Workload, measurements: &mut Measurements) -> Result<Outcome> {
        if let Role::Path(durability) = self.role {
            return path::time(workload, durability, measurements);
        }
        let (mut total, mut each) = (Stopwatch::new(Timing::Total), Stopwatch::new(Timing::Each));
        let outcome = (self.run)(&mut &*workload, &mut total)?;
        let again = (self.run)(&mut &*workload, &mut each)?;
        if outcome != again {
            return Err(format!("{}: {outcome}, and {again} one at a time", self.name).into());
        }
        measurements.add_rate(total.per_second() as f64);
        measurements.add_quantiles(each.quantiles());
        Ok(outcome)
    }

    /// Waiting for a disk takes no instructions, so only one durability mode is counted.
    fn is_counted(&self) -> bool {
        !matches!(self.role, Role::Path(Durability::Async | Durability::Sync))
    }
}

/// The naive book and our own implementations.
pub(crate) fn ours() -> Vec<Contestant> {
    let mut all = vec![
        Contestant::of(Role::Naive, "naive book", || Ok(Book::default())),
        Contestant::of(Role::Book, "our book", || Ok(BookOnly::default())),
        Contestant::of(Role::Engine, "our engine", || Ok(FullEngine::default())),
    ];
    for durability in [Durability::Memory, Durability::Async, Durability::Sync] {
        let name = format!("pipeline, {}", name_of(durability));
        all.push(Contestant::of(Role::Path(durability), &name, OneThread::new));
    }
    all
}

/// Plays an operation file on one contestant. The child process that counts instructions runs this.
pub(crate) fn play(contestants: &[Contestant], name: &str, file: &Path) -> Result<()> {
    let contestant = contestants.iter().find(|it| it.name == name).ok_or("no such contestant")?;
    let mut watch = Stopwatch::new(Timing::Total);
    (contestant.run)(&mut OperationFile::open(file)?, &mut watch)?;
    Ok(())
}

/// The benchmark of one mix.
pub(crate) struct Contest<'a> {
    pub(crate) mix: Mix,
    pub(crate) operations: usize,
    pub(crate) rounds: usize,
    /// The number of operations whose instructions are counted; 0 disables counting.
    pub(crate) counted: usize,
    pub(crate) contestants: &'a [Contestant],
}

#[derive(Clone, Default)]
struct Row {
    measurements: Measurements,
    outcome: Outcome,
    /// Instructions per operation.
    instructions: Option<u64>,
}

impl Contest<'_> {
    /// Runs the benchmark and prints the results. Returns them as JSON.
    pub(crate) fn run(&self, print: &mut dyn FnMut(&str)) -> Result<Value> {
        let workload = Workload::generate(self.mix, self.operations);
        let expected = match self.operations {
            FULL_SIZE => self.mix.expected(),
            _ => workload.outcome,
        };
        let load = Load::begin();
        let mut rows = self.time(&workload, expected)?;
        let of_others = load.of_others();
        self.count(&workload, &mut rows)?;
        let baselines = Baselines::of(self.contestants, &rows);
        for (contestant, row) in self.contestants.iter().zip(&rows) {
            print(&self.line(contestant, row, &baselines, expected));
        }
        print(&format!("  {expected}: all but those marked, in all rounds"));
        print(&baselines.goals(self.mix));
        let verdict = verdict(&rows, of_others);
        print(&format!("  {verdict}"));
        Ok(json!({
            "mix": self.mix.name(),
            "prefill": workload.prefill.len(),
            "operations": workload.operations.len(),
            "trades": expected.trades,
            "volume": expected.volume,
            "hash": format!("{:016x}", expected.hash),
            "cpu_share_of_others": of_others,
            "verdict": verdict,
            "contestants": self.rows_as_json(&rows, &baselines, expected),
        }))
    }

    #[allow(clippy::print_stderr, reason = "progress, not a log line")]
    fn time(&self, workload: &Workload, expected: Outcome) -> Result<Vec<Row>> {
        let mut rows = vec![Row::default(); self.contestants.len()];
        for round in 0..self.rounds {
            for (contestant, row) in self.contestants.iter().zip(&mut rows) {
                if contestant.once && round > 0 {
                    continue;
                }
                if stderr().is_terminal() {
                    let (mix, name) = (self.mix.name(), &contestant.name);
                    eprintln!("mix {mix}, round {} of {}: {name}", round + 1, self.rounds);
                }
                row.outcome = contestant.time(workload, &mut row.measurements)?;
                if contestant.agrees {
                    expect(self.mix, &contestant.name, row.outcome, expected)?;
                }
            }
        }
        Ok(rows)
    }

    /// Counts instructions, in one process per core. Unlike a time, the count is not affected by that.
    fn count(&self, workload: &Workload, rows: &mut [Row]) -> Result<()> {
        if self.counted == 0 {
            return Ok(());
        }
        let scratch = tempfile::tempdir()?;
        let file = scratch.path().join("operations");
        let start = workload.start(self.counted);
        std::fs::write(&file, start.encode())?;
        let file = file.to_str().ok_or("the folder for temporary files has an odd name")?;
        let counted = self.contestants.iter().zip(rows).filter(|(it, _)| it.is_counted());
        let mut counted: Vec<_> = counted.collect();
        for together in counted.chunks_mut(available_parallelism().map_or(1, usize::from)) {
            let start_one = |(contestant, _): &(&Contestant, _)| {
                instructions::start(&["--play", &contestant.name, file], scratch.path())
            };
            let children: Vec<_> = together.iter().map(start_one).collect();
            // Wait for all children, even if one fails.
            let counts = children.into_iter().map(|child| instructions::finish(child?));
            let counts: Vec<Result<u64>> = counts.collect();
            for ((_, row), count) in together.iter_mut().zip(counts) {
                row.instructions = Some(count? / start.operations.len().max(1) as u64);
            }
        }
        Ok(())
    }

    fn line(
        &self,
        contestant: &Contestant,
        row: &Row,
        baselines: &Baselines,
        expected: Outcome,
    ) -> String {
        let Row { measurements, outcome, instructions } = row;
        let ratios = baselines.ratios(contestant.role, measurements.per_second());
        let ratios = ratios.map(|ratio| ratio.map_or("-".to_owned(), |it| format!("{it:.3}")));
        let [naive, peer, engine] = ratios;
        let instructions = instructions.map_or("-".to_owned(), grouped);
        let name = format!("{}: {}", self.mix.name(), contestant.name);
        let mut line =
            format!("{name:<24}{measurements} {instructions:>12} {naive:>7} {peer:>7} {engine:>7}");
        if contestant.once {
            line += "  (one round)";
        }
        if let Some(spread) = measurements.spread() {
            line += &format!("  (spread {:.0} %)", spread * 100.0);
        }
        if *outcome != expected {
            line += &format!("  (other trades: {outcome})");
        }
        line
    }

    fn rows_as_json(&self, rows: &[Row], baselines: &Baselines, expected: Outcome) -> Vec<Value> {
        let row = |(contestant, row): (&Contestant, &Row)| {
            let ratios = baselines.ratios(contestant.role, row.measurements.per_second());
            let [naive, peer, engine] = ratios;
            let mut fields = row.measurements.as_json();
            fields["name"] = json!(contestant.name);
            fields["instructions"] = json!(row.instructions);
            fields["of_naive_book"] = json!(naive);
            fields["of_fastest_peer"] = json!(peer);
            fields["of_engine"] = json!(engine);
            fields["trades_alike"] = json!(row.outcome == expected);
            fields
        };
        self.contestants.iter().zip(rows).map(row).collect()
    }
}

/// A line that shows how reliable the times are.
fn verdict(rows: &[Row], of_others: Option<f64>) -> String {
    let percent = |share: f64| format!("{:.0} %", share * 100.0);
    let widest = rows.iter().filter_map(|row| row.measurements.spread()).reduce(f64::max);
    let rounds = widest.map_or("one round shows no spread".to_owned(), |it| {
        format!("the rounds of one contestant are up to {} of their median apart", percent(it))
    });
    format!(
        "{rounds}; others took {} of the CPU",
        of_others.map_or("an unknown part".to_owned(), percent)
    )
}

/// Operations per second of the contestants that others are compared with; 0 for one that is absent.
struct Baselines {
    naive: f64,
    engine: f64,
    /// The speed and name of the fastest peer.
    peer: (f64, String),
    /// With `memory` and with `async`.
    paths: [f64; 2],
}

impl Baselines {
    fn of(contestants: &[Contestant], rows: &[Row]) -> Baselines {
        let all =
            || contestants.iter().zip(rows).map(|(it, row)| (it, row.measurements.per_second()));
        let of = |role| all().find(|(it, _)| it.role == role).map_or(0.0, |(_, speed)| speed);
        let peers = all().filter(|(it, _)| it.role == Role::Peer);
        let peer = peers.max_by(|(_, one), (_, other)| one.total_cmp(other));
        Baselines {
            naive: of(Role::Naive),
            engine: of(Role::Engine),
            peer: peer.map_or((0.0, String::new()), |(it, speed)| (speed, it.name.clone())),
            paths: [Durability::Memory, Durability::Async].map(|it| of(Role::Path(it))),
        }
    }

    /// The speed relative to the naive book, to the fastest peer and, for a pipeline, to the engine.
    fn ratios(&self, role: Role, speed: f64) -> [Option<f64>; 3] {
        let of = |other: f64| (other > 0.0).then(|| speed / other);
        let is_path = matches!(role, Role::Path(_));
        [of(self.naive), of(self.peer.0), of(self.engine).filter(|_| is_path)]
    }

    fn goals(&self, mix: Mix) -> String {
        let [memory, later] = self.paths.map(|speed| speed / self.engine);
        let mut line = format!(
            "  pipeline as a share of our engine: {memory:.2} with memory (goal on mix a: 0.45), {later:.2} with async"
        );
        let (peer, name) = &self.peer;
        if *peer > 0.0 {
            let (goal, ratio) = (mix.engine_goal(), self.engine / peer);
            line += &format!("; our engine {goal} of the fastest peer, {name}: {ratio:.2}");
        }
        line
    }
}

fn expect(mix: Mix, who: &str, found: Outcome, expected: Outcome) -> Result<()> {
    match found == expected {
        true => Ok(()),
        false => Err(format!("mix {}, {who}: {found}, expected {expected}", mix.name()).into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_trades_than_expected_are_an_error() {
        let other = Outcome { trades: 1, ..Outcome::default() };
        assert!(expect(Mix::A, "book", other, Outcome::default()).is_err());
    }

    #[test]
    fn the_verdict_reports_the_spread_of_the_rounds() {
        let mut row = Row::default();
        row.measurements.add_rate(100.0);
        assert!(verdict(&[row.clone()], None).starts_with("one round"));
        [90.0, 115.0].into_iter().for_each(|rate| row.measurements.add_rate(rate));
        let text = verdict(&[row], Some(0.5));
        assert!(text.contains("up to 25 % of") && text.contains("others took 50 %"), "{text}");
    }
}
