//! Random public market data, published to APIs as a gateway publishes the event log.

use std::sync::Arc;

use gateway_core::Options;
use gateway_core::state::ClientApi;
use gateway_core::state::{Apis, Views, publish_event};
use gateway_core::testing::{INSTRUMENT, NOW, host};
use marketdata::Depth;
use parking_lot::Mutex;
use protocol::event::{BookChanged, CommandAnswered, CommandBegan, InstrumentDefined, Trade};
use protocol::random::Random;
use protocol::synthetic::{
    SourceTrade, SourceTraded, SyntheticBook, SyntheticBookSet, TRADES_PER_EVENT,
};
use protocol::{
    AggregateTradeId, Amount, AssetId, Event, InstrumentDefinition, InstrumentId, LevelQuantity,
    MILLISECOND_NS, OrderId, Origin, Price, Quantity, SCALE, Side, Stamp, Text, TradeId, UpdateId,
    notional,
};

/// The symbol of [`INSTRUMENT`], which has all the events.
pub const SYMBOL: &str = "BTCUSDT";
/// Bids are up to this many whole units below 100, and asks above.
const PRICES: u64 = 40;

/// Read models and an API, driven by commands whose events the test makes up.
pub struct TestMarket<A> {
    pub api: Arc<Mutex<A>>,
    pub views: Views,
    apis: Apis,
    /// The trades that were made up so far, with their times.
    pub trades: Vec<(Stamp, Trade)>,
    updates: u64,
}

impl<A: ClientApi + 'static> TestMarket<A> {
    pub fn new(api: A) -> TestMarket<A> {
        let (views, mut apis) = (Views::new(&Options::default(), host()), Apis::default());
        let api = apis.register(api, &views);
        let mut market = TestMarket { api, views, apis, trades: Vec::new(), updates: 0 };
        market.define("BTC");
        market
    }

    /// Adds an instrument that is quoted in USDT.
    pub fn define(&mut self, base: &str) {
        let id = self.views.market.all_instruments().len() as u32 + 1;
        let [base, quote] = [base, "USDT"].map(|name| Text::new(name).expect("a short name"));
        let symbol = Text::new(&format!("{base}USDT")).expect("a short name");
        let definition = InstrumentDefinition::open(symbol, base, quote);
        let (instrument, base, quote) = (InstrumentId(id), AssetId(id + 1), AssetId(1));
        let defined = InstrumentDefined { instrument, base, quote, definition };
        self.run(0, &[Event::InstrumentDefined(Box::new(defined))]);
    }

    pub fn depth(&self) -> &Depth {
        &self.views.market.instrument(INSTRUMENT).expect("it is defined first").depth
    }

    /// Publishes a command `later_ns` after the last one.
    pub fn run(&mut self, later_ns: u64, events: &[Event]) {
        let (sequence, stamp) = (self.views.sequence.next(), self.time_after(later_ns));
        let origin = Origin::default();
        let began = CommandBegan { sequence, stamp, origin, session: 0, request: 0, kind: 0 };
        for event in [&[began.into()], events, &[CommandAnswered { sequence }.into()]].concat() {
            publish_event(&mut self.views, &mut self.apis.lock(), &event, &began);
        }
        self.apis.skip_idle(&self.views);
    }

    /// Publishes a command with trades, changes of levels, synthetic books and trades of a recording.
    pub fn run_random(&mut self, random: &mut Random) {
        let later_ns =
            random.pick(&[0, 0, 1, 7, 20, 33, 100, 1_700]) * MILLISECOND_NS + random.below(2_000);
        let mut time = self.time_after(later_ns);
        let mut events = Vec::new();
        for _ in 0..random.below(7) {
            let (side, distance) = (random.pick(Side::ALL), random.between(1, PRICES));
            let price = if side == Side::Buy { 100 - distance } else { 100 + distance };
            events.push(match random.below(20) {
                0 => self.synthetic_book(random),
                1..5 => self.trade(time, side, price, random.between(1, 9)).into(),
                _ => self.level(side, price, random.below(3).into()),
            });
        }
        if random.chance(1, 10) {
            let first = self.trades.len() as u64 + 1;
            let trades = [(); TRADES_PER_EVENT].map(|()| {
                time.0 += random.below(2) * MILLISECOND_NS;
                let Trade { price, quantity, taker_side, .. } =
                    self.trade(time, random.pick(Side::ALL), 100, 1);
                SourceTrade { stamp: time, price, quantity, taker_side }
            });
            let (first_trade, first_aggregate) = (TradeId(first), AggregateTradeId(first));
            events.push(
                SourceTraded { instrument: INSTRUMENT, first_trade, first_aggregate, trades }
                    .into(),
            );
        }
        self.run(later_ns, &events);
    }

    /// Returns the event that sets a level. Price and quantity are in whole units.
    pub fn level(&mut self, side: Side, price: u64, quantity: i128) -> Event {
        self.updates += 1;
        Event::BookChanged(BookChanged {
            instrument: INSTRUMENT,
            update: UpdateId(self.updates),
            side,
            price: Price(price * SCALE),
            quantity: LevelQuantity::new(Amount(quantity * i128::from(SCALE))),
            orders: (quantity > 0).into(),
        })
    }

    /// Returns the next trade. Price and quantity are in whole units.
    pub fn trade(&mut self, time: Stamp, taker_side: Side, price: u64, quantity: u64) -> Trade {
        let id = self.trades.len() as u64 + 1;
        let (price, quantity) = (Price(price * SCALE), Quantity(quantity * SCALE));
        let trade = Trade {
            instrument: INSTRUMENT,
            trade: TradeId(id),
            aggregate: AggregateTradeId(id),
            price,
            quantity,
            quote: notional(price, quantity),
            maker_order: OrderId::NONE,
            taker_order: OrderId::NONE,
            taker_side,
        };
        self.trades.push((time, trade));
        trade
    }

    fn synthetic_book(&mut self, random: &mut Random) -> Event {
        self.updates += 1;
        let mut units = |low, high| random.between(low, high) * SCALE;
        let book = SyntheticBook {
            bid: Price(units(90, 99)),
            ask: Price(units(101, 110)),
            spacing: Price(units(0, 2)),
            depth: Quantity(units(0, 2)),
            hidden: [Quantity::ZERO; 2],
        };
        SyntheticBookSet { instrument: INSTRUMENT, update: UpdateId(self.updates), book }.into()
    }

    fn time_after(&self, later_ns: u64) -> Stamp {
        Stamp(self.views.stamp.max(self.views.latest_trade).max(NOW).0 + later_ns)
    }
}
