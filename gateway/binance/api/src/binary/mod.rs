//! Responses and user data events in Simple Binary Encoding (faqs/sbe_faq.md).
//!
//! Order responses, execution reports and account positions are written directly, by spot. Everything else is
//! built as JSON with times in microseconds, and translated by the tables of the schema.

mod negotiation;
mod templates;
#[cfg(test)]
mod tests;

pub(crate) use negotiation::accepts_json;

use std::borrow::Cow;

use axum::body::Body;
use axum::http::HeaderValue;
use axum::http::header::CONTENT_TYPE;
use axum::response::Response;
use gateway_core::error::ApiError;
use gateway_core::sizes::Sizes;
use gateway_core::state::limits::{RateLimitStatus, RateLimitUsage};
use methods::Method;
use protocol::{RateLimitInterval, RateLimitKind};
use sbe::template::spot;
use sbe::{SPOT, SchemaId, Writer};
use serde_json::Value;
use websocket::frame::push_binary;

use crate::api_response::{ApiResponse, to_http};
use crate::params::Params;

const DEPRECATED_HEADER: &str = "x-mbx-sbe-deprecated";
/// The enum value for something that the schema cannot express.
pub const NON_REPRESENTABLE: u8 = 254;

/// A client's choice of SBE, and the template for the result of its request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sbe {
    /// The client asked for an earlier version of the schema than ours, and gets the previous one.
    pub is_deprecated: bool,
    template: u16,
}

impl Sbe {
    /// The current version, for a request that has no template.
    pub const CURRENT: Sbe = Sbe { is_deprecated: false, template: spot::NON_REPRESENTABLE };

    /// For the error of a client that names no valid version. The decoders of all versions can read it.
    pub const PREVIOUS: Sbe = Sbe { is_deprecated: true, ..Sbe::CURRENT };

    /// Chooses the template for the result of a request. An unknown request has none.
    pub(crate) fn for_method(self, method: Option<Method>, params: &Params<'_>) -> Sbe {
        let template = method.map(|method| templates::of_method(method, params));
        Sbe { template: template.unwrap_or(spot::NON_REPRESENTABLE), ..self }
    }

    pub(crate) const fn has_template(self) -> bool {
        self.template != spot::NON_REPRESENTABLE
    }

    /// Whether the response is too long to be translated on a thread that serves connections.
    pub(crate) fn is_slow(response: &ApiResponse, sizes: &Sizes) -> bool {
        response.result.as_ref().is_ok_and(|json| json.len() > sizes.sbe_inline_bytes_max)
    }

    /// Encodes a REST response.
    pub fn to_http(self, response: ApiResponse) -> Response {
        let ApiResponse { result, used } = response;
        match self.translate(&result) {
            Ok(body) => self.http_result(body, used),
            Err(error) => {
                let mut body = Vec::new();
                write_error(&mut Writer(&mut body), &error);
                self.with_body(to_http(ApiResponse { result: Err(error.into_owned()), used }), body)
            }
        }
    }

    /// A successful REST response with an encoded result.
    pub(crate) fn http_result(self, body: Vec<u8>, used: RateLimitUsage) -> Response {
        self.with_body(to_http(ApiResponse { result: Ok(String::new()), used }), body)
    }

