//! A small correct run, and one planted fault for each check.

use super::check;
use crate::history::{
    Call, Disconnect, Fill, FillList, History, Order, Outcome, Query, Span, Stream, WINDOW_MS,
};
use crate::log::Log;
use crate::record::Ms;
use crate::verdicts::Check;

const STORY: &str = "\
> time +5ns
> alice buy 1 @ 100 id=a slot=1
  accepted #1 alice buy 1 @ 100 id=a
> deposit bob 1 USDT as d1 slot=1
  deposit bob 1 USDT
> alice buy 1 @ 100 id=b slot=1
  accepted #2 alice buy 1 @ 100 id=b
> alice buy 1 @ 100 id=a without_terms slot=1
  accepted #3 alice buy 1 @ 100 id=a
> deposit bob 1 USDT as d2 slot=3
  refused: too late
";
const LATE_ORDER: &str = "> alice buy 1 @ 100 id=lost\n  accepted #4 alice buy 1 @ 100 id=lost\n";
const LATE_DEPOSIT: &str = "> deposit bob 1 USDT as d2 slot=3\n  deposit bob 1 USDT\n";

fn call(node: usize, sent: Ms, outcome: Outcome) -> Call {
    Call { node, sent, responded: sent + 10, outcome }
}

fn order(name: &str, call: Call, id: Option<u64>) -> Order {
    let (name, account) = (name.to_owned(), "alice".to_owned());
    let (deadline, stamp) = (call.sent + WINDOW_MS, id.map(|_| call.sent));
    Order { name, account, call, deadline, id, stamp, has_deleted_key: false }
}

/// Node 3 is isolated from second 1 to 20, and nothing that it got in that time is executed.
fn history() -> History {
    let (done, unknown) = (Outcome::Acknowledged, Outcome::Unknown);
    let first = order("a", call(1, 100, done), Some(1));
    let lost = order("lost", call(3, 1_000, unknown), None);
    let stream = |node, closed, orders| {
        let (account, subscription) = ("alice".to_owned(), call(node, 0, done));
        Stream { account, subscription, closed, lasted: node == 1, orders }
    };
    History {
        queries: vec![
            Query { order: first.clone(), call: call(2, 200, done), found: Some(1) },
            Query { order: lost.clone(), call: call(2, 9_000, done), found: None },
        ],
        orders: vec![first, order("b", call(1, 19_000, done), Some(2)), lost],
        deposits: vec![("d1".into(), call(1, 150, done)), ("d2".into(), call(3, 1_000, unknown))],
        streams: vec![stream(1, 30_000, vec![1, 2, 3]), stream(3, 4_000, vec![1])],
        subscriptions: vec![call(3, 10_000, Outcome::Rejected)],
        disconnects: vec![Disconnect { node: 3, at: 1_500, order: 1 }],
        reverts: vec![(3, 1_200)],
        pauses: Vec::new(),
        fill_lists: Vec::new(),
        fix_orders: vec![("a".into(), Some(1))],
        isolations: vec![Span { node: 3, from: 1_000, to: 20_000 }],
    }
}

#[track_caller]
fn fails(plant: impl FnOnce(&mut History), more_story: &str, expected: &[Check]) {
    let mut history = history();
    plant(&mut history);
    let verdicts = check(&history, &Log::parse(&format!("{STORY}{more_story}")));
    let failed: Vec<Check> = verdicts.iter().filter(|it| it.1.is_some()).map(|it| it.0).collect();
    assert_eq!(failed, expected, "{verdicts:#?}");
}

#[test]
fn a_correct_run_fails_no_check() {
    fails(|_| {}, "", &[]);
}

#[test]
fn a_response_that_contradicts_the_log_is_found() {
    fails(|it| it.deposits[0].0 = "d0".into(), "", &[Check::Durable]);
    fails(|it| it.orders[0].id = Some(2), "", &[Check::Durable]);
    fails(|_| {}, "> alice buy id=b\n  accepted #4 alice buy id=b\n", &[Check::Once]);
    fails(|it| it.orders[0].call.outcome = Outcome::Rejected, "", &[Check::RejectedStaysOut]);
    fails(|it| it.orders[0].has_deleted_key = true, "", &[Check::DeletedKey]);
    fails(|it| it.orders[1].stamp = Some(16_000), "", &[Check::LogTime]);
    fails(|it| it.queries[0].found = None, "", &[Check::NotFoundTrue]);
}

#[test]
fn a_late_command_is_found_by_its_position_in_the_log() {
    fails(|_| {}, LATE_ORDER, &[Check::OrderInTime, Check::NotFoundFinal]);
    fails(|_| {}, LATE_DEPOSIT, &[Check::AdminInTime]);
    let disconnect = "> mass cancel alice disconnect\n  canceled #1 (its session ended)\n";
    fails(|_| {}, disconnect, &[Check::DisconnectInTime]);
    let revert = "> mass cancel all slot=3\n  expired #1 (canceled by the exchange)\n";
    fails(|_| {}, revert, &[Check::RevertInTime]);
}

#[test]
fn the_time_of_a_command_starts_when_a_paused_node_reads_it() {
    let pause = |from| Span { node: 3, from, to: 15_000 };
    fails(|it| it.pauses.push(pause(900)), LATE_DEPOSIT, &[]);
    fails(|it| it.pauses.push(pause(4_000)), LATE_DEPOSIT, &[Check::AdminInTime]);
}

#[test]
fn a_stream_with_a_gap_or_on_an_isolated_node_is_found() {
    for orders in [vec![1, 3], vec![2, 3], vec![1], vec![], vec![1, 2, 2, 3]] {
        fails(|it| it.streams[0].orders = orders, "", &[Check::StreamComplete]);
    }
    fails(|it| it.streams[1].closed = 8_000, "", &[Check::IsolatedClosesStreams]);
    let accept = |it: &mut History| it.subscriptions[0].outcome = Outcome::Acknowledged;
    fails(accept, "", &[Check::IsolatedRejectsStreams]);
}

#[test]
fn an_invented_missing_or_repeated_fill_is_found() {
    let trades: String =
        (1..=3).map(|it| format!("  trade ${it} 1 @ 100 maker #1 taker #9 sell\n")).collect();
    for (listed, is_right) in
        [(&[2, 3][..], true), (&[1, 3], false), (&[3, 4], false), (&[2, 2], false)]
    {
        let fills = listed.iter().map(|it| Fill { trade: *it, order: 1 }).collect();
        let list = FillList { node: 1, account: "alice".into(), fills };
        fails(|it| it.fill_lists.push(list), &trades, if is_right { &[] } else { &[Check::Fills] });
    }
    fails(|it| it.fix_orders[0].1 = Some(2), "", &[Check::FixOnce]);
}
