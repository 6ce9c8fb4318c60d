//! The commands that end the round of some accounts and begin the next one. Like a revert, they are ordinary commands.

use std::collections::BTreeMap;

use accounts::Account;
use protocol::command::{AccountName, SetKillSwitch};
use protocol::{AccountId, Amount, AssetId, Command, Envelope};

use super::Views;
use super::checkpoints::{Balances, balances_of, begin_round, transfers};
use super::futures_checkpoint::remove_positions;
use super::loans_checkpoint::remove_loans;

/// The reset of some accounts. Its steps must be planned and executed in the order of its methods.
#[derive(Debug, Default)]
pub struct Reset {
    accounts: BTreeMap<AccountId, AccountName>,
    funds: Balances,
}

impl Reset {
    /// Adds an account with the funds that it will have.
    pub fn add(&mut self, account: &Account, funds: &[(AssetId, Amount)]) {
        self.accounts.insert(account.id, account.name);
        self.funds.extend(funds.iter().map(|&(asset, amount)| ((account.id, asset), amount)));
    }

    /// Cancels the orders, and rejects those that the bots send during the other steps.
    pub fn stop_trading(&self, views: &Views) -> Vec<Command> {
        self.set_kill_switches(views, true)
    }

    pub fn remove_positions(&self, views: &Views) -> Vec<Command> {
        let loans = remove_loans(views, self.own_accounts(views));
        loans.chain(remove_positions(views, self.own_accounts(views))).collect()
    }

    pub fn restore_funds(&self, views: &Views) -> Vec<Command> {
        // A buy-in or a fee can have made a new debt since the others were removed.
        let loans = remove_loans(views, self.own_accounts(views));
        loans.chain(transfers(views, &balances_of(self.own_accounts(views)), &self.funds)).collect()
    }

    pub fn begin_rounds(&self, views: &Views) -> Vec<Command> {
        self.accounts.values().filter_map(|name| begin_round(views, *name)).collect()
    }

    /// It also releases a switch that was engaged before, because an interrupted reset may have left it so.
    pub fn resume_trading(&self, views: &Views) -> Vec<Command> {
        self.set_kill_switches(views, false)
    }

    fn set_kill_switches(&self, views: &Views, engaged: bool) -> Vec<Command> {
        let envelope = Envelope::INTERNAL;
        let all = self.accounts.iter();
        let changing = all.filter(|(id, _)| views.controls.stopped.contains(id) != engaged);
        changing.map(|(_, &account)| SetKillSwitch { envelope, account, engaged }.into()).collect()
    }

    fn own_accounts<'a>(&'a self, views: &'a Views) -> impl Iterator<Item = &'a Account> {
        self.accounts.keys().filter_map(|id| views.accounts.account(*id))
    }
}
