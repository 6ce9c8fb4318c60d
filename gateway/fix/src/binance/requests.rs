//! The translation of order entry messages to the endpoints and parameters of REST.

use binance_api::params::Params;
use fix::{Field, Message, msg_type, tag};
use methods::Method;

use super::layout::{self, Layout};
use super::new_order::{NewOrder, REQUIRED, order_fields, value};
use super::reject::Reject;
use super::{field_values, order_list};

const NEW_ORDER: Layout = Layout { required: REQUIRED, optional: order_fields!(tag::SOR) };
const CANCEL: Layout = Layout {
    required: &[tag::CL_ORD_ID, tag::SYMBOL],
    optional: &[
        tag::ORIG_CL_ORD_ID,
        tag::ORDER_ID,
        tag::ORIG_CL_LIST_ID,
        tag::LIST_ID,
        tag::CANCEL_RESTRICTIONS,
    ],
};
const CANCEL_AND_NEW: Layout = Layout {
    required: &[
        tag::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE_MODE,
        tag::CL_ORD_ID,
        tag::ORD_TYPE,
        tag::SIDE,
        tag::SYMBOL,
    ],
    optional: order_fields!(
        tag::ORDER_RATE_LIMIT_EXCEEDED_MODE,
        tag::ORDER_ID,
        tag::CANCEL_CL_ORD_ID,
        tag::ORIG_CL_ORD_ID,
        tag::CANCEL_RESTRICTIONS,
    ),
};
const MASS_CANCEL: Layout = Layout {
    required: &[tag::CL_ORD_ID, tag::SYMBOL, tag::MASS_CANCEL_REQUEST_TYPE],
    optional: &[],
};
const AMEND: Layout = Layout {
    required: &[tag::CL_ORD_ID, tag::SYMBOL, tag::ORDER_QTY],
    optional: &[tag::ORIG_CL_ORD_ID, tag::ORDER_ID],
};

/// The messages that send a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestKind {
    NewOrder,
    NewList,
    Cancel,
    CancelAndNew,
    MassCancel,
    Amend,
}

impl RequestKind {
    pub(super) fn of(msg_type: &str) -> Option<RequestKind> {
        Some(match msg_type {
            msg_type::NEW_ORDER_SINGLE => RequestKind::NewOrder,
            msg_type::NEW_ORDER_LIST => RequestKind::NewList,
            msg_type::ORDER_CANCEL_REQUEST => RequestKind::Cancel,
            msg_type::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE => RequestKind::CancelAndNew,
            msg_type::ORDER_MASS_CANCEL_REQUEST => RequestKind::MassCancel,
            msg_type::ORDER_AMEND_KEEP_PRIORITY_REQUEST => RequestKind::Amend,
            _ => return None,
        })
    }

    /// Checks a message's body. Returns the method of its endpoint, and the parameters.
    pub(super) fn translate<'a>(self, body: &[Field<'a>]) -> Result<(Method, Params<'a>), Reject> {
        let check = |layout: Layout| layout.check(body).and_then(|()| field_values::check(body));
        let mut params = Params::with_capacity(body.len() + 1);
        let method = match self {
            RequestKind::NewOrder => {
                check(NEW_ORDER)?;
                NewOrder::read(body)?.add_to(&mut params);
                Method::PlaceOrder
            }
            RequestKind::NewList => order_list::translate(body, &mut params)?,
            RequestKind::Cancel => {
                check(CANCEL)?;
                cancel(body, &mut params)?
            }
            RequestKind::CancelAndNew => {
                check(CANCEL_AND_NEW)?;
                NewOrder::read(body)?.add_to(&mut params);
                cancel_before_new(body, &mut params);
                Method::CancelReplace
            }
            RequestKind::MassCancel => {
                check(MASS_CANCEL)?;
                copy(body, tag::SYMBOL, "symbol", &mut params);
                Method::CancelAllOrders
            }
            RequestKind::Amend => {
                check(AMEND)?;
                identifiers(body, &mut params);
                copy(body, tag::ORDER_QTY, "newQty", &mut params);
                Method::AmendOrder
            }
        };
        Ok((method, params))
    }
}

/// Returns the parameters of an order message, or `None` if it is another message or its body is not valid.
pub(crate) fn order_params<'a>(message: &Message<'a>) -> Option<Params<'a>> {
    let kind = RequestKind::of(message.msg_type())?;
    // The header of a message that came in SBE has no CompIDs.
    let (_, params) = kind.translate(layout::unchecked_body(message)).ok()?;
    Some(params)
}

fn cancel<'a>(body: &[Field<'a>], params: &mut Params<'a>) -> Result<Method, Reject> {
    identifiers(body, params);
    restrictions(body, params);
    let first_of = |tags: &[u32]| body.iter().map(|it| it.tag).find(|it| tags.contains(it));
    let Some(of_list) = first_of(&[tag::LIST_ID, tag::ORIG_CL_LIST_ID]) else {
        return Ok(Method::CancelOrder);
    };
    if let Some(of_order) =
        first_of(&[tag::ORDER_ID, tag::ORIG_CL_ORD_ID, tag::CANCEL_RESTRICTIONS])
    {
        return Err(Reject::new(-1182, format!("Conflicting fields: [{of_order}, {of_list}]"))
            .at_value(of_list));
    }
    copy(body, tag::LIST_ID, "orderListId", params);
    copy(body, tag::ORIG_CL_LIST_ID, "listClientOrderId", params);
    Ok(Method::CancelOrderList)
}

fn cancel_before_new<'a>(body: &[Field<'a>], params: &mut Params<'a>) {
    let stops = value(body, tag::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE_MODE) == Some("1");
    params.add("cancelReplaceMode", if stops { "STOP_ON_FAILURE" } else { "ALLOW_FAILURE" });
    if value(body, tag::ORDER_RATE_LIMIT_EXCEEDED_MODE) == Some("2") {
        params.add("orderRateLimitExceededMode", "CANCEL_ONLY");
    }
    copy(body, tag::ORDER_ID, "cancelOrderId", params);
    copy(body, tag::ORIG_CL_ORD_ID, "cancelOrigClientOrderId", params);
    copy(body, tag::CANCEL_CL_ORD_ID, "cancelNewClientOrderId", params);
    restrictions(body, params);
}

/// Adds the symbol, the ids of an existing order, and the id of the request.
fn identifiers<'a>(body: &[Field<'a>], params: &mut Params<'a>) {
    copy(body, tag::SYMBOL, "symbol", params);
    copy(body, tag::ORDER_ID, "orderId", params);
    copy(body, tag::ORIG_CL_ORD_ID, "origClientOrderId", params);
    copy(body, tag::CL_ORD_ID, "newClientOrderId", params);
}

fn restrictions<'a>(body: &[Field<'a>], params: &mut Params<'a>) {
    if let Some(code) = value(body, tag::CANCEL_RESTRICTIONS) {
        params.add(
            "cancelRestrictions",
            if code == "1" { "ONLY_NEW" } else { "ONLY_PARTIALLY_FILLED" },
        );
    }
}

fn copy<'a>(body: &[Field<'a>], tag: u32, name: &'static str, params: &mut Params<'a>) {
    value(body, tag).into_iter().for_each(|value| params.add(name, value));
}
