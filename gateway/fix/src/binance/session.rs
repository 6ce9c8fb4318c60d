//! The state machine of one session: Logon, sequence numbers, limits, and the routing of messages.

use std::sync::Arc;

use binance_api::window::{Clocks, Window};
use binance_spot::SPOT;
use binance_spot::order_fields::TypedFields;
use binance_spot::session_request::{SessionRequest, Timing, TypedRequest};
use fix::frame::FrameError;
use fix::{Field, Message, msg_type, tag};
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;
use gateway_core::state::OrderCore;
use gateway_core::state::disconnect::DisconnectProtection;
use gateway_core::state::limits::LimitScope;
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::Close;
use gateway_core::wire::threads::Thread;
use sbe::tag_value::FrameReader;
use tokio::time::Instant;

use super::api::BinanceFix;
use super::heartbeats::Heartbeats;
use super::layout::{self, Layout, is_id};
use super::limits::{Limits, Usage, write_indicators};
use super::logon::{self, Logon};
use super::reject::Reject;
use super::requests::RequestKind;
use super::responses::{
    KeptRequest, PendingRequest, Response, allows_failure, needs_reject, repeated_fields,
};
use super::sender::{Encoding, Sender};
use super::sessions::{AwaitedCommand, Entry};
use super::{COMP_ID, encoding, sbe_requests, text_requests};
use crate::market_data::{self, Dialect};
use crate::metrics::Counts;
use crate::session::{Client, Deferred, Received, Session};
use crate::{Role, session_log};

const COMP_ID_LENGTH_MAX: usize = 8;

const HEARTBEAT: Layout = Layout { required: &[], optional: &[tag::TEST_REQ_ID] };
const TEST_REQUEST: Layout = Layout { required: &[tag::TEST_REQ_ID], optional: &[] };
const LOGOUT: Layout = Layout { required: &[], optional: &[tag::TEXT] };
const LIMIT_QUERY: Layout = Layout { required: &[tag::REQ_ID], optional: &[] };
const INSTRUMENT_LIST_REQUEST: Layout = Layout {
    required: &[tag::INSTRUMENT_REQ_ID, tag::INSTRUMENT_LIST_REQUEST_TYPE],
    optional: &[tag::SYMBOL],
};
/// Without the entries of its groups.
const MARKET_DATA_REQUEST: Layout = Layout {
    required: &[tag::MD_REQ_ID, tag::SUBSCRIPTION_REQUEST_TYPE],
    optional: &[
        tag::MARKET_DEPTH,
        tag::AGGREGATED_BOOK,
        tag::NO_RELATED_SYM,
        tag::NO_MD_ENTRY_TYPES,
    ],
};

/// The session of one connection.
pub struct BinanceSession {
    api: BinanceFix,
    client: Client,
    sender: Sender,
    /// The response to the Logon, if the connection cannot be served.
    rejection: Option<ApiError>,
    /// `None` before the Logon.
    active: Option<Active>,
    has_sbe_requests: bool,
    sbe_reader: FrameReader,
}

/// The state after a Logon.
struct Active {
    api: BinanceFix,
    client: Client,
    sender: Sender,
    logon: Logon,
    comp_id: String,
    /// The RecvWindow of the Logon. In SBE it applies to all orders.
    window_ns: Option<u64>,
    /// The MsgSeqNum of the client's next message.
    expected_number: u32,
    heartbeats: Heartbeats,
    messages: Usage,
    /// Whether the limits on connection attempts apply.
    counts_attempts: bool,
    /// The client has sent a Logout, which is acknowledged after the responses to its earlier requests.
    is_logging_out: bool,
}

/// A new order or a cancel that was decoded into typed fields.
struct UsualRequest<'a> {
    symbol: &'a str,
    fields: TypedFields,
    window: Option<Window>,
    received: Received,
}

