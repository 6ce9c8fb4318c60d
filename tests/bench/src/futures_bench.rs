//! Benchmark of futures in the engine: the same orders on a contract and on a spot symbol, and mark updates
//! with few and with many positions.

use std::collections::HashMap;
use std::time::Instant;

use clap::{Args, ValueEnum};
use protocol::command::NewOrder;
use protocol::futures::{NewContractOrder, PositionSide};
use protocol::text::grouped;
use protocol::{Command, RejectReason, StpMode};
use story::{SlotTracker, StoryParser};
use workload::{
    Exchange, Kind, Operation, Outcome, RejectedOperation, Stopwatch, Subject, Timing, Translator,
    replay,
};

use crate::measurements::median;
use crate::workload::{Mix, Workload};
use crate::{Result, instructions, machine};

/// The accounts to which `Translator` assigns orders.
const TRADERS: usize = 1_000;
/// The mark is the middle price of the workloads.
const CONTRACT: &str = "contract XY X/Y reference 1000 insurance=insurance name=XY margin_asset=USDT \
    brackets=300000:0.004:125,800000:0.005:100,3000000:0.0065:75,100000000:0.025:20 liquidation_fee=0.0125";
const MARK_UPDATES: usize = 1_000;

#[derive(Debug, Clone, Args)]
pub struct Arguments {
    /// Operations of mix b
    #[arg(long, default_value_t = 100_000)]
    operations: usize,
    /// Positions of the larger mark update; the smaller one has a tenth of them
    #[arg(long, default_value_t = 100_000)]
    positions: usize,
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Do not count instructions
    #[arg(long)]
    no_count: bool,
    /// Play the operations on one product and say nothing
    #[arg(long, hide = true, value_enum)]
    play: Option<Product>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Product {
    Spot,
    Futures,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let workload = without_replaces(Workload::generate(Mix::B, arguments.operations));
    if let Some(product) = arguments.play {
        return play(product, &workload).map(|_| ());
    }
    print(&format!("{}; medians of {} rounds", machine::describe(), arguments.rounds));
    print(&row("mix b", ["spot", "futures", "ratio"]));
    let (mut spot, mut futures) = (Vec::new(), Vec::new());
    for _ in 0..arguments.rounds {
        let (on_spot, on_contract) =
            (play(Product::Spot, &workload)?, play(Product::Futures, &workload)?);
        if on_spot.0 != on_contract.0 || on_spot.0.trades == 0 {
            return Err(format!("spot has {}, the contract {}", on_spot.0, on_contract.0).into());
        }
        spot.push(on_spot.1);
        futures.push(on_contract.1);
    }
    print(&comparison("operations per second", median(&spot), median(&futures)));
    if !arguments.no_count && instructions::can_count() {
        let scratch = tempfile::tempdir()?;
        let count = |product| -> Result<u64> {
            let child = instructions::start(&["--play", product], scratch.path())?;
            Ok(instructions::finish(child)? / workload.operations.len() as u64)
        };
        print(&comparison("instructions per operation", count("spot")?, count("futures")?));
    } else {
        print("instructions are not counted: that takes valgrind, and no --no-count");
    }
    let sizes = [arguments.positions / 10, arguments.positions];
    let [few, many] = sizes.map(|size| grouped(size as u64));
    print(&row("positions", [few.as_str(), many.as_str(), "ratio"]));
    let [few, many] = sizes.map(|size| mark_update_ns(size, arguments.rounds));
    print(&comparison("mark update, ns", few?, many?));
    Ok(())
}

fn row(name: &str, [first, second, third]: [&str; 3]) -> String {
    format!("{name:<28}{first:>12}{second:>12}{third:>8}")
}

fn comparison(name: &str, first: u64, second: u64) -> String {
    let ratio = format!("{:.2}", second as f64 / first.max(1) as f64);
    row(name, [&grouped(first), &grouped(second), &ratio])
}

/// Turns each replace into a cancel and a new order, because a contract has no `ReplaceOrder`.
fn without_replaces(mut workload: Workload) -> Workload {
    let (mut new_ids, mut operations) = (HashMap::new(), Vec::new());
    for operation in &workload.operations {
        let id = new_ids.get(&operation.id).copied().unwrap_or(operation.id);
        if operation.kind == Kind::Replace {
            operations.push(Operation { kind: Kind::Cancel, id, ..*operation });
            operations.push(Operation { kind: Kind::Limit, id: workload.next_id, ..*operation });
            new_ids.insert(operation.id, workload.next_id);
            workload.next_id += 1;
        } else {
            operations.push(Operation { id, ..*operation });
        }
    }
    Workload { operations, ..workload }
}

/// Returns the trades, and the operations per second.
fn play(product: Product, workload: &Workload) -> Result<(Outcome, u64)> {
    let mut lines = accounts(TRADERS);
    lines.push(if product == Product::Spot { "instrument XY X/Y" } else { CONTRACT }.to_owned());
    lines.push("fees venue maker 0.0002 taker 0.0005".to_owned());
    let assets: &[&str] = if product == Product::Spot { &["X", "Y"] } else { &["Y"] };
    for asset in assets {
        lines.extend((1..=TRADERS).map(|number| format!("deposit member{number} 1000000 {asset}")));
    }
    // `Translator` numbers its commands in slot 1.
    lines.push("join slot=1".to_owned());
    let (exchange, _) = Script::run(&lines)?;
    let mut subject = Orders { product, exchange, translator: Translator::default() };
    let mut watch = Stopwatch::new(Timing::Total);
    let outcome = replay(&mut subject, &mut &*workload, &mut watch)?;
    subject.exchange.engine().check_invariants();
    Ok((outcome, watch.per_second()))
}

/// The median time of a mark update that liquidates nobody. Half of the positions are isolated.
fn mark_update_ns(positions: usize, rounds: usize) -> Result<u64> {
    let mut lines = accounts(positions);
    lines.push(CONTRACT.to_owned());
    for number in 1..=positions {
        let (sign, margin) = (["", "-"][number % 2], ["crossed", "isolated"][number / 2 % 2]);
        let cost = 990 + number % 21;
        lines.push(format!("deposit member{number} {} Y", 100 + number % 900));
        lines.push(format!(
            "futures position account:{number} {sign}1 cost {sign}{cost} margin={margin}"
        ));
    }
    let (mut exchange, mut script) = Script::run(&lines)?;
    let mut times = Vec::new();
    for _ in 0..rounds {
        let line = |step: usize| format!("futures prices pin mark={}", 995 + step % 10);
        let updates = (0..MARK_UPDATES).map(|step| script.command(&line(step)));
        let updates = updates.collect::<Result<Vec<Command>>>()?;
        let (events_before, began) = (exchange.log.totals().events, Instant::now());
        updates.iter().for_each(|command| exchange.apply(command));
        times.push(began.elapsed().as_nanos() as u64 / MARK_UPDATES as u64);
        // Each has three events, and at most one has a state hash too.
        let events = (exchange.log.totals().events - events_before) as usize;
        if exchange.log.totals().rejected.is_some() || events > 3 * MARK_UPDATES + 1 {
            return Err("a mark update was rejected, or liquidated a position".into());
        }
    }
    Ok(median(&times))
}

/// The lines that begin a log with this many accounts and the insurance account.
fn accounts(count: usize) -> Vec<String> {
    let members = (1..=count).map(|number| format!("account member{number}"));
    let start = ["genesis", "join"].map(str::to_owned);
    start.into_iter().chain(members).chain(["account insurance".to_owned()]).collect()
}

/// Turns story lines into numbered commands. The lines name accounts by id, as it sees no events.
struct Script {
    parser: StoryParser,
    slots: SlotTracker,
}

impl Script {
    fn run(lines: &[String]) -> Result<(Exchange, Script)> {
        let parser = StoryParser::new(engine::RULES_VERSION);
        let (mut script, mut exchange) =
            (Script { parser, slots: random_log::slots() }, Exchange::default());
        for line in lines {
            exchange.apply(&script.command(line)?);
            if let Some((_, reason)) = exchange.log.totals().rejected {
                return Err(format!("{line}: {reason}").into());
            }
        }
        Ok((exchange, script))
    }

