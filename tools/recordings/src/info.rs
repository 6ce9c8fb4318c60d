//! `outcry market info`: describes recording files and the market data in them.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::PathBuf;

use anyhow::{Result, ensure};
use cli_support::escaped::Escaped;
use cli_support::progress::Progress;
use feed::update::{Change, ContractCoverage, Detail, Listing, MarketUpdate};
use protocol::date::day_text;
use protocol::{MILLISECOND_NS, MINUTE_NS, Stamp};

use crate::anomalies::{Anomalies, Jump};
use crate::contracts::uncovered;
use crate::date::Zone;
use crate::interval::Interval;
use crate::old_conversions::check_dividends;
use crate::part::Findings;
use crate::recording::Recording;
use crate::sessions::Sessions;
use crate::symbol::Options;
use crate::time::{shown, span};

/// The maximum number of gaps of each kind that are listed individually.
const GAPS_SHOWN_MAX: usize = 5;
const DATA_GAPS_SHOWN_MAX: usize = 30;
/// The maximum number of candle lengths that are counted.
const INTERVALS_MAX: usize = 100;
/// A pause counts as a gap if it is longer than a minute and than this many average pauses.
const USUAL_SILENCES: u64 = 3;

/// Opens the same files, with a zone for the times that have none.
pub type Reopen<'a> = &'a dyn Fn(Zone) -> Result<Recording>;

