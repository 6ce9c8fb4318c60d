//! Runs the steps of a scenario in their order.

use anyhow::Result;
use methods::Method;

use super::calm_steps::CalmSteps;
use super::setup::{Attempt, Setup};
use super::signals::requests;
use crate::judge::Habits;
use crate::judge::transcript::Transcript;
use crate::record::{Kind, Request, Response};
use crate::scenario::{Action, Condition, Scenario, Step, WHOLE, rule_name};
use crate::text::{Millis, duration, now};
use crate::truth::Orders;

/// The time that a bot without orders gets for its start.
const START_TIME: Millis = 3_000;
/// An optional step waits this long for its action to become possible.
const OPTIONAL_TIME: Millis = 5_000;
/// A hit is logged up to this long after its order was accepted.
const HIT_DELAY: Millis = 500;

/// When a condition came true, and what it was about.
#[derive(Debug, Clone, Default)]
struct Trigger {
    time: Millis,
    order: Option<u64>,
    request: Option<Request>,
    client_id: Option<String>,
}

impl Trigger {
    fn at(time: Millis) -> Trigger {
        Trigger { time, ..Trigger::default() }
    }
}

pub(super) struct Steps<'a> {
    scenario: &'a Scenario,
    habits: &'a Habits,
    patience: Millis,
    next: usize,
    /// The trigger of the next step, once its condition is true.
    trigger: Option<Trigger>,
    /// The client order id of the last hit.
    client_id: Option<String>,
    /// The rules that no step adds are in force.
    has_rules: bool,
    pub(super) calm: CalmSteps,
    pub(super) began: Option<Millis>,
    /// The time of the last completed step, or else of the bot's first request.
    pub(super) last: Millis,
    /// The reason why the remaining steps cannot run.
    pub(super) abandoned: Option<String>,
}

