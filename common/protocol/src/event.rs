//! Events: the engine's output, named in the past tense. They carry all that views need, so no view has to
//! reimplement a rule or keep a counter. docs/internals/rules.md lists the events of each command in order.

use crate::calendar::TradingCalendarSet;
use crate::command::*;
use crate::epoch::{Fenced, Promoted};
use crate::fix_session::FixSessionUpdated;
use crate::futures::events::*;
use crate::ids::*;
use crate::instrument::{AssetName, InstrumentDefinition, SyntheticHistory};
use crate::mirror::{
    ClockMoved, ImpactChanged, MirrorSet, MirrorWithdrawn, OrderRequeued, SourcePositionSet,
};
use crate::number::{Amount, LevelQuantity, Price, Quantity};
use crate::price_model::PriceModelSet;
use crate::record::Record;
use crate::reject::RejectReason;
use crate::rounds::RoundBegan;
use crate::short_sales::{
    BorrowFeeCharged, BuyInEnded, BuyInSet, LendingTermsSet, LoanChanged, MarginCalled,
    MarginRatesSet,
};
use crate::synthetic::{SourceTrade, SourceTraded, SyntheticBookSet, TradeIdsSkipped};
use crate::text::Bytes;
use crate::trading_day::{EndTradingDay, SetLastClose, SetPhase, TradingDayEnded, TradingDaySet};
use crate::words::*;

record! { 0x0201, length 40,
    /// Starts the events of a command. The events up to `CommandAnswered` are its response.
    pub struct CommandBegan {
        pub sequence: Sequence,
        pub stamp: Stamp,
        pub origin: Origin,
        pub session: u32,
        pub request: u32,
        /// The command's record kind.
        pub kind: u16,
    }
}

impl CommandBegan {
    /// Whether the command can end an auction or a trading day. It may then report on every open order at once.
    #[inline]
    pub const fn may_change_phases(&self) -> bool {
        matches!(
            self.kind,
            Tick::KIND
                | SetInstrumentStatus::KIND
                | SetPhase::KIND
                | EndTradingDay::KIND
                | SetLastClose::KIND
        )
    }
}

record! { 0x0202, length 8,
    /// The response is complete; consequences (triggered orders) may follow.
    pub struct CommandAnswered {
        pub sequence: Sequence,
    }
}

record! { 0x0203, length 2,
    /// The command, or one part of it, was rejected and changed nothing.
    pub struct CommandRefused {
        pub part: CommandPart,
        pub reason: RejectReason,
    }
}

record! { 0x0204, length 14,
    /// The gateway now owns the slot. Its commands carry this incarnation and are numbered from 1.
    pub struct GatewayAdmitted {
        pub node: u8,
        pub slot: u8,
        pub incarnation: u32,
        pub nonce: u64,
    }
}

record! { 0x0205, length 4,
    pub struct RulesSet {
        pub rules: u32,
    }
}

record! { 0x0206, length 16,
    /// Hash of the canonical state after `sequence`. It must be equal on all replicas and in a replay.
    pub struct StateHashed {
        pub sequence: Sequence,
        pub state_hash: u64,
    }
}

record! { 0x0210, length 21,
    pub struct AssetDefined {
        pub asset: AssetId,
        pub name: AssetName,
    }
}

record! { 0x0211, length 1378,
    pub struct InstrumentDefined {
        pub instrument: InstrumentId,
        pub base: AssetId,
        pub quote: AssetId,
        pub definition: InstrumentDefinition,
    }
}

record! { 0x0212, length 5,
    pub struct InstrumentStatusSet {
        pub instrument: InstrumentId,
        pub status: InstrumentStatus,
    }
}

record! { 0x0213, length 42,
    pub struct AccountDefined {
        pub account: AccountId,
        pub name: AccountName,
        pub trade_group: u32,
        /// Set of bits of [`account_permission`].
        pub permissions: u8,
    }
}

record! { 0x0214, length 713,
    pub struct KeyAdded {
        pub account: AccountId,
        pub key: ApiKey,
        pub kind: KeyKind,
        /// Set of bits of [`key_permission`].
        pub permissions: u8,
        pub material: Bytes<KEY_MATERIAL_LENGTH_MAX>,
    }
}

