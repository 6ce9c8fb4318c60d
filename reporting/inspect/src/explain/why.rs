//! The reasons why an order was not filled, derived from its audit trail.

use protocol::{
    Amount, CloseReason, InstrumentStatus, OrderKind, Price, QuantityUnit, Side, TimeInForce,
};

use super::facts::{VenueFacts, short};
use super::queue::{count, sum};
use super::trail::{AuditTrail, OrderPhase};

/// The reasons, with the decisive one first. Empty if the order was filled or was never created.
pub(super) fn why(trail: &AuditTrail, facts: &VenueFacts) -> Vec<String> {
    let mut reasons = Vec::new();
    match trail.phase {
        OrderPhase::Rejected | OrderPhase::Tested | OrderPhase::Filled => return reasons,
        OrderPhase::Algo(status) => return Vec::from_iter(trail.why_not_triggered(status)),
        OrderPhase::Closed(_, reason) => {
            reasons.push(closed(trail, reason, facts));
            if trail.last_position.is_some() {
                resting(trail, &mut reasons);
            } else if trail.was_waiting() {
                waiting(trail, &mut reasons);
            }
        }
        OrderPhase::Pending => reasons.push(pending(trail)),
        OrderPhase::Waiting if trail.request.time_in_force == TimeInForce::AtClose => {
            reasons.push("it can trade only in the closing auction".to_owned());
        }
        OrderPhase::Waiting => waiting(trail, &mut reasons),
        OrderPhase::Working => reasons.push(working(trail)),
        OrderPhase::Resting => resting(trail, &mut reasons),
    }
    if let Some(status) = trail.book_context.status.filter(|it| *it != InstrumentStatus::Trading) {
        let verb = if trail.is_open() { "is" } else { "was" };
        reasons.push(format!("{} {verb} {status}: nothing trades continuously", trail.symbol));
    }
    reasons
}

impl AuditTrail {
    /// Whether it was closed while it waited for its stop price.
    fn was_waiting(&self) -> bool {
        self.request.kind.is_contingent() && !self.steps.iter().any(|it| it.what == "triggered")
    }

    /// `101 or lower`, for a buy.
    fn limit_or_better(&self) -> String {
        let better = match self.request.side {
            Side::Buy => "lower",
            Side::Sell => "higher",
        };
        format!("{} or {better}", short(self.price))
    }
}

/// The best price of the other side, and its name.
fn opposite(trail: &AuditTrail) -> (Option<Price>, &'static str) {
    let name = match trail.request.side {
        Side::Buy => "ask",
        Side::Sell => "bid",
    };
    (trail.book_context.opposite.map(|level| level.price), name)
}

/// Compares the best opposite price with the limit.
fn against_limit(trail: &AuditTrail) -> String {
    let (price, name) = opposite(trail);
    let worse = match trail.request.side {
        Side::Buy => "above",
        Side::Sell => "below",
    };
    let is_over = matches!(trail.phase, OrderPhase::Closed(..));
    let verb = if is_over { "was" } else { "is" };
    match price {
        None => format!("there {verb} no {name}"),
        Some(price) if trail.price.is_zero() => format!("the best {name} {verb} {}", short(price)),
        Some(price) => match trail.book_context.within.is_zero() {
            true => {
                let (price, limit) = (short(price), short(trail.price));
                format!("the best {name} {verb} {price}, {worse} its limit of {limit}")
            }
            false => {
                let (price, within) = (short(price), short(trail.book_context.within));
                format!("the best {name} {verb} {price}; {within} within its limit")
            }
        },
    }
}

fn closed(trail: &AuditTrail, reason: CloseReason, facts: &VenueFacts) -> String {
    if let Some(cause) = &trail.expiry_cause {
        return cause.clone();
    }
    let (_, name) = opposite(trail);
    match reason {
        CloseReason::Requested => "its owner had it canceled".to_owned(),
        CloseReason::ImmediateOrCancel => {
            let against = against_limit(trail);
            match trail.executed.is_zero() {
                true => format!("it could take nothing at once and may not rest (IOC): {against}"),
                false => format!("it took what it could at once and may not rest (IOC): {against}"),
            }
        }
        CloseReason::FillOrKill => fill_or_kill(trail),
        CloseReason::NoLiquidity if trail.request.quantity_unit == QuantityUnit::Quote => {
            format!("there was no further {name} of which it could take one lot step")
        }
        CloseReason::NoLiquidity => format!("there was no {name} left for it to take"),
        CloseReason::SelfTrade => {
            let mode = trail.request.stp_mode;
            format!("it met an order of the same owner or group; its own mode is {mode}")
        }
        CloseReason::InsufficientBalance => {
            let asset = facts.paying(trail.request.instrument, trail.request.side);
            let free = facts.money(trail.book_context.free, asset);
            format!("its owner lacked funds when it was activated: {free} free")
        }
        CloseReason::Amended => "it was amended to no more than was executed or prevented".into(),
        CloseReason::ListTriggered | CloseReason::ListExpired => format!("{reason}"),
        CloseReason::Refused => match trail.rejection {
            Some(rejection) => format!("a check failed when it was activated: {rejection}"),
            None => "a check failed when it was activated".to_owned(),
        },
        CloseReason::ReduceOnly => {
            "it may only reduce the position, and no part of that was left for it".to_owned()
        }
        CloseReason::Liquidation => "a position of its account was liquidated".to_owned(),
        CloseReason::EndOfDay
        | CloseReason::EndOfAuction
        | CloseReason::MarginCall
        | CloseReason::Recall => reason.to_string(),
        CloseReason::GoodTillDate if trail.request.time_in_force == TimeInForce::Gtd => {
            "its last trading date ended".to_owned()
        }
        CloseReason::GoodTillDate => "its goodTillDate had come".to_owned(),
        CloseReason::Deleveraging => "its account was auto-deleveraged".to_owned(),
        CloseReason::Countdown => "its owner did not renew the countdown in time".to_owned(),
        CloseReason::PriceRange if trail.was_waiting() => {
            "its price is beyond the daily price limit".to_owned()
        }
        CloseReason::PriceRange => {
            format!("the next price is outside of the price range: {}", against_limit(trail))
        }
        CloseReason::Interrupted => {
            "a trade at a price outside of the volatility band was about to happen".to_owned()
        }
        CloseReason::Exchange => "an administrator or a kill switch canceled it".to_owned(),
        CloseReason::Disconnected => "its session ended with cancel on disconnect".to_owned(),
    }
}

