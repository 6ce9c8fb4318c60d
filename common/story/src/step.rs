//! A step: a command with its time, slot and number given relative to the previous steps.

use protocol::Command;

/// How a command is numbered within its slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbering {
    Next,
    /// The number of the command before it.
    Again,
    /// One number is left out.
    Skip,
    /// The next number, but with the previous incarnation.
    Stale,
    Exact {
        incarnation: u32,
        number: u64,
    },
}

/// A command that has no stamp or number yet. Only `session` and `request` of its envelope are used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// Log time since the previous step. The addition wraps, so the first step may precede the default start.
    pub advance_ns: u64,
    pub node: u8,
    pub slot: u8,
    pub numbering: Numbering,
    /// The deadline relative to log time, which may be negative; `None` for no deadline.
    pub deadline_ns: Option<i128>,
    pub command: Command,
}

impl Step {
    /// Creates a step from the first slot of the first node, with the next number.
    pub fn new(command: impl Into<Command>) -> Step {
        let command = command.into();
        let numbering = Numbering::Next;
        Step { advance_ns: 0, node: 1, slot: 0, numbering, deadline_ns: None, command }
    }
}
