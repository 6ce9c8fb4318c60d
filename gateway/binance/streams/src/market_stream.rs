//! A stream of all instruments. It sends an array of what changed, or each change by itself.

use std::collections::BTreeSet;

use marketdata::{Instrument, Market, Ticker};
use protocol::{InstrumentId, SECOND_NS, Stamp};

use super::dialect::shown_symbol;
use super::elapsed::Elapsed;
use super::history::MessageKind;
use super::name::{MarketTopic, TickerKind};
use super::payload::{self, Top};
use super::subscribers::{Publisher, Subscribers};
use super::symbol_stream::TickerMark;

/// One stream that has subscribers.
///
/// `marks` has what was last sent for each instrument, indexed by its id. Instruments without an entry were
/// empty.
#[derive(Debug)]
pub(super) struct MarketStream {
    pub(super) topic: MarketTopic,
    pub(super) subscribers: Subscribers,
    marks: Vec<Mark>,
    /// Instruments with a trade or a book change since the last check.
    touched: BTreeSet<InstrumentId>,
    /// The minute of the last check. Windows move by minutes.
    minute: u64,
}

#[derive(Debug, Clone, Copy, Default)]
struct Mark {
    ticker: TickerMark,
    top: Top,
}

impl MarketStream {
    /// Starts from the current market, so arrays hold only what changes from now on.
    pub(super) fn new(topic: MarketTopic, market: &Market, now: Stamp) -> MarketStream {
        let mark = |instrument: &Instrument| {
            let top = Top::of(&instrument.depth);
            let ticker = match topic {
                MarketTopic::Tickers(kind) => {
                    let ticker = instrument.rolling(kind.window().length_ns(), now);
                    TickerMark::of(kind, &ticker, &top)
                }
                _ => TickerMark::default(),
            };
            Mark { ticker, top }
        };
        MarketStream {
            topic,
            subscribers: Subscribers::default(),
            marks: market.all_instruments().map(mark).collect(),
            touched: BTreeSet::new(),
            minute: now.minute(),
        }
    }

    pub(super) fn trade(&mut self, instrument: InstrumentId) {
        if matches!(self.topic, MarketTopic::Tickers(_)) {
            self.touched.insert(instrument);
        }
    }

    pub(super) fn book_changed(&mut self, instrument: InstrumentId) {
        let shows_book =
            matches!(self.topic, MarketTopic::BookTickers | MarketTopic::Tickers(TickerKind::Full));
        if shows_book {
            self.touched.insert(instrument);
        }
    }

    fn mark(&mut self, id: InstrumentId) -> Option<&mut Mark> {
        let index = id.0.checked_sub(1)? as usize;
        if index >= self.marks.len() {
            self.marks.resize(index + 1, Mark::default());
        }
        self.marks.get_mut(index)
    }

    /// Called when the command's events are complete.
    pub(super) fn settle(&mut self, stamp: Stamp, market: &Market, publisher: &mut Publisher) {
        if self.topic != MarketTopic::BookTickers {
            return;
        }
        let dialect = publisher.dialect;
        for id in std::mem::take(&mut self.touched) {
            let Some(instrument) = dialect.instrument(market, id) else { continue };
            let top = Top::of(&instrument.depth);
            let Some(mark) = self.mark(id).filter(|mark| mark.top != top) else { continue };
            mark.top = top;
            let (symbol, update) = (shown_symbol(instrument), instrument.depth.last_update());
            publisher.publish(&mut self.subscribers, |json| {
                (dialect.book_ticker)(json, symbol, update, &top, stamp);
            });
        }
    }

    /// Sends what is due at the interval boundaries that were passed.
    pub(super) fn send_due(
        &mut self,
        elapsed: Elapsed,
        market: &Market,
        publisher: &mut Publisher,
    ) {
        let MarketTopic::Tickers(kind) = self.topic else { return };
        let dialect = publisher.dialect;
        for boundary in elapsed.ends(SECOND_NS) {
            let touched = std::mem::take(&mut self.touched);
            let changed: Vec<_> = if self.minute == boundary.minute() {
                let instruments =
                    touched.into_iter().filter_map(|id| dialect.instrument(market, id));
                instruments.filter_map(|it| self.changed(kind, it, boundary)).collect()
            } else {
                let instruments = market.all_instruments().filter(|it| dialect.shows(it));
                instruments.filter_map(|it| self.changed(kind, it, boundary)).collect()
            };
            self.minute = boundary.minute();
            if changed.is_empty() {
                continue;
            }
            publisher.publish_value(MessageKind::Log, &mut self.subscribers, |json| {
                json.array(|json| {
                    for (instrument, ticker, top) in &changed {
                        let symbol = shown_symbol(instrument);
                        json.object(|json| {
                            payload::ticker(json, symbol, kind, ticker, top, boundary);
                            (dialect.ticker_tail)(json, symbol);
                        });
                    }
                });
            });
        }
    }

    /// Returns the ticker if it differs from the one sent last.
    fn changed<'m>(
        &mut self,
        kind: TickerKind,
        instrument: &'m Instrument,
        now: Stamp,
    ) -> Option<(&'m Instrument, Ticker, Top)> {
        let ticker = instrument.rolling(kind.window().length_ns(), now);
        let top = Top::of(&instrument.depth);
        let mark = self.mark(instrument.id)?;
        let current = TickerMark::of(kind, &ticker, &top);
        if mark.ticker == current {
            return None;
        }
        mark.ticker = current;
        Some((instrument, ticker, top))
    }
}
