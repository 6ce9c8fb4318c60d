//! The exchange's status and its last half minute: leader changes, and when commands were executed. The
//! `!state` stream publishes it once a second and at each change.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use binance_api::Api;
use gateway_core::calendar::opening_text;
use gateway_core::json::Json;
use gateway_core::options::Options;
use gateway_core::state::{Host, ViewCore};
use gateway_faults::Faults;
use protocol::{InstrumentStatus, Record, Stamp, command::Tick};
use status::{ClusterState, EnginePlacement, MemberState, SiteRole};

use crate::admin::{write_engine_placement, write_site};

/// The sampling interval. Each sample counts the commands since the previous one.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Without a change, the status is published after this many samples.
const QUIET_SAMPLES: u32 = 10;
/// The number of samples that are kept: half a minute.
const COUNTS_KEPT: usize = 300;
/// The number of role changes that are kept.
const CHANGES_KEPT: usize = 64;
/// The maximum number of non-trading instruments that are listed.
const STATUSES_MAX: usize = 1_000;

/// Samples the exchange's status until it stops.
pub(crate) async fn follow(spot: Arc<Api>, faults: Option<Arc<Faults>>) {
    let gateway = &spot.gateway;
    let mut watch = Watch::default();
    let mut ticks = tokio::time::interval(crate::background::background_interval(POLL_INTERVAL));
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    let mut stopping = gateway.stopping.clone();
    loop {
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => return,
            _ = ticks.tick() => {}
        }
        let cluster = gateway.host.cluster_state();
        let active_faults = faults.as_ref().map(|it| it.active_rules().len() as u64);
        watch.sample(&gateway.views(), &spot, cluster, active_faults, &gateway.options);
    }
}

/// An exchange that has nothing to do with another site leaves the field out.
fn write_sites(json: &mut Json, host: &Host) {
    let Some(site) = host.site.as_ref().map(|site| site.state()) else { return };
    if site.role != SiteRole::Primary || site.standbys.is_some() || site.is_split {
        json.object_field("site", |json| write_site(&site, json));
    }
}

protocol::text_enum! {
    /// A node's role, as seen from this node.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    enum Role {
        Leader = "leader",
        Follower = "follower",
        /// It joins and has no vote yet.
        Learner = "learner",
        Down = "down",
    }
}

impl Role {
    fn of(member: &MemberState, cluster: &ClusterState) -> Role {
        match member {
            // A node that is down may briefly still be known as the leader.
            it if !it.is_linked && it.node != cluster.node => Role::Down,
            it if cluster.leader == Some(it.node) => Role::Leader,
            MemberState { has_vote: false, .. } => Role::Learner,
            _ => Role::Follower,
        }
    }
}

/// A change of a node's role.
#[derive(Debug)]
struct Change {
    stamp: Stamp,
    node: u32,
    role: Role,
    term: u64,
    /// How long there was no leader before this one.
    pause: Option<Duration>,
}

#[derive(Debug, PartialEq, Eq)]
struct NotTrading {
    symbol: String,
    status: InstrumentStatus,
    /// When its calendar begins trading, as text.
    opens: Option<String>,
}

#[derive(Debug, Default)]
struct Watch {
    /// The time of the first sample.
    started: Option<Stamp>,
    /// The number of commands executed up to the last sample.
    executed: Option<u64>,
    counts: VecDeque<u64>,
    /// When the last of `counts` ended.
    counted: Stamp,
    roles: Vec<(u32, Role)>,
    changes: VecDeque<Change>,
    /// Instruments that do not trade.
    statuses: Vec<NotTrading>,
    /// It is read from the kernel, so only when the status is published.
    engine: Option<EnginePlacement>,
    /// The clock of a recorded market, as JSON.
    clock: Option<String>,
    /// The number of fault rules in force; `None` if fault injection is off.
    active_faults: Option<u64>,
    connections: u64,
    samples: u32,
}

impl Watch {
    fn sample(
        &mut self,
        core: &ViewCore,
        spot: &Api,
        cluster: Option<ClusterState>,
        active_faults: Option<u64>,
        options: &Options,
    ) {
        let now = core.now();
        self.started.get_or_insert(now);
        self.count(core, now);
        let has_changed = self.compare(cluster.as_ref(), now) | self.read_statuses(core);
        let clock = gateway_core::mirror::clock(&core.views.host).ok();
        let has_changed =
            has_changed || (&clock, active_faults) != (&self.clock, self.active_faults);
        (self.clock, self.active_faults) = (clock, active_faults);
        let made = spot.streams.market.lock().connections_made();
        let is_new = std::mem::replace(&mut self.connections, made) != made;
        self.samples += 1;
        if has_changed || is_new || self.samples >= QUIET_SAMPLES {
            self.samples = 0;
            self.engine = spot.gateway.host.node.state().engine;
            let sequence = core.views.sequence.0;
            spot.streams.market.lock().publish_state(|json| {
                json.object(|json| {
                    self.write(json, sequence, cluster.as_ref(), options);
                    write_sites(json, &core.views.host);
                    if let Some(staleness) = core.views.host.staleness() {
                        json.text_field("staleness", staleness.as_str());
                    }
                });
            });
        }
    }

