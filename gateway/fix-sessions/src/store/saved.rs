//! The store as a part of the saved views (docs/internals/format.md). Messages have any length, so the part is a
//! sequence of little-endian numbers and length-prefixed bytes, not of records.
//!
//! It is empty if there has never been a session. A number is a u32 unless a type is given.
//!
//! - The part: format 3; 1 if sessions may be missing, else 0; the number of sessions; the sessions; the number of
//!   accounts; the ids of each; the time of the last forced promotion (u64).
//! - Session: account; name (text); next inbound and next outbound number; sequence of the last logon or disconnect
//!   (u64); owner; the count and the kept messages; the count and the unsent responses, each a request's number and
//!   a message; the time of its last reset (u64).
//! - Ids: account; for the newer and the older ClOrdIDs a count, and for each its hash and order (u64 each),
//!   instrument and MsgSeqNum. Of equal hashes the last one counts.
//! - Owner: the number of its Logon response, or only 0 if there is no owner; node and slot (u8 each); incarnation;
//!   connection id.
//! - Message: the index of its content, which sessions share. At its first use there follow the stamp (u64),
//!   MsgType (text) and the body (text).
//!
//! Format 2 lacks the time of the promotion, and format 1 also the ids and the time of the reset.

use std::borrow::Cow;
use std::collections::BTreeMap;

use protocol::saved::LoadError;
use protocol::{AccountId, InstrumentId, OrderId, Sequence, Stamp, Text};
use rustc_hash::FxHashMap;

use super::message_queue::MessageQueue;
use super::{ConnectionId, Owner, Store, StoredSession, Unreported};
use crate::executed::{Executed, ExecutedIds, Generation};
use crate::message::StoredMessage;

const FORMAT: u32 = 3;

#[derive(Default)]
struct Writer<'a> {
    bytes: Vec<u8>,
    /// The index of each message that was written and that sessions may share, by its stamp, type and body.
    shared: FxHashMap<(Stamp, &'a str, Cow<'a, [u8]>), u32>,
    bodies: u32,
}

impl<'a> Writer<'a> {
    fn number(&mut self, number: u32) {
        self.bytes.extend(number.to_le_bytes());
    }

    fn counted(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u32);
        self.bytes.extend_from_slice(bytes);
    }

    /// Writes the index of a message's body, and the message itself if this is its first use.
    fn message(&mut self, message: StoredMessage<'a>, may_be_shared: bool) {
        let body = message.text();
        let mut index = self.bodies;
        if may_be_shared {
            let content = (message.stamp, message.msg_type, body.clone());
            index = *self.shared.entry(content).or_insert(index);
        }
        self.number(index);
        if index == self.bodies {
            self.bodies += 1;
            self.bytes.extend(message.stamp.0.to_le_bytes());
            self.counted(message.msg_type.as_bytes());
            self.counted(&body);
        }
    }

    fn session(&mut self, account: AccountId, session: &'a StoredSession, is_alone: bool) {
        self.number(account.0);
        self.counted(session.comp_id.as_bytes());
        self.number(session.next_inbound);
        self.number(session.next_outbound);
        self.bytes.extend(session.last_used.0.to_le_bytes());
        self.number(session.owner.map_or(0, |it| it.first_outbound));
        if let Some(Owner { connection, .. }) = session.owner {
            self.bytes.extend([connection.node, connection.slot]);
            self.number(connection.incarnation);
            self.number(connection.number);
        }
        self.number(session.messages.len() as u32);
        session.messages.iter().for_each(|message| self.message(message, !is_alone));
        self.number(session.unreported.len() as u32);
        for unreported in &session.unreported {
            self.number(unreported.request);
            self.message(unreported.message(), false);
        }
        self.bytes.extend(session.started.0.to_le_bytes());
    }

    fn executed(&mut self, account: AccountId, ids: &ExecutedIds) {
        self.number(account.0);
        for generation in &ids.generations {
            self.number(generation.len() as u32);
            for (hash, Executed { instrument, order, number }) in generation.iter() {
                self.bytes.extend([hash.to_le_bytes(), order.0.to_le_bytes()].as_flattened());
                self.number(instrument.0);
                self.number(number);
            }
        }
    }
}

struct Reader<'a> {
    rest: &'a [u8],
    messages: Vec<StoredMessage<'a>>,
}

