//! The drill's orders as the nodes' logs record them.

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use inspect::replay::{Outcome, replay};
use inspect::verify::verify;
use node::offline::Folder;
use protocol::{Event, Records};
use store::segment::LogKind;

use crate::fix_check::LoggedReports;
use crate::futures_check::FuturesLog;
use crate::mirror_check::MirrorLog;
use crate::requests::OrderKey;

/// The orders that one node has executed.
#[derive(Debug, Default, Clone)]
pub(super) struct Ledger {
    /// The order ids under which each client order id was accepted. More than one is a violation.
    pub(super) orders: HashMap<OrderKey, Vec<u64>>,
    /// The ids of all trades.
    pub(super) trades: BTreeSet<u64>,
    pub(super) fix_reports: LoggedReports,
    pub(super) futures: FuturesLog,
    pub(super) mirror: MirrorLog,
    /// The damage that was found in the folder. Empty if the folder is intact.
    pub(super) damage: String,
}

impl Ledger {
    /// Reads this drill's orders from a data folder. `outcry verify` replays the command log and finds the same
    /// events, so what the events show holds for both logs.
    pub(super) fn read(data: &Path, drill: &str) -> Result<Ledger> {
        let (fix_reports, futures) = (LoggedReports::new(drill), FuturesLog::new(drill));
        let mut ledger = Ledger { fix_reports, futures, ..Ledger::default() };
        let mut report = Vec::new();
        if !verify(data, &mut report)? {
            ledger.damage = String::from_utf8_lossy(&report).into_owned();
        }
        let mut failed = None;
        Folder::open(data)?.scan(LogKind::Events, &mut |frame| {
            if let Err(error) = ledger.take(frame.payload, drill) {
                failed.get_or_insert(error);
            }
        })?;
        match failed {
            Some(error) => Err(error),
            None => Ok(ledger),
        }
    }

    fn take(&mut self, payload: &[u8], drill: &str) -> Result<()> {
        for view in Records::new(payload) {
            let event = Event::decode(&view?)?;
            self.fix_reports.observe(&event);
            self.futures.observe(&event);
            self.mirror.observe(&event);
            if let Event::Trade(trade) = &event {
                self.trades.insert(trade.trade.0);
            }
            if let Event::OrderAccepted(accepted) = event
                && let Some(name) =
                    OrderKey::parse(drill, accepted.request.client_order_id.as_str())
            {
                self.orders.entry(name).or_default().push(accepted.order.0);
            }
        }
        Ok(())
    }
}

/// The outcome of replaying a log up to command `to`, or up to its valid end.
fn outcome(data: &Path, to: u64) -> Result<Outcome> {
    replay(data, to, true, &mut Vec::new()).with_context(|| data.display().to_string())
}

/// The logs of all nodes.
pub(super) struct Evidence {
    pub(super) ledgers: Vec<Ledger>,
    /// Damage in the logs themselves.
    pub(super) damages: Vec<String>,
    /// Commands that are in all logs.
    pub(super) commands: u64,
}

impl Evidence {
    /// Reads the data folder of each node.
    pub(super) fn read(folders: &[PathBuf], drill: &str) -> Result<Evidence> {
        let ledgers = folders.iter().map(|it| Ledger::read(it, drill));
        let ledgers: Vec<Ledger> = ledgers.collect::<Result<_>>()?;
        let mut damages = Vec::new();
        for (ledger, number) in ledgers.iter().zip(1..).filter(|(it, _)| !it.damage.is_empty()) {
            damages.push(format!("the logs of node {number} are damaged: {}", ledger.damage));
        }
        if !damages.is_empty() {
            return Ok(Evidence { ledgers, damages, commands: 0 });
        }
        // The nodes may have stopped at different commands, so they are compared at the last one that all have.
        let ends: Vec<Outcome> =
            folders.iter().map(|it| outcome(it, u64::MAX)).collect::<Result<_>>()?;
        let commands = ends.iter().map(|it| it.sequence).min().unwrap_or(0);
        let hash = |(end, folder): (&Outcome, &PathBuf)| match end.sequence == commands {
            true => Ok(end.events_hash),
            false => Ok(outcome(folder, commands)?.events_hash),
        };
        let hashes: Vec<u64> = ends.iter().zip(folders).map(hash).collect::<Result<_>>()?;
        for node in outliers(&hashes) {
            damages.push(format!("the events of node {node} differ from those of the others"));
        }
        Ok(Evidence { ledgers, damages, commands })
    }
}

/// The nodes whose hash differs from the majority's. With two nodes that differ, both.
fn outliers(hashes: &[u64]) -> Vec<usize> {
    let count = |hash: &u64| hashes.iter().filter(|it| *it == hash).count();
    let is_odd = |hash: &u64| count(hash) * 2 <= hashes.len();
    hashes.iter().zip(1..).filter(|(hash, _)| is_odd(hash)).map(|(_, node)| node).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_differs_is_named() {
        assert!(outliers(&[7]).is_empty());
        assert!(outliers(&[7, 7, 7]).is_empty());
        assert_eq!(outliers(&[7, 8, 7]), [2]);
        assert_eq!(outliers(&[7, 8]), [1, 2]);
        assert_eq!(outliers(&[6, 7, 8]), [1, 2, 3]);
    }
}
