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

    /// Creates the temporary file, for content that arrives over a long time.
    pub fn begin<'s>(&self, storage: &'s dyn Storage) -> io::Result<UnfinishedFile<'s>> {
        self.create(storage, 0).map_err(Error::into_io)
    }

    /// Removes the temporary file that a crash may have left.
    pub fn remove_unfinished(&self, storage: &dyn Storage) {
        // Usually there is none.
        let _ = storage.unlink(&self.temporary);
    }

    /// Lets `fill` write a new file of `length` zeros, syncs it, renames it, and syncs its folder.
    pub(crate) fn replace(
        &self,
        storage: &dyn Storage,
        length: u64,
        fill: impl FnOnce(&dyn StorageFile) -> io::Result<()>,
    ) -> Result<Arc<dyn StorageFile>, Error> {
        let new = self.create(storage, length)?;
        fill(new.file()).map_err(Error::io("write", &self.temporary))?;
        new.rename_durably()
    }

    fn create<'s>(
        &self,
        storage: &'s dyn Storage,
        length: u64,
    ) -> Result<UnfinishedFile<'s>, Error> {
        // It may have another mode.
        self.remove_unfinished(storage);
        let created = if self.is_public {
            storage.create_public(&self.temporary, length)
        } else {
            storage.create(&self.temporary, length)
        };
        Ok(UnfinishedFile {
            storage,
            file: created.map_err(Error::io("create", &self.temporary))?,
            temporary: self.temporary.clone(),
            path: self.path.to_owned(),
            appended: 0,
            is_renamed: false,
        })
    }
}

/// The temporary file of a [`Replacement`]. It is removed if it is dropped before it is finished.
pub struct UnfinishedFile<'a> {
    storage: &'a dyn Storage,
    file: Arc<dyn StorageFile>,
    temporary: PathBuf,
    path: PathBuf,
    appended: u64,
    is_renamed: bool,
}

impl UnfinishedFile<'_> {
    pub fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        Appender { file: self.file(), offset: self.appended }.write_all(bytes)?;
        self.appended += bytes.len() as u64;
        Ok(())
    }

    /// The number of bytes that were appended.
    pub fn length(&self) -> u64 {
        self.appended
    }

    pub fn file(&self) -> &dyn StorageFile {
        self.file.as_ref()
    }

    /// Syncs the file, gives it its name, and syncs its folder.
    pub fn finish(self) -> io::Result<()> {
        self.rename_durably().map(drop).map_err(Error::into_io)
    }

    fn rename_durably(mut self) -> Result<Arc<dyn StorageFile>, Error> {
        let new = &self.temporary;
        self.file.sync_data().map_err(Error::sync(new))?;
        self.storage.rename(new, &self.path).map_err(Error::io("rename", new))?;
        self.is_renamed = true;
        let parent = self.path.parent().filter(|parent| *parent != Path::new(""));
        let directory = parent.unwrap_or(Path::new("."));
        self.storage.sync_directory(directory).map_err(Error::sync(directory))?;
        Ok(Arc::clone(&self.file))
    }
}

impl Drop for UnfinishedFile<'_> {
    fn drop(&mut self) {
        if !self.is_renamed {
            // It only takes space. The error that has ended the write is the one that matters.
            let _ = self.storage.unlink(&self.temporary);
        }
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
