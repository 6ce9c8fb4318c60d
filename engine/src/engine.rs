//! The engine's entry point: checks each command's envelope, routes the command, ends its response and runs
//! its consequences (docs/internals/rules.md §1 and §8).

use crate::event_buffer::EventBuffer;
use crate::fix_connections::{FixConnections, is_logon};
use crate::futures::state::Futures;
use crate::gateways::{GatewaySlot, Gateways};
use crate::matching::slab::{Order, Phase, with_commission};
use crate::order_manager::closed_client_ids::{ClientIdKey, ClosedClientIds};
use crate::order_manager::ledger::{Balance, Ledger};
use crate::order_manager::lists::{OrderList, OrderLists};
use crate::order_manager::orders::{Orders, Owner};
use crate::order_manager::risk::day_of;
use crate::queries::{OpenOrder, OrderBook};
use crate::short_sales::state::ShortSales;
use crate::venue::reference_data::Venue;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::hint::cold_path;
use protocol::DAY_NS;
use protocol::command::{
    AccountName, CancelOrder, ClientOrderId, Genesis, NewOrder, ReplaceOrder, Tick,
};
use protocol::epoch::Epochs;
use protocol::event::*;
use protocol::fix_session::is_fix_connection;
use protocol::futures::{
    ContractOptions, NewContractOrder, SetContractPrices, SettleFunding, WorkingType,
};
use protocol::instrument::{AssetName, Symbol};
use protocol::rules::{RULES_FIX, RULES_OPERATIONS};
use protocol::*;

/// Each contract's price has a command of its own, so those of one moment arrive one after another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PriceStage {
    /// Other contracts may still have the prices of the moment before.
    Moving,
    /// A tick has ended the moment.
    Settled,
}

/// The newest version of the rules that this build implements: a new log begins with it.
pub const RULES_VERSION: u32 = 23;

/// The oldest version of the rules that this build implements. Such logs continue unchanged.
pub const RULES_VERSION_OLDEST: u32 = 2;

/// From this version on, no trade has a notional of zero, orders by quote quantity respect lot sizes, and a
/// test order is only checked against the instrument (docs/internals/rules.md §15).
pub(crate) const RULES_VALUE: u32 = 3;

pub(crate) const fn implements(rules: u32) -> bool {
    rules >= RULES_VERSION_OLDEST && rules <= RULES_VERSION
}

/// Commands between two slices of the incremental state hash.
pub(crate) const COMMANDS_PER_SLICE: u64 = 32;

/// Commands between two `StateHashed` events (docs/internals/rules.md §1).
const HASH_INTERVAL: u64 = 4_096;
const _: () = assert!(HASH_INTERVAL.is_multiple_of(COMMANDS_PER_SLICE));

/// A command stops running triggered orders and liquidations once it has emitted more events than this.
pub(crate) const EVENTS_PER_COMMAND_MAX: u32 = 10_000;

/// The properties of a command that the common checks and events need.
struct CommandHeader<'a> {
    envelope: &'a Envelope,
    /// The command's record kind.
    kind: u16,
    is_numbered: bool,
    is_order: bool,
    /// It is the logon of a FIX connection.
    is_logon: bool,
    /// The account whose API key authorized the command; `NONE` if no key did.
    account: AccountId,
}

impl<'a> CommandHeader<'a> {
    /// Creates the header of a client's order command.
    fn order<C: Record>(envelope: &'a Envelope, account: AccountId) -> CommandHeader<'a> {
        CommandHeader {
            envelope,
            kind: C::KIND,
            is_numbered: true,
            is_order: true,
            is_logon: false,
            account,
        }
    }
}

/// Sequence and stamp of the current command. They are passed as an argument although the engine has both:
/// they were just stored separately, and one load of both would stall until all earlier stores complete.
type SequenceAndStamp = (Sequence, Stamp);

/// `Ok`, or the reason for a rejection. A rejection changes no state.
pub(crate) type CheckResult = Result<(), RejectReason>;

/// Rejects with this reason unless the condition `holds`.
#[inline(always)]
pub(crate) fn require(holds: bool, reason: RejectReason) -> CheckResult {
    if holds {
        return Ok(());
    }
    cold_path();
    Err(reason)
}

/// The progress of the sweep that computes the incremental state hash.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Sweep {
    /// Where the next slice begins: below 2^32.
    pub(crate) cursor: u64,
    /// The hash of all slices since genesis, in this sweep and earlier ones.
    pub(crate) hash: u64,
}

