//! The kinds of tables, and the names under which files have their columns.

/// What the rows of a table are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    Candles,
    Trades,
    /// Trades of one taker at one price, added up.
    AggregateTrades,
    /// The best bid and ask.
    Quotes,
    /// The best levels of both sides.
    BookSnapshots,
    /// One level of a snapshot or of an update.
    BookChanges,
    /// The quantity within some percent of the price.
    Bands,
    /// The mark price, index price and next funding of a contract.
    Tickers,
    FundingRates,
}

/// The source of a file, if its columns show it and its rules matter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Publisher {
    Binance,
    Tardis,
    Databento,
    Unknown,
}

/// The meaning of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Column {
    Time,
    /// The time of day, if [`Column::Time`] has only the date.
    TimeOfDay,
    CloseTime,
    Exchange,
    /// The exchange in a table of candles, which is only checked.
    Source,
    Symbol,
    Id,
    Open,
    High,
    Low,
    Close,
    Volume,
    TakerBuyVolume,
    Price,
    Quantity,
    Side,
    IsBuyerMaker,
    IsSnapshot,
    Action,
    Bid,
    BidSize,
    Ask,
    AskSize,
    Percentage,
    Notional,
    MarkPrice,
    IndexPrice,
    FundingRate,
    FundingTime,
    FundingHours,
    /// Databento's number for the schema.
    RecordType,
}

impl Column {
    pub(super) const COUNT: usize = Column::RecordType as usize + 1;
    pub(super) const OHLC: [Column; 4] = [Column::Open, Column::High, Column::Low, Column::Close];
    pub(super) const PRICES: [Column; 7] = [Open, High, Low, Close, Price, Bid, Ask];
    pub(super) const QUANTITIES: [Column; 6] =
        [Volume, TakerBuyVolume, Quantity, BidSize, AskSize, Notional];
}

use Column::*;

use crate::symbol::SYMBOL_COLUMNS;

/// Columns, each with its names in the order of preference. Messages use the first name.
pub(super) type Names = &'static [(Column, &'static str)];

/// The columns by which a header is recognized.
pub(super) struct Signature {
    pub(super) publisher: Publisher,
    pub(super) layout: Layout,
    pub(super) required: Names,
    pub(super) optional: Names,
}

pub(super) const TIME: &str = "time|local_timestamp|ts_recv|ts_event|open_time|opentime_ms|\
    open_time_ms|open_timestamp|time_open|start_time|time_period_start|window_start|timestamp|\
    timestamp_ms|timestamp_utc|unix|unix_timestamp|unix_time|epoch|created_time|transact_time|\
    trade_time|datetime|datetime_utc|time_utc|date_utc|gmt_time|local_time|date|trade_date|day|start|\
    ts|dt|t|utc|funding_time|calc_time|receive_time|event_time|system_time";
const SYMBOL: (Column, &str) = (Symbol, SYMBOL_COLUMNS);
const TAKER_BUY_VOLUME: &str =
    "taker_buy_volume|taker_buy_base_asset_volume|taker_buy_base_volume|taker_buy_base";
const TARDIS_NAMES: [(Column, &str); 3] =
    [(Time, "local_timestamp"), (Exchange, "exchange"), (Symbol, "symbol")];
/// The last trade, in the rows of Databento's books.
const TRADE_IN_BOOK: Names = &[
    SYMBOL,
    (Exchange, "exchange"),
    (Action, "action"),
    (Side, "side"),
    (Price, "price"),
    (Quantity, "size"),
];

const fn signature(publisher: Publisher, layout: Layout, required: Names) -> Signature {
    Signature { publisher, layout, required, optional: &[] }
}

