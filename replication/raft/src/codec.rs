//! The wire format of messages between nodes: fixed little-endian fields, with every length and count
//! checked before anything is allocated. Protobuf occurs only inside a membership change, which raft
//! encodes itself.
//!
//! ```text
//!   0      1
//!   | kind | 1 raft · 2 commands for the leader · 3 a greeting · 4 a rejection
//! ```
//! Kinds from 128 up belong to the host, which filters them out first.

use raft::eraftpb::{Entry, EntryType, Message, MessageType};
use store::hard_state::STARTS_MAX;
use store::{Fields, ProcessStart};

/// The longest message that is read.
pub const MESSAGE_LENGTH_MAX: usize = 2 << 20;
/// The longest membership change.
const CHANGE_LENGTH_MAX: usize = 1 << 10;
/// The longest context of a message or an entry.
const CONTEXT_LENGTH_MAX: usize = 64;
/// No real cluster reaches this term. The limit matters because raft increments the terms that it receives.
const TERM_MAX: u64 = 1 << 48;

const RAFT: u8 = 1;
const FORWARD: u8 = 2;
const GREETING: u8 = 3;
const REJECTION: u8 = 4;

/// The raft messages that are sent over a link. Each is encoded as its index in this array.
const TYPES: [MessageType; 11] = [
    MessageType::MsgAppend,
    MessageType::MsgAppendResponse,
    MessageType::MsgHeartbeat,
    MessageType::MsgHeartbeatResponse,
    MessageType::MsgRequestPreVote,
    MessageType::MsgRequestPreVoteResponse,
    MessageType::MsgRequestVote,
    MessageType::MsgRequestVoteResponse,
    MessageType::MsgTimeoutNow,
    MessageType::MsgReadIndex,
    MessageType::MsgReadIndexResp,
];

/// The first message on every link, in both directions. It identifies the node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Greeting {
    /// Which history of the log, and how it began; 0 for a node that has none yet.
    pub(crate) history: u64,
    pub(crate) founder: u64,
    pub(crate) founded_index: u64,
    pub(crate) former_history: u64,
    /// The last frame of the node's log: its term, then its index.
    pub(crate) log_end: (u64, u64),
    pub(crate) start: ProcessStart,
    /// The index of the last membership change that this node knows, and whether the node is a member.
    pub(crate) members_index: u64,
    pub(crate) is_member: bool,
    /// The sender has not received the other side's greeting yet.
    pub(crate) wants_response: bool,
    /// The latest starts of other members that the node knows of.
    pub(crate) starts: [ProcessStart; STARTS_MAX],
}

/// The reason why a peer is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PeerRejection {
    /// The folder is a copy or a backup.
    Copy = 1,
    /// Another node has replaced this one.
    Removed = 2,
    /// Its log belongs to a different history.
    OtherHistory = 3,
}

impl PeerRejection {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            PeerRejection::Copy => "a folder is a copy or a backup: empty it and start again",
            PeerRejection::Removed => "another has taken its place",
            PeerRejection::OtherHistory => {
                "it has another history: empty the folder that is to join, except for secret.key"
            }
        }
    }
}

#[derive(Debug, PartialEq)]
pub(crate) enum PeerMessage<'a> {
    Raft(Box<Message>),
    /// Records for the leader.
    Forward(&'a [u8]),
    Greeting(Box<Greeting>),
    /// The reason, and the start that was rejected.
    PeerRejection(PeerRejection, ProcessStart),
}

pub(crate) fn put_raft(out: &mut Vec<u8>, message: &Message) -> bool {
    let Some(kind) = TYPES.iter().position(|it| *it == message.msg_type) else { return false };
    out.clear();
    out.extend_from_slice(&[RAFT, kind as u8, u8::from(message.reject)]);
    for word in [
        message.to,
        message.from,
        message.term,
        message.log_term,
        message.index,
        message.commit,
        message.commit_term,
        message.reject_hint,
    ] {
        out.extend_from_slice(&word.to_le_bytes());
    }
    put_bytes(out, &message.context);
    out.extend_from_slice(&(message.entries.len() as u32).to_le_bytes());
    for entry in &message.entries {
        out.push(u8::from(entry.entry_type == EntryType::EntryConfChange));
        out.extend_from_slice(&entry.term.to_le_bytes());
        out.extend_from_slice(&entry.index.to_le_bytes());
        put_bytes(out, &entry.context);
        put_bytes(out, &entry.data);
    }
    true
}

fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend_from_slice(&(bytes.len() as u32).to_le_bytes());
    out.extend_from_slice(bytes);
}

pub(crate) fn put_forward(out: &mut Vec<u8>, records: &[u8]) {
    out.clear();
    out.push(FORWARD);
    out.extend_from_slice(records);
}

