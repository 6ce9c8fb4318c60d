//! Compares the configuration with the venue of a running node, and sends the changes that no obstacle prevents.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use bus::Slot;
use node::seal::{Sealer, random_bytes};
use node::venue::{self, SetUpExpired, VenueState};
use node::{EngineCopy, NodeHandle};
use protocol::{Command, Stamp};
use store::CursorKind;
use tracing::info;

use crate::start::Startup;

/// A change that has not been executed by then is dropped.
const CHANGES_TIMEOUT: Duration = Duration::from_secs(10);
/// The same while orders wait, in addition to an election timeout.
const HELD_CHANGES_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct ChangeSender {
    slot: Slot,
    sealer: Arc<Sealer>,
    /// Exists while a change may have an obstacle.
    engine: Option<EngineCopy>,
}

/// The result of a comparison.
pub(crate) struct Difference {
    /// The missing commands that every member can execute.
    pub(crate) commands: Vec<Command>,
    /// One sentence for each obstacle.
    pub(crate) waiting: Vec<String>,
    /// The new rules wait for the upgrade of the last node.
    awaits_upgrade: bool,
    /// The commands only complete changes on which all members have agreed before.
    pub(crate) is_agreed: bool,
    /// The names of the items that the commands end.
    ended: Option<String>,
    /// A new order could prevent one of the commands.
    is_preventable: bool,
}

impl Difference {
    /// Whether nothing is left to send, now or later.
    pub(crate) fn is_settled(&self) -> bool {
        self.commands.is_empty() && self.waiting.is_empty() && !self.awaits_upgrade
    }

    /// The number of commands that change the venue for its users.
    pub(crate) fn count_changes(&self) -> usize {
        self.commands.iter().filter(|command| !is_bookkeeping(command)).count()
    }
}

fn is_bookkeeping(command: &Command) -> bool {
    is_upgrade(command) || matches!(command, Command::RecordConfiguration(_))
}

fn is_upgrade(command: &Command) -> bool {
    matches!(command, Command::SetRules(_))
}

/// A single node leads too.
pub(crate) fn is_leader(node: &NodeHandle) -> bool {
    node.cluster_view().is_none_or(|view| view.status.is_leader)
}

impl ChangeSender {
    pub(crate) fn new(slot: Slot, sealer: &Arc<Sealer>) -> ChangeSender {
        ChangeSender { slot, sealer: Arc::clone(sealer), engine: None }
    }

    pub(crate) fn slot(&mut self) -> &mut Slot {
        &mut self.slot
    }

    /// Reads what is new in the logs, so that it holds neither retention nor a later comparison up.
    pub(crate) fn follow(&mut self) -> Result<()> {
        self.slot.poll(|_| Ok(()))?;
        // The next comparison loads it again, and reports an error that lasts.
        self.engine.take_if(|copy| copy.catch_up().is_err());
        Ok(())
    }

    pub(crate) fn compare(
        &mut self,
        start: &Startup<'_>,
        state: &VenueState,
        node: &NodeHandle,
    ) -> Result<Difference> {
        let now = start.now();
        let mut missing = start.missing_with(state, None, &self.sealer, now)?;
        let mut ended = missing.deletions.summary(state);
        let mut is_agreed = false;
        if missing.deletions.may_have_obstacles() {
            let mut copy = match self.engine.take() {
                Some(copy) => copy,
                None => EngineCopy::load(start.data(), &node.cursors)?,
            };
            copy.catch_up()?;
            let engine = self.engine.insert(copy).engine();
            let state = VenueState::of(engine);
            let others = start.missing_with(&state, None, &self.sealer, now)?.commands;
            missing = start.missing_with(&state, Some(engine), &self.sealer, now)?;
            ended = missing.deletions.summary(&state);
            is_agreed = others.iter().all(is_upgrade);
            // Its start has sent the others. Some of them, such as the reset of mirrors, are in every plan.
            if start.is_single_node() {
                missing.commands.retain(|command| !others.contains(command));
            }
        } else if start.is_single_node() {
            missing.commands.clear();
        }
        // A member that is down reports no version, but it must know the rules that are in force.
        let awaits_upgrade =
            node.common_rules().max(state.rules.unwrap_or(0)) < engine::RULES_VERSION;
        if awaits_upgrade {
            missing.commands.retain(|command| !is_upgrade(command));
        }
        Ok(Difference {
            commands: missing.commands,
            waiting: missing.deletions.waiting(),
            awaits_upgrade,
            is_agreed,
            ended,
            is_preventable: missing.deletions.has_preventable_change(),
        })
    }

    /// Applies a difference that was found in `state` at the log time `now`. Returns it as it was last checked.
    pub(crate) fn apply(
        &mut self,
        start: &Startup<'_>,
        mut difference: Difference,
        (state, mut now): (&VenueState, Stamp),
        node: &NodeHandle,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<Difference> {
        self.follow()?;
        if difference.is_preventable {
            (difference, now) = self.apply_while_orders_wait(start, state, node, may_wait)?;
        }
        self.send(std::mem::take(&mut difference.commands), now, CHANGES_TIMEOUT, may_wait)?;
        if let Some(names) = &difference.ended {
            info!("no longer in the configuration, and so ended: {names}");
        }
        Ok(difference)
    }

    /// An order between the check and the command would be destroyed. So no order enters the log from a second check
    /// until the changes are executed. Returns the result of that check, of which the records are left to send, and its
    /// log time.
    fn apply_while_orders_wait(
        &mut self,
        start: &Startup<'_>,
        state: &VenueState,
        node: &NodeHandle,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<(Difference, Stamp)> {
        let election_timeout = node.cluster_view().map(|view| view.election_timeout());
        let timeout = HELD_CHANGES_TIMEOUT + election_timeout.unwrap_or_default();
        let term = || node.cluster_view().map(|view| view.status.leadership.term);
        let first_term = term();
        let check_leads = || {
            ensure!(is_leader(node) && term() == first_term, "another node has taken the lead");
            Ok(())
        };
        let began = Instant::now();
        let mut pause = || {
            ensure!(began.elapsed() < timeout, SetUpExpired);
            check_leads()?;
            may_wait()
        };
        let _held = node.hold_other_commands();
        // Every order that was on its way comes before this join in the log, or waits.
        self.slot.join(u64::from_le_bytes(random_bytes()?), &mut pause)?;
        let committed = node.cursors.position(CursorKind::Committed);
        while node.cursors.position(CursorKind::Applied) < committed {
            pause()?;
        }
        let mut difference = self.compare(start, state, node)?;
        check_leads()?;
        let now = self.engine.as_ref().map_or(start.now(), |copy| copy.engine().now());
        let is_record = |command: &mut Command| matches!(command, Command::RecordConfiguration(_));
        let changes = difference.commands.extract_if(.., |command| !is_record(command)).collect();
        // If the lead moves now, the hold outlasts their deadline, so that no other leader executes them.
        self.send(changes, now, timeout, may_wait)?;
        Ok((difference, now))
    }

    /// Sends commands that expire `timeout` after the log time `now`, and waits for their results.
    fn send(
        &mut self,
        mut commands: Vec<Command>,
        now: Stamp,
        timeout: Duration,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<()> {
        if commands.is_empty() {
            return Ok(());
        }
        let deadline = Stamp(now.0 + timeout.as_nanos() as u64);
        commands.iter_mut().for_each(|command| command.envelope_mut().deadline = deadline);
        let began = Instant::now();
        venue::set_up(&mut self.slot, u64::from_le_bytes(random_bytes()?), &commands, || {
            ensure!(began.elapsed() < timeout, SetUpExpired);
            may_wait()
        })
    }
}
