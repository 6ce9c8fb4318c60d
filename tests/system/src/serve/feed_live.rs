//! Tests a live feed whose venue is our own exchange, through a proxy that injects every kind of fault. Each
//! book that the feed commits must equal the exchange's book at that update id.
//!
//! The expected books rest on three things. A client without a proxy maintains the books by Binance's
//! documented procedure, at each id at which the stream has a message. The snapshots that the exchange
//! returned are its books at their ids. And ids do not repeat within one generation, which is one data
//! folder.

pub(super) mod proxy;
mod tls;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use feed::session::SessionOptions;
use feed::shell::backoff::BackoffOptions;
use feed::shell::http::HttpOptions;
use feed::shell::net::NetOptions;
use feed::shell::venues::{VenueSettings, venue};
use feed::shell::{Failure, FeedOptions, Listener, Market};
use marketdata::Feeds;
use protocol::feed::FeedStatusChanged;
use protocol::{FeedEvent, Side, Stamp};
use serde_json::Value;
use test_support::{TIMEOUT, until};
use tokio::sync::watch;

use super::api::{rows, units};
use super::child::{Server, Setting};
use super::http::Http;
use super::socket::{ReadResult, Socket};
use proxy::{Faults, Proxy};

const SYMBOLS: [&str; 3] = ["BTCUSDT", "ETHUSDT", "BNBUSDT"];
/// `cargo xtask feed` sets a longer run.
const SECONDS: &str = "OUTCRY_FEED_SECONDS";
const SECONDS_IN_SUITE: u64 = 4;

const MILLISECOND_NS: u64 = 1_000_000;

/// Price and quantity in units of 10^-8, for bids and asks, best first.
type Levels = [Vec<(u64, u128)>; 2];
/// Books by generation, symbol and update id.
type Books = BTreeMap<(u64, usize, u64), Levels>;

/// The feed's output so far.
#[derive(Default)]
struct FeedOutput {
    commits: Vec<((u64, usize, u64), Levels)>,
    feeds: Feeds,
    notes: Vec<String>,
}

/// A listener that collects the feed's output.
struct OutputCollector {
    output: Arc<Mutex<FeedOutput>>,
    generation: Arc<AtomicU64>,
}

impl Listener for OutputCollector {
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        let mut output = self.output.lock().unwrap();
        let generation = self.generation.load(Ordering::Acquire);
        for change in changes {
            output.feeds.apply(change, Stamp(receive_ns), |_| {});
            let FeedEvent::FeedBookCommitted(committed) = change else { continue };
            let source = output.feeds.source(committed.source).unwrap();
            let definition = source.definition();
            assert_eq!((definition.price_scale, definition.quantity_scale), (8, 8));
            let book = source.book().unwrap();
            let levels = [Side::Buy, Side::Sell].map(|side| book.levels(side).collect());
            let symbol = committed.source as usize;
            output.commits.push(((generation, symbol, committed.update), levels));
        }
        Ok(())
    }

    fn note(&mut self, _source: Option<u32>, note: &str) {
        self.output.lock().unwrap().notes.push(note.to_owned());
    }
}

/// A feed on a thread of its own; it ends when it is dropped.
struct RunningFeed {
    output: Arc<Mutex<FeedOutput>>,
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

impl RunningFeed {
    /// Takes the URLs of the streams and of the REST API.
    fn start(
        (ws_url, rest_url): (String, String),
        net: NetOptions,
        generation: &Arc<AtomicU64>,
        seed: u64,
    ) -> RunningFeed {
        let settings = VenueSettings {
            ws_url: Some(ws_url),
            rest_url: Some(rest_url),
            snapshot_levels: Some(500),
            ..VenueSettings::default()
        };
        let symbols = SYMBOLS.map(str::to_owned).to_vec();
        let markets = vec![Market { venue: venue("binance", &settings).unwrap(), symbols }];
        let options = FeedOptions {
            markets,
            session: SessionOptions {
                depth_max: 0,
                probe_ns: 300 * MILLISECOND_NS,
                stale_ns: 700 * MILLISECOND_NS,
                dead_ns: 1_500 * MILLISECOND_NS,
                retry_first_ns: 50 * MILLISECOND_NS,
                retry_max_ns: 500 * MILLISECOND_NS,
                ..SessionOptions::default()
            },
            net,
            http: HttpOptions { response_timeout: Duration::from_secs(2) },
            backoff: BackoffOptions { first_ms: 40, wait_max_ms: 400, steady_ms: 1_000 },
            seed,
        };
        let output = Arc::new(Mutex::new(FeedOutput::default()));
        let (stop, stopping) = watch::channel(false);
        let (collected, generation) = (Arc::clone(&output), Arc::clone(generation));
        let thread = thread::spawn(move || {
            let listener = Rc::new(RefCell::new(OutputCollector { output: collected, generation }));
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.unwrap().block_on(feed::shell::run(options, listener, stopping)).unwrap();
        });
        RunningFeed { output, stop, thread: Some(thread) }
    }

