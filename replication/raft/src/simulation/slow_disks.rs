//! Elections while syncs take longer than the shortest election timeout, and the causes that elections report.

use super::scenarios::{heal_and_check, until, wait_for_new_leader, wait_for_responses, world};
use super::{NODES, World};
use crate::{Durability, ElectionCause, Replication, Status};

/// An order passes several writes of up to 900 ms.
const RESPONSES_MAX_MS: u64 = 12_000;

fn status(world: &World, node: usize) -> Status {
    world.hosts[node].cluster.as_ref().unwrap().status()
}

/// Trades with these sync times of the leader and the nodes after it, and kills the leader. Returns the number of terms
/// until the other two have traded for a while.
fn terms_after_a_kill(world: &mut World, sync_times: [u64; NODES]) -> u64 {
    let first = world.leader().unwrap();
    for (offset, time) in sync_times.into_iter().enumerate() {
        world.sync_time[(first + offset) % NODES] = time;
    }
    // Under load a slow node would fall behind, and the test would wait for it to catch up.
    world.is_quiet = true;
    world.steps(8_000).unwrap();
    world.is_quiet = false;
    wait_for_responses(world, RESPONSES_MAX_MS);
    until(world, 5_000, "a leader", |world| world.leader().is_some());
    let killed = world.leader().unwrap();
    let term = status(world, killed).leadership.term;
    world.kill(killed, 600_000);
    until(world, 8_000, "a new leader", |world| world.leader().is_some());
    for _ in 0..10 {
        wait_for_responses(world, RESPONSES_MAX_MS);
    }
    let terms = status(world, (killed + 1) % NODES).leadership.term - term;
    world.sync_time = [0; NODES];
    world.hosts[killed].back_at = 0;
    terms
}

#[test]
fn one_election_replaces_a_leader_if_all_disks_are_slow() {
    for time in [150, 300, 900] {
        let mut world = world(Durability::Sync);
        assert_eq!(terms_after_a_kill(&mut world, [time; NODES]), 1, "syncs of {time} ms");
        heal_and_check(world);
    }
}

#[test]
fn two_nodes_elect_a_leader_and_keep_it_whichever_of_them_has_a_slow_disk() {
    for times in [[0, 0, 300], [0, 300, 0], [0, 0, 900], [0, 900, 0], [0, 150, 600], [0, 600, 150]]
    {
        let mut world = world(Durability::Sync);
        let terms = terms_after_a_kill(&mut world, times);
        assert!(terms <= 5, "{terms} terms with syncs of {times:?} ms");
        heal_and_check(world);
    }
}

#[test]
fn a_failover_is_quick_again_once_the_disks_are() {
    let mut world = world(Durability::Sync);
    terms_after_a_kill(&mut world, [0, 0, 900]);
    for _ in 0..NODES {
        world.steps(3_000).unwrap();
        let leader = world.leader().unwrap();
        world.hosts[leader].paused_until = world.now + 1_000;
        let pause = wait_for_new_leader(&mut world, 1_000);
        assert!(pause < 200, "{pause} ms");
    }
    heal_and_check(world);
}

#[test]
fn each_node_knows_why_it_has_lost_its_leader() {
    use ElectionCause::{HandOver, LinkClosed, NoMajority, Replaced, Silent};
    let mut world = world(Durability::Async);
    let mut causes_after = |fault: fn(&mut World, usize)| {
        let leader = world.leader().unwrap();
        fault(&mut world, leader);
        world.steps(2_000).unwrap();
        [0, 1, 2].map(|offset| status(&world, (leader + offset) % NODES).election.cause)
    };
    let causes = causes_after(|world, leader| world.hosts[leader].paused_until = world.now + 500);
    assert_eq!(causes, [Replaced, Silent, Silent].map(Some));
    let causes = causes_after(|world, leader| {
        let next = world.hosts[(leader + 1) % NODES].node;
        world.hosts[leader].cluster.as_mut().unwrap().lead(next).unwrap();
    });
    assert_eq!(causes, [Some(HandOver); NODES]);
    let causes = causes_after(|world, leader| {
        (1..NODES).for_each(|offset| world.hold((leader + offset) % NODES, leader, 1_500));
    });
    assert_eq!(causes, [NoMajority, Silent, Silent].map(Some));
    let causes = causes_after(|world, leader| world.kill(leader, 500));
    assert_eq!(causes, [None, Some(LinkClosed), Some(LinkClosed)]);
}
