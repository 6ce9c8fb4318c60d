//! Responses, and their delivery over REST or the WebSocket API.

use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::latency::RequestTiming;
use gateway_core::request_log::LoggedRequest;
use gateway_core::sizes::Sizes;
use gateway_core::state::limits::{RateLimitStatus, RateLimitUsage};
use gateway_core::state::long_queries::QueryPermit;
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::PendingResponse;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use websocket::frame::{push_binary, push_text};

pub use crate::api_response::ApiResponse;
use crate::binary::Sbe;

/// The id of a request as it is echoed: JSON, a short text or a number.
type RequestId = Box<str>;

/// What the request log shows of a result that was never JSON.
pub(crate) const SBE_RESULT: &str = "(SBE)";

/// The destination of a response.
#[derive(Debug)]
pub enum Reply {
    Rest {
        sender: oneshot::Sender<(RestResponse, Option<RequestTiming>)>,
        is_sbe: bool,
    },
    Socket {
        outbox: PendingResponse,
        id: RequestId,
        with_limits: bool,
        logged: Option<Box<LoggedRequest>>,
    },
    SbeSocket(SbeReply),
}

/// A response as the task of a REST request receives it.
#[derive(Debug)]
pub enum RestResponse {
    Json(ApiResponse),
    /// The result of a long query. It keeps the permit during a translation to SBE, which takes as much memory.
    Long(ApiResponse, QueryPermit),
    /// A result that is encoded in SBE already.
    Sbe(Vec<u8>, RateLimitUsage),
}

/// The destination of a response on a WebSocket with SBE.
#[derive(Debug)]
pub struct SbeReply {
    pub(crate) outbox: PendingResponse,
    pub(crate) id: RequestId,
    pub(crate) with_limits: bool,
    pub(crate) sbe: Sbe,
    pub(crate) sizes: &'static Sizes,
    pub(crate) logged: Option<Box<LoggedRequest>>,
}

impl SbeReply {
    /// Translates the response and queues it; a long one on a thread that may block.
    pub(crate) fn send(
        mut self,
        response: ApiResponse,
        measured: Option<RequestTiming>,
        permit: Option<QueryPermit>,
    ) {
        log(self.logged.take(), response.result.as_deref());
        let runtime = Sbe::is_slow(&response, self.sizes).then(Handle::try_current);
        if runtime.is_some() {
            self.outbox.reserve_place();
            // Otherwise one client could start any number of threads.
            self.outbox.pause_reading(true);
        }
        let send = move || {
            let message = self.sbe.socket_response(&self.id, &response, self.with_limits);
            drop(permit);
            self.outbox.respond_framed(measured, |out| push_binary(out, &[&message]));
        };
        match runtime {
            Some(Ok(runtime)) => drop(runtime.spawn_blocking(send)),
            _ => send(),
        }
    }

    /// Queues a result that is encoded already.
    pub fn send_encoded(
        self,
        result: &[u8],
        used: &RateLimitUsage,
        measured: Option<RequestTiming>,
    ) {
        let SbeReply { outbox, id, with_limits, sbe, logged, .. } = self;
        log(logged, Ok(SBE_RESULT));
        outbox.respond_framed(measured, |out| {
            sbe.push_frame(out, |writer| {
                let writer = sbe.envelope(writer, &id, 200, with_limits.then_some(used));
                writer.message32(|writer| writer.0.extend_from_slice(result));
            });
        });
    }
}

impl Reply {
    /// Whether the client wants its rate limit usage in the response.
    pub const fn shows_limits(&self) -> bool {
        !matches!(
            self,
            Reply::Socket { with_limits: false, .. }
                | Reply::SbeSocket(SbeReply { with_limits: false, .. })
        )
    }

    pub const fn is_sbe(&self) -> bool {
        matches!(self, Reply::Rest { is_sbe: true, .. } | Reply::SbeSocket(_))
    }

    /// Whether nobody waits for the response any more.
    pub(crate) fn is_abandoned(&self) -> bool {
        match self {
            Reply::Rest { sender, .. } => sender.is_closed(),
            Reply::Socket { outbox, .. } | Reply::SbeSocket(SbeReply { outbox, .. }) => {
                outbox.is_abandoned()
            }
        }
    }

    /// Returns `None` over REST, where a connection has one request at a time.
    pub(crate) fn on_socket(&mut self) -> Option<&mut PendingResponse> {
        match self {
            Reply::Rest { .. } => None,
            Reply::Socket { outbox, .. } | Reply::SbeSocket(SbeReply { outbox, .. }) => {
                Some(outbox)
            }
        }
    }

