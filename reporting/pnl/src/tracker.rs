//! The accounting: prices, transfers and fills go in, in the order in which they happened.

use std::collections::{BTreeMap, BTreeSet};

use protocol::futures::{PositionCause, PositionChanged, PositionSide};
use protocol::short_sales::BuyInCause;
use protocol::{Amount, AssetId, InstrumentId, OrderId, Price, Quantity, Side, Stamp, notional};
use rkyv::with::{AsVec, Skip};
use rkyv::{Archive, Deserialize, Serialize};

use crate::futures::Wallet;
use crate::growth::Growth;
use crate::history::{EquityPoint, FillRow, History, RoundTrip};
use crate::holdings::Holdings;
use crate::ledger::{Holding, Lot, Shorting};
use crate::math::{LIMIT, mul_div};
use crate::prices::{Pair, Prices};
use crate::short_sales::ShortSalesSummary;
use crate::size::{SizeTracker, SizedFill};
use crate::totals::Totals;
use crate::waiting::Wait;

/// One fill of the account.
#[derive(Debug, Clone, Copy)]
pub struct Fill {
    pub time: Stamp,
    pub instrument: InstrumentId,
    pub order: OrderId,
    pub side: Side,
    pub is_maker: bool,
    pub price: Price,
    pub quantity: Quantity,
    pub commission: Amount,
    pub commission_asset: AssetId,
    /// The price against which a taker's slippage is measured.
    pub expected: Option<Price>,
    pub wait: Option<Wait>,
}

impl Fill {
    /// The sums of a fill that is worth `value`, without its profit and its fees.
    fn totals(&self, value: i128) -> Totals {
        let maker_turnover = if self.is_maker { value } else { 0 };
        let mut totals = Totals { fills: 1, turnover: value, maker_turnover, ..Totals::default() };
        if let Some(expected) = self.expected.filter(|_| !self.is_maker) {
            let (price, expected) = (i128::from(self.price.0), i128::from(expected.0));
            let worse = if self.side == Side::Buy { price - expected } else { expected - price };
            (totals.slippage, totals.measured_turnover) = (mul_div(value, worse, price), value);
        }
        totals
    }
}

/// The profit and loss of one account. If the quote asset is a futures wallet, it covers that wallet and its
/// contracts. Otherwise it covers spot, and ignores all contracts and wallets.
///
/// **Invariants:** the costs of all holdings add up to `start_value + transfers + realized - fees`, less the borrow
/// fees. Each amount is rounded once and then enters both sides, so this holds exactly.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub struct Tracker {
    pub(crate) prices: Prices,
    pub(crate) holdings: Holdings,
    #[rkyv(with = AsVec)]
    pub(crate) symbols: BTreeMap<InstrumentId, Totals>,
    /// Sell orders, or orders that close a position, that have fills and are still open.
    #[rkyv(with = AsVec)]
    pub(crate) selling: BTreeMap<OrderId, RoundTrip>,
    pub(crate) round_trips: u64,
    pub(crate) wins: u64,
    pub(crate) start_value: i128,
    pub(crate) transfers: i128,
    /// What `start_value + transfers` should be: the value of all that was paid in, at its first price if it had none
    /// yet. `None` after a fill that was paid in an asset without a value.
    pub(crate) funds_value: Option<i128>,
    /// The gains of what was withdrawn, and of debts that a deposit has repaid.
    pub(crate) realized_by_withdrawals: i128,
    pub(crate) growth: Growth,
    pub(crate) sizes: SizeTracker,
    pub(crate) from: Option<Stamp>,
    pub(crate) now: Stamp,
    pub(crate) has_started: bool,
    /// A value has reached the limit of the arithmetic, so nothing more is computed.
    pub(crate) is_too_large: bool,
    /// The account has changed, and is valued when all prices of this moment have moved.
    awaits_valuation: bool,
    #[rkyv(with = Skip)]
    history: Option<History>,
    /// The wallet of each contract.
    #[rkyv(with = AsVec)]
    contracts: BTreeMap<InstrumentId, AssetId>,
    /// It takes the place of `holdings` and `symbols` if the quote asset is a futures wallet.
    pub(crate) wallet: Option<Wallet>,
    /// Set if the account may borrow. Only its counts are kept up to date.
    pub(crate) short_sales: Option<ShortSalesSummary>,
    /// The open orders that have a short mark, and those that are buy-ins.
    #[rkyv(with = AsVec)]
    marked_sales: BTreeSet<OrderId>,
    #[rkyv(with = AsVec)]
    buy_ins: BTreeMap<OrderId, BuyInCause>,
}

