//! The commands that only an extended market sends: order options, order lists, changes and mass cancels.

use protocol::command::*;
use protocol::*;
use random_market::venue::{template_of, text};
use random_market::{Market, OPEN_MAX, RandomExt, TrackedOrder, Variant};

#[derive(Debug)]
pub(crate) struct ExtendedMarket {
    pub(crate) base: Market,
    /// Its own open lists.
    lists: Vec<OpenList>,
    /// Its list that was done last.
    done: Option<OpenList>,
}

#[derive(Debug, Clone, Copy)]
struct OpenList {
    list: OrderListId,
    account: AccountId,
    instrument: InstrumentId,
    client_order_id: ClientOrderId,
}

impl Variant for ExtendedMarket {
    fn base(&mut self) -> &mut Market {
        &mut self.base
    }

    fn command(&mut self, instrument: usize) -> Command {
        match self.base.random.below(470) {
            0..150 => self.order_with_options(instrument),
            150..270 => self.order_list(instrument),
            270..300 => self.cancel_list(),
            300..350 => self.replace(),
            350..352 => self.mass_cancel(),
            // More orders that trade.
            352..380 => self.base.new_order(instrument, OrderKind::Market),
            380..386 => self.reuse_client_order_id(instrument),
            400.. => self.modify(),
            _ => self.base.new_order(instrument, OrderKind::Limit),
        }
    }

    fn replacement_terms(&mut self, request: &mut OrderRequest) -> OrderTerms {
        self.maybe_options(request)
    }

    fn spoil_own(&mut self, command: &mut Command, number: u64, id: u32, order: OrderId) {
        let choice = self.base.random.below(8);
        match command {
            Command::NewOrderWithTerms(it) => match choice {
                0..4 => self.spoil_options(&mut it.terms, number),
                _ => self.base.spoil_request(&mut it.request, number, id),
            },
            Command::ReplaceOrder(it) => match choice {
                0 => it.instrument = InstrumentId(id),
                1 => it.account = AccountId(id),
                2 | 3 => it.order = order,
                4 | 5 => it.price = Price(number),
                _ => it.quantity = Quantity(number),
            },
            Command::ModifyOrder(it) => match choice {
                0 => it.instrument = InstrumentId(id),
                1 => it.account = AccountId(id),
                2 => it.order = order,
                3 => it.new_client_order_id = ClientOrderId::EMPTY,
                4 | 5 => it.price = Price(number),
                _ => it.quantity = Quantity(number),
            },
            Command::MassCancel(it) => match choice {
                0..4 => it.account = AccountId(id),
                _ => it.instrument = InstrumentId(id),
            },
            Command::CancelOrderList(it) => match choice {
                0 => it.instrument = InstrumentId(id),
                1 => it.account = AccountId(id),
                2 | 3 => it.list = OrderListId(number),
                4 | 5 => it.list_client_order_id = text("another"),
                _ => it.list_client_order_id = ClientOrderId::EMPTY,
            },
            Command::NewOrderList(it) => self.spoil_list(it, number, id),
            _ => {}
        }
    }
}

impl ExtendedMarket {
    pub(crate) fn new(base: Market) -> ExtendedMarket {
        ExtendedMarket { base, lists: Vec::new(), done: None }
    }

    /// An order that reuses the client order id of a closed one.
    fn reuse_client_order_id(&mut self, instrument: usize) -> Command {
        let command = self.base.new_order(instrument, OrderKind::Limit);
        match (command, self.base.closed) {
            (Command::NewOrder(mut new), Some(closed)) => {
                let TrackedOrder { account, client_order_id, .. } = closed;
                (new.request.account, new.request.client_order_id) = (account, client_order_id);
                new.request.instrument = closed.instrument;
                new.into()
            }
            (other, _) => other,
        }
    }

    pub(crate) fn observe(&mut self, event: &Event) {
        self.base.observe(event);
        match event {
            Event::OrderAcceptedWithTerms(it)
                if self.base.is_own(it.request.account, it.request.instrument) =>
            {
                self.base.remember(it.order, &it.request);
            }
            Event::OrderActivated(it) => {
                self.base.change(it.order, |open| open.quantity = it.quantity)
            }
            Event::OrderReplaced(it) => {
                self.base
                    .change(it.order, |open| (open.price, open.quantity) = (it.price, it.quantity));
            }
            Event::OrderRenamed(it) => {
                self.base.change(it.order, |open| open.client_order_id = it.client_order_id);
            }
            Event::OrderListAccepted(it)
                if self.base.is_own(it.account, it.instrument) && self.lists.len() < OPEN_MAX =>
            {
                self.lists.push(OpenList {
                    list: it.list,
                    account: it.account,
                    instrument: it.instrument,
                    client_order_id: it.list_client_order_id,
                });
            }
            Event::OrderListDone(it) => {
                if let Some(at) = self.lists.iter().position(|open| open.list == it.list) {
                    self.done = Some(self.lists.remove(at));
                }
            }
            _ => {}
        }
    }

