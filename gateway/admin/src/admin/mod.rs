//! The admin API for operators, `/admin/v1`. It is not part of Binance's API (docs/reference/admin.md).
//!
//! Every change is an ordinary command. The response is sent when it is in the log and applied.

mod accounts;
mod checkpoints;
mod cluster;
mod counterparty;
mod fill;
mod futures;
mod generated_move;
mod generated_venues;
mod latency;
mod listing;
mod mirror;
mod orders;
mod performance;
mod price_move;
mod ranking;
mod repairs;
mod request;
mod requests;
mod revert;
mod risk;
mod rounds;
mod rules;
mod short_sales;
mod standby;
mod steps;
mod test_report;
mod trading_days;
mod venue;
mod web_ui;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::Response;
use gateway_core::error::ApiError;
use gateway_core::gateway::Gateway;
use gateway_core::options::Options;
use gateway_core::state::Host;
use gateway_core::state::access::AccessLevel;
use gateway_core::wire::http::{decode, error_response, json, read_full_body};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::origin::{allow_origin, check_operator, configured_origin};
use gateway_faults::{Faults, handle_admin};
use protocol::TransferDirection;
pub(crate) use ranking::follow as follow_ranking;
pub(crate) use request::send;
use request::{Admin, AdminResult, rejection};
pub(crate) use standby::write_site;
pub(crate) use venue::write_engine_placement;

/// A request from a throttled address waits at most this long for its token check.
const THROTTLE_WAIT_MAX: Duration = Duration::from_secs(2);

/// Handles one request. `gateway` is `None` while it does not serve, and then only the routes that need no views
/// work.
pub(crate) async fn handle(
    options: &Options,
    host: &Host,
    gateway: Option<&Arc<Gateway>>,
    peer: &Peer,
    request: Request,
) -> Response {
    let named = configured_origin(options, request.headers());
    let mut response = match dispatch(options, host, gateway, peer, request).await {
        Ok(body) => json(StatusCode::OK, body),
        Err(error) => {
            let status = StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_REQUEST);
            error_response(status, &error)
        }
    };
    if let Some(origin) = named {
        allow_origin(&mut response, origin);
    }
    response
}

async fn dispatch(
    options: &Options,
    host: &Host,
    gateway: Option<&Arc<Gateway>>,
    peer: &Peer,
    request: Request,
) -> AdminResult {
    let (parts, body) = request.into_parts();
    check_operator(options, peer, &parts.headers)?;
    if parts.method == Method::OPTIONS {
        // A CORS preflight, which a browser sends before a page may send the token.
        return Ok("{}".to_owned());
    }
    let rank = check_token(options, host, peer, &parts.headers).await?;
    let body = read_full_body(&peer.fairness, options.request_bytes_max, body).await;
    let body = body.map_err(|error| ApiError { code: -1000, ..error })?;
    let path = parts.uri.path().strip_prefix("/admin/v1/").unwrap_or("");
    let path: Vec<String> =
        path.split('/').map(|it| decode(it).map(|it| it.into_owned())).collect::<Result<_, _>>()?;
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    if rank == AccessLevel::WebUi {
        web_ui::check(&parts.method, &path)?;
    }
    let faults = parts.extensions.get::<Option<Arc<Faults>>>().and_then(Option::as_ref);
    match (parts.method.as_str(), &path[..], gateway) {
        ("POST", ["cluster", "skip"], _) => repairs::skip(host, &body).await,
        ("POST", ["cluster", "recover"], _) => repairs::recover(host, &body).await,
        ("GET", ["cluster"], None) => cluster::on_fallback(host),
        (.., None) => {
            Err(ApiError::new(-1016, "The exchange does not serve: see /readyz.").with_status(503))
        }
        (verb, ["faults" | "lanes", ..], _) => {
            let text = "fault injection is off: start the exchange with --set faults.enabled=true";
            let faults = faults.ok_or_else(|| rejection(403, text))?;
            handle_admin(faults, verb, &path, parts.uri.query().unwrap_or(""), &body).await
        }
        ("POST", ["accounts", name, "report"], Some(gateway)) => {
            Admin { gateway, body: &body, query: "" }.test_report(faults, name).await
        }
        (.., Some(gateway)) => {
            let admin = Admin { gateway, body: &body, query: parts.uri.query().unwrap_or("") };
            if needs_current_state(&parts.method, &path) {
                admin.wait_for_other_nodes().await?;
            }
            admin.route(&parts.method, &path).await
        }
    }
}

