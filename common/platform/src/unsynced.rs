//! The parts of a file that only the page cache has, and their loss as in a power failure.
//!
//! `cachestat` says which pages are dirty, but not what the disk has in their place. That is known only for blocks
//! that were never written, which `FIEMAP` tells, and for the end of a file that only grows. Every other page keeps
//! its content, as if the kernel had written it just in time. So nothing is lost that a power failure would keep.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;
use std::path::Path;

use crate::page_cache::{self, Blocks, page_bytes};

/// How a program writes a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writes {
    /// Each byte is written once and in order, over nothing or over zeros.
    Appended,
    Anywhere,
}

/// Removes from a file what is not on disk, and returns whether it had dirty pages. Nobody may write to it meanwhile.
pub fn discard(file: &File, writes: Writes) -> io::Result<bool> {
    let length = file.metadata()?.len();
    let dirty = dirty_pages(file)?;
    if dirty.is_empty() {
        return Ok(false);
    }
    let mut blocks = Vec::new();
    for page in &dirty {
        blocks.push(page_cache::blocks(file.as_fd(), page.clone())?);
    }
    if writes == Writes::Appended {
        write_back_first_of_each_run(file, &dirty)?;
    }
    let mut lost = Vec::new();
    for (page, blocks) in dirty.iter().zip(&blocks) {
        let was_zeros = writes == Writes::Appended && is_dirty(file, page.clone())?;
        if was_zeros || *blocks != Blocks::Written {
            lost.push(page);
        }
    }
    let zeros = vec![0; page_bytes() as usize];
    for page in &lost {
        file.write_all_at(&zeros[..(page.end.min(length) - page.start) as usize], page.start)?;
    }
    // A file's size on disk grows only with its blocks, so one that was never synced is empty.
    let mut length_on_disk = length;
    for (page, blocks) in dirty.iter().zip(&blocks).rev() {
        if *blocks == Blocks::Unallocated && page.end >= length_on_disk {
            length_on_disk = page.start;
        }
    }
    file.set_len(length_on_disk)?;
    Ok(true)
}

/// The number of a file's pages of which the disk has no version at all. It is 0 during a sync, which will complete.
pub fn new_pages(file: &File) -> io::Result<usize> {
    if page_cache::is_being_written(file.as_fd())? {
        return Ok(0);
    }
    let mut count = 0;
    for page in dirty_pages(file)? {
        count += usize::from(page_cache::blocks(file.as_fd(), page)? != Blocks::Written);
    }
    Ok(count)
}

/// Tries [`discard`] on a file in this folder. It fails on an old kernel, and on a file system that hides dirty
/// pages or shows a page that was on disk as new.
pub fn probe(folder: &Path) -> io::Result<()> {
    crate::require_linux("it", "only that tells which pages are not on disk")?;
    // The kernel may write the pages by itself at any moment.
    for _ in 0..3 {
        let file = tempfile::tempfile_in(folder)?;
        file.write_all_at(b"synced", 0)?;
        file.sync_all()?;
        let is_synced = dirty_pages(&file)?.is_empty();
        file.write_all_at(&vec![1; 2 * page_bytes() as usize], 6)?;
        discard(&file, Writes::Anywhere)?;
        if is_synced && file.metadata()?.len() == page_bytes() {
            return Ok(());
        }
    }
    Err(io::Error::other("the file system does not tell which pages are on disk"))
}

/// Only the first page of a run can have older bytes on disk. The kernel may keep it in one folio with its neighbors,
/// and calls them all dirty. Writing the page cleans exactly that folio.
fn write_back_first_of_each_run(file: &File, dirty: &[Range<u64>]) -> io::Result<()> {
    for run in dirty.chunk_by(|page, next| page.end == next.start) {
        page_cache::write_back(file.as_fd(), run[0].clone())?;
    }
    Ok(())
}

/// The bytes of each dirty page, in order.
fn dirty_pages(file: &File) -> io::Result<Vec<Range<u64>>> {
    let mut dirty = Vec::new();
    let whole_file = 0..file.metadata()?.len().div_ceil(page_bytes());
    let mut unsearched = vec![whole_file];
    while let Some(pages) = unsearched.pop() {
        let bytes = pages.start * page_bytes()..pages.end * page_bytes();
        if pages.is_empty() || !is_dirty(file, bytes.clone())? {
            continue;
        }
        if pages.end - pages.start == 1 {
            dirty.push(bytes);
        } else {
            let middle = pages.start.midpoint(pages.end);
            unsearched.extend([middle..pages.end, pages.start..middle]);
        }
    }
    Ok(dirty)
}

fn is_dirty(file: &File, bytes: Range<u64>) -> io::Result<bool> {
    page_cache::has_dirty_pages(file.as_fd(), bytes)
}
