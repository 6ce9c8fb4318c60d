//! The files `DIR/reporters/ID/position`: positions of readers that retention waits for, even while they are
//! not running. Each has its own folder, so that they do not interfere with each other.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::bytes::{Fields, FieldsMut};
use crate::error::Error;
use crate::facts_file::{Facts, FactsFile};
use crate::segment::Identity;
use crate::storage::Storage;

/// The newest format that this build writes and reads.
pub const POSITION_FORMAT: u32 = 1;
/// The file's name in a reporter's folder.
pub const POSITION_NAME: &str = "position";
/// The maximum length of a name in bytes. Longer names are truncated.
pub const REPORTER_NAME_MAX: usize = 200;

/// The positions up to which a reporter has read the logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReporterPosition {
    pub identity: Identity,
    /// Frames that end at or below are not needed.
    pub events_position: u64,
    pub commands_position: u64,
    /// The last command that the reporter has seen, and its stamp.
    pub sequence: u64,
    pub stamp: u64,
    name: [u8; REPORTER_NAME_MAX],
}

impl ReporterPosition {
    /// At the beginning of a log.
    pub fn new(identity: Identity, name: &str) -> ReporterPosition {
        let mut bytes = [0; REPORTER_NAME_MAX];
        let length = name.floor_char_boundary(REPORTER_NAME_MAX);
        bytes[..length].copy_from_slice(&name.as_bytes()[..length]);
        let (events_position, commands_position) = (0, 0);
        ReporterPosition {
            identity,
            events_position,
            commands_position,
            sequence: 0,
            stamp: 0,
            name: bytes,
        }
    }

    /// The reporter's name: the destination that it writes to.
    pub fn name(&self) -> &str {
        let length = self.name.iter().position(|byte| *byte == 0).unwrap_or(self.name.len());
        self.name.get(..length).and_then(|name| str::from_utf8(name).ok()).unwrap_or_default()
    }
}

/// ```text
///   48                56                  64         72      80                280
///   | events position | commands position | sequence | stamp | name, 200 bytes |
/// ```
impl Facts for ReporterPosition {
    const MAGIC: [u8; 8] = *b"OUTCRYRP";
    const FORMAT: u32 = POSITION_FORMAT;
    const NAME: &'static str = POSITION_NAME;

    fn identity(&self) -> Identity {
        self.identity
    }

    fn put(&self, fields: &mut FieldsMut<'_>) {
        fields.u64(self.events_position).u64(self.commands_position);
        fields.u64(self.sequence).u64(self.stamp).put(self.name);
    }

    fn take(identity: Identity, _: u32, fields: &mut Fields<'_>) -> Option<ReporterPosition> {
        Some(ReporterPosition {
            identity,
            events_position: fields.u64()?,
            commands_position: fields.u64()?,
            sequence: fields.u64()?,
            stamp: fields.u64()?,
            name: fields.take()?,
        })
    }
}

/// A reporter's handle to its position file.
pub struct Reporter {
    file: FactsFile<ReporterPosition>,
}

impl Reporter {
    /// Registers under a name, or resumes from the position stored under that name.
    pub fn register(
        storage: &Arc<dyn Storage>,
        directory: &Path,
        identity: Identity,
        name: &str,
    ) -> Result<Reporter, Error> {
        let (storage, own) = (storage.as_ref(), folder(directory, name));
        let file = match FactsFile::<ReporterPosition>::exists(storage, &own) {
            Ok(true) => FactsFile::open(storage, &own, identity)?,
            _ => FactsFile::create(storage, &own, &ReporterPosition::new(identity, name))?,
        };
        Ok(Reporter { file })
    }

    /// Stores the read position. It survives a process crash. A power failure may restore an earlier position,
    /// which only retains more of the log than needed.
    pub fn set_position(
        &mut self,
        (events_position, commands_position): (u64, u64),
        sequence: u64,
        stamp: u64,
    ) -> Result<(), Error> {
        let facts = *self.file.facts();
        self.file.write(&ReporterPosition {
            events_position,
            commands_position,
            sequence,
            stamp,
            ..facts
        })
    }

    pub fn position(&self) -> &ReporterPosition {
        self.file.facts()
    }
}

/// A short name for a folder.
fn folder(directory: &Path, name: &str) -> PathBuf {
    directory.join(format!("{:016x}", protocol::hash::hash_bytes(name.as_bytes(), 0)))
}

/// Returns the positions of all registered reporters, sorted by name.
pub fn reporters(storage: &dyn Storage, directory: &Path) -> Result<Vec<ReporterPosition>, Error> {
    let names = match storage.list(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        names => names.map_err(Error::io("list", directory))?,
    };
    let mut found = Vec::new();
    for own in names.iter().map(|name| directory.join(name)) {
        match FactsFile::peek(storage, &own) {
            Ok(position) => found.push(position),
            // The reporter is being registered, or was just removed.
            Err(error) if error.is_not_found() => {}
            Err(error) => return Err(error),
        }
    }
    found.sort_unstable_by(|one: &ReporterPosition, other| one.name().cmp(other.name()));
    Ok(found)
}

/// Whether [`forget`] has removed this reporter. An error does not count as that.
pub fn is_forgotten(storage: &dyn Storage, directory: &Path, name: &str) -> bool {
    matches!(FactsFile::<ReporterPosition>::exists(storage, &folder(directory, name)), Ok(false))
}

/// Unregisters a reporter, so that retention no longer waits for it. Returns false if the name is unknown.
pub fn forget(storage: &dyn Storage, directory: &Path, name: &str) -> Result<bool, Error> {
    let path = folder(directory, name).join(POSITION_NAME);
    match storage.unlink(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        removed => removed.map(|()| true).map_err(Error::io("remove", &path)),
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use crate::storage::Disk;

    const IDENTITY: Identity = Identity { cluster: 7, node: 1 };

    #[test]
    fn a_reporter_resumes_at_its_position_until_it_is_forgotten() {
        let folder = tempfile::tempdir().unwrap();
        let (storage, directory) = (Disk::shared(), folder.path().join("reporters"));
        assert_eq!(reporters(&Disk, &directory).unwrap(), []);
        let register = |name| Reporter::register(&storage, &directory, IDENTITY, name).unwrap();
        register("one").set_position((500, 40), 9, 1).unwrap();
        register("two");
        assert_eq!(register("one").position().events_position, 500);
        let positions = || {
            let found = reporters(&Disk, &directory).unwrap();
            found.iter().map(|it| (it.name().to_owned(), it.sequence)).collect::<Vec<_>>()
        };
        assert_eq!(positions(), [("one".to_owned(), 9), ("two".to_owned(), 0)]);
        assert!(forget(&Disk, &directory, "two").unwrap());
        assert!(!forget(&Disk, &directory, "two").unwrap());
        assert_eq!(positions(), [("one".to_owned(), 9)]);
        assert_eq!(register("two").position().sequence, 0);
    }

    #[test]
    fn a_long_name_is_truncated_between_characters() {
        let name = "é".repeat(REPORTER_NAME_MAX);
        let position = ReporterPosition::new(IDENTITY, &name);
        assert_eq!(position.name().len(), REPORTER_NAME_MAX);
        assert!(name.starts_with(position.name()));
    }
}
