//! The admin API's routes for rules and lanes (docs/reference/faults.md).

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use binance_api::routes::query_value;
use gateway_core::error::ApiError;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};
use user_input::duration;

use crate::faults::Faults;
use crate::lane::{Lane, WantedFixPorts};
use crate::rule::check::VenueNames;
use crate::rule::target::recorded_methods;
use crate::rule::{Definition, Rule};
use crate::rule_set::Entry;

const WAIT_MAX: Duration = Duration::from_secs(60);

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewLane {
    name: String,
    #[serde(default)]
    record: bool,
    #[serde(default)]
    port: u16,
    #[serde(default)]
    fix_port: u16,
    #[serde(default)]
    order_entry_port: u16,
}

impl NewLane {
    fn wanted_fix_ports(&self) -> Result<WantedFixPorts, ApiError> {
        match (self.fix_port, self.order_entry_port) {
            (0, 0) => Ok(WantedFixPorts::Any),
            (first, 0) => Ok(WantedFixPorts::ThreeFrom(first)),
            (0, port) => Ok(WantedFixPorts::OrderEntry(port)),
            _ => {
                Err(invalid("`fixPort` includes the port for order entry: remove `orderEntryPort`"))
            }
        }
    }
}

fn invalid(text: impl Into<String>) -> ApiError {
    ApiError::new(-1000, text.into())
}

fn not_found(kind: &str, list: &str) -> ApiError {
    invalid(format!("no such {kind}: GET {list} lists them")).with_status(404)
}

/// Handles a request whose path begins with `faults` or `lanes`, and returns the response's body.
pub async fn handle_admin(
    faults: &Arc<Faults>,
    verb: &str,
    path: &[&str],
    query: &str,
    body: &[u8],
) -> Result<String, ApiError> {
    let object = || {
        serde_json::from_slice::<Definition>(body)
            .map_err(|error| invalid(format!("body: {error}; send a JSON object")))
    };
    let response = match (verb, path) {
        ("GET", ["faults"]) => faults.state.rules().entries.iter().map(rule_json).collect(),
        ("PUT", ["faults", name]) => {
            let rule = Rule::parse(object()?).map_err(invalid)?;
            faults.state.gateway.current_views().map_err(|_| ApiError::shutting_down())?;
            faults.put_rule(name, rule, VenueNames::default()).map_err(invalid)?;
            faults.state.rules().get(name).map(rule_json).unwrap_or_default()
        }
        ("GET", ["faults", name]) => faults
            .state
            .rules()
            .get(name)
            .map(rule_json)
            .ok_or_else(|| not_found("rule", "faults"))?,
        ("DELETE", ["faults", name]) => {
            let removed = faults.remove_rules(|it| it.name == *name);
            removed.first().map(rule_json).ok_or_else(|| not_found("rule", "faults"))?
        }
        ("DELETE", ["faults"]) => faults.remove_rules(|_| true).iter().map(rule_json).collect(),
        ("GET", ["faults", name, "hits"]) => return hits(faults, name, query).await,
        ("GET", ["lanes"]) => faults.lanes().iter().map(|it| lane_json(it)).collect(),
        ("POST", ["lanes"]) => {
            let lane: NewLane = serde_json::from_value(object()?.into())
                .map_err(|error| invalid(format!("body: {error}")))?;
            let wanted_fix = lane.wanted_fix_ports()?;
            let added = faults.add_lane(&lane.name, lane.port, wanted_fix, lane.record).await;
            let mut json = lane_json(&*added.map_err(invalid)?);
            if lane.record {
                json["methods"] = json!(recorded_methods());
            }
            json
        }
        ("DELETE", ["lanes", name]) => faults
            .remove_lane(name)
            .await
            .then(|| json!({}))
            .ok_or_else(|| not_found("lane", "lanes"))?,
        ("GET", ["lanes", name, "record"]) => return record(faults, name, query).await,
        _ => {
            let text = format!("no {verb} of this path: see docs/reference/faults.md");
            return Err(invalid(text).with_status(404));
        }
    };
    Ok(response.to_string())
}

fn rule_json(entry: &Entry) -> Value {
    let mut json = Value::Object(entry.rule.definition.clone());
    json["name"] = json!(entry.name);
    json["matched"] = json!(entry.matched);
    json["hit"] = json!(entry.hit);
    json["ended"] = json!(entry.has_ended(Instant::now()));
    json["summary"] = json!(entry.rule.summary());
    json
}

fn lane_json(lane: &Lane) -> Value {
    let (http, ws) =
        (format!("http://127.0.0.1:{}", lane.port), format!("ws://127.0.0.1:{}", lane.port));
    let mut json =
        json!({ "name": lane.name, "http": http, "ws": ws, "record": lane.record.is_some() });
    for (kind, port) in &lane.fix_ports {
        json["fix"][kind.as_str()] = format!("127.0.0.1:{port}").into();
    }
    json
}

/// Reads the parameters `after` and `wait`.
fn paging(query: &str) -> Result<(u64, Duration), ApiError> {
    let mut names = query.split('&').filter_map(|it| it.split('=').next());
    if let Some(name) = names.find(|it| !["", "after", "wait"].contains(it)) {
        return Err(invalid(format!("there is no parameter {name:?}: use after and wait")));
    }
    let after = query_value(query, "after").map_or(Ok(0), |it| it.parse());
    let wait = query_value(query, "wait").unwrap_or_else(|| "0".to_owned());
    let wait = duration::parse(&wait).or_else(|| duration::parse(&format!("{wait}s")));
    let wait = wait.filter(|wait| *wait <= WAIT_MAX);
    Ok((
        after.map_err(|_| invalid("after: use the number of the last item that you have"))?,
        wait.ok_or_else(|| invalid(format!("wait: use 0 to {} seconds", WAIT_MAX.as_secs())))?,
    ))
}

async fn hits(faults: &Faults, name: &str, query: &str) -> Result<String, ApiError> {
    let (after, wait) = paging(query)?;
    let newer = || {
        let rules = faults.state.rules();
        let hits = &rules.get(name).ok_or_else(|| not_found("rule", "faults"))?.hits;
        let hits = Vec::from_iter(hits.after(after).map(String::as_str));
        Ok(format!("[{}]", hits.join(",")))
    };
    let first_hit = async {
        loop {
            let changed = pin!(faults.state.changed.notified());
            match newer() {
                Ok(hits) if hits == "[]" => changed.await,
                found => return found,
            }
        }
    };
    timeout(wait, first_hit).await.unwrap_or_else(|_| newer())
}

async fn record(faults: &Faults, name: &str, query: &str) -> Result<String, ApiError> {
    let (after, wait) = paging(query)?;
    let lane = faults.lane(name).ok_or_else(|| not_found("lane", "lanes"))?;
    let no_record = || invalid("this lane keeps no record: add it with \"record\": true");
    let record = lane.record.as_ref().ok_or_else(no_record)?;
    // After the timeout the page is empty.
    let _ = timeout(wait, record.newest.subscribe().wait_for(|newest| *newest > after)).await;
    Ok(record.page(after))
}
