//! Tests of a feed against a mock venue on loopback: the life cycle of its connections.

mod describe;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use protocol::FeedEvent;
use protocol::feed::{FeedState, FeedStatusChanged};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{broadcast, watch};
use tokio_tungstenite::accept_async;
use tokio_tungstenite::tungstenite::Message;

use feed::adapter::{Trade, Venue};
use feed::binance::Binance;
use feed::session::SessionOptions;
use feed::shell::backoff::BackoffOptions;
use feed::shell::http::HttpOptions;
use feed::shell::net::NetOptions;
use feed::shell::record::RecordingLine;
use feed::shell::{Failure, FeedOptions, Listener, Market};

const EVERY: Duration = Duration::from_millis(20);
const TIMEOUT: Duration = Duration::from_secs(60);

/// A venue whose book has one bid, and its quantity is the update's id.
#[derive(Clone)]
struct Mock {
    address: String,
    /// The requested paths, in order. A path with a leading `-` marks a closed connection.
    requested: Arc<Mutex<Vec<String>>>,
    /// Sends a stream name and a message to all open connections.
    messages: broadcast::Sender<(&'static str, String)>,
    id: Arc<Mutex<u64>>,
    /// The HTTP status of snapshot responses.
    status: Arc<AtomicU16>,
    /// Trades that were sent.
    traded: Arc<watch::Sender<usize>>,
}

impl Mock {
    async fn start() -> Mock {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (requested, id) = (Arc::new(Mutex::new(Vec::new())), Arc::new(Mutex::new(100)));
        let (messages, _) = broadcast::channel(1_024);
        let status = Arc::new(AtomicU16::new(200));
        let traded = Arc::default();
        let mock = Mock { address, requested, messages, id, status, traded };
        let ours = mock.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, ours.clone()));
            }
        });
        let (sender, last) = (mock.messages.clone(), Arc::clone(&mock.id));
        tokio::spawn(async move {
            let mut ticks = tokio::time::interval(EVERY);
            loop {
                ticks.tick().await;
                let mut id = last.lock().unwrap();
                let before = *id;
                *id += 1;
                // There may be no receiver.
                let _ = sender.send(("depth", format!(
                    r#"{{"stream":"x@depth","data":{{"e":"depthUpdate","E":1,"s":"X","U":{id},"u":{id},"pu":{before},"b":[["1","{id}"]],"a":[]}}}}"#
                )));
                let _ = sender.send((
                    "aggTrade",
                    format!(
                        r#"{{"e":"aggTrade","E":1,"s":"X","a":{id},"p":"1","q":"1","m":true}}"#
                    ),
                ));
            }
        });
        mock
    }

    fn broadcast(&self, text: &str) {
        self.messages.send(("", text.to_owned())).unwrap();
    }

    fn requested(&self) -> Vec<String> {
        self.requested.lock().unwrap().clone()
    }

    fn options(&self, venues: &[Binance]) -> FeedOptions {
        let (ws, rest) = (format!("ws://{}", self.address), format!("http://{}", self.address));
        let here = |venue: &Binance| -> Arc<dyn Venue> {
            Arc::new(venue.clone().at(Some(&ws), Some(&rest)))
        };
        let symbols = vec!["X".to_owned()];
        let market = |venue| Market { venue: here(venue), symbols: symbols.clone() };
        FeedOptions {
            markets: venues.iter().map(market).collect(),
            session: SessionOptions { known_levels_min: 0, ..SessionOptions::default() },
            net: NetOptions::default(),
            http: HttpOptions::default(),
            backoff: BackoffOptions { first_ms: 20, wait_max_ms: 200, steady_ms: 10 },
            seed: 7,
        }
    }
}

async fn serve(stream: TcpStream, mock: Mock) {
    let Mock { requested, messages, id, status, traded, .. } = mock;
    let mut bytes = vec![0; 4_096];
    let mut head = String::new();
    while !head.contains("\r\n\r\n") {
        let Ok(length @ 1..) = stream.peek(&mut bytes).await else { return };
        head = String::from_utf8_lossy(&bytes[..length]).into_owned();
        tokio::task::yield_now().await;
    }
    let path = head.split(' ').nth(1).unwrap().to_owned();
    requested.lock().unwrap().push(path.clone());
    if head.to_lowercase().contains("upgrade: websocket") {
        if path.starts_with("/public") {
            // The trades of futures are there before their books.
            traded.subscribe().wait_for(|&trades| trades >= 3).await.unwrap();
        }
        stream_all(stream, &path, messages.subscribe(), &traded).await;
        requested.lock().unwrap().push(format!("-{path}"));
    } else {
        let id = *id.lock().unwrap();
        respond(stream, head.len(), status.load(Ordering::Relaxed), id).await;
    }
}

