//! Snapshot files: an opaque payload and the log position at which it was taken. A snapshot appears under its
//! name only when it is complete.
#![allow(unsafe_code)]

use std::io::{self, Write};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::bytes::{Fields, FieldsMut, seal, sealed};
use crate::error::Error;
use crate::map::Map;
use crate::replace::{Appender, Replacement};
use crate::segment::{Identity, Tail};
use crate::storage::{Storage, StorageFile};

/// Bytes before the payload.
pub const SNAPSHOT_HEADER_LENGTH: usize = 512;
/// The format that this build writes, and the newest that it reads.
pub const SNAPSHOT_FORMAT: u32 = 1;

const MAGIC: [u8; 8] = *b"OUTCRYSN";
const NEW_NAME: &str = "snapshot.new";
const WRONG_PAYLOAD_CHECKSUM: &str = "the checksum of the payload is wrong";
/// The chunk size for reading: small enough to stay in the CPU cache until it is checksummed.
const PIECE_BYTES: usize = 192 << 10;

/// The metadata of a snapshot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SnapshotFacts {
    pub identity: Identity,
    pub schema: u64,
    /// The rules in force after it.
    pub rules_version: u32,
    /// The last command in it.
    pub sequence: u64,
    /// The frame of the command log that ends with that command, and its term.
    pub index: u64,
    pub term: u64,
    /// The positions at which the logs continue.
    pub commands_position: u64,
    pub events_position: u64,
    pub events_hash: u64,
    pub state_hash: u64,
    /// The stamp of the last command.
    pub stamp: u64,
}

impl SnapshotFacts {
    /// The tail from which the command log continues.
    pub fn commands_tail(&self) -> Tail {
        Tail {
            position: self.commands_position,
            index: self.index,
            sequence: self.sequence,
            term: self.term,
            stamp: self.stamp,
            ..Tail::default()
        }
    }

    /// The tail from which the event log continues.
    pub fn events_tail(&self) -> Tail {
        Tail {
            position: self.events_position,
            sequence: self.sequence,
            hash: self.events_hash,
            stamp: self.stamp,
            ..Tail::default()
        }
    }
}

/// The verified payload of a snapshot. It is mapped, not copied, because a finished snapshot never changes.
#[derive(Clone, Debug)]
pub struct Payload {
    map: Map,
    offset: usize,
    length: usize,
}

impl Deref for Payload {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: `read_payload` has checked the length. A snapshot is replaced by a rename, never in place.
        unsafe { self.map.bytes(self.offset, self.length) }.unwrap_or_default()
    }
}

/// The snapshots of a node, in a folder of their own.
#[derive(Clone)]
pub struct Snapshots {
    storage: Arc<dyn Storage>,
    directory: PathBuf,
    identity: Identity,
}

impl Snapshots {
    /// Makes the folder, if missing.
    pub fn open(
        storage: Arc<dyn Storage>,
        directory: &Path,
        identity: Identity,
    ) -> Result<Snapshots, Error> {
        storage.create_directory(directory).map_err(Error::io("create", directory))?;
        Ok(Snapshots { storage, directory: directory.to_owned(), identity })
    }

    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The file of one snapshot.
    pub fn path(&self, sequence: u64) -> PathBuf {
        self.directory.join(format!("snapshot-{sequence:020}"))
    }

    /// Returns the sequences of all snapshots, lowest first, without verifying them.
    pub fn list(&self) -> Result<Vec<u64>, Error> {
        let listed = self.storage.list(&self.directory);
        let names = listed.map_err(Error::io("list", &self.directory))?;
        let mut sequences: Vec<u64> = names.iter().filter_map(|name| sequence_of(name)).collect();
        sequences.sort_unstable();
        Ok(sequences)
    }

    /// Stores a snapshot durably, in place of one of the same sequence.
    ///
    /// A failure leaves the others as they were; after a failed sync the node must stop.
    pub fn write(&self, facts: &SnapshotFacts, payload: &[u8]) -> Result<(), Error> {
        self.write_parts(facts, &[payload])
    }

