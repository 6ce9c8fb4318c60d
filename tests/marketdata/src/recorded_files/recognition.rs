//! Tables that look like another kind or like one market, and what the user sees and states of a reading.

use super::*;

const NAME: &str = "ABCUSDT.csv";

/// A table with a time in front of each row. `row` gets the number of the second.
fn table(header: &str, count: u64, row: impl Fn(u64) -> String) -> String {
    let lines = |second| {
        String::from_iter(
            row(second).lines().map(|line| format!("{},{line}\n", MS + second * 1_000)),
        )
    };
    format!("time,{header}\n{}", String::from_iter((0..count).map(lines)))
}

fn trades(price: u64) -> String {
    table("price,qty", 40, |second| format!("{},{}", price + second % 3, 1 + second * 7 % 19))
}

/// Gives the first `--table` that the rejection suggests.
fn pasted(given: Fixture) -> Fixture {
    let (_, message) = given.failure();
    given.table(message.split("--table '").nth(1).unwrap().split('\'').next().unwrap())
}

#[test]
fn a_rejection_has_the_evidence_and_a_flag_that_works() {
    let by_price = (0..40).map(|level| format!("{},{},1\n", MS + level * 17 % 41, 100 + level));
    let bursts = (0..40).map(|row| format!("{},{},1\n", MS + row / 5 * 1_000 + row, 100 - row % 5));
    let polled = (0..30)
        .map(|row| format!("{},50,90,10,{}\n", MS + (2 * row + row % 2) * 1_000, 50 + row % 3));
    let changes = |second| {
        format!("\"[[9,1]{}]\",\"[[10,1]]\"", [",[8,1],[7,1],[6,1]", ""][second as usize % 2])
    };
    for (text, evidence) in [
        (format!("time,price,qty\n{}", String::from_iter(bursts)), "bursts of rows are ladders"),
        (
            table("o,h,l,last,v", 30, |second| format!("50,90,10,51,{}", 5_000 + second)),
            "range of a day",
        ),
        (table("bids,asks", 30, changes), "the number of levels jumps"),
        (
            table("price,qty", 9, |_| "9,1\n8,2\n7,3".into()),
            "at 9 of its first 9 times the rows form a ladder",
        ),
        (
            format!("time,price,qty\n{}", String::from_iter(by_price)),
            "in the order of their prices",
        ),
        (
            table("price,qty,level", 9, |second| format!("9,1,{}", second % 3)),
            "`level` numbers the levels",
        ),
        (table("price,qty,event", 9, |_| "9,1,cancel".into()), "`event` belongs to orders"),
        (
            table("price,volume,bid", 30, |second| format!("9,{},8", 5_000 + second)),
            "total of a day",
        ),
        (table("price,qty", 30, |second| format!("9,{}", second % 3)), "the size 0"),
        (format!("time,o,h,l,c\n{}", String::from_iter(polled)), "range of a day"),
        (
            table("bp,bs,ap,as", 30, |second| {
                format!("{},1,{},1", 50 - second % 5, 51 + second % 5)
            }),
            "step in opposite directions",
        ),
    ] {
        let given = given(NAME, text);
        has(&given.failure().1, evidence);
        has(&pasted(given).open().caveats().concat(), evidence);
    }
}

#[test]
fn rows_that_fit_two_kinds_are_rejected() {
    let given = given(NAME, table("price,qty,side", 1, |_| "9,1,buy\n10,2,sell".into()));
    has(&given.failure().1, "fit both trades and levels");
    assert_eq!(given.table("levels").described(), ["0: whole, Buy 1@9, Sell 2@10"]);
}

#[test]
fn quiet_markets_and_harmless_columns_are_played() {
    let stablecoin = table("o,h,l,c", 50, |second| format!("1,1.0001,1,1.000{}", second % 2));
    let features = table("o,h,l,c,signal,hour,rounded", 90, |second| {
        let close = 1_000 + second * 37 % 11 * 9;
        let signal = if close > 1_040 { "up" } else { "down" };
        format!("{close},{},{},{close},{signal},{},{close}", close + 3, close - 3, second / 30)
    });
    let moved = table("o,h,l,c,exchange", 50, |second| {
        format!("2,3,1,2,{}", ["a", "b"][second as usize / 25])
    });
    for text in [stablecoin, features, moved] {
        assert_eq!(given(NAME, text).open().listings().len(), 1);
    }
}