/// The complete state of the exchange.
#[derive(Debug, Default)]
pub struct Engine {
    /// Seed of the hashers, once the log has begun.
    pub(crate) genesis: Option<u64>,
    pub(crate) rules: u32,
    pub(crate) sequence: Sequence,
    pub(crate) now: Stamp,
    pub(crate) gateways: Gateways,
    pub(crate) epochs: Epochs,
    pub(crate) fix_connections: FixConnections,
    pub(crate) venue: Venue,
    pub(crate) ledger: Ledger,
    pub(crate) orders: Orders,
    pub(crate) lists: OrderLists,
    pub(crate) futures: Futures,
    pub(crate) short_sales: ShortSales,
    pub(crate) closed_client_ids: ClosedClientIds,
    pub(crate) last_order: OrderId,
    pub(crate) last_list: OrderListId,
    /// Log time of the last tick; 0 before the first.
    pub(crate) last_tick: Stamp,
    /// When the next UTC day of log time begins, in nanoseconds.
    day_end: u64,
    pub(crate) sweep: Sweep,
    /// The trigger queue: orders that are due and have not run yet. Ids of closed orders are skipped.
    pub(crate) triggered: VecDeque<OrderId>,
    /// The trade prices that have not been checked against triggers yet. Empty between commands.
    pub(crate) traded: Vec<(InstrumentId, Price)>,
    /// Lists whose working order was filled in the current run, by their first pending order. Empty
    /// between commands.
    pub(crate) filled_lists: Vec<OrderId>,
}

impl Engine {
    /// An engine before the first command of a log.
    pub fn new() -> Engine {
        Engine::default()
    }

    pub(crate) fn open(&mut self, seed: u64, rules: u32) {
        assert!(self.genesis.is_none(), "the log begins twice");
        self.genesis = Some(seed);
        self.rules = rules;
        self.orders = Orders::with_seed(seed);
        self.ledger = Ledger::with_seed(seed);
        self.begin_day();
    }

    /// Applies one command and appends its events to `events`.
    ///
    /// Cannot fail: a bad command is a `CommandRefused` event, because every replica must agree
    /// that it was bad.
    ///
    /// # Panics
    /// When the sequence has a gap or time runs backwards: the log itself is corrupt.
    // Inlined into another crate, it would have that crate's overflow checks, which may be off.
    #[inline(never)]
    pub fn apply(&mut self, input: &Sequenced<'_>, events: &mut EventBuffer) {
        assert!(
            input.sequence == self.sequence.next(),
            "gap in the command log after {}",
            self.sequence
        );
        assert!(input.stamp >= self.now, "time ran backwards in the command log");
        self.sequence = input.sequence;
        (self.now, self.orders.now) = (input.stamp, input.stamp);
        if self.now.0 >= self.day_end {
            self.begin_day();
        }
        let at = (input.sequence, input.stamp);
        // The most frequent commands each get their own specialized copy of `execute`.
        match input.command {
            Command::NewOrder(new) => self.apply_new(at, new, events),
            Command::CancelOrder(cancel) => self.apply_cancel(at, cancel, events),
            Command::ReplaceOrder(replace) => self.apply_replace(at, replace, events),
            other => self.apply_other(at, other, events),
        }
    }

