//! Loads the memory that a batch of events will change. Nearly every order and every row of history is outside the
//! CPU cache, and in a short loop the processor waits for many of them at once.

use std::hint::black_box;

use protocol::{AccountId, Event, InstrumentId, OrderId};

use crate::prefetch::prefetch;
use crate::{Accounts, History};

/// A smaller batch has too few misses to overlap.
const EVENTS_MIN: usize = 32;

/// An event about an order.
struct Change {
    order: OrderId,
    account: AccountId,
    instrument: InstrumentId,
    is_new: bool,
    is_fill: bool,
}

impl Change {
    #[inline]
    fn of(event: &Event) -> Option<Change> {
        let (order, account, instrument) = match event {
            Event::OrderAccepted(event) => {
                (event.order, event.request.account, event.request.instrument)
            }
            Event::OrderFilled(event) => (event.order, event.account, event.instrument),
            Event::OrderClosed(event) => (event.order, event.account, event.instrument),
            _ => return None,
        };
        let is_new = matches!(event, Event::OrderAccepted(_));
        Some(Change {
            order,
            account,
            instrument,
            is_new,
            is_fill: matches!(event, Event::OrderFilled(_)),
        })
    }
}

impl Accounts {
    /// Call it before applying these events. It changes nothing.
    ///
    /// Each loop loads what the next one reads, so that none of them waits for memory.
    pub fn look_ahead(&self, events: &[Event]) {
        if events.len() < EVENTS_MIN {
            return;
        }
        let mut changes = Vec::with_capacity(events.len());
        changes.extend(events.iter().filter_map(Change::of));
        let mut entries = Vec::with_capacity(changes.len());
        for change in changes.iter().filter(|change| !change.is_new) {
            entries.extend(self.orders.entry(change.order).inspect(|entry| prefetch(*entry)));
        }
        let mut activities = Vec::new();
        if self.history != History::None {
            activities.reserve(changes.len());
            for change in &changes {
                if let Some(activity) =
                    self.account(change.account).and_then(|account| account.on(change.instrument))
                {
                    activity.prefetch_fields(!change.is_new, change.is_fill);
                    activities.push((activity, change));
                }
            }
        }
        for order in entries.into_iter().flatten() {
            prefetch(&raw const **order);
        }
        for (activity, change) in activities.iter().filter(|(_, change)| !change.is_new) {
            activity.prefetch_history(change.is_fill);
        }
        for (activity, change) in activities {
            black_box(activity.open.contains_key(&change.order));
        }
    }
}
