//! The taker: small MARKET orders and LIMIT orders that cross, so that there are trades.

use protocol::{OrderKind, Price, Side, TimeInForce};

use super::state::{BotState, Intent, NewOrder};
use super::trader::Trader;
use protocol::random::Random;

/// The percentage of MARKET orders. The others are immediate-or-cancel LIMIT orders.
const MARKET_PERCENT: u64 = 50;

/// The number of levels beyond the best price that a LIMIT order may take.
const SLIPPAGE_LEVELS: u64 = 4;

/// Above this many pending orders per instrument and side, nothing is sent.
const PENDING_MAX: usize = 4;

pub(super) struct Taker {
    random: Random,
}

impl Taker {
    pub(super) fn new(seed: u64) -> Taker {
        Taker { random: Random::new(seed) }
    }
}

impl Trader for Taker {
    fn decide(&mut self, state: &BotState) -> Option<Intent> {
        let instrument = self.random.below(state.symbols.len() as u64) as usize;
        if !state.is_due[instrument] {
            return None;
        }
        let symbol = state.symbols.get(instrument)?;
        let touch = (*state.touches.get(instrument)?)?;
        let side = state.biased_side(instrument, &mut self.random);
        let best = match side {
            Side::Buy => touch.ask,
            Side::Sell => touch.bid,
        };
        let slippage = Price(symbol.gap().0.saturating_mul(SLIPPAGE_LEVELS));
        let price = symbol.away(side.opposite(), best, slippage);
        let percent = self.random.between(10, 120);
        let kind = match self.random.chance(MARKET_PERCENT, 100) {
            true => OrderKind::Market,
            false => OrderKind::Limit,
        };
        // The minimum notional applies at the price of the trade.
        let quantity = symbol.share(price.min(best), percent);
        let time_in_force = TimeInForce::Ioc;
        let new = NewOrder { instrument, side, kind, time_in_force, price, quantity };
        let is_good = state.own(instrument, side).count() < PENDING_MAX
            && state.can_afford(&new)
            && !state.is_bad_price(instrument, side, best);
        is_good.then_some(Intent::Place(new))
    }
}
