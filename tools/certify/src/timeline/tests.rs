use serde_json::json;

use super::*;
use crate::positions::ConditionalOrders;
use crate::truth::{Order, Orders};

/// The time of all entries, as on simulated time.
const NOW: Millis = 1_005;

fn request(method: &str) -> Value {
    json!({ "kind": "request", "method": method })
}

fn response(request: u64, status: u16, body: &Value) -> Value {
    json!({ "kind": "response", "request": request, "status": status, "body": body, "delivered": true })
}

fn order(id: u64, accepted: Millis) -> Order {
    Order { id, accepted, ..Order::default() }
}

/// The rows as texts. The terms of orders are left out.
fn timeline(entries: &[Value], orders: &[Order], actions: &[Action]) -> Vec<String> {
    let entry = |(fields, number): (&Value, u64)| {
        let mut fields = fields.clone();
        fields["number"] = number.into();
        fields["time"] = NOW.into();
        serde_json::from_value(fields).unwrap()
    };
    let record: Vec<Entry> = entries.iter().zip(1..).map(entry).collect();
    let history = History {
        record: &record,
        orders: &Orders::from_iter(orders.iter().map(|order| (order.id, order.clone()))),
        conditional_orders: &ConditionalOrders::new(),
        actions,
        exits: &[],
        started: 1_000,
    };
    let text = |row: &Row| {
        assert_eq!(row.time, 5, "{row:?}");
        let repeats = if row.repeats > 0 { format!("+{}", row.repeats) } else { String::new() };
        let parts = [row.happened.split(':').next().unwrap(), &row.sent, &row.told, &repeats];
        Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(" | ")
    };
    rows(history, None, None).iter().map(text).collect()
}

#[test]
fn a_futures_account_shows_its_position() {
    let account = json!({ "positions": [{ "positionAmt": "-0.020" }] });
    assert_eq!(result_text(&account), "position -0.02");
    assert_eq!(result_text(&json!({ "positions": [] })), "no position");
}

#[test]
fn each_order_appears_between_its_request_and_its_response_and_polling_is_counted() {
    let mut timeout = response(1, 504, &json!({ "code": -1007, "msg": "Timeout" }));
    timeout["real"] = json!({ "status": 200, "body": { "orderId": 7 } });
    let entries = [
        request("order.place"),
        timeout,
        request("time"),
        response(3, 200, &json!({})),
        request("time"),
        response(5, 200, &json!({})),
        request("order.place"),
        response(7, 200, &json!({ "orderId": 8, "status": "NEW" })),
        request("order.cancel"),
        response(9, 200, &json!({ "orderId": 7, "status": "CANCELED" })),
    ];
    let expected = [
        "order.place",
        "#7 is accepted",
        "order.place: -1007 Timeout",
        "time | OK | +1",
        "order.place",
        "#8 is accepted",
        "order.place: #8 NEW",
        "order.cancel",
        "#7 is canceled",
        "order.cancel: #7 CANCELED",
    ];
    // In a recorded market, the times of orders are late.
    for time in [NOW, NOW + 200] {
        let canceled =
            Order { closed: Some(time), status: "CANCELED".to_owned(), ..order(7, time) };
        assert_eq!(timeline(&entries, &[canceled, order(8, time)], &[]), expected);
    }
}

#[test]
fn a_query_that_finds_a_later_order_has_its_response_after_that_order() {
    let entries = [
        request("openOrders.status"),
        request("order.place"),
        response(1, 200, &json!([{ "orderId": 7, "status": "NEW" }])),
    ];
    let expected =
        ["openOrders.status", "order.place", "#7 is accepted", "openOrders.status: #7 NEW"];
    assert_eq!(timeline(&entries, &[order(7, NOW)], &[]), expected);
}

#[test]
fn an_action_follows_the_traffic_that_was_read_before_it() {
    let entries = [
        request("order.place"),
        response(1, 200, &json!({ "orderId": 7, "status": "NEW" })),
        request("time"),
    ];
    let action = Action { time: NOW, text: "the price moves".to_owned(), earlier_entries: 2 };
    let expected =
        ["order.place", "#7 is accepted", "order.place: #7 NEW", "the price moves", "time"];
    assert_eq!(timeline(&entries, &[order(7, NOW)], &[action]), expected);
}
