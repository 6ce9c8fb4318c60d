//! The prices of a source whose book the engine computes, queued until they are sent.

use feed::update::{Change, MarketUpdate};
use protocol::synthetic::{POINTS_PER_COMMAND, SourcePoint};
use protocol::{Price, Quantity, Side};

/// A mark is near another if they differ by at most one part in this many.
const NEAR_PARTS: u64 = 2_000;

#[derive(Debug)]
pub(crate) struct PointQueue {
    /// The quantity that the source suggests for the best level.
    pub(crate) depth: Quantity,
    /// The volume of the open candle, if the source has given one.
    volume: Option<Quantity>,
    /// The newest point, sent or not.
    last: SourcePoint,
    queued: Vec<SourcePoint>,
    /// The marks of a contract at some of the queued points, by their index.
    marks: Vec<(usize, Price)>,
}

/// Whether the update begins a book that the engine computes.
pub(crate) fn begins_points(update: &MarketUpdate) -> bool {
    matches!(update.changes.as_slice(), [Change::Snapshot, Change::Depth { .. }, ..])
}

fn price(change: &Change) -> Option<Price> {
    match *change {
        Change::Mark { mark, .. } => Some(mark),
        _ => change.price(),
    }
}

impl PointQueue {
    pub(crate) fn new() -> PointQueue {
        PointQueue {
            depth: Quantity::ZERO,
            volume: None,
            last: SourcePoint::NONE,
            queued: Vec::new(),
            marks: Vec::new(),
        }
    }

    pub(crate) fn last_price(&self) -> Option<Price> {
        Some(self.last.price).filter(|it| !it.is_zero())
    }

    /// Returns the lowest and the highest price or mark from now to the end of the update.
    pub(crate) fn range(&self, update: &MarketUpdate) -> (Price, Price) {
        let now = (self.last.price, self.last.price);
        update
            .changes
            .iter()
            .filter_map(price)
            .fold(now, |(low, high), it| (low.min(it), high.max(it)))
    }

    /// Whether the update's trades fit into the command that is being filled.
    pub(crate) fn has_room_for(&self, update: &MarketUpdate) -> bool {
        let trades = update
            .changes
            .iter()
            .filter(|it| matches!(it, Change::Trade { .. } | Change::Volume { .. }));
        self.queued.is_empty() || self.queued.len() + trades.count() <= POINTS_PER_COMMAND
    }

    /// Queues an update's trades, and its waypoints if they are wanted.
    pub(crate) fn add(&mut self, update: &MarketUpdate, wants_waypoints: bool) {
        let mut is_continuous = false;
        for change in &update.changes {
            let (stamp, before) = (update.time, self.last.price);
            self.last = match *change {
                Change::Trade { taker, price, quantity } => {
                    SourcePoint { stamp, price, quantity, taker, is_trade: true, is_continuous }
                }
                Change::Waypoint { price } => {
                    let taker = if price > before { Side::Buy } else { Side::Sell };
                    let is_continuous = std::mem::replace(&mut is_continuous, true);
                    if price == before || (is_continuous && !wants_waypoints) {
                        continue;
                    }
                    // A converted file may have the paths of candles without their volumes.
                    let is_unlimited = is_continuous && self.volume.is_none();
                    let quantity = if is_unlimited { Quantity::MAX } else { Quantity::ZERO };
                    SourcePoint { stamp, price, quantity, taker, is_trade: false, is_continuous }
                }
                Change::Volume { quantity } => {
                    self.volume = Some(quantity);
                    SourcePoint { quantity, is_trade: false, is_continuous: true, ..self.last }
                }
                Change::Depth { quantity } => {
                    self.depth = quantity;
                    continue;
                }
                Change::Mark { mark, .. } => {
                    let at = self.queued.len().checked_sub(1);
                    let is_new = |at: &usize| self.marks.last().is_none_or(|it| it.0 < *at);
                    self.marks.extend(at.filter(is_new).map(|at| (at, mark)));
                    continue;
                }
                _ => continue,
            };
            self.queued.push(self.last);
        }
    }

    /// Replaces the queued points with one that only puts the book at the newest price.
    pub(crate) fn skip_to_last(&mut self) {
        let SourcePoint { price, taker, .. } = self.last;
        self.clear();
        self.queued.extend((!price.is_zero()).then_some(SourcePoint {
            price,
            taker,
            quantity: self.volume.unwrap_or_default(),
            ..SourcePoint::NONE
        }));
    }

    pub(crate) fn clear(&mut self) {
        self.queued.clear();
        self.marks.clear();
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.queued.is_empty()
    }

    /// Returns the queued points, and the marks at those where the mark has to be sent. Unless `is_exact`, a
    /// continuous path is reduced to its trades, its far extremes and its end.
    pub(crate) fn take(&mut self, is_exact: bool) -> (Vec<SourcePoint>, Vec<(usize, Price)>) {
        let points = std::mem::replace(&mut self.queued, Vec::with_capacity(POINTS_PER_COMMAND));
        let mut marks = std::mem::take(&mut self.marks);
        let Some(&(last, end)) = marks.last().filter(|_| !is_exact) else { return (points, marks) };
        let extremes = [marks.iter().min_by_key(|it| it.1), marks.iter().max_by_key(|it| it.1)];
        let extremes = extremes.map(|it| it.map(|it| it.0));
        marks.retain(|&(at, mark)| {
            let is_extreme = extremes.contains(&Some(at));
            let is_far = mark.0.abs_diff(end.0) > end.0 / NEAR_PARTS;
            let SourcePoint { is_continuous, is_trade, .. } = points[at];
            at == last || if is_continuous { is_trade || is_extreme && is_far } else { is_extreme }
        });
        let (mut kept, mut pending) = (Vec::new(), marks.iter_mut().peekable());
        for (at, point) in points.into_iter().enumerate() {
            let mark = pending.next_if(|it| it.0 == at).map(|it| it.0 = kept.len());
            let is_needed = point.is_trade || point.sets_volume() || !point.is_continuous;
            kept.extend((mark.is_some() || is_needed).then_some(point));
        }
        (kept, marks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buyers_move_the_price_up_to_a_waypoint_and_sellers_down() {
        let changes = [100, 103, 98].map(|price| Change::Waypoint { price: Price(price) }).to_vec();
        let mut queue = PointQueue::new();
        queue.add(&MarketUpdate { changes, ..MarketUpdate::default() }, true);
        let (points, _) = queue.take(true);
        let moves = Vec::from_iter(points[1..].iter().map(|point| (point.price, point.taker)));
        assert_eq!(moves, [(Price(103), Side::Buy), (Price(98), Side::Sell)]);
    }
}
