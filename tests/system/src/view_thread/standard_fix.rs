//! Standard FIX on the order threads: what needs no views, and the same results with and without them.

use std::collections::BTreeMap;
use std::time::Duration;

use fix::{Message, msg_type, tag};
use gateway_core::testing::NOW;
use load::fix_client::{FixAddress, FixConnection, FixKey, FixSession};
use protocol::Event;
use protocol::random::Random;
use test_support::until;

use super::exchange::{Exchange, ORDER_THREADS, credentials};

const REQUESTS: usize = 2_000;
const RESTING: &str = "55=XY|54=1|40=2|38=1|44=1";
/// A message with this flag is compared with the executed requests, which needs the views.
const POSSIBLE_DUPLICATE: &str = "43=Y|122=20240315-06:53:28|";
const HIGH_LIMIT: &str = "limit ORDERS 100000 per 10 SECOND";

struct Client {
    session: FixSession,
    connection: FixConnection,
    /// The application messages and Rejects, without the fields that differ from run to run.
    received: Vec<String>,
    /// The same by MsgSeqNum, without those that a resend leaves out.
    numbered: BTreeMap<u64, String>,
}

impl Client {
    fn log_on(exchange: &Exchange, name: &str) -> Client {
        let address = FixAddress::parse(&exchange.fix_address.to_string(), false).unwrap();
        let mut connection = FixConnection::open(&address, Duration::from_secs(60)).unwrap();
        let mut session = FixSession::new(FixKey::Hmac(credentials()), name);
        session.log_on(NOW, &mut connection.out);
        while !session.is_logged_on() {
            assert!(connection.poll(&mut session, |_, _| {}).unwrap());
        }
        Client { session, connection, received: Vec::new(), numbered: BTreeMap::new() }
    }

    fn send(&mut self, msg_type: &'static str, body: &str) {
        let body = format!("{body}|").replace('|', "\x01");
        let out = &mut self.connection.out;
        self.session.send(msg_type, NOW, out, |fields| fields.0.extend(body.bytes()));
        self.connection.flush().unwrap();
    }

    /// Reads until the exchange has read all messages before this call.
    fn await_heartbeat(&mut self) {
        self.send(msg_type::TEST_REQUEST, "112=end");
        let mut has_heartbeat = false;
        while !has_heartbeat {
            let on_message = |message: &Message<'_>, _| {
                if message.msg_type() == msg_type::HEARTBEAT {
                    has_heartbeat = true;
                } else {
                    self.received.push(comparable(message));
                }
                if !msg_type::is_gap_filled(message.msg_type()) {
                    let number = message.number(tag::MSG_SEQ_NUM).unwrap().unwrap();
                    self.numbered.insert(number, comparable(message));
                }
            };
            assert!(self.connection.poll(&mut self.session, on_message).unwrap());
        }
    }

    /// Returns what has arrived since the last call, once every request has its response.
    fn responses(&mut self, exchange: &Exchange) -> Vec<String> {
        self.await_heartbeat();
        until("all responses", || !exchange.gateway.has_pending_responses());
        self.await_heartbeat();
        std::mem::take(&mut self.received)
    }
}

/// A Heartbeat may come before or after a rejection, so the number is left out too.
fn comparable(message: &Message<'_>) -> String {
    let varying = [
        tag::BODY_LENGTH,
        tag::MSG_SEQ_NUM,
        tag::SENDING_TIME,
        tag::CHECK_SUM,
        tag::POSS_DUP_FLAG,
        tag::ORIG_SENDING_TIME,
    ];
    let fields = message.fields.iter().filter(|field| !varying.contains(&field.tag));
    fields.map(|field| format!("{}={}|", field.tag, fix::shown(field.value))).collect()
}

fn accepted_orders(exchange: &Exchange) -> usize {
    let log = &exchange.node.lock().log;
    log.iter().flatten().filter(|event| matches!(event, Event::OrderAccepted(_))).count()
}

/// The events of all commands that have changed an order. A state hash comes after a number of commands, and the two
/// paths differ in which requests they leave to the engine to reject.
fn order_events(exchange: &Exchange) -> Vec<Event> {
    let is_frame = |event: &&Event| {
        matches!(
            event,
            Event::CommandBegan(_)
                | Event::CommandAnswered(_)
                | Event::CommandRefused(_)
                | Event::FixSessionUpdated(_)
                | Event::StateHashed(_)
        )
    };
    exchange.node.lock().log.iter().flatten().filter(|event| !is_frame(event)).cloned().collect()
}

