//! The reasons why an order was not filled, derived from its audit trail. What the trail does not know is left out.

use cli_support::text::count;
use protocol::date::second_text;
use protocol::{
    Amount, CloseReason, Price, QuantityUnit, RejectReason, SECOND_NS, Side, TimeInForce,
};

use super::book::is_within_limit;
use super::facts::{VenueFacts, short};
use super::queue::sum;
use super::trail::{AuditTrail, OrderPhase};

/// The reasons, with the decisive one first. Empty if the order was filled or was never created.
pub(super) fn why(trail: &AuditTrail, facts: &VenueFacts) -> Vec<String> {
    let obstacle = trail.book_context.status.and_then(|status| status.obstacle());
    let mut reasons = Vec::new();
    match trail.phase {
        OrderPhase::Rejected | OrderPhase::Tested | OrderPhase::Filled => {}
        OrderPhase::Algo(status) => {
            reasons.extend(trail.expiry_cause.clone());
            reasons.extend(trail.why_not_triggered(status));
        }
        OrderPhase::Closed(_, reason) => {
            reasons.push(match closing_detail(trail, reason, facts) {
                Some(detail) => format!("{}: {detail}", reason.text()),
                None => reason.text().to_owned(),
            });
            reasons.extend(last_auction(trail));
            let obstacle = obstacle.filter(|_| trail.book_context.is_as_at_close);
            reasons.extend(obstacle.map(|obstacle| format!("at that time: {obstacle}")));
            reasons.extend(while_open(trail, trail.last_open_phase));
        }
        phase => {
            reasons.extend(obstacle.map(str::to_owned));
            reasons.extend(while_open(trail, phase));
        }
    }
    reasons
}

/// What the order waits for in this phase, or has waited for until it was closed.
fn while_open(trail: &AuditTrail, phase: OrderPhase) -> Vec<String> {
    match phase {
        // It is unknown what kept a closed order from running after it was due.
        OrderPhase::Pending | OrderPhase::Waiting if !trail.is_open() && trail.is_due() => {
            Vec::new()
        }
        OrderPhase::Pending => vec![pending(trail)],
        OrderPhase::Waiting if trail.request.time_in_force == TimeInForce::AtClose => {
            vec!["an order for the close trades only in the closing auction".to_owned()]
        }
        OrderPhase::Waiting => vec![waiting(trail)],
        OrderPhase::Working if trail.is_open() => vec![auction_wait(trail)],
        OrderPhase::Resting if trail.is_in_auction() => {
            [auction_wait(trail)].into_iter().chain(ahead(trail)).collect()
        }
        OrderPhase::Resting => resting(trail),
        _ => Vec::new(),
    }
}

impl AuditTrail {
    /// `101 or lower`, for a buy.
    fn limit_or_better(&self) -> String {
        let better = match self.request.side {
            Side::Buy => "lower",
            Side::Sell => "higher",
        };
        format!("{} or {better}", short(self.price))
    }

    /// Whether what it waited for has happened.
    fn is_due(&self) -> bool {
        let is_released =
            self.last_open_phase == OrderPhase::Pending && self.is_working_order_filled;
        is_released || self.triggered_by.is_some()
    }

    /// Whether it is open, and the end of an auction decides what it gets.
    fn is_in_auction(&self) -> bool {
        let has_auction = self.book_context.status.is_some_and(|status| status.is_auction());
        self.is_open() && (has_auction || self.request.time_in_force.is_for_auction())
    }

    /// The verb for an open order, or the one for a closed order.
    fn tense(&self, present: &'static str, past: &'static str) -> &'static str {
        if self.is_open() { present } else { past }
    }

    fn opposite_name(&self) -> &'static str {
        match self.request.side {
            Side::Buy => "ask",
            Side::Sell => "bid",
        }
    }

    /// Whether the public book tells what the order could trade with. That of an auction shows only what its
    /// uncross would leave.
    fn knows_book(&self) -> bool {
        let book = &self.book_context;
        (self.is_open() || book.is_as_at_close) && !book.is_collecting
    }
}

