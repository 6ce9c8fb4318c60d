//! Tests of the order in which subscribers are written to. They record the writes, and measure no time.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use gateway_core::testing::wire::fairness;
use gateway_core::testing::{FakeLink, gateway};
use gateway_core::wire::socket::{ReadProgress, run_connection};
use gateway_core::wire::websocket::Socket;
use protocol::Envelope;
use protocol::command::Tick;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use websocket::Codec;

use super::*;
use crate::event_queue::EventQueue;
use crate::events::Reader;

const SOCKETS: usize = 6;
const SUBSCRIBERS: usize = 8;
const ROUNDS: usize = 2_000;

/// A socket that reports its number at each write.
struct Recorder(usize, UnboundedSender<usize>);

impl AsyncRead for Recorder {
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        _: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Poll::Pending
    }
}

impl AsyncWrite for Recorder {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.1.send(self.0).unwrap();
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

/// Starts the task of a subscriber. They differ in transport, format and time unit. The first one also has the
/// trades, which are published before the best prices.
fn spawn_subscriber(
    gateway: &gateway_core::Gateway,
    streams: &parking_lot::Mutex<Streams>,
    number: usize,
    writes: UnboundedSender<usize>,
) {
    let options = &gateway.options;
    let views = &gateway.views().views;
    let mut streams = streams.lock();
    let names = [named("btcusdt@bookTicker"), named("btcusdt@trade")];
    let names = if number == 0 { &names[..] } else { &names[..1] };
    let unit = if number == 1 { TimeUnit::Microsecond } else { TimeUnit::Millisecond };
    if number >= SOCKETS {
        let queue = Arc::new(EventQueue::new(options.outbox));
        let (_, start) =
            streams.listen(names, unit, None, Arc::clone(&queue), &views.market).unwrap();
        tokio::spawn(async move {
            let mut reader = Reader::new(queue, start, Default::default(), None);
            while reader.next().await.is_some() {
                writes.send(number).unwrap();
            }
        });
        return;
    }
    let outbox = Arc::new(gateway.outbox());
    let id = streams.connect(Arc::clone(&outbox), unit, number.is_multiple_of(2));
    streams.subscribe(id, names, &views.market).unwrap();
    outbox.push(&[b"subscribed"]);
    tokio::spawn(async move {
        let mut socket = Socket::new(
            Recorder(number, writes),
            Codec::new(websocket::Role::Server, 1_024, 1_024),
        );
        let options = Options { ping_interval: Duration::from_secs(86_400), ..Options::default() };
        let read = |_: &mut Codec, _: &mut _, _| Ok(ReadProgress::All);
        run_connection(&mut socket, &outbox, &options, &fairness(), read).await
    });
}

#[tokio::test]
async fn of_any_two_subscribers_each_is_written_first_equally_often() {
    let (link, options) = (FakeLink::default(), Options::default());
    let gateway = gateway(&options, &link);
    let streams = gateway.views().register(Streams::new(&options));
    gateway.views().market_data_publishers.add(streams.clone());
    let publish = |events: &[Event]| {
        link.publish(&Tick { envelope: Envelope::INTERNAL }.into(), events);
        gateway.current_views().unwrap();
    };
    publish(&[defined(1, "BTCUSDT")]);
    let (sender, mut writes) = unbounded_channel();
    (0..SUBSCRIBERS)
        .for_each(|number| spawn_subscriber(&gateway, &streams, number, sender.clone()));
    let mut next_order = async || {
        let mut order = Vec::new();
        while order.len() < SUBSCRIBERS {
            order.push(writes.recv().await.unwrap());
        }
        // A task whose time slice has ended yields after its write. Let all of them finish that and wait again.
        for _ in 0..4 * SUBSCRIBERS {
            tokio::task::yield_now().await;
        }
        order
    };
    // Each subscriber begins with one write.
    next_order().await;
    let (mut venue, mut first, mut before) =
        (Venue::new(), [0; SUBSCRIBERS], [[0; SUBSCRIBERS]; SUBSCRIBERS]);
    for round in 1..=ROUNDS as u64 {
        publish(&[venue.trade(1, round, 100, 1), venue.book(1, Side::Buy, 100, round)]);
        let order = next_order().await;
        first[order[0]] += 1;
        for (at, earlier) in order.iter().enumerate() {
            order[at + 1..].iter().for_each(|later| before[*earlier][*later] += 1);
        }
    }
    let is_near = |count: usize, expected: usize| count.abs_diff(expected) < ROUNDS / 20;
    assert!(first.iter().all(|count| is_near(*count, ROUNDS / SUBSCRIBERS)), "{first:?}");
    for (earlier, counts) in before.iter().enumerate() {
        let is_fair =
            |(later, count): (usize, &usize)| later == earlier || is_near(*count, ROUNDS / 2);
        assert!(counts.iter().enumerate().all(is_fair), "{before:?}");
    }
}
