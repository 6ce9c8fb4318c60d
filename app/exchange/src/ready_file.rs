//! The file that `--ready-file` names: it exists while the process serves.

use std::fs;
use std::io::Write;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result};
use cli_support::atomic_file::write_atomically;
use config::Local;
use gateway_core::Gateway;

use super::gateway::certificate::ca_file;
use crate::arguments;

/// Removes the file, so that nobody who waits for it finds that of a process that has exited.
pub(super) fn remove_ready_file(args: &arguments::Serve) {
    let _ = args.ready_file.as_ref().map(fs::remove_file);
}

pub(super) fn write_ready_file(
    args: &arguments::Serve,
    local: &Local,
    address: Option<SocketAddr>,
) -> Result<()> {
    let Some(path) = &args.ready_file else { return Ok(()) };
    let pid = std::process::id();
    let addresses = address.map(|it| format!(",\"http\":\"http://{it}\",\"ws\":\"ws://{it}\""));
    let mut fields = addresses.unwrap_or_default();
    if let Some(it) = address.filter(|_| local.tls.mode != tls::Mode::Off) {
        fields += &format!(",\"https\":\"https://{it}\",\"wss\":\"wss://{it}\"");
        if let Some(ca) = ca_file(local) {
            fields += &format!(",\"caFile\":{}", serde_json::Value::from(ca.to_string_lossy()));
        }
    }
    let text = format!("{{\"pid\":{pid}{fields}}}\n");
    write_atomically(path, |file| file.write_all(text.as_bytes()))
        .with_context(|| format!("cannot write the ready file {}", path.display()))
}

/// Makes `/readyz` fail until the returned flag is set, and the file of `--ready-after` has appeared.
pub(super) fn hold_readiness(args: &arguments::Serve, gateway: &Gateway) -> Arc<AtomicBool> {
    let is_announced = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_announced);
    let file = args.ready_after.clone();
    *gateway.shared.start_condition.lock() = Some(Box::new(move || {
        flag.load(Ordering::Acquire) && file.as_ref().is_none_or(|file| file.exists())
    }));
    is_announced
}
