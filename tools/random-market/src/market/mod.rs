//! A random market: commands as many gateways would send them.
//!
//! It is a function of its seed and of the events that it observes, and it uses only integers. It keeps the
//! books at a limited size indefinitely: prices revert to where they began, and open orders beyond
//! [`Shape::open_orders`] are canceled. It never reads a clock.

mod spoil;

use protocol::command::*;
use protocol::event::Event;
use protocol::*;
use std::collections::HashMap;
use std::ops::Range;

use crate::random::RandomExt;
use crate::venue::*;
use protocol::random::Random;

/// Sends order commands for some of the venue's accounts.
#[derive(Debug)]
pub struct Market {
    pub random: Random,
    pub shape: Shape,
    /// The ids of its own accounts.
    accounts: Range<u32>,
    /// The mid price of each instrument, in ticks from its initial price. The first instrument has index 0.
    mids: Vec<i64>,
    /// Its own open orders as far as it has observed them, and the index of each in that list.
    open: Vec<TrackedOrder>,
    indexes: HashMap<OrderId, u32>,
    /// One of its own orders that is no longer open.
    removed: OrderId,
    tag: u64,
    requests: u32,
    /// Whether many orders have the self-trade prevention mode `Transfer`.
    pub uses_stp_transfer: bool,
    /// Its order that closed last.
    pub closed: Option<TrackedOrder>,
}

#[derive(Debug, Clone, Copy)]
pub struct TrackedOrder {
    pub order: OrderId,
    pub account: AccountId,
    pub instrument: InstrumentId,
    pub price: Price,
    pub quantity: Quantity,
    pub client_order_id: ClientOrderId,
}

/// The most open orders that are tracked. With late responses there could be more.
pub const OPEN_MAX: usize = 1 << 16;

/// A market that builds on a [`Market`] and may send more kinds of commands.
pub trait Variant {
    fn base(&mut self) -> &mut Market;

    /// Makes two in five of the commands.
    fn command(&mut self, instrument: usize) -> Command;

    /// Chooses the options of the new order of a cancel-replace.
    fn replacement_terms(&mut self, request: &mut OrderRequest) -> OrderTerms;

    /// Makes a command invalid whose kind only this variant sends. It may use the given bad values.
    fn spoil_own(&mut self, command: &mut Command, number: u64, id: u32, order: OrderId);
}

impl Variant for Market {
    fn base(&mut self) -> &mut Market {
        self
    }

    fn command(&mut self, instrument: usize) -> Command {
        self.new_order(instrument, OrderKind::Limit)
    }

    fn replacement_terms(&mut self, _: &mut OrderRequest) -> OrderTerms {
        OrderTerms::NONE
    }

    fn spoil_own(&mut self, _: &mut Command, _: u64, _: u32, _: OrderId) {}
}

impl Market {
    /// A market for the accounts with these ids; ids of a venue of this shape are 1 … `accounts`.
    ///
    /// # Panics
    /// When there is no account or no instrument.
    pub fn new(seed: u64, shape: Shape, accounts: Range<u32>) -> Market {
        assert!(!accounts.is_empty() && shape.instruments > 0, "a market of nobody or nothing");
        Market {
            random: Random::new(seed ^ u64::from(accounts.start) << 32),
            shape,
            tag: u64::from(accounts.start),
            accounts,
            mids: vec![0; shape.instruments as usize],
            open: Vec::new(),
            indexes: HashMap::new(),
            removed: OrderId::NONE,
            requests: 0,
            uses_stp_transfer: false,
            closed: None,
        }
    }

    /// The next command; the caller fills in its origin and its deadline.
    #[expect(clippy::should_implement_trait, reason = "it never ends, and it is shown events")]
    pub fn next(&mut self) -> Command {
        Market::next_of(self)
    }

    /// The next command of a variant.
    pub fn next_of(variant: &mut impl Variant) -> Command {
        let market = variant.base();
        market.requests = market.requests.wrapping_add(1);
        let instrument = market.move_price();
        let too_many = market.open.len() > market.shape.open_orders as usize;
        let mut command = match market.random.below(1_000) {
            _ if too_many && !market.random.one_in(3) => market.cancel(),
            0..400 => variant.command(instrument),
            400..480 => market.new_order(instrument, OrderKind::Limit),
            480..600 => market.cancel(),
            600..640 => market.cancel_named(),
            640..690 => market.amend(),
            690..760 => market.new_order(instrument, OrderKind::Market),
            760..800 => market.new_order(instrument, OrderKind::LimitMaker),
            800..880 => {
                let kind = market.random.pick(&[
                    OrderKind::StopLoss,
                    OrderKind::StopLossLimit,
                    OrderKind::TakeProfit,
                    OrderKind::TakeProfitLimit,
                ]);
                market.new_order(instrument, kind)
            }
            880..940 => Market::cancel_replace(variant, instrument),
            940..943 => market.cancel_all(instrument),
            943..960 => match market.new_order(instrument, OrderKind::Limit) {
                Command::NewOrder(order) => NewOrder { dry_run: true, ..order }.into(),
                other => other,
            },
            _ => market.new_order(instrument, OrderKind::Limit),
        };
        let market = variant.base();
        if market.random.below(1_000) < u64::from(market.shape.bad_per_mille) {
            Market::spoil(variant, &mut command);
        }
        let market = variant.base();
        let envelope = command.envelope_mut();
        (envelope.session, envelope.request) = (market.tag as u32, market.requests);
        command
    }

