//! Records of standard FIX sessions. Their sequence numbers are counted from the log, so every node has the
//! same ones (docs/internals/fix-sessions.md).
//!
//! Every command that a FIX connection sends has the connection's id in [`Envelope::session`], and the last
//! MsgSeqNum that the connection has received in [`Envelope::request`].

use crate::envelope::Envelope;
use crate::ids::{AccountId, Stamp};
use crate::text::{Bytes, Text};
use crate::words::words;

/// The client's SenderCompID.
pub type CompId = Text<64>;

/// The longest body of a message that is not generated from an event.
pub const FIX_BODY_LENGTH_MAX: usize = 640;

/// The most FIX connections that are logged on at a time, on all gateways together.
pub const FIX_CONNECTIONS_MAX: usize = 10_000;

/// The values of [`Envelope::session`] that are ids of FIX connections. No other producer uses them.
pub const FIX_CONNECTION_IDS: core::ops::Range<u32> = 0x8000_0000..0xc000_0000;

/// Whether this value of [`Envelope::session`] is the id of a FIX connection.
#[inline(always)]
pub const fn is_fix_connection(session: u32) -> bool {
    session >= FIX_CONNECTION_IDS.start && session < FIX_CONNECTION_IDS.end
}

words! {
    pub enum FixSessionAction {
        /// The connection takes the session over. Later commands of an earlier connection are rejected.
        Logon = "logon",
        /// Like `Logon`, and both sequence numbers start again at 1.
        LogonWithReset = "logon-with-reset",
        /// The session sends the message in the body.
        Send = "send",
        /// The session reports the status of one order. The body has the request's fields.
        OrderStatus = "order-status",
        /// The session reports the status of all open orders. The body has the request's fields.
        MassStatus = "mass-status",
        /// The connection has ended.
        Disconnect = "disconnect",
    }
}

part! {
    pub struct FixSessionUpdate {
        pub account: AccountId,
        pub comp_id: CompId,
        pub action: FixSessionAction,
        /// The MsgSeqNum of the request whose result this message reports; 0 if there is none.
        pub responds_to: u32,
        /// The MsgType of the message that is sent.
        pub msg_type: Text<2>,
        /// Its fields without header and trailer, as `tag=value` with separators.
        pub body: Bytes<FIX_BODY_LENGTH_MAX>,
    }
}

record! { 0x0150, length 749,
    /// A change of a FIX session that no order event causes. The engine tracks only which connection owns the
    /// session.
    pub struct UpdateFixSession {
        pub envelope: Envelope,
        pub update: FixSessionUpdate,
    }
}

record! { 0x0151, length 757,
    /// A Logon that is rejected if its client has since sent another one. A node that hangs may read it very late.
    pub struct TimedFixLogon {
        pub plain: UpdateFixSession,
        /// The SendingTime of the connection's first Logon, by the client's clock.
        pub sent: Stamp,
    }
}

record! { 0x0270, length 719,
    pub struct FixSessionUpdated {
        pub update: FixSessionUpdate,
    }
}
