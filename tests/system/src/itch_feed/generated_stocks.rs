//! A random stock exchange whose prices are also generated (docs/internals/rules-trading-days.md §43).

use engine::Engine;
use protocol::price_model::{PriceModel, SetPriceModel};
use protocol::random::Random;
use protocol::synthetic::{BookShape, PlayTrades, SourcePoint};
use protocol::trading_day::TradingDay;
use protocol::*;
use random_log::{RandomLog, Shape};
use story::{Step, StoryParser};

use super::Audit;

/// The random log has set the venue up by then, and its orders are around this price.
const SETUP_COMMANDS: u64 = 100;
const PRICE: u64 = 30_000 * SCALE;
const TICK: u64 = SCALE / 100;

/// The last step comes first.
fn setup() -> Vec<Step> {
    let model = PriceModel {
        seed: PriceModel::STOCK,
        price: Price(PRICE),
        tick: Price(TICK),
        step: Quantity(SCALE),
        volume_per_second: Quantity(SCALE),
        has_book: true,
        ..PriceModel::default()
    };
    let symbol = Text::new("BTCUSDT").unwrap();
    let mut steps = vec![Step::new(SetPriceModel { envelope: Envelope::INTERNAL, symbol, model })];
    let lines = [
        "mirror BTCUSDT by source",
        "deposit source 1000000000 USDT as source-1",
        "deposit source 1000000 BTC as source-2",
        "account source",
    ];
    let mut parser = StoryParser::new(engine::RULES_VERSION);
    steps.extend(lines.map(|line| parser.parse(line).unwrap().unwrap()));
    steps
}

fn source_trade(random: &mut Random) -> Step {
    let ticks = random.pick(&[10, 10, 10, 30_000]);
    let point = SourcePoint {
        stamp: Stamp(0),
        price: Price(PRICE + random.below(2 * ticks) * TICK - ticks * TICK),
        quantity: Quantity((1 + random.below(50)) * SCALE / 100),
        taker: random.pick(Side::ALL),
        is_trade: true,
        is_continuous: random.below(2) == 0,
    };
    let shape = BookShape { depth: Quantity(SCALE), ..BookShape::default() };
    Step::new(PlayTrades::parts(InstrumentId(1), shape, &[point]).next().unwrap())
}

#[test]
fn generated_trades_obey_the_day_and_match_the_feed_also_after_restarts() {
    let mut trades = 0;
    for seed in 0..12 {
        println!("seed {seed}");
        let shape = Shape { instruments: 1, accounts: 4, open_orders: 40, ..Shape::default() };
        let mut log = RandomLog::stocks(seed, shape);
        let mut slots = random_log::slots();
        let mut random = Random::new(seed);
        let mut engine = Engine::new();
        let mut audit = Audit::default();
        let mut setup = setup();
        let mut day = TradingDay::NONE;
        for sequence in 1..=4_000 {
            let step = if sequence > SETUP_COMMANDS && random.below(4) == 0 {
                setup.pop().unwrap_or_else(|| source_trade(&mut random))
            } else {
                let keeps_model = |step: &Step| !matches!(step.command, Command::SetPriceModel(_));
                std::iter::repeat_with(|| log.next()).find(keeps_model).unwrap()
            };
            let (stamp, command) = slots.resolve(&step);
            let mut events = Vec::new();
            engine.apply_to_vec(
                &Sequenced { sequence: Sequence(sequence), stamp, command: &command },
                &mut events,
            );
            audit.check(&engine, &events);
            for event in &events {
                log.observe(event);
                let prices = match event {
                    Event::TradingDaySet(set) => {
                        day = set.day;
                        continue;
                    }
                    Event::Trade(trade) => vec![trade.price],
                    Event::SourceTraded(traded) => {
                        trades += 1;
                        traded.each().map(|(_, trade)| trade.price).collect()
                    }
                    _ => continue,
                };
                let is_within = |price| (day.lowest_price..=day.highest_price).contains(price);
                let is_allowed = day.highest_price.is_zero() || prices.iter().all(is_within);
                assert!(is_allowed && !day.is_halted, "{sequence}: {event:?} in {day:?}");
            }
            if sequence % 97 == 0 {
                let mut saved = Vec::new();
                engine.save(&mut saved);
                let loaded = Engine::load(&saved).unwrap();
                assert_eq!(loaded.state_hash(), engine.state_hash());
                engine = loaded;
            }
        }
    }
    assert!(trades > 1_000, "only {trades} generated trades");
}
