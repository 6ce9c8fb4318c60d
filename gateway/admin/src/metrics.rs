//! `GET /metrics`: the exchange's counters and status, for Prometheus (docs/reference/metrics.md).
//!
//! Only commands are counted just for this endpoint. Every other metric is read from its source on request.

mod catalog;

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::UNIX_EPOCH;

use axum::http::header::{ACCEPT, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use gateway_core::Gateway;
use gateway_core::latency::{STAGES, Totals};
use gateway_core::state::host::{NodeState, ReportState};
use gateway_core::state::venues::LogState;
use gateway_core::state::{NodeFaults, Views};
use gateway_fix::metrics::Counts;
use marketdata::{ObiDepths, RATIO_DECIMALS};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, MetricEncoder, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;
use protocol::{Command, FeedState};
use status::{
    ClusterState, FanoutState, FollowState, ItchState, SiteRole, SiteState, StandbyState,
};

use catalog::{Description, describe};

const PREFIX: &str = "outcry";
/// The content types of the Prometheus text format and of OpenMetrics.
const PROMETHEUS: &str = "text/plain; version=0.0.4; charset=utf-8";
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

type Labels = Vec<(&'static str, String)>;

/// One metric, with a value for each set of labels.
#[derive(Debug)]
struct Metric {
    name: &'static str,
    help: &'static str,
    /// It only rises.
    is_counter: bool,
    values: Vec<(Labels, f64)>,
}

#[derive(Debug, Default)]
struct MetricSet(Vec<Metric>);

impl MetricSet {
    fn add(&mut self, name: &'static str, value: impl Value) {
        self.each(name, std::iter::once((Vec::new(), value)));
    }

    /// The name of a counter is given without its `_total`.
    fn each<V: Value>(&mut self, name: &'static str, values: impl Iterator<Item = (Labels, V)>) {
        let values: Vec<_> = values.map(|(labels, value)| (labels, value.float())).collect();
        let Description { help, is_counter } = describe(name);
        // A metric without values is omitted, because its labels are unknown.
        if !values.is_empty() {
            self.0.push(Metric { name, help, is_counter, values });
        }
    }
}

/// A metric's value. Floats are fine, because no prices or amounts are exported.
trait Value {
    fn float(self) -> f64;
}

/// Returns the value of a number with this many decimal places.
fn fixed(units: i64, decimals: u32) -> f64 {
    units as f64 / 10_u64.pow(decimals) as f64
}

impl Value for u64 {
    fn float(self) -> f64 {
        self as f64
    }
}

impl Value for usize {
    fn float(self) -> f64 {
        self as f64
    }
}

impl Value for bool {
    fn float(self) -> f64 {
        f64::from(u8::from(self))
    }
}

impl Value for f64 {
    fn float(self) -> f64 {
        self
    }
}

impl Collector for MetricSet {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        for Metric { name, help, is_counter, values } in &self.0 {
            let kind = if *is_counter { MetricType::Counter } else { MetricType::Gauge };
            let mut figure = encoder.encode_descriptor(name, help, None, kind)?;
            for (labels, value) in values {
                match labels.is_empty() {
                    // Else an empty pair of braces would follow the name.
                    true => put(&mut figure, *is_counter, *value)?,
                    false => put(&mut figure.encode_family(labels)?, *is_counter, *value)?,
                }
            }
        }
        Ok(())
    }
}

fn put(figure: &mut MetricEncoder<'_>, is_counter: bool, value: f64) -> fmt::Result {
    match is_counter {
        true => figure.encode_counter::<[(&str, &str); 0], _, u64>(&value, None),
        false => figure.encode_gauge(&value),
    }
}

/// The upper bounds of the histogram buckets, in nanoseconds.
const BUCKETS_NS: [u64; 22] = [
    1_000,
    2_500,
    5_000,
    10_000,
    25_000,
    50_000,
    100_000,
    250_000,
    500_000,
    1_000_000,
    2_500_000,
    5_000_000,
    10_000_000,
    25_000_000,
    50_000_000,
    100_000_000,
    250_000_000,
    500_000_000,
    1_000_000_000,
    2_500_000_000,
    5_000_000_000,
    10_000_000_000,
];

/// Latency histograms of requests with a command: per stage, and end to end.
#[derive(Debug)]
struct LatencyHistograms(Totals);

impl Collector for LatencyHistograms {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let (stages, whole) = self.0.split_at(STAGES.len().min(self.0.len()));
        let help = describe("stage_seconds").help;
        let kind = MetricType::Histogram;
        let mut figure = encoder.encode_descriptor("stage_seconds", help, None, kind)?;
        for (stage, total) in STAGES.into_iter().zip(stages) {
            histogram(&mut figure.encode_family(&[("stage", stage)])?, total)?;
        }
        let help = describe("request_seconds").help;
        let mut figure = encoder.encode_descriptor("request_seconds", help, None, kind)?;
        whole.iter().try_for_each(|total| histogram(&mut figure, total))
    }
}

