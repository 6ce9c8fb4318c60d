//! Rings of records from one producer to one consumer, in shared memory or within a process.
//!
//! A ring has three counters that only grow: `head` (the end of the records pushed), `taken` (the end of
//! those consumed) and `released` (the end of those committed). Free space is counted from `released`, so
//! after a leader change the consumer can take uncommitted records again. New orders may fill at most three
//! quarters of a ring; the rest is reserved for cancels and admin commands.
//!
//! `head` moves only when a record is complete, so nobody reads what a killed producer left half written. A record
//! and its header take at most a quarter of the capacity.
#![allow(unsafe_code)]

use std::path::{Path, PathBuf};
use std::sync::atomic::{Ordering, fence};

use crate::bytes::{Fields, FieldsMut};
use crate::claim::{Claim, Role};
use crate::error::Error;
use crate::frame::padded;
use crate::map::MapMut;
use crate::memory::Memory;
use crate::replace::Replacement;
use crate::storage::{Disk, open_at_least};

/// The length of a record's header.
pub const RECORD_HEADER_LENGTH: usize = 16;
/// The format of ring files.
pub const RING_FORMAT: u32 = 2;

const MAGIC: [u8; 8] = *b"OUTCRYRG";
/// Offsets of the three counters and of the records.
const HEAD: usize = 128;
const TAKEN: usize = 256;
const RELEASED: usize = 384;
const DATA: usize = 512;
/// The end marker of the file. If the file is truncated, the rest of its last page reads as zeros, which
/// could otherwise be mistaken for the end of a record.
const END: u64 = u64::from_le_bytes(MAGIC);

/// A record length that marks a wrap: nothing more fits before the end, so continue at the start.
const WRAP: u32 = u32::MAX;

/// How urgent a record is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// May fill three quarters of the ring.
    Order,
    /// Cancels and admin: may fill all of it.
    Urgent,
}

/// There is no room for a record of this class now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the ring is full")]
pub struct Full;

/// The header of every record. It holds the record's own position, which guards against stale bytes.
///
/// ```text
///   0        4        8                 16
///   | length | 0      | position        | bytes, padded to 16 …
/// ```
fn record_header(length: u32, position: u64) -> [u8; RECORD_HEADER_LENGTH] {
    let mut bytes = [0; RECORD_HEADER_LENGTH];
    FieldsMut::new(&mut bytes).u32(length).u32(0).u64(position);
    bytes
}

/// A ring within this process. The capacity is a power of two, 128 at least.
pub fn anonymous(capacity: usize) -> Result<(Producer, Consumer), Error> {
    check_capacity(capacity)?;
    let path = Path::new("(ring in memory)");
    let memory = MapMut::anonymous(file_length(capacity)).map_err(Error::io("map", path))?;
    ends(memory, capacity, path)
}

/// Creates both ends of a new ring in zeroed memory.
fn ends<M: Memory>(
    memory: M,
    capacity: usize,
    path: &Path,
) -> Result<(Producer<M>, Consumer<M>), Error> {
    memory.store(DATA + capacity, END, Ordering::Relaxed);
    let ring = Ring { memory, capacity, path: path.to_owned() };
    Ok((Producer::over(ring.clone(), None)?, Consumer::over(ring, None)?))
}

/// The end that puts records in. There is one per ring at a time.
pub struct Producer<M = MapMut> {
    ring: Ring<M>,
    head: u64,
    /// The last `released` seen.
    released: u64,
    /// `None` for a ring without a file, which nobody else can open.
    _claim: Option<Claim>,
}

impl Producer {
    /// Creates a ring file, replacing any file of that name. The consumer opens it.
    pub fn create(path: &Path, capacity: usize) -> Result<Producer, Error> {
        Ring::create(path, capacity)?;
        Producer::open(path)
    }

