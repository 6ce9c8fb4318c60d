//! The session layer of one connection: inbound sequence numbers, heartbeats and Logout.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use fix::frame::FrameError;
use fix::{Message, Reject, RejectReason, Version, msg_type, tag};
use protocol::{SECOND_NS, Stamp};

use crate::message::{CompIds, ECHO_LENGTH_MAX, Outgoing, check_length};

/// How far SendingTime may be from the exchange's time, in seconds.
pub(crate) const SENDING_TIME_TOLERANCE_S: u64 = 120;
/// The highest sequence number. Many engines store one in 31 bits.
const NUMBER_MAX: u64 = i32::MAX as u64;
/// A ResendRequest that brings nothing is repeated after this long.
const RESEND_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The window of the message limit.
const LIMIT_WINDOW: Duration = Duration::from_secs(10);

/// The current time.
#[derive(Debug, Clone, Copy)]
pub struct Clocks {
    pub instant: Instant,
    pub machine: Stamp,
    /// It differs from `machine` in a recorded market. A client may use either.
    pub exchange: Stamp,
}

impl Clocks {
    pub(crate) fn check_sending_time(self, message: &Message<'_>) -> Result<(), Reject> {
        let sent = message.time(tag::SENDING_TIME)?;
        let sent = sent.ok_or_else(|| Reject::missing(tag::SENDING_TIME))?;
        let is_near = |now: Stamp| now.0.abs_diff(sent.0) <= SENDING_TIME_TOLERANCE_S * SECOND_NS;
        if is_near(self.machine) || is_near(self.exchange) {
            return Ok(());
        }
        let text = format!(
            "SendingTime (52) is more than {SENDING_TIME_TOLERANCE_S} s off. It must be in UTC."
        );
        Err(Reject::new(tag::SENDING_TIME, RejectReason::SendingTimeAccuracyProblem, text))
    }
}

/// What a session asks its connection to do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Output {
    /// Give this message the next number and send it. After a Logout, close the connection.
    Send(Outgoing),
    /// Send the messages with these numbers again.
    Resend { first: u32, last: u32 },
}

#[derive(Debug)]
enum Phase {
    Active,
    /// A Logout is sent when no request is in flight.
    LoggingOut,
    LoggedOut,
    /// The client has asked to start both numbers again.
    Resetting,
}

/// A session that is logged on.
///
/// Call a `handle_*` method, and then [`Session::poll_output`] until it returns `None`. Only then may the next
/// message be handled: a command that carries [`Session::received`] says that all messages up to it have their
/// commands or responses in the log.
#[derive(Debug)]
pub struct Session {
    comp_ids: CompIds,
    phase: Phase,
    /// The text of its Logout, which is empty if the client has logged out.
    logout_text: Option<String>,
    /// The MsgSeqNum of the next message.
    expected: u32,
    /// `expected` at the last ResendRequest, and the time of that request.
    resend_requested: Option<(u32, Instant)>,
    heartbeat: Duration,
    last_received: Instant,
    last_sent: Instant,
    has_sent_test_request: bool,
    /// The most messages in one window, if there is a limit.
    messages_max: Option<u32>,
    /// The start of the current window, and the messages in it.
    window: (Instant, u32),
    requests_in_flight: usize,
    output: VecDeque<Output>,
}

impl Session {
    /// `expected` is the next inbound number. If the Logon's number was above it, the resend is already requested.
    pub fn new(
        comp_ids: CompIds,
        heartbeat: Duration,
        (logon_number, expected): (u32, u32),
        messages_max: Option<u32>,
        now: Instant,
    ) -> Session {
        Session {
            comp_ids,
            phase: Phase::Active,
            logout_text: None,
            expected,
            resend_requested: (logon_number > expected).then_some((expected, now)),
            heartbeat,
            last_received: now,
            last_sent: now,
            has_sent_test_request: false,
            messages_max,
            window: (now, 0),
            requests_in_flight: 0,
            output: VecDeque::new(),
        }
    }

    /// The last number that was received in sequence.
    pub const fn received(&self) -> u32 {
        self.expected - 1
    }

