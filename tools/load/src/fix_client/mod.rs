//! A small FIX client for both dialects. The key decides: standard FIX with an HMAC key, and Binance FIX with
//! an Ed25519 key.
//!
//! A [`FixSession`] has the sequence numbers and does no I/O. It can outlive any number of [`FixConnection`]s.

mod key;
mod session;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::io::{ErrorKind, Read, Write};
use std::time::Duration;

use fix::Message;
pub use fix::Version;
use protocol::Stamp;
use sdk::{Endpoint, unix_us};
use tls::client::BlockingStream;
use websocket::ReadBuffer;

use crate::session::{MESSAGE_BYTES_MAX, RECEIVE_CAPACITY, SessionError};
pub use key::{Ed25519Key, FixKey};
pub use session::FixSession;

/// The address of a FIX port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FixAddress(Endpoint);

impl FixAddress {
    /// Parses `host:port`.
    pub fn parse(address: &str, is_tls: bool) -> Option<FixAddress> {
        let has_port = address.rsplit_once(':').is_some_and(|it| it.1.parse::<u16>().is_ok());
        Endpoint::of(address, is_tls).filter(|_| has_port).map(FixAddress)
    }

    pub const fn is_tls(&self) -> bool {
        self.0.is_tls
    }
}

/// Returns the time for SendingTime.
pub fn now() -> Stamp {
    Stamp(unix_us().saturating_mul(1_000))
}

/// Takes the next message from the bytes of a connection, if it is complete.
#[inline]
pub(crate) fn next_message(
    input: &mut ReadBuffer,
    is_sbe: bool,
) -> Result<Option<&[u8]>, SessionError> {
    let length = if is_sbe {
        sbe::frame::next(input.unread(), MESSAGE_BYTES_MAX).map_err(|_| garbled())
    } else {
        let version = Version::at_start_of(input.unread());
        fix::frame::next_of(version, input.unread(), MESSAGE_BYTES_MAX).map_err(|_| garbled())
    };
    let Some(length) = length? else { return Ok(None) };
    Ok(Some(input.take(length)))
}

/// Returns a message in tag-value FIX.
#[inline]
pub(crate) fn as_text(message: &[u8], is_sbe: bool) -> Result<Cow<'_, [u8]>, SessionError> {
    if is_sbe {
        sbe::tag_value::to_text(message).map(Cow::Owned).map_err(|_| garbled())
    } else {
        Ok(Cow::Borrowed(message))
    }
}

fn garbled() -> SessionError {
    SessionError::Fix("a garbled message".to_owned())
}

/// A blocking connection to a FIX port.
pub struct FixConnection {
    pub(crate) stream: BlockingStream,
    pub(crate) input: ReadBuffer,
    /// Messages that the next [`FixConnection::flush`] writes.
    pub out: Vec<u8>,
}

impl FixConnection {
    /// Connects. Each read and write then waits at most `timeout`.
    pub fn open(address: &FixAddress, timeout: Duration) -> Result<FixConnection, SessionError> {
        let stream = address.0.connect(timeout)?;
        Ok(FixConnection { stream, input: ReadBuffer::new(RECEIVE_CAPACITY), out: Vec::new() })
    }

    pub fn set_read_timeout(&self, timeout: Duration) -> Result<(), SessionError> {
        Ok(self.stream.socket().set_read_timeout(Some(timeout))?)
    }

    /// Sends a Logon and waits for its response. Messages that arrive with it are dropped.
    pub fn log_on(&mut self, session: &mut FixSession) -> Result<(), SessionError> {
        session.log_on(now(), &mut self.out);
        while !session.is_logged_on() {
            if !self.poll(session, |_, _| {})? {
                return Err(SessionError::Fix("no response to the Logon".to_owned()));
            }
        }
        Ok(())
    }

    pub fn flush(&mut self) -> Result<(), SessionError> {
        self.stream.write_all(&self.out)?;
        self.out.clear();
        Ok(self.stream.flush()?)
    }

    /// Flushes, and reads once. Each message goes to the session and then to `on_message`, with the result of
    /// [`FixSession::handle`]; also one that is an error. Returns `false` if the read timed out.
    pub fn poll(
        &mut self,
        session: &mut FixSession,
        mut on_message: impl FnMut(&Message<'_>, bool),
    ) -> Result<bool, SessionError> {
        self.flush()?;
        let is_timeout = |kind| {
            matches!(kind, ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted)
        };
        match self.stream.read(self.input.free_space()) {
            Ok(0) => return Err(SessionError::Closed),
            Ok(count) => self.input.advance(count),
            Err(error) if is_timeout(error.kind()) => return Ok(false),
            Err(error) => return Err(error.into()),
        }
        while let Some(bytes) = next_message(&mut self.input, session.is_sbe)? {
            let text = as_text(bytes, session.is_sbe)?;
            let message = Message::parse(&text);
            let handled = session.handle(&message, now, &mut self.out);
            on_message(&message, matches!(handled, Ok(true)));
            handled?;
        }
        Ok(true)
    }
}