    // Order options.

    /// Adds order options that fit the order's kind, and clears the fields that conflict with them.
    fn add_options(&mut self, request: &mut OrderRequest) -> OrderTerms {
        let mut terms = OrderTerms::NONE;
        let kind = request.kind;
        let is_pegged =
            kind.is_limit() && self.base.random.one_in(if kind.is_contingent() { 2 } else { 3 });
        if kind.is_contingent() && !self.base.random.one_in(3) {
            // A few ticks on most instruments, and a tiny fraction of a tick on others.
            terms.trailing_delta = self.base.random.pick(&[1, 5, 20, 100, 300, 1_000]);
            if self.base.random.one_in(2) {
                request.stop_price = Price::ZERO;
            }
        }
        if is_pegged {
            let is_maker = kind == OrderKind::LimitMaker;
            let is_primary = is_maker || self.base.random.one_in(2);
            terms.peg = if is_primary { PegPrice::Primary } else { PegPrice::Market };
            terms.peg_level = self.base.random.pick(&[0, 0, 0, 1, 2, 7]);
            if is_primary && kind == OrderKind::Limit {
                request.time_in_force = TimeInForce::Gtc;
            }
            if !self.base.random.one_in(4) {
                request.price = Price::ZERO;
            }
        }
        let can_hide = kind.is_limit() && request.time_in_force == TimeInForce::Gtc;
        if can_hide && (!is_pegged || self.base.random.one_in(3)) {
            terms.iceberg = self.part_of(request.instrument, request.quantity);
        }
        terms
    }

    /// Between a tenth and all of the quantity, as a multiple of the step size.
    fn part_of(&mut self, instrument: InstrumentId, quantity: Quantity) -> Quantity {
        let step = template_of(instrument.0 - 1).step;
        let steps = quantity.0 / step;
        let part = steps / 10 + self.base.random.below(steps.max(1) / 3 + 1) + 1;
        Quantity(part.min(steps.max(1)) * step)
    }

    fn order_with_options(&mut self, instrument: usize) -> Command {
        let kind = self.base.random.pick(&[
            OrderKind::Limit,
            OrderKind::Limit,
            OrderKind::Limit,
            OrderKind::LimitMaker,
            OrderKind::StopLoss,
            OrderKind::StopLossLimit,
            OrderKind::StopLossLimit,
            OrderKind::TakeProfit,
            OrderKind::TakeProfitLimit,
            OrderKind::TakeProfitLimit,
        ]);
        let mut request = self.base.request(instrument, kind);
        let terms = self.add_options(&mut request);
        let dry_run = self.base.random.one_in(40);
        NewOrderWithTerms { envelope: Envelope::INTERNAL, request, terms, dry_run }.into()
    }

    fn replace(&mut self) -> Command {
        let TrackedOrder { order, account, instrument, quantity, .. } = self.base.some_open();
        let at = instrument.0 as usize - 1;
        let quantity = match self.base.random.one_in(2) {
            true => quantity,
            false => self.base.quantity(at),
        };
        let ticks = self.base.random.below(41) as i64 - 20;
        let price = self.base.price(at, ticks);
        let envelope = Envelope::INTERNAL;
        ReplaceOrder { envelope, account, instrument, order, price, quantity }.into()
    }

    fn modify(&mut self) -> Command {
        let open = self.base.some_open();
        let TrackedOrder { order, account, instrument, client_order_id, .. } = open;
        let at = instrument.0 as usize - 1;
        let quantity = match self.base.random.below(3) {
            0 => open.quantity,
            1 => self.part_of(instrument, open.quantity),
            _ => self.base.quantity(at),
        };
        let ticks = self.base.random.below(41) as i64 - 20;
        let by_id = self.base.random.one_in(2);
        ModifyOrder {
            envelope: Envelope::INTERNAL,
            account,
            instrument,
            order: if by_id { order } else { OrderId::NONE },
            client_order_id: if by_id { ClientOrderId::EMPTY } else { client_order_id },
            new_client_order_id: match self.base.random.below(16) {
                0 | 1 => client_order_id,
                2 => self.base.some_open().client_order_id,
                3 => self.base.closed.map_or(ClientOrderId::EMPTY, |it| it.client_order_id),
                _ => self.base.client_order_id(),
            },
            price: if self.base.random.one_in(2) { open.price } else { self.base.price(at, ticks) },
            quantity,
        }
        .into()
    }