impl BinanceSession {
    /// With `rejection`, the first message gets that error.
    pub(crate) fn new(
        api: BinanceFix,
        client: Client,
        counts: Arc<Counts>,
        rejection: Option<ApiError>,
    ) -> BinanceSession {
        let sender = Sender::new(Arc::clone(&client.outbox), counts);
        BinanceSession {
            api,
            client,
            sender,
            rejection,
            active: None,
            has_sbe_requests: false,
            sbe_reader: FrameReader::default(),
        }
    }

    /// Handles a message. With an error in `form`, it has only the header of an invalid SBE message.
    fn handle(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        form: Result<(), Reject>,
        received: Received,
    ) -> Option<Fault> {
        let Some(active) = &mut self.active else {
            match form.and_then(|()| self.log_on(core, message, received.at)) {
                Ok(active) => self.active = Some(active),
                Err(reject) => {
                    reject.send(&self.sender, Some(message));
                    self.sender.close(&reject.text);
                }
            }
            return None;
        };
        if let Err(reject) = active.count(core, message, received) {
            reject.send(&self.sender, Some(message));
            self.sender.log_out(&reject.text);
            return None;
        }
        form.and_then(|()| active.route(core, message, received)).unwrap_or_else(|reject| {
            reject.send(&self.sender, Some(message));
            Some(Fault::Invalid)
        })
    }

    /// Rejects bytes that are not a message. The lost message cannot be resent, so the session ends.
    fn end_garbled(&self, reject: &Reject) {
        reject.send(&self.sender, None);
        match self.active {
            Some(_) => self.sender.log_out(&reject.text),
            None => self.sender.close(&reject.text),
        }
    }

    fn log_on(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        now: Instant,
    ) -> Result<Active, Reject> {
        if encoding::wants_sbe(message) {
            let version = message.number(tag::SBE_SCHEMA_VERSION).ok().flatten();
            self.sender.set_encoding(Encoding::sbe(version));
        }
        // Among SBE messages, only a Logon has a SenderCompID.
        if self.has_sbe_requests && message.msg_type() != msg_type::LOGON {
            return Err(logon_not_first());
        }
        let comp_id = message.required(tag::SENDER_COMP_ID)?;
        if !is_id(comp_id.as_bytes(), COMP_ID_LENGTH_MAX) {
            return Err(Reject::value(tag::SENDER_COMP_ID, "1 to 8 letters, digits, - and _"));
        }
        self.sender.set_client_comp_id(comp_id);
        self.client.admit(core, self.rejection.take())?;
        let body = check_first(core, message)?;
        let (role, stamp) = (self.client.role, core.state.now());
        let encoding = encoding::of_logon(message, role)?;
        let logon = Logon::check(core, role, message, body, self.has_sbe_requests)?;
        if role != Role::MarketData {
            core.state.shared.check_is_primary()?;
        }
        core.state.shared.host.check_is_current()?;
        let counts_attempts = logon.is_limited
            && (!self.client.is_local || core.state.shared.options.connects_count_local);

        if counts_attempts {
            self.api.logons.lock().count_logon(logon.caller.account, role, (now, stamp))?;
        }
        let (client, sender, comp_id) =
            (self.client.clone(), self.sender.clone(), comp_id.to_owned());
        let entry = Entry {
            connection: client.peer.connection,
            role,

            caller: logon.caller,
            wants_only_acks: logon.wants_only_acks,
            sender: sender.clone(),
        };
        self.api.logons.lock().add(
            (logon.caller.account, role),
            &comp_id,
            logon.is_limited,
            now,
        )?;
        self.api.sessions[core.index].lock().add(entry);
        sender.set_encoding(encoding);
        sender.send(msg_type::LOGON, |fields| {
            fields
                .number(tag::ENCRYPT_METHOD, 0)
                .number(tag::HEART_BT_INT, logon.heartbeat_interval.as_secs())
                .text(tag::UUID, &self.api.uuid);
            if let Encoding::Sbe { is_deprecated, .. } = encoding {
                fields.flag(tag::SBE_SCHEMA_VERSION_DEPRECATED, is_deprecated);
            }
        });
        let (heartbeats, messages) =
            (Heartbeats::new(logon.heartbeat_interval, now), Usage::new((now, stamp)));
        Ok(Active {
            api: self.api.clone(),
            client,
            sender,
            logon,
            comp_id,
            window_ns: message
                .get(tag::RECV_WINDOW)
                .and(logon::window(message).ok())
                .map(|window| window.length_ns),
            expected_number: 2,
            heartbeats,
            messages,
            counts_attempts,
            is_logging_out: false,
        })
    }
}

