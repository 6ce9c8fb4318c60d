//! The execution reports and list statuses that each event causes, independent of their encoding.

use accounts::{Accounts, Order, OrderList};
use gateway_core::facts::FillFacts;
use marketdata::Market;
use protocol::command::ClientOrderId;
use protocol::event::{MatchPrevented, OrderClosed};
use protocol::{Event, ExecutionId, OrderId, OrderStatus, Sequence, Stamp};

pub use crate::executions::{Execution, ListStatus, effective_mode, prevented_part};
use crate::ids::cancel_id;
pub use crate::sbe_orders::expiry_code;

/// A message for the owner of an order or of an order list.
#[derive(Debug, Clone, Copy)]
pub enum Report<'a> {
    Execution(&'a Execution<'a>),
    List(&'a OrderList, ListStatus),
}

/// Turns events into reports. It must see every event of a command, because some reports wait for a later one.
#[derive(Debug, Clone, Copy, Default)]
pub struct Reporter {
    /// A prevented match that is not reported yet.
    deferred: Option<(OrderId, ExecutionId)>,
    /// A trigger that is reported once the order's peg has resolved to a price.
    triggered: Option<(OrderId, ExecutionId)>,
    /// The earlier client order id of the order whose `OrderReplaced` comes next.
    renamed_from: Option<ClientOrderId>,
}

impl Reporter {
    /// Whether this is one of the frequent events that have no report, and that no report waits for.
    #[inline]
    pub const fn ignores(&self, event: &Event) -> bool {
        matches!(event, Event::Trade(_) | Event::CommandAnswered(_)) && self.deferred.is_none()
    }

    /// Publishes the reports of an event of the command `sequence`. The views have already applied it.
    pub fn apply(
        &mut self,
        event: &Event,
        (sequence, stamp): (Sequence, Stamp),
        accounts: &Accounts,
        market: &Market,
        publish: &mut dyn FnMut(Report<'_>),
    ) {
        let mut out = Output { stamp, accounts, publish };
        self.publish_deferred(event, &mut out);
        match event {
            Event::OrderAccepted(it) => out.new_order(it.order, it.execution),
            Event::OrderAcceptedWithTerms(it) => {
                out.new_order(it.order, it.execution);
                let list = accounts.list(it.request.account, it.list);
                out.list(list.filter(|list| list.ends_with(it.order)), ListStatus::Started);
            }
            Event::OrderActivated(it) => out.new_order(it.order, it.execution),
            Event::OrderTriggered(it) => {
                match accounts.order(it.order).is_some_and(Order::is_pegged) {
                    true => self.triggered = Some((it.order, it.execution)),
                    false => out.new_order(it.order, it.execution),
                }
            }
            Event::OrderPegged(it) => {
                let of_it = self.triggered.take().filter(|(order, _)| *order == it.order);
                of_it.into_iter().for_each(|(order, execution)| out.new_order(order, execution));
            }
            Event::OrderFilled(it) => {
                let Some(plain) = out.plain(it.order, it.execution, "TRADE") else { return };
                out.send(&Execution { fill: Some(&FillFacts::of(it, market)), ..plain });
            }
            Event::OrderAmended(it) => {
                let Some(plain) = out.plain(it.order, it.execution, "REPLACED") else { return };
                let original_client_order_id = &it.client_order_id_before;
                out.send(&Execution { original_client_order_id, ..plain });
                let has_new_id = it.client_order_id != it.client_order_id_before;
                let list = accounts.list_of(plain.order);
                out.list(list.filter(|list| has_new_id && !list.is_done), ListStatus::Updated);
            }
            Event::OrderRenamed(it) => self.renamed_from = Some(it.client_order_id_before),
            Event::OrderReplaced(it) => {
                let before = self.renamed_from.take();
                let Some(plain) = out.plain(it.order, it.execution, "REPLACED") else { return };
                let original_client_order_id = before.as_ref().unwrap_or(plain.client_order_id);
                out.send(&Execution { original_client_order_id, ..plain });
            }
            Event::ReplacementRejected(it) => {
                out.send(&plain(&Order::rejected(it, stamp), ExecutionId(0), "REJECTED", stamp));
            }
            Event::OrderListDone(it) => {
                out.list(accounts.list(it.account, it.list), ListStatus::Done);
            }
            Event::OrderClosed(it) => out.closed(it, sequence),
            Event::MatchPrevented(it) => self.match_prevented(it, &mut out),
            _ => {}
        }
    }

    fn match_prevented(&mut self, it: &MatchPrevented, out: &mut Output<'_>) {
        let sides = [
            (it.taker_order, it.taker_execution, it.taker_prevented),
            (it.maker_order, it.maker_execution, it.maker_prevented),
        ];
        for (order, execution, prevented) in sides {
            let Some(of) = out.accounts.order(order).filter(|_| !prevented.is_zero()) else {
                continue;
            };
            // A prevented match that closes the order is published with the closing, in one report.
            match of.quote_quantity.is_zero() {
                true if of.is_used_up() => {}
                true => out.prevented(order, execution),
                // It is not known yet whether this closes the order.
                false => self.deferred = Some((order, execution)),
            }
        }
    }

    /// Publishes the deferred prevented match of an order by quote quantity, if the order continues. If the
    /// order closes instead, the report of its closing includes the match.
    fn publish_deferred(&mut self, event: &Event, out: &mut Output<'_>) {
        let Some((order, execution)) = self.deferred else { return };
        match event {
            Event::OrderClosed(it) if it.order == order => self.deferred = None,
            Event::MatchPrevented(_) | Event::Trade(_) | Event::CommandAnswered(_) => {
                self.deferred = None;
                out.prevented(order, execution);
            }
            _ => {}
        }
    }
}

/// The destination of one event's reports.
struct Output<'a> {
    stamp: Stamp,
    accounts: &'a Accounts,
    publish: &'a mut dyn FnMut(Report<'_>),
}

