//! Tests of futures: the engine against the model on random commands, snapshots, and a crash of the mark.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};

use engine::Engine;
use model::Pair;
use protocol::futures::OrderSource;
use protocol::futures::*;
use protocol::*;
use random_log::{RandomLog, Shape, slots};
use story::{Story, StoryParser};

/// With two instruments, one contract has a spot book as its index.
const SHAPES: [Shape; 3] = [
    Shape { instruments: 1, accounts: 4, open_orders: 10, bad_per_mille: 10 },
    Shape { instruments: 2, accounts: 8, open_orders: 20, bad_per_mille: 30 },
    Shape { instruments: 1, accounts: 3, open_orders: 10, bad_per_mille: 150 },
];

/// The length of one random log.
const COMMANDS: u64 = 4_000;

fn random_log(seed: u64) -> RandomLog {
    RandomLog::futures(seed, SHAPES[seed as usize % SHAPES.len()])
}

/// Runs a random log through engine and model, and passes the events of each command to `on_events`. The model
/// checks the sums of the rules after every command, and the engine its invariants.
fn compare(seed: u64, rules: u32, mut on_events: impl FnMut(&[Event])) -> Result<(), String> {
    let (mut log, mut pair, mut slots, mut story) =
        (random_log(seed), Pair::new(), slots(), Story::new());
    for sequence in 1..=COMMANDS {
        let (stamp, mut command) = slots.resolve(&log.next());
        match &mut command {
            Command::Genesis(it) if it.rules == engine::RULES_VERSION => it.rules = rules,
            Command::SetRules(it) if it.rules == engine::RULES_VERSION => it.rules = rules,
            _ => {}
        }
        let applied = catch_unwind(AssertUnwindSafe(|| {
            let events = pair.apply(stamp, &command).map_err(|differ| differ.to_string())?;
            pair.engine.check_invariants();
            pair.check_venue_balances();
            Ok(events)
        }));
        let events = applied.unwrap_or(Err("a panic".to_owned())).map_err(|wrong| {
            format!("seed {seed}, sequence {sequence}: {}\n{wrong}", story.command_line(&command))
        })?;
        for event in &events {
            log.observe(event);
            if matches!(
                event,
                Event::AssetDefined(_) | Event::InstrumentDefined(_) | Event::AccountDefined(_)
            ) {
                story.line(event);
            }
        }
        on_events(&events);
    }
    Ok(())
}

/// How often each case has occurred.
#[derive(Default)]
struct Coverage {
    counts: BTreeMap<String, u32>,
    reasons: BTreeSet<RejectReason>,
}

impl Coverage {
    fn observe(&mut self, event: &Event) {
        let case = match event {
            Event::CommandRefused(it) => {
                self.reasons.insert(it.reason);
                return;
            }
            Event::LiquidationBegan(it) => {
                format!("liquidation {} {}", it.margin_type, it.position_side)
            }
            Event::PositionChanged(it) => match it.cause {
                PositionCause::Insurance if it.payment.0 < 0 => "liquidation fee".into(),
                PositionCause::Fill | PositionCause::Funding if !it.position.wallet.is_zero() => {
                    format!("isolated {}", it.cause)
                }
                PositionCause::Fill => format!("fill {}", it.position_side),
                cause => cause.to_string(),
            },
            Event::ContractTermsSet(it) if it.terms.source == OrderSource::Delisting => {
                "delisting".into()
            }
            Event::ReduceOnlyCut(it) if it.quantity.is_zero() => "cut to 0".into(),
            Event::ReduceOnlyCut(_) => "cut".into(),
            Event::AlgoChanged(it) => format!("algo {}", it.status),
            Event::OrderClosed(it) => format!("closed {:?}", it.reason),
            _ => Event::kind_name(event.kind()).unwrap().into(),
        };
        *self.counts.entry(case).or_default() += 1;
    }

