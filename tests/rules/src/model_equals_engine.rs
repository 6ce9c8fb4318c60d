//! Random markets through the engine and through the naive model: equal events, command by command.

use engine::Engine;
use model::{Model, Pair};
use protocol::*;
use random_log::{RandomLog, Shape, slots};
use std::panic::{AssertUnwindSafe, catch_unwind};
use story::{SlotTracker, Step, StoryRecorder};

/// Commands between two checks of the engine's invariants.
const CHECK_INTERVAL: usize = 97;

/// Runs the steps through a new pair, up to the first difference.
fn run(steps: &[Step]) -> Result<(), String> {
    let (mut pair, mut slots) = (Pair::new(), slots());
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        for step in steps {
            let (stamp, command) = slots.resolve(step);
            pair.apply(stamp, &command).map_err(|differ| differ.to_string())?;
        }
        pair.engine.check_invariants();
        Ok(())
    }));
    outcome.unwrap_or(Err("a panic".into()))
}

/// Runs a random log with this many commands and returns the final state hash.
///
/// # Panics
/// If the engine and the model differ. The message has the seed, the difference and a story that shows it.
fn check(seed: u64, shape: Shape, commands: usize) -> u64 {
    let mut log = RandomLog::extended(seed, shape);
    let (mut pair, mut slots) = (Pair::new(), slots());
    let mut steps = Vec::with_capacity(commands);
    for count in 1..=commands {
        let step = log.next();
        let (stamp, command) = slots.resolve(&step);
        steps.push(step);
        let applied = catch_unwind(AssertUnwindSafe(|| {
            let applied = pair.apply(stamp, &command);
            if count.is_multiple_of(CHECK_INTERVAL) || count == commands {
                pair.engine.check_invariants();
            }
            applied.map_err(|differ| differ.to_string())
        }));
        match applied.unwrap_or(Err("a panic".into())) {
            Ok(events) => events.iter().for_each(|event| log.observe(event)),
            Err(wrong) => {
                eprintln!("seed {seed}, sequence {count}; this takes some minutes:\n{wrong}");
                let story = story(&shrink(steps));
                panic!("seed {seed}, {shape:?}, sequence {count}:\n{wrong}\n\n{story}");
            }
        }
    }
    pair.engine.state_hash()
}

/// Removes ever smaller runs of steps, as long as the engine and the model still differ.
fn shrink(mut steps: Vec<Step>) -> Vec<Step> {
    const TRIALS: usize = 400;
    let mut trials = 0;
    let mut size = steps.len() / 2;
    while size > 0 && trials < TRIALS {
        let mut start = 0;
        while start < steps.len() && trials < TRIALS {
            let end = (start + size).min(steps.len());
            let mut fewer = steps.clone();
            // Later steps keep their stamps.
            let time: u64 = fewer.drain(start..end).map(|step| step.advance_ns).sum();
            if let Some(next) = fewer.get_mut(start) {
                next.advance_ns += time;
            }
            trials += 1;
            match run(&fewer) {
                Ok(()) => start = end,
                Err(_) => steps = fewer,
            }
        }
        size /= 2;
    }
    steps
}

/// Returns the steps as a golden story, with the model's events.
fn story(steps: &[Step]) -> String {
    let (mut model, mut slots, mut recorder) = (Model::new(), slots(), StoryRecorder::new());
    let mut text = String::new();
    for (step, sequence) in steps.iter().zip(1..) {
        text += &recorder.step_lines(step);
        let (stamp, command) = slots.resolve(step);
        for event in model.apply(Sequence(sequence), stamp, &command) {
            text += &recorder.event_line(&event);
        }
    }
    text
}

/// With one instrument and few accounts, orders match often. With many instruments, every filter occurs.
const SHAPES: &[Shape] = &[
    Shape { instruments: 8, accounts: 12, open_orders: 250, bad_per_mille: 30 },
    Shape { instruments: 2, accounts: 4, open_orders: 60, bad_per_mille: 10 },
    Shape { instruments: 9, accounts: 9, open_orders: 30, bad_per_mille: 200 },
    Shape { instruments: 1, accounts: 3, open_orders: 15, bad_per_mille: 50 },
];

fn shape(seed: u64) -> Shape {
    SHAPES[seed as usize % SHAPES.len()]
}

mod random_markets {
    use super::*;

    #[test]
    fn give_equal_events() {
        // The test `soak` runs far more commands.
        for seed in 0..test_support::short_or_long(10, 30) {
            check(seed, shape(seed), 10_000);
        }
    }

