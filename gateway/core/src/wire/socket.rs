//! The loop that all WebSocket connections share: time slices, keep-alive, and the close handshake.

use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, sleep_until, timeout};

use crate::options::Options;
use crate::wire::fairness::Fairness;
use crate::wire::intercept::{self, Forwarded, Interceptor};
use crate::wire::outbox::{Close, Outbox, Writer};
use crate::wire::websocket::Socket;
use websocket::frame::{push_close, push_ping};
use websocket::{Codec, Message};

/// How long a closing client may take to read its last messages, and then to send its close frame.
pub const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a client that has closed its side may wait for the responses to its last requests. Common clients give up
/// after ten seconds.
const LAST_RESPONSES_TIMEOUT: Duration = Duration::from_secs(10);

/// A connection whose reading is paused checks this often whether its client has closed it.
const CLOSE_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The reason why a connection ends; `None` if the client left or does not read.
pub type EndReason = Option<Close>;

/// The progress of reading from a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadProgress {
    /// There is nothing more to read.
    All,
    /// Its time slice has ended, and there may be more.
    Some,
    /// There may be more, but reading is paused until its pending requests get responses.
    Paused,
}

/// Reads and writes until one side ends the connection. The caller then runs [`close_handshake`].
///
/// `read` handles the received messages for one time slice. It returns its progress, or that the connection
/// has ended.
pub async fn run_connection<S: AsyncRead + AsyncWrite + Unpin>(
    socket: &mut Socket<S>,
    outbox: &Arc<Outbox>,
    options: &Options,
    fairness: &Fairness,
    read: impl FnMut(&mut Codec, &mut Liveness, Instant) -> Result<ReadProgress, EndReason>,
) -> EndReason {
    fairness.set_outbox(outbox);
    fairness.interceptor().into_iter().for_each(|it| it.opened(outbox));
    let ended = run_loop(socket, outbox, options, fairness, read).await;
    if ended.is_some() {
        outbox.abandon();
    }
    outbox.set_writer(Writer::Blocked);
    fairness.interceptor().into_iter().for_each(|it| it.closed(ended.is_some()));
    ended
}

async fn run_loop<S: AsyncRead + AsyncWrite + Unpin>(
    socket: &mut Socket<S>,
    outbox: &Arc<Outbox>,
    options: &Options,
    fairness: &Fairness,
    mut read: impl FnMut(&mut Codec, &mut Liveness, Instant) -> Result<ReadProgress, EndReason>,
) -> EndReason {
    let mut liveness = Liveness::new(options, fairness.receive_timeout(), Instant::now());
    // One timer serves the connection's lifetime, to avoid setting and dropping one in each iteration.
    let mut timer = pin!(sleep_until(liveness.next()));
    let mut progress = ReadProgress::All;
    let mut next_close_check = None;
    loop {
        let mut has_input = false;
        match progress {
            // Reading has priority. Otherwise a connection with constant output would never be read.
            ReadProgress::All => tokio::select! {
                biased;
                filled = socket.fill() => match filled {
                    Ok(true) => {
                        progress = ReadProgress::Some;
                        has_input = true;
                        next_close_check = None;
                    }
                    // The last responses would bypass the fault rules.
                    _ if fairness.engaged_interceptor().is_some() => return cut_off(outbox),
                    _ => return None,
                },
                () = outbox.ready() => {}
                () = &mut timer => {}
            },
            ReadProgress::Some => {}
            ReadProgress::Paused => {
                let due =
                    *next_close_check.get_or_insert_with(|| Instant::now() + CLOSE_CHECK_INTERVAL);
                tokio::select! {
                    () = outbox.ready() => {}
                    () = &mut timer => {}
                    () = sleep_until(due) => {
                        next_close_check = None;
                        // A connection whose time slice is over reads nothing.
                        fairness.begin();
                        if socket.is_closed_by_client() || fairness.is_closed_by_peer() {
                            outbox.end_read_pauses();
                        }
                    }
                }
                progress = ReadProgress::Some;
            }
        }
        let now = Instant::now();
        if has_input {
            liveness.received_at = now;
        }
        if fairness.engaged_interceptor().is_some() {
            // It may have a delayed request that is due.
            progress = ReadProgress::Some;
        }
        let mut read_on = || {
            if now >= liveness.next() {
                let ping = liveness.check(now).map_err(Some)?;
                ping.iter().for_each(|it| push_ping(&mut socket.codec.out, it.as_bytes()));
            }
            if progress == ReadProgress::Some {
                progress = read(&mut socket.codec, &mut liveness, now)?;
                if !fairness.set_unread(socket.codec.unread()) {
                    return Err(Some(Close::NoRoom));
                }
                liveness.track_incomplete(&socket.codec, progress, now);
            }
            Ok(())
        };
        let outcome = read_on();
        let (load_ends, out) = (fairness.load_ends(now), &mut socket.codec.out);
        let interceptor = fairness.engaged_interceptor();
        if outcome == Err(None) && interceptor.is_none() {
            return None;
        }
        if interceptor.is_some_and(Interceptor::is_mute) {
            out.clear();
        }
        if !out.is_empty() {
            // Pings and pongs must not land inside a message that is partly written.
            let mut rest = Vec::new();
            outbox.take_rest_of_message(&mut rest);
            out.splice(..0, rest);
        }
        let mut next = liveness.next();
        outbox.set_writer(Writer::Writing);
        if let Some(interceptor) = interceptor {
            match intercept::forward(interceptor, outbox, outcome.is_err(), out) {
                Forwarded::Continue(due) => next = due.map_or(next, |due| due.min(next)),
                Forwarded::Close(close) => return Some(close),
                Forwarded::Drop => return cut_off(outbox),
                Forwarded::Reset => {
                    fairness.reset_on_close();
                    return cut_off(outbox);
                }
            }
        }
        if let Err(ended) = outcome {
            return ended.or_else(|| cut_off(outbox));
        }
        if next < timer.deadline() || now >= timer.deadline() {
            timer.as_mut().reset(next);
        }
        let is_held = || load_ends.is_some() && fairness.hold(outbox, now);
        if interceptor.is_some() || !socket.codec.out.is_empty() || !is_held() {
            let close = interceptor.is_none().then(|| outbox.take(&mut socket.codec.out)).flatten();
            if close.is_some() {
                return close;
            }
            if write(socket, outbox, &mut liveness).await.is_err() {
                return cut_off(outbox);
            }
            if !socket.codec.out.is_empty() {
                // The outbox was closed during the write.
                return outbox.take(&mut socket.codec.out);
            }
            if fairness.latency().is_on() {
                outbox.written(fairness.latency());
            }
        }
        outbox.set_writer(Writer::Idle);
        // Yield to other connections, however much this one sends.
        match progress {
            ReadProgress::Some => fairness.yield_now().await,
            ReadProgress::All | ReadProgress::Paused => fairness.yield_if_due().await,
        }
    }
}

