//! The result of a backtest, and its text for a terminal.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use bot_runner::run_files::kept_text;
use cli_support::text::{count, one_line};
use pnl::text::{Figures, percent, rounded, signed, time};
use pnl::{History, Performance, Period, Periods, Ratio, SHARPE_DAYS_MIN, Summary};
use protocol::futures::LiquidationBegan;
use protocol::text::grouped;
use protocol::{Amount, InstrumentId, MILLISECOND_NS, Stamp};

use crate::expiries::Expiries;
use crate::revaluation::Revaluation;

/// The exit code of a run that is not whole, and of one that a signal has stopped.
const INCOMPLETE: u8 = 1;
const INTERRUPTED: u8 = 130;
/// The most symbols that a title names.
const TITLE_SYMBOLS_MAX: usize = 4;
/// A longer line is cut short in a terminal.
const LINE_LENGTH_MAX: usize = 1_000;

protocol::text_enum! {
    /// Who moves the clock, and how fast.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Mode {
        Lockstep = "lockstep",
        /// Both clocks stand while the bot works, and jump when it waits.
        SkipIdle = "skip-idle",
        /// The exchange's clock and the bot's own run at the same, changed speed.
        Accelerated = "accelerated",
        RealTime = "real-time",
    }
}

/// A reason why the figures are not those of a whole, valid run.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    #[error("The run was interrupted.")]
    Interrupted,
    /// The bot has lacked a server of this machine. The text names it, and the next step.
    #[error("{0}.")]
    Blocked(String),
    /// The bot has changed the user's files. The text names them, and the next step.
    #[error("{0}.")]
    ChangedFiles(String),
    /// With its exit status.
    #[error("The bot failed ({0}): see its output.")]
    BotFailed(String),
    /// It follows another problem, which it may have caused. The text has the bot's error, and the next step.
    #[error("The bot {0}.")]
    ReadOnly(String),
    #[error("The bot exited before the end of the recording.")]
    BotExited,
    #[error("The bot sent no request within {}: see its output, or raise --patience. {REACHING}", span_text(*.0))]
    NoRequest(Duration),
    #[error("The bot did not move the clock for {}: if it is just slow, raise --patience.", span_text(*.0))]
    ClockNotMoved(Duration),
    /// The whole recording was played without a request.
    #[error("The bot sent no request: see its output. {REACHING}")]
    NeverConnected,
    /// With the reason why its idle time cannot be skipped.
    #[error(
        "This bot cannot run on simulated time: {0}. Use --speed 1 for real time, or move the clock with --lockstep."
    )]
    Uncontrolled(String),
    #[error("The recording is damaged, and ends early: {0}")]
    Damaged(String),
    #[error(
        "The figures do not add up, so do not use them. {0} This is a bug in outcry: please report it."
    )]
    WrongSum(String),
    /// The most by which the exchange was behind its schedule, in market time.
    #[error(
        "This machine did not keep up: the market was up to {} behind the bot's clock. Choose a lower --speed.",
        span_text(*.0)
    )]
    TooSlow(Duration),
}

impl Problem {
    pub const fn exit_code(&self) -> u8 {
        if matches!(self, Problem::Interrupted) { INTERRUPTED } else { INCOMPLETE }
    }

    pub(crate) const fn status(&self) -> &'static str {
        match self {
            Problem::Interrupted => "interrupted",
            Problem::Blocked(_) => "bot-blocked",
            Problem::ChangedFiles(_) => "shared-files",
            Problem::BotFailed(_) | Problem::ReadOnly(_) => "bot-failed",
            Problem::BotExited => "bot-exited",
            Problem::NoRequest(_) | Problem::ClockNotMoved(_) | Problem::NeverConnected => {
                "bot-stalled"
            }
            Problem::Uncontrolled(_) => "bot-uncontrolled",
            Problem::Damaged(_) => "damaged",
            Problem::WrongSum(_) => "wrong-sum",
            Problem::TooSlow(_) => "too-slow",
        }
    }
}

const REACHING: &str = "With --no-isolate, it must connect to $BASE_HTTP.";

protocol::text_enum! {
    /// What a recording has of a market.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    pub enum DataKind {
        Candles = "candles",
        Trades = "trades",
        Quotes = "quotes",
        Levels = "levels",
        Orders = "orders",
    }
}

