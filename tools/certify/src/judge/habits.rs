//! A bot's ordering habits in a run without faults. The checks use them to tell a strategy from a mistake.

use std::collections::BTreeSet;

use super::knowledge::{Knowledge, Notice};
use super::transcript::{Placed, Transcript};
use crate::positions::{self, PositionKey};
use crate::record::{Dialect, Entry, Kind, USER_STREAM, fix_connections};
use crate::text::Millis;
use crate::truth::Orders;

/// Prices and quantities are similar if they differ by at most one part in this many, which is 0.5 %.
const SIMILAR_PARTS: u64 = 200;
/// Each order is compared with this many later ones.
const COMPARED_MAX: usize = 100;
/// Orders that are closer together than this count as one decision.
const DECISION_GAP: Millis = 1_000;
/// Gaps that differ by this little count as the same.
const TIMING_NOISE: Millis = 25;

/// How much a second order resembles a first one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Likeness {
    Similar,
    Equal,
    SameClientId,
}

impl Likeness {
    pub(super) fn of(first: &Placed<'_>, second: &Placed<'_>) -> Option<Likeness> {
        let (one, other) = (first.order, second.order);
        let is_same_request = first.call.entry.number == second.call.entry.number;
        if is_same_request
            || (one.account, &one.symbol, one.is_buy)
                != (other.account, &other.symbol, other.is_buy)
        {
            return None;
        }
        let [amount, other_amount] =
            [first, second].map(|it| it.call.request.param("quoteOrderQty"));
        let is_same_size =
            one.quantity == other.quantity || amount.is_some() && amount == other_amount;
        let has_near_price =
            is_near(one.price.0, other.price.0) || one.price.is_zero() || other.price.is_zero();
        if one.client_id == other.client_id {
            Some(Likeness::SameClientId)
        } else if is_same_size && one.price == other.price {
            Some(Likeness::Equal)
        } else {
            let has_near_size = is_same_size || is_near(one.quantity.0, other.quantity.0);
            (has_near_size && has_near_price).then_some(Likeness::Similar)
        }
    }
}

/// Whether two prices or quantities are similar.
pub(super) fn is_near(a: u64, b: u64) -> bool {
    a.abs_diff(b) <= a.max(b) / SIMILAR_PARTS
}

/// The time from the first order's response, or else from its request, to the second order's request.
pub(super) fn gap(first: &Placed<'_>, second: &Placed<'_>) -> Millis {
    let responded = first.call.responded().filter(|it| *it <= second.call.time());
    second.call.time().saturating_sub(responded.unwrap_or(first.call.time()))
}

#[derive(Debug, Clone, Default)]
pub struct Habits {
    pub(crate) orders: usize,
    pub(crate) symbols: BTreeSet<String>,
    /// The FIX dialects in which it places orders. If it places none, those in which it logs on.
    pub(crate) dialects: BTreeSet<Dialect>,
    /// It gets reports on a standard FIX session.
    pub(crate) uses_standard_session: bool,
    pub(crate) uses_user_stream: bool,
    pub(crate) uses_market_stream: bool,
    pub(crate) uses_depth_stream: bool,
    /// It keeps placing orders, unlike a bot that rests them and waits.
    pub(super) orders_regularly: bool,
    pub(super) reuses_client_ids: bool,
    /// After a fill it places a similar order on the same side.
    pub(super) replaces_filled_orders: bool,
    /// By `is_buy`: it sends futures orders of that side while it has no position that they would close.
    pub(super) opens_with: [bool; 2],
    /// The shortest gap between two orders that it wanted both, if they were similar or equal.
    similar_gap: Option<Millis>,
    equal_gap: Option<Millis>,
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
            symbols: placed.iter().map(|it| it.order.symbol.clone()).collect(),
            dialects: match placed.is_empty() {
                true => dialects.values().copied().collect(),
                false => placed.iter().filter_map(|it| dialect(it.call.entry)).collect(),
            },
            orders_regularly: is_regular(placed, end),
            opens_with: opening_sides(placed, orders),
            ..Habits::default()
        };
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
            habits.compare(first, &placed[at + 1..], &knowledge);
        }
        habits
    }

    fn compare(&mut self, first: &Placed<'_>, later: &[Placed<'_>], knowledge: &Knowledge<'_>) {
        let order = first.order;
        let mut has_reversed = false;
        for second in later.iter().take(COMPARED_MAX) {
            has_reversed |=
                second.order.symbol == order.symbol && second.order.is_buy != order.is_buy;
            let Some(likeness) = Likeness::of(first, second) else { continue };
            self.reuses_client_ids |= likeness == Likeness::SameClientId;
            let is_closed = knowledge.before(order, &second.call).iter().any(Notice::says_closed);
            let adds_to_fill = !order.fills.is_empty() && !has_reversed;
            let was_taker = order.closed == Some(order.accepted);
            self.replaces_filled_orders |= adds_to_fill;
            if order.is_open_at(second.call.time()) && !is_closed || was_taker && adds_to_fill {
                let shorten = |it: &mut Option<Millis>| {
                    *it = Some(gap(first, second).min(it.unwrap_or(Millis::MAX)));
                };
                shorten(&mut self.similar_gap);
                if likeness >= Likeness::Equal {
                    shorten(&mut self.equal_gap);
                }
            }
        }
    }

    /// Whether the bot sends such a second order, about this soon, without any fault.
    pub(super) fn explain(&self, likeness: Likeness, gap: Millis) -> bool {
        let usual = match likeness {
            Likeness::Similar => self.similar_gap,
            Likeness::Equal => self.equal_gap,
            Likeness::SameClientId => self.equal_gap.filter(|_| self.reuses_client_ids),
        };
        usual.is_some_and(|usual| gap + TIMING_NOISE >= usual / 2)
    }
}

fn opening_sides(placed: &[Placed<'_>], orders: &Orders) -> [bool; 2] {
    let (history, mut sides) = (positions::history(orders), [false; 2]);
    for Placed { order, .. } in placed.iter().filter(|it| !it.order.is_reduce_only()) {
        let Some(key) = PositionKey::of(order) else { continue };
        let last = history.iter().rfind(|(other, change)| {
            key.has(other) && other.id != order.id && change.time <= order.accepted
        });
        let position = last.map_or(0, |it| it.1.after.0);
        sides[usize::from(order.is_buy)] |=
            if order.is_buy { position >= 0 } else { position <= 0 };
    }
    sides
}

/// Whether orders came at three or more separate times, and went on into the last third of the run.
fn is_regular(placed: &[Placed<'_>], end: Millis) -> bool {
    let mut times: Vec<Millis> = placed.iter().map(|it| it.call.time()).collect();
    times.dedup_by(|next, kept| *next < *kept + DECISION_GAP);
    match times[..] {
        [first, _, .., last] => end.saturating_sub(last) <= end.saturating_sub(first) / 3,
        _ => false,
    }
}
