//! Subscribers of one stream of trades, by Server-Sent Events or WebSocket.

use std::io::BufRead;
use std::time::{Duration, Instant};

use super::poll::{Connection, Transport};
use crate::Result;

const SUBSCRIBERS: usize = 1_000;

/// Returns the messages a second. Each call of `trade` causes this many, and the next comes when all have them.
pub(super) fn rate(
    http: &str,
    symbol: &str,
    transport: Transport,
    trades: usize,
    duration: Duration,
    mut trade: impl FnMut() -> Result<()>,
) -> Result<f64> {
    let stream = format!("{}@trade", symbol.to_lowercase());
    let target = match transport {
        Transport::Http => format!("/stream/sse?streams={stream}"),
        Transport::WebSocket => format!("/stream?streams={stream}"),
    };
    let subscribers = (0..SUBSCRIBERS).map(|_| Connection::open(http, transport, &target));
    let mut subscribers: Vec<Connection> = subscribers.collect::<Result<_>>()?;
    let began = Instant::now();
    let mut messages = 0;
    let mut read = Vec::new();
    while began.elapsed() < duration {
        trade()?;
        for subscriber in &mut subscribers {
            for _ in 0..trades {
                read_trade(subscriber, &mut read)?;
            }
            messages += trades;
        }
    }
    Ok(messages as f64 / began.elapsed().as_secs_f64())
}

/// Skips the framing, and reads up to the end of a trade's fields.
fn read_trade(subscriber: &mut Connection, read: &mut Vec<u8>) -> Result<()> {
    loop {
        read.clear();
        if subscriber.reader.read_until(b'}', read)? == 0 {
            return Err("the server has closed a stream".into());
        }
        if read.ends_with(br#""M":true}"#) {
            return Ok(());
        }
    }
}
