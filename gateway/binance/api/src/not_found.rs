//! The response to a query for an order that the views do not have. A client that gets -2013 sends its order
//! again, so that code must be true and final.

use gateway_core::error::ApiError;
use gateway_core::state::Views;
use protocol::SECOND_NS;

use crate::endpoint::Call;

/// For this long, a cluster node that lacks part of the history refers clients to the other nodes.
const HISTORY_GAP_NS: u64 = 24 * 3_600 * SECOND_NS;

/// -2013, or -1008 if this node cannot know.
pub fn not_found(views: &Views, call: &Call<'_>) -> ApiError {
    if call.shared.check_is_primary().is_err() {
        let text = "This standby may lack the newest orders, so it cannot know whether this one exists: query the primary.";
        return ApiError::new(-1008, text);
    }
    let known_from = call.account().map(|account| views.accounts.known_from(account));
    let has_gap = known_from
        .is_ok_and(|from| from.0 > 0 && call.now.0 < from.0.saturating_add(HISTORY_GAP_NS));
    if has_gap && views.host.cluster.is_some() {
        let text = "This node lacks older orders, so it cannot know whether this one exists: query another node.";
        return ApiError::new(-1008, text);
    }
    match views.is_absence_final(call.now) {
        true => ApiError::no_such_order(),
        false => ApiError::new(-1008, "The order may still be in flight: query again."),
    }
}