impl<'a> Output<'a> {
    fn plain(
        &self,
        id: OrderId,
        execution: ExecutionId,
        kind: &'static str,
    ) -> Option<Execution<'a>> {
        Some(plain(self.accounts.order(id)?, execution, kind, self.stamp))
    }

    fn send(&mut self, execution: &Execution<'_>) {
        (self.publish)(Report::Execution(execution));
    }

    fn list(&mut self, list: Option<&OrderList>, status: ListStatus) {
        list.into_iter().for_each(|list| (self.publish)(Report::List(list, status)));
    }

    fn new_order(&mut self, order: OrderId, execution: ExecutionId) {
        self.plain(order, execution, "NEW").iter().for_each(|plain| self.send(plain));
    }

    fn prevented(&mut self, order: OrderId, execution: ExecutionId) {
        let Some(plain) = self.plain(order, execution, "TRADE_PREVENTION") else { return };
        self.send(&Execution { prevention: plain.order.prevention.as_deref(), ..plain });
    }

    fn closed(&mut self, closed: &OrderClosed, sequence: Sequence) {
        let Some(plain) = self.plain(closed.order, closed.execution, "EXPIRED") else { return };
        let order = plain.order;
        match closed.status {
            OrderStatus::Canceled => self.send(&Execution {
                kind: "CANCELED",
                client_order_id: &cancel_id(closed, sequence),
                original_client_order_id: &order.client_order_id,
                ..plain
            }),
            OrderStatus::ExpiredInMatch => {
                let prevention = order.prevention.as_deref();
                let execution = prevention.map_or(closed.execution, |it| {
                    let is_maker = it.maker_order == order.id;
                    if is_maker { it.maker_execution } else { it.taker_execution }
                });
                self.send(&Execution { kind: "TRADE_PREVENTION", prevention, execution, ..plain });
            }
            OrderStatus::Rejected => self.send(&Execution { kind: "REJECTED", ..plain }),
            _ => self.send(&plain),
        }
    }
}

/// Returns a report without a fill, a prevented match or a second client order id.
fn plain<'a>(
    order: &'a Order,
    execution: ExecutionId,
    kind: &'static str,
    stamp: Stamp,
) -> Execution<'a> {
    Execution {
        order,
        execution,
        kind,
        client_order_id: &order.client_order_id,
        original_client_order_id: &ClientOrderId::EMPTY,
        fill: None,
        prevention: None,
        stamp,
    }
}
