//! Named cases with slow links, and with an operator's repairs.

use store::SimDisk;

use super::host::{CATCH_UP_BYTES, Host, MS, Violation};
use super::scenarios::{heal_and_check, until, wait_for_new_leader, wait_for_responses, world};
use super::{NODES, World};
use crate::fault_injection::Fault;
use crate::{Durability, NodeId, Replication};

fn at(world: &mut World, node: usize) -> &mut crate::Cluster {
    world.hosts[node].cluster.as_mut().unwrap()
}

#[test]
fn with_300_ms_of_round_trip_one_election_replaces_a_leader() {
    let mut world = world(Durability::Async);
    (0..NODES).for_each(|node| at(&mut world, node).set_election_timeout(4 * 300 * MS));
    world.delay_to = [150; NODES];
    let terms = world.oracle.leaders.len();
    world.steps(3_000).unwrap();
    wait_for_responses(&mut world, 2_000);
    assert_eq!(world.oracle.leaders.len(), terms);
    let leader = world.leader().unwrap();
    world.hosts[leader].paused_until = world.now + 10_000;
    wait_for_new_leader(&mut world, 4_000);
    world.steps(3_000).unwrap();
    assert_eq!(world.oracle.leaders.len(), terms + 1);
    world.delay_to = [0; NODES];
    heal_and_check(world);
}

/// Messages to the leader are delayed. A follower sends one read index request and retries it. The leader is
/// then partitioned, replaced, and gets a request itself, while late confirmations for the follower arrive.
fn read_at_a_deposed_leader(fault: Option<Fault>, cut_after: u64) -> Result<(), Violation> {
    let mut world = world(Durability::Async);
    let leader = world.leader().unwrap();
    for node in 0..NODES {
        (world.hosts[node].read_request_at, at(&mut world, node).faults.fault) = (Some(0), fault);
    }
    for delay in 0..500 {
        world.delay_to[leader] = delay;
        world.steps(2)?;
    }
    world.hosts[(leader + 1) % NODES].read_request_at = Some(world.now + 1);
    world.steps(cut_after)?;
    (1..NODES).for_each(|other| world.hold(leader, (leader + other) % NODES, 2_000));
    world.hosts[leader].read_request_at = Some(world.now + 300);
    world.steps(1_000)
}

#[test]
fn a_deposed_leader_completes_no_read_on_late_confirmations() {
    let cuts = || (900..1_200).step_by(50);
    assert!(cuts().any(|cut| read_at_a_deposed_leader(Some(Fault::RepeatsContext), cut).is_err()));
    cuts().for_each(|cut| read_at_a_deposed_leader(None, cut).unwrap());
}

#[test]
fn two_nodes_go_on_after_the_third_is_removed_and_it_may_join_again() {
    let mut world = world(Durability::Async);
    let leader = world.leader().unwrap();
    let removed = (leader + 1) % NODES;
    world.kill(removed, 2_000);
    world.steps(50).unwrap();
    at(&mut world, leader).remove(NodeId(removed as u32 + 1));
    until(&mut world, 500, "two members", |world| {
        world.hosts[leader].cluster.as_ref().is_some_and(|it| it.members().len() == 2)
    });
    wait_for_responses(&mut world, 500);
    world.steps(3_000).unwrap();
    assert_eq!(at(&mut world, leader).members().iter().filter(|it| it.has_vote).count(), NODES);
    heal_and_check(world);
}

#[test]
fn after_two_lost_disks_nobody_leads_until_the_third_log_is_recovered() {
    for survivor in 0..NODES {
        let mut world = world(Durability::Async);
        (0..NODES).for_each(|node| world.kill(node, 20));
        for lost in (0..NODES).filter(|node| *node != survivor) {
            world.hosts[lost].put_disk(SimDisk::new());
        }
        world.oracle.reset();
        world.steps(1_000).unwrap();
        assert_eq!(world.leader(), None);
        at(&mut world, survivor).recover().unwrap();
        until(&mut world, 3_000, "three votes", |world| world.hosts.iter().all(Host::has_vote));
        wait_for_responses(&mut world, 1_000);
        heal_and_check(world);
    }
}

#[test]
fn ids_skip_once_after_all_have_lost_power_also_if_all_rejoin_before_the_first_command() {
    for holds_commands in [false, true] {
        let mut world = world(Durability::Async);
        for node in 0..NODES {
            world.kill(node, 20);
            world.hosts[node].cut_power(1);
            world.hosts[node].holds_commands = holds_commands;
        }
        world.oracle.reset();
        until(&mut world, 100, "all run", |world| {
            world.hosts.iter().all(|host| host.cluster.is_some())
        });
        (0..NODES).for_each(|node| at(&mut world, node).enable_id_skips());
        until(&mut world, 3_000, "three votes", |world| world.hosts.iter().all(Host::has_vote));
        world.hosts.iter_mut().for_each(|host| host.holds_commands = false);
        wait_for_responses(&mut world, 2_000);
        let leader = world.leader().unwrap();
        world.kill(leader, 1_000);
        wait_for_new_leader(&mut world, 2_000);
        assert_eq!(world.hosts[world.leader().unwrap()].engine.id_skips, 1, "{holds_commands}");
    }
}

#[test]
fn a_node_that_is_far_behind_gets_the_log_in_small_parts_and_causes_no_election() {
    let mut world = world(Durability::Async);
    let killed = world.leader().unwrap();
    world.kill(killed, 3_000);
    world.steps(2_999).unwrap();
    let leader = world.leader().unwrap();
    let terms = world.oracle.leaders.len();
    let end = at(&mut world, leader).status().committed;
    assert!(end.position > 50 * CATCH_UP_BYTES, "{end:?}");
    until(&mut world, 3_000, "it has caught up", |world| {
        let link = world.links.get(&(leader, killed));
        let messages = link.into_iter().flat_map(|link| &link.queue);
        let bytes: usize = messages.map(|(_, message)| message.len()).sum();
        // A message is on its way for up to four iterations.
        assert!(bytes as u64 <= 6 * CATCH_UP_BYTES, "{bytes} bytes at once");
        world.hosts[killed].committed_index() >= end.index
    });
    assert_eq!(world.oracle.leaders.len(), terms);
    heal_and_check(world);
}

#[test]
fn a_short_pause_of_the_only_follower_causes_no_election() {
    let mut world = world(Durability::Async);
    let leader = world.leader().unwrap();
    let terms = world.oracle.leaders.len();
    world.kill((leader + 1) % NODES, 3_000);
    for _ in 0..5 {
        world.hosts[(leader + 2) % NODES].paused_until = world.now + 300;
        world.steps(450).unwrap();
    }
    assert_eq!(world.oracle.leaders.len(), terms);
    heal_and_check(world);
}
