//! The alerts and the dashboard in `packages`, evaluated by promtool.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use test_support::repository_path;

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
fn a_restart_and_a_change_of_leader_each_raise_an_alert() {
    let node = |started, leads, elections| {
        [
            (r#"outcry_up{job="x",instance="a"}"#, "1+0x40"),
            (r#"process_start_time_seconds{job="x",instance="a"}"#, started),
            (r#"outcry_cluster_leads{job="x",instance="a"}"#, leads),
            (r#"outcry_cluster_elections_total{job="x",instance="a"}"#, elections),
        ]
    };
    let (same, changed) = ("1+0x40", "1+0x20 3+0x19");
    let (follows, reset) = ("0+0x40", "3+0x20 1+0x19");
    check_with_promtool(&[
        firing(&node(same, follows, same), &[]),
        firing(&[(r#"process_start_time_seconds{job="other",instance="c"}"#, changed)], &[]),
        firing(&node(changed, follows, reset), &["OutcryNodeRestarted"]),
        firing(&node(same, follows, changed), &["OutcryLeaderChanged"]),
        firing(
            &node(changed, "1+0x20 0+0x19", same),
            &["OutcryLeaderChanged", "OutcryNodeRestarted"],
        ),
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
