//! Tests of unlimited history. A gateway that keeps few rows and reads the history tables must return the
//! same pages as one that keeps everything, however far the tables lag.

use std::collections::{BTreeMap, VecDeque};

use accounts::{Fill, Order, OrderList};
use accounts::{Owner, Page};
use binance_api::endpoint::{Call, Caller, Handler};
use binance_api::history_query::{HistoryResponse, Older};
use binance_api::params::Params;
use binance_spot::SPOT as ENDPOINTS;
use gateway_core::json::TimeUnit;
use gateway_core::state::Apis;
use gateway_core::state::link::{HistoryCallback, HistoryPoint};
use gateway_core::state::{HistoryError, HistoryLink, HistoryStore, SharedState, publish_event};
use gateway_core::testing::host;
use gateway_core::{Options, Views};
use marketdata::{AggregateTrade, Bar, Candle, History, Instrument, Interval, TradeRow};
use protocol::command::AccountName;
use protocol::event::CommandBegan;
use protocol::instrument::Symbol;
use protocol::random::Random;
use protocol::{AccountId, ApiKey, Event, Price, Stamp};
use random_log::{RandomLog, Shape};

/// Always busy, because the test reads the history itself.
struct BusyHistory;

impl HistoryLink for BusyHistory {
    fn read(&self, _: std::time::Duration, reader: HistoryCallback) {
        reader(Err(HistoryError::Busy));
    }
}

const EVERYTHING: usize = 1_000_000;

struct Gateway {
    views: Views,
    shared: SharedState,
}

/// A gateway that keeps `kept` rows of each kind.
fn gateway(kept: usize) -> Gateway {
    let options = Options {
        history: History { trades: kept, aggregate_trades: kept, candles: kept },
        closed_orders_max: kept,
        fills_max: kept,
        ..Options::default()
    };
    let views = Views::new(&options, host());
    Gateway { views, shared: gateway_core::testing::shared(&options) }
}

type CommandEvents = (CommandBegan, Vec<Event>);

fn follow(core: &mut Gateway, (began, events): &CommandEvents) {
    events.iter().for_each(|event| {
        publish_event(&mut core.views, &mut Apis::default().lock(), event, began)
    });
    core.views.settle();
}

/// The history tables, and the commands that are not yet written to them.
struct Tables {
    written: Gateway,
    waiting: VecDeque<CommandEvents>,
}

impl Tables {
    /// The tables hold only real trades, so they know nothing of a synthetic history.
    fn write(&mut self, (began, mut events): CommandEvents) {
        events.retain(|event| {
            !matches!(event, Event::SyntheticHistorySet(_) | Event::PriceModelSet(_))
        });
        follow(&mut self.written, &(began, events));
    }

    fn instrument(&self, symbol: Symbol) -> &Instrument {
        self.written.views.market.by_symbol(symbol.as_str()).unwrap()
    }
}

impl HistoryStore for Tables {
    fn wait_for(
        &mut self,
        HistoryPoint { before, sequence }: HistoryPoint,
    ) -> Result<(), HistoryError> {
        while self.written.views.stamp < before && self.written.views.sequence < sequence {
            let next = self.waiting.pop_front().ok_or(HistoryError::Behind)?;
            self.write(next);
        }
        Ok(())
    }

    fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, HistoryError> {
        let accounts = &self.written.views.accounts;
        let all = accounts.orders_in(of.account, of.instrument, &Page::newest(EVERYTHING));
        let orders = all.into_iter().filter(|order| page.holds(order.id.0, order.created));
        Ok(page.cut(orders.map(|order| order.into_owned())))
    }

