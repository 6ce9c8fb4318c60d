//! The rows of each table, with their values in the column order of `crate::tables`.

use accounts::Order;
use marketdata::{Bar, Interval};
use protocol::command::{ClientOrderId, LISTED_ORDERS_MAX, account_permission};
use protocol::event::{
    AccountDefined, MatchPrevented, OrderAmended, OrderFilled, OrderListAccepted, Trade,
    TransferExecuted,
};
use protocol::futures::PositionSide;
use protocol::instrument::{AssetName, Symbol};
use protocol::{
    AccountId, Amount, AssetId, CommandPart, InstrumentDefinition, InstrumentId, InstrumentStatus,
    OrderId, OrderListId, PegPrice, Price, Quantity, RejectReason, Sequence, ShortSale, Side,
    Stamp, TradeId,
};

use crate::names::Names;
use crate::value::{Row, Value, unless_zero};

/// The sequence number and time of the command that caused an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct CommandPosition {
    pub(crate) sequence: Sequence,
    pub(crate) stamp: Stamp,
}

/// The reason's name in docs/internals/rules.md.
pub(crate) fn reason_name(reason: RejectReason) -> String {
    format!("{reason:?}")
}

pub(crate) fn parse_reason(name: &str) -> Option<RejectReason> {
    RejectReason::ALL.iter().copied().find(|reason| reason_name(*reason) == name)
}

/// The text for people of a stored reason. One that a newer version has stored keeps its name.
pub(crate) fn reason_text(name: &str) -> &str {
    parse_reason(name).map_or(name, |reason| reason.text())
}

pub(crate) fn order<'a>(
    order: &'a Order,
    names: &'a Names,
    rejection: &'a str,
    expire_date: Option<&'a str>,
) -> [Value<'a>; 38] {
    let details = order.details();
    let Order { terms, contract, .. } = *order;
    [
        order.id.0.into(),
        names.account(order.account).into(),
        names.symbol(order.instrument).into(),
        (&order.client_order_id).into(),
        order.side.as_str().into(),
        order.kind.as_str().into(),
        order.time_in_force.as_str().into(),
        order.status.as_str().into(),
        order.price.into(),
        order.stop_price.into(),
        order.quantity.into(),
        order.quote_quantity.into(),
        order.executed.into(),
        order.executed_quote.into(),
        order.prevented.into(),
        order.prevention.as_ref().map(|it| it.prevented_match.0).into(),
        order.stp_mode.as_str().into(),
        order.created.into(),
        order.updated.into(),
        order.working.into(),
        order.close_reason.map(|it| it.as_str()).into(),
        order.refusal.map(|_| rejection).into(),
        unless_zero(order.list.0).into(),
        match order.strategy_id {
            0 => Value::None,
            id => Value::Integer(id),
        },
        unless_zero(order.strategy_type).into(),
        terms.iceberg.into(),
        unless_zero(terms.trailing_delta).into(),
        order.trailing.into(),
        Some(terms.peg).filter(|peg| *peg != PegPrice::None).map(|peg| peg.as_str()).into(),
        unless_zero(terms.peg_level).into(),
        order.pegged_price.into(),
        contract.map(|it| it.position_side.as_str()).into(),
        contract.map(|it| it.is_reduce_only).into(),
        contract.map(|it| it.source.as_str()).into(),
        contract.and_then(|it| unless_zero(it.algo.0)).into(),
        expire_date.into(),
        Some(details.short_sale)
            .filter(|mark| *mark != ShortSale::None)
            .map(ShortSale::as_str)
            .into(),
        Some(details.customer_account.as_str()).filter(|name| !name.is_empty()).into(),
    ]
}

/// One owner's side of a trade.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Execution {
    pub(crate) event: OrderFilled,
    pub(crate) list: OrderListId,
    pub(crate) quote: Amount,
    /// On a contract: its position, and the realized profit.
    pub(crate) position: Option<(PositionSide, Amount)>,
    pub(crate) at: CommandPosition,
}

impl Execution {
    pub(crate) fn row<'a>(&self, names: &'a Names) -> [Value<'a>; 17] {
        let it = &self.event;
        [
            names.account(it.account).into(),
            names.symbol(it.instrument).into(),
            it.trade.0.into(),
            it.is_maker.into(),
            it.order.0.into(),
            unless_zero(self.list.0).into(),
            it.execution.0.into(),
            it.side.as_str().into(),
            it.price.into(),
            it.quantity.into(),
            self.quote.into(),
            it.commission.into(),
            names.asset(it.commission_asset).into(),
            self.at.stamp.into(),
            self.at.sequence.0.into(),
            self.position.map(|(side, _)| side.as_str()).into(),
            self.position.map(|(_, realized)| realized).into(),
        ]
    }
}

