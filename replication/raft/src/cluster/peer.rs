//! The state of the link to one other node.

use crate::codec::Refusal;

/// A greeting that got no answer is sent again.
const GREET_AGAIN_NS: u64 = 500_000_000;

/// Another node, as far as links tell.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Peer {
    pub(super) is_up: bool,
    /// How many links there were.
    pub(super) links: u64,
    /// Our greeting is to be sent; when it was sent last.
    pub(super) must_greet: bool,
    pub(super) greeted_at: u64,
    /// Whose link it is, once its greeting was found good.
    pub(super) member: Option<u64>,
    /// What that greeting said: whether it is a member, as of which frame, and where its log ends.
    pub(super) is_member: bool,
    pub(super) members_index: u64,
    pub(super) log_end: (u64, u64),
    /// Which start of it is to be told that it was not let in.
    pub(super) refused: Option<store::Start>,
    pub(super) refusal: Option<Refusal>,
}

impl Peer {
    /// Its greeting has not come in time.
    pub(super) fn is_late(&self, now: u64) -> bool {
        self.member.is_none() && now >= self.greeted_at + GREET_AGAIN_NS
    }

    /// Whether it is to hear something of this node itself.
    pub(super) fn has_news(&self, now: u64) -> bool {
        self.is_up && (self.must_greet || self.refused.is_some() || self.is_late(now))
    }
}
