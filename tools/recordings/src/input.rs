//! A file, or a member of a zip archive, that can be read repeatedly.

use std::fmt;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use crate::databento::as_csv;
use anyhow::{Result, anyhow, ensure};
use cli_support::escaped::Escaped;
use cli_support::open::{self, Archive, Stream};

/// The number of leading bytes that are used to detect a file's format.
pub(crate) const HEAD_BYTES: u64 = 1 << 16;
const PACKED: &str = "a Parquet or Feather file inside an archive: unpack it first";

#[derive(Debug, Clone)]
pub(crate) struct Input {
    pub(crate) path: PathBuf,
    /// The index and name of the member in the archive.
    pub(crate) member: Option<(usize, String)>,
}

impl Input {
    /// The decompressed content. Databento's DBN is converted to CSV.
    pub(crate) fn stream(&self) -> Result<Stream> {
        let stream = match self.member {
            Some((at, _)) => Archive::open(&self.path)?.stream(at)?,
            None => open::stream(&self.path)?,
        };
        as_csv(stream, &self.to_string())
    }

    /// The path of a Parquet or Feather file, which is read in any order and so must not be packed.
    pub(crate) fn seekable(&self) -> Result<&Path> {
        ensure!(self.columnar_head().is_some(), PACKED);
        Ok(&self.path)
    }

    /// The first bytes, if the file itself is a Parquet or Feather file.
    fn columnar_head(&self) -> Option<Vec<u8>> {
        let mut head = [0; 6];
        File::open(&self.path).ok()?.read_exact(&mut head).ok()?;
        (head.starts_with(b"PAR1") || head == *b"ARROW1").then(|| head.to_vec())
    }

    pub(crate) fn head(&self) -> Result<Vec<u8>> {
        if let Some(head) = self.columnar_head() {
            return Ok(head);
        }
        let is_parquet = |name: &str| {
            [".parquet", ".parquet.gz", ".parquet.zst"].iter().any(|it| name.ends_with(it))
        };
        let stream = self
            .stream()
            .map_err(|it| if self.names().any(is_parquet) { anyhow!(PACKED) } else { it });
        let mut head = Vec::new();
        match stream?.take(HEAD_BYTES).read_to_end(&mut head) {
            Err(error) if head.is_empty() => Err(error.into()),
            // The reader hits later damage again, and reports it with its position.
            _ => Ok(head),
        }
    }

    /// The member's name and the file's, without folders.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let member = self.member.as_ref().and_then(|(_, name)| name.rsplit('/').next());
        member.into_iter().chain(self.path.file_name().and_then(|name| name.to_str()))
    }
}

impl fmt::Display for Input {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}", Escaped(&self.path.to_string_lossy()))?;
        self.member.as_ref().map_or(Ok(()), |(_, name)| write!(out, " ({})", Escaped(name)))
    }
}
