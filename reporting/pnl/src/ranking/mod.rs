//! The ranking of all accounts by their return in the current round (docs/reference/accounts.md).
//!
//! Each account has the same trackers as in a backtest. The ranking passes them only the account's own events and those
//! that change prices, so an order costs the same however many accounts there are.

mod account;
mod standings;
mod valuation;

use std::collections::BTreeMap;

use protocol::event::{AccountDefined, Trade, TransferExecuted};
use protocol::rounds::{RoundBegan, is_of_added_account};
use protocol::{AccountId, Event, SECOND_NS, Stamp};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

use self::account::RankedAccount;
pub use self::standings::{Standing, Standings, TooManyAccounts};
use self::valuation::{NewPrice, Valuation};
use crate::events::EventTracker;
use crate::parts::Part;
use crate::tracker::Tracker;

/// Each ranked account costs time for each change of a price.
pub const RANKED_ACCOUNTS_MAX: usize = 256;

/// What a ranking covers.
#[derive(Debug, Clone, PartialEq, Eq, Archive, Serialize, Deserialize)]
pub struct RankingScope {
    /// The asset of all amounts.
    pub currency: String,
    /// Each futures wallet with its margin asset, as in `USDT.F` and `USDT`.
    pub wallets: Vec<(String, String)>,
    /// The names of the accounts that are not ranked.
    pub left_out: Vec<String>,
}

#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
pub struct Ranking {
    scope: RankingScope,
    /// The parts of an account without events of its own. A new account begins as a copy, so it knows all prices.
    template: Vec<Part>,
    #[rkyv(with = AsVec)]
    accounts: BTreeMap<AccountId, RankedAccount>,
    /// The exchange has more accounts than are ranked.
    is_incomplete: bool,
    valuation: Valuation,
    /// The accounts that have had an event in the current command.
    changed: Vec<AccountId>,
    now: Stamp,
}

impl Ranking {
    pub fn new(scope: RankingScope) -> Ranking {
        let part = |quote: &str, asset: &str| Part {
            events: EventTracker::new("", Tracker::new(quote, None)),
            asset: asset.to_owned(),
        };
        let mut template = vec![part(&scope.currency, &scope.currency)];
        template.extend(scope.wallets.iter().map(|(wallet, asset)| part(wallet, asset)));
        Ranking {
            scope,
            template,
            accounts: BTreeMap::new(),
            is_incomplete: false,
            valuation: Valuation::default(),
            changed: Vec::new(),
            now: Stamp(0),
        }
    }

    /// Begins with the events that describe a snapshot, so the current rounds lack their earlier part.
    pub fn from_snapshot(scope: RankingScope, events: &[Event], now: Stamp) -> Ranking {
        let mut ranking = Ranking { now, ..Ranking::new(scope) };
        for event in events {
            if let Event::TransferExecuted(transfer) = event {
                // The balances that follow include it.
                if let Some(account) = ranking.accounts.get_mut(&transfer.account) {
                    account.note_transfer(transfer);
                }
            } else {
                ranking.apply(event, now);
            }
        }
        ranking.end_command();
        ranking.accounts.values_mut().for_each(|account| account.is_truncated = true);
        ranking
    }

    pub fn scope(&self) -> &RankingScope {
        &self.scope
    }