    #[test]
    fn give_the_same_hash_from_the_same_seed() {
        for seed in 100..104 {
            let hash = || check(seed, shape(seed), 2_000);
            assert_eq!(hash(), hash(), "seed {seed}");
        }
        assert_ne!(check(1, shape(1), 2_000), check(2, shape(1), 2_000));
    }

    /// What a failure prints can be saved as a test.
    #[test]
    fn are_written_as_golden_stories() {
        let mut log = RandomLog::extended(11, shape(1));
        let (mut model, mut slots) = (Model::new(), slots());
        let steps: Vec<Step> = (1..=2_000)
            .map(|sequence| {
                let step = log.next();
                let (stamp, command) = slots.resolve(&step);
                let events = model.apply(Sequence(sequence), stamp, &command);
                events.iter().for_each(|event| log.observe(event));
                step
            })
            .collect();
        model::golden::check(&story(&steps));
    }

    /// Otherwise equal events would prove little.
    #[test]
    fn reach_every_event_and_every_rejection() {
        let (mut reasons, mut kinds) = (Vec::new(), Vec::new());
        let mut of_commands = std::collections::BTreeSet::new();
        let pairs = (0..48).map(|seed| RandomLog::extended(seed, shape(seed)));
        let stocks = (0..4).map(|seed| RandomLog::stocks(seed, shape(seed)));
        let short_sales = (0..16).map(|seed| RandomLog::short_sales(seed, shape(seed)));
        for mut log in pairs.chain(stocks).chain(short_sales) {
            let (mut model, mut slots) = (Model::new(), slots());
            for sequence in 1..=10_000 {
                let (stamp, command) = slots.resolve(&log.next());
                for event in model.apply(Sequence(sequence), stamp, &command) {
                    if let Event::CommandRefused(rejected) = &event {
                        reasons.push((rejected.part, rejected.reason));
                        of_commands.insert((command.kind(), rejected.reason));
                    }
                    if let Event::OrderClosed(closed) = &event {
                        kinds.push(format!("closed {}", closed.reason));
                    }
                    kinds.push(Event::kind_name(event.kind()).unwrap().to_owned());
                    log.observe(&event);
                }
            }
            reasons.sort();
            reasons.dedup();
            kinds.sort();
            kinds.dedup();
        }
        // Defining 65,536 instruments takes too long here, and a book with exactly that little liquidity is
        // rare. The story quote_lots covers the latter. Fences have their own random test.
        let rare = [
            RejectReason::TooManyDefinitions,
            RejectReason::LiquidityBelowMarketLotSize,
            RejectReason::Fenced,
        ];
        let missing: Vec<_> = RejectReason::ALL
            .iter()
            .filter(|reason| !rare.contains(reason) && !crate::futures::is_of_futures(**reason))
            .filter(|reason| !reasons.iter().any(|(_, found)| found == *reason))
            .collect();
        assert!(missing.is_empty(), "never refused because of {missing:?}");
        for part in [CommandPart::Cancel, CommandPart::New] {
            assert!(reasons.iter().any(|(found, _)| *found == part), "{part} never refused");
        }
        // The tests of futures reach these.
        let of_futures = [
            CloseReason::ReduceOnly,
            CloseReason::Liquidation,
            CloseReason::Countdown,
            CloseReason::Deleveraging,
        ];
        let closed = CloseReason::ALL
            .iter()
            .filter(|it| !of_futures.contains(it))
            .map(|reason| format!("closed {reason}"));
        let missing: Vec<_> = closed.filter(|it| !kinds.contains(it)).collect();
        assert!(missing.is_empty(), "never {missing:?}");
        let closings = kinds.iter().filter(|kind| kind.starts_with("closed ")).count();
        assert_eq!(kinds.len() - closings, 66, "{kinds:?}");
        let missing: Vec<_> =
            rejections_of_version_7().filter(|it| !of_commands.contains(it)).collect();
        assert!(missing.is_empty(), "these commands were never rejected so: {missing:?}");
    }

    /// The rejections of §19, by the kind of command. Other commands have most of these reasons too.
    fn rejections_of_version_7() -> impl Iterator<Item = (u16, RejectReason)> {
        use RejectReason::*;
        let of_modify = [
            UnknownRules,
            UnknownInstrument,
            UnknownAccount,
            AccountMayNotTrade,
            KillSwitch,
            UnknownOrder,
            UnsupportedCombination,
            AmendNotSupported,
            NoChange,
            TooManyAmends,
            CancelReplaceNotSupported,
            NotInBook,
            InvalidQuantity,
            QuantityNotAboveExecuted,
            PriceFilter,
            LotSize,
            DuplicateClientOrderId,
            InsufficientBalance,
            WouldMatchImmediately,
            NotLoggedOn,
        ];
        let of_update = [UnknownRules, UnknownAccount, InvalidDefinition, NotLoggedOn];
        let of_modify = of_modify.map(|it| (command::ModifyOrder::KIND, it));
        of_modify.into_iter().chain(of_update.map(|it| (fix_session::UpdateFixSession::KIND, it)))
    }
}

