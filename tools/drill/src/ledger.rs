//! The drill's orders as the nodes' logs record them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context, Result};
use inspect::verify::verify_stopped;
use node::offline::Folder;
use protocol::{Event, InstrumentId, Records, RollingHash};
use store::ReadFrom;
use store::segment::LogKind;

use crate::fix_check::LoggedReports;
use crate::futures_check::log::FuturesLog;
use crate::mirror_check::MirrorLog;
use crate::requests::number_of;

/// The order ids under which the traders' orders and cancels were executed.
#[derive(Debug, Default, Clone)]
pub(super) struct LoggedOrders {
    /// By number; 0 for none.
    first: Vec<u64>,
    /// Further executions, each of which is a violation.
    repeated: BTreeMap<usize, Vec<u64>>,
}

impl LoggedOrders {
    pub(super) fn add(&mut self, number: usize, id: u64) {
        if self.first.len() <= number {
            self.first.resize(number + 1, 0);
        }
        match self.first[number] {
            0 => self.first[number] = id,
            _ => self.repeated.entry(number).or_default().push(id),
        }
    }

    pub(super) fn ids_of(&self, number: usize) -> impl Iterator<Item = u64> {
        let first = self.first.get(number).filter(|id| **id != 0);
        first.into_iter().chain(self.repeated.get(&number).into_iter().flatten()).copied()
    }

    pub(super) fn has(&self, number: usize) -> bool {
        self.ids_of(number).next().is_some()
    }
}

/// The orders that one node has executed.
#[derive(Debug, Default, Clone)]
pub(super) struct Ledger {
    pub(super) orders: LoggedOrders,
    pub(super) instruments: BTreeMap<String, InstrumentId>,
    /// The ids of each instrument's trades.
    pub(super) trades: BTreeMap<InstrumentId, Vec<u64>>,
    /// Whether the log begins after the start of the drill.
    pub(super) is_partial: bool,
    /// The id of its first new order of any account. Ids rise, so it must have all orders with a higher one.
    pub(super) first_order: Option<u64>,
    /// The first command that has events.
    first_command: Option<u64>,
    /// The last command that has events, and the position at which they end.
    last_command: u64,
    events_end: u64,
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
        if !verify_stopped(data, &mut report)? {
            ledger.damage = String::from_utf8_lossy(&report).into_owned();
        }
        let mut failed = None;
        ledger.events_end = Folder::open(data)?.scan(LogKind::Events, &mut |frame| {
            ledger.first_command.get_or_insert(frame.header.first_sequence);
            ledger.last_command = frame.header.last_sequence;
            if let Err(error) = ledger.take(frame.payload, drill) {
                failed.get_or_insert(error);
            }
        })?;
        match failed {
            Some(error) => Err(error),
            None => Ok(ledger),
        }
    }

    /// The hash over all events up to the end of this command.
    fn events_hash(&self, data: &Path, command: u64) -> Result<u64> {
        let from = ReadFrom::Sequence(command);
        let mut reader = Folder::open(data)?.reader(LogKind::Events, from, self.events_end)?;
        let mut hash = RollingHash(reader.tail().hash);
        while let Some(frame) = reader.next(self.events_end)? {
            for view in Records::new(frame.payload) {
                let view = view?;
                match Event::decode(&view)? {
                    Event::CommandBegan(began) if began.sequence.0 > command => return Ok(hash.0),
                    _ => hash.add(view.bytes),
                }
            }
            assert_eq!(hash.0, frame.header.hash, "the folder was verified");
        }
        Ok(hash.0)
    }

    fn take(&mut self, payload: &[u8], drill: &str) -> Result<()> {
        for view in Records::new(payload) {
            let event = Event::decode(&view?)?;
            self.fix_reports.observe(&event);
            self.futures.observe(&event);
            self.mirror.observe(&event);
            let (client_order_id, order) = match &event {
                _ if let Some(opened) = event.opened_order() => {
                    self.first_order.get_or_insert(opened.order.0);
                    (&opened.request.client_order_id, opened.order)
                }
                Event::OrderClosed(closed) => (&closed.cancel_client_order_id, closed.order),
                Event::Trade(trade) => {
                    self.trades.entry(trade.instrument).or_default().push(trade.trade.0);
                    continue;
                }
                Event::InstrumentDefined(defined) => {
                    self.instruments
                        .insert(defined.definition.symbol.to_string(), defined.instrument);
                    continue;
                }
                _ => continue,
            };
            if let Some(number) = number_of(drill, client_order_id.as_str()) {
                self.orders.add(number, order.0);
            }
        }
        Ok(())
    }
}

/// Reads all folders side by side.
fn read_each(folders: &[PathBuf], drill: &str) -> Result<Vec<Ledger>> {
    let read = |folder: &PathBuf| {
        Ledger::read(folder, drill).with_context(|| folder.display().to_string())
    };
    thread::scope(|scope| {
        let threads =
            Vec::from_iter(folders.iter().map(|folder| scope.spawn(move || read(folder))));
        threads.into_iter().map(|thread| thread.join().expect("reading does not panic")).collect()
    })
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
    /// Reads the data folder of each node. The drill has begun after `earlier_commands`.
    pub(super) fn read(
        folders: &[PathBuf],
        drill: &str,
        earlier_commands: u64,
    ) -> Result<Evidence> {
        let mut ledgers = read_each(folders, drill)?;
        for ledger in &mut ledgers {
            ledger.is_partial =
                ledger.first_command.is_some_and(|first| first > earlier_commands + 1);
        }
        let mut damages = Vec::new();
        for (ledger, number) in ledgers.iter().zip(1..).filter(|(it, _)| !it.damage.is_empty()) {
            damages.push(format!("the logs of node {number} are damaged: {}", ledger.damage));
        }
        if !damages.is_empty() {
            return Ok(Evidence { ledgers, damages, commands: 0 });
        }
        // The nodes may have stopped at different commands, so they are compared at the last one that all have.
        let commands = ledgers.iter().map(|ledger| ledger.last_command).min().unwrap_or(0);
        let mut hashes = Vec::new();
        for (folder, ledger) in folders.iter().zip(&ledgers) {
            let hash = ledger.events_hash(folder, commands);
            hashes.push(hash.with_context(|| folder.display().to_string())?);
        }
        for node in outliers(&hashes) {
            damages.push(format!("the events of node {node} differ from those of the others"));
        }
        Ok(Evidence { ledgers, damages, commands })
    }

    /// The index of the node whose log reaches back furthest.
    pub(super) fn longest_log(&self) -> usize {
        let first_command = |index: &usize| self.ledgers[*index].first_command.unwrap_or(u64::MAX);
        (0..self.ledgers.len()).min_by_key(first_command).unwrap_or(0)
    }

    /// For each node, a log with the whole drill; empty if there is none. The hashes of the events cover what a partial
    /// log lacks, so another node's log stands for it.
    pub(super) fn complete_logs(&self) -> Vec<&Ledger> {
        let Some(complete) = self.ledgers.iter().find(|ledger| !ledger.is_partial) else {
            return Vec::new();
        };
        self.ledgers.iter().map(|own| if own.is_partial { complete } else { own }).collect()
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
