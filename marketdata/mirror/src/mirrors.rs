//! The producer of all mirrors: it submits market updates as commands, and passes events to the gauges.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bus::Slot;
use feed::update::{Change, Listing, MarketUpdate};
use marketdata::mirror::NextSession;
use protocol::calendar::TradingCalendar;
use protocol::command::{DefineInstrument, Tick};
use protocol::mirror::{
    SetSourcePosition, SourceMessage, UpdateMirror, UpdateScope, WithdrawMirror, WithdrawalReason,
};
use protocol::rules::LEADER_SLOT;
use protocol::synthetic::{BookShape, PlayTrades, SkipTradeIds};
use protocol::{Command, DAY_NS, Envelope, Event, Origin, Price, Record, Sequence, Stamp};
use tracing::warn;

use crate::contract::{Fallback, SourceContract};
use crate::exchange::{ExchangeState, InFlightUpdate, Mirror};
use crate::gauge::TopLevels;
use crate::joint_steps::{Step, slice_ends};
use crate::margins::{Margins, Move};
use crate::points::{PointQueue, begins_points};
use crate::rounds::Rounds;
use crate::source::SourceBook;
use crate::status::{MirrorStatus, lock};
use crate::venue_rules::VenueRules;

/// The longest sleep while waiting for the node, and while idle.
const WAIT: Duration = Duration::from_millis(1);
pub(crate) const IDLE: Duration = Duration::from_millis(20);
/// The commands per batch at full speed: few enough for the sender to execute them inline.
const BATCH_COMMANDS: u64 = 32;

/// The reason for the withdrawal in a gap.
pub const NO_DATA: &str = "the recording has no data for this time";

/// Returns an error if there is no point in waiting for the node any longer.
type MayWait = Box<dyn Fn() -> Result<()> + Send>;

/// How a fast replay sends an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Timing {
    /// Before the clock reaches it, with other trades, because no local order depends on it.
    Ahead,
    /// The same, but the current command is full.
    NextCommand,
    /// When the clock reaches it.
    OnTime,
    /// The same, and it may change local orders.
    ReachesOrders,
}

/// Whether an update replaces the book or removes it.
fn starts_over(update: &MarketUpdate) -> bool {
    matches!(update.changes.first(), Some(Change::Snapshot | Change::Lost { .. }))
}

fn new_tick(update: &MarketUpdate) -> Option<Price> {
    if let Some(&Change::Tick { tick }) = update.changes.last() { Some(tick) } else { None }
}

/// The earliest time from `now` on after which a calendar accepts orders until `until`.
fn accepts_orders_from(calendar: &TradingCalendar, now: Stamp, until: Stamp) -> Option<Stamp> {
    let mut from = calendar.status_at(now)?.accepts_orders().then_some(now);
    let mut time = now;
    while let Some(change) =
        calendar.next_change(time, |_| true).filter(|change| change.at <= until)
    {
        time = change.at;
        from = if change.status.accepts_orders() { from.or(Some(time)) } else { None };
    }
    from
}

fn fallback(mirror: &Mirror) -> Fallback {
    let price = match &mirror.points {
        Some(points) => points.last_price().map(Fallback::LastPrice),
        None => mirror.book.middle().map(Fallback::Middle),
    };
    price.unwrap_or(Fallback::None)
}

pub struct Mirrors {
    slot: Slot,
    may_wait: MayWait,
    /// The number of commands sent, including ticks.
    sent: u64,
    is_interrupted: bool,
    has_ended: bool,
    /// Whether several updates are executed together, because nobody waits for a single one.
    pub(crate) is_batching: bool,
    /// The value of `sent` at the last delivery.
    delivered: u64,
    /// The settings of synthetic books. Without a depth, each source decides it.
    shape: BookShape,
    /// The listings with trades that [`Mirrors::queue_ahead`] has queued.
    ahead: Vec<usize>,
    exchange: ExchangeState,
}

