//! The file `DIR/log/durable`: the durable positions of both logs, and the command log's commit position.

use crate::bytes::{Fields, FieldsMut};
use crate::facts_file::{Facts, FactsFile};
use crate::segment::{Identity, Tail};

/// The newest format that this build writes and reads.
pub const DURABLE_FORMAT: u32 = 2;
/// The file's name in the log folder.
pub const DURABLE_NAME: &str = "durable";

/// The open file.
pub type Durable = FactsFile<DurableFacts>;

/// The contents of the file: the positions that are known to be on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DurableFacts {
    pub identity: Identity,
    /// The machine's boot id when this was stored.
    pub boot_id: u128,
    /// Unused: Raft's term and vote are in [`crate::hard_state`].
    pub term: u64,
    pub vote: u64,
    /// The command log up to this frame and position is on disk.
    pub index: u64,
    pub position: u64,
    /// The event log up to this position is on disk.
    pub events_position: u64,
    /// `None` if the node was never in a cluster; then its entire command log is committed.
    pub cluster: Option<ClusterFacts>,
}

impl DurableFacts {
    /// The facts of a single node whose logs are on disk up to these tails, as of this boot.
    pub fn at(identity: Identity, commands: &Tail, events: &Tail) -> DurableFacts {
        DurableFacts {
            identity,
            boot_id: platform::boot_id(),
            index: commands.index,
            position: commands.position,
            events_position: events.position,
            ..DurableFacts::default()
        }
    }
}

/// The node's committed cluster state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterFacts {
    /// The last frame of the command log that is known to be committed, and its end. Later frames may be
    /// truncated and are not applied.
    pub committed_index: u64,
    pub committed_position: u64,
    /// Index of the frame with the latest membership change.
    pub members_index: u64,
    pub members: Members,
}

/// The maximum number of voters, and also of learners.
pub const MEMBERS_MAX: usize = 8;

/// The members of a cluster, by member id; 0 marks an unused entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Members {
    voters: [u64; MEMBERS_MAX],
    learners: [u64; MEMBERS_MAX],
}

impl Members {
    /// Returns `None` if there are too many voters or learners.
    pub fn new(voters: &[u64], learners: &[u64]) -> Option<Members> {
        let mut members = Members::default();
        members.voters.get_mut(..voters.len())?.copy_from_slice(voters);
        members.learners.get_mut(..learners.len())?.copy_from_slice(learners);
        Some(members)
    }

    pub fn voters(&self) -> impl Iterator<Item = u64> + Clone + '_ {
        self.voters.iter().copied().filter(|&member| member != 0)
    }

    pub fn learners(&self) -> impl Iterator<Item = u64> + Clone + '_ {
        self.learners.iter().copied().filter(|&member| member != 0)
    }

    /// Whether the member is a voter or a learner.
    pub fn contains(&self, member: u64) -> bool {
        self.voters().chain(self.learners()).any(|other| other == member)
    }
}

/// Format 1 ends before `committed`.
///
/// ```text
///   48                      64                  72                80
///   | boot id               | term              | vote            |
///   80              88                      96                  104
///   | durable index | durable position      | events position   |
///   104             112                     120                 128      192       256
///   | committed index | committed position  | members index     | voters | learners |
/// ```
impl Facts for DurableFacts {
    const MAGIC: [u8; 8] = *b"OUTCRYDU";
    const FORMAT: u32 = DURABLE_FORMAT;
    const NAME: &'static str = DURABLE_NAME;

    fn identity(&self) -> Identity {
        self.identity
    }

    fn format(&self) -> u32 {
        if self.cluster.is_some() { 2 } else { 1 }
    }

    fn put(&self, fields: &mut FieldsMut<'_>) {
        fields.u128(self.boot_id).u64(self.term).u64(self.vote);
        fields.u64(self.index).u64(self.position).u64(self.events_position);
        let Some(cluster) = &self.cluster else { return };
        fields.u64(cluster.committed_index).u64(cluster.committed_position);
        fields.u64(cluster.members_index);
        for member in cluster.members.voters.iter().chain(&cluster.members.learners) {
            fields.u64(*member);
        }
    }

    fn take(identity: Identity, format: u32, fields: &mut Fields<'_>) -> Option<DurableFacts> {
        let mut facts = DurableFacts {
            identity,
            boot_id: fields.u128()?,
            term: fields.u64()?,
            vote: fields.u64()?,
            index: fields.u64()?,
            position: fields.u64()?,
            events_position: fields.u64()?,
            cluster: None,
        };
        if format > 1 {
            let mut cluster = ClusterFacts {
                committed_index: fields.u64()?,
                committed_position: fields.u64()?,
                members_index: fields.u64()?,
                members: Members::default(),
            };
            let Members { voters, learners } = &mut cluster.members;
            for member in voters.iter_mut().chain(learners) {
                *member = fields.u64()?;
            }
            facts.cluster = Some(cluster);
        }
        Some(facts)
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use crate::bytes::seal;
    use crate::error::Error;
    use crate::facts_file::FACTS_LENGTH;
    use crate::sim::SimDisk;
    use std::path::{Path, PathBuf};

    const IDENTITY: Identity = Identity { cluster: 7, node: 1 };

    fn facts(position: u64) -> DurableFacts {
        DurableFacts { identity: IDENTITY, boot_id: 3, term: 4, position, ..Default::default() }
    }

    fn folder() -> &'static Path {
        Path::new("/d/log")
    }

