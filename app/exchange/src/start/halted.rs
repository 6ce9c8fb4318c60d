//! Start-up of a single node whose engine is halted before a command that makes it panic.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::Duration;

use anyhow::{Result, ensure};
use cli_support::Signals;
use node::seal::Sealer;
use node::{Node, PreparedLinks, RunningNode};
use node_link::NodeLink;
use tracing::error;

use crate::gateway::gateway_thread::gateway_options;
use crate::gateway::host;
use crate::gateway::port::Port;
use crate::run_state::RunState;
use crate::settings::threads;
use crate::start::Startup;

const POLL: Duration = Duration::from_millis(10);

/// Logs what the operator can do.
pub(crate) fn announce(start: &Startup<'_>, port: Option<&Port>, sequence: u64) -> Result<()> {
    error!(
        "the engine is halted: command {sequence} makes it panic, and the file `halted` says where"
    );
    let skip = format!("`outcry cluster skip {sequence}`");
    match port {
        _ if start.admin_token.get().is_none() => {
            error!("set admin.token and start again; then {skip} goes on without it")
        }
        Some(port) => {
            error!("{skip} goes on without it; the admin API is on {}", port.address()?)
        }
        None => error!("start this folder with `outcry serve`; then {skip} goes on without it"),
    }
    Ok(())
}

/// Runs the node until an operator has skipped the command, and closes it. The start then begins again, since
/// what it has to propose depends on the rest of the log.
pub(crate) fn wait_for_skip(
    start: &Startup<'_>,
    run: &RunState,
    (node, sealer): (Node, &Arc<Sealer>),
    port: Option<&Port>,
    signals: &Signals,
) -> Result<()> {
    let readers = node.readers();
    let links = PreparedLinks::bind(&start.config.local.standby)?;
    let running = RunningNode::start(node, &threads(&start.config.local))?;
    // A standby gets the decision from its primary.
    let links = links.start(&running)?;
    let host = host::with_node(
        start,
        run,
        sealer,
        (NodeLink::InProcess(running.handle()), &readers),
        None,
        None,
        Some(Arc::clone(&links.site)),
    );
    port.iter().for_each(|port| port.set_host(gateway_options(start), &host));
    let is_stopped = || signals.stop.load(Ordering::Acquire);
    while running.handle().halted_at().is_some() && running.is_running() && !is_stopped() {
        thread::sleep(POLL);
    }
    drop(links);
    running.stop()?.close()?;
    ensure!(!is_stopped(), "stopped while it was halted");
    Ok(())
}
