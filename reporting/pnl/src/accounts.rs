//! The trackers of several accounts, which read the events together and are saved together.

use protocol::event::CommandBegan;
use protocol::{Event, Sequence, Stamp};
use rkyv::{Archive, Deserialize, Serialize};

use crate::events::EventTracker;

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
            account.is_truncated &= !account.events.begins_round(event);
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
}