/// The figures behind the reason for which the order was closed.
fn closing_detail(trail: &AuditTrail, reason: CloseReason, facts: &VenueFacts) -> Option<String> {
    if trail.expiry_cause.is_some() {
        return trail.expiry_cause.clone();
    }
    let is_by_quote = trail.request.quantity_unit == QuantityUnit::Quote;
    match reason {
        CloseReason::PriceRange if trail.last_open_phase != OrderPhase::Working => {
            Some("its price is beyond the daily price limit".to_owned())
        }
        CloseReason::NoLiquidity if is_by_quote => {
            Some(format!("no further {} had one lot step for it", trail.opposite_name()))
        }
        CloseReason::ImmediateOrCancel | CloseReason::NoLiquidity | CloseReason::PriceRange => {
            against_limit(trail)
        }
        CloseReason::FillOrKill if !is_by_quote => fill_or_kill(trail),
        CloseReason::InsufficientBalance if trail.book_context.is_as_at_close => {
            let asset = facts.paying(trail.request.instrument, trail.request.side);
            Some(format!("{} free", facts.money(trail.book_context.free, asset)))
        }
        CloseReason::Refused => trail.rejection.map(RejectReason::text).map(str::to_owned),
        _ => None,
    }
}

/// The result of the auction at whose end the order was closed.
fn last_auction(trail: &AuditTrail) -> Option<String> {
    let closed_at = trail.steps.last()?.at.sequence;
    let mut last_steps = trail.steps.iter().rev().take_while(|step| step.at.sequence == closed_at);
    last_steps.find(|step| step.what == "uncross").map(|step| step.text.clone())
}

/// Compares the best opposite price with the limit.
fn against_limit(trail: &AuditTrail) -> Option<String> {
    if !trail.knows_book() {
        return None;
    }
    let name = trail.opposite_name();
    let verb = trail.tense("is", "was");
    let Some(best) = trail.book_context.opposite else {
        return Some(format!("there {verb} no {name}"));
    };
    let words = format!("the best {name} {verb} {}", short(best.price));
    if trail.price.is_zero() {
        return Some(words);
    }
    if !trail.book_context.within.is_zero() {
        return Some(format!("{words}; {} within its limit", short(trail.book_context.within)));
    }
    let worse = match trail.request.side {
        Side::Buy => "above",
        Side::Sell => "below",
    };
    Some(format!("{words}, {worse} its limit of {}", short(trail.price)))
}

fn fill_or_kill(trail: &AuditTrail) -> Option<String> {
    if !trail.knows_book() {
        return None;
    }
    let within = trail.book_context.within;
    if within >= Amount::from(trail.quantity) {
        let words = "orders of the same owner or group do not count, nor prices outside of the range or the band";
        return Some(words.to_owned());
    }
    let mut words = format!("the book showed only {} of {}", short(within), short(trail.quantity));
    if !trail.price.is_zero() {
        words += &format!(" at {}", trail.limit_or_better());
    }
    Some(words)
}

fn pending(trail: &AuditTrail) -> String {
    if trail.is_working_order_filled {
        return "its working order is filled, but a list goes on only in continuous trading".into();
    }
    let verb = trail.tense("is", "was");
    match trail.list.as_ref().and_then(|list| list.others.first()) {
        Some(working) => format!("its working order #{working} {verb} not filled"),
        None => format!("its working order {verb} not filled"),
    }
}

/// Describes the market while the order waited for its stop price.
fn waiting(trail: &AuditTrail) -> String {
    if let Some((trade, price)) = trail.triggered_by {
        return format!(
            "trade {trade} at {} reached its trigger, but stops run only in continuous trading",
            short(price)
        );
    }
    let stop_price = trail.request.stop_price;
    let words = match trail.extreme {
        Some(extreme) => format!(
            "the price did not turn by {} basis points from {}: it fires at {}",
            trail.terms.trailing_delta,
            short(extreme),
            short(trail.fires_at(extreme))
        ),
        None if stop_price.is_zero() => return "nothing traded that it could follow".to_owned(),
        None => format!("no trade reached its stop price {}", short(stop_price)),
    };
    let rises = if trail.extreme.is_some() {
        trail.request.side == Side::Buy
    } else {
        trail.request.kind.fires_on_rise(trail.request.side)
    };
    format!("{words}; {}", extreme_trade(trail, rises))
}

