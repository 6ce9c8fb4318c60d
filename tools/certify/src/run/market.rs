//! The market of a scenario: a deep and quiet book, whose price moves only when a step says so.
//!
//! The demo's bots are not used. Their prices cannot be steered, and a dozen demos would need more CPU time than
//! the bots under test.

use anyhow::Result;
use protocol::random::Random;
use protocol::{Price, Quantity, Side};
use sdk::Credentials;
use serde_json::{Value, json};

use super::exchange::Exchange;
use super::socket::{Socket, SocketRequest, signed};
use super::venue::{Instrument, market_account};
use crate::clock;
use crate::scenario::WHOLE;
use crate::text::{Millis, now};
use crate::truth::Order;

const MAKER: &str = "certify-maker";
const TAKER: &str = "certify-taker";
/// Distances from the middle price are in millionths.
const MILLION: i64 = 1_000_000;
/// The best bid and ask are this far from a price that wanders within `WANDER` of the middle.
const HALF_SPREAD: i64 = 20;
const WANDER: i64 = 150;
/// The fixed levels of each side.
const LEVELS: [i64; 21] = [
    200, 300, 400, 500, 600, 700, 800, 900, 1_000, 1_200, 1_400, 1_600, 1_800, 2_000, 2_500, 3_000,
    4_000, 5_000, 7_500, 10_000, 12_500,
];
/// In the quote asset: the value of the best level and its growth per level, and the value of a trade.
const LEVEL_VALUE: u64 = 2_000;
const TRADE_VALUE: u64 = 50;
const QUOTE_INTERVAL: Millis = 500;
/// The fixed levels are renewed after this many quotes, in case the bot has taken them.
const RENEWAL_QUOTES: u64 = 20;
/// The longest time for which a thin book waits for the bot's order.
const THIN_TIME: Millis = 5_000;
const THIN_POLL_INTERVAL: Millis = 20;

pub(super) struct Market {
    socket: Socket,
    maker: Credentials,
    taker: Credentials,
    /// Its price is the middle of the book.
    pub(super) instrument: Instrument,
    /// In a halt the cancels would work and the new orders would not, which would empty the book.
    pub(super) is_halted: bool,
    /// The side of an order that a step has filled in part. The market stays away from it, so that its rest remains.
    pub(super) avoided_side: Option<Side>,
    /// The fill policies of a recording that is suspended.
    mirror_policy: Option<Value>,
    random: Random,
    /// Used only for the path of the price, which so depends on the seed and the time alone.
    path: Random,
    offset: i64,
    /// The maker's orders as client order ids, by `is_buy`. The best level comes first.
    resting: [Vec<String>; 2],
    orders: u64,
    quotes: u64,
}

impl Market {
    /// Fills the books of all `instruments`, and keeps the first one alive.
    pub(super) fn open(
        exchange: &Exchange,
        instruments: &[Instrument],
        seed: u64,
    ) -> Result<Market> {
        let maker = market_account(exchange, MAKER, instruments)?;
        let mut market = Market {
            socket: Socket::open(&exchange.http, &maker, instruments[0].contract.is_some())?,
            maker,
            taker: market_account(exchange, TAKER, instruments)?,
            instrument: instruments[0].clone(),
            is_halted: false,
            avoided_side: None,
            mirror_policy: None,
            random: Random::new(seed),
            path: Random::new(seed),
            offset: 0,
            resting: Default::default(),
            orders: 0,
            quotes: 0,
        };
        for instrument in instruments.iter().rev() {
            (market.instrument, market.resting) = (instrument.clone(), Default::default());
            market.restore_mark(exchange)?;
            market.renew(true)?;
        }
        Ok(market)
    }

    /// Moves the best bid and ask a little and makes a trade, if that is due this long after the bot's first request.
    pub(super) fn keep_alive(&mut self, exchange: &Exchange, elapsed: Millis) -> Result<()> {
        if self.socket.is_old() {
            self.socket =
                Socket::open(&exchange.http, &self.maker, self.instrument.contract.is_some())?;
        }
        let (due, from) = (elapsed / QUOTE_INTERVAL, self.offset);
        if self.instrument.is_recorded || self.is_halted || self.quotes >= due {
            return self.socket.keep_open();
        }
        let depth =
            if due / RENEWAL_QUOTES > self.quotes / RENEWAL_QUOTES { usize::MAX } else { 1 };
        for _ in std::mem::replace(&mut self.quotes, due)..due {
            let change = self.path.between(0, 4 * HALF_SPREAD as u64) as i64 - 2 * HALF_SPREAD;
            self.offset = (self.offset + change).clamp(-WANDER, WANDER);
        }
        let mut is_up = self.offset > from;
        if let Some(side) = self.avoided_side {
            is_up = side == Side::Buy;
            self.offset = if is_up { self.offset.max(from) } else { self.offset.min(from) };
        }
        self.quote(depth, is_up)
    }

