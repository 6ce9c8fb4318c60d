//! The state of short sales. The debts themselves are in the ledger, and each stock's terms in its market.

use super::counted_orders::CountedOrders;
use crate::order_manager::ledger::Row;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::cell::Cell;
use protocol::short_sales::{BuyInSet, MarginCalled, MarginRates};
use protocol::{AccountId, Amount, AssetId, InstrumentId, Price, Side};

#[derive(Debug, Default)]
pub(crate) struct ShortSales {
    pub(crate) rates: MarginRates,
    /// By account, and by the asset of the stock's shares.
    pub(super) buy_ins: BTreeMap<(AccountId, AssetId), BuyInSet>,
    /// The pending margin calls, by account and currency.
    pub(super) calls: BTreeMap<(AccountId, AssetId), MarginCalled>,
    /// The accounts whose maintenance margin is due, each with a currency. Empty between commands.
    pub(super) due_for_check: BTreeSet<(AccountId, AssetId)>,
    /// The fills after which orders may be left over. Empty between commands.
    pub(crate) closing_fills: BTreeMap<(AccountId, InstrumentId, Side), ClosingFills>,
    /// Derived from the definitions: the stock of each asset that is the shares of one.
    pub(super) stock_by_shares: BTreeMap<AssetId, InstrumentId>,
    /// Derived from the ledger: the loans of each asset that anybody has borrowed.
    pub(super) loans: BTreeMap<AssetId, Loans>,
    /// Derived from the ledger: the stocks of each account that may sell short, by instrument.
    pub(super) stocks: BTreeMap<AccountId, Vec<AccountStock>>,
    /// Derived from the orders of those stocks, by owner. Empty under rules 21, which visit the orders.
    pub(super) counted: BTreeMap<u32, CountedOrders>,
}

/// The fills of one side that have made a position smaller.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClosingFills {
    pub(super) closable_before: Amount,
    pub(super) has_buy_in: bool,
    /// Each was of a limit order that may rest, so it took as much from that group as from the position.
    pub(super) are_of_limit_orders: bool,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Loans {
    pub(super) total: Amount,
    pub(super) borrowers: BTreeSet<AccountId>,
}

/// A stock of which an account has had shares or orders.
#[derive(Debug, Clone)]
pub(super) struct AccountStock {
    pub(super) instrument: InstrumentId,
    pub(super) shares: Row,
    /// `None` if it has had no order.
    pub(super) owner: Option<u32>,
    /// Saves a margin check from visiting the open orders of all stocks.
    pub(super) cached: Cell<Option<Valuation>>,
}

/// A position's part in the margin, and the state in which it was computed.
///
/// **Invariant:** it is dropped before an order is added, grows or gets another price. Every other change of an order
/// lowers `open_quantity`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Valuation {
    pub(super) price: Price,
    pub(super) quantity: Amount,
    pub(super) open_quantity: Amount,
    pub(super) value: Amount,
    pub(super) exposure: Amount,
}

impl ShortSales {
    pub(super) fn borrowers_of(&self, asset: AssetId) -> Vec<AccountId> {
        self.loans.get(&asset).into_iter().flat_map(|loans| &loans.borrowers).copied().collect()
    }

    pub(super) fn stocks_of(&self, account: AccountId) -> &[AccountStock] {
        self.stocks.get(&account).map_or(&[], Vec::as_slice)
    }

    pub(super) fn owners_of(&self, account: AccountId) -> Vec<u32> {
        self.stocks_of(account).iter().filter_map(|stock| stock.owner).collect()
    }

    /// Drops the cached valuation of a position, whose orders are about to change.
    pub(crate) fn forget_valuation(&self, account: AccountId, instrument: InstrumentId) {
        let stocks = self.stocks_of(account);
        if let Ok(index) = stocks.binary_search_by_key(&instrument, |stock| stock.instrument) {
            stocks[index].cached.set(None);
        }
    }
}
