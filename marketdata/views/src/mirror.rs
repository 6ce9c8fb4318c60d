//! Fidelity metrics of mirrors, and the state of and requests to the clock of a recorded market
//! (docs/concepts/fills.md).

use protocol::instrument::Symbol;
use protocol::mirror::{ClockAction, WithdrawalReason};
use protocol::{Amount, MILLISECOND_NS, Price, SCALE, SECOND_NS, Stamp, UpdateId};

/// Metrics of how closely a mirror matches its source. Durations are in log time, from its first book on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Fidelity {
    pub symbol: Symbol,
    /// `binance/spot BTCUSDT`.
    pub source: String,
    /// The same as in `--mirror`: `binance:BTCUSDT`.
    pub name: String,
    /// Whether a file's prices are known to be made up.
    pub is_sample: bool,
    /// `levels`, `orders` or `synthetic`.
    pub book: &'static str,
    /// `None` while the mirror follows its source.
    pub withdrawn: Option<WithdrawalReason>,
    pub withdrawals: u64,
    /// The source's id of the newest update in the local book, and the local id after it.
    pub source_update: u64,
    pub local_update: UpdateId,
    pub updates: u64,
    /// The number of updates after which both books were equal.
    pub equal_updates: u64,
    pub watched_ns: u64,
    /// The time for which the books differed, by cause: local orders, withdrawal, lag.
    pub own_ns: u64,
    pub withdrawn_ns: u64,
    pub lag_ns: u64,
    pub best_price: Difference,
    pub spread: Difference,
    pub depth: Difference,
    /// The delay from the receipt of a message until it is in the local book: p50, p90, p99 and maximum.
    pub delay_ns: [u64; 4],
}

impl Fidelity {
    /// As in `--mirror`, such as `binance-usdm`.
    pub fn venue(&self) -> &str {
        self.name.split_once(':').unwrap_or_default().0
    }

    /// Returns the share of the time in which both books were equal, in hundredths of a percent, rounded down.
    pub fn score(&self) -> Option<u128> {
        let equal = self.watched_ns.saturating_sub(self.own_ns + self.withdrawn_ns + self.lag_ns);
        (u128::from(equal) * 10_000).checked_div(self.watched_ns.into())
    }
}

/// One measure of the difference between the local book and the source's, and the time for which it lasted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Difference {
    pub now: Amount,
    pub max: Amount,
    pub lasted_ns: u64,
}

/// The state of the clock of a recorded market.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClockState {
    pub time: Stamp,
    pub is_running: bool,
    pub speed: Speed,
    /// The time of the recording's next update or trade.
    pub next: Option<Stamp>,
    /// Updates and trades that were played.
    pub played: u64,
    /// The number of the current loop, from 1.
    pub round: u64,
    /// The reason why the replay has ended, if it has.
    pub end: Option<String>,
    /// The error that ends the recording early. It is known once the last valid update is played.
    pub damage: Option<String>,
    /// The start of the current loop, and its end if that is known.
    pub from: Stamp,
    pub to: Option<Stamp>,
    /// The clock's time minus the recorded time, in milliseconds.
    pub shift_ms: i64,
    /// The length of the longest candle of the recording; 0 if it has none.
    pub candle_ns: u64,
    /// The name of each recorded book in the feed, and the sequence of its last update.
    pub books: Vec<(String, u64)>,
    /// `None` unless all symbols have sessions.
    pub session: Option<NextSession>,
}

/// The trading hours of the stock that has the next update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NextSession {
    pub utc_offset_minutes: i16,
    /// It accepts orders from this time until that update. `None` if no order can meet the update.
    pub orders_from: Option<Stamp>,
}

/// The replay speed: the ratio of recorded time to real time, in units of 10^-8.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Speed(pub u64);

impl Speed {
    pub const REAL: Speed = Speed(SCALE);
    /// As fast as the exchange can process it.
    pub const MAX: Speed = Speed(0);
}

