//! Tests of the ITCH feed of a running server. Its multicast stays on loopback, with TTL 0.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::net::{Ipv4Addr, TcpStream, UdpSocket};
use std::time::Duration;

use clap::Parser;
use harness::api::{DAY_MS, Trader, avoid_end_of_window};
use harness::child::{Process, Server, Setting, output, read_env};
use harness::cluster::copy_key;
use harness::http::Http;
use itch::mold::{Header, Packet};
use itch::receiver::{Addresses, Delivery, Listener, fetch_snapshot};
use itch::{Book, Message, Session};
use outcry::cli::{Cli, Command};
use protocol::Side;
use protocol::random::Random;
use sdk::ReservedPort;
use serde_json::{Value, json};
use test_support::{TIMEOUT, until};

const SYMBOL: &str = "LTCUSDT";

fn demo(folder: &tempfile::TempDir) -> Setting {
    // A session ends at midnight.
    avoid_end_of_window(DAY_MS);
    Setting::demo(folder.path())
        .with(&["--no-bots"])
        .set("demo.extras", "itch")
        .set("server.rate_limits", "false")
}

fn addresses(server: &Server) -> Addresses {
    Addresses {
        groups: ["ITCH_GROUP", "ITCH_GROUP_B"].map(|it| server.env[it].parse().unwrap()).to_vec(),
        interface: Ipv4Addr::LOCALHOST,
        requests: vec![server.env["ITCH_REQUEST"].parse().unwrap()],
        snapshots: vec![server.env["ITCH_SNAPSHOT"].parse().unwrap()],
    }
}

fn session(server: &Server) -> (Session, u64) {
    let snapshot =
        until("a snapshot is served", || fetch_snapshot(addresses(server).snapshots[0], None));
    (snapshot.session, snapshot.next)
}

fn trade(server: &Server, seed: u64) {
    let (mut random, mut traders) =
        (Random::new(seed), ["A", "B"].map(|it| Trader::new(server, &server.demo_key(it))));
    for _ in 0..40 {
        let at = random.below(2) as usize;
        let price = random.between(88, 92) + 2 * at as u64;
        traders[at]
            .limit(
                SYMBOL,
                ["BUY", "SELL"][at],
                &random.between(1, 4).to_string(),
                &price.to_string(),
            )
            .ok();
    }
}

fn depth(server: &Server) -> Value {
    let depth =
        Http::new(&server.http).get(&format!("/api/v3/depth?symbol={SYMBOL}&limit=1000")).ok();
    json!([depth["bids"], depth["asks"]])
}

fn depth_of(book: &Book) -> Value {
    let levels = |side| -> Vec<_> {
        let levels = book.locate(SYMBOL).into_iter().flat_map(move |it| book.levels(it, side));
        levels.map(|(price, quantity)| [price.to_string(), quantity.to_string()]).collect()
    };
    json!([levels(Side::Buy), levels(Side::Sell)])
}

fn metric(server: &Server, name: &str) -> u64 {
    let text = Http::new(&server.http).get("/metrics").text;
    let value = text.lines().find_map(|line| line.strip_prefix(&format!("outcry_itch_{name} ")));
    value.unwrap_or_else(|| panic!("no {name}")).trim_end_matches(".0").parse().unwrap()
}

/// A listener that checks the numbers of its messages.
struct Receiver {
    listener: Listener,
    next: Option<(Session, u64)>,
    messages: BTreeMap<u64, Vec<u8>>,
}

impl Receiver {
    fn join(server: &Server, loss: u8) -> Receiver {
        let mut listener = Listener::open(addresses(server)).unwrap();
        listener.simulate_loss(loss, 3);
        let mut receiver = Receiver { listener, next: None, messages: BTreeMap::new() };
        receiver.catch_up(server);
        receiver
    }

