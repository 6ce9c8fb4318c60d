//! A naive reference model of the exchange: the plainest implementation of docs/internals/rules.md, to compare the
//! engine with. It shares only the types of `protocol` with the engine. It scans lists and clones freely,
//! and is never optimized. § refers to the sections of that page.

mod amend;
mod auction;
mod book;
mod calendar;
mod cancel;
mod checks;
mod client_ids;
mod discount;
mod epochs;
mod filters;
mod fix;
mod futures;
mod futures_state;
mod leftover_exits;
pub mod limits;
mod listing;
mod lists;
mod market_buys;
mod matching;
mod money;
mod orders;
mod pending;
mod phases;
mod prevention;
mod prices;
mod risk;
mod short_sales;
mod short_sales_state;
mod times_in_force;
mod trading_days;
mod triggers;
mod venue;

use protocol::calendar::TradingCalendar;
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{AssetName, InstrumentDefinition};
use protocol::trading_day::TradingDay;
use protocol::*;
use short_sales_state::{Occasion, ShortSales};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The complete state of the model.
#[derive(Clone, Default)]
pub struct Model {
    /// 0 before the genesis.
    rules: u32,
    now: u64,
    /// The time of the last tick, if there was one.
    last_tick: Option<u64>,
    slots: BTreeMap<(u8, u8), Slot>,
    /// The epochs that promotions have begun, and the one for which the exchange is fenced. (§34)
    epochs: Vec<u64>,
    fenced_for: Option<u64>,
    fix_connections: Vec<FixConnection>,
    newest_logons: BTreeMap<(AccountId, fix_session::CompId), Stamp>,
    /// In these lists, an entry's id is its index plus 1.
    assets: Vec<AssetName>,
    instruments: Vec<Instrument>,
    accounts: Vec<Account>,
    keys: BTreeMap<ApiKey, KeyAdded>,
    /// The command being executed, and the last one that removed or replaced a key of each account.
    sequence: u64,
    key_changes: BTreeMap<AccountId, u64>,
    configuration: BTreeMap<u64, FieldChecksums>,
    /// By scope and id; the venue's rates have id 0. A missing entry is not set.
    fees: BTreeMap<(FeeScope, u32), Rates>,
    /// Accounts that pay their commission in BNB.
    bnb_burn: BTreeSet<AccountId>,
    /// Both sides of a spot trade pay their commission in the quote asset. (§37)
    charges_in_quote: bool,
    rate_limits: BTreeMap<(RateLimitKind, RateLimitInterval, u32), u32>,
    limits: VenueLimits,
    /// By account and instrument; `NONE` means all.
    risk_limits: BTreeMap<(AccountId, InstrumentId), RiskLimits>,
    /// Accounts whose kill switch is engaged; `VENUE` means the venue-wide switch.
    killed: BTreeSet<AccountId>,
    transfers: BTreeSet<TransferId>,
    balances: BTreeMap<(AccountId, AssetId), Balance>,
    /// The open orders of all instruments.
    orders: BTreeMap<OrderId, Order>,
    last_order: u64,
    /// The lists that have at least one open order.
    lists: BTreeMap<OrderListId, List>,
    last_list: u64,
    /// Counts the orders added to the book, to give each its time priority.
    arrivals: u64,
    /// The trigger queue: orders and lists that are due and have not run yet.
    queue: VecDeque<DueEntry>,
    /// Instrument and price of the command's trades that have not been checked against triggers yet.
    trades: VecDeque<(InstrumentId, Price)>,
    /// Each side of every trade of the day.
    fills: Vec<DayFill>,
    /// The time in seconds for which the client order ids of closed orders stay reserved.
    window_s: u32,
    closed: Vec<ClosedClientId>,
    futures: futures_state::Futures,
    short_sales: ShortSales,
    events: Vec<Event>,
    /// Set during the dry run that sizes an order by quote quantity (§15): the quantity still wanted at its end.
    probe: Option<u64>,
}

/// The client order id of a closed order or list.
#[derive(Clone)]
struct ClosedClientId {
    account: AccountId,
    instrument: InstrumentId,
    name: ClientOrderId,
    is_list: bool,
    at: u64,
}

#[derive(Clone, Copy, Default)]
struct Slot {
    incarnation: u32,
    last_number: u64,
    keys_seen: u64,
}

/// A FIX connection that is logged on. (§19)
#[derive(Clone, Copy, PartialEq)]
struct FixConnection {
    /// Node and slot.
    slot: (u8, u8),
    id: u32,
    session: (AccountId, fix_session::CompId),
}