pub(super) const TARDIS_BOOK: Signature = signature(
    Publisher::Tardis,
    Layout::BookChanges,
    &[
        TARDIS_NAMES[0],
        TARDIS_NAMES[1],
        TARDIS_NAMES[2],
        (Side, "side"),
        (Price, "price"),
        (Quantity, "amount"),
        (IsSnapshot, "is_snapshot"),
    ],
);
pub(super) const TARDIS_TRADES: Signature = signature(
    Publisher::Tardis,
    Layout::Trades,
    &[
        TARDIS_NAMES[0],
        TARDIS_NAMES[1],
        TARDIS_NAMES[2],
        (Side, "side"),
        (Price, "price"),
        (Quantity, "amount"),
        (Id, "id"),
    ],
);
pub(super) const BINANCE_AGG_TRADES: Signature = signature(
    Publisher::Binance,
    Layout::AggregateTrades,
    &[
        (Time, "transact_time|timestamp|time"),
        (Id, "agg_trade_id|aggregate_trade_id"),
        (Price, "price"),
        (Quantity, "quantity|qty"),
        (IsBuyerMaker, "is_buyer_maker|was_the_buyer_the_maker"),
    ],
);
pub(super) const BINANCE_TRADES: Signature = signature(
    Publisher::Binance,
    Layout::Trades,
    &[
        (Time, "time|timestamp"),
        (Id, "id|trade_id"),
        (Price, "price"),
        (Quantity, "qty|quantity"),
        (IsBuyerMaker, "is_buyer_maker|buyer_maker"),
    ],
);
pub(super) const BINANCE_KLINES: Signature = Signature {
    publisher: Publisher::Binance,
    layout: Layout::Candles,
    required: &[
        (Time, "open_time|timestamp"),
        (Open, "open"),
        (High, "high"),
        (Low, "low"),
        (Close, "close"),
        (Volume, "volume"),
        (CloseTime, "close_time"),
        (TakerBuyVolume, TAKER_BUY_VOLUME),
    ],
    optional: &[(Symbol, "symbol")],
};
pub(super) const BINANCE_BOOK_TICKER: Signature = signature(
    Publisher::Binance,
    Layout::Quotes,
    &[
        (Time, "transaction_time"),
        (Id, "update_id"),
        (Bid, "best_bid_price"),
        (BidSize, "best_bid_qty"),
        (Ask, "best_ask_price"),
        (AskSize, "best_ask_qty"),
    ],
);
pub(super) const BINANCE_BOOK_DEPTH: Signature = signature(
    Publisher::Binance,
    Layout::Bands,
    &[(Time, "timestamp"), (Percentage, "percentage"), (Quantity, "depth"), (Notional, "notional")],
);
pub(super) const CANDLES: Signature = Signature {
    publisher: Publisher::Unknown,
    layout: Layout::Candles,
    required: &[
        (Time, TIME),
        (Open, "open|o"),
        (High, "high|h|max"),
        (Low, "low|l|min"),
        (Close, "close|c|last|price"),
    ],
    optional: &[
        (Volume, "volume|base_volume|vol|v|real_volume|volume_traded|total_volume"),
        (CloseTime, "close_time|close_time_ms|close_timestamp|time_close|end_time|time_period_end"),
        (TakerBuyVolume, TAKER_BUY_VOLUME),
        (RecordType, "rtype"),
        (Column::Source, "exchange|venue"),
        SYMBOL,
    ],
};
/// Its levels are found by `book_table`.
const BOOK_SNAPSHOTS: Signature = Signature {
    publisher: Publisher::Unknown,
    layout: Layout::BookSnapshots,
    required: &[(Time, TIME)],
    optional: TRADE_IN_BOOK,
};
pub(super) const QUOTES: Signature = Signature {
    publisher: Publisher::Unknown,
    layout: Layout::Quotes,
    required: &[
        (Time, TIME),
        (Bid, "bid_price|bid|best_bid_price|best_bid"),
        (BidSize, "bid_size|bid_amount|bid_qty|best_bid_qty|bid_volume"),
        (Ask, "ask_price|ask|best_ask_price|best_ask"),
        (AskSize, "ask_size|ask_amount|ask_qty|best_ask_qty|ask_volume"),
    ],
    optional: TRADE_IN_BOOK,
};
pub(super) const TRADES: Signature = Signature {
    publisher: Publisher::Unknown,
    layout: Layout::Trades,
    required: &[
        (Time, TIME),
        (Price, "price|px|trade_price|p"),
        (Quantity, "quantity|qty|size|size(base)|amount|volume|sz|vol|q"),
    ],
    optional: &[
        (Side, "side|taker_side|direction"),
        (IsBuyerMaker, "is_buyer_maker|buyer_maker"),
        SYMBOL,
    ],
};
const TARDIS_TICKERS: Signature = signature(
    Publisher::Tardis,
    Layout::Tickers,
    &[
        TARDIS_NAMES[0],
        TARDIS_NAMES[1],
        TARDIS_NAMES[2],
        (FundingTime, "funding_timestamp"),
        (FundingRate, "funding_rate"),
        (IndexPrice, "index_price"),
        (MarkPrice, "mark_price"),
    ],
);
pub(super) const BINANCE_FUNDING_RATES: Signature = signature(
    Publisher::Binance,
    Layout::FundingRates,
    &[
        (Time, "calc_time"),
        (FundingHours, "funding_interval_hours"),
        (FundingRate, "last_funding_rate"),
    ],
);
pub(super) const FUNDING_RATES: Signature = Signature {
    publisher: Publisher::Unknown,
    layout: Layout::FundingRates,
    required: &[(Time, TIME), (FundingRate, "funding_rate|last_funding_rate")],
    optional: &[(FundingHours, "funding_interval_hours"), SYMBOL],
};

