//! The driver of one session: it performs the session's actions, and passes the results back as inputs.

use std::collections::{BTreeMap, VecDeque};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, spawn_local};
use tokio_tungstenite::tungstenite::{Bytes, Message};

use super::backoff::Backoff;
use super::clock::{now_ns, sleep_until_ns};
use super::error::Error;
use super::http::Response;
use super::listener::{Failure, SharedListener};
use super::monitor::Monitor;
use super::record::RecordingLine;
use super::renewal::{Renewal, ready};
use super::rest::RestClient;
use super::secondary::{SecondaryConnection, SecondaryEvent};
use super::socket::{Incoming, Socket};
use crate::adapter::{Action, Cause, Input, Mark, Note, Sink, Trade};
use crate::description::server_time;
use crate::session::Session;
use crate::venue::regional_advice;
use protocol::{FeedEvent, MILLISECOND_NS};

/// The maximum number of queued outgoing messages: the subscriptions of one connection and a keep-alive.
const TEXTS_MAX: usize = 4_096;
/// The capacity of the channel for responses. Each request has one, and each symbol at most one request.
const RESPONSES_MAX: usize = 64;
/// The id of the request for the venue's clock. Those of a session count from 1.
const CLOCK_REQUEST: u64 = 0;

/// The components of one connection.
pub(super) struct ConnectionParts {
    /// Its number in recordings.
    pub(super) number: u32,
    pub(super) session: Session,
    pub(super) venue: &'static str,
    pub(super) market: &'static str,
    pub(super) symbols: String,
    /// The minimum interval between two outgoing messages.
    pub(super) send_interval_ns: u64,
    /// The secondary connection is replaced when its marks have been stale for this long.
    pub(super) secondary_timeout_ns: u64,
    pub(super) rest: Rc<RestClient>,
    pub(super) backoff: Backoff,
    pub(super) listener: SharedListener,
    /// The session's secondary connection, and the receiver of its events.
    pub(super) secondary: Option<(SecondaryConnection, mpsc::Receiver<SecondaryEvent>)>,
}

/// Drives a session until `stop` is true. Fails only if the listener fails.
pub(super) async fn drive(
    mut parts: ConnectionParts,
    mut stop: watch::Receiver<bool>,
) -> Result<(), Failure> {
    let (replies, incoming) = mpsc::channel(RESPONSES_MAX);
    let (task, secondary) = parts.secondary.take().unzip();
    let reconnect = task.as_ref().map(|it| (Rc::clone(&it.reconnect), parts.secondary_timeout_ns));
    // The task ends when the receiver is dropped.
    let _ = task.map(|it: SecondaryConnection| spawn_local(it.run()));

    let mut driver = Driver {
        parts,
        link: Link::Idle,
        renewal: None,
        secondary,
        url: String::new(),
        opened_ns: None,
        texts: VecDeque::new(),
        next_text_ns: 0,
        requests: BTreeMap::new(),
        replies,
        out: Outbox::default(),
        monitor: Monitor::new(reconnect),
    };
    let ended = driver.run(incoming, &mut stop).await;
    driver.end().await;
    ended
}

/// Output of the session that has not been handled yet.
#[derive(Default)]
struct Outbox {
    changes: Vec<FeedEvent>,
    /// Each with the number of changes before it.
    trades: Vec<(usize, Trade)>,
    marks: Vec<Mark>,
    actions: VecDeque<Action>,
    notes: Vec<(Option<u32>, String)>,
    causes: Vec<(u32, Cause)>,
}

impl Sink for Outbox {
    fn change(&mut self, change: FeedEvent) {
        self.changes.push(change);
    }

    fn trade(&mut self, trade: &Trade) {
        self.trades.push((self.changes.len(), *trade));
    }

    fn mark(&mut self, mark: &Mark) {
        self.marks.push(*mark);
    }

    fn action(&mut self, action: Action) {
        self.actions.push_back(action);
    }

