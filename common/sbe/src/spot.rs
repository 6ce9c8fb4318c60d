//! Conversion between the JSON and the SBE form of REST responses and of WebSocket API messages.
//!
//! Times in JSON are in microseconds.

use serde_json::{Value as Json, json};

use crate::error::Error;
use crate::json_rules::variant;
use crate::schema::SPOT;
use crate::template::spot;
use crate::value::Message;

/// The media type of a REST response.
pub const MEDIA_TYPE: &str = "application/sbe";

/// The templates of user data events, and their JSON field `e`.
const EVENTS: [(u16, &str); 7] = [
    (spot::BALANCE_UPDATE, "balanceUpdate"),
    (spot::EVENT_STREAM_TERMINATED, "eventStreamTerminated"),
    (spot::EXECUTION_REPORT, "executionReport"),
    (spot::EXTERNAL_LOCK_UPDATE, "externalLockUpdate"),
    (spot::LIST_STATUS, "listStatus"),
    (spot::ACCOUNT_POSITION, "outboundAccountPosition"),
    (spot::SERVER_SHUTDOWN, "serverShutdown"),
];

/// Appends the result of a request. If its endpoint has several templates, `template` is the one with the lowest id,
/// and the shape of the result chooses among them.
pub fn encode_result(template: u16, result: &Json, out: &mut Vec<u8>) -> Result<(), Error> {
    SPOT.encode(variant(template, result), result, out)
}

/// Appends a user data event. One that the schema lacks becomes a `NonRepresentableMessage`.
pub fn encode_event(
    mut event: Json,
    subscription: Option<u64>,
    out: &mut Vec<u8>,
) -> Result<(), Error> {
    let found = EVENTS.iter().find(|it| event["e"] == it.1);
    if let Some(fields) = event.as_object_mut() {
        fields.insert("subscriptionId".to_owned(), subscription.into());
    }
    SPOT.encode(found.map_or(spot::NON_REPRESENTABLE, |it| it.0), &event, out)
}

/// A request id as SBE carries it: a number as its digits, and null as an empty text.
pub fn id_text(id: &Json) -> String {
    match id {
        Json::Null => String::new(),
        Json::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// The JSON form of a message of the WebSocket API. The id of a response is a text, or null if it is empty.
pub fn socket_json(message: &Message) -> Json {
    let mut json = message.to_json();
    let Some(result) = message.get("result").as_message() else {
        let found = EVENTS.iter().find(|it| it.0 == message.header.template);
        let Some(fields) = json.as_object_mut() else { return json };
        let subscription = fields.remove("subscriptionId");
        fields.insert("e".to_owned(), found.map_or(message.name(), |it| it.1).into());
        return match subscription {
            Some(id) => json!({ "subscriptionId": id, "event": json }),
            None => json!({ "event": json }),
        };
    };
    let id = json["id"].take();
    let name = if result.header.template == spot::ERROR { "error" } else { "result" };
    let mut response =
        json!({ "id": if id == "" { Json::Null } else { id }, "status": json["status"] });
    response[name] = json["result"].take();
    if !message.get("rateLimits").entries().is_empty() {
        response["rateLimits"] = json["rateLimits"].take();
    }
    response
}
