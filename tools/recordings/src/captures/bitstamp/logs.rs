//! Consecutive Bitstamp logs of one market, read as a recorded market.

use std::path::PathBuf;

use anyhow::Result;
use cli_support::open::Kind;
use feed::update::Listing;
use protocol::{MILLISECOND_NS, Price, Quantity};

use super::format::{self, Entry, Record};
use super::replay::Replay;
use crate::captures::flow::{Clock, ReplayStep, ReplayedEvent, Scan};
use crate::captures::listing::{CENT, PriceStats, found, split_symbol, words_of};
use crate::formats::number::round_half_even;
use crate::lines::Lines;

/// No line names the market. It is BTC/USD unless the first file's name has another.
pub(crate) fn listings(paths: &[PathBuf], scan: &mut Scan) -> Result<Vec<Listing>> {
    let mut prices = PriceStats::default();
    let read = records(paths).try_for_each(|record| {
        let record = record?;
        scan.add(record.received_ms * MILLISECOND_NS);
        match record.entry {
            Entry::Created(order) => prices.rests(order.price),
            Entry::Snapshot(book) => {
                book.bids.iter().chain(&book.asks).for_each(|it| prices.rests(it.0))
            }
            Entry::Trade(trade) => {
                prices.trades(Price(round_half_even(&trade.price, 8).unwrap_or(0)))
            }
            Entry::Changed(_) | Entry::Deleted(_) => (),
        }
        Ok(())
    });
    let named =
        paths.first().and_then(|path| words_of(path).iter().find_map(|word| split_symbol(word)));
    let (base, quote) = named.unwrap_or_else(|| ("BTC".to_owned(), "USD".to_owned()));
    let listing = prices.listing(["bitstamp", "spot", &format!("{base}{quote}")], CENT);
    found(Vec::from_iter(listing.map(|it| Listing { base, quote, lot: Quantity(1), ..it })), read)
}

pub(crate) fn replay(paths: &[PathBuf], listings: &[Listing]) -> Result<ReplayStep> {
    let (mut records, mut replay) =
        (records(if listings.is_empty() { &[] } else { paths }), Replay::open()?);
    replay.venue.tap();
    Ok(Box::new(move |each| {
        let Some(record) = records.next().transpose()? else { return Ok(false) };
        let time_ns = record.received_ms * MILLISECOND_NS;
        if let Entry::Snapshot(snapshot) = &record.entry {
            replay.merge(snapshot);
        }
        replay.advance(record);
        replay.trim_history();
        each(ReplayedEvent { listing: 0, time_ns, venue: &mut replay.venue, lost: None });
        Ok(true)
    }))
}

fn records(paths: &[PathBuf]) -> impl Iterator<Item = Result<Record>> + use<> {
    let (mut paths, mut file, mut clock) = (Vec::from(paths).into_iter(), None, Clock::default());
    let mut next = move || loop {
        if let Some(lines) = &mut file
            && let Some(record) = format::next(lines)?
        {
            clock.advance(record.received_ms * MILLISECOND_NS).map_err(|what| lines.error(what))?;
            return Ok(Some(record));
        }
        let Some(path) = paths.next() else { return Ok(None) };
        file = Some(Lines::open(&path, Kind::Bitstamp)?);
    };
    std::iter::from_fn(move || next().transpose())
}
