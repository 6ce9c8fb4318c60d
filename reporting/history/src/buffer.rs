//! The buffer of table rows. Events are folded into rows, and the rows that later events depend on are kept.
//!
//! **Invariants:** between two writes, memory holds the changes of one batch plus what the exchange itself
//! has in memory: open orders, balances, the day's totals and the current candles.

use accounts::Order;
use marketdata::{Bar, Interval, TradeRow};
use protocol::command::OrderDetails;
use protocol::event::{
    AccountDefined, BalanceChanged, CommandBegan, MatchPrevented, OrderAmended, OrderFilled, Trade,
    TransferExecuted,
};
use protocol::futures::{FundsMoved, PositionCause, PositionChanged};
use protocol::rules::DISCOUNT_ASSET;
use protocol::short_sales::LoanCause;
use protocol::{
    AccountId, Amount, AssetId, DAY_NS, Event, InstrumentId, OrderId, OrderListId, RejectReason,
    Side, Stamp, TransferDirection, notional,
};

use crate::futures::FuturesRows;
use crate::names::Names;
use crate::row_cache::RowCache;
use crate::rows::{
    Cause, CommandDetails, CommandPosition, Day, Entry, Execution, FuturesDay, Instrument, List,
    Money, Rejection,
};
use crate::short_sales::ShortSaleRows;
use crate::trading_days::TradingDays;

/// The intervals that have candles.
pub(crate) const INTERVALS: [Interval; 3] = [Interval::Minutes1, Interval::Hours1, Interval::Days1];

#[derive(Debug, Default)]
pub(crate) struct TableBuffer {
    pub(crate) names: Names,
    pub(crate) orders: RowCache<OrderId, Order>,
    pub(crate) lists: RowCache<OrderListId, List>,
    pub(crate) balances: RowCache<(AccountId, AssetId), (Money, Stamp)>,
    pub(crate) instruments: RowCache<InstrumentId, Instrument>,
    pub(crate) accounts: RowCache<AccountId, (AccountDefined, Stamp, Stamp)>,
    pub(crate) assets: RowCache<AssetId, ()>,
    pub(crate) days: RowCache<(u64, AccountId, InstrumentId), Day>,
    pub(crate) reasons: RowCache<(u64, RejectReason), u64>,
    pub(crate) bars: RowCache<(InstrumentId, Interval, Stamp), Bar>,
    /// The opening times of the current candles.
    pub(crate) opened: rustc_hash::FxHashMap<InstrumentId, [Stamp; INTERVALS.len()]>,
    pub(crate) executions: Vec<Execution>,
    pub(crate) trades: Vec<(Trade, CommandPosition)>,
    pub(crate) ledger: Vec<Entry>,
    pub(crate) transfers: Vec<(TransferExecuted, CommandPosition)>,
    pub(crate) rejections: Vec<Rejection>,
    pub(crate) prevented: Vec<(MatchPrevented, CommandPosition)>,
    pub(crate) amendments: Vec<(OrderAmended, CommandPosition)>,
    pub(crate) futures: FuturesRows,
    pub(crate) short_sales: ShortSaleRows,
    pub(crate) trading_days: TradingDays,
    /// Those of the order whose acceptance comes next.
    next_details: Option<Box<OrderDetails>>,
    /// The time of the newest command that was folded.
    pub(crate) stamp: Stamp,
    /// The first day whose rows may still change, counted from 1970.
    first_open_date: u64,
    /// Within the current command: the cause of balance changes, their count, and the amount of the latest trade.
    cause: Option<Cause>,
    lines: u32,
    traded: Amount,
    /// The cause of the next balance change alone, which may come amid the events of an order.
    next_cause: Option<Cause>,
    /// The entries of futures wallets in `ledger` whose cause the next change of a position tells.
    unattributed: Vec<usize>,
}

impl TableBuffer {
    /// The number of rows that wait to be written.
    pub(crate) fn len(&self) -> usize {
        self.orders.changed_len()
            + self.lists.changed_len()
            + self.balances.changed_len()
            + self.instruments.changed_len()
            + self.accounts.changed_len()
            + self.assets.changed_len()
            + self.days.changed_len()
            + self.reasons.changed_len()
            + self.bars.changed_len()
            + self.executions.len()
            + self.trades.len()
            + self.ledger.len()
            + self.transfers.len()
            + self.rejections.len()
            + self.prevented.len()
            + self.amendments.len()
            + self.futures.len()
            + self.short_sales.len()
            + self.trading_days.rows.changed_len()
    }