    fn note(&mut self, source: Option<u32>, note: Note<'_>) {
        self.notes.push((source, note.to_string()));
    }

    fn cause(&mut self, source: u32, cause: Cause) {
        self.causes.push((source, cause));
    }
}

type Opening = Pin<Box<dyn Future<Output = Result<Socket, Error>>>>;

enum Link {
    /// No connection has been requested.
    Idle,
    Opening(Opening),
    Open(Box<Socket>),
}

/// The result of an HTTP request.
struct Reply {
    id: u64,
    url: String,
    response: Result<Response, String>,
    is_recorded: bool,
}

/// An event that wakes the driver's loop.
enum Event {
    Stop,
    Opened(Result<Socket, Error>),
    /// The replacement connection is ready to take over, or has failed to open.
    Renewed(Result<Box<Socket>, Error>),
    Incoming(Incoming),
    Secondary(SecondaryEvent),
    Reply(Reply),
    Time,
}

struct Driver {
    parts: ConnectionParts,
    link: Link,
    /// The connection that will replace the link.
    renewal: Option<Renewal>,
    secondary: Option<mpsc::Receiver<SecondaryEvent>>,
    /// The URL of the current or the next link.
    url: String,
    /// Since when the link is open.
    opened_ns: Option<u64>,
    texts: VecDeque<Message>,
    next_text_ns: u64,
    /// By id.
    requests: BTreeMap<u64, AbortHandle>,
    replies: mpsc::Sender<Reply>,
    out: Outbox,
    monitor: Monitor,
}

impl Driver {
    async fn run(
        &mut self,
        mut incoming: mpsc::Receiver<Reply>,
        stop: &mut watch::Receiver<bool>,
    ) -> Result<(), Failure> {
        self.parts.session.start(&mut self.out);
        self.flush(now_ns()).await?;
        loop {
            let wake_ns = self.wake_ns();
            // A recording must have a connection's `#open` line before any of its messages.
            let is_open = matches!(self.link, Link::Open(_));
            let event = tokio::select! {
                biased;
                _ = stop.wait_for(|&is_stopped| is_stopped) => Event::Stop,
                Some(reply) = incoming.recv() => Event::Reply(reply),
                renewed = ready(&mut self.renewal) => Event::Renewed(renewed),
                event = next_link_event(&mut self.link) => event,
                output = next_secondary_event(&mut self.secondary), if is_open => Event::Secondary(output),
                () = sleep_until_ns(wake_ns) => Event::Time,
            };
            let now = now_ns();
            match event {
                Event::Stop => return Ok(()),
                Event::Opened(Ok(socket)) => self.opened(now, socket)?,
                Event::Opened(Err(error)) => self.failed_to_open(now, &error)?,
                Event::Renewed(Ok(socket)) => self.renewed(now, socket)?,
                Event::Renewed(Err(error)) => self.renew_again(&error),
                Event::Secondary(output) => self.handle_secondary(now, &output)?,
                Event::Incoming(Incoming::Text(text)) => self.text(now, text.as_bytes())?,
                Event::Incoming(Incoming::Binary(bytes)) => self.text(now, &bytes)?,
                Event::Incoming(Incoming::Heartbeat) => self.input(now, Input::Ping),
                Event::Incoming(Incoming::Closed(reason)) => self.lost(now, &reason)?,
                Event::Reply(reply) => self.reply(now, &reply)?,
                Event::Time => {}
            }
            if self.parts.session.wake_ns() <= now {
                self.input(now, Input::Tick);
            }
            if self.monitor.is_due(now) {
                self.check(now);
            }
            self.flush(now).await?;
        }
    }

    fn check(&mut self, now: u64) {
        if self.parts.rest.is_rate_limited(now) {
            self.input(now, Input::RateLimited);
        }
        if self.monitor.check(&self.parts.session, now, &mut self.out.changes) {
            self.read_clock();
        }
    }

