//! An account's holding of one asset, with its cost.

use protocol::{InstrumentId, Stamp};

use crate::math::{mean_time, mul_div};

/// Fees and rounding may leave one part in this many of a sale unsold.
pub const LEFTOVER_PARTS: i128 = 50;

/// A quantity at its average cost. Cost and fees are in the quote asset of the report.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Lot {
    pub(crate) quantity: i128,
    pub(crate) cost: i128,
    /// The fees of its purchase, which count against the trade that sells it.
    pub(crate) fees: i128,
}

impl Lot {
    pub(crate) fn add(&mut self, other: Lot) {
        self.quantity += other.quantity;
        self.cost += other.cost;
        self.fees += other.fees;
    }

    /// Removes up to this quantity, with its share of cost and fees.
    fn take(&mut self, quantity: i128) -> Lot {
        let quantity = quantity.min(self.quantity).max(0);
        let [cost, fees] = [self.cost, self.fees].map(|it| mul_div(it, quantity, self.quantity));
        self.add(Lot { quantity: -quantity, cost: -cost, fees: -fees });
        Lot { quantity, cost, fees }
    }
}

/// A balance. Purchases are kept apart from deposits, so that large starting balances do not dilute the
/// profit of a purchase and its sale.
#[derive(Debug, Clone, Default)]
pub(crate) struct Holding {
    pub(crate) bought: Lot,
    /// The mean time of the purchases in `bought`.
    pub(crate) bought_at: Stamp,
    /// `bought` is more than what a sale has left over.
    pub(crate) is_open: bool,
    /// It costs what it was worth when it arrived.
    pub(crate) deposited: Lot,
    /// The balance that the account would have without any trade.
    pub(crate) untraded: i128,
    /// It was deposited after the account's first order.
    pub(crate) is_late: bool,
    /// The symbol under which `bought` is shown: the first one with this base asset that had a fill.
    pub(crate) shown_under: Option<InstrumentId>,
}

impl Holding {
    pub(crate) fn quantity(&self) -> i128 {
        self.bought.quantity + self.deposited.quantity
    }

    pub(crate) fn cost(&self) -> i128 {
        self.bought.cost + self.deposited.cost
    }

    pub(crate) fn buy(&mut self, lot: Lot, time: Stamp) {
        let held = if self.is_open { self.bought.quantity } else { 0 };
        self.bought_at = mean_time((self.bought_at, held), (time, lot.quantity));
        self.is_open = true;
        self.bought.add(lot);
    }

    pub(crate) fn sell(&mut self, quantity: i128) -> Lot {
        let sold = self.spend(quantity);
        self.is_open &= self.bought.quantity > quantity / LEFTOVER_PARTS;
        sold
    }

    /// Removes a quantity that was sold or paid, from the purchases first.
    pub(crate) fn spend(&mut self, quantity: i128) -> Lot {
        take(&mut self.bought, &mut self.deposited, quantity)
    }

    /// Removes a quantity that was withdrawn, from the deposits first.
    pub(crate) fn withdraw(&mut self, quantity: i128) -> Lot {
        take(&mut self.deposited, &mut self.bought, quantity)
    }
}

fn take(first: &mut Lot, second: &mut Lot, quantity: i128) -> Lot {
    let mut taken = first.take(quantity);
    taken.add(second.take(quantity - taken.quantity));
    // One fill of a self-trade may spend what only the other one brings back.
    first.quantity -= quantity - taken.quantity;
    taken
}