    /// Counts the executed commands, without ticks, which only advance time.
    fn count(&mut self, core: &ViewCore, now: Stamp) {
        let kinds = core.views.counts.commands();
        let executed = kinds.filter(|(kind, _)| *kind != Tick::KIND).map(|(_, count)| count).sum();
        let before = self.executed.replace(executed).unwrap_or(executed);
        self.counts.push_back(executed - before);
        self.counted = now;
        if self.counts.len() > COUNTS_KEPT {
            self.counts.pop_front();
        }
    }

    /// Returns `true` if a node's role has changed.
    fn compare(&mut self, cluster: Option<&ClusterState>, now: Stamp) -> bool {
        let Some(cluster) = cluster else { return false };
        let roles: Vec<_> =
            cluster.members.iter().map(|it| (it.node, Role::of(it, cluster))).collect();
        let before = std::mem::replace(&mut self.roles, roles);
        for &(node, role) in self.roles.iter().filter(|it| !before.contains(it)) {
            let is_led = role == Role::Leader && !before.is_empty();
            let pause = is_led.then_some(cluster.last_pause);
            self.changes.push_back(Change { stamp: now, node, role, term: cluster.term, pause });
        }
        let excess = self.changes.len().saturating_sub(CHANGES_KEPT);
        self.changes.drain(..excess);
        self.roles != before
    }

    /// Returns `true` if an instrument's status has changed.
    fn read_statuses(&mut self, core: &ViewCore) -> bool {
        let instruments = core.views.market.all_instruments();
        let instruments =
            instruments.filter(|it| it.definition.status != InstrumentStatus::Trading);
        let mut statuses = Vec::new();
        for instrument in instruments.take(STATUSES_MAX) {
            let status = instrument.definition.status;
            let calendar = core.views.controls.calendar(instrument.id);
            let is_before_opening =
                matches!(status, InstrumentStatus::Closed | InstrumentStatus::OpeningAuction);
            let opens = if is_before_opening {
                opening_text(calendar, instrument.day, core.now())
            } else {
                None
            };
            statuses.push(NotTrading {
                symbol: instrument.definition.symbol.to_string(),
                status,
                opens,
            });
        }
        let has_changed = self.statuses != statuses;
        self.statuses = statuses;
        has_changed
    }

    fn write(
        &self,
        json: &mut Json,
        sequence: u64,
        cluster: Option<&ClusterState>,
        options: &Options,
    ) {
        json.text_field("e", "state");
        json.time_field("E", self.counted);
        json.optional_field("startTime", self.started, Json::time_field);
        json.number_field("sequence", sequence);
        json.array_field("executed", |json| self.counts.iter().for_each(|it| json.number(*it)));
        json.objects_field("statuses", &self.statuses, |json, entry| {
            let NotTrading { symbol, status, opens } = entry;
            json.text_field("symbol", symbol);
            json.text_field("status", status.as_str());
            json.optional_field("opens", opens.as_deref(), Json::text_field);
        });
        write_engine_placement(json, self.engine.as_ref());
        json.optional_field("clock", self.clock.as_deref(), Json::raw_field);
        if let Some(active) = self.active_faults {
            json.object_field("faults", |json| json.number_field("active", active));
        }
        let Some(cluster) = cluster else { return };
        json.number_field("node", cluster.node);
        json.number_field("term", cluster.term);
        json.flag_if_set("kills", options.kills_nodes);
        json.objects_field("nodes", &cluster.members, |json, member| {
            self.write_node(json, member, cluster, &options.addresses);
        });
        json.objects_field("changes", &self.changes, |json, change| change.write(json));
    }

    fn write_node(
        &self,
        json: &mut Json,
        member: &MemberState,
        cluster: &ClusterState,
        addresses: &[String],
    ) {
        json.number_field("node", member.node);
        json.text_field("role", Role::of(member, cluster).as_str());
        let has = member.matched.or(member.report.as_ref().map(|it| it.last));
        let behind = has.map(|it| cluster.committed.0.saturating_sub(it));
        let behind = behind.filter(|_| member.node != cluster.node);
        json.optional_field("behind", behind, Json::number_field);
        let index = (member.node as usize).checked_sub(1);
        if let Some(address) = index.and_then(|index| addresses.get(index)) {
            json.text_field("address", address);
        }
    }
}

impl Change {
    fn write(&self, json: &mut Json) {
        json.time_field("time", self.stamp);
        json.number_field("node", self.node);
        json.text_field("role", self.role.as_str());
        json.number_field("term", self.term);
        if let Some(pause) = self.pause {
            let micros = u64::try_from(pause.as_micros()).unwrap_or(u64::MAX);
            json.number_field("pauseUs", micros);
        }
    }
}
