//! One session's subscription to one instrument: its state between messages, and the timing of its messages.

use std::sync::Arc;

use fix::msg_type::{MARKET_DATA_INCREMENTAL_REFRESH, MARKET_DATA_SNAPSHOT};
use gateway_core::wire::fan_out::WakeList;
use marketdata::{Instrument, TradeRow};
use protocol::event::BookChanged;
use protocol::{MILLISECOND_NS, Side};

use super::binary;
use super::book::{self, AllLevels, BestLevels};
use super::entries::{BookUpdate, Levels, OfficialPrice, Snapshot, TradeEntry};
use super::request::Content;
use super::session::{Dialect, Session};
use super::text::TextWriter;

/// The interval of book updates that are not sent at once: in FIX SBE, and in the other dialects.
pub(super) const SBE_INTERVAL_NS: u64 = 10 * MILLISECOND_NS;
const INTERVAL_NS: u64 = 10 * SBE_INTERVAL_NS;
/// Up to this many levels of a side are compared after every command; more are compared at intervals.
const COMPARED_AT_ONCE_MAX: usize = 20;
/// An update is sent early when it has collected this many trades or book changes. FIX SBE counts the levels of a
/// side in 16 bits.
pub(super) const ENTRIES_MAX: usize = 8_192;

/// The request that a message belongs to.
#[derive(Clone)]
pub(super) struct Recipient {
    pub(super) session: Session,
    pub(super) request_id: Arc<str>,
    pub(super) content: Content,
}

/// What sending a message needs, apart from its recipient.
pub(super) struct Output<'a> {
    pub(super) instrument: &'a Instrument,
    pub(super) wake_list: &'a mut WakeList,
}

enum Book {
    None,
    All(AllLevels),
    Best(BestLevels),
}

pub(super) struct Subscription {
    pub(super) recipient: Recipient,
    /// The trades that are not sent yet.
    trades: Vec<TradeEntry>,
    book: Book,
    /// The latest ones, and whether a full refresh is due for them.
    official_prices: Vec<OfficialPrice>,
    has_new_official_price: bool,
    /// `None` if the book is sent after every command that changes it.
    interval_ns: Option<u64>,
    /// Until its first snapshot, it sends nothing.
    pub(super) is_waiting: bool,
}

impl Subscription {
    /// Returns a subscription whose first snapshot waits for generated prices.
    pub(super) fn waiting(recipient: Recipient) -> Subscription {
        Subscription {
            recipient,
            trades: Vec::new(),
            book: Book::None,
            official_prices: Vec::new(),
            has_new_official_price: false,
            interval_ns: None,
            is_waiting: true,
        }
    }

    /// Sends the first snapshot, and returns the subscription that continues from it.
    pub(super) fn start(recipient: Recipient, output: &mut Output<'_>) -> Subscription {
        let (content, dialect) = (recipient.content, recipient.session.dialect);
        let depth = &output.instrument.depth;
        let levels = book::levels(depth, &content);
        let official_prices = recipient.official_prices(output.instrument);
        if content.has_book() || dialect == Dialect::Standard {
            recipient.send_snapshot(&levels, &[], &official_prices, output);
        }
        let (has_all_levels, interval_ns) = match dialect {
            Dialect::Standard if content.depth == usize::MAX && !content.is_full_refresh => {
                (true, None)
            }
            Dialect::Standard => {
                (false, (content.depth > COMPARED_AT_ONCE_MAX).then_some(INTERVAL_NS))
            }
            _ if content.depth <= 1 => (false, None),
            Dialect::Binance => (true, Some(INTERVAL_NS)),
            Dialect::BinanceSbe => (true, Some(SBE_INTERVAL_NS)),
        };
        let book = match has_all_levels {
            _ if !content.has_book() => Book::None,
            true => Book::All(AllLevels::new(&levels, depth.last_update())),
            false => Book::Best(BestLevels { sent: levels, is_stale: false }),
        };
        let waiting = Subscription::waiting(recipient);
        Subscription { book, official_prices, interval_ns, is_waiting: false, ..waiting }
    }

    pub(super) fn trade(&mut self, trade: &TradeEntry, output: &mut Output<'_>) {
        if self.is_waiting || !self.recipient.content.has_trades {
            return;
        }
        if self.trades.len() == ENTRIES_MAX {
            self.send_pending(false, output);
        }
        self.trades.push(*trade);
    }

    pub(super) fn book_changed(&mut self, change: &BookChanged, output: &mut Output<'_>) {
        if !self.recipient.content.sides[usize::from(change.side == Side::Sell)] {
            return;
        }
        if matches!(&self.book, Book::All(it) if it.changes >= ENTRIES_MAX && !it.is_continued_by(change))
        {
            self.send_pending(true, output);
        }
        match &mut self.book {
            Book::None => {}
            Book::All(book) => book.add(change),
            Book::Best(book) => book.is_stale = true,
        }
    }

    pub(super) fn day_changed(&mut self, output: &mut Output<'_>) {
        if self.is_waiting {
            return;
        }
        let Subscription { recipient, official_prices, .. } = self;
        let before =
            std::mem::replace(official_prices, recipient.official_prices(output.instrument));
        for entry in official_prices.iter().filter(|entry| !before.contains(entry)) {
            if recipient.content.is_full_refresh {
                self.has_new_official_price = true;
                continue;
            }
            let writer = recipient.writer(output.instrument);
            recipient.session.sender.send(
                MARKET_DATA_INCREMENTAL_REFRESH,
                &|fields| writer.new_official_price(fields, entry),
                output.wake_list,
            );
        }
    }