    /// As [`Snapshots::write`], for a payload in several buffers. Joining them would take as much memory again.
    pub fn write_parts(&self, facts: &SnapshotFacts, parts: &[&[u8]]) -> Result<(), Error> {
        let header = encode(facts, parts);
        let length = (header.len() as u64).saturating_add(length_of(parts));
        let path = self.path(facts.sequence);
        Replacement::of(&path).through(NEW_NAME).replace(
            self.storage.as_ref(),
            length,
            |file| {
                let mut file = Appender::new(file);
                file.write_all(&header)?;
                parts.iter().try_for_each(|part| file.write_all(part))
            },
        )?;
        Ok(())
    }

    /// Reads a snapshot's metadata without verifying its payload.
    pub fn facts(&self, sequence: u64) -> Result<SnapshotFacts, Error> {
        let (path, mut header) = (self.path(sequence), [0; SNAPSHOT_HEADER_LENGTH]);
        let read = self.storage.open(&path, false).and_then(|file| file.read_at(&mut header, 0));
        read.map_err(Error::io("read", &path))?;
        Ok(decode(&header, &path)?.0)
    }

    /// Reads one snapshot and checks all of it.
    pub fn read(&self, sequence: u64) -> Result<(SnapshotFacts, Payload), Error> {
        let path = self.path(sequence);
        let file = self.storage.open(&path, false).map_err(Error::io("open", &path))?;
        let (facts, length, checksum) = read_header(file.as_ref(), 0, &path)?;
        self.check(&facts, sequence, &path)?;
        let offset = SNAPSHOT_HEADER_LENGTH as u64;
        Ok((facts, read_payload(file.as_ref(), offset, length, checksum, &path)?))
    }