    /// The newest update id of each book, if all books are in sync with the venue.
    fn synced(&self) -> Option<Vec<u64>> {
        let output = self.output.lock().unwrap();
        let books = output.feeds.sources().map(|it| it.synced_book().map(|book| book.update));
        let books = books.collect::<Option<Vec<_>>>()?;
        (books.len() == SYMBOLS.len()).then_some(books)
    }

    fn gaps(&self) -> u64 {
        self.statuses().iter().map(|status| status.gaps).sum()
    }

    fn statuses(&self) -> Vec<FeedStatusChanged> {
        let output = self.output.lock().unwrap();
        output.feeds.sources().filter_map(|it| it.status().copied()).collect()
    }
}

impl Drop for RunningFeed {
    fn drop(&mut self) {
        self.stop.send_replace(true);
        let ended = self.thread.take().map(JoinHandle::join);
        assert!(thread::panicking() || ended.is_some_and(|it| it.is_ok()), "the feed panicked");
    }
}

/// A client without a proxy.
struct Reference {
    socket: Socket,
    http: Http,
    generation: u64,
    books: [Option<(u64, Sides)>; SYMBOLS.len()],
    buffered: [Vec<Value>; SYMBOLS.len()],
}

/// Quantities by price.
#[derive(Default)]
struct Sides([BTreeMap<u64, u128>; 2]);

impl Sides {
    fn put(&mut self, bids: &Value, asks: &Value) {
        for (side, levels) in self.0.iter_mut().zip([bids, asks]) {
            for level in rows(levels) {
                let price = u64::try_from(units(&level[0])).unwrap();
                match u128::try_from(units(&level[1])).unwrap() {
                    0 => drop(side.remove(&price)),
                    quantity => drop(side.insert(price, quantity)),
                }
            }
        }
    }

    fn of_snapshot(snapshot: &Value) -> Sides {
        let mut sides = Sides::default();
        sides.put(&snapshot["bids"], &snapshot["asks"]);
        sides
    }

    fn levels(&self) -> Levels {
        let Sides([bids, asks]) = self;
        let level = |(price, quantity): (&u64, &u128)| (*price, *quantity);
        [bids.iter().rev().map(level).collect(), asks.iter().map(level).collect()]
    }
}

fn number(message: &Value, name: &str) -> u64 {
    message[name].as_u64().unwrap_or_else(|| panic!("no {name}: {message}"))
}

impl Reference {
    /// Connects, and waits until it has all books.
    fn open(server: &Server, generation: u64, truth: &mut Books) -> Reference {
        let names = SYMBOLS.map(|symbol| format!("{}@depth@100ms", symbol.to_lowercase()));
        let path = format!("/stream?streams={}", names.join("/"));
        let mut reference = Reference {
            socket: Socket::open(&server.ws, &path),
            http: Http::new(&server.http),
            generation,
            books: Default::default(),
            buffered: Default::default(),
        };
        while reference.books.iter().any(Option::is_none) {
            let message = reference.socket.next();
            reference.take(message, truth);
        }
        reference
    }

    /// Reads messages for the given time.
    fn listen(&mut self, time: Duration, truth: &mut Books) {
        let until = Instant::now() + time;
        while let Some(left) = until.checked_duration_since(Instant::now()) {
            match self.socket.next_within(left) {
                ReadResult::Message(message) => self.take(message, truth),
                ReadResult::Silence => {}
                ReadResult::Closed(code, reason) => {
                    panic!("the reference was cut off: {code} {reason}")
                }
            }
        }
    }

    /// Reads messages until the book of this symbol has reached an update id.
    fn read_up_to(&mut self, at: usize, update: u64, truth: &mut Books) {
        let began = Instant::now();
        while self.books[at].as_ref().is_none_or(|book| book.0 < update) {
            assert!(began.elapsed() < TIMEOUT, "{} never reaches {update}", SYMBOLS[at]);
            let message = self.socket.next();
            self.take(message, truth);
        }
    }

    /// Reads what is left after the server has died. Returns the newest ids.
    fn drain(mut self, truth: &mut Books) -> [u64; SYMBOLS.len()] {
        while let ReadResult::Message(message) = self.socket.next_within(TIMEOUT) {
            self.take(message, truth);
        }
        self.books.map(|book| book.map_or(0, |(update, _)| update))
    }

