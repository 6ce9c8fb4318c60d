//! Tests of sessions in FIX SBE: their modes, their responses, and invalid frames.

use sbe::FIX;
use sbe::frame::{HEADER_BYTES, SOFH_BYTES};

use super::*;
use crate::binance::testing::sbe_frame;
use crate::session::Received;

const SBE_RESPONSES: &str = "|25050=1|25051=2";
/// The places of the template, the schema and the version in a frame.
const TEMPLATE: usize = SOFH_BYTES + 2;
const SCHEMA: usize = SOFH_BYTES + 4;
const VERSION: usize = SOFH_BYTES + 6;

fn connect_sbe(venue: &mut Venue, role: Role, comp_id: &str) -> TestClient {
    TestClient { sends_sbe: true, ..venue.connect(role, comp_id) }
}

fn sbe_trader(more: &str) -> (Venue, TestClient) {
    let mut venue = Venue::default();
    let mut client = connect_sbe(&mut venue, Role::OrderEntry, "A");
    client.log_on(&mut venue, &format!("{LOGON}{more}"));
    expect(&mut client, &["35=A|34=1|108=30|25052=N"]);
    (venue, client)
}

fn templates(client: &mut TestClient) -> Vec<&'static str> {
    let name = |frame: Vec<u8>| FIX.decode(&frame[SOFH_BYTES..]).unwrap().name();
    client.received_frames().into_iter().map(name).collect()
}

fn reject_in_engine(venue: &mut Venue) -> Command {
    let [command] = <[_; 1]>::try_from(venue.link.take_sent()).unwrap();
    let rejected = CommandRefused { part: CommandPart::Whole, reason: RejectReason::KillSwitch };
    venue.respond(&command, &[rejected.into()]);
    command
}

#[test]
fn each_port_responds_in_sbe_to_requests_in_both_encodings() {
    for (role, sends_sbe) in Role::ALL.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let mut venue = Venue::default();
        let mut client = TestClient { sends_sbe, ..venue.connect(role, "A") };
        let flag = if role == Role::DropCopy { "|9406=Y" } else { "" };
        client.log_on(&mut venue, &format!("{LOGON}{flag}{SBE_RESPONSES}"));
        client.send(&mut venue, "1", "112=a");
        client.send(&mut venue, "XLQ", "6136=a");
        client.send(&mut venue, "x", "320=a|559=4");
        client.send(&mut venue, "5", "");
        let list = if role == Role::MarketData { "InstrumentList" } else { "Reject" };
        assert_eq!(
            templates(&mut client),
            ["LogonAck", "Heartbeat", "LimitResponse", list, "Logout"]
        );
    }
}

#[test]
fn a_request_in_sbe_has_the_command_and_the_rejection_of_its_text() {
    let stop = "11=a|55=LTCBTC|54=2|40=4|38=1.5|44=0.02|59=3|1100=4|1101=1|1107=2|1109=D|1102=0.03|25009=50";
    for (msg_type, body, expected) in [
        ("D", stop.to_owned(), &["35=8|11=a|150=8|38=1.5|44=0.02|1102=0.03|25016=-2010"][..]),
        ("F", "11=c|55=LTCBTC|66=4".into(), &["35=9|11=c|66=4|25016=-2011"]),
        ("q", "11=c|55=LTCBTC|530=1".into(), &["35=r|11=c|531=0|25016=-2011"]),
        ("XAK", "11=c|55=LTCBTC|37=7|38=0.5".into(), &["35=XAR|37=7|38=0.5|25016=-2038"]),
        ("XCN", format!("25033=2|41=o|25034=c|{ORDER}"), &["35=9|11=c|41=o", "35=8|11=a|150=8"]),
        (
            "E",
            format!("25014=l|1385=2|73=2|{WORKING}|{PENDING}"),
            &["35=N|25014=l|431=7|73=2|11=w|11=p|25016=-2010"],
        ),
    ] {
        let mut venue = Venue::default();
        let text = (logged_on(&mut venue, Role::OrderEntry, "A", SBE_RESPONSES), venue);
        let (venue, client) = sbe_trader("");
        let [of_text, of_sbe] = [text, (client, venue)].map(|(mut client, mut venue)| {
            client.send(&mut venue, msg_type, &body);
            let command = reject_in_engine(&mut venue);
            expect(&mut client, expected);
            command
        });
        assert_eq!(of_sbe, of_text);
    }
}

