//! The rules of one gateway with their counters, and the decision of what happens to a request or an event. It
//! reads no clock and does no I/O.

use std::time::Duration;

use binance_api::params::Params;
use gateway_core::numbered::NumberedList;
use gateway_core::state::limits::LimitScope;
use tokio::time::Instant;

use crate::draw::Draws;
use crate::rule::Rule;
use crate::rule::describe::{clock, time};
use crate::rule::target::{Target, fits, opens_position};
use crate::rule::types::{Action, Api, Executed, Failure, NamedError, Selection, Via};

/// The number of hits that a rule keeps in memory.
const HITS_KEPT: usize = 1_000;
pub(crate) const RULES_MAX: usize = 64;
/// How long a rate limit lasts if its rule has no `for`.
const WAIT_DEFAULT: Duration = Duration::from_secs(1);
/// With `escalate`, requests that come this long after the first 429 get a ban.
const BAN_AFTER: Duration = Duration::from_secs(1);

/// A request, a socket or an event that rules may match.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Subject<'a> {
    pub(crate) kind: Kind<'a>,
    pub(crate) via: Via,
    pub(crate) api: Api,
    pub(crate) lane: Option<&'a str>,
    /// A socket may be used by several accounts, and a request may name several symbols.
    pub(crate) accounts: &'a [String],
    pub(crate) symbols: &'a [String],
    /// The parameters of a request.
    pub(crate) params: Option<&'a Params<'a>>,
    /// When its socket was opened.
    pub(crate) opened: Option<Instant>,
    pub(crate) allows: Allows,
}

/// Tells whether an action has an effect on a subject in its protocol. If not, its rule does not match.
pub(crate) type Allows = fn(&Action) -> bool;

/// Every action has an effect.
pub(crate) const ALL_ACTIONS: Allows = |_| true;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind<'a> {
    Request {
        method: &'a str,
        path: Option<&'a str>,
        changes_orders: bool,
    },
    Handshake,
    OpenSocket,
    /// A response that is about to be sent on a socket.
    Response,
    User {
        event: &'a str,
        execution: &'a str,
    },
    Stream(&'a str),
}

/// A rule that is in force, or has ended and was not removed yet.
#[derive(Debug)]
pub(crate) struct Entry {
    /// It is never reused, unlike the name.
    pub(crate) id: u64,
    pub(crate) name: String,
    pub(crate) rule: Rule,
    pub(crate) matched: u64,
    pub(crate) hit: u64,
    /// The newest hits as JSON.
    pub(crate) hits: NumberedList<String, HITS_KEPT>,
    /// It has done all that it ever will.
    pub(crate) is_spent: bool,
    added: Instant,
    first_hit: Option<Instant>,
}

/// One hit of a rule, which is logged once its outcome is known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RuleHit {
    pub(crate) id: u64,
    pub(crate) name: String,
    pub(crate) match_number: u64,
    /// What the rule did. It is `None` for the exclusive rule, whose effect depends on the subject.
    pub(crate) effect: Option<String>,
}

/// What the rules do to one subject.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) hits: Vec<RuleHit>,
    pub(crate) exclusive: Option<Action>,
    /// How long the exclusive rule still lasts.
    pub(crate) wait: Duration,
    pub(crate) before: Duration,
    pub(crate) after: Duration,
    pub(crate) clock_ms: i64,
    /// The id of the `lag` rule whose views a query reads.
    pub(crate) stale: Option<u64>,
    pub(crate) adds_fields: bool,
}

impl Plan {
    /// Returns the name of the rule with the largest effect.
    pub(crate) fn rule(&self) -> Option<&str> {
        let exclusive = self.hits.iter().find(|it| it.effect.is_none());
        exclusive.or(self.hits.first()).map(|it| it.name.as_str())
    }

    /// Returns whether a request reaches the exchange.
    pub(crate) const fn executed(&self) -> Executed {
        match self.exclusive {
            Some(Action::Fail { executed, .. } | Action::Cut { executed, .. }) => executed,
            _ => Executed::Yes,
        }
    }

    /// Returns how long the response to a request, or what replaces it, is held back.
    pub(crate) fn response_delay(&self) -> Duration {
        match self.exclusive {
            Some(Action::Fail { hold, .. } | Action::Cut { hold, .. }) => hold + self.after,
            _ => self.after,
        }
    }
}

