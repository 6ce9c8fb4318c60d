//! The time-weighted growth of an account's value, which transfers do not change.

use rkyv::{Archive, Deserialize, Serialize};

use crate::math::{Ratio, mul_div};

/// The growth of an account that has neither gained nor lost.
const NO_GROWTH: i128 = 10i128.pow(18);

#[derive(Debug, Clone, Copy, Archive, Serialize, Deserialize)]
pub(crate) struct Growth {
    /// The growth and the value just after the last transfer.
    at_transfer: (i128, i128),
    now: i128,
    peak: i128,
    pub(crate) drawdown_max: Ratio,
    /// The account has had a value, so that ratios exist.
    pub(crate) is_defined: bool,
    /// An account with loans can lose more than it has.
    pub(crate) may_be_negative: bool,
}

impl Default for Growth {
    fn default() -> Growth {
        Growth {
            at_transfer: (NO_GROWTH, 0),
            now: NO_GROWTH,
            peak: NO_GROWTH,
            drawdown_max: Ratio(0),
            is_defined: false,
            may_be_negative: false,
        }
    }
}

impl Growth {
    /// Continues from the value after a transfer.
    pub(crate) fn restart(&mut self, value: i128) {
        // A growth below 0 stays, because a later gain would multiply the loss.
        self.at_transfer = (self.now, if self.now < 0 { 0 } else { value });
        // An account that begins in debt has no return.
        if self.may_be_negative && value < 0 && self.now == NO_GROWTH {
            self.is_defined = false;
        }
    }

    pub(crate) fn total_return(&self) -> Ratio {
        Ratio::of(self.now - NO_GROWTH, NO_GROWTH).unwrap_or_default()
    }

    /// Returns the current drawdown.
    pub(crate) fn mark(&mut self, value: i128) -> Ratio {
        if let (growth, base @ 1..) = self.at_transfer {
            let counted = if self.may_be_negative { value } else { value.max(0) };
            self.now = mul_div(growth, counted, base);
            self.is_defined = true;
        }
        self.peak = self.peak.max(self.now);
        let drawdown = Ratio::of(self.peak - self.now, self.peak).unwrap_or_default();
        self.drawdown_max = self.drawdown_max.max(drawdown);
        drawdown
    }
}