impl DataKind {
    /// What a result on this kind of data cannot know.
    pub(crate) const fn limits(self) -> &'static [&'static str] {
        match self {
            DataKind::Candles => &[
                "Candles do not say whether the high or the low came first. The path inside each candle is \
                 generated from the seed, so a stop loss and a target in the same candle may be hit in the \
                 wrong order. Try another --seed, or shorter candles.",
                "Candles have no order book. Spread, depth and slippage are settings, not facts, and a real \
                 book is thinnest when prices move fastest.",
                "Candles have no queue. A limit order is filled only when the price passes through it.",
            ],
            DataKind::Trades => &[
                "Trades have no order book. Spread, depth and slippage are settings, not facts.",
                "Trades have no queue. A limit order is filled only when the price passes through it.",
            ],
            DataKind::Quotes => &[
                "Quotes show only the best bid and ask. The levels behind them are generated, so the price of \
                 a larger order is an estimate.",
                "Quotes do not show which orders were ahead of the bot's. Its place in the queue is an estimate.",
            ],
            DataKind::Levels => &[
                "Price levels do not show whether canceled quantity was ahead of the bot's order or behind it. \
                 Its place in the queue is an estimate.",
                "Hidden orders, and changes between two updates of the book, are not in the recording.",
            ],
            DataKind::Orders => &[
                "Single orders give the bot's place in the queue, but hidden orders and the hidden parts of \
                 icebergs are not in the recording.",
            ],
        }
    }
}

/// Everything that the reports show.
#[derive(Debug, Clone)]
pub struct Outcome {
    /// The bot's command line, and the recordings as they were named.
    pub command: String,
    pub recordings: Vec<String>,
    pub symbols: Vec<String>,
    pub kinds: Vec<DataKind>,
    pub mode: Mode,
    pub mode_reason: String,
    /// The end of the recording by the exchange's clock, if it is known.
    pub end: Option<Stamp>,
    /// The exchange's time minus the recorded time.
    pub shift_ms: i64,
    /// The most important first.
    pub problems: Vec<Problem>,
    /// Impossible data that the bot has traded on. They put the whole result in doubt, and come before it.
    pub leading_warnings: Vec<String>,
    pub warnings: Vec<String>,
    /// How the data was read, such as that its prices are adjusted.
    pub notes: Vec<String>,
    /// The hosts and ports that the bot could not reach. The warnings name them too.
    pub unreachable: Vec<String>,
    /// The folder that keeps what the bot has written.
    pub run_files: Option<PathBuf>,
    /// Names as in the JSON, and values.
    pub settings: Vec<(&'static str, String)>,
    /// Of the whole account.
    pub summary: Summary,
    pub history: History,
    /// These are as in [`pnl::WholeAccount`].
    pub main: Option<Performance>,
    pub parts: Vec<Summary>,
    pub periods: Periods,
    pub time_in_market: Option<Ratio>,
    /// For each symbol with fills. `None` unless candles were played.
    pub revaluations: Option<BTreeMap<InstrumentId, Revaluation>>,
    pub liquidations: Vec<(Stamp, LiquidationBegan)>,
    pub expiries: Expiries,
    /// The recorded times in which all its markets were closed.
    pub closed_times: Vec<Range<Stamp>>,
}

impl Outcome {
    pub fn exit_code(&self) -> u8 {
        self.problems.first().map_or(0, Problem::exit_code)
    }

    /// Converts a time of the exchange to the time in the recording.
    pub(crate) fn recorded(&self, time: Stamp) -> Stamp {
        Stamp(time.0.saturating_add_signed(self.shift_ms.saturating_mul(-(MILLISECOND_NS as i64))))
    }

    /// The dates that were played, and their share of the recording if that is not all of it.
    pub(crate) fn played(&self) -> String {
        let Summary { from, to, .. } = self.summary;
        let share = self.end.filter(|end| *end > to).and_then(|end| {
            (u128::from(to.0 - from.0) * 100).checked_div(end.0.saturating_sub(from.0).into())
        });
        let share = share.map(|it| format!(", {it} % of the recording")).unwrap_or_default();
        format!("{} to {} UTC{share}", time(self.recorded(from)), time(self.recorded(to)))
    }

    /// The name of a symbol that was traded, or that buy-and-hold holds.
    pub fn symbol(&self, id: InstrumentId) -> &str {
        let traded = self.summary.symbols.iter().map(|it| (it.instrument, &it.symbol));
        let held = self.summary.benchmark.iter().map(|it| (it.0, &it.1));
        traded.chain(held).find(|it| it.0 == id).map_or("", |it| it.1)
    }

