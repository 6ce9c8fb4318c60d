//! Tests of the futures check on a small log, with one discrepancy planted in each.

use protocol::command::{AccountName, ClientOrderId, OrderRequest};
use protocol::event::{AccountDefined, OrderAccepted, OrderFilled};
use protocol::futures::*;
use protocol::*;

use super::FuturesOutcome;
use super::log::FuturesLog;
use super::record::{ACCOUNTS, Holding, Outcome, Record, Request};
use crate::verdict::Verdict;

const CONTRACT: InstrumentId = InstrumentId(3);
const HOLDER: AccountId = AccountId(11);
const ONE: Amount = Amount(SCALE as i128);
const MARK: Price = Price(100 * SCALE);
/// 0.01 % of a position that is worth 100.
const PAYMENT: Amount = Amount(-1_000_000);
/// The indexes of events in `events`.
const ORDER: usize = 3;
const FILL: usize = 5;
const FUNDING: usize = 6;
const PAID: usize = 7;
const LIQUIDATION: usize = 9;

fn changed(cause: PositionCause, quantity: Amount, payment: Amount) -> Event {
    let (position, position_side) =
        (Position { quantity, ..Position::default() }, PositionSide::Both);
    let (account, instrument, realised) = (HOLDER, CONTRACT, Amount::ZERO);
    PositionChanged { account, instrument, position_side, cause, position, realised, payment }
        .into()
}

/// The holder buys 1 at 100 and pays funding. Then the risky account is liquidated.
fn events() -> Vec<Event> {
    let (instrument, order, execution, time) = (CONTRACT, OrderId(7), ExecutionId(1), Stamp(1));
    let account = |(name, id)| {
        let name = AccountName::new(&format!("d-{name}")).unwrap();
        Event::from(AccountDefined { account: AccountId(id), name, trade_group: 0, permissions: 0 })
    };
    let client_order_id = ClientOrderId::new("d_futures_1").unwrap();
    let request =
        OrderRequest { account: HOLDER, instrument, client_order_id, ..OrderRequest::EMPTY };
    let fill = OrderFilled {
        order,
        account: HOLDER,
        instrument,
        execution,
        trade: TradeId(1),
        side: Side::Buy,
        is_maker: false,
        status: OrderStatus::Filled,
        price: MARK,
        quantity: Quantity(SCALE),
        cumulative_quantity: Quantity(SCALE),
        cumulative_quote: Amount::ZERO,
        commission: Amount::ZERO,
        commission_asset: AssetId(1),
    };
    let (index, mark, is_pinned) = (MARK, MARK, true);
    let liquidation = LiquidationBegan {
        account: AccountId(12),
        instrument,
        position_side: PositionSide::Both,
        margin_type: MarginType::Isolated,
        quantity: ONE,
        mark,
        price: mark,
        equity: Amount::ZERO,
        maintenance_margin: ONE,
    };
    let rest = [
        OrderAccepted { order, execution, request }.into(),
        changed(PositionCause::Fill, ONE, Amount::ZERO),
        fill.into(),
        FundingSettled { instrument, time, rate: 10_000, mark }.into(),
        changed(PositionCause::Funding, ONE, PAYMENT),
        ContractPricesSet {
            instrument,
            time,
            index,
            mark,
            funding_rate: 0,
            next_funding: time,
            is_pinned,
        }
        .into(),
        liquidation.into(),
    ];
    ACCOUNTS.iter().zip(10..).map(account).chain(rest).collect()
}

/// Checks two nodes, after `plant` has changed the record and the events of the second.
fn verdict(plant: fn(&mut Record, &mut Vec<Event>)) -> Verdict {
    let holdings =
        [Holding::default(), Holding { position: ONE, income: PAYMENT }, Holding::default()];
    let requests = vec![
        (Request::Order(1), Outcome::Acknowledged(7)),
        (Request::Order(2), Outcome::Unknown),
        (Request::Funding(10_000), Outcome::Acknowledged(0)),
        (Request::Mark(MARK), Outcome::Acknowledged(0)),
    ];
    let (mut record, mut second) =
        (Record { requests, shown: vec![holdings; 2], stuck: None }, events());
    plant(&mut record, &mut second);
    let logs = [events(), second].map(|events| {
        let mut log = FuturesLog::new("d");
        events.iter().for_each(|it| log.observe(it));
        log
    });
    FuturesOutcome(Ok(record)).check(&logs.each_ref()).verdict
}

#[track_caller]
fn fails(plant: fn(&mut Record, &mut Vec<Event>), expected: &str) {
    let verdict = verdict(plant);
    assert!(verdict.failures().iter().any(|it| it.contains(expected)), "{verdict:?}");
}

#[test]
fn futures_pass_when_the_logs_and_the_responses_agree() {
    let verdict = verdict(|_, _| {});
    assert!(
        matches!(&verdict, Verdict::Passed(it) if it.contains("1 funding payments")),
        "{verdict:?}"
    );
}

#[test]
fn futures_fail_when_a_request_is_lost_repeated_or_denied() {
    fails(
        |_, log| drop(log.remove(ORDER)),
        "node 2: futures order 1 was acknowledged and is missing",
    );
    fails(
        |_, log| log.push(log[ORDER].clone()),
        "node 2: futures order 1 was executed more than once",
    );
    fails(|_, log| log.push(log[FUNDING].clone()), "0.00010000 was executed more than once");
    fails(
        |_, log| drop(log.remove(LIQUIDATION - 1)),
        "the mark price 100.00000000 was acknowledged",
    );
    fails(|it, _| it.requests[0].1 = Outcome::Rejected, "order 1 was reported as not executed");
    fails(|it, _| it.stuck = Some("busy".to_owned()), "could not trade again after a fault: busy");
}

#[test]
fn futures_fail_when_a_position_or_a_payment_does_not_follow_from_the_fills() {
    fails(
        |_, log| log.push(log[FILL].clone()),
        "position of 1.00000000, but its fills add up to 2.0",
    );
    fails(|_, log| log.push(log[PAID].clone()), "holder got -0.02000000 in place of -0.01000000");
    fails(|_, log| drop(log.remove(PAID)), "holder got 0.00000000 in place of -0.01000000");
    fails(
        |it, _| it.shown[1][1].position = Amount::ZERO,
        "node 2: for the account holder the API shows a position",
    );
    fails(|it, _| it.shown[1][1].income += PAYMENT, "the API shows an income of -0.02000000");
    fails(
        |_, log| drop(log.remove(LIQUIDATION)),
        "node 2: its log lacks a funding payment or a liquidation",
    );
}
