//! Statistics over the positions of all accounts: open interest, the ratio of longs to shorts, and the ranks for
//! auto-deleveraging.

use binance_api::endpoint::Call;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::{Contract, PositionsSample};
use protocol::futures::{MarginType, PositionSide, mul_div, scaled};
use protocol::{AccountId, MINUTE_NS, SCALE, Stamp};

use crate::fields::Fields;
use crate::read;

type QueryResult = Result<String, ApiError>;

const KEPT_NS: u64 = 30 * 1_440 * MINUTE_NS;
/// The values of `period`, in minutes.
const PERIODS: [(&str, u64); 9] = [
    ("5m", 5),
    ("15m", 15),
    ("30m", 30),
    ("1h", 60),
    ("2h", 120),
    ("4h", 240),
    ("6h", 360),
    ("12h", 720),
    ("1d", 1_440),
];

/// Responds with the samples of the last 30 days that the request selects and that pass `has_value`.
fn samples(
    views: &Views,
    call: &Call<'_>,
    has_value: fn(&PositionsSample) -> bool,
    write: fn(&mut Json, &PositionsSample),
) -> QueryResult {
    let (params, (instrument, contract)) =
        (call.params, read::contract(&views.market, call.params)?);
    let period = PERIODS.iter().find(|it| Some(it.0) == params.get("period"));
    let period_ns = period.ok_or_else(|| ApiError::invalid("period"))?.1 * MINUTE_NS;
    let page = read::page(params, None, read::limit(params, 30, 500)?)?;
    if views.controls.mirrors.contains_key(&instrument.id) {
        return Err(ApiError::new(
            -1020,
            "The positions in a live or recorded market are not known here.",
        ));
    }
    let first = page.start.0.max(call.now.0.saturating_sub(KEPT_NS)).div_ceil(period_ns);
    let times = (first..=page.end.min(call.now).0 / period_ns).map(|it| Stamp(it * period_ns));
    let rows = times.filter_map(|time| contract.positions_at(time)).filter(has_value);
    Ok(Json::objects(call.unit, page.cut(rows), |json, row| {
        json.text_field("symbol", contract.symbol());
        write(json, &row);
        json.time_field("timestamp", row.time);
    }))
}

pub(crate) fn open_interest(views: &Views, call: &Call<'_>) -> QueryResult {
    samples(
        views,
        call,
        |_| true,
        |json, it| {
            json.decimal_field("sumOpenInterest", it.open_interest);
            json.decimal_field("sumOpenInterestValue", scaled(it.open_interest, it.mark.0));
        },
    )
}

pub(crate) fn long_short_ratio(views: &Views, call: &Call<'_>) -> QueryResult {
    samples(
        views,
        call,
        |it| it.shorts > 0,
        |json, it| {
            let [longs, shorts] = [it.longs, it.shorts].map(u64::from);
            json.rate_field("longShortRatio", longs * SCALE / shorts);
            json.rate_field("longAccount", longs * SCALE / (longs + shorts));
            json.rate_field("shortAccount", shorts * SCALE / (longs + shorts));
        },
    )
}

/// From 4 for the fifth of the positions in one direction with the highest return on margin, down to 0. A position
/// without a profit has 0.
pub(crate) fn adl_quantile(
    views: &Views,
    contract: &Contract,
    account: AccountId,
    side: PositionSide,
) -> u64 {
    let score = |&(account, side): &(AccountId, PositionSide)| {
        let position = views.accounts.account(account)?.futures.position(contract.instrument, side);
        let leverage = u64::from(views.accounts.settings(account, contract.instrument)?.leverage);
        let (profit, cost) = (position.unrealised(contract.mark).0, position.cost.0.abs().max(1));
        Some((position.closing_side()?, mul_div(profit, (leverage * SCALE).into(), cost)))
    };
    let Some((direction, own @ 1..)) = score(&(account, side)) else { return 0 };
    let others = contract
        .positions
        .keys()
        .filter(|it| it.0 != account)
        .filter_map(score)
        .filter(|it| it.0 == direction);
    let (ahead, count) =
        others.fold((0, 1), |(ahead, count), it| (ahead + u64::from(it.1 > own), count + 1));
    4 - 5 * ahead / count
}

pub(crate) fn adl_quantiles(views: &Views, call: &Call<'_>) -> QueryResult {
    let account = read::account(views, call)?;
    let mut contracts = read::contracts(views, call.params)?;
    contracts.retain(|it| account.futures.positions().any(|position| position.0 == it.0.id));
    Ok(Json::objects(call.unit, contracts, |json, (instrument, contract)| {
        let sides = [PositionSide::Both, PositionSide::Long, PositionSide::Short];
        let [both, long, short] = sides.map(|side| adl_quantile(views, contract, account.id, side));
        let is_cross = views
            .accounts
            .settings(account.id, instrument.id)
            .is_some_and(|it| it.margin_type == MarginType::Cross);
        let values = match is_cross && account.futures.is_hedged {
            true => [("LONG", long.max(short)), ("SHORT", long.max(short)), ("HEDGE", 0)],
            false => [("LONG", long), ("SHORT", short), ("BOTH", both)],
        };
        json.text_field("symbol", contract.symbol());
        json.object_field("adlQuantile", |json| {
            values.into_iter().for_each(|it| json.number_field(it.0, it.1))
        });
    }))
}

pub(crate) fn adl_risk(_: &Views, _: &Call<'_>) -> QueryResult {
    Err(ApiError::new(
        -1020,
        "This exchange has no ADL risk rating: only its admin API auto-deleverages.",
    ))
}
