//! An account's profit and loss on one day. It replays the day's trades, fills and transfers through a
//! [`Tracker`], from the balances and prices at its start. For a futures wallet it replays the changes of the
//! positions, and the mark prices.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use pnl::{Fill, MIRROR_ACCOUNT, RejectedOrders, Summary, Tracker};
use protocol::date::day_text;
use protocol::futures::{Position, PositionCause, PositionChanged, PositionSide};
use protocol::{
    AccountId, Amount, AssetId, DAY_NS, InstrumentId, OrderId, Price, Quantity, Side, Stamp,
};

use super::error::Error;
use super::file::open_report;
use super::short_sales::{BorrowFee, ShortSalesOfDay};
use crate::database::Database;
use crate::rows::reason_text;
use crate::tables::*;
use crate::target::Target;
use crate::value::{Row, quoted};

/// The number of trades of a symbol that are read at once.
const TRADES_PER_READ: u64 = 4_096;

/// The schema version since which orders have their short marks.
const SHORT_MARKS_SINCE: u64 = 4;

struct Symbol {
    id: InstrumentId,
    name: String,
    base: AssetId,
    quote: AssetId,
}

/// The trades of a symbol on the day that are not replayed yet.
struct Trades {
    symbol: Symbol,
    read: VecDeque<Trade>,
    unread_ids: std::ops::Range<u64>,
}

struct Trade {
    id: u64,
    price: Price,
    time: Stamp,
    sequence: u64,
}

/// A change of the account's wealth that no fill has caused.
struct Transfer {
    sequence: u64,
    time: Stamp,
    asset: AssetId,
    amount: Amount,
    /// Set if it is no transfer, but the borrow fee for this stock.
    borrowed: Option<InstrumentId>,
}

impl Transfer {
    /// Reads a row of `ledger` or of `loan_changes`.
    fn read(row: Row<'_>, assets: &BTreeMap<String, AssetId>) -> Option<Transfer> {
        Some(Transfer {
            sequence: row.integer("sequence")?,
            time: Stamp(row.integer("time")?),
            asset: *assets.get(row.text("asset")?)?,
            amount: row.amount("change")?,
            borrowed: None,
        })
    }
}

/// What moves the equity of a futures wallet.
enum WalletStep {
    Mark(InstrumentId, Price),
    Transfer(AssetId, Amount),
    /// With the id of its trade, if it has one.
    Position(PositionChanged, Option<u64>),
    Liquidation(InstrumentId, Option<OrderId>),
}

/// Steps with their time and the sequence of their command.
type WalletSteps = Vec<(Stamp, u64, WalletStep)>;

struct Day<'a> {
    database: &'a mut dyn Database,
    /// As in 2026-12-18.
    date: String,
    start: u64,
    end: u64,
    /// The conditions for the account's rows, and for those of the day among them.
    of_account: String,
    of_day: String,
    assets: BTreeMap<String, AssetId>,
    tracker: Tracker,
}

/// An account's profit and loss in the asset `quote`, on a day that is counted from 1970.
pub fn performance(
    report: &Target,
    day: u64,
    account: &str,
    quote: &str,
) -> Result<Summary, Error> {
    let database: &mut dyn Database = &mut *open_report(report)?;
    let of_account = format!("account = {}", quoted(account));
    let Range { start, end } = super::account_day::span(database, day, &of_account)?;
    let of_day = format!("{of_account} AND time_ns >= {start} AND time_ns < {end}");
    let (assets, tracker) = (BTreeMap::new(), Tracker::new(quote, None));
    let mut day =
        Day { database, date: day_text(day), start, end, of_account, of_day, assets, tracker };
    day.tracker.advance(Stamp(start));
    let mut symbols = day.define_symbols()?;
    let is_wallet = day.define_contracts(&symbols, quote)?;
    let fills = day.fills(&symbols)?;
    let mut transfers = day.transfers()?;
    symbols.retain(|it| day.tracker.covers(it.id));
    let mut steps = Vec::new();
    for contract in symbols.iter().filter(|_| is_wallet) {
        day.open_positions(contract)?;
        day.wallet_steps(contract, &mut steps)?;
    }
    let mut balances = day.opening_balances()?;
    if is_wallet {
        day.open_balances(&balances, &[]);
        day.replay_wallet(steps, fills, transfers);
    } else {
        let debts = day.open_loans(&mut balances)?;
        day.add_loan_steps(&symbols, &mut transfers)?;
        let marked = day.marked_sales(&symbols, &debts)?;
        let held = balances.keys().copied().collect();
        let trades = day.open_prices(needed(symbols, held, day.assets.get(quote)))?;
        // After the prices, so that the day begins at the value with which the day before has ended.
        day.open_balances(&balances, &marked);
        day.replay(trades, fills, transfers)?;
    }
    let rejections = day.rejections(is_wallet)?;
    day.tracker.summary(account, rejections).map_err(Error::Performance)
}

