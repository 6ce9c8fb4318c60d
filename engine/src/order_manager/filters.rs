//! Checks of an order against its instrument's filters (docs/internals/rules.md §3, 6 to 13).

use crate::engine::{CheckResult, Engine, RULES_VALUE, require};
use crate::matching::market::Market;
use crate::matching::reference::{is_above, is_below};
use crate::order_manager::draft::{Draft, NewOrderCounts};
use protocol::command::*;
use protocol::instrument::filter;
use protocol::*;

/// The maximum number of parts of an iceberg, regardless of the filter.
const ICEBERG_PARTS_MAX: u32 = 1_000;

/// Filters that count an owner's open orders.
const COUNTED: u32 =
    filter::MAX_NUM_ORDERS | filter::MAX_NUM_ALGO_ORDERS | filter::MAX_NUM_ICEBERG_ORDERS;

/// Filters that check more than the limits and steps of prices and quantities.
pub(crate) const BEYOND_GRIDS: u32 = filter::PERCENT_PRICE
    | filter::PERCENT_PRICE_BY_SIDE
    | filter::MIN_NOTIONAL
    | filter::NOTIONAL
    | filter::MAX_POSITION;

impl Engine {
    /// Checks all filters except the order counts (§3.6 to 12).
    #[inline]
    pub(crate) fn check_filters(
        &self,
        draft: &Draft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> CheckResult {
        self.check_numbers(draft, market)?;
        match draft.is_paid {
            true => Ok(()),
            false => self.check_position(draft.request, owner, market),
        }
    }

    /// Checks the price, quantity and notional filters (§3.6 to 11).
    #[inline]
    pub(crate) fn check_numbers(&self, draft: &Draft<'_>, market: &Market) -> CheckResult {
        let new = draft.request;
        self.check_price_filters(draft, market)?;
        if draft.is_paid {
            return Ok(());
        }
        if new.quantity_unit == QuantityUnit::Base {
            check_lots(new.kind, new.quantity, draft.terms.iceberg, market)?;
            self.check_value(draft.prices(), new.quantity, draft.terms.iceberg)?;
        }
        self.check_notionals(draft, new.quantity, market)
    }

    /// Checks that an order, and each iceberg part of it, has a nonzero notional at all its prices (§15).
    pub(crate) fn check_value(
        &self,
        mut prices: impl Iterator<Item = Price>,
        quantity: Quantity,
        iceberg: Quantity,
    ) -> CheckResult {
        let least = if iceberg.is_zero() { quantity } else { iceberg.min(quantity) };
        let holds = self.rules < RULES_VALUE || prices.all(|price| has_value(price, least));
        require(holds, RejectReason::NoValue)
    }

    /// Checks the price filters (§3.6 and 7).
    #[inline]
    pub(crate) fn check_price_filters(&self, draft: &Draft<'_>, market: &Market) -> CheckResult {
        let (new, grid) = (draft.request, &market.rules.price);
        let prices_fit = draft.prices().all(|price| grid.fits_price(price));
        let has_stop = new.kind.is_contingent() && !new.stop_price.is_zero();
        let stop_fits = !has_stop || grid.fits_price(new.stop_price);
        require(prices_fit && stop_fits, RejectReason::PriceFilter)?;
        if market.day().is_some() {
            let are_within = draft.prices().all(|price| market.rules.daily_range.contains(price));
            require(are_within, RejectReason::DailyPriceLimit)?;
        }
        let delta = draft.terms.trailing_delta;
        if delta != 0 && market.rules.has(filter::TRAILING_DELTA) {
            let rule = &market.definition().filters.trailing_delta;
            let (min, max) = match new.kind.fires_on_rise(new.side) {
                true => (rule.min_above, rule.max_above),
                false => (rule.min_below, rule.max_below),
            };
            let fits = delta >= min && (max == 0 || delta <= max);
            require(fits, RejectReason::TrailingDelta)?;
        }
        match market.rules.has(filter::PERCENT_PRICE | filter::PERCENT_PRICE_BY_SIDE) {
            true => self.check_percent_prices(draft, market),
            false => Ok(()),
        }
    }

    fn check_percent_prices(&self, draft: &Draft<'_>, market: &Market) -> CheckResult {
        let filters = &market.definition().filters;
        let fits = |minutes: u32, up, down| {
            let fits_around = |middle| {
                let out = |price| is_above(price, middle, up) || is_below(price, middle, down);
                !draft.prices().any(out)
            };
            // After a large jump no order would fit, so the average could never follow.
            let after_jump = || {
                let span_ns = (u64::from(minutes) + 1) * MINUTE_NS;
                market
                    .generated_price(span_ns, self.now)
                    .filter(|_| self.rules >= rules::RULES_JOINT_PRICES)
            };
            market.filter_price(minutes, self.now).is_none_or(fits_around)
                || after_jump().is_some_and(fits_around)
        };
        if filters.has(filter::PERCENT_PRICE) {
            let band = &filters.percent_price;
            let fits = fits(band.average_minutes, band.multiplier_up, band.multiplier_down);
            require(fits, RejectReason::PercentPrice)?;
        }
        if filters.has(filter::PERCENT_PRICE_BY_SIDE) {
            let band = &filters.percent_price_by_side;
            let (up, down) = match draft.request.side {
                Side::Buy => (band.bid_multiplier_up, band.bid_multiplier_down),
                Side::Sell => (band.ask_multiplier_up, band.ask_multiplier_down),
            };
            let fits = fits(band.average_minutes, up, down);
            require(fits, RejectReason::PercentPriceBySide)?;
        }
        Ok(())
    }

    /// Checks the notional filters of a new order (§3.10 and 11).
    #[inline]
    pub(crate) fn check_notionals(
        &self,
        draft: &Draft<'_>,
        quantity: Quantity,
        market: &Market,
    ) -> CheckResult {
        if !market.rules.has(filter::MIN_NOTIONAL | filter::NOTIONAL) {
            return Ok(());
        }
        let OrderRequest { kind, quantity_unit, .. } = *draft.request;
        self.check_notional(kind, quantity_unit, draft.prices(), quantity, market)
    }

    /// MIN_NOTIONAL at all prices, then NOTIONAL at all of them, for new orders and amends.
    pub(crate) fn check_notional(
        &self,
        kind: OrderKind,
        unit: QuantityUnit,
        prices: impl Iterator<Item = Price> + Clone,
        quantity: Quantity,
        market: &Market,
    ) -> CheckResult {
        let filters = &market.definition().filters;
        let all =
            |average_minutes: u32, fits: &dyn Fn(Amount) -> bool| match (kind.is_limit(), unit) {
                (true, _) => prices.clone().all(|price| fits(notional(price, quantity))),
                (false, QuantityUnit::Quote) => fits(quantity.into()),
                (false, QuantityUnit::Base) => market
                    .filter_price(average_minutes, self.now)
                    .is_none_or(|average| fits(notional(average, quantity))),
            };
        if filters.has(filter::MIN_NOTIONAL) {
            let rule = &filters.min_notional;
            let applies = kind.is_limit() || rule.apply_to_market;
            let fits = |value| !applies || value >= rule.min;
            require(all(rule.average_minutes, &fits), RejectReason::MinNotional)?;
        }
        if filters.has(filter::NOTIONAL) {
            let rule = &filters.notional;
            let has_min = kind.is_limit() || rule.apply_min_to_market;
            let has_max = (kind.is_limit() || rule.apply_max_to_market) && !rule.max.is_zero();
            let fits = |value| (!has_min || value >= rule.min) && (!has_max || value <= rule.max);
            require(all(rule.average_minutes, &fits), RejectReason::Notional)?;
        }
        Ok(())
    }

    fn check_position(
        &self,
        new: &OrderRequest,
        owner: Option<u32>,
        market: &Market,
    ) -> CheckResult {
        let buys_base = new.side == Side::Buy && new.quantity_unit == QuantityUnit::Base;
        if !market.rules.has(filter::MAX_POSITION) || !buys_base {
            return Ok(());
        }
        let held = self.ledger.entry_or_empty(new.account, market.base).net();
        let buying = |owner| self.orders.owned(owner).open[Side::Buy as usize];
        let position = held + owner.map_or(Amount::ZERO, buying) + new.quantity.into();
        let limit = market.definition().filters.max_position;
        require(position <= limit, RejectReason::MaxPosition)
    }

    /// Checks the limits on the number of open orders (§3.13).
    #[inline(always)]
    pub(crate) fn check_counts(
        &self,
        account: AccountId,
        owner: Option<u32>,
        new: NewOrderCounts,
        market: &Market,
    ) -> CheckResult {
        if market.rules.has(COUNTED) {
            let filters = &market.definition().filters;
            let owned = owner.map(|owner| self.orders.owned(owner));
            let open = owned.map_or((0, 0, 0), |owned| (owned.count, owned.algos, owned.icebergs));
            let passes = |filter, open, new, limit, reason| {
                require(!filters.has(filter) || !exceeds(open, new, limit), reason)
            };
            let (orders, algos, icebergs) = (
                filters.max_num_orders,
                filters.max_num_algo_orders,
                filters.max_num_iceberg_orders,
            );
            passes(filter::MAX_NUM_ORDERS, open.0, new.orders, orders, RejectReason::MaxNumOrders)?;
            let reason = RejectReason::MaxNumAlgoOrders;
            passes(filter::MAX_NUM_ALGO_ORDERS, open.1, new.algos, algos, reason)?;
            let reason = RejectReason::MaxNumIcebergOrders;
            passes(filter::MAX_NUM_ICEBERG_ORDERS, open.2, new.icebergs, icebergs, reason)?;
        }
        let Some(of) = self.venue.account(account) else { return Ok(()) };
        let is_counted = |owner| self.orders.owned(owner).count <= of.open_orders;
        debug_assert!(owner.is_none_or(is_counted), "orders of account {account} are not counted");
        let limits = &self.venue.limits;
        let orders = exceeds(of.open_orders, new.orders, limits.open_orders_max);
        require(!orders, RejectReason::ExchangeMaxNumOrders)?;
        let algos = exceeds(of.algo_orders, new.algos, limits.algo_orders_max);
        require(!algos, RejectReason::ExchangeMaxNumAlgoOrders)?;
        let icebergs = exceeds(of.iceberg_orders, new.icebergs, limits.iceberg_orders_max);
        require(!icebergs, RejectReason::ExchangeMaxNumIcebergOrders)
    }
}

#[inline(always)]
pub(crate) fn exceeds(open: u32, new: u32, limit: u32) -> bool {
    limit != 0 && new != 0 && open.saturating_add(new) > limit
}

/// Whether price × quantity is at least the smallest amount.
#[inline]
pub(crate) fn has_value(price: Price, quantity: Quantity) -> bool {
    u128::from(price.0) * u128::from(quantity.0) >= u128::from(SCALE)
}

/// PRICE_FILTER of a limit price.
#[inline]
pub(crate) fn check_price_grid(market: &Market, price: Price) -> CheckResult {
    require(market.rules.price.fits_price(price), RejectReason::PriceFilter)
}

/// LOT_SIZE, ICEBERG_PARTS and, for market kinds, MARKET_LOT_SIZE: for new orders and amends.
#[inline]
pub(crate) fn check_lots(
    kind: OrderKind,
    quantity: Quantity,
    iceberg: Quantity,
    market: &Market,
) -> CheckResult {
    let rules = &market.rules;
    require(rules.lots.fits_quantity(quantity), RejectReason::LotSize)?;
    if !iceberg.is_zero() {
        require(rules.lots.fits_quantity(iceberg), RejectReason::LotSize)?;
        check_iceberg_parts(quantity, iceberg, market)?;
    }
    let fits = kind.is_limit() || rules.market_lots.fits_quantity(quantity);
    require(fits, RejectReason::MarketLotSize)
}

/// Checks ICEBERG_PARTS and our own limit on parts, which exists because each part is a separate trade.
pub(crate) fn check_iceberg_parts(
    quantity: Quantity,
    iceberg: Quantity,
    market: &Market,
) -> CheckResult {
    let parts_max = match market.definition().filters.iceberg_parts {
        parts_max if market.rules.has(filter::ICEBERG_PARTS) && parts_max != 0 => parts_max,
        _ => ICEBERG_PARTS_MAX,
    };
    let parts = quantity.0.div_ceil(iceberg.0.max(1));
    require(parts <= u64::from(parts_max.min(ICEBERG_PARTS_MAX)), RejectReason::IcebergParts)
}
