//! The market updates of captures of real exchanges.

use std::collections::{HashMap, HashSet};
use std::io::BufRead;
use std::path::PathBuf;

use cli_support::open::{self, Archive};
use feed::adapter::CollectingSink;
use feed::session::{SessionOptions, Source};
use feed::update::{Change, Listing, MarketUpdate};
use harness::checked_book::{Book, follow};
use protocol::feed::FeedEvent;
use protocol::{Price, Quantity, SCALE, SECOND_NS, Side};
use recordings::captures::updates::{Kind, listings, replayed_trades};
use recordings::messages::{Player, Recordings};

fn files(folder: &str, names: &[&str]) -> Option<Vec<PathBuf>> {
    names.iter().map(|name| test_support::recording(&format!("{folder}/{name}"))).collect()
}

/// Plays on to the next message that changes a book, as `feed replay` does.
fn next_book<'a>(recordings: &mut Recordings, player: &'a mut Player) -> Option<&'a Source> {
    let id = loop {
        let (recorded, mut out) = (recordings.read_next().unwrap()?, CollectingSink::default());
        player.play(&recorded, recordings.connections(), &mut out);
        let committed = out.changes.iter().find(|it| matches!(it, FeedEvent::FeedBookCommitted(_)));
        if let Some(FeedEvent::FeedBookCommitted(committed)) = committed {
            break committed.source;
        }
    };
    player.sessions().flat_map(|session| session.sources()).find(|source| source.id() == id)
}

fn is_equal(book: &Book, source: &Source) -> bool {
    let is_side = |side, ours: &[(u64, u64)]| {
        let mut left = ours.len();
        left == source.book().len(side)
            && source.book().levels(side).fold(0, |differ, (price, quantity)| {
                left -= 1;
                differ + usize::from(ours[left].0 != price || u128::from(ours[left].1) != quantity)
            }) == 0
    };
    is_side(Side::Buy, &book.levels[0]) && is_side(Side::Sell, &book.levels[1])
}

#[test]
fn the_book_of_the_updates_is_the_feeds_own_after_every_message() {
    for (folder, names) in [
        ("binance-hftbacktest", &["spot_btcusdt_20240809.gz", "spot_btcusdt_20240808.gz"][..]),
        ("binance-hftbacktest", &["usdm_btcusdt_20240808.gz"]),
        ("binance-cryptofeed", &["binance_spot_20210405.all.gz"]),
        ("binance-cryptofeed", &["binance_us_20210405.all.gz"]),
        ("binance-cryptofeed", &["binance_usdm_20210405.all.gz"]),
        ("binance-cryptofeed", &["binance_spot_20210417.http.gz", "binance_spot_20210417.ws.gz"]),
        (
            "bitget-cryptofeed",
            &["bitget_spot_v1_20220407.gz", "bitget_mix_v1_20220407_DASHUSDT.gz"],
        ),
    ] {
        let Some(paths) = files(folder, names) else { continue };
        let listings = listings(Kind::Feed, &paths).unwrap();
        let mut recordings = Recordings::open(&paths, None).unwrap();
        let (mut player, mut compared) = (Player::new(SessionOptions::replay()), 0);
        let books = follow(Kind::Feed, &paths, &listings, |update, book| {
            if !matches!(update.changes[..], [Change::Trade { .. }]) {
                let (source, listing) =
                    (next_book(&mut recordings, &mut player).unwrap(), &listings[update.listing]);
                assert_eq!(
                    (source.symbol(), source.committed().unwrap().update),
                    (&*listing.symbol, update.update_id)
                );
                assert!(is_equal(book, source), "{listing:?} {:?}", update.changes.first());
                compared += 1;
            }
        });
        let trades: usize = books.unwrap().iter().map(|book| book.trades.len()).sum();
        assert!(next_book(&mut recordings, &mut player).is_none() && trades > 0);
        let assets =
            listings.iter().map(|it| format!("{} {}/{}", it.multiplier, it.base, it.quote));
        println!("{names:?}: {compared} books, {trades} trades of {:?}", Vec::from_iter(assets));
    }
}

