//! Order validation: all checks, in the order in which Binance reports their rejections (docs/internals/rules.md §3).

use crate::engine::{CheckResult, Engine, RULES_VALUE, require};
use crate::matching::market::Market;
use crate::matching::plan::Remaining;
use crate::matching::reference::{is_outside, times};
use crate::order_manager::closed_client_ids::ClientIdKey;
use crate::order_manager::draft::Draft;
use crate::order_manager::filters::{BEYOND_GRIDS, check_lots, exceeds, has_value};
use crate::order_manager::funds::Funds;
use crate::order_manager::orders::Owner;
use crate::order_manager::risk::ApplicableLimits;
use crate::trading_days::orders::{check_phase, check_time_in_force};
use protocol::command::*;
use protocol::instrument::{filter, flag};
use protocol::*;

/// In an auction of a recorded stock without a daily limit, a market buy pays at most 1.3 times the last price.
const RECORDED_UPPER_MULTIPLE: u64 = SCALE / 10 * 13;

/// The values computed while checking an order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CheckedOrder {
    /// `None` if the account never had an order on the instrument.
    pub(crate) owner: Option<u32>,
    pub(crate) client_id_hash: u32,
    pub(crate) funds: Funds,
}

impl Engine {
    /// Runs all checks (§3.1 to 17).
    #[inline(always)]
    pub(crate) fn check(&self, draft: &mut Draft<'_>) -> Result<CheckedOrder, RejectReason> {
        let market = self.check_identity(draft.request.account, draft.request.instrument)?;
        let owner = self.orders.find_owner(Owner::of(draft.request));
        self.check_request(draft, owner, market)?;
        self.check_state::<true>(draft, owner, market)
    }

    /// Fast path of `check` for an order that [`is_usual`] on its market, of an account that may not sell short.
    #[inline(always)]
    pub(crate) fn check_usual(
        &self,
        draft: &Draft<'_>,
        market: &Market,
    ) -> Result<CheckedOrder, RejectReason> {
        self.check_account(draft.request.account)?;
        let owner = self.orders.find_owner(Owner::of(draft.request));
        self.check_usual_request(draft, owner, market)?;
        self.check_state::<false>(draft, owner, market)
    }

    /// Checks the instrument and the account (§3.1).
    #[inline]
    pub(crate) fn check_identity(
        &self,
        account: AccountId,
        instrument: InstrumentId,
    ) -> Result<&Market, RejectReason> {
        let market = self.venue.market(instrument).ok_or(RejectReason::UnknownInstrument)?;
        self.check_account(account)?;
        Ok(market)
    }

    #[inline(always)]
    fn check_account(&self, account: AccountId) -> CheckResult {
        let account = self.venue.account(account).ok_or(RejectReason::UnknownAccount)?;
        let may_trade = account.permissions & account_permission::TRADE != 0;
        require(may_trade, RejectReason::AccountMayNotTrade)?;
        require(!self.venue.is_killed && !account.is_killed, RejectReason::KillSwitch)
    }

