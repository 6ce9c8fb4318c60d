//! Following the event log from another process.

use std::fs;

use colo::{EventFollower, Followed};
use harness::cluster::three;
use protocol::event::Trade;
use protocol::{Price, Sequence};
use serde_json::Value;
use store::{LogKind, ReadFrom};
use test_support::until;

use super::child::{Process, Server, Setting, command};

/// A follower, and what it has delivered.
struct Reader {
    follower: EventFollower,
    records: Vec<u8>,
    /// The sequence and the price of each trade.
    trades: Vec<(Sequence, Price)>,
    missed: Vec<(Sequence, Sequence)>,
}

impl Reader {
    fn open(setting: &Setting, from: Option<Sequence>) -> Reader {
        let follower = EventFollower::open(setting.data(), from).unwrap();
        Reader { follower, records: Vec::new(), trades: Vec::new(), missed: Vec::new() }
    }

    fn poll(&mut self) -> anyhow::Result<bool> {
        self.follower.poll(|followed| match followed {
            Followed::Missed { first, last } => self.missed.push((first, last)),
            Followed::Event(event) => {
                self.records.extend(event.record.bytes);
                if let Ok(trade) = event.record.archive::<Trade>() {
                    let instrument = protocol::InstrumentId(trade.instrument.0.into());
                    assert_eq!(event.names.symbol(instrument), Some("LTCUSDT"));
                    self.trades.push((event.sequence, Price(trade.price.0.into())));
                }
            }
        })
    }

    #[track_caller]
    fn wait_for_trade(&mut self, price: &str) {
        until("the trade", || {
            self.poll().unwrap();
            self.trades.last().is_some_and(|(_, traded)| *traded == Price::parse(price).unwrap())
        });
    }
}

fn trade(server: &Server, price: &str) {
    server.trader("demo-b").limit("LTCUSDT", "SELL", "1", price).ok();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", price).ok();
}

fn stored_records(setting: &Setting) -> Vec<u8> {
    let folder = node::offline::Folder::open(&setting.data()).unwrap();
    let end = folder.end(LogKind::Events).unwrap();
    let mut frames = folder.reader(LogKind::Events, ReadFrom::Start, end).unwrap();
    let mut records = Vec::new();
    while let Some(frame) = frames.next(end).unwrap() {
        records.extend(frame.payload);
    }
    records
}

#[test]
fn a_follower_gets_each_event_once_through_a_kill_and_a_stop() {
    for durability in ["async", "memory"] {
        let folder = tempfile::tempdir().unwrap();
        let setting = Setting::quiet(folder.path(), "").set("log.durability", durability);
        let mut server = setting.start();
        let mut reader = Reader::open(&setting, Some(Sequence(1)));
        trade(&server, "100");
        reader.wait_for_trade("100");
        server.process.kill();
        reader.poll().unwrap();

        let server = setting.start();
        trade(&server, "101");
        reader.wait_for_trade("101");
        server.stop();
        until("the stop is noticed", || !reader.poll().unwrap() && reader.follower.is_stopped());

        let server = setting.start();
        trade(&server, "102");
        reader.wait_for_trade("102");
        server.stop();
        until("the stop is noticed", || !reader.poll().unwrap() && reader.follower.is_stopped());
        assert!(reader.records == stored_records(&setting), "{durability}");

        let mut resumed = Reader::open(&setting, Some(reader.trades[1].0));
        resumed.wait_for_trade("102");
        assert_eq!(resumed.trades, reader.trades[1..]);
    }
}

#[test]
fn a_follower_resumes_on_another_node_of_a_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |setting| setting);
    let mut first = Reader::open(&settings[0], None);
    trade(&servers[0], "100");
    first.wait_for_trade("100");
    trade(&servers[0], "101");
    let mut second = Reader::open(&settings[2], Some(first.follower.next_sequence()));
    second.wait_for_trade("101");
    first.wait_for_trade("101");
    assert_eq!(second.trades, first.trades[1..]);
}

