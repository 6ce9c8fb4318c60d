//! The result as JSON. The long lists are written one entry at a time.

use std::io::{self, Write};

use pnl::text::time;
use pnl::{History, Period, Ratio, Summary};
use protocol::{MILLISECOND_NS, Stamp};
use serde_json::{Map, Value, json};

use crate::outcome::Outcome;

fn ms(time: Stamp) -> u64 {
    time.0 / MILLISECOND_NS
}

/// Writes the object of docs/reference/backtest.md.
pub(crate) fn write_json(outcome: &Outcome, out: &mut dyn Write) -> io::Result<()> {
    let (summary, history) = match &outcome.main {
        Some(main) => (&main.summary, &main.history),
        None => (&outcome.summary, &outcome.history),
    };
    writeln!(out, "{{")?;
    write_fields(&run(outcome), out)?;
    let run_files = outcome.run_files.as_ref().map(|folder| folder.to_string_lossy());
    write_fields(&json!({ "runFiles": run_files }), out)?;
    write_fields(&figures(outcome, summary, history), out)?;
    if outcome.main.is_some() {
        writeln!(out, "\"total\": {{")?;
        write_fields(&total(outcome), out)?;
        write_lists(outcome, &outcome.summary, &outcome.history, out)?;
        writeln!(out, "}},")?;
    } else {
        writeln!(out, "\"total\": {},", total(outcome))?;
    }
    write_lists(outcome, summary, history, out)?;
    writeln!(out, "}}")
}

fn write_fields(object: &Value, out: &mut dyn Write) -> io::Result<()> {
    let mut fields = object.as_object().into_iter().flatten();
    fields.try_for_each(|(name, value)| writeln!(out, "\"{name}\": {value},"))
}

fn figures(outcome: &Outcome, summary: &Summary, history: &History) -> Value {
    let revaluation = outcome.revaluation(summary);
    let mut json = summary.to_json();
    json["revaluedProfit"] =
        json!(revaluation.map(|revalued| revalued.profit(summary).to_string()));
    json["revaluedFills"] = json!(revaluation.map(|revalued| revalued.fills));
    json["sharpeRatio"] = ratio(history.sharpe_ratio());
    json["profitFactor"] = ratio(history.profit_factor());
    json
}

fn ratio(ratio: Option<Ratio>) -> Value {
    json!(ratio.map(|ratio| ratio.to_string()))
}

/// The figures of the whole account, without its lists.
pub(crate) fn total(outcome: &Outcome) -> Value {
    let result = |period: &Period| json!({ "profit": period.profit.to_string(), "return": ratio(period.total_return) });
    let months = outcome.periods.months().into_iter().map(|month| {
        let mut json = result(&month);
        json["month"] = time(month.until)[.."2024-03".len()].into();
        json
    });
    let durations = outcome.history.trade_durations();
    let mut json = figures(outcome, &outcome.summary, &outcome.history);
    let expiries = outcome.expiries.by_reason().into_iter();
    json["expiredOrders"] = outcome.expiries.count().into();
    json["expiries"] =
        expiries.map(|(reason, count)| json!({ "reason": reason, "count": count })).collect();
    json["parts"] = outcome.parts.iter().map(Summary::to_json).collect();
    json["months"] = months.collect();
    json["timeInMarket"] = ratio(outcome.time_in_market);
    json["medianTradeMs"] = json!(durations.map(|(median, _)| median.as_millis() as u64));
    json["longestTradeMs"] = json!(durations.map(|(_, longest)| longest.as_millis() as u64));
    for (name, (period, trades)) in
        ["before", "after"].into_iter().zip(outcome.halves().into_iter().flatten())
    {
        json[name] = result(&period);
        json[name]["trades"] = trades.into();
    }
    json
}

fn write_lists(
    outcome: &Outcome,
    summary: &Summary,
    history: &History,
    out: &mut dyn Write,
) -> io::Result<()> {
    let equity = history.equity.iter().map(|it| {
        json!({
            "time": ms(it.time),
            "value": it.value.to_string(),
            "return": it.total_return.to_string(),
            "buyAndHoldReturn": summary.buy_and_hold_at(history, it.time).map(|it| it.to_string()),
            "drawdown": it.drawdown.to_string(),
        })
    });
    write_list(out, "equity", equity, ",")?;
    let trades = history.round_trips.iter().map(|it| {
        json!({
            "time": ms(it.time),
            "symbol": outcome.symbol(it.instrument),
            "orderId": it.order.0,
            "quantity": it.quantity.to_string(),
            "cost": it.cost.to_string(),
            "proceeds": it.proceeds.to_string(),
            "fees": it.fees.to_string(),
            "profit": it.profit().to_string(),
            "durationMs": it.duration().map(|duration| duration.as_millis() as u64),
        })
    });
    write_list(out, "tradeList", trades, ",")?;
    let liquidations = outcome.liquidations.iter().map(|(time, it)| {
        json!({
            "time": ms(*time),
            "symbol": outcome.symbol(it.instrument),
            "positionSide": it.position_side.as_str(),
            "marginType": it.margin_type.as_str(),
            "quantity": it.quantity.to_string(),
            "markPrice": it.mark.to_string(),
            "bankruptcyPrice": it.price.to_string(),
        })
    });
    if summary.futures.is_some() {
        write_list(out, "liquidationList", liquidations, ",")?;
    }
    let fills = history.fills.iter().map(|it| {
        let mut fill = json!({
            "time": ms(it.time),
            "symbol": outcome.symbol(it.instrument),
            "orderId": it.order.0,
            "side": it.side.as_str(),
            "isMaker": it.is_maker,
            "price": it.price.to_string(),
            "quantity": it.quantity.to_string(),
            "commission": it.commission.to_string(),
            "commissionAsset": it.commission_asset,
            "fee": it.fee.to_string(),
            "slippage": it.slippage.to_string(),
        });
        if let Some(cause) = it.buy_in {
            fill["buyIn"] = cause.as_str().into();
        }
        fill
    });
    write_list(out, "fillList", fills, "")
}

pub(crate) fn run(outcome: &Outcome) -> Value {
    let of_part = outcome.main.iter().map(|main| {
        let quote = &main.summary.quote;
        format!("`profit` and the fields beside it cover only {quote}. `total` has spot and all futures wallets.")
    });
    let settings = outcome.settings.iter().map(|(name, value)| ((*name).to_owned(), json!(value)));
    json!({
        "complete": outcome.problems.is_empty(),
        "status": outcome.problems.first().map_or("complete", |it| it.status()),
        "problems": Vec::from_iter(outcome.problems.iter().map(ToString::to_string)),
        "warnings": Vec::from_iter(outcome.all_warnings().chain(of_part)),
        "notes": outcome.notes,
        "unreachable": outcome.unreachable,
        "mode": outcome.mode.as_str(),
        "data": Vec::from_iter(outcome.kinds.iter().map(|it| it.as_str())),
        "recordedFrom": ms(outcome.recorded(outcome.summary.from)),
        "recordedTo": ms(outcome.recorded(outcome.summary.to)),
        "settings": Map::from_iter(settings),
    })
}

fn write_list(
    out: &mut dyn Write,
    name: &str,
    entries: impl Iterator<Item = Value>,
    end: &str,
) -> io::Result<()> {
    write!(out, "\"{name}\": [")?;
    for (at, entry) in entries.enumerate() {
        write!(out, "{}\n  {entry}", if at == 0 { "" } else { "," })?;
    }
    writeln!(out, "\n]{end}")
}
