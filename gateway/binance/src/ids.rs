//! Ids of cancels that came without one.

use accounts::ids::id_from;
use protocol::Sequence;
use protocol::command::ClientOrderId;
use protocol::event::OrderClosed;

/// The id of a cancel: the one that was sent, else one made of the command's number, so that every
/// gateway says the same before and after a restart. All that one command canceled shares it.
pub(crate) fn cancel_id(closed: &OrderClosed, sequence: Sequence) -> ClientOrderId {
    match closed.cancel_client_order_id.is_empty() {
        false => closed.cancel_client_order_id,
        true => id_from(sequence.0 ^ CANCEL_MARK, sequence.0),
    }
}

/// Keeps ids of cancels apart from those of orders.
const CANCEL_MARK: u64 = 0x9e37_79b9_7f4a_7c15;
