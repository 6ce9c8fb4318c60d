//! A row-by-row reader of NumPy's `.npy`: an array of records, or a table of numbers.

use std::io::{ErrorKind, Read};

use anyhow::{Context, Result, bail, ensure};
use cli_support::open::Stream;

use super::number::BinaryNumber;

pub(super) const MAGIC: &[u8] = b"\x93NUMPY";
const HEADER_BYTES_MAX: usize = 1 << 16;

/// The offset and the encoding of a number in a row.
#[derive(Debug, Clone, Copy)]
pub(super) struct Field {
    at: usize,
    size: usize,
    kind: u8,
    is_big_endian: bool,
}

pub(super) struct Array {
    stream: Stream,
    /// The columns of a table have empty names.
    pub(super) fields: Vec<(String, Field)>,
    rows_left: u64,
    row: Vec<u8>,
}

impl Array {
    pub(super) fn open(mut stream: Stream) -> Result<Array> {
        let header = header(&mut stream)?.replace('"', "'").replace(' ', "");
        let (rows_left, fields) = described(&header).context(
            "a NumPy array, but not of hftbacktest's events: name a file that its converters wrote",
        )?;
        ensure!(
            !header.contains("'fortran_order':True"),
            "a NumPy array that is stored by columns: save numpy.ascontiguousarray(data)"
        );
        let row = vec![0; fields.iter().map(|(_, field)| field.size).sum()];
        Ok(Array { stream, fields, rows_left, row })
    }

    pub(super) fn advance(&mut self) -> Result<bool> {
        if self.rows_left == 0 {
            // Read to the end, because that is when an archive verifies its checksum.
            ensure!(
                self.stream.read(&mut [0])? == 0,
                "more rows than the header says: save the array again"
            );
            return Ok(false);
        }
        self.rows_left -= 1;
        fill(&mut self.stream, &mut self.row).map(|()| true)
    }

    /// `None` if the number is not finite.
    pub(super) fn get(&self, field: Field) -> Option<BinaryNumber> {
        let mut bytes = [0; 8];
        let used = bytes.get_mut(..field.size)?;
        used.copy_from_slice(self.row.get(field.at..field.at + field.size)?);
        if field.is_big_endian {
            used.reverse();
        }
        let (bits, unused) = (u64::from_le_bytes(bytes), 64 - 8 * field.size);
        match (field.kind, field.size) {
            (b'f', 8) => BinaryNumber::double(bits),
            (b'f', 4) => BinaryNumber::single(bits),
            (b'u', _) => Some(BinaryNumber::integer(bits.into())),
            (b'i', 1..) => Some(BinaryNumber::integer(((bits << unused) as i64 >> unused).into())),
            _ => None,
        }
    }
}

fn fill(stream: &mut Stream, bytes: &mut [u8]) -> Result<()> {
    match stream.read_exact(bytes) {
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => {
            bail!("the array ends in the middle: download or copy it again")
        }
        read => Ok(read?),
    }
}

fn header(stream: &mut Stream) -> Result<String> {
    let (mut begin, mut length) = ([0; 8], [0; 4]);
    fill(stream, &mut begin)?;
    let [.., version, _] = begin;
    fill(stream, &mut length[..if version == 1 { 2 } else { 4 }])?;
    let length = u32::from_le_bytes(length) as usize;
    ensure!(length <= HEADER_BYTES_MAX, "the array's header is damaged: download or copy it again");
    let mut header = vec![0; length];
    fill(stream, &mut header)?;
    Ok(String::from_utf8_lossy(&header).into_owned())
}

/// Rows and fields of `{'descr':[('ev','<u8'),…],'shape':(9,)}` or `{'descr':'<f8','shape':(9,6)}`.
fn described(header: &str) -> Option<(u64, Vec<(String, Field)>)> {
    let between = |begin: &str, end: char| Some(header.split_once(begin)?.1.split_once(end)?.0);
    let (rows, columns) = between("'shape':(", ')')?.split_once(',')?;
    let kinds: Vec<(&str, &str)> = match between("'descr':[", ']') {
        Some(list) if columns.is_empty() => {
            let pairs = list.split("('").skip(1);
            pairs.map(|pair| pair.split_once("')")?.0.split_once("','")).collect::<Option<_>>()?
        }
        _ => vec![("", between("'descr':'", '\'')?); columns.parse::<u8>().ok()?.into()],
    };
    let (mut fields, mut at) = (Vec::new(), 0);
    for (name, text) in kinds {
        let [order, kind @ (b'f' | b'i' | b'u' | b'b' | b'V'), ..] = *text.as_bytes() else {
            return None;
        };
        let size = text.get(2..)?.parse::<u8>().ok()?.into();
        fields.push((name.to_owned(), Field { at, size, kind, is_big_endian: order == b'>' }));
        at += size;
    }
    Some((rows.parse().ok()?, fields))
}
