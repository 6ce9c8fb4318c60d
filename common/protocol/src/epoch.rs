//! Epochs and fencing: which copy of an exchange may trade (docs/internals/rules-venue.md §34).
//!
//! Each promotion begins an epoch with a random id. A log begins in epoch 0.

use alloc::vec::Vec;

use crate::envelope::Envelope;
use crate::ids::{Sequence, Stamp};
use crate::words::words;

/// The state keeps this many promotions, the newest ones.
pub const PROMOTIONS_MAX: usize = 64;

words! {
    pub enum PromotionCause {
        /// The old primary was fenced first, so nothing is lost.
        Switchover = "switchover",
        Forced = "forced",
        /// A cluster has recovered from a lost majority.
        Recovery = "recovery",
    }
}

record! { 0x0108, length 46,
    /// Stops all trading and all timers, because another copy of the exchange takes over.
    pub struct Fence {
        pub envelope: Envelope,
        /// The epoch to end. A late command must not end a later one.
        pub epoch: u64,
        /// The epoch that takes over.
        pub successor: u64,
    }
}

record! { 0x0109, length 47,
    /// Begins an epoch, and lifts the fence.
    pub struct Promote {
        pub envelope: Envelope,
        pub epoch: u64,
        pub cause: PromotionCause,
        /// The time of the last command that this log has of the old primary.
        pub complete_until: Stamp,
    }
}

record! { 0x0207, length 16,
    pub struct Fenced {
        /// That of the command.
        pub sequence: Sequence,
        pub successor: u64,
    }
}

record! { 0x0208, length 32,
    pub struct Promoted {
        /// That of the command.
        pub sequence: Sequence,
        pub epoch: u64,
        pub complete_until: Stamp,
        /// How far all ids have skipped ahead; 0 after a switchover.
        pub id_gap: u64,
    }
}

impl Promote {
    /// The gap is larger than what the old primary can use up in months. It depends on the epoch, so that two
    /// standbys that are both forced use different ids too.
    pub const fn id_gap(&self) -> u64 {
        match self.cause {
            PromotionCause::Switchover => 0,
            PromotionCause::Forced | PromotionCause::Recovery => id_gap_in(self.epoch),
        }
    }
}

impl Promoted {
    /// Whether the log may lack commands of users that were acknowledged before.
    pub fn may_lack_orders(&self) -> bool {
        self.id_gap > 0 && self.complete_until != Stamp::NEVER
    }
}

/// How far the ids skip ahead when this epoch begins, or within it.
pub const fn id_gap_in(epoch: u64) -> u64 {
    (1_000 + epoch % 1_000) * 1_000_000_000
}

/// The promotions of a log, oldest first, and its fence. A skip of all ids counts as a promotion to the same epoch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Epochs {
    pub promotions: Vec<Promoted>,
    pub fence: Option<Fenced>,
}

impl Epochs {
    #[inline]
    pub fn current(&self) -> u64 {
        self.promotions.last().map_or(0, |promoted| promoted.epoch)
    }

    /// The promotions that have begun an epoch.
    pub fn beginnings(&self) -> impl DoubleEndedIterator<Item = Promoted> {
        let epochs = self.promotions.chunk_by(|earlier, later| earlier.epoch == later.epoch);
        epochs.map(|of_epoch| of_epoch[0]).filter(|first| first.epoch != 0)
    }

    /// The command of the newest promotion, if that has only skipped ids.
    #[inline]
    pub fn last_skip(&self) -> Option<Sequence> {
        let (last, earlier) = self.promotions.split_last()?;
        let epoch_before = earlier.last().map_or(0, |promoted| promoted.epoch);
        (last.epoch == epoch_before).then_some(last.sequence)
    }

    pub fn contains(&self, epoch: u64) -> bool {
        epoch == 0 || self.promotions.iter().any(|promoted| promoted.epoch == epoch)
    }

    /// Whether this log has taken over from the other one, directly or through others.
    pub fn replaces(&self, other: &Epochs) -> bool {
        self.current() != other.current() && self.contains(other.current())
    }

    /// The first promotion that only one of the logs has. They share no later command.
    pub fn first_difference(&self, other: &Epochs) -> Option<Promoted> {
        let only_here = self.promotions.iter().filter(|own| !other.contains(own.epoch));
        let only_there = other.promotions.iter().filter(|theirs| !self.contains(theirs.epoch));
        only_here.chain(only_there).min_by_key(|promoted| promoted.sequence).copied()
    }
}
