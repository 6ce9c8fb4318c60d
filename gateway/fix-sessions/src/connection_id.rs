//! The id of a connection.

use protocol::Origin;

/// Identifies a connection among those of all gateways.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ConnectionId {
    pub node: u8,
    pub slot: u8,
    pub incarnation: u32,
    /// The `session` of its commands' envelopes.
    pub number: u32,
}

impl ConnectionId {
    pub const fn new(origin: Origin, number: u32) -> ConnectionId {
        let Origin { node, slot, incarnation, .. } = origin;
        ConnectionId { node, slot, incarnation, number }
    }
}