    /// [`Engine::apply`] for callers that want the events decoded. They are appended to `events`.
    pub fn apply_to_vec(&mut self, input: &Sequenced<'_>, events: &mut Vec<Event>) {
        let mut buffer = EventBuffer::default();
        self.apply(input, &mut buffer);
        buffer.decode_into(events);
    }

    #[inline(never)]
    fn apply_new(&mut self, at: SequenceAndStamp, new: &NewOrder, out: &mut EventBuffer) {
        let header = CommandHeader::order::<NewOrder>(&new.envelope, new.request.account);
        self.execute(
            at,
            header,
            out,
            #[inline(always)]
            |engine, out| engine.new_order(new, out),
        );
    }

    #[inline(never)]
    fn apply_cancel(&mut self, at: SequenceAndStamp, cancel: &CancelOrder, out: &mut EventBuffer) {
        let header = CommandHeader::order::<CancelOrder>(&cancel.envelope, cancel.account);
        self.execute(
            at,
            header,
            out,
            #[inline(always)]
            |engine, out| engine.cancel_order(cancel, out),
        );
    }

    #[inline(never)]
    fn apply_replace(
        &mut self,
        at: SequenceAndStamp,
        replace: &ReplaceOrder,
        out: &mut EventBuffer,
    ) {
        let header = CommandHeader::order::<ReplaceOrder>(&replace.envelope, AccountId::NONE);
        self.execute(
            at,
            header,
            out,
            #[inline(always)]
            |engine, out| engine.replace_order(replace, out),
        );
    }

    #[inline(never)]
    fn apply_contract_order(
        &mut self,
        at: SequenceAndStamp,
        new: &NewContractOrder,
        out: &mut EventBuffer,
    ) {
        let header = CommandHeader::order::<NewContractOrder>(&new.envelope, new.request.account);
        self.execute(
            at,
            header,
            out,
            #[inline(always)]
            |engine, out| engine.new_contract_order(new, ContractOptions::NONE, false, out),
        );
    }

    #[inline(never)]
    fn apply_other(&mut self, at: SequenceAndStamp, command: &Command, out: &mut EventBuffer) {
        // Not in `apply`, where a fourth case costs every spot command four instructions.
        if let Command::NewContractOrder(new) = command
            && self.check_rules(command).is_ok()
        {
            return self.apply_contract_order(at, new, out);
        }
        let header = CommandHeader {
            envelope: command.envelope(),
            kind: command.kind(),
            is_numbered: command.is_numbered(),
            is_order: command.is_order(),
            is_logon: is_logon(command),
            account: command.authorized_by(),
        };
        self.execute(at, header, out, |engine, out| {
            engine.check_rules(command)?;
            engine.route(command, out)
        });
    }

    #[inline(always)]
    fn check_rules(&self, command: &Command) -> CheckResult {
        require(self.rules >= command.first_rules(), RejectReason::UnknownRules)
    }

    /// Runs the steps that all commands share around the command's own logic.
    #[inline(always)]
    fn execute(
        &mut self,
        (sequence, stamp): SequenceAndStamp,
        header: CommandHeader<'_>,
        out: &mut EventBuffer,
        run: impl FnOnce(&mut Engine, &mut EventBuffer) -> CheckResult,
    ) {
        let Some(checked) = self.check_envelope(&header) else { return };
        let Envelope { origin, session, request, .. } = *header.envelope;
        let before = out.count();
        out.emit(CommandBegan { sequence, stamp, origin, session, request, kind: header.kind });
        let result = match checked {
            Ok(()) => run(self, out),
            rejected => rejected,
        };
        if let Err(reason) = result {
            cold_path();
            out.emit(CommandRefused { part: CommandPart::Whole, reason });
        }
        self.repay_loans(out);
        out.append(CommandAnswered { sequence: self.sequence });
        let is_tick = header.kind == Tick::KIND && result.is_ok() && !self.is_fenced();
        if is_tick {
            self.closed_client_ids.pass_time(self.now);
            self.pass_time(out);
        }
        let sets_prices = matches!(header.kind, SetContractPrices::KIND | SettleFunding::KIND);
        if is_tick || (sets_prices && result.is_ok()) {
            self.run_consequences(before, out);
            let stage = if is_tick { PriceStage::Settled } else { PriceStage::Moving };
            self.run_liquidations(stage, before, out);
        } else if !self.traded.is_empty() || !self.short_sales.closing_fills.is_empty() {
            self.run_consequences(before, out);
        }
        if !header.is_order && result.is_ok() && !self.is_fenced() {
            self.enforce_margins(header.kind, before, out);
        }
        debug_assert!(self.filled_lists.is_empty(), "lists were filled and do not go on");
        if self.sequence.0.is_multiple_of(COMMANDS_PER_SLICE) {
            self.hash_state(out);
        }
    }