impl Mirrors {
    /// `slot` must have joined. `before` are events that define the venue and its books up to the position
    /// where the slot's reader starts.
    pub fn new(
        slot: Slot,
        status: Arc<MirrorStatus>,
        before: &[Event],
        may_wait: MayWait,
    ) -> Result<Mirrors> {
        status.begin();
        let symbols = status.gauges.iter().map(|gauge| lock(gauge).symbol());
        let mut exchange = ExchangeState {
            mirrors: symbols.map(|symbol| Mirror { symbol, ..Mirror::default() }).collect(),
            status,
            leader_join: None,
            is_passive: slot.origin().slot == LEADER_SLOT,
            command_kind: 0,
            listings: BTreeMap::new(),
            contracts: BTreeMap::new(),
            next_phase: Stamp(0),
            margins: Margins::default(),
            in_flight: VecDeque::new(),
            completed: 0,
            sequence: Sequence::NONE,
            touched: BTreeSet::new(),
            incomplete: BTreeSet::new(),
            rejected: BTreeMap::new(),
        };
        for event in before {
            exchange.handle_event(event, false);
            if let Event::ContractPricesSet(it) = event
                && let Some(contract) = exchange.contracts.get_mut(&it.instrument)
            {
                contract.restore(it);
            }
        }
        let mut mirrors = Mirrors {
            slot,
            may_wait,
            sent: 0,
            is_interrupted: false,
            has_ended: false,
            is_batching: false,
            delivered: 0,
            shape: BookShape::default(),
            ahead: Vec::new(),
            exchange,
        };
        mirrors.poll()?;
        mirrors.exchange.incomplete.clear();
        mirrors.follow_venue_rules()?;
        Ok(mirrors)
    }

    pub(crate) fn status(&self) -> &Arc<MirrorStatus> {
        &self.exchange.status
    }

    pub(crate) fn sent(&self) -> u64 {
        self.sent
    }

    /// Sets the spread, slippage and depth of synthetic books.
    pub fn set_shape(&mut self, shape: BookShape) {
        self.shape = shape;
    }

    /// Lets the instruments of those listings change their tick that have a history of ticks.
    pub fn follow_ticks_of(&mut self, listings: &[Listing]) {
        for (mirror, listing) in self.exchange.mirrors.iter_mut().zip(listings) {
            mirror.follows_tick = !listing.ticks.is_empty();
        }
    }

    fn set_tick(&mut self, listing: usize, tick: Price) -> Result<()> {
        // A definition includes the status, which a command in flight may be about to change.
        self.drain()?;
        let mirror = self.exchange.mirrors.get(listing).filter(|mirror| mirror.follows_tick);
        match mirror.and_then(|mirror| mirror.definition.as_deref()) {
            Some(current) if current.filters.price.tick != tick => {
                let definition = current.with_tick(tick);
                self.send(DefineInstrument { envelope: Envelope::INTERNAL, definition }.into())
            }
            _ => Ok(()),
        }
    }

    /// Leaves out this many trade ids of a listing, for the trades before the start.
    pub fn skip_trade_ids(&mut self, listing: usize, count: u64) -> Result<()> {
        let mirror = self.exchange.mirrors.get(listing).context("an unknown listing")?;
        let (envelope, instrument) = (Envelope::INTERNAL, mirror.instrument);
        self.send(SkipTradeIds { envelope, instrument, count }.into())
    }

