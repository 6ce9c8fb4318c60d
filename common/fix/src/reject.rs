//! Errors in the form of a message, as a session-level Reject (3) reports them.

use std::borrow::Cow;

/// SessionRejectReason (373).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RejectReason {
    InvalidTagNumber = 0,
    RequiredTagMissing = 1,
    TagNotDefinedForMessageType = 2,
    UndefinedTag = 3,
    TagWithoutValue = 4,
    ValueIsIncorrect = 5,
    IncorrectDataFormat = 6,
    SignatureProblem = 8,
    CompIdProblem = 9,
    SendingTimeAccuracyProblem = 10,
    InvalidMsgType = 11,
    TagAppearsMoreThanOnce = 13,
    TagOutOfRequiredOrder = 14,
    RepeatingGroupFieldsOutOfOrder = 15,
    IncorrectNumInGroupCount = 16,
    Other = 99,
}

/// What is wrong with a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reject {
    /// RefTagID (371).
    pub tag: Option<u32>,
    pub reason: RejectReason,
    /// Text (58).
    pub text: Cow<'static, str>,
}

impl Reject {
    pub fn new(tag: u32, reason: RejectReason, text: impl Into<Cow<'static, str>>) -> Reject {
        Reject { tag: Some(tag), reason, text: text.into() }
    }

    pub fn missing(tag: u32) -> Reject {
        Reject::new(tag, RejectReason::RequiredTagMissing, format!("Tag {tag} is required."))
    }

    /// `expected` completes the sentence "Tag 54 must be".
    pub fn value(tag: u32, expected: &str) -> Reject {
        Reject::new(tag, RejectReason::ValueIsIncorrect, format!("Tag {tag} must be {expected}."))
    }

    /// Like [`Reject::value`], for a value that cannot be parsed.
    pub fn format(tag: u32, expected: &str) -> Reject {
        Reject { reason: RejectReason::IncorrectDataFormat, ..Reject::value(tag, expected) }
    }
}
