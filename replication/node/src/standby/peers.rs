//! The last status of each peer on a standby link. It is used to list standbys and to detect a split.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use protocol::epoch::Epochs;
use status::{FollowState, StandbyState, Takeover};

use super::messages::PeerStatus;

/// A standby that has gone is listed for this long, with a growing lag.
const REMEMBERED_FOR: Duration = Duration::from_secs(24 * 3_600);
const STANDBYS_MAX: usize = 64;

#[derive(Debug, Clone)]
pub(super) struct Peer {
    pub(super) address: String,
    pub(super) status: PeerStatus,
    pub(super) heard_at: Instant,
}

impl Peer {
    /// Where it listens for standbys. An accepted link knows only its IP address, and a dialed one knows all.
    fn listen_address(&self) -> Option<String> {
        let Ok(ip) = self.address.parse() else { return Some(self.address.clone()) };
        let port = u16::try_from(self.status.listen_port).ok().filter(|port| *port != 0)?;
        Some(SocketAddr::new(ip, port).to_string())
    }
}

#[derive(Debug, Default)]
pub(super) struct Peers {
    /// By the number of the connection.
    connected: BTreeMap<u64, Peer>,
    /// The last report of each standby, by its id.
    standbys: BTreeMap<u64, Peer>,
}

impl Peers {
    pub(super) fn update(&mut self, connection: u64, peer: Peer) {
        // A standby that was promoted is one no longer.
        self.standbys.retain(|id, standby| {
            !peer.status.epochs.contains(*id) && standby.heard_at.elapsed() < REMEMBERED_FOR
        });
        let id = peer.status.standby_id;
        // A standby takes a new id before its promotion.
        if let Some(before) =
            self.connected.get(&connection).filter(|before| before.status.standby_id != id)
        {
            self.standbys.remove(&before.status.standby_id);
        }
        let has_room = self.standbys.len() < STANDBYS_MAX || self.standbys.contains_key(&id);
        if has_room && !peer.status.epochs.contains(id) {
            self.standbys.insert(id, peer.clone());
        }
        self.connected.insert(connection, peer);
    }

    pub(super) fn remove(&mut self, connection: u64) {
        self.connected.remove(&connection);
    }

    pub(super) fn get(&self, connection: u64) -> Option<&Peer> {
        self.connected.get(&connection)
    }

    pub(super) fn statuses(&self) -> impl Iterator<Item = &PeerStatus> {
        self.connected.values().map(|peer| &peer.status)
    }

    fn trading(&self) -> impl Iterator<Item = &PeerStatus> {
        self.statuses().filter(|status| status.is_trading())
    }

    /// What the peers show about the successor of a fenced site with these epochs.
    pub(super) fn takeover_from(&self, own: &Epochs) -> Takeover {
        let later = || self.connected.values().filter(|peer| peer.status.epochs.replaces(own));
        if later().next().is_some() {
            let mut primaries = later().filter(|peer| peer.status.is_trading());
            return Takeover::Finished { address: primaries.find_map(Peer::listen_address) };
        }
        if self.statuses().any(|status| is_fenced_for(own, status.standby_id)) {
            Takeover::Unfinished
        } else {
            Takeover::Unknown
        }
    }

    /// Whether two of the peers trade, and neither has taken over from the other.
    pub(super) fn are_split(&self) -> bool {
        self.trading().any(|one| self.trading().any(|other| conflict(&one.epochs, &other.epochs)))
    }

    /// The same for a site with these epochs and any other that the peers know.
    pub(super) fn is_split_from(&self, own: &Epochs) -> bool {
        self.statuses().any(|status| status.sees_split)
            || self.trading().any(|status| conflict(own, &status.epochs))
    }

    /// `sequence` is the primary's last command, and `own` are its epochs.
    pub(super) fn standbys(&self, sequence: u64, own: &Epochs) -> Vec<StandbyState> {
        let state_of = |standby: &Peer| {
            let id = standby.status.standby_id;
            let is_connected = self.statuses().any(|status| status.standby_id == id);
            StandbyState {
                id,
                address: Some(standby.address.clone()),
                state: if is_connected { standby.status.state } else { FollowState::Disconnected },
                lag: standby.status.lag.saturating_add(standby.heard_at.elapsed()),
                behind_commands: sequence.saturating_sub(standby.status.sequence),
            }
        };
        let is_current = |standby: &&Peer| {
            standby.heard_at.elapsed() < REMEMBERED_FOR && !own.contains(standby.status.standby_id)
        };
        self.standbys.values().filter(is_current).map(state_of).collect()
    }
}

pub(super) fn is_fenced_for(epochs: &Epochs, successor: u64) -> bool {
    epochs.fence.is_some_and(|fence| fence.successor == successor)
}

fn conflict(one: &Epochs, other: &Epochs) -> bool {
    !one.contains(other.current()) && !other.contains(one.current())
}
