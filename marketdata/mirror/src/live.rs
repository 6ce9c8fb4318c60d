//! Mirrors of live sources. The feed's thread submits each update itself, which saves a thread wake-up. A
//! second thread reads the events. In a cluster every node keeps the sources' books, and only the leader submits.

use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use feed::shell::clock::now_ns;
use feed::update::MarketUpdate;
use protocol::Stamp;
use protocol::mirror::SourceMessage;

use crate::mirrors::{IDLE, Mirrors};
use crate::status::lock;

/// A leader that does not hold the leader's slot after this long requests it. That is needed in the first term of a
/// cluster.
const JOIN_AFTER: Duration = Duration::from_millis(300);

#[derive(Clone)]
pub struct LiveMirrors(Arc<Mutex<Mirrors>>);

impl LiveMirrors {
    pub fn new(mirrors: Mirrors) -> LiveMirrors {
        LiveMirrors(Arc::new(Mutex::new(mirrors)))
    }

    /// Submits the updates of one message. Blocks while the node's queue is full. `message_of` returns the venue's id and
    /// time of an update.
    pub fn follow(
        &self,
        updates: &[MarketUpdate],
        message_of: impl Fn(&MarketUpdate) -> SourceMessage,
        received: Instant,
    ) -> Result<()> {
        let mut mirrors = lock(&self.0);
        for (at, update) in updates.iter().enumerate() {
            if mirrors.read(update, message_of(update)) {
                mirrors.follow(update, updates.get(at + 1), received)?;
            }
        }
        pass_time(&mut mirrors)?;
        mirrors.wake();
        Ok(())
    }

    /// Withdraws all mirrors, because no more updates will come.
    pub fn end(&self, reason: &str) -> Result<()> {
        let mut mirrors = lock(&self.0);
        mirrors.end(reason, false)?;
        mirrors.wake();
        Ok(())
    }

    /// Runs until [`MirrorStatus::stop`](crate::MirrorStatus::stop) is called. `leads` returns whether this node
    /// leads its cluster, or `None` on a single node. `report_missing` gets the number of sources without a book.
    pub fn run(
        &self,
        leads: impl Fn() -> Option<bool>,
        report_missing: impl Fn(usize),
    ) -> Result<()> {
        let status = Arc::clone(lock(&self.0).status());
        status.register_thread();
        let (mut waiting_since, mut timeout) = (Instant::now(), JOIN_AFTER);
        while !status.is_stopped() {
            let mut mirrors = lock(&self.0);
            mirrors.poll()?;
            report_missing(mirrors.missing_sources());
            if !leads().is_some_and(|it| mirrors.follow_leader(it)) {
                (waiting_since, timeout) = (Instant::now(), JOIN_AFTER);
            } else if waiting_since.elapsed() > timeout {
                mirrors.request_leader_slot();
                (waiting_since, timeout) = (Instant::now(), 2 * timeout);
            }
            let sent = mirrors.sent();
            if status.is_fenced() {
                mirrors.interrupt("another site has taken over")?;
            } else if status.is_disk_full() {
                mirrors.interrupt("the disk is full")?;
            } else {
                mirrors.resume();
            }
            if !status.is_fenced() {
                mirrors.follow_venue_rules()?;
            }
            mirrors.repair()?;
            pass_time(&mut mirrors)?;
            if mirrors.sent() > sent {
                mirrors.wake();
            }
            drop(mirrors);
            thread::park_timeout(IDLE);
        }
        Ok(())
    }
}

/// While the disk is full, marks and funding payments wait.
fn pass_time(mirrors: &mut Mirrors) -> Result<()> {
    if mirrors.is_interrupted() { Ok(()) } else { mirrors.pass_time(Stamp(now_ns())) }
}
