use axum::http::{HeaderMap, HeaderValue};
use gateway_core::testing::wire::frames_of;
use serde_json::json;

use super::*;

#[test]
fn only_our_own_methods_lack_a_template() {
    let is_of_spot =
        |method: &Method| method.spot_route().is_some() || method.futures_route().is_none();
    let methods = Method::ALL.iter().copied().filter(is_of_spot);
    let lacks = |method: &Method| {
        !Sbe::CURRENT.for_method(Some(*method), &Params::default()).has_template()
    };
    let mut lacking: Vec<_> = methods.filter(lacks).filter_map(Method::name).collect();
    lacking.sort_unstable();
    assert_eq!(
        lacking.join(" "),
        "auction clock.move clock.status console.logon depth.orders myLatency order.life"
    );
}

#[test]
fn headers_choose_the_format() {
    let (both, only) = ("application/sbe, application/json", "application/sbe");
    for (accept, schema, expected) in [
        (only, "3:5", Ok(Some(true))),
        (only, "3:6", Ok(Some(false))),
        ("text/html, Application/SBE;q=0.5", "3:2", Ok(Some(true))),
        (both, "3:5", Ok(Some(true))),
        (both, "3:1", Ok(None)),
        (both, "", Ok(None)),
        ("*/*", "3:5", Ok(None)),
        ("application/sbe;q=0", "3:5", Ok(None)),
        (only, "3:7", Err(-1153)),
        (only, "2:5", Err(-1153)),
        (only, "3:", Err(-1152)),
        (only, "", Err(-1152)),
    ] {
        let mut headers = HeaderMap::new();
        headers.insert("accept", HeaderValue::from_static(accept));
        headers.insert("x-mbx-sbe", HeaderValue::from_static(schema));
        let format = Sbe::of_headers(&headers).map(|it| it.map(|sbe| sbe.is_deprecated));
        assert_eq!(format.map_err(|it| it.code), expected, "{accept}, {schema}");
    }
}

#[test]
fn a_query_chooses_the_format() {
    for (query, expected) in [
        ("responseFormat=json&sbeSchemaId=9", Ok(None)),
        ("responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=4", Ok(Some(true))),
        ("responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=5&responseFormat=json", Err(-1101)),
        ("responseFormat=sbe&sbeSchemaId=3", Err(-1102)),
        ("responseFormat=sbe&sbeSchemaId=1&sbeSchemaVersion=0", Err(-1153)),
    ] {
        let format = Sbe::of_query(query).map(|it| it.map(|sbe| sbe.is_deprecated));
        assert_eq!(format.map_err(|it| it.code), expected, "{query}");
    }
}

#[test]
fn a_rate_limit_error_has_its_times_in_microseconds_and_any_id() {
    let error =
        ApiError::new(-1003, "Wait.").with_data(r#"{"serverTime":1,"retryAfter":2}"#.into());
    let response = ApiResponse { result: Err(error), used: RateLimitUsage::NOTHING };
    let error = json!({"code": -1003, "msg": "Wait.", "serverTime": 1000, "retryAfter": 2000});
    for (id, expected) in
        [("null", json!(null)), ("-7", json!("-7")), (r#""a\"\u00e9""#, json!("a\"é"))]
    {
        let message = SPOT.decode(&Sbe::CURRENT.socket_response(id, &response, true)).unwrap();
        let expected = json!({"id": expected, "status": 429, "error": error});
        assert_eq!(sbe::spot::socket_json(&message), expected);
    }
}

#[test]
fn a_frame_has_the_shortest_header_for_its_length() {
    for length in [0, 125, 126, 65_535, 65_536] {
        let (payload, mut frames, mut expected) = (vec![7; length], Vec::new(), Vec::new());
        for _ in 0..2 {
            Sbe::CURRENT.push_frame(&mut frames, |writer| writer.0.extend(&payload));
            push_binary(&mut expected, &[&payload]);
        }
        assert!(frames == expected && frames_of(&frames).len() == 2, "{length}");
    }
}
