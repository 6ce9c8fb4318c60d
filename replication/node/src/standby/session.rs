//! One connection between two sites. Both ends exchange their status in the same way, whichever has dialed.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use replication::StandbyLink;
use status::SiteRole;
use tracing::warn;

use super::differences::PeerSetup;
use super::messages::{Message, PeerStatus};
use super::peers::Peer;
use super::site::Site;

pub(super) struct Session<'a> {
    pub(super) site: &'a Site,
    link: StandbyLink,
    pub(super) address: String,
    /// Tells this connection from the others of the node.
    pub(super) number: u64,
    /// The link counts as broken after this long without a byte.
    pub(super) silence_max: Duration,
    /// The origin of the times in this end's messages.
    zero: Instant,
    status_sent_at: Option<Instant>,
    /// The time in the other end's last status, and when that arrived.
    echo: Option<(Duration, Instant)>,
    shortest_round_trip: Duration,
    has_fenced: bool,
    /// `None` if the other end is too old to send it.
    pub(super) peer_setup: Option<PeerSetup>,
}

fn wall_ms() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as i64
}

impl<'a> Session<'a> {
    pub(super) fn new(
        site: &'a Site,
        link: StandbyLink,
        address: String,
        silence_max: Duration,
    ) -> Session<'a> {
        Session {
            site,
            link,
            address,
            number: site.connections.fetch_add(1, Ordering::Relaxed),
            silence_max,
            zero: Instant::now(),
            status_sent_at: None,
            echo: None,
            shortest_round_trip: Duration::MAX,
            has_fenced: false,
            peer_setup: None,
        }
    }

    /// The message is sent with the next [`Session::receive`].
    pub(super) fn queue(&mut self, message: &Message) -> Result<()> {
        Ok(self.link.queue(&message.encode())?)
    }

    /// The time until a status is due, if one is sent at this interval.
    pub(super) fn until_status(&self, interval: Duration) -> Duration {
        self.status_sent_at.map_or(Duration::ZERO, |at| interval.saturating_sub(at.elapsed()))
    }

    pub(super) fn queue_status(&mut self) -> Result<()> {
        // The time is read first, so that it is never later than the position in the status.
        let now = Instant::now();
        let mut status = self.site.own_status();
        if self.status_sent_at.replace(now).is_none() {
            status.settings.clone_from(&self.site.config.compared);
        }
        status.wall_ms = wall_ms() as u64;
        status.sent_at = (now - self.zero).max(Duration::from_micros(1));
        if let Some((echo, received_at)) = self.echo {
            status.echo = echo;
            status.echo_held = now - received_at;
        }
        self.queue(&Message::Status(Box::new(status)))
    }

    /// Sends what is queued, and waits up to `timeout` for a message.
    pub(super) fn receive(&mut self, timeout: Duration) -> Result<Option<Message>> {
        ensure!(!self.site.is_stopped(), "this node is stopping");
        self.link.flush()?;
        let Some(bytes) = self.link.receive(timeout, self.silence_max)? else { return Ok(None) };
        let message = Message::decode(&bytes);
        let message = message.context("it has sent an unknown message: upgrade the older site")?;
        if let Message::Status(status) = &message {
            self.handle_status(status);
        }
        Ok(Some(message))
    }

    /// Exchanges the status during other work, and drops all other messages.
    pub(super) fn keep_alive(&mut self) -> Result<()> {
        self.queue_status()?;
        while self.receive(Duration::ZERO)?.is_some() {}
        Ok(())
    }

    fn handle_status(&mut self, status: &PeerStatus) {
        let now = Instant::now();
        self.echo = Some((status.sent_at, now));
        if !status.echo.is_zero() {
            let round_trip = (now - self.zero).saturating_sub(status.echo + status.echo_held);
            self.shortest_round_trip = self.shortest_round_trip.min(round_trip);
        }
        self.record_setup(status);
        let peer = Peer { address: self.address.clone(), status: status.clone(), heard_at: now };
        self.site.peers.lock().update(self.number, peer);
        self.update_split();
        self.site.note_former_primary(&status.epochs);
        if status.epochs.replaces(&self.site.flags().epochs()) {
            self.fence_for(status.epochs.current());
        }
    }

    fn record_setup(&mut self, status: &PeerStatus) {
        let setup = self.peer_setup.get_or_insert_with(|| PeerSetup::new(status.settings.clone()));
        if !status.echo.is_zero() {
            let now_ms = wall_ms();
            let age_max = self.zero.elapsed().saturating_sub(status.echo + status.echo_held);
            setup.record_clock(status.wall_ms as i64, now_ms - age_max.as_millis() as i64..=now_ms);
        }
    }

    /// Stops trading here, because the other end takes over.
    pub(super) fn fence_for(&mut self, successor: u64) {
        if self.site.flags().fence_for(successor) {
            self.site.waker.wake();
            if !std::mem::replace(&mut self.has_fenced, true) {
                warn!("{} takes over, so this exchange is fenced", self.address);
            }
        }
    }

    /// When the other end sent this status, by this end's clock. A status that has waited in a buffer still gets
    /// its real time, because this counts from the echo and not from the arrival.
    pub(super) fn time_of(&self, status: &PeerStatus) -> Option<Instant> {
        if status.echo.is_zero() {
            return None;
        }
        let since_zero = status.echo + status.echo_held + self.shortest_round_trip / 2;
        Some(self.zero.checked_add(since_zero)?.min(Instant::now()))
    }

    fn update_split(&self) {
        let flags = self.site.flags();
        let peers = self.site.peers.lock();
        let is_split = flags.role() == SiteRole::Primary && peers.is_split_from(&flags.epochs());
        flags.is_split.store(is_split, Ordering::Relaxed);
    }
}

impl Drop for Session<'_> {
    fn drop(&mut self) {
        self.site.peers.lock().remove(self.number);
        self.update_split();
    }
}
