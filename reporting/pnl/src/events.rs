//! Feeds a [`Tracker`] from the event log.

use std::collections::{BTreeMap, BTreeSet};

use protocol::command::{OrderRequest, account_permission};
use protocol::event::{BookChanged, OrderFilled};
use protocol::futures::{AlgoChanged, AlgoKind, AlgoStatus, OrderSource};
use protocol::short_sales::BuyInSet;
use protocol::{
    AccountId, AlgoId, Amount, AssetId, CloseReason, Event, InstrumentId, LevelQuantity, OrderId,
    OrderStatus, Price, RejectReason, ShortSale, Side, Stamp, TransferDirection,
};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use crate::source_changes::SourceChanges;
use crate::summary::{RejectedOrders, Summary, TooLarge};
use crate::tracker::{Fill, Tracker};
use crate::waiting::WaitingOrders;

/// An open order of the account.
#[derive(Debug, Clone, Copy, Archive, Serialize, Deserialize)]
struct OpenOrder {
    /// 0 if it has none, or if it trails the market.
    stop_price: Price,
    expected: Option<Price>,
}

/// A mirror whose source has not traded yet. Its price is the middle of its book.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
struct QuotedBook {
    #[rkyv(with = AsVec)]
    bids: BTreeSet<Price>,
    #[rkyv(with = AsVec)]
    asks: BTreeSet<Price>,
}

/// Follows one account through events.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub struct EventTracker {
    pub(crate) name: String,
    account: Option<AccountId>,
    pub tracker: Tracker,
    #[rkyv(with = AsVec)]
    orders: BTreeMap<OrderId, OpenOrder>,
    /// Orders that were rejected when they were triggered or activated.
    #[rkyv(with = AsVec)]
    rejected: BTreeMap<RejectReason, u64>,
    /// The account that owns the orders of each mirror.
    #[rkyv(with = AsVec)]
    mirrors: BTreeMap<InstrumentId, AccountId>,
    #[rkyv(with = AsVec)]
    quoted: BTreeMap<InstrumentId, QuotedBook>,
    /// The symbols that have sessions.
    #[rkyv(with = AsVec)]
    stocks: BTreeSet<InstrumentId>,
    /// The quoted books and the balances that the current command has changed.
    #[rkyv(with = AsVec)]
    changed_books: BTreeSet<InstrumentId>,
    #[rkyv(with = AsVec)]
    changed_balances: BTreeSet<AssetId>,
    /// Free and locked together.
    #[rkyv(with = AsVec)]
    balances: BTreeMap<AssetId, Amount>,
    #[rkyv(with = AsVec)]
    debts: BTreeMap<AssetId, Amount>,
    /// The latest order with a short mark and the latest buy-in. Both are announced before their acceptance.
    marked_sale: Option<OrderId>,
    buy_in: Option<BuyInSet>,
    /// The trigger prices of the account's open algo orders, without trailing stops.
    #[rkyv(with = AsVec)]
    triggers: BTreeMap<AlgoId, Price>,
    /// The order that an algo order or a liquidation is about to place, and the trigger price.
    triggered: Option<(OrderId, Option<Price>)>,
    waiting: WaitingOrders,
    sources: SourceChanges,
    /// The wallets that the tracker does not cover, in which the account has had positions.
    #[rkyv(with = AsVec)]
    other_wallets: BTreeSet<AssetId>,
}

impl EventTracker {
    pub fn new(account: &str, tracker: Tracker) -> EventTracker {
        EventTracker { name: account.to_owned(), tracker, ..EventTracker::default() }
    }

