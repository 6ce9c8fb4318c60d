//! Tables of candles, as people and programs save them.

use super::*;
use recordings::DateOrder;

const NAME: &str = "BTCUSDT.csv";
const HEADER: &str = "time,open,high,low,close,volume\n";
/// Open, high, low, close and volume of three candles.
const ROWS: [&str; 3] =
    ["1000.5,1003,999.25,1002,7.5", "1002,1002,990,991,1200", "991,995.75,991,995,0.125"];
pub(super) const EXPECTED: [&str; 3] = [
    "0..59999 1000.5,1003,999.25,1002,7.5",
    "60000..119999 1002,1002,990,991,1200",
    "120000..179999 991,995.75,991,995,0.125",
];

/// The candles with their times in milliseconds since [`MS`].
pub(super) fn candles(given: &Fixture) -> Vec<String> {
    let short =
        |it: u64| Price(it).to_string().trim_end_matches('0').trim_end_matches('.').to_owned();
    let ms = |time: Stamp| (time.0 / 1_000_000).cast_signed() - MS.cast_signed();
    let updates = given.open().recorded_updates().unwrap().map(Result::unwrap);
    let described = updates.flat_map(|update| {
        update.changes.into_iter().filter_map(move |change| {
            let Change::Candle(candle) = change else { return None };
            let prices = candle.prices.map(|it| short(it.0)).join(",");
            Some(format!(
                "{}..{} {prices},{}",
                ms(update.time),
                ms(candle.until),
                short(candle.volume.0 as u64)
            ))
        })
    });
    described.collect()
}

/// Three lines. `#` is the minute, `@` its Unix time in seconds, and `*` the numbers.
fn lines(pattern: &str) -> Vec<String> {
    let line = |(minute, row): (u64, &str)| {
        let seconds = (MS / 1_000 + minute * 60).to_string();
        pattern.replace('#', &minute.to_string()).replace('@', &seconds).replace('*', row) + "\n"
    };
    (0..).zip(ROWS).map(line).collect()
}

fn table(header: &str, pattern: &str) -> String {
    format!("{header}{}", lines(pattern).concat())
}