/// Checks that a message can begin a session, and returns its body.
fn check_first<'m, 'a>(
    core: &OrderCore,
    message: &'m Message<'a>,
) -> Result<&'m [Field<'a>], Reject> {
    let body = layout::body(message)?;
    if message.msg_type() != msg_type::LOGON {
        return Err(logon_not_first());
    }
    if message.required(tag::TARGET_COMP_ID)? != COMP_ID {
        let expected = format!(
            "{COMP_ID} for Binance FIX, or {} for standard FIX",
            core.state.shared.options.fix.comp_id
        );
        return Err(Reject::value(tag::TARGET_COMP_ID, &expected));
    }
    check_number(message, 1)?;
    Ok(body)
}

fn logon_not_first() -> Reject {
    Reject::new(-1180, "Logon<A> must be the first message in the session.")
}

fn check_number(message: &Message<'_>, expected: u32) -> Result<(), Reject> {
    if message.number(tag::MSG_SEQ_NUM) == Ok(Some(expected.into())) {
        return Ok(());
    }
    let text = format!("MsgSeqNum(34) contains an unexpected value. Expected: '{expected}'.");
    Err(Reject::new(-1179, text).at_value(tag::MSG_SEQ_NUM))
}

impl Session for BinanceSession {
    fn thread(&self) -> Thread {
        if self.client.role == Role::MarketData { Thread::Writer } else { Thread::Orders }
    }

    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Deferred> {
        Ok(self.handle(core, message, Ok(()), received))
    }

    fn handle_garbled(&mut self, _: &mut OrderGuard<'_>, error: FrameError, _: &[u8]) {
        self.end_garbled(&Reject::garbled(error));
    }

    fn handle_sbe_frame(
        &mut self,
        core: &mut OrderGuard<'_>,
        frame: Result<&[u8], FrameError>,
        received: Received,
    ) -> Option<Fault> {
        if !std::mem::replace(&mut self.has_sbe_requests, true) {
            let header =
                frame.ok().and_then(|it| sbe::FIX.header(it.get(sbe::frame::SOFH_BYTES..)?).ok());
            self.sender.set_encoding(Encoding::sbe(header.map(|it| it.version.into())));
        }
        let Ok(frame) = frame.inspect_err(|error| self.end_garbled(&encoding::garbled(*error)))
        else {
            return Some(Fault::Invalid);
        };
        if self
            .active
            .as_mut()
            .is_some_and(|active| active.try_send_directly(core, frame, received))
        {
            return None;
        }
        let mut reader = std::mem::take(&mut self.sbe_reader);
        let form = encoding::check_frame(reader.read(frame));
        let fault = self.handle(core, &reader.message(), form, received);
        self.sbe_reader = reader;
        fault
    }

    fn next_timeout(&self) -> Option<Instant> {
        let active = self.active.as_ref()?;
        Some(if active.may_log_out() {
            active.heartbeats.last_received
        } else {
            active.heartbeats.next_timeout()
        })
    }

    fn handle_timer(&mut self, _: &mut OrderGuard<'_>, now: Instant) {
        match &mut self.active {
            Some(active) if active.may_log_out() => self.sender.log_out("Logout acknowledgment."),
            Some(active) => active.heartbeats.handle_timer(&self.sender, now),
            None => {}
        }
    }

    fn is_reading(&self) -> bool {
        self.active.as_ref().is_none_or(|it| !it.is_logging_out)
    }

    fn cancels_on_disconnect(&self) -> bool {
        self.active.as_ref().is_some_and(|active| active.logon.cancels_on_disconnect)
    }

