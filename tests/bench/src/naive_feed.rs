//! A feed that parses with `serde_json` and keeps books in a `BTreeMap`, for the benchmark to compare with.

use serde::Deserialize;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// A message of Binance's combined stream, declared for `serde`.
#[derive(Debug, Deserialize)]
pub struct CombinedMessage<'a> {
    pub stream: &'a str,
    #[serde(borrow)]
    pub data: &'a RawValue,
}

#[derive(Debug, Deserialize)]
pub struct Update<'a> {
    #[serde(rename = "E")]
    pub event_ms: u64,
    #[serde(rename = "s")]
    pub symbol: &'a str,
    #[serde(rename = "U")]
    pub first: u64,
    #[serde(rename = "u")]
    pub last: u64,
    #[serde(borrow, rename = "b")]
    pub bids: Vec<[&'a str; 2]>,
    #[serde(borrow, rename = "a")]
    pub asks: Vec<[&'a str; 2]>,
}

#[derive(Debug, Deserialize)]
pub struct BookTicker<'a> {
    pub u: u64,
    #[serde(rename = "s")]
    pub symbol: &'a str,
    #[serde(rename = "b")]
    pub bid: &'a str,
    #[serde(rename = "B")]
    pub bid_quantity: &'a str,
    #[serde(rename = "a")]
    pub ask: &'a str,
    #[serde(rename = "A")]
    pub ask_quantity: &'a str,
}

#[derive(Debug, Deserialize)]
pub struct TradeMessage<'a> {
    #[serde(rename = "s")]
    pub symbol: &'a str,
    #[serde(rename = "p")]
    pub price: &'a str,
    #[serde(rename = "q")]
    pub quantity: &'a str,
}

#[derive(Debug, Deserialize)]
pub struct Snapshot<'a> {
    #[serde(rename = "lastUpdateId")]
    pub last: u64,
    #[serde(borrow)]
    pub bids: Vec<[&'a str; 2]>,
    #[serde(borrow)]
    pub asks: Vec<[&'a str; 2]>,
}

/// Quantities by price, both in units of 10^-8.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NaiveBook {
    pub bids: BTreeMap<u64, u128>,
    pub asks: BTreeMap<u64, u128>,
}

impl NaiveBook {
    /// `None` if a number does not fit.
    pub fn apply(&mut self, bids: &[[&str; 2]], asks: &[[&str; 2]]) -> Option<()> {
        for (side, levels) in [(&mut self.bids, bids), (&mut self.asks, asks)] {
            for [price, quantity] in levels {
                let price = u64::try_from(count(price)?).ok()?;
                match count(quantity)? {
                    0 => drop(side.remove(&price)),
                    quantity => drop(side.insert(price, quantity)),
                }
            }
        }
        Some(())
    }

    /// Returns the total quantities of the best levels.
    pub fn sums(&self, levels: usize) -> (u128, u128) {
        let bids = self.bids.values().rev().take(levels).sum();
        (bids, self.asks.values().take(levels).sum())
    }
}

/// Parses a decimal to units of 10^-8, using only the standard library.
fn count(text: &str) -> Option<u128> {
    let (integer, fraction) = text.split_once('.').unwrap_or((text, ""));
    let missing = 8_u32.checked_sub(u32::try_from(fraction.len()).ok()?)?;
    let fraction: u128 = if fraction.is_empty() { 0 } else { fraction.parse().ok()? };
    let integer = integer.parse::<u128>().ok()?.checked_mul(100_000_000)?;
    integer.checked_add(fraction * 10_u128.pow(missing))
}
