//! Finds the dividends and splits that a stock's prices lack (docs/reference/recordings.md).

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};
use protocol::date::{day_text, weekday};
use protocol::{DAY_NS, SCALE};

use crate::adjustment::{Step, is_large, quotient, ratio, times};
use crate::formats::number::{ONE, divisor};

/// Besides its rounding, a computed price has errors of up to this part of it, in units of 10^-12.
const NOISE: u128 = ONE / 50_000;
const CENT: u64 = SCALE / 100;

/// What one file says about one symbol.
#[derive(Debug, Clone, Default)]
pub(crate) struct FileDays {
    pub(crate) name: String,
    /// The index of the part that has it as an original, if it was converted.
    pub(crate) converted_to: Option<usize>,
    /// The user has given `--adjust`.
    pub(crate) may_be_raw: bool,
    /// Its header says that the prices include dividends and splits.
    pub(crate) is_adjusted: bool,
    pub(crate) has_adjusted_close: bool,
    /// Its ticker or its volume shows that it is of a coin, a currency, an index or a future.
    pub(crate) is_no_stock: bool,
    pub(crate) candle_ns: u64,
    pub(crate) days: Vec<Day>,
}

/// The candles of one day in UTC, or one longer candle. Numbers are in units of 10^-8, and 0 if the file has none.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Day {
    /// When its first and its last candle open.
    pub(crate) first: u64,
    pub(crate) last: u64,
    pub(crate) open: u64,
    pub(crate) close: u64,
    pub(crate) adjusted_close: u64,
    pub(crate) dividend: u64,
    pub(crate) split: u64,
}

impl Day {
    /// Adds candles of the same day. Returns false if they are of another.
    pub(crate) fn absorb(&mut self, other: &Day) -> bool {
        if self.first / DAY_NS != other.first / DAY_NS {
            return false;
        }
        if other.first < self.first {
            self.first = other.first;
            self.open = other.open;
        }
        if other.last > self.last {
            self.last = other.last;
            self.close = other.close;
            self.adjusted_close = other.adjusted_close;
        }
        self.dividend = self.dividend.max(other.dividend);
        self.split = self.split.max(other.split);
        true
    }

    /// The adjusted close over the close; 0 if it has none.
    fn adjustment(&self) -> u128 {
        ratio(self.adjusted_close, self.close)
    }

    fn jumps_by_split(&self, change: u128) -> bool {
        jumps_by(ratio(self.split, SCALE), change)
    }
}

/// Whether a split is large, and `change`, a close over the one before it, is nearer to that split than to none.
fn jumps_by(shares: u128, change: u128) -> bool {
    // Halfway between no change and the split's, this product is 1.
    let product = times(times(change, change), shares);
    shares > 0 && is_large(shares) && (product < ONE) == (shares > ONE)
}

/// Returns the steps of one symbol, in any order.
pub(crate) fn find(files: &mut Vec<FileDays>) -> Result<Vec<Step>> {
    for file in files.iter_mut() {
        file.days.sort_by_key(|day| day.first);
        file.days.dedup_by(|later, earlier| earlier.absorb(later));
    }
    files.retain(|file| !file.days.is_empty());
    // Where files overlap, the first of this order is played.
    files.sort_by_key(|file| (file.candle_ns, std::cmp::Reverse(file.end())));
    let mut steps = Vec::new();
    let mut adjusted = None;
    let mut raw = None;
    for (index, file) in files.iter().enumerate() {
        file.check_overlap(&files[..index])?;
        let mut own = file.steps(files)?;
        if !own.is_empty() {
            raw = Some(&file.name);
        } else if file.is_adjusted {
            adjusted = Some(&file.name);
        }
        own.extend(file.join_step(&files[index + 1..]));
        own.retain(|step| !files[..index].iter().any(|played| played.decides(step.time, file)));
        steps.append(&mut own);
    }
    if let Some((adjusted, raw)) = adjusted.zip(raw) {
        bail!(
            "{adjusted} has adjusted prices, and {raw} lacks dividends or splits: name only one of them, or give \
             --no-adjust to play both as they are"
        );
    }
    if may_be_stock(files) {
        let may_include_dividends =
            adjusted.is_some() && files.iter().any(FileDays::may_have_dividends);
        check_joins(files, &steps, may_include_dividends)?;
    }
    Ok(steps)
}

