//! Conversion of the output of sessions to [`MarketUpdate`]s. It does no I/O.
//!
//! A book is evaluated once all changes from one message are applied. So a snapshot and the updates that were
//! buffered for it become one update, and a book that the same message shows to be wrong is never emitted.
//! Sessions should have [`is_traded`](crate::session::SessionOptions::is_traded) set.

mod levels;
mod seen_trades;

use protocol::Stamp;
use protocol::feed::{FeedEvent, FeedSourceDefined, FeedState, FeedStatusChanged};
use rustc_hash::FxHashMap;

use crate::adapter::{Mark, ParsedMark, Trade};
use crate::book::Scales;
use crate::decimal::Decimal;
use crate::multiplier;
use crate::update::{Change, Listing, MARK_VALID_NS, MarketUpdate};
use levels::Levels;
pub use seen_trades::SeenTrades;

/// Converts the sources that its listings name, and ignores the others.
///
/// **Invariants:** the times of updates never decrease; a listing has levels and trades only between a
/// `Change::Snapshot` and the next [`Change::Lost`], and only from one source.
#[derive(Debug)]
pub struct Normalizer {
    listed: Vec<ListingState>,
    sources: FxHashMap<u32, SourceState>,
    /// The sources that the current message affects.
    touched: Vec<u32>,
    clock_ns: u64,
    /// A mark price is valid for this long.
    pub mark_valid_ns: u64,
}

#[derive(Debug)]
struct ListingState {
    listing: Listing,
    /// The source whose book is emitted. If two connections have the symbol, the later snapshot wins.
    shown: Option<u32>,
    /// The last emitted reason for having no book.
    reason: String,
    trades: SeenTrades,
}

#[derive(Debug, Default)]
struct SourceState {
    listing: usize,
    levels: Levels,
    is_synced: bool,
    /// The reason why it was out of sync at some point of the current message.
    desync_reason: Option<String>,
    /// `None` if there is no book, or if a message is only partly applied.
    update_id: Option<u64>,
    is_updated: bool,
    is_reset: bool,
}

impl Normalizer {
    pub fn new(listings: Vec<Listing>) -> Normalizer {
        let listed = |listing| ListingState {
            listing,
            shown: None,
            reason: String::new(),
            trades: SeenTrades::default(),
        };
        let listed = listings.into_iter().map(listed).collect();
        Normalizer {
            listed,
            sources: FxHashMap::default(),
            touched: Vec::new(),
            clock_ns: 0,
            mark_valid_ns: MARK_VALID_NS,
        }
    }

    /// Takes all changes from one message, and appends the resulting updates. A loss of the book is emitted
    /// again if its reason changes. A book update that changes nothing becomes an update without changes.
    pub fn changes(
        &mut self,
        receive_ns: u64,
        changes: &[FeedEvent],
        updates: &mut Vec<MarketUpdate>,
    ) {
        for change in changes {
            self.apply(change);
        }
        let time = self.time(receive_ns);
        for id in self.touched.drain(..) {
            let Some(source) = self.sources.get_mut(&id) else { continue };
            let listing = source.listing;
            let Some(listed) = self.listed.get_mut(listing) else { continue };
            let lost = source.desync_reason.take().and_then(|reason| listed.lose(id, reason));
            let contents = lost.into_iter().chain(listed.follow(id, source));
            updates.extend(contents.map(|(update_id, changes)| MarketUpdate {
                listing,
                time,
                update_id,
                changes,
            }));
        }
    }

    /// Appends the update for a trade, unless it is a duplicate, its book is lost, or its numbers do not fit.
    pub fn trade(&mut self, trade: &Trade, updates: &mut Vec<MarketUpdate>) {
        let time = self.time(trade.receive_ns);
        let Some(&SourceState { listing, .. }) = self.sources.get(&trade.source) else { return };
        let change = self.listed.get_mut(listing).and_then(|listed| listed.trade(trade));
        updates.extend(change.map(|change| MarketUpdate {
            listing,
            time,
            update_id: 0,
            changes: vec![change],
        }));
    }

    /// Appends the update for a mark price, also while the book is lost.
    pub fn mark(&mut self, mark: &Mark, updates: &mut Vec<MarketUpdate>) {
        let Some(&SourceState { listing, .. }) = self.sources.get(&mark.source) else { return };
        let Some(listed) = self.listed.get(listing) else { return };
        let price =
            |it: Decimal| multiplier::price(it.digits, it.places, listed.listing.multiplier);
        let time = Stamp(self.clock_ns.max(mark.receive_ns));
        let ParsedMark { mark, index, funding_rate: rate, funding_ns, .. } = mark.prices;
        let Some(mark) = price(mark).filter(|it| !it.is_zero()) else { return };
        let index = index.and_then(price).unwrap_or_default();
        let changes = vec![
            Change::Mark { mark, index, until: Stamp(time.0.saturating_add(self.mark_valid_ns)) },
            Change::FundingRate { rate, time: Stamp(funding_ns) },
        ];
        self.clock_ns = time.0;
        updates.push(MarketUpdate { listing, time, update_id: 0, changes });
    }

