//! A round-trip latency probe: it places and cancels an order in a loop, with one request in flight.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use sdk::{Credentials, Message, Rejection, Socket, SocketError, is_timeout, symbol_json, unix_ms};

use crate::flow::LoadSymbol;
use crate::latency::{Latencies, Percentiles};
use crate::session::{SETUP_TIMEOUT, cancel_all, log_on};
use crate::usage::CpuTime;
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
    /// Pairs of an order and its cancel that are measured.
    pub rounds: u64,
    /// Pairs before them that are not measured.
    pub warm_up: u64,
    /// Reads without sleeping, which costs a core and saves a wake-up per response.
    pub spin: bool,
}

/// Round trips from before the write to after the read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProbeReport {
    pub place: Percentiles,
    pub cancel: Percentiles,
    pub cpu: CpuTime,
}

/// Runs all rounds, or until `stop`. The first rejection ends the run with an error.
pub fn run(options: &ProbeOptions, stop: &AtomicBool) -> Result<ProbeReport, SocketError> {
    let mut probe = Probe::open(options)?;
    for _ in 0..options.warm_up {
        probe.round()?;
    }
    (probe.place, probe.cancel) = (Latencies::new(), Latencies::new());
    let before = CpuTime::now();
    for _ in 0..options.rounds {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        probe.round()?;
    }
    Ok(ProbeReport {
        place: probe.place.percentiles(),
        cancel: probe.cancel.percentiles(),
        cpu: CpuTime::now().since(before),
    })
}

struct Probe {
    socket: Socket,
    spins: bool,
    /// Requests so far.
    number: u64,
    place_parameters: String,
    symbol_json: String,
    place: Latencies,
    cancel: Latencies,
}

impl Probe {
    fn open(options: &ProbeOptions) -> Result<Probe, SocketError> {
        let LoadSymbol { symbol, price, tick, quantity } = &options.symbol;
        let mut socket = log_on(&options.ws, &options.credentials, SETUP_TIMEOUT)?;
        cancel_all(&mut socket, symbol)?;
        socket.inner.get_ref().socket().set_nonblocking(options.spin).map_err(SocketError::Io)?;
        let symbol_json = symbol_json(symbol);
        let away = tick.0.saturating_mul(TICKS_AWAY);
        let price = protocol::Price(price.0.saturating_sub(away).max(tick.0));
        let place_parameters = format!(
            "\"symbol\":{symbol_json},\"side\":\"BUY\",\"type\":\"LIMIT\",\"timeInForce\":\"GTC\",\
             \"price\":\"{price}\",\"quantity\":\"{quantity}\",\"newOrderRespType\":\"RESULT\""
        );
        Ok(Probe {
            socket,
            spins: options.spin,
            number: 0,
            place_parameters,
            symbol_json,
            place: Latencies::new(),
            cancel: Latencies::new(),
        })
    }

    fn round(&mut self) -> Result<(), SocketError> {
        let parameters = self.place_parameters.clone();
        let (response, place_ns) = self.round_trip("order.place", &parameters)?;
        let order_id = scan::number_after(&response, b"\"orderId\":").unwrap_or(0);
        let parameters = format!("\"symbol\":{},\"orderId\":{order_id}", self.symbol_json);
        let (_, cancel_ns) = self.round_trip("order.cancel", &parameters)?;
        self.place.record(place_ns);
        self.cancel.record(cancel_ns);
        Ok(())
    }

    /// Sends one request, and returns its response and the round-trip time in nanoseconds.
    fn round_trip(
        &mut self,
        method: &'static str,
        parameters: &str,
    ) -> Result<(Vec<u8>, u64), SocketError> {
        let id = self.number;
        self.number += 1;
        let timestamp = unix_ms();
        let request = format!(
            "{{\"id\":{id},\"method\":\"{method}\",\"params\":{{{parameters},\"timestamp\":{timestamp}}}}}"
        );
        self.socket.inner.write(Message::text(request))?;
        let sent = Instant::now();
        // A request is far smaller than an empty socket buffer, so it is written in one call.
        self.socket.inner.flush()?;
        loop {
            let message = match self.socket.read() {
                Err(SocketError::Io(error)) if self.spins && is_timeout(&error) => None,
                read => read?,
            };
            let Some(message) = message.map(Message::into_data) else { continue };
            let elapsed_ns = sent.elapsed().as_nanos() as u64;
            match response_head(&message) {
                Some(head) if head.id == id && head.status == 200 => {
                    return Ok((message.to_vec(), elapsed_ns));
                }
                Some(head) if head.id != id => {}
                None if scan::is_event(&message) => {}
                _ => {
                    return Err(SocketError::Rejected(Rejection::of(method, &message)));
                }
            }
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
        for spin in [false, true] {
            let venue = FakeVenue::start();
            let symbol = LoadSymbol {
                symbol: "BTCUSDT".to_owned(),
                price: Price::parse("100").unwrap(),
                tick: Price::parse("0.01").unwrap(),
                quantity: Quantity::parse("1").unwrap(),
            };
            let credentials = Credentials::new("key", "secret");
            let ws = venue.ws.clone();
            let options = ProbeOptions { ws, credentials, symbol, rounds: 20, warm_up: 5, spin };
            let report = run(&options, &AtomicBool::new(false)).unwrap();
            assert_eq!((report.place.count, report.cancel.count), (20, 20));
            assert_eq!(venue.request_count("order.place"), 25);
            assert_eq!(venue.open_orders(), 0);
        }
    }
}
