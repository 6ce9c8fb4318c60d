//! The two encodings of a closed order in the history files.

use history_files::Row;
use protocol::command::{ClientOrderId, OrderRequest, OrderTerms};
use protocol::event::MatchPrevented;
use protocol::futures::{ContractOptions, ContractTerms};
use protocol::plain::Plain;
use protocol::{
    AccountId, Amount, CloseReason, InstrumentId, OrderId, OrderKind, OrderStatus, Price, Quantity,
    Record, Side, Stamp, StpMode, TimeInForce,
};

use crate::order::Order;
use crate::snapshot::{OrderState, order_of, order_state};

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
            ..Order::of(id, &request, self.created)
        }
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
