//! Sends the commands that set up a venue.

use std::borrow::BorrowMut;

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
#[error("the changes of the configuration have expired on their way")]
pub struct SetUpExpired;

/// Defines the venue. A repeated definition is rejected and changes nothing, so this can be run again after a
/// crash. Any other rejection is an error. Each command keeps the deadline of its envelope.
pub fn set_up(
    mut admin: impl BorrowMut<Slot>,
    nonce: u64,
    venue: &[Command],
    mut poll_node: impl FnMut() -> Result<()>,
) -> Result<()> {
    let admin: &mut Slot = admin.borrow_mut();
    let (genesis, others): (Vec<_>, Vec<_>) =
        venue.iter().cloned().partition(|it| matches!(it, Command::Genesis(_)));
    admin.join_after(&genesis, nonce, &mut poll_node)?;
    // An edit that was recorded although it was rejected would never be tried again.
    let is_record = |command: &Command| matches!(command, Command::RecordConfiguration(_));
    let (changes, records) =
        others.split_at(others.iter().position(is_record).unwrap_or(others.len()));
    let mut executions = ExecutionTracker::of(admin);
    execute(admin, &mut executions, changes, &mut poll_node)?;
    execute(admin, &mut executions, records, &mut poll_node)
}

/// Sends the commands, and waits for their results.
fn execute(
    admin: &mut Slot,
    executions: &mut ExecutionTracker,
    commands: &[Command],
    poll_node: &mut impl FnMut() -> Result<()>,
) -> Result<()> {
    let sent_before = admin.sent();
    for command in commands {
        while admin.send(command.clone(), command.envelope().deadline).is_err() {
            poll_node()?;
        }
    }
    let mut last_executed = sent_before;
    let mut reason = None;
    let mut rejected = Vec::new();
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
            let index = number.checked_sub(sent_before + 1);
            let command = index.and_then(|index| commands.get(index as usize));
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
