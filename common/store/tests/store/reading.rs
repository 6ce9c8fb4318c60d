use store::{Error, FrameFlags, LogKind, ReadFrom, Reader, SimDisk, Storage};

use crate::bench::*;

fn reader(disk: &SimDisk, from: ReadFrom, limit: u64) -> Result<Reader, Error> {
    Reader::open(disk.shared(), folder(), LogKind::Events, from, limit, true)
}

fn reader_error(disk: &SimDisk, from: ReadFrom, limit: u64) -> Error {
    reader(disk, from, limit).err().expect("the reader must be refused")
}

/// The next frame's last sequence.
fn next(reader: &mut Reader, limit: u64) -> Option<u64> {
    reader.next(limit).unwrap().map(|frame| frame.header.last_sequence)
}

#[test]
fn a_reader_stops_at_the_limit_whatever_lies_behind() {
    let (disk, ends) = filled(10, 100);
    // Bytes that look like the start of a very long frame.
    let behind = (HEADER + ends[9]) as usize;
    disk.damage(&segment(1), |bytes| bytes[behind..behind + 4].fill(0x70)).unwrap();
    let mut reader = reader(&disk, ReadFrom::Start, 0).unwrap();
    assert_eq!(next(&mut reader, 0), None);
    for (sequence, &end) in (1..).zip(&ends) {
        assert_eq!(next(&mut reader, end), Some(sequence));
        assert_eq!(next(&mut reader, end), None);
        assert_eq!(reader.position(), end);
    }
}

#[test]
fn a_frame_that_is_longer_than_the_limit_says_is_corruption() {
    let (disk, ends) = filled(3, 100);
    let offset = (HEADER + ends[1]) as usize;
    disk.damage(&segment(1), |bytes| bytes[offset + 1] = 4).unwrap();
    for verify in [true, false] {
        let (storage, kind) = (disk.shared(), LogKind::Events);
        let mut reader =
            Reader::open(storage, folder(), kind, ReadFrom::Start, ends[2], verify).unwrap();
        next(&mut reader, ends[2]);
        next(&mut reader, ends[2]);
        let error = reader.next(ends[2]).unwrap_err();
        assert!(matches!(error, Error::Corrupt { offset: at, .. } if at == offset as u64));
    }
}

#[test]
fn a_reader_begins_at_any_frame_by_position() {
    let (disk, ends) = filled(60, 200);
    let end = ends[59];
    for (before, &position) in (1..60).zip(&ends) {
        let mut reader = reader(&disk, ReadFrom::Position(position), end).unwrap();
        assert_eq!(reader.position(), position);
        assert_eq!(next(&mut reader, end), Some(before + 1));
    }
    let mut at_end = reader(&disk, ReadFrom::Position(end), end).unwrap();
    assert_eq!((next(&mut at_end, end), at_end.tail().sequence), (None, 60));
    for position in [ends[3] + 16, ends[40] - 16] {
        let error = reader_error(&disk, ReadFrom::Position(position), end);
        assert!(matches!(error, Error::NotABoundary { .. }), "{error}");
    }
    let error = reader_error(&disk, ReadFrom::Position(end), ends[57]);
    assert!(matches!(error, Error::LogTruncated { last_common: 58 }), "{error}");
}

#[test]
fn a_reader_begins_at_any_command_by_sequence() {
    let (disk, ends) = filled(60, 200);
    for sequence in 1..=60 {
        let mut reader = reader(&disk, ReadFrom::Sequence(sequence), ends[59]).unwrap();
        assert_eq!(next(&mut reader, ends[59]), Some(sequence));
    }
    let mut first = reader(&disk, ReadFrom::Sequence(0), ends[59]).unwrap();
    assert_eq!(next(&mut first, ends[59]), Some(1));
    let mut behind = reader(&disk, ReadFrom::Sequence(61), ends[59]).unwrap();
    assert_eq!((next(&mut behind, ends[59]), behind.position()), (None, ends[59]));
}

