//! Tests of what stays known about old orders and fills.

use history_files::{SavedLists, save_lists};
use protocol::futures::{
    ALGO_ORDERS_MAX, AlgoAccepted, AlgoChanged, AlgoKind, AlgoRequest, AlgoStatus, PositionSide,
    WorkingType,
};
use protocol::saved::{Writer, load};
use protocol::{AlgoId, Record, RejectReason, TimeInForce, TradeId};

use super::*;
use crate::snapshot::{FORMAT, FilledOrdersState, PlacementsState};

const OTHER_INSTRUMENT: InstrumentId = InstrumentId(2);

fn filled(id: u64, instrument: InstrumentId) -> Event {
    OrderFilled {
        order: OrderId(id),
        account: ALICE,
        instrument,
        execution: ExecutionId(id),
        trade: TradeId(id),
        side: Side::Buy,
        is_maker: true,
        status: OrderStatus::Filled,
        price: Price(SCALE),
        quantity: Quantity(SCALE),
        cumulative_quantity: Quantity(SCALE),
        cumulative_quote: Amount(SCALE.into()),
        commission: Amount::ZERO,
        commission_asset: AssetId(1),
    }
    .into()
}

/// Places an order and ends it. The time, and the id of its trade, are those of the order.
fn place(accounts: &mut Accounts, id: u64, instrument: InstrumentId, end: Event) {
    let Event::OrderAcceptedWithTerms(mut accepted) = order(id, 0, &format!("name-{id}"), false)
    else {
        unreachable!()
    };
    accepted.request.instrument = instrument;
    accounts.apply(&Event::OrderAcceptedWithTerms(accepted), Stamp(id));
    accounts.apply(&end, Stamp(id));
    accounts.settle();
}

fn fill(accounts: &mut Accounts, ids: impl IntoIterator<Item = u64>) {
    ids.into_iter().for_each(|id| place(accounts, id, INSTRUMENT, filled(id, INSTRUMENT)));
}

fn cancel(accounts: &mut Accounts, ids: impl IntoIterator<Item = u64>) {
    ids.into_iter().for_each(|id| place(accounts, id, INSTRUMENT, closed(id)));
}

fn reloaded(accounts: &mut Accounts) -> Accounts {
    Accounts::load(&accounts.save(), &Default::default(), accounts.retention, 8).unwrap()
}

fn named(accounts: &Accounts, name: &str) -> Option<u64> {
    accounts.find_named(ALICE, INSTRUMENT, &text(name)).map(|order| order.id.0)
}

fn absence(accounts: &Accounts, id: u64) -> Absence {
    assert_eq!(accounts.find(ALICE, INSTRUMENT, OrderId(id)), None);
    accounts.absence(ALICE, INSTRUMENT, OrderId(id))
}

#[test]
fn cancels_evict_no_order_with_fills_and_leave_their_own_ids_known() {
    let mut accounts = accounts(3);
    fill(&mut accounts, [1]);
    cancel(&mut accounts, [2]);
    place(&mut accounts, 3, OTHER_INSTRUMENT, filled(3, OTHER_INSTRUMENT));
    cancel(&mut accounts, 10..500);
    for accounts in [reloaded(&mut accounts), accounts] {
        assert_eq!(named(&accounts, "name-1"), Some(1));
        assert!(accounts.find(ALICE, INSTRUMENT, OrderId(1)).unwrap().has_fills());
        for id in [2, 10, 496] {
            assert_eq!(absence(&accounts, id), Absence::WithoutFills, "{id}");
        }
        for id in [0, 3, 4, 500] {
            assert_eq!(absence(&accounts, id), Absence::NeverPlaced, "{id}");
        }
    }
}

#[test]
fn canceled_lists_evict_no_list_with_fills() {
    let mut accounts = accounts(2);
    for id in 1..=9 {
        let first = id * 10;
        let end = if id == 2 { filled(first, INSTRUMENT) } else { closed(first) };
        apply(&mut accounts, [list(id, first), order(first, id, "leg", false), end, done(id)]);
    }
    for accounts in [reloaded(&mut accounts), accounts] {
        let lists = &accounts.account(ALICE).unwrap().lists;
        assert_eq!(Vec::from_iter(lists.iter().map(|list| list.id.0)), [2, 8, 9]);
        assert!(lists.find_named(&text("list-2")).is_some());
    }
}

#[test]
fn canceled_algo_orders_evict_none_that_has_placed_an_order() {
    let mut accounts = accounts(2);
    let request = AlgoRequest {
        account: ALICE,
        instrument: INSTRUMENT,
        side: Side::Sell,
        position_side: PositionSide::Both,
        kind: AlgoKind::StopMarket,
        working_type: WorkingType::ALL[0],
        time_in_force: TimeInForce::Gtc,
        is_post_only: false,
        stp_mode: OrderRequest::EMPTY.stp_mode,
        quantity: Quantity(SCALE),
        price: Price::ZERO,
        trigger_price: Price(SCALE),
        callback_rate: 0,
        is_reduce_only: false,
        closes_position: false,
        protects_price: false,
        client_algo_id: Text::EMPTY,
    };
    for id in (1..=u64::from(ALGO_ORDERS_MAX) + 3).map(AlgoId) {
        let (status, order) = if id.0 == 2 {
            (AlgoStatus::Finished, OrderId(7))
        } else {
            (AlgoStatus::Canceled, OrderId::NONE)
        };
        let reason = RejectReason::NoChange;
        let changed =
            AlgoChanged { algo: id, account: ALICE, instrument: INSTRUMENT, status, order, reason };
        apply(&mut accounts, [AlgoAccepted { algo: id, request }.into(), changed.into()]);
    }
    for accounts in [reloaded(&mut accounts), accounts] {
        let algos = accounts.account(ALICE).unwrap().futures.algos();
        assert_eq!(Vec::from_iter(algos.take(2).map(|algo| algo.id.0)), [2, 4]);
    }
}

