//! The background tasks of the gateway's threads. They end with their threads.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use gateway_admin::background_interval;
use gateway_core::latency::LatencySelection;
use gateway_core::options::Time;
use gateway_core::state::venues::LogState;
use gateway_core::wire::fairness::TIME_SLICE;
use gateway_core::{EventLogError, Gateway};
use protocol::ids::SECOND_NS;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;
use tokio::runtime::Handle;
use tokio::task::{spawn_blocking, yield_now};
use tokio::time::{Instant, sleep};

use crate::view_batches::{Demand, ViewBatches};

/// How often a feed is polled. Its writer may be another process, which cannot wake us.
const FEED_INTERVAL: Duration = Duration::from_millis(20);
/// The same while a client wants each update. The timer rounds it up to the next millisecond.
const EACH_UPDATE_INTERVAL: Duration = Duration::from_micros(100);
/// The same while there is no feed log.
const ABSENT_FEED_INTERVAL: Duration = Duration::from_millis(250);
/// How often pending requests are checked for timeouts.
const SWEEP_INTERVAL: Duration = Duration::from_millis(500);
/// How often latency samples are aggregated.
const AGGREGATE_INTERVAL: Duration = Duration::from_millis(20);
/// Reads the event log on an order thread that sleeps when it is idle. Returns only if reading fails.
pub(crate) async fn pump_orders(gateway: Arc<Gateway>, index: usize) -> EventLogError {
    let thread = &gateway.order_threads[index];
    // One timer serves all waits. Setting a new one for each would wake the runtime a second time.
    let mut sweep_due = pin!(sleep(SWEEP_INTERVAL));
    loop {
        // The first thread accepts the connections, so the fallback server watches it.
        if index == 0 {
            gateway.host.heartbeat.fetch_add(1, Ordering::Relaxed);
        }
        let pumped = {
            let mut core = thread.lock();
            core.wake_view_thread();
            // The commands that connections have left for one batch.
            core.link.deliver();
            core.sweep();
            core.pump().map(|has_events| has_events || core.link.should_spin())
        };
        match pumped {
            Err(broken) => return broken,
            Ok(true) => yield_now().await,
            Ok(false) => tokio::select! {
                biased;
                () = thread.wake_signal.wait(|| thread.lock().has_work()) => {}
                // The sweep must also run on an idle exchange.
                () = &mut sweep_due => sweep_due.as_mut().reset(Instant::now() + SWEEP_INTERVAL),
            },
        }
    }
}

/// Wakes the order threads whenever a node in another process writes to the pipe.
pub(crate) async fn forward_wake_ups(mut wake_pipe: pipe::Receiver, gateway: Arc<Gateway>) {
    while let Ok(1..) = wake_pipe.read(&mut [0; 256]).await {
        gateway.order_threads.iter().for_each(|thread| thread.wake_signal.wake());
    }
}

/// Reads the event log and runs queries on the view thread. Returns only if reading fails.
pub(crate) async fn pump_views(gateway: Arc<Gateway>) -> EventLogError {
    offer_inline_reading(&gateway);
    let queue = &gateway.view_queue;
    let mut batches = ViewBatches::new(Instant::now());
    loop {
        match run_view_slice(&gateway) {
            Err(broken) => return broken,
            Ok(true) => {
                yield_now().await;
                continue;
            }
            Ok(false) => {}
        }
        let batch = batches.next(Instant::now(), queue.readable(), || demand_for_views(&gateway));
        tokio::select! {
            () = queue.job_added.notified() => {}
            () = queue.events.wait(|| gateway.views().has_work()), if batch.is_none() => {}
            () = sleep(batch.unwrap_or(SWEEP_INTERVAL)) => {}
        }
    }
}

fn offer_inline_reading(gateway: &Arc<Gateway>) {
    let Some(mirrors) = &gateway.host.mirrors else { return };
    let gateway = Arc::downgrade(gateway);
    let runtime = Handle::current();
    mirrors.set_inline_reader(Box::new(move |execute| {
        // A query that is due runs too, and may start a task.
        let _runtime = runtime.enter();
        match gateway.upgrade() {
            Some(gateway) => gateway.apply_inline(execute),
            None => execute(),
        }
    }));
}

/// Returns whether work is left.
fn run_view_slice(gateway: &Gateway) -> Result<bool, EventLogError> {
    let (mut core, began) = (gateway.views(), Instant::now());
    core.sweep();
    let mut is_behind = false;
    while !is_behind && core.pump()? {
        is_behind = began.elapsed() > TIME_SLICE;
    }
    // The subscribers are woken when the lock is released.
    drop(core);
    Ok(gateway.views().continue_one() || is_behind)
}

fn demand_for_views(gateway: &Gateway) -> Demand {
    let plays_recording = gateway.host.mirrors.is_some() && gateway.options.time != Time::Machine;
    let is_awaited = plays_recording || gateway.view_queue.job_count() > 0;
    let is_under_load = gateway.options.batches_market_data && gateway.scheduler.is_under_load();
    let mut core = gateway.views();
    let was_read = core.take_was_read();
    Demand { is_awaited, is_under_load, was_read, has_subscribers: core.has_subscribers() }
}

/// Reads the feed's log as it grows.
pub(crate) async fn pump_feed(gateway: Arc<Gateway>) {
    loop {
        while gateway.views().pump_feed() {
            yield_now().await;
        }
        let is_urgent = gateway.views().feed_publishers.each().any(|feed| feed.wants_each_update());
        let wait = match gateway.views().views.venues.log {
            LogState::Live if is_urgent => EACH_UPDATE_INTERVAL,
            LogState::Absent => background_interval(ABSENT_FEED_INTERVAL),
            LogState::Silent | LogState::Live => FEED_INTERVAL,
        };
        sleep(wait).await;
    }
}

/// Has the latency samples aggregated on a thread that may block.
pub(crate) async fn aggregate_latency(gateway: Arc<Gateway>) {
    loop {
        let latency = Arc::clone(&gateway.shared.latency);
        // In this order a steady flow has a sample ready by then, and no order thread has to wake this one.
        sleep(AGGREGATE_INTERVAL).await;
        latency.sampled.notified().await;
        // A panic there was printed by its own hook.
        let _ = spawn_blocking(move || latency.aggregate()).await;
    }
}

/// Publishes the latency statistics to their subscribers, as each second ends.
pub(crate) async fn publish_latency(gateway: Arc<Gateway>) {
    loop {
        let latency = Arc::clone(&gateway.shared.latency);
        sleep(Duration::from_nanos(SECOND_NS - latency.now() % SECOND_NS)).await;
        let of_streams = gateway.views().latency_publishers.wants_latency();
        let of_users =
            gateway.order_threads.iter().map(|it| it.lock().latency_publishers.wants_latency());
        let wanted = of_users.fold(of_streams, LatencySelection::merge);
        if wanted.is_empty() {
            continue;
        }
        let now = (gateway.views().now(), latency.now());
        let Ok(report) = spawn_blocking(move || latency.report(&wanted)).await else { continue };
        gateway.views().latency_publishers.publish_latency(&report, now);
        for thread in &gateway.order_threads {
            thread.lock().latency_publishers.publish_latency(&report, now);
        }
    }
}