#[test]
fn a_description_among_the_files_is_used_as_far_as_the_recording_fits_it() {
    let names = ["binance_exchangeInfo_20211012.json.gz", "binance_spot_20210405.all.gz"];
    if let Some(paths) = files("binance-cryptofeed", &names) {
        let listings = listings(Kind::Feed, &paths).unwrap();
        assert!(listings.iter().all(|it| it.notional_min.0 > 0));
        follow(Kind::Feed, &paths, &listings, |_, _| ()).unwrap();
    }
    let names = ["bitget_products_v1_20220407.gz", "bitget_spot_v1_20220407.gz"];
    if let Some(paths) = files("bitget-cryptofeed", &names) {
        let listings = listings(Kind::Feed, &paths).unwrap();
        follow(Kind::Feed, &paths, &listings, |_, _| ()).unwrap();
        let mut recordings = Recordings::open(&paths[..1], None).unwrap();
        assert_eq!(recordings.read_next().unwrap(), None);
        let catalogs =
            Vec::from_iter(recordings.descriptions().filter_map(feed::description::Catalog::read));
        let tick = |name| catalogs.iter().find_map(|it| it.find(name).unwrap()).unwrap().tick;
        assert_eq!(tick(["bitget", "mix", "BTCUSDT"]), 500_000_000_000);
        assert_eq!(tick(["bitget", "spot", "ALPHAUSDT"]), 100_000_000);
    }
}

/// Checks that the trades are those of the replay, and that no order is added twice. Returns the trades, and
/// the number of them in the report, which knows nothing of hidden quantity and of later snapshots.
fn check_orders(
    kind: Kind,
    paths: &[PathBuf],
    mut each: impl FnMut(&MarketUpdate, &Book),
) -> (Listing, Vec<(Side, Price, Quantity)>, usize) {
    let (mut listings, mut report) = (listings(kind, paths).unwrap(), Vec::new());
    let (mut added, mut unnamed) = (HashSet::new(), 0);
    let books = follow(kind, paths, &listings, |update, book| {
        for change in &update.changes {
            match change {
                Change::Snapshot => added.clear(),
                Change::Add { order, .. } => assert!(added.insert(*order), "{update:?}"),
                Change::Trade { .. } => unnamed += 1,
                _ => (),
            }
        }
        each(update, book);
    });
    let trades = books.unwrap().remove(0).trades;
    assert!(trades == replayed_trades(kind, paths).unwrap());
    let passed = match kind {
        Kind::Lobster => recordings::captures::lobster(
            &paths[0],
            paths.get(1).map(PathBuf::as_path),
            &mut report,
        ),
        Kind::Bitstamp => recordings::captures::bitstamp(&paths[0], &mut report),
        _ => recordings::captures::cme_mbo(paths, &mut report),
    };
    let report = String::from_utf8(report).unwrap();
    assert!(passed.unwrap(), "{report}");
    let reported =
        report.split_once("; trades: ").unwrap().1.lines().next().unwrap().parse().unwrap();
    assert!(unnamed == 0 || kind == Kind::Mbo);
    println!("{} trades, {unnamed} of no order: {listings:?}", trades.len());
    (listings.remove(0), trades, reported)
}

/// The book file of a pair of files, or of a zip archive.
fn lobster_book(paths: &[PathBuf]) -> open::Stream {
    if let [_, book] = paths {
        return open::stream(book).unwrap();
    }
    let mut archive = Archive::open(&paths[0]).unwrap();
    let (index, _) =
        archive.files().into_iter().find(|(_, name)| name.contains("orderbook")).unwrap();
    archive.stream(index).unwrap()
}

