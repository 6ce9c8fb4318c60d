//! Logs with a frame cache: readers get the same frames as without one, whatever happens to the writer.

use protocol::random::Random;
use store::{
    Caching, Disk, Error, FrameCache, LogKind, LogOptions, ReadFrom, Reader, SimDisk, Writer,
};

use crate::bench::*;

/// A quarter of a segment, and less than the longest frames.
const CAPACITY: usize = 1024;

fn cache() -> FrameCache {
    FrameCache::anonymous(CAPACITY).unwrap()
}

fn behind(disk: &SimDisk, cache: &FrameCache) -> Writer {
    let caching = Caching::WriteBehind(cache.clone());
    open_with(disk, &LogOptions { caching, ..options() }).unwrap().0
}

fn reader(disk: &SimDisk, cache: &FrameCache, from: ReadFrom, limit: u64) -> Reader {
    let (cache, storage) = (Some(cache.reader()), disk.shared());
    Reader::open_cached(cache, storage, folder(), LogKind::Events, from, limit, true).unwrap()
}

/// Writes the frame of the next command; returns its end.
fn write(writer: &mut Writer, bytes: &[u8]) -> u64 {
    writer.append(&meta(writer.tail().sequence + 1), bytes);
    writer.write().unwrap()
}

#[test]
fn readers_at_any_distance_get_every_frame_across_kills_and_full_disks() {
    let (mut restored, mut stalls) = (0, 0);
    for seed in 0..200 {
        let (mut random, disk, cache) = (Random::new(seed), SimDisk::new(), cache());
        let caching = match seed % 4 {
            0 => Caching::WriteThrough(cache.clone()),
            _ => Caching::WriteBehind(cache.clone()),
        };
        let options = LogOptions { caching, ..options() };
        let mut writer = open_with(&disk, &options).unwrap().0;
        let mut readers = [(); 3].map(|()| reader(&disk, &cache, ReadFrom::Start, 0));
        let mut frames: Vec<Vec<u8>> = Vec::new();
        for _ in 0..150 {
            let fails_after = random.chance(10, 100).then(|| random.below(600));
            disk.fail_writes_after(fails_after);
            for _ in 0..random.below(3) {
                let length = random.below(5).pow(3) as usize * 16;
                frames.push(payload(&mut random, length));
                writer.append(&meta(frames.len() as u64), &frames[frames.len() - 1]);
            }
            let outcome = match random.below(10) {
                0 => writer.write().and_then(|_| writer.syncer().sync()),
                _ => writer.write(),
            };
            disk.fail_writes_after(None);
            stalls += usize::from(outcome.is_err_and(|error| error.is_retryable()));
            let published = writer.write().unwrap();
            if random.chance(10, 100) {
                restored += usize::from(cache.reader().stored() < published);
                let stored = cache.reader().stored();
                writer.kill();
                assert_eq!(cache.reader().stored(), stored);
                writer = open_with(&disk, &options).unwrap().0;
                assert_eq!(writer.tail().position, published, "seed {seed}");
                assert_eq!(read_all(disk.shared(), published).unwrap().len(), frames.len());
            }
            if random.chance(5, 100) {
                let from = ReadFrom::Sequence(random.below(frames.len() as u64 + 1));
                readers[2] = reader(&disk, &cache, from, published);
            }
            for (reader, percent) in readers.iter_mut().zip([100, 10, 50]) {
                if random.chance(percent, 100) {
                    while let Some(frame) = reader.next(published).unwrap() {
                        let expected = &frames[frame.header.last_sequence as usize - 1];
                        assert_eq!(frame.payload, expected, "seed {seed}");
                    }
                    assert_eq!(reader.tail().sequence, frames.len() as u64);
                }
            }
        }
    }
    assert!(restored > 1000 && stalls > 300, "{restored} restores, {stalls} stalls");
}

#[test]
fn a_write_touches_no_file_until_the_next_sync() {
    let (disk, cache) = (SimDisk::new(), cache());
    let mut writer = behind(&disk, &cache);
    let before = disk.operations();
    let end = write(&mut writer, &[7; 64]);
    assert_eq!((disk.operations(), cache.reader().stored()), (before, 0));
    assert_eq!(writer.sync().unwrap(), end);
    assert_eq!(last_sequence(&disk.cut(1)), 1);
}

#[test]
fn a_reader_notices_that_frames_it_took_from_the_cache_were_cut() {
    let (disk, cache) = (SimDisk::new(), cache());
    let mut writer = behind(&disk, &cache);
    let (first, second) = (write(&mut writer, &[1; 64]), write(&mut writer, &[2; 64]));
    let mut reader = reader(&disk, &cache, ReadFrom::Start, second);
    while reader.next(second).unwrap().is_some() {}
    writer.truncate(first).unwrap();
    write(&mut writer, &[3; 64]);
    let end = write(&mut writer, &[4; 64]);
    for _ in 0..2 {
        assert!(matches!(reader.next(end), Err(Error::LogTruncated { .. })));
    }
}

#[test]
fn a_cache_adds_nothing_to_an_older_copy_or_to_another_history() {
    for other in [None, Some([9; 64])] {
        let (disk, cache) = (SimDisk::new(), cache());
        let mut writer = behind(&disk, &cache);
        write(&mut writer, &[1; 64]);
        writer.sync().unwrap();
        let copy = disk.cut(1);
        if let Some(other) = other {
            write(&mut open(&copy).unwrap().0, &other);
        }
        write(&mut writer, &[2; 64]);
        writer.sync().unwrap();
        write(&mut writer, &[3; 64]);
        writer.kill();
        let expected = 1 + u64::from(other.is_some());
        assert_eq!(behind(&copy, &cache).tail().sequence, expected);
    }
}

#[test]
fn a_reader_on_another_thread_gets_intact_frames_while_the_cache_wraps() {
    const FRAMES: u64 = 30_000;
    let (folder, cache) = (tempfile::tempdir().unwrap(), FrameCache::anonymous(4096).unwrap());
    let caching = Caching::WriteBehind(cache.clone());
    let options = LogOptions { caching, segment_bytes: 1 << 20, ..options() };
    let mut writer = Writer::open(Disk::shared(), folder.path(), options).unwrap().0;
    let (syncer, kind) = (writer.syncer(), LogKind::Events);
    let cached = Some(cache.reader());
    let mut reader =
        Reader::open_cached(cached, Disk::shared(), folder.path(), kind, ReadFrom::Start, 0, true)
            .unwrap();
    std::thread::scope(|scope| {
        let writing = scope.spawn(move || {
            for sequence in 1..=FRAMES {
                write(&mut writer, &vec![sequence as u8; sequence as usize % 20 * 16]);
            }
        });
        // The reader verifies each frame's checksum.
        while reader.tail().sequence < FRAMES {
            let (is_over, published) = (writing.is_finished(), syncer.written());
            while reader.next(published).unwrap().is_some() {}
            assert!(!is_over || reader.tail().sequence == FRAMES);
        }
    });
}

#[test]
fn a_cache_has_one_writer_until_its_last_syncer_is_gone() {
    let cache = cache();
    let second = LogOptions { caching: Caching::WriteThrough(cache.clone()), ..options() };
    let is_rejected =
        || matches!(open_with(&SimDisk::new(), &second), Err(Error::AlreadyOpen { .. }));
    let writer = behind(&SimDisk::new(), &cache);
    assert!(is_rejected());
    let syncer = writer.syncer();
    drop(writer);
    assert!(is_rejected());
    drop(syncer);
    let _writer = open_with(&SimDisk::new(), &second).unwrap();
    assert!(is_rejected());
}