    /// An update is delivered at once unless updates are batched. A withdrawal may wait for [`Mirrors::wake`].
    ///
    /// `next` is the update that the caller passes next, if it has it already. The trades of one time, and the
    /// book after them, are sent together: no order can come between them at the source either.
    pub(crate) fn follow(
        &mut self,
        update: &MarketUpdate,
        next: Option<&MarketUpdate>,
        received: Instant,
    ) -> Result<()> {
        if let Some(tick) = new_tick(update) {
            self.set_tick(update.listing, tick)?;
        }
        let (is_exact, is_interrupted) = (self.reaches_orders(update), self.is_interrupted());
        let mirrors = &mut self.exchange.mirrors;
        let mirror = mirrors.get_mut(update.listing).context("an update of an unknown listing")?;
        if let Some(contract) = self.exchange.contracts.get_mut(&mirror.instrument) {
            update.changes.iter().for_each(|change| contract.apply(change, update.time));
            if is_interrupted || mirror.is_suspended {
                contract.skip_marks();
            }
        }
        // A stock keeps its last price overnight, for its auctions.
        if update.is_of_contract() || (update.is_gap() && mirror.is_closed_after(update.time)) {
            return Ok(());
        }
        if !update.changes.is_empty() && std::mem::replace(&mut mirror.is_in_gap, update.is_gap()) {
            mirror.book.resend_snapshot();
            mirror.points.iter_mut().for_each(PointQueue::clear);
        }
        if starts_over(update) {
            (mirror.points, mirror.book) =
                (begins_points(update).then(PointQueue::new), SourceBook::default());
        }
        match &mut mirror.points {
            Some(points) => points.add(update, true),
            None => update.changes.iter().for_each(|change| mirror.book.apply(change)),
        }
        if update.update_id != 0 {
            mirror.update_id = update.update_id;
            mirror.book.touch();
        }
        let continues = |it: &MarketUpdate| {
            (it.listing, it.time) == (update.listing, update.time)
                && !starts_over(it)
                && !it.is_of_contract()
        };
        match update.changes.first() {
            Some(Change::Lost { reason }) if !is_interrupted && !mirror.is_halted => {
                self.withdraw(update.listing, reason, false)
            }
            Some(Change::Gap) if !is_interrupted => {
                let is_stock = mirror.stock_calendar().is_some();
                self.withdraw(update.listing, NO_DATA, is_stock)
            }
            // A replay that begins in a gap must not open the market for a moment.
            _ if starts_over(update)
                && mirror.stock_calendar().is_none()
                && next.is_some_and(|it| continues(it) && it.is_gap()) =>
            {
                Ok(())
            }
            _ if next.is_some_and(continues) && mirror.book.has_unsent_trade() => Ok(()),
            _ if mirror.points.is_some() => self.send_points(update.listing, received, is_exact),
            _ => self.send_update(update.listing, received),
        }
    }

    fn is_in_cluster(&self) -> bool {
        self.slot.origin().slot == LEADER_SLOT
    }

    /// Records an update of a live source. Returns `false` for a trade that an earlier leader may have sent.
    pub(crate) fn read(&mut self, update: &MarketUpdate, message: SourceMessage) -> bool {
        let mirror = self.exchange.mirrors.get_mut(update.listing);
        mirror.is_none_or(|mirror| mirror.position.read(update, message))
    }

    /// The number of sources of which this node has no book.
    pub(crate) fn missing_sources(&self) -> usize {
        self.exchange.mirrors.iter().filter(|mirror| !mirror.book.is_trusted()).count()
    }

    /// Sends the marks and funding payments that are due. Call it after the updates of the time `now`.
    pub(crate) fn pass_time(&mut self, now: Stamp) -> Result<()> {
        if self.exchange.contracts.is_empty() || self.has_ended {
            return Ok(());
        }
        let (mut commands, sent) = (Vec::new(), self.sent);
        for listing in 0..self.exchange.mirrors.len() {
            let mirror = &self.exchange.mirrors[listing];
            let Some(contract) = self.exchange.contracts.get_mut(&mirror.instrument) else {
                continue;
            };
            if mirror.is_suspended {
                // Its marks and payments are left out, so that none is overdue when it resumes.
                contract.pass_time(now, fallback(mirror), &mut Vec::new());
                continue;
            }
            if contract.has_lost_mark(now) && self.exchange.status.clock().is_none() {
                warn!(
                    "{}: no mark price arrives, so the middle of the book is used",
                    mirror.symbol
                );
            }
            contract.pass_time(now, fallback(mirror), &mut commands);
            commands.drain(..).try_for_each(|command| self.send(command))?;
        }
        if self.sent > sent && !self.is_batching {
            self.deliver();
        }
        Ok(())
    }

    /// The next time at which [`Mirrors::pass_time`] has work, if no update comes first.
    pub(crate) fn next_due(&self) -> Stamp {
        self.earliest(|contract, mirror| contract.next_due(fallback(mirror)))
    }

    /// The first change after `now` in the calendar of any mirror, or the end of a stock's UTC day if it has no sessions.
    pub(crate) fn next_phase(&mut self, now: Stamp) -> Stamp {
        if self.exchange.next_phase <= now {
            let calendars =
                self.exchange.mirrors.iter().filter_map(|mirror| mirror.calendar.as_ref());
            let changes = calendars.filter_map(|calendar| calendar.next_change(now, |_| true));
            let has_utc_days = self.exchange.mirrors.iter().any(Mirror::is_stock_without_sessions);
            let midnight = has_utc_days.then(|| Stamp((now.0 / DAY_NS + 1) * DAY_NS));
            self.exchange.next_phase =
                changes.map(|change| change.at).chain(midnight).min().unwrap_or(Stamp::NEVER);
        }
        self.exchange.next_phase
    }