    /// Returns the newest intact snapshot at or below `sequence` that `wanted` accepts, and the damaged ones
    /// that were skipped.
    pub fn newest_good(
        &self,
        sequence: u64,
        wanted: impl Fn(&SnapshotFacts) -> bool,
    ) -> Result<NewestSnapshot, Error> {
        let mut skipped = Vec::new();
        for candidate in self.list()?.into_iter().rev().filter(|&found| found <= sequence) {
            match self.read(candidate) {
                Ok((facts, payload)) if wanted(&facts) => {
                    return Ok(NewestSnapshot { good: Some((facts, payload)), skipped });
                }
                Ok(_) => {}
                Err(error @ (Error::Corrupt { .. } | Error::Truncated { .. })) => {
                    skipped.push((candidate, error));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(NewestSnapshot { good: None, skipped })
    }

    /// Removes all but the `count` newest snapshots and returns the number removed. Always keeps at least one.
    pub fn keep(&self, count: usize) -> Result<u64, Error> {
        let mut surplus = self.list()?;
        surplus.truncate(surplus.len().saturating_sub(count.max(1)));
        self.remove(&surplus).map(|()| surplus.len() as u64)
    }

    pub fn remove(&self, sequences: &[u64]) -> Result<(), Error> {
        for &sequence in sequences {
            let path = self.path(sequence);
            self.storage.unlink(&path).map_err(Error::io("remove", &path))?;
        }
        if !sequences.is_empty() {
            let synced = self.storage.sync_directory(&self.directory);
            synced.map_err(Error::sync(&self.directory))?;
        }
        Ok(())
    }

    fn check(&self, facts: &SnapshotFacts, sequence: u64, path: &Path) -> Result<(), Error> {
        let (ours, found) = (self.identity, facts.identity);
        // A snapshot of another node of the cluster is as good as our own.
        if found.cluster != ours.cluster {
            return Err(ours.foreign(found, path, 16));
        }
        if facts.sequence != sequence {
            let what = "the name of the file is not the sequence in its header";
            return Err(Error::corrupt(path, 56, what));
        }
        Ok(())
    }
}

/// Reads and checks a snapshot that begins at this offset of a longer file. `path` is only used in errors.
pub fn read_within(
    file: &dyn StorageFile,
    offset: u64,
    path: &Path,
) -> Result<(SnapshotFacts, Payload), Error> {
    let (facts, length, checksum) = read_header(file, offset, path)?;
    let offset = offset + SNAPSHOT_HEADER_LENGTH as u64;
    Ok((facts, read_payload(file, offset, length, checksum, path)?))
}

/// As [`decode`].
fn read_header(
    file: &dyn StorageFile,
    offset: u64,
    path: &Path,
) -> Result<(SnapshotFacts, u64, u32), Error> {
    check_length(file, offset.saturating_add(SNAPSHOT_HEADER_LENGTH as u64), path)?;
    let mut header = [0; SNAPSHOT_HEADER_LENGTH];
    file.read_at(&mut header, offset).map_err(Error::io("read", path))?;
    decode(&header, path)
}

fn read_payload(
    file: &dyn StorageFile,
    offset: u64,
    length: u64,
    checksum: u32,
    path: &Path,
) -> Result<Payload, Error> {
    let end = offset.saturating_add(length);
    check_length(file, end, path)?;
    if usize::try_from(end).is_err() {
        return Err(Error::Options { what: "a snapshot is larger than this machine's memory" });
    }
    let length = length as usize;
    if payload_checksum(file, offset, length).map_err(Error::io("read", path))? != checksum {
        return Err(Error::corrupt(path, offset, WRONG_PAYLOAD_CHECKSUM));
    }
    let map = file.map().map_err(Error::io("map", path))?;
    Ok(Payload { map, offset: offset as usize, length })
}

fn check_length(file: &dyn StorageFile, expected: u64, path: &Path) -> Result<(), Error> {
    let length = file.length().map_err(Error::io("look at", path))?;
    if length < expected {
        return Err(Error::Truncated { file: path.to_owned(), length, expected });
    }
    Ok(())
}

/// Reads the file instead of its map, because a disk failure in a map raises a signal instead of an error.
fn payload_checksum(file: &dyn StorageFile, offset: u64, length: usize) -> io::Result<u32> {
    let mut piece = vec![0; length.min(PIECE_BYTES)];
    let mut sum = 0;
    for at in (0..length).step_by(PIECE_BYTES) {
        piece.truncate(length - at);
        file.read_at(&mut piece, offset + at as u64)?;
        sum = crc32c::crc32c_append(sum, &piece);
    }
    Ok(sum)
}

/// The bytes that precede this payload in its file.
pub fn header(facts: &SnapshotFacts, payload: &[u8]) -> [u8; SNAPSHOT_HEADER_LENGTH] {
    encode(facts, &[payload])
}

/// Decodes the bytes of a snapshot file. `path` is only used in errors.
pub fn from_bytes<'a>(bytes: &'a [u8], path: &Path) -> Result<(SnapshotFacts, &'a [u8]), Error> {
    let cut = |expected| {
        let (file, length) = (path.to_owned(), bytes.len() as u64);
        Error::Truncated { file, length, expected }
    };
    let header_length = SNAPSHOT_HEADER_LENGTH as u64;
    let (header, rest) = bytes.split_first_chunk().ok_or_else(|| cut(header_length))?;
    let (facts, length, sum) = decode(header, path)?;
    let payload = usize::try_from(length).ok().and_then(|length| rest.get(..length));
    let payload = payload.ok_or_else(|| cut(header_length.saturating_add(length)))?;
    if crc32c::crc32c(payload) != sum {
        return Err(Error::corrupt(path, header_length, WRONG_PAYLOAD_CHECKSUM));
    }
    Ok((facts, payload))
}

/// What [`Snapshots::newest_good`] found.
#[derive(Debug)]
pub struct NewestSnapshot {
    pub good: Option<(SnapshotFacts, Payload)>,
    /// Newer ones that are damaged, and how.
    pub skipped: Vec<(u64, Error)>,
}

/// Parses the sequence from a snapshot's file name. Returns `None` for other names.
pub fn sequence_of(file_name: &str) -> Option<u64> {
    let digits = file_name.strip_prefix("snapshot-")?;
    let plain = digits.len() == 20 && digits.bytes().all(|byte| byte.is_ascii_digit());
    if plain { digits.parse().ok() } else { None }
}

fn length_of(parts: &[&[u8]]) -> u64 {
    parts.iter().map(|part| part.len() as u64).sum()
}

/// Encodes the header of a snapshot file. Little endian; unlabelled bytes are zero.
///
/// ```text
///   0               8         12       16                       32       36       40
///   | "OUTCRYSN"    | format  | rules  | cluster                | node   | 0      |
///   40              48                 56                       64                72
///   | schema hash   | payload length   | sequence               | index           |
///   72              80                 88                       96                104
///   | term          | commands position| events position        | events hash     |
///   104             112                120            124                508      512
///   | state hash    | stamp            | payload crc32c | zeros             | crc32c |
///   512 …
///   | payload
/// ```
fn encode(facts: &SnapshotFacts, parts: &[&[u8]]) -> [u8; SNAPSHOT_HEADER_LENGTH] {
    let mut bytes = [0; SNAPSHOT_HEADER_LENGTH];
    FieldsMut::new(&mut bytes)
        .put(MAGIC)
        .u32(SNAPSHOT_FORMAT)
        .u32(facts.rules_version)
        .u128(facts.identity.cluster)
        .u32(facts.identity.node)
        .u32(0)
        .u64(facts.schema)
        .u64(length_of(parts))
        .u64(facts.sequence)
        .u64(facts.index)
        .u64(facts.term)
        .u64(facts.commands_position)
        .u64(facts.events_position)
        .u64(facts.events_hash)
        .u64(facts.state_hash)
        .u64(facts.stamp)
        .u32(parts.iter().fold(0, |sum, part| crc32c::crc32c_append(sum, part)));
    seal(&mut bytes);
    bytes
}

/// The facts, the payload's length and its checksum.
fn decode(
    bytes: &[u8; SNAPSHOT_HEADER_LENGTH],
    path: &Path,
) -> Result<(SnapshotFacts, u64, u32), Error> {
    let mut fields = Fields::new(bytes);
    if fields.take() != Some(MAGIC) {
        return Err(Error::corrupt(path, 0, "this is not a snapshot"));
    }
    if !sealed(bytes) {
        return Err(Error::corrupt(path, 0, "the checksum of the snapshot's header is wrong"));
    }
    match fields.u32() {
        Some(SNAPSHOT_FORMAT) => {}
        found => {
            let (file, found) = (path.to_owned(), found.unwrap_or(0));
            return Err(Error::NewerFormat { file, offset: 8, found, supported: SNAPSHOT_FORMAT });
        }
    }
    let short = || Error::corrupt(path, 0, "the header is incomplete");
    decode_fields(fields).ok_or_else(short)
}

fn decode_fields(mut fields: Fields<'_>) -> Option<(SnapshotFacts, u64, u32)> {
    let rules_version = fields.u32()?;
    let identity = Identity { cluster: fields.u128()?, node: fields.u32()? };
    fields.u32()?;
    let (schema, payload_length) = (fields.u64()?, fields.u64()?);
    let facts = SnapshotFacts {
        identity,
        schema,
        rules_version,
        sequence: fields.u64()?,
        index: fields.u64()?,
        term: fields.u64()?,
        commands_position: fields.u64()?,
        events_position: fields.u64()?,
        events_hash: fields.u64()?,
        state_hash: fields.u64()?,
        stamp: fields.u64()?,
    };
    Some((facts, payload_length, fields.u32()?))
}
