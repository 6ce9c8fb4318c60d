//! The rows that one query has read from the history database, so that it can show a later moment without waiting for
//! the database again.
//!
//! By then the views may have evicted more rows, so the rows that follow each page are read as well. The cache returns
//! what the database would, or else fails with [`HistoryError::Behind`].

use accounts::{Fill, Order, OrderList, Owner, Page};
use gateway_core::state::link::HistoryPoint;
use gateway_core::state::{HistoryError, HistoryStore};
use marketdata::{AggregateTrade, Bar, Interval, TradeRow};
use protocol::command::AccountName;
use protocol::instrument::Symbol;
use protocol::{AccountId, Price, Stamp};

/// The most rows that are read behind a page.
const FOLLOWING_ROWS_MAX: usize = 1_000;

type Span = (Stamp, Stamp);
type Bars = (Option<Price>, Vec<Bar>);

/// A query always asks for the same account and symbol, so only pages and spans are compared.
#[derive(Default)]
pub(super) struct CachedRows {
    /// The point that the database had reached before the rows were read.
    written: Option<HistoryPoint>,
    orders: Option<CachedPage<Order>>,
    fills: Option<CachedPage<Fill>>,
    trades: Option<CachedPage<TradeRow>>,
    aggregate_trades: Option<CachedPage<AggregateTrade>>,
    order_lists: Option<(Page, Vec<(OrderList, Symbol)>)>,
    first_trade: Option<((), Option<Stamp>)>,
    bars: Option<(Span, Bars)>,
}

impl CachedRows {
    /// Returns a store that reads from the database, and keeps the rows here.
    pub(super) fn filling<'a>(&'a mut self, database: &'a mut dyn HistoryStore) -> Cache<'a> {
        Cache { rows: self, source: Source::Database(database) }
    }

    /// Returns a store that has only these rows, and never blocks.
    pub(super) fn reading(&mut self) -> Cache<'_> {
        Cache { rows: self, source: Source::Cache { is_behind: false } }
    }
}

pub(super) struct Cache<'a> {
    rows: &'a mut CachedRows,
    source: Source<'a>,
}

enum Source<'a> {
    Database(&'a mut dyn HistoryStore),
    /// `is_behind`: the views have evicted rows that the database did not have yet.
    Cache {
        is_behind: bool,
    },
}

/// A row whose id rises with its time.
trait Row: Clone {
    fn stamp(&self) -> Stamp;

    /// Whether it can no longer change.
    fn is_final(&self) -> bool {
        true
    }
}

impl Row for Order {
    fn stamp(&self) -> Stamp {
        self.created
    }

    fn is_final(&self) -> bool {
        !self.is_open()
    }
}

impl Row for Fill {
    fn stamp(&self) -> Stamp {
        self.stamp
    }
}

impl Row for TradeRow {
    fn stamp(&self) -> Stamp {
        self.stamp
    }
}

impl Row for AggregateTrade {
    fn stamp(&self) -> Stamp {
        self.stamp
    }
}

struct CachedPage<T> {
    page: Page,
    rows: Vec<T>,
    /// The first rows after the end of the page. They are not read if a later end would add none to it.
    following: Vec<T>,
}

impl<T: Row> CachedPage<T> {
    fn read(
        page: Page,
        mut read: impl FnMut(&Page) -> Result<Vec<T>, HistoryError>,
    ) -> Result<CachedPage<T>, HistoryError> {
        let mut cached = CachedPage { page, rows: read(&page)?, following: Vec::new() };
        if !cached.is_full() && page.end < Stamp::NEVER {
            cached.following = read(&Page {
                start: page.start.max(Stamp(page.end.0 + 1)),
                end: Stamp::NEVER,
                is_from_start: true,
                limit: FOLLOWING_ROWS_MAX,
                ..page
            })?;
        }
        Ok(cached)
    }

    /// Whether no later row can enter the page.
    fn is_full(&self) -> bool {
        self.page.is_from_start && self.rows.len() == self.page.limit
    }

    /// Returns the rows of a page that differs at most by a later end, if they are all here.
    fn get(&self, page: &Page, is_behind: bool) -> Option<Vec<T>> {
        if page.up_to(self.page.end) != self.page {
            return None;
        }
        let is_complete = self.is_full() || *page == self.page && page.end < Stamp::NEVER;
        if is_behind && !(is_complete && self.rows.iter().all(T::is_final)) {
            return None;
        }
        let last_read = self.following.get(FOLLOWING_ROWS_MAX - 1);
        if last_read.is_some_and(|last| last.stamp() <= page.end) {
            return None;
        }
        let following = self.following.iter().filter(|row| row.stamp() <= page.end);
        Some(page.cut(self.rows.iter().chain(following).cloned()))
    }
}

