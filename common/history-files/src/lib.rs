//! Storage for the history of the read models: closed orders, fills, trades and candles.
//!
//! A [`RowList`] keeps its newest rows in blocks. A block begins on the heap, and a [`HistoryWriter`] appends it to a
//! memory-mapped file. Saved views then name the place of each block ([`save_lists`]), and list the files
//! ([`FileEntry`]). Without a writer all blocks stay on the heap, and are saved with the views.
//!
//! **Invariants:** the bytes of a file never change once they are written. After a restart, writing continues in a
//! new file. So a reader needs no lock, and a crash cannot damage what a snapshot names. Each block in a file has a
//! checksum, so other damage costs only that block.

mod blocks;
mod damage;
mod file;
mod row_list;
mod saved_files;
mod saved_lists;
#[cfg(test)]
mod tests;
mod transfer;
mod writer;

pub use blocks::Blocks;
pub use damage::{DamagedHistory, begin_round, has_met_damage, read_checked};
pub use file::{FILE_BYTES_MAX, FileEntry};
pub use row_list::{Row, RowList};
pub use saved_files::{SavedFiles, remove_unlisted};
pub use saved_lists::{FrozenLists, SavedLists, save_lists};
pub use transfer::{OutgoingFile, ReceivedFile};
pub use writer::{HistoryWriter, UnsyncedFiles};