#[derive(Clone)]
struct Account {
    name: AccountName,
    trade_group: u32,
    permissions: u8,
}

#[derive(Clone, Copy, Default, PartialEq)]
struct Rates {
    maker: u32,
    taker: u32,
}

#[derive(Clone, Copy, Default)]
struct Balance {
    free: i128,
    locked: i128,
}

/// One side of a trade, for the limits on a day's quantity. (§13)
#[derive(Clone, Copy)]
struct DayFill {
    day: u64,
    account: AccountId,
    instrument: InstrumentId,
    quantity: i128,
}

#[derive(Clone)]
struct Instrument {
    id: InstrumentId,
    definition: InstrumentDefinition,
    base: AssetId,
    quote: AssetId,
    trading_rules: TradingRules,
    calendar: TradingCalendar,
    day: Option<TradingDay>,
    has_history: bool,
    price_model: Option<price_model::PriceModelSet>,
    delists_at: Option<Stamp>,
    is_delisted: bool,
    last_trade: Option<Price>,
    /// Σ quote and Σ quantity of the trades of each minute.
    minutes: BTreeMap<u64, (i128, i128)>,
    /// Trades that count for the reference price: their millisecond and price.
    reference_trades: Vec<(u64, Price)>,
    /// An auction began and was not uncrossed yet. (§11)
    collecting: bool,
    /// The end of the volatility auction.
    until: Stamp,
    /// The last indicative result that this auction published.
    published_indication: Indication,
    /// The levels that were last published.
    published_levels: Levels,
    /// The last ids assigned (§10). Prevented matches count from 0, so their field holds the next id.
    trades: u64,
    aggregates: u64,
    executions: u64,
    updates: u64,
    prevented_matches: u64,
}

/// The quantity and the number of orders of each existing level.
type Levels = BTreeMap<(Side, Price), (i128, u32)>;

/// The indicative result of an auction. (§11)
#[derive(Clone, Copy, PartialEq)]
struct Indication {
    /// 0: nothing would trade.
    price: Price,
    quantity: i128,
    surplus_side: Side,
    surplus: i128,
    reference: Price,
}

impl Indication {
    const NONE: Indication = Indication {
        price: Price::ZERO,
        quantity: 0,
        surplus_side: Side::Buy,
        surplus: 0,
        reference: Price::ZERO,
    };
}

#[derive(Clone)]
struct Order {
    id: OrderId,
    /// As accepted, with the quantity and the client order id of the last amend.
    request: OrderRequest,
    terms: OrderTerms,
    details: Option<OrderDetails>,
    /// Set if its instrument is a contract.
    contract: Option<protocol::futures::ContractTerms>,
    /// The price determined by its peg; 0 if it is not pegged or has no price yet.
    pegged_price: Price,
    /// The list that it came with, whether that is still open or not.
    list: OrderListId,
    /// Sells what the working order of its list bought.
    paid: bool,
    /// Set only in the copy with which the funds of a pair are checked.
    is_paired: bool,
    executed: u64,
    executed_quote: i128,
    prevented: u64,
    amends: u32,
    /// Its hold, in the asset that it pays with.
    held: i128,
    /// The visible part of a resting iceberg.
    visible: u64,
    /// The highest or lowest price that a started trailing order has seen.
    extreme: Option<Price>,
    /// The highest price that a market buy in an auction pays.
    upper: Price,
    /// The quantity that a market buy cannot pay for in an uncross. (§56)
    unfunded: u64,
    /// The highest rate of a buy order that pays its commission in the quote asset. (§37)
    reserved_rate: Option<u32>,
    location: OrderLocation,
}

#[derive(Clone, Copy, PartialEq)]
enum OrderLocation {
    /// Incoming: just accepted, or being matched.
    Running,
    /// Belongs to a list and waits until its working order is filled.
    Pending,
    /// A contingent order before its trigger.
    Waiting,
    /// In the book, with its arrival number.
    Resting(u64),
    /// A market order in an auction, which waits outside the book.
    Collected,
    /// An order for the close, before the final auction. (§40)
    AwaitingClose,
}

/// A group of linked orders. (§12)
#[derive(Clone)]
struct List {
    id: OrderListId,
    account: AccountId,
    instrument: InstrumentId,
    client_order_id: ClientOrderId,
    /// `NONE` in an OCO.
    working: OrderId,
    /// The pending order, or the two of a pair.
    others: Vec<OrderId>,
    pays: bool,
    stage: Stage,
    /// The order of a pair that carries the hold for both.
    holder: OrderId,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    /// The working order is open.
    Working,
    /// The working order was filled; the others are in the queue.
    Filled,
    /// Both orders of the pair are open and active.
    Pair,
    /// One is left and on its own.
    Last,
}

