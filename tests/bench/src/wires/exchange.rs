//! A server with the ITCH feed on, and a client that changes its book one order at a time.

use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use itch::receiver::Addresses;
use sdk::{Socket, unix_ms};
use serde_json::{Value, json};

use crate::Result;
use crate::gateway_bench::{Server, TOKEN};

pub(super) const SYMBOL: &str = "BTCUSDT";
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
/// Both lines and both servers, on free ports of the loopback interface.
pub(super) const FEED_SETTINGS: &[&str] = &[
    "itch.groups=239.255.77.1:0,239.255.77.2:0",
    "itch.interface=127.0.0.1",
    "itch.ttl=0",
    "itch.requests=127.0.0.1:0",
    "itch.snapshots=127.0.0.1:0",
];

/// One change of the book, by which its messages are recognized on every transport.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    Added(u64),
    Deleted(u64),
}

/// Nanoseconds since 1970, on the clock that the kernel's receive timestamps use.
pub(super) fn now_ns() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |it| it.as_nanos() as u64)
}

/// The digits that follow `prefix`.
pub(super) fn number_after(text: &str, prefix: &str) -> Option<u64> {
    text.split_once(prefix)?.1.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
}

pub(super) struct Exchange {
    pub(super) server: Server,
    /// The feed, with line A alone.
    pub(super) feed: Addresses,
    trader: Socket,
    open_order: Option<u64>,
}

impl Exchange {
    pub(super) fn start() -> Result<Exchange> {
        let server = Server::start("async", FEED_SETTINGS)?;
        server.accounts(1)?;
        let mut trader = Socket::open(server.ws(), "/ws-api/v3", TIMEOUT)?;
        trader.call("console.logon", &json!({ "token": TOKEN, "account": "load-1" }))?;
        Ok(Exchange { feed: feed_addresses(&server)?, server, trader, open_order: None })
    }

    /// Places an order, or cancels the one before. Returns the change and when its request was sent.
    pub(super) fn change_book(&mut self) -> Result<(Change, u64)> {
        if let Some(order) = self.open_order.take() {
            let (_, sent_ns) = self.call("order.cancel", json!({ "orderId": order }))?;
            return Ok((Change::Deleted(order), sent_ns));
        }
        let terms = json!({
            "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "price": "59000", "quantity": "0.001",
        });
        let (result, sent_ns) = self.call("order.place", terms)?;
        let order = result["orderId"].as_u64().ok_or("a response has no order id")?;
        self.open_order = Some(order);
        Ok((Change::Added(order), sent_ns))
    }

    fn call(&mut self, method: &str, mut parameters: Value) -> Result<(Value, u64)> {
        parameters["symbol"] = SYMBOL.into();
        parameters["timestamp"] = unix_ms().into();
        let id = self.trader.queue(method, &parameters)?;
        let sent_ns = now_ns();
        match self.trader.response(id)? {
            mut response if response["status"] == 200 => Ok((response["result"].take(), sent_ns)),
            response => Err(format!("{method} was rejected: {response}").into()),
        }
    }
}

pub(super) fn connect(server: &Server) -> Result<TcpStream> {
    let stream = TcpStream::connect(server.ws().trim_start_matches("ws://"))?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Reads the feed's addresses from the banner: the two groups, then the two servers.
fn feed_addresses(server: &Server) -> Result<Addresses> {
    let output = std::fs::read_to_string(server.path("output"))?;
    let line = output.lines().find(|line| line.contains("ITCH feed")).unwrap_or_default();
    let addresses: Vec<SocketAddrV4> =
        line.split([' ', ',']).filter_map(|word| word.parse().ok()).collect();
    let [line_a, _, requests, snapshots] = addresses[..] else {
        return Err(format!("the server does not name the feed's addresses: {output}").into());
    };
    let (requests, snapshots) = (vec![requests.into()], vec![snapshots.into()]);
    Ok(Addresses { groups: vec![line_a], interface: Ipv4Addr::LOCALHOST, requests, snapshots })
}
