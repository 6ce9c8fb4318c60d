//! Tests of the candle history of live mirrors, against a second exchange and against mocks of other markets.

use std::path::Path;

use marketdata::Interval;
use serde_json::{Value, json};
use test_support::until;

use super::mock::{Mock, response};
use super::{Http, fidelity, get};
use crate::serve::api::{now_ms, rows, units};
use crate::serve::child::{Server, Setting, closed_address};

const MINUTE: u64 = 60_000;
const SCALE: i128 = protocol::SCALE as i128;
/// Nothing listens here, so a mirror with this address never gets a book.
fn no_streams() -> String {
    format!("ws://{}", closed_address())
}

fn mirroring(folder: &Path, source: &str, (http, ws): (&str, &str)) -> Setting {
    let venue = source.split(':').next().unwrap();
    (Setting::demo(folder).with(&["--no-bots", "--mirror", source]))
        .set("server.rate_limits", "false")
        .set("feed.rest_urls", &format!("{venue}={http}"))
        .set("feed.ws_urls", &format!("{venue}={ws}"))
}

fn klines(server: &Server, symbol: &str, interval: Interval) -> Vec<Value> {
    let target = format!("/api/v3/klines?symbol={symbol}&interval={interval}&limit=1000");
    rows(&get(server, &target)).to_vec()
}

/// A request waits only for a limited time, which a busy machine can exceed.
fn awaited_klines(server: &Server, symbol: &str, interval: Interval) -> Vec<Value> {
    let target = format!("/api/v3/klines?symbol={symbol}&interval={interval}&limit=1000");
    until("it has the candles", || Http::new(&server.http).get(&target).status == 200);
    klines(server, symbol, interval)
}

fn has_candles(server: &Server, symbol: &str) -> bool {
    Http::new(&server.http).get(&format!("/api/v3/klines?symbol={symbol}&interval=1h")).status
        == 200
}

fn trade(venue: &Server, price: &str) {
    venue.trader("demo-a").limit("BTCUSDT", "SELL", "0.01", price).ok();
    venue.trader("demo-b").limit("BTCUSDT", "BUY", "0.01", price).ok();
}

fn volume_of_a_week(server: &Server) -> (Value, Value) {
    let mut ticker = get(server, "/api/v3/ticker?symbol=BTCUSDT&windowSize=7d");
    (ticker["openTime"].take(), ticker["volume"].take())
}

/// Compares all candles that both have. A mirrored trade has its own time, so the newest seconds may differ.
fn has_same_history(mirror: &Server, venue: &Server) -> bool {
    let has_same = |interval| {
        let [ours, theirs] = [mirror, venue].map(|it| klines(it, "BTCUSDT", interval));
        let sum = |candles: &[Value]| candles.iter().map(|it| units(&it[5])).sum::<i128>();
        let old = theirs.len() - if interval == Interval::Seconds1 { 500 } else { 2 };
        ours.len() == theirs.len() && ours[..old] == theirs[..old] && sum(&ours) == sum(&theirs)
    };
    let mut intervals = Interval::ALL.into_iter();
    intervals.all(has_same) && volume_of_a_week(mirror) == volume_of_a_week(venue)
}

#[test]
fn the_history_joins_the_mirrored_trades_without_a_gap_or_a_double_count() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let venue = Setting::demo(folders[0].path()).with(&["--no-bots"]);
    let venue = venue.set("server.rate_limits", "false").start();
    venue.trader("demo-a").limit("BTCUSDT", "SELL", "1", "61000").ok();
    venue.trader("demo-b").limit("BTCUSDT", "BUY", "1", "59000").ok();
    let setting = mirroring(folders[1].path(), "binance:BTCUSDT", (&venue.http, &venue.ws));
    for (run, price) in [(1, "60100"), (2, "60200")] {
        trade(&venue, price);
        let mut process = setting.spawn();
        // This trade may be in the first download, in the stream, or in neither.
        until("it downloads", || {
            process.ended().is_some() || process.output().matches("downloading").count() == run
        });
        trade(&venue, price);
        let mirror = setting.started(process);
        assert_eq!(awaited_klines(&mirror, "BTCUSDT", Interval::Hours4).len(), 1_000);
        until("it follows", || fidelity(&mirror)["state"] == "following");
        until("the history is complete", || {
            mirror.process.output().matches("history is complete").count() == run
        });
        trade(&venue, "60300");
        until("the histories are equal", || has_same_history(&mirror, &venue));
        mirror.stop();
    }
}

/// A venue whose price has always been 0.000000002, with a volume of 6,000 in each minute. It rejects one interval.
fn constant_market(description: Value, ticker: Value, row: fn(u64, &str, u64) -> Value) -> Mock {
    Mock::start(move |target, _| {
        let parameter = |name: &str| {
            target.split(['?', '&']).find_map(|it| it.strip_prefix(name)?.strip_prefix('='))
        };
        let Some(name) = parameter("interval").or(parameter("granularity")) else {
            let body = if target.contains("ticker") { &ticker } else { &description };
            return response(200, "", body.to_string().as_bytes());
        };
        let name = name.replace("min", "m").replace("utc", "").replace('H', "h").replace('D', "d");
        let interval = Interval::parse(&name).unwrap();
        // Bitget does that for stock tokens.
        if interval == Interval::Minutes30 {
            return response(400, "", b"");
        }
        let (now, limit) = (now_ms(), parameter("limit").unwrap().parse().unwrap());
        let end = parameter("endTime").map_or(now, |end| end.parse().unwrap());
        let open = |ms: u64| interval.open_time(protocol::Stamp(ms * 1_000_000), 0).0 / 1_000_000;
        let opens = std::iter::successors(Some(open(end)), |it| Some(open(it.checked_sub(1)?)));
        let candles = opens.take(limit).take_while(|open| *open > 0).map(|open| {
            let next = interval.next_open(protocol::Stamp(open * 1_000_000), 0).0 / 1_000_000;
            row(open, "0.000000002", (next.min(now + 1) - open).div_ceil(MINUTE) * 6_000)
        });
        let candles: Vec<Value> = candles.collect::<Vec<_>>().into_iter().rev().collect();
        let body =
            if target.contains("/api/v2/") { json!({"data": candles}) } else { json!(candles) };
        response(200, "", body.to_string().as_bytes())
    })
}

