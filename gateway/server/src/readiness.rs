//! `GET /readyz`: may clients rely on this exchange now, and what is wrong with it, in words.

use axum::http::StatusCode;
use axum::response::Response;
use gateway_core::Gateway;
use gateway_core::desk::host::ReportState;
use gateway_core::desk::venues::Venues;
use gateway_core::desk::{Desk, NodeState};
use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::http::json;
use protocol::FeedState;

/// With more to do than this the engine, or the gateway that reads its events, has fallen behind: a
/// busy moment leaves less.
const BEHIND_MAX: u64 = 50_000;

/// What a start does while nobody else answers.
const STARTING: &str = "starting: the logs are checked and the views are rebuilt";

/// What is wrong, the worst first.
#[derive(Debug, Default, PartialEq, Eq)]
struct Problems {
    /// Nobody should rely on the exchange.
    grave: Vec<String>,
    /// It serves, but something beside it does not.
    slight: Vec<String>,
}

/// Before the exchange is there.
pub(crate) fn starting() -> Response {
    let body = Json::of(TimeUnit::Millisecond, |json| {
        json.text_field("state", "starting");
        json.array_field("problems", |json| json.text(STARTING));
    });
    json(StatusCode::SERVICE_UNAVAILABLE, body)
}

/// Answers one request.
pub(crate) fn answer(gateway: &Gateway) -> Response {
    let (node, desk) = (gateway.host.node.state(), gateway.desk());
    let mut problems = Problems::default();
    problems.of_node(gateway, &desk, &node);
    problems.of_feeds(&desk.views.venues);
    problems.of_reports(&gateway.host.store.reports());
    let apart = desk.clock_apart_ms();
    drop(desk);
    let Problems { grave, slight } = &problems;
    let state = grave.first().map_or("ready", String::as_str);
    let body = Json::of(TimeUnit::Millisecond, |json| {
        json.text_field("state", state);
        if !(grave.is_empty() && slight.is_empty()) {
            json.array_field("problems", |json| {
                grave.iter().chain(slight).for_each(|problem| json.text(problem));
            });
        }
        // A clock that was set back: stored time comes nearer by 5 ms a second.
        if apart != 0 {
            json.number_field("clockApartMs", apart);
        }
    });
    let is_ready = grave.is_empty();
    json(if is_ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, body)
}

impl Problems {
    fn of_node(&mut self, gateway: &Gateway, desk: &Desk, node: &NodeState) {
        let host = &gateway.host;
        let mut tell = |is_so: bool, what: &str| {
            if is_so {
                self.grave.push(what.to_owned());
            }
        };
        let is_stalled = host.node.is_stalled();
        tell(is_stalled, "halted: the disk is full; it goes on when there is room");
        let is_short = host.node.is_short() && !is_stalled;
        tell(is_short, "halted: the disk is full; cancels and queries go on");
        tell(desk.is_draining, "draining");
        // At the end it stops, too.
        let has_failed = !node.is_running && !desk.is_draining;
        tell(has_failed, "halted: the node has failed, its log says why");
        if let Some(why) = host.cluster_state().and_then(|it| it.is_not_ready()) {
            tell(true, &why);
        }
        let at = |name: &str| node.cursors.iter().find(|it| it.0 == name).map_or(0, |it| it.2);
        let unexecuted = at("committed").saturating_sub(at("applied"));
        if unexecuted > BEHIND_MAX {
            let what = format!("behind: the engine has {unexecuted} commands to execute");
            tell(true, &what);
        }
        let unread = at("published").saturating_sub(desk.views.sequence.0);
        if unread > BEHIND_MAX {
            let what = format!("behind: the gateway has events of {unread} commands to read");
            tell(true, &what);
        }
        let (pending, max) = (desk.pending.len(), desk.options.pending_max);
        if pending >= max {
            self.slight.push(format!("busy: {pending} requests wait, new ones get -1008"));
        }
    }

    /// It serves all the same, but the log is kept for them, and grows.
    fn of_reports(&mut self, reports: &[ReportState]) {
        for late in reports.iter().filter(|it| it.is_late()) {
            let minutes = late.behind.as_secs() / 60;
            let what =
                format!("report: {} is {minutes} minutes behind, and the log grows", late.name);
            self.slight.push(what);
        }
    }

    fn of_feeds(&mut self, venues: &Venues) {
        if let Some(why) = &venues.problem {
            self.slight.push(format!("feed: its log cannot be read: {why}"));
        }
        for source in venues.feeds.sources() {
            let (state, definition) = (venues.state(source), source.definition());
            if state == FeedState::Synced {
                continue;
            }
            let (venue, market) = (definition.venue.as_str(), definition.market.as_str());
            let (symbol, state) = (source.symbol(), state.as_str());
            let mut what = format!("feed: {venue} {market} {symbol} is {state}");
            match venues.reason(source) {
                "" => {}
                why => what += &format!(": {why}"),
            }
            self.slight.push(what);
        }
    }
}
