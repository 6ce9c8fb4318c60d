//! `outcry drill` and `outcry cluster --demo` as processes: both start more of this very program.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use harness::drills::{outcry, result_of, run_drill};
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use sdk::{Credentials, Rest};
use serde_json::{Value, json};
use test_support::{TIMEOUT, until};

use super::child::{Process, read_env};
use super::http::{Http, Reply, rest};

#[test]
fn a_standby_takes_over_from_a_cluster_and_gives_it_back_under_load() {
    let folder = tempfile::tempdir().unwrap();
    let mut drill = outcry(folder.path(), &["drill", "standby", "--nodes", "3", "--load", "200"]);
    let report = run_drill(&mut drill);
    for check in ["lost.json", "reboot", "reported loss", "ids", "switchover", "logs"] {
        assert_eq!(result_of(&report, check), Some("passed"), "{report}");
    }
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0, "the drill has left files");
}

#[test]
fn a_failover_drill_kills_the_leader_and_loses_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let mut drill = outcry(folder.path(), &["drill", "failover", "--runs", "1", "--load", "100"]);
    let report = run_drill(&mut drill);
    assert_eq!(report["faults"][0]["fault"], "leader killed");
    assert_eq!(report["conditions"]["nodes"][0]["isDevelopmentBuild"], cfg!(debug_assertions));
}

#[test]
fn a_drill_that_misses_its_rto_fails_and_loses_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let mut drill = outcry(folder.path(), &["drill", "failover", "--runs", "1", "--load", "100"]);
    // No node restarts within a microsecond.
    let report = run_drill(drill.args(["--nodes", "1", "--rto", "1us"]));
    assert_eq!(report["faults"][0]["recovery"]["rtoUs"], 1);
    assert_eq!(report["isPassed"], false);
}

/// A demo that ends with the test.
struct Demo {
    process: Process,
    env: BTreeMap<String, String>,
}

impl Demo {
    fn start(folder: &Path) -> Demo {
        let (data, log) = (folder.join("data"), folder.join("log"));
        let arguments = ["cluster", "--demo", "--data", data.to_str().unwrap()];
        let path = data.join("demo.env");
        let _ = fs::remove_file(&path);
        let process = Process::spawn(&mut outcry(folder, &arguments), &log);
        let mut demo = Demo { process, env: BTreeMap::new() };
        until("demo.env is written", || {
            assert_eq!(demo.process.ended(), None);
            path.exists()
        });
        demo.env = read_env(&path);
        demo
    }

    fn node(&self, node: usize) -> Rest {
        rest(&self.env[&format!("BASE_HTTP_{node}")]).with_token(&self.env["ADMIN_TOKEN"])
    }

    fn cluster_status(&self, node: usize) -> Option<Value> {
        self.node(node).admin("GET", "cluster", &Value::Null).ok()?.json().ok()
    }

    /// A node that starts may respond to one request and not to the next.
    fn nodes(&self) -> Vec<Pid> {
        (1..=3).map(|node| until("the node responds", || self.process_of(node))).collect()
    }

    fn process_of(&self, node: usize) -> Option<Pid> {
        Pid::from_raw(i32::try_from(self.cluster_status(node)?.get("pid")?.as_i64()?).ok()?)
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        self.process.signal(Signal::INT);
        self.process.stop(TIMEOUT);
    }
}

#[test]
fn a_demo_goes_on_without_its_leader_and_starts_it_again() {
    let folder = tempfile::tempdir().unwrap();
    let demo = Demo::start(folder.path());
    let first = (&demo.env["BASE_HTTP"], &demo.env["BASE_WS"]);
    assert_eq!(first, (&demo.env["BASE_HTTP_1"], &demo.env["BASE_WS_1"]));
    tls::client::trust(Path::new(&demo.env["CA_FILE"]));
    for node in 1..=3 {
        let base = &demo.env[&format!("BASE_HTTPS_{node}")];
        assert_eq!(Http::new(base).get("/healthz").status, 200);
    }
    until("encrypted links", || {
        let metrics = Http::new(first.0).get("/metrics").text;
        [2, 3].iter().all(|it| metrics.contains(&format!("link_encrypted{{node=\"{it}\"}} 1")))
    });
    let processes = demo.nodes();
    let leader = until("a leader", || demo.cluster_status(1)?["leader"].as_u64()) as usize;
    kill_process(processes[leader - 1], Signal::KILL).unwrap();
    let other = leader % 3 + 1;
    let is_new = |it: &Value| it["hasQuorum"] == true && it["leader"] != leader;
    until("another leader", || demo.cluster_status(other).as_ref().is_some_and(is_new));
    // Keys are valid on every node.
    let key = Credentials::new(&*demo.env["KEY_A"], &*demo.env["SECRET_A"]);
    let base = &demo.env[&format!("BASE_HTTP_{other}")];
    // A busy machine may cause another election, during which a node serves no account.
    let account = until("the node is available", || {
        let reply = Reply::of(rest(base).signed(&key, "GET", "/api/v3/account", &[]));
        (reply.status != 503).then_some(reply)
    });
    account.ok();
    until("the node that died", || {
        demo.process_of(leader).is_some_and(|it| it != processes[leader - 1])
    });
    let nodes = demo.nodes();
    let secret = demo.env["SECRET_A"].clone();
    drop(demo);
    assert!(nodes.iter().all(|node| test_kill_process(*node).is_err()), "they outlived the demo");

    // The next start knows the same keys; and nodes end by themselves when their parent is killed.
    let mut demo = Demo::start(folder.path());
    assert_eq!(demo.env["SECRET_A"], secret);
    // The web UI can have a node killed, and it comes back.
    let before = demo.nodes()[1];
    Reply::of(demo.node(1).admin("POST", "cluster/kill", &json!({ "node": 2 }))).ok();
    until("the node that was killed", || demo.process_of(2).is_some_and(|it| it != before));
    let nodes = demo.nodes();
    demo.process.kill();
    // The first process of a container may never wait for orphans, which then stay as zombies.
    let has_ended =
        |node: &Pid| platform::process::start_time(node.as_raw_pid().cast_unsigned()).is_none();
    until("their end", || nodes.iter().all(has_ended));
}
