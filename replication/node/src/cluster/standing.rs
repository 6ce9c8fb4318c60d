//! How a node stands among others: told by the thread of the log, which is asked here, too.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, TryLockError};
use std::time::{Duration, Instant};

use replication::{MemberStatus, NodeId, Read, Replication, Status};

use super::fetch::Behind;
use super::health::{Health, StateHash, remember};
use super::notices::Notices;
use super::seat::Seat;
use super::view::View;

/// Members are looked at this often; who leads, in each turn.
const LOOK: Duration = Duration::from_millis(50);
/// Without a leader for so long nobody knows when there will be one.
const LEADERLESS: Duration = Duration::from_secs(1);

/// Shared by the log's thread and whoever asks.
#[derive(Clone, Default)]
pub struct Standing {
    words: Arc<Words>,
}

#[derive(Default)]
struct Words {
    view: Mutex<View>,
    /// Who is to lead; 0: nobody was asked for.
    successor: AtomicU32,
    asked: AtomicU64,
    /// The newest question that was answered, and how far its answer goes.
    answered: AtomicU64,
    sequence: AtomicU64,
    is_leaderless: AtomicBool,
    /// What this node's configuration of the venue comes to.
    venue: AtomicU64,
    /// What this node's state came to, the last few times.
    hashes: Mutex<Hashes>,
    others: Mutex<Others>,
}

pub(crate) type Hashes = VecDeque<StateHash>;
/// What nodes have told of themselves.
pub(crate) type Others = BTreeMap<NodeId, Health>;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Standing {
    pub fn view(&self) -> View {
        lock(&self.words.view).clone()
    }

    /// What the others have told of themselves.
    pub fn others(&self) -> Others {
        lock(&self.words.others).clone()
    }

    /// The others are told what the configuration of the venue comes to.
    pub fn tell_venue(&self, venue: u64) {
        self.words.venue.store(venue, Ordering::Relaxed);
    }

    pub(crate) fn venue(&self) -> u64 {
        self.words.venue.load(Ordering::Relaxed)
    }

    /// Have so many other nodes all frames up to this one, as far as was told?
    pub(crate) fn others_have(&self, nodes: usize, index: u64) -> bool {
        let others = lock(&self.words.others);
        others.values().filter(|health| health.span.last_index >= index).count() >= nodes
    }

    /// Have all members of the cluster the same configuration of the venue, as far as was told?
    pub fn is_same_venue(&self) -> bool {
        let (view, others) = (self.view(), self.others());
        let is_same = |it: &MemberStatus| {
            it.node == view.own || others.get(&it.node).is_some_and(|it| it.venue == self.venue())
        };
        view.members.iter().all(is_same)
    }

    /// The state has come to this.
    pub fn note_state(&self, hash: StateHash) {
        remember(&mut lock(&self.words.hashes), hash);
    }

    /// None while somebody looks at them.
    pub(crate) fn try_lock_hashes(&self) -> Option<MutexGuard<'_, Hashes>> {
        try_lock(&self.words.hashes)
    }

    /// The same.
    pub(crate) fn try_lock_others(&self) -> Option<MutexGuard<'_, Others>> {
        try_lock(&self.words.others)
    }

    /// Asks how far the log goes now, all nodes considered; gives the number of the question.
    pub fn ask(&self) -> u64 {
        self.words.asked.fetch_add(1, Ordering::AcqRel) + 1
    }

    /// Whoever has executed up to here has all that was answered before the question.
    pub fn answer(&self, question: u64) -> Option<u64> {
        let is_answered = self.words.answered.load(Ordering::Acquire) >= question;
        is_answered.then(|| self.words.sequence.load(Ordering::Acquire))
    }

    /// Has nobody led for a second?
    pub fn is_leaderless(&self) -> bool {
        self.words.is_leaderless.load(Ordering::Relaxed)
    }

    /// Asks for another leader. Whether it comes about is seen in the view.
    pub fn hand_over(&self, to: NodeId) {
        self.words.successor.store(to.0, Ordering::Release);
    }
}

