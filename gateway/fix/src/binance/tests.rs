//! Tests of the session without sockets: Logon, timers, limits, and the checks of messages.

mod sbe_sessions;

use std::time::Duration;

use fix::frame::FrameError;
use gateway_core::state::Failure;
use gateway_core::testing::{ALICE, NOW};
use gateway_core::wire::outbox::Close;
use protocol::command::key_permission;
use protocol::event::{CommandRefused, KeyRemoved};
use protocol::{ApiKey, Command, CommandPart, MILLISECOND_NS, RejectReason};

use super::testing::{LOGON, TIME, TestClient, Venue};
use crate::Role;
use crate::session::Session;

const ORDER: &str = "11=a|55=LTCBTC|54=1|40=2|38=1|44=2|59=1";
const WORKING: &str = "11=w|55=LTCBTC|54=1|40=2|38=1|44=2|59=1";
const PENDING: &str = "11=p|55=LTCBTC|54=2|40=1|38=1|25010=1|25011=3|25012=0|25013=1";

/// Asserts that the client got one message for each pattern, with the pattern's fields.
#[track_caller]
fn expect(client: &mut TestClient, patterns: &[&str]) {
    let received = client.received();
    let fits = |(message, pattern): (&String, &&str)| {
        pattern.split('|').all(|field| message.split('|').any(|it| it == field))
    };
    let is_expected = received.len() == patterns.len() && received.iter().zip(patterns).all(fits);
    assert!(is_expected, "{received:?} instead of {patterns:?}");
}

#[track_caller]
fn logged_on(venue: &mut Venue, role: Role, comp_id: &str, more: &str) -> TestClient {
    let mut client = venue.connect(role, comp_id);
    let flag = if role == Role::DropCopy { "|9406=Y" } else { "" };
    client.log_on(venue, &format!("{LOGON}{flag}{more}"));
    expect(&mut client, &["35=A|34=1|98=0|108=30|25037=07070707-0707-4707-8707-070707070707"]);
    client
}

fn trader() -> (Venue, TestClient) {
    let mut venue = Venue::default();
    let client = logged_on(&mut venue, Role::OrderEntry, "A", "");
    (venue, client)
}

fn wait(venue: &mut Venue, client: &mut TestClient, seconds: u64) {
    client.now += Duration::from_secs(seconds);
    client.run_timer(venue);
}

#[test]
fn a_wrong_logon_is_rejected_and_ends_the_connection() {
    let mut venue = Venue::default();
    venue.add_key("reader", key_permission::USER_DATA);
    for (from, to, expected) in [
        ("98=0", "98=1", "371=98|25016=-1130"),
        ("108=30", "108=4", "371=108|373=5"),
        ("108=30", "108=61", "371=108|373=5"),
        ("108=30", "108=x", "371=108|373=6"),
        ("141=Y", "141=N", "25016=-1175"),
        ("|25035=2", "", "371=25035|373=1|25016=-1102"),
        ("25035=2", "25035=3", "371=25035|373=5"),
        ("25035=2", "25035=2|25036=0", "371=25036|373=5"),
        ("25035=2", "25035=2|9406=Y", "25016=-1184"),
        ("25035=2", "25035=2|554=x", "371=554|25016=-1170"),
        ("553=key", "553=nobody", "371=553|25016=-2015"),
        ("553=key", "553=reader", "371=553|25016=-2015"),
        ("98=0", "25000=60001|98=0", "371=25000|25016=-1102"),
    ] {
        let mut client = venue.connect(Role::OrderEntry, "A");
        client.log_on(&mut venue, &LOGON.replace(from, to));
        expect(&mut client, &[&format!("35=3|45=1|372=A|{expected}")]);
        assert!(client.outbox.is_closed(), "{to}");
    }
    for (header, expected) in [
        (format!("35=A|49=A|56=SPOT|34=1|52={TIME}"), "373=8|25016=-1022"),
        (format!("35=A|49=A|56=SPOT|34=2|52={TIME}"), "25016=-1179"),
        (format!("35=A|49=A|56=OTHER|34=1|52={TIME}"), "371=56"),
        (format!("35=A|49=TOOLONGID|56=SPOT|34=1|52={TIME}"), "371=49|56=UNKNOWN"),
        (format!("35=0|49=A|56=SPOT|34=1|52={TIME}"), "25016=-1180"),
        (format!("49=A|35=A|56=SPOT|34=1|52={TIME}"), "25016=-1177"),
        ("35=A|49=A|56=SPOT|34=1|52=20240315-06:53:23".to_owned(), "373=10|25016=-1021"),
        ("35=A|49=A|56=SPOT|34=1|52=20240315-06:53:30".to_owned(), "373=10|25016=-1021"),
    ] {
        let mut client = venue.connect(Role::OrderEntry, "A");
        client.send_fields(&mut venue, &format!("{header}|{LOGON}|95=4|96=AAAA"));
        expect(&mut client, &[&format!("35=3|{expected}")]);
        assert!(client.outbox.is_closed(), "{header}");
    }
}

