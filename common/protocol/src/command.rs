//! Commands: the requests that the engine executes. They carry every input that `apply` uses.

use crate::calendar::SetTradingCalendar;
pub use crate::calendar::{CALENDAR_ENTRIES_MAX, Calendar, CalendarEntry, SetCalendar};
pub use crate::envelope::{Envelope, Origin};
use crate::epoch::{Fence, Promote};
use crate::fix_session::{TimedFixLogon, UpdateFixSession};
use crate::futures::commands::*;
use crate::ids::*;
use crate::instrument::{AssetName, InstrumentDefinition, Symbol, SyntheticHistory};
use crate::mirror::{MoveClock, SetMirror, SetSourcePosition, UpdateMirror, WithdrawMirror};
use crate::number::{Amount, Price, Quantity};
use crate::price_model::SetPriceModel;
pub use crate::request::{
    AccountName, ClientOrderId, CustomerAccount, OrderDetails, OrderRequest, TransferId,
};
use crate::rounds::BeginRound;
use crate::short_sales::{CheckMargin, RecallShares, SetLendingTerms, SetLoan, SetMarginRates};
use crate::synthetic::{PlayTrades, SkipTradeIds};
use crate::text::{Bytes, Text};
use crate::trading_day::{EndTradingDay, LiftHalt, SetLastClose, SetPhase, SetTradingDays};
use crate::words::*;

pub type ApiKey = Text<64>;

/// Room for a sealed HMAC secret or a public key (RSA-4096 SPKI takes 550 bytes).
pub const KEY_MATERIAL_LENGTH_MAX: usize = 640;

/// Commission rates are in units of 10^-8; this maximum is a rate of 1, or 100 percent.
pub const COMMISSION_RATE_MAX: u32 = crate::number::SCALE as u32;

/// As both rates of an account or an instrument, it removes them, so that the more general rates apply.
pub const COMMISSION_RATE_NONE: u32 = u32::MAX;

/// Account permissions: bits of [`DefineAccount::permissions`].
pub mod account_permission {
    pub const TRADE: u8 = 1 << 0;
    pub const DEPOSIT: u8 = 1 << 1;
    pub const WITHDRAW: u8 = 1 << 2;
    /// The default.
    pub const ALL: u8 = TRADE | DEPOSIT | WITHDRAW;
    /// It borrows the shares that a sale of a stock lacks.
    pub const SHORT_SALES: u8 = 1 << 3;
}

/// API key permissions: bits of [`AddKey::permissions`].
pub mod key_permission {
    pub const TRADE: u8 = 1 << 0;
    pub const USER_DATA: u8 = 1 << 1;
    /// The rate limits do not apply.
    pub const UNLIMITED: u8 = 1 << 2;
    pub const ALL: u8 = TRADE | USER_DATA | UNLIMITED;
    /// A restriction: the key is no secret, so it opens nothing without a signature.
    pub const SIGNED_ONLY: u8 = 1 << 3;
}

part! {
    /// Order options that few orders use: iceberg, trailing stop and peg.
    pub struct OrderTerms {
        /// The visible quantity of a resting iceberg order; 0 shows the full quantity.
        pub iceberg: Quantity,
        /// Basis points by which the price must reverse to trigger a trailing stop; 0 if it does not trail.
        pub trailing_delta: u32,
        pub peg: PegPrice,
        /// Peg offset from the best price, counted in existing price levels; at most [`PEG_LEVEL_MAX`].
        pub peg_level: u8,
    }
}

/// The largest peg offset (rest-api.md, `pegOffsetValue`).
pub const PEG_LEVEL_MAX: u8 = 100;

impl OrderTerms {
    pub const NONE: OrderTerms = OrderTerms {
        iceberg: Quantity::ZERO,
        trailing_delta: 0,
        peg: PegPrice::None,
        peg_level: 0,
    };
}

part! {
    /// One order of a list.
    pub struct ListedOrder {
        pub request: OrderRequest,
        pub terms: OrderTerms,
    }
}

impl ListedOrder {
    pub const EMPTY: ListedOrder =
        ListedOrder { request: OrderRequest::EMPTY, terms: OrderTerms::NONE };
}

/// The maximum number of orders in a list.
pub const LISTED_ORDERS_MAX: usize = 3;

