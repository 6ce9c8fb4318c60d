//! `outcry drill standby`: a site is lost and its standby is promoted. The site returns, is fenced, rejoins as the
//! standby, and takes over again.

mod checks;
mod report;

use std::io::Write;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::report_file::ReportFile;
use load::failover::FailoverOptions;
use serde_json::{Value, json};

use crate::check::check;
use crate::cluster::{Layout, ManagedCluster, NodeAction, StartNodes};
use crate::cluster_client::ClusterClient;
use crate::conditions::Conditions;
use crate::injector::interrupt_check;
use crate::ledger::Ledger;
use crate::links::Rule;
use crate::measurement::new_drill_name;
use crate::options::DrillStandby;
use crate::recovery::RecoveryTargets;
use crate::scratch::Scratch;
use crate::traders::{self, Traders};
use checks::{Evidence, LostFile, Takeover};
use report::{Measurements, Report};

/// The time of undisturbed trading before each takeover.
const CALM: Duration = Duration::from_secs(2);
/// A standby that has just started still catches up, so its lag is sampled only after this long.
const WARM_UP: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The node of the first site that becomes the standby, and then the primary again.
const RETURNING: usize = 1;

/// Returns false if a guarantee was violated, or a target was missed.
pub fn standby(
    args: &DrillStandby,
    targets: RecoveryTargets,
    start: StartNodes<'_>,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    args.report.iter().try_for_each(ReportFile::check)?;
    let mut scratch = Scratch::new()?;
    progress("the primary and its standby start");
    let layout = Layout {
        has_standby: true,
        stocks: args.stocks,
        symbols: traders::symbols_for(args.load),
        settings: &args.set,
        ..scratch.layout(usize::from(args.nodes), None)
    };
    let sites = start(layout, &mut interrupt_check(signals))?;
    let outcome = run(args, targets, sites, signals, &scratch);
    scratch.is_kept = !outcome.as_ref().is_ok_and(Report::has_kept_guarantees);
    let report = outcome
        .with_context(|| format!("the drill failed; logs are in {}", scratch.path.display()))?;
    if scratch.is_kept {
        writeln!(out, "logs and orders.csv: {}", scratch.path.display())?;
    }
    report.publish(&args.report, out)
}

#[allow(clippy::print_stderr, reason = "progress, not a log line")]
fn progress(step: &str) {
    eprintln!("drill: {step}");
}

fn run(
    args: &DrillStandby,
    targets: RecoveryTargets,
    mut sites: Box<dyn ManagedCluster>,
    signals: &Signals,
    scratch: &Scratch,
) -> Result<Report> {
    let nodes = usize::from(args.nodes);
    let client = sites.client().clone();
    let conditions = Conditions::of(&mut *sites)?;
    let name = new_drill_name();
    let credentials = sites.credentials(traders::count(nodes))?;
    let traders = Traders::start(FailoverOptions {
        nodes: client.ws(),
        credentials,
        symbols: sites.symbols()?,
        rate: args.load.into(),
        name: name.clone(),
        has_only_probes: false,
    })?;
    let delay = Rule::Delayed(Duration::from_millis(args.delay));
    let mut drill = Drill { traders, sites, client, standby: nodes + 1, delay, signals };
    drill.set_links(delay)?;
    // A link counts on its shortest round trip, so one from before the delay would overstate the lag.
    drill.act(drill.standby, NodeAction::Stop)?;
    drill.act(drill.standby, NodeAction::Start)?;

    drill.traders.check_load("this machine", &mut interrupt_check(signals))?;
    let lags_ms = drill.trade_undisturbed(drill.standby)?;
    progress("the primary's site is lost, and the standby is promoted with --force");
    let disaster = drill.lose_primary()?;
    // A start would repair the folders, so they are read as the crash has left them.
    let read_copy = |node| read_lost(&drill.sites.rejoin_copy(node, drill.standby)?);
    let lost_after_reboot = (1..drill.standby).map(read_copy).collect::<Result<_>>()?;
    progress("the old primary returns, is fenced, and rejoins as the standby");
    let returning_us = drill.now_us();
    drill.return_old_primary()?;
    let returned_us = drill.now_us();
    let old_log = Ledger::read(&drill.sites.folder(RETURNING)?, &name)?;
    let lost = drill.rejoin(RETURNING, drill.standby)?;
    drill.act(RETURNING, NodeAction::Start)?;
    drill.trade_undisturbed(RETURNING)?;
    progress("a planned switchover goes back to the first site");
    drill.traders.send_burst(drill.standby);
    let switchover = drill.promote(RETURNING, false, drill.now_us())?;
    drill.act(drill.standby, NodeAction::Stop)?;
    let lost_in_switchover = drill.rejoin(drill.standby, RETURNING)?;

    // The traders catch up with their schedule.
    thread::sleep(CALM);
    progress("comparing the logs with the traders' responses");
    let Drill { traders, mut sites, .. } = drill;
    let (requests, load) = traders.finish()?;
    let final_log = Ledger::read(&sites.folders()?[RETURNING - 1], &name)?;
    let evidence = Evidence {
        name,
        findings: check(&requests, std::slice::from_ref(&final_log)),
        requests,
        old_log,
        final_log,
        lost,
        lost_after_reboot,
        lost_in_switchover,
    };
    let return_us = returning_us..returned_us;
    let measured = Measurements { conditions, load, lags_ms, disaster, switchover, return_us };
    let report = Report::of(args, targets, measured, &evidence);
    if !report.has_kept_guarantees() {
        evidence.requests.write_to(&scratch.path)?;
    }
    Ok(report)
}