    fn last_seq_num(&self) -> Option<u32> {
        Some(self.sender.last_number())
    }

    fn closed(&mut self, core: &mut OrderGuard<'_>, reason: Option<Close>) {
        let (name, own_reason) = self.sender.end();
        let log =
            if self.active.is_some() { session_log::ended } else { session_log::logon_failed };
        log(&self.client, &name, own_reason.as_deref().unwrap_or(session_log::reason_of(reason)));
        let Some(Active { logon, comp_id, heartbeats, counts_attempts, is_logging_out, .. }) =
            self.active.take()
        else {
            return;
        };
        if self.client.role == Role::MarketData {
            self.api.market_data.disconnect(core, self.client.peer.connection);
        }
        let is_dropped = reason.is_none() && !is_logging_out && !self.client.outbox.is_closed();
        reason.iter().for_each(|reason| self.sender.log_out(reason.frame().1));
        let blocked_until = (is_dropped && counts_attempts)
            .then(|| heartbeats.last_received + 2 * heartbeats.interval);
        let account = logon.caller.account;
        self.api.sessions[core.index].lock().remove(account, self.client.peer.connection);
        self.api.logons.lock().remove(account, comp_id, blocked_until);
        let mut protection = DisconnectProtection::default();
        protection.logged_on(account, Some(logon.cancels_on_disconnect));
        core.cancel_on_disconnect(&mut protection);
    }
}

impl Active {
    /// Checks the sequence number and the message limit. An error ends the session.
    fn count(
        &mut self,
        core: &OrderCore,
        message: &Message<'_>,
        received: Received,
    ) -> Result<(), Reject> {
        check_number(message, self.expected_number)?;
        self.expected_number = self.expected_number.wrapping_add(1);
        self.heartbeats.last_received = received.at;
        let limit = Limits::of(self.client.role).messages;
        let now = (received.at, received.exchange_time(&core.state));
        if self.messages.add(limit, now) || !self.logon.is_limited {
            return Ok(());
        }
        let text = format!(
            "Too many messages; current limit is '{}' messages per '{}s'.",
            limit.count, limit.seconds
        );
        Err(Reject::new(-1181, text))
    }

