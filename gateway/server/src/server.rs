//! The gateway's server on one port: its threads and its routes.

use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;
use std::{io, net, thread};

use gateway_core::Options;
use gateway_core::state::EventLogError;
use gateway_core::wire::listener::{LanePorts, Port};
use gateway_core::wire::threads::Threads;
use gateway_faults::{Faults, LaneListeners, ServeLane};
use gateway_fix::Fix;
use platform::thread_names;
use status::WaitStrategy;
use tokio::net::TcpListener;
use tokio::net::unix::pipe;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::apis::Apis;
use crate::connections::{App, HEADERS_BYTES_MAX, accept, stopped, wait_while};
use crate::routes::Routes;
use crate::{polling_loop, sse, tasks};

/// A load balancer may send requests until the port closes. After a notice, those that are on their way are served.
const LAST_REQUESTS_TIME: Duration = Duration::from_millis(100);
/// At shutdown, pending requests have this long to get their responses.
const RESPONSES_TIMEOUT: Duration = Duration::from_secs(5);
/// Then connections have this long to close. Those that are left are dropped.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Returns the runtime of one thread.
pub fn runtime() -> io::Result<Runtime> {
    // Sockets are polled after this many tasks. Each task yields by itself.
    let mut builder = Builder::new_current_thread();
    builder.event_interval(8).enable_all();
    // The threads for blocking work would inherit the core of a pinned order thread.
    builder.on_thread_start(platform::cores::unpin_thread).build()
}

/// Runs the gateway until it is stopped and has drained. The calling thread becomes the first order thread.
///
/// `faults` is `None` unless fault injection is enabled. `wake_pipe` becomes readable when a node in another process
/// wakes the gateway. The listeners must not block.
pub fn run(
    apis: &Apis,
    faults: Option<Arc<Faults>>,
    listener: net::TcpListener,
    extra_ports: Vec<net::TcpListener>,
    fix_ports: Vec<(gateway_fix::Role, net::TcpListener)>,
    wake_pipe: Option<OwnedFd>,
) -> io::Result<()> {
    let served = with_threads(&apis.gateway.options, async |threads| {
        if let Some(wake_pipe) = wake_pipe {
            let wake_pipe = pipe::Receiver::from_owned_fd(wake_pipe)?;
            tokio::spawn(tasks::forward_wake_ups(wake_pipe, Arc::clone(&apis.gateway)));
        }
        let mut fix = Vec::new();
        for (role, listener) in fix_ports {
            fix.push((role, TcpListener::from_std(listener)?));
        }
        let listener = TcpListener::from_std(listener)?;
        let extra_ports =
            extra_ports.into_iter().map(TcpListener::from_std).collect::<io::Result<_>>()?;
        serve(apis, faults, threads, listener, extra_ports, fix).await.map_err(io::Error::other)
    });
    served
        .map_err(|error| io::Error::other(format!("cannot start the gateway's threads: {error}")))?
}

/// Starts the gateway's threads, and runs `main` on the calling thread. The others end when it returns.
fn with_threads<T>(options: &Options, main: impl AsyncFnOnce(Threads) -> T) -> io::Result<T> {
    let runtimes = |count| (0..count).map(|_| runtime()).collect::<io::Result<Vec<_>>>();
    // They outlive all threads, because a task may use the timers of a thread that it has left.
    let (orders, views, writers) =
        (runtimes(options.order_threads)?, runtime()?, runtimes(options.writers)?);
    let handles = |all: &[Runtime]| all.iter().map(|it| it.handle().clone()).collect();
    let threads = Threads {
        orders: handles(&orders),
        views: views.handle().clone(),
        writers: handles(&writers),
    };
    thread::scope(|scope| {
        let (_running, ended) = watch::channel(false);
        let others = orders[1..]
            .iter()
            .map(|it| (thread_names::ORDERS, it))
            .chain([(thread_names::VIEWS, &views)]);
        for (name, runtime) in others.chain(writers.iter().map(|it| (thread_names::WRITER, it))) {
            let ended = stopped(ended.clone());
            thread::Builder::new().name(name.to_owned()).spawn_scoped(scope, || {
                // The kernel likes to run a thread where it was woken, and a pinned order thread cannot move away.
                options.engine_core.into_iter().for_each(platform::cores::avoid);
                runtime.block_on(ended)
            })?;
        }
        // After the other threads have started, because they would inherit the core. If this fails, so has the node's
        // attempt, which has reported it.
        if let Some(core) = options.engine_core {
            let _ = platform::cores::pin_thread(core);
        }
        Ok(orders[0].block_on(main(threads)))
    })
}