record! { 0x0215, length 69,
    pub struct KeyRemoved {
        pub account: AccountId,
        pub key: ApiKey,
    }
}

record! { 0x0216, length 17,
    /// Commission rates in units of 10^-8. The id that `scope` selects is set; the other is `NONE`.
    pub struct FeesSet {
        pub scope: FeeScope,
        pub instrument: InstrumentId,
        pub account: AccountId,
        pub maker: u32,
        pub taker: u32,
    }
}

impl FeesSet {
    /// Whether the account or instrument no longer has rates of its own.
    pub fn is_removal(&self) -> bool {
        self.maker == crate::command::COMMISSION_RATE_NONE
    }
}

record! { 0x0217, length 10,
    pub struct RateLimitSet {
        pub kind: RateLimitKind,
        pub interval: RateLimitInterval,
        pub interval_count: u32,
        pub limit: u32,
    }
}

record! { 0x0218, length 16,
    pub struct VenueLimitsSet {
        pub limits: VenueLimits,
    }
}

record! { 0x021f, length 4,
    pub struct IdempotencyWindowSet {
        pub window_s: u32,
    }
}

record! { 0x0219, length 90,
    pub struct TransferExecuted {
        pub transfer: TransferId,
        pub account: AccountId,
        pub asset: AssetId,
        pub direction: TransferDirection,
        pub amount: Amount,
    }
}

record! { 0x021a, length 52,
    /// An id of `NONE` means every account or every instrument.
    pub struct RiskLimitsSet {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub limits: RiskLimits,
    }
}

record! { 0x021b, length 5,
    pub struct KillSwitchSet {
        /// `NONE`: the venue.
        pub account: AccountId,
        pub engaged: bool,
    }
}

record! { 0x021c, length 68,
    pub struct TradingRulesSet {
        pub instrument: InstrumentId,
        pub rules: TradingRules,
    }
}

record! { 0x021d, length 100,
    pub struct CalendarSet {
        pub instrument: InstrumentId,
        pub entries: Calendar,
    }
}

record! { 0x021e, length 28,
    /// A trade would have been outside the volatility band, so trading stops until an auction has run.
    pub struct TradingInterrupted {
        pub instrument: InstrumentId,
        /// The price at which the trade would have happened.
        pub price: Price,
        /// The middle of the band.
        pub reference: Price,
        /// The auction ends with the first tick at or after this.
        pub until: Stamp,
    }
}

record! { 0x0220, length 40,
    /// An account's balance of one asset, after the change.
    pub struct BalanceChanged {
        pub account: AccountId,
        pub asset: AssetId,
        pub free: Amount,
        pub locked: Amount,
    }
}

record! { 0x0230, length 102,
    /// The order was accepted. It now rests, trades or waits for its trigger.
    pub struct OrderAccepted {
        pub order: OrderId,
        pub execution: ExecutionId,
        pub request: OrderRequest,
    }
}

record! { 0x0231, length 24,
    /// A contingent order's stop price was reached, so it runs now; or an order for the close joins its auction.
    pub struct OrderTriggered {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub execution: ExecutionId,
    }
}

record! { 0x0232, length 95,
    /// One side's view of a trade. Follows its [`Trade`], the taker's before the maker's.
    pub struct OrderFilled {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub execution: ExecutionId,
        pub trade: TradeId,
        pub side: Side,
        pub is_maker: bool,
        /// `PartiallyFilled` or `Filled`.
        pub status: OrderStatus,
        pub price: Price,
        pub quantity: Quantity,
        /// Sum of the order's fills, this one included.
        pub cumulative_quantity: Quantity,
        pub cumulative_quote: Amount,
        pub commission: Amount,
        pub commission_asset: AssetId,
    }
}

