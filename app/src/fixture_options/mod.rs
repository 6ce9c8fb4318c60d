//! `outcry fixture-options`: turns the options of a test into the arguments and the configuration of its exchange, for
//! the Python and the npm package (docs/reference/fixtures.md).

mod tables;

use std::collections::BTreeMap;
use std::io::{Read, Write};

use anyhow::{Result, bail, ensure};
use demo_flags::generated::RECORDING as GENERATED;
use gateway_admin::Language;
use live_feed::generated::{api_of, expand_source};
use serde::Deserialize;
use serde_json::{Value, json};
use tables::{Amounts, Tables, stock_name};

use crate::cluster::user_settings::reserved_key;

/// The venues of a test stand still, and a silent one is stale after a second.
const STEERED_VENUES: [&str; 2] = ["feed.generated=still", "feed.delay_max_ms=500"];

/// Amounts are text, and paths are absolute. The names inside of maps are spelled as in the test's language.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct TestOptions {
    language: Language,
    bots: bool,
    #[serde(default)]
    cluster: Option<ClusterOptions>,
    stocks: bool,
    short_sales: bool,
    /// In the test's order, which decides their ids.
    symbols: Vec<(String, Amounts)>,
    fees: Amounts,
    /// `None` enforces none.
    rate_limits: Option<Amounts>,
    config: Option<String>,
    settings: Vec<String>,
    feed: Vec<String>,
    market: Option<Vec<String>>,
    symbol: Vec<String>,
    futures: bool,
    adjust: Option<bool>,
    /// The other options of a recording, by the names of their flags.
    playback: BTreeMap<String, String>,
}

/// The options that the packages otherwise handle themselves.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClusterOptions {
    tls: bool,
    itch: bool,
}

/// Reads the options as JSON. A mistake of the test is the field `error` of the output.
pub fn write(input: impl Read, out: &mut dyn Write) -> Result<()> {
    let options = serde_json::from_reader::<_, TestOptions>(input).map_err(anyhow::Error::from);
    let output = options.and_then(|options| options.output());
    let output = output.unwrap_or_else(|error| json!({ "error": format!("{error:#}") }));
    Ok(writeln!(out, "{output}")?)
}

impl TestOptions {
    fn output(&self) -> Result<Value> {
        ensure!(
            !self.short_sales || self.stocks || self.config.is_some(),
            "only stocks can be sold short: also pass {}",
            self.language.either("stocks=True", "stocks: true")
        );
        if let Some(cluster) = &self.cluster {
            self.check_cluster(cluster)?;
        }
        let mut arguments = self.recording_arguments()?;
        let configuration = self.configuration()?;
        ensure!(
            self.config.is_none() || configuration.is_empty(),
            "`config` replaces `symbols`, `fees` and own rate limits: move them into that file"
        );
        let steers_venues = self.has_generated_venue()?;
        let mut settings =
            Vec::from_iter(self.rate_limits.is_some().then_some("server.rate_limits=true"));
        if steers_venues {
            settings.extend(STEERED_VENUES);
        }
        settings.extend(self.settings.iter().map(String::as_str));
        arguments.extend(settings.iter().map(|setting| format!("--set={setting}")));
        arguments.extend(self.feed.iter().map(|book| format!("--feed={book}")));
        arguments.extend(self.config.iter().map(|file| format!("--config={file}")));
        let switches = [
            ("--no-bots", !self.bots),
            ("--stocks", self.stocks),
            ("--short-sales", self.short_sales),
        ];
        arguments.extend(
            switches.iter().filter(|(_, is_on)| *is_on).map(|(flag, _)| (*flag).to_owned()),
        );
        Ok(json!({
            "arguments": arguments,
            "configuration": configuration,
            "steersVenues": steers_venues,
            "isCluster": self.cluster.is_some(),
        }))
    }

