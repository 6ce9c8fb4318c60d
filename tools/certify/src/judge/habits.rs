//! A bot's ordering habits in a run without faults. They decide which scenarios can affect it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use protocol::Quantity;
use serde::{Deserialize, Serialize};

use super::control::time_awake;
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
        let amount =
            call.request.param("quoteOrderQty").and_then(|text| Quantity::parse(text).ok());
        (PositionKey::of(order), order.is_buy, order.price, amount.unwrap_or(order.quantity))
    };
    first.call.entry.number != second.call.entry.number && terms(first) == terms(second)
}

/// The time from the first order's response, or else from its request, to the second order's request.
pub(super) fn pause(first: &Placed<'_>, second: &Placed<'_>) -> Millis {
    let responded = first.call.responded().filter(|time| *time <= second.call.time());
    second.call.time().saturating_sub(responded.unwrap_or(first.call.time()))
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Habits {
    pub(crate) orders: usize,
    pub(crate) rests_orders: bool,
    pub(crate) has_conditional_orders: bool,
    /// It places orders on both sides.
    pub(crate) has_exit: bool,
    /// It leaves a stop or an exit on the exchange.
    pub(crate) rests_exits: bool,
    /// It offers coins before it has bought any.
    pub(crate) sells_first: bool,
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
        Habits::of_calm(record, orders, end, 0, &[])
    }

    /// The same for a run that may have fast-forwarded. `pause` is the bot's longest in a run that has not.
    pub(crate) fn of_calm(
        record: &[Entry],
        orders: &Orders,
        end: Millis,
        pause: Millis,
        fast_forwards: &[Range<Millis>],
    ) -> Habits {
        let transcript = Transcript::new(record, orders);
        let placed = &transcript.placed;
        let client_ids = BTreeSet::from_iter(placed.iter().map(|placed| &placed.order.client_id));
        let other_calls = transcript.calls.iter().filter(|call| !call.request.sends_order());
        let mut exits = placed.iter().filter(|later| later.order.side() != placed[0].order.side());
        let mut kinds = transcript.calls.iter().filter_map(|call| call.request.kind());
        let mut habits = Habits {
            orders: placed.len(),
            pause,
            rests_orders: placed.iter().any(|placed| placed.order.rests),
            has_conditional_orders: transcript
                .calls
                .iter()
                .any(|call| call.is_executed && call.request.places_conditional_order()),
            has_exit: exits.clone().next().is_some(),
            rests_exits: exits.any(|exit| exit.order.is_open_at(exit.order.accepted))
                || kinds.any(|kind| kind == methods::Kind::PlaceConditional),
            sells_first: sells_first(orders),
            reuses_client_ids: client_ids.len() < placed.len(),
            repeat_pause: (0..placed.len())
                .filter_map(|index| repeat_pause(&placed[index..]))
                .min(),
            duration: placed.first().map_or(0, |first| end.saturating_sub(first.call.time())),
            errors: other_calls.filter_map(error_of).collect(),
            ..Habits::default()
        };
        habits.read_pauses(&transcript.calls, end, fast_forwards);
        habits.read_connections(&transcript);
        habits.read_fills(placed, &Knowledge::new(&transcript, orders));
        habits
    }

    fn read_pauses(&mut self, calls: &[Call<'_>], end: Millis, fast_forwards: &[Range<Millis>]) {
        // A fast-forward hides how long the bot would have waited, which may be its longest pause.
        let length = |period: Range<Millis>| {
            let whole = period.end.saturating_sub(period.start);
            time_awake(&period, fast_forwards).max(whole.min(self.pause))
        };
        let weighted = Vec::from_iter(calls.iter().filter(|call| call.has_weight()));
        for (index, call) in weighted.iter().enumerate() {
            let next = weighted.get(index + 1).map_or(end, |next| next.time());
            let longest = self.silences.entry(call.request.method.clone()).or_default();
            *longest = length(call.time()..next).max(*longest);
        }
        let mut last_times = BTreeMap::new();
        for call in calls {
            if let Some(last) = last_times.insert(&call.request.method, call.time()) {
                let longest = self.intervals.entry(call.request.method.clone()).or_default();
                *longest = length(last..call.time()).max(*longest);
            }
        }
    }

    fn read_connections(&mut self, transcript: &Transcript<'_>) {
        let dialects = fix_connections(transcript.entries);
        let dialect = |entry: &Entry| dialects.get(&entry.connection).copied();
        self.dialects = if transcript.placed.is_empty() {
            dialects.values().copied().collect()
        } else {
            transcript.placed.iter().filter_map(|placed| dialect(placed.call.entry)).collect()
        };
        for entry in transcript.entries {
            match &entry.kind {
                Kind::Request(request) => {
                    self.uses_user_stream |= request.subscribes_to_user_data()
                }
                Kind::Event(event) if event.stream == USER_STREAM => {
                    self.uses_user_stream = true;
                    self.uses_standard_session |= dialect(entry) == Some(Dialect::Standard);
                }
                Kind::Event(event) => {
                    self.uses_market_stream = true;
                    self.uses_depth_stream |= event.is_depth_update();
                }
                _ => {}
            }
        }
    }

    fn read_fills(&mut self, placed: &[Placed<'_>], knowledge: &Knowledge<'_>) {
        for Placed { order, .. } in placed {
            // The response to an order shows its immediate fills anyway.
            if order.fills.last().is_some_and(|fill| fill.time > order.accepted) {
                let notices = knowledge.of(order);
                self.follows_orders |= notices.iter().any(Notice::says_closed);
                self.reads_fills |= notices.iter().any(|notice| notice.says_filled(order.filled()));
            }
        }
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
        error_of(call).is_some_and(|error| self.errors.contains(&error))
    }
}

fn sells_first(orders: &Orders) -> bool {
    let sale = orders.values().find(|order| !order.is_buy && order.list.is_none());
    let mut purchases = orders.values().filter(|order| order.is_buy).flat_map(|order| &order.fills);
    sale.is_some_and(|sale| purchases.all(|fill| fill.time > sale.accepted))
}

/// The pause until the first of these orders is placed again, unless it was canceled before.
fn repeat_pause(placed: &[Placed<'_>]) -> Option<Millis> {
    let (first, later) = placed.split_first()?;
    let second = later.iter().take(COMPARED_MAX).find(|second| {
        is_same_order(first, second)
            && (first.order.is_open_at(second.order.accepted) || !first.order.fills.is_empty())
    })?;
    Some(pause(first, second))
}

fn error_of(call: &Call<'_>) -> Option<(String, i64)> {
    Some((call.request.method.clone(), call.error()?.code()?))
}
