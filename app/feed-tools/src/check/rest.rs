//! The comparisons of the streamed trades and mark prices with the answers of the venue's REST API.

use std::collections::BTreeSet;
use std::time::Instant;

use feed::description::{ListedTrade, listed_trades, mark_price};
use feed::shell::clock::now_ns;
use live_feed::venues::ask;
use protocol::Side;
use protocol::feed::FEED_SCALE_MAX;

use super::finding::{Finding, decimal, is_too_many};
use super::state::{Check, CheckedSymbol};
use super::usability::START_TIMEOUT;

/// A venue lists only its newest trades, so it is asked at the start and after each of this many equal intervals.
const INTERVALS: u32 = 5;
/// Two prices count as the same if they differ by at most one part in this many.
const PRICE_TOLERANCE_DIVISOR: u128 = 1_000;

/// The stream must deliver the trades that a list has beyond the previous one, and no others, if its trades were
/// `synced` in between. Ids rise with time, so no clocks are compared.
pub(super) fn compare_trades(check: &Check, symbol: &CheckedSymbol, began: Instant) -> Finding {
    let mut finding = Finding::NotChecked("the feed was not synced for long enough".to_owned());
    let mut counts = TradeCounts::default();
    let mut previous_request_ns = None;
    let mut previous_id = None;
    for interval in 0..=INTERVALS {
        let due = check.duration / INTERVALS * interval;
        check.wait(began, due, || false);
        let usable_since_ns = || symbol.state().usability.trades_since_ns;
        if !check.wait(began, due.saturating_add(START_TIMEOUT), || usable_since_ns().is_some()) {
            continue;
        }
        let usable_by_ns = previous_request_ns.replace(now_ns());
        let streamed_id = symbol.state().last_trade_id();
        let request = symbol.venue.recent_trades_request(&symbol.name);
        let mut listed = match ask(&check.options, &*symbol.venue, request, listed_trades) {
            Ok(listed) => listed,
            Err(_) if matches!(finding, Finding::Missing(_)) => break,
            Err(failure) => return Finding::NotChecked(failure),
        };
        listed.retain(|trade| Some(trade.id) > previous_id);
        let last_id = listed.iter().map(|trade| trade.id).max();
        previous_id = previous_id.max(last_id);
        if usable_since_ns().is_none_or(|since_ns| Some(since_ns) > usable_by_ns) {
            continue;
        }
        check.wait_for_stream(|| symbol.state().last_trade_id() >= last_id);
        counts.add(&listed, symbol);
        finding = if counts.listed == 0 && streamed_id > previous_id {
            Finding::NotChecked("the venue lists none of the streamed trades".to_owned())
        } else {
            counts.finding()
        };
        // Each further list would only prolong the check by another wait.
        if matches!(finding, Finding::Missing(_)) && began.elapsed() >= check.duration {
            break;
        }
    }
    finding
}

#[derive(Default)]
struct TradeCounts {
    listed: u64,
    streamed: u64,
    /// Streamed trades whose ids lie between those of a list, and are not in it.
    unlisted: u64,
    /// The first trade that the stream has with another side, quantity or price.
    difference: Option<String>,
    /// The newest listed trade, if the stream has neither it nor a later one.
    awaited_id: Option<u64>,
}

impl TradeCounts {
    fn add(&mut self, listed: &[ListedTrade], symbol: &CheckedSymbol) {
        let state = symbol.state();
        let streamed = &state.trades;
        self.listed += listed.len() as u64;
        for theirs in listed {
            let Some(ours) = streamed.get(&theirs.id) else { continue };
            if ours.taker == theirs.taker
                && ours.quantity == theirs.quantity
                && is_near(ours.price, theirs.price)
            {
                self.streamed += 1;
            } else if self.difference.is_none() {
                self.difference = Some(format!(
                    "trade {} is {} in the feed, and {} at the venue",
                    ours.id,
                    describe(ours.taker, ours.quantity, ours.price),
                    describe(theirs.taker, theirs.quantity, theirs.price),
                ));
            }
        }
        let ids = BTreeSet::from_iter(listed.iter().map(|trade| trade.id));
        if let Some((first, last)) = ids.first().zip(ids.last()) {
            let unlisted = streamed.range(first..=last).filter(|(id, _)| !ids.contains(id));
            self.unlisted += unlisted.count() as u64;
            self.awaited_id = Some(*last);
        }
        self.awaited_id.take_if(|id| Some(*id) <= state.last_trade_id());
    }

    fn finding(&self) -> Finding {
        let evidence = self.evidence();
        if self.listed == 0 {
            Finding::NothingListed("the venue lists no new trade")
        } else if let Some(difference) = &self.difference {
            Finding::Missing(format!("{evidence}, and {difference}"))
        } else if is_too_many(self.listed - self.streamed + self.unlisted, self.listed) {
            Finding::Missing(evidence)
        } else if let Some(id) = self.awaited_id {
            // Only a later trade could tell a lost one from a stream that has stopped.
            Finding::NotChecked(format!("{evidence}, but not the last one, trade {id}"))
        } else {
            Finding::Right(evidence)
        }
    }

    fn evidence(&self) -> String {
        let evidence = format!("{} of {} came as the venue lists them", self.streamed, self.listed);
        match self.unlisted {
            0 => evidence,
            unlisted => format!("{evidence}, and {unlisted} that it does not list"),
        }
    }
}

fn describe(taker: Side, quantity: u128, price: u128) -> String {
    let side = if taker == Side::Buy { "buy" } else { "sell" };
    let [quantity, price] = [quantity, price].map(|count| decimal(count, FEED_SCALE_MAX));
    format!("a {side} of {quantity} at {price}")
}

/// The stream must go on, and have the venue's price. `None` if the market has no mark price.
pub(super) fn compare_mark(check: &Check, symbol: &CheckedSymbol) -> Option<Finding> {
    let request = symbol.venue.mark_price_request(&symbol.name)?;
    // The last price stays, because the price may move just after the venue's answer.
    let before = symbol.state().marks.drain(..).next();
    let answer = ask(&check.options, &*symbol.venue, Some(request), mark_price);
    if !check.wait_for_stream(|| !symbol.state().marks.is_empty()) {
        return Some(Finding::Missing("no price has come since the venue was asked".to_owned()));
    }
    let of_venue = match answer {
        Ok(Some(price)) => price,
        Ok(None) => return Some(Finding::NothingListed("the venue lists no price")),
        Err(failure) => return Some(Finding::NotChecked(failure)),
    };
    let nearest = || {
        let prices = symbol.state().marks.clone().into_iter().chain(before);
        prices.min_by_key(|price| price.abs_diff(of_venue)).unwrap_or(0)
    };
    let is_right = check.wait_for_stream(|| is_near(nearest(), of_venue));
    let [ours, theirs] = [nearest(), of_venue].map(|price| decimal(price, FEED_SCALE_MAX));
    let evidence = format!("{ours} in the feed, and {theirs} at the venue");
    Some(if is_right { Finding::Right(evidence) } else { Finding::Missing(evidence) })
}

fn is_near(price: u128, venue_price: u128) -> bool {
    price.abs_diff(venue_price) <= venue_price / PRICE_TOLERANCE_DIVISOR
}
