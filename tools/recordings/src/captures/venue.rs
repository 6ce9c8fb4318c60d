//! A test venue: the engine with one instrument and two accounts, and the state built from its events.
//!
//! Commands are numbered as a gateway numbers them. The book, trades and balances come from the events. The
//! engine's own state is read only to check that it is the same ([`Venue::agrees`]).

use super::report::{Problems, Report};
use super::tap::{Tap, Trade};
use anyhow::{Result, bail};
use engine::Engine;
use feed::update::Change;
use marketdata::PriceLevels;
use protocol::command::{
    AmendOrder, CancelAllOrders, CancelOrder, DefineAccount, DefineInstrument, GatewayJoined,
    Genesis, NewOrder, OrderRequest, ReplaceOrder, SetFees, SetInstrumentStatus, SetTradingRules,
    Tick, TradingRules, Transfer, account_permission,
};
use protocol::instrument::{Symbol, flag};
use protocol::{
    AccountId, Amount, AssetId, CancelRestrictions, Command, Envelope, Event, FeeScope,
    InstrumentDefinition, InstrumentId, InstrumentStatus, OrderId, OrderKind, Origin, Price,
    Quantity, QuantityUnit, Sequence, Sequenced, Side, Stamp, StpMode, Text, TimeInForce,
    TransferDirection,
};
use std::collections::BTreeMap;
use std::io;

/// Each account's opening balance of either asset: more than any recording can move.
const DEPOSIT: Amount = Amount(10i128.pow(33));
/// Fees are charged so that the conservation check covers more than the two sides of a trade.
const MAKER_RATE: u32 = 10_000;
const TAKER_RATE: u32 = 20_000;
const ORIGIN: Origin = Origin { node: 0, slot: 1, incarnation: 1, number: 0 };
const ACCOUNTS: [&str; 2] = ["first", "second"];

#[derive(Default)]
pub(super) struct Venue {
    engine: Engine,
    sequence: Sequence,
    stamp: Stamp,
    number: u64,
    orders: u64,
    symbol: Symbol,
    instrument: InstrumentId,
    base: AssetId,
    quote: AssetId,
    /// The accounts of resting orders and of aggressors, where a recording tells them apart.
    pub(super) maker: AccountId,
    pub(super) taker: AccountId,
    events: Vec<Event>,
    tap: Option<Tap>,
    /// Quantity per level.
    pub(super) book: PriceLevels<Amount>,
    pub(super) money: Balances,
    pub(super) rejections: Problems,
    pub(super) commands: u64,
    pub(super) trades: u64,
}

impl Venue {
    /// Opens the exchange: genesis, instrument, fees, and two funded accounts.
    pub(super) fn open(symbol: &str, base: &str, quote: &str) -> Result<Venue> {
        let mut venue = Venue { symbol: Text::new(symbol)?, ..Venue::default() };
        let envelope = Envelope::INTERNAL;
        venue.run(Genesis { envelope, seed: 1, rules: engine::RULES_VERSION });
        let joined = Envelope { origin: Origin { incarnation: 0, ..ORIGIN }, ..envelope };
        venue.run(GatewayJoined { envelope: joined, nonce: 1 });
        let (base, quote) = (Text::new(base)?, Text::new(quote)?);
        let mut definition = InstrumentDefinition::open(venue.symbol, base, quote);
        // The expected holds include no commission, which a stock's buyer would otherwise hold in cash.
        definition.flags |= flag::COMMISSION_IN_SHARES;
        venue.run(DefineInstrument { envelope, definition });
        let (scope, maker, taker) = (FeeScope::Venue, MAKER_RATE, TAKER_RATE);
        venue.run(SetFees { envelope, scope, name: Text::EMPTY, maker, taker });
        for name in ACCOUNTS {
            let (name, permissions) = (Text::new(name)?, account_permission::ALL);
            venue.run(DefineAccount { envelope, name, trade_group: 0, permissions });
            for asset in [base, quote] {
                let transfer = Text::new(&format!("{name}-{asset}"))?;
                let (direction, amount) = (TransferDirection::Deposit, DEPOSIT);
                let account = name;
                venue.run(Transfer { envelope, transfer, account, asset, direction, amount });
            }
        }
        if venue.rejections.count > 0 || venue.taker == AccountId::NONE {
            bail!("the engine rejected its setup: {}", venue.rejections.first.join("; "));
        }
        Ok(venue)
    }