/// Ends a connection without the responses to its pending requests.
fn cut_off(outbox: &Outbox) -> EndReason {
    outbox.abandon();
    None
}

/// Writes the queued output, unless the outbox is closed meanwhile. The listener disconnects a client that reads
/// nothing, and the outbox one that reads too slowly.
async fn write<S: AsyncRead + AsyncWrite + Unpin>(
    socket: &mut Socket<S>,
    outbox: &Outbox,
    liveness: &mut Liveness,
) -> io::Result<()> {
    // Nearly always it is done at once.
    if let Poll::Ready(written) = poll_fn(|it| Poll::Ready(socket.poll_flush(it))).await {
        return written;
    }
    outbox.set_writer(Writer::Blocked);
    let blocked_since = Instant::now();
    tokio::select! {
        biased;
        written = socket.flush() => written?,
        () = outbox.closed() => {}
    }
    liveness.postpone(blocked_since.elapsed());
    Ok(())
}

/// Sends the responses that a client has asked for before it closed its side of the connection.
async fn send_last_responses<S: AsyncRead + AsyncWrite + Unpin>(
    socket: &mut Socket<S>,
    outbox: &Outbox,
) -> io::Result<()> {
    // Nothing may follow the response to its close frame.
    let close_frame = std::mem::take(&mut socket.codec.out);
    loop {
        // A response is queued before its request stops being pending.
        let has_all_responses = outbox.pending_count() == 0;
        let is_closed = outbox.take(&mut socket.codec.out).is_some();
        if !socket.codec.out.is_empty() {
            socket.flush().await?;
        } else if has_all_responses || is_closed {
            socket.codec.out = close_frame;
            return Ok(());
        } else {
            let _ = timeout(CLOSE_CHECK_INTERVAL, outbox.ready()).await;
        }
    }
}

