//! Shares the volume of a candle among its trades.
//!
//! A high volume goes with a large move, and many purchases go with a rise. So the trades before the last step
//! get only a volume that the earlier candles make almost certain, and the last step gets the rest.

use std::collections::VecDeque;

use feed::update::Candle;
use protocol::random::Random;
use protocol::{Quantity, Side};

use super::trades::{PathTrade, TRADES_MAX};
use super::walk::{MOVES, STEPS};

/// The number of earlier candles that count.
const CANDLES: usize = 32;

/// The lots that takers bought and sold in the last candles that had any.
#[derive(Default)]
pub(super) struct RecentVolumes(VecDeque<[u64; 2]>);

impl RecentVolumes {
    /// Sets the quantities of the trades. Returns the volume after the first one, or the largest quantity if the
    /// file has had no volume so far.
    pub(super) fn share(
        &mut self,
        candle: &Candle,
        lot: Quantity,
        trades: &mut [PathTrade],
        random: &mut Random,
    ) -> Quantity {
        let lot = lot.0.max(1);
        let bought = candle.bought.min(candle.volume).0 / lot;
        let mut left = [bought, candle.volume.0 / lot - bought];
        let mut certain = [0, 1].map(|side| self.certain(side).unwrap_or(left[side]));
        if left != [0; 2] {
            self.0.truncate(CANDLES - 1);
            self.0.push_front(left);
        }
        let early = trades.partition_point(|it| it.point <= (STEPS - 1) * MOVES);
        for trade in &mut trades[..early] {
            if left[trade.taker as usize] == 0 && left != [0; 2] {
                trade.taker = trade.taker.opposite();
            }
            let (side, steps_left) = (trade.taker as usize, STEPS - trade.point.div_ceil(MOVES));
            let parts = 16 * (steps_left as u128 + 2);
            let share =
                (u128::from(certain[side]) * u128::from(random.between(1, 32)) / parts) as u64;
            let spare = left[side].saturating_sub(TRADES_MAX as u64);
            let lots = share.min(spare).max(1).min(left[side]);
            (certain[side], left[side]) = (certain[side] - share, left[side] - lots);
            trade.quantity = Quantity(lots * lot);
        }
        share_all(&mut trades[early..], left, lot, random);
        if self.0.is_empty() {
            Quantity::MAX
        } else {
            Quantity(candle.volume.0 - trades[0].quantity.0)
        }
    }

    /// The least recent volume of a side, and down to half of that if the volumes vary.
    fn certain(&self, side: usize) -> Option<u64> {
        let volumes = || self.0.iter().map(|it| u128::from(it[side]));
        let least = volumes().min()?;
        let mean = volumes().sum::<u128>() / self.0.len() as u128;
        Some((least * least / mean.max(1)).max(least / 2) as u64)
    }
}

/// Splits the lots that takers bought and sold into random parts. Each trade gets one, if there are enough.
fn share_all(trades: &mut [PathTrade], lots: [u64; 2], lot: u64, random: &mut Random) {
    let count =
        |trades: &[PathTrade], side| trades.iter().filter(|it| it.taker == side).count() as u64;
    for &side in Side::ALL {
        let (own, other) = (lots[side as usize], lots[side.opposite() as usize]);
        let most = own.min(trades.len() as u64 - other.min(1));
        while count(trades, side) > most && count(trades, side.opposite()) < other {
            let nth = random.below(count(trades, side)) as usize;
            let changed = trades.iter_mut().filter(|it| it.taker == side).nth(nth);
            changed.into_iter().for_each(|it| it.taker = side.opposite());
        }
    }
    for &side in Side::ALL {
        let least = u64::from(lots[side as usize] >= count(trades, side));
        let mut rest = lots[side as usize] - least * count(trades, side);
        let of_side = trades.iter_mut().filter(|it| it.taker == side);
        let weighted: Vec<_> = of_side.map(|it| (it, random.between(1, 32).pow(2))).collect();
        let mut weights: u64 = weighted.iter().map(|it| it.1).sum();
        for (trade, weight) in weighted {
            let share = (u128::from(rest) * u128::from(weight) / u128::from(weights)) as u64;
            trade.quantity = Quantity((least + share) * lot);
            (rest, weights) = (rest - share, weights - weight);
        }
    }
}