/// The symbols that may give a price to one of these assets, directly or by way of another asset.
fn needed(
    mut symbols: Vec<Symbol>,
    mut assets: BTreeSet<AssetId>,
    quote: Option<&AssetId>,
) -> Vec<Symbol> {
    let between =
        Vec::from_iter(symbols.iter().filter(|it| assets.contains(&it.base)).map(|it| it.quote));
    assets.extend(between);
    symbols.retain(|it| {
        assets.contains(&it.base) || assets.contains(&it.quote) && quote != Some(&it.quote)
    });
    symbols
}

impl Day<'_> {
    fn define_symbols(&mut self) -> Result<Vec<Symbol>, Error> {
        let assets = self.database.rows(&ASSETS, "", |row| {
            Some((row.text("asset")?.to_owned(), AssetId(row.small("asset_id")?)))
        })?;
        let assets = BTreeMap::from_iter(assets);
        assets.iter().for_each(|(name, id)| self.tracker.define_asset(*id, name));
        let symbols = self.database.rows(&INSTRUMENTS, "", |row| {
            Some(Symbol {
                id: InstrumentId(row.small("instrument_id")?),
                name: row.text("symbol")?.to_owned(),
                base: *assets.get(row.text("base_asset")?)?,
                quote: *assets.get(row.text("quote_asset")?)?,
            })
        })?;
        symbols
            .iter()
            .for_each(|it| self.tracker.define_symbol(it.id, &it.name, it.base, it.quote));
        self.assets = assets;
        Ok(symbols)
    }

    /// Returns whether `quote` is the wallet of a contract.
    fn define_contracts(&mut self, symbols: &[Symbol], quote: &str) -> Result<bool, Error> {
        let contracts = self.database.rows(&CONTRACTS, "", |row| {
            let name = row.text("symbol")?;
            symbols.iter().find(|it| it.name == name)
        })?;
        contracts.iter().for_each(|it| self.tracker.define_contract(it.id, it.quote));
        Ok(contracts.iter().any(|it| self.assets.get(quote) == Some(&it.quote)))
    }

    /// Sets a contract's mark price and the account's positions at the start of the day.
    fn open_positions(&mut self, contract: &Symbol) -> Result<(), Error> {
        let (symbol, start) = (quoted(&contract.name), self.start);
        let only =
            format!("symbol = {symbol} AND opened_ns < {start} ORDER BY opened_ns DESC LIMIT 1");
        for (_, mark) in self.database.rows(&MARK_PRICES, &only, mark_price)? {
            self.tracker.set_mark(contract.id, mark, Stamp(start));
        }
        for side in PositionSide::ALL {
            let only = format!(
                "{} AND symbol = {symbol} AND position_side = '{side}' AND time_ns < {start} \
                 ORDER BY sequence DESC, line DESC LIMIT 1",
                self.of_account
            );
            for [_, (.., step)] in
                self.database.rows(&POSITION_CHANGES, &only, |row| change(row, contract.id))?
            {
                if let WalletStep::Position(last, _) = step
                    && !last.position.is_flat()
                {
                    let (cause, realised, payment) =
                        (PositionCause::Operator, Amount::ZERO, Amount::ZERO);
                    self.tracker.change_position(&PositionChanged {
                        cause,
                        realised,
                        payment,
                        ..last
                    });
                }
            }
        }
        Ok(())
    }

    /// Adds a contract's steps of the day.
    fn wallet_steps(&mut self, contract: &Symbol, steps: &mut WalletSteps) -> Result<(), Error> {
        let (id, symbol, start) = (contract.id, quoted(&contract.name), self.start);
        let end = self.end;
        let only = format!("symbol = {symbol} AND opened_ns >= {start} AND opened_ns < {end}");
        let mut marks = self.database.rows(&MARK_PRICES, &only, mark_price)?;
        let changes =
            self.database.rows(&MARK_CHANGES, &only.replace("opened_ns", "time_ns"), |row| {
                let sequence = row.integer("sequence")?;
                let mark = WalletStep::Mark(id, Price(row.integer("mark_price")?));
                Some((Stamp(row.integer("time")?), sequence, mark))
            })?;
        // Before schema version 3, only the last mark of each minute was kept.
        marks.retain(|it| changes.first().is_none_or(|first| it.0 < first.0));
        steps.extend(changes);
        steps.extend(marks.into_iter().map(|(time, mark)| (time, 0, WalletStep::Mark(id, mark))));
        let only = format!("{} AND symbol = {symbol}", self.of_day);
        let liquidations = self.database.rows(&LIQUIDATIONS, &only, |row| {
            let sequence = row.integer("sequence")?;
            let order = row.maybe_integer("order_id")?.map(OrderId);
            Some((Stamp(row.integer("time")?), sequence, WalletStep::Liquidation(id, order)))
        })?;
        steps.extend(liquidations);
        steps.extend(
            self.database
                .rows(&POSITION_CHANGES, &only, |row| change(row, id))?
                .into_iter()
                .flatten(),
        );
        Ok(())
    }

    fn replay_wallet(
        &mut self,
        mut steps: WalletSteps,
        mut fills: BTreeMap<(InstrumentId, u64), Vec<Fill>>,
        transfers: VecDeque<Transfer>,
    ) {
        let step = |it: Transfer| (it.time, it.sequence, WalletStep::Transfer(it.asset, it.amount));
        steps.extend(transfers.into_iter().map(step));
        steps.sort_by_key(|(time, sequence, _)| (*time, *sequence));
        let (tracker, mut before, mut marks) = (&mut self.tracker, (Stamp(0), 0), BTreeMap::new());
        let mut liquidation_orders = BTreeSet::new();
        for (time, sequence, step) in steps {
            if std::mem::replace(&mut before, (time, sequence)) != (time, sequence) {
                tracker.revalue();
            }
            tracker.advance(time);
            match step {
                WalletStep::Mark(id, mark) => {
                    if marks.insert(id, mark) != Some(mark) {
                        tracker.set_mark(id, mark, time);
                    }
                }
                WalletStep::Transfer(asset, amount) => tracker.transfer(asset, amount),
                WalletStep::Liquidation(id, order) => {
                    tracker.count_liquidation(id);
                    liquidation_orders.extend(order);
                }
                WalletStep::Position(change, trade) => {
                    tracker.change_position(&change);
                    let own = trade.and_then(|trade| fills.remove(&(change.instrument, trade)));
                    let mark = tracker.last_price(change.instrument);
                    for fill in own.into_iter().flatten() {
                        let expected = mark.filter(|_| !liquidation_orders.contains(&fill.order));
                        tracker.fill(&Fill { expected, ..fill });
                    }
                }
            }
        }
        tracker.revalue();
    }

    /// The account's fills by trade. Only those of stop orders and of market orders in auctions have their expected
    /// price yet.
    fn fills(
        &mut self,
        symbols: &[Symbol],
    ) -> Result<BTreeMap<(InstrumentId, u64), Vec<Fill>>, Error> {
        let of_day = &self.of_day;
        let takers = format!(
            "order_id IN (SELECT order_id FROM executions WHERE {of_day} AND NOT is_maker)"
        );
        let stops = BTreeMap::from_iter(self.database.rows(&ORDERS, &takers, |row| {
            let order = OrderId(row.integer("order_id")?);
            let stop_price = Price(row.integer("stop_price")?);
            Some((
                order,
                Some(stop_price)
                    .filter(|price| !price.is_zero())
                    .filter(|_| row.maybe_integer("trailing_delta") == Some(None)),
            ))
        })?);
        let ids = BTreeMap::from_iter(symbols.iter().map(|it| (it.name.as_str(), it.id)));
        let rows = self.database.rows(&EXECUTIONS, of_day, |row| {
            let trade = row.integer("trade_id")?;
            let order = OrderId(row.integer("order_id")?);
            let expected = stops.get(&order).copied().flatten();
            let fill = Fill {
                time: Stamp(row.integer("time")?),
                instrument: *ids.get(row.text("symbol")?)?,
                order,
                side: Side::parse(row.text("side")?)?,
                is_maker: row.flag("is_maker")?,
                price: Price(row.integer("price")?),
                quantity: Quantity(row.integer("quantity")?),
                commission: row.amount("commission")?,
                commission_asset: *self.assets.get(row.text("commission_asset")?)?,
                expected,
                wait: None,
            };
            Some((trade, fill))
        })?;
        let mut fills: BTreeMap<_, Vec<Fill>> = BTreeMap::new();
        rows.into_iter().for_each(|(trade, fill)| {
            fills.entry((fill.instrument, trade)).or_default().push(fill)
        });
        // A move while a market order waits for its auction is no slippage.
        let waited = format!("{takers} AND type = 'MARKET' AND working_since_ns < updated_ns");
        let mut auction_prices = BTreeMap::from_iter(self.database.rows(
            &ORDERS,
            &waited,
            |row| Some((OrderId(row.integer("order_id")?), None)),
        )?);
        for fill in fills.values_mut().flatten() {
            if let Some(auction_price) = auction_prices.get_mut(&fill.order) {
                fill.expected = Some(*auction_price.get_or_insert(fill.price));
            }
        }
        Ok(fills)
    }

    fn transfers(&mut self) -> Result<VecDeque<Transfer>, Error> {
        let causes =
            "cause IN ('opening', 'deposit', 'withdrawal', 'prevented match', 'wallet transfer')";
        let only = format!("{} AND {causes} ORDER BY sequence, line", self.of_day);
        Ok(self.database.rows(&LEDGER, &only, |row| Transfer::read(row, &self.assets))?.into())
    }

    /// Subtracts the debts from the opening balances. Returns the assets that the account has ever owed.
    fn open_loans(
        &mut self,
        balances: &mut BTreeMap<AssetId, Option<Amount>>,
    ) -> Result<BTreeSet<AssetId>, Error> {
        let of_account = self.of_account.clone();
        let assets = self.assets.clone();
        let start = self.start;
        let owed = self
            .database
            .rows(&LOANS, &of_account, |row| assets.get_key_value(row.text("asset")?))?;
        let permissions =
            self.database.rows(&ACCOUNTS, &of_account, |row| Some(row.flag("may_sell_short")))?;
        if !owed.is_empty() || permissions.contains(&Some(true)) {
            self.tracker.allow_loans();
        }
        for &(name, asset) in &owed {
            let only = format!(
                "{of_account} AND asset = {} AND time_ns < {start} ORDER BY sequence DESC, line DESC LIMIT 1",
                quoted(name)
            );
            let balance = balances.entry(*asset).or_default();
            for debt in self.database.rows(&LOAN_CHANGES, &only, |row| row.amount("borrowed"))? {
                *balance.get_or_insert_default() -= debt;
            }
        }
        // A fee belongs to its date, but that of a day in UTC is charged just after midnight.
        let date = &self.date;
        let late = format!("{of_account} AND day < '{date}' AND time_ns >= {start}");
        let early = format!("{of_account} AND day >= '{date}' AND time_ns < {start}");
        for (only, sign) in [(late, -1), (early, 1)] {
            for BorrowFee { asset, fee, .. } in
                self.database.rows(&BORROW_FEES, &only, BorrowFee::read)?
            {
                let Some(asset) = assets.get(&asset) else { continue };
                *balances.entry(*asset).or_default().get_or_insert_default() +=
                    Amount(sign * fee.0);
            }
        }
        Ok(owed.into_iter().map(|(_, asset)| *asset).collect())
    }

    /// Adds the day's borrow fees and the debts that were set, and counts its margin calls and buy-ins.
    fn add_loan_steps(
        &mut self,
        symbols: &[Symbol],
        transfers: &mut VecDeque<Transfer>,
    ) -> Result<(), Error> {
        let only = format!("{} AND day = '{}'", self.of_account, self.date);
        let ShortSalesOfDay { fees, margin_calls, buy_ins } =
            ShortSalesOfDay::read(self.database, &only)?;
        margin_calls.iter().for_each(|_| self.tracker.count_margin_call());
        buy_ins.iter().for_each(|buy_in| self.tracker.count_buy_in(buy_in.order, buy_in.cause));
        for fee in fees {
            let Some(stock) = symbols.iter().find(|stock| stock.name == fee.symbol) else {
                continue;
            };
            transfers.push_front(Transfer {
                // It comes after the closing auction of its command, and before the next command.
                sequence: fee.sequence.saturating_add(1),
                time: fee.time.min(Stamp(self.end.saturating_sub(1))),
                asset: stock.quote,
                amount: fee.fee,
                borrowed: Some(stock.id),
            });
        }
        let only = format!("{} AND cause = 'SET'", self.of_day);
        for debt in
            self.database.rows(&LOAN_CHANGES, &only, |row| Transfer::read(row, &self.assets))?
        {
            transfers.push_back(Transfer { amount: -debt.amount, ..debt });
        }
        transfers.make_contiguous().sort_by_key(|transfer| transfer.sequence);
        Ok(())
    }

    /// Tells the tracker which orders have a short mark. Returns the shares that such orders have sold from deposits
    /// before the day, and that are not bought back yet.
    fn marked_sales(
        &mut self,
        symbols: &[Symbol],
        ever_owed: &BTreeSet<AssetId>,
    ) -> Result<Vec<(AssetId, Amount)>, Error> {
        let versions = self.database.rows(&PROGRESS, "", |row| row.integer("schema_version"))?;
        if versions.first().is_none_or(|version| *version < SHORT_MARKS_SINCE) {
            return Ok(Vec::new());
        }
        let mut carried = Vec::new();
        for stock in symbols {
            let only = format!("symbol = {} ORDER BY day LIMIT 1", quoted(&stock.name));
            let has_trading_days =
                !self.database.rows(&TRADING_DAYS, &only, |_| Some(()))?.is_empty();
            if has_trading_days || ever_owed.contains(&stock.base) {
                self.tracker.define_stock(stock.id);
            } else if self.assets.get(&stock.name) != Some(&stock.base) {
                continue;
            }
            let own = format!("{} AND symbol = {}", self.of_account, quoted(&stock.name));
            let only = format!("{own} AND short_sale IS NOT NULL");
            let marked =
                self.database.rows(&ORDERS, &only, |row| row.integer("order_id").map(OrderId))?;
            marked.iter().for_each(|order| self.tracker.mark_short_sale(*order, true));
            // If the account may borrow, its loans say what is short.
            if !marked.is_empty() && !self.tracker.may_borrow() {
                let position = self.opening_position(stock, &own, &BTreeSet::from_iter(marked))?;
                carried.extend((position < Amount::ZERO).then_some((stock.base, -position)));
            }
        }
        Ok(carried)
    }

    /// The position that the fills before the day have left. Only a marked sale takes it below 0.
    fn opening_position(
        &mut self,
        stock: &Symbol,
        own: &str,
        marked: &BTreeSet<OrderId>,
    ) -> Result<Amount, Error> {
        let mut position = Amount::ZERO;
        self.database.read(
            &EXECUTIONS,
            &format!("{own} AND time_ns < {}", self.start),
            &mut |row| {
                let quantity = Amount(row.integer("quantity")?.into());
                if Side::parse(row.text("side")?)? == Side::Buy {
                    position += quantity;
                    if self.assets.get(row.text("commission_asset")?) == Some(&stock.base) {
                        position -= row.amount("commission")?;
                    }
                } else if marked.contains(&OrderId(row.integer("order_id")?)) {
                    position -= quantity;
                } else {
                    position -= quantity.min(position.max(Amount::ZERO));
                }
                Some(())
            },
        )?;
        Ok(position)
    }

    /// All assets that the account has ever had, each with its balance if it had one at the start of the day.
    fn opening_balances(&mut self) -> Result<BTreeMap<AssetId, Option<Amount>>, Error> {
        let of_account = self.of_account.clone();
        let names = self
            .database
            .rows(&BALANCES, &of_account, |row| row.text("asset").map(str::to_owned))?;
        let mut balances = BTreeMap::new();
        for name in names {
            let Some(&asset) = self.assets.get(&name) else { continue };
            let only = format!(
                "{of_account} AND asset = {} AND time_ns < {} ORDER BY sequence DESC, line DESC LIMIT 1",
                quoted(&name),
                self.start
            );
            let balance = self
                .database
                .rows(&LEDGER, &only, |row| Some(row.amount("free")? + row.amount("locked")?))?;
            balances.insert(asset, balance.first().copied());
        }
        Ok(balances)
    }

    /// `marked` has the shares that were sold short from deposits.
    fn open_balances(
        &mut self,
        balances: &BTreeMap<AssetId, Option<Amount>>,
        marked: &[(AssetId, Amount)],
    ) {
        for (asset, balance) in balances {
            self.tracker.transfer(*asset, balance.unwrap_or_default());
        }
        for &(shares, quantity) in marked {
            self.tracker.carry_short_position(shares, quantity);
        }
        if balances.values().any(Option::is_some) {
            self.tracker.start_next_period();
        }
    }

    /// Sets the last prices before the day, and finds the day's trades.
    fn open_prices(&mut self, symbols: Vec<Symbol>) -> Result<Vec<Trades>, Error> {
        let Day { start, end, .. } = *self;
        // A trading day begins and ends within the daily candles, which are in UTC.
        let midnight = start - start % DAY_NS;
        let mut all = Vec::new();
        let mut prices = BTreeMap::new();
        for symbol in symbols {
            let daily = format!("symbol = {} AND interval = '1d'", quoted(&symbol.name));
            let before =
                format!("{daily} AND opened_ns < {midnight} ORDER BY opened_ns DESC LIMIT 1");
            for close in self.database.rows(&CANDLES, &before, |row| row.integer("close"))? {
                prices.insert(symbol.id, Price(close));
            }
            let during = format!(
                "{daily} AND opened_ns >= {midnight} AND opened_ns < {end} ORDER BY opened_ns"
            );
            let ids: Vec<Range<u64>> = self.database.rows(&CANDLES, &during, |row| {
                Some(row.integer("first_trade_id")?..row.integer("last_trade_id")? + 1)
            })?;
            if let Some((first, last)) = ids.first().zip(ids.last()) {
                let unread_ids = first.start..last.end;
                all.push(Trades { symbol, read: VecDeque::new(), unread_ids });
            }
        }
        while let Some((id, trade)) = self.next_trade(&mut all, start)? {
            prices.insert(id, trade.price);
        }
        prices.into_iter().for_each(|(id, price)| self.tracker.set_price(id, price));
        Ok(all)
    }

    /// Returns the symbols on which a mirror has traded on the day.
    fn mirrors(&mut self, trades: &[Trades]) -> Result<BTreeSet<InstrumentId>, Error> {
        let of_day = self.of_day.replacen(
            &self.of_account,
            &format!("account = {}", quoted(MIRROR_ACCOUNT)),
            1,
        );
        let mut mirrors = BTreeSet::new();
        for Trades { symbol, .. } in trades {
            let only =
                format!("{of_day} AND symbol = {} ORDER BY trade_id LIMIT 1", quoted(&symbol.name));
            mirrors.extend(self.database.rows(&EXECUTIONS, &only, |_| Some(symbol.id))?);
        }
        Ok(mirrors)
    }

    fn replay(
        &mut self,
        mut trades: Vec<Trades>,
        mut fills: BTreeMap<(InstrumentId, u64), Vec<Fill>>,
        mut transfers: VecDeque<Transfer>,
    ) -> Result<(), Error> {
        let mirrors = self.mirrors(&trades)?;
        let mut arrivals: BTreeMap<OrderId, Option<Price>> = BTreeMap::new();
        loop {
            let next = self.next_trade(&mut trades, self.end)?;
            let sequence = next.as_ref().map_or(u64::MAX, |it| it.1.sequence);
            while let Some(transfer) = transfers.pop_front_if(|it| it.sequence <= sequence) {
                self.tracker.advance(transfer.time);
                let Transfer { asset, amount, .. } = transfer;
                match transfer.borrowed {
                    Some(stock) => self.tracker.charge_borrow_fee(stock, asset, amount),
                    None => self.tracker.transfer(asset, amount),
                }
            }
            let Some((id, trade)) = next else { return Ok(()) };
            let before = self.tracker.last_price(id);
            self.tracker.advance(trade.time);
            let own = fills.remove(&(id, trade.id)).unwrap_or_default();
            // The source of a mirror never sees the account's taker.
            if before.is_none() || !mirrors.contains(&id) || own.iter().all(|it| it.is_maker) {
                self.tracker.set_price(id, trade.price);
            }
            for fill in own {
                // A taker has its first fill as soon as it arrives.
                let expected =
                    fill.expected.or_else(|| *arrivals.entry(fill.order).or_insert(before));
                self.tracker.fill(&Fill { expected, ..fill });
            }
        }
    }

    /// Returns the oldest trade of all symbols, if its time is before `until`.
    fn next_trade(
        &mut self,
        all: &mut [Trades],
        until: u64,
    ) -> Result<Option<(InstrumentId, Trade)>, Error> {
        for trades in all.iter_mut() {
            while trades.read.is_empty() && !trades.unread_ids.is_empty() {
                let (symbol, first) = (quoted(&trades.symbol.name), trades.unread_ids.start);
                let end = trades.unread_ids.end.min(first + TRADES_PER_READ);
                let only =
                    format!("symbol = {symbol} AND trade_id >= {first} AND trade_id < {end}");
                trades.read = self.database.rows(&TRADES, &only, trade)?.into();
                trades.unread_ids.start = end;
            }
        }
        let oldest = all
            .iter_mut()
            .filter_map(|it| Some((it.read.front()?.sequence, it)))
            .min_by_key(|it| it.0);
        Ok(oldest.and_then(|(_, it)| {
            Some((it.symbol.id, it.read.pop_front_if(|trade| trade.time.0 < until)?))
        }))
    }

    /// The orders that the engine has rejected. Those that a gateway rejects never reach the database.
    fn rejections(&mut self, is_wallet: bool) -> Result<Vec<RejectedOrders>, Error> {
        let commands = match is_wallet {
            true => {
                "command IN ('NewContractOrder', 'NewAlgoOrder', 'ContractOrderWithOptions', 'AlgoOrderWithOptions')"
            }
            false => {
                "command IN ('NewOrder', 'NewOrderWithTerms', 'NewOrderList', 'CancelReplace', \
                 'NewOrderWithDetails', 'CancelReplaceWithDetails')"
            }
        };
        let (only, mut counts) =
            (format!("{} AND {commands} AND part <> 'cancel'", self.of_day), BTreeMap::new());
        self.database.read(&REJECTIONS, &only, &mut |row| {
            *counts.entry(row.text("reason")?.to_owned()).or_default() += 1;
            Some(())
        })?;
        Ok(counts
            .into_iter()
            .map(|(name, count)| RejectedOrders {
                code: None,
                reason: reason_text(&name).to_owned(),
                count,
            })
            .collect())
    }
}

