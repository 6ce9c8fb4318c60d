//! The admin route that moves a price: by trading through the book, or by moving the generated prices.

use gateway_core::options::Time;
use protocol::command::{SetTradingRules, TradingRules};
use protocol::futures::{PriceMode, SetContractPrices};
use protocol::{
    Envelope, OrderId, OrderStatus, Price, Quantity, RejectReason, Side, Stamp, notional,
};
use serde::Deserialize;

use super::counterparty::{Counterparty, ROUNDS_MAX, Result, order_rejected, remaining, short};
use super::request::{Admin, AdminResult, decimal, object, rejection};

const STEPS_MAX: u32 = 10_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Move {
    /// It makes the trades. Generated prices need none.
    account: Option<String>,
    price: String,
    steps: Option<u32>,
    liquidity: Option<String>,
    /// No account trades with itself on a contract, so a trade there needs a second one.
    partner: Option<String>,
    #[serde(default)]
    mark_only: bool,
}

impl Admin<'_> {
    pub(super) async fn move_price(&self, symbol: &str) -> AdminResult {
        let Move { account, price, steps, liquidity, partner, mark_only } = self.read()?;
        let target = Price(decimal("price", &price)?);
        if target.is_zero() {
            return Err(rejection(400, "price: a number above zero"));
        }
        self.catch_up_prices(Some(symbol)).await?;
        let response = object(|json| {
            json.text_field("symbol", symbol);
            json.decimal_field("price", target);
        });
        let Some(account) = account else {
            if steps.is_some() || liquidity.is_some() || partner.is_some() || mark_only {
                return Err(rejection(400, "body: without an account, only price is allowed"));
            }
            if self.gateway.options.time != Time::Machine
                || !self.move_generated(symbol, target).await?
            {
                let text = format!(
                    "{symbol} has no generated prices on the real clock: name an account that trades its price there"
                );
                return Err(rejection(400, text));
            }
            self.move_venues(symbol, target, true).await?;
            return self.wait_for_generated_price(symbol).await.map(|()| response);
        };
        let party = Counterparty::new(self, &account, symbol)?;
        let partner = partner
            .filter(|it| *it != account)
            .map(|it| Counterparty::new(self, &it, symbol))
            .transpose()?;
        if u8::from(partner.is_some()) + u8::from(mark_only) != u8::from(party.is_contract) {
            return Err(rejection(
                400,
                "body: a contract needs either a second account as partner, or markOnly; a spot symbol takes neither",
            ));
        }
        let steps = steps.unwrap_or(1);
        let liquidity = liquidity.map(|it| decimal("liquidity", &it).map(Quantity)).transpose()?;
        if !(1..=STEPS_MAX).contains(&steps) {
            return Err(rejection(400, format!("steps: from 1 to {STEPS_MAX}")));
        }
        if !mark_only {
            party.check_move(target)?;
        }
        // Otherwise the generated prices would pull it back. A contract's mark is pinned.
        let is_generated = self.gateway.options.plays_generated_markets
            && !party.is_contract
            && self.move_generated(symbol, target).await?;
        self.run_alone(async move {
            for price in path(party.price()?.unwrap_or(target), target, steps, party.tick()) {
                match party.is_contract {
                    true => party.move_contract(price, liquidity, partner.as_ref()).await?,
                    false => party.move_spot(price, liquidity).await?,
                }
            }
            party
                .admin()
                .move_venues(party.definition.symbol.as_str(), target, is_generated)
                .await?;
            Ok(response)
        })
        .await
    }
}

/// Equally spaced prices, each rounded to the nearest tick. The last one is `to`.
fn path(from: Price, to: Price, steps: u32, tick: u64) -> impl Iterator<Item = Price> {
    let [start, end, steps, tick] = [from.0, to.0, steps.into(), tick].map(u128::from);
    let ticks =
        move |step| (start * (steps - step) + end * step + steps * tick / 2) / (steps * tick);
    (1..steps).map(move |step| Price((ticks(step).max(1) * tick) as u64)).chain([to])
}

