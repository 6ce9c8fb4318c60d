//! Stubs of Binance's other APIs, which client libraries call at start-up. None of those products exists
//! here, so the responses list none. Signatures are not checked.

use axum::http::Method;
use gateway_core::json::{Json, TimeUnit};
use protocol::Stamp;

/// Returns the stub response for a path; `None` if there is no stub.
pub(crate) fn stub_response(method: &Method, path: &str, now: Stamp) -> Option<String> {
    constant(path, now).filter(|_| method == Method::GET)
}

fn constant(path: &str, now: Stamp) -> Option<String> {
    let empty = match path {
        "/sapi/v1/capital/config/getall"
        | "/sapi/v1/margin/allAssets"
        | "/sapi/v1/margin/allPairs"
        | "/sapi/v1/margin/isolated/allPairs" => "[]",
        "/sapi/v1/system/status" => "{\"status\":0,\"msg\":\"normal\"}",
        "/dapi/v1/ping" | "/eapi/v1/ping" => "{}",
        "/dapi/v1/exchangeInfo" => return Some(no_contracts(now, "symbols")),
        "/eapi/v1/exchangeInfo" => return Some(no_contracts(now, "optionSymbols")),
        _ => return None,
    };
    Some(empty.to_owned())
}

/// The response of a derivatives venue that lists no contracts.
fn no_contracts(now: Stamp, symbols: &str) -> String {
    Json::of(TimeUnit::Millisecond, |json| {
        json.text_field("timezone", "UTC");
        json.time_field("serverTime", now);
        for list in ["rateLimits", "exchangeFilters", "assets", symbols] {
            json.array_field(list, |_| {});
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_apis_list_nothing() {
        let text = |path: &str| constant(path, Stamp(1_499_827_319_559_123_456));
        for path in ["capital/config/getall", "margin/allPairs", "margin/isolated/allPairs"] {
            assert_eq!(text(&format!("/sapi/v1/{path}")).unwrap(), "[]");
        }
        let expected = "{\"timezone\":\"UTC\",\"serverTime\":1499827319559,\"rateLimits\":[],\
                        \"exchangeFilters\":[],\"assets\":[],\"symbols\":[]}";
        assert_eq!(text("/dapi/v1/exchangeInfo").unwrap(), expected);
        let normal = "{\"status\":0,\"msg\":\"normal\"}";
        assert_eq!(text("/sapi/v1/system/status").unwrap(), normal);
        assert_eq!(text("/sapi/v1/asset/wallet/balance"), None);
        assert_eq!(text("/api/v3/ping"), None);
    }
}
