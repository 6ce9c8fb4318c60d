//! The options of a load run, with their defaults and validation.

use std::path::PathBuf;
use std::time::Duration;

use protocol::{Price, Quantity};
use sdk::Credentials;

use super::error::LoadError;
use super::fix_client::{FixAddress, FixKey};
use super::schedule::Peaks;

/// The default limit of orders in flight: 0.2 s at 150,000 orders/s.
pub const IN_FLIGHT_MAX: usize = 32 << 10;

/// The default limit of open orders per account and symbol, below the venue's usual 200.
pub const OPEN_ORDERS_MAX: usize = 150;

/// Price levels on each side of the middle on which orders rest, one tick apart.
pub(super) const LEVELS: u64 = 20;

/// A symbol to trade on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoadSymbol {
    pub symbol: String,
    /// The middle around which orders rest, a multiple of `tick`.
    pub price: Price,
    pub tick: Price,
    /// The quantity of every order: a multiple of the step size, above the minimum notional.
    pub quantity: Quantity,
}

/// The FIX port through which the orders go.
#[derive(Debug, Clone)]
pub struct FixOptions {
    pub address: FixAddress,
    pub version: fix::Version,
    /// One for each of [`LoadOptions::credentials`], of the same account.
    pub keys: Vec<FixKey>,
}

#[derive(Debug, Clone)]
pub struct LoadOptions {
    /// `ws://host:port`.
    pub ws: String,
    /// Connection `i` uses number `i mod length`.
    pub credentials: Vec<Credentials>,
    /// If it is set, the orders go over FIX. The WebSocket API then only cancels them before and after the run.
    pub fix: Option<FixOptions>,
    /// Responses and reports come in SBE. Over FIX, which must be Binance's, the requests go in SBE too.
    pub uses_sbe: bool,
    pub connections: usize,
    pub symbols: Vec<LoadSymbol>,
    /// Orders per second on all connections together; cancels count too.
    pub rate: u64,
    pub peaks: Option<Peaks>,
    /// Whole seconds. At the end of each such interval, the progress has its latency.
    pub latency_interval: Option<Duration>,
    /// Whether to detect [pauses of the machine](crate::Pauses).
    pub watches_pauses: bool,
    /// Time that is measured, after `warm_up`, which is not.
    pub duration: Duration,
    pub warm_up: Duration,
    pub seed: u64,
    /// A part of each client order id, so that two runs with one seed name different orders.
    pub run: u64,
    /// The limit of orders that are waiting for a response. At the limit nothing is sent; due orders wait,
    /// and the wait counts towards their latency.
    pub in_flight_max: usize,
    /// Open orders per account and symbol.
    pub open_orders_max: usize,
    /// In place of a short sleep, it waits until a response arrives or the next order is due. That takes more CPU time.
    pub wakes_for_responses: bool,
    /// If true, order `k` goes through connection `k mod connections`, in its own write. Otherwise all orders
    /// that are due at one wake-up go through one connection, round-robin, in one write.
    pub spread: bool,
    /// Appends a line for each response to this file before the response is counted:
    /// `connection id kind symbol orderId clientOrderId status executedQty`. A missing value is `-`, and the
    /// status of a rejection is its error code. Kinds: rest, cancel, trade.
    /// `clientOrderId` is the order's own, `load-<run>-<id>`.
    pub recorder: Option<PathBuf>,
    /// A lost connection ends the run and is no error.
    pub tolerate_disconnect: bool,
    /// Cancels all open orders of its accounts and symbols after the run, as before it.
    pub cancel_at_end: bool,
}

impl LoadOptions {
    /// 8 connections, 10,000 orders/s for 10 s after 2 s of warm-up.
    pub fn new(
        ws: impl Into<String>,
        credentials: Vec<Credentials>,
        symbols: Vec<LoadSymbol>,
    ) -> LoadOptions {
        LoadOptions {
            ws: ws.into(),
            credentials,
            fix: None,
            uses_sbe: false,
            connections: 8,
            symbols,
            rate: 10_000,
            peaks: None,
            latency_interval: None,
            watches_pauses: false,
            duration: Duration::from_secs(10),
            warm_up: Duration::from_secs(2),
            seed: 1,
            run: 1,
            in_flight_max: IN_FLIGHT_MAX,
            open_orders_max: OPEN_ORDERS_MAX,
            wakes_for_responses: false,
            spread: false,
            recorder: None,
            tolerate_disconnect: false,
            cancel_at_end: true,
        }
    }

    /// Validates the options, in the order of the fields.
    pub(super) fn check(&self) -> Result<(), LoadError> {
        let wrong = |text| Err(LoadError::Options(text));
        let reach = LEVELS + 1;
        let is_low = |symbol: &LoadSymbol| symbol.tick.0.saturating_mul(reach) >= symbol.price.0;
        let is_off_tick = |symbol: &LoadSymbol| {
            symbol.tick.is_zero() || !symbol.price.0.is_multiple_of(symbol.tick.0)
        };
        match self {
            _ if self.credentials.is_empty() => wrong("no credentials"),
            LoadOptions { fix: Some(fix), .. } if fix.keys.len() != self.credentials.len() => {
                wrong("not one FIX key for each account")
            }
            _ if self.connections == 0 => wrong("no connections"),
            _ if self.symbols.is_empty() => wrong("no symbols"),
            _ if self.symbols.iter().any(is_off_tick) => wrong("a price is not on a tick"),
            _ if self.symbols.iter().any(is_low) => wrong("a price is below 22 ticks"),
            _ if self.rate == 0 => wrong("no rate"),
            LoadOptions { peaks: Some(peaks), .. }
                if peaks.rate == 0
                    || peaks.length.is_zero()
                    || peaks.first + peaks.length > peaks.interval =>
            {
                wrong("a peak is empty, or ends after its interval")
            }
            _ if self.in_flight_max == 0 => wrong("no orders in flight"),
            _ => Ok(()),
        }
    }
}
