//! The handle through which a producer, such as a gateway, sends commands to a node. Each producer occupies one
//! numbered slot with its own ring, numbers its commands without gaps, and reads the responses from the event log.
//! Each join of a slot gets a new incarnation number, so the engine can reject commands of an earlier occupant.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use protocol::command::GatewayJoined;
use protocol::{Command, Envelope, Event, Origin, RejectReason, Stamp};
use store::ring::{Class, Consumer, Full, Producer, anonymous};

use crate::{EventReader, LoggedEvent, Readers, Waker};

/// See [`Slot::disable_timeout`].
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// A join without a response may have been lost. After this delay it is retried with a new nonce.
const JOIN_RETRY_DELAY: Duration = Duration::from_millis(500);
const JOIN_RETRY_DELAY_MAX: Duration = Duration::from_secs(4);

/// The most commands to run inline. For more, waking the node pays off: the producer works in parallel.
const INLINE_COMMANDS_MAX: u32 = 64;

/// The multiplier that gives the next nonce. The sequence repeats only after 2^64 steps.
const NONCE_FACTOR: u64 = 6_364_136_223_846_793_005;

/// Tracks which commands of a gateway were executed or finally rejected.
///
/// A command that arrives after a lost one is rejected too, but that rejection is not final: both commands
/// are sent again.
pub struct ExecutionTracker {
    origin: Origin,
    is_gap: bool,
}

impl ExecutionTracker {
    /// Tracks the gateway's current incarnation.
    pub fn of(gateway: &Slot) -> ExecutionTracker {
        ExecutionTracker { origin: gateway.origin, is_gap: false }
    }

    /// Returns the number of the command whose response this event completes.
    pub fn observe(&mut self, seen: &LoggedEvent<'_>) -> Option<u64> {
        match seen.event {
            Event::CommandBegan(_) => self.is_gap = false,
            Event::CommandRefused(rejected) => {
                self.is_gap |= rejected.reason == RejectReason::NumberGap;
            }
            Event::CommandAnswered(_) if !self.is_gap && Slot::is_own(&self.origin, seen) => {
                return Some(seen.command.origin.number);
            }
            _ => {}
        }
        None
    }
}

/// The producer's end of a slot. A `Slot<()>` only sends.
pub struct Slot<R = EventReader> {
    ring: Producer,
    reader: R,
    waker: Waker,
    origin: Origin,
    buffer: Vec<u8>,
    /// Commands written to the ring since the node was last notified.
    undelivered: u32,
    /// How long a response may take before the node counts as stuck.
    timeout: Duration,
    join_retry_delay: Duration,
}

impl Slot {
    /// Creates a producer and the other end of its ring, which is to be attached to the node before
    /// the producer joins. `capacity`: bytes, a power of two.
    pub fn new(
        slot: u8,
        capacity: usize,
        readers: &Readers,
        waker: Waker,
    ) -> Result<(Slot, Consumer)> {
        let (ring, consumer) = anonymous(capacity)?;
        Ok((Slot::over(ring, slot, readers, waker)?, consumer))
    }

    pub(crate) fn over(ring: Producer, slot: u8, readers: &Readers, waker: Waker) -> Result<Slot> {
        let reader = EventReader::from_now(readers)?;
        let origin = Origin { node: readers.node, slot, incarnation: 0, number: 0 };
        let (buffer, timeout) = (Vec::new(), RESPONSE_TIMEOUT);
        let (undelivered, join_retry_delay) = (0, JOIN_RETRY_DELAY);
        Ok(Slot { ring, reader, waker, origin, buffer, undelivered, timeout, join_retry_delay })
    }

    /// Disables the timeout. In a cluster, a response comes only once a majority of the nodes is running.
    pub fn disable_timeout(&mut self) {
        self.timeout = Duration::MAX;
    }

    /// Disables join retries. A single node in this process loses nothing, and without retries a slow run
    /// writes the same log as a fast one.
    pub fn join_once(&mut self) {
        self.join_retry_delay = Duration::MAX;
    }

    /// Replaces the reader with one that starts earlier, for views that need the complete history.
    pub fn read_with(&mut self, reader: EventReader) {
        self.reader = reader;
    }

    /// Drops the reader, for a producer whose threads have their own.
    pub fn without_reader(self) -> Slot<()> {
        let Slot { ring, waker, origin, buffer, undelivered, timeout, join_retry_delay, .. } = self;
        Slot { ring, reader: (), waker, origin, buffer, undelivered, timeout, join_retry_delay }
    }

    /// Was anything published since the last poll?
    pub fn has_new_events(&self) -> bool {
        self.reader.has_new_events()
    }

    /// Sets the waker of the node's sequencer, once that runs on a thread.
    pub fn set_waker(&mut self, waker: Waker) {
        self.waker = waker;
    }

    /// Takes the slot: from now on commands carry the incarnation of this join. `poll_node` lets the node run
    /// when it has no thread of its own.
    pub fn join(&mut self, nonce: u64, poll_node: impl FnMut() -> Result<()>) -> Result<()> {
        self.join_after(&[], nonce, poll_node)
    }

