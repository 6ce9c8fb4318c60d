//! Translates the fields of a message that is sent from FIX 4.4 to FIX 4.2.
//!
//! The log and the store have only FIX 4.4. Every node counts the messages, so each one becomes exactly one.

use accounts::Order;
use fix::{Field, Fields, Message, msg_type, parse_number, tag};
use protocol::{CloseReason, OrderStatus};

use crate::reports::exec_type;

/// Values of ExecType (150) and OrdStatus (39).
const NEW: u8 = b'0';
const PARTIALLY_FILLED: u8 = b'1';
const FILLED: u8 = b'2';
const CANCELED: u8 = b'4';
const EXPIRED: u8 = b'C';

/// Values of OrdType (40) that stand for TimeInForce (59) 7.
pub(crate) const MARKET_ON_CLOSE: u8 = b'5';
pub(crate) const LIMIT_ON_CLOSE: u8 = b'B';

/// In FIX 4.2 an order expires only when its time is over. For these reasons it is canceled.
const CANCELING_REASONS: [CloseReason; 8] = [
    CloseReason::ImmediateOrCancel,
    CloseReason::FillOrKill,
    CloseReason::NoLiquidity,
    CloseReason::InsufficientBalance,
    CloseReason::Exchange,
    CloseReason::MarginCall,
    CloseReason::Recall,
    CloseReason::ReduceOnly,
];

/// FIX 4.2 ends with this tag.
const TAG_MAX: u32 = 446;

/// Returns an order with its status in FIX 4.2. A rejection lacks the reason, so it cannot be translated later.
pub(crate) fn order(order: &Order) -> Order {
    let is_canceled =
        order.status == OrderStatus::Expired && order.close_reason.is_some_and(is_canceling);
    Order {
        status: if is_canceled { OrderStatus::Canceled } else { order.status },
        ..order.clone()
    }
}

fn is_canceling(reason: CloseReason) -> bool {
    CANCELING_REASONS.contains(&reason)
}

/// Translates the fields of one message.
pub(crate) struct Translator<'a> {
    message: &'a Message<'a>,
    kind: Kind,
}

#[derive(Clone, Copy)]
enum Kind {
    /// An execution report, with its OrdStatus (39) in FIX 4.2.
    Report {
        status: u8,
    },
    MassCancelReport,
    Other,
}

impl<'a> Translator<'a> {
    pub(crate) fn new(message: &'a Message<'a>) -> Translator<'a> {
        let kind = match message.msg_type() {
            msg_type::EXECUTION_REPORT => Kind::Report { status: ord_status(message) },
            msg_type::ORDER_MASS_CANCEL_REPORT => Kind::MassCancelReport,
            _ => Kind::Other,
        };
        Translator { message, kind }
    }

    /// Writes what replaces a field, which may be nothing. Returns false if the field stays as it is.
    #[inline]
    pub(crate) fn replace(&self, field: &Field<'_>, out: &mut Fields<'_>) -> bool {
        match self.kind {
            _ if field.tag > TAG_MAX => true,
            Kind::Report { status } => replace_in_report(self.message, status, field, out),
            Kind::MassCancelReport => replace_for_news(field, out),
            Kind::Other => replace_in_other(self.message, field, out),
        }
    }
}

#[inline]
fn replace_in_report(
    report: &Message<'_>,
    status: u8,
    &Field { tag, value }: &Field<'_>,
    out: &mut Fields<'_>,
) -> bool {
    let is_for_close = || report.get(tag::TIME_IN_FORCE) == Some(b"7");
    match (tag, value) {
        (tag::EXEC_TYPE, &[exec_type]) => write_types(exec_type, status, out),
        (tag::ORD_STATUS, &[sent]) if sent != status => _ = out.char(tag, status),
        (tag::ORD_TYPE, b"1") if is_for_close() => _ = out.char(tag, MARKET_ON_CLOSE),
        (tag::ORD_TYPE, b"2") if is_for_close() => _ = out.char(tag, LIMIT_ON_CLOSE),
        (tag::ORD_TYPE, b"J") | (tag::TIME_IN_FORCE, b"7") => {}
        // A rejection repeats the client's side. 7 is "undisclosed".
        (tag::SIDE, [b'A'..=b'Z']) => _ = out.char(tag, b'7'),
        // Both mean "broker option".
        (tag::ORD_REJ_REASON, _) if is_above(value, 8) => _ = out.char(tag, b'0'),
        (tag::EXEC_RESTATEMENT_REASON, _) if is_above(value, 5) => _ = out.char(tag, b'4'),
        _ => return false,
    }
    true
}

