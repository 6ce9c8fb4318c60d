//! The signals of an order book: imbalance at a chosen depth, microprice, and order flow imbalance. Every output
//! computes them here, exactly (docs/reference/feed.md).

use std::fmt;
use std::str::FromStr;

use protocol::feed::{FEED_SCALE_MAX, FeedLevel};
use protocol::number::SCALE;
use protocol::{Price, Side};

use crate::depth::Depth;
use crate::obi::{Imbalance, OBI_LEVELS};

/// The most depths of one request.
const DEPTHS_MAX: usize = 8;
/// The width of a band counts in hundredths of a basis point. This many are the whole mid price.
const BAND_SCALE: u32 = 1_000_000;

/// The part of a book over which an imbalance is computed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObiDepth {
    /// This many of the best levels of each side.
    Levels(u32),
    /// The levels within this distance of the mid price, in hundredths of a basis point.
    Band(u32),
}

impl FromStr for ObiDepth {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<ObiDepth, &'static str> {
        let band = |text| {
            let (width, unit) = (Price::parse(text).ok()?.0, SCALE / 100);
            let units = u32::try_from(width / unit).ok().filter(|_| width.is_multiple_of(unit))?;
            (1..=BAND_SCALE).contains(&units).then_some(ObiDepth::Band(units))
        };
        let depth = match text.strip_suffix("bps") {
            Some(width) => band(width),
            None => text.parse().ok().filter(|it| *it > 0).map(ObiDepth::Levels),
        };
        depth.ok_or("a depth is a number of levels, such as 5, or a band from 0.01bps to 10000bps")
    }
}

impl fmt::Display for ObiDepth {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            ObiDepth::Levels(count) => write!(out, "{count}"),
            ObiDepth::Band(units) => {
                let width = format!("{}.{:02}", units / 100, units % 100);
                write!(out, "{}bps", width.trim_end_matches('0').trim_end_matches('.'))
            }
        }
    }
}

/// The depths of one request; by default 5, 10 and 20 levels.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObiDepths([Option<ObiDepth>; DEPTHS_MAX]);

impl ObiDepths {
    pub fn iter(&self) -> impl Iterator<Item = ObiDepth> {
        self.0.iter().flatten().copied()
    }
}

impl Default for ObiDepths {
    fn default() -> ObiDepths {
        ObiDepths(std::array::from_fn(|at| Some(ObiDepth::Levels(*OBI_LEVELS.get(at)? as u32))))
    }
}

impl FromStr for ObiDepths {
    type Err = &'static str;

    /// The separator is a comma, or in the name of a stream an underscore.
    fn from_str(text: &str) -> Result<ObiDepths, &'static str> {
        let mut depths = [None; DEPTHS_MAX];
        for (at, part) in text.split([',', '_']).enumerate() {
            let depth = Some(part.trim().parse()?);
            if depths.contains(&depth) {
                return Err("name each depth once");
            }
            *depths.get_mut(at).ok_or("name at most 8 depths")? = depth;
        }
        Ok(ObiDepths(depths))
    }
}

/// A book by price level, in units of its own.
pub trait LevelBook {
    /// Price and quantity, from the best price outwards.
    fn price_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)>;

    /// The worst price down to which no level is missing; `None` if the whole side is known.
    fn complete_to(&self, _side: Side) -> Option<u64> {
        None
    }

    /// The levels from the best price outwards, up to the first that may be missing.
    fn known_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> {
        let end = self.complete_to(side);
        self.price_levels(side)
            .take_while(move |(price, _)| end.is_none_or(|end| !is_worse(side, *price, end)))
    }

    fn best_levels(&self) -> BestLevels {
        let [bid, ask] = [Side::Buy, Side::Sell].map(|side| {
            self.price_levels(side).next().map(|(price, quantity)| FeedLevel { price, quantity })
        });
        BestLevels { bid, ask }
    }

    /// `None` if levels within the depth may be missing, or if the totals are too large. A band is empty in a book
    /// without a mid price.
    fn imbalance(&self, depth: ObiDepth) -> Option<Imbalance> {
        let [bids, asks] = [Side::Buy, Side::Sell].map(|side| match depth {
            ObiDepth::Levels(count) => total_of_levels(self, side, count as usize),
            ObiDepth::Band(width) => total_of_band(self, side, width),
        });
        Imbalance::new(bids?, asks?)
    }
}

impl LevelBook for Depth {
    fn price_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> {
        self.levels(side).map(|it| (it.price.0, it.quantity.0.unsigned_abs()))
    }
}

fn is_worse(side: Side, price: u64, other: u64) -> bool {
    if side == Side::Buy { price < other } else { price > other }
}

fn total_of_levels(book: &(impl LevelBook + ?Sized), side: Side, count: usize) -> Option<u128> {
    let (mut total, mut found, mut worst) = (0_u128, 0, 0);
    for (price, quantity) in book.price_levels(side).take(count) {
        (total, found, worst) = (total.checked_add(quantity)?, found + 1, price);
    }
    let is_known = |end| found == count && !is_worse(side, worst, end);
    book.complete_to(side).is_none_or(is_known).then_some(total)
}

fn total_of_band(book: &(impl LevelBook + ?Sized), side: Side, width: u32) -> Option<u128> {
    let BestLevels { bid: Some(bid), ask: Some(ask) } = book.best_levels() else { return Some(0) };
    let twice_mid = u128::from(bid.price) + u128::from(ask.price);
    let (whole, width) = (u128::from(BAND_SCALE), u128::from(width));
    let edge = match side {
        Side::Buy => (twice_mid * whole.saturating_sub(width)).div_ceil(2 * whole),
        Side::Sell => twice_mid * (whole + width) / (2 * whole),
    };
    let edge = u64::try_from(edge).unwrap_or(u64::MAX);
    if book.complete_to(side).is_some_and(|end| is_worse(side, edge, end)) {
        return None;
    }
    let mut within = book.price_levels(side).take_while(|it| !is_worse(side, it.0, edge));
    within.try_fold(0_u128, |total, level| total.checked_add(level.1))
}

