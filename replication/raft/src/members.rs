//! Member ids, the validation of greetings, and the membership changes by which a node joins.
//!
//! A member id is the node's number and 56 random bits. A node generates a new id whenever it may have lost
//! a vote or an acknowledged frame, so that no other node relies on the lost state.

use raft::eraftpb::{ConfChange, ConfChangeType, ConfState};
use store::hard_state::STARTS_MAX;
use store::{HardStateFacts, Members, ProcessStart};

use crate::NodeId;
use crate::codec::{Greeting, PeerRejection};

/// A new member id for a node. The host supplies `random`.
pub(crate) fn new_member_id(node: NodeId, random: u64) -> u64 {
    let member = (random | 1 << 32) << 8 | u64::from(node.0 & 0xFF);
    assert_eq!(node_of(member), node, "a member id names its node");
    member
}

pub(crate) fn node_of(member: u64) -> NodeId {
    NodeId((member & 0xFF) as u32)
}

/// A new id for a history. The host supplies `random`.
pub(crate) fn new_history_id(random: u64, is_epoch: bool) -> u64 {
    if is_epoch { (random | 2) & !1 } else { random | 1 }
}

/// Whether a history began with a recovery that is an epoch of the engine too. Its id is even, and is the epoch's.
pub(crate) fn is_epoch(history: u64) -> bool {
    history != 0 && history.is_multiple_of(2)
}

/// Merges the starts in a greeting into `starts`. Returns true if anything changed.
///
/// Each member's highest start is remembered, with its random number.
pub(crate) fn learn_starts(
    starts: &mut [ProcessStart; STARTS_MAX],
    own: &ProcessStart,
    members: &Members,
    theirs: &Greeting,
) -> bool {
    let mut has_changed = false;
    for start in theirs.starts.iter().chain([&theirs.start]) {
        if start.member == 0 || start.member == own.member {
            continue;
        }
        let known = starts.iter().position(|known| known.member == start.member);
        let position = known.or_else(|| {
            let is_free =
                |known: &ProcessStart| known.member == 0 || !members.contains(known.member);
            starts.iter().position(is_free)
        });
        let Some(known) = position.and_then(|at| starts.get_mut(at)) else { continue };
        if known.member != start.member || start.number > known.number {
            *known = *start;
            has_changed = true;
        }
    }
    has_changed
}

/// Whether `start` comes from a stale or duplicated folder: it is older than `known`, or has the same number
/// and a different random number.
fn is_copy(start: &ProcessStart, known: &ProcessStart) -> bool {
    let is_older = start.number < known.number;
    known.member == start.member
        && (is_older || start.number == known.number && start.nonce != known.nonce)
}

/// Checks that a peer is not a copy and belongs to this cluster. `starts` must not yet include its greeting.
pub(crate) fn check_greeting(
    hard_state: &HardStateFacts,
    members_index: u64,
    members: &Members,
    theirs: &Greeting,
) -> Result<(), PeerRejection> {
    let is_other = theirs.history != hard_state.history;
    if is_other && theirs.history != 0 && hard_state.history != 0 {
        return Err(PeerRejection::OtherHistory);
    }
    if hard_state.starts.iter().any(|known| is_copy(&theirs.start, known)) {
        return Err(PeerRejection::Copy);
    }
    // A node without a history knows no members.
    let is_removed = theirs.is_member
        && hard_state.history != 0
        && theirs.members_index <= members_index
        && !members.contains(theirs.start.member);
    if is_removed { Err(PeerRejection::Removed) } else { Ok(()) }
}

/// Whether the peer knows a later start of this member. If so, this folder is the copy.
pub(crate) fn is_own_folder_a_copy(own: &ProcessStart, theirs: &Greeting) -> bool {
    theirs.starts.iter().any(|known| is_copy(own, known))
}