impl<'a> Steps<'a> {
    pub(super) fn new(scenario: &'a Scenario, habits: &'a Habits, patience: Millis) -> Steps<'a> {
        let (trigger, began, abandoned) = (None, None, None);
        Steps {
            scenario,
            habits,
            patience,
            next: 0,
            trigger,
            client_id: None,
            has_rules: false,
            calm: CalmSteps::default(),
            began,
            last: 0,
            abandoned,
        }
    }

    pub(super) fn are_over(&self) -> bool {
        self.abandoned.is_some() || self.next == self.scenario.steps.len()
    }

    /// Runs the steps that are due.
    pub(super) fn advance(&mut self, setup: &mut Setup) -> Result<()> {
        self.last = self.last.max(setup.observer.record.first().map_or(0, |it| it.time));
        while let Some(step) = self.scenario.steps.get(self.next)
            && self.abandoned.is_none()
            && setup.process_action.is_none()
        {
            let Some(time) = self.try_step(step, setup)? else { break };
            if self.next == self.scenario.first_fault_step() {
                self.began = Some(time);
                self.calm.interrupt();
            }
            self.client_id =
                self.trigger.take().and_then(|it| it.client_id).or(self.client_id.take());
            (self.next, self.last) = (self.next + 1, time);
        }
        if self.began.is_some()
            || self.trigger.is_some()
            || self.are_over()
            || !self.calm.is_due(setup)
        {
            return Ok(());
        }
        // A bot that rests an order and waits sends nothing that a rule could match.
        self.add_initial_rules(self.calm.done + 1, setup)?;
        self.calm.try_next(setup).map(drop)
    }

    /// Adds the rules that no step adds, unless their target comes after more than this many steps of `calm`.
    pub(super) fn add_initial_rules(&mut self, calm_steps: usize, setup: &mut Setup) -> Result<()> {
        if self.has_rules || self.scenario.target.as_ref().is_some_and(|it| it.steps > calm_steps) {
            return Ok(());
        }
        (self.has_rules, self.last) = (true, now());
        self.scenario.initial_rules().try_for_each(|rule| setup.add_rule(rule, self.scenario))
    }

    /// Whether the next step has been waiting for the bot for this long.
    pub(super) fn has_waited(&self, time: Millis) -> bool {
        let pause = self.scenario.steps.get(self.next).map_or(0, |step| step.after.0);
        self.trigger.as_ref().map_or(self.last, |trigger| trigger.time + pause) + time <= now()
    }

    /// Whether the next step must follow promptly on something that the bot does.
    pub(super) fn is_urgent(&self) -> bool {
        self.scenario
            .steps
            .get(self.next)
            .is_some_and(|it| self.abandoned.is_none() && it.action.is_some() && it.after.0 == 0)
    }

    /// Returns the step's time if it is done.
    fn try_step(&mut self, step: &Step, setup: &mut Setup) -> Result<Option<Millis>> {
        if self.trigger.is_none() && self.has_rules {
            self.trigger = match &step.when {
                Some(condition) => self.trigger_of(condition, setup)?,
                None => Some(Trigger::at(self.last)),
            };
        }
        let Some(trigger) = self.trigger.clone() else {
            if step.optional && step.when == Some(Condition::Resent) {
                return Ok((now() >= self.last + OPTIONAL_TIME).then_some(self.last));
            }
            // A target may come only after some market steps.
            let aimed =
                self.scenario.target.as_ref().and(self.calm.begun.last()).copied().unwrap_or(0);
            let reason = step.when.as_ref().map(Condition::absence).unwrap_or_default();
            self.abandon_after(self.last.max(aimed), &reason);
            return Ok(None);
        };
        let (due, started) = (trigger.time + step.after.0, now());
        // A moving market would soon fill the rest.
        let cannot_wait =
            step.action == Some(Action::Expire) && setup.market.instrument.is_recorded;
        if started < due && !cannot_wait {
            return Ok(None);
        }
        let may_skip = step.optional && started >= due + OPTIONAL_TIME;
        let market_steps = setup.market_steps.len();
        let attempt = if self.scenario.triggers && step.action == Some(Action::Fill) {
            setup.trigger_order()?
        } else {
            act(step, &trigger, setup)?
        };
        match attempt {
            Attempt::NotYet(reason) if !may_skip => {
                if !step.optional {
                    self.abandon_after(due, reason);
                }
                return Ok(None);
            }
            Attempt::Never(reason) if !step.optional => {
                self.abandoned = Some(reason.to_owned());
                return Ok(None);
            }
            _ => {}
        }
        if setup.market_steps.len() > market_steps {
            self.calm.count(started);
        }
        step.remove.iter().try_for_each(|name| setup.remove_rule(name))?;
        for name in &step.add {
            let mut rules = self.scenario.rules.iter().filter(|it| rule_name(it) == name);
            rules.try_for_each(|rule| setup.add_rule(rule, self.scenario))?;
        }
        let is_reaction = step.when.is_some() && step.after.0 == 0 && step.add.is_empty();
        Ok(Some(if is_reaction { trigger.time } else { started }))
    }

    fn abandon_after(&mut self, since: Millis, reason: &str) {
        if now() >= since + self.patience {
            self.abandoned = Some(format!("{reason} in {}", duration(self.patience)));
        }
    }

    fn trigger_of(&self, condition: &Condition, setup: &Setup) -> Result<Option<Trigger>> {
        let (record, orders) = (&setup.observer.record, &setup.observer.orders);
        let connected = record.first().map(|it| it.time);
        let recent = &record[record.partition_point(|it| it.time < self.last)..];
        let nth_request = |nth: usize, is_wanted: &dyn Fn(&Request) -> bool| {
            let (time, request) =
                requests(recent).filter(|(_, request)| is_wanted(request)).nth(nth - 1)?;
            let named =
                orders.values().rfind(|it| request.client_order_id() == Some(&it.client_id));
            let order = request.order_id().or(named.map(|it| it.id));
            Some(Trigger { order, request: Some(request.clone()), ..Trigger::at(time) })
        };
        let request = |is_wanted: &dyn Fn(&Request) -> bool| nth_request(1, is_wanted);
        Ok(match condition {
            Condition::Connected => request(&|_| true).map(|it| Trigger::at(it.time)),
            Condition::Ready if self.habits.orders == 0 => {
                connected.map(|it| it + START_TIME).filter(|it| *it <= now()).map(Trigger::at)
            }
            Condition::Ready => orders.values().next().map(|it| Trigger::at(it.accepted)),
            Condition::Order | Condition::SameId => {
                let id = self.client_id.as_ref().filter(|_| *condition == Condition::SameId);
                let new = orders.values().find(|it| match id {
                    Some(id) => *id == it.client_id && it.accepted + HIT_DELAY >= self.last,
                    None => it.accepted >= self.last,
                });
                new.map(|it| Trigger { order: Some(it.id), ..Trigger::at(it.accepted) })
            }
            Condition::Resent => {
                let placed = Transcript::new(record, orders).placed;
                let resent = placed.iter().find(|it| {
                    it.call.is_success()
                        && it.call.time() >= self.last
                        && self.client_id.as_ref() == Some(&it.order.client_id)
                });
                resent.map(|it| Trigger {
                    order: Some(it.order.id),
                    ..Trigger::at(it.order.accepted)
                })
            }
            Condition::Resting if self.scenario.triggers => {
                setup.waiting_order().map(|order| Trigger::at(order.accepted.max(self.last)))
            }
            Condition::Resting => {
                setup.resting_order().map(|it| Trigger::at(it.accepted.max(self.last)))
            }
            Condition::Reacted => {
                (setup.has_had_turn() || self.has_waited(self.patience)).then(|| Trigger::at(now()))
            }
            Condition::Cancel => match &self.scenario.target {
                Some(target) => nth_request(target.nth, &|it| target.matches(it)),
                // The cancel/replace of standard FIX counts too, although its order stays.
                None => request(&|it| it.cancels_order() || it.is(Method::CancelReplace)),
            },
            Condition::MarketBuy => request(&|it| {
                it.places_order() && it.has("type", "MARKET") && it.has("side", "BUY")
            }),
            Condition::ReduceOnly => request(&Request::places_reduce_only_order),
            Condition::Rejected => {
                let is_expected = |it: &Response| {
                    it.delivered && it.code().is_some_and(|it| self.scenario.errors.contains(&it))
                };
                let entry = recent
                    .iter()
                    .find(|it| matches!(&it.kind, Kind::Response(it) if is_expected(it)));
                entry.map(|it| Trigger::at(it.time))
            }
            Condition::Signed => {
                let no_orders = Orders::new();
                let transcript = Transcript::new(recent, &no_orders);
                let call = transcript
                    .calls_since(self.last)
                    .find(|it| it.request.is_signed() && it.is_success());
                call.map(|it| Trigger::at(it.time()))
            }
            Condition::Hit(rule) => {
                let hits =
                    setup.exchange.admin_get(&format!("faults/{rule}/hits?after=0&wait=0"))?;
                let order = hits[0]["orderId"].as_u64();
                let client_id = hits[0]["clientOrderId"]
                    .as_str()
                    .filter(|it| !it.is_empty())
                    .map(str::to_owned);
                hits[0]["time"].as_u64().map(|time| Trigger {
                    time,
                    order,
                    request: None,
                    client_id,
                })
            }
        })
    }
}

