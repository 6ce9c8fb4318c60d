//! A load test of market data streams: many subscribers on one thread. Each checks that it gets every message
//! (trade ids increase by one, and each depth update begins where the last one ended) and measures the
//! latency of messages.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;
use std::time::{Duration, Instant};

use platform::process::memory_bytes;
use sdk::{Endpoint, SocketError, shown, unix_us};
use serde_json::json;
use tls::Stream;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::task::{JoinHandle, LocalSet};
use websocket::frame::write_client_text;
use websocket::{Codec, Message, Role};

use bots::open_socket;
use load::CpuTime;
use load::{Latencies, Percentiles, PercentilesHeading};
use load::{MESSAGE_BYTES_MAX, SessionError};
use sdk::scan::{number_after, text_after};

/// The initial size of a subscriber's receive buffer.
const RECEIVE_CAPACITY: usize = 8 << 10;

/// Subscribers that connect at the same time: below the usual backlog of a listening socket.
const CONNECTING_MAX: usize = 64;

/// How long one subscriber may take to connect.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of failure texts that are kept.
const TEXTS_MAX: usize = 5;

#[derive(Debug, Clone)]
pub struct FanoutOptions {
    /// `ws://host:port`.
    pub ws: String,
    /// Streams of every subscriber, such as `btcusdt@trade` and `btcusdt@depth@100ms`.
    pub streams: Vec<String>,
    pub subscribers: usize,
    /// Counted from the time when all are connected.
    pub duration: Duration,
}

/// The combined results of all subscribers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FanoutReport {
    pub connected: u64,
    /// Could not connect.
    pub failed: u64,
    /// Lost their connection before the end.
    pub disconnects: u64,
    pub messages: u64,
    pub bytes: u64,
    /// Of `messages`: trades, and depth updates with `U` and `u`.
    pub trades: u64,
    pub depth_updates: u64,
    /// Messages whose number did not follow the one before in their stream.
    pub gaps: u64,
    /// By stream.
    pub gaps_by_stream: BTreeMap<String, u64>,
    /// The time from the server's trade time (`T`) to the arrival. The server must use this machine's clock.
    pub trade_delay: Percentiles,
    /// The same for all other messages with an event time (`E`).
    pub event_delay: Percentiles,
    pub measured: Duration,
    pub cpu: CpuTime,
    /// Resident memory of this process at the end, in bytes.
    pub memory_bytes: u64,
    /// The first few reasons of failures and disconnects.
    pub texts: Vec<String>,
}

impl fmt::Display for FanoutReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<12}{}", "", PercentilesHeading)?;
        writeln!(f, "{:<12}{}", "trades", self.trade_delay)?;
        writeln!(f, "{:<12}{}", "others", self.event_delay)?;
        writeln!(
            f,
            "subscribers connected {}, failed {}, disconnects {}",
            self.connected, self.failed, self.disconnects
        )?;
        writeln!(
            f,
            "messages    {} ({} MiB) in {} ms: trades {}, depth updates {}, gaps {}",
            self.messages,
            self.bytes >> 20,
            self.measured.as_millis(),
            self.trades,
            self.depth_updates,
            self.gaps
        )?;
        write!(
            f,
            "cpu         user {} ms, system {} ms, memory {} MiB",
            self.cpu.user_us / 1_000,
            self.cpu.system_us / 1_000,
            self.memory_bytes >> 20
        )?;
        for (stream, gaps) in &self.gaps_by_stream {
            write!(f, "\n  {stream}: {gaps} gaps")?;
        }
        self.texts.iter().try_for_each(|text| write!(f, "\n  {text}"))
    }
}

/// Subscribes, listens for `duration` or until `stop` is true, and reports. Starts a runtime of
/// its own on the calling thread.
pub fn run(
    options: &FanoutOptions,
    stop: watch::Receiver<bool>,
) -> Result<FanoutReport, SessionError> {
    let endpoint = Endpoint::parse(&options.ws).map_err(SocketError::Url)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    LocalSet::new().block_on(&runtime, listen(options, endpoint, stop))
}

