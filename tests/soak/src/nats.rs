//! A reader of the trades that the fan-out has stored in NATS.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

pub(crate) const TIMEOUT: Duration = Duration::from_secs(20);

/// The ids of the stored trades in their order, up to `last` or until none has come within the timeout.
pub(crate) fn stored_trades(server: SocketAddr, last: u64, timeout: Duration) -> Result<Vec<u64>> {
    let mut socket = TcpStream::connect(server)?;
    socket.set_read_timeout(Some(timeout))?;
    // The consumer of an earlier call lives on for some seconds.
    let inbox = format!("soak{}", socket.local_addr()?.port());
    let subject = "outcry.streams.btcusdt.trade";
    let config =
        json!({ "deliver_subject": inbox, "filter_subject": subject, "ack_policy": "none" });
    let consumer = json!({ "stream_name": "OUTCRY", "config": config }).to_string();
    write!(
        socket,
        "CONNECT {{\"verbose\":false}}\r\nSUB {inbox} 1\r\n\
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

pub(crate) fn delete_stream(server: SocketAddr) -> Result<()> {
    let mut socket = TcpStream::connect(server)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    write!(
        socket,
        "CONNECT {{\"verbose\":false}}\r\nSUB reply 1\r\nPUB $JS.API.STREAM.DELETE.OUTCRY reply 0\r\n\r\n"
    )?;
    let mut lines = BufReader::new(socket).lines().map_while(Result::ok);
    ensure!(lines.any(|line| line.starts_with("MSG")), "NATS does not respond");
    Ok(())
}
