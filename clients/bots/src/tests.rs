//! Tests of the bots against a small mock venue that responds with delays.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use futures_util::FutureExt;
use protocol::{Amount, OrderKind, OrderStatus, Quantity, Side, notional};
use sdk::Credentials;

use super::deep::is_deep;
use super::maker::Maker;
use super::market::tests::symbols;
use super::noise::Noise;
use super::state::{Balance, BotState, Intent, NewOrder};
use super::taker::Taker;
use super::trading::PENDING_MAX;
use super::{BotOptions, LEVELS, Rates, Trader, run};
use protocol::random::Random;
use test_support::fake_venue::{FakeVenue, closed_port, runtime, until};

/// A mock venue for one bot. It responds to each request some steps later, and fills and rejects at random.
struct Venue {
    random: Random,
    state: BotState,
    /// Pending requests.
    pending: VecDeque<(Intent, Option<u64>)>,
    /// Everything that was decided.
    log: Vec<Intent>,
}

fn venue(seed: u64) -> Venue {
    let mut state = BotState::new(symbols());
    let plenty = Balance { free: Amount::parse("1000000000").unwrap(), locked: Amount::ZERO };
    for symbol in symbols() {
        state.set_balance(&symbol.base, plenty);
        state.set_balance(&symbol.quote, plenty);
    }
    Venue { random: Random::new(seed), state, pending: VecDeque::new(), log: Vec::new() }
}

impl Venue {
    fn run(&mut self, trader: &mut impl Trader, ticks: u64) {
        for _ in 0..ticks {
            trader.tick();
            for _ in 0..5 {
                if let Some(intent) = trader.decide(&self.state) {
                    self.submit(intent);
                }
            }
            while self.pending.len() as u64 > self.random.below(12) {
                self.respond();
            }
            self.fill();
            self.drift();
        }
    }

    fn submit(&mut self, intent: Intent) {
        if let Intent::Place(new) | Intent::Replace { new, .. } = &intent {
            self.check(new);
        }
        if let Intent::Amend { number, quantity } = &intent {
            let own = &self.state.orders[number];
            assert!(*quantity < own.order.quantity && *quantity > own.filled);
            assert!(quantity.0.is_multiple_of(symbols()[own.order.instrument].step.0));
        }
        let number = self.state.sent(&intent);
        self.pending.push_back((intent, number));
        self.log.push(intent);
    }

    /// Checks the filters, and that no order could match one of the bot's own.
    fn check(&self, new: &NewOrder) {
        let symbol = &self.state.symbols[new.instrument];
        assert!(new.price.0.is_multiple_of(symbol.tick.0) && !new.price.is_zero(), "{new:?}");
        assert!(new.quantity.0.is_multiple_of(symbol.step.0), "{new:?}");
        assert!(new.quantity <= symbol.max_quantity, "{new:?}");
        assert!(notional(new.price, new.quantity) >= symbol.min_notional, "{new:?}");
        for (_, own) in self.state.own(new.instrument, new.side.opposite()) {
            let is_met = match new.side {
                Side::Buy => new.price >= own.order.price,
                Side::Sell => new.price <= own.order.price,
            };
            assert!(!(is_met && own.order.can_rest()), "{new:?} meets {own:?}");
        }
    }

    fn respond(&mut self) {
        let Some((intent, new_number)) = self.pending.pop_front() else { return };
        let is_rejected = self.random.chance(1, 10);
        if let Intent::Cancel { number } | Intent::Replace { number, .. } = intent {
            self.state.remove_order(number);
        }
        if let Intent::Amend { number, quantity } = intent {
            self.state.mark_open(number, (!is_rejected).then_some(quantity));
        }
        let (Intent::Place(new) | Intent::Replace { new, .. }) = intent else { return };
        let Some(number) = new_number else { return };
        match (is_rejected, new.can_rest()) {
            (true, _) => self.state.remove_order(number),
            (false, true) => self.state.update_order(number, OrderStatus::New, Quantity::ZERO),
            (false, false) => self.state.update_order(number, OrderStatus::Filled, new.quantity),
        }
    }

