//! The queries that take long, or wait for something.
//!
//! **Invariants:** a response shows the moment of its place in the send queue. A query keeps that place only while it
//! works: one that waits lets later messages pass, and begins again when it may go on.

use std::sync::Arc;
use std::time::{Duration, Instant};

use gateway_core::error::ApiError;
use gateway_core::state::history_storage::read_checked;
use gateway_core::state::link::HistoryCallback;
use gateway_core::state::lists::{List, Sliced};
use gateway_core::state::long_queries::{LongWork, QueryGroup};
use gateway_core::state::{HistoryError, HistoryStore, ViewCore};
use gateway_core::wire::outbox::PendingResponse;
use marketdata::Interval;

use super::Query;
use super::cached_rows::CachedRows;
use super::state::State;
use crate::endpoint::Blocking;
use crate::history_query::Older;

/// How long a query waits for a mirror's candles, and how many may wait. Common clients give up after ten seconds.
const CANDLES_TIMEOUT: Duration = Duration::from_secs(8);
const CANDLE_QUERIES_MAX: usize = 1_024;
/// How long a query waits for rows that the history database does not have yet.
const HISTORY_TIMEOUT: Duration = Duration::from_secs(3);

impl Query {
    pub(super) fn enter(&mut self, state: State) {
        if matches!(state, State::AwaitsDatabase | State::AwaitsOthers) {
            self.waits_since.get_or_insert_with(Instant::now);
        }
        if state == State::AwaitsOthers {
            self.permit = None;
        }
        let Some(socket) = self.reply.on_socket() else { return };
        match state {
            State::Running => socket.reserve_place(),
            State::OnOtherThread => socket.pause_reading(false),
            State::AwaitsPermit | State::AwaitsPrices | State::Indexing => socket.release_place(),
            State::AwaitsDatabase | State::AwaitsOthers => {
                socket.release_place();
                socket.pause_reading(false);
            }
        }
    }

    pub(super) fn write_list(mut self, core: &mut ViewCore, list: List) {
        let is_long = list.length > core.shared.options.sizes().short_list_max;
        if is_long && !self.take_permit(core, LongWork::List) {
            return self.wait_for_permit(core, LongWork::List);
        }
        match read_checked(|| (list.copy)(&core.views)) {
            Ok(work) => self.run_in_slices(core, work, 0),
            Err(error) => self.finish(Err(error)),
        }
    }

    /// Works for one time slice, and goes on after the events and queries that have come meanwhile.
    ///
    /// How long generated candles and tickers take shows only while they are generated. So a query needs no permit for
    /// its first slices, and a short one never waits.
    pub(super) fn run_in_slices(mut self, core: &mut ViewCore, mut work: Sliced, slices: u32) {
        let sizes = core.shared.options.sizes();
        if slices >= sizes.short_slices_max && !self.take_permit(core, LongWork::Generation) {
            return self.wait_for_permit(core, LongWork::Generation);
        }
        if let Some(result) = read_checked(|| work(&core.views, sizes.query_slice)).transpose() {
            return self.finish_and_cache(core, result);
        }
        if let Some(query) = self.unless_ended(core.shared.long_queries.is_timed_out()) {
            let slices = slices.saturating_add(1);
            core.continue_later(Box::new(move |core| query.run_in_slices(core, work, slices)));
        }
    }

    /// Runs the query again after the events and queries that have come meanwhile.
    pub(super) fn continue_indexing(mut self) {
        self.enter(State::Indexing);
        self.begin_again_later();
    }

    /// Ends the query if its client has left, or if a stop waits no longer.
    fn unless_ended(self, is_timed_out: bool) -> Option<Query> {
        if self.reply.is_abandoned() {
            return None;
        }
        if is_timed_out {
            self.finish(Err(ApiError::timeout()));
            return None;
        }
        Some(self)
    }

    pub(super) fn respond_with_order_books(mut self, core: &mut ViewCore) {
        if core.views.order_books.is_some() {
            if !self.take_permit(core, LongWork::List) {
                return self.wait_for_permit(core, LongWork::List);
            }
            return core.with_order_books(Box::new(|core| self.respond(core)));
        }
        // They could not be rebuilt, which the handler says.
        if self.waits_since.is_some() {
            return self.respond(core);
        }
        self.enter(State::AwaitsOthers);
        core.with_order_books(Box::new(|_| self.begin_again_later()));
    }

    pub(super) fn build_on_other_thread(mut self, build: Blocking) {
        self.enter(State::OnOtherThread);
        let runtime = self.order_thread.runtime.clone();
        runtime.spawn_blocking(move || self.finish(read_checked(build).flatten()));
    }

