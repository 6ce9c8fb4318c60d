//! A point in a log, given as a command number or a time.

use std::str::FromStr;

use anyhow::{Result, ensure};
use node::offline::Folder;
use protocol::date::second_text;
use protocol::{SECOND_NS, Stamp};
use store::reader::ReadFrom;
use store::segment::LogKind;
use user_input::time;

/// The point after a command, or after the last command at or before a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PointInTime {
    Command(u64),
    Time(Stamp),
}

impl FromStr for PointInTime {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<PointInTime, &'static str> {
        let what = "expected the number of a command, or a time as in 2026-12-24T13:43:00, in UTC or with an offset";
        match text.parse() {
            Ok(command) => Ok(PointInTime::Command(command)),
            Err(_) => time::parse(text).map(PointInTime::Time).ok_or(what),
        }
    }
}

impl PointInTime {
    /// The last command at or before this point. Fails if the point is not in the log.
    pub fn command(self, folder: &Folder) -> Result<u64> {
        let end = folder.commands_end()?;
        let mut reader = folder.reader(LogKind::Commands, ReadFrom::Start, end)?;
        let (mut last, mut first) = (None, None);
        while let Some(frame) = reader.next(end)? {
            first = first.or(Some((frame.header.first_sequence, frame.header.stamp)));
            let is_over = match self {
                PointInTime::Command(command) => frame.header.first_sequence > command,
                PointInTime::Time(time) => frame.header.stamp > time.0,
            };
            if is_over {
                break;
            }
            last = Some(frame.header.last_sequence);
        }
        let (first, began) = first.unwrap_or((1, 0));
        let last = last.unwrap_or(0);
        ensure!(last > 0, "the log begins with command {first}, at {}", utc(Stamp(began)));
        match self {
            PointInTime::Time(_) => Ok(last),
            PointInTime::Command(command) => {
                ensure!(command <= last, "the log ends with command {last}");
                Ok(command)
            }
        }
    }
}

/// Formats a log time as `2026-01-01T00:00:00.000000Z`.
pub fn utc(stamp: Stamp) -> String {
    format!("{}.{:06}Z", second_text(stamp.0 / SECOND_NS), stamp.0 % SECOND_NS / 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_point_in_time_is_a_command_or_a_time() {
        let time = |seconds: u64, rest| Ok(PointInTime::Time(Stamp(seconds * SECOND_NS + rest)));
        for (text, expected) in [
            ("4711", Ok(PointInTime::Command(4_711))),
            ("1970-01-02", time(86_400, 0)),
            ("1970-01-01T01:02", time(3_720, 0)),
            ("1970-01-01 01:02:03", time(3_723, 0)),
            ("1970-01-01T01:02:03+01:00", time(123, 0)),
            ("1970-01-01T01:02:03Z", time(3_723, 0)),
            ("1970-01-01T01:02:03.5Z", time(3_723, 500_000_000)),
            ("1970-01-01T01:02:03.000000001", time(3_723, 1)),
        ] {
            assert_eq!(text.parse::<PointInTime>(), expected, "{text}");
        }
        for text in [
            "",
            "-1",
            "yesterday",
            "1970-02-30",
            "1970-01-01T24:00",
            "1970-01-01T01:02:03.0000000001",
            "1970-01-01T+1:02",
            "24.12.2026",
        ] {
            assert!(text.parse::<PointInTime>().is_err(), "{text}");
        }
    }

    #[test]
    fn stored_time_is_shown_as_a_date() {
        for (seconds, text) in [
            (0, "1970-01-01T00:00:00.000000Z"),
            (951_782_399, "2000-02-28T23:59:59.000000Z"),
            (951_782_400, "2000-02-29T00:00:00.000000Z"),
            (1_767_225_600, "2026-01-01T00:00:00.000000Z"),
            (4_107_542_400, "2100-03-01T00:00:00.000000Z"),
        ] {
            assert_eq!(utc(Stamp(seconds * SECOND_NS)), text);
        }
    }
}