#[test]
fn candles_are_the_same_in_every_form() {
    let clean = table(HEADER, "@,*");
    let mut reversed = lines("@000,2024-01-01 00:0#:00,BTC/USDT,*,99");
    reversed.reverse();
    let [first, second, third] = &lines("@,*")[..] else { unreachable!() };
    for text in [
        clean.clone(),
        table(",Open,High,Low,Close,Volume\n", "2024-01-01 00:0#:00,*"),
        table(",date,open,high,low,close,volume,rsi\n", "#,2024-01-01T03:0#:00+03:00,*,-1.5"),
        table("Date,Time,O,H,L,C,V\n", "20240101,000#00,*"),
        table(
            "when,open_price,high_price,low_price,close_price,volume\n",
            "\"Jan 1, 2024 12:0# AM\",*",
        ),
        table("time,open,high,low,close,Volume,Volume MA\n", "@,*,NaN"),
        table("close_time,open,high,low,close,volume\n", "2024-01-01 00:0#:59.999,*"),
        table("time,open,high,low,close,volume,close_time\n", "@,*,2024-01-01 00:0#:59"),
        table(
            "<DATE>,<TIME>,<OPEN>,<HIGH>,<LOW>,<CLOSE>,<TICKVOL>,<VOL>\n",
            "2024.01.01,00:0#:00,*,0",
        )
        .replace(',', "\t"),
        table(
            "Price,Open,High,Low,Close,Volume\nTicker,X,X,X,X,X\nDatetime,,,,,\n",
            "2024-01-01 00:0#:00+00:00,*",
        ),
        table("", "2024.01.01,00:0#,*"),
        table("", "@,*,17"),
        table(",0,1,2,3,4,5\n", "#,@000,*"),
        format!(
            "https://data.example\nunix,date,symbol,open,high,low,close,Volume BTC,Volume USDT\n{}",
            reversed.concat()
        ),
        format!(
            "\u{feff}My candles\n\n{}Downloaded on Monday\n",
            clean.replace('\n', "\r\n,,,,,\r\n")
        ),
        clean.replace(',', ";").replace('.', ",").replace("1200", "1.200"),
        clean.replace("1200", "\"1,200\"").replace("999.25", "999.2499999999996"),
        format!("{HEADER}{second}{third}{HEADER}{first}{second}"),
        format!("{clean}{},,NaN,null,,0\n", MS / 1_000 + 180),
        format!("[{}]", lines("[@000,*]").join(",")),
        format!("[[{},NaN,null,null,null,0],{}]", MS - 60_000, lines("[@000,*]").join(",")),
        table("Open,High,Low,Close,Volume,\n", "*,2024-01-01 00:0#"),
        table("", r#"{"time":@,"open":*}"#)
            .replace("\"open\":", "\"all\":[")
            .replace('}', "]}")
            .lines()
            .map(as_object)
            .collect(),
    ] {
        assert_eq!(candles(&given(NAME, &text)), EXPECTED, "{text}");
    }
}

/// Gives each number of `{"time":1,"all":[…]}` its own key.
fn as_object(line: &str) -> String {
    let (time, numbers) = line.trim_end_matches("]}").split_once(",\"all\":[").unwrap();
    let keys = ["open", "high", "low", "close", "volume"];
    let values =
        keys.iter().zip(numbers.split(',')).map(|(key, value)| format!(",\"{key}\":\"{value}\""));
    format!("{time}{}}}\n", values.collect::<String>())
}

#[test]
fn a_rejection_names_the_missing_column_or_the_flag() {
    for (name, text, expected) in [
        (
            NAME,
            table("time,open,high,bottom,close,volume\n", "@,*"),
            "line 1: the header has no column `low`",
        ),
        (NAME, table("open,high,low,close,volume\n", "*"), "no column `time`"),
        (NAME, format!("time,price\n{MS},5\n"), "no column `quantity`"),
        (NAME, format!(r#"[{{"time":{MS},"open":1,"high":1,"low":1}}]"#), "no column `close`"),
        ("data.csv", table(HEADER, "@,*"), "--symbols BTC/USDT"),
        (NAME, format!("{HEADER}{MS},{}", ROWS[0]), "--interval 1m"),
        (NAME, table(HEADER, "01/02/2024 00:0#,*"), "--date-order dmy"),
        (
            NAME,
            table("time,open,high,low,close,volume,close_time\n", "2024-01-01 08:0#:00,*,@999"),
            "--timezone",
        ),
        (
            NAME,
            table(HEADER, "2024-01-01 00:00:00,*") + "2024-01-01 00:01:00,1,1,1,1,1",
            "--timezone",
        ),
        (NAME, table(HEADER, "1.70407E+12,*"), "line 2: time `1.70407E+12`: not a time"),
        (
            NAME,
            table(HEADER, "@,*").replace("1002,1002,990", "1002,900,990"),
            "line 3: open or close is not between",
        ),
        (NAME, format!("[{}", lines("[@000,*]").join(",")), "row 4: the array does not end"),
    ] {
        has(&given(name, text).failure().1, expected);
    }
}

#[test]
fn the_flags_settle_what_a_file_leaves_open() {
    let mut local = given("data.csv", table(HEADER, "31/12/2023 19:0#,*")).symbol("BTC/USDT");
    has(&local.info(), "read as UTC; --timezone");
    local.options.timezone = "America/New_York".parse().ok();
    assert_eq!(candles(&local), EXPECTED);
    let mut single = given(NAME, format!("{HEADER}01/02/2024,{}", ROWS[0]));
    (single.options.interval, single.options.date_order) =
        ("1d".parse().ok(), Some(DateOrder::MonthFirst));
    assert_eq!(candles(&single), [format!("86400000..172799999 {}", ROWS[0])]);
    let mut longer = given(NAME, table(HEADER, "@,*"));
    longer.options.interval = "1h".parse().ok();
    has(&longer.failure().1, "1m apart, which is less than --interval 1h");
}

#[test]
fn a_late_row_shows_the_order_of_day_and_month() {
    let rows =
        (0..400).map(|at| format!("01/{:02}/2024 {}:00,{}\n", 1 + at / 24, at % 24, ROWS[0]));
    let all = candles(&given(NAME, format!("{HEADER}{}", rows.collect::<String>())));
    assert_eq!(all[24], format!("86400000..89999999 {}", ROWS[0]));
}

#[test]
fn daylight_saving_time_neither_loses_candles_nor_makes_them_overlap() {
    let rows = ["00:30", "01:00", "01:30", "01:00", "01:30", "02:00"].into_iter().zip(1..);
    let mut rows: Vec<String> =
        rows.map(|(time, it)| format!("2024-11-03 {time},{it},{it},{it},{it},1\n")).collect();
    let mut both = Vec::new();
    for _ in 0..2 {
        let mut given = given(NAME, format!("{HEADER}{}", rows.concat()));
        given.options.timezone = "America/New_York".parse().ok();
        has(&given.info(), "candles 6 of 30m");
        both.push(candles(&given));
        rows.reverse();
    }
    assert_eq!(both[0], both[1]);
    let days = ["09 00:00-05:00", "10 00:00-05:00", "11 00:00-04:00", "12 00:00-04:00"];
    let days = days.map(|day| format!("2024-03-{day},{}\n", ROWS[0])).concat();
    has(&given(NAME, format!("{HEADER}{days}")).info(), "candles 3 of 1d, 1 of 23h");
}

#[test]
fn finer_candles_win_over_more_numerous_ones() {
    let coarse = (0..5).map(|at| {
        format!("{},9,9,9,9,1,{},9,1,0,0,0\n", MS + at * 180_000, MS + at * 180_000 + 179_999)
    });
    let both = given("BTCUSDT-3m-2024-01.csv", coarse.collect::<String>())
        .and("BTC_USDT.csv", table(HEADER, "@,*"));
    assert_eq!(both.open().listings().len(), 1);
    assert_eq!(candles(&both)[..3], EXPECTED);
    assert_eq!(candles(&both)[3], "180000..359999 9,9,9,9,1");
}

#[test]
fn the_symbols_of_one_table_are_separate_markets() {
    let long =
        table("time,symbol,open,high,low,close,volume\n", "@,AAPL,*") + &table("", "@,MSFT,*");
    let header = "Price,Open,High,Low,Close,Volume,Open,High,Low,Close,Volume\n\
                  Ticker,AAPL,AAPL,AAPL,AAPL,AAPL,MSFT,MSFT,MSFT,MSFT,MSFT\nDate,,,,,,,,,,\n";
    for text in [long, table(header, "@,1,1,1,1,1,*")] {
        let both = given("data.csv", text);
        assert_eq!(candles(&both).len(), 6);
        assert_eq!(candles(&both.symbol("MSFT/USD")), EXPECTED);
    }
}

#[test]
fn a_given_symbol_wins_over_the_one_that_the_files_name() {
    let in_column = table("time,symbol,open,high,low,close,volume\n", "@,XBT,*");
    for (name, text) in [
        ("ETHUSDT.csv", table(HEADER, "@,*")),
        ("AAPL.csv", table(HEADER, "@,*")),
        ("a", in_column),
    ] {
        let given = given(name, text).symbol("WBTC/EURX");
        has(&given.info(), "WBTCEURX (WBTC/EURX)");
        assert_eq!(candles(&given), EXPECTED);
    }
}

#[test]
fn whole_numbers_do_not_make_tick_and_lot_coarse() {
    for rows in [2, 2_000] {
        let text: String = (0..rows)
            .map(|at| format!("{},60000,60100,59900,60000,2000\n", MS + at * 60_000))
            .collect();
        has(&given(NAME, text).info(), "tick 0.01000000, lot 0.00001000");
    }
    let in_dollars = given("BTC-USD.csv", table(HEADER, "@,*").replace("1200", "350967941479"));
    assert_eq!(in_dollars.open().listings()[0].multiplier, 1);
    has(&in_dollars.info(), "they may be in the quote asset");
    let without =
        given(NAME, format!("time,open,high,low,close\n{MS},1,1,1,1\n{},1,1,1,1", MS + 1_000));
    assert_eq!(candles(&without)[0], "0..999 1,1,1,1,0");
}

#[test]
fn a_coin_with_a_huge_volume_keeps_its_unit_unless_its_scaled_name_is_given() {
    let row = |minute: u64| {
        format!("{},0.000012,0.000013,0.000011,0.000012,500000000000\n", MS + minute * 60_000)
    };
    let text = format!("time,open,high,low,close,volume\n{}{}", row(0), row(1));
    let mut pepe = given("PEPEUSDT_1m.csv", text);
    let recording = pepe.open();
    assert_eq!(recording.listings()[0].multiplier, 1);
    let first = recording.recorded_updates().unwrap().next().unwrap().unwrap();
    let Some(Change::Candle(candle)) = first.changes.last() else { panic!("{first:?}") };
    assert_eq!(candle.volume.to_string(), "500000000000.00000000");
    pepe.options.symbols = vec!["10PEPEUSDT".to_owned()];
    let scaled = pepe.open().listings()[0].clone();
    assert_eq!((scaled.multiplier, scaled.base.as_str()), (10, "PEPE"));
}

#[test]
fn a_folder_is_read_at_any_depth() {
    let mut given = given("notes.txt", "milk");
    let top = given.folder.path().to_owned();
    for name in [
        "a/b/BTCUSDT-1m.csv",
        "ETHUSDT/1m/2024.csv",
        "a/BTC_USDT_USDT-1m-mark.csv",
        "runs/result.csv",
        ".git/SOLUSDT.csv",
    ] {
        std::fs::create_dir_all(top.join(name).parent().unwrap()).unwrap();
        std::fs::write(top.join(name), table(HEADER, "@,*")).unwrap();
    }
    std::fs::write(top.join("a/old.xz"), b"\xfd7zXZ\0").unwrap();
    std::os::unix::fs::symlink(&top, top.join("a/top")).unwrap();
    given.paths = vec![top];
    let recording = given.open();
    assert_eq!(
        Vec::from_iter(recording.listings().iter().map(|it| it.symbol.as_str())),
        ["ETHUSDT", "BTCUSDT"]
    );
    assert_eq!(recording.warnings().len(), 4, "{:?}", recording.warnings());
    assert_eq!(candles(&given).len(), 6);
}
