//! One stream of one instrument: its state between messages, and the timing of its messages.

use marketdata::{AggregateTrade, DepthDiff, Instrument, Interval};
use protocol::event::{BookChanged, Trade};
use protocol::{Amount, MILLISECOND_NS, Price, SECOND_NS, Side, Stamp, TradeId};

use super::dialect::{BookHistory, Dialect, shown_symbol};
use super::elapsed::{Elapsed, next_boundary};
use super::name::{Speed, TickerKind, Topic, Zone};
use super::order_stream::OrderStream;
use super::payload::{self, Top};
use super::sbe_stream::SbeStream;
use super::subscribers::{Output, Publisher, Subscribers};

/// The maximum number of closed candles that a stream sends when log time jumps. Older ones are skipped.
const CLOSED_CANDLES_MAX: usize = 1_000;
/// How often the current candle of a contract is sent.
const CONTRACT_CANDLE_STEP_NS: u64 = 250 * MILLISECOND_NS;

/// The values that distinguish two tickers, apart from their times.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct TickerMark {
    first_trade: TradeId,
    last_trade: TradeId,
    /// Includes the trades of a synthetic history, which have no ids.
    trades: u64,
    /// Only for the ticker kind that shows it.
    top: Top,
}

impl TickerMark {
    pub(super) fn of(kind: TickerKind, ticker: &marketdata::Ticker, top: &Top) -> TickerMark {
        let top = if kind == TickerKind::Full { *top } else { Top::default() };
        let marketdata::Ticker { first_trade, last_trade, trades, .. } = *ticker;
        TickerMark { first_trade, last_trade, trades, top }
    }
}

#[derive(Debug)]
enum State {
    Trade,
    /// The aggregate trade in progress.
    AggregateTrade(Option<AggregateTrade>),
    BookTicker {
        /// When the current command changed the book, if it did.
        touched: Option<Stamp>,
        sent: Top,
    },
    Depth(DepthDiff, BookHistory),
    PartialDepth {
        is_due: bool,
        history: BookHistory,
    },
    Kline {
        /// There was a trade since the last message.
        is_due: bool,
        /// When the current candle closes. Known from the first boundary on.
        next_close: Option<Stamp>,
    },
    Ticker {
        is_due: bool,
        /// The minute of the last check. Windows move by minutes.
        minute: u64,
        sent: Option<TickerMark>,
    },
    AveragePrice {
        is_due: bool,
        minute: u64,
        sent: Option<(Price, Stamp)>,
    },
    /// The price sent last. It can also change with time alone.
    ReferencePrice(Option<Option<Price>>),
    Auction {
        /// A client subscribed during the auction.
        is_due: bool,
    },
    Orders(OrderStream),
    Sbe(SbeStream),
    /// Its messages come from outside, through `Streams::publish`.
    Published,
}

/// One stream that has subscribers.
#[derive(Debug)]
pub(super) struct SymbolStream {
    pub(super) topic: Topic,
    pub(super) subscribers: Subscribers,
    state: State,
}

impl SymbolStream {
    pub(super) fn new(topic: Topic, instrument: &Instrument) -> SymbolStream {
        let history = BookHistory { previous: instrument.depth.last_update(), changed: None };
        let state = match topic {
            Topic::Trade => State::Trade,
            Topic::AggregateTrade => State::AggregateTrade(None),
            Topic::BookTicker => {
                State::BookTicker { touched: None, sent: Top::of(&instrument.depth) }
            }
            Topic::Depth(_) => State::Depth(DepthDiff::new(), history),
            Topic::PartialDepth(..) => State::PartialDepth { is_due: true, history },
            Topic::Kline(..) | Topic::ContinuousKline(_) => {
                State::Kline { is_due: false, next_close: None }
            }
            Topic::Ticker(_) => State::Ticker { is_due: true, minute: 0, sent: None },
            Topic::AveragePrice => State::AveragePrice { is_due: true, minute: 0, sent: None },
            Topic::ReferencePrice => State::ReferencePrice(None),
            Topic::Auction => State::Auction { is_due: true },
            Topic::Orders => State::Orders(OrderStream::default()),
            Topic::Sbe(topic) => State::Sbe(SbeStream::new(topic, instrument)),
            Topic::MarkPrice(_) | Topic::Liquidation => State::Published,
        };
        SymbolStream { topic, subscribers: Subscribers::default(), state }
    }

