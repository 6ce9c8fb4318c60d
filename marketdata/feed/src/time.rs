//! Conversion of external timestamps, in any unit, to nanoseconds.

use protocol::{MILLISECOND_NS, SECOND_NS};

const MICROSECOND_NS: u64 = 1_000;

/// Returns the unit, in nanoseconds, of a stamp that counts from 1970.
///
/// From 2001 to 2286, seconds have 10 digits, milliseconds 13, microseconds 16 and nanoseconds 19, so the
/// length implies the unit. `otherwise` is returned for a stamp outside that range.
pub fn unit_ns(stamp: u64, otherwise: u64) -> u64 {
    match stamp {
        1_000_000_000..10_000_000_000 => SECOND_NS,
        1_000_000_000_000..10_000_000_000_000 => MILLISECOND_NS,
        1_000_000_000_000_000..10_000_000_000_000_000 => MICROSECOND_NS,
        1_000_000_000_000_000_000.. => 1,
        _ => otherwise,
    }
}

/// Converts a venue's stamp to nanoseconds since 1970; 0 stays 0. Venues use milliseconds unless a finer
/// unit is requested.
pub fn event_ns(stamp: u64) -> u64 {
    stamp.saturating_mul(unit_ns(stamp, MILLISECOND_NS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_length_of_a_stamp_implies_its_unit() {
        let expected = 1_723_161_256_000_000_000;
        for stamp in
            [1_723_161_256, 1_723_161_256_000, 1_723_161_256_000_000, 1_723_161_256_000_000_000]
        {
            assert_eq!(event_ns(stamp), expected, "{stamp}");
        }
        assert_eq!((event_ns(0), event_ns(7)), (0, 7_000_000));
        assert_eq!(event_ns(u64::MAX), u64::MAX);
    }
}
