//! The audit log of an audited trader: a line for each order sent and each outcome learned.
//!
//! ```text
//! MICROSECONDS NODE NUMBER WORD [ORDER or CODE]
//! 1250731 2 17 sent
//! 1251094 2 17 accepted 4711
//! ```

use std::fmt;

/// An event of the order `number` of one trader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AuditEntry {
    /// On the clock that all traders of a run share.
    at_us: u64,
    /// Counted from 0, in the order of the addresses.
    pub(crate) node: usize,
    pub(crate) number: u32,
    pub(crate) event: AuditEvent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AuditEvent {
    /// The order is about to be sent.
    Sent,
    /// The venue has the order, according to its response or to a later query.
    Accepted { order: u64 },
    /// The venue reports that the order was not executed.
    Rejected { code: i64 },
    /// There was no response, or an inconclusive one. The order is queried from now on.
    Unknown,
    /// A query after its `recvWindow` did not find the order, so it was never placed.
    Absent,
}

impl AuditEntry {
    pub(crate) const fn new(at_us: u64, node: usize, number: u32, event: AuditEvent) -> AuditEntry {
        AuditEntry { at_us, node, number, event }
    }

    pub(crate) const fn at_us(&self) -> u64 {
        self.at_us
    }

    /// `None` if this is not a complete line of an audit log.
    pub(crate) fn parse(line: &str) -> Option<AuditEntry> {
        let mut words = line.split(' ');
        let at_us = words.next()?.parse().ok()?;
        let node = words.next()?.parse().ok()?;
        let number = words.next()?.parse().ok()?;
        let event = match (words.next()?, words.next()) {
            ("sent", None) => AuditEvent::Sent,
            ("accepted", Some(order)) => AuditEvent::Accepted { order: order.parse().ok()? },
            ("refused", Some(code)) => AuditEvent::Rejected { code: code.parse().ok()? },
            ("unknown", None) => AuditEvent::Unknown,
            ("absent", None) => AuditEvent::Absent,
            _ => return None,
        };
        words.next().is_none().then_some(AuditEntry { at_us, node, number, event })
    }
}

impl fmt::Display for AuditEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {} ", self.at_us, self.node, self.number)?;
        match self.event {
            AuditEvent::Sent => f.write_str("sent"),
            AuditEvent::Accepted { order } => write!(f, "accepted {order}"),
            AuditEvent::Rejected { code } => write!(f, "refused {code}"),
            AuditEvent::Unknown => f.write_str("unknown"),
            AuditEvent::Absent => f.write_str("absent"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_is_read_as_it_was_written() {
        let all = [
            AuditEvent::Sent,
            AuditEvent::Accepted { order: u64::MAX },
            AuditEvent::Rejected { code: -1008 },
            AuditEvent::Unknown,
            AuditEvent::Absent,
        ];
        for event in all {
            let note = AuditEntry::new(1_250_731, 2, 17, event);
            assert_eq!(AuditEntry::parse(&note.to_string()), Some(note));
        }
        for broken in ["", "1 2 3", "1 2 3 accepted", "1 2 3 sent 4", "1 2 3 refused -1 0", "a"] {
            assert_eq!(AuditEntry::parse(broken), None, "{broken}");
        }
    }
}
