//! Checks of the history against the log, as pure functions.
//!
//! Log time is under test, so no check uses it to tell when a command was executed. The order of the
//! log does that: a command was executed after every command before it had been sent.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};

use crate::history::{Call, FillList, History, Order, Outcome, Query, Stream, is_futures};
use crate::log::{Log, Position};
use crate::record::{Ms, seconds};
use crate::verdicts::Check;

/// Log time stays this close to the majority's clock, so each deadline has this margin.
const CLOCK_MARGIN_MS: Ms = 2_000;
/// Admin commands, steps of a revert and cancels on disconnect expire this long after a node got them.
const EXPIRY_MS: Ms = 5_000;
/// The latest time at which such a command may be executed, counted from then.
pub(crate) const LATE_MS: Ms = EXPIRY_MS + CLOCK_MARGIN_MS;
/// A running node reads a request within this time.
const READ_MS: Ms = 1_500;
/// An isolated node ends its user streams after about 3 s. The rest is for a busy machine.
pub(crate) const ISOLATION_NOTICED_MS: Ms = 6_000;

/// One case of a check, with the text of its failure if it failed.
pub(crate) type Verdict = (Check, Option<String>);

pub(crate) fn check(history: &History, log: &Log) -> Vec<Verdict> {
    let mut checker = Checker::new(history, log);
    history.orders.iter().for_each(|order| checker.order(order));
    history.deposits.iter().for_each(|(id, call)| checker.deposit(id, *call));
    history.queries.iter().for_each(|query| checker.query(query));
    history.streams.iter().for_each(|stream| checker.stream(stream));
    history.fill_lists.iter().for_each(|list| checker.fills(list));
    history.fix_orders.iter().for_each(|(name, id)| checker.fix_order(name, *id));
    checker.disconnects();
    checker.reverts();
    checker.isolations();
    checker.verdicts
}

struct Checker<'a> {
    history: &'a History,
    log: &'a Log,
    /// By client order id: the ids under which a client's request was accepted.
    ids: HashMap<&'a str, Vec<u64>>,
    /// By account: when each acknowledged order was sent, and its id.
    acknowledged: HashMap<&'a str, Vec<(Ms, u64)>>,
    /// By position: the latest time at which an order up to there was sent.
    sent_by: BTreeMap<Position, Ms>,
    verdicts: Vec<Verdict>,
}

