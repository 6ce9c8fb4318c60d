//! A round-trip latency probe: it places and cancels an order in a loop, with one request in flight.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use sdk::{Credentials, Message, Rejection, Socket, SocketError, symbol_json, unix_ms};

use crate::latency::{Latencies, Percentiles};
use crate::options::LoadSymbol;
use crate::session::{SETUP_TIMEOUT, cancel_all, log_on};
use sdk::scan::{self, response_head};

/// Ticks below the middle at which the probe's order rests.
const TICKS_AWAY: u64 = 100;

#[derive(Debug, Clone)]
pub struct ProbeOptions {
    /// `ws://host:port`.
    pub ws: String,
    pub credentials: Credentials,
    /// The probe bids 100 ticks below this symbol's price, so that its order does not interact with others.
    pub symbol: LoadSymbol,
    /// Pairs of an order and its cancel.
    pub rounds: u64,
}

/// Runs all rounds, or until `stop`. Returns the round trips of the orders, from before the write to after the read.
/// The first rejection ends the run with an error.
pub fn run(options: &ProbeOptions, stop: &AtomicBool) -> Result<Percentiles, SocketError> {
    let LoadSymbol { symbol, price, tick, quantity } = &options.symbol;
    let mut socket = log_on(&options.ws, &options.credentials, SETUP_TIMEOUT)?;
    cancel_all(&mut socket, symbol)?;
    let symbol = symbol_json(symbol);
    let away = tick.0.saturating_mul(TICKS_AWAY);
    let price = protocol::Price(price.0.saturating_sub(away).max(tick.0));
    let order = format!(
        "\"symbol\":{symbol},\"side\":\"BUY\",\"type\":\"LIMIT\",\"timeInForce\":\"GTC\",\
         \"price\":\"{price}\",\"quantity\":\"{quantity}\",\"newOrderRespType\":\"RESULT\""
    );
    let mut latencies = Latencies::new();
    for round in 0..options.rounds {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let (response, elapsed_ns) = round_trip(&mut socket, 2 * round, "order.place", &order)?;
        latencies.record(elapsed_ns);
        let order_id = scan::number_after(&response, b"\"orderId\":").unwrap_or(0);
        let cancel = format!("\"symbol\":{symbol},\"orderId\":{order_id}");
        round_trip(&mut socket, 2 * round + 1, "order.cancel", &cancel)?;
    }
    Ok(latencies.percentiles())
}

/// Sends one request, and returns its response and the round-trip time in nanoseconds.
fn round_trip(
    socket: &mut Socket,
    id: u64,
    method: &str,
    parameters: &str,
) -> Result<(Vec<u8>, u64), SocketError> {
    let timestamp = unix_ms();
    let request = format!(
        "{{\"id\":{id},\"method\":\"{method}\",\"params\":{{{parameters},\"timestamp\":{timestamp}}}}}"
    );
    socket.inner.write(Message::text(request))?;
    let sent = Instant::now();
    // A request is far smaller than an empty socket buffer, so it is written in one call.
    socket.inner.flush()?;
    loop {
        let Some(message) = socket.read()?.map(Message::into_data) else { continue };
        let elapsed_ns = sent.elapsed().as_nanos() as u64;
        match response_head(&message) {
            Some(head) if head.id == id && head.status == 200 => {
                return Ok((message.to_vec(), elapsed_ns));
            }
            Some(head) if head.id != id => {}
            None if scan::is_event(&message) => {}
            _ => return Err(SocketError::Rejected(Rejection::of(method, &message))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::{Price, Quantity};
    use test_support::fake_venue::FakeVenue;

    #[test]
    fn each_round_places_and_cancels_one_order() {
        let venue = FakeVenue::start();
        let symbol = LoadSymbol {
            symbol: "BTCUSDT".to_owned(),
            price: Price::parse("100").unwrap(),
            tick: Price::parse("0.01").unwrap(),
            quantity: Quantity::parse("1").unwrap(),
        };
        let credentials = Credentials::new("key", "secret");
        let ws = venue.ws.clone();
        let options = ProbeOptions { ws, credentials, symbol, rounds: 20 };
        let latency = run(&options, &AtomicBool::new(false)).unwrap();
        assert_eq!(latency.count, 20);
        assert_eq!(venue.request_count("order.place"), 20);
        assert_eq!(venue.open_orders(), 0);
    }
}
