//! The translation of events into sessions of ITCH messages. It is a pure function of the event log, so every
//! node, and every start, gives a message the same number.

mod encoder;
mod saved;

use marketdata::orders::{OrderBooks, OrderChange};
use protocol::event::{AuctionUncrossed, CommandBegan, IndicativeChanged, InstrumentDefined};
use protocol::{DAY_NS, Event, InstrumentId, InstrumentStatus, Price, Sequence, Side, Stamp};

use crate::book::Book;
use crate::message::{Body, Stock, system_event, trading_state};
use crate::mold::Session;
use crate::scale::{Scale, tick_of};
use encoder::Encoder;
pub use encoder::{LeftOut, MessageSink};

part! {
    /// The facts about an instrument that its messages need.
    pub struct Listing {
        pub stock: [u8; 8],
        /// The scale of its definition. Its messages have more decimals if an order needs them.
        pub scale: Scale,
        pub has_tick: bool,
        pub status: InstrumentStatus,
        /// The Cross Type of its latest auction.
        pub auction_kind: u8,
    }
}

impl Listing {
    /// The feed is spot's, so a contract only reserves its locate code. No symbol's name has zero bytes.
    const CONTRACT: Listing = Listing {
        stock: [0; 8],
        scale: Scale { price_decimals: 0, quantity_decimals: 0 },
        has_tick: false,
        status: InstrumentStatus::Trading,
        auction_kind: b'H',
    };

    fn is_contract(&self) -> bool {
        self.stock == Listing::CONTRACT.stock
    }

    fn set_status(&mut self, status: InstrumentStatus) {
        self.status = status;
        self.auction_kind = match status {
            InstrumentStatus::OpeningAuction => b'O',
            InstrumentStatus::ClosingAuction => b'C',
            InstrumentStatus::VolatilityAuction => b'H',
            _ => self.auction_kind,
        };
    }

    /// Without a tick size any price is possible, so a finer one is left out instead of changing the scale.
    fn covering(&self, scale: Scale, change: &OrderChange) -> Scale {
        match *change {
            OrderChange::Added(order) if self.has_tick => {
                scale.covering(order.price, order.quantity)
            }
            OrderChange::Added(order) | OrderChange::Reduced(order) => {
                scale.covering(Price::ZERO, order.quantity)
            }
            OrderChange::Executed { trade, .. }
            | OrderChange::Traded { trade, is_auction: false } => {
                scale.covering(Price::ZERO, trade.quantity)
            }
            OrderChange::Deleted(_) | OrderChange::Traded { .. } => scale,
        }
    }
}

/// The order-by-order book of an instrument differs from the engine's levels, which is a bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the orders of instrument {0} do not add up to the engine's book: this is a bug")]
pub struct WrongBook(pub InstrumentId);

/// Turns events into messages.
#[derive(Debug, Clone, Default)]
pub struct Translator {
    books: OrderBooks,
    /// By locate code, from 1.
    listings: Vec<Listing>,
    /// The current session, and its day since 1970.
    session: Option<(Session, u64)>,
    /// The time of the latest trade of a source, which can be ahead of its command's. Messages never go back
    /// behind it.
    source_time: Stamp,
    encoder: Encoder,
}

impl Translator {
    /// Starts at a snapshot of the engine. `venue` are the events that define its instruments. A session begins
    /// with the next command.
    pub fn restore(books: OrderBooks, venue: &[Event]) -> Translator {
        let mut translator = Translator { books, ..Translator::default() };
        for event in venue {
            match event {
                Event::ContractDefined(defined) => translator.reserve(defined.instrument),
                Event::InstrumentDefined(defined) => _ = translator.list(defined),
                _ => {}
            }
        }
        translator
    }

