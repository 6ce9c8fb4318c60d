//! The server that responds on the gateway's port while the gateway cannot: during a start, and while its
//! thread waits for a disk that hangs. It runs on a thread of its own, and never touches the disk.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::{any, get};
use gateway_admin::{admin_without_gateway, readiness};
use gateway_core::Host;
use gateway_core::error::ApiError;
use gateway_core::options::Options;
use gateway_core::wire::http::error_response;
use gateway_core::wire::listener::{Peer, Port};
use gateway_core::wire::threads::Threads;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::connections::{App, HEADERS_BYTES_MAX, accept, wait_while};
use crate::routes::{Routes, healthy};

/// The gateway counts as blocked when it has had no heartbeat, and the disk has been busy, for this long.
const BLOCKED_AFTER: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(250);
/// When the gateway takes over, a connection that was just accepted has this long to send its request.
const LAST_REQUESTS_TIME: Duration = Duration::from_millis(20);
/// Then connections have this long to end.
const DRAIN: Duration = Duration::from_millis(100);
const DRAIN_POLL: Duration = Duration::from_millis(10);

const RECOVERING: &str = "starting: the logs are checked and the views are rebuilt";

/// The state of the fallback server, which the start-up code updates.
pub struct Fallback(Mutex<FallbackState>);

#[derive(Clone)]
struct FallbackState {
    options: Options,
    /// `None` if the node is not running yet.
    host: Option<Arc<Host>>,
    /// The current start-up step; `None` after the start.
    step: Option<&'static str>,
}

impl Fallback {
    pub fn new(options: Options) -> Fallback {
        Fallback(Mutex::new(FallbackState { options, host: None, step: Some(RECOVERING) }))
    }

    /// Runs a start-up step that may take long, and shows it in `/readyz` meanwhile.
    pub fn during<T>(&self, step: &'static str, run: impl FnOnce() -> T) -> T {
        let before = self.0.lock().step.replace(step);
        let outcome = run();
        self.0.lock().step = before;
        outcome
    }

    /// Replaces the step that [`Fallback::during`] shows.
    pub fn set_step(&self, step: &'static str) {
        self.0.lock().step = Some(step);
    }

    /// Called once the node runs. Its state is then shown, and the cluster's admin routes work.
    pub fn set_host(&self, options: Options, host: Arc<Host>) {
        let mut known = self.0.lock();
        (known.options, known.host) = (options, Some(host));
    }

    /// Serves until `started` is true, or its sender is dropped.
    pub async fn serve_start(
        self: &Arc<Self>,
        listener: TcpListener,
        started: watch::Receiver<bool>,
    ) {
        self.serve(listener, started).await;
        self.0.lock().step = None;
    }

    /// After the start: serves whenever the gateway is blocked by the disk. It never ends by itself.
    pub async fn serve_when_blocked(
        self: &Arc<Self>,
        listener: &std::net::TcpListener,
    ) -> std::io::Result<()> {
        let Some(host) = self.0.lock().host.clone() else { return Ok(()) };
        let heartbeat = || host.heartbeat.load(Ordering::Relaxed);
        let (mut seen, mut seen_at) = (heartbeat(), Instant::now());
        loop {
            tokio::time::sleep(POLL).await;
            if heartbeat() != seen {
                (seen, seen_at) = (heartbeat(), Instant::now());
            } else if seen_at.elapsed().min(host.node.faults().disk_busy_for) >= BLOCKED_AFTER {
                let (unblock, unblocked) = watch::channel(false);
                let watching = async {
                    while heartbeat() == seen {
                        tokio::time::sleep(DRAIN_POLL).await;
                    }
                    unblock.send_replace(true);
                };
                tokio::join!(
                    self.serve(TcpListener::from_std(listener.try_clone()?)?, unblocked),
                    watching
                );
            }
        }
    }

    /// The future is boxed, or the crate that awaits it would compile the server again.
    fn serve(
        self: &Arc<Self>,
        listener: TcpListener,
        until: watch::Receiver<bool>,
    ) -> Pin<Box<dyn Future<Output = ()>>> {
        let app = Router::new()
            .route("/healthz", get(healthy))
            .route("/readyz", get(not_ready))
            .route("/admin/v1/cluster", any(cluster_route))
            .route("/admin/v1/cluster/{action}", any(cluster_route))
            .fallback(|State(fallback): Shared| async move { fallback.unavailable() })
            .with_state(Arc::clone(self));
        let port = Port::new(listener, &self.0.lock().options, &Arc::default(), Threads::current());
        let drain_watch = port.drain_watch();
        Box::pin(async move {
            accept(
                port,
                App::new(Routes::without_rest_apis(app), None),
                HEADERS_BYTES_MAX,
                until,
                LAST_REQUESTS_TIME,
            )
            .await;
            wait_while(DRAIN, || !drain_watch.is_drained()).await;
        })
    }

    fn unavailable(&self) -> Response {
        let error = match self.0.lock().step {
            Some(_) => ApiError::new(-1016, "The exchange is starting: see /readyz."),
            None => ApiError::new(-1008, "The exchange waits for its disk: see /readyz."),
        };
        error_response(StatusCode::SERVICE_UNAVAILABLE, &error)
    }
}

type Shared = State<Arc<Fallback>>;

async fn not_ready(State(fallback): Shared) -> Response {
    let FallbackState { host, step, .. } = fallback.0.lock().clone();
    readiness::on_fallback(host.as_deref(), step)
}

async fn cluster_route(
    State(fallback): Shared,
    ConnectInfo(peer): ConnectInfo<Peer>,
    request: Request,
) -> Response {
    let known = fallback.0.lock().clone();
    match &known.host {
        Some(host) => admin_without_gateway(&known.options, host, &peer, request).await,
        None => fallback.unavailable(),
    }
}
