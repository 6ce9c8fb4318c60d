//! The snapshot format of the state, and its hash. The format is canonical: equal states have equal bytes.
//!
//! A snapshot consists of records in this order: header, promotions, fence, gateway slots, assets, instruments (each with its
//! per-minute totals, trading rules, calendar, trading day, buckets, lending terms, synthetic history, price model, delisting and auction), accounts
//! (each with its choice to pay in BNB), mirrors, keys, rate limits,
//! risk limits, kill switches, the commission asset, transfers, key changes, the recorded configuration, FIX connections,
//! balances (each with its loan), margin rates, buy-ins, futures (contracts, accounts with their positions, algo orders), today's traded
//! quantities, open order lists, order extras, reserved client order ids (if a window is set), open orders
//! (each instrument's bids and asks from best to worst and oldest first, then waiting orders by id, then
//! the pending orders of lists), and the trigger queue.

use crate::engine::{Engine, RULES_VERSION, RULES_VERSION_OLDEST};
use crate::fix_connections::{FixConnectionState, FixLogonState};
use crate::futures::records::*;
use crate::matching::quote_commission::ReservedRateState;
use crate::mirror::mirrored::{
    FillableVolumeState, MirrorState, PlayedRangeState, SourceEntryState, StagedChangeState,
    SyntheticState,
};
use crate::order_manager::closed_client_ids::{ClosedNameState, ClosedNamesState};
use crate::order_manager::lists::Stage;
use crate::venue::key_changes::{KeysChangedState, KeysSeenState};
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use protocol::command::{AccountName, OrderRequest, OrderTerms, VenueLimits};
use protocol::event::{
    AssetDefined, BalanceChanged, BnbBurnSet, CalendarSet, ConfigurationRecorded,
    DelistingScheduled, IndicativeChanged, InstrumentDelisted, KeyAdded, KillSwitchSet,
    OrderListAccepted, RateLimitSet, RiskLimitsSet, SyntheticHistorySet, TradingRulesSet,
    TransferExecuted,
};
use protocol::record::RecordLayout;
use protocol::*;

record! { 0x0301, length 101,
    /// The first record of a snapshot.
    pub struct EngineState {
        pub sequence: Sequence,
        pub now: Stamp,
        pub seed: u64,
        pub has_genesis: bool,
        pub rules: u32,
        pub last_order: OrderId,
        pub last_list: OrderListId,
        pub last_tick: Stamp,
        pub limits: VenueLimits,
        /// The venue's own commission rates.
        pub maker: u32,
        pub taker: u32,
        /// The position of the state hash sweep, and its hash so far.
        pub sweep_cursor: u64,
        pub sweep_hash: u64,
        /// Open orders that follow.
        pub orders: u64,
    }
}

record! { 0x0302, length 14,
    pub struct GatewaySlotState {
        pub node: u8,
        pub slot: u8,
        pub incarnation: u32,
        pub last_number: u64,
    }
}

record! { 0x0303, length 1435,
    pub struct InstrumentState {
        pub instrument: InstrumentId,
        pub base: AssetId,
        pub quote: AssetId,
        pub definition: InstrumentDefinition,
        pub has_rates: bool,
        pub maker: u32,
        pub taker: u32,
        pub trade: TradeId,
        pub aggregate: AggregateTradeId,
        pub execution: ExecutionId,
        pub update: UpdateId,
        pub next_prevented: PreventedMatchId,
        /// 0: no trade yet.
        pub last_trade: Price,
    }
}

record! { 0x0304, length 44,
    pub struct MinuteState {
        pub instrument: InstrumentId,
        pub minute: u64,
        pub quote: Amount,
        pub quantity: Amount,
    }
}

record! { 0x0305, length 51,
    pub struct AccountState {
        pub account: AccountId,
        pub name: AccountName,
        pub trade_group: u32,
        pub permissions: u8,
        pub has_rates: bool,
        pub maker: u32,
        pub taker: u32,
    }
}

/// The location of an open order between commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, rkyv::Archive, rkyv::Serialize, rkyv::Deserialize)]
#[repr(u8)]
pub enum OrderPlace {
    Book,
    Stops,
    TriggerQueue,
    /// Trails the price, or waits for the first trade to do so.
    Trailing,
    /// Waits for the working order of its list.
    Pending,
    /// Like `Pending`, and its list is at this position of the trigger queue.
    PendingInQueue,
    /// A market order that waits outside the book for the end of an auction.
    Auction,
    /// Waits for the final auction. The schema hash leaves it out, so older snapshots still open.
    AwaitingClose,
}

impl OrderPlace {
    const ALL: [OrderPlace; 8] = {
        use OrderPlace::*;
        [Book, Stops, TriggerQueue, Trailing, Pending, PendingInQueue, Auction, AwaitingClose]
    };
}
protocol::plain_words!(OrderPlace);

