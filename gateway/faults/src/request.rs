//! The effect of rules on one request, over REST, the WebSocket API and FIX alike.

use std::sync::Arc;
use std::time::Duration;

use binance_api::params::Params;
use binance_api::request::deadline;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::request_log::{self, Entry, RawParams, RawText, joined};
use gateway_core::state::OrderState;
use gateway_core::state::limits::{ClientId, PeerId, RateLimitUsage};
use gateway_core::state::stale::RequestFaults;
use marketdata::mirror::ClockRequest;
use methods::Method;
use protocol::{ApiKey, MILLISECOND_NS, Stamp};
use serde_json::Value;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, sleep_until};

use crate::hits::{HitDetails, LogPosition, response_fields};
use crate::injected::Injected;
use crate::latency::Arrival;
use crate::rewrite::{add_unknown_fields, shift_server_time};
use crate::rule::describe;
use crate::rule::target::batch_orders;
use crate::rule::target::is_public;
use crate::rule::types::{Action, Cut, Executed, Via};
use crate::rule_set::{Allows, Kind, Plan, Subject};
use crate::state::{Client, Owner, State};

/// The method of a handshake.
pub(crate) const CONNECT: &str = "connect";
/// A late request is executed this long before its `recvWindow` ends.
const LATE_MARGIN: Duration = Duration::from_millis(300);
/// Parameters that are never recorded.
const SECRET_PARAMS: [&str; 4] = ["signature", "apiKey", "token", "listenKey"];
const CLIENT_ORDER_ID_PARAMS: [&str; 4] =
    ["origClientOrderId", "newClientOrderId", "listClientOrderId", "clientAlgoId"];
const ORDER_IDS_MAX: usize = 200;

/// A request as a transport has parsed it.
pub(crate) struct Incoming<'a> {
    pub(crate) client: Client,
    pub(crate) peer: PeerId,
    /// The label of its method. An unknown request has its name or its path.
    pub(crate) label: &'a str,
    /// The verb and the path of an HTTP request.
    pub(crate) route: Option<(&'a str, &'a str)>,
    /// `None` if its API does not have it.
    pub(crate) method: Option<Method>,
    pub(crate) params: &'a Params<'a>,
    pub(crate) key: Option<ApiKey>,
    pub(crate) allows: Allows,
}

/// A request with the plan of the rules for it.
pub(crate) struct Request {
    pub(crate) plan: Plan,
    /// The client's rate limit usage before this request.
    pub(crate) used: RateLimitUsage,
    pub(crate) client: Client,
    method: String,
    /// For the request log; empty unless a rule hits it.
    params: String,
    account: Option<String>,
    symbol: Option<String>,
    client_order_id: Option<String>,
    order_id: Option<u64>,
    is_about_orders: bool,
    /// The number of its entry in the lane's record.
    entry: Option<u64>,
    at: LogPosition,
    /// The time of its arrival, by the clock that the rules show its client.
    now: Stamp,
    window_ends: Instant,
    /// `None` unless the latency of orders applies to it.
    arrival: Option<Arrival>,
}

/// The exchange's response. `envelope` is what the transport sends around the body.
pub(crate) struct Real<E> {
    pub(crate) status: u16,
    pub(crate) body: String,
    pub(crate) retry_after: Option<u64>,
    pub(crate) weight: Option<u64>,
    pub(crate) envelope: E,
}

/// What the client gets.
pub(crate) enum Outcome<E> {
    Real(Real<E>),
    /// With the real response, if the request was executed.
    Injected(Injected, Option<Real<E>>),
    Cut(Cut, Option<Real<E>>),
}

impl<E> Outcome<E> {
    /// Returns the outcome for a client that has disconnected.
    pub(crate) fn undelivered(self) -> Outcome<E> {
        match self {
            Outcome::Real(real) => Outcome::Cut(Cut::Hang, Some(real)),
            Outcome::Injected(_, real) | Outcome::Cut(_, real) => Outcome::Cut(Cut::Hang, real),
        }
    }
}

