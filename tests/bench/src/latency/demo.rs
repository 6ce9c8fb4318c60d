//! The demo as the README starts it, and a bot's connections to it.
//!
//! Three things differ, because no bot could send so many orders otherwise: rate limits count but reject nothing, the
//! accounts get more funds, and a file defines the symbol without a limit on open orders.

use std::net::TcpStream;
use std::path::Path;
use std::thread;
use std::time::Duration;

use cli_support::open::Variables;
use drill::Venue;
use load::LoadSymbol;
use protocol::Quantity;
use sdk::{Credentials, Rest, Socket, unix_ms};
use serde_json::{Value, json};

use super::client::Connections;
use super::flow::reserve_price;
use super::peer::{Peer, TIMEOUT};
use crate::Result;
use crate::pipeline::Folders;
use crate::sandbox::{Process, outcry};
use crate::server::check_logged;

/// The start's own writes to the disk end in this time.
const SETTLE_TIME: Duration = Duration::from_secs(3);
const FUNDS: &str = "1000000000";
/// The demo's quiet symbol without its limit of 200 open orders, which a short stall of the server would reach.
const INSTRUMENT: &str = r#"
[[instrument]]
symbol = "LTCUSDT"
base = "LTC"
quote = "USDT"
reference_price = "100"
price_filter = { min_price = "0.01", max_price = "100000", tick_size = "0.01" }
lot_size = { min_qty = "0.001", max_qty = "900000", step_size = "0.001" }
"#;
/// The reserve ask is enough for so many purchases.
const RESERVE_ORDERS: u64 = 20_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Default,
    LowLatency,
    /// With `--low-latency`, and the log in memory.
    InMemory,
}

pub(super) struct Demo {
    _process: Process,
    _folders: Folders,
    mode: Mode,
    venue: Venue,
    admin: Rest,
    maker: Credentials,
    taker: Credentials,
    /// The symbol that the demo's bots leave alone.
    pub(super) market: LoadSymbol,
}

impl Demo {
    pub(super) fn start(program: Option<&Path>, mode: Mode) -> Result<Demo> {
        let folders = Folders::new(None)?;
        let data = folders.data.path().join("data");
        let mut command = outcry(program)?;
        command.args(["serve", "--demo", "--listen=127.0.0.1:0", "--set=server.rate_limits=false"]);
        let configuration = folders.data.path().join("bench.toml");
        std::fs::write(&configuration, INSTRUMENT)?;
        command.arg("--data").arg(&data).arg("--config").arg(configuration);
        command.arg(format!(
            "--set=data.runtime_directory={}",
            folders.shared_memory.path().display()
        ));
        command.args((mode != Mode::Default).then_some("--low-latency"));
        command.args((mode == Mode::InMemory).then_some("--set=log.durability=memory"));
        let process = Process::start(&mut command, &folders.data.path().join("output"))?;

        let env = data.join("demo.env");
        let variables = Variables::read(&env)?;
        let venue = Venue::of(&env)?;
        let (mut symbols, assets) = venue.symbols(&[variables.need("SYMBOL")?.to_owned()])?;
        let demo = Demo {
            _process: process,
            _folders: folders,
            mode,
            admin: Rest::new(&venue.http).with_token(variables.need("ADMIN_TOKEN")?),
            venue,
            maker: Credentials::new(variables.need("KEY_A")?, variables.need("SECRET_A")?),
            taker: Credentials::new(variables.need("KEY_B")?, variables.need("SECRET_B")?),
            market: symbols.remove(0),
        };
        demo.prepare(&assets)?;
        thread::sleep(SETTLE_TIME);
        Ok(demo)
    }

    fn prepare(&self, assets: &[String]) -> Result<()> {
        for account in ["demo-a", "demo-b"] {
            for asset in assets {
                let id = format!("bench/{account}/{asset}");
                let deposit =
                    json!({ "id": id, "account": account, "asset": asset, "amount": FUNDS });
                self.admin.admin("POST", "deposits", &deposit)?.success()?;
            }
        }
        let LoadSymbol { symbol, quantity, .. } = &self.market;
        let reserve = json!({
            "symbol": symbol, "side": "SELL", "type": "LIMIT_MAKER",
            "price": reserve_price(&self.market).to_string(),
            "quantity": Quantity(quantity.0 * RESERVE_ORDERS).to_string(),
        });
        let mut socket = Socket::open(&self.venue.ws, "/ws-api/v3", TIMEOUT)?;
        socket.call("order.place", &self.maker.signed(reserve, unix_ms()))?;
        Ok(())
    }

    pub(super) fn connect(&self) -> Result<Connections> {
        let trader = |key: &Credentials| {
            let logon = ("session.logon", key.signed(json!({}), unix_ms()));
            self.open(
                "/ws-api/v3?returnRateLimits=false",
                &[logon, ("userDataStream.subscribe", json!({}))],
            )
        };
        let trades = json!([format!("{}@trade", self.market.symbol.to_lowercase())]);
        let subscriber = Some(self.open("/ws", &[("SUBSCRIBE", trades)])?);
        Ok(Connections { maker: trader(&self.maker)?, taker: trader(&self.taker)?, subscriber })
    }

    /// Opens a WebSocket, and calls these methods. The server must then be silent until the flow begins.
    fn open(&self, path: &str, calls: &[(&str, Value)]) -> Result<Peer> {
        let stream = TcpStream::connect(self.venue.ws.trim_start_matches("ws://"))?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let (mut socket, _) =
            tungstenite::client(format!("{}{path}", self.venue.ws), stream.try_clone()?)?;
        for (method, params) in calls {
            socket
                .send(json!({ "id": 1, "method": method, "params": params }).to_string().into())?;
            let response: Value = serde_json::from_str(socket.read()?.to_text()?)?;
            if response.get("result").is_none() {
                return Err(format!("{method} was rejected: {response}").into());
            }
        }
        Peer::new(stream)
    }

    /// Errors: the requests have bypassed the request log, or the exchange did not run as its row says.
    pub(super) fn check_after(&self, requests: u64) -> Result<()> {
        check_logged(&self.admin, requests)?;
        let state = self.venue.state()?;
        if state["engine"]["isShared"] == true {
            return Err("another exchange polls on the same core: stop it".into());
        }
        let durability = if self.mode == Mode::InMemory { "memory" } else { "sync" };
        let has_own_core = self.mode != Mode::Default;
        // Older releases do not say whether they poll.
        let is_polling = state["isPolling"].as_bool().unwrap_or(has_own_core);
        if state["durability"] != durability
            || state["engine"]["isExclusive"] != has_own_core
            || is_polling != has_own_core
        {
            return Err(format!(
                "the exchange has other settings, perhaps from OUTCRY_ variables: {state}"
            )
            .into());
        }
        Ok(())
    }
}
