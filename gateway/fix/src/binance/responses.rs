//! The responses to order entry messages, other than the reports of what their commands did.

use binance_spot::session_request::{CommandErrors, Responder};
use fix::time::Precision::Microseconds;
use fix::{Fields, Message, RejectReason, msg_type, tag};
use gateway_core::error::ApiError;
use gateway_core::state::{ExecutedCommand, Failure, OrderState};
use gateway_core::wire::outbox::PendingResponse;
use protocol::{AccountId, Event, Quantity, Stamp};
use sbe::tag_value::FrameReader;

use super::new_order::{REQUIRED, order_fields, tag_of_parameter};
use super::reject::Reject;
use super::requests::RequestKind;
use super::sender::Sender;

/// OrdRejReason, ListRejectReason and MassCancelRejectReason have only this value.
const OTHER: u8 = 99;

/// A request whose command is in flight.
pub(super) struct PendingRequest {
    kind: RequestKind,
    request: KeptRequest,
    account: AccountId,
    sender: Sender,
    response: PendingResponse,
}

/// A request, as far as a rejection may repeat it.
pub(super) enum KeptRequest {
    /// See [`repeated_fields`].
    Fields(Vec<u8>),
    /// A valid frame of FIX SBE. It is converted only if it is rejected.
    Frame(Vec<u8>),
}

impl KeptRequest {
    fn into_fields(self) -> Vec<u8> {
        match self {
            KeptRequest::Fields(fields) => fields,
            KeptRequest::Frame(frame) => {
                let mut reader = FrameReader::default();
                let read = reader.read(&frame);
                debug_assert!(read.is_ok(), "the frame was decoded before");
                repeated_fields(&reader.message())
            }
        }
    }
}

impl PendingRequest {
    pub(super) fn new(
        kind: RequestKind,
        request: KeptRequest,
        account: AccountId,
        sender: &Sender,
    ) -> PendingRequest {
        let response = PendingResponse::of(sender.outbox());
        PendingRequest { kind, request, account, sender: sender.clone(), response }
    }
}

/// Returns a request as tag-value text, for a response that repeats some of its fields.
pub(super) fn repeated_fields(message: &Message<'_>) -> Vec<u8> {
    let mut request = message.bytes().to_vec();
    // A request in SBE has only fields.
    if request.is_empty() {
        for field in &message.fields {
            Fields(&mut request).text(field.tag, field.value);
        }
    }
    request
}

/// Whether a request places its new order also after its cancel has failed. The rejection of that cancel must come
/// before the order's reports, so [`Sessions`](super::sessions::Sessions) sends it.
pub(super) fn allows_failure(request: &Message<'_>) -> bool {
    request.get(tag::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE_MODE) == Some(b"2")
}

impl Responder for PendingRequest {
    fn executed(self, executed: ExecutedCommand<'_>, errors: &CommandErrors, state: &OrderState) {
        if errors.first().is_some() || self.kind == RequestKind::MassCancel {
            let fields = self.request.into_fields();
            let request = &Message::parse(&fields);
            let response = Response { request, sender: &self.sender, now: executed.command.stamp };
            match &errors.whole {
                Some(error) => response.reject(self.kind, error),
                None if self.kind == RequestKind::MassCancel => {
                    let is_own = |order| {
                        state.accounts.order(order).is_some_and(|it| it.account == self.account)
                    };
                    let is_canceled =
                        |it: &&Event| matches!(it, Event::OrderClosed(it) if is_own(it.order));
                    response.mass_canceled(executed.events.iter().filter(is_canceled).count());
                }
                None => {
                    let is_sent = allows_failure(request)
                        && executed.events.iter().any(|it| CommandErrors::of_cancel(it).is_some());
                    errors
                        .cancel
                        .iter()
                        .filter(|_| !is_sent)
                        .for_each(|error| response.cancel_rejected(error));
                    errors.new_order.iter().for_each(|error| response.order_rejected(error));
                }
            }
        }
        // The command's reports are queued already. This has them written now, and ends the request's timing.
        self.response.respond_framed(executed.measured, |_| {});
    }

    fn failed(self, why: Failure) {
        let fields = self.request.into_fields();
        Reject::from(ApiError::from(why)).send(&self.sender, Some(&Message::parse(&fields)));
    }
}

/// Whether an error is reported by a Reject, and not by the message for a failed request. That is so if the request
/// is malformed or too old, and if its outcome is unknown.
pub(super) const fn needs_reject(error: &ApiError) -> bool {
    matches!(error.code, -1006 | -1007 | -1021 | -1145..=-1100)
}

/// Builds the responses to one request.
pub(super) struct Response<'a> {
    pub(super) request: &'a Message<'a>,
    pub(super) sender: &'a Sender,
    pub(super) now: Stamp,
}

