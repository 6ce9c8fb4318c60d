//! The payments of files of funding rates. There are only a few a day, so they are kept in memory.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use feed::update::{Change, MarketUpdate};
use protocol::{DAY_NS, MILLISECOND_NS, MINUTE_NS, Stamp};

use super::coverage::joined;
use crate::time::shown;

/// The maximum number of payments of one symbol: hourly ones of more than a century.
const PAYMENTS_MAX: usize = 1_000_000;
/// The interval of a file that does not state it. Binance has no longer one.
const INTERVAL_DEFAULT_NS: u64 = 8 * 60 * MINUTE_NS;
/// Rows that are closer together than this are not payments, but samples of the expected rate.
const INTERVAL_MIN_NS: u64 = 60 * MINUTE_NS;

/// The rate and the interval of each payment of one symbol, by time.
#[derive(Default)]
pub(super) struct Payments(BTreeMap<u64, (i64, u64)>);

impl Payments {
    pub(super) fn add(&mut self, time: u64, rate: i64, interval_ns: u64) -> Result<()> {
        // Binance's times are up to some milliseconds late.
        let time = (time + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
        let near = time.saturating_sub(INTERVAL_MIN_NS - 1)..time + INTERVAL_MIN_NS;
        if let Some((&other, &(known, _))) = self.0.range(near).next() {
            ensure!(
                other == time,
                "a payment less than an hour from the one at {}: name a file with one row for each payment",
                shown(other)
            );
            ensure!(known == rate, "another row has another rate for {}: remove one", shown(time));
        }
        ensure!(self.0.len() < PAYMENTS_MAX, "more than {PAYMENTS_MAX} payments: split the file");
        self.0
            .insert(time, (rate, if interval_ns == 0 { INTERVAL_DEFAULT_NS } else { interval_ns }));
        Ok(())
    }

    /// Whether two consecutive payments lie on both sides of midnight UTC, at which Binance always pays.
    pub(super) fn skips_midnight(&self) -> bool {
        let mut pairs = self.0.keys().zip(self.0.keys().skip(1));
        pairs.any(|(&time, &next)| {
            next - time <= INTERVAL_DEFAULT_NS && time / DAY_NS != (next - 1) / DAY_NS
        })
    }

    /// A payment shows that there is no other within its interval before and after it.
    pub(super) fn coverage(&self) -> Vec<(Stamp, Stamp)> {
        let around = |(time, (_, interval)): (&u64, &(i64, u64))| {
            let reach = interval.saturating_sub(MILLISECOND_NS);
            (Stamp(time.saturating_sub(reach)), Stamp(time + reach))
        };
        let mut ranges = Vec::from_iter(self.0.iter().map(around));
        // The interval may change, so two rows must not be further apart than the longer one.
        let rows = || self.0.iter().map(|(time, (_, interval))| (*time, *interval));
        for (at, (row, next)) in rows().zip(rows().skip(1)).enumerate() {
            if next.0 - row.0 > row.1.max(next.1) {
                ranges[at + 1].0 = ranges[at + 1].0.max(Stamp(ranges[at].1.0 + 2 * MILLISECOND_NS));
            }
        }
        joined(ranges)
    }

    /// A rate is announced only at its own funding time, so that a bot cannot know it earlier. The update then
    /// names the next time.
    pub(super) fn updates(&self, listing: usize) -> Vec<MarketUpdate> {
        let update =
            |time, changes| MarketUpdate { listing, time: Stamp(time), update_id: 0, changes };
        let announce = |rate, time| Change::FundingRate { rate, time: Stamp(time) };
        let first = self.0.keys().next().map(|time| update(0, vec![announce(None, *time)]));
        let payments = self.0.iter().map(|(&time, &(rate, interval))| {
            let next = self.0.range(time + 1..).next().map_or(time + interval, |it| *it.0);
            update(time, vec![announce(Some(rate), time), announce(Some(rate), next)])
        });
        first.into_iter().chain(payments).collect()
    }
}
