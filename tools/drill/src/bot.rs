//! `outcry drill bot`: runs a user's bot against nodes that fail, and judges how it coped.

use std::collections::BTreeSet;
use std::io::Write;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use certify::Status;
use certify::bot::{BotProcess, Environment};
use certify::judge::{Case, Check, Facts, Finding, Habits, Outcome, is_back, judge, rejections};
use certify::positions::ConditionalOrders;
use certify::record::Entry;
use certify::text::{Millis, count, now, one_line};
use certify::truth::Orders;
use cli_support::Signals;

use crate::audit::read_orders;
use crate::clock::FakeClock;
use crate::cluster::{ManagedCluster, StartNodes};
use crate::fault::{Fault, FaultPlan, choose};
use crate::injector::{FaultInjector, interrupt_check};
use crate::load_balancer::LoadBalancer;
use crate::options::{Connect, DrillBot};
use crate::roles::{RoleHistory, RolePoller};
use crate::scratch::Scratch;
use crate::tap::Recorder;

const NODES: usize = 3;
/// The accounts whose keys the bot gets.
const ACCOUNTS: [&str; 2] = ["demo-a", "demo-b"];
/// Traded by the demo's bots, too.
const SYMBOL: &str = "BTCUSDT";
const SEED: u64 = 7;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The time that a bot has to exit after it is signaled.
const END_TIMEOUT: Duration = Duration::from_secs(10);
/// Orders in this time before the end are not expected to have a response.
const LAST_ORDERS_MS: Millis = 2_000;
/// After this time, no request can be executed any more.
const RECV_WINDOW_OVER_MS: Millis = 120_000;
const REUSED_IDS_SHOWN_MAX: usize = 10;
/// This drill judges spot bots.
static NO_CONDITIONAL_ORDERS: ConditionalOrders = ConditionalOrders::new();