/// The state that the subscribers share, on one thread.
struct Shared {
    report: FanoutReport,
    trade_delay: Latencies,
    event_delay: Latencies,
    /// All subscribers are connected, so messages are counted. Gaps and disconnects are counted before, too.
    is_measuring: bool,
}

async fn listen(
    options: &FanoutOptions,
    endpoint: Endpoint,
    mut stop: watch::Receiver<bool>,
) -> Result<FanoutReport, SessionError> {
    let request = json!({ "id": 1, "method": "SUBSCRIBE", "params": options.streams }).to_string();
    let shared = Rc::new(RefCell::new(Shared::new()));
    let tasks = connect_all(options, &endpoint, &request, &shared).await;
    let (start, cpu) = (Instant::now(), CpuTime::now());
    shared.borrow_mut().is_measuring = true;
    tokio::select! {
        () = tokio::time::sleep(options.duration) => {}
        _ = stop.wait_for(|&is_stopped| is_stopped) => {}
    }
    tasks.iter().for_each(|task| task.abort());
    let mut shared = shared.borrow_mut();
    shared.report.measured = start.elapsed();
    shared.report.cpu = CpuTime::now().since(cpu);
    shared.report.memory_bytes = memory_bytes();
    shared.report.trade_delay = shared.trade_delay.percentiles();
    shared.report.event_delay = shared.event_delay.percentiles();
    Ok(shared.report.clone())
}

/// Connects in groups. Failures are counted, and each connected subscriber starts listening immediately.
async fn connect_all(
    options: &FanoutOptions,
    endpoint: &Endpoint,
    request: &str,
    shared: &Rc<RefCell<Shared>>,
) -> Vec<JoinHandle<()>> {
    let mut listening = Vec::with_capacity(options.subscribers);
    let mut rest = options.subscribers;
    while rest > 0 {
        let group_size = rest.min(CONNECTING_MAX);
        rest -= group_size;
        let group = (0..group_size).map(|_| {
            let (endpoint, request) = (endpoint.clone(), request.to_owned());
            tokio::task::spawn_local(async move {
                let connect = Subscriber::connect(&endpoint, &request);
                tokio::time::timeout(CONNECT_TIMEOUT, connect).await
            })
        });
        for task in group.collect::<Vec<_>>() {
            let connected = task.await;
            let report = &mut shared.borrow_mut().report;
            match connected {
                Ok(Ok(Ok(subscriber))) => {
                    report.connected += 1;
                    let listen = subscriber.listen(shared.clone());
                    listening.push(tokio::task::spawn_local(listen));
                }
                Ok(Ok(Err(error))) => report.failed(&error.to_string()),
                Ok(Err(_)) | Err(_) => report.failed("no connection in time"),
            }
        }
    }
    listening
}

impl FanoutReport {
    fn failed(&mut self, text: &str) {
        self.failed += 1;
        self.note(text);
    }

    fn note(&mut self, text: &str) {
        if self.texts.len() < TEXTS_MAX {
            self.texts.push(text.to_owned());
        }
    }
}

struct Subscriber {
    stream: Stream,
    codec: Codec,
    /// By stream, in the order in which they were first seen.
    positions: Vec<StreamPosition>,
}

/// A subscriber's position in one stream.
struct StreamPosition {
    name: Vec<u8>,
    /// The last trade id or the last update id.
    last: Option<u64>,
}

impl Subscriber {
    async fn connect(endpoint: &Endpoint, request: &str) -> Result<Subscriber, SessionError> {
        // It subscribes after the upgrade, so that no message stays behind in the library's buffer.
        let opened = open_socket(endpoint, "/stream?timeUnit=MICROSECOND").await;
        let stream = opened.map_err(SocketError::from)?.into_inner();
        let mut codec = Codec::new(Role::Client, MESSAGE_BYTES_MAX, RECEIVE_CAPACITY);
        write_client_text(&mut codec.out, |out| out.extend_from_slice(request.as_bytes()));
        let mut subscriber = Subscriber { stream, codec, positions: Vec::new() };
        loop {
            match subscriber.codec.next_message()? {
                Some(Message::Text(text)) if text.contains("\"result\":null") => {
                    return Ok(subscriber);
                }
                Some(Message::Text(text)) => {
                    let response = shown(text.as_bytes());
                    return Err(SessionError::Rejected { method: "SUBSCRIBE", response });
                }
                Some(_) => {}
                None => subscriber.write_and_read().await?,
            }
        }
    }