fn histogram(
    figure: &mut MetricEncoder<'_>,
    (sum, counts): &(u64, Vec<(u64, u64)>),
) -> fmt::Result {
    let mut buckets: Vec<(f64, u64)> = BUCKETS_NS.iter().map(|end| (seconds(*end), 0)).collect();
    buckets.push((f64::INFINITY, 0));
    for (ns, count) in counts {
        let at = BUCKETS_NS.partition_point(|end| end < ns);
        buckets[at].1 += count;
    }
    let count = counts.iter().map(|(_, count)| count).sum();
    figure.encode_histogram::<[(&str, &str); 0]>(seconds(*sum), count, &buckets, None)
}

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}

/// Handles one request. `latencies` is `None` if latency is not measured.
pub(crate) fn handle(
    gateway: &Gateway,
    fix: Option<&gateway_fix::metrics::Metrics>,
    latencies: Option<Totals>,
    headers: &HeaderMap,
) -> Response {
    let accepted = headers.get_all(ACCEPT).iter().filter_map(|it| it.to_str().ok());
    let is_open = accepted.into_iter().any(|it| it.contains("application/openmetrics-text"));
    let mut registry = Registry::default();
    // Dashboards expect these under the same names in every program.
    registry.register_collector(Box::new(process()));
    let prefixed = registry.sub_registry_with_prefix(PREFIX);
    prefixed.register_collector(Box::new(collect(gateway, fix)));
    if let Some(latencies) = latencies {
        prefixed.register_collector(Box::new(LatencyHistograms(latencies)));
    }
    let mut whole = String::new();
    if text::encode(&mut whole, &registry).is_err() {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    }
    let (body, kind) = match is_open {
        true => (whole, OPEN_METRICS),
        false => (as_prometheus(&whole), PROMETHEUS),
    };
    let mut response = Response::new(body.into());
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}

/// Converts to the Prometheus text format, where a counter's header lines include `_total` and there is no `#
/// EOF`.
fn as_prometheus(open_metrics: &str) -> String {
    let mut text = String::with_capacity(open_metrics.len());
    let mut help = "";
    for line in open_metrics.lines().filter(|line| *line != "# EOF") {
        let heading = line.strip_prefix("# TYPE ").and_then(|it| it.split_once(' '));
        match heading {
            None if line.starts_with("# HELP ") => {
                help = line.splitn(4, ' ').nth(3).unwrap_or_default();
            }
            None => text += &format!("{line}\n"),
            Some((name, kind)) => {
                let end = if kind == "counter" { "_total" } else { "" };
                text += &format!("# HELP {name}{end} {help}\n# TYPE {name}{end} {kind}\n");
            }
        }
    }
    text
}

/// Collects all current metrics.
fn collect(gateway: &Gateway, fix_counts: Option<&gateway_fix::metrics::Metrics>) -> MetricSet {
    let mut metrics = MetricSet::default();
    node(&mut metrics, gateway);
    connections(&mut metrics, gateway);
    tls(&mut metrics, gateway);
    if let Some(state) = gateway.host.cluster_state() {
        cluster(&mut metrics, &state);
    }
    if let Some(control) = &gateway.host.site {
        site(&mut metrics, &control.state());
    }
    if let Some(status) = &gateway.host.fanout {
        fanout(&mut metrics, &status.state(), &gateway.host.node.state());
    }
    if let Some(status) = &gateway.host.itch {
        itch(&mut metrics, &status.state(), &gateway.host.node.state());
    }
    reports(&mut metrics, &gateway.host.store.reports());

    if let Some(counts) = fix_counts {
        fix(&mut metrics, counts);
    }
    let apart = gateway.clock_apart_ms() as f64 / 1_000.0;
    metrics.add("clock_apart_seconds", apart);
    metrics.add("pending_requests", gateway.pending_count());
    let max = gateway.options.pending_max;
    metrics.add("pending_requests_max", max);
    let lag = gateway.view_queue.lag(gateway.orders(0).state.sequence);
    metrics.add("view_lag_commands", lag);
    let core = gateway.current_views().unwrap_or_else(|_| gateway.views());
    let bans = gateway.shared.limits().bans(core.now()).len();
    metrics.add("bans", bans);
    market(&mut metrics, &core.views);
    feeds(&mut metrics, &core.views);
    metrics
}

