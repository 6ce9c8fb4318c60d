//! An account's holding of one asset, with its cost.

use protocol::{InstrumentId, Stamp};
use rkyv::{Archive, Deserialize, Serialize};

use crate::math::{mean_time, mul_div};

/// Fees and rounding may leave one part in this many of a sale unsold.
pub const LEFTOVER_PARTS: i128 = 50;

/// A quantity at its average cost. Cost and fees are in the quote asset of the report.
#[derive(Debug, Clone, Copy, Default, Archive, Serialize, Deserialize)]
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
    pub(crate) fn take(&mut self, quantity: i128) -> Lot {
        let quantity = quantity.min(self.quantity).max(0);
        let [cost, fees] = [self.cost, self.fees].map(|it| mul_div(it, quantity, self.quantity));
        self.add(Lot { quantity: -quantity, cost: -cost, fees: -fees });
        Lot { quantity, cost, fees }
    }
}

/// From where on a holding that is spent becomes short.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shorting {
    Never,
    /// The account borrows what it lacks.
    BeyondBalance,
    /// For a sale with a short mark, if the account cannot borrow: deposited shares stand for borrowed ones.
    BeyondPurchases,
}

/// A balance. Purchases are kept apart from deposits, so that large starting balances do not dilute the
/// profit of a purchase and its sale.
///
/// **Invariants:** `bought` or `short` is empty.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct Holding {
    pub(crate) bought: Lot,
    /// The mean time of the purchases in `bought`.
    pub(crate) bought_at: Stamp,
    /// `bought` is more than what a sale has left over.
    pub(crate) is_open: bool,
    /// It costs what it was worth when it arrived.
    pub(crate) deposited: Lot,
    /// What was sold or paid from a loan, or sold with a short mark. Its cost is what it has brought in, and its fees
    /// include those of the loan.
    pub(crate) short: Lot,
    /// The mean time of the sales in `short`.
    pub(crate) shorted_at: Stamp,
    /// The balance that the account would have without any trade.
    pub(crate) untraded: i128,
    /// It was deposited after the account's first order.
    pub(crate) is_late: bool,
    /// The symbol under which `bought` is shown: the first one with this base asset that had a fill.
    pub(crate) shown_under: Option<InstrumentId>,
}

impl Holding {
    /// The balance less the debt.
    pub(crate) fn quantity(&self) -> i128 {
        self.bought.quantity + self.deposited.quantity - self.short.quantity
    }

    pub(crate) fn cost(&self) -> i128 {
        self.bought.cost + self.deposited.cost - self.short.cost
    }

    pub(crate) fn is_short(&self) -> bool {
        self.short.quantity > 0
    }

    /// The part of a payment or a sale that makes the holding short, or shorter.
    pub(crate) fn shorted_part(&self, quantity: i128, shorting: Shorting) -> i128 {
        let owned = match shorting {
            Shorting::Never => return 0,
            Shorting::BeyondBalance => self.quantity(),
            Shorting::BeyondPurchases => self.bought.quantity,
        };
        (quantity - owned.max(0)).max(0)
    }

    pub(crate) fn sell_short(&mut self, lot: Lot, time: Stamp) {
        if lot.quantity > 0 {
            self.shorted_at =
                mean_time((self.shorted_at, self.short.quantity), (time, lot.quantity));
            self.short.add(lot);
        }
    }

    /// Adds a deposit, which first repays what is owed. Returns the profit that this realizes.
    pub(crate) fn deposit(&mut self, mut lot: Lot) -> i128 {
        let owed = self.short.quantity - self.deposited.quantity;
        let covered = self.short.take(lot.quantity.min(owed));
        let covering = lot.take(covered.quantity);
        self.deposited.add(lot);
        covered.cost - covering.cost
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
