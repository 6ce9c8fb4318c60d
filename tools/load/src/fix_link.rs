//! The load generator's connections over FIX: requests, and the reports that count as their responses.

use std::cmp::Ordering;
use std::collections::VecDeque;
use std::sync::LazyLock;
use std::time::Duration;

use fix::time::Precision;
use fix::{Message, msg_type, parse_number, tag};
use memchr::memchr;
use memchr::memmem::Finder;
use protocol::Stamp;
use sbe::Writer;
use sbe::template::fix::{NEW_ORDER_SINGLE, ORDER_CANCEL_REQUEST};

use super::flow::{Flow, Kind, WrittenOrder, push_number};
use crate::fix_client::{FixConnection, FixKey, FixSession};
use crate::options::FixOptions;
use crate::sbe_messages::{FixReport, OrderState, sbe_block_length};
use crate::session::SessionError;

/// The timeout of the Logon.
const LOGON_TIMEOUT: Duration = Duration::from_secs(10);

/// The FIX state of one connection.
pub(super) struct FixLink {
    pub(super) session: FixSession,
    /// The beginning of each ClOrdID. The request's number follows.
    prefix: String,
    /// The requests without a response, oldest first: their number in the run, MsgSeqNum and kind.
    in_flight: VecDeque<(u64, u32, Kind)>,
    /// Of a new order and of a cancel.
    sbe_block_lengths: [usize; 2],
}

/// The message that counts as the response to a request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum FixResponse {
    Report(u64),
    Rejection { number: u64, code: i64 },
}

impl FixLink {
    /// Connects and logs on.
    pub(super) fn open(
        options: &FixOptions,
        key: &FixKey,
        connection: usize,
        run: u64,
        uses_sbe: bool,
    ) -> Result<(FixLink, FixConnection), SessionError> {
        let mut link =
            FixLink::new(FixSession::new(key.clone(), &format!("LOAD{connection}")), run);
        link.session.is_sbe = uses_sbe;
        link.session.version = options.version;
        let mut socket = FixConnection::open(&options.address, LOGON_TIMEOUT)?;
        socket.log_on(&mut link.session)?;
        Ok((link, socket))
    }

    fn new(session: FixSession, run: u64) -> FixLink {
        FixLink {
            session,
            prefix: format!("load-{run}-"),
            in_flight: VecDeque::new(),
            sbe_block_lengths: [NEW_ORDER_SINGLE, ORDER_CANCEL_REQUEST].map(sbe_block_length),
        }
    }

    /// Writes the flow's next request.
    #[inline]
    pub(super) fn write(
        &mut self,
        flow: &mut Flow,
        (account, number): (usize, u64),
        now: Stamp,
        out: &mut Vec<u8>,
    ) -> WrittenOrder {
        let written = flow.choose(account);
        if self.session.is_sbe {
            let sequence =
                self.write_sbe(flow.template(account, written), written, number, now, out);
            self.in_flight.push_back((number, sequence, written.kind));
            return written;
        }
        let kind = match written.kind {
            Kind::Cancel => msg_type::ORDER_CANCEL_REQUEST,
            _ => msg_type::NEW_ORDER_SINGLE,
        };
        let is_standard = self.session.is_standard();
        let sequence = self.session.send(kind, now, out, |fields| {
            fields.0.extend_from_slice(b"11=");
            fields.0.extend_from_slice(self.prefix.as_bytes());
            push_number(fields.0, number);
            fields.0.push(fix::SOH);
            fields.0.extend_from_slice(flow.template(account, written));
            if written.kind == Kind::Cancel {
                fields.number(tag::ORDER_ID, written.order_id);
            }
            if is_standard {
                fields.time(tag::TRANSACT_TIME, now, Precision::Milliseconds);
            }
        });
        self.in_flight.push_back((number, sequence, written.kind));
        written
    }

    /// Writes a request in FIX SBE, and returns its MsgSeqNum.
    #[inline]
    fn write_sbe(
        &mut self,
        template: &[u8],
        request: WrittenOrder,
        number: u64,
        now: Stamp,
        out: &mut Vec<u8>,
    ) -> u32 {
        let is_cancel = request.kind == Kind::Cancel;
        let id = if is_cancel { ORDER_CANCEL_REQUEST } else { NEW_ORDER_SINGLE };
        let block_length = self.sbe_block_lengths[usize::from(is_cancel)];
        let (block, symbol) = template.split_at(if is_cancel { 0 } else { block_length });
        self.session.send_sbe(now, out, |out| {
            sbe::frame::begin(out, id, block_length as u16);
            if is_cancel {
                Writer(out).i64(request.order_id as i64).optional_i64(None).optional_u8(None);
            }
            out.extend_from_slice(block);
            let name = out.len();
            out.push(0);
            out.extend_from_slice(self.prefix.as_bytes());
            push_number(out, number);
            out[name] = (out.len() - name - 1) as u8;
            if is_cancel {
                // OrigClOrdID and OrigClListID.
                Writer(out).text8("").text8("");
            }
            out.extend_from_slice(symbol);
        })
    }

    /// Like [`FixLink::response`], for an execution report that is not a rejection.
    #[inline]
    pub(super) fn response_to_report(
        &mut self,
        client_order_id: &[u8],
        is_open: bool,
    ) -> Option<u64> {
        let at = self.position_of(client_order_id)?;
        let (number, _, request) = *self.in_flight.get(at)?;
        if request == Kind::Trade && is_open {
            return None;
        }
        self.in_flight.remove(at);
        Some(number)
    }