/// Commands 1 and 3 spread over several frames; each frame fills a good part of a segment.
fn spread() -> (SimDisk, Vec<u64>) {
    let disk = SimDisk::new();
    let (mut writer, _) = open(&disk).unwrap();
    let mut ends = Vec::new();
    for (first, last, ends_command) in
        [(1, 0, false), (1, 0, false), (1, 1, true), (2, 2, false), (3, 2, false), (3, 4, true)]
    {
        let mut meta = meta(first);
        meta.last_sequence = last;
        meta.flags = if ends_command { FrameFlags::ENDS_COMMAND } else { FrameFlags(0) };
        ends.push(writer.append(&meta, &[1; 2500]));
    }
    writer.write().unwrap();
    writer.sync().unwrap();
    (disk, ends)
}

#[test]
fn a_command_over_many_frames_is_read_from_its_first() {
    let (disk, ends) = spread();
    let begins =
        |sequence| reader(&disk, ReadFrom::Sequence(sequence), ends[5]).unwrap().position();
    assert_eq!([0, 1, 2, 3, 4].map(begins), [0, 0, ends[2], ends[2 + 1] - 2576, ends[4]]);
    assert_eq!(begins(5), ends[5]);
}

#[test]
fn a_reader_of_retired_frames_learns_where_the_log_begins() {
    let (disk, ends) = filled(60, 200);
    let end = ends[59];
    let (mut writer, _) = open(&disk).unwrap();
    let mut slow = reader(&disk, ReadFrom::Start, end).unwrap();
    next(&mut slow, end);
    writer.retire(ends[40]).unwrap();
    // The reader can still finish the segment that it has mapped.
    let error = loop {
        match slow.next(end) {
            Ok(frame) => assert!(frame.is_some()),
            Err(error) => break error,
        }
    };
    let Error::Vanished { first_available, first_sequence } = error else { panic!("{error}") };
    let mut again = reader(&disk, ReadFrom::Position(first_available), end).unwrap();
    assert_eq!(next(&mut again, end), Some(first_sequence));
    for from in
        [ReadFrom::Position(ends[0]), ReadFrom::Sequence(1), ReadFrom::Sequence(first_sequence - 1)]
    {
        assert!(matches!(reader_error(&disk, from, end), Error::Vanished { .. }), "{from:?}");
    }
    assert!(reader(&disk, ReadFrom::Sequence(first_sequence), end).is_ok());
    assert!(reader(&disk, ReadFrom::Start, end).is_ok());
}

#[test]
fn a_reader_above_a_cut_learns_what_is_common() {
    let (disk, ends) = filled(30, 200);
    let mut above = reader(&disk, ReadFrom::Position(ends[20]), ends[29]).unwrap();
    let mut below = reader(&disk, ReadFrom::Position(ends[5]), ends[29]).unwrap();
    let (mut writer, _) = open(&disk).unwrap();
    writer.truncate(ends[9]).unwrap();
    let error = above.next(ends[9]).unwrap_err();
    assert!(matches!(error, Error::LogTruncated { last_common: 10 }), "{error}");
    assert_eq!(next(&mut below, ends[9]), Some(7));
}

#[test]
fn a_reader_that_slept_through_a_cut_notices() {
    let (disk, ends) = filled(10, 200);
    let mut asleep = reader(&disk, ReadFrom::Start, ends[9]).unwrap();
    (1..=8).for_each(|sequence| assert_eq!(next(&mut asleep, ends[9]), Some(sequence)));
    let (mut writer, _) = open(&disk).unwrap();
    writer.truncate(ends[4]).unwrap();
    // The new branch grows as long as the old one, and then longer.
    for sequence in 6..=40 {
        writer.append(&meta(sequence), &[sequence as u8; 200]);
    }
    let end = writer.write().unwrap();
    let error = asleep.next(end).unwrap_err();
    assert!(matches!(error, Error::LogTruncated { last_common: 0 }), "{error}");
}

