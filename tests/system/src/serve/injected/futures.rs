//! Rules on futures requests and user data, and what a lane records of them.

use serde_json::{Value, json};

use super::support::Venue;
use crate::serve::api::rows;
use crate::serve::futures_streams::{
    LISTEN_KEY, kinds, limit, new_listen_key, prepare, subscribed,
};
use crate::serve::http::Http;

#[test]
fn rules_tell_futures_from_spot_and_expire_a_listen_key() {
    let mut venue = Venue::start();
    prepare(&venue.server);
    let (http, ws) = venue.lane("bot");
    venue.bot.http = Http::new(&http);
    let key = new_listen_key(&mut venue.bot);
    let mut socket = subscribed(&ws, &format!("/private/ws?listenKey={key}"));
    let operators_key = new_listen_key(&mut venue.truth);
    let mut watcher = subscribed(&venue.server.ws, &format!("/private/ws/{operators_key}"));

    for (symbol, expected) in [("LTCUSDT", [400, 200]), ("LTCUSDT.P", [200, 400])] {
        venue.rule(json!({ "on": "trade", "do": "fail", "as": "forbidden", "symbol": symbol }));
        let statuses = [venue.buy().status, limit(&mut venue.bot, "BUY", "100").status];
        assert_eq!(statuses, expected, "{symbol}");
    }
    assert_eq!(venue.hits()[0]["sent"]["body"]["code"], -4088);

    venue.rule(json!({ "on": "user:TRADE", "do": "drop", "account": "demo-a" }));
    limit(&mut venue.other, "SELL", "100").ok();
    assert_eq!(kinds(&mut socket), ["NEW", "TRADE_LITE", "ACCOUNT_UPDATE"]);

    assert_eq!(venue.rule(json!({ "on": "connect", "do": "expire" }))["hit"], 1);
    assert_eq!(venue.bot.call("PUT", LISTEN_KEY, &[]).rejection(), (400, -1125));
    limit(&mut venue.bot, "BUY", "99").ok();
    assert_eq!(kinds(&mut socket), ["listenKeyExpired"]);
    assert_eq!(kinds(&mut watcher), ["NEW", "TRADE_LITE", "ACCOUNT_UPDATE", "TRADE", "NEW"]);

    let record = venue.server.admin("GET", "lanes/bot/record", &Value::Null).ok();
    assert!(!record.to_string().contains(&key), "{record}");
    let of_futures = || rows(&record["entries"]).iter().filter(|it| it["api"] == "futures");
    let over_rest = of_futures().filter(|it| it["via"] == "rest").map(|it| &it["method"]);
    assert_eq!(
        over_rest.collect::<Vec<_>>(),
        [
            "userDataStream.start",
            "order.place",
            "order.place",
            "userDataStream.ping",
            "order.place"
        ]
    );
    let lost = of_futures().find(|it| it["kind"] == "event" && it["delivered"] == false).unwrap();
    assert_eq!([&lost["stream"], &lost["body"]["o"]["x"]], ["user", "TRADE"]);
}
