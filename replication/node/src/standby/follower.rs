//! The end of a link that a node has dialed. A standby gets the primary's frames over one such link at a time. The
//! others, and all links of a promoted node, only exchange the status, which fences a former primary.

use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use bus::{Fingerprint, LogMatch};
use protocol::epoch::Epochs;
use protocol::rules::RULES_PREVIOUS_RELEASE;
use status::FollowState;
use store::CursorKind;
use tracing::{info, warn};

use super::messages::{Comparison, Message, PeerStatus};
use super::peers::is_fenced_for;
use super::role_file::RoleFile;
use super::session::Session;
use super::site::{LinkProblem, Site};
use super::snapshot_fetch::SnapshotFetch;

const STATUS_INTERVAL: Duration = Duration::from_millis(50);
/// After this long without a heartbeat, the standby turns to another node.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(2);
/// A primary's heartbeats pause while it reads a snapshot, and in release 0.12 also its whole history.
const SNAPSHOT_SILENCE_MAX: Duration = Duration::from_secs(60);
/// The pause after a comparison that did not lead to frames.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// A primary that still trades this long after a request for its fence has not received it.
const FENCE_DELAY_MAX: Duration = Duration::from_secs(2);
const HASH_INTERVAL: Duration = Duration::from_secs(5);
/// With more frames waiting for the log, the link is not read.
const INBOX_BYTES_MAX: usize = 8 << 20;

const OTHER_LOG: &str = "it has another log, as after a restore. This standby keeps its data: promote it \
                         with --force, or give its commands up with `outcry standby rejoin`";
const OTHER_EVENTS: &str = "the same commands gave it other events: this is a bug. Keep both data folders, \
                            and compare them with `outcry diff`";

enum Step<'a> {
    Idle { retry_at: Instant },
    Comparing,
    Following,
    Fetching(SnapshotFetch<'a>),
}

struct Follower<'a> {
    session: Session<'a>,
    site: &'a Site,
    step: Step<'a>,
    has_let_others_try: bool,
    /// The primary's hash that is to be compared next, and when the last one was.
    hash: Option<Fingerprint>,
    hash_checked_at: Instant,
    peer_epochs: Epochs,
}

/// Serves one connection until it breaks.
pub(super) fn follow(session: Session<'_>) -> Result<()> {
    let site = session.site;
    let step = Step::Idle { retry_at: Instant::now() };
    let mut follower = Follower {
        session,
        site,
        step,
        has_let_others_try: false,
        hash: None,
        hash_checked_at: Instant::now(),
        peer_epochs: Epochs::default(),
    };
    loop {
        follower.poll()?;
    }
}

impl<'a> Follower<'a> {
    fn poll(&mut self) -> Result<()> {
        if self.session.until_status(STATUS_INTERVAL).is_zero() {
            self.session.queue_status()?;
            if let Some(successor) = self.site.flags().standby_id()
                && matches!(self.step, Step::Following)
                && self.site.wants_fence.load(Ordering::Acquire)
            {
                self.site.progress.lock().fence_requested_at = Some(Instant::now());
                self.session.queue(&Message::Fence { successor })?;
            }
        }
        match self.session.receive(self.session.until_status(STATUS_INTERVAL))? {
            None => Ok(()),
            Some(Message::Status(_)) if self.site.flags().standby_id().is_none() => Ok(()),
            Some(Message::Status(status)) => self.handle_status(&status),
            Some(Message::Compared(comparison)) => self.handle_comparison(comparison),
            Some(Message::Frames(frames)) => self.handle_frames(&frames),
            Some(Message::SnapshotPart { total_bytes, bytes }) => {
                self.handle_snapshot_part(total_bytes, &bytes)
            }
            Some(_) => bail!("it has sent a message that only a standby sends"),
        }
    }

    fn handle_status(&mut self, status: &PeerStatus) -> Result<()> {
        // Another copy of this folder was promoted. Its `Promote` must not reach this log under the same id.
        if self.site.flags().standby_id().is_some_and(|id| status.epochs.contains(id))
            && !self.site.needs_restart()
        {
            self.site.renew_id()?;
        }
        self.peer_epochs.clone_from(&status.epochs);
        if let Some(setup) = &self.session.peer_setup
            && self.represents_primary(status)
        {
            self.site.compare_with(setup);
        }
        if let Some(problem) = self.reason_not_to_follow(status) {
            if !matches!(self.step, Step::Idle { .. }) {
                // Frames may be on their way, so only a new connection can start over.
                bail!(problem.text);
            }
            self.site.set_problem(&self.session.address, Some(problem));
            return Ok(());
        }
        match self.step {
            Step::Idle { retry_at } if Instant::now() >= retry_at => self.ask_for_frames()?,
            Step::Following => self.check_hash(status)?,
            _ => {}
        }
        self.record_heartbeat(status);
        Ok(())
    }