#[test]
fn lobsters_updates_lead_from_row_to_row_and_no_trade_moves_an_order() {
    let pair =
        ["message", "orderbook"].map(|it| format!("AAPL_2012-06-21_first999_{it}_10.csv.gz"));
    let first_rows = [&*pair[0], &pair[1]];
    let whole_day = ["LOBSTER_SampleFile_AMZN_2012-06-21_5.zip"];
    let count = if test_support::is_soak() { 2 } else { 1 };
    for names in [&first_rows[..], &whole_day].into_iter().take(count) {
        let Some(paths) = files("lobster-nasdaq", names) else { continue };
        let mut rows = lobster_book(&paths).lines();
        let mut before = Book::default().levels;
        let (listing, trades, reported) = check_orders(Kind::Lobster, &paths, |update, book| {
            // 13:30 to 20:00 UTC.
            assert!((1_340_285_400..1_340_308_800).contains(&(update.time.0 / SECOND_NS)));
            let levels = book.levels[1]
                .iter()
                .rev()
                .zip(book.levels[0].iter().rev())
                .flat_map(<[_; 2]>::from);
            let row =
                Vec::from_iter(levels.map(|it| format!("{},{}", it.0 / 10_000, it.1 / SCALE)))
                    .join(",");
            while rows.next().unwrap().unwrap().trim_end() != row {}
            let was_there = |price: &Price| before.iter().flatten().any(|it| it.0 == price.0);
            let joins = |it: &Change| matches!(it, Change::Add { price, .. } if was_there(price));
            assert!(!update.changes.iter().any(joins) || update.changes.len() == 1, "{update:?}");
            before.clone_from(&book.levels);
        });
        assert_eq!(trades.len(), reported);
        assert!(names[0].contains(&listing.symbol) && listing.tick == Price(SCALE / 100));
    }
}

#[test]
fn later_snapshots_of_bitstamp_bring_more_of_its_printed_trades() {
    let Some(paths) = files("bitstamp-l3", &["bitstamp_btcusd_20150501_part1.log.gz"]) else {
        return;
    };
    let (listing, trades, reported) = check_orders(Kind::Bitstamp, &paths, |_, _| ());
    assert_eq!(listing.symbol, "BTCUSD");
    // The log prints 328 trades.
    assert!((reported + 1..=328).contains(&trades.len()), "{} and {reported}", trades.len());
}

#[test]
fn an_order_of_cme_joins_a_queue_only_by_a_row_of_its_own() {
    let Some(paths) = files("cme-mbo", &["esh4_20231225_part1.csv.gz"]) else { return };
    let (mut rows, mut event) = (HashMap::<(String, String), u32>::new(), Vec::new());
    let mut volume = 0;
    for line in open::stream(&paths[0]).unwrap().lines() {
        let line = line.unwrap();
        let cells: Vec<&str> = line.trim_end().split(',').collect();
        volume += if cells[3] == "T" { cells[6].parse::<u64>().unwrap() * SCALE } else { 0 };
        event.extend(["A", "M"].contains(&cells[3]).then(|| cells[5].to_owned()));
        if cells[8].parse::<u8>().is_ok_and(|flags| flags >= 128) {
            event
                .drain(..)
                .for_each(|price| *rows.entry((cells[0].to_owned(), price)).or_default() += 1);
        }
    }
    let (listing, trades, _) = check_orders(Kind::Mbo, &paths, |update, _| {
        for change in update.changes.iter().take_while(|it| **it != Change::Snapshot) {
            if let Change::Add { price, .. } = change {
                let left =
                    rows.entry((update.time.0.to_string(), format!("{}0", price.0))).or_default();
                assert!(*left > 0, "{update:?}");
                *left -= 1;
            }
        }
    });
    assert_eq!(trades.iter().map(|it| it.2.0).sum::<u64>(), volume);
    assert_eq!(
        (&*listing.symbol, listing.tick, listing.price),
        ("ESH4", Price(SCALE / 4), Price(480_025_000_000))
    );
}