    /// Returns its state and its subscribers if it is the stream `<symbol>@orders`.
    pub(super) fn orders(&mut self) -> Option<(&mut OrderStream, &mut Subscribers)> {
        let State::Orders(stream) = &mut self.state else { return None };
        Some((stream, &mut self.subscribers))
    }

    /// Like `send_due`, while the instrument's generated prices are behind. Messages that show a state wait.
    pub(super) fn send_due_changes(
        &mut self,
        elapsed: Elapsed,
        instrument: &Instrument,
        publisher: &mut Publisher,
    ) {
        match (self.topic, &mut self.state) {
            (_, State::Depth(..) | State::Sbe(SbeStream::Depth(_))) => {
                self.send_due(elapsed, instrument, publisher);
            }
            // The candles that close meanwhile are sent when their prices come.
            (
                Topic::Kline(interval, _) | Topic::ContinuousKline(interval),
                State::Kline { next_close: next_close @ None, .. },
            ) => {
                let offset = candle_offset(self.topic, interval, instrument, elapsed.now);
                *next_close = Some(interval.next_open(elapsed.before, offset));
            }
            _ => {}
        }
    }

    /// Called for a new subscriber. A stream that shows a state sends it at the next boundary, even if
    /// unchanged.
    pub(super) fn on_subscribe(&mut self) {
        match &mut self.state {
            State::PartialDepth { is_due, .. } => *is_due = true,
            State::Ticker { is_due, sent, .. } => (*is_due, *sent) = (true, None),
            State::AveragePrice { is_due, sent, .. } => (*is_due, *sent) = (true, None),
            State::ReferencePrice(sent) => *sent = None,
            State::Auction { is_due } => *is_due = true,
            State::Sbe(stream) => stream.on_subscribe(),
            _ => {}
        }
    }

    pub(super) fn trade(
        &mut self,
        trade: &Trade,
        stamp: Stamp,
        instrument: &Instrument,
        publisher: &mut Publisher,
    ) {
        let write = publisher.dialect.trade;
        let mut output = Output { instrument, subscribers: &mut self.subscribers, publisher };
        match &mut self.state {
            State::Trade => output.send(|json| write(json, shown_symbol(instrument), trade, stamp)),
            State::AggregateTrade(run) => match run {
                Some(run) if run.id == trade.aggregate => {
                    run.quantity += Amount::from(trade.quantity);
                    run.last_trade = trade.trade;
                }
                _ => end_aggregate(run.replace(begin_aggregate(trade, stamp)), output),
            },
            State::Kline { is_due, .. }
            | State::Ticker { is_due, .. }
            | State::AveragePrice { is_due, .. } => *is_due = true,
            State::Sbe(stream) => stream.trade(trade, stamp, output),
            State::BookTicker { .. }
            | State::Depth(..)
            | State::Published
            | State::PartialDepth { .. }
            | State::ReferencePrice(_)
            | State::Auction { .. }
            | State::Orders(_) => {}
        }
    }

    /// The indication of an auction changed, or the auction ended.
    pub(super) fn auction_changed(
        &mut self,
        stamp: Stamp,
        instrument: &Instrument,
        publisher: &mut Publisher,
    ) {
        let (State::Auction { is_due }, Some(auction)) = (&mut self.state, &instrument.auction)
        else {
            return;
        };
        *is_due = false;
        let (symbol, status) = (instrument.symbol(), instrument.definition.status);
        publisher.publish(&mut self.subscribers, |json| {
            payload::auction(json, symbol, status, auction, stamp);
        });
    }