    fn command(&mut self, line: &str) -> Result<Command> {
        let step = self.parser.parse(line)?.ok_or("the line has no command")?;
        Ok(self.slots.resolve(&step).1)
    }
}

/// The full engine with one instrument. Both products prevent self-trades, because a contract always does.
struct Orders {
    product: Product,
    exchange: Exchange,
    translator: Translator,
}

impl Subject for Orders {
    type Prepared = Command;

    fn prepare(&mut self, operation: &Operation) -> Result<Command, String> {
        let command = self.translator.command(operation)?;
        let Command::NewOrder(NewOrder { envelope, mut request, dry_run }) = command else {
            return Ok(command);
        };
        request.stp_mode = StpMode::ExpireMaker;
        let (position_side, is_reduce_only) = (PositionSide::Both, false);
        Ok(match self.product {
            Product::Spot => NewOrder { envelope, request, dry_run }.into(),
            Product::Futures => {
                NewContractOrder { envelope, request, position_side, is_reduce_only, dry_run }
                    .into()
            }
        })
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
        self.translator.add(&mut self.exchange.log.totals().trades, outcome);
        match self.exchange.log.totals().rejected.take() {
            // After a prevented self-trade, a few cancels find their order closed.
            None | Some((_, RejectReason::UnknownOrder)) => Ok(()),
            Some((_, reason)) => Err(RejectedOperation(0, format!("it or a later one: {reason}"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn futures_and_spot_trade_alike_and_no_mark_update_liquidates() {
        let arguments =
            Arguments { operations: 2_000, positions: 200, rounds: 1, no_count: true, play: None };
        let mut lines = Vec::new();
        run(&arguments, &mut |line| lines.push(line.to_owned())).unwrap();
        assert!(lines.last().unwrap().starts_with("mark update"), "{lines:#?}");
    }
}
