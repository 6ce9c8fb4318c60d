//! Responses that the events alone cannot give, because they repeat fields of the request: rejections, and the report
//! of a mass cancel.

use accounts::Order;
use fix::time::Precision;
use fix::{Fields, Version, msg_type, tag};
use protocol::command::MassCancel;
use protocol::event::CommandBegan;
use protocol::{OrderStatus, Record, RejectReason, Stamp};

use crate::connection_id::ConnectionId;
use crate::fix_4_2;
use crate::message::{Outgoing, write_text};
use crate::rejection::{Rejection, UNKNOWN_SYMBOL, UNSUPPORTED};
use crate::reports::{NO_ORDER_ID, exec_type, ord_status, side, write_state};
use crate::request::{FOR_ALL, FOR_SYMBOL};
use crate::request_ids::RequestIds;

impl RequestIds {
    /// Returns the message that rejects this request. `order` is the order that it names.
    pub(crate) fn rejected(
        &self,
        rejection: &Rejection,
        order: Option<&Order>,
        connection: ConnectionId,
        now: Stamp,
    ) -> Outgoing {
        let translated = order.filter(|_| self.version == Version::Fix42).map(fix_4_2::order);
        let order = translated.as_ref().or(order);
        let mut text = format!("{} {}", rejection.code, rejection.text);
        // Binance's text is the same as for a lack of funds.
        if rejection.reason == Some(RejectReason::InitialMargin) {
            text += " The equity would not cover the initial margin.";
        }
        let mut response = match self.msg_type() {
            msg_type::NEW_ORDER_SINGLE => self.rejected_order(rejection, order, connection),
            msg_type::ORDER_CANCEL_REQUEST | msg_type::ORDER_CANCEL_REPLACE_REQUEST => {
                self.cancel_reject(rejection, order)
            }
            msg_type::ORDER_MASS_CANCEL_REQUEST => self.mass_cancel_report(connection, |fields| {
                let reason = match rejection.code {
                    UNSUPPORTED => 0,
                    UNKNOWN_SYMBOL => 1,
                    _ => 99,
                };
                fields.char(tag::MASS_CANCEL_RESPONSE, b'0');
                // The dictionary gives the field one character, which 99 does not fit.
                if reason < 10 {
                    fields.number(tag::MASS_CANCEL_REJECT_REASON, reason);
                }
            }),
            _ => return Outgoing::failed(self.number, self.msg_type(), &text),
        };
        let mut fields = Fields(&mut response.body);
        write_text(fields.time(tag::TRANSACT_TIME, now, Precision::Milliseconds), &text);
        Outgoing { responds_to: self.number, ..response }
    }

    /// A client applies the report to the order that has its ClOrdID, so it has the state of that order, if any.
    fn rejected_order(
        &self,
        rejection: &Rejection,
        order: Option<&Order>,
        connection: ConnectionId,
    ) -> Outgoing {
        let is_duplicate = rejection.reason == Some(RejectReason::DuplicateClientOrderId);
        let order = order.filter(|it| it.is_open() || is_duplicate);
        Outgoing::new(msg_type::EXECUTION_REPORT, |fields| {
            write_order_id(order, fields)
                .text(tag::CL_ORD_ID, self.client_order_id.as_bytes())
                .text(tag::ACCOUNT, self.customer_account.as_bytes())
                .text(tag::EXEC_ID, unique_id(connection, self.number))
                .char(tag::EXEC_TYPE, exec_type::REJECTED)
                .number(tag::ORD_REJ_REASON, rejection.order_reason())
                .text(tag::SYMBOL, self.symbol.as_bytes())
                .char(tag::SIDE, order.map_or(self.code, side));
            if let Some(quantity) = order.map(|it| it.quantity).or(self.quantity) {
                fields.decimal(tag::ORDER_QTY, quantity);
            }
            write_state(order, fields);
        })
    }

    fn cancel_reject(&self, rejection: &Rejection, order: Option<&Order>) -> Outgoing {
        let original_id = match (self.original_id.as_str(), order) {
            ("", Some(order)) => order.client_order_id.as_str(),
            ("", None) => NO_ORDER_ID,
            (sent, _) => sent,
        };
        Outgoing::new(msg_type::ORDER_CANCEL_REJECT, |fields| {
            write_order_id(order, fields)
                .text(tag::CL_ORD_ID, self.client_order_id.as_bytes())
                .text(tag::ORIG_CL_ORD_ID, original_id)
                .text(tag::ACCOUNT, self.customer_account.as_bytes())
                .char(
                    tag::ORD_STATUS,
                    ord_status(order.map_or(OrderStatus::Rejected, |it| it.status)),
                )
                .char(tag::CXL_REJ_RESPONSE_TO, if self.is_cancel() { b'1' } else { b'2' })
                .number(tag::CXL_REJ_REASON, rejection.cancel_reason(order));
        })
    }

    /// Returns the response to a request that was executed, if it needs one beyond its execution reports.
    pub(crate) fn executed(
        &self,
        closed_orders: usize,
        connection: ConnectionId,
    ) -> Option<Outgoing> {
        self.is_mass_cancel().then(|| {
            self.mass_cancel_report(connection, |fields| {
                fields.char(tag::MASS_CANCEL_RESPONSE, self.code);
                fields.number(tag::TOTAL_AFFECTED_ORDERS, closed_orders);
            })
        })
    }

    fn mass_cancel_report(
        &self,
        connection: ConnectionId,
        result: impl FnOnce(&mut Fields<'_>),
    ) -> Outgoing {
        let report = Outgoing::new(msg_type::ORDER_MASS_CANCEL_REPORT, |fields| {
            fields
                .text(tag::CL_ORD_ID, self.client_order_id.as_bytes())
                .text(tag::ORDER_ID, unique_id(connection, self.number))
                .char(tag::MASS_CANCEL_REQUEST_TYPE, self.code);
            result(fields);
            fields.text(tag::SYMBOL, self.symbol.as_bytes());
        });
        Outgoing { responds_to: self.number, ..report }
    }
}

/// The report of a mass cancel whose gateway did not send one. The log does not have the request's ClOrdID.
pub(crate) fn lost_mass_cancel_report(command: &CommandBegan, closed_orders: u32) -> Outgoing {
    let scope = if command.kind == MassCancel::KIND { FOR_ALL } else { FOR_SYMBOL };
    let connection = ConnectionId::new(command.origin, command.session);
    Outgoing::new(msg_type::ORDER_MASS_CANCEL_REPORT, |fields| {
        fields
            .text(tag::ORDER_ID, unique_id(connection, command.request))
            .char(tag::MASS_CANCEL_REQUEST_TYPE, scope)
            .char(tag::MASS_CANCEL_RESPONSE, scope)
            .number(tag::TOTAL_AFFECTED_ORDERS, closed_orders);
        write_text(fields, &format!("The response to message {}.", command.request));
    })
}

/// Returns an id that no other request has, on any node.
fn unique_id(connection: ConnectionId, request: u32) -> String {
    let ConnectionId { node, slot, incarnation, number } = connection;
    format!("R{node}.{slot}.{incarnation}.{number:x}-{request}")
}

fn write_order_id<'f, 'b>(order: Option<&Order>, fields: &'f mut Fields<'b>) -> &'f mut Fields<'b> {
    match order {
        Some(order) => fields.number(tag::ORDER_ID, order.id.0),
        None => fields.text(tag::ORDER_ID, NO_ORDER_ID),
    }
}
