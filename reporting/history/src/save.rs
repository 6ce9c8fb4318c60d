//! Writes a batch into the tables, and loads the state that the next batch builds on.

use accounts::Order;
use bus::Fingerprint;
use marketdata::{Bar, Interval};
use protocol::command::{CustomerAccount, OrderDetails, OrderTerms, account_permission};
use protocol::date::{day_text, parse_day};
use protocol::event::{AccountDefined, MatchPrevented, OrderListAccepted};
use protocol::futures::{ContractTerms, OrderSource, PositionSide};
use protocol::{
    AccountId, AlgoId, CloseReason, InstrumentId, InstrumentStatus, OrderId, OrderKind,
    OrderListId, OrderListKind, OrderStatus, PegPrice, PreventedMatchId, Price, Quantity,
    ShortSale, Side, Stamp, StpMode, TimeInForce, TradeId,
};

use crate::buffer::{INTERVALS, TableBuffer};
use crate::database::{BatchWriter, Database};
use crate::error::Error;
use crate::names::Ids;
use crate::pacer::Pacer;
use crate::rows::{self, Day, FuturesDay, Instrument, List, Money, Prices, reason_name};
use crate::tables::*;
use crate::value::{Row, unless_zero};

/// An order id is never used again, so a new order replaces no row. Both databases write such rows faster.
const NEW_ORDERS: Table = Table { is_append_only: true, ..ORDERS };

/// The part of the log that the tables contain.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    pub log_id: u128,
    /// The first command that is in the tables.
    pub first_sequence: u64,
    /// The last command, the hash over all events up to it, and its stamp.
    pub sequence: u64,
    pub hash: u64,
    pub stamp: Stamp,
}

impl Progress {
    pub(crate) fn fingerprint(&self) -> Fingerprint {
        Fingerprint { log_id: self.log_id, sequence: self.sequence, hash: self.hash }
    }
}

/// The tables' progress, or `None` if nothing was ever written to them.
pub(crate) fn progress(database: &mut dyn Database) -> Result<Option<Progress>, Error> {
    let mut found = database.rows(&PROGRESS, "", |row| {
        Some(Progress {
            log_id: u128::from_str_radix(row.text("log_id")?, 16).ok()?,
            first_sequence: row.integer("first_sequence")?,
            sequence: row.integer("sequence")?,
            hash: u64::from_str_radix(row.text("hash")?, 16).ok()?,
            stamp: Stamp(row.integer("time")?),
        })
    })?;
    Ok(found.pop())
}

/// Writes all changes and the new progress in one transaction.
pub(crate) fn write(
    buffer: &mut TableBuffer,
    database: &mut dyn Database,
    pacer: Option<&mut Pacer>,
    from: Option<u64>,
    to: &Progress,
) -> Result<(), Error> {
    database.begin(from)?;
    let batch = &mut BatchWriter { database, pacer };
    write_changed(buffer, batch)?;
    write_new(buffer, batch)?;
    buffer.futures.write(&buffer.names, batch)?;
    buffer.short_sales.write(&buffer.names, batch)?;
    buffer.trading_days.write(&buffer.names, batch)?;
    batch.write(&PROGRESS, [to], |progress, put| {
        put(&[
            format!("{:032x}", progress.log_id).as_str().into(),
            SCHEMA_VERSION.into(),
            progress.first_sequence.into(),
            progress.sequence.into(),
            format!("{:016x}", progress.hash).as_str().into(),
            progress.stamp.into(),
        ])
    })?;
    database.commit()?;
    buffer.mark_written();
    Ok(())
}