    pub fn send(self, response: ApiResponse) {
        self.send_with_permit(response, None);
    }

    /// Like `send`. The permit of a long query is free again before its client can send the next one.
    pub(crate) fn send_with_permit(mut self, response: ApiResponse, permit: Option<QueryPermit>) {
        if let Some(socket) = self.on_socket() {
            socket.report_fault(response.result.as_ref().err().and_then(Fault::of));
        }
        match (self, permit) {
            (Reply::Rest { sender, .. }, Some(permit)) => {
                drop(sender.send((RestResponse::Long(response, permit), None)));
            }
            (Reply::SbeSocket(reply), permit) => reply.send(response, None, permit),
            (reply, permit) => {
                drop(permit);
                reply.send_measured(response, None);
            }
        }
    }

    /// Like `send_measured`, for a result that is in a reused buffer.
    pub fn send_result(
        self,
        result: &[u8],
        used: &RateLimitUsage,
        measured: Option<RequestTiming>,
    ) {
        let Reply::Socket { outbox, id, with_limits, logged } = self else {
            let result = Ok(String::from_utf8(result.to_vec()).unwrap_or_default());
            return self.send_measured(ApiResponse { result, used: *used }, measured);
        };
        if logged.is_some() {
            log(logged, Ok(str::from_utf8(result).unwrap_or_default()));
        }
        let list = with_limits
            .then(|| Json::list(TimeUnit::Millisecond, |json| limits(json, used.iter())));
        let (start, id, status) = (b"{\"id\":", id.as_bytes(), b",\"status\":200,\"result\":");
        outbox.respond_framed(measured, |out| match &list {
            Some(list) => push_text(
                out,
                &[start, id, status, result, b",\"rateLimits\":", list.as_bytes(), b"}"],
            ),
            None => push_text(out, &[start, id, status, result, b"}"]),
        });
    }

    /// Like `send`, and ends the request's latency trace when the response is written.
    pub fn send_measured(self, response: ApiResponse, measured: Option<RequestTiming>) {
        match self {
            // The client may have disconnected.
            Reply::Rest { sender, .. } => {
                drop(sender.send((RestResponse::Json(response), measured)))
            }
            Reply::SbeSocket(reply) => reply.send(response, measured, None),
            Reply::Socket { outbox, id, with_limits, logged } => {
                log(logged, response.result.as_deref());
                outbox.respond(&[socket_response(&id, &response, with_limits).bytes()], measured);
            }
        }
    }
}

/// Adds a request of the WebSocket API to the request log, if that wants it.
#[inline]
pub(crate) fn log(logged: Option<Box<LoggedRequest>>, result: Result<&str, &ApiError>) {
    if let Some(logged) = logged {
        logged.finish(result);
    }
}

/// Buffer capacity for the envelope of a response, and for each rate limit in it.
const ENVELOPE_BYTES: usize = 96;
const LIMIT_BYTES: usize = 104;

/// Encodes a response for the WebSocket API.
pub fn socket_response(id: &str, response: &ApiResponse, with_limits: bool) -> Json {
    let result_length = response.result.as_ref().map_or(0, String::len);
    let limits_length = if with_limits { LIMIT_BYTES * response.used.iter().count() } else { 0 };
    let room = ENVELOPE_BYTES + id.len() + result_length + limits_length;
    let mut json = Json::with_capacity(room, TimeUnit::Millisecond);
    json.object(|json| {
        json.raw_field("id", id);
        match &response.result {
            Ok(result) => {
                json.raw_field("status", "200");
                json.raw_field("result", result);
            }
            Err(error) => {
                json.number_field("status", error.status);
                json.object_field("error", |json| error.fields(json));
            }
        }
        if with_limits {
            json.array_field("rateLimits", |json| limits(json, response.used.iter()));
        }
    });
    json
}

/// The items of `rateLimits`.
pub fn limits<'a>(json: &mut Json, limits: impl Iterator<Item = &'a RateLimitStatus>) {
    for limit in limits {
        json.object(|json| {
            json.text_field("rateLimitType", limit.kind.as_str());
            json.text_field("interval", limit.interval.as_str());
            json.number_field("intervalNum", limit.interval_count);
            json.number_field("limit", limit.limit);
            json.number_field("count", limit.count);
        });
    }
}
