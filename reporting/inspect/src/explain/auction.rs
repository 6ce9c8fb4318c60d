//! The step of an audit trail for the end of an auction.

use cli_support::text::count;
use protocol::event::AuctionUncrossed;
use protocol::{Amount, Event, Side};

use super::book::is_within_limit;
use super::facts::short;
use super::timeline::{CommandPosition, text};
use super::trail::{AuditTrail, OrderPhase};

impl AuditTrail {
    /// Records what the order gets in an auction that it takes part in. `later` are the command's further events.
    pub(super) fn on_uncross(
        &mut self,
        uncross: &AuctionUncrossed,
        later: &[Event],
        at: CommandPosition,
    ) {
        if !matches!(self.phase, OrderPhase::Resting | OrderPhase::Working) {
            return;
        }
        let words = if uncross.price.is_zero() {
            "the auction ended without a trade".to_owned()
        } else {
            let price = short(uncross.price);
            let result = self.auction_result(uncross, later);
            format!("the auction ended at {price} for {}: {result}", short(uncross.quantity))
        };
        let details = [("price", text(uncross.price)), ("quantity", text(uncross.quantity))];
        self.add_step(at, "uncross", words, details);
    }

    fn auction_result(&self, uncross: &AuctionUncrossed, later: &[Event]) -> String {
        if !is_within_limit(self.request.side, self.price, uncross.price) {
            return format!("its limit {} is worse", short(self.price));
        }
        let fills = self.auction_fills(uncross, later);
        let filled: Amount = fills.iter().copied().sum();
        let result = match fills.len() {
            0 => "it got nothing".to_owned(),
            trades => format!("it got {} in {}", short(filled), count(trades, "trade")),
        };
        // A market buy is also limited by the funds that it holds, which no event tells.
        let is_market_buy = self.price.is_zero() && self.request.side == Side::Buy;
        if filled >= self.remaining().into() || is_market_buy {
            result
        } else if self.is_in_synthetic_book {
            format!("{result}, because the source had no more for it at that price")
        } else if fills.is_empty() {
            format!("{result}, because its side had more than the other, and others went first")
        } else {
            format!("{result}, because its side had more than the other")
        }
    }

    /// The order's trades in the auction. Those of the auction come first, and add up to its quantity.
    fn auction_fills(&self, uncross: &AuctionUncrossed, later: &[Event]) -> Vec<Amount> {
        let mut left = uncross.quantity;
        let mut fills = Vec::new();
        for event in later {
            match event {
                _ if left <= Amount::ZERO => break,
                // The source's own volume is published after all orders are executed.
                Event::SourceTraded(_) => break,
                Event::Trade(trade) => {
                    left -= trade.quantity.into();
                    if [trade.maker_order, trade.taker_order].contains(&self.order) {
                        fills.push(trade.quantity.into());
                    }
                }
                _ => {}
            }
        }
        fills
    }
}
