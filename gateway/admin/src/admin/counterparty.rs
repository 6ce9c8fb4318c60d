//! An account that trades one symbol on an operator's behalf, to move its price or to fill an order.

use std::sync::Arc;

use ::accounts::Order;
use gateway_core::error::ApiError;
use gateway_core::gateway::Gateway;
use gateway_core::state::Views;
use marketdata::Instrument;
use protocol::command::{ClientOrderId, NewOrder, OrderRequest};
use protocol::futures::{NewContractOrder, PositionSide};
use protocol::{
    AccountId, Amount, Command, Envelope, InstrumentDefinition, InstrumentId, InstrumentStatus,
    OrderId, OrderKind, Price, Quantity, RejectReason, SCALE, Side, StpMode, TimeInForce,
};

use super::orders::cancel_of;
use super::request::{Admin, find, find_instrument, rejection};

/// Limits the loops that a bot could prolong by replacing every order that is filled.
pub(super) const ROUNDS_MAX: usize = 100;
/// The client order ids of quotes, the orders that the next move replaces, begin with this.
const QUOTE_PREFIX: &str = "set-price-";
/// The most that one order is worth in the quote asset, on a spot symbol and on a contract.
const SPOT_VALUE_MAX: u128 = 10_000_000;
const CONTRACT_VALUE_MAX: u128 = 1_000_000;
const QUANTITY_MAX: u64 = 1_000_000_000 * SCALE;
const INTERRUPTED: &str = "the price has left the volatility band, so an auction has begun: end it with \
                           `outcry phase trading`, and move in smaller steps";

pub(super) type Result<T> = std::result::Result<T, ApiError>;

pub(super) struct Counterparty {
    gateway: Arc<Gateway>,
    pub(super) account: AccountId,
    pub(super) instrument: InstrumentId,
    pub(super) definition: InstrumentDefinition,
    pub(super) is_contract: bool,
}

impl Counterparty {
    pub(super) fn new(admin: &Admin<'_>, account: &str, symbol: &str) -> Result<Counterparty> {
        let core = admin.core()?;
        let (instrument, account) =
            (find_instrument(&core.views, symbol)?, find(&core.views, account)?.id);
        Ok(Counterparty {
            gateway: Arc::clone(admin.gateway),
            account,
            instrument: instrument.id,
            definition: instrument.definition,
            is_contract: instrument.contract.is_some(),
        })
    }