    /// The symbols of the recording, those with fills first.
    pub(crate) fn title(&self) -> String {
        let mut names = Vec::from_iter(self.symbols.iter().map(String::as_str));
        names.sort_by_cached_key(|name| self.summary.symbols.iter().all(|it| it.symbol != *name));
        match names.split_at_checked(TITLE_SYMBOLS_MAX) {
            Some((first, more @ [_, ..])) => {
                format!("{} and {} more", first.join(", "), more.len())
            }
            _ => names.join(", "),
        }
    }

    /// The figures of the summary, and those that only a backtest has.
    pub(crate) fn figures(&self) -> Figures {
        let Outcome { summary, history, .. } = self;
        let [mut result, money, mut trading] = summary.figures();
        let number =
            |ratio: Option<Ratio>| ratio.map_or("–".to_owned(), |it| rounded(Amount(it.0), 2));
        if let Some(it) = self.revaluation(summary).filter(|revaluation| revaluation.fills > 0) {
            let (revalued, all) = (grouped(it.fills), grouped(summary.fills));
            let remark =
                format!("{}, {revalued} of {all} fills at the next recorded price", summary.quote);
            result.push(("Revalued profit", signed(summary.money(it.profit(summary))), remark));
        }
        let sharpe_ratio = history.sharpe_ratio();
        let lacks = sharpe_ratio
            .is_none()
            .then(|| format!("needs {SHARPE_DAYS_MIN} days with changing values"));
        result.push(("Sharpe ratio", number(sharpe_ratio), lacks.unwrap_or_default()));
        trading.insert(2, ("Profit factor", number(history.profit_factor()), String::new()));
        trading.insert(3, ("Time in the market", percent(self.time_in_market), String::new()));
        if let Some((median, longest)) = history.trade_durations() {
            trading.insert(
                4,
                (
                    "Trade duration",
                    span_text(median),
                    format!("median; at most {}", span_text(longest)),
                ),
            );
        }
        if self.expiries.count() > 0 {
            let reasons = self.expiries.by_reason().into_iter();
            let reasons = reasons.map(|(reason, orders)| format!("{} × {reason}", grouped(orders)));
            let figure = (
                "Expired orders",
                grouped(self.expiries.count()),
                Vec::from_iter(reasons).join("; "),
            );
            // The rejected orders stay last.
            trading.insert(trading.len() - 1, figure);
        }
        let split = self.periods.split.map(time).unwrap_or_default();
        let labels = [("Profit before", "until"), ("Profit after", "from")];
        for ((label, word), (period, trades)) in
            labels.into_iter().zip(self.halves().into_iter().flatten())
        {
            let change = signed(percent(period.total_return));
            let remark =
                format!("{}, {change}, {}, {word} {split}", summary.quote, count(trades, "trade"));
            result.push((label, signed(summary.money(period.profit)), remark));
        }
        [result, money, trading]
    }

    /// The periods before and after `--test-from`, each with its number of trades.
    pub(crate) fn halves(&self) -> Option<[(Period, usize); 2]> {
        let [before, after] = self.periods.halves()?;
        let trips = &self.history.round_trips;
        let earlier = trips.iter().filter(|trip| self.recorded(trip.time) <= before.until).count();
        Some([(before, earlier), (after, trips.len() - earlier)])
    }

    /// The recorded time of `--test-from`, if it divides the run.
    pub(crate) fn test_date(&self) -> Option<Stamp> {
        self.periods.halves().and(self.periods.split)
    }

    /// That of the fills which a summary covers.
    pub(crate) fn revaluation(&self, summary: &Summary) -> Option<Revaluation> {
        let is_covered =
            |id: &InstrumentId| summary.symbols.iter().any(|symbol| symbol.instrument == *id);
        let covered = self.revaluations.as_ref()?.iter().filter(|(id, _)| is_covered(id));
        Some(covered.fold(Revaluation::default(), |sum, (_, more)| sum.plus(*more)))
    }

    fn first_warnings(&self) -> impl Iterator<Item = String> {
        let of_paths = self
            .revaluation(&self.summary)
            .and_then(|revaluation| revaluation.warning(&self.summary));
        let leading = self.leading_warnings.iter().cloned().chain(self.margin_warnings());
        leading.chain(self.summary.size_warnings()).chain(of_paths)
    }

