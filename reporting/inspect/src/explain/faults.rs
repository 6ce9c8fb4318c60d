//! Injected faults in an audit trail: what the order's owner was told in place of the truth.

use protocol::text::write_escaped;
use protocol::{MILLISECOND_NS, OrderId, Stamp};
use serde_json::Value;

use super::trail::AuditTrail;
use crate::point_in_time::utc;

/// Whether the hit concerns this order. One that names no order id is matched by the client order id.
pub(super) fn concerns(hit: &Value, trail: &AuditTrail) -> bool {
    let more = hit["orderIds"].as_array().into_iter().flatten();
    let mut ids = more.chain([&hit["orderId"]]).filter_map(Value::as_u64).peekable();
    hit["account"] == trail.account
        && match ids.peek() {
            Some(_) => ids.any(|id| OrderId(id) == trail.order),
            None => hit["clientOrderId"] == trail.request.client_order_id.as_str(),
        }
}

/// Returns the newest command at the time of the hit.
pub(super) fn sequence(hit: &Value) -> u64 {
    hit["sequence"].as_u64().unwrap_or_default()
}

/// Returns the hit as a line among the steps of an order.
pub(super) fn line(hit: &Value) -> String {
    let time =
        Stamp(hit["exchangeTime"].as_u64().unwrap_or_default().saturating_mul(MILLISECOND_NS));
    let text = |name: &str| hit[name].as_str().unwrap_or_default();
    let mut line = format!("{:>10}  {}  ", sequence(hit), utc(time));
    // Writing to a string cannot fail.
    let _ = write_escaped(
        &format!("! fault rule {}: {}", text("rule"), text("summary")),
        &[],
        &mut line,
    );
    line
}