pub(crate) fn trade<'a>(it: &Trade, at: CommandPosition, names: &'a Names) -> [Value<'a>; 11] {
    [
        names.symbol(it.instrument).into(),
        it.trade.0.into(),
        it.aggregate.0.into(),
        it.price.into(),
        it.quantity.into(),
        it.quote.into(),
        it.taker_side.as_str().into(),
        it.maker_order.0.into(),
        it.taker_order.0.into(),
        at.stamp.into(),
        at.sequence.0.into(),
    ]
}

/// Why a balance changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Opening,
    Deposit,
    Withdrawal,
    Trade(InstrumentId, TradeId),
    Commission(InstrumentId, TradeId),
    Prevented(InstrumentId),
    /// An order's hold has changed.
    Order(InstrumentId, OrderId),
    Close(InstrumentId, OrderId),
    WalletTransfer,
    Realized(InstrumentId, Option<TradeId>),
    Funding(InstrumentId),
    Insurance(InstrumentId),
    Margin(InstrumentId),
    Loan,
    Repayment,
    BorrowFee(InstrumentId),
}

impl Cause {
    const fn as_str(self) -> &'static str {
        match self {
            Cause::Opening => "opening",
            Cause::Deposit => "deposit",
            Cause::Withdrawal => "withdrawal",
            Cause::Trade(..) => "trade",
            Cause::Commission(..) => "commission",
            Cause::Prevented(_) => "prevented match",
            Cause::Order(..) => "order",
            Cause::Close(..) => "close",
            Cause::WalletTransfer => "wallet transfer",
            Cause::Realized(..) => "realized profit",
            Cause::Funding(_) => "funding",
            Cause::Insurance(_) => "insurance",
            Cause::Margin(_) => "margin",
            Cause::Loan => "loan",
            Cause::Repayment => "repayment",
            Cause::BorrowFee(_) => "borrow fee",
        }
    }

    const fn instrument(self) -> Option<InstrumentId> {
        match self {
            Cause::Opening
            | Cause::Deposit
            | Cause::Withdrawal
            | Cause::WalletTransfer
            | Cause::Loan
            | Cause::Repayment => None,
            Cause::Trade(instrument, _)
            | Cause::Commission(instrument, _)
            | Cause::Prevented(instrument)
            | Cause::Order(instrument, _)
            | Cause::Realized(instrument, _)
            | Cause::Funding(instrument)
            | Cause::Insurance(instrument)
            | Cause::Margin(instrument)
            | Cause::BorrowFee(instrument)
            | Cause::Close(instrument, _) => Some(instrument),
        }
    }

    const fn order(self) -> Option<u64> {
        match self {
            Cause::Order(_, order) | Cause::Close(_, order) => Some(order.0),
            _ => None,
        }
    }

    const fn trade(self) -> Option<u64> {
        match self {
            Cause::Trade(_, trade)
            | Cause::Commission(_, trade)
            | Cause::Realized(_, Some(trade)) => Some(trade.0),
            _ => None,
        }
    }
}

/// One change of a balance.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Entry {
    pub(crate) account: AccountId,
    pub(crate) asset: AssetId,
    pub(crate) line: u32,
    pub(crate) cause: Cause,
    pub(crate) change: Amount,
    pub(crate) after: Money,
    pub(crate) at: CommandPosition,
}

/// An account's balance in an asset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Money {
    pub(crate) free: Amount,
    pub(crate) locked: Amount,
}

impl Entry {
    pub(crate) fn row<'a>(&self, names: &'a Names) -> [Value<'a>; 12] {
        [
            names.account(self.account).into(),
            names.asset(self.asset).into(),
            self.at.sequence.0.into(),
            self.line.into(),
            self.cause.as_str().into(),
            self.change.into(),
            self.after.free.into(),
            self.after.locked.into(),
            self.cause.instrument().map(|it| names.symbol(it)).into(),
            self.cause.order().into(),
            self.cause.trade().into(),
            self.at.stamp.into(),
        ]
    }
}

pub(crate) fn transfer<'a>(
    it: &'a TransferExecuted,
    at: CommandPosition,
    names: &'a Names,
) -> [Value<'a>; 7] {
    [
        (&it.transfer).into(),
        names.account(it.account).into(),
        names.asset(it.asset).into(),
        it.direction.as_str().into(),
        it.amount.into(),
        at.stamp.into(),
        at.sequence.0.into(),
    ]
}