    fn reason_not_to_follow(&self, status: &PeerStatus) -> Option<LinkProblem> {
        if status.rules > engine::RULES_VERSION.into() {
            let text = format!(
                "it uses version {} of the rules, and this program has {}: upgrade the standby",
                status.rules,
                engine::RULES_VERSION
            );
            return Some(LinkProblem { state: FollowState::TooOld, text });
        }
        if self.site.has_other_events.load(Ordering::Relaxed) {
            return Some(LinkProblem {
                state: FollowState::Diverged,
                text: OTHER_EVENTS.to_owned(),
            });
        }
        let own = self.site.flags().epochs();
        let is_replaced = own.replaces(&status.epochs)
            || self.site.peers.lock().statuses().any(|other| other.epochs.replaces(&status.epochs));
        let text = if status.is_standby() {
            "it is a standby too"
        } else if is_replaced {
            "another site has taken over from it"
        } else if own.fence.is_some() && own.fence == status.epochs.fence && !self.is_successor() {
            "it is fenced: promote its successor, and add that to standby.of on other standbys"
        } else if !status.is_current {
            "it has no leader, or is catching up"
        } else if status.is_trading() && (1..RULES_PREVIOUS_RELEASE.into()).contains(&status.rules)
        {
            "it is older than the previous release: upgrade the primary"
        } else {
            return None;
        };
        Some(LinkProblem { state: FollowState::Disconnected, text: text.to_owned() })
    }

    /// Whether this log ends with a fence that names this standby.
    fn is_successor(&self) -> bool {
        let flags = self.site.flags();
        flags.standby_id().is_some_and(|id| is_fenced_for(&flags.epochs(), id))
    }

    /// Makes this link the source of frames, unless another one is.
    fn ask_for_frames(&mut self) -> Result<()> {
        let mut progress = self.site.progress.lock();
        if progress.source.is_some() {
            progress.problems.remove(&self.session.address);
            return Ok(());
        }
        if !progress.fetch_pause.is_over() {
            return Ok(());
        }
        let inbox = self.site.flags().inbox.lock();
        // The end of the log is known once the frames of the last source are in it.
        if inbox.is_closed || !inbox.frames.is_empty() {
            return Ok(());
        }
        progress.source = Some((self.session.number, FollowState::Disconnected));
        self.step = Step::Comparing;
        self.session.queue(&Message::Follow(inbox.end))
    }

    fn handle_comparison(&mut self, comparison: Comparison) -> Result<()> {
        ensure!(matches!(self.step, Step::Comparing), "it has sent a response without a request");
        let has_diverged = RoleFile::read(&self.site.data)?.is_some_and(|role| role.has_diverged);
        match comparison {
            Comparison::Same => {
                info!("this standby follows {}", self.session.address);
                self.store_divergence(false)?;
                self.become_source(Step::Following, FollowState::Following);
            }
            Comparison::Removed => self.fetch_snapshot(false)?,
            Comparison::Missing if !has_diverged && !self.is_past_a_promotion() => {
                // Another node of the cluster may still have the command, or remember that it has sent this log.
                if self.site.config.of.len() > 1 && !self.has_let_others_try {
                    self.has_let_others_try = true;
                    self.give_up(FollowState::Disconnected, "it no longer has the next command");
                } else {
                    self.fetch_snapshot(true)?;
                }
            }
            Comparison::Other | Comparison::Missing => {
                self.store_divergence(true)?;
                self.give_up(FollowState::Diverged, OTHER_LOG);
            }
            Comparison::Ahead => {
                self.give_up(FollowState::Disconnected, "it has fewer commands than this standby");
            }
        }
        Ok(())
    }

    fn fetch_snapshot(&mut self, keeps_commands: bool) -> Result<()> {
        info!("{} no longer has the next command: a snapshot is fetched", self.session.address);
        let fetch = SnapshotFetch::new(self.site);
        if keeps_commands {
            fetch.keep_commands()?;
        }
        self.session.silence_max = SNAPSHOT_SILENCE_MAX;
        self.become_source(Step::Fetching(fetch), FollowState::FetchingSnapshot);
        self.session.queue(&Message::FetchSnapshot)
    }

