//! The envelope of a command: its sender and its deadline.

use crate::ids::Stamp;

part! {
    /// Where a command came from. A slot is one gateway thread's ring.
    #[derive(Default, Hash)]
    pub struct Origin {
        pub node: u8,
        pub slot: u8,
        /// Counts attachments to the slot; assigned by the engine at `GatewayJoined`.
        pub incarnation: u32,
        /// Counts the commands of one incarnation, from 1, without gaps.
        pub number: u64,
    }
}

part! {
    /// Metadata that every command carries and every response returns unchanged.
    pub struct Envelope {
        pub origin: Origin,
        /// With `request`, identifies the request at its producer. See [`crate::fix_session`] for FIX.
        pub session: u32,
        pub request: u32,
        /// A numbered command is rejected once log time is past this. Before rules version 4 that applies
        /// only to order commands.
        pub deadline: Stamp,
    }
}

impl Envelope {
    /// The envelope of an internal command: no origin and no deadline.
    pub const INTERNAL: Envelope = Envelope {
        origin: Origin { node: 0, slot: 0, incarnation: 0, number: 0 },
        session: 0,
        request: 0,
        deadline: Stamp::NEVER,
    };
}