/// Yahoo gives the columns of stocks to everything. But no stock trades on all days of the week.
fn may_be_stock(files: &[FileDays]) -> bool {
    let days = files.iter().filter(|file| file.candle_ns <= DAY_NS).flat_map(|file| &file.days);
    let weekdays = BTreeSet::from_iter(days.map(|day| weekday(day.first / DAY_NS)));
    weekdays.len() < 7 && (are_named(files) || !files.iter().any(|file| file.is_no_stock))
}

/// Whether a day names a dividend or a split.
pub(crate) fn are_named(files: &[FileDays]) -> bool {
    files.iter().flat_map(|file| &file.days).any(|day| day.dividend > 0 || day.split > 0)
}

/// A download is adjusted up to the day on which it was made, which it does not name. So without a shared day, nothing
/// shows what the older of two lacks. Beside an adjusted close, the prices may include splits, but no dividends.
fn check_joins(files: &[FileDays], steps: &[Step], may_include_dividends: bool) -> Result<()> {
    for file in files {
        let Some((older, before)) = file.day_before(files) else { continue };
        let day = &file.days[0];
        if older.candle_ns > file.candle_ns && older.end() > day.first {
            continue;
        }
        let known = steps.iter().filter(|step| step.time == day.first);
        let jump =
            known.fold(ratio(day.open, before.close), |jump, step| quotient(jump, step.price));
        let may_include_splits = file.may_include_splits() || older.may_include_splits();
        ensure!(
            !(may_include_dividends || (may_include_splits && is_large(jump))),
            "{} and {} have no day in common, so nothing shows whether they are adjusted for the same dividends and \
             splits: download them so that they overlap, or give --no-adjust to play both as they are",
            older.name,
            file.name
        );
    }
    Ok(())
}

impl FileDays {
    fn may_include_splits(&self) -> bool {
        self.is_adjusted || self.has_adjusted_close
    }

    /// Yahoo gives shorter candles the header of adjusted prices, but adjusts only days for dividends.
    fn may_have_dividends(&self) -> bool {
        self.candle_ns >= DAY_NS || self.days.iter().any(|day| day.dividend > 0)
    }

    fn end(&self) -> u64 {
        self.days.last().map_or(0, |day| day.last + self.candle_ns)
    }

    /// Whether it has prices from before and after what `other` dates at this time.
    fn decides(&self, time: u64, other: &FileDays) -> bool {
        self.days[0].first + self.candle_ns < time + other.candle_ns && time < self.end()
    }

    /// Only among original files is one chosen where they overlap.
    fn check_overlap(&self, others: &[FileDays]) -> Result<()> {
        let reaches = |file: &FileDays, other: &FileDays| {
            file.days.last().is_some_and(|day| day.last >= other.days[0].first)
        };
        for other in others.iter().filter(|other| other.converted_to != self.converted_to) {
            ensure!(
                !(reaches(self, other) && reaches(other, self)),
                "{} and {} overlap, which a converted file cannot: convert all their originals with one command",
                self.name,
                other.name
            );
        }
        Ok(())
    }

