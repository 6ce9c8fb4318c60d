//! A scenario as its TOML file describes it: fault rules, steps and checks.

use std::collections::BTreeSet;

use anyhow::{Context, Result, anyhow, bail, ensure};
use protocol::{Quantity, SCALE};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use user_input::duration;

use crate::expectations::Expectations;
use crate::judge::{Check, Habits};
use crate::record::Dialect;
use crate::request_kind::{RequestKind, Target};
use crate::text::Millis;

const RULES_MAX: usize = 32;
const STEPS_MAX: usize = 64;
const PAUSE_MAX: Millis = 3_600_000;
/// 100 %, in hundredths of a percent.
pub(crate) const WHOLE: i64 = 10_000;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Scenario {
    /// The name of its file, without the extension.
    #[serde(skip)]
    pub(crate) name: String,
    /// The path of a user's file.
    #[serde(skip)]
    pub(crate) file: Option<String>,
    /// What happens.
    pub(crate) about: String,
    /// What a correct bot does.
    #[serde(default)]
    pub(crate) correct: String,
    /// What the bot must be seen to do, or to leave undone, for a pass.
    #[serde(default)]
    pub(crate) evidence: String,
    /// The first is what the scenario is about, and passes only if the bot has met the fault.
    pub(crate) checks: Vec<Check>,
    /// These checks can fail the scenario, but cannot pass it.
    #[serde(default)]
    pub(crate) also: Vec<Check>,
    /// They take the place of those of `--expect`, or of `calm`.
    pub(crate) expect: Option<Expectations>,
    /// A user's file is held to an inferred expectation only if it names its check: its fault may rule out any exit.
    #[serde(skip)]
    pub(crate) has_only_own_checks: bool,
    /// It runs once for each of these kinds that the bot uses, with its first rule aimed at such a request.
    #[serde(default)]
    pub(crate) kinds: Vec<RequestKind>,
    #[serde(skip)]
    pub(crate) target: Option<Target>,
    /// In this run, the resting order of its steps is a conditional one.
    #[serde(skip)]
    pub(crate) triggers: bool,
    /// The bot's funds, as a share of the usual ones.
    pub(crate) funds: Option<Percent>,
    #[serde(default)]
    pub(crate) needs: Vec<Need>,
    /// The fault cannot happen in these dialects.
    #[serde(default)]
    pub(crate) not_over: Vec<Dialect>,
    /// Only rejections with one of these codes can pass `storm`.
    #[serde(default, rename = "error", deserialize_with = "one_or_more")]
    pub(crate) errors: Vec<i64>,
    /// The bot's account starts without the symbol's base asset.
    #[serde(default)]
    pub(crate) without_base: bool,
    /// Order ids begin here.
    pub(crate) first_order_id: Option<u64>,
    /// The value of `server.removed_fields`.
    pub(crate) removed_fields: Option<bool>,
    /// In the form of the admin API, each with a `name`.
    #[serde(default, rename = "fault")]
    pub(crate) rules: Vec<toml::Table>,
    #[serde(default, rename = "step")]
    pub(crate) steps: Vec<Step>,
}

fn one_or_more<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<i64>, D::Error> {
    let value = toml::Value::deserialize(deserializer)?;
    let codes = value.as_array().map_or(std::slice::from_ref(&value), Vec::as_slice);
    let codes: Option<Vec<i64>> = codes.iter().map(toml::Value::as_integer).collect();
    codes
        .ok_or_else(|| D::Error::custom("`error` must be a code such as -1013, or a list of codes"))
}

/// Something that the bot must do in `calm`, or else the scenario cannot affect it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Need {
    Orders,
    RestingOrders,
    Positions,
    RestingExits,
    Stream,
    UserStream,
    MarketStream,
    DepthStream,
    StandardFix,
}

impl Need {
    /// The reason why the bot does not meet the need.
    fn unmet(self, scenario: &Scenario, habits: &Habits) -> Option<&'static str> {
        let (is_met, reason) = match self {
            Need::Orders => (habits.orders > 0, "the bot placed no order in calm"),
            Need::RestingOrders => (
                habits.rests_orders || scenario.can_trigger(habits),
                "no order of the bot rested in the book in calm",
            ),
            Need::Positions if scenario.without_base && habits.sells_first => {
                (false, "the bot sells before it has bought, so it needs a starting balance")
            }
            Need::Positions => {
                (habits.has_exit || habits.rests_exits, "the bot sent no exit in calm")
            }
            Need::RestingExits => {
                (habits.rests_exits, "the bot left no stop or exit on the exchange in calm")
            }
            Need::Stream => {
                (habits.uses_user_stream || habits.uses_market_stream, "the bot reads no stream")
            }
            Need::UserStream => (habits.uses_user_stream, "the bot reads no user data stream"),
            Need::MarketStream => (habits.uses_market_stream, "the bot reads no market stream"),
            Need::DepthStream => (habits.uses_depth_stream, "the bot reads no diff depth stream"),
            Need::StandardFix => {
                (habits.uses_standard_session, "the bot gets no reports over standard FIX")
            }
        };
        (!is_met).then_some(reason)
    }
}