    /// Called when the events of a command that changed the instrument are complete.
    pub(super) fn settle(&mut self, output: &mut Output<'_>) {
        if self.interval_ns.is_none() || !self.recipient.content.is_full_refresh {
            self.send_pending(self.interval_ns.is_none(), output);
        }
    }

    /// Called when log time moves from `before_ns` to `now_ns`, before the command at that time is applied.
    pub(super) fn send_due(&mut self, before_ns: u64, now_ns: u64, output: &mut Output<'_>) {
        if self.interval_ns.is_some_and(|interval| before_ns / interval < now_ns / interval) {
            self.send_pending(true, output);
        }
    }

    /// Sends the collected trades, and the changes of the book if `is_book_due`.
    fn send_pending(&mut self, is_book_due: bool, output: &mut Output<'_>) {
        if self.recipient.content.is_full_refresh {
            self.send_full_refresh(output);
        } else {
            self.recipient.send_trades(&self.trades, output);
            if is_book_due && let Some(update) = self.take_book_update(output.instrument) {
                self.recipient.send_book_update(&update, output);
            }
        }
        self.trades.clear();
    }

    fn take_book_update(&mut self, instrument: &Instrument) -> Option<BookUpdate> {
        let is_binance = self.recipient.session.dialect != Dialect::Standard;
        match &mut self.book {
            Book::None => None,
            Book::All(book) => book.take_update(is_binance),
            Book::Best(book) => {
                book.take_update(&instrument.depth, &self.recipient.content, is_binance)
            }
        }
    }

    fn send_full_refresh(&mut self, output: &mut Output<'_>) {
        let (depth, no_levels) = (&output.instrument.depth, Default::default());
        let (has_changed, levels) = match &mut self.book {
            Book::Best(book) => {
                (book.refresh(depth, &self.recipient.content).is_some(), &book.sent)
            }
            Book::None | Book::All(_) => (false, &no_levels),
        };
        if std::mem::take(&mut self.has_new_official_price)
            || has_changed
            || !self.trades.is_empty()
        {
            self.recipient.send_snapshot(levels, &self.trades, &self.official_prices, output);
        }
    }
}

impl Recipient {
    /// Responds to a request for a snapshot without a subscription. It has the last trade, if trades are requested.
    pub(super) fn send_single_snapshot(&self, output: &mut Output<'_>) {
        let Instrument { depth, .. } = output.instrument;
        let entry = |trade: &TradeRow| TradeEntry {
            id: trade.id,
            price: trade.price,
            quantity: trade.quantity,
            taker_side: if trade.buyer_is_maker { Side::Sell } else { Side::Buy },
            time: trade.stamp,
        };
        let trade = output.instrument.last_trade().filter(|_| self.content.has_trades).map(entry);
        let (levels, trades) = (&book::levels(depth, &self.content), trade.as_slice());
        let official_prices = &self.official_prices(output.instrument);
        self.send_snapshot(levels, trades, official_prices, output);
    }

    fn official_prices(&self, instrument: &Instrument) -> Vec<OfficialPrice> {
        OfficialPrice::latest(instrument.day.as_ref(), self.content.official_prices)
    }

    fn send_snapshot(
        &self,
        levels: &Levels,
        trades: &[TradeEntry],
        official_prices: &[OfficialPrice],
        output: &mut Output<'_>,
    ) {
        let last_update = output.instrument.depth.last_update();
        let snapshot = &Snapshot { levels, trades, official_prices, last_update };
        if self.session.dialect == Dialect::BinanceSbe {
            return self.send_sbe(&binary::snapshot(output.instrument.symbol(), snapshot), output);
        }
        let writer = self.writer(output.instrument);
        let sender = &self.session.sender;
        sender.send(MARKET_DATA_SNAPSHOT, &|it| writer.snapshot(it, snapshot), output.wake_list);
    }

    fn send_trades(&self, trades: &[TradeEntry], output: &mut Output<'_>) {
        if self.session.dialect == Dialect::BinanceSbe {
            // A message has one time for all its trades.
            for trades in trades.chunk_by(|a, b| a.time == b.time) {
                self.send_sbe(&binary::trades(output.instrument.symbol(), trades), output);
            }
        } else if !trades.is_empty() {
            let (writer, sender) = (self.writer(output.instrument), &self.session.sender);
            sender.send(
                MARKET_DATA_INCREMENTAL_REFRESH,
                &|it| writer.trades(it, trades),
                output.wake_list,
            );
        }
    }

    fn send_book_update(&self, update: &BookUpdate, output: &mut Output<'_>) {
        if self.session.dialect == Dialect::BinanceSbe {
            return self.send_sbe(&binary::book_update(output.instrument.symbol(), update), output);
        }
        let (writer, sender) = (self.writer(output.instrument), &self.session.sender);
        sender.send(
            MARKET_DATA_INCREMENTAL_REFRESH,
            &|it| writer.book_update(it, update),
            output.wake_list,
        );
    }

    fn send_sbe(&self, body: &binary::Body, output: &mut Output<'_>) {
        self.session.sender.send_sbe(
            body.template,
            body.block_length,
            &body.bytes,
            output.wake_list,
        );
    }

    fn writer<'a>(&'a self, instrument: &'a Instrument) -> TextWriter<'a> {
        let is_standard = self.session.dialect == Dialect::Standard;
        TextWriter { is_standard, request_id: &self.request_id, symbol: instrument.symbol() }
    }
}
