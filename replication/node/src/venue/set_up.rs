//! Sends the commands that set up a venue.

use anyhow::{Result, bail};
use bus::{ExecutionTracker, Slot};
use protocol::{Command, Event, RejectReason};
use story::Story;

/// Whether a rejection only means that the configured change was already applied.
pub fn is_already_applied(reason: RejectReason) -> bool {
    matches!(
        reason,
        RejectReason::AlreadyDefined | RejectReason::NoChange | RejectReason::DuplicateTransfer
    )
}

/// The last commands of a set-up have passed their deadline.
#[derive(Debug, thiserror::Error)]
#[error("the changes of the configuration have expired on their way: start this node again")]
pub struct SetUpExpired;

/// Defines the venue. A repeated definition is rejected and changes nothing, so this can be run again after a
/// crash. Any other rejection is an error. Each command keeps the deadline of its envelope.
pub fn set_up(
    mut admin: Slot,
    nonce: u64,
    venue: &[Command],
    mut poll_node: impl FnMut() -> Result<()>,
) -> Result<()> {
    let (genesis, others): (Vec<_>, Vec<_>) =
        venue.iter().cloned().partition(|it| matches!(it, Command::Genesis(_)));
    admin.join_after(&genesis, nonce, &mut poll_node)?;
    for command in &others {
        while admin.send(command.clone(), command.envelope().deadline).is_err() {
            poll_node()?;
        }
    }
    let (mut executions, mut last_executed) = (ExecutionTracker::of(&admin), 0);
    let (mut reason, mut rejected) = (None, Vec::new());
    while last_executed < admin.sent() {
        poll_node()?;
        admin.poll(|seen| {
            match seen.event {
                Event::CommandBegan(_) => reason = None,
                // A fenced exchange starts unchanged. The next start after a promotion applies the changes.
                Event::CommandRefused(it) if it.reason == RejectReason::Fenced => {}
                Event::CommandRefused(it) if !is_already_applied(it.reason) => {
                    reason = Some(it.reason)
                }
                _ => {}
            }
            let Some(number) = executions.observe(&seen) else { return Ok(()) };
            last_executed = number;
            let command =
                usize::try_from(number).ok().and_then(|it| others.get(it.checked_sub(1)?));
            rejected.extend(reason.take().zip(command));
            Ok(())
        })?;
    }
    let Some((reason, first)) = rejected.first() else { return Ok(()) };
    if *reason == RejectReason::DeadlinePassed {
        return Err(SetUpExpired.into());
    }
    let (first, count) = (Story::new().command_line(first), rejected.len());
    bail!("the engine rejects {count} commands of this start, the first is `{first}`: {reason}")
}
