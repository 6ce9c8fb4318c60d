//! Instrument definitions: assets, capabilities and filters.

use crate::number::{Amount, Price, Quantity};
use crate::text::{Bytes, Text};
use crate::words::{InstrumentStatus, OrderKind, StpMode};

pub type Symbol = Text<32>;
pub type AssetName = Text<16>;

/// Upper limits for the fields of a definition.
pub const AVERAGE_MINUTES_MAX: u32 = 60;
pub const OTHER_FILTERS_LENGTH_MAX: usize = 1024;

/// Capabilities of an instrument: bits of [`InstrumentDefinition::flags`].
pub mod flag {
    pub const ICEBERG: u32 = 1 << 0;
    pub const OCO: u32 = 1 << 1;
    pub const OTO: u32 = 1 << 2;
    pub const OPO: u32 = 1 << 3;
    pub const QUOTE_ORDER_QUANTITY: u32 = 1 << 4;
    pub const TRAILING_STOP: u32 = 1 << 5;
    pub const CANCEL_REPLACE: u32 = 1 << 6;
    pub const AMEND: u32 = 1 << 7;
    pub const PEGGED: u32 = 1 << 8;
    pub const SPOT: u32 = 1 << 9;
    pub const MARGIN: u32 = 1 << 10;
    /// Ours: it is a stock, although its symbol is that of a pair.
    pub const STOCK: u32 = 1 << 11;
    /// Ours: a buyer of this stock pays the commission in shares, as a buyer of a pair does.
    pub const COMMISSION_IN_SHARES: u32 = 1 << 12;

    /// All flags that enable an order feature.
    pub const TRADABLE: u32 = (1 << 9) - 1;
}

/// The maximum price and quantity if a venue gives none. Clients would treat 0 as a real limit.
pub const FILTER_MAX: u64 = 90_000_000_000 * crate::number::SCALE;

/// Bits of [`Filters::present`]. A filter that is not present is not shown to clients. A limit of 0
/// disables its rule.
pub mod filter {
    pub const PRICE: u32 = 1 << 0;
    pub const PERCENT_PRICE: u32 = 1 << 1;
    pub const PERCENT_PRICE_BY_SIDE: u32 = 1 << 2;
    pub const LOT_SIZE: u32 = 1 << 3;
    pub const MARKET_LOT_SIZE: u32 = 1 << 4;
    pub const MIN_NOTIONAL: u32 = 1 << 5;
    pub const NOTIONAL: u32 = 1 << 6;
    pub const ICEBERG_PARTS: u32 = 1 << 7;
    pub const MAX_NUM_ORDERS: u32 = 1 << 8;
    pub const MAX_NUM_ALGO_ORDERS: u32 = 1 << 9;
    pub const MAX_NUM_ICEBERG_ORDERS: u32 = 1 << 10;
    pub const MAX_POSITION: u32 = 1 << 11;
    pub const TRAILING_DELTA: u32 = 1 << 12;
    pub const MAX_NUM_ORDER_AMENDS: u32 = 1 << 13;
    pub const MAX_NUM_ORDER_LISTS: u32 = 1 << 14;

    /// Every filter that has its own field in [`Filters`](super::Filters), with Binance's name for it.
    pub const ALL: &[(u32, &str)] = &[
        (PRICE, "PRICE_FILTER"),
        (PERCENT_PRICE, "PERCENT_PRICE"),
        (PERCENT_PRICE_BY_SIDE, "PERCENT_PRICE_BY_SIDE"),
        (LOT_SIZE, "LOT_SIZE"),
        (MARKET_LOT_SIZE, "MARKET_LOT_SIZE"),
        (MIN_NOTIONAL, "MIN_NOTIONAL"),
        (NOTIONAL, "NOTIONAL"),
        (ICEBERG_PARTS, "ICEBERG_PARTS"),
        (MAX_NUM_ORDERS, "MAX_NUM_ORDERS"),
        (MAX_NUM_ALGO_ORDERS, "MAX_NUM_ALGO_ORDERS"),
        (MAX_NUM_ICEBERG_ORDERS, "MAX_NUM_ICEBERG_ORDERS"),
        (MAX_POSITION, "MAX_POSITION"),
        (TRAILING_DELTA, "TRAILING_DELTA"),
        (MAX_NUM_ORDER_AMENDS, "MAX_NUM_ORDER_AMENDS"),
        (MAX_NUM_ORDER_LISTS, "MAX_NUM_ORDER_LISTS"),
    ];

    /// All of them.
    pub const KNOWN: u32 = (MAX_NUM_ORDER_LISTS << 1) - 1;
}

part! {
    /// Minimum, maximum and tick size of a price. 0 disables that check.
    #[derive(Default)]
    pub struct PriceFilter {
        pub min: Price,
        pub max: Price,
        pub tick: Price,
    }
}

part! {
    /// Minimum, maximum and step size of a quantity. 0 disables the maximum or the step size.
    #[derive(Default)]
    pub struct LotSize {
        pub min: Quantity,
        pub max: Quantity,
        pub step: Quantity,
    }
}

part! {
    /// A price band around the average price. Multipliers are in units of 10^-8.
    #[derive(Default)]
    pub struct PercentPrice {
        pub multiplier_up: u64,
        pub multiplier_down: u64,
        /// Minutes of the average; 0 is the last price.
        pub average_minutes: u32,
    }
}

