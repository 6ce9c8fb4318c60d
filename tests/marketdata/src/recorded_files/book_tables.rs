//! Tests of tables with numbered levels, and of names that begin with the quote asset.

use super::{Fixture, MS, given, has};

const LEVELS: &str = "99,1,101,2,98,3,102,4";
const USUAL: &str = "bid_price_#,bid_size_#,ask_price_#,ask_size_#";

/// Two rows of two levels. `#` in the names stands for the level.
fn table(names: &str, first: usize, row: &str) -> Fixture {
    let header = [first, first + 1].map(|level| names.replace('#', &level.to_string())).join(",");
    given("ABCUSDT.csv", format!("timestamp,{header}\n{MS},{row}\n{},{row}\n", MS + 1))
}

#[test]
fn all_spellings_give_the_same_book() {
    let expected =
        table("bids[#].price,bids[#].amount,asks[#].price,asks[#].amount", 0, LEVELS).updates();
    assert_eq!(expected[0].changes.len(), 5);
    for names in [
        USUAL,
        "bid#,bid#_qty,ask#,ask#_qty",
        "bids_#,bid_vol_#,asks_#,ask_vol_#",
        "L#-BidPrice,L#-BidSize,L#-AskPrice,L#-AskSize",
        "Bid Level # Price,Bid Level # Volume,Offer Level # Price,Offer Level # Volume",
        "price_bid_#,quantity_bid_#,price_ask_#,quantity_ask_#",
        "bp#,bs#,ap#,as#",
        "bp#,bv#,sp#,sv#",
        "spot_bid_px_0#,spot_bid_sz_0#,spot_ask_px_0#,spot_ask_sz_0#",
    ] {
        for first in [0, 1] {
            assert_eq!(table(names, first, LEVELS).updates(), expected, "{names}");
        }
    }
}

#[test]
fn an_ambiguous_table_is_rejected_with_its_cause() {
    for (names, row, cause) in [
        (USUAL, "99,0,101,2,98,3,102,4", "changes of a book"),
        (USUAL, "101,2,99,1,102,4,98,3", "swapped"),
        ("bid#,bid_notional#,ask#,ask_notional#", LEVELS, "no bid size for level 1"),
        ("bid#,bid_qty#,ask#,bid_volume#", LEVELS, "both the bid size of level 1"),
    ] {
        has(&table(names, 1, row).failure().1, cause);
    }
}

#[test]
fn a_name_may_begin_with_its_quote_asset() {
    for (name, pair) in [
        ("KRW-BTC.csv", "BTC/KRW"),
        ("upbit_KRW-DOGE_1h.csv", "DOGE/KRW"),
        ("USDT-BTC.csv", "BTC/USDT"),
        ("BTC-KRW.csv", "BTC/KRW"),
        ("BTC_KRW-1H.csv", "BTC/KRW"),
        ("USDT-TRY.csv", "USDT/TRY"),
    ] {
        let recording = given(name, format!("time,price,qty\n{MS},5,1\n")).open();
        let listing = &recording.listings()[0];
        assert_eq!(format!("{}/{}", listing.base, listing.quote), pair, "{name}");
    }
}
