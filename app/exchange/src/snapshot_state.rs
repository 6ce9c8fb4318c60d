//! The exchange's state in a snapshot, converted to the form that its events would have produced.

use accounts::{Order, OrderList};
use anyhow::{Context, Result};
use engine::{Engine, Level, OpenOrder};
use itch::Translator;
use marketdata::orders::{OrderBooks, RestoredOrder};
use node::offline::{Folder, load};
use node::venue::VenueState;
use protocol::event::{BalanceChanged, BookChanged, OrderAcceptedWithTerms, OrderListAccepted};
use protocol::instrument::Symbol;
use protocol::{
    Event, ExecutionId, InstrumentId, LevelQuantity, OrderStatus, Quantity, Side, Stamp,
};
use store::SnapshotFacts;

/// The oldest snapshot at or after `wanted`, else the newest one that the log reaches.
pub(crate) fn snapshot(
    folder: &Folder,
    wanted: u64,
    begins_at: u64,
) -> Result<Option<(SnapshotFacts, Engine)>> {
    let mut newest = None;
    for sequence in folder.snapshots.list()? {
        // A damaged snapshot is skipped: `outcry verify` reports it.
        let Ok((facts, bytes)) = folder.snapshots.read(sequence) else { continue };
        if facts.events_position < begins_at {
            continue;
        }
        let is_late_enough = facts.events_position >= wanted;
        newest = Some((facts, bytes));
        if is_late_enough {
            break;
        }
    }
    newest.map(|(facts, bytes)| Ok((facts, load(&facts, &bytes)?))).transpose()
}

/// Returns the oldest snapshot that an event log which begins at `begins_at` continues, or `None` if the log is
/// complete.
pub(crate) fn oldest_snapshot(
    folder: &Folder,
    begins_at: u64,
) -> Result<Option<(SnapshotFacts, Engine)>> {
    if begins_at == 0 {
        return Ok(None);
    }
    snapshot(folder, begins_at, begins_at)?
        .with_context(|| no_snapshot_reaches(begins_at))
        .map(Some)
}

pub(crate) fn no_snapshot_reaches(begins_at: u64) -> String {
    format!(
        "the event log begins at position {begins_at} and no snapshot reaches it: \
         `outcry verify` says what is there"
    )
}

/// The open orders and order lists in an engine's state.
pub(crate) struct OpenOrderSet {
    pub(crate) orders: Vec<Order>,
    pub(crate) lists: Vec<OrderList>,
}

/// The open orders and lists, as the events would have produced them.
pub(crate) fn open_orders(engine: &Engine) -> OpenOrderSet {
    let open = engine.open_orders();
    let list = |list: OrderListAccepted| {
        // All orders of a list are placed at once.
        let placed = open.iter().find(|open| open.list == list.list);
        OrderList::of(&list, placed.map_or(engine.now(), |open| open.placed))
    };
    let lists = engine.open_order_lists().into_iter().map(list).collect();
    OpenOrderSet { orders: open.iter().map(order).collect(), lists }
}

/// An open order, as its events would have produced it.
fn order(open: &OpenOrder) -> Order {
    let accepted = OrderAcceptedWithTerms {
        order: open.order,
        execution: ExecutionId::default(),
        request: open.request,
        terms: open.terms,
        pegged_price: open.pegged_price,
        list: open.list,
        is_pending: open.is_pending,
    };
    let mut order = Order::with_terms(&accepted, open.placed);
    (order.updated, order.contract) = (open.updated, open.contract);
    order.quantity = Quantity(open.remaining.0 + open.executed.0 + open.prevented.0);
    (order.executed, order.executed_quote) = (open.executed, open.executed_quote);
    order.prevented = open.prevented;
    order.details = open.details.map(Box::new);
    // A working trailing order was triggered, so it has trailed the price.
    if open.is_trailing || (order.is_trailing() && !open.is_waiting) {
        // Older snapshots do not record when trailing began.
        let since = if open.trailing == Stamp(0) { open.working } else { open.trailing };
        order.trailing = Some(since);
    }
    order.working = (!open.is_waiting).then_some(open.working);
    if !open.executed.is_zero() {
        order.status = OrderStatus::PartiallyFilled;
    }
    order
}

/// The venue, the balances, the loans and the positions.
pub(crate) fn describe(engine: &Engine, state: &VenueState) -> Vec<Event> {
    let mut events = Vec::new();
    engine.describe(&mut events);
    let assets = state.assets();
    for account in state.accounts.values().map(|it| it.id) {
        for asset in assets.clone() {
            let (free, locked) = engine.balance(account, asset);
            if !free.is_zero() || !locked.is_zero() {
                events.push(BalanceChanged { account, asset, free, locked }.into());
            }
        }
    }
    engine.describe_loans(&mut events);
    engine.describe_positions(&mut events);
    events
}

/// Adds the price levels of a symbol, if the engine has it.
pub(crate) fn add_levels(engine: &Engine, symbol: &Symbol, events: &mut Vec<Event>) {
    let Some(instrument) = engine.instrument_named(symbol) else { return };
    let Some(book) = engine.order_book(instrument) else { return };
    let update = book.last_update();
    for side in [Side::Buy, Side::Sell] {
        for Level { price, quantity, orders } in book.levels(side) {
            let quantity = LevelQuantity::new(quantity);
            events.push(BookChanged { instrument, update, side, price, quantity, orders }.into());
        }
    }
}

/// The order-by-order books. Every displayed order has its order id, even if it had got another one.
pub fn order_books(engine: &Engine) -> OrderBooks {
    let mut venue = Vec::new();
    engine.describe(&mut venue);
    let books = (1..).map(InstrumentId).map_while(|id| Some((id, engine.order_book(id)?)));
    let collecting: Vec<_> =
        books.clone().filter(|it| it.1.is_collecting()).map(|it| it.0).collect();
    let open = engine.open_orders();
    let resting =
        books.flat_map(|(_, book)| Side::ALL.iter().flat_map(move |side| book.resting(*side)));
    let resting = resting.filter_map(|(id, shown)| {
        let at = open.binary_search_by_key(&id, |it| it.order).ok()?;
        Some(restored(&open[at], Some(shown)))
    });
    let may_rest =
        |it: &&OpenOrder| it.request.kind.is_limit() && it.request.time_in_force.may_rest();
    let waiting =
        open.iter().filter(|it| it.is_waiting).filter(may_rest).map(|it| restored(it, None));
    OrderBooks::restore(engine.last_sequence(), &venue, &collecting, resting.chain(waiting))
}

fn restored(open: &OpenOrder, shown: Option<Quantity>) -> RestoredOrder {
    RestoredOrder {
        order: open.order,
        instrument: open.request.instrument,
        side: open.request.side,
        price: if open.pegged_price.is_zero() { open.request.price } else { open.pegged_price },
        remaining: open.remaining,
        consumed: Quantity(open.executed.0 + open.prevented.0),
        iceberg: open.terms.iceberg,
        is_contingent: open.request.kind.is_contingent(),
        shown,
    }
}

/// Returns an ITCH translator that continues after the engine's last command.
pub fn translator_of(engine: &Engine) -> Translator {
    let mut venue = Vec::new();
    engine.describe(&mut venue);
    Translator::restore(order_books(engine), &venue)
}
