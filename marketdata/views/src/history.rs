//! The lists of rows that hold the public history.

use history_files::Blocks;

use crate::candles::Candles;
use crate::market::{Instrument, Market};
use crate::trades::Trades;

impl Market {
    /// Returns all lists of rows, by instrument. That order is part of the saved format.
    pub fn history_lists(&mut self) -> Vec<&mut Blocks> {
        let mut lists = Vec::new();
        for Instrument { trades, candles, contract, .. } in &mut self.instruments {
            lists.extend([trades.rows.blocks(), trades.aggregates.blocks()]);
            lists.extend(candles.lists());
            let prices = contract.iter_mut().flat_map(|contract| &mut contract.prices.0);
            lists.extend(prices.flat_map(Candles::ring_lists));
        }
        lists
    }

    /// Takes rows from `rebuilt` in place of those that a load has lost with a file. Both must be as of the same
    /// command. Returns the symbols whose history is still shorter than it was.
    pub fn repair_history(&mut self, rebuilt: &Market) -> Vec<String> {
        let mut shortened = Vec::new();
        for (instrument, rebuilt) in self.instruments.iter_mut().zip(&rebuilt.instruments) {
            let mut lacks_rows = instrument.trades.rows.repair(&rebuilt.trades.rows, 0);
            lacks_rows |= instrument.trades.aggregates.repair(&rebuilt.trades.aggregates, 0);
            for (candles, rebuilt) in instrument.all_candles_mut().zip(rebuilt.all_candles()) {
                lacks_rows |= candles.repair(rebuilt);
            }
            if lacks_rows {
                shortened.push(instrument.symbol().to_owned());
            }
        }
        shortened
    }
}

impl Instrument {
    /// Whether the loaded trades and bars are in order.
    pub(crate) fn has_sorted_history(&self) -> bool {
        let Trades { rows, aggregates } = &self.trades;
        rows.is_sorted_by(|row, next| row.id < next.id && row.stamp <= next.stamp)
            && aggregates.is_sorted_by(|row, next| row.id < next.id && row.stamp <= next.stamp)
            && self.all_candles().all(Candles::is_sorted)
    }

    /// The candles of its trades, and those of a contract's prices.
    fn all_candles(&self) -> impl Iterator<Item = &Candles> {
        let prices = self.contract.iter().flat_map(|contract| &contract.prices.0);
        [&self.candles].into_iter().chain(prices)
    }

    pub(crate) fn all_candles_mut(&mut self) -> impl Iterator<Item = &mut Candles> {
        let prices = self.contract.iter_mut().flat_map(|contract| &mut contract.prices.0);
        [&mut self.candles].into_iter().chain(prices)
    }
}