#[test]
fn a_reader_at_the_end_of_a_segment_that_was_cut_away_notices() {
    let (disk, ends) = filled(30, 200);
    let mut asleep = reader(&disk, ReadFrom::Start, ends[29]).unwrap();
    while asleep.segment().is_none_or(|segment| segment.number < 2) {
        next(&mut asleep, ends[29]).unwrap();
    }
    let position = asleep.position();
    let (mut writer, _) = open(&disk).unwrap();
    writer.truncate(ends[2]).unwrap();
    for sequence in 4..=60 {
        writer.append(&meta(sequence), &[sequence as u8; 150]);
    }
    let end = writer.write().unwrap();
    assert!(end > position);
    let error = loop {
        match asleep.next(end) {
            Ok(frame) => assert!(frame.is_some(), "the old segment may be read to its end"),
            Err(error) => break error,
        }
    };
    assert!(matches!(error, Error::LogTruncated { .. }), "{error}");
}

#[test]
fn a_reader_of_an_empty_log_waits() {
    let disk = SimDisk::new();
    disk.create_directory(folder()).unwrap();
    let mut early = reader(&disk, ReadFrom::Start, 0).unwrap();
    assert_eq!(next(&mut early, 0), None);
    assert!(matches!(early.next(100), Err(Error::MissingSegment { .. })));
    let (mut writer, _) = open(&disk).unwrap();
    let ends = fill(&mut writer, 1, 2, 10);
    assert_eq!(next(&mut early, ends[1]), Some(1));
}

#[test]
fn a_verifying_reader_finds_a_flipped_bit() {
    let (disk, ends) = filled(3, 100);
    disk.damage(&segment(1), |bytes| bytes[(HEADER + ends[1] + 70) as usize] ^= 4).unwrap();
    let mut reader = reader(&disk, ReadFrom::Start, ends[2]).unwrap();
    next(&mut reader, ends[2]);
    next(&mut reader, ends[2]);
    assert!(matches!(reader.next(ends[2]), Err(Error::Corrupt { .. })));
}

#[test]
fn frames_missing_inside_a_segment_are_corruption_not_a_cut() {
    let (disk, ends) = filled(60, 200);
    disk.damage(&segment(1), |bytes| bytes[(HEADER + ends[5]) as usize..].fill(0)).unwrap();
    let mut reader = reader(&disk, ReadFrom::Start, ends[59]).unwrap();
    (0..6).for_each(|_| assert!(next(&mut reader, ends[59]).is_some()));
    assert!(matches!(reader.next(ends[59]), Err(Error::Corrupt { .. })));
}

#[test]
fn a_reader_begins_at_any_frame_by_index() {
    let (disk, ends) = filled(60, 200);
    for index in 1..=60 {
        let mut reader = reader(&disk, ReadFrom::Index(index), ends[59]).unwrap();
        assert_eq!((reader.tail().index, next(&mut reader, ends[59])), (index - 1, Some(index)));
    }
    let mut behind = reader(&disk, ReadFrom::Index(99), ends[40]).unwrap();
    assert_eq!((next(&mut behind, ends[40]), behind.position()), (None, ends[40]));
}

#[test]
fn a_frame_that_a_reader_holds_does_not_change_when_the_log_is_truncated() {
    let disk = SimDisk::new();
    let mut writer = open(&disk).unwrap().0;
    writer.append(&meta(1), &[7; 64]);
    let end = writer.write().unwrap();
    let mut reader =
        Reader::open(disk.shared(), folder(), LogKind::Events, ReadFrom::Start, end, true).unwrap();
    let frame = reader.next(end).unwrap().unwrap();
    writer.truncate(0).unwrap();
    assert_eq!(frame.payload, [7; 64]);
}
