//! The main loop of the load generator: it sends the orders that are due, reads and counts responses, and
//! sleeps.

mod batches;
pub mod failover;
mod outcome;
mod sbe_responses;
mod waiting;

pub use batches::Batches;

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use fix::{Message, msg_type, tag};
use protocol::{MILLISECOND_NS, Stamp};
use sdk::{Endpoint, shown, unix_ms};
use tls::client::BlockingStream;
use websocket::frame::write_client_text;
use websocket::{Decoder, ReadBuffer, Role};

use self::outcome::{
    Outcome, Recorded, ResponseReport, accepted, error_code, is_above_zero, recorded,
};
use super::error::LoadError;
use super::fix_link::{self, FixLink, FixResponse};
use super::flow::{Flow, Kind, WrittenOrder, push_number};
use super::latency::Latencies;
use super::options::LoadOptions;
use super::pauses::PauseWatch;
use super::report::{Counts, LoadReport, Progress};
use super::schedule::Schedule;
use crate::fix_client::{self, FixConnection};
use crate::sbe_messages::read_fix_report;
use crate::session::{
    MESSAGE_BYTES_MAX, RawConnection, SETUP_TIMEOUT, SessionError, cancel_all, log_on, subscribe,
    subscribe_in_sbe,
};
use crate::usage::CpuTime;
use sdk::scan::{self, response_head};

/// A connection with more unwritten bytes than this gets no further orders.
const UNWRITTEN_MAX: usize = 1 << 20;

/// An order counts as late if it is sent more than this after it was due.
const LATE_NS: u64 = 1_000_000;

/// The time to wait for the last responses.
const DRAIN: Duration = Duration::from_secs(5);

/// The time for which the other connections are still read after one was lost.
const DISCONNECT_DRAIN: Duration = Duration::from_millis(200);

const PROGRESS_NS: u64 = 1_000_000_000;

const STOP_NOTICE: &[u8] = br#"{"event":{"e":"serverShutdown""#;

/// The number that marks an unused entry of the in-flight table.
const FREE: u64 = u64::MAX;

struct Connection {
    stream: BlockingStream,
    input: ReadBuffer,
    decoder: Decoder,
    out: Vec<u8>,
    /// Bytes of `out` that are written.
    written: usize,
    account: usize,
    /// The first connection of its account. Its user data stream reports which orders have left the book.
    is_primary: bool,
    /// The server has announced that it stops.
    has_stop_notice: bool,
    /// `None` on the WebSocket API.
    fix: Option<FixLink>,
}

/// An order in flight.
#[derive(Clone, Copy)]
struct InFlightOrder {
    number: u64,
    intended_ns: u64,
    sent_ns: u64,
    order_id: u64,
    symbol: u32,
    account: u32,
    kind: Kind,
}

const FREE_ENTRY: InFlightOrder = InFlightOrder {
    number: FREE,
    intended_ns: 0,
    sent_ns: 0,
    order_id: 0,
    symbol: 0,
    account: 0,
    kind: Kind::Trade,
};

/// A response that has been read but not yet counted.
struct Response {
    number: u64,
    received_ns: u64,
    outcome: Outcome,
}

/// The error code for an order that the server does not know, or no longer knows.
const CODE_CANCEL_REJECTED: i64 = -2011;

pub(super) struct LoadDriver {
    options: LoadOptions,
    connections: Vec<Connection>,
    receiver: Receiver,
    schedule: Schedule,
    flow: Flow,
    start: Instant,
    /// The next order to send.
    next: u64,
    /// Number of the first order that is not sent.
    total: u64,
    /// The number of wake-ups that sent something.
    wake_ups: usize,
}

