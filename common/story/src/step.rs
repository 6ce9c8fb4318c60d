//! One step of a log: a command, and what decides its place there.

use protocol::Command;

/// How a command is numbered within its slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Numbering {
    Next,
    /// The number of the command before it.
    Again,
    /// One number is left out.
    Skip,
    /// The next number of an incarnation that is over.
    Stale,
    Exact {
        incarnation: u32,
        number: u64,
    },
}

/// One command of a log before it has its place there. Of its envelope only session and request count.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// Stored time since the step before. The first step may lie before the beginning: time wraps.
    pub advance_ns: u64,
    pub node: u8,
    pub slot: u8,
    pub numbering: Numbering,
    /// From stored time on, or behind it; `None`: never.
    pub deadline_ns: Option<i128>,
    pub command: Command,
}

impl Step {
    /// A step of the first node's first slot that is numbered as it should be.
    pub fn new(command: impl Into<Command>) -> Step {
        let command = command.into();
        let numbering = Numbering::Next;
        Step { advance_ns: 0, node: 1, slot: 0, numbering, deadline_ns: None, command }
    }
}
