//! The orders that the traders recorded in their files, merged into one entry per order.

use std::fs::File;
use std::io::Read;
use std::path::PathBuf;

use crate::audited::{AuditEntry, AuditEvent};
use anyhow::{Context, Result, bail};

/// The outcome of an order as its trader knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OrderOutcome {
    /// Still in flight.
    InFlight,
    Accepted {
        order: u64,
    },
    /// Reported as not executed.
    Rejected,
    /// No response arrived, and the query for the order has not been resolved yet.
    Unknown,
}

/// An order as its trader saw it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) sent_us: u64,
    /// The time of the first response, or of the timeout.
    pub(super) ended_us: u64,
    /// The node to which it was sent, from 1.
    pub(super) node: u8,
    /// No response arrived, so the trader queried the order.
    pub(super) was_unknown: bool,
    pub(super) outcome: OrderOutcome,
}

/// The orders of all traders, by trader and number.
#[derive(Debug, Default)]
pub(super) struct Requests {
    traders: Vec<Vec<Request>>,
}

impl Requests {
    /// Adds a line of a trader's file. Fails if a trader could not have written it.
    pub(super) fn add(&mut self, trader: usize, note: &AuditEntry) -> Result<()> {
        if self.traders.len() <= trader {
            self.traders.resize_with(trader + 1, Vec::new);
        }
        let orders = &mut self.traders[trader];
        let number = note.number as usize;
        let at_us = note.at_us();
        if note.event == AuditEvent::Sent {
            // Numbers begin with 1, and none is sent twice.
            anyhow::ensure!(number == orders.len() + 1, "order {number} of trader {trader} again");
            let node = u8::try_from(note.node + 1)?;
            let outcome = OrderOutcome::InFlight;
            orders.push(Request { sent_us: at_us, ended_us: 0, node, was_unknown: false, outcome });
            return Ok(());
        }
        let order = number.checked_sub(1).and_then(|at| orders.get_mut(at));
        let order = order.with_context(|| format!("no order {number} of trader {trader}"))?;
        if order.ended_us == 0 {
            order.ended_us = at_us;
        }
        order.outcome = match note.event {
            AuditEvent::Accepted { order } => OrderOutcome::Accepted { order },
            AuditEvent::Rejected { .. } | AuditEvent::Absent => OrderOutcome::Rejected,
            AuditEvent::Unknown => OrderOutcome::Unknown,
            AuditEvent::Sent => bail!("sent twice"),
        };
        order.was_unknown |= note.event == AuditEvent::Unknown;
        Ok(())
    }

    /// All orders, each with its trader and number.
    pub(super) fn iter(&self) -> impl Iterator<Item = (OrderKey, &Request)> {
        self.traders.iter().enumerate().flat_map(|(trader, orders)| {
            let name = move |number| OrderKey { trader: trader as u32, number };
            orders.iter().zip(1..).map(move |(order, number)| (name(number), order))
        })
    }

    /// The orders that were sent at or after `sent_us`.
    pub(super) fn since(&self, sent_us: u64) -> impl Iterator<Item = &Request> {
        let is_later = move |it: &&Request| it.sent_us >= sent_us;
        self.traders.iter().flat_map(move |orders| orders.iter().rev().take_while(is_later))
    }
}

/// The trader and number in a client order id, which is `DRILL-TRADER-NUMBER`. Each drill on the same logs
/// has its own `DRILL`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct OrderKey {
    pub(super) trader: u32,
    pub(super) number: u32,
}

impl OrderKey {
    /// Returns `None` if the id does not belong to this drill.
    pub(super) fn parse(drill: &str, client_order_id: &str) -> Option<OrderKey> {
        let name = client_order_id.strip_prefix(drill)?.strip_prefix('-')?;
        let (trader, number) = name.split_once('-')?;
        Some(OrderKey { trader: trader.parse().ok()?, number: number.parse().ok()? })
    }
}

impl std::fmt::Display for OrderKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} of trader {}", self.number, self.trader)
    }
}

/// Reads a trader's file while it grows.
pub(super) struct FileTail {
    trader: usize,
    path: PathBuf,
    file: Option<File>,
    /// The start of an incomplete line.
    rest: String,
}

impl FileTail {
    pub(super) fn new(trader: usize, path: PathBuf) -> FileTail {
        FileTail { trader, path, file: None, rest: String::new() }
    }

    /// Adds the lines that were written since the last call.
    pub(super) fn read(&mut self, requests: &mut Requests) -> Result<()> {
        let what = || format!("cannot read {}", self.path.display());
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(File::open(&self.path).with_context(what)?),
        };
        file.read_to_string(&mut self.rest).with_context(what)?;
        let complete_length = self.rest.rfind('\n').map_or(0, |end| end + 1);
        for line in self.rest[..complete_length].lines() {
            let note =
                AuditEntry::parse(line).with_context(|| format!("not a trader's line: {line}"))?;
            requests.add(self.trader, &note)?;
        }
        self.rest.drain(..complete_length);
        Ok(())
    }
}