    /// Handles a message. Returns its number if it is an application message that the caller must run.
    pub fn handle_message(&mut self, message: &Message<'_>, clocks: Clocks) -> Option<u32> {
        let is_garbled = message.fields.get(2).map(|it| it.tag) != Some(tag::MSG_TYPE);
        if !self.is_active() || is_garbled && message.error.is_none() {
            return None;
        }
        (self.last_received, self.has_sent_test_request) = (clocks.instant, false);
        if let Some(limit) = self.exceeded_limit(clocks.instant) {
            let seconds = LIMIT_WINDOW.as_secs();
            self.logout(&format!("-1015 Too many messages; the limit is {limit} in {seconds} s."));
            return None;
        }
        let kind = message.msg_type();
        let is_reset =
            kind == msg_type::SEQUENCE_RESET && message.flag(tag::GAP_FILL_FLAG) != Ok(Some(true));
        let number = match message.number(tag::MSG_SEQ_NUM) {
            // The number of a reset is ignored, and some engines send 0.
            Ok(Some(0)) if is_reset => Ok(self.expected),
            _ => sequence_number(message, tag::MSG_SEQ_NUM),
        };
        let number = number.inspect_err(|reject| self.logout(&reject.text)).ok()?;
        if kind == msg_type::LOGON
            && number == 1
            && message.flag(tag::RESET_SEQ_NUM_FLAG) == Ok(Some(true))
        {
            match self.check_header(message, clocks) {
                Ok(()) => self.phase = Phase::Resetting,
                Err(reject) => self.logout(&reject.text),
            }
            return None;
        }
        if !is_reset && number != self.expected {
            self.handle_out_of_sequence(number, message, clocks.instant);
            return None;
        }
        self.expected += u32::from(!is_reset);
        let is_application =
            self.check_header(message, clocks).and_then(|()| self.run(kind, message));
        is_application.inspect_err(|it| self.reject(number, kind, it)).ok()?.then_some(number)
    }

    fn reject(&mut self, number: u32, kind: &str, reject: &Reject) {
        self.send(Outgoing::reject(number, kind, reject));
        if matches!(
            reject.reason,
            RejectReason::CompIdProblem | RejectReason::SendingTimeAccuracyProblem
        ) {
            self.logout(&reject.text);
        }
    }

    /// Handles bytes that are not a message. Most are ignored, and the next message shows the gap.
    pub fn handle_garbled(&mut self, error: FrameError, bytes: &[u8], version: Version) {
        let version = version.as_str();
        match error {
            FrameError::BeginString
                if bytes.starts_with(b"8=FIX")
                    && !bytes.starts_with(format!("8={version}\x01").as_bytes()) =>
            {
                self.logout(&format!("BeginString (8) must be {version}."))
            }
            FrameError::TooLong if self.is_active() => {
                let (start, text) =
                    (Message::parse(bytes), "The message is longer than server.request_bytes_max.");
                // It counts as received, or each Logon would request it again.
                if sequence_number(&start, tag::MSG_SEQ_NUM) == Ok(self.expected) {
                    self.reject(
                        self.expected,
                        start.msg_type(),
                        &Reject::new(tag::BODY_LENGTH, RejectReason::ValueIsIncorrect, text),
                    );
                    self.expected += 1;
                }
                self.logout(text);
            }
            _ => {}
        }
    }

    /// Whether it takes messages.
    pub const fn is_active(&self) -> bool {
        matches!(self.phase, Phase::Active)
    }

    /// Why it has logged out, if it has.
    pub fn logout_reason(&self) -> Option<&str> {
        self.logout_text
            .as_deref()
            .map(|it| if it.is_empty() { "the client has logged out" } else { it })
    }

    /// Whether the client has sent a Logon with ResetSeqNumFlag, and all its requests have their responses.
    pub fn wants_reset(&self) -> bool {
        matches!(self.phase, Phase::Resetting) && self.requests_in_flight == 0
    }

    /// Continues with this inbound number after a reset. Returns the Logon that confirms the reset.
    pub fn reset(&mut self, expected: u32) -> Outgoing {
        (self.phase, self.expected, self.resend_requested) = (Phase::Active, expected, None);
        Outgoing::logon(self.heartbeat, true)
    }

    /// Counts a message. Returns the limit if this one is above it.
    fn exceeded_limit(&mut self, now: Instant) -> Option<u32> {
        let limit = self.messages_max?;
        if now >= self.window.0 + LIMIT_WINDOW {
            self.window = (now, 0);
        }
        self.window.1 += 1;
        (self.window.1 > limit).then_some(limit)
    }

