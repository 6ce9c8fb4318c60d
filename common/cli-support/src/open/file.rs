//! An input file that needs no descriptor between reads, so that thousands can be read side by side.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// This many files stay open. Each further one is opened again for every read.
const KEPT_MAX: usize = 64;
static KEPT: AtomicUsize = AtomicUsize::new(0);

/// A regular file.
pub struct InputFile {
    path: PathBuf,
    kept: Option<Arc<File>>,
    offset: u64,
}

impl InputFile {
    pub fn open(path: &Path) -> io::Result<InputFile> {
        let file = Arc::new(File::open(path)?);
        let is_kept = KEPT.fetch_add(1, Ordering::Relaxed) < KEPT_MAX;
        KEPT.fetch_sub(usize::from(!is_kept), Ordering::Relaxed);
        Ok(InputFile { path: path.to_owned(), kept: is_kept.then_some(file), offset: 0 })
    }

    /// The open file, which the caller should drop soon.
    pub fn handle(&self) -> io::Result<Arc<File>> {
        self.kept.clone().map_or_else(|| File::open(&self.path).map(Arc::new), Ok)
    }
}

impl Read for InputFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.handle()?.read_at(buffer, self.offset)?;
        self.offset += length as u64;
        Ok(length)
    }
}

impl Seek for InputFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let offset = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::Current(distance) => self.offset.checked_add_signed(distance),
            SeekFrom::End(distance) => {
                self.handle()?.metadata()?.len().checked_add_signed(distance)
            }
        };
        self.offset = offset.ok_or(ErrorKind::InvalidInput)?;
        Ok(self.offset)
    }
}

impl Drop for InputFile {
    fn drop(&mut self) {
        KEPT.fetch_sub(usize::from(self.kept.is_some()), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_files_share_a_few_descriptors_and_keep_their_positions() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml");
        let text = std::fs::read_to_string(&path).unwrap();
        let mut files = Vec::from_iter((0..2 * KEPT_MAX).map(|_| InputFile::open(&path).unwrap()));
        assert!(files.iter().filter(|it| it.kept.is_some()).count() <= KEPT_MAX);
        for (rest, file) in files.iter_mut().enumerate() {
            file.seek(SeekFrom::End(-(rest as i64))).unwrap();
        }
        for (rest, file) in files.iter_mut().enumerate() {
            assert_eq!(io::read_to_string(file).unwrap(), text[text.len() - rest..]);
        }
    }
}
