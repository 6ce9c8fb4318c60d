//! Classification of the printed trades that the engine's fills do not reproduce in order.
//!
//! The replay first finds a trade's two order lines: one bid and one ask within a second of it, with its
//! quantity and a compatible price. Each line is used for only one trade. The cause is then the first of
//! these that applies:
//!
//! - Made, but printed in another order: an equal fill is left over, and the trade ids of that second are not
//!   in order either.
//! - An order that rested before the log begins: it was never created in the log.
//! - An order whose create comes after its outcome: market orders, lines that overtook each other.
//! - An order whose price the exchange had changed: its lines show another price than its create.
//! - Traded less than its amount, closed in the same moment: an order that spends a sum of money: its last
//!   line shows the amount of before (at most 0.1 % more).
//! - An order that one of the other causes had left different: it was in such a trade before, or in a fill of
//!   the engine with an order that had a cause.

use super::outcomes::{Outcome, Outcomes};
use super::replay::{Fill, PrintedTrade, Replay};
use protocol::{Price, Quantity};
use std::collections::HashSet;

/// The maximum time between an equal fill and trade that only the order of log lines separates.
const APART_MS_MAX: u64 = 1_000;

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    pub(super) enum Cause {
        LineOrder = "made, but printed in another order",
        FromBefore = "with an order that rested before the log begins",
        BeforeCreate = "with an order whose create comes after its outcome",
        Repriced = "with an order whose price the exchange had changed",
        QuoteLimited = "with an order that traded less than its amount and was closed in the same moment",
        Consequence = "with an order that one of the other causes had left different",
        Unexplained = "unexplained",
    }
}

/// A trade in the form in which both sides are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Print {
    pub(super) price: Price,
    pub(super) quantity: Quantity,
}

/// Returns one cause per printed trade, or `None` for those in `matched` (ascending).
///
/// `unmatched` are the engine's fills that correspond to no printed trade.
pub(super) fn causes(
    replay: &mut Replay,
    prints: &[Print],
    matched: &[usize],
    unmatched: &[Fill],
) -> Vec<Option<Cause>> {
    let mut search = CauseSearch { outcomes: &mut replay.outcomes, different: HashSet::new() };
    let mut fills = unmatched.iter().peekable();
    let mut spare: Vec<&Fill> = unmatched.iter().collect();
    let mut causes = Vec::new();
    for (at, (printed, print)) in replay.printed.iter().zip(prints).enumerate() {
        while let Some(fill) = fills.next_if(|fill| fill.line < printed.line) {
            search.note_fill(fill);
        }
        let (line, received_ms) = (printed.line, printed.received_ms);
        let pair = search.outcomes.pair(line, received_ms, print.price, print.quantity);
        if matched.binary_search(&at).is_ok() {
            causes.push(None);
            continue;
        }
        let is_same = |fill: &&Fill| {
            (fill.price, fill.quantity) == (print.price, print.quantity)
                && fill.received_ms.abs_diff(received_ms) <= APART_MS_MAX
        };
        let same = spare.iter().position(is_same).filter(|_| is_swapped(&replay.printed, at));
        causes.push(Some(match same {
            Some(same) => {
                spare.remove(same);
                Cause::LineOrder
            }
            None => search.cause(pair.as_ref()),
        }));
    }
    causes
}

/// Whether the trade is printed shortly before one with a lower id, or shortly after one with a higher id.
fn is_swapped(printed: &[PrintedTrade], at: usize) -> bool {
    let Some(this) = printed.get(at) else { return false };
    let is_near =
        |other: &&PrintedTrade| other.received_ms.abs_diff(this.received_ms) <= APART_MS_MAX;
    let mut before = printed.iter().take(at).rev().take_while(is_near);
    let mut after = printed.iter().skip(at + 1).take_while(is_near);
    before.any(|other| other.trade.id > this.trade.id)
        || after.any(|other| other.trade.id < this.trade.id)
}

struct CauseSearch<'a> {
    outcomes: &'a mut Outcomes,
    /// Orders whose state in the engine differs from the exchange's for a known cause.
    different: HashSet<u64>,
}

impl CauseSearch<'_> {
    /// A fill that the exchange did not make leaves both its orders different. They are marked only if one of
    /// them already had a cause, so that a wrong fill by the engine excuses nothing.
    fn note_fill(&mut self, fill: &Fill) {
        let ids = || fill.maker.into_iter().chain([fill.taker]);
        let has_cause = fill.maker.is_none()
            || ids().any(|id| self.different.contains(&id) || self.outcomes.is_repriced(id));
        if has_cause {
            self.different.extend(ids());
        }
    }

    fn cause(&mut self, pair: Option<&[Outcome; 2]>) -> Cause {
        let Some(pair) = pair else { return Cause::Unexplained };
        let any = |is: &dyn Fn(&Outcome) -> bool| pair.iter().any(is);
        let cause = if any(&|it| self.outcomes.is_from_before(it)) {
            Cause::FromBefore
        } else if any(&|it| self.outcomes.is_before_create(it)) {
            Cause::BeforeCreate
        } else if any(&|it| it.is_repriced) {
            Cause::Repriced
        } else if any(&Outcome::hides_its_trade) {
            Cause::QuoteLimited
        } else if any(&|it| self.different.contains(&it.id)) {
            Cause::Consequence
        } else {
            return Cause::Unexplained;
        };
        self.different.extend(pair.iter().map(|it| it.id));
        cause
    }
}
