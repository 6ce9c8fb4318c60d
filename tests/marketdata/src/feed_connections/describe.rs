//! Tests of symbol metadata, against a mock venue on loopback.

use tokio::io::{AsyncBufReadExt, BufReader};

use super::*;

use feed::shell::listings;
use feed::shell::venues::{VenueSettings, venue};
use feed::update::Listing;

const SPOT: &str = r#"{"timezone":"UTC","symbols":[{"symbol":"X","baseAsset":"A","quoteAsset":"USDT","filters":[
{"filterType":"PRICE_FILTER","tickSize":"0.00000001"},{"filterType":"LOT_SIZE","stepSize":"1.00"},
{"filterType":"NOTIONAL","minNotional":"5"}]}]}"#;
const PRICE: &str = r#"{"symbol":"X","price":"2.5"}"#;
const SPOT_PATHS: [&str; 2] = ["/api/v3/exchangeInfo?symbol=X", "/api/v3/ticker/price?symbol=X"];

/// Runs `test` with the options of a venue that serves these paths and rejects all others.
fn with_venue<T>(
    name: &str,
    paths: [&str; 2],
    bodies: [&str; 2],
    test: impl AsyncFnOnce(FeedOptions) -> T,
) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let [ws_url, rest_url] =
        ["ws", "http"].map(|it| Some(format!("{it}://{}", listener.local_addr().unwrap())));
    let venue = venue(name, &VenueSettings { ws_url, rest_url, ..Default::default() }).unwrap();
    let markets = vec![Market { venue, symbols: vec!["X".to_owned()] }];
    let (session, net, http, backoff) = Default::default();
    let serve = async {
        while let Ok((stream, _)) = listener.accept().await {
            let mut lines = BufReader::new(stream).lines();
            let first = lines.next_line().await.unwrap().unwrap();
            while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
            let found = paths.iter().position(|&path| first.split(' ').nth(1) == Some(path));
            let (status, body) = found.map_or((400, "Invalid\x1b symbol."), |at| (200, bodies[at]));
            let text = format!(
                "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            );
            lines.get_mut().write_all(text.as_bytes()).await.unwrap();
        }
    };
    runtime.block_on(async {
        tokio::select! {
            _ = tokio::time::timeout(TIMEOUT, serve) => panic!("the test did not end"),
            result = test(FeedOptions { markets, session, net, http, backoff, seed: 1 }) => result,
        }
    })
}

#[track_caller]
fn check(name: &str, paths: [&str; 2], bodies: [&str; 2], expected: &str) {
    let words = match with_venue(name, paths, bodies, async |options| listings(&options).await) {
        Ok(listings) => {
            let Listing { base, quote, multiplier: bundle, tick, lot, notional_min, price, .. } =
                &listings[0].0;
            let has_response = listings[0].0.exchange_info.is_some();
            format!("{bundle} {base}/{quote} {tick} {lot} {notional_min} {price} {has_response}")
        }
        Err(error) => error.to_string(),
    };
    assert!(words.contains(expected), "{words}");
}

#[test]
fn binance_describes_its_symbols_and_cheap_ones_get_a_multiplier() {
    let spot = |bodies: [&str; 2], expected| check("binance", SPOT_PATHS, bodies, expected);
    let cheap = PRICE.replace("2.5", "0.00001");
    spot([SPOT, PRICE], "1 A/USDT 0.00000001 1.00000000 5.00000000 2.50000000 true");
    spot([SPOT, &cheap], "1000 A/USDT 0.00001000 0.00100000 5.00000000 0.01000000 false");
    spot([&SPOT.replace("USDT", "BTC"), &cheap], "1 A/BTC");
    spot([SPOT, &PRICE.replace("2.5", "0.00")], "1 A/USDT");
    let usdm = SPOT.replace(r#""NOTIONAL","minN"#, r#""MIN_NOTIONAL","n"#);
    let usdm = usdm.replace(r#""filters""#, r#""contractType":"PERPETUAL","filters""#);
    let paths = ["/fapi/v1/exchangeInfo", "/fapi/v2/ticker/price?symbol=X"];
    check("binance-usdm", paths, [&usdm, PRICE], "1.00000000 5.00000000 2.50000000 true");
}

#[test]
fn bitget_describes_its_symbols_by_places() {
    let response = |fields| {
        format!(r#"{{"data":[{{"symbol":"X","baseCoin":"$a","quoteCoin":"USDT",{fields}}}]}}"#)
    };
    let spot = response(
        r#""pricePrecision":"9","quantityPrecision":"2","minTradeUSDT":"1","lastPr":"0.000011311""#,
    );
    let paths = ["/api/v2/spot/public/symbols?symbol=X", "/api/v2/spot/market/tickers?symbol=X"];
    check(
        "bitget",
        paths,
        [&spot, &spot],
        "1000 A/USDT 0.00000100 0.00001000 1.00000000 0.01131100",
    );
    let mix =
        response(r#""pricePlace":"1","priceEndStep":"5","volumePlace":"0","sizeMultiplier":"10""#);
    let paths = ["contracts", "ticker"]
        .map(|it| format!("/api/v2/mix/market/{it}?symbol=X&productType=USDT-FUTURES"));
    check(
        "bitget-usdt-futures",
        [&paths[0], &paths[1]],
        [&mix, &mix],
        "1 A/USDT 0.50000000 10.00000000",
    );
}

#[test]
fn a_wrong_response_is_an_error_that_names_the_cause() {
    let spot = |bodies: [&str; 2], expected| check("binance", SPOT_PATHS, bodies, expected);
    check("binance", ["", ""], ["", ""], r"HTTP 400 Invalid\u001b symbol.; write the symbol as");
    spot([&SPOT.replace('X', "Y"), PRICE], "exchangeInfo?symbol=X responds with another symbol, Y");
    spot([SPOT, &PRICE.replace('X', "Y")], "price?symbol=X responds with another symbol, Y");
    spot([r#"{"symbols":[]}"#, PRICE], "has no such symbol");
    spot(["<html>", PRICE], "describes no symbols");
    spot([&SPOT.replace("0.0", "0.000000"), PRICE], "`tickSize`: 13 decimal places");
}

/// A listener that stops the feed at the first response, and returns it as a recording line.
struct FirstResponse;

impl Listener for FirstResponse {
    fn changes(&mut self, _receive_ns: u64, _changes: &[FeedEvent]) -> Result<(), Failure> {
        Ok(())
    }

    fn wants_descriptions(&self) -> bool {
        true
    }

    fn line(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> Result<(), Failure> {
        let RecordingLine::Response { .. } = line else { return Ok(()) };
        let mut written = Vec::new();
        line.write(receive_ns, &mut written);
        Err(String::from_utf8(written)?.into())
    }
}

#[test]
fn a_recorded_description_is_not_taken_for_a_snapshot() {
    let line = with_venue("binance", SPOT_PATHS, [SPOT, PRICE], async |options| {
        let (_stop, stopping) = watch::channel(false);
        let listener = Rc::new(RefCell::new(FirstResponse));
        feed::shell::run(options, listener, stopping).await.unwrap_err().to_string()
    });
    assert!(line.contains("tickSize"), "{line}");
    assert!(line.contains(" #answer ") && line.contains(" 200 "), "{line}");
    assert!(
        line.trim_end().ends_with(&format!("/exchangeInfo {}", SPOT.replace('\n', " "))),
        "{line}"
    );
}
