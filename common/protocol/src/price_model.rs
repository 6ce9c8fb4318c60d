//! The inputs of generated prices (docs/concepts/generated-market.md). The engine only stores them, so that every node
//! and every start computes the same prices.

use crate::envelope::Envelope;
use crate::ids::{InstrumentId, Stamp};
use crate::instrument::Symbol;
use crate::number::{Price, Quantity, SCALE};

part! {
    /// Together with an instrument's assets, it determines the price and the volume of every second.
    #[derive(Default)]
    pub struct PriceModel {
        /// The low 32 bits are the user's seed, and the next 16 [the series](PriceModel::series). The others are
        /// [`PriceModel::SESSION`] and [`PriceModel::STOCK`].
        pub seed: u64,
        /// Second 0 of the random paths. Instruments with the same seed and origin move together.
        pub origin: Stamp,
        /// The price at `time`. A model with the price 0 is no model.
        pub price: Price,
        pub time: Stamp,
        /// Prices are multiples of the tick, and volumes of the step.
        pub tick: Price,
        pub step: Quantity,
        pub volume_per_second: Quantity,
        /// A multiple of the assets' usual volatility, in units of 10^-8.
        pub volatility: u64,
        /// The expected change per day, in units of 10^-8.
        pub trend: i64,
        /// The instrument is meant to have a synthetic book. Otherwise somebody has to quote its prices.
        pub has_book: bool,
    }
}

impl PriceModel {
    /// 20 times the usual volatility.
    pub const VOLATILITY_MAX: u64 = 20 * SCALE;
    /// 10 % a day, up or down.
    pub const TREND_MAX: u64 = SCALE / 10;
    /// This bit of the seed makes the base asset a stock.
    pub const STOCK: u64 = 1 << 63;

    /// These bits of the seed hold the hours in which a stock moves most. They are 0 if it moves alike at all times.
    pub const SESSION: u64 = 0x7fff << 48;

    pub const fn has_session(&self) -> bool {
        self.seed & PriceModel::SESSION != 0
    }

    pub const fn is_stock(&self) -> bool {
        self.seed & PriceModel::STOCK != 0
    }

    pub const fn is_none(&self) -> bool {
        self.price.is_zero()
    }

    /// Selects one of many independent sets of paths for the user's seed. Models from before rules version 16 have
    /// series 0, whose prices rise on average.
    pub const fn series(&self) -> u32 {
        (self.seed >> 32) as u16 as u32
    }

    pub const fn in_series(self, series: u32) -> PriceModel {
        let kept = self.seed & (PriceModel::STOCK | PriceModel::SESSION | u32::MAX as u64);
        PriceModel { seed: (series as u16 as u64) << 32 | kept, ..self }
    }

    /// Whether the price was set at most this long before or after `now`.
    pub const fn was_set_within(&self, span_ns: u64, now: Stamp) -> bool {
        self.time.0.abs_diff(now.0) <= span_ns
    }

    pub fn is_valid(&self) -> bool {
        let numbers = [self.price.0, self.tick.0, self.step.0, self.volume_per_second.0];
        numbers.iter().all(|number| (1..=Price::MAX.0).contains(number))
            && self.volatility <= PriceModel::VOLATILITY_MAX
            && self.trend.unsigned_abs() <= PriceModel::TREND_MAX
    }
}

record! { 0x0143, length 136,
    /// Sets or replaces an instrument's model. The default model removes it.
    pub struct SetPriceModel {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub model: PriceModel,
    }
}

record! { 0x0266, length 150,
    pub struct PriceModelSet {
        pub instrument: InstrumentId,
        pub model: PriceModel,
        /// The model of the candles before its `time`: the first one, if the instrument had no past then.
        pub history: PriceModel,
    }
}