impl Source<'_> {
    fn page<T: Row>(
        &mut self,
        cached: &mut Option<CachedPage<T>>,
        page: &Page,
        read: impl Fn(&mut dyn HistoryStore, &Page) -> Result<Vec<T>, HistoryError>,
    ) -> Result<Vec<T>, HistoryError> {
        match self {
            Source::Database(database) => {
                let read = CachedPage::read(*page, |page| read(*database, page))?;
                Ok(cached.insert(read).rows.clone())
            }
            Source::Cache { is_behind } => {
                let rows = cached.as_ref().and_then(|cached| cached.get(page, *is_behind));
                rows.ok_or(HistoryError::Behind)
            }
        }
    }

    /// For results that the cache has only under the same key.
    fn value<K: PartialEq, T: Clone>(
        &mut self,
        cached: &mut Option<(K, T)>,
        key: K,
        read: impl FnOnce(&mut dyn HistoryStore) -> Result<T, HistoryError>,
    ) -> Result<T, HistoryError> {
        match (self, cached) {
            (Source::Database(database), cached) => {
                let value = read(*database)?;
                *cached = Some((key, value.clone()));
                Ok(value)
            }
            (Source::Cache { is_behind: false }, Some((known, value))) if *known == key => {
                Ok(value.clone())
            }
            (Source::Cache { .. }, _) => Err(HistoryError::Behind),
        }
    }
}

impl HistoryStore for Cache<'_> {
    fn wait_for(&mut self, moment: HistoryPoint) -> Result<(), HistoryError> {
        match &mut self.source {
            Source::Database(database) => {
                database.wait_for(moment)?;
                self.rows.written = database.written()?;
            }
            // The missing rows may not belong to the result, so this is no error yet.
            Source::Cache { is_behind } => {
                *is_behind = self.rows.written.is_none_or(|written| {
                    written.before < moment.before && written.sequence < moment.sequence
                });
            }
        }
        Ok(())
    }

    fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, HistoryError> {
        self.source.page(&mut self.rows.orders, page, |database, page| database.orders(of, page))
    }

    fn order_lists(
        &mut self,
        of: (AccountId, AccountName),
        page: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, HistoryError> {
        let cached = &mut self.rows.order_lists;
        self.source.value(cached, *page, |database| database.order_lists(of, page))
    }

    fn fills(&mut self, of: &Owner, order: u64, page: &Page) -> Result<Vec<Fill>, HistoryError> {
        let cached = &mut self.rows.fills;
        self.source.page(cached, page, |database, page| database.fills(of, order, page))
    }

    fn trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<TradeRow>, HistoryError> {
        self.source.page(&mut self.rows.trades, page, |database, page| database.trades(of, page))
    }

    fn aggregate_trades(
        &mut self,
        of: Symbol,
        page: &Page,
    ) -> Result<Vec<AggregateTrade>, HistoryError> {
        let cached = &mut self.rows.aggregate_trades;
        self.source.page(cached, page, |database, page| database.aggregate_trades(of, page))
    }

    fn first_trade(&mut self, of: Symbol) -> Result<Option<Stamp>, HistoryError> {
        self.source.value(&mut self.rows.first_trade, (), |database| database.first_trade(of))
    }

    fn bars(&mut self, of: Symbol, interval: Interval, span: Span) -> Result<Bars, HistoryError> {
        self.source.value(&mut self.rows.bars, span, |database| database.bars(of, interval, span))
    }
}

#[cfg(test)]
mod tests {
    use protocol::random::Random;

    use super::*;

    /// Its id is its time.
    #[derive(Debug, Clone, PartialEq)]
    struct TestRow {
        stamp: u64,
        is_open: bool,
    }

    impl Row for TestRow {
        fn stamp(&self) -> Stamp {
            Stamp(self.stamp)
        }

        fn is_final(&self) -> bool {
            !self.is_open
        }
    }

    /// Reads from a table that is written up to `written`. Each hundredth row stays open until 3,000.
    fn read(written: u64, page: &Page) -> Vec<TestRow> {
        let stamps = (1..=written).filter(|stamp| page.holds(*stamp, Stamp(*stamp)));
        let row = |stamp| TestRow { stamp, is_open: stamp % 100 == 0 && written < 3_000 };
        page.cut(stamps.map(row))
    }

    #[test]
    fn a_cached_page_has_the_rows_of_the_database_or_none() {
        let mut random = Random::new(1);
        let mut hits = 0;
        for _ in 0..1_000 {
            let end = random.between(1, 1_000);
            let page = Page {
                from: random.below(1_000),
                start: Stamp(random.below(500)),
                end: Stamp(end),
                is_from_start: random.chance(1, 2),
                limit: random.between(1, 200) as usize,
            };
            let written = end + random.below(1_500);
            let cached = CachedPage::read(page, |page| Ok(read(written, page))).unwrap();
            let later = Page { end: Stamp(end + random.below(1_500)), ..page };
            let is_behind = later.end.0 > written;
            let Some(rows) = cached.get(&later, is_behind) else {
                assert!(is_behind || later.end.0 >= end + FOLLOWING_ROWS_MAX as u64, "{later:?}");
                continue;
            };
            assert_eq!(rows, read(if is_behind { 3_000 } else { written }, &later), "{later:?}");
            hits += 1;
        }
        assert!(hits > 300, "{hits}");
    }
}