impl Tracker {
    /// Amounts are in the asset `quote`. Without `history`, only the totals are kept.
    pub fn new(quote: &str, history: Option<History>) -> Tracker {
        Tracker { prices: Prices::new(quote), funds_value: Some(0), history, ..Tracker::default() }
    }

    /// Sets the length of the longest recorded candle.
    pub fn with_candles(mut self, candle_ns: u64) -> Tracker {
        self.sizes.candle_ns = candle_ns;
        self
    }

    pub fn define_asset(&mut self, asset: AssetId, name: &str) {
        self.prices.define_asset(asset, name);
    }

    pub fn define_symbol(&mut self, id: InstrumentId, symbol: &str, base: AssetId, quote: AssetId) {
        let is_stock = symbol == self.prices.name(base);
        self.prices.pairs.entry(id).or_insert(Pair {
            symbol: symbol.to_owned(),
            base,
            quote,
            is_stock,
            first: Price::ZERO,
            last: Price::ZERO,
        });
    }

    /// Declares a symbol to be a stock, even if it is named like a pair.
    pub fn define_stock(&mut self, id: InstrumentId) {
        if let Some(pair) = self.prices.pairs.get_mut(&id) {
            pair.is_stock = true;
        }
    }

    /// Declares a symbol to be a contract. Its wallet must have been defined as an asset.
    pub fn define_contract(&mut self, id: InstrumentId, wallet: AssetId) {
        self.contracts.insert(id, wallet);
        if self.wallet.is_some() || !self.prices.is_quote(wallet) {
            return;
        }
        // What happened before the wallet existed was spot.
        let history = self.history.as_ref().map(|it| History::new(it.interval_ns));
        let old = std::mem::replace(self, Tracker::new("", history));
        (self.prices, self.contracts, self.now) = (old.prices, old.contracts, old.now);
        self.sizes = old.sizes.restarted();
        self.wallet = Some(Wallet { asset: wallet, ..Wallet::default() });
    }

    /// Declares that the account borrows what it lacks. A loan needs no booking: holdings are balances less debts.
    pub fn allow_loans(&mut self) {
        if self.wallet.is_none() {
            self.short_sales.get_or_insert_default();
            self.growth.may_be_negative = true;
        }
    }

    pub fn may_borrow(&self) -> bool {
        self.short_sales.is_some()
    }

    /// Whether the figures cover this symbol.
    pub fn covers(&self, id: InstrumentId) -> bool {
        self.wallet_of(id) == self.wallet.as_ref().map(|it| it.asset)
    }

    pub(crate) fn wallet_of(&self, id: InstrumentId) -> Option<AssetId> {
        self.contracts.get(&id).copied()
    }

    fn covers_asset(&self, asset: AssetId) -> bool {
        match &self.wallet {
            Some(wallet) => wallet.asset == asset,
            None => self.contracts.values().all(|wallet| *wallet != asset),
        }
    }

    /// Sets the time of what follows. An earlier time is ignored.
    pub fn advance(&mut self, time: Stamp) {
        if time > self.now {
            self.end_moment();
            self.now = time;
        }
    }

    /// Ends the start: later deposits and withdrawals are transfers, and not part of the start value.
    pub fn start(&mut self) {
        self.has_started = true;
    }

    /// Like [`Tracker::start`], where an earlier period has ended with the current value. An asset that has no price yet
    /// becomes a transfer when it gets one.
    pub fn start_next_period(&mut self) {
        for asset in self.holdings.assets() {
            let holding = self.holdings.change(asset);
            holding.is_late = self.prices.value(asset, holding.quantity()) == 0;
        }
        if self.short_sales.is_some() {
            self.carry_long_positions();
        }
        self.start();
    }