/// When the auction ends, and at which prices the order can trade then.
fn auction_wait(trail: &AuditTrail) -> String {
    let mut words = "it waits for the auction's end".to_owned();
    if let Some(end) = trail.book_context.auction_end {
        let time = second_text(end.0 / SECOND_NS).replace('T', " ");
        words += &format!(", which is scheduled for {time} UTC");
    }
    if !trail.price.is_zero() {
        words += &format!("; it can trade if the auction's price is {}", trail.limit_or_better());
    }
    words
}

/// The orders before it in the queue of its price level.
fn ahead(trail: &AuditTrail) -> Option<String> {
    let position = trail.position.as_ref().or(trail.last_position.as_ref())?;
    let verb = trail.tense("is", "was");
    if !position.ahead.is_empty() {
        let orders = count(position.ahead.len(), "order");
        Some(format!("{} in {orders} {verb} ahead of it", short(sum(&position.ahead))))
    } else if trail.is_in_synthetic_book {
        None
    } else {
        Some(format!("nothing {verb} ahead of it in its level"))
    }
}

/// Describes the market while the order rested.
fn resting(trail: &AuditTrail) -> Vec<String> {
    let mut reasons = Vec::from_iter(against_limit(trail));
    reasons.extend(ahead(trail));
    let (levels, better) = trail.book_context.better;
    if levels > 0 && trail.knows_book() {
        let verb = trail.tense("shows", "showed");
        reasons.push(format!(
            "the book {verb} {} in {}",
            short(better),
            count(levels, "better level")
        ));
    }
    reasons.push(traded(trail));
    // The rule is one of continuous trading.
    if trail.is_in_synthetic_book && !trail.request.time_in_force.is_for_auction() {
        add_synthetic_rule(trail, &mut reasons);
    }
    reasons
}

/// Adds the rule by which a synthetic book fills a resting order (docs/concepts/fills.md). It is the decisive
/// reason if the source has reached the limit.
fn add_synthetic_rule(trail: &AuditTrail, reasons: &mut Vec<String>) {
    let limit = short(trail.price);
    let source = &trail.source_traded;
    let nearest = source.nearest(trail.request.side).filter(|price| reaches(trail, *price));
    let rule = if nearest.is_some_and(|price| price != trail.price) {
        format!(
            "the price passed its limit of {limit}, but in a synthetic book resting orders get only what trades or is \
             offered there, and together at most the source's volume"
        )
    } else {
        format!(
            "in a synthetic book, the price must pass through its limit: the source's trades at {limit} do not fill it"
        )
    };
    reasons.insert(if nearest.is_some() { 0 } else { reasons.len() }, rule);
}

/// Whether this price is at the order's limit or beyond it.
fn reaches(trail: &AuditTrail, price: Price) -> bool {
    is_within_limit(trail.request.side, trail.price, price)
}

fn traded(trail: &AuditTrail) -> String {
    let traded = &trail.traded;
    let extreme = extreme_trade(trail, trail.request.side == Side::Sell);
    let Some(nearest) = traded.nearest(trail.request.side) else { return extreme };
    if !reaches(trail, nearest) {
        let who = if trail.fills == 0 { "the market never" } else { "nobody else" };
        return format!("{who} traded at {}: {extreme}", trail.limit_or_better());
    }
    // A source without volume has trades of the quantity 0.
    if traded.at.is_zero() && traded.through.is_zero() {
        return extreme;
    }
    let mut words = format!("others traded {} at {}", short(traded.at), short(trail.price));
    if !traded.through.is_zero() {
        words += &format!(" and {} beyond it", short(traded.through));
    }
    format!("{words}: {extreme}")
}

/// The highest or the lowest trade of others.
fn extreme_trade(trail: &AuditTrail, is_highest: bool) -> String {
    let period = trail.traded_period;
    if trail.traded.trades == 0 {
        format!("nothing else traded {period}")
    } else if is_highest {
        format!("the highest trade {period} was {}", short(trail.traded.highest))
    } else {
        format!("the lowest trade {period} was {}", short(trail.traded.lowest))
    }
}
