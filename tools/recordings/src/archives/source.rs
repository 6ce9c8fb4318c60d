//! One file of a public archive: its rows in time order, up to the first invalid one.

use std::fs::File;
use std::sync::Arc;

use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use cli_support::escaped::Escaped;
use cli_support::progress::Progress;
use protocol::SECOND_NS;

use super::sequence::{CandleSequence, REPEATED};
use super::snapshots::LevelSnapshots;
use super::sort::{Order, SortedRuns};
use super::survey::Survey;
use crate::adjustment::Adjust;
use crate::formats::row::{Name, Notes, Reader, Row, filtered};
use crate::formats::{BAD_ROW, Format};
use crate::input::Input;
use crate::part::Findings;
use crate::symbol::{Options, bare};
use crate::time::shown;

/// In a file that is ordered by id, times may be out of order by this much.
const JITTER_NS_MAX: u64 = SECOND_NS;
const ROWS_PER_PROGRESS: u64 = 256;
const LATE: &str = "the clock goes back a little: such rows get the time before them";
const UTC_ASSUMED: &str =
    "times without a time zone are read as UTC; --timezone names another zone";
const SIDES_GUESSED: &str = "the side of trades that have none is guessed, also in exports: the taker buys if \
     the price rose, and sells if it fell";
const CROSSED_BOOK: &str =
    "a book is crossed: of a bid and an ask that cross, the earlier one is left out";
const CROSSED_QUOTE: &str = "a quote is crossed or locked: such rows are left out";

/// The progress of reading all files.
pub(crate) struct Scan {
    progress: Progress,
    rows: u64,
    /// One temporary file has the rows of all files that must be sorted.
    sorted: Option<Arc<File>>,
    /// How the last file was read. It is not repeated for each file of a folder.
    description: Vec<String>,
}

impl Scan {
    pub(crate) fn new() -> Scan {
        Scan {
            progress: Progress::new("reading", true),
            rows: 0,
            sorted: None,
            description: Vec::new(),
        }
    }
}

pub(crate) struct Source {
    pub(crate) input: Input,
    pub(crate) format: Format,
    pub(crate) names: Vec<Name>,
    /// One survey for each name.
    pub(super) surveys: Vec<Survey>,
    /// The number of events, and of the rows that have them.
    pub(crate) count: u64,
    row_count: u64,
    /// The error that ends its rows early, if any.
    pub(crate) damage: Option<String>,
    sorted: Option<SortedRuns>,
}

impl Source {
    pub(crate) fn open(
        input: Input,
        mut format: Format,
        options: &Options,
        scan: &mut Scan,
        findings: &mut Findings,
    ) -> Result<Source> {
        format.prepare(&input, options).with_context(|| input.to_string())?;
        let mut source = Source {
            input,
            format,
            names: Vec::new(),
            surveys: Vec::new(),
            count: 0,
            row_count: 0,
            damage: None,
            sorted: None,
        };
        let mut rows = source.rows(options)?;
        if rows.reader.names().iter().all(|name| options.wants(&name.symbol)) {
            source.survey(&mut rows, scan);
        }
        source.names = rows.reader.names().to_vec();
        let notes = match rows.disorder {
            Some(order) => source.sort(order, rows.row.number, options, scan)?,
            None => {
                source.check_whole(&*rows.reader)?;
                rows.notes()
            }
        };
        source.report(notes, options, findings)?;
        source.describe(options, scan, findings);
        if source.count > 0 && options.adjust != Adjust::Never {
            source.format.read_days(&source.input, options, &mut findings.days)?;
        }
        Ok(source)
    }

    pub(crate) fn rows(&self, options: &Options) -> Result<Rows> {
        let reader = self
            .sorted
            .as_ref()
            .map_or_else(|| self.format.open(&self.input, options), SortedRuns::reader);
        let mut reader = reader.with_context(|| self.input.to_string())?;
        if self.format.interval().is_some() {
            reader = filtered(reader, CandleSequence::new(self.format.is_utc_assumed()));
        }
        if self.format.has_row_per_level() {
            reader = filtered(reader, LevelSnapshots::default());
        }
        Ok(Rows {
            reader,
            row: Row::default(),
            allows_any_order: self.format.allows_any_order(),
            first_time: None,
            disorder: None,
            notes: Notes::default(),
        })
    }

