//! Tests of the SBE streams against the JSON streams and the book.

use gateway_core::testing::wire::frames_of;
use gateway_fixtures::market::{SYMBOL, TestMarket};
use serde_json::json;

use super::super::sbe_stream::ENTRIES_MAX;
use super::*;

#[derive(Clone, Copy)]
enum Encoding {
    Json,
    Sbe,
}

fn market() -> TestMarket<Streams> {
    TestMarket::new(Streams::new(&Options::default()))
}

fn subscribe(market: &mut TestMarket<Streams>, encoding: Encoding, name: &str) -> Client {
    let streams = &mut *market.api.lock();
    let outbox = Arc::new(Outbox::new(Options::default().outbox));
    let id = match encoding {
        Encoding::Json => streams.connect(Arc::clone(&outbox), TimeUnit::Microsecond, false),
        Encoding::Sbe => streams.connect_sbe(
            Arc::clone(&outbox),
            Default::default(),
            TimeUnit::Millisecond,
            true,
        ),
    };
    streams.subscribe(id, &[named(name)], &market.views.market).unwrap();
    Client { outbox, id }
}

impl Client {
    fn frames(&self) -> Vec<(u8, Vec<u8>)> {
        let (mut all, mut piece) = (Vec::new(), Vec::new());
        while (self.outbox.take(&mut piece), !piece.is_empty()).1 {
            all.append(&mut piece);
        }
        frames_of(&all)
    }

    /// The messages that came, which must all be binary and of this template.
    fn decoded(&self, name: &str) -> Vec<Value> {
        let decode = |(opcode, bytes): (u8, Vec<u8>)| {
            let message = sbe::STREAMS.decode(&bytes).unwrap();
            assert_eq!((opcode, message.name()), (2, name));
            assert_eq!(message.get("symbol").as_str(), Some(SYMBOL));
            message.to_json()
        };
        self.frames().into_iter().map(decode).collect()
    }
}

/// The levels of each side, by the text of their prices.
type Book = [BTreeMap<String, String>; 2];

fn book(market: &TestMarket<Streams>, levels: usize) -> Book {
    [Side::Buy, Side::Sell].map(|side| {
        let levels = market.depth().levels(side).take(levels);
        levels.map(|it| (it.price.to_string(), it.quantity.to_string())).collect()
    })
}

fn apply(book: &mut Book, message: &Value) {
    for (side, levels) in ["bids", "asks"].into_iter().zip(book) {
        for level in message[side].as_array().unwrap() {
            let [price, quantity] =
                ["price", "qty"].map(|it| level[it].as_str().unwrap().to_owned());
            match quantity.as_str() {
                "0.00000000" => levels.remove(&price),
                _ => levels.insert(price, quantity),
            };
        }
    }
}

#[test]
fn trades_and_best_prices_have_the_values_of_the_json_streams() {
    for seed in 1..20 {
        let (mut market, mut random) = (market(), Random::new(seed));
        let [trades, tickers] = ["btcusdt@trade", "btcusdt@bookTicker"]
            .map(|it| subscribe(&mut market, Encoding::Json, it));
        let [sbe_trades, sbe_tickers] = ["btcusdt@trade", "btcusdt@bestBidAsk"]
            .map(|it| subscribe(&mut market, Encoding::Sbe, it));
        let mut counts = [0, 0];
        for _ in 0..200 {
            market.run_random(&mut random);
            let mut decoded = Vec::new();
            for it in sbe_trades.decoded("TradesStreamEvent") {
                decoded.extend(it["trades"].as_array().unwrap().iter().map(|trade| {
                    json!({"e": "trade", "E": it["eventTime"], "T": it["transactTime"], "s": SYMBOL, "t": trade["id"],
                        "p": trade["price"], "q": trade["qty"], "m": trade["isBuyerMaker"], "M": trade["isBestMatch"]})
                }));
            }
            assert_eq!(decoded, trades.messages(), "seed {seed}");
            counts[0] += decoded.len();
            let ticker = |it: Value| {
                assert_eq!(it["eventTime"], market.views.stamp.0 / 1_000);
                json!({"u": it["bookUpdateId"], "s": SYMBOL, "b": it["bidPrice"], "B": it["bidQty"],
                    "a": it["askPrice"], "A": it["askQty"]})
            };
            let decoded: Vec<_> =
                sbe_tickers.decoded("BestBidAskStreamEvent").into_iter().map(ticker).collect();
            assert_eq!(decoded, tickers.messages(), "seed {seed}");
            counts[1] += decoded.len();
        }
        assert!(counts[0] == market.trades.len() && counts[1] > 10, "seed {seed}: {counts:?}");
    }
}

