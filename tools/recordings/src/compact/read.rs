//! The reader of the compact format. It starts at the beginning, or at the last snapshots before a time.

use std::fs::File;
use std::iter;
use std::sync::Arc;

use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use cli_support::open::InputFile;
use feed::update::{Change, Listing, MarketUpdate};
use protocol::Stamp;

use super::codec::Decoder;
use super::frame::{
    BOOKS, END, FramePosition, Header, LISTINGS, MAGIC, ORIGINAL, UPDATES, VERSION, read,
};
use crate::date::Zone;
use crate::input::Input;
use crate::part::{Part, Reading, UpdateIterator};
use crate::symbol::SYMBOLS_MAX;

pub(crate) struct CompactFile {
    input: Input,
    file: InputFile,
    listings: Vec<Listing>,
    readings: Vec<Reading>,
    /// The zone that was given for times that had none.
    zone: Option<Zone>,
    first_updates: FramePosition,
}

impl CompactFile {
    fn header(&self, position: FramePosition) -> Option<Header> {
        position.header(&*self.file.handle().ok()?).ok()
    }

    pub(crate) fn open(input: Input, zone: Option<&Zone>) -> Result<CompactFile> {
        let opened = InputFile::open(&input.path).and_then(|it| Ok((it.handle()?, it)));
        let (handle, file) = opened.with_context(|| format!("{input}: cannot read"))?;
        let mut begin = [[0; 4]; 3];
        read(&handle, begin.as_flattened_mut(), 0).map_err(|error| damaged(&input, 0, &error))?;
        let [magic @ .., version] = begin;
        ensure!(
            magic.as_flattened() == MAGIC,
            "{input}: the compact format, packed again: unpack it first"
        );
        let version = u32::from_le_bytes(version);
        ensure!(
            (1..=VERSION).contains(&version),
            "{input}: version {version} of the compact format, and this outcry reads up to {VERSION}: \
             take a newer outcry, or convert the recording again"
        );
        let (listings, readings, first_updates) = listings(&handle, version)
            .map_err(|it| damaged(&input, FramePosition::FIRST.offset, &it))?;
        let has_local_times = readings.iter().any(|reading| reading.has_local_times);
        let zone = zone.filter(|_| has_local_times).cloned();
        Ok(CompactFile { input, file, listings, readings, zone, first_updates })
    }

    /// Whether its times had no zone, and still count as UTC.
    pub(crate) fn has_local_times(&self) -> bool {
        self.zone.is_none() && self.readings.iter().any(|reading| reading.has_local_times)
    }

    fn in_utc(&self, time: Stamp) -> Stamp {
        let utc = self.zone.as_ref().and_then(|zone| zone.utc(time.0));
        utc.map_or(time, |[earlier, _]| Stamp(earlier))
    }

    /// Finds the last snapshots before `time` by skipping from header to header. Damage ends the search; the
    /// reader reports it when it gets there.
    fn books_before(&self, time: u64) -> FramePosition {
        let (mut found, mut position) = (self.first_updates, self.first_updates);
        while let Some(header) = self.header(position).filter(|it| it.time < time) {
            if header.kind == BOOKS {
                found = position;
            }
            position = header.next;
        }
        found
    }
}

fn listings(file: &File, version: u32) -> Result<(Vec<Listing>, Vec<Reading>, FramePosition)> {
    let header = FramePosition::FIRST.header(file)?;
    ensure!(header.kind == LISTINGS, "the symbols are missing");
    let (mut body, mut listings) = (Decoder::new(header.body(file)?), Vec::new());
    let mut readings = Vec::new();
    let mut next = header.next;
    let mut next_original = || {
        let header = next.header(file)?;
        ensure!(header.kind == ORIGINAL, "the dividends and splits are missing");
        next = header.next;
        Decoder::new(header.body(file)?).original()
    };
    while !body.is_over() {
        ensure!(listings.len() < SYMBOLS_MAX, "more than {SYMBOLS_MAX} symbols");
        listings.push(body.listing(version)?);
        readings.push(if version > 4 {
            body.reading(version, &mut next_original)?
        } else {
            // Their Mondays have always begun their weeks.
            Reading {
                lacks_originals: true,
                has_vendor_weeks: true,
                lacks_close_times: true,
                ..Reading::default()
            }
        });
    }
    Ok((listings, readings, next))
}

fn damaged(input: &Input, offset: u64, error: &Error) -> Error {
    anyhow!("{input}: damaged from byte {offset} on: {error:#}: copy or convert it again")
}

impl Part for CompactFile {
    fn listings(&self) -> &[Listing] {
        &self.listings
    }

    fn reading(&self, listing: usize) -> Reading {
        let mut reading = self.readings[listing].clone();
        for day in reading.files.iter_mut().flat_map(|file| &mut file.days) {
            day.first = self.in_utc(Stamp(day.first)).0;
            day.last = self.in_utc(Stamp(day.last)).0;
        }
        reading
    }

    fn end(&self) -> Option<u64> {
        let headers = iter::successors(self.header(self.first_updates), |it| self.header(it.next));
        headers
            .last()
            .filter(|header| header.kind == END)
            .map(|header| self.in_utc(Stamp(header.time)).0)
    }

    fn updates(self: Arc<Self>, from: u64) -> Result<UpdateIterator> {
        let next = self.books_before(if self.zone.is_some() { 0 } else { from });
        let mut reader = Reader {
            began: next.offset,
            offset: next.offset,
            next,
            body: Decoder::default(),
            time: 0,
        };
        Ok(Box::new(iter::from_fn(move || {
            reader.update(&self).map_err(|it| damaged(&self.input, reader.offset, &it)).transpose()
        })))
    }
}

struct Reader {
    began: u64,
    /// The offset of the frame that is being read.
    offset: u64,
    next: FramePosition,
    body: Decoder,
    time: u64,
}

impl Reader {
    fn update(&mut self, of: &CompactFile) -> Result<Option<MarketUpdate>> {
        while self.body.is_over() {
            self.offset = self.next.offset;
            let file = of.file.handle()?;
            let header = self.next.header(&file)?;
            let body = header.body(&file)?;
            self.next = header.next;
            match header.kind {
                BOOKS if self.offset != self.began => {}
                BOOKS | UPDATES => self.body = Decoder::new(body),
                END if file.metadata()?.len() == self.next.offset => return Ok(None),
                END => bail!("something follows the end"),
                _ => bail!("an unknown kind of frame"),
            }
        }
        let mut update = self.body.update()?;
        ensure!(update.listing < of.listings.len(), "an update of a symbol that is not listed");
        ensure!(update.time.0 >= self.time, "the clock jumps back");
        self.time = update.time.0;
        if of.zone.is_some() {
            update.time = of.in_utc(update.time);
            for change in &mut update.changes {
                if let Change::Candle(candle) = change {
                    candle.until = of.in_utc(candle.until).max(update.time);
                }
            }
        }
        Ok(Some(update))
    }
}
