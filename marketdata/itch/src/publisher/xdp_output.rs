//! The lines' packets through AF_XDP. While that fails they are lost, and no other way is tried.

use std::io;
use std::net::SocketAddrV4;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use platform::af_xdp::XdpSender;
use tracing::{info, warn};

use super::state::{Metrics, count};

/// How often the link is checked, or a failed socket is opened again.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct XdpOutput {
    interface: String,
    ttl: u8,
    sender: Option<XdpSender>,
    checked_at: Option<Instant>,
    /// The packets since the last flush.
    queued: u64,
}

impl XdpOutput {
    pub(super) fn new(interface: &str, ttl: u8) -> XdpOutput {
        // A packet that bypasses the kernel always leaves the machine, which a time to live of 0 forbids.
        let ttl = ttl.max(1);
        XdpOutput {
            interface: interface.to_owned(),
            ttl,
            sender: None,
            checked_at: None,
            queued: 0,
        }
    }

    /// Opens the socket, or checks its link, if that is due.
    pub(super) fn check(&mut self, metrics: &Metrics) {
        if self.checked_at.is_some_and(|time| time.elapsed() < CHECK_INTERVAL) {
            return;
        }
        self.checked_at = Some(Instant::now());
        let checked = match &self.sender {
            Some(sender) => sender.check_link(),
            None => self.open(metrics),
        };
        if let Err(error) = checked {
            self.fail(&error, metrics);
        }
    }

    fn open(&mut self, metrics: &Metrics) -> io::Result<()> {
        let sender = XdpSender::open(&self.interface, self.ttl)?;
        info!(
            "ITCH: sending through AF_XDP on {} from {}, {}; receivers on this machine get nothing",
            self.interface,
            sender.source(),
            if sender.is_zero_copy() { "with zero copy" } else { "in copy mode" }
        );
        self.sender = Some(sender);
        *metrics.problem() = None;
        Ok(())
    }

    fn fail(&mut self, error: &io::Error, metrics: &Metrics) {
        self.sender = None;
        let text = format!("ITCH: nothing is sent through AF_XDP on {}: {error}", self.interface);
        if metrics.problem().replace(text.clone()).as_ref() != Some(&text) {
            warn!("{text}. Trading goes on, and the feed tries again each second");
        }
    }

    pub(super) fn queue(
        &mut self,
        port: u16,
        group: SocketAddrV4,
        packet: &[u8],
        metrics: &Metrics,
    ) {
        if self.sender.as_mut().is_some_and(|sender| sender.queue(port, group, packet)) {
            self.queued += 1;
        } else {
            count(&metrics.failed_packets);
        }
    }

    pub(super) fn flush(&mut self, metrics: &Metrics) {
        let queued = std::mem::take(&mut self.queued);
        let failed = match self.sender.as_mut().map_or(Ok(queued), XdpSender::flush) {
            Ok(dropped) => dropped,
            Err(error) => {
                self.fail(&error, metrics);
                queued
            }
        };
        metrics.packets.fetch_add(queued.saturating_sub(failed), Ordering::Relaxed);
        metrics.failed_packets.fetch_add(failed, Ordering::Relaxed);
    }
}
