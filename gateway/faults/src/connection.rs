//! The effect of rules on what a long-lived connection sends: a WebSocket, a FIX connection, or a stream over
//! HTTP.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use accounts::Accounts;
use binance_futures::streams::is_like_listen_key;
use gateway_core::StopNotice;
use gateway_core::json::Json;
use gateway_core::wire::intercept::Forwarded;
use gateway_core::wire::outbox::Close;
use parking_lot::Mutex;
use protocol::ApiKey;
use protocol::Stamp;
use tokio::time::Instant;

use crate::event::{Event, USER};
use crate::hits::{HitDetails, LogPosition};
use crate::request::{CONNECT, Outcome, Request};
use crate::rewrite::{add_unknown_fields, hide_value, replace_part};
use crate::rule::describe;
use crate::rule::types::{Action, Cut, Via};
use crate::rule_set::{ALL_ACTIONS, Allows, Kind, Plan, Subject};
use crate::state::{Client, Owner, State};

/// The number of accounts that are remembered for one connection.
const ACCOUNTS_MAX: usize = 1_024;
/// All messages of a FIX connection keep their order, as if they were of this one stream.
const ONLY_STREAM: &str = "";
/// A close waits at least this long, so that its notice is written first.
const NOTICE_TIME_MIN: Duration = Duration::from_millis(100);
/// How a record shows a listen key that is not valid.
const EXPIRED_KEY: &str = "expired";

/// Sends `serverShutdown` in the format of a connection.
type SendNotice = Box<dyn Fn(&Connection, StopNotice) + Send + Sync>;

/// The rules' view of one connection, and the messages that they hold back.
pub(crate) struct Connection {
    pub(crate) state: Arc<State>,
    pub(crate) client: Client,
    opened: Instant,
    /// Wakes the task that serves it.
    waker: OnceLock<Box<dyn Fn() + Send + Sync>>,
    /// A FIX connection has none.
    send_notice: OnceLock<SendNotice>,
    /// The place in the queue of the close that a `shutdown` rule has announced.
    announced_close: OnceLock<(Instant, u64)>,
    /// It has messages or a cut that its task has not taken.
    has_work: AtomicBool,
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    streams: Vec<String>,
    /// The futures listen keys to which it has subscribed.
    listen_keys: Vec<String>,
    /// The accounts whose keys it has used.
    accounts: Vec<String>,
    uses_exempt_key: bool,
    /// The owners of its user data subscriptions. `None` stands for a listen key.
    subscriptions: HashMap<Option<u32>, Owner>,
    /// Messages by the time at which they are due, and then in their order.
    queue: BTreeMap<(Instant, u64), Message>,
    queued: u64,
    bytes: usize,
    /// When the newest message of each stream is due. A later one must not overtake it.
    stream_due: HashMap<String, Instant>,
    /// Swapped events that wait for the next one, by stream and type.
    swapped: HashMap<(String, String), (Instant, u64)>,
    /// The rule that ends the connection, once its task has taken the cut.
    cut_by: Option<String>,
    is_closed: bool,
}

/// A message as it goes on the wire.
#[derive(Default)]
pub(crate) struct Message {
    pub(crate) bytes: Vec<u8>,
    /// The connection ends in place of sending it.
    pub(crate) cut: Option<Cut>,
    pub(crate) rule: Option<String>,
    /// The stream and the payload of an event, for the record.
    pub(crate) event: Option<(String, String)>,
    /// The request to which it responds, if the response is not in the record yet.
    pub(crate) response: Option<(Arc<Request>, Outcome<()>)>,
}

impl Message {
    pub(crate) fn of(bytes: Vec<u8>) -> Message {
        Message { bytes, ..Message::default() }
    }
}

/// The messages that are due.
#[derive(Debug, Default)]
pub(crate) struct Due {
    pub(crate) messages: Vec<Vec<u8>>,
    /// The connection ends after them, in place of sending this message.
    pub(crate) cut: Option<(Cut, Vec<u8>)>,
    /// More is held back than a send queue may hold.
    pub(crate) is_overfull: bool,
    pub(crate) next: Option<Instant>,
}

