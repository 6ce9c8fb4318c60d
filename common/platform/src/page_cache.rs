//! Finds a file's dirty pages and unwritten blocks. On other systems, `no_page_cache.rs` takes the place of this file.
#![allow(unsafe_code)]

use std::io;
use std::ops::Range;
use std::os::fd::{AsRawFd, BorrowedFd};

/// Since Linux 6.5, with the same number on all architectures.
const SYS_CACHESTAT: libc::c_long = 451;
const FS_IOC_FIEMAP: u32 = 0xc020_660b;
const FIEMAP_EXTENT_DELALLOC: u32 = 0x4;
const FIEMAP_EXTENT_UNWRITTEN: u32 = 0x800;
/// A page of 64 KiB has at most this many blocks.
const EXTENTS_MAX: usize = 64;

/// What the disk has for a part of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Blocks {
    Unallocated,
    /// Allocated, and read as zeros.
    Unwritten,
    Written,
}

#[repr(C)]
#[derive(Default)]
struct CacheStat {
    cached: u64,
    dirty: u64,
    writeback: u64,
    evicted: u64,
    recently_evicted: u64,
}

#[repr(C)]
struct ExtentMap {
    start: u64,
    length: u64,
    flags: u32,
    mapped_extents: u32,
    extent_count: u32,
    reserved: u32,
    extents: [Extent; EXTENTS_MAX],
}

#[repr(C)]
#[derive(Clone, Copy, Default)]
struct Extent {
    logical: u64,
    physical: u64,
    length: u64,
    reserved64: [u64; 2],
    flags: u32,
    reserved: [u32; 3],
}

const _: () = assert!(size_of::<ExtentMap>() == 32 + 56 * EXTENTS_MAX);

pub(crate) fn page_bytes() -> u64 {
    // SAFETY: it takes no pointer.
    unsafe { libc::sysconf(libc::_SC_PAGESIZE) }.cast_unsigned()
}

/// Pages that are on their way to the disk count as dirty.
pub(crate) fn has_dirty_pages(file: BorrowedFd<'_>, bytes: Range<u64>) -> io::Result<bool> {
    let stat = cache_stat(file, bytes)?;
    Ok(stat.dirty + stat.writeback > 0)
}

/// Whether any page is on its way to the disk.
pub(crate) fn is_being_written(file: BorrowedFd<'_>) -> io::Result<bool> {
    // A length of 0 means the whole file.
    Ok(cache_stat(file, 0..0)?.writeback > 0)
}

fn cache_stat(file: BorrowedFd<'_>, bytes: Range<u64>) -> io::Result<CacheStat> {
    let range = [bytes.start, bytes.end - bytes.start];
    let mut stat = CacheStat::default();
    // SAFETY: both pointers lead to values with the kernel's layout, which outlive the call.
    let status = unsafe {
        libc::syscall(SYS_CACHESTAT, file.as_raw_fd(), &raw const range, &raw mut stat, 0)
    };
    check("cachestat", status == 0)?;
    Ok(stat)
}

/// The state of the most advanced block of one page.
pub(crate) fn blocks(file: BorrowedFd<'_>, page: Range<u64>) -> io::Result<Blocks> {
    let mut map = ExtentMap {
        start: page.start,
        length: page.end - page.start,
        flags: 0,
        mapped_extents: 0,
        extent_count: EXTENTS_MAX as u32,
        reserved: 0,
        extents: [Extent::default(); EXTENTS_MAX],
    };
    // SAFETY: the kernel writes the header and at most `extent_count` extents.
    let status = unsafe { libc::ioctl(file.as_raw_fd(), FS_IOC_FIEMAP as _, &raw mut map) };
    check("FIEMAP", status == 0)?;
    let state = |extent: &Extent| {
        if extent.flags & FIEMAP_EXTENT_UNWRITTEN != 0 {
            Blocks::Unwritten
        } else if extent.flags & FIEMAP_EXTENT_DELALLOC != 0 {
            Blocks::Unallocated
        } else {
            Blocks::Written
        }
    };
    let extents = map.extents.iter().take(map.mapped_extents as usize);
    Ok(extents.map(state).max().unwrap_or(Blocks::Unallocated))
}

/// Writes the dirty pages among these bytes, and waits for them.
pub(crate) fn write_back(file: BorrowedFd<'_>, bytes: Range<u64>) -> io::Result<()> {
    let flags = libc::SYNC_FILE_RANGE_WAIT_BEFORE
        | libc::SYNC_FILE_RANGE_WRITE
        | libc::SYNC_FILE_RANGE_WAIT_AFTER;
    crate::linux::sync_file_range(file, bytes, flags)
}

fn check(call: &str, has_succeeded: bool) -> io::Result<()> {
    if has_succeeded {
        return Ok(());
    }
    let error = io::Error::last_os_error();
    Err(io::Error::new(error.kind(), format!("{call}: {error}")))
}
