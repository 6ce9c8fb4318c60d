//! The examples of docs/start, typed into one shell as a reader would, on a demo of
//! their own; what the page shows below an example is what comes out.
//!
//! `tests/acceptance` runs those that need a package, and those of the README.

use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use harness::api::rows;
use harness::child::{Server, Setting};
use harness::http::Http;
use harness::pages::{Block, blocks, fits, read};
use test_support::{TIMEOUT, until};

const TOOLS: [&str; 5] = ["bash", "curl", "openssl", "python3", "timeout"];

/// Separates the outputs of two examples.
const SEPARATOR: char = '\0';

#[test]
fn the_first_trade_shows_what_its_examples_say() {
    run("docs/start/first-trade.md", |server, data, blocks| {
        let banner = blocks.iter().find(|it| it.text.contains(" serves on ")).unwrap();
        let printed = server.process.output();
        assert_eq!(printed.contains("development build"), cfg!(debug_assertions), "{printed}");
        for line in banner.text.lines().filter(|line| !line.contains('…')) {
            let line = line.replace("127.0.0.1:8080", server.http.trim_start_matches("http://"));
            let line = line.replace("./outcry-data", data);
            assert!(printed.contains(&line), "the demo does not say `{line}`: {printed}");
        }
    });
}

#[test]
fn the_page_for_clients_shows_what_its_examples_say() {
    run("docs/start/clients.md", |_, _, _| {});
}

/// Runs a page's examples. `check` gets the server, its data folder and the page's blocks.
fn run(page: &str, check: impl Fn(&Server, &str, &[Block])) {
    if let Some(tool) = TOOLS.into_iter().find(|tool| !is_there(tool)) {
        test_support::skip(tool, &format!("the examples of {page} need it"));
        return;
    }
    let blocks = blocks(&read(page));
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    wait_for_prices(&server);
    check(&server, setting.data().to_str().unwrap(), &blocks);
    symlink(setting.data(), folder.path().join("outcry-data")).unwrap();

    let examples: Vec<usize> = (0..blocks.len()).filter(|&at| is_run(page, &blocks[at])).collect();
    assert!(!examples.is_empty(), "{page} has no example");
    let mut script = "set -e\n".to_owned();
    for &at in &examples {
        let Block { info, text, .. } = &blocks[at];
        script += &match info.as_str() {
            "python" => format!("python3 - <<'END_OF_EXAMPLE'\n{text}END_OF_EXAMPLE\n"),
            _ => text.clone(),
        };
        script += "printf '\\0'\n";
    }
    let output = Command::new("timeout")
        .args([&TIMEOUT.as_secs().to_string(), "bash", "-c", &script])
        .current_dir(folder.path())
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::null())
        .output()
        .unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    let printed: Vec<&str> = printed.split(SEPARATOR).collect();
    let errors = String::from_utf8_lossy(&output.stderr);
    for (&at, printed) in examples.iter().zip(&printed) {
        // The expected output is in the next block.
        let Some(shown) = blocks.get(at + 1).filter(|it| is_output(it)) else { continue };
        let is_about = shown.info.ends_with(" about");
        let line = shown.line;
        assert!(fits(printed, &shown.text, is_about), "{page}:{line}: it says {printed}\n{errors}");
    }
    assert!(output.status.success(), "{page}: {}: {printed:?}\n{errors}", output.status);
    server.stop();
}

/// Waits until the bots have traded and both sides of the book have orders. A reader types slower than a
/// test.
fn wait_for_prices(server: &Server) {
    until("the bots have traded", || {
        // Each connection has its own rate limit, which a few seconds of polling would reach.
        let mut http = Http::new(&server.http);
        let book = http.get("/api/v3/depth?symbol=BTCUSDT").ok();
        let trades = http.get("/api/v3/trades?symbol=BTCUSDT&limit=1").ok();
        [&book["bids"], &book["asks"], &trades].iter().all(|it| !rows(it).is_empty())
    });
}

fn is_there(tool: &str) -> bool {
    let mut probe = Command::new(tool);
    probe.arg(if tool == "openssl" { "version" } else { "--version" });
    probe.stdout(Stdio::null()).stderr(Stdio::null());
    probe.status().is_ok_and(|status| status.success())
}

/// Every block must have a language, so that none is left out by accident.
fn is_run(page: &str, block: &Block) -> bool {
    let builds = |line: &str| ["cargo ", "outcry "].iter().any(|it| line.starts_with(it));
    match block.info.as_str() {
        // Skip commands that build, test or start the program, which already runs here.
        "sh" => !block.text.lines().any(builds),
        "python" => true,
        info => {
            let needs_package = ["python ", "js "].iter().any(|it| info.starts_with(it));
            let is_known = needs_package || is_output(block) || info == "rust";
            assert!(is_known, "{page}:{}: a block of `{info}`", block.line);
            false
        }
    }
}

fn is_output(block: &Block) -> bool {
    ["json", "text", "json about", "text about"].contains(&block.info.as_str())
}
