//! The subcommands that need a configuration: what `main` does for each.

use std::io::{Write, stderr, stdout};
use std::path::Path;
use std::thread::available_parallelism;

use anyhow::{Context, Result, bail, ensure};
use certify::Certify;
use cli_support::Signals;
use cli_support::escaped::escaped;
use config::import::{import, write_tables};
use config::local::ClusterSettings;
use config::{Account, Changes, Config, Deletions, Fused, KeyText, Local, Plan, plan};
use demo_flags::generated::is_generated;
use engine::Engine;
use gateway_core::exchange_info;
use marketdata::names::Pair;
use markets::demo::{DemoMarket, QUIET_SYMBOL};
use markets::demo_stocks::DemoStocks;
use markets::price_models;
use node::offline::Folder;
use node::seal::{Sealer, link_key, random_bytes};
use node::venue::VenueState;
use node::{ClusterConfig, NodeFile, NodeOptions, Threads};
use random_market::Shape;
use replication::{Clock, SystemClock};
use simulation::{Lockstep, Planner, ResponseWriter, Simulation, Summary, run};

use crate::arguments;

/// With fewer allowed cores than this all stages share one thread.
const CORES_TO_SPLIT: usize = 4;

/// `simulate`.
pub fn simulate(args: &arguments::Simulate, signals: &Signals) -> Result<Summary> {
    let mut settings = args.settings.clone();
    settings.set.extend(args.durability.iter().map(|name| format!("log.durability={name}")));
    let config = load(&settings)?;
    let local = &config.local;
    let shape =
        Shape { instruments: args.instruments, accounts: args.accounts, ..Shape::default() };
    if u32::from(args.producers) > args.accounts {
        bail!("{} producers need an account each; there are {}", args.producers, args.accounts);
    }
    let simulation = Simulation {
        seed: args.seed,
        commands: args.commands,
        producers: args.producers,
        shape,
        rate: args.rate,
        ring_bytes: usize::try_from(local.ring_bytes)?,
        plan: args.settings.config.is_some().then(|| planner(&config)),
    };
    let options = node_options(local)?;
    ensure!(
        options.cluster_config.is_none(),
        "a simulation runs one node alone: leave cluster.node out"
    );
    let responses = args.answers.then(|| Box::new(stdout()) as ResponseWriter);
    if args.lockstep {
        let opened = signals.recover(|| Lockstep::open(&simulation, &options, responses))?;
        return opened.finish(signals);
    }
    run(&simulation, &options, &threads(local), signals, responses)
}

/// Returns a planner for the configured changes that a state lacks. It runs once the node holds its folder.
pub(crate) fn planner(config: &Config) -> Planner {
    let config = config.clone();
    Box::new(move |state| {
        let data = &config.local.data_directory;
        let sealer = Sealer::open_or_create(data)?;
        let mut changes = Changes::new(&config, state, &sealer, node_link::now());
        // The file only adds to the simulation's own venue, so nothing counts as deleted.
        let plan = plan(&changes.of(&config)?, state, &sealer)?;
        Ok(plan.commands().cloned().chain(changes.into_records()).collect())
    })
}

/// `cluster begin`.
#[allow(clippy::print_stderr, reason = "the command's output, not a log line")]
pub fn begin_cluster(settings: &arguments::Settings) -> Result<()> {
    let config = load(settings)?;
    let options = node_options(&config.local)?;
    let cluster = options
        .cluster_config
        .as_ref()
        .context("this configuration has no cluster: set cluster.node and cluster.nodes")?;
    if let Ok(folder) = Folder::open(&options.data) {
        folder.warn_of_unconfirmed();
    }
    node::leave_standby_role(&options.data)?;
    node::renumber(&options.data, cluster.node.into())?;
    let had_key = Sealer::open(&options.data)?.is_some();
    Sealer::open_or_create(&options.data)?;
    node::ignore_in_git(&options.data);
    let begun =
        node::begin_cluster(&options, link_key(&options.data)?, SystemClock::default().read());
    if begun.is_err() && !had_key {
        // A node that joins needs the cluster's key, and this one would be taken for it.
        let _ = std::fs::remove_file(options.data.join("secret.key"));
    }
    begun?;
    eprintln!("outcry: {} is the first node of a new cluster", options.data.display());
    Ok(())
}