    fn read_clock(&mut self) {
        if let Some(url) = self.parts.session.venue().time_url()
            && !self.requests.contains_key(&CLOCK_REQUEST)
        {
            self.request(CLOCK_REQUEST, url, 1, false);
        }
    }

    fn input(&mut self, now: u64, input: Input<'_>) {
        self.parts.session.input(now, input, &mut self.out);
    }

    fn opened(&mut self, now: u64, socket: Socket) -> Result<(), Failure> {
        self.take_link(now, Box::new(socket))?;
        self.input(now, Input::Opened);
        Ok(())
    }

    /// Reports the whole error in a note, because a status keeps only its first 64 bytes.
    fn failed_to_open(&mut self, now: u64, error: &Error) -> Result<(), Failure> {
        let (venue, market) = (self.parts.venue, self.parts.market);
        let advice = match error {
            Error::Rejected { status, .. } => regional_advice(self.parts.session.venue(), *status),
            _ => None,
        };
        let Some(advice) = advice else {
            let is_gone = matches!(error, Error::Rejected { status: 400 | 404 | 410, .. });
            let newer = self.parts.session.venue().newer_api_advice().filter(|_| is_gone);
            let newer = newer.map(|advice| format!("; {advice}")).unwrap_or_default();
            self.out.notes.push((None, format!("{venue} {market}: {error}{newer}")));
            return self.lost(now, &error.reason());
        };
        self.out.notes.push((None, format!("{venue} {market}: {error}: {advice}")));
        let reason = format!("{error}: not served in this region");
        self.end_link(now, &reason, Input::Blocked { reason: &reason })
    }

    /// Replaces the connection that is open, or has just closed, with the new one.
    fn renewed(&mut self, now: u64, socket: Box<Socket>) -> Result<(), Failure> {
        self.renewal = None;
        self.texts.clear();
        if let Link::Open(old) = std::mem::replace(&mut self.link, Link::Idle) {
            spawn_local(old.close());
        }
        self.take_link(now, socket)?;
        self.input(now, Input::Renewed);
        Ok(())
    }

    fn take_link(&mut self, now: u64, socket: Box<Socket>) -> Result<(), Failure> {
        self.link = Link::Open(socket);
        self.read_clock();
        (self.opened_ns, self.next_text_ns) = (Some(now), now);
        let ConnectionParts { number, venue, market, symbols, .. } = &self.parts;
        let line =
            RecordingLine::Open { connection: *number, venue, market, symbols, url: &self.url };
        self.parts.listener.borrow_mut().line(now, &line)
    }

    /// Begins to open the link's replacement, at the URL of the next link.
    fn renew(&mut self, wait_ms: u64, texts: Vec<String>) {
        let rest = Rc::clone(&self.parts.rest);
        let wait = Duration::from_millis(wait_ms);
        let send_interval = Duration::from_nanos(self.parts.send_interval_ns);
        self.renewal = Some(Renewal::begin(rest, self.url.clone(), wait, texts, send_interval));
    }

    /// Retries a failed renewal, for as long as the old connection is open.
    fn renew_again(&mut self, error: &Error) {
        self.out.notes.push((None, format!("no new connection yet: {error}")));
        let wait_ms = self.parts.backoff.lost(0);
        self.renew(wait_ms, self.parts.session.subscriptions());
    }

    /// Handles an event of the secondary connection.
    fn handle_secondary(&mut self, now: u64, output: &SecondaryEvent) -> Result<(), Failure> {
        match output {
            SecondaryEvent::Text(text) => {
                let text = text.as_bytes();
                let line = RecordingLine::Text { connection: self.parts.number, text };
                self.parts.listener.borrow_mut().line(now, &line)?;
                self.input(now, Input::Secondary(text));
            }
            SecondaryEvent::Note(reason) => {
                let (venue, market) = (self.parts.venue, self.parts.market);
                self.out.notes.push((None, format!("{venue} {market}, trades: {reason}")));
            }
        }
        Ok(())
    }