async fn respond(mut stream: TcpStream, head: usize, status: u16, id: u64) {
    stream.read_exact(&mut vec![0; head]).await.unwrap();
    let body = format!(r#"{{"lastUpdateId":{id},"bids":[["1","{id}"]],"asks":[["2","1"]]}}"#);
    let text = format!("HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let _ = stream.write_all(text.as_bytes()).await;
}

/// Sends the messages of the streams in the path, and those for all streams, until the peer disconnects.
async fn stream_all(
    stream: TcpStream,
    path: &str,
    mut messages: broadcast::Receiver<(&'static str, String)>,
    traded: &watch::Sender<usize>,
) {
    let mut socket = accept_async(stream).await.unwrap();
    loop {
        tokio::select! {
            text = messages.recv() => {
                let (name, text) = text.unwrap();
                if path.contains(name) && socket.send(Message::text(text)).await.is_err() {
                    return;
                }
                let is_trade = name == "aggTrade" && path.contains(name);
                traded.send_modify(|trades| *trades += usize::from(is_trade));
            }
            output = socket.next() => match output {
                Some(Ok(Message::Close(_)) | Err(_)) | None => return,
                Some(Ok(_)) => {}
            },
        }
    }
}

/// The output of the feed.
#[derive(Default)]
struct FeedOutput {
    statuses: Vec<FeedStatusChanged>,
    updates: Vec<u64>,
    trades: usize,
    /// Ids of trades, each with the last update before it.
    handed: Vec<(u64, Option<u64>)>,
    opened: usize,
    /// The number of messages that came before the first `#open` line.
    strays: usize,
    notes: Vec<String>,
}

impl FeedOutput {
    fn state(&self) -> Option<FeedState> {
        self.statuses.last().map(|status| status.state)
    }
}

impl Listener for FeedOutput {
    fn changes(&mut self, _receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        for change in changes {
            match change {
                FeedEvent::FeedStatusChanged(status) => self.statuses.push(*status),
                FeedEvent::FeedBookCommitted(committed) => self.updates.push(committed.update),
                _ => {}
            }
        }
        Ok(())
    }

    fn trade(&mut self, trade: &Trade) -> Result<(), Failure> {
        self.handed.push((trade.id, self.updates.last().copied()));
        Ok(())
    }

    fn note(&mut self, _source: Option<u32>, note: &str) {
        self.notes.push(note.to_owned());
    }

    fn line(&mut self, _receive_ns: u64, line: &RecordingLine<'_>) -> Result<(), Failure> {
        self.strays += usize::from(self.opened == 0 && matches!(line, RecordingLine::Text { .. }));
        match line {
            RecordingLine::Text { text, .. } if text.windows(8).any(|it| it == b"aggTrade") => {
                self.trades += 1;
            }
            RecordingLine::Open { .. } => self.opened += 1,
            _ => {}
        }
        Ok(())
    }
}

type Shared = Rc<RefCell<FeedOutput>>;

/// Runs a feed against the mock while `test` runs. Snapshot requests get the HTTP status `status`.
fn run<F: Future<Output = ()>>(
    venues: &[Binance],
    status: u16,
    test: impl FnOnce(Mock, Shared) -> F,
) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let mock = Mock::start().await;
        let output = Shared::default();
        mock.status.store(status, Ordering::Relaxed);
        let options = mock.options(venues);
        let listener: Rc<RefCell<dyn Listener>> = Rc::<RefCell<FeedOutput>>::clone(&output);
        let (_stop, stopping) = watch::channel(false);
        tokio::select! {
            ended = feed::shell::run(options, listener, stopping) => panic!("ended: {ended:?}"),
            () = test(mock, output) => {}
        }
    });
}

#[track_caller]
fn until(what: &str, output: &Shared, mut is_so: impl FnMut() -> bool) -> impl Future<Output = ()> {
    let (what, output) = (what.to_owned(), Rc::clone(output));
    async move {
        let (began, mut checks) = (std::time::Instant::now(), tokio::time::interval(EVERY / 4));
        while !is_so() {
            let is_late = began.elapsed() > TIMEOUT;
            assert!(
                !is_late,
                "not {what}: {:?} {:?}",
                output.borrow().statuses,
                output.borrow().notes
            );
            checks.tick().await;
        }
    }
}

#[test]
fn futures_have_their_books_at_one_address_and_their_trades_at_another() {
    run(&[Binance::usdm()], 200, |mock, output| async move {
        let ours = Rc::clone(&output);
        until("both there", &output, || {
            let output = ours.borrow();
            output.updates.len() > 5 && output.trades > 5
        })
        .await;
        let requested = mock.requested();
        let requested_stream =
            |begin: &str| requested.iter().filter(|path| path.starts_with(begin)).count();
        assert_eq!(
            requested_stream("/public/stream?streams=x@depth@100ms/x@bookTicker"),
            1,
            "{requested:?}"
        );
        assert_eq!(requested_stream("/market/stream?streams=x@aggTrade"), 1, "{requested:?}");
        let output = output.borrow();
        assert_eq!((output.state(), output.opened, output.strays), (Some(FeedState::Synced), 1, 0));
    });
}

