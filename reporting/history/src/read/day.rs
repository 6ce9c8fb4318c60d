//! The daily report. It is built from daily totals and the day's commissions in BNB, so its cost does not
//! depend on the length of the log.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use pnl::text::exact;
use protocol::date::{day_text, parse_day};
use protocol::rules::DISCOUNT_ASSET;
use protocol::text::grouped;
use protocol::{Amount, DAY_NS};
use serde_json::{Value as Json, json};

use super::account_day;
use super::cell::OneLine;
use super::error::Error;
use super::file::open_report;
use super::money::money;
use super::short_sales::ShortSalesOfDay;
use crate::database::Database;
use crate::rows::{FuturesDay, reason_text};
use crate::save;
use crate::tables::*;
use crate::target::Target;
use crate::trading_days::{TradeTotals, TradingDayRow};
use crate::value::{Row, quoted};

/// The most pairs of account and instrument in the text output. The JSON output has all.
const SHOWN_MAX: usize = 20;

/// The report of one day.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct DailyReport {
    day: String,
    /// The last command that is in it.
    sequence: u64,
    /// The instruments that occur in `accounts` or have this trading date, by symbol.
    instruments: BTreeMap<String, InstrumentTotals>,
    /// Most fills first.
    accounts: Vec<Activity>,
    /// Reasons, the most frequent first.
    rejections: Vec<(String, u64)>,
    short_sales: ShortSalesOfDay,
    /// The other accounts are left out.
    is_of_account: bool,
    /// The accounts without activity on this trading date whose days are in UTC.
    utc_accounts: BTreeSet<String>,
    /// Whether the trading day has ended, if it is that of an account without activity.
    is_idle_day_over: Option<bool>,
}

/// The day's totals of an instrument.
#[derive(Debug, Default, PartialEq, Eq)]
struct InstrumentTotals {
    base: String,
    quote: String,
    totals: TradeTotals,
    /// Set if the report follows its trading date.
    day: Option<TradingDayRow>,
}

/// An account's activity on an instrument.
#[derive(Debug, PartialEq, Eq)]
struct Activity {
    account: String,
    symbol: String,
    orders: u64,
    closed: u64,
    fills: u64,
    bought: SideTotals,
    sold: SideTotals,
    /// On a contract: the commission of both sides, and its other payments.
    futures: Option<(Amount, FuturesDay)>,
}

/// The totals of its purchases or its sales.
#[derive(Debug, PartialEq, Eq)]
struct SideTotals {
    quantity: Amount,
    quote: Amount,
    /// In the asset that was received.
    commission: Amount,
    /// In addition, from the BNB balance.
    commission_bnb: Amount,
    /// Of purchases only: added to their cost.
    commission_quote: Amount,
    best: Amount,
    worst: Amount,
}