impl protocol::record::Schema for OrderPlace {
    const SCHEMA: u64 = protocol::record::name_hash(
        "OrderPlace: Book Stops TriggerQueue Trailing Pending PendingInQueue Auction",
    );
    const LAYOUT: protocol::layout::Layout = protocol::layout::Layout::Enum {
        name: "OrderPlace",
        variants: &[
            "Book",
            "Stops",
            "TriggerQueue",
            "Trailing",
            "Pending",
            "PendingInQueue",
            "Auction",
            "AwaitingClose",
        ],
    };
}

record! { 0x0306, length 139,
    pub struct OrderState {
        pub order: OrderId,
        pub request: OrderRequest,
        pub quantity: Quantity,
        pub executed: Quantity,
        pub executed_quote: Amount,
        pub prevented: Quantity,
        pub amends: u32,
        pub place: OrderPlace,
    }
}

record! { 0x0307, length 36,
    pub struct BucketState {
        pub instrument: InstrumentId,
        pub open: u64,
        pub count: u64,
        pub sum: Amount,
    }
}

record! { 0x0308, length 61,
    /// Present while the instrument collects orders for an auction.
    pub struct CollectionState {
        pub indication: IndicativeChanged,
        pub until: Stamp,
    }
}

record! { 0x0309, length 33,
    /// A level as it was last published during an auction.
    pub struct ToldLevelState {
        pub instrument: InstrumentId,
        pub side: Side,
        pub price: Price,
        pub quantity: Amount,
        pub orders: u32,
    }
}

record! { 0x030a, length 28,
    pub struct DayTradedState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub day: u32,
        pub quantity: Amount,
    }
}

record! { 0x030b, length 87,
    pub struct OrderListState {
        pub accepted: OrderListAccepted,
        pub stage: Stage,
        pub holder: OrderId,
    }
}

record! { 0x030c, length 80,
    /// The fields that few orders need.
    pub struct OrderExtraState {
        pub order: OrderId,
        pub terms: OrderTerms,
        pub list: OrderListId,
        pub named_price: Price,
        /// The effective price, which replaces `named_price`.
        pub price: Price,
        pub shown: Quantity,
        pub held: Amount,
        pub is_funded: bool,
        /// Set for a trailing stop that has started.
        pub has_extreme: bool,
        pub extreme: Price,
    }
}

record! { 0x030f, length 40,
    /// The timestamps of an open order. The state hash omits them, because no rule depends on them.
    pub struct OrderTimesState {
        pub order: OrderId,
        pub placed: Stamp,
        pub working: Stamp,
        pub updated: Stamp,
        pub trailing: Stamp,
    }
}

/// An error in loading a state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LoadError {
    Record(RecordError),
    /// The records contradict each other at the record that begins at this byte.
    Inconsistent {
        offset: usize,
    },
    /// This order has impossible values.
    Order {
        order: OrderId,
    },
    /// Each record is valid, but together they violate an invariant.
    Unsound {
        what: String,
    },
    /// The state was saved under a rules version that this build does not implement.
    UnknownRules {
        rules: u32,
    },
    /// Records are missing at the end.
    Incomplete,
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoadError::Record(error) => write!(f, "engine state: {error}"),
            LoadError::Inconsistent { offset } => {
                write!(f, "engine state: the record at byte {offset} contradicts those before it")
            }
            LoadError::Order { order } => {
                write!(f, "engine state: order {order} contradicts itself")
            }
            LoadError::Unsound { what } => write!(f, "engine state: {what}"),
            LoadError::UnknownRules { rules } => write!(
                f,
                "engine state: rules version {rules}; this build implements {RULES_VERSION_OLDEST} to \
                 {RULES_VERSION}"
            ),
            LoadError::Incomplete => f.write_str("engine state: records are missing at the end"),
        }
    }
}

impl core::error::Error for LoadError {}

impl From<RecordError> for LoadError {
    fn from(error: RecordError) -> LoadError {
        LoadError::Record(error)
    }
}

/// Returns the schema hashes of the first state record kind, the first two and so on. New kinds are added
/// last, so the schema of every released state is one of these.
const fn schemas() -> [u64; STATE_KINDS] {
    use protocol::record::mix;
    let parts = Engine::STATE_LAYOUTS;
    let mut hashes = [0; STATE_KINDS];
    let mut hash = protocol::record::name_hash("engine state");
    let mut at = 0;
    while at < parts.len() {
        hash = mix(hash, parts[at].schema);
        hashes[at] = hash;
        at += 1;
    }
    hashes
}

const STATE_KINDS: usize = Engine::STATE_LAYOUTS.len();

impl Engine {
    /// The schema hash of all state records; stored in every snapshot header.
    pub const STATE_SCHEMA: u64 = schemas()[STATE_KINDS - 1];

