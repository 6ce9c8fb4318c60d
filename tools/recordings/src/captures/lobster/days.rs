//! Pairs of LOBSTER files, read as a recorded market: day after day, with the symbols of a day merged.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, bail};
use feed::update::Listing;
use protocol::DAY_NS;
use protocol::date::parse_day;

use super::format::{PairReader, Step, price};
use super::replay::Replay;
use super::{RUN_LENGTH_MAX, is_same_aggressor};
use crate::captures::flow::{Clock, ReplayStep, ReplayedEvent, Scan};
use crate::captures::listing::{CENT, PriceStats, found};
use crate::date::Zone;
use crate::lines;
use crate::time::TIME_MAX;

/// A message file and its book file, or an archive with both.
type Pair = (PathBuf, Option<PathBuf>);

pub(crate) fn listings(paths: &[PathBuf], scan: &mut Scan) -> Result<Vec<Listing>> {
    let mut symbols: BTreeMap<String, PriceStats> = BTreeMap::new();
    let mut read = Ok(());
    for (midnight_ns, pairs) in days(paths)? {
        for (symbol, pair) in pairs {
            let add = &mut |time_ns| scan.add(midnight_ns + time_ns);
            read = read.and(survey(open(&pair)?, symbols.entry(symbol).or_default(), add));
        }
    }
    let listings =
        symbols.iter().filter_map(|(symbol, it)| it.listing(["nasdaq", "spot", symbol], CENT));
    found(listings.collect(), read)
}

fn survey(
    mut steps: PairReader,
    prices: &mut PriceStats,
    each_time: &mut dyn FnMut(u64),
) -> Result<()> {
    while let Some(Step { row, message, .. }) = steps.take() {
        each_time(message.time.nanoseconds());
        row.bids.iter().chain(&row.asks).for_each(|level| prices.rests(price(level.0)));
        steps.read_ahead()?;
    }
    Ok(())
}

pub(crate) fn replay(paths: &[PathBuf], listings: &[Listing]) -> Result<ReplayStep> {
    let (mut days, listings) = (days(paths)?, listings.to_vec());
    let (mut midnight_ns, mut shares) = (0, Vec::<SymbolDay>::new());
    Ok(Box::new(move |each| {
        let next =
            shares.iter_mut().filter_map(|it| Some((it.next_ns()?, it))).min_by_key(|it| it.0);
        if let Some((next_ns, share)) = next {
            let read = share.advance();
            let (listing, time_ns, lost) =
                (share.listing, midnight_ns + next_ns, share.replay.lost());
            each(ReplayedEvent { listing, time_ns, venue: &mut share.replay.venue, lost });
            return read.map(|()| true);
        }
        let Some((day, pairs)) = days.pop_first() else { return Ok(false) };
        let open = |(at, it): (usize, &Listing)| Some(SymbolDay::open(at, pairs.get(&it.symbol)?));
        (midnight_ns, shares) =
            (day, listings.iter().enumerate().filter_map(open).collect::<Result<_>>()?);
        Ok(true)
    }))
}

/// One symbol on one day.
struct SymbolDay {
    listing: usize,
    steps: PairReader,
    replay: Replay,
    clock: Clock,
    is_started: bool,
}

impl SymbolDay {
    fn open(listing: usize, pair: &Pair) -> Result<SymbolDay> {
        let steps = open(pair)?;
        let mut replay = Replay::open(steps.symbol(), steps.depth)?;
        replay.venue.tap();
        Ok(SymbolDay { listing, steps, replay, clock: Clock::default(), is_started: false })
    }

    fn next_ns(&self) -> Option<u64> {
        self.steps.peek().map(|step| step.message.time.nanoseconds())
    }

