//! Tests the warning about a log that grows because its database is away.

use std::fs;

use harness::child::{Process, Setting, TOKEN, closed_address};
use harness::http::Http;
use test_support::until;

use crate::small_disk::with_small_disk;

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
