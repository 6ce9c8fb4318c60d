//! A spot symbol as a running exchange lists it, and orders that fit its filters.

use anyhow::{Context, Result, ensure};
use bots::BotSymbol;
use load::LoadSymbol;
use protocol::{Amount, Price, Quantity, SCALE};
use serde_json::Value;

/// The value of a load generator's order, and of a market maker's, in the quote asset.
const ORDER_NOTIONAL: u64 = 20;
const MAKER_NOTIONAL: u64 = 500;
/// A probe bids this share of the price, which is outside the spread and inside the usual price limits.
const PROBE_PERCENT: u64 = 97;

#[derive(Debug, Clone)]
pub(crate) struct Listing {
    pub(crate) symbol: String,
    pub(crate) base: String,
    pub(crate) quote: String,
    /// The average price, on a tick. It is never zero.
    price: Price,
    tick: Price,
    step: Quantity,
    min_quantity: Quantity,
    min_notional: u64,
    /// The lowest bid that the filters allow, as a share of the average price with [`SCALE`] for the whole.
    bid_share_min: u64,
}

impl Listing {
    /// `entry` is the symbol's object in `exchangeInfo`, and `average` the response to `avgPrice`.
    pub(crate) fn of(entry: &Value, average: &Value) -> Result<Listing> {
        let text = |field: &str| entry[field].as_str().unwrap_or_default().to_owned();
        let filter = |kind: &str, field: &str| {
            let mut filters = entry["filters"].as_array().into_iter().flatten();
            let value = filters.find(|filter| filter["filterType"] == kind)?[field].as_str()?;
            Some(Quantity::parse(value).ok()?.0)
        };
        let symbol = entry["symbol"].as_str().context("a symbol has no name")?.to_owned();
        let tick = filter("PRICE_FILTER", "tickSize").unwrap_or(0).max(1);
        let price = Price::parse(average["price"].as_str().unwrap_or_default());
        let price = price.map_or(0, |price| price.0 / tick * tick);
        ensure!(price > 0, "{symbol} has neither a trade nor a reference price");
        let min_notional =
            filter("NOTIONAL", "minNotional").max(filter("MIN_NOTIONAL", "minNotional"));
        let bid_share_min = filter("PERCENT_PRICE", "multiplierDown")
            .max(filter("PERCENT_PRICE_BY_SIDE", "bidMultiplierDown"));
        Ok(Listing {
            symbol,
            base: text("baseAsset"),
            quote: text("quoteAsset"),
            price: Price(price),
            tick: Price(tick),
            step: Quantity(filter("LOT_SIZE", "stepSize").unwrap_or(0).max(1)),
            min_quantity: Quantity(filter("LOT_SIZE", "minQty").unwrap_or(0)),
            min_notional: min_notional.unwrap_or(0),
            bid_share_min: bid_share_min.unwrap_or(0),
        })
    }

    pub(crate) fn for_load(&self) -> LoadSymbol {
        LoadSymbol {
            symbol: self.symbol.clone(),
            price: self.price,
            tick: self.tick,
            quantity: self.quantity_worth(ORDER_NOTIONAL),
        }
    }

    /// For bids that the exchange accepts, and that do not trade.
    pub(crate) fn for_probes(&self) -> LoadSymbol {
        let halfway_to_limit = self.bid_share_min.min(SCALE).midpoint(SCALE);
        let share = halfway_to_limit.max(SCALE / 100 * PROBE_PERCENT);
        let bid = (u128::from(self.price.0) * u128::from(share) / u128::from(SCALE)) as u64;
        let price = Price((bid / self.tick.0).max(1) * self.tick.0);
        // Probes have a single price, so the load generator need not find room for its levels.
        LoadSymbol { price, tick: Price(1), ..self.for_load() }
    }

    pub(crate) fn for_market_maker(&self) -> BotSymbol {
        BotSymbol {
            symbol: self.symbol.clone(),
            base: self.base.clone(),
            quote: self.quote.clone(),
            reference_price: self.price,
            spacing: 1,
            tick: self.tick,
            step: self.step,
            order_quantity: self.quantity_worth(MAKER_NOTIONAL),
            max_quantity: Quantity::MAX,
            min_notional: Amount(self.min_notional.into()),
            is_mirror: false,
        }
    }

    /// The smallest valid quantity with this value in the quote asset, and with twice the symbol's minimum value.
    pub(crate) fn quantity_worth(&self, whole_notional: u64) -> Quantity {
        let wanted = u128::from(whole_notional) * u128::from(SCALE);
        let notional = wanted.max(2 * u128::from(self.min_notional));
        let quantity = notional * u128::from(SCALE) / u128::from(self.price.0);
        let steps = quantity.max(self.min_quantity.0.into()).div_ceil(self.step.0.into());
        let steps_max = Quantity::MAX.0 / self.step.0;
        Quantity(u64::try_from(steps).unwrap_or(steps_max).min(steps_max) * self.step.0)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_probe_is_below_the_market_and_passes_the_filters() {
        let tick = json!({ "filterType": "PRICE_FILTER", "tickSize": "1" });
        let lot = json!({ "filterType": "LOT_SIZE", "stepSize": "0.1", "minQty": "5" });
        let notional = json!({ "filterType": "NOTIONAL", "minNotional": "1000" });
        let band = json!({ "filterType": "PERCENT_PRICE_BY_SIDE", "bidMultiplierDown": "0.98" });
        for (filter, average, price, quantity) in [
            (Value::Null, "100", "97", "0.2"),
            (tick, "10", "9", "2"),
            (lot, "100", "97", "5"),
            (notional, "100", "97", "20"),
            (band, "100", "99", "0.2"),
        ] {
            let entry = json!({ "symbol": "X", "filters": [filter] });
            let probe = Listing::of(&entry, &json!({ "price": average })).unwrap().for_probes();
            assert_eq!(probe.price, Price::parse(price).unwrap(), "{entry}");
            assert_eq!(probe.quantity, Quantity::parse(quantity).unwrap(), "{entry}");
        }
    }
}
