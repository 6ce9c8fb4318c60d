//! Latency statistics and traces as JSON, in nanoseconds.

use protocol::Stamp;

use super::bursts::BURST_WINDOWS;
use super::trace::{LatencyTrace, STAGES};
use super::windows::{LatencyStats, Quantiles, Window};
use crate::json::Json;

/// The error for an account that has no statistics of its own.
pub const TOO_MANY: &str = "this account is not measured: too many accounts are trading";
/// The event type of latency events.
pub const EVENT: &str = "latency";
/// The name of a window's last series, the end-to-end latency.
const TOTAL_SERIES: &str = "whole";

/// What a request waited for in each stage.
const WAITED_FOR: [&str; STAGES.len()] = [
    "the gateway: requests that came before it, then its own checks",
    "room in the queue to the node",
    "the node's next poll; on a follower also the hop to the leader",
    "the log: until it is as durable as configured, in a cluster on most nodes",
    "the engine, and commands that came before it",
    "its events to be written",
    "the gateway: to read the events and to write the response",
];

/// Writes the fields of all windows. `now` is the current time, as a stamp and as nanoseconds since the
/// start.
pub fn write_stats(json: &mut Json, stats: &LatencyStats, now: (Stamp, u64)) {
    json.time_field("since", time_of(0, now));
    json.number_field("leftOut", stats.left_out);
    for window in &stats.windows {
        json.object_field(window.name, |json| put_window(json, window, now));
    }
}

/// Writes the latency event, which is sent once a second.
pub fn event(json: &mut Json, it: &LatencyStats, now: (Stamp, u64)) {
    json.text_field("e", EVENT);
    json.time_field("E", now.0);
    write_stats(json, it, now);
}

fn put_window(json: &mut Json, window: &Window, now: (Stamp, u64)) {
    for (name, stage) in STAGES.into_iter().chain([TOTAL_SERIES]).zip(&window.stages) {
        json.object_field(name, |json| quantiles(json, stage));
    }
    json.object_field("bursts", |json| {
        for ((name, _), burst) in BURST_WINDOWS.into_iter().zip(&window.bursts) {
            json.object_field(name, |json| {
                json.number_field("commands", burst.commands);
                let time = (burst.commands > 0).then(|| time_of(burst.at, now));
                json.field_or_null("time", time, Json::time_field);
            });
        }
    });
}

fn quantiles(json: &mut Json, it: &Quantiles) {
    json.number_field("count", it.count);
    json.number_field("p50", it.p50);
    json.number_field("p99", it.p99);
    json.number_field("p999", it.p999);
    json.number_field("max", it.max);
}

/// Writes the fields of one request's trace.
pub fn write_trace(json: &mut Json, trace: &LatencyTrace, now: (Stamp, u64)) {
    json.number_field("sequence", trace.sequence);
    json.time_field("received", time_of(trace.received, now));
    json.number_field("whole", trace.total());
    json.number_field("commandsAhead", trace.ahead);
    json.array_field("stages", |json| {
        let ends: Vec<_> = trace.ends().collect();
        for (stage, span) in trace.spans() {
            json.object(|json| {
                json.text_field("stage", STAGES[stage]);
                json.number_field("at", ends[stage].unwrap_or(0));
                json.number_field("took", span);
                json.text_field("waitedFor", WAITED_FOR[stage]);
            });
        }
    });
}

/// Converts `at`, in nanoseconds since the start, to a stamp.
fn time_of(at: u64, (clock, noted): (Stamp, u64)) -> Stamp {
    Stamp(clock.0.saturating_sub(noted.saturating_sub(at)))
}