    fn handle_out_of_sequence(&mut self, number: u32, message: &Message<'_>, now: Instant) {
        let expected = self.expected;
        if number < expected {
            if message.flag(tag::POSS_DUP_FLAG) != Ok(Some(true)) {
                self.logout(&too_low(expected, number));
            } else if let Err(reject) = check_duplicate(message) {
                self.reject(number, message.msg_type(), &reject);
            }
            return;
        }
        // Both sides may have a gap, and each would wait for the other. A Logout cannot wait either.
        if matches!(message.msg_type(), msg_type::RESEND_REQUEST | msg_type::LOGOUT) {
            let _ = self.run(message.msg_type(), message);
        }
        // The message itself is dropped: the request has no end, so the client sends it again too.
        let is_requested = |(first, at)| first == expected && now < at + RESEND_REQUEST_TIMEOUT;
        if !self.resend_requested.is_some_and(is_requested) && matches!(self.phase, Phase::Active) {
            self.resend_requested = Some((expected, now));
            self.send(Outgoing::resend_request(expected));
        }
    }

    fn check_header(&self, message: &Message<'_>, clocks: Clocks) -> Result<(), Reject> {
        if let Some(error) = &message.error {
            return Err(error.clone());
        }
        let CompIds { exchange, client } = &self.comp_ids;
        for (tag, id) in [(tag::SENDER_COMP_ID, client), (tag::TARGET_COMP_ID, exchange)] {
            if message.get(tag) != Some(id.as_bytes()) {
                let reason = RejectReason::CompIdProblem;
                return Err(Reject { reason, ..Reject::value(tag, id.as_str()) });
            }
        }
        let once = [
            tag::MSG_SEQ_NUM,
            tag::MSG_TYPE,
            tag::SENDER_COMP_ID,
            tag::SENDING_TIME,
            tag::TARGET_COMP_ID,
        ];
        if message.may_repeat_tags()
            && let Some(tag) = once.into_iter().find(|tag| message.all(*tag).count() > 1)
        {
            return Err(Reject::new(
                tag,
                RejectReason::TagAppearsMoreThanOnce,
                format!("Tag {tag} appears more than once."),
            ));
        }
        clocks.check_sending_time(message)?;
        check_duplicate(message)
    }

    /// Runs a session message. Returns `true` for any other.
    fn run(&mut self, kind: &str, message: &Message<'_>) -> Result<bool, Reject> {
        match kind {
            msg_type::HEARTBEAT | msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT => {}
            msg_type::TEST_REQUEST => {
                let id = message.required(tag::TEST_REQ_ID)?;
                check_length(tag::TEST_REQ_ID, id, 4 * ECHO_LENGTH_MAX)?;
                self.send(Outgoing::new(msg_type::HEARTBEAT, |it| {
                    _ = it.text(tag::TEST_REQ_ID, id)
                }));
            }
            msg_type::RESEND_REQUEST => {
                let first = sequence_number(message, tag::BEGIN_SEQ_NO)?;
                let last = match message.number(tag::END_SEQ_NO)? {
                    None => return Err(Reject::missing(tag::END_SEQ_NO)),
                    Some(0) => u32::MAX,
                    Some(last) => u32::try_from(last).unwrap_or(u32::MAX),
                };
                if last < first {
                    return Err(Reject::value(tag::END_SEQ_NO, "0, or at least BeginSeqNo (7)"));
                }
                self.output.push_back(Output::Resend { first, last });
            }
            msg_type::SEQUENCE_RESET => {
                let next = sequence_number(message, tag::NEW_SEQ_NO)?;
                if next < self.expected {
                    let expected = format!("at least {}", self.expected);
                    return Err(Reject::value(tag::NEW_SEQ_NO, &expected));
                }
                self.expected = next;
            }
            msg_type::LOGOUT => self.logout(""),
            msg_type::LOGON => {
                let text = "The session is already logged on.".into();
                return Err(Reject { tag: None, reason: RejectReason::Other, text });
            }
            _ if !is_defined(kind) => {
                let reason = RejectReason::InvalidMsgType;
                return Err(Reject { reason, ..Reject::value(tag::MSG_TYPE, "a type of FIX 4.4") });
            }
            _ => return Ok(true),
        }
        Ok(false)
    }

    /// Queues a message.
    pub fn send(&mut self, message: Outgoing) {
        self.output.push_back(Output::Send(message));
    }

    /// Ends the session once the requests in flight have their responses. Later messages are not received.
    pub fn logout(&mut self, text: &str) {
        if matches!(self.phase, Phase::Active) {
            (self.phase, self.logout_text) = (Phase::LoggingOut, Some(text.to_owned()));
        }
    }

    /// Records that the command of an application message was sent.
    pub const fn begin_request(&mut self) {
        self.requests_in_flight += 1;
    }

    /// Takes back the request that was just begun, as if its message had not been read. It must be the next message.
    pub const fn put_back_request(&mut self) {
        self.requests_in_flight -= 1;
        self.expected -= 1;
        self.window.1 = self.window.1.saturating_sub(1);
    }

