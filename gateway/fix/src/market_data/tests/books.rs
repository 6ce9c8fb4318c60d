//! Tests that a snapshot and its updates give the book and every trade, in random markets.

use std::collections::BTreeMap;

use protocol::random::Random;

use super::*;

/// The size of each level, by its entry type and price.
type Book = BTreeMap<(String, String), String>;

#[derive(Debug, Default)]
struct Entry {
    action: String,
    entry_type: String,
    price: String,
    size: Option<String>,
}

#[derive(Debug, Default)]
struct Received {
    is_snapshot: bool,
    entries: Vec<Entry>,
    first_update: Option<u64>,
    last_update: Option<u64>,
}

fn parse_text(text: &str) -> Received {
    let mut message = Received { is_snapshot: text.starts_with("35=W|"), ..Received::default() };
    assert!(message.is_snapshot || text.starts_with("35=X|"), "{text}");
    let mut count = None;
    for (tag, value) in text.split_terminator('|').map(|it| it.split_once('=').unwrap()) {
        if tag == if message.is_snapshot { "269" } else { "279" } {
            message.entries.push(Entry::default());
        }
        match (tag, message.entries.last_mut()) {
            ("268", _) => count = value.parse().ok(),
            ("25043", _) => message.first_update = value.parse().ok(),
            ("25044", _) => message.last_update = value.parse().ok(),
            ("279", Some(entry)) => entry.action = value.into(),
            ("269", Some(entry)) => entry.entry_type = value.into(),
            ("270", Some(entry)) => entry.price = value.into(),
            ("271", Some(entry)) => entry.size = Some(value.into()),
            _ => {}
        }
    }
    assert_eq!(count, Some(message.entries.len()), "{text}");
    message
}

/// The entries of FIX SBE have no action.
fn parse_binary(message: &sbe::Message) -> Received {
    let mut entries = Vec::new();
    for (group, entry_type) in [("MDEntriesBids", "0"), ("MDEntriesAsks", "1"), ("MDEntries", "2")]
    {
        for entry in message.get(group).entries() {
            let [price, size] = ["MDEntryPx", "MDEntrySize"]
                .map(|it| entry.get(it).to_json().as_str().map(str::to_owned));
            entries.push(Entry {
                entry_type: entry_type.into(),
                price: price.unwrap(),
                size,
                ..Entry::default()
            });
        }
    }
    let [first_update, last_update] = ["FirstBookUpdateID", "LastBookUpdateID"]
        .map(|it| message.get(it).as_i64().map(|id| id as u64));
    Received {
        is_snapshot: message.name() == "MarketDataSnapshot",
        entries,
        first_update,
        last_update,
    }
}

/// A client that keeps a book, and checks that each update fits it.
struct Follower {
    client: Client,
    depth: usize,
    sides: &'static [Side],
    book: Book,
    update: u64,
    /// The index of its first trade, and the prices and sizes of its trades.
    trades: (usize, Vec<(String, String)>),
}

impl Follower {
    fn subscribe(
        market: &mut TestMarket<MarketData>,
        connection: u64,
        random: &mut Random,
    ) -> Follower {
        let dialect = random.pick(&[
            Dialect::Binance,
            Dialect::BinanceSbe,
            Dialect::Standard,
            Dialect::Standard,
        ]);
        let both = (Side::ALL, "267=3|269=0|269=1|269=2");
        let (depth, (sides, types)) = match dialect {
            Dialect::Standard => {
                let one = (&[Side::Sell][..], "267=2|269=2|269=1");
                (random.pick(&[0, 0, 1, 3, 25]), random.pick(&[both, both, one]))
            }
            _ => (random.pick(&[1, 7_500]), both),
        };
        let client = Client::new(connection, dialect);
        let update_type = if dialect == Dialect::Standard { random.below(2) } else { 1 };
        let request =
            format!("35=V|262=a|263=1|264={depth}|265={update_type}|{types}|146=1|55=BTCUSDT|");
        client.send(market, &request).unwrap();
        let (depth, trades) =
            (if depth == 0 { usize::MAX } else { depth }, (market.trades.len(), Vec::new()));
        Follower { client, depth, sides, book: Book::new(), update: 0, trades }
    }