pub(crate) fn balance<'a>(
    (account, asset): (AccountId, AssetId),
    (money, updated): &(Money, Stamp),
    names: &'a Names,
) -> [Value<'a>; 5] {
    [
        names.account(account).into(),
        names.asset(asset).into(),
        money.free.into(),
        money.locked.into(),
        (*updated).into(),
    ]
}

pub(crate) fn candle<'a>(
    (instrument, interval): (InstrumentId, Interval),
    bar: &Bar,
    names: &'a Names,
) -> [Value<'a>; 14] {
    [
        names.symbol(instrument).into(),
        interval.as_str().into(),
        bar.open_stamp.into(),
        bar.open.into(),
        bar.high.into(),
        bar.low.into(),
        bar.close.into(),
        bar.volume.into(),
        bar.quote.into(),
        bar.taker_buy_volume.into(),
        bar.taker_buy_quote.into(),
        bar.trades.into(),
        bar.first_trade.0.into(),
        bar.last_trade.0.into(),
    ]
}

/// An account's activity on an instrument in one day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Day {
    pub(crate) orders: u64,
    pub(crate) closed: u64,
    pub(crate) executions: u64,
    pub(crate) bought: Amount,
    pub(crate) bought_quote: Amount,
    pub(crate) sold: Amount,
    pub(crate) sold_quote: Amount,
    pub(crate) commission_base: Amount,
    pub(crate) commission_quote: Amount,
    pub(crate) bought_at: Prices,
    pub(crate) sold_at: Prices,
    /// Present on a contract.
    pub(crate) futures: Option<FuturesDay>,
}

/// The payments for an account's positions on a contract in one day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct FuturesDay {
    pub(crate) realized: Amount,
    pub(crate) funding: Amount,
    pub(crate) insurance: Amount,
    pub(crate) liquidations: u64,
}

impl FuturesDay {
    /// Reads the last columns of a row of `daily`.
    pub(crate) fn read(row: Row<'_>) -> Option<FuturesDay> {
        Some(FuturesDay {
            realized: row.amount("realized_profit")?,
            funding: row.amount("funding")?,
            insurance: row.amount("insurance")?,
            liquidations: row.integer("liquidations")?,
        })
    }
}

/// The lowest and the highest price, or 0 if there is none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Prices {
    pub(crate) lowest: Price,
    pub(crate) highest: Price,
}

impl Prices {
    fn add(&mut self, price: Price) {
        self.lowest = if self.lowest.is_zero() { price } else { self.lowest.min(price) };
        self.highest = self.highest.max(price);
    }
}

impl Day {
    /// `deducted` is the commission that was taken from what the fill received.
    pub(crate) fn add(&mut self, fill: &OrderFilled, quote: Amount, deducted: Amount) {
        self.executions += 1;
        let (quantity, sums) = match fill.side {
            Side::Buy => {
                self.commission_base += deducted;
                self.bought_at.add(fill.price);
                (&mut self.bought, &mut self.bought_quote)
            }
            Side::Sell => {
                self.commission_quote += deducted;
                self.sold_at.add(fill.price);
                (&mut self.sold, &mut self.sold_quote)
            }
        };
        *quantity += fill.quantity.into();
        *sums += quote;
    }

    pub(crate) fn row<'a>(
        &self,
        day: &'a str,
        (account, instrument): (AccountId, InstrumentId),
        names: &'a Names,
    ) -> [Value<'a>; 20] {
        [
            day.into(),
            names.account(account).into(),
            names.symbol(instrument).into(),
            self.orders.into(),
            self.closed.into(),
            self.executions.into(),
            self.bought.into(),
            self.bought_quote.into(),
            self.sold.into(),
            self.sold_quote.into(),
            self.commission_base.into(),
            self.commission_quote.into(),
            self.bought_at.lowest.into(),
            self.bought_at.highest.into(),
            self.sold_at.lowest.into(),
            self.sold_at.highest.into(),
            self.futures.map(|it| it.realized).into(),
            self.futures.map(|it| it.funding).into(),
            self.futures.map(|it| it.insurance).into(),
            self.futures.map(|it| it.liquidations).into(),
        ]
    }
}

/// A rejection. The command's details are read from the command log before the row is written.
#[derive(Debug, Clone)]
pub(crate) struct Rejection {
    pub(crate) at: CommandPosition,
    pub(crate) part: CommandPart,
    pub(crate) reason: RejectReason,
    pub(crate) details: CommandDetails,
}