fn process() -> MetricSet {
    let mut metrics = MetricSet::default();
    metrics.add("process_start_time_seconds", seconds(platform::process::started_at_ns()));
    let [in_user_space, in_kernel] = platform::process::cpu_times();
    metrics.add("process_cpu_seconds", (in_user_space + in_kernel).as_secs_f64());
    metrics.add("process_resident_memory_bytes", platform::process::memory_bytes());
    for (name, value) in [
        ("process_virtual_memory_bytes", platform::process::virtual_memory_bytes()),
        ("process_open_fds", platform::process::descriptor_count()),
        ("process_max_fds", platform::process::descriptors_max()),
        ("process_threads", platform::process::thread_count()),
    ] {
        if let Some(value) = value {
            metrics.add(name, value);
        }
    }
    metrics
}

fn tls(metrics: &mut MetricSet, gateway: &Gateway) {
    let acceptor = &gateway.options.tls;
    let Some((counts, identity)) = acceptor.counts().zip(acceptor.identity()) else { return };
    let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
    metrics.add("tls_handshakes", load(&counts.handshakes));
    let failures = [("error", &counts.failed), ("timeout", &counts.timed_out)];
    let failures = failures.map(|(why, count)| (vec![("reason", why.to_owned())], load(count)));
    metrics.each("tls_handshake_failures", failures.into_iter());
    metrics.add("tls_plain_rejected", load(&counts.forbidden));
    let expiry = identity.not_after.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    metrics.add("tls_certificate_expiry_seconds", expiry);
}

fn fix(metrics: &mut MetricSet, counts: &gateway_fix::metrics::Metrics) {
    let dialects = [("binance", &counts.binance), ("standard", &counts.standard)];
    let mut each = |name, value: fn(&Counts) -> u64| {
        let values =
            dialects.map(|(dialect, it)| (vec![("dialect", dialect.to_owned())], value(it)));
        metrics.each(name, values.into_iter());
    };
    each("fix_connections", |it| it.opened.get() - it.closed.get());
    each("fix_connections_opened", |it| it.opened.get());
    each("fix_messages_received", |it| it.received.get());
    each("fix_messages_sent", |it| it.sent.get());
    each("fix_rejects", |it| it.rejects.get());
}

fn node(metrics: &mut MetricSet, gateway: &Gateway) {
    let (host, state) = (&gateway.host, gateway.host.node.state());
    let version = vec![("version", env!("CARGO_PKG_VERSION").to_owned())];
    let build = std::iter::once((version, 1_u64));
    metrics.each("build_info", build);
    metrics.add("up", state.is_running);
    let NodeFaults { is_disk_hung: is_hung, is_data_missing, warnings, .. } = host.node.faults();
    metrics.add("data_missing", is_data_missing);
    metrics.add("node_warnings", warnings.len() as u64);
    metrics.add("disk_full", host.node.is_stalled() && !is_hung && !is_data_missing);
    metrics.add("disk_stalled", is_hung);
    metrics.add("disk_short", host.node.is_disk_low());
    if let Some((free, size)) = state.disk {
        metrics.add("disk_free_bytes", free);
        metrics.add("disk_size_bytes", size);
    }
    let stage = |name: &str| vec![("stage", name.to_owned())];
    let positions = state.cursors.iter().map(|(name, position, _)| (stage(name), *position));
    metrics.each("log_bytes", positions);
    let sequences = state.cursors.iter().map(|(name, _, sequence)| (stage(name), *sequence));
    metrics.each("log_commands", sequences);
}

fn connections(metrics: &mut MetricSet, gateway: &Gateway) {
    let (sockets, options) = (&gateway.scheduler.sockets, &gateway.options);
    metrics.add("sockets", sockets.open());
    metrics.add("sockets_max", options.sockets_max);
    metrics.add("sockets_opened", sockets.all());
    metrics.add("connections", gateway.connections());
    metrics.add("connections_max", options.connections_max);
    metrics.add("unsent_bytes", gateway.unsent.held());
    metrics.add("unread_bytes", gateway.scheduler.unread.held());
}

