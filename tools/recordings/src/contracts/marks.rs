//! The marks inside one candle of mark prices. The mark is the traded price plus the basis at the open, within the
//! high and the low that it has reached so far. A liquidation then meets the book of that moment.
//!
//! A mark's high lags behind the traded high. If only the last high of a candle had a lag, the mark would show that
//! no higher price follows. So each step gets a lag from a similar step of the last 256 candles. Of 16 such draws,
//! the nearest to the recorded high is taken and corrected. The low is treated alike.

use feed::update::{Candle, Change, MarketUpdate};
use protocol::random::Random;
use protocol::{Price, SECOND_NS, Stamp};

use super::extremes::{RecentLags, Step};

/// If a candle has more updates than this, several of them form one step.
const STEPS_MAX: usize = 128;
/// The factors with which the high and the low become the greatest value.
const DIRECTIONS: [i128; 2] = [1, -1];

/// The prices of an update that are certain to be played: its trades, or else its last waypoint.
fn played_prices(update: &MarketUpdate) -> impl Iterator<Item = i128> + Clone {
    let trades = update.changes.iter().filter(|it| matches!(it, Change::Trade { .. }));
    let last = update.changes.iter().rev().find_map(Change::price);
    trades.filter_map(Change::price).chain(last).map(|it| it.0.into())
}

/// Adds a mark after each trade and waypoint.
pub(super) fn add_marks(
    update: &mut MarketUpdate,
    until: Stamp,
    mut mark_at: impl FnMut(Price) -> Price,
) {
    let mut changes = Vec::with_capacity(2 * update.changes.len());
    for change in update.changes.drain(..) {
        let mark =
            change.price().map(|it| Change::Mark { mark: mark_at(it), index: Price::ZERO, until });
        changes.push(change);
        changes.extend(mark);
    }
    update.changes = changes;
}

/// Adds marks that are valid until `until` to the updates inside a candle. Each update must have a price.
pub(super) fn follow_prices(
    updates: &mut [&mut MarketUpdate],
    (candle, until): (&Candle, Stamp),
    lags: &mut [RecentLags; 2],
    random: &mut Random,
) {
    let Some((first, rest)) = updates.split_first_mut() else { return };
    let [open, high, low, close] = candle.prices.map(|it| i128::from(it.0));
    let first_price = played_prices(first).last().unwrap_or(open);
    let (basis, length) = (open - first_price, rest.len().div_ceil(STEPS_MAX).max(1));
    add_marks(first, until, |_| candle.prices[0]);
    let steps = DIRECTIONS.map(|it| steps(rest.chunks(length), (first_price, basis), it));
    let limits = [(0, high), (1, low)].map(|(side, extreme)| {
        lags[side].highs(
            &steps[side],
            [open, extreme, close].map(|it| it * DIRECTIONS[side]),
            random,
        )
    });
    let (mut reached, mut second) = ([open, -open], 0);
    for (at, update) in rest.iter_mut().enumerate() {
        let (step, before) = (at / length, reached);
        add_marks(update, until, |price| {
            let plain = i128::from(price.0) + basis;
            let mut mark = plain.clamp(-reached[1], reached[0]);
            for (side, direction) in DIRECTIONS.into_iter().enumerate() {
                let allowed =
                    limits[side][step] - (steps[side][step].high - plain * direction).max(0);
                if allowed >= reached[side] && (allowed > before[side]) {
                    (reached[side], mark) = (allowed, allowed * direction);
                }
            }
            Price(mark as u64)
        });
        // Real trades move the mark once a second, and to each new extreme.
        let now = update.time.0 / SECOND_NS;
        if std::mem::replace(&mut second, now) == now && reached == before {
            update.changes.retain(|it| !matches!(it, Change::Mark { .. }));
        }
    }
}

fn steps<'a>(
    chunks: impl Iterator<Item = &'a [&'a mut MarketUpdate]>,
    (first_price, basis): (i128, i128),
    direction: i128,
) -> Vec<Step> {
    let (mut last, mut range, basis) = (first_price * direction, 0, basis * direction);
    let step = |updates: &[&mut MarketUpdate]| {
        let prices = updates.iter().flat_map(|it| played_prices(it)).map(|it| it * direction);
        let (high, low) =
            (prices.clone().max().unwrap_or(last), prices.clone().fold(last, i128::min));
        let range_before = std::mem::replace(&mut range, high.max(last) - low);
        last = prices.last().unwrap_or(last);
        // A bot can act between the updates of a step, when it knows only the step before.
        let features =
            if updates.len() == 1 { [basis, range, high - last] } else { [basis, range_before, 0] };
        Step { high: high + basis, features }
    };
    chunks.map(step).collect()
}
