//! The response to a query for an order that the views do not have. A client that gets -2013 sends its order
//! again, so that code must be true and final.

use accounts::Absence;
use gateway_core::error::ApiError;
use gateway_core::state::Views;
use protocol::SECOND_NS;

use crate::endpoint::Call;
use crate::history_query::CODE_TOO_OLD;

/// For this long, a cluster node that lacks part of the history refers clients to the other nodes.
const HISTORY_GAP_NS: u64 = 24 * 3_600 * SECOND_NS;

/// Like [`not_found`], for an order id. Binance has a code for an evicted order without fills only on spot.
pub fn id_not_found(views: &Views, call: &Call<'_>, absence: Absence, is_spot: bool) -> ApiError {
    match absence {
        Absence::WithoutFills if is_spot => {
            let text = "Order was canceled or expired with no executed qty over 90 days ago and has been archived.";
            ApiError::new(-2026, text)
        }
        Absence::MayHaveFills => refer_to_other_node(views, call).unwrap_or_else(|| {
            let text = "Orders of this age are no longer kept. This one may have had fills.";
            ApiError::new(CODE_TOO_OLD, text)
        }),
        Absence::WithoutFills | Absence::NeverPlaced => not_found(views, call),
    }
}

/// -2013, or -1008 if this node cannot know.
pub fn not_found(views: &Views, call: &Call<'_>) -> ApiError {
    if call.shared.check_is_primary().is_err() {
        let text = "This standby may lack the newest orders, so it cannot know whether this one exists: query the primary.";
        return ApiError::new(-1008, text);
    }
    if let Some(error) = refer_to_other_node(views, call) {
        return error;
    }
    if views.is_absence_final(call.now) {
        ApiError::no_such_order()
    } else {
        ApiError::new(-1008, "The order may still be in flight: query again.")
    }
}

fn refer_to_other_node(views: &Views, call: &Call<'_>) -> Option<ApiError> {
    let known_from = call.account().map(|account| views.accounts.known_from(account));
    let has_gap = known_from
        .is_ok_and(|from| from.0 > 0 && call.now.0 < from.0.saturating_add(HISTORY_GAP_NS));
    let text = "This node lacks older orders, so it cannot know whether this one exists: query another node.";
    (has_gap && views.host.cluster.is_some()).then(|| ApiError::new(-1008, text))
}