    fn steps(&self, files: &[FileDays]) -> Result<Vec<Step>> {
        let mut steps = self.steps_of_adjusted_close();
        let has_steps = !steps.is_empty();
        let includes_splits = self.is_adjusted || self.has_adjusted_close;
        let mut is_adjusted = self.is_adjusted;
        let step_at =
            |steps: &[Step], day: &Day| steps.iter().position(|step: &Step| step.time == day.first);
        for [before, day] in self.days.array_windows().filter(|_| includes_splits) {
            if day.split == 0 {
                continue;
            }
            let change = ratio(day.close, before.close);
            let known = step_at(&steps, day);
            let remaining = quotient(change, known.map_or(ONE, |known| steps[known].price));
            if day.jumps_by_split(remaining) {
                if !self.may_be_raw {
                    bail!(
                        "{}: by its header the prices are adjusted, but they jump by its split of {}: give --adjust \
                         if they are raw, or --no-adjust to play them as they are",
                        self.name,
                        day_text(day.first / DAY_NS)
                    );
                }
                is_adjusted = false;
                steps.push(Step::of_split(day.first, ratio(day.split, SCALE)));
            } else if let Some(known) = known.filter(|_| day.jumps_by_split(change)) {
                steps[known].shares = ratio(day.split, SCALE);
            }
        }
        if is_adjusted {
            return Ok(steps);
        }
        // Where the adjusted close has steps, it has the dividends. But it cannot show one on the first day.
        let at_start = self.day_before(files).map(|(_, before)| [before, &self.days[0]]);
        if let Some([before, day]) = at_start.filter(|[_, day]| day.split == 0 && day.dividend == 0)
        {
            // Two downloads have unrelated adjusted closes, and each ends with its close. But one may be cut at a split.
            let shares = quotient(day.adjustment(), before.adjustment());
            if before.adjusted_close != before.close
                && jumps_by(shares, ratio(day.close, before.close))
            {
                steps.push(Step::of_split(day.first, shares));
            }
        }
        let later = self.days.array_windows().map(|[before, day]| [before, day]);
        for [before, day] in at_start.into_iter().chain(later.filter(|_| !has_steps)) {
            let shares = ratio(day.split, SCALE);
            let jumps = day.jumps_by_split(ratio(day.close, before.close));
            // A small split can hide in the move of a day, so only the header decides it.
            let is_split = jumps || (day.split > 0 && !is_large(shares) && !includes_splits);
            if is_split && step_at(&steps, day).is_none() {
                steps.push(Step::of_split(day.first, shares));
            }
            let paid =
                times(ratio(day.dividend, before.close), if is_split { shares } else { ONE });
            if (1..ONE).contains(&paid) {
                steps.push(Step { time: day.first, price: ONE - paid, shares: ONE });
            }
        }
        Ok(steps)
    }

    /// Each step goes up to the next one, so that the errors of rounding do not add up.
    fn steps_of_adjusted_close(&self) -> Vec<Step> {
        let days = Vec::from_iter(self.days.iter().filter(|day| day.adjustment() > 0));
        let rounding = days.iter().fold(0, |all, day| divisor(all, day.adjusted_close.into()));
        let mut later = days.last().map_or(ONE, |last| last.adjustment());
        let mut steps = Vec::new();
        for [before, day] in days.array_windows().rev() {
            let change = quotient(before.adjustment(), day.adjustment());
            if exceeds_noise(change, rounding as u64, before.adjusted_close) {
                let price = quotient(before.adjustment(), later);
                steps.push(Step { time: day.first, price, shares: ONE });
                later = before.adjustment();
            }
        }
        steps
    }

    /// The last day before its first one, with its file, unless another file goes on from there.
    fn day_before<'a>(&self, files: &'a [FileDays]) -> Option<(&'a FileDays, &'a Day)> {
        let start = self.days[0].first;
        let earlier = files.iter().filter(|file| file.days[0].first < start);
        earlier
            .filter_map(|file| Some((file, file.days.last()?)))
            .max_by_key(|(_, day)| day.last)
            .filter(|(_, day)| day.last < start)
    }

    /// An older download lacks the later splits, and if it is adjusted the later dividends. A day that both have shows
    /// by how much.
    fn join_step(&self, others: &[FileDays]) -> Option<Step> {
        let first = &self.days[0];
        let mut older = others
            .iter()
            .filter(|other| other.candle_ns == self.candle_ns && other.days[0].first < first.first);
        let same =
            older.find_map(|other| other.days.iter().find(|day| day.first == first.first))?;
        let price = ratio(first.open, same.open);
        let shares = if is_large(price) { quotient(ONE, price) } else { ONE };
        exceeds_noise(price, CENT, first.open).then_some(Step { time: first.first, price, shares })
    }
}

/// Whether a change, as a factor, is more than the rounding of this price explains.
fn exceeds_noise(change: u128, rounding: u64, price: u64) -> bool {
    change.abs_diff(ONE) > NOISE + 2 * ratio(rounding.min(CENT), price)
}
