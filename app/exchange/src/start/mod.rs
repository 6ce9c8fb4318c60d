//! The arguments and the configuration with which a serving process starts.

pub(crate) mod cores;
pub(crate) mod descriptors;
pub(crate) mod halted;
pub(crate) mod modes;
pub(crate) mod planning;
pub(crate) mod power_failure;
pub(crate) mod recovery;
pub mod restored;
pub mod start_flags;
pub mod stocks;
pub mod stop_request;
pub(crate) mod trading_hours;

use std::cell::OnceCell;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use bus::Readers;
use config::{Config, Names};
use demo_flags::generated::PriceFlags;
use gateway_core::options::Time;
use live_feed::generated::expand_source;
use live_feed::generated_venues::GeneratedVenues;
use markets::demo::{DemoMarket, parse_pairs};
use markets::demo_account;
use node::offline::Folder;
use node::seal::Sealer;
use replication::{Clock, RecordedClock, SystemClock};
use rustix::fs::Access;
use tracing::warn;

use super::cluster::compared;
use super::demo;
use super::embedded::Embedding;
use super::gateway::{certificate, publishing, web_ui};
use super::ready_file::remove_ready_file;
use super::sources::Sources;
use super::views::Rebuild;
use crate::arguments;
use crate::market_flags::Markets;
use crate::settings::load_with_names;

/// An admin token with fewer characters gives a warning.
const TOKEN_LENGTH_MIN: usize = 16;

/// The inputs of start-up. They are the same for all runs of a process.
pub(crate) struct Startup<'a> {
    pub(super) args: &'a arguments::Serve,
    pub(super) has_gateway: bool,
    pub(super) config: Config,
    pub(super) demo: Option<Config>,
    pub(super) demo_market: DemoMarket,
    /// Set if a demo reads or mirrors a generated venue.
    pub(super) generated_venues: Option<GeneratedVenues>,
    /// Unless it is configured, it comes from the data folder once that is open.
    pub(super) admin_token: OnceCell<String>,
    pub(super) page_token: Option<String>,
    /// The flags with which this site would start as a standby.
    pub(super) standby_flags: String,
    /// Where to publish events to other machines.
    pub(super) fanout: Option<fanout::Options>,
    /// Mirrored or recorded markets.
    pub(super) sources: Option<Sources>,
    /// Set if the exchange runs inside `outcry backtest`.
    pub(super) embedding: Option<Embedding>,
}

