//! Short sales of stocks: the records of loans, fees and buy-ins, and the margin formulas
//! (docs/internals/rules-short-sales.md). Rates are in units of 10^-8.

use crate::envelope::Envelope;
use crate::futures::{mul_div, scaled};
use crate::ids::{AccountId, AssetId, InstrumentId, OrderId};
use crate::instrument::{AssetName, Symbol};
use crate::number::{Amount, Price, Quantity, SCALE, notional};
use crate::request::AccountName;
use crate::words::{OrderKind, Side, words};
use core::ops::{Add, Sub};

/// The client order id of a buy-in begins with this, and ends with a number.
pub const BUY_IN_PREFIX: &str = "buy-in-";

/// The same for an order with which the exchange sells a long position after a margin call.
pub const SELL_OUT_PREFIX: &str = "sell-out-";

/// Brokers in the US count a year of fees as 360 days.
const FEE_YEAR_DAYS: i128 = 360;

const PERCENT: u32 = (SCALE / 100) as u32;

part! {
    /// The parts of the value of an account's stocks that its equity must cover.
    pub struct MarginRates {
        /// For a new order: of long and short value, with open orders.
        pub initial: u32,
        /// At the end of a day.
        pub maintenance_long: u32,
        pub maintenance_short: u32,
    }
}

/// The rates of Regulation T and of FINRA's rule 4210.
impl Default for MarginRates {
    fn default() -> MarginRates {
        MarginRates {
            initial: 50 * PERCENT,
            maintenance_long: 25 * PERCENT,
            maintenance_short: 30 * PERCENT,
        }
    }
}

impl MarginRates {
    pub fn is_valid(&self) -> bool {
        let highest = self.initial.max(self.maintenance_long).max(self.maintenance_short);
        self.initial != 0 && highest <= 100 * PERCENT
    }
}

part! {
    /// The terms on which the shares of a stock are lent.
    pub struct LendingTerms {
        /// The yearly fee, as a part of the short value.
        pub fee_rate: u32,
        /// The most that all accounts together can borrow. [`Quantity::MAX`] stands for no limit.
        pub borrowable: Quantity,
    }
}

impl Default for LendingTerms {
    fn default() -> LendingTerms {
        LendingTerms { fee_rate: 0, borrowable: Quantity::MAX }
    }
}

impl LendingTerms {
    /// The fee for a short position of this value.
    pub fn fee(&self, value: Amount, days: u32) -> Amount {
        let rate_days = i128::from(self.fee_rate) * i128::from(days);
        Amount(mul_div(value.0, rate_days, FEE_YEAR_DAYS * i128::from(SCALE)))
    }
}

/// The price at which an order counts for margin, or 0 for the last price. `limit` is the effective one.
#[inline]
pub fn own_price(kind: OrderKind, limit: Price, stop_price: Price) -> Price {
    if kind.is_limit() && !limit.is_zero() { limit } else { stop_price }
}

/// The [`own_price`] of an OCO pair, from those of its stop and of its other order.
pub fn pair_price(side: Side, stop: Price, other: Price) -> Price {
    // A trailing stop buys at the last price or above, and the other order below.
    if side == Side::Buy && stop.is_zero() { stop } else { stop.max(other) }
}

/// The orders of a side that count together. Each group may close the whole position without margin, as a stop and a
/// target both do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderGroup {
    Stop,
    Market,
    Other,
}

impl OrderGroup {
    pub const ALL: [OrderGroup; 3] = [OrderGroup::Stop, OrderGroup::Market, OrderGroup::Other];
    pub const COUNT: usize = OrderGroup::ALL.len();

    pub fn of(kind: OrderKind) -> OrderGroup {
        match kind {
            OrderKind::StopLoss | OrderKind::StopLossLimit => OrderGroup::Stop,
            OrderKind::Market => OrderGroup::Market,
            _ => OrderGroup::Other,
        }
    }
}

/// The sums over some of an account's open orders in a stock.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct OpenOrderSums {
    pub quantity: Amount,
    pub value: Amount,
}

impl Add for OpenOrderSums {
    type Output = OpenOrderSums;

    fn add(self, other: OpenOrderSums) -> OpenOrderSums {
        OpenOrderSums { quantity: self.quantity + other.quantity, value: self.value + other.value }
    }
}