/// The state that is updated when responses are read.
struct Receiver {
    /// Indexed by order number modulo the length, which is a power of two.
    entries: Vec<InFlightOrder>,
    responses: Vec<Response>,
    counts: Counts,
    recorder: Option<File>,
    /// Lines of the recorder not yet written.
    lines: Vec<u8>,
    /// The JSON responses that were read since the caller last took them. `None` if nobody wants them.
    reports: Option<Vec<ResponseReport>>,
    /// Symbol texts, by symbol, for the recorder.
    symbols: Vec<String>,
    in_flight: u64,
    /// The time window in which responses count for the throughput.
    window_ns: (u64, u64),
}

impl LoadDriver {
    pub(super) fn open(options: LoadOptions) -> Result<LoadDriver, LoadError> {
        options.check()?;
        Endpoint::parse(&options.ws).map_err(LoadError::Url)?;
        let connections = (0..options.connections)
            .map(|connection| {
                Connection::open(&options, connection)
                    .map_err(|error| LoadError::Session { connection, error })
            })
            .collect::<Result<Vec<_>, _>>()?;
        let schedule = Schedule::new(options.rate, options.peaks);
        let orders = |time: Duration| schedule.due(time.as_nanos() as u64).saturating_sub(1);
        let total = orders(options.warm_up + options.duration);
        let flow = Flow::new(&options);
        let receiver = Receiver::new(&options)?;
        let start = Instant::now();
        let (next, wake_ups) = (0, 0);
        Ok(LoadDriver {
            options,
            connections,
            receiver,
            schedule,
            flow,
            start,
            next,
            total,
            wake_ups,
        })
    }

    pub(super) fn run(
        mut self,
        mut progress: impl FnMut(&Progress),
        stop: &AtomicBool,
    ) -> Result<LoadReport, LoadError> {
        if self.options.wakes_for_responses {
            // Without it, orders are only sent a little later.
            let _ = platform::linux::use_precise_sleeps();
        }
        self.start = Instant::now();
        if self.options.watches_pauses {
            let (measured_from, _) = self.receiver.window_ns;
            self.receiver.counts.pause_watch = PauseWatch::start(self.start, measured_from);
        }
        let sent = self.send_all(&mut progress, stop).and_then(|()| self.drain());
        if sent.is_ok() {
            self.log_out();
        }
        if let Err(error) = sent {
            self.handle_disconnect(error)?;
        } else if self.options.cancel_at_end {
            self.cancel_open_orders();
        }
        let mut counts = self.receiver.counts;
        counts.report.missing_responses = self.receiver.in_flight;
        Ok(counts.finish())
    }

    /// Sends until everything is sent, the time is over or `stop` is set. Records the cost in every case.
    fn send_all(
        &mut self,
        progress: &mut impl FnMut(&Progress),
        stop: &AtomicBool,
    ) -> Result<(), LoadError> {
        let mut before = None;
        let ended = self.pump(progress, stop, &mut before);
        let now = self.elapsed_ns();
        let (cpu, first) = before.unwrap_or_else(|| (CpuTime::now(), self.next));
        let report = &mut self.receiver.counts.report;
        report.cpu = CpuTime::now().since(cpu);
        report.measured_sent = self.next - first;
        let (window_start, window_end) = self.receiver.window_ns;
        // At a low rate the last order is sent long before the end.
        let end = if self.next == self.total { now.max(window_end) } else { now };
        report.measured = Duration::from_nanos(end.saturating_sub(window_start));
        report.never_sent = self.schedule.due(now).min(self.total).saturating_sub(self.next);
        ended
    }

