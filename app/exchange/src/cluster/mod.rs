//! Start-up of a cluster member: it catches up with the other nodes, and the leader applies the configuration
//! if all of them have the same one.

pub(crate) mod change_sender;
pub(crate) mod compared;
pub(crate) mod pending_changes;
pub(crate) mod standby;
pub(crate) mod standby_configuration;

use std::cmp::Reverse;
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use bus::EventReader;
use config::{Material, Mirror, PlanError, plan};
use markets::price_models::{first_model, set_model};
use node::seal::{Sealer, link_key, random_bytes};
use node::venue::VenueState;
use node::{ClusterView, Links, NodeFile, NodeHandle, NodeOptions, venue};
use protocol::command::SetCalendar;
use protocol::instrument::InstrumentDefinition;
use protocol::mirror::{MirrorPolicy, SetMirror};
use protocol::{Bytes, Command, Envelope, KeyKind, RollingHash, Stamp, Text};
use status::SiteRole;
use tracing::{info, warn};

use super::start::Startup;
use super::start::planning::{PREVIOUS_RELEASE_RULES, has_outdated_rules};
use super::start::power_failure::defines_instruments;
use super::start::restored;
use super::views::read_models::{self, ReadModels};
use change_sender::{ChangeSender, is_leader};

/// A clean shutdown waits this long for another node to lead, or for an election timeout if that is longer.
const HAND_OVER_TIMEOUT: Duration = Duration::from_millis(300);

/// How long start-up waits for the other nodes to report their configuration.
const AGREEMENT_TIMEOUT: Duration = Duration::from_millis(1_500);

/// How long a starting follower waits for the leader to apply the configuration.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);

/// A returning node takes clients once it is at most this many commands behind the cluster.
const OPENING_LAG_MAX: u64 = 5_000;
/// On a slow link more commands than that are always on their way, so it tries only this often.
const CATCH_UP_ROUNDS_MAX: usize = 20;
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(1);

/// Links a node to the other configured nodes, and finds out their cluster's id. An error of `may_wait` ends
/// the wait.
pub(super) fn link(
    options: &mut NodeOptions,
    may_wait: impl FnMut() -> Result<()>,
) -> Result<Option<Links>> {
    let Some(config) = &options.cluster_config else { return Ok(None) };
    let cluster = match NodeFile::exists(&options.data) {
        true => NodeFile::read(options.storage.as_ref(), &options.data)?.identity.cluster,
        false => 0,
    };
    let mut links = Links::open(config, link_key(&options.data)?, cluster)?;
    if cluster == 0 {
        info!("node {} looks for the others", config.node);
        options.cluster = links.discover_cluster(may_wait)?;
    }
    Ok(Some(links))
}

/// Transfers the leadership before a clean shutdown, trying the most up-to-date nodes first. If none
/// takes it, the others hold an election when this node's links close.
pub(super) fn hand_over_leadership(node: &NodeHandle) {
    let leads = || node.cluster_view().filter(|view| view.status.is_leader);
    let Some(view) = leads() else { return };
    let timeout = HAND_OVER_TIMEOUT.max(view.election_timeout());
    let ClusterView { own, mut members, statuses, .. } = view;
    members.retain(|it| it.node != own && it.has_vote && it.is_linked);
    members.retain(|member| statuses.get(&member.node).is_none_or(|status| !status.is_stopping));
    members.sort_by_key(|it| Reverse(it.matched_index));
    for next in members {
        node.hand_over(next.node);
        let began = Instant::now();
        while began.elapsed() < timeout {
            if leads().is_none() {
                return;
            }
            thread::sleep(Duration::from_millis(1));
        }
    }
}

/// The views of a node that is starting, and the reader that fills them.
pub(super) struct ViewLoader<'a> {
    pub(super) reader: EventReader,
    pub(super) models: &'a mut ReadModels,
    pub(super) state: &'a mut VenueState,
    /// Set when start-up is to be abandoned.
    pub(super) stop: &'a AtomicBool,
}

