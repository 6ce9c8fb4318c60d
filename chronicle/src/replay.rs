//! `outcry replay`: the command log as lines for people or as a story that can be run again, and what it
//! comes to.

use std::io::Write;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use anyhow::Result;
use engine::{Engine, EventSink, RULES_VERSION, RULES_VERSION_OLDEST};
use protocol::{Event, EventRecord, Records, RollingHash, Sequenced};
use store::segment::LogKind;

use console::progress::Progress;
use node::EventsHash;
use node::offline::{Beginning, Commands, Folder};
use story::{Scribe, Slots, Story};

/// What a log comes to: equal on every node, live and replayed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outcome {
    pub sequence: u64,
    pub events_hash: u64,
    pub state_hash: u64,
}

impl std::fmt::Display for Outcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Outcome { sequence, events_hash, state_hash } = self;
        write!(f, "sequence {sequence} events {events_hash:016x} state {state_hash:016x}")
    }
}

/// Hashes events, and keeps those of a command for whoever is told of them.
struct Replayed {
    hash: EventsHash,
    events: Vec<Event>,
    keeps_events: bool,
}

impl EventSink for Replayed {
    #[inline(always)]
    fn append<E: EventRecord>(&mut self, event: E) {
        self.hash.add(&event);
        if self.keeps_events {
            self.events.push(event.into());
        }
    }

    #[inline(always)]
    fn count(&self) -> u32 {
        self.hash.count()
    }
}

/// Where a frame of the event log ends with a command: its sequence and the hash there.
type Mark = (u64, u64);

/// Marks are handed over by so many, and so many times before the replay has to take some.
const MARKS: usize = 1024;
const MARKS_AHEAD_MAX: usize = 16;

/// Checks the event log and hands over its marks from a position on.
fn check_events(folder: &Folder, from: u64, marks: &SyncSender<Vec<Mark>>) -> Result<()> {
    let mut some = Vec::with_capacity(MARKS);
    // A replay that has ended takes none; the rest of the log is checked all the same.
    let hand_over = |some: &mut Vec<Mark>| drop(marks.send(some.split_off(0)));
    folder.walk(LogKind::Events, &mut |frame| {
        if frame.position >= from && frame.header.flags.ends_command() {
            some.push((frame.header.last_sequence, frame.header.hash));
            if some.len() == MARKS {
                hand_over(&mut some);
            }
        }
    })?;
    hand_over(&mut some);
    Ok(())
}

/// The event log beside a replay: at each of its marks both hashes must be equal.
struct Live<M> {
    marks: M,
    next: Option<Mark>,
    compared: u64,
}

impl<M: Iterator<Item = Mark>> Live<M> {
    fn new(mut marks: M) -> Live<M> {
        let next = marks.next();
        Live { marks, next, compared: 0 }
    }

    fn compare(&mut self, sequence: u64, replayed: &mut Replayed) -> Result<()> {
        while let Some((last, expected)) = self.next.filter(|(last, _)| *last <= sequence) {
            let hash = replayed.hash.hash();
            anyhow::ensure!(
                last == sequence && expected == hash,
                "replay differs from the event log at sequence {sequence}: events hash {hash:016x}, \
                 the log has {expected:016x} at sequence {last}"
            );
            self.compared += 1;
            self.next = self.marks.next();
        }
        Ok(())
    }
}

/// Who tells the log while it is replayed.
enum Teller {
    /// Numbered lines, as short as people like them.
    Lines(Story),
    Story(Scribe, Slots),
}

impl Teller {
    /// What is asked.
    fn ask(&mut self, input: &Sequenced<'_>) -> String {
        match self {
            Teller::Lines(story) => {
                let line = story.command_line(input.command);
                format!("{} {}\n", input.sequence, line.trim_end())
            }
            Teller::Story(scribe, slots) => scribe.ask(&slots.step(input.stamp, input.command)),
        }
    }

    /// What happened; nothing for the frame around a command.
    fn tell(&mut self, event: &Event) -> String {
        match self {
            Teller::Lines(story) => match story.line(event).trim_end() {
                "" => String::new(),
                line => format!("  {line}\n"),
            },
            Teller::Story(scribe, _) => scribe.tell(event),
        }
    }
}

