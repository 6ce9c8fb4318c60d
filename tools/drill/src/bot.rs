//! `outcry drill bot`: runs a user's bot against nodes that fail, and judges how it coped.

use std::io::Write;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bot_runner::blocked;
use bot_runner::folder_view::FolderView;
use bot_runner::problems::{self, Problem};
use bot_runner::process::{BotProcess, Environment};
use bot_runner::read_only::OutputWatch;
use bot_runner::run_files::{RunFiles, kept_text};
use certify::Status;
use certify::judge::Trace;
use certify::text::{Millis, now};
use cli_support::Signals;
use cli_support::report_file::ReportFile;
use load::failover::FailoverOptions;

use crate::audit::{OrderIdentity, read_orders};
use crate::bot_outages::{FaultPeriod, acknowledged_orders, add_lost_orders};
use crate::bot_site::BotSite;
use crate::bot_verdict::History;
use crate::clock::FakeClock;
use crate::cluster::{DrillCluster, Layout, StartNodes, wait_until};
use crate::conditions::Conditions;
use crate::external::ExternalCluster;
use crate::fault::{Fault, FaultPlan, choose};
use crate::injector::{FaultInjector, interrupt_check};
use crate::ledger::Evidence;
use crate::load_balancer::LoadBalancer;
use crate::measurement::{
    Measurement, Outcome, PlannedFault, complete_folders, last_command, new_drill_name,
};
use crate::options::{Connect, DrillBot};
use crate::power;
use crate::recovery::RecoveryTargets;
use crate::report::Report;
use crate::roles::{RoleHistory, RolePoller};
use crate::scratch::Scratch;
use crate::tap::Recorder;
use crate::traders;

const NODES: usize = 3;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A cluster needs longer than this for an order.
const ORDER_POLL_INTERVAL: Duration = Duration::from_micros(50);
/// The time that a bot has to exit after it is signaled.
const END_TIMEOUT: Duration = Duration::from_secs(10);
/// The time within which each node that is up reports its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);
const CONTROL_RUNS: usize = 2;

/// Runs the drill.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
pub fn bot(
    args: &DrillBot,
    start_nodes: StartNodes<'_>,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<Status> {
    args.isolation.check(&args.command)?;
    args.isolation.require_program(&args.command)?;
    let has_stocks = args.stocks || args.config.is_some();
    ensure!(has_stocks || !args.short_sales, "--short-sales is about stocks: add --stocks");
    args.report.iter().try_for_each(ReportFile::check)?;
    let FaultPlan { faults, faketime, left_out, lacks_named_fault } = match &args.cluster {
        Some(file) => ExternalCluster::choose_faults(file, &args.fault)?,
        None => choose(&args.fault, NODES, FakeClock::library(), power::check_possible)?,
    };
    left_out.iter().for_each(|line| eprintln!("drill: {line}"));
    let files = RunFiles::prepare(&args.isolation)?;
    let mut drill = Drill {
        args,
        faketime: faketime.as_deref(),
        start_nodes,
        signals,
        files,
        blocked: Vec::new(),
    };
    let ran = drill.run_with_controls(&faults);
    // The list often says why the bot could not be run.
    write!(out, "{}", problems::text(&drill.blocked))?;
    let run_files = drill.files.keep();
    run_files.iter().try_for_each(|folder| writeln!(out, "{}", kept_text(folder)))?;
    let (mut history, controls) = ran?;
    history.left_out.extend(left_out);
    history.lacks_named_fault = lacks_named_fault;
    history.report(&Vec::from_iter(&controls), args, &drill.blocked, run_files, out)
}

/// What all runs of a drill share.
struct Drill<'a> {
    args: &'a DrillBot,
    faketime: Option<&'a Path>,
    start_nodes: StartNodes<'a>,
    signals: &'a Signals,
    files: RunFiles,
    /// What the bot could not reach or write in any run.
    blocked: Vec<Problem>,
}

