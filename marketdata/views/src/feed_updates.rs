//! The updates of a feed's sources as one reader gets them: each once, with its signals and what was missed.

use std::collections::BTreeMap;

use protocol::FeedState;
use protocol::feed::{FeedMarket, FeedSymbol, FeedTraded, FeedVenue};

use crate::feed::{FeedBook, FeedSource, FeedTotals};
use crate::signals::{ObiDepths, Signals};

/// The reason for a source that is down because the log has no writer.
pub const NO_FEED_WRITER: &str = "nobody keeps the feed";

/// An update of a book, or a change of its state.
#[derive(Debug, Clone)]
pub struct FeedUpdate<'a> {
    pub source: &'a FeedSource,
    pub state: FeedState,
    /// Empty while the book is synced.
    pub reason: &'a str,
    /// The book with its update id and times; `None` unless it is synced.
    pub book: Option<&'a FeedBook>,
    /// The order flow imbalance since the reader's previous update, in units of 10^-12. `None` unless both are synced.
    pub order_flow: Option<i128>,
    /// The number of updates since the reader's previous one that it did not get. After a restart of the feed, only
    /// those since the restart are known.
    pub missed: u64,
    /// The number of the source's trades at the reader's previous update.
    pub earlier_trades: u64,
}

/// What a reader gets with each update, besides the signals.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UpdateDetails {
    /// The number of the best levels of each side.
    pub levels: u8,
    pub has_trades: bool,
}

impl UpdateDetails {
    pub const LEVELS_MAX: u8 = 100;
}

impl<'a> FeedUpdate<'a> {
    /// The current state of a source. `is_live` says whether a process writes its feed.
    pub fn current(source: &'a FeedSource, is_live: bool) -> FeedUpdate<'a> {
        let (state, reason) = match source.status() {
            _ if !is_live => (FeedState::Down, NO_FEED_WRITER),
            _ if source.is_removed() => (FeedState::Down, "the feed has restarted"),
            status => (source.state(), status.map_or("", |it| it.reason.as_str())),
        };
        let book = source.book().filter(|_| state == FeedState::Synced);
        FeedUpdate {
            source,
            state,
            reason,
            book,
            order_flow: None,
            missed: 0,
            earlier_trades: source.trade_count(),
        }
    }

    /// The venue's trades since the reader's previous update. A gap in their numbers shows that it has missed some.
    pub fn trades(&self) -> impl Iterator<Item = &'a FeedTraded> + use<'a> {
        self.source.trades_after(self.earlier_trades)
    }

    /// `None` unless the book is synced.
    pub fn signals(&self, depths: &ObiDepths) -> Option<Signals> {
        self.book.map(|book| Signals::of(book, self.source.scales(), depths))
    }
}

/// The last update that a reader got of each source.
#[derive(Debug, Clone, Default)]
pub struct FeedCursor(BTreeMap<(FeedVenue, FeedMarket, FeedSymbol), Delivered>);

#[derive(Debug, Clone, Copy)]
struct Delivered {
    totals: FeedTotals,
    state: FeedState,
    trades: u64,
}

impl FeedCursor {
    /// Returns the current state of a source, unless the reader has it already.
    pub fn next<'a>(&mut self, source: &'a FeedSource, is_live: bool) -> Option<FeedUpdate<'a>> {
        let (mut update, totals) = (FeedUpdate::current(source, is_live), source.totals());
        if source.status().is_none() || source.is_changing() && is_live {
            return None;
        }
        let definition = source.definition();
        let key = (definition.venue, definition.market, definition.symbol);
        match self.0.get(&key) {
            None => {}
            Some(before) if before.totals.began_ns != totals.began_ns => {
                update.earlier_trades = 0;
                update.missed = totals.sequence.saturating_sub(1);
            }
            Some(&Delivered { totals: before, state, trades }) => {
                update.earlier_trades = trades;
                let passed = totals.sequence.checked_sub(before.sequence)?;
                if passed == 0 && state == update.state {
                    return None;
                }
                update.missed = passed.saturating_sub(1);
                let are_synced = [state, update.state] == [FeedState::Synced; 2];
                update.order_flow =
                    are_synced.then(|| totals.order_flow.wrapping_sub(before.order_flow));
            }
        }
        self.0.insert(key, Delivered { totals, state: update.state, trades: source.trade_count() });
        Some(update)
    }
}
