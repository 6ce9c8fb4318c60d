//! `outcry load` over FIX and in SBE, as a process against a demo, and the build that results with times name.

use std::fs;
use std::path::Path;

use cli_support::build_profile;
use test_support::until;

use super::child::{Process, Setting, command};

/// Starts `outcry load` in a folder.
fn load(folder: &Path, arguments: &str) -> Process {
    let (mut load, log) = (command(&["load"]), folder.join("load.log"));
    fs::write(&log, "").unwrap();
    Process::spawn(load.args(arguments.split(' ')).current_dir(folder), &log)
}

/// Returns the number after a word of the report.
fn count(report: &str, word: &str) -> u64 {
    let mut after = report.split([' ', ',', '\n']).skip_while(|it| *it != word);
    after.nth(1).and_then(|it| it.parse().ok()).unwrap_or_else(|| panic!("no {word}: {report}"))
}

#[track_caller]
fn assert_names_its_build(result: &str) {
    let has_notice = result.contains("cargo build --release");
    assert_eq!(has_notice, build_profile::NOTICE.is_some(), "{result}");
}

#[test]
fn fix_and_sbe_clients_place_cancel_and_trade() {
    let folder = tempfile::tempdir().unwrap();
    let _demo = Setting::demo(folder.path()).set("demo.extras", "tls,fix").start();
    let common = "--env data/demo.env --rate 50 --seconds 3600 --warm-up 0 --connections 2";
    for (file, via) in [
        ("standard", "fix --key-type hmac"),
        ("binance", "fix --key-type ed25519 --tls"),
        ("sbe", "sbe"),
        ("fix-sbe", "fix-sbe"),
    ] {
        let mut load = load(folder.path(), &format!("{common} --recorder {file} --via {via}"));
        let responses = || fs::read_to_string(folder.path().join(file)).unwrap_or_default();
        until("60 responses include a cancel and a trade", || {
            assert_eq!(load.ended(), None);
            let responses = responses();
            responses.lines().count() >= 60
                && responses.contains(" CANCELED ")
                && responses.contains(" trade ")
        });
        load.terminate();
        let (status, report) = (load.wait(), load.output());
        assert_names_its_build(&report);
        assert!(["rested", "canceled", "traded"].iter().all(|it| count(&report, it) > 0));
        assert_eq!(count(&report, "answered"), count(&report, "sent"));
        // Only a cancel that loses the race against a fill may be rejected.
        assert!(responses().lines().all(|it| !it.contains(" - - ") || it.contains("-2011")));
        // An order that is due at the moment of the signal is not sent, which counts as a failure.
        assert_eq!(status.success(), report.contains("never sent 0"));
    }
}

#[test]
fn a_mistake_gets_its_next_step() {
    let folder = tempfile::tempdir().unwrap();
    let env = "BASE_HTTP=http://127.0.0.1:1\nBASE_WS=ws://127.0.0.1:1\nADMIN_TOKEN=token\n";
    for (line, arguments, expected) in [
        ("", "--via fix", "there is no FIX_OE"),
        ("FIX_OE=127.0.0.1", "--via fix", "FIX_OE must be HOST:PORT"),
        ("", "--key-type hmac", "add --via fix"),
        ("", "--rate 1,500", "write --rate 1500, or --rate 1 --rate 500"),
        ("", "--rate 1,050", "try `outcry load --env env --rate 1050`"),
        ("", "--rate 20,000", "try `outcry load --env env --rate 20000`"),
        ("", "--rate 1,000,5,000", "--rate 1000,5000`"),
        ("", "--report x.pdf", "write --report x.html"),
        ("", "--duration 10s", "`outcry load --seconds 10`"),
        ("", "--duration=10", "`outcry load --seconds 10`"),
        ("", "--low-latency", "`outcry serve --demo --low-latency`"),
    ] {
        fs::write(folder.path().join("env"), format!("{env}{line}")).unwrap();
        let mut load = load(folder.path(), &format!("--env env {arguments}"));
        assert!(!load.wait().success() && load.output().contains(expected), "{expected}");
    }
    assert!(!folder.path().join("x.pdf").exists());
}

#[test]
fn several_rates_give_a_row_each_and_a_report_in_each_format() {
    let folder = tempfile::tempdir().unwrap();
    let _demo = Setting::demo(folder.path()).start();
    let common =
        "--env data/demo.env --seconds 2 --warm-up 0 --connections 2 --rate 60,30 --report";
    let mut failed = load(folder.path(), &format!("{common} missing/chart.html"));
    assert!(
        !failed.wait().success() && failed.output().contains("name a file in a writable folder")
    );
    let mut load =
        load(folder.path(), &format!("{common} chart.html --report runs.json --report runs.xml"));
    assert!(load.wait().success());
    let output = load.output();
    let [page, document, suite] = ["chart.html", "runs.json", "runs.xml"]
        .map(|name| fs::read_to_string(folder.path().join(name)).unwrap());
    let document: serde_json::Value = serde_json::from_str(&document).unwrap();
    assert!(document["isPassed"] == true && suite.contains(r#"tests="2" failures="0""#), "{suite}");
    assert_eq!(document["build"], build_profile::NAME);
    for result in [&output, &page, &suite] {
        assert_names_its_build(result);
    }
    let conditions =
        format!(", outcry {}, without --low-latency, durability ", env!("CARGO_PKG_VERSION"));
    assert_eq!(output.contains("started without `--release`"), build_profile::NOTICE.is_some());
    assert!(output.contains(&conditions) && page.contains(&conditions), "{output}");
    for (index, rate) in [60, 30].into_iter().enumerate() {
        let mut rows = output.lines().map(|line| {
            Vec::from_iter(line.split_whitespace().map_while(|cell| cell.parse::<u64>().ok()))
        });
        let row = rows.find(|row| row.len() == 10 && row[0] == rate).expect(&output);
        let (responses, trades) = row[2..].split_at(4);
        assert!(responses.is_sorted() && trades.is_sorted() && trades[0] > 0, "{row:?}");
        assert!(page.contains(&format!("[{rate},{}]", responses[1])));
        assert!(page.contains(&format!("[{rate},{}]", trades[3])));
        let run = &document["runs"][index];
        assert_eq!(
            [&run["responsesUs"]["p99"], &run["tradesUs"]["max"]],
            [responses[1], trades[3]]
        );
    }
}

#[test]
fn the_benchmarks_and_the_simulator_name_a_development_build() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("empty.ops"), [&b"OPSF0001"[..], &[0; 24]].concat()).unwrap();
    let runtime = format!("--set=data.runtime_directory={}", folder.path().display());
    let lines: [&[&str]; 4] = [
        &["bench", "engine", "--ops", "empty.ops"],
        &["simulate", "--lockstep", "--commands", "10", "--data", "data", &runtime],
        // Whether these two complete depends on the machine, so their exchanges do not start.
        &["bench", "colo", "--set", "no.such=setting"],
        &["bench", "follower", "--set", "no.such=setting"],
    ];
    for line in lines {
        let mut outcry = command(line);
        let ended = outcry.current_dir(&folder).env("TMPDIR", folder.path()).output().unwrap();
        assert_names_its_build(&String::from_utf8(ended.stdout).unwrap());
    }
}
