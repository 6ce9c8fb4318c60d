//! Adds the requests of a FIX connection to the gateway's request log. It pairs them with their responses as the
//! fault rules do, and so stands beside them, but it needs no fault injection.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::sync::Arc;

use fix::{Message, msg_type, tag, write_integer};
use gateway_core::request_log::{Entry, RawParams, RawText, RequestLog, Via};
use gateway_core::secret_filter::HIDDEN;
use gateway_core::state::OrderCore;

use super::fields::{is_resent, seq_num};
use super::inbound::RUNNING_MAX;
use super::logon::Logon;
use super::reports::{REJECTION_TYPES, Rejection, rejection};
use super::requests::{FixRequest, Part};
use super::wire;
use crate::lane::FixPort;

/// Signature, SecureData, RawData, Username, Password and NewPassword.
const SECRET_TAGS: [u32; 6] = [89, 91, tag::RAW_DATA, tag::USERNAME, tag::PASSWORD, 925];
/// These are never shown.
const FRAMING_TAGS: [u32; 4] = [tag::BEGIN_STRING, tag::BODY_LENGTH, tag::MSG_TYPE, tag::CHECK_SUM];
/// These are shown only in a Logon.
const SESSION_TAGS: [u32; 3] = [tag::SENDER_COMP_ID, tag::TARGET_COMP_ID, tag::SENDING_TIME];

/// It sees the messages that the session gets and sends. A rule that replaces a response adds the entry itself.
pub struct FixRequestLog {
    /// `None` if the log is off, or leaves out the session's key.
    log: Option<Arc<RequestLog>>,
    port: FixPort,
    has_logon: bool,
    account: Option<String>,
    /// The client has sent a Logout, so the session's Logout is no rejection.
    is_logging_out: bool,
    /// The requests without a response so far, oldest first.
    pending: VecDeque<Pending>,
}

struct Pending {
    request: FixRequest,
    fields: String,
    /// A fault rule keeps the response from the client, and adds the entry itself.
    is_faulted: bool,
}

impl FixRequestLog {
    pub fn new(log: Option<Arc<RequestLog>>, port: FixPort) -> FixRequestLog {
        let pending = VecDeque::new();
        FixRequestLog { log, port, has_logon: false, account: None, is_logging_out: false, pending }
    }

    /// Takes a complete message that the session has handled.
    #[inline]
    pub fn received(&mut self, core: &OrderCore, bytes: &[u8]) {
        if self.log.is_some() {
            self.read_request(core, bytes);
        }
    }

    /// Takes complete messages of the session. The client never gets those whose MsgSeqNum is in `dropped`.
    #[inline]
    pub fn sent(&mut self, mut messages: &[u8], dropped: &[u32]) {
        while self.log.is_some()
            && let Some((bytes, rest)) = wire::split(messages)
        {
            self.read_response(bytes, dropped);
            messages = rest;
        }
    }

    pub fn closed(&self) {
        for pending in &self.pending {
            self.add(Some(pending), "(no response before the connection ended)", None);
        }
    }

    fn read_request(&mut self, core: &OrderCore, bytes: &[u8]) {
        let Some(text) = wire::to_text(bytes) else { return };
        let message = Message::parse(&text);
        if !self.has_logon {
            self.identify(core, &message, bytes);
        }
        self.is_logging_out |= message.msg_type() == msg_type::LOGOUT;
        let Some(request) = FixRequest::read(&message) else { return };
        let is_faulted = core.request_faults.replaces_response;
        let pending = Pending { request, fields: fields_text(&message), is_faulted };
        if !pending.request.expects_response() {
            return self.add(Some(&pending), "(received)", None);
        }
        if self.pending.len() == RUNNING_MAX {
            let oldest = self.pending.pop_front();
            self.add(oldest.as_ref(), "(no response so far)", None);
        }
        self.pending.push_back(pending);
    }

