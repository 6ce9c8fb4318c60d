//! The encoding of a session's responses, and the Rejects that exist only in FIX SBE.

use fix::frame::FrameError;
use fix::{Message, RejectReason, tag};
use sbe::{FieldError, SchemaId};

use super::reject::{GARBLED, Reject};
use super::sender::Encoding;
use crate::Role;

const INVALID_HEADER: i32 = -1152;
const INVALID_FIELD: i32 = -1221;

/// Whether a Logon asks for responses in SBE. One that came in SBE always does.
pub(super) fn wants_sbe(logon: &Message<'_>) -> bool {
    logon.get(tag::SBE_SCHEMA_ID).or(logon.get(tag::SBE_SCHEMA_VERSION)).is_some()
}

/// Returns the encoding that a Logon asks for.
pub(super) fn of_logon(logon: &Message<'_>, role: Role) -> Result<Encoding, Reject> {
    let number = |tag| logon.number(tag).ok().flatten();
    let is_mini = number(tag::EXECUTION_REPORT_TYPE) == Some(2);
    let allows_mini =
        wants_sbe(logon) && role != Role::MarketData && number(tag::RESPONSE_MODE) == Some(2);
    if is_mini && !allows_mini {
        let expected = "1, unless the session has SBE responses and ResponseMode (25036) is 2";
        return Err(Reject::value(tag::EXECUTION_REPORT_TYPE, expected));
    }
    if !wants_sbe(logon) {
        return Ok(Encoding::Text);
    }
    let version = check_schema(number(tag::SBE_SCHEMA_ID), number(tag::SBE_SCHEMA_VERSION))?;
    Ok(Encoding::Sbe { is_mini, is_deprecated: version < SchemaId::FIX.version.into() })
}

/// Returns the version, if we support it.
fn check_schema(id: Option<u64>, version: Option<u64>) -> Result<u64, Reject> {
    let is_ours = id == Some(SchemaId::FIX.id.into());
    version.filter(|it| is_ours && *it <= SchemaId::FIX.version.into()).ok_or_else(invalid_schema)
}

fn invalid_schema() -> Reject {
    Reject::new(-1153, "Invalid SBE schema ID or version specified.")
}

/// Checks the result of reading a frame.
pub(super) fn check_frame(read: Result<sbe::Header, sbe::Error>) -> Result<(), Reject> {
    let error = match read {
        Ok(it) => {
            return check_schema(Some(it.schema_id.into()), Some(it.version.into())).map(drop);
        }
        Err(sbe::Error::SchemaId(_)) => return Err(invalid_schema()),
        Err(error) => error,
    };
    let invalid_field =
        Reject::new(INVALID_FIELD, format!("Invalid/missing field(s) in SBE message: {error}."));
    Err(match error {
        sbe::Error::Template(_) => {
            Reject::new(INVALID_HEADER, format!("Invalid SBE message header: {error}."))
        }
        sbe::Error::Field { tag, problem, .. } => invalid_field.at(tag, reason(problem)),
        _ => invalid_field,
    })
}

const fn reason(problem: FieldError) -> RejectReason {
    match problem {
        FieldError::Missing => RejectReason::RequiredTagMissing,
        FieldError::Invalid | FieldError::TooLarge => RejectReason::ValueIsIncorrect,
        FieldError::Count => RejectReason::IncorrectNumInGroupCount,
    }
}

/// The Reject for an invalid framing header.
pub(super) fn garbled(error: FrameError) -> Reject {
    match error {
        FrameError::BeginString => Reject::new(GARBLED, "Invalid encodingType."),
        FrameError::TooLong => Reject::new(
            INVALID_HEADER,
            "Invalid SBE message header: messageLength is above the server's limit.",
        ),
        _ => Reject::new(INVALID_HEADER, "Invalid SBE message header: messageLength is too small."),
    }
}
