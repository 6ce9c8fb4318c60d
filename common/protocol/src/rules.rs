//! Versions of the rules, and the version from which each command exists.

use crate::{Command, MassCancelCause};

/// The version of the previous release, which is the oldest that may share a cluster with this build. A cluster raises
/// older rules before it serves, so only the engine and the readers of stored data need to know them.
pub const RULES_PREVIOUS_RELEASE: u32 = 22;

/// From this version on, client order ids can stay reserved after their order closes (docs/internals/rules.md §14).
pub const RULES_CLOSED_CLIENT_IDS: u32 = 3;

/// From this version on, every numbered command expires, gateways acknowledge API key changes, and each start
/// records its configuration (docs/internals/rules.md §16).
pub const RULES_OPERATIONS: u32 = 4;

/// From this version on, commission can be paid in BNB, an instrument can be delisted or get a synthetic history,
/// and a rejected replacement has an event of its own (docs/internals/rules.md §17).
pub const RULES_BNB: u32 = 5;

/// From this version on, a mirror can have a synthetic book, and can leave out trade ids
/// (docs/internals/rules.md §18).
pub const RULES_SYNTHETIC_BOOK: u32 = 6;

/// From this version on, there are standard FIX sessions, and a client can modify an order
/// (docs/internals/rules.md §19).
pub const RULES_FIX: u32 = 7;

/// From this version on, there are futures contracts (docs/internals/rules-futures.md).
pub const RULES_FUTURES: u32 = 8;

/// From this version on, the recorded volume limits the fills of resting orders in a synthetic book, and a trailing
/// stop there has slippage (docs/internals/rules-venue.md §18).
pub const RULES_RECORDED_VOLUME: u32 = 9;

/// From this version on, a join of [`LEADER_SLOT`] has consequences (docs/internals/rules-venue.md §16).
pub const RULES_LEADER_SLOT: u32 = 10;

/// The slot through which a cluster's leader sends the updates of mirrors. Only one node holds it at a time, and
/// each join suspends all mirrors.
pub const LEADER_SLOT: u8 = 27;

/// From this version on, futures have order options and more checks, a revert is exact, and order ids can be skipped
/// (docs/internals/rules-futures.md §31).
pub const RULES_STRICT_FUTURES: u32 = 11;

/// From this version on, an instrument can have a price model, and an asset needs no instrument
/// (docs/internals/rules-venue.md §32).
pub const RULES_PRICE_MODELS: u32 = 12;

/// From this version on, the log knows how far the source of a mirror was read (docs/internals/rules-venue.md §33).
pub const RULES_SOURCE_POSITION: u32 = 13;

/// From this version on, a synthetic book fills no order that the price has only touched, and may be deeper
/// (docs/internals/rules-venue.md §18).
pub const RULES_NO_TOUCH_FILLS: u32 = 14;

/// From this version on, an exchange can be fenced and promoted (docs/internals/rules-venue.md §34).
pub const RULES_EPOCHS: u32 = 15;

/// From this version on, positions that share their margin are liquidated only after all their prices have moved, and
/// generated markets continue after a jump or a pause (docs/internals/rules-venue.md §35).
pub const RULES_JOINT_PRICES: u32 = 16;

/// From this version on, the levels of a generated book vary in size (docs/internals/rules-venue.md §36).
pub const RULES_VARIED_SIZES: u32 = 17;

/// From this version on, a calendar can have a time zone and closures, an auction includes the synthetic book, and
/// commission can be charged in the quote asset (docs/internals/rules-venue.md §37).
pub const RULES_STOCK_EXCHANGE: u32 = 18;

/// From this version on, an instrument can have trading days, and an order can have details
/// (docs/internals/rules-trading-days.md).
pub const RULES_TRADING_DAYS: u32 = 19;

/// From this version on, a recorded stock has auctions, a calendar can have holiday rules, and a client can change an
/// order's stop price and time in force (docs/internals/rules-stocks.md).
pub const RULES_STOCK_OPERATIONS: u32 = 20;

/// From this version on, no order of a recorded stock fills outside its candle (docs/internals/rules-stocks.md §50).
pub const RULES_SESSION_PRICES: u32 = 21;

/// From this version on, a market order can be fill-or-kill (docs/internals/rules.md §3).
pub const RULES_FIX_CLIENTS: u32 = 21;

/// From this version on, an account can sell stocks short (docs/internals/rules-short-sales.md).
pub const RULES_SHORT_SALES: u32 = 21;

/// From this version on, the commission rates of an account or an instrument can be removed
/// (docs/internals/rules-venue.md §2).
pub const RULES_FEE_REMOVAL: u32 = 22;

/// From this version on, a stock's commission is paid in cash (docs/internals/rules-venue.md §37).
pub const RULES_STOCK_COMMISSION: u32 = 22;

/// From this version on, a margin call takes a sequence number in each standard FIX session of its account.
pub const RULES_MARGIN_NEWS: u32 = 22;

