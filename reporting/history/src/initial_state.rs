//! The initial state of the tables when the start of the log has been removed.

use accounts::{Order, OrderList};
use protocol::event::{CommandBegan, OrderListAccepted};
use protocol::futures::{PositionCause, PositionChanged};
use protocol::{AccountId, Amount, AssetId, Event, OrderId, Origin, Sequence, Stamp};
use store::reader::Cursor;

use crate::buffer::TableBuffer;
use crate::rows::{CommandPosition, List};

/// The state of an exchange after a command.
#[derive(Debug)]
pub struct InitialState {
    pub cursor: Cursor,
    pub stamp: Stamp,
    /// The events that define assets, instruments, accounts, balances, positions and algo orders.
    pub events: Vec<Event>,
    /// The exchange's own balances, which no event reports.
    pub exchange: Vec<(AssetId, Amount)>,
    /// The open orders and order lists.
    pub orders: Vec<Order>,
    pub lists: Vec<OrderList>,
}

impl InitialState {
    pub(crate) fn fold_into(self, draft: &mut TableBuffer) {
        let InitialState { cursor, stamp, events, exchange, orders, lists } = self;
        let command = CommandBegan {
            sequence: Sequence(cursor.sequence),
            stamp,
            origin: Origin::default(),
            session: 0,
            request: 0,
            kind: 0,
        };
        draft.fold(&command.into(), &command);
        for event in &events {
            match event {
                // A position that is there at the start has moved no balance.
                Event::PositionChanged(it) => {
                    let it = PositionChanged { cause: PositionCause::Operator, ..*it };
                    let at = CommandPosition { sequence: command.sequence, stamp };
                    draft.futures.fold(&it.into(), at);
                }
                // The open orders have their terms.
                Event::ContractTermsSet(_) => {}
                _ => draft.fold(event, &command),
            }
        }
        for (asset, amount) in exchange {
            draft.open_exchange(asset, amount, &command);
        }
        for order in orders {
            draft.orders.put(order.id, order);
        }
        for list in lists {
            draft.lists.put(list.id, list_of(&list));
        }
    }
}

fn list_of(list: &OrderList) -> List {
    let mut orders = [OrderId::NONE; protocol::command::LISTED_ORDERS_MAX];
    for (order, leg) in orders.iter_mut().zip(list.legs()) {
        *order = leg.order;
    }
    let event = OrderListAccepted {
        list: list.id,
        account: list.account,
        instrument: list.instrument,
        kind: list.kind,
        list_client_order_id: list.client_order_id,
        orders,
    };
    List { event, is_done: list.is_done, created: list.updated, updated: list.updated }
}

impl TableBuffer {
    fn open_exchange(&mut self, asset: AssetId, amount: Amount, command: &CommandBegan) {
        let account = AccountId::VENUE;
        let event =
            protocol::event::BalanceChanged { account, asset, free: amount, locked: Amount::ZERO };
        self.fold(&event.into(), command);
    }
}
