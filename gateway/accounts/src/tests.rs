//! Tests of the retention of orders, order lists and income.

mod history;
mod long_history;

use protocol::command::{OrderRequest, OrderTerms, account_permission};
use protocol::event::{AccountDefined, OrderAcceptedWithTerms, OrderListAccepted};
use protocol::{CloseReason, ExecutionId, OrderKind, OrderListKind, OrderStatus, SCALE, Text};

use super::*;

const ALICE: AccountId = AccountId(1);
const INSTRUMENT: InstrumentId = InstrumentId(1);

/// Creates one account, with this limit on closed orders and lists.
fn accounts(closed_orders_max: usize) -> Accounts {
    let mut accounts = Accounts::new(Kept { closed_orders_max, fills_max: 10 }, 7);
    let (account, name) = (ALICE, text("alice"));
    let permissions = account_permission::ALL;
    accounts.apply(&AccountDefined { account, name, trade_group: 0, permissions }.into(), Stamp(1));
    accounts
}

fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap()
}

fn apply(accounts: &mut Accounts, events: impl IntoIterator<Item = Event>) {
    events.into_iter().for_each(|event| accounts.apply(&event, Stamp(2)));
    accounts.settle();
}

/// A list of two orders, the first with the id `first`.
fn list(id: u64, first: u64) -> Event {
    OrderListAccepted {
        list: OrderListId(id),
        account: ALICE,
        instrument: INSTRUMENT,
        kind: OrderListKind::Opo,
        list_client_order_id: text(&format!("list-{id}")),
        orders: [OrderId(first), OrderId(first + 1), OrderId::NONE],
    }
    .into()
}

fn order(id: u64, list: u64, name: &str, is_pending: bool) -> Event {
    let request = OrderRequest {
        account: ALICE,
        instrument: INSTRUMENT,
        kind: OrderKind::Limit,
        price: Price(SCALE),
        quantity: Quantity(SCALE),
        client_order_id: text(name),
        ..OrderRequest::EMPTY
    };
    OrderAcceptedWithTerms {
        order: OrderId(id),
        execution: ExecutionId(id),
        request,
        terms: OrderTerms::NONE,
        pegged_price: Price::ZERO,
        list: OrderListId(list),
        is_pending,
    }
    .into()
}

fn closed(id: u64) -> Event {
    OrderClosed {
        order: OrderId(id),
        account: ALICE,
        instrument: INSTRUMENT,
        execution: ExecutionId(100 + id),
        status: OrderStatus::Canceled,
        reason: CloseReason::Requested,
        cumulative_quantity: Quantity::ZERO,
        cumulative_quote: Amount::ZERO,
        prevented_quantity: Quantity::ZERO,
        cancel_client_order_id: Text::EMPTY,
    }
    .into()
}

fn done(id: u64) -> Event {
    let (list, account, instrument) = (OrderListId(id), ALICE, INSTRUMENT);
    OrderListDone { list, account, instrument }.into()
}

#[test]
fn an_open_list_stays_and_the_newest_closed_ones_do() {
    let mut accounts = accounts(2);
    apply(&mut accounts, [list(1, 10)]);
    for id in 2..=5 {
        apply(&mut accounts, [list(id, id * 10), done(id)]);
    }
    let lists = &accounts.account(ALICE).unwrap().lists;
    let kept: Vec<u64> = lists.iter().map(|it| it.id.0).collect();
    assert_eq!(kept, [1, 4, 5]);
    assert!(lists.find_named(&text("list-3")).is_none());
    assert!(lists.find_named(&text("list-5")).unwrap().is_done);
    assert!(!lists.find_named(&text("list-1")).unwrap().is_done);
}

#[test]
fn a_list_names_orders_that_are_not_kept_any_more() {
    let mut accounts = accounts(0);
    let orders = [order(20, 2, "working", false), order(21, 2, "pending", true)];
    apply(&mut accounts, [list(2, 20)].into_iter().chain(orders).chain([closed(20)]));
    assert!(accounts.order(OrderId(20)).is_none());
    let list = accounts.list(ALICE, OrderListId(2)).unwrap();
    let names: Vec<&str> = list.legs().map(|leg| leg.client_order_id.as_str()).collect();
    assert_eq!(names, ["working", "pending"]);
}

#[test]
fn a_pending_order_is_open() {
    let mut accounts = accounts(100);
    let orders = [order(20, 2, "working", false), order(21, 2, "pending", true)];
    apply(&mut accounts, [list(2, 20)].into_iter().chain(orders));
    assert_eq!(accounts.account(ALICE).unwrap().open(), [OrderId(20), OrderId(21)]);
    let pending = accounts.order(OrderId(21)).unwrap();
    assert!(pending.is_open() && !pending.is_working());
}

#[test]
fn scattered_cancels_leave_the_same_orders_and_names_before_and_after_a_load() {
    let mut accounts = accounts(2);
    apply(&mut accounts, (1..=300).map(|id| order(id, 0, &format!("name-{id}"), false)));
    apply(&mut accounts, [200, 7, 290, 64].map(closed));
    apply(&mut accounts, [order(301, 0, "name-64", false)]);
    let loaded =
        Accounts::load(&accounts.save(), &Default::default(), accounts.retention, 8).unwrap();
    for accounts in [accounts, loaded] {
        let activity = accounts.account(ALICE).unwrap().on(INSTRUMENT).unwrap();
        let but =
            |evicted: &'static [u64]| (1..=301).filter(|id| !evicted.contains(id)).map(OrderId);
        let kept = accounts.orders_in(ALICE, INSTRUMENT, &Page::newest(usize::MAX));
        assert!(kept.iter().map(|order| order.id).eq(but(&[7, 200])));
        assert!(activity.open().eq(but(&[7, 64, 200, 290])));
        let named = |name| accounts.find_named(ALICE, INSTRUMENT, &text(name)).map(|it| it.id.0);
        let found = ["name-1", "name-7", "name-64", "name-290"].map(named);
        assert_eq!(found, [Some(1), None, Some(301), Some(290)]);
    }
}

