//! The check of futures. Three accounts keep positions open through all faults, pay funding, and one of them is
//! liquidated again and again.
//!
//! | module | what it is |
//! |---|---|
//! | `trader` | the trader's thread: its accounts, and its rounds of requests |
//! | `record` | what it was told |
//! | `log` | what a node's log has about its accounts |
//! | `violations` | the comparison of the two |

pub(super) mod log;
mod record;
#[cfg(test)]
mod tests;
mod trader;
mod violations;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::cluster::{DrillCluster, InterruptCheck};
use crate::verdict::{Check, NO_COMPLETE_LOG, Verdict};
use crate::worker::Worker;
use log::FuturesLog;
use record::Record;
use trader::{Control, Trader};

/// The time within which all requests of one round must succeed again.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

pub(super) enum FuturesCheck {
    Running(Worker<Trader>, Arc<Control>),
    LeftOut(String),
}

/// The trader's record, or the reason why there was no trader.
pub(super) struct FuturesOutcome(Result<Record, String>);

impl FuturesCheck {
    /// Opens the positions and starts the trader, if the cluster has a contract for it.
    pub(super) fn start(cluster: &dyn DrillCluster, drill: &str) -> Result<FuturesCheck> {
        let contract = match cluster.contract() {
            Ok(contract) => contract,
            Err(reason) => return Ok(FuturesCheck::LeftOut(reason)),
        };
        let trader = Trader::open(cluster.client(), &contract, drill);
        let trader = trader.with_context(|| format!("cannot trade the contract {contract}"))?;
        let control = Arc::new(Control::default());
        let shared = Arc::clone(&control);
        let thread = Worker::spawn("futures-trader", move |stop| trader.run(&shared, &stop))?;
        Ok(FuturesCheck::Running(thread, control))
    }

    /// Waits for a new round in which every request succeeds. If none comes, the trader ends, and the check fails.
    pub(super) fn wait_for_round(&self, interrupt_check: InterruptCheck<'_>) -> Result<()> {
        let FuturesCheck::Running(thread, control) = self else {
            return Ok(());
        };
        let (began, wanted) = (Instant::now(), control.round.load(Ordering::Acquire) + 1);
        while control.complete_round.load(Ordering::Acquire) < wanted && !thread.is_finished() {
            interrupt_check()?;
            control.is_stuck.fetch_or(began.elapsed() > TIMEOUT, Ordering::AcqRel);
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Stops the trader, and asks every node for its positions and wallets. The nodes must still run.
    pub(super) fn finish(self) -> Result<FuturesOutcome> {
        let thread = match self {
            FuturesCheck::LeftOut(reason) => return Ok(FuturesOutcome(Err(reason))),
            FuturesCheck::Running(thread, _) => thread,
        };
        thread.stop();
        let trader = thread.join().context("the futures trader panicked")?;
        Ok(FuturesOutcome(Ok(trader.close()?)))
    }
}

impl FuturesOutcome {
    /// Compares the record with the log of each node.
    pub(super) fn check(self, logs: &[&FuturesLog]) -> Check {
        let verdict = match self.0 {
            Err(reason) => Verdict::LeftOut(reason),
            Ok(record) => match (violations::find(&record, logs), logs.first()) {
                (found, Some(log)) if found.is_empty() => Verdict::Passed(log.summary()),
                (found, None) if found.is_empty() => Verdict::LeftOut(NO_COMPLETE_LOG.to_owned()),
                (found, _) => Verdict::Failed(found),
            },
        };
        Check { name: "futures", verdict }
    }
}