    fn text(&mut self, now: u64, text: &[u8]) -> Result<(), Failure> {
        let line = RecordingLine::Text { connection: self.parts.number, text };
        self.parts.listener.borrow_mut().line(now, &line)?;
        self.input(now, Input::Text(text));
        Ok(())
    }

    /// Handles a link that has closed or failed to open.
    fn lost(&mut self, now: u64, reason: &str) -> Result<(), Failure> {
        self.end_link(now, reason, Input::Closed { reason })
    }

    fn end_link(&mut self, now: u64, reason: &str, input: Input<'_>) -> Result<(), Failure> {
        self.link = Link::Idle;
        if let Some(next) = self.renewal.take().and_then(Renewal::take_open) {
            return self.renewed(now, next);
        }
        self.texts.clear();
        let line = RecordingLine::Close { connection: self.parts.number, reason };
        self.parts.listener.borrow_mut().line(now, &line)?;
        self.input(now, input);
        Ok(())
    }

    fn reply(&mut self, now: u64, reply: &Reply) -> Result<(), Failure> {
        let Reply { id, url, response, is_recorded } = reply;
        // The request was canceled just as it completed.
        if self.requests.remove(id).is_none() {
            return Ok(());
        }
        let (status, retry_after_s, body) = match response {
            Ok(response) => (response.status, response.retry_after_s, &*response.body),
            Err(reason) => (0, None, reason.as_bytes()),
        };
        let connection = self.parts.number;
        let line = RecordingLine::Response { connection, status, retry_after_s, url, body };
        if *is_recorded {
            self.parts.listener.borrow_mut().line(now, &line)?;
        }
        match response {
            Ok(Response { sent_ns, .. }) if *id == CLOCK_REQUEST => {
                if let Some(venue_ns) = server_time(body) {
                    self.input(now, Input::VenueTime { sent_ns: *sent_ns, venue_ns });
                }
            }
            Err(_) if *id == CLOCK_REQUEST => {}
            Ok(_) => self.input(now, Input::Response { id: *id, status, retry_after_s, body }),
            Err(reason) => {
                // A status keeps only the first 64 bytes, and the advice is at the end.
                let ConnectionParts { venue, market, .. } = &self.parts;
                self.out.notes.push((None, format!("{venue} {market}, snapshots: {reason}")));
                self.input(now, Input::Failed { id: *id, reason });
            }
        }
        Ok(())
    }

    /// Passes changes to the listener and performs actions, until none are left.
    async fn flush(&mut self, now: u64) -> Result<(), Failure> {
        loop {
            self.notify_listener(now)?;
            let Some(action) = self.out.actions.pop_front() else { break };
            self.perform(now, action).await?;
        }
        self.send_due(now).await
    }

    fn notify_listener(&mut self, now: u64) -> Result<(), Failure> {
        let mut listener = self.parts.listener.borrow_mut();
        for (source, note) in self.out.notes.drain(..) {
            listener.note(source, &note);
        }
        for (source, cause) in self.out.causes.drain(..) {
            listener.cause(source, cause);
        }
        let mut output = 0;
        for (before, trade) in self.out.trades.drain(..) {
            if let Some(changes @ [_, ..]) = self.out.changes.get(output..before) {
                listener.changes(now, changes)?;
            }
            output = before;
            listener.trade(&trade)?;
        }
        if let Some(changes @ [_, ..]) = self.out.changes.get(output..) {
            listener.changes(now, changes)?;
        }
        self.out.changes.clear();
        self.out.marks.drain(..).try_for_each(|mark| listener.mark(&mark))
    }