/// Replays a folder's command log up to `to` and compares it with its event log, which is checked on
/// a thread of its own.
///
/// Errors name what cannot be read, or the first command whose events differ.
pub fn replay(data: &Path, to: u64, quiet: bool, out: &mut dyn Write) -> Result<Outcome> {
    let folder = Folder::open(data)?;
    let begin = folder.beginning()?;
    let teller = (!quiet).then(|| Teller::Lines(Story::new()));
    replay_folder(&folder, begin, to, teller, out)
}

/// The same, told as a golden story: run again, it comes to the same hashes.
pub fn replay_as_story(data: &Path, to: u64, out: &mut dyn Write) -> Result<Outcome> {
    let folder = Folder::open(data)?;
    let begin = folder.beginning()?;
    anyhow::ensure!(
        begin.facts.sequence == 0,
        "a story needs the whole log, and retention has removed the beginning of this one"
    );
    let slots = Slots::new(RULES_VERSION_OLDEST..=RULES_VERSION);
    replay_folder(&folder, begin, to, Some(Teller::Story(Scribe::new(), slots)), out)
}

fn replay_folder(
    folder: &Folder,
    begin: Beginning,
    to: u64,
    teller: Option<Teller>,
    out: &mut dyn Write,
) -> Result<Outcome> {
    if teller.is_some() {
        // No story is told of a folder that is damaged.
        folder.end(LogKind::Events)?;
    }
    let from = begin.facts.events_position;
    let (sender, marks) = sync_channel(MARKS_AHEAD_MAX);
    let (outcome, compared) = thread::scope(|scope| {
        let check = scope.spawn(|| check_events(folder, from, &{ sender }));
        let marks = marks.into_iter().flatten();
        let replayed = replay_commands(folder, begin, marks, to, teller, out);
        check.join().unwrap_or_else(|panic| resume_unwind(panic))?;
        replayed
    })?;
    writeln!(out, "{outcome}")?;
    writeln!(out, "equal to the event log at {compared} of its frames")?;
    Ok(outcome)
}

/// Gives what the log comes to and at how many marks it was compared; has it told to `out`.
fn replay_commands(
    folder: &Folder,
    begin: Beginning,
    marks: impl Iterator<Item = Mark>,
    to: u64,
    mut teller: Option<Teller>,
    out: &mut dyn Write,
) -> Result<(Outcome, u64)> {
    let Beginning { mut engine, facts } = begin;
    let mut replayed = Replayed {
        hash: EventsHash::after(facts.events_hash),
        events: Vec::new(),
        keeps_events: teller.is_some(),
    };
    let mut commands = Commands::of(folder, facts.commands_position)?;
    let mut live = Live::new(marks);
    let mut progress = Progress::new("replay", teller.is_none());
    let mut is_over = false;
    while !is_over {
        let more = commands.apply_frame(&mut engine, |engine, input| {
            if input.sequence.0 > to {
                is_over = true;
                return Ok(());
            }
            if let Some(teller) = &mut teller {
                out.write_all(teller.ask(input).as_bytes())?;
            }
            engine.apply(input, &mut replayed);
            if let Some(teller) = &mut teller {
                for event in replayed.events.drain(..) {
                    out.write_all(teller.tell(&event).as_bytes())?;
                }
            }
            live.compare(input.sequence.0, &mut replayed)
        })?;
        let (done, all) = commands.progress();
        progress.show(done, all, engine.last_sequence().0);
        is_over |= !more;
    }
    progress.end();
    engine.check_invariants();
    Ok((outcome_of(&engine, replayed.hash.hash()), live.compared))
}

/// What an engine and its events come to.
pub fn outcome_of(engine: &Engine, events_hash: u64) -> Outcome {
    Outcome { sequence: engine.last_sequence().0, events_hash, state_hash: engine.state_hash() }
}

/// Decodes every record of a frame's payload and adds it to the hash; gives how many there are.
pub fn check_records(payload: &[u8], hash: &mut RollingHash) -> Result<u32> {
    let mut count = 0;
    for view in Records::new(payload) {
        Event::decode(&view?)?;
        count += 1;
    }
    hash.add(payload);
    Ok(count)
}
