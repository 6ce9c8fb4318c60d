//! Fast extraction of a few fields from a JSON response by searching for their names, without parsing the
//! rest. It is meant for the venue's compact JSON. A field that is not found is `None`.

/// The id and status of a WebSocket API response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ResponseHead {
    pub id: u64,
    pub status: u64,
}

/// Returns the head of a response. `None` for an event, or for a response whose id is not an integer.
#[inline]
pub fn response_head(message: &[u8]) -> Option<ResponseHead> {
    let id = number_after(message, b"\"id\":")?;
    Some(ResponseHead { id, status: number_after(message, b"\"status\":")? })
}

/// Whether this is an event of a user data stream, or any other message that is not a response.
#[inline]
pub fn is_event(message: &[u8]) -> bool {
    message.starts_with(b"{\"subscriptionId\":") || message.starts_with(b"{\"event\":")
}

/// Returns the order's id if this execution report shows that it left the book without a cancel: filled, or
/// expired by self-trade prevention.
#[inline]
pub fn closed_order(event: &[u8]) -> Option<u64> {
    let status = text_after(event, b"\"X\":")?;
    let is_closed = status == b"FILLED" || status == b"EXPIRED_IN_MATCH";
    if is_closed { number_after(event, b"\"i\":") } else { None }
}

/// Returns the first integer after `key` (which includes its quotes and colon). Occurrences of the key with
/// another kind of value are skipped.
#[inline]
pub fn number_after(message: &[u8], key: &[u8]) -> Option<u64> {
    let mut rest = message;
    loop {
        rest = after(rest, key)?;
        if let Some(number) = leading_number(skip_spaces(rest)) {
            return Some(number);
        }
    }
}

/// Returns the first string after `key`, up to the next quote. For enums and ids, which have no escapes.
#[inline]
pub fn text_after<'a>(message: &'a [u8], key: &[u8]) -> Option<&'a [u8]> {
    let mut rest = message;
    loop {
        rest = after(rest, key)?;
        if let [b'"', text @ ..] = skip_spaces(rest) {
            let length = text.iter().position(|&byte| byte == b'"')?;
            return text.get(..length);
        }
    }
}

/// Returns the bytes after the first `key`. It searches for the key's last letter, which is rarer than a quote.
#[inline(always)]
fn after<'a>(message: &'a [u8], key: &[u8]) -> Option<&'a [u8]> {
    let letter = key.len().checked_sub(3)?;
    memchr::memchr_iter(key[letter], message.get(letter..)?)
        .find_map(|at| message[at..].strip_prefix(key))
}

#[inline]
fn skip_spaces(bytes: &[u8]) -> &[u8] {
    let spaces = bytes.iter().take_while(|byte| byte.is_ascii_whitespace()).count();
    bytes.get(spaces..).unwrap_or_default()
}

#[inline]
fn leading_number(bytes: &[u8]) -> Option<u64> {
    let mut number: Option<u64> = None;
    for digit in bytes.iter().take_while(|byte| byte.is_ascii_digit()) {
        let before = number.unwrap_or(0).checked_mul(10)?;
        number = Some(before.checked_add(u64::from(digit - b'0'))?);
    }
    number
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    const PLACED: &str = r#"{"id":7,"status":200,"result":{"symbol":"BTCUSDT","orderId":12569099453,"orderListId":-1,"clientOrderId":"4d96324ff9d44481926157ec08158a40","transactTime":1660801715639,"price":"23416.10000000","origQty":"0.00847000","executedQty":"0.00100000","origQuoteOrderQty":"0.000000","cummulativeQuoteQty":"0.00000000","status":"NEW","timeInForce":"GTC","type":"LIMIT","side":"SELL","workingTime":1660801715639,"selfTradePreventionMode":"NONE"}}"#;
    const CANCELED: &str = r#"{"id":18446744073709551615,"status":200,"result":{"symbol":"BTCUSDT","origClientOrderId":"4d96324ff9d44481926157","orderId":1,"orderListId":-1,"clientOrderId":"91fe37ce9e69c90d6358c0","transactTime":1684804350068,"price":"23416.10000000","origQty":"0.00847000","executedQty":"0.00001000","origQuoteOrderQty":"0.000000","cummulativeQuoteQty":"0.23416100","status":"CANCELED","timeInForce":"GTC","type":"LIMIT","side":"SELL","selfTradePreventionMode":"NONE"}}"#;
    const REPORT: &str = r#"{"subscriptionId":0,"event":{"e":"executionReport","E":1499405658658,"s":"ETHBTC","c":"mUvoqJxFIILMdfAW5iGSOW","S":"BUY","o":"LIMIT","f":"GTC","q":"1.00000000","p":"0.10264410","P":"0.00000000","F":"0.00000000","g":-1,"C":"","x":"TRADE","X":"FILLED","r":"NONE","i":4293153,"l":"1.00000000","z":"1.00000000","L":"0.10264410","n":"0","N":null,"T":1499405658657,"t":5,"I":8641984,"w":true,"m":true,"M":false,"O":1499405658657,"Z":"0.10264410","Y":"0.10264410","Q":"0.00000000","W":1499405658657,"V":"NONE"}}"#;

    fn text<'a>(message: &'a str, key: &str) -> Option<&'a str> {
        text_after(message.as_bytes(), key.as_bytes()).map(|text| str::from_utf8(text).unwrap())
    }

    #[test]
    fn the_scan_of_a_response_agrees_with_a_json_parser() {
        for message in [PLACED, CANCELED] {
            let value: Value = serde_json::from_str(message).unwrap();
            let head = response_head(message.as_bytes()).unwrap();
            assert_eq!(Some(head.id), value["id"].as_u64());
            assert_eq!(Some(head.status), value["status"].as_u64());
            let result = &value["result"];
            assert_eq!(
                number_after(message.as_bytes(), b"\"orderId\":"),
                result["orderId"].as_u64()
            );
            for name in ["clientOrderId", "origClientOrderId", "status", "executedQty", "symbol"] {
                assert_eq!(text(message, &format!("\"{name}\":")), result[name].as_str(), "{name}");
            }
            assert!(!is_event(message.as_bytes()));
        }
    }

    #[test]
    fn spaces_and_another_order_of_fields_change_nothing() {
        let message =
            br#"{ "status" : 1, "result":{"status":"NEW","id":null},"status":  400, "id":   9 }"#;
        assert_eq!(response_head(message), Some(ResponseHead { id: 9, status: 400 }));
    }

    #[test]
    fn a_filled_order_is_seen_in_its_execution_report() {
        assert!(is_event(REPORT.as_bytes()));
        assert_eq!(closed_order(REPORT.as_bytes()), Some(4_293_153));
        let new = REPORT.replace("FILLED", "NEW");
        assert_eq!(closed_order(new.as_bytes()), None);
        assert_eq!(response_head(REPORT.as_bytes()), None);
    }

    #[test]
    fn what_is_not_there_is_none() {
        for message in ["", "\"", "{\"id\":", "{\"id\":null,\"status\":401}", "{\"id\":\"7\"}"] {
            assert_eq!(response_head(message.as_bytes()), None, "{message}");
        }
        assert_eq!(text("{\"status\":\"NE", "\"status\":"), None);
        assert_eq!(number_after(b"{\"i\":99999999999999999999999}", b"\"i\":"), None);
    }
}
