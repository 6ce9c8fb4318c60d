//! `soak train`: the workload from which `cargo xtask release` takes its profile. Sockets stay on loopback,
//! and files in a temporary folder.

use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use sdk::Process;

/// The time limit for the start and for the shutdown of the server.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The training runs without a server, as arguments of `outcry`. `@` is the scratch folder.
const OFFLINE: [&str; 2] =
    ["simulate --seed 7 --commands 300000 --data @/market", "replay --quiet @/market"];
const SERVED: [&str; 2] = [
    "load --env @/demo/demo.env --rate 4000 --seconds 20",
    "load --env @/demo/demo.env --rate 500 --seconds 5 --connections 2",
];

pub(crate) fn run(outcry: &Path, interrupted: &AtomicBool) -> Result<()> {
    let folder = tempfile::tempdir().context("cannot make a folder for the training")?;
    let scratch = folder.path();
    let run_line = |line: &str, code_max: i32| {
        let mut command = command(outcry, scratch, line);
        let status = command.status().with_context(|| format!("cannot start {command:?}"))?;
        ensure!(!interrupted.load(Ordering::Acquire), "interrupted");
        ensure!(status.code().is_some_and(|it| it <= code_max), "{status} of {command:?}");
        Ok(())
    };
    OFFLINE.iter().try_for_each(|line| run_line(line, 0))?;
    let mut serve = command(outcry, scratch, "serve --demo --listen 127.0.0.1:0 --data @/demo");
    let mut server =
        Process::serve(&mut serve, &scratch.join("serve.log")).context("cannot start serve")?;
    server.wait_until_ready(TIMEOUT).context("the server did not start")?;
    // If this slow build cannot hold the rate (exit code 1), the run still counts as training.
    let trained = SERVED.iter().try_for_each(|line| run_line(line, 1));
    // A clean exit writes the profile.
    let status = server.stop(TIMEOUT).context("the server does not stop")?;
    ensure!(status.success(), "the server that was trained: {status}: {}", server.output());
    trained
}

fn command(outcry: &Path, scratch: &Path, line: &str) -> Command {
    let mut command = Command::new(outcry);
    let folder = scratch.to_string_lossy();
    command.args(line.split(' ').map(|word| word.replace('@', &folder)));
    command
}