fn write_changed(buffer: &mut TableBuffer, batch: &mut BatchWriter<'_>) -> Result<(), Error> {
    let names = &buffer.names;
    batch.write(&ASSETS, buffer.assets.changed(), |(id, ()), put| {
        put(&[names.asset(id).into(), id.0.into()])
    })?;
    batch.write(&INSTRUMENTS, buffer.instruments.changed(), |(id, row), put| put(&row.row(id)))?;
    batch.write(&ACCOUNTS, buffer.accounts.changed(), |(_, (event, created, updated)), put| {
        put(&rows::account(event, *created, *updated))
    })?;
    for (table, is_stored) in [(&ORDERS, true), (&NEW_ORDERS, false)] {
        batch.write(table, buffer.orders.changed_where_stored(is_stored), |order, put| {
            let rejection = order.refusal.map(reason_name).unwrap_or_default();
            let expire_date = unless_zero(order.details().expire_date).map(day_text);
            put(&rows::order(order, names, &rejection, expire_date.as_deref()))
        })?;
    }
    batch.write(&ORDER_LISTS, buffer.lists.changed(), |(_, list), put| put(&list.row(names)))?;
    batch.write(&BALANCES, buffer.balances.changed(), |(key, balance), put| {
        put(&rows::balance(key, balance, names))
    })?;
    batch.write(&CANDLES, buffer.bars.changed(), |((id, interval, _), bar), put| {
        put(&rows::candle((id, interval), bar, names))
    })?;
    let mut last = (u64::MAX, String::new());
    batch.write(&DAILY, buffer.days.changed(), |((day, account, instrument), totals), put| {
        if last.0 != day {
            last = (day, day_text(day));
        }
        put(&totals.row(&last.1, (account, instrument), names))
    })?;
    batch.write(&DAILY_REJECTIONS, buffer.reasons.changed(), |((day, reason), &count), put| {
        put(&[day_text(day).as_str().into(), reason_name(reason).as_str().into(), count.into()])
    })
}

fn write_new(buffer: &mut TableBuffer, batch: &mut BatchWriter<'_>) -> Result<(), Error> {
    // In the order of their keys, rows go to the same page in turn. The sort is stable, so ids keep rising.
    buffer.trades.sort_by_cached_key(|(trade, _)| trade.instrument);
    buffer.executions.sort_by_cached_key(|fill| (fill.event.account, fill.event.instrument));
    buffer.ledger.sort_by_cached_key(|entry| (entry.account, entry.asset));
    let TableBuffer { names, transfers, rejections, prevented, amendments, .. } = &*buffer;
    batch
        .write(&TRADES, &buffer.trades, |(trade, at), put| put(&rows::trade(trade, *at, names)))?;
    batch.write(&EXECUTIONS, &buffer.executions, |fill, put| put(&fill.row(names)))?;
    batch.write(&LEDGER, &buffer.ledger, |entry, put| put(&entry.row(names)))?;
    batch
        .write(&TRANSFERS, transfers, |(event, at), put| put(&rows::transfer(event, *at, names)))?;
    batch.write(&REJECTIONS, rejections, |row, put| put(&row.row(&reason_name(row.reason))))?;
    batch.write(&PREVENTED_MATCHES, prevented, |(event, at), put| {
        put(&rows::prevented(event, *at, names))
    })?;
    batch
        .write(&AMENDMENTS, amendments, |(event, at), put| put(&rows::amendment(event, *at, names)))
}

/// Loads the state that the events after `progress` build on.
pub(crate) fn load(database: &mut dyn Database, progress: &Progress) -> Result<TableBuffer, Error> {
    let mut buffer = TableBuffer::default();
    buffer.stamp = progress.stamp;
    load_names(&mut buffer, database)?;
    let ids = Ids::of(&buffer.names);
    buffer.futures.load(database, &ids)?;
    database.read(&ORDERS, IS_OPEN, &mut |row| {
        let order = order(row, &ids)?;
        buffer.orders.load(order.id, order);
        Some(())
    })?;
    database.read(&ORDER_LISTS, IS_LIST_OPEN, &mut |row| {
        let list = list(row, &ids)?;
        buffer.lists.load(list.event.list, list);
        Some(())
    })?;
    database.read(&BALANCES, "", &mut |row| {
        let key = (ids.account(row.text("account")?)?, ids.asset(row.text("asset")?)?);
        let money = Money { free: row.amount("free")?, locked: row.amount("locked")? };
        buffer.balances.load(key, (money, Stamp(row.integer("updated")?)));
        Some(())
    })?;
    load_running(&mut buffer, database, &ids)?;
    Ok(buffer)
}