impl Incoming<'_> {
    /// Records the request, and applies the rules to it.
    pub(crate) fn decide(self, state: &State, orders: &OrderState) -> Request {
        let Incoming { client, peer, label, route, method, params, key, allows } = self;
        let entry = client.record("request", |json| {
            json.text_field("via", client.via.as_str());
            json.text_field("method", label);
            route
                .into_iter()
                .for_each(|(verb, path)| json.text_field("path", &format!("{verb} {path}")));
            let shown = params.pairs().filter(|it| !SECRET_PARAMS.contains(&it.0));
            let shown: Value = shown.collect();
            json.raw_field("params", &shown.to_string());
        });
        let mut owner = Owner::of(&orders.accounts, key);
        if method.is_some_and(is_public) {
            owner.account = None;
        }
        let mut symbols = params.list("symbols").ok().flatten().unwrap_or_default();
        symbols.extend(params.get("symbol").map(str::to_owned));
        symbols.extend(
            batch_orders(params).iter().filter_map(|order| order.get("symbol")).map(str::to_owned),
        );
        let changes_orders = method.is_some_and(|method| method.kind().changes_orders());
        let is_about_orders = changes_orders || label == Method::OrderStatus.label();
        let kind = match label {
            CONNECT if route.is_some() || client.via == Via::Fix => Kind::Handshake,
            _ => Kind::Request { method: label, path: route.map(|it| it.1), changes_orders },
        };
        let subject = Subject {
            symbols: &symbols,
            params: Some(params),
            allows,
            ..client.subject(kind, owner.account.as_slice())
        };
        let plan = if owner.is_exempt { Plan::default() } else { state.decide(&subject) };
        let now = orders.now();
        let shifted = Stamp(now.0.saturating_add_signed(plan.clock_ms * MILLISECOND_NS as i64));
        let window = deadline(params, shifted).map_or(0, |it| it.0.saturating_sub(shifted.0));
        let weights =
            orders.shared.limits().weights_used(client.api, &ClientId::of(peer, key), now);
        let order_id =
            ["orderId", "cancelOrderId"].iter().find_map(|it| params.get(it)?.parse().ok());
        Request {
            params: if plan.hits.is_empty() { String::new() } else { joined(params.pairs()) },
            plan,
            used: RateLimitUsage { weights, ..RateLimitUsage::NOTHING },
            method: label.chars().take(100).collect(),
            account: owner.account,
            symbol: symbols.pop().map(|it| it.chars().take(100).collect()),
            client_order_id: CLIENT_ORDER_ID_PARAMS
                .iter()
                .find_map(|it| params.get(it))
                .map(|it| it.chars().take(100).collect()),
            order_id: order_id.filter(|_| is_about_orders),
            is_about_orders,
            entry,
            at: LogPosition::of(orders),
            now: shifted,
            window_ends: Instant::now() + Duration::from_nanos(window),
            arrival: (state.latency.is_some() && changes_orders && !owner.is_exempt)
                .then(|| Arrival(Instant::now(), now)),
            client,
        }
    }
}

impl Request {
    /// Whether it runs at once, and its response is unchanged.
    pub(crate) fn is_plain(&self) -> bool {
        self.plan.hits.is_empty() && self.arrival.is_none()
    }

    /// Whether it waits before its execution.
    pub(crate) fn is_delayed(&self) -> bool {
        self.arrival.is_some() || !self.plan.before.is_zero()
    }