    pub(crate) fn at(&self, number: u64, error: &Error) -> Error {
        anyhow!("{}: {} {number}: {error:#}", self.input, self.format.unit())
    }

    /// Call it when `reader` has read the file.
    fn check_whole(&self, reader: &dyn Reader) -> Result<()> {
        match reader.rejection() {
            Some(reason) => bail!("{}: {reason}", self.input),
            None => Ok(()),
        }
    }

    fn survey(&mut self, rows: &mut Rows, scan: &mut Scan) {
        let of = format!("rows, now of {}", self.input);
        (self.surveys, self.count) = (Vec::new(), 0);
        self.row_count = 0;
        self.damage = loop {
            let above = rows.row.number;
            match rows.advance() {
                Ok(true) => self.count += 1,
                Ok(false) => break None,
                Err(error) => break Some(self.at(rows.row.number, &error).to_string()),
            }
            self.row_count += u64::from(rows.row.number != above);
            if self.surveys.len() <= rows.row.name {
                self.surveys.resize_with(rows.row.name + 1, Survey::default);
            }
            self.surveys[rows.row.name].add(&rows.row);
            scan.rows += 1;
            if scan.rows.is_multiple_of(ROWS_PER_PROGRESS) {
                scan.progress.count(scan.rows, &of);
            }
        };
    }

    /// The first and the last time of the rows with this name.
    pub(crate) fn span(&self, name: usize) -> Option<(u64, u64)> {
        self.surveys.get(name)?.total_span()
    }

    /// The names that have rows and are selected.
    pub(super) fn played_names(&self) -> impl Iterator<Item = &Name> {
        let names = self.names.iter().zip(&self.surveys);
        names.filter(|(_, survey)| survey.total_span().is_some()).map(|(name, _)| name)
    }

    /// `number` is that of the first row that is out of order.
    fn sort(
        &mut self,
        order: Order,
        number: u64,
        options: &Options,
        scan: &mut Scan,
    ) -> Result<Notes> {
        let mut reader =
            self.format.open(&self.input, options).with_context(|| self.input.to_string())?;
        let sorted = SortedRuns::of(&mut *reader, order, &mut scan.sorted);
        let (sorted, damage) = sorted.with_context(|| self.input.to_string())?;
        self.check_whole(&*reader)?;
        (self.sorted, self.names) = (Some(sorted), reader.names().to_vec());
        let mut rows = self.rows(options)?;
        self.survey(&mut rows, scan);
        let damage = damage.map(|(number, error)| self.at(number, &error).to_string());
        // The rows below it may be of any time, and a replay that ends at `--to` would never notice that they lack.
        if let Some(damage) = damage.as_ref().filter(|_| options.to.is_some()) {
            bail!("{damage}");
        }
        self.damage = self.damage.take().or(damage);
        let mut notes = Notes::default();
        match order {
            Order::ById => notes.add(number, "out of order: played in the order of its ids"),
            Order::ByTime => notes.add(number, "out of order: played in the order of its times"),
            Order::Reversed => {}
        }
        Ok(notes.and(&reader.notes()).and(&rows.notes()))
    }

