//! Lanes: extra ports that each stand for one client's address, and the record of their traffic.

use gateway_core::json::{Json, TimeUnit};
use gateway_core::numbered::NumberedList;
use parking_lot::Mutex;
use tokio::sync::watch;

pub(crate) const LANES_MAX: usize = 64;
/// A record keeps the newest entries within these limits.
const ENTRIES_MAX: usize = 100_000;
const RECORD_BYTES_MAX: usize = 64 << 20;
/// The most entries in one response.
const PAGE_ENTRIES_MAX: usize = 10_000;

/// Returns the system time in Unix milliseconds.
pub(crate) fn now_ms() -> u64 {
    platform::now_ns() / protocol::MILLISECOND_NS
}

protocol::text_enum! {
    /// The purpose of a FIX port. A lane with fixed ports has them in this order.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum FixPort {
        OrderEntry = "orderEntry",
        DropCopy = "dropCopy",
        MarketData = "marketData",
    }
}

/// The FIX ports that a new lane must get.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WantedFixPorts {
    Any,
    ThreeFrom(u16),
    /// No other port is opened: a free one could be the old port of a lane that is reopened next.
    OrderEntry(u16),
}

impl WantedFixPorts {
    pub(crate) fn includes(self, kind: FixPort) -> bool {
        kind == FixPort::OrderEntry || !matches!(self, WantedFixPorts::OrderEntry(_))
    }

    /// Returns 0 for any free port.
    pub(crate) fn port_of(self, kind: FixPort) -> Result<u16, &'static str> {
        match self {
            WantedFixPorts::ThreeFrom(first) => first
                .checked_add(kind as u16)
                .ok_or("FIX takes three ports in a row: use a `fixPort` up to 65533"),
            WantedFixPorts::OrderEntry(port) => Ok(port),
            WantedFixPorts::Any => Ok(0),
        }
    }
}

#[derive(Debug)]
pub(crate) struct Lane {
    pub(crate) name: String,
    /// It is never reused.
    pub(crate) number: u32,
    pub(crate) port: u16,
    /// The FIX ports that the gateway has too.
    pub(crate) fix_ports: Vec<(FixPort, u16)>,
    pub(crate) record: Option<Record>,
    /// Set to stop its ports and its HTTP connections.
    pub(crate) stop: watch::Sender<bool>,
}

/// Everything that the clients of a lane sent and received, as JSON objects.
#[derive(Debug, Default)]
pub(crate) struct Record {
    entries: Mutex<Entries>,
    /// The number of the newest entry.
    pub(crate) newest: watch::Sender<u64>,
}

#[derive(Debug, Default)]
struct Entries {
    list: NumberedList<String, ENTRIES_MAX>,
    bytes: usize,
}

impl Record {
    /// Adds an entry and returns its number, from 1.
    pub(crate) fn add(&self, connection: u64, kind: &str, fields: impl FnOnce(&mut Json)) -> u64 {
        let mut entries = self.entries.lock();
        let number = entries.list.newest() + 1;
        let entry = Json::of(TimeUnit::Millisecond, |json| {
            json.number_field("number", number);
            json.number_field("time", now_ms());
            json.number_field("connection", connection);
            json.text_field("kind", kind);
            fields(json);
        });
        entries.bytes += entry.len();
        entries.bytes -= entries.list.push(entry).map_or(0, |oldest| oldest.len());
        while entries.bytes > RECORD_BYTES_MAX {
            entries.bytes -= entries.list.pop_oldest().map_or(0, |oldest| oldest.len());
        }
        self.newest.send_replace(number);
        number
    }

    /// Returns the entries after this number, and how many of them are no longer kept.
    pub(crate) fn page(&self, after: u64) -> String {
        let entries = self.entries.lock();
        Json::of(TimeUnit::Millisecond, |json| {
            json.array_field("entries", |json| {
                entries.list.after(after).take(PAGE_ENTRIES_MAX).for_each(|entry| json.raw(entry));
            });
            json.number_field("lost", entries.list.lost_after(after));
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_reader_learns_how_many_entries_it_has_missed() {
        let record = Record::default();
        (0..ENTRIES_MAX + 5).for_each(|_| _ = record.add(1, "open", |_| {}));
        let page = |after| {
            let page: Value = serde_json::from_str(&record.page(after)).unwrap();
            let entries = page["entries"].as_array().unwrap();
            (entries.first().map(|it| it["number"].clone()), entries.len(), page["lost"].clone())
        };
        assert_eq!(page(2), (Some(6.into()), PAGE_ENTRIES_MAX, 3.into()));
        assert_eq!(page(100_003), (Some(100_004.into()), 2, 0.into()));
        assert_eq!(page(u64::MAX), (None, 0, 0.into()));
    }
}
