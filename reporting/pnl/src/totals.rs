//! The sums over the fills of a symbol or a position.

use rkyv::{Archive, Deserialize, Serialize};

/// Sums over fills, in the quote asset of the report.
#[derive(Debug, Clone, Copy, Default, Archive, Serialize, Deserialize)]
pub(crate) struct Totals {
    pub(crate) fills: u64,
    pub(crate) realized: i128,
    pub(crate) fees: i128,
    pub(crate) borrow_fees: i128,
    pub(crate) turnover: i128,
    pub(crate) maker_turnover: i128,
    pub(crate) slippage: i128,
    /// The turnover of the fills whose slippage is known.
    pub(crate) measured_turnover: i128,
}

impl Totals {
    pub(crate) fn converted(self, convert: impl Fn(i128) -> i128) -> Totals {
        Totals {
            fills: self.fills,
            realized: convert(self.realized),
            fees: convert(self.fees),
            borrow_fees: convert(self.borrow_fees),
            turnover: convert(self.turnover),
            maker_turnover: convert(self.maker_turnover),
            slippage: convert(self.slippage),
            measured_turnover: convert(self.measured_turnover),
        }
    }

    pub(crate) fn add(&mut self, other: &Totals) {
        self.fills += other.fills;
        self.realized += other.realized;
        self.fees += other.fees;
        self.borrow_fees += other.borrow_fees;
        self.turnover += other.turnover;
        self.maker_turnover += other.maker_turnover;
        self.slippage += other.slippage;
        self.measured_turnover += other.measured_turnover;
    }
}
