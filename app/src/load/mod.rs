//! `outcry load`: the load generator, with accounts and keys of its own.

mod conditions;
mod problems;
mod report;
mod sweep;

use std::io::Write;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use cli_support::report_file::ReportFile;
use cli_support::{Signals, build_profile, progress};
use drill::Venue;
use exchange::addresses::data_flag;
use load::fix_client::{FixAddress, FixKey};
use load::{FixOptions, LoadOptions, Progress, run};
use sdk::Credentials;
use tracing::warn;

pub(crate) use self::problems::RACE;
use self::problems::rejections;
use self::report::Report;
use crate::arguments;
use crate::contact::Contact;
use crate::which_exchange::{Purpose, Role};

const RATES_MAX: usize = 100;

/// Runs the load. Returns false if something was rejected.
pub fn load(args: &arguments::Load, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    args.trust.ca_file.iter().for_each(|it| tls::client::trust(it));
    let is_fix = args.via.starts_with("fix");
    let uses_sbe = args.via.ends_with("sbe");
    ensure!(is_fix || args.key_type.is_none(), "--key-type chooses the FIX dialect: add --via fix");
    ensure!(
        !uses_sbe || args.key_type.as_deref() != Some("hmac"),
        "only Binance FIX has SBE, and it needs Ed25519 keys: remove --key-type"
    );
    let rates = rates_of(args);
    ensure!(rates.len() <= RATES_MAX, "--rate takes at most {RATES_MAX} rates");
    args.report.iter().try_for_each(ReportFile::check)?;
    let env = env_file(args)?;
    let venue = if args.tls { Venue::with_tls(&env) } else { Venue::of(&env) }?;
    let fix_address = is_fix.then(|| fix_address(&venue, args.tls)).transpose();
    let fix_address = fix_address.with_context(|| env.display().to_string())?;
    let (mut symbols, assets) = venue.symbols(&args.symbol)?;
    if args.symbol.is_empty() && symbols.len() > 1 {
        // The demo's quiet symbol stays quiet unless it is named.
        symbols.retain(|it| Some(&it.symbol) != venue.quiet.as_ref());
    }
    venue.check_open(&symbols)?;
    keep_off_the_engine(&venue)?;
    let state = venue.state()?;
    // A standard FIX session outlives the run and gets every report of its account, which would slow other runs.
    let is_standard = is_fix && !uses_sbe && args.key_type.as_deref() != Some("ed25519");
    let name = |index: u16| format!("load-{}{index}", if is_standard { "fix-" } else { "" });
    let accounts = (1..=args.connections).map(|index| venue.account(&name(index), &assets));
    let credentials: Vec<Credentials> = accounts.collect::<Result<_>>()?;
    let mut keys: Vec<String> = credentials.iter().map(|it| it.key.clone()).collect();
    let mut fix = fix_address.map(|address| FixOptions {
        address,
        version: Default::default(),
        keys: Vec::new(),
    });
    for (own, index) in credentials.iter().zip(1..) {
        let Some(fix) = &mut fix else { break };
        let key = if is_standard {
            FixKey::Hmac(own.clone())
        } else {
            venue.ed25519_key(&name(index))?
        };
        if let FixKey::Ed25519(api_key, _) = &key {
            keys.push(api_key.clone());
        }
        fix.keys.push(key);
    }
    // Client order ids begin with the run's number, so that they do not collide with those of another run.
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let options = LoadOptions {
        fix,
        uses_sbe,
        connections: usize::from(args.connections),
        duration: args.seconds,
        warm_up: args.warm_up,
        seed: args.seed,
        run: args.seed ^ since.as_secs(),
        recorder: args.recorder.clone(),
        tolerate_disconnect: args.tolerate_disconnect,
        cancel_at_end: !args.leave_open,
        spread: args.spread,
        in_flight_max: args.in_flight as usize,
        ..LoadOptions::new(venue.ws.clone(), credentials, symbols)
    };
    let conditions = conditions::describe(&state, since.as_secs());
    writeln!(out, "{conditions}")?;
    if let Some(notice) = build_profile::NOTICE {
        writeln!(out, "{notice}")?;
    }
    let has_passed = match rates[..] {
        [rate] if args.report.is_empty() => run_one(options, rate, signals, out),
        _ => {
            run_sweep(args, &venue, &options, &conditions, conditions::build(&state), signals, out)
        }
    };
    for key in &keys {
        // The server may be down, which is the point of some runs.
        let _ = venue.remove_key(key);
    }
    has_passed
}