#[test]
fn usual_requests_get_their_reports_on_every_order_thread_while_the_views_are_blocked() {
    let exchange = Exchange::start(&[HIGH_LIMIT]);
    let mut clients =
        Vec::from_iter((0..ORDER_THREADS).map(|at| Client::log_on(&exchange, &format!("C{at}"))));
    // Each Logon makes the other sessions of its account ask the store for their numbers.
    drop(exchange.gateway.current_views());
    let hold = exchange.hold_views();
    for (at, client) in clients.iter_mut().enumerate() {
        let id = at + 1;
        client.send("D", &format!("11=new-{at}|{RESTING}"));
        client.await_heartbeat();
        client.send("G", &format!("11=change-{at}|37={id}|{}", RESTING.replace("38=1", "38=2")));
        client.send("F", &format!("11=cancel-{at}|41=change-{at}|55=XY"));
        client.await_heartbeat();
        assert_eq!(client.received.len(), 3 * id, "{:#?}", client.received);
    }
    // An order that is rejected needs the views, and the next one must not pass it.
    clients[0].send("D", &format!("11=wrong|{}", RESTING.replace("XY", "YX")));
    clients[0].send("D", &format!("11=last|{RESTING}"));
    drop(hold);
    let responses = clients[0].responses(&exchange);
    assert_eq!(responses.len(), 3 * ORDER_THREADS + 2, "{responses:#?}");
    assert_eq!(responses.iter().filter(|report| report.contains("|150=4|")).count(), ORDER_THREADS);
    assert!(responses[3 * ORDER_THREADS].contains("-1121"), "{responses:#?}");
    assert!(responses[3 * ORDER_THREADS + 1].contains("|11=last|"), "{responses:#?}");
}

#[test]
fn a_change_by_clordid_needs_the_views_only_for_an_order_from_before_the_first_one() {
    let exchange = Exchange::start(&[HIGH_LIMIT]);
    let mut client = Client::log_on(&exchange, "BOT");
    let change = |number: u64| {
        format!("11=c{}|41=c{number}|55=XY|54=1|40=2|44=1|38={}", number + 1, number + 2)
    };
    client.send("D", &format!("11=c0|{RESTING}"));
    // Enough changes for the connection to return to its order thread.
    (0..100).for_each(|number| client.send("G", &change(number)));
    let responses = client.responses(&exchange);
    assert_eq!(responses.iter().filter(|report| report.contains("|150=5|")).count(), 100);
    let _hold = exchange.hold_views();
    let commands = exchange.node.lock().log.len();
    client.send("G", &change(100));
    until("the change", || exchange.node.lock().log.len() == commands + 1);
}

#[test]
fn the_store_resends_what_the_order_threads_have_sent_under_the_same_numbers() {
    let exchange = Exchange::start(&["deposit alice 1000000 X", HIGH_LIMIT]);
    let mut clients = ["A", "B"].map(|name| Client::log_on(&exchange, name));
    let mut random = Random::new(test_support::seed());
    let mut sent = Vec::new();
    // No client waits for its responses, so the views are at any distance behind the order threads.
    for _ in 0..REQUESTS {
        let client = &mut clients[random.place(2)];
        let (msg_type, body) = random_request(&mut random, &mut sent, accepted_orders(&exchange));
        client.send(msg_type, &body);
        match random.below(60) {
            0 => client.send("AF", "584=all|585=7"),
            1 => client.send("q", &format!("11=q{}|530=7", sent.len())),
            2 | 3 => client.await_heartbeat(),
            _ => {}
        }
    }
    for client in &mut clients {
        client.responses(&exchange);
    }
    for client in &mut clients {
        client.responses(&exchange);
        // The session has checked that no number is missing or repeated.
        let first_sent = std::mem::take(&mut client.numbered);
        assert!(first_sent.len() > REQUESTS / 2);
        client.send(msg_type::RESEND_REQUEST, "7=1|16=0");
        client.await_heartbeat();
        assert_eq!(client.numbered, first_sent);
    }
}

