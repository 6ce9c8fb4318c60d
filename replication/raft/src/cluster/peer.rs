//! The state of the link to one other node.

use crate::codec::PeerRejection;

/// A greeting without a response is sent again after this delay.
const GREETING_RETRY_NS: u64 = 500_000_000;

/// Another node, as known from its link.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Peer {
    pub(super) is_up: bool,
    /// The number of links established so far.
    pub(super) links: u64,
    /// It has sent entries as the leader over this link.
    pub(super) has_appended: bool,
    /// Whether our greeting has to be sent, and when it was last sent.
    pub(super) must_greet: bool,
    pub(super) greeted_at: u64,
    /// The peer's member id, once its greeting was accepted.
    pub(super) member: Option<u64>,
    /// From that greeting: whether the peer is a member, as of which frame, and where its log ends.
    pub(super) is_member: bool,
    pub(super) members_index: u64,
    pub(super) log_end: (u64, u64),
    /// The start of the peer's process to which a rejection has yet to be sent.
    pub(super) rejected: Option<store::ProcessStart>,
    pub(super) rejection: Option<PeerRejection>,
    /// The epoch in which its history has taken over from ours.
    pub(super) successor_epoch: Option<u64>,
    /// Our history has taken over from the peer's.
    pub(super) is_replaced: bool,
}

impl Peer {
    /// Its greeting has not come in time.
    pub(super) fn is_late(&self, now: u64) -> bool {
        self.member.is_none() && now >= self.greeted_at + GREETING_RETRY_NS
    }

    /// Whether a greeting or a rejection is due for this peer.
    pub(super) fn has_message_due(&self, now: u64) -> bool {
        self.is_up && (self.must_greet || self.rejected.is_some() || self.is_late(now))
    }
}
