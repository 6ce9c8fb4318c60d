//! Admin routes for the cluster: status, leadership transfer and removal of a node.

use std::sync::atomic::Ordering;
use std::time::Duration;

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Host;
use serde::Deserialize;
use status::ClusterState;

use super::request::{Admin, AdminResult, object, rejection};

/// A leadership transfer that takes longer has failed, and the old leader continues.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(2);
/// The timeout for removing a node, which takes at most two membership changes.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(8);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct OneNode {
    pub(super) node: u32,
}

const NO_CLUSTER: &str = "this node is not in a cluster: `outcry top` shows its state. `outcry cluster --demo --listen 0` \
                          starts a cluster, and `outcry docs operate/cluster-setup` explains one of your own";

pub(super) fn state_of(host: &Host) -> Result<ClusterState, ApiError> {
    host.cluster_state().ok_or_else(|| rejection(404, NO_CLUSTER))
}

/// `GET cluster` while the gateway does not serve.
pub(super) fn on_fallback(host: &Host) -> AdminResult {
    let state = state_of(host)?;
    Ok(object(|json| write_state(&state, json)))
}

/// Returns `false` on timeout.
pub(super) async fn wait_until(timeout: Duration, is_done: impl Fn() -> bool) -> bool {
    let done = async {
        while !is_done() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    tokio::time::timeout(timeout, done).await.is_ok()
}

fn check_leads(state: &ClusterState) -> Result<(), ApiError> {
    match state.leader {
        Some(leader) if leader == state.node => Ok(()),
        Some(leader) => Err(rejection(409, format!("node {leader} leads: send the request there"))),
        None => Err(rejection(409, "nobody leads")),
    }
}

impl Admin<'_> {
    fn cluster_state(&self) -> Result<ClusterState, ApiError> {
        state_of(&self.gateway.host)
    }

    /// Removes a node that is down from the cluster, and responds when it is no longer a member.
    pub(super) async fn remove_node(&self) -> AdminResult {
        let OneNode { node } = self.read()?;
        let (state, host) = (self.cluster_state()?, &self.gateway.host);
        if !state.has_majority_of_votes() {
            let text = "a removal needs a majority of the members: start one that is down, or run \
                        `outcry cluster recover --force` to go on without those";
            return Err(rejection(409, text));
        }
        check_leads(&state)?;
        let member = state.members.iter().find(|member| member.node == node);
        let member = member.ok_or_else(|| rejection(404, format!("node {node} is no member")))?;
        if member.is_linked {
            return Err(rejection(
                409,
                format!("node {node} is running, and would join again: stop it first"),
            ));
        }
        let is_removed = || {
            let state = host.cluster_state();
            let is_removed = state.is_some_and(|it| it.members.iter().all(|it| it.node != node));
            host.cluster.iter().filter(|_| !is_removed).for_each(|cluster| cluster.remove(node));
            is_removed
        };
        if !wait_until(REMOVAL_TIMEOUT, is_removed).await {
            return Err(rejection(
                409,
                format!("node {node} is still a member: try again at the leader"),
            ));
        }
        self.cluster()
    }

    pub(super) fn cluster(&self) -> AdminResult {
        let state = self.cluster_state()?;
        let visits = &self.gateway.scheduler.sockets;
        Ok(object(|json| {
            write_state(&state, json);
            json.number_field("sockets", visits.open());
            json.number_field("socketsEver", visits.all());
            let doomed = self.gateway.doomed.load(Ordering::Acquire);
            if doomed > 0 {
                json.number_field("doomed", doomed);
            }
        }))
    }

    /// Transfers the leadership, and responds when the new leader has taken over.
    pub(super) async fn lead(&self) -> AdminResult {
        let OneNode { node } = self.read()?;
        let state = self.cluster_state()?;
        if state.leader == Some(node) {
            return self.cluster();
        }
        check_leads(&state)?;
        let member = state.members.iter().find(|member| member.node == node);
        if !member.is_some_and(|member| member.has_vote && member.is_linked) {
            return Err(rejection(
                409,
                format!("node {node} cannot lead: it has no vote, or no link"),
            ));
        }
        if member.and_then(|member| member.health).is_some_and(|health| health.is_stopping) {
            return Err(rejection(409, format!("node {node} is stopping: name another one")));
        }
        if let Some(cluster) = &self.gateway.host.cluster {
            cluster.hand_over(node);
        }
        let has_moved =
            || self.gateway.host.cluster_state().is_some_and(|it| it.leader == Some(node));
        if !wait_until(HAND_OVER_TIMEOUT + state.election_timeout, has_moved).await {
            return Err(rejection(409, format!("node {node} did not take over")));
        }
        self.cluster()
    }
}

