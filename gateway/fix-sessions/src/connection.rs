//! One connection to a session whose numbers are in the log, from its Logon to its end.

use std::time::{Duration, Instant};

use accounts::Order;
use fix::{Message, Version, msg_type};
use protocol::fix_session::{CompId, FixSessionAction, FixSessionUpdate};
use protocol::{AccountId, RejectReason, Stamp};

use crate::connection_id::ConnectionId;
use crate::logon::Logon;
use crate::message::{CompIds, Outgoing};
use crate::rejection::Rejection;
use crate::request::RequestKind;
use crate::request_ids::RequestIds;
use crate::session::{Clocks, Output, Session, too_low};
use crate::store::{SESSIONS_PER_ACCOUNT_MAX, Store, StoredSession, is_same_kind};
use crate::transmitter::{Transmit, Transmitter};
use crate::unsupported_fields::check_effective_time;

#[derive(Debug)]
enum State {
    /// The Logon is on its way through the log.
    LoggingOn {
        number: u32,
        heartbeat: Duration,
        messages_max: Option<u32>,
    },
    LoggedOn(Box<(Session, Transmitter)>),
    /// A reset is on its way through the log. Until then the messages are those of this earlier id.
    Resetting(Box<(Session, Transmitter)>, ConnectionId),
    Closed {
        is_replaced: bool,
    },
}

/// An update for the log, and the `request` of its envelope.
pub type Update = (u32, FixSessionUpdate);

/// A connection to a session of the [`Store`].
///
/// After each `handle_*` call, send every update of [`Connection::poll_update`] to the log, in order. A request's
/// command is sent before the next message is handled, and carries [`Connection::received`]. If anything cannot be
/// sent, or its result is unknown, call [`Connection::close`]: the next Logon finds out from the log what happened.
#[derive(Debug)]
pub struct Connection {
    pub id: ConnectionId,
    pub account: AccountId,
    /// The name of its session in the log.
    name: CompId,
    pub comp_ids: CompIds,
    state: State,
    /// Its Logon has a number that was already received.
    pub is_rejected: bool,
    /// Why it has ended, if its session has decided that.
    pub end_reason: Option<String>,
}

