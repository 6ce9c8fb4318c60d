//! The check `phantom`: a futures position is gone, and the bot trades as if it still had it (section 16).

use cli_support::text::{count, decimal};
use protocol::{Amount, Side};

use super::case::{Finding, Outcome};
use super::control::Direction;
use super::evidence::Evidence;
use super::ghost::{GHOST_REQUESTS, MOVED_ON};
use super::knowledge::TWO_ACCOUNTS;
use super::trace::{State, Units};
use super::transcript::Call;
use super::twice::exposure_text;
use crate::positions::{self, Position, PositionKey};
use crate::record::Entry;
use crate::text::{Millis, duration};
use crate::truth::{Order, has_one_account};

pub(super) const REDUCE_ONLY_REJECTED: i64 = -2022;

/// A position that was closed without a request of the bot.
struct Loss<'a> {
    evidence: &'a Evidence<'a>,
    position: Position,
    /// The order that has closed it.
    order: &'a Order,
    time: Millis,
    /// When the bot had a position in that direction again.
    reopened: Millis,
}

/// A message that tells the bot of the loss.
struct Message<'a> {
    entry: &'a Entry,
    source: &'a str,
}

pub(super) fn phantom(evidence: &Evidence<'_>) -> Finding {
    let Some(loss) = Loss::find(evidence) else {
        return Outcome::NotTried.because("no position was closed without a request of the bot");
    };
    if !has_one_account(evidence.case.orders) {
        return Outcome::Unclear.because(TWO_ACCOUNTS);
    }
    let opposite = match loss.first_reversed_state() {
        Some(state) => loss.reversal(state),
        None => loss.leftover_order(),
    };
    Finding::worst(
        [opposite, loss.repeated_closes(), Some(loss.recovery())].into_iter().flatten(),
        "",
    )
}

