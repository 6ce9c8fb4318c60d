//! A WebSocket connection for streams: one task that reads the client's messages and writes its outbox.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::gateway::ConnectionPermit;
use gateway_core::json::TimeUnit;
use gateway_core::options::Options;
use gateway_core::state::ViewCore;
use gateway_core::state::limits::MessageLimiter;
use gateway_core::wire::fairness::Fairness;
use gateway_core::wire::outbox::{Close, Outbox};
use gateway_core::wire::socket::{
    EndReason, Liveness, ReadProgress, close_handshake, run_connection,
};
use gateway_core::wire::websocket::ClientSocket;
use protocol::{ApiKey, Stamp};
use tokio::time::Instant;
use websocket::{Codec, InvalidFrame, Message};

use super::ccxt_symbols::CcxtSymbols;
use super::connected::ConnectionGuard;
use super::control::{Rejection, Request, parse_control};
use super::request_log::{log_subscriptions, with_advice};
use super::route::{Route, Subscriber};
use super::server::StreamServer;
use super::subscribers::Sink;
use super::{Name, Streams, TooManyStreams};

/// The parameters from a connection's URL.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Start {
    /// Wrapped payloads: `/stream`.
    pub is_combined: bool,
    pub names: Vec<String>,
    pub unit: TimeUnit,
    /// The key of a connection with SBE. One with JSON needs none.
    pub sbe_key: Option<ApiKey>,
    pub is_of_web_ui: bool,
}

/// A connection with the subscriptions of its URL. It is made before the response to the handshake, so that a client
/// whose stream is open misses no later event.
pub struct Connection {
    outbox: Arc<Outbox>,
    start: Start,
    route: Route,
    subscriptions: Subscriptions,
}

/// They end when this is dropped.
struct Subscriptions {
    of_market: ConnectionGuard,
    of_users: Option<Subscriber>,
}

impl Drop for Subscriptions {
    fn drop(&mut self) {
        if let Some(subscriber) = &self.of_users {
            self.of_market.server.users.lock().disconnect(subscriber);
        }
    }
}

impl Connection {
    /// Errors: the gateway has failed, or the node is not current.
    pub fn open(
        server: &Arc<StreamServer>,
        start: Start,
        route: Route,
        fairness: &Fairness,
    ) -> Result<Connection, ApiError> {
        let outbox = Arc::new(server.gateway.outbox());
        fairness.set_outbox(&outbox);
        let of_users = route.user_data.clone().map(|events| Subscriber {
            events: Arc::new(events),
            outbox: Arc::clone(&outbox),
            connection: server.gateway.next_connection(),
            unit: start.unit,
        });
        let of_market = connect(server, &outbox, &start, &route, of_users.as_ref());
        let of_market = of_market.ok_or_else(ApiError::shutting_down)?;
        let subscriptions = Subscriptions { of_market, of_users };
        subscriptions.of_market.check_is_current()?;
        Ok(Connection { outbox, start, route, subscriptions })
    }

    /// Serves the connection to its end.
    pub async fn serve(
        self,
        mut socket: ClientSocket,
        fairness: &Fairness,
        admitted: ConnectionPermit,
    ) {
        let Connection { outbox, start, route, subscriptions } = self;
        let Subscriptions { of_market, of_users } = &subscriptions;
        let control = |text: &str| {
            fairness.interceptor().into_iter().for_each(|it| it.control(text));
            handle_control(of_market, &outbox, of_users.as_ref(), &start, text);
        };
        let mut listener = Listener::new(route.messages_per_second, &outbox, control);
        let gateway = &of_market.server.gateway;
        let read = |codec: &mut Codec, liveness: &mut Liveness, now| {
            listener.read(codec, liveness, now).map_err(|ended| gateway.delay_close(ended, codec))
        };
        let options = &Options { pong_timeout: route.pong_timeout, ..gateway.options.clone() };
        let ended = run_connection(&mut socket, &outbox, options, fairness, read).await;
        if ended == Some(Close::Moved) {
            gateway.catch_up_for_move().await;
        }
        // Unsubscribe, so that nothing more is sent to it.
        drop(subscriptions);
        close_handshake(&mut socket, &outbox, ended).await;
        drop(admitted);
    }
}

