//! The time window in which a signed request is valid (rest-api.md, "Timing security").

use gateway_core::error::ApiError;
use gateway_core::options::Time;
use gateway_core::state::OrderCore;
use protocol::ids::{MILLISECOND_NS, SECOND_NS};
use protocol::{Stamp, number::parse_decimal};

use crate::params::Params;

/// The default and the maximum of `recvWindow`. It is parsed in units of 10^-8 ms.
const WINDOW_DEFAULT_MS: u128 = 5_000;
const WINDOW_MAX_MS: u128 = 60_000;
const UNITS_PER_NANOSECOND_OF_MS: u128 = 100;
const UNITS_PER_MS: u128 = 100_000_000;
/// How far ahead of the exchange a client's clock may be.
const AHEAD_MAX_NS: u64 = SECOND_NS;

/// The timestamp of a request, and how long it is valid after that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Window {
    pub sent: Stamp,
    pub length_ns: u64,
}

/// The clocks from which a client may take its timestamps in a recorded market.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Clocks {
    Exchange,
    ExchangeOrMachine,
    Any,
}

impl Window {
    /// `length` is the text of `recvWindow`, if it was sent.
    #[inline]
    pub fn new(sent: Stamp, length: Option<&str>) -> Result<Window, ApiError> {
        let default = Ok(WINDOW_DEFAULT_MS as u64 * MILLISECOND_NS);
        Ok(Window { sent, length_ns: length.map_or(default, length_ns)? })
    }

    pub(crate) fn read(params: &Params<'_>) -> Result<Window, ApiError> {
        let sent = params.integer("timestamp")?.ok_or_else(|| ApiError::mandatory("timestamp"))?;
        Window::of_timestamp(sent, params.get("recvWindow"))
    }

    /// Like [`Window::new`], for a timestamp in milliseconds or microseconds.
    #[inline]
    pub fn of_timestamp(sent: u64, length: Option<&str>) -> Result<Window, ApiError> {
        let unit_ns = if sent < 100_000_000_000_000 { MILLISECOND_NS } else { 1_000 };
        Window::new(Stamp(sent.saturating_mul(unit_ns)), length)
    }

    /// Checks the window, and returns the deadline of the request's command. In a recorded market hours may pass
    /// while a command is in flight, so there it has no deadline.
    pub fn deadline(
        self,
        core: &OrderCore,
        now: Stamp,
        clocks: impl FnOnce() -> Clocks,
    ) -> Result<Stamp, ApiError> {
        let ahead_ns = core.request_faults.clock_ns;
        let shifted = |stamp: Stamp, ns: i64| Stamp(stamp.0.saturating_add_signed(ns));
        let by_clock = |now| self.check(shifted(now, ahead_ns)).map(|it| shifted(it, -ahead_ns));
        let checked = by_clock(now);
        let Time::Recorded { own_clock } = core.state.shared.options.time else { return checked };
        let Err(error) = checked else { return Ok(Stamp::NEVER) };
        let clocks = clocks();
        if core.state.shared.options.ignores_timestamps || clocks == Clocks::Any {
            return Ok(Stamp::NEVER);
        }
        if let Err(by_machine) = by_clock(core.state.shared.system_time()) {
            return Err(if own_clock { by_machine } else { error });
        }
        if own_clock || clocks == Clocks::ExchangeOrMachine {
            return Ok(Stamp::NEVER);
        }
        let text = format!(
            "{} This market is recorded: take the time from /api/v3/time, or serve it with --own-clock.",
            error.message
        );
        Err(ApiError::new(error.code, text))
    }

    /// Returns the end of the window, if `now` is inside it.
    #[inline]
    pub(crate) fn check(self, now: Stamp) -> Result<Stamp, ApiError> {
        if self.sent.0 >= now.0.saturating_add(AHEAD_MAX_NS) {
            let text = "Timestamp for this request was 1000ms ahead of the server's time.";
            return Err(ApiError::new(-1021, text));
        }
        // A timestamp in milliseconds covers its entire millisecond.
        let end = self.sent.0.saturating_add(self.length_ns).saturating_add(MILLISECOND_NS - 1);
        if now.0 > end { Err(ApiError::outside_window()) } else { Ok(Stamp(end)) }
    }
}

fn length_ns(text: &str) -> Result<u64, ApiError> {
    let illegal = || ApiError::illegal("recvWindow", "^[0-9]{1,20}(\\.[0-9]{1,3})?$");
    if text.split_once('.').is_some_and(|(_, decimals)| decimals.len() > 3) {
        return Err(illegal());
    }
    let units = parse_decimal(text).map_err(|_| illegal())?;
    if units > WINDOW_MAX_MS * UNITS_PER_MS {
        let text = "'recvWindow' contains unexpected value. Cannot be greater than 60000.";
        return Err(ApiError::new(-1102, text));
    }
    Ok((units / UNITS_PER_NANOSECOND_OF_MS) as u64)
}
