//! The fields of a request that its response repeats. Most requests succeed, and their reports come from the events,
//! so these fields are read only when they are needed.

use fix::{Message, Version, msg_type, tag};
use protocol::command::CustomerAccount;
use protocol::{Quantity, Text};

use crate::message::{ECHO_LENGTH_MAX, echoed};
use crate::rejection::Rejection;
use crate::request::{customer_account, decimal, order_id};
use crate::session::sequence_number;

type Echo = Text<ECHO_LENGTH_MAX>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestIds {
    /// Its MsgSeqNum.
    pub number: u32,
    msg_type: Text<2>,
    pub(crate) version: Version,
    pub(crate) client_order_id: Echo,
    pub(crate) original_id: Echo,
    pub(crate) order_id: Option<u64>,
    pub(crate) symbol: Echo,
    /// Side (54), or MassCancelRequestType (530).
    pub(crate) code: u8,
    pub(crate) quantity: Option<Quantity>,
    /// Account (1).
    pub(crate) customer_account: CustomerAccount,
}

impl RequestIds {
    /// Reads a message that [`Connection::handle_message`](crate::Connection::handle_message) has found to be a request.
    pub fn of(request: &Message<'_>) -> RequestIds {
        let echo = |tag| {
            let text = request.text(tag).ok().flatten().unwrap_or_default();
            Echo::new(echoed(text)).unwrap_or_default()
        };
        let is_mass_cancel = request.msg_type() == msg_type::ORDER_MASS_CANCEL_REQUEST;
        let scope = request.get(tag::MASS_CANCEL_REQUEST_TYPE).filter(|_| is_mass_cancel);
        let quantity = decimal(request, tag::ORDER_QTY).ok().flatten();
        RequestIds {
            number: sequence_number(request, tag::MSG_SEQ_NUM).unwrap_or_default(),
            msg_type: Text::new(request.msg_type()).unwrap_or_default(),
            version: Version::of(request),
            client_order_id: echo(tag::CL_ORD_ID),
            original_id: echo(tag::ORIG_CL_ORD_ID),
            order_id: order_id(request),
            symbol: echo(tag::SYMBOL),
            code: scope.or(request.get(tag::SIDE)).and_then(<[u8]>::first).copied().unwrap_or(b'7'),
            quantity: quantity.and_then(|text| Quantity::parse(&text).ok()),
            customer_account: customer_account(request),
        }
    }

    pub(crate) fn msg_type(&self) -> &str {
        self.msg_type.as_str()
    }

    pub fn is_status(&self) -> bool {
        matches!(
            self.msg_type(),
            msg_type::ORDER_STATUS_REQUEST | msg_type::ORDER_MASS_STATUS_REQUEST
        )
    }

    pub fn is_cancel(&self) -> bool {
        self.msg_type() == msg_type::ORDER_CANCEL_REQUEST
    }

    pub fn is_mass_cancel(&self) -> bool {
        self.msg_type() == msg_type::ORDER_MASS_CANCEL_REQUEST
    }

    /// Checks that a cancel which names a customer's account does not reach the order of another customer.
    pub fn check_customer(&self, order: Option<&accounts::Order>) -> Result<(), Rejection> {
        let Some(own) = order.map(|order| order.details().customer_account) else { return Ok(()) };
        if own.is_empty() || self.customer_account.is_empty() || own == self.customer_account {
            return Ok(());
        }
        Err(Rejection::unsupported(format!("The order has another Account (1): {own}.")))
    }
}