    /// Applies an event of a command with this stamp.
    pub fn apply(&mut self, event: &Event, stamp: Stamp) {
        let own = self.account;
        let is_own = |account| own == Some(account);
        if matches!(event, Event::CommandBegan(_)) {
            self.end_command();
        }
        self.tracker.advance(stamp);
        own.into_iter().for_each(|account| self.waiting.apply(event, account, stamp));
        match event {
            Event::AssetDefined(it) => self.tracker.define_asset(it.asset, it.name.as_str()),
            Event::InstrumentDefined(it) => {
                let symbol = it.definition.symbol.as_str();
                self.tracker.define_symbol(it.instrument, symbol, it.base, it.quote);
                if it.definition.is_stock() {
                    self.tracker.define_stock(it.instrument);
                }
            }
            Event::AccountDefined(it) if it.name.as_str() == self.name => {
                self.account = Some(it.account);
                if it.permissions & account_permission::SHORT_SALES != 0 {
                    self.tracker.allow_loans();
                }
            }
            Event::MirrorSet(it) if it.account == AccountId::NONE => {
                self.mirrors.remove(&it.instrument);
                self.quoted.remove(&it.instrument);
                self.source_set(it.instrument);
            }
            Event::MirrorSet(it) => {
                self.mirrors.insert(it.instrument, it.account);
                self.source_set(it.instrument);
            }
            Event::PriceModelSet(set) => {
                self.sources.set_generated(set.instrument, !set.model.is_none());
                self.source_set(set.instrument);
            }
            Event::TradingCalendarSet(set) if set.calendar.has_sessions() => {
                self.stocks.insert(set.instrument);
            }
            Event::TradingDaySet(set) if set.current().is_some() => {
                self.tracker.define_stock(set.instrument);
            }
            // Before such a stock opens, its book has only local orders, which say nothing about its price.
            Event::SyntheticBookSet(set) if self.stocks.contains(&set.instrument) => {
                self.quoted.remove(&set.instrument);
            }
            Event::BookChanged(it) => self.change_book(it),
            Event::Trade(it) if !self.mirrors.contains_key(&it.instrument) => {
                self.set_price(it.instrument, it.price);
            }
            Event::SourceTraded(it) => {
                self.quoted.remove(&it.instrument);
                for (stamp, trade) in it.each() {
                    self.tracker.advance(stamp);
                    self.set_price(trade.instrument, trade.price);
                    self.tracker.sizes.add_trade(
                        trade.instrument,
                        self.tracker.now,
                        trade.price,
                        trade.quantity,
                    );
                }
            }
            Event::AuctionUncrossed(auction) => {
                self.expect_auction_price(auction.price);
                // The source's trade follows the fills, which would count at the last close until then.
                let has_price = self.tracker.last_price(auction.instrument).is_some();
                if has_price
                    && !auction.price.is_zero()
                    && self.stocks.contains(&auction.instrument)
                {
                    self.set_price(auction.instrument, auction.price);
                }
            }
            Event::OrderFilled(it) => self.fill(it, stamp),
            Event::TransferExecuted(it) if is_own(it.account) => {
                let is_deposit = it.direction == TransferDirection::Deposit;
                self.tracker.transfer(it.asset, if is_deposit { it.amount } else { -it.amount });
            }
            Event::BalanceChanged(it) if is_own(it.account) => {
                self.balances.insert(it.asset, it.free + it.locked);
                self.changed_balances.insert(it.asset);
            }
            Event::LoanChanged(loan) if is_own(loan.account) => {
                self.debts.insert(loan.asset, loan.borrowed);
                self.changed_balances.insert(loan.asset);
            }
            Event::BorrowFeeCharged(charged) if is_own(charged.account) => {
                self.tracker.charge_borrow_fee(charged.instrument, charged.asset, charged.fee);
            }
            Event::MarginCalled(call) if is_own(call.account) && !call.is_met() => {
                self.tracker.count_margin_call()
            }
            Event::BuyInSet(buy_in) if is_own(buy_in.account) => self.buy_in = Some(*buy_in),
            Event::OrderDetailsSet(set) if set.details.short_sale != ShortSale::None => {
                self.marked_sale = Some(set.order);
            }
            Event::OrderAccepted(it) if is_own(it.request.account) => {
                self.accept(it.order, &it.request, false);
            }
            Event::OrderAcceptedWithTerms(it) if is_own(it.request.account) => {
                self.accept(it.order, &it.request, it.terms.trailing_delta > 0);
            }
            Event::OrderActivated(it) => self.arrive(it.order, it.instrument, false),
            Event::OrderReplaced(it) => self.arrive(it.order, it.instrument, false),
            Event::OrderDetailsChanged(changed) => {
                if is_own(changed.account) {
                    let is_marked = changed.details.short_sale != ShortSale::None;
                    self.tracker.mark_short_sale(changed.order, is_marked);
                }
                let open = self.orders.get_mut(&changed.order);
                if let Some(open) = open.filter(|open| !open.stop_price.is_zero()) {
                    open.stop_price = changed.stop_price;
                }
            }
            Event::OrderTriggered(it) => self.arrive(it.order, it.instrument, true),
            Event::OrderRefused(it) if is_own(it.account) && self.tracker.covers(it.instrument) => {
                *self.rejected.entry(it.reason).or_default() += 1;
            }
            Event::OrderClosed(closed) if is_own(closed.account) => {
                if closed.reason == CloseReason::NoLiquidity
                    && !closed.cumulative_quantity.is_zero()
                {
                    self.tracker.sizes.count_exhausting_order(closed.instrument);
                }
                self.close(closed.order);
            }
            _ if self.begins_round(event) => self.restart(),
            _ => self.apply_futures(event),
        }
    }

