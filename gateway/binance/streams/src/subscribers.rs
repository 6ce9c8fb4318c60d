//! The subscribers of one stream, and the fan-out of a message to them.

use std::sync::Arc;

use gateway_core::json::{Json, TimeUnit};
use gateway_core::options::Options;
use gateway_core::wire::fan_out::WakeList;
use gateway_core::wire::outbox::{BinaryMessage, Outbox};
use marketdata::Instrument;
use protocol::{Sequence, Stamp};

use super::ccxt_symbols::CcxtSymbols;
use super::dialect::Dialect;
use super::event_queue::EventQueue;
use super::history::{MessageKind, REPLAY_BYTES_MAX, ReplayBudget, ReplayBuffer, SentMessage};
use super::message_buffer::{MessageBuffer, StreamPayload};

/// Identifies a connection for the lifetime of the gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId(pub(super) u64);

/// The destination of a connection's messages.
#[derive(Debug, Clone)]
pub(super) enum Sink {
    Socket(Arc<Outbox>),
    CcxtSocket(Arc<Outbox>, Arc<CcxtSymbols>),
    Events(Arc<EventQueue>),
    Buffer(MessageBuffer),
}

impl Sink {
    fn push(
        &self,
        (sequence, kind): (Option<Sequence>, MessageKind),
        name: &Arc<str>,
        message: &Arc<str>,
        wake_list: &mut WakeList,
    ) {
        match self {
            Sink::Socket(outbox) => outbox.publish(message, wake_list),
            Sink::CcxtSocket(outbox, symbols) => {
                outbox.publish(&symbols.rename(message), wake_list)
            }
            Sink::Events(queue) => queue.push(sequence, kind, Arc::clone(message), wake_list),
            Sink::Buffer(buffer) => {
                let payload = Arc::clone(message);
                buffer.lock().push(StreamPayload { stream: Arc::clone(name), payload });
            }
        }
    }
}

/// The format in which a connection wants a stream's messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct MessageFormat {
    /// The stream's name as the client wrote it.
    pub(super) name: Arc<str>,
    pub(super) is_combined: bool,
    pub(super) unit: TimeUnit,
}

impl MessageFormat {
    /// Sorts by name first, which decides the order when one message is sent under two names.
    fn order(&self) -> (&str, bool, usize) {
        (&self.name, self.is_combined, unit_index(self.unit))
    }
}

/// Subscribers that share the encoded bytes of a message.
#[derive(Debug)]
struct Group {
    form: MessageFormat,
    members: Vec<(ConnectionId, Sink)>,
}

impl Group {
    fn wrap(&self, payload: &Arc<str>) -> Arc<str> {
        if self.form.is_combined { combined(&self.form.name, payload) } else { Arc::clone(payload) }
    }
}

/// Returns the payload in the combined-stream wrapper, in parts. A well-formed name needs no escaping.
pub fn combined_parts<'a>(name: &'a str, payload: &'a [u8]) -> [&'a [u8]; 5] {
    [b"{\"stream\":\"", name.as_bytes(), b"\",\"data\":", payload, b"}"]
}

/// Returns the payload in the combined-stream wrapper.
pub(super) fn combined(name: &str, payload: &str) -> Arc<str> {
    format!("{{\"stream\":\"{name}\",\"data\":{payload}}}").into()
}

/// The subscribers of one stream. **Invariants:** groups are sorted by format and are not empty.
#[derive(Debug, Default)]
pub(super) struct Subscribers {
    groups: Vec<Group>,
    /// Replay buffers for subscribers over HTTP, by time unit.
    replay_buffers: [Option<ReplayBuffer>; 2],
}

/// Returns the index of a time unit's replay buffer.
const fn unit_index(unit: TimeUnit) -> usize {
    match unit {
        TimeUnit::Millisecond => 0,
        TimeUnit::Microsecond => 1,
    }
}

impl Subscribers {
    /// Whether there is no subscriber, and no replay buffer is kept for one that may resume.
    pub(super) fn is_empty(&self) -> bool {
        self.groups.is_empty() && self.replay_buffers.iter().all(Option::is_none)
    }

