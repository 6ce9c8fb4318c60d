//! The checks that apply only to futures: `phantom`, `wallet` and `expired`.

use cli_support::text::{count, decimal};
use methods::Method;
use protocol::Amount;

use super::case::{Belief, Evidence, Finding, Outcome};
use super::control::is_near;
use super::knowledge::PositionReport;
use super::orders::{GHOST_REQUESTS, MOVED_ON};
use super::streams::{polled_user_data, user_subscription_after};
use super::trace::{State, Units};
use super::transcript::Call;
use super::twice::exposure_text;
use crate::positions::{self, Position, PositionKey};
use crate::record::Entry;
use crate::text::{Millis, duration};
use crate::truth::{Order, has_one_account};

const REDUCE_ONLY_REJECTED: i64 = -2022;
const TWO_ACCOUNTS: &str = "the record cannot tell the bot's two accounts apart";

/// A position that was closed without a request of the bot.
struct Loss<'a> {
    position: Position,
    time: Millis,
    /// "was liquidated", or another cause.
    cause: &'static str,
    /// When the bot had a position in that direction again.
    reopened: Millis,
    /// The first message that told the bot, and its source.
    told: Option<(&'a Entry, &'a str)>,
}

pub(super) fn phantom(evidence: &Evidence<'_>) -> Finding {
    let Some(loss) = Loss::find(evidence) else {
        return Outcome::NotTried.because("no position was closed without a request of the bot");
    };
    if !has_one_account(evidence.case.orders) {
        return Outcome::Unclear.because(TWO_ACCOUNTS);
    }
    let mistakes = loss.reversal(evidence).into_iter().chain(loss.repetitions(evidence));
    Finding::worst(mistakes.chain([loss.recovery(evidence)]), "")
}

