//! The parts of a drill whose tests need multicast or `cachestat`, and are therefore in `tests/extended`.

pub use crate::feed::{Depth, Receiver};
pub use crate::power::{check_possible, discard_unsynced, files_below};
pub use crate::verdict::Verdict;