    /// Runs what the command's trades or the time made due. `before` is the buffer's count at the command's start.
    #[inline(never)]
    pub(crate) fn run_consequences(&mut self, before: u32, out: &mut EventBuffer) {
        self.collect_due(out);
        if self.has_due_orders() {
            self.run_triggers(before, out);
        }
        self.withdraw_leftover_exits(out);
        self.repay_loans(out);
        assert!(self.traded.is_empty(), "nobody looked at the trades of command {}", self.sequence);
    }

    #[inline]
    pub(crate) fn has_due_orders(&self) -> bool {
        !self.triggered.is_empty() || !self.futures.due.is_empty()
    }

    /// Adds a slice of the state to the hash, and periodically emits the hash.
    #[inline(never)]
    fn hash_state(&mut self, out: &mut EventBuffer) {
        self.sweep();
        let sequence = self.sequence;
        if sequence.0.is_multiple_of(HASH_INTERVAL) {
            let state_hash = self.swept_hash();
            out.emit(StateHashed { sequence, state_hash });
        }
    }

    /// Returns `None` for a duplicate of an executed command, which is dropped without an event.
    #[inline(always)]
    fn check_envelope(&mut self, header: &CommandHeader<'_>) -> Option<CheckResult> {
        let Envelope { origin, session, deadline, .. } = header.envelope;
        if self.genesis.is_none() && header.kind != Genesis::KIND {
            cold_path();
            return Some(Err(RejectReason::NoGenesis));
        }
        if header.is_numbered {
            let slot = self.gateways.get_mut(origin.node, origin.slot);
            let Some(slot) = slot.filter(|slot| slot.incarnation == origin.incarnation) else {
                cold_path();
                return Some(Err(RejectReason::StaleIncarnation));
            };
            if origin.number <= slot.last_number {
                cold_path();
                return None;
            }
            if origin.number - slot.last_number > 1 {
                cold_path();
                slot.gaps += 1;
                return Some(Err(RejectReason::NumberGap));
            }
            slot.last_number = origin.number;
            if self.epochs.fence.is_some() {
                cold_path();
                return Some(Err(RejectReason::Fenced));
            }
            if is_fix_connection(*session) {
                cold_path();
                let needs_logon = self.rules >= RULES_FIX && !header.is_logon;
                if needs_logon && !self.fix_connections.is_logged_on(header.envelope) {
                    return Some(Err(RejectReason::NotLoggedOn));
                }
            }
            if self.now > *deadline && (header.is_order || self.rules >= RULES_OPERATIONS) {
                cold_path();
                return Some(Err(RejectReason::DeadlinePassed));
            }
            if self.venue.key_changes.is_stale(slot.keys_seen, header.account) {
                cold_path();
                return Some(Err(RejectReason::KeysChanged));
            }
        }
        Some(Ok(()))
    }