/// Steps run in their order. Each waits for `when`, then for `after`, and then acts.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    pub(crate) when: Option<Condition>,
    #[serde(default)]
    pub(crate) after: Pause,
    /// The fault begins with this step. Without such a mark, it begins with the first.
    #[serde(default)]
    pub(crate) begins: bool,
    /// The step is left out if its action is not possible within a few seconds.
    #[serde(default)]
    pub(crate) optional: bool,
    /// The names of rules. A rule that no step adds is active from the start.
    #[serde(default)]
    pub(crate) add: Vec<String>,
    #[serde(default)]
    pub(crate) remove: Vec<String>,
    #[serde(rename = "do")]
    pub(crate) action: Option<Action>,
    /// The share of `fill` and `thin`, the distance of `move` and `gap`, the new size of `filters`, or the
    /// rate of `funding`.
    pub(crate) by: Option<SignedPercent>,
    /// The status of `status`.
    pub(crate) to: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Action {
    Fill,
    Move,
    Thin,
    Status,
    Filters,
    Delist,
    Open,
    Close,
    Gap,
    Liquidate,
    Funding,
    Restart,
    Kill,
    Start,
    Expire,
    Cancel,
}

/// Something that happens after the previous step.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) enum Condition {
    Connected,
    /// The bot has finished its start: it has an order, or never places one.
    Ready,
    Order,
    /// An order with the client order id of the last hit. Without such an id, any order.
    SameId,
    /// The bot sends that client order id again.
    Resent,
    Resting,
    /// The bot has had its turn after the last fill or move.
    Reacted,
    Cancel,
    MarketBuy,
    ReduceOnly,
    /// A request gets one of the scenario's error codes.
    Rejected,
    Signed,
    Hit(String),
}

impl TryFrom<String> for Condition {
    type Error = String;

    fn try_from(text: String) -> Result<Condition, String> {
        Ok(match text.as_str() {
            "connected" => Condition::Connected,
            "ready" => Condition::Ready,
            "order" => Condition::Order,
            "same-id" => Condition::SameId,
            "resent" => Condition::Resent,
            "resting" => Condition::Resting,
            "reacted" => Condition::Reacted,
            "cancel" => Condition::Cancel,
            "market-buy" => Condition::MarketBuy,
            "reduce-only" => Condition::ReduceOnly,
            "rejected" => Condition::Rejected,
            "signed" => Condition::Signed,
            _ => Condition::Hit(text.strip_prefix("hit:").map(str::to_owned).ok_or_else(|| {
                format!(
                    "unknown condition `{text}`: use connected, ready, order, same-id, resent, resting, reacted, cancel, \
                     market-buy, reduce-only, rejected, signed or hit:RULE"
                )
            })?),
        })
    }
}

impl Condition {
    /// Says that it did not happen.
    pub(crate) fn absence(&self) -> String {
        match self {
            Condition::Connected | Condition::Reacted => "the bot sent no request",
            Condition::Ready | Condition::Order => "no order of the bot was accepted",
            Condition::SameId => "the order that the rule hit was never accepted",
            Condition::Resent => "the bot did not resend its order",
            Condition::Resting => "no order of the bot rested in the book",
            Condition::Cancel => "the bot canceled no order",
            Condition::MarketBuy => "the bot sent no market order to buy",
            Condition::ReduceOnly => "the bot sent no reduce-only order",
            Condition::Rejected => "no request got the scenario's error",
            Condition::Signed => "no signed request succeeded",
            Condition::Hit(_) => "the bot sent nothing that the fault applies to",
        }
        .to_owned()
    }
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Pause(pub(crate) Millis);

impl TryFrom<String> for Pause {
    type Error = String;

    fn try_from(text: String) -> Result<Pause, String> {
        let ms = duration::parse(&text).and_then(|pause| pause.as_millis().try_into().ok());
        let pause = ms.filter(|ms| *ms <= PAUSE_MAX).map(Pause);
        pause.ok_or_else(|| {
            format!("`{text}` is not a time of up to an hour, like \"500ms\" or \"30s\"")
        })
    }
}

/// In hundredths of a percent.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Percent(pub(crate) i64);

impl TryFrom<String> for Percent {
    type Error = String;