mod commission_in_bnb {
    use super::*;
    use protocol::random::Random;
    use story::StoryParser;

    const ACCOUNTS: [&str; 3] = ["ann", "bob", "eve"];
    /// BNB as the base, as the quote, and as neither with a price through the quote or the base.
    const SYMBOLS: [&str; 4] = ["BNBUSDT", "ETHBNB", "ETHUSDT", "ETHBTC"];

    fn set_up() -> Vec<String> {
        let mut lines = vec!["genesis".to_owned(), "join".to_owned()];
        lines.extend(SYMBOLS.map(|symbol| format!("instrument {symbol}")));
        lines.push("fees venue maker 0.1 taker 0.2".to_owned());
        for name in ACCOUNTS {
            lines.extend([format!("account {name}"), format!("bnb_burn {name} on")]);
            lines.extend(["USDT", "ETH", "BTC"].map(|it| format!("deposit {name} 300 {it}")));
        }
        lines
    }

    fn random_line(random: &mut Random) -> String {
        let (name, symbol) = (random.pick(&ACCOUNTS), random.pick(&SYMBOLS));
        let (side, quantity) = (random.pick(&["buy", "sell"]), random.between(1, 4));
        let price = random.pick(&["0.7", "0.9", "1", "1.1", "1.3"]);
        match random.below(16) {
            0 => format!("deposit {name} {quantity} BNB"),
            1 | 10 | 11 => format!("withdraw {name} {quantity} BNB"),
            2..5 => format!("{name} market {side} {symbol} {quantity}"),
            5 => format!("{name} market {side} {symbol} quote {quantity}"),
            6 => format!("{name} stop_loss {side} {symbol} {quantity} stop {price}"),
            7 => format!("{name} opo {symbol} buy {quantity} @ {price} / sell 0 @ 1.2"),
            8 => format!("{name} cancel {symbol} all"),
            9 => format!(
                "status {symbol} {}",
                random.pick(&["OPENING_AUCTION", "TRADING", "TRADING"])
            ),
            _ => format!("{name} {side} {symbol} 0.{quantity}5 @ {price}"),
        }
    }

    /// Accounts are short of BNB, so commission competes with the orders that spend it.
    #[test]
    fn is_equal_in_engine_and_model_and_overdraws_nothing() {
        let (mut in_bnb, mut in_others) = (0, 0);
        for seed in 0..20 {
            let (mut pair, mut slots, mut random) = (Pair::new(), slots(), Random::new(seed));
            let mut parser = StoryParser::new(engine::RULES_VERSION);
            for line in set_up().into_iter().chain((0..1_500).map(|_| random_line(&mut random))) {
                let Ok(Some(step)) = parser.parse(&line) else { panic!("{line}") };
                let (stamp, command) = slots.resolve(&step);
                let events = pair.apply(stamp, &command);
                for event in events.unwrap_or_else(|it| panic!("seed {seed}, {line}: {it}")) {
                    parser.observe(&event);
                    match event {
                        Event::OrderFilled(it) if it.commission_asset == AssetId(1) => in_bnb += 1,
                        Event::OrderFilled(_) => in_others += 1,
                        _ => {}
                    }
                }
            }
            pair.engine.check_invariants();
        }
        assert!(in_bnb > 1_000 && in_others > 1_000, "{in_bnb} in BNB, {in_others} in others");
    }
}

mod triggers {
    use super::*;
    use story::StoryParser;

    struct Harness {
        pair: Pair,
        slots: SlotTracker,
        parser: StoryParser,
    }

    impl Harness {
        fn run_line(&mut self, line: &str) -> Vec<Event> {
            let Ok(Some(step)) = self.parser.parse(line) else { panic!("{line}") };
            let (stamp, command) = self.slots.resolve(&step);
            let events = self.pair.apply(stamp, &command).unwrap_or_else(|it| panic!("{it}"));
            events.iter().for_each(|event| self.parser.observe(event));
            self.pair.engine.check_invariants();
            events
        }
    }

