//! The history of each node's role, recorded by polling its status.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

use crate::cluster_client::ClusterClient;
use crate::worker::Worker;

/// The interval between two status requests.
const POLL_INTERVAL: Duration = Duration::from_millis(25);

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub(super) enum Role {
        Leader = "leads",
        Follower = "follows",
        /// Replicates without a vote.
        Learner = "learns",
        /// Does not respond.
        Unreachable = "away",
    }
}

impl Role {
    fn of(role: &str) -> Role {
        match role {
            "leader" | "alone" => Role::Leader,
            "learner" => Role::Learner,
            _ => Role::Follower,
        }
    }
}

/// Each change of a node's role with its time in microseconds.
pub(super) type Changes = Vec<(u64, Role)>;

/// The role changes of each node, shared between threads.
#[derive(Clone)]
pub(super) struct RoleHistory(Arc<Vec<Mutex<Changes>>>);

impl RoleHistory {
    pub(super) fn of(roles: &[Role]) -> RoleHistory {
        RoleHistory(Arc::new(roles.iter().map(|role| Mutex::new(vec![(0, *role)])).collect()))
    }

    /// The role changes of the node with this number.
    fn changes(&self, number: usize) -> MutexGuard<'_, Changes> {
        self.0[number - 1].lock()
    }

    pub(super) fn note(&self, number: usize, at_us: u64, role: Role) {
        let mut changes = self.changes(number);
        if changes.last().is_none_or(|(_, last)| *last != role) {
            changes.push((at_us, role));
        }
    }

    /// Whether the node responded to the last status request.
    pub(super) fn is_up(&self, number: usize) -> bool {
        self.changes(number).last().is_some_and(|(_, role)| *role != Role::Unreachable)
    }
}

/// Polls the nodes, with one thread for each.
pub(super) struct RolePoller {
    pub(super) history: RoleHistory,
    threads: Vec<Worker<()>>,
}

impl RolePoller {
    pub(super) fn start(client: &ClusterClient, epoch: Instant) -> io::Result<RolePoller> {
        let history = RoleHistory::of(&vec![Role::Unreachable; client.count()]);
        let mut threads = Vec::new();
        for number in 1..=client.count() {
            let (client, history) = (client.clone(), history.clone());
            threads.push(Worker::spawn("roles", move |stop| {
                let now_us = || epoch.elapsed().as_micros() as u64;
                let usual = client.status_time(number);
                while !stop.load(Ordering::Acquire) {
                    let requested_us = now_us();
                    match client.status_at_distance(number, usual) {
                        Some(it) => history.note(number, now_us(), Role::of(&it.role)),
                        // A node that does not respond counts as unreachable from the time of the request.
                        None => history.note(number, requested_us, Role::Unreachable),
                    }
                    thread::sleep(POLL_INTERVAL);
                }
            })?);
        }
        Ok(RolePoller { history, threads })
    }

    /// Stops polling, and returns the role changes by node.
    pub(super) fn stop(self) -> Vec<Changes> {
        self.threads.iter().for_each(Worker::stop);
        self.threads.into_iter().for_each(|thread| _ = thread.join());
        let numbers = 1..=self.history.0.len();
        numbers.map(|number| std::mem::take(&mut *self.history.changes(number))).collect()
    }
}
