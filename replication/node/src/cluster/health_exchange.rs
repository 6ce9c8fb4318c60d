//! The exchange of health reports between nodes, beside the log: clocks, versions and state hashes.
//! The same log must give the same state on every node. If it does not, a node is faulty, and that is logged.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use replication::NodeId;
use store::{Error, Fields};
use tracing::{error, warn};

use super::clocks::Clocks;
use super::health::{HASHES, Health, IndexRange, StateHash};
use super::status::ClusterStatus;

/// The interval between reports to each node.
const PERIOD: Duration = Duration::from_millis(500);
const VERSION_LENGTH: usize = 16;
/// A clock offset above this is logged.
const CLOCK_OFFSET_MAX_NS: i64 = 500_000_000;
/// The offset must be too large in this many consecutive reports, because one report may have been delayed.
const CLOCK_MESSAGES: u32 = 3;
/// After a pause this long, the reports that arrived meanwhile are useless for comparing clocks.
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The first byte of a message that is not the log's own (`replication::codec`).
const KIND: u8 = 128;

/// ```text
///   0     1                  9                25                     33            41
///   | 128 | wall clock in ns | version, zeros | venue as configured | first index | last index |
///   49
///   | sequence, hash | … 8 at most
/// ```
fn put(
    clock: u64,
    venue: u64,
    span: IndexRange,
    hashes: impl Iterator<Item = StateHash>,
) -> Vec<u8> {
    let mut bytes = vec![KIND];
    bytes.extend(clock.to_le_bytes());
    let mut version = [0; VERSION_LENGTH];
    let own = env!("CARGO_PKG_VERSION").bytes();
    version.iter_mut().zip(own).for_each(|(to, byte)| *to = byte);
    bytes.extend(version);
    bytes.extend(venue.to_le_bytes());
    bytes.extend(span.first_index.to_le_bytes());
    bytes.extend(span.last_index.to_le_bytes());
    hashes.for_each(|(sequence, hash)| {
        bytes.extend(sequence.to_le_bytes());
        bytes.extend(hash.to_le_bytes());
    });
    bytes
}

/// `None` if the message is not a health report.
fn read(message: &[u8], clock: u64) -> Option<Health> {
    let mut fields = Fields::new(message.strip_prefix(&[KIND])?);
    let clock_there = fields.u64()?;
    let version = fields.take::<VERSION_LENGTH>()?;
    Some(Health {
        clock_offset: clock_there.wrapping_sub(clock).cast_signed(),
        skewed_reports: 0,
        version: version.into_iter().take_while(u8::is_ascii_graphic).map(char::from).collect(),
        venue: fields.u64()?,
        span: IndexRange { first_index: fields.u64()?, last_index: fields.u64()? },
        hashes: (0..HASHES).map_while(|_| fields.u64().zip(fields.u64())).collect(),
        is_equal: None,
    })
}

/// The newest command for which both nodes have a state hash, and whether the hashes are equal.
fn compare(ours: &VecDeque<StateHash>, theirs: &[StateHash]) -> Option<(u64, bool)> {
    let both = theirs.iter().filter_map(|(sequence, hash)| {
        let own = ours.iter().find(|own| own.0 == *sequence)?;
        Some((*sequence, own.1 == *hash))
    });
    // One difference is enough: states that have diverged never converge again.
    both.max_by_key(|(sequence, is_equal)| (!is_equal, *sequence))
}

/// Do two other nodes agree on a state that is not ours?
fn is_outvoted(ours: &VecDeque<StateHash>, others: &BTreeMap<NodeId, Health>) -> bool {
    ours.iter().any(|(sequence, own)| {
        let of = |health: &Health| {
            health.hashes.iter().find(|it| it.0 == *sequence && it.1 != *own).copied()
        };
        let different: Vec<StateHash> = others.values().filter_map(of).collect();
        different.iter().any(|it| different.iter().filter(|other| *other == it).count() > 1)
    })
}

/// Sends this node's health reports, and receives those of the others.
pub(super) struct HealthExchange {
    cluster_status: Arc<ClusterStatus>,
    due: Instant,
    /// The end of the last iteration.
    polled_at: Instant,
    /// The nodes whose diverging state was already logged.
    logged: Vec<NodeId>,
}

impl HealthExchange {
    pub(super) fn new(cluster_status: Arc<ClusterStatus>) -> HealthExchange {
        let now = Instant::now();
        HealthExchange { cluster_status, due: now, polled_at: now, logged: Vec::new() }
    }

