//! Tests of live and recorded markets that are mirrored in a running exchange.

mod candles;
mod fetch;
mod futures;
mod live;
mod live_history;
mod mock;
mod no_future;
mod past;
pub(super) mod recorded;
mod waiting;

use serde_json::Value;

use super::child::Server;
use super::http::Http;

fn get(server: &Server, target: &str) -> Value {
    Http::new(&server.http).get(target).ok()
}

fn fidelity(server: &Server) -> Value {
    get(server, "/feed/v1/mirror?symbol=BTCUSDT")[0].take()
}

fn status(server: &Server) -> Value {
    get(server, "/api/v3/exchangeInfo?symbol=BTCUSDT")["symbols"][0]["status"].take()
}

fn depth(server: &Server) -> Value {
    get(server, "/api/v3/depth?symbol=BTCUSDT&limit=100")
}