    fn catch_up(&mut self, server: &Server) {
        let (depth, Receiver { listener, next, messages }) = (depth(server), self);
        until("the receiver has the book of REST", || {
            let mut deliver = |delivery: Delivery<'_>| match delivery {
                Delivery::Snapshot { session, next: number } => *next = Some((session, number)),
                Delivery::Message { session, number, bytes, .. } => {
                    assert_eq!(next.replace((session, number + 1)), Some((session, number)));
                    messages.insert(number, bytes.to_vec());
                }
                Delivery::SnapshotFailed { .. } => {}
            };
            listener.poll(Duration::from_millis(10), &mut deliver).unwrap();
            listener.position().is_some() && depth_of(listener.book()) == depth
        });
    }
}

fn run_itch(arguments: &[&str]) -> Result<String, String> {
    let Command::Itch(command) = Cli::parse_from([&["outcry", "itch"], arguments].concat()).command
    else {
        panic!()
    };
    output(|out| {
        outcry::itch::itch(command, &Default::default(), out).map(|passed| assert!(passed))
    })
}

#[test]
fn receivers_with_loss_go_on_across_kills_and_stops_and_the_export_has_their_messages() {
    let folder = tempfile::tempdir().unwrap();
    let setting = demo(&folder);
    let mut server = setting.start();
    let mut receivers = [0, 20, 40].map(|loss| Receiver::join(&server, loss));
    for round in 0..4 {
        trade(&server, round);
        // The receivers have not read these packets yet.
        match round % 2 {
            0 => server.process.kill(),
            _ => server.stop(),
        }
        server = setting.start();
        trade(&server, 100 + round);
        receivers.iter_mut().for_each(|it| it.catch_up(&server));
    }
    let counts = receivers.each_ref().map(|it| it.listener.counts());
    assert!(counts.iter().all(|it| it.snapshots == 1), "{counts:?}");
    assert!(counts[2].recovered_messages > 0, "{counts:?}");

    let (data, into) = (setting.data(), folder.path().join("files"));
    let export = ["export", data.to_str().unwrap(), "--out", into.to_str().unwrap()];
    let depth = depth(&server);
    server.stop();
    run_itch(&export).unwrap();
    let file = fs::read(fs::read_dir(&into).unwrap().next().unwrap().unwrap().path()).unwrap();
    let (exported, mut book): (Vec<_>, _) =
        (itch::blocks(&file).map(Result::unwrap).collect(), Book::default());
    exported.iter().for_each(|bytes| book.apply(&Message::decode(bytes).unwrap()).unwrap());
    assert_eq!(depth_of(&book), depth);
    assert!(
        receivers[2].messages.iter().all(|(number, bytes)| exported[*number as usize - 1] == bytes)
    );
    assert!(run_itch(&export).unwrap_err().contains("exists"));
    assert!(
        run_itch(&[&export[..], &["--day", "2001-01-01"]].concat())
            .unwrap_err()
            .contains("no command on 2001-01-01")
    );
}

#[test]
fn a_new_session_begins_if_sent_messages_may_be_lost() {
    let folder = tempfile::tempdir().unwrap();
    let setting = demo(&folder).set("itch.drop_percent", "30").set("log.durability", "async");
    let mut server = setting.start();
    let mut receiver = Receiver::join(&server, 0);
    trade(&server, 1);
    receiver.catch_up(&server);
    let first = session(&server).0;
    assert!(metric(&server, "packets_total{result=\"dropped\"}") > 0);
    server.process.kill();
    fs::write(setting.data().join("itch/boot"), "another boot").unwrap();
    server = setting.start();
    let second = session(&server).0;
    trade(&server, 2);
    receiver.catch_up(&server);
    assert!(first != second && receiver.listener.position().unwrap().0 == second);
    server.process.kill();
    server = setting.start();
    assert_eq!(session(&server).0, second);
}

