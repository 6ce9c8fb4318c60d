//! One position on a contract, from its opening to its liquidation.

use serde_json::json;

use crate::api::Trader;
use crate::child::Server;
use crate::http::Reply;

/// The account `a` has 100 USDT, buys 10 at 100 and pays funding. It leaves a take-profit and a stop open.
pub fn open_position(server: &Server) {
    server.admin("POST", "accounts", &json!({ "name": "a" })).ok();
    let deposit = json!({ "id": "a", "account": "a", "asset": "USDT.F", "amount": "100" });
    server.admin("POST", "deposits", &deposit).ok();
    let (mut a, mut b) = (server.trader("a"), server.trader("demo-b"));
    limit(&mut a, "side=BUY quantity=30 price=101 newClientOrderId=large").rejection();
    limit(&mut b, "side=BUY quantity=50000 price=100 newClientOrderId=huge").rejection();
    limit(&mut b, "side=SELL quantity=10 price=100").ok();
    limit(&mut a, "side=BUY quantity=10 price=100").ok();
    server.admin("POST", "instruments/LTCUSDT.P/funding", &json!({ "rate": "0.001" })).ok();
    limit(&mut a, "side=SELL quantity=12 price=104 reduceOnly=true newClientOrderId=profit").ok();
    let stop = "algoType=CONDITIONAL type=STOP_MARKET side=SELL quantity=2 reduceOnly=true \
                triggerPrice=98 workingType=MARK_PRICE clientAlgoId=stop";
    post(&mut a, "algoOrder", stop).ok();
}

/// The stop sells 2 at 97. At mark 88.5 the other 8 are liquidated: the book takes 3 at 89, and the insurance
/// account 5 at the bankruptcy price.
pub fn lose_position(server: &Server) {
    let mut b = server.trader("demo-b");
    limit(&mut b, "side=BUY quantity=2 price=97").ok();
    set_mark(server, "98");
    limit(&mut b, "side=BUY quantity=3 price=89").ok();
    set_mark(server, "88.5");
}

/// Sends `name=value` pairs, separated by spaces, for LTCUSDT.
fn post(trader: &mut Trader, route: &str, parameters: &str) -> Reply {
    let pairs = parameters.split(' ').map(|it| it.split_once('=').unwrap());
    let pairs = Vec::from_iter(pairs.chain([("symbol", "LTCUSDT")]));
    trader.call("POST", &format!("/fapi/v1/{route}"), &pairs)
}

fn limit(trader: &mut Trader, parameters: &str) -> Reply {
    post(trader, "order", &format!("type=LIMIT timeInForce=GTC {parameters}"))
}

fn set_mark(server: &Server, mark: &str) {
    server.admin("PUT", "instruments/LTCUSDT.P/prices", &json!({ "mark": mark })).ok();
}
