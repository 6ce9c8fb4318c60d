//! Fuzzes the messages between three nodes on authenticated links: corrupted, lost, duplicated and delayed.
//! No node may panic or take back a commit.

use std::collections::VecDeque;
use std::path::Path;

use protocol::command::{Envelope, SetRules};
use protocol::record::encode;
use replication::{ClockReading, Cluster, ClusterOptions, CommandLogOptions, NodeId, Replication};
use store::segment::Identity;
use store::{Error, SimDisk};

use crate::choices::Choices;
use crate::edit::damage;
use crate::feedback::{note, rule};
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "peer_message", run: peer_message, corpus, words: &[], length_max: 256 };

const NODES: usize = 3;
const LOG: &str = "/node/log";
const FACTS: &str = "/node/facts";
const MS: u64 = 1_000_000;
/// After this many polls the three nodes commit together.
const STARTUP_POLLS: usize = 60;
/// The most messages in flight at once.
const IN_FLIGHT_MAX: usize = 4_096;

fn corpus() -> Vec<Vec<u8>> {
    vec![
        vec![7, 1, 2, 40, 0, 3, 9],
        // An append of term 0, beyond the end of the log.
        vec![7, 255, 2, 40, 0, 3, 9],
        // An entry of an earlier term than the one before it.
        vec![
            2, 169, 203, 255, 0, 169, 92, 169, 231, 129, 177, 145, 2, 30, 77, 229, 240, 61, 92, 71,
            241, 6, 9, 4, 12, 0, 1, 2, 61, 92, 92, 79, 6, 9, 42, 253, 97, 49, 3, 199, 68, 197, 60,
            46, 4,
        ],
        vec![2, 0, 1, 9, 3, 200, 2, 0, 2, 30],
        vec![6, 3, 2, 60, 0, 0, 30, 6, 9, 4, 12, 0, 1, 2],
        vec![0, 4, 1, 9, 5, 3, 1, 30, 4, 2, 12, 1, 0, 0, 7, 30],
    ]
}

pub fn peer_message(data: &[u8]) {
    let mut choices = Choices::new(data);
    let mut cluster = SimulatedCluster::begin();
    cluster.poll_all(STARTUP_POLLS);
    while !choices.is_over() {
        cluster.disturb(&mut choices);
        cluster.poll_all(1 + choices.below(48));
    }
}

struct Packet {
    to: usize,
    from: usize,
    message: Vec<u8>,
}

/// Three nodes, and the messages in flight between them.
struct SimulatedCluster {
    nodes: Vec<Option<Cluster>>,
    in_flight: VecDeque<Packet>,
    committed: [u64; NODES],
    now: u64,
}

impl SimulatedCluster {
    fn begin() -> SimulatedCluster {
        let mut cluster = SimulatedCluster {
            nodes: Vec::new(),
            in_flight: VecDeque::new(),
            committed: [0; NODES],
            now: MS,
        };
        for node in 0..NODES {
            let disk = SimDisk::new().shared();
            let (log, facts) = (Path::new(LOG), Path::new(FACTS));
            let (options, now) = (options(node), cluster.reading());
            if node == 0 {
                Cluster::begin(&disk, log, facts, &options, now).expect("an empty disk");
            }
            let opened = Cluster::open(&disk, log, facts, &options, now);
            cluster.nodes.push(Some(opened.expect("what was just made").0));
        }
        for (one, other) in [(0, 1), (0, 2), (1, 2)] {
            cluster.link(one, other, true);
        }
        cluster
    }

    fn reading(&self) -> ClockReading {
        ClockReading { wall: 1_000_000_000 * MS + self.now, monotonic: self.now }
    }

    fn link(&mut self, one: usize, other: usize, is_up: bool) {
        for (node, peer) in [(one, other), (other, one)] {
            if let Some(cluster) = self.nodes[node].as_mut() {
                cluster.link(id(peer), is_up);
            }
        }
        // Messages in flight are lost with the link.
        self.in_flight.retain(|packet| [packet.to, packet.from] != [one, other]);
        self.in_flight.retain(|packet| [packet.to, packet.from] != [other, one]);
    }