/// Subscribes to the streams in the URL. A malformed name, as in `/ws/0`, gets no messages. Returns `None`
/// if the gateway has failed.
fn connect(
    server: &Arc<StreamServer>,
    outbox: &Arc<Outbox>,
    start: &Start,
    route: &Route,
    subscriber: Option<&Subscriber>,
) -> Option<ConnectionGuard> {
    let names: Vec<Name> = start.names.iter().filter_map(|name| Name::parse(name).ok()).collect();
    let core = server.gateway.current_views().ok()?;
    let views = &core.views;
    let mut streams = server.market.lock();
    let id = match start.sbe_key {
        None => {
            let sink = match CcxtSymbols::of(&start.names, streams.publisher.dialect, &views.market)
            {
                Some(symbols) => Sink::CcxtSocket(Arc::clone(outbox), Arc::new(symbols)),
                None => Sink::Socket(Arc::clone(outbox)),
            };
            streams.add(sink, start.unit, start.is_combined)
        }
        Some(key) => streams.connect_sbe(Arc::clone(outbox), key, start.unit, start.is_combined),
    };
    match start.sbe_key {
        None => streams.read_names_with(id, route.stream_of),
        // It was deleted during the handshake.
        Some(key) if !views.accounts.keys.contains_key(&key) => outbox.close(Close::KeyRevoked),
        Some(_) => {}
    }
    if streams.subscribe(id, &names, &views.market) == Err(TooManyStreams) {
        close_for_too_many_streams(outbox, None);
    }
    let connected = ConnectionGuard { server: Arc::clone(server), id };
    follow(&connected, &core, &streams, subscriber, start, &Request::Subscribe(names));
    Some(connected)
}

fn close_for_too_many_streams(outbox: &Outbox, id: Option<&str>) {
    outbox.push(&[Rejection::too_many_streams(id).body().as_bytes()]);
    outbox.close(Close::TooManyStreams);
}

/// Responds to one control message, before any stream message that results from it.
fn handle_control(
    connected: &ConnectionGuard,
    outbox: &Outbox,
    subscriber: Option<&Subscriber>,
    start: &Start,
    text: &str,
) {
    let control = match parse_control(text) {
        Ok(control) => control,
        Err(rejection) => {
            return outbox.push(&[with_advice(rejection, text, connected).body().as_bytes()]);
        }
    };
    let Ok(core) = connected.server.gateway.current_views() else { return };
    let mut streams = connected.server.market.lock();
    let Ok(response) = streams.control(connected.id, &control, &core.views.market) else {
        return close_for_too_many_streams(outbox, Some(control.id));
    };
    // Queued under the lock, so that a later event cannot overtake it.
    outbox.push(&[response.as_bytes()]);
    follow(connected, &core, &streams, subscriber, start, &control.request);
}

/// Passes a request that the market streams have executed to the request log and to the streams of user data.
fn follow(
    connected: &ConnectionGuard,
    core: &ViewCore,
    streams: &Streams,
    subscriber: Option<&Subscriber>,
    start: &Start,
    request: &Request,
) {
    if let Request::Subscribe(names) = request
        && !start.is_of_web_ui
    {
        log_subscriptions(connected, core, streams, names, subscriber.is_some());
    }
    if let Some(subscriber) = subscriber {
        let is_combined = streams.is_combined(connected.id);
        connected.server.users.lock().follow(core, subscriber, request, is_combined);
    }
}

/// Reads the messages of a stream client.
struct Listener<'a, C> {
    outbox: &'a Outbox,
    /// Handles a text message.
    control: C,
    pace: MessageLimiter,
    opened_at: Instant,
}

