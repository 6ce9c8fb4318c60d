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
pub(super) struct RecentVolumes(VecDeque<[u128; 2]>);

impl RecentVolumes {
    /// Sets the quantities of the trades. Returns the volume after the first one, up to the largest quantity. It is that if the
    /// file has had no volume so far.
    pub(super) fn share(
        &mut self,
        candle: &Candle,
        lot: Quantity,
        trades: &mut [PathTrade],
        random: &mut Random,
    ) -> Quantity {
        let lot = u128::from(lot.0.max(1));
        let volume = candle.volume.0.unsigned_abs();
        let bought = candle.bought.0.unsigned_abs().min(volume) / lot;
        let mut left = [bought, volume / lot - bought];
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
            let share = certain[side] * u128::from(random.between(1, 32)) / parts;
            let spare = left[side].saturating_sub(TRADES_MAX as u128);
            let lots = share.min(spare).max(1).min(left[side]);
            (certain[side], left[side]) = (certain[side] - share, left[side] - lots);
            trade.lots = lots;
        }
        share_all(&mut trades[early..], left, random);
        if self.0.is_empty() {
            return Quantity::MAX;
        }
        Quantity((volume - trades[0].lots * lot).min(Quantity::MAX.0.into()) as u64)
    }

    /// The least recent volume of a side, and down to half of that if the volumes vary.
    fn certain(&self, side: usize) -> Option<u128> {
        let volumes = || self.0.iter().map(|it| it[side]);
        let least = volumes().min()?;
        let mean = volumes().sum::<u128>() / self.0.len() as u128;
        Some((least.saturating_mul(least) / mean.max(1)).max(least / 2))
    }
}

/// Splits the lots that takers bought and sold into random parts. Each trade gets one, if there are enough.
fn share_all(trades: &mut [PathTrade], lots: [u128; 2], random: &mut Random) {
    let count =
        |trades: &[PathTrade], side| trades.iter().filter(|it| it.taker == side).count() as u128;
    for &side in Side::ALL {
        let (own, other) = (lots[side as usize], lots[side.opposite() as usize]);
        let most = own.min(trades.len() as u128 - other.min(1));
        while count(trades, side) > most && count(trades, side.opposite()) < other {
            let nth = random.below(count(trades, side) as u64) as usize;
            let changed = trades.iter_mut().filter(|it| it.taker == side).nth(nth);
            changed.into_iter().for_each(|it| it.taker = side.opposite());
        }
    }
    for &side in Side::ALL {
        let least = u128::from(lots[side as usize] >= count(trades, side));
        let mut rest = lots[side as usize] - least * count(trades, side);
        let of_side = trades.iter_mut().filter(|it| it.taker == side);
        let weighted: Vec<_> = of_side.map(|it| (it, random.between(1, 32).pow(2))).collect();
        let mut weights: u64 = weighted.iter().map(|it| it.1).sum();
        for (trade, weight) in weighted {
            let share = rest * u128::from(weight) / u128::from(weights);
            trade.lots = least + share;
            (rest, weights) = (rest - share, weights - weight);
        }
    }
}
