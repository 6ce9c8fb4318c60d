//! The layout of Binance's public data: which files hold the data of a symbol and of a range of days.

use std::fmt;

use feed::url::encoded;
use marketdata::Interval;
use protocol::date::{day_of_month, day_text, month_of_day};

pub const MARK_KLINES: &str = "markPriceKlines";
pub const FUNDING_RATE: &str = "fundingRate";

/// One kind of data of one symbol.
pub struct Dataset {
    pub base_url: String,
    pub symbol: String,
    /// `klines`, `trades`, `aggTrades`, [`MARK_KLINES`] or [`FUNDING_RATE`].
    pub kind: &'static str,
    /// Only klines have one.
    pub interval: Option<Interval>,
    pub is_usdm: bool,
}

/// A range of days, counted from 1970. Both ends are included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Period {
    pub first: u64,
    pub last: u64,
}

impl Dataset {
    /// Splits a range into the periods of files: whole months where possible, and else days.
    pub(super) fn periods(&self, wanted: Period) -> Vec<Period> {
        let (mut periods, mut day) = (Vec::new(), wanted.first);
        while day <= wanted.last {
            let month = Period::month_of(day);
            let is_whole = month.first == day && month.last <= wanted.last;
            let period = if is_whole || !self.has_daily_files() { month } else { Period::day(day) };
            periods.push(period);
            day = period.last + 1;
        }
        periods
    }

    pub(super) fn has_daily_files(&self) -> bool {
        self.kind != FUNDING_RATE
            && self.interval.is_none_or(|interval| interval <= Interval::Days1)
    }

    /// The URL of the file of a day or a month.
    pub(super) fn url(&self, period: Period) -> String {
        let Dataset { base_url, kind, .. } = self;
        let (market, day) =
            (if self.is_usdm { "futures/um" } else { "spot" }, day_text(period.first));
        let (length, date) = match day.rsplit_once('-').filter(|_| period.is_month()) {
            Some((month, _)) => ("monthly", month),
            None => ("daily", day.as_str()),
        };
        let interval = self.interval.map(|_| format!("{}/", self.label())).unwrap_or_default();
        let (symbol, name) = (encoded(&self.symbol), encoded(&self.name()));
        format!("{base_url}/data/{market}/{length}/{kind}/{symbol}/{interval}{name}-{date}.zip")
    }

    /// The beginning of the file names: `BTCUSDT-1m`, `BTCUSDT-trades`.
    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.symbol, self.label())
    }

    /// The default folder. Files of spot and of futures have the same names, so their folders must differ.
    pub fn folder(&self) -> String {
        match self.kind {
            MARK_KLINES => format!("{}-{MARK_KLINES}", self.name()),
            FUNDING_RATE => self.name(),
            _ => self.name() + if self.is_usdm { "-usdm" } else { "" },
        }
    }

    fn label(&self) -> &'static str {
        match self.interval {
            Some(Interval::Months1) => "1mo",
            Some(interval) => interval.as_str(),
            None => self.kind,
        }
    }
}

impl Period {
    pub fn day(day: u64) -> Period {
        Period { first: day, last: day }
    }

    pub fn month_of(day: u64) -> Period {
        let month = month_of_day(day.cast_signed());
        let [first, next] = [month, month + 1].map(|month| day_of_month(month).cast_unsigned());
        Period { first, last: next - 1 }
    }

    pub(super) fn is_month(self) -> bool {
        self == Period::month_of(self.first)
    }

    pub(super) fn days(self) -> impl Iterator<Item = Period> {
        (self.first..=self.last).map(Period::day)
    }
}

impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.first == self.last {
            true => f.write_str(&day_text(self.first)),
            false => write!(f, "{} to {}", day_text(self.first), day_text(self.last)),
        }
    }
}

/// Sorts the periods, and joins those that are adjacent.
pub(super) fn joined(mut periods: Vec<Period>) -> Vec<Period> {
    periods.sort_unstable();
    let mut joined: Vec<Period> = Vec::new();
    for period in periods {
        match joined.last_mut().filter(|last| last.last + 1 == period.first) {
            Some(last) => last.last = period.last,
            None => joined.push(period),
        }
    }
    joined
}
