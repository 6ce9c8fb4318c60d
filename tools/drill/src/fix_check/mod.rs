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
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use load::LoadSymbol;
use sdk::Credentials;

use crate::cluster::{DrillCluster, FixPorts, InterruptCheck};
use crate::verdict::{Check, NO_COMPLETE_LOG, Verdict};
use crate::worker::Worker;
use record::Record;
pub(super) use reports::LoggedReports;
use trader::{Control, Trader};

/// The time within which a node must accept an order of the session.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

pub(super) enum FixCheck {
    Running(Worker<Record>, Arc<Control>),
    LeftOut(String),
}

/// The trader's record, or the reason why there was no trader.
pub(super) struct FixOutcome(Result<Record, String>);

/// Returns the ports for the trader, or the reason why this cluster cannot have one.
pub(super) fn ports(cluster: &dyn DrillCluster) -> Result<FixPorts, String> {
    let reason = "the cluster's file names no FIX ports: add `fix` to each [[node]]";
    cluster.fix_ports().ok_or_else(|| reason.to_owned())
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
        let thread = Worker::spawn("fix-trader", |abort| trader.run(&abort))?;
        Ok(FixCheck::Running(thread, control))
    }

    /// Moves the session to a node, counted from 1, and waits until that node has accepted an order. If it does
    /// not, the trader ends, and the check fails.
    pub(super) fn trade_on(&self, node: usize, interrupt_check: InterruptCheck<'_>) -> Result<()> {
        let FixCheck::Running(thread, control) = self else {
            return Ok(());
        };
        control.wanted_node.store(node, Ordering::Release);
        let deadline = Instant::now() + TIMEOUT;
        while control.wanted_node.load(Ordering::Acquire) != 0 && !thread.is_finished() {
            interrupt_check()?;
            if Instant::now() > deadline {
                thread.stop();
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Cancels the trader's orders and ends its session. The nodes must still run.
    pub(super) fn finish(self) -> Result<FixOutcome> {
        let (thread, control) = match self {
            FixCheck::LeftOut(reason) => return Ok(FixOutcome(Err(reason))),
            FixCheck::Running(thread, control) => (thread, control),
        };
        control.stop.store(true, Ordering::Release);
        Ok(FixOutcome(Ok(thread.join().context("the FIX trader panicked")?)))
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
