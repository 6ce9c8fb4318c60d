//! Counts of commands by kind, and of rejections by reason. They cover the part of the log that this process
//! has read.

use std::collections::BTreeMap;

use protocol::{Event, RejectReason};

#[derive(Debug, Default)]
pub struct Counts {
    /// Keyed by the command kind's number.
    pub commands: BTreeMap<u16, u64>,
    pub rejected: BTreeMap<RejectReason, u64>,
}

impl Counts {
    #[inline(always)]
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::CommandBegan(began) => match self.commands.get_mut(&began.kind) {
                Some(count) => *count += 1,
                None => _ = self.commands.insert(began.kind, 1),
            },
            Event::CommandRefused(rejected) => {
                *self.rejected.entry(rejected.reason).or_default() += 1;
            }
            _ => {}
        }
    }
}
