//! Log output of the real binary: both formats, and `RUST_LOG`.

use std::fs;
use std::process::Command;

use serde_json::Value;
use test_support::TIMEOUT;

use super::child::program;

/// Short enough to cause a warning.
const TOKEN: &str = "hunter2";
const BANNER: &str = "serves on http://127.0.0.1:";
const WARNING: &str = "admin.token has fewer than";

/// Starts a server and stops it. Returns its standard output and standard error.
fn serve(format: &str, rust_log: &str) -> (String, String) {
    let folder = tempfile::tempdir().unwrap();
    // The shell separates standard output from the log.
    let mut command = Command::new("/bin/sh");
    command
        .args(["-c", r#"exec "$@" > out"#, "sh", program()])
        .args(["serve", "--listen", "127.0.0.1:0", "--data", "data"])
        .args(["--set", "log.segment_bytes=4194304"])
        .args(["--set", &format!("data.runtime_directory={}", folder.path().display())])
        .args(["--set", &format!("admin.token={TOKEN}")])
        .args(["--set", &format!("log.format={format}")])
        .current_dir(&folder)
        .env_clear()
        .env("RUST_LOG", rust_log);
    let mut server = sdk::Process::serve(&mut command, &folder.path().join("log")).unwrap();
    server.wait_until_ready(TIMEOUT).unwrap();
    let status = server.stop(TIMEOUT);
    let (out, log) = (fs::read_to_string(folder.path().join("out")).unwrap(), server.output());
    assert!(status.is_some_and(|it| it.success()), "{log}");
    assert!(!log.contains(TOKEN), "{log}");
    (out, log)
}

#[test]
fn text_lines_have_a_time_and_a_level_and_the_banner_has_neither() {
    let (out, log) = serve("text", "");
    assert_eq!(out, "");
    assert!(log.lines().any(|it| it.starts_with("outcry ") && it.contains(BANNER)), "{log}");
    assert!(log.contains(&format!("Z WARN outcry: {WARNING}")), "{log}");
    let (time, last) = log.lines().last().unwrap().split_once(' ').unwrap();
    assert!(user_input::time::parse(time).is_some(), "{log}");
    assert_eq!(last, "INFO outcry: stopped");
}

#[test]
fn with_json_standard_error_has_only_objects() {
    let (out, log) = serve("json", "trace");
    assert!(out.contains(BANNER), "{out}");
    let lines: Vec<Value> = log.lines().map(|it| serde_json::from_str(it).expect(it)).collect();
    let last = lines.last().unwrap();
    assert_eq!([&last["level"], &last["message"]], ["INFO", "stopped"]);
    assert!(user_input::time::parse(last["time"].as_str().unwrap()).is_some(), "{log}");
}

#[test]
fn rust_log_hides_lower_levels_but_not_the_banner() {
    let (_, log) = serve("text", "warn");
    assert!(log.contains(BANNER) && log.contains(WARNING) && !log.contains(" INFO "), "{log}");
}

#[test]
fn an_invalid_rust_log_is_reported_and_ignored() {
    let (_, log) = serve("text", "node=loud");
    assert!(log.contains("WARN outcry: RUST_LOG is ignored"), "{log}");
    assert!(log.contains("INFO outcry: stopped"), "{log}");
}
