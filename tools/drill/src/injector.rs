//! Injection and healing of each kind of fault.

use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use replication::Encryption;

use crate::cluster::{DrillCluster, NodeAction, wait_until};
use crate::encryption::check_statuses;
use crate::fault::Fault;
use crate::links::Rule;
use crate::power;

/// The shortest duration of the faults that do not end by themselves.
const FAULT_TIME: Duration = Duration::from_secs(1);
const LONG_PARTITION_TIME: Duration = Duration::from_secs(10);
/// A failed leader that nobody replaces is held this much longer than the RTO, so that its outage clearly exceeds it.
const RTO_MARGIN: Duration = Duration::from_secs(1);
/// In a smaller cluster the other nodes are no majority.
const ELECTION_NODES_MIN: usize = 3;
const WRONG_CLOCK_TIME: Duration = Duration::from_secs(3);
const CLOCK_OFFSET_S: i64 = 86_400;
const DELAY: Duration = Duration::from_millis(20);
const TRANSFER_ATTEMPTS: u32 = 3;
/// The time within which the status of every node must show a new link.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Returns a check that fails once the user has interrupted the drill.
pub(super) fn interrupt_check(signals: &Signals) -> impl FnMut() -> Result<()> {
    || {
        ensure!(!signals.stop.load(Ordering::Acquire), "stopped");
        Ok(())
    }
}

/// Injects faults into the nodes of a drill.
pub(super) struct FaultInjector<'a> {
    pub(super) cluster: &'a mut dyn DrillCluster,
    pub(super) rto: Duration,
    pub(super) signals: &'a Signals,
}

