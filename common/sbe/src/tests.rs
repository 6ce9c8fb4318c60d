use serde_json::{Value as Json, json};

use crate::frame::{self, FrameError};
use crate::spot::{encode_event, encode_result, id_text};
use crate::template::{fix, spot, streams};
use crate::{Decimal, Error, FIX, FieldError, SPOT, STREAMS, Scale, SchemaId, Writer, tag_value};

fn encoded(template: u16, json: &Json) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_result(template, json, &mut bytes).unwrap();
    bytes
}

/// Returns a frame whose fields are given by their names in the schema.
fn encode_frame(
    template: u16,
    fields: &Json,
    seq_num: u32,
    sending_time_us: i64,
) -> Result<Vec<u8>, Error> {
    let mut frame = Vec::new();
    Writer(&mut frame).u32(0).u16(frame::ENCODING_TYPE);
    FIX.encode(template, fields, &mut frame)?;
    frame::finish(&mut frame, seq_num, sending_time_us);
    Ok(frame)
}

/// Appends a message of the WebSocket API: an event, an error response, or a response with a result for
/// [`encode_result`] and `template`.
fn encode_socket_message(
    json: &Json,
    template: u16,
    is_deprecated: bool,
    out: &mut Vec<u8>,
) -> Result<(), Error> {
    if let Some(event) = json.get("event") {
        return encode_event(event.clone(), json["subscriptionId"].as_u64(), out);
    }
    let mut result = Vec::new();
    match json.get("error") {
        Some(error) => SPOT.encode(spot::ERROR, error, &mut result)?,
        None => encode_result(template, &json["result"], &mut result)?,
    }
    let envelope = json!({
        "sbeSchemaIdVersionDeprecated": is_deprecated,
        "status": json["status"],
        "rateLimits": json["rateLimits"],
        "id": id_text(&json["id"]),
        "result": {},
    });
    // The empty result is encoded as a length and a header, which the real result replaces.
    SPOT.encode(spot::WEBSOCKET_RESPONSE, &envelope, out)?;
    out.truncate(out.len() - 4 - SchemaId::HEADER_BYTES);
    Writer(out).u32(result.len() as u32).0.extend_from_slice(&result);
    Ok(())
}

fn problem(error: Error) -> (&'static str, FieldError) {
    let Error::Field { name, problem, .. } = error else { panic!("{error}") };
    (name, problem)
}

fn ack() -> Json {
    json!({"orderId": 7, "orderListId": -1, "transactTime": 9, "symbol": "AB", "clientOrderId": "c"})
}

#[test]
fn json_is_encoded_in_the_layout_of_the_schema() {
    let mut expected = Vec::new();
    let mut writer = Writer(&mut expected);
    writer.header(SchemaId::SPOT, 300, 24).i64(7).optional_i64(None).i64(9).text8("AB").text8("c");
    assert_eq!(encoded(spot::NEW_ORDER_ACK, &ack()), expected);
    assert_eq!(SPOT.decode(&expected).unwrap().to_json(), ack());
}

#[test]
fn results_decode_to_the_json_they_came_from() {
    let price = json!({"symbol": "AB", "price": "1.50000000"});
    let lot = json!({"filterType": "MAX_NUM_ORDERS", "maxNumOrders": 200});
    let error = json!({"code": -2011, "msg": "Unknown order sent."});
    let data = json!({
        "cancelResult": "FAILURE", "newOrderResult": "SUCCESS",
        "cancelResponse": error, "newOrderResponse": ack(),
    });
    for (template, name, json) in [
        (spot::PRICE_TICKER, "PriceTickerSymbolResponse", price.clone()),
        (spot::PRICE_TICKER, "PriceTickerResponse", json!([price, price])),
        (spot::ERROR, "ErrorResponse", json!({"code": -2021, "msg": "Failed.", "data": data})),
        (
            spot::DEPTH,
            "DepthResponse",
            json!({"lastUpdateId": 1, "bids": [["1.00000000", "0.00000001"]], "asks": []}),
        ),
        (
            spot::MY_FILTERS,
            "MyFiltersResponse",
            json!({"exchangeFilters": [], "symbolFilters": [lot], "assetFilters": []}),
        ),
    ] {
        let message = SPOT.decode(&encoded(template, &json)).unwrap();
        assert_eq!((message.name(), message.to_json()), (name, json));
    }
}

#[test]
fn an_amount_beyond_63_bits_raises_only_its_own_exponent() {
    let levels = json!([["0.00000001", "1.23456789"], ["2.00000000", "1000000000000.00000000"]]);
    let bytes = encoded(spot::DEPTH, &json!({"lastUpdateId": 1, "bids": levels, "asks": []}));
    let message = SPOT.decode(&bytes).unwrap();
    assert_eq!(message.get("priceExponent").as_i64(), Some(-8));
    assert_eq!(message.get("qtyExponent").as_i64(), Some(-6));
    assert_eq!(message.to_json()["bids"], json!([["0.00000001", "1.23456700"], levels[1]]));
    let scale = Scale::fitting(10i128.pow(20));
    assert_eq!((scale.exponent, scale.mantissa(123_456_789)), (-6, 1_234_567));
}

