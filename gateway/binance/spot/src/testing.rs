//! A fixture for unit tests: a venue with one instrument and one account, built from hand-made events.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::options::{Options, OutboxLimits};
use gateway_core::state::{Apis, ViewCore, Views, publish_event};
use gateway_core::testing::wire::drain;
pub(crate) use gateway_core::testing::{ALICE, INSTRUMENT, NOW};
use gateway_core::testing::{FakeLink, host, shared};
use gateway_core::wire::outbox::Outbox;
use protocol::command::{AccountName, OrderRequest, OrderTerms, account_permission};
use protocol::event::*;
use protocol::instrument::{AssetName, Symbol};
use protocol::*;
use serde_json::Value;

use crate::expect::Expect;
use crate::listen_keys::ListenKeyStreams;
use crate::responses::ResponseBuilder;
use crate::users::{Filter, Listener, Wrapper};

pub(crate) fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).unwrap()
}

/// Views that get commands one by one, with a subscriber to Alice's user data.
pub(crate) struct Venue {
    pub(crate) views: Views,
    apis: Apis,
    began: CommandBegan,
    result_events: Vec<Event>,
    outbox: Arc<Outbox>,
}

impl Venue {
    pub(crate) fn new() -> Venue {
        Venue::keeping(100)
    }

    pub(crate) fn keeping(closed_orders_max: usize) -> Venue {
        let options = Options { closed_orders_max, ..Options::default() };
        let outbox = OutboxLimits { messages_max: 999, bytes_max: 999_999 };
        let mut venue = Venue {
            views: Views::new(&options, host()),
            apis: Apis::default(),
            began: CommandBegan {
                sequence: Sequence(0),
                stamp: NOW,
                origin: Origin::default(),
                session: 0,
                request: 0,
                kind: 0,
            },
            result_events: Vec::new(),
            outbox: Arc::new(Outbox::new(outbox)),
        };
        let spot = venue.apis.register(ListenKeyStreams::default(), &venue.views);
        let (base, quote) = (AssetName::new("LTC").unwrap(), AssetName::new("BTC").unwrap());
        let definition = InstrumentDefinition::open(Symbol::new("LTCBTC").unwrap(), base, quote);
        let (instrument, name) = (INSTRUMENT, AccountName::new("alice").unwrap());
        venue.command([
            AssetDefined { asset: AssetId(1), name: base }.into(),
            AssetDefined { asset: AssetId(2), name: quote }.into(),
            InstrumentDefined { instrument, base: AssetId(1), quote: AssetId(2), definition }
                .into(),
            AccountDefined {
                account: ALICE,
                name,
                trade_group: 0,
                permissions: account_permission::ALL,
            }
            .into(),
        ]);
        let listener = Listener {
            outbox: Arc::clone(&venue.outbox),
            connection: 1,
            wrap: Wrapper::Stream { name: "listenKey".into(), is_combined: false },
            unit: TimeUnit::Millisecond,
            key: ApiKey::EMPTY,
            sbe: None,
            is_of_logon: false,
            filter: Filter::default(),
        };
        spot.lock().users.subscribe(ALICE, listener).unwrap();
        venue
    }

    /// Redefines the instrument.
    pub(crate) fn define(&mut self, change: impl FnOnce(&mut InstrumentDefinition)) {
        let instrument = self.views.market.instrument(INSTRUMENT).unwrap();
        let (base, quote, mut definition) =
            (instrument.base, instrument.quote, instrument.definition);
        change(&mut definition);
        let instrument = INSTRUMENT;
        self.command([InstrumentDefined { instrument, base, quote, definition }.into()]);
    }

    /// Applies a command with these result events.
    pub(crate) fn command<const N: usize>(&mut self, result_events: [Event; N]) {
        self.command_then(result_events, []);
    }

    /// Applies a command with these result events and these follow-up events.
    pub(crate) fn command_then<const N: usize, const M: usize>(
        &mut self,
        result_events: [Event; N],
        consequences: [Event; M],
    ) {
        self.began.sequence = self.began.sequence.next();
        let (sequence, began) = (self.began.sequence, self.began);
        self.publish(&began.into(), &began);
        for event in &result_events {
            self.publish(event, &began);
        }
        self.publish(&CommandAnswered { sequence }.into(), &began);
        for event in &consequences {
            self.publish(event, &began);
        }
        self.result_events = result_events.to_vec();
    }

    fn publish(&mut self, event: &Event, began: &CommandBegan) {
        publish_event(&mut self.views, &mut self.apis.lock(), event, began);
    }

    /// Advances the time of later commands.
    pub(crate) fn wait_ms(&mut self, wait_ms: u64) {
        self.began.stamp.0 += wait_ms * MILLISECOND_NS;
    }

    /// Returns the response to the newest command.
    pub(crate) fn response(&self, expect: &Expect) -> Result<Value, ApiError> {
        let Views { accounts, market, sequence, .. } = &self.views;
        let (unit, sequence) = (TimeUnit::Millisecond, *sequence);
        let facts =
            ResponseBuilder { events: &self.result_events, accounts, market, unit, sequence };
        let mut json = Json::default();
        facts.write(expect, &mut json).map(|()| serde_json::from_slice(json.bytes()).unwrap())
    }