part! {
    /// Limits that apply to every account, across all instruments. 0 disables a limit.
    #[derive(Default)]
    pub struct VenueLimits {
        pub open_orders_max: u32,
        /// Limit on open contingent (stop-loss and take-profit) orders.
        pub algo_orders_max: u32,
        pub iceberg_orders_max: u32,
        pub order_lists_max: u32,
    }
}

part! {
    /// Pre-trade risk limits of an account. 0 disables a limit.
    #[derive(Default)]
    pub struct RiskLimits {
        /// Price × quantity of one order.
        pub order_notional_max: Amount,
        /// Open orders: per instrument if the limits are set for one instrument, otherwise per account.
        pub open_orders_max: u32,
        /// Base quantity per instrument and trading day, or else UTC day: traded + open + the new order.
        pub day_quantity_max: Amount,
        /// Maximum distance of a limit price from the last price, as a fraction of it in units of 10^-8.
        pub collar: u64,
    }
}

part! {
    /// Trading rules of an instrument, in addition to its filters. 0 disables a rule.
    #[derive(Default)]
    pub struct TradingRules {
        /// Price range execution rule: multipliers of the reference price, in units of 10^-8.
        pub bid_limit_up: u64,
        pub bid_limit_down: u64,
        pub ask_limit_up: u64,
        pub ask_limit_down: u64,
        /// Reference price set by an operator; takes precedence over the calculated one.
        pub external_reference: Price,
        /// Buckets of the calculated reference price.
        pub bucket_width_ms: u32,
        pub bucket_count: u32,
        /// A trade further than this from the average price starts a volatility auction. A fraction of the
        /// average, in units of 10^-8.
        pub volatility_band: u64,
        /// Window of that average in minutes; 0 uses the last price.
        pub volatility_minutes: u32,
        /// How long that auction lasts.
        pub volatility_auction_s: u32,
    }
}

/// Upper limits for the fields of [`TradingRules`].
pub const REFERENCE_BUCKETS_MAX: u32 = 600;
pub const BUCKET_WIDTH_MS_MAX: u32 = 3_600_000;
pub const VOLATILITY_AUCTION_S_MAX: u32 = 86_400;

record! { 0x0101, length 42,
    /// The first command of every log.
    pub struct Genesis {
        pub envelope: Envelope,
        /// Seeds the engine's hash functions, because clients choose the ids that are hashed.
        pub seed: u64,
        pub rules: u32,
    }
}

record! { 0x0102, length 34,
    /// Switches to this version of the rules for all later commands.
    pub struct SetRules {
        pub envelope: Envelope,
        pub rules: u32,
    }
}

record! { 0x0103, length 30,
    /// Advances log time: sent 100 ms after a busy frame, and every 1 s when idle. In a recorded market the
    /// player sends the ticks, and the deadline of each tick becomes the current time.
    pub struct Tick {
        pub envelope: Envelope,
    }
}

record! { 0x0104, length 38,
    /// A gateway attaches to the slot in its envelope's origin. The response is `GatewayAdmitted`.
    pub struct GatewayJoined {
        pub envelope: Envelope,
        /// Lets the gateway match the response to this request.
        pub nonce: u64,
    }
}

record! { 0x0110, length 1396,
    /// Defines an instrument or replaces a definition.
    pub struct DefineInstrument {
        pub envelope: Envelope,
        pub definition: InstrumentDefinition,
    }
}

record! { 0x0111, length 64,
    pub struct SetInstrumentStatus {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub status: InstrumentStatus,
    }
}

record! { 0x0112, length 68,
    /// Opens an account or replaces its settings.
    pub struct DefineAccount {
        pub envelope: Envelope,
        pub name: AccountName,
        /// Accounts in one group count as one party for self-trade prevention; 0 means no group.
        pub trade_group: u32,
        /// Set of bits of [`account_permission`].
        pub permissions: u8,
    }
}

record! { 0x0113, length 772,
    /// Adds an API key or replaces it.
    pub struct AddKey {
        pub envelope: Envelope,
        pub account: AccountName,
        pub key: ApiKey,
        pub kind: KeyKind,
        /// Set of bits of [`key_permission`].
        pub permissions: u8,
        /// Sealed secret (HMAC) or public key (DER of the SPKI).
        pub material: Bytes<KEY_MATERIAL_LENGTH_MAX>,
    }
}