    /// Makes the next report due now, so that a new link gets this node's clock before it can carry a vote.
    pub(super) fn send_soon(&mut self) {
        self.due = Instant::now();
    }

    /// The report to send to every other node, if one is due. `span` is the range of this node's log.
    pub(super) fn message(&mut self, span: IndexRange) -> Option<Vec<u8>> {
        let now = Instant::now();
        self.polled_at = now;
        if now < self.due {
            return None;
        }
        let ours = self.cluster_status.hashes.try_lock()?;
        self.due = now + PERIOD;
        Some(put(platform::now_ns(), self.cluster_status.venue(), span, ours.iter().copied()))
    }

    /// Handles a health report. Returns false for any other message.
    ///
    /// Errors: this node's state has diverged from that of the majority.
    pub(super) fn handle_message(
        &mut self,
        from: NodeId,
        message: &[u8],
        clocks: &mut Clocks,
    ) -> Result<bool, Error> {
        let own = platform::now_ns();
        let Some(mut health) = read(message, own) else { return Ok(false) };
        if self.polled_at.elapsed() <= PAUSE_MAX {
            clocks.note(from, own.saturating_add_signed(health.clock_offset), Instant::now());
        }
        // If a lock is busy, the report is dropped: another one will come.
        let (ours, others) =
            (self.cluster_status.hashes.try_lock(), self.cluster_status.others.try_lock());
        let (Some(ours), Some(mut others)) = (ours, others) else { return Ok(true) };
        health.is_equal = compare(&ours, &health.hashes);
        let differs = health.is_equal.filter(|(_, is_equal)| !is_equal);
        let before = others.remove(&from).unwrap_or_default();
        if self.polled_at.elapsed() > PAUSE_MAX {
            health.clock_offset = before.clock_offset;
        }
        if health.clock_offset.abs() > CLOCK_OFFSET_MAX_NS {
            health.skewed_reports = before.skewed_reports.saturating_add(1);
        }
        if health.skewed_reports == CLOCK_MESSAGES {
            let way = if health.clock_offset < 0 { "behind" } else { "ahead of" };
            let apart_ms = health.clock_offset.abs() / 1_000_000;
            warn!("the clock of node {} is {apart_ms} ms {way} this one's", from.0);
        }
        others.insert(from, health);
        if is_outvoted(&ours, &others) {
            let what = "this node's state differs from that of two other nodes: keep a copy of the folder \
                        for diagnosis, empty it and start again";
            return Err(Error::Cluster { what });
        }
        if let Some((sequence, _)) = differs
            && !self.logged.contains(&from)
        {
            self.logged.push(from);
            let node = from.0;
            error!("node {node} has another state after command {sequence}: one of us is wrong");
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn health(hashes: &[StateHash]) -> Health {
        Health { hashes: hashes.to_vec(), ..Health::default() }
    }

    #[test]
    fn a_report_carries_the_clock_offset_and_the_state_hashes() {
        let hashes = [(4_096, 7), (8_192, 8)];
        let span = IndexRange { first_index: 3, last_index: 4 };
        let bytes = put(5_000, 9, span, hashes.into_iter());
        let read_back = read(&bytes, 7_000).unwrap();
        assert_eq!(read_back.clock_offset, -2_000);
        assert_eq!(read_back.version, env!("CARGO_PKG_VERSION"));
        assert_eq!((read_back.venue, &*read_back.hashes), (9, &hashes[..]));
        assert_eq!(read_back.span, span);
        for end in 0..49 {
            assert_eq!(read(&bytes[..end], 0), None, "{end} bytes");
        }
        assert_eq!(read(&[1; 60], 0), None);
    }

    #[test]
    fn states_are_compared_where_both_have_been() {
        let ours = VecDeque::from([(1, 10), (2, 20), (3, 30)]);
        for (theirs, expected) in [
            (&[(2, 20), (3, 30), (4, 40)][..], Some((3, true))),
            (&[(4, 40)], None),
            (&[(2, 21), (3, 30)], Some((2, false))),
        ] {
            assert_eq!(compare(&ours, theirs), expected, "{theirs:?}");
        }
    }

    #[test]
    fn whoever_differs_from_two_that_agree_is_wrong() {
        let ours = VecDeque::from([(1, 10)]);
        for (second, third, expected) in
            [((1, 11), (1, 11), true), ((1, 11), (1, 12), false), ((1, 11), (1, 10), false)]
        {
            let others = [(NodeId(2), health(&[second])), (NodeId(3), health(&[third]))];
            assert_eq!(is_outvoted(&ours, &BTreeMap::from(others)), expected);
        }
    }
}
