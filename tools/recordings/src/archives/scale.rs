//! Conversion of a venue's numbers to ours. Archives state no tick or lot size, so both are inferred from the
//! data.

use anyhow::{Result, bail, ensure};
use feed::update::VOLUME_MAX;
use protocol::{Amount, Price, Quantity, SCALE};

use super::survey::{NUMBERS_MIN, Survey};
use crate::formats::number::{ONE, divisor};
use crate::formats::row::Event;
use crate::path::split;

/// The number of the venue's fixed-point units in one of ours, with a multiplier of 1.
const FINER: u128 = ONE / SCALE as u128;
/// The largest tick and lot if the data does not show the venue's.
const GUESSED_TICK_MAX: u128 = ONE / 100;
const GUESSED_LOT_MAX: u128 = ONE / 100_000;
/// With few prices, the tick is chosen so that the price has at least this many.
const GUESSED_TICKS_MIN: u128 = 10_000;
/// The quantity of a synthetic level, as a multiple of the mean quantity.
const MEANS_PER_LEVEL: u128 = 10;

#[derive(Debug, Clone, Copy)]
pub(super) struct Scale {
    pub(super) multiplier: u64,
    pub(super) tick: u64,
    pub(super) lot: u64,
    /// The quantity of a synthetic level.
    pub(super) depth: u64,
    /// Larger volumes of candles are cut.
    volume_max: u128,
}

/// Returns the greatest power of ten, up to one whole unit, that divides `count`.
fn last_place(count: u128) -> u128 {
    (0..=ONE.ilog10())
        .rev()
        .map(|it| 10u128.pow(it))
        .find(|it| count.is_multiple_of(*it))
        .unwrap_or(1)
}

fn tick(survey: &Survey) -> u128 {
    let prices = &survey.prices;
    let price = survey.price.map_or(0, |it| it.1);
    let fine = 10u128.pow((price / GUESSED_TICKS_MIN).clamp(FINER, GUESSED_TICK_MAX).ilog10());
    // Candles are often rounded when they are saved.
    let largest = match prices.count {
        ..NUMBERS_MIN => fine,
        _ if survey.candle_ns > 0 => GUESSED_TICK_MAX,
        _ => ONE,
    };
    let tick = divisor(prices.divisor, largest);
    if largest == ONE { tick } else { last_place(tick) }
}

/// Whole numbers do not show the lot: they may be rounded, or count contracts. Only a book of orders keeps them.
fn lot(survey: &Survey) -> u128 {
    let lot = last_place(divisor(survey.quantities.divisor, survey.volumes.divisor));
    let is_known = survey.quantities.count >= NUMBERS_MIN && (lot < ONE || survey.has_orders);
    let lot = if is_known { lot } else { lot.min(GUESSED_LOT_MAX) };
    survey.share_min.map_or(lot, |share| lot.min(10u128.pow(share.max(1).ilog10())))
}

impl Scale {
    /// `named` is a multiplier that the user has put before the symbol. It counts for a coin with huge volumes.
    pub(super) fn of(survey: &Survey, named: Option<u64>) -> Scale {
        let tick = tick(survey);
        let mut quantities = survey.quantities;
        let quantity_max = u128::from(Quantity::MAX.0);
        let mut volume_max = quantity_max;
        // A huge volume of candles at an ordinary price is in the quote asset.
        if survey.prices.greatest < ONE {
            quantities.join(&survey.volumes);
            volume_max = VOLUME_MAX.0.unsigned_abs();
        }
        let named = named.filter(|_| quantities.greatest / FINER > quantity_max);
        let mut multiplier = (FINER / last_place(tick)).max(named.unwrap_or(1).into());
        while survey.book_quantity_max / FINER / multiplier > quantity_max {
            multiplier *= 10;
        }
        let lot = (lot(survey) / FINER / multiplier).max(1);
        let mean = quantities.sum / u128::from(quantities.count.max(1)) / FINER / multiplier;
        let depth = (mean * MEANS_PER_LEVEL).clamp(lot, Quantity::MAX.0.into()) / lot * lot;
        Scale {
            multiplier: multiplier as u64,
            tick: (tick * multiplier / FINER) as u64,
            lot: lot as u64,
            depth: depth as u64,
            volume_max,
        }
    }