    /// A short seller's shares are a position from the period before, as its debts are.
    fn carry_long_positions(&mut self) {
        for shares in self.holdings.assets() {
            let holding = self.holdings.change(shares);
            let is_long = holding.quantity() > 0 && !holding.is_short();
            if is_long && self.prices.stock_of(shares).is_some() {
                let carried = std::mem::take(&mut holding.deposited);
                holding.buy(carried, self.now);
                self.show_position(shares);
            }
        }
    }

    /// Declares that the balance is what remains after short sales of this quantity, which are still open.
    pub fn carry_short_position(&mut self, shares: AssetId, Amount(quantity): Amount) {
        let lot = Lot { quantity, cost: self.prices.value(shares, quantity), fees: 0 };
        let holding = self.holdings.change(shares);
        holding.deposited.add(lot);
        holding.sell_short(lot, self.now);
        self.show_position(shares);
    }

    /// Lists a stock among the symbols, even if it has no fills.
    fn show_position(&mut self, shares: AssetId) {
        if let Some(stock) = self.prices.stock_of(shares) {
            self.holdings.change(shares).shown_under.get_or_insert(stock);
            self.symbols.entry(stock).or_default();
        }
    }

    /// Forgets all figures. What the account holds now is its start value, at the current prices.
    pub(crate) fn restart(&mut self) {
        let history = self.history.as_ref().map(|history| History::new(history.interval_ns));
        let old = std::mem::replace(self, Tracker::new("", history));
        self.prices = old.prices;
        self.prices.pairs.values_mut().for_each(|pair| pair.first = pair.last);
        self.contracts = old.contracts;
        self.sizes = old.sizes.restarted();
        self.now = old.now;
        self.from = Some(old.now);
        self.marked_sales = old.marked_sales;
        self.buy_ins = old.buy_ins;
        if old.short_sales.is_some() {
            self.allow_loans();
        }
        for (asset, holding) in old.holdings.iter() {
            let quantity = holding.quantity();
            // For a debt it is negative, until the short position is added.
            let deposited = Lot { quantity, cost: self.prices.value(asset, quantity), fees: 0 };
            *self.holdings.change(asset) =
                Holding { deposited, untraded: quantity, ..Holding::default() };
            if holding.is_short() {
                self.carry_short_position(asset, Amount(holding.short.quantity));
            }
        }
        self.wallet = old.wallet.map(|wallet| wallet.restarted(&self.prices));
        self.pay_in(self.value());
    }

    pub(crate) fn has_positions(&self) -> bool {
        self.wallet.as_ref().is_some_and(|wallet| !wallet.open.is_empty())
    }

    /// Whether it has a position, or has bought something that it has not sold again.
    pub(crate) fn is_in_market(&self) -> bool {
        let is_open = |(asset, holding): (AssetId, &Holding)| {
            (holding.is_open || holding.is_short()) && !self.prices.is_quote(asset)
        };
        self.has_positions() || self.holdings.iter().any(is_open)
    }

    /// The price of the last trade. A contract without trades has its mark price.
    pub fn last_price(&self, id: InstrumentId) -> Option<Price> {
        let traded = self.wallet.as_ref().and_then(|it| it.last_trades.get(&id));
        traded.copied().or_else(|| self.prices.last(id))
    }

