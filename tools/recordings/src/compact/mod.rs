//! Our own recording format: market updates in zstd frames, with periodic book snapshots at which a reader
//! can start.

mod codec;
mod frame;
mod read;
mod write;

pub(crate) use read::CompactFile;
pub(crate) use write::Writer;
