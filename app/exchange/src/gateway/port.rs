//! The gateway's listening port, and the fallback server that holds it during start-up.

use std::net::SocketAddr;
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;

use anyhow::{Context, Result};
use gateway::fallback::Fallback;
use gateway_core::{Host, Options};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tracing::error;

use super::fix_ports;
use crate::start::Startup;
use crate::threads::{joined, runtime, spawn};

/// Responds that the exchange is starting, until it has started. Dropping it frees the port at once.
pub(crate) struct Port {
    listener: std::net::TcpListener,
    /// The connections of these two wait in the backlog until the gateway runs.
    pub(crate) extra: Vec<std::net::TcpListener>,
    pub(crate) fix: Vec<(gateway_fix::Role, std::net::TcpListener)>,
    fallback: Arc<Fallback>,
    thread: FallbackThread,
    /// Gets a message when the fallback server accepts no more connections.
    has_stepped_aside: mpsc::Receiver<()>,
}

/// The thread of the fallback server. Dropping it ends the thread and waits for that, since it shares the port.
pub(crate) struct FallbackThread {
    started: Option<watch::Sender<bool>>,
    thread: Option<JoinHandle<Result<()>>>,
}

impl Port {
    /// Binds the port and loads its certificate. This comes first, so that either fails before the recovery.
    pub(crate) fn take(start: &mut Startup<'_>) -> Result<Port> {
        let address = start.config.local.listen;
        let listener = bind(
            start,
            address,
            "choose another with --listen, or add --listen 0 for a free port",
        )?;
        let extra = start.config.local.extra_ports.iter().map(|port| {
            bind(start, SocketAddr::new(address.ip(), *port), "change server.extra_ports")
        });
        let extra = extra.collect::<Result<_>>()?;
        let fix = fix_ports::bind(start)?;
        start.open_tls()?;
        let fallback = Arc::new(Fallback::new(start.config.local.gateway.clone()));
        let (server, shared) =
            (Arc::clone(&fallback), listener.try_clone().context("cannot share the port")?);
        let ((started, mut has_started), (step_aside, has_stepped_aside)) =
            (watch::channel(false), mpsc::channel());
        let thread = spawn("fallback", move || {
            runtime()?.block_on(async {
                server
                    .serve_start(TcpListener::from_std(shared.try_clone()?)?, has_started.clone())
                    .await;
                let _ = step_aside.send(());
                let is_dropped = async { while has_started.changed().await.is_ok() {} };
                tokio::select! {
                    served = server.serve_when_blocked(&shared) => Ok(served?),
                    () = is_dropped => Ok(()),
                }
            })
        })?;
        let thread = FallbackThread { started: Some(started), thread: Some(thread) };
        Ok(Port { listener, extra, fix, fallback, thread, has_stepped_aside })
    }

    /// The node runs: `/readyz` and the admin routes about the cluster show its state from now on.
    pub(crate) fn set_host(&self, options: Options, host: &Arc<Host>) {
        self.fallback.set_host(options, Arc::clone(host));
    }

    pub(crate) fn address(&self) -> Result<SocketAddr> {
        Ok(self.listener.local_addr()?)
    }

    /// Hands the port over to the gateway. The fallback thread responds again whenever the disk blocks the
    /// gateway.
    pub(crate) fn open(self) -> Result<(std::net::TcpListener, FallbackThread)> {
        let Port { listener, mut thread, has_stepped_aside, .. } = self;
        thread.started.iter().for_each(|started| _ = started.send_replace(true));
        if has_stepped_aside.recv().is_err() {
            thread.thread.take().map_or(Ok(()), joined)?;
        }
        Ok((listener, thread))
    }
}

/// Runs a step of start-up that may take long. `/readyz` shows it, if there is a port.
pub(crate) fn during<T>(port: Option<&Port>, step: &'static str, run: impl FnOnce() -> T) -> T {
    match port {
        Some(port) => port.fallback.during(step, run),
        None => run(),
    }
}

/// Replaces the step that [`during`] shows.
pub(crate) fn set_step(port: Option<&Port>, step: &'static str) {
    if let Some(port) = port {
        port.fallback.set_step(step);
    }
}

impl Drop for FallbackThread {
    fn drop(&mut self) {
        drop(self.started.take());
        if let Some(Err(error)) = self.thread.take().map(joined) {
            error!("the fallback server has failed: {error:#}");
        }
    }
}

fn bind(start: &Startup<'_>, address: SocketAddr, advice: &str) -> Result<std::net::TcpListener> {
    start.check_demo_is_local(address)?;
    let listener = std::net::TcpListener::bind(address)
        .with_context(|| format!("cannot listen on {address}; {advice}"))?;
    listener.set_nonblocking(true)?;
    if start.embedding.is_some() || platform::virtual_clock::is_in_use() {
        // Only a virtual clock depends on it.
        let _ = platform::linux::disable_pacing(&listener);
    }
    Ok(listener)
}