#[test]
fn a_second_market_is_found_beyond_the_first_rows() {
    let text = table("price,qty,what", 2_600, |second| {
        let other = if second > 2_500 { "\n700,1,XYZ" } else { "" };
        format!("{},1,ABC{other}", 100 + second % 2)
    });
    let given = given(NAME, text);
    has(&given.failure().1, "`what` divides the rows");
    assert_eq!(pasted(given).open().listings().len(), 2);
}

#[test]
fn candles_of_two_intervals_are_not_mixed() {
    let row = |second| if second == 0 { "2,3,1,2,1\n2,4,1,2,60" } else { "2,3,1,2,1" }.to_owned();
    has(&given(NAME, table("o,h,l,c,timeframe", 30, row)).failure().1, "each interval in a file");
}

#[test]
fn the_files_of_two_venues_stay_apart() {
    let of = |venue: &str| table("price,qty,venue", 3, |_| format!("9,1,{venue}"));
    let exports = given("a/ABCUSDT.csv", of("binance-usdm")).and("b/ABCUSDT.csv", of("binance"));
    assert_eq!(exports.open().listings().len(), 2);
    let unnamed = given("a/ABCUSDT.csv", trades(1_000)).and("b/ABCUSDT.csv", trades(1_005));
    has(&unnamed.failure().1, "`venue=binance`");
    let named =
        given("venue=a/ABCUSDT.csv", trades(1_000)).and("venue=b/ABCUSDT.csv", trades(1_005));
    assert_eq!(named.open().listings().len(), 2);
    has(&named.and(NAME, trades(1_000)).failure().1, "which can be a or b");
    has(&given("a/ABCUSDT.csv", trades(9)).and("b/ABCUSDT.csv", trades(9)).info(), "the same data");
}

