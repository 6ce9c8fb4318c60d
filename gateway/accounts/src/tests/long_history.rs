//! Tests of queries in a long history: their results, and how many slices their indexes take.

use protocol::TradeId;

use super::*;

const ROWS: u64 = 50_000;
const RESTING: u64 = 1;
/// Its index entries are those of `RESTING`, because it has the same low bits.
const OTHER: u64 = RESTING + (1 << 20);

fn long_accounts(fills_max: usize) -> Accounts {
    let mut accounts = accounts(10);
    accounts.retention.fills_max = fills_max;
    accounts
}

fn place(accounts: &mut Accounts, id: u64, time: u64) {
    accounts.apply(&order(id, 0, &format!("name-{id}"), false), Stamp(time));
}

/// The trade's id is also its time.
fn fill(accounts: &mut Accounts, id: u64, trade: u64, status: OrderStatus) {
    let executed = accounts.any_order(OrderId(id)).unwrap().executed.0 + 1;
    let filled = OrderFilled {
        order: OrderId(id),
        account: ALICE,
        instrument: INSTRUMENT,
        execution: ExecutionId(trade),
        trade: TradeId(trade),
        side: Side::Buy,
        is_maker: true,
        status,
        price: Price(SCALE),
        quantity: Quantity(1),
        cumulative_quantity: Quantity(executed),
        cumulative_quote: Amount(executed.into()),
        commission: Amount::ZERO,
        commission_asset: AssetId(1),
    };
    accounts.apply(&filled.into(), Stamp(trade));
    accounts.settle();
}

/// The resting order gets these trades, and another order all the others.
fn with_fills(fills_max: usize, own_trades: &[u64]) -> Accounts {
    let mut accounts = long_accounts(fills_max);
    place(&mut accounts, RESTING, 1);
    place(&mut accounts, OTHER, 1);
    for trade in 1..=ROWS {
        let id = if own_trades.contains(&trade) { RESTING } else { OTHER };
        fill(&mut accounts, id, trade, OrderStatus::PartiallyFilled);
    }
    accounts
}

/// Repeats a query until it is complete. Also returns the number of runs.
fn in_slices<T>(query: impl Fn() -> T) -> (T, usize) {
    (1..100).find_map(|runs| Some((with_index_slice(&query)?, runs))).unwrap()
}

fn resting_trades(accounts: &Accounts, page: &Page) -> (Vec<u64>, usize) {
    let (found, runs) =
        in_slices(|| accounts.fills_in(ALICE, INSTRUMENT, Some(OrderId(RESTING)), page));
    (Vec::from_iter(found.fills.iter().map(|(fill, _)| fill.trade.0)), runs)
}

#[test]
fn scattered_fills_are_indexed_once_and_in_slices() {
    let own = [1, 4_096, 4_097, 20_000, 20_001, 49_152, ROWS];
    let accounts = with_fills(usize::MAX, &own);
    assert_eq!(resting_trades(&accounts, &Page::newest(100)), (own.to_vec(), 3));
    assert_eq!(resting_trades(&accounts, &Page::newest(100)), (own.to_vec(), 1));
    assert_eq!(resting_trades(&accounts, &Page::newest(3)).0, own[4..]);
    let page = Page { from: 4_097, is_from_start: true, ..Page::newest(2) };
    assert_eq!(resting_trades(&accounts, &page).0, [4_097, 20_000]);
    let page = Page { start: Stamp(4_097), end: Stamp(20_000), ..Page::newest(100) };
    assert_eq!(resting_trades(&accounts, &page).0, [4_097, 20_000]);
}

#[test]
fn an_order_with_no_fills_or_adjacent_ones_needs_no_index_of_its_lifetime() {
    for own in [&[][..], &[1, 2], &[30_000, 30_001], &[ROWS]] {
        let mut accounts = with_fills(usize::MAX, own);
        assert_eq!(resting_trades(&accounts, &Page::newest(100)), (own.to_vec(), 1));
        if own.is_empty() {
            accounts.apply(&closed(RESTING), Stamp(ROWS));
            accounts.settle();
            assert_eq!(resting_trades(&accounts, &Page::newest(100)), (Vec::new(), 1));
        }
    }
}

#[test]
fn the_index_of_fills_follows_their_eviction() {
    let mut accounts = with_fills(30_000, &[1, 21_000, 25_000, 40_000]);
    assert_eq!(resting_trades(&accounts, &Page::newest(100)).0, [21_000, 25_000, 40_000]);
    for trade in ROWS + 1..=ROWS + 5_000 {
        fill(&mut accounts, OTHER, trade, OrderStatus::PartiallyFilled);
    }
    assert_eq!(resting_trades(&accounts, &Page::newest(100)).0, [40_000]);
    let found = accounts.fills_in(ALICE, INSTRUMENT, Some(OrderId(RESTING)), &Page::newest(100));
    assert!(!found.is_complete);
}

#[test]
fn old_orders_are_indexed_once_and_in_slices() {
    let mut accounts = long_accounts(usize::MAX);
    for id in 1..=ROWS {
        place(&mut accounts, id, id);
        fill(&mut accounts, id, id, OrderStatus::Filled);
    }
    let by_id = || accounts.find(ALICE, INSTRUMENT, OrderId(40_000)).map(|order| order.id.0);
    assert_eq!([in_slices(by_id), in_slices(by_id)], [(Some(40_000), 4), (Some(40_000), 1)]);
    let by_name = || accounts.find_named(ALICE, INSTRUMENT, &text("name-40000"));
    let by_name = || by_name().map(|order| order.id.0);
    assert_eq!([in_slices(by_name), in_slices(by_name)], [(Some(40_000), 4), (Some(40_000), 1)]);
}

#[test]
fn a_search_of_income_equals_a_scan_and_is_indexed_in_slices() {
    let kept = Kept { closed_orders_max: 10, fills_max: 10_000 };
    let mut futures = FuturesAccount::default();
    for first in [1, ROWS + 1] {
        for number in first..first + ROWS {
            let is_funding = number % 7_001 == 0;
            let kind = if is_funding { IncomeKind::Funding } else { IncomeKind::Commission };
            let row = Income::transfer(AssetId(1), Amount(1), number, Stamp(number));
            futures.add_income(Income { kind, instrument: INSTRUMENT, ..row }, kept);
        }
        let funding =
            || futures.income_in(&Page::newest(99), |_, kind| kind == IncomeKind::Funding);
        assert_eq!([in_slices(funding).1, in_slices(funding).1], [3, 1]);
        let span =
            Page { start: Stamp(first + 20_000), end: Stamp(first + 42_005), ..Page::newest(3) };
        for page in [Page::newest(99), span, Page { is_from_start: true, ..span }] {
            for wanted in IncomeKind::ALL {
                let rows = futures.income.iter();
                let scanned = rows.filter(|row| row.kind == wanted && page.holds(0, row.stamp));
                assert_eq!(futures.income_in(&page, |_, kind| kind == wanted), page.cut(scanned));
            }
        }
    }
}