record! { 0x0114, length 95,
    pub struct RemoveKey {
        pub envelope: Envelope,
        pub key: ApiKey,
    }
}

record! { 0x0115, length 72,
    /// Sets commission rates, in units of 10^-8, or removes them with [`COMMISSION_RATE_NONE`].
    pub struct SetFees {
        pub envelope: Envelope,
        pub scope: FeeScope,
        /// Symbol or account name; empty for the venue.
        pub name: Text<32>,
        pub maker: u32,
        pub taker: u32,
    }
}

record! { 0x0116, length 40,
    /// Sets one rate limit. Gateways enforce it; it is in the log so that they all use the same value.
    pub struct SetRateLimit {
        pub envelope: Envelope,
        pub kind: RateLimitKind,
        pub interval: RateLimitInterval,
        pub interval_count: u32,
        /// 0 switches it off.
        pub limit: u32,
    }
}

record! { 0x0117, length 46,
    pub struct SetVenueLimits {
        pub envelope: Envelope,
        pub limits: VenueLimits,
    }
}

record! { 0x0118, length 162,
    /// A deposit or withdrawal, executed at most once per id.
    pub struct Transfer {
        pub envelope: Envelope,
        pub transfer: TransferId,
        pub account: AccountName,
        pub asset: AssetName,
        pub direction: TransferDirection,
        pub amount: Amount,
    }
}

record! { 0x0119, length 140,
    /// Sets risk limits for one account, one instrument, both or everything. All zeros removes the limits.
    pub struct SetRiskLimits {
        pub envelope: Envelope,
        /// Empty: every account.
        pub account: AccountName,
        /// Empty: every instrument.
        pub symbol: Symbol,
        pub limits: RiskLimits,
    }
}

record! { 0x011a, length 64,
    /// While engaged, the kill switch rejects new orders. Engaging it cancels the open ones.
    pub struct SetKillSwitch {
        pub envelope: Envelope,
        /// Empty: the venue.
        pub account: AccountName,
        pub engaged: bool,
    }
}

record! { 0x011b, length 127,
    pub struct SetTradingRules {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub rules: TradingRules,
    }
}

record! { 0x011d, length 34,
    /// Sets how long the client order id of a closed order cannot be reused.
    pub struct SetIdempotencyWindow {
        pub envelope: Envelope,
        /// 0 allows immediate reuse.
        pub window_s: u32,
    }
}

record! { 0x0120, length 117,
    pub struct NewOrder {
        pub envelope: Envelope,
        pub request: OrderRequest,
        /// Only validates the order and responds; has no other effect (`order/test`).
        pub dry_run: bool,
    }
}

record! { 0x0121, length 47,
    /// Cancels by order id.
    pub struct CancelOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub order: OrderId,
        pub restrictions: CancelRestrictions,
    }
}

record! { 0x0122, length 121,
    /// Cancels by client order id, or by order id checked against it. The cancel may have an id of its own.
    pub struct CancelNamedOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// `NONE`: found by `client_order_id` alone.
        pub order: OrderId,
        /// Empty: not checked.
        pub client_order_id: ClientOrderId,
        /// Id of this cancel, shown in its report; empty: none given.
        pub cancel_client_order_id: ClientOrderId,
        pub restrictions: CancelRestrictions,
    }
}

record! { 0x0123, length 38,
    /// Cancels every open order of the account on the instrument.
    pub struct CancelAllOrders {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
    }
}

record! { 0x0124, length 214,
    /// Cancels one order and places another on the same instrument, for the same account.
    pub struct CancelReplace {
        pub envelope: Envelope,
        pub mode: CancelReplaceMode,
        pub restrictions: CancelRestrictions,
        pub cancel_order: OrderId,
        pub cancel_original_client_order_id: ClientOrderId,
        pub cancel_client_order_id: ClientOrderId,
        pub request: OrderRequest,
        pub terms: OrderTerms,
    }
}

record! { 0x0125, length 128,
    /// Reduces an order's quantity in place; it keeps its priority.
    pub struct AmendOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// `NONE`: found by `client_order_id` alone.
        pub order: OrderId,
        /// Empty: not checked.
        pub client_order_id: ClientOrderId,
        pub new_client_order_id: ClientOrderId,
        pub quantity: Quantity,
    }
}

