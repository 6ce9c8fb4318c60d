//! A quiet venue with fault injection, and a bot whose key the rules can hit.

use sdk::Credentials;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::serve::api::{Trader, rows};
use crate::serve::child::{Server, Setting};
use crate::serve::http::{Http, Reply};
use crate::serve::socket::Socket;

pub(super) const SYMBOL: &str = "LTCUSDT";

pub(super) struct Venue {
    pub(super) server: Server,
    pub(super) setting: Setting,
    pub(super) key: Credentials,
    pub(super) bot: Trader,
    /// The bot's account with a key that no rule hits.
    pub(super) truth: Trader,
    pub(super) other: Trader,
    _folder: TempDir,
}

impl Venue {
    pub(super) fn start() -> Venue {
        Venue::with("", |it| it)
    }

    pub(super) fn with(config: &str, change: impl FnOnce(Setting) -> Setting) -> Venue {
        let folder = tempfile::tempdir().unwrap();
        let setting = change(Setting::quiet(folder.path(), config).set("faults.enabled", "true"));
        let server = setting.start();
        let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
        let (bot, truth, other) =
            (Trader::new(&server, &key), server.trader("demo-a"), server.trader("demo-b"));
        Venue { server, setting, key, bot, truth, other, _folder: folder }
    }

    /// Makes this the only rule, under the name `r`.
    #[track_caller]
    pub(super) fn rule(&self, rule: Value) -> Value {
        self.server.admin("DELETE", "faults", &Value::Null).ok();
        self.server.admin("PUT", "faults/r", &rule).ok()
    }

    /// Waits for a hit of `r`, and returns all of them.
    #[track_caller]
    pub(super) fn hits(&self) -> Vec<Value> {
        rows(&self.server.admin("GET", "faults/r/hits?wait=60", &Value::Null).ok()).to_vec()
    }

    /// Adds a lane that records, and returns its HTTP and WebSocket addresses.
    #[track_caller]
    pub(super) fn lane(&self, name: &str) -> (String, String) {
        let lane =
            self.server.admin("POST", "lanes", &json!({ "name": name, "record": true })).ok();
        (lane["http"].as_str().unwrap().to_owned(), lane["ws"].as_str().unwrap().to_owned())
    }

    pub(super) fn buy(&mut self) -> Reply {
        self.bot.limit(SYMBOL, "BUY", "1", "80")
    }

    pub(super) fn order_count(&mut self) -> usize {
        rows(&self.truth.get("/api/v3/allOrders", &[("symbol", SYMBOL)])).len()
    }

    /// Returns a session of the bot that receives its user data.
    pub(super) fn subscribed(&self) -> Socket {
        let mut socket = self.server.logged_on(&self.key);
        socket.ok("userDataStream.subscribe", &json!({}));
        socket
    }

    pub(super) fn public(&self, target: &str) -> Reply {
        Http::new(&self.server.http).get(target)
    }
}

/// The parameters of an order for a session that is logged on.
pub(super) fn order(client_order_id: &str) -> Value {
    json!({
        "symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "80",
        "newClientOrderId": client_order_id, "timestamp": crate::serve::api::now_ms(), "recvWindow": 60_000,
    })
}