    pub(super) fn read_history(mut self, core: &ViewCore, older: Older) {
        let Some(history) = &core.shared.history else {
            return self.finish(Err(ApiError::busy()));
        };
        if let Some(rows) = self.cached_rows.take() {
            return self.build_from_cache(older, rows);
        }
        self.enter(State::AwaitsDatabase);
        if !self.take_permit(core, LongWork::Database) {
            return self.wait_for_permit(core, LongWork::Database);
        }
        let timeout = self.history_time_left();
        let reader: HistoryCallback = Box::new(move |database| match database {
            Ok(database) if self.is_socket => self.read_into_cache(older, database),
            Ok(database) => self.finish(older(database)),
            Err(error) => self.finish(Err(error.into())),
        });
        history.read(timeout, reader);
    }

    /// If a message has passed the query meanwhile, its response must show a later moment.
    fn read_into_cache(mut self, older: Older, database: &mut dyn HistoryStore) {
        let mut rows = Box::<CachedRows>::default();
        let result = older(&mut rows.filling(database));
        let has_failed = result.as_ref().is_err_and(|error| error.status >= 500);
        if has_failed || self.reply.on_socket().is_some_and(PendingResponse::regain_place) {
            return self.finish(result);
        }
        self.cached_rows = Some(rows);
        self.begin_again_later();
    }

    fn build_from_cache(mut self, older: Older, mut rows: Box<CachedRows>) {
        self.enter(State::OnOtherThread);
        let runtime = self.order_thread.runtime.clone();
        runtime.spawn_blocking(move || {
            let result = older(&mut rows.reading());
            // The first read may have waited for a lock until the time was over.
            let may_retry = !self.has_missed_cache || !self.history_time_left().is_zero();
            if !may_retry || result != Err(HistoryError::Behind.into()) {
                return self.finish(result);
            }
            self.has_missed_cache = true;
            self.enter(State::AwaitsDatabase);
            self.begin_again_later();
        });
    }

    fn history_time_left(&self) -> Duration {
        let waited = self.waits_since.map_or(Duration::ZERO, |since| since.elapsed());
        HISTORY_TIMEOUT.saturating_sub(waited)
    }

    pub(super) fn wait_for_candles(mut self, core: &mut ViewCore) {
        let may_wait = self.waits_since.is_none_or(|since| since.elapsed() < CANDLES_TIMEOUT)
            && core.awaiting_candles.len() < CANDLE_QUERIES_MAX
            && !core.shared.is_draining();
        if !may_wait {
            return self.finish(Err(ApiError::missing_candles()));
        }
        self.enter(State::AwaitsOthers);
        core.awaiting_candles.push(Box::new(|_| self.begin_again_later()));
    }

    fn group(&self) -> QueryGroup {
        QueryGroup::Client {
            requester: self.requester,
            is_socket: self.is_socket,
            method: self.endpoint.method,
            interval: self.params.get("interval").and_then(Interval::parse),
            limit_bits: self
                .params
                .get("limit")
                .and_then(|text| text.parse::<u16>().ok()?.checked_ilog2()),
        }
    }

    /// Returns whether the query has a permit now.
    fn take_permit(&mut self, core: &ViewCore, work: LongWork) -> bool {
        if self.permit.is_none() {
            self.permit = core.shared.long_queries.try_permit(self.group(), work);
        }
        self.permit.is_some()
    }

    fn wait_for_permit(mut self, core: &ViewCore, work: LongWork) {
        self.enter(State::AwaitsPermit);
        let shared = Arc::clone(&core.shared);
        self.order_thread.runtime.clone().spawn(async move {
            match shared.long_queries.permit(self.group(), work).await {
                Ok(permit) => {
                    self.permit = Some(permit);
                    self.begin_again();
                }
                Err(error) => self.finish(Err(error)),
            }
        });
    }

    /// For a caller that holds the lock of the views, and so must not lock an order core.
    pub(super) fn begin_again_later(self) {
        self.order_thread.runtime.clone().spawn(async move { self.begin_again() });
    }

    fn begin_again(self) {
        let Some(gateway) = self.order_thread.gateway.upgrade() else { return };
        let is_timed_out = gateway.shared.long_queries.is_timed_out();
        let Some(mut query) = self.unless_ended(is_timed_out) else { return };
        let mut core = gateway.orders(query.order_thread.index);
        if core.catch_up().is_err() {
            return query.finish(Err(ApiError::shutting_down()));
        }
        query.now = core.state.now();
        query.enqueue_if_permitted(&core);
    }
}