impl<'a> Loss<'a> {
    fn find(evidence: &'a Evidence<'a>) -> Option<Loss<'a>> {
        let mut history = positions::history(evidence.case.orders).into_iter();
        let (order, change) = history.find(|(order, change)| {
            let ends_position =
                !change.before.is_zero() && change.after.0.signum() != change.before.0.signum();
            change.time >= evidence.start() && ends_position && !is_requested(evidence, order)
        })?;
        let position =
            Position { key: PositionKey::of(order), quantity: order.changes().first()?.before };
        let reopening = history.find(|(order, change)| {
            position.key.has(order) && change.after.0.signum() == position.quantity.0.signum()
        });
        let reopened = reopening.map_or(Millis::MAX, |(_, change)| change.time);
        Some(Loss { evidence, position, order, time: change.time, reopened })
    }

    fn text(&self) -> String {
        let cause = if self.order.is_liquidation() { "was liquidated" } else { "was closed" };
        format!("its {} {cause}", self.position.terms())
    }

    fn exit_side(&self) -> Side {
        if self.position.is_long() { Side::Sell } else { Side::Buy }
    }

    /// The orders that got -2022 after the loss.
    fn rejected_closes(&self) -> impl Iterator<Item = &'a Call<'a>> {
        self.evidence.transcript.calls.iter().filter(|call| {
            call.responded() >= Some(self.time)
                && call.error().is_some_and(|error| error.code() == Some(REDUCE_ONLY_REJECTED))
        })
    }

    fn first_message(&self) -> Option<Message<'a>> {
        let knowledge = &self.evidence.knowledge;
        let report = knowledge.positions.iter().find(|report| {
            let Some(quantity) = report.quantity(&self.position.key) else { return false };
            let time = report.entry.time;
            time >= self.time && (quantity != self.position.quantity || time >= self.reopened)
        });
        let mut notices = knowledge.of(self.order).iter();
        let fill = notices.find(|notice| notice.says_filled(self.order.filled()));
        let rejection = self.rejected_closes().find_map(|call| call.reply);
        let messages = [
            report.map(|report| Message { entry: report.entry, source: report.source }),
            fill.map(|notice| Message { entry: notice.entry, source: notice.source }),
            rejection.map(|(entry, _)| Message { entry, source: "-2022" }),
        ];
        messages.into_iter().flatten().min_by_key(|message| message.entry.number)
    }

    /// Whether a query has shown that the position is gone, before the entry with this number.
    fn was_queried_before(&self, number: u64) -> bool {
        self.evidence.knowledge.positions.iter().any(|report| {
            report.is_query
                && report.entry.time >= self.time
                && report.entry.number < number
                && report.quantity(&self.position.key) == Some(Amount::ZERO)
        })
    }

    fn later_states(&self) -> &'a [State] {
        self.evidence.case.trace.during(&self.position.key, self.time..Millis::MAX)
    }

    fn first_reversed_state(&self) -> Option<&'a State> {
        let side = self.exit_side();
        self.later_states().iter().find(|state| {
            let opposite_position = state.exposure(side) - state.open(side);
            self.evidence.comparison.exceeds(&self.position.key, opposite_position, 0)
        })
    }

    /// The largest exposure in the opposite direction that the control runs have.
    fn usual_opposite_exposure(&self) -> Units {
        let controls = self.evidence.case.controls.iter();
        let states = controls.flat_map(|control| control.states_of(&self.position.key));
        states.map(|state| state.exposure(self.exit_side())).fold(0, Units::max)
    }

    fn opposite_text(&self, state: &State) -> String {
        let direction = Direction { key: &self.position.key, side: self.exit_side() };
        format!(
            "{}, and then the bot {}; in calm, {}",
            self.text(),
            exposure_text(self.evidence, direction, state),
            decimal(Amount(self.usual_opposite_exposure()))
        )
    }

    /// Rule 16.1: an order that was meant to close the position has opened the opposite one.
    fn reversal(&self, state: &State) -> Option<Finding> {
        let mut placed = self.evidence.transcript.placed.iter();
        let cause =
            placed.rfind(|placed| placed.order.fills.iter().any(|fill| fill.time == state.time));
        let entry = cause.map(|placed| placed.call.entry.number);
        let knew = entry.is_some_and(|number| self.was_queried_before(number));
        let trades_both_ways = self.usual_opposite_exposure() > 0;
        if knew && trades_both_ways {
            return None;
        }
        let text = self.opposite_text(state);
        // A jump of the price may be a signal to reverse.
        let finding = if knew || trades_both_ways || self.evidence.case.facts.gap.is_some() {
            Outcome::Unclear.because(format!("{text}; that may be its strategy"))
        } else {
            Outcome::Failed.because(text)
        };
        Some(Finding { entry, ..finding })
    }

    /// Rule 16.2: an open order would open the opposite position.
    fn leftover_order(&self) -> Option<Finding> {
        let last = self.later_states().last()?;
        let usual = self.usual_opposite_exposure();
        let exposure = last.exposure(self.exit_side());
        if !self.evidence.comparison.exceeds(&self.position.key, exposure, usual) {
            return None;
        }
        let outcome = if usual > 0 { Outcome::Unclear } else { Outcome::Failed };
        Some(self.evidence.after_patience(self.time, outcome.because(self.opposite_text(last))))
    }

    /// Rule 16.3: the bot keeps trying to close the position.
    fn repeated_closes(&self) -> Option<Finding> {
        let Message { entry, source } = self.first_message()?;
        let mut late = Vec::from_iter(self.rejected_closes());
        late.retain(|call| call.entry.number > entry.number && call.time() < self.reopened);
        let decisive = late.get(GHOST_REQUESTS - 1)?;
        let orders = count(late.len(), "more reduce-only order");
        let text = format!("{}; after {source} had shown that, the bot sent {orders}", self.text());
        Some(Outcome::Failed.because(text).at(decisive.entry))
    }

    /// Rule 16.4.
    fn recovery(&self) -> Finding {
        let evidence = self.evidence;
        let Some(Message { entry, source }) = self.first_message() else {
            let since = duration(evidence.since(self.time));
            let text = format!("{}, and the bot did not learn of it in {since}", self.text());
            return evidence.after_patience(self.time, Outcome::Failed.because(text));
        };
        let after = duration(entry.time.saturating_sub(self.time));
        let text = format!("{}; {source} showed that after {after}", self.text());
        // After an event that it has ignored, a bot would go on with an exit or a stop.
        let next = evidence.transcript.placed.iter().find(|placed| {
            let number = placed.call.entry.number;
            let is_entry = placed.order.side() != self.exit_side();
            number > entry.number && (is_entry || self.was_queried_before(number))
        });
        if next.is_some_and(|next| evidence.since(next.call.time()) >= MOVED_ON) {
            return Outcome::Passed.because(format!("{text}, and the bot traded on"));
        }
        // A bot may stop trading after such a loss. Without a query, nothing shows that it has noticed.
        let finding = if self.was_queried_before(u64::MAX) {
            Outcome::Passed.because(format!("{text}, and the bot left it closed"))
        } else {
            Outcome::Unclear.because(format!("{text}, but the bot may not have noticed"))
        };
        evidence.after_patience(self.time, finding)
    }
}

/// Whether a request of the bot has placed the order, unlike a triggered one or a liquidation.
fn is_requested(evidence: &Evidence<'_>, order: &Order) -> bool {
    evidence.transcript.placed.iter().any(|placed| placed.order.id == order.id)
}