fn load_names(buffer: &mut TableBuffer, database: &mut dyn Database) -> Result<(), Error> {
    database.read(&ASSETS, "", &mut |row| {
        let name = row.inline("asset")?;
        let id = protocol::AssetId(row.small("asset_id")?);
        buffer.names.put_asset(id, name);
        buffer.assets.load(id, ());
        Some(())
    })?;
    database.read(&INSTRUMENTS, "", &mut |row| {
        let symbol = row.inline("symbol")?;
        let id = InstrumentId(row.small("instrument_id")?);
        let instrument = Instrument {
            symbol,
            base: row.inline("base_asset")?,
            quote: row.inline("quote_asset")?,
            status: InstrumentStatus::parse(row.text("status")?)?,
            tick: Price(row.integer("tick_size")?),
            step: Quantity(row.integer("step_size")?),
            updated: Stamp(row.integer("updated")?),
        };
        buffer.names.put_symbol(id, symbol);
        buffer.instruments.load(id, instrument);
        Some(())
    })?;
    database.read(&ACCOUNTS, "", &mut |row| {
        let name = row.inline("account")?;
        let account = AccountId(row.small("account_id")?);
        let mut permissions = 0;
        for (column, permission) in [
            ("may_trade", account_permission::TRADE),
            ("may_deposit", account_permission::DEPOSIT),
            ("may_withdraw", account_permission::WITHDRAW),
        ] {
            permissions |= if row.flag(column)? { permission } else { 0 };
        }
        if row.flag("may_sell_short") == Some(true) {
            permissions |= account_permission::SHORT_SALES;
        }
        let created = Stamp(row.integer("created")?);
        let updated = Stamp(row.integer("updated")?);
        let event =
            AccountDefined { account, name, trade_group: row.or_zero("trade_group")?, permissions };
        buffer.names.put_account(account, name);
        buffer.accounts.load(account, (event, created, updated));
        Some(())
    })
}

/// Loads the day's totals and the candles that are still open.
fn load_running(
    buffer: &mut TableBuffer,
    database: &mut dyn Database,
    ids: &Ids,
) -> Result<(), Error> {
    buffer.trading_days.load(database, ids, buffer.stamp)?;
    let open_days =
        format!("day >= '{}'", day_text(buffer.trading_days.first_open_date(buffer.stamp)));
    database.read(&DAILY, &open_days, &mut |row| {
        let date = parse_day(row.text("day")?)?;
        let key = (date, ids.account(row.text("account")?)?, ids.instrument(row.text("symbol")?)?);
        let day = Day {
            orders: row.integer("orders")?,
            closed: row.integer("closed")?,
            executions: row.integer("executions")?,
            bought: row.amount("bought")?,
            bought_quote: row.amount("bought_quote")?,
            sold: row.amount("sold")?,
            sold_quote: row.amount("sold_quote")?,
            commission_base: row.amount("commission_base")?,
            commission_quote: row.amount("commission_quote")?,
            bought_at: Prices {
                lowest: Price(row.integer("bought_lowest")?),
                highest: Price(row.integer("bought_highest")?),
            },
            sold_at: Prices {
                lowest: Price(row.integer("sold_lowest")?),
                highest: Price(row.integer("sold_highest")?),
            },
            futures: FuturesDay::read(row),
        };
        buffer.days.load(key, day);
        Some(())
    })?;
    database.read(&DAILY_REJECTIONS, &open_days, &mut |row| {
        let date = parse_day(row.text("day")?)?;
        buffer
            .reasons
            .load((date, rows::parse_reason(row.text("reason")?)?), row.integer("count")?);
        Some(())
    })?;
    for (index, interval) in INTERVALS.into_iter().enumerate() {
        let opened = interval.open_time(buffer.stamp, 0);
        let only = format!("interval = '{interval}' AND opened_ns = {}", opened.0);
        database.read(&CANDLES, &only, &mut |row| {
            let (instrument, bar) = candle(row, ids)?;
            buffer.bars.load((instrument, interval, bar.open_stamp), bar);
            let running = buffer.opened.entry(instrument).or_default();
            *running.get_mut(index)? = bar.open_stamp;
            Some(())
        })?;
    }
    Ok(())
}

