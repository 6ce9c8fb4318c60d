//! The state of the mirrors that is built from the exchange's events.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use protocol::calendar::TradingCalendar;
use protocol::command::{DefineInstrument, OrderRequest, Origin};
use protocol::event::CommandBegan;
use protocol::futures::{PositionChanged, SettleFunding};
use protocol::instrument::{InstrumentDefinition, Symbol};
use protocol::mirror::{MirrorPolicy, UpdateMirror};
use protocol::rules::LEADER_SLOT;
use protocol::synthetic::PlayTrades;
use protocol::{
    AccountId, Event, InstrumentId, InstrumentStatus, MILLISECOND_NS, OrderId, Record,
    RejectReason, Sequence, Stamp,
};
use tracing::warn;

use crate::contract::SourceContract;
use crate::gauge::TopLevels;
use crate::local_orders::LocalOrders;
use crate::margins::Margins;
use crate::points::PointQueue;
use crate::position::PositionTracker;
use crate::source::SourceBook;
use crate::status::{MirrorStatus, lock};

/// One symbol.
#[derive(Default)]
pub(crate) struct Mirror {
    pub(crate) symbol: Symbol,
    pub(crate) instrument: InstrumentId,
    pub(crate) account: AccountId,
    pub(crate) depth: u32,
    pub(crate) policy: Option<MirrorPolicy>,
    pub(crate) definition: Option<Box<InstrumentDefinition>>,
    pub(crate) calendar: Option<Box<TradingCalendar>>,
    /// Its tick changes with that of its recording.
    pub(crate) follows_tick: bool,
    /// The venue does not trade the symbol, so the mirror is withdrawn.
    pub(crate) is_halted: bool,
    /// The admin API has made the symbol an ordinary one, so the engine takes no updates.
    pub(crate) is_suspended: bool,
    pub(crate) book: SourceBook,
    /// Set while the engine computes the book, in place of `book`.
    pub(crate) points: Option<PointQueue>,
    pub(crate) local_orders: LocalOrders,
    /// The recording has no data for this time, so the mirror is withdrawn.
    pub(crate) is_in_gap: bool,
    /// The source's id of its newest update.
    pub(crate) update_id: u64,
    /// Used only in a cluster.
    pub(crate) position: PositionTracker,
}

impl Mirror {
    /// The calendar, if the market opens and closes.
    pub(crate) fn sessions(&self) -> Option<&TradingCalendar> {
        self.calendar.as_deref().filter(|calendar| calendar.has_sessions())
    }

    /// The calendar, if the engine computes the book and holds its auctions.
    pub(crate) fn stock_calendar(&self) -> Option<&TradingCalendar> {
        self.sessions().filter(|_| self.points.is_some())
    }

    /// Its borrow fees and margin calls are due at midnight UTC.
    pub(crate) fn is_stock_without_sessions(&self) -> bool {
        self.sessions().is_none() && self.definition.as_ref().is_some_and(|own| own.is_stock())
    }

    /// Whether a stock needs no data from this time on, because its session has ended.
    pub(crate) fn is_closed_after(&self, time: Stamp) -> bool {
        self.stock_calendar()
            .is_some_and(|calendar| !calendar.is_trading_at(Stamp(time.0 + MILLISECOND_NS)))
    }

    /// Whether a trade at this time would end the opening auction.
    pub(crate) fn awaits_first_trade(&self, time: Stamp) -> bool {
        let status = self.definition.as_ref().map(|definition| definition.status);
        status == Some(InstrumentStatus::OpeningAuction)
            && self.stock_calendar().is_some_and(|calendar| calendar.is_trading_at(time))
    }
}

/// A source message that has been submitted and not yet applied to the local book.
pub(crate) struct InFlightUpdate {
    /// The number of its last command.
    pub(crate) number: u64,
    pub(crate) listing: usize,
    pub(crate) received: Instant,
    pub(crate) sent: Instant,
    /// `None` if the node's thread executes it, and sends a notification once it is published.
    pub(crate) published: Option<Instant>,
    /// `None` if it contains only trades.
    pub(crate) top: Option<TopLevels>,
}