    /// When orders can be placed for the next update, if all mirrors are stocks.
    pub(crate) fn next_session(&self, now: Stamp, rounds: &Rounds) -> Option<NextSession> {
        let mirrors = &self.exchange.mirrors;
        let next = rounds.next_data()?;
        if !mirrors.iter().all(|mirror| mirror.sessions().is_some()) {
            return None;
        }
        let mirror = mirrors.get(next.listing)?;
        let calendar = mirror.sessions()?;
        let mut orders_from = accepts_orders_from(calendar, now, next.time);
        orders_from.take_if(|_| next.changes.is_empty());
        // A gap stops the market until its next update, or until the next opening auction.
        let has_gap = mirror.is_in_gap || rounds.peek().is_some_and(MarketUpdate::is_gap);
        if has_gap && orders_from == Some(now) {
            orders_from = Some(next.time);
        }
        Some(NextSession { utc_offset_minutes: calendar.offset_minutes_at(next.time), orders_from })
    }

    pub(crate) fn next_funding(&self) -> Stamp {
        self.earliest(|contract, _| contract.next_funding())
    }

    fn earliest(&self, time: fn(&SourceContract, &Mirror) -> Stamp) -> Stamp {
        let ExchangeState { mirrors, contracts, .. } = &self.exchange;
        if contracts.is_empty() || self.has_ended {
            return Stamp::NEVER;
        }
        let times = mirrors.iter().filter_map(|it| Some(time(contracts.get(&it.instrument)?, it)));
        times.min().unwrap_or(Stamp::NEVER)
    }

    /// Whether a local account has a position on a mirrored contract.
    pub(crate) fn has_positions(&self) -> bool {
        !self.exchange.margins.positions.is_empty()
    }

    /// Whether these updates of one time can liquidate positions on several contracts that share their margin.
    pub(crate) fn may_liquidate_jointly(&self, updates: &[MarketUpdate]) -> bool {
        let ExchangeState { mirrors, contracts, margins, .. } = &self.exchange;
        if contracts.len() < 2 || self.is_interrupted() {
            return false;
        }
        let mut ranges = BTreeMap::new();
        for update in updates {
            let Some(points) = mirrors.get(update.listing).and_then(|own| own.points.as_ref())
            else {
                continue;
            };
            let (low, high) = points.range(update);
            let range = ranges.entry(update.listing).or_insert((low, high));
            *range = (low.min(range.0), high.max(range.1));
        }
        let moves = mirrors.iter().enumerate().filter_map(|(listing, mirror)| {
            let contract = contracts.get(&mirror.instrument)?;
            let price = contract.sent_mark().or_else(|| mirror.points.as_ref()?.last_price())?;
            let (low, high) = ranges.get(&listing).copied().unwrap_or((price, price));
            let range = (low.min(price), high.max(price));
            Some(Move {
                instrument: mirror.instrument,
                definition: &contract.definition,
                wallet: contract.wallet,
                insurance: contract.insurance,
                range,
                orders: mirror.local_orders.inside(range),
            })
        });
        margins.may_be_liquidated(moves)
    }

    /// Plays the steps that different listings make inside their candles at this time.
    pub(crate) fn follow_jointly(&mut self, updates: &[MarketUpdate], time: Stamp) -> Result<()> {
        let mut steps = Vec::from_iter(updates.iter().map(|update| {
            let definition = self.exchange.mirrors[update.listing].definition.as_deref();
            Step::new(update, definition.map_or(Price(1), |own| own.filters.price.tick))
        }));
        for end in slice_ends(&steps).into_iter().filter(|_| !updates.is_empty()) {
            for slice in steps.iter_mut().filter_map(|step| step.take_until(end)) {
                self.follow(&slice, None, Instant::now())?;
            }
            self.tick(time)?;
        }
        Ok(())
    }

    pub(crate) fn is_contract(&self, listing: usize) -> bool {
        let mirror = self.exchange.mirrors.get(listing);
        mirror.is_some_and(|mirror| self.exchange.contracts.contains_key(&mirror.instrument))
    }

    /// Whether a local account may have positions on several contracts.
    pub(crate) fn has_several_positions(&self) -> bool {
        self.exchange.margins.positions.len() > 1
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.is_interrupted || self.exchange.is_passive
    }

