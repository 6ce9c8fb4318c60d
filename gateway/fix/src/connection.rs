//! The accept loop of a FIX port, and the task of each connection. Both are independent of the dialect.
//!
//! The task runs all received messages under one lock of the core, and writes all queued output at once.

use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use fix::frame::FrameError;
use fix::{Message, Version};
use fix_sessions::Rewriter;
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::gateway::{OrderGuard, is_slice_over};
use gateway_core::state::limits::PeerId;
use gateway_core::state::stale::RequestFaults;
use gateway_core::wire::fairness::{Fairness, Fault};
use gateway_core::wire::intercept::{Forwarded, forward_with};
use gateway_core::wire::listener::{Accepted, Connection, Peer, Port, Security};
use gateway_core::wire::outbox::Close;
use gateway_core::wire::protected::ProtectedConnection;
use gateway_core::wire::socket::{CLOSE_TIMEOUT, EndReason, ReadProgress};
use gateway_core::wire::threads::{Placement, Thread};
use gateway_faults::{Faults, FixInterceptor, FixRequestLog};
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, sleep_until, timeout};

use crate::dialect::Fix;
use crate::framing::FRAMING;
use crate::input::Input;
use crate::metrics::Counts;
use crate::session::{Client, Deferred, Received, Session};
use crate::translation::order_params;
use crate::{Role, dialect, session_log};

/// The timer of a connection that has no deadline.
const LONG_WAIT: Duration = Duration::from_secs(3_600);

/// The valid orders of a session are quick, so the clock is read only after this many.
const MESSAGES_PER_CLOCK_READ: usize = 8;

/// Accepts connections and serves each in its own task, until the gateway stops. `faults` is `None` unless fault
/// injection is enabled.
pub async fn accept(fix: Arc<Fix>, faults: Option<Arc<Faults>>, role: Role, mut port: Port) {
    loop {
        tokio::select! {
                    accepted = port.accept() => {
                        // The Logon decides which thread serves the connection, and a standard one needs the views.
        accepted.placement().spawn(Thread::Views, Box::pin(open(Arc::clone(&fix), faults.clone(), role, accepted)));
                    }
                    () = stopped(&fix.gateway) => return,
                }
    }
}

async fn open(fix: Arc<Fix>, faults: Option<Arc<Faults>>, role: Role, accepted: Accepted) {
    let opened = tokio::select! {
        opened = accepted.open_for(Some(FRAMING)) => opened,
        () = stopped(&fix.gateway) => None,
    };
    if let Some((socket, peer)) = opened {
        let _counted = fix.gateway.fix_connections.begin();
        // Boxed here, so that connections that send nothing use no memory for it.
        Box::pin(Task::new(&fix, faults.as_deref(), role, socket, &peer).serve()).await;
    }
}

async fn stopped(gateway: &Gateway) {
    // If the sender is dropped, that also means stop.
    let _ = gateway.stopping.clone().wait_for(|stop| *stop).await;
}

/// Shows the rewriter a received message. A connection of FIX 4.4 gets one with its first sub-id.
#[inline]
fn note_route(rewriter: &mut Option<Rewriter>, core: &OrderGuard<'_>, message: &Message<'_>) {
    if (rewriter.is_some() || Rewriter::is_needed_for(message))
        && dialect::is_for_standard_fix(core, message)
    {
        rewriter.get_or_insert_with(|| Rewriter::new(Version::Fix44)).note(message);
    }
}

/// The state of one connection.
struct Task<'a> {
    fix: &'a Fix,
    gateway: &'a Gateway,
    placement: &'a Placement,
    fairness: &'a Fairness,
    client: Client,
    /// Set while the session has cancel on disconnect. It is dropped before the socket.
    protected: Option<ProtectedConnection>,
    socket: Connection,
    input: Input,
    /// The bytes that were taken from the outbox, and how many of them are written.
    output: Vec<u8>,
    written: usize,
    /// `None` for most clients of FIX 4.4. Fault rules see the messages before it does.
    rewriter: Option<Rewriter>,
    /// `None` unless fault injection is enabled.
    interceptor: Option<FixInterceptor>,
    request_log: FixRequestLog,
    /// When the next message that fault rules hold back is due.
    held_until: Option<Instant>,
    /// A message from the interceptor that the session has deferred, and the faults that it runs with.
    deferred: Option<(Vec<u8>, RequestFaults)>,
    /// `None` until the first message.
    session: Option<(Box<dyn Session>, Arc<Counts>)>,
    /// The response to the first message, if the connection cannot be served.
    rejection: Option<ApiError>,
    progress: ReadProgress,
    /// When the input that is being handled arrived.
    received_at: Instant,
    /// The deadline of an incomplete message, or of the first one.
    incomplete_until: Option<Instant>,
    /// Whether the last message was invalid.
    has_fault: bool,
}