fn write_state(state: &ClusterState, json: &mut Json) {
    let role = match (state.leader, state.has_vote) {
        (Some(leader), _) if leader == state.node => "leader",
        (_, false) => "learner",
        _ => "follower",
    };
    json.number_field("node", state.node);
    json.number_field("pid", std::process::id());
    json.text_field("role", role);
    json.field_or_null("leader", state.leader, Json::number_field);
    json.number_field("term", state.term);
    json.flag_field("hasQuorum", state.leader.is_some());
    let pause = i64::try_from(state.last_pause.as_micros()).unwrap_or(i64::MAX);
    json.raw_field("lastPauseMs", &tenths(pause));
    json.number_field("elections", state.elections);
    json.object_field("committed", |json| {
        json.number_field("index", state.committed.0);
        json.number_field("sequence", state.committed.1);
    });
    json.number_field("applied", state.applied);
    json.number_field("electionTimeoutMs", state.election_timeout.as_millis() as u64);
    json.text_field("encryption", state.encryption);
    let needs_operator = state.is_duplicate || state.split_from.is_some();
    let step = state.not_ready_reason().filter(|_| needs_operator);
    let step = step.or_else(|| state.leader.is_none().then(|| state.next_step()));
    json.optional_field("nextStep", step.as_deref(), Json::text_field);
    json.texts_field("problems", state.problems());
    json.objects_field("members", &state.members, |json, member| {
        json.number_field("node", member.node);
        json.flag_field("isVoter", member.has_vote);
        json.text_field("link", if member.is_linked { "up" } else { "down" });
        if member.is_linked && member.node != state.node {
            json.flag_field("isEncrypted", member.is_encrypted);
        }
        json.field_or_null("matched", member.matched, Json::number_field);
        json.optional_field("refusal", member.rejection, Json::text_field);
        if let Some(health) = &member.health {
            json.object_field("lastFrame", |json| {
                json.number_field("term", health.log_end.0);
                json.number_field("index", health.log_end.1);
            });
            json.optional_field("disk", health.disk_fault, Json::text_field);
            json.flag_if_set("isStopping", health.is_stopping);
            if health.missing_sources > 0 {
                json.number_field("missingSources", health.missing_sources);
            }
            json.optional_field("haltedAt", health.halted_at, Json::number_field);
        }
        if let Some(report) = &member.report {
            json.raw_field("clockApartMs", &tenths(report.clock_apart_us));
            json.text_field("version", &report.version);
            json.text_field("venueHash", &format!("{:016x}", report.venue));
            if let Some((sequence, is_equal)) = report.state {
                json.object_field("stateHash", |json| {
                    json.number_field("sequence", sequence);
                    json.flag_field("isEqual", is_equal);
                });
            }
        }
    });
}

/// Microseconds as milliseconds with one decimal.
fn tenths(micros: i64) -> String {
    let tenths = micros.unsigned_abs() / 100;
    let sign = if micros < 0 && tenths > 0 { "-" } else { "" };
    format!("{sign}{}.{}", tenths / 10, tenths % 10)
}
