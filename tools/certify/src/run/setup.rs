//! The exchange, market and observer of one scenario, and the actions that steps take on them.

use std::path::Path;
use std::sync::atomic::AtomicBool;

use anyhow::{Context, Result};
use protocol::{Price, Quantity, SCALE};
use serde_json::json;

use super::exchange::Exchange;
use super::market::Market;
use super::observer::Observer;
use super::venue;
use crate::bot::Environment;
use crate::judge::{Facts, PriceMove};
use crate::options::Certify;
use crate::record::Request;
use crate::scenario::{Scenario, WHOLE, rule_name};
use crate::text::{Millis, decimal, now};
use crate::truth::Order;

pub(super) struct Setup {
    // The connections close before the exchange stops.
    pub(super) market: Market,
    pub(super) observer: Observer,
    pub(super) exchange: Exchange,
    pub(super) environment: Environment,
    pub(super) facts: Facts,
    /// What the steps have done, for the report.
    pub(super) actions: Vec<(Millis, String)>,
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
    pub(super) fn start(
        options: &Certify,
        scenario: &Scenario,
        seed: u64,
        folder: &Path,
        stop: &AtomicBool,
    ) -> Result<Setup> {
        let exchange = Exchange::start(options, folder, seed, stop)?;
        let instruments = venue::instruments(&exchange, options)?;
        let market = Market::open(&exchange, &instruments, seed)?;
        let keys = venue::bot_accounts(&exchange, &instruments, scenario.without_base)?;
        let observer = Observer::start(&exchange, keys, options)?;
        let mut environment = exchange.open_lane(Some(options), &market.instrument.symbol)?;
        // Keys of their own keep copies of a bot that share a file from trading in each other's scenario.
        let salt = if options.port.is_some() { "".into() } else { folder.to_string_lossy() };
        venue::bot_keys(&exchange, options.key, &salt, folder, &mut environment)?;
        let own_folder = folder.join("bot");
        std::fs::create_dir(&own_folder)?;
        environment.set("BOT_DIR", &own_folder.to_string_lossy());
        let facts = Facts {
            restarts: options.restarts,
            errors: scenario.errors.clone(),
            ..Facts::default()
        };
        let mut setup =
            Setup { market, observer, exchange, environment, facts, actions: Vec::new() };
        scenario.initial_rules().try_for_each(|it| setup.add_rule(it))?;
        Ok(setup)
    }

    pub(super) fn note(&mut self, time: Millis, text: String) {
        self.actions.push((time, text));
    }

    pub(super) fn add_rule(&mut self, rule: &toml::Table) -> Result<()> {
        let time = now();
        let summary = self.exchange.add_rule(rule, self.market.instrument.name())?;
        self.note(time, format!("rule {} is added: {summary}", rule_name(rule)));
        Ok(())
    }

    pub(super) fn remove_rule(&mut self, name: &str) -> Result<()> {
        self.note(now(), format!("rule {name} is removed"));
        self.exchange.remove_rule(name)
    }

    /// The bot's resting order that is nearest to the market.
    pub(super) fn resting_order(&self) -> Option<&Order> {
        let instrument = &self.market.instrument;
        let orders = self.observer.orders.values();
        let resting =
            orders.filter(|it| it.rests && it.closed.is_none() && it.symbol == instrument.symbol);
        resting.min_by_key(|it| it.current_price().0.abs_diff(instrument.price.0))
    }

    /// Fills a share of the order `wanted`, or else of the nearest one. Returns false if that is not possible.
    pub(super) fn fill(&mut self, wanted: Option<u64>, share: i64) -> Result<bool> {
        let wanted = wanted.and_then(|id| self.observer.orders.get(&id));
        let Some(order) = wanted.or_else(|| self.resting_order()).cloned() else {
            return Ok(false);
        };
        if order.closed.is_some() || !order.rests || order.symbol != self.market.instrument.symbol {
            return Ok(!order.fills.is_empty());
        }
        self.market.fill(&order, share)?;
        self.observer.update(&self.exchange)?;
        Ok(self.observer.orders.get(&order.id).is_some_and(|it| it.filled() > order.filled()))
    }

    /// Moves the price away from the bot's nearest order, or else up.
    pub(super) fn move_price(&mut self, by: i64) -> Result<()> {
        let is_up = self.resting_order().is_none_or(|it| it.is_buy);
        let (began, from) = (now(), self.market.instrument.price);
        self.market.shift(&self.exchange, if is_up { by } else { -by })?;
        let to = self.market.instrument.price;
        self.facts.price_move = Some(PriceMove { time: now(), from, to });
        self.note(began, format!("the price moves from {} to {}", decimal(from), decimal(to)));
        Ok(())
    }

    /// Leaves only a share of what a market order wants in the book.
    pub(super) fn thin(&mut self, order: &Request, share: i64) -> Result<()> {
        let number = |name| Quantity::parse(order.param(name)?).ok();
        let by_amount =
            number("quoteOrderQty").map(|it| self.market.instrument.worth(it.0 / SCALE));
        self.note(now(), "almost all asks are canceled".to_owned());
        self.market.thin(number("quantity").or(by_amount).unwrap_or_default(), share)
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
        let (tick, step) = (decimal(instrument.tick), decimal(instrument.step));
        let path = format!("instruments/{}", instrument.name());
        self.note(now(), format!("the tick size becomes {tick}, and the step size {step}"));
        let filters =
            json!({ "tickSize": tick, "minPrice": tick, "stepSize": step, "minQty": step });
        self.exchange.admin("PUT", &path, &filters).map(drop).context("step `filters`")
    }

    pub(super) fn delist(&mut self) -> Result<()> {
        let symbol = self.market.instrument.symbol.clone();
        self.note(now(), format!("{symbol} is delisted"));
        let path = format!("instruments/{}/delist", self.market.instrument.name());
        self.exchange.admin("POST", &path, &json!({})).map(drop).context("step `delist`")
    }
}
