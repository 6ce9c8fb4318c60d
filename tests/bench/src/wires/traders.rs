//! One order entry connection in each protocol, with the same requests and the same way of reading.

use std::io::Write;
use std::time::Instant;

use fix::time::Precision;
use fix::{Message, msg_type, tag};
use load::LoadSymbol;
use load::fix_client::{self, FixKey, FixSession};
use protocol::Side;
use sbe::template;

use super::link::{Link, READ_BYTES, text_frame};
use crate::Result;
use crate::measurements::number_after;
use crate::server::Server;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    Json,
    /// The WebSocket API with responses in SBE.
    Sbe,
    BinanceFix,
    FixSbe,
    StandardFix,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Request {
    /// A sell order that rests.
    Rest,
    /// The same as a day order. Only for standard FIX.
    RestForTheDay,
    /// A buy order that is filled at once.
    Take,
    /// A cancel of the order that had this request number.
    Cancel(u64),
}

/// What a received message is.
enum Received {
    Response,
    Report,
    Other,
}

/// A connection that is logged on, and gets the execution reports of its account.
pub(super) struct Trader {
    protocol: Protocol,
    link: Link,
    /// `None` on the WebSocket API.
    fix: Option<FixSession>,
    pub(super) symbol: LoadSymbol,
    out: Vec<u8>,
    /// The number of the next request, which is also its client order id.
    pub(super) next_number: u64,
    responses_due: usize,
}

impl Trader {
    /// Standard FIX needs an HMAC key, and the other protocols an Ed25519 key.
    pub(super) fn log_on(
        server: &Server,
        protocol: Protocol,
        key: FixKey,
        symbol: LoadSymbol,
    ) -> Result<Trader> {
        let path = match protocol {
            Protocol::Json => Some("/ws-api/v3?returnRateLimits=false"),
            Protocol::Sbe => Some(
                "/ws-api/v3?returnRateLimits=false&responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=6",
            ),
            _ => None,
        };
        let link = match path {
            Some(path) => Link::websocket(server, path, "")?,
            None => Link::connect(&server.fix_address()?)?,
        };
        let mut trader = Trader {
            protocol,
            link,
            fix: None,
            symbol,
            out: Vec::new(),
            next_number: 0,
            responses_due: 0,
        };
        if let (Some(_), FixKey::Ed25519(api_key, private)) = (path, &key) {
            let timestamp = platform::now_ns() / 1_000_000;
            let signature =
                private.sign(format!("apiKey={api_key}&timestamp={timestamp}").as_bytes());
            trader.call(
                "session.logon",
                &format!(
                    r#""apiKey":"{api_key}","signature":"{signature}","timestamp":{timestamp}"#
                ),
            );
            trader.call("userDataStream.subscribe", "");
        } else {
            let mut logon = Vec::new();
            trader.fix.insert(FixSession::new(key, "BENCH")).log_on(fix_client::now(), &mut logon);
            trader.queue_fix(logon)?;
            trader.responses_due = 1;
        }
        trader.flush()?;
        trader.receive(0)?;
        Ok(trader)
    }

