//! The result as JSON. The long lists are written one entry at a time.

use std::io::{self, Write};

use protocol::{MILLISECOND_NS, Stamp};
use serde_json::{Map, Value, json};

use crate::outcome::Outcome;

fn ms(time: Stamp) -> u64 {
    time.0 / MILLISECOND_NS
}

/// Writes the object of docs/reference/backtest.md.
pub fn write_json(outcome: &Outcome, out: &mut dyn Write) -> io::Result<()> {
    let Outcome { summary, history, .. } = outcome;
    writeln!(out, "{{")?;
    for part in [run(outcome), summary.to_json()] {
        for (name, value) in part.as_object().into_iter().flatten() {
            writeln!(out, "\"{name}\": {value},")?;
        }
    }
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
        json!({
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
        })
    });
    write_list(out, "fillList", fills, "\n}")
}

fn run(outcome: &Outcome) -> Value {
    let settings = outcome.settings.iter().map(|(name, value)| ((*name).to_owned(), json!(value)));
    json!({
        "complete": outcome.problems.is_empty(),
        "status": outcome.problems.first().map_or("complete", |it| it.status()),
        "problems": Vec::from_iter(outcome.problems.iter().map(ToString::to_string)),
        "warnings": Vec::from_iter(outcome.all_warnings()),
        "revaluedProfit": outcome.revaluation.map(|it| it.profit(&outcome.summary).to_string()),
        "revaluedFills": outcome.revaluation.map(|it| it.fills),
        "sharpeRatio": outcome.history.sharpe_ratio().map(|it| it.to_string()),
        "profitFactor": outcome.history.profit_factor().map(|it| it.to_string()),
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
