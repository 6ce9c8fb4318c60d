//! Crash tests: `kill -9` of a node and two gateways in random order, also while they start. `outcry load`
//! trades through each gateway and records every response, and the test follows each gateway's depth stream.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node::offline::Folder;
use protocol::random::Random;
use protocol::{Event, RejectReason};
use store::segment::LogKind;
use test_support::{pause, until};

use super::SYMBOL;
use crate::serve::api::units;
use crate::serve::child::{Process, Server, Setting};
use crate::serve::http::Http;
use crate::serve::socket::{ReadResult, Socket};

/// How often each process is killed. `cargo xtask crash --processes` sets more.
const RUNS: &str = "OUTCRY_PROCESSES_CRASH_RUNS";
const RUNS_IN_SUITE: u64 = 6;
const RUNS_PER_FOLDER: u64 = 10;
/// The longest time between two kills, and the longest uptime of a process that is killed while it starts.
const UPTIME_MS_MAX: u64 = 150;
const SHORT_UPTIME_MS_MAX: u64 = 40;
const ORDERS_PER_SECOND: &str = "1500";
/// A slow disk must not build a backlog, because a load waits only a few seconds for its last responses.
const IN_FLIGHT_MAX: &str = "100";
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// The reject reasons for a duplicate of an open order, a command after a lost one, and a command after a
/// duplicate join.
const FAULTS: [RejectReason; 3] =
    [RejectReason::DuplicateClientOrderId, RejectReason::NumberGap, RejectReason::StaleIncarnation];

#[test]
fn nothing_is_lost_or_executed_twice_whichever_process_is_killed() {
    let runs = std::env::var(RUNS)
        .map_or(test_support::short_or_long(1, RUNS_IN_SUITE), |runs| runs.parse().unwrap());
    let seed = test_support::seed();
    let (mut random, mut responses, mut diffs) = (Random::new(seed), 0, 0);
    // A short run has a folder of each durability too.
    let per_folder = RUNS_PER_FOLDER.min(runs.div_ceil(3));
    for (done, durability) in
        (0..runs).step_by(per_folder as usize).zip(["async", "memory", "sync"].iter().cycle())
    {
        let (folder, here) = (tempfile::tempdir().unwrap(), per_folder.min(runs - done));
        let setting = Setting::quiet(folder.path(), "").set("log.durability", durability);
        // A gateway begins with the newest snapshot of the views.
        let setting = setting.set("history.replay_bytes_max", "1048576");
        let setting = if *durability == "async" { setting.assuming_load() } else { setting };
        let mut records = Records::default();
        kill_each(&setting, here, &mut records, &mut random);
        (responses, diffs) =
            (responses + check(&setting.data(), &records.responses), diffs + records.diffs);
        println!(
            "each process killed {} times: {responses} answers, {diffs} depth updates",
            done + here
        );
    }
    assert!(responses > runs * 100 && diffs > runs, "nothing was tested");
}

/// The responses and diffs that the clients have received.
#[derive(Default)]
struct Records {
    /// A file for each load.
    responses: Vec<PathBuf>,
    diffs: u64,
}

fn kill_each(setting: &Setting, times: u64, records: &mut Records, random: &mut Random) {
    let settings = [setting.gateway("one"), setting.gateway("other"), setting.node()];
    let mut node = settings[2].start();
    let mut gateways = [0, 1].map(|at| LoadedGateway::start(&settings[at], 0, records));
    let mut victims: Vec<usize> = (0..3 * times as usize).map(|at| at % 3).collect();
    while !victims.is_empty() {
        let victim = victims.swap_remove(random.below(victims.len() as u64) as usize);
        if random.chance(1, 4) {
            gateways[0].server.admin("POST", "snapshot", &serde_json::Value::Null);
        }
        let end = Instant::now() + Duration::from_millis(random.below(UPTIME_MS_MAX));
        while Instant::now() < end {
            gateways.iter_mut().for_each(|gateway| gateway.follow(records));
        }
        assert_eq!(node.process.ended(), None);
        gateways.get_mut(victim).map_or(&mut node, |it| &mut it.server).process.kill();
        if random.chance(1, 4) {
            let _killed_while_it_starts = settings[victim].spawn();
            pause(Duration::from_millis(random.below(SHORT_UPTIME_MS_MAX)));
        }
        match gateways.get_mut(victim) {
            Some(gateway) => {
                gateway.load.wait();
                *gateway = LoadedGateway::start(&settings[victim], gateway.update, records);
            }
            None => node = settings[victim].start(),
        }
        gateways.iter_mut().for_each(LoadedGateway::goes_on);
    }
    until("there are enough responses and depth updates", || {
        gateways.iter_mut().for_each(|gateway| gateway.follow(records));
        let lines = |file| fs::read_to_string(file).unwrap().lines().count() as u64;
        records.diffs > times && records.responses.iter().map(lines).sum::<u64>() > times * 200
    });
    let servers = gateways.map(|mut gateway| {
        gateway.load.terminate();
        gateway.load.wait();
        assert!(gateway.load.output().contains("unanswered 0"));
        gateway.server
    });
    let book = |it: &Server| {
        Http::new(&it.http).get(&format!("/api/v3/depth?symbol={SYMBOL}&limit=1000")).ok()
    };
    assert_eq!(book(&servers[0]), book(&servers[1]));
    servers.into_iter().chain([node]).for_each(Server::stop);
}

