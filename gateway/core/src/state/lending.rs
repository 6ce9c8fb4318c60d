//! A stock's lending terms as an operator writes them, in the configuration and in the admin API.

use protocol::{Quantity, SCALE};

use crate::exchange_info::shape::decimal_text;

/// 1,000 % a year, which stocks that are hard to borrow have reached.
pub const BORROW_FEE_MAX: u32 = 10 * SCALE as u32;
/// The word for a borrowable quantity without a limit.
pub const UNLIMITED: &str = "unlimited";

pub fn borrowable_text(borrowable: Quantity) -> String {
    if borrowable == Quantity::MAX {
        UNLIMITED.to_owned()
    } else {
        decimal_text(borrowable.0.into())
    }
}
