//! `bench readers`: how long an order takes right after a trade that many clients subscribe to.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Args;
use sdk::{Socket, unix_ms};
use serde_json::json;

use crate::gateway_bench::Server;
use crate::{Result, machine};

const TIMEOUT: Duration = Duration::from_secs(10);
const TRADES: usize = 200;

#[derive(Debug, Args)]
pub struct Arguments {
    #[arg(long, default_value_t = 500)]
    readers: usize,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY")]
    program: Option<PathBuf>,
}

/// Reads the next trade of one subscription.
type Reader = Box<dyn FnMut() -> Result<()>>;
type Subscribe = fn(&Server, &str) -> Result<Reader>;

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    print(&machine::describe());
    let count = arguments.readers;
    let cases: [(_, _, Subscribe); 3] =
        [(0, "WebSocket", socket), (count, "WebSocket", socket), (count, "SSE", events)];
    for (count, name, subscribe) in cases {
        let mut times = measure(
            &Server::launch(arguments.program.as_deref(), "async", &[])?,
            count,
            subscribe,
        )?;
        times.sort_unstable();
        let [p50, p90] = [50, 90].map(|it| times[TRADES * it / 100].as_micros());
        print(&format!(
            "{count} {name} readers: a trade and the next order take p50 {p50} us, p90 {p90} us"
        ));
    }
    Ok(())
}

fn measure(server: &Server, readers: usize, subscribe: Subscribe) -> Result<Vec<Duration>> {
    let (keys, symbols) = server.accounts(2)?;
    let (symbol, mut traders) = (&symbols[0], Vec::new());
    for key in &keys {
        let mut socket = Socket::open(server.ws(), "/ws-api/v3", TIMEOUT)?;
        socket.logon(key)?;
        traders.push(socket);
    }
    let stream = format!("{}@trade", symbol.symbol.to_lowercase());
    let mut readers =
        (0..readers).map(|_| subscribe(server, &stream)).collect::<Result<Vec<_>>>()?;
    let (price, quantity) = (symbol.price.to_string(), symbol.quantity.to_string());
    let mut place = |trader: usize, side| {
        let order = json!({
            "symbol": symbol.symbol, "side": side, "type": "LIMIT", "timeInForce": "GTC",
            "price": price, "quantity": quantity, "timestamp": unix_ms(),
        });
        traders[trader].call("order.place", &order)
    };
    place(0, "SELL")?;
    let mut times = Vec::new();
    for _ in 0..TRADES {
        std::thread::sleep(Duration::from_millis(5));
        let began = Instant::now();
        place(1, "BUY")?;
        place(0, "SELL")?;
        times.push(began.elapsed());
        readers.iter_mut().try_for_each(|read| read())?;
    }
    Ok(times)
}

fn socket(server: &Server, stream: &str) -> Result<Reader> {
    let mut socket = Socket::open(server.ws(), "/ws", TIMEOUT)?;
    socket.request("SUBSCRIBE", &json!([stream]))?;
    Ok(Box::new(move || {
        Ok(socket
            .receive(TIMEOUT)?
            .filter(|it| it["e"] == "trade")
            .map(drop)
            .ok_or("a reader got no trade")?)
    }))
}

fn events(server: &Server, stream: &str) -> Result<Reader> {
    let mut socket = TcpStream::connect(server.ws().trim_start_matches("ws://"))?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.write_all(
        format!("GET /stream/sse?streams={stream} HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes(),
    )?;
    let mut lines = BufReader::new(socket).lines().map_while(|it| it.ok());
    lines.find(|line| line.starts_with("id:")).ok_or("the subscription failed")?;
    Ok(Box::new(move || {
        Ok(lines.find(|line| line.starts_with("data:")).map(drop).ok_or("a reader got no trade")?)
    }))
}