    pub(super) fn book_changed(
        &mut self,
        change: &BookChanged,
        stamp: Stamp,
        instrument: &Instrument,
        publisher: &mut Publisher,
    ) {
        let output = Output { instrument, subscribers: &mut self.subscribers, publisher };
        match &mut self.state {
            State::Sbe(stream) => stream.book_changed(change, stamp, output),
            State::Depth(diff, history) => {
                diff.add(change);
                history.changed = Some(stamp);
            }
            State::PartialDepth { is_due, history } => {
                (*is_due, history.changed) = (true, Some(stamp));
            }
            State::BookTicker { touched, .. } => *touched = Some(stamp),
            State::Ticker { is_due, .. } => {
                *is_due |= self.topic == Topic::Ticker(TickerKind::Full)
            }
            _ => {}
        }
    }

    /// Called when the command's events are complete.
    pub(super) fn settle(&mut self, instrument: &Instrument, publisher: &mut Publisher) {
        if let Topic::Depth(Speed::AtOnce) | Topic::PartialDepth(_, Speed::AtOnce) = self.topic
            && let State::Depth(_, history) | State::PartialDepth { history, .. } = &self.state
            && let Some(now) = history.changed
        {
            return self.send_due(Elapsed { before: just_before(now), now }, instrument, publisher);
        }
        let mut output = Output { instrument, subscribers: &mut self.subscribers, publisher };
        match &mut self.state {
            State::AggregateTrade(run) => end_aggregate(run.take(), output),
            State::Sbe(stream) => stream.settle(output),
            State::BookTicker { touched, sent } => {
                let Some(stamp) = touched.take() else { return };
                let top = Top::of(&instrument.depth);
                if top != *sent {
                    *sent = top;
                    let write = output.publisher.dialect.book_ticker;
                    let update = instrument.depth.last_update();
                    output.send(|json| write(json, shown_symbol(instrument), update, &top, stamp));
                }
            }
            _ => {}
        }
    }

    /// Returns the earliest time of its next message, if the market does not change before `next_update`.
    pub(super) fn next_message(&self, now: Stamp, next_update: Stamp, dialect: &Dialect) -> Stamp {
        let after_change =
            |is_due: bool, step| next_boundary(if is_due { now } else { next_update }, step);
        match (self.topic, &self.state) {
            (Topic::Trade | Topic::AggregateTrade | Topic::BookTicker | Topic::Liquidation, _)
            | (Topic::Depth(Speed::AtOnce) | Topic::PartialDepth(_, Speed::AtOnce), _) => {
                next_update
            }
            (Topic::Depth(speed), State::Depth(diff, _)) => {
                after_change(!diff.is_empty(), speed.interval_ns())
            }
            (Topic::PartialDepth(_, speed), State::PartialDepth { is_due, .. }) => {
                after_change(*is_due, speed.interval_ns())
            }
            (Topic::MarkPrice(speed), _) => next_boundary(now, speed.interval_ns()),
            (
                Topic::Kline(interval, _) | Topic::ContinuousKline(interval),
                State::Kline { is_due, next_close },
            ) => {
                let close = next_close.unwrap_or(next_boundary(now, SECOND_NS));
                after_change(*is_due, candle_step(interval, dialect)).min(close)
            }
            (_, State::Ticker { is_due, .. } | State::AveragePrice { is_due, .. }) => {
                after_change(*is_due, SECOND_NS).min(next_boundary(now, 60 * SECOND_NS))
            }
            _ => next_update.min(next_boundary(now, SECOND_NS)),
        }
    }

