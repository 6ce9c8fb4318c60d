//! Writes a batch into the tables, and loads the state that the next batch builds on.

use accounts::Order;
use bus::Fingerprint;
use marketdata::{Bar, Interval};
use protocol::command::{OrderTerms, account_permission};
use protocol::date::day_text;
use protocol::event::{AccountDefined, MatchPrevented, OrderListAccepted};
use protocol::futures::{ContractTerms, OrderSource, PositionSide};
use protocol::{
    AccountId, AlgoId, CloseReason, InstrumentId, InstrumentStatus, OrderId, OrderKind,
    OrderListId, OrderListKind, OrderStatus, PegPrice, PreventedMatchId, Price, Quantity,
    RejectReason, Side, Stamp, StpMode, TimeInForce, TradeId,
};

use crate::buffer::{INTERVALS, TableBuffer};
use crate::database::Database;
use crate::error::Error;
use crate::names::Ids;
use crate::rows::{self, Day, FuturesDay, Instrument, List, Money, Prices, reason_text};
use crate::tables::*;
use crate::value::{Fields, Value};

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
    let mut found = None;
    database.read(&PROGRESS, "", &mut |row| {
        let mut fields = Fields::of(row);
        let log_id = u128::from_str_radix(fields.text()?, 16).ok()?;
        fields.skip(1);
        let (first_sequence, sequence) = (fields.integer()?, fields.integer()?);
        let hash = u64::from_str_radix(fields.text()?, 16).ok()?;
        let stamp = Stamp(fields.integer()?);
        found = Some(Progress { log_id, first_sequence, sequence, hash, stamp });
        Some(())
    })?;
    Ok(found)
}

/// Writes all changes and the new progress in one transaction.
pub(crate) fn write(
    buffer: &mut TableBuffer,
    database: &mut dyn Database,
    from: Option<u64>,
    to: &Progress,
) -> Result<(), Error> {
    database.begin(from)?;
    write_changed(buffer, database)?;
    write_new(buffer, database)?;
    buffer.futures.write(&buffer.names, database)?;
    let (log_id, hash) = (format!("{:032x}", to.log_id), format!("{:016x}", to.hash));
    database.write(&PROGRESS, &mut |put| {
        put(&[
            log_id.as_str().into(),
            SCHEMA_VERSION.into(),
            to.first_sequence.into(),
            to.sequence.into(),
            hash.as_str().into(),
            to.stamp.into(),
        ])
    })?;
    database.commit()?;
    buffer.mark_written();
    Ok(())
}

fn write_changed(buffer: &mut TableBuffer, database: &mut dyn Database) -> Result<(), Error> {
    let TableBuffer {
        names,
        orders,
        lists,
        balances,
        instruments,
        accounts,
        assets,
        days,
        reasons,
        bars,
        ..
    } = buffer;
    database.write(&ASSETS, &mut |put| {
        assets.changed().try_for_each(|(id, ())| put(&[names.asset(id).into(), id.0.into()]))
    })?;
    database.write(&INSTRUMENTS, &mut |put| {
        instruments.changed().try_for_each(|(id, instrument)| put(&instrument.row(id)))
    })?;
    database.write(&ACCOUNTS, &mut |put| {
        let mut rows = accounts.changed();
        rows.try_for_each(|(_, (event, created, updated))| {
            put(&rows::account(event, *created, *updated))
        })
    })?;
    database.write(&ORDERS, &mut |put| {
        orders.changed().try_for_each(|(_, order)| {
            let rejection = order.refusal.map(reason_text).unwrap_or_default();
            put(&rows::order(order, names, &rejection))
        })
    })?;
    database.write(&ORDER_LISTS, &mut |put| {
        lists.changed().try_for_each(|(_, list)| put(&list.row(names)))
    })?;
    database.write(&BALANCES, &mut |put| {
        balances.changed().try_for_each(|(key, balance)| put(&rows::balance(key, balance, names)))
    })?;
    database.write(&CANDLES, &mut |put| {
        let mut rows = bars.changed();
        rows.try_for_each(|((id, interval, _), bar)| put(&rows::candle((id, interval), bar, names)))
    })?;
    database.write(&DAILY, &mut |put| {
        let mut last = (u64::MAX, String::new());
        days.changed().try_for_each(|((day, account, instrument), it)| {
            if last.0 != day {
                last = (day, day_text(day));
            }
            put(&it.row(&last.1, (account, instrument), names))
        })
    })?;
    database.write(&DAILY_REJECTIONS, &mut |put| {
        reasons.changed().try_for_each(|((day, reason), count)| {
            put(&[
                day_text(day).as_str().into(),
                reason_text(reason).as_str().into(),
                (*count).into(),
            ])
        })
    })
}