impl Counterparty {
    fn check_move(&self, target: Price) -> Result<()> {
        let (symbol, filter, tick) =
            (self.definition.symbol, self.definition.filters.price, self.tick());
        let (lowest, highest) = (
            filter.min.0.max(tick),
            if filter.max.is_zero() { Price::MAX.0 } else { filter.max.0 },
        );
        if target.0 <= lowest || target.0 >= highest || !target.0.is_multiple_of(tick) {
            let [target, tick, lowest, highest] = [target.0, tick, lowest, highest].map(short);
            return Err(rejection(
                400,
                format!(
                    "{symbol} cannot move to {target}: use a multiple of {tick} above {lowest} and below {highest}"
                ),
            ));
        }
        if !self.is_contract && !self.may_self_trade() {
            return Err(rejection(
                409,
                format!("to move the price of {symbol}, allow its self-trade prevention mode NONE"),
            ));
        }
        self.read(|_, instrument| super::generated_move::check_daily_limit(instrument, target))??;
        self.check_trading()
    }

    /// The price at which a move begins.
    fn price(&self) -> Result<Option<Price>> {
        let last = self
            .read(|views, it| it.ticker_price().unwrap_or(it.average_price(views.stamp).price))?;
        Ok(self.mark()?.or(Some(last)).filter(|it| !it.is_zero()))
    }

    /// Places a quote one tick from the price. `liquidity` is its quantity, by default the largest.
    async fn quote_beside(
        &self,
        side: Side,
        price: Price,
        liquidity: Option<Quantity>,
    ) -> Result<()> {
        let price = self.behind(side, price);
        let quantity = liquidity.unwrap_or(self.largest_quantity(price));
        if !price.is_zero() && !quantity.is_zero() {
            self.quote(side, price, quantity).await?;
        }
        Ok(())
    }

    async fn move_spot(&self, price: Price, liquidity: Option<Quantity>) -> Result<()> {
        // The percent price filters use the reference price, so they move with the market.
        let rules =
            self.read(|_, it| TradingRules { external_reference: price, ..*it.reference.rules() })?;
        self.admin()
            .ensure(SetTradingRules {
                envelope: Envelope::INTERNAL,
                symbol: self.definition.symbol,
                rules,
            })
            .await?;
        let size = self.largest_quantity(self.behind(Side::Sell, price));
        let mut outcome = self.trade_through(price, size).await;
        // The old quotes go last, so that the book is never empty.
        let used = self.quotes(|_| true)?;
        for side in [Side::Buy, Side::Sell] {
            if outcome.is_ok() {
                outcome = self.quote_beside(side, price, liquidity.or(Some(size))).await;
            }
        }
        outcome.and(self.cancel(&used).await)
    }

    /// Fills all orders up to the price, and makes it the last price.
    async fn trade_through(&self, price: Price, size: Quantity) -> Result<()> {
        let falls = self.depth(Side::Buy, price)? > 0
            || self.depth(Side::Sell, price)? == 0 && Some(price) <= self.price()?;
        let (taker, maker) = if falls { (Side::Sell, Side::Buy) } else { (Side::Buy, Side::Sell) };
        let at_price = self.open_orders(|it| {
            (it.side, it.price) == (maker, price) && it.is_working() && !self.is_quote(it)
        })?;
        if !at_price.is_empty() {
            // These are filled first, or their owner's stops would run into them.
            self.sweep(taker, price, size).await?;
            self.cancel(&self.quotes(|it| it.price == price)?).await?;
        }
        let waiting = self.sweep(taker, self.behind(taker, price), size).await?;
        for round in 0..ROUNDS_MAX {
            let others = self
                .depth(maker, price)?
                .saturating_sub(remaining(&self.quotes(|it| waiting.contains(&it.id))?));
            if round > 0 && others == 0 && self.price()? == Some(price) {
                return Ok(());
            }
            self.take(taker, price, others).await?;
        }
        Err(self.too_many_rounds(price))
    }

