//! Reject (3) with Binance's error codes (errors.md).

use std::borrow::Cow;

use fix::frame::FrameError;
use fix::{Message, RejectReason, msg_type, tag};
use gateway_core::error::ApiError;

use super::sender::Sender;

pub(crate) const GARBLED: i32 = -1177;

/// The content of a Reject.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Reject {
    pub(crate) tag: Option<u32>,
    pub(crate) reason: RejectReason,
    pub(crate) code: i32,
    pub(crate) text: Cow<'static, str>,
}

impl Reject {
    pub(crate) fn new(code: i32, text: impl Into<Cow<'static, str>>) -> Reject {
        Reject { tag: None, reason: RejectReason::Other, code, text: text.into() }
    }

    /// Names the field that is at fault.
    pub(crate) fn at(self, tag: u32, reason: RejectReason) -> Reject {
        Reject { tag: Some(tag), reason, ..self }
    }

    /// Names the field whose value is wrong.
    pub(crate) fn at_value(self, tag: u32) -> Reject {
        self.at(tag, RejectReason::ValueIsIncorrect)
    }

    pub(crate) fn missing(tag: u32) -> Reject {
        fix::Reject::missing(tag).into()
    }

    /// `expected` completes the sentence "Tag 54 must be".
    pub(crate) fn value(tag: u32, expected: &str) -> Reject {
        fix::Reject::value(tag, expected).into()
    }

    pub(crate) fn garbled(error: FrameError) -> Reject {
        let (tag, text) = match error {
            FrameError::BeginString => (
                tag::BEGIN_STRING,
                "BeginString (8) is not the first tag in a message, or is not FIX.4.4.",
            ),
            FrameError::BodyLength => {
                (tag::BODY_LENGTH, "BodyLength (9) does not contain the correct byte count.")
            }
            FrameError::TooLong => {
                (tag::BODY_LENGTH, "BodyLength (9) is above the server's limit.")
            }
            FrameError::CheckSum { .. } => {
                (tag::CHECK_SUM, "CheckSum(10) contains an incorrect value.")
            }
        };
        Reject::new(GARBLED, text).at_value(tag)
    }

    /// Sends it. `message` is `None` if the rejected bytes are not a message.
    pub(crate) fn send(&self, sender: &Sender, message: Option<&Message<'_>>) {
        let number = message.and_then(|it| u32::try_from(it.number(tag::MSG_SEQ_NUM).ok()??).ok());
        let kind =
            message.map(Message::msg_type).filter(|it| it.bytes().all(|it| it.is_ascii_graphic()));
        sender.send_reject(msg_type::REJECT, |fields| {
            if let Some(number) = number {
                fields.number(tag::REF_SEQ_NUM, number);
            }
            if let Some(tag) = self.tag.and_then(|it| i32::try_from(it).ok()) {
                fields.number(tag::REF_TAG_ID, tag);
            }
            fields
                .text(tag::REF_MSG_TYPE, kind.unwrap_or(""))
                .number(tag::SESSION_REJECT_REASON, self.reason as u8)
                .number(tag::ERROR_CODE, self.code)
                .text(tag::TEXT, &*self.text);
        });
    }
}

impl From<fix::Reject> for Reject {
    fn from(fix::Reject { tag, reason, text }: fix::Reject) -> Reject {
        use RejectReason as R;
        // Binance's dictionary lacks some reasons.
        let (code, reason) = match reason {
            R::InvalidTagNumber => (-1169, reason),
            R::RequiredTagMissing => (-1102, reason),
            R::TagNotDefinedForMessageType | R::UndefinedTag => (-1170, reason),
            R::TagWithoutValue => (GARBLED, R::IncorrectDataFormat),
            R::ValueIsIncorrect => (-1130, reason),
            R::IncorrectDataFormat => (-1102, reason),
            R::SignatureProblem => (-1022, reason),
            R::CompIdProblem => (-1178, R::ValueIsIncorrect),
            R::SendingTimeAccuracyProblem => (-1021, reason),
            R::InvalidMsgType => (-1020, R::ValueIsIncorrect),
            R::TagAppearsMoreThanOnce => (-1171, reason),
            R::TagOutOfRequiredOrder => (-1172, reason),
            R::RepeatingGroupFieldsOutOfOrder => (-1173, reason),
            R::IncorrectNumInGroupCount => (-1188, reason),
            R::Other => (-1000, reason),
        };
        let text = match code {
            -1169 => "Invalid tag number.".into(),
            GARBLED => "Tag specified without a value.".into(),
            _ => text,
        };
        Reject { tag, reason, code, text }
    }
}

impl From<ApiError> for Reject {
    fn from(error: ApiError) -> Reject {
        let reject = Reject::new(error.code, error.message);
        match error.code {
            -1021 => reject.at(tag::SENDING_TIME, RejectReason::SendingTimeAccuracyProblem),
            -1022 => reject.at(tag::RAW_DATA, RejectReason::SignatureProblem),
            -1121 => reject.at_value(tag::SYMBOL),
            _ => reject,
        }
    }
}