fn write_new(buffer: &mut TableBuffer, database: &mut dyn Database) -> Result<(), Error> {
    let TableBuffer { names, executions, trades, ledger, transfers, rejections, .. } = buffer;
    let (prevented, amendments) = (&buffer.prevented, &buffer.amendments);
    executions.sort_unstable_by_key(|it| it.sort_key());
    ledger.sort_unstable_by_key(|it| it.sort_key());
    database.write(&TRADES, &mut |put| {
        trades.iter().try_for_each(|(it, at)| put(&rows::trade(it, *at, names)))
    })?;
    database
        .write(&EXECUTIONS, &mut |put| executions.iter().try_for_each(|it| put(&it.row(names))))?;
    database
        .write(&LEDGER, &mut |put| ledger.iter().try_for_each(|entry| put(&entry.row(names))))?;
    database.write(&TRANSFERS, &mut |put| {
        transfers.iter().try_for_each(|(it, at)| put(&rows::transfer(it, *at, names)))
    })?;
    database.write(&REJECTIONS, &mut |put| {
        rejections.iter().try_for_each(|it| put(&it.row(&reason_text(it.reason))))
    })?;
    database.write(&PREVENTED_MATCHES, &mut |put| {
        prevented.iter().try_for_each(|(it, at)| put(&rows::prevented(it, *at, names)))
    })?;
    database.write(&AMENDMENTS, &mut |put| {
        amendments.iter().try_for_each(|(it, at)| put(&rows::amendment(it, *at, names)))
    })
}

fn reason(text: &str) -> Option<RejectReason> {
    RejectReason::ALL.iter().copied().find(|reason| reason_text(*reason) == text)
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
        let mut fields = Fields::of(row);
        let key = (ids.account(fields.text()?)?, ids.asset(fields.text()?)?);
        let money = Money { free: fields.amount()?, locked: fields.amount()? };
        buffer.balances.load(key, (money, Stamp(fields.integer()?)));
        Some(())
    })?;
    load_running(&mut buffer, database, &ids)?;
    Ok(buffer)
}

