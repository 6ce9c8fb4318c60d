//! The reasons why a well-formed MarketDataRequest is rejected, and the MarketDataRequestReject (Y).

use fix::{Fields, Message, tag};

use super::session::Dialect;

/// MDReqRejReason (281).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Reason {
    UnknownSymbol = b'0',
    DuplicateId = b'1',
    /// Standard FIX calls it insufficient bandwidth.
    TooManySubscriptions = b'2',
    MarketDepth = b'5',
    UpdateType = b'6',
    AggregatedBook = b'7',
    EntryType = b'8',
}

#[derive(Debug)]
pub(super) struct Rejection {
    pub(super) reason: Option<Reason>,
    /// Binance's error code.
    pub(super) code: i32,
    pub(super) text: String,
}

impl Rejection {
    pub(super) fn unknown_symbol() -> Rejection {
        Rejection {
            reason: Some(Reason::UnknownSymbol),
            code: -1121,
            text: "Invalid symbol.".into(),
        }
    }

    pub(super) fn duplicate_entries(group: &str) -> Rejection {
        let text = format!("Group '{group}' contains duplicate entries.");
        Rejection { reason: None, code: -1189, text }
    }

    pub(super) fn one_side() -> Rejection {
        let text =
            "Invalid 'MDEntryType (269)' combination. BID and OFFER must be requested together.";
        Rejection { reason: Some(Reason::EntryType), code: -1128, text: text.into() }
    }

    pub(super) fn id_in_use() -> Rejection {
        let text = "'MDReqID (262)' contains a subscription request id that is already in use on this connection.";
        Rejection { reason: Some(Reason::DuplicateId), code: -1190, text: text.into() }
    }

    pub(super) fn unknown_id() -> Rejection {
        let text = "'MDReqID (262)' contains an unsubscription request id that does not match any active subscription.";
        Rejection { reason: None, code: -1190, text: text.into() }
    }

    pub(super) fn too_many(text: String) -> Rejection {
        Rejection { reason: Some(Reason::TooManySubscriptions), code: -1191, text }
    }

    /// Writes a Reject (3), which Binance FIX sends for an unknown symbol.
    pub(super) fn write_as_reject(&self, fields: &mut Fields<'_>, request: &Message<'_>) {
        fields.text(tag::REF_SEQ_NUM, request.get(tag::MSG_SEQ_NUM).unwrap_or_default());
        fields.text(tag::REF_MSG_TYPE, request.msg_type());
        fields.number(tag::ERROR_CODE, self.code).text(tag::TEXT, &self.text);
    }

    pub(super) fn write(&self, fields: &mut Fields<'_>, dialect: Dialect, request_id: &str) {
        let is_standard = dialect == Dialect::Standard;
        // Binance's dictionary has only these two values.
        let is_known = |reason: &Reason| {
            is_standard || matches!(reason, Reason::DuplicateId | Reason::TooManySubscriptions)
        };
        fields.text(tag::MD_REQ_ID, request_id);
        if let Some(reason) = self.reason.filter(is_known) {
            fields.char(tag::MD_REQ_REJ_REASON, reason as u8);
        }
        match is_standard {
            true => fields.text(tag::TEXT, format!("{} {}", self.code, self.text)),
            false => fields.number(tag::ERROR_CODE, self.code).text(tag::TEXT, &self.text),
        };
    }
}