/// A gateway with its clients.
struct LoadedGateway {
    server: Server,
    load: Process,
    responses: PathBuf,
    depth: Socket,
    /// The newest update id, and whether it came over this connection.
    update: u64,
    has_diff: bool,
}

impl LoadedGateway {
    fn start(setting: &Setting, update: u64, records: &mut Records) -> LoadedGateway {
        let (server, number) = (setting.start(), records.responses.len() + 1);
        let responses = setting.data().with_file_name(format!("answers-{number}"));
        let (env, Server { http, ws, token, .. }) = (responses.with_extension("env"), &server);
        fs::write(&env, format!("BASE_HTTP={http}\nBASE_WS={ws}\nADMIN_TOKEN={token}\n")).unwrap();
        // The seeds are far apart, so that no two loads share a client order id.
        let seed = (number << 40).to_string();
        let mut arguments = vec!["load", "--env", env.to_str().unwrap(), "--seed", &seed];
        arguments.extend(["--rate", ORDERS_PER_SECOND, "--seconds", "600", "--connections", "2"]);
        arguments.extend(["--recorder", responses.to_str().unwrap(), "--symbol", SYMBOL]);
        arguments.extend(["--tolerate-disconnect", "--leave-open", "--in-flight", IN_FLIGHT_MAX]);
        let load = Process::start(&arguments, &responses.with_extension("load"));
        let depth = Socket::open(ws, "/ws/ltcusdt@depth@100ms");
        records.responses.push(responses.clone());
        let mut used = LoadedGateway { server, load, responses, depth, update, has_diff: false };
        used.goes_on();
        used
    }

    /// Checks that its load gets another response on its existing connections.
    fn goes_on(&mut self) {
        let length = || fs::metadata(&self.responses).map_or(0, |it| it.len());
        let before = length();
        until("the load is answered", || {
            assert_eq!((self.load.ended(), self.server.process.ended()), (None, None));
            length() > before
        });
    }

    fn follow(&mut self, records: &mut Records) {
        while let ReadResult::Message(diff) = self.depth.next_within(POLL_INTERVAL) {
            let (from, to) = (diff["U"].as_u64().unwrap(), diff["u"].as_u64().unwrap());
            let follows = if self.has_diff { from == self.update + 1 } else { from > self.update };
            assert!(follows, "update {} is followed by {diff}", self.update);
            (self.update, self.has_diff) = (to, true);
            records.diffs += 1;
        }
    }
}

/// An order according to the log.
#[derive(Debug)]
struct LoggedOrder {
    id: u64,
    /// Status and executed quantity, from its acceptance on.
    states: Vec<(&'static str, i128)>,
}

/// All orders by client order id. No id may occur twice.
fn orders_in(data: &Path) -> BTreeMap<String, LoggedOrder> {
    let (mut orders, mut names) = (BTreeMap::<String, LoggedOrder>::new(), BTreeMap::new());
    let mut on_event = |event| {
        let (order, status, executed) = match event {
            Event::OrderAccepted(it) => {
                let name = it.request.client_order_id.to_string();
                names.insert(it.order, name.clone());
                let before =
                    orders.insert(name, LoggedOrder { id: it.order.0, states: vec![("NEW", 0)] });
                return assert!(before.is_none(), "executed twice: {it:?}");
            }
            Event::OrderFilled(it) => (it.order, it.status, it.cumulative_quantity),
            Event::OrderClosed(it) => (it.order, it.status, it.cumulative_quantity),
            Event::CommandRefused(it) => return assert!(!FAULTS.contains(&it.reason), "{it:?}"),
            _ => return,
        };
        orders.get_mut(&names[&order]).unwrap().states.push((status.as_str(), executed.0.into()));
    };
    let walked = Folder::open(data).unwrap().scan(LogKind::Events, &mut |frame| {
        protocol::Records::new(frame.payload)
            .for_each(|it| on_event(Event::decode(&it.unwrap()).unwrap()));
    });
    walked.unwrap();
    orders
}

/// Checks that the logs are intact and match every response. Returns how many responses name an order.
fn check(data: &Path, responses: &[PathBuf]) -> u64 {
    let mut report = Vec::new();
    assert!(
        inspect::verify::verify(data, &mut report).unwrap(),
        "{}",
        String::from_utf8_lossy(&report)
    );
    let (orders, mut count) = (orders_in(data), 0);
    let lines: String = responses.iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    for line in lines.lines() {
        let [_, _, _, _, id, name, status, executed] = line.split(' ').collect::<Vec<_>>()[..]
        else {
            panic!("not a line of the recorder: {line}")
        };
        // Without an id the request was rejected.
        let Ok(id) = id.parse::<u64>() else { continue };
        let logged = orders.get(name).unwrap_or_else(|| panic!("lost: {line}"));
        assert!(
            logged.id == id && logged.states.contains(&(status, units(&executed.into()))),
            "{line}: {logged:?}"
        );
        count += 1;
    }
    count
}
