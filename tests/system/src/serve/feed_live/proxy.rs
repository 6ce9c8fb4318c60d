//! A fault-injecting proxy between a feed and its venue. It cuts connections, keeps dead ones open, and
//! delays, duplicates, drops, reorders and corrupts messages. It responds to snapshot requests with
//! rejections, truncated bodies, garbage and stale data.
//!
//! Corruption always stays detectable. Nothing in Binance's stream would show that one digit of a price was
//! changed to another; TLS is what prevents that.

use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use protocol::random::Random;
use sdk::is_timeout;
use sdk::tungstenite::{self, Message, WebSocket};
use serde_json::Value;
use test_support::{TIMEOUT, pause, until};

/// How long a relay waits for one side before it polls the other.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const HEAD_LENGTH_MAX: usize = 16 << 10;

/// The rate of each fault, per 1,000 depth messages.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Faults {
    pub(crate) cut: u64,
    pub(crate) delay: u64,
    pub(crate) duplicate: u64,
    pub(crate) drop: u64,
    pub(crate) swap: u64,
    pub(crate) corrupt: u64,
    /// The connection stays open but delivers nothing more.
    pub(crate) hang: u64,
    /// Faulty snapshots, per 1,000.
    pub(crate) snapshot: u64,
}

/// Counts of messages and injected faults.
#[derive(Debug, Default)]
pub(crate) struct Counts {
    pub(crate) messages: AtomicU64,
    pub(crate) cut: AtomicU64,
    pub(crate) delayed: AtomicU64,
    pub(crate) duplicated: AtomicU64,
    pub(crate) dropped: AtomicU64,
    pub(crate) swapped: AtomicU64,
    pub(crate) corrupted: AtomicU64,
    pub(crate) hung: AtomicU64,
    pub(crate) snapshots: AtomicU64,
    pub(crate) snapshots_spoilt: AtomicU64,
}

fn count(of: &AtomicU64) {
    of.fetch_add(1, Ordering::Relaxed);
}

/// A good snapshot that the proxy has seen: its path and its body.
pub(crate) type Snapshot = (String, Value);

struct Shared {
    /// `host:port`, or `None` while there is no venue.
    upstream: Mutex<Option<String>>,
    faults: Mutex<Faults>,
    seed: AtomicU64,
    counts: Counts,
    ends: AtomicBool,
    open: Mutex<Vec<TcpStream>>,
    snapshots: Mutex<Vec<Snapshot>>,
}

/// A running proxy; it ends when it is dropped.
pub(crate) struct Proxy {
    address: SocketAddr,
    shared: Arc<Shared>,
    accepting: Option<JoinHandle<()>>,
}

impl Proxy {
    pub(crate) fn start(seed: u64) -> Proxy {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let shared = Arc::new(Shared {
            upstream: Mutex::default(),
            faults: Mutex::default(),
            seed: AtomicU64::new(seed),
            counts: Counts::default(),
            ends: AtomicBool::new(false),
            open: Mutex::default(),
            snapshots: Mutex::default(),
        });
        let ours = Arc::clone(&shared);
        let accepting = thread::spawn(move || accept_all(&listener, &ours));
        Proxy { address, shared, accepting: Some(accepting) }
    }

    pub(crate) fn ws(&self) -> String {
        format!("ws://{}", self.address)
    }