struct Drill<'a> {
    // The traders are dropped first.
    traders: Traders,
    sites: Box<dyn ManagedCluster>,
    client: ClusterClient,
    /// The number of the second site's node. The first site has those before it.
    standby: usize,
    delay: Rule,
    signals: &'a Signals,
}

impl Drill<'_> {
    fn now_us(&self) -> u64 {
        self.traders.now_us()
    }

    fn act(&mut self, node: usize, action: NodeAction) -> Result<()> {
        self.sites.act(node, action, &mut interrupt_check(self.signals))
    }

    fn set_links(&self, rule: Rule) -> Result<()> {
        self.sites.standby_links().context("there is no standby")?.set(self.standby, rule, rule);
        Ok(())
    }

    fn site_status(&self, node: usize) -> Option<Value> {
        self.client.admin(node, "GET", "standby", &Value::Null).ok()
    }

    fn wait_for<T>(
        &mut self,
        what: &str,
        mut attempt: impl FnMut(&mut Self) -> Result<Option<T>>,
    ) -> Result<T> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some(value) = attempt(self)? {
                return Ok(value);
            }
            interrupt_check(self.signals)()?;
            ensure!(Instant::now() < deadline, "waited {} s for {what}", TIMEOUT.as_secs());
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns samples of the lag of this standby.
    fn trade_undisturbed(&mut self, standby: usize) -> Result<Vec<u64>> {
        let began_us = self.now_us();
        self.wait_for("an order", |drill| {
            Ok(drill.traders.requests()?.accepted_after(began_us).next().map(drop))
        })?;
        let lag_ms = |drill: &Self| {
            let status = drill.site_status(standby)?;
            let own = &status["standbys"][0];
            let is_in_time = own["lagMs"].as_u64() <= status["lagMaxMs"].as_u64();
            own["lagMs"].as_u64().filter(|_| own["state"] == "following" && is_in_time)
        };
        self.wait_for("the standby to follow", |drill| Ok(lag_ms(drill)))?;
        let began = Instant::now();
        let mut lags_ms = Vec::new();
        self.wait_for("undisturbed trading", |drill| {
            lags_ms.extend(lag_ms(drill).filter(|_| began.elapsed() > WARM_UP));
            Ok((began.elapsed() > WARM_UP + CALM).then_some(()))
        })?;
        Ok(lags_ms)
    }

    fn lose_primary(&mut self) -> Result<Takeover> {
        // What is on the wire is lost with the site.
        self.set_links(Rule::Held)?;
        self.traders.send_burst(1);
        let began_us = self.now_us();
        (1..self.standby).try_for_each(|node| self.act(node, NodeAction::Kill))?;
        (1..self.standby).try_for_each(|node| self.act(node, NodeAction::Reboot))?;
        self.promote(self.standby, true, began_us)
    }

    /// The recovery time counts from `began_us` to the first order that the node accepts.
    fn promote(&mut self, node: usize, force: bool, began_us: u64) -> Result<Takeover> {
        let requested_ms = sdk::unix_ms();
        let response =
            self.client.admin(node, "POST", "standby/promote", &json!({ "force": force }))?;
        let first_us = self.wait_for("an order on the new primary", |drill| {
            let requests = drill.traders.requests()?;
            let accepted = requests.accepted_after(began_us);
            let on_node = accepted.filter(|request| usize::from(request.node) == node);
            Ok(on_node.map(|request| request.ended_us).min())
        })?;
        Ok(Takeover {
            began_us,
            recovery_us: first_us - began_us,
            requested_ms,
            complete_until_ms: response["completeUntil"].as_u64().context("no completeUntil")?,
            reported_lag_ms: response["lagMs"].as_u64(),
        })
    }

    fn return_old_primary(&mut self) -> Result<()> {
        self.set_links(self.delay)?;
        self.sites
            .start_together(&Vec::from_iter(1..self.standby), &mut interrupt_check(self.signals))?;
        for node in 1..self.standby {
            self.wait_for("the old primary to be fenced", |drill| {
                Ok(drill.site_status(node).filter(|status| status["role"] == "fenced"))
            })?;
        }
        let fenced_us = self.now_us();
        self.wait_for("the new primary to go on trading", |drill| {
            Ok(drill.traders.requests()?.accepted_after(fenced_us).next().map(drop))
        })?;
        (1..self.standby).try_for_each(|node| self.act(node, NodeAction::Stop))
    }

    fn rejoin(&mut self, node: usize, of: usize) -> Result<LostFile> {
        self.act(node, NodeAction::Rejoin { of })?;
        read_lost(&self.sites.folder(node)?)
    }
}

fn read_lost(data: &Path) -> Result<LostFile> {
    let path = data.join(node::LOST_NAME);
    let content =
        std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
    LostFile::parse(&serde_json::from_slice(&content)?).context("lost.json lacks a field")
}
