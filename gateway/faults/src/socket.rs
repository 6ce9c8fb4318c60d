//! Fault injection on a WebSocket.
//!
//! A request of the WebSocket API runs under an id of ours, because clients may reuse theirs. Its response gets
//! the client's id back. SBE messages keep their bytes, and the rules see their JSON equivalents.

use std::collections::{HashMap, VecDeque};
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use accounts::Accounts;
use binance_api::params::Params;
use binance_api::socket_frame::is_valid_id;
use binance_api::{ApiResponse, Sbe, socket_response};
use binance_futures::FUTURES;
use binance_spot::SPOT;
use futures_util::FutureExt;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::OrderState;
use gateway_core::state::limits::PeerId;
use gateway_core::state::stale::RequestFaults;
use gateway_core::wire::intercept::{Forwarded, Interceptor};
use gateway_core::wire::outbox::{Outbox, PendingResponse};
use parking_lot::Mutex;
use protocol::ApiKey;
use sbe::SchemaId;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use tokio::sync::oneshot;
use websocket::frame::{opcode, push_binary, push_text, split_frame};

use crate::binary::{self, Binary, SocketResponse};
use crate::connection::{Connection, Message, without_listen_key};
use crate::hits::{LogPosition, response_fields};
use crate::injected::Injected;
use crate::request::{Incoming, Outcome, Real, Request};
use crate::rule::types::Cut;
use crate::rule_set::ALL_ACTIONS;

/// The start of our ids, and of the JSON of a request or a response that has one.
const OWN_ID: &str = "fault:";
const ID_START: &str = "{\"id\":\"";

/// What a response has besides its id and the JSON of its result.
enum Envelope {
    /// The text between its id and its result, and after its result.
    Json(String, String),
    Sbe(SocketResponse),
}

/// The parameters with which a WebSocket was opened.
pub(crate) struct Handshake {
    pub(crate) peer: PeerId,
    pub(crate) path: String,
    pub(crate) returns_limits: bool,
    /// `None` if the responses of the WebSocket API are JSON.
    pub(crate) sbe: Option<Sbe>,
}

pub(crate) struct SocketInterceptor {
    own: Weak<SocketInterceptor>,
    connection: Arc<Connection>,
    handshake: Handshake,
    has_requests: AtomicBool,
    requests: Mutex<Requests>,
    outbox: OnceLock<Weak<Outbox>>,
}

#[derive(Default)]
struct Requests {
    /// Requests that the session has to run.
    ready: VecDeque<(String, RequestFaults)>,
    /// Requests without a response yet, by our id.
    running: HashMap<u64, Running>,
    started: u64,
    /// The record's entries of control messages without a response yet.
    controls: VecDeque<u64>,
    is_closed: bool,
}

enum Running {
    /// No rule hit it, so its response keeps its place among the events.
    Plain(Arc<Request>, Caller),
    Hit(oneshot::Sender<Real<Envelope>>),
}

/// How the client wants a request's response.
struct Caller {
    id: String,
    wants_limits: bool,
    at: LogPosition,
}

#[derive(Deserialize)]
struct RequestFrame<'a> {
    #[serde(borrow, default)]
    id: Option<&'a RawValue>,
    method: String,
    #[serde(borrow, default)]
    params: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct ResponseFrame<'a> {
    status: u16,
    #[serde(borrow, alias = "error")]
    result: &'a RawValue,
    #[serde(default, rename = "rateLimits")]
    limits: Vec<Value>,
}

impl fmt::Debug for SocketInterceptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SocketInterceptor").finish_non_exhaustive()
    }
}

impl SocketInterceptor {
    pub(crate) fn new(connection: Arc<Connection>, handshake: Handshake) -> Arc<SocketInterceptor> {
        Arc::new_cyclic(|own| SocketInterceptor {
            own: own.clone(),
            connection,
            handshake,
            has_requests: AtomicBool::new(false),
            requests: Mutex::default(),
            outbox: OnceLock::new(),
        })
    }

    /// Hands a request to the session. `rest` is its text after the id.
    fn start(&self, rest: &str, faults: RequestFaults, running: Running) {
        let mut requests = self.requests.lock();
        if !requests.is_closed {
            requests.started += 1;
            let id = requests.started;
            requests.running.insert(id, running);
            requests.ready.push_back((format!("{ID_START}{OWN_ID}{id}\",{rest}"), faults));
            self.has_requests.store(true, Ordering::Relaxed);
            self.connection.wake();
        }
    }

