//! The runs that a scenario stands for: one for each kind of request, and those without the fault.

use methods::Method;

use crate::judge::{Check, Habits};
use crate::request_kind::Target;
use crate::scenario::{Action, Condition, Scenario, Step, rule_name};
use crate::text::Millis;

/// Each further seed begins a fault this much later, and starts over at the limit.
const MOMENT_DELAY: Millis = 1_300;
const MOMENT_DELAY_MAX: Millis = 5_000;

/// The control runs of a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Controls {
    /// None of its checks compares runs.
    None,
    /// It has market steps of its own, which its control runs repeat.
    Own,
    /// It has the market steps of `calm`, and shares its control runs with all such scenarios.
    Shared,
}

impl Step {
    /// Whether it fills the order that its condition is about.
    fn fills_own_order(&self) -> bool {
        use Condition::{Cancel, Hit, Order, SameId};
        self.action == Some(Action::Fill)
            && matches!(self.when, Some(Hit(_) | Order | SameId | Cancel))
    }

    fn is_market_step(&self) -> bool {
        matches!(self.action, Some(Action::Fill | Action::Move | Action::Open))
    }
}

impl Scenario {
    /// One scenario for each of the `targets` that it applies to. Without any, the scenario as it is written.
    pub(crate) fn variants(&self, targets: &[Target], moment: usize) -> Vec<Scenario> {
        let fills = self.steps.iter().any(Step::fills_own_order);
        // A market order is filled by itself.
        let can_fill = |it: &Target| it.rests || it.method == Method::PlaceOrder.label();
        let targets =
            targets.iter().filter(|it| self.kinds.contains(&it.kind) && (!fills || can_fill(it)));
        let mut variants = Vec::from_iter(targets.map(|it| self.aimed_at(it)));
        if variants.is_empty() {
            let mut scenario = self.clone();
            if let Some(step) = scenario
                .steps
                .iter_mut()
                .take(self.first_fault_step() + 1)
                .find(|it| it.after.0 > 0)
            {
                step.after.0 += moment as Millis * MOMENT_DELAY % MOMENT_DELAY_MAX;
            }
            variants.push(scenario);
        }
        variants
    }

    /// A run for an order in the book, one for a conditional order, or both. A bot that has both kinds gets the second
    /// only where it costs no further control runs.
    pub(crate) fn by_resting_order(self, habits: &Habits) -> Vec<Scenario> {
        if !self.can_trigger(habits) || habits.rests_orders && self.controls() != Controls::None {
            return vec![self];
        }
        let triggering = Scenario { triggers: true, ..self.clone() };
        if habits.rests_orders { vec![self, triggering] } else { vec![triggering] }
    }

    /// Aims the first rule, and all with the same `on`, at the target.
    fn aimed_at(&self, target: &Target) -> Scenario {
        let mut scenario = self.clone();
        scenario.target = Some(target.clone());
        let on = self.rules.first().and_then(|it| it.get("on"));
        for rule in scenario.rules.iter_mut().filter(|it| it.get("on") == on) {
            rule.insert("on".to_owned(), target.method.clone().into());
            rule.insert("params".to_owned(), target.params.clone().into());
            rule.insert("nth".to_owned(), (target.nth as i64).into());
        }
        for step in scenario.steps.iter_mut().filter(|it| it.fills_own_order() && !target.rests) {
            step.action = None;
        }
        scenario
    }

    pub(crate) fn controls(&self) -> Controls {
        let has_gap = self.steps.iter().any(|it| it.action == Some(Action::Gap));
        let compares =
            [Check::Twice, Check::Stuck, Check::Stale].into_iter().any(|check| self.names(check))
                || self.names(Check::Unprotected) && !has_gap;
        match Vec::from_iter(self.steps.iter().filter(|it| it.is_market_step()))[..] {
            _ if !compares => Controls::None,
            _ if self.without_base || self.funds.is_some() || self.triggers => Controls::Own,
            _ if self.removed_fields.is_some() => Controls::Own,
            [] => Controls::Shared,
            [step] if step.by.is_none() && !step.fills_own_order() => Controls::Shared,
            _ => Controls::Own,
        }
    }

    /// The same market steps at the same moments. A rule stays only if a step waits for its hit, and then does
    /// nothing but hold the response back for as long.
    pub(crate) fn without_fault(&self) -> Scenario {
        const SELECTION: [&str; 10] =
            ["name", "on", "account", "symbol", "via", "api", "params", "nth", "every", "chance"];
        // A bot that stalls without the removed fields would stall in a control run too, and so pass.
        let removed_fields = self.removed_fields.map(|_| true);
        let mut control = Scenario { first_order_id: None, removed_fields, ..self.clone() };
        control.rules.retain(|rule| {
            let hit = Some(Condition::Hit(rule_name(rule).to_owned()));
            self.steps.iter().any(|it| it.when == hit) && rule.get("on") != Some(&"connect".into())
        });
        for rule in &mut control.rules {
            let hold = rule.remove("hold").unwrap_or("1ms".into());
            rule.retain(|name, _| SELECTION.contains(&name));
            rule.extend(
                [("do", "delay".into()), ("after", hold), ("times", 1.into())]
                    .map(|it| (it.0.to_owned(), it.1)),
            );
        }
        let exists = |name: &String| control.rules.iter().any(|it| rule_name(it) == name);
        for step in &mut control.steps {
            step.add.retain(exists);
            step.remove.retain(exists);
            step.when.take_if(|it| {
                matches!(it, Condition::Hit(rule) if !exists(rule)) || *it == Condition::Rejected
            });
            (step.action, step.optional) = (step.action.filter(|_| step.is_market_step()), true);
        }
        control
    }
}