#[test]
fn a_malformed_message_is_rejected_and_never_becomes_a_command() {
    let (mut venue, mut client) = trader();
    let order = |from: &str, to: &str| ("D", ORDER.replace(from, to));
    let list = |orders: &str| ("E", format!("25014=l|1385=2|{orders}"));
    let oto = |from: &str, to: &str| list(&format!("73=2|{WORKING}|{}", PENDING.replace(from, to)));
    for ((msg_type, body), expected) in [
        (order("|54=1", ""), "371=54|373=1|25016=-1102"),
        (order("|44=2", ""), "371=44|373=1|25016=-1102"),
        (order("44=2", "44=2|44=2"), "371=44|373=13|25016=-1171"),
        (order("44=2", "44=2|58=x"), "371=58|373=2|25016=-1170"),
        (order("44=2", "44=2|25000=9"), "371=25000|373=14|25016=-1172"),
        (order("44=2", "44="), "371=44|25016=-1177"),
        (order("44=2", "x=2"), "373=0|25016=-1169"),
        (order("44=2", "44=-2"), "371=44|373=6"),
        (order("44=2", "44=0.000000001"), "371=44|25016=-1111"),
        (order("54=1", "54=11"), "371=54|373=5|25016=-1117"),
        (order("59=1", "59=0"), "371=59|25016=-1115"),
        (order("40=2", "40=1"), "371=59|25016=-1106"),
        (order("40=2", "40=P"), "371=1094|373=1"),
        (order("40=2", "40=4|1102=3"), "371=1100|373=1"),
        (order("40=2", "40=4|1100=4|1101=1|1107=2|1102=3"), "371=1109|373=1"),
        (order("40=2", "40=2|1102=3"), "25016=-1174"),
        (order("11=a", "11=a b"), "371=11|25016=-1100"),
        (order("11=a", "11=é"), "371=11|25016=-1177"),
        (order("LTCBTC", "币安"), "371=55|25016=-1121"),
        (("F", "11=c|55=LTCBTC".into()), "373=1|25016=-1102"),
        (("F", "11=c|55=LTCBTC|37=1|66=1".into()), "25016=-1182"),
        (("q", "11=c|55=LTCBTC|530=7".into()), "371=530|373=5"),
        (list(&format!("73=3|{WORKING}|{PENDING}")), "371=73|373=16|25016=-1188"),
        (list(&format!("73=2|38=1|{WORKING}|{PENDING}")), "373=15|25016=-1173"),
        (list(&format!("73=1|{WORKING}")), "371=73|373=5"),
        (oto("25010=1", "25010=2"), "371=25010|373=16"),
        (oto("25012=0", "25012=1"), "371=25010|25016=-1174"),
        (oto("LTCBTC", "ETHBTC"), "371=55|373=5"),
        (oto("|38=1", ""), "371=38|373=1"),
        (("2", "7=1|16=0".into()), "371=35|25016=-1020"),
        (("A", LOGON.into()), "25016=-1176"),
        (("x", "320=a|559=4".into()), "25016=-1186"),
    ] {
        client.send(&mut venue, msg_type, &body);
        let pattern = format!("35=3|45={}|372={msg_type}|{expected}", client.number);
        expect(&mut client, &[&pattern]);
        assert_eq!(venue.link.take_sent(), [], "{body}");
    }
    client.send(&mut venue, "3", "45=1|anything");
    client.send(&mut venue, "1", "112=still");
    expect(&mut client, &["35=0|112=still"]);
}

#[test]
fn a_lost_message_ends_the_session() {
    let (mut venue, mut client) = trader();
    client.number += 1;
    client.send(&mut venue, "D", ORDER);
    expect(&mut client, &["35=3|45=3|25016=-1179", "35=5"]);
    assert!(client.outbox.is_closed() && venue.link.take_sent().is_empty());
    let mut client = logged_on(&mut venue, Role::OrderEntry, "B", "");
    client.session.handle_garbled(
        &mut venue.gateway.orders(0),
        FrameError::CheckSum { length: 9 },
        b"",
    );
    expect(&mut client, &["35=3|371=10|25016=-1177", "35=5"]);
}

