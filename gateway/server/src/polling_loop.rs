//! The loop of an order thread that never sleeps (`threads.waiting = "spin"`, and so `serve --low-latency`).
//!
//! If the node's stages are fused, the first order thread takes them over. The whole path of an order is then this one
//! loop: it reads the sockets and the rings, sequences, matches and responds (docs/internals/decisions/pipeline.md).
//!
//! **Invariants:**
//! - It awaits nothing but a yield. So the runtime always has work, and polls the sockets without a timeout.
//! - Only one thread has the node's stages, and it stays on the engine's core.
//! - It holds no lock while the connections run.
//! - It reads the event log forwards, and never beyond what is published.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use gateway_core::{EventLogError, Gateway};
use status::WaitStrategy;
use tokio::task::yield_now;

/// Runs the order thread with this index. Returns only if reading the event log fails.
pub(crate) async fn run(gateway: Arc<Gateway>, index: usize) -> EventLogError {
    let waiting = gateway.options.waiting;
    assert!(waiting != WaitStrategy::Park, "a thread that may sleep has another loop");
    let thread = &gateway.order_threads[index];
    let is_first = index == 0;
    let mut stages = if is_first { thread.lock().link.take_over_stages() } else { None };
    let own_core = platform::cores::pinned_core();
    let mut position = 0;
    loop {
        // The sockets. Each connection with input runs now. It reads its requests, executes them inline, and writes their
        // responses. Under load it leaves its commands in the ring, and those of all connections become one batch below.
        yield_now().await;
        assert_eq!(platform::cores::pinned_core(), own_core, "the loop has left its core");

        let mut core = thread.lock();
        // Market data. The responses so far are written, so this system call delays none of them.
        core.wake_view_thread();

        // The rings of this gateway, of co-located programs and of mirrors: sequence, match, publish.
        core.link.deliver();
        if let Some(stages) = &mut stages {
            stages.poll();
        }

        // The events become responses and user data, which the connections write at the next yield.
        let has_events = match core.pump() {
            Ok(has_events) => has_events,
            Err(error) => return error,
        };
        assert!(core.position() >= position, "the loop reads events again");
        position = core.position();
        assert!(position <= core.link.published(), "the loop is ahead of the log");

        // Timeouts, once a second.
        core.sweep();
        drop(core);

        if is_first {
            // The fallback server takes the port over if this stands still.
            gateway.host.heartbeat.fetch_add(1, Ordering::Relaxed);
        }
        if waiting == WaitStrategy::Yield && !has_events {
            std::thread::yield_now();
        }
    }
}