    fn order_lists(
        &mut self,
        (account, _): (AccountId, AccountName),
        page: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, HistoryError> {
        let views = &self.written.views;
        let lists: Vec<&OrderList> =
            views.accounts.account(account).unwrap().lists.iter().collect();
        let lists = lists.into_iter().filter(|it| page.holds(it.id.0, it.updated));
        let symbol =
            |it: &OrderList| views.market.instrument(it.instrument).unwrap().definition.symbol;
        Ok(page.cut(lists.map(|it| (it.clone(), symbol(it)))))
    }

    fn fills(&mut self, of: &Owner, order: u64, page: &Page) -> Result<Vec<Fill>, HistoryError> {
        let account = self.written.views.accounts.account(of.account).unwrap();
        let fills = account.on(of.instrument).into_iter().flat_map(|it| it.fills.iter());
        let is_queried =
            |it: &Fill| (order == 0 || it.order.0 == order) && page.holds(it.trade.0, it.stamp);
        let mut fills: Vec<Fill> = fills.filter(is_queried).collect();
        fills.sort_by_key(|it| it.trade);
        Ok(page.cut(fills.into_iter()))
    }

    fn trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<TradeRow>, HistoryError> {
        let rows: Vec<TradeRow> = self.instrument(of).trades.recent(EVERYTHING).collect();
        Ok(page.cut(rows.into_iter().filter(|it| page.holds(it.id.0, it.stamp))))
    }

    fn aggregate_trades(
        &mut self,
        of: Symbol,
        page: &Page,
    ) -> Result<Vec<AggregateTrade>, HistoryError> {
        let rows = self.instrument(of).trades.aggregates_between(None, None, EVERYTHING);
        let rows: Vec<AggregateTrade> = rows.collect();
        Ok(page.cut(rows.into_iter().filter(|it| page.holds(it.id.0, it.stamp))))
    }

    fn first_trade(&mut self, of: Symbol) -> Result<Option<Stamp>, HistoryError> {
        Ok(self.instrument(of).trades.first().map(|first| first.stamp))
    }

    fn bars(
        &mut self,
        of: Symbol,
        interval: Interval,
        (start, end): (Stamp, Stamp),
    ) -> Result<(Option<Price>, Vec<Bar>), HistoryError> {
        let Instrument { candles, trades, .. } = self.instrument(of);
        let before = trades.recent(EVERYTHING).take_while(|it| it.stamp < start).last();
        let close = before.map(|it| it.price);
        let last = Stamp(end.0 - 1);
        let candles =
            candles.candles(interval, Some(start), Some(last), EVERYTHING, candles.latest(), 0);
        let traded = candles.iter().filter(|it| it.trades > 0).map(bar);
        Ok((close, traded.collect()))
    }
}

fn bar(it: &Candle) -> Bar {
    Bar {
        open_stamp: it.open_stamp,
        open: it.open,
        high: it.high,
        low: it.low,
        close: it.close,
        volume: it.volume,
        quote: it.quote,
        taker_buy_volume: it.taker_buy_volume,
        taker_buy_quote: it.taker_buy_quote,
        trades: it.trades,
        first_trade: it.first_trade,
        last_trade: it.last_trade,
    }
}

/// A query with random parameters, about current or historical data.
fn random_query(random: &mut Random, core: &Gateway) -> (&'static str, String) {
    const METHODS: [&str; 8] = [
        "order.status",
        "allOrders",
        "myTrades",
        "allOrderLists",
        "trades.recent",
        "trades.historical",
        "trades.aggregate",
        "klines",
    ];
    let method = METHODS[random.below(METHODS.len() as u64) as usize];
    let instruments: Vec<&Instrument> = core.views.market.instruments().collect();
    let instrument = instruments[random.below(instruments.len() as u64) as usize];
    let most = if random.below(3) == 0 { 900 } else { 12 };
    let mut query = format!("limit={}", 1 + random.below(most));
    if method != "allOrderLists" {
        query += &format!("&symbol={}", instrument.symbol());
    }
    let trades = instrument.trades.last().map_or(1, |last| last.id.0) + 2;
    let begin = core.views.market.instruments().filter_map(|it| it.trades.first());
    let begin = begin.map(|it| it.stamp.0).min().unwrap_or(0);
    let mut moment = || (begin + random.below(core.views.stamp.0 - begin + 2)) / 1_000_000;
    let (one, other) = (moment(), moment());
    let (start, end) = (one.min(other), one.max(other));
    let time = match random.below(4) {
        0 => format!("&startTime={start}"),
        1 => format!("&endTime={end}"),
        2 => format!("&startTime={start}&endTime={end}"),
        _ => String::new(),
    };
    let id = |random: &mut Random, most: u64| random.below(most.max(1));
    query += &match (method, random.below(3)) {
        ("klines", _) => {
            let interval = Interval::ALL[random.below(16) as usize];
            let zone = ["0", "8", "-1:00", "05:45"][random.below(4) as usize];
            format!("&interval={interval}&timeZone={zone}{time}")
        }
        ("order.status", _) => format!("&orderId={}", id(random, 3_000)),
        ("trades.recent", _) => String::new(),
        ("trades.historical", 0) => String::new(),
        ("trades.historical", _) | ("myTrades" | "trades.aggregate", 0) => {
            format!("&fromId={}", id(random, trades))
        }
        ("allOrders", 0) => format!("&orderId={}", id(random, 3_000)),
        ("myTrades", 1) => format!("&orderId={}", id(random, 3_000)),
        ("allOrderLists", 0) => format!("&fromId={}", id(random, 200)),
        _ => time,
    };
    (method, query)
}

/// Returns the response, or what builds it from the history tables.
fn begin_query(
    core: &Gateway,
    account: AccountId,
    (method, query): &(&str, String),
) -> Result<String, Older> {
    let params = Params::of_rest(query, "").unwrap();
    let (now, deadline) = (core.views.stamp, Stamp::NEVER);
    let caller = Some(Caller { account, key: ApiKey::EMPTY, since: Stamp(0) });
    let unit = TimeUnit::Millisecond;
    let call = Call {
        shared: &core.shared,
        params: &params,
        unit,
        now,
        deadline,
        caller,
        is_socket: false,
    };
    let Handler::History(recall) = ENDPOINTS.of_name(method).unwrap().handler else {
        panic!("{method} has no history")
    };
    match recall(&core.views, &call) {
        Ok(HistoryResponse::AwaitsCandles) => panic!("nothing is mirrored"),
        Ok(HistoryResponse::Complete(text)) => Ok(text),
        Ok(HistoryResponse::List(_)) => panic!("{method} is no long list"),
        Ok(HistoryResponse::Blocking(_)) => panic!("{method} does not block"),
        Ok(HistoryResponse::Candles(mut work)) => {
            Ok(work(&core.views, std::time::Duration::MAX).unwrap())
        }
        Ok(HistoryResponse::Older(older)) => Err(older),
        Err(error) => Ok(error.body()),
    }
}

/// Plays a random log to a gateway that keeps `kept` rows and to one that keeps all, and queries both.
fn check(seed: u64, kept: usize, lag: usize) -> BTreeMap<&'static str, u64> {
    const COMMANDS: u64 = 5_000;
    let (mut few, mut all) = (gateway(kept), gateway(EVERYTHING));
    few.shared.history = Some(Box::new(BusyHistory));
    let mut tables = Tables { written: gateway(EVERYTHING), waiting: VecDeque::new() };
    let (mut random, mut counts) = (Random::new(seed), BTreeMap::new());
    let shape = Shape { instruments: 2, accounts: 3, open_orders: 40, ..Shape::default() };
    // These read the tables ten commands after their moment.
    let mut delayed: Vec<(Stamp, Older, String)> = Vec::new();
    RandomLog::pairs_or_stocks(seed, shape).play(COMMANDS, |sequence, _, events| {
        let Some(Event::CommandBegan(began)) = events.first() else { return };
        // The tables tell moments apart only by their time.
        delayed.retain(|(stamp, ..)| *stamp < began.stamp);
        let command_events = (*began, events.to_vec());
        follow(&mut few, &command_events);
        follow(&mut all, &command_events);
        tables.waiting.push_back(command_events);
        if tables.waiting.len() > lag {
            let next = tables.waiting.pop_front().unwrap();
            tables.write(next);
        }
        if sequence.0 < 500 || sequence.0 % 10 > 0 {
            return;
        }
        let mut read = |older: Older| older(&mut tables).unwrap_or_else(|error| error.body());
        for (_, older, expected) in delayed.drain(..) {
            assert_eq!(read(older), expected, "seed {seed}, {sequence:?}");
            *counts.entry("delayed").or_insert(0) += 1;
        }
        for account in (1..=2).map(AccountId) {
            let request = random_query(&mut random, &all);
            let expected = begin_query(&all, account, &request).ok().unwrap();
            let begun = begin_query(&few, account, &request);
            let is_older = begun.is_err();
            let found = begun.unwrap_or_else(&mut read);
            assert_eq!(found, expected, "seed {seed}, {sequence:?}, {account:?}: {request:?}");
            *counts.entry(request.0).or_insert(0) += u64::from(is_older && found.len() > 2);
            if let Err(older) = begin_query(&few, account, &request) {
                delayed.push((began.stamp, older, expected));
            }
        }
    });
    counts
}

#[test]
fn a_gateway_that_keeps_little_responds_like_one_that_keeps_all() {
    let mut counts = BTreeMap::new();
    for (seed, kept, lag) in [(1, 1, 0), (2, 3, 40), (3, 10, 300), (4, 50, 5), (5, 7, 4_000)] {
        for (method, count) in check(seed, kept, lag) {
            *counts.entry(method).or_insert(0) += count;
        }
    }
    assert_eq!(counts.len(), 9, "{counts:?}");
    assert!(counts.values().all(|count| *count > 10), "hardly anything was asked: {counts:?}");
}
