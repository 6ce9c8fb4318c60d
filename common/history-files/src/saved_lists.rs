//! Saved views with lists of rows.
//!
//! ```text
//!   0     4               12
//!   | 4   | length (u64)  | lists | the views' records, as in format 2
//! ```
//! Little endian. The lists come in an order that their owner defines. Each is three numbers (u64): its first block,
//! its first row, and the row after its last. Each of its blocks follows: the number of its file (u64), its offset
//! there and its CRC-32C (u32 each); or 0 (u64) and its bytes; or `u64::MAX` and the CRC-32C of a block that is lost. A
//! list that never had a row is a single `u64::MAX`. Format 3 has no checksums and no lost blocks.

use protocol::saved::LoadError;
use store::Fields;

use crate::blocks::{Block, Blocks, StoredBlock};
use crate::saved_files::SavedFiles;

const FORMAT: u32 = 4;
const FORMAT_WITHOUT_CHECKSUMS: u32 = 3;
const HEADER_BYTES: usize = 12;
const UNUSED_LIST: u64 = u64::MAX;
/// In place of a file's number.
const INLINE: u64 = 0;
const LOST: u64 = u64::MAX;
/// No log has this many events, and sums of such numbers cannot overflow.
const ROWS_MAX: u64 = 1 << 60;

/// Lists as they were at one moment. Another thread can save them while the originals grow.
pub struct FrozenLists(Vec<Blocks>);

impl FrozenLists {
    pub fn of(lists: Vec<&mut Blocks>) -> FrozenLists {
        FrozenLists(lists.into_iter().map(Blocks::freeze).collect())
    }

    /// As [`save_lists`].
    pub fn save(mut self, records: Vec<u8>) -> Vec<u8> {
        save_lists(&mut Vec::from_iter(&mut self.0), records)
    }
}

/// Returns the places of the lists' blocks, followed by the other records of the views.
pub fn save_lists(lists: &mut [&mut Blocks], mut records: Vec<u8>) -> Vec<u8> {
    let mut out = FORMAT.to_le_bytes().to_vec();
    out.resize(HEADER_BYTES, 0);
    for list in lists {
        save_list(list, &mut out);
    }
    let length = (out.len() - HEADER_BYTES) as u64;
    out[4..HEADER_BYTES].copy_from_slice(&length.to_le_bytes());
    records.splice(..0, out);
    records
}

fn save_list(list: &mut Blocks, out: &mut Vec<u8>) {
    if list.end == 0 {
        return out.extend(UNUSED_LIST.to_le_bytes());
    }
    list.drop_evicted();
    for number in [list.first_block, list.start(), list.end] {
        out.extend(number.to_le_bytes());
    }
    for block in list.iter() {
        match block {
            Block::Heap(_) | Block::Frozen(_) => {
                out.extend(INLINE.to_le_bytes());
                out.extend_from_slice(block.heap_bytes());
            }
            Block::Stored(StoredBlock { file, offset, checksum, .. }) => {
                out.extend(file.number.to_le_bytes());
                out.extend(offset.to_le_bytes());
                out.extend(checksum.to_le_bytes());
            }
            Block::Lost { checksum } => {
                out.extend(LOST.to_le_bytes());
                out.extend(checksum.to_le_bytes());
            }
        }
    }
}

/// The two parts of what [`save_lists`] wrote.
pub struct SavedLists<'a> {
    /// `None` in format 2, whose rows are among the records.
    lists: Option<&'a [u8]>,
    has_checksums: bool,
    pub records: &'a [u8],
}

impl<'a> SavedLists<'a> {
    pub fn parse(bytes: &'a [u8]) -> Result<SavedLists<'a>, LoadError> {
        let mut fields = Fields::new(bytes);
        let format = fields.u32();
        let has_checksums = format == Some(FORMAT);
        if !has_checksums && format != Some(FORMAT_WITHOUT_CHECKSUMS) {
            return Ok(SavedLists { lists: None, has_checksums, records: bytes });
        }
        let lists = fields.u64().and_then(|length| fields.bytes(length as usize));
        Ok(SavedLists {
            lists: Some(lists.ok_or(LoadError::Incomplete)?),
            has_checksums,
            records: fields.rest(),
        })
    }

    /// Fills the lists, which keep their limits. If a file is not among `files`, a list loses the rows in it and all
    /// older ones. A damaged block costs only its own rows.
    pub fn load(&self, lists: Vec<&mut Blocks>, files: &SavedFiles) -> Result<(), LoadError> {
        let Some(mut fields) = self.lists.map(Fields::new) else { return Ok(()) };
        for list in lists {
            load_list(list, &mut fields, files, self.has_checksums).ok_or(LoadError::Incomplete)?;
        }
        if fields.rest().is_empty() { Ok(()) } else { Err(LoadError::Incomplete) }
    }
}

fn load_list(
    list: &mut Blocks,
    fields: &mut Fields<'_>,
    files: &SavedFiles,
    has_checksums: bool,
) -> Option<()> {
    *list = Blocks::new(list.row_bytes, list.rows_max as usize);
    let first_block = fields.u64()?;
    if first_block == UNUSED_LIST {
        return Some(());
    }
    let start = fields.u64()?;
    let end = fields.u64()?;
    let per_block = list.rows_per_block();
    if first_block > start / per_block || start > end || end > ROWS_MAX {
        return None;
    }
    list.first_block = first_block;
    list.evicted_below = start;
    list.end = end;
    let start = list.start();
    for number in first_block..=end / per_block {
        let rows = per_block.min(end - number * per_block);
        let block = take_block(fields, rows as usize * list.row_bytes, files, has_checksums)?;
        // Before all other rows, a lost block leaves no hole.
        match block.filter(|block| !matches!(block, Block::Lost { .. }) || !list.full.is_empty()) {
            Some(block) if rows == per_block => list.full.push_back(block),
            Some(block) => list.tail = block,
            None => {
                list.full.clear();
                list.first_block = number + 1;
            }
        }
    }
    let first_intact = list.first_block * per_block;
    list.lost = first_intact.min(end).saturating_sub(start);
    list.evicted_below = start.max(first_intact);
    // If the last block is lost, the next row must begin a new one.
    list.end = end.max(first_intact);
    list.drop_evicted();
    Some(())
}

/// The inner result is `None` if the block's file is lost.
fn take_block(
    fields: &mut Fields<'_>,
    length: usize,
    files: &SavedFiles,
    has_checksum: bool,
) -> Option<Option<Block>> {
    let number = match fields.u64()? {
        INLINE => return Some(Some(Block::Heap(fields.bytes(length)?.to_vec()))),
        LOST => return Some(Some(Block::Lost { checksum: fields.u32()? })),
        number => number,
    };
    let offset = fields.u32()?;
    let checksum = if has_checksum { Some(fields.u32()?) } else { None };
    let length = length as u32;
    let Some(file) = files.with_bytes(number, u64::from(offset) + u64::from(length)) else {
        return Some(None);
    };
    let is_intact = !file.state().has_failed;
    Some(match checksum {
        None if !is_intact => None,
        None => {
            let checksum = crc32c::crc32c(file.bytes(offset, length));
            Some(Block::Stored(StoredBlock::new(file, offset, length, checksum)))
        }
        Some(checksum) if is_intact || file.check(offset, length, checksum) => {
            Some(Block::Stored(StoredBlock::new(file, offset, length, checksum)))
        }
        Some(checksum) => Some(Block::Lost { checksum }),
    })
}
