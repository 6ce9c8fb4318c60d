//! Tests of mark prices and funding rates.

use feed::update::{Change, MarketUpdate};
use protocol::{MILLISECOND_NS, Price, Stamp};

use super::{Fixture, MS, described, given, has, updates};
use recordings::uncovered;

const HOUR: u64 = 3_600_000;
const FUNDING: &str = "calc_time,funding_interval_hours,last_funding_rate\n";

fn candles(rows: &[&str]) -> String {
    let row = |(at, row): (usize, &&str)| format!("{},{row}\n", MS + at as u64 * 8 * HOUR);
    "time,open,high,low,close,volume\n".to_owned()
        + &String::from_iter(rows.iter().enumerate().map(row))
}

fn market() -> Fixture {
    let traded = candles(&["100,110,80,105,50", "105,106,104,104,50", "104,104,104,104,0"]);
    let mut fixture = given("BTCUSDT-8h.csv", traded);
    fixture.options.is_futures = true;
    fixture
}

fn with_marks_and_funding() -> Fixture {
    let marks = candles(&["101,108,90,104,0", "104,107,103,103.5,0", "103.5,105,102,103,0"]);
    let rates = format!(
        "{FUNDING}{MS},8,0.0001\n{},8,-2.5e-4\n{},8,0\n",
        MS + 8 * HOUR + 7,
        MS + 16 * HOUR
    );
    market().and("BTCUSDT-8h-mark.csv", marks).and("BTCUSDT-fundingRate-2024-01.csv", rates)
}

fn of_contract(all: &[MarketUpdate], word: &str) -> Vec<String> {
    let all = all.iter().filter(|it| it.is_of_contract()).map(described);
    all.filter(|it| it.contains(word)).collect()
}

#[test]
fn futures_marks_have_each_candle_and_their_extremes_at_those_of_the_trades() {
    let all = with_marks_and_funding().updates();
    let whole = |price: Price| price.0 / 10_000_000;
    for (candle, expected) in
        [[1080, 900, 1040], [1070, 1030, 1035], [1050, 1020, 1030]].into_iter().enumerate()
    {
        let is_inside =
            |it: &&MarketUpdate| (it.time.0 / MILLISECOND_NS - MS) / (8 * HOUR) == candle as u64;
        let changes = all.iter().filter(is_inside).flat_map(|it| &it.changes);
        let marks = Vec::from_iter(changes.filter_map(|it| match it {
            Change::Mark { mark, .. } => Some(whole(*mark)),
            _ => None,
        }));
        let found = [marks.iter().max(), marks.iter().min(), marks.last()].map(|it| *it.unwrap());
        assert_eq!(found, expected, "candle {candle}");
    }
    let text = String::from_iter(all.iter().map(described));
    has(&text, "@80, mark 90");
    has(&text, "@110, mark 108");
}

#[test]
fn futures_marks_that_are_shorter_than_the_traded_candles_are_left_out() {
    let marks = format!("time,open,high,low,close\n{MS},1,2,1,1\n{},1,2,1,1\n", MS + 4 * HOUR);
    assert_eq!(market().and("BTCUSDT-4h-mark.csv", marks).updates(), market().updates());
}

#[test]
fn futures_rates_are_announced_only_when_they_are_paid_and_survive_conversion() {
    let fixture = with_marks_and_funding();
    let all = fixture.updates();
    let second =
        format!("{0}: rate Some(-25000) at {0}, rate Some(-25000) at {1}", 8 * HOUR, 16 * HOUR);
    assert_eq!(of_contract(&all, "-25000"), [second]);
    let later = updates(&fixture.open(), Stamp((MS + 9 * HOUR) * MILLISECOND_NS));
    has(&described(&later[1]), &format!("rate Some(-25000) at {}", 16 * HOUR));

    let mut converted = given("all.market", fixture.converted());
    assert!(converted.updates().iter().all(|it| !it.is_of_contract()));
    converted.options.is_futures = true;
    assert_eq!(
        (converted.updates(), converted.open().listings()),
        (all, fixture.open().listings())
    );
    has(&converted.info(), "marks   3 candles of 8h\n  funding 3 payments");
}