#[test]
fn an_evicted_order_with_fills_is_not_said_to_have_none() {
    let mut accounts = accounts(3);
    fill(&mut accounts, 1..=11);
    cancel(&mut accounts, 12..20);
    for accounts in [reloaded(&mut accounts), accounts] {
        assert_eq!(absence(&accounts, 1), Absence::MayHaveFills);
        assert_eq!(absence(&accounts, 12), Absence::WithoutFills);
    }
}

#[test]
fn an_id_that_is_too_old_for_its_owner_to_be_known_counts_as_evicted() {
    let mut accounts = accounts(3);
    accounts.placements = Placements::new(5);
    cancel(&mut accounts, 1..20);
    assert_eq!(absence(&accounts, 1), Absence::WithoutFills);
    assert_eq!(absence(&accounts, 20), Absence::NeverPlaced);
    assert_eq!(accounts.absence(ALICE, OTHER_INSTRUMENT, OrderId(1)), Absence::NeverPlaced);
}

#[test]
fn a_name_finds_the_latest_order_with_or_without_fills_and_an_old_one_with_fills() {
    let mut accounts = accounts(40);
    accounts.retention.fills_max = 1_000;
    fill(&mut accounts, 1..300);
    for (id, end) in [(300, closed(300)), (301, filled(301, INSTRUMENT)), (302, closed(302))] {
        accounts.apply(&order(id, 0, "name-7", false), Stamp(id));
        accounts.apply(&end, Stamp(id));
        accounts.settle();
        assert_eq!(named(&accounts, "name-7"), Some(id));
    }
    apply(&mut accounts, [order(304, 0, "name-299", false), renamed(304, "name-299", "other")]);
    for accounts in [reloaded(&mut accounts), accounts] {
        let found = ["name-1", "name-298", "name-299", "never"].map(|name| named(&accounts, name));
        assert_eq!(found, [Some(1), Some(298), None, None]);
    }
}

#[test]
fn the_limit_of_all_accounts_shortens_the_longest_history() {
    let mut accounts = accounts(3);
    for id in 1..=2 {
        place(&mut accounts, id, OTHER_INSTRUMENT, filled(id, OTHER_INSTRUMENT));
    }
    fill(&mut accounts, 3..=12);
    accounts.limit_fills_to(6);
    let from_start = Page { is_from_start: true, ..Page::newest(100) };
    for accounts in [reloaded(&mut accounts), accounts] {
        let kept = [OTHER_INSTRUMENT, INSTRUMENT].map(|instrument| {
            let page = accounts.fills_in(ALICE, instrument, None, &from_start);
            let orders = accounts.orders_in(ALICE, instrument, &from_start);
            (page.fills.len(), page.is_complete, orders.len())
        });
        assert_eq!(kept, [(2, true, 2), (4, false, 4)]);
        assert_eq!(absence(&accounts, 8), Absence::MayHaveFills);
    }
}

/// Leaves out the records and the lists that version 0.11 did not have.
fn saved_by_0_11(accounts: &mut Accounts) -> Vec<u8> {
    let mut writer = Writer::default();
    load(SavedLists::parse(&accounts.save()).unwrap().records, FORMAT, |view| {
        if ![PlacementsState::KIND, FilledOrdersState::KIND].contains(&view.kind) {
            writer.copy(view);
        }
        Ok(true)
    })
    .unwrap();
    save_lists(&mut accounts.saved_lists(false), writer.finish(FORMAT))
}

#[test]
fn orders_with_fills_in_the_views_of_0_11_outlive_later_cancels() {
    let mut old = accounts(3);
    fill(&mut old, 1..=5);
    let activity = old.activity(ALICE, INSTRUMENT).unwrap();
    activity.unfilled.copy_filled_from(&activity.filled);
    let saved = saved_by_0_11(&mut old);
    let mut accounts = Accounts::load(&saved, &Default::default(), old.retention, 8).unwrap();
    let listed = accounts.orders_in(ALICE, INSTRUMENT, &Page::newest(100));
    assert!(listed.iter().map(|order| order.id.0).eq(3..=5));
    assert_eq!(absence(&accounts, 2), Absence::MayHaveFills);
    cancel(&mut accounts, 6..20);
    let accounts = reloaded(&mut accounts);
    assert_eq!(named(&accounts, "name-3"), Some(3));
    assert_eq!(absence(&accounts, 6), Absence::WithoutFills);
    assert_eq!(
        accounts.fills_in(ALICE, INSTRUMENT, Some(OrderId(2)), &Page::newest(9)).fills.len(),
        1
    );
}