    /// Writes what is queued, and then waits for more bytes.
    async fn write_and_read(&mut self) -> Result<(), SessionError> {
        if !self.codec.out.is_empty() {
            self.stream.write_all(&self.codec.out).await?;
            self.stream.flush().await?;
            self.codec.out.clear();
        }
        match self.stream.read(self.codec.input.free_space()).await? {
            0 => return Err(SessionError::Closed),
            count => self.codec.input.advance(count),
        }
        Ok(())
    }

    /// Reads messages until the connection is lost.
    async fn listen(mut self, shared: Rc<RefCell<Shared>>) {
        let error = loop {
            if let Err(error) = self.count_messages(&mut shared.borrow_mut()) {
                break error;
            }
            if let Err(error) = self.write_and_read().await {
                break error;
            }
        };
        let report = &mut shared.borrow_mut().report;
        report.disconnects += 1;
        report.note(&error.to_string());
    }

    /// Counts the messages that were read.
    fn count_messages(&mut self, shared: &mut Shared) -> Result<(), SessionError> {
        let now_us = unix_us();
        while let Some(message) = self.codec.next_message()? {
            match message {
                Message::Text(text) => shared.count(text.as_bytes(), &mut self.positions, now_us),
                Message::Close => return Err(SessionError::Closed),
                Message::Binary(_) | Message::Ping(_) | Message::Pong(_) => {}
            }
        }
        Ok(())
    }
}

/// The sequence numbers of a message.
enum SequenceNumbers {
    Trade { id: u64 },
    Depth { first: u64, last: u64 },
    None,
}

impl SequenceNumbers {
    fn read(message: &[u8]) -> SequenceNumbers {
        let number = |key| number_after(message, key);
        match text_after(message, b"\"e\":") {
            Some(b"trade") => {
                number(b"\"t\":").map_or(SequenceNumbers::None, |id| SequenceNumbers::Trade { id })
            }
            Some(b"depthUpdate") => match (number(b"\"U\":"), number(b"\"u\":")) {
                (Some(first), Some(last)) => SequenceNumbers::Depth { first, last },
                _ => SequenceNumbers::None,
            },
            _ => SequenceNumbers::None,
        }
    }

    /// First and last number of the message.
    const fn range(&self) -> Option<(u64, u64)> {
        match *self {
            SequenceNumbers::Trade { id } => Some((id, id)),
            SequenceNumbers::Depth { first, last } => Some((first, last)),
            SequenceNumbers::None => None,
        }
    }
}

impl Shared {
    fn new() -> Shared {
        Shared {
            report: FanoutReport::default(),
            trade_delay: Latencies::new(),
            event_delay: Latencies::new(),
            is_measuring: false,
        }
    }

    fn count(&mut self, message: &[u8], positions: &mut Vec<StreamPosition>, now_us: u64) {
        let numbers = SequenceNumbers::read(message);
        if self.is_measuring {
            self.measure(message, &numbers, now_us);
        }
        let Some(stream) = text_after(message, b"\"stream\":") else { return };
        let Some((first, last)) = numbers.range() else { return };
        let stream_position =
            match positions.iter_mut().position(|stream_position| stream_position.name == stream) {
                Some(position) => positions.get_mut(position),
                None => {
                    positions.push(StreamPosition { name: stream.to_vec(), last: None });
                    positions.last_mut()
                }
            };
        let Some(stream_position) = stream_position else { return };
        if stream_position.last.is_some_and(|last| last.checked_add(1) != Some(first)) {
            self.report.gaps += 1;
            let name = String::from_utf8_lossy(stream).into_owned();
            *self.report.gaps_by_stream.entry(name).or_default() += 1;
        }
        stream_position.last = Some(last);
    }

