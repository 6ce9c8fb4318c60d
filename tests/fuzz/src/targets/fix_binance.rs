//! Fuzzes a Binance FIX session. Its messages must be well-formed and numbered without gaps, and each order
//! request must get a response or become a command, but never both.
//!
//! The first byte selects the port, and each line is a step:
//!
//! | line | step |
//! |---|---|
//! | `TYPE FIELDS` | a message with a valid header; a Logon also gets a valid signature |
//! | `!FIELDS` | a message with any header |
//! | `+` | 20 seconds pass |
//!
//! The target for FIX SBE logs on by itself. Its input is the port's byte, and then messages between
//! [`FRAME_END`]s, each without its framing header, number and time.

use std::time::Duration;

use fix::{Message, tag};
use gateway_fix::Role;
use gateway_fix::binance::testing::{LOGON, TIME, TestClient, Venue, sbe_frame};
use gateway_fix::session::Session;
use protocol::event::CommandRefused;
use protocol::{Command, CommandPart, RejectReason};
use sbe::frame::{HEADER_BYTES, SOFH_BYTES};
use sbe::{FIX, SchemaId};

use crate::feedback::note;
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "fix_binance", run: fix_binance, corpus, words: WORDS, length_max: 2_048 };
pub const SBE_TARGET: Target = Target {
    name: "fix_binance_sbe",
    run: fix_binance_sbe,
    corpus: sbe_corpus,
    words: SBE_WORDS,
    length_max: 2_048,
};

const FRAME_END: u8 = 0xfd;
/// Nulls, the largest number, a field separator, and values of enums.
const SBE_WORDS: &[&str] = &["\0", "\x7f\x7f\x7f\x7f\x7f\x7f\x7f\x7f", "\x0144=1", "~", "P", "4"];
const WORDS: &[&str] = &[
    "|",
    "\n+\n",
    "\n5 \n",
    "|25000=1",
    "|18=6",
    "|40=P",
    "|1094=4|835=1",
    "|836=3|211=2",
    "|1100=4|1101=1|1107=2",
    "|1109=U",
    "|25009=50",
    "|111=0.5",
    "|152=9",
    "|25001=5",
    "|25002=1",
    "|25046=Y",
    "|25050=1|25051=1",
    "|66=1",
    "|25010=1|25011=3|25012=0|25013=1",
    "99999999999999999999",
];
const REQUESTS: [&str; 6] = ["D", "E", "F", "q", "XCN", "XAK"];

fn sample_steps() -> [String; 8] {
    let order = "11=a|55=LTCBTC|54=1|40=2|38=1|44=2|59=1";
    let pair = |filled: &str, first: u8| {
        let (count, second) = (first + 1, first + 1);
        format!(
            "11=b|55=LTCBTC|54=2|40=3|38=1|1100=4|1101=1|1107=2|1109=D|1102=1|25010={count}|{filled}25011=2|25012={second}|25013=2|\
             11=c|55=LTCBTC|54=2|40=2|18=6|38=1|44=3|25010={count}|{filled}25011=1|25012={first}|25013=2"
        )
    };
    [
        format!("D {order}|847=1000000|7940=-1"),
        format!("XCN 25033=2|25038=2|37=1|25034=c|{order}"),
        format!("E 25014=l|1385=1|73=2|{}", pair("", 0)),
        format!("E 25014=l|1385=2|73=3|{order}|{}", pair("25011=3|25012=0|25013=2|", 1)),
        "F 11=c|55=LTCBTC|41=a\nF 11=c|55=LTCBTC|25015=l".to_owned(),
        "XAK 11=c|55=LTCBTC|37=1|38=1\nq 11=c|55=LTCBTC|530=1".to_owned(),
        "XLQ 6136=a\n1 112=a\n+\n+\n0 112=1\n5 58=bye".to_owned(),
        format!("!35=D|49=A|56=SPOT|34=2|52={TIME}|25000=100.5|{order}"),
    ]
}

fn corpus() -> Vec<Vec<u8>> {
    let steps = sample_steps();
    let mut inputs: Vec<String> = steps.iter().map(|it| format!("0A {LOGON}\n{it}")).collect();
    inputs.push(format!("1A {LOGON}|9406=Y|25036=2\n{}", steps[6]));
    inputs.push(format!("2A {LOGON}\n{}", steps[0]));
    inputs.extend(steps.iter().map(|it| format!("0A {LOGON}|25050=1|25051=0\n{it}")));
    inputs.into_iter().map(String::into_bytes).collect()
}

fn sbe_corpus() -> Vec<Vec<u8>> {
    let input = |port: u8, steps: &str| {
        let mut input = vec![port];
        for (msg_type, body) in steps.lines().filter_map(|it| it.split_once(' ')) {
            let frame = sbe_frame(msg_type, body);
            input.extend(&frame[SOFH_BYTES..SOFH_BYTES + SchemaId::HEADER_BYTES]);
            input.extend(&frame[HEADER_BYTES..]);
            input.push(FRAME_END);
        }
        input
    };
    let market_data =
        "x 320=a|559=4\nV 262=a|263=1|264=5|146=1|55=LTCBTC|267=2|269=0|269=1\nV 262=a|263=2";
    let steps = sample_steps();
    let orders = steps.iter().flat_map(|it| [input(0, it), input(3, it)]);
    orders.chain([input(1, &steps[6]), input(2, market_data)]).collect()
}

