//! Changes of the configuration in a cluster. The leader applies them when all members have them, which may be long
//! after a node's start.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use bus::Slot;
use cli_support::Signals;
use node::seal::{Sealer, random_bytes};
use node::venue::{self, VenueState};
use node::{NodeHandle, RunningNode};
use protocol::{Command, Stamp};
use tracing::{error, info};

use crate::pipeline::may_go_on;
use crate::run_state::RunState;
use crate::start::Startup;

/// A change that has not been executed by then is dropped.
const CHANGES_TIMEOUT: Duration = Duration::from_secs(10);
/// A node compares its configuration with the venue at this interval.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Changes that wait while the node serves.
pub(crate) struct PendingChanges {
    /// Its reader is at the end of the events that `state` has.
    slot: Slot,
    state: VenueState,
    stamp: Stamp,
    sealer: Arc<Sealer>,
    check_at: Instant,
}

impl PendingChanges {
    pub(crate) fn new(
        slot: Slot,
        (state, stamp): (VenueState, Stamp),
        sealer: &Arc<Sealer>,
    ) -> PendingChanges {
        PendingChanges { slot, state, stamp, sealer: Arc::clone(sealer), check_at: Instant::now() }
    }

    /// Follows the venue, and lets the leader apply the changes once the members agree. Returns itself until then.
    pub(crate) fn poll(
        mut self,
        start: &Startup<'_>,
        run: &RunState,
        running: &RunningNode,
        signals: &Signals,
    ) -> Result<Option<PendingChanges>> {
        self.slot.poll(|seen| {
            self.state.apply(seen.event);
            self.stamp = seen.command.stamp;
            Ok(())
        })?;
        let (node, now) = (running.handle(), Instant::now());
        if now < self.check_at {
            return Ok(Some(self));
        }
        self.check_at = now + CHECK_INTERVAL;
        let missing = start.missing(&self.state, &self.sealer);
        if let Ok(missing) = &missing
            && !missing.is_empty()
            && !(is_leader(&node) && node.is_same_venue())
        {
            run.has_pending_changes.store(count_changes(missing) > 0, Ordering::Relaxed);
            return Ok(Some(self));
        }
        let is_complete = missing.is_ok_and(|missing| missing.is_empty());
        let applied = match applicable(start, (&self.state, &self.sealer), &node) {
            // Deletions and the record of the file wait for the upgrade of the last node.
            Ok(changes) if changes.is_empty() && !is_complete => return Ok(Some(self)),
            Ok(changes) if changes.is_empty() => Ok(()),
            Ok(mut changes) => {
                info!("all members have the same configuration now, so it is applied");
                set_deadline(&mut changes, self.stamp);
                venue::set_up(self.slot, u64::from_le_bytes(random_bytes()?), &changes, || {
                    thread::sleep(Duration::from_millis(1));
                    ensure!(now.elapsed() < CHANGES_TIMEOUT, venue::SetUpExpired);
                    may_go_on(running, signals)
                })
            }
            Err(error) => Err(error),
        };
        run.has_pending_changes.store(applied.is_err(), Ordering::Relaxed);
        applied.unwrap_or_else(|error| error!("the configuration is not applied: {error:#}"));
        Ok(None)
    }
}

pub(crate) fn is_leader(node: &NodeHandle) -> bool {
    node.cluster_view().is_some_and(|view| view.status.is_leader)
}

fn is_bookkeeping(command: &Command) -> bool {
    matches!(command, Command::SetRules(_) | Command::RecordConfiguration(_))
}

/// The number of commands that change the venue for its users.
pub(crate) fn count_changes(commands: &[Command]) -> usize {
    commands.iter().filter(|command| !is_bookkeeping(command)).count()
}

/// The missing commands that every member can execute.
pub(crate) fn applicable(
    start: &Startup<'_>,
    (state, sealer): (&VenueState, &Sealer),
    node: &NodeHandle,
) -> Result<Vec<Command>> {
    // A member that is down reports no version, but it must know the rules that are in force.
    let rules = node.common_rules().max(state.rules.unwrap_or(0));
    let (mut missing, deletions) = start.missing_under(rules, state, sealer)?;
    start.check_open_orders(&deletions)?;
    // Nodes of the previous release do not know the new rules, and would record the file in their own way.
    if rules < engine::RULES_VERSION {
        missing.retain(|command| !is_bookkeeping(command));
    }
    Ok(missing)
}

pub(crate) fn set_deadline(changes: &mut [Command], now: Stamp) {
    let deadline = Stamp(now.0 + CHANGES_TIMEOUT.as_nanos() as u64);
    changes.iter_mut().for_each(|it| it.envelope_mut().deadline = deadline);
}
