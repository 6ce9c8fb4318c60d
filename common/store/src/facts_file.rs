//! A small crash-safe metadata file. It has two copies of 512 bytes each, which a disk writes atomically.
//! They are written alternately, so one valid copy always exists.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::bytes::{Fields, FieldsMut, seal, sealed};
use crate::error::Error;
use crate::replace::Replacement;
use crate::segment::Identity;
use crate::storage::{Storage, StorageFile, open_at_least};

/// The length of one copy: a disk sector.
pub const FACTS_LENGTH: usize = 512;

/// Metadata that fits into one sector.
pub trait Facts: Copy + PartialEq {
    const MAGIC: [u8; 8];
    /// The newest format that this build reads and writes.
    const FORMAT: u32;
    /// The file's name in the log folder.
    const NAME: &'static str;

    fn identity(&self) -> Identity;
    /// The format whose fields this value has.
    fn format(&self) -> u32 {
        Self::FORMAT
    }
    /// Writes the fields that follow the generation.
    fn put(&self, fields: &mut FieldsMut<'_>);
    fn take(identity: Identity, format: u32, fields: &mut Fields<'_>) -> Option<Self>;
}

/// The open file.
pub struct FactsFile<F> {
    file: Arc<dyn StorageFile>,
    path: PathBuf,
    facts: F,
    generation: u64,
    stopped: bool,
}

/// Encodes facts as one copy, to send them to another node.
pub fn to_bytes<F: Facts>(facts: &F) -> [u8; FACTS_LENGTH] {
    encode(facts, 0)
}

/// Decodes the output of [`to_bytes`]. Returns `None` if it is damaged or in a newer format.
pub fn from_bytes<F: Facts>(bytes: &[u8; FACTS_LENGTH]) -> Option<F> {
    match decode(bytes) {
        FactsCopy::Good(_, facts) => Some(facts),
        FactsCopy::Newer(_) | FactsCopy::Bad => None,
    }
}

impl<F: Facts> FactsFile<F> {
    /// Makes the file with its first facts, durably. An existing one is an error.
    ///
    /// The file gets its name only when it is complete, so a crash leaves either no file or a valid one.
    pub fn create(
        storage: &dyn Storage,
        directory: &Path,
        facts: &F,
    ) -> Result<FactsFile<F>, Error> {
        let path = directory.join(F::NAME);
        storage.create_directory(directory).map_err(Error::io("create", directory))?;
        if Self::exists(storage, directory)? {
            let source = std::io::ErrorKind::AlreadyExists.into();
            return Err(Error::Io { action: "create", file: path, source });
        }
        let generation = 1;
        let file = Replacement::of(&path).replace(storage, 2 * FACTS_LENGTH as u64, |file| {
            file.write_at(&encode(facts, generation), offset_of(generation))
        })?;
        Ok(FactsFile { file, path, facts: *facts, generation, stopped: false })
    }

    /// Opens the file of the node in `initial`, or makes it with those facts.
    pub fn open_or_create(
        storage: &dyn Storage,
        directory: &Path,
        initial: &F,
    ) -> Result<Self, Error> {
        storage.create_directory(directory).map_err(Error::io("create", directory))?;
        if Self::exists(storage, directory)? {
            return Self::open(storage, directory, initial.identity());
        }
        Self::create(storage, directory, initial)
    }

    /// Whether the folder has the file.
    pub fn exists(storage: &dyn Storage, directory: &Path) -> Result<bool, Error> {
        let names = storage.list(directory).map_err(Error::io("list", directory))?;
        Ok(names.iter().any(|name| name == F::NAME))
    }

    /// Opens this node's file and reads the newest valid copy. Two bad copies are corruption.
    pub fn open(
        storage: &dyn Storage,
        directory: &Path,
        identity: Identity,
    ) -> Result<FactsFile<F>, Error> {
        let (slots, offset) = Self::open_newest(storage, directory, true)?;
        let found = slots.facts.identity();
        if found != identity {
            return Err(identity.foreign(found, &slots.path, offset));
        }
        Ok(slots)
    }

    /// The facts of whichever node the folder belongs to, read only; for tools.
    pub fn peek(storage: &dyn Storage, directory: &Path) -> Result<F, Error> {
        Ok(Self::open_newest(storage, directory, false)?.0.facts)
    }

    fn open_newest(
        storage: &dyn Storage,
        directory: &Path,
        write: bool,
    ) -> Result<(FactsFile<F>, u64), Error> {
        let path = directory.join(F::NAME);
        let (file, _) = open_at_least(storage, &path, write, 2 * FACTS_LENGTH)?;
        let (generation, facts, offset) = newest(file.as_ref(), &path)?;
        Ok((FactsFile { file, path, facts, generation, stopped: false }, offset))
    }

    pub fn facts(&self) -> &F {
        &self.facts
    }

    /// The number of times that facts were stored. The copy with the higher generation is the newer one.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Replaces the older copy and syncs it.
    ///
    /// After an error the node must stop: which facts the disk has is unknown.
    pub fn store(&mut self, facts: &F) -> Result<(), Error> {
        self.replace_older(facts, true)
    }

    /// Replaces the older copy without a sync. It survives a process crash, but not a power failure.
    pub fn write(&mut self, facts: &F) -> Result<(), Error> {
        self.replace_older(facts, false)
    }

    fn replace_older(&mut self, facts: &F, durably: bool) -> Result<(), Error> {
        if self.stopped {
            return Err(Error::Stopped);
        }
        self.stopped = true;
        let generation = self.generation.saturating_add(1);
        let copy = encode(facts, generation);
        self.file.write_at(&copy, offset_of(generation)).map_err(Error::io("write", &self.path))?;
        if durably {
            self.file.sync_data().map_err(Error::sync(&self.path))?;
        }
        self.stopped = false;
        self.generation = generation;
        self.facts = *facts;
        Ok(())
    }
}

fn offset_of(generation: u64) -> u64 {
    (generation % 2) * FACTS_LENGTH as u64
}

/// Encodes one copy. Little endian; the generation decides which copy is newer.
///
/// ```text
///   0               8         12        16                      32       36        40
///   | magic         | format  | 0       | cluster               | node   | 0       |
///   40              48                                                     508     512
///   | generation    | facts …                                    zeros     | crc32c |
/// ```
fn encode<F: Facts>(facts: &F, generation: u64) -> [u8; FACTS_LENGTH] {
    let mut bytes = [0; FACTS_LENGTH];
    let mut fields = FieldsMut::new(&mut bytes);
    fields.put(F::MAGIC).u32(facts.format()).u32(0);
    fields.u128(facts.identity().cluster).u32(facts.identity().node).u32(0);
    fields.u64(generation);
    facts.put(&mut fields);
    seal(&mut bytes);
    bytes
}

enum FactsCopy<F> {
    Good(u64, F),
    Newer(u32),
    Bad,
}

fn decode<F: Facts>(bytes: &[u8; FACTS_LENGTH]) -> FactsCopy<F> {
    let mut fields = Fields::new(bytes);
    if fields.take() != Some(F::MAGIC) || !sealed(bytes) {
        return FactsCopy::Bad;
    }
    match fields.u32() {
        Some(format) if format > F::FORMAT => FactsCopy::Newer(format),
        Some(format) => match decode_fields(format, fields) {
            Some((generation, facts)) => FactsCopy::Good(generation, facts),
            None => FactsCopy::Bad,
        },
        None => FactsCopy::Bad,
    }
}

fn decode_fields<F: Facts>(format: u32, mut fields: Fields<'_>) -> Option<(u64, F)> {
    fields.u32()?;
    let identity = Identity { cluster: fields.u128()?, node: fields.u32()? };
    fields.u32()?;
    let generation = fields.u64()?;
    Some((generation, F::take(identity, format, &mut fields)?))
}

/// Returns the generation, facts and offset of the newest valid copy.
fn newest<F: Facts>(file: &dyn StorageFile, path: &Path) -> Result<(u64, F, u64), Error> {
    let mut best: Option<(u64, F, u64)> = None;
    for offset in [0, FACTS_LENGTH as u64] {
        let mut bytes = [0; FACTS_LENGTH];
        file.read_at(&mut bytes, offset).map_err(Error::io("read", path))?;
        match decode(&bytes) {
            FactsCopy::Good(generation, facts) => {
                if best.is_none_or(|(newest, ..)| generation > newest) {
                    best = Some((generation, facts, offset));
                }
            }
            FactsCopy::Newer(found) => {
                let (file, supported) = (path.to_owned(), F::FORMAT);
                return Err(Error::NewerFormat { file, offset: offset + 8, found, supported });
            }
            FactsCopy::Bad => {}
        }
    }
    best.ok_or_else(|| Error::corrupt(path, 0, "neither of its two copies is intact"))
}