/// Reads the report of a day, which is counted from 1970.
pub fn day(report: &Target, day: u64) -> Result<DailyReport, Error> {
    let database: &mut dyn Database = &mut *open_report(report)?;
    let text = day_text(day);
    let of_day = format!("day = '{text}'");
    let sequence = save::progress(database)?.map_or(0, |it| it.sequence);
    let mut page = DailyReport { day: text, sequence, ..DailyReport::default() };
    page.accounts = database.rows(&DAILY, &of_day, activity)?;
    page.rejections = database.rows(&DAILY_REJECTIONS, &of_day, |row| {
        Some((row.text("reason")?.to_owned(), row.integer("count")?))
    })?;
    page.short_sales = ShortSalesOfDay::read(database, &of_day)?;
    let trading_days = trading_days(database, day)?;
    if !trading_days.is_empty() {
        page.utc_accounts = account_day::utc_accounts(database, &of_day)?;
    }
    let symbols: BTreeSet<&str> = page.accounts.iter().map(|it| it.symbol.as_str()).collect();
    database.read(&INSTRUMENTS, "", &mut |row| {
        let symbol = row.text("symbol")?;
        let day = trading_days.get(symbol).copied();
        if symbols.contains(symbol) || day.is_some_and(|day| day.is_current || day.ended.is_some())
        {
            let traded = InstrumentTotals {
                base: row.text("base_asset")?.to_owned(),
                quote: row.text("quote_asset")?.to_owned(),
                totals: day.unwrap_or_default().totals,
                day,
            };
            page.instruments.insert(symbol.to_owned(), traded);
        }
        Some(())
    })?;
    for (symbol, traded) in page.instruments.iter_mut().filter(|(_, traded)| traded.day.is_none()) {
        let (symbol, opened) = (quoted(symbol), day * DAY_NS);
        let only = format!("symbol = {symbol} AND interval = '1d' AND opened_ns = {opened}");
        traded.totals =
            database.rows(&CANDLES, &only, TradeTotals::read)?.pop().unwrap_or_default();
    }
    for activity in page.accounts.iter_mut().filter(|it| it.fills > 0) {
        if let Some(traded) = page.instruments.get(&activity.symbol) {
            add_other_commissions(database, activity, traded)?;
        }
    }
    page.accounts.sort_by_key(|it| std::cmp::Reverse(it.fills));
    page.rejections.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    Ok(page)
}

/// The instruments that have this trading date, by symbol.
fn trading_days(
    database: &mut dyn Database,
    day: u64,
) -> Result<BTreeMap<String, TradingDayRow>, Error> {
    let days = database.rows(&TRADING_DAYS, &format!("day = '{}'", day_text(day)), |row| {
        Some((row.text("symbol")?.to_owned(), TradingDayRow::read(row)?))
    })?;
    Ok(days.into_iter().collect())
}

/// The base and quote assets of the symbols whose base asset an account has or has had. `None` if there is no such account.
pub fn held_pairs(report: &Target, account: &str) -> Result<Option<Vec<(String, String)>>, Error> {
    let database: &mut dyn Database = &mut *open_report(report)?;
    let of_account = format!("account = {}", quoted(account));
    let exists = !database.rows(&ACCOUNTS, &of_account, |_| Some(()))?.is_empty();
    let assets = format!("(SELECT asset FROM {} WHERE {of_account})", BALANCES.name);
    let mut pairs = Vec::new();
    for column in ["base_asset", "quote_asset"] {
        // An account that has only cash or a futures wallet counts in that.
        if pairs.is_empty() {
            let only = format!("{column} IN {assets} ORDER BY symbol");
            pairs = database.rows(&INSTRUMENTS, &only, |row| {
                Some((row.text("base_asset")?.to_owned(), row.text("quote_asset")?.to_owned()))
            })?;
        }
    }
    Ok(exists.then_some(pairs))
}

/// Returns the last day on which anything happened, counted from 1970.
pub fn newest_day(report: &Target) -> Result<Option<u64>, Error> {
    let database: &mut dyn Database = &mut *open_report(report)?;
    let with_orders = newest_in(database, &DAILY)?;
    let with_rejections = newest_in(database, &DAILY_REJECTIONS)?;
    // An order that is rejected after the close counts for the next trading date, which has not opened yet.
    if let Some(day) = with_rejections
        && !trading_days(database, day)?.is_empty()
    {
        return Ok(with_orders.or(with_rejections));
    }
    Ok(with_orders.max(with_rejections))
}

fn newest_in(database: &mut dyn Database, table: &'static Table) -> Result<Option<u64>, Error> {
    let only = format!("day = (SELECT MAX(day) FROM {})", table.name);
    let mut days = database.rows(table, &only, |row| row.text("day").map(parse_day))?;
    Ok(days.pop().flatten())
}

