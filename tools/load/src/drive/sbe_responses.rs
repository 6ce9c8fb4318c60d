//! The counting of responses and reports that come in SBE, and of the usual reports of FIX.

use sbe::{SPOT, Value};

use super::{InFlightOrder, Outcome, Receiver, Response};
use crate::fix_link::FixLink;
use crate::flow::{Flow, Kind};
use crate::sbe_messages::{FixReport, OrderState, SocketMessage, read_socket_message};

impl Receiver {
    /// Reads a message of the WebSocket API. `account` is set on the account's primary connection.
    pub(super) fn read_sbe_message(
        &mut self,
        bytes: &[u8],
        connection: usize,
        account: Option<usize>,
        flow: &mut Flow,
        received_ns: u64,
    ) {
        let (entry, status, order) = match read_socket_message(bytes) {
            Some(SocketMessage::Event { closed_order }) => {
                self.counts.report.user_events += 1;
                if let Some((account, order_id)) = account.zip(closed_order) {
                    flow.order_closed(account, order_id);
                }
                return;
            }
            Some(SocketMessage::Response { id, status, order }) => {
                (id.and_then(|id| self.entry(id)), status, order)
            }
            None => (None, 0, None),
        };
        let Some(entry) = entry else {
            let (code, text) = error_of(bytes);
            return self.counts.rejected(code, || text);
        };
        let outcome = if status == 200 {
            accepted(entry.kind, order, order.is_some_and(OrderState::is_open))
        } else {
            let (code, text) = error_of(bytes);
            Outcome::Rejected { code, text }
        };
        if self.recorder.is_some() {
            self.record_sbe(connection, entry, &outcome, bytes);
        }
        self.responses.push(Response { number: entry.number, received_ns, outcome });
    }

    fn record_sbe(
        &mut self,
        connection: usize,
        entry: InFlightOrder,
        outcome: &Outcome,
        bytes: &[u8],
    ) {
        if let Outcome::Rejected { code, .. } = outcome {
            return self.record(connection, entry, Err(*code));
        }
        let result = result_of(bytes);
        let name = if entry.kind == Kind::Cancel { "origClientOrderId" } else { "clientOrderId" };
        let words = [name, "status", "executedQty"]
            .map(|name| result[name].as_str().unwrap_or("-").as_bytes());
        self.record(connection, entry, Ok((result["orderId"].as_u64().unwrap_or(0), words)));
    }

    /// Counts an execution report if it is an ordinary one. Returns `false` if all its fields must be read.
    #[inline]
    pub(super) fn count_fix_report(
        &mut self,
        link: &mut FixLink,
        FixReport { number, order, client_order_id }: FixReport<'_>,
        account: Option<usize>,
        flow: &mut Flow,
        received_ns: u64,
    ) -> bool {
        let status = order.status as u8;
        let is_ordinary = status != b'8' && self.recorder.is_none();
        if !is_ordinary || !link.session.accept(number) {
            return false;
        }
        self.counts.report.user_events += 1;
        if let (Some(account), b'2' | b'C') = (account, status) {
            flow.order_closed(account, order.id);
        }
        let is_open = matches!(status, b'0' | b'1');
        let number = link.response_to_report(client_order_id, is_open);
        if let Some(entry) = number.and_then(|number| self.entry(number)) {
            let outcome = accepted(entry.kind, Some(order), is_open);
            self.responses.push(Response { number: entry.number, received_ns, outcome });
        }
        true
    }
}

fn accepted(kind: Kind, order: Option<OrderState>, is_open: bool) -> Outcome {
    match order {
        Some(order) if kind.rests() && is_open => Outcome::Open(order.id),
        _ => Outcome::Done(order.is_some_and(|order| order.has_executed)),
    }
}

/// Returns the result or the error of a response, or null if it cannot be decoded.
fn result_of(bytes: &[u8]) -> serde_json::Value {
    let response = SPOT.decode(bytes).ok();
    let result = response.as_ref().map(|response| response.get("result"));
    result.map(Value::to_json).unwrap_or_default()
}

/// Returns the code of an error, or 0, and the error as text.
fn error_of(bytes: &[u8]) -> (i64, String) {
    let error = result_of(bytes);
    (error["code"].as_i64().unwrap_or(0), sdk::shown(error.to_string().as_bytes()))
}
