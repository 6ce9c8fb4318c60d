//! Tests the warnings about a database that lacks the end of the log.

use std::fs;

use test_support::until;

use crate::serve::child::{Process, Setting, TOKEN, closed_address, with_small_disk};
use crate::serve::http::{Http, rest};

#[test]
fn a_query_says_that_its_database_is_behind() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
    let data = setting.data();
    let run = |log: &str, command: &[&str]| {
        let arguments = [command, &["--data", data.to_str().unwrap()]].concat();
        let mut process = Process::start(&arguments, &folder.path().join(log));
        assert!(process.wait().success(), "{}", process.output());
        process.output()
    };
    setting.start().stop();
    run("first", &["run", "report"]);

    let server = setting.start();
    let order = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT_MAKER"),
        ("quantity", "1"),
        ("price", "90"),
    ];
    rest(&server.http)
        .signed(&server.key("demo-a", &["TRADE"]), "POST", "/api/v3/order", &order)
        .unwrap();
    server.stop();
    let query = ["report", "--sql", "SELECT count(*) FROM orders"];
    let output = run("behind", &query);
    assert!(output.contains("is behind the log"), "{output}");

    run("second", &["run", "report"]);
    let output = run("current", &query);
    assert!(!output.contains("behind"), "{output}");
}

#[test]
fn a_backlog_is_announced_before_it_fills_the_disk() {
    const WARNING: &str = "the disk is full within 0 h";
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "")
        .set("report.enabled", "true")
        .set("report.url", &format!("postgres://outcry@{}/outcry", closed_address()));
    fs::create_dir(setting.data()).unwrap();
    let Some(mut launcher) = with_small_disk(&setting.data(), 160) else { return };
    let server = setting.start_with(&mut launcher);
    let readiness = || Http::new(&server.http).get("/readyz");
    assert!(!readiness().text.contains(WARNING));

    let env = folder.path().join("load.env");
    let addresses = format!("BASE_HTTP={}\nBASE_WS={}\n", server.http, server.ws);
    fs::write(&env, format!("{addresses}ADMIN_TOKEN={TOKEN}\n")).unwrap();
    let load = ["load", "--env", env.to_str().unwrap(), "--rate", "3000", "--seconds", "180"];
    let _load = Process::start(&load, &folder.path().join("load"));
    until("the warning in /readyz", || readiness().text.contains(WARNING));
    assert!(server.process.output().contains(WARNING), "{}", server.process.output());
}