    fn time(&mut self, receive_ns: u64) -> Stamp {
        self.clock_ns = self.clock_ns.max(receive_ns);
        Stamp(self.clock_ns)
    }

    /// `None` if the change is not for a tracked source.
    fn apply(&mut self, change: &FeedEvent) -> Option<()> {
        match change {
            FeedEvent::FeedCheckpointBegan(_)
            | FeedEvent::FeedChannelChanged(_)
            | FeedEvent::FeedDepthChanged(_)
            | FeedEvent::FeedTraded(_)
            | FeedEvent::FeedSourceRestored(_) => {}
            FeedEvent::FeedSourceDefined(defined) => self.define(defined)?,
            FeedEvent::FeedStatusChanged(status) => self.apply_status(status)?,
            FeedEvent::FeedBookReset(reset) => {
                let source = self.touch(reset.source)?;
                source.levels.clear();
                (source.update_id, source.is_reset) = (None, true);
            }
            FeedEvent::FeedLevelChanged(level) => {
                let source = self.touch(level.source)?;
                source.levels.set(level.side, level.price, level.quantity);
                source.update_id = None;
            }
            FeedEvent::FeedBookCommitted(committed) => {
                let source = self.touch(committed.source)?;
                (source.update_id, source.is_updated) = (Some(committed.update), true);
            }
        }
        Some(())
    }

    fn touch(&mut self, id: u32) -> Option<&mut SourceState> {
        let source = self.sources.get_mut(&id)?;
        if self.touched.last() != Some(&id) {
            self.touched.push(id);
        }
        Some(source)
    }

    fn define(&mut self, defined: &FeedSourceDefined) -> Option<()> {
        let name = [defined.venue.as_str(), defined.market.as_str(), defined.symbol.as_str()];
        let mut listings = self.listed.iter().map(|it| &it.listing).enumerate();
        let (at, listing) = listings.find(|(_, it)| [&it.venue, &it.market, &it.symbol] == name)?;
        let scales = Scales { price: defined.price_scale, quantity: defined.quantity_scale };
        let source = self.sources.entry(defined.source).or_default();
        (source.listing, source.update_id) = (at, None);
        source.levels = Levels::new(scales, listing.multiplier);
        Some(())
    }

    fn apply_status(&mut self, status: &FeedStatusChanged) -> Option<()> {
        let source = self.touch(status.source)?;
        source.is_synced = status.state == FeedState::Synced;
        if !source.is_synced {
            source.desync_reason = Some(match status.reason.as_str() {
                "" => status.state.as_str().to_owned(),
                reason => format!("{}: {reason}", status.state.as_str()),
            });
        }
        let listing = source.listing;
        let listed = self.listed.get_mut(listing)?;
        if status.state == FeedState::Connecting
            && listed.shown.is_none_or(|it| it == status.source)
        {
            // The server of the next connection may restart its trade ids.
            listed.trades = SeenTrades::default();
        }
        Some(())
    }
}

/// The update id and the changes of a [`MarketUpdate`].
type UpdateContent = (u64, Vec<Change>);

impl ListingState {
    fn lose(&mut self, id: u32, reason: String) -> Option<UpdateContent> {
        if self.shown.map_or(self.reason == reason, |shown| shown != id) {
            return None;
        }
        self.shown = None;
        self.reason.clone_from(&reason);
        Some((0, vec![Change::Lost { reason }]))
    }

    fn follow(&mut self, id: u32, source: &mut SourceState) -> Option<UpdateContent> {
        let update_id = source.update_id?;
        let is_snapshot = std::mem::take(&mut source.is_reset) || self.shown.is_none();
        let is_updated = std::mem::take(&mut source.is_updated) && self.shown == Some(id);
        let changes = match source.is_synced {
            true if is_snapshot => Some(source.levels.snapshot()),
            true if is_updated => Some(source.levels.changed()),
            _ => None,
        };
        source.levels.clear_changes();
        match changes? {
            Ok(changes) => {
                self.shown = Some(id);
                Some((update_id, changes))
            }
            Err(reason) => self.lose(id, reason),
        }
    }

    fn trade(&mut self, trade: &Trade) -> Option<Change> {
        if self.shown.is_none() {
            // A renewed connection may deliver it again, after the book and newer trades.
            self.trades.skip(trade);
        }
        let Trade { scales, taker, .. } = *trade;
        let price = multiplier::price(trade.price.into(), scales.price, self.listing.multiplier)?;
        let quantity =
            multiplier::quantity(trade.quantity, scales.quantity, self.listing.multiplier)?;
        let is_wanted = self.shown == Some(trade.source) && !price.is_zero() && !quantity.is_zero();
        (is_wanted && self.trades.is_first(trade)).then_some(Change::Trade {
            taker,
            price,
            quantity,
        })
    }
}