#[test]
fn the_letters_of_binance_have_their_documented_meanings() {
    for text in [
        format!(r#"[{{"a":3700000000,"p":"9","q":"2","f":1,"l":1,"T":{MS},"m":true,"M":false}}]"#),
        format!("e,E,s,t,p,q,T,m,M\ntrade,{},ABCUSDT,3700000000,9,2,{MS},True,False\n", MS + 5),
    ] {
        has(&given(NAME, text).described().concat(), "trade Sell 2@9");
    }
    let quotes = given(NAME, format!(r#"{{"u":7,"b":"9","B":"2","a":"10","A":"3","T":{MS}}}"#));
    has(&quotes.described()[0], "0: whole, Buy 2@9, ");
}

#[test]
fn lists_of_levels_are_the_same_in_every_form() {
    for (header, row) in [
        ("bids,asks", r#""[['9', '1', 4], ['8', '2', 1]]","[('10', '3')]""#),
        ("bids,asks", r#""[{'px': 9, 'sz': 1}, {'px': 8, 'sz': 2}]","[{'sz': 3, 'px': 10}]""#),
        ("bid_prices,bid_sizes,ask_prices,ask_sizes", r#""[9,8,8]","[1,1,1]",[10],[3]"#),
    ] {
        let given = given(NAME, table(header, 1, |_| row.into()));
        assert_eq!(given.described(), ["0: whole, Buy 1@9, Buy 2@8, Sell 3@10"], "{row}");
    }
}

#[test]
fn the_rows_show_which_of_two_volumes_is_in_the_base_asset() {
    let expected =
        candles::candles(&given(NAME, table("o,h,l,c,v", 9, |_| "50,50,50,50,2".into())));
    for header in ["o,h,l,c,Volume ABC,Volume USDT", "o,h,l,c,USDT Volume,ABC Volume"] {
        let row = |second| format!("50,50,50,50,{}", if second < 3 { "2,100" } else { "100,2" });
        assert_eq!(candles::candles(&given(NAME, table(header, 9, row))), expected, "{header}");
    }
}

#[test]
fn a_book_without_a_header_gets_its_columns_suggested() {
    let given = given(NAME, format!("{MS},101,5,100,700,102,0.5,99,20\n"));
    has(&given.failure().1, "could be of book snapshots");
    assert_eq!(
        pasted(given).described(),
        ["0: whole, Buy 700@100, Buy 20@99, Sell 5@101, Sell 0.5@102"]
    );
}

#[test]
fn info_shows_the_reading_and_what_was_changed() {
    let info = given(NAME, table("px,sz,fee", 1, |_| "9,1,0.1".into())).info();
    has(
        &info,
        "kind    trades\n  columns time=time, price=px, quantity=sz\n  ignored fee\n  guessed the side",
    );
    let levels = table("price,qty,side", 12, |second| match second {
        3 => "11,1,bid\n10,1,ask".into(),
        5 => "9,1,bid\n10,1,ask\n9,2,bid\n11,1,ask".into(),
        _ => "9,1,bid\n10,1,ask".into(),
    });
    let info = given(NAME, levels).info();
    for part in
        ["rows 22\n", "snapshots 11,", "line 9: a book is crossed", "line 12: several books"]
    {
        has(&info, part);
    }
}

#[test]
fn a_statement_applies_only_to_the_files_that_it_fits() {
    has(&given(NAME, trades(9)).table("trades,price=prize").failure().1, "no file has all columns");
    let both = given(NAME, trades(9)).and("XYZUSDT.csv", trades(9));
    let info = both.table("trades,price=qty,quantity=price,file=XYZ").info();
    has(&info, "price=price, quantity=qty");
    has(&info, "price=qty, quantity=price");
    for text in
        ["", "trade", "trades,price", "trades,open=a", "trades,price=a,size=a", "quotes,bid1=a"]
    {
        assert!(text.parse::<recordings::TableStatement>().is_err(), "{text}");
    }
}

#[test]
fn a_doubt_about_a_clear_header_is_a_warning() {
    for (text, evidence) in [
        (
            table("o,h,l,c,v", 30, |second| format!("50,90,10,51,{}", 5_000 + second)),
            "range of a day",
        ),
        (table("price,volume", 30, |second| format!("9,{}", 5_000 + second)), "total of a day"),
        (
            table("price,qty,trade_id,order_id", 30, |second| format!("9,1,{second},{second}")),
            "belongs to orders",
        ),
    ] {
        has(&given(NAME, text).open().caveats().concat(), evidence);
    }
    let chained = table("o,h,l,c", 30, |second| {
        format!("{},90,10,{}", 50 + second % 3, 50 + (second + 1) % 3)
    });
    assert!(given(NAME, chained).open().caveats().is_empty());
}

#[test]
fn codes_of_exchanges_are_one_market_unless_their_prices_differ() {
    let tape = |venues: [&str; 2], distance: u64| {
        given(
            NAME,
            table("price,qty,exchange", 60, |second| {
                format!(
                    "{},1,{}",
                    1_000 + second % 3 + second % 2 * distance,
                    venues[second as usize % 2]
                )
            }),
        )
    };
    assert_eq!(tape(["N", "P"], 0).open().listings().len(), 1);
    assert_eq!(tape(["4", "11"], 0).open().listings().len(), 1);
    assert_eq!(tape(["N", "P"], 50).open().listings().len(), 2);
    assert_eq!(tape(["N", "P"], 0).table("trades,venue=exchange").open().listings().len(), 2);
    has(&tape(["kraken", "okx"], 0).info(), "ignore=exchange' joins them");
}

#[test]
fn a_time_of_day_is_read_or_named() {
    let with = |header: &str, time: &str| {
        let rows =
            (10..50).map(|second| format!("{},9,1\n", time.replace('#', &second.to_string())));
        given(NAME, format!("{header},price,size\n{}", String::from_iter(rows)))
    };
    let expected = with("time", "2024-01-01 14:30:#").updates();
    for (header, time) in [
        ("DATE,TIME_M", "20240101,14:30:#.000"),
        ("date,Uhrzeit", "2024-01-01,14:30:#"),
        ("date,time", "2024-01-01,1430#000"),
        ("date,time", "2024-01-01 00:00:00,14:30:#"),
        ("date,Clock", "45292,14:30:#"),
        ("date,time", "45292,14:30:#"),
    ] {
        assert_eq!(with(header, time).updates(), expected, "{header} {time}");
    }
    has(&with("date,ms_of_day", "20240101,522#000").failure().1, "`ms_of_day` seems to be a part");
    has(&with("date,hour,minute", "20240101,14,#").failure().1, "`minute` seems to be a part");
    has(&with("date,time,half", "20240101,2:30:#,PM").failure().1, "`half` seems to be a part");
    has(&with("date,time,millis", "20240101,14:30:00,#").info(), "`millis` is not added");
    has(&with("date", "20240101").open().caveats().concat(), "at midnight");
    let daily = "date,o,h,l,c,high_at\n2024-01-01,2,3,1,2,10:31\n2024-01-02,2,3,1,2,15:02\n";
    has(&given(NAME, daily).info(), "ignored high_at");
}

#[test]
fn the_rows_decide_which_column_is_the_open() {
    let price = |second: u64| 500 + second * second % 23 + second;
    let close_first = |header: &str| {
        let row = |second| {
            let (open, close) = (price(second), price(second + 1));
            format!("{close},{},{},{open},7", open.max(close) + 1, open.min(close) - 1)
        };
        given(NAME, table(header, 60, row))
    };
    let expected = close_first("close,high,low,open,volume").updates();
    assert_eq!(pasted(close_first("loppu,ylin,alin,alku,maara")).updates(), expected);
    has(&close_first("open,high,low,close,volume").info(), "open and close may be swapped");
}

#[test]
fn a_value_is_not_taken_for_the_volume() {
    let with = |header: &str, row: &str| given(NAME, table(header, 9, |_| row.into()));
    let expected = with("o,h,l,c,v", "50,51,49,50,2").updates();
    for names in ["quoteVolume,volume", "amount,vol", "volume,amount"] {
        assert_eq!(
            with(&format!("o,h,l,c,{names}"), "50,51,49,50,2,100").updates(),
            expected,
            "{names}"
        );
    }
    assert_eq!(
        with("price,volume,amount", "50,2,100").updates(),
        with("price,qty", "50,2").updates()
    );
    has(&with("o,h,l,c,vol,turnover", "50,51,49,50,2,10000").info(), "lots or contracts");
    let in_quote = || with("o,h,l,c,Volume USDT", "50,51,49,50,100");
    assert_eq!(in_quote().updates(), expected);
    let of_units = with("o,h,l,c,v", "50,51,49,50,100").updates();
    assert_eq!(in_quote().table("candles").updates(), of_units);
    has(&in_quote().table("candles").info(), "suggests the quote asset");
    let of_tether = |header| given("USDTTRY.csv", table(header, 9, |_| "50,51,49,50,100".into()));
    assert_eq!(of_tether("o,h,l,c,Volume USDT").updates(), of_tether("o,h,l,c,v").updates());
    has(&with("instId,px,sz", "ABC-USDT-SWAP,50,2").info(), "in contracts");
}

#[test]
fn the_advice_for_an_unknown_header_fits_the_rows() {
    let rows = (0..60).map(|row| format!("{},{},3,{}\n", MS + row * 1_000, 101 - row % 2, row % 2));
    let given = given(NAME, format!("Zeit,Kurs,Menge,Art\n{}", String::from_iter(rows)));
    has(&pasted(given).described().concat(), "trade Buy 3@101");
}

#[test]
fn a_row_may_be_long_or_empty() {
    let side = |depth: u64, first: u64| {
        Vec::from_iter(
            (first..first + depth).map(|price| format!("[{price}.00000000, 1.00000000]")),
        )
        .join(", ")
    };
    let books = |depth| {
        table("bids,asks", 2, |_| format!("\"[{}]\",\"[{}]\"", side(depth, 1), side(depth, 90_000)))
    };
    assert_eq!(given(NAME, books(3_000)).updates()[0].changes.len(), 6_001);
    has(&given(NAME, books(40_000)).failure().1, "fewer columns or levels");
    has(
        &given(NAME, format!("{{\"time\": {MS}, \"bids\": [{}]}}", side(40_000, 1))).failure().1,
        "row 1: longer than",
    );
    has(
        &given(NAME, format!("{{'time': {MS}, 'px': 9, 'sz': 1}}")).failure().1,
        "row 1: not valid JSON",
    );
    let quotes = table("bp,bs,ap,as,source", 3, |_| "9,1,10,1,x".into());
    assert_eq!(given(NAME, format!("{quotes},,,,,x\n")).updates(), given(NAME, quotes).updates());
}
