//! Changes of the configuration that wait while a node serves. The leader applies them when all members have them and
//! nothing prevents them, which may be long after a node's start.

use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use bus::EventReader;
use cli_support::Signals;
use node::venue::VenueState;
use node::{NodeHandle, RunningNode};
use protocol::Stamp;
use status::SiteRole;
use tracing::info;

use super::change_sender::{ChangeSender, Difference, is_leader};
use crate::pipeline::may_go_on;
use crate::run_state::RunState;
use crate::start::Startup;

/// A node compares its configuration with the venue at this interval.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// With many orders or instruments, it pauses this many times as long as a comparison takes.
const PAUSE_FACTOR: u32 = 10;
/// Each attempt that fails adds commands to the log.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

const NOT_AGREED: &str = "its changes are not applied, so old keys and secrets stay valid: start every member with it \
                          and with this release, or run `outcry cluster remove` for one that is retired";

pub(crate) struct PendingChanges {
    sender: ChangeSender,
    /// At the end of the events that `state` has.
    reader: EventReader,
    state: VenueState,
    stamp: Stamp,
    check_at: Instant,
}

impl PendingChanges {
    /// Reports at once what waits, so that `/readyz` has it from its first response on.
    pub(crate) fn new(
        start: &Startup<'_>,
        run: &RunState,
        node: &NodeHandle,
        mut sender: ChangeSender,
        (reader, state, stamp): (EventReader, VenueState, Stamp),
    ) -> PendingChanges {
        report(run, &sender.compare(start, &state, node), node);
        PendingChanges { sender, reader, state, stamp, check_at: Instant::now() }
    }

    /// Follows the venue, and lets the leader apply the changes as they become possible. Returns itself until all are.
    pub(crate) fn poll(
        mut self,
        start: &Startup<'_>,
        run: &RunState,
        running: &RunningNode,
        signals: &Signals,
    ) -> Result<Option<PendingChanges>> {
        self.reader.poll(|seen| {
            self.state.apply(seen.event);
            self.stamp = seen.command.stamp;
            Ok(())
        })?;
        self.sender.follow()?;
        let began = Instant::now();
        if began < self.check_at {
            return Ok(Some(self));
        }
        let node = running.handle();
        let compared = self.sender.compare(start, &self.state, &node);
        self.check_at = began + CHECK_INTERVAL.max(began.elapsed() * PAUSE_FACTOR);
        let rest = compared.and_then(|difference| {
            let is_fenced = node.site_role() == SiteRole::Fenced;
            let may_send = is_leader(&node) && !is_fenced && members_agree(&difference, &node);
            if difference.commands.is_empty() || !may_send {
                return Ok(difference);
            }
            info!("changes of the configuration that have waited are applied now");
            let mut pause = || {
                thread::sleep(Duration::from_millis(1));
                may_go_on(running, signals)
            };
            self.sender.apply(start, difference, (&self.state, self.stamp), &node, &mut pause)
        });
        report(run, &rest, &node);
        match rest {
            Ok(rest) if rest.is_settled() => return Ok(None),
            Ok(_) => {}
            Err(_) => self.check_at = self.check_at.max(Instant::now() + RETRY_INTERVAL),
        }
        Ok(Some(self))
    }
}

/// A change that has waited for an obstacle does not also wait for a member that has failed since.
fn members_agree(difference: &Difference, node: &NodeHandle) -> bool {
    node.is_same_venue() || difference.is_agreed && node.is_same_venue_where_linked()
}

fn report(run: &RunState, compared: &Result<Difference>, node: &NodeHandle) {
    let mut problems = Vec::new();
    match compared {
        Ok(difference) => {
            let is_due = difference.is_agreed && members_agree(difference, node);
            if difference.count_changes() > 0 && !is_due {
                problems.push(NOT_AGREED.to_owned());
            }
            problems.extend_from_slice(&difference.waiting);
        }
        Err(error) => problems.push(format!("it is not applied: {error:#}")),
    }
    run.configuration_problems.set(problems);
}
