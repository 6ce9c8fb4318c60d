//! Tests of the session against messages that are written out here.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fix::{Message, frame, msg_type, tag};
use protocol::{SECOND_NS, Stamp};
use ring::signature::{ED25519, UnparsedPublicKey};

use super::*;
use sdk::Credentials;

const FIRST: Stamp = Stamp(SECOND_NS);
const LATER: Stamp = Stamp(2 * SECOND_NS);

/// Returns each message without the fields that never vary.
fn short(mut bytes: &[u8]) -> Vec<String> {
    let mut messages = Vec::new();
    while let Some(length) = frame::next(bytes, 1_000).unwrap() {
        let fields = Message::parse(&bytes[..length]).fields.into_iter();
        let shown = fields.filter(|it| ![8, 9, 10, 49, 52, 56].contains(&it.tag));
        let shown = shown.map(|it| format!("{}={}", it.tag, String::from_utf8_lossy(it.value)));
        messages.push(shown.collect::<Vec<_>>().join("|").replace("19700101-00:00:", ""));
        bytes = &bytes[length..];
    }
    messages
}

/// Returns whether the message is for the application, and the session's responses.
fn receive(session: &mut FixSession, text: &str) -> Result<(bool, Vec<String>), String> {
    let (bytes, mut out) = (text.replace('|', "\x01"), Vec::new());
    let handled = session.handle(&Message::parse(bytes.as_bytes()), || LATER, &mut out);
    handled.map(|it| (it, short(&out))).map_err(|it| it.to_string())
}

fn log_on(session: &mut FixSession) -> Vec<String> {
    let mut out = Vec::new();
    session.log_on(FIRST, &mut out);
    short(&out)
}

fn logged_on() -> FixSession {
    let mut session = FixSession::resumable(Credentials::new("key", "secret"), "DESK");
    assert_eq!(log_on(&mut session), ["35=A|34=1|98=0|108=30|553=key|554=secret"]);
    assert_eq!(receive(&mut session, "35=A|34=1"), Ok((false, vec![])));
    session
}

#[test]
fn a_binance_logon_signs_its_header_and_resets_the_numbers() {
    let private = Ed25519Key::generate().unwrap();
    let public = STANDARD.decode(private.public_key()).unwrap();
    let mut session = FixSession::new(FixKey::Ed25519("key".into(), private), "DESK");
    for _ in 0..2 {
        let mut out = Vec::new();
        session.log_on(FIRST, &mut out);
        let logon = Message::parse(&out);
        let signature = STANDARD.decode(logon.get(tag::RAW_DATA).unwrap()).unwrap();
        let payload = b"A\x01DESK\x01SPOT\x011\x0119700101-00:00:01.000";
        assert!(
            UnparsedPublicKey::new(&ED25519, &public[12..]).verify(payload, &signature).is_ok()
        );
        assert_eq!(logon.flag(tag::RESET_SEQ_NUM_FLAG), Ok(Some(true)));
    }
}

#[test]
fn a_gap_is_requested_once_and_each_message_is_delivered_once() {
    let mut session = logged_on();
    for (text, is_delivered, responses) in [
        ("35=8|34=4", false, &["35=2|34=2|7=2|16=0"][..]),
        ("35=8|34=5", false, &[]),
        ("35=4|34=2|43=Y|123=Y|36=4", false, &[]),
        ("35=8|34=4|43=Y", true, &[]),
        ("35=8|34=4|43=Y", false, &[]),
        ("35=8|34=5|43=Y", true, &[]),
        ("35=1|34=6|112=x", false, &["35=0|34=3|112=x"]),
        ("35=8|34=8", false, &["35=2|34=4|7=7|16=0"]),
    ] {
        let (delivered, sent) = receive(&mut session, text).unwrap();
        assert!(delivered == is_delivered && sent == responses, "{text}: {sent:?}");
    }
    let repeated = receive(&mut session, "35=8|34=5");
    assert_eq!(repeated, Err("message 5 has no PossDupFlag, but 7 is next".into()));
}

#[test]
fn after_a_reconnect_orders_are_resent_and_session_messages_are_gap_filled() {
    let mut session = logged_on();
    for kind in [msg_type::HEARTBEAT, msg_type::NEW_ORDER_SINGLE] {
        session.send(kind, FIRST, &mut Vec::new(), |it| _ = it.text(tag::CL_ORD_ID, "a"));
    }
    log_on(&mut session);
    let rejected = receive(&mut session, "35=5|34=2|58=no leader");
    assert_eq!(rejected, Err("Logon rejected: no leader".into()));
    assert!(log_on(&mut session)[0].starts_with("35=A|34=5|"));
    assert_eq!(receive(&mut session, "35=A|34=3").unwrap().1, ["35=2|34=6|7=2|16=0"]);
    let resent = [
        "35=4|34=2|43=Y|122=02.000|123=Y|36=3",
        "35=D|34=3|43=Y|122=01.000|11=a",
        "35=4|34=4|43=Y|122=02.000|123=Y|36=7",
    ];
    assert_eq!(receive(&mut session, "35=2|34=4|7=2|16=0").unwrap().1, resent);
    assert_eq!(receive(&mut session, "35=2|34=5|7=3|16=3").unwrap().1, resent[1..2]);
}
