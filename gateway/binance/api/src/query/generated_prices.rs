//! Generated prices are played only while somebody uses them. A query first brings them up to date, as an order does.

use gateway_core::state::ViewCore;
use gateway_core::state::limits::LimitScope;
use methods::{Kind, Method};

use super::state::State;
use super::{Query, shows_markets};

impl Query {
    /// Notes whose prices the query reads. Returns whether some of them have yet to be played.
    pub(super) fn note_read_prices(&self, core: &mut ViewCore) -> bool {
        let method = self.endpoint.method;
        let is_of_feed =
            matches!(method, Method::FeedImbalance | Method::FeedBook | Method::FeedHistory);
        if !core.shared.options.plays_generated_markets || !(is_of_feed || shows_markets(method)) {
            return false;
        }
        let market = &core.views.market;
        let named =
            ["symbol", "symbols", "pair"].into_iter().find_map(|name| self.params.get(name));
        let Some(symbols) = named else {
            if method.kind() != Kind::PriceQuery {
                return false;
            }
            core.price_readers.note_all();
            return market.all_instruments().any(|instrument| instrument.lacks_prices_at(self.now));
        };
        let mut lacks_prices = false;
        // The feed's routes serve both markets, and accept lower case.
        for symbol in symbols.to_uppercase().split(['[', '"', ',', ']']) {
            let is_read = |scope| is_of_feed || self.scope == scope;
            let spot = market.by_symbol(symbol).filter(|_| is_read(LimitScope::Spot));
            let contract =
                market.contract_by_symbol(symbol).filter(|_| is_read(LimitScope::Futures));
            for instrument in spot.into_iter().chain(contract.map(|(instrument, _)| instrument)) {
                core.price_readers.note(instrument.id);
                lacks_prices |= instrument.lacks_prices_at(self.now);
            }
        }
        lacks_prices
    }

    /// A query waits only once, because this node may be unable to play.
    pub(super) fn wait_for_prices(mut self, core: &mut ViewCore) {
        self.has_awaited_prices = true;
        self.enter(State::AwaitsPrices);
        core.with_played_prices(Box::new(|_| self.begin_again_later()));
    }
}