    fn position_of(&self, client_order_id: &[u8]) -> Option<usize> {
        let number = parse_number(client_order_id.strip_prefix(self.prefix.as_bytes())?)?;
        // Nearly every report is for the oldest request, or for an order that has had its response.
        match number.cmp(&self.in_flight.front()?.0) {
            Ordering::Less => None,
            Ordering::Equal => Some(0),
            Ordering::Greater => {
                self.in_flight.binary_search_by_key(&number, |(number, ..)| *number).ok()
            }
        }
    }

    /// Returns the request that a message is the response to. For an order that trades at once, that is its last
    /// report, which says as much as the response of the WebSocket API.
    #[inline]
    pub(super) fn response(&mut self, message: &Message<'_>) -> Option<FixResponse> {
        let kind = message.msg_type();
        let is_rejection =
            [tag::ORD_STATUS, tag::EXEC_TYPE].iter().any(|tag| message.get(*tag) == Some(b"8"));
        if kind == msg_type::EXECUTION_REPORT && !is_rejection {
            let number = self.response_to_report(message.get(tag::CL_ORD_ID)?, is_open(message));
            return number.map(FixResponse::Report);
        }
        let at = match kind {
            msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT => {
                let sequence = message.number(tag::REF_SEQ_NUM).ok()??;
                self.in_flight.binary_search_by_key(&sequence, |&(_, sent, _)| sent.into()).ok()
            }
            _ => self.position_of(message.get(tag::CL_ORD_ID)?),
        };
        let (number, ..) = self.in_flight.remove(at?)?;
        Some(FixResponse::Rejection { number, code: error_code(message) })
    }
}

/// Searches a tag-value message for a few fields. Returns `None` unless it is an ExecutionReport of an existing order.
#[inline]
pub(super) fn read_report(message: &[u8]) -> Option<FixReport<'_>> {
    static FINDERS: LazyLock<[Finder<'static>; 7]> = LazyLock::new(|| {
        ["\x0135=", "\x0134=", "\x0137=", "\x0111=", "\x01150=", "\x0139=", "\x0114="]
            .map(Finder::new)
    });
    let [msg_type, number, order_id, client_order_id, exec_type, status, executed] = &*FINDERS;
    let value = |finder: &Finder<'_>| {
        let rest = &message[finder.find(message)? + finder.needle().len()..];
        Some(&rest[..memchr(fix::SOH, rest)?])
    };
    // A rejection has the status of the order that already has its ClOrdID.
    if value(msg_type)? != msg_type::EXECUTION_REPORT.as_bytes() || value(exec_type)? == b"8" {
        return None;
    }
    let order = OrderState {
        id: parse_number(value(order_id)?)?,
        status: (*value(status)?.first()?).into(),
        has_executed: value(executed)?.iter().any(|digit| matches!(digit, b'1'..=b'9')),
    };
    let number = u32::try_from(parse_number(value(number)?)?).ok()?;
    Some(FixReport { number, order, client_order_id: value(client_order_id)? })
}

/// Returns OrdStatus as REST names it.
pub(super) fn status(report: &Message<'_>) -> &'static str {
    match report.get(tag::ORD_STATUS) {
        Some(b"0") => "NEW",
        Some(b"1") => "PARTIALLY_FILLED",
        Some(b"2") => "FILLED",
        Some(b"4") => "CANCELED",
        Some(b"8") => "REJECTED",
        Some(b"C") => "EXPIRED",
        _ => "-",
    }
}

pub(super) fn is_open(report: &Message<'_>) -> bool {
    matches!(report.get(tag::ORD_STATUS), Some(b"0" | b"1"))
}

/// Binance FIX has a field for the code, and standard FIX begins Text with it. 0 if there is none.
fn error_code(message: &Message<'_>) -> i64 {
    let text = |tag| message.text(tag).ok().flatten();
    let code = text(tag::ERROR_CODE).or_else(|| text(tag::TEXT)?.split(' ').next());
    code.and_then(|it| it.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sdk::Credentials;

    #[test]
    fn each_request_gets_one_response() {
        let key = FixKey::Hmac(Credentials::new("key", "secret"));
        let mut link = FixLink::new(FixSession::new(key, "LOAD0"), 9);
        let kinds = [Kind::Rest, Kind::Trade, Kind::Cancel, Kind::Near, Kind::Near, Kind::Rest];
        link.in_flight.extend((0..6).map(|at| (10 * u64::from(at), at + 2, kinds[at as usize])));
        let rejection = |number, code| Some(FixResponse::Rejection { number, code });
        for (text, expected) in [
            ("35=8|11=load-8-0|39=0", None),
            ("35=8|11=load-9-0|39=0", Some(FixResponse::Report(0))),
            ("35=8|11=load-9-0|39=2", None),
            ("35=8|11=load-9-10|39=0", None),
            ("35=8|11=load-9-50|150=8|39=0|58=-2010 Duplicate order sent.", rejection(50, -2010)),
            ("35=j|45=6|58=The request was rejected.", rejection(40, 0)),
            ("35=8|11=load-9-10|39=C", Some(FixResponse::Report(10))),
            ("35=9|11=load-9-20|39=2|58=-2011 Unknown order sent.", rejection(20, -2011)),
            ("35=8|11=load-9-30|39=8|25016=-2010|58=No funds.", rejection(30, -2010)),
        ] {
            let bytes = text.replace('|', "\x01");
            assert_eq!(link.response(&Message::parse(bytes.as_bytes())), expected, "{text}");
        }
        assert!(link.in_flight.is_empty());
    }
}