    /// Starts collecting changes for [`Venue::take_changes`]. Call it before the first order.
    pub(super) fn tap(&mut self) {
        self.tap = Some(Tap::default());
    }

    /// See [`Tap::take_changes`].
    pub(super) fn take_changes(&mut self, lost: Option<&str>) -> Vec<Vec<Change>> {
        let Some(mut tap) = self.tap.take() else { return Vec::new() };
        let updates = tap.take_changes(lost, &|side, price| self.queue(side, price));
        self.tap = Some(tap);
        updates
    }

    /// See [`Tap::add_hidden`].
    pub(super) fn add_hidden(&mut self, trade: Trade) {
        if let Some(tap) = &mut self.tap {
            tap.add_hidden(trade);
        }
    }

    pub(super) fn pending_trades(&self) -> impl Iterator<Item = &Trade> {
        self.tap.iter().flat_map(Tap::trades)
    }

    /// Marks a new order as an older one, or a piece of it, that never left the exchange's queue.
    pub(super) fn inherit(&mut self, successor: OrderId, of: OrderId) {
        if let Some(tap) = &mut self.tap {
            tap.inherit(successor, of);
        }
    }

    /// Advances the time. An earlier time is ignored.
    pub(super) fn at(&mut self, stamp: Stamp) {
        self.stamp = self.stamp.max(stamp);
    }

    /// Enters a limit order whose remainder rests.
    pub(super) fn place(
        &mut self,
        account: AccountId,
        side: Side,
        price: Price,
        quantity: Quantity,
    ) -> Option<OrderId> {
        let request = self.limit_order(account, side, price, quantity);
        self.enter(request, &mut |_, _| ())
    }

    /// Enters a limit order of the taker, none of which rests. `after` gets each event once it has been applied
    /// to the book and the balances.
    pub(super) fn take(
        &mut self,
        side: Side,
        price: Price,
        quantity: Quantity,
        mut after: impl FnMut(&PriceLevels<Amount>, &Event),
    ) {
        let request = self.limit_order(self.taker, side, price, quantity);
        self.enter(OrderRequest { time_in_force: TimeInForce::Ioc, ..request }, &mut after);
    }

    /// Enters a market order of the maker; in an auction it waits beside the book.
    pub(super) fn place_market(&mut self, side: Side, quantity: Quantity) -> Option<OrderId> {
        let request = self.limit_order(self.maker, side, Price::ZERO, quantity);
        self.enter(OrderRequest { kind: OrderKind::Market, ..request }, &mut |_, _| ())
    }

    /// The events of the last command.
    pub(super) fn last_events(&self) -> &[Event] {
        &self.events
    }

    /// The trades of the last command.
    pub(super) fn last_trades(&self) -> impl Iterator<Item = &protocol::event::Trade> {
        self.events.iter().filter_map(|event| match event {
            Event::Trade(trade) => Some(trade),
            _ => None,
        })
    }

    /// Changes the phase of trading.
    pub(super) fn set_status(&mut self, status: InstrumentStatus) {
        self.run(SetInstrumentStatus { envelope: Envelope::INTERNAL, symbol: self.symbol, status });
    }

    pub(super) fn set_trading_rules(&mut self, rules: TradingRules) {
        let (envelope, symbol) = (Envelope::INTERNAL, self.symbol);
        self.run(SetTradingRules { envelope, symbol, rules });
    }

    /// Sends a tick, so that the engine processes the time.
    pub(super) fn tick(&mut self) {
        self.run(Tick { envelope: Envelope::INTERNAL });
    }

    /// Whether no command was rejected, no balance was negative, and all accounts sum to zero.
    pub(super) fn is_sound(&self) -> bool {
        self.rejections.count == 0 && self.money.negative == 0 && self.money.lost == 0
    }