#[test]
fn frozen_accounts_do_not_see_later_changes() {
    let mut accounts = accounts(2);
    apply(&mut accounts, (1..=300).map(|id| order(id, 0, &format!("name-{id}"), false)));
    let saved = accounts.save();
    let frozen = accounts.freeze();
    apply(&mut accounts, (1..=200).map(closed));
    apply(&mut accounts, [order(301, 0, "later", false)]);
    assert!(frozen.serialize() == saved);
    assert!(accounts.save() != saved);
}

/// The id of a cancel is derived again at each replay, so it must never change.
#[test]
fn generated_ids_are_those_of_the_earlier_releases() {
    assert_eq!(ids::id_from(1, 2).as_str(), "bLbCFKNlbj86ipJ6gXbUh2");
    assert_eq!(ids::id_from(u64::MAX, 77).as_str(), "tTVsCWBikJGeRgFLDv0KsI");
}

#[test]
fn a_name_means_its_latest_order_while_names_come_change_and_go() {
    for (kept, names) in [(0, 5), (3, 20), (50, 200)] {
        let (mut accounts, mut open, mut latest) = (accounts(kept), Vec::new(), BTreeMap::new());
        for step in 1..3_000 {
            let draw = |what: &[u8]| protocol::hash::hash_bytes(what, step) as usize;
            let name = format!("name-{}", draw(b"name") % names);
            let is_free = open.iter().all(|(_, taken)| *taken != name);
            match (draw(b"what") % 8, is_free) {
                (0, true) if !open.is_empty() => {
                    let at = draw(b"which") % open.len();
                    let (id, before): &mut (u64, String) = &mut open[at];
                    apply(&mut accounts, [renamed(*id, before, &name)]);
                    latest.remove(&std::mem::replace(before, name.clone()));
                    latest.insert(name, *id);
                }
                (0..5, true) => {
                    apply(&mut accounts, [order(step, 0, &name, false)]);
                    open.push((step, name.clone()));
                    latest.insert(name, step);
                }
                _ if open.is_empty() => {}
                _ => {
                    apply(&mut accounts, [closed(open.swap_remove(draw(b"which") % open.len()).0)])
                }
            }
            for name in (0..names).map(|number| format!("name-{number}")) {
                let expected =
                    latest.get(&name).and_then(|id| accounts.find(ALICE, INSTRUMENT, OrderId(*id)));
                let searched = latest.get(&name).and_then(|id| accounts.search(OrderId(*id)));
                assert_eq!(expected, searched);
                let found = accounts.find_named(ALICE, INSTRUMENT, &text(&name));
                assert_eq!(found.map(|it| it.id), expected.map(|it| it.id), "{name}, step {step}");
            }
        }
    }
}

fn renamed(id: u64, before: &str, name: &str) -> Event {
    if id.is_multiple_of(2) {
        let (client_order_id, client_order_id_before) = (text(name), text(before));
        let (order, account, instrument) = (OrderId(id), ALICE, INSTRUMENT);
        return protocol::event::OrderRenamed {
            order,
            account,
            instrument,
            client_order_id,
            client_order_id_before,
        }
        .into();
    }
    OrderAmended {
        order: OrderId(id),
        account: ALICE,
        instrument: INSTRUMENT,
        execution: ExecutionId(id),
        quantity: Quantity(1),
        quantity_before: Quantity(SCALE),
        client_order_id: text(name),
        client_order_id_before: text(before),
    }
    .into()
}

#[test]
fn the_transfers_of_a_snapshot_are_not_new_income() {
    let mut accounts = accounts(10);
    let transfer = Income::transfer(AssetId(1), Amount(5), 0, Stamp(2));
    let retention = accounts.retention;
    accounts.futures_mut(ALICE).unwrap().add_income(transfer, retention);
    assert_eq!(accounts.account(ALICE).unwrap().futures.income.len(), 1);
    accounts.begin_after(Stamp(2), OrderListId::NONE);
    assert!(accounts.account(ALICE).unwrap().futures.income.is_empty());
}

#[test]
fn a_copy_without_history_keeps_a_closed_order_only_while_its_list_is_open() {
    let mut accounts = accounts(100);
    apply(&mut accounts, [order(1, 0, "single", false), order(2, 0, "open", false), closed(1)]);
    apply(
        &mut accounts,
        [list(2, 20), order(20, 2, "working", false), order(21, 2, "pending", true), closed(20)],
    );
    let mut copy = accounts.without_history();
    let ids = |it: &Accounts| BTreeSet::from_iter(it.orders.iter().map(|order| order.id.0));
    assert_eq!(ids(&copy), [2, 20, 21].into());
    apply(&mut copy, [closed(2), closed(21), done(2)]);
    assert_eq!(ids(&copy), [].into());
}
