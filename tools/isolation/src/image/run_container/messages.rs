//! The files, sockets and messages between the host and the containers.

use std::ffi::OsString;
use std::io::{Read, Write};
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;

use anyhow::{Context, Result};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The path of that volume in the container of a run. It ends with the path in the first container, because the clock
/// searches for that among the files that a process has mapped.
pub(super) const MOUNTED_TEMPORARY_FOLDER: &str = "/outcry/tmp";
/// An empty file with this prefix and a number asks the host for a container. The host removes it when that has ended.
pub(super) const REQUEST_PREFIX: &str = "run-";

/// The message of `open`. The response is the server's process id, and a listener for each address.
pub(super) type Addresses = Vec<SocketAddr>;

/// The message of `exec`, after its three standard descriptors. The response is the exit code. Each further byte
/// stands for SIGTERM, and the end of the connection for SIGKILL.
#[derive(Serialize, Deserialize)]
pub(super) struct Invocation {
    pub(super) command: Vec<OsString>,
    pub(super) variables: Vec<(OsString, OsString)>,
}

pub(super) fn socket_path(folder: &str, number: u32) -> String {
    format!("{folder}/run-{number}.sock")
}

/// A message begins with its length, so that its reader takes nothing of what follows.
pub(super) fn send(mut channel: &UnixStream, message: &impl Serialize) -> Result<()> {
    let json = serde_json::to_vec(message)?;
    Ok(channel.write_all(&[&(json.len() as u64).to_le_bytes()[..], &json].concat())?)
}

pub(super) fn receive<T: DeserializeOwned>(mut channel: &UnixStream) -> Result<T> {
    let mut length = [0; 8];
    channel.read_exact(&mut length).context("the other container has ended")?;
    let mut json = Vec::new();
    channel.take(u64::from_le_bytes(length)).read_to_end(&mut json)?;
    Ok(serde_json::from_slice(&json)?)
}
