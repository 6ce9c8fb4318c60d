//! Decides when an account has traded too much for its result to be believed, and says why.

use std::collections::BTreeMap;

use protocol::Amount;

use crate::math::{Ratio, UNIT};
use crate::size::Size;
use crate::summary::Summary;
use crate::text::{percent, rounded};

const VOLUME_SHARE_MAX: Ratio = Ratio(UNIT / 10);
/// The impact may be one part in this many of the trading profit.
const PROFIT_PARTS: i128 = 5;
/// A cost below one part in this many of the funds gets no warning.
const FUNDS_PARTS: i128 = 1_000;
/// The most symbols that get a warning about their depth.
const DEPTH_WARNINGS_MAX: usize = 3;

impl Summary {
    /// By symbol, because both position sides of a contract have the same size.
    fn sizes(&self) -> BTreeMap<&str, Size> {
        self.symbols
            .iter()
            .filter_map(|traded| Some((traded.symbol.as_str(), traded.size?)))
            .collect()
    }

    /// The largest share of an hour's volume, and its symbol.
    pub fn volume_share(&self) -> Option<(Ratio, &str)> {
        self.sizes()
            .into_iter()
            .filter_map(|(symbol, size)| Some((size.share_max?.0, symbol)))
            .max()
    }

    /// The low and the high estimate. `None` if no traded mirror has a volume.
    pub fn impact(&self) -> Option<[Amount; 2]> {
        let known = self.sizes().into_values().filter(|size| size.share_max.is_some());
        known.map(|size| size.impact).reduce(|sum, more| [sum[0] + more[0], sum[1] + more[1]])
    }

    /// Takes [`Size::known_depth`] by symbol.
    pub fn set_known_depths(&mut self, depths: &BTreeMap<String, [Option<Ratio>; 2]>) {
        for traded in &mut self.symbols {
            if let Some((size, depth)) = traded.size.as_mut().zip(depths.get(&traded.symbol)) {
                size.known_depth = *depth;
            }
        }
    }

    /// Whether a cost is too small to matter, whatever its share of the profit is.
    pub fn is_negligible(&self, cost: Amount) -> bool {
        let funds = self.start_value.max(self.start_value + self.transfers);
        cost.0 < funds.0 / FUNDS_PARTS
    }

    pub fn size_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some((share, symbol)) =
            self.volume_share().filter(|(share, _)| *share > VOLUME_SHARE_MAX)
        {
            warnings.push(format!(
                "The bot traded up to {} of the market's volume in {symbol}. A real market would have reacted: try smaller orders.",
                percent(Some(share))
            ));
        }
        if let Some([low, high]) = self.impact()
            && high.0 > self.trading_profit().0.abs() / PROFIT_PARTS
            && !self.is_negligible(high)
        {
            warnings.push(format!(
                "The market impact of these orders was not charged. It would have cost about {} to {} {}, which can be \
                 more than a fifth of the trading profit or loss: try smaller orders.",
                self.money(low),
                self.money(high),
                self.quote
            ));
        }
        let of_depth =
            self.sizes().into_iter().filter_map(|(symbol, size)| depth_warning(symbol, &size));
        warnings.extend(of_depth.take(DEPTH_WARNINGS_MAX));
        warnings
    }
}

fn depth_warning(symbol: &str, size: &Size) -> Option<String> {
    let mut sides = size.sweep_max.into_iter().zip(size.known_depth);
    let passed =
        sides.find_map(|(sweep, known)| Some((sweep, known.filter(|known| sweep > *known)?)));
    let distance = |ratio: Ratio| rounded(Amount(ratio.0 * 100), 3);
    let fact = match passed {
        Some((_, Ratio(0))) => {
            "went beyond the best price, and the levels behind that are generated".to_owned()
        }
        Some((sweep, known)) => {
            format!(
                "went {} % into a book that is known for {} %",
                distance(sweep),
                distance(known)
            )
        }
        None if size.exhausting_orders > 0 => {
            "used up a side of the book, and its rest expired".to_owned()
        }
        None => return None,
    };
    Some(format!(
        "An order in {symbol} passed the known depth: it {fact}. Try smaller orders, or a deeper book."
    ))
}
