//! Random stock exchanges over many days, with halts and downtimes.

use std::collections::BTreeMap;

use engine::Engine;
use model::Pair;
use protocol::trading_day::TradingDay;
use protocol::*;
use random_log::{RandomLog, Shape, slots};

const SHAPES: [Shape; 3] = [
    Shape { instruments: 1, accounts: 3, open_orders: 40, bad_per_mille: 10 },
    Shape { instruments: 2, accounts: 4, open_orders: 60, bad_per_mille: 30 },
    Shape { instruments: 8, accounts: 9, open_orders: 150, bad_per_mille: 30 },
];

/// Checks what a broker relies on, from the events alone.
#[derive(Default)]
struct Observer {
    days: BTreeMap<InstrumentId, TradingDay>,
    /// The number of days that have ended.
    ends: BTreeMap<InstrumentId, u32>,
    /// Each order's time in force, and the number of days that had ended before it.
    orders: BTreeMap<OrderId, (TimeInForce, u32)>,
    counts: BTreeMap<String, u32>,
}

impl Observer {
    fn observe(&mut self, event: &Event) {
        match event {
            Event::TradingDaySet(set) => _ = self.days.insert(set.instrument, set.day),
            Event::TradingDayEnded(ended) => {
                let day = self.days[&ended.instrument];
                assert!(ended.prices.date == day.date && day.date > day.previous.date, "{day:?}");
                *self.ends.entry(ended.instrument).or_default() += 1;
                self.count(if day.is_halted { "halted day" } else { "day" });
            }
            Event::OrderAccepted(accepted) => {
                let ends = *self.ends.entry(accepted.request.instrument).or_default();
                self.orders.insert(accepted.order, (accepted.request.time_in_force, ends));
            }
            Event::OrderDetailsChanged(changed) => {
                let ends = *self.ends.entry(changed.instrument).or_default();
                self.orders.insert(changed.order, (changed.time_in_force, ends));
            }
            Event::Trade(trade) if let Some(day) = self.days.get(&trade.instrument) => {
                assert!(!day.is_halted && !day.needs_auction, "{trade:?} in {day:?}");
                let is_within = (day.lowest_price..=day.highest_price).contains(&trade.price);
                assert!(is_within || day.highest_price.is_zero(), "{trade:?} in {day:?}");
            }
            Event::OrderFilled(fill)
                if let Some(&(time_in_force, ends)) = self.orders.get(&fill.order) =>
            {
                if time_in_force == TimeInForce::Day || time_in_force.is_for_auction() {
                    assert_eq!(ends, self.ends[&fill.instrument], "{fill:?} is of a later day");
                }
                self.count(&format!("{time_in_force} fill"));
            }
            Event::OrderClosed(closed) => self.count(&format!("{:?}", closed.reason)),
            _ => {}
        }
    }

    fn count(&mut self, case: &str) {
        *self.counts.entry(case.to_owned()).or_default() += 1;
    }
}

#[test]
fn the_engine_equals_the_model_also_after_restarts() {
    let mut counts = BTreeMap::new();
    let (seeds, count_min) = test_support::short_or_long((10, 1), (60, 20));
    for seed in 0..seeds {
        let mut log = RandomLog::stocks(seed, SHAPES[seed as usize % SHAPES.len()]);
        let mut pair = Pair::new();
        let mut slots = slots();
        let mut observer = Observer { counts, ..Observer::default() };
        for sequence in 1..=8_000 {
            let (stamp, command) = slots.resolve(&log.next());
            let events = pair.apply(stamp, &command);
            for event in events.unwrap_or_else(|wrong| panic!("seed {seed}, {sequence}: {wrong}")) {
                log.observe(&event);
                observer.observe(&event);
            }
            if sequence % 211 == 0 {
                let mut saved = Vec::new();
                pair.engine.save(&mut saved);
                let loaded = Engine::load(&saved).unwrap();
                assert_eq!(loaded.state_hash(), pair.engine.state_hash(), "seed {seed}");
                pair.engine = loaded;
            }
        }
        counts = observer.counts;
    }
    let cases = "day, halted day, DAY fill, GTD fill, OPG fill, CLS fill, EndOfDay, EndOfAuction, GoodTillDate";
    for case in cases.split(", ") {
        assert!(counts.get(case) >= Some(&count_min), "too few of {case:?} in {counts:?}");
    }
}