    /// Replays one message, or those of one aggressor. An error concerns the line after them.
    fn advance(&mut self) -> Result<()> {
        let (mut run, mut read) = (Vec::new(), Ok(()));
        while let Some(step) = self.steps.take() {
            read = self.read_behind(&step);
            let goes_on = self.steps.peek().is_some_and(|next| is_same_aggressor(&step, next));
            run.push(step);
            if !goes_on || !self.is_started || run.len() == RUN_LENGTH_MAX {
                break;
            }
        }
        match (std::mem::replace(&mut self.is_started, true), run.as_slice()) {
            (false, [first]) => self.replay.start(first),
            _ => self.replay.advance(&run),
        }
        read
    }

    fn read_behind(&mut self, step: &Step) -> Result<()> {
        self.steps.read_ahead()?;
        let mut times = std::iter::once(step.message.time.nanoseconds()).chain(self.next_ns());
        let advanced = times.try_for_each(|time_ns| self.clock.advance(time_ns));
        advanced.map_err(|what| self.steps.messages().error(what))
    }
}

fn open((messages, book): &Pair) -> Result<PairReader> {
    let (messages, book) = lines::pair(messages, book.as_deref())?;
    PairReader::new(messages, book)
}

/// Groups the pairs by the day's midnight and by symbol.
fn days(paths: &[PathBuf]) -> Result<BTreeMap<u64, BTreeMap<String, Pair>>> {
    let mut days: BTreeMap<u64, BTreeMap<_, _>> = BTreeMap::new();
    for pair in pairs(paths)? {
        let steps = open(&pair)?;
        let name = steps.messages().name();
        let Some(midnight_ns) = name.rsplit(['_', '.', '/', ' ']).find_map(midnight_ns) else {
            bail!(
                "{name}: no date in the name; call it as LOBSTER does: AAPL_2012-06-21_message_10.csv"
            );
        };
        if let Some((other, _)) =
            days.entry(midnight_ns).or_default().insert(steps.symbol().to_owned(), pair)
        {
            bail!("{name}: the same symbol and day as {}; name one of them", other.display());
        }
    }
    Ok(days)
}

fn pairs(paths: &[PathBuf]) -> Result<Vec<Pair>> {
    let stem = |path: &Path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        name.split(".csv").next().unwrap_or("").to_owned()
    };
    let (mut books, others): (Vec<&Path>, Vec<&Path>) =
        paths.iter().map(PathBuf::as_path).partition(|path| stem(path).contains("orderbook"));
    let with_book = |messages: &Path| {
        let wanted = stem(messages).replace("message", "orderbook");
        let book = books.iter().position(|book| stem(book) == wanted);
        (messages.to_owned(), book.map(|at| books.remove(at).to_owned()))
    };
    let pairs = others.into_iter().map(with_book).collect();
    books.first().map_or(Ok(pairs), |book| {
        Err(anyhow!(
            "{}: name its message file too, which has `message` for `orderbook`",
            book.display()
        ))
    })
}

/// Returns this day's midnight in New York, by the clocks of its noon.
fn midnight_ns(date: &str) -> Option<u64> {
    let noon_ns = parse_day(date).filter(|day| *day < TIME_MAX / DAY_NS)? * DAY_NS + DAY_NS / 2;
    let [utc_ns, _] = "America/New_York".parse::<Zone>().ok()?.utc(noon_ns)?;
    Some(utc_ns - DAY_NS / 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_york_is_four_hours_behind_in_summer_and_five_in_winter() {
        let behind = |date| midnight_ns(date).unwrap() % DAY_NS / protocol::HOUR_NS;
        assert_eq!(
            ["2012-03-10", "2012-03-11", "2012-11-03", "2012-11-04"].map(behind),
            [5, 4, 4, 5]
        );
        assert_eq!(
            ["2006-03-31", "2006-04-03", "2006-10-27", "2006-10-30"].map(behind),
            [5, 4, 4, 5]
        );
        assert_eq!(midnight_ns("2012-06-21"), Some(1_340_251_200 * protocol::SECOND_NS));
        assert_eq!(midnight_ns("2012-02-30"), None);
    }
}
