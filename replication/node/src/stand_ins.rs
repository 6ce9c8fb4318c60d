//! Stand-ins for API keys, in the logs and stories that users pass on. A key is a secret, because it alone gets a listen key.
//!
//! The engine only compares keys, so it does the same with their stand-ins. Its hashes cover the keys, so they change.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, ensure};
use bus::DataDir;
use engine::{Engine, EventBuffer};
use protocol::command::{AddKey, RemoveKey};
use protocol::event::KeyAdded;
use protocol::record::encode;
use protocol::{ApiKey, Command, Records, RollingHash, Sequenced};
use store::reader::ReadFrom;
use store::segment::LogKind;
use store::{Disk, Durable, DurableFacts, FrameMeta, SnapshotFacts, Snapshots, Tail};

use crate::copy::{append, create_log_for};
use crate::offline::{Commands, Folder, ReplayStart};
use crate::pipeline::frames::commands_in;
use crate::pipeline::panics;
use crate::snapshot::files::state;

/// The stand-in of each key so far. They are numbered, so they reveal nothing of the key.
#[derive(Default)]
pub struct KeyStandIns(BTreeMap<ApiKey, ApiKey>);

impl KeyStandIns {
    /// The keys that were replaced.
    pub fn keys(&self) -> impl Iterator<Item = &ApiKey> {
        self.0.keys()
    }

    pub fn in_command(&mut self, command: &Command) -> Command {
        let mut command = command.clone();
        match &mut command {
            Command::AddKey(add) => self.replace(&mut add.key),
            Command::RemoveKey(remove) => self.replace(&mut remove.key),
            _ => {}
        }
        command
    }

    /// For the records of a command frame or a snapshot. Their length stays the same.
    fn in_records(&mut self, records: &[u8]) -> Result<Vec<u8>> {
        let mut replaced = Vec::with_capacity(records.len());
        for view in Records::new(records) {
            let view = view?;
            if view.is::<AddKey>() || view.is::<RemoveKey>() {
                self.in_command(&Command::decode(&view)?).encode(&mut replaced);
            } else if view.is::<KeyAdded>() {
                let mut added: KeyAdded = view.decode()?;
                self.replace(&mut added.key);
                encode(&added, &mut replaced);
            } else {
                replaced.extend_from_slice(view.bytes);
            }
        }
        Ok(replaced)
    }

    fn replace(&mut self, key: &mut ApiKey) {
        // The engine rejects an empty key, and must reject its stand-in too.
        if key.is_empty() {
            return;
        }
        let number = self.0.len() + 1;
        *key = *self.0.entry(*key).or_insert_with(|| {
            ApiKey::new(&format!("stand-in-{number}")).expect("a number has at most 20 digits")
        });
    }
}

/// Creates a data folder with the logs of `data` and the snapshot that they continue, with stand-ins for all keys. `data`
/// is a copy on which no node runs, and whose replay gives its events.
pub fn copy_with_stand_ins(data: &Path, into: &Path) -> Result<KeyStandIns> {
    let from = Folder::open(data)?;
    let identity = from.node.identity;
    let data_dir = DataDir::of(into, &from.node);
    from.node.write(&Disk, into)?;
    let mut stand_ins = KeyStandIns::default();

    let ReplayStart { mut engine, facts } = from.beginning()?;
    if facts.sequence > 0 {
        engine = Engine::load(&stand_ins.in_records(&state(&engine))?)?;
        let facts = SnapshotFacts {
            schema: engine.state_schema(),
            state_hash: engine.state_hash(),
            ..facts
        };
        let snapshots = Snapshots::open(Disk::shared(), &data_dir.snapshots, identity)?;
        snapshots.write(&facts, &state(&engine))?;
    }
    let commands = copy_commands(&from, &facts, &mut stand_ins, &data_dir.log)?;
    let events = write_events(&from, ReplayStart { engine, facts }, &mut stand_ins, &data_dir.log)?;
    Durable::create(&Disk, &data_dir.durable, &DurableFacts::at(identity, &commands, &events))?;
    panics::copy(data, into)?;
    Ok(stand_ins)
}

/// Returns the end of the new log.
fn copy_commands(
    from: &Folder,
    start: &SnapshotFacts,
    stand_ins: &mut KeyStandIns,
    into: &Path,
) -> Result<Tail> {
    let kind = LogKind::Commands;
    let end = from.commands_end()?;
    let mut writer =
        create_log_for(from, kind, (start.commands_tail(), end), into, from.node.identity)?;
    let mut reader = from.reader(kind, ReadFrom::Position(start.commands_position), end)?;
    while let Some(frame) = reader.next(end)? {
        if commands_in(&frame).is_empty() {
            append(&mut writer, &frame.header.meta(), frame.payload)?;
        } else {
            append(&mut writer, &frame.header.meta(), &stand_ins.in_records(frame.payload)?)?;
        }
    }
    writer.write()?;
    writer.sync()?;
    Ok(*writer.tail())
}

/// Executes the commands again, and writes their events in frames of the original lengths. Returns the end of the new log.
fn write_events(
    from: &Folder,
    ReplayStart { mut engine, facts }: ReplayStart,
    stand_ins: &mut KeyStandIns,
    into: &Path,
) -> Result<Tail> {
    let kind = LogKind::Events;
    let end = from.end(kind)?;
    let mut writer =
        create_log_for(from, kind, (facts.events_tail(), end), into, from.node.identity)?;
    let mut originals = from.reader(kind, ReadFrom::Position(facts.events_position), end)?;
    let mut commands = Commands::of(from, facts.commands_position)?;
    let mut hash = RollingHash(facts.events_hash);
    let mut events = EventBuffer::default();
    let mut unwritten = Vec::new();
    while let Some(original) = originals.next(end)? {
        let length = original.payload.len();
        while unwritten.len() < length {
            let has_frame = commands.next_frame(|input| {
                let command = &stand_ins.in_command(input.command);
                engine.apply(&Sequenced { command, ..*input }, &mut events);
                Ok(())
            })?;
            ensure!(has_frame, "the command log ends before the event log");
            unwritten.extend_from_slice(events.bytes());
            events.clear();
        }
        let payload = Vec::from_iter(unwritten.drain(..length));
        hash.add(&payload);
        append(&mut writer, &FrameMeta { hash: hash.0, ..original.header.meta() }, &payload)?;
    }
    writer.write()?;
    writer.sync()?;
    Ok(*writer.tail())
}
