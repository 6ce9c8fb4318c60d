//! The exchange of a backtest: the demo's accounts and fees, with only the recording's symbols and the bot's
//! funds.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::AtomicBool;

use anyhow::{Context, Result, ensure};
use backtest::plan::{Pace, Plan};
use config::{Config, Deposit, Source, Venue};
use demo_flags::account::AccountFlags;
use exchange::arguments::{Serve, Settings};
use exchange::embedded::{EmbeddedExchange, Handles};
use exchange::market_flags::Markets;
use exchange::serve_embedded;
use feed::update::Detail;
use markets::contracts::MirroredContract;
use markets::demo_account::{ACCOUNT, add_unlisted};
use pnl::default_quote;
use pnl::text::exact;
use protocol::command::{AccountName, TransferId};
use protocol::instrument::AssetName;
use protocol::synthetic::BookShape;
use protocol::{Amount, InstrumentDefinition, SCALE};

use super::options::Backtest;

/// An account whose keys the bot does not get.
const UNUSED_ACCOUNT: &str = "demo-maker";
const FUNDS_DEFAULT: Amount = Amount(10_000 * SCALE as i128);

/// Starts the exchange with its clock paused.
pub(super) fn start(
    options: &Backtest,
    plan: &Plan,
    (data, runtime): (&Path, &Path),
    stop: &AtomicBool,
) -> Result<(EmbeddedExchange, Handles)> {
    let mut set = vec![format!("data.runtime_directory={}", runtime.display())];
    set.push("demo.extras=fix".to_owned());
    if options.data.is_none() {
        // Its folder is deleted afterwards, so nothing needs to reach the disk.
        set.extend(["log.durability=async", "log.async_interval_ms=60000"].map(str::to_owned));
    }
    set.extend(options.set.iter().cloned());
    let serve = Serve {
        settings: Settings { config: options.config.clone(), data: Some(data.to_owned()), set },
        demo: true,
        stocks: options.stocks,
        no_bots: true,
        listen: Some(options.listen.clone().unwrap_or_else(|| "127.0.0.1:0".to_owned())),
        seed: Some(options.seed),
        latency: options.latency,
        // The funds depend on the recording, so `add_funds` makes them.
        account: AccountFlags { funds: Vec::new(), ..options.account.clone() },
        ..Serve::default()
    };
    let now = options.markets.now || plan.pace == Pace::RealTime;
    let markets = Markets { lockstep: true, speed: None, now, ..options.markets.clone() };
    let (options, speed) = (options.clone(), plan.speed());
    let is_lockstep = plan.mode() == backtest::Mode::Lockstep;
    let has_recorded_time = matches!(plan.pace, Pace::SkipIdle | Pace::Accelerated(..));
    serve_embedded(
        serve,
        markets,
        speed.is_some(),
        stop,
        move |config, demo, instruments, contracts| {
            config.local.gateway.ignores_timestamps = true;
            config.local.gateway.clients_have_recorded_time = has_recorded_time;
            if let Some(speed) = speed {
                let age_max = &mut config.local.gateway.connection_age_max;
                let real_ns = age_max.as_nanos() * u128::from(SCALE) / u128::from(speed.0.max(1));
                *age_max = std::time::Duration::from_nanos_u128(real_ns);
            }
            // Limits are reset by the clock, which stands while a bot in lockstep works.
            if is_lockstep && !config.is_given("server.rate_limits") {
                config.local.gateway.rate_limits = false;
            }
            // This limit counts real seconds, in which a faster clock lets the bot send more.
            if !config.is_given("server.stream_messages_per_second") {
                let limit = &mut config.local.gateway.stream_messages_per_second;
                let factor = speed.and_then(|it| it.0.div_ceil(SCALE).try_into().ok());
                *limit = limit.saturating_mul(factor.unwrap_or(0));
            }
            add_funds(&options, config, Recorded { instruments, contracts }, &mut demo.venue)
        },
    )
}

/// The symbols of the recording.
#[derive(Clone, Copy)]
pub(super) struct Recorded<'a> {
    pub(super) instruments: &'a [InstrumentDefinition],
    pub(super) contracts: &'a [MirroredContract],
}

impl<'a> Recorded<'a> {
    pub(super) fn of(exchange: &'a Handles) -> Recorded<'a> {
        Recorded { instruments: &exchange.instruments, contracts: &exchange.contracts }
    }

    pub(super) fn contract(
        self,
        instrument: &InstrumentDefinition,
    ) -> Option<&'a MirroredContract> {
        self.contracts.iter().find(|it| it.symbol == instrument.symbol)
    }

    /// The contracts, or without any all symbols.
    pub(super) fn main(self) -> impl Iterator<Item = &'a InstrumentDefinition> {
        self.instruments
            .iter()
            .filter(move |it| self.contracts.is_empty() || self.contract(it).is_some())
    }

    /// The assets that an account can hold. Of a contract, that is only its wallet.
    fn assets(self) -> BTreeSet<AssetName> {
        let held = |it: &InstrumentDefinition| self.contract(it).map_or(it.base, |_| it.quote);
        self.instruments.iter().flat_map(|it| [held(it), it.quote]).collect()
    }

    /// With contracts in USDT, that name means their wallet.
    fn asset_named(self, name: AssetName) -> AssetName {
        let is_meant = |it: &&InstrumentDefinition| {
            self.contract(it).is_some_and(|it| it.terms.margin_asset == name)
        };
        self.instruments.iter().find(is_meant).map_or(name, |it| it.quote)
    }
}