    /// Sends orders until one rests at the price.
    ///
    /// Stop orders run in the command that triggers them, so quotes wait for them one tick further on. Their ids are
    /// the result. Stops of the other side trade with the resting order.
    async fn sweep(&self, side: Side, price: Price, size: Quantity) -> Result<Vec<OrderId>> {
        let (maker, mut waiting) = (side.opposite(), Vec::new());
        let earlier = self.quotes(|it| it.side == maker)?;
        let stops = remaining(&self.open_orders(|it| it.account != self.account)?);
        for _ in (0..=stops / u128::from(size.0.max(1))).take(ROUNDS_MAX) {
            waiting
                .extend(self.quote(maker, self.behind(maker, price), size).await?.map(|it| it.id));
        }
        self.cancel(&earlier).await?;
        for _ in 0..ROUNDS_MAX {
            if self
                .quote(side, price, size)
                .await?
                .is_some_and(|it| it.status != OrderStatus::Filled)
            {
                return Ok(waiting);
            }
        }
        Err(self.too_many_rounds(price))
    }

    /// The book moves before the mark, so that stops and liquidations trade at the new price. What the price band
    /// around the old mark does not allow follows the mark. With a `partner`, the last price moves too.
    async fn move_contract(
        &self,
        price: Price,
        liquidity: Option<Quantity>,
        partner: Option<&Counterparty>,
    ) -> Result<()> {
        self.cancel(&self.quotes(|_| true)?).await?;
        let last = if Some(price) <= self.mark()? { Side::Sell } else { Side::Buy };
        let mut sides =
            if self.check_trading().is_ok() { vec![last, last.opposite()] } else { Vec::new() };
        let outside_band = [RejectReason::PriceAboveMarkLimit, RejectReason::PriceBelowMarkLimit]
            .map(|it| order_rejected(it.as_str()));
        let is_done = match self.move_book(&mut sides, price, liquidity, partner).await {
            Err(error) if !outside_band.contains(&error) => return Err(error),
            outcome => outcome.is_ok(),
        };
        let prices = SetContractPrices {
            envelope: Envelope::INTERNAL,
            instrument: self.instrument,
            mode: PriceMode::Pin,
            index: price,
            mark: price,
            has_funding_rate: false,
            funding_rate: 0,
            next_funding: Stamp(0),
        };
        self.admin().ensure(prices).await?;
        if is_done { Ok(()) } else { self.move_book(&mut sides, price, liquidity, partner).await }
    }

    /// Quotes the `sides` from the last one on, and removes each that is done. Then it trades at the price.
    async fn move_book(
        &self,
        sides: &mut Vec<Side>,
        price: Price,
        liquidity: Option<Quantity>,
        partner: Option<&Counterparty>,
    ) -> Result<()> {
        while let Some(&side) = sides.last() {
            self.quote_beside(side, price, liquidity).await?;
            sides.pop();
        }
        let Some(partner) = partner else { return Ok(()) };
        for _ in 0..ROUNDS_MAX {
            let bid = self.quote(Side::Buy, price, self.smallest_quantity(price)?).await?;
            let ask = partner.take(Side::Sell, price, 0).await;
            self.cancel(bid.as_slice()).await?;
            if bid.iter().chain(&ask?).all(|it| it.executed_quote == notional(price, it.executed)) {
                return Ok(());
            }
        }
        Err(rejection(
            409,
            format!(
                "{} has orders beyond {}: allow more liquidity, or stop the bot",
                self.definition.symbol,
                short(price.0)
            ),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_has_equal_steps_on_the_tick() {
        let prices = |from, to, steps| {
            Vec::from_iter(path(Price(from), Price(to), steps, 10).map(|it| it.0))
        };
        assert_eq!(prices(1_000, 1_050, 2), [1_030, 1_050]);
        assert_eq!(prices(1_000, 900, 3), [970, 930, 900]);
        assert_eq!(prices(1_000, 905, 1), [905]);
    }
}