impl Drill<'_> {
    #[allow(clippy::print_stderr, reason = "progress, not a log line")]
    fn run_with_controls(&mut self, faults: &[Fault]) -> Result<(History, Vec<Trace>)> {
        let history = self.run("faults", Plan::Faults(faults))?;
        let mut controls = Vec::new();
        for number in (1..=CONTROL_RUNS).filter(|_| history.needs_controls()) {
            if let Some(failure) = self.files.failure() {
                eprintln!("drill: no control run, so some checks may stay unclear. {failure}");
                break;
            }
            eprintln!("drill: control run {number} of {CONTROL_RUNS}, without faults");
            match self.run(&format!("control-{number}"), Plan::Control(history.control_time())) {
                Ok(control) if control.is_complete() => controls.push(control.trace()),
                Ok(_) => eprintln!("drill: the control run ended early"),
                Err(error) if blocked::lack(&self.blocked).is_some() => return Err(error),
                Err(error) => eprintln!("drill: the control run failed: {error:#}"),
            }
            interrupt_check(self.signals)()?;
        }
        Ok((history, controls))
    }

    fn run(&mut self, name: &str, plan: Plan<'_>) -> Result<History> {
        let folder = platform::temporary::folder("outcry-drill-bot-")?;
        let view = self.files.open_view(name, folder.path())?;
        let bot_folder = folder.path().join("bot");
        std::fs::create_dir(&bot_folder)?;
        let mut output = OutputWatch::in_view(view.as_ref());
        let history = run_cluster(self, plan, &bot_folder, view.as_ref(), &mut output);
        blocked::add_new(&mut self.blocked, Vec::from_iter(output.finish()));
        blocked::add_new(&mut self.blocked, blocked::of_ended_bot(&bot_folder));
        if let Some(lack) = blocked::lack(&self.blocked) {
            bail!("the drill is void. {lack}");
        }
        history
    }
}

#[derive(Clone, Copy)]
enum Plan<'a> {
    Faults(&'a [Fault]),
    /// No fault, for this long.
    Control(Duration),
}