#[test]
fn bad_requests_get_silence_and_stalled_clients_block_nobody() {
    let folder = tempfile::tempdir().unwrap();
    let server = demo(&folder)
        .set("itch.resend_messages", "100")
        .set("itch.requests_per_second", "5")
        .start();
    let Addresses { requests, snapshots, .. } = addresses(&server);
    let stalled: Vec<_> = (0..100).map(|_| TcpStream::connect(snapshots[0]).unwrap()).collect();
    // The server closes the oldest ones.
    stalled.iter().for_each(|mut it| drop(it.write_all(b"\0\x2fL")));
    (0..4).for_each(|seed| trade(&server, seed));
    until("the oldest messages are removed", || metric(&server, "last_message") > 150);
    let (session, next) = session(&server);

    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket.connect(requests[0]).unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    let request = |first| Header { session, first, count: 3 }.to_bytes().to_vec();
    let good = request(next - 3);
    for bytes in [
        &[][..],
        &good[..19],
        &[&good[..], b"x"].concat(),
        &request(0),
        &request(1),
        &request(u64::MAX),
        &good,
    ] {
        socket.send(bytes).unwrap();
    }
    let mut buffer = [0; 2_000];
    let length = socket.recv(&mut buffer).unwrap();
    assert_eq!(
        Packet::parse(&buffer[..length]).unwrap().header,
        Header { session, first: next - 3, count: 3 }
    );
    let count = |result: &str| metric(&server, &format!("requests_total{{result=\"{result}\"}}"));
    assert_eq!(["malformed", "too_old", "too_new"].map(count), [4, 1, 1]);
    until("requests are too frequent", || {
        (0..20).for_each(|_| assert!(socket.send(&good).is_ok()));
        count("too_frequent") > 0
    });
}

#[test]
fn listen_prints_the_book_of_rest() {
    let folder = tempfile::tempdir().unwrap();
    let setting = demo(&folder);
    let server = setting.start();
    trade(&server, 1);
    let (data, depth) = (setting.data(), depth(&server));
    // The feed must have the last order before the command takes its snapshot.
    Receiver::join(&server, 0);
    let listen = ["itch", "listen", "--data", data.to_str().unwrap(), "--symbol", SYMBOL, "--json"];
    let log = folder.path().join("listen");
    let mut process = Process::start(&listen, &log);
    until("it has a snapshot", || process.output().contains("loaded a snapshot"));
    process.terminate();
    assert!(process.wait().success());
    let result: Value = serde_json::from_str(process.output().lines().last().unwrap()).unwrap();
    assert_eq!(json!([result["books"][0]["bids"], result["books"][0]["asks"]]), depth);
    // With a time limit it ends by itself. It fails if no heartbeat has come by then.
    let status = Process::start(&[&listen[..], &["--seconds", "1"]].concat(), &log).wait();
    assert!(matches!(status.code(), Some(0 | 1)), "{status}");
    assert!(
        run_itch(&["listen", "--group", "127.0.0.1:9"])
            .unwrap_err()
            .contains("not a multicast group")
    );
}

#[test]
fn the_session_continues_after_a_switchover_and_is_new_after_a_forced_promotion() {
    for force in [false, true] {
        let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let port = ReservedPort::take().unwrap();
        let address = port.address.to_string();
        let setting = demo(&folders[0]).set("standby.listen", &address);
        let mut primary = setting.start();
        let second = demo(&folders[1]).set("standby.of", &address);
        copy_key(&setting, &second);
        let mut standby = second.start();
        trade(&primary, 1);
        let mut receiver = Receiver::join(&primary, 0);
        let before = receiver.listener.position().unwrap();
        until("the standby has the book", || depth(&standby) == depth(&primary));
        if force {
            primary.process.kill();
        }
        let settings = second.settings_at(&standby.http);
        output(|out| outcry::standby::promote(&settings, force, out)).unwrap();
        standby.env = read_env(&second.data().join("demo.env"));
        if force {
            assert_ne!(session(&standby).0, before.0);
        } else {
            assert_eq!(session(&standby), before);
        }
        receiver = Receiver::join(&standby, 0);
        trade(&standby, 2);
        receiver.catch_up(&standby);
        assert!(!receiver.messages.is_empty());
    }
}