    /// Whether the event changes nothing but the time. It knows only the most frequent events.
    #[inline]
    pub(crate) fn ignores(&self, event: &Event) -> bool {
        let is_other = |account| self.account != Some(account);
        match event {
            Event::BookChanged(_) => self.quoted.is_empty(),
            Event::BalanceChanged(changed) => is_other(changed.account),
            Event::OrderAccepted(accepted) => is_other(accepted.request.account),
            Event::OrderClosed(closed) => is_other(closed.account),
            Event::OrderFilled(filled) => {
                is_other(filled.account) && !self.mirrors.contains_key(&filled.instrument)
            }
            _ => false,
        }
    }

    pub(crate) fn begins_round(&self, event: &Event) -> bool {
        let Event::RoundBegan(began) = event else { return false };
        self.account.is_some_and(|account| began.includes(account))
    }

    /// Whether some mirror has had no trade yet, and so is valued by its book.
    pub(crate) fn takes_prices_from_books(&self) -> bool {
        !self.quoted.is_empty()
    }

    /// Values a symbol or a contract at a price that no event has.
    pub(crate) fn value_at(&mut self, instrument: InstrumentId, price: Price, now: Stamp) {
        self.tracker.advance(now);
        if self.tracker.wallet_of(instrument).is_some() {
            self.tracker.set_mark(instrument, price, now);
        } else {
            self.set_price(instrument, price);
        }
    }

    fn source_set(&mut self, instrument: InstrumentId) {
        let is_mirror = self.mirrors.contains_key(&instrument);
        self.tracker.sizes.set_mirror(instrument, is_mirror);
        let has_price = self.tracker.last_price(instrument).is_some();
        // A futures wallet has no spot prices, but its marks may follow them.
        let matters = has_price || !self.tracker.covers(instrument) && self.tracker.has_positions();
        self.sources.update(instrument, is_mirror, matters);
        if is_mirror && (!has_price || self.sources.has_old_price(instrument)) {
            self.quoted.entry(instrument).or_default();
        }
    }

    fn set_price(&mut self, instrument: InstrumentId, price: Price) {
        self.tracker.set_price(instrument, price);
        self.sources.price_set(instrument, self.tracker.now);
        self.restart_if_settling();
    }

    fn restart_if_settling(&mut self) {
        if self.sources.is_settling(self.tracker.now) {
            self.restart();
        }
    }

    fn restart(&mut self) {
        self.tracker.restart();
        self.rejected.clear();
    }

    fn apply_futures(&mut self, event: &Event) {
        let own = self.account;
        let is_own = |account| own == Some(account);
        match event {
            Event::ContractDefined(it) => self.tracker.define_contract(it.instrument, it.wallet),
            Event::ContractPricesSet(it) => {
                self.tracker.set_mark(it.instrument, it.mark, it.time);
                self.restart_if_settling();
            }
            Event::PositionChanged(it) if is_own(it.account) => {
                self.tracker.change_position(it);
                if !self.tracker.covers(it.instrument) {
                    self.other_wallets.extend(self.tracker.wallet_of(it.instrument));
                }
            }
            Event::LiquidationBegan(it) if is_own(it.account) => {
                self.tracker.count_liquidation(it.instrument);
            }
            Event::AlgoAccepted(it)
                if is_own(it.request.account)
                    && it.request.kind != AlgoKind::TrailingStopMarket =>
            {
                self.triggers.insert(it.algo, it.request.trigger_price);
            }
            Event::ContractTermsSet(it) if is_own(it.account) => {
                self.triggered = match it.terms.source {
                    // A takeover at the bankruptcy price after a gap would count as a gain.
                    OrderSource::Liquidation
                    | OrderSource::Delisting
                    | OrderSource::Deleveraging => Some((it.order, None)),
                    _ => self.triggers.remove(&it.terms.algo).map(|price| (it.order, Some(price))),
                };
            }
            Event::AlgoChanged(it) if is_own(it.account) => self.change_algo(it),
            _ => {}
        }
    }

    fn change_algo(&mut self, change: &AlgoChanged) {
        if change.status == AlgoStatus::Rejected && self.tracker.covers(change.instrument) {
            *self.rejected.entry(change.reason).or_default() += 1;
        }
        if !matches!(change.status, AlgoStatus::New | AlgoStatus::Triggered) {
            self.triggers.remove(&change.algo);
        }
    }