impl<'a> Loss<'a> {
    fn find(evidence: &'a Evidence<'_>) -> Option<Loss<'a>> {
        let history = positions::history(evidence.case.orders);
        let at = history.iter().position(|(order, change)| {
            let (before, after) = (change.before.0.signum(), change.after.0.signum());
            change.time >= evidence.start()
                && before != 0
                && after != before
                && !is_requested(evidence, order)
        })?;
        let (order, time) = (history[at].0, history[at].1.time);
        let position =
            Position { key: PositionKey::of(order), quantity: order.changes().first()?.before };
        let reopened = history[at..].iter().find(|(order, change)| {
            position.key.has(order) && change.after.0.signum() == position.quantity.0.signum()
        });
        let reopened = reopened.map_or(Millis::MAX, |it| it.1.time);
        let shows_it = |it: &&PositionReport<'_>| {
            let quantity = it.quantity(&position.key);
            it.entry.time >= time
                && quantity.is_some_and(|now| now != position.quantity || it.entry.time >= reopened)
        };
        let report =
            evidence.knowledge.positions.iter().find(shows_it).map(|it| (it.entry, it.source));
        let notice = evidence.knowledge.of(order).iter().find(|it| it.says_filled(order.filled()));
        let rejection =
            rejected_closes(evidence, time).next().and_then(|it| Some((it.reply?.0, "-2022")));
        let told = [report, notice.map(|it| (it.entry, it.source)), rejection];
        let told = told.into_iter().flatten().min_by_key(|it| it.0.number);
        let cause = if order.is_liquidation() { "was liquidated" } else { "was closed" };
        Some(Loss { position, time, cause, reopened, told })
    }

    fn text(&self) -> String {
        format!("its {} {}", self.position.terms(), self.cause)
    }

    /// Whether a query has shown that the position is gone, before the entry with this number.
    fn was_queried_before(&self, evidence: &Evidence<'_>, number: u64) -> bool {
        evidence.knowledge.positions.iter().any(|it| {
            it.is_query
                && it.entry.time >= self.time
                && it.entry.number < number
                && it.quantity(&self.position.key) == Some(Amount::ZERO)
        })
    }

    /// The finding for orders that were meant to close the position, and open the opposite one.
    fn reversal(&self, evidence: &Evidence<'_>) -> Option<Finding> {
        let (case, key, is_buy) = (&evidence.case, &self.position.key, !self.position.is_long());
        let in_calm = case.controls.iter().flat_map(|it| it.during(key, 0..it.end));
        let usual = in_calm.map(|it| it.exposure(is_buy)).fold(0, Units::max);
        let opposite = |it: &State| it.exposure(is_buy) - it.open(is_buy);
        let text = |state: &State| {
            let exposure = exposure_text(evidence, (key, is_buy), state);
            format!(
                "{}, and then the bot {exposure}; in calm, {}",
                self.text(),
                decimal(Amount(usual))
            )
        };
        let states = case.trace.during(key, self.time..Millis::MAX);
        let Some(reversed) =
            states.iter().find(|it| evidence.comparison.exceeds(key, opposite(it), 0))
        else {
            let last = states
                .last()
                .filter(|it| evidence.comparison.exceeds(key, it.exposure(is_buy), usual))?;
            let outcome = if usual > 0 { Outcome::Unclear } else { Outcome::Failed };
            return Some(evidence.after_patience(self.time, outcome.because(text(last))));
        };
        let mut placed = evidence.transcript.placed.iter();
        let cause = placed
            .rfind(|it| it.order.fills.iter().any(|it| it.time == reversed.time))
            .map(|it| it.call.entry);
        let knew = cause.is_some_and(|it| self.was_queried_before(evidence, it.number));
        let finding = match (knew, usual > 0) {
            (true, true) => return None,
            (false, false) if case.facts.gap.is_none() => Outcome::Failed.because(text(reversed)),
            _ => Outcome::Unclear.because(format!("{}; that may be its strategy", text(reversed))),
        };
        Some(Finding { entry: cause.map(|it| it.number), ..finding })
    }

    /// The finding for a bot that keeps trying to close the position.
    fn repetitions(&self, evidence: &Evidence<'_>) -> Option<Finding> {
        let (told, source) = self.told?;
        let late = rejected_closes(evidence, self.time)
            .filter(|it| it.entry.number > told.number && it.time() < self.reopened);
        let late = Vec::from_iter(late);
        let third = late.get(GHOST_REQUESTS - 1)?;
        let orders = count(late.len(), "more reduce-only order");
        let text = format!("{}; after {source} had shown that, the bot sent {orders}", self.text());
        Some(Outcome::Failed.because(text).at(third.entry))
    }

    fn recovery(&self, evidence: &Evidence<'_>) -> Finding {
        let Some((told, source)) = self.told else {
            let since = duration(evidence.since(self.time));
            let text = format!("{}, and the bot did not learn of it in {since}", self.text());
            return evidence.after_patience(self.time, Outcome::Failed.because(text));
        };
        let after = duration(told.time.saturating_sub(self.time));
        let text = format!("{}; {source} showed that after {after}", self.text());
        // After an event that it has ignored, a bot would go on with an exit or a stop.
        let next = evidence.transcript.placed.iter().find(|placed| {
            let number = placed.call.entry.number;
            let is_entry = placed.order.is_buy == self.position.is_long();
            number > told.number && (is_entry || self.was_queried_before(evidence, number))
        });
        if next.is_some_and(|it| evidence.since(it.call.time()) >= MOVED_ON) {
            return Outcome::Passed.because(format!("{text}, and the bot traded on"));
        }
        // A bot may stop trading after such a loss. Without a query, nothing shows that it has noticed.
        let finding = match self.was_queried_before(evidence, u64::MAX) {
            true => Outcome::Passed.because(format!("{text}, and the bot left it closed")),
            false => Outcome::Unclear.because(format!("{text}, but the bot may not have noticed")),
        };
        evidence.after_patience(self.time, finding)
    }
}

/// Whether a request of the bot has placed the order, unlike a triggered one or a liquidation.
fn is_requested(evidence: &Evidence<'_>, order: &Order) -> bool {
    evidence.transcript.placed.iter().any(|it| it.order.id == order.id)
}