    /// Whether the prices or marks of an update of a synthetic book may make a local order act.
    fn reaches_orders(&self, update: &MarketUpdate) -> bool {
        let Some(mirror) = self.exchange.mirrors.get(update.listing) else { return false };
        let Some((low, high)) = mirror.points.as_ref().map(|it| it.range(update)) else {
            return false;
        };
        let contract = self.exchange.contracts.get(&mirror.instrument);
        let mark = contract.and_then(SourceContract::sent_mark).unwrap_or(low);
        !mirror.local_orders.are_outside((low.min(mark), high.max(mark)))
    }

    /// Whether every book is computed by the engine.
    pub(crate) fn are_all_synthetic(&self) -> bool {
        self.exchange
            .mirrors
            .iter()
            .all(|mirror| mirror.points.is_some() || !mirror.book.is_trusted())
    }

    /// Decides how a fast replay sends an update.
    pub(crate) fn timing(&self, update: &MarketUpdate) -> Timing {
        let mirror = self.exchange.mirrors.get(update.listing);
        let Some(points) = mirror.and_then(|it| it.points.as_ref()) else { return Timing::OnTime };
        let has_marks =
            || update.changes.iter().rev().take(2).any(|it| matches!(it, Change::Mark { .. }));
        let is_at_gap = update.is_gap() || mirror.is_some_and(|it| it.is_in_gap);
        match () {
            () if self.is_interrupted() || starts_over(update) => Timing::OnTime,
            () if self.reaches_orders(update) => Timing::ReachesOrders,
            () if mirror.is_some_and(|own| own.awaits_first_trade(update.time)) => {
                Timing::ReachesOrders
            }
            () if new_tick(update).is_some() => Timing::OnTime,
            () if is_at_gap || update.is_of_contract() || has_marks() => Timing::OnTime,
            () if points.has_room_for(update) => Timing::Ahead,
            () => Timing::NextCommand,
        }
    }

    /// Queues an update whose timing is [`Timing::Ahead`].
    pub(crate) fn queue_ahead(&mut self, update: &MarketUpdate) {
        if let Some(points) = &mut self.exchange.mirrors[update.listing].points {
            self.ahead.extend(points.is_empty().then_some(update.listing));
            points.add(update, false);
        }
    }

    pub(crate) fn send_ahead(&mut self) -> Result<()> {
        let (listings, now) = (std::mem::take(&mut self.ahead), Instant::now());
        listings.into_iter().try_for_each(|listing| self.send_update(listing, now))
    }

    /// With `is_exact`, every point of a contract is sent with its mark.
    fn send_points(&mut self, listing: usize, received: Instant, is_exact: bool) -> Result<()> {
        let Mirror {
            instrument, points: Some(ref mut points), is_in_gap: false, is_suspended, ..
        } = self.exchange.mirrors[listing]
        else {
            return Ok(());
        };
        if self.is_interrupted || is_suspended {
            points.skip_to_last();
            return Ok(());
        }
        if points.is_empty() {
            return Ok(());
        }
        let depth = if self.shape.depth.is_zero() { points.depth } else { self.shape.depth };
        let (shape, (points, marks)) = (BookShape { depth, ..self.shape }, points.take(is_exact));
        // A mark directly precedes the command that begins with its point.
        let mut from = 0;
        for (at, mark) in marks {
            let Some(contract) = self.exchange.contracts.get_mut(&instrument) else { break };
            let path = contract.path(mark, points[at].stamp);
            PlayTrades::parts(instrument, shape, &points[from..at])
                .try_for_each(|it| self.send(PlayTrades { is_last: false, ..it }.into()))?;
            self.send(path)?;
            from = at;
        }
        PlayTrades::parts(instrument, shape, &points[from..])
            .try_for_each(|it| self.send(it.into()))?;
        self.track(listing, received, true);
        Ok(())
    }