fn fill_or_kill(trail: &AuditTrail) -> String {
    let (within, wanted) = (trail.book_context.within, Amount::from(trail.quantity));
    match within < wanted {
        true => {
            let (within, wanted) = (short(within), short(wanted));
            format!("only {within} of {wanted} were available at {} (FOK)", trail.limit_or_better())
        }
        false => "what was available at its limit did not count: orders of the same owner or \
                  group, or prices outside of range or band (FOK)"
            .to_owned(),
    }
}

fn pending(trail: &AuditTrail) -> String {
    let working = trail.list.as_ref().and_then(|list| list.others.first());
    match working {
        Some(working) => format!("its working order #{working} is not filled"),
        None => "its working order is not filled".to_owned(),
    }
}

fn working(trail: &AuditTrail) -> String {
    match trail.request.kind {
        OrderKind::Market => "it waits for the auction's end".to_owned(),
        _ => "it was triggered and has not been executed yet".to_owned(),
    }
}

/// Describes the market while the order waited for its stop price.
fn waiting(trail: &AuditTrail, reasons: &mut Vec<String>) {
    let rises = trail.request.kind.fires_on_rise(trail.request.side);
    let reached = match (trail.traded.trades, rises) {
        (0, _) => "nothing traded since it came".to_owned(),
        (_, true) => format!("the highest trade since it came was {}", short(trail.traded.highest)),
        (_, false) => format!("the lowest trade since it came was {}", short(trail.traded.lowest)),
    };
    let words = match (trail.terms.trailing_delta, trail.extreme) {
        (0, _) => format!("no trade reached its stop price {}", short(trail.request.stop_price)),
        (_, None) => "nothing traded yet that it could follow".to_owned(),
        (delta, Some(extreme)) => format!(
            "the price did not turn by {delta} basis points from {}: it fires at {}",
            short(extreme),
            short(trail.fires_at(extreme))
        ),
    };
    reasons.push(format!("{words}; {reached}"));
}

/// Describes the market while the order rested.
fn resting(trail: &AuditTrail, reasons: &mut Vec<String>) {
    if !trail.request.time_in_force.may_rest() {
        return;
    }
    reasons.push(against_limit(trail));
    let position = trail.position.as_ref().or(trail.last_position.as_ref());
    if let Some(position) = position {
        let (ahead, orders) = (sum(&position.ahead), position.ahead.len());
        let (levels, better) = trail.book_context.better;
        reasons.push(match orders {
            0 => "nothing was ahead of it in its level".to_owned(),
            orders => format!("{} in {} was ahead of it", short(ahead), count(orders, "order")),
        });
        if levels > 0 {
            reasons.push(format!(
                "other orders waited for a quantity of {} in {}",
                short(better),
                count(levels, "better level")
            ));
        }
    }
    reasons.push(traded(trail));
}

fn traded(trail: &AuditTrail) -> String {
    let traded = &trail.traded;
    if traded.trades == 0 {
        return "nothing else traded while it was open".to_owned();
    }
    let extreme = match trail.request.side {
        Side::Buy => format!("the lowest trade was {}", short(traded.lowest)),
        Side::Sell => format!("the highest trade was {}", short(traded.highest)),
    };
    match (traded.at.is_zero(), traded.through.is_zero()) {
        (true, true) => {
            let limit = trail.limit_or_better();
            let who = if trail.fills == 0 { "the market never" } else { "nobody else" };
            format!("{who} traded at {limit} while it was open: {extreme}")
        }
        (_, true) => {
            let (at, price) = (short(traded.at), short(trail.price));
            format!("others traded {at} at {price} while it was open: {extreme}")
        }
        _ => {
            let (at, through) = (short(traded.at), short(traded.through));
            let price = short(trail.price);
            format!("others traded {at} at {price} and {through} beyond it: {extreme}")
        }
    }
}
