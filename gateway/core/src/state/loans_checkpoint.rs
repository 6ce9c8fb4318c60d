//! The part of a checkpoint that short sales add: debts, pending buy-ins and margin calls, margin rates and lending terms.
//!
//! A revert first ends all debts. It restores the balances, which include what was borrowed, and places the orders. So
//! no order borrows again, and neither margin nor a lending limit can reject it. The debts come last.

use accounts::{Account, Order};
use protocol::command::{AccountName, DefineAccount, account_permission};
use protocol::short_sales::{
    CheckMargin, LendingTerms, MarginRates, RecallShares, SetLendingTerms, SetLoan, SetMarginRates,
};
use protocol::{Amount, Command, Envelope, InstrumentId, Quantity};

use super::Views;
use super::own_accounts::local_accounts;

const ENVELOPE: Envelope = Envelope::INTERNAL;

#[derive(Debug, Clone)]
pub(super) struct LoansCheckpoint {
    rates: MarginRates,
    terms: Vec<(InstrumentId, LendingTerms)>,
    loans: Vec<SetLoan>,
    /// They demand the pending buy-ins again.
    recalls: Vec<RecallShares>,
    /// They make the pending margin calls again.
    margin_checks: Vec<CheckMargin>,
}

impl LoansCheckpoint {
    pub(super) fn of(views: &Views) -> LoansCheckpoint {
        let short_sales = &views.accounts.short_sales;
        let stocks = views.market.instruments().filter(|instrument| instrument.is_stock());
        LoansCheckpoint {
            rates: short_sales.rates,
            terms: stocks.map(|stock| (stock.id, short_sales.terms(stock.id))).collect(),
            loans: loans(views, local_accounts(views)),
            recalls: local_accounts(views).flat_map(|account| recalls(views, account)).collect(),
            margin_checks: margin_checks(views),
        }
    }

    /// Returns the commands that restore the rates and the terms that have changed.
    pub(super) fn restore_settings(&self, views: &Views) -> Vec<Command> {
        let short_sales = &views.accounts.short_sales;
        let mut commands = Vec::new();
        if self.rates != short_sales.rates {
            commands.push(SetMarginRates { envelope: ENVELOPE, rates: self.rates }.into());
        }
        for &(id, terms) in &self.terms {
            if terms != short_sales.terms(id)
                && let Some(stock) = views.market.any_instrument(id)
            {
                let symbol = stock.definition.symbol;
                commands.push(SetLendingTerms { envelope: ENVELOPE, symbol, terms }.into());
            }
        }
        commands
    }

    /// Returns the commands that restore the debts, the buy-ins and the margin calls. The orders must have locked their funds, or
    /// those would repay the debts.
    pub(super) fn restore_loans(&self, views: &Views) -> Vec<Command> {
        let mut commands = Vec::new();
        let mut borrowers: Vec<AccountName> = self.loans.iter().map(|loan| loan.account).collect();
        borrowers.dedup();
        for account in borrowers.iter().filter_map(|name| views.accounts.by_name(name.as_str())) {
            // It has lost the permission since, and can owe nothing without it.
            if !account.may(account_permission::SHORT_SALES) {
                commands
                    .push(permit(account, account.permissions | account_permission::SHORT_SALES));
            }
        }
        commands.extend(self.loans.iter().cloned().map(Command::from));
        commands.extend(self.recalls.iter().cloned().map(Command::from));
        commands.extend(self.margin_checks.iter().cloned().map(Command::from));
        commands
    }
}

/// Returns the commands that end the debts of these accounts, and with them their buy-ins.
pub(super) fn remove_loans<'a>(
    views: &Views,
    accounts: impl Iterator<Item = &'a Account>,
) -> impl Iterator<Item = Command> {
    loans(views, accounts).into_iter().map(|loan| SetLoan { borrowed: Amount::ZERO, ..loan }.into())
}

/// Whether the exchange has placed this order. A revert restores its demand, and not the order.
pub(super) fn is_buy_in(views: &Views, order: &Order) -> bool {
    let buy_in = views.accounts.short_sales.buy_in(order.account, order.instrument);
    buy_in.is_some_and(|buy_in| buy_in.order == order.id)
}

fn loans<'a>(views: &Views, accounts: impl Iterator<Item = &'a Account>) -> Vec<SetLoan> {
    let mut loans = Vec::new();
    for account in accounts {
        for (asset, borrowed) in views.accounts.short_sales.debts_of(account.id) {
            let Some(&asset) = views.market.asset(asset) else { continue };
            loans.push(SetLoan { envelope: ENVELOPE, account: account.name, asset, borrowed });
        }
    }
    loans
}

fn recalls(views: &Views, account: &Account) -> Vec<RecallShares> {
    let short_sales = &views.accounts.short_sales;
    let recall = |(asset, borrowed): (_, Amount)| {
        let stock = views.market.instruments().find(|own| own.base == asset && own.is_stock())?;
        let buy_in = short_sales.buy_in(account.id, stock.id)?;
        let quantity = Quantity((borrowed - buy_in.short_max).0.try_into().ok()?);
        let symbol = stock.definition.symbol;
        Some(RecallShares { envelope: ENVELOPE, symbol, account: account.name, quantity })
    };
    short_sales.debts_of(account.id).filter_map(recall).collect()
}

fn margin_checks(views: &Views) -> Vec<CheckMargin> {
    let check = |&(account, currency)| {
        let account = views.accounts.account(account)?.name;
        Some(CheckMargin { envelope: ENVELOPE, account, asset: *views.market.asset(currency)? })
    };
    views.controls.margin_calls.iter().filter_map(check).collect()
}

pub(super) fn permit(account: &Account, permissions: u8) -> Command {
    let Account { name, trade_group, .. } = *account;
    DefineAccount { envelope: ENVELOPE, name, trade_group, permissions }.into()
}
