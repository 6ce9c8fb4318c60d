//! Streams over plain HTTP: server-sent events that can be resumed.
//!
//! ```text
//! GET /stream/sse?streams=btcusdt@depth/btcusdt@trade
//!
//! id: 4711.0                                        where the subscription begins
//!
//! id: 4712.1                                        first message of this subscription at 4712
//! data: {"stream":"btcusdt@trade","data":{…}}
//!
//! : keep-alive                                      every 15 s of silence
//! ```
//! A message is always in the combined wrapper, even if only one stream was requested. A client that
//! reconnects with `Last-Event-ID` and the same streams resumes after that message. If the messages in
//! between are no longer kept, it first gets `event: reset` with the data `{}`. `event: serverShutdown` is
//! the last event before the exchange stops. A client that does not read fast enough is disconnected.

use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{io, mem};

use axum::body::{Body, Bytes};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use gateway_core::error::ApiError;
use gateway_core::gateway::ConnectionPermit;
use gateway_core::json::TimeUnit;
use gateway_core::wire::fairness::{Fairness, TIME_SLICE};
use gateway_core::wire::outbox::SHARED_BYTES;
use gateway_core::wire::pool::Share;
use tokio::time::sleep;

use super::connected::ConnectionGuard;
use super::event_queue::{CHUNK_BYTES, End, EventQueue, write_event};
use super::history::EventId;
use super::missed::{Backlog, SubscriptionStart};
use super::name::Name;
use super::subscribers::combined;
use crate::api::Api;

/// After this long without a message a comment is sent, so that proxies keep the connection open.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// The legal format of the parameter `streams`.
const STREAMS_RANGE: &str = "^<symbol>@<stream>(/<symbol>@<stream>)*$";

/// Handles a request for a stream of events.
pub async fn handle(
    api: Arc<Api>,
    streams: Vec<String>,
    last_event_id: Option<String>,
    unit: TimeUnit,
    fairness: Arc<Fairness>,
) -> Response {
    match open(&api, &streams, last_event_id.as_deref(), unit, fairness).await {
        Ok(reader) => {
            let chunks = stream::unfold(reader, |mut reader| async move {
                reader.next().await.map(|chunk| (chunk, reader))
            });
            let headers = [
                (header::CONTENT_TYPE, "text/event-stream; charset=utf-8"),
                (header::CACHE_CONTROL, "no-store"),
            ];
            (headers, Body::from_stream(chunks)).into_response()
        }
        Err(error) => {
            let status = StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_REQUEST);
            let content = [(header::CONTENT_TYPE, "application/json;charset=UTF-8")];
            (status, content, error.body()).into_response()
        }
    }
}

async fn open(
    api: &Arc<Api>,
    streams: &[String],
    last_event_id: Option<&str>,
    unit: TimeUnit,
    fairness: Arc<Fairness>,
) -> Result<Reader, ApiError> {
    let gateway = &api.gateway;
    let names = parse_names(streams, gateway.options.streams_max)?;
    let _admitted = gateway.admit().ok_or_else(ApiError::busy)?;
    // An invalid id is treated like one that is no longer kept.
    let resume = last_event_id.map(|text| text.parse::<EventId>().ok());
    let queue = Arc::new(EventQueue::sharing(gateway.options.outbox, gateway.unsent.share()));
    let (id, mut start) = {
        let views = &gateway.current_views().map_err(|_| ApiError::shutting_down())?.views;
        api.streams.lock().market_streams().listen(
            &names,
            unit,
            resume,
            Arc::clone(&queue),
            &views.market,
        )?
    };
    let _connected = ConnectionGuard { api: Arc::clone(api), id };
    let unsent = gateway.unsent.share();
    while !api.streams.lock().market_streams().gather(id, &mut start, TIME_SLICE) {
        fairness.yield_now().await;
    }
    let length = start.missed.as_ref().map_or(0, |missed| missed.backlog.len());
    if !unsent.set(SHARED_BYTES * length) {
        return Err(ApiError::busy());
    }
    let resources = Resources { unsent, fairness, _connected, _admitted };
    Ok(Reader::new(queue, start, Some(resources)))
}

