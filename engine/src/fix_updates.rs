//! The command that logs a FIX connection on, or updates its session (docs/internals/rules-venue.md §19).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::fix_connections::{FixConnectionState, FixConnections, FixLogonState, key_of};
use protocol::fix_session::*;
use protocol::rules::RULES_FIX;
use protocol::*;

impl Engine {
    pub(crate) fn update_fix_session(
        &mut self,
        command: &UpdateFixSession,
        out: &mut EventBuffer,
    ) -> CheckResult {
        self.change_fix_connection(command)?;
        out.emit(FixSessionUpdated { update: command.update });
        Ok(())
    }

    pub(crate) fn timed_fix_logon(
        &mut self,
        logon: &TimedFixLogon,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let FixSessionUpdate { account, comp_id, .. } = logon.plain.update;
        let newest = self.fix_connections.logons.get(&(account, comp_id));
        require(newest.is_none_or(|newest| newest.sent <= logon.sent), RejectReason::NotLoggedOn)?;
        self.update_fix_session(&logon.plain, out)?;
        self.fix_connections.record_logon(FixLogonState { account, comp_id, sent: logon.sent });
        Ok(())
    }

    fn change_fix_connection(&mut self, command: &UpdateFixSession) -> CheckResult {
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
        let FixConnections { all, by_session, .. } = &self.fix_connections;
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