pub(crate) fn put_rejection(out: &mut Vec<u8>, rejection: PeerRejection, start: &ProcessStart) {
    out.clear();
    out.extend_from_slice(&[REJECTION, rejection as u8]);
    put_start(out, start);
    debug_assert!(read(out).is_some(), "a refusal that nobody can read");
}

fn put_start(out: &mut Vec<u8>, start: &ProcessStart) {
    for word in [start.member, start.number, start.nonce] {
        out.extend_from_slice(&word.to_le_bytes());
    }
}

pub(crate) fn put_greeting(out: &mut Vec<u8>, greeting: &Greeting) {
    out.clear();
    out.extend_from_slice(&[
        GREETING,
        u8::from(greeting.is_member),
        u8::from(greeting.wants_response),
    ]);
    for word in [
        greeting.history,
        greeting.founder,
        greeting.founded_index,
        greeting.former_history,
        greeting.log_end.0,
        greeting.log_end.1,
        greeting.members_index,
    ] {
        out.extend_from_slice(&word.to_le_bytes());
    }
    for start in std::iter::once(&greeting.start).chain(&greeting.starts) {
        put_start(out, start);
    }
    debug_assert!(read(out).is_some(), "a greeting that nobody can read");
}

/// Decodes a message. `None` unless the bytes are exactly one message that a node could have sent.
pub(crate) fn read(bytes: &[u8]) -> Option<PeerMessage<'_>> {
    if bytes.len() > MESSAGE_LENGTH_MAX {
        return None;
    }
    let (kind, rest) = bytes.split_first()?;
    let fields = &mut Fields::new(rest);
    let incoming = match *kind {
        RAFT => PeerMessage::Raft(Box::new(read_raft(fields)?)),
        FORWARD => return Some(PeerMessage::Forward(rest)),
        GREETING => PeerMessage::Greeting(Box::new(read_greeting(fields)?)),
        REJECTION => {
            let rejection = match fields.take()? {
                [1] => PeerRejection::Copy,
                [2] => PeerRejection::Removed,
                [3] => PeerRejection::OtherHistory,
                _ => return None,
            };
            PeerMessage::PeerRejection(rejection, read_start(fields)?)
        }
        _ => return None,
    };
    fields.rest().is_empty().then_some(incoming)
}

fn read_raft(fields: &mut Fields<'_>) -> Option<Message> {
    /// An entry takes at least its type, term, index and two lengths.
    const ENTRY_LENGTH_MIN: usize = 25;
    let [kind] = fields.take()?;
    let msg_type = *TYPES.get(usize::from(kind))?;
    let mut message = Message { msg_type, reject: read_flag(fields)?, ..Message::default() };
    (message.to, message.from, message.term) = (fields.u64()?, fields.u64()?, fields.u64()?);
    (message.log_term, message.index) = (fields.u64()?, fields.u64()?);
    (message.commit, message.commit_term) = (fields.u64()?, fields.u64()?);
    message.reject_hint = fields.u64()?;
    message.context = read_bytes(fields, CONTEXT_LENGTH_MAX)?.to_vec().into();
    let count = fields.u32()? as usize;
    if count > fields.rest().len() / ENTRY_LENGTH_MIN {
        return None;
    }
    let mut entries = Vec::with_capacity(count);
    for _ in 0..count {
        let mut entry = Entry::default();
        let is_change = read_flag(fields)?;
        if is_change {
            entry.entry_type = EntryType::EntryConfChange;
        }
        (entry.term, entry.index) = (fields.u64()?, fields.u64()?);
        entry.context = read_bytes(fields, CONTEXT_LENGTH_MAX)?.to_vec().into();
        let length_max = if is_change { CHANGE_LENGTH_MAX } else { MESSAGE_LENGTH_MAX };
        entry.data = read_bytes(fields, length_max)?.to_vec().into();
        entries.push(entry);
    }
    message.entries = entries.into();
    is_valid(&message).then_some(message)
}

/// Filters out messages that would make raft abort the process.
fn is_valid(message: &Message) -> bool {
    let is_read_index =
        matches!(message.msg_type, MessageType::MsgReadIndex | MessageType::MsgReadIndexResp);
    if is_read_index {
        return message.entries.len() == 1;
    }
    let (mut follows, mut term) = (message.index, message.log_term.max(1));
    let is_append = message.msg_type == MessageType::MsgAppend;
    (1..TERM_MAX).contains(&message.term)
        && (is_append || message.entries.is_empty())
        // Raft treats any index beyond its log as having term 0.
        && (!is_append || (message.index == 0) == (message.log_term == 0))
        && message.entries.iter().all(|entry| {
            follows = follows.saturating_add(1);
            let before = std::mem::replace(&mut term, entry.term);
            entry.index == follows && (before..=message.term).contains(&entry.term)
        })
}

