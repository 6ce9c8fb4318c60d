//! Prints a log as a story that users can pass on: it has stand-ins for the API keys.

use std::io::{self, Write};

use engine::{Engine, RULES_VERSION, RULES_VERSION_OLDEST};
use node::{EventsHash, KeyStandIns};
use protocol::Sequenced;
use story::{Outcome, SlotTracker, StoryRecorder};

/// The stand-ins give other hashes than the log has, so the story needs an engine of its own.
pub(super) struct StoryPrinter {
    stand_ins: KeyStandIns,
    engine: Engine,
    hash: EventsHash,
    recorder: StoryRecorder,
    slots: SlotTracker,
}

impl StoryPrinter {
    pub(super) fn new() -> StoryPrinter {
        StoryPrinter {
            stand_ins: KeyStandIns::default(),
            engine: Engine::new(),
            hash: EventsHash::after(0),
            recorder: StoryRecorder::new(),
            slots: SlotTracker::new(RULES_VERSION_OLDEST..=RULES_VERSION),
        }
    }

    /// Prints the next command of the log with its events.
    pub(super) fn print(&mut self, input: &Sequenced<'_>, out: &mut dyn Write) -> io::Result<()> {
        let command = &self.stand_ins.in_command(input.command);
        let step = self.slots.step(input.stamp, command);
        out.write_all(self.recorder.step_lines(&step).as_bytes())?;
        let input = Sequenced { command, ..*input };
        for event in self.hash.apply_and_decode(&mut self.engine, &input) {
            out.write_all(self.recorder.event_line(&event).as_bytes())?;
        }
        Ok(())
    }

    pub(super) fn outcome(&mut self) -> Outcome {
        let events_hash = self.hash.hash();
        let state_hash = self.engine.state_hash();
        Outcome { sequence: self.engine.last_sequence().0, events_hash, state_hash }
    }
}