pub fn fix_binance_sbe(data: &[u8]) {
    let Some((port, messages)) = data.split_first() else { return };
    let (mut venue, role) = (Venue::default(), Role::ALL[usize::from(*port) % 3]);
    let mut client = TestClient { sends_sbe: true, ..venue.connect(role, "A") };
    let options = match role {
        Role::OrderEntry if *port > 0 => "|25036=2|25045=2|25000=100",
        Role::DropCopy => "|9406=Y",
        _ => "",
    };
    client.log_on(&mut venue, &format!("{LOGON}{options}"));
    assert!(client.received()[0].contains("|35=A|"));
    let mut received = 1;
    for (header, body) in messages
        .split(|it| *it == FRAME_END)
        .filter_map(|it| it.split_at_checked(SchemaId::HEADER_BYTES))
    {
        if client.outbox.is_closed() {
            break;
        }
        let mut frame = [&[0; 4][..], &sbe::frame::ENCODING_TYPE.to_le_bytes(), header].concat();
        frame.resize(HEADER_BYTES, 0);
        frame.extend(body);
        let decoded = FIX.decode(&frame[SOFH_BYTES..]).ok();
        client.send_frame(&mut venue, frame);
        let (mut frames, commands) = (client.received_frames(), venue.link.take_sent());
        assert!(
            commands.is_empty() || commands.len() == 1 && frames.is_empty() && decoded.is_some()
        );
        commands.iter().for_each(|command| reject(&mut venue, command));
        frames.extend(client.received_frames());
        let template = FIX.header(&[header, &[0; 12]].concat()).expect("a whole header").template;
        let may_be_silent =
            FIX.template(template).is_ok_and(|it| ["0", "3", "V"].contains(&it.msg_type));
        assert!(!frames.is_empty() || may_be_silent && decoded.is_some(), "no response");
        for frame in frames {
            let message = FIX.decode(&frame[SOFH_BYTES..]).expect("a valid response");
            received += 1;
            assert_eq!(message.header.seq_num, received);
            note((message.name(), message.get("ErrorCode").as_i64()));
        }
    }
    client.session.closed(&mut venue.gateway.orders(0), None);
    assert!(venue.gateway.orders(0).pending.is_empty());
}

fn reject(venue: &mut Venue, command: &Command) {
    let rejected = CommandRefused { part: CommandPart::Whole, reason: RejectReason::KillSwitch };
    venue.respond(command, &[rejected.into()]);
}

pub fn fix_binance(data: &[u8]) {
    let Some((port, steps)) = data.split_first() else { return };
    let mut venue = Venue::default();
    let mut client = venue.connect(Role::ALL[usize::from(*port) % 3], "A");
    let mut received = 0;
    for step in String::from_utf8_lossy(steps).lines() {
        if client.outbox.is_closed() {
            break;
        }
        let is_request = run_step(&mut venue, &mut client, step);
        let (mut messages, commands) = (client.received(), venue.link.take_sent());
        assert!(commands.len() + usize::from(!messages.is_empty()) <= 1, "{step}: {messages:?}");
        for command in &commands {
            reject(&mut venue, command);
            messages.extend(client.received());
        }
        assert!(!messages.is_empty() || !is_request && commands.is_empty(), "{step}: no response");
        for message in messages {
            received += 1;
            check_message(&message, received);
        }
    }
    client.session.closed(&mut venue.gateway.orders(0), None);
    assert!(venue.gateway.orders(0).pending.is_empty() && client.session.next_timeout().is_none());
}

/// Returns `true` if the step was an order request.
fn run_step(venue: &mut Venue, client: &mut TestClient, step: &str) -> bool {
    let (msg_type, fields) = step.split_once(' ').unwrap_or((step, ""));
    match step.strip_prefix('!') {
        Some(fields) => client.send_fields(venue, fields),
        None if step == "+" => {
            client.now += Duration::from_secs(20);
            client.run_timer(venue);
        }
        None if msg_type == "A" => client.log_on(venue, fields),
        None => client.send(venue, msg_type, fields),
    }
    REQUESTS.contains(&msg_type)
}

fn check_message(text: &str, number: u64) {
    let bytes = text.replace('|', "\x01");
    let message = Message::parse(bytes.as_bytes());
    assert_eq!(
        (&message.error, message.number(tag::MSG_SEQ_NUM)),
        (&None, Ok(Some(number))),
        "{text}"
    );
    let has_group = ["N", "XLR", "y"].contains(&message.msg_type());
    assert!(
        has_group || message.fields.iter().all(|it| message.all(it.tag).count() == 1),
        "{text}"
    );
    if message.msg_type() == "3" {
        assert!(
            message.get(tag::ERROR_CODE).is_some() && message.get(tag::TEXT).is_some(),
            "{text}"
        );
    }
    note((
        message.msg_type(),
        message.get(tag::ERROR_CODE),
        message.get(tag::SESSION_REJECT_REASON),
    ));
}
