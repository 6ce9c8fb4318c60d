//! A test's own symbols, fees and rate limits, as the tables of a configuration file.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use cli_support::text::decimal;
use demo_flags::generated::hours_around_the_clock;
use gateway_admin::Language;
use markets::demo_stocks::{SYMBOL_LENGTH_MAX, VOLATILITY_AUCTION_S};
use protocol::Price;
use protocol::number::DECIMALS;
use toml::{Table, Value, toml};

pub(super) type Amounts = BTreeMap<String, String>;

const SYMBOL_OPTIONS: [&str; 8] = [
    "price",
    "tick_size",
    "min_price",
    "max_price",
    "step_size",
    "min_qty",
    "max_qty",
    "min_notional",
];
const LENDING_TERMS: [&str; 2] = ["borrow_fee", "borrowable"];
/// The option, and the kind, the interval and the count of its limit.
const RATE_LIMITS: [(&str, &str, &str, i64); 4] = [
    ("weight_per_minute", "REQUEST_WEIGHT", "MINUTE", 1),
    ("orders_per_10_seconds", "ORDERS", "SECOND", 10),
    ("orders_per_day", "ORDERS", "DAY", 1),
    ("requests_per_5_minutes", "RAW_REQUESTS", "MINUTE", 5),
];
const NEW_YORK_HOURS: [(&str, &str); 4] = [
    ("09:00", "OPENING_AUCTION"),
    ("09:30", "TRADING"),
    ("16:00", "CLOSING_AUCTION"),
    ("16:10", "CLOSED"),
];

/// ACME for ACME and for ccxt's ACME/USD; `None` for another pair or a contract.
pub(super) fn stock_name(symbol: &str) -> Option<&str> {
    Some(symbol.strip_suffix("/USD").unwrap_or(symbol)).filter(|name| !name.contains('/'))
}

pub(super) struct Tables {
    language: Language,
    file: Table,
}

/// The options of one table, by Python's names.
struct Given<'a>(BTreeMap<&'static str, &'a String>);

impl Tables {
    pub(super) fn new(language: Language) -> Tables {
        Tables { language, file: Table::new() }
    }

    pub(super) fn text(&self) -> Result<String> {
        if self.file.is_empty() { Ok(String::new()) } else { Ok(config::text_of(&self.file)?) }
    }

