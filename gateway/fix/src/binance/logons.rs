//! The limits on an account's sessions, which hold across the order threads.

use fix::tag;
use protocol::{AccountId, Stamp};
use rustc_hash::FxHashMap;
use tokio::time::Instant;

use super::limits::{Limits, Usage};
use super::reject::Reject;
use crate::role::Role;

#[derive(Debug, Default)]
pub(super) struct Logons {
    /// The role and the SenderCompID of each session.
    by_account: FxHashMap<AccountId, Vec<(Role, String)>>,
    logons: FxHashMap<(AccountId, Role), Usage>,
    /// The SenderCompIDs of sessions that ended without a Logout, and until when each is unusable. The limit on
    /// logons bounds their number.
    blocked: Vec<(AccountId, String, Instant)>,
}

impl Logons {
    /// Counts a Logon with a valid signature.
    pub(super) fn count_logon(
        &mut self,
        account: AccountId,
        role: Role,
        now: (Instant, Stamp),
    ) -> Result<(), Reject> {
        let limit = Limits::of(role).logons;
        if self.logons.entry((account, role)).or_insert(Usage::new(now)).add(limit, now) {
            return Ok(());
        }
        let text = format!(
            "Too many connection attempts for account; current limit is {} per '{}s'.",
            limit.count, limit.seconds
        );
        Err(Reject::new(-1034, text))
    }

    /// Adds a session. `is_limited`: the limit on an account's sessions applies.
    pub(super) fn add(
        &mut self,
        (account, role): (AccountId, Role),
        comp_id: &str,
        is_limited: bool,
        now: Instant,
    ) -> Result<(), Reject> {
        let others = self.by_account.get(&account).map_or(&[][..], Vec::as_slice);
        self.blocked.retain(|(_, _, until)| *until > now);
        let is_blocked = self.blocked.iter().any(|it| (it.0, it.1.as_str()) == (account, comp_id));
        if is_blocked || others.iter().any(|it| it.1 == comp_id) {
            let text = "SenderCompId(49) is currently in use. \
                        Concurrent use of the same SenderCompId within one account is not allowed.";
            return Err(Reject::new(-1033, text).at_value(tag::SENDER_COMP_ID));
        }
        let limit = Limits::of(role).sessions;
        if is_limited && others.iter().filter(|it| it.0 == role).count() >= limit {
            let text = format!("Too many concurrent connections; current limit is '{limit}'.");
            return Err(Reject::new(-1034, text));
        }
        self.by_account.entry(account).or_default().push((role, comp_id.to_owned()));
        Ok(())
    }

    /// Removes a session. Its SenderCompID stays unusable until `blocked_until`.
    pub(super) fn remove(
        &mut self,
        account: AccountId,
        comp_id: String,
        blocked_until: Option<Instant>,
    ) {
        self.by_account.entry(account).and_modify(|all| all.retain(|it| it.1 != comp_id));
        self.blocked.extend(blocked_until.map(|until| (account, comp_id, until)));
    }
}