    fn read(&mut self) {
        let binaries = std::mem::take(&mut *self.client.recorder.binaries.lock().unwrap());
        let texts = self.client.texts();
        for message in
            texts.iter().map(|it| parse_text(it)).chain(binaries.iter().map(parse_binary))
        {
            if message.is_snapshot {
                self.book.clear();
            }
            assert!(
                message.first_update.is_none_or(|first| first == self.update + 1),
                "{message:?}"
            );
            self.update = message.last_update.unwrap_or(self.update);
            message.entries.into_iter().for_each(|entry| self.apply(entry));
        }
    }

    fn apply(&mut self, Entry { action, entry_type, price, size }: Entry) {
        if entry_type == "2" {
            return self.trades.1.push((price, size.unwrap()));
        }
        let is_binance = self.client.session.dialect != Dialect::Standard;
        let key = (entry_type.clone(), price);
        let mut was_known = self.book.remove(&key).is_some();
        if is_binance && self.depth == 1 {
            was_known |= self.book.extract_if(.., |it, _| it.0 == entry_type).count() > 0;
        }
        match (action.as_str(), &size) {
            ("", _) => {}
            ("0", Some(_)) => assert!(!was_known, "{key:?} is not new"),
            ("1", Some(_)) => assert!(was_known, "{key:?} is new"),
            ("2", None) => assert!(was_known || is_binance, "{key:?} is unknown"),
            _ => panic!("action {action} with size {size:?}"),
        }
        self.book.extend(size.map(|size| (key, size)));
        if self.depth != usize::MAX {
            assert!(self.book.keys().filter(|it| it.0 == entry_type).count() <= self.depth);
        }
    }

    fn check(&self, market: &TestMarket<MarketData>, seed: u64) {
        let mut book = Book::new();
        for side in self.sides {
            let entry_type = if *side == Side::Buy { "0" } else { "1" };
            let levels = market.depth().levels(*side).take(self.depth);
            book.extend(
                levels
                    .map(|it| ((entry_type.into(), it.price.to_string()), it.quantity.to_string())),
            );
        }
        assert_eq!(self.book, book, "seed {seed}");
        let trades = market.trades[self.trades.0..].iter();
        let trades: Vec<_> =
            trades.map(|(_, it)| (it.price.to_string(), it.quantity.to_string())).collect();
        assert_eq!(self.trades.1, trades, "seed {seed}");
    }
}

#[test]
fn a_snapshot_and_its_updates_give_the_book_and_every_trade() {
    for seed in 1..15 {
        let (mut market, mut random) = (market(), Random::new(seed));
        let mut followers = Vec::new();
        for step in 0..200 {
            market.run_random(&mut random);
            if random.chance(1, 15) {
                followers.push(Follower::subscribe(&mut market, step, &mut random));
            }
            let is_interval_over = random.chance(1, 10);
            if is_interval_over {
                market.run(100 * MILLISECOND_NS, &[]);
            }
            for follower in &mut followers {
                follower.read();
                if is_interval_over || follower.depth <= 20 {
                    follower.check(&market, seed);
                }
            }
        }
        assert!(followers.len() > 3, "seed {seed}");
    }
}

#[test]
fn more_levels_than_an_sbe_group_can_count_come_in_several_messages() {
    let (mut market, client) = (market(), Client::new(1, Dialect::BinanceSbe));
    client.send(&mut market, "35=V|262=a|263=1|264=5|146=1|55=BTCUSDT|267=2|269=0|269=1|").unwrap();
    let levels: Vec<_> = (1..=70_000).map(|price| (Side::Buy, price, 1)).collect();
    set_levels(&mut market, 0, &levels);
    set_levels(&mut market, 10, &[]);
    let (depth, trades) = (usize::MAX, (0, Vec::new()));
    let mut follower =
        Follower { client, depth, sides: Side::ALL, book: Book::new(), update: 0, trades };
    follower.read();
    follower.check(&market, 0);
}