    fn triggered(events: &[Event]) -> usize {
        events.iter().filter(|event| matches!(event, Event::OrderTriggered(_))).count()
    }

    /// §8: a command stops after 10,000 events; what is due waits for the next tick or trade.
    #[test]
    fn beyond_ten_thousand_events_wait_for_the_next_tick() {
        const STOPS: usize = 6_000;
        let mut harness = Harness {
            pair: Pair::new(),
            slots: slots(),
            parser: StoryParser::new(engine::RULES_VERSION),
        };
        for line in ["genesis", "join", "instrument BTCUSDT", "account alice", "account bob"] {
            harness.run_line(line);
        }
        harness.run_line("deposit alice 1000000 USDT");
        harness.run_line("deposit bob 1000000 BTC");
        for _ in 0..STOPS {
            // Each is rejected or rests in two events or so.
            harness.run_line("alice stop_loss_limit buy 1 @ 5 stop 100");
        }
        harness.run_line("bob sell 1 @ 100");
        let first = harness.run_line("alice buy 1 @ 100");
        let ran = triggered(&first);
        assert!((10_000..10_010).contains(&first.len()), "{} events", first.len());
        assert!(ran < STOPS);
        // Due orders are still open: one that is canceled now never runs. A command without trades runs none.
        let order = OrderId(ran as u64 + 1);
        assert_eq!(triggered(&harness.run_line(&format!("alice cancel #{order}"))), 0);
        assert_eq!(triggered(&harness.run_line("alice buy 1 @ 5")), 0);
        // The queue does not run while the instrument is halted.
        harness.run_line("status BTCUSDT HALT");
        assert_eq!(triggered(&harness.run_line("tick")), 0);
        harness.run_line("status BTCUSDT TRADING");
        assert_eq!(triggered(&harness.run_line("tick")), STOPS - ran - 1);
        assert_eq!(triggered(&harness.run_line("tick")), 0);
    }
}

mod snapshots {
    use super::*;

    /// A saved and loaded engine continues exactly like the original.
    #[test]
    fn go_on_with_the_same_events_and_hash() {
        for seed in 200..204 {
            let mut log = RandomLog::extended(seed, shape(seed));
            let mut slots = slots();
            let (mut engine, mut loaded) = (Engine::new(), Engine::new());
            for count in 1..=4_000_u64 {
                let sequence = Sequence(count);
                let (stamp, command) = slots.resolve(&log.next());
                let input = Sequenced { sequence, stamp, command: &command };
                let (mut events, mut of_loaded) = (Vec::new(), Vec::new());
                engine.apply_to_vec(&input, &mut events);
                loaded.apply_to_vec(&input, &mut of_loaded);
                assert_eq!(events, of_loaded, "seed {seed}, sequence {count}");
                events.iter().for_each(|event| log.observe(event));
                // At irregular positions that do not align with any periodic work of the engine.
                if count % 211 == (seed * 31 + count / 211 * 17) % 211 {
                    let mut bytes = Vec::new();
                    loaded.save(&mut bytes);
                    loaded.save_times(&mut bytes);
                    loaded = Engine::load(&bytes).unwrap();
                    loaded.check_invariants();
                    assert_eq!(engine.state_hash(), loaded.state_hash(), "seed {seed}, {count}");
                    assert!(engine.open_orders() == loaded.open_orders(), "seed {seed}, {count}");
                }
            }
            assert_eq!(engine.state_hash(), loaded.state_hash(), "seed {seed}");
        }
    }
}

mod soak {
    use super::*;

    fn setting<T: std::str::FromStr>(name: &str, otherwise: T) -> T {
        let found = std::env::var(name).ok();
        found.map_or(otherwise, |text| text.parse().ok().expect("a number"))
    }

    /// `OUTCRY_SOAK_COMMANDS=N` makes it long, `OUTCRY_SEED=N` begins with another seed,
    /// `OUTCRY_SOAK_RUN=N` begins with the next seed after so many commands.
    #[test]
    fn random_markets_give_equal_events_for_long() {
        let commands = setting("OUTCRY_SOAK_COMMANDS", 2_000);
        let run_max = setting("OUTCRY_SOAK_RUN", 50_000);
        // Other tests use the seeds below 1,000.
        let (mut seed, mut left) = (test_support::seed().wrapping_add(999), commands);
        while left > 0 {
            let run = run_max.min(left);
            check(seed, shape(seed), run);
            (seed, left) = (seed + 1, left - run);
            eprintln!("soak: {} of {commands} commands", commands - left);
        }
    }
}
