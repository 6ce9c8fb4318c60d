//! Cancel on disconnect (*ours*): when a connection that enabled it ends, every open order of its accounts is
//! canceled. The cancel has a deadline, because a very late one would hit orders that the client has placed
//! since. A cluster has [cancels that name their orders](super::cluster_cancels) instead.
//!
//! **Invariants:** an account leaves the queue only when its cancel is in the ring. The ring's last quarter
//! is closed to orders, so it has room for the cancel; if not, the cancel is retried.

use std::collections::{BTreeMap, BTreeSet};

use protocol::command::MassCancel;
use protocol::{AccountId, Envelope, InstrumentId, MassCancelCause, Stamp};

use super::link::{Link, RingFull};
use super::pending::NO_REQUEST;

/// The accounts for which one connection has enabled cancel on disconnect.
#[derive(Debug, Default)]
pub struct DisconnectProtection {
    /// It was enabled in the URL, so it covers every account that logs on or sends orders over the
    /// connection.
    covers_all: bool,
    accounts: BTreeSet<AccountId>,
    /// A logon has turned it off for these, which overrides the URL.
    exempt: BTreeSet<AccountId>,
}

impl DisconnectProtection {
    pub fn new(covers_all: bool) -> DisconnectProtection {
        DisconnectProtection { covers_all, ..DisconnectProtection::default() }
    }

    /// Records a logon. `requested` turns it on or off for the account; `None` keeps the current setting.
    pub fn logged_on(&mut self, account: AccountId, requested: Option<bool>) {
        match requested {
            Some(true) => {
                self.exempt.remove(&account);
                self.accounts.insert(account);
            }
            Some(false) => {
                self.exempt.insert(account);
                self.accounts.remove(&account);
            }
            None => self.sent(account),
        }
    }

    /// Records that a command of the account was sent.
    #[inline]
    pub fn sent(&mut self, account: AccountId) {
        if self.covers_all && !self.exempt.contains(&account) {
            self.accounts.insert(account);
        }
    }

    #[inline]
    pub const fn covers_all(&self) -> bool {
        self.covers_all
    }

    pub fn is_enabled(&self) -> bool {
        self.covers_all || !self.accounts.is_empty()
    }

    pub fn covers(&self, account: AccountId) -> bool {
        self.accounts.contains(&account)
    }

    /// Takes the protected accounts, when the connection has ended.
    pub fn take(&mut self) -> BTreeSet<AccountId> {
        std::mem::take(&mut self.accounts)
    }
}

/// Accounts whose cancel is not sent yet, each with its deadline.
#[derive(Debug, Default)]
pub struct DisconnectCancels {
    accounts: BTreeMap<AccountId, Stamp>,
}

impl DisconnectCancels {
    pub fn add(&mut self, accounts: BTreeSet<AccountId>, deadline: Stamp) {
        self.accounts.extend(accounts.into_iter().map(|account| (account, deadline)));
    }

    /// Sends as many cancels as the ring has room for.
    pub fn send(&mut self, link: &mut dyn Link) {
        while let Some((&account, &deadline)) = self.accounts.first_key_value() {
            let envelope = Envelope { deadline, ..NO_REQUEST };
            let (instrument, cause) = (InstrumentId::NONE, MassCancelCause::Disconnect);
            match link.send(&mut MassCancel { envelope, account, instrument, cause }.into()) {
                Ok(()) => self.accounts.pop_first(),
                Err(RingFull) => return,
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::Command;

    use super::*;
    use crate::testing::FakeLink;

    const ALICE: AccountId = AccountId(1);
    const BOB: AccountId = AccountId(2);

    fn canceled(ring: &FakeLink) -> Vec<AccountId> {
        let accounts = ring.take_sent().into_iter().map(|command| match command {
            Command::MassCancel(it) => {
                assert_eq!(it.cause, MassCancelCause::Disconnect);
                assert_eq!(it.envelope.deadline, Stamp(7));
                it.account
            }
            other => panic!("{other:?}"),
        });
        accounts.collect()
    }

    #[test]
    fn only_accounts_that_enabled_it_are_protected() {
        let mut one = DisconnectProtection::new(false);
        one.logged_on(ALICE, None);
        one.sent(ALICE);
        assert!(one.take().is_empty());
        one.logged_on(ALICE, Some(true));
        one.logged_on(ALICE, None);
        one.sent(BOB);
        assert!(one.covers(ALICE) && !one.covers(BOB));
        one.logged_on(ALICE, Some(false));
        assert!(one.take().is_empty());
        let mut all = DisconnectProtection::new(true);
        all.sent(ALICE);
        all.logged_on(BOB, None);
        assert_eq!(all.take(), [ALICE, BOB].into());
        assert!(all.take().is_empty(), "once");
    }

    #[test]
    fn what_a_full_ring_does_not_take_is_sent_later() {
        let (mut ring, mut cancels) = (FakeLink::default(), DisconnectCancels::default());
        ring.set_room(0);
        cancels.add([BOB, ALICE].into(), Stamp(7));
        cancels.send(&mut ring);
        assert_eq!(canceled(&ring), []);
        ring.set_room(1);
        cancels.send(&mut ring);
        assert_eq!(canceled(&ring), [ALICE]);
        ring.set_room(9);
        cancels.send(&mut ring);
        cancels.send(&mut ring);
        assert_eq!(canceled(&ring), [BOB]);
    }
}
