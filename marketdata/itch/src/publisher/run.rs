//! The thread that translates the event log and sends the packets.

use std::sync::atomic::Ordering;
use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};

use anyhow::Result;
use bus::EventReader;
use protocol::record::mix;
use protocol::{Event, Sequence, Stamp};
use store::SnapshotFacts;
use tracing::{error, info, warn};

use super::lines::Lines;
use super::resume::{Log, Resumed, SCHEMA, StartPoint, end_session};
use super::state::{FeedState, Shared};
use crate::mold::Session;
use crate::translator::WrongBook;

const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
/// How often the leader checks that it still leads, and a follower reads its log.
const LEADER_INTERVAL: Duration = Duration::from_millis(100);
const FOLLOWER_INTERVAL: Duration = Duration::from_millis(10);
/// Waking this thread and sending a packet cost more than translating. After a batch of this many commands it
/// therefore collects the next one for a while.
const BUSY_COMMANDS: u64 = 3;
const BUSY_INTERVAL: Duration = Duration::from_micros(500);
/// The events that are translated before their packets are sent.
const EVENTS_PER_BATCH: usize = 4_096;
/// At most this many packets are sent in one millisecond, which a receiver's default buffer can hold.
const PACKETS_PER_MILLISECOND: u32 = 32;
const MILLISECOND: Duration = Duration::from_millis(1);
/// The pause after the log could not be read.
const RETRY: Duration = Duration::from_secs(1);
/// How long a clean stop may go on sending.
const FINISH_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs until the stop. After an error in the log it begins again.
pub(super) fn run(shared: &Shared, log: &Log, mut lines: Lines, resend_messages: u64) {
    shared.waker.adopt_current_thread();
    let mut logged = String::new();
    while !shared.is_stopping() {
        let ended = thread::scope(|scope| {
            let Resumed { start, reader, needs_new_session, is_unsaved } = log.resume()?;
            let now = Instant::now();
            let mut feed = Feed {
                shared,
                log,
                reader,
                last: start.facts,
                resend_messages,
                has_warned: false,
                lines: &mut lines,
                scope,
                saving: None,
                can_continue: true,
                heartbeat_at: now,
                burst: (now, 0),
            };
            feed.catch_up(start, needs_new_session, is_unsaved)?;
            feed.run()
        });
        *shared.state() = FeedState::default();
        shared.metrics.is_sending.store(false, Ordering::Relaxed);
        let Err(failure) = ended else { return };
        if failure.is::<WrongBook>() {
            return error!("the ITCH feed has stopped: {failure}");
        }
        let text = format!("{failure:#}");
        if text != logged && !shared.is_stopping() {
            warn!("the ITCH feed begins again: {text}");
        }
        logged = text;
        thread::park_timeout(RETRY);
    }
}

/// Reads the log, and sends its translation.
struct Feed<'a, 'scope> {
    shared: &'scope Shared,
    log: &'scope Log,
    reader: EventReader,
    /// The last command that was translated.
    last: SnapshotFacts,
    resend_messages: u64,
    has_warned: bool,
    lines: &'a mut Lines,
    scope: &'scope Scope<'scope, 'a>,
    saving: Option<ScopedJoinHandle<'scope, ()>>,
    /// Whether the files allow a later start to continue the session.
    can_continue: bool,
    heartbeat_at: Instant,
    /// The current millisecond, and the packets that were sent in it.
    burst: (Instant, u32),
}

impl Feed<'_, '_> {
    /// Translates a batch of whole commands. Returns false if there was none.
    fn translate(&mut self, state: &mut FeedState) -> Result<bool> {
        let (FeedState { translator, messages }, last, log) =
            (&mut *state, &mut self.last, self.log);
        let mut has_read = false;
        while self.reader.poll_some(EVENTS_PER_BATCH, |seen| {
            if let Event::CommandBegan(began) = seen.event {
                (last.sequence, last.stamp, has_read) = (began.sequence.0, began.stamp.0, true);
            }
            Ok(translator.apply(seen.event, || session_name(log, seen.hash()), messages)?)
        })? && self.reader.cursor().is_none()
        {}
        if has_read {
            last.events_hash = self.reader.hash();
        }
        messages.trim(self.resend_messages);
        self.report(state);
        Ok(has_read)
    }

    fn report(&mut self, state: &mut FeedState) {
        let (metrics, left_out) = (&self.shared.metrics, state.translator.take_left_out());
        metrics.sequence.store(self.last.sequence, Ordering::Relaxed);
        metrics
            .last_message
            .store(state.translator.position().map_or(0, |it| it.1 - 1), Ordering::Relaxed);
        let Some(stock) = left_out.stock else { return };
        metrics.left_out.fetch_add(left_out.count, Ordering::Relaxed);
        if !std::mem::replace(&mut self.has_warned, true) {
            warn!(
                "ITCH: an order or trade of {stock} does not fit into 32 bits and is left out, so that book is \
                 incomplete; give the symbol a coarser tick size and lot size, or use the stream <symbol>@orders"
            );
        }
    }

    /// Translates the log up to its end without sending, and then lets the servers see the result.
    fn catch_up(
        &mut self,
        start: StartPoint,
        needs_new_session: bool,
        is_unsaved: bool,
    ) -> Result<()> {
        let shared = self.shared;
        let log = self.log;
        let mut state = FeedState { translator: start.translator, ..FeedState::default() };
        if is_unsaved && !needs_new_session {
            self.save_first(&state)?;
        }
        if let Some((session, next)) = state.translator.position() {
            state.messages.continue_session(session, next);
        }
        while self.translate(&mut state)? {
            anyhow::ensure!(!shared.is_stopping(), "stopped while it was starting");
            state.messages.skip_unsent();
            if self.reader.is_drained() {
                break;
            }
        }
        if needs_new_session {
            self.begin_new_session(&mut state)?;
        }
        if !log.is_replicated && (!self.can_continue || log.mark(log.is_standby).is_err()) {
            self.can_continue = false;
            end_session(&log.data)?;
        }
        *shared.state() = state;
        Ok(())
    }

