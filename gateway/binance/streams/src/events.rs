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
//! between are no longer kept, it first gets `event: reset` with the data `{}`. `event: serverShutdown`
//! announces the end of the stream. A client that does not read fast enough is disconnected.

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
use gateway_core::request_log::Silence;
use gateway_core::state::Views;
use gateway_core::state::publishers::FeedPublisher;
use gateway_core::state::venues::Venues;
use gateway_core::wire::fairness::{Fairness, TIME_SLICE};
use gateway_core::wire::outbox::SHARED_BYTES;
use gateway_core::wire::pool::Share;
use marketdata::ObiDepths;
use protocol::Sequence;
use tokio::time::sleep;

use super::connected::ConnectionGuard;
use super::dialect::Dialect;
use super::event_queue::{CHUNK_BYTES, End, EventQueue};
use super::missed::{Backlog, SubscriptionStart};
use super::name::{Name, Stream, VenueTopic};
use super::other_nodes::{SeenBooks, remove_seen};
use super::position::{ClusterPosition, EventWriter, parse_id};
use super::request_log::log_http_request;
use super::server::StreamServer;
use super::silence::{silence_over_http, similar_name};
use super::subscribers::combined;

/// After this long without a message a comment is sent, so that proxies keep the connection open.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// In a cluster, the first subscriber of a stream waits this long, so that the other nodes keep all its messages.
const ANNOUNCE_TIME: Duration = Duration::from_millis(150);
/// How long a subscriber from another node waits for this one to reach its position.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(3);
/// Only so many parameters can get a comment, so that a long query cannot cause a much longer response.
const COMMENTED_PARAMETERS_MAX: usize = 16;
/// The legal format of the parameter `streams`.
const STREAMS_RANGE: &str = "^<symbol>@<stream>(/<symbol>@<stream>)*$";