/// Runs the bot against a new cluster, or with new accounts on the user's.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
fn run_cluster(
    drill: &Drill<'_>,
    plan: Plan<'_>,
    bot_folder: &Path,
    view: Option<&FolderView>,
    output: &mut OutputWatch,
) -> Result<History> {
    let Drill { args, signals, .. } = *drill;
    let mut scratch = Scratch::new()?;
    let name = new_drill_name();
    let mut site = open_site(drill, &scratch, &name)?;
    let client = site.cluster.client().clone();
    let earlier_commands = last_command(&client)?;
    let mut history =
        History { conditions: Conditions::of(&mut *site.cluster)?, ..History::default() };
    let watch = RolePoller::start(&client, Instant::now())?;
    let (calm_time, faults, mut measurement) = match plan {
        Plan::Faults(faults) => {
            let faults = possible_faults(args, faults, &mut history)?;
            let measurement = start_probes(&mut site, &name, signals)?;
            (args.every, faults, Some(measurement))
        }
        Plan::Control(time) => (time, Vec::new(), None),
    };
    let is_up = || Ok((1..=client.count()).all(|node| watch.history.is_up(node)));
    // The load balancer refuses connections until it has seen a node.
    wait_until(STATUS_TIMEOUT, interrupt_check(signals), is_up)?;
    let recorder = Recorder::default();
    let (proxies, mut environment) = open_proxies(args.connect, &site, &watch.history, &recorder)?;
    environment.set("BOT_DIR", &bot_folder.to_string_lossy());
    args.isolation.name_keys(&mut environment);
    let process = BotProcess::start(
        &args.isolation.command(&args.command, &environment, view)?,
        &environment,
        output.destination(std::io::stdout())?,
    )?;
    let targets = RecoveryTargets { rto: args.outage.rto, rpo: None };
    let mut run = Run { process, recorder, rto: targets.outage_max(), signals, history };
    run.history.patience = args.patience.as_millis() as u64;
    run.history.facts.has_short_sales = args.short_sales;
    run.history.facts.assets.extend(site.symbols.iter().cloned());
    let (every, patience) = (args.every, args.patience);
    eprintln!("drill: waiting for the bot's first request");
    run.wait_for_first_request(patience, args.isolation.advice_without_requests())?;
    if !faults.is_empty() {
        // A fault before the first order would test nothing.
        eprintln!("drill: waiting for the bot's first order");
        let recorder = run.recorder.clone();
        run.wait(patience.max(every * faults.len() as u32), |_| recorder.order_requests() > 0)?;
    }
    run.wait(calm_time, |_| false)?;
    if let Some(measurement) = &mut measurement {
        run.inject_all(&faults, every, &mut *site.cluster, measurement)?;
    }
    if !run.history.is_bot_back() {
        eprintln!("drill: waiting for the bot to come back");
        run.wait(patience, History::is_bot_back)?;
    }
    run.history.cut_short = run.reason_for_early_end();
    run.process.end(END_TIMEOUT, &signals.stop);
    let mut history = run.history;
    drop(proxies);
    let roles = watch.stop();
    let Some(measurement) = measurement else {
        site.market = None;
        let folder = site.cluster.first_folder()?;
        read_bot_orders(&mut history, &site, &folder)?;
        return Ok(history);
    };

    let measured = measurement.stop()?;
    site.market = None;
    eprintln!("drill: comparing the logs with the responses");
    let folders = complete_folders(&mut *site.cluster)?;
    let evidence = Evidence::read(&folders, &name, earlier_commands)?;
    let lost = read_bot_orders(&mut history, &site, &folders[evidence.longest_log()])?;
    let outcome = measured.compare(evidence, roles, history.conditions.clone(), targets);
    let exchange = exchange_report(&outcome, &mut history.periods, &lost);
    scratch.is_kept = !exchange.has_kept_guarantees();
    if scratch.is_kept {
        outcome.requests.write_to(&scratch.path)?;
        eprintln!("drill: logs and orders.csv: {}", scratch.path.display());
    }
    history.exchange = Some(exchange);
    Ok(history)
}

/// Returns when the nodes are up, and the bot's symbols have a market.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
fn open_site(drill: &Drill<'_>, scratch: &Scratch, name: &str) -> Result<BotSite> {
    let Drill { args, faketime, start_nodes, signals, .. } = *drill;
    let check = &mut interrupt_check(signals);
    let patience = args.patience;
    if let Some(file) = &args.cluster {
        eprintln!("drill: on the nodes of {}", file.display());
        let cluster = ExternalCluster::read(file, &scratch.path)?;
        cluster.client().wait_for_all(&mut *check)?;
        eprintln!("drill: waiting for the market's first prices");
        return BotSite::of_external(cluster, name, patience, check);
    }
    eprintln!("drill: {NODES} nodes start");
    let mirrors = &vec![args.mirrors.clone(); NODES];
    let layout = Layout {
        stocks: args.stocks,
        config: args.config.as_deref(),
        has_short_sales: args.short_sales,
        has_market: true,
        mirrors,
        feed_books: &args.feed,
        settings: &args.mirrors.set,
        ..scratch.layout(NODES, faketime)
    };
    let nodes = start_nodes(layout, check)?;
    nodes.client().wait_for_all(&mut *check)?;
    eprintln!("drill: waiting for the market's first prices");
    let has_mirrors = !args.mirrors.mirror.is_empty();
    BotSite::of_own_nodes(nodes, has_mirrors.then_some(patience), check)
}

