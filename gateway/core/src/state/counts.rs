//! Counts of commands by kind, and of rejections by reason. They cover the part of the log that this process
//! has read.

use std::collections::BTreeMap;

use protocol::{Event, RejectReason};

#[derive(Debug, Default)]
pub struct Counts {
    /// The index is the number of the command's kind.
    commands: Vec<u64>,
    pub rejected: BTreeMap<RejectReason, u64>,
}

impl Counts {
    /// Returns the kinds of commands that have occurred, each with its count.
    pub fn commands(&self) -> impl Iterator<Item = (u16, u64)> {
        (0..=u16::MAX).zip(self.commands.iter().copied()).filter(|(_, count)| *count > 0)
    }

    #[inline(always)]
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::CommandBegan(began) => {
                let kind = usize::from(began.kind);
                if kind >= self.commands.len() {
                    self.commands.resize(kind + 1, 0);
                }
                self.commands[kind] += 1;
            }
            Event::CommandRefused(rejected) => {
                *self.rejected.entry(rejected.reason).or_default() += 1;
            }
            _ => {}
        }
    }
}
