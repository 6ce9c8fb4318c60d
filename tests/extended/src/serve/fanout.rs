//! Tests of the fan-out with a real `nats-server`. JetStream must have exactly the event log and its streams,
//! whichever process was killed.

use std::collections::HashSet;
use std::path::Path;
use std::time::Duration;

use async_nats::jetstream::stream::{Config, DiscardPolicy, RetentionPolicy};
use binance_streams::Relay;
use core_tests::support::for_each_event;
use harness::child::{Process, Server, Setting};
use harness::cluster;
use harness::http::{Http, rest};
use marketdata::{History, Market};
use node::offline::Folder;
use protocol::event::CommandBegan;
use protocol::random::Random;
use protocol::{Event, Sequence, Stamp};
use store::segment::LogKind;
use test_support::{pause, until};

use crate::nats::{StoredMessage, TcpProxy, read_all, start_nats, with_jetstream};

const STREAM: &str = "OUTCRY";
/// The number of rounds in the test suite, and the variable that sets more.
const ROUNDS: u64 = 8;
const ROUNDS_VARIABLE: &str = "OUTCRY_SOAK_FANOUT";
/// Leaders that are killed, and orders before each kill.
const LEADERS: usize = 4;
const ORDERS: usize = 30;
const TOPICS: [&str; 4] = ["trade", "depth@100ms", "kline_1m", "obi"];

/// A metric of the fan-out, or `None` if it is not exported.
fn metric(server: &Server, name: &str) -> Option<u64> {
    let page = Http::new(&server.http).get("/metrics").text;
    let prefix = format!("outcry_fanout_{name} ");
    page.lines().find_map(|line| line.strip_prefix(&prefix)?.strip_suffix(".0")?.parse().ok())
}

/// Waits until JetStream has nearly everything.
#[track_caller]
fn catch_up(server: &Server) {
    until("the fan-out has caught up", || {
        metric(server, "connected") == Some(1)
            && metric(server, "behind_commands").is_some_and(|behind| behind < 100)
    });
}

/// The expected content according to the event log: all event bytes, and the subject and payload of each
/// message.
fn expected(data: &Path) -> (Vec<u8>, Vec<(String, String)>) {
    let folder = Folder::open(data).unwrap();
    let end = folder.end(LogKind::Events).unwrap();
    let (market, topics) = (Market::new(History::default()), TOPICS.map(str::to_owned));
    let mut relay = Relay::new(topics.to_vec(), market, Stamp(0), Sequence::NONE);
    let (mut events, mut command) = (Vec::new(), None::<CommandBegan>);
    for_each_event(
        folder.reader(LogKind::Events, store::ReadFrom::Start, end).unwrap(),
        end,
        |view, _, _| {
            let event = Event::decode(view).unwrap();
            if let Event::CommandBegan(began) = &event {
                command = Some(*began);
            }
            relay.apply(&event, command.as_ref().unwrap());
            events.extend_from_slice(view.bytes);
        },
    );
    relay.settle();
    let output = relay.take().into_iter().map(|output| {
        let (symbol, topic) = output.stream.split_once('@').unwrap();
        (format!("outcry.streams.{symbol}.{topic}"), output.payload.to_string())
    });
    (events, output.collect())
}

/// JetStream has every event and every message once, in order.
fn check(data: &Path, stored: &[StoredMessage]) {
    assert_eq!(check_prefix(data, stored), (0, 0), "events and messages are missing at the end");
}

