//! The life of a serving process: it reads its arguments, runs the server, and starts it again when that is needed.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, ensure};
use cli_support::Signals;
use config::Config;
use demo_flags::account::AccountFlags;
use live_feed::generated_venues::GeneratedVenues;
use live_feed::known_sources::KnownSources;
use markets::contracts::MirroredContract;
use node::{is_event_log_damage, with_advice_for_cluster};
use protocol::InstrumentDefinition;
use tracing::{info, warn};

use crate::embedded::{EmbeddedExchange, Handles};
use crate::gateway::itch_feed::PreparedItch;
use crate::gateway::port::Port;
use crate::market_flags::Markets;
use crate::run_state::{Restart, RunState};
use crate::start::Startup;
use crate::{arguments, sources, start, start_components};

/// The default size of a recorded market's segments. Each run takes a new folder, with four of them at least.
const RECORDED_SEGMENT_BYTES: u64 = 4 << 20;

/// Serves until a stop signal. Errors say what to do next.
pub fn serve(args: &arguments::Serve, markets: &Markets, signals: &Signals) -> Result<()> {
    let mut start = Startup::read(args, markets, true)?;
    // The data folder is known only now.
    let kept = sources::kept_mirrors::with_last_mirrors(markets, start.data());
    if kept.mirror != markets.mirror {
        start = Startup::read(args, &kept, true)?;
    }
    start.open_sources(&kept, signals)?;
    keep_running(start, signals)
}

/// Starts a demo that has only the recording's symbols, on a thread. `adjust` may change the configuration and
/// the demo's, when the recorded instruments are known. With `moves_clock`, only the caller moves the clock.
pub fn serve_embedded(
    args: arguments::Serve,
    markets: Markets,
    moves_clock: bool,
    interrupt: &AtomicBool,
    adjust: impl FnOnce(
        &mut Config,
        &mut Config,
        &[InstrumentDefinition],
        &[MirroredContract],
    ) -> Result<()>
    + Send
    + 'static,
) -> Result<(EmbeddedExchange, Handles)> {
    EmbeddedExchange::start(moves_clock, interrupt, move |embedding, signals| {
        let mut start =
            Startup { embedding: Some(embedding), ..Startup::read(&args, &markets, true)? };
        start.demo.iter_mut().for_each(|demo| demo.venue.instruments.clear());
        start::cores::share_with_bot(&mut start.config.local);
        start.open_sources(&markets, signals)?;
        if let Some((demo, sources)) = start.demo.as_mut().zip(start.sources.as_ref()) {
            adjust(&mut start.config, demo, &sources.instruments, &sources.contracts)?;
        }
        keep_running(start, signals)
    })
}

/// `outcry run node`: the same without a gateway.
pub fn run_node(args: &arguments::RunNode, signals: &Signals) -> Result<()> {
    let args = arguments::Serve {
        settings: args.settings.clone(),
        demo: args.demo,
        stocks: args.stocks,
        account: AccountFlags { short_sales: args.short_sales, ..AccountFlags::default() },
        pin: args.pin,
        ready_file: args.ready_file.clone(),
        with_parent: args.with_parent,
        ..arguments::Serve::default()
    };
    let start = Startup::read(&args, &Markets::default(), false)?;
    ensure!(
        start.is_single_node(),
        "a node of a cluster has its gateway inside: run it with `outcry serve`"
    );
    keep_running(start, signals)
}

fn keep_running(mut start: Startup<'_>, signals: &Signals) -> Result<()> {
    start.prepare_short_sales()?;
    start::cores::prepare(&mut start.config.local)?;
    let mut restart = None;
    let mut is_repaired = false;
    loop {
        restart = match start.run(restart, signals) {
            Ok(restart) => restart,
            // The views read the entire event log and so can find damage that recovery, which reads its end, missed.
            Err(error) if is_event_log_damage(&error) && !is_repaired => {
                warn!("{error:#}");
                Some(Restart::DamagedEvents)
            }
            // A gap fails the node's stages. Any other error ends the process.
            Err(error) => match error.downcast() {
                Ok(gap) => Some(Restart::LogGap(gap)),
                Err(error) if start.is_single_node() => return Err(error),
                Err(error) => return Err(with_advice_for_cluster(error)),
            },
        };
        match restart {
            None => return Ok(()),
            Some(Restart::LogGap(_)) => {}
            Some(Restart::DamagedEvents) => is_repaired = true,
            Some(Restart::SlotTakenOver) => warn!(
                "a duplicate of this node has been in the cluster meanwhile: keep it \
                 switched off. This node joins again"
            ),
            Some(Restart::Standby) => info!("the standby starts again"),
            Some(Restart::FenceLifted) => info!("the fence is lifted: the exchange starts again"),
        }
    }
}

