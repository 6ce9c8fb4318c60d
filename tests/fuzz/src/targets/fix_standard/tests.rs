use std::collections::BTreeSet;
use std::time::Duration;

use accounts::{Accounts, Kept};
use fix::{Message, shown, tag};
use fix_sessions::{ReportedOrders, Reporter, SESSIONS_PER_ACCOUNT_MAX, Store};
use marketdata::{History, Market};
use protocol::event::CommandBegan;
use protocol::fix_session::{CompId, FIX_CONNECTION_IDS, FixSessionAction, FixSessionUpdated};
use protocol::{AccountId, Event, Quantity, Stamp};
use random_log::{RandomLog, Shape};

use super::client::{body, checked, encode, logon};
use super::cluster::{self, ACCOUNT, Cluster, KEPT};
use super::{simulation, with_header};

const ORDER: &str = "35=D|11=a|55=BTCUSDT|54=1|40=2|38=0.01|44=29000|";

/// A session that is logged on, and that a test drives message by message.
struct Script(Cluster, usize);

impl Script {
    fn new(kept: usize) -> Script {
        let mut script = Script(Cluster::new(2, kept), 0);
        script.log_on(0, &logon(1, script.0.now), &["35=A|34=1"]);
        script
    }

    fn log_on(&mut self, node: usize, logon: &[u8], expected: &[&str]) {
        self.1 = self.0.connect(node, logon);
        self.expect(expected);
    }

    #[track_caller]
    fn send(&mut self, fields: &str, expected: &[&str]) {
        let message = with_header(&body(fields), self.0.expected(self.1), &self.0);
        self.0.sockets[self.1].to_server.push_back(message);
        self.expect(expected);
    }

    /// Checks that these messages arrive, each with at least these fields.
    #[track_caller]
    fn expect(&mut self, expected: &[&str]) {
        self.0.settle();
        let arrived: Vec<String> =
            self.0.sockets[self.1].to_client.drain(..).map(|it| shown(&it)).collect();
        let has = |(message, fields): (&String, &&str)| {
            fields.split('|').all(|it| message.contains(&format!("|{it}")))
        };
        assert!(
            arrived.len() == expected.len() && arrived.iter().zip(expected).all(has),
            "{arrived:#?}"
        );
    }

    fn is_closed(&self) -> bool {
        self.0.sockets[self.1].is_closed()
    }
}

#[test]
fn the_simulation_reaches_every_kind_of_recovery() {
    let outcomes: Vec<_> = (0..40).map(simulation::run).collect();
    assert!(
        outcomes.iter().any(|it| it.resends.0 > 0) && outcomes.iter().any(|it| it.resends.1 > 0)
    );
    assert!(outcomes.iter().any(|it| it.lost_rejections > 0));
    assert!(outcomes.iter().any(|it| it.late_commands > 0));
}

#[test]
fn a_malformed_request_is_rejected_with_its_tag_and_reaches_no_engine() {
    let mut script = Script::new(KEPT);
    for (fields, expected) in [
        ("35=D|11=a|55=BTCUSDT|54=1|38=1|", "35=3|45=2|371=40|373=1|372=D"),
        (&ORDER.replace("54=1", "54=Z"), "35=3|371=54|373=5"),
        (&ORDER.replace("38=0.01", "38=1e3"), "35=3|371=38|373=6"),
        (&format!("{ORDER}44=1|"), "35=3|371=44|373=13"),
        (&format!("{ORDER}58=|"), "35=3|371=58|373=4"),
        (&format!("{ORDER}x=1|"), "35=3|373=0"),
        (&format!("{ORDER}43=Y|"), "35=3|371=122|373=1"),
        ("35=*|", "35=3|373=11"),
        ("35=2|7=5|16=4|", "35=3|371=16|373=5"),
        ("35=4|123=Y|36=2|", "35=3|371=36|373=5"),
        ("35=BB|", "35=j|372=BB|380=3"),
        (&format!("{ORDER}110=0.01|"), "35=8|150=8|103=11|58=-1020 MinQty"),
        (&format!("{ORDER}18=G|"), "35=8|150=8|103=11"),
        (&format!("{ORDER}59=6|"), "35=8|150=8|103=11"),
        (&format!("{ORDER}43=Y|122=20241231-23:58:00|"), "35=8|150=8|103=8"),
    ] {
        script.send(fields, &[expected]);
    }
    assert!(!script.0.log.iter().flatten().any(|it| matches!(it, Event::OrderAccepted(_))));
    script.send(ORDER, &["35=8|150=0"]);
}

