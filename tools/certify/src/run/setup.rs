//! The exchange, market and observer of one scenario, and the actions that steps take on them.

use std::path::Path;

use anyhow::{Context, Result};
use bot_runner::process::Environment;
use cli_support::text::decimal;
use protocol::{Price, Quantity, SCALE};
use serde_json::json;

use super::exchange::{Exchange, LANE};
use super::job::Plan;
use super::market::Market;
use super::observer::Observer;
use super::signals::requests;
use super::venue;
use crate::clock;
use crate::judge::{Check, Facts, Intervention, InterventionKind, MarketStep, PriceMove, Trace};
use crate::positions::{self, Position, PositionKey};
use crate::record::Request;
use crate::scenario::{Action, Scenario, WHOLE, rule_name};
use crate::simulation::Stops;
use crate::text::{Millis, now};
use crate::timeline;
use crate::truth::{CLOCK_STEP, Order};

/// A bot that has canceled an order this recently may be about to replace it.
const REQUOTE_TIME: Millis = 1_000;
/// A market step waits this long for a bot that sends nothing, so that a loop of one minute comes round.
const LOOP_MAX: Millis = 65_000;
/// The time from the first request of a reaction to its last.
const REACTION_TIME: Millis = 2_000;
pub(super) const NO_POSITION: &str = "the bot had no position";

pub(super) struct Setup {
    // The connections close before the exchange stops.
    pub(super) market: Market,
    pub(super) observer: Observer,
    pub(super) exchange: Exchange,
    pub(super) environment: Environment,
    pub(super) facts: Facts,
    /// What the steps have done, for the report.
    pub(super) actions: Vec<timeline::Action>,
    /// The fills and the moves of the price, for the judge.
    pub(super) market_steps: Vec<(Millis, MarketStep)>,
    /// A step's `kill`, `start` or `restart`, until it is carried out.
    pub(super) process_action: Option<Action>,
}

