//! The check that this node is current, which readiness, queries, streams and `backup` all use.

use status::{Lag, SiteRole};

use super::host::Host;
use crate::error::ApiError;
use crate::wire::outbox::Close;

/// The reason why others may be trading without this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Staleness {
    /// It has no leader, or waits for its disk.
    CutOff,
    /// It follows its cluster, but too slowly.
    Behind,
    StandbyBehind,
    /// Another site has taken over.
    Fenced,
}

impl Staleness {
    pub const fn as_str(self) -> &'static str {
        match self {
            Staleness::CutOff => "cutOff",
            Staleness::Behind | Staleness::StandbyBehind => "behind",
            Staleness::Fenced => "fenced",
        }
    }

    pub fn error(self) -> ApiError {
        match self {
            Staleness::CutOff => ApiError::cut_off(),
            Staleness::Behind => ApiError::behind(),
            Staleness::StandbyBehind => ApiError::standby_behind(),
            Staleness::Fenced => ApiError::fenced(),
        }
    }

    /// The reason that a closed stream gets.
    pub const fn close(self) -> Close {
        match self {
            Staleness::CutOff => Close::CutOff,
            Staleness::Behind => Close::Behind,
            Staleness::StandbyBehind => Close::StandbyBehind,
            Staleness::Fenced => Close::Fenced,
        }
    }
}

impl Host {
    /// Returns `None` if this node is current. An ordinary election does not change that.
    pub fn staleness(&self) -> Option<Staleness> {
        let is_behind = || self.lag().is_some_and(Lag::is_too_long);
        let is_cut_off =
            || self.cluster.is_some() && (self.node.is_leaderless() || self.node.is_stalled());
        match self.node.site_role() {
            SiteRole::Fenced => Some(Staleness::Fenced),
            SiteRole::Standby => is_behind().then_some(Staleness::StandbyBehind),
            SiteRole::Primary if is_cut_off() => Some(Staleness::CutOff),
            SiteRole::Primary => is_behind().then_some(Staleness::Behind),
        }
    }

    pub fn check_is_current(&self) -> Result<(), ApiError> {
        match self.staleness() {
            Some(staleness) => Err(staleness.error()),
            None => Ok(()),
        }
    }

    /// Returns `None` for a node that follows no other.
    pub fn lag(&self) -> Option<Lag> {
        match &self.cluster {
            Some(cluster) => Some(cluster.lag()),
            None if self.node.site_role() == SiteRole::Standby => self.site.as_ref()?.lag(),
            None => None,
        }
    }
}
