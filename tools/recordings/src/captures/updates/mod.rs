//! Conversion of captures to [`MarketUpdate`]s: feeds by price level, and the other formats by order, taken
//! from their replay through the engine.

mod feeds;
mod survey;

use std::path::PathBuf;

use anyhow::{Result, bail, ensure};
use feed::update::{Listing, MarketUpdate};
use protocol::{Price, Quantity, Side, Stamp};

use crate::captures::flow::{ReplayStep, ReplayedEvent, Scan};
use crate::captures::{bitstamp, cme, lobster};
use crate::part::{UpdateIterator, in_batches};

/// The format of a set of files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// The input of `outcry feed replay`, and the metadata of its symbols; merged by time.
    Feed,
    /// Pairs of files or zip archives, of any symbols and days, in any order.
    Lobster,
    /// Logs of one market, in order of time.
    Bitstamp,
    /// Databento's market by order as CSV, in order of time.
    Mbo,
}

/// Reads the files to their end or up to their damage, which only a replay reports.
///
/// Errors: the data before the damage contains no listing.
pub fn listings(kind: Kind, paths: &[PathBuf]) -> Result<Vec<Listing>> {
    listings_and_end(kind, paths).map(|(listings, _)| listings)
}

/// Like [`listings`], and also returns the time of the last row or message. No update is later.
pub fn listings_and_end(kind: Kind, paths: &[PathBuf]) -> Result<(Vec<Listing>, Stamp)> {
    let scan = &mut Scan::new();
    let Some(first) = paths.first() else { bail!("no file is named") };
    let listings = match kind {
        Kind::Feed => survey::listings(paths, scan)?,
        Kind::Lobster => lobster::days::listings(paths, scan)?,
        Kind::Bitstamp => bitstamp::logs::listings(paths, scan)?,
        Kind::Mbo => cme::instruments::listings(paths, scan)?,
    };
    ensure!(!listings.is_empty(), "{}: holds no order; name another recording", first.display());
    Ok((listings, Stamp(scan.end_ns)))
}

/// Returns the updates of some or all of the files' [`listings`]. The first update of each book is a snapshot,
/// and times never decrease.
///
/// An error names the file and the line, and comes after all updates before it.
pub fn updates(kind: Kind, paths: &[PathBuf], listings: &[Listing]) -> Result<UpdateIterator> {
    if kind == Kind::Feed {
        return feeds::updates(paths, listings);
    }
    let (mut step, mut time) = (replay(kind, paths, listings)?, Stamp(0));
    Ok(in_batches(move |out| {
        step(&mut |ReplayedEvent { listing, time_ns, venue, lost }| {
            time = time.max(Stamp(time_ns));
            let batches = venue.take_changes(lost).into_iter();
            out.extend(batches.map(|changes| MarketUpdate {
                listing,
                time,
                update_id: 0,
                changes,
            }));
        })
    }))
}

/// Taker's side, price and quantity of the engine's trades in the replay of all listings.
pub fn replayed_trades(kind: Kind, paths: &[PathBuf]) -> Result<Vec<(Side, Price, Quantity)>> {
    let mut trades = Vec::new();
    let mut step = replay(kind, paths, &listings(kind, paths)?)?;
    while step(&mut |ReplayedEvent { venue, lost, .. }| {
        trades.extend(venue.pending_trades().map(|it| (it.taker_side, it.price, it.quantity)));
        venue.take_changes(lost);
    })? {}
    Ok(trades)
}

fn replay(kind: Kind, paths: &[PathBuf], listings: &[Listing]) -> Result<ReplayStep> {
    match kind {
        Kind::Feed => bail!("a feed has no orders that the engine could replay"),
        Kind::Lobster => lobster::days::replay(paths, listings),
        Kind::Bitstamp => bitstamp::logs::replay(paths, listings),
        Kind::Mbo => cme::instruments::replay(paths, listings),
    }
}