impl Startup<'_> {
    fn open_sources(&mut self, markets: &Markets, signals: &Signals) -> Result<()> {
        if !markets.market.is_empty() && !self.config.is_given("log.segment_bytes") {
            self.config.local.segment_bytes = RECORDED_SEGMENT_BYTES;
        }
        // The nodes of `cluster --demo` have their generated prices from a configuration file.
        let instruments = &self.config.venue.instruments;
        let has_configured_prices = markets.mirror.is_empty()
            && instruments.iter().any(|instrument| instrument.prices.generated().is_some());
        if (self.args.demo || has_configured_prices) && markets.market.is_empty() {
            let books = self.config.local.feed.sources.iter().chain(&markets.mirror);
            let generated = self.demo_market.generated(true);
            self.generated_venues = GeneratedVenues::of(books, generated, self.data());
        }
        markets.check_file_flags()?;
        let demo = self.demo.as_mut();
        if !markets.market.is_empty() {
            let flags = (self.args, markets);
            self.sources = Some(sources::recorded_sources::open(
                flags,
                &mut self.config,
                demo,
                &self.demo_market,
                signals,
            )?);
            start::stocks::note_for_advice(&mut self.config, self.demo.as_ref());
        } else if !markets.mirror.is_empty() {
            self.sources =
                Some(sources::live_sources::open(markets, &mut self.config, demo, signals)?);
        } else if self.config.local.standby.of.is_empty() {
            sources::kept_mirrors::check_sources_stay(&KnownSources::default(), self.data())?;
        }
        Ok(())
    }

    /// Runs the server once. Returns why it has to run again, if it has to.
    fn run(&mut self, restart: Option<Restart>, signals: &Signals) -> Result<Option<Restart>> {
        let has_gateway = self.has_gateway;
        let port = has_gateway.then(|| Port::take(self)).transpose().map_err(|error| {
            // Another port alone would only lead to the next error.
            if !store::Lock::is_held(self.data()) {
                return error;
            }
            let fix_ports = ["fix.order_entry", "fix.drop_copy", "fix.market_data"];
            let fixed = fix_ports.into_iter().filter(|key| self.config.is_given(key));
            let free_ports = String::from_iter(fixed.map(|key| format!(" --set {key}=0")));
            error.context(format!(
                "an exchange already runs in {} (for a second one, add --listen 0 --data second-data{free_ports})",
                self.data().display()
            ))
        })?;
        if let Some(port) = &port {
            // With port 0, a restart within this process must not move to another port.
            self.config.local.listen = port.address()?;
        }
        let itch = PreparedItch::bind(self)?;
        let feed = itch.as_ref().map(|itch| (itch.handle.clone(), itch.addresses()));
        let run = RunState { itch: feed, ..RunState::default() };
        if itch.is_some() {
            self.open_tls()?;
        }
        start::modes::warn_of_unused_settings(self, &run, true);
        let mut server = match start_components(self, run, restart, port, itch, signals) {
            Ok(ControlFlow::Continue(server)) => server,
            // The stop was requested. Proposed commands are in the log, and the next start proposes the rest.
            _ if signals.stop.load(Ordering::Acquire) => {
                info!("stopped while it was starting");
                return Ok(None);
            }
            Ok(ControlFlow::Break(restart)) => return Ok(Some(restart)),
            Err(error) => return Err(error),
        };
        server.announce(self)?;
        let outcome = server.wait(self, signals);
        server.stop(self, outcome)
    }
}
