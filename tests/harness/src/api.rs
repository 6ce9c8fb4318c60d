//! API helpers for tests: an account's signed requests, and the admin API.

use std::collections::BTreeMap;

use protocol::number::parse_decimal;
pub use sdk::unix_ms as now_ms;
use sdk::{Credentials, encoded};
use serde_json::{Value, json};
use test_support::until;

use crate::child::Server;
use crate::http::{Http, Reply, rest};
use crate::socket::Socket;

pub const DAY_MS: u64 = 86_400_000;

/// Rate limits are counted in fixed windows of the clock. If the current window of this length ends soon, this
/// waits for the next one, so that no count restarts during the calling test.
pub fn avoid_end_of_window(length_ms: u64) {
    let margin_ms = (length_ms / 10).min(150_000);
    until("the window has ended", || length_ms - now_ms() % length_ms > margin_ms);
}

/// Parses a decimal into units of 10^-8.
#[track_caller]
pub fn units(text: &Value) -> i128 {
    let text = text.as_str().unwrap_or_else(|| panic!("not a decimal as text: {text}"));
    let (bare, sign) = text.strip_prefix('-').map_or((text, 1), |bare| (bare, -1));
    match bare.split_once('.') {
        // The balances of a mirror's account have more digits than a request may have.
        Some((whole, fraction)) if fraction.len() == 8 => {
            sign * [whole, fraction].concat().parse::<i128>().unwrap()
        }
        _ => sign * i128::try_from(parse_decimal(bare).unwrap()).unwrap(),
    }
}

/// The parameters of `session.logon`, with the longest `recvWindow`.
pub fn logon_parameters(credentials: &Credentials, timestamp: u64) -> Value {
    credentials.signed(json!({ "recvWindow": 60_000 }), timestamp)
}

/// Signs a payload, and returns the signature as text.
type Sign = Box<dyn Fn(&str) -> String>;

/// An account's key, and a connection to use it on.
pub struct Trader {
    pub http: Http,
    pub key: String,
    sign: Sign,
}

impl Trader {
    pub fn new(server: &Server, credentials: &Credentials) -> Trader {
        let signer = credentials.clone();
        Trader::signing(server, &credentials.key, Box::new(move |text| signer.sign_text(text)))
    }

    pub fn signing(server: &Server, key: &str, sign: Sign) -> Trader {
        Trader { http: Http::new(&server.http), key: key.to_owned(), sign }
    }

    /// Parameters as a signed query.
    pub fn signed(&self, parameters: &[(&str, &str)], timestamp: u64) -> String {
        let pairs = parameters.iter().map(|(name, value)| format!("{name}={}&", encoded(value)));
        let query = format!("{}timestamp={timestamp}&recvWindow=60000", pairs.collect::<String>());
        let signature = self.sign(&query);
        format!("{query}&signature={signature}")
    }

    /// The signature of a payload, ready for a query.
    pub fn sign(&self, payload: &str) -> String {
        encoded(&(self.sign)(payload))
    }

    #[track_caller]
    pub fn call(&mut self, method: &str, path: &str, parameters: &[(&str, &str)]) -> Reply {
        let target = format!("{path}?{}", self.signed(parameters, now_ms()));
        let key = self.key.clone();
        self.http.request(method, &target, &[("X-MBX-APIKEY", &key)], "")
    }

    #[track_caller]
    pub fn get(&mut self, path: &str, parameters: &[(&str, &str)]) -> Value {
        self.call("GET", path, parameters).ok()
    }

    /// Places a LIMIT GTC order on the symbol, and returns the full response.
    #[track_caller]
    pub fn limit(&mut self, symbol: &str, side: &str, quantity: &str, price: &str) -> Reply {
        let order = [
            ("symbol", symbol),
            ("side", side),
            ("type", "LIMIT"),
            ("timeInForce", "GTC"),
            ("quantity", quantity),
            ("price", price),
        ];
        self.call("POST", "/api/v3/order", &order)
    }

    /// The free and locked balance of every asset, from `GET /api/v3/account`.
    #[track_caller]
    pub fn balances(&mut self) -> BTreeMap<String, (i128, i128)> {
        balances(&self.get("/api/v3/account", &[])["balances"])
    }
}

/// The free and locked balance of every asset in a list of balances.
#[track_caller]
pub fn balances(list: &Value) -> BTreeMap<String, (i128, i128)> {
    let list = list.as_array().unwrap_or_else(|| panic!("no balances: {list}"));
    let name = |it: &Value| it["asset"].as_str().unwrap().to_owned();
    list.iter().map(|it| (name(it), (units(&it["free"]), units(&it["locked"])))).collect()
}

/// The rows of a list of trades, orders or levels. Panics if it is not an array.
#[track_caller]
pub fn rows(list: &Value) -> &[Value] {
    list.as_array().unwrap_or_else(|| panic!("not a list: {list}"))
}

impl Server {
    #[track_caller]
    pub fn admin(&self, method: &str, path: &str, body: &Value) -> Reply {
        Reply::of(rest(&self.http).with_token(&self.token).admin(method, path, body))
    }

    /// A new HMAC key of an account that exists.
    #[track_caller]
    pub fn key(&self, account: &str, permissions: &[&str]) -> Credentials {
        let body = json!({ "permissions": permissions });
        let made = self.admin("POST", &format!("accounts/{account}/keys"), &body).ok();
        let text = |name: &str| made[name].as_str().unwrap();
        Credentials::new(text("key"), text("secret"))
    }

    /// A trader for one of the demo's accounts, with a key that has no rate limits.
    #[track_caller]
    pub fn trader(&self, account: &str) -> Trader {
        Trader::new(self, &self.key(account, &["TRADE", "USER_DATA", "UNLIMITED"]))
    }

    /// A WebSocket API connection that is logged on.
    #[track_caller]
    pub fn logged_on(&self, credentials: &Credentials) -> Socket {
        let mut socket = Socket::open(&self.ws, "/ws-api/v3");
        let parameters = logon_parameters(credentials, now_ms());
        let status = socket.ok("session.logon", &parameters);
        assert_eq!(status["apiKey"], credentials.key.as_str());
        socket
    }

    /// The key of the demo's account A or B.
    #[track_caller]
    pub fn demo_key(&self, which: &str) -> Credentials {
        let value = |name: String| self.env.get(&name).cloned().unwrap();
        Credentials::new(value(format!("KEY_{which}")), value(format!("SECRET_{which}")))
    }
}
