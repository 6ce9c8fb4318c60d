//! A response of the WebSocket API whose status is not 200.

use serde_json::Value;

/// The most bytes of a response that an error message shows.
const RESPONSE_SHOWN_MAX: usize = 300;

#[derive(Debug, thiserror::Error)]
#[error("{method} rejected: {response}")]
pub struct Rejection {
    pub method: String,
    /// 0 if the response has none.
    pub status: u64,
    /// Binance's error code.
    pub code: Option<i64>,
    /// The start of the response.
    pub response: String,
}

impl Rejection {
    /// The code of a cancel that finds no order.
    pub const UNKNOWN_ORDER: i64 = -2011;

    pub fn of(method: &str, response: &[u8]) -> Rejection {
        let json: Value = serde_json::from_slice(response).unwrap_or_default();
        Rejection {
            method: method.to_owned(),
            status: json["status"].as_u64().unwrap_or(0),
            code: json["error"]["code"].as_i64(),
            response: shown(response),
        }
    }
}

/// The beginning of a response, for an error message.
pub fn shown(response: &[u8]) -> String {
    String::from_utf8_lossy(response.get(..RESPONSE_SHOWN_MAX).unwrap_or(response)).into_owned()
}