#[test]
fn retention_does_not_wait_for_a_slow_follower_which_is_told_what_it_missed() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("log.segment_bytes", "65536");
    let setting =
        setting.set("limits.snapshots_kept", "1").set("limits.retention_bytes_max", "65536");
    let server = setting.start();
    let mut reader = Reader::open(&setting, None);
    trade(&server, "100");
    reader.wait_for_trade("100");

    let event_segments = || {
        let names =
            fs::read_dir(setting.data().join("log")).unwrap().map(|file| file.unwrap().file_name());
        let names = names.map(|name| name.into_string().unwrap());
        Vec::from_iter(names.filter_map(|name| {
            name.strip_prefix("events-")?.strip_suffix(".seg")?.parse::<u64>().ok()
        }))
    };
    let last_read = event_segments().into_iter().max().unwrap();
    until("retention has removed unread events", || {
        (0..20).for_each(|_| trade(&server, "100"));
        server.admin("POST", "snapshot", &Value::Null);
        event_segments().into_iter().all(|number| number > last_read + 1)
    });
    trade(&server, "101");
    reader.wait_for_trade("101");
    let (first, last) = reader.missed[0];
    assert!(reader.trades[0].0 < first && first <= last, "{:?}", reader.missed);
    assert!(reader.trades.iter().all(|(sequence, _)| !(first..=last).contains(sequence)));
}

#[test]
fn a_follower_reports_that_a_restore_has_removed_what_it_has_read() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    setting.start().stop();
    let backup = folder.path().join("backup");
    assert!(
        command(&["backup"]).arg(setting.data()).arg(&backup).output().unwrap().status.success()
    );
    let server = setting.start();
    let mut reader = Reader::open(&setting, None);
    trade(&server, "100");
    reader.wait_for_trade("100");
    server.stop();

    fs::remove_dir_all(setting.data()).unwrap();
    assert!(
        command(&["restore"]).arg(&backup).arg(setting.data()).output().unwrap().status.success()
    );
    let server = setting.start();
    (0..3).for_each(|_| trade(&server, "101"));
    let error = until("an error", || reader.poll().err());
    assert!(error.to_string().contains("restore"), "{error}");
    assert_eq!(reader.trades.len(), 1);

    let position = reader.follower.position().to_string().parse().unwrap();
    reader.follower = EventFollower::resume(setting.data(), position).unwrap();
    until("an error after resuming", || reader.poll().err());
    assert_eq!(reader.trades.len(), 1);
}

#[test]
fn a_follower_reports_shared_files_that_it_cannot_open() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut server = setting.start();
    let mut reader = Reader::open(&setting, None);
    reader.poll().unwrap();
    server.process.kill();
    let (_, node) = bus::DataDir::existing(&setting.data()).unwrap();
    let runtime = bus::runtime_folder(&setting.data(), &node).unwrap();
    fs::remove_file(runtime.join("events")).unwrap();
    let error = until("an error", || reader.poll().err());
    assert!(error.to_string().contains("events"), "{error}");
}

#[test]
fn the_command_prints_new_events_with_their_names_as_text_and_as_json() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    trade(&server, "100");
    let data = setting.data();
    let follow = ["replay", data.to_str().unwrap(), "--follow"];
    let mut text = Process::start(&follow, &folder.path().join("text"));
    let json = Process::start(&[&follow[..], &["--json"]].concat(), &folder.path().join("json"));
    until("both follow", || {
        text.output().contains("following") && json.output().contains("following")
    });
    trade(&server, "101");

    let trade = until("the trade as JSON", || {
        let output = json.output();
        let mut events = output.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        events.find(|event| event["event"] == "Trade")
    });
    assert_eq!(trade["data"]["price"], "101.00000000");
    assert_eq!(trade["data"]["instrument_name"], "LTCUSDT");
    let line = format!(
        "{} {} trade LTCUSDT $2 1 @ 101",
        trade["sequence"],
        trade["time"].as_str().unwrap()
    );
    until("the trade as text", || text.output().contains(&line));
    text.terminate();
    assert!(text.wait().success() && text.output().contains("add --from "));
    assert!(!text.output().contains("@ 100"));
}
