//! Loans of shares and cash: what an order may borrow, and the repayment (docs/internals/rules-short-sales.md §52).

use super::margin::PlannedOrder;
use crate::engine::{Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::order_manager::ledger::{Entry, Row};
use alloc::vec::Vec;
use protocol::command::account_permission;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::{LoanCause, LoanChanged, StockPosition};
use protocol::*;

impl Engine {
    #[inline(always)]
    pub(crate) fn may_sell_short(&self, account: AccountId) -> bool {
        let account = self.venue.account(account);
        account.is_some_and(|account| account.permissions & account_permission::SHORT_SALES != 0)
    }

    /// Checks an order of an account that may sell short. Returns the loan with which its free balance is `needed`.
    #[cold]
    #[inline(never)]
    pub(crate) fn check_loan(
        &self,
        order: &PlannedOrder,
        needed: Amount,
        market: &Market,
    ) -> Result<Amount, RejectReason> {
        let asset = market.paying_asset(order.side);
        if !market.is_stock {
            // What it buys here counts for no margin, so it may spend only what it could withdraw.
            let is_funded = needed <= self.withdrawable(order.account, asset);
            return require(is_funded, RejectReason::InsufficientBalance).map(|()| Amount::ZERO);
        }
        self.short_sales.forget_valuation(order.account, market.id);
        let position = self.stock_position(order.account, market, order.replaces);
        let Entry { balance, borrowed, .. } = self.ledger.entry_or_empty(order.account, asset);
        let loan = (needed - balance.free).max(Amount::ZERO);
        if order.side == Side::Sell {
            let is_lent = loan.is_zero() || self.can_lend_shares(order, loan, market);
            require(is_lent, RejectReason::NotBorrowable)?;
        } else if !self.may_borrow_cash(order, &position) || !self.can_issue(asset, loan) {
            // Borrowed cash can be free until the command ends.
            let own_cash = (balance.free - borrowed).max(Amount::ZERO);
            require(needed <= own_cash, RejectReason::InsufficientBalance)?;
        }
        if order.needs_margin {
            self.check_initial_margin(order, position, market)?;
        }
        Ok(loan)
    }

    fn may_borrow_cash(&self, buy: &PlannedOrder, position: &StockPosition) -> bool {
        if self.rules >= RULES_BROKER_MARGIN {
            return self.leaves_no_larger(buy, position);
        }
        self.quantity_beside(buy, position) + buy.quantity.into() <= position.closable(Side::Buy)
    }

    fn can_lend_shares(&self, order: &PlannedOrder, loan: Amount, market: &Market) -> bool {
        let lent = self.short_sales.loans.get(&market.base).map_or(Amount::ZERO, |all| all.total);
        // A revert restores a sale that was allowed at its time.
        let borrowable = if order.needs_margin { market.lending.borrowable } else { Quantity::MAX };
        let has_price = market.last_price().is_some() || !order.price.is_zero();
        lent + loan <= borrowable.into()
            && has_price
            && self.can_issue(market.base, loan)
            && !self.short_sales.buy_ins.contains_key(&(order.account, market.base))
    }

    /// Lends an order's account this much of the asset that the order pays with. It is usually 0.
    #[inline(always)]
    pub(crate) fn lend_for_order(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        side: Side,
        loan: Amount,
        out: &mut EventBuffer,
    ) {
        if !loan.is_zero() {
            let asset = self.venue.market_mut(instrument).paying_asset(side);
            self.lend(account, asset, loan, out);
        }
    }

    #[cold]
    #[inline(never)]
    pub(super) fn lend(
        &mut self,
        account: AccountId,
        asset: AssetId,
        loan: Amount,
        out: &mut EventBuffer,
    ) {
        assert!(loan > Amount::ZERO, "account {account} borrows {loan}");
        let row = self.ledger.row(account, asset);
        self.change_debt(row, loan, LoanCause::Borrowed, out);
        self.credit(row, loan, out);
    }

    /// Ends the buy-ins that are complete, and repays each loan as far as its balance is free.
    #[inline(always)]
    pub(crate) fn repay_loans(&mut self, out: &mut EventBuffer) {
        if !self.ledger.changed_debtors.is_empty() {
            self.repay_changed_loans(out);
        }
    }

    #[cold]
    #[inline(never)]
    fn repay_changed_loans(&mut self, out: &mut EventBuffer) {
        if !self.short_sales.buy_ins.is_empty() {
            // This can free more cash, so it comes first.
            for row in self.sorted_debtors() {
                self.end_completed_buy_in(row, out);
            }
        }
        for row in self.sorted_debtors() {
            let Entry { balance, borrowed, .. } = *self.ledger.entry(row);
            let repaid = balance.free.min(borrowed);
            if !repaid.is_zero() {
                self.change_debt(row, -repaid, LoanCause::Repaid, out);
                self.credit(row, -repaid, out);
            }
        }
        self.ledger.changed_debtors.clear();
    }

    fn sorted_debtors(&self) -> Vec<Row> {
        let mut rows = self.ledger.changed_debtors.clone();
        rows.sort_unstable_by_key(|row| {
            let entry = self.ledger.entry(*row);
            (entry.account, entry.asset)
        });
        rows.dedup();
        rows
    }

    pub(super) fn change_debt(
        &mut self,
        row: Row,
        change: Amount,
        cause: LoanCause,
        out: &mut EventBuffer,
    ) {
        let Entry { account, asset, borrowed, .. } = self.record_debt(row, change);
        out.emit(LoanChanged { account, asset, cause, change, borrowed });
    }

    /// Changes a debt in the ledger and in the totals of its asset. Returns the new entry.
    pub(super) fn record_debt(&mut self, row: Row, change: Amount) -> Entry {
        let entry = self.ledger.add_debt(row, change);
        let loans = self.short_sales.loans.entry(entry.asset).or_default();
        loans.total += change;
        if entry.borrowed.is_zero() {
            loans.borrowers.remove(&entry.account);
        } else {
            loans.borrowers.insert(entry.account);
        }
        if loans.borrowers.is_empty() {
            assert!(loans.total.is_zero(), "nobody owes {} of asset {}", loans.total, entry.asset);
            self.short_sales.loans.remove(&entry.asset);
        }
        entry
    }
}