    /// Returns the figures after the last event, which must be the last of its command. `rejections` are those
    /// of the account's requests, which the event log does not attribute to an account.
    pub fn summary(&mut self, mut rejections: Vec<RejectedOrders>) -> Result<Summary, TooLarge> {
        self.end_command();
        rejections.extend(self.rejected.iter().map(|(reason, &count)| RejectedOrders {
            code: None,
            reason: format!("when it was triggered or activated: {}", reason.text()),
            count,
        }));
        let names = self.other_wallets.iter().map(|it| self.tracker.prices.name(*it).to_owned());
        let summary = self.tracker.summary(&self.name, rejections)?;
        Ok(Summary { other_wallets: names.collect(), ..summary })
    }

    fn accept(&mut self, order: OrderId, request: &OrderRequest, trails: bool) {
        if !self.tracker.covers(request.instrument) {
            return;
        }
        self.tracker.start();
        self.sources.order_placed();
        self.tracker.mark_short_sale(order, self.marked_sale == Some(order));
        if let Some(buy_in) = self.buy_in.take_if(|buy_in| buy_in.order == order) {
            self.tracker.count_buy_in(order, buy_in.cause);
        }
        let stop_price = if trails { Price::ZERO } else { request.stop_price };
        let trigger = self.triggered.take().filter(|it| it.0 == order).map(|it| it.1);
        let expected = trigger.unwrap_or_else(|| self.tracker.last_price(request.instrument));
        self.orders.insert(order, OpenOrder { stop_price, expected });
    }

    /// An order meets the book, later than it was accepted.
    fn arrive(&mut self, order: OrderId, instrument: InstrumentId, is_triggered: bool) {
        if let Some(open) = self.orders.get_mut(&order) {
            self.tracker.sizes.end_sweep(instrument);
            let stop_price = Some(open.stop_price).filter(|it| is_triggered && !it.is_zero());
            open.expected = stop_price.or(self.tracker.last_price(instrument));
        }
    }

    /// A move while a market order waits for its auction is no slippage. Every other open order gets a new expected
    /// price before it takes.
    fn expect_auction_price(&mut self, price: Price) {
        for open in self.orders.values_mut() {
            open.expected = Some(price).filter(|price| !price.is_zero());
        }
    }

    fn fill(&mut self, filled: &OrderFilled, time: Stamp) {
        let OrderFilled { instrument, order, side, is_maker, price, quantity, .. } = *filled;
        // The source never sees a local taker, whose own price could value its position too high. The taker's
        // fill comes first.
        if let Some(&mirror) = self.mirrors.get(&instrument).filter(|_| !is_maker) {
            if filled.account == mirror {
                self.tracker.sizes.add_trade(instrument, self.tracker.now, price, quantity);
                self.quoted.remove(&instrument);
            }
            if filled.account == mirror || self.tracker.last_price(instrument).is_none() {
                self.set_price(instrument, price);
            }
        }
        if self.account != Some(filled.account) {
            return;
        }
        // An auction may come before the source's first trade.
        if self.tracker.last_price(instrument).is_none() && self.stocks.contains(&instrument) {
            self.set_price(instrument, price);
        }
        self.tracker.fill(&Fill {
            time,
            instrument,
            order,
            side,
            is_maker,
            price,
            quantity,
            commission: filled.commission,
            commission_asset: filled.commission_asset,
            expected: self.orders.get(&order).and_then(|it| it.expected),
            wait: self.waiting.wait_of(filled, time),
        });
        if filled.status == OrderStatus::Filled {
            self.waiting.complete(order);
            self.close(order);
        }
    }

    fn close(&mut self, order: OrderId) {
        self.orders.remove(&order);
        self.tracker.close_order(order);
    }

    fn change_book(&mut self, change: &BookChanged) {
        let Some(book) = self.quoted.get_mut(&change.instrument) else { return };
        let levels = if change.side == Side::Buy { &mut book.bids } else { &mut book.asks };
        match change.quantity == LevelQuantity::new(Amount::ZERO) {
            true => levels.remove(&change.price),
            false => levels.insert(change.price),
        };
        self.changed_books.insert(change.instrument);
    }

    pub(crate) fn end_command(&mut self) {
        self.tracker.revalue();
        while let Some(instrument) = self.changed_books.pop_first() {
            let book = self.quoted.get(&instrument);
            if let Some((bid, ask)) = book.and_then(|it| it.bids.last().zip(it.asks.first())) {
                self.set_price(instrument, Price(bid.0.midpoint(ask.0)));
            }
        }
        // Balances of a snapshot, and those that self-trade prevention or a wallet transfer moves, have no event
        // that was booked above. Neither has a debt that was set. Other loans change the balance and the debt alike.
        while let Some(asset) = self.changed_balances.pop_first() {
            let balance = self.balances.get(&asset).copied().unwrap_or_default();
            let debt = self.debts.get(&asset).copied().unwrap_or_default();
            self.tracker.transfer(asset, balance - debt - self.tracker.balance(asset));
        }
    }
}