    fn file() -> PathBuf {
        folder().join(DURABLE_NAME)
    }

    fn stored(positions: &[u64]) -> SimDisk {
        let disk = SimDisk::new();
        let mut durable = Durable::create(&disk, folder(), &facts(0)).unwrap();
        for &position in positions {
            durable.store(&facts(position)).unwrap();
        }
        disk
    }

    fn position(disk: &SimDisk) -> Result<u64, Error> {
        Durable::open(disk, folder(), IDENTITY).map(|durable| durable.facts().position)
    }

    #[test]
    fn what_was_stored_is_there_again() {
        assert_eq!(position(&stored(&[])).unwrap(), 0);
        assert_eq!(position(&stored(&[10])).unwrap(), 10);
        assert_eq!(position(&stored(&[10, 20, 30])).unwrap(), 30);
    }

    #[test]
    fn one_bad_copy_is_fine_and_two_are_corruption() {
        // The two copies are written alternately, so damage to either leaves the value of the other.
        for bad in [0usize, 511, 512, 1023] {
            let disk = stored(&[10, 20]);
            disk.damage(&file(), |bytes| bytes[bad] ^= 1).unwrap();
            let expected = if bad < FACTS_LENGTH { 20 } else { 10 };
            assert_eq!(position(&disk).unwrap(), expected, "byte {bad}");
            disk.damage(&file(), |bytes| bytes[(bad + FACTS_LENGTH) % 1024] ^= 1).unwrap();
            assert!(matches!(position(&disk), Err(Error::Corrupt { .. })), "byte {bad}");
        }
    }

    #[test]
    fn a_cut_while_storing_keeps_the_old_facts_or_has_the_new() {
        for seed in 0..200 {
            let disk = stored(&[10]);
            let mut durable = Durable::open(&disk, folder(), IDENTITY).unwrap();
            disk.power_off_after(Some(1));
            assert!(durable.store(&facts(20)).is_err());
            let found = position(&disk.cut(seed)).unwrap();
            assert!([10, 20].contains(&found), "seed {seed}: {found}");
        }
    }

    #[test]
    fn a_cut_while_creating_leaves_no_file_or_a_good_one() {
        for operations in 0..6 {
            for seed in 0..50 {
                let disk = SimDisk::new();
                disk.power_off_after(Some(operations));
                let created = Durable::create(&disk, folder(), &facts(1)).is_ok();
                let after = disk.cut(seed);
                if created || Durable::exists(&after, folder()).unwrap_or(false) {
                    assert_eq!(position(&after).unwrap(), 1);
                }
                if !created && !Durable::exists(&after, folder()).unwrap_or(false) {
                    Durable::create(&after, folder(), &facts(1)).unwrap();
                }
            }
        }
    }

    #[test]
    fn another_nodes_file_is_rejected() {
        let other = Identity { cluster: 7, node: 2 };
        let error = Durable::open(&stored(&[1]), folder(), other).err().unwrap();
        assert!(matches!(error, Error::Foreign { .. }), "{error}");
    }

    #[test]
    fn a_truncated_file_is_rejected() {
        let disk = stored(&[1]);
        disk.damage(&file(), |bytes| bytes.truncate(700)).unwrap();
        assert!(matches!(position(&disk), Err(Error::Truncated { length: 700, .. })));
    }

    #[test]
    fn a_newer_file_is_rejected() {
        let disk = stored(&[1]);
        let change = |bytes: &mut Vec<u8>| {
            bytes[8] = 3;
            seal(&mut bytes[..FACTS_LENGTH]);
        };
        disk.damage(&file(), change).unwrap();
        assert!(matches!(position(&disk), Err(Error::NewerFormat { found: 3, .. })));
    }

    #[test]
    fn a_node_that_was_never_in_a_cluster_stays_readable_to_older_builds() {
        let disk = stored(&[1]);
        assert!([0, FACTS_LENGTH].iter().all(|at| disk.read(&file()).unwrap()[at + 8] < 2));
        let members = Members::new(&[1, 2], &[3]).unwrap();
        let cluster =
            ClusterFacts { committed_index: 8, members_index: 7, members, ..Default::default() };
        let facts = DurableFacts { cluster: Some(cluster), ..facts(9) };
        Durable::open(&disk, folder(), IDENTITY).unwrap().store(&facts).unwrap();
        assert_eq!(Durable::peek(&disk, folder()).unwrap(), facts);
        assert!(members.contains(3) && !members.contains(0) && members.voters().count() == 2);
        assert_eq!(Members::new(&[1; MEMBERS_MAX + 1], &[]), None);
    }

    #[test]
    fn after_a_failed_sync_nothing_more_is_stored() {
        let disk = stored(&[1]);
        let mut durable = Durable::open(&disk, folder(), IDENTITY).unwrap();
        disk.fail_syncs_after(Some(0));
        assert!(matches!(durable.store(&facts(2)), Err(Error::SyncFailed { .. })));
        disk.fail_syncs_after(None);
        assert!(matches!(durable.store(&facts(2)), Err(Error::Stopped)));
    }

    #[test]
    fn a_second_file_is_never_made() {
        let disk = stored(&[5]);
        assert!(Durable::create(&disk, folder(), &facts(0)).is_err());
        assert_eq!(position(&disk).unwrap(), 5);
    }

    #[test]
    fn the_boot_has_an_id() {
        assert_eq!(platform::boot_id(), platform::boot_id());
    }
}
