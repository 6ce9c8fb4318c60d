//! Moves generated prices. The price of the base asset jumps, so all its pairs and contracts follow.

use std::time::{Duration, Instant};

use gateway_core::error::ApiError;
use generator::scaled;
use marketdata::Instrument;
use protocol::price_model::SetPriceModel;
use protocol::{Envelope, Price};
use tokio::sync::oneshot;

use super::counterparty::short;
use super::request::{Admin, find_instrument, rejection};
use crate::generated_markets::now;

/// The demo's bots need some seconds to move a whole book.
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// A trade has followed if it is within one part in this many of the generated price.
const NEAR_PARTS: u64 = 500;

impl Admin<'_> {
    /// Plays the seconds that unused symbols have missed, which a move or a change of phase would otherwise skip. These
    /// are the symbols with the base asset of this one, or else all.
    pub(super) async fn catch_up_prices(&self, symbol: Option<&str>) -> Result<(), ApiError> {
        if !self.gateway.options.plays_generated_markets {
            return Ok(());
        }
        let (sender, played) = oneshot::channel();
        {
            let mut core = self.core()?;
            // The caller rejects an unknown symbol.
            let named = symbol.map(|symbol| find_instrument(&core.views, symbol)).transpose();
            let Ok(named) = named else { return Ok(()) };
            let base = named.map(|instrument| instrument.base);
            let now = now(&core);
            let behind = core.views.market.all_instruments().filter(|other| {
                base.is_none_or(|base| [other.base, other.quote].contains(&base))
                    && other.lacks_prices_at(now)
            });
            let behind = Vec::from_iter(behind.map(|instrument| instrument.id));
            if behind.is_empty() {
                return Ok(());
            }
            behind.into_iter().for_each(|instrument| core.price_readers.note(instrument));
            core.with_played_prices(Box::new(move |_| _ = sender.send(())));
        }
        played.await.map_err(|_| ApiError::shutting_down())
    }

    /// Returns false if the symbol has no generated prices.
    pub(super) async fn move_generated(
        &self,
        symbol: &str,
        target: Price,
    ) -> Result<bool, ApiError> {
        let Some(commands) = self.moved_models(symbol, target)? else { return Ok(false) };
        for command in commands {
            self.ensure(command).await?;
        }
        Ok(true)
    }

    fn moved_models(
        &self,
        symbol: &str,
        target: Price,
    ) -> Result<Option<Vec<SetPriceModel>>, ApiError> {
        let core = self.core()?;
        let moved = find_instrument(&core.views, symbol)?;
        let Some(path) = moved.price_path() else { return Ok(None) };
        let filter = moved.definition.filters.price;
        let highest = if filter.max.is_zero() { Price::MAX } else { filter.max };
        if target < filter.min.max(filter.tick) || target > highest {
            let range =
                [filter.min.max(filter.tick), highest].map(|price| short(price.0)).join(" to ");
            return Err(rejection(400, format!("price: {symbol} has prices from {range}")));
        }
        check_daily_limit(moved, target)?;
        let now = now(&core);
        let current = path.model_at(now).price;
        let mut commands = Vec::new();
        for other in core.views.market.all_instruments() {
            let Some(mut model) = other.price_path().map(|path| path.model_at(now)) else {
                continue;
            };
            if other.base == moved.base {
                model.price = scaled(model.price, target, current);
            } else if other.quote == moved.base {
                model.price = scaled(model.price, current, target);
            } else {
                continue;
            }
            let symbol = other.definition.symbol;
            commands.push(SetPriceModel { envelope: Envelope::INTERNAL, symbol, model });
        }
        Ok(Some(commands))
    }

    /// Waits until the symbol has traded at its generated price.
    pub(super) async fn wait_for_generated_price(&self, symbol: &str) -> Result<(), ApiError> {
        let began = Instant::now();
        while !self.has_generated_price(symbol)? {
            if began.elapsed() > FOLLOW_TIMEOUT {
                let text = "the generated price has moved, but no trade follows it: is the symbol halted, or does \
                            the demo run with --no-bots?";
                return Err(rejection(409, text));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    fn has_generated_price(&self, symbol: &str) -> Result<bool, ApiError> {
        let core = self.core()?;
        let instrument = find_instrument(&core.views, symbol)?;
        let Some(path) = instrument.price_path() else { return Ok(true) };
        // The trade comes at the end of the auction, which the move itself may have begun.
        if instrument.definition.status.is_auction() {
            return Ok(true);
        }
        let traded = instrument.candles.latest();
        let Some(last) = instrument.last_price().filter(|_| traded >= path.model().time) else {
            return Ok(false);
        };
        let generated = path.price(traded).0;
        Ok(last.0.abs_diff(generated) <= generated / NEAR_PARTS + path.model().tick.0)
    }
}

pub(super) fn check_daily_limit(instrument: &Instrument, target: Price) -> Result<(), ApiError> {
    let Some(day) = instrument.day.filter(|day| !day.highest_price.is_zero()) else {
        return Ok(());
    };
    if (day.lowest_price..=day.highest_price).contains(&target) {
        return Ok(());
    }
    let [lowest, highest] = [day.lowest_price.0, day.highest_price.0].map(short);
    let symbol = instrument.symbol();
    Err(rejection(409, format!("the daily limit of {symbol} allows {lowest} to {highest}")))
}
