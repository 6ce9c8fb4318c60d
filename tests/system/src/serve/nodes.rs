//! `outcry drill` and `outcry cluster --demo` as processes: both start more of this very program.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use clients::{Credentials, http};
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::Value;
use test_support::until;

/// This program, with temporary files in `folder`.
fn outcry(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_outcry"));
    command.args(arguments).env("TMPDIR", folder).stdin(Stdio::null());
    command
}

#[test]
fn killed_nodes_lose_nothing_and_a_drill_leaves_nothing_behind() {
    let folder = tempfile::tempdir().unwrap();
    let report = folder.path().join("report.json");
    let report = report.to_str().unwrap();
    let faults = ["--fault", "kill", "--fault", "transfer", "--runs", "3", "--load", "500"];
    let drill = ["drill", "failover", "--report", report];
    let ended = outcry(folder.path(), &[&drill[..], &faults].concat()).output().unwrap();
    let said = String::from_utf8_lossy(&ended.stderr);
    let table = String::from_utf8_lossy(&ended.stdout);
    assert!(ended.status.success() && table.contains("passed"), "{table}{said}");
    let text = fs::read_to_string(report).unwrap();
    let report: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(report["isPassed"], true, "{text}");
    let faults = report["faults"].as_array().unwrap();
    assert_eq!(faults.len(), 2, "{text}");
    for fault in faults {
        // Each of these runs causes one leader change.
        assert!(fault["runs"] == 3 && fault["elections"].as_u64() >= Some(3), "{text}");
        assert!(fault["orders"].as_u64() > Some(3) && fault["lost"] == 0, "{text}");
    }
    // At this load the drill waits for 200 orders before each fault.
    assert!(report["orders"].as_u64() > Some(1_000), "{text}");
    assert_feed_was_checked(&report);
    assert_eq!(result_of(&report, "FIX session"), Some("passed"), "{report}");
    assert_eq!(result_of(&report, "futures"), Some("passed"), "{report}");
    let left = fs::read_dir(folder.path()).unwrap().count();
    assert_eq!(left, 1, "more than the report is left");
}

/// Runs one fault once, and requires that the drill passes. Returns the fault's part of the report.
#[track_caller]
fn passed_drill(fault: &str) -> Value {
    report_of_passed_drill(fault)["faults"][0].take()
}

#[track_caller]
fn report_of_passed_drill(fault: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let report = folder.path().join("report.json");
    let mut drill = outcry(folder.path(), &["drill", "failover", "--runs", "1", "--load", "100"]);
    let ended = drill.args(["--fault", fault, "--report"]).arg(&report).output().unwrap();
    let said = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success(), "{}{said}", String::from_utf8_lossy(&ended.stdout));
    let report = serde_json::from_slice(&fs::read(report).unwrap()).unwrap();
    assert_eq!(result_of(&report, "FIX session"), Some("passed"), "{report}");
    report
}

/// The result of one of the report's other checks.
fn result_of<'a>(report: &'a Value, check: &str) -> Option<&'a str> {
    report["checks"].as_array()?.iter().find(|it| it["name"] == check)?["result"].as_str()
}

#[track_caller]
fn assert_feed_was_checked(report: &Value) {
    let joined = itch::receiver::join("239.255.78.1:0".parse().unwrap(), [127, 0, 0, 1].into());
    let expected = if joined.is_ok() { "passed" } else { "left out" };
    assert_eq!(result_of(report, "ITCH feed"), Some(expected), "{report}");
}

#[test]
fn encryption_is_switched_on_one_node_at_a_time_and_no_order_is_lost() {
    let report = report_of_passed_drill("encryption");
    assert_eq!(result_of(&report, "encrypted links"), Some("passed"), "{report}");
    assert_feed_was_checked(&report);
    assert!(report["faults"][0]["orders"].as_u64() > Some(0), "{report}");
}

#[test]
fn a_leader_that_loses_its_disk_or_its_links_loses_no_order() {
    for fault in ["wiped-disk", "long-partition"] {
        let row = passed_drill(fault);
        assert!(row["elections"].as_u64() >= Some(1) && row["orders"].as_u64() > Some(0), "{row}");
    }
}

#[test]
fn a_leaders_wrong_clock_does_not_move_log_time() {
    if let Err(error) = drill::FakeClock::library() {
        return test_support::skip("libfaketime", &error.to_string());
    }
    assert_eq!(passed_drill("clock")["fault"], "wrong clock");
}