    /// Otherwise equal events would prove little.
    fn check(&self) {
        const CASES: &str = "liquidation CROSSED BOTH, liquidation CROSSED LONG, liquidation CROSSED SHORT, \
            liquidation ISOLATED BOTH, liquidation ISOLATED LONG, liquidation ISOLATED SHORT, liquidation fee, \
            insurance, takeover, operator, margin, delisting, funding, isolated funding, isolated fill, \
            fill BOTH, fill LONG, fill SHORT, cut, cut to 0, algo TRIGGERED, algo FINISHED, algo REJECTED, \
            algo EXPIRED, algo CANCELED, closed ReduceOnly, closed Liquidation, closed Countdown, \
            ContractDefined, ContractPricesSet, FundingSettled, PositionSettingsSet, PositionModeSet, \
            FundsMoved, ContractTermsSet, MarginLacked, AlgoAccepted, CountdownSet, PositionTakenOver, \
            ContractOptionsSet, AlgoActivated, ModifyIdSet, OrderIdsSkipped, closed GoodTillDate, closed Deleveraging";
        let is_rare = |case: &&str| self.counts.get(*case).is_none_or(|count| *count < 10);
        let rare: Vec<_> = CASES.split(", ").filter(is_rare).collect();
        assert!(rare.is_empty(), "fewer than 10 of {rare:?} in {:?}", self.counts);
        let is_missing = |it: &&RejectReason| is_of_futures(**it) && !self.reasons.contains(it);
        let missing: Vec<_> = RejectReason::ALL.iter().filter(is_missing).collect();
        assert!(missing.is_empty(), "never refused because of {missing:?}");
    }
}

/// Whether only commands of futures are rejected for this reason.
pub(crate) fn is_of_futures(reason: RejectReason) -> bool {
    (RejectReason::PositionSideMismatch..=RejectReason::NotReduceOnly).contains(&reason)
}

