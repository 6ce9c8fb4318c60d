//! A synthetic book, generated around best prices or cumulative depth, and around trades where those are missing.

use feed::update::Change;
use marketdata::crosses;
use protocol::synthetic::BookShape;
use protocol::{MINUTE_NS, Price, Quantity, Side};

use super::scale::Scale;
use crate::book::level;
use crate::formats::row::Event;

/// The number of levels near the price, on each side.
const LEVELS: usize = 20;
/// If there are bands, each level has the quantity of the nearest band divided by this.
const LEVELS_PER_BAND: u64 = 100;
const BANDS_MAX: usize = 100;
/// The time for which a better price source keeps a worse one from moving the book. Best prices are better
/// than trades, and trades better than bands.
const TRUSTED_NS: u64 = 10 * MINUTE_NS;

/// Price and quantity, the best first.
type Ladder = Vec<(u64, u64)>;

pub(super) struct SyntheticBook {
    scale: Scale,
    shape: BookShape,
    /// The bid and ask prices, with their quantities if those are recorded.
    best: Option<[(u64, Option<u64>); 2]>,
    top_until: u64,
    trade_until: u64,
    bands: [Ladder; 2],
    shown: Option<[Ladder; 2]>,
}

impl SyntheticBook {
    pub(super) fn new(scale: Scale, shape: BookShape) -> SyntheticBook {
        SyntheticBook {
            scale,
            shape,
            best: None,
            top_until: 0,
            trade_until: 0,
            bands: Default::default(),
            shown: None,
        }
    }

    /// Applies one message, and returns its changes.
    pub(super) fn follow(
        &mut self,
        events: &[Event<u64>],
        trades: &[Change],
        time: u64,
    ) -> Vec<Change> {
        if let Some(best) = events.iter().rev().find_map(top) {
            (self.best, self.top_until) = (Some(best), time + TRUSTED_NS);
        }
        let trades = if time < self.top_until { &[] } else { trades };
        if let Some(&Change::Trade { taker, price, .. }) = trades.last() {
            self.set_price(price, taker);
            self.trade_until = time + TRUSTED_NS;
        }
        if events.iter().any(|it| matches!(it, Event::Band { .. })) {
            self.follow_bands(events, time);
        }
        let Some([bid, ask]) = self.best else { return Vec::new() };
        self.show([self.ladder(Side::Buy, bid), self.ladder(Side::Sell, ask)], trades)
    }

    fn set_price(&mut self, price: Price, taker: Side) {
        let book = self.shape.around((price, taker), self.scale.tick, self.scale.lot);
        self.best = Some([(book.bid.0, None), (book.ask.0, None)]);
    }

    fn follow_bands(&mut self, events: &[Event<u64>], time: u64) {
        let tick = self.scale.tick;
        self.bands = [Side::Buy, Side::Sell].map(|side| bands(events, side, tick));
        if let [Some(bid), Some(ask)] = self.bands.each_ref().map(|it| it.first())
            && time >= self.top_until.max(self.trade_until)
        {
            self.set_price(Price(bid.0.midpoint(ask.0) / tick * tick), Side::Sell);
        }
    }

    fn ladder(&self, side: Side, (best, quantity): (u64, Option<u64>)) -> Ladder {
        let (Scale { tick, lot, depth, .. }, bands) = (self.scale, &self.bands[side as usize]);
        let depth = bands.first().map_or(depth, |it| (it.1 / LEVELS_PER_BAND / lot).max(1) * lot);
        let set = self.shape.around((Price(best), side), tick, lot);
        let depth = if self.shape.depth.is_zero() { depth } else { set.depth.0 };
        // The levels are at round prices, so that few change when the price moves. Their distance is the power
        // of ten that is nearest to the slippage.
        let spacing = tick * 10u64.pow((set.spacing.0 / tick).saturating_mul(3).max(1).ilog10());
        let behind = |count: u64| match side {
            Side::Buy => best.div_ceil(spacing).saturating_sub(count) * spacing,
            Side::Sell => (best / spacing + count).saturating_mul(spacing),
        };
        let mut ladder = Vec::with_capacity(LEVELS + bands.len());
        ladder.push((best, quantity.unwrap_or(depth)));
        ladder.extend((1..LEVELS as u64).map(|count| (behind(count), depth)));
        // The levels near the price count as part of the nearest band.
        let mut near = depth.saturating_mul(LEVELS as u64);
        for &(price, quantity) in bands.iter().filter(|it| !crosses(side, it.0, best)) {
            let quantity = quantity.saturating_sub(std::mem::take(&mut near));
            let at = ladder.partition_point(|it| !crosses(side, price, it.0));
            match ladder.get_mut(at).filter(|it| it.0 == price) {
                Some(level) => level.1 = (level.1 + quantity).min(Quantity::MAX.0 / lot * lot),
                None => ladder.insert(at, (price, quantity)),
            }
        }
        ladder.retain(|(price, quantity)| (1..=Price::MAX.0).contains(price) && *quantity > 0);
        ladder
    }

    /// Returns the changes to the new ladders, removals first. A level that has traded is emitted again, to
    /// refill it.
    fn show(&mut self, ladders: [Ladder; 2], trades: &[Change]) -> Vec<Change> {
        let mut changes = if self.shown.is_none() { vec![Change::Snapshot] } else { Vec::new() };
        let shown = self.shown.take().unwrap_or_default();
        let sides = || Side::ALL.iter().copied().zip(shown.iter().zip(&ladders));
        for (side, (old, new)) in sides() {
            let removed = old.iter().filter(|it| quantity_at(new, side, it.0).is_none());
            changes.extend(removed.map(|it| level(side, it.0, 0)));
        }
        let is_traded =
            |at| trades.iter().any(|it| matches!(it, Change::Trade { price, .. } if price.0 == at));
        for (side, (old, new)) in sides() {
            let other = new
                .iter()
                .filter(|it| quantity_at(old, side, it.0) != Some(it.1) || is_traded(it.0));
            changes.extend(other.map(|it| level(side, it.0, it.1)));
        }
        self.shown = Some(ladders);
        changes
    }
}

fn quantity_at(ladder: &Ladder, side: Side, price: u64) -> Option<u64> {
    let at = ladder.partition_point(|it| !crosses(side, price, it.0));
    ladder.get(at).filter(|it| it.0 == price).map(|it| it.1)
}

/// Returns the bid and ask of a top-of-book event that has both sides and is not crossed.
fn top(event: &Event<u64>) -> Option<[(u64, Option<u64>); 2]> {
    let Event::Top { prices: [bid, ask], quantities: [bids, asks] } = *event else { return None };
    (0 < bid && bid < ask).then_some([(bid, Some(bids)), (ask, Some(asks))])
}

/// Converts cumulative bands to levels. Each band's quantity beyond the nearer ones becomes one level at the
/// mean price of that quantity.
fn bands(events: &[Event<u64>], wanted: Side, tick: u64) -> Ladder {
    let mut sums = vec![(0, 0)];
    sums.extend(events.iter().filter_map(|event| match *event {
        Event::Band { side, mean, quantity } if side == wanted => {
            Some((quantity, u128::from(mean) * u128::from(quantity)))
        }
        _ => None,
    }));
    sums.sort_unstable();
    let levels = sums.iter().zip(sums.iter().skip(1)).filter_map(|(near, far)| {
        let quantity = far.0 - near.0;
        let mean = i64::try_from(far.1.checked_sub(near.1)?.checked_div(quantity.into())?).ok()?;
        Some(((mean.unsigned_abs() + tick / 2) / tick * tick, quantity))
    });
    levels.take(BANDS_MAX).collect()
}
