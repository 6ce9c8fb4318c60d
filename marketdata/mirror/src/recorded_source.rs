//! Converts the updates of one recorded book to the records that a live feed would have written. Generated levels are
//! left out: their imbalance would mean nothing.

use feed::update::{Change, Detail, Listing, MarketUpdate};
use marketdata::rank;
use protocol::feed::{
    FEED_SCALE_MAX, FeedBookCommitted, FeedBookReset, FeedChannel, FeedChannelChanged,
    FeedLevelChanged, FeedSourceDefined, FeedStatusChanged, FeedTraded,
};
use protocol::number::DECIMALS;
use protocol::{FeedEvent, FeedState, Price, Quantity, SECOND_NS, Side, Stamp, Text};

use crate::mirrors::NO_DATA;
use crate::source::SourceBook;

const NO_QUOTES: &str = "the recording has no quotes at this time";

pub struct RecordedSource {
    id: u32,
    /// These convert our units to the venue's.
    multiplier: u64,
    price_divisor: u64,
    detail: Detail,
    /// The trades inside a candle are generated.
    has_candles: bool,
    /// Unused for a book by level. Levels are the sums of its orders, and quotes its best levels.
    book: SourceBook,
    /// The last recorded best bid and ask.
    quote: [Option<(u64, u128)>; 2],
    status: FeedStatusChanged,
    /// When each channel was last published.
    published: [Option<Stamp>; FeedChannel::ALL.len()],
}

/// Whether a listing has a book or quotes for the feed.
pub fn has_recorded_book(listing: &Listing) -> bool {
    listing.detail != Detail::Trades
}

fn truncated<const N: usize>(text: &str) -> Text<N> {
    Text::new(&text[..text.floor_char_boundary(N)]).unwrap_or_default()
}

impl RecordedSource {
    pub fn define(id: u32, listing: &Listing, events: &mut Vec<FeedEvent>) -> RecordedSource {
        let places = DECIMALS as u8 + listing.multiplier.ilog10() as u8;
        let price_scale = places.min(FEED_SCALE_MAX);
        let definition = FeedSourceDefined {
            source: id,
            venue: truncated(&listing.venue),
            market: truncated(&listing.market),
            symbol: truncated(&listing.symbol),
            price_scale,
            quantity_scale: DECIMALS as u8,
            depth_max: 0,
        };
        let status = FeedStatusChanged {
            source: id,
            state: FeedState::Buffering,
            reason: Text::EMPTY,
            messages: 0,
            gaps: 0,
            resyncs: 0,
            dropped: 0,
            lag_ns: 0,
        };
        events.push(definition.into());
        events.push(status.into());
        RecordedSource {
            id,
            multiplier: listing.multiplier,
            price_divisor: 10_u64.pow((places - price_scale).into()),
            detail: listing.detail,
            has_candles: listing.candle_ns > 0,
            book: SourceBook::default(),
            quote: [None; 2],
            status,
            published: Default::default(),
        }
    }

    pub fn follow(&mut self, update: &MarketUpdate, events: &mut Vec<FeedEvent>) {
        let has_book = matches!(self.status.state, FeedState::Synced | FeedState::Stale);
        match update.changes.first() {
            Some(Change::Lost { reason }) => self.set_state(FeedState::Resyncing, reason, events),
            Some(Change::Gap) => self.set_state(FeedState::Stale, NO_DATA, events),
            _ if update.is_of_contract() => self.received(FeedChannel::Mark, update.time, events),
            _ if self.detail == Detail::Synthetic => self.follow_quotes(update, events),
            first if has_book || first == Some(&Change::Snapshot) => {
                self.follow_book(update, events)
            }
            _ => {}
        }
    }

    fn follow_book(&mut self, update: &MarketUpdate, events: &mut Vec<FeedEvent>) {
        let is_snapshot = update.changes.first() == Some(&Change::Snapshot);
        let mut changes_book = is_snapshot || update.update_id != 0;
        if is_snapshot {
            events.push(FeedBookReset { source: self.id }.into());
        }
        for change in &update.changes {
            let level = match *change {
                _ if self.detail == Detail::Orders => self.book.apply_to_level(change),
                Change::Level { side, price, quantity } => Some((side, price, quantity.0.into())),
                _ => None,
            };
            if let Some((side, price, total)) = level {
                if let Change::Fill { quantity, .. } = *change {
                    events.push(self.trade(update.time, side.opposite(), price, quantity));
                }
                events.push(self.level(side, price.0, total));
                changes_book = true;
            }
        }
        self.add_trades(update, events);
        if changes_book {
            self.commit(update, events);
        }
    }