    /// Takes one event, in the order of the event log.
    pub(crate) fn fold(&mut self, event: &Event, command: &CommandBegan) {
        let at = CommandPosition { sequence: command.sequence, stamp: command.stamp };
        let stamp = at.stamp;
        match event {
            Event::BookChanged(_) => {}
            Event::CommandBegan(_) => {
                self.short_sales.begin_command(self.stamp);
                (self.stamp, self.cause, self.lines) = (stamp, None, 0);
                self.futures.lines = 0;
                self.unattributed.clear();
            }
            Event::BalanceChanged(event) => self.balance_changed(event, at),
            Event::OrderAccepted(event) => {
                self.accepted(Order::of(event.order, &event.request, stamp), at);
            }
            Event::OrderAcceptedWithTerms(event) => {
                self.accepted(Order::with_terms(event, stamp), at)
            }
            Event::Trade(event) => self.trade(event, at),
            Event::SourceTraded(event) => {
                event
                    .each()
                    .for_each(|(stamp, trade)| self.trade(&trade, CommandPosition { stamp, ..at }));
            }
            Event::OrderFilled(event) => self.filled(event, at),
            Event::OrderClosed(event) => {
                self.cause = Some(Cause::Close(event.instrument, event.order));
                self.day(event.account, event.instrument, stamp).closed += 1;
                self.change(event.order, |order| order.close(event, stamp));
            }
            Event::OrderTriggered(event) => {
                self.cause = Some(Cause::Order(event.instrument, event.order));
                self.change(event.order, |order| order.trigger(stamp));
            }
            Event::OrderActivated(event) => {
                self.cause = Some(Cause::Order(event.instrument, event.order));
                self.change(event.order, |order| order.activate(event, stamp));
            }
            Event::OrderReplaced(event) => {
                self.cause = Some(Cause::Order(event.instrument, event.order));
                self.change(event.order, |order| order.replace(event, stamp));
            }
            Event::OrderRenamed(event) => {
                self.change(event.order, |order| order.client_order_id = event.client_order_id);
            }
            Event::OrderDetailsChanged(event) => {
                self.change(event.order, |order| order.change_details(event));
            }
            Event::OrderAmended(event) => self.amended(event, at),
            Event::OrderPegged(event) => {
                self.change(event.order, |order| order.pegged_price = event.price);
            }
            Event::OrderRefused(event) => {
                self.change(event.order, |order| order.refusal = Some(event.reason));
            }
            Event::TrailingStarted(event) => {
                self.change(event.order, |order| order.trailing = Some(stamp));
            }
            Event::MatchPrevented(event) => {
                self.cause = Some(Cause::Prevented(event.instrument));
                self.prevented.push((*event, at));
                for order in [event.maker_order, event.taker_order] {
                    self.change(order, |order| order.prevent(event, stamp));
                }
            }
            Event::OrderListAccepted(event) => {
                let list = List { event: *event, is_done: false, created: stamp, updated: stamp };
                self.lists.put(event.list, list);
            }
            Event::OrderListDone(event) => {
                if let Some(list) = self.lists.change(event.list) {
                    (list.is_done, list.updated) = (true, stamp);
                }
            }
            Event::OrderDetailsSet(event) => self.next_details = Some(Box::new(event.details)),
            Event::TradingDaySet(event) => {
                let midnight = Stamp(u64::from(event.day.date).saturating_mul(DAY_NS));
                let candle = self
                    .bars
                    .get(&(event.instrument, Interval::Days1, midnight))
                    .filter(|_| midnight.0 / DAY_NS == stamp.0 / DAY_NS);
                self.trading_days.set(event, candle, stamp);
            }
            Event::TradingDayEnded(event) => {
                self.trading_days.end(event, stamp);
                self.short_sales.end_trading_day(event.prices.date);
            }
            Event::TransferExecuted(event) => self.transferred(event, at),
            Event::CommandRefused(event) => {
                let (part, reason, details) = (event.part, event.reason, CommandDetails::default());
                self.rejections.push(Rejection { at, part, reason, details });
                let date = self.trading_days.common_date(self.instruments.len(), stamp);
                *self.reasons.change_or((date, reason), || 0) += 1;
            }
            event => {
                self.define(event, stamp);
                self.futures.fold(event, at);
                self.pay_futures(event, at);
                self.short_sales.fold(event, at);
                self.pay_loans(event, at);
            }
        }
    }