    /// Carries out the plan. `execute` runs the request, and returns `None` if its connection has ended.
    ///
    /// It locks the core only after it has waited, so a caller that holds that lock may poll it once.
    pub(crate) async fn run<E: Send + 'static, F>(
        self: Arc<Request>,
        state: Arc<State>,
        execute: impl FnOnce(RequestFaults) -> F + Send + 'static,
    ) -> Outcome<E>
    where
        F: Future<Output = Option<Real<E>>> + Send + 'static,
    {
        let plan = &self.plan;
        let permit = Arc::clone(&state.waiting).try_acquire_owned();
        if permit.is_err() && !self.is_plain() {
            return Outcome::Injected(Injected::Api(ApiError::busy()), None);
        }
        self.travel(&state).await;
        let (faults, executed) = (self.faults(), plan.executed());
        let mut real = None;
        match executed {
            Executed::Yes => real = execute(faults).await,
            Executed::No => {}
            Executed::Late => {
                let (request, state) = (Arc::clone(&self), Arc::clone(&state));
                tokio::spawn(async move {
                    request.wait_until_late().await;
                    if let Some(real) = execute(faults).await {
                        request.report_late(&state, &real);
                    }
                    drop(permit);
                });
            }
        }
        let outcome = self.outcome(real);
        self.log(&state, &outcome, executed);
        if !plan.response_delay().is_zero() {
            sleep(plan.response_delay()).await;
        }
        outcome
    }

    /// Completes when the latency and the delays before its execution have passed.
    pub(crate) async fn travel(&self, state: &State) {
        if let Some((latency, arrival)) = state.latency.as_ref().zip(self.arrival) {
            latency.wait(&state.gateway.host, arrival).await;
        }
        wait_before(state, self.plan.before).await;
    }

    /// Completes just before its `recvWindow` ends.
    pub(crate) async fn wait_until_late(&self) {
        sleep_until(self.window_ends - LATE_MARGIN).await;
    }

    /// Returns the faults that act inside it.
    pub(crate) fn faults(&self) -> RequestFaults {
        let clock_ns = self.plan.clock_ms * MILLISECOND_NS as i64;
        let replaces_response =
            matches!(self.plan.exclusive, Some(Action::Fail { .. } | Action::Cut { .. }));
        RequestFaults { rejection: None, clock_ns, stale: self.plan.stale, replaces_response }
    }

    /// Returns what the client gets. `real` is the exchange's response, if there is one.
    pub(crate) fn outcome<E>(&self, real: Option<Real<E>>) -> Outcome<E> {
        match (&self.plan.exclusive, real) {
            (Some(Action::Fail { failure, .. }), real) => {
                let injected = Injected::of(failure, self.client.api, self.plan.wait, self.now);
                let injected = match self.client.via {
                    // FIX cannot tell a client how long to wait.
                    Via::Fix => {
                        let ApiError { status, code, message, .. } = injected.into_error();
                        Injected::Api(ApiError::new(code, message).with_status(status))
                    }
                    Via::Socket if self.method != CONNECT => {
                        injected.for_socket(self.client.is_sbe)
                    }
                    _ => injected,
                };
                Outcome::Injected(injected, real)
            }
            (Some(Action::Cut { cut, .. }), real) => Outcome::Cut(*cut, real),
            (_, None) => Outcome::Cut(Cut::Hang, None),
            (_, Some(mut real)) => {
                if self.plan.clock_ms != 0 {
                    real.body = shift_server_time(&real.body, self.plan.clock_ms);
                }
                if self.plan.adds_fields && real.status == 200 {
                    real.body = add_unknown_fields(&real.body);
                }
                Outcome::Real(real)
            }
        }
    }

    fn details<'a, E>(&'a self, real: Option<&'a Real<E>>, at: LogPosition) -> HitDetails<'a> {
        let body = real
            .filter(|_| self.is_about_orders)
            .and_then(|it| serde_json::from_str(&it.body).ok());
        let body: Value = body.unwrap_or_default();
        let mut order_ids = Vec::from_iter(self.order_id);
        collect_order_ids(&body, &mut order_ids);
        let generated = || body["clientOrderId"].as_str().map(str::to_owned);
        HitDetails {
            at,
            is_of_futures: self.client.is_of_futures(),
            lane: self.client.lane_name(),
            account: self.account.as_deref(),
            method: &self.method,
            symbol: self.symbol.as_deref(),
            client_order_id: self.client_order_id.clone().or_else(generated),
            order_ids,
            real: real.map(|it| (it.status, it.body.as_str())),
            subject: self.method.clone(),
            ..HitDetails::default()
        }
    }

    /// Logs the hits, if there are any. With [`Executed::Yes`], the core must not be locked.
    pub(crate) fn log<E>(&self, state: &State, outcome: &Outcome<E>, executed: Executed) {
        if self.plan.hits.is_empty() {
            return;
        }
        let at = if executed == Executed::Yes { state.position() } else { self.at };
        let (real, sent, result) = match outcome {
            Outcome::Real(real) => (Some(real), None, String::new()),
            Outcome::Injected(it, real) => {
                let got = match it {
                    Injected::Api(it) if self.client.via == Via::Fix => format!("code {}", it.code),
                    Injected::Api(it) => format!("HTTP {}, code {}", it.status, it.code),
                    Injected::Page { status, .. } => format!("HTTP {status}"),
                };
                (real.as_ref(), Some((it.status(), it.body())), format!("the client got {got}"))
            }
            Outcome::Cut(cut, real) => (real.as_ref(), None, describe::cut(*cut).to_owned()),
        };
        let fate = match (executed, real) {
            (Executed::Yes, Some(real)) if real.status >= 400 => "rejected by the exchange, but",
            (Executed::Yes, _) => "executed, but",
            (Executed::No, _) => "not executed;",
            (Executed::Late, _) => "held back for later execution;",
        };
        let details = HitDetails {
            executed: Some(executed),
            sent: sent.as_ref().map(|it| (it.0, it.1.as_str())),
            effect: format!("{fate} {result}"),
            ..self.details(real, at)
        };
        match outcome {
            Outcome::Real(_) => {}
            Outcome::Injected(injected, _) => self.list(state, Some(injected), &details),
            Outcome::Cut(..) => self.list(state, None, &details),
        }
        state.log(&self.plan, &details);
    }

    /// Adds it to the request log, with what the client got.
    fn list(&self, state: &State, injected: Option<&Injected>, details: &HitDetails<'_>) {
        let Some(log) = &state.gateway.shared.request_log else { return };
        // Other responses may have a listen key.
        let effect = match details.real.filter(|_| self.is_about_orders) {
            Some((_, body)) => format!("{}. The exchange's response was {body}", details.effect),
            None => details.effect.clone(),
        };
        let has_status = self.client.via != Via::Fix;
        log.add(Entry {
            account: self.account.clone(),
            params: RawParams::Joined(RawText::new(&self.params)),
            status: injected.filter(|_| has_status).map_or(0, Injected::status),
            code: match injected {
                Some(Injected::Api(error)) => Some(error.code),
                _ => None,
            },
            response: RawText::new(&effect),
            ..Entry::new(request_log::Via::Fault, &self.method)
        });
    }

    /// Records the response to a request that was executed late, which the client never gets.
    pub(crate) fn report_late<E>(&self, state: &State, real: &Real<E>) {
        let verb = if real.status >= 400 { "was rejected" } else { "was executed" };
        let details = HitDetails {
            executed: Some(Executed::Late),
            effect: format!("{verb} late, just before its recvWindow ended"),
            ..self.details(Some(real), state.position())
        };
        self.list(state, None, &details);
        let hit = self.plan.hits.iter().find(|it| it.effect.is_none());
        hit.into_iter().for_each(|hit| state.log_to_file(details.to_json(hit, 0)));
        self.record_entry(false, None, |json| real_field(json, Some(real)));
    }

    /// Adds the response to the lane's record. `silenced_by` is a rule that kept it from being sent.
    pub(crate) fn record<E>(&self, outcome: &Outcome<E>, silenced_by: Option<&str>) {
        let is_delivered = silenced_by.is_none() && !matches!(outcome, Outcome::Cut(..));
        self.record_entry(is_delivered, silenced_by, |json| match outcome {
            Outcome::Real(real) if is_delivered => {
                response_fields(json, real.status, &real.body);
                json.optional_field("retryAfter", real.retry_after, Json::number_field);
                json.optional_field("weight", real.weight, Json::number_field);
            }
            Outcome::Real(real) => real_field(json, Some(real)),
            Outcome::Injected(injected, real) => {
                response_fields(json, injected.status(), &injected.body());
                if let Injected::Api(ApiError { retry_after: Some(seconds), .. }) = injected {
                    json.number_field("retryAfter", *seconds);
                }
                real_field(json, real.as_ref());
            }
            Outcome::Cut(_, real) => real_field(json, real.as_ref()),
        });
    }

    fn record_entry(&self, is_delivered: bool, rule: Option<&str>, fields: impl FnOnce(&mut Json)) {
        self.client.record("response", |json| {
            json.optional_field("request", self.entry, Json::number_field);
            fields(json);
            json.flag_field("delivered", is_delivered);
            json.optional_field("rule", rule.or(self.plan.rule()), Json::text_field);
        });
    }
}