#[test]
fn recv_window_sets_the_deadline_and_without_it_the_time_is_not_checked() {
    let (mut venue, mut client) = trader();
    let old = |number: u32, more: &str| {
        format!("35=D|49=A|56=SPOT|34={number}|52=20240315-06:53:00.839|{more}{ORDER}")
    };
    client.send_fields(&mut venue, &old(2, "25000=27999|"));
    expect(&mut client, &["35=3|45=2|25016=-1021"]);
    client.send_fields(&mut venue, &old(3, "25000=28100.5|"));
    client.send_fields(&mut venue, &old(4, ""));
    let left_ms = |it: &Command| (it.envelope().deadline.0 - NOW.0) / MILLISECOND_NS;
    assert_eq!(venue.link.take_sent().iter().map(left_ms).collect::<Vec<_>>(), [101, 5_000]);
}

#[test]
fn each_request_has_its_own_message_for_a_rejection_by_the_engine() {
    let (mut venue, mut client) = trader();
    let replace = format!("25033=2|37=7|25034=c|{ORDER}");
    for (msg_type, body, part, expected) in [
        ("D", ORDER, CommandPart::Whole, &["35=8|11=a|150=8|39=8|44=2|25016=-2010"][..]),
        ("F", "11=c|55=LTCBTC|41=a", CommandPart::Whole, &["35=9|11=c|41=a|434=1|25016=-2011"]),
        ("q", "11=c|55=LTCBTC|530=1", CommandPart::Whole, &["35=r|11=c|531=0|532=99|25016=-2011"]),
        ("XAK", "11=c|55=LTCBTC|37=7|38=1", CommandPart::Whole, &["35=XAR|11=c|37=7|25016=-2038"]),
        ("XCN", &replace, CommandPart::Cancel, &["35=9|11=c|37=7"]),
        ("XCN", &replace, CommandPart::New, &["35=8|11=a|150=8"]),
        ("XCN", &replace, CommandPart::Whole, &["35=9|11=c", "35=8|11=a|150=8"]),
        (
            "E",
            &format!("25014=l|1385=2|73=2|{WORKING}|{PENDING}"),
            CommandPart::Whole,
            &["35=N|25014=l|429=2|431=7|73=2|11=w|11=p|25016=-2010"],
        ),
    ] {
        client.send(&mut venue, msg_type, body);
        let [command] = &venue.link.take_sent()[..] else { panic!("{:?}", client.received()) };
        venue.respond(command, &[CommandRefused { part, reason: RejectReason::KillSwitch }.into()]);
        expect(&mut client, expected);
    }
    assert_eq!(venue.gateway.shared.console.rejections.lock().count(), 8);
}

#[test]
fn an_unknown_outcome_is_not_reported_as_a_rejected_order() {
    let (mut venue, mut client) = trader();
    client.send(&mut venue, "D", ORDER);
    venue
        .gateway
        .orders(0)
        .pending
        .take_expired(Duration::ZERO)
        .remove(0)
        .request
        .fail(Failure::Unknown);
    expect(&mut client, &["35=3|45=2|372=D|25016=-1007"]);
    venue.link.set_room(0);
    client.send(&mut venue, "D", ORDER);
    expect(&mut client, &["35=8|150=8|25016=-1008"]);
}

#[test]
fn a_logout_is_acknowledged_after_the_responses_to_earlier_requests() {
    let (mut venue, mut client) = trader();
    client.send(&mut venue, "D", ORDER);
    client.send(&mut venue, "5", "");
    assert!(client.received().is_empty() && !client.session.is_reading());
    let rejected = CommandRefused { part: CommandPart::Whole, reason: RejectReason::KillSwitch };
    venue.respond(&venue.link.take_sent()[0], &[rejected.into()]);
    client.run_timer(&mut venue);
    expect(&mut client, &["35=8", "35=5|58=Logout acknowledgment."]);
}