    /// Sets `before` to the CPU time and the next order number at the start of the measurement.
    fn pump(
        &mut self,
        progress: &mut impl FnMut(&Progress),
        stop: &AtomicBool,
        before: &mut Option<(CpuTime, u64)>,
    ) -> Result<(), LoadError> {
        let (window_start, end) = self.receiver.window_ns;
        let mut next_progress = PROGRESS_NS;
        let mut now = self.elapsed_ns();
        while now < end && self.next < self.total && !stop.load(Ordering::Relaxed) {
            if now >= window_start && before.is_none() {
                *before = Some((CpuTime::now(), self.next));
            }
            if now >= next_progress {
                progress(&self.progress(now, next_progress / PROGRESS_NS));
                next_progress += PROGRESS_NS;
            }
            self.send_due(now)?;
            self.receive()?;
            self.sleep();
            now = self.elapsed_ns();
        }
        // If the last sleep overshot the end, the orders that were due before the end must still be sent.
        if stop.load(Ordering::Relaxed) { Ok(()) } else { self.send_due(now) }
    }

    fn elapsed_ns(&self) -> u64 {
        self.start.elapsed().as_nanos() as u64
    }

    fn progress(&mut self, now: u64, second: u64) -> Progress {
        let ends_interval = |interval: Duration| second.is_multiple_of(interval.as_secs());
        let interval = self.receiver.counts.interval.as_mut();
        let ended = interval.filter(|_| self.options.latency_interval.is_some_and(ends_interval));
        let interval_latency = ended.map(|latencies| std::mem::take(latencies).percentiles());
        let watch =
            self.receiver.counts.pause_watch.as_mut().filter(|_| interval_latency.is_some());
        let interval_pauses = watch.map(PauseWatch::take_interval);
        Progress {
            elapsed: Duration::from_nanos(now),
            responses: self.receiver.counts.report.responses,
            in_flight: self.receiver.in_flight,
            interval_latency,
            interval_pauses,
        }
    }

    /// Writes every order that is due, as far as the connections and the in-flight limit allow.
    fn send_due(&mut self, now: u64) -> Result<(), LoadError> {
        let due = self.schedule.due(now).min(self.total);
        if self.next < due {
            let timestamp_ms = unix_ms();
            self.wake_ups = self.wake_ups.wrapping_add(1);
            while self.next < due {
                let rotation = if self.options.spread { self.next as usize } else { self.wake_ups };
                let index = rotation % self.connections.len();
                if !self.send(index, timestamp_ms, self.schedule.intended_ns(self.next)) {
                    break;
                }
                if self.options.spread {
                    self.flush(index)?;
                }
            }
        }
        (0..self.connections.len()).try_for_each(|index| self.flush(index))
    }

    fn flush(&mut self, index: usize) -> Result<(), LoadError> {
        let flushed = self.connections[index].flush();
        flushed.map_err(|error| LoadError::Session { connection: index, error })
    }

    /// Puts the next order into a connection's buffer; `false` when there is no room for it.
    #[inline]
    fn send(&mut self, index: usize, timestamp_ms: u64, intended_ns: u64) -> bool {
        let number = self.next;
        let is_at_limit = self.receiver.in_flight >= self.options.in_flight_max as u64;
        let connection = &mut self.connections[index];
        let entries = &mut self.receiver.entries;
        let position = number as usize & (entries.len() - 1);
        let entry = &mut entries[position];
        if is_at_limit || entry.number != FREE || connection.out.len() >= UNWRITTEN_MAX {
            return false;
        }
        let account = connection.account;
        let written = connection.write(&mut self.flow, number, timestamp_ms);
        let sent_ns = self.start.elapsed().as_nanos() as u64;
        *entry = InFlightOrder {
            number,
            intended_ns,
            sent_ns,
            order_id: written.order_id,
            symbol: written.symbol as u32,
            account: account as u32,
            kind: written.kind,
        };
        self.receiver.in_flight += 1;
        let report = &mut self.receiver.counts.report;
        report.sent += 1;
        report.late += u64::from(sent_ns.saturating_sub(intended_ns) > LATE_NS);
        self.next += 1;
        true
    }

    /// Reads all connections and counts the responses.
    fn receive(&mut self) -> Result<(), LoadError> {
        let read = self.readable().into_iter().try_for_each(|index| self.receive_from(index));
        // What was read before a connection broke counts too.
        self.receiver.settle(&mut self.flow)?;
        read
    }