    fn follow_quotes(&mut self, update: &MarketUpdate, events: &mut Vec<FeedEvent>) {
        update.changes.iter().for_each(|change| _ = self.book.apply_to_level(change));
        self.add_trades(update, events);
        let sides = [Side::Buy, Side::Sell];
        let best = sides.map(|side| {
            self.book.levels(side).next().map(|(at, size)| (rank(side, at), size.0.unsigned_abs()))
        });
        if !update.is_quote() {
            if best != self.quote {
                self.set_state(FeedState::Stale, NO_QUOTES, events);
            }
            return;
        }
        let before = std::mem::replace(&mut self.quote, best);
        for side in sides.into_iter().filter(|side| before[*side as usize] != best[*side as usize])
        {
            events.extend(before[side as usize].map(|(price, _)| self.level(side, price, 0)));
            events.extend(best[side as usize].map(|(price, size)| self.level(side, price, size)));
        }
        self.commit(update, events);
    }

    fn add_trades(&mut self, update: &MarketUpdate, events: &mut Vec<FeedEvent>) {
        for change in &update.changes {
            if let Change::Trade { taker, price, quantity } = *change
                && !self.has_candles
            {
                events.push(self.trade(update.time, taker, price, quantity));
            }
        }
        if update
            .changes
            .iter()
            .any(|change| matches!(change, Change::Trade { .. } | Change::Fill { .. }))
        {
            self.received(FeedChannel::Trades, update.time, events);
        }
    }

    fn commit(&mut self, update: &MarketUpdate, events: &mut Vec<FeedEvent>) {
        let Stamp(time) = update.time;
        events.push(
            FeedBookCommitted {
                source: self.id,
                update: update.update_id,
                event_ns: time,
                receive_ns: time,
            }
            .into(),
        );
        self.set_state(FeedState::Synced, "", events);
        self.received(FeedChannel::Book, update.time, events);
    }

    fn level(&self, side: Side, price: u64, quantity: u128) -> FeedEvent {
        let price = price / self.price_divisor;
        FeedLevelChanged {
            source: self.id,
            side,
            price,
            quantity: quantity * u128::from(self.multiplier),
        }
        .into()
    }

    fn trade(
        &self,
        Stamp(time): Stamp,
        taker: Side,
        price: Price,
        quantity: Quantity,
    ) -> FeedEvent {
        let unit = 10_u128.pow(u32::from(FEED_SCALE_MAX) - DECIMALS as u32);
        let price = u128::from(price.0) * unit / u128::from(self.multiplier);
        let quantity = (u128::from(quantity.0) * unit).saturating_mul(self.multiplier.into());
        FeedTraded {
            source: self.id,
            number: 0,
            id: 0,
            taker,
            price,
            quantity,
            event_ns: time,
            receive_ns: time,
        }
        .into()
    }

    pub(crate) fn set_state(
        &mut self,
        state: FeedState,
        reason: &str,
        events: &mut Vec<FeedEvent>,
    ) {
        if self.status.state == state {
            return;
        }
        (self.status.state, self.status.reason) = (state, truncated(reason));
        self.status.gaps += u64::from(state == FeedState::Resyncing);
        events.push(self.status.into());
        FeedChannel::ALL.iter().for_each(|it| self.publish_channel(*it, events));
    }

    /// Counts a message, and publishes the counters once a second.
    fn received(&mut self, channel: FeedChannel, now: Stamp, events: &mut Vec<FeedEvent>) {
        self.status.messages += 1;
        if self.published[channel as usize].is_none_or(|it| now.0 >= it.0 + SECOND_NS) {
            self.published[channel as usize] = Some(now);
            events.push(self.status.into());
            self.publish_channel(channel, events);
        }
    }

    fn publish_channel(&self, channel: FeedChannel, events: &mut Vec<FeedEvent>) {
        let FeedStatusChanged { source, state, reason, .. } = self.status;
        if let Some(Stamp(receive_ns)) = self.published[channel as usize] {
            events.push(
                FeedChannelChanged {
                    source,
                    channel,
                    state,
                    reason,
                    lag_ns: 0,
                    delay_ns: 0,
                    receive_ns,
                }
                .into(),
            );
        }
    }
}
