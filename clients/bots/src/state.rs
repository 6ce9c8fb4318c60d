//! The state of one bot: its open orders, its balances and the best prices, built from the venue's responses
//! and events. Its size is limited by what the bot itself sends.

use std::collections::BTreeMap;

use protocol::{Amount, OrderKind, OrderStatus, Price, Quantity, Side, TimeInForce, notional};

use super::market::BotSymbol;
use super::options::FairPrices;

/// An action that a bot wants to take. Instruments are identified by their index in the list, and orders by
/// the number in their client order id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Intent {
    Place(NewOrder),
    Cancel {
        number: u64,
    },
    /// Cancels `number` and places the new order in one request.
    Replace {
        number: u64,
        new: NewOrder,
    },
    /// Reduces the total quantity of the order, filled part included.
    Amend {
        number: u64,
        quantity: Quantity,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct NewOrder {
    pub(super) instrument: usize,
    pub(super) side: Side,
    pub(super) kind: OrderKind,
    /// Only for [`OrderKind::Limit`].
    pub(super) time_in_force: TimeInForce,
    /// For a MARKET order, the price at which it is expected to trade.
    pub(super) price: Price,
    pub(super) quantity: Quantity,
}

impl NewOrder {
    pub(super) fn can_rest(&self) -> bool {
        match self.kind {
            OrderKind::LimitMaker => true,
            OrderKind::Limit => self.time_in_force == TimeInForce::Gtc,
            _ => false,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// Waiting for the response.
    Sent,
    Open,
    /// Waiting for the response to a cancel, replace or amend.
    Changing,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct OwnOrder {
    pub(super) order: NewOrder,
    pub(super) filled: Quantity,
    pub(super) phase: Phase,
    pub(super) is_amended: bool,
}

/// The best prices, when both sides have one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Touch {
    pub(super) bid: Price,
    pub(super) ask: Price,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Balance {
    pub(super) free: Amount,
    pub(super) locked: Amount,
}

/// The inventory drift at which the bot stops trading one side.
pub(super) const DRIFT_MAX: i64 = 1_000;

/// The drift reaches its maximum when the inventory has changed by the initial inventory divided by this.
const DRIFT_PART: i128 = 4;

/// An order is placed only if the free balance is at least this multiple of what it needs.
const FUNDS_FACTOR: i128 = 2;

/// A bot pays at most the fair price divided by this, and this many levels, more than that price.
const CONCESSION_PARTS: u64 = 400;
const CONCESSION_LEVELS: u64 = 15;

#[derive(Default)]
pub(super) struct BotState {
    pub(super) symbols: Vec<BotSymbol>,
    /// By number.
    pub(super) orders: BTreeMap<u64, OwnOrder>,
    balances: BTreeMap<String, Balance>,
    /// The initial inventory: the balances of base assets when they were first seen.
    initial_inventory: BTreeMap<String, Amount>,
    /// By instrument.
    pub(super) touches: Vec<Option<Touch>>,
    /// By instrument: whether the bot may act on it in this tick.
    pub(super) is_due: Vec<bool>,
    /// Only the bots that take their prices from the book have them.
    pub(super) fair_prices: Option<FairPrices>,
    next_number: u64,
}

impl BotState {
    pub(super) fn new(symbols: Vec<BotSymbol>) -> BotState {
        BotState {
            touches: vec![None; symbols.len()],
            is_due: vec![true; symbols.len()],
            symbols,
            ..BotState::default()
        }
    }

    /// Returns the bot's orders of one instrument and side, including pending ones.
    pub(super) fn own(
        &self,
        instrument: usize,
        side: Side,
    ) -> impl Iterator<Item = (u64, &OwnOrder)> {
        let is_meant =
            move |own: &OwnOrder| own.order.instrument == instrument && own.order.side == side;
        self.orders.iter().filter(move |(_, own)| is_meant(own)).map(|(&number, own)| (number, own))
    }

    /// Whether an order at this price would match one of the bot's own, even one that is being canceled.
    pub(super) fn crosses_own(&self, instrument: usize, side: Side, price: Price) -> bool {
        self.own(instrument, side.opposite()).any(|(_, own)| match side {
            Side::Buy => price >= own.order.price,
            Side::Sell => price <= own.order.price,
        })
    }

    /// Whether a trade at this price is far worse than the fair one. After a jump, the maker has left a side for a moment,
    /// and its best price may be a user's distant order, which no real market would fill.
    pub(super) fn is_bad_price(&self, instrument: usize, side: Side, price: Price) -> bool {
        let symbol = &self.symbols[instrument];
        let Some(fair) = self.fair_prices.as_ref().and_then(|prices| prices(&symbol.symbol)) else {
            return false;
        };
        let concession = match side {
            Side::Buy => price.0.saturating_sub(fair.0),
            Side::Sell => fair.0.saturating_sub(price.0),
        };
        let of_levels = symbol.gap().0.saturating_mul(CONCESSION_LEVELS);
        concession > of_levels.saturating_add(fair.0 / CONCESSION_PARTS)
    }

    /// Enough free balance for an order, with some to spare.
    pub(super) fn can_afford(&self, new: &NewOrder) -> bool {
        let Some(symbol) = self.symbols.get(new.instrument) else { return false };
        let (asset, need) = match new.side {
            Side::Buy => (&symbol.quote, notional(new.price, new.quantity)),
            Side::Sell => (&symbol.base, Amount::from(new.quantity)),
        };
        let free = self.balances.get(asset).copied().unwrap_or_default().free;
        free.0 >= need.0.saturating_mul(FUNDS_FACTOR)
    }

    /// Returns how far the inventory of the base asset is from the initial one, from `-DRIFT_MAX` (sold too
    /// much) to `DRIFT_MAX`.
    pub(super) fn drift(&self, instrument: usize) -> i64 {
        let base = self.symbols.get(instrument).map(|symbol| &symbol.base);
        let amounts = base
            .and_then(|base| Some((self.initial_inventory.get(base)?, self.balances.get(base)?)));
        let Some((initial, now)) = amounts else { return 0 };
        let limit = (initial.0 / DRIFT_PART).max(1);
        let drift =
            (now.free + now.locked - *initial).0.saturating_mul(i128::from(DRIFT_MAX)) / limit;
        drift.clamp(i128::from(-DRIFT_MAX), i128::from(DRIFT_MAX)) as i64
    }

    /// Picks a random side, biased against the drift: from 9:1 to 1:9.
    pub(super) fn biased_side(
        &self,
        instrument: usize,
        random: &mut protocol::random::Random,
    ) -> Side {
        let buys = 500 - self.drift(instrument) * 2 / 5;
        match random.chance(buys.max(0) as u64, 1_000) {
            true => Side::Buy,
            false => Side::Sell,
        }
    }

    /// Records a request that is about to be sent. Returns the number of the new order, if there is one.
    pub(super) fn sent(&mut self, intent: &Intent) -> Option<u64> {
        if let Intent::Cancel { number }
        | Intent::Replace { number, .. }
        | Intent::Amend { number, .. } = intent
            && let Some(own) = self.orders.get_mut(number)
        {
            own.phase = Phase::Changing;
            own.is_amended |= matches!(intent, Intent::Amend { .. });
        }
        let (Intent::Place(new) | Intent::Replace { new, .. }) = intent else { return None };
        let number = self.next_number;
        self.next_number += 1;
        let order =
            OwnOrder { order: *new, filled: Quantity::ZERO, phase: Phase::Sent, is_amended: false };
        self.orders.insert(number, order);
        Some(number)
    }

    /// Applies an order update from a response or an event. Updates may arrive in any order: a closed order
    /// stays closed, and the filled quantity never decreases.
    pub(super) fn update_order(&mut self, number: u64, status: OrderStatus, filled: Quantity) {
        match status {
            OrderStatus::New | OrderStatus::PartiallyFilled => {
                let Some(own) = self.orders.get_mut(&number) else { return };
                own.filled = own.filled.max(filled);
                if own.phase == Phase::Sent {
                    own.phase = Phase::Open;
                }
            }
            _ => self.remove_order(number),
        }
    }

    /// Removes an order that was rejected, or that the venue no longer knows.
    pub(super) fn remove_order(&mut self, number: u64) {
        self.orders.remove(&number);
    }

    /// Marks the order as open again, after a change was rejected or an amend was accepted.
    pub(super) fn mark_open(&mut self, number: u64, quantity: Option<Quantity>) {
        if let Some(own) = self.orders.get_mut(&number) {
            own.phase = Phase::Open;
            own.order.quantity = quantity.unwrap_or(own.order.quantity);
        }
    }

    pub(super) fn set_balance(&mut self, asset: &str, balance: Balance) {
        let total = balance.free + balance.locked;
        // An account may get its first funds late.
        if self.initial_inventory.get(asset).is_none_or(|initial| initial.is_zero()) {
            self.initial_inventory.insert(asset.to_owned(), total);
        }
        match self.balances.get_mut(asset) {
            Some(known) => *known = balance,
            None => drop(self.balances.insert(asset.to_owned(), balance)),
        }
    }

    pub(super) fn instrument(&self, symbol: &str) -> Option<usize> {
        self.symbols.iter().position(|known| known.symbol == symbol)
    }

    /// Sets the best bid and ask. A side without orders has the price zero.
    pub(super) fn set_touch(&mut self, symbol: &str, bid: Price, ask: Price) {
        let Some(instrument) = self.instrument(symbol) else { return };
        if let Some(touch) = self.touches.get_mut(instrument) {
            *touch = (!bid.is_zero() && !ask.is_zero()).then_some(Touch { bid, ask });
        }
    }
}
