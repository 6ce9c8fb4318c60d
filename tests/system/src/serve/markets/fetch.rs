//! Tests of `market fetch`, against a local server with the layout of Binance's public data.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Cursor, Write};
use std::path::Path;
use std::sync::{Arc, Mutex};

use clap::Parser;
use outcry::cli::{Cli, Command};
use ring::digest::{SHA256, digest};
use zip::write::{SimpleFileOptions, ZipWriter};

use super::mock::{Mock, response};
use crate::serve::child::output;

/// 2024-01-31, in milliseconds.
const LAST_OF_JANUARY: u64 = 1_706_659_200_000;
const HOUR: u64 = 3_600_000;
const ONE_DAY: &str = "BTCUSDT --interval 1h --from 2024-01-31 --to 2024-01-31";

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    None,
    /// Each response ends after 100 bytes of the file.
    Cuts,
    IgnoresRanges,
    Corrupts,
    CorruptsMonths,
}

/// A zip file with hourly candles of some days, counted from January 31.
fn candles(days: std::ops::Range<u64>) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored);
    zip.start_file("BTCUSDT-1h.csv", options).unwrap();
    for open in (days.start * 24..days.end * 24).map(|hour| LAST_OF_JANUARY + hour * HOUR) {
        writeln!(zip, "{open},100.5,102,99,101,7.5,{},755,9,3,302,0", open + HOUR - 1).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// Has January 31, the month of February, and of March only the days 1 and 4.
fn public_data() -> (Mock, Arc<Mutex<Fault>>) {
    let klines =
        |length, date| format!("/data/spot/{length}/klines/BTCUSDT/1h/BTCUSDT-1h-{date}.zip");
    let futures = "/data/futures/um/daily/aggTrades/BTCUSDT/BTCUSDT-aggTrades-2024-01-31.zip";
    let files = BTreeMap::from([
        (klines("daily", "2024-01-31"), candles(0..1)),
        (klines("monthly", "2024-02"), candles(1..30)),
        (klines("daily", "2024-03-01"), candles(30..31)),
        (klines("daily", "2024-03-04"), candles(33..34)),
        (futures.to_owned(), b"trades".to_vec()),
        ("/data/spot/monthly/klines/BTCUSDT/1mo/BTCUSDT-1mo-2024-01.zip".to_owned(), vec![1]),
    ]);
    let fault = Arc::new(Mutex::new(Fault::None));
    let current = Arc::clone(&fault);
    let mock = Mock::start(move |target, offset| {
        let Some(file) = files.get(target.trim_end_matches(".CHECKSUM")) else {
            return response(404, "", b"<Error/>");
        };
        if target.ends_with(".CHECKSUM") {
            let checksum = protocol::hex::encode(digest(&SHA256, file).as_ref());
            return response(200, "", format!("{checksum}  name.zip\n").as_bytes());
        }
        let Some(rest) = file.get(offset..).filter(|rest| !rest.is_empty()) else {
            return response(416, "", b"");
        };
        let range = format!("content-range: bytes {offset}-{}/{}\r\n", file.len() - 1, file.len());
        let whole = response(206, &range, rest);
        match *current.lock().unwrap() {
            Fault::CorruptsMonths if target.contains("monthly") => response(200, "", &file[1..]),
            Fault::None | Fault::CorruptsMonths => whole,
            Fault::Cuts => whole[..whole.len() - rest.len() + 100].to_vec(),
            Fault::IgnoresRanges => response(200, "", file),
            Fault::Corrupts => response(200, "", &file[1..]),
        }
    });
    (mock, fault)
}

fn market(arguments: &[&str]) -> Result<String, String> {
    let parsed = Cli::try_parse_from([&["outcry", "market"], arguments].concat());
    let Command::Market(command) = parsed.map_err(|it| it.to_string())?.command else { panic!() };
    output(|out| outcry::markets::market(command, out))
}

fn fetch(mock: &Mock, folder: &Path, arguments: &str) -> Result<String, String> {
    let fixed = ["fetch", "--base-url", &mock.url, "--out", folder.to_str().unwrap()];
    market(&fixed.into_iter().chain(arguments.split(' ')).collect::<Vec<_>>())
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<_> =
        entries.map(|it| it.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// The offsets at which files were requested.
fn downloads(mock: &Mock) -> Vec<usize> {
    mock.take_requests().into_iter().filter(|it| it.0.ends_with(".zip")).map(|it| it.1).collect()
}

#[test]
fn months_and_days_are_downloaded_once_into_a_folder_that_plays() {
    let ((mock, _), folder) = (public_data(), tempfile::tempdir().unwrap());
    let range = "btc/usdt --interval 1h --from 2024-01-30 --to 2024-03";
    fetch(&mock, folder.path(), range).unwrap();
    let dates = ["2024-01-31", "2024-02", "2024-03-01", "2024-03-04"];
    assert_eq!(names(folder.path()), dates.map(|date| format!("BTCUSDT-1h-{date}.zip")));
    assert_eq!(downloads(&mock), [0; 4]);
    let info = market(&["info", folder.path().to_str().unwrap()]).unwrap();
    assert!(info.contains("2024-01-31T00:00:00Z") && info.contains("2024-03-04T23"), "{info}");

    fs::write(folder.path().join("BTCUSDT-1h-2024-02.zip"), "damaged").unwrap();
    let report = fetch(&mock, folder.path(), range).unwrap();
    assert_eq!((report.matches("already there").count(), downloads(&mock)), (3, vec![0]));
    assert_eq!(fs::read(folder.path().join("BTCUSDT-1h-2024-02.zip")).unwrap(), candles(1..30));
}

#[test]
fn other_kinds_of_data_have_their_own_addresses() {
    let ((mock, _), folder) = (public_data(), tempfile::tempdir().unwrap());
    for kind in ["--kind aggTrades --usdm", "--interval 1M"] {
        let arguments = format!("BTCUSDT --from 2024-01-31 --to 2024-01-31 {kind}");
        fetch(&mock, folder.path(), &arguments).unwrap();
    }
    let expected = ["BTCUSDT-1mo-2024-01.zip", "BTCUSDT-aggTrades-2024-01-31.zip"];
    assert_eq!(names(folder.path()), expected);
}

#[test]
fn a_broken_download_continues_where_it_ended() {
    for then in [Fault::None, Fault::IgnoresRanges] {
        let ((mock, fault), folder) = (public_data(), tempfile::tempdir().unwrap());
        *fault.lock().unwrap() = Fault::Cuts;
        let error = fetch(&mock, folder.path(), ONE_DAY).unwrap_err();
        assert!(error.contains("run the same command again"), "{error}");
        assert_eq!(names(folder.path()), [".BTCUSDT-1h-2024-01-31.zip.part"]);
        *fault.lock().unwrap() = then;
        fetch(&mock, folder.path(), ONE_DAY).unwrap();
        assert_eq!(downloads(&mock), [0, 100, 200, 300]);
        assert_eq!(names(folder.path()), ["BTCUSDT-1h-2024-01-31.zip"]);
    }
}

#[test]
fn a_file_with_a_wrong_checksum_is_not_kept() {
    let ((mock, fault), folder) = (public_data(), tempfile::tempdir().unwrap());
    *fault.lock().unwrap() = Fault::Corrupts;
    let error = fetch(&mock, folder.path(), ONE_DAY).unwrap_err();
    assert!(error.contains("does not match its checksum"), "{error}");
    assert!(names(folder.path()).is_empty());

    *fault.lock().unwrap() = Fault::None;
    fs::write(folder.path().join(".BTCUSDT-1h-2024-01-31.zip.part"), [0; 9_000]).unwrap();
    fetch(&mock, folder.path(), ONE_DAY).unwrap();
    assert_eq!(fs::read(folder.path().join("BTCUSDT-1h-2024-01-31.zip")).unwrap(), candles(0..1));
}

#[test]
fn a_month_with_a_wrong_checksum_does_not_end_the_download() {
    let ((mock, fault), folder) = (public_data(), tempfile::tempdir().unwrap());
    *fault.lock().unwrap() = Fault::CorruptsMonths;
    let error = fetch(&mock, folder.path(), "BTCUSDT --interval 1h --from 2024-02 --to 2024-03-01")
        .unwrap_err();
    assert!(error.contains("2024-02.zip: the file does not match"), "{error}");
    assert!(folder.path().join("BTCUSDT-1h-2024-03-01.zip").exists());
}

#[test]
fn bad_requests_name_their_cause() {
    let ((mock, _), folder) = (public_data(), tempfile::tempdir().unwrap());
    for (arguments, expected) in [
        ("BTCUSTD --from 2024-01-31 --to 2024-02-01", "no files of BTCUSTD-1m for 2024-01-31 to"),
        ("../x --from 2024-01-31", "expected a symbol"),
        ("BTCUSDT --from 2024-02-30", "expected a day"),
        ("BTCUSDT --from 20240201", "begins in 2017"),
        ("BTCUSDT --from 2199-01-01", "only days that have ended"),
        ("BTCUSDT --from 2024-02 --to 2024-01", "is before --from"),
        ("BTCUSDT --from 2024-02 --interval 2m", "expected one of 1s, 1m"),
        ("BTCUSDT --from 2024-02 --interval 1h --kind trades", "only klines have an interval"),
    ] {
        let error = fetch(&mock, &folder.path().join("out"), arguments).unwrap_err();
        assert!(error.contains(expected), "{arguments}: {error}");
    }
    let blocked = Mock::start(|_, _| response(451, "", b""));
    assert!(fetch(&blocked, folder.path(), ONE_DAY).unwrap_err().contains("HTTP 451"));
    assert!(names(folder.path()).is_empty());
}