    fn mass_cancel(&mut self) -> Command {
        let account = match self.base.random.one_in(16) {
            true => AccountId::NONE,
            false => self.base.account(),
        };
        let instrument = match self.base.random.one_in(4) {
            true => InstrumentId::NONE,
            false => {
                InstrumentId(self.base.random.below(self.base.shape.instruments.into()) as u32 + 1)
            }
        };
        let cause = self.base.random.pick(MassCancelCause::ALL);
        MassCancel { envelope: Envelope::INTERNAL, account, instrument, cause }.into()
    }

    // Lists.

    fn order_list(&mut self, instrument: usize) -> Command {
        let kind = self.base.random.pick(OrderListKind::ALL);
        let account = self.base.account();
        let mut orders = [ListedOrder::EMPTY; LISTED_ORDERS_MAX];
        let mut used = 0;
        let mut side = self.base.random.pick(Side::ALL);
        if kind.has_working_order() {
            orders[0] = self.working(instrument, if kind.pays() { Side::Buy } else { side });
            side = if kind.pays() || self.base.random.one_in(2) { Side::Sell } else { Side::Buy };
            used = 1;
        }
        match kind.has_pair() {
            true => {
                let [first, second] = self.pair(instrument, side);
                (orders[used], orders[used + 1]) = (first, second);
                used += 2;
            }
            false => {
                orders[used] = self.pending(instrument, side);
                used += 1;
            }
        }
        let list_client_order_id = self.base.client_order_id();
        let pays = kind.pays();
        for (at, order) in orders[..used].iter_mut().enumerate() {
            order.request.account = account;
            order.request.client_order_id = text(&format!("{list_client_order_id}.{at}"));
            if pays && at > 0 {
                order.request.quantity = Quantity::ZERO;
            }
        }
        NewOrderList {
            envelope: Envelope::INTERNAL,
            account,
            instrument: InstrumentId(instrument as u32 + 1),
            kind,
            list_client_order_id,
            orders,
        }
        .into()
    }

    fn maybe_options(&mut self, request: &mut OrderRequest) -> OrderTerms {
        match self.base.random.one_in(3) {
            true => self.add_options(request),
            false => OrderTerms::NONE,
        }
    }

    /// Half of them trade at once.
    fn working(&mut self, instrument: usize, side: Side) -> ListedOrder {
        let kind =
            if self.base.random.one_in(6) { OrderKind::LimitMaker } else { OrderKind::Limit };
        let mut request = self.base.request(instrument, kind);
        request.side = side;
        let better = if side == Side::Buy { 1 } else { -1 };
        let distance = self.base.random.below(8) as i64;
        let crosses = kind == OrderKind::Limit && self.base.random.one_in(2);
        let ticks = if crosses { 2 + distance } else { -1 - distance };
        request.price = self.base.price(instrument, better * ticks);
        let terms = match self.base.random.one_in(6) {
            true => self.add_options(&mut request),
            false => OrderTerms::NONE,
        };
        ListedOrder { request, terms }
    }

    /// Any kind of order except by quote quantity.
    fn pending(&mut self, instrument: usize, side: Side) -> ListedOrder {
        let kind = self.base.random.pick(OrderKind::ALL);
        let mut request = self.base.request(instrument, kind);
        if request.quantity_unit == QuantityUnit::Quote {
            request.quantity_unit = QuantityUnit::Base;
            request.quantity = self.base.quantity(instrument);
        }
        if request.side != side {
            // Mirror the prices around the mid price.
            let middle = self.base.price(instrument, 0).0;
            let turned = |price: Price| Price((2 * middle).saturating_sub(price.0));
            request.side = side;
            if !request.price.is_zero() {
                request.price = turned(request.price);
            }
            if !request.stop_price.is_zero() {
                request.stop_price = turned(request.stop_price);
            }
        }
        let terms = self.maybe_options(&mut request);
        ListedOrder { request, terms }
    }