    /// Translates the next event. If it begins a day, the new session gets its name from `name`.
    #[inline]
    pub fn apply(
        &mut self,
        event: &Event,
        name: impl FnOnce() -> Session,
        out: &mut impl MessageSink,
    ) -> Result<(), WrongBook> {
        if let Event::CommandBegan(CommandBegan { sequence, stamp, .. }) = *event {
            if self.session.is_none_or(|(_, day)| day != stamp.0 / DAY_NS) {
                self.end_session(out);
                self.begin_session(name(), (sequence, stamp), out);
            }
            self.set_time(stamp);
        }
        let is_in_cross =
            matches!(event, Event::SourceTraded(traded) if self.is_in_auction(traded.instrument));
        self.books.apply(event);
        match event {
            Event::ContractDefined(defined) => self.reserve(defined.instrument),
            Event::InstrumentDefined(defined) => self.define(defined, out),
            Event::InstrumentStatusSet(set) => self.set_status(set.instrument, set.status, out),
            Event::IndicativeChanged(changed) => self.indicate(changed, out),
            Event::AuctionUncrossed(uncrossed) => self.uncross(uncrossed, out),
            // The former primary has sent messages that this log lacks, so their numbers must not be used again.
            Event::Promoted(promoted) if promoted.id_gap > 0 => self.session = None,
            Event::SourceTraded(traded) if is_in_cross => self.publish(traded.instrument, out),
            Event::SourceTraded(traded) => {
                let Some((locate, listing)) = self.listing(traded.instrument) else {
                    return Ok(());
                };
                let changes: Vec<_> = self.books.changes().collect();
                for ((stamp, _), change) in traded.each().zip(changes) {
                    self.source_time = self.source_time.max(stamp);
                    self.set_time(stamp);
                    if self.rescale_for(locate, &listing, [change].into_iter(), out).is_none() {
                        self.encoder.change(locate, &change, out);
                    }
                }
            }
            Event::BookChanged(it)
                if self.books.book(it.instrument).is_some_and(|it| it.is_wrong())
                    && self.listing(it.instrument).is_some() =>
            {
                return Err(WrongBook(it.instrument));
            }
            _ => self.books.changed().into_iter().for_each(|changed| self.publish(changed, out)),
        }
        Ok(())
    }

    /// Begins a session that lists all symbols and orders. `next` is the next command's sequence, and a time
    /// that is not after that command's.
    pub fn begin_session(
        &mut self,
        name: Session,
        next: (Sequence, Stamp),
        out: &mut impl MessageSink,
    ) {
        let (sequence, stamp) = next;
        (self.session, self.source_time) = (Some((name, stamp.0 / DAY_NS)), stamp);
        self.books.reset_ids(sequence);
        self.set_time(stamp);
        // A snapshot of the engine does not say which kind of auction a halt has interrupted.
        for listing in &mut self.listings {
            listing.auction_kind = b'H';
            listing.set_status(listing.status);
        }
        self.encoder.begin_session(name, stamp, out);
        for locate in (1..=u16::MAX).take(self.listings.len()) {
            let Some((_, listing)) = self.listing(instrument(locate)) else { continue };
            self.announce(locate, &listing, listing.scale, false, out);
        }
    }

    fn end_session(&mut self, out: &mut impl MessageSink) {
        if self.session.is_some() {
            self.encoder.time_ns = DAY_NS - 1;
            for code in system_event::END {
                self.encoder.emit(0, Body::SystemEvent { code }, out);
            }
        }
    }

    /// The current session, and the number of its next message.
    pub fn position(&self) -> Option<(Session, u64)> {
        self.session.map(|(name, _)| (name, self.encoder.next))
    }

    /// The book that the messages so far have built.
    pub fn book(&self) -> &Book {
        &self.encoder.book
    }

    /// Returns what ITCH could not carry since the last call.
    pub fn take_left_out(&mut self) -> LeftOut {
        std::mem::take(&mut self.encoder.left_out)
    }

    fn set_time(&mut self, stamp: Stamp) {
        let midnight = self.session.map_or(0, |(_, day)| day.saturating_mul(DAY_NS));
        self.encoder.time_ns =
            stamp.max(self.source_time).0.saturating_sub(midnight).min(DAY_NS - 1);
    }

    fn listing(&self, instrument: InstrumentId) -> Option<(u16, Listing)> {
        let locate = u16::try_from(instrument.0).ok()?;
        let listing = *self.listings.get(usize::from(locate).checked_sub(1)?)?;
        (!listing.is_contract()).then_some((locate, listing))
    }

