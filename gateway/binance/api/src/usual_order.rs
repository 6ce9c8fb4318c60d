//! The fast path for the orders and cancels of a logged-on session of the WebSocket API.
//!
//! It reads a request in one pass, straight into typed fields, and knows only the parameters and values that most bots
//! send. Any other request, and any that fails a check, takes the [general path](crate::request), which finds the error.

use std::time::Instant;

use gateway_core::json::TimeUnit;
use gateway_core::state::OrderCore;
use gateway_core::state::limits::PeerId;
use json_scan::JsonScanner;
use methods::Method;
use protocol::{OrderKind, Price, Quantity, Side, Stamp, StpMode, TimeInForce};

use crate::endpoint::Caller;
use crate::params::values::{short_integer, short_units};
use crate::reply::{ApiResponse, Reply};

/// Checks the order and sends its command. Returns `None` if the general path must run it; nothing has happened then.
/// An error is that of a rate limit.
pub type UsualOrderHandler =
    fn(&mut OrderCore, &UsualOrder<'_>, &mut UsualCall<'_>) -> Option<Result<(), Box<ApiResponse>>>;

/// What the session adds to a request.
pub struct UsualCall<'a> {
    pub caller: &'a Caller,
    pub peer: PeerId,
    pub unit: TimeUnit,
    /// The exchange's time when it arrived.
    pub now: Stamp,
    pub received_at: Instant,
    /// Returns the destination of the response. It may be called once.
    pub reply: &'a mut dyn FnMut() -> Reply,
}

/// `newOrderRespType`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResponseKind {
    Ack,
    Result,
    Full,
}

/// The fields of an `order.place` or an `order.cancel`. No text is empty.
#[derive(Debug, Default)]
pub struct UsualOrder<'a> {
    /// The raw JSON.
    pub(crate) id: Option<&'a str>,
    pub(crate) with_limits: Option<bool>,
    pub method: Option<Method>,
    pub timestamp: Option<u64>,
    pub window: Option<&'a str>,
    pub symbol: Option<&'a str>,
    pub side: Option<Side>,
    pub kind: Option<OrderKind>,
    pub time_in_force: Option<TimeInForce>,
    pub price: Option<Price>,
    pub quantity: Option<Quantity>,
    pub stp_mode: Option<StpMode>,
    pub response: Option<ResponseKind>,
    pub client_order_id: Option<&'a str>,
    pub order: Option<u64>,
    pub original_client_order_id: Option<&'a str>,
}

/// Reads an object whose fields are among these, each at most once. Otherwise it returns `None` from the function.
macro_rules! read_object {
    ($scanner:ident; $($name:literal => $place:expr, $value:expr;)*) => {
        let mut has_field = $scanner.begin_object().ok()?;
        while has_field {
            $scanner.peek();
            let [_, initial] = *$scanner.ahead()?;
            $(if initial == $name.as_bytes()[0] && $scanner.take_text(concat!('"', $name, "\":")) {
                if $place.replace($value?).is_some() {
                    return None;
                }
            } else)* {
                return None;
            }
            has_field = $scanner.end_field().ok()?;
        }
    };
}

/// Reads one of these strings, and gives its value.
macro_rules! one_of {
    ($scanner:ident; $($word:literal => $value:expr),*) => {{
        $scanner.peek();
        $(if $scanner.take_text(concat!('"', $word, '"')) { Some($value) } else)* { None }
    }};
}

impl<'a> UsualOrder<'a> {
    /// Fills the fields. Returns `None` if the text is not such a request.
    #[inline(always)]
    pub fn read(&mut self, text: &'a str) -> Option<()> {
        let scanner = &mut JsonScanner::of_text(text);
        let mut params = None;
        read_object! { scanner;
            "id" => self.id, scanner.raw_plain_value().ok();
            "method" => self.method,
                one_of!(scanner; "order.place" => Method::PlaceOrder, "order.cancel" => Method::CancelOrder);
            "params" => params, self.read_params(scanner);
        }
        scanner.end().ok()
    }

    /// The parameters from which the request log finds a bot's problems.
    pub(crate) fn params_to_judge(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let symbol = self.symbol.map(|symbol| ("symbol", symbol));
        let time_in_force = self.time_in_force.map(|value| ("timeInForce", value.as_str()));
        symbol.into_iter().chain(time_in_force)
    }

    #[inline(always)]
    fn read_params(&mut self, scanner: &mut JsonScanner<'a, str>) -> Option<()> {
        use {OrderKind::*, ResponseKind::*, Side::*, TimeInForce::*};
        read_object! { scanner;
            "symbol" => self.symbol, text(scanner);
            "side" => self.side, one_of!(scanner; "BUY" => Buy, "SELL" => Sell);
            "type" => self.kind, one_of!(scanner; "LIMIT" => Limit, "LIMIT_MAKER" => LimitMaker, "MARKET" => Market);
            "timeInForce" => self.time_in_force, one_of!(scanner; "GTC" => Gtc, "IOC" => Ioc, "FOK" => Fok, "DAY" => Day);
            "price" => self.price, text(scanner).and_then(short_units).map(Price);
            "quantity" => self.quantity, text(scanner).and_then(short_units).map(Quantity);
            "timestamp" => self.timestamp, text(scanner).and_then(short_integer);
            "recvWindow" => self.window, text(scanner);
            "newClientOrderId" => self.client_order_id, text(scanner);
            "newOrderRespType" => self.response, one_of!(scanner; "RESULT" => Result, "ACK" => Ack, "FULL" => Full);
            "selfTradePreventionMode" => self.stp_mode, text(scanner).and_then(StpMode::parse);
            "orderId" => self.order, text(scanner).and_then(short_integer);
            "origClientOrderId" => self.original_client_order_id, text(scanner);
            "returnRateLimits" => self.with_limits, scanner.boolean().ok();
        }
        Some(())
    }
}

#[inline(always)]
fn text<'a>(scanner: &mut JsonScanner<'a, str>) -> Option<&'a str> {
    scanner.plain_value().ok().filter(|text| !text.is_empty())
}