impl ViewLoader<'_> {
    pub(super) fn catch_up(&mut self) -> Result<()> {
        read_models::catch_up(&mut self.reader, self.models, self.state, self.stop)
    }

    /// Reads until this node has every command that any other node has responded to.
    fn catch_up_with_cluster(
        &mut self,
        node: &NodeHandle,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<()> {
        let request_id = node.request_read_index();
        while !node.has_reached_read_index(request_id) {
            may_wait()?;
            self.catch_up()?;
        }
        self.catch_up()
    }

    /// A loaded cluster goes on while this node catches up. Orders would wait behind that backlog, and could expire.
    pub(super) fn catch_up_with_load(
        &mut self,
        node: &NodeHandle,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<()> {
        for _ in 0..CATCH_UP_ROUNDS_MAX {
            let before = self.models.views.sequence.0;
            self.catch_up_with_cluster(node, may_wait)?;
            if self.models.views.sequence.0 - before <= OPENING_LAG_MAX {
                break;
            }
        }
        // The first queries would be rejected until the node's own probe has seen that too.
        let began = Instant::now();
        while node.lag().is_too_long() && began.elapsed() < CONFIRMATION_TIMEOUT {
            may_wait()?;
            self.catch_up()?;
        }
        Ok(())
    }

    /// Waits until the venue is set up. Only the leader sends commands, because two nodes' plans could undo each
    /// other. Returns true if changes have to wait: for a leader that has them, or for an obstacle to go.
    pub(super) fn set_up_venue(
        &mut self,
        start: &Startup<'_>,
        sealer: &Sealer,
        node: &NodeHandle,
        sender: &mut ChangeSender,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<bool> {
        let hash = venue_hash(start, sealer)?;
        let has_genesis = self.wait_for_genesis(node, may_wait)?;
        let checked = start.missing(self.state, sealer);
        // The admin API can make a file invalid after a node has started with it. No further node may stop for that.
        let is_in_use = node.others().values().any(|other| other.venue == hash);
        let missing = match checked {
            Err(error) if error.is::<PlanError>() && is_in_use => None,
            checked => Some(checked?),
        };
        node.set_venue_hashes(hash, secrets_hash(start, sealer)?);
        let Some(missing) = missing else { return Ok(true) };
        start.log_kept(missing.kept);
        let is_pending = if has_genesis {
            self.apply_changes(start, sealer, node, sender, may_wait)?
        } else {
            set_up(sender, &missing.commands, may_wait)?;
            false
        };
        if let Some(skip) = restored::skip_command(start.data())
            && defines_instruments(&missing.commands)
        {
            set_up(sender, &[skip], may_wait)?;
        }
        restored::unmark(start.data());
        self.catch_up()?;
        Ok(is_pending)
    }

    /// Catches up with the cluster. Returns false if this node leads one whose log is empty.
    fn wait_for_genesis(
        &mut self,
        node: &NodeHandle,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<bool> {
        loop {
            // A node that led before it caught up has all commands of earlier leaders.
            let leads = is_leader(node);
            self.catch_up_with_cluster(node, may_wait)?;
            if self.state.rules.is_some() || leads {
                return Ok(self.state.rules.is_some());
            }
        }
    }

    /// Applies the changes, or waits a little for the leader to do so. Returns true if some are left.
    fn apply_changes(
        &mut self,
        start: &Startup<'_>,
        sealer: &Sealer,
        node: &NodeHandle,
        sender: &mut ChangeSender,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<bool> {
        let mut waits_since = None;
        loop {
            let leads = is_leader(node);
            self.catch_up_with_cluster(node, may_wait)?;
            // The node serves in spite of an error from here on, and `PendingChanges` reports it.
            let Ok(before) = start.missing(self.state, sealer) else { return Ok(true) };
            if before.commands.is_empty() {
                return Ok(before.deletions.may_have_obstacles());
            }
            let is_agreed = wait_for_agreement(node, may_wait)?;
            self.catch_up()?;
            // The first leader needs no agreement, and may still be setting the venue up.
            let after = start.missing(self.state, sealer);
            if after.is_ok_and(|after| after.commands.len() < before.commands.len()) {
                continue;
            }
            // A fenced site takes no command, and its gateway raises the rules when the fence is lifted.
            let is_fenced = node.site_role() == SiteRole::Fenced;
            if has_outdated_rules(self.state) && !is_fenced {
                if !(leads && is_leader(node)) {
                    continue;
                }
                // Otherwise the changes begin with the newest rules.
                if !is_agreed || node.common_rules() < engine::RULES_VERSION {
                    sender.slot().join(u64::from_le_bytes(random_bytes()?), &mut *may_wait)?;
                    // The next round sees whether it has arrived.
                    let _ = sender.slot().send(PREVIOUS_RELEASE_RULES.into(), Stamp::NEVER);
                    continue;
                }
            }
            let Ok(difference) = sender.compare(start, self.state, node) else { return Ok(true) };
            let may_send = is_agreed && leads && is_leader(node) && !is_fenced;
            if may_send && !difference.commands.is_empty() {
                let venue = (&*self.state, self.models.views.stamp);
                return match sender.apply(start, difference, venue, node, may_wait) {
                    Ok(rest) => Ok(!rest.is_settled()),
                    Err(error) => {
                        may_wait()?;
                        warn!("the configuration is not applied yet: {error:#}");
                        Ok(true)
                    }
                };
            }
            let has_waited =
                waits_since.get_or_insert_with(Instant::now).elapsed() > LEADER_TIMEOUT;
            if difference.count_changes() == 0 || !is_agreed || is_fenced || has_waited {
                return Ok(true);
            }
        }
    }
}

/// Sends commands without a deadline, and waits for their results.
fn set_up(
    sender: &mut ChangeSender,
    commands: &[Command],
    may_wait: &mut dyn FnMut() -> Result<()>,
) -> Result<()> {
    venue::set_up(sender.slot(), u64::from_le_bytes(random_bytes()?), commands, may_wait)
}

/// False: some node is down, or has another configuration.
fn wait_for_agreement(node: &NodeHandle, may_wait: &mut dyn FnMut() -> Result<()>) -> Result<bool> {
    let timeout = AGREEMENT_TIMEOUT
        + node.cluster_view().map_or(Duration::ZERO, |view| view.election_timeout());
    let began = Instant::now();
    while !node.is_same_venue() {
        if began.elapsed() > timeout {
            return Ok(false);
        }
        may_wait()?;
    }
    Ok(true)
}

/// A keyed hash of the configured API secrets and FIX senders.
fn secrets_hash(start: &Startup<'_>, sealer: &Sealer) -> Result<u64> {
    let mut parts = vec![b"configured secrets".to_vec()];
    for settings in start.config.venue.keys.iter().filter_map(|key| key.settings.as_ref()) {
        if let Material::Secret(secret) = &settings.material {
            parts.push(secret.as_bytes().to_vec());
        }
        if !settings.fix_senders.is_empty() {
            parts.push(settings.fix_senders.join(b""));
        }
    }
    let parts = Vec::from_iter(parts.iter().map(Vec::as_slice));
    sealer.digest(&parts).map(u64::from_le_bytes)
}

/// A hash of the configured venue, independent of the state. Secrets are left out, because sealing gives
/// different bytes each time.
fn venue_hash(start: &Startup<'_>, sealer: &Sealer) -> Result<u64> {
    let mut hash = RollingHash::default();
    let mirrored = start.sources.as_ref().map_or(&[][..], |it| &it.instruments);
    for command in plan(&start.config, &VenueState::default(), sealer)?.commands() {
        let mut command = command.clone();
        // Each node has asked the venue at another time.
        let defined = match &mut command {
            Command::DefineInstrument(it) => Some(&mut it.definition),
            Command::DefineContract(it) => Some(&mut it.definition),
            _ => None,
        };
        if let Some(it) =
            defined.filter(|it| mirrored.iter().any(|mirror| mirror.symbol == it.symbol))
        {
            *it = InstrumentDefinition::open(it.symbol, it.base, it.quote);
        }
        if let Command::AddKey(add) = &mut command
            && add.kind == KeyKind::Hmac
        {
            add.material = Bytes::EMPTY;
        }
        // The previous release hashes such a calendar in this form, and the members must agree.
        if let Command::SetTradingCalendar(set) = &command
            && set.calendar.is_weekly_in_utc()
        {
            let entries = set.calendar.entries;
            command = SetCalendar { envelope: set.envelope, symbol: set.symbol, entries }.into();
        }
        let mut record = Vec::new();
        command.encode(&mut record);
        hash.add(&record);
    }
    for instrument in &start.config.venue.instruments {
        if let Some(generated) = instrument.prices.generated() {
            let model = first_model(&instrument.definition, generated, Stamp(0));
            let mut record = Vec::new();
            set_model(instrument.definition.symbol, model).encode(&mut record);
            hash.add(&record);
        }
    }
    for &Mirror { symbol, policy, .. } in &start.config.venue.mirrors {
        // A table for all symbols without policies equals none.
        if !symbol.is_empty() || policy != MirrorPolicy::CONSERVATIVE {
            let set =
                SetMirror { envelope: Envelope::INTERNAL, symbol, account: Text::EMPTY, policy };
            let mut record = Vec::new();
            Command::from(set).encode(&mut record);
            hash.add(&record);
        }
    }
    Ok(hash.0)
}