    /// Leaves a new contract out of the feed.
    fn reserve(&mut self, contract: InstrumentId) {
        if contract.0 as usize == self.listings.len() + 1 {
            self.listings.push(Listing::CONTRACT);
        }
    }

    /// Stores a definition. Returns the listing that it replaces.
    fn list(&mut self, defined: &InstrumentDefined) -> Option<Listing> {
        let (locate, definition) = (u16::try_from(defined.instrument.0).ok()?, &defined.definition);
        let before = self.listing(defined.instrument).map(|it| it.1);
        let mut listing = Listing {
            stock: Stock::of(definition.symbol.as_str(), locate).0,
            scale: Scale::of(definition),
            has_tick: tick_of(definition) > 0,
            status: definition.status,
            auction_kind: before.map_or(b'H', |it| it.auction_kind),
        };
        listing.set_status(definition.status);
        match self.listings.get_mut(usize::from(locate).checked_sub(1)?) {
            Some(known) if known.is_contract() => {}
            Some(known) => *known = listing,
            None => self.listings.push(listing),
        }
        before
    }

    fn define(&mut self, defined: &InstrumentDefined, out: &mut impl MessageSink) {
        let before = self.list(defined);
        let Some((locate, listing)) = self.listing(defined.instrument) else { return };
        match before
            .is_some_and(|before| (before.stock, before.scale) == (listing.stock, listing.scale))
        {
            true => self.publish(defined.instrument, out),
            false => self.announce(locate, &listing, listing.scale, true, out),
        }
    }

    fn set_status(
        &mut self,
        instrument: InstrumentId,
        status: InstrumentStatus,
        out: &mut impl MessageSink,
    ) {
        let Some((locate, _)) = self.listing(instrument) else { return };
        self.listings[usize::from(locate) - 1].set_status(status);
        self.publish(instrument, out);
    }

    /// Sends the changes that the last event made to a book, and then the trading state if it has changed.
    fn publish(&mut self, instrument: InstrumentId, out: &mut impl MessageSink) {
        let Some((locate, listing)) = self.listing(instrument) else { return };
        let scale = self.scale(locate, &listing);
        if self.books.changes().all(|change| listing.covering(scale, &change) == scale) {
            self.books.changes().for_each(|change| self.encoder.change(locate, &change, out));
        } else {
            let changes: Vec<_> = self.books.changes().collect();
            self.rescale_for(locate, &listing, changes.into_iter(), out);
        }
        self.publish_state(locate, &listing, out);
    }

    fn scale(&self, locate: u16, listing: &Listing) -> Scale {
        self.encoder.book.symbol(locate).map_or(listing.scale, |it| it.scale)
    }

    /// If the changes need more decimals, sends the book after them in a finer scale, and then their trades.
    /// Otherwise it sends nothing and returns `None`.
    fn rescale_for(
        &mut self,
        locate: u16,
        listing: &Listing,
        changes: impl Iterator<Item = OrderChange> + Clone,
        out: &mut impl MessageSink,
    ) -> Option<()> {
        let before = self.scale(locate, listing);
        let scale = changes.clone().fold(before, |scale, change| listing.covering(scale, &change));
        (scale != before).then_some(())?;
        self.announce(locate, listing, scale, true, out);
        for change in changes {
            if let OrderChange::Executed { trade, .. }
            | OrderChange::Traded { trade, is_auction: false } = change
            {
                self.encoder.hidden_trade(locate, &trade, out);
            }
        }
        Some(())
    }

    /// Deletes a symbol's orders, and sends its directory entry, its state and its orders. Within a session the
    /// orders need new references.
    fn announce(
        &mut self,
        locate: u16,
        listing: &Listing,
        scale: Scale,
        is_repeated: bool,
        out: &mut impl MessageSink,
    ) {
        let orders = self
            .books
            .book(instrument(locate))
            .map(|it| it.copy().into_sorted())
            .unwrap_or_default();
        let scale = orders
            .iter()
            .fold(scale, |scale, it| listing.covering(scale, &OrderChange::Added(*it)));
        let is_new = self.encoder.book.symbol(locate).is_none();
        self.encoder.list(locate, Stock(listing.stock), scale, out);
        if is_new {
            let (stock, state) = (
                Stock(listing.stock),
                self.state(locate, listing).unwrap_or(trading_state::HALTED),
            );
            self.encoder.emit(locate, Body::TradingAction { stock, state }, out);
        }
        orders.iter().for_each(|order| self.encoder.add(locate, order, is_repeated, out));
        self.publish_state(locate, listing, out);
    }