    /// Replaces a recorded book by the maker's, at the same price, so that a step can change it.
    pub(super) fn suspend_recording(&mut self, exchange: &Exchange) -> Result<()> {
        if !self.instrument.is_recorded {
            return Ok(());
        }
        self.instrument.price = self.instrument.current_price(exchange)?;
        self.mirror_policy = Some(self.set_mirror(exchange, &json!({ "suspended": true }))?);
        self.instrument.is_recorded = false;
        self.restore_mark(exchange)?;
        self.renew(true)
    }

    /// Brings a suspended recording back, because the bot may need its signals.
    pub(super) fn resume_recording(&mut self, exchange: &Exchange) -> Result<()> {
        let Some(mut policy) = self.mirror_policy.take() else { return Ok(()) };
        exchange.admin(
            "DELETE",
            &format!("orders?account={MAKER}&symbol={}", self.instrument.name()),
            &Value::Null,
        )?;
        self.resting = Default::default();
        policy["suspended"] = false.into();
        self.set_mirror(exchange, &policy)?;
        self.instrument.is_recorded = true;
        self.restore_mark(exchange)
    }

    fn set_mirror(&self, exchange: &Exchange, body: &Value) -> Result<Value> {
        exchange.admin("PUT", &format!("instruments/{}/mirror", self.instrument.name()), body)
    }

    /// Moves the whole book by hundredths of a percent.
    pub(super) fn shift(&mut self, exchange: &Exchange, by: i64) -> Result<()> {
        self.jump(exchange, self.price_at(by * (MILLION / WHOLE), false))
    }

    /// Moves the whole book, and a contract's mark, to a new price.
    pub(super) fn jump(&mut self, exchange: &Exchange, to: Price) -> Result<()> {
        let to = Price(to.0 - to.0 % self.instrument.tick.0);
        let is_up = to > std::mem::replace(&mut self.instrument.price, to);
        // The side that gives way goes first, and stays clear of the new price, so that the move does not trade with it.
        let offset = std::mem::replace(&mut self.offset, if is_up { WANDER } else { -WANDER });
        let requests = self.quote_side(usize::MAX, !is_up);
        self.socket.batch(requests)?;
        let partner = self.instrument.contract.as_ref().map(|_| MAKER);
        let body = json!({ "account": TAKER, "partner": partner, "price": to.to_string() });
        exchange.admin("POST", &format!("instruments/{}/move", self.instrument.name()), &body)?;
        self.offset = -self.offset;
        let requests = self.quote_side(usize::MAX, is_up);
        self.socket.batch(requests)?;
        exchange.admin("DELETE", &format!("orders?account={TAKER}"), &Value::Null)?;
        self.offset = offset;
        self.quote(1, is_up)
    }

    pub(super) fn set_mark(&self, exchange: &Exchange, mark: Price) -> Result<()> {
        self.set_prices(exchange, &json!({ "index": mark.to_string(), "mark": mark.to_string() }))
    }

    /// Sets a contract's mark to the middle of the book, or lets it follow the recording.
    pub(super) fn restore_mark(&self, exchange: &Exchange) -> Result<()> {
        match self.instrument.is_recorded {
            true => self.set_prices(exchange, &json!({ "follow": true })),
            false => self.set_mark(exchange, self.instrument.price),
        }
    }

    fn set_prices(&self, exchange: &Exchange, body: &Value) -> Result<()> {
        let Some(contract) = &self.instrument.contract else { return Ok(()) };
        exchange.admin("PUT", &format!("instruments/{}/prices", contract.name), body).map(drop)
    }

    /// Trades with a share of what remains of one of the bot's orders, and with everything ahead of it.
    pub(super) fn fill(&mut self, exchange: &Exchange, order: &Order, share: i64) -> Result<()> {
        let remaining = order.current_quantity().0.saturating_sub(order.filled().0);
        let quantity = (share < WHOLE)
            .then(|| self.instrument.on_step(share_of(remaining, share)).to_string());
        let body = json!({ "account": TAKER, "quantity": quantity });
        self.add_level_behind(order)?;
        // It is rejected if the bot has just canceled the order. The caller sees that nothing was filled.
        let _ = exchange.admin("POST", &format!("orders/{}/fill", order.id), &body);
        self.renew(order.is_buy)
    }

    /// The fill of an order beyond the last level must not empty the book. The next renewal removes this level.
    fn add_level_behind(&mut self, order: &Order) -> Result<()> {
        let Instrument { price: middle, tick, is_recorded, .. } = self.instrument;
        let price = order.current_price();
        let distance = price.0.abs_diff(middle.0);
        if is_recorded || distance < middle.0 / 100 || price <= tick {
            return Ok(());
        }
        let behind = Price(if order.is_buy { price.0 - tick.0 } else { price.0 + tick.0 });
        let (id, place) = self.make(order.is_buy, behind, self.instrument.worth(LEVEL_VALUE));
        self.resting[usize::from(order.is_buy)].push(id);
        self.socket.batch(vec![place]).map(drop)
    }

