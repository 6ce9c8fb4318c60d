//! Prepares the replay of a recording: the updates from `--from` on, and the history before them.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::progress_line::ProgressLine;
use feed::shell::clock::now_ns;
use feed::update::{Change, Listing, MarketUpdate};
use inspect::point_in_time::utc;
use marketdata::mirror::Speed;
use marketdata::{ContractPast, Past, PastLimits};
use mirror::{RecordedPast, Rounds, Schedule, UpdateStream};
use protocol::date::second_text;
use protocol::{MINUTE_NS, Price, SECOND_NS, Side, Stamp};
use recordings::{MergedUpdates, Recording};

use crate::progress_bar::{self, LOG_INTERVAL};
use crate::schedule::{Extent, Playback, schedule};

/// Progress and stop signals are checked after this many updates.
const UPDATES_PER_CHECK: usize = 4_096;
/// The most updates that are read to find the symbols that begin within the first minute.
const HEAD_MAX: usize = 50_000;

pub struct Replay {
    /// Their prices are those at the start of the replay.
    pub listings: Vec<Listing>,
    /// The mark at which each listing starts as a contract. It is 0 if its data begins later.
    pub first_marks: Vec<Price>,
    pub recording: Arc<Recording>,
    pub pasts: Vec<Past>,
    pub contract_pasts: Vec<ContractPast>,
    pub rounds: Rounds,
    /// The first and the last recorded time that is played.
    pub span: (Stamp, Stamp),
}

impl Replay {
    pub fn prepare(
        recording: Recording,
        playback: &Playback,
        limits: PastLimits,
        signals: &Signals,
    ) -> Result<Replay> {
        let mut listings = recording.listings().to_vec();
        let candles_ns = listings.iter().map(|it| it.candle_ns).collect();
        let extent = Extent { start: recording.start(), end: recording.end(), candles_ns };
        let schedule = schedule(playback, &extent, Stamp(now_ns()))?;
        let (pasts, contract_pasts, updates) = read_past(&recording, &schedule, limits, signals)?;
        let (head, rest) = split_head(&recording, updates, schedule.from).with_context(|| {
            format!("cannot play from {}; `outcry market info` shows the span", utc(schedule.from))
        })?;
        if schedule.from > extent.start {
            set_prices(&mut listings, &pasts, &head, schedule.from);
        }
        let first_marks = first_marks(&listings, &head, schedule.from);
        let late = Vec::from_iter((0..listings.len()).filter(|it| first_marks[*it].is_none()));
        let first_marks = first_marks.into_iter().map(Option::unwrap_or_default).collect();
        let updates = Box::new(head.into_iter().map(Ok).chain(rest));
        let recording = Arc::new(recording);
        let repeated = Arc::clone(&recording);
        let open = move |from| {
            let gaps = late.clone().into_iter().map(move |it| Ok(MarketUpdate::gap(it, from)));
            Ok(Box::new(gaps.chain(repeated.updates(from)?)) as UpdateStream)
        };
        let mut rounds = Rounds::new(updates, open, schedule);
        if playback.now && playback.speed.is_none_or(|speed| speed == Speed::REAL) {
            rounds.keep_system_time(Stamp(now_ns()));
        }
        let first = schedule.repeats_from.unwrap_or(schedule.from);
        Ok(Replay {
            listings,
            first_marks,
            recording,
            pasts,
            contract_pasts,
            rounds,
            span: (first, schedule.last.unwrap_or(first)),
        })
    }
}

/// Returns the first updates, which include the snapshots of all books, and the remaining ones.
fn split_head(
    recording: &Recording,
    mut updates: MergedUpdates,
    from: Stamp,
) -> Result<(Vec<MarketUpdate>, UpdateStream)> {
    let (mut head, books) = (Vec::new(), recording.listings().len());
    while let Some(update) = updates.next() {
        match update {
            Ok(update) => head.push(update),
            Err(damage) if head.is_empty() => return Err(damage),
            Err(damage) => return Ok((head, Box::new([Err(damage)].into_iter()))),
        }
        let is_complete =
            head.len() > HEAD_MAX || head.last().is_some_and(|it| it.time.0 >= from.0 + MINUTE_NS);
        if head.len() > books && is_complete {
            return Ok((head, Box::new(updates)));
        }
    }
    // After the end of a recording there are only the last books, and no updates.
    let goes_on = head.len() > books
        || head.iter().any(|update| update.time > from)
        || recording.end() >= Some(from);
    ensure!(goes_on || from == recording.start(), "the recording has ended by then");
    Ok((head, Box::new(updates)))
}

/// Returns the history of each listing, and the updates after it.
fn read_past(
    recording: &Recording,
    schedule: &Schedule,
    limits: PastLimits,
    signals: &Signals,
) -> Result<(Vec<Past>, Vec<ContractPast>, MergedUpdates)> {
    let (start, from) = (recording.start(), schedule.from);
    let mut past = RecordedPast::new(recording.listings().len(), limits, schedule.shift_ns);
    let (mut progress, mut count) = (ProgressLine::new(LOG_INTERVAL), 0_usize);
    let updates = recording.updates_with_past(from, |update| {
        past.follow(update);
        count += 1;
        if count.is_multiple_of(UPDATES_PER_CHECK) {
            ensure!(!signals.stop.load(Ordering::Acquire), "it was stopped");
            let time = update.time.0;
            let text = || format!("reading the history, {}", second_text(time / SECOND_NS));
            progress_bar::show(&mut progress, time.saturating_sub(start.0), from.0 - start.0, text);
        }
        Ok(())
    });
    let updates =
        updates.with_context(|| format!("cannot read the recording up to {}", utc(from)))?;
    let (pasts, of_contracts) = past.finish(from);
    Ok((pasts, of_contracts, updates))
}

/// A listing's price is that of its last trade before `from`, or else its best bid at that time.
fn set_prices(listings: &mut [Listing], pasts: &[Past], head: &[MarketUpdate], from: Stamp) {
    for update in head.iter().filter(|update| update.time <= from) {
        if let Some((listing, bid)) = listings.get_mut(update.listing).zip(best_bid(update)) {
            listing.price = bid;
        }
    }
    for (listing, past) in listings.iter_mut().zip(pasts) {
        listing.price = past.last_price().unwrap_or(listing.price);
    }
}

/// For each listing that begins within the first minute: its recorded mark at `from`, or else its price.
fn first_marks(listings: &[Listing], head: &[MarketUpdate], from: Stamp) -> Vec<Option<Price>> {
    let mut marks = vec![None; listings.len()];
    for update in head.iter().filter(|it| it.time.0 < from.0 + MINUTE_NS) {
        let recorded = update.changes.iter().find_map(|it| match *it {
            Change::Mark { mark, .. } if update.time <= from => Some(mark),
            _ => None,
        });
        let price = (!update.is_of_contract()).then_some(listings[update.listing].price);
        marks[update.listing] = recorded.or(marks[update.listing]).or(price);
    }
    marks
}

fn best_bid(update: &MarketUpdate) -> Option<Price> {
    let bids =
        update.changes.strip_prefix(&[Change::Snapshot])?.iter().filter_map(|it| match *it {
            Change::Level { side: Side::Buy, price, .. }
            | Change::Add { side: Side::Buy, price, .. } => Some(price),
            _ => None,
        });
    bids.max()
}
