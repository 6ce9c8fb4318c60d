//! Candles in the forms that particular vendors and APIs give them.

use super::*;

const ROWS: &str = r#"[[1704067200,"10","12","9","11","5"],[1704067260,"11","13","8","10","7"]]"#;

#[test]
fn other_forms_give_the_same_updates_as_plain_candles() {
    let plain = given("BTCUSD.json", ROWS).updates();
    let kraken = ROWS.replace(r#""5""#, r#""10.5","5",3"#).replace(r#""7""#, r#""9.5","7",4"#);
    let bids_and_asks = "date,bidopen,bidhigh,bidlow,bidclose,askopen,askhigh,asklow,askclose,volume\n\
                         1704067200,10,12,9,11,11,13,10,12,5\n1704067260,11,13,8,10,12,14,9,11,7\n";
    let yahoo = "Datetime,Open,High,Low,Close,Adj Close,Volume\n\
                 1704067200,10,12,9,11,11,55\n1704067260,11,13,8,10,10,70\n";
    for text in [
        &format!(r#"{{"code": "0", "data": {ROWS}, "more": false}}"#),
        &format!(r#"{{"error":[],"result":{{"XXBTZUSD":{kraken},"last":1}}}}"#),
        bids_and_asks,
        yahoo,
    ] {
        assert_eq!(given("BTC-USD.txt", text).updates(), plain, "{text}");
    }
    has(&given("BTC-USD.csv", yahoo).info(), "in the quote currency");
    assert!(!given("AAPL.csv", yahoo).info().contains("in the quote currency"));
}

#[test]
fn a_renamed_download_of_yahoo_is_a_coins_if_it_trades_on_weekends() {
    let is_converted = |days: &[u32], volume: &str| {
        let rows = days.iter().map(|day| format!("2024-01-{day:02},10,12,9,11,11,{volume}\n"));
        let text =
            format!("Date,Open,High,Low,Close,Adj Close,Volume\n{}", String::from_iter(rows));
        given("BTCUSD.csv", text).info().contains("in the quote currency")
    };
    let all_days = Vec::from_iter(1..=21);
    let weekdays = Vec::from_iter((1..=21).filter(|day| (day - 1) % 7 < 5));
    assert!(is_converted(&all_days, "55000000"));
    assert!(!is_converted(&weekdays, "55000000"));
    assert!(!is_converted(&all_days, "55000000.25"));
}

#[test]
fn an_error_names_its_real_cause() {
    let exchanges = "exchange,time,open,high,low,close\n\
                     a,2024-01-01 00:00,2,3,1,2\na,2024-01-01 00:01,2,3,1,2\nb,2024-01-01 00:00,3,3,1,2\n";
    let wide = format!("time,open,high,low,close{}\n{MS},2,3,1,2\n", ",more".repeat(50_000));
    for (text, cause) in [
        (exchanges, "`exchange` divides the rows: those of `a` and `b` cover the same time"),
        (&wide, "line 1 is longer than 65536 bytes"),
        (&format!(r#"{{"BTC": {ROWS}, "ETH": {ROWS}}}"#), "another list of rows follows"),
    ] {
        has(&given("BTCUSD-1m.txt", text).failure().1, cause);
    }
}