/// Writes ExecTransType and ExecType, and the last fill of a report that is none.
fn write_types(exec_type: u8, status: u8, out: &mut Fields<'_>) {
    let (transaction, translated) = match (exec_type, status) {
        (exec_type::ORDER_STATUS, status) => (b'3', status),
        (exec_type::TRADE, FILLED) => (b'0', FILLED),
        (exec_type::TRADE, _) => (b'0', PARTIALLY_FILLED),
        (EXPIRED, status) => (b'0', status),
        _ => (b'0', exec_type),
    };
    out.char(tag::EXEC_TRANS_TYPE, transaction).char(tag::EXEC_TYPE, translated);
    if exec_type != exec_type::TRADE {
        out.char(tag::LAST_QTY, b'0').char(tag::LAST_PX, b'0');
    }
}

fn ord_status(report: &Message<'_>) -> u8 {
    let code = |tag| report.get(tag).and_then(<[u8]>::first).copied();
    match code(tag::ORD_STATUS).unwrap_or(NEW) {
        EXPIRED if close_reason(report).is_some_and(is_canceling) => CANCELED,
        // "Replaced" is a status in FIX 4.2, which takes precedence over "new".
        NEW if code(tag::EXEC_TYPE) == Some(exec_type::REPLACED) => exec_type::REPLACED,
        status => status,
    }
}

/// Decodes why a report's order has closed. A stored report has no other trace of that than Text (58), which holds
/// the reason's name. Unlike its text for people, that name is part of the stored format and never changes.
fn close_reason(report: &Message<'_>) -> Option<CloseReason> {
    let name = str::from_utf8(report.get(tag::TEXT)?).ok()?;
    CloseReason::parse(name)
}

/// A session that began in FIX 4.4 may be resent the report of a mass cancel.
fn replace_for_news(&Field { tag, .. }: &Field<'_>, out: &mut Fields<'_>) -> bool {
    match tag {
        tag::MSG_TYPE => _ = out.text(tag, msg_type::NEWS),
        // Every such report has one.
        tag::ORDER_ID => {
            out.text(tag::HEADLINE, "Report of a mass cancel").number(tag::NO_LINES_OF_TEXT, 1);
            out.text(tag::TEXT, "Only FIX 4.4 has this message.");
        }
        tag::CL_ORD_ID | tag::SYMBOL | tag::TRANSACT_TIME | tag::TEXT => {}
        _ => return false,
    }
    true
}

fn replace_in_other(
    message: &Message<'_>,
    &Field { tag, value }: &Field<'_>,
    out: &mut Fields<'_>,
) -> bool {
    match tag {
        // "Broker option".
        tag::CXL_REJ_REASON if is_above(value, 3) => _ = out.char(tag, b'2'),
        // "Pre-open" becomes "not available for trading".
        tag::SECURITY_TRADING_STATUS if is_above(value, 20) => _ = out.number(tag, 18),
        tag::SESSION_REJECT_REASON if is_above(value, 11) => {}
        tag::TEXT if message.msg_type() == msg_type::SECURITY_STATUS => {}
        tag::MD_ENTRY_ID if message.msg_type() == msg_type::MARKET_DATA_SNAPSHOT => {}
        _ => return false,
    }
    true
}

fn is_above(value: &[u8], highest: u64) -> bool {
    parse_number(value).is_some_and(|number| number > highest)
}

#[cfg(test)]
mod tests {
    use fix::Version;

    use super::*;

    /// The names are spelled out, because stored sessions have them.
    #[test]
    fn the_name_of_the_reason_in_a_stored_report_decides_whether_its_order_is_canceled() {
        let cases = [
            ("immediate-or-cancel", CANCELED),
            ("fill-or-kill", CANCELED),
            ("no liquidity", CANCELED),
            ("insufficient balance", CANCELED),
            ("canceled by the exchange", CANCELED),
            ("its account is below the maintenance margin", CANCELED),
            ("the borrowed shares are recalled", CANCELED),
            ("no position is left to reduce", CANCELED),
            ("its time in force ended", EXPIRED),
            ("the trading day ended", EXPIRED),
            ("no reason has this name", EXPIRED),
        ];
        for (name, status) in cases {
            let mut report = Vec::new();
            fix::write_message(Version::Fix44, &mut report, |fields| {
                fields.text(tag::MSG_TYPE, msg_type::EXECUTION_REPORT);
                fields.char(tag::ORD_STATUS, EXPIRED).text(tag::TEXT, name);
            });
            assert_eq!(ord_status(&Message::parse(&report)), status, "{name}");
        }
    }
}
