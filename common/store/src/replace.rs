//! Atomic and durable replacement of a file. After a power failure it has its old content or all of the new, and the
//! new one if the call has returned.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use platform::writeback::STEP_BYTES;

use crate::error::Error;
use crate::storage::{Storage, StorageFile};

/// A file to replace or create.
pub struct Replacement<'a> {
    path: &'a Path,
    temporary: PathBuf,
    is_public: bool,
}

impl<'a> Replacement<'a> {
    /// Only the owner may read the new file. It is written as `PATH.new`, so it must have one writer at a time.
    pub fn of(path: &'a Path) -> Replacement<'a> {
        Replacement { path, temporary: path.with_added_extension("new"), is_public: false }
    }

    /// Lets other users read the new file.
    #[must_use]
    pub fn public(self) -> Replacement<'a> {
        Replacement { is_public: true, ..self }
    }

    /// Names the temporary file. Numbered files share one, so that the next write removes what a crash has left.
    #[must_use]
    pub fn through(self, name: &str) -> Replacement<'a> {
        Replacement { temporary: self.path.with_file_name(name), ..self }
    }

    pub fn write(&self, storage: &dyn Storage, content: impl AsRef<[u8]>) -> io::Result<()> {
        self.write_with(storage, |file| file.write_all(content.as_ref()))
    }

    /// As [`Replacement::write`], for content that comes in pieces.
    pub fn write_with(
        &self,
        storage: &dyn Storage,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        let replaced = self.replace(storage, 0, |file| write(&mut Appender::new(file)));
        replaced.map(drop).map_err(Error::into_io)
    }

    /// Lets `fill` write a new file of `length` zeros, syncs it, renames it, and syncs its folder.
    pub(crate) fn replace(
        &self,
        storage: &dyn Storage,
        length: u64,
        fill: impl FnOnce(&dyn StorageFile) -> io::Result<()>,
    ) -> Result<Arc<dyn StorageFile>, Error> {
        let new = &self.temporary;
        // A crash may have left it behind, with another mode.
        let _ = storage.unlink(new);
        let created = if self.is_public {
            storage.create_public(new, length)
        } else {
            storage.create(new, length)
        };
        let file = created.map_err(Error::io("create", new))?;
        let finish = || {
            fill(file.as_ref()).map_err(Error::io("write", new))?;
            file.sync_data().map_err(Error::sync(new))?;
            storage.rename(new, self.path).map_err(Error::io("rename", new))
        };
        if let Err(error) = finish() {
            // It only takes space. The first error is the one that matters.
            let _ = storage.unlink(new);
            return Err(error);
        }
        let parent = self.path.parent().filter(|parent| *parent != Path::new(""));
        let directory = parent.unwrap_or(Path::new("."));
        storage.sync_directory(directory).map_err(Error::sync(directory))?;
        Ok(file)
    }
}

/// Writes a file from its start, and no faster than the disk takes it. A sync of the log would wait behind a whole snapshot.
pub(crate) struct Appender<'a> {
    file: &'a dyn StorageFile,
    offset: u64,
}

impl Appender<'_> {
    pub(crate) fn new(file: &dyn StorageFile) -> Appender<'_> {
        Appender { file, offset: 0 }
    }
}

impl Write for Appender<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let step_end = (self.offset + 1).next_multiple_of(STEP_BYTES);
        let bytes = &bytes[..bytes.len().min((step_end - self.offset) as usize)];
        self.file.write_at(bytes, self.offset)?;
        self.offset += bytes.len() as u64;
        if self.offset == step_end {
            self.file.wait_for_writeback(step_end)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use crate::Disk;

    #[test]
    fn a_file_of_several_steps_has_all_its_pieces() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("large");
        let content = Vec::from_iter((0..2 * STEP_BYTES + 9).map(|index| (index % 251) as u8));
        let (head, rest) = content.split_at(7);
        let write = |file: &mut dyn Write| file.write_all(head).and_then(|()| file.write_all(rest));
        Replacement::of(&path).write_with(&Disk, write).unwrap();
        assert!(std::fs::read(path).unwrap() == content);
    }
}