    /// Encodes a request, which the next flush sends.
    pub(super) fn queue(&mut self, request: Request) -> Result<()> {
        let (LoadSymbol { symbol, price, quantity, .. }, id) = (&self.symbol, self.next_number);
        let side = if matches!(request, Request::Take) { Side::Buy } else { Side::Sell };
        self.next_number += 1;
        let Some(session) = &mut self.fix else {
            let common = format!(
                r#""symbol":"{symbol}","newClientOrderId":"o{id}","timestamp":{}"#,
                platform::now_ns() / 1_000_000
            );
            let time_in_force = if side == Side::Buy { "IOC" } else { "GTC" };
            match request {
                Request::Cancel(order) => self.call("order.cancel", &format!(r#"{common},"origClientOrderId":"o{order}""#)),
                _ => self.call("order.place", &format!(
                    r#"{common},"side":"{}","type":"LIMIT","timeInForce":"{time_in_force}","price":"{price}","quantity":"{quantity}","newOrderRespType":"ACK""#,
                    side.as_str()
                )),
            }
            return Ok(());
        };
        let (now, is_standard, mut message) =
            (fix_client::now(), session.is_standard(), Vec::new());
        let is_cancel = matches!(request, Request::Cancel(_));
        let kind =
            if is_cancel { msg_type::ORDER_CANCEL_REQUEST } else { msg_type::NEW_ORDER_SINGLE };
        session.send(kind, now, &mut message, |fields| {
            fields.text(tag::CL_ORD_ID, format!("o{id}")).text(tag::SYMBOL, symbol);
            if let Request::Cancel(order) = request {
                fields.text(tag::ORIG_CL_ORD_ID, format!("o{order}"));
            } else {
                fields
                    .char(tag::ORD_TYPE, b'2')
                    .decimal(tag::PRICE, *price)
                    .decimal(tag::ORDER_QTY, *quantity);
                let time_in_force = match request {
                    Request::Take => b'3',
                    Request::RestForTheDay => b'0',
                    _ => b'1',
                };
                fields.char(tag::TIME_IN_FORCE, time_in_force);
            }
            if is_standard || !is_cancel {
                fields.char(tag::SIDE, if side == Side::Buy { b'1' } else { b'2' });
            }
            if is_standard {
                fields.time(tag::TRANSACT_TIME, now, Precision::Milliseconds);
            }
        });
        self.queue_fix(message)
    }

    fn call(&mut self, method: &str, parameters: &str) {
        let request = format!(
            r#"{{"id":{},"method":"{method}","params":{{{parameters}}}}}"#,
            self.next_number
        );
        self.out.extend(text_frame(request.as_bytes()));
        self.responses_due += 1;
    }

    fn queue_fix(&mut self, message: Vec<u8>) -> Result<()> {
        let is_sbe = self.protocol == Protocol::FixSbe;
        self.out.extend(if is_sbe { sbe::tag_value::from_text(&message)? } else { message });
        Ok(())
    }

    pub(super) fn flush(&mut self) -> Result<()> {
        self.link.stream.write_all(&self.out)?;
        self.out.clear();
        Ok(())
    }

    /// Reads this many execution reports, and all responses that are due. Returns when the last report arrived.
    ///
    /// Errors: a request was rejected, or there are more reports or fewer.
    pub(super) fn receive(&mut self, mut reports: usize) -> Result<Instant> {
        let mut reported_at = self.link.read_at;
        while reports + self.responses_due > 0 {
            let due = match self.next()? {
                Received::Response => &mut self.responses_due,
                Received::Report => {
                    reported_at = self.link.read_at;
                    &mut reports
                }
                Received::Other => continue,
            };
            *due = due.checked_sub(1).ok_or("an unexpected response or report came")?;
        }
        Ok(reported_at)
    }

    fn next(&mut self) -> Result<Received> {
        match self.protocol {
            Protocol::Json => of_json(str::from_utf8(self.link.next_frame()?.0)?),
            Protocol::Sbe => of_sbe(self.link.next_frame()?.0),
            Protocol::FixSbe => {
                let length = |bytes: &[u8]| {
                    Ok(sbe::frame::next(bytes, READ_BYTES).map_err(|it| format!("{it:?}"))?)
                };
                of_fix_sbe(&self.link.next(length)?[sbe::frame::SOFH_BYTES..])
            }
            Protocol::BinanceFix | Protocol::StandardFix => {
                let length = |bytes: &[u8]| {
                    Ok(fix::frame::next(bytes, READ_BYTES).map_err(|it| format!("{it:?}"))?)
                };
                of_fix(self.link.next(length)?)
            }
        }
    }
}

fn of_json(text: &str) -> Result<Received> {
    match number_after(text, "\"status\":") {
        Some(200) => Ok(Received::Response),
        Some(_) => Err(format!("a request was rejected: {text}").into()),
        None if text.contains("\"executionReport\"") => Ok(Received::Report),
        None => Ok(Received::Other),
    }
}

fn of_sbe(bytes: &[u8]) -> Result<Received> {
    match sbe::SPOT.header(bytes)?.template {
        // The status follows the header and one flag.
        template::spot::WEBSOCKET_RESPONSE if bytes.get(9..11) == Some(&200u16.to_le_bytes()) => {
            Ok(Received::Response)
        }
        template::spot::EXECUTION_REPORT => Ok(Received::Report),
        template::spot::ACCOUNT_POSITION => Ok(Received::Other),
        _ => Err(format!("a request was rejected: {}", sbe::SPOT.decode(bytes)?.to_json()).into()),
    }
}

fn of_fix(bytes: &[u8]) -> Result<Received> {
    let message = Message::parse(bytes);
    match message.msg_type() {
        msg_type::LOGON => Ok(Received::Response),
        msg_type::EXECUTION_REPORT if message.get(tag::ORD_STATUS) != Some(b"8") => {
            Ok(Received::Report)
        }
        msg_type::HEARTBEAT => Ok(Received::Other),
        _ => Err(format!("a request was rejected: {}", fix::shown(bytes)).into()),
    }
}

/// A rejected order counts as a report here. It is noticed when its trade or its cancel fails.
fn of_fix_sbe(bytes: &[u8]) -> Result<Received> {
    match sbe::FIX.header(bytes)?.template {
        template::fix::LOGON_ACK => Ok(Received::Response),
        template::fix::EXECUTION_REPORT => Ok(Received::Report),
        template::fix::HEARTBEAT => Ok(Received::Other),
        _ => Err(format!("a request was rejected: {}", sbe::FIX.decode(bytes)?.to_json()).into()),
    }
}