    async fn perform(&mut self, now: u64, action: Action) -> Result<(), Failure> {
        match action {
            Action::Connect { url } => self.connect(now, url),
            Action::Disconnect { reason } => {
                if let Link::Open(socket) = std::mem::replace(&mut self.link, Link::Idle) {
                    spawn_local(socket.close());
                }
                self.lost(now, &reason)?;
            }
            Action::Renew { url, texts } => {
                let lasted_ns = self.opened_ns.map_or(0, |opened| now.saturating_sub(opened));
                let wait_ms = self.parts.backoff.replaced(lasted_ns / MILLISECOND_NS);
                self.url = url;
                self.renew(wait_ms, texts);
            }
            Action::Send { text } => self.queue(now, Message::text(text))?,
            Action::Ping => self.queue(now, Message::Ping(Bytes::new()))?,
            Action::Request { id, url, weight } => self.request(id, url, weight, true),
            Action::CheckBook { id, url, weight } => self.request(id, url, weight, false),
            Action::CancelRequest { id } => {
                if let Some(request) = self.requests.remove(&id) {
                    request.abort();
                }
            }
        }
        Ok(())
    }

    /// Connects immediately the first time, and after a backoff delay later.
    fn connect(&mut self, now: u64, url: String) {
        let lasted_ns = self.opened_ns.take().map_or(0, |opened| now.saturating_sub(opened));
        let lasted_ms = lasted_ns / MILLISECOND_NS;
        let wait_ms = if self.url.is_empty() { 0 } else { self.parts.backoff.lost(lasted_ms) };
        self.url.clone_from(&url);
        let (rest, wait) = (Rc::clone(&self.parts.rest), Duration::from_millis(wait_ms));
        self.link = Link::Opening(Box::pin(async move { rest.open(&url, wait).await }));
    }

    fn request(&mut self, id: u64, url: String, weight: u32, is_recorded: bool) {
        let (rest, replies) = (Rc::clone(&self.parts.rest), self.replies.clone());
        let task = spawn_local(async move {
            let response = rest.get(&url, weight).await.map_err(|error| error.to_string());
            // The receiver is dropped when the session has ended.
            let _ = replies.send(Reply { id, url, response, is_recorded }).await;
        });
        if let Some(before) = self.requests.insert(id, task.abort_handle()) {
            before.abort();
        }
    }

    fn queue(&mut self, now: u64, text: Message) -> Result<(), Failure> {
        if !matches!(self.link, Link::Open(_)) {
            return Ok(());
        }
        if self.texts.len() >= TEXTS_MAX {
            return self.lost(now, "too many texts to be sent");
        }
        self.texts.push_back(text);
        Ok(())
    }

    /// Sends the messages that are due. A failed send closes the link.
    async fn send_due(&mut self, now: u64) -> Result<(), Failure> {
        while self.next_text_ns <= now {
            let Link::Open(socket) = &mut self.link else { return Ok(()) };
            let Some(text) = self.texts.pop_front() else { return Ok(()) };
            let sent = socket.send(text).await;
            self.next_text_ns = now.saturating_add(self.parts.send_interval_ns);
            if let Err(error) = sent {
                self.lost(now, &error.to_string())?;
                return Box::pin(self.flush(now)).await;
            }
        }
        Ok(())
    }

    fn wake_ns(&self) -> u64 {
        let session_ns = self.parts.session.wake_ns();
        let text_ns = if self.texts.is_empty() { u64::MAX } else { self.next_text_ns };
        session_ns.min(text_ns).min(self.monitor.wake_ns())
    }

    async fn end(self) {
        self.requests.values().for_each(AbortHandle::abort);
        if let Link::Open(socket) = self.link {
            socket.close().await;
        }
    }
}

async fn next_secondary_event(
    secondary: &mut Option<mpsc::Receiver<SecondaryEvent>>,
) -> SecondaryEvent {
    if let Some(receiver) = secondary
        && let Some(output) = receiver.recv().await
    {
        return output;
    }
    std::future::pending().await
}

/// Waits for the link's next event; never completes while the link is idle. Cancel-safe.
async fn next_link_event(link: &mut Link) -> Event {
    match link {
        Link::Idle => std::future::pending().await,
        Link::Opening(opening) => Event::Opened(opening.await),
        Link::Open(socket) => Event::Incoming(socket.next().await),
    }
}