record! { 0x0126, length 62,
    /// Changes the price and open quantity of a resting order, which keeps its id and loses its priority.
    /// Only for administrators and for replaying another venue's order flow; clients cannot send it.
    pub struct ReplaceOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub order: OrderId,
        pub price: Price,
        /// The new open quantity, excluding what is already executed.
        pub quantity: Quantity,
    }
}

record! { 0x012b, length 136,
    /// Gives an open order a new client order id, price and total quantity; it keeps its order id. It also keeps
    /// its priority, unless the price changes or the quantity grows.
    pub struct ModifyOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// `NONE`: found by `client_order_id` alone.
        pub order: OrderId,
        /// Empty: not checked.
        pub client_order_id: ClientOrderId,
        pub new_client_order_id: ClientOrderId,
        /// 0 for an order that has no limit price.
        pub price: Price,
        /// The new total quantity, including what is already executed.
        pub quantity: Quantity,
    }
}

record! { 0x012e, length 199,
    /// Also replaces the order's stop price, time in force and details. They do not affect its priority.
    pub struct ModifyOrderWithDetails {
        pub plain: ModifyOrder,
        pub stop_price: Price,
        pub time_in_force: TimeInForce,
        pub details: OrderDetails,
    }
}

record! { 0x0127, length 131,
    pub struct NewOrderWithTerms {
        pub envelope: Envelope,
        pub request: OrderRequest,
        pub terms: OrderTerms,
        /// Only validates the order and responds; has no other effect (`order/test`).
        pub dry_run: bool,
    }
}

record! { 0x0128, length 376,
    /// Two or three linked orders of one account on one instrument.
    pub struct NewOrderList {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub kind: OrderListKind,
        pub list_client_order_id: ClientOrderId,
        /// OCO: stop-loss, other order. OTO, OPO: working order, pending order. OTOCO, OPOCO: working order,
        /// pending stop-loss, other pending order. Unused entries are `ListedOrder::EMPTY`. Pending orders that
        /// the working order pays for have quantity 0.
        pub orders: [ListedOrder; LISTED_ORDERS_MAX],
    }
}

record! { 0x0129, length 120,
    /// Cancels every order of a list.
    pub struct CancelOrderList {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// `NONE`: found by `list_client_order_id` alone.
        pub list: OrderListId,
        /// Empty: not checked.
        pub list_client_order_id: ClientOrderId,
        /// Id of this cancel, shown in its reports; empty: none given.
        pub cancel_client_order_id: ClientOrderId,
    }
}

record! { 0x012a, length 39,
    /// Cancels all open orders: of an account, of an instrument, of both or of all.
    pub struct MassCancel {
        pub envelope: Envelope,
        /// `NONE`: every account.
        pub account: AccountId,
        /// `NONE`: every instrument.
        pub instrument: InstrumentId,
        pub cause: MassCancelCause,
    }
}

/// The maximum number of tracked fields per item of a configuration file.
pub const CONFIGURED_FIELDS_MAX: usize = 8;

/// A checksum of each field of a configured item; unused entries are 0.
pub type FieldChecksums = [u32; CONFIGURED_FIELDS_MAX];

record! { 0x011e, length 70,
    /// Records the configuration file's values for one item, so that a later start can detect which of them
    /// have changed in the file.
    pub struct RecordConfiguration {
        pub envelope: Envelope,
        /// A hash of the item's name.
        pub item: u64,
        pub fields: FieldChecksums,
    }
}

record! { 0x0105, length 38,
    /// The gateway checks the commands after this one against the API keys as they were after `sequence`.
    pub struct AcknowledgeKeys {
        pub envelope: Envelope,
        pub sequence: Sequence,
    }
}

record! { 0x0106, length 38,
    /// An operator's decision: log readers replace the earlier command `sequence` with `SkippedCommand`.
    pub struct SkipCommand {
        pub envelope: Envelope,
        pub sequence: Sequence,
    }
}

record! { 0x0107, length 30,
    /// Replaces a command that made the engine panic, and keeps its envelope. It is always rejected.
    pub struct SkippedCommand {
        pub envelope: Envelope,
    }
}

record! { 0x0140, length 64,
    /// Sets whether an account pays its commission in BNB.
    pub struct SetBnbBurn {
        pub envelope: Envelope,
        pub account: AccountName,
        pub is_enabled: bool,
    }
}

