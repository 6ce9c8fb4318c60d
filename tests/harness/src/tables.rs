//! Helpers that write, read and compare complete reports.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

use clap::Parser;
use cli_support::Signals;
use history::tables::{ACCOUNTS, BALANCES, LEDGER, TABLES, TRADES, Table};
use history::{Target, Value};
use outcry::arguments::Run;
use outcry::cli::{Cli, Command};

pub fn target(url: &str) -> Target {
    Target::parse(url, Path::new("/nowhere"), None).unwrap()
}

/// The rows of a table by key, as text.
pub fn rows(target: &Target, table: &'static Table) -> Vec<String> {
    let mut rows = Vec::new();
    target.read(table, &mut |row| rows.push(format!("{row:?}"))).unwrap();
    rows
}

fn hashes(target: &Target, table: &'static Table) -> Vec<u64> {
    let mut rows = Vec::new();
    let on_row = &mut |row: &[Value<'_>]| {
        let mut hasher = DefaultHasher::new();
        format!("{row:?}").hash(&mut hasher);
        rows.push(hasher.finish());
    };
    target.read(table, on_row).unwrap();
    rows
}

/// Checks that both have the same rows in all tables.
#[track_caller]
pub fn check_equal(one: &Target, other: &Target) {
    for &table in TABLES {
        let (ones, others) = (hashes(one, table), hashes(other, table));
        if ones == others {
            continue;
        }
        let (ones, others) = (rows(one, table), rows(other, table));
        let differs = ones.iter().zip(&others).position(|(one, other)| one != other);
        let index = differs.unwrap_or(ones.len().min(others.len()));
        panic!(
            "{}, row {index} of {} and {}:\n{:?}\n{:?}",
            table.name,
            ones.len(),
            others.len(),
            ones.get(index),
            others.get(index)
        );
    }
}

fn text<'a>(value: &Value<'a>) -> &'a str {
    match value {
        Value::Text(text) => text,
        other => panic!("no text: {other:?}"),
    }
}

fn amount(value: &Value<'_>) -> i128 {
    match value {
        Value::Amount(amount) => *amount,
        other => panic!("no amount: {other:?}"),
    }
}

/// Checks double-entry bookkeeping: the ledger adds up to every balance, and to zero for each asset. Returns
/// the number of entries.
#[track_caller]
pub fn check_ledger(target: &Target) -> usize {
    let (mut sums, mut balances, mut count) = (BTreeMap::new(), BTreeMap::new(), 0);
    target
        .read(&LEDGER, &mut |row| {
            let (account, asset) = (text(&row[0]).to_owned(), text(&row[1]).to_owned());
            *sums.entry(asset.clone()).or_insert(0) += amount(&row[5]);
            *balances.entry((account, asset)).or_insert(0) += amount(&row[5]);
            count += 1;
        })
        .unwrap();
    assert!(sums.values().all(|sum| *sum == 0), "{sums:?}");
    target
        .read(&BALANCES, &mut |row| {
            let key = (text(&row[0]).to_owned(), text(&row[1]).to_owned());
            let there = amount(&row[2]) + amount(&row[3]);
            assert_eq!(balances.get(&key).copied().unwrap_or(0), there, "{key:?}");
        })
        .unwrap();
    assert!(!rows(target, &ACCOUNTS).is_empty());
    count
}

/// Symbol, id, price and quantity of every trade.
pub fn trades(target: &Target) -> Vec<(String, u64, i64, i64)> {
    let mut trades = Vec::new();
    let integer = |value: &Value<'_>| match value {
        Value::Integer(value) | Value::Number(value) => *value,
        other => panic!("no number: {other:?}"),
    };
    let on_row = &mut |row: &[Value<'_>]| {
        let (symbol, id) = (text(&row[0]).to_owned(), integer(&row[1]).unsigned_abs());
        trades.push((symbol, id, integer(&row[3]), integer(&row[4])));
    };
    target.read(&TRADES, on_row).unwrap();
    trades
}

/// Writes the report of a data folder to this database.
pub fn write_report(data: &Path, url: &str) -> Target {
    let line = ["outcry", "run", "report", "--data", data.to_str().unwrap(), "--database", url];
    let Command::Run(Run::Report(args)) = Cli::parse_from(line).command else { panic!() };
    exchange::report::run(&args, &Signals::default()).unwrap();
    target(url)
}
