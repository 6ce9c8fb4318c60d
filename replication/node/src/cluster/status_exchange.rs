//! Pings between nodes. Each carries the sender's status, and its echo gives the round trip time.
//!
//! ```text
//!   0     1      9       17         25          33          41           49        57     58
//!   | 131 | sent | rules | executed | halted at | last term | last index | secrets | bits |   ping
//!   | 132 | sent |                                                                            echo
//!   | 133 |                                                                                   recover
//! ```
//! `sent` is the sender's clock, and the other fields are those of [`NodeStatus`]. `recover` comes from
//! `outcry cluster recover`: the receiver is to continue the cluster from its own log.
//!
//! A ping may end with the announcement of the sender's gateway, as UTF-8.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use replication::NodeId;
use store::Fields;

use super::health::NodeStatus;

const PING: u8 = 131;
const PING_LENGTH: usize = 58;
const ECHO: u8 = 132;
pub(super) const RECOVER: u8 = 133;
const PERIOD: Duration = Duration::from_millis(200);
/// The announcement of a node that is stopping begins with this line. Gateways skip lines that they do not know.
const STOPPING: &[u8] = b"stopping\n";
/// The minimum of this many round trips is used, so that a pause of either process does not count.
const ROUND_TRIPS: usize = 4;
const DISK_FULL: u8 = 1;
const DISK_HUNG: u8 = 2;
const DATA_MISSING: u8 = 4;
const HAS_LEADER: u8 = 8;
const HAS_HISTORY_DATABASE: u8 = 16;
/// The highest three bits are 1 + `missing_sources`, or 0.
const MISSING_SOURCES_SHIFT: u8 = 5;

#[derive(Default)]
struct Peer {
    status: Option<NodeStatus>,
    round_trips: VecDeque<Duration>,
}

pub(super) struct StatusExchange {
    /// The origin of the times in pings.
    zero: Instant,
    due: Instant,
    /// The linked nodes.
    peers: BTreeMap<NodeId, Peer>,
}

impl StatusExchange {
    pub(super) fn new() -> StatusExchange {
        let now = Instant::now();
        StatusExchange { zero: now, due: now, peers: BTreeMap::new() }
    }

    /// Resets a peer whose link came up or closed. The node may come back as another version.
    pub(super) fn link_changed(&mut self, node: NodeId) {
        self.peers.remove(&node);
        self.ping_soon();
    }

    pub(super) fn ping_soon(&mut self) {
        self.due = self.zero;
    }

    /// The text at the end of a ping, if it has one.
    pub(super) fn announcement(message: &[u8]) -> Option<&str> {
        std::str::from_utf8(message.get(PING_LENGTH..)?).ok().filter(|it| !it.is_empty())
    }

    /// The ping for every other node, if it is due.
    pub(super) fn ping(
        &mut self,
        now: Instant,
        own: impl FnOnce() -> NodeStatus,
    ) -> Option<Vec<u8>> {
        if now < self.due {
            return None;
        }
        self.due = now + PERIOD;
        let (own, sent) = (own(), (now - self.zero).as_nanos() as u64);
        let NodeStatus { rules, executed, halted_at, log_end: (term, index), secrets, .. } = own;
        let words = [sent, rules.into(), executed, halted_at, term, index, secrets];
        let bits = (u8::from(own.is_disk_full) * DISK_FULL)
            | (u8::from(own.is_disk_hung) * DISK_HUNG)
            | (u8::from(own.is_data_missing) * DATA_MISSING)
            | (u8::from(own.has_leader) * HAS_LEADER)
            | (u8::from(own.has_history_database) * HAS_HISTORY_DATABASE)
            | (own.missing_sources.map_or(0, |count| count + 1) << MISSING_SOURCES_SHIFT);
        let stopping = if own.is_stopping { STOPPING } else { b"" };
        Some([&[PING][..], &words.map(u64::to_le_bytes).concat(), &[bits], stopping].concat())
    }

    pub(super) fn is_status_message(message: &[u8]) -> bool {
        matches!(message.first(), Some(&PING | &ECHO))
    }

    /// Handles a ping or an echo. Returns the echo for a ping.
    pub(super) fn handle_message(
        &mut self,
        from: NodeId,
        message: &[u8],
        now: Instant,
    ) -> Option<Vec<u8>> {
        let (kind, rest) = message.split_first()?;
        let (sent, rest) = rest.split_first_chunk::<8>()?;
        let peer = self.peers.entry(from).or_default();
        if *kind == ECHO {
            let sent = Duration::from_nanos(u64::from_le_bytes(*sent));
            peer.round_trips.push_front((now - self.zero).saturating_sub(sent));
            peer.round_trips.truncate(ROUND_TRIPS);
            return None;
        }
        let (words, rest) = rest.split_first_chunk::<48>()?;
        let mut fields = Fields::new(words);
        let bits = *rest.first()?;
        peer.status = Some(NodeStatus {
            rules: u32::try_from(fields.u64()?).ok()?,
            executed: fields.u64()?,
            halted_at: fields.u64()?,
            log_end: (fields.u64()?, fields.u64()?),
            secrets: fields.u64()?,
            is_disk_full: bits & DISK_FULL != 0,
            is_disk_hung: bits & DISK_HUNG != 0,
            is_data_missing: bits & DATA_MISSING != 0,
            is_stopping: rest[1..].starts_with(STOPPING),
            has_leader: bits & HAS_LEADER != 0,
            has_history_database: bits & HAS_HISTORY_DATABASE != 0,
            missing_sources: (bits >> MISSING_SOURCES_SHIFT).checked_sub(1),
        });
        Some([&[ECHO][..], sent].concat())
    }

    pub(super) fn status_of(&self, node: NodeId) -> Option<NodeStatus> {
        self.peers.get(&node)?.status
    }

    /// The round trip time to the farthest node.
    pub(super) fn round_trip(&self) -> Duration {
        let each = self.peers.values().filter_map(|peer| peer.round_trips.iter().min());
        each.max().copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ping_carries_the_status_and_one_slow_echo_does_not_raise_the_round_trip_time() {
        let (mut here, mut there) = (StatusExchange::new(), StatusExchange::new());
        let status = NodeStatus {
            is_data_missing: true,
            is_stopping: true,
            has_leader: false,
            has_history_database: true,
            missing_sources: Some(6),
            rules: 4,
            executed: 5,
            halted_at: 6,
            log_end: (7, 8),
            secrets: 9,
            is_disk_full: false,
            is_disk_hung: true,
        };
        let mut now = Instant::now();
        for (took, expected) in [(1, 1), (900, 1), (300, 1), (300, 1), (300, 300)] {
            let ping = here.ping(now, || status).unwrap();
            assert_eq!(here.ping(now, || status), None);
            assert_eq!(StatusExchange::announcement(&ping), Some("stopping\n"));
            for end in 0..ping.len() - STOPPING.len() {
                assert_eq!(there.handle_message(NodeId(1), &ping[..end], now), None);
            }
            let echo = there
                .handle_message(NodeId(1), &[&ping[..], b"later fields"].concat(), now)
                .unwrap();
            here.handle_message(NodeId(2), &echo, now + Duration::from_millis(took));
            assert_eq!(here.round_trip(), Duration::from_millis(expected));
            now += Duration::from_secs(1);
        }
        assert_eq!(there.status_of(NodeId(1)), Some(status));
        there.link_changed(NodeId(1));
        assert_eq!(there.status_of(NodeId(1)), None);
    }
}