impl Connection {
    /// Begins a connection whose credentials were checked. Returns it with its first update.
    ///
    /// With `starts_anew`, the numbers start at 1 although the Logon does not ask for that.
    ///
    /// Errors: the text of the Logout that rejects it.
    pub fn log_on(
        (id, account, name): (ConnectionId, AccountId, CompId),
        comp_ids: CompIds,
        (logon, starts_anew): (&Logon<'_>, bool),
        store: &Store,
        messages_max: Option<u32>,
    ) -> Result<(Connection, Update), String> {
        let mut response = Outgoing::logon(logon.heartbeat, logon.resets);
        if !logon.resets && !starts_anew && store.may_repeat_numbers(account, &name, logon.number) {
            return Err("After a lost site or a power failure, this exchange may lack the last messages of this \
                        session. Log on with ResetSeqNumFlag (141), and ask for the status of your orders."
                .into());
        }
        if store.session(account, &name).is_none() {
            let connected = store
                .of_account(account)
                .iter()
                .filter(|it| it.owner.is_some() && is_same_kind(&it.comp_id, &name));
            if connected.count() >= SESSIONS_PER_ACCOUNT_MAX {
                return Err(format!(
                    "-1034 The account has {SESSIONS_PER_ACCOUNT_MAX} sessions that are logged on. Log one out."
                ));
            }
            if store.is_incomplete && logon.number > 1 {
                return Err(
                    "This node was started without the numbers of earlier sessions. Connect to \
                            another node, or log on with ResetSeqNumFlag (141)."
                        .into(),
                );
            }
            // Other nodes may know the session. They must agree on its numbers.
            if store.is_incomplete {
                response.action = FixSessionAction::LogonWithReset;
            }
        }
        if starts_anew {
            response.action = FixSessionAction::LogonWithReset;
        }
        let Logon { number, heartbeat, .. } = *logon;
        let is_rejected = response.action == FixSessionAction::Logon
            && store.session(account, &name).is_some_and(|it| number < it.next_inbound);
        let state = State::LoggingOn { number, heartbeat, messages_max };
        let update = (number, response.update(account, name));
        Ok((
            Connection { id, account, name, comp_ids, state, is_rejected, end_reason: None },
            update,
        ))
    }

    /// The session layer, while the connection is logged on. Messages must wait until then.
    pub fn session(&mut self) -> Option<&mut Session> {
        match &mut self.state {
            State::LoggedOn(it) => Some(&mut it.0),
            _ => None,
        }
    }

    /// The last number that was received in sequence; 0 if it is not logged on.
    pub fn received(&self) -> u32 {
        match &self.state {
            State::LoggedOn(it) => it.0.received(),
            _ => 0,
        }
    }

    /// The number that it expects next, if it is a connection of this session and has not ended.
    pub fn expects(&self, name: &CompId) -> Option<u32> {
        match &self.state {
            _ if self.name != *name || self.is_rejected => None,
            State::LoggingOn { number, .. } => Some(number + 1),
            State::LoggedOn(it) | State::Resetting(it, _) => {
                it.0.logout_reason().is_none().then(|| it.0.received() + 1)
            }
            State::Closed { .. } => None,
        }
    }

    /// Carries out a reset that its session [wants](Session::wants_reset). The connection gets a new id, because its
    /// numbers repeat.
    pub fn reset(&mut self, id: ConnectionId) -> Option<Update> {
        let response = self.session()?.reset(2);
        if let State::LoggedOn(it) =
            std::mem::replace(&mut self.state, State::Closed { is_replaced: false })
        {
            self.state = State::Resetting(it, std::mem::replace(&mut self.id, id));
        }
        Some((1, response.update(self.account, self.name)))
    }

    pub fn is_resending(&self) -> bool {
        matches!(&self.state, State::LoggedOn(it) if it.1.is_resending())
    }

    pub const fn is_logging_on(&self) -> bool {
        matches!(self.state, State::LoggingOn { .. })
    }

    pub const fn is_closed(&self) -> bool {
        matches!(self.state, State::Closed { .. })
    }

    /// Whether it was closed because a newer connection has logged on to its session.
    pub const fn is_replaced(&self) -> bool {
        matches!(self.state, State::Closed { is_replaced: true })
    }

    /// Handles a message. Returns it if it is a request, which must end with [`Connection::handle_result`],
    /// [`Session::end_request`] or [`Session::put_back_request`].
    pub fn handle_message<'a>(
        &mut self,
        message: &Message<'a>,
        clocks: Clocks,
    ) -> Option<RequestKind<'a>> {
        let session = self.session()?;
        let number = session.handle_message(message, clocks)?;
        let kind = message.msg_type();
        match RequestKind::parse(message) {
            Ok(Some(mut request)) => {
                if matches!(request, RequestKind::New(_) | RequestKind::Modify(_))
                    && let Err(rejection) = check_effective_time(message, clocks.exchange)
                {
                    request = RequestKind::Rejected(rejection);
                }
                session.begin_request();
                return Some(request);
            }
            Ok(None) => {
                let text = match Version::of(message) {
                    Version::Fix42 => "This port supports the message types D, F, G, H, e and g.",
                    Version::Fix44 => {
                        "This port supports the message types D, F, G, q, H, AF, e and g."
                    }
                };
                session.send(Outgoing::unsupported(number, kind, text));
            }
            Err(reject) => session.send(Outgoing::reject(number, kind, &reject)),
        }
        None
    }

    /// Handles the result of a request: the number of orders that it closed, or its rejection. `order` is the
    /// result of [`crate::Orders::of`], and is needed only for a rejection.
    pub fn handle_result(
        &mut self,
        request: &RequestIds,
        result: Result<usize, &Rejection>,
        order: Option<&Order>,
        now: Stamp,
    ) {
        let response = match result {
            Ok(closed_orders) => request.executed(closed_orders, self.id),
            Err(rejection) => match rejection.reason {
                Some(
                    RejectReason::NotLoggedOn
                    | RejectReason::StaleIncarnation
                    | RejectReason::Fenced,
                ) => {
                    return self.close();
                }
                // REST rejects a mass cancel that finds no order.
                Some(RejectReason::UnknownOrder) if request.is_mass_cancel() => {
                    request.executed(0, self.id)
                }
                _ => Some(request.rejected(rejection, order, self.id, now)),
            },
        };
        if let Some(session) = self.session() {
            session.end_request(response);
        }
    }

    pub fn poll_update(&mut self) -> Option<Update> {
        let State::LoggedOn(logged_on) = &mut self.state else { return None };
        let (session, transmitter) = &mut **logged_on;
        loop {
            match session.poll_output()? {
                Output::Resend { first, last } => transmitter.resend(first, last),
                Output::Send(message) => {
                    return Some((session.received(), message.update(self.account, self.name)));
                }
            }
        }
    }

    /// Passes the messages that are due to `write`, until it returns `false`. It must be called when the account's
    /// sessions have changed, after [`Connection::poll_update`], and when there is room again.
    pub fn transmit(
        &mut self,
        store: &Store,
        now: Instant,
        mut write: impl FnMut(&Transmit<'_>) -> bool,
    ) {
        let owned = store.owned_by(self.account, self.id);
        owned.into_iter().for_each(|stored| self.complete_logon(stored, now));
        let (logged_on, owned) = match &mut self.state {
            State::LoggedOn(it) => (it, owned),
            State::Resetting(it, earlier) => (it, store.owned_by(self.account, *earlier)),
            _ => return,
        };
        let (session, transmitter) = &mut **logged_on;
        let Some(stored) = owned else {
            self.state = State::Closed { is_replaced: true };
            self.end_reason
                .get_or_insert_with(|| "another connection has logged on to its session".into());
            return;
        };
        while let Some(transmit) = transmitter.poll(stored) {
            session.handle_written(now);
            if !write(&transmit) {
                break;
            }
        }
        if transmitter.is_finished() {
            self.close();
            self.end_reason
                .get_or_insert_with(|| "it reads too slowly for fix.resend_messages".into());
        }
    }

    /// Whether it has sent all messages before this number, so that this one could be sent at once.
    #[inline]
    pub fn is_next(&self, number: u32) -> bool {
        matches!(&self.state, State::LoggedOn(logged_on) if logged_on.1.is_next(number))
    }

    /// Returns a message for sending before the store has it, if its number [is next](Connection::is_next). It must
    /// not be a Logout.
    #[inline]
    pub fn transmit_early<'a>(
        &mut self,
        number: u32,
        (msg_type, body): (&'a str, &'a [u8]),
        now: Instant,
    ) -> Option<Transmit<'a>> {
        let State::LoggedOn(logged_on) = &mut self.state else { return None };
        let (session, transmitter) = &mut **logged_on;
        if !transmitter.is_next(number) {
            return None;
        }
        session.handle_written(now);
        Some(transmitter.next_early(msg_type, body))
    }

    /// Handles the arrival of its Logon or reset in the store.
    fn complete_logon(&mut self, stored: &StoredSession, now: Instant) {
        let first = stored.owner.map_or(stored.next_outbound, |it| it.first_outbound);
        let logged_on = |session| State::LoggedOn(Box::new((session, Transmitter::new(first))));
        self.state = match std::mem::replace(&mut self.state, State::Closed { is_replaced: false })
        {
            State::LoggingOn { number, heartbeat, messages_max } => {
                self.is_rejected =
                    stored.message(first).is_some_and(|it| it.msg_type == msg_type::LOGOUT);
                self.end_reason = self.is_rejected.then(|| too_low(stored.next_inbound, number));
                logged_on(Session::new(
                    self.comp_ids,
                    heartbeat,
                    (number, stored.next_inbound),
                    messages_max,
                    now,
                ))
            }
            State::Resetting(it, _) => logged_on(it.0),
            state => state,
        };
    }

    /// Ends the connection without a Logout. It sends nothing more but [`Connection::last_update`].
    pub fn close(&mut self) {
        if let Some(reason) = self.session().and_then(|it| it.logout_reason()) {
            self.end_reason = Some(reason.to_owned());
        }
        self.state = State::Closed { is_replaced: self.is_replaced() };
    }

    /// Returns the update that frees the session. It confirms no message, because a response may have been dropped.
    pub fn last_update(&self) -> Update {
        let message =
            Outgoing { action: FixSessionAction::Disconnect, ..Outgoing::new("", |_| {}) };
        (0, message.update(self.account, self.name))
    }
}
