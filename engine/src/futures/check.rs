//! Validation of orders on contracts (docs/internals/rules-futures.md §23).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::state::Holding;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::Remaining;
use crate::matching::reference::{is_above, is_below, times};
use crate::order_manager::draft::Draft;
use crate::order_manager::filters::{check_lots, check_price_grid, has_value};
use crate::order_manager::orders::Owner;
use protocol::command::{OrderRequest, OrderTerms};
use protocol::futures::*;
use protocol::instrument::filter;
use protocol::*;

/// A MARKET BUY counts at the best ask times this.
const MARKET_BUY_MULTIPLE: u64 = SCALE + SCALE / 2_000;

/// An order that is being validated.
#[derive(Debug, Clone, Copy)]
pub(super) struct ContractDraft<'a> {
    pub(super) request: &'a OrderRequest,
    pub(super) terms: ContractTerms,
    /// The resting order whose price and total quantity change to those of the request.
    pub(super) replaces: Option<OrderIndex>,
    /// Its quantity is the size of the position, which the lot filters do not limit.
    pub(super) closes_position: bool,
    pub(super) options: ContractOptions,
    /// A revert places it again.
    pub(super) is_restored: bool,
}

impl<'a> ContractDraft<'a> {
    #[inline]
    pub(super) fn new(request: &'a OrderRequest, terms: ContractTerms) -> ContractDraft<'a> {
        let options = ContractOptions::NONE;
        ContractDraft {
            request,
            terms,
            replaces: None,
            closes_position: false,
            options,
            is_restored: false,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct CheckedContractOrder {
    /// `None` if the account has never used the contract.
    pub(super) owner: Option<u32>,
    pub(super) client_id_hash: u32,
    /// The open quantity, which is less than requested if a reduce-only order is cut.
    pub(super) quantity: Quantity,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Rejection {
    pub(super) reason: RejectReason,
    lacked: Option<MarginLacked>,
}

impl From<RejectReason> for Rejection {
    fn from(reason: RejectReason) -> Rejection {
        Rejection { reason, lacked: None }
    }
}

impl Rejection {
    /// Emits the figures of the rejection, if it has any.
    pub(super) fn explain(&self, out: &mut EventBuffer) -> RejectReason {
        self.lacked.iter().for_each(|lacked| out.emit(*lacked));
        self.reason
    }
}

impl Engine {
    /// Runs all checks except the one for a post-only order that would trade.
    #[inline(always)]
    pub(super) fn check_contract_order(
        &self,
        draft: &ContractDraft<'_>,
    ) -> Result<CheckedContractOrder, Rejection> {
        let new = draft.request;
        let market = self.check_sender(new.account, new.instrument, draft.is_restored)?;
        check_fields(new, market)?;
        let owner = self.orders.find_owner(Owner::of(new));
        if !draft.is_restored {
            self.check_filters_and_limits(draft, owner, market)?;
        }
        self.check_position_side(new.account, draft.terms.position_side)?;
        if !draft.is_restored && (new.kind.is_limit() || self.is_strict()) {
            check_mark_limits(new, market)?;
        }
        let client_id_hash = self.orders.client_id_hash(Owner::of(new), &new.client_order_id);
        if draft.replaces.is_none() {
            let named =
                |owner| self.orders.find_hashed(owner, client_id_hash, &new.client_order_id);
            require(owner.and_then(named).is_none(), RejectReason::DuplicateClientOrderId)?;
            if self.closed_client_ids.is_enabled() && draft.terms.source == OrderSource::Client {
                self.check_closed(Owner::of(new), &new.client_order_id, false)?;
            }
        }
        let holding = owner.map(|owner| self.futures.holding(self.orders.owned(owner).holding));
        let consumed = draft.replaces.map_or(0, |index| self.orders.consumed(index).0);
        let mut quantity = Quantity(new.quantity.0 - consumed);
        if draft.terms.is_reduce_only {
            let holding = holding.ok_or(RejectReason::NothingToReduce)?;
            quantity = quantity.min(self.check_room(holding, new, draft.terms, draft.replaces)?);
        } else {
            if !draft.is_restored {
                check_minimum_notional(value_price(new, market), new.quantity, market)?;
            }
            self.check_margin(draft, quantity, holding, market)?;
        }
        if new.time_in_force == TimeInForce::Fok {
            let plan = self.plan(new, Remaining::Base { remaining: quantity });
            require(plan.sells == quantity.into(), RejectReason::WouldNotFill)?;
        }
        Ok(CheckedContractOrder { owner, client_id_hash, quantity })
    }

    #[inline]
    fn check_filters_and_limits(
        &self,
        draft: &ContractDraft<'_>,
        owner: Option<u32>,
        market: &Market,
    ) -> CheckResult {
        check_numbers(draft.request, draft.closes_position, market)?;
        let spot = Draft::new(draft.request, OrderTerms::NONE);
        if let Some(index) = draft.replaces {
            return self.check_risk_in_place_of(index, &spot, market);
        }
        self.check_counts(draft.request.account, owner, spot.counts(), market)?;
        self.check_risk(&spot, 1, owner, market)
    }

    /// The account of a restored order need not be allowed to trade.
    #[inline]
    pub(super) fn check_sender(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        is_restored: bool,
    ) -> Result<&Market, RejectReason> {
        match is_restored {
            true => self.check_holder(account, instrument).map(|_| self.market(instrument)),
            false => self.check_contract_identity(account, instrument),
        }
    }

    /// Checks the risk limits for a modified order. The day's quantity already includes its old total.
    fn check_risk_in_place_of(
        &self,
        index: OrderIndex,
        new: &Draft<'_>,
        market: &Market,
    ) -> CheckResult {
        let order = self.orders.get(index);
        let Some(mut applicable) = self.venue.risk.of(order.account, order.instrument) else {
            return Ok(());
        };
        if !applicable.limits.day_quantity_max.is_zero() {
            let total = Quantity(order.remaining.0 + self.orders.consumed(index).0);
            applicable.limits.day_quantity_max += total.into();
        }
        self.check_limits(new, 0, Some(order.owner), market, &applicable)
    }

    /// Runs all checks of a new order.
    #[inline(always)]
    pub(super) fn check_new_contract_order(
        &self,
        draft: &ContractDraft<'_>,
    ) -> Result<CheckedContractOrder, Rejection> {
        let (checked, new) = (self.check_contract_order(draft)?, draft.request);
        let takes = || self.market(new.instrument).is_reached_by(new.side, new.price);
        require(
            new.kind != OrderKind::LimitMaker || !takes(),
            RejectReason::WouldMatchImmediately,
        )?;
        Ok(checked)
    }

    #[inline]
    pub(super) fn check_contract_identity(
        &self,
        account: AccountId,
        instrument: InstrumentId,
    ) -> Result<&Market, RejectReason> {
        self.check_contract(instrument)?;
        self.check_identity(account, instrument)
    }

    #[inline]
    pub(super) fn check_position_side(
        &self,
        account: AccountId,
        side: PositionSide,
    ) -> CheckResult {
        let fits = self.futures.account(account).is_hedged == (side != PositionSide::Both);
        require(fits, RejectReason::PositionSideMismatch)
    }

    /// Checks the size of the position and, if the order raises the exposure, its bracket and its margin. A modified
    /// order must afford its open loss like a new one, even if its own margin does not rise.
    #[inline(always)]
    fn check_margin(
        &self,
        draft: &ContractDraft<'_>,
        quantity: Quantity,
        holding: Option<&Holding>,
        market: &Market,
    ) -> Result<(), Rejection> {
        let (new, contract) = (draft.request, market.contract());
        let OrderRequest { account, instrument, side, .. } = *new;
        if self.futures.account(account).is_house {
            return Ok(());
        }
        let (at, mark) = (draft.terms.position_side as usize, contract.prices.mark);
        let (mut size, mut held, mut open) =
            (Amount::from(quantity), Amount::ZERO, OpenNotionals::default());
        if let Some(holding) = holding {
            let position = &holding.positions[at];
            // An opposite position does not count: a reduce-only order can close it while these orders rest.
            size += signed(side, position.quantity).max(Amount::ZERO)
                + self.orders.owned(holding.owner).open[side as usize];
            (held, open) = (position.notional(mark), holding.open[at]);
        }
        let before = exposure(held, open);
        let mut without = before;
        if let Some(replaced) = draft.replaces.map(|index| self.orders.get(index)) {
            size -= replaced.remaining.into();
            open[side as usize] -= notional(replaced.price, replaced.remaining);
            without = exposure(held, open);
        }
        require(size <= Amount::from(Quantity::MAX), RejectReason::PositionTooLarge)?;
        if draft.is_restored {
            return Ok(());
        }
        let price = margin_price(new, market);
        open[side as usize] += notional(price, quantity);
        let after = exposure(held, open);
        if let Some(holding) =
            holding.filter(|_| signed(side, held) < Amount::ZERO && self.is_strict())
        {
            self.check_reversal(draft, (price, quantity), holding, open[side as usize])?;
        }
        if after <= without {
            return Ok(());
        }
        let leverage = contract.leverage(holding);
        let is_allowed = after <= before || contract.definition().allows(leverage, after);
        require(is_allowed, RejectReason::PositionTooLarge)?;
        let margin = initial_margin(after, leverage) - initial_margin(before, leverage);
        let open_loss = open_loss(side, price, quantity, mark);
        let wallet =
            holding.map(|it| it.wallet).or_else(|| self.ledger.find(account, market.quote));
        let margin_type = holding.map_or(MarginType::Cross, |it| it.margin_type);
        let available =
            wallet.map_or(Amount::ZERO, |it| self.wallet_margin(it).available_for(margin_type));
        let needed = margin + open_loss;
        if available >= needed || (after <= before && needed <= Amount::ZERO) {
            return Ok(());
        }
        let lacked = Some(MarginLacked { account, instrument, available, margin, open_loss });
        Err(Rejection { reason: RejectReason::InsufficientMargin, lacked })
    }

    /// An order that may reverse its position must afford the new one with what closing the old one leaves. `open` is
    /// the notional of the orders of its side, with this one.
    fn check_reversal(
        &self,
        draft: &ContractDraft<'_>,
        (price, quantity): (Price, Quantity),
        holding: &Holding,
        open: Amount,
    ) -> Result<(), Rejection> {
        let OrderRequest { account, instrument, side, .. } = *draft.request;
        assert!(
            draft.terms.position_side == PositionSide::Both,
            "a hedged position of {account} would reverse"
        );
        let (position, contract) =
            (&holding.positions[PositionSide::Both as usize], self.contract(instrument));
        let replaced = draft.replaces.map_or(Quantity::ZERO, |it| self.orders.get(it).remaining);
        let others = self.orders.owned(holding.owner).open[side as usize] - replaced.into();
        if others + quantity.into() <= position.quantity.abs() {
            return Ok(());
        }
        let (mark, leverage) = (contract.prices.mark, contract.leverage(Some(holding)));
        let (held, margin_of) = (position.notional(mark).abs(), |it: Amount| {
            initial_margin(it.max(Amount::ZERO), leverage)
        });
        let resting = holding.open[PositionSide::Both as usize][side as usize];
        let reserved = margin_of(held.max(resting - held)) - margin_of(held);
        let freed = match holding.margin_type {
            MarginType::Cross => margin_of(held),
            MarginType::Isolated => (position.wallet + position.unrealised(mark)).max(Amount::ZERO),
        };
        let available = self.wallet_margin(holding.wallet).available_for(holding.margin_type);
        let margin = margin_of(open - held) - reserved - freed;
        let open_loss = open_loss(side, price, quantity, mark);
        if available >= margin + open_loss {
            return Ok(());
        }
        let lacked = Some(MarginLacked { account, instrument, available, margin, open_loss });
        Err(Rejection { reason: RejectReason::InsufficientMargin, lacked })
    }
}

/// Checks the order's fields, and what the contract and its status allow.
#[inline(always)]
pub(super) fn check_fields(new: &OrderRequest, market: &Market) -> CheckResult {
    require(!new.kind.is_contingent(), RejectReason::OrderKindNotAllowed)?;
    let is_limit = new.kind.is_limit();
    let is_priced = new.price <= CONTRACT_PRICE_MAX && !(is_limit && new.price.is_zero());
    require(is_priced, RejectReason::InvalidPrice)?;
    require(new.quantity.is_valid() && !new.quantity.is_zero(), RejectReason::InvalidQuantity)?;
    require(!new.client_order_id.is_empty(), RejectReason::InvalidClientOrderId)?;
    let combines = new.quantity_unit == QuantityUnit::Base
        && new.stop_price.is_zero()
        && (is_limit || new.price.is_zero())
        && !new.time_in_force.needs_trading_days()
        && (new.kind == OrderKind::Limit || new.time_in_force == TimeInForce::Gtc);
    require(combines, RejectReason::UnsupportedCombination)?;
    require(market.rules.stp_modes & new.stp_mode.bit() != 0, RejectReason::StpModeNotAllowed)?;
    let has_mark = !market.contract().prices.mark.is_zero();
    require(
        market.rules.status == InstrumentStatus::Trading && has_mark,
        RejectReason::MarketClosed,
    )
}

/// Checks tick size and lot size, and that the order has a value.
#[inline(always)]
pub(super) fn check_numbers(
    new: &OrderRequest,
    closes_position: bool,
    market: &Market,
) -> CheckResult {
    if new.kind.is_limit() {
        check_price_grid(market, new.price)?;
    }
    if closes_position {
        return Ok(());
    }
    check_lots(new.kind, new.quantity, Quantity::ZERO, market)?;
    require(has_value(value_price(new, market), new.quantity), RejectReason::NoValue)
}

#[inline(always)]
pub(super) fn check_minimum_notional(
    price: Price,
    quantity: Quantity,
    market: &Market,
) -> CheckResult {
    let is_below = || notional(price, quantity) < market.definition().filters.min_notional.min;
    require(!market.rules.has(filter::MIN_NOTIONAL) || !is_below(), RejectReason::MinNotional)
}

/// PERCENT_PRICE limits only the direction in which an order would lose at the mark.
#[inline(always)]
fn check_mark_limits(new: &OrderRequest, market: &Market) -> CheckResult {
    let price =
        if new.kind.is_limit() { Some(new.price) } else { market.best_price(new.side.opposite()) };
    let Some(price) = price.filter(|_| market.rules.has(filter::PERCENT_PRICE)) else {
        return Ok(());
    };
    let (band, mark) = (&market.definition().filters.percent_price, market.contract().prices.mark);
    let (is_beyond, reason) = match new.side {
        Side::Buy => (is_above(price, mark, band.multiplier_up), RejectReason::PriceAboveMarkLimit),
        Side::Sell => {
            (is_below(price, mark, band.multiplier_down), RejectReason::PriceBelowMarkLimit)
        }
    };
    require(
        !is_beyond,
        if new.kind.is_limit() { reason } else { RejectReason::BestPriceBeyondMarkLimit },
    )
}

/// The price at which the filters value an order.
#[inline(always)]
fn value_price(new: &OrderRequest, market: &Market) -> Price {
    if new.kind.is_limit() { new.price } else { market.contract().prices.mark }
}

/// The price at which an order counts for its margin.
#[inline(always)]
fn margin_price(new: &OrderRequest, market: &Market) -> Price {
    if new.kind.is_limit() {
        return new.price;
    }
    let mark = market.contract().prices.mark;
    let best = market.best_price(new.side.opposite()).unwrap_or(mark);
    match new.side {
        Side::Buy => times(best, MARKET_BUY_MULTIPLE),
        Side::Sell => best.max(mark),
    }
}