    pub(super) fn cancel(&mut self, account: AccountId, order: OrderId) {
        let (envelope, instrument) = (Envelope::INTERNAL, self.instrument);
        let restrictions = CancelRestrictions::None;
        self.run(CancelOrder { envelope, account, instrument, order, restrictions });
    }

    /// Reduces the order to this quantity, executed part included. It keeps its queue position.
    pub(super) fn amend(&mut self, account: AccountId, order: OrderId, quantity: Quantity) {
        let command = AmendOrder {
            envelope: Envelope::INTERNAL,
            account,
            instrument: self.instrument,
            order,
            client_order_id: Text::EMPTY,
            new_client_order_id: self.client_order_id(),
            quantity,
        };
        self.run(command);
    }

    /// Gives an order of the maker another price and open quantity. It loses its queue position.
    pub(super) fn replace(&mut self, order: OrderId, price: Price, quantity: Quantity) {
        let (envelope, instrument) = (Envelope::INTERNAL, self.instrument);
        self.run(ReplaceOrder {
            envelope,
            account: self.maker,
            instrument,
            order,
            price,
            quantity,
        });
    }

    /// Cancels the orders of the maker.
    pub(super) fn cancel_all(&mut self) {
        // The engine would reject the command if there are none.
        if self.engine.open_orders_count() > 0 {
            let (envelope, instrument) = (Envelope::INTERNAL, self.instrument);
            self.run(CancelAllOrders { envelope, account: self.maker, instrument });
        }
    }

    /// Whether the book built from the events equals the engine's own.
    pub(super) fn agrees(&self) -> bool {
        let Some(book) = self.engine.order_book(self.instrument) else { return false };
        [Side::Buy, Side::Sell].into_iter().all(|side| {
            let from_events =
                self.book.levels(side).map(|(price, quantity)| (Price(price), *quantity));
            from_events.eq(book.levels(side).map(|level| (level.price, level.quantity)))
        })
    }

    /// # Panics
    /// If a total or a link in the engine's state is inconsistent.
    pub(super) fn check_invariants(&self) {
        self.engine.check_invariants();
    }

    /// Prints the engine checks that apply to any recording. `held` are the expected holds of the open orders,
    /// in base and quote.
    pub(super) fn print(&self, held: (Amount, Amount), report: &mut Report<'_>) -> io::Result<()> {
        report.check(self.agrees(), "the book built from the events is the engine's own")?;
        let Balances { negative, lost, changes, .. } = self.money;
        let is_sound = negative == 0 && lost == 0 && self.locked() == held;
        report.check(
            is_sound,
            format_args!(
                "money: {changes} balances changed, {negative} negative; all accounts sum to zero \
                 per asset after each of {} commands but {lost}; open orders hold {} and {}",
                self.commands,
                self.locked().0,
                self.locked().1
            ),
        )?;
        let rejected = self.rejections.count;
        let text =
            format!("commands rejected: {rejected} of {}; trades: {}", self.commands, self.trades);
        report.check_none(&self.rejections, text)
    }

    /// Returns the holds for open orders, in base and quote.
    pub(super) fn locked(&self) -> (Amount, Amount) {
        (self.money.locked(self.base), self.money.locked(self.quote))
    }

    /// The orders of one level with what remains of them, oldest first.
    pub(super) fn queue(&self, side: Side, price: Price) -> Vec<(OrderId, Quantity)> {
        let book = self.engine.order_book(self.instrument);
        book.map_or_else(Vec::new, |book| book.queue(side, price).collect())
    }

    fn limit_order(
        &mut self,
        account: AccountId,
        side: Side,
        price: Price,
        quantity: Quantity,
    ) -> OrderRequest {
        OrderRequest {
            account,
            instrument: self.instrument,
            side,
            kind: OrderKind::Limit,
            time_in_force: TimeInForce::Gtc,
            stp_mode: StpMode::None,
            quantity_unit: QuantityUnit::Base,
            price,
            quantity,
            stop_price: Price::ZERO,
            client_order_id: self.client_order_id(),
            strategy_id: 0,
            strategy_type: 0,
        }
    }