#[test]
fn mini_reports_need_sbe_and_only_acks() {
    let (mut venue, mut client) = sbe_trader("|25036=2|25045=2");
    client.send(&mut venue, "D", ORDER);
    reject_in_engine(&mut venue);
    assert_eq!(templates(&mut client), ["ExecutionReportAck"]);
    for more in ["|25036=2|25045=2", "|25045=2|25050=1|25051=1"] {
        let mut client = venue.connect(Role::OrderEntry, "B");
        client.log_on(&mut venue, &format!("{LOGON}{more}"));
        expect(&mut client, &["35=3|371=25045"]);
    }
}

#[test]
fn the_logon_checks_the_schema_and_marks_an_earlier_version() {
    for (schema, expected) in [
        ("25050=1|25051=0", "35=A|25052=Y"),
        ("25050=1|25051=1", "35=A|25052=Y"),
        ("25050=1|25051=2", "35=A|25052=N"),
        ("25050=1|25051=3", "35=3|25016=-1153"),
        ("25050=2|25051=1", "35=3|25016=-1153"),
        ("25050=1", "35=3|25016=-1153"),
    ] {
        let mut venue = Venue::default();
        let mut client = venue.connect(Role::OrderEntry, "A");
        client.log_on(&mut venue, &format!("{LOGON}|{schema}"));
        expect(&mut client, &[expected]);
    }
}

#[test]
fn the_recv_window_of_the_logon_applies_to_orders() {
    let (mut venue, mut client) = sbe_trader("|25000=250");
    client.send(&mut venue, "D", ORDER);
    let deadline = venue.link.take_sent()[0].envelope().deadline;
    assert_eq!((deadline.0 - NOW.0) / MILLISECOND_NS, 250);
}

#[test]
fn an_invalid_frame_is_rejected_and_never_becomes_a_command() {
    let (mut venue, mut client) = sbe_trader("");
    let order = sbe_frame("D", ORDER);
    let list = sbe_frame("E", &format!("25014=l|1385=2|73=2|{WORKING}|{PENDING}"));
    let with = |frame: &[u8], at: usize, bytes: &[u8]| {
        [&frame[..at], bytes, &frame[at + bytes.len()..]].concat()
    };
    // ClOrdID is the last text but one.
    let id = order.len() - "\x06LTCBTC".len() - 1;
    for (frame, expected) in [
        (with(&order, TEMPLATE, &[1, 1]), "25016=-1152"),
        (with(&order, SCHEMA, &[3]), "25016=-1153"),
        (with(&order, VERSION, &[9]), "25016=-1153"),
        (with(&order, SOFH_BYTES, &[0xff]), "25016=-1221"),
        (order[..order.len() - 1].to_vec(), "25016=-1221"),
        ([&order[..], &[0]].concat(), "25016=-1221"),
        (with(&order, HEADER_BYTES, &[-9i8 as u8]), "25016=-1221|371=25054|373=5"),
        (with(&order, HEADER_BYTES, &[100]), "371=44|373=6"),
        (with(&order, HEADER_BYTES + 10, b"9"), "25016=-1221|371=40|373=5"),
        (with(&order, HEADER_BYTES + 10, b"~"), "25016=-1116|371=40|373=5"),
        (with(&order, HEADER_BYTES + 10, &[0]), "25016=-1221|371=40|373=1"),
        (with(&order, id, &[fix::SOH]), "25016=-1177|371=11"),
        (with(&order, id, &[0xff]), "25016=-1221|371=11"),
        (with(&order, id + 4, &[fix::SOH]), "25016=-1177|371=55"),
        (with(&list, HEADER_BYTES + 4, &[200]), "25016=-1221|371=73|373=16"),
        (sbe_frame("8", ORDER), "25016=-1020"),
    ] {
        client.send_frame(&mut venue, frame);
        let pattern = format!("35=3|45={}|{expected}", client.number);
        expect(&mut client, &[&pattern]);
        assert_eq!(venue.link.take_sent(), [], "{expected}");
    }
    client.number += 1;
    client.send_frame(&mut venue, order);
    expect(&mut client, &["35=3|25016=-1179", "35=5"]);
}

#[test]
fn an_invalid_framing_header_ends_the_session() {
    for (error, code) in [
        (FrameError::BeginString, "25016=-1177"),
        (FrameError::BodyLength, "25016=-1152"),
        (FrameError::TooLong, "25016=-1152"),
    ] {
        let (venue, mut client) = sbe_trader("");
        let received = Received::new(client.now, &venue.gateway.orders(0).state);
        client.session.handle_sbe_frame(&mut venue.gateway.orders(0), Err(error), received);
        expect(&mut client, &[code, "35=5"]);
        assert!(client.outbox.is_closed());
    }
    let mut venue = Venue::default();
    let mut client = connect_sbe(&mut venue, Role::OrderEntry, "A");
    client.send(&mut venue, "D", ORDER);
    expect(&mut client, &["35=3|25016=-1180"]);
}