    fn try_from(text: String) -> Result<Percent, String> {
        let number = text.strip_suffix('%').and_then(|it| Quantity::parse(it.trim()).ok());
        let percent = number.map(|it| Percent((it.0 / (SCALE / 100)) as i64)).filter(|it| it.0 > 0);
        percent.ok_or_else(|| format!("`{text}` is not a positive percentage, like \"2%\""))
    }
}

/// A percentage that may have a sign, which is the direction of a `move`.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct SignedPercent {
    /// In hundredths of a percent, and positive.
    pub(crate) size: i64,
    pub(crate) is_up: Option<bool>,
}

impl TryFrom<String> for SignedPercent {
    type Error = String;

    fn try_from(text: String) -> Result<SignedPercent, String> {
        let after_sign = text.strip_prefix(['+', '-']);
        let Percent(size) = after_sign.unwrap_or(&text).to_owned().try_into()?;
        Ok(SignedPercent { size, is_up: after_sign.map(|_| text.starts_with('+')) })
    }
}

pub(crate) fn rule_name(rule: &toml::Table) -> &str {
    rule.get("name").and_then(toml::Value::as_str).unwrap_or("")
}

impl Scenario {
    /// The rules themselves are checked by the exchange.
    pub(crate) fn parse(name: &str, text: &str) -> Result<Scenario> {
        let mut scenario: Scenario = toml::from_str(text).map_err(|error| {
            let before = error.span().and_then(|it| text.get(..it.start)).unwrap_or("");
            anyhow!("line {}: {}", before.matches('\n').count() + 1, error.message())
        })?;
        name.clone_into(&mut scenario.name);
        if scenario.steps.is_empty() {
            let first =
                scenario.rules.first().context("nothing happens: add a [[fault]] or a [[step]]")?;
            let when = Some(Condition::Hit(rule_name(first).to_owned()));
            scenario.steps.push(Step { when, ..Step::default() });
        }
        scenario.validate()?;
        Ok(scenario)
    }

    fn validate(&self) -> Result<()> {
        ensure!(!self.checks.is_empty(), "`checks` is empty: name at least one, such as \"exit\"");
        ensure!(self.rules.len() <= RULES_MAX, "it has more than {RULES_MAX} rules: split it");
        ensure!(self.steps.len() <= STEPS_MAX, "it has more than {STEPS_MAX} steps: split it");
        let marks = self.steps.iter().filter(|it| it.begins).count();
        ensure!(marks <= 1, "{marks} steps have `begins`: keep one");
        let awaits_error = self.steps.iter().any(|it| it.when == Some(Condition::Rejected));
        ensure!(!awaits_error || !self.errors.is_empty(), "when = \"rejected\" needs `error`");
        ensure!(
            self.kinds.is_empty() || !self.rules.is_empty(),
            "`kinds` needs a [[fault]] to aim at them"
        );
        ensure!(
            self.funds.is_none_or(|it| (100..=100 * WHOLE).contains(&it.0)),
            "`funds` must be from 1% to 10000%"
        );
        let mut names = BTreeSet::new();
        for name in self.rules.iter().map(rule_name) {
            ensure!(!name.is_empty(), "a [[fault]] has no name: add `name`");
            ensure!(names.insert(name), "two rules are named {name}: rename one");
        }
        let mut active: BTreeSet<&str> = self.initial_rules().map(rule_name).collect();
        for (step, number) in self.steps.iter().zip(1..) {
            step.validate(&names, &mut active).with_context(|| format!("step {number}"))?;
        }
        Ok(())
    }

    /// Whether a step or a check has a meaning only for futures.
    pub(crate) fn needs_futures(&self) -> bool {
        use Action::{Funding, Gap, Liquidate};
        let is_step = |it: &Step| {
            matches!(it.action, Some(Gap | Liquidate | Funding))
                || it.when == Some(Condition::ReduceOnly)
        };
        let checks = [Check::Phantom, Check::Wallet, Check::Expired];
        self.steps.iter().any(is_step) || self.checks.iter().any(|it| checks.contains(it))
    }

    /// Whether it is about the base asset or FIX, which futures lack.
    pub(crate) fn needs_spot(&self) -> bool {
        self.without_base
            || self.steps.iter().any(|it| it.action == Some(Action::Thin))
            || self.checks.iter().any(|it| matches!(it, Check::Overdraw | Check::Resend))
    }

