//! The FIX connections that are logged on (docs/internals/rules-venue.md §19).
//!
//! The engine knows only which connection owns each session. Sequence numbers are counted from its events.

use crate::engine::{CheckResult, Engine, require};
use crate::sink::EventSink;
use crate::venue::registry::Registry;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use protocol::fix_session::*;
use protocol::rules::RULES_FIX;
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

/// Node, slot and connection id.
type ConnectionKey = (u8, u8, u32);

fn key_of(envelope: &Envelope) -> ConnectionKey {
    (envelope.origin.node, envelope.origin.slot, envelope.session)
}

/// Whether the command takes a session over, and so needs no earlier logon.
pub(crate) fn is_logon(command: &Command) -> bool {
    let Command::UpdateFixSession(it) = command else { return false };
    matches!(it.update.action, FixSessionAction::Logon | FixSessionAction::LogonWithReset)
}

/// **Invariants:** `by_session` has exactly one entry for each connection.
#[derive(Debug, Default)]
pub(crate) struct FixConnections {
    pub(crate) all: Registry<ConnectionKey, FixConnectionState>,
    by_session: BTreeMap<(AccountId, CompId), ConnectionKey>,
}

impl FixConnections {
    #[inline(never)]
    pub(crate) fn is_logged_on(&self, envelope: &Envelope) -> bool {
        self.all.get(&key_of(envelope)).is_some()
    }

    /// Adds a connection. It replaces the earlier owner of its session, and its own earlier logon.
    fn log_on(&mut self, state: FixConnectionState) -> CheckResult {
        let (key, session) =
            ((state.node, state.slot, state.connection), (state.account, state.comp_id));
        let earlier = self.by_session.get(&session).copied();
        let replaces = earlier.is_some() || self.all.get(&key).is_some();
        require(
            replaces || self.all.len() < FIX_CONNECTIONS_MAX,
            RejectReason::TooManyDefinitions,
        )?;
        earlier.into_iter().chain([key]).for_each(|key| self.remove(key));
        self.all.insert(key, state);
        self.by_session.insert(session, key);
        Ok(())
    }

    fn remove(&mut self, key: ConnectionKey) {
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

impl Engine {
    pub(crate) fn update_fix_session(
        &mut self,
        command: &UpdateFixSession,
        out: &mut impl EventSink,
    ) -> CheckResult {
        self.change_fix_connection(command)?;
        out.emit(FixSessionUpdated { update: command.update });
        Ok(())
    }

    fn change_fix_connection(&mut self, command: &UpdateFixSession) -> CheckResult {
        require(self.rules >= RULES_FIX, RejectReason::UnknownRules)?;
        let FixSessionUpdate { account, comp_id, action, .. } = command.update;
        let key @ (node, slot, connection) = key_of(&command.envelope);
        if matches!(action, FixSessionAction::Logon | FixSessionAction::LogonWithReset) {
            let state = FixConnectionState { node, slot, connection, account, comp_id };
            self.check_fix_logon(&state)?;
            return self.fix_connections.log_on(state);
        }
        let owned = self.fix_connections.all.get(&key).map(|it| (it.account, it.comp_id));
        require(owned == Some((account, comp_id)), RejectReason::NotLoggedOn)?;
        if action == FixSessionAction::Disconnect {
            self.fix_connections.remove(key);
        }
        Ok(())
    }

    fn check_fix_logon(&self, state: &FixConnectionState) -> CheckResult {
        require(self.venue.account(state.account).is_some(), RejectReason::UnknownAccount)?;
        let is_valid = !state.comp_id.is_empty() && is_fix_connection(state.connection);
        require(is_valid, RejectReason::InvalidDefinition)
    }

    /// Returns a connection that no command could have logged on, or that the index by session lacks.
    pub(crate) fn invalid_fix_connection(&self) -> Option<&FixConnectionState> {
        let FixConnections { all, by_session } = &self.fix_connections;
        all.values().find(|it| {
            let slots = self.gateways.all();
            let is_valid = self.rules >= RULES_FIX
                && self.check_fix_logon(it).is_ok()
                && slots.iter().any(|held| (held.node, held.slot) == (it.node, it.slot))
                && by_session.len() == all.len()
                && by_session.get(&(it.account, it.comp_id))
                    == Some(&(it.node, it.slot, it.connection));
            !is_valid
        })
    }
}
