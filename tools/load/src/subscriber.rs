//! A subscriber of the trades and the depth of many symbols, which counts the trades and times them.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sdk::scan::{number_after, text_after};
use sdk::{Socket, SocketError, is_timeout, unix_us};

use crate::latency::Latencies;
use crate::options::LoadSymbol;

/// Once the load is over, a silence of this length means that every trade has arrived.
const SILENCE: Duration = Duration::from_secs(2);

pub struct Subscriber(Socket);

impl Subscriber {
    /// Its streams are subscribed when this returns. `kinds` are those of each symbol, as in `trade`.
    pub fn open(
        ws: &str,
        symbols: &[LoadSymbol],
        kinds: &[&str],
    ) -> Result<Subscriber, SocketError> {
        let mut streams = Vec::new();
        for LoadSymbol { symbol, .. } in symbols {
            streams.extend(kinds.iter().map(|kind| format!("{}@{kind}", symbol.to_lowercase())));
        }
        let path = format!("/stream?timeUnit=MICROSECOND&streams={}", streams.join("/"));
        Socket::open(ws, &path, SILENCE).map(Subscriber)
    }

    /// Reads until `is_over` is set and all trades before that have arrived. Returns the time of each trade from its
    /// stamp to its arrival, so the exchange must run on this machine. Trades before `from_us` do not count.
    pub fn time_trades(
        mut self,
        from_us: u64,
        is_over: &AtomicBool,
    ) -> Result<Latencies, SocketError> {
        let mut over_us = None;
        let mut delays = Latencies::new();
        loop {
            let message = match self.0.read() {
                Ok(Some(message)) => message.into_data(),
                Ok(None) => continue,
                Err(SocketError::Io(error)) if is_timeout(&error) => {
                    if is_over.load(Ordering::Acquire) {
                        return Ok(delays);
                    }
                    continue;
                }
                Err(error) => return Err(error),
            };
            if text_after(&message, b"\"e\":") == Some(b"trade")
                && let Some(traded_us) = number_after(&message, b"\"T\":")
            {
                let now_us = unix_us();
                // Where others trade too, the stream is never silent.
                if is_over.load(Ordering::Acquire) && traded_us > *over_us.get_or_insert(now_us) {
                    return Ok(delays);
                }
                if traded_us >= from_us {
                    delays.record(now_us.saturating_sub(traded_us) * 1_000);
                }
            }
        }
    }
}