#[test]
fn random_commands_give_equal_events_and_reach_every_case() {
    let (mut coverage, mut failures) = (Coverage::default(), Vec::new());
    for seed in 0..20 {
        let observe = |events: &[Event]| events.iter().for_each(|event| coverage.observe(event));
        failures.extend(compare(seed, engine::RULES_VERSION, observe).err());
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    coverage.check();
}

#[test]
fn random_commands_give_equal_events_under_the_released_rules() {
    let mut coverage = Coverage::default();
    for seed in 0..6 {
        compare(seed, 8, |events| events.iter().for_each(|event| coverage.observe(event))).unwrap();
    }
    assert!(
        coverage.counts.contains_key("delisting") && !coverage.counts.contains_key("AlgoActivated")
    );
}

/// Futures get a tenth of `OUTCRY_SOAK_COMMANDS`. `OUTCRY_SEED=N` begins with another seed.
#[test]
fn soak_of_random_commands_gives_equal_events() {
    let commands = std::env::var("OUTCRY_SOAK_COMMANDS").map_or(0, |text| text.parse().unwrap());
    for run in 0..=commands / 10 / COMMANDS {
        let seed = test_support::seed().wrapping_add(999 + run);
        compare(seed, engine::RULES_VERSION, |_| {}).unwrap_or_else(|wrong| panic!("{wrong}"));
    }
}

/// An engine that is saved and loaded again and again gives the events and hashes of one that never is.
#[test]
fn a_snapshot_and_a_replay_go_on_with_the_same_events() {
    for seed in 100..106 {
        let (mut log, mut slots) = (random_log(seed), slots());
        let (mut engine, mut loaded) = (Engine::new(), Engine::new());
        for sequence in (1..=3_000).map(Sequence) {
            let (stamp, command) = slots.resolve(&log.next());
            let (mut events, mut of_loaded, mut record) = (Vec::new(), Vec::new(), Vec::new());
            engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
            // A replay reads the command from its record.
            command.encode(&mut record);
            let command =
                &Command::decode(&Records::new(&record).next().unwrap().unwrap()).unwrap();
            loaded.apply_to_vec(&Sequenced { sequence, stamp, command }, &mut of_loaded);
            assert_eq!(events, of_loaded, "seed {seed}, sequence {sequence}");
            events.iter().for_each(|event| log.observe(event));
            if sequence.0 % 17 == seed % 17 {
                let mut bytes = Vec::new();
                loaded.save(&mut bytes);
                loaded.save_times(&mut bytes);
                loaded = Engine::load(&bytes).unwrap();
                loaded.check_invariants();
                assert_eq!(engine.state_hash(), loaded.state_hash(), "seed {seed}, {sequence}");
            }
        }
    }
}

/// The lines of 1,000 accounts that buy 10 at 100 with 20x, half of them isolated, and of bids for a quarter of that.
fn crowded_market() -> Vec<String> {
    let mut lines: Vec<String> = [
        "genesis",
        "join",
        "account insurance",
        "contract LTC.P LTC/USDT.F reference 100 insurance=insurance name=LTC margin_asset=USDT \
            brackets=10000000:0.005:50 liquidation_fee=0.0125",
        "fees venue maker 0.0002 taker 0.0005",
        "account maker",
        "deposit maker 1000000 USDT.F",
        "maker futures sell 10000 @ 100 stp=expire_maker",
    ]
    .map(str::to_owned)
    .into();
    lines.extend(
        (75..100).map(|price| format!("maker futures buy 100 @ {price}.3 stp=expire_maker")),
    );
    for number in 0..1_000 {
        lines.push(format!("account user{number}"));
        lines.push(format!("deposit user{number} {}.{number} USDT.F", 51 + number % 97));
        if number % 2 == 1 {
            lines.push(format!("user{number} margin_type isolated"));
        }
        lines.push(format!("user{number} futures buy 10 @ 100 stp=expire_maker"));
    }
    lines
}

#[test]
fn a_mark_that_falls_20_percent_leaves_no_wallet_below_0() {
    // In one gap, and in steps. The ticks finish a scan that stopped at its limit of events.
    for marks in [vec![80], (80..100).rev().collect()] {
        let fall = marks.iter().map(|mark| format!("futures prices pin mark={mark}"));
        let (mut pair, mut slots) = (Pair::new(), slots());
        let mut parser = StoryParser::new(engine::RULES_VERSION);
        let (mut liquidated, mut users, mut wallet) = (BTreeSet::new(), Vec::new(), AssetId(0));
        for line in crowded_market().into_iter().chain(fall).chain(["tick"; 2].map(str::to_owned)) {
            let (stamp, command) = slots.resolve(&parser.parse(&line).unwrap().unwrap());
            for event in pair.apply(stamp, &command).unwrap_or_else(|it| panic!("{line}: {it}")) {
                parser.observe(&event);
                match event {
                    Event::CommandRefused(it) => panic!("{line}: {}", it.reason),
                    Event::ContractDefined(it) => wallet = it.wallet,
                    Event::AccountDefined(it) if it.name.as_str().starts_with("user") => {
                        users.push(it.account)
                    }
                    Event::LiquidationBegan(it) => assert!(liquidated.insert(it.account)),
                    _ => {}
                }
            }
        }
        pair.engine.check_invariants();
        assert_eq!((users.len(), liquidated.len()), (1_000, 1_000));
        for user in users {
            let (free, locked) = pair.engine.balance(user, wallet);
            assert!(free >= Amount::ZERO && locked.is_zero(), "{user} has {free} and {locked}");
        }
    }
}

/// Runs the lines on a mirrored contract whose mark follows the source, with Alice long 5 at 1000. Returns the
/// prices of her fills. The model has no mirrors, so only the engine runs, from its snapshot after each line.
fn fills_on_a_mirror(lines: [&str; 2]) -> Vec<u64> {
    let plays =
        |point: &str| format!("mirror LTC.P plays spread 0.002 slippage 0.001 depth 10 {point}");
    let (first, last) = (plays("jumps traded buy 1 @ 1000"), plays(lines[1]));
    let story = [
        "genesis",
        "join",
        "account insurance",
        "account source",
        "account alice",
        "contract LTC.P LTC/USDT.F reference 1000 price 1../1 lot 1../1 percent_price 0.95..1.05 \
            insurance=insurance name=LTC margin_asset=USDT brackets=10000000:0.005:50 take_bound=0.05",
        "deposit alice 10000 USDT.F",
        "mirror LTC.P by source",
        "futures prices trades mark=1000",
        first.as_str(),
        "futures position alice 5 cost 5000",
        lines[0],
        last.as_str(),
    ];
    let (mut engine, mut slots, mut fills) = (Engine::new(), slots(), Vec::new());
    let mut parser = StoryParser::new(engine::RULES_VERSION);
    for line in story {
        let (stamp, command) = slots.resolve(&parser.parse(line).unwrap().unwrap());
        let (sequence, mut events) = (engine.last_sequence().next(), Vec::new());
        engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
        for event in events {
            parser.observe(&event);
            match event {
                Event::CommandRefused(it) => panic!("{line}: {}", it.reason),
                Event::OrderFilled(it) if !it.is_maker => fills.push(it.price.0 / SCALE),
                _ => {}
            }
        }
        let mut bytes = Vec::new();
        engine.save(&mut bytes);
        engine = Engine::load(&bytes).unwrap();
    }
    fills
}

#[test]
fn a_stop_far_from_the_previous_mark_is_filled_on_a_mirror() {
    for stop in [
        "alice algo stop_market sell 5 trigger=930 stp=expire_maker",
        "alice algo stop_market sell 5 trigger=930 on_mark stp=expire_maker",
        "alice algo stop sell 5 @ 890 trigger=930 stp=expire_maker",
    ] {
        assert_eq!(fills_on_a_mirror([stop, "moves traded sell 9 @ 900"]), [929], "{stop}");
        assert_eq!(fills_on_a_mirror([stop, "jumps traded sell 9 @ 900"]), [899], "{stop}");
    }
}