/// Adds the commissions that were not deducted from the received asset. The daily totals lack those that the BNB
/// balance has paid, and do not say which side has paid those in the quote asset.
fn add_other_commissions(
    database: &mut dyn Database,
    activity: &mut Activity,
    traded: &InstrumentTotals,
) -> Result<(), Error> {
    let (account, symbol) = (quoted(&activity.account), quoted(&activity.symbol));
    let TradeTotals { first_trade: first, last_trade: last, .. } = traded.totals;
    let only = format!(
        "account = {account} AND symbol = {symbol} AND trade_id BETWEEN {first} AND {last} \
         AND (commission_asset = '{DISCOUNT_ASSET}' OR side = 'BUY' AND commission_asset = {})",
        quoted(&traded.quote)
    );
    Ok(database.read(&EXECUTIONS, &only, &mut |row| {
        let (side, received) = match row.text("side")? {
            "BUY" => (&mut activity.bought, &traded.base),
            _ => (&mut activity.sold, &traded.quote),
        };
        let commission = row.amount("commission")?;
        match row.text("commission_asset")? {
            asset if asset == received => {}
            DISCOUNT_ASSET => side.commission_bnb += commission,
            _ if activity.futures.is_some() => {}
            _ => {
                activity.bought.commission_quote += commission;
                activity.sold.commission -= commission;
            }
        }
        Some(())
    })?)
}

fn activity(row: Row<'_>) -> Option<Activity> {
    let commission_quote = row.amount("commission_quote")?;
    let futures = FuturesDay::read(row).map(|it| (commission_quote, it));
    Some(Activity {
        futures,
        account: row.text("account")?.to_owned(),
        symbol: row.text("symbol")?.to_owned(),
        orders: row.integer("orders")?,
        closed: row.integer("closed")?,
        fills: row.integer("executions")?,
        bought: SideTotals {
            quantity: row.amount("bought")?,
            quote: row.amount("bought_quote")?,
            commission: row.amount("commission_base")?,
            commission_bnb: Amount::ZERO,
            commission_quote: Amount::ZERO,
            best: Amount(row.integer("bought_lowest")?.into()),
            worst: Amount(row.integer("bought_highest")?.into()),
        },
        sold: SideTotals {
            quantity: row.amount("sold")?,
            quote: row.amount("sold_quote")?,
            commission: if futures.is_some() { Amount::ZERO } else { commission_quote },
            commission_bnb: Amount::ZERO,
            commission_quote: Amount::ZERO,
            best: Amount(row.integer("sold_highest")?.into()),
            worst: Amount(row.integer("sold_lowest")?.into()),
        },
    })
}

impl DailyReport {
    fn assets(&self, symbol: &str) -> (&str, &str) {
        self.instruments.get(symbol).map_or(("", ""), |it| (&it.base, &it.quote))
    }

    /// Leaves out the other accounts, and the rejections, which are counted for all accounts together. Returns
    /// whether the account has done anything.
    pub fn keep_account(&mut self, account: &str) -> bool {
        self.accounts.retain(|it| it.account == account);
        if self.accounts.is_empty() && !self.utc_accounts.contains(account) {
            self.is_idle_day_over = self.is_over();
        }
        self.instruments.retain(|symbol, _| self.accounts.iter().any(|it| it.symbol == *symbol));
        self.rejections.clear();
        self.short_sales.keep_account(account);
        self.is_of_account = true;
        !self.accounts.is_empty()
    }

    /// The base and quote assets of its spot symbols, or of its contracts if it has no others.
    pub fn pairs(&self) -> Vec<(&str, &str)> {
        let has_spot = self.accounts.iter().any(|it| it.futures.is_none());
        let chosen = self.accounts.iter().filter(|it| it.futures.is_none() == has_spot);
        let symbols = BTreeSet::from_iter(chosen.map(|it| it.symbol.as_str()));
        symbols.into_iter().map(|symbol| self.assets(symbol)).collect()
    }

