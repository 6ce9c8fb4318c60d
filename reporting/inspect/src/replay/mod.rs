//! `outcry replay`: prints the command log as readable lines or as a story that can be run again, followed by
//! the resulting hashes.

mod batches;
mod marks;

use std::io::Write;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::mpsc::sync_channel;
use std::thread;

use anyhow::Result;
use engine::lookahead::{Lookahead, prefetch_item};
use engine::{Engine, RULES_VERSION, RULES_VERSION_OLDEST};
use protocol::{Event, Sequenced};
use store::segment::LogKind;

use cli_support::progress::Progress;
use node::EventsHash;
use node::offline::{Folder, ReplayStart};
pub use story::Outcome;
use story::{SlotTracker, Story, StoryRecorder};

use batches::Batches;
use marks::{MARKS_AHEAD_MAX, Mark, Marks};

/// Another core has written the commands, so each is prefetched this many commands before it is applied, and
/// before [`Lookahead`] reads it.
const PREFETCH_DISTANCE: usize = 48;

/// Prints the log while it is replayed.
enum Printer {
    /// Short numbered lines for people to read.
    Lines(Story),
    Story(StoryRecorder, SlotTracker),
}

impl Printer {
    /// Applies a command to the engine, and prints it with its events.
    fn apply(
        &mut self,
        engine: &mut Engine,
        input: &Sequenced<'_>,
        hash: &mut EventsHash,
        out: &mut dyn Write,
    ) -> Result<()> {
        out.write_all(self.format_command(input).as_bytes())?;
        let events = hash.apply_and_decode(engine, input);
        for event in &events {
            out.write_all(self.format_event(event).as_bytes())?;
        }
        Ok(())
    }

    /// Formats a command.
    fn format_command(&mut self, input: &Sequenced<'_>) -> String {
        match self {
            Printer::Lines(story) => {
                let line = story.command_line(input.command);
                format!("{} {}\n", input.sequence, line.trim_end())
            }
            Printer::Story(scribe, slots) => {
                scribe.step_lines(&slots.step(input.stamp, input.command))
            }
        }
    }

    /// Formats an event. The events that only delimit a command produce no text.
    fn format_event(&mut self, event: &Event) -> String {
        match self {
            Printer::Lines(story) => match story.line(event).trim_end() {
                "" => String::new(),
                line => format!("  {line}\n"),
            },
            Printer::Story(scribe, _) => scribe.event_line(event),
        }
    }
}

/// Replays a folder's command log up to `to` and compares it with its event log. Each log is checked on
/// a thread of its own.
///
/// Errors name what cannot be read, or the first command whose events differ.
pub fn replay(data: &Path, to: u64, quiet: bool, out: &mut dyn Write) -> Result<Outcome> {
    let folder = Folder::open(data)?;
    let begin = folder.beginning()?;
    let printer = (!quiet).then(|| Printer::Lines(Story::new()));
    replay_folder(&folder, begin, to, printer, out)
}

/// Like [`replay`], but prints a golden story. Running that story produces the same hashes.
pub fn replay_as_story(data: &Path, to: u64, out: &mut dyn Write) -> Result<Outcome> {
    let folder = Folder::open(data)?;
    let begin = folder.beginning()?;
    anyhow::ensure!(
        begin.facts.sequence == 0,
        "a story needs the complete log, and retention has removed the beginning of this one"
    );
    let slots = SlotTracker::new(RULES_VERSION_OLDEST..=RULES_VERSION);
    replay_folder(&folder, begin, to, Some(Printer::Story(StoryRecorder::new(), slots)), out)
}

fn replay_folder(
    folder: &Folder,
    begin: ReplayStart,
    to: u64,
    printer: Option<Printer>,
    out: &mut dyn Write,
) -> Result<Outcome> {
    if printer.is_some() {
        // No story is printed for a damaged folder.
        folder.end(LogKind::Events)?;
        folder.commands_end()?;
    }
    let (facts, room) = (begin.facts, folder.commands_end_max()?);
    let (to_marks, marks) = sync_channel(MARKS_AHEAD_MAX);
    let (to_batches, batches) = Batches::pair();
    let (outcome, compared) = thread::scope(|scope| {
        let readers = [
            scope.spawn(|| marks::read(folder, facts.events_position, to_marks)),
            scope.spawn(|| batches::read(folder, facts.commands_position, to_batches)),
        ];
        let marks = Marks::new(marks.into_iter().flatten());
        let replayed = replay_commands(begin, (batches, room), marks, to, printer, out);
        for reader in readers {
            reader.join().unwrap_or_else(|panic| resume_unwind(panic))?;
        }
        replayed
    })?;
    writeln!(out, "{outcome}")?;
    writeln!(out, "equal to the event log at {compared} of its frames")?;
    Ok(outcome)
}

/// Replays the log and prints it to `out`. Returns the outcome and the number of marks that were compared.
/// `room` is an upper limit for the end of the log.
fn replay_commands(
    ReplayStart { mut engine, facts }: ReplayStart,
    (batches, room): (Batches, u64),
    mut marks: Marks<impl Iterator<Item = Mark>>,
    to: u64,
    mut printer: Option<Printer>,
    out: &mut dyn Write,
) -> Result<(Outcome, u64)> {
    let mut hash = EventsHash::after(facts.events_hash);
    let mut progress = Progress::new("replay", printer.is_none());
    'log: while let Some(mut batch) = batches.take() {
        let commands = &batch.commands;
        let coming = commands.iter().map(|(.., command)| command);
        let mut ahead = Lookahead::over(coming, commands.len(), &engine);
        for (at, &(sequence, stamp, ref command)) in commands.iter().enumerate() {
            prefetch_item(commands, at + PREFETCH_DISTANCE);
            if sequence.0 > to {
                break 'log;
            }
            if let Some(ahead) = &mut ahead {
                ahead.advance(&engine);
            }
            let input = Sequenced { sequence, stamp, command };
            match &mut printer {
                None => hash.apply(&mut engine, &input),
                Some(printer) => printer.apply(&mut engine, &input, &mut hash, out)?,
            }
            marks.pass(sequence.0, &mut hash)?;
        }
        batch.problem.take().map_or(Ok(()), Err)?;
        progress.show(batch.end, room, engine.last_sequence().0);
        batches.pass_on(batch);
    }
    progress.end();
    engine.check_invariants();
    Ok((outcome_of(&engine, hash.hash()), marks.compared))
}

/// The outcome of an engine and its events.
pub fn outcome_of(engine: &Engine, events_hash: u64) -> Outcome {
    Outcome { sequence: engine.last_sequence().0, events_hash, state_hash: engine.state_hash() }
}