/// The next membership change that adds a member. The steps: remove an old learner of the same node, add the
/// member as a learner and, once it has caught up, remove the node's old voter and promote the member.
pub(crate) fn next_change(
    conf: &ConfState,
    member: u64,
    has_caught_up: impl FnOnce() -> bool,
) -> Option<ConfChange> {
    assert_ne!(member, 0, "nobody is brought in");
    let is_old = |other: &&u64| **other != member && node_of(**other) == node_of(member);
    let change = |kind, member| {
        let mut change = ConfChange::default();
        (change.change_type, change.node_id) = (kind, member);
        Some(change)
    };
    if conf.voters.contains(&member) {
        return None;
    }
    if !conf.learners.contains(&member) {
        return match conf.learners.iter().find(is_old) {
            Some(old) => change(ConfChangeType::RemoveNode, *old),
            None => change(ConfChangeType::AddLearnerNode, member),
        };
    }
    if !has_caught_up() {
        return None;
    }
    match conf.voters.iter().find(is_old) {
        Some(old) => change(ConfChangeType::RemoveNode, *old),
        None => change(ConfChangeType::AddNode, member),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn start(member: u64, number: u64, draw: u64) -> ProcessStart {
        ProcessStart { member, number, nonce: draw }
    }

    fn greeting(start: ProcessStart) -> Greeting {
        Greeting { history: 1, start, is_member: true, members_index: 5, ..Default::default() }
    }

    #[test]
    fn a_copy_of_a_folder_is_known_by_its_start() {
        let members = Members::new(&[1, 2, 3], &[]).unwrap();
        let mut hard_state =
            HardStateFacts { history: 1, own: start(1, 1, 1), ..Default::default() };
        let first = greeting(start(2, 7, 70));
        assert!(learn_starts(&mut hard_state.starts, &hard_state.own, &members, &first));
        assert!(!learn_starts(&mut hard_state.starts, &hard_state.own, &members, &first));
        for (number, draw, expected) in [
            (7, 70, Ok(())),
            (8, 1, Ok(())),
            (6, 70, Err(PeerRejection::Copy)),
            (7, 71, Err(PeerRejection::Copy)),
        ] {
            let theirs = greeting(start(2, number, draw));
            assert_eq!(
                check_greeting(&hard_state, 5, &members, &theirs),
                expected,
                "{number} {draw}"
            );
        }
        let hearsay = Greeting { starts: hard_state.starts, ..greeting(start(3, 1, 1)) };
        assert!(is_own_folder_a_copy(&start(2, 6, 70), &hearsay));
        assert!(!is_own_folder_a_copy(&start(2, 8, 1), &hearsay));
    }

    #[test]
    fn a_removed_member_is_rejected_by_nodes_that_know_as_much() {
        let members = Members::new(&[1, 3], &[]).unwrap();
        let hard_state = HardStateFacts { history: 1, ..Default::default() };
        let theirs = greeting(start(2, 1, 1));
        assert_eq!(check_greeting(&hard_state, 5, &members, &theirs), Err(PeerRejection::Removed));
        assert_eq!(check_greeting(&hard_state, 4, &members, &theirs), Ok(()));
        let new = Greeting { is_member: false, ..theirs };
        assert_eq!(check_greeting(&hard_state, 5, &members, &new), Ok(()));
        let other = Greeting { history: 2, ..new };
        assert_eq!(
            check_greeting(&hard_state, 5, &members, &other),
            Err(PeerRejection::OtherHistory)
        );
        let empty = Greeting { history: 0, ..new };
        assert_eq!(check_greeting(&hard_state, 5, &members, &empty), Ok(()));
    }

    #[test]
    fn a_new_disk_takes_the_place_of_the_old_one_step_by_step() {
        let (old, new) = (new_member_id(NodeId(2), 4), new_member_id(NodeId(2), 5));
        let mut conf = ConfState { voters: vec![1, old, 3], ..Default::default() };
        let mut steps = Vec::new();
        while let Some(change) = next_change(&conf, new, || true) {
            let id = change.node_id;
            conf.voters.retain(|it| *it != id);
            conf.learners.retain(|it| *it != id);
            match change.change_type {
                ConfChangeType::AddNode => conf.voters.push(id),
                ConfChangeType::AddLearnerNode => conf.learners.push(id),
                ConfChangeType::RemoveNode => {}
            }
            steps.push((change.change_type, id));
        }
        let expected = [
            (ConfChangeType::AddLearnerNode, new),
            (ConfChangeType::RemoveNode, old),
            (ConfChangeType::AddNode, new),
        ];
        assert_eq!(steps, expected);
        conf = ConfState { voters: vec![1, 3], learners: vec![old], ..Default::default() };
        let change = next_change(&conf, new, || true).unwrap();
        assert_eq!((change.change_type, change.node_id), (ConfChangeType::RemoveNode, old));
    }
}