/// For the log's thread, which waits for nobody: whoever holds the lock may have lost his core.
fn try_lock<T>(mutex: &Mutex<T>) -> Option<MutexGuard<'_, T>> {
    match mutex.try_lock() {
        Ok(held) => Some(held),
        Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
        Err(TryLockError::WouldBlock) => None,
    }
}

/// The log's thread's side of it.
pub(crate) struct Reporter {
    standing: Standing,
    notices: Notices,
    read: Read,
    asked: u64,
    looked: Instant,
    behind: Option<Behind>,
}

impl Reporter {
    pub(crate) fn new(standing: Standing, seat: &Seat) -> Reporter {
        let now = Instant::now();
        *lock(&standing.words.view) =
            View { own: seat.id(), leaderless: Some(now), ..View::default() };
        let notices = Notices::new(seat);
        let (read, behind) = (Read::default(), None);
        Reporter { standing, notices, read, asked: 0, looked: now, behind }
    }

    /// Hands on what was asked.
    pub(crate) fn ask(&mut self, log: &mut dyn Replication) {
        let words = &self.standing.words;
        let asked = words.asked.load(Ordering::Acquire);
        if asked != self.asked {
            self.asked = asked;
            log.ask_read(asked);
        }
        if words.successor.load(Ordering::Relaxed) != 0 {
            // Whether it can be done is seen by who leads then.
            let _ = log.lead(NodeId(words.successor.swap(0, Ordering::AcqRel)));
        }
    }

    /// Does the log of whoever leads begin behind the end of this one? Then nothing can follow here.
    fn look_for_gap(&mut self, status: &Status) {
        let Some(leader) = status.reign.leader.filter(|_| !status.is_leader) else { return };
        let Some(others) = self.standing.try_lock_others() else { return };
        let first_index = others.get(&leader).map_or(0, |health| health.span.first_index);
        self.behind =
            (first_index > status.tail.index + 1).then_some(Behind { leader, first_index });
    }

    /// Why this node cannot follow the others.
    pub(crate) fn behind(&self) -> Option<Behind> {
        self.behind
    }

    /// Tells what has changed; true when somebody may wait for it. `last_heard` gives the time of a
    /// node's last message.
    pub(crate) fn tell(
        &mut self,
        log: &dyn Replication,
        last_heard: impl FnOnce(NodeId) -> Option<Instant>,
    ) -> bool {
        let (status, now) = (log.status(), Instant::now());
        let is_answered = status.read != self.read;
        if is_answered {
            self.read = status.read;
            self.standing.words.sequence.store(status.read.sequence, Ordering::Release);
            self.standing.words.answered.store(status.read.question, Ordering::Release);
        }
        if now.duration_since(self.looked) >= LOOK {
            self.look_for_gap(&status);
        }
        // What could not be told now is still new in the next turn.
        let Some(mut view) = try_lock(&self.standing.words.view) else { return is_answered };
        let (before, leader) = (view.status.reign.leader, status.reign.leader);
        view.status = status;
        let is_other = before != leader;
        if is_other || now.duration_since(self.looked) >= LOOK {
            self.looked = now;
            view.members = log.members();
            self.notices.see_members(&view, now);
        }
        if is_other {
            // Whoever falls silent counts as the leader for a while longer.
            let silent = before.and_then(last_heard);
            let since = view.leaderless.take().or(silent);
            match leader {
                None => view.leaderless = Some(silent.unwrap_or(now)),
                Some(_) => {
                    view.elections += 1;
                    view.last_pause = since.map_or(Duration::ZERO, |since| now - since);
                }
            }
            self.notices.leader_changed(before, &view);
        }
        let is_leaderless = view.leaderless.is_some_and(|since| now - since >= LEADERLESS);
        let was_leaderless = &self.standing.words.is_leaderless;
        if is_leaderless != was_leaderless.load(Ordering::Relaxed) {
            was_leaderless.store(is_leaderless, Ordering::Relaxed);
            if is_leaderless {
                self.notices.no_majority(&view);
            }
            return true;
        }
        is_answered || is_other
    }
}