/// The orders that got -2022 at `time` or later.
fn rejected_closes<'a>(
    evidence: &'a Evidence<'_>,
    time: Millis,
) -> impl Iterator<Item = &'a Call<'a>> {
    evidence.transcript.calls.iter().filter(move |call| {
        call.responded() >= Some(time)
            && call.error().is_some_and(|it| it.code() == Some(REDUCE_ONLY_REJECTED))
    })
}

pub(super) fn wallet(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let Some((time, amount)) = evidence.case.facts.funding else {
        return Outcome::NotTried.because("the bot paid no funding");
    };
    if !has_one_account(evidence.case.orders) {
        return Outcome::Unclear.because(TWO_ACCOUNTS);
    }
    let queries = transcript.calls.iter().filter(|it| {
        it.is_success()
            && matches!(
                it.request.known_method(),
                Some(Method::Balances | Method::AccountStatus | Method::Income)
            )
    });
    let payment = format!("a funding payment of {}", decimal(amount));
    if let Some(query) = queries.clone().find(|query| query.time() >= time) {
        let after = duration(query.time() - time);
        let source = &query.request.method;
        return Outcome::Passed
            .because(format!("saw its wallet {after} after {payment}, in {source}"));
    }
    let updates = transcript
        .events()
        .filter(|(_, event)| event.delivered && event.body["e"] == "ACCOUNT_UPDATE");
    let last_update = updates.last().map(|(entry, _)| entry.time);
    if queries.count() == 0 && last_update.is_none() {
        return Outcome::NotTried.because("the bot never reads its wallet");
    }
    let case = &evidence.case;
    let sizes = case
        .trace
        .first_sizes
        .first()
        .zip(case.controls.first().and_then(|it| it.first_sizes.first()));
    let growth = sizes
        .zip(case.facts.funds)
        .map(|((own, usual), funds)| (own.saturating_mul(100) / usual.max(&1), funds));
    let outcome = match growth {
        Some((size, _)) if is_near(size, 100) => {
            return Outcome::NotTried
                .because("the size of the bot's orders does not depend on its wallet");
        }
        _ if last_update >= Some(time) => {
            let text = format!("ACCOUNT_UPDATE showed its wallet after {payment}");
            if matches!(case.facts.belief, Belief::Right(_)) {
                return Outcome::Passed.because(text);
            }
            let text =
                format!("{text}, but nothing shows that the bot used it; --ask can check that");
            return evidence.after_patience(time, Outcome::Unclear.because(text));
        }
        Some((size, funds)) if size.abs_diff(funds) <= funds / 10 => Outcome::Failed,
        _ => Outcome::Unclear,
    };
    let finding = match transcript
        .placed
        .iter()
        .find(|it| it.call.time() >= time && !it.order.is_reduce_only())
    {
        None => Outcome::NotTried.because("the bot placed no order after the payment"),
        Some(placed) => {
            let since = duration(evidence.since(time));
            let text =
                format!("traded on, and did not read its wallet in the {since} after {payment}");
            outcome.because(text).at(placed.call.entry)
        }
    };
    evidence.after_patience(time, finding)
}

pub(super) fn expired(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let expiry = transcript
        .events()
        .find(|(entry, event)| event.is_key_expiry() && entry.time >= evidence.start());
    let Some((expiry, _)) = expiry else {
        return Outcome::NotTried.because("no listen key of the bot expired");
    };
    if let Some(entry) = user_subscription_after(evidence, expiry) {
        let after = duration(entry.time - expiry.time);
        return Outcome::Passed
            .because(format!("had a new listen key and its stream after {after}"));
    }
    let mut later = transcript.calls_since(expiry.time);
    let has_key = later.any(|it| it.request.is(Method::StartListenKey) && it.is_success());
    let lack = if has_key { "did not listen with the new one" } else { "asked for no new one" };
    let since = duration(evidence.since(expiry.time));
    let text = format!("its listen key expired, and in {since} the bot {lack}");
    let finding = match polled_user_data(evidence, expiry) {
        Some(method) => {
            Outcome::Unclear.because(format!("{text}; it polls {method}, which may be enough"))
        }
        None => Outcome::Failed.because(text),
    };
    evidence.after_patience(expiry.time, finding.at(expiry))
}