/// The best bid and ask.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BestLevels {
    pub bid: Option<FeedLevel>,
    pub ask: Option<FeedLevel>,
}

impl BestLevels {
    /// The mean of both prices, each weighted by the quantity of the other side. It is in units of 10^-12, rounded
    /// half to even. `None` if a side is empty, or if the numbers are too large.
    pub fn microprice(&self, price_scale: u8) -> Option<u128> {
        let (bid, ask) = (self.bid?, self.ask?);
        let (low, high) = if bid.price <= ask.price { (bid, ask) } else { (ask, bid) };
        let factor = 10_u128.pow(FEED_SCALE_MAX.checked_sub(price_scale)?.into());
        let total = low.quantity.checked_add(high.quantity)?;
        let weighted = (u128::from(high.price - low.price) * factor).checked_mul(low.quantity)?;
        let floor = u128::from(low.price) * factor + weighted.checked_div(total)?;
        let (below, above) = (weighted % total, total - weighted % total);
        Some(floor + u128::from(below > above || below == above && floor % 2 == 1))
    }

    /// The order flow imbalance of Cont, Kukanov and Stoikov (2014) between two states: the quantity that was added
    /// at the best bid, minus that at the best ask. A side that is empty in either state adds nothing.
    pub fn order_flow_since(&self, before: &BestLevels) -> i128 {
        let added = |side, before: Option<FeedLevel>, now: Option<FeedLevel>| {
            let Some((before, now)) = before.zip(now) else { return 0 };
            let came = if is_worse(side, now.price, before.price) { 0 } else { now.quantity };
            let left = if is_worse(side, before.price, now.price) { 0 } else { before.quantity };
            came.wrapping_sub(left).cast_signed()
        };
        added(Side::Buy, before.bid, self.bid).wrapping_sub(added(Side::Sell, before.ask, self.ask))
    }
}

/// All signals of one state of a book. Prices and quantities are at the book's scales.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Signals {
    pub price_scale: u8,
    pub quantity_scale: u8,
    pub best: BestLevels,
    /// In units of 10^-12.
    pub microprice: Option<u128>,
    pub imbalances: Vec<(ObiDepth, Option<Imbalance>)>,
}

impl Signals {
    pub fn of(
        book: &impl LevelBook,
        (price_scale, quantity_scale): (u8, u8),
        depths: &ObiDepths,
    ) -> Signals {
        let best = book.best_levels();
        Signals {
            price_scale,
            quantity_scale,
            best,
            microprice: best.microprice(price_scale),
            imbalances: depths.iter().map(|it| (it, book.imbalance(it))).collect(),
        }
    }

    /// Explains why an imbalance is missing, if one is.
    pub fn problem(&self) -> Option<String> {
        let (depth, _) = self.imbalances.iter().find(|it| it.1.is_none())?;
        Some(format!(
            "the depth {depth} reaches beyond the known levels: choose a smaller one, or raise feed.levels_max"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Bids of 99, 98 and 90, and asks of 101, 102 and 110. The bids are complete down to this price.
    struct Sample(Option<u64>);

    impl LevelBook for Sample {
        fn price_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> {
            match side {
                Side::Buy => [(99, 3), (98, 10), (90, 100)].into_iter(),
                Side::Sell => [(101, 1), (102, 20), (110, 200)].into_iter(),
            }
        }

        fn complete_to(&self, side: Side) -> Option<u64> {
            self.0.filter(|_| side == Side::Buy)
        }
    }

    fn totals(book: &Sample, depth: &str) -> Option<(u128, u128)> {
        book.imbalance(depth.parse().unwrap()).map(|it| (it.bids, it.asks))
    }

    #[test]
    fn a_band_includes_its_edges() {
        assert_eq!(totals(&Sample(None), "200bps"), Some((13, 21)));
        assert_eq!(totals(&Sample(None), "199.99bps"), Some((3, 1)));
        assert_eq!(totals(&Sample(None), "1bps"), Some((0, 0)));
        assert_eq!(totals(&Sample(None), "10000bps"), totals(&Sample(None), "500"));
    }

    #[test]
    fn a_depth_with_unknown_levels_has_no_imbalance() {
        for (depth, is_known) in [("2", true), ("3", false), ("200bps", true), ("300bps", false)] {
            assert_eq!(totals(&Sample(Some(98)), depth).is_some(), is_known, "{depth}");
        }
        assert_eq!(totals(&Sample(Some(90)), "4"), None);
    }

    #[test]
    fn the_microprice_is_nearer_to_the_thinner_side() {
        let best = Sample(None).best_levels();
        assert_eq!(best.microprice(11), Some(1005));
        assert_eq!(best.microprice(12), Some(100), "a half goes to the even number");
        assert_eq!(BestLevels { ask: None, ..best }.microprice(8), None);
    }

    #[test]
    fn depths_are_printed_as_they_are_written() {
        for text in ["7", "10bps", "100bps", "0.05bps", "2.5bps"] {
            assert_eq!(text.parse::<ObiDepth>().unwrap().to_string(), text);
        }
        for text in ["", "0", "-1", "0bps", "0.001bps", "10001bps", "5,5", "1,2,3,4,5,6,7,8,9"] {
            assert!(text.parse::<ObiDepths>().is_err(), "{text}");
        }
    }
}