impl Sub for OpenOrderSums {
    type Output = OpenOrderSums;

    fn sub(self, other: OpenOrderSums) -> OpenOrderSums {
        OpenOrderSums { quantity: self.quantity - other.quantity, value: self.value - other.value }
    }
}

/// An account's position in one stock, with its open orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StockPosition {
    /// Free and locked shares, less the borrowed ones. Negative if it is short.
    pub quantity: Amount,
    /// The last price; 0 if there is none.
    pub price: Price,
    /// By side and group.
    open: [[OpenOrderSums; OrderGroup::COUNT]; 2],
}

impl StockPosition {
    #[inline]
    pub fn new(quantity: Amount, price: Price) -> StockPosition {
        StockPosition { quantity, price, open: Default::default() }
    }

    /// Adds an open order, with its [`own_price`].
    #[inline]
    pub fn add_order(
        &mut self,
        side: Side,
        group: OrderGroup,
        own_price: Price,
        remaining: Quantity,
    ) {
        let price = match side {
            Side::Buy if own_price.is_zero() => self.price,
            Side::Buy => own_price,
            // A sale with a low limit still gets the market's price.
            Side::Sell => own_price.max(self.price),
        };
        let sums = self.open_orders_mut(side, group);
        sums.quantity += remaining.into();
        sums.value += notional(price, remaining);
    }

    pub fn open_orders(&self, side: Side, group: OrderGroup) -> OpenOrderSums {
        self.open[side as usize][group as usize]
    }

    pub fn open_orders_mut(&mut self, side: Side, group: OrderGroup) -> &mut OpenOrderSums {
        &mut self.open[side as usize][group as usize]
    }

    /// The quantity that orders of this side can close; 0 if they would enlarge the position.
    #[inline]
    pub fn closable(&self, side: Side) -> Amount {
        let opposed = if side == Side::Buy { -self.quantity } else { self.quantity };
        opposed.max(Amount::ZERO)
    }

    /// Negative if it is short. Shares above the largest quantity do not count, so that sums cannot overflow.
    #[inline]
    pub fn value(&self) -> Amount {
        let shares = self.quantity.abs().min(Quantity::MAX.into());
        let size = notional(self.price, Quantity(shares.0 as u64));
        if self.quantity < Amount::ZERO { -size } else { size }
    }

    /// The largest value, long or short, that it has now or after all orders of one side have been filled.
    #[inline]
    pub fn exposure(&self) -> Amount {
        self.value().abs().max(self.value_after(Side::Buy)).max(self.value_after(Side::Sell))
    }

    /// The value in the direction of a side, with what each of its groups trades beyond closing the position.
    fn value_after(&self, side: Side) -> Amount {
        let closable = self.closable(side);
        let size = self.value().abs();
        let closed = if closable.is_zero() { Amount::ZERO } else { size };
        let opening = self.open[side as usize].iter().filter(|sums| sums.quantity > closable);
        let opened: Amount = opening.map(|sums| (sums.value - closed).max(Amount::ZERO)).sum();
        size - closed + opened
    }
}

/// The sums over an account's cash in one currency, and over its stocks that are quoted in that currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StockMargin {
    /// Free and locked cash, less the borrowed cash.
    pub cash: Amount,
    pub long_value: Amount,
    /// Not negative.
    pub short_value: Amount,
    /// The sum of each [`StockPosition::exposure`].
    pub exposure: Amount,
}

impl StockMargin {
    #[inline]
    pub fn new(cash: Amount) -> StockMargin {
        let zero = Amount::ZERO;
        StockMargin { cash, long_value: zero, short_value: zero, exposure: zero }
    }

    #[inline]
    pub fn add(&mut self, position: &StockPosition) {
        let value = position.value();
        if value < Amount::ZERO {
            self.short_value -= value;
        } else {
            self.long_value += value;
        }
        self.exposure += position.exposure();
    }

    pub fn equity(&self) -> Amount {
        self.cash + self.long_value - self.short_value
    }

    /// The equity that the positions and the open orders need.
    pub fn initial_margin(&self, rates: &MarginRates) -> Amount {
        scaled(self.exposure, rates.initial.into())
    }

    /// The equity that the positions need at the end of a day.
    pub fn maintenance_margin(&self, rates: &MarginRates) -> Amount {
        scaled(self.long_value, rates.maintenance_long.into())
            + scaled(self.short_value, rates.maintenance_short.into())
    }