    /// Fills some resting order, completely or partly.
    fn fill(&mut self) {
        let index = self.random.below(self.state.orders.len() as u64 * 2) as usize;
        let Some((&number, own)) = self.state.orders.iter().nth(index) else { return };
        let step = self.state.symbols[own.order.instrument].step;
        let filled = Quantity(own.filled.0 + step.0);
        let status = match filled < own.order.quantity && self.random.chance(1, 2) {
            true => OrderStatus::PartiallyFilled,
            false => OrderStatus::Filled,
        };
        self.state.update_order(number, status, filled);
    }

    /// Balances and the best prices move.
    fn drift(&mut self) {
        let index = self.random.below(symbols().len() as u64) as usize;
        let symbol = symbols().swap_remove(index);
        let units = self.random.between(800_000_000, 1_200_000_000);
        let free = Amount(i128::from(units) * 100_000_000);
        self.state.set_balance(&symbol.base, Balance { free, locked: Amount::ZERO });
        let bid = symbol.down_to_tick(symbol.reference_price);
        let spread = symbol.tick.0 * self.random.between(1, 30);
        self.state.set_touch(&symbol.symbol, bid, protocol::Price(bid.0 + spread));
    }
}

/// A maker whose fair prices rise and fall by a little at each tick.
fn maker(seed: u64) -> Maker {
    let ticks = AtomicU64::new(0);
    let mut maker = Maker::new(&symbols(), LEVELS, seed);
    maker.source = Some(Arc::new(move |name| {
        let symbol = symbols().into_iter().find(|symbol| symbol.symbol == name)?;
        let ppm = (ticks.fetch_add(1, Ordering::Relaxed) % 1_200).abs_diff(600);
        Some(protocol::Price(symbol.reference_price.0 + symbol.reference_price.0 * ppm / 1_000_000))
    }));
    maker
}

fn trade(seed: u64, trader: &mut impl Trader) -> Vec<Intent> {
    let mut venue = venue(seed);
    venue.run(trader, 1_500);
    venue.log
}

#[test]
fn no_bot_crosses_itself_or_leaves_tick_step_and_min_notional() {
    let seeds = if test_support::is_soak() { 20 } else { 5 };
    for seed in 0..seeds {
        println!("seed {seed}");
        let maker = trade(seed, &mut maker(seed));
        let noise = trade(seed, &mut Noise::new(seed));
        let taker = trade(seed, &mut Taker::new(seed));
        let lengths = [maker.len(), noise.len(), taker.len()];
        assert!(lengths.iter().all(|&length| length > 500), "{lengths:?}");
    }
}

#[test]
fn one_seed_gives_one_sequence_of_decisions() {
    let decisions = |seed| trade(9, &mut maker(seed));
    assert_eq!(decisions(4), decisions(4));
    assert_ne!(decisions(4), decisions(5));
    assert_eq!(trade(9, &mut Noise::new(4)), trade(9, &mut Noise::new(4)));
    assert_eq!(trade(9, &mut Taker::new(4)), trade(9, &mut Taker::new(4)));
}

#[test]
fn the_maker_uses_every_kind_of_request_and_keeps_its_ladder() {
    let mut venue = venue(3);
    venue.run(&mut maker(3), 1_500);
    let count = |is: fn(&Intent) -> bool| venue.log.iter().filter(|intent| is(intent)).count();
    assert!(count(|intent| matches!(intent, Intent::Place(_))) > 100);
    assert!(count(|intent| matches!(intent, Intent::Cancel { .. })) > 20);
    assert!(count(|intent| matches!(intent, Intent::Replace { .. })) > 20);
    assert!(count(|intent| matches!(intent, Intent::Amend { .. })) > 5);
    for side in [Side::Buy, Side::Sell] {
        let orders = venue.state.own(0, side).count() as u64;
        assert!((LEVELS / 2..=LEVELS * 2).contains(&orders), "{side} {orders}");
    }
}

#[test]
fn the_maker_keeps_deep_orders_and_replaces_them_after_a_large_market_order() {
    let mut venue = venue(3);
    let mut maker = maker(3);
    maker.deep_levels = 12;
    let symbol = symbols().swap_remove(0);
    for _ in 0..3 {
        venue.run(&mut maker, 300);
        for side in [Side::Buy, Side::Sell] {
            let deep = venue.state.own(0, side).filter(|(_, own)| is_deep(&symbol, &own.order));
            let numbers: Vec<u64> = deep.map(|(number, _)| number).collect();
            assert!((8..=16).contains(&numbers.len()), "{side} {}", numbers.len());
            numbers.into_iter().for_each(|number| venue.state.remove_order(number));
        }
    }
}

