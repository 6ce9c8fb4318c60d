//! Order audit trails as JSON. The field names are stable. Prices and quantities are strings, as in all of
//! our JSON (docs/reference/diagnostics.md).

use protocol::{Amount, Price, Stamp};
use serde_json::{Value, json};

use super::checks::Checks;
use super::query::Explanation;
use super::timeline::{CommandPosition, Step, text};
use super::trail::{AuditTrail, Entry, OrderPhase};
use crate::point_in_time::utc;

pub(super) fn document(explanation: &Explanation) -> Value {
    json!({
        "wanted": explanation.query,
        "from": explanation.after + 1,
        "upTo": at(explanation.up_to),
        "olderNotTold": explanation.older,
        "orders": explanation.trails.iter().map(|it| trail(it, &explanation.hits_of(Some(it)))).collect::<Value>(),
        "faults": explanation.hits_of(None),
    })
}

fn at(at: CommandPosition) -> Value {
    let Stamp(stamp) = at.stamp;
    json!({ "sequence": at.sequence.0, "stamp": stamp, "time": utc(at.stamp) })
}

fn trail(it: &AuditTrail, fault_hits: &[&Value]) -> Value {
    let request = &it.request;
    let mut json = json!({
        "orderId": it.order.0,
        "clientOrderId": request.client_order_id.as_str(),
        "account": it.account,
        "symbol": it.symbol,
        "side": request.side.as_str(),
        "type": request.kind.as_str(),
        "timeInForce": request.time_in_force.as_str(),
        "selfTradePreventionMode": request.stp_mode.as_str(),
        "quantityUnit": request.quantity_unit.as_str(),
        "quantity": text(it.quantity),
        "price": text(it.price),
        "stopPrice": text(request.stop_price),
        "icebergQuantity": text(it.terms.iceberg),
        "trailingDelta": it.terms.trailing_delta,
        "peg": it.terms.peg.as_str(),
        "pegLevel": it.terms.peg_level,
        "words": it.headline,
        "list": it.list.as_ref().map_or(Value::Null, |list| json!({
            "listId": list.id.0,
            "kind": list.kind.as_str(),
            "others": list.others.iter().map(|order| order.0).collect::<Value>(),
        })),
        "command": command(&it.entry),
        "checks": checks(&it.checks),
        "hold": it.hold.as_ref().map_or(Value::Null, |(amount, asset)| {
            json!({ "amount": text(amount), "asset": asset })
        }),
        "tradedAtOnce": text(it.traded_at_once),
        "status": status(it),
        "reason": match it.phase {
            OrderPhase::Closed(_, reason) => json!(reason.as_str()),
            _ => Value::Null,
        },
        "cumulativeQuantity": text(it.executed),
        "cumulativeQuote": text(it.executed_quote),
        "preventedQuantity": text(it.prevented),
        "fills": it.fills,
        "commissions": it.commissions.iter().map(|(asset, amount)| {
            json!({ "asset": asset, "amount": text(amount) })
        }).collect::<Value>(),
        "place": it.position.as_ref().map_or(Value::Null, |position| Value::Object(position.fields())),
        "market": market(it),
        "steps": it.steps.iter().map(step).collect::<Value>(),
        "stepsLeftOut": it.steps_left_out,
        "whyNotFilled": it.why,
    });
    json["faults"] = json!(fault_hits);
    if let Some(terms) = it.contract {
        json["positionSide"] = terms.position_side.as_str().into();
        json["reduceOnly"] = terms.is_reduce_only.into();
        json["source"] = terms.source.as_str().into();
        json["algoId"] = it.algo.map_or(terms.algo, |algo| algo.algo).0.into();
    }
    if let Some(algo) = &it.algo {
        json["type"] = algo.request.kind.as_str().into();
    }
    json
}

fn command(entry: &Entry) -> Value {
    let origin = &entry.envelope.origin;
    json!({
        "at": at(entry.at),
        "kind": entry.command,
        "words": entry.words,
        "node": origin.node,
        "slot": origin.slot,
        "session": entry.envelope.session,
        "request": entry.envelope.request,
    })
}

fn checks(checks: &Checks) -> Value {
    let failed = checks.failed.as_ref().map_or(Value::Null, |failed| {
        let values = failed.values.iter().map(|(name, value)| ((*name).to_owned(), json!(value)));
        json!({
            "check": failed.check,
            "part": failed.part.as_str(),
            "reason": failed.reason.as_str(),
            "text": failed.text,
            "values": Value::Object(values.collect()),
        })
    });
    json!({ "passed": checks.passed, "failed": failed })
}

fn status(it: &AuditTrail) -> &'static str {
    match it.phase {
        OrderPhase::Rejected => "REFUSED",
        OrderPhase::Tested => "TESTED",
        OrderPhase::Pending => "PENDING_NEW",
        OrderPhase::Filled => "FILLED",
        OrderPhase::Closed(status, _) => status.as_str(),
        OrderPhase::Algo(status) => status.as_str(),
        OrderPhase::Waiting | OrderPhase::Working | OrderPhase::Resting => {
            match it.executed.is_zero() {
                true => "NEW",
                false => "PARTIALLY_FILLED",
            }
        }
    }
}

/// What others traded, and the other side of the book at its end or now.
fn market(it: &AuditTrail) -> Value {
    let traded = &it.traded;
    let opposite = it.book_context.opposite.map(|level| (level.price, level.quantity));
    let (price, quantity) = opposite.unwrap_or((Price::ZERO, Amount::ZERO));
    json!({
        "trades": traded.trades,
        "lowest": text(traded.lowest),
        "highest": text(traded.highest),
        "tradedAtPrice": text(traded.at),
        "tradedThrough": text(traded.through),
        "bestOpposite": text(price),
        "bestOppositeQuantity": text(quantity),
        "withinLimit": text(it.book_context.within),
        "isSynthetic": it.is_in_synthetic_book,
        "instrumentStatus": it.book_context.status.map(|status| status.as_str()),
    })
}

fn step(step: &Step) -> Value {
    let mut fields = step.fields.clone();
    fields.insert("at".to_owned(), at(step.at));
    fields.insert("what".to_owned(), json!(step.what));
    fields.insert("text".to_owned(), json!(step.text));
    Value::Object(fields)
}