    fn report(&self, mut notes: Notes, options: &Options, findings: &mut Findings) -> Result<()> {
        let (input, format) = (&self.input, self.format.name());
        let others = self.names.iter().filter(|it| !options.wants(&it.symbol));
        findings.symbols.extend(others.clone().map(|it| Escaped(&it.symbol).to_string()));
        let others = others.count();
        findings.files.push(match &self.damage {
            Some(damage) if self.count == 0 => match self.format.flag() {
                Some(flag) => bail!("{damage}. If a column is misread, correct it in {flag}"),
                None => bail!("{damage}"),
            },
            Some(_) => format!("{input}: {format}, rows {}, then damaged", self.row_count),
            None if others == 0 => format!("{input}: {format}, rows {}", self.row_count),
            None => {
                format!("{input}: {format}, rows {}, symbols left out {others}", self.row_count)
            }
        });
        findings.damage.extend(self.damage.clone());
        for survey in &self.surveys {
            survey.crossed_book.into_iter().for_each(|number| notes.add(number, CROSSED_BOOK));
            survey.crossed_quote.into_iter().for_each(|number| notes.add(number, CROSSED_QUOTE));
        }
        for (number, what) in notes.0 {
            let note = self.at(number, &anyhow!(what)).to_string();
            if what == BAD_ROW {
                findings.has_bad_rows = true;
                findings.caveats.push(format!("{note}."));
            } else {
                findings.notes.push(note);
            }
        }
        for note in self.format.notes(&self.names) {
            // The files of a folder are mostly alike.
            if !findings.notes.iter().any(|known| known.ends_with(&note)) {
                findings.notes.push(format!("{input}: {note}"));
            }
        }
        findings.caveats.extend(self.format.warnings(input));
        Ok(())
    }

    /// Says how the file is read, and what is guessed.
    fn describe(&self, options: &Options, scan: &mut Scan, findings: &mut Findings) {
        findings.has_local_times |= self.format.is_utc_assumed();
        findings.has_other_times |= !self.format.is_utc_assumed();
        let symbols = || self.names.iter().map(|name| bare(&name.symbol));
        if self.format.has_vendor_weeks() {
            findings.with_vendor_weeks.extend(symbols());
        }
        if self.format.lacks_close_times() {
            findings.without_close_times.extend(symbols());
        }
        let lacks_sides = self.surveys.iter().any(|survey| survey.lacks_sides);
        for (applies, note) in
            [(self.format.is_utc_assumed(), UTC_ASSUMED), (lacks_sides, SIDES_GUESSED)]
        {
            if applies && !findings.notes.iter().any(|known| known == note) {
                findings.notes.push(note.to_owned());
            }
        }
        let mut guesses = Vec::new();
        if lacks_sides {
            guesses
                .push("the side of trades that have none, from the move of the price".to_owned());
        }
        if let Some(name) = self.names.iter().find(|name| name.is_market_guessed) {
            guesses.push(format!("the market is {}", name.market));
        }
        let description = self.format.description(options, guesses);
        if description != scan.description {
            findings.files.extend_from_slice(&description);
        } else if let Some(line) = findings.files.last_mut().filter(|_| !description.is_empty()) {
            line.push_str(", read as above");
        }
        scan.description = description;
    }
}

/// A reader of rows whose times never decrease.
pub(crate) struct Rows {
    reader: Box<dyn Reader>,
    pub(crate) row: Row,
    allows_any_order: bool,
    first_time: Option<u64>,
    /// Set if reading has ended at a row that is out of order: how the file has to be sorted.
    disorder: Option<Order>,
    notes: Notes,
}

impl Rows {
    pub(crate) fn advance(&mut self) -> Result<bool> {
        let last = self.row;
        while self.reader.read(&mut self.row)? {
            let row = &self.row;
            if row.id.is_none()
                || row.id != last.id
                || row.event != last.event
                || row.time > last.time
            {
                return self.check_order(&last).map(|()| true);
            }
            self.notes.add(row.number, REPEATED);
        }
        Ok(false)
    }

    fn notes(&self) -> Notes {
        self.reader.notes().and(&self.notes)
    }

    fn check_order(&mut self, last: &Row) -> Result<()> {
        let row = &mut self.row;
        let first_time = *self.first_time.get_or_insert(row.time);
        if row.id < last.id && row.time <= last.time {
            self.disorder = Some(Order::ById);
        } else if self.allows_any_order && row.time < last.time {
            self.disorder =
                Some(if last.time == first_time { Order::Reversed } else { Order::ByTime });
        }
        ensure!(self.disorder.is_none(), "out of order: the file has changed since it was opened");
        if row.time < last.time {
            ensure!(
                row.id.is_some() && last.time - row.time <= JITTER_NS_MAX,
                "out of order: the clock jumps back from {} to {}: sort the file by time, or cut it here",
                shown(last.time),
                shown(row.time)
            );
            self.notes.add(row.number, LATE);
            row.time = last.time;
        }
        Ok(())
    }
}
