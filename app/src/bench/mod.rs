//! The benchmarks that start a private exchange.

pub mod colo;
pub mod follower;

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use sdk::Process;
use tempfile::TempDir;

/// Completes a command `serve`, with its data in `folder`, and waits until it is ready. Also returns its shared memory.
fn start_exchange(
    mut serve: Command,
    folder: &Path,
    settings: &[String],
) -> Result<(Process, TempDir)> {
    let memory = platform::memory_folder("outcry-bench-")?;
    serve.args(["--listen", "127.0.0.1:0", "--data"]).arg(folder.join("data"));
    serve.arg(format!("--set=data.runtime_directory={}", memory.path().display()));
    serve.args(settings.iter().flat_map(|setting| ["--set", setting]));
    let mut process = Process::serve(&mut serve, &folder.join("exchange.log"))?;
    let is_ready = process.wait_until_ready(Duration::MAX).is_ok();
    ensure!(is_ready, "the exchange does not start: {}", process.output().trim_end());
    Ok((process, memory))
}
