//! Tests a command that makes the engine panic. There must be no crash loop, and after the operator skips the
//! command every node must continue.

use std::os::unix::process::ExitStatusExt;

use harness::cluster::{is_ready, three};
use outcry::admin;
use sdk::{Credentials, Signal};
use test_support::until;

use super::api::{Trader, rows};
use super::child::{POISON, Process, Server, Setting, output};
use super::http::{Http, rest};

/// Places one good order, and then the one that crashes the server.
fn poison(server: &Server) -> Credentials {
    let credentials = server.key("demo-a", &["TRADE", "USER_DATA"]);
    Trader::new(server, &credentials).limit("LTCUSDT", "BUY", "1", "90").ok();
    let order = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT_MAKER"),
        ("quantity", "1"),
        ("price", "91"),
        ("newClientOrderId", POISON),
    ];
    let sent = rest(&server.http).signed(&credentials, "POST", "/api/v3/order", &order);
    assert!(!matches!(sent, Ok(sdk::Response { status: 200, .. })), "{sent:?}");
    credentials
}

/// The command and the address that a halted node names.
fn halted(process: &Process) -> Option<(u64, String)> {
    let output = process.output();
    let (sequence, rest) = output.rsplit_once("`outcry cluster skip ")?.1.split_once('`')?;
    let address = rest.split_once("is on ")?.1.split_once('\n')?.0;
    Some((sequence.parse().unwrap(), address.to_owned()))
}

fn assert_goes_on(server: &Server, credentials: &Credentials, price: &str, open: usize) {
    let mut trader = Trader::new(server, credentials);
    trader.limit("LTCUSDT", "BUY", "1", price).ok();
    let orders = trader.get("/api/v3/openOrders", &[]);
    assert_eq!(rows(&orders).len(), open, "{orders}");
}

/// Verification replays the complete log, which contains the command.
fn assert_intact(setting: &Setting) {
    let mut report = Vec::new();
    let is_intact = inspect::verify::verify(&setting.data(), &mut report).unwrap();
    assert!(is_intact, "{}", String::from_utf8_lossy(&report));
    let story =
        output(|out| inspect::replay::replay(&setting.data(), u64::MAX, false, out).map(drop));
    assert!(story.unwrap().contains("skipped"));
}

#[test]
fn a_single_node_halts_before_the_command_until_it_is_skipped() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut server = setting.start();
    let credentials = poison(&server);
    assert_eq!(server.process.wait().signal(), Some(Signal::ABORT.as_raw()));
    let process = setting.spawn();
    until("it names the command", || halted(&process).is_some());
    let (sequence, address) = halted(&process).unwrap();
    let state =
        || Http::new(&format!("http://{address}")).get("/readyz").json()["state"].to_string();
    until("/readyz names it", || state().contains(&format!("cluster skip {sequence}")));
    let skip = |sequence| output(|out| admin::skip(&setting.settings_at(&address), sequence, out));
    assert!(skip(sequence - 1).unwrap_err().contains(&format!("halted at command {sequence}")));
    skip(sequence).unwrap();
    let mut server = setting.started(process);
    assert_goes_on(&server, &credentials, "89", 2);
    assert!(skip(sequence).unwrap_err().contains("not halted"));
    server.process.kill();
    let server = setting.start();
    assert_goes_on(&server, &credentials, "88", 3);
    server.stop();
    assert_intact(&setting);
}

#[test]
fn a_panic_in_the_polling_loop_ends_the_process() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut server = setting.set("threads.waiting", "spin").set("threads.fused", "true").start();
    poison(&server);
    let status = until("the process ends", || server.process.ended());
    assert!(!status.success());
}

#[test]
fn one_skip_lets_all_nodes_go_on() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |it| it);
    let credentials = poison(&servers[0]);
    let mut processes: Vec<Process> = servers.into_iter().map(|it| it.process).collect();
    // Restart nodes as a supervisor would: one may learn of the command only after another is back.
    let mut ends = 0;
    until("all are halted", || {
        for (process, setting) in processes.iter_mut().zip(&settings) {
            if process.ended().is_some() {
                (*process, ends) = (setting.spawn(), ends + 1);
            }
        }
        processes.iter().all(|it| halted(it).is_some())
    });
    assert_eq!(ends, 3);
    let (sequence, address) = halted(&processes[1]).unwrap();
    until("the skip", || {
        output(|out| admin::skip(&settings[1].settings_at(&address), sequence, out)).is_ok()
    });
    let servers: Vec<Server> =
        settings.iter().zip(processes).map(|(it, process)| it.started(process)).collect();
    until("all are ready", || servers.iter().all(is_ready));
    for (server, open) in servers.iter().zip(2..) {
        assert_goes_on(server, &credentials, "89", open);
    }
    servers.into_iter().for_each(Server::stop);
    settings.iter().for_each(assert_intact);
}