record! { 0x0233, length 95,
    /// The order was closed without being completely filled.
    pub struct OrderClosed {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub execution: ExecutionId,
        /// `Canceled`, `Expired`, `ExpiredInMatch` or `Rejected`.
        pub status: OrderStatus,
        pub reason: CloseReason,
        pub cumulative_quantity: Quantity,
        pub cumulative_quote: Amount,
        pub prevented_quantity: Quantity,
        /// Client id of the cancel request that closed the order; empty otherwise.
        pub cancel_client_order_id: ClientOrderId,
    }
}

record! { 0x0234, length 114,
    /// The order's quantity was reduced in place.
    pub struct OrderAmended {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub execution: ExecutionId,
        pub quantity: Quantity,
        /// The quantity before the amend.
        pub quantity_before: Quantity,
        pub client_order_id: ClientOrderId,
        pub client_order_id_before: ClientOrderId,
    }
}

record! { 0x0235, length 97,
    /// A self-trade was prevented; orders that close because of it follow.
    pub struct MatchPrevented {
        pub instrument: InstrumentId,
        pub prevented_match: PreventedMatchId,
        pub mode: StpMode,
        pub price: Price,
        pub maker_order: OrderId,
        pub taker_order: OrderId,
        pub maker_account: AccountId,
        pub taker_account: AccountId,
        /// The trade group of both accounts; 0 if both orders belong to one account that has no group.
        pub trade_group: u32,
        pub maker_execution: ExecutionId,
        pub taker_execution: ExecutionId,
        /// Quantity prevented in this match; 0 if the mode leaves the order unchanged.
        pub maker_prevented: Quantity,
        pub taker_prevented: Quantity,
        /// Total prevented quantity of the order, including this match.
        pub maker_prevented_total: Quantity,
        pub taker_prevented_total: Quantity,
    }
}

record! { 0x0236, length 69,
    /// A trade as published in market data.
    pub struct Trade {
        pub instrument: InstrumentId,
        pub trade: TradeId,
        pub aggregate: AggregateTradeId,
        pub price: Price,
        pub quantity: Quantity,
        /// Price × quantity, rounded down to 10^-8.
        pub quote: Amount,
        pub maker_order: OrderId,
        pub taker_order: OrderId,
        pub taker_side: Side,
    }
}

impl SourceTraded {
    /// Returns each trade with its own time, which may be later than its command's.
    pub fn each(&self) -> impl Iterator<Item = (Stamp, Trade)> + '_ {
        let used = self.trades.iter().take_while(|trade| !trade.price.is_zero());
        used.zip(0..).map(|(&SourceTrade { stamp, price, quantity, taker_side }, index)| {
            let trade = Trade {
                instrument: self.instrument,
                trade: TradeId(self.first_trade.0.saturating_add(index)),
                aggregate: AggregateTradeId(self.first_aggregate.0.saturating_add(index)),
                price,
                quantity,
                quote: crate::number::notional(price, quantity),
                maker_order: OrderId::NONE,
                taker_order: OrderId::NONE,
                taker_side,
            };
            (stamp, trade)
        })
    }
}

record! { 0x0237, length 37,
    /// One level of the book, after the change; quantity 0 removes it.
    pub struct BookChanged {
        pub instrument: InstrumentId,
        pub update: UpdateId,
        pub side: Side,
        pub price: Price,
        pub quantity: LevelQuantity,
        pub orders: u32,
    }
}

record! { 0x0238, length 4,
    /// A dry run passed every check.
    pub struct OrderTested {
        pub instrument: InstrumentId,
    }
}

record! { 0x0239, length 48,
    /// The order has a new price and open quantity and has lost its priority; its executed quantity is
    /// unchanged. It now trades or rests, or goes on waiting for its trigger or the close.
    pub struct OrderReplaced {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub execution: ExecutionId,
        pub price: Price,
        /// The total quantity: executed + prevented + open.
        pub quantity: Quantity,
        pub price_before: Price,
    }
}

record! { 0x023a, length 133,
    /// Like `OrderAccepted`, for an order that has order options or belongs to a list.
    pub struct OrderAcceptedWithTerms {
        pub order: OrderId,
        pub execution: ExecutionId,
        pub request: OrderRequest,
        pub terms: OrderTerms,
        /// The price determined by the peg; 0 if the order is not pegged or has no price yet.
        pub pegged_price: Price,
        /// `NONE` if the order belongs to no list.
        pub list: OrderListId,
        /// Waits until the working order of its list is filled.
        pub is_pending: bool,
    }
}

