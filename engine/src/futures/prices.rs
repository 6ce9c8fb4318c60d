//! Mark price, index price and funding (docs/internals/rules-futures.md §27).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use protocol::futures::*;
use protocol::*;

impl Engine {
    pub(crate) fn set_contract_prices(
        &mut self,
        set: &SetContractPrices,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetContractPrices { instrument, mode, index, mark, next_funding, .. } = *set;
        self.check_contract(instrument)?;
        require(index.max(mark) <= CONTRACT_PRICE_MAX, RejectReason::InvalidPrice)?;
        let rate = set.has_funding_rate.then_some(set.funding_rate);
        require(rate.is_none_or(is_funding_rate), RejectReason::InvalidAmount)?;
        let index_follows =
            index == mark && self.does_index_follow(&self.contract(instrument).prices);
        let market = self.venue.market_mut(instrument);
        let (is_mirror, has_book) = (market.mirror.is_some(), market.synthetic().is_some());
        let contract = market.contract_mut();
        let mut prices = contract.prices;
        if mode == PriceMode::Release {
            prices.is_pinned = false;
            if !is_mirror {
                prices.funding_rate = contract.definition().funding_rate;
            }
            self.change_prices(prices, self.now, out);
            return Ok(());
        }
        if mode != PriceMode::Pin && (mode == PriceMode::Trades || !mark.is_zero()) {
            contract.follows_trades = mode == PriceMode::Trades;
        }
        if next_funding != Stamp(0) {
            prices.next_funding = next_funding;
        }
        if mode == PriceMode::Pin || !prices.is_pinned {
            let is_later = mode == PriceMode::Path && has_book && !prices.mark.is_zero();
            if mode == PriceMode::Pin || !mark.is_zero() {
                contract.mark_target = if is_later { mark } else { Price::ZERO };
            }
            let or = |new: Price, old: Price| if new.is_zero() { old } else { new };
            prices.mark = if is_later { prices.mark } else { or(mark, prices.mark) };
            if !(is_later && index_follows) {
                prices.index = or(index, or(prices.index, prices.mark));
            }
            prices.funding_rate = rate.unwrap_or(prices.funding_rate);
            prices.is_pinned = mode == PriceMode::Pin;
        }
        self.change_prices(prices, self.now, out);
        Ok(())
    }

    /// Stores and emits the prices if they differ from the current ones, and queues what a new mark makes due.
    pub(super) fn change_prices(
        &mut self,
        prices: ContractPricesSet,
        time: Stamp,
        out: &mut EventBuffer,
    ) {
        let contract = self.venue.market_mut(prices.instrument).contract_mut();
        if prices == contract.prices {
            return;
        }
        let before = core::mem::replace(&mut contract.prices, ContractPricesSet { time, ..prices });
        out.emit(contract.prices);
        if prices.mark != before.mark {
            self.note_mark_change(prices.instrument);
            self.collect_due_algos(prices.instrument, WorkingType::MarkPrice, prices.mark, out);
        }
    }

    pub(crate) fn settle_funding(
        &mut self,
        settle: &SettleFunding,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SettleFunding { instrument, mut time, mut rate, mut mark, .. } = *settle;
        let contract = self.check_contract(instrument)?;
        require(mark <= CONTRACT_PRICE_MAX, RejectReason::InvalidPrice)?;
        require(is_funding_rate(rate), RejectReason::InvalidAmount)?;
        let (prices, is_scheduled) = (contract.prices, time != Stamp(0));
        require(!is_scheduled || time > contract.funded_until, RejectReason::NoChange)?;
        if is_scheduled && prices.is_pinned {
            (rate, mark) = (prices.funding_rate, prices.mark);
        } else if mark.is_zero() {
            mark = prices.mark;
        }
        require(!mark.is_zero(), RejectReason::MarketClosed)?;
        match is_scheduled {
            true => self.venue.market_mut(instrument).contract_mut().funded_until = time,
            false => time = self.now,
        }
        self.pay_funding(FundingSettled { instrument, time, rate, mark }, out);
        Ok(())
    }

    fn pay_funding(&mut self, funding: FundingSettled, out: &mut EventBuffer) {
        out.emit(funding);
        for key in self.positions_on(funding.instrument) {
            let holding = self.futures.holding_mut(key.0);
            let is_isolated = holding.is_isolated();
            let position = &mut holding.positions[key.1 as usize];
            let payment = position.funding(funding.mark, funding.rate);
            if !payment.is_zero() {
                let locked = if is_isolated { payment } else { Amount::ZERO };
                position.wallet += locked;
                self.book_position_change(
                    key,
                    PositionCause::Funding,
                    [Amount::ZERO, payment, locked],
                    out,
                );
            }
        }
    }

    /// Applies the effects of a tick: countdowns, and the prices and funding of contracts that are no mirrors.
    /// `before` is the time of the previous tick.
    pub(crate) fn pass_futures_time(&mut self, before: Stamp, out: &mut EventBuffer) {
        self.end_countdowns(out);
        self.expire_dated_orders(out);
        let is_new_second = before.0 / SECOND_NS != self.now.0 / SECOND_NS;
        for at in 0..self.futures.contracts.len() {
            let market = self.market(self.futures.contracts[at]);
            if market.mirror.is_some() || market.is_delisted {
                continue;
            }
            let contract = market.contract();
            let (mut prices, mut paid) = (contract.prices, None);
            if is_new_second
                && !prices.is_pinned
                && let Some(middle) = self.index_price(contract.definition())
            {
                (prices.index, prices.mark) = (middle, middle);
            }
            if self.now >= prices.next_funding {
                // A generated market goes on while the exchange is stopped. Each tick makes one missed payment.
                let catches_up = self.rules >= rules::RULES_JOINT_PRICES
                    && market.price_model.is_some()
                    && prices.next_funding != Stamp(0);
                let due = if catches_up { prices.next_funding } else { self.now };
                let (latest, next) = contract.definition().funding_times(due);
                prices.next_funding = next;
                paid =
                    Some(latest).filter(|it| *it > contract.funded_until && !prices.mark.is_zero());
            }
            self.change_prices(prices, self.now, out);
            if let Some(time) = paid {
                let ContractPricesSet { instrument, funding_rate: rate, mark, .. } = prices;
                self.venue.market_mut(instrument).contract_mut().funded_until = time;
                self.pay_funding(FundingSettled { instrument, time, rate, mark }, out);
            }
        }
    }

    /// The middle of the spot book that a contract follows, if that book trades and has both sides.
    fn index_price(&self, contract: &ContractDefinition) -> Option<Price> {
        let spot = self.market(self.venue.instrument_named(&contract.index_symbol)?);
        (spot.contract.is_none() && !spot.is_collecting()).then_some(())?;
        let (bid, ask) = (spot.best_price(Side::Buy)?, spot.best_price(Side::Sell)?);
        Some(Price(bid.0.midpoint(ask.0)).min(CONTRACT_PRICE_MAX))
    }
}