fn read_greeting(fields: &mut Fields<'_>) -> Option<Greeting> {
    let (is_member, wants_response) = (read_flag(fields)?, read_flag(fields)?);
    let mut greeting = Greeting { is_member, wants_response, ..Greeting::default() };
    (greeting.history, greeting.founder) = (fields.u64()?, fields.u64()?);
    (greeting.founded_index, greeting.former_history) = (fields.u64()?, fields.u64()?);
    greeting.log_end = (fields.u64()?, fields.u64()?);
    greeting.members_index = fields.u64()?;
    for start in std::iter::once(&mut greeting.start).chain(&mut greeting.starts) {
        *start = read_start(fields)?;
    }
    Some(greeting)
}

fn read_flag(fields: &mut Fields<'_>) -> Option<bool> {
    match fields.take()? {
        [0] => Some(false),
        [1] => Some(true),
        _ => None,
    }
}

fn read_start(fields: &mut Fields<'_>) -> Option<ProcessStart> {
    Some(ProcessStart { member: fields.u64()?, number: fields.u64()?, nonce: fields.u64()? })
}

/// A length, then so many bytes.
fn read_bytes<'a>(fields: &mut Fields<'a>, length_max: usize) -> Option<&'a [u8]> {
    let length = fields.u32()? as usize;
    if length > length_max { None } else { fields.bytes(length) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::random::Random;

    fn append() -> Message {
        let mut message = Message { msg_type: MessageType::MsgAppend, ..Message::default() };
        (message.to, message.from, message.term) = (1, 2, 3);
        (message.log_term, message.index, message.commit) = (2, 5, 6);
        message.entries = (6..9)
            .map(|index| {
                let mut entry = Entry::default();
                (entry.index, entry.term) = (index, 3);
                entry.context = vec![7; 24].into();
                entry.data = vec![index as u8; 32].into();
                entry
            })
            .collect::<Vec<_>>()
            .into();
        message
    }

    fn greeting() -> Greeting {
        let start = ProcessStart { member: 1, number: 2, nonce: 3 };
        let starts = [start; STARTS_MAX];
        Greeting {
            history: 4,
            founder: 5,
            founded_index: 6,
            former_history: 7,
            log_end: (8, 9),
            start,
            members_index: 10,
            is_member: true,
            wants_response: true,
            starts,
        }
    }

    #[test]
    fn messages_are_read_as_they_were_written() {
        let mut bytes = Vec::new();
        assert!(put_raft(&mut bytes, &append()));
        assert_eq!(read(&bytes), Some(PeerMessage::Raft(Box::new(append()))));
        put_forward(&mut bytes, &[1, 2, 3]);
        assert_eq!(read(&bytes), Some(PeerMessage::Forward(&[1, 2, 3])));
        put_greeting(&mut bytes, &greeting());
        assert_eq!(read(&bytes), Some(PeerMessage::Greeting(Box::new(greeting()))));
        for rejection in [PeerRejection::Copy, PeerRejection::Removed, PeerRejection::OtherHistory]
        {
            put_rejection(&mut bytes, rejection, &greeting().start);
            assert_eq!(read(&bytes), Some(PeerMessage::PeerRejection(rejection, greeting().start)));
        }
    }

    #[test]
    fn what_raft_would_end_the_process_for_is_rejected() {
        let rejected = |change: &dyn Fn(&mut Message)| {
            let (mut message, mut bytes) = (append(), Vec::new());
            change(&mut message);
            !put_raft(&mut bytes, &message) || read(&bytes).is_none()
        };
        assert!(!rejected(&|_| ()));
        assert!(rejected(&|message| message.msg_type = MessageType::MsgPropose));
        assert!(rejected(&|message| message.msg_type = MessageType::MsgHeartbeat));
        assert!(rejected(&|message| message.term = 0));
        assert!(rejected(&|message| message.term = TERM_MAX));
        assert!(rejected(&|message| message.log_term = 0));
        assert!(rejected(&|message| message.entries[1].index = 6));
        assert!(rejected(&|message| message.entries[1].term = 4));
        assert!(rejected(&|message| message.entries[1].term = 2));
        assert!(rejected(&|message| message.entries[0].term = 1));
        assert!(rejected(&|message| {
            message.entries[1].entry_type = EntryType::EntryConfChange;
            message.entries[1].data = vec![0; 2000].into();
        }));
    }

    #[test]
    fn no_bytes_make_the_reader_panic() {
        let (mut random, mut raft, mut greet) = (Random::new(3), Vec::new(), Vec::new());
        put_raft(&mut raft, &append());
        put_greeting(&mut greet, &greeting());
        for _ in 0..40_000 {
            let mut bytes = if random.chance(70, 100) { raft.clone() } else { greet.clone() };
            for _ in 0..=random.below(3) {
                let at = random.below(bytes.len() as u64) as usize;
                bytes[at] = random.number() as u8;
            }
            bytes.truncate(random.below(bytes.len() as u64 + 1) as usize);
            let _ = read(&bytes);
        }
    }
}