/// An entry of the trigger queue. (§8)
#[derive(Clone, Copy, PartialEq)]
enum DueEntry {
    Order(OrderId),
    /// Its pending orders are to be activated.
    List(OrderListId),
}

/// The versions of docs/internals/rules.md that this follows. (§2)
const RULES: std::ops::RangeInclusive<u32> = 2..=23;
/// Events of one command after which the trigger queue stops. (§8)
const EVENTS_MAX: usize = 10_000;
/// Commands between two `StateHashed` events. (§1)
const HASH_INTERVAL: u64 = 4_096;
/// Commands between two checks of the model's own totals, unless there are contracts.
const CHECK_INTERVAL: u64 = 16;
const DAY_NS: u64 = 24 * 60 * MINUTE_NS;

type CheckResult = Result<(), RejectReason>;

impl Model {
    #[allow(clippy::new_without_default, reason = "the same constructor as the engine's")]
    pub fn new() -> Model {
        Model::default()
    }

    /// Executes one command and returns its events. The hash in `StateHashed` is 0.
    pub fn apply(&mut self, sequence: Sequence, stamp: Stamp, command: &Command) -> Vec<Event> {
        let Envelope { origin, session, request, deadline } = *command.envelope();
        let kind = command.kind();
        (self.sequence, self.now) = (sequence.0, stamp.0);
        let expires = command.is_order() || command.is_numbered() && self.rules >= 4;
        let checked = match self.check_envelope(command) {
            EnvelopeCheck::Repeated => return Vec::new(),
            EnvelopeCheck::Rejected(reason) => Err(reason),
            EnvelopeCheck::Passed if command.is_numbered() && self.fenced_for.is_some() => {
                Err(RejectReason::Fenced)
            }
            EnvelopeCheck::Passed if self.lacks_logon(command) => Err(RejectReason::NotLoggedOn),
            EnvelopeCheck::Passed if expires && stamp > deadline => {
                Err(RejectReason::DeadlinePassed)
            }
            EnvelopeCheck::Passed if self.has_stale_keys(command) => Err(RejectReason::KeysChanged),
            EnvelopeCheck::Passed => Ok(()),
        };
        self.emit(CommandBegan { sequence, stamp, origin, session, request, kind });
        let executed = checked.and_then(|()| self.execute(command));
        if let Err(reason) = executed {
            self.emit(CommandRefused { part: CommandPart::Whole, reason });
        }
        self.repay_loans();
        self.emit(CommandAnswered { sequence });
        let ticks =
            matches!(command, Command::Tick(_)) && checked.is_ok() && self.fenced_for.is_none();
        if ticks {
            self.tick();
        }
        let sets_prices =
            matches!(command, Command::SetContractPrices(_) | Command::SettleFunding(_));
        let scans = ticks || sets_prices && executed.is_ok();
        if scans || !self.trades.is_empty() {
            self.run_triggers();
        }
        if scans {
            self.run_liquidations();
        }
        if !command.is_order() && executed.is_ok() && self.fenced_for.is_none() {
            self.enforce_margins(command);
        }
        if sequence.0.is_multiple_of(HASH_INTERVAL) {
            self.emit(StateHashed { sequence, state_hash: 0 });
        }
        if sequence.0.is_multiple_of(CHECK_INTERVAL) || self.has_contracts() {
            self.check_sums();
            self.check_futures_sums();
        }
        std::mem::take(&mut self.events)
    }

    fn check_envelope(&mut self, command: &Command) -> EnvelopeCheck {
        if self.rules == 0 && !matches!(command, Command::Genesis(_)) {
            return EnvelopeCheck::Rejected(RejectReason::NoGenesis);
        }
        if !command.is_numbered() {
            return EnvelopeCheck::Passed;
        }
        let origin = command.envelope().origin;
        match self.slots.get_mut(&(origin.node, origin.slot)) {
            Some(slot) if slot.incarnation == origin.incarnation => {
                if origin.number <= slot.last_number {
                    EnvelopeCheck::Repeated
                } else if origin.number > slot.last_number + 1 {
                    EnvelopeCheck::Rejected(RejectReason::NumberGap)
                } else {
                    slot.last_number = origin.number;
                    EnvelopeCheck::Passed
                }
            }
            _ => EnvelopeCheck::Rejected(RejectReason::StaleIncarnation),
        }
    }