/// Runs the drill.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
pub fn bot(
    args: &DrillBot,
    start_nodes: StartNodes<'_>,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<Status> {
    let scratch = Scratch::new()?;
    let FaultPlan { faults, faketime, left_out } =
        choose(&args.fault, NODES, FakeClock::library())?;
    left_out.iter().for_each(|line| eprintln!("drill: {line}"));
    eprintln!("drill: {NODES} nodes start");
    let mut own =
        start_nodes(scratch.layout(NODES, faketime.as_deref()), &mut interrupt_check(signals))?;
    let contacts = own.client().clone();
    contacts.wait_for_all(interrupt_check(signals))?;
    let watch = RolePoller::start(&contacts, Instant::now());
    let recorder = Recorder::default();
    let (proxies, environment) = open_proxies(args.connect, &*own, &watch.history, &recorder)?;
    own.start_bots(SEED)?;
    let process = BotProcess::start(&args.command, &environment, None)?;
    let mut run = Run { process, recorder, signals, history: History::default() };
    let (every, patience) = (Duration::from_secs(args.every), Duration::from_secs(args.patience));
    eprintln!("drill: waiting for the bot's first request");
    run.wait_for_first_request(patience)?;
    run.wait(every, |_| false)?;
    for fault in faults.iter().flat_map(|fault| std::iter::repeat_n(*fault, args.runs as usize)) {
        if run.is_cut_short() {
            break;
        }
        let leader = contacts.wait_for_all(interrupt_check(signals))?;
        eprintln!("drill: {}", fault.title());
        let began = now();
        FaultInjector { cluster: &mut *own, signals }.inject(fault, leader, leader % NODES + 1)?;
        run.wait(every, |_| false)?;
        run.history.outages.push(Outage { fault, began, over: now() });
    }
    if !run.history.is_bot_back() {
        eprintln!("drill: waiting for the bot to come back");
        run.wait(patience, History::is_bot_back)?;
    }
    let cut_short = run.reason_for_early_end();
    run.process.end(END_TIMEOUT, &signals.stop);
    drop(proxies);
    watch.stop();
    let orders = read_orders(own.folders()?.first().context("no nodes")?, &ACCOUNTS)?;
    run.history.print(&orders, cut_short, out)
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
    let mut environment = Environment::new(&http(proxies.first().context("no nodes")?), SYMBOL);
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

    fn wait_for_first_request(&mut self, patience: Duration) -> Result<()> {
        self.wait(patience, |it| !it.record.is_empty())?;
        interrupt_check(self.signals)()?;
        let advice = "it must connect to BASE_HTTP or BASE_WS from its environment";
        match (self.history.record.is_empty(), self.history.facts.exits.first()) {
            (false, _) => Ok(()),
            (true, Some((_, status))) => {
                bail!("the bot ended before it sent a request ({status}); {advice}")
            }
            (true, None) => bail!(
                "the bot sent no request in {} s; {advice}, or needs more --patience",
                patience.as_secs()
            ),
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

/// A fault, and the time until the next one.
struct Outage {
    fault: Fault,
    began: Millis,
    over: Millis,
}

/// The judge's input, apart from the orders, which are read from the log at the end.
#[derive(Default)]
struct History {
    record: Vec<Entry>,
    outages: Vec<Outage>,
    facts: Facts,
    now: Millis,
}

impl History {
    /// The drill waits by itself, so the judge needs no patience.
    fn case<'a>(
        &'a self,
        orders: &'a Orders,
        habits: &'a Habits,
        began: Millis,
        over: Millis,
    ) -> Case<'a> {
        let History { record, facts, now, .. } = self;
        let over = over.min(*now);
        let conditional_orders = &NO_CONDITIONAL_ORDERS;
        Case {
            record,
            orders,
            conditional_orders,
            habits,
            began,
            over,
            now: *now,
            patience: 0,
            is_calm: false,
            facts,
        }
    }

    fn comeback(&self, outage: &Outage) -> Finding {
        is_back(self.case(&Orders::new(), &Habits::default(), outage.began, outage.over))
    }

    fn is_bot_back(&self) -> bool {
        self.outages.iter().all(|it| self.comeback(it).outcome != Outcome::Failed)
    }

    fn print(
        &self,
        orders: &Orders,
        cut_short: Option<&str>,
        out: &mut dyn Write,
    ) -> Result<Status> {
        let errors = rejections(&self.record);
        ensure!(!orders.is_empty(), "{}", self.reason_for_no_order(&errors));
        let comebacks =
            self.outages.iter().map(|it| (it.fault.title().to_owned(), self.comeback(it)));
        let mut findings: Vec<(String, Finding)> = comebacks.collect();
        let is_tried = findings.iter().any(|it| it.1.outcome == Outcome::Passed);
        findings.extend(self.checks(orders));
        for (name, finding) in &mut findings {
            // The bot had less time than it should have.
            let is_rushed =
                cut_short.is_some() && finding.outcome == Outcome::Failed && name != "twice";
            if is_rushed {
                finding.outcome = Outcome::Unclear;
            }
            writeln!(out, "{name:<20}{:<11}{}", finding.outcome.name(), finding.evidence)?;
        }
        let open = orders.values().filter(|it| it.closed.is_none()).count();
        writeln!(out, "\n{}; {open} of them left open at the end", count(orders.len(), "order"))?;
        errors.iter().try_for_each(|line| writeln!(out, "{line}"))?;
        for id in reused_client_ids(orders).iter().take(REUSED_IDS_SHOWN_MAX) {
            writeln!(
                out,
                "! client order id {} was used for more than one order",
                one_line(id, 64)
            )?;
        }
        let with = |outcome| findings.iter().find(|it| it.1.outcome == outcome);
        for (name, finding) in findings.iter().filter(|it| it.1.outcome == Outcome::Unclear) {
            writeln!(out, "! {name}: {}", finding.evidence)?;
        }
        let (status, conclusion) = match (with(Outcome::Failed), cut_short) {
            (Some((name, it)), _) => (Status::Failed, format!("failed: {name}: {}", it.evidence)),
            (None, Some(reason)) => (Status::Inconclusive, format!("incomplete: {reason}")),
            (None, None) if !is_tried => {
                (Status::Inconclusive, "not tried: no fault affected the bot".to_owned())
            }
            (None, None) => (
                Status::Passed,
                "passed: the bot kept running and came back, and no check failed".to_owned(),
            ),
        };
        writeln!(out, "{conclusion}")?;
        Ok(status)
    }

    /// The time before the first fault shows the bot's habits.
    fn checks(&self, orders: &Orders) -> impl Iterator<Item = (String, Finding)> {
        let start = self.record.first().map_or(0, |it| it.time);
        let first_fault = self.outages.first().map(|it| it.began);
        let calm_end = first_fault.unwrap_or(self.now);
        let calm = &self.record[..self.record.partition_point(|it| it.time < calm_end)];
        let habits = Habits::of(calm, orders, calm_end);
        let case = self.case(orders, &habits, first_fault.unwrap_or(start), self.now);
        let mut findings = judge(case, &[Check::Twice, Check::Exit]);
        // The log is final, so nothing is left to wait for. The bot's last orders were only still on their way.
        let (over, now) = (self.now.saturating_sub(LAST_ORDERS_MS), self.now + RECV_WINDOW_OVER_MS);
        for (check, finding) in findings.iter_mut().filter(|it| it.1.outcome == Outcome::Pending) {
            (_, *finding) = judge(Case { over, now, ..case }, &[*check]).remove(0);
        }
        findings.into_iter().map(|(check, it)| (check.name(), it))
    }

    fn reason_for_no_order(&self, errors: &[String]) -> String {
        match (errors, self.facts.exits.first()) {
            ([], Some((_, status))) => {
                format!("the bot ended before it placed an order ({status})")
            }
            ([], None) => {
                "the bot sent no order; give a slow strategy more time with --every".to_owned()
            }
            _ => format!("no order of the bot was accepted: {}", errors.join("; ")),
        }
    }
}

fn reused_client_ids(orders: &Orders) -> BTreeSet<&str> {
    let mut seen = BTreeSet::new();
    let reused = orders.values().filter(|it| !seen.insert((it.account, &it.client_id)));
    reused.map(|it| it.client_id.as_str()).collect()
}
