//! The supervisor of external producers. Off the order path, it publishes the node's status to them, handles
//! their snapshot requests, and cancels the orders of those that have died.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bus::{Bus, CancelOnDisconnect, ExternalProducer};
use node::NodeHandle;
use status::SiteRole;
use store::runtime::{ControlBlock, StatusWord, Watch};
use tracing::{info, warn};

use super::start::Startup;
use super::start::modes::MarketKind;

/// The interval between checks of the files. The orders of a dead producer may stay open this long.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// The interval before the first external producer, and after a cancel on disconnect has failed.
const SLOW_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The node accepts external producers as long as this exists.
pub(super) struct Supervisor {
    bus: Bus,
    /// Watches all files that the node shares.
    watch: Watch,
    /// Whether the shared files are needed. With its own gateway and no external producers, a node needs none.
    needs_shared_files: bool,
    ring_bytes: usize,
    checked_at: Option<Instant>,
    has_failed: bool,
}

impl Supervisor {
    pub(super) fn open(start: &Startup<'_>, runtime: &Path, watch: Watch) -> Result<Supervisor> {
        let (control, local) = (ControlBlock::open(runtime)?, &start.config.local);
        control.put(StatusWord::Durability, local.durability as u64);
        control.put(StatusWord::Disk, 0);
        control.put(StatusWord::Market, MarketKind::of(start) as u64);
        control.put(StatusWord::History, local.report.is_enabled.into());
        control.put(StatusWord::IsOpen, 1);
        let bus =
            Bus::find(start.data(), "node")?.context("the runtime folder is gone: start again")?;
        let (ring_bytes, needs_shared_files) =
            (usize::try_from(local.ring_bytes)?, !start.has_gateway);
        Ok(Supervisor {
            bus,
            watch,
            needs_shared_files,
            ring_bytes,
            checked_at: None,
            has_failed: false,
        })
    }

    /// Must be called periodically. It waits for the node until `may_wait` fails.
    pub(super) fn supervise(
        &mut self,
        node: &NodeHandle,
        may_wait: impl Fn() -> Result<()>,
    ) -> Result<()> {
        let control = &self.bus.control;
        let fullness = u64::from(node.is_low_on_space()) + u64::from(node.is_stalled());
        let disk = if node.is_disk_hung() { 3 } else { fullness };
        control.put(StatusWord::Disk, if node.is_data_missing() { 4 } else { disk });
        let is_fenced = node.site_role() == SiteRole::Fenced;
        control.put(StatusWord::Fenced, is_fenced.into());
        if control.put(StatusWord::Snapshot, 0) != 0 {
            node.request_snapshot();
        }
        self.needs_shared_files |= control.rings() != 0;
        let interval = if self.needs_shared_files && !self.has_failed {
            CHECK_INTERVAL
        } else {
            SLOW_CHECK_INTERVAL
        };
        if self.checked_at.is_some_and(|checked_at| checked_at.elapsed() < interval) {
            return Ok(());
        }
        self.checked_at = Some(Instant::now());
        if self.needs_shared_files {
            self.check()?;
        }
        let had_failed = std::mem::take(&mut self.has_failed);
        let can_cancel = !node.is_stalled() && !is_fenced;
        for slot in CancelOnDisconnect::of(&self.bus.data).due().filter(|_| can_cancel) {
            // If another producer has taken the slot meanwhile, it cancels the orders.
            let Ok(producer) = ExternalProducer::take(&self.bus, Some(slot)) else { continue };
            let joined = producer.join(&self.bus, self.ring_bytes, &may_wait);
            self.has_failed |= joined.is_err();
            match joined {
                Ok(_) => {
                    info!("the program in slot {slot} is gone: its orders are canceled")
                }
                Err(_) if had_failed => {}
                Err(error) => {
                    warn!("the orders of slot {slot} are not canceled yet: {error:#}")
                }
            }
        }
        Ok(())
    }

    /// Fails if a shared file is damaged or missing.
    pub(super) fn check(&self) -> Result<()> {
        Ok(self.watch.check()?)
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        // Writing to a truncated file would end the process here, without naming the file.
        if self.check().is_ok() {
            self.bus.control.put(StatusWord::IsOpen, 0);
        }
    }
}