fn bitget(description: &Value) -> Mock {
    let ticker = json!({"data": [{"symbol": "PEPEUSDT", "lastPr": "0.000000002"}]});
    constant_market(json!({"data": [description]}), ticker, |open, price, volume| {
        json!([open.to_string(), price, price, price, price, volume.to_string(), "1"])
    })
}

fn usdm() -> Mock {
    let filters = json!([
        {"filterType": "PRICE_FILTER", "tickSize": "0.000000001"},
        {"filterType": "LOT_SIZE", "stepSize": "1"},
    ]);
    let symbol = json!({
        "symbol": "PEPEUSDT", "contractType": "PERPETUAL", "baseAsset": "PEPE", "quoteAsset": "USDT",
        "filters": filters,
    });
    let ticker = json!({"symbol": "PEPEUSDT", "price": "0.000000002"});
    constant_market(json!({"symbols": [symbol]}), ticker, |open, price, volume| {
        json!([open, price, price, price, price, volume.to_string(), 0, "1", 3, "0", "0", "0"])
    })
}

#[test]
fn every_market_has_a_history_in_the_units_of_its_mirror() {
    let spot = json!({
        "symbol": "PEPEUSDT", "baseCoin": "PEPE", "quoteCoin": "USDT", "pricePrecision": "9",
        "quantityPrecision": "0",
    });
    let futures = json!({
        "symbol": "PEPEUSDT", "baseCoin": "PEPE", "quoteCoin": "USDT", "pricePlace": "9",
        "volumePlace": "0",
    });
    for (venue, mock, path) in [
        ("bitget", bitget(&spot), "/api/v2/spot/market/candles?symbol=PEPEUSDT&granularity=1min&"),
        (
            "bitget-usdt-futures",
            bitget(&futures),
            "/mix/market/candles?symbol=PEPEUSDT&productType=USDT-",
        ),
        ("binance-usdm", usdm(), "/fapi/v1/klines?symbol=PEPEUSDT&interval=1m&"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let source = format!("{venue}:PEPEUSDT");
        let server = mirroring(folder.path(), &source, (&mock.url, &no_streams())).start();
        let symbol = get(&server, "/feed/v1/mirror")[0]["symbol"].as_str().unwrap().to_owned();
        assert!(symbol.starts_with("1000000PEPEUSDT"), "{symbol}");
        until("it has a history", || has_candles(&server, &symbol));
        for interval in Interval::ALL.into_iter().skip(1).take_while(|it| *it <= Interval::Days1) {
            let candles = awaited_klines(&server, &symbol, interval);
            let minutes = i128::from(interval.length_ns().unwrap() / protocol::MINUTE_NS);
            assert!(candles.len() >= 999, "{venue} has {} of {interval}", candles.len());
            let found = [4, 5].map(|at| units(&candles[900][at]));
            assert_eq!(found, [SCALE / 500, minutes * 6 * SCALE / 1_000], "{venue} {interval}");
        }
        assert!(awaited_klines(&server, &symbol, Interval::Weeks1).len() > 140);
        let day = get(&server, &format!("/api/v3/ticker/24hr?symbol={symbol}"));
        assert!((1_438..=1_441).contains(&(units(&day["volume"]) * 1_000 / 6 / SCALE)), "{day}");
        assert!(mock.take_requests().iter().any(|it| it.0.contains(path)), "{venue}");
    }
}

#[test]
fn a_venue_that_limits_the_requests_gets_no_more_and_the_exchange_starts() {
    let mock = Mock::start(|target, _| {
        let symbol = json!({
            "symbol": "BTCUSDT", "baseCoin": "BTC", "quoteCoin": "USDT", "pricePrecision": "2",
            "quantityPrecision": "4", "lastPr": "60000",
        });
        match target.contains("candles") {
            true => response(429, "retry-after: 600\r\n", b""),
            false => response(200, "", json!({"data": [symbol]}).to_string().as_bytes()),
        }
    });
    let folder = tempfile::tempdir().unwrap();
    let server = mirroring(folder.path(), "bitget:BTCUSDT", (&mock.url, &no_streams())).start();
    until("it warns", || server.process.output().contains("HTTP 429"));
    assert!(!has_candles(&server, "BTCUSDT_BITGET"));
    server.stop();
    assert!(mock.take_requests().iter().filter(|it| it.0.contains("candles")).count() <= 4);
}

#[test]
fn a_market_with_sizes_in_dollars_is_not_mirrored() {
    let mock = Mock::start(|_, _| {
        let symbol = json!({
            "symbol": "BTCUSD_CM", "category": "COIN-FUTURES", "baseCoin": "BTC", "quoteCoin": "USD",
            "pricePrecision": "1", "quantityPrecision": "0", "lastPrice": "80000",
        });
        response(200, "", json!({"data": [symbol]}).to_string().as_bytes())
    });
    let folder = tempfile::tempdir().unwrap();
    let setting =
        mirroring(folder.path(), "bitget-coin-futures:BTCUSD_CM", (&mock.url, &no_streams()));
    let mut process = setting.set("feed.bitget_version", "v3").spawn();
    until("it ends", || process.ended().is_some());
    assert!(process.output().contains("sizes in dollars"), "{}", process.output());
}