/// Checks that JetStream has a correct prefix. Returns how many bytes of events and how many stream messages
/// it still lacks.
fn check_prefix(data: &Path, stored: &[StoredMessage]) -> (usize, usize) {
    let ids: HashSet<&str> = stored.iter().map(|it| it.id.as_str()).collect();
    assert_eq!(ids.len(), stored.len(), "an id came twice");
    for (sequence, message) in (1..).zip(stored) {
        assert_eq!(message.sequence, sequence, "a place is missing");
    }
    let (events, streams) = expected(data);
    let (logged, output): (Vec<&StoredMessage>, Vec<&StoredMessage>) =
        stored.iter().partition(|it| it.subject == "outcry.events");
    let logged: Vec<u8> = logged.into_iter().flat_map(|it| &it.payload).copied().collect();
    let same = logged.iter().zip(&events).take_while(|(a, b)| a == b).count();
    assert_eq!(same, logged.len(), "events differ from there on");
    for (found, (subject, payload)) in output.iter().zip(&streams) {
        let text = String::from_utf8_lossy(&found.payload);
        assert_eq!((&found.subject, &*text), (subject, payload.as_str()), "{}", found.id);
    }
    assert!(output.len() <= streams.len());
    (events.len() - logged.len(), streams.len() - output.len())
}

/// Sends orders and cancels until the process is dropped or the exchange is down.
fn trade(setting: &Setting, seed: u64) -> Process {
    let (env, seed) = (setting.data().join("demo.env"), seed.to_string());
    let rate = ["--rate", "1000", "--warm-up", "0", "--seconds", "3600", "--tolerate-disconnect"];
    let mut arguments = vec!["load", "--env", env.to_str().unwrap(), "--seed", &seed];
    arguments.extend(rate);
    Process::start(&arguments, &setting.data().with_extension("load"))
}

#[test]
fn jetstream_has_everything_once_whoever_is_killed() {
    let folder = tempfile::tempdir().unwrap();
    let store = folder.path().join("jetstream");
    let Some(mut nats) = start_nats(folder.path(), Some(&store), &[]) else { return };
    let proxy = TcpProxy::new();
    proxy.forward_to(nats.port);
    let url = format!("nats://127.0.0.1:{}", proxy.port);
    let setting = Setting::demo(folder.path()).set("fanout.url", &url);
    let mut server = setting.start();
    let mut trading = trade(&setting, 0);
    let rounds = std::env::var(ROUNDS_VARIABLE).ok().and_then(|it| it.parse().ok());
    let seed = test_support::seed();
    let mut random = Random::new(seed);

    for round in 0..rounds.unwrap_or(ROUNDS) {
        pause(Duration::from_millis(random.below(800)));
        let victims = 1 + random.below(7);
        println!("round {round}: victims {victims:03b}");
        if victims & 1 != 0 {
            proxy.cut();
        }
        if victims & 2 != 0 {
            nats.kill();
            pause(Duration::from_millis(random.below(300)));
        }
        if victims & 4 != 0 {
            server.process.kill();
            server = setting.start();
            trading = trade(&setting, round);
        }
        if victims & 2 != 0 {
            nats = start_nats(folder.path(), Some(&store), &[]).unwrap();
            proxy.forward_to(nats.port);
        }
        if random.below(2) == 0 {
            catch_up(&server);
        }
    }
    drop(trading);
    catch_up(&server);
    server.stop();
    let (_, stored) = read_all(nats.port, STREAM);
    check(&setting.data(), &stored);
    println!("{} messages", stored.len());
}