impl FaultInjector<'_> {
    /// Injects the fault into the leader or another node, and returns when the fault is over. `next` is a node
    /// other than the leader.
    pub(super) fn inject(&mut self, fault: Fault, leader: usize, next: usize) -> Result<()> {
        let cut = NodeAction::SetLinks(Rule::Held, Rule::Held);
        let mute = NodeAction::SetLinks(Rule::Held, Rule::Passes);
        let delay = NodeAction::SetLinks(Rule::Delayed(DELAY), Rule::Delayed(DELAY));
        let heal = NodeAction::HealLinks;
        match fault {
            Fault::Kill => {
                self.fail_leader(leader, NodeAction::Kill, Duration::ZERO, &[NodeAction::Start])
            }
            Fault::Follower => {
                self.act(next, NodeAction::Kill)?;
                self.act(next, NodeAction::Start)
            }
            Fault::Pause => {
                self.fail_leader(leader, NodeAction::Pause, FAULT_TIME, &[NodeAction::Resume])
            }
            Fault::Partition => self.fail_leader(leader, cut, FAULT_TIME, &[heal]),
            Fault::OneWay => self.fail_leader(leader, mute, FAULT_TIME, &[heal]),
            Fault::Delay => self.hold(leader, delay, FAULT_TIME, heal),
            Fault::Transfer => self.transfer(leader, next),
            Fault::RollingRestart => self.restart_all(leader),
            Fault::LongPartition => self.fail_leader(leader, cut, LONG_PARTITION_TIME, &[heal]),
            Fault::WipedDisk => {
                let replace = [NodeAction::Wipe, NodeAction::Start];
                self.fail_leader(leader, NodeAction::Kill, Duration::ZERO, &replace)
            }
            Fault::Clock => self.hold(
                leader,
                NodeAction::SetClock(CLOCK_OFFSET_S),
                WRONG_CLOCK_TIME,
                NodeAction::SetClock(0),
            ),
            Fault::Encryption => {
                self.switch_encryption(Encryption::Off)?;
                self.switch_encryption(Encryption::Required)
            }
            Fault::Power => {
                let nodes =
                    self.cluster.managed().context("only the drill's own nodes lose power")?;
                power::cut(nodes, &mut interrupt_check(self.signals))
            }
        }
    }

    /// Brings all nodes to this setting as an operator would: one rolling restart to `preferred`, and a second
    /// one to `goal`.
    pub(super) fn switch_encryption(&mut self, goal: Encryption) -> Result<()> {
        for step in [Encryption::Preferred, goal] {
            let client = self.cluster.client();
            let (leader, statuses) = client.wait_for_statuses(interrupt_check(self.signals))?;
            let mut policies: Vec<Encryption> = statuses.iter().map(|it| it.encryption).collect();
            if policies.iter().all(|policy| *policy == goal) {
                break;
            }
            for node in restart_order(leader, policies.len()) {
                self.act(node, NodeAction::SetEncryption(step))?;
                self.restart(node)?;
                policies[node - 1] = step;
                self.wait_for_links(&policies)?;
            }
        }
        Ok(())
    }

    /// A status may still show the link to a node's previous process.
    fn wait_for_links(&self, policies: &[Encryption]) -> Result<()> {
        let (client, deadline) = (self.cluster.client(), Instant::now() + STATUS_TIMEOUT);
        loop {
            let (_, statuses) = client.wait_for_statuses(interrupt_check(self.signals))?;
            match check_statuses(&statuses, policies) {
                Err(_) if Instant::now() < deadline => thread::sleep(POLL_INTERVAL),
                checked => return checked,
            }
        }
    }

    fn act(&mut self, node: usize, action: NodeAction) -> Result<()> {
        self.cluster.act(node, action, &mut interrupt_check(self.signals))
    }

    /// On a busy machine an election can come before or during the transfer. Then the new leader transfers.
    fn transfer(&mut self, mut leader: usize, mut next: usize) -> Result<()> {
        let client = self.cluster.client();
        for _ in 1..TRANSFER_ATTEMPTS {
            let term = client.term(leader)?;
            let Err(error) = client.hand_over(leader, next) else { return Ok(()) };
            let elected = client.wait_for_all(interrupt_check(self.signals))?;
            if elected == leader && client.term(leader)? == term {
                return Err(error);
            }
            (leader, next) = (elected, elected % client.count() + 1);
        }
        client.hand_over(leader, next)
    }

    /// Holds a fault for `time_min`, and then until another node leads. A real failure does not end by itself, so the
    /// return of the leader must not be what meets the RTO.
    fn fail_leader(
        &mut self,
        leader: usize,
        begin: NodeAction,
        time_min: Duration,
        end: &[NodeAction],
    ) -> Result<()> {
        self.act(leader, begin)?;
        thread::sleep(time_min);
        let timeout = self.rto.saturating_add(RTO_MARGIN).saturating_sub(time_min);
        let waited = self.wait_for_successor(leader, timeout);
        // An interrupted drill must not leave the user's node frozen or cut off.
        end.iter().try_for_each(|action| self.act(leader, *action))?;
        waited
    }

    #[allow(clippy::print_stderr, reason = "progress, not a log line")]
    fn wait_for_successor(&self, leader: usize, timeout: Duration) -> Result<()> {
        let client = self.cluster.client();
        if client.count() < ELECTION_NODES_MIN {
            return Ok(());
        }
        let leads =
            |node| client.patient_status(node).is_some_and(|status| status.role == "leader");
        let has_successor = || Ok((1..=client.count()).filter(|node| *node != leader).any(leads));
        if !wait_until(timeout, interrupt_check(self.signals), has_successor)? {
            eprintln!(
                "drill: no other node has taken over within the RTO, so the drill ends the fault; a real one could \
                 last longer"
            );
        }
        Ok(())
    }

    fn hold(
        &mut self,
        node: usize,
        begin: NodeAction,
        time: Duration,
        end: NodeAction,
    ) -> Result<()> {
        self.act(node, begin)?;
        thread::sleep(time);
        self.act(node, end)
    }

    fn restart_all(&mut self, leader: usize) -> Result<()> {
        restart_order(leader, self.cluster.client().count()).try_for_each(|node| self.restart(node))
    }

    /// Stops a node cleanly, starts it, and waits until the cluster is complete.
    fn restart(&mut self, node: usize) -> Result<()> {
        self.act(node, NodeAction::Stop)?;
        self.act(node, NodeAction::Start)?;
        self.cluster.client().wait_for_all(interrupt_check(self.signals)).map(drop)
    }
}

/// The leader comes last. It transfers its leadership when it stops.
fn restart_order(leader: usize, count: usize) -> impl Iterator<Item = usize> {
    (1..=count).map(move |step| (leader + step - 1) % count + 1)
}
