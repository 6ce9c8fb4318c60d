//! The logged-on sessions of all accounts, and their handling of the core's notifications.

use fix::{msg_type, tag};
use gateway_binance::endpoint::Caller;
use gateway_core::state::{ClientApi, Host, Views};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::{AccountId, ApiKey, Event, Stamp};
use rustc_hash::FxHashMap;
use tokio::time::Instant;

use super::limits::{Limits, Usage};
use super::logon::may_use;
use super::reject::Reject;
use super::sender::Sender;
use crate::Role;

/// A logged-on session, as the others and the events see it.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) connection: u64,
    pub(super) role: Role,
    pub(super) comp_id: String,
    pub(super) caller: Caller,
    pub(super) sender: Sender,
}

/// The Binance FIX sessions of one gateway.
#[derive(Debug)]
pub struct Sessions {
    /// The id of this gateway in Logon responses.
    pub(super) uuid: String,
    /// No list is empty.
    by_account: FxHashMap<AccountId, Vec<Entry>>,
    logons: FxHashMap<(AccountId, Role), Usage>,
    /// The SenderCompIDs of sessions that ended without a Logout, and until when each is unusable. The limit on
    /// logons bounds their number.
    blocked: Vec<(AccountId, String, Instant)>,
}

impl Sessions {
    /// Errors: there is no randomness for the id.
    pub fn new(host: &Host) -> Result<Sessions, String> {
        let mut bytes = [0u8; 16];
        host.secrets.random(&mut bytes)?;
        // Version 4, variant 1.
        (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x40, bytes[8] & 0x3f | 0x80);
        let mut uuid = format!("{:032x}", u128::from_be_bytes(bytes));
        [20, 16, 12, 8].into_iter().for_each(|at| uuid.insert(at, '-'));
        let (by_account, logons, blocked) = Default::default();
        Ok(Sessions { uuid, by_account, logons, blocked })
    }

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
        entry: Entry,
        is_limited: bool,
        now: Instant,
    ) -> Result<(), Reject> {
        let account = entry.caller.account;
        let others = self.by_account.get(&account).map_or(&[][..], Vec::as_slice);
        self.blocked.retain(|(_, _, until)| *until > now);
        let is_blocked = self.blocked.iter().any(|it| (it.0, &it.1) == (account, &entry.comp_id));
        if is_blocked || others.iter().any(|it| it.comp_id == entry.comp_id) {
            let text = "SenderCompId(49) is currently in use. \
                        Concurrent use of the same SenderCompId within one account is not allowed.";
            return Err(Reject::new(-1033, text).at_value(tag::SENDER_COMP_ID));
        }
        let limit = Limits::of(entry.role).sessions;
        if is_limited && others.iter().filter(|it| it.role == entry.role).count() >= limit {
            let text = format!("Too many concurrent connections; current limit is '{limit}'.");
            return Err(Reject::new(-1034, text));
        }
        self.by_account.entry(account).or_default().push(entry);
        Ok(())
    }

    /// Removes a session. Its SenderCompID stays unusable until `blocked_until`.
    pub(super) fn remove(
        &mut self,
        account: AccountId,
        connection: u64,
        blocked_until: Option<Instant>,
    ) {
        let Some(entries) = self.by_account.get_mut(&account) else { return };
        for entry in entries.extract_if(.., |it| it.connection == connection) {
            self.blocked.extend(blocked_until.map(|until| (account, entry.comp_id, until)));
        }
        if entries.is_empty() {
            self.by_account.remove(&account);
        }
    }

    fn all(&self) -> impl Iterator<Item = &Entry> {
        self.by_account.values().flatten()
    }

    /// Ends the sessions of a key that was deleted or replaced, or that has lost their permission.
    fn key_changed(&self, name: &ApiKey, views: &Views) {
        let key = views.accounts.keys.get(name);
        for entry in self.all().filter(|it| it.caller.key == *name) {
            if !key.is_some_and(|key| key.added == entry.caller.since && may_use(key, entry.role)) {
                entry.sender.log_out("The API key is no longer valid.");
            }
        }
    }
}

impl ClientApi for Sessions {
    fn apply(&mut self, event: &Event, _: &CommandBegan, views: &Views) {
        if self.by_account.is_empty() {
            return;
        }
        match event {
            Event::KeyRemoved(it) => self.key_changed(&it.key, views),
            Event::KeyAdded(it) => self.key_changed(&it.key, views),
            _ => {}
        }
    }

    fn end_user_streams(&mut self, _: Stamp) {
        let with_reports = self.all().filter(|it| it.role != Role::MarketData);
        with_reports.for_each(|it| it.sender.log_out(Close::CutOff.frame().1));
    }

    fn shut_down(&mut self, _: Stamp) {
        for Entry { sender, .. } in self.all() {
            let text = "Your connection is about to be closed. Please reconnect.";
            sender.send(msg_type::NEWS, |fields| _ = fields.text(tag::HEADLINE, text));
            sender.log_out("The server is shutting down.");
        }
    }
}