    fn receive_from(&mut self, index: usize) -> Result<(), LoadError> {
        let Some(connection) = self.connections.get_mut(index) else { return Ok(()) };
        let received = self.receiver.receive(connection, index, &mut self.flow, self.start);
        received.map_err(|error| LoadError::Session { connection: index, error })
    }

    /// Waits for the responses to all sent orders.
    fn drain(&mut self) -> Result<(), LoadError> {
        let deadline = Instant::now() + DRAIN;
        while self.receiver.in_flight > 0 && Instant::now() < deadline {
            (0..self.connections.len()).try_for_each(|index| self.flush(index))?;
            self.receive()?;
            self.sleep();
        }
        Ok(())
    }

    /// Ends the FIX sessions. Without a Logout, Binance FIX keeps their SenderCompIDs in use for a while.
    fn log_out(&mut self) {
        for connection in &mut self.connections {
            let Some(link) = &mut connection.fix else { continue };
            link.session.send(msg_type::LOGOUT, fix_client::now(), &mut connection.out, |_| {});
            // A failure does not affect the results.
            let _ = connection.flush();
        }
    }

    /// Handles a tolerated connection loss by reading what the other connections still have.
    fn handle_disconnect(&mut self, error: LoadError) -> Result<(), LoadError> {
        if !self.options.tolerate_disconnect || !matches!(error, LoadError::Session { .. }) {
            return Err(error);
        }
        self.receiver.counts.report.disconnected = true;
        let deadline = Instant::now() + DISCONNECT_DRAIN;
        while Instant::now() < deadline {
            for index in 0..self.connections.len() {
                // An error here only means that this connection is lost too.
                let _ = self.receive_from(index);
            }
            self.receiver.settle(&mut self.flow)?;
            self.sleep();
        }
        Ok(())
    }

    /// Cancels the remaining orders, on separate connections. A failure does not affect the results.
    fn cancel_open_orders(&self) {
        for credentials in self.options.credentials.iter().take(self.options.connections) {
            let Ok(mut socket) = log_on(&self.options.ws, credentials, SETUP_TIMEOUT) else {
                return;
            };
            for symbol in &self.options.symbols {
                let _ = cancel_all(&mut socket, &symbol.symbol);
            }
        }
    }
}

impl Connection {
    fn open(options: &LoadOptions, index: usize) -> Result<Connection, SessionError> {
        let accounts = options.credentials.len();
        let (account, is_primary) = (index % accounts, index < accounts);
        let mut socket = log_on(&options.ws, &options.credentials[account], SETUP_TIMEOUT)?;
        if is_primary {
            for symbol in &options.symbols {
                cancel_all(&mut socket, &symbol.symbol)?;
            }
        }
        let (raw, fix) = match &options.fix {
            None => {
                let raw = if options.uses_sbe {
                    subscribe_in_sbe(&options.ws, &options.credentials[account])?
                } else {
                    subscribe(socket)?
                };
                (raw, None)
            }
            Some(fix) => {
                let (link, FixConnection { stream, input, out }) =
                    FixLink::open(fix, &fix.keys[account], index, options.run, options.uses_sbe)?;
                (RawConnection { stream, input, out }, Some(link))
            }
        };
        Ok(Connection { is_primary, fix, ..Connection::of(raw, account)? })
    }

    /// The primary connection of an account on the WebSocket API.
    fn of(raw: RawConnection, account: usize) -> Result<Connection, SessionError> {
        let RawConnection { stream, input, out } = raw;
        stream.socket().set_nonblocking(true)?;
        let decoder = Decoder::new(Role::Client, MESSAGE_BYTES_MAX);
        Ok(Connection {
            stream,
            input,
            decoder,
            out,
            written: 0,
            account,
            is_primary: true,
            has_stop_notice: false,
            fix: None,
        })
    }

