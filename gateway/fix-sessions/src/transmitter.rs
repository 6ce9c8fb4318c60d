//! The sending side of one connection: new messages from the store, resends and gap fills.

use std::borrow::Cow;
use std::ops::RangeInclusive;

use fix::{Header, msg_type, tag};
use protocol::Stamp;

use crate::message::{Outgoing, StoredMessage};
use crate::store::StoredSession;

/// A numbered message that is ready to be written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transmit<'a> {
    pub number: u32,
    pub msg_type: &'a str,
    body: Cow<'a, [u8]>,
    /// When it first got its number, if this is a resend.
    first_sent: Option<Stamp>,
}

impl Transmit<'_> {
    /// A message of a session whose numbers are not in the log.
    pub fn of(number: u32, message: Outgoing) -> Transmit<'static> {
        let Outgoing { msg_type, body, .. } = message;
        Transmit { number, msg_type, body: body.into(), first_sent: None }
    }

    #[inline]
    fn stored(number: u32, message: StoredMessage<'_>) -> Transmit<'_> {
        Transmit { number, msg_type: message.msg_type, body: message.text(), first_sent: None }
    }

    /// A SequenceReset that replaces the messages from `first` to before `next`.
    pub fn gap_fill(first: u32, next: u32) -> Transmit<'static> {
        let message = Outgoing::new(msg_type::SEQUENCE_RESET, |fields| {
            fields.flag(tag::GAP_FILL_FLAG, true).number(tag::NEW_SEQ_NO, next);
        });
        Transmit { first_sent: Some(Stamp::NEVER), ..Transmit::of(first, message) }
    }

    /// A News message in place of the first message that is no longer kept. A gap fill alone would hide the loss.
    fn not_kept(numbers: RangeInclusive<u32>) -> Transmit<'static> {
        let (first, last) = numbers.into_inner();
        let text = format!(
            "Messages {first} to {last} cannot be resent. Query your orders and trades to find out what \
             they reported."
        );
        let message = Outgoing::news("Messages are no longer kept", &text);
        Transmit { first_sent: Some(Stamp::NEVER), ..Transmit::of(first, message) }
    }

    /// Appends the complete message. `header` is a result of [`CompIds::header`](crate::CompIds::header).
    #[inline]
    pub fn write(&self, header: Header<'_>, out: &mut Vec<u8>) {
        let header = Header {
            msg_type: self.msg_type,
            msg_seq_num: self.number,
            // Log time can be ahead of the clock, and engines reject a later OrigSendingTime.
            orig_sending_time: self.first_sent.map(|first| first.min(header.sending_time)),
            ..header
        };
        header.write(out, |fields| fields.0.extend_from_slice(&self.body));
    }
}

/// A connection's position in its session's messages. It sends at the caller's pace, so a long resend needs no
/// memory of its own.
#[derive(Debug)]
pub(crate) struct Transmitter {
    /// The number of the next new message.
    next: u32,
    resend: Option<Resend>,
    is_finished: bool,
}

#[derive(Debug)]
struct Resend {
    next: u32,
    last: u32,
    /// The client was told that the oldest of these messages are no longer kept.
    has_reported_loss: bool,
}

impl Transmitter {
    /// `first` is the number of the response to the connection's Logon.
    pub(crate) const fn new(first: u32) -> Transmitter {
        Transmitter { next: first, resend: None, is_finished: false }
    }

    /// Whether the connection must close: a Logout was sent, or the client reads so slowly that a new message is no
    /// longer kept.
    pub(crate) const fn is_finished(&self) -> bool {
        self.is_finished
    }

    pub(crate) const fn is_resending(&self) -> bool {
        self.resend.is_some()
    }

    /// Starts a resend, or widens the current one. New messages wait until it is complete.
    pub(crate) fn resend(&mut self, first: u32, last: u32) {
        let last = last.min(self.next - 1);
        if first <= last {
            let (next, last) = self
                .resend
                .take()
                .map_or((first, last), |it| (first.min(it.next), last.max(it.last)));
            self.resend = Some(Resend { next, last, has_reported_loss: false });
        }
    }

    /// Whether it has sent everything before this number, and nothing else is due first.
    #[inline]
    pub(crate) const fn is_next(&self, number: u32) -> bool {
        self.next == number && self.resend.is_none() && !self.is_finished
    }

    /// Returns the next message, which the store does not have yet. It must not be a Logout.
    #[inline]
    pub(crate) fn next_early<'a>(&mut self, msg_type: &'a str, body: &'a [u8]) -> Transmit<'a> {
        let number = self.next;
        self.next += 1;
        Transmit { number, msg_type, body: Cow::Borrowed(body), first_sent: None }
    }

    /// Returns the next message to write.
    #[inline]
    pub(crate) fn poll<'a>(&mut self, session: &'a StoredSession) -> Option<Transmit<'a>> {
        if self.is_finished {
            return None;
        }
        if let Some(resend) = &mut self.resend {
            // The store has yet to get some of the messages that were sent early.
            if resend.last >= session.next_outbound {
                return None;
            }
            let transmit = resend.step(session);
            self.resend.take_if(|it| it.next > it.last);
            return Some(transmit);
        }
        let Some(message) = session.message(self.next) else {
            self.is_finished = self.next < session.first_kept();
            return None;
        };
        let number = self.next;
        self.next += 1;
        self.is_finished = message.msg_type == msg_type::LOGOUT;
        Some(Transmit::stored(number, message))
    }
}

impl Resend {
    fn step<'a>(&mut self, session: &'a StoredSession) -> Transmit<'a> {
        let number = self.next;
        self.next += 1;
        let is_lost = number < session.first_kept();
        if is_lost && !std::mem::replace(&mut self.has_reported_loss, true) {
            return Transmit::not_kept(number..=self.last.min(session.first_kept() - 1));
        }
        self.has_reported_loss = false;
        let resent =
            |number| session.message(number).filter(|it| !msg_type::is_gap_filled(it.msg_type));
        if let Some(message) = resent(number) {
            return Transmit {
                first_sent: Some(message.stamp),
                ..Transmit::stored(number, message)
            };
        }
        let mut kept = self.next.max(session.first_kept())..=self.last;
        self.next = kept.find(|it| resent(*it).is_some()).unwrap_or(self.last + 1);
        Transmit::gap_fill(number, self.next)
    }
}
