//! Benchmark of reads: queries over HTTP and the WebSocket API on three kinds of market, and streams to many
//! subscribers.

mod poll;
mod subscribers;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use protocol::text::grouped;
use sdk::{Credentials, Rest, Socket};
use serde_json::{Value, json};

use self::poll::{Request, TIMEOUT, Transport};
use crate::pipeline::Folders;
use crate::sandbox::{Process, outcry};
use crate::server::Server;
use crate::{Result, machine};

const NO_RATE_LIMITS: &str = "server.rate_limits=false";
const DAY_MS: u64 = 86_400_000;
const SYMBOLS: usize = 100;
/// The symbol of the own exchange that has orders and trades.
const TRADED: &str = "BTCUSDT";
const QUANTITY: &str = "0.001";
const TRADES: usize = 1_000;
const LEVELS: u64 = 95;
/// The number of different pasts that are paged through.
const PAGES: u64 = 5_000;

/// A row of the table. In its parameters `SYMBOL` stands for each symbol in turn, and `PAST` for many past times.
struct Read {
    name: &'static str,
    path: &'static str,
    method: &'static str,
    parameters: &'static str,
}

const fn read(
    name: &'static str,
    path: &'static str,
    method: &'static str,
    parameters: &'static str,
) -> Read {
    Read { name, path, method, parameters }
}

const PUBLIC: [Read; 10] = [
    read("5 levels", "depth", "depth", "symbol=SYMBOL&limit=5"),
    read("100 levels", "depth", "depth", "symbol=SYMBOL&limit=100"),
    read("10 trades", "trades", "trades.recent", "symbol=SYMBOL&limit=10"),
    read("1,000 trades", "trades", "trades.recent", "symbol=SYMBOL&limit=1000"),
    read("one ticker", "ticker/24hr", "ticker.24hr", "symbol=SYMBOL"),
    read("all tickers", "ticker/24hr", "ticker.24hr", ""),
    read("all symbols' rules", "exchangeInfo", "exchangeInfo", ""),
    read("10 candles", "klines", "klines", "symbol=SYMBOL&interval=1m&limit=10"),
    read("1,000 candles", "klines", "klines", "symbol=SYMBOL&interval=1h&limit=1000"),
    read(
        "the same, paging",
        "klines",
        "klines",
        "symbol=SYMBOL&interval=1h&limit=1000&endTime=PAST",
    ),
];

const SIGNED: [Read; 4] = [
    read("account", "account", "account.status", ""),
    read("190 open orders", "openOrders", "openOrders.status", "symbol=SYMBOL"),
    read("10 own trades", "myTrades", "myTrades", "symbol=SYMBOL&limit=10"),
    read("1,000 own orders", "allOrders", "allOrders", "symbol=SYMBOL&limit=1000"),
];

#[derive(Debug, Args)]
pub struct Arguments {
    /// The duration of each measurement
    #[arg(long, default_value_t = 1_000)]
    milliseconds: u64,
    /// Make each request differ from the others, so that none gets a cached response
    #[arg(long)]
    distinct: bool,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long)]
    pub program: Option<PathBuf>,
}

/// An exchange that is read.
struct Target {
    http: String,
    symbols: Vec<String>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    print(&machine::describe());
    print("Responses or messages a second:\n");
    print(
        "| read | stock demo, HTTP | WebSocket | recording, HTTP | WebSocket | own exchange, HTTP | WebSocket |",
    );
    print("|---|---|---|---|---|---|---|");
    let (_stocks, stocks) = demo(arguments, &["--stocks"])?;
    let (_recording, recording) =
        demo(arguments, &["--market", "generated", "--from", "2025-03-01"])?;
    let server =
        Server::with_symbols(SYMBOLS, arguments.program.as_deref(), "async", &[NO_RATE_LIMITS])?;
    let (accounts, _) = server.accounts(2)?;
    let mut traders = Traders::new(&server, &accounts)?;
    traders.fill()?;
    let own = Target { http: server.http(), symbols: vec![TRADED.to_owned()] };
    for read in &PUBLIC {
        let cells =
            [&stocks, &recording, &own].map(|target| measure(arguments, target, read, None));
        let cells: Vec<String> = cells.into_iter().collect::<Result<_>>()?;
        print(&format!("| {} | {} |", read.name, cells.join(" | ")));
    }
    for read in &SIGNED {
        let cells = measure(arguments, &own, read, Some(&accounts[0]))?;
        print(&format!("| signed: {} | | | | | {cells} |", read.name));
    }
    for (name, trades) in [("one trade", 1), ("100 trades", 100)] {
        let mut cells = Vec::new();
        for transport in Transport::ALL {
            let duration = Duration::from_millis(arguments.milliseconds);
            let rate = subscribers::rate(&own.http, TRADED, transport, trades, duration, || {
                traders.trade(trades)
            })?;
            cells.push(rounded(rate));
        }
        print(&format!("| 1,000 subscribers, {name} at a time | | | | | {} |", cells.join(" | ")));
    }
    Ok(())
}

