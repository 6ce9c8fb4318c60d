//! `outcry diff`: finds the first event at which two logs differ.

use std::io::Write;
use std::path::Path;

use anyhow::{Result, ensure};
use node::offline::Folder;
use protocol::event::CommandBegan;
use protocol::names::Names;
use protocol::{Event, RecordView, Records, Stamp};
use store::Reader;
use store::reader::ReadFrom;
use store::segment::{self, LogKind};
use story::Story;

use crate::point_in_time::utc;

/// The events of a log as one stream of records, because the frames of two logs may end at different points.
struct Events {
    reader: Reader,
    end: u64,
    /// Complete records that were not compared yet.
    records: Vec<u8>,
    /// The last command that has begun, with its time.
    began: Option<CommandBegan>,
    story: Story,
}

impl Events {
    fn of(folder: &Folder) -> Result<Events> {
        let mut last = 0;
        let end = folder.scan(LogKind::Events, &mut |frame| last = frame.header.last_sequence)?;
        folder.warn_of_later_commands("the event log", last);
        let reader = folder.reader(LogKind::Events, ReadFrom::Start, end)?;
        Ok(Events { reader, end, records: Vec::new(), began: None, story: Story::new() })
    }

    /// Reads more records if there are none left to compare. Returns false at the end.
    fn fill(&mut self) -> Result<bool> {
        while self.records.is_empty() {
            let Some(frame) = self.reader.next(self.end)? else { return Ok(false) };
            self.records.extend_from_slice(frame.payload);
        }
        Ok(true)
    }

    /// Skips equal records, and keeps track of the names and commands in them.
    fn skip(&mut self, length: usize) -> Result<()> {
        for view in Records::new(&self.records[..length]) {
            let view = view?;
            if view.is::<CommandBegan>() {
                self.began = Some(view.decode()?);
            }
            if Names::KINDS.contains(&view.kind) {
                self.story.line(&Event::decode(&view)?);
            }
        }
        self.records.drain(..length);
        Ok(())
    }

    /// Describes the next record.
    fn next(&mut self) -> Result<String> {
        if !self.fill()? {
            return Ok("nothing more".to_owned());
        }
        let event = Event::decode(&RecordView::read(&self.records, 0)?)?;
        Ok(match &event {
            Event::CommandBegan(began) => {
                format!("command {} at {}", began.sequence, utc(began.stamp))
            }
            Event::CommandAnswered(_) => "the end of the response".to_owned(),
            event => self.story.line(event),
        })
    }
}

/// The length in bytes of the complete records that both have in common at their start.
fn equal(one: &[u8], other: &[u8]) -> Result<usize> {
    let shorter = one.len().min(other.len());
    if one[..shorter] == other[..shorter] {
        // Both end with complete records.
        return Ok(shorter);
    }
    let mut length = 0;
    for view in Records::new(one) {
        let view = view?;
        let end = length + view.bytes.len();
        if other.get(length..end) != Some(view.bytes) {
            break;
        }
        length = end;
    }
    Ok(length)
}

/// Compares the events of two data folders. Returns true if they are identical.
pub fn diff(one: &Path, other: &Path, out: &mut dyn Write) -> Result<bool> {
    let folders = [Folder::open(one)?, Folder::open(other)?];
    let begins = |folder: &Folder| {
        segment::first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Events)
    };
    let [first, second] = [begins(&folders[0])?, begins(&folders[1])?];
    ensure!(
        first.sequence == second.sequence && first.ends_command == second.ends_command,
        "the log of {} begins after command {}, that of {} after {}: only complete logs are compared",
        one.display(),
        first.sequence,
        other.display(),
        second.sequence
    );
    let [mut ones, mut others] = [Events::of(&folders[0])?, Events::of(&folders[1])?];
    while ones.fill()? & others.fill()? {
        let length = equal(&ones.records, &others.records)?;
        if length == 0 {
            break;
        }
        ones.skip(length)?;
        others.skip(length)?;
    }
    let (last, stamp) = ones.began.map_or((0, Stamp(0)), |began| (began.sequence.0, began.stamp));
    if !ones.fill()? && !others.fill()? {
        writeln!(out, "equal, up to command {last} at {}", utc(stamp))?;
        return Ok(true);
    }
    writeln!(out, "equal up to command {last} at {}; then", utc(stamp))?;
    writeln!(out, "  {}: {}", one.display(), ones.next()?)?;
    writeln!(out, "  {}: {}", other.display(), others.next()?)?;
    Ok(false)
}
