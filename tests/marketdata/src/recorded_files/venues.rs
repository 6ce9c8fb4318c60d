//! Trades, quotes and book snapshots in the columns of several venues.

use super::*;

const NAME: &str = "BTCUSDT.csv";
const SECONDS: u64 = MS / 1_000;

fn trades(given: &Fixture) -> Vec<String> {
    let updates = given.open().recorded_updates().unwrap().map(Result::unwrap);
    updates.map(|update| described(&update)).collect()
}

#[test]
fn trades_are_the_same_from_every_venue() {
    let (later, seconds_later) = (MS + 2_000, SECONDS + 2);
    for text in [
        format!(
            "timestamp,symbol,side,size,price,tickDirection\n{seconds_later}.0,BTCUSDT,Sell,3,8,x\n{seconds_later}.0,BTCUSDT,Sell,2,9,x\n{SECONDS}.0,BTCUSDT,Buy,1,9.5,x"
        ),
        format!(
            "id,timestamp,price,volume,side\n1,{MS},9.5,1,buy,0\n2,{later},9,2,sell,0\n3,{later},8,3,sell,0"
        ),
        format!(
            "trade_id/号,side/方向,size/量,price/价,created_time/时\n1,buy,1,9.5,{MS}\n2,sell,2,9,{later}\n3,sell,3,8,{later}"
        ),
        format!("{SECONDS},9.5,1\n{seconds_later},9,2\n{seconds_later},8,3"),
        format!(
            r#"[[{MS},"1",null,"buy",9.5,1.0,9.5],[{later},"2",null,"sell",9,2,18],[{later},"3",null,"sell",8,3,24]]"#
        ),
        format!(
            "ts_event,rtype,side,price,size\n{MS}000000,0,B,9500000000,1\n{later}000000,0,A,9000000000,2\n{later}000000,0,N,8000000000,3"
        ),
    ] {
        let expected = ["0: trade Buy 1@9.5", "2000: trade Sell 2@9, trade Sell 3@8"];
        assert_eq!(trades(&given(NAME, &text)), expected, "{text}");
    }
}

#[test]
fn a_quote_is_the_top_of_the_book() {
    let header =
        "exchange,symbol,timestamp,local_timestamp,ask_amount,ask_price,bid_price,bid_amount";
    let quotes = given("a", format!("{header}\nokex,BTC-USDT,1,{MS}000,2,101,99,3\n"));
    has(&quotes.described()[0], "0: whole, Buy 3@99, ");
    has(&quotes.described()[0], ", Sell 2@101, ");
    has(&quotes.info(), "Tardis quotes");
}

#[test]
fn each_snapshot_replaces_the_book_by_its_differences() {
    let levels = (0..2).map(|at| {
        format!(",asks[{at}].price,asks[{at}].amount,bids[{at}].price,bids[{at}].amount")
    });
    let rows = [(0, "11,1,9,1,12,2,8,2"), (1, "11,1,9,5,13,3,8,2"), (1, "11,1,9,4,14,3,,")];
    let rows = rows.map(|(ms, row)| format!("okex,BTC-USDT,1,{}000,{row}\n", MS + ms)).concat();
    let text =
        format!("exchange,symbol,timestamp,local_timestamp{}\n{rows}", levels.collect::<String>());
    let expected = [
        "0: whole, Buy 1@9, Buy 2@8, Sell 1@11, Sell 2@12",
        "1: Buy 0@8, Sell 0@12, Buy 4@9, Sell 3@14",
    ];
    assert_eq!(given("a", text).described(), expected);
}

#[test]
fn every_one_of_many_symbols_is_listed_once() {
    let rows =
        (0..2).flat_map(|_| 0..3_000).map(|at| format!("okex,A{at}-USDT,1,{MS}000,1,buy,9,1\n"));
    let header = "exchange,symbol,timestamp,local_timestamp,id,side,price,amount\n";
    assert_eq!(
        given("a", format!("{header}{}", rows.collect::<String>())).open().listings().len(),
        3_000
    );
}