    fn disturb(&mut self, choices: &mut Choices<'_>) {
        let at = choices.below(16).min(self.in_flight.len().saturating_sub(1));
        match choices.below(8) {
            0 => drop(self.in_flight.remove(at)),
            1 => {
                if let Some(Packet { to, from, message }) = self.in_flight.get(at) {
                    let message = message.clone();
                    self.in_flight.push_back(Packet { to: *to, from: *from, message });
                }
            }
            2 => {
                let (one, other) = choices.pick(&[(0, 1), (0, 2), (1, 2)]);
                self.link(one, other, false);
                self.link(one, other, true);
            }
            3 => self.now += u64::from(choices.byte()) * MS,
            4 => {
                let (to, length) = (choices.below(NODES), choices.byte().into());
                let message = choices.take(length).to_vec();
                self.in_flight.push_front(Packet { to, from: (to + 1) % NODES, message });
            }
            _ => {
                if let Some(packet) = self.in_flight.get_mut(at) {
                    damage(&mut packet.message, choices);
                }
            }
        }
    }

    fn poll_all(&mut self, count: usize) {
        for _ in 0..count {
            self.now += MS;
            for node in 0..NODES {
                self.poll(node);
            }
        }
    }

    fn poll(&mut self, node: usize) {
        let Some(mut cluster) = self.nodes[node].take() else { return };
        let mut rest = VecDeque::new();
        let mut packets = Vec::new();
        for packet in self.in_flight.drain(..) {
            if packet.to == node { packets.push(packet) } else { rest.push_back(packet) }
        }
        self.in_flight = rest;
        match self.drive(node, &mut cluster, &packets) {
            Ok(()) => {
                let committed = cluster.status().committed.index;
                assert!(committed >= self.committed[node], "node {node} takes back what counts");
                self.committed[node] = committed;
                note((node, cluster.status().is_leader, cluster.status().has_vote));
                self.nodes[node] = Some(cluster);
            }
            // The node reports the error and stops. The others continue.
            Err(error) => note(rule(&error.to_string())),
        }
        assert!(self.in_flight.len() <= IN_FLIGHT_MAX, "nodes talk without end");
    }

    fn drive(
        &mut self,
        node: usize,
        cluster: &mut Cluster,
        packets: &[Packet],
    ) -> Result<(), Error> {
        for packet in packets {
            cluster.step(id(packet.from), &packet.message)?;
        }
        cluster.tick(self.reading())?;
        let mut record = Vec::new();
        encode(&SetRules { envelope: Envelope::INTERNAL, rules: 0 }, &mut record);
        // The proposal is rejected if there is no leader or too much is in flight.
        let _ = cluster.propose(&record, 1);
        let mail = &mut self.in_flight;
        cluster.advance(&mut |to, message| {
            let to = to.0 as usize - 1;
            mail.push_back(Packet { to, from: node, message: message.to_vec() });
        })
    }
}

fn id(node: usize) -> NodeId {
    NodeId(node as u32 + 1)
}

fn options(node: usize) -> ClusterOptions {
    let mut log = CommandLogOptions::new(Identity { cluster: 7, node: id(node).0 });
    log.boot_id = 1;
    log.segment_bytes = 32 << 10;
    log.payload_length_max = 2 << 10;
    log.uncommitted_bytes_max = 16 << 10;
    log.flush_thread = false;
    let mut options = ClusterOptions::new(log, node as u64);
    options.cache_bytes = 4 << 10;
    options
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undisturbed_nodes_commit_together() {
        let mut cluster = SimulatedCluster::begin();
        cluster.poll_all(STARTUP_POLLS);
        assert!(cluster.committed.iter().all(|&index| index > 10), "{:?}", cluster.committed);
    }
}
