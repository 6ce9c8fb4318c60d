//! The figures that are saved with the views.
//!
//! The saved form is the format (u32, little endian), and then an archive of the trackers' fields. Any change to those
//! fields is a new format, and the older ones must still be read.

use rkyv::rancor::Failure;
use rkyv::{Archive, Deserialize, Serialize};

use crate::accounts::TrackedAccounts;
use crate::ranking::Ranking;

/// It has only the [`TrackedAccounts`].
const WITHOUT_RANKING: u32 = 1;
const WITH_RANKING: u32 = 2;

/// Error: the bytes are damaged, or a newer release has written them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the saved figures of profit and loss cannot be read")]
pub struct Unreadable;

#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
pub struct SavedFigures {
    pub accounts: TrackedAccounts,
    pub ranking: Option<Ranking>,
}

impl SavedFigures {
    /// It is empty if there are no figures.
    pub fn to_bytes(&self) -> Vec<u8> {
        let (format, archive) = match &self.ranking {
            Some(_) => (WITH_RANKING, rkyv::to_bytes::<Failure>(self)),
            None if self.accounts.all.is_empty() => return Vec::new(),
            None => (WITHOUT_RANKING, rkyv::to_bytes::<Failure>(&self.accounts)),
        };
        let archive = archive.expect("a tracker has only plain data");
        [&format.to_le_bytes(), archive.as_slice()].concat()
    }

    pub fn load(bytes: &[u8]) -> Result<SavedFigures, Unreadable> {
        let (format, archive) = bytes.split_first_chunk().ok_or(Unreadable)?;
        let loaded = match u32::from_le_bytes(*format) {
            WITHOUT_RANKING => rkyv::from_bytes::<TrackedAccounts, Failure>(archive)
                .map(|accounts| SavedFigures { accounts, ranking: None }),
            WITH_RANKING => rkyv::from_bytes::<SavedFigures, Failure>(archive),
            _ => return Err(Unreadable),
        };
        loaded.map_err(|_| Unreadable)
    }
}