impl<'a> Checker<'a> {
    fn new(history: &'a History, log: &'a Log) -> Checker<'a> {
        let sent: HashMap<&str, Ms> =
            history.orders.iter().map(|it| (it.name.as_str(), it.call.sent)).collect();
        let (mut ids, mut sent_by) = (HashMap::<_, Vec<u64>>::new(), BTreeMap::new());
        let mut latest = 0;
        for (id, order) in &log.orders {
            // A futures order that a revert restores looks like a client's, so only its place tells.
            let earlier = ids.get(order.name.as_str()).map(|it| log.orders[&it[0]].position);
            let follows_revert =
                |earlier| log.reverts.iter().any(|it| (earlier..order.position).contains(it));
            if earlier.is_some_and(|it| {
                order.is_restored || is_futures(&order.account) && follows_revert(it)
            }) {
                continue;
            }
            ids.entry(order.name.as_str()).or_default().push(*id);
            latest = sent.get(order.name.as_str()).map_or(latest, |sent| latest.max(*sent));
            sent_by.insert(order.position, latest);
        }
        let mut acknowledged = HashMap::<_, Vec<_>>::new();
        for order in &history.orders {
            let of_account = acknowledged.entry(order.account.as_str()).or_default();
            of_account.extend(order.id.map(|id| (order.call.sent, id)));
        }
        Checker { history, log, ids, acknowledged, sent_by, verdicts: Vec::new() }
    }

    fn expect(&mut self, check: Check, holds: bool, failure: impl FnOnce() -> String) {
        self.verdicts.push((check, (!holds).then(failure)));
    }

    /// The command at this position was executed at this time or later.
    fn executed_after(&self, position: Position) -> Ms {
        self.sent_by.range(..=position).next_back().map_or(0, |(_, sent)| *sent)
    }

    /// The latest time at which a command that was sent at `sent` may be executed. A paused node gets
    /// it only when it runs again.
    fn latest(&self, node: usize, sent: Ms) -> Ms {
        let mut received = sent;
        for pause in self.history.pauses.iter().filter(|it| it.node == node) {
            if pause.from <= received + READ_MS && received <= pause.to {
                received = pause.to;
            }
        }
        received + LATE_MS
    }

    fn in_time(&mut self, check: Check, what: &str, position: Option<Position>, latest: Ms) {
        let executed = position.map_or(0, |it| self.executed_after(it));
        self.expect(check, executed <= latest, || {
            let (executed, latest) = (seconds(executed), seconds(latest));
            format!("{what} was executed after {executed}; allowed: until {latest}")
        });
    }

    /// Checks the guarantees that hold for every command. `is_there`: the log has it as it was acknowledged.
    fn outcome(&mut self, what: &str, outcome: Outcome, executions: usize, is_there: bool) {
        self.expect(Check::Once, executions <= 1, || format!("{what}: {executions} times"));
        match outcome {
            Outcome::Acknowledged => {
                self.expect(Check::Durable, is_there, || format!("{what} is missing"));
            }
            Outcome::Rejected => self.expect(Check::RejectedStaysOut, executions == 0, || {
                format!("{what} is in the log")
            }),
            Outcome::Unknown => {}
        }
    }

    fn order(&mut self, order: &Order) {
        let (what, call) = (describe(&format!("order {}", order.name), order.call), order.call);
        let ids = self.ids.get(order.name.as_str()).cloned().unwrap_or_default();
        self.outcome(&what, call.outcome, ids.len(), order.id.is_some_and(|it| ids.contains(&it)));
        let position = ids.first().and_then(|id| self.log.orders.get(id)).map(|it| it.position);
        self.in_time(Check::OrderInTime, &what, position, order.deadline + CLOCK_MARGIN_MS);
        if order.has_deleted_key {
            self.expect(Check::DeletedKey, ids.is_empty(), || format!("{what} was executed"));
        }
        if let Some(stamp) = order.stamp {
            let allowed = call.sent - CLOCK_MARGIN_MS..=call.responded + CLOCK_MARGIN_MS;
            self.expect(Check::LogTime, allowed.contains(&stamp), || {
                format!("{what} has a time that is off by {}", seconds(stamp - call.sent))
            });
        }
    }

    fn deposit(&mut self, id: &str, call: Call) {
        let what = describe(&format!("deposit {id}"), call);
        let positions = self.log.deposits.get(id).map_or(&[][..], Vec::as_slice);
        self.outcome(&what, call.outcome, positions.len(), !positions.is_empty());
        let latest = self.latest(call.node, call.sent);
        self.in_time(Check::AdminInTime, &what, positions.first().copied(), latest);
    }

    fn query(&mut self, query: &Query) {
        let Query { order, call, found } = query;
        let what = || describe(&format!("the query for order {}", order.name), *call);
        if let Some(id) = found {
            let is_there = self.log.orders.get(id).is_some_and(|it| it.name == order.name);
            self.expect(Check::Durable, is_there, || format!("{} gave an unknown order", what()));
        }
        if order.call.outcome == Outcome::Acknowledged {
            self.expect(Check::NotFoundTrue, found.is_some(), || format!("{} got -2013", what()));
        } else if found.is_none() && call.sent > order.deadline + CLOCK_MARGIN_MS {
            let is_absent = !self.ids.contains_key(order.name.as_str());
            self.expect(Check::NotFoundFinal, is_absent, || {
                format!("{} got -2013, and the order is in the log", what())
            });
        }
    }

    /// From its subscription on, a stream must have its account's orders without a gap.
    fn stream(&mut self, stream: &Stream) {
        let Stream { account, subscription, orders, .. } = stream;
        let acknowledged = self.acknowledged.get(account.as_str()).map_or(&[][..], Vec::as_slice);
        let later =
            &acknowledged[acknowledged.partition_point(|it| it.0 <= subscription.responded)..];
        // It must have the first and the last order that were sent later, unless it ended before.
        let due = [later.first(), later.last()].into_iter().flatten().map(|it| it.1);
        let due = Vec::from_iter(due.filter(|id| stream.lasted || Some(id) <= orders.last()));
        let all = || due.iter().chain(orders).copied();
        let (Some(first), Some(last)) = (all().min(), all().max()) else { return };
        let logged = self.log.orders.range(first..=last).filter(|(_, it)| it.account == *account);
        let logged: Vec<u64> = logged.map(|(id, _)| *id).collect();
        self.expect(Check::StreamComplete, logged == *orders, || {
            let at = logged.iter().zip(orders).take_while(|(left, right)| left == right).count();
            let what = describe(&format!("the subscription of {account}"), *subscription);
            format!("{what} has order {:?} where the log has {:?}", orders.get(at), logged.get(at))
        });
    }

    /// A list has only fills of the log, each once, and lacks none between its first and its last trade.
    fn fills(&mut self, FillList { node, account, fills }: &FillList) {
        let (Some(first), Some(last)) = (fills.first(), fills.last()) else { return };
        let logged = self.log.fills.get(account).map_or(&[][..], Vec::as_slice);
        let logged = Vec::from_iter(
            logged.iter().filter(|it| (first.trade..=last.trade).contains(&it.trade)),
        );
        let wrong = fills
            .iter()
            .enumerate()
            .find(|(at, it)| !logged.contains(it) || fills[..*at].contains(it));
        // The limit may fall between the two fills of a self-trade.
        let missing = logged
            .iter()
            .find(|it| ![first.trade, last.trade].contains(&it.trade) && !fills.contains(it));
        self.expect(Check::Fills, wrong.is_none() && missing.is_none(), || {
            format!("the fills of {account} at node {node}: wrong {wrong:?}, missing {missing:?}")
        });
    }

    fn fix_order(&mut self, name: &str, told: Option<u64>) {
        let ids = self.ids.get(name).cloned().unwrap_or_default();
        let holds = told.map_or(ids.len() <= 1, |id| ids == [id]);
        self.expect(Check::FixOnce, holds, || {
            format!("order {name} was reported as {told:?}, and the log has {ids:?}")
        });
    }

    fn disconnects(&mut self) {
        for it in &self.history.disconnects {
            let what = format!("the disconnect from node {} at {}", it.node, seconds(it.at));
            let position = self.log.disconnect_cancels.get(&it.order).copied();
            self.in_time(Check::DisconnectInTime, &what, position, self.latest(it.node, it.at));
        }
    }

    /// Requests for reverts are seconds apart, so each step belongs to the last request before it. For a step
    /// that is executed at once, the newest order before it may have been sent `READ_MS` before the request.
    fn reverts(&mut self) {
        let reverts = &self.history.reverts;
        for (index, &(node, sent)) in reverts.iter().enumerate() {
            let next = reverts.get(index + 1).map_or(Ms::MAX, |it| it.1 - READ_MS);
            let is_own = |it: &&Position| (sent..next).contains(&self.executed_after(**it));
            let position = self.log.reverts.iter().rfind(is_own).copied();
            let what = format!("the revert at node {node}, sent at {},", seconds(sent));
            self.in_time(Check::RevertInTime, &what, position, self.latest(node, sent));
        }
    }

    fn isolations(&mut self) {
        let history = self.history;
        for span in &history.isolations {
            let noticed = span.from + ISOLATION_NOTICED_MS;
            let since = format!("node {} was isolated at {}", span.node, seconds(span.from));
            for stream in history.streams.iter().filter(|it| it.subscription.node == span.node) {
                if stream.subscription.responded < noticed && stream.closed > span.from {
                    self.expect(Check::IsolatedClosesStreams, stream.closed <= noticed, || {
                        format!("{since}; its stream was open until {}", seconds(stream.closed))
                    });
                }
            }
            for call in history.subscriptions.iter().filter(|it| it.node == span.node) {
                if noticed < call.sent && call.responded < span.to {
                    let is_rejected = call.outcome != Outcome::Acknowledged;
                    self.expect(Check::IsolatedRejectsStreams, is_rejected, || {
                        format!("{since}, and accepted a subscription at {}", seconds(call.sent))
                    });
                }
            }
        }
    }
}

fn describe(what: &str, call: Call) -> String {
    format!("{what} (node {}, sent at {})", call.node, seconds(call.sent))
}