    fn handle_snapshot_part(&mut self, total_bytes: u64, part: &[u8]) -> Result<()> {
        let Step::Fetching(fetch) = &mut self.step else {
            bail!("it has sent a snapshot without a request");
        };
        let Some(snapshot) = fetch.add_part(&self.session.address, total_bytes, part)? else {
            return Ok(());
        };
        // The primary keeps its log only for a standby that it hears from. But a broken link is no reason to drop a
        // complete snapshot.
        let mut is_linked = true;
        fetch.finish(snapshot, || is_linked = is_linked && self.session.keep_alive().is_ok())
    }

    /// Whether this log goes on where the peer's has a promotion. The later commands are then only here.
    fn is_past_a_promotion(&self) -> bool {
        let last = self.site.flags().inbox.lock().end.sequence;
        let promoted = self.site.flags().epochs().first_difference(&self.peer_epochs);
        promoted.is_some_and(|promoted| promoted.sequence.0 <= last)
    }

    fn become_source(&mut self, step: Step<'a>, state: FollowState) {
        self.step = step;
        self.site.set_problem(&self.session.address, None);
        self.site.progress.lock().source = Some((self.session.number, state));
    }

    fn give_up(&mut self, state: FollowState, text: &str) {
        self.step = Step::Idle { retry_at: Instant::now() + RETRY_DELAY };
        self.site
            .set_problem(&self.session.address, Some(LinkProblem { state, text: text.to_owned() }));
        self.site.progress.lock().source = None;
    }

    fn store_divergence(&self, has_diverged: bool) -> Result<()> {
        let inbox = self.site.flags().inbox.lock();
        match RoleFile::read(&self.site.data)? {
            Some(role) if role.has_diverged != has_diverged && !inbox.is_closed => {
                RoleFile { has_diverged, ..role }.write(&store::Disk, &self.site.data)
            }
            _ => Ok(()),
        }
    }

    fn handle_frames(&mut self, frames: &[u8]) -> Result<()> {
        ensure!(matches!(self.step, Step::Following), "it has sent frames without a request");
        let flags = self.site.flags();
        let mut inbox = flags.inbox.lock();
        while inbox.frames.len() > INBOX_BYTES_MAX && !inbox.is_closed {
            drop(inbox);
            thread::sleep(Duration::from_millis(1));
            inbox = flags.inbox.lock();
        }
        ensure!(!inbox.is_closed, "this node no longer follows");
        inbox.frames.extend_from_slice(frames);
        flags.announce_work();
        drop(inbox);
        self.site.waker.wake();
        Ok(())
    }

    /// Only a leader knows for sure where the log ends. Another node counts if no leader is linked.
    fn represents_primary(&self, status: &PeerStatus) -> bool {
        let has_leader =
            self.site.peers.lock().statuses().any(|other| other.is_leader && other.is_trading());
        !status.is_standby()
            && !self.site.flags().epochs().replaces(&status.epochs)
            && (status.is_leader || !has_leader)
    }

    fn record_heartbeat(&self, status: &PeerStatus) {
        let Some(sent_at) = self.session.time_of(status) else { return };
        if !self.represents_primary(status) {
            return;
        }
        let (position, sequence) = if status.is_trading() {
            (status.position, status.sequence)
        } else if self.is_successor() {
            // Nothing is acknowledged after the fence.
            let own = self.site.cursor(CursorKind::Applied);
            (own.position, own.sequence)
        } else {
            return;
        };
        let mut progress = self.site.progress.lock();
        if matches!(progress.source, Some((_, FollowState::Following))) {
            progress.primary_sequence = sequence;
            progress.lag.add_heartbeat(sent_at, position);
            progress.fence_requested_at.take_if(|at| sent_at > *at + FENCE_DELAY_MAX);
        }
    }

    /// Equal commands must give equal events. This proves it every few seconds.
    fn check_hash(&mut self, status: &PeerStatus) -> Result<()> {
        let (sequence, hash) = status.hash;
        if self.hash.is_none() && sequence > 0 && self.hash_checked_at.elapsed() >= HASH_INTERVAL {
            self.hash = Some(Fingerprint { log_id: self.site.exchange, sequence, hash });
        }
        let applied = self.site.cursor(CursorKind::Applied).sequence;
        let Some(fingerprint) = self.hash.take_if(|hash| hash.sequence <= applied) else {
            return Ok(());
        };
        self.hash_checked_at = Instant::now();
        if fingerprint.compare(&self.site.readers)? == LogMatch::OtherHistory {
            warn!("the events up to command {} differ from the primary's", fingerprint.sequence);
            self.site.has_other_events.store(true, Ordering::Relaxed);
        }
        Ok(())
    }
}

impl Drop for Follower<'_> {
    fn drop(&mut self) {
        self.site.progress.lock().source.take_if(|(number, _)| *number == self.session.number);
    }
}