    fn send_update(&mut self, listing: usize, received: Instant) -> Result<()> {
        if self.exchange.mirrors[listing].points.is_some() {
            return self.send_points(listing, received, false);
        }
        let is_interrupted = self.is_interrupted() || self.exchange.mirrors[listing].is_suspended;
        let logs_position = self.is_in_cluster();
        let mirror = &mut self.exchange.mirrors[listing];
        let Mirror { instrument, depth, ref mut book, is_in_gap, is_halted, policy, .. } = *mirror;
        let is_behind = logs_position && mirror.position.is_book_behind();
        if is_interrupted || is_in_gap || is_halted || is_behind || policy.is_none() {
            book.resend_snapshot();
            return Ok(());
        }
        let Some((scope, changes)) = book.take_update(depth) else { return Ok(()) };
        if logs_position && let Some(position) = mirror.position.take_position() {
            self.send(
                SetSourcePosition { envelope: Envelope::INTERNAL, instrument, position }.into(),
            )?;
        }
        UpdateMirror::parts(instrument, scope, &changes).try_for_each(|it| self.send(it.into()))?;
        self.track(listing, received, scope != UpdateScope::Trades);
        Ok(())
    }

    /// Delivers the commands of an update if that is due, and remembers it until it is in the book.
    fn track(&mut self, listing: usize, received: Instant, changes_book: bool) {
        let (number, sent) = (self.slot.sent(), Instant::now());
        // Deliver first, so that the book does not wait for work that only the gauge needs.
        let is_due = !self.is_batching || self.sent - self.delivered >= BATCH_COMMANDS;
        let published = (is_due && self.deliver()).then(|| self.exchange.status.published(sent));
        let Mirror { ref book, depth, update_id, .. } = self.exchange.mirrors[listing];
        let top = changes_book.then(|| TopLevels::of(book, depth, update_id));
        self.exchange.in_flight.push_back(InFlightUpdate {
            number,
            listing,
            received,
            sent,
            published,
            top,
        });
    }

    /// Withdraws all mirrors, and stops forwarding source updates to the engine.
    pub(crate) fn interrupt(&mut self, reason: &str) -> Result<()> {
        if std::mem::replace(&mut self.is_interrupted, true) {
            return Ok(());
        }
        (0..self.exchange.mirrors.len())
            .try_for_each(|listing| self.withdraw(listing, reason, false))
    }

    /// Ends an interruption. The next [`Mirrors::repair`] restores the books.
    pub(crate) fn resume(&mut self) {
        if std::mem::take(&mut self.is_interrupted) {
            self.exchange.incomplete.extend(0..self.exchange.mirrors.len());
        }
    }

    /// Withdraws all mirrors permanently.
    pub(crate) fn end(&mut self, reason: &str, keeps_orders: bool) -> Result<()> {
        self.has_ended = true;
        self.exchange
            .mirrors
            .iter_mut()
            .for_each(|it| (it.book, it.points) = (SourceBook::default(), None));
        (0..self.exchange.mirrors.len()).try_for_each(|it| self.withdraw(it, reason, keeps_orders))
    }

    fn withdraw(&mut self, listing: usize, reason: &str, keeps_orders: bool) -> Result<()> {
        let end = reason.floor_char_boundary(WithdrawalReason::EMPTY.padded().len());
        let reason = WithdrawalReason::new(&reason[..end])?;
        let (envelope, symbol) = (Envelope::INTERNAL, self.exchange.mirrors[listing].symbol);
        self.send(WithdrawMirror { envelope, symbol, reason, keeps_orders }.into())
    }

    /// Withdraws the books with a rejected update, and resends the incomplete ones.
    pub(crate) fn repair(&mut self) -> Result<()> {
        while let Some((listing, reason)) = self.exchange.rejected.pop_first() {
            self.exchange.mirrors[listing].book = SourceBook::default();
            self.withdraw(listing, reason, false)?;
        }
        while let Some(listing) = self.exchange.incomplete.pop_first() {
            let mirror = &mut self.exchange.mirrors[listing];
            match &mut mirror.points {
                Some(points) => points.skip_to_last(),
                None => mirror.book.resend_snapshot(),
            }
            self.send_update(listing, Instant::now())?;
        }
        Ok(())
    }

    /// In a cluster, takes the mirrors over once this node leads and holds the leader's slot. Returns whether it
    /// leads without that slot, which [`Mirrors::request_leader_slot`] then requests.
    pub(crate) fn follow_leader(&mut self, leads: bool) -> bool {
        let exchange = &mut self.exchange;
        let join = exchange.leader_join.take().filter(|it| it.node == self.slot.origin().node);
        exchange.is_passive |= !leads;
        if let Some(join) = join.filter(|_| leads) {
            self.slot.adopt(join.incarnation);
            (exchange.is_passive, exchange.completed) = (false, self.sent);
            exchange.in_flight.clear();
            exchange.incomplete.extend(0..exchange.mirrors.len());
            exchange.mirrors.iter_mut().for_each(|it| it.is_halted = false);
        }
        leads && exchange.is_passive
    }

