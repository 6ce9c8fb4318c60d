//! `outcry standby promote`: makes a standby the primary, or lifts the fence of a primary whose successor is lost.
//!
//! Each step is a command in a log, so repeating an interrupted promotion completes it.

use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use protocol::epoch::PromotionCause;
use status::{FollowState, Promotion, SiteRole, Takeover};
use tracing::warn;

use super::flags::Request;
use super::messages::PeerStatus;
use super::peers::is_fenced_for;
use super::role_file::RoleFile;
use super::site::{PromotionProgress, Site};

/// A standby that has just started or lost its link gets this long to connect.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Together these stay below the timeout of the command line's request.
const FENCE_TIMEOUT: Duration = Duration::from_secs(7);
const EXECUTION_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

impl Site {
    /// Blocks until the promotion is executed. A standby then [needs a restart](Site::needs_restart).
    pub fn promote(&self, force: bool) -> Result<Promotion> {
        let mut progress = self.promotion.try_lock().context("a promotion is running already")?;
        let epochs = self.flags().epochs();
        match self.flags().standby_id() {
            Some(id) if epochs.contains(id) => {}
            Some(id) => self.promote_standby(id, force, &mut progress)?,
            None if epochs.fence.is_some() => {
                ensure!(
                    force,
                    "this exchange is fenced, because another site has taken over or was about to. If \
                     that site is lost for good, --force lets this one trade again"
                );
                self.begin_epoch(RoleFile::new()?.id, PromotionCause::Forced)?;
            }
            None => {}
        }
        let last = self.last_promotion();
        let last = last.context("this exchange is the primary: send the request to its standby")?;
        Ok(Promotion { lag: progress.lag.filter(|_| last.id_gap > 0), ..last })
    }

    fn promote_standby(
        &self,
        mut id: u64,
        force: bool,
        progress: &mut PromotionProgress,
    ) -> Result<()> {
        if !force {
            wait_until(CONNECT_TIMEOUT, || self.has_fence_for(id) || self.source().is_some());
        }
        self.check_can_trade(force)?;
        // An unreachable primary may be fenced for the current id, which a later attempt then needs.
        if !force && !self.has_fence_for(id) {
            self.check_source(id, force)?;
        }
        if self.takeover() != Takeover::Unfinished && !progress.has_own_id {
            id = self.renew_id()?;
            progress.has_own_id = true;
        }
        let fenced = self.fence_primary(id, force);
        self.wants_fence.store(false, Ordering::Release);
        let cause = match fenced {
            Ok(()) => PromotionCause::Switchover,
            Err(_) if force => PromotionCause::Forced,
            Err(error) => return Err(error),
        };
        ensure!(self.node_flags.rules.load(Ordering::Relaxed) > 0, "this standby has no data yet");
        self.flags().close_inbox();
        ensure!(
            !self.has_new_snapshot.load(Ordering::Acquire),
            "this standby is about to start from a snapshot: try again"
        );
        // Afterwards the promotion is the last command, and the lag would count from there.
        progress.lag = progress.lag.or(self.lag());
        self.begin_epoch(id, cause)
    }

    /// Once the primary is fenced, nobody trades unless this site does.
    fn check_can_trade(&self, force: bool) -> Result<()> {
        ensure!(
            self.node_flags.halted_at.load(Ordering::Acquire) == 0,
            "the engine is halted: see `outcry cluster skip`"
        );
        ensure!(
            self.is_disk_usable(),
            "this standby could not trade, because its disk is full or fails: see /readyz, and repeat the command"
        );
        let differences = self.differences();
        ensure!(
            force || differences.is_empty(),
            "this standby would not trade as the primary does; --force promotes it anyway:\n  {}",
            differences.join("\n  ")
        );
        Ok(())
    }

    fn has_fence_for(&self, id: u64) -> bool {
        is_fenced_for(&self.flags().epochs(), id)
    }

    pub(super) fn takeover(&self) -> Takeover {
        let own = self.flags().epochs();
        if self.flags().role() == SiteRole::Fenced {
            return self.peers.lock().takeover_from(&own);
        }
        let Some(id) = self.flags().standby_id().filter(|id| !own.contains(*id)) else {
            return Takeover::Unknown;
        };
        let is_announced =
            self.peers.lock().statuses().any(|status| is_fenced_for(&status.epochs, id));
        if is_announced || is_fenced_for(&own, id) {
            Takeover::Unfinished
        } else if self.progress.lock().fence_requested_at.is_some() {
            Takeover::Requested
        } else {
            Takeover::Unknown
        }
    }

    /// Returns when this standby has executed a fence that names it as the successor.
    fn fence_primary(&self, id: u64, force: bool) -> Result<()> {
        let has_fence = || self.has_fence_for(id);
        if !has_fence() {
            self.check_source(id, force)?;
            self.wants_fence.store(true, Ordering::Release);
            wait_until(FENCE_TIMEOUT, || has_fence() || self.source().is_none());
            ensure!(
                has_fence(),
                "the primary has not confirmed its fence, and may have stopped trading: repeat the \
                 command, or add --force if it is lost"
            );
        }
        let own = self.flags().epochs();
        ensure!(
            !self.peers.lock().statuses().any(|status| status.epochs.replaces(&own)),
            "the primary was forced to trade again: repeat the command"
        );
        Ok(())
    }

    fn check_source(&self, id: u64, force: bool) -> Result<()> {
        let Some(source) = self.source() else {
            let problems = self.link_problems().join("; ");
            bail!(
                "this standby does not follow a primary, so it cannot fence one ({problems}). If the \
                 primary is lost, --force promotes it, and its newest orders may be lost"
            );
        };
        ensure!(
            source.epochs.fence.is_none_or(|fence| fence.successor == id),
            "the primary is fenced for another standby: promote that, or add --force if it is lost"
        );
        let lag = self.lag().unwrap_or_default();
        ensure!(
            force || !source.is_trading() || lag <= self.lag_max(),
            "the lag is {} ms, and nobody would trade until it is caught up: wait, or add --force",
            lag.as_millis()
        );
        Ok(())
    }

    /// The last status of the node whose frames this standby gets.
    fn source(&self) -> Option<PeerStatus> {
        let (number, FollowState::Following) = self.progress.lock().source? else { return None };
        Some(self.peers.lock().get(number)?.status.clone())
    }

    fn begin_epoch(&self, epoch: u64, cause: PromotionCause) -> Result<()> {
        let is_executed = wait_until(EXECUTION_TIMEOUT, || {
            let is_executed = self.flags().epochs().contains(epoch);
            if !is_executed {
                self.flags().request(Request::Promote { epoch, cause });
                self.waker.wake();
            }
            is_executed
        });
        ensure!(
            is_executed,
            "the promotion is not executed yet: see /readyz, and repeat the command"
        );
        warn!("this exchange is promoted ({cause}), and is the primary of epoch {epoch:016x}");
        Ok(())
    }
}

/// Returns false on timeout.
fn wait_until(timeout: Duration, is_done: impl Fn() -> bool) -> bool {
    let deadline = Instant::now() + timeout;
    while !is_done() {
        if Instant::now() >= deadline {
            return false;
        }
        thread::sleep(POLL_INTERVAL);
    }
    true
}
