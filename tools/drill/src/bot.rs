//! `outcry drill bot`: runs a user's bot against nodes that fail, and judges how it coped.

use std::io::Write;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bot_runner::blocked;
use bot_runner::folder_view::FolderView;
use bot_runner::problems::{self, Problem};
use bot_runner::process::{BotProcess, Destination, Environment};
use bot_runner::run_files::{RunFiles, kept_text};
use certify::Status;
use certify::judge::Trace;
use certify::text::now;
use cli_support::Signals;
use cli_support::report_file::ReportFile;

use crate::audit::read_orders;
use crate::bot_verdict::{History, Outage};
use crate::clock::FakeClock;
use crate::cluster::{Layout, ManagedCluster, StartNodes};
use crate::conditions::Conditions;
use crate::fault::{Fault, FaultPlan, choose};
use crate::injector::{FaultInjector, interrupt_check};
use crate::load_balancer::LoadBalancer;
use crate::options::{Connect, DrillBot};
use crate::power;
use crate::roles::{RoleHistory, RolePoller};
use crate::scratch::Scratch;
use crate::tap::Recorder;

const NODES: usize = 3;
/// The accounts whose keys the bot gets.
const ACCOUNTS: [&str; 2] = ["demo-a", "demo-b"];
const SEED: u64 = 7;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A cluster needs longer than this for an order.
const ORDER_POLL_INTERVAL: Duration = Duration::from_micros(50);
/// The time that a bot has to exit after it is signaled.
const END_TIMEOUT: Duration = Duration::from_secs(10);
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
    let FaultPlan { faults, faketime, left_out, lacks_named_fault } =
        choose(&args.fault, NODES, FakeClock::library(), power::check_possible)?;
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
    /// What the bot could not reach in any run.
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
        let history = run_cluster(self, plan, &bot_folder, view.as_ref());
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

/// Runs the bot against a new cluster.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
fn run_cluster(
    drill: &Drill<'_>,
    plan: Plan<'_>,
    bot_folder: &Path,
    view: Option<&FolderView>,
) -> Result<History> {
    let Drill { args, faketime, start_nodes, signals, .. } = *drill;
    let scratch = Scratch::new()?;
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
    let mut own = start_nodes(layout, &mut interrupt_check(signals))?;
    let contacts = own.client().clone();
    contacts.wait_for_all(interrupt_check(signals))?;
    let mut history = History { conditions: Conditions::of(&mut *own)?, ..History::default() };
    let (calm_time, mut faults) = match plan {
        Plan::Faults(faults) => (args.every, faults.to_vec()),
        Plan::Control(time) => (time, Vec::new()),
    };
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
    let watch = RolePoller::start(&contacts, Instant::now())?;
    let recorder = Recorder::default();
    let (proxies, mut environment) = open_proxies(args.connect, &*own, &watch.history, &recorder)?;
    environment.set("BOT_DIR", &bot_folder.to_string_lossy());
    args.isolation.name_keys(&mut environment);
    eprintln!("drill: waiting for the market's first prices");
    own.start_bots(SEED, &mut interrupt_check(signals))?;
    let process = BotProcess::start(
        &args.isolation.command(&args.command, &environment, view)?,
        &environment,
        Destination::Inherited,
    )?;
    let mut run = Run { process, recorder, signals, history };
    run.history.patience = args.patience.as_millis() as u64;
    run.history.facts.has_short_sales = args.short_sales;
    run.history.facts.assets.extend(own.bot_symbols().iter().cloned());
    let (every, patience) = (args.every, args.patience);
    eprintln!("drill: waiting for the bot's first request");
    run.wait_for_first_request(patience, args.isolation.advice_without_requests())?;
    let faults = Vec::from_iter(
        faults.iter().flat_map(|fault| std::iter::repeat_n(*fault, args.runs as usize)),
    );
    if !faults.is_empty() {
        // A fault before the first order would test nothing.
        eprintln!("drill: waiting for the bot's first order");
        let recorder = run.recorder.clone();
        run.wait(patience.max(every * faults.len() as u32), |_| recorder.order_requests() > 0)?;
    }
    run.wait(calm_time, |_| false)?;
    for fault in faults {
        if run.is_cut_short() || run.recorder.order_requests() == 0 {
            break;
        }
        let leader = contacts.wait_for_all(interrupt_check(signals))?;
        eprintln!("drill: {}", fault.title());
        if fault.kills() {
            run.wait_for_order_in_flight(every);
        }
        let began = now();
        FaultInjector { cluster: &mut *own, signals }.inject(fault, leader, leader % NODES + 1)?;
        run.wait(every, |_| false)?;
        run.history.outages.push(Outage { fault, began, over: now() });
    }
    if !run.history.is_bot_back() {
        eprintln!("drill: waiting for the bot to come back");
        run.wait(patience, History::is_bot_back)?;
    }
    run.history.cut_short = run.reason_for_early_end();
    run.process.end(END_TIMEOUT, &signals.stop);
    drop(proxies);
    watch.stop();
    run.history.orders = read_orders(own.folders()?.first().context("no nodes")?, &ACCOUNTS)?;
    Ok(run.history)
}

/// The bot reaches the nodes only through proxies, which record its traffic.
fn open_proxies(
    connect: Connect,
    own: &dyn ManagedCluster,
    roles: &RoleHistory,
    recorder: &Recorder,
) -> Result<(Vec<LoadBalancer>, Environment)> {
    let direct = |node| LoadBalancer::open(vec![node], None, recorder.clone());
    let proxies = match connect {
        Connect::One => {
            vec![LoadBalancer::open(own.addresses(), Some(roles.clone()), recorder.clone())?]
        }
        Connect::All => own.addresses().into_iter().map(direct).collect::<Result<_>>()?,
    };
    let http = |proxy: &LoadBalancer| format!("http://{}", proxy.address);
    let (symbol, _) = own.bot_symbols().first().context("the drill has no symbol")?;
    let mut environment = Environment::new(&http(proxies.first().context("no nodes")?), symbol);
    for (proxy, number) in proxies.iter().zip(1..).filter(|_| connect == Connect::All) {
        environment.address(&format!("_{number}"), &http(proxy));
    }
    for (account, letter) in ACCOUNTS.iter().zip(["A", "B"]) {
        let credentials = own.key_of(account)?;
        environment.key(letter, &credentials.key, &credentials.secret);
    }
    Ok((proxies, environment))
}

struct Run<'a> {
    process: BotProcess,
    recorder: Recorder,
    signals: &'a Signals,
    history: History,
}

impl Run<'_> {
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
