//! Helpers to start and join the threads of a serving process.

use std::thread::{self, JoinHandle};

use anyhow::{Context, Result, anyhow};

pub(super) fn spawn<T: Send + 'static>(
    name: &str,
    run: impl FnOnce() -> T + Send + 'static,
) -> Result<JoinHandle<T>> {
    thread::Builder::new().name(name.to_owned()).spawn(run).context("cannot start a thread")
}

pub(super) fn runtime() -> Result<tokio::runtime::Runtime> {
    gateway::server::runtime().context("cannot start a runtime")
}

pub(super) fn joined<T>(thread: JoinHandle<Result<T>>) -> Result<T> {
    thread.join().map_err(|_| anyhow!("a thread panicked: this is a bug; the data is intact"))?
}