impl std::str::FromStr for Speed {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Speed, &'static str> {
        match Price::parse(text) {
            _ if text == "max" => Ok(Speed::MAX),
            Ok(Price(it)) if (SCALE / 1_000..=1_000_000 * SCALE).contains(&it) => Ok(Speed(it)),
            _ => Err("a speed is a number from 0.001 to 1000000, or max"),
        }
    }
}

/// The beginning of the year 2200: no clock is set beyond it.
pub const CLOCK_MAX: Stamp = Stamp(7_258_118_400 * SECOND_NS);

/// A request to pause or move the clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockRequest {
    pub action: ClockAction,
    pub speed: Option<Speed>,
    for_ms: Option<u64>,
    until_ms: Option<u64>,
    /// The run stops at the end of the recording, or of its current loop.
    pub runs_to_end: bool,
    /// It stops earlier, after the next update of a recorded book.
    pub stops_at_book: bool,
    /// It stops earlier, as soon as a message is queued for a client.
    pub stops_at_message: bool,
}

impl ClockRequest {
    /// The error explains which arguments conflict.
    pub fn new(
        action: &str,
        speed: Option<&str>,
        (for_ms, until): (Option<u64>, Option<&str>),
    ) -> Result<ClockRequest, &'static str> {
        let stops_at_book = until == Some("book");
        let runs_to_end = stops_at_book || until == Some("end");
        let until_ms = until.filter(|_| !runs_to_end).map(str::parse).transpose();
        let until_ms = until_ms.map_err(|_| "until: milliseconds since 1970, end, or book")?;
        let action = ClockAction::parse(action).ok_or("action: pause, step, run or jump")?;
        let speed = speed.map(str::parse).transpose()?;
        let ends = usize::from(for_ms.is_some()) + usize::from(until.is_some());
        match action {
            _ if speed.is_some() && action != ClockAction::Run => Err("only run takes a speed"),
            ClockAction::Pause | ClockAction::Step if ends > 0 => {
                Err("only run and jump take `for` or `until`")
            }
            _ if ends > 1 => Err("send `for` or `until`, not both"),
            ClockAction::Jump if ends == 0 => Err("a jump needs `for` or `until`"),
            ClockAction::Jump if runs_to_end => Err("only run goes until the end"),
            _ => Ok(ClockRequest {
                action,
                speed,
                for_ms,
                until_ms,
                runs_to_end,
                stops_at_book,
                stops_at_message: false,
            }),
        }
    }

    /// A run to the next message, to this time or to the end of the recording, whichever comes first.
    pub fn until_message(until_ms: Option<u64>) -> ClockRequest {
        let until_ms = until_ms.filter(|it| *it < CLOCK_MAX.0 / MILLISECOND_NS);
        ClockRequest {
            action: ClockAction::Run,
            speed: None,
            for_ms: None,
            until_ms,
            runs_to_end: true,
            stops_at_book: false,
            stops_at_message: true,
        }
    }

    /// Returns the end time, if the request has one. A time in milliseconds includes that entire millisecond.
    pub fn until(&self, now: Stamp) -> Result<Option<Stamp>, String> {
        let ns = |ms: u64| ms.saturating_mul(MILLISECOND_NS);
        let named = self.until_ms.map(|it| ns(it).saturating_add(MILLISECOND_NS - 1));
        match named.or(self.for_ms.map(|it| now.0.saturating_add(ns(it)))).map(Stamp) {
            Some(until) if until < now => {
                Err(format!("time never runs backwards, and it is {}", now.0 / MILLISECOND_NS))
            }
            Some(until) if until > CLOCK_MAX => {
                Err("that is after the year 2200: times and spans count milliseconds".to_owned())
            }
            until => Ok(until),
        }
    }
}

/// Called once: when the clock has completed the request, or with the reason why it cannot.
pub type ClockCallback = Box<dyn FnOnce(Result<ClockState, String>) + Send>;

/// Calls a function that executes commands, and then has the gateway apply their events on the calling thread.
pub type InlineReader = Box<dyn Fn(&mut dyn FnMut()) + Send + Sync>;
