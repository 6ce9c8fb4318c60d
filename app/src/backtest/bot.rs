//! The bot's process, with its environment and its clock.

use std::io::{self, IsTerminal, stderr, stdout};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use backtest::Mode;
use backtest::faketime::BotClock;
use backtest::progress::forward_output;
use bot_runner::blocked;
use bot_runner::folder_view::FolderView;
use bot_runner::key::{KeyKind, ed25519_variables};
use bot_runner::problems::Problem;
use bot_runner::process::{BotProcess, Destination, Environment};
use bot_runner::read_only::OutputWatch;
use exchange::embedded::Handles;
use platform::faketime;
use pnl::text::exact;
use protocol::Amount;

use super::options::Backtest;
use super::venue::Recorded;
use backtest::clock::Schedule;
use backtest::plan::{Pace, Plan};
use backtest::skip_idle::{Controller, IdleSkipper};

/// The time between SIGTERM and SIGKILL.
const GRACE_PERIOD: Duration = Duration::from_secs(5);
/// The same after Ctrl-C. It ends before a second Ctrl-C can end this process at once.
const INTERRUPTED_GRACE_PERIOD: Duration = Duration::from_secs(1);

pub(super) struct Bot {
    pub(super) process: BotProcess,
    /// `None` if the clock waits for the bot.
    pub(super) schedule: Option<Arc<Schedule>>,
    pub(super) skipper: Option<IdleSkipper>,
    has_faketime: bool,
    environment: Environment,
    output: OutputWatch,
}

impl Bot {
    /// `folder` is an empty one that is removed after the run.
    pub(super) fn start(
        options: &Backtest,
        plan: &Plan,
        exchange: &Handles,
        folder: &Path,
        view: Option<&FolderView>,
    ) -> Result<Bot> {
        let mut environment = environment(exchange, options.key, folder)?;
        options.isolation.name_keys(&mut environment);
        let start = exchange.player.clock().context("the recording is not played")?.time;
        let bot_clock = match &plan.pace {
            Pace::Accelerated(_, library) => {
                Some(BotClock::new(library, folder, start, &mut environment)?)
            }
            _ => None,
        };
        let has_faketime = bot_clock.is_some();
        if plan.mode() != Mode::Lockstep {
            // Such a request makes this start void, and the bot must not go on to save anything that follows from it.
            exchange.clock_requests.block();
        }
        let schedule =
            plan.speed().map(|it| Arc::new(Schedule::new(&exchange.player, it, bot_clock)));
        let waiting = schedule.clone();
        exchange
            .gateway
            .scheduler
            .activity
            .watch(Box::new(move || waiting.iter().for_each(Schedule::begin)));
        let patience = options.patience;
        let controller = if plan.pace == Pace::SkipIdle {
            let gateway = Arc::clone(&exchange.gateway);
            let player = Arc::clone(&exchange.player);
            let fix = exchange.fix_variables.iter().filter_map(|(_, value)| value.parse().ok());
            let addresses = [exchange.address].into_iter().chain(fix);
            let ports = Vec::from_iter(addresses.map(|address| address.port()));
            Some(Controller::new(gateway, player, &ports, folder, patience, &mut environment)?)
        } else {
            None
        };
        let command = options.isolation.command(&options.command, &environment, view)?;
        let mut output = OutputWatch::in_view(view);
        let process =
            BotProcess::start(&command, &environment, destination(options, &mut output)?)?;
        schedule.iter().for_each(|it| _ = it.bot_started.set(Instant::now()));
        let skipper = controller.map(|it| it.start(&process)).transpose()?;
        Ok(Bot { process, schedule, skipper, has_faketime, environment, output })
    }

    /// Ends the bot and all its children. Returns its problems until then.
    pub(super) fn end(
        self,
        exchange: &Handles,
        is_interrupted: bool,
        stop: &AtomicBool,
    ) -> Vec<Problem> {
        let of_requests = problems_of_requests(exchange);
        let id = self.process.id();
        if is_interrupted {
            self.process.end(INTERRUPTED_GRACE_PERIOD, &AtomicBool::new(false));
        } else {
            self.process.end(GRACE_PERIOD, stop);
        }
        if self.has_faketime {
            faketime::remove_shared_memory(id);
        }
        let blocked = self.environment.bot_folder().map(blocked::of_ended_bot);
        let read_only = Vec::from_iter(self.output.finish());
        [read_only, blocked.unwrap_or_default(), of_requests].concat()
    }
}

fn problems_of_requests(exchange: &Handles) -> Vec<Problem> {
    let Some(log) = &exchange.gateway.shared.request_log else { return Vec::new() };
    let found = log.problems(&exchange.gateway.views().views).into_iter();
    let found = found.map(|problem| Problem {
        kind: problem.kind.to_owned(),
        text: problem.text,
        count: problem.count,
        advice: problem.advice,
    });
    found.collect()
}

fn environment(exchange: &Handles, key: KeyKind, folder: &Path) -> Result<Environment> {
    let recorded = Recorded::of(exchange);
    let first = recorded.main().next().context("the recording has no symbol")?;
    let contract = recorded.contract(first).map(|it| it.terms.name);
    let mut environment = Environment::new(
        &format!("http://{}", exchange.address),
        contract.unwrap_or(first.symbol).as_str(),
    );
    contract.iter().for_each(|name| environment.set("FUTURES_SYMBOL", name.as_str()));
    for (letter, key) in ["A", "B"].into_iter().zip(&exchange.keys) {
        environment.key(letter, &key.key, &key.secret);
    }
    exchange.fix_variables.iter().for_each(|(name, value)| environment.set(name, value));
    let pem_file = exchange.ed25519_key.write(folder)?;
    environment.set("KEY_ED", &exchange.ed25519_key.key);
    environment.set("PEM_ED", &pem_file.to_string_lossy());
    if key == KeyKind::Ed25519 {
        for (name, value) in ed25519_variables(&exchange.ed25519_key.key, &pem_file)? {
            environment.set(name, &value);
        }
    }
    environment.set("ADMIN_TOKEN", exchange.gateway.options.admin_token.as_deref().unwrap_or(""));
    let listing =
        exchange.instruments.iter().zip(&exchange.listings).find(|it| it.0.symbol == first.symbol);
    let price =
        listing.filter(|_| contract.is_some()).map_or(first.reference_price, |it| it.1.price);
    environment.set("REF_PRICE", &exact(Amount(price.0.into())).replace(',', ""));
    environment.set("BACKTEST_DATA", &exchange.data.to_string_lossy());
    let own_folder = folder.join("bot");
    std::fs::create_dir(&own_folder)?;
    environment.set("BOT_DIR", &own_folder.to_string_lossy());
    Ok(environment)
}

fn destination(options: &Backtest, watch: &mut OutputWatch) -> io::Result<Destination> {
    let has_stdout = options.json.as_deref() != Some(Path::new("-"));
    if stderr().is_terminal() && (stdout().is_terminal() || !has_stdout) {
        let errors = watch.errors.clone();
        return Ok(Destination::Pipe(Box::new(move |pipe| forward_output(errors.scan(pipe)))));
    }
    if has_stdout { watch.destination(stdout()) } else { watch.destination(stderr()) }
}
