//! A request of a standard session whose command is in flight. A rejection shows the state of its order, so the view
//! thread makes it.

use std::sync::Arc;

use binance_spot::session_request::{CommandErrors, Responder};
use fix::{Message, msg_type};
use fix_sessions::{Rejection, RequestIds};
use gateway_core::error::ApiError;
use gateway_core::latency::RequestTiming;
use gateway_core::state::{ExecutedCommand, Failure, OrderState, Views};
use gateway_core::wire::outbox::{Close, PendingResponse};
use parking_lot::Mutex;
use protocol::{Event, OrderId, RejectReason, Sequence, Stamp};

use super::connections::Connections;
use super::shared::{Shared, State};

/// What the pending requests of one connection refer to.
pub(super) struct Requester {
    pub(super) shared: Arc<Shared>,
    pub(super) connections: Arc<Mutex<Connections>>,
}

pub(super) struct PendingOrder {
    requester: Arc<Requester>,
    /// A rejection repeats some of its fields.
    request: Box<[u8]>,
    is_mass_cancel: bool,
    /// Its entry in [`State::recent`].
    id_hash: u64,
    response: PendingResponse,
}

pub(super) fn rejection(error: &ApiError) -> Rejection {
    Rejection { code: error.code, text: error.message.to_string(), reason: None }
}

impl Responder for PendingOrder {
    fn executed(self, executed: ExecutedCommand<'_>, errors: &CommandErrors, state: &OrderState) {
        if errors.first().is_none() && !self.is_mass_cancel {
            return self.succeeded(&executed, state);
        }
        let ExecutedCommand { events, command, position, measured, .. } = executed;
        let reason = events.iter().find_map(|event| match event {
            Event::CommandRefused(refused) => Some(refused.reason),
            _ => None,
        });
        let result = match errors.first() {
            None => {
                Ok(events.iter().filter(|event| matches!(event, Event::OrderClosed(_))).count())
            }
            Some(error) => Err(Rejection { reason, ..rejection(error) }),
        };
        let now = command.stamp;
        state
            .view_queue
            .push(position, Box::new(move |core| self.respond(result, now, measured, &core.views)));
    }

    fn failed(self, _: Failure) {
        self.requester.shared.lock().recent.remove(self.id_hash);
        self.requester.shared.close(Close::CutOff);
    }
}

impl PendingOrder {
    #[inline]
    pub(super) fn new(
        requester: &Arc<Requester>,
        request: &Message<'_>,
        id_hash: u64,
    ) -> PendingOrder {
        PendingOrder {
            requester: Arc::clone(requester),
            request: request.bytes().into(),
            is_mass_cancel: request.msg_type() == msg_type::ORDER_MASS_CANCEL_REQUEST,
            id_hash,
            response: PendingResponse::of(requester.shared.outbox()),
        }
    }

    #[inline]
    fn succeeded(self, executed: &ExecutedCommand<'_>, order_state: &OrderState) {
        let ExecutedCommand { events, command, position, measured, .. } = *executed;
        let OrderState { accounts, view_queue, .. } = order_state;
        let shared = &self.requester.shared;
        let mut state = shared.lock();
        state.open_orders.add(self.id_hash, || named_order(events), accounts);
        // The views have all of a command once they have begun the next one.
        let is_in_views = |command: Sequence| view_queue.lag(command.next()) == 0;
        state.recent.succeed(self.id_hash, command.sequence, is_in_views);
        if let Some(session) = state.connection.session() {
            session.end_request(None);
        }
        resume_task(shared, &mut state);
        // This has the reports written now, ends the request's timing, and lets the connection read on.
        let response = self.response;
        let end = move || response.respond_framed(measured, |_| {});
        if state.has_sent_all() {
            end();
        } else {
            view_queue.push(position, Box::new(|_| end()));
        }
    }

    /// Responds with a rejection, or with the number of orders that a mass cancel has closed.
    fn respond(
        self,
        result: Result<usize, Rejection>,
        now: Stamp,
        measured: Option<RequestTiming>,
        views: &Views,
    ) {
        let Requester { shared, connections } = &*self.requester;
        let ids = RequestIds::of(&Message::parse(&self.request));
        let connections = connections.lock();
        let mut state = shared.lock();
        state.recent.remove(self.id_hash);
        match result {
            Ok(closed) => {
                state.connection.handle_result(&ids, Ok(closed), None, now);
                self.response.respond_framed(measured, |_| {});
            }
            Err(mut rejection) => {
                let account = state.connection.account;
                let orders = connections.store.orders(account, &views.accounts, &views.market);
                // An order thread cannot compare the two ids of a closed order.
                if ids.is_cancel() && rejection.reason == Some(RejectReason::UnknownOrder) {
                    rejection = orders.check_ids(&ids).err().unwrap_or(rejection);
                }
                let order = orders.of(&ids);
                state.connection.handle_result(&ids, Err(&rejection), order.as_deref(), now);
                shared.admitted.counts.rejects.increment();
            }
        }
        resume_task(shared, &mut state);
    }
}

/// Returns the order that a command has given its ClOrdID.
fn named_order(events: &[Event]) -> Option<OrderId> {
    events.iter().find_map(|event| match event {
        Event::OrderAmended(amended) => Some(amended.order),
        Event::OrderRenamed(renamed) => Some(renamed.order),
        _ => event.opened_order().map(|opened| opened.order),
    })
}

/// Has the connection's task do what has waited for the end of a request.
#[inline]
fn resume_task(shared: &Shared, state: &mut State) {
    let has_output = state.connection.session().is_none_or(|session| session.has_output());
    if has_output || state.has_waiting_message {
        shared.request_updates(state);
    }
}