impl Inner {
    fn push(&mut self, due: Instant, message: Message) -> (Instant, u64) {
        self.queued += 1;
        self.bytes += message.bytes.len();
        self.queue.insert((due, self.queued), message);
        (due, self.queued)
    }

    fn remove(&mut self, key: (Instant, u64)) -> Option<Message> {
        self.queue.remove(&key).inspect(|message| self.bytes -= message.bytes.len())
    }

    /// Returns when the next message of a stream is due.
    fn due_in(&mut self, stream: &str, delay: Duration) -> Instant {
        let earliest = Instant::now() + delay;
        let due = self.stream_due.entry(stream.to_owned()).or_insert(earliest);
        *due = earliest.max(*due);
        *due
    }

    /// Whether only the operator's tools use it.
    fn is_exempt(&self) -> bool {
        self.uses_exempt_key && self.accounts.is_empty()
    }
}

impl Connection {
    pub(crate) fn new(state: Arc<State>, client: Client) -> Connection {
        Connection {
            state,
            client,
            opened: Instant::now(),
            waker: OnceLock::new(),
            send_notice: OnceLock::new(),
            announced_close: OnceLock::new(),
            has_work: AtomicBool::new(false),
            inner: Mutex::default(),
        }
    }

    /// Records that the connection is open. `path` must not contain a listen key.
    pub(crate) fn record_open(&self, path: &str) {
        self.client.record("open", |json| json.text_field("path", path));
    }

    pub(crate) fn wake_with(&self, waker: Box<dyn Fn() + Send + Sync>) {
        self.waker.get_or_init(|| waker);
    }

    pub(crate) fn send_notices_with(&self, send: SendNotice) {
        self.send_notice.get_or_init(|| send);
    }

    pub(crate) fn has_announced_stop(&self) -> bool {
        self.announced_close.get().is_some()
    }

    pub(crate) fn closed(&self, is_by_server: bool) {
        let closed = Inner { is_closed: true, ..Inner::default() };
        let Inner { cut_by: rule, queue, .. } = std::mem::replace(&mut *self.inner.lock(), closed);
        queue.into_values().for_each(|mut message| self.record(&mut message, false));
        self.client.record("close", |json| {
            json.text_field(
                "by",
                if is_by_server || rule.is_some() { "exchange" } else { "client" },
            );
            let rule = rule.as_deref().filter(|name| !name.is_empty());
            json.optional_field("rule", rule, Json::text_field);
        });
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.inner.lock().is_closed
    }

    pub(crate) fn wake(&self) {
        self.waker.get().into_iter().for_each(|wake| wake());
    }

    /// Whether its messages have to pass through here.
    #[inline]
    pub(crate) fn is_engaged(&self) -> bool {
        self.client.lane.is_some()
            || self.state.covers_main_port.load(Ordering::Relaxed)
            || self.has_work.load(Ordering::Relaxed)
    }

    /// Notes a key that it uses, and with `subscription` that this key receives user data.
    pub(crate) fn identify(
        &self,
        accounts: &Accounts,
        key: ApiKey,
        subscription: Option<Option<u32>>,
    ) {
        let (owner, mut inner) = (Owner::of(accounts, Some(key)), self.inner.lock());
        inner.uses_exempt_key |= owner.is_exempt;
        let is_new =
            |it: &String| inner.accounts.len() < ACCOUNTS_MAX && !inner.accounts.contains(it);
        let account = owner.account.clone().filter(|it| !owner.is_exempt && is_new(it));
        inner.accounts.extend(account);
        inner.subscriptions.extend(subscription.map(|id| (id, owner)));
    }

    pub(crate) fn subscribe(&self, names: impl IntoIterator<Item = String>) {
        for name in names {
            let State { gateway, spot, futures, .. } = &*self.state;
            let api = if self.client.is_of_futures() { futures } else { spot };
            let owner = api.streams.users.lock().owner_of_listen_key(&name);
            owner
                .into_iter()
                .for_each(|key| self.identify(&gateway.orders(0).state.accounts, key, Some(None)));
            let mut inner = self.inner.lock();
            let names = match owner {
                Some(_) if self.client.is_of_futures() => &mut inner.listen_keys,
                Some(_) => continue,
                None => &mut inner.streams,
            };
            if names.len() < gateway.options.streams_max && !names.contains(&name) {
                names.push(name);
            }
        }
    }

