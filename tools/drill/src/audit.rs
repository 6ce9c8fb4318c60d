//! The orders that a user's bot placed, read from a node's log.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use certify::text::Millis;
use certify::truth::{Fill, Order, Orders};
use protocol::command::{AccountName, OrderRequest};
use protocol::{
    AccountId, Event, InstrumentId, OrderId, OrderKind, OrderListId, OrderStatus, Records, Side,
};
use store::segment::LogKind;

use node::offline::{Folder, UnconfirmedPolicy};
use node::venue::VenueState;

/// An order as a response names it. After a loss, another order may get the same id, so the id alone is not enough.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OrderIdentity {
    pub(crate) id: u64,
    pub(crate) client_id: String,
}

/// What a log says about a bot.
pub(super) struct BotOrders {
    pub(super) orders: Orders,
    /// The acknowledged orders that it lacks.
    pub(super) missing: BTreeSet<OrderIdentity>,
}

/// Reads the orders of these accounts from the folder of a node that has stopped, or from a copy.
pub(super) fn read_orders(
    data: &Path,
    accounts: &[&str],
    acknowledged: BTreeSet<OrderIdentity>,
) -> Result<BotOrders> {
    // Only committed commands have events, so unconfirmed ones do not matter.
    let folder = Folder::open_with(data, UnconfirmedPolicy::Include)?;
    let state = VenueState::of(&folder.latest()?);
    let id = |name: &&str| Some(state.accounts.get(&AccountName::new(name).ok()?)?.id);
    let mut audit = Audit {
        accounts: accounts.iter().filter_map(id).collect(),
        // Retention may have deleted the events that defined them.
        symbols: state.symbols().map(|(id, symbol)| (id, symbol.as_str().to_owned())).collect(),
        missing: acknowledged,
        ..Audit::default()
    };
    let mut outcome = Ok(());
    folder.scan(LogKind::Events, &mut |frame| {
        if outcome.is_ok() {
            outcome = audit.take(frame.payload);
        }
    })?;
    outcome.map(|()| BotOrders { orders: audit.orders, missing: audit.missing })
}

#[derive(Debug, Default)]
struct Audit {
    /// An order names its account by its place here, because on a user's cluster each run has new accounts.
    accounts: Vec<AccountId>,
    symbols: BTreeMap<InstrumentId, String>,
    orders: Orders,
    missing: BTreeSet<OrderIdentity>,
    /// The log time of the current command.
    time: Millis,
}

impl Audit {
    fn take(&mut self, payload: &[u8]) -> Result<()> {
        for view in Records::new(payload) {
            self.observe(&Event::decode(&view?)?);
        }
        Ok(())
    }

    fn observe(&mut self, event: &Event) {
        match event {
            Event::CommandBegan(began) => self.time = began.stamp.0 / 1_000_000,
            Event::OrderAccepted(it) => self.accept(it.order, &it.request),
            Event::OrderAcceptedWithTerms(it) => {
                self.accept(it.order, &it.request);
                let list = (it.list != OrderListId::NONE).then_some(it.list.0);
                self.orders.entry(it.order.0).and_modify(|order| order.list = list);
            }
            Event::OrderAmended(it) => {
                let time = self.time;
                self.orders
                    .entry(it.order.0)
                    .and_modify(|order| order.amendments.push((time, order.price, it.quantity)));
            }
            Event::OrderClosed(it) => self.set_status(it.order, it.status, true),
            Event::OrderFilled(it) => {
                let (time, trade, cumulative) = (self.time, it.trade.0, it.cumulative_quantity);
                let fill = Fill { time, trade, price: it.price, quantity: it.quantity, cumulative };
                self.orders.entry(it.order.0).and_modify(|order| order.fills.push(fill));
                self.set_status(it.order, it.status, it.status == OrderStatus::Filled);
            }
            _ => {}
        }
    }