/// Reads a row of `mark_prices`.
fn mark_price(row: Row<'_>) -> Option<(Stamp, Price)> {
    let mark = Price(row.integer("mark_price")?);
    Some((Stamp(row.integer("updated")?), mark))
}

/// Reads a row of `position_changes` as its mark price and its change.
fn change(row: Row<'_>, id: InstrumentId) -> Option<[(Stamp, u64, WalletStep); 2]> {
    let sequence = row.integer("sequence")?;
    let change = PositionChanged {
        account: AccountId::NONE,
        instrument: id,
        position_side: PositionSide::parse(row.text("position_side")?)?,
        cause: PositionCause::parse(row.text("cause")?)?,
        position: Position {
            quantity: row.amount("quantity")?,
            cost: row.amount("cost")?,
            ..Position::default()
        },
        realised: row.amount("realized_profit")?,
        payment: row.amount("payment")?,
    };
    let step = WalletStep::Position(change, row.maybe_integer("trade_id")?);
    let mark = WalletStep::Mark(id, Price(row.integer("mark_price")?));
    let time = Stamp(row.integer("time")?);
    Some([(time, sequence, mark), (time, sequence, step)])
}

fn trade(row: Row<'_>) -> Option<Trade> {
    Some(Trade {
        id: row.integer("trade_id")?,
        price: Price(row.integer("price")?),
        time: Stamp(row.integer("time")?),
        sequence: row.integer("sequence")?,
    })
}