#[test]
fn a_wrong_party_time_or_number_ends_the_session() {
    for (fields, expected) in [
        ("35=0|49=OTHER|", &["35=3|373=9", "35=5"][..]),
        ("35=0|52=20241231-23:57:59|", &["35=3|373=10", "35=5"]),
        ("35=0|34=1|", &["35=5|58=MsgSeqNum too low, expecting 2 but received 1"]),
        ("35=0|34=x|", &["35=5|58=Tag 34"]),
    ] {
        let mut script = Script::new(KEPT);
        script.send(fields, expected);
        assert!(script.is_closed());
    }
}

/// The cases are numbered as in "FIX Session-level Test Cases and Expected Behaviors" of FIX 4.4. Each begins after
/// the Logon, and has the responses to its message and the inbound number that is expected then; 0 if it ends.
#[test]
fn the_session_cases_of_the_standard_hold() {
    let (earlier, later) = ("43=Y|122=20241231-23:59:59|", "43=Y|122=20250101-00:00:09|");
    for (case, fields, responses, next) in [
        ("2a, 5", "35=0|", &[][..], 3),
        ("2b", "35=0|34=5|", &["35=2|7=2|16=0"], 2),
        ("2c", "35=0|34=1|", &["35=5"], 0),
        ("2e", &format!("35=0|34=1|{earlier}"), &[], 2),
        ("2f", &format!("35=0|{later}"), &["35=3|373=10", "35=5"], 0),
        ("2g", "35=0|43=Y|", &["35=3|371=122|373=1"], 3),
        ("2k", "35=0|56=OTHER|", &["35=3|373=9", "35=5"], 0),
        ("2o", "35=0|52=20250101-00:02:01|", &["35=3|373=10", "35=5"], 0),
        ("2q", "35=ZZ|", &["35=3|373=11"], 3),
        ("2r", "35=R|", &["35=j|380=3"], 3),
        ("2t", "112=a|35=1|", &[], 2),
        ("4b", "35=1|112=a|", &["35=0|112=a"], 3),
        ("7", "35=3|45=1|", &[], 3),
        ("8", "35=2|7=1|16=0|", &["35=4|34=1|123=Y|36=2"], 3),
        ("10a", "35=4|34=5|123=Y|36=9|", &["35=2|7=2"], 2),
        ("10b", "35=4|123=Y|36=9|", &[], 9),
        ("10c", &format!("35=4|34=1|{earlier}123=Y|36=9|"), &[], 2),
        ("10d", "35=4|34=1|123=Y|36=9|", &["35=5"], 0),
        ("10e", "35=4|123=Y|36=2|", &["35=3|373=5"], 3),
        ("11a", "35=4|34=1|36=9|", &[], 9),
        ("11b", "35=4|34=7|36=2|", &[], 2),
        ("11c", "35=4|36=1|", &["35=3|373=5"], 2),
        ("13b", "35=5|", &["35=5"], 0),
        ("14b", "35=1|", &["35=3|371=112|373=1"], 3),
        ("14d", "35=1|112=|", &["35=3|373=4"], 3),
        ("14f", "35=2|7=x|16=0|", &["35=3|373=6"], 3),
        ("14h", "35=0|49=CLIENT|49=CLIENT|", &["35=3|373=13"], 3),
        ("20", "35=2|34=5|7=1|16=0|", &["35=4|34=1", "35=2|7=2"], 2),
    ] {
        let mut script = Script::new(KEPT);
        script.send(fields, responses);
        assert_eq!(
            if script.is_closed() { 0 } else { script.0.expected(script.1) },
            next,
            "{case}"
        );
    }
}