/// Whether the route reads or changes the replicated state. The others are about this node, and work without
/// a majority.
fn needs_current_state(method: &Method, path: &[&str]) -> bool {
    match path {
        ["accounts", _, "latency"] => false,
        ["checkpoints", ..] => method == Method::POST,
        [first, ..] => [
            "accounts",
            "keys",
            "deposits",
            "withdrawals",
            "instruments",
            "end-of-day",
            "fees",
            "margin",
            "risk",
            "kill-switch",
            "orders",
            "ranking",
        ]
        .contains(first),
        [] => false,
    }
}

async fn check_token(
    options: &Options,
    host: &Host,
    peer: &Peer,
    headers: &HeaderMap,
) -> Result<AccessLevel, ApiError> {
    if options.admin_token.is_none() && options.web_ui_token.is_none() {
        return Err(rejection(403, "the admin API is off: set admin.token in the configuration"));
    }
    let sent = headers.get(AUTHORIZATION).and_then(|it| it.to_str().ok()).unwrap_or("");
    let sent = sent.strip_prefix("Bearer ").unwrap_or("");
    let gives_up_at = Instant::now() + THROTTLE_WAIT_MAX;
    let rank = loop {
        match host.tokens.access_level(options, peer.address.ip(), sent) {
            Err(it) if Instant::now() + it.retry_after < gives_up_at => {
                tokio::time::sleep(it.retry_after).await;
            }
            outcome => break outcome?,
        }
    };
    rank.ok_or_else(|| {
        rejection(401, "send the header `Authorization: Bearer TOKEN` with the admin token")
    })
}

