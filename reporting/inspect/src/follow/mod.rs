//! `outcry replay --follow`: prints events as they are published.

mod json;

use std::fmt::Write as _;
use std::io::Write;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;
use bus::{EventFollower, EventPosition, Followed};
use protocol::Event;
use story::Story;
use tracing::info;

use json::time_text;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Text,
    Json,
}

/// Prints the events of the command `from` and all later ones, or else only new ones, until `stop` is set.
pub fn follow(
    data: &Path,
    from: Option<EventPosition>,
    format: Format,
    stop: &AtomicBool,
    out: &mut dyn Write,
) -> Result<()> {
    let mut follower = match from {
        Some(position) => EventFollower::resume(data, position)?,
        None => EventFollower::open(data, None)?,
    };
    let mut printer = Printer { format, story: None, lines: String::new() };
    let mut was_stopped = false;
    let mut was_fenced = false;
    info!("following {} from command {}", data.display(), follower.next_sequence());
    while !stop.load(Ordering::Relaxed) {
        let mut printed = Ok(());
        let has_more = follower.poll(|followed| {
            if printed.is_ok() {
                printed = printer.print(&followed);
            }
        });
        // Before the errors, because the events up to there count as delivered.
        if !printer.lines.is_empty() {
            out.write_all(printer.lines.as_bytes())?;
            out.flush()?;
            printer.lines.clear();
        }
        printed?;
        if has_more? {
            continue;
        }
        if follower.is_stopped() && !was_stopped {
            info!("the exchange is stopped: waiting for its next start");
        }
        was_stopped = follower.is_stopped();
        if follower.is_fenced() && !was_fenced {
            info!(
                "a switchover has begun: to continue at the new primary, add --from {}",
                follower.position()
            );
        }
        was_fenced = follower.is_fenced();
        follower.wait();
    }
    info!("to continue from here, add --from {}", follower.position());
    Ok(())
}

struct Printer {
    format: Format,
    /// Made at the first event, which brings the names.
    story: Option<Story>,
    lines: String,
}

impl Printer {
    fn print(&mut self, followed: &Followed<'_>) -> Result<()> {
        let lines = &mut self.lines;
        match (followed, self.format) {
            (Followed::Event(published), Format::Text) => {
                let event = Event::decode_by_rkyv(&published.record)?;
                let story =
                    self.story.get_or_insert_with(|| Story::with_names(published.names.clone()));
                let line = story.line(&event);
                if !line.is_empty() {
                    writeln!(
                        lines,
                        "{} {} {}",
                        published.sequence,
                        time_text(published.stamp),
                        line.trim_end()
                    )?;
                }
            }
            (Followed::Event(published), Format::Json) => json::write_event(published, lines)?,
            (Followed::Missed { first, last }, Format::Text) => {
                // The missed commands may have defined names.
                self.story = None;
                writeln!(
                    lines,
                    "missed commands {first} to {last}: retention has removed their events"
                )?;
            }
            (Followed::Missed { first, last }, Format::Json) => {
                writeln!(
                    lines,
                    r#"{{"event":"Missed","data":{{"first":{first},"last":{last}}}}}"#
                )?;
            }
        }
        Ok(())
    }
}