    fn identify(&mut self, core: &OrderCore, message: &Message<'_>, bytes: &[u8]) {
        let state = &core.state;
        let comp_id = &state.shared.options.fix.comp_id;
        let mut logon = Logon::read(message, wire::encoding(bytes), self.port, comp_id);
        logon.find_key(state);
        self.has_logon = true;
        let Some(key) = logon.key.and_then(|key| state.accounts.keys.get(&key)) else { return };
        let account = state.accounts.account(key.account);
        self.account = account.map(|account| account.name.as_str().to_owned());
        if RequestLog::omits(key) {
            self.log = None;
        }
    }

    fn read_response(&mut self, bytes: &[u8], dropped: &[u32]) {
        // Fills and market data are not listed, so a session that only listens does not pay for reading them.
        let sent_type = wire::type_of(bytes).unwrap_or_default();
        if self.pending.is_empty() && !REJECTION_TYPES.contains(&sent_type)
            || sent_type == msg_type::MARKET_DATA_INCREMENTAL_REFRESH
            || sent_type == msg_type::LOGOUT && self.is_logging_out
        {
            return;
        }
        let Some(text) = wire::to_text(bytes) else { return };
        let message = Message::parse(&text);
        if is_resent(&message) {
            return;
        }
        let ends =
            |pending: &Pending| pending.request.part_of_response(&message) == Some(Part::Last);
        let pending = self.pending.iter().position(ends).and_then(|at| self.pending.remove(at));
        let name = name_of(sent_type);
        if pending.is_some() && dropped.contains(&seq_num(&message)) {
            return self.add(pending.as_ref(), &format!("({name}, dropped by a fault rule)"), None);
        }
        // A mass status request without any open order gets one report that looks like a rejection.
        match rejection(&message).filter(|_| message.get(tag::LAST_RPT_REQUESTED).is_none()) {
            Some(rejection) if pending.is_some() || REJECTION_TYPES.contains(&sent_type) => {
                let fields = fields_text(&message);
                let reason = if rejection.reason.is_empty() { &fields } else { rejection.reason };
                self.add(pending.as_ref(), &format!("{name}: {reason}"), Some(rejection));
            }
            _ if pending.is_some() => {
                self.add(pending.as_ref(), &format!("{name} {}", fields_text(&message)), None);
            }
            _ => {}
        }
    }

    /// Without a request, the session has rejected something else, such as bytes that it cannot read.
    fn add(&self, pending: Option<&Pending>, response: &str, rejection: Option<Rejection<'_>>) {
        let Some(log) = &self.log else { return };
        if pending.is_some_and(|pending| pending.is_faulted) {
            return;
        }
        let name = pending.map(|pending| name_of(&pending.request.msg_type));
        log.add(Entry {
            account: self.account.clone(),
            params: RawParams::Joined(RawText::new(pending.map_or("", |pending| &pending.fields))),
            code: rejection.and_then(|rejection| rejection.code),
            is_rejected: rejection.is_some(),
            response: RawText::new(response),
            ..Entry::new(Via::Fix, name.as_deref().unwrap_or("session"))
        });
    }
}

fn name_of(msg_type: &str) -> Cow<'static, str> {
    msg_type::name(msg_type).map_or_else(|| format!("35={msg_type}").into(), Cow::from)
}

/// As in `34=2 11=a 55=BTCUSDT`.
fn fields_text(message: &Message<'_>) -> String {
    let is_logon = message.msg_type() == msg_type::LOGON;
    let mut text = Vec::with_capacity(16 * message.fields.len());
    for field in &message.fields {
        if FRAMING_TAGS.contains(&field.tag) || SESSION_TAGS.contains(&field.tag) && !is_logon {
            continue;
        }
        let is_secret = SECRET_TAGS.contains(&field.tag);
        write_integer(field.tag, &mut text);
        text.push(b'=');
        text.extend_from_slice(if is_secret { HIDDEN.as_bytes() } else { field.value });
        text.push(b' ');
    }
    text.pop();
    String::from_utf8(text).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into())
}
