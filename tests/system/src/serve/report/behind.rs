//! Tests the warnings about a database that lacks the end of the log.

use crate::serve::child::{Process, Setting};
use crate::serve::http::rest;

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