    /// Returns `None` if the request is malformed. The session then rejects it as usual.
    fn take_over(&self, orders: &OrderState, text: &str, session: Option<ApiKey>) -> Option<()> {
        let is_object = text.trim_ascii_start().starts_with('{');
        let frame: RequestFrame<'_> = serde_json::from_str(text).ok().filter(|_| is_object)?;
        let id = Some(frame.id.map_or("null", RawValue::get)).filter(|it| is_valid_id(it))?;
        let mut params = frame.params.map_or(Ok(Params::default()), Params::of_json).ok()?;
        let table = if self.connection.client.is_of_futures() { &FUTURES } else { &SPOT };
        params.set_api(table.scope);
        let name = table.without_version(&frame.method);
        let method = table.of_name(name).map(|endpoint| endpoint.method);
        let key = params.get("apiKey").map_or(session, |key| ApiKey::new(key).ok());
        key.into_iter().for_each(|key| self.connection.identify(&orders.accounts, key, None));
        let (client, peer) = (self.connection.client.clone(), self.handshake.peer);
        let incoming = Incoming {
            client,
            peer,
            label: method.map_or(name, |method| method.label()),
            route: None,
            method,
            params: &params,
            key,
            allows: ALL_ACTIONS,
        };
        let request = Arc::new(incoming.decide(&self.connection.state, orders));
        let wants_limits = params.boolean("returnRateLimits").ok().flatten();
        let wants_limits = wants_limits.unwrap_or(self.handshake.returns_limits);
        let caller = Caller { id: id.to_owned(), wants_limits, at: LogPosition::of(orders) };
        let params = frame.params.map_or("null", RawValue::get);
        let rest = format!("\"method\":{},\"params\":{params}}}", json!(frame.method));
        if request.is_plain() {
            self.start(&rest, RequestFaults::default(), Running::Plain(request, caller));
            return Some(());
        }
        let mut handled = Box::pin(self.own.upgrade()?.handle_hit(request, rest, caller));
        // The first poll starts a request that is not delayed, so that later ones do not overtake it.
        if (&mut handled).now_or_never().is_none() {
            tokio::spawn(handled);
        }
        Some(())
    }

    async fn handle_hit(self: Arc<Self>, request: Arc<Request>, rest: String, caller: Caller) {
        // The connection is not idle while a request is held back.
        let _pending = self.outbox.get().and_then(Weak::upgrade).map(|it| PendingResponse::of(&it));
        let own = Arc::clone(&self);
        let execute = move |faults| {
            let (sender, response) = oneshot::channel();
            own.start(&rest, faults, Running::Hit(sender));
            response.map(Result::ok)
        };
        let outcome = Arc::clone(&request).run(Arc::clone(&self.connection.state), execute).await;
        self.respond(&request, &caller, outcome);
    }

    fn respond(&self, request: &Request, caller: &Caller, mut outcome: Outcome<Envelope>) {
        if self.requests.lock().is_closed {
            outcome = outcome.undelivered();
        }
        let is_sent = !matches!(outcome, Outcome::Cut(..));
        let silenced_by = is_sent.then(|| self.connection.silences_response(caller.at)).flatten();
        request.record(&outcome, silenced_by.as_deref());
        let id = &caller.id;
        let error = |error| {
            let response = ApiResponse { result: Err(error), used: request.used };
            match self.handshake.sbe {
                Some(sbe) => binary_frame(&sbe.socket_response(id, &response, caller.wants_limits)),
                None => text_frame(&socket_response(id, &response, caller.wants_limits).finish()),
            }
        };
        let frame = |Real { status, body, envelope, .. }| match envelope {
            Envelope::Json(start, end) => text_frame(&format!("{{\"id\":{id}{start}{body}{end}")),
            Envelope::Sbe(response) => binary_frame(&response.join(id, status, &request.plan)),
        };
        let (frame, cut) = match outcome {
            _ if silenced_by.is_some() => return,
            Outcome::Cut(Cut::Hang, _) => return,
            Outcome::Real(real) => (frame(real), None),
            Outcome::Injected(Injected::Api(it), _) => (error(it), None),
            Outcome::Injected(Injected::Page { status, body, .. }, _) => {
                let field = if status == 200 { "result" } else { "error" };
                let text = format!("{{\"id\":{id},\"status\":{status},\"{field}\":{body}}}");
                (text_frame(&text), None)
            }
            Outcome::Cut(cut, real) => {
                (real.map_or_else(|| error(ApiError::timeout()), frame), Some(cut))
            }
        };
        self.connection.send(frame, cut, request.plan.rule());
    }

