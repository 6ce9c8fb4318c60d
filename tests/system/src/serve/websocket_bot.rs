//! The steps of the README's bot on the WebSocket API. The bot itself needs a Python package, so
//! `tests/acceptance` runs it.

use serde_json::{Value, json};

use super::api::now_ms;
use super::child::Setting;

#[test]
fn a_bot_buys_offers_and_cancels_and_gets_a_report_of_each() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "2", "100").ok();
    let mut bot = server.logged_on(&server.demo_key("A"));
    bot.ok("userDataStream.subscribe", &json!({}));

    let mut trade = |method: &str, mut parameters: Value, status: &str| {
        parameters["symbol"] = "LTCUSDT".into();
        parameters["timestamp"] = now_ms().into();
        parameters["recvWindow"] = 60_000.into();
        let mut order = bot.ok(method, &parameters);
        assert_eq!(order["status"], status, "{order}");
        bot.find(|message| {
            let event = &message["event"];
            event["e"] == "executionReport"
                && event["i"] == order["orderId"]
                && event["X"] == status
        });
        order["orderId"].take()
    };
    trade("order.place", json!({ "side": "BUY", "type": "MARKET", "quantity": "2" }), "FILLED");
    let offer = json!({ "side": "SELL", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "102" });
    let offer_id = trade("order.place", offer, "NEW");
    trade("order.cancel", json!({ "orderId": offer_id }), "CANCELED");
    server.stop();
}