#[test]
fn filters_that_change_the_size_of_orders_do_not_change_their_number() {
    let mut venue = venue(3);
    let mut maker = maker(3);
    maker.deep_levels = 12;
    // The minimum notional makes the orders of the second symbol far larger than its usual quantity.
    venue.state.symbols[0].max_quantity = Quantity(symbols()[0].order_quantity.0 * 50);
    venue.run(&mut maker, 600);
    for (instrument, deep_levels) in [(0, 0), (1, 16)] {
        let orders = venue.state.own(instrument, Side::Sell).count() as u64;
        assert!((LEVELS / 2..=LEVELS * 2 + deep_levels).contains(&orders), "{instrument} {orders}");
    }
}

#[test]
fn a_large_inventory_drift_biases_the_side() {
    let mut venue = venue(1);
    let base = symbols().swap_remove(0).base;
    let twice = Balance { free: Amount::parse("2000000000").unwrap(), locked: Amount::ZERO };
    venue.state.set_balance(&base, twice);
    assert_eq!(venue.state.drift(0), 1_000);
    let mut random = Random::new(1);
    let buys = (0..1_000).filter(|_| venue.state.biased_side(0, &mut random) == Side::Buy).count();
    assert!(buys < 200, "{buys}");
    let mut maker = Maker::new(&symbols(), LEVELS, 1);
    for _ in 0..200 {
        if let Some(intent) = maker.decide(&venue.state) {
            venue.submit(intent);
        }
    }
    assert_eq!(venue.state.own(0, Side::Buy).count(), 0);
    assert!(venue.state.own(0, Side::Sell).count() > 0);
}

#[test]
fn without_funds_nothing_is_placed() {
    let mut state = BotState::new(symbols());
    let touch = protocol::Price::parse("61234.56").unwrap();
    state.set_touch("BTCUSDT", touch, protocol::Price(touch.0 + 1_000_000));
    for _ in 0..100 {
        assert_eq!(Maker::new(&symbols(), LEVELS, 1).decide(&state), None);
        assert_eq!(Noise::new(1).decide(&state), None);
        assert_eq!(Taker::new(1).decide(&state), None);
    }
}

#[test]
fn no_bot_trades_with_a_distant_order_that_the_maker_has_left_alone() {
    fn sides(trader: &mut impl Trader, [bid, ask]: [&str; 2]) -> [bool; 2] {
        let price = |text| protocol::Price::parse(text).unwrap();
        let mut state = venue(1).state;
        state.fair_prices = Some(Arc::new(move |_| Some(price("61200"))));
        state.set_touch("BTCUSDT", price(bid), price(ask));
        let mut has_sent = [false; 2];
        for _ in 0..2_000 {
            let Some(Intent::Place(new)) = trader.decide(&state) else { continue };
            match new.side {
                Side::Buy => assert!(new.price < price("61500"), "{new:?}"),
                Side::Sell => assert!(new.price > price("60900"), "{new:?}"),
            }
            has_sent[usize::from(new.side == Side::Sell)] = true;
        }
        has_sent
    }
    assert_eq!(sides(&mut Taker::new(1), ["61199", "61201"]), [true, true]);
    assert_eq!(sides(&mut Taker::new(1), ["55000", "61201"]), [true, false]);
    assert_eq!(sides(&mut Taker::new(1), ["61199", "68000"]), [false, true]);
    for touch in [["61199", "61201"], ["55000", "61201"], ["61199", "68000"]] {
        assert_eq!(sides(&mut Noise::new(1), touch), [true, true]);
    }
}

#[test]
fn a_taker_sends_market_and_immediate_limit_orders() {
    let log = trade(2, &mut Taker::new(2));
    let kinds = log.iter().filter_map(|intent| match intent {
        Intent::Place(new) => Some(new.kind),
        _ => None,
    });
    let (market, limit): (Vec<_>, Vec<_>) = kinds.partition(|&kind| kind == OrderKind::Market);
    assert!(market.len() > 100 && limit.len() > 100);
}

fn options(ws: &str) -> BotOptions {
    let credentials = |key| Credentials::new(key, "secret");
    BotOptions {
        deep_levels: 0,
        fair_prices: Arc::new(|_| None),
        opened: None,
        contracts: Vec::new(),
        ws: vec![ws.to_owned()],
        symbols: vec![symbols().swap_remove(0)],
        maker: credentials("maker"),
        noise: credentials("noise"),
        taker: credentials("taker"),
        seed: 1,
        rates: Rates { maker: 60, noise: 20, taker: 20 },
        slowdown: Arc::default(),
        is_watched: crate::unwatched(),
    }
}

