//! Readers of the SBE messages that the load generator gets for every order. They take only the fields that it
//! needs, because the general decoder would cost more than the server's work.

use std::sync::LazyLock;

use sbe::frame::HEADER_BYTES;
use sbe::template::{fix, spot};
use sbe::{FIX, FixedField, SPOT, Schema, SchemaId, take_text8};

/// The values of `orderStatus`.
const NEW: u64 = 0;
const PARTIALLY_FILLED: u64 = 1;
const FILLED: u64 = 2;
const EXPIRED: u64 = 6;
const EXPIRED_IN_MATCH: u64 = 9;

/// Returns the length of the fixed-size fields of a FIX message.
pub(crate) fn sbe_block_length(template: u16) -> usize {
    FIX.template(template).expect("the schema has its templates").length
}

/// The places of an order's id, status and executed quantity in one template.
struct OrderFields([FixedField; 3]);

static RESULT: LazyLock<OrderFields> = LazyLock::new(|| {
    OrderFields::of(&SPOT, spot::NEW_ORDER_RESULT, ["orderId", "status", "executedQty"])
});
static EVENT: LazyLock<OrderFields> = LazyLock::new(|| {
    OrderFields::of(&SPOT, spot::EXECUTION_REPORT, ["orderId", "orderStatus", "executedQty"])
});
static FIX_REPORT: LazyLock<OrderFields> = LazyLock::new(|| {
    OrderFields::of(&FIX, fix::EXECUTION_REPORT, ["OrderID", "OrdStatus", "CumQty"])
});

impl OrderFields {
    fn of(schema: &Schema, template: u16, names: [&str; 3]) -> OrderFields {
        let block = schema.template(template).expect("the schema has its templates");
        OrderFields(names.map(|name| block.fixed_field(name)))
    }

    #[inline]
    fn read(&self, block: &[u8]) -> Option<OrderState> {
        let [id, status, executed] = self.0.map(|field| field.read(block));
        Some(OrderState { id: id?, status: status?, has_executed: executed? > 0 })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct OrderState {
    pub(super) id: u64,
    /// As the message's schema encodes it.
    pub(super) status: u64,
    pub(super) has_executed: bool,
}

impl OrderState {
    /// For the WebSocket API.
    pub(super) const fn is_open(self) -> bool {
        matches!(self.status, NEW | PARTIALLY_FILLED)
    }
}

/// What the load generator needs of an ExecutionReport of FIX, in either encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FixReport<'a> {
    /// Its MsgSeqNum.
    pub(super) number: u32,
    pub(super) order: OrderState,
    pub(super) client_order_id: &'a [u8],
}

/// A message of the WebSocket API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SocketMessage {
    /// `id` is `None` unless it is a number, and `order` unless the result is that of a new order.
    Response { id: Option<u64>, status: u16, order: Option<OrderState> },
    /// With the order that it reports as filled or expired, if there is one.
    Event { closed_order: Option<u64> },
}

/// Returns `None` if the message is cut short.
#[inline]
pub(super) fn read_socket_message(bytes: &[u8]) -> Option<SocketMessage> {
    let (template, block, mut rest) = split_message(bytes, SchemaId::HEADER_BYTES)?;
    if template != spot::WEBSOCKET_RESPONSE {
        let order = EVENT.read(block).filter(|_| template == spot::EXECUTION_REPORT);
        let closed =
            order.filter(|order| matches!(order.status, FILLED | EXPIRED | EXPIRED_IN_MATCH));
        return Some(SocketMessage::Event { closed_order: closed.map(|order| order.id) });
    }
    let status = u16_at(block, 1)?;
    let rate_limits = usize::from(u16_at(rest, 0)?) * usize::from(u16_at(rest, 2)?);
    rest = rest.get(4 + rate_limits..)?;
    let id = ::fix::parse_number(take_text8(&mut rest)?);
    let (template, block, _) = split_message(rest.get(4..)?, SchemaId::HEADER_BYTES)?;
    let order = RESULT.read(block).filter(|_| template == spot::NEW_ORDER_RESULT);
    Some(SocketMessage::Response { id, status, order })
}

/// Reads a frame of FIX SBE. Returns `None` unless it is an ExecutionReport.
#[inline]
pub(super) fn read_fix_report(frame: &[u8]) -> Option<FixReport<'_>> {
    let bytes = frame.get(sbe::frame::SOFH_BYTES..)?;
    let (template, block, mut rest) = split_message(bytes, HEADER_BYTES - sbe::frame::SOFH_BYTES)?;
    if template != fix::EXECUTION_REPORT {
        return None;
    }
    let fee_length = usize::from(*rest.first()?);
    let fees = u16_at(rest, 1)?;
    rest = rest.get(3..)?;
    for _ in 0..fees {
        rest = rest.get(fee_length..)?;
        take_text8(&mut rest)?;
    }
    let order = FIX_REPORT.read(block)?;
    Some(FixReport {
        number: sbe::frame::seq_num(frame),
        order,
        client_order_id: take_text8(&mut rest)?,
    })
}

/// Returns a message's template, its block of fixed fields, and what follows that.
#[inline]
fn split_message(bytes: &[u8], header_bytes: usize) -> Option<(u16, &[u8], &[u8])> {
    let (block, rest) = bytes.get(header_bytes..)?.split_at_checked(u16_at(bytes, 0)?.into())?;
    Some((u16_at(bytes, 2)?, block, rest))
}

#[inline]
fn u16_at(bytes: &[u8], offset: usize) -> Option<u16> {
    Some(u16::from_le_bytes(*bytes.get(offset..)?.first_chunk()?))
}