    /// Keeps the ledger for loans and their fees. The exchange is the lender.
    fn pay_loans(&mut self, event: &Event, at: CommandPosition) {
        let (cause, asset, received) = match event {
            Event::LoanChanged(loan) => match loan.cause {
                LoanCause::Borrowed => (Cause::Loan, loan.asset, -loan.change),
                LoanCause::Repaid => (Cause::Repayment, loan.asset, -loan.change),
                LoanCause::Set => return,
            },
            Event::BorrowFeeCharged(charged) => {
                (Cause::BorrowFee(charged.instrument), charged.asset, charged.fee)
            }
            _ => return,
        };
        self.next_cause = Some(cause);
        self.exchange_receives(received, asset, cause, at);
    }

    /// Keeps the ledger and the day's totals for the events of futures.
    fn pay_futures(&mut self, event: &Event, at: CommandPosition) {
        match event {
            Event::PositionChanged(event) => self.position_changed(event, at),
            Event::PositionTakenOver(event) => self.traded = notional(event.price, event.quantity),
            Event::LiquidationBegan(event) => {
                self.futures_day(event.account, event.instrument, at).liquidations += 1;
            }
            Event::FundsMoved(FundsMoved { from, to, amount, .. }) => {
                self.cause = Some(Cause::WalletTransfer);
                self.exchange_receives(*amount, *from, Cause::WalletTransfer, at);
                self.exchange_receives(-*amount, *to, Cause::WalletTransfer, at);
            }
            _ => {}
        }
    }

    fn position_changed(&mut self, event: &PositionChanged, at: CommandPosition) {
        let PositionChanged { account, instrument, realised, payment, .. } = *event;
        let Some(wallet) = self.futures.wallet_of(instrument) else { return };
        let is_trade = matches!(event.cause, PositionCause::Fill | PositionCause::Takeover);
        let trade = self.futures.trade;
        let realizing = Cause::Realized(instrument, is_trade.then_some(trade));
        let day = self.futures_day(account, instrument, at);
        day.realized += realised;
        let paying = match event.cause {
            PositionCause::Funding => {
                day.funding += payment;
                self.exchange_receives(-payment, wallet, Cause::Funding(instrument), at);
                Cause::Funding(instrument)
            }
            PositionCause::Insurance => {
                day.insurance += payment;
                Cause::Insurance(instrument)
            }
            // The fill books the exchange's side.
            _ => Cause::Commission(instrument, trade),
        };
        if !realised.is_zero() {
            self.exchange_receives(-realised, wallet, realizing, at);
        }
        self.attribute(event, (realizing, paying));
        // The balances of a transfer come before any change of a position.
        self.cause = None;
    }

    /// Gives the balance changes before a change of a position their causes. One that has both a realized profit
    /// and a payment becomes two entries.
    fn attribute(&mut self, event: &PositionChanged, (realizing, paying): (Cause, Cause)) {
        let PositionChanged { account, instrument, realised, payment, .. } = *event;
        while let Some(index) = self.unattributed.pop() {
            let Some(entry) = self.ledger.get_mut(index) else { continue };
            let whole = *entry;
            entry.cause = match (realised.is_zero(), payment.is_zero()) {
                _ if entry.account != account => Cause::Insurance(instrument),
                (true, true) => Cause::Margin(instrument),
                (true, false) => paying,
                (false, _) => realizing,
            };
            if entry.cause == realizing && !payment.is_zero() {
                entry.change -= payment;
                entry.after.free -= payment;
                self.enter(Entry { cause: paying, change: payment, ..whole });
            }
        }
    }

    fn futures_day(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        at: CommandPosition,
    ) -> &mut FuturesDay {
        self.day(account, instrument, at.stamp).futures.get_or_insert_default()
    }

