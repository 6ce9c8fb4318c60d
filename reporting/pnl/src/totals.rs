//! The sums over the fills of a symbol or a position.

/// Sums over fills, in the quote asset of the report.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Totals {
    pub(crate) fills: u64,
    pub(crate) realized: i128,
    pub(crate) fees: i128,
    pub(crate) turnover: i128,
    pub(crate) maker_turnover: i128,
    pub(crate) slippage: i128,
    /// The turnover of the fills whose slippage is known.
    pub(crate) measured_turnover: i128,
}

impl Totals {
    pub(crate) fn add(&mut self, other: &Totals) {
        self.fills += other.fills;
        self.realized += other.realized;
        self.fees += other.fees;
        self.turnover += other.turnover;
        self.maker_turnover += other.maker_turnover;
        self.slippage += other.slippage;
        self.measured_turnover += other.measured_turnover;
    }
}
