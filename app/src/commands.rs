//! The subcommands that need a configuration: what `main` does for each.

use std::io::{Write, stderr, stdout};

use anyhow::{Context, Result, bail, ensure};
use certify::Certify;
use cli_support::Signals;
use cli_support::escaped::escaped;
use config::import::{import, write_tables};
use config::{Changes, Config, plan};
use demo_flags::generated::is_generated;
use exchange::arguments::Settings;
use exchange::next_start::plan_next_start;
use exchange::settings::{flags_of, load, node_options, threads};
use exchange::start::restored;
use gateway_core::exchange_info;
use marketdata::names::Pair;
use node::offline::Folder;
use node::seal::{Sealer, link_key};
use random_market::Shape;
use replication::{Clock, SystemClock};
use simulation::{Lockstep, Planner, ResponseWriter, Simulation, Summary, run};

use crate::arguments;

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
pub fn begin_cluster(settings: &Settings) -> Result<()> {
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
    restored::skip_ids_before_cluster(&options)?;
    let had_key = Sealer::open(&options.data)?.is_some();
    node::ignore_in_git(&options.data);
    Sealer::open_or_create(&options.data)?;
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
fn plan_text(settings: &Settings) -> Result<String> {
    // The plan of no file has no changes, which would read as if the user's file had none.
    ensure!(
        settings.config.is_some(),
        "name the file to plan with --config FILE; that of `serve --stocks` is stocks.toml"
    );
    Ok(plan_next_start(&load(settings)?)?.to_string())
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
    use std::path::Path;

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
        let settings = Settings { config: None, data: Some(folder.path().into()), set: vec![] };
        assert!(plan_text(&settings).unwrap_err().to_string().contains("--config FILE"));
    }

    #[test]
    fn a_start_whose_command_the_engine_rejects_fails_and_names_it() {
        let folder = tempfile::tempdir().unwrap();
        let settings = Settings { config: None, data: Some(folder.path().into()), set: vec![] };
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