/// Each fault once for each of its runs, without `power` if the nodes would lose orders in it.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
fn possible_faults(args: &DrillBot, faults: &[Fault], history: &mut History) -> Result<Vec<Fault>> {
    let mut faults = faults.to_vec();
    if faults.contains(&Fault::Power) && !history.conditions.is_synced() {
        let reason = "the log must keep every order by which the bot is judged: use --set log.durability=sync";
        ensure!(
            !args.fault.iter().any(|faults| faults.names(Fault::Power)),
            "--fault power is not possible: {reason}"
        );
        faults.retain(|fault| *fault != Fault::Power);
        let line = format!("the fault `power` is left out: {reason}");
        eprintln!("drill: {line}");
        history.left_out.push(line);
    }
    Ok(faults
        .into_iter()
        .flat_map(|fault| std::iter::repeat_n(fault, args.runs as usize))
        .collect())
}

/// A bot sends too few orders to show an outage, so the drill sends its own. They never trade.
fn start_probes<'a>(
    site: &mut BotSite,
    name: &str,
    signals: &'a Signals,
) -> Result<Measurement<'a>> {
    let nodes = site.cluster.client().ws();
    let options = FailoverOptions {
        credentials: site.cluster.credentials(traders::count(nodes.len()))?,
        nodes,
        symbols: vec![site.probe.clone()],
        // At such a low rate, the traders probe each node by themselves.
        rate: 1,
        name: name.to_owned(),
        has_only_probes: true,
    };
    Measurement::start(&mut *site.cluster, options, signals)
}

/// Adds the bot's orders in this folder to its history. Returns the acknowledged ones that the log lacks.
fn read_bot_orders(
    history: &mut History,
    site: &BotSite,
    folder: &Path,
) -> Result<Vec<(Millis, OrderIdentity)>> {
    let mut acknowledged = acknowledged_orders(&history.record);
    let accounts = Vec::from_iter(site.accounts.iter().map(|(name, _)| name.as_str()));
    let expected = acknowledged.iter().map(|(_, order)| order.clone()).collect();
    let logged = read_orders(folder, &accounts, expected)?;
    history.orders = logged.orders;
    acknowledged.retain(|(_, order)| logged.missing.contains(order));
    Ok(acknowledged)
}

/// Also notes in each period when its outage began.
fn exchange_report(
    outcome: &Outcome,
    periods: &mut [FaultPeriod],
    lost: &[(Millis, OrderIdentity)],
) -> Report {
    for (period, (run, outages)) in
        periods.iter_mut().zip(outcome.runs.iter().zip(outcome.outages()))
    {
        let delay_us = outages.longest().map_or(0, |outage| outage.start - run.signal_us);
        period.outage_began = period.began + delay_us / 1_000;
    }
    let mut exchange = Report::of(outcome, false);
    // Otherwise retention may have deleted them, and the report is incomplete.
    if exchange.total.unchecked == 0 {
        add_lost_orders(&mut exchange, periods, lost);
    }
    exchange
}

/// The bot reaches the nodes only through proxies, which record its traffic.
fn open_proxies(
    connect: Connect,
    site: &BotSite,
    roles: &RoleHistory,
    recorder: &Recorder,
) -> Result<(Vec<LoadBalancer>, Environment)> {
    let direct = |node| LoadBalancer::open(vec![node], None, recorder.clone());
    let proxies = match connect {
        Connect::One => {
            vec![LoadBalancer::open(site.addresses.clone(), Some(roles.clone()), recorder.clone())?]
        }
        Connect::All => site.addresses.iter().copied().map(direct).collect::<Result<_>>()?,
    };
    let http = |proxy: &LoadBalancer| format!("http://{}", proxy.address);
    let (symbol, _) = site.symbols.first().context("the drill has no symbol")?;
    let mut environment = Environment::new(&http(proxies.first().context("no nodes")?), symbol);
    for (proxy, number) in proxies.iter().zip(1..).filter(|_| connect == Connect::All) {
        environment.address(&format!("_{number}"), &http(proxy));
    }
    for ((_, credentials), letter) in site.accounts.iter().zip(["A", "B"]) {
        environment.key(letter, &credentials.key, &credentials.secret);
    }
    Ok((proxies, environment))
}

struct Run<'a> {
    process: BotProcess,
    recorder: Recorder,
    rto: Duration,
    signals: &'a Signals,
    history: History,
}