/// `config plan` and `config show`.
pub fn config(command: &arguments::Config, out: &mut dyn Write) -> Result<()> {
    match command {
        arguments::Config::Show { settings, pin, origin } => {
            let flags = flags_of(&pin.applied_to(settings, true))?;
            let config = config::load(settings.config.as_deref(), config::environment(), &flags)?;
            config.show(*origin, out)?;
        }
        arguments::Config::Plan(settings) => write!(out, "{}", plan_text(settings)?)?,
    }
    Ok(())
}

/// What the next start would change, and what it would leave different from the file.
fn plan_text(settings: &arguments::Settings) -> Result<String> {
    // The plan of no file has no changes, which would read as if the user's file had none.
    ensure!(
        settings.config.is_some(),
        "name the file to plan with --config FILE; that of `serve --stocks` is stocks.toml"
    );
    Ok(match plan_next_start(&load(settings)?)? {
        (proposed, None) => proposed.to_string(),
        (proposed, Some(kept)) => proposed.text_with_differences(&kept),
    })
}

/// Returns the changes of the next start, and those that it leaves out because of the admin API.
pub(crate) fn plan_next_start(config: &Config) -> Result<(Plan, Option<Plan>)> {
    let data = &config.local.data_directory;
    let mut engine = engine_of(data)?;
    let state = VenueState::of(&engine);
    let sealer = match Sealer::open(data)? {
        Some(sealer) => sealer,
        None => Sealer::in_memory(random_bytes()?),
    };
    let now = node_link::now();
    let mut changes = Changes::new(config, &state, &sealer, now);
    let mut changed = changes.of(config)?;
    let mut demo = demo_beside(config, &state)?;
    if let Some(demo) = &mut demo {
        demo.venue = changes.returning_from(std::mem::take(&mut demo.venue));
        *demo = changes.of(demo)?;
    }
    let deletions = Deletions::find(config, &mut changes, KeyText::Whole)?;
    if deletions.may_destroy_orders() {
        deletions.check_open_orders(&engine)?;
    }
    deletions.apply(&mut changed.venue, demo.as_mut().map(|demo| &mut demo.venue), &state);
    let mut proposed = plan::unchecked(&changed, &state, &sealer)?;
    drop(changed);
    if let Some(demo) = &demo {
        proposed.steps.extend(plan::unchecked(demo, &state, &sealer)?.steps);
    }
    proposed.dry_run(&mut engine)?;
    proposed.steps.extend(price_models::steps(&config.venue, &deletions, &state, now));
    proposed.steps.extend(deletions.steps(&state, |_| true));
    if changes.kept() == 0 {
        return Ok((proposed, None));
    }
    let kept = plan::unchecked(config, &VenueState::of(&engine), &sealer)?;
    Ok((proposed, Some(kept)))
}

/// The demo's configuration, if `serve --demo` has added its accounts to the configured ones. A demo cluster has them
/// in its file.
fn demo_beside(config: &Config, state: &VenueState) -> Result<Option<Config>> {
    let demo = DemoMarket::default().configuration()?;
    let exists = |account: &Account| state.accounts.contains_key(&account.name);
    let is_configured =
        |account: &Account| config.venue.accounts.iter().any(|own| own.name == account.name);
    let accounts = &demo.venue.accounts;
    if !accounts.iter().all(exists) || accounts.iter().all(is_configured) {
        return Ok(None);
    }
    if state.instruments.keys().any(|symbol| symbol.as_str() == QUIET_SYMBOL) {
        return Ok(Some(demo));
    }
    let stocks = Some(DemoStocks::shipped(&[])?.around_the_clock(0));
    DemoMarket { stocks, ..DemoMarket::default() }.configuration().map(Some)
}

