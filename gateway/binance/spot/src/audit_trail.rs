//! `order.life`: everything that happened to an order, for its owner. *Ours*. The log is read on a thread
//! that may wait, for one query at a time.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::state::{ExplainError, Views};
use serde_json::Value;

use binance_api::console::name_of;
use binance_api::endpoint::{Blocking, Call};

/// Its request weight. It reads more than any other request.
pub(crate) const AUDIT_TRAIL_WEIGHT: u32 = 20;

/// Returns a job that reads the order's audit trail from the log.
///
/// Errors: no order is named, or the log is being read for another request.
pub(crate) fn read(views: &Views, call: &Call<'_>) -> Result<Blocking, ApiError> {
    let id = call.params.integer("orderId")?.map(|id| id.to_string());
    let name = crate::trading::identifiers::client_order_id(call.params, "origClientOrderId")?;
    let order = id.or(name.map(|name| format!("id:{name}")));
    let order = order.ok_or_else(|| ApiError::either("orderId", "origClientOrderId"))?;
    let owner = name_of(&views.accounts, call.account()?).to_owned();
    let permit = Arc::clone(&call.shared.audit_trail_permit).try_acquire_owned().map_err(|_| {
        let text = "The log is being read for another order.life: try again.";
        ApiError::new(-1008, text)
    })?;
    let host = Arc::clone(&views.host);
    let until = views.sequence;
    Ok(Box::new(move || {
        let trail = host.store.explain(&order, Some(until));
        drop(permit);
        trail.map_err(rejection).and_then(|it| only_own_orders(&it, &owner))
    }))
}

fn rejection(why: ExplainError) -> ApiError {
    match why {
        ExplainError::NoSuchOrder(_) => ApiError::no_such_order(),
        ExplainError::Unreadable(what) => ApiError::new(-1000, what).with_status(500),
    }
}

/// Keeps only this account's orders, because other accounts may have used the same client order id.
fn only_own_orders(trail: &str, owner: &str) -> Result<String, ApiError> {
    let unreadable = |_| ApiError::new(-1000, "the audit trail cannot be read").with_status(500);
    let mut trail: Value = serde_json::from_str(trail).map_err(unreadable)?;
    // Requests that became no order may be those of other accounts, too.
    trail.as_object_mut().map(|it| it.remove("faults"));
    let orders = trail.get_mut("orders").and_then(Value::as_array_mut);
    let orders = orders.ok_or_else(ApiError::no_such_order)?;
    orders.retain(|order| order["account"] == owner);
    match orders.is_empty() {
        true => Err(ApiError::no_such_order()),
        false => Ok(trail.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_sees_the_orders_of_others() {
        let trail =
            r#"{"wanted":"x","orders":[{"account":"alice","orderId":1},{"account":"bob"}]}"#;
        let of_alice: Value =
            serde_json::from_str(&only_own_orders(trail, "alice").unwrap()).unwrap();
        assert_eq!(of_alice["orders"], serde_json::json!([{ "account": "alice", "orderId": 1 }]));
        assert_eq!(only_own_orders(trail, "carol"), Err(ApiError::no_such_order()));
        assert!(only_own_orders("[]", "alice").is_err() && only_own_orders("{", "alice").is_err());
    }
}