record! { 0x0141, length 71,
    /// Delists an instrument: at once if `at` has come, otherwise at that time.
    pub struct DelistInstrument {
        pub envelope: Envelope,
        pub symbol: Symbol,
        /// `NEVER` withdraws a scheduled delisting.
        pub at: Stamp,
    }
}

record! { 0x0142, length 103,
    /// Gives an instrument that has never traded a history of candles, which ends now.
    pub struct SetSyntheticHistory {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub history: SyntheticHistory,
    }
}

record! { 0x012c, length 131,
    /// A revert places a spot order again, so its notional and its distance from the average price are not checked.
    pub struct RestoreOrder {
        pub plain: NewOrderWithTerms,
    }
}

record! { 0x012d, length 38,
    /// Makes order ids continue at a higher one.
    pub struct SkipOrderIds {
        pub envelope: Envelope,
        pub next: OrderId,
    }
}

record! { 0x010a, length 38,
    /// Makes all ids skip ahead, because a power failure may have taken commands whose events were seen.
    pub struct SkipAllIds {
        pub envelope: Envelope,
        /// The time up to which the log has all commands of users; `NEVER` if it can lack only a simulated market's.
        pub complete_until: Stamp,
    }
}

record! { 0x0144, length 47,
    /// Defines an asset that no instrument has, so that accounts can hold it.
    pub struct DefineAsset {
        pub envelope: Envelope,
        pub name: AssetName,
    }
}

record! { 0x0147, length 31,
    /// Chooses the asset in which spot commission is charged.
    pub struct SetCommissionAsset {
        pub envelope: Envelope,
        /// Both sides pay in the quote asset. Otherwise each pays in the asset that it receives.
        pub is_quote: bool,
    }
}

record! { 0x014e, length 50,
    /// A cancel on disconnect that names its orders, so that it hits no newer ones however late it arrives.
    pub struct CancelProtectedOrders {
        pub envelope: Envelope,
        pub account: AccountId,
        pub first: OrderId,
        pub last: OrderId,
    }
}

record! { 0x014c, length 186,
    pub struct NewOrderWithDetails {
        pub plain: NewOrderWithTerms,
        pub details: OrderDetails,
        /// It is checked like a [`RestoreOrder`].
        pub is_restored: bool,
    }
}

record! { 0x014d, length 268,
    pub struct CancelReplaceWithDetails {
        pub plain: CancelReplace,
        pub details: OrderDetails,
    }
}

record_sum! {
    /// One command. Rare, large kinds are boxed so that the common ones stay small to move.
    pub enum Command: CommandRecord, schemas COMMAND_SCHEMA {
        Genesis,
        SetRules,
        Tick,
        GatewayJoined,
        DefineInstrument in boxed,
        SetInstrumentStatus,
        DefineAccount,
        AddKey in boxed,
        RemoveKey,
        SetFees,
        SetRateLimit,
        SetVenueLimits,
        Transfer in boxed,
        NewOrder,
        CancelOrder,
        CancelNamedOrder,
        CancelAllOrders,
        CancelReplace,
        AmendOrder,
        ReplaceOrder,
        SetRiskLimits,
        SetKillSwitch,
        SetTradingRules,
        SetCalendar,
        NewOrderWithTerms,
        NewOrderList in boxed,
        CancelOrderList,
        MassCancel,
        SetIdempotencyWindow,
        SetMirror,
        UpdateMirror in boxed,
        WithdrawMirror,
        MoveClock,
        RecordConfiguration,
        AcknowledgeKeys,
        SkipCommand,
        SkippedCommand,
        SetBnbBurn,
        DelistInstrument,
        SetSyntheticHistory,
        PlayTrades in boxed,
        SkipTradeIds,
        ModifyOrder,
        UpdateFixSession in boxed,
        DefineContract in boxed,
        SetContractPrices,
        SettleFunding,
        SetLeverage,
        SetMarginType,
        SetPositionMode,
        MoveMargin,
        MoveFunds,
        NewContractOrder,
        ModifyContractOrder,
        NewAlgoOrder,
        CancelAlgoOrder,
        CancelAllAlgoOrders,
        SetCountdown,
        SetPosition,
        ContractOrderWithOptions,
        AlgoOrderWithOptions,
        ModificationWithOptions,
        RestoreOrder,
        DeleveragePosition,
        RestorePosition,
        SkipOrderIds,
        SetPriceModel in boxed,
        DefineAsset,
        SetSourcePosition,
        Fence,
        Promote,
        SetTradingCalendar in boxed,
        SetCommissionAsset,
        SetTradingDays in boxed,
        EndTradingDay,
        SetPhase,
        LiftHalt,
        NewOrderWithDetails,
        CancelReplaceWithDetails in boxed,
        TimedFixLogon in boxed,
        CancelProtectedOrders,
        SetLastClose,
        ModifyOrderWithDetails in boxed,
        SetMarginRates,
        SetLendingTerms,
        RecallShares,
        SetLoan,
        SkipAllIds,
        CheckMargin,
        BeginRound,
    }
}

