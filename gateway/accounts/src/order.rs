//! The state of one order of an account, built from its events.

use protocol::command::{ClientOrderId, OrderDetails, OrderRequest, OrderTerms};
use protocol::event::{
    MatchPrevented, OrderAcceptedWithTerms, OrderActivated, OrderAmended, OrderClosed,
    OrderDetailsChanged, OrderFilled, OrderReplaced,
};
use protocol::futures::{ContractOptions, ContractTerms, OrderSource};
use protocol::{
    AccountId, Amount, CloseReason, InstrumentId, OrderId, OrderKind, OrderListId, OrderStatus,
    PegPrice, Price, Quantity, QuantityUnit, RejectReason, Side, Stamp, StpMode, TimeInForce,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    pub id: OrderId,
    pub account: AccountId,
    pub instrument: InstrumentId,
    pub client_order_id: ClientOrderId,
    pub side: Side,
    pub kind: OrderKind,
    pub time_in_force: TimeInForce,
    pub stp_mode: StpMode,
    pub status: OrderStatus,
    pub price: Price,
    pub stop_price: Price,
    /// In the base asset. For an order by quote quantity it is what was executed or prevented. It is 0 for a
    /// pending order that the working order pays for (OPO), until it is activated.
    pub quantity: Quantity,
    /// In the quote asset; 0 for an order by base quantity.
    pub quote_quantity: Quantity,
    pub executed: Quantity,
    pub executed_quote: Amount,
    pub prevented: Quantity,
    /// The latest match that self-trade prevention stopped.
    pub prevention: Option<Box<MatchPrevented>>,
    pub strategy_id: i64,
    pub strategy_type: u32,
    pub created: Stamp,
    pub updated: Stamp,
    /// When it began to trade or rest. `None` while it waits for its trigger, its working order or the close.
    pub working: Option<Stamp>,
    pub close_reason: Option<CloseReason>,
    pub terms: OrderTerms,
    /// The price that its peg resolved to; 0 if it is not pegged or not resolved yet.
    pub pegged_price: Price,
    /// When a trailing stop began to track the price.
    pub trailing: Option<Stamp>,
    /// `NONE` if it is in no list.
    pub list: OrderListId,
    /// The reason why it could not be activated.
    pub refusal: Option<RejectReason>,
    /// `None` for a spot order.
    pub contract: Option<ContractTerms>,
    /// Set if an order on a contract has any.
    pub options: Option<Box<ContractOptions>>,
    /// Set if a spot order has any.
    pub details: Option<Box<OrderDetails>>,
}

impl Order {
    /// Creates a newly accepted order.
    pub fn of(id: OrderId, request: &OrderRequest, stamp: Stamp) -> Order {
        let (quantity, quote_quantity) = match request.quantity_unit {
            QuantityUnit::Base => (request.quantity, Quantity::ZERO),
            QuantityUnit::Quote => (Quantity::ZERO, request.quantity),
        };
        Order {
            id,
            account: request.account,
            instrument: request.instrument,
            client_order_id: request.client_order_id,
            side: request.side,
            kind: request.kind,
            time_in_force: request.time_in_force,
            stp_mode: request.stp_mode,
            status: OrderStatus::New,
            price: request.price,
            stop_price: request.stop_price,
            quantity,
            quote_quantity,
            executed: Quantity::ZERO,
            executed_quote: Amount::ZERO,
            prevented: Quantity::ZERO,
            prevention: None,
            strategy_id: request.strategy_id,
            strategy_type: request.strategy_type,
            created: stamp,
            updated: stamp,
            working: (!request.kind.is_contingent()
                && request.time_in_force != TimeInForce::AtClose)
                .then_some(stamp),
            close_reason: None,
            terms: OrderTerms::NONE,
            pegged_price: Price::ZERO,
            trailing: None,
            list: OrderListId::NONE,
            refusal: None,
            contract: None,
            options: None,
            details: None,
        }
    }

    /// Creates the new order of a cancel-replace that was rejected. It has no id, and is not kept.
    pub fn rejected(event: &protocol::event::ReplacementRejected, stamp: Stamp) -> Order {
        Order {
            status: OrderStatus::Rejected,
            refusal: Some(event.reason),
            terms: event.terms,
            working: None,
            ..Order::of(OrderId::NONE, &event.request, stamp)
        }
    }

    /// Like [`Order::of`], for an order that has order options or belongs to a list.
    pub fn with_terms(event: &OrderAcceptedWithTerms, stamp: Stamp) -> Order {
        let mut order = Order {
            terms: event.terms,
            pegged_price: event.pegged_price,
            list: event.list,
            ..Order::of(event.order, &event.request, stamp)
        };
        match event.is_pending {
            true => {
                order.status = OrderStatus::PendingNew;
                order.working = None;
            }
            false => order.begin_trailing(stamp),
        }
        order
    }

