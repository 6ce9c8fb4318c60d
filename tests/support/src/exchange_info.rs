//! Compares a symbol of an imported exchangeInfo with the one that is written from it.

use protocol::number::parse_decimal;
use serde_json::Value;

/// Checks that the output has what the input had: each filter once, in any order.
pub fn check_round_trip(sent: &Value, back: &Value) {
    let symbol = &sent["symbol"];
    let (filters, back_filters) = (sent["filters"].as_array(), back["filters"].as_array());
    let (filters, back_filters) = (
        filters.expect("the layout of exchangeInfo"),
        back_filters.expect("the layout of exchangeInfo"),
    );
    assert_eq!(filters.len(), back_filters.len(), "{symbol}");
    for filter in filters {
        let same = back_filters.iter().filter(|other| is_same(filter, other)).count();
        assert_eq!(same, 1, "{symbol}: {filter} in {back_filters:?}");
    }
    for (name, value) in sent.as_object().expect("the layout of exchangeInfo") {
        let apart = ["filters", "permissions", "permissionSets", "nextField", "orderTypes"];
        if !apart.contains(&name.as_str()) && !name.starts_with("allowedSelf") {
            assert_eq!(value, &back[name], "{symbol}: {name}");
        }
    }
}

/// Compares as exchangeInfo means it: decimal strings by value, everything else exactly.
fn is_same(left: &Value, right: &Value) -> bool {
    match (left, right) {
        (Value::String(left), Value::String(right)) => {
            let (a, b) = (parse_decimal(left), parse_decimal(right));
            left == right || a.is_ok() && a == b
        }
        (Value::Object(left), Value::Object(right)) => {
            left.len() == right.len()
                && left
                    .iter()
                    .all(|(name, value)| right.get(name).is_some_and(|other| is_same(value, other)))
        }
        _ => left == right,
    }
}
