//! The admin API, `/admin/v1`: what an operator may do. Ours, not the venue's (docs/admin.md).
//!
//! Every change is a command like any other; the answer comes when it is in the log and applied.

mod accounts;
mod checkpoints;
mod cluster;
mod latency;
mod mirror;
mod orders;
mod page;
mod request;
mod risk;
mod rules;
mod venue;

use axum::extract::Request;
use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::Response;
use gateway_core::desk::access::{Rank, rank};
use gateway_core::error::ApiError;
use gateway_core::gateway::Gateway;
use gateway_core::options::Options;
use gateway_core::wire::http::{decode, json, refused, whole_body};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::origin::{check_operator, named_origin, show_to};
use protocol::TransferDirection;
use request::{Admin, Answered, refusal};

/// Answers one request.
pub(crate) async fn answer(gateway: &Gateway, peer: &Peer, request: Request) -> Response {
    let named = named_origin(&gateway.options, request.headers());
    let mut response = match answered(gateway, peer, request).await {
        Ok(body) => json(StatusCode::OK, body),
        Err(error) => {
            let status = StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_REQUEST);
            refused(status, &error)
        }
    };
    if let Some(origin) = named {
        show_to(&mut response, origin);
    }
    response
}

async fn answered(gateway: &Gateway, peer: &Peer, request: Request) -> Answered {
    let (parts, body) = request.into_parts();
    check_operator(&gateway.options, peer, &parts.headers)?;
    if parts.method == Method::OPTIONS {
        // A browser asks before a page may send the token.
        return Ok("{}".to_owned());
    }
    let rank = check_token(gateway, &parts.headers)?;
    let body = whole_body(&peer.conduct, gateway.options.request_bytes_max, body).await;
    let body = body.map_err(|error| ApiError { code: -1000, ..error })?;
    let path = parts.uri.path().strip_prefix("/admin/v1/").unwrap_or("");
    let path: Vec<String> =
        path.split('/').map(|it| decode(it).map(|it| it.into_owned())).collect::<Result<_, _>>()?;
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    if rank == Rank::Page {
        page::check(&parts.method, &path)?;
    }
    let query = parts.uri.query().unwrap_or("");
    let admin = Admin { gateway, body: &body, query };
    admin.route(&parts.method, &path).await
}

fn check_token(gateway: &Gateway, headers: &HeaderMap) -> Result<Rank, ApiError> {
    let Options { admin_token, page_token, .. } = &gateway.options;
    if admin_token.is_none() && page_token.is_none() {
        return Err(refusal(403, "the admin API is off: set admin.token in the configuration"));
    }
    let sent = headers.get(AUTHORIZATION).and_then(|it| it.to_str().ok()).unwrap_or("");
    let sent = sent.strip_prefix("Bearer ").unwrap_or("");
    let rank = rank(&gateway.options, gateway.host.as_ref(), sent);
    rank.ok_or_else(|| {
        refusal(401, "send the header `Authorization: Bearer TOKEN` with the admin token")
    })
}

impl Admin<'_> {
    async fn route(&self, method: &Method, path: &[&str]) -> Answered {
        match (method.as_str(), path) {
            ("GET", ["state"]) => self.state(),
            ("GET", ["accounts"]) => self.accounts(),
            ("POST", ["accounts"]) => self.define_account().await,
            ("GET", ["accounts", name]) => self.account(name),
            ("PUT", ["accounts", name]) => self.change_account(name).await,
            ("GET", ["accounts", name, "keys"]) => self.keys(Some(name)),
            ("POST", ["accounts", name, "keys"]) => self.add_key(name).await,
            ("GET", ["keys"]) => self.keys(None),
            ("PUT", ["keys", key]) => self.change_key(key).await,
            ("DELETE", ["keys", key]) => self.remove_key(key).await,
            ("POST", ["deposits"]) => self.transfer(TransferDirection::Deposit).await,
            ("POST", ["withdrawals"]) => self.transfer(TransferDirection::Withdrawal).await,
            ("GET", ["instruments"]) => self.instruments(),
            ("PUT", ["instruments", symbol, "status"]) => self.set_status(symbol).await,
            ("GET", ["instruments", symbol, "rules"]) => self.rules(symbol),
            ("PUT", ["instruments", symbol, "rules"]) => self.set_rules(symbol).await,
            ("GET", ["instruments", symbol, "calendar"]) => self.calendar(symbol),
            ("PUT", ["instruments", symbol, "calendar"]) => self.set_calendar(symbol).await,
            ("GET", ["instruments", symbol, "mirror"]) => self.mirror(symbol),
            ("PUT", ["instruments", symbol, "mirror"]) => self.set_mirror(symbol).await,
            ("GET", ["clock"]) => self.clock(),
            ("POST", ["clock"]) => self.move_clock().await,
            ("GET", ["risk"]) => self.risk(),
            ("PUT", ["risk"]) => self.set_risk().await,
            ("DELETE", ["risk"]) => self.remove_risk().await,
            ("GET", ["kill-switch"]) => self.kill_switches(),
            ("PUT", ["kill-switch"]) => self.set_kill_switch(None).await,
            ("GET", ["accounts", name, "kill-switch"]) => self.kill_switch(name),
            ("PUT", ["accounts", name, "kill-switch"]) => self.set_kill_switch(Some(name)).await,
            ("DELETE", ["orders"]) => self.cancel_all().await,
            ("PUT", ["orders", id]) => self.replace_order(id).await,
            ("GET", ["orders", id, "life"]) => self.life_of_order(id).await,
            ("GET", ["refusals"]) => self.refusals(),
            ("GET", ["latency"]) => self.latency(None).await,
            ("GET", ["accounts", name, "latency"]) => self.latency(Some(name)).await,
            ("GET", ["trace", id]) => self.trace(id).await,
            ("GET", ["cluster"]) => self.cluster(),
            ("POST", ["cluster", "kill"]) => self.kill().await,
            ("POST", ["cluster", "leader"]) => self.lead().await,
            ("POST", ["snapshot"]) => self.snapshot(),
            ("GET", ["checkpoints"]) => self.checkpoints(),
            ("POST", ["checkpoints"]) => self.add_checkpoint(),
            ("DELETE", ["checkpoints", name]) => self.remove_checkpoint(name),
            ("POST", ["checkpoints", name, "revert"]) => self.revert(name).await,
            ("GET", ["bans"]) => Ok(self.bans()),
            ("DELETE", ["bans"]) => {
                self.gateway.desk().views.limits.usage.lift_all();
                Ok("{}".to_owned())
            }
            ("DELETE", ["bans", client]) => self.lift(client),
            _ => Err(refusal(404, format!("no {method} of this path: see docs/admin.md"))),
        }
    }
}