#[test]
fn trades_are_handed_over_between_the_updates_that_they_came_between() {
    run(&[Binance::spot()], 200, |_, output| async move {
        until("synced", &output, || output.borrow().updates.len() > 2).await;
        output.borrow_mut().handed.clear();
        until("traded", &output, || output.borrow().handed.len() > 3).await;
        let handed = &output.borrow().handed;
        assert!(handed.iter().all(|&(id, update)| update == Some(id)), "{handed:?}");
    });
}

#[test]
fn a_shutdown_costs_no_update_and_no_state() {
    run(&[Binance::usdm()], 200, |mock, output| async move {
        let ours = Rc::clone(&output);
        until("synced", &output, || ours.borrow().updates.len() > 5).await;
        let (received, first) = {
            let output = output.borrow();
            (output.statuses.len(), *output.updates.last().unwrap())
        };
        mock.broadcast(r#"{"e":"serverShutdown","E":1}"#);
        // Both connections are replaced, and the old ones close after the new ones are open.
        until("renewed", &output, || {
            mock.requested().iter().filter(|path| path.starts_with('-')).count() == 2
        })
        .await;
        let requested = mock.requested();
        for begin in ["/public", "/market"] {
            let at =
                |name: &str| requested.iter().rposition(|path| path.starts_with(name)).unwrap();
            assert!(at(begin) < at(&format!("-{begin}")), "{requested:?}");
        }
        let last = *mock.id.lock().unwrap();
        let ours = Rc::clone(&output);
        until("going on", &output, || *ours.borrow().updates.last().unwrap() > last).await;
        let output = output.borrow();
        let statuses = &output.statuses[received..];
        let is_calm = |it: &FeedStatusChanged| {
            (it.state, it.gaps, it.resyncs, it.dropped) == (FeedState::Synced, 0, 0, 0)
        };
        assert!(statuses.iter().all(is_calm), "{statuses:?}");
        // Every update, once, in order.
        let updates = output.updates.iter().copied().skip_while(|&it| it < first);
        assert!(updates.clone().eq(first..first + updates.count() as u64));
        assert_eq!(output.opened, 2);
    });
}

#[test]
fn a_host_that_blocks_our_address_gets_no_more_requests() {
    run(&[Binance::spot(), Binance::usdm()], 403, |mock, output| async move {
        let ours = Rc::clone(&output);
        let rejected = || ours.borrow().notes.iter().filter(|it| it.contains("HTTP 403")).count();
        until("refused", &output, || rejected() > 0).await;
        // Requests in flight complete, and nothing new is requested, not even a stream.
        mock.broadcast(r#"{"e":"serverShutdown","E":1}"#);
        let ours = Rc::clone(&output);
        let renewed = || ours.borrow().notes.iter().any(|it| it.starts_with("a new connection"));
        until("renewing", &output, renewed).await;
        let begun = *mock.id.lock().unwrap();
        until("later", &output, || *mock.id.lock().unwrap() > begun + 25).await;
        let requested = mock.requested();
        // Two streams of books and one of trades. Each market may have asked for its snapshot and for the venue's time
        // before the first rejection arrived. Nothing is requested twice.
        let distinct = std::collections::BTreeSet::from_iter(requested.iter());
        assert_eq!(distinct.len(), requested.len(), "{requested:?}");
        let others = requested.iter().filter(|path| !path.ends_with("/time"));
        assert!(
            others.count() <= 5 && requested.iter().all(|path| !path.starts_with('-')),
            "{requested:?}"
        );
        let output = output.borrow();
        assert!(
            output.statuses.iter().any(|status| status.state == FeedState::Down),
            "{:?}",
            output.statuses
        );
    });
}

#[tokio::test]
async fn a_connection_that_fails_to_open_is_reported_with_its_whole_cause() {
    // A port that is bound, but does not listen.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = socket.local_addr().unwrap().to_string();
    let cause = TcpStream::connect(&address).await.unwrap_err();
    let expected = format!("binance spot: no connection to {address}: {cause}");

    let options = Mock { address, ..Mock::start().await }.options(&[Binance::spot()]);
    let output = Shared::default();
    let listener: Rc<RefCell<dyn Listener>> = Rc::<RefCell<FeedOutput>>::clone(&output);
    let (_stop, stopping) = watch::channel(false);
    tokio::select! {
        ended = feed::shell::run(options, listener, stopping) => panic!("ended: {ended:?}"),
        () = until("reported", &output, || output.borrow().notes.contains(&expected)) => {}
    }
}