    fn measure(&mut self, message: &[u8], numbers: &SequenceNumbers, now_us: u64) {
        self.report.messages += 1;
        self.report.bytes += message.len() as u64;
        let (key, delays): (&[u8], _) = match numbers {
            SequenceNumbers::Trade { .. } => {
                self.report.trades += 1;
                (b"\"T\":", &mut self.trade_delay)
            }
            SequenceNumbers::Depth { .. } => {
                self.report.depth_updates += 1;
                (b"\"E\":", &mut self.event_delay)
            }
            SequenceNumbers::None => (b"\"E\":", &mut self.event_delay),
        };
        if let Some(event_us) = number_after(message, key) {
            delays.record(now_us.saturating_sub(event_us).saturating_mul(1_000));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use test_support::fake_venue::{FakeVenue, runtime, until};

    fn shared() -> Shared {
        Shared { is_measuring: true, ..Shared::new() }
    }

    fn trade(stream: &str, id: u64) -> String {
        format!(
            "{{\"stream\":\"{stream}\",\"data\":{{\"e\":\"trade\",\"E\":1000010,\"s\":\"A\",\
             \"t\":{id},\"p\":\"1.0\",\"q\":\"2.0\",\"T\":1000000,\"m\":true,\"M\":true}}}}"
        )
    }

    fn depth(first: u64, last: u64) -> String {
        format!(
            "{{\"stream\":\"a@depth\",\"data\":{{\"e\":\"depthUpdate\",\"E\":1000000,\"s\":\"A\",\
             \"U\":{first},\"u\":{last},\"b\":[[\"1.0\",\"2.0\"]],\"a\":[]}}}}"
        )
    }

    #[test]
    fn a_message_that_is_missing_is_a_gap_in_its_stream() {
        let (mut shared, mut positions) = (shared(), Vec::new());
        let messages = [
            trade("a@trade", 5),
            trade("b@trade", 9),
            trade("a@trade", 6),
            trade("a@trade", 8),
            trade("b@trade", 10),
            depth(3, 7),
            depth(8, 8),
            depth(10, 12),
        ];
        for message in &messages {
            shared.count(message.as_bytes(), &mut positions, 1_000_025);
        }
        let report = &shared.report;
        assert_eq!((report.messages, report.trades, report.depth_updates), (8, 5, 3));
        assert_eq!(report.gaps, 2);
        let gaps = [("a@depth".to_owned(), 1), ("a@trade".to_owned(), 1)];
        assert_eq!(report.gaps_by_stream, BTreeMap::from(gaps));
        assert_eq!(shared.trade_delay.percentiles().max_ns / 100, 250);
    }

    #[test]
    fn a_message_of_another_kind_is_only_counted() {
        let (mut shared, mut positions) = (shared(), Vec::new());
        for message in ["{\"result\":null,\"id\":1}", "{\"stream\":\"x\",\"data\":{}}", ""] {
            shared.count(message.as_bytes(), &mut positions, 1);
        }
        assert_eq!((shared.report.messages, shared.report.gaps), (3, 0));
    }

    fn listen_to(venue: &FakeVenue) -> FanoutReport {
        let options = FanoutOptions {
            ws: venue.ws.clone(),
            streams: vec!["btcusdt@trade".to_owned()],
            subscribers: 70,
            duration: Duration::from_secs(90),
        };
        let (stop, stopped) = watch::channel(false);
        std::thread::scope(|scope| {
            let listening = scope.spawn(|| run(&options, stopped));
            let has_read = || venue.finished_subscribers() == 70;
            runtime().block_on(until("all have read their trades", has_read));
            stop.send(true).unwrap();
            listening.join().unwrap().unwrap()
        })
    }

    #[test]
    fn every_subscriber_is_connected_and_checked() {
        let report = listen_to(&FakeVenue::start());
        assert_eq!((report.connected, report.failed, report.disconnects), (70, 0, 0), "{report}");
        assert_eq!(report.gaps, 0, "{report}");
        let report = listen_to(&FakeVenue::loses_a_trade());
        assert_eq!(report.gaps, 70, "{report}");
    }
}
