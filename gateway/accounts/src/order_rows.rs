//! The stored encodings of an order: a short one for plain closed orders, a complete one, and one that adds details.

use history_files::Row;
use protocol::command::{ClientOrderId, OrderDetails, OrderRequest, OrderTerms};
use protocol::event::MatchPrevented;
use protocol::futures::{ContractOptions, ContractTerms};
use protocol::plain::Plain;
use protocol::{
    AccountId, Amount, CloseReason, InstrumentId, OrderId, OrderKind, OrderListId, OrderStatus,
    Price, Quantity, Record, RejectReason, Side, Stamp, StpMode, TimeInForce,
};

use crate::order::Order;

part! {
    /// A spot order without special features, which nearly all are. It lacks the id and the owner.
    pub struct PackedOrder {
        pub client_order_id: ClientOrderId,
        pub side: Side,
        pub kind: OrderKind,
        pub time_in_force: TimeInForce,
        pub stp_mode: StpMode,
        pub status: OrderStatus,
        pub has_close_reason: bool,
        pub close_reason: CloseReason,
        pub price: Price,
        pub quantity: Quantity,
        pub executed: Quantity,
        pub executed_quote: u64,
        pub created: Stamp,
        pub updated: Stamp,
    }
}

impl Row for PackedOrder {
    const LENGTH: usize = size_of::<rkyv::Archived<PackedOrder>>();
}

impl PackedOrder {
    /// Returns `None` if packing would lose anything.
    #[inline]
    pub(crate) fn of(order: &Order) -> Option<PackedOrder> {
        // Every field is named, so that a new one cannot be forgotten here.
        let &Order {
            id: _,
            account: _,
            instrument: _,
            client_order_id,
            side,
            kind,
            time_in_force,
            stp_mode,
            status,
            price,
            stop_price: Price::ZERO,
            quantity,
            quote_quantity: Quantity::ZERO,
            executed,
            executed_quote,
            prevented: Quantity::ZERO,
            prevention: None,
            strategy_id: 0,
            strategy_type: 0,
            created,
            updated,
            working: Some(working),
            close_reason,
            terms: OrderTerms::NONE,
            pegged_price: Price::ZERO,
            trailing: None,
            list: protocol::OrderListId::NONE,
            refusal: None,
            contract: None,
            options: None,
            details: None,
        } = order
        else {
            return None;
        };
        if working != created || kind.is_contingent() {
            return None;
        }
        Some(PackedOrder {
            client_order_id,
            side,
            kind,
            time_in_force,
            stp_mode,
            status,
            has_close_reason: close_reason.is_some(),
            close_reason: close_reason.unwrap_or(CloseReason::ALL[0]),
            price,
            quantity,
            executed,
            executed_quote: executed_quote.0.try_into().ok()?,
            created,
            updated,
        })
    }

    #[inline]
    pub(crate) fn unpack(
        &self,
        id: OrderId,
        (account, instrument): (AccountId, InstrumentId),
    ) -> Order {
        let request = OrderRequest {
            account,
            instrument,
            client_order_id: self.client_order_id,
            side: self.side,
            kind: self.kind,
            time_in_force: self.time_in_force,
            stp_mode: self.stp_mode,
            price: self.price,
            quantity: self.quantity,
            ..OrderRequest::EMPTY
        };
        Order {
            status: self.status,
            close_reason: self.has_close_reason.then_some(self.close_reason),
            executed: self.executed,
            executed_quote: Amount(self.executed_quote.into()),
            updated: self.updated,
            working: Some(self.created),
            ..Order::of(id, &request, self.created)
        }
    }
}

record! { 0x0393, length 201,
    /// Up to version 0.4, closed orders followed the open ones, in the order of closing. A missing stamp is saved as
    /// the greatest possible value.
    pub struct OrderState {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub client_order_id: ClientOrderId,
        /// Whether it is the latest order with this client order id.
        pub is_named: bool,
        pub side: Side,
        pub kind: OrderKind,
        pub time_in_force: TimeInForce,
        pub stp_mode: StpMode,
        pub status: OrderStatus,
        pub price: Price,
        pub stop_price: Price,
        pub quantity: Quantity,
        pub quote_quantity: Quantity,
        pub executed: Quantity,
        pub executed_quote: Amount,
        pub prevented: Quantity,
        pub strategy_id: i64,
        pub strategy_type: u32,
        pub created: Stamp,
        pub updated: Stamp,
        pub working: Stamp,
        pub has_close_reason: bool,
        pub close_reason: CloseReason,
        pub terms: OrderTerms,
        pub pegged_price: Price,
        pub trailing: Stamp,
        pub list: OrderListId,
        pub has_refusal: bool,
        pub refusal: RejectReason,
    }
}