/// The result of an attempt at a step's action.
pub(super) enum Attempt {
    Done,
    /// It is tried again. The text says why the scenario was not tried, if the action never succeeds.
    NotYet(&'static str),
    Never(&'static str),
}

impl Attempt {
    pub(super) fn done_if(is_done: bool, obstacle: &'static str) -> Attempt {
        if is_done { Attempt::Done } else { Attempt::NotYet(obstacle) }
    }
}

impl Setup {
    pub(super) fn start(plan: Plan<'_>, scenario: &Scenario, folder: &Path) -> Result<Setup> {
        let Plan { options, seed, timing, .. } = plan;
        let exchange = Exchange::start(plan, folder, scenario.removed_fields)?;
        if timing.history() > 0 {
            clock::sleep_with(timing.history(), Stops::None)?;
        }
        if let Some(first) = scenario.first_order_id {
            exchange.admin(
                "PUT",
                "order-ids",
                &serde_json::json!({ "next": first.to_string() }),
            )?;
        }
        venue::keep_open(&exchange)?;
        let instruments = venue::instruments(&exchange, options)?;
        let market = Market::open(&exchange, &instruments, seed)?;
        let keys = venue::bot_accounts(&exchange, &instruments, scenario, &options.account)?;
        let observer = Observer::start(&exchange, keys, options)?;
        let mut environment = exchange.open_lane(Some(options), &market.instrument.symbol)?;
        // Keys of their own keep copies of a bot that share a file from trading in each other's scenario.
        let salt = if options.port.is_some() { "".into() } else { folder.to_string_lossy() };
        venue::bot_keys(&exchange, options.key, &salt, folder, &mut environment)?;
        options.isolation.name_keys(&mut environment);
        let own_folder = folder.join("bot");
        std::fs::create_dir(&own_folder)?;
        environment.set("BOT_DIR", &own_folder.to_string_lossy());
        let minimum_size = |instrument: &venue::Instrument| {
            (instrument.symbol.clone(), instrument.smallest_size().0.into())
        };
        let facts = Facts {
            expectations: scenario.expect.or(plan.expectations).unwrap_or_default(),
            is_stated: scenario.expect.or(options.expect).is_some(),
            implied: Check::OF_EXPECTATIONS
                .into_iter()
                .filter(|check| !scenario.names(*check))
                .collect(),
            is_market_moving: market.instrument.is_recorded,
            minimum_sizes: instruments.iter().map(minimum_size).collect(),
            subject: scenario.checks.first().copied(),
            restarts: options.restarts,
            has_short_sales: options.account.short_sales,
            errors: scenario.errors.clone(),
            funds: scenario.funds.map(|it| it.0 as u64 / 100),
            assets: instruments.into_iter().map(|it| (it.symbol, it.base)).collect(),
            ..Facts::default()
        };
        Ok(Setup {
            market,
            observer,
            exchange,
            environment,
            facts,
            actions: Vec::new(),
            market_steps: Vec::new(),
            process_action: None,
        })
    }

    pub(super) fn keep_market_alive(&mut self) -> Result<()> {
        let connected = self.observer.record.first().map_or(Millis::MAX, |it| it.time);
        self.market.avoided_side = self.partly_filled_order().map(Order::side);
        self.market.keep_alive(&self.exchange, now().saturating_sub(connected))
    }

    /// The order of which the last step has filled a part, while it is open.
    fn partly_filled_order(&self) -> Option<&Order> {
        let step = self.facts.intervention.as_ref()?;
        let InterventionKind::Fill { order, is_part: true } = step.kind else { return None };
        self.observer.orders.get(&order).filter(|order| order.closed.is_none())
    }

    /// Whether the bot has had the chance to react to the last market step. Only simulated time is cheap enough to wait
    /// for a slow loop.
    pub(super) fn has_had_turn(&self) -> bool {
        let Some((step, _)) = self.market_steps.last().filter(|_| clock::is_simulated()) else {
            return true;
        };
        let record = &self.observer.record;
        let since_step = &record[record.partition_point(|entry| entry.time < *step)..];
        let first = requests(since_step).next();
        now() >= first.map_or(step + LOOP_MAX, |(time, _)| time + REACTION_TIME)
    }

    pub(super) fn trace(&self) -> Trace {
        let Observer { record, orders, conditional_orders, now, .. } = &self.observer;
        Trace::of(record, orders, conditional_orders, &self.market_steps, *now)
    }

    /// Adds an action to the timeline, after the traffic that the observer has read. So call it before the observer
    /// reads the action's effects.
    pub(super) fn note(&mut self, time: Millis, text: String) {
        let earlier_entries = self.observer.record.len();
        self.actions.push(timeline::Action { time, text, earlier_entries });
    }

    pub(super) fn note_intervention(
        &mut self,
        kind: InterventionKind,
        key: PositionKey,
        time: Millis,
    ) {
        self.facts.intervention = Some(Intervention { kind, key, time });
    }

    /// Whether the judge can tell a change of this time from one that a step makes now.
    pub(super) fn has_rested(&self, since: Millis) -> bool {
        now() > since + CLOCK_STEP
    }

    /// The bot's largest position in the scenario's symbol. On spot, that is what it has bought and can sell, or has sold short.
    pub(super) fn position(&mut self) -> Result<Option<Position>> {
        self.observer.update(&self.exchange)?;
        let instrument = &self.market.instrument;
        let mut open = positions::open(&self.observer.orders);
        open.extend(positions::on_spot(&self.observer.orders).filter(|position| {
            (position.is_long() || self.facts.has_short_sales)
                && position.size() >= instrument.smallest_size()
        }));
        Ok(open
            .into_iter()
            .filter(|position| position.key.symbol == instrument.symbol)
            .max_by_key(Position::size))
    }

    /// Fills the bot's nearest order, unless it has a position already.
    pub(super) fn open_position(&mut self) -> Result<Attempt> {
        if self.position()?.is_none() {
            self.fill(None, WHOLE)?;
        }
        Ok(Attempt::done_if(self.position()?.is_some(), NO_POSITION))
    }

    pub(super) fn add_rule(&mut self, rule: &toml::Table, scenario: &Scenario) -> Result<()> {
        let time = now();
        let summary = self.exchange.add_rule(rule, self.market.instrument.name())?;
        let summary = summary.replace(&format!(" on lane {LANE}"), "").replace(" of bot", "");
        let mut summary = match summary.strip_prefix("user") {
            Some(rest) => format!("the bot's order reports{rest}"),
            None => summary,
        };
        let mut removed = scenario.steps.iter().flat_map(|step| &step.remove);
        // The step can come before the rule's own end.
        if removed.any(|name| name == rule_name(rule)) {
            summary = summary.replace(", for ", ", for at most ");
        }
        self.note(time, format!("the fault {} begins: {summary}", rule_name(rule)));
        Ok(())
    }

    pub(super) fn remove_rule(&mut self, name: &str) -> Result<()> {
        self.note(now(), format!("the scenario ends the fault {name}"));
        self.exchange.remove_rule(name)
    }

    pub(super) fn is_resting(&self, order: &Order) -> bool {
        order.rests
            && order.closed.is_none()
            && order.status != "PENDING_NEW"
            && order.symbol == self.market.instrument.symbol
    }

    fn best_order(&self, is_buy: bool) -> Option<&Order> {
        let resting =
            self.observer.orders.values().filter(|it| self.is_resting(it) && it.is_buy == is_buy);
        resting.min_by_key(|it| i128::from(it.current_price().0) * if is_buy { -1 } else { 1 })
    }

    /// The order for the next fill, chosen alike in every run: one that is partly filled, or else the best bid, and after
    /// the fill of a bid the best ask. If the bot does not quote that side, the best of the other.
    pub(super) fn resting_order(&self) -> Option<&Order> {
        let orders = self.observer.orders.values();
        let is_buy =
            self.market_steps.last().is_none_or(|it| it.1 != MarketStep::Fill { is_buy: true });
        let is_requoting = orders.clone().any(|it| {
            it.rests
                && it.is_buy == is_buy
                && it.status == "CANCELED"
                && it.is_open_at(now() - REQUOTE_TIME)
        });
        let partly_filled = orders.clone().find(|it| self.is_resting(it) && !it.fills.is_empty());
        partly_filled
            .or(self.best_order(is_buy))
            .or(self.best_order(!is_buy).filter(|_| !is_requoting))
    }

    /// Fills a share of the order `wanted`, or else of another one. Returns false if that is not possible.
    pub(super) fn fill(&mut self, wanted: Option<u64>, share: i64) -> Result<bool> {
        let order = match wanted.and_then(|id| self.observer.orders.get(&id)) {
            Some(order) if self.is_resting(order) => Some(order),
            Some(order) if !order.fills.is_empty() => return Ok(true),
            Some(order) => self.best_order(order.is_buy),
            None => self.resting_order(),
        };
        let (Some(order), time) = (order.cloned(), now()) else { return Ok(false) };
        self.market.fill(&self.exchange, &order, share)?;
        self.observer.update(&self.exchange)?;
        let Some(fill) = self.observer.orders[&order.id].fills.get(order.fills.len()) else {
            return Ok(false);
        };
        let kind = InterventionKind::Fill { order: order.id, is_part: share < WHOLE };
        self.note_intervention(kind, PositionKey::of(&order), fill.time);
        self.market_steps.push((time, MarketStep::Fill { is_buy: order.is_buy }));
        Ok(true)
    }

    /// Whether the bot's first order was no sale.
    pub(super) fn enters_long(&self) -> bool {
        self.observer.orders.values().next().is_none_or(|order| order.is_buy)
    }

    /// Without a direction, the price moves away from the bot's entries.
    pub(super) fn move_price(&mut self, by: i64, is_up: Option<bool>) -> Result<()> {
        let is_up = is_up.unwrap_or(self.enters_long());
        let (began, from) = (now(), self.market.instrument.price);
        self.market.shift(&self.exchange, if is_up { by } else { -by })?;
        let to = self.market.instrument.price;
        self.market_steps.push((began, MarketStep::Move { is_up }));
        self.facts.price_move = Some(PriceMove { time: now(), from, to });
        self.note(began, format!("the price moves from {} to {}", decimal(from), decimal(to)));
        Ok(())
    }

    /// Leaves only a share of what a market order wants in the book.
    pub(super) fn thin(&mut self, order: &Request, share: i64) -> Result<()> {
        self.market.suspend_recording(&self.exchange)?;
        let number = |name| Quantity::parse(order.param(name)?).ok();
        let by_amount =
            number("quoteOrderQty").map(|it| self.market.instrument.worth(it.0 / SCALE));
        self.note(now(), "almost all asks are canceled".to_owned());
        self.market.thin(number("quantity").or(by_amount).unwrap_or_default(), share)?;
        self.market.resume_recording(&self.exchange)
    }

    pub(super) fn set_status(&mut self, status: &str) -> Result<()> {
        let symbol = self.market.instrument.symbol.clone();
        self.note(now(), format!("the status of {symbol} becomes {status}"));
        self.market.is_halted = status != "TRADING";
        let path = format!("instruments/{}/status", self.market.instrument.name());
        self.exchange
            .admin("PUT", &path, &json!({ "status": status }))
            .map(drop)
            .context("step `status`")
    }

    /// Sets the tick size and the step size to this many hundredths of a percent of what they are.
    pub(super) fn scale_filters(&mut self, to: i64) -> Result<()> {
        let (instrument, factor) = (&mut self.market.instrument, (to / WHOLE) as u64);
        instrument.tick = Price(instrument.tick.0.saturating_mul(factor));
        instrument.step = Quantity(instrument.step.0.saturating_mul(factor));
        self.facts
            .minimum_sizes
            .insert(instrument.symbol.clone(), instrument.smallest_size().0.into());
        let (tick, step) = (decimal(instrument.tick), decimal(instrument.step));
        let path = format!("instruments/{}", instrument.name());
        self.note(now(), format!("the tick size becomes {tick}, and the step size {step}"));
        let filters =
            json!({ "tickSize": tick, "minPrice": tick, "stepSize": step, "minQty": step });
        self.exchange.admin("PUT", &path, &filters).map(drop).context("step `filters`")
    }

    pub(super) fn delist(&mut self) -> Result<()> {
        self.market.suspend_recording(&self.exchange)?;
        let symbol = self.market.instrument.symbol.clone();
        self.note(now(), format!("{symbol} is delisted"));
        self.market.is_halted = true;
        let path = format!("instruments/{}/delist", self.market.instrument.name());
        self.exchange.admin("POST", &path, &json!({})).map(drop).context("step `delist`")
    }
}
