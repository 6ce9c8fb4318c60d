//! The functions of `page_cache.rs` on other systems.

use std::io;
use std::ops::Range;
use std::os::fd::BorrowedFd;

use crate::linux::unsupported;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Blocks {
    Unallocated,
    Written,
}

pub(crate) fn page_bytes() -> u64 {
    4_096
}

pub(crate) fn has_dirty_pages(_file: BorrowedFd<'_>, _bytes: Range<u64>) -> io::Result<bool> {
    unsupported()
}

pub(crate) fn is_being_written(_file: BorrowedFd<'_>) -> io::Result<bool> {
    unsupported()
}

pub(crate) fn blocks(_file: BorrowedFd<'_>, _page: Range<u64>) -> io::Result<Blocks> {
    unsupported()
}

pub(crate) fn write_back(_file: BorrowedFd<'_>, _bytes: Range<u64>) -> io::Result<()> {
    unsupported()
}