    fn check_cluster(&self, cluster: &ClusterOptions) -> Result<()> {
        for (name, is_given) in [
            ("market", self.market.is_some()),
            ("feed", !self.feed.is_empty()),
            ("config", self.config.is_some()),
            ("tls", cluster.tls),
            ("itch", cluster.itch),
        ] {
            ensure!(!is_given, "`{name}` needs a single node: leave out `{name}` or `cluster`");
        }
        if let Some(key) = reserved_key(&self.settings) {
            bail!("a test's cluster sets {key} itself: leave it out of `settings`");
        }
        Ok(())
    }

    fn plays_generated_prices(&self) -> bool {
        self.market.as_ref().is_some_and(|paths| *paths == [GENERATED])
    }

    fn has_generated_venue(&self) -> Result<bool> {
        let mut sources = Vec::new();
        for book in self.feed.iter().flat_map(|books| books.split(',')) {
            sources.extend(expand_source(book)?);
        }
        Ok(sources.iter().any(|source| source.split(':').next().and_then(api_of).is_some()))
    }

    /// Returns TOML, which is empty if the test has no symbols, fees or rate limits of its own.
    fn configuration(&self) -> Result<String> {
        let is_generated = self.plays_generated_prices();
        // A recording lists its own stocks, so beside it X/USD is a pair.
        let lists_stocks = self.stocks && (self.market.is_none() || is_generated);
        let mut tables = Tables::new(self.language);
        for (symbol, options) in &self.symbols {
            match stock_name(symbol).filter(|_| lists_stocks) {
                Some(name) => tables.add_stock(name, options, self.bots, is_generated)?,
                None => tables.add_pair(symbol, options)?,
            }
        }
        tables.add_fees(&self.fees)?;
        if let Some(limits) = &self.rate_limits {
            tables.add_rate_limits(limits)?;
        }
        tables.text()
    }

    fn recording_arguments(&self) -> Result<Vec<String>> {
        let Some(paths) = &self.market else {
            let others = [
                ("symbol", !self.symbol.is_empty()),
                ("futures", self.futures),
                ("adjust", self.adjust == Some(true)),
            ];
            let others = others.into_iter().filter(|(_, is_given)| *is_given).map(|(name, _)| name);
            let flags = self.playback.keys().map(String::as_str).chain(others);
            let given =
                Vec::from_iter(flags.map(|flag| self.language.name(&flag.replace('-', "_"))));
            ensure!(
                given.is_empty(),
                "{} can only be used with a recording: pass its path as `market`",
                given.join(", ")
            );
            return Ok(Vec::new());
        };
        ensure!(!paths.is_empty(), "`market` is empty: pass the path of a recording");
        let mut arguments = vec!["--market".to_owned()];
        arguments.extend_from_slice(paths);
        let switches = [
            ("--own-clock", true),
            ("--lockstep", !self.playback.contains_key("speed")),
            ("--futures", self.futures),
            ("--adjust", self.adjust == Some(true)),
            ("--no-adjust", self.adjust == Some(false) && !self.plays_generated_prices()),
        ];
        arguments.extend(
            switches.iter().filter(|(_, is_on)| *is_on).map(|(flag, _)| (*flag).to_owned()),
        );
        arguments.extend(self.playback.iter().map(|(flag, value)| format!("--{flag}={value}")));
        arguments.extend(self.played_symbols()?.iter().map(|symbol| format!("--symbols={symbol}")));
        Ok(arguments)
    }

    /// Generated prices play the test's own stocks too.
    fn played_symbols(&self) -> Result<Vec<&str>> {
        let named = self.symbol.iter().map(String::as_str);
        let mut own = self.symbols.iter().map(|(name, _)| name.as_str());
        if self.stocks && self.plays_generated_prices() {
            let named = named.map(|name| stock_name(name).unwrap_or(name));
            return Ok(named.chain(own.filter_map(stock_name)).collect());
        }
        if let Some(stock) = own.find(|name| self.stocks && !name.contains('/')) {
            bail!(
                "a recording lists its own stocks: leave {stock} out of `symbols`, and use {}() or `config` to change one",
                self.language.name("set_filters")
            );
        }
        Ok(named.collect())
    }
}