    /// Leaves only a share of what the bot's market order wants to buy, until that is taken.
    pub(super) fn thin(&mut self, wanted: Quantity, share: i64) -> Result<()> {
        let (left, extra) = (
            self.instrument.on_step(share_of(wanted.0, share)),
            self.instrument.worth(TRADE_VALUE),
        );
        let price = self.price_at(self.offset + HALF_SPREAD, false);
        // So small an order could be below the minimum notional, so a larger one is partly taken.
        let (id, place) = self.make(false, price, Quantity(left.0.saturating_add(extra.0)));
        let old = std::mem::replace(&mut self.resting[0], vec![id.clone()]);
        let mut requests = vec![place];
        requests.extend(old.iter().map(|it| self.about("order.cancel", it)));
        requests.push(self.take(true, price, extra));
        self.socket.batch(requests)?;
        let end = now() + THIN_TIME;
        while now() < end
            && self.socket.call(self.about("order.status", &id))?["status"] != "FILLED"
        {
            clock::sleep(THIN_POLL_INTERVAL)?;
        }
        self.renew(true)
    }

    /// Replaces all levels.
    fn renew(&mut self, is_up: bool) -> Result<()> {
        if self.instrument.is_recorded {
            return Ok(());
        }
        self.quote(usize::MAX, is_up)
    }

    /// Replaces the best `depth` levels of each side, and makes a trade. New orders come before the cancels,
    /// and the side that gives way comes first, so the book is never empty and the maker never meets itself.
    fn quote(&mut self, depth: usize, is_up: bool) -> Result<()> {
        let mut requests = self.quote_side(depth, !is_up);
        requests.extend(self.quote_side(depth, is_up));
        requests.push(self.trade(is_up));
        self.socket.batch(requests).map(drop)
    }

    fn quote_side(&mut self, depth: usize, is_buy: bool) -> Vec<SocketRequest> {
        let sign = if is_buy { -1 } else { 1 };
        let distances =
            [self.offset + sign * HALF_SPREAD].into_iter().chain(LEVELS.map(|it| sign * it));
        let (mut ids, mut requests) = (Vec::new(), Vec::new());
        for (distance, level) in distances.take(depth).zip(1..) {
            let value = LEVEL_VALUE * level + self.random.below(LEVEL_VALUE);
            let (id, request) =
                self.make(is_buy, self.price_at(distance, is_buy), self.instrument.worth(value));
            ids.push(id);
            requests.push(request);
        }
        let resting = &mut self.resting[usize::from(is_buy)];
        let old: Vec<String> = resting.splice(..depth.min(resting.len()), ids).collect();
        requests.extend(old.iter().map(|it| self.about("order.cancel", it)));
        requests
    }

    /// A small trade at the best ask or bid.
    fn trade(&mut self, is_buy: bool) -> SocketRequest {
        let touch =
            self.price_at(self.offset + if is_buy { HALF_SPREAD } else { -HALF_SPREAD }, !is_buy);
        let value = self.random.between(TRADE_VALUE, 4 * TRADE_VALUE);
        self.take(is_buy, touch, self.instrument.worth(value))
    }

    /// A price on the tick. Bids are rounded down and asks up, so they never meet.
    fn price_at(&self, distance: i64, is_buy: bool) -> Price {
        let Instrument { price, tick, .. } = self.instrument;
        let units =
            (i128::from(price.0) * i128::from(MILLION + distance) / i128::from(MILLION)) as u64;
        Price((units / tick.0 + u64::from(!is_buy)).saturating_mul(tick.0))
    }

    fn make(&mut self, is_buy: bool, price: Price, quantity: Quantity) -> (String, SocketRequest) {
        self.orders += 1;
        let id = format!("level-{}", self.orders);
        let mut params = self.limit_order(is_buy, price, quantity, "GTC");
        params["newClientOrderId"] = id.as_str().into();
        (id, signed(&self.maker, "order.place", params))
    }

    fn take(&self, is_buy: bool, price: Price, quantity: Quantity) -> SocketRequest {
        signed(&self.taker, "order.place", self.limit_order(is_buy, price, quantity, "IOC"))
    }

    fn limit_order(
        &self,
        is_buy: bool,
        price: Price,
        quantity: Quantity,
        time_in_force: &str,
    ) -> Value {
        json!({
            "symbol": self.instrument.symbol,
            "side": if is_buy { "BUY" } else { "SELL" },
            "type": "LIMIT",
            "timeInForce": time_in_force,
            "price": price.to_string(),
            "quantity": quantity.to_string(),
            "newOrderRespType": "ACK",
        })
    }

    /// A request about one of the maker's orders.
    fn about(&self, method: &str, id: &str) -> SocketRequest {
        signed(
            &self.maker,
            method,
            json!({ "symbol": self.instrument.symbol, "origClientOrderId": id }),
        )
    }
}

fn share_of(units: u64, share: i64) -> u64 {
    (i128::from(units) * i128::from(share) / i128::from(WHOLE)) as u64
}