impl<'a, C: FnMut(&str)> Listener<'a, C> {
    fn new(messages_per_second: u32, outbox: &'a Outbox, control: C) -> Listener<'a, C> {
        let pace = MessageLimiter::new(messages_per_second);
        Listener { outbox, control, pace, opened_at: Instant::now() }
    }

    /// Reads one message, so that its response is written before the next is read.
    fn read(
        &mut self,
        codec: &mut Codec,
        liveness: &mut Liveness,
        now: Instant,
    ) -> Result<ReadProgress, EndReason> {
        // Not a valid WebSocket frame, or above the size limit.
        let message = codec.next_message().map_err(|InvalidFrame| Some(Close::Unreadable))?;
        let Some(message) = message else { return Ok(ReadProgress::All) };
        if message == Message::Close {
            return Err(None);
        }
        if !self.pace.admits(since(self.opened_at, now)) {
            return Err(Some(Close::TooManyMessages));
        }
        match message {
            Message::Text(text) => (self.control)(text),
            Message::Binary(_) => self.outbox.push(&[Rejection::binary().body().as_bytes()]),
            // A pong that matches no ping is ignored here.
            Message::Pong(payload) => _ = liveness.pong(payload, now),
            Message::Ping(_) | Message::Close => {}
        }
        Ok(ReadProgress::Some)
    }
}

/// Returns the time since the connection opened, for its message rate limit.
fn since(opened_at: Instant, now: Instant) -> Stamp {
    Stamp(u64::try_from(now.duration_since(opened_at).as_nanos()).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use std::collections::VecDeque;
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

    use super::*;
    use gateway_core::options::OutboxLimits;
    use gateway_core::testing::wire::fairness;
    use gateway_core::testing::wire::{client_frame, frames_of, texts_of};
    use gateway_core::wire::websocket::Socket;

    const TEXT: u8 = 0x81;
    const BINARY: u8 = 0x82;
    const CLOSE: u8 = 0x88;
    const PING: u8 = 0x89;
    const PONG: u8 = 0x8a;

    /// A fake client. It sends its input, then waits or disconnects; it also disconnects on a close frame.
    #[derive(Default)]
    struct Peer {
        incoming: VecDeque<Vec<u8>>,
        leaves: bool,
        written: Vec<u8>,
        writes: usize,
        /// Accepts no writes.
        is_stuck: bool,
        /// Responds to this many pings, and disconnects after the last.
        pongs_left: usize,
    }

    impl AsyncRead for Peer {
        fn poll_read(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
            buffer: &mut ReadBuf<'_>,
        ) -> Poll<io::Result<()>> {
            match self.incoming.pop_front() {
                None if !self.leaves => return Poll::Pending,
                None => {}
                Some(bytes) => buffer.put_slice(&bytes),
            }
            Poll::Ready(Ok(()))
        }
    }

    impl AsyncWrite for Peer {
        fn poll_write(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
            bytes: &[u8],
        ) -> Poll<io::Result<usize>> {
            if self.is_stuck {
                return Poll::Pending;
            }
            for (code, payload) in frames_of(bytes) {
                self.leaves |= code == CLOSE & 0x0f;
                if self.pongs_left > 0 && code == PING & 0x0f {
                    self.incoming.push_back(frame(PONG, &payload));
                    self.pongs_left -= 1;
                    self.leaves |= self.pongs_left == 0;
                }
            }
            self.written.extend_from_slice(bytes);
            self.writes += 1;
            Poll::Ready(Ok(bytes.len()))
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }

    fn frame(first: u8, payload: &[u8]) -> Vec<u8> {
        client_frame(first, payload, [7, 0, 200, 1])
    }

    fn outbox() -> Arc<Outbox> {
        Arc::new(Outbox::new(OutboxLimits { messages_max: 4, bytes_max: 1_000 }))
    }

    async fn run(options: &Options, outbox: &Arc<Outbox>, peer: &mut Peer) -> EndReason {
        let mut socket = Socket::new(
            peer,
            Codec::new(websocket::Role::Server, options.request_bytes_max, 2_048),
        );
        let mut listener =
            Listener::new(options.stream_messages_per_second, outbox, |text: &str| {
                outbox.push(&[text.as_bytes()])
            });
        let read =
            |codec: &mut Codec, liveness: &mut Liveness, now| listener.read(codec, liveness, now);
        let ended = run_connection(&mut socket, outbox, options, &fairness(), read).await;
        if ended != Some(Close::TooSlow) {
            close_handshake(&mut socket, outbox, ended).await;
        }
        ended
    }

    #[tokio::test]
    async fn what_waits_is_written_at_once_before_the_end() {
        let (outbox, mut peer) = (outbox(), Peer::default());
        for message in ["a", "b", "c"] {
            outbox.push(&[message.as_bytes()]);
        }
        outbox.close(Close::ShuttingDown);
        let ended = run(&Options::default(), &outbox, &mut peer).await;
        assert_eq!(ended, Some(Close::ShuttingDown));
        assert_eq!((texts_of(&peer.written).join(""), peer.writes), ("abc".to_owned(), 2));
        let last = frames_of(&peer.written).pop();
        assert_eq!(last, Some((CLOSE & 0x0f, b"\x03\xe9server shutdown".to_vec())));
    }

    #[tokio::test]
    async fn messages_and_garbage_get_a_response() {
        let (outbox, mut peer) = (outbox(), Peer { leaves: true, ..Peer::default() });
        peer.incoming.extend([
            frame(TEXT, b"hello"),
            frame(BINARY, b"\xff"),
            frame(PING, b""),
            frame(PONG, b"unasked for"),
        ]);
        assert_eq!(run(&Options::default(), &outbox, &mut peer).await, None);
        assert_eq!(texts_of(&peer.written), ["hello", &Rejection::binary().body()]);
        assert_eq!(frames_of(&peer.written).last(), Some(&(PONG & 0x0f, Vec::new())));
    }

    #[tokio::test]
    async fn bad_clients_are_closed() {
        let check = async |incoming: Vec<Vec<u8>>, expected: EndReason| {
            let options = Options { request_bytes_max: 100, ..Options::default() };
            let (outbox, mut peer) = (outbox(), Peer::default());
            // What it sends after the close is ignored.
            peer.incoming.push_back(incoming.concat());
            peer.incoming.push_back(frame(CLOSE, b""));
            assert_eq!(run(&options, &outbox, &mut peer).await, expected);
            let last = frames_of(&peer.written).pop();
            assert_eq!(last.map(|(code, _)| code), Some(CLOSE & 0x0f));
        };
        let mixed = [frame(TEXT, b"1"), frame(PING, b""), frame(PONG, b"")];
        let six = mixed.iter().cycle().take(6).cloned().collect();
        check(six, Some(Close::TooManyMessages)).await;
        check(vec![frame(TEXT, "1".repeat(101).as_bytes())], Some(Close::Unreadable)).await;
        check(vec![vec![0xff; 6]], Some(Close::Unreadable)).await;
        check(vec![frame(CLOSE, b"")], None).await;
    }

    #[tokio::test]
    async fn a_client_that_does_not_read_is_cut_off() {
        let outbox = outbox();
        let mut peer = Peer { is_stuck: true, ..Peer::default() };
        outbox.push(&[b"first"]);
        let filling = async {
            while !outbox.is_closed() {
                tokio::task::yield_now().await;
                outbox.push(&[b"more"]);
            }
        };
        let options = Options::default();
        let (ended, ()) = tokio::join!(run(&options, &outbox, &mut peer), filling);
        assert_eq!(ended, Some(Close::TooSlow));
    }

    fn with_frequent_pings() -> Options {
        let ping_interval = Duration::from_millis(3);
        Options { ping_interval, stream_messages_per_second: 0, ..Options::default() }
    }

    #[tokio::test]
    async fn a_client_without_pongs_is_lost() {
        let options = Options { pong_timeout: Duration::from_millis(20), ..with_frequent_pings() };
        let mut dead = Peer::default();
        // An unsolicited pong does not save it.
        dead.incoming.push_back(frame(PONG, b"unasked for"));
        assert_eq!(run(&options, &outbox(), &mut dead).await, Some(Close::NoPong));
    }

    #[tokio::test]
    async fn a_client_with_pongs_is_pinged_again_and_again_and_grows_old() {
        let mut leaving = Peer { pongs_left: 4, ..Peer::default() };
        assert_eq!(run(&with_frequent_pings(), &outbox(), &mut leaving).await, None);
        assert!(frames_of(&leaving.written).len() > 3);

        let options =
            Options { connection_age_max: Duration::from_millis(80), ..with_frequent_pings() };
        let mut alive = Peer { pongs_left: usize::MAX, ..Peer::default() };
        assert_eq!(run(&options, &outbox(), &mut alive).await, Some(Close::TooOld));
    }

    #[test]
    fn only_the_pong_of_a_ping_keeps_a_client_past_the_timeout() {
        for (payload, expected) in [(b"1", None), (b"7", Some(Close::NoPong))] {
            let (options, outbox, opened) = (Options::default(), outbox(), Instant::now());
            let mut liveness = Liveness::new(&options, options.idle_timeout, opened);
            let pinged = opened + options.ping_interval;
            assert_eq!(liveness.check(pinged), Ok(Some("1".to_owned())));
            let (mut codec, pong) =
                (Codec::new(websocket::Role::Server, 100, 100), frame(PONG, payload));
            codec.input.free_space()[..pong.len()].copy_from_slice(&pong);
            codec.input.advance(pong.len());
            let mut listener =
                Listener::new(options.stream_messages_per_second, &outbox, |_: &str| {});
            assert!(listener.read(&mut codec, &mut liveness, pinged).is_ok());
            assert_eq!(liveness.check(pinged + options.pong_timeout).err(), expected);
        }
    }
}
