//! Trades and aggregate trades from the views and the history database.

use accounts::Page;
use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::Views;
use marketdata::{AggregateTrade, Instrument, TradeRow, Trades};
use protocol::{AggregateTradeId, Stamp, TradeId};

use super::time_range;
use crate::endpoint::Call;
use crate::history_query::{HistoryResponse, merge, point_after};

const LIMIT_DEFAULT: usize = 500;
const LIMIT_MAX: usize = 1_000;

/// What the fields of a row depend on.
#[derive(Clone, Copy)]
struct Format {
    unit: TimeUnit,
    is_contract: bool,
}

impl Format {
    const fn of(call: &Call<'_>, instrument: &Instrument) -> Format {
        Format { unit: call.unit, is_contract: instrument.contract.is_some() }
    }
}

/// Returns the trades from an id on, or the newest.
pub fn trades_of(
    views: &Views,
    call: &Call<'_>,
    instrument: &Instrument,
    from: Option<u64>,
    limit: usize,
) -> HistoryResponse {
    let trades = &instrument.trades;
    let kept: Vec<TradeRow> = match from {
        Some(from) => trades.from_id(TradeId(from), limit).collect(),
        None => trades.recent(limit).collect(),
    };
    let first = trades.first().map(|first| (first.id.0, first.stamp));
    let is_complete = is_complete(first, from) || from.is_none() && kept.len() == limit;
    let format = Format::of(call, instrument);
    if is_complete || !call.shared.has_history() {
        return HistoryResponse::Complete(rows(format, &kept));
    }
    let page =
        Page { from: from.unwrap_or(0), is_from_start: from.is_some(), ..Page::newest(limit) };
    let kept_from = kept_from(views, first);
    let symbol = instrument.definition.symbol;
    let moment = point_after(views, kept_from);
    HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let older = store.trades(symbol, &page.up_to(kept_from))?;
        Ok(rows(format, &merge(&page, older, kept, |trade| trade.id)))
    }))
}

/// Whether the views have the full result, so that no older row is needed. Ids count from 1 without gaps.
fn is_complete(first: Option<(u64, Stamp)>, from: Option<u64>) -> bool {
    first.is_some_and(|(first, _)| first <= 1 || from.is_some_and(|from| from >= first))
}

/// Returns the time after which the views have every row.
fn kept_from(views: &Views, first: Option<(u64, Stamp)>) -> Stamp {
    first.map_or(views.stamp, |(_, stamp)| stamp)
}

fn rows<'a>(format: Format, trades: impl IntoIterator<Item = &'a TradeRow>) -> String {
    Json::objects(format.unit, trades, |json, trade| row(json, trade, format))
}

fn row(json: &mut Json, trade: &TradeRow, format: Format) {
    json.number_field("id", trade.id.0);
    json.decimal_field("price", trade.price);
    json.decimal_field("qty", trade.quantity);
    json.decimal_field("quoteQty", trade.quote);
    json.time_field("time", trade.stamp);
    json.flag_field("isBuyerMaker", trade.buyer_is_maker);
    if !format.is_contract {
        json.flag_field("isBestMatch", TradeRow::IS_BEST_MATCH);
    } else {
        json.flag_field("isRPITrade", false);
    }
}

/// Returns the aggregate trades from an id on, of a span of time, or the newest. An error of `instrument` comes after
/// those of the other parameters.
pub fn aggregates_of(
    views: &Views,
    call: &Call<'_>,
    instrument: Result<&Instrument, ApiError>,
) -> Result<HistoryResponse, ApiError> {
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let from = call.params.integer("fromId")?;
    let start = time_range::from(call.params, "startTime")?;
    let end = time_range::until(call.params, "endTime")?;
    let instrument = instrument?;
    let trades: &Trades = &instrument.trades;
    let kept: Vec<AggregateTrade> = match (from, start.is_some() || end.is_some()) {
        (Some(_), true) => return Err(ApiError::bad_combination()),
        (Some(from), false) => trades.aggregates_from_id(AggregateTradeId(from), limit).collect(),
        (None, _) => trades.aggregates_between(start, end, limit).collect(),
    };
    let first = trades.first_aggregate().map(|first| (first.id.0, first.stamp));
    let is_complete = is_complete(first, from)
        || first.is_some_and(|(_, stamp)| start.is_some_and(|start| start > stamp))
        || from.is_none() && start.is_none() && kept.len() == limit;
    let format = Format::of(call, instrument);
    if is_complete || !call.shared.has_history() {
        return Ok(HistoryResponse::Complete(aggregate_rows(format, &kept)));
    }
    let page = Page {
        from: from.unwrap_or(0),
        start: start.unwrap_or(Stamp(0)),
        end: end.unwrap_or(Stamp::NEVER),
        is_from_start: from.is_some() || start.is_some(),
        limit,
    };
    let kept_from = kept_from(views, first);
    let symbol = instrument.definition.symbol;
    let moment = point_after(views, kept_from);
    Ok(HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let older = store.aggregate_trades(symbol, &page.up_to(kept_from))?;
        Ok(aggregate_rows(format, &merge(&page, older, kept, |trade| trade.id)))
    })))
}

fn aggregate_rows<'a>(
    format: Format,
    trades: impl IntoIterator<Item = &'a AggregateTrade>,
) -> String {
    Json::objects(format.unit, trades, |json, trade| aggregate_row(json, trade, format))
}

fn aggregate_row(json: &mut Json, trade: &AggregateTrade, format: Format) {
    json.number_field("a", trade.id.0);
    json.decimal_field("p", trade.price);
    json.decimal_field("q", trade.quantity);
    json.number_field("f", trade.first_trade.0);
    json.number_field("l", trade.last_trade.0);
    json.time_field("T", trade.stamp);
    json.flag_field("m", trade.buyer_is_maker);
    match format.is_contract {
        // The quantity without that of retail price improvement orders, which do not exist here.
        true => json.decimal_field("nq", trade.quantity),
        false => json.flag_field("M", TradeRow::IS_BEST_MATCH),
    }
}