    /// `None` during an uncross: the new state follows the orders that return.
    fn state(&self, locate: u16, listing: &Listing) -> Option<u8> {
        let is_collecting =
            self.books.book(instrument(locate)).is_some_and(|it| it.is_collecting());
        match listing.status {
            InstrumentStatus::Trading | InstrumentStatus::Closed if is_collecting => None,
            InstrumentStatus::Trading => Some(trading_state::TRADING),
            status if status.is_auction() => Some(trading_state::AUCTION),
            _ => Some(trading_state::HALTED),
        }
    }

    fn publish_state(&mut self, locate: u16, listing: &Listing, out: &mut impl MessageSink) {
        let known = self.encoder.book.symbol(locate).map(|it| it.state);
        if let Some(state) = self.state(locate, listing).filter(|state| known != Some(*state)) {
            self.encoder.emit(
                locate,
                Body::TradingAction { stock: Stock(listing.stock), state },
                out,
            );
        }
    }

    fn indicate(&mut self, changed: &IndicativeChanged, out: &mut impl MessageSink) {
        let Some((locate, listing)) = self.listing(changed.instrument) else { return };
        let direction = match changed.surplus_side {
            _ if changed.price.is_zero() => b'O',
            _ if changed.surplus.is_zero() => b'N',
            Side::Buy => b'B',
            Side::Sell => b'S',
        };
        let scale =
            self.scale_for_auction(locate, &listing, [changed.quantity.0, changed.surplus.0], out);
        let shares =
            scale.to_total_shares(changed.quantity).zip(scale.to_total_shares(changed.surplus));
        let (stock, kind) = (Stock(listing.stock), listing.auction_kind);
        let body = shares.zip(scale.to_price(changed.price)).map(|((paired, surplus), price)| {
            Body::Imbalance { paired, surplus, direction, stock, price, kind }
        });
        self.encoder.emit_or_count(locate, body, out);
    }

    fn is_in_auction(&self, instrument: InstrumentId) -> bool {
        self.books.book(instrument).is_some_and(|book| book.is_collecting())
    }

    fn uncross(&mut self, uncrossed: &AuctionUncrossed, out: &mut impl MessageSink) {
        let Some((locate, listing)) = self.listing(uncrossed.instrument) else { return };
        let scale = self.scale_for_auction(locate, &listing, [uncrossed.quantity.0, 0], out);
        let (stock, kind) = (Stock(listing.stock), listing.auction_kind);
        let numbers =
            scale.to_total_shares(uncrossed.quantity).zip(scale.to_price(uncrossed.price));
        let match_number = self.encoder.next;
        let body =
            numbers.map(|(shares, price)| Body::Cross { shares, stock, price, match_number, kind });
        self.encoder.emit_or_count(locate, body, out);
        self.publish(uncrossed.instrument, out);
    }

    /// Returns the scale, after making it finer if these totals need that. No order is displayed meanwhile.
    fn scale_for_auction(
        &mut self,
        locate: u16,
        listing: &Listing,
        totals: [i128; 2],
        out: &mut impl MessageSink,
    ) -> Scale {
        let before = self.scale(locate, listing);
        let decimals =
            |total: i128| protocol::Quantity((total % i128::from(protocol::SCALE)) as u64);
        let scale =
            totals.into_iter().fold(before, |scale, it| scale.covering(Price::ZERO, decimals(it)));
        if scale != before {
            self.encoder.list(locate, Stock(listing.stock), scale, out);
        }
        scale
    }
}

fn instrument(locate: u16) -> InstrumentId {
    InstrumentId(locate.into())
}