#[test]
fn socket_messages_keep_their_envelope() {
    let limit = json!({
        "rateLimitType": "ORDERS", "interval": "DAY", "intervalNum": 1, "limit": 9, "count": 2,
    });
    for json in [
        json!({"id": "a", "status": 200, "result": ack(), "rateLimits": [limit]}),
        json!({"id": null, "status": 400, "error": {"code": -1, "msg": "No."}}),
        json!({"subscriptionId": 3, "event": {"e": "eventStreamTerminated", "E": 5}}),
    ] {
        let mut bytes = Vec::new();
        encode_socket_message(&json, spot::NEW_ORDER_ACK, false, &mut bytes).unwrap();
        assert_eq!(crate::spot::socket_json(&SPOT.decode(&bytes).unwrap()), json);
    }
}

#[test]
fn a_longer_block_is_skipped_and_a_shorter_one_lacks_optional_fields() {
    let mut bytes = Vec::new();
    let later = SchemaId { version: 6, ..SchemaId::SPOT };
    Writer(&mut bytes).header(later, 300, 28).i64(7).i64(1).i64(9).u32(5).text8("AB").text8("c");
    assert_eq!(SPOT.decode(&bytes).unwrap().get("symbol").as_str(), Some("AB"));
    bytes.clear();
    Writer(&mut bytes).header(SchemaId::SPOT, spot::EVENT_STREAM_TERMINATED, 8).i64(5);
    assert!(SPOT.decode(&bytes).unwrap().get("subscriptionId").is_null());
}

#[test]
fn invalid_messages_are_rejected_with_their_cause() {
    let bytes = encoded(spot::NEW_ORDER_ACK, &ack());
    for length in 0..bytes.len() {
        assert_eq!(SPOT.decode(&bytes[..length]).unwrap_err(), Error::Truncated);
    }
    assert_eq!(SPOT.decode(&[&bytes[..], &[0]].concat()).unwrap_err(), Error::TrailingBytes);
    assert_eq!(STREAMS.decode(&bytes).unwrap_err(), Error::SchemaId(3));
    let mut trades = Vec::new();
    let mut writer = Writer(&mut trades);
    writer.header(SchemaId::STREAMS, streams::TRADES, 18).i64(1).i64(1).i8(-8).i8(-8);
    writer.group32(0, 1 << 30);
    assert_eq!(problem(STREAMS.decode(&trades).unwrap_err()), ("trades", FieldError::Count));
    let error = SPOT.encode(spot::NEW_ORDER_ACK, &json!({}), &mut Vec::new()).unwrap_err();
    assert_eq!(problem(error), ("orderId", FieldError::Missing));
}

#[test]
fn nesting_is_bounded() {
    let mut bytes = Vec::new();
    for _ in 0..5 {
        let inner = std::mem::take(&mut bytes);
        let mut writer = Writer(&mut bytes);
        writer.header(SchemaId::SPOT, spot::ERROR, 18).i16(-1).i64(0).i64(0).text16("");
        writer.message32(|writer| writer.0.extend(inner));
    }
    assert_eq!(SPOT.decode(&bytes).unwrap_err(), Error::TooDeep);
}

#[test]
fn a_fix_frame_has_its_length_number_and_time() {
    let fields = json!({
        "OrdType": "Limit", "Side": "Buy", "Price": "1.5", "PriceExponent": -2,
        "ClOrdID": "a", "Symbol": "AB",
    });
    let mut bytes = encode_frame(fix::NEW_ORDER_SINGLE, &fields, 2, 77).unwrap();
    assert_eq!(frame::next(&bytes, 1000), Ok(Some(bytes.len())));
    assert_eq!(frame::next(&bytes[..30], 1000), Ok(None));
    assert_eq!(frame::next(&bytes, 30), Err(FrameError::TooLong));
    let message = FIX.decode(&bytes[frame::SOFH_BYTES..]).unwrap();
    assert_eq!((message.header.seq_num, message.header.sending_time_us), (2, 77));
    assert_eq!(message.to_json()["Price"], "1.50000000");
    bytes[frame::HEADER_BYTES + 10] = b'z';
    let error = FIX.decode(&bytes[frame::SOFH_BYTES..]).unwrap_err();
    assert_eq!(error, Error::Field { name: "OrdType", tag: 40, problem: FieldError::Invalid });
    bytes[4] = 0;
    assert_eq!(frame::next(&bytes, 1000), Err(FrameError::EncodingType));
}

#[test]
fn decimals_are_shown_with_at_least_eight_places() {
    for (mantissa, exponent, text) in [
        (-5, -8, "-0.00000005"),
        (15, -1, "1.50000000"),
        (15, 2, "1500.00000000"),
        (0, 3, "0.00000000"),
        (1, -10, "0.0000000001"),
    ] {
        assert_eq!(Decimal { mantissa, exponent }.to_string(), text);
    }
}

fn shown(frame: &[u8]) -> String {
    let text = ::fix::shown(&tag_value::to_text(frame).unwrap());
    text[text.find("35=").unwrap()..text.rfind("10=").unwrap()].to_owned()
}