fn rates_of(args: &arguments::Load) -> Vec<u64> {
    args.rate.iter().flat_map(|rates| &rates.0).copied().collect()
}

fn run_one(
    options: LoadOptions,
    rate: u64,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let mut shown = progress::Progress::always("load");
    let length_ms = options.duration.saturating_add(options.warm_up).as_millis() as u64;
    let due = rate.saturating_mul(length_ms) / 1_000;
    let progress = |now: &Progress| shown.show(now.responses, due, now.responses);
    let report =
        run(LoadOptions { rate, watches_pauses: true, ..options }, progress, &signals.stop);
    shown.end();
    let report = report?;
    writeln!(out, "{report}")?;
    Ok(rejections(&report) == 0 && report.never_sent == 0)
}

fn run_sweep(
    args: &arguments::Load,
    venue: &Venue,
    options: &LoadOptions,
    conditions: &str,
    build: &'static str,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let rates = rates_of(args);
    let runs = sweep::run_each(options, &rates, venue.has_our_clock()?, signals, out)?;
    let method = format!(
        "{conditions}. {:?} at each rate, via {}, on {} connections and {} symbols.",
        args.seconds,
        args.via,
        args.connections,
        options.symbols.len()
    );
    let report = Report { method, build, is_interrupted: runs.len() < rates.len(), runs };
    for file in &args.report {
        file.write(&report.text(file.format))?;
        writeln!(out, "wrote {}", file.path.display())?;
    }
    Ok(report.is_passed())
}

/// Keeps the threads of this process off a core that the exchange has reserved on this machine.
pub(crate) fn keep_off_the_engine(venue: &Venue) -> Result<()> {
    let reserved = venue.reserved_cores()?;
    if !reserved.is_empty()
        && let Err(error) = platform::cores::keep_threads_off(&reserved)
    {
        warn!("the load shares the engine's core {reserved:?}, and so slows it down: {error}");
    }
    platform::reservations::leave_room(&reserved);
    Ok(())
}

/// The file with the exchange's addresses and its admin token.
fn env_file(args: &arguments::Load) -> Result<PathBuf> {
    const CHANGE: Purpose = Purpose::Change(Role::Primary);
    if let Some(file) = &args.env {
        return Ok(file.clone());
    }
    let contact = Contact::of_flags(args.config.clone(), args.data.clone(), CHANGE)?;
    let (exchange, _) = contact.local.as_ref().with_context(|| {
        format!(
            "no exchange of yours runs on {} on this machine: start it, or name a copy of its exchange.env with --env",
            contact.bases.join(", ")
        )
    })?;
    ensure!(
        exchange.is_demo() || args.config.is_some() || args.data.is_some(),
        "the exchange in {} is no demo, and the load would add accounts, funds and trades to it: to allow that, add {}",
        exchange.folder.display(),
        data_flag(&exchange.folder)
    );
    contact.need_token()?;
    Ok(exchange.env_file())
}

pub(crate) fn fix_address(venue: &Venue, is_tls: bool) -> Result<FixAddress> {
    let address = venue
        .fix
        .as_ref()
        .context("there is no FIX_OE: start the exchange with `fix.order_entry`")?;
    FixAddress::parse(address, is_tls).context("FIX_OE must be HOST:PORT")
}
