//! Fields of books, tickers and rate limits.

use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::{Instrument, Level, Ticker};
use protocol::{Amount, Price, Side, Stamp};

use crate::endpoint::Call;

/// The time up to which a query knows the prices of instruments. A node that cannot play generated prices, such as a
/// standby, may have old ones.
#[derive(Debug, Clone, Copy)]
pub struct PriceClock {
    now: Stamp,
    plays_generated_markets: bool,
}

impl PriceClock {
    pub fn of(call: &Call<'_>) -> PriceClock {
        let plays_generated_markets = call.shared.options.plays_generated_markets;
        PriceClock { now: call.now, plays_generated_markets }
    }

    pub fn time(self, instrument: &Instrument) -> Stamp {
        if self.plays_generated_markets && instrument.lacks_prices_at(self.now) {
            return instrument.candles.latest();
        }
        self.now
    }
}

/// The log time of an instrument's book and last price.
pub fn price_time(views: &Views, call: &Call<'_>, instrument: &Instrument) -> Stamp {
    PriceClock { now: views.stamp, ..PriceClock::of(call) }.time(instrument)
}

/// Copies the best bid and ask, and returns the function that writes them. An empty side is all zeros.
pub fn best(instrument: &Instrument) -> impl FnOnce(&mut Json) + Send + use<> {
    let none = Level { price: Price::ZERO, quantity: Amount::ZERO, orders: 0 };
    let bid = instrument.depth.best(Side::Buy).unwrap_or(none);
    let ask = instrument.depth.best(Side::Sell).unwrap_or(none);
    move |json: &mut Json| {
        json.decimal_field("bidPrice", bid.price);
        json.decimal_field("bidQty", bid.quantity);
        json.decimal_field("askPrice", ask.price);
        json.decimal_field("askQty", ask.quantity);
    }
}

pub fn change(json: &mut Json, ticker: &Ticker) {
    json.decimal_field("priceChange", ticker.change);
    json.fixed_field("priceChangePercent", ticker.change_percent_thousandths, 3);
    json.decimal_field("weightedAvgPrice", ticker.weighted_average);
}

pub fn prices(json: &mut Json, ticker: &Ticker) {
    json.decimal_field("openPrice", ticker.open);
    json.decimal_field("highPrice", ticker.high);
    json.decimal_field("lowPrice", ticker.low);
    json.decimal_field("lastPrice", ticker.last);
}

pub fn volumes(json: &mut Json, ticker: &Ticker) {
    json.decimal_field("volume", ticker.volume);
    json.decimal_field("quoteVolume", ticker.quote);
    json.time_field("openTime", ticker.open_stamp);
    json.time_field("closeTime", ticker.close_stamp);
    // Without a trade there is no id.
    let id = |id: u64| if id == 0 { -1 } else { i128::from(id) };
    json.number_field("firstId", id(ticker.first_trade.0));
    json.number_field("lastId", id(ticker.last_trade.0));
    json.number_field("count", ticker.trades);
}

/// Writes the fields of one entry of `rateLimits`.
pub fn rate_limit(json: &mut Json, kind: &str, interval: &str, interval_count: u32, limit: u32) {
    json.text_field("rateLimitType", kind);
    json.text_field("interval", interval);
    json.number_field("intervalNum", interval_count);
    json.number_field("limit", limit);
}
