//! The feed inside the exchange. One thread reads the event log and sends the packets, and another serves
//! retransmissions and snapshots. Nothing in the exchange waits for them, and they wait for no receiver.
//!
//! In a cluster every node translates its log and responds to requests, and only the leader sends.

mod lines;
mod options;
mod requests;
mod resume;
mod run;
mod snapshots;
mod state;
mod xdp_output;

use std::net::{TcpListener, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{Builder, JoinHandle};

use anyhow::{Context, Result};
use tokio::sync::oneshot;

use crate::receiver::Addresses;
use lines::Lines;
pub use lines::open_line;
pub use options::Options;
pub use resume::{Exchange, Log, StartPoint};
pub use state::Metrics;
use state::Shared;

/// The bound sockets of a feed that does not run yet.
#[derive(Debug)]
pub struct Sockets {
    options: Options,
    lines: Lines,
    requests: Option<UdpSocket>,
    snapshots: Option<TcpListener>,
}

impl Sockets {
    /// Errors name the setting to change.
    pub fn bind(options: Options) -> Result<Sockets> {
        let in_use = |setting, address| {
            format!("cannot listen on {address}; choose another {setting}, or port 0")
        };
        let requests = options
            .requests
            .map(|it| UdpSocket::bind(it).with_context(|| in_use("itch.requests", it)));
        let snapshots = options
            .snapshots
            .map(|it| TcpListener::bind(it).with_context(|| in_use("itch.snapshots", it)));
        let (requests, snapshots) = (requests.transpose()?, snapshots.transpose()?);
        Ok(Sockets { lines: Lines::open(&options)?, options, requests, snapshots })
    }

    /// The addresses that a receiver needs, with the ports that the system has chosen.
    pub fn addresses(&self) -> Addresses {
        Addresses {
            groups: self.lines.groups(),
            interface: self.options.interface,
            requests: self.requests.iter().flat_map(UdpSocket::local_addr).collect(),
            snapshots: self.snapshots.iter().flat_map(TcpListener::local_addr).collect(),
        }
    }
}

/// The feed's connection to the node, which exists before the feed starts.
#[derive(Clone, Default)]
pub struct Handle(Arc<Shared>);

impl Handle {
    /// Call it when events were published.
    #[inline]
    pub fn wake(&self) {
        self.0.waker.wake();
    }

    /// Call it after a snapshot of the engine, because retention may then remove the log before that.
    pub fn request_save(&self) {
        self.0.wants_save.store(true, Ordering::Release);
    }

    pub fn metrics(&self) -> &Metrics {
        &self.0.metrics
    }
}

/// The running feed. Dropping it stops it at once, as a crash would.
pub struct Publisher {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
    /// Dropping it stops the servers.
    serving: Option<oneshot::Sender<()>>,
}

impl Publisher {
    /// Starts the threads. They catch up with the log in the background. `tls` applies to snapshots.
    pub fn start(
        sockets: Sockets,
        handle: &Handle,
        log: Log,
        tls: tls::Acceptor,
    ) -> Result<Publisher> {
        let Sockets { options, lines, requests, snapshots } = sockets;
        let (serving, stopped) = oneshot::channel();
        let mut publisher = Publisher {
            shared: Arc::clone(&handle.0),
            threads: Vec::new(),
            serving: Some(serving),
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        {
            let _entered = runtime.enter();
            if let Some(socket) = requests {
                socket.set_nonblocking(true)?;
                let socket = tokio::net::UdpSocket::from_std(socket)?;
                runtime.spawn(requests::serve(
                    socket,
                    Arc::clone(&handle.0),
                    options.requests_per_second,
                ));
            }
            if let Some(listener) = snapshots {
                listener.set_nonblocking(true)?;
                runtime.spawn(snapshots::serve(
                    tokio::net::TcpListener::from_std(listener)?,
                    tls,
                    Arc::clone(&handle.0),
                ));
            }
        }
        publisher.spawn("itch servers", move || drop(runtime.block_on(stopped)))?;
        let shared = Arc::clone(&handle.0);
        publisher.spawn("itch", move || run::run(&shared, &log, lines, options.resend_messages))?;
        Ok(publisher)
    }

    fn spawn(&mut self, name: &str, run: impl FnOnce() + Send + 'static) -> Result<()> {
        let thread = Builder::new().name(name.to_owned()).spawn(run);
        self.threads.push(thread.context("cannot start a thread")?);
        Ok(())
    }

    /// Sends the rest of the log and saves the session, so that the next start continues it. The log must be
    /// durable up to its end.
    pub fn finish(self) {
        self.shared.finishes.store(true, Ordering::Release);
    }
}

impl Drop for Publisher {
    fn drop(&mut self) {
        self.shared.is_stopping.store(true, Ordering::Release);
        self.serving = None;
        for thread in self.threads.drain(..).rev() {
            thread.thread().unpark();
            // A panic has been printed already.
            let _ = thread.join();
        }
    }
}