    /// The wallets of its contracts.
    pub fn wallets(&self) -> BTreeSet<&str> {
        let contracts = self.accounts.iter().filter(|it| it.futures.is_some());
        contracts.map(|it| self.assets(&it.symbol).1).collect()
    }

    /// Whether the day has ended for all instruments that have this trading date. `None` if there are none.
    fn is_over(&self) -> Option<bool> {
        self.instruments.values().filter_map(|traded| Some(!traded.day?.is_current)).min()
    }

    /// All commissions, by asset.
    fn fees(&self) -> BTreeMap<&str, Amount> {
        let mut fees: BTreeMap<&str, Amount> = BTreeMap::new();
        for it in &self.accounts {
            let (base, quote) = self.assets(&it.symbol);
            *fees.entry(base).or_default() += it.bought.commission;
            *fees.entry(quote).or_default() += it.futures.map_or(it.sold.commission, |it| it.0);
            *fees.entry(quote).or_default() += it.bought.commission_quote;
            *fees.entry(DISCOUNT_ASSET).or_default() +=
                it.bought.commission_bnb + it.sold.commission_bnb;
        }
        fees.retain(|_, fee| !fee.is_zero());
        fees
    }

    /// Writes the report as text, 80 columns wide.
    pub fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        let kind = match self.is_over().or(self.is_idle_day_over) {
            None => " UTC",
            Some(true) => ", trading day ended",
            Some(false) => ", trading day not ended yet",
        };
        writeln!(out, "{}{kind}, as far as command {}", self.day, grouped(self.sequence))?;
        if self.accounts.is_empty() && self.rejections.is_empty() {
            let text = if self.is_of_account {
                "The account had no accepted orders."
            } else if self.short_sales.is_empty() {
                "Nothing happened."
            } else {
                "There were no orders."
            };
            writeln!(out, "\n{text}")?;
            return self.short_sales.write(SHOWN_MAX, out);
        }
        let active = BTreeSet::from_iter(self.accounts.iter().map(|activity| &activity.symbol));
        for (symbol, traded) in
            self.instruments.iter().filter(|(symbol, _)| active.contains(symbol))
        {
            let InstrumentTotals { base, quote, totals, day } = traded;
            let TradeTotals { trades, volume, turnover, .. } = totals;
            writeln!(out, "\n{}\n  trades  {}", OneLine(symbol), grouped(*trades))?;
            writeln!(out, "  volume  {}", money(*volume, base))?;
            writeln!(out, "          {}", money(*turnover, quote))?;
            let TradingDayRow { open, close, .. } = day.unwrap_or_default();
            for (name, price) in [("open ", open), ("close", close)] {
                if let Some(price) = price {
                    writeln!(out, "  {name}   {}", money(Amount(price.0.into()), quote))?;
                }
            }
        }
        let fees: Vec<String> = self.fees().iter().map(|(asset, fee)| money(*fee, asset)).collect();
        if !fees.is_empty() {
            writeln!(out, "\nFees")?;
            fees.iter().try_for_each(|fee| writeln!(out, "  {fee}"))?;
        }
        for it in self.accounts.iter().take(SHOWN_MAX) {
            self.write_activity(it, out)?;
        }
        if let Some(more) = self.accounts.len().checked_sub(SHOWN_MAX).filter(|more| *more > 0) {
            writeln!(out, "\n{} more accounts and symbols: --json has all", grouped(more as u64))?;
        }
        self.short_sales.write(SHOWN_MAX, out)?;
        if !self.rejections.is_empty() {
            writeln!(out, "\nRejected")?;
        }
        for (reason, count) in &self.rejections {
            writeln!(out, "  {:>12}  {}", grouped(*count), OneLine(reason_text(reason)))?;
        }
        Ok(())
    }

    fn write_activity(&self, it: &Activity, out: &mut dyn Write) -> io::Result<()> {
        let (base, quote) = self.assets(&it.symbol);
        writeln!(out, "\n{} on {}", OneLine(&it.account), OneLine(&it.symbol))?;
        let (orders, fills, closed) = (grouped(it.orders), grouped(it.fills), grouped(it.closed));
        writeln!(out, "  orders {orders}, fills {fills}, canceled or expired {closed}")?;
        for (word, side, received) in [("bought", &it.bought, base), ("sold  ", &it.sold, quote)] {
            if side.quantity.is_zero() {
                continue;
            }
            let (quantity, paid) = (money(side.quantity, base), money(side.quote, quote));
            writeln!(out, "  {word}  {quantity} for {paid}")?;
            writeln!(
                out,
                "          best at {}, worst at {}",
                exact(side.best),
                exact(side.worst)
            )?;
            for (fee, asset) in [
                (side.commission, received),
                (side.commission_quote, quote),
                (side.commission_bnb, DISCOUNT_ASSET),
            ] {
                if !fee.is_zero() {
                    writeln!(out, "          fees {}", money(fee, asset))?;
                }
            }
        }
        let Some((commission, day)) = it.futures else { return Ok(()) };
        let payments = [
            ("realized", day.realized),
            ("fees", commission),
            ("funding", day.funding),
            ("insurance", day.insurance),
        ];
        for (name, amount) in payments.into_iter().filter(|it| !it.1.is_zero()) {
            writeln!(out, "  {name} {}", money(amount, quote))?;
        }
        if day.liquidations > 0 {
            writeln!(out, "  liquidations {}", grouped(day.liquidations))?;
        }
        Ok(())
    }

    /// The complete report, with amounts as strings.
    pub fn to_json(&self) -> Json {
        let side = |it: &SideTotals, commission_asset: &str| {
            json!({
                "quantity": it.quantity.to_string(),
                "quoteQuantity": it.quote.to_string(),
                "commission": it.commission.to_string(),
                "commissionAsset": commission_asset,
                "commissionBnb": it.commission_bnb.to_string(),
                "commissionQuote": it.commission_quote.to_string(),
                "bestPrice": it.best.to_string(),
                "worstPrice": it.worst.to_string(),
            })
        };
        let accounts = self.accounts.iter().map(|it| {
            let (base, quote) = self.assets(&it.symbol);
            let mut json = json!({
                "account": it.account,
                "symbol": it.symbol,
                "orders": it.orders,
                "closed": it.closed,
                "fills": it.fills,
                "bought": side(&it.bought, base),
                "sold": side(&it.sold, quote),
            });
            if let Some((commission, day)) = it.futures {
                json["futures"] = json!({
                    "realized": day.realized.to_string(),
                    "commission": commission.to_string(),
                    "funding": day.funding.to_string(),
                    "insurance": day.insurance.to_string(),
                    "liquidations": day.liquidations,
                });
            }
            json
        });
        let instruments = self.instruments.iter().map(|(symbol, traded)| {
            let mut json = json!({
                "symbol": symbol,
                "baseAsset": traded.base,
                "quoteAsset": traded.quote,
                "trades": traded.totals.trades,
                "volume": traded.totals.volume.to_string(),
                "quoteVolume": traded.totals.turnover.to_string(),
            });
            if let Some(day) = traded.day {
                json["openPrice"] = day.open.map(|price| price.to_string()).into();
                json["closePrice"] = day.close.map(|price| price.to_string()).into();
                json["hasEnded"] = day.ended.is_some().into();
            }
            json
        });
        let rejections = self.rejections.iter();
        let rejections =
            rejections.map(|(reason, count)| json!({"reason": reason, "text": reason_text(reason), "count": count}));
        let mut json = json!({
            "day": self.day,
            "sequence": self.sequence,
            "symbols": instruments.collect::<Vec<_>>(),
            "accounts": accounts.collect::<Vec<_>>(),
            "rejections": rejections.collect::<Vec<_>>(),
        });
        self.short_sales.add_to_json(&mut json);
        json
    }
}