/// Parses the names of streams that exist, without duplicates.
pub(super) fn parse_names(streams: &[String], streams_max: usize) -> Result<Vec<Name>, ApiError> {
    if streams.is_empty() {
        return Err(ApiError::mandatory("streams"));
    }
    if streams.len() > streams_max {
        let text =
            format!("Too many streams; expected '{streams_max}' and received '{}'.", streams.len());
        return Err(ApiError::new(-1101, text));
    }
    let mut names: Vec<Name> = Vec::with_capacity(streams.len());
    for text in streams {
        let illegal = || ApiError::illegal("streams", STREAMS_RANGE);
        let name = Name::parse(text).map_err(|_| illegal())?;
        name.stream.as_ref().ok_or_else(illegal)?;
        names.push(name);
    }
    names.sort_by(|a, b| a.text.cmp(&b.text));
    names.dedup();
    Ok(names)
}

/// Writes the body, chunk by chunk.
pub(super) struct Reader {
    queue: Arc<EventQueue>,
    /// The text that is written first.
    begin: String,
    backlog: Backlog,
    is_ended: bool,
    resources: Option<Resources>,
}

/// The gateway resources that a reader holds until the body is dropped.
pub(super) struct Resources {
    /// The backlog's share of the unsent bytes of all connections.
    unsent: Share,
    fairness: Arc<Fairness>,
    /// Unsubscribes when dropped.
    _connected: ConnectionGuard,
    _admitted: ConnectionPermit,
}

impl Reader {
    pub(super) fn new(
        queue: Arc<EventQueue>,
        start: SubscriptionStart,
        resources: Option<Resources>,
    ) -> Reader {
        let SubscriptionStart { is_reset, at, missed } = start;
        let (at, backlog) = missed.map_or((at, Backlog::new()), |it| (it.after, it.backlog));
        let begin = match is_reset {
            true => format!("event: reset\nid: {at}\ndata: {{}}\n\n"),
            false => format!("id: {at}\n\n"),
        };
        Reader { queue, begin, backlog, is_ended: false, resources }
    }

    pub(super) async fn next(&mut self) -> Option<Result<Bytes, io::Error>> {
        let mut chunk = mem::take(&mut self.begin);
        loop {
            if self.is_ended {
                return None;
            }
            if let Some(resources) = self.resources.as_ref().filter(|_| !self.backlog.is_empty()) {
                resources.fairness.yield_now().await;
            }
            self.take_backlog(&mut chunk);
            let end = match self.backlog.is_empty() {
                true => self.queue.take(&mut chunk),
                false => None,
            };
            match end {
                Some(End::TooSlow) => {
                    self.is_ended = true;
                    return Some(Err(io::Error::other("the subscriber does not read fast enough")));
                }
                Some(End::ShuttingDown(message)) => {
                    self.is_ended = true;
                    chunk.push_str(&format!("event: serverShutdown\ndata: {message}\n\n"));
                }
                None => {}
            }
            if !chunk.is_empty() {
                return Some(Ok(chunk.into()));
            }
            tokio::select! {
                () = self.queue.ready.notified() => {}
                () = sleep(KEEP_ALIVE) => chunk.push_str(": keep-alive\n\n"),
            }
        }
    }

    /// Takes at least one message from the backlog, if it has any.
    fn take_backlog(&mut self, chunk: &mut String) {
        let began = Instant::now();
        while let Some((id, name, payload)) = self.backlog.pop_front() {
            write_event(chunk, id, &combined(&name, &payload));
            if chunk.len() >= CHUNK_BYTES || began.elapsed() >= TIME_SLICE {
                break;
            }
        }
        if self.backlog.is_empty() && self.backlog.capacity() > 0 {
            self.backlog = Backlog::new();
            if let Some(resources) = &self.resources {
                let _ = resources.unsent.set(0);
            }
        }
    }
}