    fn enter(
        &mut self,
        request: OrderRequest,
        after: &mut dyn FnMut(&PriceLevels<Amount>, &Event),
    ) -> Option<OrderId> {
        let command = NewOrder { envelope: Envelope::INTERNAL, request, dry_run: false };
        self.apply(command.into(), after);
        self.events.iter().find_map(|event| match event {
            Event::OrderAccepted(accepted) => Some(accepted.order),
            _ => None,
        })
    }

    fn client_order_id(&mut self) -> Text<36> {
        self.orders += 1;
        Text::new(&self.orders.to_string()).unwrap_or(Text::EMPTY)
    }

    fn run(&mut self, command: impl Into<Command>) {
        self.apply(command.into(), &mut |_, _| ());
    }

    fn apply(&mut self, mut command: Command, after: &mut dyn FnMut(&PriceLevels<Amount>, &Event)) {
        if command.is_numbered() {
            self.number += 1;
            command.envelope_mut().origin = Origin { number: self.number, ..ORIGIN };
        }
        self.sequence = self.sequence.next();
        self.commands += 1;
        self.events.clear();
        let input = Sequenced { sequence: self.sequence, stamp: self.stamp, command: &command };
        self.engine.apply_to_vec(&input, &mut self.events);
        let events = std::mem::take(&mut self.events);
        for event in &events {
            self.absorb(event, &command);
            if let Some(tap) = &mut self.tap {
                tap.absorb(event);
            }
            after(&self.book, event);
        }
        if !events.iter().any(|event| matches!(event, Event::CommandAnswered(_))) {
            self.rejections.add(|| format!("no response to {command:?}"));
        }
        self.events = events;
        self.money.check();
    }

    fn absorb(&mut self, event: &Event, command: &Command) {
        match event {
            Event::BookChanged(level) if level.quantity.is_zero() => {
                self.book.remove(level.side, level.price.0);
            }
            Event::BookChanged(level) => {
                self.book.set(level.side, level.price.0, level.quantity.into());
            }
            Event::Trade(_) => self.trades += 1,
            Event::CommandRefused(rejected) => {
                self.rejections.add(|| format!("{}: {command:?}", rejected.reason));
            }
            Event::InstrumentDefined(defined) => {
                (self.instrument, self.base, self.quote) =
                    (defined.instrument, defined.base, defined.quote);
            }
            Event::AccountDefined(defined) if defined.name.as_str() == ACCOUNTS[0] => {
                self.maker = defined.account;
            }
            Event::AccountDefined(defined) => self.taker = defined.account,
            _ => self.money.absorb(event),
        }
    }
}

/// Balances, built from the events.
#[derive(Debug, Default)]
pub(super) struct Balances {
    balances: BTreeMap<(AccountId, AssetId), (Amount, Amount)>,
    /// The total of all accounts per asset, including the venue's own (negative) balance.
    sums: BTreeMap<AssetId, Amount>,
    pub(super) negative: u64,
    /// Commands after which an asset did not sum to zero.
    pub(super) lost: u64,
    pub(super) changes: u64,
}

impl Balances {
    fn absorb(&mut self, event: &Event) {
        match event {
            Event::BalanceChanged(now) => {
                let balance = self.balances.entry((now.account, now.asset)).or_default();
                let before = std::mem::replace(balance, (now.free, now.locked));
                let change = now.free + now.locked - before.0 - before.1;
                *self.sums.entry(now.asset).or_default() += change;
                self.changes += 1;
                self.negative += u64::from(now.free < Amount::ZERO || now.locked < Amount::ZERO);
            }
            Event::OrderFilled(filled) => {
                *self.sums.entry(filled.commission_asset).or_default() += filled.commission;
            }
            Event::TransferExecuted(transfer) => {
                // Deposits are the only transfers here; the venue's own balance pays them.
                *self.sums.entry(transfer.asset).or_default() -= transfer.amount;
            }
            _ => (),
        }
    }

    fn check(&mut self) {
        self.lost += u64::from(self.sums.values().any(|sum| !sum.is_zero()));
    }

    /// Returns the total holds of all accounts in the asset.
    fn locked(&self, asset: AssetId) -> Amount {
        let of_asset = self.balances.iter().filter(|(key, _)| key.1 == asset);
        of_asset.fold(Amount::ZERO, |sum, (_, balance)| sum + balance.1)
    }
}