/// Sends the queued messages, and a close frame if the server ends the connection. Then it waits briefly for
/// the client's close frame. A client that does not read is dropped.
pub async fn close_handshake<S: AsyncRead + AsyncWrite + Unpin>(
    socket: &mut Socket<S>,
    outbox: &Outbox,
    ended: EndReason,
) {
    let Some(reason) = ended else {
        if !outbox.is_abandoned() {
            let _ = timeout(LAST_RESPONSES_TIMEOUT, send_last_responses(socket, outbox)).await;
            outbox.abandon();
        }
        // Flush the response to the client's close frame.
        let _ = timeout(CLOSE_TIMEOUT, socket.flush()).await;
        return;
    };
    // Nothing more is sent to it.
    outbox.close(reason);
    let flush_and_close = async {
        loop {
            outbox.take(&mut socket.codec.out);
            if socket.codec.out.is_empty() {
                break;
            }
            socket.flush().await?;
        }
        let (code, reason) = reason.frame();
        push_close(&mut socket.codec.out, code, reason);
        socket.flush().await
    };
    if !matches!(timeout(CLOSE_TIMEOUT, flush_and_close).await, Ok(Ok(()))) {
        return;
    }
    let peer_close = async {
        let mut reads = 0..reason.reads_max();
        while reads.next().is_some() && matches!(socket.fill().await, Ok(true)) {
            while let Ok(Some(message)) = socket.codec.next_message() {
                if message == Message::Close {
                    return;
                }
            }
            // No more responses are sent.
            socket.codec.out.clear();
        }
    };
    let _ = timeout(CLOSE_TIMEOUT, peer_close).await;
}

/// The deadlines of one connection: pings and pongs, maximum age, and an incomplete message.
#[derive(Debug)]
pub struct Liveness {
    pings: PingTracker,
    ends: Instant,
    receive_timeout: Duration,
    /// The deadline and the number of the incomplete message.
    incomplete: Option<(Instant, u64)>,
    /// When the input that is being handled arrived.
    pub received_at: Instant,
}

impl Liveness {
    /// `receive_timeout` is how long a message may take to arrive.
    pub fn new(options: &Options, receive_timeout: Duration, now: Instant) -> Liveness {
        let pings = PingTracker::new(options.ping_interval, options.pong_timeout, now);
        let ends = now + options.connection_age_max;
        Liveness { pings, ends, receive_timeout, incomplete: None, received_at: now }
    }

    /// Updates the deadline of an incomplete message. Bytes left in the codec count as one only if all input
    /// was handled, not if the server paused reading. Pongs between fragments do not extend the deadline.
    fn track_incomplete(&mut self, codec: &Codec, progress: ReadProgress, now: Instant) {
        let number = codec.message_count();
        let incomplete = self.incomplete.filter(|&(_, of)| of == number);
        self.incomplete = match progress {
            ReadProgress::All if codec.unread() > 0 => {
                incomplete.or(Some((now + self.receive_timeout, number)))
            }
            ReadProgress::Some => incomplete,
            ReadProgress::All | ReadProgress::Paused => None,
        };
    }

    /// Nothing is read while a write is blocked, so that time does not count against the client.
    fn postpone(&mut self, blocked: Duration) {
        if let Some(since) = &mut self.pings.waits_since {
            *since += blocked;
        }
        if let Some((ends, _)) = &mut self.incomplete {
            *ends += blocked;
        }
    }

    /// Returns the time of the next check.
    pub fn next(&self) -> Instant {
        let next = self.pings.next().min(self.ends);
        self.incomplete.map_or(next, |(ends, _)| ends.min(next))
    }

    /// Checks the deadlines. Returns the payload of a ping that is due, or the reason to close.
    pub fn check(&mut self, now: Instant) -> Result<Option<String>, Close> {
        if now >= self.ends {
            return Err(Close::TooOld);
        }
        if self.pings.is_lost(now) {
            return Err(Close::NoPong);
        }
        if self.incomplete.is_some_and(|(ends, _)| now >= ends) {
            return Err(Close::Unfinished);
        }
        Ok(self.pings.ping(now))
    }

    /// Records a pong. Returns `false` if it has a payload that matches no ping.
    pub fn pong(&mut self, payload: &[u8], now: Instant) -> bool {
        self.pings.pong(payload, now)
    }
}

/// The pings of a connection. Only a pong that repeats a ping's payload counts.
#[derive(Debug)]
struct PingTracker {
    interval: Duration,
    timeout: Duration,
    next_ping: Instant,
    sent: u64,
    last_pong: u64,
    /// When the oldest ping without a pong was sent, or when a later ping got its pong.
    waits_since: Option<Instant>,
}

impl PingTracker {
    fn new(interval: Duration, timeout: Duration, now: Instant) -> PingTracker {
        let next_ping = now + interval;
        PingTracker { interval, timeout, next_ping, sent: 0, last_pong: 0, waits_since: None }
    }