/// The demo runs until the first value is dropped.
fn demo(arguments: &Arguments, flags: &[&str]) -> Result<((Process, Folders), Target)> {
    let folders = Folders::new(None)?;
    let mut command = outcry(arguments.program.as_deref())?;
    command.args(["serve", "--demo", "--listen=127.0.0.1:0", "--set", NO_RATE_LIMITS]).args(flags);
    command.arg("--data").arg(folders.data.path().join("data"));
    command.arg(format!("--set=data.runtime_directory={}", folders.shared_memory.path().display()));
    let process = Process::start(&mut command, &folders.data.path().join("output"))?;
    let http = process.http()?.to_owned();
    let tickers = Rest::new(&http).get("/api/v3/ticker/24hr")?.success()?;
    let traded = tickers.as_array().into_iter().flatten().filter(|ticker| ticker["count"] != 0);
    let symbols = traded.filter_map(|ticker| Some(ticker["symbol"].as_str()?.to_owned())).collect();
    Ok(((process, folders), Target { http, symbols }))
}

/// Returns the cells of both transports.
fn measure(
    arguments: &Arguments,
    target: &Target,
    read: &Read,
    signer: Option<&Credentials>,
) -> Result<String> {
    let time = Rest::new(&target.http).get("/api/v3/time")?.success()?;
    let now_ms = time["serverTime"].as_u64().ok_or("no server time")?;
    let mut cells = Vec::new();
    for transport in Transport::ALL {
        let request = |number: u64| {
            let symbol = &target.symbols[number as usize % target.symbols.len()];
            // The transports page through different times, in an order that is far from sorted.
            let page = (number * 2 + transport as u64) * 7_919 % (2 * PAGES);
            let past = now_ms - page * (1_000 * DAY_MS / (2 * PAGES));
            let mut query =
                read.parameters.replace("SYMBOL", symbol).replace("PAST", &past.to_string());
            if signer.is_some() {
                query += &format!("&timestamp={now_ms}&recvWindow=60000");
            } else if arguments.distinct {
                query += &format!("&timestamp={number}");
            }
            let query = query.trim_start_matches('&');
            Request { path: read.path, method: read.method, query, signer }.encode(transport)
        };
        let requests = Vec::from_iter((0..PAGES).map(request));
        let duration = Duration::from_millis(arguments.milliseconds);
        if !read.parameters.contains("PAST") {
            poll::once(&target.http, transport, &requests[..target.symbols.len()])?;
        }
        cells.push(rounded(poll::rate(&target.http, transport, &requests, duration)?));
    }
    Ok(cells.join(" | "))
}

/// With two significant digits.
fn rounded(rate: f64) -> String {
    let unit = 10_f64.powf((rate.log10().floor() - 1.0).max(0.0));
    grouped(((rate / unit).round() * unit) as u64)
}

/// The two accounts of the own exchange.
struct Traders {
    maker: Socket,
    taker: Socket,
}

impl Traders {
    fn new(server: &Server, accounts: &[Credentials]) -> Result<Traders> {
        let open = |credentials: &Credentials| -> Result<Socket> {
            let mut socket = Socket::open(server.ws(), "/ws-api/v3", TIMEOUT)?;
            socket.logon(credentials)?;
            Ok(socket)
        };
        Ok(Traders { maker: open(&accounts[0])?, taker: open(&accounts[1])? })
    }

    /// Makes a past of trades, and then a book.
    fn fill(&mut self) -> Result<()> {
        for _ in 0..TRADES {
            self.trade(1)?;
        }
        for level in 1..=LEVELS {
            self.maker.call("order.place", &order("BUY", 60_000 - level))?;
            self.maker.call("order.place", &order("SELL", 60_000 + level))?;
        }
        Ok(())
    }

    fn trade(&mut self, count: usize) -> Result<()> {
        let mut resting = order("SELL", 60_000);
        resting["quantity"] = format!("{}.{:03}", count / 1_000, count % 1_000).into();
        self.maker.call("order.place", &resting)?;
        let mut ids = Vec::new();
        for _ in 0..count {
            ids.push(self.taker.queue("order.place", &order("BUY", 60_000))?);
        }
        for id in ids {
            let response = self.taker.response(id)?;
            if response["result"]["status"] != "FILLED" {
                return Err(format!("an order has not traded: {response}").into());
            }
        }
        Ok(())
    }
}

fn order(side: &str, price: u64) -> Value {
    json!({
        "symbol": TRADED, "side": side, "type": "LIMIT", "timeInForce": "GTC", "price": price.to_string(),
        "quantity": QUANTITY, "newOrderRespType": "RESULT", "timestamp": sdk::unix_ms(), "recvWindow": 60_000,
    })
}
