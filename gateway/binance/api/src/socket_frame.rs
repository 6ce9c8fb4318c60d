//! Parses a request of the WebSocket API into its id, its method and its parameters.

use std::borrow::Cow;

use gateway_core::error::ApiError;
use gateway_core::request_log::joined;
use json_scan::{JsonScanner, ParseError};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::params::Params;
use crate::payload::payload_of_ws;
use crate::usual_order::UsualOrder;

const ID_RANGE: &str = "^[a-zA-Z0-9-_]{1,36}$";
const ID_LENGTH_MAX: usize = 36;

/// A request as it is on the wire.
#[derive(Deserialize)]
struct RawFrame<'a> {
    #[serde(borrow, default)]
    id: Option<&'a RawValue>,
    #[serde(borrow, default)]
    method: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    params: Option<&'a RawValue>,
}

/// A request with parsed parameters.
#[derive(Debug, PartialEq, Eq)]
pub struct Frame<'a> {
    /// The raw JSON.
    pub(crate) id: Option<&'a str>,
    pub(crate) method: Option<Cow<'a, str>>,
    pub(crate) params: Result<Params<'a>, ApiError>,
}

/// Parses a request: in one pass if it has the usual shape, otherwise with `serde_json`.
pub fn parse_frame(text: &str) -> Result<Frame<'_>, ApiError> {
    scan_frame(text).or_else(|_| parse_any_frame(text))
}

/// Parses a request of any shape. It must be an object; `serde_json` alone would also accept an array of its
/// fields.
pub fn parse_any_frame(text: &str) -> Result<Frame<'_>, ApiError> {
    let is_object = text.trim_ascii_start().starts_with('{');
    let frame: Option<RawFrame<'_>> = is_object.then(|| serde_json::from_str(text).ok()).flatten();
    let frame = frame.ok_or_else(unreadable)?;
    let params = frame.params.filter(|it| it.get() != "null").map(Params::of_json);
    let params = params.unwrap_or_else(|| Ok(Params::default()));
    Ok(Frame { id: frame.id.map(RawValue::get), method: frame.method, params })
}

/// The parameters of a request as the request log lists them.
pub(crate) fn logged_params(text: &str) -> String {
    let params = parse_frame(text).and_then(|frame| frame.params);
    params.map(|params| joined(params.pairs())).unwrap_or_default()
}

fn unreadable() -> ApiError {
    ApiError::new(-1135, "Invalid JSON Request")
}

/// A request of the usual shape, read in one pass.
fn scan_frame(text: &str) -> Result<Frame<'_>, ParseError> {
    let mut scanner = JsonScanner::of_text(text);
    let mut id = None;
    let mut method = None;
    let mut params = None;
    let mut has_field = scanner.begin_object()?;
    while has_field {
        match scanner.plain_name()? {
            "id" if id.is_none() => id = Some(scanner.raw_plain_value()?),
            "method" if method.is_none() => method = Some(Cow::Borrowed(scanner.plain_text()?)),
            "params" if params.is_none() => params = Some(Params::scan(&mut scanner)?),
            _ => return Err(scanner.error("an unknown or repeated field")),
        }
        has_field = scanner.end_field()?;
    }
    scanner.end()?;
    Ok(Frame { id, method, params: Ok(params.unwrap_or_default()) })
}

/// Returns the id as it is echoed: an integer, a short string, or null.
#[inline]
pub(crate) fn checked_id(id: Option<&str>) -> Result<&str, ApiError> {
    const QUOTED_LENGTH_MAX: usize = ID_LENGTH_MAX + 2;
    let Some(text) = id else { return Ok("null") };
    let is_valid = if text.len() >= 2 && text.starts_with('"') {
        text.len() <= QUOTED_LENGTH_MAX || text.chars().count() <= QUOTED_LENGTH_MAX
    } else {
        // So few digits always fit, and checking them is faster than parsing them.
        let is_short_number =
            (1..=18).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit());
        is_short_number || !text.starts_with('+') && text.parse::<i64>().is_ok() || text == "null"
    };
    if is_valid { Ok(text) } else { Err(ApiError::illegal("id", ID_RANGE)) }
}

/// Whether this JSON is an id that a request may have.
pub fn is_valid_id(id: &str) -> bool {
    checked_id(Some(id)).is_ok()
}

/// Runs all parsers on a frame, for fuzzing. It must never panic.
pub fn parse(text: &str) -> Result<(), ApiError> {
    UsualOrder::default().read(text);
    let frame = parse_frame(text)?;
    checked_id(frame.id)?;
    let params = frame.params?;
    let pairs: Vec<_> = params.pairs().collect();
    payload_of_ws(&pairs);
    Ok(())
}
