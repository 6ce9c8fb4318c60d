//! The fields of an OrderCancelReplaceRequest that describe its order, besides the price and the quantity.

use accounts::Order;
use protocol::command::{ModifyOrder, ModifyOrderWithDetails, OrderDetails};
use protocol::{OrderKind, Price, Quantity, Side, TimeInForce};

use crate::rejection::Rejection;
use crate::reports::ord_type;

/// A field that is `None` or empty keeps the order's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Modification {
    pub(crate) side: Side,
    pub(crate) kind: OrderKind,
    pub(crate) time_in_force: Option<TimeInForce>,
    pub(crate) details: OrderDetails,
    pub(crate) stop_price: Option<Price>,
    pub(crate) iceberg: Option<Quantity>,
}

/// The values that an order has after the change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChangedDetails {
    stop_price: Price,
    time_in_force: TimeInForce,
    details: OrderDetails,
}

impl ChangedDetails {
    fn of(order: &Order) -> ChangedDetails {
        let Order { stop_price, time_in_force, .. } = *order;
        ChangedDetails { stop_price, time_in_force, details: *order.details() }
    }

    pub fn command(self, plain: ModifyOrder) -> ModifyOrderWithDetails {
        let ChangedDetails { stop_price, time_in_force, details } = self;
        ModifyOrderWithDetails { plain, stop_price, time_in_force, details }
    }
}

impl Modification {
    /// Compares the request with its order, which is `None` if it is unknown. Returns `None` if only the price and the
    /// quantity can differ.
    pub fn check(&self, order: Option<&Order>) -> Result<Option<ChangedDetails>, Rejection> {
        let Some(order) = order else {
            let is_plain = self.stop_price.is_none() && self.iceberg.is_none();
            return if is_plain { Ok(None) } else { Err(Rejection::unknown_order()) };
        };
        self.check_fixed_fields(order)?;
        let old = ChangedDetails::of(order);
        let new = self.applied_to(order);
        let awaits_stop = order.kind.is_contingent() && order.working.is_none();
        if new.stop_price != old.stop_price && !awaits_stop {
            let text = "StopPx (99) can change only while the order waits for its stop price.";
            return Err(Rejection::unsupported(text));
        }
        let lasts = |time: TimeInForce| time.may_rest() && !time.is_for_auction();
        if new.time_in_force != old.time_in_force
            && !(lasts(old.time_in_force) && lasts(new.time_in_force))
        {
            return Err(Rejection::unsupported(
                "TimeInForce (59) can change only among 0, 1 and 6. Cancel the order and send a new one.",
            ));
        }
        // An earlier change of the stop price may still be on its way.
        let states_stop = awaits_stop && self.stop_price.is_some();
        Ok(Some(new).filter(|new| states_stop || *new != old))
    }

    fn check_fixed_fields(&self, order: &Order) -> Result<(), Rejection> {
        let field =
            if self.side != order.side || self.details.short_sale != order.details().short_sale {
                "Side (54)"
            } else if ord_type(self.kind) != ord_type(order.kind) {
                "OrdType (40)"
            } else if self.kind == OrderKind::LimitMaker && order.kind != OrderKind::LimitMaker {
                "ExecInst (18)"
            } else if self.iceberg.is_some_and(|iceberg| iceberg != order.terms.iceberg) {
                "MaxFloor (111)"
            } else {
                return Ok(());
            };
        Err(Rejection::unsupported(format!(
            "{field} cannot change. Cancel the order and send a new one."
        )))
    }

    fn applied_to(&self, order: &Order) -> ChangedDetails {
        let mut new = ChangedDetails::of(order);
        new.stop_price = self.stop_price.unwrap_or(order.stop_price);
        // An order without a limit executes at once anyway, so "immediate" says nothing about how long it waits.
        let says_nothing = |stated: &TimeInForce| !stated.may_rest() && !order.kind.is_limit();
        if let Some(stated) = self.time_in_force.filter(|stated| !says_nothing(stated)) {
            new.time_in_force = stated;
            new.details.expire_date = self.details.expire_date;
        }
        if !self.details.customer_account.is_empty() {
            new.details.customer_account = self.details.customer_account;
        }
        new
    }
}