    /// Puts the flow's next request into the buffer.
    #[inline]
    fn write(&mut self, flow: &mut Flow, number: u64, timestamp_ms: u64) -> WrittenOrder {
        if let Some(link) = &mut self.fix {
            let now = Stamp(timestamp_ms.saturating_mul(MILLISECOND_NS));
            return link.write(flow, (self.account, number), now, &mut self.out);
        }
        write_client_text(&mut self.out, |out| flow.write(self.account, number, timestamp_ms, out))
    }

    /// Writes as much as the socket accepts now.
    fn flush(&mut self) -> Result<(), SessionError> {
        while self.written < self.out.len() {
            match self.stream.write(self.out.get(self.written..).unwrap_or_default()) {
                Ok(0) => return Err(SessionError::Closed),
                Ok(count) => self.written += count,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error.into()),
            }
        }
        self.out.clear();
        self.written = 0;
        match self.stream.flush() {
            Err(error) if error.kind() != io::ErrorKind::WouldBlock => Err(error.into()),
            _ => Ok(()),
        }
    }
}

impl Receiver {
    fn new(options: &LoadOptions) -> Result<Receiver, LoadError> {
        let open = |path| OpenOptions::new().create(true).append(true).open(path);
        let recorder =
            options.recorder.as_ref().map(open).transpose().map_err(LoadError::Recorder)?;
        let window_start = options.warm_up.as_nanos() as u64;
        let mut counts = Counts::new(options.symbols.len());
        counts.interval = options.latency_interval.map(|_| Latencies::new());
        Ok(Receiver {
            entries: vec![FREE_ENTRY; options.in_flight_max.next_power_of_two()],
            responses: Vec::new(),
            counts,
            recorder,
            lines: Vec::new(),
            reports: None,
            symbols: options.symbols.iter().map(|symbol| symbol.symbol.clone()).collect(),
            in_flight: 0,
            window_ns: (window_start, window_start + options.duration.as_nanos() as u64),
        })
    }

    /// Reads one socket until it is empty.
    fn receive(
        &mut self,
        connection: &mut Connection,
        index: usize,
        flow: &mut Flow,
        start: Instant,
    ) -> Result<(), SessionError> {
        loop {
            let room = connection.input.free_space();
            let room_length = room.len();
            let count = match connection.stream.read(room) {
                Ok(0) => return Err(SessionError::Closed),
                Ok(count) => count,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Err(error.into()),
            };
            connection.input.advance(count);
            let received_ns = start.elapsed().as_nanos() as u64;
            self.read_frames(connection, index, flow, received_ns)?;
            if count < room_length {
                return Ok(());
            }
        }
    }

    fn read_frames(
        &mut self,
        connection: &mut Connection,
        index: usize,
        flow: &mut Flow,
        received_ns: u64,
    ) -> Result<(), SessionError> {
        if let Some(link) = &mut connection.fix {
            let account = connection.is_primary.then_some(connection.account);
            let is_sbe = link.session.is_sbe;
            while let Some(bytes) = fix_client::next_message(&mut connection.input, is_sbe)? {
                let report =
                    if is_sbe { read_fix_report(bytes) } else { fix_link::read_report(bytes) };
                if report.is_some_and(|report| {
                    self.count_fix_report(link, report, account, flow, received_ns)
                }) {
                    continue;
                }
                let text = fix_client::as_text(bytes, is_sbe)?;
                let message = Message::parse(&text);
                if link.session.handle(&message, fix_client::now, &mut connection.out)? {
                    self.read_report(&message, account, flow);
                    self.read_fix_response(link, &message, index, received_ns);
                }
            }
            return Ok(());
        }
        let Connection { decoder, input, out, .. } = connection;
        while let Some(message) = decoder.next_message(input, out)? {
            let text = match message {
                websocket::Message::Text(text) => text.as_bytes(),
                websocket::Message::Binary(bytes) => {
                    let account = connection.is_primary.then_some(connection.account);
                    self.read_sbe_message(bytes, index, account, flow, received_ns);
                    continue;
                }
                websocket::Message::Close => return Err(SessionError::Closed),
                _ => continue,
            };
            if !scan::is_event(text) {
                self.read_response(text, index, received_ns);
                continue;
            }
            self.counts.report.user_events += 1;
            connection.has_stop_notice |= text.starts_with(STOP_NOTICE);
            if connection.is_primary
                && let Some(order_id) = scan::closed_order(text)
            {
                flow.order_closed(connection.account, order_id);
            }
        }
        Ok(())
    }

