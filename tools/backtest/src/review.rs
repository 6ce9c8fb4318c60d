//! Reads a recording again after a run, to find what the result owes to generated prices and to impossible data.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use cli_support::progress::Progress;
use cli_support::text::count;
use feed::update::{Change, Listing, MarketUpdate};
use pnl::text::{exact, rounded, signed, time};
use pnl::{FillRow, LEFTOVER_PARTS, mul_div};
use protocol::{Amount, InstrumentDefinition, InstrumentId, MILLISECOND_NS, SCALE, Side, Stamp};
use recordings::{Anomalies, Jump, Recording, Sessions};

use crate::{Outcome, Revaluation};

/// The most warnings of each importance. One more line counts the rest.
const WARNINGS_MAX: usize = 5;

/// The market of a run.
pub struct Played<'a> {
    pub recording: &'a Recording,
    pub listings: &'a [Listing],
    /// One for each listing, with the quantity of its base asset that the bot had at the start.
    pub instruments: Vec<(&'a InstrumentDefinition, Amount)>,
    pub has_gaps: bool,
}

#[derive(Default)]
pub struct Review {
    /// As in [`Outcome`].
    pub revaluations: Option<BTreeMap<InstrumentId, Revaluation>>,
    pub leading_warnings: Vec<String>,
    pub warnings: Vec<String>,
    pub closed_times: Vec<Range<Stamp>>,
}

/// What the bot did in one symbol, and what is wrong with its data.
struct Symbol<'a> {
    definition: &'a InstrumentDefinition,
    deposited: Amount,
    fills: Vec<&'a FillRow>,
    /// The number of fills that have been revalued.
    revalued: usize,
    anomalies: Anomalies,
    /// `None` unless it is a stock.
    sessions: Option<&'a Sessions>,
    /// The recorded time of its first price in the run.
    first_price: Option<Stamp>,
}

/// Damage ends the reading where it has ended the run.
pub fn review(played: &Played<'_>, outcome: &Outcome) -> Review {
    let mut review = Review { closed_times: closed_times(played, outcome), ..Review::default() };
    let is_needed = played.has_gaps || played.listings.iter().any(|listing| listing.candle_ns > 0);
    let Some(updates) = is_needed.then(|| played.recording.recorded_updates().ok()).flatten()
    else {
        return review;
    };
    let mut fills = BTreeMap::<&str, Vec<&FillRow>>::new();
    for fill in &outcome.history.fills {
        fills.entry(outcome.symbol(fill.instrument)).or_default().push(fill);
    }
    let mut symbols = Vec::from_iter(played.instruments.iter().enumerate().map(
        |(listing, &(definition, deposited))| Symbol {
            definition,
            deposited,
            fills: fills.remove(definition.symbol.as_str()).unwrap_or_default(),
            revalued: 0,
            anomalies: Anomalies::default(),
            sessions: played.recording.sessions(listing),
            first_price: None,
        },
    ));
    let shift_ns = outcome.shift_ms * MILLISECOND_NS.cast_signed();
    let shifted = |time: Stamp| Stamp(time.0.saturating_add_signed(shift_ns));
    let mut progress = Progress::new("checking the data", true);
    let mut updates = updates.flatten().filter(|update| !update.changes.is_empty()).peekable();
    let of_run =
        std::iter::from_fn(|| updates.next_if(|update| shifted(update.time) <= outcome.summary.to));
    for (update, count) in of_run.zip(1..) {
        progress.count(count, "steps");
        let symbol = &mut symbols[update.listing];
        symbol.anomalies.follow(&update, played.listings[update.listing].tick_at(update.time));
        let candle = match update.changes.last() {
            Some(Change::Candle(candle)) => Some(candle),
            _ => None,
        };
        let last_time = candle.map_or(update.time, |candle| candle.until);
        if !update.is_gap() && shifted(last_time) >= outcome.summary.from {
            symbol.first_price.get_or_insert(update.time);
        }
        let Some(candle) = candle else { continue };
        let revaluations = review.revaluations.get_or_insert_default();
        let first_step = played.recording.first_step(update.listing, update.time, candle.until);
        let generated = shifted(first_step)..=shifted(candle.until);
        while let Some(fill) =
            symbol.fills.get(symbol.revalued).filter(|fill| fill.time <= *generated.end())
        {
            revaluations.entry(fill.instrument).or_default().add(fill, &generated, candle);
            symbol.revalued += 1;
        }
    }
    keep_real_ends(&mut symbols, outcome.summary.to, updates);
    symbols.iter().for_each(|symbol| symbol.add_warnings(outcome, &mut review));
    for warnings in [&mut review.leading_warnings, &mut review.warnings] {
        if warnings.len() > WARNINGS_MAX {
            let more = warnings.drain(WARNINGS_MAX..).len();
            warnings.push(format!(
                "There are {more} more such faults in the data: `outcry market info` lists them."
            ));
        }
    }
    review
}