/// `instruments import`. Returns false if a symbol was rejected.
#[allow(clippy::print_stderr, reason = "the command's output, not a log line")]
pub fn instruments(command: &arguments::Instruments, out: &mut dyn Write) -> Result<bool> {
    let arguments::Instruments::Import { file, out: toml, json } = command;
    let imported = import(file)?;
    if *json {
        // Only the JSON document goes to standard output; the summary goes to standard error.
        eprint!("{}", escaped(&imported.to_string()));
        serde_json::to_writer_pretty(&mut *out, &exchange_info::to_json(&imported.instruments))?;
        writeln!(out)?;
    } else {
        write!(out, "{imported}")?;
    }
    if let Some(toml) = toml {
        let report: &mut dyn Write = if *json { &mut stderr() } else { out };
        write_tables(&imported, toml, report)?;
    }
    Ok(imported.is_complete())
}

/// The state of a data folder; a new one when there is none yet.
fn engine_of(data: &Path) -> Result<Engine> {
    match NodeFile::exists(data) {
        true => Folder::open(data)?.latest(),
        false => Ok(Engine::new()),
    }
}

pub(crate) fn load(settings: &arguments::Settings) -> Result<Config> {
    load_with_names(settings, config::Names::OfFile)
}

pub(crate) fn load_with_names(
    settings: &arguments::Settings,
    names: config::Names,
) -> Result<Config> {
    let flags = flags_of(settings)?;
    let config =
        config::load_with_names(settings.config.as_deref(), config::environment(), &flags, names)?;
    crate::logging::set_format(config.local.log_format);
    Ok(config)
}

/// The keys and values of `--set` and `--data`.
fn flags_of(settings: &arguments::Settings) -> Result<Vec<(String, String)>> {
    let mut flags = Vec::new();
    for set in &settings.set {
        let (key, value) =
            set.split_once('=').with_context(|| format!("--set {set}: expected KEY=VALUE"))?;
        anyhow::ensure!(
            !key.trim().starts_with("fees."),
            "--set {set}: fees are not a local setting: use --fee, or a file with --config"
        );
        flags.push((key.trim().to_owned(), value.trim().to_owned()));
    }
    if let Some(data) = &settings.data {
        flags.push(("data.directory".to_owned(), data.display().to_string()));
    }
    Ok(flags)
}

pub(crate) fn node_options(local: &Local) -> Result<NodeOptions> {
    Ok(NodeOptions {
        data: local.data_directory.clone(),
        durability: local.durability,
        async_interval: local.async_interval,
        segment_bytes: local.segment_bytes,
        frame_bytes_max: usize::try_from(local.frame_bytes_max)?,
        uncommitted_bytes_max: local.uncommitted_bytes_max,
        snapshots_kept: local.snapshots_kept as usize,
        retention_bytes_max: local.retention_bytes_max,
        reader_behind_bytes_max: local.reader_behind_bytes_max,
        archive: local.archive,
        cluster: u128::from_le_bytes(random_bytes()?),
        cluster_config: cluster_config(local)?,
        storage: store::Disk::shared(),
        shared_memory: local.runtime_directory.clone().unwrap_or_else(platform::shared_memory),
        regenerates_events: false,
        is_simulated: false,
    })
}

/// This node's cluster configuration. `None` for a single node.
fn cluster_config(local: &Local) -> Result<Option<ClusterConfig>> {
    let ClusterSettings { node, nodes, election_timeout, encryption } = &local.cluster;
    if *node == 0 && nodes.is_empty() {
        return Ok(None);
    }
    ensure!(
        (1..=nodes.len()).contains(&usize::from(*node)),
        "cluster.node is {node}, and cluster.nodes has {} entries: it is this node's position there, \
         from 1",
        nodes.len()
    );
    let (nodes, ring_bytes) = (nodes.clone(), usize::try_from(local.ring_bytes)?);
    let (election_timeout, encryption) = (*election_timeout, *encryption);
    Ok(Some(ClusterConfig { node: *node, nodes, election_timeout, encryption, ring_bytes }))
}

pub(crate) fn threads(local: &Local) -> Threads {
    Threads {
        is_fused: is_fused(local),
        waiting: local.waiting,
        cores: if local.chooses_core { chosen_core(local) } else { local.cores.clone() },
        strict_pinning: local.strict_pinning,
        on_published: None,
        on_snapshot: None,
        times: None,
    }
}

pub(crate) fn is_fused(local: &Local) -> bool {
    match local.fused {
        Fused::Auto => available_parallelism().map_or(1, usize::from) < CORES_TO_SPLIT,
        Fused::Always => true,
        Fused::Never => false,
    }
}

