//! The bodies of execution reports: for the events of an order, and for status requests.

use accounts::{Absence, Accounts, Order};
use fix::{Fields, Message, tag};
use marketdata::Market;
use protocol::command::{
    AmendOrder, ClientOrderId, ModifyOrder, ModifyOrderWithDetails, ReplaceOrder,
};
use protocol::event::{CommandBegan, OrderFilled};
use protocol::short_sales::BuyInCause;
use protocol::{
    AccountId, Amount, CloseReason, Event, ExecutionId, OrderId, OrderKind, OrderStatus, Price,
    Quantity, Record, SCALE, ShortSale, Side, TimeInForce,
};

use crate::packed::{PackedFields, ReportFields};

/// Values of ExecType (150).
pub(crate) mod exec_type {
    pub(crate) const REPLACED: u8 = b'5';
    pub(crate) const REJECTED: u8 = b'8';
    pub(crate) const RESTATED: u8 = b'D';
    pub(crate) const TRADE: u8 = b'F';
    pub(crate) const ORDER_STATUS: u8 = b'I';
}

/// Values of ExecRestatementReason (378).
const PARTIAL_DECLINE: u8 = b'5';

const AMENDING_COMMANDS: [u16; 3] =
    [AmendOrder::KIND, ModifyOrder::KIND, ModifyOrderWithDetails::KIND];
const MARKET_OPTION: u8 = b'8';

/// An order that an event may report on.
#[derive(Debug, Clone, Copy)]
pub struct ReportedOrder {
    pub account: AccountId,
    id: OrderId,
    /// The client order id that an `OrderReplaced` replaces.
    renamed_from: Option<ClientOrderId>,
}

/// Finds the orders that events may report on. It must get every event of a command.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReportedOrders {
    renamed_from: Option<ClientOrderId>,
}

impl ReportedOrders {
    #[inline]
    pub fn of(&mut self, event: &Event) -> impl Iterator<Item = ReportedOrder> + use<> {
        match event {
            Event::OrderRenamed(renamed) => {
                self.renamed_from = Some(renamed.client_order_id_before)
            }
            Event::CommandAnswered(_) => self.renamed_from = None,
            _ => {}
        }
        let is_replaced = matches!(event, Event::OrderReplaced(_));
        let renamed_from = self.renamed_from.take_if(|_| is_replaced);
        orders_of(event).map(move |(account, id)| ReportedOrder { account, id, renamed_from })
    }
}

#[inline]
fn orders_of(event: &Event) -> impl Iterator<Item = (AccountId, OrderId)> + use<> {
    let (first, second) = match event {
        _ if let Some(opened) = event.opened_order() => {
            (Some((opened.request.account, opened.order)), None)
        }
        Event::OrderActivated(it) => (Some((it.account, it.order)), None),
        Event::OrderTriggered(it) => (Some((it.account, it.order)), None),
        Event::OrderFilled(it) => (Some((it.account, it.order)), None),
        Event::OrderAmended(it) => (Some((it.account, it.order)), None),
        Event::OrderReplaced(it) => (Some((it.account, it.order)), None),
        Event::OrderClosed(it) => (Some((it.account, it.order)), None),
        Event::MatchPrevented(it) => (
            (!it.taker_prevented.is_zero()).then_some((it.taker_account, it.taker_order)),
            (!it.maker_prevented.is_zero()).then_some((it.maker_account, it.maker_order)),
        ),
        _ => (None, None),
    };
    first.into_iter().chain(second)
}

/// The read models that reports are made from, during one command. Only status reports need a history.
#[derive(Clone, Copy)]
pub struct Reporter<'a> {
    pub accounts: &'a Accounts,
    pub market: &'a Market,
    pub command: &'a CommandBegan,
}

/// What a report says beyond the state of its order.
#[derive(Default)]
struct Change<'a> {
    execution: ExecutionId,
    exec_type: u8,
    /// The ClOrdID of the request, if it is not the order's.
    request_id: Option<&'a ClientOrderId>,
    original_id: Option<&'a ClientOrderId>,
    restatement: Option<u8>,
    fill: Option<&'a OrderFilled>,
}

