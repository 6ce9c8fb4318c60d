//! Requests that wait for their command's result. The core passes each one the events of its command, and the
//! request builds its own response.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use protocol::event::CommandBegan;
use protocol::fix_session::is_fix_connection;
use protocol::{AccountId, Envelope, Event};
use rustc_hash::FxHashMap;

use super::failure::Failure;
use super::limits::Statuses;
use super::order_state::OrderState;
use super::request_ids::RequestId;
use crate::latency::{RequestTiming, TraceStart};

/// The envelope of a command that no request waits for.
pub(super) const NO_REQUEST: Envelope =
    Envelope { session: u32::MAX, request: u32::MAX, ..Envelope::INTERNAL };

/// A command that was executed.
#[derive(Clone, Copy)]
pub struct ExecutedCommand<'a> {
    /// Its events, without its beginning and its end, balance changes, trades and book changes.
    pub events: &'a [Event],
    pub command: &'a CommandBegan,
    /// A position of the event log at or after its end, for [`ViewQueue::push`](super::ViewQueue::push).
    pub position: u64,
    /// The sender's order counts right after it, if another thread may have counted later events.
    pub order_counts: Option<&'a Statuses>,
    /// Its timing, if latency is measured. It ends when the response is written.
    pub measured: Option<RequestTiming>,
}

/// The state that an API keeps for a request until it can respond.
pub trait PendingRequest: Send {
    /// Called when its command was executed, and `state` has applied all its events.
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState);

    /// Called when there will be no result.
    fn fail(self: Box<Self>, why: Failure);
}

/// The sender of a command.
#[derive(Debug, Clone, Copy)]
pub struct CommandSender {
    pub account: AccountId,
    /// The result of [`OrderCore::reserve_orders`](super::OrderCore::reserve_orders), if it was called.
    pub reservation: Option<RequestId>,
    /// The `session` and `request` of its command, if the log tracks the session. Otherwise the gateway chooses them.
    pub numbers: Option<(u32, u32)>,
    /// When the request was received, if its latency is to be measured.
    pub received_at: Option<Instant>,
}

impl CommandSender {
    pub const fn of(account: AccountId) -> CommandSender {
        CommandSender { account, reservation: None, numbers: None, received_at: None }
    }
}

/// An entry of the table of pending requests.
pub struct PendingEntry {
    pub account: AccountId,
    pub id: RequestId,
    /// Whether its orders are reserved in the rate limits.
    pub has_reservation: bool,
    /// When it was sent.
    pub since: Instant,
    pub trace_start: Option<TraceStart>,
    pub request: Box<dyn PendingRequest>,
}

/// The `session`, `request` and record kind of a command whose session the log tracks.
pub(super) type SessionCommand = (u32, u32, u16);

/// The pending requests of one order thread.
#[derive(Default)]
pub struct PendingRequests {
    /// By the index in their ids.
    entries: Vec<Option<PendingEntry>>,
    count: usize,
    /// The commands that carry their session's numbers instead of their request's id, by that session. Those of one
    /// session complete in this order.
    session_commands: FxHashMap<u32, VecDeque<(SessionCommand, RequestId)>>,
}

impl PendingRequests {
    #[inline]
    pub fn len(&self) -> usize {
        self.count
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    #[inline]
    pub(super) fn insert(&mut self, entry: PendingEntry, command: Option<SessionCommand>) {
        if let Some(command @ (session, ..)) = command {
            self.session_commands.entry(session).or_default().push_back((command, entry.id));
        }
        let index = entry.id.1 as usize;
        if index >= self.entries.len() {
            self.entries.resize_with(index + 1, || None);
        }
        self.entries[index] = Some(entry);
        self.count += 1;
    }

    /// Removes and returns the request that waits for this command.
    #[inline]
    pub(super) fn take_completed(&mut self, command: &CommandBegan) -> Option<PendingEntry> {
        let CommandBegan { session, request, kind, .. } = *command;
        let mut id = (session, request);
        if is_fix_connection(session) {
            let commands = self.session_commands.get_mut(&session)?;
            let at = commands.iter().position(|(sent, _)| *sent == (session, request, kind))?;
            // Earlier commands were lost, and their requests time out.
            id = commands.drain(..=at).next_back()?.1;
        }
        let entry = self.entries.get_mut(id.1 as usize)?.take_if(|it| it.id == id)?;
        self.count -= 1;
        Some(entry)
    }

    /// Whether a request that was sent before this moment still waits.
    pub fn has_older_than(&self, moment: Instant) -> bool {
        self.entries.iter().flatten().any(|entry| entry.since <= moment)
    }

    /// Removes and returns the requests that have waited for this long.
    pub fn take_expired(&mut self, after: Duration) -> Vec<PendingEntry> {
        let late = Vec::from_iter(
            self.entries
                .iter_mut()
                .filter_map(|entry| entry.take_if(|it| it.since.elapsed() >= after)),
        );
        self.count -= late.len();
        // A session has no end here, so it is dropped when none of its requests waits.
        let is_pending = |id: &RequestId| {
            self.entries[id.1 as usize].as_ref().is_some_and(|entry| entry.id == *id)
        };
        self.session_commands.retain(|_, commands| commands.iter().any(|(_, id)| is_pending(id)));
        late
    }
}