/// The rules, in the order in which they were added.
#[derive(Debug, Default)]
pub(crate) struct RuleSet {
    pub(crate) entries: Vec<Entry>,
    seed: u64,
    added: u64,
}

impl RuleSet {
    pub(crate) fn new(seed: u64) -> RuleSet {
        RuleSet { seed, ..RuleSet::default() }
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Entry> {
        self.entries.iter().find(|it| it.name == name)
    }

    /// Returns the new rule's id.
    pub(crate) fn add(&mut self, name: &str, rule: Rule, now: Instant) -> u64 {
        self.added += 1;
        self.entries.push(Entry {
            id: self.added,
            name: name.to_owned(),
            rule,
            matched: 0,
            hit: 0,
            hits: NumberedList::default(),
            is_spent: false,
            added: now,
            first_hit: None,
        });
        self.added
    }

    /// Counts the subject for every rule that matches it, and returns what those that hit do. With `only`, the
    /// other rules are left out.
    pub(crate) fn decide(
        &mut self,
        subject: &Subject<'_>,
        only: Option<u64>,
        now: Instant,
    ) -> Plan {
        let mut plan = Plan::default();
        for index in 0..self.entries.len() {
            let entry = &self.entries[index];
            if only.is_some_and(|id| id != entry.id)
                || !self.is_active(entry, now)
                || !entry.matches(subject)
            {
                continue;
            }
            let entry = &mut self.entries[index];
            entry.matched += 1;
            let draws = Draws { seed: self.seed, rule: &entry.name, number: entry.matched };
            let is_selected = match entry.rule.selection {
                Selection::From(first) => entry.matched >= first,
                Selection::Every(every) => entry.matched.is_multiple_of(every),
                Selection::Chance(chance) => draws.is_hit(chance),
            };
            if is_selected && !(entry.rule.action.is_exclusive() && plan.exclusive.is_some()) {
                entry.hit += 1;
                let since = now - *entry.first_hit.get_or_insert(now);
                entry.add_to(&mut plan, &draws, since);
            }
        }
        plan
    }

    fn is_active(&self, entry: &Entry, now: Instant) -> bool {
        let has_hit = |name| self.get(name).is_some_and(|it| it.hit > 0);
        !entry.has_ended(now) && entry.rule.since.as_deref().is_none_or(has_hit)
    }

    /// Whether a `silence` rule without pings covers this socket.
    pub(crate) fn mutes(&self, socket: &Subject<'_>, now: Instant) -> bool {
        let is_mute = |it: &&Entry| it.rule.action == Action::Silence { pings: false };
        let covers = |it: &Entry| it.hit > 0 || it.rule.on.contains(&Target::Connect);
        let mut entries = self.entries.iter().filter(is_mute);
        entries.any(|it| self.is_active(it, now) && covers(it) && it.passes_filters(socket))
    }

    /// Whether a rule announces maintenance to the clients of this lane.
    pub(crate) fn is_in_maintenance(&self, lane: Option<&str>, now: Instant) -> bool {
        self.entries.iter().any(|it| {
            let Action::Fail { failure: Failure::Named { error, .. }, .. } = it.rule.action else {
                return false;
            };
            let is_of_lane = it.rule.lane.is_none() || it.rule.lane.as_deref() == lane;
            let is_of_spot = it.rule.api != Some(Api::Futures);
            error == NamedError::Maintenance && is_of_lane && is_of_spot && self.is_active(it, now)
        })
    }
}

impl Entry {
    pub(crate) fn has_ended(&self, now: Instant) -> bool {
        let ends = self.first_hit.zip(self.rule.lasts).map(|(first, lasts)| first + lasts);
        self.is_spent
            || self.rule.times.is_some_and(|times| self.hit >= times)
            || ends.is_some_and(|ends| now >= ends)
    }

    fn matches(&self, subject: &Subject<'_>) -> bool {
        let symbol = self.rule.symbol.as_ref();
        let has_param = |(name, value): &(String, String)| {
            subject
                .params
                .and_then(|it| it.get(name))
                .is_some_and(|it| it.eq_ignore_ascii_case(value))
        };
        self.passes_filters(subject)
            && self.rule.params.iter().all(has_param)
            && (subject.allows)(&self.rule.action)
            && symbol.is_none_or(|it| subject.symbols.contains(it))
            && self.rule.on.iter().any(|target| self.covers(target, subject))
    }