    /// Applies an event of a command with this stamp.
    pub fn apply(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::CommandBegan(_) => self.begin_command(stamp),
            Event::AccountDefined(defined) => self.define_account(defined),
            Event::RoundBegan(began) => self.begin_round(began),
            Event::Trade(trade) => self.follow_trade(trade),
            Event::OrderAccepted(accepted) => self.accept_order(accepted.request.account, event),
            Event::OrderAcceptedWithTerms(accepted) => {
                self.accept_order(accepted.request.account, event);
            }
            // The taker of a mirror can be its source, whose fills are its prices.
            Event::OrderFilled(filled)
                if !filled.is_maker && self.valuation.is_mirror(filled.instrument) =>
            {
                self.apply_to_all(event);
                self.note_change(filled.account);
            }
            Event::OrderFilled(filled) => self.apply_to_owner(filled.account, event),
            Event::OrderClosed(closed) => self.apply_to_owner(closed.account, event),
            Event::BalanceChanged(changed) => self.apply_to_owner(changed.account, event),
            Event::LoanChanged(changed) => self.apply_to_owner(changed.account, event),
            Event::PositionChanged(changed) => self.apply_to_owner(changed.account, event),
            Event::BorrowFeeCharged(charged) => self.apply_to_owner(charged.account, event),
            Event::TransferExecuted(transfer) => self.transfer(transfer),
            Event::AssetDefined(_)
            | Event::InstrumentDefined(_)
            | Event::ContractDefined(_)
            | Event::MirrorSet(_)
            | Event::PriceModelSet(_)
            | Event::TradingCalendarSet(_)
            | Event::TradingDaySet(_) => self.change_market(event),
            Event::SourceTraded(_) => self.apply_to_all(event),
            Event::AuctionUncrossed(auction) if self.valuation.is_mirror(auction.instrument) => {
                self.apply_to_all(event);
            }
            Event::ContractPricesSet(set) if !self.valuation.is_generated(set.instrument) => {
                self.apply_to_all(event);
            }
            Event::BookChanged(_) | Event::SyntheticBookSet(_)
                if self.template[0].events.takes_prices_from_books() =>
            {
                self.apply_to_all(event);
            }
            _ => {}
        }
    }

    fn begin_command(&mut self, stamp: Stamp) {
        self.end_command();
        let is_new_second = stamp.0 / SECOND_NS > self.now.0 / SECOND_NS;
        // The prices of one second arrive in several commands, so they count together. Otherwise a hedge would have
        // a drawdown.
        if is_new_second {
            self.template.iter_mut().for_each(|part| part.events.end_command());
            self.accounts.values_mut().for_each(|account| account.measure(self.now));
        }
        self.now = self.now.max(stamp);
        if is_new_second {
            let prices = self.valuation.generated_prices(self.now);
            self.set_prices(&prices);
        }
    }

    /// Call it after the last event of a command.
    fn end_command(&mut self) {
        while let Some(id) = self.changed.pop() {
            if let Some(account) = self.accounts.get_mut(&id) {
                account.measure(self.now);
            }
        }
    }

    fn define_account(&mut self, defined: &AccountDefined) {
        let name = defined.name.as_str();
        let is_left_out = self.scope.left_out.iter().any(|other| other == name);
        if !is_left_out && !self.accounts.contains_key(&defined.account) {
            if self.accounts.len() < RANKED_ACCOUNTS_MAX {
                self.accounts.insert(defined.account, RankedAccount::new(name, &self.template));
            } else {
                self.is_incomplete = true;
            }
        }
        self.apply_to_owner(defined.account, &(*defined).into());
    }

    fn begin_round(&mut self, began: &RoundBegan) {
        for (_, account) in self.accounts.iter_mut().filter(|(id, _)| began.includes(**id)) {
            account.begin_round(began, self.now);
        }
    }

    fn accept_order(&mut self, owner: AccountId, event: &Event) {
        if self.accounts.contains_key(&owner) {
            self.set_reference_prices();
            self.apply_to_owner(owner, event);
        }
    }

    fn transfer(&mut self, transfer: &TransferExecuted) {
        if is_of_added_account(&transfer.transfer) {
            self.set_reference_prices();
        }
        self.apply_to_owner(transfer.account, &(*transfer).into());
    }

    fn set_reference_prices(&mut self) {
        let prices = self.valuation.take_reference_prices();
        if !prices.is_empty() {
            self.set_prices(&prices);
            // Holdings that have just got a value count in the return of the trades that follow.
            self.accounts.values_mut().for_each(|account| account.record_value(self.now));
        }
    }

    fn follow_trade(&mut self, trade: &Trade) {
        let held = |base| self.accounts.values().map(|account| account.size_of_holding(base)).sum();
        if let Some(price) = self.valuation.price_after(trade, held) {
            self.set_prices(&[price]);
        }
    }

    fn change_market(&mut self, event: &Event) {
        self.apply_to_all(event);
        self.valuation.apply(event);
        if matches!(event, Event::PriceModelSet(_)) {
            let prices = self.valuation.generated_prices(self.now);
            self.set_prices(&prices);
        }
    }

    fn apply_to_owner(&mut self, owner: AccountId, event: &Event) {
        if let Some(account) = self.accounts.get_mut(&owner) {
            account.apply(event, self.now);
            self.note_change(owner);
        }
    }

    fn note_change(&mut self, account: AccountId) {
        if self.changed.last() != Some(&account) {
            self.changed.push(account);
        }
    }

    fn apply_to_all(&mut self, event: &Event) {
        let now = self.now;
        self.all_trackers().for_each(|tracker| tracker.apply(event, now));
    }

    fn set_prices(&mut self, prices: &[NewPrice]) {
        let now = self.now;
        for &NewPrice { instrument, price } in prices {
            self.all_trackers().for_each(|tracker| tracker.value_at(instrument, price, now));
        }
    }

    fn all_trackers(&mut self) -> impl Iterator<Item = &mut EventTracker> {
        let of_accounts = self.accounts.values_mut().flat_map(|account| &mut account.parts);
        self.template.iter_mut().chain(of_accounts).map(|part| &mut part.events)
    }
}
