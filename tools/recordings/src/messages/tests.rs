//! Tests of the recording formats that are read or rejected.

use std::io::Read;

use protocol::SECOND_NS;

use super::line::stamp_ns;
use super::*;

fn given(name: &'static str, bytes: &'static [u8]) -> (&'static str, Box<dyn Read + Send>) {
    (name, Box::new(bytes))
}

fn recordings(files: &[&'static str]) -> Recordings {
    Recordings::from_readers(files.iter().map(|text| given("memory", text.as_bytes())), None)
        .unwrap()
}

fn all(files: &[&'static str]) -> (Vec<String>, Recordings) {
    let mut recordings = recordings(files);
    let mut lines = Vec::new();
    while let Some(it) = recordings.read_next().unwrap() {
        let name = recordings.connections()[it.connection].name.clone();
        let what = match it.what {
            RecordedKind::Text(text) => String::from_utf8(text).unwrap(),
            RecordedKind::Snapshot { symbol, body } => {
                format!("snapshot {symbol:?} {}", String::from_utf8(body).unwrap())
            }
            other => format!("{other:?}"),
        };
        lines.push(format!("{} {name}: {what}", it.receive_ns));
    }
    (lines, recordings)
}

#[test]
fn lines_of_all_formats_are_merged_by_receive_time() {
    let (lines, _) = all(&[
        "1700000003000000000 {\"e\":\"depthUpdate\",\"pu\":1}\n1700000005000 {\"lastUpdateId\":7}\n",
        "configuration: {}\nwss://a <-> 1.0\n1700000004.5: {\"arg\":{\"instType\":\"sp\"}}\n\
         https://b/depth?symbol=XY&limit=5 -> 1700000002.25: {}\n\
         https://b/info -> 1700000009.0: {}\n",
    ]);
    assert_eq!(
        lines,
        [
            "1700000003000000000 binance usdm: {\"e\":\"depthUpdate\",\"pu\":1}",
            "1700000004500000000 bitget spot: {\"arg\":{\"instType\":\"sp\"}}",
            "1700000002250000000 binance spot: snapshot Some(\"XY\") {}",
            "1700000005000000000 binance usdm: snapshot None {\"lastUpdateId\":7}",
        ]
    );
}

#[test]
fn what_is_of_no_format_is_counted() {
    let (lines, recordings) = all(&["1 {\"result\":null}\nnoise\n2 {}\n\n3"]);
    assert_eq!(lines.len(), 3);
    assert_eq!(recordings.warnings(), ["memory: 1 lines of no known format"]);
}

#[test]
fn a_file_that_is_no_recording_is_rejected_by_name_and_cause() {
    #[track_caller]
    fn check(files: &[&'static [u8]], expected: Option<&str>) {
        let sources = files.iter().map(|bytes| given("a\x1b", bytes));
        let error = Recordings::from_readers(sources, None).err().map(|it| it.to_string());
        assert_eq!(error.as_deref(), expected);
    }
    let none = Some("a\\u001b: no recording: no line is a message of Binance or Bitget");
    check(&[b"\nShopping list\n\nmilk\n"], none);
    check(&[b"milk"], none);
    check(&[b"\n\n"], none);
    // Those of other venues.
    check(&[b"1430438404518 order_created {\"price\": \"236.47\", \"id\": 65595247}\n"], none);
    check(
        &[b"1723161256071000000 {\"channel\":\"book\",\"data\":[{\"symbol\":\"BTC/USD\"}]}\n"],
        none,
    );
    check(&[b"\xff\xfe1\0"], none);
    check(&[b""], Some("a\\u001b: is empty"));
    // A newly created file.
    check(&[b"1 #lost 5\n", b""], None);
}

#[test]
fn a_byte_order_mark_costs_no_line() {
    let (lines, recordings) = all(&["\u{feff}1700000001 {\"result\":null}\r\n1700000002 {}\r\n"]);
    assert_eq!(
        lines,
        [
            "1700000001000000000 binance spot: {\"result\":null}",
            "1700000002000000000 binance spot: {}"
        ]
    );
    assert!(recordings.warnings().is_empty());
}

#[test]
fn receive_times_are_read_to_the_nanosecond() {
    #[track_caller]
    fn check(text: &str, expected: Option<u64>) {
        assert_eq!(stamp_ns(text.as_bytes(), SECOND_NS), expected, "{text}");
    }
    check("1617647603.4249449", Some(1_617_647_603_424_944_900));
    check("1.0000000019", Some(1_000_000_001));
    check("1617647603424.9449", Some(1_617_647_603_424_944_900));
    check("1617647603424944.9", Some(1_617_647_603_424_944_900));
    check("1617647603424944900", Some(1_617_647_603_424_944_900));
    for text in ["", ".5", "1.-5", "-1.0", "99999999999999999999.0"] {
        check(text, None);
    }
}

#[test]
fn a_recorded_description_is_no_event() {
    let (events, recordings) =
        all(&["5 #answer 0 200 - http://venue/api/v3/exchangeInfo {\"a\": 1}\n"]);
    assert_eq!((events, recordings.warnings()), (vec![], vec![]));
    assert_eq!(Vec::from_iter(recordings.descriptions()), [b"{\"a\": 1}"]);
}