/// A signature comes before any that has a subset of its columns.
pub(super) const SIGNATURES: [&Signature; 14] = [
    &TARDIS_TICKERS,
    &BINANCE_FUNDING_RATES,
    &TARDIS_BOOK,
    &TARDIS_TRADES,
    &BINANCE_AGG_TRADES,
    &BINANCE_TRADES,
    &BINANCE_KLINES,
    &BINANCE_BOOK_TICKER,
    &BINANCE_BOOK_DEPTH,
    &CANDLES,
    &BOOK_SNAPSHOTS,
    &QUOTES,
    &TRADES,
    &FUNDING_RATES,
];

/// The name of a kind of table, for messages.
pub(super) fn title(publisher: Publisher, layout: Layout) -> &'static str {
    match (publisher, layout) {
        (_, Layout::BookChanges) => "Tardis incremental_book_L2",
        (_, Layout::AggregateTrades) => "Binance aggTrades",
        (_, Layout::Bands) => "Binance bookDepth",
        (_, Layout::Tickers) => "Tardis derivative_ticker",
        (Publisher::Binance, Layout::FundingRates) => "Binance fundingRate",
        (_, Layout::FundingRates) => "funding rates",
        (Publisher::Binance, Layout::Candles) => "Binance klines",
        (Publisher::Binance, Layout::Trades) => "Binance trades",
        (Publisher::Binance, Layout::Quotes) => "Binance bookTicker",
        (Publisher::Tardis, Layout::Trades) => "Tardis trades",
        (Publisher::Tardis, Layout::Quotes) => "Tardis quotes",
        (Publisher::Tardis, Layout::BookSnapshots) => "Tardis book snapshots",
        (Publisher::Databento, Layout::Candles) => "Databento ohlcv",
        (Publisher::Databento, Layout::Trades) => "Databento trades",
        (Publisher::Databento, Layout::Quotes) => "Databento quotes",
        (Publisher::Databento, Layout::BookSnapshots) => "Databento mbp-10",
        (_, Layout::Candles) => "candles",
        (_, Layout::Trades) => "trades",
        (_, Layout::Quotes) => "quotes",
        (_, Layout::BookSnapshots) => "book snapshots",
    }
}
