//! `GET /metrics`: the exchange's counters and status, for Prometheus (docs/reference/metrics.md).
//!
//! Only commands are counted just for this endpoint. Every other metric is read from its source on request.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::UNIX_EPOCH;

use axum::http::header::{ACCEPT, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use gateway_core::Gateway;
use gateway_core::latency::{STAGES, Totals};
use gateway_core::state::host::{NodeState, ReportState};
use gateway_core::state::venues::LogState;
use gateway_core::state::{NodeFaults, Views};
use gateway_core::wire::http;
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
    fn gauge(&mut self, name: &'static str, help: &'static str, value: impl Value) {
        let values = vec![(Vec::new(), value.float())];
        self.0.push(Metric { name, help, is_counter: false, values });
    }

    fn counter(&mut self, name: &'static str, help: &'static str, value: u64) {
        let values = vec![(Vec::new(), value.float())];
        self.0.push(Metric { name, help, is_counter: true, values });
    }

    fn each<V: Value>(
        &mut self,
        name: &'static str,
        help: &'static str,
        is_counter: bool,
        values: impl Iterator<Item = (Labels, V)>,
    ) {
        let values: Vec<_> = values.map(|(labels, value)| (labels, value.float())).collect();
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

/// A number with this many decimal places.
struct Fixed(i64, u32);

impl Value for Fixed {
    fn float(self) -> f64 {
        self.0 as f64 / 10_u64.pow(self.1) as f64
    }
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
        let help = "Latency of each stage of a request with a command";
        let kind = MetricType::Histogram;
        let mut figure = encoder.encode_descriptor("stage_seconds", help, None, kind)?;
        for (stage, total) in STAGES.into_iter().zip(stages) {
            histogram(&mut figure.encode_family(&[("stage", stage)])?, total)?;
        }
        let help = "Latency from a request with a command to its response";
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
    let mut registry = Registry::with_prefix(PREFIX);
    registry.register_collector(Box::new(collect(gateway, fix)));
    if let Some(latencies) = latencies {
        registry.register_collector(Box::new(LatencyHistograms(latencies)));
    }
    let mut whole = String::new();
    if text::encode(&mut whole, &registry).is_err() {
        return http::empty(StatusCode::INTERNAL_SERVER_ERROR);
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
    metrics.gauge("clock_apart_seconds", "How far log time is ahead of the clock", apart);
    metrics.gauge(
        "pending_requests",
        "Requests that wait for their command",
        gateway.pending_count(),
    );
    let max = gateway.options.pending_max;
    metrics.gauge("pending_requests_max", "The limit above which more are rejected", max);
    let lag = gateway.view_queue.lag(gateway.orders(0).state.sequence);
    metrics.gauge("view_lag_commands", "Commands that the view thread has yet to apply", lag);
    let core = gateway.current_views().unwrap_or_else(|_| gateway.views());
    let bans = gateway.shared.limits().bans(core.now()).len();
    metrics.gauge("bans", "Clients that are banned", bans);
    market(&mut metrics, &core.views);
    feeds(&mut metrics, &core.views);
    metrics
}

fn tls(metrics: &mut MetricSet, gateway: &Gateway) {
    let acceptor = &gateway.options.tls;
    let Some((counts, identity)) = acceptor.counts().zip(acceptor.identity()) else { return };
    let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
    metrics.counter("tls_handshakes", "TLS handshakes that succeeded", load(&counts.handshakes));
    let failures = [("error", &counts.failed), ("timeout", &counts.timed_out)];
    let failures = failures.map(|(why, count)| (vec![("reason", why.to_owned())], load(count)));
    metrics.each(
        "tls_handshake_failures",
        "TLS handshakes that failed",
        true,
        failures.into_iter(),
    );
    let help = "Connections that were rejected because they had no TLS";
    metrics.counter("tls_plain_rejected", help, load(&counts.forbidden));
    let expiry = identity.not_after.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    metrics.gauge(
        "tls_certificate_expiry_seconds",
        "Unix time at which the certificate expires",
        expiry,
    );
}

fn fix(metrics: &mut MetricSet, counts: &gateway_fix::metrics::Metrics) {
    let dialects = [("binance", &counts.binance), ("standard", &counts.standard)];
    let mut each = |name, help, is_counter, value: fn(&Counts) -> u64| {
        let values =
            dialects.map(|(dialect, it)| (vec![("dialect", dialect.to_owned())], value(it)));
        metrics.each(name, help, is_counter, values.into_iter());
    };
    each("fix_connections", "Open FIX connections", false, |it| it.opened.get() - it.closed.get());
    each("fix_connections_opened", "FIX connections that sent a message", true, |it| {
        it.opened.get()
    });
    each("fix_messages_received", "FIX messages from clients", true, |it| it.received.get());
    each("fix_messages_sent", "FIX messages to clients", true, |it| it.sent.get());
    each("fix_rejects", "FIX messages that reject a message or a request", true, |it| {
        it.rejects.get()
    });
}

fn node(metrics: &mut MetricSet, gateway: &Gateway) {
    let (host, state) = (&gateway.host, gateway.host.node.state());
    let version = vec![("version", env!("CARGO_PKG_VERSION").to_owned())];
    let build = std::iter::once((version, 1_u64));
    metrics.each("build_info", "The version that runs", false, build);
    metrics.gauge("up", "1 while the node runs, 0 after it has failed", state.is_running);
    let NodeFaults { is_disk_hung: is_hung, is_data_missing, warnings, .. } = host.node.faults();
    metrics.gauge(
        "data_missing",
        "1 while the data folder or the log is deleted or moved",
        is_data_missing,
    );
    metrics.gauge(
        "node_warnings",
        "Faults of the node that /readyz lists while it is ready",
        warnings.len() as u64,
    );
    metrics.gauge(
        "disk_full",
        "1 while nothing can be written",
        host.node.is_stalled() && !is_hung && !is_data_missing,
    );
    metrics.gauge("disk_stalled", "1 while a write or sync has hung for 5 seconds", is_hung);
    metrics.gauge("disk_short", "1 while there is room for cancels alone", host.node.is_disk_low());
    if let Some((free, size)) = state.disk {
        metrics.gauge("disk_free_bytes", "Free space where the data folder is", free);
        metrics.gauge("disk_size_bytes", "Size of that file system", size);
    }
    let stage = |name: &str| vec![("stage", name.to_owned())];
    let positions = state.cursors.iter().map(|(name, position, _)| (stage(name), *position));
    metrics.each("log_bytes", "How far each stage has come in its log", true, positions);
    let sequences = state.cursors.iter().map(|(name, _, sequence)| (stage(name), *sequence));
    metrics.each("log_commands", "The last command of each stage", true, sequences);
}

fn connections(metrics: &mut MetricSet, gateway: &Gateway) {
    let (sockets, options) = (&gateway.scheduler.sockets, &gateway.options);
    metrics.gauge("sockets", "Open sockets of all kinds", sockets.open());
    metrics.gauge("sockets_max", "The limit above which more are rejected", options.sockets_max);
    metrics.counter("sockets_opened", "Sockets that were opened", sockets.all());
    metrics.gauge("connections", "Open WebSockets and streams over HTTP", gateway.connections());
    metrics.gauge(
        "connections_max",
        "The limit above which more are rejected",
        options.connections_max,
    );
    metrics.gauge("unsent_bytes", "Output that clients have not read yet", gateway.unsent.held());
    metrics.gauge("unread_bytes", "Input of incomplete requests", gateway.scheduler.unread.held());
}

fn market(metrics: &mut MetricSet, views: &Views) {
    let commands = views.counts.commands().map(|(kind, count)| {
        let name = Command::kind_name(kind).unwrap_or("unknown");
        (vec![("kind", name.to_owned())], count)
    });
    metrics.each("commands", "Commands executed, as far as this process has read", true, commands);
    let rejected = views.counts.rejected.iter();
    let rejected =
        rejected.map(|(reason, count)| (vec![("reason", format!("{reason:?}"))], *count));
    metrics.each("refusals", "Commands rejected, as far as this process has read", true, rejected);
    let trades = views.market.all_instruments().map(|instrument| {
        let last = instrument.trades.last().map_or(0, |trade| trade.id.0);
        (vec![("symbol", instrument.symbol().to_owned())], last)
    });
    metrics.each("trades", "Trades since the exchange began", true, trades);
    let wrong =
        views.market.all_instruments().filter(|it| views.has_wrong_order_book(it.id)).count();
    let help = "Symbols whose order-by-order book differs from the engine's and is not published";
    metrics.gauge("order_books_wrong", help, wrong);
}

fn cluster(metrics: &mut MetricSet, state: &ClusterState) {
    metrics.gauge("cluster_has_leader", "1 while the cluster has a leader", state.leader.is_some());
    metrics.gauge("cluster_leads", "1 on the node that leads", state.leader == Some(state.node));
    metrics.counter("cluster_elections", "Leaders seen since the start", state.elections);
    let pause = state.last_pause.as_secs_f64();
    metrics.gauge(
        "cluster_last_pause_seconds",
        "Duration of the last period without a leader",
        pause,
    );
    let behind = state.committed.1.saturating_sub(state.applied);
    metrics.gauge("cluster_behind_commands", "Committed and not yet executed here", behind);
    metrics.gauge(
        "cluster_split",
        "1 while another node has another history and leader",
        state.split_from.is_some(),
    );
    let about =
        "Nodes that are duplicates, have another history, or are rejected for another reason";
    metrics.gauge("cluster_rejected_nodes", about, state.rejections.len() as u64);
    let others = || state.members.iter().filter(|member| member.node != state.node);
    let links = others().map(|it| (vec![("node", it.node.to_string())], it.is_linked));
    metrics.each("cluster_link_up", "1 while the link to that node is up", false, links);
    let links = others().map(|it| (vec![("node", it.node.to_string())], it.is_encrypted));
    let about = "1 while the link to that node is up and encrypted";
    metrics.each("cluster_link_encrypted", about, false, links);
}

fn site(metrics: &mut MetricSet, state: &SiteState) {
    metrics.gauge("site_is_standby", "1 on a standby", state.role == SiteRole::Standby);
    let is_fenced = state.role == SiteRole::Fenced;
    metrics.gauge("site_fenced", "1 after another site has taken over", is_fenced);
    metrics.gauge("site_split", "1 while another site was promoted too", state.is_split);
    if state.own.is_none() && state.standbys.is_none() {
        return;
    }
    let following = state.all_standbys().filter(|standby| standby.state == FollowState::Following);
    metrics.gauge("standby_following", "Standbys that follow the log", following.count());
    let labels = |standby: &StandbyState| vec![("standby", format!("{:016x}", standby.id))];
    let lags = state.all_standbys().map(|standby| (labels(standby), standby.lag.as_secs_f64()));
    metrics.each("standby_lag_seconds", "Time of trading that a standby may lack", false, lags);
    let behind = state.all_standbys().map(|standby| (labels(standby), standby.behind_commands));
    metrics.each("standby_behind_commands", "Commands that a standby lacks", false, behind);
    let late = state.all_standbys().map(|standby| (labels(standby), standby.lag > state.lag_max));
    metrics.each("standby_late", "1 while the lag is above standby.lag_max_ms", false, late);
}

fn itch(metrics: &mut MetricSet, state: &ItchState, node: &NodeState) {
    metrics.gauge("itch_sending", "1 on the node that sends the packets", state.is_sending);
    metrics.gauge("itch_last_message", "Number of the session's last message", state.last_message);
    if let Some((_, _, published)) = node.cursors.iter().find(|it| it.0 == "published") {
        let behind = published.saturating_sub(state.sequence);
        metrics.gauge("itch_behind_commands", "Executed and not yet translated", behind);
    }
    metrics.counter("itch_left_out", "Orders and trades that do not fit into ITCH", state.left_out);
    for (name, help, counts) in [
        ("itch_packets", "Packets of all lines", &state.packets),
        ("itch_requests", "Retransmission requests", &state.requests),
        ("itch_snapshots", "Connections of the snapshot server", &state.snapshots),
    ] {
        let values =
            counts.iter().map(|&(result, count)| (vec![("result", result.to_owned())], count));
        metrics.each(name, help, true, values);
    }
}

fn fanout(metrics: &mut MetricSet, state: &FanoutState, node: &NodeState) {
    metrics.gauge("fanout_publishes", "1 on the node that publishes", state.is_publishing);
    metrics.gauge("fanout_connected", "1 while JetStream takes messages", state.is_connected);
    let published = node.cursors.iter().find(|(name, ..)| *name == "published");
    let last = published.map_or(0, |(_, _, sequence)| *sequence);
    if state.is_publishing {
        let behind = last.saturating_sub(state.sequence);
        metrics.gauge("fanout_behind_commands", "Executed and not yet with JetStream", behind);
    }
    metrics.counter("fanout_messages", "Messages that JetStream has taken", state.messages);
    metrics.counter("fanout_failures", "Connections and messages that failed", state.failures);
}

fn reports(metrics: &mut MetricSet, reports: &[ReportState]) {
    let to = |report: &ReportState| vec![("to", report.name.clone())];
    let commands = reports.iter().map(|it| (to(it), it.behind_commands));
    metrics.each(
        "report_behind_commands",
        "Commands that a history database lacks",
        false,
        commands,
    );
    let seconds = reports.iter().map(|it| (to(it), it.behind.as_secs_f64()));
    metrics.each("report_behind_seconds", "How long the oldest of them has waited", false, seconds);
    let late = reports.iter().map(|it| (to(it), it.is_late()));
    metrics.each(
        "report_late",
        "1 while a history database lags too far: the log grows",
        false,
        late,
    );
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
    metrics.each("feed_synced", "1 while the book of the other venue is synced", false, synced);
    let status = || sources().filter_map(|it| Some((labels(it), it.status()?)));
    let messages = status().map(|(labels, it)| (labels, it.messages));
    metrics.each("feed_messages", "Messages of the other venue", true, messages);
    let gaps = status().map(|(labels, it)| (labels, it.gaps));
    metrics.each("feed_gaps", "Gaps in the messages of the other venue", true, gaps);
    let dropped = status().map(|(labels, it)| (labels, it.dropped));
    metrics.each("feed_dropped", "Messages rejected or too late", true, dropped);
    let with = |source, name, value: String| [labels(source), vec![(name, value)]].concat();
    let channels = || {
        sources().flat_map(|source| {
            venues
                .channels(source)
                .map(move |it| (with(source, "channel", it.channel.to_string()), it))
        })
    };
    let fresh = channels().map(|(labels, it)| (labels, it.state == FeedState::Synced));
    metrics.each(
        "feed_fresh",
        "1 while the book, the trades or the mark price arrive on time",
        false,
        fresh,
    );
    let received = || channels().filter(|it| it.1.receive_ns > 0);
    let lags = received().map(|(labels, it)| (labels, Fixed(it.lag_ns, 9)));
    metrics.each(
        "feed_lag_seconds",
        "Receive time minus event time of the last message",
        false,
        lags,
    );
    let delays = received().map(|(labels, it)| (labels, Fixed(it.delay_ns.cast_signed(), 9)));
    metrics.each("feed_delay_seconds", "The lag above its lowest recent value", false, delays);
    let imbalances = sources().flat_map(|source| {
        let signals = venues.current(source).signals(&ObiDepths::default());
        signals.into_iter().flat_map(|it| it.imbalances).filter_map(move |(depth, it)| {
            Some((with(source, "levels", depth.to_string()), Fixed(it?.ratio()?.0, RATIO_DECIMALS)))
        })
    });
    metrics.each("feed_obi", "Order book imbalance of a synced book", false, imbalances);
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
        metrics.each("trades", "T", true, std::iter::once((labels, 3_u64)));
        metrics.each("none", "N", true, std::iter::empty::<(Labels, u64)>());
        metrics.gauge("up", "U", true);
        let mut registry = Registry::with_prefix(PREFIX);
        registry.register_collector(Box::new(metrics));
        let mut text = String::new();
        text::encode(&mut text, &registry).unwrap();
        let expected = "outcry_trades_total{symbol=\"A\\\"\\\\\\n\"} 3.0\n";
        assert!(text.contains(expected) && text.contains("outcry_up 1.0\n"), "{text}");
        assert!(!text.contains("none"), "{text}");
    }
}