    /// Opens a ring file to append after its last record. Fails if it has a producer in this process.
    pub fn open(path: &Path) -> Result<Producer, Error> {
        let (ring, claim) = Ring::open(path, Role::Producer)?;
        Producer::over(ring, Some(claim))
    }
}

impl<M: Memory> Producer<M> {
    fn over(ring: Ring<M>, claim: Option<Claim>) -> Result<Producer<M>, Error> {
        let (head, _, released) = ring.check_counters()?;
        Ok(Producer { ring, head, released, _claim: claim })
    }

    /// Appends and publishes one record, or returns `Full` and changes nothing.
    ///
    /// Panics if the record and its 16-byte header are larger than a quarter of the ring.
    #[inline]
    pub fn push(&mut self, bytes: &[u8], class: Class) -> Result<(), Full> {
        let capacity = self.ring.capacity;
        let length = RECORD_HEADER_LENGTH + padded(bytes.len());
        assert!(length <= capacity / 4, "a record larger than a quarter of its ring");
        let offset = self.ring.offset(self.head);
        let left = capacity - offset;
        let skipped = if length > left { left } else { 0 };
        if !self.has_room(skipped + length, class) {
            return Err(Full);
        }
        if skipped > 0 {
            // SAFETY: this is the only producer, and `has_room` has shown that these bytes are released.
            unsafe { self.ring.memory.write(DATA + offset, &record_header(WRAP, self.head)) };
            self.head += skipped as u64;
        }
        let offset = self.ring.offset(self.head);
        // SAFETY: as above. The consumer reads them only after the store of `HEAD`.
        unsafe {
            self.ring.memory.write(DATA + offset, &record_header(bytes.len() as u32, self.head));
            self.ring.memory.write(DATA + offset + RECORD_HEADER_LENGTH, bytes);
        }
        self.head += length as u64;
        // Publishes the bytes above.
        self.ring.memory.store(HEAD, self.head, Ordering::Release);
        Ok(())
    }

    /// Where the next record goes; it grows by the bytes that records take.
    #[cfg(test)]
    pub(crate) fn head(&self) -> u64 {
        self.head
    }

    /// Bytes that are not released yet.
    pub fn used(&mut self) -> u64 {
        self.reload_released();
        self.head - self.released
    }

    #[inline]
    fn has_room(&mut self, length: usize, class: Class) -> bool {
        let capacity = self.ring.capacity as u64;
        let bound = match class {
            Class::Order => capacity / 4 * 3,
            Class::Urgent => capacity,
        };
        let used = self.head + length as u64;
        if used - self.released <= bound {
            return true;
        }
        self.reload_released();
        used - self.released <= bound
    }

    /// Reloads `released`. Ignores an impossible value, because the other process is not trusted.
    fn reload_released(&mut self) {
        // Pairs with the consumer's store: it has finished reading the bytes that will be overwritten.
        let released = self.ring.memory.load(RELEASED, Ordering::Acquire);
        if (self.released..=self.head).contains(&released) {
            self.released = released;
        }
    }
}

/// The end that takes records out. There is one per ring at a time.
pub struct Consumer<M = MapMut> {
    ring: Ring<M>,
    taken: u64,
    released: u64,
    /// `None` for a ring without a file, which nobody else can open.
    _claim: Option<Claim>,
}

impl Consumer {
    /// Opens a ring file at `released`, so uncommitted records are taken again. Fails if it has a consumer in this
    /// process.
    pub fn open(path: &Path) -> Result<Consumer, Error> {
        let (ring, claim) = Ring::open(path, Role::Consumer)?;
        Consumer::over(ring, Some(claim))
    }
}

impl<M: Memory> Consumer<M> {
    fn over(ring: Ring<M>, claim: Option<Claim>) -> Result<Consumer<M>, Error> {
        let (_, _, released) = ring.check_counters()?;
        Ok(Consumer { ring, taken: released, released, _claim: claim })
    }