impl Reporter<'_> {
    /// Writes the report that an event causes for one of its orders. Returns `false` if there is none.
    pub fn write(&self, event: &Event, order: &ReportedOrder, out: &mut Vec<u8>) -> bool {
        self.write_fields(event, order, &mut Fields(out))
    }

    /// Like [`Reporter::write`], but [packed](crate::packed).
    #[inline(never)]
    pub(crate) fn pack(&self, event: &Event, order: &ReportedOrder, out: &mut Vec<u8>) -> bool {
        self.write_fields(event, order, &mut PackedFields(out))
    }

    // This and its parts are inlined, so that the buffer's length stays in a register.
    #[inline(always)]
    fn write_fields(
        &self,
        event: &Event,
        order: &ReportedOrder,
        fields: &mut impl ReportFields,
    ) -> bool {
        let renamed_from = order.renamed_from.as_ref();
        let Some(order) = self.accounts.order(order.id) else { return false };
        let of = |execution, exec_type| Change { execution, exec_type, ..Change::default() };
        let restated = |execution, reason| Change {
            restatement: Some(reason),
            ..of(execution, exec_type::RESTATED)
        };
        let replaced = |execution, original_id| Change {
            original_id: Some(original_id),
            ..of(execution, exec_type::REPLACED)
        };
        let status = ord_status(order.status);
        let change = match event {
            _ if let Some(opened) = event.opened_order() => of(opened.execution, status),
            Event::OrderActivated(it) => of(it.execution, status),
            // Nothing changes for its owner when an order for the close joins its auction.
            Event::OrderTriggered(_) if order.time_in_force == TimeInForce::AtClose => {
                return false;
            }
            Event::OrderTriggered(it) => restated(it.execution, MARKET_OPTION),
            Event::OrderFilled(it) => {
                Change { fill: Some(it), ..of(it.execution, exec_type::TRADE) }
            }
            // After a margin call or a recall, the exchange reduces orders that no request names.
            Event::OrderAmended(it) if !AMENDING_COMMANDS.contains(&self.command.kind) => {
                restated(it.execution, PARTIAL_DECLINE)
            }
            Event::OrderAmended(it) => replaced(it.execution, &it.client_order_id_before),
            Event::OrderReplaced(it) if self.command.kind == ReplaceOrder::KIND => {
                restated(it.execution, MARKET_OPTION)
            }
            Event::OrderReplaced(it) => {
                replaced(it.execution, renamed_from.unwrap_or(&order.client_order_id))
            }
            Event::OrderClosed(it) if it.cancel_client_order_id.is_empty() => {
                of(it.execution, status)
            }
            Event::OrderClosed(it) => Change {
                request_id: Some(&it.cancel_client_order_id),
                original_id: Some(&order.client_order_id),
                ..of(it.execution, status)
            },
            // If the order closes, that report is enough. An order by quote quantity has no quantity to restate.
            Event::MatchPrevented(it) if order.quote_quantity.is_zero() && !order.is_used_up() => {
                let is_maker = it.maker_order == order.id;
                restated(
                    if is_maker { it.maker_execution } else { it.taker_execution },
                    PARTIAL_DECLINE,
                )
            }
            _ => return false,
        };
        self.report(order, &change, fields);
        true
    }

    #[inline(always)]
    fn report(&self, order: &Order, change: &Change<'_>, fields: &mut impl ReportFields) {
        let instrument = self.market.instrument(order.instrument);
        fields.number(tag::ORDER_ID, order.id.0);
        fields.inline_text(tag::CL_ORD_ID, change.request_id.unwrap_or(&order.client_order_id));
        if let Some(id) = change.original_id {
            fields.inline_text(tag::ORIG_CL_ORD_ID, id);
        }
        match change.exec_type {
            exec_type::ORDER_STATUS => fields.char(tag::EXEC_ID, b'0'),
            // Execution ids count per instrument, so the instrument's id comes first.
            _ => fields.number(tag::EXEC_ID, order.instrument.0.into()).suffix(change.execution.0),
        };
        fields
            .char(tag::EXEC_TYPE, change.exec_type)
            .char(tag::ORD_STATUS, ord_status(order.status));
        if let Some(reason) = change.restatement {
            fields.char(tag::EXEC_RESTATEMENT_REASON, reason);
        }
        if let Some(instrument) = instrument {
            fields.inline_text(tag::SYMBOL, &instrument.definition.symbol);
        }
        write_terms(order, fields);
        if let Some(fill) = change.fill {
            self.write_fill(fill, fields);
        }
        // The first fill gives the exact price, which a rounded quote quantity may not.
        let first_fill = change.fill.filter(|it| it.quantity == order.executed);
        fields
            .decimal(tag::LEAVES_QTY, leaves(order))
            .decimal(tag::CUM_QTY, order.executed)
            .decimal(tag::AVG_PX, first_fill.map_or_else(|| average_price(order), |it| it.price))
            .time_ms(tag::TRANSACT_TIME, self.command.stamp);
        if let Some(reason) = order.refusal {
            fields.text(tag::TEXT, reason.as_str());
        } else if let Some(reason) = order.close_reason.filter(|it| *it != CloseReason::Requested) {
            fields.text(tag::TEXT, reason.as_str());
        } else if let Some(text) = self.buy_in_text(order, change) {
            fields.text(tag::TEXT, text);
        }
    }

    /// No request of the client has caused a buy-in, so its reports say what has.
    fn buy_in_text(&self, order: &Order, change: &Change<'_>) -> Option<&'static str> {
        if order.kind != OrderKind::Market || change.exec_type == exec_type::ORDER_STATUS {
            return None;
        }
        let buy_in = self.accounts.short_sales.buy_in(order.account, order.instrument);
        Some(match buy_in.filter(|buy_in| buy_in.order == order.id)?.cause {
            BuyInCause::MarginCall => "buy-in after a margin call",
            BuyInCause::Recall => "buy-in of recalled shares",
        })
    }

    #[inline(always)]
    fn write_fill(&self, fill: &OrderFilled, fields: &mut impl ReportFields) {
        fields
            .decimal(tag::LAST_QTY, fill.quantity)
            .decimal(tag::LAST_PX, fill.price)
            .number(tag::SECONDARY_EXEC_ID, fill.trade.0)
            .char(tag::LAST_LIQUIDITY_IND, if fill.is_maker { b'1' } else { b'2' })
            .decimal(tag::COMMISSION, fill.commission)
            // An absolute amount.
            .char(tag::COMM_TYPE, b'3');
        if let Some(asset) = self.market.asset(fill.commission_asset) {
            fields.inline_text(tag::COMM_CURRENCY, asset);
        }
    }

    /// Responds to an OrderStatusRequest with exactly one report.
    pub(crate) fn order_status(
        &self,
        account: AccountId,
        order: Option<&Order>,
        request: &Message<'_>,
        send: &mut dyn FnMut(&[u8]),
    ) {
        let text = |tag| request.text(tag).ok().flatten();
        let mut body = Vec::new();
        let none = if order.is_none() { self.why_not_found(account, request) } else { "" };
        self.status(order, request, none, &mut Fields(&mut body));
        Fields(&mut body).text(tag::ORD_STATUS_REQ_ID, text(tag::ORD_STATUS_REQ_ID).unwrap_or(""));
        send(&body);
    }

    fn why_not_found(&self, account: AccountId, request: &Message<'_>) -> &'static str {
        let id = request.number(tag::ORDER_ID).ok().flatten();
        let symbol = request.text(tag::SYMBOL).ok().flatten();
        let instrument = symbol.and_then(|symbol| self.market.by_symbol(symbol));
        let absence = id
            .zip(instrument)
            .map(|(id, instrument)| self.accounts.absence(account, instrument.id, OrderId(id)));
        match absence {
            Some(Absence::WithoutFills) => {
                "-2026 Order was canceled or expired with no executed qty, and has been archived."
            }
            Some(Absence::MayHaveFills) => {
                "-1127 Orders of this age are no longer kept. This one may have had fills."
            }
            Some(Absence::NeverPlaced) | None => "Unknown order.",
        }
    }

    /// Responds to an OrderMassStatusRequest with a report for each open order, or with one that there is none.
    pub(crate) fn mass_status(
        &self,
        account: AccountId,
        request: &Message<'_>,
        send: &mut dyn FnMut(&[u8]),
    ) {
        let symbol = request.text(tag::SYMBOL).ok().flatten();
        let instrument = symbol.map(|it| self.market.by_symbol(it).map(|it| it.id));
        let open = self.accounts.account(account).map(|it| it.open()).unwrap_or_default();
        let orders: Vec<&Order> = open
            .into_iter()
            .filter_map(|id| self.accounts.order(id))
            .filter(|order| instrument.is_none_or(|it| it == Some(order.instrument)))
            .filter(|order| request.get(tag::SIDE).is_none_or(|it| it == [side(order)]))
            .collect();
        for index in 0..orders.len().max(1) {
            let mut body = Vec::new();
            let mut fields = Fields(&mut body);
            self.status(orders.get(index).copied(), request, "No open orders.", &mut fields);
            fields
                .text(
                    tag::MASS_STATUS_REQ_ID,
                    request.get(tag::MASS_STATUS_REQ_ID).unwrap_or_default(),
                )
                .number(tag::TOT_NUM_REPORTS, orders.len())
                .flag(tag::LAST_RPT_REQUESTED, index + 1 >= orders.len());
            send(&body);
        }
    }

    fn status(
        &self,
        order: Option<&Order>,
        request: &Message<'_>,
        none: &str,
        fields: &mut Fields<'_>,
    ) {
        if let Some(order) = order {
            let change = Change { exec_type: exec_type::ORDER_STATUS, ..Change::default() };
            return self.report(order, &change, fields);
        }
        fields
            .text(tag::ORDER_ID, NO_ORDER_ID)
            .text(tag::CL_ORD_ID, request.get(tag::CL_ORD_ID).unwrap_or_default())
            .char(tag::EXEC_ID, b'0')
            .char(tag::EXEC_TYPE, exec_type::ORDER_STATUS)
            // The order is unknown.
            .char(tag::ORD_REJ_REASON, b'5')
            .text(tag::SYMBOL, request.get(tag::SYMBOL).unwrap_or(b"[N/A]"))
            // 7 is "undisclosed".
            .text(tag::SIDE, request.get(tag::SIDE).unwrap_or(b"7"));
        write_state(None, fields).text(tag::TEXT, none);
    }
}

/// The OrderID of an order that does not exist.
pub(crate) const NO_ORDER_ID: &str = "NONE";

/// Writes the status and the quantities of an order, or of one that does not exist.
pub(crate) fn write_state<'f, 'b>(
    order: Option<&Order>,
    fields: &'f mut Fields<'b>,
) -> &'f mut Fields<'b> {
    let Some(order) = order else {
        fields.char(tag::ORD_STATUS, ord_status(OrderStatus::Rejected));
        return fields.char(tag::LEAVES_QTY, b'0').char(tag::CUM_QTY, b'0').char(tag::AVG_PX, b'0');
    };
    fields.char(tag::ORD_STATUS, ord_status(order.status)).decimal(tag::LEAVES_QTY, leaves(order));
    fields.decimal(tag::CUM_QTY, order.executed).decimal(tag::AVG_PX, average_price(order))
}

fn leaves(order: &Order) -> Quantity {
    let consumed = order.executed.0.saturating_add(order.prevented.0);
    Quantity(if order.is_open() { order.quantity.0.saturating_sub(consumed) } else { 0 })
}

#[inline(always)]
fn write_terms(order: &Order, fields: &mut impl ReportFields) {
    fields.char(tag::SIDE, side(order)).char(tag::ORD_TYPE, ord_type(order.kind));
    match order.quote_quantity.is_zero() {
        true => fields.decimal(tag::ORDER_QTY, order.quantity),
        false => fields.decimal(tag::CASH_ORDER_QTY, order.quote_quantity),
    };
    if order.kind.is_limit() {
        fields.decimal(tag::PRICE, order.price);
    }
    // FIX reads a missing value as Day, which is harmless only for an order that executes at once.
    if order.kind != OrderKind::Market || order.time_in_force != TimeInForce::Gtc {
        fields.char(tag::TIME_IN_FORCE, time_in_force(order.time_in_force));
    }
    if let Some(details) = &order.details {
        fields.inline_text(tag::ACCOUNT, &details.customer_account);
        if details.expire_date != 0 {
            fields.text(tag::EXPIRE_DATE, date_text(details.expire_date));
        }
    }
    if order.kind == OrderKind::LimitMaker {
        fields.char(tag::EXEC_INST, PARTICIPATE_DONT_INITIATE);
    }
    if !order.stop_price.is_zero() {
        fields.decimal(tag::STOP_PX, order.stop_price);
    }
    if !order.terms.iceberg.is_zero() {
        fields.decimal(tag::MAX_FLOOR, order.terms.iceberg);
    }
}

/// The ExecInst (18) of an order that may only be a maker.
pub(crate) const PARTICIPATE_DONT_INITIATE: u8 = b'6';

/// Returns the executed quote quantity divided by the executed quantity, rounded to the nearest unit.
fn average_price(order: &Order) -> Price {
    let (Amount(quote), quantity) = (order.executed_quote, i128::from(order.executed.0));
    if quantity == 0 {
        return Price::ZERO;
    }
    let scale = i128::from(SCALE);
    let average = quote / quantity * scale + (quote % quantity * scale + quantity / 2) / quantity;
    Price(u64::try_from(average).unwrap_or(u64::MAX))
}

/// OrdStatus (39). For a new or closed order it is also the ExecType.
pub const fn ord_status(status: OrderStatus) -> u8 {
    match status {
        OrderStatus::New => b'0',
        OrderStatus::PartiallyFilled => b'1',
        OrderStatus::Filled => b'2',
        OrderStatus::Canceled => b'4',
        OrderStatus::Rejected => b'8',
        OrderStatus::PendingNew => b'A',
        OrderStatus::Expired | OrderStatus::ExpiredInMatch => b'C',
    }
}

/// Side (54).
pub(crate) fn side(order: &Order) -> u8 {
    match (order.side, order.details().short_sale) {
        (Side::Buy, _) => b'1',
        (Side::Sell, ShortSale::None) => b'2',
        (Side::Sell, ShortSale::Short) => b'5',
        (Side::Sell, ShortSale::Exempt) => b'6',
    }
}

/// A day counted from 1970, as `20271224`.
pub fn date_text(date: u32) -> String {
    protocol::date::day_text(date.into()).replace('-', "")
}

/// OrdType (40). FIX 4.4 has no type for a take-profit limit order; it is "market if touched" with a price.
pub(crate) const fn ord_type(kind: OrderKind) -> u8 {
    match kind {
        OrderKind::Market => b'1',
        OrderKind::Limit | OrderKind::LimitMaker => b'2',
        OrderKind::StopLoss => b'3',
        OrderKind::StopLossLimit => b'4',
        OrderKind::TakeProfit | OrderKind::TakeProfitLimit => b'J',
    }
}

/// TimeInForce (59).
pub const fn time_in_force(time_in_force: TimeInForce) -> u8 {
    match time_in_force {
        TimeInForce::Gtc => b'1',
        TimeInForce::Ioc => b'3',
        TimeInForce::Fok => b'4',
        TimeInForce::Day => b'0',
        TimeInForce::AtOpening => b'2',
        TimeInForce::Gtd => b'6',
        TimeInForce::AtClose => b'7',
    }
}