#[test]
fn a_new_leader_goes_on_where_the_last_one_stopped() {
    let folder = tempfile::tempdir().unwrap();
    let store = folder.path().join("jetstream");
    let Some(nats) = start_nats(folder.path(), Some(&store), &[]) else { return };
    let (url, addresses) = (format!("nats://127.0.0.1:{}", nats.port), cluster::peer_addresses());
    let setting = |node| cluster::setting(folder.path(), node, &addresses).set("fanout.url", &url);
    let settings: Vec<Setting> = (1..=3).map(setting).collect();
    cluster::begin(&settings);
    let mut servers: Vec<Server> = settings.iter().map(Setting::start).collect();
    until("three votes", || servers.iter().all(cluster::is_ready));
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let order = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("price", "90"),
    ];
    for _ in 0..LEADERS {
        let leader = cluster::leader(&servers[0]);
        for _ in 0..ORDERS {
            let base = &servers[(leader + 1) % 3].http;
            rest(base).signed(&credentials, "POST", "/api/v3/order", &order).unwrap();
        }
        servers[leader].process.kill();
        let others = [&servers[(leader + 1) % 3], &servers[(leader + 2) % 3]];
        until("another publisher", || {
            others.iter().any(|it| metric(it, "behind_commands").is_some_and(|behind| behind < 10))
        });
        servers[leader] = settings[leader].start();
        until("its return", || servers.iter().all(cluster::is_ready));
    }
    let end = cluster::cluster_status(&servers[0])["committed"]["sequence"].as_u64().unwrap();
    let has_all = |stored: &[StoredMessage]| {
        let events = stored.iter().rfind(|it| it.subject == "outcry.events").unwrap();
        events.id.parse::<u64>().unwrap() >= end
    };
    until("all of it", || has_all(&read_all(nats.port, STREAM).1));
    servers.into_iter().for_each(Server::stop);
    let (_, stored) = read_all(nats.port, STREAM);
    // The node that stopped first has a shorter log than the others.
    let last = settings.iter().map(Setting::data).max_by_key(|data| expected(data).0.len());
    check_prefix(&last.unwrap(), &stored);
}

/// An exchange that cannot publish logs the reason once, and keeps trading.
#[track_caller]
fn check_error(folder: &Path, url: &str, expected_message: &str) -> (Setting, Server) {
    let name = expected_message.split(' ').next_back().unwrap();
    let folder = folder.join(name);
    std::fs::create_dir(&folder).unwrap();
    let setting = Setting::quiet(&folder, "").set("fanout.url", url);
    let server = setting.start();
    until("three attempts have failed", || metric(&server, "failures_total") >= Some(3));
    let output = server.process.output();
    let lines: Vec<&str> = output.lines().filter(|line| line.contains("fan-out: ")).collect();
    assert!(
        matches!(lines[..], [line] if line.contains(expected_message)),
        "{expected_message}: {lines:?}"
    );
    assert!(!output.contains("hidden"), "{output}");
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").ok();
    (setting, server)
}

#[test]
fn a_server_that_does_not_work_is_logged_once_and_costs_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let Some(plain) = start_nats(folder.path(), None, &[]) else { return };
    let login = ["--user", "me", "--pass", "hidden-right"];
    let guarded = start_nats(folder.path(), None, &login).unwrap();
    let proxy = TcpProxy::new();
    let url = |login: &str, port| format!("nats://{login}127.0.0.1:{port}");
    let wrong = url("me:hidden-wrong@", guarded.port);
    check_error(folder.path(), &url("", proxy.port), "no connection to NATS");
    check_error(folder.path(), &wrong, "rejects the login");
    let right = url("me:hidden-right@", guarded.port);
    check_error(folder.path(), &right, "has no JetStream");
    // This server gets JetStream only later.
    let unborn = folder.path().join("late");
    std::fs::create_dir(&unborn).unwrap();
    let (setting, server) = check_error(&unborn, &url("", plain.port), "has no JetStream");
    server.stop();
    let store = folder.path().join("jetstream");
    let nats = start_nats(folder.path(), Some(&store), &[]).unwrap();
    let server = setting.set("fanout.url", &url("", nats.port)).start();
    catch_up(&server);
}

#[test]
fn a_stream_that_takes_nothing_loses_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let store = folder.path().join("jetstream");
    let Some(nats) = start_nats(folder.path(), Some(&store), &[]) else { return };
    let small = Config {
        name: STREAM.to_owned(),
        subjects: vec!["outcry.>".to_owned()],
        max_messages: 3,
        discard: DiscardPolicy::New,
        ..Config::default()
    };
    let large = Config { max_messages: -1, ..small.clone() };
    with_jetstream(nats.port, async |context| context.create_stream(small).await.map(drop))
        .unwrap();
    let url = format!("nats://127.0.0.1:{}", nats.port);
    let (setting, server) = check_error(folder.path(), &url, "is full");
    with_jetstream(nats.port, async |context| context.update_stream(large).await.map(drop))
        .unwrap();
    catch_up(&server);
    until("the stream accepts messages", || {
        server.process.output().contains("takes messages again")
    });
    server.stop();
    check(&setting.data(), &read_all(nats.port, STREAM).1);
    // Another exchange with the same names must not change the stream.
    let before = read_all(nats.port, STREAM).1.len();
    drop(check_error(folder.path(), &url, "belongs to another exchange"));
    assert_eq!(read_all(nats.port, STREAM).1.len(), before);
}