fn market(metrics: &mut MetricSet, views: &Views) {
    let commands = views.counts.commands().map(|(kind, count)| {
        let name = Command::kind_name(kind).unwrap_or("unknown");
        (vec![("kind", name.to_owned())], count)
    });
    metrics.each("commands", commands);
    let rejected = views.counts.rejected.iter();
    let rejected =
        rejected.map(|(reason, count)| (vec![("reason", format!("{reason:?}"))], *count));
    metrics.each("refusals", rejected);
    let trades = views.market.all_instruments().map(|instrument| {
        let last = instrument.trades.last().map_or(0, |trade| trade.id.0);
        (vec![("symbol", instrument.symbol().to_owned())], last)
    });
    metrics.each("trades", trades);
    let wrong =
        views.market.all_instruments().filter(|it| views.has_wrong_order_book(it.id)).count();
    metrics.add("order_books_wrong", wrong);
}

fn cluster(metrics: &mut MetricSet, state: &ClusterState) {
    metrics.add("cluster_has_leader", state.leader.is_some());
    metrics.add("cluster_leads", state.leader == Some(state.node));
    metrics.add("cluster_elections", state.elections);
    let pause = state.last_pause.as_secs_f64();
    metrics.add("cluster_last_pause_seconds", pause);
    let behind = state.committed.1.saturating_sub(state.applied);
    metrics.add("cluster_behind_commands", behind);
    metrics.add("cluster_split", state.split_from.is_some());
    metrics.add("cluster_rejected_nodes", state.rejections.len() as u64);
    let others = || state.members.iter().filter(|member| member.node != state.node);
    let links = others().map(|it| (vec![("node", it.node.to_string())], it.is_linked));
    metrics.each("cluster_link_up", links);
    let links = others().map(|it| (vec![("node", it.node.to_string())], it.is_encrypted));
    metrics.each("cluster_link_encrypted", links);
}

fn site(metrics: &mut MetricSet, state: &SiteState) {
    metrics.add("site_is_standby", state.role == SiteRole::Standby);
    let is_fenced = state.role == SiteRole::Fenced;
    metrics.add("site_fenced", is_fenced);
    metrics.add("site_split", state.is_split);
    if state.own.is_none() && state.standbys.is_none() {
        return;
    }
    let following = state.all_standbys().filter(|standby| standby.state == FollowState::Following);
    metrics.add("standby_following", following.count());
    let labels = |standby: &StandbyState| vec![("standby", format!("{:016x}", standby.id))];
    let lags = state.all_standbys().map(|standby| (labels(standby), standby.lag.as_secs_f64()));
    metrics.each("standby_lag_seconds", lags);
    let behind = state.all_standbys().map(|standby| (labels(standby), standby.behind_commands));
    metrics.each("standby_behind_commands", behind);
    let late = state.all_standbys().map(|standby| (labels(standby), standby.lag > state.lag_max));
    metrics.each("standby_late", late);
}

fn itch(metrics: &mut MetricSet, state: &ItchState, node: &NodeState) {
    metrics.add("itch_sending", state.is_sending);
    metrics.add("itch_last_message", state.last_message);
    if let Some((_, _, published)) = node.cursors.iter().find(|it| it.0 == "published") {
        let behind = published.saturating_sub(state.sequence);
        metrics.add("itch_behind_commands", behind);
    }
    metrics.add("itch_left_out", state.left_out);
    for (name, counts) in [
        ("itch_packets", &state.packets),
        ("itch_requests", &state.requests),
        ("itch_snapshots", &state.snapshots),
    ] {
        let values =
            counts.iter().map(|&(result, count)| (vec![("result", result.to_owned())], count));
        metrics.each(name, values);
    }
}

fn fanout(metrics: &mut MetricSet, state: &FanoutState, node: &NodeState) {
    metrics.add("fanout_publishes", state.is_publishing);
    metrics.add("fanout_connected", state.is_connected);
    let published = node.cursors.iter().find(|(name, ..)| *name == "published");
    let last = published.map_or(0, |(_, _, sequence)| *sequence);
    if state.is_publishing {
        let behind = last.saturating_sub(state.sequence);
        metrics.add("fanout_behind_commands", behind);
    }
    metrics.add("fanout_messages", state.messages);
    metrics.add("fanout_failures", state.failures);
}