    /// Takes up to `count` records, oldest first, and returns their number. They stay in the ring until
    /// released.
    ///
    /// Errors: `Corrupt` if the producer wrote invalid data or the file was truncated. The caller must then
    /// discard the records taken in this call.
    #[inline]
    pub fn poll(&mut self, count: usize, mut take: impl FnMut(&[u8])) -> Result<usize, Error> {
        // Pairs with the producer's store: the bytes below are in place.
        let head = self.ring.memory.load(HEAD, Ordering::Acquire);
        if head == self.taken {
            return Ok(0);
        }
        let waiting = head.checked_sub(self.released);
        if head < self.taken || waiting.is_none_or(|bytes| bytes > self.ring.capacity as u64) {
            return Err(self.corrupt("the head position is invalid"));
        }
        let mut polled = 0;
        while self.taken < head && polled < count {
            polled += usize::from(self.take_one(head, &mut take)?);
        }
        if !self.ring.is_intact() {
            return Err(self.corrupt("the ring was cut short"));
        }
        self.ring.memory.store(TAKEN, self.taken, Ordering::Release);
        Ok(polled)
    }

    /// Takes one record or a wrap marker; true for a record.
    #[inline]
    fn take_one(&mut self, head: u64, take: &mut impl FnMut(&[u8])) -> Result<bool, Error> {
        let offset = self.ring.offset(self.taken);
        let left = self.ring.capacity - offset;
        let parse = |bytes: &[u8]| {
            let mut fields = Fields::new(bytes);
            Some((fields.u32()?, fields.u32()?, fields.u64()?))
        };
        // SAFETY: the producer writes nothing between `released` and `head`, and only this consumer releases.
        // `taken` is below `head`, and both are multiples of the header's length.
        let header = unsafe { self.ring.memory.read(DATA + offset, RECORD_HEADER_LENGTH, parse) };
        let Some((length, 0, position)) = header else {
            return Err(self.corrupt("a record has no header"));
        };
        if position != self.taken {
            return Err(self.corrupt("a record's header has the wrong position"));
        }
        let total = match length {
            WRAP => left,
            length => RECORD_HEADER_LENGTH.saturating_add(padded(length as usize)),
        };
        let end = self.taken.saturating_add(total as u64);
        if total > left || end > head {
            return Err(self.corrupt("a record extends past the head"));
        }
        if length != WRAP {
            let start = DATA + offset + RECORD_HEADER_LENGTH;
            // SAFETY: as above; the record ends at or below `head`.
            unsafe { self.ring.memory.read(start, length as usize, take) };
        }
        self.taken = end;
        Ok(length != WRAP)
    }

    /// Whether the producer has put something that was not taken yet.
    pub fn has_work(&self) -> bool {
        self.ring.memory.load(HEAD, Ordering::Acquire) != self.taken
    }

    /// The position of the next record to take. Records below it can be released once they are committed.
    pub fn taken(&self) -> u64 {
        self.taken
    }

    pub fn released(&self) -> u64 {
        self.released
    }

    /// Returns the space below `position` (a value of `taken`) to the producer.
    pub fn release(&mut self, position: u64) {
        assert!(position <= self.taken, "a release of records that were not taken");
        if position > self.released {
            self.released = position;
            // The reads of these bytes come before whatever the producer writes there next.
            self.ring.memory.store(RELEASED, position, Ordering::Release);
        }
    }

    /// Rewinds so that all unreleased records are taken again, after a leader change.
    pub fn rewind_to_released(&mut self) {
        // From any other position, a header could reach past `head`, where the producer writes.
        assert!(
            self.released.is_multiple_of(RECORD_HEADER_LENGTH as u64),
            "a release inside a record"
        );
        self.taken = self.released;
        self.ring.memory.store(TAKEN, self.taken, Ordering::Release);
    }

    #[cold]
    fn corrupt(&self, what: &'static str) -> Error {
        Error::corrupt(&self.ring.path, self.taken, what)
    }
}