/// The state that is built from the exchange's events.
pub(crate) struct ExchangeState {
    pub(crate) status: Arc<MirrorStatus>,
    /// The last join of the leader's slot, until it is handled. Our commands from before it are void.
    pub(crate) leader_join: Option<Origin>,
    /// Another node updates the mirrors.
    pub(crate) is_passive: bool,
    /// The kind of the current command.
    pub(crate) command_kind: u16,
    pub(crate) mirrors: Vec<Mirror>,
    pub(crate) listings: BTreeMap<InstrumentId, usize>,
    /// All contracts of the venue, mirrored or not.
    pub(crate) contracts: BTreeMap<InstrumentId, SourceContract>,
    /// The next change of phase of any mirror. It is outdated once the clock has reached it.
    pub(crate) next_phase: Stamp,
    pub(crate) margins: Margins,
    pub(crate) in_flight: VecDeque<InFlightUpdate>,
    pub(crate) completed: u64,
    /// The sequence of our last completed command.
    pub(crate) sequence: Sequence,
    /// Books that others have changed since they were compared.
    pub(crate) touched: BTreeSet<usize>,
    /// Books to send to the engine in full, because some of their orders were canceled or could not be placed.
    pub(crate) incomplete: BTreeSet<usize>,
    /// Books for which the engine has rejected an update, with the reason.
    pub(crate) rejected: BTreeMap<usize, &'static str>,
}

impl ExchangeState {
    fn now(&self) -> Stamp {
        Stamp(self.status.stamp.load(Ordering::Relaxed))
    }

    /// `is_own` is true if the event results from a mirror's command.
    pub(crate) fn handle_event(&mut self, event: &Event, is_own: bool) {
        self.follow_local_order(event);
        let listing = |instrument| self.listings.get(&instrument).copied();
        match event {
            Event::CommandBegan(began) => {
                self.compare_touched();
                self.command_kind = began.kind;
                self.status.stamp.store(began.stamp.0, Ordering::Release);
            }
            Event::BookChanged(change) => {
                let Some(listing) = listing(change.instrument) else { return };
                let mut gauge = lock(&self.status.gauges[listing]);
                gauge.book_changed(change);
                if self.is_passive && self.command_kind == UpdateMirror::KIND {
                    gauge.updated_elsewhere();
                }
                self.touched.extend((!is_own).then_some(listing));
            }
            Event::SyntheticBookSet(it) => {
                let Some(listing) = listing(it.instrument) else { return };
                lock(&self.status.gauges[listing]).set_local_update(it.update);
            }
            Event::MirrorWithdrawn(it) => {
                let Some(listing) = listing(it.instrument) else { return };
                lock(&self.status.gauges[listing]).withdrawn(it.reason, self.now());
            }
            Event::PositionChanged(it) => self.follow_position(it),
            Event::BalanceChanged(change) => self.margins.follow_balance(change),
            Event::InstrumentDefined(it) => {
                let is_it = |mirror: &Mirror| mirror.symbol == it.definition.symbol;
                let Some(listing) = self.mirrors.iter().position(is_it) else { return };
                self.mirrors[listing].instrument = it.instrument;
                self.mirrors[listing].definition = Some(Box::new(it.definition));
                self.listings.insert(it.instrument, listing);
                self.next_phase = Stamp(0);
            }
            Event::InstrumentStatusSet(it) => {
                let Some(listing) = listing(it.instrument) else { return };
                self.mirrors[listing].definition.iter_mut().for_each(|own| own.status = it.status);
                self.incomplete
                    .extend((!is_own && it.status == InstrumentStatus::Trading).then_some(listing));
            }
            Event::TradingCalendarSet(set) => self.set_calendar(set.instrument, set.calendar),
            Event::CalendarSet(set) => {
                self.set_calendar(set.instrument, TradingCalendar::weekly_in_utc(set.entries));
            }
            Event::GatewayAdmitted(it) if it.slot == LEADER_SLOT => {
                let origin =
                    Origin { node: it.node, slot: it.slot, incarnation: it.incarnation, number: 0 };
                (self.leader_join, self.is_passive) = (Some(origin), true);
            }
            _ if is_own => {}
            Event::ContractDefined(it) => {
                self.margins.wallets.insert(it.wallet);
                let contract = self.contracts.entry(it.instrument);
                contract.or_insert_with(|| SourceContract::new(it)).definition = it.contract;
            }
            Event::MirrorSet(it) => {
                let Some(listing) = listing(it.instrument) else { return };
                let mirror = &mut self.mirrors[listing];
                let is_new = mirror.policy.replace(it.policy).is_none() || mirror.is_suspended;
                mirror.is_suspended = it.account == AccountId::NONE;
                self.incomplete
                    .extend((is_new || mirror.depth != it.policy.depth).then_some(listing));
                (mirror.account, mirror.depth) = (it.account, it.policy.depth);
            }
            Event::OrderClosed(it) => {
                let is_mirrors = |listing: &usize| {
                    let mirror = &self.mirrors[*listing];
                    mirror.account == it.account && mirror.points.is_none()
                };
                self.incomplete.extend(listing(it.instrument).filter(is_mirrors));
            }
            Event::SourcePositionSet(set) => {
                let Some(listing) = listing(set.instrument) else { return };
                self.mirrors[listing].position.set_logged(set.position);
            }
            Event::ContractPricesSet(it) if self.is_passive => self
                .contracts
                .get_mut(&it.instrument)
                .into_iter()
                .for_each(|contract| contract.restore(it)),
            _ => {}
        }
    }