    /// Handles a message that has the right number. The session continues after an error.
    fn route(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Reject> {
        // A response to a Reject could start an endless exchange of them.
        if message.msg_type() == msg_type::REJECT {
            return Ok(None);
        }
        let body = layout::body(message)?;
        let window = self.check_header(message)?;
        if let Some(kind) = RequestKind::of(message.msg_type()) {
            self.require(Role::OrderEntry)?;
            return self.send_command(core, kind, (message, body), window, received);
        }
        if let Some(window) = window {
            window.deadline(core, core.state.now(), || Clocks::ExchangeOrMachine)?;
        }
        match message.msg_type() {
            msg_type::HEARTBEAT => {
                HEARTBEAT.check(body)?;
                self.heartbeats.handle_heartbeat(message.get(tag::TEST_REQ_ID));
            }
            msg_type::TEST_REQUEST => {
                TEST_REQUEST.check(body)?;
                let id = message.required(tag::TEST_REQ_ID)?;
                self.sender
                    .send(msg_type::HEARTBEAT, |fields| _ = fields.text(tag::TEST_REQ_ID, id));
            }
            msg_type::LOGOUT => {
                LOGOUT.check(body)?;
                self.is_logging_out = true;
            }
            msg_type::LIMIT_QUERY => {
                LIMIT_QUERY.check(body)?;
                self.send_limits(core, message.required(tag::REQ_ID)?);
            }
            msg_type::LOGON => {
                return Err(Reject::new(-1176, "Logon<A> should only be sent once."));
            }
            msg_type::MARKET_DATA_REQUEST | msg_type::SECURITY_LIST_REQUEST => {
                self.require(Role::MarketData)?;
                self.request_market_data(core, message, body)?;
            }
            _ => return Err(unsupported()),
        }
        Ok(None)
    }

    /// Sends the command of a usual request in SBE. Returns `false`, and changes nothing, if it is another message or
    /// fails a check.
    #[inline]
    fn try_send_directly(
        &mut self,
        core: &mut OrderGuard<'_>,
        frame: &[u8],
        received: Received,
    ) -> bool {
        let Some(request) = sbe_requests::decode(frame) else { return false };
        let mut messages = self.messages;
        let limit = Limits::of(self.client.role).messages;
        let now = (received.at, received.exchange_time(&core.state));
        let is_within_limit = messages.add(limit, now) || !self.logon.is_limited;
        if self.client.role != Role::OrderEntry
            || request.seq_num != self.expected_number
            || !is_within_limit
        {
            return false;
        }
        let is_cancel = matches!(request.fields, TypedFields::Cancel(_));
        let kind = if is_cancel { RequestKind::Cancel } else { RequestKind::NewOrder };
        let sent = request.sending_time;
        let request = UsualRequest {
            symbol: request.symbol,
            fields: request.fields,
            window: self.window_ns.map(|length_ns| Window { sent, length_ns }),
            received,
        };
        let pending = || self.pending(kind, KeptRequest::Frame(frame.to_vec()));
        if !self.try_send(core, request, pending) {
            return false;
        }
        self.messages = messages;
        self.expected_number = self.expected_number.wrapping_add(1);
        self.heartbeats.last_received = received.at;
        true
    }

    /// Returns `false`, and changes nothing, if the request fails a check.
    #[inline(always)]
    fn try_send(
        &self,
        core: &mut OrderGuard<'_>,
        UsualRequest { symbol, fields, window, received }: UsualRequest<'_>,
        pending: impl FnOnce() -> PendingRequest,
    ) -> bool {
        let now = received.exchange_time(&core.state);
        let typed = TypedRequest {
            symbol,
            fields,
            caller: self.logon.caller,
            peer: self.client.peer,
            timing: match window {
                Some(window) => Timing::Window(window),
                None => Timing::Deadline(core.state.own_deadline_at(now)),
            },
            numbers: None,
            now,
            received_at: received.at.into_std(),
        };
        let Some(command) = typed.try_send(core, pending) else { return false };
        if self.logon.wants_only_acks {
            self.await_command(core, command, None);
        }
        true
    }

    /// Has the session's reports watch for a command. `replace` is a request that may need an OrderCancelReject.
    fn await_command(
        &self,
        core: &OrderCore,
        (session, number): (u32, u32),
        replace: Option<Vec<u8>>,
    ) {
        let connection = self.client.peer.connection;
        let command = AwaitedCommand { origin: core.link.origin(), session, connection, replace };
        self.api.sessions[core.index].lock().await_command(number, command);
    }

    #[inline]
    fn pending(&self, kind: RequestKind, request: KeptRequest) -> PendingRequest {
        PendingRequest::new(kind, request, self.logon.caller.account, &self.sender)
    }

    /// Runs an order entry message through its endpoint.
    fn send_command(
        &self,
        core: &mut OrderGuard<'_>,
        kind: RequestKind,
        (message, body): (&Message<'_>, &[Field<'_>]),
        window: Option<Window>,
        received: Received,
    ) -> Result<Option<Fault>, Reject> {
        let pending = || self.pending(kind, KeptRequest::Fields(repeated_fields(message)));
        if let Some((symbol, fields)) = text_requests::decode(kind, message, body) {
            let request = UsualRequest { symbol, fields, window, received };
            if self.try_send(core, request, pending) {
                return Ok(None);
            }
        }
        let (method, params) = kind.translate(body)?;
        let (caller, peer) = (self.logon.caller, self.client.peer);
        let request = SessionRequest {
            endpoint: SPOT.endpoint(method).ok_or_else(unsupported)?,
            params: &params,
            caller,
            peer,
            numbers: None,
            check: &Ok,
            timing: window
                .map_or_else(|| Timing::Deadline(core.state.own_deadline()), Timing::Window),
            received_at: received.at.into_std(),
        };
        let sent = match message.get(tag::SOR) {
            Some(b"Y") => Err(ApiError::new(-1020, "This operation is not supported.")),
            _ => request.send(core, pending()),
        };
        match sent {
            Ok(command) if self.logon.wants_only_acks || allows_failure(message) => {
                self.await_command(
                    core,
                    command,
                    allows_failure(message).then(|| repeated_fields(message)),
                );
            }
            Ok(_) => {}
            Err(error) => {
                Response { request: message, sender: &self.sender, now: core.state.now() }
                    .reject(kind, &error);
                return Ok(needs_reject(&error).then_some(Fault::Invalid));
            }
        }
        Ok(None)
    }

