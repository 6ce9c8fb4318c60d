//! Conversion between steps and log entries, which tracks log time and the command numbers of each slot.

use protocol::*;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::{Numbering, Step};

/// Tracks a log's time, and the incarnation and last command number of each slot. It predicts which numbers
/// the engine accepts, so that steps can be removed from a log and the rest renumbered.
#[derive(Debug, Clone)]
pub struct SlotTracker {
    /// Versions of the rules that a log may begin with.
    rules: RangeInclusive<u32>,
    now: Stamp,
    has_genesis: bool,
    /// The origin of the last executed command, by node and slot.
    held: BTreeMap<(u8, u8), Origin>,
}

impl SlotTracker {
    /// The default start time of a log: 2025-01-01, UTC.
    pub const BEGINNING: Stamp = Stamp(1_735_689_600 * SECOND_NS);

    /// `rules`: the versions that the engine implements.
    pub fn new(rules: RangeInclusive<u32>) -> SlotTracker {
        SlotTracker {
            rules,
            now: SlotTracker::BEGINNING,
            has_genesis: false,
            held: BTreeMap::new(),
        }
    }

    /// Converts the next step into the stamp and command that the log would hold.
    pub fn resolve(&mut self, step: &Step) -> (Stamp, Command) {
        self.now = Stamp(self.now.0.wrapping_add(step.advance_ns));
        let origin = self.origin(step.node, step.slot, step.numbering, &step.command);
        self.follow(&origin, &step.command);
        let deadline = match step.deadline_ns {
            Some(after) => {
                let deadline = i128::from(self.now.0).saturating_add(after);
                Stamp(u64::try_from(deadline.max(0)).unwrap_or(u64::MAX))
            }
            None => Stamp::NEVER,
        };
        let mut command = step.command.clone();
        let envelope = command.envelope_mut();
        *envelope = Envelope { origin, deadline, ..*envelope };
        (self.now, command)
    }

    /// Converts the next log entry into a step: the inverse of [`resolve`](SlotTracker::resolve).
    pub fn step(&mut self, stamp: Stamp, command: &Command) -> Step {
        let Envelope { origin, deadline, session, request } = *command.envelope();
        let mut step = Step::new(command.clone());
        *step.command.envelope_mut() = Envelope { session, request, ..Envelope::INTERNAL };
        step.advance_ns = stamp.0.wrapping_sub(self.now.0);
        if deadline != Stamp::NEVER {
            step.deadline_ns = Some(i128::from(deadline.0) - i128::from(stamp.0));
        }
        let Origin { node, slot, incarnation, number } = origin;
        let usual = [Numbering::Next, Numbering::Again, Numbering::Skip, Numbering::Stale];
        let usual = usual.map(|numbering| (node, slot, numbering));
        // Internal commands come from no slot.
        let first = (step.node, step.slot, step.numbering);
        (step.node, step.slot, step.numbering) = [first]
            .into_iter()
            .chain(usual)
            .find(|&(node, slot, it)| self.origin(node, slot, it, command) == origin)
            .unwrap_or((node, slot, Numbering::Exact { incarnation, number }));
        self.resolve(&step);
        step
    }

    fn origin(&self, node: u8, slot: u8, numbering: Numbering, command: &Command) -> Origin {
        let new = Origin { node, slot, incarnation: 0, number: 0 };
        let held = *self.held.get(&(node, slot)).unwrap_or(&new);
        match (numbering, command) {
            (Numbering::Exact { incarnation, number }, _) => Origin { incarnation, number, ..new },
            (
                _,
                Command::Genesis(_) | Command::Tick(_) | Command::Fence(_) | Command::Promote(_),
            ) => Origin::default(),
            (_, Command::GatewayJoined(_)) => new,
            (Numbering::Next, _) => Origin { number: held.number + 1, ..held },
            (Numbering::Again, _) => held,
            (Numbering::Skip, _) => Origin { number: held.number + 2, ..held },
            (Numbering::Stale, _) => Origin {
                number: held.number + 1,
                incarnation: held.incarnation.wrapping_sub(1),
                ..held
            },
        }
    }

    /// Updates the slot's incarnation and number as the engine would.
    fn follow(&mut self, origin: &Origin, command: &Command) {
        let key = (origin.node, origin.slot);
        match command {
            Command::Genesis(genesis) => self.has_genesis |= self.rules.contains(&genesis.rules),
            _ if !self.has_genesis => {}
            Command::Tick(_) => {}
            Command::GatewayJoined(_) => {
                let held = self.held.entry(key).or_insert(Origin { incarnation: 0, ..*origin });
                (held.incarnation, held.number) = (held.incarnation.wrapping_add(1), 0);
            }
            _ => {
                let next = |held: &Origin| Origin { number: held.number + 1, ..*held } == *origin;
                if let Some(held) = self.held.get_mut(&key).filter(|held| next(held)) {
                    held.number += 1;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::command::{GatewayJoined, Genesis, SetRules, Tick};

    /// Any log entry that is converted into a step converts back to the same entry.
    #[test]
    fn a_step_resolves_to_its_log_entry() {
        let (mut writer, mut reader) = (SlotTracker::new(2..=3), SlotTracker::new(2..=3));
        let origin = |node, slot, incarnation, number| Origin { node, slot, incarnation, number };
        let envelope = Envelope::INTERNAL;
        let genesis: Command = Genesis { envelope, seed: 1, rules: 3 }.into();
        let join: Command = GatewayJoined { envelope, nonce: 1 }.into();
        let rules: Command = SetRules { envelope, rules: 3 }.into();
        let tick: Command = Tick { envelope }.into();
        let exact = |incarnation, number| Numbering::Exact { incarnation, number };
        for (stamp, deadline, origin, command, numbering) in [
            (5, u64::MAX, Origin::default(), &genesis, Numbering::Next),
            (5, u64::MAX, origin(2, 9, 0, 0), &join, Numbering::Next),
            (6, 0, origin(2, 9, 1, 1), &rules, Numbering::Next),
            (7, u64::MAX - 1, origin(2, 9, 1, 1), &rules, Numbering::Again),
            (8, 9, origin(2, 9, 1, 3), &rules, Numbering::Skip),
            (8, 9, origin(2, 9, 0, 2), &rules, Numbering::Stale),
            (8, 9, origin(2, 9, 1, 700), &rules, exact(1, 700)),
            (8, 9, origin(2, 9, 1, 2), &rules, Numbering::Next),
            (8, 9, origin(0, 0, 0, 0), &tick, Numbering::Next),
            (8, 9, origin(1, 0, 0, 0), &tick, exact(0, 0)),
            (9, 9, origin(2, 9, 1, 4), &join, exact(1, 4)),
            (9, 9, origin(2, 9, 2, 1), &rules, Numbering::Next),
        ] {
            let mut command = command.clone();
            let deadline = Stamp(deadline);
            *command.envelope_mut() = Envelope { origin, deadline, session: 4, request: 8 };
            let step = writer.step(Stamp(stamp), &command);
            assert_eq!(step.numbering, numbering, "{command:?}");
            assert_eq!(reader.resolve(&step), (Stamp(stamp), command));
        }
    }
}