    fn take(&mut self, mut message: Value, truth: &mut Books) {
        let stream = message["stream"].as_str().unwrap().to_uppercase();
        let at = SYMBOLS.iter().position(|it| stream.starts_with(*it)).unwrap();
        self.buffered[at].push(message["data"].take());
        if self.books[at].is_none() {
            let path = format!("/api/v3/depth?symbol={}&limit=5000", SYMBOLS[at]);
            let snapshot = self.http.get(&path).ok();
            let last = number(&snapshot, "lastUpdateId");
            if last + 1 < number(&self.buffered[at][0], "U") {
                return;
            }
            let sides = Sides::of_snapshot(&snapshot);
            truth.insert((self.generation, at, last), sides.levels());
            self.books[at] = Some((last, sides));
        }
        let Some((update, sides)) = &mut self.books[at] else { return };
        for message in self.buffered[at].drain(..) {
            let (from, to) = (number(&message, "U"), number(&message, "u"));
            if to <= *update {
                continue;
            }
            assert!(from <= *update + 1, "{update} is followed by {from}");
            sides.put(&message["b"], &message["a"]);
            *update = to;
            truth.insert((self.generation, at, to), sides.levels());
        }
    }
}

/// The proxy, the feed and the expected books.
struct Fixture {
    proxy: Proxy,
    feed: RunningFeed,
    generation: Arc<AtomicU64>,
    truth: Books,
    /// The ids after which a killed exchange may have sent the feed updates that the reference client missed.
    ends: BTreeMap<(u64, usize), Vec<u64>>,
}

impl Fixture {
    /// Points the proxy at this server, and connects a reference client to it.
    fn connect(&mut self, server: &Server, generation: u64) -> Reference {
        self.generation.store(generation, Ordering::Release);
        let reference = Reference::open(server, generation, &mut self.truth);
        self.proxy.forward_to(Some(&server.http));
        reference
    }

    /// `kill -9`.
    fn kill(&mut self, mut server: Server, reference: Reference) {
        server.process.kill();
        self.proxy.forward_to(None);
        let generation = reference.generation;
        for (at, update) in reference.drain(&mut self.truth).into_iter().enumerate() {
            self.ends.entry((generation, at)).or_default().push(update);
        }
    }

    /// Reads until all books of the feed are in sync again, and as new as the exchange's are now.
    fn until_synced(&mut self, reference: &mut Reference) {
        let wanted = reference.books.each_ref().map(|it| it.as_ref().map_or(0, |it| it.0));
        let is_there =
            |synced: &Vec<u64>| synced.iter().zip(wanted).all(|(it, least)| *it >= least);
        until("the feed is in sync", || {
            reference.listen(Duration::from_millis(50), &mut self.truth);
            self.feed.synced().filter(is_there).ok_or_else(|| format!("{:?}", self.feed.statuses()))
        });
    }

