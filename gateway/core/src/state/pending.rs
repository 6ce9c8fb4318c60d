//! Requests that wait for their command's result. The core passes each one the events of its command, and the
//! request builds its own response.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use protocol::event::CommandBegan;
use protocol::fix_session::{FIX_CONNECTION_IDS, is_fix_connection};
use protocol::{AccountId, Envelope, Event};

use super::views::Views;
use crate::latency::{RequestTiming, TraceStart};

/// The envelope of a command that no request waits for.
pub(super) const NO_REQUEST: Envelope =
    Envelope { session: u32::MAX, request: u32::MAX, ..Envelope::INTERNAL };

/// The reason why a request gets no result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// The exchange is about to stop; nothing was sent.
    Stopping,
    /// Too many requests are pending; nothing was sent.
    Busy,
    /// The command was sent, and its outcome is unknown.
    Unknown,
}

/// A command that was executed.
#[derive(Clone, Copy)]
pub struct ExecutedCommand<'a> {
    /// Its events, without balance changes, trades and book changes, which are in the views.
    pub events: &'a [Event],
    pub command: &'a CommandBegan,
    /// Its timing, if latency is measured. It ends when the response is written.
    pub measured: Option<RequestTiming>,
}

/// The state that an API keeps for a request until it can respond.
pub trait PendingRequest: Send {
    /// Called when its command was executed, and the views have applied all its events.
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, views: &mut Views);

    /// Called when there will be no result.
    fn fail(self: Box<Self>, why: Failure);
}

/// The sender of a command.
#[derive(Debug, Clone, Copy)]
pub struct CommandSender {
    pub account: AccountId,
    /// The number of orders that the command places.
    pub orders: u32,
    /// When the request was received, if its latency is to be measured.
    pub received_at: Option<Instant>,
}

/// An entry of the table of pending requests.
pub struct PendingEntry {
    pub account: AccountId,
    /// The number of orders that its command places.
    pub orders: u32,
    /// When it was sent.
    pub since: Instant,
    pub trace_start: Option<TraceStart>,
    pub request: Box<dyn PendingRequest>,
}

/// The `session`, `request` and record kind of a command of a standard FIX connection.
pub(super) type FixCommand = (u32, u32, u16);

/// The pending requests, by the number that their command carries.
///
/// **Invariants:** a number is reused only after its response, and then with a new generation, so a late
/// result matches no request.
#[derive(Default)]
pub struct PendingRequests {
    entries: Vec<(u32, Option<PendingEntry>)>,
    free: Vec<u32>,
    count: usize,
    /// The commands of standard FIX connections, which carry other numbers, each with those of its entry. They
    /// complete in this order.
    fix_commands: VecDeque<(FixCommand, (u32, u32))>,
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

    /// The two numbers that the command of the next request carries (session, request).
    #[inline]
    pub fn next(&self) -> (u32, u32) {
        let index = self.free.last().copied().unwrap_or(self.entries.len() as u32);
        (self.entries.get(index as usize).map_or(0, |slot| slot.0), index)
    }

    /// Stores a request under the numbers that [`PendingRequests::next`] returned.
    #[inline]
    pub fn insert(&mut self, waiting: PendingEntry) {
        let index = self.free.pop().unwrap_or(self.entries.len() as u32);
        if index as usize == self.entries.len() {
            self.entries.push((0, None));
        }
        if let Some(slot) = self.entries.get_mut(index as usize) {
            slot.1 = Some(waiting);
            self.count += 1;
        }
    }

    /// Records that the next request's command carries the numbers of a FIX connection.
    pub(super) fn expect_fix_command(&mut self, command: FixCommand) {
        self.fix_commands.push_back((command, self.next()));
    }

    /// Removes and returns the request that waits for this command.
    #[inline]
    pub(super) fn take_completed(&mut self, command: &CommandBegan) -> Option<PendingEntry> {
        let CommandBegan { session, request, kind, .. } = *command;
        if !is_fix_connection(session) {
            return self.take(session, request);
        }
        let at = self.fix_commands.iter().position(|it| it.0 == (session, request, kind))?;
        // Earlier commands were lost, and their requests time out.
        let (_, (generation, index)) = self.fix_commands.drain(..=at).next_back()?;
        self.take(generation, index)
    }

    /// Removes and returns the request with these numbers.
    pub fn take(&mut self, generation: u32, index: u32) -> Option<PendingEntry> {
        let slot = self.entries.get_mut(index as usize).filter(|slot| slot.0 == generation)?;
        let waiting = slot.1.take()?;
        slot.0 = (slot.0 + 1) % FIX_CONNECTION_IDS.start;
        self.free.push(index);
        self.count -= 1;
        Some(waiting)
    }

    /// Removes and returns the requests that have waited for this long.
    pub fn take_expired(&mut self, after: Duration) -> Vec<PendingEntry> {
        let late = |(index, (generation, waiting)): (usize, &(u32, Option<PendingEntry>))| {
            let is_late = waiting.as_ref().is_some_and(|it| it.since.elapsed() >= after);
            is_late.then_some((*generation, index as u32))
        };
        let late: Vec<_> = self.entries.iter().enumerate().filter_map(late).collect();
        late.into_iter().filter_map(|(generation, index)| self.take(generation, index)).collect()
    }
}
