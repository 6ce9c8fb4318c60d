//! The files of a small recorded market.

use std::fs;
use std::path::Path;

/// 2024-08-08, in milliseconds.
pub const START: u64 = 1_723_075_200_000;

/// One minute in Tardis' file format. In each second 1 of the 5 at the best bid is sold, and replaced.
pub fn files(folder: &Path) -> [String; 2] {
    let head = "exchange,symbol,timestamp,local_timestamp";
    let row =
        |ms: u64, rest: &str| format!("binance,BTCUSDT,{0},{0},{rest}\n", (START + ms) * 1_000);
    let mut book = format!("{head},is_snapshot,side,price,amount\n");
    let mut trades = format!("{head},id,side,price,amount\n");
    book.extend(["true,bid,100,5", "true,bid,99.5,2.5", "true,ask,101,7"].map(|it| row(0, it)));
    for ms in (1..=60).map(|second| second * 1_000) {
        trades += &row(ms, &format!("{ms},sell,100,1"));
        book += &(row(ms + 10, "false,bid,100,4") + &row(ms + 500, "false,bid,100,5"));
    }
    [("book.csv", book), ("trades.csv", trades)].map(|(name, text)| {
        fs::write(folder.join(name), text).unwrap();
        folder.join(name).to_str().unwrap().to_owned()
    })
}