    pub(crate) fn request_leader_slot(&mut self) {
        self.slot.request_join(&[], 0);
    }

    /// Applies the venues' changes of rules and status.
    pub(crate) fn follow_venue_rules(&mut self) -> Result<()> {
        let status = Arc::clone(self.status());
        // A definition includes the status, which a command in flight may be about to change.
        let is_settled = self.exchange.completed == self.sent && !self.is_interrupted();
        for (listing, rules) in lock(&status.venue_rules).iter_mut().enumerate() {
            let mirror = &mut self.exchange.mirrors[listing];
            let was_halted = std::mem::replace(&mut mirror.is_halted, rules.halt.is_some());
            match rules.halt {
                Some(halt) if !was_halted => {
                    self.withdraw(listing, &format!("the venue's status is {halt}"), false)?;
                    continue;
                }
                None if was_halted => _ = self.exchange.incomplete.insert(listing),
                _ => {}
            }
            let Some((local, policy)) = mirror.definition.as_deref().zip(mirror.policy) else {
                continue;
            };
            // A definition cannot change the status of an instrument with a calendar.
            let halt = rules.halt.filter(|_| mirror.calendar.is_none());
            let definition =
                VenueRules { halt, ..*rules }.applied_to(local, policy.withdrawn_status);
            if definition == *local {
                rules.definition = None;
            } else if is_settled {
                rules.definition = None;
                self.send(DefineInstrument { envelope: Envelope::INTERNAL, definition }.into())?;
            }
        }
        Ok(())
    }

    /// Advances the log time of a recorded market to `time`.
    pub(crate) fn tick(&mut self, time: Stamp) -> Result<()> {
        let origin = Origin { number: 0, ..self.slot.origin() };
        let tick = Tick { envelope: Envelope { origin, deadline: time, ..Envelope::INTERNAL } };
        self.send(tick.into())
    }

    pub(crate) fn send(&mut self, command: Command) -> Result<()> {
        if self.exchange.is_passive {
            return Ok(());
        }
        self.status().set_awaiting(true);
        loop {
            let put = match command.is_numbered() {
                true => self.slot.add(&mut command.clone(), Stamp::NEVER),
                false => self.slot.put(&command),
            };
            if put.is_ok() {
                self.sent += 1;
                return Ok(());
            }
            self.wait()?;
        }
    }

    /// Returns true if the commands were executed on this thread.
    fn deliver(&mut self) -> bool {
        self.delivered = self.sent;
        self.slot.deliver()
    }

    pub(crate) fn wake(&mut self) {
        self.slot.wake();
    }

    /// Waits until all sent commands are executed and the gateway has seen them.
    pub(crate) fn drain(&mut self) -> Result<()> {
        if self.is_batching && self.sent > self.delivered {
            match Arc::clone(self.status()).inline_reader.get() {
                Some(read_after) => read_after(&mut || _ = self.deliver()),
                None => _ = self.deliver(),
            }
        }
        while !self.poll()? {
            self.wait()?;
        }
        Ok(())
    }

    fn wait(&mut self) -> Result<()> {
        ensure!(!self.status().is_stopped(), "the exchange stops");
        (self.may_wait)()?;
        self.wake();
        thread::park_timeout(WAIT);
        Ok(())
    }

    /// Reads the published events. Returns true if nothing is in flight.
    pub(crate) fn poll(&mut self) -> Result<bool> {
        let (origin, exchange) = (self.slot.origin(), &mut self.exchange);
        self.slot.poll(|seen| {
            let is_own = Slot::is_own(&origin, &seen) && !exchange.is_passive;
            exchange.handle_event(seen.event, is_own && seen.command.kind != Tick::KIND);
            if is_own {
                exchange.handle_own_event(seen.event, seen.command);
            }
            Ok(())
        })?;
        exchange.compare_touched();
        let is_done =
            exchange.completed == self.sent && exchange.status.served() >= exchange.sequence;
        exchange.status.set_awaiting(!is_done && !exchange.is_passive);
        Ok(is_done)
    }
}