const AMOUNTS: &[&str] = &[
    "0",
    "-1",
    "1.",
    ".5",
    "1e0",
    "01",
    "1.000000001",
    "1.000000000",
    "0.00000001",
    "99999999999",
    "184467440737.09551616",
    "92233720368.54775808",
    " 1",
];
const RARE_NAMES: &[&str] = &["a b", "d.3", "é", "0123456789012345678901234567890123456"];
/// Any request may get one of these.
const EXTRAS: &[&str] = &[
    "18=6",
    "18=G",
    "59=0",
    "59=3",
    "59=4",
    "59=6",
    "99=2",
    "99=0",
    "111=1",
    "152=3",
    "110=1",
    "110=0",
    "38=1",
    "58=text",
    "97=N",
    "37=NONE",
    "41=unknown",
];

/// `sent` has the ClOrdIDs and the terms of the orders and changes so far, and `orders` is the number of orders.
fn random_request(
    random: &mut Random,
    sent: &mut Vec<(String, String)>,
    orders: usize,
) -> (&'static str, String) {
    let mut value = |usual: &[&str], rare: &[&str]| {
        let values = if random.chance(1, 25) { rare } else { usual };
        values[random.place(values.len())].to_owned()
    };
    let earlier = sent.last().map_or("first", |(name, _)| name);
    let name = value(&[&format!("n{}", sent.len())], &[&[earlier], RARE_NAMES].concat());
    let symbol = value(&["XY"], &["xy", "YX", "ZY"]);
    let quantity = value(&["1", "2.0", "3.00000000"], AMOUNTS);
    let price = value(&["1", "2.00", "3", "4"], AMOUNTS);
    let mut terms = format!(
        "54={}|40={}",
        value(&["1", "2"], &["5", "x"]),
        value(&["2"], &["1", "3", "4", "J"])
    );
    let msg_type = if sent.is_empty() { "D" } else { random.pick(&["D", "D", "F", "G"]) };
    let mut body = format!("11={name}|55={symbol}");
    if msg_type != "D" {
        let (original, original_terms) = &sent[sent.len() - 1 - random.place(sent.len().min(4))];
        let id = orders.saturating_sub(random.place(3));
        body += &match random.below(3) {
            0 => format!("|41={original}"),
            1 => format!("|37={id}"),
            _ => format!("|41={original}|37={id}"),
        };
        if random.chance(9, 10) {
            terms.clone_from(original_terms);
        }
    }
    body += &format!("|{terms}|38={quantity}");
    if random.chance(19, 20) {
        body += &format!("|44={price}");
    }
    if random.chance(1, 5) {
        body += &format!("|{}", random.pick(EXTRAS));
    }
    sent.push((name, terms));
    (msg_type, body)
}

/// Sends the same requests to two exchanges, of which one runs them all with the views. Returns the responses.
fn compare(venue: &[&str]) -> Vec<String> {
    let exchanges = [Exchange::start(venue), Exchange::start(venue)];
    let [mut usual, mut general] =
        exchanges.each_ref().map(|exchange| Client::log_on(exchange, "BOT"));
    let mut random = Random::new(test_support::seed());
    let mut sent = Vec::new();
    let mut all = Vec::new();
    for _ in 0..REQUESTS {
        let (msg_type, body) =
            random_request(&mut random, &mut sent, accepted_orders(&exchanges[0]));
        usual.send(msg_type, &body);
        general.send(msg_type, &format!("{POSSIBLE_DUPLICATE}{body}"));
        let responses = usual.responses(&exchanges[0]);
        assert_eq!(responses, general.responses(&exchanges[1]), "{msg_type} {body}");
        assert!(!responses.is_empty(), "{msg_type} {body}");
        all.extend(responses);
    }
    let [usual_events, general_events] = exchanges.each_ref().map(order_events);
    for (usual, general) in usual_events.iter().zip(&general_events) {
        assert_eq!(usual, general);
    }
    assert_eq!(usual_events.len(), general_events.len());
    all
}

#[test]
fn a_request_has_the_same_effects_and_responses_with_and_without_the_views() {
    let responses = compare(&["deposit alice 1000000 X", "instrument ZY Z/Y", HIGH_LIMIT]);
    for kind in ["|150=0|", "|150=4|", "|150=5|", "|150=8|", "|150=F|", "|35=9|", "|35=3|", "-2039"]
    {
        let count = responses.iter().filter(|response| response.contains(kind)).count();
        assert!(count >= 10, "{count} responses have {kind}");
    }
}

#[test]
fn both_paths_reach_the_order_limit_at_the_same_request() {
    let responses = compare(&["limit ORDERS 100 per 10 SECOND"]);
    assert!(responses.iter().any(|response| response.contains("-1015")));
}
