//! Paginated history for the API: orders, order lists, trades and candles.
//!
//! Ids and times increase together, so a time range is an id range, whose start is found by binary search.

use std::thread;
use std::time::{Duration, Instant};

use accounts::{Fill, Order, OrderList, Owner, Page};
use bus::Fingerprint;
use marketdata::{AggregateTrade, Bar, Interval, TradeRow};
use protocol::command::AccountName;
use protocol::instrument::Symbol;
use protocol::{
    AccountId, AggregateTradeId, OrderId, OrderListId, Price, Quantity, SECOND_NS, Side, Stamp,
    TradeId,
};

use super::error::Error;
use super::file::open_report;
use crate::database::Database;
use crate::names::{Ids, Names};
use crate::save;
use crate::tables::*;
use crate::target::Target;
use crate::value::{Row, quoted};

/// The interval between two checks of the tables' progress.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The number of trades that are read at once if it is unknown how many are needed.
const TRADES_AT_ONCE: usize = 4_000;
/// The largest number that a column of ids or times holds.
const COLUMN_MAX: u64 = i64::MAX as u64;

/// Reads the tables for the API.
pub struct History {
    database: Box<dyn Database + Send>,
    ids: Ids,
}

/// The rows of one table that share a key prefix, sorted by an increasing id.
#[derive(Clone, Copy)]
struct SortedRows<'a> {
    table: &'static Table,
    /// The condition that selects exactly these rows.
    only: &'a str,
    id: &'static str,
    /// The columns that sort rows with the same id.
    then: &'static [&'static str],
    /// Another column that increases with the id.
    along: &'static str,
}

impl SortedRows<'_> {
    /// The condition for the first or last `limit` rows with ids in `from..until`.
    fn between(&self, (from, until): (u64, u64), is_from_start: bool, limit: usize) -> String {
        let SortedRows { only, id, then, .. } = self;
        let down = if is_from_start { "" } else { " DESC" };
        let then: String = then.iter().map(|column| format!(", {column}{down}")).collect();
        let (from, until) = (from.min(COLUMN_MAX), until.min(COLUMN_MAX));
        format!(
            "{only} AND {id} >= {from} AND {id} < {until} ORDER BY {id}{down}{then} LIMIT {limit}"
        )
    }
}

/// Opens the history for the API.
pub fn history(report: &Target) -> Result<History, Error> {
    Ok(History { database: open_report(report)?, ids: Ids::of(&Names::default()) })
}

impl History {
    /// Identifies the log that the rows are from. `None` if there are no rows.
    pub fn fingerprint(&mut self) -> Result<Option<Fingerprint>, Error> {
        Ok(save::progress(self.database.as_mut())?.map(|it| it.fingerprint()))
    }

