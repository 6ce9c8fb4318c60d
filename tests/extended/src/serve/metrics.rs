//! `GET /metrics`, as Prometheus reads it.

use std::io::Write;
use std::process::{Command, Stdio};

use harness::http::{Http, Reply};
use harness::metrics::server_with_activity;

/// Validates the output with promtool, if it is installed.
fn check_with_promtool(reply: &Reply) {
    let mut promtool = Command::new("promtool");
    let checking = promtool.args(["check", "metrics"]).stdin(Stdio::piped()).spawn();
    let Ok(mut checking) = checking else {
        test_support::skip("promtool", "it is not on PATH");
        return;
    };
    checking.stdin.take().unwrap().write_all(reply.text.as_bytes()).unwrap();
    assert!(checking.wait().unwrap().success());
}

#[test]
fn promtool_accepts_the_metrics() {
    let folder = tempfile::tempdir().unwrap();
    let server = server_with_activity(folder.path());
    check_with_promtool(&Http::new(&server.http).get("/metrics"));
}
