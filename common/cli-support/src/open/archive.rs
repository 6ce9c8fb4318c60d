//! Zip archives. Each entry is read independently and verified against the archive's checksum.

use std::fs::File;
use std::io::{self, BufReader, ErrorKind, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use flate2::CrcReader;
use flate2::read::DeflateDecoder;
use zip::{CompressionMethod, ZipArchive};

use super::buffer::{BUFFER_LENGTH, Stream};
use super::decode::{LAYERS_MAX, decoded};
use super::file::InputFile;
use super::path::home;

/// A zip archive.
pub struct Archive {
    path: PathBuf,
    zip: ZipArchive<BufReader<File>>,
}

impl Archive {
    /// Whether the file is a zip archive.
    pub fn is_zip(path: &Path) -> bool {
        let mut first = [0; 4];
        let read = File::open(home(path)).and_then(|mut file| file.read_exact(&mut first));
        read.is_ok() && matches!(&first, b"PK\x03\x04" | b"PK\x05\x06")
    }

    /// The error does not include the file's name.
    pub fn open(path: &Path) -> Result<Archive> {
        let path = home(path);
        let file = File::open(&path).context("cannot read")?;
        let zip = ZipArchive::new(BufReader::new(file));
        let zip = zip.context("not a complete zip archive: download or copy it again")?;
        Ok(Archive { path, zip })
    }

    /// The index and name of each file, without the metadata that file managers add.
    pub fn files(&self) -> Vec<(usize, String)> {
        let names = (0..self.zip.len()).filter_map(|at| {
            let name = self.zip.name_for_index(at)?.ok()?;
            Some((at, name.into_owned()))
        });
        let is_added = |name: &str| {
            let last = name.rsplit('/').next().unwrap_or_default();
            last.is_empty() || last.starts_with('.') || name.starts_with("__MACOSX/")
        };
        names.filter(|(_, name)| !is_added(name)).collect()
    }

    /// Opens the only file of an archive.
    pub(super) fn only_file(&mut self) -> Result<Box<dyn Read + Send>> {
        let files = self.files();
        let ends = |end: &str| files.iter().any(|(_, name)| name.ends_with(end));
        match files.as_slice() {
            &[(at, _)] if !ends(".npy") => self.read(at),
            _ if ends(".npy") => {
                bail!("NumPy arrays (.npz), which hftbacktest reads, and `outcry serve --market`")
            }
            _ if ends("xl/workbook.xml") => bail!("an Excel workbook: save its sheet as CSV"),
            [] => bail!("a zip archive with no file in it"),
            [(_, first), ..] => bail!(
                "a zip archive with {} files ({first}, …): unpack it first, and name one of them",
                files.len()
            ),
        }
    }

    /// The text of one of the [`files`](Archive::files).
    pub fn stream(&mut self, at: usize) -> Result<Stream> {
        decoded(self.read(at)?, None, LAYERS_MAX)
    }

    /// Entries are read concurrently, so each gets its own file handle and none is held in memory.
    fn read(&mut self, at: usize) -> Result<Box<dyn Read + Send>> {
        let entry = self.zip.by_index_raw(at)?;
        if entry.encrypted() {
            bail!("encrypted: unpack it first");
        }
        let start = entry.data_start().context("the archive does not say where it begins")?;
        let mut packed = InputFile::open(&self.path)?;
        packed.seek(SeekFrom::Start(start))?;
        let packed = BufReader::with_capacity(BUFFER_LENGTH, packed).take(entry.compressed_size());
        let plain: Box<dyn Read + Send> = match entry.compression() {
            CompressionMethod::Stored => Box::new(packed),
            CompressionMethod::Deflated => Box::new(DeflateDecoder::new(packed)),
            other => bail!("compressed by {other} in the archive: unpack it first"),
        };
        let (crc, length) = (entry.crc32(), entry.size());
        Ok(Box::new(VerifyingReader { inner: CrcReader::new(plain), crc, length }))
    }
}

/// Verifies the length and the checksum at the end of the entry.
struct VerifyingReader {
    inner: CrcReader<Box<dyn Read + Send>>,
    crc: u32,
    length: u64,
}

impl Read for VerifyingReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.inner.read(buffer)?;
        let sum = self.inner.crc();
        // The CRC reader counts the length modulo 2^32.
        let is_intact = sum.sum() == self.crc && sum.amount() == self.length as u32;
        if length == 0 && !buffer.is_empty() && !is_intact {
            return Err(io::Error::new(ErrorKind::InvalidData, "the archive is damaged here"));
        }
        Ok(length)
    }
}
