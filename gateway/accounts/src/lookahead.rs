//! Loads the memory that a batch of events will change. Nearly every order and every row of history is outside the
//! CPU cache, and in a short loop the processor waits for many of them at once.

use std::hint::black_box;

use protocol::Event;

use crate::prefetch::prefetch;
use crate::{Accounts, History};

/// A smaller batch has too few misses to overlap.
const EVENTS_MIN: usize = 32;

impl Accounts {
    /// Call it before applying these events. It changes nothing.
    pub fn look_ahead(&self, events: &[Event]) {
        if events.len() < EVENTS_MIN {
            return;
        }
        let mut orders = Vec::with_capacity(events.len());
        orders.extend(events.iter().filter_map(|event| match event {
            Event::OrderAccepted(it) => {
                Some((it.order, it.request.account, it.request.instrument, event))
            }
            Event::OrderFilled(it) => Some((it.order, it.account, it.instrument, event)),
            Event::OrderClosed(it) => Some((it.order, it.account, it.instrument, event)),
            _ => None,
        }));
        let changed = orders.iter().filter(|it| !matches!(it.3, Event::OrderAccepted(_)));
        changed.filter_map(|it| self.orders.get(it.0)).for_each(|order| prefetch(order));
        if self.history == History::None {
            return;
        }
        let mut activities = Vec::with_capacity(orders.len());
        activities.extend(
            orders.iter().filter_map(|it| Some((self.account(it.1)?.on(it.2)?, it.0, it.3))),
        );
        activities.iter().for_each(|(activity, ..)| activity.prefetch_fields());
        for (activity, _, event) in
            activities.iter().filter(|it| !matches!(it.2, Event::OrderAccepted(_)))
        {
            activity.prefetch_history(matches!(event, Event::OrderFilled(_)));
        }
        activities
            .iter()
            .for_each(|(activity, order, _)| _ = black_box(activity.open.contains_key(order)));
    }
}