#[test]
fn depth_messages_rebuild_the_book() {
    for seed in 1..20 {
        let (mut market, mut random) = (market(), Random::new(seed));
        (0..20).for_each(|_| market.run_random(&mut random));
        let [diffs, snapshots] = ["btcusdt@depth", "btcusdt@depth20"]
            .map(|it| subscribe(&mut market, Encoding::Sbe, it));
        let (mut local, mut update) = (book(&market, usize::MAX), market.depth().last_update().0);
        let mut best = Book::default();
        for _ in 0..200 {
            // A message shows the book before the command that passes its boundary.
            let (before, time_us) =
                ([usize::MAX, 20].map(|it| book(&market, it)), market.views.stamp.0 / 1_000);
            let update_before = market.depth().last_update().0;
            market.run_random(&mut random);
            for diff in diffs.decoded("DepthDiffStreamEvent") {
                let time = diff["eventTime"].as_u64().unwrap();
                assert!(time % 10_000 == 0 && time > time_us, "seed {seed}: {diff}");
                assert_eq!(diff["firstBookUpdateId"], update + 1, "seed {seed}");
                update = diff["lastBookUpdateId"].as_u64().unwrap();
                apply(&mut local, &diff);
                let is_before = update <= update_before;
                assert_eq!(
                    local,
                    if is_before { before[0].clone() } else { book(&market, usize::MAX) },
                    "seed {seed}"
                );
            }
            for snapshot in snapshots.decoded("DepthSnapshotStreamEvent") {
                assert_eq!(snapshot["eventTime"].as_u64().unwrap() % 50_000, 0, "seed {seed}");
                best = Book::default();
                apply(&mut best, &snapshot);
                let is_before = snapshot["bookUpdateId"] == update_before;
                assert_eq!(
                    best,
                    if is_before { before[1].clone() } else { book(&market, 20) },
                    "seed {seed}"
                );
            }
        }
        market.run(50 * MS, &[]);
        diffs.decoded("DepthDiffStreamEvent").iter().for_each(|it| apply(&mut local, it));
        if let Some(snapshot) = snapshots.decoded("DepthSnapshotStreamEvent").pop() {
            best = Book::default();
            apply(&mut best, &snapshot);
        }
        assert_eq!([local, best], [usize::MAX, 20].map(|it| book(&market, it)), "seed {seed}");
    }
}

#[test]
fn more_levels_than_a_group_can_count_come_in_several_messages() {
    let mut market = market();
    let client = subscribe(&mut market, Encoding::Sbe, "btcusdt@depth");
    let events: Vec<_> = (1..=70_000).map(|price| market.level(Side::Buy, price, 1)).collect();
    market.run(0, &events);
    market.run(10 * MS, &[]);
    let (mut local, diffs) = (Book::default(), client.decoded("DepthDiffStreamEvent"));
    for (diff, first) in diffs.iter().zip((1..).step_by(ENTRIES_MAX)) {
        assert_eq!(diff["firstBookUpdateId"], first);
        apply(&mut local, diff);
    }
    assert_eq!(local, book(&market, usize::MAX));
}

#[test]
fn a_quantity_beyond_63_bits_raises_the_exponent() {
    let mut market = market();
    let client = subscribe(&mut market, Encoding::Sbe, "btcusdt@bestBidAsk");
    let events = [market.level(Side::Buy, 1, 7_000_000_000_001), market.level(Side::Sell, 2, 3)];
    market.run(0, &events);
    let message = &client.decoded("BestBidAskStreamEvent")[0];
    assert_eq!([&message["bidQty"], &message["askQty"]], ["7000000000001.00000000", "3.00000000"]);
}

#[test]
fn each_encoding_has_only_its_own_streams() {
    let mut market = market();
    let mut clients = vec![subscribe(&mut market, Encoding::Json, "btcusdt@bestBidAsk")];
    for name in ["btcusdt@bookTicker", "btcusdt@depth@100ms", "btcusdt@aggTrade", "!bookTicker"] {
        clients.push(subscribe(&mut market, Encoding::Sbe, name));
    }
    let served = [
        subscribe(&mut market, Encoding::Json, "btcusdt@bookTicker"),
        subscribe(&mut market, Encoding::Sbe, "btcusdt@bestBidAsk"),
    ];
    let mut random = Random::new(1);
    (0..50).for_each(|_| market.run_random(&mut random));
    assert!(served.iter().all(|client| !client.frames().is_empty()));
    assert!(clients.iter().all(|client| client.frames().is_empty()));
}

#[test]
fn the_shutdown_notice_is_json_without_a_wrapper() {
    let mut market = market();
    let client = subscribe(&mut market, Encoding::Sbe, "btcusdt@trade");
    market.api.lock().shut_down(Stamp(BEGIN));
    assert_eq!(client.one(), json!({"e": "serverShutdown", "E": BEGIN / MS, "T": BEGIN / MS}));
}

#[test]
fn only_a_connection_with_sbe_ends_with_its_key() {
    let mut market = market();
    let clients =
        [Encoding::Sbe, Encoding::Json].map(|it| subscribe(&mut market, it, "btcusdt@trade"));
    let removed =
        protocol::event::KeyRemoved { account: Default::default(), key: Default::default() };
    Streams::apply(
        &mut market.api.lock(),
        &removed.into(),
        Stamp(BEGIN),
        Default::default(),
        &marketdata::Market::new(Default::default()),
    );
    assert_eq!(clients.map(|it| it.outbox.is_closed()), [true, false]);
}
