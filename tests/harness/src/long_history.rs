//! Makes a long history of fills with few requests.

use crate::api::Trader;
use crate::child::Server;

pub const SYMBOL: &str = "LONGUSDT";

/// Lines for a configuration file: a symbol without filters, and two accounts that can afford many fills.
pub const VENUE: &str = r#"
[[instrument]]
symbol = "LONGUSDT"
base = "LONG"
quote = "USDT"

[[account]]
name = "long-buyer"
balances = { USDT = "1000000000" }

[[account]]
name = "long-seller"
balances = { LONG = "10000000" }
"#;

pub struct Traders {
    pub buyer: Trader,
    pub seller: Trader,
}

impl Traders {
    pub fn of(server: &Server) -> Traders {
        let permissions = ["TRADE", "USER_DATA", "UNLIMITED"];
        let trader = |account| Trader::new(server, &server.key(account, &permissions));
        Traders { buyer: trader("long-buyer"), seller: trader("long-seller") }
    }

    /// Gives both accounts that many thousands of fills, at a price of 100. An iceberg order makes a thousand at once.
    pub fn fill_thousands(&mut self, count: usize) {
        let order = [
            ("symbol", SYMBOL),
            ("type", "LIMIT"),
            ("timeInForce", "GTC"),
            ("price", "100"),
            ("quantity", "1000"),
            ("newOrderRespType", "ACK"),
        ];
        let sell = [&order[..], &[("side", "SELL"), ("icebergQty", "1")]].concat();
        let buy = [&order[..], &[("side", "BUY")]].concat();
        for _ in 0..count {
            self.seller.call("POST", "/api/v3/order", &sell).ok();
            self.buyer.call("POST", "/api/v3/order", &buy).ok();
        }
    }
}
