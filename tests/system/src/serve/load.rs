//! `outcry load --via fix` as a process, against a demo.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(120);

fn outcry(folder: &Path, arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_outcry"));
    command.args(arguments.split(' ')).current_dir(folder);
    command
}

/// A demo that ends with the test.
struct Demo(Child);

impl Demo {
    fn start(folder: &Path) -> Demo {
        let mut serve =
            outcry(folder, "serve --demo --listen 127.0.0.1:0 --data data --with-parent");
        serve.args(["--ready-file", "ready", "--set", "log.segment_bytes=4194304"]);
        serve.args(["--set", &format!("data.runtime_directory={}", folder.display())]);
        let log = File::create(folder.join("log")).unwrap();
        let mut demo = Demo(serve.stdin(Stdio::piped()).stderr(log).spawn().unwrap());
        let deadline = Instant::now() + TIMEOUT;
        while !["ready", "data/demo.env"].iter().all(|it| folder.join(it).exists()) {
            let is_starting = demo.0.try_wait().unwrap().is_none() && Instant::now() < deadline;
            assert!(is_starting, "{}", fs::read_to_string(folder.join("log")).unwrap());
            thread::park_timeout(Duration::from_millis(10));
        }
        demo
    }
}

impl Drop for Demo {
    /// Closes its standard input, which stops it.
    fn drop(&mut self) {
        let _ = self.0.wait();
    }
}

/// Runs `outcry load`. Returns whether it has succeeded, and all its output.
fn load(folder: &Path, arguments: &str) -> (bool, String) {
    let output = outcry(folder, &format!("load {arguments}")).output().unwrap();
    (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Returns the number after a word of the report.
fn count(report: &str, word: &str) -> u64 {
    let mut after = report.split([' ', ',', '\n']).skip_while(|it| *it != word);
    after.nth(1).and_then(|it| it.parse().ok()).unwrap_or_else(|| panic!("no {word}: {report}"))
}

#[test]
fn both_fix_dialects_place_cancel_and_trade() {
    let folder = tempfile::tempdir().unwrap();
    let _demo = Demo::start(folder.path());
    let common = "--env data/demo.env --via fix --rate 200 --seconds 1 --warm-up 0 --connections 2";
    for dialect in ["--key-type hmac", "--key-type ed25519 --tls"] {
        let deadline = Instant::now() + TIMEOUT;
        // A cancel needs the response to an earlier order, which may come too late on a busy machine.
        loop {
            let (is_success, report) = load(folder.path(), &format!("{common} {dialect}"));
            let has_all = ["rested", "canceled", "traded"].iter().all(|it| count(&report, it) > 0);
            if is_success && has_all && count(&report, "answered") == count(&report, "sent") {
                break;
            }
            assert!(Instant::now() < deadline, "{dialect}: {report}");
        }
    }
}

#[test]
fn a_missing_fix_port_or_flag_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let env = "BASE_HTTP=http://127.0.0.1:1\nBASE_WS=ws://127.0.0.1:1\nADMIN_TOKEN=token\n";
    for (line, arguments, expected) in [
        ("", "--via fix", "there is no FIX_OE"),
        ("FIX_OE=127.0.0.1", "--via fix", "FIX_OE must be HOST:PORT"),
        ("", "--key-type hmac", "add --via fix"),
    ] {
        fs::write(folder.path().join("env"), format!("{env}{line}")).unwrap();
        let (is_success, said) = load(folder.path(), &format!("--env env {arguments}"));
        assert!(!is_success && said.contains(expected), "{said}");
    }
}