#[test]
fn frames_become_tag_value_messages_and_back() {
    let trigger = json!({
        "ListTriggerType": "Filled", "ListTriggerTriggerIndex": 0, "ListTriggerAction": "Release",
    });
    let order = |id, triggers| {
        json!({
            "OrdType": "Limit", "Side": "Buy", "Price": "0.0015", "OrderQty": "200", "ClOrdID": id,
            "Symbol": "AB", "ListTriggeringInstructions": triggers,
        })
    };
    let orders = [order("a", json!([])), order("b", json!([trigger]))];
    let list = json!({"ContingencyType": "OneTriggersTheOther", "OPO": true, "Orders": orders, "ClListID": "l"});
    let ack = json!({"ExecType": "New", "OrdStatus": "New", "Symbol": "AB", "TransactTime": 5});
    for (template, fields, text) in [
        (
            100,
            list,
            "35=E|34=2|52=19700101-00:00:00.000077|25014=l|1385=2|25046=Y|73=2|\
             11=a|55=AB|38=200|40=2|44=0.0015|54=1|\
             11=b|55=AB|38=200|40=2|44=0.0015|54=1|25010=1|25011=3|25012=0|25013=1|",
        ),
        (
            fix::EXECUTION_REPORT_ACK,
            ack,
            "35=8|34=2|52=19700101-00:00:00.000077|55=AB|60=19700101-00:00:00.000005|150=0|39=0|",
        ),
    ] {
        let frame = encode_frame(template, &fields, 2, 77).unwrap();
        assert_eq!(shown(&frame), text);
        assert_eq!(tag_value::from_text(&tag_value::to_text(&frame).unwrap()), Ok(frame));
    }
}

#[test]
fn the_logon_gives_later_messages_their_header() {
    let logon = json!({
        "HeartBtInt": 30, "RecvWindow": 1_500, "SenderCompId": "ME", "TargetCompId": "SPOT",
        "RawData": "abc", "Username": "key",
    });
    let logon = encode_frame(fix::LOGON, &logon, 1, 0).unwrap();
    assert_eq!(
        shown(&logon),
        "35=A|49=ME|56=SPOT|34=1|52=19700101-00:00:00.000000|25000=1.500|95=3|96=abc|553=key|108=30|\
         98=0|141=Y|25035=2|25050=1|25051=2|"
    );
    let mut reader = tag_value::FrameReader::default();
    reader.read(&logon).unwrap();
    let order = |exponent: i8| {
        let order = json!({
            "OrdType": "Market", "Side": "Buy", "ClOrdID": "a\u{1}44=1", "Symbol": "AB",
            "QtyExponent": exponent, "OrderQty": "1500",
        });
        encode_frame(fix::NEW_ORDER_SINGLE, &order, 2, 0).unwrap()
    };
    reader.read(&order(2)).unwrap();
    let text = |tag| reader.message().text(tag).unwrap().map(str::to_owned).unwrap_or_default();
    assert_eq!([49, 25_000, 38, 44].map(text), ["ME", "1.500", "1500", ""]);
    assert_eq!(problem(reader.read(&order(-9)).unwrap_err()), ("QtyExponent", FieldError::Invalid));
    assert_eq!((reader.message().number(34), reader.message().get(11)), (Ok(Some(2)), None));
}

#[test]
fn a_downgraded_message_lacks_only_what_the_last_version_added() {
    let mut order = json!({
        "orderId": 7, "transactTime": 9, "price": "1", "origQty": "2", "executedQty": "0",
        "cummulativeQuoteQty": "0", "origQuoteOrderQty": "0", "status": "EXPIRED", "timeInForce": "GTC",
        "type": "LIMIT", "side": "BUY", "selfTradePreventionMode": "NONE", "fills": [],
        "symbol": "AB", "clientOrderId": "c", "expiryReason": "NON_REPRESENTABLE",
        "preventedMatches": [{"preventedMatchId": 1, "makerSymbol": "AB"}],
    });
    let response = |order: &Json| {
        let (json, mut bytes) = (json!({"id": "a", "status": 200, "result": order}), Vec::new());
        encode_socket_message(&json, spot::NEW_ORDER_ACK, true, &mut bytes).unwrap();
        bytes
    };
    let expected = SPOT.decode(&response(&order)).unwrap().to_json();
    order["expiryReason"] = "EXHAUSTED".into();
    order["quoteNotionalLimit"] = "5".into();
    order["preventedMatches"][0]["effectiveSelfTradePreventionMode"] = "DECREMENT".into();
    let mut bytes = response(&order);
    assert_eq!(SPOT.decode(&bytes).unwrap().to_json()["result"]["expiryReason"], "EXHAUSTED");

    SPOT.downgrade(&mut bytes, 0);
    let message = SPOT.decode(&bytes).unwrap();
    assert_eq!(message.to_json(), expected);
    let result = message.get("result").as_message().unwrap().header;
    assert_eq!((message.header.version, result.version, result.block_length), (5, 5, 154));
}
