//! The nodes that share the log: how they stand, and who leads.

use std::sync::atomic::Ordering;
use std::time::Duration;

use gateway_core::desk::cluster::ClusterState;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use serde::Deserialize;

use super::request::{Admin, Answered, object, refusal};

/// A hand-over that has not come about by then will not: the old leader goes on.
const HAND_OVER: Duration = Duration::from_secs(2);
const LOOK: Duration = Duration::from_millis(1);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewLeader {
    node: u32,
}

impl Admin<'_> {
    fn cluster_state(&self) -> Result<ClusterState, ApiError> {
        let state = self.gateway.host.cluster_state();
        state.ok_or_else(|| refusal(404, "this node is alone: see docs/operate.md"))
    }

    pub(super) fn cluster(&self) -> Answered {
        let state = self.cluster_state()?;
        let visits = &self.gateway.turns.visits;
        Ok(object(|json| {
            put(&state, json);
            json.number_field("sockets", visits.open());
            json.number_field("socketsEver", visits.all());
            let doomed = self.gateway.doomed.load(Ordering::Acquire);
            if doomed > 0 {
                json.number_field("doomed", doomed);
            }
        }))
    }

    /// Hands the leadership over, and answers when it has moved.
    pub(super) async fn lead(&self) -> Answered {
        let NewLeader { node } = self.read()?;
        let state = self.cluster_state()?;
        if state.leader == Some(node) {
            return self.cluster();
        }
        if state.leader != Some(state.node) {
            let text = match state.leader {
                Some(leader) => format!("node {leader} leads: ask there"),
                None => "nobody leads".to_owned(),
            };
            return Err(refusal(409, text));
        }
        let member = state.members.iter().find(|member| member.node == node);
        if !member.is_some_and(|member| member.has_vote && member.is_linked) {
            return Err(refusal(
                409,
                format!("node {node} cannot lead: it has no vote, or no link"),
            ));
        }
        if let Some(cluster) = &self.gateway.host.cluster {
            cluster.hand_over(node);
        }
        let moved = async {
            while self.gateway.host.cluster_state().is_none_or(|state| state.leader != Some(node)) {
                tokio::time::sleep(LOOK).await;
            }
        };
        let moved = tokio::time::timeout(HAND_OVER, moved).await;
        moved.map_err(|_| refusal(409, format!("node {node} did not take over")))?;
        self.cluster()
    }
}

fn put(state: &ClusterState, json: &mut Json) {
    let role = match (state.leader, state.has_vote) {
        (Some(leader), _) if leader == state.node => "leader",
        (_, false) => "learner",
        _ => "follower",
    };
    json.number_field("node", state.node);
    json.number_field("pid", std::process::id());
    json.text_field("role", role);
    number_or_null(json, "leader", state.leader.map(u64::from));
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
    json.array_field("members", |json| {
        for member in &state.members {
            json.object(|json| {
                json.number_field("node", member.node);
                json.flag_field("isVoter", member.has_vote);
                json.text_field("link", if member.is_linked { "up" } else { "down" });
                number_or_null(json, "matched", member.matched);
                if let Some(refusal) = member.refusal {
                    json.text_field("refusal", refusal);
                }
                if let Some(told) = &member.told {
                    json.raw_field("clockApartMs", &tenths(told.clock_apart_us));
                    json.text_field("version", &told.version);
                    json.text_field("venueHash", &format!("{:016x}", told.venue));
                    if let Some((sequence, is_equal)) = told.state {
                        json.object_field("stateHash", |json| {
                            json.number_field("sequence", sequence);
                            json.flag_field("isEqual", is_equal);
                        });
                    }
                }
            });
        }
    });
}

/// Microseconds as milliseconds with one decimal.
fn tenths(micros: i64) -> String {
    let tenths = micros.unsigned_abs() / 100;
    let sign = if micros < 0 && tenths > 0 { "-" } else { "" };
    format!("{sign}{}.{}", tenths / 10, tenths % 10)
}

fn number_or_null(json: &mut Json, name: &str, value: Option<u64>) {
    match value {
        Some(value) => json.number_field(name, value),
        None => json.null_field(name),
    }
}
