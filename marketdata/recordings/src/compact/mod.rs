//! Our own format: steps in frames of zstd, and now and then the whole books, where a reader can begin.

mod codec;
mod frame;
mod read;
mod write;

pub(crate) use read::Compact;
pub(crate) use write::Writer;
