//! Tests of the interceptor between a client and a session that the test plays.

use std::sync::Arc;

use gateway_core::Options;
use gateway_core::testing::FakeLink;
use gateway_core::testing::wire::fairness;
use gateway_core::wire::intercept::Forwarded;
use gateway_core::wire::listener::{Peer, Security};
use protocol::random::Random;
use tempfile::TempDir;

use super::*;
use crate::{Faults, FixInterceptor, Rule, Settings, VenueNames};

const ORDER: &str = "D|11=a|55=X|54=1|40=2|38=1|44=2";
const ACK: &str = "8|11=a|37=5|55=X|150=0|39=0|40=2|54=1|14=0|32=0";
const FILL: &str = "8|11=a|37=5|55=X|150=F|39=2|40=2|54=1|14=1|32=1";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Dialect {
    Standard,
    Binance,
    BinanceSbe,
}
use Dialect::{Binance, BinanceSbe, Standard};

const DIALECTS: [Dialect; 3] = [Standard, Binance, BinanceSbe];

/// A connection that is logged on. Each side has sent message 1.
struct Wire {
    dialect: Dialect,
    faults: Arc<Faults>,
    interceptor: FixInterceptor,
    /// The last MsgSeqNum of the session.
    number: u32,
    _folder: TempDir,
}

impl Wire {
    fn new(dialect: Dialect, rules: &[Value]) -> Wire {
        let (mut options, folder) = (Options::default(), TempDir::new().unwrap());
        options.fix.comp_id = if dialect == Standard { "B" } else { "C" }.into();
        let gateway = gateway_core::testing::gateway(&options, &FakeLink::default());
        let outbox = Arc::new(gateway.outbox());
        let rule = |it: &Value| Rule::parse(it.as_object().unwrap().clone()).unwrap();
        let settings = Settings {
            seed: 1,
            rules: rules.iter().enumerate().map(|(at, it)| (format!("r{at}"), rule(it))).collect(),
            configured: VenueNames::default(),
            hit_files: ["old", "new"].map(|it| folder.path().join(it)),
            is_lockstep: false,
            latency: None,
        };
        let spot = binance_spot::register(&gateway);
        let faults = Faults::new(Arc::clone(&spot), spot, settings).unwrap();
        let address = "127.0.0.1:1".parse().unwrap();
        let peer = Peer {
            placement: gateway_core::testing::placement(),
            address,
            local: address,
            number: 1,
            is_spare: false,
            limits_by_address: false,
            lane: None,
            security: Security::Plain,
            fairness: Arc::new(fairness()),
        };
        let interceptor =
            FixInterceptor::new(&faults, &peer, FixPort::OrderEntry, &outbox, |_, _| {
                Default::default()
            });
        let mut wire = Wire { dialect, faults, interceptor, number: 0, _folder: folder };
        wire.client_sends("A|25000=5000|553=key");
        assert_eq!(wire.session_sends(&["A|108=30|25037=id"]), "A:1");
        wire
    }

    fn encode(&self, text: &str) -> Vec<u8> {
        let bytes = message(text);
        if self.dialect == BinanceSbe { sbe::tag_value::from_text(&bytes).unwrap() } else { bytes }
    }

    /// Returns the messages that the session gets.
    fn receive(&mut self, bytes: &[u8]) -> Vec<Vec<u8>> {
        let core = &mut self.faults.state.gateway.orders(0);
        self.interceptor.receive(core, bytes);
        std::iter::from_fn(|| self.interceptor.next_message(core)).collect()
    }

    fn client_sends(&mut self, text: &str) -> String {
        summary(&self.receive(&self.encode(text)).concat())
    }

    fn forward(&mut self, texts: &[&str], is_last: bool) -> (Vec<u8>, Forwarded) {
        let (before, mut sent, mut out) = (self.number, Vec::new(), Vec::new());
        for text in texts {
            let mut bytes = self.encode(text);
            self.number += 1;
            wire::renumber(&mut bytes, self.number);
            sent.extend(bytes);
        }
        let end = self.interceptor.forward(&sent, before, is_last, &mut out);
        (out, end)
    }

