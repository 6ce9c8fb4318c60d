//! The values that a failed check compared, as far as they are available: filters, balances, prices, counts.

use engine::{Engine, OpenOrder};
use protocol::command::OrderRequest;
use protocol::futures::{ALGO_ORDERS_MAX, MarginLacked};
use protocol::instrument::LotSize;
use protocol::*;

use super::book::within_limit;
use super::checks::RequestedOrder;
use super::facts::{VenueFacts, short};
use crate::point_in_time::utc;

type Values = Vec<(&'static str, String)>;

/// The state in which the values of a rejection are looked up. The engine is as it was when the check failed,
/// because a rejected command changes nothing.
pub(super) struct RejectionContext<'a> {
    pub(super) requested: &'a RequestedOrder,
    pub(super) envelope: &'a Envelope,
    /// The events of the rejected command.
    pub(super) events: &'a [Event],
    pub(super) engine: &'a Engine,
    pub(super) facts: &'a VenueFacts,
}

impl RejectionContext<'_> {
    /// Names and values, as they appear in messages.
    pub(super) fn values(&self, reason: RejectReason) -> Values {
        let it = &self.requested.request;
        match reason {
            RejectReason::DeadlinePassed => vec![
                ("deadline", utc(self.envelope.deadline)),
                ("stored time", utc(self.engine.now())),
            ],
            RejectReason::StaleIncarnation | RejectReason::NumberGap => {
                let Origin { node, slot, incarnation, number } = self.envelope.origin;
                vec![
                    ("slot", format!("{node}.{slot}")),
                    ("incarnation", incarnation.to_string()),
                    ("number", number.to_string()),
                ]
            }
            RejectReason::UnknownInstrument => vec![("instrument", it.instrument.to_string())],
            RejectReason::UnknownAccount => vec![("account", it.account.to_string())],
            RejectReason::KillSwitch => {
                let whose = self.facts.kill_switch(it.account).unwrap_or("unknown");
                vec![("engaged", whose.to_owned())]
            }
            RejectReason::InvalidPrice => vec![("price", short(it.price))],
            RejectReason::InvalidQuantity => vec![("quantity", short(it.quantity))],
            RejectReason::InvalidStopPrice => vec![("stop price", short(it.stop_price))],
            RejectReason::DailyPriceLimit => {
                let mut values = vec![("price", short(it.price))];
                if let Some(day) = self.facts.instrument(it.instrument).and_then(|found| found.day)
                {
                    values.push(("min", short(day.lowest_price)));
                    values.push(("max", short(day.highest_price)));
                }
                values
            }
            RejectReason::MarketClosed => {
                let status = self.facts.definition(it.instrument).map(|it| it.status);
                status.into_iter().map(|status| ("status", status.to_string())).collect()
            }
            RejectReason::NoPegPrice => self.peg(it),
            RejectReason::WouldMatchImmediately => self.best_opposite(it),
            RejectReason::WouldNotFill => self.available(it),
            RejectReason::WouldTriggerImmediately => {
                let mut values = vec![("stop price", short(it.stop_price))];
                values.extend(self.last(it));
                values.extend(self.facts.mark(it.instrument).map(|it| ("mark price", short(it))));
                values
            }
            RejectReason::InsufficientMargin => self.margin(),
            RejectReason::DuplicateClientOrderId => self.duplicate(it),
            RejectReason::InsufficientBalance => self.funds(it),
            RejectReason::InitialMargin => self.initial_margin(it),
            RejectReason::NotBorrowable => self.shares_to_borrow(it),
            RejectReason::OrderNotionalLimit
            | RejectReason::OpenOrdersLimit
            | RejectReason::DayQuantityLimit
            | RejectReason::PriceCollar => self.risk(it, reason),
            RejectReason::MaxNumAlgoOrders if self.requested.contract.is_some() => {
                vec![("bound", ALGO_ORDERS_MAX.to_string())]
            }
            RejectReason::PositionTooLarge
            | RejectReason::NothingToReduce
            | RejectReason::PositionCovered => self.contract_position(it),
            RejectReason::MaxNumOrders
            | RejectReason::MaxNumAlgoOrders
            | RejectReason::MaxNumIcebergOrders
            | RejectReason::ExchangeMaxNumOrders
            | RejectReason::ExchangeMaxNumAlgoOrders
            | RejectReason::ExchangeMaxNumIcebergOrders => self.counts(it, reason),
            _ => self.of_definition(it, reason),
        }
    }

    /// The values of the checks against the instrument's definition.
    fn of_definition(&self, it: &OrderRequest, reason: RejectReason) -> Values {
        let Some(definition) = self.facts.definition(it.instrument) else { return Vec::new() };
        let filters = &definition.filters;
        match reason {
            RejectReason::OrderKindNotAllowed => {
                let kinds =
                    OrderKind::ALL.iter().filter(|kind| kind.bit() & definition.order_kinds != 0);
                let allowed: Vec<_> = kinds.map(|kind| kind.as_str()).collect();
                vec![("type", it.kind.to_string()), ("allowed", allowed.join(" "))]
            }
            RejectReason::StpModeNotAllowed => {
                let allowed = definition.allowed_stp_modes;
                let modes = StpMode::ALL.iter().filter(|mode| mode.bit() & allowed != 0);
                let allowed: Vec<_> = modes.map(|mode| mode.as_str()).collect();
                vec![("mode", it.stp_mode.to_string()), ("allowed", allowed.join(" "))]
            }
            RejectReason::PriceFilter => {
                let mut values = vec![("price", short(it.price))];
                if it.kind.is_contingent() {
                    values.push(("stop price", short(it.stop_price)));
                }
                let grid = &filters.price;
                values.push(("min", short(grid.min)));
                values.push(("max", short(grid.max)));
                values.push(("tick", short(grid.tick)));
                values
            }
            RejectReason::LotSize => self.lot(it, &filters.lot_size),
            RejectReason::MarketLotSize => self.lot(it, &filters.market_lot_size),
            RejectReason::PercentPrice
            | RejectReason::PriceAboveMarkLimit
            | RejectReason::PriceBelowMarkLimit => {
                let band = &filters.percent_price;
                let bounds = (band.multiplier_up, band.multiplier_down);
                self.percent(it, bounds, band.average_minutes)
            }
            RejectReason::PercentPriceBySide => {
                let band = &filters.percent_price_by_side;
                let bounds = match it.side {
                    Side::Buy => (band.bid_multiplier_up, band.bid_multiplier_down),
                    Side::Sell => (band.ask_multiplier_up, band.ask_multiplier_down),
                };
                self.percent(it, bounds, band.average_minutes)
            }
            RejectReason::MinNotional => {
                let rule = &filters.min_notional;
                let mut values = self.notional(it, rule.average_minutes);
                values.push(("min", short(rule.min)));
                values
            }
            RejectReason::Notional => {
                let rule = &filters.notional;
                let mut values = self.notional(it, rule.average_minutes);
                values.push(("min", short(rule.min)));
                values.push(("max", short(rule.max)));
                values
            }
            RejectReason::MaxPosition => self.position(it, filters.max_position),
            RejectReason::IcebergParts => vec![
                ("quantity", short(it.quantity)),
                ("shown", short(self.requested.terms.iceberg)),
                ("parts allowed", filters.iceberg_parts.to_string()),
            ],
            RejectReason::IcebergExceedsQuantity => {
                vec![
                    ("quantity", short(it.quantity)),
                    ("shown", short(self.requested.terms.iceberg)),
                ]
            }
            RejectReason::TrailingDelta => {
                let rule = &filters.trailing_delta;
                let (min, max) = match it.kind.fires_on_rise(it.side) {
                    true => (rule.min_above, rule.max_above),
                    false => (rule.min_below, rule.max_below),
                };
                let delta = self.requested.terms.trailing_delta;
                let numbers = [("delta", delta), ("min", min), ("max", max)];
                numbers.map(|(name, number)| (name, number.to_string())).into()
            }
            _ => Vec::new(),
        }
    }

    /// The order's position, and the largest notional that its leverage allows.
    fn contract_position(&self, it: &OrderRequest) -> Values {
        let own = (it.account, it.instrument, self.requested.contract.map(|it| it.position_side));
        let mut positions = self.engine.positions().into_iter();
        let open = positions.find(|it| (it.account, it.instrument, Some(it.position_side)) == own);
        let held = open.map_or(Amount::ZERO, |it| it.position.quantity);
        let mut values = vec![("quantity", short(it.quantity)), ("position", short(held))];
        if let Some((contract, _)) = self.facts.contracts.get(&it.instrument) {
            let leverage = self.chosen_leverage(it).unwrap_or_else(|| contract.default_leverage());
            values.push(("leverage", leverage.to_string()));
            values.push(("largest notional", short(contract.notional_max(leverage))));
        }
        values
    }

    fn chosen_leverage(&self, order: &OrderRequest) -> Option<u16> {
        let mut events = Vec::new();
        self.engine.describe_positions(&mut events);
        events.iter().find_map(|event| match event {
            Event::PositionSettingsSet(it)
                if (it.account, it.instrument) == (order.account, order.instrument) =>
            {
                Some(it.leverage)
            }
            _ => None,
        })
    }

    fn margin(&self) -> Values {
        let lacked = self.events.iter().find_map(|event| match event {
            Event::MarginLacked(it) => Some(*it),
            _ => None,
        });
        let Some(MarginLacked { instrument, available, margin, open_loss, .. }) = lacked else {
            return Vec::new();
        };
        let wallet = self.facts.paying(instrument, Side::Buy);
        let mut values = vec![
            ("available", self.facts.money(available, wallet)),
            ("margin", short(margin)),
            ("open loss", short(open_loss)),
        ];
        values.extend(self.facts.mark(instrument).map(|mark| ("mark price", short(mark))));
        values
    }

    fn lot(&self, it: &OrderRequest, rule: &LotSize) -> Values {
        let mut values = vec![("quantity", short(it.quantity))];
        if !self.requested.terms.iceberg.is_zero() {
            values.push(("shown", short(self.requested.terms.iceberg)));
        }
        values.push(("min", short(rule.min)));
        values.push(("max", short(rule.max)));
        values.push(("step", short(rule.step)));
        values
    }

    fn percent(&self, it: &OrderRequest, (up, down): (u64, u64), minutes: u32) -> Values {
        let mut values = vec![("price", short(it.price))];
        let price = self.facts.filter_price(it.instrument, minutes, self.engine.now());
        values.extend(price.map(|price| ("filter price", short(price))));
        values.push(("times at most", short(Price(up))));
        values.push(("times at least", short(Price(down))));
        values
    }

    fn notional(&self, it: &OrderRequest, minutes: u32) -> Values {
        let price = match (it.kind.is_limit(), it.quantity_unit) {
            (true, _) => Some(it.price),
            (false, QuantityUnit::Quote) => return vec![("quote quantity", short(it.quantity))],
            (false, QuantityUnit::Base) => {
                self.facts.filter_price(it.instrument, minutes, self.engine.now())
            }
        };
        let mut values = Values::new();
        if let Some(price) = price {
            values.push(("price", short(price)));
            values.push(("notional", short(notional(price, it.quantity))));
        }
        values.push(("quantity", short(it.quantity)));
        values
    }

    fn open_orders(&self, it: &OrderRequest) -> impl Iterator<Item = OpenOrder> {
        let account = it.account;
        self.engine.open_orders().into_iter().filter(move |open| open.request.account == account)
    }

    fn position(&self, it: &OrderRequest, max: Amount) -> Values {
        let base = self.facts.paying(it.instrument, Side::Sell);
        let (free, locked) = self.engine.balance(it.account, base);
        let buys = |open: &OpenOrder| {
            open.request.instrument == it.instrument && open.request.side == Side::Buy
        };
        let open = self.open_orders(it).filter(buys).map(|open| Amount::from(open.remaining));
        vec![
            ("held", short(free + locked)),
            ("open to buy", short(open.fold(Amount::ZERO, |sum, open| sum + open))),
            ("quantity", short(it.quantity)),
            ("max", short(max)),
        ]
    }

    fn counts(&self, it: &OrderRequest, reason: RejectReason) -> Values {
        let filters = self.facts.definition(it.instrument).map(|definition| definition.filters);
        let filters = filters.unwrap_or_default();
        let limits = &self.facts.limits;
        let bound = match reason {
            RejectReason::MaxNumOrders => filters.max_num_orders,
            RejectReason::MaxNumAlgoOrders => filters.max_num_algo_orders,
            RejectReason::MaxNumIcebergOrders => filters.max_num_iceberg_orders,
            RejectReason::ExchangeMaxNumOrders => limits.open_orders_max,
            RejectReason::ExchangeMaxNumAlgoOrders => limits.algo_orders_max,
            _ => limits.iceberg_orders_max,
        };
        let mut values = vec![("bound", bound.to_string())];
        match reason {
            RejectReason::MaxNumOrders => {
                let open = self.open_orders(it);
                let open = open.filter(|open| open.request.instrument == it.instrument).count();
                values.push(("open", open.to_string()));
            }
            RejectReason::ExchangeMaxNumOrders => {
                values.push(("open", self.open_orders(it).count().to_string()));
            }
            _ => {}
        }
        values
    }

    fn risk(&self, it: &OrderRequest, reason: RejectReason) -> Values {
        let Some(limits) = self.facts.risk(it.account, it.instrument) else { return Vec::new() };
        match reason {
            RejectReason::OrderNotionalLimit => {
                let mut values = self.notional(it, 0);
                values.push(("limit", short(limits.order_notional_max)));
                values
            }
            RejectReason::OpenOrdersLimit => vec![
                ("open of the account", self.open_orders(it).count().to_string()),
                ("limit", limits.open_orders_max.to_string()),
            ],
            RejectReason::DayQuantityLimit => vec![
                ("quantity", short(it.quantity)),
                ("limit of a day", short(limits.day_quantity_max)),
            ],
            _ => {
                let mut values = vec![("price", short(it.price))];
                values.extend(self.last(it));
                values.push(("collar", short(Price(limits.collar))));
                values
            }
        }
    }

    fn last(&self, it: &OrderRequest) -> Option<(&'static str, String)> {
        self.facts.last(it.instrument).map(|last| ("last price", short(last)))
    }

    fn best_opposite(&self, it: &OrderRequest) -> Values {
        let book = self.engine.order_book(it.instrument);
        let best = book.and_then(|book| book.public_levels(it.side.opposite()).next());
        let mut values = vec![("price", short(it.price))];
        let name = match it.side {
            Side::Buy => "best ask",
            Side::Sell => "best bid",
        };
        values.extend(best.map(|level| (name, short(level.price))));
        values
    }

    fn available(&self, order: &OrderRequest) -> Values {
        let mut values = self.best_opposite(order);
        values.push(("quantity", short(order.quantity)));
        // An order that takes its price from the book has none in its request.
        let book = self.engine.order_book(order.instrument).filter(|_| !order.price.is_zero());
        let within = book.map(|book| within_limit(&book, order.side, order.price));
        values.extend(within.map(|within| ("available", short(within))));
        values
    }

    fn peg(&self, it: &OrderRequest) -> Values {
        let terms = &self.requested.terms;
        let side = match terms.peg {
            PegPrice::Primary => it.side,
            _ => it.side.opposite(),
        };
        let book = self.engine.order_book(it.instrument);
        let levels = book.map_or(0, |book| book.public_levels(side).count());
        vec![("levels there", levels.to_string()), ("levels deep", terms.peg_level.to_string())]
    }

    fn duplicate(&self, it: &OrderRequest) -> Values {
        let is_it = |open: &OpenOrder| {
            open.request.instrument == it.instrument
                && open.request.client_order_id == it.client_order_id
        };
        if let Some(open) = self.open_orders(it).find(is_it) {
            return vec![("open order", format!("#{}", open.order))];
        }
        let closed =
            self.engine.client_id_closed_at(it.account, it.instrument, &it.client_order_id);
        closed.into_iter().map(|closed| ("its order closed", utc(closed))).collect()
    }

    fn funds(&self, it: &OrderRequest) -> Values {
        let asset = self.facts.paying(it.instrument, it.side);
        let (free, locked) = self.engine.balance(it.account, asset);
        let mut values = vec![("free", self.facts.money(free, asset))];
        if !locked.is_zero() {
            values.push(("locked", short(locked)));
        }
        let borrowed = self.engine.borrowed(it.account, asset);
        if !borrowed.is_zero() {
            values.push(("borrowed", short(borrowed)));
        }
        let need = match (it.side, it.quantity_unit, it.kind.is_limit()) {
            (_, QuantityUnit::Quote, _) if it.side == Side::Sell => None,
            (Side::Sell, ..) | (_, QuantityUnit::Quote, _) => Some(it.quantity.into()),
            (Side::Buy, _, true) => Some(notional(it.price, it.quantity)),
            (Side::Buy, _, false) => {
                let pays = self.market_buy_cost(it);
                let commission = self.engine.commission_to_cover(it, pays);
                values.push(("the book would take", short(pays + commission)));
                None
            }
        };
        if let Some(need) = need {
            let commission = self.engine.commission_to_cover(it, need);
            values.push(("needed", short(need + commission)));
            if !commission.is_zero() {
                values.push(("of which commission", short(commission)));
            }
        }
        values
    }

    fn initial_margin(&self, order: &OrderRequest) -> Values {
        let Some(margin) = self.engine.margin_with_order(order) else { return Vec::new() };
        let rates = self.engine.margin_rates();
        let currency = self.facts.paying(order.instrument, Side::Buy);
        let mut values = vec![
            ("equity", self.facts.money(margin.equity(), currency)),
            ("cash", short(margin.cash)),
            ("long value", short(margin.long_value)),
            ("short value", short(margin.short_value)),
            ("initial rate", short(Amount(rates.initial.into()))),
        ];
        // The price that a peg had is not known here.
        if self.requested.terms.peg == PegPrice::None {
            values.push(("value with this and the open orders", short(margin.exposure)));
            values.push(("initial margin", short(margin.initial_margin(&rates))));
        }
        values
    }

    fn shares_to_borrow(&self, order: &OrderRequest) -> Values {
        let OrderRequest { account, instrument, .. } = *order;
        let shares = self.facts.paying(instrument, Side::Sell);
        let mut values =
            vec![("free", self.facts.money(self.engine.balance(account, shares).0, shares))];
        if order.quantity_unit == QuantityUnit::Base {
            values.push(("needed", short(order.quantity)));
        }
        let mut loans = Vec::new();
        self.engine.describe_loans(&mut loans);
        let mut lent = Amount::ZERO;
        for event in &loans {
            match event {
                Event::LoanChanged(loan) if loan.asset == shares => lent += loan.borrowed,
                Event::BuyInSet(buy_in)
                    if (buy_in.account, buy_in.instrument) == (account, instrument) =>
                {
                    values.push(("pending buy-in", buy_in.cause.as_str().to_owned()));
                }
                _ => {}
            }
        }
        values.push(("lent to all accounts", short(lent)));
        let terms = self.facts.lending_terms.get(&instrument);
        if let Some(terms) = terms.filter(|terms| terms.borrowable != Quantity::MAX) {
            values.push(("borrowable", short(terms.borrowable)));
        }
        if self.facts.last(instrument).is_none() {
            values.push(("last price", "none".to_owned()));
        }
        values
    }

    /// The amount that a market order to buy would pay for the visible orders in the book.
    fn market_buy_cost(&self, it: &OrderRequest) -> Amount {
        let Some(book) = self.engine.order_book(it.instrument) else { return Amount::ZERO };
        let (mut rest, mut pays) = (Amount::from(it.quantity), Amount::ZERO);
        for level in book.public_levels(it.side.opposite()) {
            let taken = rest.min(level.quantity);
            let taken = Quantity(u64::try_from(taken.0).unwrap_or(Quantity::MAX.0));
            pays += notional(level.price, taken);
            rest -= taken.into();
            if rest <= Amount::ZERO {
                break;
            }
        }
        pays
    }
}
