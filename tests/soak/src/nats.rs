//! A reader of the trades that the fan-out has stored in NATS.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

const TIMEOUT: Duration = Duration::from_secs(20);

/// The ids of the stored trades in their order, up to `last` or until no more come.
pub(crate) fn stored_trades(server: SocketAddr, last: u64) -> Result<Vec<u64>> {
    let mut socket = TcpStream::connect(server)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    let subject = "outcry.streams.btcusdt.trade";
    let config =
        json!({ "deliver_subject": "soak", "filter_subject": subject, "ack_policy": "none" });
    let consumer = json!({ "stream_name": "OUTCRY", "config": config }).to_string();
    write!(
        socket,
        "CONNECT {{\"verbose\":false}}\r\nSUB soak 1\r\n\
         PUB $JS.API.CONSUMER.CREATE.OUTCRY reply {}\r\n{consumer}\r\n",
        consumer.len()
    )?;
    let mut trades = Vec::new();
    for line in BufReader::new(socket.try_clone()?).lines().map_while(Result::ok) {
        if line == "PING" {
            socket.write_all(b"PONG\r\n")?;
        }
        trades.extend(serde_json::from_str(&line).ok().and_then(|it: Value| it["t"].as_u64()));
        if trades.last() >= Some(&last) {
            break;
        }
    }
    Ok(trades)
}
