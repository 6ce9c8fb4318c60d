//! The check of a standard FIX session. One trader keeps its session through all faults, and moves between nodes.
//!
//! | module | what it is |
//! |---|---|
//! | `trader` | the trader's thread: requests, reconnects and resends |
//! | `record` | everything that it sent and received |
//! | `reports` | execution reports, from a FIX message and from a node's log |
//! | `violations` | the comparison of the record with the guarantees and the logs |

mod record;
mod reports;
#[cfg(test)]
mod tests;
mod trader;
mod violations;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use load::LoadSymbol;
use protocol::rules::RULES_FIX;
use sdk::Credentials;

use crate::cluster::{DrillCluster, FixPorts, InterruptCheck};
use crate::verdict::{Check, NO_COMPLETE_LOG, Verdict};
use record::Record;
pub(super) use reports::LoggedReports;
use trader::{Control, Trader};

/// The time within which a node must accept an order of the session.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

pub(super) enum FixCheck {
    Running(TraderThread),
    LeftOut(String),
}

pub(super) struct TraderThread {
    thread: Option<JoinHandle<Record>>,
    control: Arc<Control>,
}

impl Drop for TraderThread {
    fn drop(&mut self) {
        self.control.abort.store(true, Ordering::Release);
    }
}

/// The trader's record, or the reason why there was no trader.
pub(super) struct FixOutcome(Result<Record, String>);

/// Returns the ports for the trader, or the reason why this cluster cannot have one.
pub(super) fn ports(cluster: &dyn DrillCluster) -> Result<Result<FixPorts, String>> {
    let Some(ports) = cluster.fix_ports() else {
        return Ok(Err("the cluster's file names no FIX ports: add `fix` to each [[node]]".into()));
    };
    // A node that has just started may not have applied the rules yet, so one node that has is enough.
    let client = cluster.client();
    for node in 1..=client.count() {
        if client.rules_version(node)? >= Some(RULES_FIX.into()) {
            return Ok(Ok(ports));
        }
    }
    Ok(Err("the cluster has older rules, without standard FIX: upgrade every node".into()))
}

impl FixCheck {
    /// Starts the trader. `credentials` are those of an account that nobody else uses.
    pub(super) fn start(
        ports: FixPorts,
        version: fix::Version,
        symbol: LoadSymbol,
        credentials: Credentials,
        drill: &str,
    ) -> Result<FixCheck> {
        let control = Arc::new(Control::default());
        let trader = Trader::new(ports, version, symbol, credentials, drill, Arc::clone(&control));
        let thread = thread::Builder::new().name("fix-trader".to_owned()).spawn(|| trader.run())?;
        Ok(FixCheck::Running(TraderThread { thread: Some(thread), control }))
    }

    /// Moves the session to a node, counted from 1, and waits until that node has accepted an order. If it does
    /// not, the trader ends, and the check fails.
    pub(super) fn trade_on(&self, node: usize, interrupt_check: InterruptCheck<'_>) -> Result<()> {
        let FixCheck::Running(TraderThread { thread: Some(thread), control }) = self else {
            return Ok(());
        };
        control.wanted_node.store(node, Ordering::Release);
        let deadline = Instant::now() + TIMEOUT;
        while control.wanted_node.load(Ordering::Acquire) != 0 && !thread.is_finished() {
            interrupt_check()?;
            control.abort.fetch_or(Instant::now() > deadline, Ordering::AcqRel);
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Cancels the trader's orders and ends its session. The nodes must still run.
    pub(super) fn finish(self) -> Result<FixOutcome> {
        let mut running = match self {
            FixCheck::LeftOut(reason) => return Ok(FixOutcome(Err(reason))),
            FixCheck::Running(running) => running,
        };
        running.control.stop.store(true, Ordering::Release);
        let record = running.thread.take().and_then(|it| it.join().ok());
        Ok(FixOutcome(Ok(record.ok_or_else(|| anyhow!("the FIX trader panicked"))?)))
    }
}

impl FixOutcome {
    /// Compares the record with the log of each node.
    pub(super) fn check(self, logs: &[&LoggedReports]) -> Check {
        let verdict = match self.0 {
            Err(reason) => Verdict::LeftOut(reason),
            Ok(record) => match violations::find(&record, logs) {
                found if found.is_empty() && logs.is_empty() => {
                    Verdict::LeftOut(NO_COMPLETE_LOG.to_owned())
                }
                found if found.is_empty() => Verdict::Passed(record.summary()),
                found => Verdict::Failed(found),
            },
        };
        Check { name: "FIX session", verdict }
    }
}