/// The asset in which profit is counted.
pub(super) fn quote(options: &Backtest, recorded: Recorded<'_>) -> Result<AssetName> {
    let Some(name) = &options.quote else { return usual_quote(recorded) };
    let assets = recorded.assets();
    let found = AssetName::new(&name.to_uppercase()).ok().map(|it| recorded.asset_named(it));
    found
        .filter(|it| assets.contains(it))
        .with_context(|| format!("--quote {name}: {}", choices(&assets)))
}

/// The end of a message about an unknown asset.
fn choices(assets: &BTreeSet<AssetName>) -> String {
    let names = Vec::from_iter(assets.iter().take(20).map(|asset| asset.as_str()));
    format!("no symbol has this asset; choose one of {}", names.join(", "))
}

fn usual_quote(recorded: Recorded<'_>) -> Result<AssetName> {
    let pairs = Vec::from_iter(recorded.main().map(|it| (it.base.as_str(), it.quote.as_str())));
    Ok(AssetName::new(default_quote(&pairs).context("the recording has no symbol")?)?)
}

fn add_funds(
    options: &Backtest,
    config: &Config,
    recorded: Recorded<'_>,
    demo: &mut Venue,
) -> Result<()> {
    quote(options, recorded)?;
    let mut known = recorded.assets();
    known.extend(
        config.venue.instruments.iter().flat_map(|it| [it.definition.base, it.definition.quote]),
    );
    let given = &options.account.funds;
    // Beside the wallet's own name, `USDT` is meant for spot.
    let asset_of = |name: AssetName| {
        let wallet = recorded.asset_named(name);
        if given.iter().any(|(other, _)| *other == wallet) { name } else { wallet }
    };
    let mut funds = Vec::from_iter(given.iter().map(|&(name, amount)| (asset_of(name), amount)));
    if funds.is_empty() && config.venue.deposits.iter().all(|it| it.account.as_str() != ACCOUNT) {
        funds.push((usual_quote(recorded)?, FUNDS_DEFAULT));
    }
    if options.account.fee_in_bnb {
        let configured = config.venue.deposits.iter().map(|deposit| deposit.asset);
        let mut held = funds.iter().map(|(asset, _)| *asset).chain(configured);
        ensure!(
            held.any(|asset| asset.as_str() == "BNB" && known.contains(&asset)),
            "--fee-in-bnb needs BNB and its price: add a recording of BNBUSDT, and --funds USDT=10000,BNB=1"
        );
    }
    for (at, (asset, _)) in funds.iter().enumerate() {
        if !known.contains(asset) && !config.venue.assets.contains(asset) {
            add_unlisted(*asset, demo)?;
        }
        ensure!(
            funds[..at].iter().all(|it| it.0 != *asset),
            "--funds names {asset} twice: keep one"
        );
    }
    // A demo gives all its accounts funds in any recorded asset that none of them has.
    let unused = recorded.assets().into_iter().map(|it| (UNUSED_ACCOUNT, it, Amount(1)));
    let all = funds.into_iter().map(|(asset, amount)| (ACCOUNT, asset, amount)).chain(unused);
    let deposits = all.map(|(account, asset, amount)| {
        let id = TransferId::new(&format!("backtest/{account}/{asset}"))?;
        let (account, source) = (AccountName::new(account)?, Source::Flag("funds".to_owned()));
        Ok(Deposit { id, account, asset, amount, source })
    });
    demo.deposits = deposits.collect::<Result<_>>()?;
    Ok(())
}

/// The settings that decide the result, as the reports show them. Call it before the bot starts.
pub(super) fn settings(options: &Backtest, exchange: &Handles) -> Vec<(&'static str, String)> {
    let views = &exchange.gateway.views().views;
    let Some(account) = views.accounts.by_name(ACCOUNT) else { return Vec::new() };
    let rate = |it: u32| format!("{} %", exact(Amount(i128::from(it) * 100)));
    let fees = views.market.all_instruments().map(|it| views.accounts.rates(account.id, it.id));
    let fees = fees.map(|it| format!("{} maker, {} taker", rate(it.maker), rate(it.taker)));
    let policies = views.controls.mirrors.values().map(|it| {
        let (queue, impact, crossing) = (it.policy.queue, it.policy.impact, it.policy.crossing);
        format!("queue {queue}, impact {impact}, crossing {crossing}")
    });
    let funds = exchange.deposits.iter().filter(|it| it.account == account.name);
    let funds = funds.map(|it| format!("{} {}", exact(it.amount), it.asset));
    let distinct = |all: BTreeSet<String>| Vec::from_iter(all).join("; ");
    let is_limited = exchange.gateway.options.rate_limits;
    let mut settings = vec![
        ("seed", options.seed.to_string()),
        ("funds", Vec::from_iter(funds).join(", ")),
        ("fees", distinct(fees.collect())),
        ("latency", format!("{} ms", options.latency.unwrap_or_default().as_millis())),
        ("rateLimits", if is_limited { "on" } else { "off" }.to_owned()),
        ("fillPolicies", distinct(policies.collect())),
    ];
    if exchange.listings.iter().any(|it| matches!(it.detail, Detail::Trades | Detail::Synthetic)) {
        let BookShape { spread, slippage, depth } = exchange.shape;
        let depth = if depth.is_zero() { "auto".to_owned() } else { exact(depth.into()) };
        settings.extend([("spread", rate(spread)), ("slippage", rate(slippage)), ("depth", depth)]);
    }
    if !exchange.contracts.is_empty() {
        let all = || exchange.contracts.iter();
        settings.push(("markPrice", distinct(all().map(|it| it.mark.clone()).collect())));
        settings.push(("fundingRates", distinct(all().map(|it| it.funding.clone()).collect())));
    }
    settings
}