    /// The equity above the initial margin; 0 if there is none.
    pub fn excess(&self, rates: &MarginRates) -> Amount {
        (self.equity() - self.initial_margin(rates)).max(Amount::ZERO)
    }

    /// The value of the new positions that the excess covers. A purchase also needs free cash.
    pub fn buying_power(&self, rates: &MarginRates) -> Amount {
        Amount(mul_div(self.excess(rates).0, SCALE.into(), rates.initial.into()))
    }
}

words! {
    pub enum LoanCause {
        /// The free balance rises by the same amount.
        Borrowed = "BORROWED",
        /// The free balance falls by the same amount.
        Repaid = "REPAID",
        /// By [`SetLoan`]. The balance stays, so the account's wealth changes as by a transfer.
        Set = "SET",
    }
}

words! {
    pub enum BuyInCause { MarginCall = "MARGIN_CALL", Recall = "RECALL", }
}

record! { 0x0180, length 42,
    pub struct SetMarginRates {
        pub envelope: Envelope,
        pub rates: MarginRates,
    }
}

record! { 0x0181, length 75,
    /// Loans that exist stay, even if they are above the new limit.
    pub struct SetLendingTerms {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub terms: LendingTerms,
    }
}

record! { 0x0182, length 104,
    /// Demands borrowed shares back. The account's short sales of the stock expire, and the rest is bought in.
    pub struct RecallShares {
        pub envelope: Envelope,
        pub symbol: Symbol,
        /// Empty: every account that has borrowed the stock.
        pub account: AccountName,
        /// From each account; 0 for all that it has borrowed.
        pub quantity: Quantity,
    }
}

record! { 0x0183, length 96,
    /// Replaces an account's debt in one asset and leaves its balance, as a revert needs.
    pub struct SetLoan {
        pub envelope: Envelope,
        pub account: AccountName,
        pub asset: AssetName,
        pub borrowed: Amount,
    }
}

record! { 0x0184, length 80,
    /// Checks an account's maintenance margin in one currency, as the end of a day does. A revert needs it.
    pub struct CheckMargin {
        pub envelope: Envelope,
        pub account: AccountName,
        pub asset: AssetName,
    }
}

record! { 0x02a0, length 12,
    pub struct MarginRatesSet {
        pub rates: MarginRates,
    }
}

record! { 0x02a1, length 16,
    pub struct LendingTermsSet {
        pub instrument: InstrumentId,
        pub terms: LendingTerms,
    }
}

record! { 0x02a2, length 41,
    /// An account's debt in shares or in cash has changed. Unless it was set, its `BalanceChanged` follows.
    pub struct LoanChanged {
        pub account: AccountId,
        pub asset: AssetId,
        pub cause: LoanCause,
        /// Negative if the debt has fallen.
        pub change: Amount,
        /// The debt after the change.
        pub borrowed: Amount,
    }
}

record! { 0x02a3, length 60,
    /// The fee for a short position, from the end of one day to that of the next. Its `BalanceChanged` follows.
    pub struct BorrowFeeCharged {
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// The day that has ended, in days since 1970.
        pub date: u32,
        pub days: u32,
        pub quantity: Amount,
        pub price: Price,
        pub fee: Amount,
        pub asset: AssetId,
    }
}

record! { 0x02a4, length 40,
    /// At the end of a day, the equity in this currency is below the maintenance margin. It is emitted again when the
    /// equity covers that margin.
    pub struct MarginCalled {
        pub account: AccountId,
        pub asset: AssetId,
        pub equity: Amount,
        pub required: Amount,
    }
}

impl MarginCalled {
    pub fn is_met(&self) -> bool {
        self.equity >= self.required
    }
}

record! { 0x02a5, length 33,
    /// A short position has to be bought in. It is emitted again before the acceptance of each order that does so.
    pub struct BuyInSet {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub cause: BuyInCause,
        /// The shares that the account may remain short.
        pub short_max: Amount,
        /// The latest order, which may be closed; `NONE` before the first.
        pub order: OrderId,
    }
}

record! { 0x02a6, length 8,
    /// The short position is no larger than its buy-in allows.
    pub struct BuyInEnded {
        pub account: AccountId,
        pub instrument: InstrumentId,
    }
}
