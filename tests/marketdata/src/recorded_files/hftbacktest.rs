use super::*;

const BOTH: u64 = 3 << 30;
pub(super) const BID: u64 = BOTH | 1 << 29;
pub(super) const ASK: u64 = BOTH | 1 << 28;

/// Returns the IEEE 754 bits of an integer below 2^53.
fn double(value: i64) -> u64 {
    let size = value.unsigned_abs();
    let Some(power) = size.checked_ilog2() else { return 0 };
    u64::from(value < 0) << 63 | (((1_022 + u64::from(power)) << 52) + (size << (52 - power)))
}

fn array(kind: &str, shape: &str, words: impl Iterator<Item = u64>) -> Vec<u8> {
    let header = format!("{{'descr': {kind}, 'fortran_order': False, 'shape': ({shape}), }}\n");
    let begin =
        [b"\x93NUMPY\x01\0".as_slice(), &(header.len() as u16).to_le_bytes(), header.as_bytes()];
    begin.concat().into_iter().chain(words.flat_map(u64::to_le_bytes)).collect()
}

/// Builds a file from rows of event, milliseconds (0 for no time), price, quantity and order.
pub(super) fn events(rows: &[[u64; 5]]) -> Vec<u8> {
    let kind = "[('ev', '<u8'), ('exch_ts', '<i8'), ('local_ts', '<i8'), ('px', '<f8'), \
                ('qty', '<f8'), ('order_id', '<u8'), ('ival', '<i8'), ('fval', '<f8')]";
    let words = rows.iter().flat_map(|&[event, ms, price, quantity, order]| {
        let time = if ms == 0 { 0 } else { (MS + ms) * 1_000_000 };
        [event, 1, time, double(price as i64), double(quantity as i64), order, 0, 0]
    });
    array(kind, &format!("{},", rows.len()), words)
}

#[test]
fn both_versions_give_what_the_local_side_saw() {
    let new = events(&[
        [BID | 4, 1, 9, 1, 0],
        [BID | 4, 1, 7, 1, 0],
        [ASK ^ 1 << 30 | 2, 5, 9, 1, 0],
        [BID | 3, 2, 8, 0, 0],
        [BID | 4, 2, 8, 3, 0],
        [BOTH | 101, 3, 1, 1, 0],
        [ASK ^ 1 << 31 | 2, 5, 9, 1, 0],
    ]);
    let at = |ms: i64| (MS as i64 + ms) * 1_000;
    let old = [
        [4, 1, at(1), 1, 9, 1],
        [4, 1, at(1), 1, 7, 1],
        [2, 1, -1, -1, 9, 1],
        [3, 1, at(2), 1, 8, 0],
        [4, 1, at(2), 1, 8, 3],
        [2, -1, at(5), -1, 9, 1],
    ];
    for version in [new, array("'<f8'", "6, 6", old.into_iter().flatten().map(double))] {
        let described = given("btcusdt_20240101.npz", zipped("data.npy", &version)).described();
        assert_eq!(
            described,
            ["1: whole, Buy 1@9, Buy 1@7", "2: Buy 0@9, Buy 3@8", "5: trade Sell 1@9"]
        );
        has(&given("btcusdt", &version[..version.len() - 1]).failure().1, "ends in the middle");
    }
}

#[test]
fn an_execution_is_emitted_once_and_a_crossed_book_not_at_all() {
    let rows = events(&[
        [BID | 10, 1, 9, 5, 1],
        [BID | 10, 1, 9, 5, 2],
        [BID | 12, 2, 9, 6, 1],
        [ASK | 2, 3, 9, 7, 0],
        [BID | 13, 3, 9, 5, 2],
        [BID | 13, 3, 9, 2, 1],
        [BID | 11, 3, 9, 5, 2],
        [BID | 12, 3, 9, 4, 1],
        [ASK | 10, 4, 8, 1, 3],
        [ASK | 11, 5, 8, 1, 3],
    ]);
    let unnamed = given("day.npy", rows);
    has(&unnamed.failure().1, "day.npy: neither the file nor its name says the symbol");
    let named = unnamed.symbol("ES/PTS");
    has(&named.info(), "ESPTS (ES/PTS)");
    let expected = [
        "1: whole, #1 Buy 5@9, #2 Buy 5@9",
        "2: #1 left 0, #1 Buy 6@9",
        "3: #2 fill 5, #1 fill 2",
        "4: lost",
        "5: whole, #1 Buy 4@9",
    ];
    assert_eq!(named.described(), expected);
}

#[test]
fn only_the_snapshot_of_the_day_before_begins_a_day() {
    let given = given("btcusdt_20240101.npy", events(&[[ASK | 1, 1, 11, 1, 0]]))
        .and("btcusdt_20231230_eod.npy", events(&[[BID | 4, 0, 7, 1, 0]]))
        .and("btcusdt_20231231_eod.npy", events(&[[BID | 4, 0, 9, 1, 0]]))
        .and("btcusdt_20240101_eod.npy", events(&[[BID | 4, 0, 8, 1, 0]]));
    assert_eq!(given.described(), ["1: whole, Buy 1@9, Sell 1@11"]);
}