    fn with_body(self, mut response: Response, mut body: Vec<u8>) -> Response {
        self.convert(&mut body, 0);
        *response.body_mut() = Body::from(body);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(sbe::spot::MEDIA_TYPE));
        if self.is_deprecated {
            headers.insert(DEPRECATED_HEADER, HeaderValue::from_static("true"));
        }
        response
    }

    /// Encodes a response of the WebSocket API. `id` is JSON.
    pub fn socket_response(self, id: &str, response: &ApiResponse, with_limits: bool) -> Vec<u8> {
        let (mut message, used) = (Vec::new(), with_limits.then_some(&response.used));
        let writer = &mut Writer(&mut message);
        match self.translate(&response.result) {
            Ok(result) => self.envelope(writer, id, 200, used).message32(|it| it.0.extend(result)),
            Err(error) => self
                .envelope(writer, id, error.status, used)
                .message32(|it| write_error(it, &error)),
        };
        self.convert(&mut message, 0);
        message
    }

    /// Appends a binary frame with a user data event that is given as JSON.
    pub fn push_event(self, out: &mut Vec<u8>, event: &[u8], subscription: Option<u32>) {
        let event = serde_json::from_slice(event).unwrap_or_default();
        self.push_frame(out, |writer| {
            if sbe::spot::encode_event(event, subscription.map(u64::from), writer.0).is_err() {
                writer.header(SchemaId::SPOT, spot::NON_REPRESENTABLE, 0);
            }
        });
    }

    /// Appends a binary frame with the message that `write` writes.
    #[inline]
    pub fn push_frame(self, out: &mut Vec<u8>, write: impl FnOnce(&mut Writer<'_>)) {
        let start = out.len();
        out.extend_from_slice(&[0x82, 126, 0, 0]);
        write(&mut Writer(out));
        self.convert(out, start + 4);
        finish_frame(out, start);
    }

    /// Converts the message at the end of `out` to the client's version.
    fn convert(self, out: &mut Vec<u8>, start: usize) {
        if self.is_deprecated {
            SPOT.downgrade(out, start);
        }
    }

    /// Writes a `WebSocketResponse` up to its result.
    pub(crate) fn envelope<'a, 'b>(
        self,
        writer: &'a mut Writer<'b>,
        id: &str,
        status: u16,
        used: Option<&RateLimitUsage>,
    ) -> &'a mut Writer<'b> {
        writer.header(SchemaId::SPOT, spot::WEBSOCKET_RESPONSE, 3);
        writer.flag(self.is_deprecated).u16(status);
        writer.group16(19, used.map_or(0, |it| it.iter().count()) as u16);
        if let Some(used) = used {
            used.iter().for_each(|limit| write_limit(writer, limit));
        }
        writer.text8(&id_text(id))
    }

    fn translate(self, result: &Result<String, ApiError>) -> Result<Vec<u8>, Cow<'_, ApiError>> {
        let json = serde_json::from_str(result.as_ref().map_err(Cow::Borrowed)?);
        let mut message = Vec::new();
        let encoded =
            sbe::spot::encode_result(self.template, &json.unwrap_or_default(), &mut message);
        // The status 500 tells the client that the request may have been executed.
        encoded.map(|()| message).map_err(|why| {
            let text = format!("The response cannot be encoded in SBE, because {why}. Use JSON.");
            Cow::Owned(ApiError::new(-1000, text).with_status(500))
        })
    }
}

/// The id of a request, given as JSON, as SBE carries it.
fn id_text(id: &str) -> Cow<'_, str> {
    match id.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
        None if id == "null" => Cow::Borrowed(""),
        None => Cow::Borrowed(id),
        Some(text) if text.contains('\\') => {
            serde_json::from_str(id).map_or(Cow::Borrowed(text), Cow::Owned)
        }
        Some(text) => Cow::Borrowed(text),
    }
}

fn write_limit(writer: &mut Writer<'_>, limit: &RateLimitStatus) {
    let kind = match limit.kind {
        RateLimitKind::RawRequests => 0,
        RateLimitKind::RequestWeight => 2,
        RateLimitKind::Orders => 3,
    };
    let (interval, count) = match (limit.interval, limit.interval_count) {
        (_, 255..) => (NON_REPRESENTABLE, 0),
        (RateLimitInterval::Second, count) => (0, count),
        (RateLimitInterval::Minute, count) => (1, count),
        (RateLimitInterval::Day, count) => (3, count),
    };
    writer.u8(kind).u8(interval).u8(count as u8).i64(limit.limit.into()).i64(limit.count.into());
}

fn write_error(writer: &mut Writer<'_>, error: &ApiError) {
    let data = error.data.as_deref().and_then(|it| serde_json::from_str::<Value>(it).ok());
    let data = data.unwrap_or_default();
    // The times of a rate limit error are always in milliseconds in JSON.
    let time = |name: &str| data[name].as_i64().map(|time_ms| time_ms.saturating_mul(1_000));
    writer.header(SchemaId::SPOT, spot::ERROR, 18).i16(error.code.try_into().unwrap_or(-1000));
    writer.optional_i64(time("serverTime")).optional_i64(time("retryAfter")).text16(&error.message);
    writer.message32(|writer| {
        // Any other data fail to encode, and are left out.
        let _ = SPOT.encode(spot::CANCEL_REPLACE, &data, writer.0);
    });
}

/// Sets the length of the frame at `start`, whose header has room for 16 bits (RFC 6455, section 5.2).
fn finish_frame(out: &mut Vec<u8>, start: usize) {
    match u16::try_from(out.len() - start - 4) {
        Ok(length @ ..126) => {
            out[start + 1] = length as u8;
            out.drain(start + 2..start + 4);
        }
        Ok(length) => out[start + 2..start + 4].copy_from_slice(&length.to_be_bytes()),
        Err(_) => {
            let frame = out.split_off(start);
            push_binary(out, &[&frame[4..]]);
        }
    }
}
