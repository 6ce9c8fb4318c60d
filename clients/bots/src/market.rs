//! The instrument parameters that bots need, and the rounding of prices and quantities to its filters.

use protocol::{Amount, Price, Quantity, SCALE, Side};

/// An instrument the bots trade on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BotSymbol {
    pub symbol: String,
    pub base: String,
    pub quote: String,
    /// The first fair price.
    pub reference_price: Price,
    /// The levels are this many times as far apart as usual, so that the maker can follow a more volatile price.
    pub spacing: u64,
    pub tick: Price,
    pub step: Quantity,
    /// Usual quantity of an order on the first level.
    pub order_quantity: Quantity,
    /// The largest quantity of an order.
    pub max_quantity: Quantity,
    /// In the quote asset.
    pub min_notional: Amount,
    /// Its prices come from another market, so the maker does not quote it.
    pub is_mirror: bool,
}

/// The minimum notional of a bot's orders, in percent of the instrument's. The margin allows for price moves.
const NOTIONAL_MARGIN_PERCENT: u128 = 125;

/// Distance of price levels in parts per million of the reference price, at least a tick.
const GAP_PPM: u128 = 25;
const MILLION: u128 = 1_000_000;

impl BotSymbol {
    /// Whether valid prices and quantities can be generated at all.
    pub(super) fn is_usable(&self) -> bool {
        let numbers = [self.reference_price.0, self.tick.0, self.step.0, self.order_quantity.0];
        numbers.iter().all(|&number| number > 0 && number <= Price::MAX.0)
            && self.tick < self.reference_price
            && self.step <= self.max_quantity
    }

    /// Returns the distance between two price levels, in whole ticks.
    pub(super) fn gap(&self) -> Price {
        let wanted =
            u128::from(self.reference_price.0) * GAP_PPM * u128::from(self.spacing) / MILLION;
        self.down_to_tick(Price(wanted as u64))
    }

    /// Rounds `price` down to a tick, but not below one tick.
    pub(super) fn down_to_tick(&self, price: Price) -> Price {
        Price((price.0 / self.tick.0).max(1) * self.tick.0)
    }

    /// Returns the price `distance` away from `price` in the passive direction for `side`, on a tick.
    pub(super) fn away(&self, side: Side, price: Price, distance: Price) -> Price {
        let moved = match side {
            Side::Buy => price.0.saturating_sub(distance.0),
            Side::Sell => price.0.saturating_add(distance.0).min(Price::MAX.0),
        };
        self.down_to_tick(Price(moved))
    }

    /// Returns a percentage of the usual quantity that passes the filters at this price.
    pub(super) fn share(&self, price: Price, percent: u64) -> Quantity {
        let wanted = u128::from(self.order_quantity.0) * u128::from(percent) / 100;
        self.fit(price, Quantity(wanted.min(Quantity::MAX.0.into()) as u64))
    }

    /// Rounds `wanted` down to the step size, but not below the minimum notional at `price`, nor above the
    /// largest quantity.
    pub(super) fn fit(&self, price: Price, wanted: Quantity) -> Quantity {
        let steps = (wanted.0 / self.step.0).max(self.steps_min(price));
        Quantity(
            steps.saturating_mul(self.step.0).min(self.max_quantity.0 / self.step.0 * self.step.0),
        )
    }

    /// Returns the fewest steps whose notional at `price` is above the minimum, including the margin.
    fn steps_min(&self, price: Price) -> u64 {
        let notional = self.min_notional.0.max(0) as u128 * NOTIONAL_MARGIN_PERCENT / 100;
        let step_value = u128::from(price.0.max(1)) * u128::from(self.step.0);
        let steps = notional.saturating_mul(u128::from(SCALE)).div_ceil(step_value);
        u64::try_from(steps.max(1)).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use protocol::notional;
    use protocol::random::Random;

    pub(crate) fn symbol(name: &str, price: &str, tick: &str, step: &str) -> BotSymbol {
        let (base, quote) = name.split_at(name.len() - 4);
        BotSymbol {
            symbol: name.to_owned(),
            base: base.to_owned(),
            quote: quote.to_owned(),
            reference_price: Price::parse(price).unwrap(),
            spacing: 1,
            tick: Price::parse(tick).unwrap(),
            step: Quantity::parse(step).unwrap(),
            order_quantity: Quantity(Quantity::parse(step).unwrap().0 * 20),
            max_quantity: Quantity::MAX,
            min_notional: Amount::parse("5").unwrap(),
            is_mirror: false,
        }
    }

    pub(crate) fn symbols() -> Vec<BotSymbol> {
        vec![
            symbol("BTCUSDT", "61234.56", "0.01", "0.00001"),
            symbol("PEPEUSDT", "0.00001234", "0.00000001", "1"),
            symbol("COARSEUSDT", "3", "0.5", "0.1"),
        ]
    }

    #[test]
    fn a_fitted_quantity_is_on_a_step_and_above_the_smallest_notional() {
        let mut random = Random::new(11);
        for symbol in symbols() {
            for _ in 0..2_000 {
                let price = symbol.down_to_tick(Price(random.below(symbol.reference_price.0 * 2)));
                let quantity = symbol.fit(price, Quantity(random.below(symbol.order_quantity.0)));
                assert!(quantity.0.is_multiple_of(symbol.step.0));
                assert!(notional(price, quantity) >= symbol.min_notional, "{price} {quantity}");
            }
        }
    }

    #[test]
    fn prices_are_on_a_tick_and_never_zero() {
        let symbol = symbol("AUSDT", "10", "0.03", "1");
        assert_eq!(symbol.down_to_tick(Price(0)), symbol.tick);
        assert_eq!(symbol.away(Side::Buy, Price(5), Price(100)), symbol.tick);
        assert!(symbol.gap().0.is_multiple_of(symbol.tick.0));
        assert!(symbol.gap() >= symbol.tick);
    }
}