/// The bytes of a ring.
///
/// ```text
///   0            8        12  16         24  128      256       384          512
///   | "OUTCRYRG" | format | 0 | capacity | … | head … | taken … | released … | records | "OUTCRYRG"
/// ```
#[derive(Clone)]
struct Ring<M> {
    memory: M,
    capacity: usize,
    path: PathBuf,
}

impl<M: Memory> Ring<M> {
    #[inline]
    fn is_intact(&self) -> bool {
        // The end marker must be read after the records.
        fence(Ordering::Acquire);
        self.memory.load(DATA + self.capacity, Ordering::Relaxed) == END
    }

    /// Where in the data a position lies.
    #[inline]
    fn offset(&self, position: u64) -> usize {
        (position & (self.capacity as u64 - 1)) as usize
    }

    /// Returns `head`, `taken` and `released`, or an error if they are inconsistent.
    fn check_counters(&self) -> Result<(u64, u64, u64), Error> {
        let released = self.memory.load(RELEASED, Ordering::Acquire);
        let taken = self.memory.load(TAKEN, Ordering::Acquire);
        let head = self.memory.load(HEAD, Ordering::Acquire);
        let used = head.checked_sub(released);
        let aligned = (head | released).is_multiple_of(RECORD_HEADER_LENGTH as u64);
        // No real ring gets this far, and beyond it additions could overflow.
        let is_absurd = head > u64::MAX / 2;
        if !aligned || is_absurd || used.is_none_or(|used| used > self.capacity as u64) {
            return Err(Error::corrupt(
                &self.path,
                HEAD as u64,
                "the ring's counters are inconsistent",
            ));
        }
        Ok((head, taken, released))
    }
}

fn check_capacity(capacity: usize) -> Result<(), Error> {
    if capacity.is_power_of_two() && capacity >= 128 {
        return Ok(());
    }
    Err(Error::Options { what: "the capacity of a ring must be a power of two, 128 at least" })
}

const fn file_length(capacity: usize) -> usize {
    capacity.saturating_add(DATA + size_of::<u64>())
}

impl Ring<MapMut> {
    fn create(path: &Path, capacity: usize) -> Result<(), Error> {
        check_capacity(capacity)?;
        let mut header = [0; 24];
        FieldsMut::new(&mut header).put(MAGIC).u32(RING_FORMAT).u32(0).u64(capacity as u64);
        Replacement::of(path).replace(&Disk, file_length(capacity) as u64, |file| {
            file.write_at(&header, 0)?;
            file.write_at(&MAGIC, (DATA + capacity) as u64)
        })?;
        Ok(())
    }

    fn open(path: &Path, role: Role) -> Result<(Ring<MapMut>, Claim), Error> {
        let (file, length) = open_at_least(&Disk, path, true, DATA)?;
        let mut header = [0; 24];
        file.read_at(&mut header, 0).map_err(Error::io("read", path))?;
        let capacity = capacity_in(&header, path)?;
        check_capacity(capacity)?;
        let memory = file.map_mut().map_err(Error::io("map", path))?;
        if memory.length() < file_length(capacity) {
            let expected = file_length(capacity) as u64;
            return Err(Error::Truncated { file: path.to_owned(), length, expected });
        }
        let claim = Claim::take(&memory, role)
            .ok_or_else(|| Error::AlreadyOpen { file: path.to_owned() })?;
        Ok((Ring { memory, capacity, path: path.to_owned() }, claim))
    }
}

fn capacity_in(header: &[u8; 24], path: &Path) -> Result<usize, Error> {
    let mut fields = Fields::new(header);
    if fields.take() != Some(MAGIC) {
        return Err(Error::corrupt(path, 0, "this is not a ring file"));
    }
    if fields.u32() != Some(RING_FORMAT) {
        return Err(Error::corrupt(path, 8, "this is a ring of another version"));
    }
    let _ = fields.u32();
    Ok(fields.u64().and_then(|capacity| usize::try_from(capacity).ok()).unwrap_or(0))
}