    /// Checks that every book that the feed has committed since the last call equals the exchange's.
    /// `reference` is `None` if the exchange was killed.
    fn check(&mut self, reference: Option<&mut Reference>) -> [usize; SYMBOLS.len()] {
        let generation = self.generation.load(Ordering::Acquire);
        // The feed goes on meanwhile, so its books are taken first, and the expected ones after them.
        let commits = std::mem::take(&mut self.feed.output.lock().unwrap().commits);
        if let Some(reference) = reference {
            for &((_, at, update), _) in commits.iter().filter(|it| it.0.0 == generation) {
                reference.read_up_to(at, update, &mut self.truth);
            }
        }
        for (path, snapshot) in
            self.proxy.snapshots().into_iter().filter(|it| !it.0.ends_with("/time"))
        {
            let at = SYMBOLS.iter().position(|it| path.contains(*it)).unwrap();
            let levels = Sides::of_snapshot(&snapshot).levels();
            let update = number(&snapshot, "lastUpdateId");
            let known =
                self.truth.entry((generation, at, update)).or_insert_with(|| levels.clone());
            assert_eq!(*known, levels, "two books of {} at {update}", SYMBOLS[at]);
        }
        let (mut equal, mut unheard) = ([0; SYMBOLS.len()], 0);
        for (key @ (generation, at, update), levels) in commits {
            match self.truth.get(&key) {
                Some(known) => {
                    assert_eq!(levels, *known, "{} at {update}", SYMBOLS[at]);
                    equal[at] += 1;
                }
                None => {
                    let ends = self.ends.get(&(generation, at)).into_iter().flatten();
                    let is_end = ends.into_iter().any(|&end| update > end);
                    assert!(is_end, "{} at {update}: nobody knows this book", SYMBOLS[at]);
                    unheard += 1;
                }
            }
        }
        // Allow one message for each symbol at each kill.
        let ends: usize = self.ends.values().map(Vec::len).sum();
        assert!(unheard <= ends, "{unheard} books that nobody knows");
        equal
    }
}

fn setting(folder: &Path) -> Setting {
    std::fs::create_dir_all(folder).unwrap();
    // Snapshots have a high request weight, and this test requests many.
    let setting = Setting::demo(folder).set("server.rate_limits", "false");
    setting.set("server.connects_per_five_minutes", "0")
}

const EVERYTHING: Faults = Faults {
    cut: 15,
    delay: 40,
    duplicate: 70,
    drop: 70,
    swap: 70,
    corrupt: 70,
    hang: 2,
    snapshot: 500,
};
/// Faults continue until the feed has found this many gaps, however slow the machine is.
const GAPS_MIN: u64 = 6;

#[test]
fn whatever_happens_on_the_way_no_wrong_book_is_committed() {
    let seconds = std::env::var(SECONDS).map_or(SECONDS_IN_SUITE, |it| it.parse().unwrap());
    let time = Duration::from_secs(seconds);
    let seed = test_support::seed();
    let folder = tempfile::tempdir().unwrap();
    let (first, second) = (setting(&folder.path().join("a")), setting(&folder.path().join("b")));
    let proxy = Proxy::start(seed);
    let generation = Arc::new(AtomicU64::new(0));
    let urls = (proxy.ws(), proxy.http());
    let feed = RunningFeed::start(urls, NetOptions::default(), &generation, seed);
    let mut fixture =
        Fixture { proxy, feed, generation, truth: Books::new(), ends: BTreeMap::new() };

    let server = first.start();
    let mut reference = fixture.connect(&server, 1);
    fixture.until_synced(&mut reference);
    reference.listen(time / 4, &mut fixture.truth);
    let undisturbed = fixture.check(Some(&mut reference));

    fixture.proxy.set(EVERYTHING);
    reference.listen(time, &mut fixture.truth);
    until("the feed has had gaps and a bad snapshot", || {
        reference.listen(Duration::from_millis(100), &mut fixture.truth);
        fixture.feed.gaps() >= GAPS_MIN
            && fixture.proxy.counts().snapshots_spoilt.load(Ordering::Relaxed) > 0
    });
    fixture.proxy.set(Faults::default());
    fixture.until_synced(&mut reference);
    fixture.check(Some(&mut reference));

    // Restart on the same folder, so the ids continue. The faults continue too.
    fixture.proxy.set(EVERYTHING);
    fixture.kill(server, reference);
    fixture.check(None);
    let server = first.start();
    let mut reference = fixture.connect(&server, 1);
    reference.listen(time / 4, &mut fixture.truth);
    fixture.proxy.set(Faults::default());
    fixture.until_synced(&mut reference);
    let after_restart = fixture.check(Some(&mut reference));

    // A connection that stays open but delivers nothing.
    let before = fixture.proxy.counts().hung.load(Ordering::Relaxed);
    fixture.proxy.set(Faults { hang: 1_000, ..Faults::default() });
    until("a connection hangs", || {
        reference.listen(Duration::from_millis(50), &mut fixture.truth);
        fixture.proxy.counts().hung.load(Ordering::Relaxed) > before
    });
    fixture.proxy.set(Faults::default());
    fixture.until_synced(&mut reference);

    // With a new folder the ids start over, below those that the feed has seen.
    fixture.kill(server, reference);
    fixture.check(None);
    let server = second.start();
    let mut reference = fixture.connect(&server, 2);
    fixture.until_synced(&mut reference);
    reference.listen(time / 4, &mut fixture.truth);
    let anew = fixture.check(Some(&mut reference));
    server.stop();

    for (at, symbol) in SYMBOLS.iter().enumerate() {
        let equal = [undisturbed[at], after_restart[at], anew[at]];
        assert!(equal.iter().all(|&it| it > 0), "{symbol}: compared {equal:?}");
    }
    let counts = fixture.proxy.counts();
    println!("{counts:?}");
    let statuses = fixture.feed.statuses();
    for status in &statuses {
        let symbol = SYMBOLS[status.source as usize];
        println!("{symbol}: {} gaps, {} resyncs", status.gaps, status.resyncs);
    }
    let spoilt = counts.snapshots_spoilt.load(Ordering::Relaxed);
    let hung = counts.hung.load(Ordering::Relaxed);
    assert!(spoilt > 0 && hung > 0, "{spoilt} bad snapshots, {hung} dead connections");
}