    /// Returns the time of the next check.
    fn next(&self) -> Instant {
        let no_pong = self.waits_since.map(|since| since + self.timeout);
        no_pong.map_or(self.next_ping, |no_pong| no_pong.min(self.next_ping))
    }

    fn is_lost(&self, now: Instant) -> bool {
        self.waits_since.is_some_and(|since| now >= since + self.timeout)
    }

    /// The payload of a ping that is due.
    fn ping(&mut self, now: Instant) -> Option<String> {
        if now < self.next_ping {
            return None;
        }
        self.next_ping = now + self.interval;
        self.sent += 1;
        self.waits_since.get_or_insert(now);
        Some(self.sent.to_string())
    }

    /// Returns `false` if the pong has a payload that matches no ping.
    fn pong(&mut self, payload: &[u8], now: Instant) -> bool {
        let number = std::str::from_utf8(payload).ok().and_then(|text| text.parse().ok());
        let Some(number) = number.filter(|it| (1..=self.sent).contains(it)) else {
            return payload.is_empty();
        };
        if self.last_pong < number {
            self.last_pong = number;
            self.waits_since = (number < self.sent).then_some(now);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;
    use crate::testing::wire::{client_frame, fairness, frames_of};
    use websocket::frame::opcode;

    #[tokio::test]
    async fn a_pong_never_lands_inside_a_long_message() {
        let (options, long) = (Options::default(), Arc::from("x".repeat(200_000)));
        let outbox = Arc::new(Outbox::new(options.outbox));
        outbox.push_shared(&long);
        let (ours, mut theirs) = duplex(1_024);
        let server = async {
            let mut socket = Socket::new(ours, Codec::new(websocket::Role::Server, 1_024, 1_024));
            let read = |codec: &mut Codec, _: &mut Liveness, _| {
                while codec.next_message().unwrap().is_some() {}
                Ok(ReadProgress::All)
            };
            run_connection(&mut socket, &outbox, &options, &fairness(), read).await
        };
        let client = async {
            // The message with its header, and an empty pong.
            let mut bytes = vec![0; 10 + long.len() + 2];
            theirs.read_exact(&mut bytes[..10]).await.unwrap();
            theirs.write_all(&client_frame(0x80 | opcode::PING, b"", [1; 4])).await.unwrap();
            theirs.read_exact(&mut bytes[10..]).await.unwrap();
            bytes
        };
        let bytes = tokio::select! {
            ended = server => panic!("{ended:?}"),
            bytes = client => bytes,
        };
        assert!(
            frames_of(&bytes)
                == [(opcode::TEXT, long.as_bytes().to_vec()), (opcode::PONG, Vec::new())]
        );
    }

    #[test]
    fn the_time_of_a_blocked_write_does_not_count_against_a_pong() {
        let options = Options::default();
        let opened = Instant::now();
        let mut liveness = Liveness::new(&options, Duration::from_secs(10), opened);
        let pinged = opened + options.ping_interval;
        assert!(liveness.check(pinged).unwrap().is_some());
        liveness.postpone(2 * options.pong_timeout);
        assert!(liveness.check(pinged + 2 * options.pong_timeout).is_ok());
        assert_eq!(liveness.check(pinged + 3 * options.pong_timeout), Err(Close::NoPong));
    }

    #[test]
    fn only_the_payload_of_a_ping_is_its_pong() {
        let now = Instant::now();
        let second = Duration::from_secs(1);
        let mut pings = PingTracker::new(20 * second, 60 * second, now);
        assert_eq!(pings.ping(now), None);
        let sent = RefCell::new(Vec::new());
        for at in [20, 40, 60] {
            sent.borrow_mut().push(pings.ping(now + at * second).unwrap());
        }
        assert!(pings.pong(b"", now + 61 * second), "nobody asked for it, and it says nothing");
        for pong in [&b"x"[..], b"4", b"0", b"\xff"] {
            assert!(!pings.pong(pong, now + 61 * second));
        }
        assert_eq!(pings.next(), now + 80 * second);
        assert!(!pings.is_lost(now + 79 * second) && pings.is_lost(now + 80 * second));
        pings.pong(sent.borrow()[1].as_bytes(), now + 70 * second);
        assert!(!pings.is_lost(now + 129 * second) && pings.is_lost(now + 130 * second));
        pings.pong(sent.borrow()[0].as_bytes(), now + 71 * second);
        pings.pong(sent.borrow()[2].as_bytes(), now + 72 * second);
        assert!(!pings.is_lost(now + 900 * second));
    }
}
