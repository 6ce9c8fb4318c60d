use super::*;

fn file(column: &str, rows: &[(u64, &str)]) -> String {
    let rows =
        rows.iter().map(|(ms, row)| format!("deribit,BTC-PERPETUAL,1,{}000,{row}\n", MS + ms));
    format!(
        "exchange,symbol,timestamp,local_timestamp,{column},side,price,amount\n{}",
        rows.collect::<String>()
    )
}

/// A snapshot at 1 ms, and more rows from line 5 on.
pub(super) fn book(more: &[(u64, &str)]) -> String {
    let first = [(0, "false,bid,7,1"), (1, "true,ask,101,2"), (1, "true,bid,99.5,1e-7")];
    file("is_snapshot", &[&first, more].concat())
}

#[test]
fn book_and_trades_are_merged_with_trades_first() {
    let book = book(&[(2, "false,ask,101,1"), (3, "false,bid,102,4"), (4, "true,bid,90,1")]);
    let trades = file("id", &[(2, "a,buy,101,1"), (5, ",unknown,90,1")]);
    let expected = [
        "1: whole, Buy 0.0000001@99.5, Sell 2@101",
        "2: trade Buy 1@101",
        "2: Sell 1@101",
        "3: Sell 0@101, Buy 4@102",
        "4: whole, Buy 1@90",
        "5: trade Sell 1@90",
    ];
    assert_eq!(given("a", &book).and("b", &trades).described(), expected);
    assert_eq!(given("a", &trades).and("b", &book).and("c", &trades).described(), expected);
}

#[test]
fn a_file_is_the_same_however_it_was_saved() {
    let clean = book(&[(2, "false,ask,101,1")]);
    let forms: [Vec<u8>; 7] = [
        zstd::encode_all(clean.as_bytes(), 1).unwrap(),
        format!("\u{feff}{clean}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        format!("\u{feff}My \"book\n\n{}", clean.replace('\n', "\r\n,,\r\n")).into(),
        clean.replace(',', " ; ").to_uppercase().into(),
        clean.replace('\n', "\r").into(),
        format!("\"{}\"", clean.replace(',', "\"\t\"").replace('\n', "\"\r\n\"")).into(),
        clean.split_once('\n').unwrap().1.trim().into(),
    ];
    for (at, form) in forms.iter().enumerate() {
        assert_eq!(given("a", form).described(), given("a", &clean).described(), "form {at}");
    }
}

#[test]
fn a_bad_row_is_named_after_the_complete_messages_before_it() {
    let long = "9".repeat(2 << 20);
    for (bad, good, cause) in [
        ((3, "false,ask,1e-13,1"), 2, "price `1e-13`: more than 12 decimal places"),
        ((3, "false,ask,101,1e-9"), 2, "the quantity does not fit 8 decimal places"),
        ((3, "false,ask,1e11,1"), 2, "the price is above"),
        (
            (1, "false,ask,101,1"),
            2,
            "out of order: the clock jumps back from 2024-01-01T00:00:00.002Z",
        ),
        ((2, "false,\x1b[2J,101,1"), 1, "side `\\u001b[2J`: neither bid nor ask"),
        ((3, "false,ask,101,5,1"), 1, "9 columns in place of 8"),
        ((3, &long), 1, "longer than"),
    ] {
        let given = given("a.csv", book(&[(2, "false,ask,101,1"), bad, (9, "false,ask,101,3")]));
        let (steps, error) = given.failure();
        has(&error, &format!("a.csv: line 6: {cause}"));
        assert_eq!(steps.len(), good, "{error}");
        assert!(given.info().ends_with(&format!("gaps    none\nerror: {error}")));
    }
}

#[test]
fn fine_prices_and_large_quantities_get_a_multiplier() {
    for (row, multiplier, expected) in [
        ("true,bid,1.234e-9,5", 10_000, "0: whole, Buy 0.0005@0.00001234"),
        ("true,bid,1e-8,5e12", 100, "0: whole, Buy 50000000000@0.000001"),
    ] {
        let given = given("a", file("is_snapshot", &[(0, row)]));
        assert_eq!(given.open().listings()[0].multiplier, multiplier);
        assert_eq!(given.described(), [expected]);
    }
}

#[test]
fn a_missing_day_has_no_book() {
    let given =
        given("b", book(&[])).and("a", file("is_snapshot", &[(86_400_000, "true,bid,9,1")]));
    assert_eq!(given.described()[1..], ["600001: lost", "86400000: whole, Buy 1@9"]);
    has(&given.info(), "no book from 2024-01-01T00:10:00.001Z to 2024-01-02T00:00:00Z");
}

#[test]
fn symbols_are_picked_and_other_files_rejected() {
    let both = given("a", book(&[]).replacen("BTC-PERPETUAL", "ETH-USDT", 2));
    assert_eq!(both.open().listings().len(), 2);
    let one = both.symbol("eth/usdt");
    assert_eq!(one.described(), ["1: whole, Sell 2@101"]);
    has(
        &one.symbol("X").failure().1,
        "nothing of X: give --symbols one of BTC-PERPETUAL, ETH-USDT",
    );
    let mixed = given("a", book(&[])).and("list", "milk\nhttp://localhost/\neggs\n");
    has(&mixed.failure().1, "list: line 1 begins no recording");
    has(&mixed.info(), "BTC-PERPETUAL (BTC/USD), deribit futures");
}
