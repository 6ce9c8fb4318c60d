//! `outcry replay`: prints the command log as readable lines or as a story that can be run again, followed by
//! the resulting hashes.

mod batches;
mod marks;
mod story_printer;

use std::io::Write;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::mpsc::sync_channel;
use std::thread;

use anyhow::Result;
use engine::Engine;
use engine::lookahead::{Lookahead, prefetch_item};
use protocol::Sequenced;
use store::segment::LogKind;

use cli_support::progress::Progress;
use node::EventsHash;
use node::offline::{Folder, ReplayStart};
pub use story::Outcome;
use story::Story;

use batches::Batches;
use marks::{MARKS_AHEAD_MAX, Mark, Marks};
use story_printer::StoryPrinter;

/// Another core has written the commands, so each is prefetched this many commands before it is applied, and
/// before [`Lookahead`] reads it.
const PREFETCH_DISTANCE: usize = 48;

/// Prints the log while it is replayed.
enum Printer {
    /// Short numbered lines for people to read.
    Lines(Story),
    Story(Box<StoryPrinter>),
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
        match self {
            Printer::Lines(story) => {
                writeln!(
                    out,
                    "{} {}",
                    input.sequence,
                    story.command_line(input.command).trim_end()
                )?;
                for event in hash.apply_and_decode(engine, input) {
                    // The events that only delimit a command have no text.
                    match story.line(&event).trim_end() {
                        "" => {}
                        line => writeln!(out, "  {line}")?,
                    }
                }
            }
            Printer::Story(story) => {
                story.print(input, out)?;
                hash.apply(engine, input);
            }
        }
        Ok(())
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

/// Like [`replay`], but prints a golden story with stand-ins for the API keys. It ends with the hashes that running it
/// gives. The result has those of the log.
pub fn replay_as_story(data: &Path, to: u64, out: &mut dyn Write) -> Result<Outcome> {
    let folder = Folder::open(data)?;
    let begin = folder.beginning()?;
    anyhow::ensure!(
        begin.facts.sequence == 0,
        "a story needs the complete log, and retention has removed the beginning of this one"
    );
    replay_folder(&folder, begin, to, Some(Printer::Story(Box::new(StoryPrinter::new()))), out)
}

/// Like [`replay`] of the whole log, for a folder that is open. It prints nothing.
pub(crate) fn replay_silently(folder: &Folder) -> Result<Outcome> {
    replay_folder(folder, folder.beginning()?, u64::MAX, None, &mut std::io::sink())
}

fn replay_folder(
    folder: &Folder,
    begin: ReplayStart,
    to: u64,
    mut printer: Option<Printer>,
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
        let replayed = replay_commands(begin, (batches, room), marks, to, printer.as_mut(), out);
        for reader in readers {
            reader.join().unwrap_or_else(|panic| resume_unwind(panic))?;
        }
        replayed
    })?;
    match &mut printer {
        Some(Printer::Story(story)) => writeln!(out, "{}", story.outcome())?,
        _ => writeln!(out, "{outcome}")?,
    }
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
    mut printer: Option<&mut Printer>,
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