part! {
    /// Separate price bands for bids and asks. Multipliers are in units of 10^-8.
    #[derive(Default)]
    pub struct PercentPriceBySide {
        pub bid_multiplier_up: u64,
        pub bid_multiplier_down: u64,
        pub ask_multiplier_up: u64,
        pub ask_multiplier_down: u64,
        /// Minutes of the average; 0 is the last price.
        pub average_minutes: u32,
    }
}

part! {
    #[derive(Default)]
    pub struct MinNotional {
        pub min: Amount,
        pub apply_to_market: bool,
        /// Minutes of the average that prices a market order; 0 is the last price.
        pub average_minutes: u32,
    }
}

part! {
    #[derive(Default)]
    pub struct NotionalFilter {
        pub min: Amount,
        /// 0 disables the maximum.
        pub max: Amount,
        pub apply_min_to_market: bool,
        pub apply_max_to_market: bool,
        /// Minutes of the average that prices a market order; 0 is the last price.
        pub average_minutes: u32,
    }
}

part! {
    /// Basis points.
    #[derive(Default)]
    pub struct TrailingDelta {
        pub min_above: u32,
        pub max_above: u32,
        pub min_below: u32,
        pub max_below: u32,
    }
}

part! {
    /// All filters of an instrument; `present` says which exist. The default has none.
    #[derive(Default)]
    pub struct Filters {
        pub present: u32,
        pub price: PriceFilter,
        pub lot_size: LotSize,
        pub market_lot_size: LotSize,
        pub percent_price: PercentPrice,
        pub percent_price_by_side: PercentPriceBySide,
        pub min_notional: MinNotional,
        pub notional: NotionalFilter,
        pub max_position: Amount,
        pub trailing_delta: TrailingDelta,
        pub max_num_orders: u32,
        pub max_num_algo_orders: u32,
        pub max_num_iceberg_orders: u32,
        pub iceberg_parts: u32,
        pub max_num_order_amends: u32,
        pub max_num_order_lists: u32,
    }
}

impl Filters {
    pub const fn has(&self, filter: u32) -> bool {
        self.present & filter != 0
    }
}

part! {
    /// The definition of an instrument. Defining a symbol again replaces everything except its assets.
    pub struct InstrumentDefinition {
        pub symbol: Symbol,
        pub base: AssetName,
        pub quote: AssetName,
        pub status: InstrumentStatus,
        /// Decimal places shown to clients. The engine always uses units of 10^-8.
        pub base_precision: u8,
        /// For a contract, a value below 8 is its `pricePrecision`.
        pub quote_precision: u8,
        pub base_commission_precision: u8,
        pub quote_commission_precision: u8,
        /// Set of [`OrderKind::bit`].
        pub order_kinds: u16,
        /// Set of bits of [`flag`].
        pub flags: u32,
        /// Set of Binance's permissions, numbered by the importer; shown, not enforced.
        pub permissions: u32,
        pub default_stp_mode: StpMode,
        /// Set of [`StpMode::bit`].
        pub allowed_stp_modes: u16,
        /// Used as the average price before the first trade; 0 if not set.
        pub reference_price: Price,
        pub filters: Filters,
        /// Filters that this version does not support, stored verbatim (comma-separated JSON objects).
        pub other_filters: Bytes<OTHER_FILTERS_LENGTH_MAX>,
    }
}

impl InstrumentDefinition {
    /// A stock's symbol is the name of its shares, unless a flag marks it.
    pub fn is_stock(&self) -> bool {
        self.symbol.as_bytes() == self.base.as_bytes() || self.flags & flag::STOCK != 0
    }

    /// Whether its commission is paid in the quote asset, whatever the venue's pairs pay in.
    #[inline]
    pub fn pays_commission_in_cash(&self) -> bool {
        self.is_stock() && self.flags & flag::COMMISSION_IN_SHARES == 0
    }

    /// Everything allowed, nothing filtered: the base that tests and tools start from.
    pub fn open(symbol: Symbol, base: AssetName, quote: AssetName) -> InstrumentDefinition {
        InstrumentDefinition {
            symbol,
            base,
            quote,
            status: InstrumentStatus::Trading,
            base_precision: 8,
            quote_precision: 8,
            base_commission_precision: 8,
            quote_commission_precision: 8,
            order_kinds: OrderKind::ALL.iter().fold(0, |set, kind| set | kind.bit()),
            flags: flag::TRADABLE | flag::SPOT,
            permissions: 1,
            default_stp_mode: StpMode::None,
            allowed_stp_modes: StpMode::ALL.iter().fold(0, |set, mode| set | mode.bit()),
            reference_price: Price::ZERO,
            filters: Filters::default(),
            other_filters: Bytes::EMPTY,
        }
    }

    /// Returns the definition for another tick. The price limits and the precision were meant for the old one, so they
    /// are lifted.
    pub fn with_tick(mut self, tick: Price) -> InstrumentDefinition {
        if self.filters.price.tick != tick {
            self.filters.price = PriceFilter { min: tick, max: Price(FILTER_MAX), tick };
            self.quote_precision = 8;
        }
        self
    }
}

part! {
    /// The inputs from which read models compute candles for the time before an instrument's first trade.
    pub struct SyntheticHistory {
        pub seed: u64,
        /// The last price of the history.
        pub price: Price,
        /// Prices are multiples of the tick, and volumes of the step.
        pub tick: Price,
        pub step: Quantity,
        pub volume_per_second: Quantity,
    }
}