    /// Marks the messages up to this sequence as unavailable for resuming.
    pub(super) fn begin(&mut self, sequence: Sequence) {
        self.replay_buffers.iter_mut().flatten().for_each(|buffer| buffer.begin(sequence));
    }

    fn assert_invariants(&self) {
        assert!(
            self.groups.is_sorted_by_key(|group| group.form.order()),
            "groups are out of order"
        );
        assert!(self.groups.iter().all(|group| !group.members.is_empty()), "a group is empty");
    }

    fn wants(&self, unit: TimeUnit) -> bool {
        self.replay_buffer(unit).is_some()
            || self.groups.iter().any(|group| group.form.unit == unit)
    }

    pub(super) fn replay_buffer(&self, unit: TimeUnit) -> Option<&ReplayBuffer> {
        self.replay_buffers[unit_index(unit)].as_ref()
    }

    /// Keeps its messages as if a subscriber over HTTP had just left.
    pub(super) fn keep_messages(&mut self, unit: TimeUnit, sequence: Sequence, now: Stamp) {
        let buffer = self.replay_buffers[unit_index(unit)]
            .get_or_insert_with(|| ReplayBuffer::new(sequence));
        buffer.join();
        buffer.leave(now);
    }

    /// Adds a new subscriber. `now` is the last complete sequence.
    pub(super) fn join(
        &mut self,
        form: MessageFormat,
        id: ConnectionId,
        sink: Sink,
        now: Sequence,
    ) {
        if let Sink::Events(_) = sink {
            let buffer = &mut self.replay_buffers[unit_index(form.unit)];
            buffer.get_or_insert_with(|| ReplayBuffer::new(now)).join();
        }
        match self.groups.binary_search_by(|group| group.form.order().cmp(&form.order())) {
            Ok(at) => self.groups[at].members.push((id, sink)),
            Err(at) => self.groups.insert(at, Group { form, members: vec![(id, sink)] }),
        }
        self.assert_invariants();
    }

    pub(super) fn leave(&mut self, form: &MessageFormat, id: ConnectionId, now: Stamp) {
        let Ok(at) = self.groups.binary_search_by(|group| group.form.order().cmp(&form.order()))
        else {
            return;
        };
        let members = &mut self.groups[at].members;
        let Some(member) = members.iter().position(|member| member.0 == id) else { return };
        let (_, sink) = members.remove(member);
        if members.is_empty() {
            self.groups.remove(at);
        }
        self.assert_invariants();
        if let (Sink::Events(_), Some(buffer)) =
            (sink, &mut self.replay_buffers[unit_index(form.unit)])
        {
            buffer.leave(now);
        }
    }
}

/// Sends messages: encodes each at most once per time unit, and once more per wrapper.
#[derive(Debug)]
pub(super) struct Publisher {
    pub(super) dialect: &'static Dialect,
    /// The command whose messages are sent.
    pub(super) sequence: Sequence,
    /// The ordinal of the newest message.
    pub(super) ordinal: u64,
    pub(super) wake_list: WakeList,
    replay_budget: ReplayBudget,
    resume_kept_ns: u64,
    /// The buffer in which binary messages are encoded.
    scratch: Vec<u8>,
    plays_generated_markets: bool,
}

impl Publisher {
    pub(super) fn new(options: &Options, dialect: &'static Dialect) -> Publisher {
        Publisher {
            dialect,
            sequence: Sequence::NONE,
            ordinal: 0,
            wake_list: WakeList::default(),
            replay_budget: ReplayBudget::new(options.resume_messages, REPLAY_BYTES_MAX),
            resume_kept_ns: u64::try_from(options.resume_kept.as_nanos()).unwrap_or(u64::MAX),
            scratch: Vec::new(),
            plays_generated_markets: options.plays_generated_markets,
        }
    }

