//! `GET /readyz`: whether the exchange is ready for clients, and a description of its problems.

use axum::http::StatusCode;
use axum::response::Response;
use gateway_core::Gateway;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::host::ReportState;
use gateway_core::state::venues::Venues;
use gateway_core::state::views::Views;
use gateway_core::state::{Host, NodeFaults, NodeState, Staleness, history_storage};
use gateway_core::wire::http::json;
use gateway_faults::Faults;
use protocol::FeedState;
use status::SiteState;

/// With a larger backlog the engine, or the gateway that reads its events, has fallen behind. A short burst
/// stays below it.
const BEHIND_MAX: u64 = 50_000;

const DISK_HANGS: &str =
    "halted: a write to the disk hangs; it goes on when that ends: check the disk";

const DATA_MISSING: &str = "halted: the data folder or its log was deleted or moved. Move it back, or stop with \
                            SIGTERM and start again. If the folder is gone, a single node needs a backup, and a \
                            node of a cluster a folder with only secret.key";

const NOT_CURRENT: &str = "this node lacks what the others acknowledged seconds ago: check its links, its disk and its load";

/// The current problems, the worst first.
#[derive(Debug, Default, PartialEq, Eq)]
struct Problems {
    /// Problems that make the exchange not ready.
    errors: Vec<String>,
    /// Problems of other components, while the exchange still serves.
    warnings: Vec<String>,
}

/// Responds while the gateway does not serve. `step` is the current start-up step; `None` if the gateway
/// waits for the disk.
pub fn on_fallback(host: Option<&Host>, step: Option<&str>) -> Response {
    let mut problems = Problems::default();
    if let Some(host) = host {
        problems.of_host(host);
        // A short election is a part of every start.
        if host.node.is_leaderless() {
            problems.of_cluster(host);
        }
    }
    if step.is_none() && problems.errors.is_empty() {
        problems.errors.push(DISK_HANGS.to_owned());
    }
    let Problems { errors, warnings } = &problems;
    let body = Json::of(TimeUnit::Millisecond, |json| {
        json.text_field("state", errors.first().map_or("starting", String::as_str));
        let staleness = host.and_then(Host::staleness);
        json.optional_field("staleness", staleness.map(Staleness::as_str), Json::text_field);
        let all = errors.iter().chain(warnings).map(String::as_str);
        json.texts_field("problems", all.chain(step.filter(|_| errors.is_empty())));
    });
    json(StatusCode::SERVICE_UNAVAILABLE, body)
}

/// Handles one request.
pub(crate) fn handle(gateway: &Gateway, faults: Option<&Faults>) -> Response {
    let mut problems = Problems::default();
    problems.of_node(gateway, &gateway.host.node.state());
    problems.of_feeds(&gateway.views().views.venues);
    problems.of_candles(&gateway.views().views);
    problems.of_reports(&gateway.host.store.reports());
    let rules = faults.map(Faults::active_rules).filter(|it| !it.is_empty());
    problems
        .warnings
        .extend(rules.map(|it| format!("faults are injected by these rules: {}", it.join(", "))));
    let staleness = gateway.host.staleness();
    if let Some(staleness) = staleness {
        problems.of_staleness(staleness);
    }
    if is_starting(gateway) {
        problems.errors.push("starting".to_owned());
    }
    let apart = gateway.clock_apart_ms();
    let Problems { errors, warnings } = &problems;
    let state = errors.first().map_or("ready", String::as_str);
    let body = Json::of(TimeUnit::Millisecond, |json| {
        json.text_field("state", state);
        if !(errors.is_empty() && warnings.is_empty()) {
            json.texts_field("problems", errors.iter().chain(warnings));
        }
        json.optional_field("staleness", staleness.map(Staleness::as_str), Json::text_field);
        // After the clock was set back, the gap to log time shrinks by 5 ms a second.
        if apart != 0 {
            json.number_field("clockApartMs", apart);
        }
    });
    let is_ready = errors.is_empty();
    json(if is_ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, body)
}

fn is_starting(gateway: &Gateway) -> bool {
    let mut condition = gateway.shared.start_condition.lock();
    condition.take_if(|is_met| is_met());
    condition.is_some()
}

impl Problems {
    fn of_host(&mut self, host: &Host) {
        let NodeFaults { is_disk_hung, is_data_missing, halted_at, warnings, .. } =
            host.node.faults();
        let disk = match (is_disk_hung, host.node.is_stalled(), host.node.is_disk_low()) {
            _ if is_data_missing => Some(DATA_MISSING),
            (true, ..) => Some(DISK_HANGS),
            (_, true, _) => Some("halted: the disk is full; it goes on when there is room"),
            (.., true) => Some("halted: the disk is full; cancels and queries go on"),
            _ => None,
        };
        self.errors.extend(disk.map(str::to_owned));
        self.errors.extend(halted_at.map(|sequence| {
            format!(
                "halted: command {sequence} makes the engine panic; `outcry cluster skip {sequence}` \
                 goes on without it"
            )
        }));
        self.warnings.extend(warnings);
    }

