//! The differences between Binance's JSON and its SBE messages that the schema does not describe.

use serde_json::Value as Json;

use crate::error::{Error, FieldError};
use crate::schema::{Block, Field, Kind, Schema};
use crate::template::spot;

/// The JSON value of the field at this position of its block, or null.
pub(crate) fn find<'a>(block: &Block, field: &Field, position: usize, json: &'a Json) -> &'a Json {
    let found = match field.json {
        ".." => json,
        "[]" => &json[position],
        path => path.split('.').fold(json, |json, name| &json[name]),
    };
    match (block.id, field.name) {
        // The data of a rate limit error are fields of the error itself.
        (spot::ERROR, "data") if found.get("cancelResult").is_none() => &Json::Null,
        (spot::ERROR, name) if found.is_null() => &json["data"][name],
        (spot::AMEND_KEEP_PRIORITY, _) if found.is_null() => &json["amendedOrder"][field.json],
        // JSON allows 32 bits without a sign. One such order must not make a list of orders fail.
        (_, "strategyType") if found.as_i64() > Some(i32::MAX.into()) => &Json::Null,
        _ => found,
    }
}

/// The value of a required field that JSON leaves out while it has its usual value.
pub(crate) fn implied(field: &Field) -> Result<i128, Error> {
    match field.name {
        // Principal, Exchange and AutoMatch.
        "orderCapacity" | "workingFloor" | "matchType" => Ok(1),
        "usedSor" | "origQty" | "preventedQuantity" | "preventedQty" => Ok(0),
        _ => Err(field.error(FieldError::Missing)),
    }
}

/// The template of a message inside another.
pub(crate) fn nested_template(schema: &Schema, field: &Field, json: &Json) -> u16 {
    match field.name {
        _ if json.get("code").is_some() => spot::ERROR,
        "data" => spot::CANCEL_REPLACE,
        "response" | "cancelResponse" => variant(spot::CANCEL_ORDER, json),
        "newOrderResponse" => variant(spot::NEW_ORDER_ACK, json),
        // A filter or an execution rule, whose first field names its type.
        _ => {
            let names_it = |first: &Field| {
                matches!(first.kind, Kind::Constant) && json[first.json].as_str() == first.default
            };
            let found = schema.templates.iter().find(|it| it.fields.first().is_some_and(names_it));
            found.map_or(spot::NON_REPRESENTABLE, |it| it.id)
        }
    }
}

/// The template that fits a result, for an endpoint that has several. `first` is the endpoint's lowest template id.
pub(crate) fn variant(first: u16, json: &Json) -> u16 {
    let has = |json: &Json, name: &str| json.get(name).is_some();
    let detail = |order: &Json| u16::from(has(order, "status")) + u16::from(has(order, "fills"));
    match first {
        spot::NEW_ORDER_ACK => first + detail(json),
        spot::NEW_ORDER_LIST_ACK => first + detail(&json["orderReports"][0]),
        spot::CANCEL_ORDER if has(json, "contingencyType") => spot::CANCEL_ORDER_LIST,
        spot::ORDER_TEST if has(json, "discount") => spot::ORDER_TEST_WITH_COMMISSIONS,
        spot::PRICE_TICKER
        | spot::BOOK_TICKER
        | spot::TICKER_24H
        | spot::TICKER_24H_MINI
        | spot::TICKER
        | spot::TICKER_MINI => first + u16::from(json.is_array()),
        _ => first,
    }
}