#[test]
fn silence_gets_a_test_request_and_only_its_id_keeps_the_session() {
    let mut venue = Venue::default();
    let mut client = venue.connect(Role::OrderEntry, "A");
    // The session's own messages are sent at the real time, which must be long ago for it.
    client.now += Duration::from_secs(86_400);
    client.log_on(&mut venue, LOGON);
    wait(&mut venue, &mut client, 29);
    expect(&mut client, &["35=A"]);
    client.send(&mut venue, "0", "");
    wait(&mut venue, &mut client, 1);
    expect(&mut client, &["35=0"]);
    wait(&mut venue, &mut client, 29);
    expect(&mut client, &["35=1|112=1"]);
    client.send(&mut venue, "0", "112=1");
    wait(&mut venue, &mut client, 30);
    expect(&mut client, &["35=1|112=2"]);
    wait(&mut venue, &mut client, 29);
    client.send(&mut venue, "0", "112=1");
    wait(&mut venue, &mut client, 1);
    expect(&mut client, &["35=5"]);
}

#[test]
fn the_message_limit_ends_a_session_and_resets_with_its_window() {
    let mut venue = Venue::default();
    let mut client = logged_on(&mut venue, Role::DropCopy, "A", "");
    (0..59).for_each(|_| client.send(&mut venue, "0", ""));
    client.send(&mut venue, "XLQ", "6136=q");
    expect(&mut client, &["35=XLR|6136=q|25004=2|25005=60|25006=60|25007=60|25008=s"]);
    client.now += Duration::from_secs(60);
    (0..60).for_each(|_| client.send(&mut venue, "0", ""));
    assert!(!client.outbox.is_closed());
    client.received();
    client.send(&mut venue, "0", "");
    expect(&mut client, &["35=3|25016=-1181", "35=5"]);
}

#[test]
fn an_account_has_limited_sessions_and_logons_on_each_port() {
    let (mut venue, first) = trader();
    let mut log_on = |number: usize, seconds: u64, expected: &str| {
        let mut client = venue.connect(Role::OrderEntry, &format!("S{number}"));
        client.now = first.now + Duration::from_secs(seconds);
        client.log_on(&mut venue, LOGON);
        expect(&mut client, &[expected]);
    };
    let too_many = "25016=-1034|58=Too many concurrent connections; current limit is '10'.";
    (2..=10).for_each(|number| log_on(number, 0, "35=A"));
    (11..=15).for_each(|number| log_on(number, 0, too_many));
    log_on(16, 29, "58=Too many connection attempts for account; current limit is 15 per '30s'.");
    log_on(17, 30, too_many);
    logged_on(&mut venue, Role::DropCopy, "B", "");
}

#[test]
fn a_comp_id_is_free_after_a_logout_but_not_at_once_after_a_drop() {
    let (mut venue, mut client) = trader();
    client.send(&mut venue, "5", "");
    client.session.closed(&mut venue.gateway.orders(0), None);
    let mut client = logged_on(&mut venue, Role::OrderEntry, "A", "");
    client.session.closed(&mut venue.gateway.orders(0), None);
    for (seconds, expected) in [(59, "35=3|25016=-1033"), (60, "35=A"), (61, "35=3|25016=-1033")] {
        let mut again = venue.connect(Role::OrderEntry, "A");
        again.now = client.now + Duration::from_secs(seconds);
        again.log_on(&mut venue, LOGON);
        expect(&mut again, &[expected]);
    }
}

#[test]
fn only_a_session_that_asked_for_it_cancels_on_disconnect() {
    let (mut venue, mut client) = trader();
    client.session.closed(&mut venue.gateway.orders(0), None);
    assert_eq!(venue.link.take_sent(), []);
    logged_on(&mut venue, Role::OrderEntry, "B", "|8013=Y")
        .session
        .closed(&mut venue.gateway.orders(0), None);
    assert!(matches!(venue.link.take_sent()[..], [Command::MassCancel(it)] if it.account == ALICE));
}

#[test]
fn sessions_end_with_their_key_with_the_link_to_the_cluster_and_with_the_server() {
    let (mut venue, mut orders) = trader();
    let mut market_data = logged_on(&mut venue, Role::MarketData, "B", "");
    venue
        .gateway
        .orders(0)
        .apis
        .each()
        .for_each(|mut api| api.end_user_streams(NOW, Close::CutOff));
    expect(&mut orders, &["35=5"]);
    expect(&mut market_data, &[]);
    venue.publish(&[KeyRemoved { account: ALICE, key: ApiKey::new("key").unwrap() }.into()]);
    expect(&mut market_data, &["35=5|58=The API key is no longer valid."]);
    let (mut venue, mut client) = trader();
    venue.add_key("key", key_permission::USER_DATA);
    expect(&mut client, &["35=5|58=The API key is no longer valid."]);
    let mut client = logged_on(&mut venue, Role::DropCopy, "B", "");
    venue.gateway.shut_down();
    expect(&mut client, &["35=B", "35=5"]);
}