    pub(super) fn admin(&self) -> Admin<'_> {
        Admin { gateway: &self.gateway, body: &[], query: "" }
    }

    pub(super) fn read<T>(&self, read: impl FnOnce(&Views, &Instrument) -> T) -> Result<T> {
        let admin = self.admin();
        let core = admin.core()?;
        Ok(read(&core.views, find_instrument(&core.views, self.definition.symbol.as_str())?))
    }

    pub(super) fn check_trading(&self) -> Result<()> {
        let InstrumentDefinition { symbol, status, .. } = self.definition;
        if status == InstrumentStatus::Trading {
            return Ok(());
        }
        Err(rejection(
            409,
            format!(
                "{symbol} cannot trade while its status is {}: resume it first",
                status.as_str()
            ),
        ))
    }

    /// It stands for many traders, so its orders trade with each other where the symbol allows that.
    pub(super) fn may_self_trade(&self) -> bool {
        !self.is_contract && self.definition.allowed_stp_modes & StpMode::None.bit() != 0
    }

    /// Places a quote. Returns it, unless it has ended and has left the history already.
    pub(super) async fn quote(
        &self,
        side: Side,
        price: Price,
        quantity: Quantity,
    ) -> Result<Option<Order>> {
        self.place(side, price, quantity, TimeInForce::Gtc, quantity.0.into()).await
    }

    /// Places an order that does not rest, for the nearest quantity that the filters allow.
    pub(super) async fn take(
        &self,
        side: Side,
        price: Price,
        wanted: u128,
    ) -> Result<Option<Order>> {
        let quantity =
            wanted.next_multiple_of(self.step().into()).min(self.largest_quantity(price).0.into());
        self.place(
            side,
            price,
            Quantity(quantity as u64).max(self.smallest_quantity(price)?),
            TimeInForce::Ioc,
            wanted,
        )
        .await
    }

    /// `wanted` is the quantity of this order and of those that must follow it.
    async fn place(
        &self,
        side: Side,
        price: Price,
        quantity: Quantity,
        time_in_force: TimeInForce,
        wanted: u128,
    ) -> Result<Option<Order>> {
        let (Counterparty { account, instrument, .. }, envelope) = (self, Envelope::INTERNAL);
        let name = self.read(|views, _| format!("{QUOTE_PREFIX}{}", views.sequence.0))?;
        let request = OrderRequest {
            account: *account,
            instrument: *instrument,
            side,
            kind: OrderKind::Limit,
            time_in_force,
            stp_mode: if self.may_self_trade() {
                StpMode::None
            } else {
                self.definition.default_stp_mode
            },
            price,
            quantity,
            client_order_id: ClientOrderId::new(&name).unwrap_or_default(),
            ..OrderRequest::EMPTY
        };
        let command: Command = match self.is_contract {
            true => NewContractOrder {
                envelope,
                request,
                position_side: PositionSide::Both,
                is_reduce_only: false,
                dry_run: false,
            }
            .into(),
            false => NewOrder { envelope, request, dry_run: false }.into(),
        };
        let submitted = self.admin().submit(command).await;
        if self.read(|_, instrument| instrument.definition.status)?
            == InstrumentStatus::VolatilityAuction
        {
            return Err(rejection(409, INTERRUPTED));
        }
        match submitted {
            Err(error)
                if !self.is_contract
                    && error == ApiError::plain(RejectReason::InsufficientBalance) =>
            {
                return Err(order_rejected(&format!(
                    "{}: {}",
                    error.message,
                    self.lack(&request, wanted)?
                )));
            }
            Err(error) if error.code == -1000 => return Err(order_rejected(&error.message)),
            submitted => submitted?,
        };
        self.read(|views, _| {
            views
                .accounts
                .find_named(*account, *instrument, &request.client_order_id)
                .map(|it| it.into_owned())
        })
    }

    /// Says what the account needs to trade `wanted` with such spot orders, and what it has.
    fn lack(&self, order: &OrderRequest, wanted: u128) -> Result<String> {
        let quantity = wanted.max(order.quantity.0.into());
        let (asset, needed) = match order.side {
            Side::Sell => (self.definition.base, quantity.cast_signed()),
            Side::Buy => {
                let value = quantity.saturating_mul(order.price.0.into());
                (self.definition.quote, value.div_ceil(SCALE.into()).cast_signed())
            }
        };
        self.read(|views, _| {
            let account = views.accounts.account(self.account);
            let name = account.map_or("", |account| account.name.as_str());
            let mut balances = account.into_iter().flat_map(|account| account.all_balances());
            let held = balances.find(|(id, _)| views.market.asset(*id).is_some_and(|name| *name == asset));
            let free = held.map_or(Amount(0), |(_, balance)| balance.free);
            format!(
                "{name} needs about {} {asset} to trade through the book up to {}, and has {} free. Add the rest with \
                 POST /admin/v1/deposits",
                protocol::number::decimal(Amount(needed)),
                short(order.price.0),
                protocol::number::decimal(free)
            )
        })
    }

    /// The open orders of all accounts on this symbol.
    pub(super) fn open_orders(&self, is_wanted: impl Fn(&Order) -> bool) -> Result<Vec<Order>> {
        self.read(|Views { accounts, .. }, _| {
            let orders = accounts
                .iter()
                .flat_map(|it| it.all_open())
                .filter_map(|id| accounts.any_order(id));
            orders.filter(|it| it.instrument == self.instrument && is_wanted(it)).cloned().collect()
        })
    }

    pub(super) fn quotes(&self, is_wanted: impl Fn(&Order) -> bool) -> Result<Vec<Order>> {
        self.open_orders(|it| self.is_quote(it) && is_wanted(it))
    }

    pub(super) fn is_quote(&self, order: &Order) -> bool {
        order.account == self.account && order.client_order_id.as_str().starts_with(QUOTE_PREFIX)
    }

    pub(super) fn order(&self, id: OrderId) -> Result<Order> {
        self.read(|views, _| views.accounts.search(id).map(|it| it.into_owned()))?
            .ok_or_else(|| rejection(404, "no such order"))
    }

    /// An order that was filled meanwhile is no error.
    pub(super) async fn cancel(&self, orders: &[Order]) -> Result<()> {
        for order in orders {
            match self.admin().submit(cancel_of(order)).await {
                Err(error) if error != ApiError::plain(RejectReason::UnknownOrder) => {
                    return Err(error);
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// The visible quantity of a side, from its best level to the price.
    pub(super) fn depth(&self, side: Side, price: Price) -> Result<u128> {
        self.read(|_, it| {
            it.depth
                .levels(side)
                .take_while(|it| reaches(side, it.price, price))
                .map(|it| it.quantity.0.unsigned_abs())
                .sum()
        })
    }

    pub(super) fn tick(&self) -> u64 {
        self.definition.filters.price.tick.0.max(1)
    }

    pub(super) fn step(&self) -> u64 {
        self.definition.filters.lot_size.step.0.max(1)
    }

    /// The next worse price for this side that is on a tick; zero if there is none.
    pub(super) fn behind(&self, side: Side, price: Price) -> Price {
        let ticks = match side {
            Side::Buy => price.0.div_ceil(self.tick()).saturating_sub(1),
            Side::Sell => price.0 / self.tick() + 1,
        };
        Price(ticks.saturating_mul(self.tick()))
    }

    /// `None` on a spot symbol.
    pub(super) fn mark(&self) -> Result<Option<Price>> {
        self.read(|_, it| it.contract.as_ref().map(|it| it.mark).filter(|it| !it.is_zero()))
    }

    pub(super) fn smallest_quantity(&self, price: Price) -> Result<Quantity> {
        let (filters, price) =
            (&self.definition.filters, self.mark()?.map_or(price, |it| it.min(price)));
        let value = filters.notional.min.max(filters.min_notional.min).0.unsigned_abs().max(1);
        let quantity = value
            .saturating_mul(SCALE.into())
            .div_ceil(price.0.max(1).into())
            .min(QUANTITY_MAX.into()) as u64;
        Ok(Quantity(quantity.max(filters.lot_size.min.0).next_multiple_of(self.step())))
    }

    pub(super) fn largest_quantity(&self, price: Price) -> Quantity {
        // A filter's maximum of 0 is no limit.
        let limit = |own: u128, filter: u128| if filter == 0 { own } else { own.min(filter) };
        let (filters, scale) = (&self.definition.filters, u128::from(SCALE));
        let value = if self.is_contract { CONTRACT_VALUE_MAX } else { SPOT_VALUE_MAX };
        let quantity = limit(value * scale, filters.notional.max.0.unsigned_abs()) * scale
            / u128::from(price.0.max(1));
        let quantity =
            limit(quantity.min(QUANTITY_MAX.into()), filters.lot_size.max.0.into()) as u64;
        Quantity(quantity - quantity % self.step())
    }

    pub(super) fn too_many_rounds(&self, price: Price) -> ApiError {
        rejection(
            409,
            format!(
                "{ROUNDS_MAX} orders did not clear the book of {} up to {}: stop the bot that refills it, or widen the \
                 symbol's price limits",
                self.definition.symbol,
                short(price.0)
            ),
        )
    }
}

pub(super) fn order_rejected(reason: &str) -> ApiError {
    ApiError::new(-2010, format!("an order of the counterparty was rejected: {reason}"))
}

pub(super) fn remaining(orders: &[Order]) -> u128 {
    orders
        .iter()
        .map(|it| u128::from(it.quantity.0.saturating_sub(it.executed.0 + it.prevented.0)))
        .sum()
}

/// Whether an order with this limit would trade at the price.
pub(super) fn reaches(side: Side, limit: Price, price: Price) -> bool {
    match side {
        Side::Buy => limit >= price,
        Side::Sell => limit <= price,
    }
}

/// A price or a quantity without trailing zeros.
pub(super) fn short(units: u64) -> String {
    protocol::number::decimal(Price(units))
}
