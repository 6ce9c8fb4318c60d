//! Burst detection: the peak number of commands in a short window, which an average over a second hides.

use std::collections::VecDeque;

/// The names of the windows, and their lengths in nanoseconds. The longest comes last.
pub(super) const BURST_WINDOWS: [(&str, u64); 2] = [("1ms", 1_000_000), ("10ms", 10_000_000)];
/// The most arrivals within the longest window that are counted.
const ARRIVALS_MAX: usize = 1 << 16;

/// The peak number of commands within one window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Burst {
    pub commands: u32,
    /// When its last command arrived, in nanoseconds since the start.
    pub at: u64,
}

/// One for each of [`BURST_WINDOWS`].
pub type Bursts = [Burst; BURST_WINDOWS.len()];

pub(super) fn greatest(bursts: &mut Bursts, others: &Bursts) {
    for (burst, other) in bursts.iter_mut().zip(others) {
        if other.commands > burst.commands {
            *burst = *other;
        }
    }
}

/// The arrivals of commands within the longest window.
///
/// **Invariants:** `within` has the number of arrivals in each window that ends with the newest one.
#[derive(Debug, Default)]
pub(super) struct BurstCounter {
    /// The time of each, and the number of all commands before it.
    arrivals: VecDeque<(u64, u64)>,
    commands: u64,
    within: [usize; BURST_WINDOWS.len()],
}

impl BurstCounter {
    /// Adds the newest commands. Returns the number of commands in each window that ends with them.
    pub(super) fn add(&mut self, at: u64, more: u32) -> Bursts {
        let BurstCounter { arrivals, commands, within } = self;
        if arrivals.len() >= ARRIVALS_MAX {
            arrivals.pop_front();
        }
        arrivals.push_back((at, *commands));
        *commands += u64::from(more);
        let all = arrivals.len();
        let mut bursts = Bursts::default();
        for ((burst, within), (_, length)) in bursts.iter_mut().zip(&mut *within).zip(BURST_WINDOWS)
        {
            *within = all.min(*within + 1);
            while arrivals[all - *within].0 + length <= at {
                *within -= 1;
            }
            *burst = Burst { commands: (*commands - arrivals[all - *within].1) as u32, at };
        }
        for _ in *within.iter().max().unwrap_or(&0)..all {
            arrivals.pop_front();
        }
        bursts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_within_any_moment_are_found_wherever_it_begins() {
        let (mut crowd, mut most) = (BurstCounter::default(), Bursts::default());
        // 3 within 1 ms over the edge of a millisecond, 5 within 10 ms.
        for at in [100, 6_900, 7_100, 7_899, 7_901, 10_000, 16_901] {
            greatest(&mut most, &crowd.add(at * 1_000, 1));
        }
        assert_eq!(most[0], Burst { commands: 3, at: 7_899_000 });
        assert_eq!(most[1], Burst { commands: 6, at: 10_000_000 });
        // Commands that arrive together enter and leave a window together.
        assert_eq!(crowd.add(17_000_000, 64).map(|burst| burst.commands), [65, 69]);
        assert_eq!(crowd.add(18_000_000, 2).map(|burst| burst.commands), [2, 68]);
    }
}
