//! The interface between a connection and its session, which is a state machine without I/O.

use std::net::IpAddr;
use std::sync::Arc;

use fix::Message;
use fix::frame::FrameError;
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;
use gateway_core::options::Time;
use gateway_core::state::OrderState;
use gateway_core::state::limits::{CONNECTS_WINDOW_NS, PeerId};
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::{Close, Outbox};
use gateway_core::wire::threads::Thread;
use protocol::{SECOND_NS, Stamp};
use tokio::time::Instant;

use crate::Role;

/// The connection of a session.
#[derive(Debug, Clone)]
pub struct Client {
    pub role: Role,
    /// Its address, and a connection number that is unique in this gateway.
    pub peer: PeerId,
    /// Where it connects from. On a lane, `peer` has another address.
    pub address: IpAddr,
    /// Whether it is on this machine.
    pub is_local: bool,
    pub is_tls: bool,
    /// The session queues whole messages here, with [`Outbox::push_framed`]. It ends the connection with
    /// [`Outbox::close`], and then gets no more messages.
    pub outbox: Arc<Outbox>,
}

impl Client {
    /// Checks that the gateway takes this connection, and applies new events: the key may just have been added.
    /// With `rejection`, the connection cannot be served.
    pub(crate) fn admit(
        &self,
        core: &mut OrderGuard<'_>,
        rejection: Option<ApiError>,
    ) -> Result<(), ApiError> {
        rejection.map_or(Ok(()), Err)?;
        if core.state.shared.is_stopping() || core.catch_up().is_err() {
            return Err(ApiError::shutting_down());
        }
        if !core.state.shared.options.rate_limits {
            return Ok(());
        }
        let now = core.state.now();
        core.state.shared.limits().connects.attempt(self.peer.address, now).map_err(|it| {
            let (count, seconds) = (it.connects_max, CONNECTS_WINDOW_NS / SECOND_NS);
            let text = format!(
                "Too many connection attempts from IP; current limit is {count} per '{seconds}s'."
            );
            ApiError::new(-1034, text)
        })
    }
}

/// The Headline of the News that announces a stop. The text is Binance's.
pub(crate) const STOP_HEADLINE: &str = "Your connection is about to be closed. Please reconnect.";

/// SendingTime is the machine's time also in a recorded market, because FIX engines compare it with their clock.
/// The rewriter replaces it for a client whose clock shows the recording's time.
pub(crate) fn machine_time() -> Stamp {
    Stamp(platform::now_ns())
}

/// The times of a received message. The messages of one time slice share them, which saves reading the clock for each.
#[derive(Debug, Clone, Copy)]
pub struct Received {
    /// When it arrived.
    pub at: Instant,
    /// The system time when its time slice began.
    pub system_time: Stamp,
}

impl Received {
    pub(crate) fn new(at: Instant, state: &OrderState) -> Received {
        Received { at, system_time: state.shared.system_time() }
    }

    /// The exchange's time for its checks. A response must not show it, because an earlier order may have a later one.
    #[inline]
    pub(crate) fn exchange_time(self, state: &OrderState) -> Stamp {
        match state.shared.options.time {
            Time::Machine => self.system_time,
            Time::Recorded { .. } => state.now(),
        }
    }
}

/// A session has not handled a message. It must get it again, once it reads and is on the thread that it asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deferred;

/// One dialect's state for one connection. Methods that take the core are called under its lock.
///
/// The other methods are called whenever the connection's task runs. [`Outbox::interrupt`] makes it run.
pub trait Session: Send {
    /// Returns the thread that serves its connection. It gets its next message there, and on the view thread the views
    /// have all published events.
    fn thread(&self) -> Thread;

    /// Handles a message that has a valid frame. Returns a fault if the message was invalid: a long run of such
    /// messages ends the connection.
    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Deferred>;

    /// Handles bytes that are not a message. They have been skipped. After [`FrameError::TooLong`] the
    /// connection ends.
    fn handle_garbled(&mut self, core: &mut OrderGuard<'_>, error: FrameError, skipped: &[u8]);

    /// Handles a frame of FIX SBE, or the error in its framing header. Only Binance FIX gets these.
    fn handle_sbe_frame(
        &mut self,
        _core: &mut OrderGuard<'_>,
        _frame: Result<&[u8], FrameError>,
        _received: Received,
    ) -> Option<Fault> {
        Some(Fault::Invalid)
    }

    /// Returns when [`Session::handle_timer`] must be called. It may be in the past.
    fn next_timeout(&self) -> Option<Instant>;

    fn handle_timer(&mut self, core: &mut OrderGuard<'_>, now: Instant);

    /// Whether it takes messages now. If not, they wait in the socket.
    fn is_reading(&self) -> bool {
        true
    }

    /// Whether its client sends the messages again that were not read, once it has logged on elsewhere.
    fn is_resumable(&self) -> bool {
        false
    }

    fn cancels_on_disconnect(&self) -> bool {
        false
    }

    /// Whether it has output that waits for [`Session::handle_written`].
    fn has_more_to_send(&self) -> bool {
        false
    }

    /// Called when the outbox is empty, if the session has more to send.
    fn handle_written(&mut self, _core: &mut OrderGuard<'_>) {}

    /// Returns the MsgSeqNum of its last message, if fault rules may number its messages again.
    fn last_seq_num(&self) -> Option<u32> {
        None
    }

    /// Begins a Logout that cannot be queued at once. If it returns `true`, the connection runs until that is sent.
    fn begin_logout(&mut self, _core: &mut OrderGuard<'_>, _reason: Close) -> bool {
        false
    }

    /// Called once, at the end. `reason` is `None` if the client has disconnected or does not read. Otherwise
    /// the session can still queue a Logout, unless the outbox is closed.
    fn closed(&mut self, core: &mut OrderGuard<'_>, reason: Option<Close>);
}
