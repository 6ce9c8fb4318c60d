//! The facts of an execution report, read from a FIX message or derived from the events of a node's log.

use std::collections::HashMap;
use std::fmt;

use fix::{Message, msg_type, tag};
use protocol::command::ClientOrderId;
use protocol::{Event, OrderId, OrderStatus, Price, Quantity};

/// Values of ExecType (150).
pub(super) mod exec_type {
    pub(in crate::fix_check) const NEW: u8 = b'0';
    pub(in crate::fix_check) const CANCELED: u8 = b'4';
    pub(in crate::fix_check) const REPLACED: u8 = b'5';
    pub(in crate::fix_check) const REJECTED: u8 = b'8';
    pub(in crate::fix_check) const EXPIRED: u8 = b'C';
    pub(in crate::fix_check) const RESTATED: u8 = b'D';
    pub(in crate::fix_check) const TRADE: u8 = b'F';
}

/// Returns ExecType as FIX 4.4 has it. In FIX 4.2, that of a fill is the order's status.
pub(super) fn exec_type_of(message: &Message<'_>) -> Option<u8> {
    let is_fix_4_2 = message.get(tag::EXEC_TRANS_TYPE).is_some();
    match message.get(tag::EXEC_TYPE)? {
        b"1" | b"2" if is_fix_4_2 => Some(exec_type::TRADE),
        value => value.first().copied(),
    }
}

/// Returns the beginning of the FIX trader's ClOrdIDs.
pub(super) fn prefix(drill: &str) -> String {
    format!("{drill}-fix-")
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Report {
    pub(super) order: OrderId,
    pub(super) client_order_id: ClientOrderId,
    pub(super) exec_type: u8,
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    pub(super) executed: Quantity,
    /// Zero unless it reports a trade.
    pub(super) fill: (Price, Quantity),
}

impl Report {
    /// Reads a report on an order. Rejections and restatements are none. A missing number is 0.
    pub(super) fn of(message: &Message<'_>) -> Option<Report> {
        let text = |tag| message.text(tag).ok().flatten().unwrap_or("");
        let exec_type = exec_type_of(message).unwrap_or(0);
        if message.msg_type() != msg_type::EXECUTION_REPORT
            || matches!(exec_type, exec_type::REJECTED | exec_type::RESTATED)
        {
            return None;
        }
        let price = |tag| Price::parse(text(tag)).unwrap_or_default();
        let quantity = |tag| Quantity::parse(text(tag)).unwrap_or_default();
        Some(Report {
            order: OrderId(text(tag::ORDER_ID).parse().unwrap_or(0)),
            client_order_id: ClientOrderId::new(text(tag::CL_ORD_ID)).unwrap_or_default(),
            exec_type,
            price: price(tag::PRICE),
            quantity: quantity(tag::ORDER_QTY),
            executed: quantity(tag::CUM_QTY),
            fill: (price(tag::LAST_PX), quantity(tag::LAST_QTY)),
        })
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Report { order, client_order_id, price, quantity, executed, fill, .. } = self;
        let (name, kind) = (client_order_id.as_str().escape_debug(), self.exec_type.escape_ascii());
        write!(f, "37={order} 11={name} 150={kind} 44={price} 38={quantity} 14={executed}")?;
        write!(f, " 31={} 32={}", fill.0, fill.1)
    }
}

/// The reports that the FIX trader must have, according to one log.
#[derive(Debug, Clone, Default)]
pub(crate) struct LoggedReports {
    prefix: String,
    /// The state of each of its orders.
    orders: HashMap<OrderId, Report>,
    pub(super) reports: Vec<Report>,
}

impl LoggedReports {
    pub(crate) fn new(drill: &str) -> LoggedReports {
        LoggedReports { prefix: prefix(drill), ..LoggedReports::default() }
    }

    pub(crate) fn observe(&mut self, event: &Event) {
        match event {
            _ if let Some(it) = event.opened_order()
                && it.request.client_order_id.as_str().starts_with(&self.prefix) =>
            {
                let report = Report {
                    order: it.order,
                    client_order_id: it.request.client_order_id,
                    exec_type: exec_type::NEW,
                    price: it.request.price,
                    quantity: it.request.quantity,
                    executed: Quantity::ZERO,
                    fill: Default::default(),
                };
                self.orders.insert(it.order, report);
                self.reports.push(report);
            }
            Event::OrderRenamed(it) => {
                self.orders
                    .entry(it.order)
                    .and_modify(|order| order.client_order_id = it.client_order_id);
            }
            Event::OrderReplaced(it) => self.report(it.order, exec_type::REPLACED, |order| {
                (order.price, order.quantity) = (it.price, it.quantity);
            }),
            Event::OrderAmended(it) => self.report(it.order, exec_type::REPLACED, |order| {
                (order.client_order_id, order.quantity) = (it.client_order_id, it.quantity);
            }),
            Event::OrderFilled(it) => self.report(it.order, exec_type::TRADE, |order| {
                (order.executed, order.fill) = (it.cumulative_quantity, (it.price, it.quantity));
            }),
            Event::OrderClosed(it) => {
                let is_canceled = it.status == OrderStatus::Canceled;
                let kind = if is_canceled { exec_type::CANCELED } else { exec_type::EXPIRED };
                self.report(it.order, kind, |order| {
                    if !it.cancel_client_order_id.is_empty() {
                        order.client_order_id = it.cancel_client_order_id;
                    }
                });
            }
            _ => {}
        }
    }

    fn report(&mut self, order: OrderId, exec_type: u8, change: impl FnOnce(&mut Report)) {
        let Some(order) = self.orders.get_mut(&order) else { return };
        (order.exec_type, order.fill) = (exec_type, Default::default());
        change(order);
        self.reports.push(*order);
    }
}
