//! A second engine that follows a running node. It answers questions about orders and positions without delaying the
//! live engine.

use std::path::Path;

use anyhow::Result;
use engine::Engine;
use store::segment::LogKind;
use store::{CursorKind, CursorsReader, ReadFrom, Reader};

use crate::offline::Folder;
use crate::pipeline::frames::apply_each;
use crate::pipeline::hashing::EventsHash;
use crate::pipeline::skips::Skips;

pub struct EngineCopy {
    engine: Engine,
    cursors: CursorsReader,
    commands: Reader,
    /// Reads ahead of `commands`, because the decision to skip a command comes after it.
    decisions: Reader,
    skips: Skips,
}

impl EngineCopy {
    /// Starts from the newest snapshot of the node that runs in `data`, and has these cursors.
    pub fn load(data: &Path, cursors: &CursorsReader) -> Result<EngineCopy> {
        let folder = Folder::open(data)?;
        let engine = folder.at(cursors.load(CursorKind::Applied).sequence)?;
        let next = ReadFrom::Sequence(engine.last_sequence().0 + 1);
        let committed = cursors.position(CursorKind::Committed);
        Ok(EngineCopy {
            engine,
            cursors: cursors.clone(),
            commands: folder.reader(LogKind::Commands, next, committed)?,
            decisions: folder.reader(LogKind::Commands, next, committed)?,
            skips: Skips::default(),
        })
    }

    /// Executes what the live engine has executed by now.
    pub fn catch_up(&mut self) -> Result<()> {
        let applied = self.cursors.position(CursorKind::Applied);
        self.skips.scan(&mut self.decisions, self.cursors.position(CursorKind::Committed))?;
        let mut events = EventsHash::after(0);
        while let Some(frame) = self.commands.next(applied)? {
            apply_each(&mut self.engine, &frame, &self.skips, |engine, input| {
                if input.sequence > engine.last_sequence() {
                    events.apply(engine, input);
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    pub fn engine(&self) -> &Engine {
        &self.engine
    }
}