    /// Values the account at a new price. An asset that gets its first value makes no profit by that. The
    /// trades of a contract do not value its positions.
    pub fn set_price(&mut self, id: InstrumentId, price: Price) {
        if price.is_zero() || self.is_too_large || !self.covers(id) {
            return;
        }
        if let Some(wallet) = &mut self.wallet {
            wallet.last_trades.insert(id, price);
            return;
        }
        let valued = self.prices.set(id, price);
        self.prices.for_each_valued_by(id, &mut |asset| self.holdings.reprice(asset));
        let mut arrived = None;
        for asset in valued {
            if self.holdings.get(asset).is_none() {
                continue;
            }
            let holding = self.holdings.change(asset);
            let value = self.prices.value(asset, holding.quantity());
            let of_funds = self.prices.value(asset, holding.untraded);
            self.funds_value = self.funds_value.map(|sum| sum + of_funds);
            let of_bought = self.prices.value(asset, holding.bought.quantity);
            holding.bought.cost += of_bought;
            let of_short = self.prices.value(asset, holding.short.quantity);
            holding.short.cost += of_short;
            holding.deposited.cost += value - of_bought + of_short;
            *(if holding.is_late { &mut self.transfers } else { &mut self.start_value }) += value;
            *arrived.get_or_insert(0) += value;
        }
        if let Some(arrived) = arrived {
            self.growth.mark(self.value() - arrived);
            self.restart_growth();
        }
        if let Some(history) = &mut self.history {
            history.add_price(id, self.now, price);
        }
        self.mark();
    }

    /// Sets a contract's mark price at this time. [`Tracker::revalue`] must follow its consequences.
    pub fn set_mark(&mut self, id: InstrumentId, mark: Price, time: Stamp) {
        if mark.is_zero() || !self.covers(id) {
            return;
        }
        self.revalue();
        self.advance(time);
        let before = self.prices.last(id);
        self.prices.set(id, mark);
        if let Some(wallet) = &mut self.wallet {
            wallet.change_mark(id, before, self.prices.last(id));
        }
        self.history.iter_mut().for_each(|it| it.add_price(id, self.now, mark));
    }

    /// Values a futures wallet after a command. Between a mark and the liquidation that it causes, the equity
    /// may be far below what the account ends up with.
    pub fn revalue(&mut self) {
        if self.wallet.as_mut().is_some_and(|it| std::mem::take(&mut it.has_changed)) {
            self.mark();
        }
    }

    /// Books a change of one of the account's positions. If a fill has caused it, [`Tracker::fill`] follows. What
    /// an operator's change adds to the equity counts as a transfer.
    pub fn change_position(&mut self, change: &PositionChanged) {
        if !self.covers(change.instrument) || self.is_too_large {
            return;
        }
        self.from.get_or_insert(self.now);
        let (before, mark) = (self.value(), self.prices.last(change.instrument));
        self.wallet.iter_mut().for_each(|it| it.change(change, mark, self.now));
        if change.cause == PositionCause::Operator {
            self.growth.mark(before);
            self.pay_in(self.value() - before);
        }
    }

    /// Counts the liquidation of one of the account's positions.
    pub fn count_liquidation(&mut self, id: InstrumentId) {
        if self.covers(id) {
            self.wallet.iter_mut().for_each(|it| it.summary.liquidations += 1);
        }
    }

    /// Sets whether a sell order has a short mark.
    pub fn mark_short_sale(&mut self, order: OrderId, is_marked: bool) {
        if is_marked {
            self.marked_sales.insert(order);
        } else {
            self.marked_sales.remove(&order);
        }
    }

    /// Counts an order with which the exchange buys back the account's short position.
    pub fn count_buy_in(&mut self, order: OrderId, cause: BuyInCause) {
        if let Some(counts) = &mut self.short_sales {
            counts.buy_ins += 1;
            self.buy_ins.insert(order, cause);
        }
    }

    pub fn count_margin_call(&mut self) {
        if let Some(counts) = &mut self.short_sales {
            counts.margin_calls += 1;
        }
    }

    /// Books the fee for a short position. It also counts against the trade that closes the position.
    pub fn charge_borrow_fee(&mut self, stock: InstrumentId, asset: AssetId, Amount(fee): Amount) {
        let Some(&Pair { base: shares, .. }) = self.prices.pairs.get(&stock) else { return };
        if self.is_too_large || !self.covers(stock) {
            return;
        }
        self.start();
        if !self.prices.has_value(asset) {
            self.funds_value = None;
        }
        let borrow_fees = self.prices.value(asset, fee);
        let realized = self.pay(asset, fee, borrow_fees, Holding::spend);
        let holding = self.holdings.change(shares);
        if holding.is_short() {
            holding.short.fees += borrow_fees;
        }
        let totals = Totals { realized, borrow_fees, ..Totals::default() };
        self.symbols.entry(stock).or_default().add(&totals);
        self.mark();
    }

