//! A node's role, lag and status as a primary or standby, and the shared state of its link threads.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::Result;
use bus::{Readers, Waker};
use parking_lot::Mutex;
use protocol::epoch::Epochs;
use status::{FollowState, Promotion, SiteRole, SiteState, StandbyState};
use store::runtime::CursorPosition;
use store::{CacheReader, CursorKind};
use tracing::{info, warn};

use super::differences::PeerSetup;
use super::fetch_pause::FetchPause;
use super::flags::SiteFlags;
use super::lag::Lag;
use super::messages::PeerStatus;
use super::peers::Peers;
use super::role_file::RoleFile;
use crate::cluster::outgoing_snapshot::SnapshotSource;
use crate::flags::Flags;
use crate::pipeline::handle::NodeHandle;
use crate::pipeline::threads::RunningNode;

/// The settings of the section `[standby]`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StandbyConfig {
    /// Where this node listens for standbys.
    pub listen: Option<SocketAddr>,
    /// `HOST:PORT` of the primary's nodes.
    pub of: Vec<String>,
    pub lag_max: Duration,
    /// The settings and flags that both sites must share, by name. Those with their default value are left out.
    pub compared: BTreeMap<String, String>,
}

/// It holds no lock on the data folder, because a thread that is dialing may outlive the node.
pub struct Site {
    pub(super) config: StandbyConfig,
    pub(super) data: PathBuf,
    pub(super) exchange: u128,
    pub(super) node_flags: Arc<Flags>,
    pub(super) readers: Readers,
    pub(super) command_cache: CacheReader,
    pub(super) snapshots: SnapshotSource,
    /// Wakes the first stage.
    pub(super) waker: Waker,
    node: NodeHandle,
    /// The number of connections so far.
    pub(super) connections: AtomicU64,
    pub(super) peers: Mutex<Peers>,
    pub(super) progress: Mutex<Progress>,
    /// Locked during a promotion.
    pub(super) promotion: Mutex<PromotionProgress>,
    /// How this node's configuration differs from the log's, each with the next step.
    differences_from_log: Mutex<Vec<String>>,
    /// The same for the settings and the clock that the primary has last reported.
    differences_from_primary: Mutex<Vec<String>>,
    /// The id in `DIR/standby`; 0 if the folder never was a standby.
    id_at_start: u64,
    /// The epoch whose former primary is known to be fenced; 0 if there is none.
    fenced_for: AtomicU64,
    pub(super) wants_fence: AtomicBool,
    pub(super) has_other_events: AtomicBool,
    pub(super) has_new_snapshot: AtomicBool,
    pub(super) is_finishing: AtomicBool,
    pub(super) is_stopped: AtomicBool,
}

/// Why a standby does not follow an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LinkProblem {
    pub(super) state: FollowState,
    pub(super) text: String,
}

/// How a standby follows its primary.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The connection that supplies frames or is about to.
    pub(super) source: Option<(u64, FollowState)>,
    pub(super) lag: Lag,
    /// The primary's last command, as far as is known.
    pub(super) primary_sequence: u64,
    /// When it last asked for a fence, until the primary is seen to trade on.
    pub(super) fence_requested_at: Option<Instant>,
    pub(super) fetch_pause: FetchPause,
    /// By address.
    pub(super) problems: BTreeMap<String, LinkProblem>,
}

/// What a repeated promotion continues from.
#[derive(Debug, Default)]
pub(super) struct PromotionProgress {
    /// This process has chosen the standby's id, so no copy of the folder has it.
    pub(super) has_own_id: bool,
    /// The lag when the standby stopped following.
    pub(super) lag: Option<Duration>,
}

impl Site {
    pub(super) fn new(node: &RunningNode, config: &StandbyConfig) -> Site {
        let shared = &node.shared;
        let handle = node.handle();
        let data = shared.data.as_deref().map(PathBuf::from).unwrap_or_default();
        let role = RoleFile::read(&data).ok().flatten();
        Site {
            config: config.clone(),
            data,
            differences_from_log: Mutex::default(),
            differences_from_primary: Mutex::default(),
            id_at_start: role.map_or(0, |role| role.id),
            fenced_for: AtomicU64::new(
                role.filter(|role| role.has_fenced_former).map_or(0, |role| role.id),
            ),
            exchange: shared.identity.cluster,
            node_flags: Arc::clone(&shared.flags),
            readers: Readers { slots: None, ..shared.readers() },
            command_cache: shared.command_cache.reader(),
            snapshots: SnapshotSource {
                storage: Arc::clone(&shared.storage),
                data_dir: shared.data_dir.clone(),
                request_snapshot: Arc::new(move || handle.request_snapshot()),
            },
            waker: node.waker(),
            node: node.handle(),
            connections: AtomicU64::new(0),
            peers: Mutex::default(),
            progress: Mutex::default(),
            promotion: Mutex::default(),
            wants_fence: AtomicBool::new(false),
            has_other_events: AtomicBool::new(false),
            has_new_snapshot: AtomicBool::new(false),
            is_finishing: AtomicBool::new(false),
            is_stopped: AtomicBool::new(false),
        }
    }

