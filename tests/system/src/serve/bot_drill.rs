//! `outcry drill bot` on nodes that it has not started, and on a mirror whose feed is down.

use std::fs;
use std::time::Duration;

use harness::cluster::three;
use harness::drills::outcry;
use mock_venue::{MockVenue, ServerOptions};
use serde_json::Value;

use super::child::{TOKEN, closed_address, program};

const BOT: &str = include_str!("../../../acceptance/certify/drill_bot.py");
const PASSWORD: &str = "password-in-a-command";

#[test]
fn the_report_names_the_cluster_and_has_its_outage_beside_the_bots_return() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |setting| setting);
    let mut file = format!("token = '{TOKEN}'\nsymbol = 'BTCUSDT'\n");
    for (setting, server) in settings.iter().zip(&servers) {
        let id = server.process.id();
        file += &format!(
            "[[node]]\nhttp = '{}'\nlogs = '{} backup {} copy && mv copy/* .'\n\
             freeze = 'kill -s STOP {id} # {PASSWORD}'\nthaw = 'kill -s CONT {id}'\n",
            server.http,
            program(),
            setting.data().display()
        );
    }
    fs::write(folder.path().join("staging.toml"), file).unwrap();
    fs::write(folder.path().join("bot.py"), BOT).unwrap();
    let line = "drill bot --cluster staging.toml --fault pause --runs 1 --every 1 --rto 1us --no-isolate \
                --report report.json --report report.html --report report.xml -- python3 bot.py steady";
    let mut drill = outcry(folder.path(), &Vec::from_iter(line.split(' ')));
    let ended = drill.current_dir(folder.path()).output().unwrap();
    let printed = String::from_utf8([ended.stderr, ended.stdout].concat()).unwrap();
    println!("{printed}");

    let [document, page, suite] = ["report.json", "report.html", "report.xml"]
        .map(|name| fs::read_to_string(folder.path().join(name)).unwrap());
    for form in [&printed, &document, &page, &suite] {
        assert!(form.contains("staging.toml"));
        assert!(servers.iter().all(|server| form.contains(&server.http)));
        assert!(!form.contains(TOKEN) && !form.contains(PASSWORD));
    }
    assert!(!printed.contains("WARN"));
    assert!(page.contains("Bot traded again after"));

    let report: Value = serde_json::from_str(&document).unwrap();
    let verdict = |name: &str| {
        let mut rows = report["scenarios"].as_array().unwrap().iter();
        rows.find(|row| row["name"] == name).unwrap()["verdict"].clone()
    };
    let fault = &report["faults"][0];
    assert_eq!(verdict("leader frozen"), "passed");
    assert_eq!(verdict("losses"), "passed");
    assert_eq!([&fault["lost"], &fault["recovery"]["rtoUs"]], [0, 1]);
    assert!(fault["botTradedAgainMs"].is_u64());
    // Only a machine that pauses as long by itself has no outage.
    let has_outage = fault["longestOutageUs"] != 0;
    assert_eq!(verdict("outage"), if has_outage { "failed" } else { "passed" });
    assert_eq!(ended.status.code(), Some(has_outage.into()));

    let get = |path: &str| servers[0].admin("GET", path, &Value::Null).ok();
    let accounts = get("accounts");
    let names = accounts.as_array().unwrap().iter().filter_map(|account| account["name"].as_str());
    let of_drill = Vec::from_iter(names.filter(|name| name.starts_with("drill")));
    assert!(of_drill.contains(&"drill-maker"), "the empty book got a market: {of_drill:?}");
    for name in of_drill {
        assert_eq!(get(&format!("accounts/{name}/keys")), Value::Array(Vec::new()), "{name}");
    }
}

#[test]
fn no_bot_starts_on_a_mirror_without_a_book() {
    let folder = tempfile::tempdir().unwrap();
    let options =
        ServerOptions { delay: Duration::ZERO, has_candles: false, followed: None, steering: None };
    let venue = MockVenue::start(options).unwrap();
    let line = format!(
        "drill bot --mirror generated-a:SOLUSDT --set feed.rest_urls=generated-a={} \
         --set feed.ws_urls=generated-a=ws://{} --patience 1 --no-isolate -- touch started",
        venue.rest_url(),
        closed_address()
    );
    let mut drill = outcry(folder.path(), &Vec::from_iter(line.split(' ')));
    let ended = drill.current_dir(folder.path()).output().unwrap();
    let printed = String::from_utf8(ended.stderr).unwrap();
    assert_eq!(ended.status.code(), Some(1), "{printed}");
    assert!(printed.contains("the mirror SOLUSDT has no book"), "{printed}");
    assert!(!folder.path().join("started").exists());
}