    pub(crate) fn unsubscribe(&self, names: &[String]) {
        let mut inner = self.inner.lock();
        inner.streams.retain(|it| !names.contains(it));
        inner.listen_keys.retain(|it| !names.contains(it));
    }

    fn subject<'a>(&'a self, kind: Kind<'a>, accounts: &'a [String]) -> Subject<'a> {
        Subject { opened: Some(self.opened), ..self.client.subject(kind, accounts) }
    }

    /// Applies the rules to the connection as a whole, and logs their hits.
    fn decide(&self, kind: Kind<'_>, only: Option<u64>, at: LogPosition, subject: &str) -> Plan {
        let inner = self.inner.lock();
        if inner.is_exempt() {
            return Plan::default();
        }
        self.decide_for(&inner.accounts, kind, only, at, subject)
    }

    fn decide_for(
        &self,
        accounts: &[String],
        kind: Kind<'_>,
        only: Option<u64>,
        at: LogPosition,
        subject: &str,
    ) -> Plan {
        let plan = self.state.rules().decide(&self.subject(kind, accounts), only, Instant::now());
        if plan.hits.is_empty() {
            return plan;
        }
        let details = HitDetails {
            at,
            is_of_futures: self.client.is_of_futures(),
            lane: self.client.lane_name(),
            account: accounts.first().map(String::as_str),
            method: CONNECT,
            subject: subject.to_owned(),
            effect: effect(&plan).to_owned(),
            ..HitDetails::default()
        };
        self.state.log(&plan, &details);
        plan
    }

    /// Applies a new `cut` rule for open sockets.
    pub(crate) fn apply_cut_rule(&self, id: u64, at: LogPosition) {
        let plan = self.decide(Kind::OpenSocket, Some(id), at, "open socket");
        if let Some(Action::Cut { cut, .. }) = plan.exclusive {
            self.send(Vec::new(), Some(cut), plan.rule());
        }
    }

    /// Applies a new `shutdown` rule. The streams must not be locked.
    pub(crate) fn apply_shutdown_rule(&self, id: u64, at: LogPosition) {
        let Some(send_notice) = self.send_notice.get().filter(|_| !self.has_announced_stop())
        else {
            return;
        };
        let plan = self.decide(Kind::OpenSocket, Some(id), at, "open socket");
        let Some(Action::Shutdown { hold }) = plan.exclusive else { return };
        let close = Message {
            cut: Some(Cut::Close(Close::ShuttingDown.frame().0)),
            rule: plan.rule().map(str::to_owned),
            ..Message::default()
        };
        let due = Instant::now() + hold.max(NOTICE_TIME_MIN);
        let place = self.inner.lock().push(due, close);
        self.announced_close.get_or_init(|| place);
        self.has_work.store(true, Ordering::Relaxed);
        let closes = Stamp(at.time.0 + hold.as_nanos() as u64);
        send_notice(self, StopNotice { sent: at.time, closes });
    }

    /// Applies a new `expire` rule, and returns the listen keys that it hits. The core must not be locked.
    pub(crate) fn apply_expire_rule(&self, id: u64, at: LogPosition) -> Vec<String> {
        let mut keys = self.inner.lock().listen_keys.clone();
        keys.retain(|key| {
            let api_key = self.state.futures.streams.users.lock().owner_of_listen_key(key);
            let owner = Owner::of(&self.state.gateway.orders(0).state.accounts, api_key);
            let Owner { account: Some(account), is_exempt: false } = owner else { return false };
            let plan = self.decide_for(&[account], Kind::OpenSocket, Some(id), at, "listen key");
            !plan.hits.is_empty()
        });
        keys
    }

    /// Returns the rule that keeps a response from being sent, if there is one.
    pub(crate) fn silences_response(&self, at: LogPosition) -> Option<String> {
        self.decide(Kind::Response, None, at, "response").rule().map(str::to_owned)
    }

    pub(crate) fn is_mute(&self) -> bool {
        let inner = self.inner.lock();
        let socket = self.subject(Kind::OpenSocket, &inner.accounts);
        !inner.is_exempt() && self.state.rules().mutes(&socket, Instant::now())
    }

    /// Queues a message that is due at once, or with `cut` the end of the connection in its place.
    pub(crate) fn send(&self, bytes: Vec<u8>, cut: Option<Cut>, rule: Option<&str>) {
        let message = Message { cut, rule: rule.map(str::to_owned), ..Message::of(bytes) };
        self.inner.lock().push(Instant::now(), message);
        self.has_work.store(true, Ordering::Relaxed);
        self.wake();
    }

    /// Queues a message of a FIX connection. It waits for `delay`, and for all earlier messages.
    pub(crate) fn send_in_order(&self, message: Message, delay: Duration) {
        let mut inner = self.inner.lock();
        let due = inner.due_in(ONLY_STREAM, delay);
        inner.push(due, message);
        self.has_work.store(true, Ordering::Relaxed);
    }

    pub(crate) fn parse_event<'a>(&self, json: &'a str) -> Event<'a> {
        Event::parse(json, &self.inner.lock().streams)
    }

    /// Applies the rules to an event in JSON. `json` is the slice of `text` that holds it, and `frame` turns the
    /// text into the bytes that are sent. The core must not be locked.
    pub(crate) fn send_json_event(&self, text: &str, json: &str, frame: fn(&str) -> Vec<u8>) {
        let event = self.parse_event(json);
        let plan = self.decide_event(&event, ALL_ACTIONS);
        let payload = match plan.adds_fields {
            true => add_unknown_fields(event.payload),
            false => event.payload.to_owned(),
        };
        let message = Message::of(frame(&replace_part(text, event.payload, &payload)));
        self.send_event(&Event { payload: &payload, ..event }, &plan, message, None);
    }

    /// Carries out the plan for an event. `copy` is what a repetition sends, if that differs from the message.
    pub(crate) fn send_event(
        &self,
        event: &Event<'_>,
        plan: &Plan,
        mut message: Message,
        copy: Option<Vec<u8>>,
    ) {
        message.rule = plan.rule().map(str::to_owned).or(message.rule);
        message.event = Some((event.stream.clone(), event.payload.to_owned()));
        if matches!(plan.exclusive, Some(Action::Drop | Action::Silence { .. })) {
            return self.record(&mut message, false);
        }
        let mut inner = self.inner.lock();
        let stream = if self.client.via == Via::Fix { ONLY_STREAM } else { &event.stream };
        let due = inner.due_in(stream, plan.before + plan.after);
        let kind = (event.stream.clone(), event.kind.to_owned());
        let overtaken = inner.swapped.remove(&kind).and_then(|key| inner.remove(key));
        let mut repeated = None;
        match plan.exclusive {
            Some(Action::Swap { hold }) if overtaken.is_none() => {
                let key = inner.push(due + hold.max(Duration::from_nanos(1)), message);
                inner.swapped.insert(kind, key);
                return;
            }
            Some(Action::Repeat) => {
                let bytes = copy.unwrap_or_else(|| message.bytes.clone());
                let (rule, event) = (message.rule.clone(), message.event.clone());
                repeated = Some(Message { rule, event, ..Message::of(bytes) });
            }
            Some(Action::Cut { cut, .. }) => message.cut = Some(cut),
            _ => {}
        }
        let all = [Some(message), repeated, overtaken];
        all.into_iter().flatten().for_each(|it| _ = inner.push(due, it));
    }

    /// Applies the rules to an event, and logs their hits. The core must not be locked.
    pub(crate) fn decide_event(&self, event: &Event<'_>, allows: Allows) -> Plan {
        let inner = self.inner.lock();
        let owner = inner.subscriptions.get(&event.subscription).filter(|_| event.is_user_data());
        if owner.map_or(inner.is_exempt(), |it| it.is_exempt) {
            return Plan::default();
        }
        let kind = match event.is_user_data() {
            true => Kind::User { event: event.kind, execution: event.execution },
            false => Kind::Stream(&event.stream),
        };
        let accounts = owner.map_or(&inner.accounts[..], |it| it.account.as_slice());
        let subject =
            Subject { symbols: event.symbol.as_slice(), allows, ..self.subject(kind, accounts) };
        let plan = self.state.decide(&subject);
        if !plan.hits.is_empty() {
            let details = HitDetails {
                at: self.state.position(),
                is_of_futures: self.client.is_of_futures(),
                lane: self.client.lane_name(),
                account: owner.and_then(|it| it.account.as_deref()),
                method: &event.stream,
                symbol: event.symbol.as_deref(),
                client_order_id: event.client_order_id.clone(),
                order_ids: Vec::from_iter(event.order_id),
                subject: event.title(),
                effect: effect(&plan).to_owned(),
                ..HitDetails::default()
            };
            self.state.log(&plan, &details);
        }
        plan
    }

    /// Adds a message to the lane's record.
    pub(crate) fn record(&self, message: &mut Message, is_delivered: bool) {
        if let Some((request, outcome)) = message.response.take() {
            match is_delivered {
                true => request.record(&outcome, None),
                false => request.record(&outcome.undelivered(), message.rule.as_deref()),
            }
        }
        let Some((stream, payload)) = &message.event else { return };
        self.client.record("event", |json| {
            json.text_field("stream", stream);
            json.raw_field("body", &hide_value(payload, "\"listenKey\":\""));
            json.flag_field("delivered", is_delivered);
            json.optional_field("rule", message.rule.as_deref(), Json::text_field);
        });
    }

    /// Takes the messages that are due now; with `is_last`, all of them.
    pub(crate) fn take_due(&self, is_last: bool) -> Due {
        let (mut inner, mut due, now) = (self.inner.lock(), Due::default(), Instant::now());
        // The client has left in time.
        if is_last && let Some(close) = self.announced_close.get() {
            inner.remove(*close);
        }
        while inner.cut_by.is_none()
            && let Some(key) =
                inner.queue.keys().next().copied().filter(|it| is_last || it.0 <= now)
            && let Some(mut message) = inner.remove(key)
        {
            let is_delivered = message.cut.is_none();
            self.record(&mut message, is_delivered);
            match message.cut {
                None => due.messages.push(message.bytes),
                Some(cut) => {
                    inner.cut_by = Some(message.rule.unwrap_or_default());
                    due.cut = Some((cut, message.bytes));
                }
            }
        }
        let limits = self.state.gateway.options.outbox;
        due.is_overfull = inner.bytes > limits.bytes_max || inner.queue.len() > limits.messages_max;
        due.next = inner.queue.keys().next().map(|it| it.0);
        self.has_work.store(due.next.is_some(), Ordering::Relaxed);
        due
    }
}