    /// What the exchange has done to the bot's orders and short positions.
    fn margin_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let Some(short_sales) = &self.summary.short_sales else { return warnings };
        if short_sales.margin_calls > 0 {
            warnings.push(format!(
                "The bot had {}: at the end of a day its equity was below the maintenance margin, so its orders for \
                 new positions expired, and the exchange could close positions. Take smaller positions, or raise --funds.",
                count(short_sales.margin_calls as usize, "margin call")
            ));
        }
        if short_sales.buy_ins > 0 {
            let first = self.history.fills.iter().find(|fill| fill.buy_in.is_some());
            let since = first.map(|fill| {
                let symbol = self.symbol(fill.instrument);
                format!(", first in {symbol} at {}", time(self.recorded(fill.time)))
            });
            warnings.push(format!(
                "The exchange placed {}{}. Each is a market order that buys back borrowed shares, as far as the book has \
                 them. The result includes their trades.",
                count(short_sales.buy_ins as usize, "buy-in"),
                since.unwrap_or_default()
            ));
        }
        warnings
    }

    pub(crate) fn all_warnings(&self) -> impl Iterator<Item = String> {
        self.first_warnings().chain(self.warnings.iter().cloned())
    }

    /// What any result of this run cannot know.
    pub(crate) fn limits(&self) -> Vec<&'static str> {
        let mut limits = Vec::from_iter(self.kinds.iter().flat_map(|it| it.limits()).copied());
        limits.push(
            "The recorded market never saw the bot's orders. Nobody reacts to them, and they do not move later \
             prices, so large orders look cheaper than they would be.",
        );
        limits.extend(self.summary.futures.map(|_| {
            "Leverage brackets are settings, and the venue's may have been stricter. There is no \
             auto-deleveraging, so a profitable position is never closed against the bot's will."
        }));
        limits.push(match self.mode {
            Mode::Lockstep => {
                "In lockstep the market waits while the bot thinks. Orders are delayed only by --latency."
            }
            Mode::SkipIdle => {
                "The market waited while the bot worked. Orders are delayed only by --latency."
            }
            Mode::Accelerated | Mode::RealTime => {
                "The bot and the market ran side by side, so another run may give another result."
            }
        });
        limits
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = |text: &str| one_line(text, LINE_LENGTH_MAX);
        let title = if self.problems.is_empty() { "Backtest" } else { "INCOMPLETE backtest" };
        writeln!(f, "\n{title}: {}", self.played())?;
        self.first_warnings().try_for_each(|warning| writeln!(f, "Warning: {}", line(&warning)))?;
        writeln!(f, "Mode: {}, because {}", self.mode.as_str(), line(&self.mode_reason))?;
        writeln!(f, "Symbols: {}", line(&self.title()))?;
        if self.summary.fills > 0 {
            writeln!(f, "Prices: {}", line(&self.summary.price_sources()))?;
        }
        self.summary.write(self.figures(), f)?;
        if self.main.is_some() {
            writeln!(f)?;
            for part in &self.parts {
                let [profit, end] = [part.profit, part.end_value].map(|amount| part.money(amount));
                let fills = count(part.fills as usize, "fill");
                let text = format!(
                    "{}: profit {}, end value {end} {}, {fills}",
                    part_name(part),
                    signed(profit),
                    part.quote
                );
                writeln!(f, "  {}", line(&text))?;
            }
        }
        if let Some(folder) = &self.run_files {
            writeln!(f, "\n{}", kept_text(folder))?;
        }
        if !(self.warnings.is_empty() && self.problems.is_empty()) {
            writeln!(f)?;
        }
        self.warnings.iter().try_for_each(|it| writeln!(f, "Warning: {}", line(it)))?;
        self.problems.iter().try_for_each(|it| writeln!(f, "Incomplete: {}", line(&it.to_string())))
    }
}

/// The warning for a line of `bot_runner::problems`.
pub fn problem_warning(line: &str) -> String {
    format!("The bot had a problem: {line}.")
}

pub(crate) fn part_name(part: &Summary) -> &'static str {
    if part.futures.is_some() { "Futures" } else { "Spot" }
}

/// A duration in its largest unit of which it has at least two, rounded down: `90 s`, `3 min`, `30 days`.
pub fn span_text(span: Duration) -> String {
    let units = [(86_400_000, "days"), (3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    let ms = span.as_millis();
    let (size, name) = units.into_iter().find(|it| ms >= 2 * it.0).unwrap_or((1, "ms"));
    format!("{} {name}", ms / size)
}