#[cfg(all(test, loom))]
mod model_tests {
    use super::*;
    use crate::memory::model::{Model, check};

    fn ring() -> (Producer<Model>, Consumer<Model>) {
        ends(Model::new(file_length(128)), 128, Path::new("model")).unwrap()
    }

    /// Records of a quarter of the ring, so that the fifth overwrites the first.
    fn record(number: u8) -> [u8; 16] {
        [number; 16]
    }

    fn push_or_yield(producer: &mut Producer<Model>, number: u8, class: Class) {
        while producer.push(&record(number), class).is_err() {
            loom::thread::yield_now();
        }
    }

    fn take_in_order(consumer: &mut Consumer<Model>, count: u8) {
        let mut next = 0;
        while next < count {
            let polled = consumer.poll(2, |bytes| {
                assert_eq!(bytes, record(next));
                next += 1;
            });
            if polled.unwrap() == 0 {
                loom::thread::yield_now();
            }
            consumer.release(consumer.taken());
        }
    }

    #[test]
    fn ring_records_arrive_whole_and_in_order_also_over_the_wrap() {
        check(|| {
            let (mut producer, mut consumer) = ring();
            let thread = loom::thread::spawn(move || {
                (0..6).for_each(|number| push_or_yield(&mut producer, number, Class::Urgent));
            });
            take_in_order(&mut consumer, 6);
            thread.join().unwrap();
        });
    }