impl<'a> Reader<'a> {
    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.rest.split_off(..N)?.try_into().ok()
    }

    fn number(&mut self) -> Option<u32> {
        self.array().map(u32::from_le_bytes)
    }

    fn counted(&mut self) -> Option<&'a [u8]> {
        let length = self.number()? as usize;
        self.rest.split_off(..length)
    }

    fn text<const N: usize>(&mut self) -> Option<Text<N>> {
        Text::new(str::from_utf8(self.counted()?).ok()?).ok()
    }

    fn message(&mut self) -> Option<StoredMessage<'a>> {
        let index = self.number()? as usize;
        if index == self.messages.len() {
            let stamp = Stamp(u64::from_le_bytes(self.array()?));
            let msg_type = str::from_utf8(self.counted()?).ok().filter(|text| text.len() <= 2)?;
            let body = self.counted()?;
            self.messages.push(StoredMessage::new(msg_type, body, stamp));
        }
        self.messages.get(index).copied()
    }

    fn owner(&mut self, first_outbound: u32) -> Option<Owner> {
        let ([node, slot], incarnation, number) = (self.array()?, self.number()?, self.number()?);
        Some(Owner { connection: ConnectionId { node, slot, incarnation, number }, first_outbound })
    }

    fn session(&mut self, format: u32, kept_max: usize) -> Option<(AccountId, StoredSession)> {
        let (account, comp_id) = (AccountId(self.number()?), self.text()?);
        let (next_inbound, next_outbound) = (self.number()?, self.number()?);
        let last_used = Sequence(u64::from_le_bytes(self.array()?));
        let owner = match self.number()? {
            0 => None,
            first_outbound => Some(self.owner(first_outbound)?),
        };
        let count = self.number().filter(|it| *it < next_outbound && next_inbound > 0)?;
        let mut messages = MessageQueue::default();
        for remaining in (0..count as usize).rev() {
            let message = self.message()?;
            if remaining < kept_max {
                messages.push_back(message);
            }
        }
        let unreported =
            (0..self.number()?).map(|_| Some(Unreported::new(self.number()?, self.message()?)));
        let unreported = unreported.collect::<Option<_>>()?;
        let started = match format {
            1 => messages.get(0).map_or(Stamp(0), |it| it.stamp),
            _ => Stamp(u64::from_le_bytes(self.array()?)),
        };
        let session = StoredSession {
            started,
            comp_id,
            owner,
            next_inbound,
            next_outbound,
            last_used,
            messages,
            unreported,
        };
        Some((account, session))
    }

    fn executed(&mut self) -> Option<Generation> {
        let mut generation = Generation::default();
        for _ in 0..self.number()? {
            let [hash, order] = [self.array()?, self.array()?].map(u64::from_le_bytes);
            let instrument = InstrumentId(self.number()?);
            generation.push((
                hash,
                Executed { order: OrderId(order), instrument, number: self.number()? },
            ));
        }
        Some(generation)
    }

    fn store(&mut self, format: u32, kept_max: usize) -> Option<Store> {
        let mut store = Store { is_incomplete: self.number()? != 0, ..Store::new(kept_max) };
        for _ in 0..self.number()? {
            let (account, session) = self.session(format, store.kept_max)?;
            store.owners.extend(session.owner.map(|it| (it.connection, account)));
            store.sessions.entry(account).or_default().push(session);
        }
        let accounts = if format == 1 { 0 } else { self.number()? };
        for _ in 0..accounts {
            store.executed.insert(
                AccountId(self.number()?),
                ExecutedIds { generations: [self.executed()?, self.executed()?] },
            );
        }
        if format >= 3 {
            store.forced_at = Stamp(u64::from_le_bytes(self.array()?));
        }
        self.rest.is_empty().then_some(store)
    }
}

impl Store {
    /// Serializes the store between two commands. The result is empty if there has never been a session.
    pub fn save(&self) -> Vec<u8> {
        if self.sessions.is_empty() && !self.is_incomplete && self.forced_at == Stamp(0) {
            return Vec::new();
        }
        let mut writer = Writer::default();
        writer.number(FORMAT);
        writer.number(self.is_incomplete.into());
        writer.number(self.sessions.values().map(Vec::len).sum::<usize>() as u32);
        let mut accounts: Vec<_> = self.sessions.iter().collect();
        accounts.sort_unstable_by_key(|(account, _)| **account);
        for (account, sessions) in accounts {
            sessions.iter().for_each(|it| writer.session(*account, it, sessions.len() == 1));
            writer.shared.clear();
        }
        writer.number(self.executed.len() as u32);
        for (account, ids) in BTreeMap::from_iter(&self.executed) {
            writer.executed(*account, ids);
        }
        writer.bytes.extend(self.forced_at.0.to_le_bytes());
        writer.bytes
    }

    /// Replaces the sessions with those that [`Store::save`] wrote. After an error nothing has changed.
    pub fn load(&mut self, saved: &[u8]) -> Result<(), LoadError> {
        let mut reader = Reader { rest: saved, messages: Vec::new() };
        *self = match reader.number() {
            None if saved.is_empty() => Store::new(self.kept_max),
            Some(format @ 1..=FORMAT) => {
                reader.store(format, self.kept_max).ok_or(LoadError::Incomplete)?
            }
            format => return Err(LoadError::UnknownFormat { format, expected: FORMAT }),
        };
        Ok(())
    }
}