impl<'a> Task<'a> {
    fn new(
        fix: &'a Fix,
        faults: Option<&Faults>,
        role: Role,
        socket: Connection,
        peer: &'a Peer,
    ) -> Task<'a> {
        let gateway = &*fix.gateway;
        let (fairness, outbox, now) = (&*peer.fairness, Arc::new(gateway.outbox()), Instant::now());
        fairness.on_upgrade();
        fairness.set_outbox(&outbox);
        let rejection = match peer.security {
            Security::Forbidden => Some(ApiError::new(-1000, "This server requires TLS.")),
            _ if peer.is_spare => {
                Some(ApiError::new(-1034, "Too many open sockets: see server.sockets_max."))
            }
            _ => None,
        };
        Task {
            fix,
            gateway,
            placement: &peer.placement,
            fairness,
            interceptor: faults
                .map(|it| FixInterceptor::new(it, peer, role.port(), &outbox, order_params)),
            request_log: FixRequestLog::new(gateway.shared.request_log.clone(), role.port()),
            held_until: None,
            deferred: None,
            client: Client {
                role,
                peer: PeerId { connection: gateway.next_connection(), ..peer.id() },
                address: peer.address.ip(),
                is_local: peer.is_local(),
                is_tls: matches!(peer.security, Security::Tls(_)),
                outbox,
            },
            protected: None,
            socket,
            input: Input::new(gateway.options.request_bytes_max),
            output: Vec::new(),
            written: 0,
            rewriter: None,
            session: None,
            rejection,
            progress: ReadProgress::All,
            received_at: now,
            incomplete_until: Some(now + fairness.receive_timeout()),
            has_fault: false,
        }
    }

    async fn serve(mut self) {
        let Err(reason) = self.run().await;
        match (reason.filter(|_| !self.client.outbox.is_closed()), &mut self.session) {
            (Some(reason), Some((session, _))) => {
                if session
                    .begin_logout(&mut self.gateway.orders(self.placement.order_thread), reason)
                {
                    (self.progress, self.incomplete_until) = (ReadProgress::Some, None);
                    let _ = timeout(CLOSE_TIMEOUT, self.run()).await;
                }
            }
            (Some(reason), None) => session_log::logon_failed(&self.client, "", reason.frame().1),
            (None, _) => {}
        }
        if let Some((mut session, counts)) = self.session.take() {
            let mut core = self.gateway.orders(self.placement.order_thread);
            session.closed(&mut core, reason);
            counts.closed.increment();
        }
        self.protected = None;
        self.client.outbox.close(reason.unwrap_or(Close::LoggedOut));
        if reason.is_some() {
            self.take_output(true);
        }
        self.request_log.closed();
        self.interceptor.take().into_iter().for_each(|it| it.closed(reason.is_some()));
        if let Some(reason) = reason {
            let reason =
                if self.gateway.shared.is_draining() { Close::ShuttingDown } else { reason };
            let _ = timeout(CLOSE_TIMEOUT, self.flush_and_close(reason)).await;
        }
    }

    /// Reads and writes until one side ends the connection.
    async fn run(&mut self) -> Result<std::convert::Infallible, EndReason> {
        // One timer serves the connection's lifetime, to avoid setting and dropping one in each iteration.
        let mut timer = pin!(sleep_until(self.received_at + self.fairness.receive_timeout()));
        loop {
            let thread = self.thread();
            self.placement.move_to(thread).await;
            let has_input = self.wait(timer.as_mut()).await?;
            if has_input && self.session.is_none() {
                // Checking a Logon's signature is slow, so it waits its turn among the busy connections.
                self.fairness.yield_now().await;
                // Another node may have just added its key.
                self.gateway.catch_up_with_cluster(self.placement.order_thread).await;
            } else if has_input && self.gateway.are_clients_moving() && self.loses_later_messages()
            {
                // The input may be a Logout.
                self.gateway.catch_up_for_move().await;
            }
            let now = Instant::now();
            if has_input {
                self.received_at = now;
            }
            if self.is_intercepted() {
                // A delayed message may be due.
                self.progress = ReadProgress::Some;
            }
            if self.progress == ReadProgress::Some {
                self.read(thread, now)?;
            }
            let next = self.check_deadlines(now)?;
            self.write(now).await?;
            let next = self.held_until.take().map_or(next, |due| due.min(next));
            if next < timer.deadline() || now >= timer.deadline() {
                timer.as_mut().reset(next);
            }
            match self.progress {
                ReadProgress::Some => self.fairness.yield_now().await,
                ReadProgress::All | ReadProgress::Paused => self.fairness.yield_if_due().await,
            }
        }
    }

    fn loses_later_messages(&self) -> bool {
        self.session.as_ref().is_some_and(|(session, _)| !session.is_resumable())
    }

    fn thread(&self) -> Thread {
        self.session.as_ref().map_or(Thread::Views, |(session, _)| session.thread())
    }

    /// Waits for something to do. Returns `true` if input has arrived.
    async fn wait(&mut self, timer: impl Future<Output = ()>) -> Result<bool, EndReason> {
        if self.progress == ReadProgress::Some {
            return Ok(false);
        }
        let (is_paused, has_more) =
            (self.progress == ReadProgress::Paused, self.has_more_to_send());
        let has_input = tokio::select! {
            // Reading has priority. Otherwise a connection with constant output would never be read.
            biased;
            filled = self.input.fill(&mut self.socket), if !is_paused => match filled {
                Ok(true) => true,
                _ => return Err(None),
            },
            () = self.client.outbox.ready() => false,
            () = timer => false,
            () = self.fairness.yield_now(), if has_more => false,
            () = stopped(self.gateway), if self.session.is_none() => return Err(None),
        };
        if has_input || is_paused {
            self.progress = ReadProgress::Some;
        }
        Ok(has_input)
    }

    /// Runs the received messages until the time slice ends, or the session takes no more on this thread.
    fn read(&mut self, thread: Thread, began: Instant) -> Result<(), EndReason> {
        let (gateway, mut messages) = (self.gateway, 0);
        if thread == Thread::Views {
            // If the log cannot be read, the gateway stops.
            drop(gateway.current_views());
        }
        let mut core = gateway.orders(self.placement.order_thread);
        let received = Received::new(self.received_at, &core.state);
        while self.progress == ReadProgress::Some {
            if !self.is_reading(&core) {
                self.progress = ReadProgress::Paused;
            } else if !self.handle_next_frame(&mut core, received)? {
                self.progress = ReadProgress::All;
            } else {
                messages += 1;
                let is_quick = thread == Thread::Orders
                    && !self.has_fault
                    && messages % MESSAGES_PER_CLOCK_READ != 0;
                if self.thread() != thread || !is_quick && is_slice_over(began, &self.client.outbox)
                {
                    break;
                }
            }
        }
        if !self.fairness.set_unread(self.input.unread()) {
            return Err(Some(Close::NoRoom));
        }
        self.track_incomplete(messages, began);
        if self.protected.is_none()
            && self.session.as_ref().is_some_and(|(session, _)| session.cancels_on_disconnect())
        {
            self.protected = self.fairness.protect();
        }
        core.end_slice(self.fairness, self.client.peer.connection, messages, began);
        if self.progress == ReadProgress::Paused && self.is_reading(&core) {
            self.progress = ReadProgress::Some;
        }
        Ok(())
    }

    fn is_reading(&self, core: &OrderGuard<'_>) -> bool {
        let outbox = &self.client.outbox;
        !core.must_pause(outbox)
            && !outbox.is_closed()
            && !self.interceptor.as_ref().is_some_and(FixInterceptor::is_full)
            && self.session.as_ref().is_none_or(|(session, _)| {
                // An order that is sent again is executed, where a stop would reject it.
                session.is_reading() && !(core.state.shared.is_draining() && session.is_resumable())
            })
    }

    /// Passes the next frame to the session. All input passes here. Returns `false` if more is needed.
    fn handle_next_frame(
        &mut self,
        core: &mut OrderGuard<'_>,
        received: Received,
    ) -> Result<bool, EndReason> {
        let (is_sbe, unread) = (self.input.is_sbe(), self.input.unread());
        let version = self.input.version().unwrap_or_default();
        let has_recorded_time = self.gateway.options.clients_have_recorded_time;
        if (version == Version::Fix42 || has_recorded_time && !is_sbe) && self.rewriter.is_none() {
            self.rewriter = Some(Rewriter::new(version));
        }
        if self.session.is_none()
            && let Some(logon) = self.input.of_unknown_version()
        {
            let text = "BeginString (8) must be FIX.4.4 or FIX.4.2.";
            dialect::reject_logon(self.fix, core, &self.client, &logon, text);
            return Err(Some(Close::LoggedOut));
        }
        let held = self.next_intercepted(core);
        let frame = held.as_deref().map(Ok).or_else(|| self.input.next_frame());
        let Some(frame) = frame else { return Ok(false) };
        if let (None, Ok(bytes), Some(interceptor)) = (&held, frame, &mut self.interceptor)
            && interceptor.wants_input()
        {
            if !is_sbe {
                note_route(&mut self.rewriter, core, &Message::parse(bytes));
            }
            interceptor.receive(core, bytes);
            return Ok(true);
        }
        let message = frame.ok().filter(|_| !is_sbe).map(Message::parse);
        if let (None, Some(message)) = (&held, &message) {
            note_route(&mut self.rewriter, core, message);
        }
        if self.session.is_none() {
            let first = message.as_ref();
            self.session =
                dialect::open(self.fix, core, &self.client, version, first, self.rejection.take());
            self.session.iter().for_each(|(_, counts)| counts.opened.increment());
        }
        let Some((session, counts)) = &mut self.session else {
            if let Ok(logon) = frame {
                self.request_log.received(core, logon);
            }
            return Err(Some(Close::LoggedOut));
        };
        let is_injected = core.request_faults.rejection.is_some();
        let mut garbled = None;
        let is_too_long = frame == Err(FrameError::TooLong);
        let handled = match (&message, frame) {
            (Some(message), _) => session.handle_message(core, message, received),
            (None, Err(error)) if !is_sbe => {
                garbled = Some(error);
                Ok(Some(Fault::Invalid))
            }
            (None, frame) => Ok(session.handle_sbe_frame(core, frame, received)),
        };
        drop(message);
        let fault = match handled {
            Ok(fault) => fault,
            Err(Deferred) => {
                self.deferred = held.map(|bytes| (bytes, std::mem::take(&mut core.request_faults)));
                self.input.put_back(unread);
                return Ok(true);
            }
        };
        if let Ok(bytes) = frame {
            counts.received.increment();
            self.request_log.received(core, bytes);
        }
        if let Some(error) = garbled {
            session.handle_garbled(core, error, self.input.taken_since(unread));
        }
        // The client is not at fault for an injected error.
        let fault = fault.filter(|_| !is_injected);
        if held.is_some() {
            core.request_faults = RequestFaults::default();
        }
        if is_too_long {
            return Err(Some(Close::Unreadable));
        }
        // A valid message after a valid one changes nothing.
        if std::mem::replace(&mut self.has_fault, fault.is_some()) || fault.is_some() {
            let close = self.fairness.record_validity(fault, self.received_at);
            return close.map_or(Ok(true), |close| Err(Some(close)));
        }
        Ok(true)
    }

    /// Returns the next message that fault rules have let pass, and sets the faults that it runs with.
    #[inline]
    fn next_intercepted(&mut self, core: &mut OrderGuard<'_>) -> Option<Vec<u8>> {
        let interceptor = self.interceptor.as_mut()?;
        let Some((bytes, faults)) = self.deferred.take() else {
            return interceptor.next_message(core);
        };
        core.request_faults = faults;
        Some(bytes)
    }

    /// Unread bytes are an incomplete message only if all input was handled, not if reading is paused.
    fn track_incomplete(&mut self, messages: usize, now: Instant) {
        let running = self.incomplete_until.filter(|_| messages == 0);
        self.incomplete_until = match self.progress {
            ReadProgress::All if self.input.unread() > 0 => {
                running.or(Some(now + self.fairness.receive_timeout()))
            }
            _ => None,
        };
    }

    /// Runs the session's timer if it is due. Returns the next deadline.
    fn check_deadlines(&mut self, now: Instant) -> Result<Instant, EndReason> {
        if self.incomplete_until.is_some_and(|until| now >= until) {
            return Err(Some(Close::Unfinished));
        }
        let mut next = self.incomplete_until.unwrap_or(now + LONG_WAIT);
        if let Some((session, _)) = &mut self.session {
            if session.next_timeout().is_some_and(|due| due <= now) {
                session.handle_timer(&mut self.gateway.orders(self.placement.order_thread), now);
                if self.progress == ReadProgress::Paused && session.is_reading() {
                    self.progress = ReadProgress::Some;
                }
            }
            next = session.next_timeout().map_or(next, |due| due.min(next));
        }
        Ok(next)
    }

    fn has_more_to_send(&self) -> bool {
        self.session.as_ref().is_some_and(|(session, _)| session.has_more_to_send())
    }

    /// Writes the queued output, unless it is held for the next response.
    async fn write(&mut self, now: Instant) -> Result<(), EndReason> {
        let (load_ends, has_more) = (self.fairness.load_ends(now), self.has_more_to_send());
        let must_write = has_more || self.is_intercepted();
        let may_hold = load_ends.is_some() && !must_write && self.output.is_empty();
        if may_hold && self.fairness.hold(&self.client.outbox, now) {
            return Ok(());
        }
        match self.take_output(false) {
            Forwarded::Continue(due) => self.held_until = due,
            Forwarded::Close(close) => return Err(Some(close)),
            end @ (Forwarded::Drop | Forwarded::Reset) => {
                if end == Forwarded::Reset {
                    self.fairness.reset_on_close();
                }
                self.flush_unless_closed().await?;
                return Err(None);
            }
        }
        self.flush_unless_closed().await?;
        if self.fairness.latency().is_on() {
            self.client.outbox.written(self.fairness.latency());
        }
        if let Some((session, _)) = self.session.as_mut().filter(|_| has_more)
            && self.client.outbox.waiting_bytes() == 0
        {
            session.handle_written(&mut self.gateway.orders(self.placement.order_thread));
        }
        Ok(())
    }

    /// Moves the queued messages to `output`. All output passes here. With `is_last`,
    /// fault rules hold nothing back.
    fn take_output(&mut self, is_last: bool) -> Forwarded {
        let start = self.output.len();
        let forwarded = self.take_due(is_last);
        if let Some(rewriter) = &mut self.rewriter {
            let now = || self.gateway.orders(self.placement.order_thread).state.now();
            let client_time = self.gateway.options.clients_have_recorded_time.then(now);
            rewriter.rewrite(&mut self.output, start, client_time);
        }
        forwarded
    }

    fn take_due(&mut self, is_last: bool) -> Forwarded {
        let (outbox, output) = (&self.client.outbox, &mut self.output);
        let Some(interceptor) = self.interceptor.as_mut().filter(|it| it.is_engaged()) else {
            let start = output.len();
            let close = outbox.take(output);
            self.request_log.sent(&output[start..], &[]);
            return close.map_or(Forwarded::Continue(None), Forwarded::Close);
        };
        let number = self.session.as_ref().and_then(|(it, _)| it.last_seq_num()).unwrap_or(0);
        forward_with(outbox, is_last, |sent, is_last| {
            let forwarded = interceptor.forward(sent, number, is_last, output);
            self.request_log.sent(sent, interceptor.dropped());
            forwarded
        })
    }

    fn is_intercepted(&self) -> bool {
        self.interceptor.as_ref().is_some_and(FixInterceptor::is_engaged)
    }

    /// The listener disconnects a client that reads nothing, and the outbox one that reads too slowly.
    async fn flush_unless_closed(&mut self) -> Result<(), EndReason> {
        // Nearly always it is done at once.
        if let Poll::Ready(flushed) = poll_fn(|it| Poll::Ready(self.poll_flush(it))).await {
            return flushed.map_err(|_| None);
        }
        let outbox = Arc::clone(&self.client.outbox);
        tokio::select! {
            biased;
            flushed = poll_fn(|it| self.poll_flush(it)) => flushed.map_err(|_| None),
            () = outbox.closed() => Err(match self.take_output(true) {
                Forwarded::Close(close) => Some(close),
                _ => None,
            }),
        }
    }

    fn poll_flush(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while let Some(rest) = self.output.get(self.written..).filter(|rest| !rest.is_empty()) {
            match ready!(Pin::new(&mut self.socket).poll_write(context, rest))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.written += count,
            }
        }
        self.output.clear();
        self.written = 0;
        Poll::Ready(Ok(()))
    }

    /// Writes the last messages, and waits for the client to close. Closing with unread input would reset the
    /// connection, and the client could lose those messages.
    async fn flush_and_close(&mut self, reason: Close) -> io::Result<()> {
        poll_fn(|it| self.poll_flush(it)).await?;
        self.socket.shutdown().await?;
        for _ in 0..reason.reads_max() {
            self.input.clear();
            if !self.input.fill(&mut self.socket).await? {
                break;
            }
        }
        Ok(())
    }
}