    /// Waits until the tables hold all commands with earlier stamps, or all up to the sequence. Returns false if
    /// the deadline passes first.
    pub fn wait_for(
        &mut self,
        before: Stamp,
        sequence: u64,
        deadline: Instant,
    ) -> Result<bool, Error> {
        loop {
            if self.written()?.is_some_and(|(stamp, last)| stamp >= before || last >= sequence) {
                return Ok(true);
            }
            if Instant::now() >= deadline {
                return Ok(false);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// The stamp and the sequence of the last command that the tables hold.
    pub fn written(&mut self) -> Result<Option<(Stamp, u64)>, Error> {
        let progress = save::progress(self.database.as_mut())?;
        Ok(progress.map(|progress| (progress.stamp, progress.sequence)))
    }

    /// An account's orders on an instrument, by the time at which they were placed.
    pub fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, Error> {
        self.load_ids(of.symbol.as_str(), (of.account, of.name))?;
        let only = owned(of);
        let orders =
            SortedRows { table: &ORDERS, only: &only, id: "order_id", then: &[], along: "created" };
        self.page(orders, page, save::order)
    }

    /// An account's fills on an instrument. Only those of `order`, unless it is 0.
    pub fn fills(&mut self, of: &Owner, order: u64, page: &Page) -> Result<Vec<Fill>, Error> {
        self.load_ids(of.symbol.as_str(), (of.account, of.name))?;
        let only =
            if order == 0 { owned(of) } else { format!("order_id = {}", order.min(COLUMN_MAX)) };
        let (table, id, then) = (&EXECUTIONS, "trade_id", &["execution_id"]);
        let fills = SortedRows { table, only: &only, id, then, along: "time" };
        let found = self.page(fills, page, |row, ids| Some((is_of(row, of), fill(row, ids)?)))?;
        // The order may be somebody else's.
        Ok(found.into_iter().filter_map(|(is_own, fill)| is_own.then_some(fill)).collect())
    }

    /// An account's order lists with their symbols, by the time of their latest change.
    pub fn order_lists(
        &mut self,
        of: (AccountId, AccountName),
        page: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, Error> {
        self.ids.add_account(of.1.as_str(), of.0);
        let mut lists = match self.lists(of.1, page) {
            // One of the lists may be on an instrument whose name is not loaded yet.
            Err(Error::Report(crate::Error::Row { .. })) => {
                self.load_ids("", of)?;
                self.lists(of.1, page)?
            }
            lists => lists?,
        };
        self.name_orders(&mut lists)?;
        Ok(lists)
    }

    fn lists(&mut self, name: AccountName, page: &Page) -> Result<Vec<(OrderList, Symbol)>, Error> {
        let only = format!(
            "account = {} AND updated_ns >= {} AND updated_ns <= {}",
            quoted(name.as_str()),
            page.start.0.min(COLUMN_MAX),
            page.end.0.min(COLUMN_MAX),
        );
        let (table, id) = (&ORDER_LISTS, "order_list_id");
        let lists = SortedRows { table, only: &only, id, then: &[], along: "created" };
        // The times are in the condition, because the times of the latest changes do not increase with the ids.
        let page = Page { start: Stamp(0), end: Stamp::NEVER, ..*page };
        self.page(lists, &page, |row, ids| {
            let list = save::list(row, ids)?;
            let mut shown = OrderList::of(&list.event, list.updated);
            shown.is_done = list.is_done;
            Some((shown, row.inline("symbol")?))
        })
    }

    /// Adds the client order ids of the lists' orders, which the lists' rows lack.
    fn name_orders(&mut self, lists: &mut [(OrderList, Symbol)]) -> Result<(), Error> {
        let orders = lists.iter().flat_map(|(list, _)| list.legs());
        let orders: Vec<String> = orders.map(|leg| leg.order.0.to_string()).collect();
        if orders.is_empty() {
            return Ok(());
        }
        let only = format!("order_id IN ({})", orders.join(", "));
        let named = self.read(&ORDERS, &only, |row, _| {
            let order = OrderId(row.integer("order_id")?);
            Some((order, row.inline("client_order_id")?))
        })?;
        for (list, _) in lists {
            for (order, name) in &named {
                list.name(*order, *name);
            }
        }
        Ok(())
    }

    pub fn trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<TradeRow>, Error> {
        let only = format!("symbol = {}", quoted(of.as_str()));
        self.page(trades(&only), page, |row, _| trade(row))
    }

    /// Ids and times are those of the aggregates.
    pub fn aggregate_trades(
        &mut self,
        of: Symbol,
        page: &Page,
    ) -> Result<Vec<AggregateTrade>, Error> {
        let only = format!("symbol = {}", quoted(of.as_str()));
        let by_aggregate = SortedRows { along: "aggregate_trade_id", ..trades(&only) };
        let (mut from, mut until) = self.span(trades(&only), page)?;
        from = from.max(self.first(by_aggregate, page.from)?);
        let mut found: Vec<AggregateTrade> = Vec::new();
        // The last one that is found may have more trades.
        while from < until && found.len() <= page.limit {
            let only = trades(&only).between((from, until), page.is_from_start, TRADES_AT_ONCE);
            let rows = self.read(&TRADES, &only, |row, _| trade(row))?;
            let Some(last) = rows.last() else { break };
            match page.is_from_start {
                true => from = last.id.0 + 1,
                false => until = last.id.0,
            }
            rows.iter().for_each(|row| gather(&mut found, row, page.is_from_start));
        }
        found.truncate(page.limit);
        if !page.is_from_start {
            found.reverse();
        }
        Ok(found)
    }

    /// When an instrument was first traded, as far as the tables know.
    pub fn first_trade(&mut self, of: Symbol) -> Result<Option<Stamp>, Error> {
        let only = format!("symbol = {} ORDER BY trade_id LIMIT 1", quoted(of.as_str()));
        Ok(self.read(&TRADES, &only, |row, _| trade(row))?.pop().map(|first| first.stamp))
    }

    /// The last price before a time range, and the bars within it, in this interval or a finer one. The end of
    /// the range is excluded.
    pub fn bars(
        &mut self,
        of: Symbol,
        interval: Interval,
        (start, end): (Stamp, Stamp),
    ) -> Result<(Option<Price>, Vec<Bar>), Error> {
        let symbol = quoted(of.as_str());
        let kept = match interval {
            Interval::Seconds1 => return self.seconds(&format!("symbol = {symbol}"), (start, end)),
            it if it < Interval::Hours1 => Interval::Minutes1,
            it if it < Interval::Days1 => Interval::Hours1,
            _ => Interval::Days1,
        };
        self.load_ids(of.as_str(), (AccountId::NONE, AccountName::EMPTY))?;
        let only = format!("symbol = {symbol} AND interval = '{kept}'");
        let (start, end) = (start.0.min(COLUMN_MAX), end.0.min(COLUMN_MAX));
        let before = format!("{only} AND opened_ns < {start} ORDER BY opened_ns DESC LIMIT 1");
        let within =
            format!("{only} AND opened_ns >= {start} AND opened_ns < {end} ORDER BY opened_ns");
        let bar = |row: Row<'_>, ids: &Ids| save::candle(row, ids).map(|(_, bar)| bar);
        let before = self.read(&CANDLES, &before, bar)?.pop();
        Ok((before.map(|bar| bar.close), self.read(&CANDLES, &within, bar)?))
    }

    /// Builds bars of one second from the trades.
    fn seconds(
        &mut self,
        only: &str,
        (start, end): (Stamp, Stamp),
    ) -> Result<(Option<Price>, Vec<Bar>), Error> {
        let trades = trades(only);
        let (from, until) = (self.first(trades, start.0)?, self.first(trades, end.0)?);
        let before = trades.between((0, from), false, 1);
        let before = self.read(&TRADES, &before, |row, _| trade(row))?.pop();
        let within = trades.between((from, until), true, i64::MAX as usize);
        let mut bars: Vec<Bar> = Vec::new();
        self.database.read(&TRADES, &within, &mut |row| {
            let trade = trade(row)?;
            let open_stamp = Stamp(trade.stamp.0 - trade.stamp.0 % SECOND_NS);
            let bar = Bar { open_stamp, ..Bar::of(&trade) };
            match bars.last_mut().filter(|last| last.open_stamp == open_stamp) {
                Some(last) => last.merge(&bar),
                None => bars.push(bar),
            }
            Some(())
        })?;
        Ok((before.map(|trade| trade.price), bars))
    }

    /// A page of rows, by increasing id.
    fn page<T>(
        &mut self,
        rows: SortedRows<'_>,
        page: &Page,
        read: impl Fn(Row<'_>, &Ids) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        let (from, until) = self.span(rows, page)?;
        let from = from.max(page.from);
        if from >= until {
            return Ok(Vec::new());
        }
        let only = rows.between((from, until), page.is_from_start, page.limit);
        let mut found = self.read(rows.table, &only, read)?;
        if !page.is_from_start {
            found.reverse();
        }
        Ok(found)
    }

    /// The id range of a page's time range. The end is excluded.
    fn span(&mut self, rows: SortedRows<'_>, page: &Page) -> Result<(u64, u64), Error> {
        let from = if page.start == Stamp(0) { 0 } else { self.first(rows, page.start.0)? };
        let until = match page.end {
            Stamp::NEVER => COLUMN_MAX,
            Stamp(end) => self.first(rows, end + 1)?,
        };
        Ok((from, until))
    }

    /// The lowest id at which the column `along` is at least `least`. If there is none, an id above all others.
    fn first(&mut self, rows: SortedRows<'_>, least: u64) -> Result<u64, Error> {
        if least == 0 {
            return Ok(0);
        }
        let SortedRows { table, along, id, .. } = rows;
        let read = |row: Row<'_>, _: &Ids| Some((row.integer(id)?, row.integer(along)?));
        let last = self.read(table, &rows.between((0, COLUMN_MAX), false, 1), read)?.pop();
        let Some((last, most)) = last else { return Ok(0) };
        if most < least {
            return Ok(last + 1);
        }
        let (mut low, mut high, mut found) = (0, last, last);
        while low < high {
            let middle = low + (high - low) / 2;
            let next = self.read(table, &rows.between((middle, COLUMN_MAX), true, 1), read)?.pop();
            match next {
                Some((id, value)) if value < least => low = id + 1,
                Some((id, _)) => (found, high) = (id, middle),
                None => high = middle,
            }
        }
        Ok(found)
    }

    fn read<T>(
        &mut self,
        table: &'static Table,
        only: &str,
        read: impl Fn(Row<'_>, &Ids) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        let database: &mut dyn Database = self.database.as_mut();
        Ok(database.rows(table, only, |row| read(row, &self.ids))?)
    }

    /// Loads the ids of the symbol and the account before rows with these names are read.
    fn load_ids(
        &mut self,
        symbol: &str,
        (account, name): (AccountId, AccountName),
    ) -> Result<(), Error> {
        if self.ids.instrument(symbol).is_none() {
            self.load_names()?;
        }
        self.ids.add_account(name.as_str(), account);
        Ok(())
    }

    /// Reads the names of all assets and instruments.
    fn load_names(&mut self) -> Result<(), Error> {
        let mut names = Names::default();
        self.database.read(&ASSETS, "", &mut |row| {
            let name = row.inline("asset")?;
            names.put_asset(protocol::AssetId(row.small("asset_id")?), name);
            Some(())
        })?;
        self.database.read(&INSTRUMENTS, "", &mut |row| {
            let symbol = row.inline("symbol")?;
            names.put_symbol(protocol::InstrumentId(row.small("instrument_id")?), symbol);
            Some(())
        })?;
        self.ids = Ids::of(&names);
        Ok(())
    }
}

fn owned(of: &Owner) -> String {
    format!("account = {} AND symbol = {}", quoted(of.name.as_str()), quoted(of.symbol.as_str()))
}

fn is_of(row: Row<'_>, of: &Owner) -> bool {
    row.text("account") == Some(of.name.as_str()) && row.text("symbol") == Some(of.symbol.as_str())
}

fn trades(only: &str) -> SortedRows<'_> {
    SortedRows { table: &TRADES, only, id: "trade_id", then: &[], along: "time" }
}

/// Adds a trade to the aggregates found so far, which come before or after it.
fn gather(found: &mut Vec<AggregateTrade>, row: &TradeRow, is_forward: bool) {
    match found.last_mut().filter(|last| last.id == row.aggregate) {
        Some(last) if is_forward => last.add(row),
        Some(last) => {
            let mut whole = AggregateTrade::of(row);
            whole.quantity += last.quantity;
            whole.last_trade = last.last_trade;
            *last = whole;
        }
        None => found.push(AggregateTrade::of(row)),
    }
}

fn trade(row: Row<'_>) -> Option<TradeRow> {
    Some(TradeRow {
        id: TradeId(row.integer("trade_id")?),
        aggregate: AggregateTradeId(row.integer("aggregate_trade_id")?),
        price: Price(row.integer("price")?),
        quantity: Quantity(row.integer("quantity")?),
        quote: row.amount("quote_quantity")?,
        buyer_is_maker: Side::parse(row.text("taker_side")?)? == Side::Sell,
        maker_order: OrderId(row.integer("maker_order_id")?),
        taker_order: OrderId(row.integer("taker_order_id")?),
        stamp: Stamp(row.integer("time")?),
    })
}

fn fill(row: Row<'_>, ids: &Ids) -> Option<Fill> {
    Some(Fill {
        trade: TradeId(row.integer("trade_id")?),
        is_maker: row.flag("is_maker")?,
        order: OrderId(row.integer("order_id")?),
        list: OrderListId(row.or_zero("order_list_id")?),
        side: Side::parse(row.text("side")?)?,
        price: Price(row.integer("price")?),
        quantity: Quantity(row.integer("quantity")?),
        quote: row.amount("quote_quantity")?,
        commission: row.amount("commission")?,
        commission_asset: ids.asset(row.text("commission_asset")?)?,
        stamp: Stamp(row.integer("time")?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ddl::Dialect;
    use crate::sqlite::Sqlite;

    /// However long the tables are, a page and the search for its start must take only a few steps.
    #[test]
    fn no_page_scans_a_table() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("report.db");
        Sqlite::open(&path).unwrap().prepare().unwrap();
        let connection = rusqlite::Connection::open(&path).unwrap();
        let of_symbol = "symbol = 'A'";
        let owned = format!("account = 'a' AND {of_symbol}");
        let rising = |table, only, id, then| SortedRows { table, only, id, then, along: "" };
        let (by_order, sides): (_, &[&str]) = ("order_id = 7", &["execution_id"]);
        for rows in [
            rising(&ORDERS, owned.as_str(), "order_id", &[]),
            rising(&EXECUTIONS, owned.as_str(), "trade_id", sides),
            rising(&ORDER_LISTS, "account = 'a'", "order_list_id", &[]),
            rising(&TRADES, of_symbol, "trade_id", &[]),
            rising(&CANDLES, "symbol = 'A' AND interval = '1m'", "opened_ns", &[]),
            rising(&EXECUTIONS, by_order, "trade_id", sides),
            rising(&DAILY, "day = '2026-12-18'", "account", &[]),
        ] {
            for is_from_start in [true, false] {
                let only = rows.between((1, 9), is_from_start, 5);
                let plan = format!(
                    "EXPLAIN QUERY PLAN {}",
                    Dialect::Sqlite.select(rows.table, &only, SCHEMA_VERSION)
                );
                let mut statement = connection.prepare(&plan).unwrap();
                let steps = statement.query_map([], |row| row.get::<_, String>(3)).unwrap();
                let steps: Vec<String> = steps.map(Result::unwrap).collect();
                let is_sorted = rows.only != by_order && steps.iter().any(|it| it.contains("TEMP"));
                assert!(steps[0].starts_with("SEARCH") && !is_sorted, "{only}: {steps:?}");
            }
        }
    }
}