#[test]
fn futures_files_show_a_missing_payment_and_reject_bad_rows() {
    let missing = |hours: &[(u64, u64)]| {
        let rows =
            hours.iter().map(|(at, interval)| format!("{},{interval},0.0001\n", MS + at * HOUR));
        let text = FUNDING.to_owned() + &String::from_iter(rows);
        let recording = market().and("BTCUSDT-fundingRate.csv", text).open();
        let span = (recording.start(), recording.end().unwrap());
        let first = uncovered(&recording.listings()[0].contract.funding, span).next();
        first.map(|it| (it.0.0 / MILLISECOND_NS - MS) / HOUR)
    };
    assert_eq!(missing(&[(0, 8), (8, 8), (12, 4), (16, 4), (24, 8)]), None);
    assert_eq!(missing(&[(0, 8), (16, 8)]), Some(8));
    assert_eq!(missing(&[(0, 8), (12, 4), (16, 4), (20, 4)]), Some(8));
    assert_eq!(missing(&[(0, 8), (8, 8)]), Some(16));
    for (name, text, expected) in [
        (
            "BTCUSDT-fundingRate.csv",
            format!("{FUNDING}{MS},8,0.1\n{},8,nan\n", MS + 8 * HOUR),
            "line 3",
        ),
        ("BTCUSDT-fundingRate.csv", format!("{FUNDING}{MS},8,0.1\n{MS},8,0.2\n"), "another rate"),
        ("BTCUSDT-fundingRate.csv", FUNDING.to_owned(), "no row is in it"),
        ("BTCUSDT-8h-mark.csv", candles(&["1,2,1,1,0", "1,2,0,1,0"]), "line 3: low `0`"),
    ] {
        has(&market().and(name, text).failure().1, expected);
    }
    let spot = given("BTCUSDT-fundingRate.csv", format!("{FUNDING}{MS},8,0.1\n"));
    has(&spot.failure().1, "need --futures");
}

#[test]
fn futures_tickers_keep_the_values_of_empty_cells_and_have_the_multiplier() {
    let row = |second: u64, cells: &str| {
        let time = (MS + second * 1_000) * 1_000;
        format!("binance-futures,XUSDT,{time},{time},{cells}\n")
    };
    let trades = "exchange,symbol,timestamp,local_timestamp,id,side,price,amount\n".to_owned()
        + &row(0, "1,buy,0.000000012,1000")
        + &row(9, "2,buy,0.000000013,1000");
    let tickers = "exchange,symbol,timestamp,local_timestamp,funding_timestamp,funding_rate,\
                   predicted_funding_rate,open_interest,last_price,index_price,mark_price\n"
        .to_owned()
        + &row(1, &format!("{},-0.0001,,5,,,0.000000014", (MS + HOUR) * 1_000))
        + &row(2, ",,,6,,,");
    let mut fixture = given("trades.csv", trades).and("ticker.csv", tickers);
    fixture.options.is_futures = true;
    let expected =
        [1, 2].map(|it| format!("{it}000: mark 0.00000014, rate Some(-10000) at {HOUR}"));
    assert_eq!(of_contract(&fixture.updates(), "mark"), expected);
}

#[test]
fn futures_marks_show_a_candle_that_is_missing_inside_a_file() {
    let rows = [0, 8, 24].map(|hour| format!("{},101,108,90,104\n", MS + hour * HOUR));
    let text = format!("time,open,high,low,close\n{}", rows.concat());
    let recording = market().and("BTCUSDT-8h-mark.csv", text).open();
    let span = (recording.start(), recording.end().unwrap());
    let gaps = uncovered(&recording.listings()[0].contract.marks, span);
    assert_eq!(Vec::from_iter(gaps.map(|it| it.0.0 / MILLISECOND_NS - MS)), [16 * HOUR]);
}

#[test]
fn futures_rates_may_be_in_percent() {
    for (column, cell) in [
        ("funding_rate", "-0.00002184"),
        ("Funding Rate", "-0.002184%"),
        ("Funding Rate (%)", "-0.002184"),
    ] {
        let text = format!("Time,{column}\n{},{cell}\n", MS + 8 * HOUR);
        let all = market().and("BTCUSDT-rates.csv", text).updates();
        assert_eq!(of_contract(&all, "Some(-2184)").len(), 1, "{column}");
    }
}

#[test]
fn futures_rates_in_local_time_get_a_note() {
    for (hours, has_note) in [([8, 16, 24], false), ([11, 19, 27], true)] {
        let rows = hours.map(|hour| format!("{},8,0.0001\n", MS + hour * HOUR));
        let text = format!("{FUNDING}{}", rows.concat());
        let info = market().and("BTCUSDT-fundingRate.csv", text).info();
        assert_eq!(info.contains("not paid at 00:00 UTC"), has_note, "{info}");
    }
}

#[test]
fn futures_rates_may_have_the_symbol_of_ccxt() {
    let text = format!("symbol,fundingRate,timestamp\nBTC/USDT:USDT,0.0003,{}\n", MS + 8 * HOUR);
    let all = market().and("rates.csv", text).updates();
    assert_eq!(of_contract(&all, "Some(30000)").len(), 1);
}

#[test]
fn futures_rates_in_the_hour_that_a_zone_repeats_leave_no_gap() {
    let times = ["27 17:00", "27 09:00", "27 02:00", "26 18:00"];
    let rows = times.map(|time| format!("2024-10-{time}:00,0.01%\n"));
    let mut fixture =
        market().and("BTCUSDT-rates.csv", format!("Time,Funding Rate\n{}", rows.concat()));
    fixture.options.timezone = Some("Europe/Berlin".parse().unwrap());
    assert_eq!(fixture.open().listings()[0].contract.funding.len(), 1);
}
