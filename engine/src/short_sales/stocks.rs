//! Which instruments are stocks, and which of them each short seller has. Both follow from other state.

use super::state::AccountStock;
use crate::engine::{CheckResult, Engine, require};
use crate::matching::market::Market;
use crate::order_manager::orders::Owner;
use alloc::vec::Vec;
use core::cell::Cell;
use protocol::*;

impl Engine {
    /// The stock whose shares this asset is.
    pub(super) fn stock_of(&self, asset: AssetId) -> Option<&Market> {
        self.venue.market(*self.short_sales.stock_by_shares.get(&asset)?)
    }

    pub(super) fn account_stock(
        &self,
        account: AccountId,
        market: &Market,
    ) -> Option<AccountStock> {
        let shares = self.ledger.find(account, market.base)?;
        let owner = self.orders.find_owner(Owner { account, instrument: market.id });
        Some(AccountStock { instrument: market.id, shares, owner, cached: Cell::new(None) })
    }

    pub(super) fn find_stocks(&self, account: AccountId) -> Vec<AccountStock> {
        let stocks = self.venue.markets.iter().filter(|market| market.is_stock);
        stocks.filter_map(|market| self.account_stock(account, market)).collect()
    }

    /// Updates the account's list of stocks, after it may have got its first shares or its first order of this asset.
    #[cold]
    pub(crate) fn track_stock(&mut self, account: AccountId, asset: AssetId) {
        if !self.may_sell_short(account) {
            return;
        }
        let found = self.stock_of(asset).and_then(|market| self.account_stock(account, market));
        let Some(stock) = found else { return };
        let stocks = self.short_sales.stocks.entry(account).or_default();
        match stocks.binary_search_by_key(&stock.instrument, |listed| listed.instrument) {
            Ok(index) => stocks[index] = stock,
            Err(index) => stocks.insert(index, stock),
        }
    }

    /// Makes an instrument the stock of its base asset, if its definition says so and no earlier one is.
    pub(crate) fn classify_instrument(&mut self, instrument: InstrumentId) {
        let market = self.venue.market_mut(instrument);
        let shares = market.base;
        market.is_stock = market.definition().is_stock()
            && market.contract.is_none()
            && !self.short_sales.stock_by_shares.contains_key(&shares);
        if !market.is_stock {
            return;
        }
        self.short_sales.stock_by_shares.insert(shares, instrument);
        // Accounts can hold an asset before it is listed as a stock.
        for account in Vec::from_iter(self.short_sales.stocks.keys().copied()) {
            self.track_stock(account, shares);
        }
    }

    /// Finds all stocks anew, after a load, new rules, or after an instrument has changed its kind.
    pub(crate) fn classify_all_instruments(&mut self) {
        self.short_sales.stock_by_shares.clear();
        self.short_sales.stocks.clear();
        for instrument in 1..=self.venue.markets.len() as u32 {
            self.classify_instrument(InstrumentId(instrument));
        }
        self.short_sales.counted.clear();
        for account in 1..self.venue.accounts.len() as u32 {
            self.track_account(AccountId(account));
        }
    }

    /// A debt must not lose its stock, so no instrument changes its kind while anything is borrowed.
    pub(crate) fn check_nothing_is_lent(&self) -> CheckResult {
        require(self.short_sales.loans.is_empty(), RejectReason::HasLoan)
    }

    /// Builds or drops the account's list of stocks and the sums of its orders, as its permission asks.
    pub(crate) fn track_account(&mut self, account: AccountId) {
        for owner in self.short_sales.owners_of(account) {
            self.short_sales.counted.remove(&owner);
        }
        if self.may_sell_short(account) {
            self.short_sales.stocks.insert(account, self.find_stocks(account));
        } else {
            self.short_sales.stocks.remove(&account);
        }
        self.count_orders_of(account);
    }
}