/// From this version on, all ids can skip ahead within an epoch (docs/internals/rules-venue.md §34).
pub const RULES_ID_SKIPS: u32 = 22;

/// From this version on, a market order in a stock's auction is a taker, and accepts any price
/// (docs/internals/rules-stocks.md §56).
pub const RULES_STOCK_AUCTIONS: u32 = 22;

/// From this version on, stops and targets need no margin, and a margin call closes only as much as is needed
/// (docs/internals/rules-short-sales.md §53 and §57).
pub const RULES_BROKER_MARGIN: u32 = 22;

/// From this version on, the log has the start of each round (docs/internals/rules-venue.md §2).
pub const RULES_ROUNDS: u32 = 23;

/// From this version on, an account's limit buys that fill in an auction are taken from its buy-in
/// (docs/internals/rules-short-sales.md §55).
pub const RULES_LIMIT_COVERS: u32 = 23;

/// From this version on, a triggered stop is the first order to be kept when exits are withdrawn
/// (docs/internals/rules-short-sales.md §57).
pub const RULES_TRIGGERED_STOPS_STAY: u32 = 23;

/// From this version on, `SkipAllIds` skips further ids for each unit of its envelope's `request`
/// (docs/internals/rules-venue.md §34).
pub const RULES_FURTHER_IDS: u32 = 23;

/// The highest order id that an operator can skip to. It leaves room below 2^63, where SQL and SBE end.
pub const SKIPPED_ORDER_ID_MAX: u64 = 9_000_000_000_000_000_000;

/// The asset in which commission can be paid at a discount.
pub const DISCOUNT_ASSET: &str = "BNB";

/// The part of the commission that is left to pay in that asset, in units of 10^-8.
pub const DISCOUNT_MULTIPLIER: u32 = 75_000_000;

impl Command {
    /// The first version of the rules that has this command; 0 if all have it.
    #[inline]
    pub fn first_rules(&self) -> u32 {
        match self {
            Command::SetIdempotencyWindow(_) => RULES_CLOSED_CLIENT_IDS,
            Command::RecordConfiguration(_) | Command::AcknowledgeKeys(_) => RULES_OPERATIONS,
            Command::SetBnbBurn(_)
            | Command::DelistInstrument(_)
            | Command::SetSyntheticHistory(_) => RULES_BNB,
            Command::PlayTrades(_) | Command::SkipTradeIds(_) => RULES_SYNTHETIC_BOOK,
            Command::ModifyOrder(_) | Command::UpdateFixSession(_) => RULES_FIX,
            Command::MassCancel(cancel) if cancel.cause == MassCancelCause::Client => RULES_FIX,
            Command::DefineContract(_)
            | Command::SetContractPrices(_)
            | Command::SettleFunding(_)
            | Command::SetLeverage(_)
            | Command::SetMarginType(_)
            | Command::SetPositionMode(_)
            | Command::MoveMargin(_)
            | Command::MoveFunds(_)
            | Command::NewContractOrder(_)
            | Command::ModifyContractOrder(_)
            | Command::NewAlgoOrder(_)
            | Command::CancelAlgoOrder(_)
            | Command::CancelAllAlgoOrders(_)
            | Command::SetCountdown(_)
            | Command::SetPosition(_) => RULES_FUTURES,
            Command::ContractOrderWithOptions(_)
            | Command::AlgoOrderWithOptions(_)
            | Command::ModificationWithOptions(_)
            | Command::RestoreOrder(_)
            | Command::DeleveragePosition(_)
            | Command::RestorePosition(_)
            | Command::SkipOrderIds(_) => RULES_STRICT_FUTURES,
            Command::SetPriceModel(_) | Command::DefineAsset(_) => RULES_PRICE_MODELS,
            Command::SetSourcePosition(_) => RULES_SOURCE_POSITION,
            Command::Fence(_) => RULES_EPOCHS,
            Command::SetTradingCalendar(_) | Command::SetCommissionAsset(_) => RULES_STOCK_EXCHANGE,
            Command::SetTradingDays(_)
            | Command::EndTradingDay(_)
            | Command::SetPhase(_)
            | Command::LiftHalt(_)
            | Command::NewOrderWithDetails(_)
            | Command::CancelReplaceWithDetails(_)
            | Command::CancelProtectedOrders(_)
            | Command::TimedFixLogon(_) => RULES_TRADING_DAYS,
            Command::SetLastClose(_) | Command::ModifyOrderWithDetails(_) => RULES_STOCK_OPERATIONS,
            Command::SetMarginRates(_)
            | Command::SetLendingTerms(_)
            | Command::RecallShares(_)
            | Command::SetLoan(_) => RULES_SHORT_SALES,
            Command::SkipAllIds(_) => RULES_ID_SKIPS,
            Command::CheckMargin(_) => RULES_BROKER_MARGIN,
            Command::BeginRound(_) => RULES_ROUNDS,
            _ => 0,
        }
    }
}