    #[test]
    fn ring_records_can_be_taken_again_until_released() {
        check(|| {
            let (mut producer, mut consumer) = ring();
            let thread = loom::thread::spawn(move || {
                (0..4).for_each(|number| push_or_yield(&mut producer, number, Class::Order));
            });
            consumer.poll(1, |bytes| assert_eq!(bytes, record(0))).unwrap();
            consumer.rewind_to_released();
            take_in_order(&mut consumer, 4);
            thread.join().unwrap();
        });
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use protocol::random::Random;

    fn taken(consumer: &mut Consumer) -> Vec<Vec<u8>> {
        let mut records = Vec::new();
        consumer.poll(usize::MAX, |bytes| records.push(bytes.to_vec())).unwrap();
        records
    }

    fn push_until_full(producer: &mut Producer, class: Class) -> usize {
        std::iter::from_fn(|| producer.push(&[1; 16], class).ok()).count()
    }

    #[test]
    fn records_come_out_as_they_went_in_also_empty_and_odd_ones() {
        let (mut producer, mut consumer) = anonymous(1024).unwrap();
        let records: Vec<Vec<u8>> = [0, 1, 15, 16, 17, 100].map(|length| vec![7; length]).into();
        records.iter().for_each(|record| producer.push(record, Class::Order).unwrap());
        assert!(consumer.has_work());
        assert_eq!(taken(&mut consumer), records);
        assert!(!consumer.has_work());
        assert_eq!(taken(&mut consumer), Vec::<Vec<u8>>::new());
    }

    #[test]
    fn any_sequence_of_records_survives_the_wrap() {
        let (mut producer, mut consumer) = anonymous(1024).unwrap();
        let mut random = Random::new(3);
        let mut waiting = std::collections::VecDeque::new();
        let mut passed = 0;
        for number in 0..20_000 {
            let record = vec![number as u8; random.below(241) as usize];
            if producer.push(&record, Class::Urgent).is_ok() {
                waiting.push_back(record);
            }
            if random.chance(40, 100) {
                let count = random.below(5) as usize;
                let polled = consumer
                    .poll(count, |bytes| assert_eq!(Some(bytes), waiting.pop_front().as_deref()))
                    .unwrap();
                assert!(polled <= count);
                passed += polled;
                consumer.release(consumer.taken());
            }
        }
        assert!(passed > 5_000 && producer.head() > 50 * 1024);
    }

    #[test]
    fn orders_fill_three_quarters_and_cancels_the_rest() {
        let (mut producer, mut consumer) = anonymous(1024).unwrap();
        assert_eq!(push_until_full(&mut producer, Class::Order), 24);
        assert_eq!(push_until_full(&mut producer, Class::Urgent), 8);
        assert_eq!((producer.used(), producer.head()), (1024, 1024));
        // Taking gives no room, only releasing does.
        assert_eq!(taken(&mut consumer).len(), 32);
        assert_eq!(producer.push(&[], Class::Urgent), Err(Full));
        consumer.release(consumer.taken());
        assert_eq!(push_until_full(&mut producer, Class::Order), 24);
    }

    #[test]
    fn full_changes_nothing() {
        let (mut producer, mut consumer) = anonymous(128).unwrap();
        push_until_full(&mut producer, Class::Urgent);
        let head = producer.head();
        assert_eq!(producer.push(&[9; 16], Class::Urgent), Err(Full));
        assert_eq!((producer.head(), taken(&mut consumer).len()), (head, 4));
    }

    #[test]
    fn what_was_not_released_is_taken_again() {
        let (mut producer, mut consumer) = anonymous(1024).unwrap();
        (0..6u8).for_each(|n| producer.push(&[n], Class::Order).unwrap());
        consumer.poll(2, |_| {}).unwrap();
        let committed = consumer.taken();
        consumer.poll(2, |_| {}).unwrap();
        consumer.release(committed);
        consumer.rewind_to_released();
        assert_eq!((consumer.taken(), consumer.released()), (committed, committed));
        assert_eq!(taken(&mut consumer), [[2], [3], [4], [5]]);
    }

    #[test]
    fn a_ring_file_outlives_both_ends() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ring");
        let mut producer = Producer::create(&path, 4096).unwrap();
        producer.push(b"one", Class::Order).unwrap();
        producer.push(b"two", Class::Order).unwrap();
        let mut consumer = Consumer::open(&path).unwrap();
        consumer.poll(1, |bytes| assert_eq!(bytes, b"one")).unwrap();
        consumer.release(consumer.taken());
        consumer.poll(1, |bytes| assert_eq!(bytes, b"two")).unwrap();
        drop((producer, consumer));
        // A new consumer starts at the first unreleased record, a new producer after the last record.
        let mut producer = Producer::open(&path).unwrap();
        producer.push(b"three", Class::Order).unwrap();
        let mut consumer = Consumer::open(&path).unwrap();
        assert_eq!(taken(&mut consumer), [&b"two"[..], b"three"]);
        // A recreated ring is empty.
        Producer::create(&path, 4096).unwrap();
        assert_eq!(taken(&mut Consumer::open(&path).unwrap()).len(), 0);
    }