    pub(crate) fn http(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Sends new connections to this address, and cuts the open ones.
    pub(crate) fn forward_to(&self, http: Option<&str>) {
        let upstream = http.map(|it| it.trim_start_matches("http://").to_owned());
        *self.shared.upstream.lock().unwrap() = upstream;
        self.cut();
    }

    pub(crate) fn set(&self, faults: Faults) {
        *self.shared.faults.lock().unwrap() = faults;
    }

    pub(crate) fn cut(&self) {
        for stream in self.shared.open.lock().unwrap().drain(..) {
            let _ = stream.shutdown(Shutdown::Both);
        }
    }

    pub(crate) fn counts(&self) -> &Counts {
        &self.shared.counts
    }

    /// The snapshots since the last call, as the venue sent them.
    pub(crate) fn snapshots(&self) -> Vec<Snapshot> {
        std::mem::take(&mut self.shared.snapshots.lock().unwrap())
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.shared.ends.store(true, Ordering::Release);
        self.cut();
        let _ = TcpStream::connect(self.address);
        let _ = self.accepting.take().map(JoinHandle::join);
    }
}

fn accept_all(listener: &TcpListener, shared: &Arc<Shared>) {
    let mut relays = Vec::new();
    for stream in listener.incoming() {
        if shared.ends.load(Ordering::Acquire) {
            break;
        }
        let Ok(stream) = stream else { continue };
        let seed = shared.seed.fetch_add(1, Ordering::Relaxed);
        let shared = Arc::clone(shared);
        relays.push(thread::spawn(move || relay(stream, &shared, Random::new(seed))));
        relays.retain(|relay| !relay.is_finished());
    }
    for stream in shared.open.lock().unwrap().drain(..) {
        let _ = stream.shutdown(Shutdown::Both);
    }
    relays.into_iter().for_each(|relay| drop(relay.join()));
}

/// Relays one connection until it ends. Any error closes it, which the client has to cope with.
fn relay(mut stream: TcpStream, shared: &Shared, random: Random) {
    shared.open.lock().unwrap().push(stream.try_clone().unwrap());
    let upstream = shared.upstream.lock().unwrap().clone();
    let (Some(upstream), Some(head)) = (upstream, peek_head(&stream)) else { return };
    if head.to_ascii_lowercase().contains("upgrade: websocket") {
        let path = head.split(' ').nth(1).unwrap_or("/");
        let _ = relay_messages(stream, &upstream, path, shared, random);
    } else {
        let _ = relay_response(&mut stream, &upstream, shared, random);
        let _ = stream.shutdown(Shutdown::Both);
    }
}

/// Returns the head of the request without consuming it.
fn peek_head(stream: &TcpStream) -> Option<String> {
    stream.set_read_timeout(Some(TIMEOUT)).ok()?;
    let mut bytes = vec![0; HEAD_LENGTH_MAX];
    let head = until("the request's head is complete", || {
        let length = stream.peek(&mut bytes).unwrap_or(0);
        let head = String::from_utf8_lossy(&bytes[..length]).into_owned();
        (head.is_empty() || head.contains("\r\n\r\n")).then_some(head)
    });
    (!head.is_empty()).then_some(head)
}

type Connection = WebSocket<TcpStream>;

fn relay_messages(
    stream: TcpStream,
    upstream: &str,
    path: &str,
    shared: &Shared,
    mut random: Random,
) -> Result<(), Box<dyn std::error::Error>> {
    let there = TcpStream::connect(upstream)?;
    there.set_nodelay(true)?;
    shared.open.lock().unwrap().push(there.try_clone()?);
    let (mut there, _) = tungstenite::client(format!("ws://{upstream}{path}"), there)
        .map_err(|error| error.to_string())?;
    // The feed requests its snapshot right after the handshake, so the venue must have the subscription by then.
    there.send(Message::Ping(Default::default()))?;
    there.get_ref().peek(&mut [0])?;
    stream.set_nodelay(true)?;
    let mut here = tungstenite::accept(stream).map_err(|error| error.to_string())?;
    here.get_ref().set_read_timeout(Some(Duration::from_millis(1)))?;
    there.get_ref().set_read_timeout(Some(POLL_INTERVAL))?;
    let mut held = None;
    while !shared.ends.load(Ordering::Acquire) {
        if let Some(message) = read(&mut there)? {
            let faults = *shared.faults.lock().unwrap();
            forward(&mut here, message, &mut held, faults, shared, &mut random)?;
        }
        // Responds to the feed's pings. The feed sends nothing else.
        read(&mut here)?;
    }
    Ok(())
}

/// Returns `None` if nothing has arrived yet, or nothing that is forwarded.
fn read(connection: &mut Connection) -> Result<Option<String>, tungstenite::Error> {
    match connection.read() {
        Ok(Message::Text(text)) => Ok(Some(text.to_string())),
        Ok(_) => Ok(None),
        Err(tungstenite::Error::Io(error)) if is_timeout(&error) => Ok(None),
        Err(error) => Err(error),
    }
}

fn forward(
    here: &mut Connection,
    message: String,
    held: &mut Option<String>,
    faults: Faults,
    shared: &Shared,
    random: &mut Random,
) -> Result<(), tungstenite::Error> {
    let counts = &shared.counts;
    count(&counts.messages);
    // A message gets at most one fault, and only depth messages get any.
    let mut roll = if message.contains("@depth") { random.below(1_000) } else { u64::MAX };
    let mut hit = |parts: u64| {
        let is_hit = roll < parts;
        roll = if is_hit { u64::MAX } else { roll.saturating_sub(parts) };
        is_hit
    };
    if hit(faults.drop) {
        count(&counts.dropped);
        return Ok(());
    }
    if hit(faults.cut) {
        count(&counts.cut);
        return Err(tungstenite::Error::ConnectionClosed);
    }
    if hit(faults.hang) {
        count(&counts.hung);
        hang(shared, here);
        return Err(tungstenite::Error::ConnectionClosed);
    }
    if hit(faults.delay) {
        count(&counts.delayed);
        pause(Duration::from_millis(20 + random.below(200)));
    }
    if hit(faults.swap) && held.is_none() {
        count(&counts.swapped);
        *held = Some(message);
        return Ok(());
    }
    if hit(faults.corrupt) {
        count(&counts.corrupted);
        return here.send(Message::text(corrupted(&message, random)));
    }
    if hit(faults.duplicate) {
        count(&counts.duplicated);
        here.send(Message::text(message.clone()))?;
    }
    here.send(Message::text(message))?;
    match held.take() {
        Some(held) => here.send(Message::text(held)),
        None => Ok(()),
    }
}

/// Neither sends nor responds until the other side gives up.
fn hang(shared: &Shared, here: &mut Connection) {
    until("the feed has closed a dead connection", || {
        let read = here.get_mut().read(&mut [0; 64]);
        let is_closed = read.map_or_else(|error| !is_timeout(&error), |length| length == 0);
        is_closed || shared.ends.load(Ordering::Acquire)
    });
}

/// The message truncated, or with one byte replaced by a letter or a quote.
fn corrupted(message: &str, random: &mut Random) -> String {
    let at = random.below(message.len() as u64) as usize;
    let mut bytes = message.as_bytes().to_vec();
    match random.below(3) {
        0 => bytes.truncate(at),
        1 => bytes[at] = b'x',
        _ => bytes[at] = b'"',
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

fn relay_response(
    stream: &mut TcpStream,
    upstream: &str,
    shared: &Shared,
    mut random: Random,
) -> std::io::Result<()> {
    let mut head = Vec::new();
    let mut byte = [0];
    while !head.ends_with(b"\r\n\r\n") {
        stream.read_exact(&mut byte)?;
        head.push(byte[0]);
    }
    let head = String::from_utf8_lossy(&head).into_owned();
    let path = head.split(' ').nth(1).unwrap_or("/").to_owned();
    let response = sdk::Rest::new(upstream).get(&path)?;
    let (status, body) = (response.status, response.text());
    let snapshot = serde_json::from_str::<Value>(&body).ok().filter(|_| status == 200);
    let older = shared.snapshots.lock().unwrap().iter().rev().find(|it| it.0 == path).cloned();
    if let Some(snapshot) = snapshot {
        shared.snapshots.lock().unwrap().push((path, snapshot));
    }
    count(&shared.counts.snapshots);
    let faults = *shared.faults.lock().unwrap();
    if random.below(1_000) >= faults.snapshot {
        return respond(stream, status, "", &body, body.len());
    }
    // Cycle through the kinds of faults, so that a few snapshots cover them all.
    match shared.counts.snapshots_spoilt.fetch_add(1, Ordering::Relaxed) % 7 {
        0 => respond(stream, 429, "Retry-After: 1\r\n", "{\"code\":-1003,\"msg\":\"\"}", 24),
        1 => respond(stream, 503, "", "", 0),
        // The rest never comes.
        2 => respond(stream, status, "", &body[..body.len() / 2], body.len()),
        3 => respond(stream, status, "", &body[..body.len() / 2], body.len() / 2),
        4 => respond(stream, status, "", &body.replace(':', ";"), body.len()),
        5 => {
            let body = older.map_or(body, |(_, older)| older.to_string());
            respond(stream, status, "", &body, body.len())
        }
        _ => Ok(()),
    }
}

fn respond(
    stream: &mut TcpStream,
    status: u16,
    headers: &str,
    body: &str,
    length: usize,
) -> std::io::Result<()> {
    let head = format!("HTTP/1.1 {status} X\r\nContent-Length: {length}\r\n{headers}\r\n");
    stream.write_all(head.as_bytes())?;
    stream.write_all(body.as_bytes())
}