/// Reads an order as [`rows::order`] has written it. Of its last prevented match only the id is known.
pub(crate) fn order(row: Row<'_>, ids: &Ids) -> Option<Order> {
    let details = OrderDetails {
        expire_date: row.maybe_parsed("expire_date", parse_day)?.unwrap_or(0).try_into().ok()?,
        short_sale: row.maybe_parsed("short_sale", ShortSale::parse)?.unwrap_or(ShortSale::None),
        customer_account: CustomerAccount::new(row.maybe_text("customer_account")?.unwrap_or(""))
            .ok()?,
    };
    Some(Order {
        details: (details != OrderDetails::NONE).then(|| Box::new(details)),
        options: None,
        id: OrderId(row.integer("order_id")?),
        account: ids.account(row.text("account")?)?,
        instrument: ids.instrument(row.text("symbol")?)?,
        client_order_id: row.inline("client_order_id")?,
        side: Side::parse(row.text("side")?)?,
        kind: OrderKind::parse(row.text("type")?)?,
        time_in_force: TimeInForce::parse(row.text("time_in_force")?)?,
        stp_mode: StpMode::parse(row.text("self_trade_prevention")?)?,
        status: OrderStatus::parse(row.text("status")?)?,
        price: Price(row.integer("price")?),
        stop_price: Price(row.integer("stop_price")?),
        quantity: Quantity(row.integer("quantity")?),
        quote_quantity: Quantity(row.integer("quote_quantity")?),
        executed: Quantity(row.integer("executed_quantity")?),
        executed_quote: row.amount("executed_quote")?,
        prevented: Quantity(row.integer("prevented_quantity")?),
        prevention: row
            .maybe_integer("prevented_match_id")?
            .map(|it| Box::new(known_by(PreventedMatchId(it)))),
        strategy_id: row.maybe_signed("strategy_id")?.unwrap_or(0),
        strategy_type: row.or_zero("strategy_type")?,
        created: Stamp(row.integer("created")?),
        updated: Stamp(row.integer("updated")?),
        working: row.maybe_integer("working_since")?.map(Stamp),
        close_reason: row.maybe_parsed("close_reason", CloseReason::parse)?,
        terms: OrderTerms {
            iceberg: Quantity(row.integer("iceberg_quantity")?),
            trailing_delta: row.or_zero("trailing_delta")?,
            peg: row.maybe_parsed("peg", PegPrice::parse)?.unwrap_or(PegPrice::None),
            peg_level: row.or_zero("peg_level")?,
        },
        pegged_price: Price(row.integer("pegged_price")?),
        trailing: row.maybe_integer("trailing_since")?.map(Stamp),
        list: OrderListId(row.or_zero("order_list_id")?),
        refusal: row.maybe_parsed("refusal", rows::parse_reason)?,
        contract: row.maybe_parsed("position_side", |side| contract(side, row))?,
    })
}

/// Reads the terms of an order on a contract.
fn contract(position_side: &str, row: Row<'_>) -> Option<ContractTerms> {
    Some(ContractTerms {
        position_side: PositionSide::parse(position_side)?,
        is_reduce_only: row.flag("is_reduce_only")?,
        source: OrderSource::parse(row.text("source")?)?,
        algo: AlgoId(row.or_zero("algo_id")?),
    })
}

fn known_by(prevented_match: PreventedMatchId) -> MatchPrevented {
    MatchPrevented {
        instrument: InstrumentId::NONE,
        prevented_match,
        mode: StpMode::None,
        price: Price::ZERO,
        maker_order: OrderId::NONE,
        taker_order: OrderId::NONE,
        maker_account: AccountId::NONE,
        taker_account: AccountId::NONE,
        trade_group: 0,
        maker_execution: Default::default(),
        taker_execution: Default::default(),
        maker_prevented: Quantity::ZERO,
        taker_prevented: Quantity::ZERO,
        maker_prevented_total: Quantity::ZERO,
        taker_prevented_total: Quantity::ZERO,
    }
}

pub(crate) fn list(row: Row<'_>, ids: &Ids) -> Option<List> {
    let orders =
        [row.integer("order_id_1")?, row.integer("order_id_2")?, row.or_zero("order_id_3")?];
    let orders = orders.map(OrderId);
    let event = OrderListAccepted {
        list: OrderListId(row.integer("order_list_id")?),
        account: ids.account(row.text("account")?)?,
        instrument: ids.instrument(row.text("symbol")?)?,
        kind: OrderListKind::parse(row.text("type")?)?,
        list_client_order_id: row.inline("list_client_order_id")?,
        orders,
    };
    Some(List {
        event,
        is_done: row.flag("is_done")?,
        created: Stamp(row.integer("created")?),
        updated: Stamp(row.integer("updated")?),
    })
}

pub(crate) fn candle(row: Row<'_>, ids: &Ids) -> Option<(InstrumentId, Bar)> {
    let instrument = ids.instrument(row.text("symbol")?)?;
    Interval::parse(row.text("interval")?)?;
    let bar = Bar {
        open_stamp: Stamp(row.integer("opened")?),
        open: Price(row.integer("open")?),
        high: Price(row.integer("high")?),
        low: Price(row.integer("low")?),
        close: Price(row.integer("close")?),
        volume: row.amount("volume")?,
        quote: row.amount("quote_volume")?,
        taker_buy_volume: row.amount("taker_buy_volume")?,
        taker_buy_quote: row.amount("taker_buy_quote_volume")?,
        trades: row.integer("trades")?,
        first_trade: TradeId(row.integer("first_trade_id")?),
        last_trade: TradeId(row.integer("last_trade_id")?),
    };
    Some((instrument, bar))
}