impl Due {
    /// Returns what a socket does after it has written the messages. The start of a message that is cut in the
    /// middle is appended to `out`.
    pub(crate) fn end(&self, out: &mut Vec<u8>) -> Forwarded {
        match &self.cut {
            None if self.is_overfull => Forwarded::Close(Close::TooSlow),
            None => Forwarded::Continue(self.next),
            Some((Cut::Close(code), _)) => Forwarded::Close(Close::Injected(*code)),
            Some((Cut::Reset | Cut::Hang, _)) => Forwarded::Reset,
            Some((Cut::Half, bytes)) => {
                out.extend_from_slice(&bytes[..bytes.len() / 2]);
                Forwarded::Drop
            }
        }
    }
}

/// Returns what the exclusive rule does to a message.
fn effect(plan: &Plan) -> &'static str {
    match plan.exclusive {
        Some(Action::Drop) => "dropped",
        Some(Action::Shutdown { .. }) => "told to move",
        Some(Action::Expire) => "expired",
        Some(Action::Repeat) => "sent twice",
        Some(Action::Swap { .. }) => "sent out of order",
        Some(Action::Silence { .. }) => "not sent, because the socket is silent",
        Some(Action::Cut { cut, .. }) => describe::cut(cut),
        _ => "",
    }
}

/// Returns the name of a stream for the record, in which a listen key must not appear.
pub(crate) fn without_listen_key<'a>(state: &State, name: &'a str) -> &'a str {
    match [&state.spot, &state.futures]
        .iter()
        .find_map(|api| api.streams.users.lock().owner_of_listen_key(name))
    {
        Some(_) => USER,
        None if is_like_listen_key(name) => EXPIRED_KEY,
        None => name,
    }
}
