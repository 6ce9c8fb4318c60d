//! The log of a node, parsed from the text of `outcry replay --story`.

use std::collections::{BTreeMap, HashMap};

use crate::history::{Fill, is_futures};

/// The position of a command in the log, counted from 1.
pub(crate) type Position = usize;

#[derive(Debug, Clone)]
pub(crate) struct Accepted {
    pub(crate) position: Position,
    pub(crate) account: String,
    pub(crate) name: String,
    /// A revert placed it again, under the client order id of an earlier order.
    pub(crate) is_restored: bool,
}

/// The executed commands. Rejected and expired commands leave no trace here.
#[derive(Debug, Default)]
pub(crate) struct Log {
    /// By order id.
    pub(crate) orders: BTreeMap<u64, Accepted>,
    /// By the id of the deposit.
    pub(crate) deposits: HashMap<String, Vec<Position>>,
    /// By order id: where a disconnect canceled it.
    pub(crate) disconnect_cancels: HashMap<u64, Position>,
    /// The first step of each revert, which cancels all orders.
    pub(crate) reverts: Vec<Position>,
    /// The ids of the spot trades.
    pub(crate) trades: Vec<u64>,
    /// By account.
    pub(crate) fills: HashMap<String, Vec<Fill>>,
}

impl Log {
    pub(crate) fn parse(story: &str) -> Log {
        let (mut log, mut position, mut command) = (Log::default(), 0, "");
        for line in story.lines() {
            if let Some(event) = line.strip_prefix("  ") {
                log.add(position, command, event.strip_prefix("then ").unwrap_or(event));
            } else if let Some(next) = line.strip_prefix("> ").filter(|it| !it.starts_with("time"))
            {
                (position, command) = (position + 1, next);
            }
        }
        log
    }

    fn add(&mut self, position: Position, command: &str, event: &str) {
        let words: Vec<&str> = event.split(' ').collect();
        let marked = |mark: &str| words.iter().find_map(|it| it.strip_prefix(mark));
        let number = |mark: &str| marked(mark).and_then(|it| it.parse::<u64>().ok());
        match (words.as_slice(), number("#")) {
            (["accepted", _, account, ..], Some(id)) => {
                let (account, name) = (account.to_string(), marked("id=").unwrap_or("").to_owned());
                let is_restored = command.contains(" without_terms");
                self.orders.insert(id, Accepted { position, account, name, is_restored });
            }
            (["canceled", ..], Some(id))
                if command.contains(" disconnect") || command.contains(" orders=") =>
            {
                self.disconnect_cancels.insert(id, position);
            }
            (["expired", ..], _) if command.starts_with("mass cancel all") => {
                self.reverts.extend(Some(position).filter(|it| self.reverts.last() != Some(it)));
            }
            (["deposit", ..], _) => {
                if let Some(id) = command.split(' ').skip_while(|it| *it != "as").nth(1) {
                    self.deposits.entry(id.to_owned()).or_default().push(position);
                }
            }
            (["trade", ..], _) => {
                let orders = words.iter().filter_map(|it| it.strip_prefix('#')?.parse().ok());
                self.add_trade(number("$").unwrap_or(0), orders);
            }
            _ => {}
        }
    }

    fn add_trade(&mut self, trade: u64, orders: impl Iterator<Item = u64>) {
        let mut is_spot = true;
        for order in orders {
            let Some(Accepted { account, .. }) = self.orders.get(&order) else { continue };
            is_spot &= !is_futures(account);
            self.fills.entry(account.clone()).or_default().push(Fill { trade, order });
        }
        self.trades.extend(is_spot.then_some(trade));
    }
}

/// The newest rules version in the output of `outcry replay`.
pub(crate) fn rules_version(replay: &str) -> Option<u64> {
    let version = |line: &str| line.strip_prefix("  rules ")?.strip_suffix(" stand")?.parse().ok();
    replay.lines().rev().find_map(version)
}

/// The number that follows `word` in a line.
pub(crate) fn number_after(word: &str, line: &str) -> Option<u64> {
    line.split([' ', ',']).skip_while(|it| *it != word).nth(1)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_rules_version_counts() {
        let replay =
            "1 genesis\n  rules 3 stand\n2 rules 4\n  rules 4 stand\n  rules BTCUSDT none\n";
        assert_eq!((rules_version(replay), rules_version("1 tick\n")), (Some(4), None));
        assert_eq!(number_after("sequence", "index 1 sequence 17, schema 0b"), Some(17));
    }
}
