//! The file `DIR/log/promises`: this node's member id and Raft hard state. It is separate from the durable
//! facts so that a vote never waits for a flush.

use crate::bytes::{Fields, FieldsMut};
use crate::facts_file::{Facts, FactsFile};
use crate::segment::Identity;

/// The newest format that this build writes and reads.
pub const HARD_STATE_FORMAT: u32 = 1;
/// The file's name in the log folder.
pub const HARD_STATE_NAME: &str = "promises";
/// How many members' starts are remembered.
pub const STARTS_MAX: usize = 14;

/// The open file.
pub type HardStateFile = FactsFile<HardStateFacts>;

/// The hard state of a node. Member ids are random, not sequential: a node with an empty disk could
/// otherwise reuse an id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HardStateFacts {
    pub identity: Identity,
    /// The machine's boot id when this was stored.
    pub boot_id: u128,
    /// Nothing that the node acknowledged can be lost, even in a power failure: either it syncs before it
    /// acknowledges, or it shut down with a sync.
    pub is_durable: bool,
    /// The id of this history (lineage) of the log; 0 until the node has started or joined one.
    pub history: u64,
    /// The member that started the history as its only member, and the index of the last frame before that.
    pub founder: u64,
    pub founded_index: u64,
    /// The history that this one continues because all of its voters had lost data; 0 if there is none.
    pub former_history: u64,
    /// This node has started the history, but has not yet stored that it is the only member.
    pub is_beginning: bool,
    /// The member id under which this node was a voter before it lost data; 0 if there is none.
    pub lost_member: u64,
    /// Raft's term and vote (0: none).
    pub term: u64,
    pub vote: u64,
    /// This node's member id, and its newest start.
    pub own: ProcessStart,
    /// The highest known start of each other member.
    pub starts: [ProcessStart; STARTS_MAX],
}

/// One start of a member's process. A copied or restored folder starts with a number that other members
/// have already seen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProcessStart {
    /// 56 random bits, then the node's number in the lowest 8.
    pub member: u64,
    /// Increases with each start.
    pub number: u64,
    /// A random number, generated at each start.
    pub nonce: u64,
}

/// ```text
///   48                      64           72        80        88              96      104
///   | boot id               | is durable | history | founder | founded index | term  | vote …
///   112                              136                                          472
///   | own: member, number, nonce     | the same of up to 14 other members         |
///   472              480            488           496
///   | former history | is beginning | lost member |
/// ```
impl Facts for HardStateFacts {
    const MAGIC: [u8; 8] = *b"OUTCRYPR";
    const FORMAT: u32 = HARD_STATE_FORMAT;
    const NAME: &'static str = HARD_STATE_NAME;

    fn identity(&self) -> Identity {
        self.identity
    }

    fn put(&self, fields: &mut FieldsMut<'_>) {
        fields.u128(self.boot_id).u64(u64::from(self.is_durable));
        fields.u64(self.history).u64(self.founder).u64(self.founded_index);
        fields.u64(self.term).u64(self.vote);
        for start in std::iter::once(&self.own).chain(&self.starts) {
            fields.u64(start.member).u64(start.number).u64(start.nonce);
        }
        fields.u64(self.former_history).u64(u64::from(self.is_beginning));
        fields.u64(self.lost_member);
    }

    fn take(identity: Identity, _: u32, fields: &mut Fields<'_>) -> Option<HardStateFacts> {
        let mut facts = HardStateFacts {
            identity,
            boot_id: fields.u128()?,
            is_durable: fields.u64()? != 0,
            history: fields.u64()?,
            founder: fields.u64()?,
            founded_index: fields.u64()?,
            term: fields.u64()?,
            vote: fields.u64()?,
            ..HardStateFacts::default()
        };
        for start in std::iter::once(&mut facts.own).chain(&mut facts.starts) {
            *start =
                ProcessStart { member: fields.u64()?, number: fields.u64()?, nonce: fields.u64()? };
        }
        (facts.former_history, facts.is_beginning) = (fields.u64()?, fields.u64()? != 0);
        facts.lost_member = fields.u64()?;
        Some(facts)
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use crate::sim::SimDisk;
    use std::path::Path;

    fn full() -> HardStateFacts {
        let identity = Identity { cluster: 7, node: 1 };
        let start = |member| ProcessStart { member, number: member + 1, nonce: member + 2 };
        let mut facts =
            HardStateFacts { identity, boot_id: 1, is_durable: true, ..Default::default() };
        (facts.history, facts.founder, facts.founded_index) = (2, 3, 4);
        (facts.term, facts.vote, facts.own) = (5, 6, start(7));
        facts.starts = std::array::from_fn(|at| start(10 * at as u64));
        (facts.former_history, facts.is_beginning) = (8, true);
        facts.lost_member = 9;
        facts
    }

    #[test]
    fn the_hard_state_is_read_as_it_was_written() {
        let (disk, folder) = (SimDisk::new(), Path::new("/d/log"));
        let mut promises =
            HardStateFile::create(&disk, folder, &HardStateFacts::default()).unwrap();
        promises.write(&full()).unwrap();
        assert_eq!(HardStateFile::peek(&disk, folder).unwrap(), full());
    }

    #[test]
    fn what_was_only_written_may_be_lost_with_the_power_and_what_was_stored_not() {
        let (disk, folder) = (SimDisk::new(), Path::new("/d/log"));
        let mut promises =
            HardStateFile::create(&disk, folder, &HardStateFacts::default()).unwrap();
        promises.store(&HardStateFacts { term: 1, ..full() }).unwrap();
        for term in 2..6 {
            promises.write(&HardStateFacts { term, ..full() }).unwrap();
        }
        for seed in 0..100 {
            let found = HardStateFile::peek(&disk.cut(seed), folder).unwrap();
            assert!((1..6).contains(&found.term) && found.own == full().own, "seed {seed}");
        }
    }
}
