//! Databento exports of any venue and of many instruments, read as a recorded market with one replay for each
//! instrument.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;

use anyhow::{Result, anyhow, ensure};
use cli_support::open::Kind;
use feed::update::Listing;
use protocol::{Price, SCALE};

use super::columns::{Cells, Columns, number, time};
use super::format::{Action, EVENT_ROWS_MAX, Event, FLAG_LAST, Row, RowLocation, header, row_of};
use super::replay::Replay;
use crate::captures::flow::{Clock, ReplayStep, ReplayedEvent, Scan};
use crate::captures::listing::{PriceStats, found, words_of};
use crate::lines::Lines;

/// The maximum numbers of instruments in the files, and of those that are replayed.
const INSTRUMENTS_MAX: usize = 100_000;
const REPLAYED_MAX: usize = 1_000;
/// The values that mean "no price".
const NO_PRICE: [&str; 2] = ["", "9223372036854775807"];

/// Instruments with a price of 0 or less, as spreads have them, are left out.
pub(crate) fn listings(paths: &[PathBuf], scan: &mut Scan) -> Result<Vec<Listing>> {
    let mut symbols: BTreeMap<String, PriceStats> = BTreeMap::new();
    let (mut spreads, mut unfit) = (BTreeSet::new(), Ok(()));
    let read = Files::new(paths).read_all(&mut |mut line| {
        scan.add(line.time_ns);
        let prices = symbols.entry(line.symbol.to_owned()).or_default();
        match line.row().map(|row| row.map(|it| it.action)) {
            Ok(Some(Action::Add(order) | Action::Modify(order))) => prices.rests(order.price),
            Ok(Some(Action::Trade(print))) => prices.trades(print.price),
            Ok(_) => (),
            Err(what) if line.is_of_a_spread() => {
                if spreads.insert(line.symbol.to_owned()) {
                    unfit = Err(anyhow!("{}: line {}: {what}", line.file, line.location.line));
                }
            }
            Err(what) => return Err(what),
        }
        Ok(())
    });
    // A single instrument is the one that the user wants, so keep it; it is valid up to that price.
    let is_single = symbols.len() == 1;
    symbols.retain(|symbol, _| is_single || !spreads.contains(symbol));
    let listings = symbols
        .iter()
        .filter_map(|(symbol, it)| it.listing(["databento", "mbo", symbol], Price(SCALE)));
    found(listings.collect(), read.and(unfit))
}

pub(crate) fn replay(paths: &[PathBuf], listings: &[Listing]) -> Result<ReplayStep> {
    let count = listings.len();
    ensure!(
        count <= REPLAYED_MAX,
        "{count} instruments; pick at most {REPLAYED_MAX} of their symbols"
    );
    let mut instruments = HashMap::new();
    for (listing, Listing { symbol, .. }) in listings.iter().enumerate() {
        let mut replay = Replay::open()?;
        replay.venue.tap();
        instruments.insert(symbol.clone(), Instrument { listing, replay, event: Event::default() });
    }
    let mut files = Files::new(paths);
    Ok(Box::new(move |each| {
        files.read(&mut |line| {
            let event_end = instruments.get_mut(line.symbol).map(|it| it.take(line)).transpose()?;
            event_end.flatten().into_iter().for_each(&mut *each);
            Ok(())
        })
    }))
}

struct Instrument {
    listing: usize,
    replay: Replay,
    /// The part of the current event that has been read.
    event: Event,
}

impl Instrument {
    fn take(&mut self, mut line: Line<'_>) -> Result<Option<ReplayedEvent<'_>>, String> {
        let Instrument { listing, replay, event } = self;
        event.rows.extend(line.row()?);
        event.is_complete =
            number("flags", line.cells.flags, 0, u8::MAX.into())? & u64::from(FLAG_LAST) != 0;
        match event.rows.as_slice() {
            [] if event.is_complete => replay.settle(line.location),
            rows if event.is_complete || matches!(rows, [row] if row.is_snapshot) => {
                replay.advance(event).map_err(|error| error.to_string())?;
            }
            rows if rows.len() < EVENT_ROWS_MAX => return Ok(None),
            _ => return Err(format!("an event of {EVENT_ROWS_MAX} rows and no end")),
        }
        event.rows.clear();
        // They are only needed to explain differences, and would grow with the recording.
        replay.icebergs.clear();
        replay.unplaced.clear();
        let reason =
            if event.is_complete { "the book is crossed" } else { "the book is being resent" };
        let lost = (!replay.is_entered).then_some(reason);
        Ok(Some(ReplayedEvent {
            listing: *listing,
            time_ns: line.time_ns,
            venue: &mut replay.venue,
            lost,
        }))
    }
}

/// A row of which only the instrument and the time have been parsed.
struct Line<'a> {
    symbol: &'a str,
    time_ns: u64,
    file: &'a str,
    location: RowLocation,
    cells: Cells<'a>,
    columns: &'a mut Columns,
}

