//! Saves, loads, describes and checks the state of short sales.

use super::state::{AccountStock, Valuation};
use crate::engine::Engine;
use crate::matching::market::Market;
use crate::order_manager::ledger::Entry;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use protocol::record::encode;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::*;
use protocol::*;

impl Entry {
    /// The event that gives a read model this debt.
    pub(crate) fn loan(&self) -> Option<LoanChanged> {
        let Entry { account, asset, borrowed, .. } = *self;
        let cause = LoanCause::Set;
        let loan = LoanChanged { account, asset, cause, change: borrowed, borrowed };
        (!borrowed.is_zero()).then_some(loan)
    }
}

impl Market {
    /// `None` if it has the default terms.
    pub(crate) fn lending_terms(&self) -> Option<LendingTermsSet> {
        let set = LendingTermsSet { instrument: self.id, terms: self.lending };
        (self.lending != LendingTerms::default()).then_some(set)
    }
}

impl Engine {
    /// Encodes the rates and the terms that are not the default ones.
    pub(crate) fn describe_lending(&self, out: &mut Vec<u8>) {
        self.changed_margin_rates().into_iter().for_each(|set| encode(&set, out));
        for set in self.venue.markets.iter().filter_map(Market::lending_terms) {
            encode(&set, out);
        }
    }

    /// The account of each pending margin call.
    pub fn called_accounts(&self) -> impl Iterator<Item = AccountId> + '_ {
        self.short_sales.calls.keys().map(|(account, _)| *account)
    }

    /// Appends the events that give a read model the loans and the buy-ins of this state.
    pub fn describe_loans(&self, events: &mut Vec<Event>) {
        for (asset, loans) in &self.short_sales.loans {
            for account in &loans.borrowers {
                events.extend(self.ledger.entry_or_empty(*account, *asset).loan().map(Event::from));
            }
        }
        events.extend(self.short_sales.buy_ins.values().copied().map(Event::from));
    }

    /// Appends the pending margin calls. They are not among the loans, because a report would count them again.
    pub fn describe_margin_calls(&self, events: &mut Vec<Event>) {
        events.extend(self.short_sales.calls.values().copied().map(Event::from));
    }

    pub fn margin_rates(&self) -> MarginRates {
        self.short_sales.rates
    }

    pub fn borrowed(&self, account: AccountId, asset: AssetId) -> Amount {
        self.ledger.entry_or_empty(account, asset).borrowed
    }

    fn changed_margin_rates(&self) -> Option<MarginRatesSet> {
        let rates = self.short_sales.rates;
        (rates != MarginRates::default()).then_some(MarginRatesSet { rates })
    }

    /// Saves the rates, the buy-ins and the margin calls. Terms are saved with their instruments, and loans with their balances.
    pub(crate) fn save_short_sales(&self, out: &mut Vec<u8>) {
        self.changed_margin_rates().iter().for_each(|set| encode(set, out));
        self.short_sales.buy_ins.values().for_each(|buy_in| encode(buy_in, out));
        self.short_sales.calls.values().for_each(|call| encode(call, out));
    }

    pub(crate) fn is_short_sale_record(view: &RecordView<'_>) -> bool {
        matches!(
            view.kind,
            MarginRatesSet::KIND
                | LendingTermsSet::KIND
                | LoanChanged::KIND
                | BuyInSet::KIND
                | MarginCalled::KIND
        )
    }

    /// Returns whether the record fits those before it.
    pub(crate) fn load_short_sales(&mut self, view: &RecordView<'_>) -> Result<bool, RecordError> {
        if view.is::<MarginRatesSet>() {
            self.short_sales.rates = view.decode::<MarginRatesSet>()?.rates;
            return Ok(self.short_sales.rates.is_valid());
        }
        if view.is::<LoanChanged>() {
            let LoanChanged { account, asset, borrowed, .. } = view.decode()?;
            let Some(row) = self.ledger.find(account, asset) else { return Ok(false) };
            let lent = self.short_sales.loans.get(&asset).map_or(Amount::ZERO, |all| all.total);
            let fits = borrowed > Amount::ZERO && borrowed <= Amount::MAX - lent;
            if fits {
                self.record_debt(row, borrowed);
            }
            return Ok(fits && self.may_sell_short(account));
        }
        if view.is::<LendingTermsSet>() {
            let LendingTermsSet { instrument, terms } = view.decode()?;
            let Some(market) = self.venue.find_market_mut(instrument) else { return Ok(false) };
            market.lending = terms;
            return Ok(terms.borrowable.is_valid());
        }
        if view.is::<MarginCalled>() {
            let call: MarginCalled = view.decode()?;
            let is_new = self.short_sales.calls.insert((call.account, call.asset), call).is_none();
            return Ok(is_new && self.may_sell_short(call.account));
        }
        let buy_in: BuyInSet = view.decode()?;
        let Some(market) = self.venue.market(buy_in.instrument) else { return Ok(false) };
        Ok(self.short_sales.buy_ins.insert((buy_in.account, market.base), buy_in).is_none())
    }

    /// Returns a description of the first invariant that is violated.
    pub(crate) fn check_short_sales(&self) -> Result<(), String> {
        if !self.short_sales.due_for_check.is_empty()
            || !self.short_sales.closing_fills.is_empty()
            || !self.ledger.changed_debtors.is_empty()
        {
            return Err("a command has left margins unchecked or loans unpaid".into());
        }
        for (asset, loans) in &self.short_sales.loans {
            for account in &loans.borrowers {
                let free = self.ledger.balance(*account, *asset).free;
                if !free.is_zero() {
                    return Err(format!(
                        "account {account} owes asset {asset}, and has {free} free"
                    ));
                }
            }
        }
        for ((account, shares), buy_in) in &self.short_sales.buy_ins {
            let short = self.short_quantity(*account, *shares);
            let is_own = self.orders.find(buy_in.order).is_none_or(|index| {
                let order = self.orders.get(index);
                order.account == *account && order.instrument == buy_in.instrument
            });
            if !is_own || buy_in.short_max < Amount::ZERO || short <= buy_in.short_max {
                return Err(format!("{buy_in:?} is of a short position of {short}"));
            }
        }
        for (account, stocks) in &self.short_sales.stocks {
            let describe = |stock: &AccountStock| {
                let market = self.venue.market(stock.instrument).expect("the stock exists");
                let Valuation { value, exposure, .. } = self.valuation(stock, market);
                (stock.instrument, stock.shares, stock.owner, value, exposure)
            };
            if !stocks.iter().map(describe).eq(self.find_stocks(*account).iter().map(describe)) {
                return Err(format!("the list of stocks of account {account} is outdated"));
            }
            let mut owners = stocks.iter().filter_map(|stock| stock.owner);
            if self.rules >= RULES_BROKER_MARGIN && !owners.all(|owner| self.has_counted_all(owner))
            {
                return Err(format!("the sums of the orders of account {account} are outdated"));
            }
        }
        Ok(())
    }
}
