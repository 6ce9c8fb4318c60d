//! The files in `packages` that other systems run: the GitHub action, alerts and the dashboard.

use std::fs;

use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;
use test_support::repository_path;

/// A fake of `python3 -m venv DIR`, of the `pip` and `outcry` in that folder, and of `sudo`.
const FAKE_PYTHON: &str = r#"#!/bin/sh
case "${0##*/}" in
python3) mkdir -p "$3/bin" && for name in python pip outcry; do cp "$0" "$3/bin/$name"; done ;;
sudo) echo "$*" >"$RUNNER_TEMP/as-root"; exit 1 ;;
outcry)
    mkdir "$6" && echo KEY_A=key >"$6/demo.env" && echo '"http://127.0.0.1:1"' >"$8"
    exec tail --pid="$PPID" -f /dev/null ;;
esac
"#;

/// Runs the action on this kind of runner, and returns the folder with its files.
fn run_action(runner: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str| folder.path().join(name);
    // A child of another test may inherit a file that this process writes, and then it cannot be executed.
    fs::write(file("script"), FAKE_PYTHON).unwrap();
    for name in ["python3", "sudo"] {
        assert!(
            Command::new("install").args([file("script"), file(name)]).status().unwrap().success()
        );
    }
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    let done = Command::new(repository_path("packages/action/start"))
        .envs([("PATH", path.as_str()), ("PACKAGE", "a.whl"), ("SERVE_OPTIONS", "")])
        .envs([("GITHUB_ENV", file("env")), ("GITHUB_PATH", file("added"))])
        .env("RUNNER_TEMP", folder.path())
        .env("RUNNER_ENVIRONMENT", runner)
        .output()
        .unwrap();
    assert!(done.status.success(), "{done:?}");
    folder
}

#[test]
fn the_action_allows_namespaces_only_on_githubs_own_runners() {
    let as_root = |runner| fs::read_to_string(run_action(runner).path().join("as-root")).ok();
    let setting = "-n sysctl -e -w kernel.apparmor_restrict_unprivileged_userns=0\n";
    assert_eq!(as_root("github-hosted").as_deref(), Some(setting));
    assert_eq!(as_root("self-hosted"), None);
    assert_eq!(as_root(""), None);
}

#[test]
fn the_action_adds_only_outcry_to_the_path() {
    let folder = run_action("self-hosted");
    let added = fs::read_to_string(folder.path().join("added")).unwrap();
    let programs = added.lines().flat_map(|folder| fs::read_dir(folder).unwrap());
    let programs: Vec<_> = programs.map(|program| program.unwrap().path()).collect();
    assert!(
        matches!(&programs[..], [it] if it.ends_with("outcry") && it.is_file()),
        "{programs:?}"
    );
}

/// A promtool test case: the samples of a query after ten minutes, with one value per series every 15 s.
fn case(series: &[(&str, &str)], query: &str, samples: Vec<Value>) -> Value {
    let series = series.iter().map(|(name, values)| json!({ "series": name, "values": values }));
    json!({
        "interval": "15s",
        "input_series": series.collect::<Vec<_>>(),
        "promql_expr_test": [{ "expr": query, "eval_time": "10m", "exp_samples": samples }],
    })
}

fn firing(series: &[(&str, &str)], alerts: &[&str]) -> Value {
    let sample = |name| json!({ "labels": format!("{{alertname=\"{name}\"}}"), "value": 1 });
    let query = r#"max by (alertname) (ALERTS{alertstate="firing"})"#;
    case(series, query, alerts.iter().map(sample).collect())
}

fn check_with_promtool(cases: &[Value]) {
    let rules = repository_path("packages/deploy/alerts.yml");
    let file = tempfile::NamedTempFile::new().unwrap();
    let tests = json!({ "rule_files": [rules], "evaluation_interval": "15s", "tests": cases });
    fs::write(&file, tests.to_string()).unwrap();
    let Ok(done) = Command::new("promtool").args(["test", "rules"]).arg(file.path()).output()
    else {
        return test_support::skip("promtool", "it is not on PATH");
    };
    assert!(done.status.success(), "{done:?}");
}

#[test]
fn alerts_fire_for_dead_nodes_a_bad_disk_and_a_stopped_fan_out() {
    let (one, zero) = ("1+0x40", "0+0x40");
    let alive = [(r#"up{job="x",instance="a"}"#, one), (r#"outcry_up{job="x",instance="a"}"#, one)];
    let dead = [
        (r#"up{job="x",instance="b"}"#, "1+0x10 0+0x30"),
        (r#"outcry_up{job="x",instance="b"}"#, "1+0x10 stale"),
    ];
    let down = ["OutcryAllNodesDown", "OutcryNodeDown"];
    let fanout = |connected, messages| {
        [
            ("outcry_fanout_publishes", one),
            ("outcry_fanout_connected", connected),
            ("outcry_fanout_messages_total", messages),
        ]
    };
    check_with_promtool(&[
        firing(&[alive[0], alive[1], (r#"up{job="other",instance="c"}"#, zero)], &[]),
        firing(&[alive, dead].concat(), &["OutcryNodeDown"]),
        firing(&dead, &down),
        firing(&[(r#"up{job="outcry",instance="never"}"#, zero)], &down),
        firing(&[("outcry_disk_full", one)], &["OutcryDiskFull"]),
        firing(&[("outcry_disk_stalled", one)], &["OutcryDiskStalled"]),
        firing(&fanout(one, zero), &[]),
        firing(&fanout(zero, zero), &["OutcryFanoutStopped"]),
    ]);
}

#[test]
fn the_dashboard_counts_what_all_nodes_execute_once() {
    let dashboard = fs::read(repository_path("packages/deploy/grafana.json")).unwrap();
    let dashboard: Value = serde_json::from_slice(&dashboard).unwrap();
    let cases = ["commands", "trades", "refusals"].map(|name| {
        let metric = format!("outcry_{name}_total");
        let panels = dashboard["panels"].as_array().unwrap().iter();
        let mut queries = panels.filter_map(|panel| panel["targets"][0]["expr"].as_str());
        let query =
            queries.find(|query| query.contains(&metric)).unwrap().replace("$instance", ".*");
        let nodes = ["a", "b", "c"].map(|node| format!("{metric}{{instance=\"{node}\"}}"));
        let series = nodes.each_ref().map(|name| (name.as_str(), "0+15x40"));
        case(&series, &format!("round({query})"), vec![json!({ "labels": "{}", "value": 1 })])
    });
    check_with_promtool(&cases);
}
