//! The commands beyond a stopped node's stored commit position, and what a reader does with them.

use std::fmt;
use std::path::Path;

use store::Lock;

/// What a reader does with unconfirmed commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnconfirmedPolicy {
    /// A node runs on the folder or is about to, and may replace them.
    Exclude,
    IncludeAndWarn,
    /// The caller reports `Folder::unconfirmed` itself.
    Include,
}

impl UnconfirmedPolicy {
    pub(super) fn of(data: &Path) -> UnconfirmedPolicy {
        if Lock::is_held(data) {
            UnconfirmedPolicy::Exclude
        } else {
            UnconfirmedPolicy::IncludeAndWarn
        }
    }
}

/// The unconfirmed commands at the end of a log. At least one of them is no tick.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Unconfirmed {
    pub first: u64,
    pub last: u64,
}

impl fmt::Display for Unconfirmed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the commands {} to {} are included, but unconfirmed: this node stopped before it had stored whether the \
             cluster committed them. They may have been acknowledged, or may never have been executed",
            self.first, self.last
        )
    }
}