    /// Without a stop price a trailing stop follows the price at once (trailing-stop-faq.md).
    fn begin_trailing(&mut self, stamp: Stamp) {
        if self.is_trailing() && self.stop_price.is_zero() {
            self.trailing = Some(stamp);
        }
    }

    /// Records that its stop price was reached, so it is working now.
    pub fn trigger(&mut self, stamp: Stamp) {
        self.working = Some(stamp);
        self.updated = stamp;
    }

    pub fn fill(&mut self, event: &OrderFilled, stamp: Stamp) {
        self.executed = event.cumulative_quantity;
        self.executed_quote = event.cumulative_quote;
        self.status = event.status;
        self.updated = stamp;
    }

    pub fn amend(&mut self, event: &OrderAmended, stamp: Stamp) {
        self.quantity = event.quantity;
        self.client_order_id = event.client_order_id;
        self.updated = stamp;
    }

    /// Records a match that self-trade prevention stopped, with this order on one side.
    pub fn prevent(&mut self, event: &MatchPrevented, stamp: Stamp) {
        let (prevented, total) = match event.maker_order == self.id {
            true => (event.maker_prevented, event.maker_prevented_total),
            false => (event.taker_prevented, event.taker_prevented_total),
        };
        self.prevented = total;
        if !prevented.is_zero() {
            self.prevention = Some(Box::new(*event));
        }
        self.updated = stamp;
    }

    pub fn activate(&mut self, event: &OrderActivated, stamp: Stamp) {
        self.status = OrderStatus::New;
        self.quantity = event.quantity;
        self.pegged_price = event.pegged_price;
        self.updated = stamp;
        self.working = (!self.kind.is_contingent()).then_some(stamp);
        self.begin_trailing(stamp);
    }

    pub fn replace(&mut self, event: &OrderReplaced, stamp: Stamp) {
        self.price = event.price;
        self.quantity = event.quantity;
        if self.contract.is_some() {
            self.working = Some(stamp);
        }
        self.updated = stamp;
    }

    pub fn change_details(&mut self, event: &OrderDetailsChanged) {
        self.stop_price = event.stop_price;
        self.time_in_force = event.time_in_force;
        if event.details != *self.details() {
            self.details = Some(Box::new(event.details));
        }
    }

    pub fn close(&mut self, event: &OrderClosed, stamp: Stamp) {
        self.status = event.status;
        self.close_reason = Some(event.reason);
        self.executed = event.cumulative_quantity;
        self.executed_quote = event.cumulative_quote;
        self.prevented = event.prevented_quantity;
        self.updated = stamp;
    }

    pub const fn has_fills(&self) -> bool {
        !self.executed.is_zero()
    }

    /// Pending orders of a list are open, too.
    pub const fn is_open(&self) -> bool {
        matches!(
            self.status,
            OrderStatus::New | OrderStatus::PartiallyFilled | OrderStatus::PendingNew
        )
    }

    /// On the book, or trading at this moment.
    pub const fn is_working(&self) -> bool {
        self.is_open() && self.working.is_some()
    }

    pub fn is_liquidation(&self) -> bool {
        self.contract.is_some_and(|terms| terms.source == OrderSource::Liquidation)
    }

    pub fn is_deleveraging(&self) -> bool {
        self.contract.is_some_and(|terms| terms.source == OrderSource::Deleveraging)
    }

    pub fn contract_options(&self) -> ContractOptions {
        self.options.as_deref().copied().unwrap_or(ContractOptions::NONE)
    }

    pub fn details(&self) -> &OrderDetails {
        self.details.as_deref().unwrap_or(&OrderDetails::NONE)
    }

    pub const fn is_trailing(&self) -> bool {
        self.terms.trailing_delta > 0
    }

    pub const fn is_pegged(&self) -> bool {
        !matches!(self.terms.peg, PegPrice::None)
    }

    pub fn is_of_list(&self) -> bool {
        self.list != OrderListId::NONE
    }

    /// Whether its quantity is still unknown, because it depends on what its working order receives.
    pub const fn has_no_quantity(&self) -> bool {
        matches!(self.status, OrderStatus::PendingNew) && self.quantity.is_zero()
    }

    /// Returns the quantity to report. For an order by quote quantity that is the resulting base quantity.
    pub const fn shown_quantity(&self) -> Quantity {
        match self.quote_quantity.is_zero() {
            true => self.quantity,
            false => Quantity(self.executed.0.saturating_add(self.prevented.0)),
        }
    }

    /// Whether this prevented match closes the order. For an order by quote quantity only its closing event
    /// shows that.
    pub const fn is_used_up(&self) -> bool {
        self.quote_quantity.is_zero()
            && self.executed.0.saturating_add(self.prevented.0) >= self.quantity.0
    }
}