    fn route(&mut self, command: &Command, out: &mut EventBuffer) -> CheckResult {
        match command {
            Command::CancelNamedOrder(cancel) => self.cancel_named_order(cancel, out),
            Command::CancelAllOrders(cancel) => self.cancel_all_orders(cancel, out),
            Command::CancelReplace(replace) => self.cancel_replace(replace, None, out),
            Command::AmendOrder(amend) => self.amend_order(amend, out),
            Command::NewOrder(_)
            | Command::CancelOrder(_)
            | Command::ReplaceOrder(_)
            | Command::NewContractOrder(_) => {
                unreachable!("apply runs these itself")
            }
            Command::Tick(_) if self.is_fenced() => Ok(()),
            Command::Tick(_) => {
                self.advance_mirror_time(out);
                Ok(())
            }
            Command::GatewayJoined(joined) => self.admit_gateway(joined, out),
            Command::Genesis(genesis) => self.genesis(genesis, out),
            Command::SetRules(rules) => self.set_rules(rules, out),
            Command::DefineInstrument(define) => self.define_instrument(&define.definition, out),
            Command::SetInstrumentStatus(set) => self.set_instrument_status(set, out),
            Command::DefineAccount(define) => self.define_account(define, out),
            Command::AddKey(add) => self.add_key(add, out),
            Command::RemoveKey(remove) => self.remove_key(remove, out),
            Command::SetFees(fees) => self.set_fees(fees, out),
            Command::SetRateLimit(limit) => self.set_rate_limit(limit, out),
            Command::SetVenueLimits(limits) => self.set_venue_limits(limits, out),
            Command::Transfer(transfer) => self.transfer(transfer, out),
            Command::SetRiskLimits(set) => self.set_risk_limits(set, out),
            Command::SetKillSwitch(set) => self.set_kill_switch(set, out),
            Command::SetTradingRules(set) => self.set_trading_rules(set, out),
            Command::SetCalendar(set) => self.set_calendar(set, out),
            Command::SetTradingCalendar(set) => self.set_trading_calendar(set, out),
            Command::SetCommissionAsset(set) => self.set_commission_asset(set, out),
            Command::SetTradingDays(set) => self.set_trading_days(set, out),
            Command::EndTradingDay(end) => self.end_trading_day(end, out),
            Command::SetPhase(set) => self.set_phase(set, out),
            Command::LiftHalt(lift) => self.lift_halt(lift, out),
            Command::SetLastClose(set) => self.set_last_close(set, out),
            Command::ModifyOrderWithDetails(modify) => self.modify_order_with_details(modify, out),
            Command::NewOrderWithDetails(new) => self.new_order_with_details(new, out),
            Command::CancelReplaceWithDetails(replace) => {
                self.cancel_replace(&replace.plain, Some(&replace.details), out)
            }
            Command::SetMarginRates(set) => self.set_margin_rates(set, out),
            Command::SetLendingTerms(set) => self.set_lending_terms(set, out),
            Command::RecallShares(recall) => self.recall_shares(recall, out),
            Command::SetLoan(set) => self.set_loan(set, out),
            Command::CheckMargin(check) => self.request_margin_check(check),
            Command::BeginRound(begin) => self.begin_round(begin, out),
            Command::SetIdempotencyWindow(set) => self.set_idempotency_window(set, out),
            Command::NewOrderWithTerms(new) => self.new_order_with_terms(new, out),
            Command::NewOrderList(new) => self.new_order_list(new, out),
            Command::CancelOrderList(cancel) => self.cancel_order_list(cancel, out),
            Command::MassCancel(cancel) => self.mass_cancel(cancel, out),
            Command::CancelProtectedOrders(cancel) => self.cancel_protected_orders(cancel, out),
            Command::SetMirror(set) => self.set_mirror(set, out),
            Command::UpdateMirror(part) => self.update_mirror(part, out),
            Command::WithdrawMirror(withdraw) => self.withdraw_mirror(withdraw, out),
            Command::RecordConfiguration(record) => self.record_configuration(record, out),
            Command::AcknowledgeKeys(acknowledge) => self.acknowledge_keys(acknowledge),
            Command::SetBnbBurn(set) => self.set_bnb_burn(set, out),
            Command::DelistInstrument(delist) => self.delist_instrument(delist, out),
            Command::SetSyntheticHistory(set) => self.set_synthetic_history(set, out),
            Command::SetPriceModel(set) => self.set_price_model(set, out),
            Command::DefineAsset(define) => self.define_unlisted_asset(define, out),
            Command::PlayTrades(play) => self.play_trades(play, out),
            Command::SetSourcePosition(set) => self.set_source_position(set, out),
            Command::SkipTradeIds(skip) => self.skip_trade_ids(skip, out),
            Command::ModifyOrder(modify) => self.modify_order(modify, out),
            Command::TimedFixLogon(logon) => self.timed_fix_logon(logon, out),
            Command::UpdateFixSession(update) => self.update_fix_session(update, out),
            Command::DefineContract(define) => self.define_contract(define, out),
            Command::SetContractPrices(set) => self.set_contract_prices(set, out),
            Command::SettleFunding(settle) => self.settle_funding(settle, out),
            Command::SetLeverage(set) => self.set_leverage(set, out),
            Command::SetMarginType(set) => self.set_margin_type(set, out),
            Command::SetPositionMode(set) => self.set_position_mode(set, out),
            Command::MoveMargin(moved) => self.move_margin(moved, out),
            Command::MoveFunds(moved) => self.move_funds(moved, out),
            Command::ModifyContractOrder(modify) => {
                self.modify_contract_order(&(*modify).into(), out)
            }
            Command::NewAlgoOrder(new) => self.new_algo_order(&(*new).into(), out),
            Command::CancelAlgoOrder(cancel) => self.cancel_algo_order(cancel, out),
            Command::CancelAllAlgoOrders(cancel) => self.cancel_all_algo_orders(cancel, out),
            Command::SetCountdown(set) => self.set_countdown(set, out),
            Command::SetPosition(set) => self.set_position(set, out),
            Command::ContractOrderWithOptions(new) => {
                self.new_contract_order(&new.plain, new.options, new.is_restored, out)
            }
            Command::AlgoOrderWithOptions(new) => self.new_algo_order(new, out),
            Command::ModificationWithOptions(modify) => self.modify_contract_order(modify, out),
            Command::RestoreOrder(restore) => self.restore_order(&restore.plain, None, out),
            Command::DeleveragePosition(command) => self.deleverage_position(command, out),
            Command::RestorePosition(restore) => self.restore_position(restore, out),
            Command::SkipOrderIds(skip) => self.skip_order_ids(skip.next, out),
            Command::Fence(fence) => self.fence(fence, out),
            Command::Promote(promote) => self.promote(promote, out),
            Command::SkipAllIds(skip) => self.skip_ids_in_epoch(skip, out),
            Command::SkipCommand(_) => Ok(()),
            Command::SkippedCommand(_) => Err(RejectReason::Skipped),
            Command::MoveClock(moved) => {
                out.emit(mirror::ClockMoved { movement: moved.movement });
                Ok(())
            }
        }
    }