    /// Reads one response, which [`Receiver::settle`] counts later.
    fn read_response(&mut self, message: &[u8], connection: usize, received_ns: u64) {
        let entry = response_head(message).and_then(|head| Some((head, self.entry(head.id)?)));
        let Some((head, entry)) = entry else {
            // A rejection without a request id, for example because the API key was deleted meanwhile.
            return self.counts.rejected(error_code(message), || shown(message));
        };
        if self.recorder.is_some() {
            self.record(connection, entry, recorded(entry.kind, head.status, message));
        }
        if let Some(reports) = &mut self.reports {
            reports.push(ResponseReport::of(head, message, received_ns));
        }
        let outcome = match head.status {
            200 => accepted(entry.kind, message),
            _ => Outcome::Rejected { code: error_code(message), text: shown(message) },
        };
        self.responses.push(Response { number: head.id, received_ns, outcome });
    }

    /// Counts an execution report as a user event. `account` is set on the account's primary connection.
    fn read_report(&mut self, message: &Message<'_>, account: Option<usize>, flow: &mut Flow) {
        if message.msg_type() != msg_type::EXECUTION_REPORT {
            return;
        }
        self.counts.report.user_events += 1;
        if let (Some(account), "FILLED" | "EXPIRED") = (account, fix_link::status(message))
            && let Ok(Some(order_id)) = message.number(tag::ORDER_ID)
        {
            flow.order_closed(account, order_id);
        }
    }

    /// Like [`Receiver::read_response`], for a FIX message that may be a response.
    fn read_fix_response(
        &mut self,
        link: &mut FixLink,
        message: &Message<'_>,
        connection: usize,
        received_ns: u64,
    ) {
        let Some(response) = link.response(message) else { return };
        let (FixResponse::Report(number) | FixResponse::Rejection { number, .. }) = response;
        let Some(entry) = self.entry(number) else { return };
        let field = |tag| message.get(tag).unwrap_or(b"-");
        let order_id = message.number(tag::ORDER_ID).ok().flatten().unwrap_or(0);
        let outcome = match response {
            FixResponse::Rejection { code, .. } => {
                Outcome::Rejected { code, text: shown(field(tag::TEXT)) }
            }
            _ if entry.kind.rests() && fix_link::is_open(message) => Outcome::Open(order_id),
            _ => Outcome::Done(is_above_zero(field(tag::CUM_QTY))),
        };
        if self.recorder.is_some() {
            let name =
                if entry.kind == Kind::Cancel { tag::ORIG_CL_ORD_ID } else { tag::CL_ORD_ID };
            let words = [field(name), fix_link::status(message).as_bytes(), field(tag::CUM_QTY)];
            let result = match outcome {
                Outcome::Rejected { code, .. } => Err(code),
                _ => Ok((order_id, words)),
            };
            self.record(connection, entry, result);
        }
        self.responses.push(Response { number, received_ns, outcome });
    }

    /// The order in flight with this number.
    #[inline]
    fn entry(&self, number: u64) -> Option<InFlightOrder> {
        let position = number as usize & (self.entries.len() - 1);
        self.entries.get(position).copied().filter(|entry| entry.number == number && number != FREE)
    }

