//! The read model of short sales: margin rates, each stock's terms, debts and pending buy-ins.

use std::collections::BTreeMap;

use protocol::saved::Writer;
use protocol::short_sales::*;
use protocol::{AccountId, Amount, AssetId, Event, InstrumentId};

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

    #[inline(always)]
    pub fn buy_in(&self, account: AccountId, stock: InstrumentId) -> Option<&BuyInSet> {
        // Every order asks, and there is hardly ever one.
        if self.buy_ins.is_empty() {
            return None;
        }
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

    /// Writes nothing for an exchange without short sales.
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