#[test]
fn a_logout_waits_for_the_rejection_of_an_earlier_request() {
    let mut script = Script::new(KEPT);
    let cancel = encode("F", 2, None, script.0.now, &body("11=b|41=a|55=BTCUSDT|"));
    script.0.sockets[0].to_server.push_back(cancel);
    script.send("35=5|34=3|", &["35=9|41=a|102=1", "35=5"]);
    script.log_on(1, &logon(4, script.0.now), &["35=A|34=4"]);
}

#[test]
fn silence_gets_a_test_request_and_then_a_logout() {
    let mut script = Script::new(KEPT);
    for (seconds, expected) in [(2, "35=0"), (1, "35=1"), (2, "35=0"), (1, "35=5")] {
        script.0.pass_time(Duration::from_secs(seconds));
        script.expect(&[expected]);
    }
    assert!(script.is_closed());
}

#[test]
fn a_resend_of_messages_that_are_no_longer_kept_says_so() {
    let mut script = Script::new(2);
    for id in ["a", "b", "c"] {
        script.send(&ORDER.replace("11=a", &format!("11={id}")), &["35=8"]);
    }
    let news = "35=B|34=1|43=Y|58=Messages 1 to 2 cannot be resent";
    script.send("35=2|7=1|16=0|", &[news, "35=4|34=2|36=3", "34=3|43=Y|11=b", "34=4|43=Y|11=c"]);
}

#[test]
fn a_logon_continues_resets_or_is_too_low() {
    let mut script = Script::new(KEPT);
    script.send(ORDER, &["35=8|34=2"]);
    script.log_on(1, &logon(1, script.0.now), &["35=5|34=3|58=MsgSeqNum too low"]);
    script.log_on(1, &logon(5, script.0.now), &["35=A|34=4", "35=2|34=5|7=3|16=0"]);
    let reset = encode("A", 1, None, script.0.now, &body("98=0|108=0|141=Y|553=k|554=s|"));
    script.log_on(0, &reset, &["35=A|34=1|141=Y"]);
    assert!(script.0.sockets[..3].iter().all(|it| it.is_closed()));
    script.send("35=AF|584=all|585=7|", &["34=2|150=I|11=a|911=1|912=Y"]);
}

#[test]
fn a_node_without_the_history_takes_only_a_logon_that_starts_at_one() {
    let mut script = Script::new(KEPT);
    script.send(ORDER, &["35=8|34=2"]);
    script.0.nodes[1].store = Store::new(KEPT);
    script.0.nodes[1].store.is_incomplete = true;
    script.log_on(1, &logon(3, script.0.now), &[]);
    assert!(script.is_closed());
    script.log_on(1, &logon(1, script.0.now), &["35=A|34=1"]);
    script.log_on(0, &logon(2, script.0.now), &["35=A|34=2"]);
}

fn log_on(store: &mut Store, account: AccountId, name: &str, number: u32) {
    let mut update = fix_sessions::Outgoing::logout("").update(account, CompId::new(name).unwrap());
    update.action = FixSessionAction::Logon;
    let command = CommandBegan {
        sequence: protocol::Sequence(number.into()),
        stamp: Stamp(0),
        origin: Default::default(),
        session: FIX_CONNECTION_IDS.start + number,
        request: 1,
        kind: 0,
    };
    let accounts = Accounts::new(Kept { closed_orders_max: 0, fills_max: 0 }, 0);
    store.apply(
        &FixSessionUpdated { update }.into(),
        &command,
        &accounts,
        &Market::new(History::default()),
        engine::RULES_VERSION,
    );
}

#[test]
fn a_session_above_the_limit_replaces_the_oldest() {
    let mut store = Store::new(KEPT);
    (0..=SESSIONS_PER_ACCOUNT_MAX as u32)
        .for_each(|it| log_on(&mut store, ACCOUNT, &it.to_string(), it));
    let names: Vec<_> = store.of_account(ACCOUNT).iter().map(|it| it.comp_id.to_string()).collect();
    assert_eq!(names, (1..=SESSIONS_PER_ACCOUNT_MAX).map(|it| it.to_string()).collect::<Vec<_>>());
}

/// Lists, icebergs, pegs, auctions and self-trade prevention all cause reports.
#[test]
fn reports_of_any_market_have_unique_ids_and_do_not_depend_on_retention() {
    let shape = Shape { instruments: 3, accounts: 4, open_orders: 60, ..Shape::default() };
    check_reports(RandomLog::extended(test_support::seed(), shape));
    check_reports(RandomLog::stocks(test_support::seed(), shape));
}