record! { 0x023b, length 78,
    /// The list was accepted; an `OrderAcceptedWithTerms` follows for each of its orders.
    pub struct OrderListAccepted {
        pub list: OrderListId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub kind: OrderListKind,
        pub list_client_order_id: ClientOrderId,
        /// In the same order as in the command; unused entries are `NONE`.
        pub orders: [OrderId; LISTED_ORDERS_MAX],
    }
}

record! { 0x023c, length 16,
    /// No order of the list is open any more.
    pub struct OrderListDone {
        pub list: OrderListId,
        pub account: AccountId,
        pub instrument: InstrumentId,
    }
}

record! { 0x023d, length 40,
    /// A pending order of a list became active: it rests, trades or waits for its trigger.
    pub struct OrderActivated {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub execution: ExecutionId,
        /// An order that the working order pays for gets its quantity here.
        pub quantity: Quantity,
        /// As in `OrderAcceptedWithTerms`.
        pub pegged_price: Price,
    }
}

record! { 0x023e, length 24,
    /// A triggered contingent order got its price from its peg.
    pub struct OrderPegged {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub price: Price,
    }
}

record! { 0x023f, length 17,
    /// An accepted order failed a check when it was triggered or activated. Its `OrderClosed` follows.
    pub struct OrderRefused {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub reason: RejectReason,
    }
}

record! { 0x0240, length 24,
    /// A trailing stop started to track the price.
    pub struct TrailingStarted {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// The trade price that becomes its first extreme (highest or lowest price seen).
        pub price: Price,
    }
}

record! { 0x0241, length 24,
    /// An iceberg shows its next part, at the back of its level's queue.
    pub struct IcebergRefilled {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// Shown now.
        pub quantity: Quantity,
    }
}

record! { 0x0242, length 53,
    /// The indicative result of an auction: the outcome if it ended now.
    pub struct IndicativeChanged {
        pub instrument: InstrumentId,
        /// 0: nothing would trade.
        pub price: Price,
        pub quantity: Amount,
        /// The side that has unmatched quantity at this price.
        pub surplus_side: Side,
        pub surplus: Amount,
        /// The price that breaks ties; 0 if there is none.
        pub reference: Price,
    }
}

record! { 0x0243, length 28,
    /// An auction ended; its trades follow.
    pub struct AuctionUncrossed {
        pub instrument: InstrumentId,
        /// 0: nothing trades.
        pub price: Price,
        pub quantity: Amount,
    }
}

record! { 0x0260, length 40,
    pub struct ConfigurationRecorded {
        pub item: u64,
        pub fields: FieldChecksums,
    }
}

record! { 0x0261, length 5,
    pub struct BnbBurnSet {
        pub account: AccountId,
        pub is_enabled: bool,
    }
}

record! { 0x0262, length 12,
    pub struct DelistingScheduled {
        pub instrument: InstrumentId,
        /// `NEVER`: the delisting is withdrawn.
        pub at: Stamp,
    }
}

record! { 0x0263, length 4,
    /// The instrument is delisted until its status is no longer BREAK. Its open orders are closed next.
    pub struct InstrumentDelisted {
        pub instrument: InstrumentId,
    }
}

record! { 0x0264, length 52,
    pub struct SyntheticHistorySet {
        pub instrument: InstrumentId,
        /// When the history ends.
        pub until: Stamp,
        pub history: SyntheticHistory,
    }
}

record! { 0x0265, length 101,
    /// A cancel-replace canceled its order, and the new order was rejected. Follows that `CommandRefused`.
    pub struct ReplacementRejected {
        pub request: OrderRequest,
        pub terms: OrderTerms,
        pub reason: RejectReason,
    }
}

record! { 0x0244, length 90,
    /// The order has a new client order id. Its `OrderReplaced` follows.
    pub struct OrderRenamed {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub client_order_id: ClientOrderId,
        pub client_order_id_before: ClientOrderId,
    }
}