    fn set_calendar(&mut self, instrument: InstrumentId, calendar: TradingCalendar) {
        let Some(&listing) = self.listings.get(&instrument) else { return };
        self.mirrors[listing].calendar =
            (calendar != TradingCalendar::NONE).then(|| Box::new(calendar));
        self.next_phase = Stamp(0);
    }

    fn follow_position(&mut self, change: &PositionChanged) {
        let Some(&listing) = self.listings.get(&change.instrument) else { return };
        let key = (change.instrument, change.account, change.position_side);
        if change.position.quantity.is_zero() {
            self.margins.positions.remove(&key);
        } else if change.account != self.mirrors[listing].account {
            self.margins.positions.insert(key, change.position);
        }
    }

    fn follow_local_order(&mut self, event: &Event) {
        let instrument = match event {
            Event::OrderAccepted(it) => return self.add_local_order(it.order, it.request, false),
            Event::OrderAcceptedWithTerms(it) => {
                let price =
                    if it.pegged_price.is_zero() { it.request.price } else { it.pegged_price };
                return self.add_local_order(
                    it.order,
                    OrderRequest { price, ..it.request },
                    it.is_pending,
                );
            }
            Event::AlgoAccepted(it) => {
                let Some(&listing) = self.listings.get(&it.request.instrument) else { return };
                return self.mirrors[listing].local_orders.add_algo(it);
            }
            Event::AlgoChanged(it) => it.instrument,
            Event::OrderFilled(it) => it.instrument,
            Event::OrderClosed(it) => it.instrument,
            Event::OrderTriggered(it) => it.instrument,
            Event::TrailingStarted(it) => it.instrument,
            Event::OrderPegged(it) => it.instrument,
            Event::OrderReplaced(it) => it.instrument,
            Event::OrderDetailsChanged(changed) => changed.instrument,
            Event::OrderActivated(it) => it.instrument,
            _ => return,
        };
        if let Some(&listing) = self.listings.get(&instrument) {
            self.mirrors[listing].local_orders.apply(event);
        }
    }

    fn add_local_order(&mut self, order: OrderId, request: OrderRequest, is_pending: bool) {
        let mirror = self.listings.get(&request.instrument).map(|it| &mut self.mirrors[*it]);
        if let Some(mirror) = mirror.filter(|it| it.account != request.account) {
            mirror.local_orders.add(order, request, is_pending);
        }
    }

    pub(crate) fn handle_own_event(&mut self, event: &Event, command: &CommandBegan) {
        match event {
            // A command was lost between the nodes. A new join starts over.
            Event::CommandRefused(it) if it.reason == RejectReason::NumberGap => {
                self.is_passive = true
            }
            Event::CommandRefused(it) if command.kind == DefineInstrument::KIND => {
                warn!("a venue's new rules were not applied: {}", it.reason.as_str())
            }
            Event::CommandRefused(it)
                if [UpdateMirror::KIND, PlayTrades::KIND].contains(&command.kind) =>
            {
                let Some(pending) = self.in_flight.front_mut() else { return };
                pending.top = None;
                if !self.mirrors[pending.listing].is_suspended {
                    self.rejected.entry(pending.listing).or_insert(it.reason.as_str());
                }
            }
            // A contract without a mark has not begun, so nobody has a position. An earlier leader may have paid already.
            Event::CommandRefused(it)
                if command.kind == SettleFunding::KIND
                    && ![RejectReason::MarketClosed, RejectReason::NoChange]
                        .contains(&it.reason) =>
            {
                warn!("a mirror's funding was not paid: {}", it.reason.as_str());
            }
            Event::CommandAnswered(_) => {
                (self.completed, self.sequence) = (self.completed + 1, command.sequence);
                let completed =
                    self.in_flight.pop_front_if(|it| it.number == command.origin.number);
                let Some(InFlightUpdate { listing, received, sent, published, top, .. }) =
                    completed
                else {
                    return;
                };
                let mut gauge = lock(&self.status.gauges[listing]);
                gauge.arrived(received, published.unwrap_or_else(|| self.status.published(sent)));
                top.into_iter().for_each(|top| gauge.updated(top, command.stamp));
            }
            _ => {}
        }
    }

    pub(crate) fn compare_touched(&mut self) {
        while let Some(listing) = self.touched.pop_first() {
            lock(&self.status.gauges[listing]).compare(self.now());
        }
    }
}