    /// Returns the largest volume if that of a candle is cut to it.
    pub(super) fn volume_limit(&self, survey: &Survey) -> Option<Amount> {
        let greatest = survey.volumes.greatest / FINER / u128::from(self.multiplier);
        (greatest > self.volume_max).then_some(Amount(self.volume_max.cast_signed()))
    }

    /// Converts the volume of a candle, which is rounded down to lots.
    fn volume(&self, volume: u128) -> u128 {
        let ours = (volume / FINER / u128::from(self.multiplier)).min(self.volume_max);
        ours - ours % u128::from(self.lot)
    }

    /// Converts the quantity of a trade to as many as it needs.
    pub(super) fn trade_quantities(
        &self,
        quantity: u128,
    ) -> Result<impl Iterator<Item = Quantity> + use<>> {
        Ok(split(self.exactly(quantity, VOLUME_MAX.0.unsigned_abs())?, Quantity(self.lot)))
    }

    /// Converts a price. It is exact for every price that the survey has seen.
    pub(super) fn price(&self, price: u128) -> Result<u64> {
        let ours = price.saturating_mul(self.multiplier.into()) / FINER;
        ensure!(
            ours <= Price::MAX.0.into(),
            "the price{} is above {}: fix or remove the row",
            self.multiplier_note(),
            Price::MAX
        );
        Ok(ours as u64)
    }

    fn quantity(&self, quantity: u128) -> Result<u64> {
        Ok(self.exactly(quantity, Quantity::MAX.0.into())? as u64)
    }

    fn exactly(&self, quantity: u128, largest: u128) -> Result<u128> {
        let unit = FINER * u128::from(self.multiplier);
        let ours = quantity / unit;
        ensure!(
            ours * unit == quantity && ours <= largest,
            "the quantity{} does not fit 8 decimal places: round the file's quantities",
            self.multiplier_note()
        );
        Ok(ours)
    }

    fn multiplier_note(&self) -> String {
        match self.multiplier {
            1 => String::new(),
            multiplier => {
                format!(", with the multiplier {multiplier} that other numbers of the symbol need,")
            }
        }
    }

    pub(super) fn event(&self, event: &Event<u128>) -> Result<Event<u64>> {
        let (at, of) = (|price| self.price(price), |quantity| self.quantity(quantity));
        Ok(match *event {
            Event::Trade { taker, price, quantity } => {
                Event::Trade { taker, price: at(price)?, quantity: of(quantity)? }
            }
            Event::Candle { prices: [open, high, low, close], volume, bought, until } => {
                let prices = [at(open)?, at(high)?, at(low)?, at(close)?];
                Event::Candle {
                    prices,
                    volume: self.volume(volume),
                    bought: self.volume(bought),
                    until,
                }
            }
            Event::Level { side, price, quantity, origin } => {
                Event::Level { side, price: at(price)?, quantity: of(quantity)?, origin }
            }
            Event::Clear { side, until } => {
                Event::Clear { side, until: until.and_then(|it| at(it).ok()) }
            }
            Event::Top { prices: [bid, ask], quantities: [bids, asks] } => {
                Event::Top { prices: [at(bid)?, at(ask)?], quantities: [of(bids)?, of(asks)?] }
            }
            Event::Band { side, mean, quantity } => {
                Event::Band { side, mean: at(mean)?, quantity: of(quantity)? }
            }
            Event::Order { order, side, price, quantity } => {
                Event::Order { order, side, price: at(price)?, quantity: of(quantity)? }
            }
            Event::Cancel { order } => Event::Cancel { order },
            Event::Fill { order, price, quantity } => {
                Event::Fill { order, price: at(price)?, quantity: of(quantity)? }
            }
            Event::Ticker { .. } | Event::Funding { .. } => bail!("neither a trade nor a book"),
            Event::Gap => Event::Gap,
        })
    }
}