pub(crate) fn order_state(order: &Order) -> OrderState {
    OrderState {
        order: order.id,
        account: order.account,
        instrument: order.instrument,
        client_order_id: order.client_order_id,
        is_named: true,
        side: order.side,
        kind: order.kind,
        time_in_force: order.time_in_force,
        stp_mode: order.stp_mode,
        status: order.status,
        price: order.price,
        stop_price: order.stop_price,
        quantity: order.quantity,
        quote_quantity: order.quote_quantity,
        executed: order.executed,
        executed_quote: order.executed_quote,
        prevented: order.prevented,
        strategy_id: order.strategy_id,
        strategy_type: order.strategy_type,
        created: order.created,
        updated: order.updated,
        working: order.working.unwrap_or(Stamp::NEVER),
        has_close_reason: order.close_reason.is_some(),
        close_reason: order.close_reason.unwrap_or(CloseReason::ALL[0]),
        terms: order.terms,
        pegged_price: order.pegged_price,
        trailing: order.trailing.unwrap_or(Stamp::NEVER),
        list: order.list,
        has_refusal: order.refusal.is_some(),
        refusal: order.refusal.unwrap_or(RejectReason::ALL[0]),
    }
}

pub(crate) fn order_of(state: &OrderState) -> Order {
    let stamp = |stamp: Stamp| (stamp != Stamp::NEVER).then_some(stamp);
    Order {
        id: state.order,
        account: state.account,
        instrument: state.instrument,
        client_order_id: state.client_order_id,
        side: state.side,
        kind: state.kind,
        time_in_force: state.time_in_force,
        stp_mode: state.stp_mode,
        status: state.status,
        price: state.price,
        stop_price: state.stop_price,
        quantity: state.quantity,
        quote_quantity: state.quote_quantity,
        executed: state.executed,
        executed_quote: state.executed_quote,
        prevented: state.prevented,
        prevention: None,
        strategy_id: state.strategy_id,
        strategy_type: state.strategy_type,
        created: state.created,
        updated: state.updated,
        working: stamp(state.working),
        close_reason: state.has_close_reason.then_some(state.close_reason),
        terms: state.terms,
        pegged_price: state.pegged_price,
        trailing: stamp(state.trailing),
        list: state.list,
        refusal: state.has_refusal.then_some(state.refusal),
        contract: None,
        options: None,
        details: None,
    }
}

/// The lengths of an order's optional parts, each with a byte that says whether it is there.
const TERMS_LENGTH: usize = 1 + size_of::<rkyv::Archived<ContractTerms>>();
const OPTIONS_LENGTH: usize = 1 + size_of::<rkyv::Archived<ContractOptions>>();
const PREVENTION_LENGTH: usize = 1 + MatchPrevented::LENGTH;

impl Row for Order {
    const LENGTH: usize = OrderState::LENGTH + TERMS_LENGTH + OPTIONS_LENGTH + PREVENTION_LENGTH;
}

impl Plain for Order {
    fn put(&self, out: &mut [u8]) {
        let (state, out) = out.split_at_mut(OrderState::LENGTH);
        let (terms, out) = out.split_at_mut(TERMS_LENGTH);
        let (options, prevention) = out.split_at_mut(OPTIONS_LENGTH);
        order_state(self).put(state);
        put_optional(self.contract.as_ref(), terms);
        put_optional(self.options.as_deref(), options);
        put_optional(self.prevention.as_deref(), prevention);
    }

    fn get(bytes: &[u8]) -> Option<Order> {
        let (state, bytes) = bytes.split_at_checked(OrderState::LENGTH)?;
        let (terms, bytes) = bytes.split_at_checked(TERMS_LENGTH)?;
        let (options, prevention) = bytes.split_at_checked(OPTIONS_LENGTH)?;
        Some(Order {
            contract: get_optional(terms),
            options: get_optional(options).map(Box::new),
            prevention: get_optional(prevention).map(Box::new),
            ..order_of(&OrderState::get(state)?)
        })
    }
}

/// The row of [`Order`] has a released length, and no room for the details.
#[derive(Debug, Clone)]
pub(crate) struct DetailedOrder(pub(crate) Order);

impl Row for DetailedOrder {
    const LENGTH: usize = Order::LENGTH + size_of::<rkyv::Archived<OrderDetails>>();
}

impl Plain for DetailedOrder {
    fn put(&self, out: &mut [u8]) {
        let (order, details) = out.split_at_mut(Order::LENGTH);
        self.0.put(order);
        self.0.details().put(details);
    }

    fn get(bytes: &[u8]) -> Option<DetailedOrder> {
        let (order, details) = bytes.split_at_checked(Order::LENGTH)?;
        let details = Some(Box::new(OrderDetails::get(details)?));
        Some(DetailedOrder(Order { details, ..Order::get(order)? }))
    }
}

fn put_optional(value: Option<&impl Plain>, out: &mut [u8]) {
    out.fill(0);
    if let Some(value) = value {
        out[0] = 1;
        value.put(&mut out[1..]);
    }
}

fn get_optional<T: Plain>(bytes: &[u8]) -> Option<T> {
    T::get(bytes.strip_prefix(&[1])?)
}
