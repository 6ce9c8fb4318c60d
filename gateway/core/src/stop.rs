//! The steps of a planned stop: the notice, the wait for the clients, and the end of their connections.

use std::thread;
use std::time::{Duration, Instant};

use protocol::Stamp;
use websocket::Codec;

use crate::Gateway;
use crate::state::StopNotice;
use crate::wire::outbox::Close;
use crate::wire::socket::{CLOSE_TIMEOUT, EndReason};

/// The default in a cluster. The clients of a single node have nowhere to go, so it gives no notice.
pub const CLUSTER_NOTICE: Duration = Duration::from_secs(5);
/// Clients of REST keep no connection that shows them. They have left when no request has come for this long.
const QUIET_TIME: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

impl Gateway {
    /// The longest time between the announcement of a stop and the stop.
    pub fn notice_time(&self) -> Duration {
        let default = if self.host.cluster.is_some() { CLUSTER_NOTICE } else { Duration::ZERO };
        self.options.stop_notice.unwrap_or(default)
    }

    /// Fails `/readyz`, rejects new sessions, and tells each client to move. All requests are still served.
    pub fn announce_stop(&self) {
        self.shared.begin_stopping();
        let views = self.current_views().unwrap_or_else(|_| self.views());
        let sent = views.now();
        let notice =
            StopNotice { sent, closes: Stamp(sent.0 + self.notice_time().as_nanos() as u64) };
        views.apis.each().for_each(|mut api| api.announce_stop(notice));
        drop(views);
        for thread in &self.order_threads {
            thread.lock().apis.each().for_each(|mut api| api.announce_stop(notice));
        }
    }

    /// Whether a client that leaves now may have subscribed on a node that is ahead of this one.
    #[inline]
    pub fn are_clients_moving(&self) -> bool {
        self.host.cluster.is_some() && self.shared.is_stopping()
    }

    /// Holds back the response to the close frame of a client that moves. The caller then awaits
    /// [`Gateway::catch_up_for_move`].
    pub fn delay_close(&self, ended: EndReason, codec: &mut Codec) -> EndReason {
        if ended.is_some() || !self.are_clients_moving() {
            return ended;
        }
        codec.out.clear();
        Some(Close::Moved)
    }

    /// Queues the messages of all events that any node has published.
    pub async fn catch_up_for_move(&self) {
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, self.catch_up_with_cluster(0)).await;
        drop(self.current_views());
    }

    /// Blocks until the clients have left, or until the deadline. Returns the number of connections that are left.
    pub fn wait_for_clients(&self, deadline: Instant) -> usize {
        let mut requests = 0;
        let mut quiet_since = Instant::now();
        loop {
            if requests != self.shared.requests_since_notice() {
                requests = self.shared.requests_since_notice();
                quiet_since = Instant::now();
            }
            let connections = self.connections() + self.fix_connections.open() as usize;
            let have_left = connections == 0 && quiet_since.elapsed() >= QUIET_TIME;
            // A node that is not current serves nobody, as when the whole cluster stops.
            if have_left || Instant::now() >= deadline || self.host.staleness().is_some() {
                return connections;
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Whether any request that was read still waits for its response. The caller must hold no lock.
    pub fn has_pending_responses(&self) -> bool {
        for thread in &self.order_threads {
            let core = thread.lock();
            if !core.pending.is_empty() || core.apis.each().any(|api| api.has_pending_responses()) {
                return true;
            }
        }
        // The view thread builds some responses after their commands have ended, so it is checked last.
        let Ok(views) = self.current_views() else { return false };
        self.view_queue.job_count() > 0
            || self.shared.long_queries.unfinished_count() > 0
            || views.apis.each().any(|api| api.has_pending_responses())
    }

    /// Closes every connection, with a notice if it has had none. Requests that are still pending get "outcome unknown".
    pub fn shut_down(&self) {
        self.shared.begin_draining();
        for thread in &self.order_threads {
            thread.lock().time_out(Duration::ZERO);
        }
        let views = self.current_views().unwrap_or_else(|_| self.views());
        let now = views.now();
        views.apis.each().for_each(|mut api| api.shut_down(now));
        drop(views);
        for thread in &self.order_threads {
            thread.lock().apis.each().for_each(|mut api| api.shut_down(now));
        }
    }
}
