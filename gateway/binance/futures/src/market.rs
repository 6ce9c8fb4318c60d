//! Market data of contracts: books, trades, candles, tickers, mark prices and funding rates.

use binance_api::endpoint::Call;
use binance_api::history_query::HistoryResponse;
use binance_api::market_data::{self, PriceClock};
use binance_api::params::Params;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::{Instrument, Interval, PriceSeries, Ticker};
use protocol::{Amount, DAY_NS, Price, SCALE, Side, Stamp};

use crate::fields::Fields;
use crate::read::{self, LIMIT_MAX, Listed};

type QueryResult = Result<String, ApiError>;
type HistoryResult = Result<HistoryResponse, ApiError>;

const DEPTH_LIMITS: [u64; 7] = [5, 10, 20, 50, 100, 500, 1_000];
/// The default number of levels, trades and candles.
const LIMIT_DEFAULT: usize = 500;
const CANDLES_MAX: usize = 1_500;

pub(crate) fn time(call: &Call<'_>) -> String {
    Json::of(call.unit, |json| json.time_field("serverTime", call.now))
}

pub(crate) fn depth_weight(params: &Params<'_>) -> u32 {
    match params.limit(LIMIT_DEFAULT, LIMIT_MAX) {
        Ok(0..=50) | Err(_) => 2,
        Ok(51..=100) => 5,
        Ok(101..=500) => 10,
        Ok(_) => 20,
    }
}

pub(crate) fn depth(views: &Views, call: &Call<'_>) -> QueryResult {
    let (instrument, _) = read::contract(&views.market, call.params)?;
    let depth = &instrument.depth;
    if let Some(limit) = call.params.integer("limit")?.filter(|it| !DEPTH_LIMITS.contains(it)) {
        return Err(ApiError::new(-4021, format!("'{limit}' is not valid depth limit.")));
    }
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    Ok(Json::of(call.unit, |json| {
        json.number_field("lastUpdateId", depth.last_update().0);
        json.time_field("E", call.now);
        json.time_field("T", market_data::price_time(views, call, instrument));
        json.array_field("bids", |json| market_data::levels(json, depth, Side::Buy, limit));
        json.array_field("asks", |json| market_data::levels(json, depth, Side::Sell, limit));
    }))
}

pub(crate) fn recent_trades(views: &Views, call: &Call<'_>) -> HistoryResult {
    let limit = read::limit(call.params, LIMIT_DEFAULT, LIMIT_MAX)?;
    Ok(market_data::trades_of(views, call, instrument(views, call)?, None, limit))
}

pub(crate) fn historical_trades(views: &Views, call: &Call<'_>) -> HistoryResult {
    let (from, limit) = (call.params.integer("fromId")?, read::limit(call.params, 100, 500)?);
    Ok(market_data::trades_of(views, call, instrument(views, call)?, from, limit))
}

pub(crate) fn aggregate_trades(views: &Views, call: &Call<'_>) -> HistoryResult {
    read::limit(call.params, LIMIT_DEFAULT, LIMIT_MAX)?;
    market_data::aggregates_of(views, call, instrument(views, call))
}

pub(crate) fn candles_weight(params: &Params<'_>) -> u32 {
    match params.limit(LIMIT_DEFAULT, CANDLES_MAX) {
        Ok(0..100) | Err(_) => 1,
        Ok(100..500) => 2,
        Ok(500..=1_000) => 5,
        Ok(_) => 10,
    }
}

/// The parameters that select candles.
struct CandleRequest {
    interval: Interval,
    start: Option<Stamp>,
    end: Option<Stamp>,
    limit: usize,
}

impl CandleRequest {
    fn read(params: &Params<'_>) -> Result<CandleRequest, ApiError> {
        Ok(CandleRequest {
            interval: market_data::interval(params.required("interval")?)?,
            start: market_data::from(params, "startTime")?,
            end: market_data::until(params, "endTime")?,
            limit: read::limit(params, LIMIT_DEFAULT, CANDLES_MAX)?,
        })
    }
}

fn candles_of(views: &Views, call: &Call<'_>, instrument: &Instrument) -> HistoryResult {
    let CandleRequest { interval, start, end, limit } = CandleRequest::read(call.params)?;
    market_data::candles_of(views, call, instrument, (interval, 0), (start, end), limit)
}

pub(crate) fn candles(views: &Views, call: &Call<'_>) -> HistoryResult {
    candles_of(views, call, instrument(views, call)?)
}

/// A pair has only its perpetual contract, so these are that contract's candles.
pub(crate) fn continuous_candles(views: &Views, call: &Call<'_>) -> HistoryResult {
    if call.params.required("contractType")? != "PERPETUAL" {
        return Err(ApiError::new(-4104, "Invalid contract type"));
    }
    candles_of(views, call, pair(views, call)?)
}

fn pair<'a>(views: &'a Views, call: &Call<'_>) -> Result<&'a Instrument, ApiError> {
    let listed = read::named_contract(&views.market, call.params.required("pair")?);
    Ok(listed.map_err(|_| ApiError::new(-4144, "Invalid pair"))?.0)
}