    fn shorting(&self) -> Shorting {
        if self.may_borrow() { Shorting::BeyondBalance } else { Shorting::Never }
    }

    /// Removes a quantity that is worth `value`, and owes what is lacking. Returns the profit that this realizes.
    fn pay(
        &mut self,
        asset: AssetId,
        quantity: i128,
        value: i128,
        remove: fn(&mut Holding, i128) -> Lot,
    ) -> i128 {
        let shorting = self.shorting();
        let holding = self.holdings.change(asset);
        let mut paid = Lot { quantity, cost: value, fees: 0 };
        let owed = paid.take(holding.shorted_part(quantity, shorting));
        let removed = remove(holding, paid.quantity);
        holding.sell_short(owed, self.now);
        paid.cost - removed.cost
    }

    pub(crate) fn balance(&self, asset: AssetId) -> Amount {
        let held = || self.holdings.get(asset).map_or(0, Holding::quantity);
        Amount(self.wallet.as_ref().map_or_else(held, |it| it.balance))
    }

    /// A deposit, or with a negative amount a withdrawal, at its current value.
    pub fn transfer(&mut self, asset: AssetId, Amount(quantity): Amount) {
        if quantity == 0 || self.is_too_large || !self.covers_asset(asset) {
            return;
        }
        self.revalue();
        self.end_moment();
        self.from.get_or_insert(self.now);
        if let Some(wallet) = &mut self.wallet {
            wallet.balance += quantity;
            return self.pay_in(quantity);
        }
        let holding = self.holdings.change(asset);
        let before = holding.quantity();
        let value = self.prices.value(asset, before + quantity) - self.prices.value(asset, before);
        holding.untraded += quantity;
        holding.is_late |= self.has_started && before == 0;
        let realized = if quantity > 0 {
            holding.deposit(Lot { quantity, cost: value, fees: 0 })
        } else {
            self.pay(asset, -quantity, -value, Holding::withdraw)
        };
        self.realized_by_withdrawals += realized;
        if self.short_sales.is_some() && before + quantity < 0 {
            self.show_position(asset);
        }
        self.pay_in(value);
    }

    /// Records that the account has gained this value without a profit.
    fn pay_in(&mut self, value: i128) {
        self.funds_value = self.funds_value.map(|sum| sum + value);
        *(if self.has_started { &mut self.transfers } else { &mut self.start_value }) += value;
        self.restart_growth();
        self.record_value();
    }

    /// Books a fill. The price of its trade must have been set.
    pub fn fill(&mut self, fill: &Fill) {
        let Some(&Pair { base, quote, .. }) = self.prices.pairs.get(&fill.instrument) else {
            return;
        };
        if self.is_too_large || !self.covers(fill.instrument) {
            return;
        }
        self.start();
        if self.wallet.is_some() {
            return self.fill_contract(fill);
        }
        let legs = [(base, fill.quantity.0.into()), (quote, notional(fill.price, fill.quantity).0)];
        let has_value = |asset| self.prices.has_value(asset);
        if !has_value(quote) || (fill.commission_asset != base && !has_value(fill.commission_asset))
        {
            self.funds_value = None;
        }
        // In a report in the base asset, the quantity is the exact value.
        let is_inverse = self.prices.is_quote(base);
        let value = if is_inverse { legs[0].1 } else { self.prices.value(quote, legs[1].1) };
        let [received, given] = if fill.side == Side::Buy { legs } else { [legs[1], legs[0]] };
        let is_sale = (fill.side == Side::Sell) != is_inverse;
        let totals = self.exchange(fill, (given, received), value, is_sale);
        self.holdings.change(base).shown_under.get_or_insert(fill.instrument);
        self.symbols.entry(fill.instrument).or_default().add(&totals);
        self.is_too_large |= value >= LIMIT;
        self.list(fill, &totals);
        self.mark();
    }