    /// Checks the conditions on the client.
    fn passes_filters(&self, subject: &Subject<'_>) -> bool {
        let Rule { account, lane, via, api, action, .. } = &self.rule;
        let was_open = subject.opened.is_some_and(|opened| opened <= self.added);
        account.as_ref().is_none_or(|it| subject.accounts.contains(it))
            && lane.as_deref().is_none_or(|it| subject.lane == Some(it))
            && via.is_none_or(|it| it == subject.via)
            && api.is_none_or(|it| it == subject.api)
            && (was_open || !matches!(action, Action::Silence { .. }))
    }

    fn covers(&self, target: &Target, subject: &Subject<'_>) -> bool {
        let kind = subject.kind;
        match (target, kind) {
            (Target::Connect, _) => match self.rule.action {
                Action::Cut { .. } | Action::Expire | Action::Shutdown { .. } => {
                    kind == Kind::OpenSocket
                }
                Action::Silence { .. } => {
                    matches!(kind, Kind::Response | Kind::User { .. } | Kind::Stream(_))
                }
                _ => kind == Kind::Handshake,
            },
            (_, Kind::Request { changes_orders: true, .. })
                if matches!(self.rule.action, Action::Lag(_)) =>
            {
                false
            }
            (Target::Method(name), Kind::Request { method, .. }) => name == method,
            (Target::Path(name), Kind::Request { path, .. }) => Some(name.as_str()) == path,
            (Target::Trade, Kind::Request { changes_orders, .. }) => changes_orders,
            (Target::Opening, Kind::Request { method, .. }) => {
                subject.api == LimitScope::Futures
                    && subject.params.is_some_and(|it| opens_position(method, it))
            }
            (Target::Query, Kind::Request { changes_orders, .. }) => !changes_orders,
            (Target::AnyRequest, Kind::Request { .. }) => true,
            (Target::User(name), Kind::User { event, execution }) => {
                name.as_ref().is_none_or(|it| it == event || it == execution)
            }
            (Target::Stream(pattern), Kind::Stream(name)) => fits(pattern, name),
            _ => false,
        }
    }

    /// `since` is the time since its first hit.
    fn add_to(&self, plan: &mut Plan, draws: &Draws<'_>, since: Duration) {
        let effect = match &self.rule.action {
            Action::Delay { before, after } => {
                let (before, after) =
                    (draws.delay("before", *before), draws.delay("after", *after));
                (plan.before, plan.after) = (plan.before + before, plan.after + after);
                Some(format!("delayed by {}", time(before + after)))
            }
            Action::Lag(by) => {
                plan.stale.get_or_insert(self.id);
                Some(format!("read the state of {} earlier", time(*by)))
            }
            Action::Clock(ms) => {
                plan.clock_ms += ms;
                Some(clock(*ms))
            }
            Action::Novelty => {
                plan.adds_fields = true;
                Some("unknown fields were added".to_owned())
            }
            exclusive => {
                plan.exclusive = Some(escalated(exclusive.clone(), since));
                plan.wait = self.rule.lasts.map_or(WAIT_DEFAULT, |it| it.saturating_sub(since));
                None
            }
        };
        let name = self.name.clone();
        plan.hits.push(RuleHit { id: self.id, name, match_number: self.matched, effect });
    }
}

fn escalated(mut action: Action, since_first_hit: Duration) -> Action {
    if let Action::Fail { failure: Failure::Named { error, status, escalates: true }, .. } =
        &mut action
        && since_first_hit > BAN_AFTER
    {
        (*error, *status) = (NamedError::Ban, 418);
    }
    action
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const ORDER: Subject<'static> = Subject {
        kind: Kind::Request { method: "order.place", path: None, changes_orders: true },
        via: Via::Socket,
        api: Api::Spot,
        lane: None,
        accounts: &[],
        symbols: &[],
        params: None,
        opened: None,
        allows: ALL_ACTIONS,
    };