#[test]
fn a_server_elsewhere_is_reached_over_tls() {
    let folder = tempfile::tempdir().unwrap();
    let store = folder.path().join("jetstream");
    let file = |name: &str| {
        let path = test_support::repository_path("tests/system/src/serve/feed_live").join(name);
        path.to_str().unwrap().to_owned()
    };
    let (certificate, key) = (file("certificate.pem"), file("key.pem"));
    let encrypted = ["--tls", "--tlscert", &certificate, "--tlskey", &key];
    let Some(nats) = start_nats(folder.path(), Some(&store), &encrypted) else { return };
    // The server requires TLS, whatever the scheme.
    for scheme in ["tls", "nats"] {
        let folder = tempfile::tempdir().unwrap();
        let url = format!("{scheme}://localhost:{}", nats.port);
        let (setting, server) = check_error(folder.path(), &url, "fanout.certificates");
        server.stop();
        let setting = setting.set("fanout.stream", scheme).set("fanout.subject", scheme);
        let server = setting.set("fanout.certificates", &certificate).start();
        until("a message is published", || metric(&server, "messages_total") > Some(0));
    }
}

#[test]
fn a_stream_that_cannot_work_is_rejected_with_the_way_out() {
    let folder = tempfile::tempdir().unwrap();
    let (store, file) = (folder.path().join("jetstream"), folder.path().join("nats.conf"));
    std::fs::write(&file, "jetstream { max_file_store: 64MB }\n").unwrap();
    let small = ["-c", file.to_str().unwrap()];
    let Some(nats) = start_nats(folder.path(), Some(&store), &small) else { return };
    let url = format!("nats://127.0.0.1:{}", nats.port);
    drop(check_error(folder.path(), &url, "lower fanout.stream_bytes_max"));
    for (retention, subject, expected_message) in [
        (RetentionPolicy::Interest, "outcry.>", "its retention is `interest`"),
        (RetentionPolicy::WorkQueue, "outcry.>", "its retention is `workqueue`"),
        (RetentionPolicy::Limits, "other.>", "to its subjects"),
    ] {
        let (name, subjects) = (STREAM.to_owned(), vec![subject.to_owned()]);
        let config = Config { name, subjects, retention, ..Config::default() };
        with_jetstream(nats.port, async |context| context.create_stream(config).await.map(drop))
            .unwrap();
        drop(check_error(folder.path(), &url, expected_message));
        with_jetstream(nats.port, async |context| context.delete_stream(STREAM).await.map(drop))
            .unwrap();
    }
}

#[test]
fn the_publisher_goes_on_at_the_next_server_of_its_list() {
    let folder = tempfile::tempdir().unwrap();
    let store = folder.path().join("jetstream");
    let Some(nats) = start_nats(folder.path(), Some(&store), &[]) else { return };
    let proxies = [TcpProxy::new(), TcpProxy::new(), TcpProxy::new()];
    proxies[1].forward_to(nats.port);
    let urls = proxies.each_ref().map(|proxy| format!("nats://127.0.0.1:{}", proxy.port));
    let setting = Setting::quiet(folder.path(), "").set("fanout.url", &urls.join(","));
    let server = setting.start();
    until("a message is published", || metric(&server, "messages_total") > Some(0));
    // The first server of the list has failed already.
    let failures = metric(&server, "failures_total");
    proxies[1].forward_to(0);
    proxies[2].forward_to(nats.port);
    proxies[1].cut();
    until("the connection has failed", || metric(&server, "failures_total") > failures);
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").ok();
    catch_up(&server);
    server.stop();
    check(&setting.data(), &read_all(nats.port, STREAM).1);
}
