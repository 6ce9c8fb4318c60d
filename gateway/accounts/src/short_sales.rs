//! The read model of short sales: margin rates, each stock's terms, debts and pending buy-ins.

use std::collections::BTreeMap;

use protocol::saved::Writer;
use protocol::short_sales::*;
use protocol::{AccountId, Amount, AssetId, Event, InstrumentId, OrderStatus, Price, Quantity};

use crate::{Account, Accounts, Order};

#[derive(Debug, Clone, Default)]
pub struct ShortSales {
    pub rates: MarginRates,
    terms: BTreeMap<InstrumentId, LendingTerms>,
    /// It has no entry of 0.
    debts: BTreeMap<(AccountId, AssetId), Amount>,
    buy_ins: BTreeMap<(AccountId, InstrumentId), BuyInSet>,
}

impl ShortSales {
    pub fn terms(&self, stock: InstrumentId) -> LendingTerms {
        self.terms.get(&stock).copied().unwrap_or_default()
    }

    pub fn borrowed(&self, account: AccountId, asset: AssetId) -> Amount {
        self.debts.get(&(account, asset)).copied().unwrap_or_default()
    }

    pub fn debts_of(&self, account: AccountId) -> impl Iterator<Item = (AssetId, Amount)> {
        let own = self.debts.range((account, AssetId(0))..=(account, AssetId(u32::MAX)));
        own.map(|((_, asset), borrowed)| (*asset, *borrowed))
    }

    /// What all accounts together have borrowed. It visits every debt.
    pub fn lent(&self, asset: AssetId) -> Amount {
        self.debts.iter().filter(|((_, owed), _)| *owed == asset).map(|(_, debt)| *debt).sum()
    }

    pub fn buy_in(&self, account: AccountId, stock: InstrumentId) -> Option<&BuyInSet> {
        self.buy_ins.get(&(account, stock))
    }

    pub(crate) fn apply(&mut self, event: &Event) {
        match event {
            Event::MarginRatesSet(set) => self.rates = set.rates,
            Event::LendingTermsSet(set) => _ = self.terms.insert(set.instrument, set.terms),
            Event::LoanChanged(loan) if loan.borrowed.is_zero() => {
                self.debts.remove(&(loan.account, loan.asset));
            }
            Event::LoanChanged(loan) => {
                self.debts.insert((loan.account, loan.asset), loan.borrowed);
            }
            Event::BuyInSet(set) => _ = self.buy_ins.insert((set.account, set.instrument), *set),
            Event::BuyInEnded(ended) => _ = self.buy_ins.remove(&(ended.account, ended.instrument)),
            _ => {}
        }
    }

    /// Writes nothing for an exchange without short sales, whose views an older build can then read.
    pub(crate) fn save(&self, writer: &mut Writer) {
        if self.rates != MarginRates::default() {
            writer.write(&MarginRatesSet { rates: self.rates });
        }
        for (&instrument, &terms) in &self.terms {
            writer.write(&LendingTermsSet { instrument, terms });
        }
        for (&(account, asset), &borrowed) in &self.debts {
            let cause = LoanCause::Set;
            writer.write(&LoanChanged { account, asset, cause, change: borrowed, borrowed });
        }
        self.buy_ins.values().for_each(|buy_in| writer.write(buy_in));
    }
}

impl Accounts {
    /// The balance less the debt.
    pub fn net_balance(&self, account: &Account, asset: AssetId) -> Amount {
        let balance = self.balance(account, asset);
        balance.free + balance.locked - self.short_sales.borrowed(account.id, asset)
    }

    /// The position as the engine's margin counts it. A copy without history leaves out the open orders.
    pub fn stock_position(
        &self,
        account: &Account,
        stock: InstrumentId,
        shares: AssetId,
        last_price: Price,
    ) -> StockPosition {
        let mut position = StockPosition::new(self.net_balance(account, shares), last_price);
        let open = account.on(stock).into_iter().flat_map(|activity| activity.open());
        for order in open.filter_map(|id| self.order(id)) {
            if order.status == OrderStatus::PendingNew || self.is_second_of_pair(order) {
                continue;
            }
            let limit = if order.pegged_price.is_zero() { order.price } else { order.pegged_price };
            let remaining = order.quantity.0.saturating_sub(order.executed.0 + order.prevented.0);
            let price = own_price(order.kind, limit, order.stop_price);
            position.add_order(order.side, price, Quantity(remaining));
        }
        position
    }

    fn is_second_of_pair(&self, order: &Order) -> bool {
        let Some(list) = self.list_of(order).filter(|list| list.kind.has_pair()) else {
            return false;
        };
        let first = list.legs[list.kind.orders() - 2].order;
        list.ends_with(order.id) && self.order(first).is_some_and(Order::is_open)
    }
}