    fn rule_set(seed: u64, rules: &[(&str, Value)]) -> RuleSet {
        let mut set = RuleSet::new(seed);
        for (name, more) in rules {
            let mut rule = json!({ "on": "trade", "do": "fail", "as": "weight" });
            rule.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            set.add(name, Rule::parse(rule.as_object().unwrap().clone()).unwrap(), Instant::now());
        }
        set
    }

    /// Returns the numbers of the requests that the rule hits, of one request a second.
    fn hits_of(name: &str, mut set: RuleSet, requests: u64) -> Vec<u64> {
        let start = Instant::now();
        let mut plan = |number| set.decide(&ORDER, None, start + Duration::from_secs(number));
        (1..=requests).filter(|it| plan(*it).hits.iter().any(|hit| hit.name == name)).collect()
    }

    #[test]
    fn a_rule_with_params_matches_only_requests_that_have_them() {
        let mut set =
            rule_set(0, &[("r", json!({ "params": { "side": "SELL", "type": "LIMIT" } }))]);
        for (query, hits) in
            [("side=sell&type=LIMIT", 1), ("side=BUY&type=LIMIT", 0), ("side=SELL", 0)]
        {
            let params = Params::of_rest(query, "").unwrap();
            let plan =
                set.decide(&Subject { params: Some(&params), ..ORDER }, None, Instant::now());
            assert_eq!(plan.hits.len(), hits, "{query}");
        }
    }

    #[test]
    fn a_rule_with_since_waits_for_a_hit_of_the_other() {
        let set =
            rule_set(0, &[("first", json!({ "nth": 3 })), ("r", json!({ "since": "first" }))]);
        assert_eq!(hits_of("r", set, 5), [4, 5]);
    }

    #[test]
    fn a_rule_hits_the_matches_that_it_selects() {
        let check = |more: Value, expected: &[u64]| {
            assert_eq!(hits_of("r", rule_set(0, &[("r", more.clone())]), 7), expected, "{more}");
        };
        check(json!({}), &[1, 2, 3, 4, 5, 6, 7]);
        check(json!({ "times": 2 }), &[1, 2]);
        check(json!({ "nth": 3 }), &[3]);
        check(json!({ "nth": 3, "times": 2 }), &[3, 4]);
        check(json!({ "nth": 2, "for": "3s" }), &[2, 3, 4]);
        check(json!({ "every": 3 }), &[3, 6]);
        check(json!({ "every": 2, "times": 2 }), &[2, 4]);
        check(json!({ "via": "rest" }), &[]);
        check(json!({ "account": "bot" }), &[]);
        check(json!({ "lane": "bot" }), &[]);
        check(json!({ "symbol": "BTCUSDT" }), &[]);
        check(json!({ "on": "query" }), &[]);
        check(json!({ "on": ["order.cancel", "order.place"], "times": 1 }), &[1]);
    }

    #[test]
    fn draws_depend_on_the_seed_and_not_on_other_rules() {
        let chance = ("r", json!({ "chance": "0.3" }));
        let alone = hits_of("r", rule_set(5, std::slice::from_ref(&chance)), 200);
        let delay =
            ("d", json!({ "do": "delay", "as": null, "before": "1ms..9ms", "chance": "0.5" }));
        assert_eq!(hits_of("r", rule_set(5, &[delay, chance.clone()]), 200), alone);
        assert_ne!(hits_of("r", rule_set(6, std::slice::from_ref(&chance)), 200), alone);
        let behind = hits_of("r", rule_set(5, &[("first", json!({ "times": 100 })), chance]), 200);
        assert_eq!(behind, alone.into_iter().filter(|it| *it > 100).collect::<Vec<_>>());
    }

    #[test]
    fn a_rate_limit_lasts_as_long_as_its_rule_and_can_become_a_ban() {
        let mut set = rule_set(0, &[("r", json!({ "for": "10s", "escalate": true }))]);
        let start = Instant::now();
        let mut at = |ms| {
            let plan = set.decide(&ORDER, None, start + Duration::from_millis(ms));
            let Action::Fail { failure: Failure::Named { status, .. }, .. } = plan.exclusive?
            else {
                return None;
            };
            Some((status, plan.wait.as_millis()))
        };
        let seen = [at(0), at(900), at(4_000), at(10_000)];
        assert_eq!(seen, [Some((429, 10_000)), Some((429, 9_100)), Some((418, 6_000)), None]);
    }
}