/// Implements the accessors of the envelope, which every command has. Those after `;` extend a plain command.
macro_rules! envelope_accessors {
    ($($kind:ident)*; $($extended:ident)*) => {
        impl Command {
            pub fn envelope(&self) -> &Envelope {
                match self {
                    $(Command::$kind(command) => &command.envelope,)*
                    $(Command::$extended(command) => &command.plain.envelope,)*
                }
            }

            pub fn envelope_mut(&mut self) -> &mut Envelope {
                match self {
                    $(Command::$kind(command) => &mut command.envelope,)*
                    $(Command::$extended(command) => &mut command.plain.envelope,)*
                }
            }

            /// The plain command that this one extends, if it extends one.
            pub fn plain(&self) -> Option<Command> {
                match self {
                    $(Command::$extended(command) => Some(command.plain.into()),)*
                    _ => None,
                }
            }
        }
    };
}

envelope_accessors! {
    Genesis SetRules Tick GatewayJoined DefineInstrument SetInstrumentStatus DefineAccount AddKey
    RemoveKey SetFees SetRateLimit SetVenueLimits Transfer NewOrder CancelOrder CancelNamedOrder
    CancelAllOrders CancelReplace AmendOrder ReplaceOrder SetRiskLimits SetKillSwitch
    SetTradingRules SetCalendar NewOrderWithTerms NewOrderList CancelOrderList MassCancel
    SetIdempotencyWindow SetMirror UpdateMirror WithdrawMirror MoveClock RecordConfiguration
    AcknowledgeKeys SkipCommand SkippedCommand SetBnbBurn DelistInstrument SetSyntheticHistory
    PlayTrades SkipTradeIds ModifyOrder UpdateFixSession DefineContract SetContractPrices
    SettleFunding SetLeverage SetMarginType SetPositionMode MoveMargin MoveFunds NewContractOrder
    ModifyContractOrder NewAlgoOrder CancelAlgoOrder CancelAllAlgoOrders SetCountdown SetPosition
    DeleveragePosition RestorePosition SkipOrderIds SkipAllIds SetPriceModel DefineAsset SetSourcePosition
    Fence Promote SetTradingCalendar SetCommissionAsset EndTradingDay SetPhase LiftHalt
    CancelProtectedOrders SetLastClose SetMarginRates SetLendingTerms RecallShares SetLoan
    CheckMargin BeginRound;
    ContractOrderWithOptions AlgoOrderWithOptions ModificationWithOptions RestoreOrder
    SetTradingDays NewOrderWithDetails CancelReplaceWithDetails TimedFixLogon
    ModifyOrderWithDetails
}

impl Command {
    /// Whether the command comes from a gateway's ring and so is numbered within the gateway's incarnation.
    /// The other commands are internal or start an incarnation.
    pub const fn is_numbered(&self) -> bool {
        // A single node sends it with its set-up, and a cluster's leader like a tick.
        if let Command::SkipAllIds(skip) = self {
            return skip.envelope.origin.node != Envelope::INTERNAL.origin.node;
        }
        !matches!(
            self,
            Command::Genesis(_)
                | Command::Tick(_)
                | Command::GatewayJoined(_)
                | Command::SkipCommand(_)
                | Command::Fence(_)
                | Command::Promote(_)
        )
    }
}

// The most frequent commands must stay small (docs/internals/format.md).
const _: () = assert!(crate::record::encoded_length::<NewOrder>() <= 128);
const _: () = assert!(crate::record::encoded_length::<CancelOrder>() <= 64);
