//! The routes that get an exchange going again: past a command that makes the engine panic, and after a lost
//! majority. They need no views, so they also work while the node starts.

use std::time::Duration;

use gateway_core::state::Host;
use serde::Deserialize;
use status::MemberState;

use super::cluster::{state_of, wait_until};
use super::request::{AdminResult, object, read_body, rejection};
use super::standby::{Forced, write_promotion};

/// Long enough for an election between distant nodes.
const TIMEOUT: Duration = Duration::from_secs(8);
/// A new leader logs the promotion with its first tick.
const PROMOTION_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Skip {
    sequence: u64,
}

/// Logs the decision to skip a command, and responds when the engine continues.
pub(super) async fn skip(host: &Host, body: &[u8]) -> AdminResult {
    let Skip { sequence } = read_body(body)?;
    let halted_at = || host.node.faults().halted_at;
    match halted_at() {
        Some(halted) if halted == sequence => {}
        Some(halted) => {
            return Err(rejection(
                409,
                format!("the engine is halted at command {halted}, not {sequence}"),
            ));
        }
        None => {
            return Err(rejection(
                409,
                "the engine of this node is not halted: nothing can be skipped",
            ));
        }
    }
    if let Some(cluster) = host.cluster_state() {
        let has_resumed =
            |it: &&MemberState| it.is_linked && it.health.is_none_or(|it| it.executed >= sequence);
        if let Some(MemberState { node, .. }) = cluster.members.iter().find(has_resumed) {
            let text = format!(
                "node {node} may have executed command {sequence}, so it cannot be skipped: give this \
                 node the same version, or empty its folder except for secret.key"
            );
            return Err(rejection(409, text));
        }
        if cluster.leader.is_none() {
            return Err(rejection(
                409,
                "the decision needs a majority: start the other nodes first",
            ));
        }
    }
    host.node.skip_halted_command();
    if !wait_until(TIMEOUT, || halted_at() != Some(sequence)).await {
        return Err(rejection(
            504,
            "the decision is not in the log yet, and is proposed until it is: see /readyz",
        ));
    }
    Ok(object(|json| json.number_field("skipped", sequence)))
}

/// Makes the node with the longest log begin a new history, and responds when there is a leader again.
pub(super) async fn recover(host: &Host, body: &[u8]) -> AdminResult {
    let Forced { force } = read_body(body)?;
    let state = state_of(host)?;
    if state.leader.is_some() || state.has_majority_of_votes() {
        return Err(rejection(409, "the cluster has a majority: there is nothing to recover"));
    }
    if !host.node.is_leaderless() {
        return Err(rejection(409, "this node has only just lost its leader: try again"));
    }
    let node = state.longest_log().unwrap_or(state.node);
    let unknown = state.members.iter().filter(|it| it.health.is_none());
    let unknown = unknown.map(|it| it.node.to_string()).collect::<Vec<_>>().join(" and ");
    if !unknown.is_empty() && !force {
        let text = format!(
            "node {node} has the longest log of those that respond, but node {unknown} may have a longer \
             one, or still be trading. Start what you can and try again. If that is lost for good, \
             repeat with --force"
        );
        return Err(rejection(409, text));
    }
    let last_promotion = || host.site.as_ref()?.state().promotion;
    let before = last_promotion();
    host.cluster.iter().for_each(|cluster| cluster.recover_at(node));
    if !wait_until(TIMEOUT, || host.cluster_state().is_some_and(|it| it.leader.is_some())).await {
        return Err(rejection(504, format!("node {node} does not lead yet: its log says why")));
    }
    wait_until(PROMOTION_TIMEOUT, || last_promotion() != before).await;
    Ok(object(|json| {
        json.number_field("node", node);
        if let Some(promotion) = last_promotion().filter(|promotion| Some(*promotion) != before) {
            json.object_field("promotion", |json| write_promotion(&promotion, json));
        }
    }))
}