    /// The record kinds of a snapshot, in the order in which they enter the schema. A new kind goes last.
    pub const STATE_LAYOUTS: &[RecordLayout] = &[
        RecordLayout::of::<EngineState>(),
        RecordLayout::of::<GatewaySlotState>(),
        RecordLayout::of::<AssetDefined>(),
        RecordLayout::of::<InstrumentState>(),
        RecordLayout::of::<MinuteState>(),
        RecordLayout::of::<AccountState>(),
        RecordLayout::of::<KeyAdded>(),
        RecordLayout::of::<RateLimitSet>(),
        RecordLayout::of::<TransferExecuted>(),
        RecordLayout::of::<BalanceChanged>(),
        RecordLayout::of::<OrderState>(),
        RecordLayout::of::<BucketState>(),
        RecordLayout::of::<CollectionState>(),
        RecordLayout::of::<ToldLevelState>(),
        RecordLayout::of::<DayTradedState>(),
        RecordLayout::of::<OrderListState>(),
        RecordLayout::of::<OrderExtraState>(),
        RecordLayout::of::<RiskLimitsSet>(),
        RecordLayout::of::<KillSwitchSet>(),
        RecordLayout::of::<TradingRulesSet>(),
        RecordLayout::of::<CalendarSet>(),
        RecordLayout::of::<ClosedNamesState>(),
        RecordLayout::of::<ClosedNameState>(),
        RecordLayout::of::<OrderTimesState>(),
        RecordLayout::of::<MirrorState>(),
        RecordLayout::of::<SourceEntryState>(),
        RecordLayout::of::<StagedChangeState>(),
        RecordLayout::of::<KeysChangedState>(),
        RecordLayout::of::<KeysSeenState>(),
        RecordLayout::of::<ConfigurationRecorded>(),
        RecordLayout::of::<BnbBurnSet>(),
        RecordLayout::of::<DelistingScheduled>(),
        RecordLayout::of::<InstrumentDelisted>(),
        RecordLayout::of::<SyntheticHistorySet>(),
        RecordLayout::of::<SyntheticState>(),
        RecordLayout::of::<FixConnectionState>(),
        RecordLayout::of::<ContractState>(),
        RecordLayout::of::<FuturesAccountState>(),
        RecordLayout::of::<PositionsState>(),
        RecordLayout::of::<AlgoCountState>(),
        RecordLayout::of::<AlgoState>(),
        RecordLayout::of::<futures::ContractTermsSet>(),
        RecordLayout::of::<FillableVolumeState>(),
        RecordLayout::of::<futures::ContractOptionsSet>(),
        RecordLayout::of::<price_model::PriceModelSet>(),
        RecordLayout::of::<mirror::SourcePositionSet>(),
        RecordLayout::of::<epoch::Promoted>(),
        RecordLayout::of::<epoch::Fenced>(),
        RecordLayout::of::<calendar::TradingCalendarSet>(),
        RecordLayout::of::<event::CommissionAssetSet>(),
        RecordLayout::of::<ReservedRateState>(),
        RecordLayout::of::<trading_day::TradingDaySet>(),
        RecordLayout::of::<event::OrderDetailsSet>(),
        RecordLayout::of::<FixLogonState>(),
        RecordLayout::of::<PlayedRangeState>(),
        RecordLayout::of::<short_sales::MarginRatesSet>(),
        RecordLayout::of::<short_sales::LendingTermsSet>(),
        RecordLayout::of::<short_sales::LoanChanged>(),
        RecordLayout::of::<short_sales::BuyInSet>(),
        RecordLayout::of::<short_sales::MarginCalled>(),
    ];

    /// The schema of this state. Until the rules are raised, a node of the previous release can start from its snapshot.
    pub fn state_schema(&self) -> u64 {
        const PREVIOUS_RELEASE_KINDS: usize = 60;
        if self.rules <= rules::RULES_PREVIOUS_RELEASE {
            return schemas()[PREVIOUS_RELEASE_KINDS - 1];
        }
        Engine::STATE_SCHEMA
    }

    /// Whether this build can load a state of this schema. It can load every released one.
    pub fn reads_state(schema: u64) -> bool {
        schemas().contains(&schema)
    }

    /// Returns the hash of the canonical state, which must be equal on all replicas and in a replay. It takes as
    /// long as saving the state. `StateHashed` carries a different hash, which is computed incrementally.
    pub fn state_hash(&self) -> u64 {
        /// Small enough to stay in the L1 cache.
        const PIECE_BYTES: usize = 16 << 10;
        let (mut hash, mut piece) = (hash::PiecesHash::default(), Vec::new());
        self.save_in_pieces(&mut piece, &mut |piece| {
            if piece.len() >= PIECE_BYTES {
                hash.add(piece);
                piece.clear();
            }
        });
        hash.add(&piece);
        hash.finish()
    }
}