    pub(super) fn add_pair(&mut self, pair: &str, options: &Amounts) -> Result<()> {
        let (assets, margin) = pair.split_once(':').unwrap_or((pair, ""));
        let (base, quote) = assets.split_once('/').unwrap_or((assets, ""));
        let is_contract = !margin.is_empty();
        ensure!(
            !is_contract || margin == quote,
            "symbol '{pair}' is no perpetual contract in its quote asset, such as SOL/USDT:USDT"
        );
        ensure!(
            !base.is_empty() && !quote.is_empty() && options.contains_key("price"),
            "symbol '{pair}' needs both assets and a price, as in {}; for a stock, also pass {}",
            self.language
                .either(r#"{"SOL/USDT": {"price": 150}}"#, "{ 'SOL/USDT': { price: 150 } }"),
            self.language.either("stocks=True", "stocks: true")
        );
        let known = SYMBOL_OPTIONS.into_iter().chain(is_contract.then_some("price_precision"));
        let given = Given(self.by_known_name(&format!("symbol {pair}"), options, known)?);
        let price = given.price(pair)?;
        // By default a price has five digits, and one step is worth between 0.1 and 1 of the quote asset.
        let magnitude = price.0.ilog10().cast_signed() - DECIMALS as i32;
        let tick = power_of_ten((magnitude - 4).min(-2));
        let step = power_of_ten((-magnitude - 1).min(0));
        let mut table = symbol_table(base, quote, price);
        table.extend(given.price_filter(&tick, "10000000"));
        table.extend(given.lot_size(&step, "1000000000"));
        let smallest = given.or("min_notional", if quote.contains("USD") { "5" } else { "0.0001" });
        if !is_contract {
            table.extend(toml! {
                symbol = (format!("{base}{quote}"))
                default_self_trade_prevention_mode = "EXPIRE_MAKER"
                notional = (notional_filter(smallest, 9_000_000))
            });
            self.push("instrument", table);
            return Ok(());
        }
        table.extend(toml! {
            symbol = (format!("{base}{quote}.P"))
            funding_rate = 0
            min_notional = { min_notional = smallest, apply_to_market = true, avg_price_mins = 0 }
        });
        if let Some(digits) = given.0.get("price_precision") {
            let digits: i64 =
                digits.parse().with_context(|| format!("the price precision of {pair}"))?;
            table.insert("price_precision".to_owned(), digits.into());
        }
        self.push("contract", table);
        Ok(())
    }

    /// Adds a stock with the rules of the demo's stocks. `has_own_clock`: the exchange plays generated prices.
    pub(super) fn add_stock(
        &mut self,
        name: &str,
        options: &Amounts,
        has_bots: bool,
        has_own_clock: bool,
    ) -> Result<()> {
        let is_allowed =
            |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || b".-".contains(&byte);
        let is_name = (1..=SYMBOL_LENGTH_MAX).contains(&name.len()) && name.bytes().all(is_allowed);
        ensure!(
            is_name && options.contains_key("price"),
            "stock '{name}' needs a name of up to {SYMBOL_LENGTH_MAX} capital letters, digits, `.` and `-`, and a \
             price, as in {}",
            self.language.either(r#"{"ACME": {"price": 150}}"#, "{ ACME: { price: 150 } }")
        );
        let known = SYMBOL_OPTIONS.into_iter().chain(LENDING_TERMS);
        let given = Given(self.by_known_name(&format!("stock {name}"), options, known)?);
        let mut table = symbol_table(name, "USD", given.price(name)?);
        table.extend(given.price_filter("0.01", "100000"));
        table.extend(given.lot_size("1", "1000000"));
        table.extend(toml! {
            symbol = name
            trading = { volatility_band = "0.1", volatility_minutes = 5, volatility_auction_s = VOLATILITY_AUCTION_S }
            calendar = (calendar(has_own_clock))
        });
        for term in LENDING_TERMS {
            table.extend(given.0.get(term).map(|value| (term.to_owned(), value.as_str().into())));
        }
        if let Some(smallest) = given.0.get("min_notional") {
            table.insert("notional".to_owned(), notional_filter(smallest, 0).into());
        }
        if has_bots && !has_own_clock {
            table.insert("generated".to_owned(), true.into());
        }
        self.push("instrument", table);
        Ok(())
    }

    pub(super) fn add_fees(&mut self, fees: &Amounts) -> Result<()> {
        let given = Given(self.by_known_name("fees", fees, ["maker", "taker"])?);
        if !fees.is_empty() {
            self.file.extend(toml! {
                fees = { maker = (given.or("maker", "0.001")), taker = (given.or("taker", "0.001")) }
            });
        }
        Ok(())
    }

    pub(super) fn add_rate_limits(&mut self, limits: &Amounts) -> Result<()> {
        let known = RATE_LIMITS.map(|(name, ..)| name);
        let given = self.by_known_name(&self.language.name("rate_limits"), limits, known)?;
        for (name, kind, interval, count) in RATE_LIMITS {
            let Some(text) = given.get(name) else { continue };
            let limit: i64 = text.parse().ok().with_context(|| {
                format!("{} is {text}: pass a whole number", self.language.name(name))
            })?;
            let table = toml! {
                kind = kind
                interval = interval
                count = count
                limit = limit
            };
            self.push("rate_limit", table);
        }
        Ok(())
    }

    fn by_known_name<'a>(
        &self,
        what: &str,
        options: &'a Amounts,
        known: impl IntoIterator<Item = &'static str>,
    ) -> Result<BTreeMap<&'static str, &'a String>> {
        let known = Vec::from_iter(known);
        let spelled = Vec::from_iter(known.iter().map(|name| self.language.name(name)));
        let mut given = BTreeMap::new();
        for (name, value) in options {
            let Some(index) = spelled.iter().position(|known| known == name) else {
                bail!("{what} has no option '{name}': use {}", spelled.join(", "));
            };
            given.insert(known[index], value);
        }
        Ok(given)
    }

    fn push(&mut self, list: &str, table: Table) {
        if let Value::Array(tables) = self.file.entry(list).or_insert(Value::Array(Vec::new())) {
            tables.push(table.into());
        }
    }
}

impl<'a> Given<'a> {
    fn or(&self, name: &str, default: &'a str) -> &'a str {
        self.0.get(name).map_or(default, |value| value.as_str())
    }

    fn price(&self, symbol: &str) -> Result<Price> {
        let text = self.or("price", "");
        let price = Price::parse(text).ok().filter(|price| !price.is_zero());
        price.with_context(|| {
            format!(
                "the price of {symbol} is {text}: pass a number above zero, with up to 8 decimals"
            )
        })
    }

    fn price_filter(&self, tick: &'a str, highest: &'a str) -> Table {
        let tick = self.or("tick_size", tick);
        toml! {
            [price_filter]
            min_price = (self.or("min_price", tick))
            max_price = (self.or("max_price", highest))
            tick_size = tick
        }
    }

    fn lot_size(&self, step: &'a str, largest: &'a str) -> Table {
        let step = self.or("step_size", step);
        toml! {
            [lot_size]
            min_qty = (self.or("min_qty", step))
            max_qty = (self.or("max_qty", largest))
            step_size = step
        }
    }
}

fn symbol_table(base: &str, quote: &str, price: Price) -> Table {
    toml! {
        base = base
        quote = quote
        reference_price = (decimal(price))
        history_seed = 7
    }
}

/// Only a clock that can skip a night keeps the hours of New York.
fn calendar(has_own_clock: bool) -> Table {
    let mut calendar = toml! {
        trading_days = true
        daily_price_limit = "0.3"
    };
    let (days, hours) = if has_own_clock {
        calendar.extend(toml! {
            time_zone = "America/New_York"
            holiday_rules = "NYSE"
        });
        ("mon-fri", NEW_YORK_HOURS.map(|(time, status)| (time.to_owned(), status)))
    } else {
        ("mon-sun", hours_around_the_clock(0))
    };
    let entries = hours.map(|(time, status)| {
        toml! {
            days = days
            time = time
            status = status
        }
    });
    calendar.insert("entries".to_owned(), entries.to_vec().into());
    calendar
}

/// A `largest` of 0 is no limit.
fn notional_filter(smallest: &str, largest: i64) -> Table {
    toml! {
        min_notional = smallest
        apply_min_to_market = true
        max_notional = largest
        apply_max_to_market = false
        avg_price_mins = 5
    }
}

fn power_of_ten(exponent: i32) -> String {
    decimal(Price(10_u64.pow((exponent + DECIMALS as i32).max(0).unsigned_abs())))
}