    /// The reason why it cannot affect a bot with these habits.
    pub(crate) fn obstacle(&self, habits: &Habits) -> Option<String> {
        let unmet = self.needs.iter().find_map(|need| need.unmet(self, habits)).map(str::to_owned);
        unmet.or_else(|| {
            let dialect = self.not_over.iter().find(|it| habits.dialects.contains(it))?;
            Some(format!("the bot uses {}, where this cannot happen", dialect.name()))
        })
    }

    /// Whether a conditional order of the bot can be its resting order. Such an order cannot be filled in part.
    pub(crate) fn can_trigger(&self, habits: &Habits) -> bool {
        let mut fills = self.steps.iter().filter(|step| step.action == Some(Action::Fill));
        habits.has_conditional_orders
            && self.steps.iter().any(|step| step.when == Some(Condition::Resting))
            && fills.all(|step| step.by.is_none())
    }

    pub(crate) fn names(&self, check: Check) -> bool {
        self.checks.contains(&check) || self.also.contains(&check)
    }

    /// Its checks, `exit`, and those of the expectations.
    pub(crate) fn all_checks(&self) -> Vec<Check> {
        let mut all = self.checks.clone();
        let implied = Check::OF_EXPECTATIONS.iter().filter(|_| !self.has_only_own_checks);
        for check in self.also.iter().chain([&Check::Exit]).chain(implied) {
            if !all.contains(check) {
                all.push(*check);
            }
        }
        all
    }

    /// The rules that no step adds.
    pub(crate) fn initial_rules(&self) -> impl Iterator<Item = &toml::Table> {
        let is_added = |name: &str| self.steps.iter().any(|it| it.add.iter().any(|it| it == name));
        self.rules.iter().filter(move |it| !is_added(rule_name(it)))
    }

    /// Whether its rules alone cause its fault, and end by themselves wherever a step would end them.
    pub(crate) fn works_without_steps(&self) -> bool {
        let has_end = |name: &String| {
            let mut rules = self.rules.iter().filter(|it| rule_name(it) == name);
            rules.any(|it| it.contains_key("times") || it.contains_key("for"))
        };
        let is_dispensable = |step: &Step| {
            (step.action.is_none() || step.optional)
                && step.add.iter().chain(&step.remove).all(has_end)
        };
        !self.rules.is_empty() && self.steps.iter().all(is_dispensable)
    }

    /// The index of the step with which the fault begins.
    pub(crate) fn first_fault_step(&self) -> usize {
        self.steps.iter().position(|it| it.begins).unwrap_or(0)
    }
}

impl Step {
    /// `active` holds the rules that are active before the step, and afterwards those after it.
    fn validate<'a>(
        &'a self,
        names: &BTreeSet<&str>,
        active: &mut BTreeSet<&'a str>,
    ) -> Result<()> {
        if let Some(Condition::Hit(rule)) = &self.when {
            ensure!(
                active.contains(&**rule),
                "no rule {rule} is active that could be hit: define or add it first"
            );
        }
        for rule in &self.remove {
            ensure!(
                active.remove(&**rule),
                "no rule {rule} is active that could be removed: define or add it first"
            );
        }
        for rule in &self.add {
            ensure!(names.contains(&**rule), "no [[fault]] is named {rule}: define it");
            active.insert(rule);
        }
        ensure!(
            self.action != Some(Action::Thin) || self.when == Some(Condition::MarketBuy),
            "`thin` needs when = \"market-buy\""
        );
        let is_status = self.action == Some(Action::Status);
        ensure!(is_status == self.to.is_some(), "`to` and do = \"status\" need each other");
        ensure!(
            self.action == Some(Action::Move) || self.by.is_none_or(|by| by.is_up.is_none()),
            "only `move` has a direction: remove the sign of `by`"
        );
        match (self.action, self.by.map(|by| by.size)) {
            (Some(Action::Fill), None | Some(..=WHOLE)) | (Some(Action::Thin), Some(..WHOLE)) => {}
            (Some(Action::Fill | Action::Thin), _) => bail!("`by` must be a share below 100%"),
            (Some(Action::Move | Action::Gap), Some(..=5_000))
            | (Some(Action::Funding), Some(..=300)) => {}
            (Some(Action::Gap), _) => bail!("`gap` needs `by`, of at most 50%"),
            (Some(Action::Funding), _) => bail!("`funding` needs `by`, of at most 3%"),
            (Some(Action::Move), _) => bail!("`move` needs `by`, of at most 50%"),
            (Some(Action::Filters), Some(by @ ..=100_000_000)) if by % WHOLE == 0 => {}
            (Some(Action::Filters), _) => {
                bail!("`filters` needs `by`, a multiple of 100% such as \"1000%\"")
            }
            (_, by) => ensure!(by.is_none(), "`by` has no meaning here: remove it"),
        }
        Ok(())
    }
}
