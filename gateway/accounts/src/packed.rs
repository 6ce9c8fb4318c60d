//! The compact form of a closed spot order that has no special features. Nearly all of the history has it.

use protocol::command::{ClientOrderId, OrderRequest};
use protocol::{
    AccountId, Amount, CloseReason, InstrumentId, OrderId, OrderKind, OrderStatus, Price, Quantity,
    Side, Stamp, StpMode, TimeInForce,
};

use crate::order::Order;

/// The fields in which such orders differ, without the id and the owner.
#[derive(Debug, Clone)]
pub(crate) struct PackedOrder {
    client_order_id: ClientOrderId,
    side: Side,
    kind: OrderKind,
    time_in_force: TimeInForce,
    stp_mode: StpMode,
    status: OrderStatus,
    close_reason: Option<CloseReason>,
    price: Price,
    quantity: Quantity,
    executed: Quantity,
    executed_quote: u64,
    pub(crate) created: Stamp,
    pub(crate) updated: Stamp,
}

impl PackedOrder {
    /// Returns `None` if packing would lose anything.
    pub(crate) fn of(order: &Order) -> Option<PackedOrder> {
        let packed = PackedOrder {
            client_order_id: order.client_order_id,
            side: order.side,
            kind: order.kind,
            time_in_force: order.time_in_force,
            stp_mode: order.stp_mode,
            status: order.status,
            close_reason: order.close_reason,
            price: order.price,
            quantity: order.quantity,
            executed: order.executed,
            executed_quote: order.executed_quote.0.try_into().ok()?,
            created: order.created,
            updated: order.updated,
        };
        (packed.unpack(order.id, (order.account, order.instrument)) == *order).then_some(packed)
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
            close_reason: self.close_reason,
            executed: self.executed,
            executed_quote: Amount(self.executed_quote.into()),
            updated: self.updated,
            ..Order::of(id, &request, self.created)
        }
    }
}