/// Serves until the gateway is stopped, then drains. It must run on the first order thread.
///
/// Errors: reading the event log has failed.
async fn serve(
    apis: &Apis,
    faults: Option<Arc<Faults>>,
    threads: Threads,
    listener: TcpListener,
    extra_ports: Vec<TcpListener>,
    fix_ports: Vec<(gateway_fix::Role, TcpListener)>,
) -> Result<(), EventLogError> {
    let (gateway, mut pumps) = (&apis.gateway, JoinSet::new());
    for (index, thread) in threads.orders.iter().enumerate() {
        if gateway.options.waiting == WaitStrategy::Park {
            pumps.spawn_on(tasks::pump_orders(Arc::clone(gateway), index), thread);
        } else {
            pumps.spawn_on(polling_loop::run(Arc::clone(gateway), index), thread);
        }
    }
    pumps.spawn_on(tasks::pump_views(Arc::clone(gateway)), &threads.views);
    threads.views.spawn(tasks::pump_feed(Arc::clone(gateway)));
    threads.views.spawn(sse::exchange_announcements(apis.clone()));
    gateway_admin::spawn_tasks(gateway, &apis.spot, faults.clone(), &threads.views);
    if gateway.shared.latency.is_on() {
        threads.views.spawn(tasks::aggregate_latency(Arc::clone(gateway)));
        threads.views.spawn(tasks::publish_latency(Arc::clone(gateway)));
    }
    let scheduler = Arc::clone(&gateway.scheduler);
    tokio::spawn(async move {
        if let Some(timer) = &scheduler.hold {
            timer.run().await;
        }
    });
    let routes =
        Routes::of_gateway(apis, (!fix_ports.is_empty()).then(|| apis.fix.metrics.clone()));
    let port = Port::new(listener, &gateway.options, &gateway.scheduler, threads);
    let (stopping, drain_watch) = (gateway.stopping.clone(), port.drain_watch());
    let head_bytes_max = gateway.options.request_bytes_max + HEADERS_BYTES_MAX;
    let grace = gateway.notice_time().min(LAST_REQUESTS_TIME);
    let roles: Vec<_> = fix_ports.iter().map(|it| it.0).collect();
    for (role, listener) in fix_ports {
        let port = port.lanes(&gateway.options).open_other(listener);
        tokio::spawn(gateway_fix::accept(Arc::clone(&apis.fix), faults.clone(), role, port));
    }
    for listener in extra_ports {
        let port = port.lanes(&gateway.options).open_other(listener);
        let app = App::new(routes.clone(), faults.clone()).of(gateway);
        tokio::spawn(accept(port, app, head_bytes_max, stopping.clone(), grace));
    }
    if let Some(faults) = &faults {
        let lanes = port.lanes(&gateway.options);
        serve_lanes(faults, Arc::clone(&apis.fix), routes.clone(), lanes, roles, head_bytes_max);
    }
    let drained = async {
        let app = App::new(routes, faults.clone()).of(gateway);
        accept(port, app, head_bytes_max, stopping.clone(), grace).await;
        faults.iter().for_each(|it| it.stop_lanes());
        gateway.shared.begin_draining();
        let may_respond =
            || gateway.host.node.state().is_running && gateway.has_pending_responses();
        wait_while(RESPONSES_TIMEOUT, may_respond).await;
        let queries = &gateway.shared.long_queries;
        queries.time_out();
        wait_while(CLOSE_TIMEOUT, || queries.unfinished_count() > 0).await;
        gateway.shut_down();
        wait_while(CLOSE_TIMEOUT, || !drain_watch.is_drained()).await;
    };
    tokio::select! {
        () = drained => Ok(()),
        Some(broken) = pumps.join_next() => Err(broken.unwrap_or_else(|it| EventLogError(it.to_string()))),
    }
}

/// Sets how the ports of lanes are served. Each lane has a port for each of these FIX roles.
fn serve_lanes(
    faults: &Faults,
    api: Arc<Fix>,
    routes: Routes,
    lanes: LanePorts,
    roles: Vec<gateway_fix::Role>,
    head_bytes_max: usize,
) {
    let fix_ports = roles.iter().map(|it| it.port()).collect();
    let serve: ServeLane =
        Box::new(move |faults, LaneListeners { http, fix }, number, stopping| {
            let mut fix_tasks = JoinSet::new();
            for (kind, listener) in fix {
                let Some(&role) = roles.iter().find(|role| role.port() == kind) else { continue };
                let (api, port) = (Arc::clone(&api), lanes.open(listener, number));
                fix_tasks.spawn(gateway_fix::accept(api, Some(Arc::clone(&faults)), role, port));
            }
            let (port, app) = (lanes.open(http, number), App::new(routes.clone(), Some(faults)));
            tokio::spawn(async move {
                accept(port, app, head_bytes_max, stopping, Duration::ZERO).await;
                fix_tasks.shutdown().await;
            })
        });
    faults.serve_lanes_with(serve, fix_ports);
}