    fn record(&mut self, connection: usize, entry: InFlightOrder, result: Recorded<'_>) {
        let lines = &mut self.lines;
        push_number(lines, connection as u64);
        lines.push(b' ');
        push_number(lines, entry.number);
        let symbol = self.symbols.get(entry.symbol as usize).map_or("-", String::as_str);
        for word in [entry.kind.as_str(), symbol] {
            lines.push(b' ');
            lines.extend_from_slice(word.as_bytes());
        }
        let (order_id, words) = match result {
            Ok(accepted) => accepted,
            // Writing to a Vec does not fail.
            Err(code) => return drop(writeln!(lines, " - - {code} -")),
        };
        lines.push(b' ');
        push_number(lines, order_id);
        for word in words {
            lines.push(b' ');
            lines.extend_from_slice(word);
        }
        lines.push(b'\n');
    }

    /// Counts the responses that were read, once they are in the recorder's file.
    fn settle(&mut self, flow: &mut Flow) -> Result<(), LoadError> {
        if let Some(recorder) = &mut self.recorder
            && !self.lines.is_empty()
        {
            recorder.write_all(&self.lines).map_err(LoadError::Recorder)?;
            self.lines.clear();
        }
        let mut responses = std::mem::take(&mut self.responses);
        for response in responses.drain(..) {
            self.count(response, flow);
        }
        self.responses = responses;
        if let Some(watch) = &mut self.counts.pause_watch {
            watch.update();
        }
        Ok(())
    }

    #[inline]
    fn count(&mut self, response: Response, flow: &mut Flow) {
        // A duplicate response no longer has an entry.
        let Some(entry) = self.entry(response.number) else { return };
        let position = response.number as usize & (self.entries.len() - 1);
        self.entries[position].number = FREE;
        self.in_flight -= 1;
        let counts = &mut self.counts;
        counts.report.responses += 1;
        if (self.window_ns.0..self.window_ns.1).contains(&response.received_ns) {
            counts.measured_responses += 1;
        }
        if entry.intended_ns >= self.window_ns.0 {
            counts.latency.record(response.received_ns.saturating_sub(entry.intended_ns));
            if let Some(interval) = &mut counts.interval {
                interval.record(response.received_ns.saturating_sub(entry.intended_ns));
            }
            if let Some(watch) = &mut counts.pause_watch {
                watch.record(entry.intended_ns..response.received_ns);
            }
            counts.service.record(response.received_ns.saturating_sub(entry.sent_ns));
            let executed = &mut counts.report.by_symbol[entry.symbol as usize];
            executed.responses += 1;
            match response.outcome {
                Outcome::Open(_) => executed.rested += 1,
                Outcome::Done(_) if entry.kind == Kind::Cancel => executed.canceled += 1,
                Outcome::Done(is_filled) => executed.filled += u64::from(is_filled),
                Outcome::Rejected { .. } => {}
            }
        }
        self.count_outcome(entry, response.outcome, flow);
    }

    fn count_outcome(&mut self, entry: InFlightOrder, outcome: Outcome, flow: &mut Flow) {
        let (account, symbol) = (entry.account as usize, entry.symbol as usize);
        let report = &mut self.counts.report;
        let mut open = None;
        match outcome {
            Outcome::Open(order_id) => {
                report.rested += 1;
                open = Some(order_id);
            }
            Outcome::Done(executed) => match entry.kind {
                Kind::Rest | Kind::Near => report.rested += 1,
                Kind::Cancel => report.canceled += 1,
                Kind::Trade => {
                    report.traded += 1;
                    report.filled += u64::from(executed);
                }
            },
            Outcome::Rejected { code, text } => {
                if entry.kind == Kind::Cancel && code != CODE_CANCEL_REJECTED {
                    flow.cancel_rejected(account, symbol, entry.order_id);
                }
                self.counts.rejected(code, || text);
            }
        }
        if entry.kind.rests() {
            flow.on_resting_response(account, symbol, entry.kind, open);
        }
    }
}