    /// As [`Slot::join`], but each attempt first sends `first` (such as `Genesis`), which may be lost too.
    pub fn join_after(
        &mut self,
        first: &[Command],
        mut nonce: u64,
        mut poll_node: impl FnMut() -> Result<()>,
    ) -> Result<()> {
        let began = Instant::now();
        let (mut incarnation, own) = (None, (self.origin.node, self.origin.slot));
        let (mut requested_at, mut join_retry_delay) = (began, self.join_retry_delay);
        self.request_join(first, nonce);
        while incarnation.is_none() {
            poll_node()?;
            self.reader.poll(|seen| {
                if let Event::GatewayAdmitted(admitted) = seen.event
                    && (admitted.node, admitted.slot) == own
                    && admitted.nonce == nonce
                {
                    incarnation = Some(admitted.incarnation);
                }
                Ok(())
            })?;
            if began.elapsed() > self.timeout {
                bail!("the node does not respond");
            }
            if incarnation.is_none() && requested_at.elapsed() > join_retry_delay {
                // Only the response to the latest attempt counts.
                nonce = nonce.wrapping_mul(NONCE_FACTOR).wrapping_add(1);
                requested_at = Instant::now();
                // Between distant nodes the response takes longer than the initial delay.
                join_retry_delay = join_retry_delay.saturating_mul(2).min(JOIN_RETRY_DELAY_MAX);
                self.request_join(first, nonce);
            }
        }
        self.adopt(incarnation.unwrap_or_default());
        Ok(())
    }

    /// Continues with the incarnation of a join that is in the log.
    pub fn adopt(&mut self, incarnation: u32) {
        (self.origin.incarnation, self.origin.number) = (incarnation, 0);
    }

    /// Sends a join, and does not wait for it.
    pub fn request_join(&mut self, first: &[Command], nonce: u64) {
        let origin = Origin { number: 0, ..self.origin };
        let join =
            GatewayJoined { envelope: Envelope { origin, ..Envelope::INTERNAL }, nonce }.into();
        // If the ring is full, the join is retried like a lost one.
        let _ = first.iter().chain([&join]).try_for_each(|command| self.push(command));
    }

    /// Whether this gateway's current incarnation sent the command that `seen` belongs to.
    pub fn is_own(origin: &Origin, seen: &LoggedEvent<'_>) -> bool {
        let Origin { node, slot, incarnation, .. } = seen.command.origin;
        (node, slot, incarnation) == (origin.node, origin.slot, origin.incarnation)
    }

    /// Calls `on_event` for every newly published event, of any producer. Returns true if there were any.
    pub fn poll(&mut self, on_event: impl FnMut(LoggedEvent<'_>) -> Result<()>) -> Result<bool> {
        self.reader.poll(on_event)
    }
}

impl<R> Slot<R> {
    /// Numbers a command, sends it and wakes the node. `Full`: nothing was sent, try again later.
    #[inline]
    pub fn send(&mut self, mut command: Command, deadline: Stamp) -> Result<(), Full> {
        self.add(&mut command, deadline)?;
        self.wake();
        Ok(())
    }

    /// As [`Slot::send`], but does not wake a sleeping node. Call [`Slot::wake`] or [`Slot::deliver`] once
    /// for the batch.
    #[inline]
    pub fn add(&mut self, command: &mut Command, deadline: Stamp) -> Result<(), Full> {
        let number = self.origin.number + 1;
        let envelope = command.envelope_mut();
        envelope.origin = Origin { number, ..self.origin };
        envelope.deadline = deadline;
        self.put(command)?;
        self.origin.number = number;
        Ok(())
    }

    /// Wakes the node if it sleeps.
    #[inline]
    pub fn wake(&mut self) {
        self.undelivered = 0;
        self.waker.wake();
    }

    /// Gets the pending commands to the engine. If they are few and the node sleeps in this process, they run
    /// inline on this thread and the result is true. Otherwise the node is woken.
    pub fn deliver(&mut self) -> bool {
        match std::mem::take(&mut self.undelivered) {
            0 => false,
            count => {
                let is_done = count <= INLINE_COMMANDS_MAX && self.waker.run_inline();
                if !is_done {
                    self.wake();
                }
                is_done
            }
        }
    }

    /// Sends a command without numbering it, and wakes the node: for commands that carry no number, and tests.
    pub fn push(&mut self, command: &Command) -> Result<(), Full> {
        self.put(command)?;
        self.wake();
        Ok(())
    }

    /// As [`Slot::push`], without waking the node.
    pub fn put(&mut self, command: &Command) -> Result<(), Full> {
        self.buffer.clear();
        command.encode(&mut self.buffer);
        let class = if command.may_use_reserve() { Class::Urgent } else { Class::Order };
        self.ring.push(&self.buffer, class)?;
        self.undelivered = self.undelivered.saturating_add(1);
        Ok(())
    }

    /// Commands sent in this incarnation.
    pub fn sent(&self) -> u64 {
        self.origin.number
    }

    pub fn origin(&self) -> Origin {
        self.origin
    }
}