    /// Assets, instruments and accounts.
    fn define(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::AssetDefined(event) => {
                self.names.put_asset(event.asset, event.name);
                self.assets.put(event.asset, ());
            }
            Event::InstrumentDefined(event) => {
                self.names.put_symbol(event.instrument, event.definition.symbol);
                self.instruments.put(event.instrument, Instrument::of(&event.definition, stamp));
            }
            Event::InstrumentStatusSet(event) => {
                if let Some(instrument) = self.instruments.change(event.instrument) {
                    (instrument.status, instrument.updated) = (event.status, stamp);
                }
            }
            Event::AccountDefined(event) => {
                self.names.put_account(event.account, event.name);
                let created = self.accounts.get(&event.account).map_or(stamp, |it| it.1);
                self.accounts.put(event.account, (*event, created, stamp));
            }
            _ => {}
        }
    }

    fn accepted(&mut self, mut order: Order, at: CommandPosition) {
        let date = self.trading_days.date_of(order.instrument, at.stamp);
        self.short_sales.accept(&order, at, date);
        order.contract = self.futures.take_terms(order.instrument);
        order.details = self.next_details.take();
        self.cause = Some(Cause::Order(order.instrument, order.id));
        self.day(order.account, order.instrument, order.created).orders += 1;
        self.orders.put(order.id, order);
    }

    fn change(&mut self, order: OrderId, change: impl FnOnce(&mut Order)) {
        if let Some(order) = self.orders.change(order) {
            change(order);
        }
    }

    fn amended(&mut self, event: &OrderAmended, at: CommandPosition) {
        self.cause = Some(Cause::Order(event.instrument, event.order));
        self.amendments.push((*event, at));
        let Some(order) = self.orders.change(event.order) else { return };
        let (list, is_renamed) = (order.list, order.client_order_id != event.client_order_id);
        order.amend(event, at.stamp);
        // A list's row includes the client order ids of its orders.
        if is_renamed && let Some(list) = self.lists.change(list) {
            list.updated = at.stamp;
        }
    }

    fn trade(&mut self, event: &Trade, at: CommandPosition) {
        self.cause = Some(Cause::Trade(event.instrument, event.trade));
        (self.traded, self.futures.trade) = (event.quote, event.trade);
        self.trades.push((*event, at));
        let bar = Bar::of(&TradeRow {
            id: event.trade,
            aggregate: event.aggregate,
            price: event.price,
            quantity: event.quantity,
            quote: event.quote,
            stamp: at.stamp,
            maker_order: event.maker_order,
            taker_order: event.taker_order,
            buyer_is_maker: event.taker_side == Side::Sell,
        });
        self.trading_days.add_trade(event.instrument, &bar, at.stamp);
        let opened = self.opened.entry(event.instrument).or_default();
        for (interval, opened) in INTERVALS.into_iter().zip(opened) {
            // The longest intervals come last. Usually none has ended.
            let length = interval.length_ns().unwrap_or(DAY_NS);
            if at.stamp.0.saturating_sub(opened.0) >= length {
                self.bars.evict(&(event.instrument, interval, *opened));
                *opened = interval.open_time(at.stamp, 0);
            }
            let open_stamp = *opened;
            match self.bars.change((event.instrument, interval, open_stamp)) {
                Some(existing) => existing.merge(&bar),
                None => self
                    .bars
                    .put((event.instrument, interval, open_stamp), Bar { open_stamp, ..bar }),
            }
        }
    }

    fn filled(&mut self, event: &OrderFilled, at: CommandPosition) {
        let (mut list, mut terms) = (OrderListId::NONE, None);
        self.change(event.order, |order| {
            order.fill(event, at.stamp);
            (list, terms) = (order.list, order.contract);
        });
        let quote = self.traded;
        let position = terms.map(|it| (it.position_side, self.futures.realized(event.account, at)));
        self.executions.push(Execution { event: *event, list, quote, position, at });
        let instrument = self.instruments.get(&event.instrument);
        let received =
            instrument.map(|it| if event.side == Side::Buy { it.base } else { it.quote });
        let paid_in = self.names.asset(event.commission_asset);
        let is_deducted = terms.is_none() && received.is_none_or(|it| it.as_str() == paid_in);
        let deducted = if is_deducted { event.commission } else { Amount::ZERO };
        // BNB may have been paid at a discount, even where it is the quote asset.
        let is_added_to_cost = !is_deducted
            && paid_in != DISCOUNT_ASSET
            && instrument.is_some_and(|definition| definition.quote.as_str() == paid_in);
        let day = self.day(event.account, event.instrument, at.stamp);
        day.add(event, quote, deducted);
        if terms.is_some() || is_added_to_cost {
            day.commission_quote += event.commission;
        }
        if !event.commission.is_zero() {
            let cause = Cause::Commission(event.instrument, event.trade);
            self.exchange_receives(event.commission, event.commission_asset, cause, at);
        }
    }

    fn transferred(&mut self, event: &TransferExecuted, at: CommandPosition) {
        self.transfers.push((*event, at));
        let (cause, received) = match event.direction {
            TransferDirection::Deposit => (Cause::Deposit, -event.amount),
            TransferDirection::Withdrawal => (Cause::Withdrawal, event.amount),
        };
        self.cause = Some(cause);
        self.exchange_receives(received, event.asset, cause, at);
    }

    /// No event reports the exchange's own balances, so they are derived from the other accounts' changes.
    fn exchange_receives(
        &mut self,
        change: Amount,
        asset: AssetId,
        cause: Cause,
        at: CommandPosition,
    ) {
        let account = AccountId::VENUE;
        let (money, updated) = self.balances.change_or((account, asset), Default::default);
        money.free += change;
        *updated = at.stamp;
        let after = *money;
        self.enter(Entry { account, asset, line: 0, cause, change, after, at });
    }

    fn balance_changed(&mut self, event: &BalanceChanged, at: CommandPosition) {
        let BalanceChanged { account, asset, free, locked } = *event;
        let after = Money { free, locked };
        let (money, updated) = self.balances.change_or((account, asset), Default::default);
        let before = std::mem::replace(money, after);
        *updated = at.stamp;
        if before != after {
            let change = free + locked - before.free - before.locked;
            let cause = self.next_cause.take().or(self.cause).unwrap_or(Cause::Opening);
            let is_transfer =
                matches!(cause, Cause::Deposit | Cause::Withdrawal | Cause::WalletTransfer);
            if self.futures.is_wallet(asset) && !is_transfer {
                self.unattributed.push(self.ledger.len());
            }
            self.enter(Entry { account, asset, line: 0, cause, change, after, at });
        }
    }

    fn enter(&mut self, entry: Entry) {
        self.lines += 1;
        self.ledger.push(Entry { line: self.lines, ..entry });
    }

    fn day(&mut self, account: AccountId, instrument: InstrumentId, stamp: Stamp) -> &mut Day {
        let futures = self.futures.is_contract(instrument).then(FuturesDay::default);
        let new = || Day { futures, ..Day::default() };
        self.days
            .change_or((self.trading_days.date_of(instrument, stamp), account, instrument), new)
    }

    /// Call this after all rows have been written.
    pub(crate) fn mark_written(&mut self) {
        let opened = &self.opened;
        self.orders.mark_written(|_, order| order.is_open());
        self.futures.mark_written();
        self.short_sales.mark_written();
        self.lists.mark_written(|_, list| !list.is_done);
        self.balances.mark_written(|_, _| true);
        self.instruments.mark_written(|_, _| true);
        self.accounts.mark_written(|_, _| true);
        self.assets.mark_written(|_, ()| true);
        self.days.mark_written(|_, _| true);
        self.reasons.mark_written(|_, _| true);
        self.trading_days.rows.mark_written(|_, _| true);
        let first = self.trading_days.first_open_date(self.stamp);
        if std::mem::replace(&mut self.first_open_date, first) != first {
            self.days.evict_where(|(day, ..)| *day < first);
            self.reasons.evict_where(|(day, _)| *day < first);
            self.trading_days.rows.evict_where(|(day, _)| *day < first);
        }
        self.bars.mark_written(|(instrument, interval, open_stamp), _| {
            let index = INTERVALS.iter().position(|it| it == interval);
            let opened = opened.get(instrument).zip(index).and_then(|(it, index)| it.get(index));
            opened == Some(open_stamp)
        });
        self.executions.clear();
        self.trades.clear();
        self.ledger.clear();
        self.transfers.clear();
        self.rejections.clear();
        self.prevented.clear();
        self.amendments.clear();
    }
}