record! { 0x0292, length 8,
    pub struct OrderIdsSkipped {
        pub next: OrderId,
    }
}

record! { 0x0269, length 1,
    pub struct CommissionAssetSet {
        pub is_quote: bool,
    }
}

record! { 0x026c, length 62,
    /// Precedes the acceptance of an order that has details.
    pub struct OrderDetailsSet {
        pub order: OrderId,
        pub details: OrderDetails,
    }
}

record! { 0x026d, length 79,
    /// The order has a new stop price, time in force or details. Its `OrderAmended` or `OrderReplaced` follows.
    pub struct OrderDetailsChanged {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub stop_price: Price,
        pub time_in_force: TimeInForce,
        pub details: OrderDetails,
    }
}

record_sum! {
    /// One event. Rare, large kinds are boxed.
    pub enum Event: EventRecord, schemas EVENT_SCHEMA {
        CommandBegan,
        CommandAnswered,
        CommandRefused,
        GatewayAdmitted,
        RulesSet,
        StateHashed,
        AssetDefined,
        InstrumentDefined in boxed,
        InstrumentStatusSet,
        AccountDefined,
        KeyAdded in boxed,
        KeyRemoved,
        FeesSet,
        RateLimitSet,
        VenueLimitsSet,
        TransferExecuted,
        BalanceChanged,
        OrderAccepted,
        OrderTriggered,
        OrderFilled,
        OrderClosed,
        OrderAmended,
        MatchPrevented,
        Trade,
        BookChanged,
        OrderTested,
        OrderReplaced,
        RiskLimitsSet,
        KillSwitchSet,
        TradingRulesSet,
        CalendarSet,
        TradingInterrupted,
        OrderAcceptedWithTerms,
        OrderListAccepted,
        OrderListDone,
        OrderActivated,
        OrderPegged,
        OrderRefused,
        TrailingStarted,
        IcebergRefilled,
        IndicativeChanged,
        AuctionUncrossed,
        IdempotencyWindowSet,
        MirrorSet,
        MirrorWithdrawn,
        ImpactChanged,
        OrderRequeued,
        ClockMoved,
        ConfigurationRecorded,
        BnbBurnSet,
        DelistingScheduled,
        InstrumentDelisted,
        SyntheticHistorySet,
        ReplacementRejected,
        SourceTraded,
        SyntheticBookSet,
        TradeIdsSkipped,
        OrderRenamed,
        FixSessionUpdated in boxed,
        ContractDefined in boxed,
        ContractPricesSet,
        FundingSettled,
        PositionChanged,
        PositionSettingsSet,
        PositionModeSet,
        FundsMoved,
        ContractTermsSet,
        ReduceOnlyCut,
        MarginLacked,
        AlgoAccepted,
        AlgoChanged,
        CountdownSet,
        LiquidationBegan,
        PositionTakenOver,
        ContractOptionsSet,
        AlgoActivated,
        ModifyIdSet,
        OrderIdsSkipped,
        PriceModelSet in boxed,
        SourcePositionSet,
        Fenced,
        Promoted,
        TradingCalendarSet in boxed,
        CommissionAssetSet,
        TradingDaySet,
        TradingDayEnded,
        OrderDetailsSet,
        OrderDetailsChanged,
        MarginRatesSet,
        LendingTermsSet,
        LoanChanged,
        BorrowFeeCharged,
        MarginCalled,
        BuyInSet,
        BuyInEnded,
        RoundBegan,
    }
}

impl Event {
    /// The account that gets a report, if this event is one of many that a change of phase may cause.
    #[inline]
    pub const fn account_in_mass_report(&self, command: &CommandBegan) -> Option<AccountId> {
        match self {
            _ if !command.may_change_phases() => None,
            Event::OrderClosed(closed) => Some(closed.account),
            Event::OrderFilled(filled) => Some(filled.account),
            Event::OrderTriggered(triggered) => Some(triggered.account),
            _ => None,
        }
    }
}

const _: () = assert!(crate::record::encoded_length::<Trade>() <= 128);
const _: () = assert!(crate::record::encoded_length::<OrderFilled>() <= 128);
