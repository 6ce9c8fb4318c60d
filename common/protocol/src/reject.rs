//! Reasons for rejecting a command. The gateway maps each to Binance's error code and message.

use crate::words::{InstrumentStatus, reasons, words};

reasons! {
    /// The reason for a rejection, grouped by what is checked. docs/internals/rules.md has the order of the checks.
    pub enum RejectReason {
        // The envelope.
        NumberGap = "a command of this gateway is missing before this one",
        StaleIncarnation = "the gateway slot was taken over",
        DeadlinePassed = "the deadline of the command has passed",
        NoGenesis = "the log has no genesis yet",
        // Venue commands.
        AlreadyDefined = "already defined",
        UnknownRules = "this version of the rules is unknown to this build",
        InvalidDefinition = "the definition has a value out of range",
        TooManyDefinitions = "the venue's bound on definitions is reached",
        AssetMismatch = "the instrument exists with other assets",
        NoChange = "the request would change nothing",
        UnknownInstrument = "unknown instrument",
        UnknownAccount = "unknown account",
        UnknownAsset = "unknown asset",
        UnknownKey = "unknown key",
        DuplicateTransfer = "a transfer of this id was executed",
        InvalidAmount = "the amount is not positive or too large",
        TransferNotPermitted = "the account may not deposit or withdraw",
        // Orders: shape.
        AccountMayNotTrade = "the account may not trade",
        InvalidPrice = "the price is missing or too large" => "the price must be above 0, and at most 92,233,720,368",
        InvalidQuantity = "the quantity is missing or too large" => "the quantity must be above 0, and at most 92,233,720,368",
        InvalidStopPrice = "the stop price is missing or too large" => "the stop price must be above 0, and at most 92,233,720,368",
        InvalidClientOrderId = "the client order id is empty",
        UnsupportedCombination = "this combination of fields is not supported",
        OrderKindNotAllowed = "the instrument does not allow this order type",
        QuoteQuantityNotAllowed = "the instrument does not allow quote order quantities",
        StpModeNotAllowed = "the instrument does not allow this self-trade prevention mode",
        MarketClosed = "market is closed" => "the symbol is not open for trading",
        // Orders: filters.
        PriceFilter = "PRICE_FILTER" => "a price is out of range, or no multiple of the tick size (PRICE_FILTER)",
        PercentPriceBySide = "PERCENT_PRICE_BY_SIDE" => "the price is too far from the market (PERCENT_PRICE_BY_SIDE)",
        LotSize = "LOT_SIZE" => "a quantity is out of range, or no multiple of the lot size (LOT_SIZE)",
        MarketLotSize = "MARKET_LOT_SIZE" => "a market order's quantity is out of range, or no multiple of its lot size (MARKET_LOT_SIZE)",
        MinNotional = "MIN_NOTIONAL" => "price times quantity is too small (MIN_NOTIONAL)",
        Notional = "NOTIONAL" => "price times quantity is out of range (NOTIONAL)",
        MaxPosition = "MAX_POSITION" => "the holding and the open buys would be too large (MAX_POSITION)",
        MaxNumOrders = "MAX_NUM_ORDERS" => "the account has too many open orders on this symbol (MAX_NUM_ORDERS)",
        ExchangeMaxNumOrders = "EXCHANGE_MAX_NUM_ORDERS" => "the account has too many open orders (EXCHANGE_MAX_NUM_ORDERS)",
        // Orders: state.
        DuplicateClientOrderId = "duplicate client order id",
        WouldTriggerImmediately = "order would trigger immediately",
        WouldMatchImmediately = "order would immediately match and take",
        InsufficientBalance = "insufficient balance" => "the free balance is too small",
        // Cancel, amend, cancel-replace.
        UnknownOrder = "unknown order" => "the account has no such open order on this symbol",
        ClientOrderIdMismatch = "the client order id is not of this order",
        CancelRestricted = "the cancel restrictions forbid it",
        CancelReplaceNotSupported = "the instrument does not allow cancel-replace",
        AmendNotSupported = "the instrument does not allow amends",
        QuantityIncrease = "an amend may only reduce the quantity",
        TooManyAmends = "the order was amended too often",
        NotInBook = "the order does not rest in the book",
        // Orders with order options.
        IcebergNotAllowed = "the instrument does not allow iceberg orders",
        IcebergExceedsQuantity = "the shown part exceeds the quantity",
        TrailingStopNotAllowed = "the instrument does not allow trailing stops",
        PeggedNotAllowed = "the instrument does not allow pegged orders",
        PegNotForKind = "an order of this type cannot be pegged",
        PegNotForCombination = "this peg cannot be used with this order",
        NoPegPrice = "the book has no level to peg to",
        PercentPrice = "PERCENT_PRICE" => "the price is too far from the market (PERCENT_PRICE)",
        IcebergParts = "ICEBERG_PARTS" => "the iceberg order would have too many parts (ICEBERG_PARTS)",
        TrailingDelta = "TRAILING_DELTA" => "the trailing delta is out of range (TRAILING_DELTA)",
        MaxNumAlgoOrders = "MAX_NUM_ALGO_ORDERS" => "the account has too many open stop orders (MAX_NUM_ALGO_ORDERS)",
        MaxNumIcebergOrders = "MAX_NUM_ICEBERG_ORDERS" => "the account has too many open iceberg orders on this symbol (MAX_NUM_ICEBERG_ORDERS)",
        MaxNumOrderLists = "MAX_NUM_ORDER_LISTS" => "the account has too many open order lists on this symbol (MAX_NUM_ORDER_LISTS)",
        ExchangeMaxNumAlgoOrders = "EXCHANGE_MAX_NUM_ALGO_ORDERS" => "the account has too many open stop orders (EXCHANGE_MAX_NUM_ALGO_ORDERS)",
        ExchangeMaxNumIcebergOrders = "EXCHANGE_MAX_NUM_ICEBERG_ORDERS" => "the account has too many open iceberg orders (EXCHANGE_MAX_NUM_ICEBERG_ORDERS)",
        ExchangeMaxNumOrderLists = "EXCHANGE_MAX_NUM_ORDER_LISTS" => "the account has too many open order lists (EXCHANGE_MAX_NUM_ORDER_LISTS)",
        // Order lists.
        OcoNotAllowed = "the instrument does not allow OCO lists",
        OtoNotAllowed = "the instrument does not allow OTO lists",
        OpoNotAllowed = "the instrument does not allow OPO lists",
        InvalidOrderList = "the orders of the list do not fit together",
        ListPrices = "the relationship of the prices for the orders is not correct",
        DuplicateListClientOrderId = "duplicate list client order id",
        UnknownOrderList = "unknown order list",
        PendingAmend = "a pending order that is paid by another cannot be amended",
        // Auctions.
        NoUpperPrice = "a market order to buy needs an upper price limit in an auction",
        // Risk.
        KillSwitch = "trading is switched off by the kill switch",
        OrderNotionalLimit = "the order is above the limit on an order's notional",
        OpenOrdersLimit = "the limit on open orders is reached",
        DayQuantityLimit = "the limit on a day's quantity would be passed",
        PriceCollar = "the price is outside of the collar around the last price",
        // Minimum value and liquidity (docs/internals/rules.md §15).
        + NoValue = "price times quantity is less than the smallest amount",
        + EmptyBook = "the other side of the book is empty",
        + LiquidityBelowLotSize = "the book has less than LOT_SIZE asks for",
        + LiquidityBelowMarketLotSize = "the book has less than MARKET_LOT_SIZE asks for",
        // Version 4 (docs/internals/rules.md §16).
        + KeysChanged = "an API key of the account has changed since the request was checked",
        + Skipped = "an operator has skipped the command",
        // Version 7 (docs/internals/rules.md §19).
        + NotLoggedOn = "the connection does not own a FIX session",
        + QuantityNotAboveExecuted = "the new quantity is not above what is already executed",
        // Version 8 (docs/internals/rules-futures.md).
        + PositionSideMismatch = "the position side does not fit the position mode",
        + PriceAboveMarkLimit = "the price of a buy is too far above the mark price",
        + PriceBelowMarkLimit = "the price of a sell is too far below the mark price",
        + NothingToReduce = "there is no position that the order would reduce",
        + PositionCovered = "open orders already cover the position",
        + PositionTooLarge = "the position would be larger than its leverage allows",
        + InsufficientMargin = "margin is insufficient",
        + WouldNotFill = "a fill-or-kill order would not be filled",
        + InvalidLeverage = "the leverage is not allowed",
        + LeverageNotCovered = "the margin does not cover this leverage",
        + IsolatedLeverageReduction = "the leverage of an isolated position cannot be reduced",
        + HasOpenOrders = "the account has open orders",
        + HasPosition = "the account has an open position",
        + NoPosition = "the account has no such position",
        + NotIsolated = "the position is not isolated",
        + HouseAccount = "not allowed for an insurance account or a mirror's account",
        + InvalidCallbackRate = "the callback rate is out of range",
        // Version 11 (docs/internals/rules-futures.md §31).
        + DuplicateClosingOrder = "an open algo order of this type already closes the position",
        + BestPriceBeyondMarkLimit = "the best opposite price is too far from the mark price",
        + NoMatchingLevel = "the book has no level to take the price from",
        + NotReduceOnly = "the order is not reduce-only",
        // Version 15 (docs/internals/rules-venue.md §34).
        + Fenced = "the exchange is fenced, because another site has taken over",
        // Version 19 (docs/internals/rules-trading-days.md).
        + NoTradingDays = "the instrument has no trading days",
        + InvalidExpireDate = "the expire date is before the trading date",
        + NoOpeningAuction = "an order for the opening is accepted only during the opening auction",
        + NoClosingAuction = "no closing auction is left in this trading day",
        + NotInAuction = "an auction does not accept this order type or time in force",
        + DailyPriceLimit = "the price is outside of the daily price limit",
        // Version 21 (docs/internals/rules-short-sales.md).
        + InitialMargin = "the equity would not cover the initial margin",
        + NotBorrowable = "the shares that the sale lacks cannot be borrowed",
        + NotAStock = "the instrument is no stock",
        + HasLoan = "the account has borrowed shares or cash",
        + NoLoan = "nothing is borrowed",
        + NoShortSales = "the account may not sell short",
    }
}

impl RejectReason {
    /// Like [`RejectReason::text`], where the instrument's status at the rejection is known.
    pub fn text_during(self, status: Option<InstrumentStatus>) -> &'static str {
        let closed =
            status.filter(|status| self == RejectReason::MarketClosed && !status.accepts_orders());
        closed.and_then(InstrumentStatus::obstacle).unwrap_or(self.text())
    }
}
