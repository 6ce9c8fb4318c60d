//! The trial of docs/operate/standby.md, typed into a shell.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use harness::pages::{blocks, read};
use sdk::{Process, Signal};
use test_support::TIMEOUT;

use super::*;
use crate::serve::child::{TOKEN, program, read_env};
use crate::serve::http::rest;

/// A shell in this folder, which finds `outcry`.
fn shell(folder: &Path, line: &str) -> Command {
    if !folder.join("outcry").exists() {
        symlink(program(), folder.join("outcry")).unwrap();
    }
    let path = format!("{}:{}", folder.display(), std::env::var("PATH").unwrap());
    let mut command = Command::new("sh");
    command.args(["-c", line, "sh"]).current_dir(folder).env("PATH", path);
    if line.contains("OUTCRY_ADMIN_TOKEN") {
        command.env("OUTCRY_ADMIN_TOKEN", TOKEN);
    }
    command
}

/// Returns what it prints on both streams.
pub(super) fn paste(folder: &Path, line: &str) -> Result<String, String> {
    let ended = shell(folder, line).output().unwrap();
    let text = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
    if ended.status.success() { Ok(text) } else { Err(text) }
}

/// Returns the server and its URL.
pub(super) fn paste_start(folder: &Path, line: &str, log: &str) -> (Process, String) {
    let mut command = shell(folder, &format!("exec {line} \"$@\""));
    let mut process = Process::serve(&mut command, &folder.join(log)).unwrap();
    let ready = process.wait_until_ready(TIMEOUT).unwrap_or_else(|error| panic!("{line}: {error}"));
    (process, ready["http"].as_str().unwrap().to_owned())
}

pub(super) fn printed_command(text: &str) -> Option<String> {
    Some(text.split_once(" with: ")?.1.lines().next()?.to_owned())
}

fn stop(mut server: Process) {
    server.signal(Signal::TERM);
    assert!(server.wait(TIMEOUT).unwrap().success());
}

#[test]
fn the_trial_goes_there_and_back_with_the_commands_that_the_program_prints() {
    let page = read("docs/operate/standby.md");
    let mut section =
        page.split("\n## ").find(|text| text.starts_with("Try it")).unwrap().to_owned();
    let numbers = ["8080", "8081", "7200", "7201"];
    let ports = numbers.map(|_| ReservedPort::take().unwrap());
    // In two steps, because a free port may contain one of these numbers.
    for number in numbers {
        section = section.replace(number, &format!("<{number}>"));
    }
    for (number, port) in numbers.iter().zip(&ports) {
        section = section.replace(&format!("<{number}>"), &port.address.port().to_string());
    }
    let blocks = blocks(&section);
    let lines = Vec::from_iter(blocks.iter().flat_map(|block| block.text.lines()));
    let [start_a, copy_key, start_b, promote_b, status_a, rejoin, restart_a, promote_a] = lines[..]
    else {
        panic!("the trial has other steps: {lines:?}")
    };
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let printed = |line| until(line, || printed_command(&paste(folder, line).unwrap()));

    let (site_a, url_a) = paste_start(folder, start_a, "a.log");
    let variables = read_env(&folder.join("site-a/demo.env"));
    let key = Credentials::new(&*variables["KEY_A"], &*variables["SECRET_A"]);
    let request = |url: &str, method, path, parameters: &[(&str, &str)]| {
        rest(url).signed(&key, method, path, parameters).unwrap().success().unwrap()
    };
    let order = [("symbol", "BTCUSDT"), ("side", "BUY"), ("type", "MARKET"), ("quantity", "0.001")];
    let buy = |url| request(url, "POST", "/api/v3/order", &order);
    buy(&url_a);
    paste(folder, copy_key).unwrap();
    let (site_b, url_b) = paste_start(folder, start_b, "b.log");
    assert_eq!(printed("outcry standby status --data site-b"), promote_b);
    assert!(paste(folder, promote_b).unwrap().contains("without loss"));
    buy(&url_b);

    assert_eq!(printed(status_a), rejoin);
    stop(site_a);
    assert_eq!(printed(rejoin), restart_a);
    let (site_a, _) = paste_start(folder, restart_a, "a.log");
    assert_eq!(printed(status_a), promote_a);
    assert!(paste(folder, promote_a).unwrap().contains("without loss"));
    buy(&url_a);
    assert_eq!(rows(&request(&url_a, "GET", "/api/v3/allOrders", &order[..1])).len(), 3);
    stop(site_a);
    stop(site_b);
}