fn price_candles(call: &Call<'_>, instrument: &Instrument, series: PriceSeries) -> HistoryResult {
    let CandleRequest { interval, start, end, limit } = CandleRequest::read(call.params)?;
    let now = PriceClock::of(call).time(instrument);
    let candles = instrument.price_candles(series, interval, (start, end), limit, now);
    // The premium is the ratio less 1.
    let offset = if series == PriceSeries::Ratio { SCALE.into() } else { 0 };
    Ok(market_data::candles_in_slices(call.unit, candles.into_iter().flatten(), Amount(offset)))
}

pub(crate) fn mark_candles(views: &Views, call: &Call<'_>) -> HistoryResult {
    price_candles(call, instrument(views, call)?, PriceSeries::Mark)
}

pub(crate) fn index_candles(views: &Views, call: &Call<'_>) -> HistoryResult {
    price_candles(call, pair(views, call)?, PriceSeries::Index)
}

pub(crate) fn premium_candles(views: &Views, call: &Call<'_>) -> HistoryResult {
    price_candles(call, instrument(views, call)?, PriceSeries::Ratio)
}

/// Responds with an object if the request names a symbol, and otherwise with a list for all contracts.
fn one_or_all(
    views: &Views,
    call: &Call<'_>,
    fields: &dyn Fn(&mut Json, Listed<'_>),
) -> QueryResult {
    let row = |json: &mut Json, listed: Listed<'_>| {
        json.text_field("symbol", listed.1.symbol());
        fields(json, listed);
    };
    if !call.params.has("symbol") {
        return Ok(Json::objects(call.unit, views.market.contracts(), row));
    }
    let listed = read::contract(&views.market, call.params)?;
    Ok(Json::of(call.unit, |json| row(json, listed)))
}

pub(crate) fn premium_index(views: &Views, call: &Call<'_>) -> QueryResult {
    one_or_all(views, call, &|json, (instrument, contract)| {
        json.decimal_field("markPrice", contract.mark);
        json.decimal_field("indexPrice", contract.index);
        json.decimal_field("estimatedSettlePrice", contract.index);
        json.rate_field("lastFundingRate", contract.funding_rate);
        json.rate_field("interestRate", contract.definition.funding_rate);
        json.time_field("nextFundingTime", contract.next_funding);
        json.time_field("time", PriceClock::of(call).time(instrument));
    })
}

pub(crate) fn funding_rates(views: &Views, call: &Call<'_>) -> QueryResult {
    let page = read::page(call.params, None, read::limit(call.params, 100, LIMIT_MAX)?)?;
    let mut rows = Vec::new();
    for (_, contract) in read::contracts(views, call.params)? {
        let fundings = contract.fundings.iter().filter(|it| page.holds(0, it.time));
        let fundings = page.cut(fundings);
        rows.extend(fundings.into_iter().map(|funding| (contract.symbol(), funding)));
    }
    rows.sort_by_key(|(_, funding)| funding.time);
    let rows = page.cut(rows.into_iter());
    Ok(Json::objects(call.unit, rows, |json, (symbol, funding)| {
        json.text_field("symbol", symbol);
        json.rate_field("fundingRate", funding.rate);
        json.time_field("fundingTime", funding.time);
        json.decimal_field("markPrice", funding.mark);
        json.text_field("rateType", "Regular");
    }))
}

pub(crate) fn day_ticker(views: &Views, call: &Call<'_>) -> QueryResult {
    one_or_all(views, call, &|json, (instrument, _)| {
        let rolling = instrument.rolling(DAY_NS, PriceClock::of(call).time(instrument));
        let open_stamp = Stamp(rolling.close_stamp.0.saturating_sub(DAY_NS));
        let ticker = Ticker { open_stamp, ..rolling };
        market_data::change(json, &ticker);
        json.decimal_field("lastQty", ticker.last_quantity);
        market_data::prices(json, &ticker);
        market_data::volumes(json, &ticker);
    })
}

pub(crate) fn price_ticker(views: &Views, call: &Call<'_>) -> QueryResult {
    one_or_all(views, call, &|json, (instrument, _)| {
        json.decimal_field("price", instrument.ticker_price().unwrap_or(Price::ZERO));
        json.time_field("time", market_data::price_time(views, call, instrument));
    })
}

pub(crate) fn book_ticker(views: &Views, call: &Call<'_>) -> QueryResult {
    one_or_all(views, call, &|json, (instrument, _)| {
        market_data::best(instrument)(json);
        json.time_field("time", market_data::price_time(views, call, instrument));
        json.number_field("lastUpdateId", instrument.depth.last_update().0);
    })
}

pub(crate) fn open_interest(views: &Views, call: &Call<'_>) -> QueryResult {
    one_or_all(views, call, &|json, (_, contract)| {
        json.decimal_field("openInterest", contract.open_interest);
        json.time_field("time", call.now);
    })
}

/// Returns the instrument of the contract that the parameter `symbol` names.
fn instrument<'a>(views: &'a Views, call: &Call<'_>) -> Result<&'a Instrument, ApiError> {
    let (instrument, _) = read::contract(&views.market, call.params)?;
    Ok(instrument)
}
