//! The protocol's enums: sides, order types, statuses and the like.

/// Declares an enum that is stored in one byte, with variants numbered from 0 in the order written.
///
/// Variants marked `+` were added after the enum was released. They are left out of its schema hash, so
/// older logs still open. A log that uses them also has a new record kind, which keeps older builds from
/// opening it.
macro_rules! words {
    ($(#[$meta:meta])* pub enum $name:ident {
        $($(#[$word_meta:meta])* $word:ident = $text:literal,)*
        $(+ $(#[$late_meta:meta])* $late:ident = $late_text:literal,)*
    }) => {
        $(#[$meta])*
        #[derive(
            Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, ::rkyv::Archive,
            ::rkyv::Serialize, ::rkyv::Deserialize,
        )]
        #[rkyv(derive(Debug))]
        #[repr(u8)]
        pub enum $name { $($(#[$word_meta])* $word,)* $($(#[$late_meta])* $late,)* }

        impl $name {
            pub const ALL: &'static [$name] = &[$($name::$word,)* $($name::$late,)*];

            /// The variant's text, as Binance spells it where Binance has it.
            pub const fn as_str(self) -> &'static str {
                match self { $($name::$word => $text,)* $($name::$late => $late_text,)* }
            }

            /// Parses the text of a variant.
            pub fn parse(text: &str) -> Option<$name> {
                match text {
                    $($text => Some($name::$word),)*
                    $($late_text => Some($name::$late),)*
                    _ => None,
                }
            }

            /// A distinct bit for each variant, for bit sets.
            pub const fn bit(self) -> u16 {
                1 << self as u16
            }
        }

        impl ::core::fmt::Display for $name {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                f.pad(self.as_str())
            }
        }

        crate::plain_words!($name);

        impl crate::record::Schema for $name {
            const SCHEMA: u64 = {
                let mut hash = crate::record::name_hash(stringify!($name));
                $(hash = crate::record::mix(hash, crate::record::name_hash(stringify!($word)));)*
                hash
            };
            const LAYOUT: crate::layout::Layout = crate::layout::Layout::Enum {
                name: stringify!($name),
                variants: &[$(stringify!($word),)* $(stringify!($late),)*],
            };
        }
    };
}
pub(crate) use words;

/// Declares reasons with [`words`], and gives each its text for people.
///
/// The first literal is the reason's name in stored data and on the wire, so it never changes. If it is no text
/// for people, the text follows after `=>`.
macro_rules! reasons {
    ($(#[$meta:meta])* pub enum $name:ident {
        $($word:ident = $key:literal $(=> $text:literal)?,)*
        $(+ $late:ident = $late_key:literal $(=> $late_text:literal)?,)*
    }) => {
        words! { $(#[$meta])* pub enum $name { $($word = $key,)* $(+ $late = $late_key,)* } }

        impl $name {
            /// The reason as every part of the product tells it to people.
            pub const fn text(self) -> &'static str {
                match self {
                    $($name::$word => [$($text,)? $key][0],)*
                    $($name::$late => [$($late_text,)? $late_key][0],)*
                }
            }
        }
    };
}
pub(crate) use reasons;

words! {
    pub enum Side { Buy = "BUY", Sell = "SELL", }
}

impl Side {
    #[must_use]
    pub const fn opposite(self) -> Side {
        match self {
            Side::Buy => Side::Sell,
            Side::Sell => Side::Buy,
        }
    }
}

words! {
    /// Order types of Binance Spot.
    pub enum OrderKind {
        Limit = "LIMIT",
        LimitMaker = "LIMIT_MAKER",
        Market = "MARKET",
        StopLoss = "STOP_LOSS",
        StopLossLimit = "STOP_LOSS_LIMIT",
        TakeProfit = "TAKE_PROFIT",
        TakeProfitLimit = "TAKE_PROFIT_LIMIT",
    }
}

impl OrderKind {
    /// Has a limit price.
    pub const fn is_limit(self) -> bool {
        let at_market =
            OrderKind::Market.bit() | OrderKind::StopLoss.bit() | OrderKind::TakeProfit.bit();
        self.bit() & at_market == 0
    }

    /// Waits for a trade at or past its stop price.
    pub const fn is_contingent(self) -> bool {
        matches!(
            self,
            OrderKind::StopLoss
                | OrderKind::StopLossLimit
                | OrderKind::TakeProfit
                | OrderKind::TakeProfitLimit
        )
    }

    /// Does a contingent order of this kind and side fire when the price rises to its stop price?
    /// The others fire when it falls to it. (rest-api.md, "Trigger order price rules".)
    pub const fn fires_on_rise(self, side: Side) -> bool {
        let stop_loss = matches!(self, OrderKind::StopLoss | OrderKind::StopLossLimit);
        stop_loss == matches!(side, Side::Buy)
    }
}

words! {
    pub enum TimeInForce {
        Gtc = "GTC",
        Ioc = "IOC",
        Fok = "FOK",
        + Day = "DAY",
        + /// Good till a trading date.
        Gtd = "GTD",
        + AtOpening = "OPG",
        + AtClose = "CLS",
    }
}

impl TimeInForce {
    /// Those that Binance has. The others need an instrument with trading days.
    pub const BINANCE: &[TimeInForce] = &[TimeInForce::Gtc, TimeInForce::Ioc, TimeInForce::Fok];

    pub const fn needs_trading_days(self) -> bool {
        !matches!(self, TimeInForce::Gtc | TimeInForce::Ioc | TimeInForce::Fok)
    }

    /// Whether the unfilled part of a limit order stays open.
    pub const fn may_rest(self) -> bool {
        !matches!(self, TimeInForce::Ioc | TimeInForce::Fok)
    }

    pub const fn is_for_auction(self) -> bool {
        matches!(self, TimeInForce::AtOpening | TimeInForce::AtClose)
    }

    /// The nearest one that Binance's clients can parse.
    #[must_use]
    pub const fn for_binance(self) -> TimeInForce {
        if self.needs_trading_days() { TimeInForce::Gtc } else { self }
    }
}

words! {
    /// The mark of a sell order whose shares are borrowed.
    pub enum ShortSale { None = "NONE", Short = "SHORT", Exempt = "SHORT_EXEMPT", }
}

words! {
    /// Self-trade prevention modes.
    pub enum StpMode {
        None = "NONE",
        ExpireTaker = "EXPIRE_TAKER",
        ExpireMaker = "EXPIRE_MAKER",
        ExpireBoth = "EXPIRE_BOTH",
        Decrement = "DECREMENT",
        Transfer = "TRANSFER",
    }
}

words! {
    /// The asset in which an order's quantity is given.
    pub enum QuantityUnit {
        /// The base asset.
        Base = "BASE",
        /// The quote asset: MARKET by `quoteOrderQty`.
        Quote = "QUOTE",
    }
}

words! {
    pub enum OrderStatus {
        New = "NEW",
        PartiallyFilled = "PARTIALLY_FILLED",
        Filled = "FILLED",
        Canceled = "CANCELED",
        Rejected = "REJECTED",
        Expired = "EXPIRED",
        ExpiredInMatch = "EXPIRED_IN_MATCH",
        /// An order of a list that waits until the working order is filled.
        PendingNew = "PENDING_NEW",
    }
}

reasons! {
    /// Why an order was closed without being filled. The `OrderRefused` before a `Refused` names the check.
    pub enum CloseReason {
        Requested = "requested" => "it was canceled on request",
        ImmediateOrCancel = "immediate-or-cancel" => "it may not rest, and could take no more at once (IOC)",
        FillOrKill = "fill-or-kill" => "it could not be filled completely at once (FOK)",
        NoLiquidity = "no liquidity" => "nothing was left that it could take",
        SelfTrade = "self-trade" => "it met an order of the same owner or group",
        InsufficientBalance = "insufficient balance" => "its owner lacked funds when it was activated, or at the price of its auction",
        Amended = "amended" => "it was amended to no more than was executed or prevented",
        ListTriggered = "the other order of the pair works" => "another order of its list traded, was triggered or expired",
        ListExpired = "the working order of the list expired" => "an order of its list expired before the working order was filled",
        Refused = "refused when it was to begin its work" => "a check failed when it was activated",
        PriceRange = "outside of the price range" => "it could have traded only outside of the allowed price range",
        Interrupted = "trading was interrupted" => "its next trade would have left the volatility band, which interrupted trading",
        Exchange = "canceled by the exchange" => "the exchange canceled it",
        Disconnected = "its session ended" => "its session ended with cancel on disconnect",
        + ReduceOnly = "no position is left to reduce" => "it may only reduce the position, and no part of that was left for it",
        + Liquidation = "its account is liquidated" => "a position of its account was liquidated",
        + Countdown = "its countdown ended" => "its owner did not renew the countdown in time",
        + GoodTillDate = "its time in force ended",
        + Deleveraging = "its position is auto-deleveraged" => "its account was auto-deleveraged",
        + EndOfDay = "the trading day ended",
        + EndOfAuction = "its auction ended",
        + MarginCall = "its account is below the maintenance margin",
        + Recall = "the borrowed shares are recalled",
    }
}

words! {
    pub enum InstrumentStatus {
        Trading = "TRADING",
        Halt = "HALT",
        CancelOnly = "CANCEL_ONLY",
        Break = "BREAK",
        /// After the end of the day, before the next opening auction.
        Closed = "CLOSED",
        /// Orders are collected and executed at one price when it ends.
        OpeningAuction = "OPENING_AUCTION",
        /// Begun by a price outside of the volatility band, or by the end of a halt; ends by itself.
        VolatilityAuction = "VOLATILITY_AUCTION",
        ClosingAuction = "CLOSING_AUCTION",
    }
}

impl InstrumentStatus {
    /// Tells people why nothing trades continuously; `None` if something can.
    pub const fn obstacle(self) -> Option<&'static str> {
        Some(match self {
            InstrumentStatus::Trading => return None,
            InstrumentStatus::Halt => "trading is halted",
            InstrumentStatus::CancelOnly => "the symbol accepts only cancels",
            InstrumentStatus::Break => "trading is paused",
            InstrumentStatus::Closed => "the market is closed",
            InstrumentStatus::OpeningAuction => "the opening auction collects orders",
            InstrumentStatus::VolatilityAuction => "an auction collects orders to reopen trading",
            InstrumentStatus::ClosingAuction => "the closing auction collects orders",
        })
    }

    pub const fn accepts_orders(self) -> bool {
        matches!(self, InstrumentStatus::Trading) || self.is_auction()
    }

    pub const fn is_auction(self) -> bool {
        matches!(
            self,
            InstrumentStatus::OpeningAuction
                | InstrumentStatus::VolatilityAuction
                | InstrumentStatus::ClosingAuction
        )
    }
}

words! {
    /// The price that a pegged order takes when it enters the book.
    pub enum PegPrice {
        None = "NONE",
        /// The best price of its own side.
        Primary = "PRIMARY_PEG",
        /// The best price of the other side.
        Market = "MARKET_PEG",
    }
}

words! {
    pub enum OrderListKind {
        /// One cancels the other: a stop-loss and a take-profit or limit maker.
        Oco = "OCO",
        /// One triggers the other: a working order and a pending one.
        Oto = "OTO",
        /// One triggers a pair of which one cancels the other.
        Otoco = "OTOCO",
        /// One pays the other: what the working order buys is what the pending one sells.
        Opo = "OPO",
        /// One pays for a pair of which one cancels the other.
        Opoco = "OPOCO",
    }
}

impl OrderListKind {
    pub const fn has_working_order(self) -> bool {
        !matches!(self, OrderListKind::Oco)
    }

    /// Ends in a pair of which one cancels the other.
    pub const fn has_pair(self) -> bool {
        !matches!(self, OrderListKind::Oto | OrderListKind::Opo)
    }

    /// The pending orders sell what the working order buys.
    pub const fn pays(self) -> bool {
        matches!(self, OrderListKind::Opo | OrderListKind::Opoco)
    }

    pub const fn orders(self) -> usize {
        match self {
            OrderListKind::Oco | OrderListKind::Oto | OrderListKind::Opo => 2,
            OrderListKind::Otoco | OrderListKind::Opoco => 3,
        }
    }
}

words! {
    /// The cause of a mass cancel.
    pub enum MassCancelCause {
        /// Cancel on disconnect: the owner's session ended.
        Disconnect = "disconnect",
        Administrator = "administrator",
        + /// The account's own request. From rules version 7 on.
        Client = "client",
    }
}

words! {
    pub enum CancelRestrictions {
        None = "NONE",
        OnlyNew = "ONLY_NEW",
        OnlyPartiallyFilled = "ONLY_PARTIALLY_FILLED",
    }
}

words! {
    pub enum CancelReplaceMode {
        StopOnFailure = "STOP_ON_FAILURE",
        AllowFailure = "ALLOW_FAILURE",
    }
}

words! {
    pub enum KeyKind { Hmac = "HMAC", Ed25519 = "ED25519", Rsa = "RSA", }
}

words! {
    pub enum TransferDirection { Deposit = "DEPOSIT", Withdrawal = "WITHDRAWAL", }
}

words! {
    /// The scope of a pair of commission rates. The most specific applies: account, then instrument, then
    /// venue.
    pub enum FeeScope { Venue = "VENUE", Instrument = "INSTRUMENT", Account = "ACCOUNT", }
}

words! {
    pub enum RateLimitKind {
        RequestWeight = "REQUEST_WEIGHT",
        Orders = "ORDERS",
        RawRequests = "RAW_REQUESTS",
    }
}

words! {
    pub enum RateLimitInterval { Second = "SECOND", Minute = "MINUTE", Day = "DAY", }
}

words! {
    /// The part of a command that was rejected.
    pub enum CommandPart {
        /// The command as a whole.
        Whole = "command",
        /// The cancel of a cancel-replace.
        Cancel = "cancel",
        /// The new order of a cancel-replace.
        New = "new order",
    }
}