    /// Begins a session whose name was never used, because sent messages may be missing from the log.
    fn begin_new_session(&mut self, state: &mut FeedState) -> Result<()> {
        let last = self.last;
        let name = session_name(self.log, mix(last.events_hash, platform::now_ns()));
        state.messages = Default::default();
        state.translator.begin_session(
            name,
            (Sequence(last.sequence + 1), Stamp(last.stamp)),
            &mut state.messages,
        );
        info!("ITCH: session {name} begins");
        self.save_first(state)
    }

    /// Replaces all saved files by this state.
    fn save_first(&mut self, state: &FeedState) -> Result<()> {
        let log = self.log;
        log.forget()?;
        self.can_continue = warn_if_unsaved(log.save(&self.last, &state.translator.save()));
        Ok(())
    }

    fn run(mut self) -> Result<()> {
        let shared = self.shared;
        let log = self.log;
        while !shared.is_stopping() {
            let before = self.last.sequence;
            let has_read = self.translate(&mut shared.state())?;
            let is_leader = self.send();
            if self.saving.as_ref().is_none_or(|it| it.is_finished())
                && shared.wants_save.swap(false, Ordering::AcqRel)
            {
                let last = self.last;
                let bytes = shared.state().translator.save();
                let save = move || _ = warn_if_unsaved(log.save(&last, &bytes));
                self.saving = thread::Builder::new()
                    .name("itch save".to_owned())
                    .spawn_scoped(self.scope, save)
                    .ok();
            }
            let reader = &self.reader;
            let is_busy = self.last.sequence - before >= BUSY_COMMANDS;
            if is_leader && is_busy && reader.is_drained() {
                thread::sleep(BUSY_INTERVAL);
            } else if is_leader {
                let longest = self
                    .heartbeat_at
                    .saturating_duration_since(Instant::now())
                    .min(LEADER_INTERVAL);
                shared.waker.park(|| reader.has_new_events(), longest);
            } else if !has_read || reader.is_drained() {
                thread::park_timeout(FOLLOWER_INTERVAL);
            }
        }
        if shared.finishes.load(Ordering::Acquire) { self.finish() } else { Ok(()) }
    }

    /// Sends the new messages, or a heartbeat if one is due. Returns false on a follower, which sends nothing.
    fn send(&mut self) -> bool {
        let shared = self.shared;
        let is_leader = self.log.exchange.is_leader();
        shared.metrics.is_sending.store(is_leader, Ordering::Relaxed);
        self.lines.check(&shared.metrics);
        if !is_leader {
            shared.state().messages.skip_unsent();
            // A new leader sends a heartbeat at once, so that receivers request what they have missed.
            self.heartbeat_at = Instant::now();
            return false;
        }
        while let Some(packet) = self.next_packet() {
            let now = self.pace();
            self.lines.send(&packet, &shared.metrics);
            // At least once a millisecond, also in a long burst that is too slow to need a pause.
            if self.burst.1 == 1 {
                self.lines.flush(&shared.metrics);
            }
            self.heartbeat_at = now + HEARTBEAT_INTERVAL;
        }
        self.lines.flush(&shared.metrics);
        true
    }

    fn next_packet(&self) -> Option<Vec<u8>> {
        let mut state = self.shared.state();
        match state.messages.has_unsent() {
            true => state.messages.next_packet(),
            false => state.messages.heartbeat().filter(|_| Instant::now() >= self.heartbeat_at),
        }
    }

    /// Waits until the next packet may be sent. Returns the time.
    fn pace(&mut self) -> Instant {
        if self.burst.1 >= PACKETS_PER_MILLISECOND {
            self.lines.flush(&self.shared.metrics);
            thread::sleep(MILLISECOND.saturating_sub(self.burst.0.elapsed()));
        }
        let now = Instant::now();
        if now >= self.burst.0 + MILLISECOND {
            self.burst = (now, 0);
        }
        self.burst.1 += 1;
        now
    }

    fn finish(mut self) -> Result<()> {
        let shared = self.shared;
        let log = self.log;
        let began = Instant::now();
        while began.elapsed() < FINISH_TIMEOUT && self.translate(&mut shared.state())? {
            self.send();
        }
        // A panic has been printed already.
        let _ = self.saving.take().map(ScopedJoinHandle::join);
        let is_saved = warn_if_unsaved(log.save(&self.last, &shared.state().translator.save()));
        if is_saved && self.can_continue && !log.is_replicated {
            log.mark(true)?;
        }
        Ok(())
    }
}

/// The same events give the same name on every node. Another exchange, or another format, gives another one.
fn session_name(log: &Log, events_hash: u64) -> Session {
    let cluster = log.identity.cluster;
    Session::of_hash(
        [cluster as u64, (cluster >> 64) as u64, SCHEMA].into_iter().fold(events_hash, mix),
    )
}

/// Returns whether it was saved. The feed goes on either way.
fn warn_if_unsaved(saved: Result<()>) -> bool {
    saved
        .inspect_err(|error| warn!("ITCH: the next start may begin a new session: {error:#}"))
        .is_ok()
}
