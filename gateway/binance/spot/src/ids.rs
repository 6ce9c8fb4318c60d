//! Client order ids for cancels that were sent without one.

use accounts::ids::id_from;
use protocol::Sequence;
use protocol::command::ClientOrderId;
use protocol::event::OrderClosed;

/// Returns the client order id of a cancel. If none was sent, it is derived from the command's sequence
/// number, so it is the same on every gateway and after a restart. All orders that one command canceled share
/// it.
pub(crate) fn cancel_id(closed: &OrderClosed, sequence: Sequence) -> ClientOrderId {
    match closed.cancel_client_order_id.is_empty() {
        false => closed.cancel_client_order_id,
        true => id_from(sequence.0 ^ CANCEL_MARK, sequence.0),
    }
}

/// Keeps the ids of cancels distinct from those of orders.
const CANCEL_MARK: u64 = 0x9e37_79b9_7f4a_7c15;