/// Prints the summary of the valid data, and then fails with all errors if there are any. `set_times` gives the
/// recording the times at which it would be played.
pub fn info(
    paths: &[PathBuf],
    options: &Options,
    set_times: &dyn Fn(&mut Recording, Reopen<'_>) -> Result<()>,
    out: &mut dyn Write,
) -> Result<()> {
    let options = &Options { is_futures: true, ..options.clone() };
    let mut findings = Findings::default();
    let in_zone = RefCell::new(Findings::default());
    let reopen = |zone| {
        let options = Options { timezone: Some(zone), ..options.clone() };
        Recording::of_good_files(paths, &options, &mut in_zone.borrow_mut())
    };
    let recording = Recording::of_good_files(paths, options, &mut findings)
        .and_then(|mut recording| set_times(&mut recording, &reopen).map(|()| recording));
    if findings.has_local_times && recording.as_ref().is_ok_and(|own| !own.has_local_times()) {
        findings = in_zone.take();
    }
    findings.files.iter().try_for_each(|line| writeln!(out, "{line}"))?;
    findings.notes.iter().try_for_each(|line| writeln!(out, "note: {line}"))?;
    let mut faults: Vec<String> = findings.rejections.iter().map(|it| format!("{it:#}")).collect();
    let played = match recording {
        Err(_) if !faults.is_empty() => Ok(()),
        Err(_) if findings.symbols.is_empty() && findings.contract_files > 0 => Ok(()),
        recording => recording.and_then(|recording| {
            if let Err(refusal) = check_dividends(&recording, options.are_stocks) {
                writeln!(out, "note: {refusal}")?;
            }
            print(&recording, &findings.snapshots, out)
        }),
    };
    faults.extend(
        played.err().map(|it| format!("{it:#}")).filter(|it| !findings.damage.contains(it)),
    );
    faults.extend(findings.damage);
    ensure!(faults.is_empty(), "{}", faults.join("; "));
    Ok(())
}

/// `snapshots` has the number of books in the tables, whose listings are the first.
fn print(recording: &Recording, snapshots: &[u64], out: &mut dyn Write) -> Result<()> {
    let caveats = recording.caveats();
    caveats.iter().chain(recording.notes()).try_for_each(|line| writeln!(out, "note: {line}"))?;
    let mut tallies = Vec::from_iter((0..recording.listings().len()).map(|listing| Tally {
        sessions: recording.sessions(listing).cloned(),
        ..Tally::default()
    }));
    let mut progress = Progress::new("playing", true);
    let played = recording.recorded_updates()?.zip(1..).try_for_each(|(update, count)| {
        progress.count(count, "steps");
        let update = update?;
        let tally = &mut tallies[update.listing];
        tally.anomalies.follow(&update, recording.listings()[update.listing].tick_at(update.time));
        tally.add(&update);
        Ok(())
    });
    progress.end();
    for (tally, in_tables) in tallies.iter_mut().zip(snapshots) {
        tally.snapshots = tally.snapshots.max(*in_tables);
    }
    let end = recording.end().unwrap_or(Stamp::NEVER);
    for tally in &mut tallies {
        tally.gap_from = tally.gap_from.filter(|from| tally.is_open_between(*from, end.0));
    }
    for (listing, tally) in recording.listings().iter().zip(&tallies) {
        describe(listing, out)?;
        tally.print_sessions(out)?;
        tally.print(out)?;
        print_anomalies(&tally.anomalies, out)?;
        tally.print_contract(&listing.contract, out)?;
    }
    played
}

fn describe(listing: &Listing, out: &mut dyn Write) -> io::Result<()> {
    let Listing { symbol, venue, market, base, quote, lot, multiplier, .. } = listing;
    let tick = listing.tick_at(Stamp(0));
    writeln!(out, "\n{}", Escaped(&format!("{symbol} ({base}/{quote}), {venue} {market}")))?;
    let book = match listing.detail {
        Detail::Levels => "recorded, level by level",
        Detail::Orders => "recorded, order by order",
        Detail::Synthetic | Detail::Trades => "synthetic: generated around the recorded prices",
    };
    writeln!(out, "  book    {book}\n  sizes   tick {tick}, lot {lot}")?;
    for (from, tick) in listing.ticks.iter().skip(1).take(DATA_GAPS_SHOWN_MAX) {
        writeln!(out, "          tick {tick} from {}", shown(from.0))?;
    }
    if *multiplier > 1 {
        writeln!(out, "  units   one unit here is {multiplier} of the venue's")?;
    }
    Ok(())
}

fn print_anomalies(anomalies: &Anomalies, out: &mut dyn Write) -> io::Result<()> {
    for Jump { time, from, to } in anomalies.jumps.iter().take(DATA_GAPS_SHOWN_MAX) {
        writeln!(
            out,
            "  jump    from {from} to {to} at {}: a token swap, a split, or an error?",
            shown(time.0)
        )?;
    }
    let mut idle = anomalies.without_volume(None);
    for times in idle.by_ref().take(GAPS_SHOWN_MAX) {
        writeln!(out, "  volume  none from {}", span(times.start().0, times.end().0))?;
    }
    match idle.count() {
        0 => Ok(()),
        more => writeln!(out, "          and {more} more times of an hour or longer"),
    }
}

#[derive(Clone, Default)]
struct Tally {
    /// `None` unless it is played as a stock.
    sessions: Option<Sessions>,
    anomalies: Anomalies,
    span: Option<(u64, u64)>,
    instants: u64,
    updates: u64,
    changes: u64,
    trades: u64,
    candles: u64,
    /// The number of candles of each length.
    intervals: BTreeMap<Interval, u64>,
    snapshots: u64,
    /// The length and start time of the longest pauses.
    silences: Vec<(Reverse<u64>, u64)>,
    /// The same of the longest gaps, the number of all, and the start of the current one.
    gaps: Vec<(Reverse<u64>, u64)>,
    gap_count: usize,
    gap_from: Option<u64>,
    losses: usize,
    marks: u64,
    /// The number of funding times that have passed, and the next one.
    fundings: (u64, Stamp),
    /// The start, reason and end of the first periods without a book.
    first_losses: Vec<(u64, String, Option<u64>)>,
}

impl Tally {
    fn add(&mut self, update: &MarketUpdate) {
        let time = update.time.0;
        // The update that ends the last closing auction is in no file.
        if update.changes.is_empty() && self.sessions.is_some() {
            return;
        }
        if update.is_of_contract() {
            return update.changes.iter().for_each(|change| self.count(change, time));
        }
        let (first, last) = self.span.unwrap_or((time, time));
        if update.is_gap() {
            self.gap_from = Some(last);
            return;
        }
        self.span = Some((first, time.max(last)));
        self.updates += 1;
        self.instants += u64::from(time > last);
        if !self.is_open_between(last, time) {
            self.gap_from = None;
        } else if let Some(from) = self.gap_from.take() {
            self.gap_count += 1;
            self.gaps.push((Reverse(time - from), from));
            self.gaps.sort_unstable();
            self.gaps.truncate(DATA_GAPS_SHOWN_MAX);
        } else if time.saturating_sub(last) > MINUTE_NS {
            self.silences.push((Reverse(time - last), last));
            self.silences.sort_unstable();
            self.silences.truncate(GAPS_SHOWN_MAX + 1);
        }
        update.changes.iter().for_each(|change| self.count(change, time));
    }

    /// A stock's nights, weekends and holidays are no gaps. `last` is the last millisecond with data.
    fn is_open_between(&self, last: u64, next: u64) -> bool {
        let from = Stamp(last + MILLISECOND_NS);
        self.sessions.as_ref().is_none_or(|stock| {
            from.0 < next && stock.days.sessions(from, Stamp(next)).any(|part| !part.is_empty())
        })
    }

    fn print_sessions(&self, out: &mut dyn Write) -> io::Result<()> {
        let Some((stock, (first, last))) = self.sessions.as_ref().zip(self.span) else {
            return Ok(());
        };
        let calendar = stock.days.calendar_at(Stamp(first));
        let sessions = stock.days.sessions(Stamp(first), Stamp(last + 1));
        let mut dates = Vec::from_iter(sessions.map(|session| calendar.local_date(session.start)));
        dates.dedup();
        let Some((first, last)) = dates.first().zip(dates.last()) else { return Ok(()) };
        let zone = if calendar.zone.is_empty() { "UTC" } else { calendar.zone.as_str() };
        writeln!(
            out,
            "  days    {} with sessions, from {} to {} in {zone}",
            dates.len(),
            day_text((*first).into()),
            day_text((*last).into())
        )
    }

    fn count(&mut self, change: &Change, time: u64) {
        match change {
            Change::Snapshot => {
                self.snapshots += 1;
                self.first_losses.iter_mut().for_each(|(.., until)| *until = until.or(Some(time)));
            }
            Change::Lost { reason } => {
                self.losses += 1;
                self.first_losses.push((time, reason.clone(), None));
                self.first_losses.truncate(GAPS_SHOWN_MAX);
            }
            Change::Trade { .. } | Change::Fill { .. } => self.trades += 1,
            Change::Candle(candle) => {
                self.candles += 1;
                let interval = Interval::of_length(candle.until.0.saturating_sub(time));
                if self.intervals.len() < INTERVALS_MAX || self.intervals.contains_key(&interval) {
                    *self.intervals.entry(interval).or_default() += 1;
                }
                self.span = self.span.map(|(first, last)| (first, last.max(candle.until.0)));
            }
            Change::Mark { .. } | Change::MarkCandle(_) => self.marks += 1,
            Change::FundingRate { time: next, .. } if next.0 > 0 => {
                let (count, before) = self.fundings;
                self.fundings = (count + u64::from(before.0 > 0 && *next > before), *next);
            }
            Change::Gap
            | Change::Volume { .. }
            | Change::Waypoint { .. }
            | Change::Depth { .. }
            | Change::Tick { .. }
            | Change::FundingRate { .. } => {}
            Change::Level { .. } | Change::Add { .. } | Change::Reduce { .. } => self.changes += 1,
        }
    }

    fn print(&self, out: &mut dyn Write) -> io::Result<()> {
        let Some((first, last)) = self.span else { return writeln!(out, "  counts  no updates") };
        let Tally { updates, changes, trades, snapshots, .. } = self;
        writeln!(out, "  span    {}", span(first, last))?;
        let candles =
            if self.candles > 0 { format!(", candles {}", self.candles) } else { String::new() };
        writeln!(
            out,
            "  counts  updates {updates}, book changes {changes}, snapshots {snapshots}, trades {trades}{candles}"
        )?;
        if self.candles > 0 {
            writeln!(out, "  candles {}", self.intervals())?;
        }
        let gaps = [self.losses(), self.gaps(), self.silences(last - first)].concat();
        match gaps.is_empty() {
            true => writeln!(out, "  gaps    none"),
            false => writeln!(out, "  gaps    {}", gaps.join("\n          ")),
        }
    }

    fn print_contract(&self, coverage: &ContractCoverage, out: &mut dyn Write) -> io::Result<()> {
        let Some((first, last)) = self.span else { return Ok(()) };
        let marks = match coverage.mark_candle_ns {
            0 => format!("marks   {} prices", self.marks),
            length => format!("marks   {} candles of {}", self.marks, Interval(length)),
        };
        let funding = format!("funding {} payments", self.fundings.0);
        for (line, ranges) in [(marks, &coverage.marks), (funding, &coverage.funding)] {
            if ranges.is_empty() {
                continue;
            }
            writeln!(out, "  {line}")?;
            for (from, to) in uncovered(ranges, (Stamp(first), Stamp(last))).take(GAPS_SHOWN_MAX) {
                writeln!(out, "          none from {}", span(from.0, to.0))?;
            }
        }
        Ok(())
    }

    /// The most frequent lengths of candles.
    fn intervals(&self) -> String {
        let mut all: Vec<_> = self.intervals.iter().collect();
        all.sort_by_key(|(_, count)| Reverse(**count));
        let shown = all
            .iter()
            .take(GAPS_SHOWN_MAX)
            .map(|(interval, count)| format!("{count} of {interval}"));
        shown
            .chain((all.len() > GAPS_SHOWN_MAX).then(|| "and others".into()))
            .collect::<Vec<_>>()
            .join(", ")
    }

    fn losses(&self) -> Vec<String> {
        let lines = self.first_losses.iter().map(|(from, reason, until)| {
            let when = until.map_or_else(|| format!("{} on", shown(*from)), |to| span(*from, to));
            format!("no book from {when}: {}", Escaped(reason))
        });
        let more = self.losses - self.first_losses.len();
        lines.chain((more > 0).then(|| format!("and {more} more times without a book"))).collect()
    }

    fn gaps(&self) -> Vec<String> {
        let mut gaps =
            Vec::from_iter(self.gaps.iter().map(|&(length, from)| (from, from + length.0)));
        gaps.sort_unstable();
        let more = self.gap_count - gaps.len();
        let times = gaps.into_iter().map(|(from, to)| span(from, to));
        let times = times.chain(self.gap_from.map(|from| format!("{} on", shown(from))));
        let lines = times.map(|it| format!("silent from {it}: no data, so nothing trades"));
        lines
            .chain((more > 0).then(|| format!("and {more} more times without data, none longer")))
            .collect()
    }

    fn silences(&self, total: u64) -> Vec<String> {
        let others = self.instants.saturating_sub(1).max(1);
        let long =
            self.silences.iter().filter(|(it, _)| it.0 / USUAL_SILENCES > (total - it.0) / others);
        let lines = long.enumerate().map(|(at, (length, from))| match at < GAPS_SHOWN_MAX {
            true => format!("silent from {}", span(*from, from + length.0)),
            false => "and shorter silences".to_owned(),
        });
        lines.collect()
    }
}