    fn of_cluster(&mut self, host: &Host) {
        let Some(cluster) = host.cluster_state() else { return };
        self.errors.extend(cluster.not_ready_reason());
        self.warnings.extend(cluster.problems());
        if host.node.is_leaderless() {
            self.warnings.push(cluster.next_step());
        }
    }

    /// The other errors name the cause more exactly.
    fn of_staleness(&mut self, staleness: Staleness) {
        if self.errors.is_empty() {
            self.errors.push(format!("{}: {NOT_CURRENT}", staleness.as_str()));
        }
    }

    fn of_site(&mut self, host: &Host) {
        // A gateway in another process knows only the role.
        let role_only = || SiteState { role: host.node.site_role(), ..SiteState::default() };
        let site = host.site.as_ref().map_or_else(role_only, |site| site.state());
        self.errors.extend(site.not_ready_reason().map(str::to_owned));
        self.warnings.extend(site.problems());
    }

    fn of_node(&mut self, gateway: &Gateway, node: &NodeState) {
        self.of_host(&gateway.host);
        if gateway.shared.is_stopping() {
            self.errors.push("draining".to_owned());
        } else if !node.is_running {
            self.errors.push("halted: the node has failed, its log says why".to_owned());
        }
        self.of_cluster(&gateway.host);
        self.of_site(&gateway.host);
        self.warnings.extend(gateway.host.itch.as_ref().and_then(|itch| itch.state().problem));
        self.warnings
            .extend(gateway.host.fanout.as_ref().and_then(|fanout| fanout.state().problem));
        self.warnings.extend(history_storage::damage().map(str::to_owned));
        let at = |name: &str| node.cursors.iter().find(|it| it.0 == name).map_or(0, |it| it.2);
        let unexecuted = at("committed").saturating_sub(at("applied"));
        if unexecuted > BEHIND_MAX {
            let what = format!("behind: the engine has {unexecuted} commands to execute");
            self.errors.push(what);
        }
        let unread = at("published").saturating_sub(gateway.views().views.sequence.0);
        if unread > BEHIND_MAX {
            let what = format!("behind: the gateway has events of {unread} commands to read");
            self.errors.push(what);
        }
        let (pending, max) = (gateway.pending_count(), gateway.options.pending_max);
        if pending >= max {
            self.warnings.push(format!("busy: {pending} requests wait, new ones get -1008"));
        }
    }

    /// A lagging history database does not stop the exchange, but the log is retained for it, and grows.
    fn of_reports(&mut self, reports: &[ReportState]) {
        for late in reports.iter().filter(|it| it.is_late()) {
            let minutes = late.behind.as_secs() / 60;
            let what =
                format!("report: {} is {minutes} minutes behind, and the log grows", late.name);
            self.warnings.push(what);
        }
    }

    /// A venue that cannot be reached must not keep the node out of service.
    fn of_candles(&mut self, views: &Views) {
        for (symbol, missing) in &views.missing_candles {
            if missing.is_starting {
                self.errors.push(format!("starting: the candles of {symbol} are being downloaded"));
            } else if !missing.failing.is_empty() {
                let intervals =
                    Vec::from_iter(missing.failing.iter().map(|interval| interval.as_str()));
                self.warnings.push(format!(
                    "mirror: {symbol} has no candles of {}, because their download fails",
                    intervals.join(", ")
                ));
            }
        }
    }

    fn of_feeds(&mut self, venues: &Venues) {
        if let Some(why) = &venues.problem {
            self.warnings.push(format!("feed: its log cannot be read: {why}"));
        }
        for source in venues.feeds.sources() {
            let (state, definition) = (venues.current(source).state, source.definition());
            if state == FeedState::Synced {
                let broken = venues
                    .channels(source)
                    .filter(|channel| matches!(channel.state, FeedState::Stale | FeedState::Down));
                self.warnings.extend(broken.map(|broken| {
                    format!("feed: {} {}: {}", source.name(), broken.channel, broken.reason)
                }));
                continue;
            }
            let (venue, market) = (definition.venue.as_str(), definition.market.as_str());
            let (symbol, state) = (source.symbol(), state.as_str());
            let mut what = format!("feed: {venue} {market} {symbol} is {state}");
            match venues.current(source).reason {
                "" => {}
                why => what += &format!(": {why}"),
            }
            self.warnings.push(what);
        }
    }
}
