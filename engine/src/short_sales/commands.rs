//! An operator's commands for short sales (docs/internals/rules-short-sales.md §51).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::order_manager::orders::Owner;
use protocol::command::account_permission;
use protocol::instrument::Symbol;
use protocol::short_sales::*;
use protocol::*;

impl Engine {
    pub(crate) fn set_margin_rates(
        &mut self,
        set: &SetMarginRates,
        out: &mut EventBuffer,
    ) -> CheckResult {
        require(set.rates.is_valid(), RejectReason::InvalidDefinition)?;
        require(set.rates != self.short_sales.rates, RejectReason::NoChange)?;
        self.short_sales.rates = set.rates;
        out.emit(MarginRatesSet { rates: set.rates });
        Ok(())
    }

    pub(crate) fn set_lending_terms(
        &mut self,
        set: &SetLendingTerms,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.stock_named(&set.symbol)?;
        require(set.terms.borrowable.is_valid(), RejectReason::InvalidDefinition)?;
        let market = self.venue.market_mut(instrument);
        require(set.terms != market.lending, RejectReason::NoChange)?;
        market.lending = set.terms;
        out.emit(LendingTermsSet { instrument, terms: set.terms });
        Ok(())
    }

    pub(crate) fn recall_shares(
        &mut self,
        recall: &RecallShares,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.stock_named(&recall.symbol)?;
        let shares = self.venue.market_mut(instrument).base;
        let mut borrowers = self.short_sales.borrowers_of(shares);
        if !recall.account.is_empty() {
            let account = self.account_of(&recall.account)?;
            borrowers.retain(|borrower| *borrower == account);
        }
        require(!borrowers.is_empty(), RejectReason::NoLoan)?;
        for account in borrowers {
            let borrowed = self.ledger.entry_or_empty(account, shares).borrowed;
            // A second recall adds to one that is not bought in yet.
            let earlier = self.short_sales.buy_ins.get(&(account, shares));
            let allowed = earlier.map_or(borrowed, |buy_in| buy_in.short_max);
            let recalled = if recall.quantity.is_zero() { allowed } else { recall.quantity.into() };
            let owner = self.orders.find_owner(Owner { account, instrument });
            let is_sale = |side, _| side == Side::Sell;
            self.withdraw_orders(owner, is_sale, Amount::ZERO, CloseReason::Recall, out);
            let short_max = (allowed - recalled).max(Amount::ZERO);
            self.demand_buy_in(account, instrument, short_max, BuyInCause::Recall, out);
        }
        Ok(())
    }

    pub(crate) fn set_loan(&mut self, set: &SetLoan, out: &mut EventBuffer) -> CheckResult {
        let account = self.account_of(&set.account)?;
        let asset = self.venue.asset_named(&set.asset).ok_or(RejectReason::UnknownAsset)?;
        require(self.may_sell_short(account), RejectReason::NoShortSales)?;
        require(self.is_lendable(asset), RejectReason::NotAStock)?;
        let is_valid = (Amount::ZERO..=Quantity::MAX.into()).contains(&set.borrowed);
        require(is_valid, RejectReason::InvalidAmount)?;
        let change = set.borrowed - self.ledger.entry_or_empty(account, asset).borrowed;
        require(!change.is_zero(), RejectReason::NoChange)?;
        let row = self.ledger.row(account, asset);
        self.change_debt(row, change, LoanCause::Set, out);
        self.ledger.changed_debtors.push(row);
        self.track_stock(account, asset);
        Ok(())
    }

    /// The check itself follows the command, as that of a day's end does.
    pub(crate) fn request_margin_check(&mut self, check: &CheckMargin) -> CheckResult {
        let account = self.account_of(&check.account)?;
        let currency = self.venue.asset_named(&check.asset).ok_or(RejectReason::UnknownAsset)?;
        require(self.may_sell_short(account), RejectReason::NoShortSales)?;
        let mut stocks = self.venue.markets.iter().filter(|market| market.is_stock);
        require(stocks.any(|market| market.quote == currency), RejectReason::NotAStock)?;
        self.short_sales.due_for_check.insert((account, currency));
        Ok(())
    }

    /// Whether it is the shares or the currency of a stock.
    pub(super) fn is_lendable(&self, asset: AssetId) -> bool {
        let mut stocks = self.venue.markets.iter().filter(|market| market.is_stock);
        stocks.any(|market| market.base == asset || market.quote == asset)
    }

    /// An account keeps its permission to sell short until it has repaid everything and met its margin calls.
    pub(crate) fn check_loans_allow(&self, account: AccountId, permissions: u8) -> CheckResult {
        let keeps_permission = permissions & account_permission::SHORT_SALES != 0;
        let mut loans = self.short_sales.loans.values();
        let has_loan = loans.any(|loans| loans.borrowers.contains(&account));
        let is_called = self.short_sales.calls.keys().any(|(called, _)| *called == account);
        require(keeps_permission || !(has_loan || is_called), RejectReason::HasLoan)
    }

    fn stock_named(&mut self, symbol: &Symbol) -> Result<InstrumentId, RejectReason> {
        let instrument = self.instrument_of(symbol)?;
        require(self.venue.market_mut(instrument).is_stock, RejectReason::NotAStock)?;
        Ok(instrument)
    }
}
