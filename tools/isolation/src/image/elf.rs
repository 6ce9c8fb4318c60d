//! Reads the headers of a Linux program, and changes where it finds its loader and its libraries.

use std::ffi::CStr;
use std::ops::Range;
use std::path::PathBuf;

/// The start of a little-endian ELF file of 64 bits.
const MAGIC: &[u8] = b"\x7fELF\x02\x01";
/// Types of segments: the loader's table, and its path.
const PT_DYNAMIC: u32 = 2;
const PT_INTERP: u32 = 3;
/// Tags in that table. Each entry has a tag and a value of 8 bytes.
const DT_STRTAB: u64 = 5;
const DT_RPATH: u64 = 15;
const DT_DEBUG: u64 = 21;
const DT_RUNPATH: u64 = 29;
const ENTRY_BYTES: usize = 16;

struct Segment {
    in_file: Range<usize>,
    address: u64,
}

/// The number of its processor. `None` for any other file.
pub(super) fn machine(content: &[u8]) -> Option<u16> {
    content.strip_prefix(MAGIC)?;
    bytes_at(content, 18).map(u16::from_le_bytes)
}

pub(super) fn is_static(content: &[u8]) -> bool {
    segment(content, PT_INTERP).is_none()
}

/// Makes the program use this loader, and search this folder first. Both texts must fit into the place of the former
/// loader's path, which is returned.
pub(super) fn redirect(content: &mut [u8], loader: &str, folder: &str) -> Option<PathBuf> {
    let path = segment(content, PT_INTERP)?;
    let entries = segment(content, PT_DYNAMIC)?.in_file.step_by(ENTRY_BYTES);
    let find = |tag| entries.clone().find(|offset| number_at(content, *offset) == Some(tag));
    // The table has no free entry, and only debuggers read the last of these.
    let replaced = [DT_RUNPATH, DT_RPATH, DT_DEBUG].into_iter().find_map(find)?;
    let string_table = number_at(content, find(DT_STRTAB)? + 8)?;
    // A text is given by its distance from the table of strings, which may be negative.
    let distance = path.address.wrapping_add(loader.len() as u64 + 1).wrapping_sub(string_table);
    let entry = [DT_RPATH, distance].map(u64::to_le_bytes);
    content.get_mut(replaced..replaced + ENTRY_BYTES)?.copy_from_slice(entry.as_flattened());

    let place = content.get_mut(path.in_file)?;
    let former = PathBuf::from(CStr::from_bytes_until_nul(place).ok()?.to_str().ok()?);
    let texts = format!("{loader}\0{folder}\0");
    place.get_mut(..texts.len())?.copy_from_slice(texts.as_bytes());
    Some(former)
}

fn segment(content: &[u8], kind: u32) -> Option<Segment> {
    let table = content.get(number_at(content, 32)? as usize..)?;
    let header_bytes = usize::from(u16::from_le_bytes(bytes_at(content, 54)?));
    let count = usize::from(u16::from_le_bytes(bytes_at(content, 56)?));
    let mut headers = (0..count).filter_map(|index| table.get(index * header_bytes..));
    let header = headers.find(|header| header.starts_with(&kind.to_le_bytes()))?;
    let start = number_at(header, 8)? as usize;
    let end = start.saturating_add(number_at(header, 32)? as usize).min(content.len());
    Some(Segment { in_file: start..end, address: number_at(header, 16)? })
}

fn number_at(bytes: &[u8], offset: usize) -> Option<u64> {
    bytes_at(bytes, offset).map(u64::from_le_bytes)
}

fn bytes_at<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}