impl Line<'_> {
    /// `None` if the row does not affect the book, although it may end an event.
    fn row(&mut self) -> Result<Option<Row>, String> {
        match (self.cells.action, self.cells.size) {
            ("N", _) | ("T" | "F", "0") => Ok(None),
            ("A" | "M" | "C", _) if NO_PRICE.contains(&self.cells.price) => Ok(None),
            _ => row_of(&self.cells, self.columns, self.location).map(Some),
        }
    }

    fn is_of_a_spread(&self) -> bool {
        let price = self.cells.price;
        price.starts_with('-') || (!price.is_empty() && price.trim_matches(['0', '.']).is_empty())
    }
}

type LineCallback<'a> = &'a mut dyn FnMut(Line<'_>) -> Result<(), String>;

/// Files that are read one after another.
struct Files {
    paths: Vec<PathBuf>,
    /// The number of files that were opened, and the last of them.
    count: usize,
    open: Option<(Lines, Columns)>,
    names: Names,
    clock: Clock,
}

impl Files {
    fn new(paths: &[PathBuf]) -> Files {
        let unnamed = paths.first().and_then(|path| words_of(path).into_iter().next());
        let names = Names {
            unnamed: unnamed.unwrap_or_else(|| "CONTRACT".to_owned()),
            publishers: HashMap::new(),
        };
        Files { paths: paths.to_vec(), count: 0, open: None, names, clock: Clock::default() }
    }

    fn read_all(mut self, each: LineCallback<'_>) -> Result<()> {
        while self.read(each)? {}
        Ok(())
    }

    /// Reads a row, or the header of the next file. Returns false at the end.
    fn read(&mut self, each: LineCallback<'_>) -> Result<bool> {
        if let Some((lines, columns)) = &mut self.open
            && let Some(row) = lines.next_cells()?
        {
            let (file, location) =
                (lines.name(), RowLocation { file: self.count, line: lines.number() });
            let taken = columns.cells(&row).and_then(|cells| {
                let (symbol, time_ns) = (&self.names.symbol(&cells)?, time(cells.received)?);
                self.clock.advance(time_ns)?;
                each(Line { symbol, time_ns, file, location, cells, columns })
            });
            return taken.map(|()| true).map_err(|what| lines.error(what));
        }
        let Some(path) = self.paths.get(self.count) else { return Ok(false) };
        let mut lines = Lines::open(path, Kind::CmeMbo)?;
        let columns = header(&mut lines)?.of_many_instruments();
        (self.count, self.open) = (self.count + 1, Some((lines, columns)));
        Ok(true)
    }
}

struct Names {
    /// The symbol for rows that name no instrument.
    unnamed: String,
    /// The first publisher of each symbol. Each publisher has its own book, so the ids of further publishers
    /// are appended to the symbol.
    publishers: HashMap<String, String>,
}

impl Names {
    fn symbol(&mut self, cells: &Cells<'_>) -> Result<String, String> {
        let [symbol, id, publisher] = cells.names;
        let mut name =
            [symbol, id].into_iter().find(|it| !it.is_empty()).unwrap_or(&self.unnamed).to_owned();
        match self.publishers.get(&name) {
            Some(first) if first == publisher => return Ok(name),
            Some(_) => name = format!("{name}.{publisher}"),
            None => (),
        }
        self.publishers.insert(name.clone(), publisher.to_owned());
        match self.publishers.len() {
            ..=INSTRUMENTS_MAX => Ok(name),
            _ => Err(format!("more than {INSTRUMENTS_MAX} instruments; export fewer")),
        }
    }
}