/// The recorded times of the run in which no listing has a session. There are none unless all are stocks.
fn closed_times(played: &Played<'_>, outcome: &Outcome) -> Vec<Range<Stamp>> {
    let from = outcome.recorded(outcome.summary.from);
    let to = outcome.recorded(outcome.summary.to);
    let mut sessions = played.recording.all_sessions(from, to).unwrap_or_default();
    if sessions.is_empty() {
        return Vec::new();
    }
    sessions.sort_by_key(|session| session.start);
    sessions.push(to..to);
    let mut closed = Vec::new();
    let mut open_until = from;
    for session in sessions {
        if session.start > open_until {
            closed.push(open_until..session.start);
        }
        open_until = open_until.max(session.end);
    }
    closed
}

/// The data of a stock has ended only if it has missed a session, and the rest of the recording has no more of it.
fn keep_real_ends(
    symbols: &mut [Symbol<'_>],
    end: Stamp,
    mut later: impl Iterator<Item = MarketUpdate>,
) {
    let mut undecided = BTreeSet::new();
    for (listing, symbol) in symbols.iter_mut().enumerate() {
        let Some(sessions) = symbol.sessions else { continue };
        symbol.anomalies.ended.take_if(|ended| sessions.trading_ns(*ended, end) < MILLISECOND_NS);
        undecided.extend(symbol.anomalies.ended.map(|_| listing));
    }
    while !undecided.is_empty()
        && let Some(update) = later.next()
    {
        if !update.is_gap() && undecided.remove(&update.listing) {
            symbols[update.listing].anomalies.ended = None;
        }
    }
}

impl Symbol<'_> {
    fn add_warnings(&self, outcome: &Outcome, review: &mut Review) {
        let InstrumentDefinition { symbol, base, quote, .. } = self.definition;
        let start = self.start(outcome);
        for &Jump { time: at, from, to } in
            self.anomalies.jumps.iter().filter(|jump| jump.time > start)
        {
            let jump = format!(
                "{symbol} jumps from {} to {} at {}, as after a token swap or a split.",
                exact(Amount(from.0.into())),
                exact(Amount(to.0.into())),
                time(at)
            );
            let Some(held) = self.held_before(at, outcome) else {
                review
                    .warnings
                    .push(format!("{jump} Indicators and buy-and-hold are wrong across it."));
                continue;
            };
            let effect =
                Amount(mul_div(held.0, i128::from(to.0) - i128::from(from.0), SCALE.into()));
            let position = if self.is_short_sale(held) {
                format!("was short {}", exact(-held))
            } else {
                format!("held {}", exact(held))
            };
            review.leading_warnings.push(format!(
                "{jump} The bot {position} {base} across it, which made {} {quote} that are probably not real. Use \
                 adjusted prices, or leave that time out with --from or --to.",
                signed(rounded(effect, 2))
            ));
        }
        let in_idle_hours = self.anomalies.without_volume(self.sessions).flat_map(|span| {
            let before =
                |end: Stamp| self.fills.partition_point(|fill| outcome.recorded(fill.time) < end);
            &self.fills[before(*span.start())..before(Stamp(span.end().0 + 1))]
        });
        let in_idle_hours = Vec::from_iter(in_idle_hours);
        if let Some(first) = in_idle_hours.first() {
            review.leading_warnings.push(format!(
                "{symbol} had {} in hours without any volume, first at {}. The real market may have been closed, or empty.",
                count(in_idle_hours.len(), "fill"),
                time(outcome.recorded(first.time))
            ));
        }
        let Some((ended, held)) = self.anomalies.ended.zip(self.held_before(Stamp::NEVER, outcome))
        else {
            return;
        };
        if self.is_short_sale(held) {
            review.leading_warnings.push(format!(
                "The data of {symbol} ends at {}, and the bot is still short {} {base}. That counts at its last price, \
                 although the shares may have cost more to buy back.",
                time(ended),
                exact(-held)
            ));
        } else {
            review.leading_warnings.push(format!(
                "The data of {symbol} ends at {}, and the bot still holds {} {base}. That counts at its last price, \
                 although a delisted {} may be worth nothing.",
                time(ended),
                exact(held),
                if self.sessions.is_some() { "stock" } else { "coin" }
            ));
        }
    }

    fn is_short_sale(&self, position: Amount) -> bool {
        position < Amount::ZERO && self.definition.is_stock()
    }

    /// The recorded time after which a change of the price changes the result.
    fn start(&self, outcome: &Outcome) -> Stamp {
        let start = outcome.recorded(outcome.summary.from);
        if self.sessions.is_none() {
            return start;
        }
        // The run may begin in the night before the first price.
        self.first_price.map_or(Stamp::NEVER, |first| first.max(start))
    }

    /// The position before a recorded time, unless it is only what a sale has left over.
    fn held_before(&self, time: Stamp, outcome: &Outcome) -> Option<Amount> {
        let mut held = self.deposited;
        let mut is_open = !held.is_zero();
        for fill in self.fills.iter().take_while(|fill| outcome.recorded(fill.time) < time) {
            let quantity = Amount::from(fill.quantity);
            held += if fill.side == Side::Buy { quantity } else { -quantity };
            if fill.commission_asset == self.definition.base.as_str() {
                held -= fill.commission;
            }
            is_open = held.0.abs() > quantity.0 / LEFTOVER_PARTS;
        }
        is_open.then_some(held)
    }
}