    fn execute(&mut self, command: &Command) -> CheckResult {
        match command {
            Command::Genesis(command) => self.genesis(command),
            Command::SetRules(command) => self.set_rules(command),
            Command::Tick(_) => Ok(()),
            Command::GatewayJoined(command) => self.gateway_joined(command),
            Command::DefineInstrument(command) => self.define_instrument(&command.definition),
            Command::SetInstrumentStatus(command) => self.set_instrument_status(command),
            Command::DefineAccount(command) => self.define_account(command),
            Command::AddKey(command) => self.add_key(command),
            Command::RemoveKey(command) => self.remove_key(command),
            Command::SetFees(command) => self.set_fees(command),
            Command::SetRateLimit(command) => self.set_rate_limit(command),
            Command::SetVenueLimits(command) => self.set_venue_limits(command),
            Command::Transfer(command) => self.transfer(command),
            Command::SetRiskLimits(command) => self.set_risk_limits(command),
            Command::SetKillSwitch(command) => self.set_kill_switch(command),
            Command::BeginRound(command) => self.begin_round(command),
            Command::SetTradingRules(command) => self.set_trading_rules(command),
            Command::SetCalendar(command) => self.set_calendar(command),
            Command::SetTradingCalendar(command) => self.set_trading_calendar(command),
            Command::SetCommissionAsset(command) => self.set_commission_asset(command),
            Command::NewOrder(NewOrder { request, dry_run, .. }) => {
                self.new_order(*request, OrderTerms::NONE, None, *dry_run)
            }
            Command::NewOrderWithTerms(NewOrderWithTerms { request, terms, dry_run, .. }) => {
                self.new_order(*request, *terms, None, *dry_run)
            }
            Command::SetTradingDays(_)
            | Command::EndTradingDay(_)
            | Command::SetPhase(_)
            | Command::LiftHalt(_)
            | Command::NewOrderWithDetails(_)
            | Command::CancelReplaceWithDetails(_) => self.execute_version_19(command),
            Command::NewOrderList(command) => self.new_order_list(command),
            Command::CancelOrder(command) => self.cancel_order(command),
            Command::CancelNamedOrder(command) => self.cancel_named_order(command),
            Command::CancelAllOrders(command) => self.cancel_all_orders(command),
            Command::CancelReplace(command) => self.cancel_replace(command, None),
            Command::AmendOrder(command) => self.amend_order(command),
            Command::ReplaceOrder(command) => self.replace_order(command),
            Command::ModifyOrder(command) => self.modify_order(command, None),
            Command::ModifyOrderWithDetails(_) | Command::SetLastClose(_) if self.rules < 20 => {
                Err(RejectReason::UnknownRules)
            }
            Command::ModifyOrderWithDetails(command) => {
                self.modify_order(&command.plain, Some(command))
            }
            Command::SetLastClose(command) => self.set_last_close(command),
            Command::SetMarginRates(_)
            | Command::SetLendingTerms(_)
            | Command::RecallShares(_)
            | Command::SetLoan(_)
            | Command::CheckMargin(_) => self.execute_short_sales(command),
            Command::UpdateFixSession(command) => self.update_fix_session(command),
            Command::CancelOrderList(command) => self.cancel_order_list(command),
            Command::TimedFixLogon(command) => self.timed_fix_logon(command),
            Command::CancelProtectedOrders(command) => self.cancel_protected_orders(command),
            Command::MassCancel(command) => self.mass_cancel(command),
            Command::SetIdempotencyWindow(command) => self.set_idempotency_window(command),
            Command::RecordConfiguration(command) => self.record_configuration(command),
            Command::AcknowledgeKeys(command) => self.acknowledge_keys(command),
            Command::SetBnbBurn(command) => self.set_bnb_burn(command),
            Command::DelistInstrument(command) => self.delist_instrument(command),
            Command::SetSyntheticHistory(command) => self.set_synthetic_history(command),
            Command::SetPriceModel(command) => self.set_price_model(command),
            Command::DefineAsset(command) => self.define_asset(command),
            Command::Fence(command) => self.fence(command),
            Command::Promote(command) => self.promote(command),
            Command::SkipAllIds(command) => self.skip_all_ids(command),
            Command::SkipCommand(_) => Ok(()),
            Command::SkippedCommand(_) => Err(RejectReason::Skipped),
            Command::SetMirror(_)
            | Command::UpdateMirror(_)
            | Command::WithdrawMirror(_)
            | Command::PlayTrades(_)
            | Command::SkipTradeIds(_)
            | Command::SetSourcePosition(_)
            | Command::MoveClock(_) => unreachable!("mirrors have a model of their own"),
            _ => self.execute_futures(command),
        }
    }

