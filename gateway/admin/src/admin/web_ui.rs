//! Admin routes for the web UI, and the permissions of its token.

use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::http::Method;
use gateway_core::error::{self, ApiError};

use super::cluster::{OneNode, wait_until};
use super::request::{Admin, AdminResult, find, objects, rejection};

/// The timeout for the parent process to kill a node.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

/// Errors: the web UI's token does not allow this route.
pub(super) fn check(method: &Method, path: &[&str]) -> Result<(), ApiError> {
    let is_open = match (method.as_str(), path) {
        (_, ["faults", ..]) | ("GET", ["lanes" | "requests" | "problems" | "reasons"]) => true,
        ("GET" | "POST", ["clock"]) => true,
        ("GET", [name]) => {
            ["state", "accounts", "instruments", "cluster", "refusals", "latency", "ranking"]
                .contains(name)
        }
        (
            "GET",
            ["orders", _, "life"]
            | ["accounts", _, "performance" | "symbols" | "stocks"]
            | ["trace" | "accounts", _],
        )
        | ("PUT", ["instruments", _, "status" | "phase"])
        | ("DELETE", ["instruments", _, "halt"])
        | ("POST", ["cluster", "leader" | "kill"] | ["instruments", _, "move"] | ["end-of-day"]) => {
            true
        }
        _ => false,
    };
    let text = "the web UI's token does not allow this: send the admin token";
    is_open.then_some(()).ok_or_else(|| rejection(403, text))
}

impl Admin<'_> {
    /// Lists the recent rejections, newest first.
    pub(super) fn rejections(&self) -> AdminResult {
        self.allow_only(&["account"])?;
        let core = self.core()?;
        let account = self.query_param("account")?;
        let account = account.map(|name| find(&core.views, &name).map(|it| it.id)).transpose()?;
        let accounts = &core.views.accounts;
        let rejections = core.shared.console.rejections.lock();
        Ok(objects(rejections.newest(account), |json, rejection| {
            error::rejection(json, rejection, accounts)
        }))
    }

    /// Requests that a demo node be killed, and responds when it is down.
    pub(super) async fn kill(&self) -> AdminResult {
        if !self.gateway.options.kills_nodes {
            return Err(rejection(
                403,
                "only nodes of `outcry cluster --demo` are killed on request",
            ));
        }
        let OneNode { node } = self.read()?;
        let state = || self.gateway.host.cluster_state();
        let is_up = || {
            let members = state().map(|it| it.members).unwrap_or_default();
            members.iter().any(|it| it.node == node && it.is_linked)
        };
        if !is_up() {
            return Err(rejection(409, format!("node {node} does not run")));
        }
        self.gateway.doomed.store(node, Ordering::Release);
        let is_down = wait_until(KILL_TIMEOUT, || !is_up()).await;
        self.gateway.doomed.store(0, Ordering::Release);
        if !is_down {
            return Err(rejection(409, format!("node {node} still runs: was its parent ended?")));
        }
        self.cluster()
    }
}