    /// The change of the position has booked the fill's profit and commission already.
    fn fill_contract(&mut self, fill: &Fill) {
        let Some(wallet) = &mut self.wallet else { return };
        let totals = fill.totals(notional(fill.price, fill.quantity).0);
        // A mirror's trades with itself change no position.
        let effect = wallet.fill.take();
        let side = effect.map_or(PositionSide::Both, |it| it.position_side);
        wallet.positions.entry((fill.instrument, side)).or_default().totals.add(&totals);
        if let Some(closed) = effect.map(|it| it.closed).filter(|it| !it.quantity.is_zero()) {
            self.add_to_trip(fill, closed);
        }
        self.list(fill, &Totals { fees: fill.commission.0, ..totals });
    }

    /// Adds what a fill has closed to the round trip of its order.
    fn add_to_trip(&mut self, fill: &Fill, closed: RoundTrip) {
        let trip = self.selling.entry(fill.order).or_default();
        trip.time = fill.time;
        trip.instrument = fill.instrument;
        trip.order = fill.order;
        trip.opened = trip.opened.or(closed.opened);
        trip.quantity += closed.quantity;
        trip.cost += closed.cost;
        trip.proceeds += closed.proceeds;
        trip.fees += closed.fees;
        trip.is_cover |= closed.is_cover;
    }

    /// Moves the assets of a fill, both of which are worth `value`, and pays its commission.
    fn exchange(
        &mut self,
        fill: &Fill,
        (given, received): ((AssetId, i128), (AssetId, i128)),
        value: i128,
        is_sale: bool,
    ) -> Totals {
        // An account that may borrow is short by what it owes, whatever the mark.
        let is_marked = is_sale
            && !self.may_borrow()
            && fill.side == Side::Sell
            && self.marked_sales.contains(&fill.order)
            && self.prices.pairs.get(&fill.instrument).is_some_and(|pair| pair.is_stock);
        let shorting = if is_marked { Shorting::BeyondPurchases } else { self.shorting() };
        let commission = fill.commission.0;
        let is_deducted = fill.commission_asset == received.0 && received.1 > 0;
        let mut outgoing = Lot { quantity: given.1, cost: value, fees: 0 };
        let mut incoming = Lot { quantity: received.1, cost: value, fees: 0 };
        let fees = if is_deducted {
            mul_div(value, commission, received.1)
        } else {
            self.prices.value(fill.commission_asset, commission)
        };
        if is_sale {
            outgoing.fees = fees;
        } else {
            incoming.fees = fees;
        }
        let sale = self.give(given.0, outgoing, shorting, fill.time);
        let mut realized = 0;
        if is_deducted {
            incoming.quantity -= commission;
            incoming.cost -= fees;
        } else {
            realized += self.pay(fill.commission_asset, commission, fees, Holding::spend);
        }
        let cover = self.receive(received.0, incoming, fill.time);
        for closed in sale.iter().chain(&cover) {
            realized += (closed.proceeds - closed.cost).0;
        }
        // The other side of the fill is the money that pays for the trade.
        if let Some(closed) = if is_sale { sale } else { cover } {
            self.add_to_trip(fill, closed);
        }
        Totals { realized, fees, ..fill.totals(value) }
    }

    /// Removes a lot that a fill gives away. Returns what that closes, unless all of it is a short sale.
    fn give(
        &mut self,
        asset: AssetId,
        mut lot: Lot,
        shorting: Shorting,
        time: Stamp,
    ) -> Option<RoundTrip> {
        let holding = self.holdings.change(asset);
        let opened = holding.is_open.then_some(holding.bought_at);
        let shorted = lot.take(holding.shorted_part(lot.quantity, shorting));
        let sold = holding.sell(lot.quantity);
        holding.sell_short(shorted, time);
        if shorted.quantity > 0 && lot.quantity == 0 {
            return None;
        }
        Some(round_trip(opened, lot.quantity, sold, lot))
    }