    /// Whether the generated prices of this time have yet to be played. A message that shows the instrument's state
    /// waits for them, because it would give old prices a new time.
    pub(super) fn awaits_prices(&self, instrument: &Instrument, time: Stamp) -> bool {
        self.plays_generated_markets && instrument.lacks_prices_at(time)
    }

    /// Publishes an object with these fields, which follows from the log.
    pub(super) fn publish(&mut self, subscribers: &mut Subscribers, fields: impl Fn(&mut Json)) {
        self.publish_as(MessageKind::Log, subscribers, fields);
    }

    pub(super) fn publish_as(
        &mut self,
        kind: MessageKind,
        subscribers: &mut Subscribers,
        fields: impl Fn(&mut Json),
    ) {
        self.publish_value(kind, subscribers, |json| json.object(&fields));
    }

    /// Sends an object with these fields to some subscribers only. It has no event id of its own, and is not kept.
    pub(super) fn send_to(
        &mut self,
        subscribers: &Subscribers,
        ids: &[ConnectionId],
        kind: MessageKind,
        fields: impl Fn(&mut Json),
    ) {
        for group in &subscribers.groups {
            let message = group.wrap(&Json::of(group.form.unit, &fields).into());
            for (_, sink) in group.members.iter().filter(|it| ids.contains(&it.0)) {
                sink.push((None, kind), &group.form.name, &message, &mut self.wake_list);
            }
        }
    }

    /// `write` writes one JSON value: the raw payload.
    pub(super) fn publish_value(
        &mut self,
        kind: MessageKind,
        subscribers: &mut Subscribers,
        write: impl Fn(&mut Json),
    ) {
        self.ordinal += 1;
        for unit in [TimeUnit::Millisecond, TimeUnit::Microsecond] {
            if !subscribers.wants(unit) {
                continue;
            }
            let mut json = Json::new(unit);
            write(&mut json);
            let payload = Arc::from(json.finish());
            if let Some(buffer) = &mut subscribers.replay_buffers[unit_index(unit)] {
                let (sequence, order) = (self.sequence, self.ordinal);
                let message =
                    SentMessage { sequence, ordinal: order, kind, payload: Arc::clone(&payload) };
                self.replay_budget.keep(buffer, message);
            }
            for group in subscribers.groups.iter().filter(|group| group.form.unit == unit) {
                let (position, message) = ((Some(self.sequence), kind), group.wrap(&payload));
                for (_, sink) in &group.members {
                    sink.push(position, &group.form.name, &message, &mut self.wake_list);
                }
            }
        }
    }

    /// Drops the replay buffers that no subscriber resumed in time.
    pub(super) fn drop_expired(&mut self, subscribers: &mut Subscribers, now: Stamp) {
        for buffer in &mut subscribers.replay_buffers {
            if let Some(forgotten) =
                buffer.take_if(|kept| kept.is_expired(now, self.resume_kept_ns))
            {
                self.replay_budget.forget(forgotten);
            }
        }
    }
}

/// Where the messages of one instrument's stream go.
pub(super) struct Output<'a> {
    pub(super) instrument: &'a Instrument,
    pub(super) subscribers: &'a mut Subscribers,
    pub(super) publisher: &'a mut Publisher,
}

impl Output<'_> {
    /// Publishes an object with these fields.
    pub(super) fn send(&mut self, fields: impl Fn(&mut Json)) {
        self.publisher.publish(self.subscribers, fields);
    }

    /// `write` gets the symbol, and appends one binary message. It has no wrapper and no time unit, so all
    /// subscribers get the same bytes.
    #[inline]
    pub(super) fn send_binary(&mut self, write: impl FnOnce(&mut Vec<u8>, &str)) {
        self.publisher.scratch.clear();
        write(&mut self.publisher.scratch, self.instrument.symbol());
        self.send_scratch();
    }

    fn send_scratch(&mut self) {
        let message = BinaryMessage::new(&self.publisher.scratch);
        for (_, sink) in self.subscribers.groups.iter().flat_map(|group| &group.members) {
            if let Sink::Socket(outbox) = sink {
                outbox.publish_binary(&message, &mut self.publisher.wake_list);
            }
        }
    }
}