    pub(super) fn flags(&self) -> &SiteFlags {
        &self.node_flags.site
    }

    pub(super) fn cursor(&self, kind: CursorKind) -> CursorPosition {
        self.readers.cursors.load(kind)
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Acquire)
    }

    /// The node has stopped, and its whole log is durable.
    pub(super) fn is_finishing(&self) -> bool {
        self.is_finishing.load(Ordering::Acquire)
    }

    /// The end of what is executed, and as durable as this node's log gets.
    pub(super) fn durable_end(&self) -> u64 {
        let applied = self.cursor(CursorKind::Applied).position;
        if self.snapshots.data_dir.in_memory {
            return applied;
        }
        applied.min(self.cursor(CursorKind::Durable).position)
    }

    /// Whether the node must start again: to continue from a fetched snapshot, or to serve as the primary.
    pub fn needs_restart(&self) -> bool {
        let is_promoted = |id: u64| self.flags().epochs().contains(id);
        self.has_new_snapshot.load(Ordering::Acquire)
            || self.flags().standby_id().is_some_and(is_promoted)
    }

    /// Whether this standby has once had everything that the primary had.
    pub fn has_caught_up(&self) -> bool {
        self.measured_lag().is_some() || self.flags().epochs().fence.is_some()
    }

    fn measured_lag(&self) -> Option<Duration> {
        self.progress.lock().lag.at(Instant::now(), self.durable_end())
    }

    /// `None` unless this is a standby. Before it has caught up, the lag is the age of its last command.
    pub fn lag(&self) -> Option<Duration> {
        self.flags().standby_id()?;
        let stamp = Duration::from_nanos(self.flags().stamp.load(Ordering::Acquire));
        let age = || (UNIX_EPOCH + stamp).elapsed().unwrap_or_default();
        Some(self.measured_lag().unwrap_or_else(age))
    }

    pub fn epochs(&self) -> Epochs {
        self.flags().epochs()
    }

    pub fn lag_max(&self) -> Duration {
        self.config.lag_max
    }

    pub(super) fn is_disk_usable(&self) -> bool {
        !self.node.is_stalled() && !self.node.is_low_on_space()
    }

    pub fn set_differences_from_log(&self, differences: Vec<String>) {
        log_and_store(differences, &self.differences_from_log);
    }

    pub(super) fn compare_with(&self, primary: &PeerSetup) {
        let differences = primary.differences_from(&self.config.compared);
        log_and_store(differences, &self.differences_from_primary);
    }

    /// A standby with a difference needs `--force`.
    pub(super) fn differences(&self) -> Vec<String> {
        let mut differences = self.differences_from_primary.lock().clone();
        differences.extend_from_slice(&self.differences_from_log.lock());
        differences
    }

    /// Gives this standby a new id. A copy of its folder has the old one, and would take a promotion with that id for
    /// its own.
    pub(super) fn renew_id(&self) -> Result<u64> {
        let _inbox = self.flags().inbox.lock();
        let has_diverged = RoleFile::read(&self.data)?.is_some_and(|role| role.has_diverged);
        let role = RoleFile { has_diverged, ..RoleFile::new()? };
        role.write(&store::Disk, &self.data)?;
        self.flags().standby_id.store(role.id, Ordering::Release);
        Ok(role.id)
    }

    /// Notes if a peer with these epochs is the fenced former primary of this one.
    pub(super) fn note_former_primary(&self, theirs: &Epochs) {
        let own = self.flags().epochs();
        let epoch = own.current();
        let former = own.beginnings().rev().nth(1).map_or(0, |promoted| promoted.epoch);
        let is_former = epoch != 0 && theirs.current() == former && theirs.fence.is_some();
        if !is_former || self.fenced_for.swap(epoch, Ordering::AcqRel) == epoch {
            return;
        }
        info!("the former primary is fenced");
        if let Ok(Some(role)) = RoleFile::read(&self.data)
            && role.id == epoch
            && let Err(error) =
                (RoleFile { has_fenced_former: true, ..role }).write(&store::Disk, &self.data)
        {
            warn!("{error:#}");
        }
    }

    /// The newest promotion in the log.
    pub(super) fn last_promotion(&self) -> Option<Promotion> {
        let promoted = self.flags().epochs().beginnings().next_back()?;
        // Only the site that was promoted can know it.
        let is_own = self.flags().standby_id().unwrap_or(self.id_at_start) == promoted.epoch;
        let is_fenced = self.fenced_for.load(Ordering::Acquire) == promoted.epoch;
        Some(Promotion {
            epoch: promoted.epoch,
            last_command: promoted.sequence.0 - 1,
            complete_until: promoted.complete_until.0,
            id_gap: promoted.id_gap,
            lag: None,
            is_former_fenced: if promoted.id_gap == 0 {
                Some(true)
            } else {
                is_own.then_some(is_fenced)
            },
        })
    }

    /// Logs the problem if it is new.
    pub(super) fn set_problem(&self, address: &str, problem: Option<LinkProblem>) {
        // Its own promotion ends each link of a standby.
        let problem = problem.filter(|_| !self.needs_restart());
        let problems = &mut self.progress.lock().problems;
        let Some(problem) = problem else {
            problems.remove(address);
            return;
        };
        if problems.get(address) != Some(&problem) {
            warn!("standby: {address}: {}", problem.text);
            problems.insert(address.to_owned(), problem);
        }
    }

    pub(super) fn own_state(&self) -> Option<StandbyState> {
        let id = self.flags().standby_id()?;
        let lag = self.lag()?;
        let applied = self.cursor(CursorKind::Applied).sequence;
        let progress = self.progress.lock();
        let source = progress.source.filter(|(_, state)| *state != FollowState::Disconnected);
        let mut states = progress.problems.values().map(|problem| problem.state);
        let lasting = states.find(|state| *state != FollowState::Disconnected);
        let state = source.map(|(_, state)| state).or(lasting).unwrap_or_default();
        let behind_commands = progress.primary_sequence.saturating_sub(applied);
        drop(progress);
        let peers = self.peers.lock();
        let address = source.and_then(|(number, _)| Some(peers.get(number)?.address.clone()));
        Some(StandbyState { id, address, state, lag, behind_commands })
    }

    pub fn state(&self) -> SiteState {
        let role = self.flags().role();
        let epochs = self.flags().epochs();
        let sequence = self.cursor(CursorKind::Applied).sequence;
        let has_standbys = self.config.listen.is_some() && role != SiteRole::Standby;
        let standbys = has_standbys.then(|| self.peers.lock().standbys(sequence, &epochs));
        SiteState {
            role,
            sequence,
            promotion: self.last_promotion(),
            takeover: self.takeover(),
            lag_max: self.config.lag_max,
            own: self.own_state(),
            standbys,
            is_split: self.flags().is_split.load(Ordering::Relaxed),
            link_problems: self.link_problems(),
            differences: self.differences(),
        }
    }

    pub(super) fn link_problems(&self) -> Vec<String> {
        if self.flags().role() == SiteRole::Standby && self.config.of.is_empty() {
            return vec!["standby: set standby.of to the addresses of the primary".to_owned()];
        }
        let progress = self.progress.lock();
        let problems = progress.problems.iter();
        problems.map(|(address, problem)| format!("standby: {address}: {}", problem.text)).collect()
    }

    /// The status for the other end of a link, without its times.
    pub(super) fn own_status(&self) -> PeerStatus {
        let flags = self.flags();
        flags.wants_hash.store(true, Ordering::Relaxed);
        let committed = self.cursor(CursorKind::Committed);
        let cluster = self.node.cluster_status.as_ref().map(|cluster| cluster.view.lock().status);
        let own = self.own_state().unwrap_or_default();
        PeerStatus {
            standby_id: own.id,
            is_current: cluster
                .is_none_or(|log| log.leadership.leader.is_some() && !log.is_catching_up),
            is_leader: cluster.is_none_or(|log| log.is_leader),
            sees_split: self.peers.lock().are_split(),
            rules: self.node_flags.rules.load(Ordering::Relaxed).into(),
            position: committed.position,
            sequence: committed.sequence,
            state: own.state,
            lag: own.lag,
            hash: *flags.hash.lock(),
            epochs: flags.epochs(),
            listen_port: self.config.listen.map_or(0, |address| address.port().into()),
            ..PeerStatus::default()
        }
    }
}

fn log_and_store(differences: Vec<String>, stored: &Mutex<Vec<String>>) {
    let mut stored = stored.lock();
    for new in differences.iter().filter(|difference| !stored.contains(difference)) {
        warn!("{new}");
    }
    *stored = differences;
}
