//! The fast path for usual orders against the general path. The same random requests go to two exchanges, and one of
//! them gets the method with the prefix `v3/`, which only the general path knows.

use std::sync::mpsc;

use binance_api::usual_order::UsualOrder;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::options::Options;
use gateway_core::request_log::Problem;
use gateway_core::state::ViewCore;
use protocol::random::Random;
use sdk::Socket;
use serde_json::Value;

use super::exchange::{Exchange, NOW_MS};
use super::next;

const REQUESTS: usize = 3_000;

/// A parameter: its name, the JSON of its usual values, and that of values that are wrong or rare.
type Parameter = (&'static str, &'static [&'static str], &'static [&'static str]);

const SYMBOL: Parameter =
    ("symbol", &[r#""XY""#], &[r#""xy""#, r#""YX""#, r#""""#, r#""X\u0059""#, "null"]);
const AMOUNTS: &[&str] = &[
    r#""0""#,
    r#""-1""#,
    r#""1.""#,
    r#"".5""#,
    r#""1e0""#,
    r#""01""#,
    r#""1.000000001""#,
    r#""1.000000000""#,
    r#""0.00000001""#,
    r#""99999999999""#,
    r#""184467440737.09551616""#,
    r#"" 1""#,
    r#""""#,
    "1.5",
    "true",
];
const NAMES: &[&str] = &[r#""a""#, r#""b-1""#, r#""C_2""#, r#""d.3""#];
const RARE_NAMES: &[&str] =
    &[r#""""#, r#""a b""#, r#""é""#, r#""0123456789012345678901234567890123456""#, "7"];
const QUANTITY: Parameter = ("quantity", &[r#""1""#, r#""2.0""#, r#""3.00000000""#, "2"], AMOUNTS);
const PRICE: Parameter = ("price", &[r#""1""#, r#""2.00""#, r#""3""#, "2"], AMOUNTS);
const SIDE: Parameter = ("side", &[r#""BUY""#, r#""SELL""#], &[r#""buy""#, r#""BUYS""#, r#""""#]);
const RARE_KINDS: &[&str] = &[r#""STOP_LOSS""#, r#""LIMIT_""#, r#""MARKET""#, r#""LIMIT""#];
const TIME_IN_FORCE: Parameter =
    ("timeInForce", &[r#""GTC""#, r#""IOC""#, r#""FOK""#], &[r#""GTX""#, r#""DAY""#, r#""""#]);
const ORDER_ID: Parameter = (
    "orderId",
    &["1", "2", "3", r#""5""#, "8", "13", "21", "34", "55", "89"],
    &["0", "-1", "1.0", "01", r#""+1""#, "9223372036854775808", "18446744073709551616"],
);
const ORIGINAL_NAME: Parameter = ("origClientOrderId", NAMES, RARE_NAMES);

/// The methods, each with the parameters that it needs.
const FORMS: [(&str, &[Parameter]); 5] = [
    (
        "order.place",
        &[SYMBOL, SIDE, ("type", &[r#""LIMIT""#], RARE_KINDS), TIME_IN_FORCE, PRICE, QUANTITY],
    ),
    ("order.place", &[SYMBOL, SIDE, ("type", &[r#""LIMIT_MAKER""#], RARE_KINDS), PRICE, QUANTITY]),
    ("order.place", &[SYMBOL, SIDE, ("type", &[r#""MARKET""#], RARE_KINDS), QUANTITY]),
    ("order.cancel", &[SYMBOL, ORDER_ID]),
    ("order.cancel", &[SYMBOL, ORIGINAL_NAME]),
];

/// Any request may get these, whether its method knows them or not.
const OPTIONAL: [Parameter; 10] = [
    ("newClientOrderId", NAMES, RARE_NAMES),
    ("newOrderRespType", &[r#""ACK""#, r#""RESULT""#, r#""FULL""#], &[r#""MINI""#]),
    (
        "selfTradePreventionMode",
        &[r#""NONE""#, r#""EXPIRE_MAKER""#, r#""EXPIRE_BOTH""#],
        &[r#""EXPIRE""#],
    ),
    ("recvWindow", &["5000", r#""60000""#, "100.5"], &["0", "60001", "-1", "1.0001", r#""""#]),
    ("returnRateLimits", &["true", "false"], &[r#""true""#, "1"]),
    ("icebergQty", &[r#""1""#], AMOUNTS),
    ORDER_ID,
    ORIGINAL_NAME,
    TIME_IN_FORCE,
    PRICE,
];

/// Returns a request with `PREFIX` in front of its method.
fn random_request(random: &mut Random) -> String {
    let (method, needed) = random.pick(&FORMS);
    let mut parameters = Vec::from_iter(needed.iter().copied().filter(|_| !random.chance(1, 50)));
    parameters.extend(OPTIONAL.into_iter().filter(|_| random.chance(1, 16)));
    let colon = random.pick(&[":", ":", ": "]);
    let mut fields = Vec::new();
    for (name, usual, rare) in parameters {
        let values = if random.chance(1, 25) { rare } else { usual };
        fields.push(format!(r#""{name}"{colon}{}"#, random.pick(values)));
    }
    let age_ms = if random.chance(1, 10) { random.pick(&[-1_000, -999, 5_000, 5_001]) } else { 0 };
    let per_millisecond = if random.chance(1, 10) { 1_000 } else { 1 };
    let timestamp = NOW_MS.saturating_add_signed(-age_ms) * per_millisecond;
    fields.push(format!(r#""timestamp"{colon}{timestamp}"#));
    for index in 1..fields.len() {
        fields.swap(index, random.place(index + 1));
    }
    let id = random.pick(&["1", "-7", r#""first""#, "null", r#""é""#]);
    format!(r#"{{"id":{id},"method":"PREFIX{method}","params":{{{}}}}}"#, fields.join(","))
}

fn call(socket: &mut Socket, request: String) -> Value {
    socket.send(request).unwrap();
    next(socket)
}

/// The entries of the request log without their times, and the problems that it has counted.
fn request_log(exchange: &Exchange) -> (Vec<Value>, Vec<Problem>) {
    let log = exchange.gateway.shared.request_log.clone().unwrap();
    let page = Json::of(TimeUnit::Millisecond, |json| log.write_page(0, json));
    let page: Value = serde_json::from_str(&page).unwrap();
    let mut entries = page["requests"].as_array().unwrap().clone();
    entries.iter_mut().for_each(|entry| entry["time"] = Value::Null);
    let (sender, problems) = mpsc::channel();
    let send = move |core: &mut ViewCore| sender.send(log.problems(&core.views)).unwrap();
    exchange.gateway.view_queue.push(0, Box::new(send));
    let mut problems = problems.recv().unwrap();
    // These depend on how far the views are.
    problems.retain(|problem| ["rejection", "difference", "symbol"].contains(&problem.kind));
    (entries, problems)
}

/// Compares the responses, the events, the recorded rejections and the request logs. Returns the responses to the
/// requests that the fast path can read.
fn compare(venue: &[&str]) -> Vec<Value> {
    let start =
        || Exchange::start_with(venue, Options { logs_requests: true, ..Options::default() });
    let exchanges = [start(), start()];
    let [[mut fast, ..], [mut general, ..]] = exchanges.each_ref().map(Exchange::sessions);
    let mut random = Random::new(test_support::seed());
    let mut responses = Vec::new();
    for _ in 0..REQUESTS {
        let request = random_request(&mut random);
        let usual = request.replace("PREFIX", "");
        let unusual = request.replace("PREFIX", "v3/");
        assert!(UsualOrder::default().read(&unusual).is_none());
        let is_readable = UsualOrder::default().read(&usual).is_some();
        let response = call(&mut fast, usual);
        assert_eq!(response, call(&mut general, unusual), "{request}");
        let is_banned = response["status"] == 418;
        responses.extend(is_readable.then_some(response));
        // A ban closes the connection.
        if is_banned {
            break;
        }
    }
    let [fast, general] = exchanges.each_ref().map(|exchange| {
        let rejections = exchange.gateway.shared.console.rejections.lock();
        (exchange.node.lock().log.clone(), Vec::from_iter(rejections.after(0).cloned()))
    });
    assert!(fast == general, "the events or the rejections differ");
    let [(fast, fast_problems), (general, general_problems)] =
        exchanges.each_ref().map(request_log);
    assert!(fast.len() > 100 && fast.len() == general.len());
    fast.iter().zip(&general).for_each(|(fast, general)| assert_eq!(fast, general));
    assert_eq!(fast_problems, general_problems);
    responses
}

fn count(responses: &[Value], status: u16) -> usize {
    responses.iter().filter(|response| response["status"] == status).count()
}

#[test]
fn the_fast_path_has_the_effects_and_the_responses_of_the_general_path() {
    let responses = compare(&[
        "deposit alice 1000000 X",
        "limit ORDERS 100000 per 10 SECOND",
        "limit REQUEST_WEIGHT 100000 per 1 MINUTE",
    ]);
    assert!(count(&responses, 200) > REQUESTS / 10);
    assert!(count(&responses, 400) > REQUESTS / 10);
}

#[test]
fn both_paths_reach_a_rate_limit_at_the_same_request() {
    for limit in ["limit ORDERS 100 per 10 SECOND", "limit REQUEST_WEIGHT 500 per 1 MINUTE"] {
        assert!(count(&compare(&[limit]), 429) > 0, "{limit}");
    }
}