fn real_field<E>(json: &mut Json, real: Option<&Real<E>>) {
    if let Some(real) = real {
        json.object_field("real", |json| response_fields(json, real.status, &real.body));
    }
}

fn collect_order_ids(json: &Value, ids: &mut Vec<u64>) {
    let id = json["orderId"].as_u64().filter(|id| ids.len() < ORDER_IDS_MAX && !ids.contains(id));
    ids.extend(id);
    match json {
        Value::Array(items) => items.iter().for_each(|it| collect_order_ids(it, ids)),
        Value::Object(fields) => fields.values().for_each(|it| collect_order_ids(it, ids)),
        _ => {}
    }
}

/// Lets the time pass before a request is executed. In lockstep only the market's time passes.
async fn wait_before(state: &State, time: Duration) {
    if time.is_zero() {
        return;
    }
    let mirrors = state.gateway.host.mirrors.as_ref().filter(|_| state.is_lockstep);
    let milliseconds = u64::try_from(time.as_millis()).ok();
    let Some((mirrors, run)) =
        mirrors.zip(ClockRequest::new("run", None, (milliseconds, None)).ok())
    else {
        return sleep(time).await;
    };
    let (sender, moved) = oneshot::channel();
    mirrors.move_clock(run, Box::new(move |_| _ = sender.send(())));
    // At the end of the recording the clock cannot move, and the request runs at once.
    let _ = moved.await;
}
