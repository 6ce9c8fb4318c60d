//! Each check fails on a record or a log that was altered.

use fix::Message;
use protocol::command::{ClientOrderId, OrderRequest};
use protocol::event::{OrderAccepted, OrderRenamed, OrderReplaced};
use protocol::*;

use super::record::{Received, Record, Request};
use super::reports::{LoggedReports, exec_type};
use super::violations::find;

/// A session that moves from node 1 to node 2. Its second request is rejected, and its third too, but that
/// rejection is lost. The report on the fourth arrives only as a resend.
const SESSION: [&str; 9] = [
    "35=A|34=1",
    "35=8|34=2|37=7|11=d-fix-0|17=1-1|150=0|44=100|38=2|14=0",
    "35=8|34=3|37=NONE|11=d-fix-1|17=x|150=8",
    "35=A|34=5",
    "35=8|34=2|43=Y|37=7|11=d-fix-0|17=1-1|150=0|44=100|38=2|14=0",
    "35=8|34=3|43=Y|37=NONE|11=d-fix-1|17=x|150=8",
    "35=8|34=4|43=Y|37=7|11=d-fix-3|17=1-2|150=5|44=101|38=3|14=0",
    "35=4|34=5|43=Y|123=Y|36=7",
    "35=j|34=7|45=4",
];

fn accepted(order: u64, name: &str) -> Event {
    let request = OrderRequest {
        client_order_id: ClientOrderId::new(name).unwrap(),
        price: Price(100 * SCALE),
        quantity: Quantity(2 * SCALE),
        ..OrderRequest::EMPTY
    };
    OrderAccepted { order: OrderId(order), execution: ExecutionId(1), request }.into()
}

fn events() -> Vec<Event> {
    let (order, account, instrument) = (OrderId(7), AccountId(1), InstrumentId(1));
    let [client_order_id_before, client_order_id] =
        ["d-fix-0", "d-fix-3"].map(|it| ClientOrderId::new(it).unwrap());
    let (price, quantity, price_before) =
        (Price(101 * SCALE), Quantity(3 * SCALE), Price(100 * SCALE));
    let execution = ExecutionId(2);
    vec![
        accepted(6, "d-0-1"),
        accepted(7, "d-fix-0"),
        OrderRenamed { order, account, instrument, client_order_id, client_order_id_before }.into(),
        OrderReplaced { order, account, instrument, execution, price, quantity, price_before }
            .into(),
    ]
}

/// Returns the violations. `second_log` is that of node 2.
fn violations(session: &[String], second_log: &[Event]) -> Vec<String> {
    let kinds = [exec_type::NEW, exec_type::NEW, exec_type::CANCELED, exec_type::REPLACED];
    let request = |(exec_type, at): (u8, u32)| Request {
        number: at + 2,
        client_order_id: format!("d-fix-{at}"),
        exec_type,
    };
    let received = |(at, text): (usize, &String)| {
        Received::of(1 + usize::from(at > 2), &Message::parse(text.replace('|', "\x01").as_bytes()))
    };
    let record = Record {
        prefix: "d-fix-".to_owned(),
        requests: kinds.into_iter().zip(0..).map(request).collect(),
        received: session.iter().enumerate().map(received).collect(),
        failure: None,
    };
    let logs = [&events()[..], second_log].map(|events| {
        let mut log = LoggedReports::new("d");
        events.iter().for_each(|event| log.observe(event));
        log
    });
    find(&record, &[&logs[0], &logs[1]])
}

#[track_caller]
fn assert_found(found: &[String], expected: &str) {
    assert!(found.iter().any(|it| it.contains(expected)), "`{expected}` is not in {found:?}");
}

#[test]
fn a_correct_session_has_no_violation() {
    assert_eq!(violations(&SESSION.map(String::from), &events()), [""; 0]);
}

#[test]
fn each_altered_message_is_found() {
    for (at, from, to, expected) in [
        (7, "36=7", "36=6", "the messages 6 to 6 never arrived"),
        (7, "34=5", "34=4", "a gap fill of node 2 skips message 4"),
        (4, "43=Y|", "", "node 2 sent message 2 again without PossDupFlag"),
        (3, "34=5", "34=1", "node 2 went back from message 3 to 1"),
        (8, "34=7", "34=6", "node 2 went back from message 6 to 6"),
        (4, "38=2", "38=1", "node 2 resent message 2 with another body"),
        (4, "34=2", "34=6", "messages 2 and 6 have the same ExecID"),
        (8, "45=4", "45=9", "request d-fix-2 (message 4) got 0 responses"),
        (8, "45=4", "45=2", "request d-fix-0 (message 2) got 2 responses"),
        (6, "14=0", "14=1", "report 2 is 37=7 11=d-fix-3 150=5"),
        (6, "14=0", "14=0|32=1", "report 2 is 37=7"),
        (6, "35=8", "35=0", "report 2 is missing, but in the log of node 1"),
    ] {
        let mut session = SESSION.map(String::from);
        session[at] = session[at].replace(from, to);
        assert_found(&violations(&session, &events()), expected);
    }
    assert_found(&violations(&[], &[]), "no order was accepted");
}

#[test]
fn each_altered_log_is_found() {
    let with = |event| [events(), vec![event]].concat();
    for (log, expected) in [
        (events()[..2].to_vec(), "in the log of node 2 it is missing"),
        (with(accepted(8, "d-fix-0")), "the log of node 2 has order d-fix-0 twice"),
        (with(accepted(8, "d-fix-1")), "report 3 is missing, but in the log of node 2 it is 37=8"),
    ] {
        assert_found(&violations(&SESSION.map(String::from), &log), expected);
    }
}