impl<'a> Startup<'a> {
    pub(super) fn read(
        args: &'a arguments::Serve,
        markets: &Markets,
        has_gateway: bool,
    ) -> Result<Startup<'a>> {
        let mut settings = args.pin.applied_to(&args.settings, has_gateway);
        if let Some(listen) = &args.listen {
            settings.set.push(format!("server.listen={listen}"));
        }
        let names =
            if args.demo || !markets.is_empty() { Names::AlsoOthers } else { Names::OfFile };
        let mut config = load_with_names(&settings, names)?;
        if args.demo && args.stocks && !config.is_given("data.directory") {
            config.local.data_directory = stocks::DEMO_FOLDER.into();
        }
        config.local.chooses_core |= args.pin.core.is_some() && config.local.cores.is_empty();
        if args.pin.low_latency {
            cores::check_low_latency(&config.local)?;
        }
        for book in &markets.feed {
            config.local.feed.sources.extend(expand_source(book)?);
        }
        if args.demo && !config.is_given("limits.retention_bytes_max") {
            config.local.retention_bytes_max = demo::RETENTION_BYTES.into();
        }
        if args.demo && !args.no_bots {
            demo::sync_rarely(&mut config);
        }
        if args.demo && !config.is_given("server.request_log") {
            config.local.gateway.logs_requests = true;
        }
        if args.demo {
            certificate::apply_demo_defaults(&mut config);
        }
        for (name, rule) in &args.scenario_rules {
            config.fault_rules.retain(|(configured, _)| configured != name);
            config.fault_rules.push((name.clone(), rule.clone()));
        }
        let has_latency = args.latency.is_some_and(|it| !it.is_zero());
        if (args.demo || args.scenario.is_some() || has_latency)
            && !config.is_given("faults.enabled")
        {
            config.local.injects_faults = true;
        }
        ensure!(
            config.local.injects_faults || !has_latency,
            "--latency needs fault injection, which is off: set faults.enabled = true"
        );
        ensure!(
            config.local.injects_faults || config.fault_rules.is_empty(),
            "the configuration has [[fault]] rules, but fault injection is off: set faults.enabled = true, or remove them"
        );
        ensure!(
            !args.demo || config.local.cluster.node == 0,
            "--demo runs one node alone: leave cluster.node out, or take `outcry cluster --demo`"
        );
        let demo_market = demo_market(args, markets, &config.local)?;
        config.local.gateway.generated_symbols = generated_symbols(&demo_market, markets);
        let mut demo = args.demo.then(|| demo_market.configuration()).transpose()?;
        if let Some(demo) = &mut demo {
            demo.venue.remove_overridden_by(&config.venue);
            args.account.check()?;
            demo_account::set_commission(&args.account, &mut config.venue, &mut demo.venue)?;
            if args.account.short_sales {
                demo_account::allow_short_sales(&mut config.venue);
                demo_account::allow_short_sales(&mut demo.venue);
            }
        }
        stocks::note_for_advice(&mut config, demo.as_ref());
        for instrument in
            demo.iter().flat_map(|demo| &demo.venue.instruments).chain(&config.venue.instruments)
        {
            let symbol = instrument.definition.symbol.to_string();
            config.local.gateway.names.extend(instrument.name.clone().map(|name| (symbol, name)));
        }
        config.local.standby.compared = compared::values(args, markets, &config);
        // A killed process may have left its ready file behind.
        remove_ready_file(args);
        if has_gateway {
            descriptors::limit_sockets(&mut config.local.gateway);
        }
        store::map::exit_on_lost_memory().context("cannot catch a signal")?;
        let admin_token = config.local.admin_token.clone();
        if has_gateway && admin_token.as_ref().is_some_and(|it| it.len() < TOKEN_LENGTH_MIN) {
            warn!(
                "admin.token has fewer than {TOKEN_LENGTH_MIN} characters, so it can be \
                 guessed; `openssl rand -hex 24` makes a good one"
            );
        }
        let page_token = web_ui::token(&config, args.demo)?;
        let fanout = publishing::options(&config.local.fanout)?;
        Ok(Startup {
            args,
            has_gateway,
            standby_flags: start_flags::for_standby(args, markets, config.local.cluster.node > 0),
            config,
            demo,
            demo_market,
            generated_venues: None,
            admin_token: admin_token.map(OnceCell::from).unwrap_or_default(),
            page_token,
            fanout,
            sources: None,
            embedding: None,
        })
    }

    /// Applies `--borrow-fee`. Call it when the recorded symbols are known.
    ///
    /// Errors: `--short-sales` would have no effect.
    pub(super) fn prepare_short_sales(&mut self) -> Result<()> {
        if let Some(fee_rate) = self.args.account.borrow_fee {
            for config in self.demo.iter_mut().chain([&mut self.config]) {
                demo_account::set_borrow_fee(&mut config.venue, fee_rate);
            }
        }
        let mut venues = self.demo.iter().chain([&self.config]).map(|config| &config.venue);
        let has_stock = venues.any(|venue| venue.stocks().next().is_some());
        let has_short_seller = self.config.venue.has_short_seller();
        if self.args.account.short_sales {
            ensure!(
                self.args.demo || has_short_seller,
                "without --demo, the configuration decides about --short-sales: set short_sales = true in an \
                 [[account]] there, and give it no shares"
            );
            ensure!(has_stock, stocks::NO_STOCK);
        } else if has_short_seller && !has_stock {
            warn!(
                "`short_sales` has no effect: the configuration has no stock; mark one with `stock = true`"
            );
        }
        Ok(())
    }

    /// Gives a demo the token of its data folder.
    pub(super) fn load_demo_admin_token(&self) -> Result<()> {
        if self.demo.is_some() && self.admin_token.get().is_none() {
            let token = demo::admin_token(self.data())?;
            self.admin_token.get_or_init(|| token);
        }
        Ok(())
    }

    /// Applies `admin.generate_token`, once the data folder has its key.
    pub(super) fn generate_admin_token(&self, sealer: &Sealer) -> Result<()> {
        if self.config.local.generates_admin_token && self.admin_token.get().is_none() {
            // All nodes of a cluster have the same key, and so the same token.
            let digest = sealer.digest(&[b"generated admin token"])?;
            self.admin_token.get_or_init(|| demo::to_alphanumeric(digest));
        }
        Ok(())
    }

    /// Errors: this is a demo, and other machines could reach the address.
    pub(super) fn check_demo_is_local(&self, address: std::net::SocketAddr) -> Result<()> {
        let may_be_remote = self.demo.is_none() || self.config.local.demo_may_be_remote;
        ensure!(
            may_be_remote || address.ip().is_loopback(),
            "--demo listens on loopback only, not on {address}: its keys are in plain text in demo.env; \
             use --config with accounts of your own to serve others, or server.demo_remote in a container"
        );
        Ok(())
    }

    /// Whether this is a demo whose clients need an Ed25519 key.
    pub(super) fn has_ed25519_key(&self) -> bool {
        let local = &self.config.local;
        let has_port =
            gateway_fix::Role::ALL.iter().any(|it| it.address(&local.gateway.fix).is_some());
        let is_backtest = self.embedding.is_some();
        self.demo.is_some() && (self.has_tls() || local.demo_extras.fix || has_port || is_backtest)
    }

    /// Loads the certificate into the gateway's options, unless it is there already.
    pub(super) fn open_tls(&mut self) -> Result<()> {
        if self.config.local.gateway.tls.identity().is_none() {
            if certificate::ca_file(&self.config.local).is_some() {
                self.check_data()?;
                // The server's private key is the first secret in a new folder.
                node::ignore_in_git(self.data());
            }
            self.config.local.gateway.tls = certificate::open(&self.config)?;
        }
        Ok(())
    }

    pub(super) fn has_tls(&self) -> bool {
        self.config.local.tls.mode != tls::Mode::Off
    }

    pub(super) fn is_single_node(&self) -> bool {
        self.config.local.cluster.node == 0
    }

    /// A recorded market must send the same messages in every run, and a `lag` fault rule copies the books.
    pub(super) fn may_drop_order_books(&self) -> bool {
        self.config.local.gateway.time == Time::Machine && !self.config.local.injects_faults
    }

    pub(super) fn is_lockstep(&self) -> bool {
        self.sources.as_ref().is_some_and(|sources| sources.requested.lockstep)
    }

    pub(super) fn runs_bots(&self) -> bool {
        !self.args.no_bots && !self.is_lockstep()
    }

    pub(super) fn clock(&self) -> Box<dyn Clock> {
        let machine = SystemClock::default();
        match self.sources.as_ref().and_then(|sources| sources.recorded_from) {
            Some(from) => Box::new(RecordedClock { machine, from: from.0 }),
            None => Box::new(machine),
        }
    }

    pub(super) fn rebuild<'r>(&'r self, readers: &'r Readers) -> Rebuild<'r> {
        let replay_bytes_max = self.config.local.replay_bytes_max;
        Rebuild { data: self.data(), readers, replay_bytes_max, prefers_saved: false }
    }

    pub(super) fn data(&self) -> &Path {
        &self.config.local.data_directory
    }

    /// Fails with advice if the data folder, or the folder in which it would be created, is not writable.
    pub(super) fn check_data(&self) -> Result<()> {
        let data = std::path::absolute(self.data()).context("there is no working directory")?;
        let there = data.ancestors().find(|it| it.exists()).unwrap_or(&data);
        let may_write = rustix::fs::access(there, Access::WRITE_OK);
        may_write.with_context(|| {
            let there = there.display();
            format!("cannot write into {there}; choose another data folder with --data")
        })
    }
}

