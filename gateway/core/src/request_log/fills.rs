//! Finds the fills that a bot cannot know of: it has no user data stream, and has not asked since.

use std::collections::BTreeMap;

use accounts::Fill;
use methods::{Kind, Method};
use protocol::{AccountId, MINUTE_NS, Stamp};

use super::problems::Problem;
use crate::state::Views;

/// A bot that has asked before may take this long to ask again.
const POLL_INTERVAL_MAX_NS: u64 = 5 * MINUTE_NS;
/// Only the newest fills in each symbol are read, because older ones may be on the disk.
const FILLS_MAX: usize = 4_000;

/// What the bots of each account have done to learn of their fills.
#[derive(Debug, Default)]
pub(super) struct Knowledge(BTreeMap<AccountId, Learned>);

#[derive(Debug, Default)]
struct Learned {
    has_stream: bool,
    first_order: Option<Stamp>,
    /// The last query about the account after that order.
    last_query: Option<Stamp>,
}

impl Knowledge {
    pub(super) fn listen(&mut self, account: AccountId) {
        self.0.entry(account).or_default().has_stream = true;
    }

    /// Takes a request that has succeeded.
    pub(super) fn follow(&mut self, account: AccountId, method: Method, time: Stamp) {
        let learned = self.0.entry(account).or_default();
        let kind = method.kind();
        if kind.creates_orders() {
            learned.first_order.get_or_insert(time);
        } else if matches!(method, Method::Subscribe | Method::SubscribeWithSignature) {
            learned.has_stream = true;
        } else if matches!(kind, Kind::OrderQuery | Kind::AccountQuery | Kind::Cancel) {
            learned.last_query = learned.first_order.map(|_| time);
        }
    }

    pub(super) fn has_orders(&self) -> bool {
        self.0.values().any(|learned| learned.first_order.is_some())
    }

    /// The accounts that bots have used.
    pub(super) fn accounts(&self) -> impl Iterator<Item = AccountId> {
        self.0.keys().copied()
    }

    pub(super) fn missed_fills(&self, views: &Views) -> impl Iterator<Item = Problem> {
        self.0.iter().filter_map(|(account, learned)| learned.missed_fills(*account, views))
    }
}

impl Learned {
    fn missed_fills(&self, account: AccountId, views: &Views) -> Option<Problem> {
        let since = self.last_query.or(self.first_order).filter(|_| !self.has_stream)?;
        let account = views.accounts.account(account)?;
        // The response to an order has the fills that it gets at once.
        let is_later = |fill: &Fill| {
            fill.is_maker
                || views
                    .accounts
                    .any_order(fill.order)
                    .is_some_and(|order| order.created < fill.stamp)
        };
        let mut times = Vec::new();
        for activity in views.market.all_instruments().filter_map(|market| account.on(market.id)) {
            let newer = activity.fills.iter().rev().take_while(|fill| fill.stamp > since);
            times.extend(newer.take(FILLS_MAX).filter(is_later).map(|fill| fill.stamp));
        }
        let waited_ns = views.stamp.0.saturating_sub(times.iter().min()?.0);
        if self.last_query.is_some() && waited_ns < POLL_INTERVAL_MAX_NS {
            return None;
        }
        let text =
            format!("an order of {} was filled, and the bot never learned of it", account.name);
        let advice = "subscribe to user data, or query the orders";
        Some(Problem { count: times.len() as u64, ..Problem::new("fill", text, advice) })
    }
}