    /// Whether the rules of docs/internals/rules-futures.md §31 apply.
    pub(crate) fn is_strict(&self) -> bool {
        self.rules >= rules::RULES_STRICT_FUTURES
    }

    fn skip_order_ids(&mut self, next: OrderId, out: &mut EventBuffer) -> CheckResult {
        require(next.0 <= rules::SKIPPED_ORDER_ID_MAX, RejectReason::InvalidDefinition)?;
        require(next > self.last_order.next(), RejectReason::NoChange)?;
        self.last_order = OrderId(next.0 - 1);
        out.emit(event::OrderIdsSkipped { next });
        Ok(())
    }

    fn admit_gateway(
        &mut self,
        joined: &command::GatewayJoined,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let Origin { node, slot, .. } = joined.envelope.origin;
        self.fix_connections.remove_slot(node, slot);
        let held = self.gateways.get_or_add(node, slot);
        held.incarnation = held.incarnation.wrapping_add(1);
        (held.last_number, held.keys_seen) = (0, Sequence(0));
        let incarnation = held.incarnation;
        out.emit(GatewayAdmitted { node, slot, incarnation, nonce: joined.nonce });
        if slot == rules::LEADER_SLOT && self.rules >= rules::RULES_LEADER_SLOT {
            self.gateways.end_other_incarnations(node, slot);
            if !self.is_fenced() {
                self.withdraw_all_mirrors(out);
            }
        }
        Ok(())
    }