    /// Returns the user data events that Alice got since the last call.
    pub(crate) fn user_events(&mut self) -> Vec<Value> {
        self.apis.lock().end_command(&self.views);
        self.views.settle();
        let mut messages = Vec::new();
        drain(&self.outbox, &mut messages);
        messages.iter().map(|it| serde_json::from_str(it).unwrap()).collect()
    }

    pub(crate) fn core(self) -> ViewCore {
        ViewCore::new(
            Arc::new(shared(&Options::default())),
            self.views,
            Box::new(FakeLink::default()),
            0,
        )
    }
}

/// An order request, in integer units.
pub(crate) fn request(side: Side, kind: OrderKind, quantity: u64, name: &str) -> OrderRequest {
    OrderRequest {
        account: ALICE,
        instrument: INSTRUMENT,
        side,
        kind,
        quantity: Quantity(quantity * SCALE),
        client_order_id: text(name),
        ..OrderRequest::EMPTY
    }
}

/// The acceptance of an order with order options, or of an order of a list.
pub(crate) fn accepted(order: u64, request: OrderRequest) -> OrderAcceptedWithTerms {
    OrderAcceptedWithTerms {
        order: OrderId(order),
        execution: ExecutionId(order),
        request,
        terms: OrderTerms::NONE,
        pegged_price: Price::ZERO,
        list: OrderListId::NONE,
        is_pending: false,
    }
}

/// Closed by itself, with nothing executed.
pub(crate) fn closed(order: u64, status: OrderStatus, reason: CloseReason) -> OrderClosed {
    OrderClosed {
        order: OrderId(order),
        account: ALICE,
        instrument: INSTRUMENT,
        execution: ExecutionId(100 + order),
        status,
        reason,
        cumulative_quantity: Quantity::ZERO,
        cumulative_quote: Amount::ZERO,
        prevented_quantity: Quantity::ZERO,
        cancel_client_order_id: Text::EMPTY,
    }
}

pub(crate) fn list_accepted(list: u64, kind: OrderListKind, first: u64) -> OrderListAccepted {
    let mut orders = [OrderId::NONE; 3];
    for (entry, id) in orders.iter_mut().take(kind.orders()).zip(first..) {
        *entry = OrderId(id);
    }
    OrderListAccepted {
        list: OrderListId(list),
        account: ALICE,
        instrument: INSTRUMENT,
        kind,
        list_client_order_id: text(&format!("list-{list}")),
        orders,
    }
}

pub(crate) fn list_done(list: u64) -> Event {
    let (list, account, instrument) = (OrderListId(list), ALICE, INSTRUMENT);
    OrderListDone { list, account, instrument }.into()
}

/// An OCO to sell 5: the stop-loss is order 10 with an iceberg quantity of 1, the limit maker is order 11.
pub(crate) fn oco() -> [Event; 3] {
    let list = OrderListId(1);
    let stop = OrderRequest {
        price: Price(SCALE),
        stop_price: Price(SCALE),
        ..request(Side::Sell, OrderKind::StopLossLimit, 5, "stop")
    };
    let limit = OrderRequest {
        price: Price(3 * SCALE),
        ..request(Side::Sell, OrderKind::LimitMaker, 5, "limit")
    };
    let terms = OrderTerms { iceberg: Quantity(SCALE), ..OrderTerms::NONE };
    [
        list_accepted(1, OrderListKind::Oco, 10).into(),
        OrderAcceptedWithTerms { list, terms, ..accepted(10, stop) }.into(),
        OrderAcceptedWithTerms { list, ..accepted(11, limit) }.into(),
    ]
}

/// A working order to buy 2 at 1 as order 20, and what it pays for: a MARKET SELL as 21.
pub(crate) fn opo() -> [Event; 3] {
    let list = OrderListId(2);
    let working =
        OrderRequest { price: Price(SCALE), ..request(Side::Buy, OrderKind::Limit, 2, "working") };
    let pending = request(Side::Sell, OrderKind::Market, 0, "pending");
    [
        list_accepted(2, OrderListKind::Opo, 20).into(),
        OrderAcceptedWithTerms { list, ..accepted(20, working) }.into(),
        OrderAcceptedWithTerms { list, is_pending: true, ..accepted(21, pending) }.into(),
    ]
}

/// A complete fill of an order.
pub(crate) fn filled(order: u64, side: Side, price: u64, quantity: u64) -> Event {
    let (price, quantity) = (Price(price * SCALE), Quantity(quantity * SCALE));
    OrderFilled {
        order: OrderId(order),
        account: ALICE,
        instrument: INSTRUMENT,
        execution: ExecutionId(50 + order),
        trade: TradeId(1),
        side,
        is_maker: false,
        status: OrderStatus::Filled,
        price,
        quantity,
        cumulative_quantity: quantity,
        cumulative_quote: notional(price, quantity),
        commission: Amount::ZERO,
        commission_asset: AssetId(1),
    }
    .into()
}