    fn accept(&mut self, id: OrderId, request: &OrderRequest) {
        let client_id = request.client_order_id.as_str();
        self.missing.remove(&OrderIdentity { id: id.0, client_id: client_id.to_owned() });
        let Some(place) = self.accounts.iter().position(|id| *id == request.account) else {
            return;
        };
        let is_limit = matches!(request.kind, OrderKind::Limit | OrderKind::LimitMaker);
        let order = Order {
            id: id.0,
            account: place as u64,
            symbol: self.symbols.get(&request.instrument).cloned().unwrap_or_default(),
            client_id: client_id.to_owned(),
            is_buy: request.side == Side::Buy,
            rests: is_limit && request.time_in_force.may_rest(),
            is_stop: matches!(request.kind, OrderKind::StopLoss | OrderKind::StopLossLimit),
            price: request.price,
            quantity: request.quantity,
            accepted: self.time,
            ..Order::default()
        };
        self.orders.insert(id.0, order);
    }

    fn set_status(&mut self, id: OrderId, status: OrderStatus, is_closed: bool) {
        if let Some(order) = self.orders.get_mut(&id.0) {
            status.as_str().clone_into(&mut order.status);
            order.closed = is_closed.then_some(self.time);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::command::{ClientOrderId, OrderRequest};
    use protocol::event::{CommandBegan, OrderAccepted, OrderClosed};
    use protocol::*;

    fn accepted(account: u32, order: u64, name: &str) -> Event {
        let client_order_id = ClientOrderId::new(name).unwrap();
        let request =
            OrderRequest { account: AccountId(account), client_order_id, ..OrderRequest::EMPTY };
        OrderAccepted { order: OrderId(order), execution: ExecutionId(order), request }.into()
    }

    fn identity(id: u64, client_id: &str) -> OrderIdentity {
        OrderIdentity { id, client_id: client_id.to_owned() }
    }

    #[test]
    fn a_lost_order_stays_missing_when_another_order_gets_its_id() {
        let lost = BTreeSet::from([identity(7, "of-the-bot")]);
        let mut audit = Audit { missing: lost.clone(), ..Audit::default() };
        audit.observe(&accepted(2, 7, "probe"));
        assert_eq!(audit.missing, lost);
    }

    #[test]
    fn the_orders_of_runs_with_different_accounts_can_be_compared() {
        let places = |[first, second]: [u32; 2]| {
            let accounts = vec![AccountId(first), AccountId(second)];
            let mut audit = Audit { accounts, ..Audit::default() };
            audit.observe(&accepted(second, 1, "a"));
            audit.observe(&accepted(first, 2, "b"));
            Vec::from_iter(audit.orders.values().map(|order| order.account))
        };
        assert_eq!(places([13, 14]), [1, 0]);
        assert_eq!(places([15, 16]), [1, 0]);
    }

    fn at(ms: u64) -> Event {
        let stamp_ns = ms * 1_000_000;
        let (origin, stamp) = (Envelope::INTERNAL.origin, Stamp(stamp_ns));
        let sequence = Sequence(stamp_ns);
        CommandBegan { sequence, stamp, origin, session: 0, request: 0, kind: 0 }.into()
    }

    #[test]
    fn an_audit_has_the_orders_of_the_bots_accounts_with_their_times() {
        let mut audit = Audit {
            accounts: vec![AccountId(1)],
            missing: BTreeSet::from([identity(1, "a"), identity(2, "a"), identity(5, "c")]),
            ..Audit::default()
        };
        let closed = OrderClosed {
            order: OrderId(1),
            account: AccountId(1),
            instrument: InstrumentId(1),
            execution: ExecutionId(9),
            status: OrderStatus::Canceled,
            reason: CloseReason::Requested,
            cumulative_quantity: Quantity::ZERO,
            cumulative_quote: Amount::ZERO,
            prevented_quantity: Quantity::ZERO,
            cancel_client_order_id: ClientOrderId::EMPTY,
        };
        let events = [
            at(100),
            accepted(1, 1, "a"),
            accepted(2, 2, "a"),
            at(200),
            closed.into(),
            accepted(1, 3, "b"),
            at(300),
            accepted(1, 4, "a"),
        ];
        events.iter().for_each(|event| audit.observe(event));
        let orders =
            audit.orders.values().map(|it| (it.id, &*it.client_id, it.accepted, it.closed));
        let expected = [(1, "a", 100, Some(200)), (3, "b", 200, None), (4, "a", 300, None)];
        assert_eq!(orders.collect::<Vec<_>>(), expected, "the other account is not looked at");
        assert_eq!(audit.missing, BTreeSet::from([identity(5, "c")]));
    }
}