    /// Adds a lot that a fill brings. Returns the part of a short position that it closes.
    fn receive(&mut self, asset: AssetId, mut lot: Lot, time: Stamp) -> Option<RoundTrip> {
        let holding = self.holdings.change(asset);
        let covered = holding.short.take(lot.quantity);
        if covered.quantity == 0 {
            holding.buy(lot, time);
            return None;
        }
        let covering = lot.take(covered.quantity);
        if lot.quantity > 0 {
            holding.buy(lot, time);
        }
        let trip = round_trip(Some(holding.shorted_at), covered.quantity, covering, covered);
        Some(RoundTrip { is_cover: true, ..trip })
    }

    fn list(&mut self, fill: &Fill, totals: &Totals) {
        let Fill { time, instrument, order, side, is_maker, price, quantity, commission, .. } =
            *fill;
        let Totals { turnover: value, slippage, .. } = *totals;
        let sized = SizedFill { order, side, is_maker, price, quantity, value, slippage };
        self.sizes.add_fill(instrument, self.now, &sized);
        let Some(history) = &mut self.history else { return };
        history.add_fill(FillRow {
            time,
            instrument,
            order,
            side,
            is_maker,
            price,
            quantity,
            commission,
            commission_asset: self.prices.name(fill.commission_asset).to_owned(),
            value: Amount(totals.turnover),
            wait: fill.wait,
            buy_in: self.buy_ins.get(&order).copied(),
            fee: Amount(totals.fees),
            slippage: Amount(totals.slippage),
        });
    }

    /// Records that an order gets no more fills.
    pub fn close_order(&mut self, order: OrderId) {
        self.marked_sales.remove(&order);
        self.buy_ins.remove(&order);
        let Some(trip) = self.selling.remove(&order) else { return };
        self.round_trips += 1;
        self.wins += u64::from(trip.profit() > Amount::ZERO);
        self.history.iter_mut().for_each(|it| it.add_round_trip(trip));
    }

    /// Closes all orders, and returns the history if one is kept.
    pub fn take_history(&mut self) -> Option<History> {
        Vec::from_iter(self.selling.keys().copied())
            .into_iter()
            .for_each(|it| self.close_order(it));
        self.record_value();
        self.history.take().map(|it| it.finish(self.now))
    }

    pub(crate) fn value(&self) -> i128 {
        if let Some(wallet) = &self.wallet {
            return wallet.equity();
        }
        self.holdings.value(&self.prices)
    }

    fn restart_growth(&mut self) {
        self.holdings.update(&self.prices);
        self.growth.restart(self.value());
    }

    /// Values the account after a change. The prices of one moment arrive one after another, so an account that depends
    /// on several waits for all of them.
    fn mark(&mut self) {
        self.holdings.update(&self.prices);
        if self.depends_on_several_prices() {
            self.awaits_valuation = true;
        } else {
            self.record_value();
        }
    }

    fn end_moment(&mut self) {
        if self.awaits_valuation {
            self.record_value();
        }
    }

    fn depends_on_several_prices(&self) -> bool {
        match &self.wallet {
            Some(wallet) => wallet.has_several_open_contracts(),
            None => self.holdings.depend_on_several_prices(),
        }
    }

    fn record_value(&mut self) {
        self.awaits_valuation = false;
        let value = self.value();
        self.is_too_large |= value.abs() >= LIMIT;
        let drawdown = self.growth.mark(value);
        if let Some(history) = self.history.as_mut().filter(|_| self.from.is_some()) {
            let (time, total_return) = (self.now, self.growth.total_return());
            history.add_equity(EquityPoint { time, value: Amount(value), total_return, drawdown });
        }
    }
}

fn round_trip(opened: Option<Stamp>, quantity: i128, purchase: Lot, sale: Lot) -> RoundTrip {
    RoundTrip {
        opened,
        quantity: Amount(quantity),
        cost: Amount(purchase.cost),
        proceeds: Amount(sale.cost),
        fees: Amount(purchase.fees + sale.fees),
        ..RoundTrip::default()
    }
}
