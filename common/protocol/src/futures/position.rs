//! A position, and what a fill does to it (docs/internals/rules-futures.md §21).

use crate::futures::arithmetic::{mul_div, scaled, signed};
use crate::number::{Amount, Price, Quantity, SCALE, notional};
use crate::words::Side;

part! {
    /// A position keeps its cost instead of an entry price, so that sums over all accounts are exact.
    #[derive(Default)]
    pub struct Position {
        /// Negative for a short position.
        pub quantity: Amount,
        /// The notional at which it was opened, with the sign of the quantity.
        pub cost: Amount,
        /// Its isolated wallet; 0 with cross margin.
        pub wallet: Amount,
        /// Commissions less realised profit since it was opened.
        pub expenses: Amount,
        /// All profit ever realised on this contract and position side.
        pub realised_total: Amount,
    }
}

/// One side of a trade.
#[derive(Debug, Clone, Copy)]
pub struct PositionFill {
    pub side: Side,
    pub price: Price,
    /// Only a house account's position can be larger than an order.
    pub quantity: Amount,
    /// Price × quantity, as both sides count it.
    pub quote: Amount,
    pub commission: Amount,
}

/// What a fill of an isolated position depends on.
#[derive(Debug, Clone, Copy)]
pub struct IsolatedMargin {
    pub leverage: u16,
    pub mark: Price,
    pub cross_wallet: Amount,
}

/// The result of [`Position::fill`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FillResult {
    pub realised: Amount,
    /// What an isolated position that was closed has lost beyond its wallet. Insurance pays it.
    pub deficit: Amount,
}

impl Position {
    #[inline]
    pub fn is_flat(&self) -> bool {
        self.quantity.is_zero()
    }

    /// The side of an order that reduces it; `None` if it is flat.
    #[inline]
    pub fn closing_side(&self) -> Option<Side> {
        (!self.is_flat()).then_some(if self.quantity.0 > 0 { Side::Sell } else { Side::Buy })
    }

    /// Quantity × mark, negative for a short position.
    #[inline(always)]
    pub fn notional(&self, mark: Price) -> Amount {
        scaled(self.quantity, mark.0)
    }

    #[inline]
    pub fn unrealised(&self, mark: Price) -> Amount {
        self.notional(mark) - self.cost
    }

    /// 0 if it is flat.
    pub fn entry_price(&self) -> Amount {
        self.per_unit(self.cost)
    }

    /// 0 if it is flat.
    pub fn break_even_price(&self) -> Amount {
        self.per_unit(self.cost + self.expenses)
    }

    fn per_unit(&self, amount: Amount) -> Amount {
        match self.is_flat() {
            true => Amount::ZERO,
            false => Amount(mul_div(amount.0, SCALE.into(), self.quantity.0)),
        }
    }

    /// The funding that it receives; negative if it pays.
    pub fn funding(&self, mark: Price, rate: i64) -> Amount {
        let size = scaled(self.notional(mark), rate.unsigned_abs());
        if rate < 0 { size } else { -size }
    }

    /// Applies a fill. The account's total balance changes by the realised profit less the commission. What of
    /// that does not show in `self.wallet` belongs to the cross wallet.
    #[inline]
    pub fn fill(&mut self, fill: &PositionFill, isolated: Option<IsolatedMargin>) -> FillResult {
        let PositionFill { side, price, mut quantity, mut quote, mut commission } = *fill;
        let (mut result, mut released) = (FillResult::default(), Amount::ZERO);
        if self.closing_side() == Some(side) {
            let size = self.quantity.abs();
            let closing = match quantity <= size {
                true => *fill,
                false => PositionFill {
                    quantity: size,
                    quote: scaled(size, price.0),
                    commission: Amount(mul_div(commission.0, size.0, quantity.0)),
                    ..*fill
                },
            };
            (result, released) = self.reduce(&closing, isolated.is_some());
            quantity -= closing.quantity;
            quote -= closing.quote;
            commission -= closing.commission;
        }
        if quantity.is_zero() {
            return result;
        }
        self.quantity += signed(side, quantity);
        self.cost += signed(side, quote);
        self.expenses += commission;
        if let Some(IsolatedMargin { leverage, mark, cross_wallet }) = isolated {
            let loss = open_loss(side, price, Quantity(quantity.0 as u64), mark);
            let there = (cross_wallet + released).max(Amount::ZERO);
            self.wallet += (initial_margin(quote, leverage) + loss).min(there) - commission;
        }
        result
    }

    /// Closes all or part of it. Also returns what an isolated wallet releases to the cross wallet.
    fn reduce(&mut self, fill: &PositionFill, is_isolated: bool) -> (FillResult, Amount) {
        let size = self.quantity.abs();
        let share = |amount: Amount| Amount(mul_div(amount.0, fill.quantity.0, size.0));
        let cost = share(self.cost);
        let realised = -signed(fill.side, fill.quote) - cost;
        self.quantity += signed(fill.side, fill.quantity);
        self.cost -= cost;
        self.expenses += fill.commission - realised;
        self.realised_total += realised;
        let (mut released, mut deficit) = (Amount::ZERO, Amount::ZERO);
        if is_isolated {
            let gain = realised - fill.commission;
            released = (share(self.wallet) + gain).max(Amount::ZERO);
            self.wallet += gain - released;
        }
        if self.is_flat() {
            deficit = -self.wallet;
            (self.wallet, self.expenses) = (Amount::ZERO, Amount::ZERO);
        }
        (FillResult { realised, deficit }, released)
    }
}

/// The initial margin of a notional. Like Binance, it rounds 1 / leverage up to 8 places.
#[inline(always)]
pub fn initial_margin(notional: Amount, leverage: u16) -> Amount {
    scaled(notional.abs(), (SCALE as u32).div_ceil(leverage.max(1).into()).into())
}

/// The loss at the mark price that an order has as soon as it fills.
#[inline(always)]
pub fn open_loss(side: Side, price: Price, quantity: Quantity, mark: Price) -> Amount {
    let worse = match side {
        Side::Buy => price.0.saturating_sub(mark.0),
        Side::Sell => mark.0.saturating_sub(price.0),
    };
    notional(Price(worse), quantity)
}