    /// Checks the request itself, the filters and the risk limits (§3.2 to 13).
    pub(crate) fn check_request(
        &self,
        draft: &mut Draft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> CheckResult {
        draft.reserved_rate = self.rate_to_reserve(draft.request, market);
        if is_usual(draft, market) {
            return self.check_usual_request(draft, owner, market);
        }
        self.check_fields(draft, market)?;
        self.check_filters(draft, owner, market)?;
        self.check_counts(draft.request.account, owner, draft.counts(), market)?;
        self.check_risk(draft, 1, owner, market)?;
        self.limit_market_price(draft, market)
    }

    /// The part of `check_request` that an order still needs if it [`is_usual`].
    #[inline(always)]
    fn check_usual_request(
        &self,
        draft: &Draft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> CheckResult {
        if market.rules.has(BEYOND_GRIDS) {
            self.check_filters(&{ *draft }, owner, market)?;
        }
        self.check_counts(draft.request.account, owner, draft.counts(), market)?;
        self.check_risk(draft, 1, owner, market)
    }

    /// Checks the order's fields and what the instrument allows, and resolves a peg's price (§3.2 to 5).
    pub(crate) fn check_fields(&self, draft: &mut Draft<'_>, market: &Market) -> CheckResult {
        check_shape(draft, market, self.rules)?;
        check_allowed(draft, market)?;
        match market.day() {
            Some(day) => check_phase(draft, day, self.now)?,
            None => check_status(draft, market.rules.status)?,
        }
        let enters = !draft.request.kind.is_contingent() && !draft.is_pending;
        if draft.is_pegged() && enters {
            let (side, terms) = (draft.request.side, &draft.terms);
            draft.price = market.peg(side, terms).ok_or(RejectReason::NoPegPrice)?;
        }
        Ok(())
    }

    /// Sets the price at which a market buy holds funds in an auction: its upper price (§11), or a stock's last (§56).
    #[inline]
    pub(crate) fn limit_market_price(&self, draft: &mut Draft<'_>, market: &Market) -> CheckResult {
        if draft.is_market_in_auction(market.rules.status) && draft.request.side == Side::Buy {
            let daily = self.highest_price_of_day(market);
            let upper = market.upper_price(draft.request.time_in_force, daily, self.now);
            let last = market.last_price().filter(|_| self.has_stock_auctions(market));
            draft.price = last.or(upper).ok_or(RejectReason::NoUpperPrice)?;
        }
        Ok(())
    }

    /// The daily price limit. A recorded stock needs none, but a market buy must hold funds for some price.
    #[cold]
    fn highest_price_of_day(&self, market: &Market) -> Option<Price> {
        let daily = market.day().map(|day| day.highest_price).filter(|price| !price.is_zero());
        if daily.is_some() || !self.is_recorded_stock(market) {
            return daily;
        }
        market.last_price().map(|last| times(last, RECORDED_UPPER_MULTIPLE).min(Price::MAX))
    }

    /// Runs the checks that depend on the account's orders and funds, and on the book (§3.14 to 17).
    #[inline(always)]
    pub(crate) fn check_state<const MAY_BORROW: bool>(
        &self,
        draft: &Draft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> Result<CheckedOrder, RejectReason> {
        let new = draft.request;
        let client_id_hash = self.orders.client_id_hash(Owner::of(new), &new.client_order_id);
        if let Some(owner) = owner {
            let named = self.orders.find_hashed(owner, client_id_hash, &new.client_order_id);
            require(named.is_none(), RejectReason::DuplicateClientOrderId)?;
        }
        if self.closed_client_ids.is_enabled() {
            self.check_closed(Owner::of(new), &new.client_order_id, false)?;
        }
        let funds = if MAY_BORROW {
            self.check_funds(draft, owner, market)?
        } else {
            self.check_own_funds(draft, owner, market)?
        };
        self.check_triggers(draft, market)?;
        Ok(CheckedOrder { owner, client_id_hash, funds })
    }

    /// Checks that the client order id is not in use (§3.14).
    pub(crate) fn check_client_id(
        &self,
        owner: Option<u32>,
        request: &OrderRequest,
    ) -> CheckResult {
        let named = |owner| self.orders.find_by_client_id(owner, &request.client_order_id);
        require(owner.and_then(named).is_none(), RejectReason::DuplicateClientOrderId)?;
        self.check_closed(Owner::of(request), &request.client_order_id, false)
    }

    /// Checks that no order or list with this client order id closed within the idempotency window (§14).
    #[cold]
    pub(crate) fn check_closed(
        &self,
        owner: Owner,
        text: &ClientOrderId,
        is_list: bool,
    ) -> CheckResult {
        let hash = self.orders.client_id_hash(owner, text);
        let name = ClientIdKey { owner, hash, text, is_list };
        let reason = match is_list {
            true => RejectReason::DuplicateListClientOrderId,
            false => RejectReason::DuplicateClientOrderId,
        };
        require(self.closed_client_ids.find(&name, self.now).is_none(), reason)
    }

    /// Checks that a stop order would not trigger, and a LIMIT_MAKER not match, immediately (§3.16 and 17).
    #[inline(always)]
    pub(crate) fn check_triggers(&self, draft: &Draft<'_>, market: &Market) -> CheckResult {
        let new = draft.request;
        require(!would_trigger(new, market), RejectReason::WouldTriggerImmediately)?;
        if new.kind != OrderKind::LimitMaker || market.is_collecting() {
            return Ok(());
        }
        let takes = market.is_reached_by(new.side, draft.price);
        require(!takes, RejectReason::WouldMatchImmediately)
    }

    /// Checks a test order against its instrument's definition only, not against the account or the book
    /// (§15).
    #[cold]
    pub(crate) fn check_test_order(&self, draft: &mut Draft<'_>) -> CheckResult {
        let market = self.check_identity(draft.request.account, draft.request.instrument)?;
        // Skips resolving the price of a peg.
        draft.is_pending = true;
        self.check_fields(draft, market)?;
        self.check_numbers(draft, market)
    }

    /// Checks the risk limits for one order of a command that adds `new` orders (§13).
    #[inline(always)]
    pub(crate) fn check_risk(
        &self,
        draft: &Draft<'_>,
        new: u32,
        owner: Option<u32>,
        market: &Market,
    ) -> CheckResult {
        let OrderRequest { account, instrument, .. } = *draft.request;
        match self.venue.risk.of(account, instrument) {
            None => Ok(()),
            Some(applicable) => self.check_limits(&{ *draft }, new, owner, market, &applicable),
        }
    }

    #[cold]
    pub(crate) fn check_limits(
        &self,
        draft: &Draft<'_>,
        new: u32,
        owner: Option<u32>,
        market: &Market,
        ApplicableLimits { limits, of_instrument }: &ApplicableLimits,
    ) -> CheckResult {
        let OrderRequest { account, kind, quantity, quantity_unit: unit, .. } = *draft.request;
        let owned = owner.map(|owner| self.orders.owned(owner));
        if !limits.order_notional_max.is_zero() && !draft.is_paid {
            let within = |value: Amount| value <= limits.order_notional_max;
            let fits = match (kind.is_limit(), unit) {
                (true, _) => draft.prices().all(|price| within(notional(price, quantity))),
                (false, QuantityUnit::Quote) => within(quantity.into()),
                (false, QuantityUnit::Base) => {
                    let price = market.filter_price(0, self.now);
                    price.is_none_or(|price| within(notional(price, quantity)))
                }
            };
            require(fits, RejectReason::OrderNotionalLimit)?;
        }
        let open = match of_instrument {
            true => owned.map_or(0, |owned| owned.count),
            false => self.venue.account(account).map_or(0, |account| account.open_orders),
        };
        require(!exceeds(open, new, limits.open_orders_max), RejectReason::OpenOrdersLimit)?;
        if !limits.day_quantity_max.is_zero() && !draft.is_paid {
            let wanted = match unit {
                QuantityUnit::Base => quantity.into(),
                QuantityUnit::Quote if self.rules >= RULES_VALUE => {
                    self.fit(draft.request, market).map_or(Amount::ZERO, |(_, sold)| sold)
                }
                QuantityUnit::Quote => {
                    self.plan(draft.request, Remaining::of_request(draft.request, market)).sells
                }
            };
            let before = owned.map_or(Amount::ZERO, |owned| {
                owned.traded.on(self.orders.day) + owned.open[0] + owned.open[1]
            });
            let fits = before + wanted <= limits.day_quantity_max;
            require(fits, RejectReason::DayQuantityLimit)?;
        }
        let last = market.last_price().filter(|_| limits.collar != 0);
        let is_out = |price| last.is_some_and(|last| is_outside(price, last, limits.collar));
        require(!draft.prices().any(is_out), RejectReason::PriceCollar)
    }

    /// Checks the filters again when an order is triggered or activated (§8 and 12), using its pegged price and
    /// the quantity that its working order bought.
    pub(crate) fn check_late(&self, draft: &Draft<'_>, found_price: bool) -> CheckResult {
        let new = draft.request;
        let market = self.venue.market(new.instrument).expect("the instrument was checked");
        if found_price {
            // The requested price and the stop price were already checked when the order was accepted.
            let named = OrderRequest { price: Price::ZERO, stop_price: Price::ZERO, ..*new };
            let priced = Draft {
                request: &named,
                terms: OrderTerms { trailing_delta: 0, ..draft.terms },
                ..*draft
            };
            self.check_price_filters(&priced, market)?;
            if !draft.is_paid {
                self.check_value(priced.prices(), new.quantity, draft.terms.iceberg)?;
                self.check_notionals(&priced, new.quantity, market)?;
            }
        }
        if draft.is_paid {
            require(!new.quantity.is_zero(), RejectReason::LotSize)?;
            check_lots(new.kind, new.quantity, draft.terms.iceberg, market)?;
            self.check_value(draft.prices(), new.quantity, draft.terms.iceberg)?;
            self.check_notionals(draft, new.quantity, market)?;
        }
        Ok(())
    }
}

impl Market {
    /// The price of a peg, if the book is that deep.
    pub(crate) fn peg(&self, side: Side, terms: &OrderTerms) -> Option<Price> {
        let followed = match terms.peg {
            PegPrice::None => return None,
            PegPrice::Primary => side,
            PegPrice::Market => side.opposite(),
        };
        self.all_levels(followed).nth(terms.peg_level.into()).map(|level| level.price)
    }

    /// Returns the highest price that a market buy may pay in an auction, if any rule limits it (§11).
    fn upper_price(
        &self,
        time_in_force: TimeInForce,
        daily: Option<Price>,
        now: Stamp,
    ) -> Option<Price> {
        // The other limits will move with the price until the close.
        if time_in_force == TimeInForce::AtClose && daily.is_some() {
            return daily;
        }
        let (filters, rules) = (&self.definition().filters, &self.trading_rules);
        let bound = |present: bool, multiple: u64, middle: Option<Price>| {
            let middle = middle.filter(|_| present && multiple != 0)?;
            Some(times(middle, multiple))
        };
        let (both, by_side) = (&filters.percent_price, &filters.percent_price_by_side);
        let band = rules.volatility_band;
        [
            bound(
                filters.has(filter::PERCENT_PRICE),
                both.multiplier_up,
                self.filter_price(both.average_minutes, now),
            ),
            bound(
                filters.has(filter::PERCENT_PRICE_BY_SIDE),
                by_side.bid_multiplier_up,
                self.filter_price(by_side.average_minutes, now),
            ),
            daily,
            bound(true, rules.bid_limit_up, self.reference_price(now)),
            bound(band != 0, band.saturating_add(SCALE), self.band_middle(now)),
        ]
        .into_iter()
        .flatten()
        .min()
    }
}

/// Fast test for the common case: a limit order that passes §3.2 to 5, fits the tick and step sizes and has a
/// nonzero notional, while the market is trading.
#[inline(always)]
pub(crate) fn is_usual(draft: &Draft<'_>, market: &Market) -> bool {
    let (new, rules) = (draft.request, &market.rules);
    new.kind == OrderKind::Limit
        && new.quantity_unit == QuantityUnit::Base
        && rules.daily_range.contains(new.price)
        && new.time_in_force <= rules.last_usual_time_in_force
        && draft.details.is_none()
        && (1..=Quantity::MAX.0).contains(&new.quantity.0)
        && new.stop_price.is_zero()
        && !new.client_order_id.is_empty()
        && !draft.has_options
        && !draft.is_paid
        && rules.status == InstrumentStatus::Trading
        && rules.order_kinds & OrderKind::Limit.bit() != 0
        && rules.stp_modes & new.stp_mode.bit() != 0
        && rules.price.fits_price(new.price)
        && rules.lots.fits_quantity(new.quantity)
        && has_value(new.price, new.quantity)
}

/// Checks the order's fields and their combination (§3.2 and 3).
fn check_shape(draft: &Draft<'_>, market: &Market, rules_version: u32) -> CheckResult {
    let (new, terms) = (draft.request, &draft.terms);
    let (kind, price) = (new.kind, new.price);
    let needs_price = kind.is_limit() && !draft.is_pegged();
    let priced = price.is_valid() && !(needs_price && price.is_zero());
    require(priced, RejectReason::InvalidPrice)?;
    let counted = new.quantity.is_valid() && !new.quantity.is_zero();
    require(counted || draft.is_paid, RejectReason::InvalidQuantity)?;
    let stop = new.stop_price;
    let needs_stop = kind.is_contingent() && terms.trailing_delta == 0;
    let stopped = stop.is_valid() && !(needs_stop && stop.is_zero());
    require(stopped, RejectReason::InvalidStopPrice)?;
    require(!new.client_order_id.is_empty(), RejectReason::InvalidClientOrderId)?;
    check_time_in_force(draft, market)?;
    let may_expire =
        matches!(kind, OrderKind::Limit | OrderKind::StopLossLimit | OrderKind::TakeProfitLimit)
            || (kind == OrderKind::Market
                && new.time_in_force == TimeInForce::Ioc
                && market.day().is_some())
            || (kind == OrderKind::Market
                && new.time_in_force == TimeInForce::Fok
                && new.quantity_unit == QuantityUnit::Base
                && rules_version >= protocol::rules::RULES_FIX_CLIENTS);
    let combines = (new.quantity_unit == QuantityUnit::Base || kind == OrderKind::Market)
        && (kind.is_limit() || price.is_zero())
        && (kind.is_contingent() || stop.is_zero())
        && (may_expire || new.time_in_force.may_rest());
    require(combines, RejectReason::UnsupportedCombination)?;
    match draft.has_options {
        true => check_shape_of_options(draft),
        false => Ok(()),
    }
}

#[cold]
fn check_shape_of_options(draft: &Draft<'_>) -> CheckResult {
    let (new, terms) = (draft.request, &draft.terms);
    let kind = new.kind;
    let may_rest = new.time_in_force.may_rest();
    let combines = (terms.iceberg.is_zero() || (kind.is_limit() && may_rest))
        && (terms.trailing_delta == 0 || kind.is_contingent())
        && (terms.peg_level == 0 || draft.is_pegged())
        && terms.peg_level <= PEG_LEVEL_MAX;
    require(combines, RejectReason::UnsupportedCombination)?;
    let fits = draft.is_paid || terms.iceberg <= new.quantity;
    require(fits, RejectReason::IcebergExceedsQuantity)?;
    require(!draft.is_pegged() || kind.is_limit(), RejectReason::PegNotForKind)?;
    let suits = match (terms.peg, kind) {
        (PegPrice::Market, OrderKind::LimitMaker) => false,
        (PegPrice::Primary, OrderKind::Limit) => may_rest,
        _ => true,
    };
    require(suits, RejectReason::PegNotForCombination)
}

/// Checks what the instrument allows (§3.4).
#[inline]
fn check_allowed(draft: &Draft<'_>, market: &Market) -> CheckResult {
    let (new, rules) = (draft.request, &market.rules);
    let kind_allowed = rules.order_kinds & new.kind.bit() != 0;
    require(kind_allowed, RejectReason::OrderKindNotAllowed)?;
    let by_quote = new.quantity_unit == QuantityUnit::Quote;
    let quote_allowed = rules.flags & flag::QUOTE_ORDER_QUANTITY != 0;
    require(!by_quote || quote_allowed, RejectReason::QuoteQuantityNotAllowed)?;
    let mode_allowed = rules.stp_modes & new.stp_mode.bit() != 0;
    require(mode_allowed, RejectReason::StpModeNotAllowed)?;
    if draft.has_options {
        let allows = |flag| rules.flags & flag != 0;
        let icebergs = draft.terms.iceberg.is_zero() || allows(flag::ICEBERG);
        require(icebergs, RejectReason::IcebergNotAllowed)?;
        let trails = draft.terms.trailing_delta == 0 || allows(flag::TRAILING_STOP);
        require(trails, RejectReason::TrailingStopNotAllowed)?;
        require(!draft.is_pegged() || allows(flag::PEGGED), RejectReason::PeggedNotAllowed)?;
    }
    Ok(())
}

/// Checks the status of an instrument without trading days (§3.5).
#[inline]
fn check_status(draft: &Draft<'_>, status: InstrumentStatus) -> CheckResult {
    let new = draft.request;
    let taken_in_auction = || {
        let is_limit = new.kind == OrderKind::Limit && new.time_in_force == TimeInForce::Gtc;
        let is_market = new.kind == OrderKind::Market
            && new.quantity_unit == QuantityUnit::Base
            && new.time_in_force != TimeInForce::Fok;
        status.is_auction() && !draft.has_options && !draft.is_listed && (is_limit || is_market)
    };
    let is_open = status == InstrumentStatus::Trading || taken_in_auction();
    require(is_open, RejectReason::MarketClosed)
}

/// Whether the last price has already reached the stop price (§3.16).
#[inline(always)]
pub(super) fn would_trigger(new: &OrderRequest, market: &Market) -> bool {
    new.kind.is_contingent()
        && !new.stop_price.is_zero()
        && market.last_price().is_some_and(|last| match new.kind.fires_on_rise(new.side) {
            true => last >= new.stop_price,
            false => last <= new.stop_price,
        })
}
