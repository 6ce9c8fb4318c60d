//! The trackers of several accounts, which read the events together and are saved together.
//!
//! The saved form is the format (u32, little endian), and then an archive of the trackers' fields.

use protocol::event::CommandBegan;
use protocol::{Event, Sequence, Stamp};
use rkyv::rancor::Failure;
use rkyv::{Archive, Deserialize, Serialize};

use crate::events::EventTracker;

/// Any change to the fields of a tracker is a new format, and the older ones must still be read.
const FORMAT: u32 = 1;

/// Error: the bytes are damaged, or a newer release has written them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the saved figures of profit and loss cannot be read")]
pub struct Unreadable;

/// The tracker of one account in one quote asset.
#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
pub struct TrackedAccount {
    pub events: EventTracker,
    /// It has missed the account's first events.
    pub is_truncated: bool,
    /// The last command of which it has got an event.
    last_command: Sequence,
}

impl TrackedAccount {
    pub fn new(events: EventTracker) -> TrackedAccount {
        TrackedAccount { events, is_truncated: false, last_command: Sequence::NONE }
    }

    pub fn is_of(&self, account: &str, quote: &str) -> bool {
        self.events.name == account && self.events.tracker.prices.quote_name == quote
    }
}

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub struct TrackedAccounts {
    pub all: Vec<TrackedAccount>,
    now: Stamp,
}

impl TrackedAccounts {
    /// Passes an event only to the trackers that it can change, because most events concern one account.
    pub fn apply(&mut self, event: &Event, command: &CommandBegan) {
        self.now = command.stamp;
        if matches!(event, Event::CommandBegan(_) | Event::CommandAnswered(_)) {
            return;
        }
        for account in self.all.iter_mut().filter(|account| !account.events.ignores(event)) {
            if account.last_command != command.sequence {
                account.last_command = command.sequence;
                account.events.end_command();
            }
            account.events.apply(event, command.stamp);
        }
    }

    /// Brings all trackers to the time of the last event, which must be the last of its command.
    pub fn end_command(&mut self) {
        for account in &mut self.all {
            account.events.end_command();
            account.events.tracker.advance(self.now);
        }
    }

    pub fn save(&self) -> Vec<u8> {
        let archive = rkyv::to_bytes::<Failure>(self).expect("a tracker has only plain data");
        [&FORMAT.to_le_bytes(), archive.as_slice()].concat()
    }

    pub fn load(bytes: &[u8]) -> Result<TrackedAccounts, Unreadable> {
        let archive = bytes.strip_prefix(&FORMAT.to_le_bytes()).ok_or(Unreadable)?;
        rkyv::from_bytes::<TrackedAccounts, Failure>(archive).map_err(|_| Unreadable)
    }
}
