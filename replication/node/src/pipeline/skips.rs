//! The commands that an operator has skipped. Each decision comes later in the log than its command, so every
//! replay has to read ahead for them.

use std::collections::BTreeSet;

use protocol::Records;
use protocol::command::SkipCommand;
use store::{Error, Frame, FrameKind, Reader};

#[derive(Debug, Clone, Default)]
pub struct Skips(BTreeSet<u64>);

impl Skips {
    pub(crate) fn contains(&self, sequence: u64) -> bool {
        self.0.contains(&sequence)
    }

    /// The skipped commands after one command, up to another.
    pub(crate) fn between(self, after: u64, last: u64) -> impl Iterator<Item = u64> {
        self.0.into_iter().filter(move |it| after < *it && *it <= last)
    }

    /// Is a command of this frame skipped?
    #[inline]
    pub(crate) fn touch(&self, frame: &Frame<'_>) -> bool {
        let next = self.0.range(frame.header.first_sequence..).next();
        next.is_some_and(|sequence| *sequence <= frame.header.last_sequence)
    }

    /// Reads on up to `limit`; returns the commands that were not known to be skipped before.
    pub(crate) fn scan(&mut self, reader: &mut Reader, limit: u64) -> Result<Vec<u64>, Error> {
        let mut found = Vec::new();
        while let Some(frame) = reader.next(limit)? {
            if frame.header.kind != FrameKind::Commands {
                continue;
            }
            let records = Records::new(frame.payload).map_while(Result::ok);
            let decisions = records.filter(|view| view.is::<SkipCommand>());
            for decision in decisions.filter_map(|view| view.decode::<SkipCommand>().ok()) {
                let sequence = decision.sequence.0;
                if sequence < frame.header.first_sequence && self.0.insert(sequence) {
                    found.push(sequence);
                }
            }
        }
        Ok(found)
    }
}