    fn session_sends(&mut self, texts: &[&str]) -> String {
        summary(&self.forward(texts, false).0)
    }

    fn hits(&self) -> u64 {
        self.faults.state.rules().entries.iter().map(|it| it.hit).sum()
    }
}

/// Returns the type and the number of each message, such as `8:2`. A `*` stands for PossDupFlag.
fn summary(mut messages: &[u8]) -> String {
    let mut all = Vec::new();
    while let Some((bytes, rest)) = wire::split(messages) {
        let fields = wire::to_text(bytes).expect("a valid frame");
        assert_eq!(fix::frame::next(&fields, usize::MAX), Ok(Some(fields.len())));
        let message = Message::parse(&fields);
        let mark = if text(&message, tag::POSS_DUP_FLAG) == "Y" { "*" } else { "" };
        all.push(format!("{}:{}{mark}", message.msg_type(), seq_num(&message)));
        messages = rest;
    }
    all.join(" ")
}

#[test]
fn only_a_standard_session_shows_a_changed_order_in_its_numbers() {
    for (rule, standard, binance) in [
        (json!({ "on": "user:NEW", "do": "drop" }), "8:3 0:4", "8:2 0:3"),
        (json!({ "on": "user:NEW", "do": "repeat" }), "8:2 8:2* 8:3 0:4", "8:2 8:3 8:4 0:5"),
        (json!({ "on": "user:NEW", "do": "swap", "hold": "9m" }), "8:3 8:2* 0:4", "8:2 8:3 0:4"),
    ] {
        for dialect in DIALECTS {
            let mut wire = Wire::new(dialect, std::slice::from_ref(&rule));
            let sent = [wire.session_sends(&[ACK, FILL]), wire.session_sends(&["0"])].join(" ");
            assert_eq!(sent, if dialect == Standard { standard } else { binance }, "{rule}");
        }
    }
}

#[test]
fn a_resent_report_is_not_dropped_again() {
    let mut wire = Wire::new(Standard, &[json!({ "on": "user", "do": "drop" })]);
    assert_eq!(wire.session_sends(&[FILL]), "");
    assert_eq!(wire.client_sends("2|7=2|16=0"), "2:7");
    wire.number -= 1;
    let resent = wire.session_sends(&[&format!("{FILL}|43=Y|122=20231114-22:13:20.000")]);
    assert_eq!((resent, wire.hits()), ("8:2*".into(), 1));
}

#[test]
fn an_error_takes_the_number_of_the_message_that_it_replaces() {
    for (executed, received, response) in [(true, "D:7", ACK), (false, "1:7", "0|112=fault-7")] {
        for dialect in DIALECTS {
            let rule =
                json!({ "on": "trade", "do": "fail", "as": "timeout", "executed": executed });
            let mut wire = Wire::new(dialect, &[rule]);
            assert_eq!(wire.client_sends(ORDER), received);
            let expected = if dialect == Standard { "j:2 8:3" } else { "3:2 8:3" };
            assert_eq!(wire.session_sends(&[response, FILL]), expected, "{dialect:?}");
        }
    }
}

#[test]
fn a_cut_withholds_the_response_and_all_that_follows() {
    for dialect in DIALECTS {
        let mut wire =
            Wire::new(dialect, &[json!({ "on": "trade", "do": "cut", "executed": true })]);
        wire.client_sends(ORDER);
        let (sent, end) = wire.forward(&["0", ACK, FILL], false);
        assert_eq!((summary(&sent), end), ("0:2".into(), Forwarded::Reset));
        assert!(wire.forward(&[], true).0.is_empty());
    }
}

