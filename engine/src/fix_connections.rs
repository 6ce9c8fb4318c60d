//! The FIX connections that are logged on (docs/internals/rules-venue.md §19).
//!
//! The engine knows only which connection owns each session. Sequence numbers are counted from its events.

use crate::venue::registry::Registry;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use protocol::fix_session::*;
use protocol::*;

record! { 0x0316, length 75,
    /// A connection that owns a FIX session.
    pub struct FixConnectionState {
        pub node: u8,
        pub slot: u8,
        pub connection: u32,
        pub account: AccountId,
        pub comp_id: CompId,
    }
}

record! { 0x0318, length 77,
    /// When the client of a session has sent its newest Logon.
    pub struct FixLogonState {
        pub account: AccountId,
        pub comp_id: CompId,
        pub sent: Stamp,
    }
}

/// Node, slot and connection id.
type ConnectionKey = (u8, u8, u32);

pub(crate) fn key_of(envelope: &Envelope) -> ConnectionKey {
    (envelope.origin.node, envelope.origin.slot, envelope.session)
}

/// Whether the command takes a session over, and so needs no earlier logon.
pub(crate) fn is_logon(command: &Command) -> bool {
    let action = match command {
        Command::UpdateFixSession(command) => command.update.action,
        Command::TimedFixLogon(logon) => logon.plain.update.action,
        _ => return false,
    };
    matches!(action, FixSessionAction::Logon | FixSessionAction::LogonWithReset)
}

/// **Invariants:** `by_session` has exactly one entry for each connection.
#[derive(Debug, Default)]
pub(crate) struct FixConnections {
    pub(crate) all: Registry<ConnectionKey, FixConnectionState>,
    pub(crate) by_session: BTreeMap<(AccountId, CompId), ConnectionKey>,
    /// They outlast their connections, because an old Logon could also reset a session that has logged out.
    pub(crate) logons: Registry<(AccountId, CompId), FixLogonState>,
}

impl FixConnections {
    #[inline(never)]
    pub(crate) fn is_logged_on(&self, envelope: &Envelope) -> bool {
        self.all.get(&key_of(envelope)).is_some()
    }

    /// Adds a connection. It replaces the earlier owner of its session, and its own earlier logon.
    pub(crate) fn log_on(&mut self, state: FixConnectionState) -> Result<(), RejectReason> {
        let (key, session) =
            ((state.node, state.slot, state.connection), (state.account, state.comp_id));
        let earlier = self.by_session.get(&session).copied();
        let replaces = earlier.is_some() || self.all.get(&key).is_some();
        if !replaces && self.all.len() >= FIX_CONNECTIONS_MAX {
            return Err(RejectReason::TooManyDefinitions);
        }
        earlier.into_iter().chain([key]).for_each(|key| self.remove(key));
        self.all.insert(key, state);
        self.by_session.insert(session, key);
        Ok(())
    }

    /// Above the limit, it forgets the oldest Logon.
    pub(crate) fn record_logon(&mut self, logon: FixLogonState) {
        self.logons.insert((logon.account, logon.comp_id), logon);
        if self.logons.len() > FIX_CONNECTIONS_MAX
            && let Some(&oldest) = self.logons.values().min_by_key(|logon| logon.sent)
        {
            self.logons.remove(&(oldest.account, oldest.comp_id));
        }
    }

    pub(crate) fn remove(&mut self, key: ConnectionKey) {
        if let Some(removed) = self.all.remove(&key) {
            self.by_session.remove(&(removed.account, removed.comp_id));
        }
    }

    /// Removes the connections of a gateway slot.
    pub(crate) fn remove_slot(&mut self, node: u8, slot: u8) {
        let keys = self.by_session.values().filter(|key| (key.0, key.1) == (node, slot));
        for key in keys.copied().collect::<Vec<_>>() {
            self.remove(key);
        }
    }

    /// Adds a connection of a snapshot. Returns `None` if it conflicts with an earlier one.
    pub(crate) fn restore(&mut self, state: FixConnectionState) -> Option<()> {
        let before = self.all.len();
        self.log_on(state).ok()?;
        (self.all.len() > before).then_some(())
    }
}
