//! The writer of the compact format.

use std::fs::File;
use std::io::Write;
use std::mem::take;

use anyhow::Result;
use feed::update::{Change, Listing, MarketUpdate};
use protocol::Stamp;

use super::codec::Encoder;
use super::frame::{BOOKS, END, FramePosition, LISTINGS, MAGIC, ORIGINAL, UPDATES, VERSION};
use crate::book::{Book, snapshots};
use crate::part::Reading;

/// A frame ends with the update that brings it to this size.
const FRAME_BYTES: usize = 1 << 18;
/// Snapshots are written after this many changes per book entry, which limits their share of the file.
const CHANGES_PER_ENTRY: usize = 20;

pub(crate) struct Writer<'a> {
    file: &'a File,
    position: FramePosition,
    body: Encoder,
    books: Vec<Book>,
    /// The number of changes since the last snapshots.
    changes: usize,
    /// The time of the last update in the file.
    written: Stamp,
    time: Stamp,
    /// The close time of the latest candle.
    until: Stamp,
}

impl<'a> Writer<'a> {
    pub(crate) fn new(
        mut file: &'a File,
        listings: &[Listing],
        readings: &[Reading],
    ) -> Result<Writer<'a>> {
        file.write_all(&[MAGIC.as_slice(), &VERSION.to_le_bytes()].concat())?;
        let (mut body, books) = (Encoder::default(), vec![Book::default(); listings.len()]);
        listings.iter().zip(readings).for_each(|(listing, reading)| body.listing(listing, reading));
        let (place, time) = (FramePosition::FIRST, Stamp(0));
        let mut writer = Writer {
            file,
            position: place,
            body,
            books,
            changes: 0,
            written: time,
            time,
            until: time,
        };
        writer.frame(LISTINGS)?;
        for original in readings.iter().flat_map(|reading| &reading.files) {
            writer.body.original(original);
            writer.frame(ORIGINAL)?;
        }
        Ok(writer)
    }

    pub(crate) fn add(&mut self, update: &MarketUpdate) -> Result<()> {
        if self.body.bytes.len() >= FRAME_BYTES {
            self.frame(UPDATES)?;
            if self.changes >= CHANGES_PER_ENTRY * self.books.iter().map(Book::size).sum::<usize>()
            {
                snapshots(&self.books, self.time).for_each(|snapshot| self.body.update(&snapshot));
                self.frame(BOOKS)?;
                self.changes = 0;
            }
        }
        self.body.update(update);
        self.changes += update.changes.len();
        self.time = update.time;
        for change in &update.changes {
            if let Change::Candle(candle) = change {
                self.until = self.until.max(candle.until);
            }
        }
        self.books[update.listing].follow(update)
    }

    pub(crate) fn end(mut self) -> Result<()> {
        self.frame(UPDATES)?;
        self.written = self.time.max(self.until);
        self.frame(END)
    }

    fn frame(&mut self, kind: u32) -> Result<()> {
        self.position.write(self.file, kind, self.written.0, &take(&mut self.body).bytes)?;
        self.written = self.time;
        Ok(())
    }
}
