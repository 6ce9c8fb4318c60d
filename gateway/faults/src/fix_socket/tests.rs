//! Tests of the translation of FIX messages. `tests/acceptance/certify` tests the rules with real clients.

mod interceptor;

use fix::time::Precision;
use fix::{Header, Message, tag};
use protocol::Stamp;
use serde_json::{Value, json};

use super::fields::{seq_num, text};
use super::logon::{Encoding, Logon};
use super::requests::{FixRequest, Part};
use super::{reports, wire};
use crate::lane::FixPort;
use crate::rule::target::{FIX_METHODS, Target};
use crate::rule::types::Action;

/// Returns message 7. `text` is its type and its body, such as `D|11=a`.
fn message(text: &str) -> Vec<u8> {
    let (msg_type, body) = text.split_once('|').unwrap_or((text, ""));
    let header = Header {
        msg_type,
        sender_comp_id: b"A",
        target_comp_id: b"B",
        msg_seq_num: 7,
        sending_time: Stamp(1_700_000_000_123_456_000),
        precision: Precision::Microseconds,
        orig_sending_time: None,
    };
    let mut bytes = Vec::new();
    header.write(&mut bytes, |fields| {
        for (tag, value) in body.split('|').filter_map(|it| it.split_once('=')) {
            fields.text(tag.parse().unwrap(), value);
        }
    });
    bytes
}

fn request(text: &str) -> FixRequest {
    FixRequest::read(&Message::parse(&message(text))).unwrap()
}

fn logon(is_standard: bool) -> Logon {
    let (bytes, comp_id) = (message("A|553=key|554=secret"), if is_standard { "B" } else { "C" });
    Logon::read(&Message::parse(&bytes), Encoding::Text, FixPort::OrderEntry, comp_id)
}

#[test]
fn each_method_of_fix_is_one_that_rules_can_name() {
    let requests = "D F G XAK q F|66=1 E|1385=1 E|1385=2|73=2 E|1385=2|73=3 E|25046=Y|73=2 \
                    E|25046=Y|73=3 H AF XLQ x V|264=5|269=0 V|264=1|269=1";
    let methods: Vec<&str> = requests.split(' ').map(|it| request(it).method).collect();
    assert_eq!(methods, Vec::from_iter(FIX_METHODS.iter().map(|method| method.label())));
    assert!(methods.iter().all(|it| Target::parse(it).is_ok()));
}

#[test]
fn a_response_is_told_from_the_reports_around_it() {
    for (sent, response, others) in [
        ("D|11=a", "8|11=a|150=0", "8|11=a|150=F 8|11=b|150=0 3|45=6"),
        ("D|11=a", "j|45=7", "9|11=a"),
        ("F|11=c|41=a", "8|11=c|41=a|150=4", "8|11=a|150=F"),
        ("G|11=c|41=a", "9|11=c|41=a", "9|11=d|41=a"),
        ("XCN|11=b|41=a|25033=1", "9|11=c|41=a", "8|11=c|41=a|150=4"),
        ("XCN|11=b|41=a|25033=2", "8|11=b|150=8", "9|11=c|41=a"),
        ("q|11=m", "r|11=m", "8|11=m|150=4"),
        ("H|11=a", "8|11=a|150=I", "8|11=a|150=I|584=m 8|11=a|150=F"),
        ("V|262=v|269=0", "W|262=v", "X|262=v W|262=w"),
    ] {
        let part = |text| request(sent).part_of_response(&Message::parse(&message(text)));
        assert_eq!(part(response), Some(Part::Last), "{sent}");
        assert!(others.split(' ').all(|it| part(it).is_none()), "{sent}");
    }
}

#[test]
fn rejections_of_both_dialects_get_their_code() {
    let check = |sent, text, status: u16, body: Value| {
        let real = reports::response(&request(sent), &Message::parse(&message(text)), Vec::new());
        assert_eq!((real.status, serde_json::from_str(&real.body).unwrap()), (status, body));
    };
    check("D", "8|39=8|25016=-2010|58=No money", 400, json!({ "code": -2010, "msg": "No money" }));
    check("D", "8|39=8|58=-2010 No money", 400, json!({ "code": -2010, "msg": "No money" }));
    check("D", "3|25016=-1006|58=Unknown", 500, json!({ "code": -1006, "msg": "Unknown" }));
    check(
        "D",
        "3|58=Tag 54 is required.",
        400,
        json!({ "code": -1000, "msg": "Tag 54 is required." }),
    );
    check("AF", "8|37=NONE|39=8|150=I|912=Y", 200, json!([]));
}

#[test]
fn an_action_is_allowed_only_where_it_has_an_effect() {
    let allows = |text, is_standard, action| {
        request(text).allows(&Message::parse(&message(text)), &logon(is_standard))(&action)
    };
    assert!(allows("D|25000=100", false, Action::Clock(1)) && allows("D", false, Action::Novelty));
    assert!(!allows("D", false, Action::Clock(1)) && allows("D", true, Action::Clock(1)));
    assert!(!allows("D", true, Action::Novelty));
    assert!(!allows("H", true, Action::Lag(std::time::Duration::from_secs(1))));
    let delay = || Action::Delay { before: None, after: None };
    assert!(allows("D", true, delay()) && !allows("D|43=Y", true, delay()));
}

#[test]
fn a_logon_is_recorded_without_its_secrets() {
    let bytes = message("A|553=key|554=secret|95=3|96=abc");
    let params = request("A").params(&Message::parse(&bytes), &logon(true), &Default::default());
    let expected =
        json!({ "msgType": "A", "msgSeqNum": "7", "senderCompId": "A", "userData": "true" });
    assert_eq!(params, expected);
}

#[test]
fn a_changed_message_is_valid_in_both_encodings() {
    let report = message("8|11=a|37=5|55=X|150=0|39=0|40=2|54=1|14=0|32=0");
    for original in [sbe::tag_value::from_text(&report).unwrap(), report] {
        let mut changed = wire::add_field(&original);
        wire::renumber(&mut changed, 1_000);
        assert!(changed.len() > original.len());
        let twice = changed.repeat(2);
        assert_eq!(wire::split(&twice), Some((&changed[..], &changed[..])));
        let fields = wire::to_text(&changed).unwrap();
        let read = Message::parse(&fields);
        let seen = (seq_num(&read), text(&read, tag::ORDER_ID), text(&read, tag::SYMBOL));
        assert_eq!(seen, (1_000, "5", "X"));
    }
}
