//! Tests of the admin routes that move a price and fill an order. The packages' tests cover stops and contracts.

use harness::cluster::{leader, three};
use serde_json::json;

#[test]
fn a_follower_moves_the_price_and_fills_an_order_or_says_why_not() {
    let folder = tempfile::tempdir().unwrap();
    let (_, servers) = three(folder.path(), |it| it);
    let follower = &servers[(leader(&servers[0]) + 1) % 3];
    let mut bot = servers[0].trader("demo-a");
    let [near, far] = ["95", "80"]
        .map(|price| bot.limit("LTCUSDT", "BUY", "3", price).ok()["orderId"].to_string());
    follower.admin("POST", "accounts", &json!({"name": "others"})).ok();
    let move_to = |price: &str| {
        follower.admin(
            "POST",
            "instruments/LTCUSDT/move",
            &json!({"account": "others", "price": price, "steps": 4}),
        )
    };
    assert_eq!(move_to("90").rejection(), (400, -2010));
    for asset in ["LTC", "USDT"] {
        follower
            .admin(
                "POST",
                "deposits",
                &json!({"account": "others", "asset": asset, "amount": "1000000000"}),
            )
            .ok();
    }
    assert!(move_to("90.001").text.contains("use a multiple of 0.01"));
    move_to("90").ok();
    let fill = |account: &str| {
        follower.admin(
            "POST",
            &format!("orders/{far}/fill"),
            &json!({"account": account, "quantity": "1"}),
        )
    };
    assert!(fill("demo-a").text.contains("its own account"));
    assert_eq!(fill("others").ok()["status"], "PARTIALLY_FILLED");
    let executed = [&near, &far].map(|id| {
        bot.get("/api/v3/order", &[("symbol", "LTCUSDT"), ("orderId", id)])["executedQty"].take()
    });
    assert_eq!(executed, ["3.00000000", "1.00000000"]);
}
