//! What files of every kind have in common once they are open.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Error, Result};
use feed::step::{Listing, Step};

/// Steps in the order of time. It is not asked again after its end or an error.
pub(crate) type Flow = Box<dyn Iterator<Item = Result<Step>> + Send>;

/// Files that are played together.
pub(crate) trait Part: Send + Sync {
    fn listings(&self) -> &[Listing];

    /// Of the steps before `from`, only enough to know the books then.
    fn flow(self: Arc<Self>, from: u64) -> Result<Flow>;
}

/// What opening has found out. All texts are safe for terminals.
#[derive(Default)]
pub(crate) struct Findings {
    /// What each file is.
    pub(crate) files: Vec<String>,
    /// What was sorted or left out.
    pub(crate) notes: Vec<String>,
    /// Of files that are good up to some place.
    pub(crate) damage: Vec<String>,
    /// Of files that are of no use.
    pub(crate) refusals: Vec<Error>,
    /// Wanted or not.
    pub(crate) symbols: BTreeSet<String>,
}
