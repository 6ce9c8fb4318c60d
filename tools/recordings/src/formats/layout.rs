//! The kinds of tables, and the columns that each kind needs.

/// What the rows of a table are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    Candles,
    Trades,
    /// Trades of one taker at one price, added up.
    AggregateTrades,
    /// The best bid and ask.
    Quotes,
    /// The best levels of both sides, in numbered columns.
    BookSnapshots,
    /// The same, with a list of levels in a cell.
    NestedBooks,
    /// One level of a snapshot. The rows of one time are a whole book.
    Levels,
    /// The same, with a bid and an ask in each row.
    LevelPairs,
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

protocol::text_enum! {
    /// The meaning of a column, as `--table` and `market info` name it.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub(super) enum Column {
        Time = "time",
        /// A time such as `updated_at`, which may tell only when a row was saved.
        OtherTime = "other-time",
        /// The time of day, if [`Column::Time`] has only the date.
        TimeOfDay = "time-of-day",
        CloseTime = "close-time",
        Venue = "venue",
        /// Spot, or a kind of futures.
        Market = "market",
        Symbol = "symbol",
        /// A column such as `coin`, which may say less than the name of the file.
        OtherSymbol = "other-symbol",
        Id = "id",
        OrderId = "order-id",
        Interval = "interval",
        Open = "open",
        High = "high",
        Low = "low",
        Close = "close",
        Volume = "volume",
        QuoteVolume = "quote-volume",
        TickVolume = "tick-volume",
        TakerBuyVolume = "taker-buy-volume",
        /// The close after all later dividends and splits.
        AdjustedClose = "adjusted-close",
        Dividend = "dividend",
        Split = "split",
        Price = "price",
        Quantity = "quantity",
        Side = "side",
        IsBuyerMaker = "is-buyer-maker",
        IsSnapshot = "is-snapshot",
        Level = "level",
        Action = "action",
        Bid = "bid",
        BidSize = "bid-size",
        Ask = "ask",
        AskSize = "ask-size",
        Percentage = "percentage",
        Depth = "depth",
        Notional = "notional",
        MarkPrice = "mark-price",
        IndexPrice = "index-price",
        FundingRate = "funding-rate",
        FundingTime = "funding-time",
        FundingHours = "funding-hours",
        /// Databento's number for the schema.
        RecordType = "record-type",
    }
}

impl Column {
    pub(super) const OHLC: [Column; 4] = [Column::Open, Column::High, Column::Low, Column::Close];
    pub(super) const PRICES: [Column; 7] = [Open, High, Low, Close, Price, Bid, Ask];
    pub(super) const QUANTITIES: [Column; 7] =
        [Volume, TakerBuyVolume, Quantity, BidSize, AskSize, Depth, Notional];
    pub(super) const QUOTE: [Column; 4] = [Bid, BidSize, Ask, AskSize];
    pub(super) const MARKET: [Column; 3] = [Venue, Market, Symbol];
}

use Column::*;

impl Layout {
    /// If a table has the columns of several layouts side by side, the first of them is played.
    pub(super) const PROPOSED: [Layout; 11] = [
        Layout::Tickers,
        Layout::BookChanges,
        Layout::Bands,
        Layout::Candles,
        Layout::BookSnapshots,
        Layout::NestedBooks,
        Layout::Quotes,
        Layout::LevelPairs,
        Layout::Trades,
        Layout::Levels,
        Layout::FundingRates,
    ];

    /// The kind of table, as `--table` names it.
    pub(super) fn kind(self) -> &'static str {
        match self {
            Layout::Candles => "candles",
            Layout::Trades | Layout::AggregateTrades => "trades",
            Layout::Quotes => "quotes",
            Layout::BookSnapshots | Layout::NestedBooks => "books",
            Layout::Levels | Layout::LevelPairs => "levels",
            Layout::BookChanges => "changes",
            Layout::Bands => "bands",
            Layout::Tickers => "marks",
            Layout::FundingRates => "funding",
        }
    }

    /// The columns that it needs besides a time. `book_table` finds numbered levels.
    pub(super) fn required(self) -> &'static [Column] {
        match self {
            Layout::Candles => &Column::OHLC,
            Layout::Trades | Layout::AggregateTrades | Layout::Levels => &[Price, Quantity],
            Layout::Quotes | Layout::LevelPairs | Layout::BookSnapshots => &Column::QUOTE,
            Layout::NestedBooks => &[Bid, Ask],
            Layout::BookChanges => &[Price, Quantity, Side],
            Layout::Bands => &[Percentage, Depth, Notional],
            Layout::Tickers => &[FundingTime, FundingRate, IndexPrice, MarkPrice],
            Layout::FundingRates => &[FundingRate],
        }
    }

    /// The columns that it reads if they are there, besides those that name the market.
    pub(super) fn optional(self) -> &'static [Column] {
        match self {
            Layout::Candles => &[
                Volume,
                QuoteVolume,
                CloseTime,
                TakerBuyVolume,
                RecordType,
                AdjustedClose,
                Dividend,
                Split,
            ],
            Layout::Trades | Layout::AggregateTrades => &[Side, IsBuyerMaker],
            Layout::Quotes | Layout::BookSnapshots => &[Action],
            Layout::NestedBooks => &[BidSize, AskSize],
            Layout::Levels => &[Side, Level],
            Layout::LevelPairs => &[Level],
            Layout::BookChanges => &[IsSnapshot],
            Layout::FundingRates => &[FundingHours],
            Layout::Bands | Layout::Tickers => &[],
        }
    }

    pub(super) fn has_row_per_level(self) -> bool {
        matches!(self, Layout::Levels | Layout::LevelPairs)
    }

    pub(super) fn is_snapshots(self) -> bool {
        self.has_row_per_level() || matches!(self, Layout::BookSnapshots | Layout::NestedBooks)
    }
}

/// The name of a kind of table, for messages.
pub(super) fn title(publisher: Publisher, layout: Layout) -> &'static str {
    match (publisher, layout) {
        (Publisher::Tardis, Layout::BookChanges) => "Tardis incremental_book_L2",
        (_, Layout::BookChanges) => "changes of a book",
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
        (_, Layout::BookSnapshots | Layout::NestedBooks) => "book snapshots",
        (_, Layout::Levels | Layout::LevelPairs) => "book snapshots with a row for each level",
    }
}
