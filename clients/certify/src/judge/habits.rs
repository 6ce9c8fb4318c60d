//! A bot's ordering habits in a run without faults. The checks use them to tell a strategy from a mistake.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Quantity;
use serde::{Deserialize, Serialize};

use super::knowledge::{Knowledge, Notice};
use super::transcript::{Call, Placed, Transcript};
use crate::positions::PositionKey;
use crate::record::{Dialect, Entry, Kind, USER_STREAM, fix_connections};
use crate::text::Millis;
use crate::truth::Orders;

/// Each order is compared with this many later ones.
const COMPARED_MAX: usize = 100;

/// Whether two requests have placed orders with equal terms.
pub(super) fn is_same_order(first: &Placed<'_>, second: &Placed<'_>) -> bool {
    let terms = |Placed { order, call }: &Placed<'_>| {
        let amount = call.request.param("quoteOrderQty").and_then(|it| Quantity::parse(it).ok());
        (PositionKey::of(order), order.is_buy, order.price, amount.unwrap_or(order.quantity))
    };
    first.call.entry.number != second.call.entry.number && terms(first) == terms(second)
}

/// The time from the first order's response, or else from its request, to the second order's request.
pub(super) fn pause(first: &Placed<'_>, second: &Placed<'_>) -> Millis {
    let responded = first.call.responded().filter(|it| *it <= second.call.time());
    second.call.time().saturating_sub(responded.unwrap_or(first.call.time()))
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Habits {
    pub(crate) orders: usize,
    pub(crate) rests_orders: bool,
    /// It places orders on both sides.
    pub(crate) has_exit: bool,
    /// The longest time between two of its requests, for a bot with a slow loop or in a moving market. Otherwise 0.
    pub(super) pause: Millis,
    /// The FIX dialects in which it places orders. If it places none, those in which it logs on.
    pub(crate) dialects: BTreeSet<Dialect>,
    /// It gets reports on a standard FIX session.
    pub(crate) uses_standard_session: bool,
    pub(crate) uses_user_stream: bool,
    pub(crate) uses_market_stream: bool,
    pub(crate) uses_depth_stream: bool,
    /// It finds out when a resting order has closed, and it gets the filled quantity with that.
    pub(super) follows_orders: bool,
    pub(super) reads_fills: bool,
    pub(super) reuses_client_ids: bool,
    /// The shortest pause between two equal orders of which the first was not canceled.
    pub(super) repeat_pause: Option<Millis>,
    /// The time from its first order to the end of the run.
    pub(super) duration: Millis,
    /// The methods other than orders that got errors, with the codes.
    errors: BTreeSet<(String, i64)>,
    /// By method, the longest time after such a request without another one that has a weight.
    silences: BTreeMap<String, Millis>,
    /// By method, the longest time between two such requests.
    intervals: BTreeMap<String, Millis>,
}

impl Habits {
    /// Reads the record of a run without faults that ended at `end`.
    pub fn of(record: &[Entry], orders: &Orders, end: Millis) -> Habits {
        let transcript = Transcript::new(record, orders);
        let knowledge = Knowledge::new(&transcript, orders);
        let placed = &transcript.placed;
        let dialects = fix_connections(record);
        let dialect = |entry: &Entry| dialects.get(&entry.connection).copied();
        let mut habits = Habits {
            orders: placed.len(),
            rests_orders: placed.iter().any(|it| it.order.rests),
            has_exit: placed.windows(2).any(|pair| pair[0].order.is_buy != pair[1].order.is_buy),
            dialects: match placed.is_empty() {
                true => dialects.values().copied().collect(),
                false => placed.iter().filter_map(|it| dialect(it.call.entry)).collect(),
            },
            reuses_client_ids: BTreeSet::from_iter(placed.iter().map(|it| &it.order.client_id))
                .len()
                < placed.len(),
            duration: placed.first().map_or(0, |it| end.saturating_sub(it.call.time())),
            errors: transcript
                .calls
                .iter()
                .filter(|it| !it.request.sends_order())
                .filter_map(error_of)
                .collect(),
            ..Habits::default()
        };
        let calls = Vec::from_iter(transcript.calls.iter().filter(|call| call.has_weight()));
        for (index, call) in calls.iter().enumerate() {
            let next = calls.get(index + 1).map_or(end, |next| next.time());
            let longest = habits.silences.entry(call.request.method.clone()).or_default();
            *longest = next.saturating_sub(call.time()).max(*longest);
        }
        let mut last_times = BTreeMap::new();
        for call in &transcript.calls {
            if let Some(last) = last_times.insert(&call.request.method, call.time()) {
                let longest = habits.intervals.entry(call.request.method.clone()).or_default();
                *longest = call.time().saturating_sub(last).max(*longest);
            }
        }
        for entry in record {
            match &entry.kind {
                Kind::Request(it) => habits.uses_user_stream |= it.subscribes_to_user_data(),
                Kind::Event(it) if it.stream == USER_STREAM => {
                    habits.uses_user_stream = true;
                    habits.uses_standard_session |= dialect(entry) == Some(Dialect::Standard);
                }
                Kind::Event(it) => {
                    habits.uses_market_stream = true;
                    habits.uses_depth_stream |= it.is_depth_update();
                }
                _ => {}
            }
        }
        for (at, first) in placed.iter().enumerate() {
            let order = first.order;
            if order.fills.last().is_some_and(|it| it.time > order.accepted) {
                habits.follows_orders |= knowledge.of(order).iter().any(Notice::says_closed);
                habits.reads_fills |=
                    knowledge.of(order).iter().any(|it| it.says_filled(order.filled()));
            }
            let repeat = placed[at + 1..].iter().take(COMPARED_MAX).find(|it| {
                is_same_order(first, it)
                    && (order.is_open_at(it.order.accepted) || !order.fills.is_empty())
            });
            habits.repeat_pause =
                repeat.map(|it| pause(first, it)).into_iter().chain(habits.repeat_pause).min();
        }
        habits
    }

    pub(crate) fn with_pause(self, pause: Millis) -> Habits {
        Habits { pause, ..self }
    }

    /// How long the bot may send nothing after this request, although it has succeeded.
    pub(super) fn silence_after(&self, call: &Call<'_>) -> Millis {
        let longest = || self.silences.values().max();
        self.silences.get(&call.request.method).or_else(longest).copied().unwrap_or(0)
    }

    /// How long the bot may wait with the next request of this method, although this one has succeeded.
    pub(super) fn interval_after(&self, call: &Call<'_>) -> Millis {
        self.intervals.get(&call.request.method).copied().unwrap_or(0).max(self.pause)
    }

    /// Whether the bot gets this request's error without any fault, too.
    pub(super) fn is_usual_error(&self, call: &Call<'_>) -> bool {
        error_of(call).is_some_and(|it| self.errors.contains(&it))
    }
}

fn error_of(call: &Call<'_>) -> Option<(String, i64)> {
    Some((call.request.method.clone(), call.error()?.code()?))
}