    /// Queues the orders that the trades made due, then runs the trigger queue until it is empty or the
    /// command reaches its event limit. The next tick or command with trades continues from there. Orders of an
    /// instrument that is not trading are not run and keep their queue position.
    #[cold]
    #[inline(never)]
    pub(crate) fn run_triggers(&mut self, before: u32, out: &mut EventBuffer) {
        let mut halted = Vec::new();
        while out.count().wrapping_sub(before) <= EVENTS_PER_COMMAND_MAX {
            self.withdraw_leftover_exits(out);
            let Some(order) = self.triggered.pop_front() else {
                if !self.run_next_algo(out) {
                    break;
                }
                self.collect_due(out);
                continue;
            };
            let Some(index) = self.orders.find(order) else { continue };
            let instrument = self.orders.get(index).instrument;
            if self.venue.market_mut(instrument).rules.status != InstrumentStatus::Trading {
                halted.push(order);
                continue;
            }
            match self.orders.get(index).phase {
                Phase::Pending => self.activate(index, out),
                _ => self.trigger(index, out),
            }
            self.collect_due(out);
        }
        for order in halted.into_iter().rev() {
            self.triggered.push_front(order);
        }
    }

    /// Queues what the last run made due: first the lists whose working order was filled, then for each trade
    /// the orders that it triggers, by id.
    pub(crate) fn collect_due(&mut self, out: &mut EventBuffer) {
        for pending in self.filled_lists.drain(..) {
            self.triggered.push_back(pending);
        }
        let mut before = None;
        for at in 0..self.traded.len() {
            let trade = self.traded[at];
            let (instrument, price) = trade;
            let market = self.venue.market_mut(instrument);
            let matters = market.stops.is_reached(price) || !market.trailing.is_empty();
            if matters && before.replace(trade) != Some(trade) {
                self.collect_due_by(instrument, price, out);
            }
        }
        self.traded.clear();
    }

    #[cold]
    fn collect_due_by(&mut self, instrument: InstrumentId, price: Price, out: &mut EventBuffer) {
        let market = self.venue.market_mut(instrument);
        if market.contract.is_some() {
            return self.collect_due_algos(instrument, WorkingType::LastPrice, price, out);
        }
        let mut due = Vec::new();
        market.trailing.follow(price, &mut due);
        let mut started = market.trailing.take_unstarted();
        market.stops.take_due(price, |order, index| {
            let trails = self.orders.extra(index).is_some_and(|it| it.terms.trailing_delta != 0);
            if trails { &mut started } else { &mut due }.push((order, index));
        });
        started.sort_unstable();
        for (order, index) in started {
            let Order { account, side, .. } = *self.orders.get(index);
            let delta = self.orders.extra(index).map_or(0, |extra| extra.terms.trailing_delta);
            market.trailing.start(side, price, delta, order, index);
            self.orders.start_trailing(index);
            out.emit(TrailingStarted { order, account, instrument, price });
        }
        due.sort_unstable();
        for (order, index) in due {
            self.orders.slab.get_mut(index).phase = Phase::Due;
            self.triggered.push_back(order);
        }
    }