#[tokio::test]
async fn no_message_overtakes_a_delayed_one() {
    for dialect in DIALECTS {
        let mut wire =
            Wire::new(dialect, &[json!({ "on": "trade", "do": "delay", "before": "9m" })]);
        assert_eq!([wire.client_sends(ORDER), wire.client_sends("0")], ["", ""]);
        let mut wire = Wire::new(dialect, &[json!({ "on": "user", "do": "delay", "after": "9m" })]);
        assert_eq!(wire.session_sends(&["0", FILL, "0"]), "0:2");
        assert_eq!(summary(&wire.forward(&[], true).0), "8:3 0:4");
    }
}

#[test]
fn the_recv_window_of_a_logon_applies_to_orders_only_in_fix_sbe() {
    for (dialect, hits) in [(Binance, 0), (BinanceSbe, 1)] {
        let mut wire = Wire::new(dialect, &[json!({ "on": "*", "do": "clock", "by": "9s" })]);
        wire.client_sends(ORDER);
        let shift = wire.faults.state.gateway.orders(0).request_faults.clock_ns;
        assert_eq!((wire.hits(), shift), (hits, hits as i64 * 9_000_000_000));
    }
}

/// Changes some bytes of a message's fields, and keeps its frame valid.
fn damaged(wire: &Wire, text: &str, random: &mut Random) -> Vec<u8> {
    let mut bytes = wire.encode(text);
    let is_sbe = wire.dialect == BinanceSbe;
    let (start, end) = match is_sbe {
        true => (sbe::frame::SOFH_BYTES, bytes.len()),
        false => (bytes.windows(3).position(|it| it == b"35=").unwrap(), bytes.len() - 8),
    };
    for _ in 0..random.below(4) {
        let any = random.number() as u8;
        bytes[start + random.place(end - start)] = random.pick(&[0, 1, b'=', b'9', 0xff, any]);
    }
    if !is_sbe {
        let sum = bytes[..=end].iter().fold(0_u8, |sum, it| sum.wrapping_add(*it));
        bytes[end + 4..end + 7].copy_from_slice(format!("{sum:03}").as_bytes());
    }
    bytes
}

#[test]
fn any_request_reaches_the_session_once_and_the_client_gets_valid_messages() {
    let rules = [
        json!({ "on": "*", "do": "fail", "as": "timeout", "executed": false, "chance": "0.3" }),
        json!({ "on": "*", "do": "fail", "as": "gateway", "executed": true, "chance": "0.3" }),
        json!({ "on": "trade", "do": "fail", "as": "forbidden", "chance": "0.3" }),
        json!({ "on": "*", "do": "novelty" }),
        json!({ "on": "user", "do": "repeat", "chance": "0.3" }),
    ];
    let requests = [
        ORDER,
        "F|11=c|41=a|55=X",
        "XCN|11=b|41=a|25033=1|55=X|54=1|40=1",
        "q|11=m|55=X|530=1",
        "V|262=v|263=1|264=5|267=1|269=0",
        "XLQ|6136=l",
        "A|25000=1|553=key",
    ];
    let seed = test_support::seed();
    let mut random = Random::new(seed);
    for dialect in DIALECTS {
        let (mut wire, mut last) = (Wire::new(dialect, &rules), 1);
        for _ in 0..1_000 {
            let bytes = damaged(&wire, random.pick(&requests), &mut random);
            let [received] = &wire.receive(&bytes)[..] else { panic!("seed {seed}") };
            let number = wire::to_text(&bytes).map_or(0, |it| seq_num(&Message::parse(&it)));
            if *received != bytes {
                assert_eq!(summary(received), format!("1:{number}"), "seed {seed}");
            }
            let own = [format!("0|112=fault-{number}"), format!("3|45={number}|58=No")];
            let sent = wire.session_sends(&[random.pick(&[&own[0], &own[1], ACK, FILL])]);
            for message in sent.split(' ').filter(|it| !it.ends_with('*')) {
                last += 1;
                assert!(message.ends_with(&format!(":{last}")), "seed {seed}: {sent}");
            }
        }
        assert!(wire.hits() > 300, "seed {seed}");
    }
}