    /// Observes an event. Only the orders of its own accounts matter.
    pub fn observe(&mut self, event: &Event) {
        match event {
            Event::OrderAccepted(accepted)
                if self.is_own(accepted.request.account, accepted.request.instrument) =>
            {
                self.remember(accepted.order, &accepted.request);
            }
            Event::OrderFilled(filled) if filled.status == OrderStatus::Filled => {
                self.forget(filled.account, filled.order);
            }
            Event::OrderClosed(closed) => self.forget(closed.account, closed.order),
            Event::OrderAmended(amended) => self.change(amended.order, |open| {
                open.quantity = amended.quantity;
                open.client_order_id = amended.client_order_id;
            }),
            _ => {}
        }
    }

    pub fn is_own(&self, account: AccountId, instrument: InstrumentId) -> bool {
        self.accounts.contains(&account.0) && instrument.0 <= self.shape.instruments
    }

    pub fn change(&mut self, order: OrderId, change: impl FnOnce(&mut TrackedOrder)) {
        let index = self.indexes.get(&order);
        if let Some(open) = index.and_then(|&index| self.open.get_mut(index as usize)) {
            change(open);
        }
    }

    pub fn remember(&mut self, order: OrderId, request: &OrderRequest) {
        let OrderRequest { account, instrument, price, quantity, client_order_id, .. } = *request;
        if self.open.len() < OPEN_MAX {
            self.indexes.insert(order, self.open.len() as u32);
            self.open.push(TrackedOrder {
                order,
                account,
                instrument,
                price,
                quantity,
                client_order_id,
            });
        }
    }

    /// Its own open orders that it knows of.
    pub fn open_orders(&self) -> usize {
        self.open.len()
    }

    fn forget(&mut self, account: AccountId, order: OrderId) {
        if !self.accounts.contains(&account.0) {
            return;
        }
        if let Some(index) = self.indexes.remove(&order) {
            self.closed = Some(self.open.swap_remove(index as usize));
            if let Some(moved) = self.open.get(index as usize) {
                self.indexes.insert(moved.order, index);
            }
            self.removed = order;
        }
    }

    /// Chooses an instrument and moves its price a little, back towards the initial price if it is far away.
    fn move_price(&mut self) -> usize {
        let instrument = self.random.below(self.mids.len() as u64) as usize;
        let mid = &mut self.mids[instrument];
        *mid += self.random.below(5) as i64 - 2;
        if self.random.one_in(8) {
            *mid -= *mid / 16;
        }
        instrument
    }

    pub fn account(&mut self) -> AccountId {
        let count = u64::from(self.accounts.end - self.accounts.start);
        AccountId(self.accounts.start + self.random.below(count) as u32)
    }

    pub fn client_order_id(&mut self) -> ClientOrderId {
        // `m<tag>-<number>` without the cost of formatting.
        let mut bytes = [0; 36];
        let mut length = 0;
        let [mut tag, mut number] = [itoa::Buffer::new(); 2];
        for part in ["m", tag.format(self.tag), "-", number.format(self.requests)] {
            bytes[length..][..part.len()].copy_from_slice(part.as_bytes());
            length += part.len();
        }
        text(str::from_utf8(&bytes[..length]).unwrap_or(""))
    }

    /// The price `ticks` ticks above the mid price, and at least one tick.
    pub fn price(&self, instrument: usize, ticks: i64) -> Price {
        let Template { price, tick, .. } = *template_of(instrument as u32);
        let at = (price / tick) as i64 + self.mids[instrument] + ticks;
        Price(at.max(1) as u64 * tick)
    }

    pub fn quantity(&mut self, instrument: usize) -> Quantity {
        let Template { step, steps_min, steps_range, .. } = *template_of(instrument as u32);
        Quantity((steps_min + self.random.below(steps_range)) * step)
    }