    #[test]
    fn what_a_killed_producer_left_half_written_is_never_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ring");
        for written in 0..=RECORD_HEADER_LENGTH + 64 {
            let mut killed = Producer::create(&path, 1024).unwrap();
            let mut consumer = Consumer::open(&path).unwrap();
            killed.push(b"whole", Class::Order).unwrap();
            let record = [&record_header(64, killed.head)[..], &[7; 64]].concat();
            // SAFETY: this is the only producer, and these bytes are above its head.
            unsafe { killed.ring.memory.write(DATA + killed.head as usize, &record[..written]) };
            assert_eq!(taken(&mut consumer), [b"whole"]);
            drop(killed);
            Producer::open(&path).unwrap().push(b"next", Class::Order).unwrap();
            assert_eq!(taken(&mut consumer), [b"next"]);
        }
    }

    #[test]
    fn a_record_whose_end_was_cut_off_with_the_file_does_not_count() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ring");
        Producer::create(&path, 1024).unwrap().push(&[7; 64], Class::Order).unwrap();
        let mut consumer = Consumer::open(&path).unwrap();
        let file = std::fs::File::options().write(true).open(&path).unwrap();
        file.set_len(DATA as u64 + 50).unwrap();
        assert!(matches!(consumer.poll(1, |_| {}), Err(Error::Corrupt { .. })));
    }

    #[test]
    fn a_damaged_ring_file_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ring");
        let cases: [(usize, u8); 6] = [(0, 1), (8, 9), (16, 3), (17, 0xFF), (128, 1), (384, 32)];
        for (at, value) in cases {
            Producer::create(&path, 4096).unwrap();
            let mut bytes = std::fs::read(&path).unwrap();
            bytes[at] = value;
            std::fs::write(&path, &bytes).unwrap();
            assert!(Consumer::open(&path).is_err() && Producer::open(&path).is_err(), "byte {at}");
        }
        std::fs::write(&path, [0; 100]).unwrap();
        assert!(matches!(Consumer::open(&path), Err(Error::Truncated { .. })));
    }

    #[test]
    fn nonsense_in_a_record_is_an_error_and_no_panic() {
        use std::os::unix::fs::FileExt;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ring");
        let file = |path| std::fs::OpenOptions::new().write(true).open(path).unwrap();
        // Lengths, the zero, the position; then the head.
        for (at, bytes) in [
            (512, [0xF0; 4]),
            (512, [0xFF, 0xFF, 0xFF, 0x7F]),
            (512, [0xFE, 0xFF, 0xFF, 0xFF]),
            (516, [1; 4]),
            (520, [1; 4]),
            (128, [0, 0xFF, 0, 0]),
        ] {
            let mut producer = Producer::create(&path, 1024).unwrap();
            producer.push(&[1; 100], Class::Order).unwrap();
            let mut consumer = Consumer::open(&path).unwrap();
            file(&path).write_all_at(&bytes, at).unwrap();
            let error = consumer.poll(10, |_| {}).unwrap_err();
            assert!(matches!(error, Error::Corrupt { .. }), "{at}: {error}");
        }
    }

    #[test]
    fn a_capacity_that_is_no_power_of_two_is_rejected() {
        for capacity in [0, 64, 100, 1000, 1025] {
            assert!(matches!(anonymous(capacity), Err(Error::Options { .. })), "{capacity}");
        }
    }

    #[test]
    fn two_threads_pass_a_hundred_thousand_records() {
        const COUNT: u64 = 100_000;
        let (mut producer, mut consumer) = anonymous(4096).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                for number in 0..COUNT {
                    let record = [number.to_le_bytes(); 3].concat();
                    while producer.push(&record, Class::Order).is_err() {
                        std::thread::yield_now();
                    }
                }
            });
            let mut next = 0;
            while next < COUNT {
                let polled = consumer.poll(64, |bytes| {
                    assert_eq!(bytes, [u64::to_le_bytes(next); 3].concat());
                    next += 1;
                });
                if polled.unwrap() == 0 {
                    std::thread::yield_now();
                }
                consumer.release(consumer.taken());
            }
        });
    }

    #[test]
    fn a_ring_has_one_producer_and_one_consumer_under_any_name() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ring");
        let link = folder.path().join("link");
        let producer = Producer::create(&path, 1024).unwrap();
        let consumer = Consumer::open(&path).unwrap();
        std::fs::hard_link(&path, &link).unwrap();
        for name in [&path, &link] {
            assert!(matches!(Producer::open(name), Err(Error::AlreadyOpen { .. })));
            assert!(matches!(Consumer::open(name), Err(Error::AlreadyOpen { .. })));
        }
        drop(producer);
        assert!(Producer::open(&path).is_ok() && Consumer::open(&path).is_err());
        drop(consumer);
        assert!(Consumer::open(&path).is_ok());
    }

    #[test]
    fn a_consumer_does_not_rewind_into_a_record() {
        let (mut producer, mut consumer) = anonymous(1024).unwrap();
        producer.push(&[1; 16], Class::Order).unwrap();
        taken(&mut consumer);
        consumer.release(consumer.taken() - 1);
        assert!(std::thread::spawn(move || consumer.rewind_to_released()).join().is_err());
    }
}