impl Response<'_> {
    /// Reports that nothing of the request was done.
    pub(super) fn reject(&self, kind: RequestKind, error: &ApiError) {
        match kind {
            _ if needs_reject(error) => with_tag(error).send(self.sender, Some(self.request)),
            RequestKind::NewOrder => self.order_rejected(error),
            RequestKind::NewList => self.list_rejected(error),
            RequestKind::Cancel => self.cancel_rejected(error),
            RequestKind::CancelAndNew => {
                self.cancel_rejected(error);
                self.order_rejected(error);
            }
            RequestKind::MassCancel => self.mass_cancel_rejected(error),
            RequestKind::Amend => self.amend_rejected(error),
        }
    }

    fn order_rejected(&self, error: &ApiError) {
        self.sender.send_reject(msg_type::EXECUTION_REPORT, |fields| {
            self.repeat(fields, REQUIRED);
            self.repeat(fields, order_fields!());
            fields
                .time(tag::TRANSACT_TIME, self.now, Microseconds)
                .char(tag::EXEC_TYPE, b'8')
                .char(tag::ORD_STATUS, b'8')
                .decimal(tag::CUM_QTY, Quantity::ZERO)
                .decimal(tag::LEAVES_QTY, Quantity::ZERO)
                .decimal(tag::LAST_QTY, Quantity::ZERO)
                .number(tag::ORD_REJ_REASON, OTHER);
            write_error(fields, error);
        });
    }

    /// The dictionary has the error only in the entries of the orders.
    fn list_rejected(&self, error: &ApiError) {
        self.sender.send_reject(msg_type::LIST_STATUS, |fields| {
            self.repeat(fields, &[tag::SYMBOL, tag::CL_LIST_ID, tag::CONTINGENCY_TYPE]);
            fields
                .number(tag::LIST_STATUS_TYPE, 2)
                .number(tag::LIST_ORDER_STATUS, 7)
                .number(tag::LIST_REJECT_REASON, OTHER)
                .time(tag::TRANSACT_TIME, self.now, Microseconds)
                .number(tag::NO_ORDERS, self.request.all(tag::CL_ORD_ID).count());
            for id in self.request.all(tag::CL_ORD_ID) {
                self.repeat(fields.text(tag::CL_ORD_ID, id), &[tag::SYMBOL]);
                write_error(fields.number(tag::ORD_REJ_REASON, OTHER), error);
            }
        });
    }

    pub(super) fn cancel_rejected(&self, error: &ApiError) {
        const REPEATED: &[u32] = &[
            tag::ORIG_CL_ORD_ID,
            tag::ORDER_ID,
            tag::ORIG_CL_LIST_ID,
            tag::LIST_ID,
            tag::SYMBOL,
            tag::CANCEL_RESTRICTIONS,
        ];
        let id = self.request.get(tag::CANCEL_CL_ORD_ID).or(self.request.get(tag::CL_ORD_ID));
        self.sender.send_reject(msg_type::ORDER_CANCEL_REJECT, |fields| {
            self.repeat(fields.text(tag::CL_ORD_ID, id.unwrap_or_default()), REPEATED);
            write_error(fields.char(tag::CXL_REJ_RESPONSE_TO, b'1'), error);
        });
    }

    fn amend_rejected(&self, error: &ApiError) {
        self.sender.send_reject(msg_type::ORDER_AMEND_REJECT, |fields| {
            self.repeat(
                fields,
                &[tag::CL_ORD_ID, tag::ORIG_CL_ORD_ID, tag::ORDER_ID, tag::SYMBOL, tag::ORDER_QTY],
            );
            write_error(fields, error);
        });
    }

    fn mass_canceled(&self, orders: usize) {
        self.sender.send(msg_type::ORDER_MASS_CANCEL_REPORT, |fields| {
            self.repeat(fields, &[tag::SYMBOL, tag::CL_ORD_ID, tag::MASS_CANCEL_REQUEST_TYPE]);
            fields.char(tag::MASS_CANCEL_RESPONSE, b'1').number(tag::TOTAL_AFFECTED_ORDERS, orders);
        });
    }

    fn mass_cancel_rejected(&self, error: &ApiError) {
        self.sender.send_reject(msg_type::ORDER_MASS_CANCEL_REPORT, |fields| {
            self.repeat(fields, &[tag::SYMBOL, tag::CL_ORD_ID, tag::MASS_CANCEL_REQUEST_TYPE]);
            fields
                .char(tag::MASS_CANCEL_RESPONSE, b'0')
                .number(tag::MASS_CANCEL_REJECT_REASON, OTHER);
            write_error(fields, error);
        });
    }

    /// Writes those of these fields that the request has.
    fn repeat(&self, fields: &mut Fields<'_>, tags: &[u32]) {
        for &tag in tags {
            fields.text(tag, self.request.get(tag).unwrap_or_default());
        }
    }
}

fn write_error(fields: &mut Fields<'_>, error: &ApiError) {
    fields.number(tag::ERROR_CODE, error.code).text(tag::TEXT, &*error.message);
}

/// Makes a Reject of an error of REST. If it is about a parameter, the Reject names that field.
fn with_tag(error: &ApiError) -> Reject {
    let reject = Reject::from(error.clone());
    let reason = match error.code {
        -1102 => RejectReason::RequiredTagMissing,
        _ => RejectReason::ValueIsIncorrect,
    };
    match error.parameter.as_deref().and_then(tag_of_parameter) {
        Some(tag) => reject.at(tag, reason),
        None => reject,
    }
}