/// Handles a request for a stream of events.
pub async fn handle(
    server: Arc<StreamServer>,
    query: &str,
    streams: Vec<String>,
    last_event_id: Option<String>,
    unit: TimeUnit,
    fairness: Arc<Fairness>,
) -> Response {
    let opened = open(&server, &streams, last_event_id.as_deref(), unit, fairness).await;
    let dialect = server.market.lock().publisher.dialect;
    let mut comments = comments_on_ignored_parameters(query);
    if let Ok(core) = server.gateway.current_views() {
        log_http_request(&core, dialect, &streams, opened.as_ref().err());
        if opened.is_ok() {
            comments += &comments_on_silent_streams(&streams, dialect, &core.views);
        }
    }
    match opened {
        Ok(mut reader) => {
            reader.begin.insert_str(0, &comments);
            let chunks = stream::unfold(reader, |mut reader| async move {
                reader.next().await.map(|chunk| (chunk, reader))
            });
            let headers = [
                (header::CONTENT_TYPE, "text/event-stream; charset=utf-8"),
                (header::CACHE_CONTROL, "no-store"),
                // Otherwise nginx holds events back until its buffer is full.
                (header::HeaderName::from_static("x-accel-buffering"), "no"),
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

/// An unknown parameter is no error, because programs add their own to get past caches.
fn comments_on_ignored_parameters(query: &str) -> String {
    let mut comments = String::new();
    for (name, _) in
        query.split('&').filter_map(|pair| pair.split_once('=')).take(COMMENTED_PARAMETERS_MAX)
    {
        let advice = match name {
            "streams" | "timeUnit" | "lastEventId" => continue,
            "depth" | "levels" | "limit" => {
                "it is part of a stream's name, as in <symbol>@obi3, <symbol>@obi@levels3 or <symbol>@depth5"
            }
            _ => "there are only streams, timeUnit and lastEventId",
        };
        comments += &format!(": the parameter {name} is ignored: {advice}\n\n");
    }
    comments
}

/// A stream of a symbol without a book stays open, because a book may come later. A comment tells a user of curl why
/// it is silent, and programs ignore it.
fn comments_on_silent_streams(streams: &[String], dialect: &Dialect, views: &Views) -> String {
    let mut comments = String::new();
    for text in streams {
        if let Some(Silence::NoSuchBook { symbol, feed_advice }) =
            silence_over_http(text, dialect, views)
        {
            let lower = text.replacen(&symbol, &symbol.to_lowercase(), 1);
            comments += &if silence_over_http(&lower, dialect, views).is_none() {
                format!(
                    ": {text} is silent, because its symbol must be in lower case: write {lower}\n\n"
                )
            } else {
                format!(
                    ": {text} is silent, because no venue has a book of {symbol}: {feed_advice}\n\n"
                )
            };
        }
    }
    comments
}

async fn open(
    server: &Arc<StreamServer>,
    streams: &[String],
    last_event_id: Option<&str>,
    unit: TimeUnit,
    fairness: Arc<Fairness>,
) -> Result<Reader, ApiError> {
    let gateway = &server.gateway;
    let stream_of = server.market.lock().publisher.dialect.stream_of;
    let names = parse_names(streams, gateway.options.streams_max, stream_of)?;
    let _admitted = gateway.admit().ok_or_else(ApiError::busy)?;
    let epochs = gateway.host.site.as_ref().map(|site| site.epochs()).unwrap_or_default();
    // An invalid id is treated like one that is no longer kept.
    let (id, position) = last_event_id.and_then(|text| parse_id(text, &epochs)).unzip();
    let (mut resume, position) = (last_event_id.map(|_| id), position.flatten());
    let node = gateway.host.cluster_state().map(|it| it.node);
    let _announced = match node {
        Some(_) => join_cluster(server, (&names, unit), id.map(|it| it.sequence)).await,
        None => Vec::new(),
    };
    let moved = position.as_ref().filter(|it| Some(it.node) != node);
    let queue = Arc::new(EventQueue::sharing(gateway.options.outbox, gateway.unsent.share()));
    fairness.add_queue(&queue);
    let mut seen = SeenBooks::new();
    let (id, mut start) = {
        let views = &gateway.current_views().map_err(|_| ApiError::shutting_down())?.views;
        check_depths(&names, &views.venues)?;
        let mut streams = server.market.lock();
        if let Some(position) = moved {
            let (id, books) = streams.locate(position, (&names, unit), &views.market).unzip();
            (resume, seen) = (Some(id), books.unwrap_or_default());
        }
        let listening = streams.listen(&names, unit, resume, Arc::clone(&queue), &views.market)?;
        streams.feeds_began(views);
        listening
    };
    let connected = ConnectionGuard { server: Arc::clone(server), id };
    connected.check_is_current()?;
    let unsent = gateway.unsent.share();
    while !server.market.lock().gather(id, &mut start, TIME_SLICE) {
        fairness.yield_now().await;
    }
    let length = start.missed.as_ref().map_or(0, |missed| missed.backlog.len());
    if !unsent.set(SHARED_BYTES * length) {
        return Err(ApiError::busy());
    }
    let follows_log = matches!(names.as_slice(), [Name { stream: Some(Stream::Of { .. }), .. }]);
    let mut writer = EventWriter { epoch: epochs.current(), ..EventWriter::default() };
    if let Some(node) = node.filter(|_| !follows_log) {
        let sequence = start.missed.as_ref().map_or(start.at, |it| it.after).sequence;
        let mut own = ClusterPosition { node, sequence, ..ClusterPosition::default() };
        if let Some((missed, position)) = start.missed.as_mut().zip(position.as_ref()) {
            remove_seen(&mut missed.backlog, position, &seen);
            own = ClusterPosition { node, ..position.clone() };
            writer.ahead = moved.map(|it| it.books.clone()).unwrap_or_default();
        }
        writer.position = Some(own);
    }
    let resources = Resources { unsent, fairness, _connected: connected, _admitted, _announced };
    Ok(Reader::new(queue, start, writer, Some(resources)))
}

/// Announces the streams to the other nodes. A new subscriber then waits for those, and one that resumes waits until
/// this node has reached its sequence.
async fn join_cluster(
    server: &StreamServer,
    (names, unit): (&[Name], TimeUnit),
    resumes_at: Option<Sequence>,
) -> Vec<Arc<str>> {
    let (announced, is_new) = server.market.lock().announce(names, unit);
    if is_new && resumes_at.is_none() {
        sleep(ANNOUNCE_TIME).await;
    }
    let began = Instant::now();
    while resumes_at > Some(server.gateway.views().views.sequence)
        && began.elapsed() < CATCH_UP_TIMEOUT
    {
        sleep(Duration::from_millis(10)).await;
    }
    announced
}

fn check_depths(names: &[Name], venues: &Venues) -> Result<(), ApiError> {
    for name in names {
        if let Some(Stream::Venues { symbol, topic: VenueTopic::Imbalance(depths, ..) }) =
            &name.stream
            && *depths != ObiDepths::default()
        {
            // The stream is of use as long as one venue has the depth.
            let best =
                venues.sources_of(symbol).map(|it| it.check_depths(depths)).reduce(Result::or);
            best.transpose()
                .map_err(|why| ApiError::new(-1130, format!("Invalid depth: {why}.")))?;
        }
    }
    Ok(())
}

/// Parses the names of streams that exist, without duplicates.
pub(super) fn parse_names(
    streams: &[String],
    streams_max: usize,
    stream_of: fn(&Name) -> Option<Stream>,
) -> Result<Vec<Name>, ApiError> {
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
        let unknown = || unknown_stream(&name, stream_of);
        names.push(Name { stream: Some(stream_of(&name).ok_or_else(unknown)?), ..name });
    }
    names.sort_by(|a, b| a.text.cmp(&b.text));
    names.dedup();
    Ok(names)
}

fn unknown_stream(name: &Name, stream_of: fn(&Name) -> Option<Stream>) -> ApiError {
    let advice = match (similar_name(name, stream_of), &name.stream) {
        // The name is one of spot, so this is a path of futures.
        (_, Some(_)) => "Spot streams are at /stream/sse.".to_owned(),
        (Some(similar), None) => format!("Did you mean '{similar}'?"),
        (None, None) => {
            "/asyncapi.yaml lists the streams. Those of futures are at /market/stream/sse."
                .to_owned()
        }
    };
    ApiError::new(-1100, format!("This path has no stream '{}'. {advice}", name.text))
}

/// Writes the body, chunk by chunk.
pub(super) struct Reader {
    queue: Arc<EventQueue>,
    /// The text that is written first.
    begin: String,
    backlog: Backlog,
    writer: EventWriter,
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
    _announced: Vec<Arc<str>>,
}

impl Reader {
    pub(super) fn new(
        queue: Arc<EventQueue>,
        start: SubscriptionStart,
        writer: EventWriter,
        resources: Option<Resources>,
    ) -> Reader {
        let SubscriptionStart { is_reset, at, missed } = start;
        let (at, backlog) = missed.map_or((at, Backlog::new()), |it| (it.after, it.backlog));
        let (head, tail) = if is_reset { ("event: reset\n", "data: {}\n\n") } else { ("", "\n") };
        let mut begin = head.to_owned();
        writer.write_id(&mut begin, at);
        Reader { queue, begin: begin + tail, backlog, writer, is_ended: false, resources }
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
                true => self.queue.take(&mut self.writer, &mut chunk),
                false => None,
            };
            match end {
                Some(End::TooSlow) => {
                    self.is_ended = true;
                    return Some(Err(io::Error::other("the subscriber does not read fast enough")));
                }
                // The notice may have been written already, and nothing wakes this reader again.
                Some(End::Closed) if chunk.is_empty() => return None,
                Some(End::Closed) => self.is_ended = true,
                None => {}
            }
            if !chunk.is_empty() {
                return Some(Ok(chunk.into()));
            }
            tokio::select! {
                () = self.queue.ready.notified() => {}
                () = sleep(KEEP_ALIVE) => {
                    self.queue.write_progress(&mut self.writer, &mut chunk);
                    chunk.push_str(": keep-alive\n\n");
                }
            }
        }
    }

    /// Takes at least one message from the backlog, if it has any.
    fn take_backlog(&mut self, chunk: &mut String) {
        let began = Instant::now();
        while let Some((id, name, message)) = self.backlog.pop_front() {
            self.writer.write(chunk, id, message.kind, &combined(&name, &message.payload));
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
