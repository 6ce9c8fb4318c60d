//! The end of a trading day. One account has day orders on 100 stocks, and reads their expiry over three protocols at
//! once. Each time counts from the request that ends the day.

use std::path::PathBuf;
use std::thread;
use std::time::Instant;

use clap::Args;
use load::fix_client::FixKey;
use serde_json::json;

use super::traders::{Protocol, Request, Trader};
use crate::sandbox::outcry;
use crate::server::Server;
use crate::{Result, machine};

const STOCKS: usize = 100;
const INSTRUMENT: &str = r#"[[instrument]]
quote = "USD"
reference_price = "20"
price_filter = { min_price = "0.01", max_price = "100000", tick_size = "0.01" }
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
calendar.trading_days = true
calendar.entries = [
    { days = "mon-sun", time = "00:00:00", status = "TRADING" },
    { days = "mon-sun", time = "23:59:59", status = "CLOSED" },
]
"#;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Day orders on each of the 100 stocks
    #[arg(long, default_value_t = 2_000)]
    orders: usize,
    /// Another build of outcry
    #[arg(long)]
    pub program: Option<PathBuf>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    print(&machine::describe());
    let names = Vec::from_iter((1..=STOCKS).map(|number| format!("STK{number:03}")));
    let instruments = format!("{INSTRUMENT}symbols = {names:?}\n");
    let command = outcry(arguments.program.as_deref())?;
    let server =
        Server::with_instruments(command, &instruments, "sync", &["fix.order_entry=127.0.0.1:0"])?;
    let (keys, symbols) = server.accounts(1)?;
    let log_on = |protocol, key| Trader::log_on(&server, protocol, key, symbols[0].clone());
    let mut broker = log_on(Protocol::StandardFix, FixKey::Hmac(keys[0].clone()))?;
    for symbol in &symbols {
        broker.symbol = symbol.clone();
        (0..arguments.orders).try_for_each(|_| broker.queue(Request::RestForTheDay))?;
        broker.flush()?;
        broker.receive(arguments.orders)?;
    }
    let readers = [
        ("standard FIX", broker),
        ("Binance FIX", log_on(Protocol::BinanceFix, server.ed25519_key(1)?)?),
        ("the WebSocket API", log_on(Protocol::Json, server.ed25519_key(1)?)?),
    ];
    let orders = symbols.len() * arguments.orders;
    let readers = readers.map(|(name, mut reader)| {
        (
            name,
            thread::spawn(move || {
                reader.receive(orders).map_err(|error| format!("{name}: {error}"))
            }),
        )
    });
    let admin = server.admin();
    let began = Instant::now();
    admin.admin("POST", "end-of-day", &json!({}))?.success()?;
    print(&format!("{orders} orders expired in {:.2?}", began.elapsed()));
    for (name, reader) in readers {
        let last_report = reader.join().map_err(|_| "a reader panicked")??;
        print(&format!("all reports over {name} in {:.2?}", last_report - began));
    }
    let open = admin.signed(&keys[0], "GET", "/api/v3/openOrders", &[])?.success()?;
    if open != json!([]) {
        return Err("some orders are still open".into());
    }
    Ok(())
}