    /// The free balances of the venue's own account, which no event shows.
    pub fn venue_balances(&self) -> impl Iterator<Item = (AssetId, Amount)> {
        let own = self.balances.iter().filter(|((account, _), _)| *account == AccountId::VENUE);
        own.map(|((_, asset), balance)| (*asset, Amount(balance.free)))
    }

    fn emit(&mut self, event: impl Into<Event>) {
        self.events.push(event.into());
    }

    fn instrument(&self, id: InstrumentId) -> &Instrument {
        &self.instruments[id.0 as usize - 1]
    }

    fn instrument_mut(&mut self, id: InstrumentId) -> &mut Instrument {
        &mut self.instruments[id.0 as usize - 1]
    }

    fn account(&self, id: AccountId) -> &Account {
        &self.accounts[id.0 as usize - 1]
    }

    fn order(&self, id: OrderId) -> &Order {
        &self.orders[&id]
    }

    fn order_mut(&mut self, id: OrderId) -> &mut Order {
        self.orders.get_mut(&id).expect("an open order")
    }

    fn next_execution(&mut self, instrument: InstrumentId) -> ExecutionId {
        let instrument = self.instrument_mut(instrument);
        instrument.executions += 1;
        ExecutionId(instrument.executions)
    }
}

enum EnvelopeCheck {
    Passed,
    /// Executed before: no event at all.
    Repeated,
    Rejected(RejectReason),
}

impl Order {
    fn new(request: OrderRequest, terms: OrderTerms) -> Order {
        Order {
            // A placeholder until the order is accepted.
            id: OrderId(u64::MAX),
            request,
            terms,
            details: None,
            contract: None,
            pegged_price: Price::ZERO,
            list: OrderListId::NONE,
            paid: false,
            is_paired: false,
            executed: 0,
            executed_quote: 0,
            prevented: 0,
            amends: 0,
            held: 0,
            visible: 0,
            extreme: None,
            upper: Price::ZERO,
            unfunded: 0,
            reserved_rate: None,
            location: OrderLocation::Running,
        }
    }

    /// The effective price. (§3.5)
    fn price(&self) -> Price {
        if self.pegged_price.is_zero() { self.request.price } else { self.pegged_price }
    }

    /// The prices meant by "by price": the limit price, then the effective one, if they are set. (§3)
    fn prices(&self) -> Vec<Price> {
        let mut prices = vec![self.request.price, self.price()];
        prices.dedup();
        prices.retain(|price| self.request.kind.is_limit() && !price.is_zero());
        prices
    }

    /// Base quantity that may still trade. Orders by quote quantity have none of their own.
    fn remaining(&self) -> u64 {
        // An amend may go below the executed and prevented quantity; the order is then closed.
        self.request.quantity.0.saturating_sub(self.executed + self.prevented)
    }

    /// The quantity with which it takes part in an uncross. (§56)
    fn funded(&self) -> u64 {
        self.remaining() - self.unfunded
    }

    fn is_iceberg(&self) -> bool {
        !self.terms.iceberg.is_zero()
    }

    fn is_trailing(&self) -> bool {
        self.terms.trailing_delta != 0
    }

    /// What the book shows of a resting order.
    fn shown(&self) -> u64 {
        if self.is_iceberg() { self.visible } else { self.remaining() }
    }

    /// The hold that the order needs in its current state, if it is in no list. (§4.2, §11, §12)
    fn need(&self) -> i128 {
        let OrderRequest { kind, side, .. } = self.request;
        let is_collected =
            matches!(self.location, OrderLocation::Collected | OrderLocation::AwaitingClose);
        let cost = match side {
            _ if self.contract.is_some() => 0,
            Side::Buy if kind.is_limit() => notional(self.price(), Quantity(self.remaining())).0,
            Side::Buy if is_collected => notional(self.upper, Quantity(self.remaining())).0,
            Side::Sell if kind != OrderKind::Market || is_collected || self.paid => {
                i128::from(self.remaining())
            }
            _ => 0,
        };
        self.with_commission(cost)
    }

    /// What the order must be able to pay for this cost. (§37)
    fn with_commission(&self, cost: i128) -> i128 {
        cost + cost * i128::from(self.reserved_rate.unwrap_or(0)) / i128::from(SCALE)
    }
}
