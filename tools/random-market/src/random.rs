//! The random distributions of the markets.

use protocol::random::Random;

pub trait RandomExt {
    fn one_in(&mut self, bound: u64) -> bool;

    /// A number from 0 to 63. Each halving of the range is about twice as likely, so most are small.
    fn distance(&mut self) -> i64;
}

impl RandomExt for Random {
    fn one_in(&mut self, bound: u64) -> bool {
        self.below(bound) == 0
    }

    fn distance(&mut self) -> i64 {
        let bits = self.below(7);
        self.below(1 << bits) as i64
    }
}