/// An order thread formats a report at once, and the store only for a resend. Few are kept, so that blocks are dropped.
#[test]
fn a_kept_report_has_the_text_that_was_sent() {
    const KEPT_HERE: usize = 300;
    let shape = Shape { instruments: 3, accounts: 1, open_orders: 60, ..Shape::default() };
    let seed = test_support::seed();
    for log in [RandomLog::extended(seed, shape), RandomLog::stocks(seed, shape)] {
        let mut accounts = Accounts::new(Kept { closed_orders_max: 0, fills_max: 1 }, 0);
        let mut market = Market::new(History::default());
        let mut store = Store::new(KEPT_HERE);
        let mut reported = ReportedOrders::default();
        let mut sent = Vec::new();
        log_on(&mut store, AccountId(1), "KEPT", 1_000_001);
        log.play(6_000, |_, _, events| {
            let Some(Event::CommandBegan(command)) = events.first() else { return };
            for event in events.chunks(1) {
                cluster::apply(event, command, (&mut accounts, &mut market, &mut store));
                let reporter = Reporter { accounts: &accounts, market: &market, command };
                for order in reported.of(&event[0]).filter(|order| order.account == AccountId(1)) {
                    let mut text = Vec::new();
                    if reporter.write(&event[0], &order, &mut text) {
                        sent.push(text);
                    }
                }
            }
            accounts.settle();
            let session = store.session(AccountId(1), &CompId::new("KEPT").unwrap()).unwrap();
            let kept =
                sent.iter().enumerate().skip(sent.len().saturating_sub(KEPT_HERE)).step_by(37);
            for (index, text) in kept {
                assert_eq!(shown(&session.message(index as u32 + 2).unwrap().text()), shown(text));
            }
        });
        assert!(sent.len() > 3 * KEPT_HERE, "{}", sent.len());
    }
}

fn check_reports(log: RandomLog) {
    let mut nodes = [0, 1_000].map(|closed_orders_max| {
        let accounts = Accounts::new(Kept { closed_orders_max, fills_max: 1 }, 0);
        let mut store = Store::new(KEPT);
        (1..=4).for_each(|id| log_on(&mut store, AccountId(id), "BOT", 1_000_000 + id));
        (accounts, Market::new(History::default()), store)
    });
    log.play(6_000, |_, _, events| {
        let Some(Event::CommandBegan(command)) = events.first() else { return };
        for (accounts, market, store) in &mut nodes {
            cluster::apply(events, command, (accounts, market, store));
            accounts.settle();
        }
    });
    let sessions = |node: usize| (1..=4).map(move |id| (node, AccountId(id)));
    let bodies = |node| -> Vec<Vec<u8>> {
        let all = sessions(node)
            .filter_map(|(node, id)| nodes[node].2.session(id, &CompId::new("BOT").unwrap()));
        let messages =
            all.flat_map(|it| (2..it.next_outbound).map(|number| it.message(number).unwrap()));
        messages.filter(|it| it.msg_type == "8").map(|it| it.text().to_vec()).collect()
    };
    assert_eq!(bodies(0), bodies(1));
    let mut ids = BTreeSet::new();
    for report in bodies(0) {
        checked(&encode("8", 1, None, Stamp(0), &report));
        let message = Message::parse(&report);
        let quantity = |tag| message.text(tag).unwrap().map(|it| Quantity::parse(it).unwrap().0);
        let id = message.required(tag::EXEC_ID).unwrap().to_owned();
        assert!(id == "0" || ids.insert(id), "{}", shown(&report));
        let (executed, open) =
            (quantity(tag::CUM_QTY).unwrap(), quantity(tag::LEAVES_QTY).unwrap());
        // An amend over REST may go below the executed quantity, which leaves nothing open.
        let room = quantity(tag::ORDER_QTY).unwrap_or(0).saturating_sub(executed);
        assert!(open <= room, "{}", shown(&report));
    }
    assert!(ids.len() > 1_000, "{}", ids.len());
}
