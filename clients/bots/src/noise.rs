//! The noise trader: places and cancels small orders near the touch, and occasionally takes liquidity.

use protocol::{OrderKind, Price, Side, TimeInForce};

use super::market::BotSymbol;
use super::state::{BotState, Intent, NewOrder, Phase, Touch};
use super::trader::Trader;
use protocol::random::Random;

/// Above this many open orders per instrument, one is canceled first.
const OPEN_MAX: usize = 8;

/// The percentage of decisions that cancel an order.
const CANCEL_PERCENT: u64 = 35;

/// The percentage of new orders that are immediate-or-cancel.
const IMMEDIATE_PERCENT: u64 = 15;

/// Orders rest up to this many levels away from the touch.
const LEVELS: u64 = 4;

pub(super) struct Noise {
    random: Random,
}

impl Noise {
    pub(super) fn new(seed: u64) -> Noise {
        Noise { random: Random::new(seed) }
    }

    fn cancel(&mut self, state: &BotState, instrument: usize) -> Option<Intent> {
        let own = |side| state.own(instrument, side);
        let open: Vec<u64> = own(Side::Buy)
            .chain(own(Side::Sell))
            .filter(|(_, own)| own.phase == Phase::Open)
            .map(|(number, _)| number)
            .collect();
        let random_pick = self.random.below(open.len() as u64) as usize;
        open.get(random_pick).map(|&number| Intent::Cancel { number })
    }

    fn place(&mut self, state: &BotState, instrument: usize) -> Option<Intent> {
        let symbol = state.symbols.get(instrument)?;
        let touch = (*state.touches.get(instrument)?)?;
        let side = state.biased_side(instrument, &mut self.random);
        let is_immediate = self.random.chance(IMMEDIATE_PERCENT, 100);
        let price = self.price(symbol, touch, side, is_immediate);
        let percent = self.random.between(10, 60);
        let new = NewOrder {
            instrument,
            side,
            kind: OrderKind::Limit,
            time_in_force: if is_immediate { TimeInForce::Ioc } else { TimeInForce::Gtc },
            price,
            quantity: symbol.share(price, percent),
        };
        let is_good = !state.crosses_own(instrument, side, price)
            && state.can_afford(&new)
            && !state.is_bad_price(instrument, side, price);
        is_good.then_some(Intent::Place(new))
    }

    /// An immediate order gets the opposite best price. A resting order gets a price between that and a few
    /// levels behind its own side's best.
    fn price(&mut self, symbol: &BotSymbol, touch: Touch, side: Side, is_immediate: bool) -> Price {
        let (own, other) = match side {
            Side::Buy => (touch.bid, touch.ask),
            Side::Sell => (touch.ask, touch.bid),
        };
        if is_immediate {
            return symbol.away(side, other, Price::ZERO);
        }
        let inside = own.0.abs_diff(other.0).saturating_sub(symbol.tick.0);
        let reach = inside.saturating_add(symbol.gap().0.saturating_mul(LEVELS));
        let random_pick = Price(self.random.below(reach.saturating_add(1)));
        let nearest = symbol.away(side, other, symbol.tick);
        symbol.away(side, nearest, symbol.down_to_tick(random_pick))
    }
}

impl Trader for Noise {
    fn decide(&mut self, state: &BotState) -> Option<Intent> {
        let instrument = self.random.below(state.symbols.len() as u64) as usize;
        if !state.is_due[instrument] {
            return None;
        }
        let open =
            state.own(instrument, Side::Buy).count() + state.own(instrument, Side::Sell).count();
        if open >= OPEN_MAX || self.random.chance(CANCEL_PERCENT, 100) {
            return self.cancel(state, instrument);
        }
        self.place(state, instrument)
    }
}