    fn forward_text(&self, text: &str) {
        if let Some((running, real)) = self.take_running(text) {
            self.complete(running, real);
        } else if ["{\"id\":", "{\"result\":", "{\"code\":"].iter().any(|it| text.starts_with(it)) {
            self.forward_other_response(text, text_frame(text));
        } else {
            self.connection.send_json_event(text, text, text_frame);
        }
    }

    fn forward_binary(&self, bytes: &[u8]) {
        match binary::read(bytes) {
            Some(Binary::Response(json)) => match self.take_running_sbe(bytes, &json) {
                Some((running, real)) => self.complete(running, real),
                None => self.forward_other_response(&json.to_string(), binary_frame(bytes)),
            },
            Some(Binary::Event(json)) => {
                let event = self.connection.parse_event(&json);
                let plan = self.connection.decide_event(&event, ALL_ACTIONS);
                let frame = match plan.adds_fields {
                    true => binary_frame(&binary::add_field(bytes, 0, SchemaId::HEADER_BYTES)),
                    false => binary_frame(bytes),
                };
                self.connection.send_event(&event, &plan, Message::of(frame), None);
            }
            Some(Binary::NonRepresentable) => self.connection.send(binary_frame(bytes), None, None),
            None => {
                self.connection.client.record_unreadable();
                self.connection.send(binary_frame(bytes), None, None);
            }
        }
    }

    fn complete(&self, running: Running, real: Real<Envelope>) {
        match running {
            Running::Plain(request, caller) => self.respond(&request, &caller, Outcome::Real(real)),
            Running::Hit(sender) => _ = sender.send(real),
        }
    }

    /// Returns the request to which this message responds, if it runs under our id.
    fn take_running(&self, text: &str) -> Option<(Running, Real<Envelope>)> {
        let (id, after_id) = text.strip_prefix(ID_START)?.strip_prefix(OWN_ID)?.split_once('"')?;
        let frame: ResponseFrame<'_> = serde_json::from_str(text).ok()?;
        let running = self.requests.lock().running.remove(&id.parse().ok()?)?;
        let body = frame.result.get();
        let start = body.as_ptr().addr() - after_id.as_ptr().addr();
        let envelope =
            Envelope::Json(after_id[..start].to_owned(), after_id[start + body.len()..].to_owned());
        let weight = weight(&frame.limits);
        let retry_after = (frame.status != 200).then(|| retry_after(body)).flatten();
        Some((
            running,
            Real { status: frame.status, body: body.to_owned(), retry_after, weight, envelope },
        ))
    }

    /// Like [`SocketInterceptor::take_running`], for an SBE response and its JSON equivalent.
    fn take_running_sbe(&self, bytes: &[u8], json: &Value) -> Option<(Running, Real<Envelope>)> {
        let id = json["id"].as_str()?.strip_prefix(OWN_ID)?.parse().ok()?;
        let envelope = Envelope::Sbe(SocketResponse::split(bytes)?);
        let status = json["status"].as_u64()?.try_into().ok()?;
        let body = json.get("error").unwrap_or(&json["result"]);
        let retry_after = seconds_to_wait(&json["error"], 1_000_000);
        let weight = json["rateLimits"].as_array().and_then(|it| weight(it));
        let real = Real { status, body: body.to_string(), retry_after, weight, envelope };
        Some((self.requests.lock().running.remove(&id)?, real))
    }

    /// Forwards the response to a control message of streams, or to a request that was not taken over.
    fn forward_other_response(&self, text: &str, frame: Vec<u8>) {
        let silenced_by = self.connection.silences_response(self.connection.state.position());
        if let Some(request) = self.requests.lock().controls.pop_front() {
            self.connection.client.record("response", |json| {
                json.number_field("request", request);
                response_fields(json, if text.starts_with("{\"code\":") { 400 } else { 200 }, text);
                json.flag_field("delivered", silenced_by.is_none());
                json.optional_field("rule", silenced_by.as_deref(), Json::text_field);
            });
        }
        if silenced_by.is_none() {
            self.connection.send(frame, None, None);
        }
    }
}

fn text_frame(text: &str) -> Vec<u8> {
    let mut frame = Vec::new();
    push_text(&mut frame, &[text.as_bytes()]);
    frame
}

fn binary_frame(bytes: &[u8]) -> Vec<u8> {
    let mut frame = Vec::new();
    push_binary(&mut frame, &[bytes]);
    frame
}

