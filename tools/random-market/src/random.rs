//! How random markets draw.

use protocol::random::Random;

pub(crate) trait Draw {
    fn one_in(&mut self, bound: u64) -> bool;

    /// Mostly small: 0 … 63, each half as far twice as often.
    fn distance(&mut self) -> i64;
}

impl Draw for Random {
    fn one_in(&mut self, bound: u64) -> bool {
        self.below(bound) == 0
    }

    fn distance(&mut self) -> i64 {
        let bits = self.below(7);
        self.below(1 << bits) as i64
    }
}
