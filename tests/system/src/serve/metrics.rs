//! Tests of `GET /metrics`: the output for Prometheus, and its documentation for operators.

use std::collections::{BTreeMap, BTreeSet};
use std::time::UNIX_EPOCH;

use harness::metrics::server_with_activity;
use harness::pages::read;

use super::http::Http;

/// The type and help of each metric, and its values by name and labels.
type Metrics = (BTreeMap<String, String>, BTreeMap<String, String>);

fn parse_metrics(text: &str) -> Metrics {
    let (mut kinds, mut values) = Metrics::default();
    for line in text.lines() {
        match line.strip_prefix("# TYPE ").and_then(|it| it.split_once(' ')) {
            Some((name, kind)) => {
                assert!(kinds.insert(name.to_owned(), kind.to_owned()).is_none(), "{name} twice");
            }
            None if line.starts_with('#') => {}
            None => {
                let (name, value) = line.rsplit_once(' ').unwrap();
                assert!(values.insert(name.to_owned(), value.to_owned()).is_none(), "{name} twice");
            }
        }
    }
    (kinds, values)
}

/// The metric names in the manual.
fn documented() -> BTreeSet<String> {
    let page = read("docs/reference/metrics.md");
    let names = page.lines().filter_map(|line| line.strip_prefix("- `")?.split('`').next());
    let prefix = |name: &str| if name.starts_with("process_") { "" } else { "outcry_" };
    names.map(|name| format!("{}{name}", prefix(name))).collect()
}

#[test]
fn what_is_counted_is_shown_and_documented() {
    let folder = tempfile::tempdir().unwrap();
    let now_s = || UNIX_EPOCH.elapsed().unwrap().as_secs();
    let began_s = now_s();
    let server = server_with_activity(folder.path());
    let mut http = Http::new(&server.http);
    let reply = http.get("/metrics");
    assert_eq!(reply.header("content-type"), Some("text/plain; version=0.0.4; charset=utf-8"));
    let (kinds, values) = parse_metrics(&reply.text);
    let value = |name: &str| values.get(&format!("outcry_{name}")).map(String::as_str);
    assert_eq!(value("up"), Some("1.0"));
    assert_eq!(value("trades_total{symbol=\"LTCUSDT\"}"), Some("1.0"));
    assert_eq!(value("refusals_total{reason=\"LotSize\"}"), Some("1.0"), "{values:?}");
    assert!(value("commands_total{kind=\"NewOrder\"}").is_some(), "{values:?}");
    let whole = |name: &str| values[name].split('.').next().unwrap().parse::<u64>().unwrap();
    assert!((began_s..=now_s()).contains(&whole("process_start_time_seconds")), "{values:?}");
    assert_ne!(values["process_cpu_seconds_total"], "0.0");
    assert!(whole("process_resident_memory_bytes") > 1 << 20);
    for (name, kind) in &kinds {
        assert_eq!(name.ends_with("_total"), kind == "counter", "{name}");
    }
    let documented = documented();
    let shown: BTreeSet<String> = kinds.into_keys().collect();
    assert_eq!(shown.difference(&documented).count(), 0, "{shown:?}");
    let absent = documented.difference(&shown);
    let is_elsewhere = |name: &&String| {
        let elsewhere = [
            "outcry_cluster_",
            "outcry_feed_",
            "outcry_fanout_",
            "outcry_fix_",
            "outcry_itch_",
            "outcry_report_",
            "outcry_standby_",
            // These need `/proc`.
            "process_virtual_memory_",
            "process_open_fds",
            "process_threads",
        ];
        elsewhere.iter().any(|it| name.starts_with(it))
    };
    assert_eq!(absent.filter(|name| !is_elsewhere(name)).count(), 0, "{shown:?}");
    let open = http.request("GET", "/metrics", &[("Accept", "application/openmetrics-text")], "");
    assert!(open.header("content-type").unwrap().starts_with("application/openmetrics-text"));
    assert!(open.text.ends_with("# EOF\n"));
}

#[test]
fn alerts_and_the_dashboard_query_only_metrics_that_exist() {
    let documented = documented();
    for file in ["packages/deploy/alerts.yml", "packages/deploy/grafana.json"] {
        let text = read(file);
        let is_part = |it: char| it.is_ascii_lowercase() || it == '_';
        let is_metric = |word: &&str| word.starts_with("outcry_") || word.starts_with("process_");
        let words = text.split(|it| !is_part(it)).filter(is_metric);
        // A query names a histogram by its parts.
        let part = |word: &'_ str| {
            let end =
                ["_bucket", "_sum", "_count"].into_iter().find_map(|it| word.strip_suffix(it));
            end.unwrap_or(word).to_owned()
        };
        let unknown: Vec<_> = words.map(part).filter(|it| !documented.contains(it)).collect();
        assert!(unknown.is_empty(), "{file}: {unknown:?}");
    }
}

#[test]
fn each_alert_has_a_severity() {
    let file = crate::description::parsed(&read("packages/deploy/alerts.yml"));
    let rules = file["groups"][0]["rules"].as_array().unwrap();
    assert!(rules.len() > 20);
    for rule in rules {
        let severity = &rule["labels"]["severity"];
        assert!(severity == "critical" || severity == "warning", "{rule}");
    }
}
