//! The store's errors: failures of the environment. Bugs are asserts and rejected orders are events, so
//! neither appears here.

use std::io;
use std::path::{Path, PathBuf};

/// A failure and its location. Its message includes the next step.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An operating system call failed. After a failed write, the writer rejects all further calls.
    #[error("cannot {action} {file}: {source}")]
    Io { action: &'static str, file: PathBuf, source: io::Error },
    /// The disk is full. Nothing is lost: make room and call `write` again.
    #[error("no space for {file}: {source}; make room and go on, nothing is lost")]
    NoSpace { file: PathBuf, source: io::Error },
    /// A sync failed. What the disk holds is unknown, so the node must stop; never retried.
    #[error(
        "sync of {file} failed: {source}; the node stops because it cannot know what the disk \
         holds: check the disk, then start again"
    )]
    SyncFailed { file: PathBuf, source: io::Error },
    /// The writer or syncer was used after a failure that it cannot survive.
    #[error("the log stopped after a failed write or sync")]
    Stopped,
    /// Bytes that were known to be durable are not what was written.
    #[error(
        "{file} is corrupt at offset {offset}: {what}; restore the data folder from a backup or \
         from another node"
    )]
    Corrupt { file: PathBuf, offset: u64, what: &'static str },
    /// The file belongs to another cluster or node.
    #[error(
        "{file} at offset {offset} belongs to cluster {:032x} node {}, not to cluster {:032x} node \
         {}; use the folder of this node",
        .found.0, .found.1, .expected.0, .expected.1
    )]
    Foreign { file: PathBuf, offset: u64, found: (u128, u32), expected: (u128, u32) },
    /// The file was written by a newer version.
    #[error(
        "{file} at offset {offset} has format {found}, this build reads up to {supported}; use the \
         build that wrote it or a newer one"
    )]
    NewerFormat { file: PathBuf, offset: u64, found: u32, supported: u32 },
    /// The records in the file follow a schema that this build does not read.
    #[error(
        "{file} at offset {offset} holds records of schema {found:016x}, which this build does not \
         read; use the build that wrote it or start from a snapshot"
    )]
    UnknownSchema { file: PathBuf, offset: u64, found: u64 },
    /// The file is shorter than its header says (or than a header).
    #[error(
        "{file} ends at offset {length} but should have {expected} bytes; copy it again or restore \
         it from a backup"
    )]
    Truncated { file: PathBuf, length: u64, expected: u64 },
    /// A required segment is missing, for example because the folder was only partly copied.
    #[error(
        "{file} is missing (position {position} at offset 0): {what}; copy the whole folder again \
         or restore it from a backup"
    )]
    MissingSegment { file: PathBuf, position: u64, what: &'static str },
    /// A file shared between processes is missing or damaged. A restart does not need its contents.
    #[error(
        "the shared file {file} {what}: restart the node, then its attached processes, all of the \
         same version"
    )]
    SharedFile { file: PathBuf, what: &'static str },
    /// Another process holds the data folder. The pid is 0 if that process has not written it yet.
    #[error("{file} is held by {}; stop it first", lock_holder(*.pid))]
    Locked { file: PathBuf, pid: u32 },
    /// This process has opened one end of a ring, or the writer of a frame cache, twice.
    #[error("{file} is already open for this use in this process; close it first")]
    AlreadyOpen { file: PathBuf },
    /// The requested frames were removed by retention. The reader can skip them and continue from here.
    #[error(
        "the log now begins at position {first_available}, sequence {first_sequence}; go on from \
         there or from a snapshot"
    )]
    Vanished { first_available: u64, first_sequence: u64 },
    /// The log was truncated below the reader's cursor. What it read up to this sequence is still valid.
    #[error(
        "the log was truncated; discard everything after sequence {last_common} and read on from \
         there"
    )]
    LogTruncated { last_common: u64 },
    /// The position is not a frame boundary of this log.
    #[error("position {position} is not the end of a frame of this log")]
    NotABoundary { position: u64 },
    /// All 64 reader slots are taken by running processes.
    #[error("all reader slots are taken; stop a reader and try again")]
    NoReaderSlot,
    /// This node cannot continue as a member of its cluster; the message has the next step.
    #[error("{what}")]
    Cluster { what: &'static str },
    /// Options that contradict each other.
    #[error("{what}")]
    Options { what: &'static str },
}

fn lock_holder(pid: u32) -> String {
    if pid == 0 { "another process".to_owned() } else { format!("process {pid}") }
}

impl Error {
    /// Returns the conversion of an error that this action on a file has had.
    pub fn io(action: &'static str, file: &Path) -> impl FnOnce(io::Error) -> Error {
        move |source| match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                Error::NoSpace { file: file.to_owned(), source }
            }
            _ => Error::Io { action, file: file.to_owned(), source },
        }
    }

    pub(crate) fn sync(file: &Path) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::SyncFailed { file: file.to_owned(), source }
    }

    pub(crate) fn corrupt(file: &Path, offset: u64, what: &'static str) -> Error {
        Error::Corrupt { file: file.to_owned(), offset, what }
    }

    /// The operating system's error, for a caller that names the file itself.
    pub(crate) fn into_io(self) -> io::Error {
        match self {
            Error::Io { source, .. } | Error::NoSpace { source, .. } => source,
            // It may have been the file's folder.
            Error::SyncFailed { file, source } => {
                io::Error::new(source.kind(), format!("cannot sync {}: {source}", file.display()))
            }
            other => io::Error::other(other),
        }
    }

    pub(crate) fn is_not_found(&self) -> bool {
        matches!(self, Error::Io { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }

    /// True when the same call may succeed later with nothing lost.
    pub fn is_retryable(&self) -> bool {
        matches!(self, Error::NoSpace { .. })
    }

    /// True if the node must stop, because the contents of its disk are unknown.
    pub fn is_fatal(&self) -> bool {
        matches!(self, Error::SyncFailed { .. } | Error::Stopped | Error::Io { .. })
    }
}