    /// Sends what is due at the interval boundaries that were passed.
    pub(super) fn send_due(
        &mut self,
        elapsed: Elapsed,
        instrument: &Instrument,
        publisher: &mut Publisher,
    ) {
        let output = Output { instrument, subscribers: &mut self.subscribers, publisher };
        match &mut self.state {
            State::Trade | State::AggregateTrade(_) | State::BookTicker { .. } => {}
            State::Orders(_) | State::Published => {}
            State::Depth(..) => self.state.send_due_depth(self.topic, elapsed, output),
            State::PartialDepth { .. } => self.state.send_due_levels(self.topic, elapsed, output),
            State::Kline { .. } => self.state.send_due_kline(self.topic, elapsed, output),
            State::Ticker { .. } => self.state.send_due_ticker(self.topic, elapsed, output),
            State::AveragePrice { .. } => self.state.send_due_average_price(elapsed, output),
            State::ReferencePrice(_) => self.state.send_due_reference_price(elapsed, output),
            State::Sbe(stream) => stream.send_due(elapsed, output),
            State::Auction { is_due } => {
                let Some(boundary) = elapsed.first(SECOND_NS) else { return };
                let is_running = instrument.auction.is_some_and(|auction| auction.is_collecting);
                if std::mem::take(is_due) && is_running {
                    self.auction_changed(boundary, instrument, publisher);
                }
            }
        }
    }
}

impl State {
    fn send_due_depth(&mut self, topic: Topic, elapsed: Elapsed, mut output: Output<'_>) {
        let (Topic::Depth(speed), State::Depth(diff, history)) = (topic, self) else { return };
        let Some(boundary) = elapsed.first(speed.interval_ns()) else { return };
        if !diff.is_empty() {
            let write = output.publisher.dialect.depth;
            let symbol = shown_symbol(output.instrument);
            output.send(|json| write(json, symbol, diff, *history, boundary));
            history.previous = diff.last_update();
            diff.clear();
        }
    }

    fn send_due_levels(&mut self, topic: Topic, elapsed: Elapsed, mut output: Output<'_>) {
        let Topic::PartialDepth(levels, speed) = topic else { return };
        let State::PartialDepth { is_due, history } = self else { return };
        let Some(boundary) = elapsed.first(speed.interval_ns()) else { return };
        if std::mem::take(is_due) {
            let write = output.publisher.dialect.partial_depth;
            let depth = &output.instrument.depth;
            let symbol = shown_symbol(output.instrument);
            output.send(|json| write(json, symbol, depth, levels.count(), *history, boundary));
            history.previous = depth.last_update();
        }
    }

    fn send_due_kline(&mut self, topic: Topic, elapsed: Elapsed, mut output: Output<'_>) {
        let (Topic::Kline(interval, _) | Topic::ContinuousKline(interval)) = topic else { return };
        let State::Kline { is_due, next_close } = self else { return };
        let instrument = output.instrument;
        let offset = candle_offset(topic, interval, instrument, elapsed.now);
        let symbol = shown_symbol(instrument);
        let write = match topic {
            Topic::ContinuousKline(_) => payload::continuous_kline,
            _ => payload::kline,
        };
        let step = candle_step(interval, output.publisher.dialect);
        // There is no boundary between the subscription and the start of the first span.
        let next_close =
            next_close.get_or_insert_with(|| interval.next_open(elapsed.before, offset));
        let mut send = |candle: &marketdata::Candle, time, is_closed| {
            output.send(|json| write(json, symbol, interval.as_str(), candle, time, is_closed));
        };
        // A message at the end of the candle is the closed one.
        if let Some(boundary) = elapsed.first(step).filter(|it| it < next_close)
            && std::mem::take(is_due)
            && let Some(candle) =
                instrument.candles.current(interval, just_before(boundary), offset)
        {
            send(&candle, boundary, false);
        }
        if *next_close > elapsed.now {
            return;
        }
        let first_open = interval.open_time(just_before(*next_close), offset);
        let is_one = interval.next_open(*next_close, offset) > elapsed.now;
        let limit = if is_one { 1 } else { CLOSED_CANDLES_MAX };
        let last = just_before(interval.open_time(elapsed.now, offset));
        let candles =
            instrument.detached_candles(interval, (None, Some(last)), limit, last, offset);
        for candle in candles.filter(|candle| candle.open_stamp >= first_open) {
            send(&candle, Stamp(candle.close_stamp.0.saturating_add(1)), true);
        }
        *next_close = interval.next_open(elapsed.now, offset);
        *is_due = false;
    }