/// A demo that ends with the test.
struct Demo {
    process: Child,
    env: BTreeMap<String, String>,
}

impl Demo {
    fn start(folder: &Path) -> Demo {
        let (data, log) = (folder.join("data"), folder.join("log"));
        let said = File::create(&log).unwrap();
        let arguments = ["cluster", "--demo", "--data", data.to_str().unwrap()];
        let path = data.join("demo.env");
        let _ = fs::remove_file(&path);
        let process = outcry(folder, &arguments).stderr(said).spawn().unwrap();
        let mut demo = Demo { process, env: BTreeMap::new() };
        until("demo.env", || path.exists());
        let text = fs::read_to_string(path).unwrap();
        let pairs = text.lines().filter_map(|line| line.split_once('='));
        demo.env = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        demo
    }

    fn cluster_status(&self, node: usize) -> Option<Value> {
        let base = &self.env[&format!("BASE_HTTP_{node}")];
        let token = format!("Bearer {}", self.env["ADMIN_TOKEN"]);
        let headers = [("Authorization", token.as_str())];
        let asked = http::request(base, "GET", "/admin/v1/cluster", &headers, "").ok()?;
        serde_json::from_str(&asked.1).ok()
    }

    fn nodes(&self) -> Vec<Pid> {
        let process = |node| Pid::from_raw(self.process_of(node).unwrap()).unwrap();
        (1..=3).map(process).collect()
    }

    fn process_of(&self, node: usize) -> Option<i32> {
        i32::try_from(self.cluster_status(node)?.get("pid")?.as_i64()?).ok()
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_child(&self.process), Signal::INT);
        let _ = self.process.wait();
    }
}

#[test]
fn a_demo_goes_on_without_its_leader_and_starts_it_again() {
    let folder = tempfile::tempdir().unwrap();
    let demo = Demo::start(folder.path());
    let first = (&demo.env["BASE_HTTP"], &demo.env["BASE_WS"]);
    assert_eq!(first, (&demo.env["BASE_HTTP_1"], &demo.env["BASE_WS_1"]));
    clients::trust(Path::new(&demo.env["CA_FILE"]));
    for node in 1..=3 {
        let base = &demo.env[&format!("BASE_HTTPS_{node}")];
        assert_eq!(http::request(base, "GET", "/healthz", &[], "").unwrap().0, 200);
    }
    until("encrypted links", || {
        let metrics = http::request(first.0, "GET", "/metrics", &[], "").unwrap().1;
        [2, 3].iter().all(|it| metrics.contains(&format!("link_encrypted{{node=\"{it}\"}} 1")))
    });
    let processes: Vec<i32> = (1..=3).map(|node| demo.process_of(node).unwrap()).collect();
    let leader = until("a leader", || demo.cluster_status(1)?["leader"].as_u64()) as usize;
    let victim = Pid::from_raw(processes[leader - 1]).unwrap();
    kill_process(victim, Signal::KILL).unwrap();
    let other = leader % 3 + 1;
    let is_new = |it: &Value| it["hasQuorum"] == true && it["leader"] != leader;
    until("another leader", || demo.cluster_status(other).as_ref().is_some_and(is_new));
    // Keys are valid on every node.
    let key = Credentials::new(&*demo.env["KEY_A"], &*demo.env["SECRET_A"]);
    let now_ms = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let base = &demo.env[&format!("BASE_HTTP_{other}")];
    let account = http::signed(base, "GET", "/api/v3/account", &key, &[], now_ms).unwrap();
    assert_eq!(account.0, 200, "{}", account.1);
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
    let (before, token) = (demo.process_of(2), format!("Bearer {}", demo.env["ADMIN_TOKEN"]));
    let headers = [("Authorization", token.as_str())];
    let (base, path) = (&demo.env["BASE_HTTP_1"], "/admin/v1/cluster/kill");
    let killed = http::request(base, "POST", path, &headers, r#"{"node":2}"#).unwrap();
    assert_eq!(killed.0, 200, "{}", killed.1);
    until("the node that was killed", || demo.process_of(2).is_some_and(|it| Some(it) != before));
    let nodes = demo.nodes();
    demo.process.kill().unwrap();
    until("their end", || nodes.iter().all(|node| test_kill_process(*node).is_err()));
}