    pub fn request(&mut self, instrument: usize, kind: OrderKind) -> OrderRequest {
        let side = self.random.pick(Side::ALL);
        let better = if side == Side::Buy { 1 } else { -1 };
        let mut request = OrderRequest {
            account: self.account(),
            instrument: InstrumentId(instrument as u32 + 1),
            side,
            kind,
            quantity: self.quantity(instrument),
            client_order_id: self.client_order_id(),
            ..OrderRequest::EMPTY
        };
        if kind.is_limit() {
            // One in four crosses the mid price.
            let distance = self.random.distance();
            let ticks = if self.random.one_in(4) { distance / 2 } else { -1 - distance };
            request.price = self.price(instrument, better * ticks);
        }
        if kind.is_contingent() {
            let distance = self.random.distance();
            let ticks = if kind.fires_on_rise(side) { 3 + distance } else { -3 - distance };
            request.stop_price = self.price(instrument, ticks);
            if kind.is_limit() {
                let slack = self.random.below(12) as i64 - 4;
                request.price = self.price(instrument, ticks + better * slack);
            }
        }
        if kind == OrderKind::Market && self.random.one_in(2) {
            request.quantity_unit = QuantityUnit::Quote;
            let worth = notional(self.price(instrument, 0), request.quantity).0;
            request.quantity = Quantity(worth as u64 + self.random.below(COIN));
        }
        let has_time_in_force = kind.is_limit() && kind != OrderKind::LimitMaker;
        if has_time_in_force && self.random.one_in(6) {
            request.time_in_force = self.random.pick(&[TimeInForce::Ioc, TimeInForce::Fok]);
        }
        if self.random.one_in(3) {
            request.stp_mode = self.random.pick(&StpMode::ALL[..5]);
        }
        // This mode needs both orders to have it, so it is chosen often.
        if self.uses_stp_transfer && self.random.one_in(4) {
            request.stp_mode = StpMode::Transfer;
        }
        if self.random.one_in(50) {
            (request.strategy_id, request.strategy_type) = (-1, 1_000_000);
        }
        request
    }

    pub fn new_order(&mut self, instrument: usize, kind: OrderKind) -> Command {
        let request = self.request(instrument, kind);
        NewOrder { envelope: Envelope::INTERNAL, request, dry_run: false }.into()
    }

    pub fn some_open(&mut self) -> TrackedOrder {
        if self.open.is_empty() {
            let account = self.account();
            return TrackedOrder {
                order: OrderId(1),
                account,
                instrument: InstrumentId(1),
                price: Price(COIN),
                quantity: Quantity(COIN),
                client_order_id: text("nothing-is-open"),
            };
        }
        let at = self.random.below(self.open.len() as u64) as usize;
        self.open[at]
    }

    fn restrictions(&mut self) -> CancelRestrictions {
        match self.random.one_in(8) {
            true => self.random.pick(CancelRestrictions::ALL),
            false => CancelRestrictions::None,
        }
    }

    fn cancel(&mut self) -> Command {
        let TrackedOrder { order, account, instrument, .. } = self.some_open();
        let (envelope, restrictions) = (Envelope::INTERNAL, self.restrictions());
        CancelOrder { envelope, account, instrument, order, restrictions }.into()
    }

    fn cancel_named(&mut self) -> Command {
        let TrackedOrder { order, account, instrument, client_order_id, .. } = self.some_open();
        let restrictions = self.restrictions();
        let order = if self.random.one_in(2) { order } else { OrderId::NONE };
        let cancel_client_order_id = match self.random.one_in(2) {
            true => self.client_order_id(),
            false => ClientOrderId::EMPTY,
        };
        CancelNamedOrder {
            envelope: Envelope::INTERNAL,
            account,
            instrument,
            order,
            client_order_id,
            cancel_client_order_id,
            restrictions,
        }
        .into()
    }

    fn cancel_all(&mut self, instrument: usize) -> Command {
        let (envelope, account) = (Envelope::INTERNAL, self.account());
        CancelAllOrders { envelope, account, instrument: InstrumentId(instrument as u32 + 1) }
            .into()
    }

    fn cancel_replace(variant: &mut impl Variant, instrument: usize) -> Command {
        let market = variant.base();
        let open = market.some_open();
        let mut request = market.request(instrument, OrderKind::Limit);
        // Usually a plausible target: an order of the same account on the same instrument.
        if !market.random.one_in(8) {
            request = market.request(open.instrument.0 as usize - 1, request.kind);
            request.account = open.account;
        }
        if market.random.one_in(4) {
            request.client_order_id = open.client_order_id;
        }
        let terms = variant.replacement_terms(&mut request);
        let market = variant.base();
        CancelReplace {
            terms,
            envelope: Envelope::INTERNAL,
            mode: market.random.pick(CancelReplaceMode::ALL),
            restrictions: market.restrictions(),
            cancel_order: if market.random.one_in(2) { open.order } else { OrderId::NONE },
            cancel_original_client_order_id: open.client_order_id,
            cancel_client_order_id: ClientOrderId::EMPTY,
            request,
        }
        .into()
    }

    fn amend(&mut self) -> Command {
        let TrackedOrder { order, account, instrument, quantity, client_order_id, .. } =
            self.some_open();
        let step = template_of(instrument.0 - 1).step;
        let quantity = Quantity((1 + self.random.below(quantity.0 / step + 1)) * step);
        let by_id = self.random.one_in(2);
        AmendOrder {
            envelope: Envelope::INTERNAL,
            account,
            instrument,
            order: if by_id { order } else { OrderId::NONE },
            client_order_id: if by_id { ClientOrderId::EMPTY } else { client_order_id },
            new_client_order_id: match self.random.one_in(2) {
                true => client_order_id,
                false => self.client_order_id(),
            },
            quantity,
        }
        .into()
    }
}