    fn request_market_data(
        &self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        body: &[Field<'_>],
    ) -> Result<(), Reject> {
        if message.msg_type() == msg_type::SECURITY_LIST_REQUEST {
            INSTRUMENT_LIST_REQUEST.check(body)?;
        } else {
            let is_in_group =
                |field: &Field<'_>| matches!(field.tag, tag::SYMBOL | tag::MD_ENTRY_TYPE);
            let fields: Vec<_> = body.iter().copied().filter(|it| !is_in_group(it)).collect();
            MARKET_DATA_REQUEST.check(&fields)?;
        }
        let session = market_data::Session {
            connection: self.client.peer.connection,
            dialect: match self.sender.encoding() {
                Encoding::Text => Dialect::Binance,
                Encoding::Sbe { .. } => Dialect::BinanceSbe,
            },
            sender: Arc::new(self.sender.clone()),
        };
        Ok(self.api.market_data.handle(core, &session, message)?)
    }

    fn send_limits(&self, core: &mut OrderGuard<'_>, id: &str) {
        let orders = core.state.shared.limits().order_counts(
            LimitScope::Spot,
            self.logon.caller.account,
            core.state.now(),
        );
        let messages = (Limits::of(self.client.role).messages, self.messages);
        // The market data dictionary has a limit type for subscriptions, and none for orders.
        let subscriptions = (self.client.role == Role::MarketData)
            .then(|| self.api.market_data.subscription_count(self.client.peer.connection));
        let orders = if subscriptions.is_some() { &[] } else { &orders[..] };
        self.sender.send(msg_type::LIMIT_RESPONSE, |fields| {
            write_indicators(fields.text(tag::REQ_ID, id), messages, orders, subscriptions);
        });
    }

    fn may_log_out(&self) -> bool {
        self.is_logging_out && self.client.outbox.pending_count() == 0
    }

    /// Returns the message's time window, if it has a RecvWindow.
    fn check_header(&self, message: &Message<'_>) -> Result<Option<Window>, Reject> {
        if message.get(tag::SENDER_COMP_ID) != Some(self.comp_id.as_bytes()) {
            let text = "SenderCompId(49) contains an incorrect value. \
                        The SenderCompID value should not change throughout the lifetime of a session.";
            return Err(Reject::new(-1178, text).at_value(tag::SENDER_COMP_ID));
        }
        if message.get(tag::TARGET_COMP_ID) != Some(COMP_ID.as_bytes()) {
            return Err(Reject::value(tag::TARGET_COMP_ID, COMP_ID));
        }
        let window = logon::window(message)?;
        Ok(message.get(tag::RECV_WINDOW).map(|_| window))
    }

    /// Errors: this session is on another port.
    fn require(&self, role: Role) -> Result<(), Reject> {
        let (code, name) = match self.client.role {
            own if own == role => return Ok(()),
            Role::OrderEntry => (-1186, "order entry"),
            Role::DropCopy => (-1183, "DropCopy"),
            Role::MarketData => (-1187, "market data"),
        };
        Err(Reject::new(code, format!("Requested operation is not allowed in {name} sessions.")))
    }
}

fn unsupported() -> Reject {
    Reject::new(-1020, "This operation is not supported.").at_value(tag::MSG_TYPE)
}
