//! Everything that the FIX trader sent and received, including the copies and the messages that it dropped.

use std::collections::{HashMap, HashSet};

use fix::{Fields, Message, msg_type, tag};

use super::reports::{exec_type, exec_type_of};

/// The fields in which a resent message may differ from the first one, and the rest of the header.
const HEADER_TAGS: [u32; 10] = [
    tag::BEGIN_STRING,
    tag::BODY_LENGTH,
    tag::MSG_SEQ_NUM,
    tag::SENDER_COMP_ID,
    tag::TARGET_COMP_ID,
    tag::SENDING_TIME,
    tag::POSS_DUP_FLAG,
    tag::POSS_RESEND,
    tag::ORIG_SENDING_TIME,
    tag::CHECK_SUM,
];

#[derive(Debug, Clone, Default)]
pub(crate) struct Record {
    /// The beginning of all its ClOrdIDs.
    pub(super) prefix: String,
    pub(super) requests: Vec<Request>,
    /// In the order of arrival.
    pub(super) received: Vec<Received>,
    /// The reason why the trader gave up.
    pub(super) failure: Option<String>,
}

/// A new order, a cancel or a cancel/replace.
#[derive(Debug, Clone)]
pub(super) struct Request {
    pub(super) number: u32,
    pub(super) client_order_id: String,
    /// The ExecType of the report that confirms it.
    pub(super) exec_type: u8,
}

#[derive(Debug, Clone)]
pub(super) struct Received {
    /// The node that sent it, counted from 1.
    pub(super) node: usize,
    pub(super) number: u64,
    pub(super) is_possible_duplicate: bool,
    /// MsgType and the body.
    pub(super) fields: Vec<u8>,
}

impl Received {
    pub(super) fn of(node: usize, message: &Message<'_>) -> Received {
        let mut fields = Vec::new();
        for field in message.fields.iter().filter(|it| !HEADER_TAGS.contains(&it.tag)) {
            Fields(&mut fields).text(field.tag, field.value);
        }
        Received {
            node,
            number: message.number(tag::MSG_SEQ_NUM).ok().flatten().unwrap_or(0),
            is_possible_duplicate: message.flag(tag::POSS_DUP_FLAG) == Ok(Some(true)),
            fields,
        }
    }

    pub(super) fn message(&self) -> Message<'_> {
        Message::parse(&self.fields)
    }
}

impl Record {
    /// Returns a sentence that says how much the check has seen.
    pub(super) fn summary(&self) -> String {
        // The messages by MsgType and ExecType, each counted once.
        let mut kinds: HashMap<(&str, u8), usize> = HashMap::new();
        let (mut numbers, mut recovered) = (HashSet::new(), 0);
        for received in self.received.iter().filter(|it| numbers.insert(it.number)) {
            let message = received.message();
            let exec_type = exec_type_of(&message);
            *kinds.entry((message.msg_type(), exec_type.unwrap_or(0))).or_default() += 1;
            recovered += usize::from(exec_type.is_some() && received.is_possible_duplicate);
        }
        let count = |kind| kinds.get(&(kind, 0)).unwrap_or(&0);
        let reports = |kind| kinds.get(&(msg_type::EXECUTION_REPORT, kind)).unwrap_or(&0);
        format!(
            "{} orders, {} changes, {} cancels, {} fills and {} rejections ({} after a later Logon) in {} \
             connections; {recovered} reports came only by a resend, and the nodes asked for {} resends",
            reports(exec_type::NEW),
            reports(exec_type::REPLACED),
            reports(exec_type::CANCELED),
            reports(exec_type::TRADE),
            reports(exec_type::REJECTED)
                + count(msg_type::ORDER_CANCEL_REJECT)
                + count(msg_type::REJECT)
                + count(msg_type::BUSINESS_MESSAGE_REJECT),
            count(msg_type::BUSINESS_MESSAGE_REJECT),
            count(msg_type::LOGON),
            count(msg_type::RESEND_REQUEST),
        )
    }
}