/// The bots' names, which are their API keys too.
const NAMES: [&str; 3] = ["maker", "noise", "taker"];

#[test]
fn the_bots_log_on_clean_up_trade_and_stop() {
    let venue = FakeVenue::start();
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let rates = Rates { maker: 100, noise: 200, taker: 200 };
    let started = Instant::now();
    let report = runtime().block_on(async {
        let options = BotOptions { rates, ..options(&venue.ws) };
        let mut bots = pin!(run(options, stopped, |line| panic!("{line}")));
        // With this many requests, a bot has read the responses to more than half of them.
        let has_traded = |name: &&str| venue.order_requests_of(name) > 2 * PENDING_MAX as u64;
        let traded = until("all have traded", || {
            NAMES.iter().all(has_traded)
                && venue.request_count("order.place") > 100
                && venue.request_count("order.cancel") > 0
        });
        tokio::select! {
            report = &mut bots => panic!("ended by itself: {report:?}"),
            () = traded => stop.send(true).unwrap(),
        }
        tokio::task::unconstrained(bots).now_or_never().expect("a stop waits for nothing")
    });
    let elapsed_ms = started.elapsed().as_millis() as u64;
    for (tally, rate) in
        [(&report.maker, rates.maker), (&report.noise, rates.noise), (&report.taker, rates.taker)]
    {
        assert_eq!(tally.connections, 1);
        assert!(tally.rejected == 0 && tally.accepted > tally.requests / 2, "{report:?}");
        // The first tick comes at once. A slow machine only raises this limit.
        assert!(tally.requests <= u64::from(rate) * (elapsed_ms + 100) / 1_000, "{report:?}");
    }
    assert_eq!(venue.request_count("session.logon"), 3);
    assert_eq!(venue.request_count("openOrders.cancelAll"), 3);
    assert_eq!(venue.request_count("userDataStream.subscribe"), 3);
}

#[test]
fn a_connection_that_is_lost_is_made_again() {
    let venue = FakeVenue::closes_after(5);
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let lines = RefCell::new(Vec::<String>::new());
    let stopping = async {
        until("they have reconnected", || venue.request_count("openOrders.status") >= 12).await;
        // Dropping the sender stops them too.
        drop(stop);
    };
    let bots = run(options(&venue.ws), stopped, |line| lines.borrow_mut().push(line.to_owned()));
    let (report, ()) = runtime().block_on(async { tokio::join!(bots, stopping) });
    let connections = [&report.maker, &report.noise, &report.taker].map(|tally| tally.connections);
    assert!(connections.iter().all(|count| *count >= 2), "{report:?}");
    assert_eq!(*lines.borrow(), [""; 0], "a loss that ends at once is not worth a line");
    assert_eq!(venue.request_count("openOrders.cancelAll"), 3, "a reconnect empties the book");
}

#[test]
fn an_unreachable_server_is_reported_once_per_bot() {
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let lines = Cell::new(0);
    runtime().block_on(async {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let ws = format!("ws://{}", listener.local_addr().unwrap());
        let stopping = async {
            // Each bot fails six times before its pause is the longest.
            for _ in 0..18 {
                drop(listener.accept().await.unwrap());
            }
            until("each has failed", || lines.get() >= 3).await;
            stop.send(true).unwrap();
        };
        tokio::join!(run(options(&ws), stopped, |_| lines.set(lines.get() + 1)), stopping)
    });
    assert_eq!(lines.get(), 3);
}

#[test]
fn a_bot_whose_node_is_down_goes_to_the_next() {
    let (venue, down) = (FakeVenue::start(), closed_port());
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let stopping = async {
        until("all trade", || NAMES.iter().all(|name| venue.order_requests_of(name) > 0)).await;
        stop.send(true).unwrap();
    };
    let away = format!("ws://{}", down.local_addr().unwrap());
    let options = BotOptions { ws: vec![away, venue.ws.clone()], ..options("") };
    let bots = run(options, stopped, |_| {});
    runtime().block_on(async { tokio::join!(bots, stopping) });
    assert_eq!(venue.request_count("session.logon"), 3, "each went there once");
}
