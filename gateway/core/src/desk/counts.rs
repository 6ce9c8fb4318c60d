//! How many commands there were, of which kind, and why some were refused: since the begin of the log, or
//! of what the start has read of it.

use std::collections::BTreeMap;

use protocol::{Event, RejectReason};

#[derive(Debug, Default)]
pub struct Counts {
    /// By the number of their kind.
    pub commands: BTreeMap<u16, u64>,
    pub refused: BTreeMap<RejectReason, u64>,
}

impl Counts {
    #[inline]
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::CommandBegan(began) => *self.commands.entry(began.kind).or_default() += 1,
            Event::CommandRefused(refused) => {
                *self.refused.entry(refused.reason).or_default() += 1;
            }
            _ => {}
        }
    }
}
