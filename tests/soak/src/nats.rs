//! A reader of the trades that the fan-out has stored in NATS.

use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Context, Result};
use base64::prelude::{BASE64_STANDARD, Engine as _};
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

/// The id of the newest stored trade.
pub(crate) fn last_trade(server: SocketAddr) -> Result<Option<u64>> {
    let body = json!({ "last_by_subj": "outcry.streams.btcusdt.trade" }).to_string();
    let response = request(server, "STREAM.MSG.GET.OUTCRY", &body)?;
    let Some(data) = response["message"]["data"].as_str() else { return Ok(None) };
    Ok(serde_json::from_slice::<Value>(&BASE64_STANDARD.decode(data)?)?["t"].as_u64())
}

pub(crate) fn delete_stream(server: SocketAddr) -> Result<()> {
    request(server, "STREAM.DELETE.OUTCRY", "").map(drop)
}

fn request(server: SocketAddr, subject: &str, body: &str) -> Result<Value> {
    let mut socket = TcpStream::connect(server)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    let length = body.len();
    write!(
        socket,
        "CONNECT {{\"verbose\":false}}\r\nSUB reply 1\r\nPUB $JS.API.{subject} reply {length}\r\n{body}\r\n"
    )?;
    let lines = BufReader::new(socket).lines().map_while(Result::ok);
    let response = lines.skip_while(|line| !line.starts_with("MSG")).nth(1);
    Ok(serde_json::from_str(&response.context("NATS does not respond")?)?)
}