fn generated_symbols(demo: &DemoMarket, markets: &Markets) -> Vec<String> {
    if demo.adds_default_symbols() {
        vec![marketdata::names::DEFAULT_SYMBOLS_WORD.to_owned()]
    } else if markets.is_generated() && markets.read.symbols.is_empty() {
        vec![markets::generated_recording::SYMBOL_DEFAULT.to_owned()]
    } else if markets.is_generated() || markets.market.is_empty() {
        markets.read.symbols.iter().map(|symbol| symbol.trim().to_owned()).collect()
    } else {
        Vec::new()
    }
}

fn demo_market(
    args: &arguments::Serve,
    markets: &Markets,
    local: &config::Local,
) -> Result<DemoMarket> {
    // With a recording, `--symbols` is about that.
    let symbols =
        if markets.market.is_empty() && !args.stocks { &markets.read.symbols[..] } else { &[] };
    ensure!(
        args.demo || symbols.is_empty(),
        "--symbols needs generated prices or a recording: add --demo, or --market"
    );
    let moves = args.demo && !args.no_bots && !markets.lockstep;
    ensure!(
        !markets.prices.is_given() || markets.is_generated() || moves && markets.market.is_empty(),
        "--volatility, --trend and --intraday need generated prices that move: take --demo without --no-bots, or \
         --market generated"
    );
    ensure!(
        !markets.prices.intraday || args.stocks || markets.is_generated(),
        "--intraday is about stocks: add --stocks"
    );
    // Whoever names a seed, simulates time or continues a folder expects the prices of earlier releases.
    let is_on_real_clock = markets.market.is_empty() && !platform::virtual_clock::is_in_use();
    // An empty folder of a standby or a cluster's node may get an older log.
    let is_alone = local.standby.of.is_empty() && local.cluster.node == 0;
    let is_new_demo = args.seed.is_none()
        && is_on_real_clock
        && is_alone
        && Folder::open(&local.data_directory).is_err();
    let intraday = markets.prices.intraday || (args.stocks && is_new_demo);
    Ok(DemoMarket {
        stocks: args.stocks.then(|| stocks::of_demo(markets)).transpose()?,
        named: parse_pairs(symbols)?,
        has_default_symbols: moves && markets.is_empty(),
        prices: PriceFlags { intraday, ..markets.prices },
        seed: args.seed(),
        moves,
    })
}
