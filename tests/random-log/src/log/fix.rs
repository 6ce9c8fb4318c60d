//! Random FIX sessions of an extended market. A few connections share fewer sessions, so they take them over.

use protocol::fix_session::*;

use super::*;

const CONNECTIONS_PER_SLOT: u64 = 2;

impl RandomLog {
    pub(super) fn update_fix_session(&mut self) -> Command {
        let action = self.random.pick(FixSessionAction::ALL);
        let sends = action == FixSessionAction::Send;
        let body: &[u8] = if sends { b"112=a b\x01" } else { b"" };
        let update = FixSessionUpdate {
            account: AccountId(self.random.pick(&[1, 1, 1, 1, 1, 1, 2, 0, u32::MAX])),
            comp_id: text(self.random.pick(&["DESK", "DESK", "DESK", "DESK", "ALGO", ""])),
            action,
            responds_to: self.random.below(2) as u32 * 7,
            msg_type: text(if sends { "0" } else { "" }),
            body: Bytes::new(body).unwrap_or(Bytes::EMPTY),
        };
        let session = if self.random.one_in(16) { 0 } else { self.fix_connection() };
        UpdateFixSession { envelope: Envelope { session, ..Envelope::INTERNAL }, update }.into()
    }

    /// The id of a connection, which may not be logged on.
    pub(super) fn fix_connection(&mut self) -> u32 {
        FIX_CONNECTION_IDS.start + self.random.below(CONNECTIONS_PER_SLOT) as u32
    }
}