fn act(step: &Step, trigger: &Trigger, setup: &mut Setup) -> Result<Attempt> {
    let by = step.by.map_or(WHOLE, |by| by.size);
    match step.action {
        None => {}
        // A bot that needs a moving market would lose its signals if the price stood afterwards.
        Some(Action::Move) if setup.market.instrument.is_recorded => {
            setup.note(now(), "the price moves only with the market".to_owned());
        }
        Some(Action::Fill) => {
            // The order of a hit may be newer than what the observer has read.
            setup.observer.update(&setup.exchange)?;
            let is_filled = setup.fill(trigger.order, by)?;
            return Ok(Attempt::done_if(is_filled, "the bot had no order that could be filled"));
        }
        Some(Action::Move) => setup.move_price(by, step.by.and_then(|by| by.is_up))?,
        Some(Action::Thin) => trigger.request.iter().try_for_each(|it| setup.thin(it, by))?,
        Some(Action::Status) => setup.set_status(step.to.as_deref().unwrap_or_default())?,
        Some(Action::Filters) => setup.scale_filters(by)?,
        Some(Action::Restart | Action::Kill | Action::Start) => setup.process_action = step.action,
        Some(Action::Expire) => setup.expire_rest()?,
        Some(Action::Cancel) => return setup.cancel_exit(),
        Some(Action::Delist) => setup.delist()?,
        Some(Action::Open) => return setup.open_position(),
        Some(Action::Close) => return setup.close_position(),
        Some(Action::Gap) => return setup.gap(by),
        Some(Action::Liquidate) => return setup.liquidate(),
        Some(Action::Funding) => return setup.charge_funding(by),
    }
    Ok(Attempt::Done)
}