    #[cold]
    pub(crate) fn begin_day(&mut self) {
        let day = day_of(self.now);
        self.orders.day = day;
        self.day_end = (u64::from(day) + 1).saturating_mul(DAY_NS);
        assert!(self.now.0 <= self.day_end, "day {day} is over at {}", self.now);
    }

    /// The last command that was applied.
    #[inline]
    pub fn last_sequence(&self) -> Sequence {
        self.sequence
    }

    /// Log time.
    pub fn now(&self) -> Stamp {
        self.now
    }

    /// The incarnation and last command number of each gateway slot, sorted by node, then slot.
    #[inline]
    pub fn gateways(&self) -> &[GatewaySlot] {
        self.gateways.all()
    }

    /// The version of the rules in force; 0 before the genesis.
    pub fn rules(&self) -> u32 {
        self.rules
    }

    /// Has the log begun?
    pub fn has_genesis(&self) -> bool {
        self.genesis.is_some()
    }

    pub fn account_named(&self, name: &AccountName) -> Option<AccountId> {
        self.venue.account_named(name)
    }

    pub fn instrument_named(&self, symbol: &Symbol) -> Option<InstrumentId> {
        self.venue.instrument_named(symbol)
    }

    pub fn instrument_count(&self) -> usize {
        self.venue.markets.len()
    }

    pub fn asset_named(&self, name: &AssetName) -> Option<AssetId> {
        self.venue.asset_named(name)
    }

    /// The commission that a new order must be able to pay on top of this cost.
    pub fn commission_to_cover(&self, request: &command::OrderRequest, cost: Amount) -> Amount {
        let market = self.venue.market(request.instrument);
        let rate = market.and_then(|market| self.rate_to_reserve(request, market));
        with_commission(cost, rate) - cost
    }

    /// Returns the free and the locked balance; zero if the account never had the asset.
    pub fn balance(&self, account: AccountId, asset: AssetId) -> (Amount, Amount) {
        let Balance { free, locked } = self.ledger.balance(account, asset);
        (free, locked)
    }

    /// Returns when the order with this client order id closed, if the id is still reserved (docs/internals/rules.md §14).
    pub fn client_id_closed_at(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        text: &ClientOrderId,
    ) -> Option<Stamp> {
        let owner = Owner { account, instrument };
        let hash = self.orders.client_id_hash(owner, text);
        self.closed_client_ids.find(&ClientIdKey { owner, hash, text, is_list: false }, self.now)
    }

    /// All open orders, by id.
    pub fn open_orders(&self) -> Vec<OpenOrder> {
        let indexes = self.orders.indexes();
        let mut orders: Vec<_> = indexes.map(|index| OpenOrder::of(&self.orders, index)).collect();
        orders.sort_unstable_by_key(|order| order.order);
        orders
    }

    /// Returns the open order lists by id, as their acceptance events.
    pub fn open_order_lists(&self) -> Vec<OrderListAccepted> {
        self.lists.iter().map(OrderList::accepted).collect()
    }

    /// The order list that was accepted last; 0 before the first.
    pub fn last_order_list(&self) -> OrderListId {
        self.last_list
    }

    /// Buckets of an instrument's calculated reference price: opening time in milliseconds since 1970,
    /// count and sum of prices, both × 10^4 (docs/internals/rules.md §9).
    pub fn reference_buckets(
        &self,
        instrument: InstrumentId,
    ) -> impl Iterator<Item = (u64, u64, u128)> + '_ {
        let market = self.venue.market(instrument).into_iter();
        let buckets = market.flat_map(|market| &market.buckets.buckets);
        buckets.map(|bucket| (bucket.open, bucket.count, bucket.sum))
    }

    pub fn open_orders_count(&self) -> usize {
        self.orders.len()
    }

    pub fn order_book(&self, instrument: InstrumentId) -> Option<OrderBook<'_>> {
        self.venue.market(instrument).map(|market| OrderBook { market, orders: &self.orders })
    }
}