fn load_names(buffer: &mut TableBuffer, database: &mut dyn Database) -> Result<(), Error> {
    database.read(&ASSETS, "", &mut |row| {
        let mut fields = Fields::of(row);
        let (name, id) = (fields.inline()?, protocol::AssetId(fields.small()?));
        buffer.names.put_asset(id, name);
        buffer.assets.load(id, ());
        Some(())
    })?;
    database.read(&INSTRUMENTS, "", &mut |row| {
        let mut fields = Fields::of(row);
        let (symbol, id) = (fields.inline()?, InstrumentId(fields.small()?));
        let instrument = Instrument {
            symbol,
            base: fields.inline()?,
            quote: fields.inline()?,
            status: InstrumentStatus::parse(fields.text()?)?,
            tick: Price(fields.integer()?),
            step: Quantity(fields.integer()?),
            updated: Stamp(fields.integer()?),
        };
        buffer.names.put_symbol(id, symbol);
        buffer.instruments.load(id, instrument);
        Some(())
    })?;
    database.read(&ACCOUNTS, "", &mut |row| {
        let mut fields = Fields::of(row);
        let (name, account) = (fields.inline()?, AccountId(fields.small()?));
        let trade_group = u32::try_from(fields.maybe_integer()?.unwrap_or(0)).ok()?;
        let mut permissions = 0;
        for permission in
            [account_permission::TRADE, account_permission::DEPOSIT, account_permission::WITHDRAW]
        {
            permissions |= if fields.flag()? { permission } else { 0 };
        }
        let (created, updated) = (Stamp(fields.integer()?), Stamp(fields.integer()?));
        let event = AccountDefined { account, name, trade_group, permissions };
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
    let today = buffer.start_day();
    database.read(&DAILY, &format!("day = '{}'", day_text(today)), &mut |row| {
        let mut fields = Fields::of(row);
        fields.skip(1);
        let key = (today, ids.account(fields.text()?)?, ids.instrument(fields.text()?)?);
        let day = Day {
            orders: fields.integer()?,
            closed: fields.integer()?,
            executions: fields.integer()?,
            bought: fields.amount()?,
            bought_quote: fields.amount()?,
            sold: fields.amount()?,
            sold_quote: fields.amount()?,
            commission_base: fields.amount()?,
            commission_quote: fields.amount()?,
            bought_at: Prices {
                lowest: Price(fields.integer()?),
                highest: Price(fields.integer()?),
            },
            sold_at: Prices { lowest: Price(fields.integer()?), highest: Price(fields.integer()?) },
            futures: FuturesDay::read(&mut fields),
        };
        buffer.days.load(key, day);
        Some(())
    })?;
    let of_day = format!("day = '{}'", day_text(today));
    database.read(&DAILY_REJECTIONS, &of_day, &mut |row| {
        let mut fields = Fields::of(row);
        fields.skip(1);
        buffer.reasons.load((today, reason(fields.text()?)?), fields.integer()?);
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
pub(crate) fn order(row: &[Value<'_>], ids: &Ids) -> Option<Order> {
    let mut fields = Fields::of(row);
    let id = OrderId(fields.integer()?);
    let (account, instrument) = (ids.account(fields.text()?)?, ids.instrument(fields.text()?)?);
    let client_order_id = fields.inline()?;
    let (side, kind) = (Side::parse(fields.text()?)?, OrderKind::parse(fields.text()?)?);
    let time_in_force = TimeInForce::parse(fields.text()?)?;
    let status = OrderStatus::parse(fields.text()?)?;
    let (price, stop_price) = (Price(fields.integer()?), Price(fields.integer()?));
    let (quantity, quote_quantity) = (Quantity(fields.integer()?), Quantity(fields.integer()?));
    let (executed, executed_quote) = (Quantity(fields.integer()?), fields.amount()?);
    let prevented = Quantity(fields.integer()?);
    let prevention = fields.maybe_integer()?.map(|it| Box::new(known_by(PreventedMatchId(it))));
    let stp_mode = StpMode::parse(fields.text()?)?;
    let (created, updated) = (Stamp(fields.integer()?), Stamp(fields.integer()?));
    let working = fields.maybe_integer()?.map(Stamp);
    let close_reason = fields.maybe_text()?.map(CloseReason::parse);
    let rejection = fields.maybe_text()?.map(reason);
    let list = OrderListId(fields.maybe_integer()?.unwrap_or(0));
    let strategy_id = fields.maybe_signed()?.unwrap_or(0);
    let strategy_type = u32::try_from(fields.maybe_integer()?.unwrap_or(0)).ok()?;
    let iceberg = Quantity(fields.integer()?);
    let trailing_delta = u32::try_from(fields.maybe_integer()?.unwrap_or(0)).ok()?;
    let trailing = fields.maybe_integer()?.map(Stamp);
    let peg = fields.maybe_text()?.map_or(Some(PegPrice::None), PegPrice::parse)?;
    let peg_level = u8::try_from(fields.maybe_integer()?.unwrap_or(0)).ok()?;
    Some(Order {
        options: None,
        id,
        account,
        instrument,
        client_order_id,
        side,
        kind,
        time_in_force,
        stp_mode,
        status,
        price,
        stop_price,
        quantity,
        quote_quantity,
        executed,
        executed_quote,
        prevented,
        prevention,
        strategy_id,
        strategy_type,
        created,
        updated,
        working,
        close_reason: unless_unknown(close_reason)?,
        terms: OrderTerms { iceberg, trailing_delta, peg, peg_level },
        pegged_price: Price(fields.integer()?),
        trailing,
        list,
        refusal: unless_unknown(rejection)?,
        contract: unless_unknown(fields.maybe_text()?.map(|side| contract(side, &mut fields)))?,
    })
}

/// Reads the terms of an order on a contract, which follow its position side.
fn contract(position_side: &str, fields: &mut Fields<'_, '_>) -> Option<ContractTerms> {
    Some(ContractTerms {
        position_side: PositionSide::parse(position_side)?,
        is_reduce_only: fields.flag()?,
        source: OrderSource::parse(fields.text()?)?,
        algo: AlgoId(fields.maybe_integer()?.unwrap_or(0)),
    })
}

/// A value may be absent, but one that is present must be known to this build.
fn unless_unknown<T>(word: Option<Option<T>>) -> Option<Option<T>> {
    match word {
        Some(None) => None,
        Some(known) => Some(known),
        None => Some(None),
    }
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

pub(crate) fn list(row: &[Value<'_>], ids: &Ids) -> Option<List> {
    let mut fields = Fields::of(row);
    let list = OrderListId(fields.integer()?);
    let (account, instrument) = (ids.account(fields.text()?)?, ids.instrument(fields.text()?)?);
    let kind = OrderListKind::parse(fields.text()?)?;
    let list_client_order_id = fields.inline()?;
    let is_done = fields.flag()?;
    let orders = [fields.integer()?, fields.integer()?, fields.maybe_integer()?.unwrap_or(0)];
    let orders = orders.map(OrderId);
    let event = OrderListAccepted { list, account, instrument, kind, list_client_order_id, orders };
    Some(List {
        event,
        is_done,
        created: Stamp(fields.integer()?),
        updated: Stamp(fields.integer()?),
    })
}

pub(crate) fn candle(row: &[Value<'_>], ids: &Ids) -> Option<(InstrumentId, Bar)> {
    let mut fields = Fields::of(row);
    let instrument = ids.instrument(fields.text()?)?;
    Interval::parse(fields.text()?)?;
    let bar = Bar {
        open_stamp: Stamp(fields.integer()?),
        open: Price(fields.integer()?),
        high: Price(fields.integer()?),
        low: Price(fields.integer()?),
        close: Price(fields.integer()?),
        volume: fields.amount()?,
        quote: fields.amount()?,
        taker_buy_volume: fields.amount()?,
        taker_buy_quote: fields.amount()?,
        trades: fields.integer()?,
        first_trade: TradeId(fields.integer()?),
        last_trade: TradeId(fields.integer()?),
    };
    Some((instrument, bar))
}
