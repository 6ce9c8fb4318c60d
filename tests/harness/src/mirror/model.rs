//! A naive model of docs/concepts/fills.md, with one list of all resting orders, oldest first.

use std::collections::BTreeMap;

use protocol::mirror::*;
use protocol::{MILLISECOND_NS, Price, Side};

/// Side, price, and the source's order id or 0.
pub(super) type SourceKey = (Side, Price, u64);

#[derive(Debug, Clone, Copy)]
pub(super) struct RestingOrder {
    pub(super) key: SourceKey,
    /// Set only for a local order.
    pub(super) name: Option<u64>,
    pub(super) quantity: u64,
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SourceEntry {
    quantity: u64,
    traded: u64,
    pub(super) taken: u64,
    /// The time of the last take, and the total that was taken at that time.
    last: (u64, u64),
    turnover: u64,
}

pub(super) struct Model {
    pub(super) policy: MirrorPolicy,
    pub(super) lot: u64,
    pub(super) now: u64,
    pub(super) is_trusted: bool,
    pub(super) book: Vec<RestingOrder>,
    pub(super) source: BTreeMap<SourceKey, SourceEntry>,
    /// Name, price and quantity.
    pub(super) fills: Vec<(u64, Price, u64)>,
}

impl Model {
    pub(super) fn place(&mut self, name: u64, side: Side, price: Price, mut quantity: u64) {
        for at in self.reached(side.opposite(), price) {
            let maker = self.book[at];
            let filled = self.fill(at, quantity);
            if filled > 0 {
                self.fills.push((name, maker.key.1, filled));
                maker.name.is_none().then(|| self.take(maker.key, filled));
            }
            quantity -= filled;
        }
        self.book.push(RestingOrder { key: (side, price, 0), name: Some(name), quantity });
    }

    pub(super) fn withdraw(&mut self) {
        self.is_trusted = false;
        self.book.retain(|it| it.name.is_some());
    }

    pub(super) fn update(&mut self, scope: UpdateScope, changes: &[SourceChange]) {
        let key = |it: &SourceChange| (it.side, it.price, it.order);
        let was_trusted = std::mem::replace(&mut self.is_trusted, true);
        for old in self.source.clone().into_keys().filter(|_| scope == UpdateScope::Whole) {
            if changes.iter().all(|it| key(it) != old) {
                self.set(old, 0);
            }
        }
        for run in changes.chunk_by(|one, next| !one.is_trade && !next.is_trade) {
            if run[0].is_trade {
                self.trade(key(&run[0]), run[0].quantity.0);
                continue;
            }
            run.iter().for_each(|it| self.set(key(it), it.quantity.0));
            run.iter().filter(|it| it.quantity.0 > 0).for_each(|it| self.show(key(it)));
        }
        if scope != UpdateScope::Trades {
            self.source.values_mut().for_each(|known| known.traded = 0);
        }
        self.tick();
        if !was_trusted {
            self.book.sort_by_key(|it| it.name.is_some());
        }
    }

    pub(super) fn tick(&mut self) {
        let span = u128::from(self.policy.impact_ms) * u128::from(MILLISECOND_NS);
        for known in self.source.values_mut().filter(|known| known.taken > 0) {
            let passed = u128::from(self.now - known.last.0);
            let lots_back = (u128::from(known.last.1) * passed / span) as u64 / self.lot;
            match self.policy.impact {
                ImpactPolicy::Delay | ImpactPolicy::Decay if passed >= span => known.taken = 0,
                ImpactPolicy::Decay => known.taken = known.last.1 - lots_back * self.lot,
                _ => {}
            }
        }
        self.book.retain(|it| it.quantity > 0);
        self.source.retain(|_, known| known.quantity > 0);
        if self.is_trusted {
            self.source.clone().into_keys().for_each(|key| self.show(key));
        }
    }

    /// The indexes of the resting orders on a side at this price or better, in priority order.
    pub(super) fn reached(&self, side: Side, price: Price) -> Vec<usize> {
        let worse = |price: Price| i128::from(price.0) * if side == Side::Buy { -1 } else { 1 };
        let is_reached = |it: RestingOrder| {
            it.quantity > 0 && it.key.0 == side && worse(it.key.1) <= worse(price)
        };
        let mut found: Vec<_> =
            (0..self.book.len()).filter(|at| is_reached(self.book[*at])).collect();
        found.sort_by_key(|at| worse(self.book[*at].key.1));
        found
    }

