//! The figures of a ranking at one moment, and their JSON.

use std::cmp::Reverse;

use protocol::{Amount, MILLISECOND_NS, Stamp};
use serde_json::{Value, json};

use super::account::RankedAccount;
use super::{RANKED_ACCOUNTS_MAX, Ranking};
use crate::history::EquityPoint;
use crate::math::Ratio;
use crate::parts::Conversion;

/// Error: the exchange has more accounts than a ranking follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "accounts are ranked only on an exchange that has at most {RANKED_ACCOUNTS_MAX} of them: start one with fewer"
)]
pub struct TooManyAccounts;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standings {
    pub currency: String,
    pub time: Stamp,
    /// The highest return first.
    pub accounts: Vec<Standing>,
}

/// An account's result in its current round. Amounts are in the currency of the ranking.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    pub name: String,
    /// Counts from 1. Accounts with the same return share a rank.
    pub rank: usize,
    pub round: u64,
    /// `None` if the account has had no funds, like the ratios.
    pub from: Option<Stamp>,
    pub is_truncated: bool,
    pub is_added: bool,
    pub starting_funds: Vec<(String, Amount)>,
    pub value: Amount,
    pub profit: Amount,
    pub total_return: Option<Ratio>,
    pub drawdown_max: Option<Ratio>,
    pub fills: u64,
    pub fees: Amount,
    pub curve: Vec<EquityPoint>,
}

impl Ranking {
    /// Returns the figures after the last event, which must be the last of its command.
    pub fn standings(&mut self) -> Result<Standings, TooManyAccounts> {
        if self.is_incomplete {
            return Err(TooManyAccounts);
        }
        self.end_command();
        let now = self.now;
        let mut accounts =
            Vec::from_iter(self.accounts.values_mut().map(|account| Standing::of(account, now)));
        accounts.sort_by_key(|standing| Reverse(standing.total_return));
        for index in 0..accounts.len() {
            let own = accounts[index].total_return;
            accounts[index].rank = 1 + accounts.partition_point(|other| other.total_return > own);
        }
        Ok(Standings { currency: self.scope.currency.clone(), time: now, accounts })
    }
}

impl Standing {
    fn of(account: &mut RankedAccount, now: Stamp) -> Standing {
        account.end_command();
        // It measures a copy, so that the figures do not depend on when somebody has asked for them.
        let mut total = account.total.clone();
        let mut curve = account.curve.clone();
        curve.extend(total.measure(&account.parts, now));
        let mut fills = 0;
        let mut fees = 0;
        for part in &account.parts {
            let totals = part.events.tracker.totals();
            let conversion = Conversion::for_part(&account.parts, part);
            fills += totals.fills;
            fees += conversion.map_or(0, |conversion| conversion.of(totals.fees));
        }
        let spot = &account.parts[0].events;
        let funds = account.starting_funds.iter();
        let funds =
            funds.map(|(asset, amount)| (spot.tracker.prices.name(*asset).to_owned(), *amount));
        let growth = Some(total.growth).filter(|growth| growth.is_defined);
        Standing {
            name: spot.name.clone(),
            rank: 0,
            round: account.round,
            from: total.from,
            is_truncated: account.is_truncated,
            is_added: account.is_added,
            starting_funds: funds.collect(),
            value: Amount(total.value),
            profit: total.profit(),
            total_return: growth.map(|growth| growth.total_return()),
            drawdown_max: growth.map(|growth| growth.drawdown_max),
            fills,
            fees: Amount(fees),
            curve,
        }
    }

    fn to_json(&self, has_curve: bool) -> Value {
        let funds = self.starting_funds.iter();
        let funds =
            Value::from_iter(funds.map(|(asset, amount)| (asset.as_str(), amount.to_string())));
        let mut json = json!({
            "rank": self.rank,
            "name": self.name,
            "round": self.round,
            "from": self.from.map(milliseconds),
            "truncated": self.is_truncated,
            "isAdded": self.is_added,
            "startingFunds": funds,
            "value": self.value.to_string(),
            "profit": self.profit.to_string(),
            "return": self.total_return.map(|ratio| ratio.to_string()),
            "maxDrawdown": self.drawdown_max.map(|ratio| ratio.to_string()),
            "fills": self.fills,
            "fees": self.fees.to_string(),
        });
        if has_curve {
            json["curve"] = json!({
                "times": Vec::from_iter(self.curve.iter().map(|point| milliseconds(point.time))),
                "returns": Vec::from_iter(self.curve.iter().map(|point| point.total_return.to_string())),
            });
        }
        json
    }
}

impl Standings {
    /// The object of docs/reference/accounts.md.
    pub fn to_json(&self, has_curves: bool) -> Value {
        let accounts = self.accounts.iter().map(|standing| standing.to_json(has_curves));
        json!({
            "quote": self.currency,
            "time": milliseconds(self.time),
            "accountsMax": RANKED_ACCOUNTS_MAX,
            "accounts": Vec::from_iter(accounts),
        })
    }
}

fn milliseconds(stamp: Stamp) -> u64 {
    stamp.0 / MILLISECOND_NS
}
