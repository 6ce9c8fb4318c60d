//! Recognizes code that times a piece of work, and enlarges it until it takes time, as .NET does. It reads the clock
//! so rarely that counting the reads would not find it before the work takes hours.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicI64, AtomicU32};

/// The work between reads does not grow so evenly, and this often in a row, in ordinary code.
const DOUBLINGS_MAX: u32 = 6;
const GROWTHS_MAX: u32 = 8;

/// The reads of one thread. All times are its CPU time.
pub(crate) struct GrowingWork {
    last_read: AtomicI64,
    /// The time before each of the last two reads, the newer first.
    gaps: [AtomicI64; 2],
    /// The length of the piece before the last one.
    oldest_piece: AtomicI64,
    doublings: AtomicU32,
    growths: AtomicU32,
}

impl GrowingWork {
    pub(crate) const fn new() -> GrowingWork {
        GrowingWork {
            last_read: AtomicI64::new(0),
            gaps: [const { AtomicI64::new(0) }; _],
            oldest_piece: AtomicI64::new(0),
            doublings: AtomicU32::new(0),
            growths: AtomicU32::new(0),
        }
    }

    pub(crate) fn reset(&self) {
        self.doublings.store(0, Relaxed);
        self.growths.store(0, Relaxed);
    }

    /// Whether this read ends a piece of work that has grown many times.
    pub(crate) fn is_ended_by_read(&self, cpu_time: i64) -> bool {
        let gap = cpu_time - self.last_read.swap(cpu_time, Relaxed);
        let previous = self.gaps[0].swap(gap, Relaxed);
        let earlier = self.gaps[1].swap(previous, Relaxed);
        self.has_grown(earlier, previous, gap) || self.has_doubled(earlier, previous, gap)
    }

    /// For one read after each piece, which is a quarter longer than the last.
    fn has_grown(&self, earlier: i64, previous: i64, gap: i64) -> bool {
        let fits = (earlier * 5 / 4..earlier * 5 / 2).contains(&gap)
            && (earlier * 3 / 4..gap * 5 / 4).contains(&previous);
        let count = self.growths.load(Relaxed);
        let count = if fits { count + 1 } else { count.saturating_sub(2) };
        self.growths.store(count, Relaxed);
        count >= GROWTHS_MAX
    }

    /// For one read before and one after each piece, which is twice as long as the last.
    fn has_doubled(&self, earlier: i64, previous: i64, gap: i64) -> bool {
        let begins_piece = gap < previous / 2 && earlier < previous / 2;
        if begins_piece {
            return false;
        }
        // An interrupt can lengthen a piece. Starting over would make the work 64 times as long.
        let oldest = self.oldest_piece.swap(earlier, Relaxed);
        let is_double = |size: i64| (size * 7 / 5..size * 3).contains(&gap);
        let fits = (is_double(earlier) || is_double(2 * oldest)) && previous < gap / 2;
        let may_be_noise = gap > earlier.min(oldest) / 2 && previous < gap / 8;
        let count = match self.doublings.load(Relaxed) {
            count if fits => count + 1,
            count if may_be_noise => count.saturating_sub(1),
            _ => 0,
        };
        self.doublings.store(count, Relaxed);
        count >= DOUBLINGS_MAX
    }
}