/// The last allowed core, because the system prefers the first for its own work. Each node of a cluster takes another
/// one, in case they share a machine.
pub(crate) fn chosen_core(local: &Local) -> Vec<usize> {
    let skipped = usize::from(local.cluster.node.saturating_sub(1));
    let allowed = platform::cores::allowed();
    Vec::from_iter(allowed.into_iter().rev().cycle().nth(skipped))
}

/// Lets the exchange of `certify` have the symbol that the bot trades. A recording brings its own.
pub fn add_traded_symbol(options: &mut Certify) {
    if options.stocks {
        let missing = options.symbol.clone().filter(|symbol| !options.symbols.contains(symbol));
        return options.symbols.extend(missing);
    }
    let traded = options.symbol.as_deref().and_then(|symbol| Pair::parse(symbol).ok());
    let has_files = !options.market.is_empty() && !is_generated(&options.market);
    if let Some(mut pair) = traded.filter(|_| !has_files) {
        pair.is_contract = options.futures;
        let suffix = if pair.is_contract { ".P" } else { "" };
        let named = format!("{}/{}{suffix}", pair.base, pair.quote);
        if !options.symbols.contains(&named) {
            options.symbols.push(named);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;
    use protocol::command::SetFees;
    use protocol::{Command, Envelope, FeeScope, Text};

    fn outcry(arguments: &[&str], data: &Path) -> String {
        let example = test_support::repository_path("docs/reference/example.toml");
        let common = ["--config", example.to_str().unwrap(), "--data", data.to_str().unwrap()];
        let all = ["outcry"].iter().chain(arguments).chain(&common);
        let mut out = Vec::new();
        match crate::cli::Cli::parse_from(all).command {
            crate::cli::Command::Simulate(args) => {
                simulate(&args, &Signals::default()).unwrap();
            }
            crate::cli::Command::Config(command) => config(&command, &mut out).unwrap(),
            _ => panic!("not a command of this test"),
        }
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn after_a_start_a_configuration_proposes_nothing_and_later_starts_change_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        let plan = outcry(&["config", "plan"], &data);
        assert!(plan.contains("+ genesis") && plan.contains("+ instrument"), "{plan}");
        assert!(!data.exists(), "a plan wrote something");
        for commands in ["2500", "3000", "3500"] {
            outcry(&["simulate", "--lockstep", "--commands", commands], &data);
            let plan = outcry(&["config", "plan"], &data);
            assert!(plan.contains("nothing to propose"), "after {commands}: {plan}");
        }
    }

    #[test]
    fn a_plan_needs_a_file() {
        let folder = tempfile::tempdir().unwrap();
        let settings =
            arguments::Settings { config: None, data: Some(folder.path().into()), set: vec![] };
        assert!(plan_text(&settings).unwrap_err().to_string().contains("--config FILE"));
    }

    #[test]
    fn a_start_whose_command_the_engine_rejects_fails_and_names_it() {
        let folder = tempfile::tempdir().unwrap();
        let settings =
            arguments::Settings { config: None, data: Some(folder.path().into()), set: vec![] };
        let options = node_options(&load(&settings).unwrap().local).unwrap();
        let simulation = |name: &'static str| Simulation {
            seed: 1,
            commands: 0,
            producers: 1,
            shape: Shape { instruments: 1, accounts: 2, ..Shape::default() },
            rate: 0,
            ring_bytes: 1 << 20,
            plan: Some(Box::new(move |_| {
                let (envelope, scope, name) =
                    (Envelope::INTERNAL, FeeScope::Account, Text::new(name)?);
                // The second time nothing changes, which counts as success.
                let fees = Command::from(SetFees { envelope, scope, name, maker: 1, taker: 1 });
                Ok(vec![fees.clone(), fees])
            })),
        };
        let error =
            Lockstep::open(&simulation("nobody"), &options, None).err().unwrap().to_string();
        let expected = "the engine rejects 2 commands of this start, the first is `fees account nobody \
                        maker 0.00000001 taker 0.00000001`: unknown account";
        assert_eq!(error, expected);
        Lockstep::open(&simulation("member1"), &options, None).unwrap();
    }
}