fn reports(metrics: &mut MetricSet, reports: &[ReportState]) {
    let to = |report: &ReportState| vec![("to", report.name.clone())];
    let commands = reports.iter().map(|it| (to(it), it.behind_commands));
    metrics.each("report_behind_commands", commands);
    let seconds = reports.iter().map(|it| (to(it), it.behind.as_secs_f64()));
    metrics.each("report_behind_seconds", seconds);
    let late = reports.iter().map(|it| (to(it), it.is_late()));
    metrics.each("report_late", late);
}

fn feeds(metrics: &mut MetricSet, views: &Views) {
    let venues = &views.venues;
    if venues.log == LogState::Absent {
        return;
    }
    let labels = |source: &marketdata::FeedSource| {
        let definition = source.definition();
        let market = definition.market.as_str().to_owned();
        let venue = definition.venue.as_str().to_owned();
        vec![("venue", venue), ("market", market), ("symbol", source.symbol().to_owned())]
    };
    let sources = || venues.feeds.sources();
    let synced = sources().map(|it| (labels(it), venues.current(it).state == FeedState::Synced));
    metrics.each("feed_synced", synced);
    let status = || sources().filter_map(|it| Some((labels(it), it.status()?)));
    let messages = status().map(|(labels, it)| (labels, it.messages));
    metrics.each("feed_messages", messages);
    let gaps = status().map(|(labels, it)| (labels, it.gaps));
    metrics.each("feed_gaps", gaps);
    let dropped = status().map(|(labels, it)| (labels, it.dropped));
    metrics.each("feed_dropped", dropped);
    let with = |source, name, value: String| [labels(source), vec![(name, value)]].concat();
    let channels = || {
        sources().flat_map(|source| {
            venues
                .channels(source)
                .map(move |it| (with(source, "channel", it.channel.to_string()), it))
        })
    };
    let fresh = channels().map(|(labels, it)| (labels, it.state == FeedState::Synced));
    metrics.each("feed_fresh", fresh);
    let received = || channels().filter(|(_, channel)| channel.receive_ns > 0);
    let lags = received().map(|(labels, channel)| (labels, fixed(channel.lag_ns, 9)));
    metrics.each("feed_lag_seconds", lags);
    let delays =
        received().map(|(labels, channel)| (labels, fixed(channel.delay_ns.cast_signed(), 9)));
    metrics.each("feed_delay_seconds", delays);
    let imbalances = sources().flat_map(|source| {
        let signals = venues.current(source).signals(&ObiDepths::default());
        signals.into_iter().flat_map(|it| it.imbalances).filter_map(move |(depth, it)| {
            Some((with(source, "levels", depth.to_string()), fixed(it?.ratio()?.0, RATIO_DECIMALS)))
        })
    });
    metrics.each("feed_obi", imbalances);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_older_text_names_counters_in_full() {
        let open = "# HELP a_b What it is.\n# TYPE a_b counter\na_b_total{c=\"d e\"} 1\n\
                    # HELP f G.\n# TYPE f gauge\nf 2\n# EOF\n";
        let text = "# HELP a_b_total What it is.\n# TYPE a_b_total counter\na_b_total{c=\"d e\"} 1\n\
                    # HELP f G.\n# TYPE f gauge\nf 2\n";
        assert_eq!(as_prometheus(open), text);
    }

    #[test]
    fn every_metric_has_a_unique_name_and_text_stays_text() {
        let labels = vec![("symbol", "A\"\\\n".to_owned())];
        let mut metrics = MetricSet::default();
        metrics.each("trades", std::iter::once((labels, 3_u64)));
        metrics.each("refusals", std::iter::empty::<(Labels, u64)>());
        metrics.add("up", true);
        let mut registry = Registry::with_prefix(PREFIX);
        registry.register_collector(Box::new(metrics));
        let mut text = String::new();
        text::encode(&mut text, &registry).unwrap();
        let expected = "outcry_trades_total{symbol=\"A\\\"\\\\\\n\"} 3.0\n";
        assert!(text.contains(expected) && text.contains("outcry_up 1.0\n"), "{text}");
        assert!(!text.contains("refusals"), "{text}");
    }
}