/// Returns the seconds that an error asks the client to wait.
fn retry_after(error: &str) -> Option<u64> {
    seconds_to_wait(&serde_json::from_str::<Value>(error).ok()?["data"], 1_000)
}

fn seconds_to_wait(times: &Value, units_per_second: u64) -> Option<u64> {
    let wait = times["retryAfter"].as_u64()?.saturating_sub(times["serverTime"].as_u64()?);
    Some(wait.div_ceil(units_per_second))
}

/// Returns the request weight that a response reports.
fn weight(limits: &[Value]) -> Option<u64> {
    limits.iter().find(|it| it["rateLimitType"] == "REQUEST_WEIGHT")?["count"].as_u64()
}

impl Interceptor for SocketInterceptor {
    fn opened(&self, outbox: &Arc<Outbox>) {
        let outbox = self.outbox.get_or_init(|| Arc::downgrade(outbox)).clone();
        let notified = outbox.clone();
        let sbe = self.handshake.sbe;
        self.connection.send_notices_with(Box::new(move |connection, notice| {
            let Some(outbox) = notified.upgrade() else { return };
            let apis = [&connection.state.spot, &connection.state.futures];
            if !apis.iter().any(|api| api.streams.market.lock().send_notice_to(&outbox, notice)) {
                binance_api::send_notice(&outbox, sbe, notice);
            }
        }));
        let wake = move || outbox.upgrade().iter().for_each(|it| it.interrupt());
        self.connection.wake_with(Box::new(wake));
        self.connection.record_open(&self.handshake.path);
    }

    fn closed(&self, is_by_server: bool) {
        let requests = std::mem::replace(
            &mut *self.requests.lock(),
            Requests { is_closed: true, ..Requests::default() },
        );
        for running in requests.running.into_values() {
            if let Running::Plain(request, _) = running {
                request.record(&Outcome::<Envelope>::Cut(Cut::Hang, None), None);
            }
        }
        self.connection.closed(is_by_server);
    }

    fn is_engaged(&self) -> bool {
        self.connection.is_engaged() || self.has_requests.load(Ordering::Relaxed)
    }

    fn identify(&self, accounts: &Accounts, key: ApiKey, subscription: Option<u32>) {
        self.connection.identify(accounts, key, subscription.map(Some));
    }

    fn request(&self, orders: &OrderState, text: &str, session: Option<ApiKey>) {
        if self.take_over(orders, text, session).is_none() {
            self.requests.lock().ready.push_back((text.to_owned(), RequestFaults::default()));
        }
    }

    fn next_request(&self) -> Option<(String, RequestFaults)> {
        self.requests.lock().ready.pop_front()
    }

    fn control(&self, text: &str) {
        let control: Value = serde_json::from_str(text).unwrap_or_default();
        let names = control["params"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let names: Vec<String> = names.map(str::to_owned).collect();
        let method = control["method"].as_str().unwrap_or_default();
        let entry = self.connection.client.record("request", |json| {
            json.text_field("via", "socket");
            json.text_field("method", method);
            let streams = names.iter().map(|name| without_listen_key(&self.connection.state, name));
            json.object_field("params", |json| {
                json.text_field("streams", &streams.collect::<Vec<_>>().join("/"))
            });
        });
        self.requests.lock().controls.extend(entry);
        match method {
            "SUBSCRIBE" => self.connection.subscribe(names),
            "UNSUBSCRIBE" => self.connection.unsubscribe(&names),
            _ => {}
        }
    }

    fn has_announced_stop(&self) -> bool {
        self.connection.has_announced_stop()
    }

    fn is_mute(&self) -> bool {
        self.connection.is_mute()
    }

    fn forward(&self, mut frames: &[u8], is_last: bool, out: &mut Vec<u8>) -> Forwarded {
        while let Some((first, payload, rest)) = split_frame(frames) {
            match first & 0x0f {
                opcode::BINARY => self.forward_binary(payload),
                _ => self.forward_text(&String::from_utf8_lossy(payload)),
            }
            frames = rest;
        }
        let requests = self.requests.lock();
        let has_requests = !(requests.running.is_empty() && requests.ready.is_empty());
        self.has_requests.store(has_requests, Ordering::Relaxed);
        drop(requests);
        let due = self.connection.take_due(is_last);
        due.messages.iter().for_each(|frame| out.extend_from_slice(frame));
        due.end(out)
    }
}
