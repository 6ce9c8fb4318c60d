//! Tests of §19 that need more than a story: the limit on connections, and mirrors, which the model lacks.

use engine::{Engine, RULES_VERSION};
use protocol::fix_session::{FIX_CONNECTION_IDS, FIX_CONNECTIONS_MAX};
use protocol::random::Random;
use protocol::*;
use story::{SlotTracker, StoryParser};

struct Exchange {
    engine: Engine,
    slots: SlotTracker,
    parser: StoryParser,
}

impl Exchange {
    fn new() -> Exchange {
        let (slots, parser) = (random_log::slots(), StoryParser::new(RULES_VERSION));
        let mut exchange = Exchange { engine: Engine::new(), slots, parser };
        for line in
            ["genesis", "join", "instrument BTCUSDT tick 1", "account alice", "account source"]
        {
            assert_eq!(exchange.rejection(line), None, "{line}");
        }
        for name in ["alice", "source"] {
            exchange.run(&format!("deposit {name} 100000000 USDT"));
            exchange.run(&format!("deposit {name} 1000000 BTC"));
        }
        exchange
    }

    fn run(&mut self, line: &str) -> Vec<Event> {
        let step = self.parser.parse(line).unwrap().unwrap();
        let (stamp, command) = self.slots.resolve(&step);
        let (sequence, mut events) = (self.engine.last_sequence().next(), Vec::new());
        self.engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
        events.iter().for_each(|event| self.parser.observe(event));
        events
    }

    fn rejection(&mut self, line: &str) -> Option<RejectReason> {
        self.run(line).iter().find_map(|event| match event {
            Event::CommandRefused(it) => Some(it.reason),
            _ => None,
        })
    }

    /// Runs a line, and returns the price, quantity and role of each of Alice's fills.
    fn fills(&mut self, line: &str) -> Vec<(Price, Quantity, bool)> {
        let fill = |event| match event {
            Event::OrderFilled(it) if it.account == AccountId(1) => {
                Some((it.price, it.quantity, it.is_maker))
            }
            Event::CommandRefused(it) => panic!("{line}: {}", it.reason),
            _ => None,
        };
        self.run(line).into_iter().filter_map(fill).collect()
    }

    fn reloaded(&self) -> Engine {
        let mut bytes = Vec::new();
        self.engine.save(&mut bytes);
        Engine::load(&bytes).unwrap()
    }
}

#[test]
fn at_the_limit_of_connections_only_a_takeover_is_accepted() {
    let logon = |name: usize, connection: usize| {
        format!(
            "fix logon alice C{name} session={}",
            FIX_CONNECTION_IDS.start as usize + connection
        )
    };
    let (mut exchange, max) = (Exchange::new(), FIX_CONNECTIONS_MAX);
    (0..max).for_each(|at| assert_eq!(exchange.rejection(&logon(at, at)), None));
    exchange.engine = exchange.reloaded();
    assert_eq!(exchange.rejection(&logon(max, max)), Some(RejectReason::TooManyDefinitions));
    assert_eq!(exchange.rejection(&logon(0, max)), None);
    exchange.run("join");
    assert_eq!(exchange.rejection(&logon(max, 0)), None);
}

#[test]
fn both_state_hashes_cover_the_connections() {
    let hashes = |comp_id: &str| {
        let mut exchange = Exchange::new();
        exchange.run(&format!("fix logon alice {comp_id} session={}", FIX_CONNECTION_IDS.start));
        exchange.engine = exchange.reloaded();
        let emitted = (0..4_096).flat_map(|_| exchange.run("tick")).find_map(|event| match event {
            Event::StateHashed(it) => Some(it.state_hash),
            _ => None,
        });
        (emitted.unwrap(), exchange.engine.state_hash())
    };
    let (one, other) = (hashes("ONE"), hashes("OTHER"));
    assert!(one.0 != other.0 && one.1 != other.1);
}

fn source_update(is_synthetic: bool, random: &mut Random) -> String {
    let (price, quantity) = (random.between(97, 103), random.between(1, 6));
    let side = random.pick(&["buy", "sell"]);
    match (is_synthetic, random.below(2)) {
        (true, _) => format!(
            "mirror BTCUSDT plays spread 0.02 slippage 0.01 depth 5 jumps traded {side} {quantity} @ {price}"
        ),
        (false, 0) => format!("mirror BTCUSDT trades traded {side} {quantity} @ {price}"),
        (false, _) => {
            format!("mirror BTCUSDT whole buy {quantity} @ {} sell 4 @ {}", price - 1, price + 1)
        }
    }
}

/// Two exchanges follow one source. In one of them Alice modifies her order, in the other she cancels it and
/// places a new one.
#[test]
fn in_a_mirror_a_moved_order_gets_the_fills_of_a_new_one() {
    let (mut as_taker, mut as_maker) = (0, 0);
    for seed in 0..24 {
        let (mut random, is_synthetic) = (Random::new(seed), seed % 2 == 0);
        let (mut modifying, mut canceling) = (Exchange::new(), Exchange::new());
        let impact = random.pick(mirror::ImpactPolicy::ALL);
        for line in [
            format!("mirror BTCUSDT by source impact={impact}"),
            "mirror BTCUSDT whole buy 5 @ 99 sell 5 @ 101".into(),
        ] {
            assert_eq!(modifying.fills(&line), canceling.fills(&line));
        }
        for step in 0..300 {
            let (price, open) = (random.between(94, 106), random.between(1, 30));
            let mut orders = modifying.engine.open_orders().into_iter();
            let own = orders.find(|it| it.request.account == AccountId(1));
            let is_trading = modifying.rejection("alice buy 1 @ 1 dry").is_none();
            canceling.run("alice buy 1 @ 1 dry");
            let new = format!("alice buy {open} @ {price} id=o{step}");
            let (one, other) = match own {
                _ if !is_trading || random.below(2) == 0 => {
                    let line = source_update(is_synthetic, &mut random);
                    (line.clone(), line)
                }
                None => (new.clone(), new),
                Some(own) if own.request.price == Price(price * SCALE) => continue,
                Some(own) => {
                    let name = own.request.client_order_id;
                    canceling.fills(&format!("alice cancel id={name}"));
                    let total = Quantity(own.executed.0 + open * SCALE);
                    (format!("alice modify id={name} to {total} @ {price} as=o{step}"), new)
                }
            };
            let fills = modifying.fills(&one);
            assert_eq!(fills, canceling.fills(&other), "seed {seed}, step {step}: {one}");
            as_taker += fills.iter().filter(|it| !it.2 && one.contains("modify")).count();
            as_maker += fills.iter().filter(|it| it.2).count();
        }
        modifying.engine.check_invariants();
    }
    assert!(as_taker > 100 && as_maker > 100, "{as_taker} as taker, {as_maker} as maker");
}