    /// A stop-loss on one side of the mid price, and another kind of order on the other side.
    fn pair(&mut self, instrument: usize, side: Side) -> [ListedOrder; 2] {
        let first = self.base.random.pick(&[OrderKind::StopLoss, OrderKind::StopLossLimit]);
        let second = self.base.random.pick(&[
            OrderKind::LimitMaker,
            OrderKind::LimitMaker,
            OrderKind::TakeProfit,
            OrderKind::TakeProfitLimit,
        ]);
        // The direction in which prices get worse for this side.
        let worse = if side == Side::Buy { 1 } else { -1 };
        let quantity = self.base.quantity(instrument);
        [(first, worse), (second, -worse)].map(|(kind, direction)| {
            let mut request = self.base.request(instrument, kind);
            (request.side, request.quantity) = (side, quantity);
            let ticks = direction * (2 + self.base.random.below(12) as i64);
            if kind.is_contingent() {
                request.stop_price = self.base.price(instrument, ticks);
            }
            if kind.is_limit() {
                let slack =
                    if kind.is_contingent() { self.base.random.below(9) as i64 - 4 } else { 0 };
                request.price = self.base.price(instrument, ticks + slack);
            }
            let terms = self.maybe_options(&mut request);
            ListedOrder { request, terms }
        })
    }

    fn cancel_list(&mut self) -> Command {
        let nothing = OpenList {
            list: OrderListId(1),
            account: self.base.account(),
            instrument: InstrumentId(1),
            client_order_id: text("no-list-is-open"),
        };
        let at = self.base.random.below(self.lists.len().max(1) as u64) as usize;
        let open = self.lists.get(at).copied().unwrap_or(nothing);
        let by_id = !self.base.random.one_in(3);
        let by_name = !by_id || self.base.random.one_in(3);
        CancelOrderList {
            envelope: Envelope::INTERNAL,
            account: open.account,
            instrument: open.instrument,
            list: if by_id { open.list } else { OrderListId::NONE },
            list_client_order_id: if by_name { open.client_order_id } else { ClientOrderId::EMPTY },
            cancel_client_order_id: match self.base.random.one_in(2) {
                true => self.base.client_order_id(),
                false => ClientOrderId::EMPTY,
            },
        }
        .into()
    }

    // Bad commands.

    fn spoil_options(&mut self, terms: &mut OrderTerms, number: u64) {
        match self.base.random.below(8) {
            0 => terms.iceberg = Quantity(number),
            1 => terms.iceberg = Quantity(terms.iceberg.0 + 1),
            2 => terms.iceberg = Quantity(terms.iceberg.0.saturating_mul(50)),
            3 => terms.trailing_delta = number as u32,
            4 => {
                terms.trailing_delta = self.base.random.pick(&[1, 9_999, 10_000, 20_000, u32::MAX])
            }
            5 => terms.peg = self.base.random.pick(PegPrice::ALL),
            6 => terms.peg_level = self.base.random.pick(&[3, 50, 100, 101, 255]),
            _ => (terms.peg, terms.peg_level) = (PegPrice::Market, 0),
        }
    }

    fn spoil_list(&mut self, list: &mut NewOrderList, number: u64, id: u32) {
        let at = self.base.random.below(LISTED_ORDERS_MAX as u64) as usize;
        let other = self.base.random.below(LISTED_ORDERS_MAX as u64) as usize;
        let name = list.orders[other].request.client_order_id;
        let price = list.orders[other].request.price;
        let listed = &mut list.orders[at];
        match self.base.random.below(18) {
            0 => list.instrument = InstrumentId(id),
            1 => list.account = AccountId(id),
            2 => list.list_client_order_id = ClientOrderId::EMPTY,
            3..6 => {
                let known = match self.base.random.one_in(2) {
                    true => self.done,
                    false => self.lists.last().copied(),
                };
                if let Some(known) = known {
                    (list.account, list.instrument) = (known.account, known.instrument);
                    list.list_client_order_id = known.client_order_id;
                    for order in &mut list.orders[..list.kind.orders()] {
                        order.request.account = known.account;
                        order.request.instrument = known.instrument;
                    }
                }
            }
            6 => list.kind = self.base.random.pick(OrderListKind::ALL),
            7 => listed.request.side = listed.request.side.opposite(),
            8 => listed.request.quantity = Quantity(listed.request.quantity.0 + 1),
            9 => listed.request.client_order_id = name,
            10 => listed.request.kind = self.base.random.pick(OrderKind::ALL),
            11 => listed.request.price = price,
            12 => listed.request.stop_price = price,
            13 => *listed = ListedOrder::EMPTY,
            14 => self.spoil_options(&mut listed.terms, number),
            _ => self.base.spoil_request(&mut listed.request, number, id),
        }
    }
}