impl Run<'_> {
    fn inject_all(
        &mut self,
        faults: &[Fault],
        every: Duration,
        cluster: &mut dyn DrillCluster,
        measurement: &mut Measurement<'_>,
    ) -> Result<()> {
        for &fault in faults {
            if self.is_cut_short() || self.recorder.order_requests() == 0 {
                break;
            }
            match self.inject(fault, every, cluster, measurement) {
                // The runs up to the interruption are still reported.
                Err(_) if self.signals.stop.load(Ordering::Acquire) => break,
                injected => injected?,
            }
        }
        Ok(())
    }

    /// Injects a fault, and follows the bot until the next one is due.
    #[allow(clippy::print_stderr, reason = "progress, not a log line")]
    fn inject(
        &mut self,
        fault: Fault,
        every: Duration,
        cluster: &mut dyn DrillCluster,
        measurement: &mut Measurement<'_>,
    ) -> Result<()> {
        let planned = measurement.plan(fault)?;
        let PlannedFault { leader, next, .. } = planned;
        measurement.trade_undisturbed()?;
        eprintln!("drill: {}", fault.title());
        // A user's command takes longer than an order.
        if fault.kills() && cluster.managed().is_some() {
            self.wait_for_order_in_flight(every);
        }
        measurement.hurry();
        let began = now();
        let signal_us = measurement.begin_fault();
        let mut injector = FaultInjector { cluster, rto: self.rto, signals: self.signals };
        injector.inject(fault, leader, next)?;
        let healed_at = Instant::now();
        measurement.end_fault(planned, signal_us)?;
        // Even after a slow recovery, the record must be brought up to date.
        self.wait(every.saturating_sub(healed_at.elapsed()).max(POLL_INTERVAL), |_| false)?;
        self.history.periods.push(FaultPeriod { fault, began, outage_began: began, over: now() });
        Ok(())
    }

    /// Follows the bot for `time`, or until `is_done`.
    fn wait(&mut self, time: Duration, is_done: impl Fn(&History) -> bool) -> Result<()> {
        let end = Instant::now() + time;
        while Instant::now() < end && !self.is_cut_short() && !is_done(&self.history) {
            let status = self.process.wait(POLL_INTERVAL, &self.signals.stop)?;
            self.history.now = now();
            self.history.facts.exits.extend(status.map(|it| (self.history.now, it.to_string())));
            self.recorder.update(&mut self.history.record);
        }
        Ok(())
    }

    fn wait_for_first_request(&mut self, patience: Duration, advice: &str) -> Result<()> {
        self.wait(patience, |it| !it.record.is_empty())?;
        interrupt_check(self.signals)()?;
        match (self.history.record.is_empty(), self.history.facts.exits.first()) {
            (false, _) => Ok(()),
            (true, Some((_, status))) => {
                bail!("the bot ended before it sent a request ({status}); {advice}")
            }
            (true, None) => bail!(
                "the bot sent no request in {} s; {advice}; a slow start needs more --patience",
                patience.as_secs()
            ),
        }
    }

    /// Returns when the bot's next order passes the proxy, or after this time.
    fn wait_for_order_in_flight(&self, time: Duration) {
        let end = Instant::now() + time;
        let before = self.recorder.order_requests();
        while self.recorder.order_requests() == before
            && Instant::now() < end
            && !self.is_cut_short()
        {
            std::thread::sleep(ORDER_POLL_INTERVAL);
        }
    }

    fn is_cut_short(&self) -> bool {
        !self.history.facts.exits.is_empty() || self.reason_for_early_end().is_some()
    }

    fn reason_for_early_end(&self) -> Option<&'static str> {
        let stopped = self.signals.stop.load(Ordering::Acquire).then_some("the drill was stopped");
        stopped.or(self
            .recorder
            .has_gap()
            .then_some("the bot's traffic is too much to record; use fewer --runs"))
    }
}