    fn fill(&mut self, at: usize, wanted: u64) -> u64 {
        let it = &mut self.book[at];
        let filled = wanted.min(it.quantity);
        it.quantity -= filled;
        self.fills.extend(it.name.filter(|_| filled > 0).map(|name| (name, it.key.1, filled)));
        filled
    }

    fn take(&mut self, key: SourceKey, quantity: u64) {
        let known = self.source.get_mut(&key).unwrap();
        known.turnover *= u64::from(known.taken > 0);
        known.taken += quantity;
        known.last = (self.now, known.taken);
    }

    fn due(&self, key: SourceKey) -> u64 {
        let known = self.source[&key];
        known.quantity.saturating_sub(known.traded + known.taken)
    }

    fn there(&self, key: SourceKey) -> u64 {
        self.book.iter().filter(|it| it.name.is_none() && it.key == key).map(|it| it.quantity).sum()
    }

    fn set(&mut self, key: SourceKey, quantity: u64) {
        let known = self.source.entry(key).or_default();
        known.turnover += known.quantity.abs_diff(quantity);
        (known.quantity, known.traded) = (quantity, 0);
        match self.policy.impact {
            _ if quantity == 0 => known.taken = 0,
            ImpactPolicy::Update => known.taken = 0,
            ImpactPolicy::Turnover if known.turnover >= known.taken => known.taken = 0,
            _ => {}
        }
        let all = self.there(key);
        let decrease = all.saturating_sub(self.due(key));
        let mut queue = self.reached(key.0, key.1);
        let book = self.book.clone();
        queue.retain(|at| book[*at].key == key);
        let (mut ahead, mut removed) = (0, 0);
        for stretch in queue.split(|at| book[*at].name.is_some()) {
            ahead += stretch.iter().map(|at| book[*at].quantity).sum::<u64>();
            let share = self.share(decrease, ahead, all - ahead);
            for at in stretch {
                removed += self.fill(*at, share.saturating_sub(removed));
            }
        }
        assert_eq!(removed, decrease);
    }

    fn share(&self, decrease: u64, ahead: u64, behind: u64) -> u64 {
        let [d, a, b] = [decrease, ahead, behind].map(|it| u128::from(it / self.lot));
        let lots = match self.policy.queue {
            _ if a + b == 0 => 0,
            QueuePolicy::Back => 0,
            QueuePolicy::Cube => d * a * a * a / (a * a * a + b * b * b),
            QueuePolicy::Square => d * a * a / (a * a + b * b),
            QueuePolicy::ProRata => d * a / (a + b),
            QueuePolicy::Front => d,
        };
        (lots as u64 * self.lot).max(decrease.saturating_sub(behind))
    }

    fn show(&mut self, key: SourceKey) {
        if self.due(key) == self.there(key) {
            return;
        }
        for at in self.reached(key.0.opposite(), key.1) {
            assert!(self.book[at].name.is_some(), "the source is crossed");
            if self.policy.crossing == CrossingPolicy::Whole {
                self.fill(at, u64::MAX);
            } else if let filled @ 1.. = self.fill(at, self.due(key) - self.there(key)) {
                self.take(key, filled);
            }
        }
        if key.2 != 0 {
            // A source order that regains quantity loses its queue position.
            self.book.retain(|it| it.key != key);
        }
        self.book.push(RestingOrder { key, name: None, quantity: self.due(key) - self.there(key) });
    }

    fn trade(&mut self, key: SourceKey, mut rest: u64) {
        for at in self.reached(key.0, key.1) {
            let it = self.book[at];
            let is_through = it.key.1 != key.1;
            if it.name.is_some() {
                let fills_completely = is_through && self.policy.crossing == CrossingPolicy::Whole;
                rest = rest
                    .saturating_sub(self.fill(at, if fills_completely { u64::MAX } else { rest }));
            } else if it.key == key {
                let filled = self.fill(at, rest);
                self.source.get_mut(&key).unwrap().traded += filled;
                rest -= filled;
                if key.2 != 0 {
                    break;
                }
            } else if !is_through && self.there(key) == 0 {
                break;
            }
        }
    }
}