/// The details of a rejected command, as far as it has them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CommandDetails {
    pub(crate) command: &'static str,
    pub(crate) account: Option<String>,
    pub(crate) symbol: Option<String>,
    pub(crate) client_order_id: Option<ClientOrderId>,
    pub(crate) order: Option<OrderId>,
}

impl Rejection {
    pub(crate) fn row<'a>(&'a self, reason: &'a str) -> [Value<'a>; 9] {
        let CommandDetails { command, account, symbol, client_order_id, order } = &self.details;
        [
            self.at.sequence.0.into(),
            self.part.as_str().into(),
            (*command).into(),
            reason.into(),
            account.as_deref().into(),
            symbol.as_deref().into(),
            client_order_id.as_ref().into(),
            order.map(|order| order.0).into(),
            self.at.stamp.into(),
        ]
    }
}

/// An order list.
#[derive(Debug, Clone)]
pub(crate) struct List {
    pub(crate) event: OrderListAccepted,
    pub(crate) is_done: bool,
    pub(crate) created: Stamp,
    pub(crate) updated: Stamp,
}

impl List {
    pub(crate) fn row<'a>(&'a self, names: &'a Names) -> [Value<'a>; 11] {
        let it = &self.event;
        const { assert!(LISTED_ORDERS_MAX == 3, "the table has a column for each") };
        let [first, second, third] = it.orders;
        [
            it.list.0.into(),
            names.account(it.account).into(),
            names.symbol(it.instrument).into(),
            it.kind.as_str().into(),
            (&it.list_client_order_id).into(),
            self.is_done.into(),
            first.0.into(),
            second.0.into(),
            unless_zero(third.0).into(),
            self.created.into(),
            self.updated.into(),
        ]
    }
}

pub(crate) fn prevented<'a>(
    it: &MatchPrevented,
    at: CommandPosition,
    names: &'a Names,
) -> [Value<'a>; 13] {
    [
        names.symbol(it.instrument).into(),
        it.prevented_match.0.into(),
        it.mode.as_str().into(),
        it.price.into(),
        it.maker_order.0.into(),
        it.taker_order.0.into(),
        names.account(it.maker_account).into(),
        names.account(it.taker_account).into(),
        unless_zero(it.trade_group).into(),
        it.maker_prevented.into(),
        it.taker_prevented.into(),
        at.stamp.into(),
        at.sequence.0.into(),
    ]
}

pub(crate) fn amendment<'a>(
    it: &'a OrderAmended,
    at: CommandPosition,
    names: &'a Names,
) -> [Value<'a>; 10] {
    [
        it.order.0.into(),
        it.execution.0.into(),
        names.account(it.account).into(),
        names.symbol(it.instrument).into(),
        it.quantity_before.into(),
        it.quantity.into(),
        (&it.client_order_id_before).into(),
        (&it.client_order_id).into(),
        at.stamp.into(),
        at.sequence.0.into(),
    ]
}

/// The columns of an instrument.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Instrument {
    pub(crate) symbol: Symbol,
    pub(crate) base: AssetName,
    pub(crate) quote: AssetName,
    pub(crate) status: InstrumentStatus,
    pub(crate) tick: Price,
    pub(crate) step: Quantity,
    pub(crate) updated: Stamp,
}

impl Instrument {
    pub(crate) fn of(definition: &InstrumentDefinition, updated: Stamp) -> Instrument {
        Instrument {
            symbol: definition.symbol,
            base: definition.base,
            quote: definition.quote,
            status: definition.status,
            tick: definition.filters.price.tick,
            step: definition.filters.lot_size.step,
            updated,
        }
    }

    pub(crate) fn row(&self, id: InstrumentId) -> [Value<'_>; 8] {
        [
            (&self.symbol).into(),
            id.0.into(),
            (&self.base).into(),
            (&self.quote).into(),
            self.status.as_str().into(),
            self.tick.into(),
            self.step.into(),
            self.updated.into(),
        ]
    }
}

pub(crate) fn account<'a>(
    it: &'a AccountDefined,
    created: Stamp,
    updated: Stamp,
) -> [Value<'a>; 9] {
    let may = |permission: u8| Value::Flag(it.permissions & permission != 0);
    [
        (&it.name).into(),
        it.account.0.into(),
        unless_zero(it.trade_group).into(),
        may(account_permission::TRADE),
        may(account_permission::DEPOSIT),
        may(account_permission::WITHDRAW),
        created.into(),
        updated.into(),
        may(account_permission::SHORT_SALES),
    ]
}
