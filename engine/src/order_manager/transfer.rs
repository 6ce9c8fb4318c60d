//! Deposits and withdrawals (docs/internals/rules.md §2).

use crate::engine::{CheckResult, Engine};
use crate::event_buffer::EventBuffer;
use protocol::command::*;
use protocol::event::*;
use protocol::*;

impl Engine {
    pub(crate) fn transfer(&mut self, command: &Transfer, out: &mut EventBuffer) -> CheckResult {
        let (account, asset) = self.check_transfer(command)?;
        let executed = TransferExecuted {
            transfer: command.transfer,
            account,
            asset,
            direction: command.direction,
            amount: command.amount,
        };
        self.venue.transfers.insert(command.transfer, executed);
        out.emit(executed);
        let row = self.ledger.row(account, asset);
        let amount = match command.direction {
            TransferDirection::Deposit => command.amount,
            TransferDirection::Withdrawal => -command.amount,
        };
        self.credit(row, amount, out);
        self.track_stock(account, asset);
        Ok(())
    }

    fn check_transfer(&self, command: &Transfer) -> Result<(AccountId, AssetId), RejectReason> {
        if command.transfer.is_empty() {
            return Err(RejectReason::InvalidDefinition);
        }
        if self.venue.transfers.get(&command.transfer).is_some() {
            return Err(RejectReason::DuplicateTransfer);
        }
        let account = self.account_of(&command.account)?;
        let asset = self.venue.asset_named(&command.asset).ok_or(RejectReason::UnknownAsset)?;
        if command.amount <= Amount::ZERO || command.amount > Amount::MAX {
            return Err(RejectReason::InvalidAmount);
        }
        let permissions = self.venue.accounts[account.0 as usize].permissions;
        let (needed, insufficient) = match command.direction {
            TransferDirection::Deposit => {
                let insufficient = !self.can_issue(asset, command.amount);
                (account_permission::DEPOSIT, insufficient.then_some(RejectReason::InvalidAmount))
            }
            TransferDirection::Withdrawal => {
                let insufficient = self.withdrawable(account, asset) < command.amount;
                let reason = RejectReason::InsufficientBalance;
                (account_permission::WITHDRAW, insufficient.then_some(reason))
            }
        };
        if permissions & needed == 0 {
            return Err(RejectReason::TransferNotPermitted);
        }
        insufficient.map_or(Ok((account, asset)), Err)
    }
}
