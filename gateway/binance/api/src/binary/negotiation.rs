//! The choice between JSON and SBE, by the headers of a REST request or the address of a WebSocket.

use std::ops::RangeInclusive;

use axum::http::HeaderMap;
use axum::http::header::ACCEPT;
use gateway_core::error::ApiError;
use gateway_core::wire::http::decode;
use sbe::SchemaId;

use super::Sbe;

const SCHEMA_HEADER: &str = "x-mbx-sbe";
/// The versions that a client may ask for. The decoders of the earlier ones can all read 3:5.
const VERSIONS: RangeInclusive<u32> = 2..=6;

impl Sbe {
    /// Returns `None` for JSON.
    ///
    /// Errors: the client accepts only SBE, and names no schema that we support. It gets that error in SBE.
    pub fn of_headers(headers: &HeaderMap) -> Result<Option<Sbe>, ApiError> {
        if !accepts(headers, &[sbe::spot::MEDIA_TYPE]) {
            return Ok(None);
        }
        let header = headers.get(SCHEMA_HEADER).and_then(|it| it.to_str().ok()?.split_once(':'));
        let schema = header.and_then(|(id, version)| Some((number(id)?, number(version)?)));
        match schema.map(|(id, version)| Sbe::of_schema(id, version)) {
            Some(Some(sbe)) => Ok(Some(sbe)),
            _ if accepts_json(headers) => Ok(None),
            Some(None) => {
                let text =
                    "Unsupported SBE schema ID or version specified in the X-MBX-SBE header.";
                Err(ApiError::new(-1153, text))
            }
            None => {
                let text = "Invalid X-MBX-SBE header; expected <SCHEMA_ID>:<VERSION>.";
                Err(ApiError::new(-1152, text))
            }
        }
    }

    /// Reads the query of a connection to the WebSocket API. Returns `None` for JSON.
    ///
    /// Errors: it asks for both formats, or for SBE without a schema that we support.
    pub fn of_query(query: &str) -> Result<Option<Sbe>, ApiError> {
        let values = |name: &'static str| {
            let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
            pairs.filter(move |it| it.0 == name).filter_map(|it| decode(it.1).ok())
        };
        let wants = |format| values("responseFormat").any(|it| it.eq_ignore_ascii_case(format));
        if !wants("sbe") {
            return Ok(None);
        }
        if wants("json") {
            return Err(ApiError::new(-1101, "Duplicate values for parameter 'responseFormat'."));
        }
        let read = |name| {
            values(name).next().and_then(|it| number(&it)).ok_or_else(|| ApiError::mandatory(name))
        };
        let sbe = Sbe::of_schema(read("sbeSchemaId")?, read("sbeSchemaVersion")?);
        sbe.map(Some)
            .ok_or_else(|| ApiError::new(-1153, "Invalid SBE schema ID or version specified."))
    }

    fn of_schema(id: u32, version: u32) -> Option<Sbe> {
        let is_deprecated = version < SchemaId::SPOT.version.into();
        let is_supported = id == u32::from(SchemaId::SPOT.id) && VERSIONS.contains(&version);
        is_supported.then_some(Sbe { is_deprecated, ..Sbe::CURRENT })
    }
}

pub(crate) fn accepts_json(headers: &HeaderMap) -> bool {
    accepts(headers, &["application/json", "application/*", "*/*"])
}

/// Whether `Accept` has one of these media types, with a weight above 0.
fn accepts(headers: &HeaderMap, types: &[&str]) -> bool {
    let values = headers.get_all(ACCEPT).iter().filter_map(|it| it.to_str().ok());
    values.flat_map(|it| it.split(',')).any(|item| {
        let mut parts = item.split(';').map(str::trim);
        let is_zero = |weight: &str| weight.trim_matches(['0', '.']).is_empty();
        parts.next().is_some_and(|name| types.iter().any(|it| it.eq_ignore_ascii_case(name)))
            && !parts.any(|it| it.strip_prefix("q=").is_some_and(is_zero))
    })
}

fn number(digits: &str) -> Option<u32> {
    digits.parse().ok().filter(|_| !digits.starts_with('+'))
}