    fn send_due_ticker(&mut self, topic: Topic, elapsed: Elapsed, mut output: Output<'_>) {
        let Topic::Ticker(kind) = topic else { return };
        let State::Ticker { is_due, minute, sent } = self else { return };
        for boundary in elapsed.ends(SECOND_NS) {
            if !std::mem::take(is_due) && *minute == boundary.minute() {
                continue;
            }
            *minute = boundary.minute();
            let ticker = output.instrument.rolling(kind.window().length_ns(), boundary);
            let top = Top::of(&output.instrument.depth);
            let mark = Some(TickerMark::of(kind, &ticker, &top));
            if *sent != mark {
                *sent = mark;
                let symbol = shown_symbol(output.instrument);
                let dialect = output.publisher.dialect;
                output.send(|json| {
                    payload::ticker(json, symbol, kind, &ticker, &top, boundary);
                    (dialect.ticker_tail)(json, symbol);
                });
            }
        }
    }

    fn send_due_average_price(&mut self, elapsed: Elapsed, mut output: Output<'_>) {
        let State::AveragePrice { is_due, minute, sent } = self else { return };
        for boundary in elapsed.ends(SECOND_NS) {
            if !std::mem::take(is_due) && *minute == boundary.minute() {
                continue;
            }
            *minute = boundary.minute();
            let average = output.instrument.average_price(boundary);
            let mark = Some((average.price, average.close_stamp));
            if *sent != mark {
                *sent = mark;
                let symbol = output.instrument.symbol();
                output.send(|json| payload::average_price(json, symbol, &average, boundary));
            }
        }
    }

    fn send_due_reference_price(&mut self, elapsed: Elapsed, mut output: Output<'_>) {
        let State::ReferencePrice(sent) = self else { return };
        let instrument = output.instrument;
        for boundary in elapsed.ends(SECOND_NS) {
            let price = instrument.reference.price(boundary);
            // Nothing is sent for an instrument that never had a reference price.
            let is_sent = sent.map_or(!instrument.reference.is_defined(), |sent| sent == price);
            if is_sent {
                continue;
            }
            *sent = Some(price);
            output
                .send(|json| payload::reference_price(json, instrument.symbol(), price, boundary));
        }
    }
}

/// The minutes east of UTC in which a stream's candles begin.
fn candle_offset(topic: Topic, interval: Interval, instrument: &Instrument, now: Stamp) -> i32 {
    match topic {
        Topic::Kline(_, zone @ Zone::Utc8) => zone.offset_minutes(),
        _ => instrument.candle_offset_minutes(interval, now),
    }
}

fn end_aggregate(run: Option<AggregateTrade>, mut output: Output<'_>) {
    if let Some(run) = run {
        let write = output.publisher.dialect.aggregate_trade;
        let symbol = shown_symbol(output.instrument);
        output.send(|json| write(json, symbol, &run));
    }
}

/// How often the current candle is sent.
fn candle_step(interval: Interval, dialect: &Dialect) -> u64 {
    match interval {
        _ if dialect.is_futures => CONTRACT_CANDLE_STEP_NS,
        Interval::Seconds1 => SECOND_NS,
        _ => 2 * SECOND_NS,
    }
}

fn begin_aggregate(trade: &Trade, stamp: Stamp) -> AggregateTrade {
    AggregateTrade {
        id: trade.aggregate,
        price: trade.price,
        quantity: trade.quantity.into(),
        first_trade: trade.trade,
        last_trade: trade.trade,
        stamp,
        buyer_is_maker: trade.taker_side == Side::Sell,
    }
}

fn just_before(stamp: Stamp) -> Stamp {
    Stamp(stamp.0.saturating_sub(1))
}