impl Admin<'_> {
    async fn route(&self, method: &Method, path: &[&str]) -> AdminResult {
        match (method.as_str(), path) {
            ("GET", ["state"]) => self.state(),
            ("GET", ["accounts"]) => self.accounts().await,
            ("POST", ["accounts"]) => self.define_account().await,
            ("GET", ["accounts", name]) => self.account(name),
            ("PUT", ["accounts", name]) => self.change_account(name).await,
            ("GET", ["accounts", name, "performance"]) => self.performance(name).await,
            ("GET", ["accounts", name, "symbols"]) => self.recent_symbols(name),
            ("GET", ["accounts", name, "stocks"]) => self.stocks(name),
            ("GET", ["accounts", name, "keys"]) => self.keys(Some(name)).await,
            ("POST", ["accounts", name, "keys"]) => self.add_key(name).await,
            ("GET", ["ranking"]) => self.ranking().await,
            ("POST", ["ranking", "accounts"]) => self.add_ranked_accounts().await,
            ("POST", ["ranking", "reset"]) => self.reset_accounts().await,
            ("GET", ["keys"]) => self.keys(None).await,
            ("PUT", ["keys", key]) => self.change_key(key).await,
            ("DELETE", ["keys", key]) => self.remove_key(key).await,
            ("POST", ["deposits"]) => self.transfer(TransferDirection::Deposit).await,
            ("POST", ["withdrawals"]) => self.transfer(TransferDirection::Withdrawal).await,
            ("GET", ["instruments"]) => self.instruments(),
            ("GET", ["instruments", symbol]) => self.instrument(symbol),
            ("PUT", ["instruments", symbol]) => self.set_filters(symbol).await,
            ("POST", ["instruments", symbol, "delist"]) => self.delist(symbol).await,
            ("DELETE", ["instruments", symbol, "delist"]) => self.withdraw_delisting(symbol).await,
            ("PUT", ["fees"]) => self.set_fees().await,
            ("PUT", ["instruments", symbol, "status"]) => self.set_status(symbol).await,
            ("PUT", ["instruments", symbol, "phase"]) => self.set_phase(symbol).await,
            ("DELETE", ["instruments", symbol, "halt"]) => self.lift_halt(symbol).await,
            ("PUT", ["instruments", symbol, "close"]) => self.set_last_close(symbol).await,
            ("POST", ["end-of-day"]) => self.end_day().await,
            ("GET", ["margin"]) => self.margin_rates(),
            ("PUT", ["margin"]) => self.set_margin_rates().await,
            ("GET", ["instruments", symbol, "lending"]) => self.lending(symbol),
            ("PUT", ["instruments", symbol, "lending"]) => self.set_lending(symbol).await,
            ("POST", ["instruments", symbol, "recall"]) => self.recall(symbol).await,
            ("GET", ["instruments", symbol, "rules"]) => self.rules(symbol),
            ("PUT", ["instruments", symbol, "rules"]) => self.set_rules(symbol).await,
            ("GET", ["instruments", symbol, "calendar"]) => self.calendar(symbol),
            ("PUT", ["instruments", symbol, "calendar"]) => self.set_calendar(symbol).await,
            ("GET", ["instruments", symbol, "mirror"]) => self.mirror(symbol),
            ("PUT", ["instruments", symbol, "mirror"]) => self.set_mirror(symbol).await,
            ("GET", ["instruments", symbol, "prices"]) => self.prices(symbol),
            ("PUT", ["instruments", symbol, "prices"]) => self.set_prices(symbol).await,
            ("POST", ["instruments", symbol, "funding"]) => self.settle_funding(symbol).await,
            ("POST", ["instruments", symbol, "move"]) => self.move_price(symbol).await,
            ("PUT", ["venues", venue, "books", symbol]) => self.set_venue_book(venue, symbol).await,
            ("PUT", ["venues", venue, "outage"]) => self.set_venue_outage(venue).await,
            ("GET", ["accounts", name, "positions"]) => self.positions(name),
            ("PUT", ["accounts", name, "positions", of]) => self.set_position(name, of).await,
            ("POST", ["accounts", name, "positions", of, "deleverage"]) => {
                self.deleverage(name, of).await
            }
            ("PUT", ["order-ids"]) => self.skip_order_ids().await,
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
            ("DELETE", ["orders", id]) => self.cancel_order(id).await,
            ("PUT", ["orders", id]) => self.replace_order(id).await,
            ("POST", ["orders", id, "fill"]) => self.fill_order(id).await,
            ("GET", ["orders", id, "life"]) => self.audit_trail(id).await,
            ("GET", ["reasons"]) => self.close_reasons(),
            ("GET", ["refusals"]) => self.rejections(),
            ("GET", ["requests"]) => self.requests(),
            ("GET", ["problems"]) => self.problems(),
            ("GET", ["latency"]) => self.latency(None).await,
            ("GET", ["accounts", name, "latency"]) => self.latency(Some(name)).await,
            ("GET", ["trace", id]) => self.trace(id).await,
            ("GET", ["cluster"]) => self.cluster(),
            ("POST", ["cluster", "kill"]) => self.kill().await,
            ("POST", ["cluster", "leader"]) => self.lead().await,
            ("POST", ["cluster", "remove"]) => self.remove_node().await,
            ("GET", ["standby"]) => self.standby(),
            ("POST", ["standby", "promote"]) => self.promote().await,
            ("POST", ["snapshot"]) => self.snapshot(),
            ("GET", ["checkpoints"]) => self.checkpoints(),
            ("POST", ["checkpoints"]) => self.add_checkpoint(),
            ("DELETE", ["checkpoints", name]) => self.remove_checkpoint(name),
            ("POST", ["checkpoints", name, "revert"]) => self.revert(name).await,
            ("GET", ["bans"]) => Ok(self.bans()),
            ("DELETE", ["bans"]) => {
                self.gateway.shared.limits().lift_all_bans();
                Ok("{}".to_owned())
            }
            ("DELETE", ["bans", client]) => self.lift(client),
            _ => Err(rejection(
                404,
                format!("no {method} of this path: see docs/reference/admin.md"),
            )),
        }
    }
}