    /// Records its result. `response` is needed if the events alone do not report it.
    pub fn end_request(&mut self, response: Option<Outgoing>) {
        self.requests_in_flight = self.requests_in_flight.saturating_sub(1);
        self.output.extend(response.map(Output::Send));
    }

    /// Records that something was written to the client, which postpones the next Heartbeat.
    pub fn handle_written(&mut self, now: Instant) {
        self.last_sent = now;
    }

    /// Returns when [`Session::handle_timer`] has work to do.
    pub fn next_timeout(&self) -> Option<Instant> {
        let has_timer = !self.heartbeat.is_zero() && matches!(self.phase, Phase::Active);
        has_timer.then(|| self.silence_deadline().min(self.last_sent + self.heartbeat))
    }

    /// A fifth of the interval is allowed for transmission, but at least a second.
    fn silence_deadline(&self) -> Instant {
        let timeout = self.heartbeat + (self.heartbeat / 5).max(Duration::from_secs(1));
        self.last_received + timeout * (1 + u32::from(self.has_sent_test_request))
    }

    pub fn handle_timer(&mut self, now: Instant) {
        if self.next_timeout().is_none_or(|at| now < at) {
            return;
        }
        self.last_sent = now;
        if now < self.silence_deadline() {
            self.send(Outgoing::new(msg_type::HEARTBEAT, |_| {}));
        } else if self.has_sent_test_request {
            self.logout("No response to a TestRequest.");
        } else {
            // After a pause of this process, the client still gets the full time to respond.
            let waited = self.silence_deadline() - self.last_received;
            self.last_received = now.checked_sub(waited).unwrap_or(now);
            self.has_sent_test_request = true;
            let id = self.expected;
            self.send(Outgoing::new(msg_type::TEST_REQUEST, |it| {
                _ = it.number(tag::TEST_REQ_ID, id)
            }));
        }
    }

    /// Whether [`Session::poll_output`] has something, or a reset is due.
    pub fn has_output(&self) -> bool {
        !self.output.is_empty()
            || self.requests_in_flight == 0
                && matches!(self.phase, Phase::LoggingOut | Phase::Resetting)
    }

    pub fn poll_output(&mut self) -> Option<Output> {
        if let Some(output) = self.output.pop_front() {
            return Some(output);
        }
        if self.requests_in_flight > 0 || !matches!(self.phase, Phase::LoggingOut) {
            return None;
        }
        self.phase = Phase::LoggedOut;
        Some(Output::Send(Outgoing::logout(self.logout_text.as_deref()?)))
    }
}

/// Whether FIX 4.4 defines this MsgType, or leaves it to the parties.
fn is_defined(msg_type: &str) -> bool {
    match msg_type.as_bytes() {
        [b'U', _, ..] | [b'A', b'A'..=b'Z'] | [b'B', b'A'..=b'H'] => true,
        [only] => only.is_ascii_alphanumeric() && !b"IOU".contains(only),
        _ => false,
    }
}

/// Checks the OrigSendingTime of a message with PossDupFlag.
fn check_duplicate(message: &Message<'_>) -> Result<(), Reject> {
    if message.flag(tag::POSS_DUP_FLAG)? == Some(true)
        && message.msg_type() != msg_type::SEQUENCE_RESET
    {
        let first_sent = message.time(tag::ORIG_SENDING_TIME)?;
        if first_sent.is_none() {
            return Err(Reject::missing(tag::ORIG_SENDING_TIME));
        }
        if first_sent > message.time(tag::SENDING_TIME)? {
            let reason = RejectReason::SendingTimeAccuracyProblem;
            let text = "OrigSendingTime (122) is after SendingTime (52).";
            return Err(Reject::new(tag::ORIG_SENDING_TIME, reason, text));
        }
    }
    Ok(())
}

/// The text of the Logout after a number that was already received.
pub fn too_low(expected: u32, received: u32) -> String {
    format!(
        "MsgSeqNum too low, expecting {expected} but received {received}. To start again, log on with \
         ResetSeqNumFlag (141)."
    )
}

pub fn sequence_number(message: &Message<'_>, tag: u32) -> Result<u32, Reject> {
    match message.number(tag)? {
        None => Err(Reject::missing(tag)),
        Some(number @ 1..=NUMBER_MAX) => Ok(number as u32),
        Some(_) => Err(Reject::value(tag, &format!("1 to {NUMBER_MAX}"))),
    }
}
