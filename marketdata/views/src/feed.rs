//! Books of other venues, rebuilt from the feed log.

use crate::price_levels::PriceLevels;
use crate::signals::{BestLevels, LevelBook, ObiDepth, ObiDepths};
use protocol::feed::{
    FEED_SCALE_MAX, FeedBookCommitted, FeedBookReset, FeedChannel, FeedChannelChanged,
    FeedCheckpointBegan, FeedDepthChanged, FeedLevel, FeedLevelChanged, FeedSourceDefined,
    FeedSourceRestored, FeedStatusChanged, FeedTraded,
};
use protocol::{FeedEvent, FeedState, MILLISECOND_NS, SECOND_NS, Side, Stamp};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of sources; ids are below it.
pub const FEED_SOURCES_MAX: u32 = 1_024;

/// The maximum number of levels per side of a source. Beyond it, those furthest from the best are dropped.
pub const FEED_LEVELS_MAX: usize = 65_536;

/// The most trades that a source keeps for the next update of its book.
const TRADES_MAX: usize = 4_096;

/// The approximate window over which message rates are measured.
const RATE_WINDOW_NS: u64 = 10 * SECOND_NS;
/// The interval between samples of the message count, so that few samples span the window.
const RATE_STEP_NS: u64 = 500 * MILLISECOND_NS;

/// The state of all sources of a feed log, up to the position that has been read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Feeds {
    sources: BTreeMap<u32, FeedSource>,
    /// The number of sources that the current checkpoint has yet to define.
    awaited: u32,
}

/// One symbol of one market of a venue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeedSource {
    definition: FeedSourceDefined,
    status: Option<FeedStatusChanged>,
    channels: [Option<FeedChannelChanged>; FeedChannel::ALL.len()],
    rate: Rate,
    book: FeedBook,
    /// The newest, by rising number.
    trades: VecDeque<FeedTraded>,
    progress: Progress,
    totals: FeedTotals,
    /// As of the last complete message.
    best: BestLevels,
    /// A checkpoint is repeating its state, which is no update.
    is_restoring: bool,
    /// It predates the current checkpoint, and is removed unless that defines it.
    is_old: bool,
}

/// The running totals of a source. They are the same for all readers of a log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FeedTotals {
    /// The time from which they count. It changes when the feed restarts.
    pub began_ns: u64,
    /// The number of updates of the book and changes of its state.
    pub sequence: u64,
    /// The sum of the order flow imbalances of all updates, in units of 10^-12.
    pub order_flow: i128,
}

/// The completeness of a book.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    /// Nothing has been applied since the reset.
    Empty,
    /// In the middle of a message.
    MidMessage,
    /// The last message has been applied completely.
    Complete,
}

/// A book with prices and quantities at the scales of its source. **Invariants:** no level is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FeedBook {
    quantities: PriceLevels<u128>,
    /// `None` if the source does not say how far the book is complete.
    depth: Option<FeedDepthChanged>,
    /// The venue's id of the last update.
    pub update: u64,
    /// The venue's time; 0 if it sends none.
    pub event_ns: u64,
    /// The feed's clock.
    pub receive_ns: u64,
}

impl FeedBook {
    /// Price and quantity, from the best price outwards.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> + '_ {
        self.quantities.levels(side).map(|(price, quantity)| (price, *quantity))
    }

    pub fn best(&self, side: Side) -> Option<(u64, u128)> {
        self.levels(side).next()
    }

    pub fn levels_count(&self, side: Side) -> usize {
        self.quantities.count_of(side)
    }

    fn change(&mut self, change: &FeedLevelChanged) {
        if change.quantity == 0 {
            self.quantities.remove(change.side, change.price);
            return;
        }
        self.quantities.set(change.side, change.price, change.quantity);
        if self.quantities.count_of(change.side) > FEED_LEVELS_MAX {
            self.quantities.remove_worst(change.side);
        }
    }
}

impl LevelBook for FeedBook {
    fn price_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> {
        self.levels(side)
    }

    fn complete_to(&self, side: Side) -> Option<u64> {
        self.depth.map(|it| if side == Side::Buy { it.bid } else { it.ask }).filter(|it| *it > 0)
    }
}

/// Samples of the message count over the last few seconds.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Rate {
    counts: VecDeque<(Stamp, u64)>,
}

impl Rate {
    fn add(&mut self, now: Stamp, messages: u64) {
        let is_close = |last: &(Stamp, u64)| now.0 < last.0.0.saturating_add(RATE_STEP_NS);
        let has_restarted = self.counts.back().is_some_and(|last| messages < last.1);
        if has_restarted {
            self.counts.clear();
        }
        // Samples are one interval apart, except the last one, which is always the newest.
        let newest_is_close = self.counts.len().checked_sub(2).and_then(|at| self.counts.get(at));
        if newest_is_close.is_some_and(is_close) {
            self.counts.pop_back();
        }
        self.counts.push_back((now, messages));
        let begin = now.0.saturating_sub(RATE_WINDOW_NS);
        while self.counts.get(1).is_some_and(|second| second.0.0 <= begin) {
            self.counts.pop_front();
        }
    }

    /// Returns the rate in thousandths of a message per second.
    fn per_second_thousandths(&self) -> u64 {
        let (Some(first), Some(last)) = (self.counts.front(), self.counts.back()) else { return 0 };
        let elapsed = u128::from(last.0.0.saturating_sub(first.0.0));
        let messages = u128::from(last.1.saturating_sub(first.1));
        let thousandths = (messages * 1_000 * u128::from(SECOND_NS)).checked_div(elapsed);
        u64::try_from(thousandths.unwrap_or(0)).unwrap_or(u64::MAX)
    }
}

/// The name of a venue and market as in `--mirror`, such as `binance` or `binance-usdm`.
pub fn venue_name(venue: &str, market: &str, symbol: &str) -> String {
    match (venue, market) {
        (_, "spot") => venue.to_owned(),
        ("bitget", "mix") if symbol.ends_with("USDT") => "bitget-usdt-futures".into(),
        ("bitget", "mix") if symbol.ends_with("PERP") => "bitget-usdc-futures".into(),
        ("bitget", "mix") => "bitget-coin-futures".into(),
        _ => format!("{venue}-{market}"),
    }
}

impl FeedSource {
    fn new(definition: &FeedSourceDefined) -> FeedSource {
        FeedSource {
            definition: *definition,
            status: None,
            rate: Rate::default(),
            book: FeedBook::default(),
            trades: VecDeque::new(),
            progress: Progress::Empty,
            channels: Default::default(),
            totals: FeedTotals::default(),
            best: BestLevels::default(),
            is_restoring: false,
            is_old: false,
        }
    }

    pub fn definition(&self) -> &FeedSourceDefined {
        &self.definition
    }

    pub fn symbol(&self) -> &str {
        self.definition.symbol.as_str()
    }

    pub fn venue_name(&self) -> String {
        venue_name(self.definition.venue.as_str(), self.definition.market.as_str(), self.symbol())
    }

    /// As in `binance-usdm:BTCUSDT`.
    pub fn name(&self) -> String {
        format!("{}:{}", self.venue_name(), self.symbol())
    }

    /// The decimal places of prices and of quantities.
    pub fn scales(&self) -> (u8, u8) {
        (self.definition.price_scale, self.definition.quantity_scale)
    }

    pub fn totals(&self) -> FeedTotals {
        self.totals
    }

    /// Whether the feed no longer has it. That is only seen by the callback of [`Feeds::apply`].
    pub fn is_removed(&self) -> bool {
        self.is_old
    }

    /// Whether a message or a checkpoint is only partly applied.
    pub fn is_changing(&self) -> bool {
        self.is_restoring || self.state() == FeedState::Synced && self.book().is_none()
    }

    /// The freshness of its book, its trades and its mark price, as far as it has those.
    pub fn channels(&self) -> impl Iterator<Item = FeedChannelChanged> {
        self.channels.iter().flatten().map(|&it| match (it.channel, self.status) {
            (FeedChannel::Book, Some(FeedStatusChanged { state, reason, .. })) => {
                FeedChannelChanged { state, reason, ..it }
            }
            _ => it,
        })
    }

    /// Fails if a depth has more levels than the book can have.
    pub fn check_depths(&self, depths: &ObiDepths) -> Result<(), String> {
        let kept = self.book.depth.map_or(self.definition.depth_max, |it| it.levels_max);
        let is_beyond =
            |it: &ObiDepth| matches!(*it, ObiDepth::Levels(count) if kept > 0 && count > kept);
        let Some(depth) = depths.iter().find(is_beyond) else { return Ok(()) };
        let other_step =
            if kept == self.definition.depth_max { ", or raise feed.levels_max" } else { "" };
        Err(format!(
            "{} has {kept} levels, fewer than {depth}: choose a smaller depth{other_step}",
            self.name()
        ))
    }

    /// Returns the counters and the state, or `None` before the first status.
    pub fn status(&self) -> Option<&FeedStatusChanged> {
        self.status.as_ref()
    }

    pub fn state(&self) -> FeedState {
        self.status.map_or(FeedState::Connecting, |status| status.state)
    }

    /// Returns the message rate over the last few seconds.
    pub fn messages_per_second_thousandths(&self) -> u64 {
        self.rate.per_second_thousandths()
    }

    /// Returns the book after the last complete message, in any state. `None` before the first message and in
    /// the middle of one.
    pub fn book(&self) -> Option<&FeedBook> {
        (self.progress == Progress::Complete).then_some(&self.book)
    }

    /// Like [`FeedSource::book`], but only while the book is in sync with the venue.
    pub fn synced_book(&self) -> Option<&FeedBook> {
        self.book().filter(|_| self.state() == FeedState::Synced)
    }

    /// The number of trades since the feed started.
    pub fn trade_count(&self) -> u64 {
        self.trades.back().map_or(0, |trade| trade.number)
    }

    /// The trades after the first `count`, as far as they are kept.
    pub fn trades_after(&self, count: u64) -> impl Iterator<Item = &FeedTraded> {
        self.trades.range(self.trades.partition_point(|trade| trade.number <= count)..)
    }

    fn add_trade(&mut self, trade: &FeedTraded) {
        // A checkpoint repeats a trade, and a restarted feed counts from 1.
        while self.trades.pop_back_if(|last| last.number >= trade.number).is_some() {}
        if self.trades.len() == TRADES_MAX {
            self.trades.pop_front();
        }
        self.trades.push_back(*trade);
    }

    fn redefine(&mut self, definition: &FeedSourceDefined) {
        let same_scales = self.definition.price_scale == definition.price_scale
            && self.definition.quantity_scale == definition.quantity_scale;
        if !same_scales {
            self.reset();
            self.best = BestLevels::default();
        }
        (self.definition, self.is_old) = (*definition, false);
    }

    fn set_status(&mut self, status: &FeedStatusChanged, stamp: Stamp) {
        let before = self.status.replace(*status).map(|it| (it.state, it.reason));
        self.totals.sequence = self
            .totals
            .sequence
            .wrapping_add((before != Some((status.state, status.reason))).into());
        self.rate.add(stamp, status.messages);
    }

    fn commit(&mut self, committed: &FeedBookCommitted) {
        // A checkpoint of release 0.3 has no last record for a source. It has ended when a second message is complete.
        self.is_restoring &= self.book.receive_ns == 0;
        self.progress = Progress::Complete;
        self.book.update = committed.update;
        self.book.event_ns = committed.event_ns;
        self.book.receive_ns = committed.receive_ns;
        let before = std::mem::replace(&mut self.best, self.book.best_levels());
        // In other states this is a snapshot after a gap, and the change of state that follows is the update.
        if matches!(self.state(), FeedState::Synced | FeedState::Stale) {
            let factor = 10_i128.pow((FEED_SCALE_MAX - self.definition.quantity_scale).into());
            let flow = self.best.order_flow_since(&before).wrapping_mul(factor);
            self.totals.order_flow = self.totals.order_flow.wrapping_add(flow);
            self.totals.sequence = self.totals.sequence.wrapping_add(1);
        }
    }

    fn restore(&mut self, restored: &FeedSourceRestored) {
        let FeedSourceRestored { began_ns, sequence, order_flow, bid, ask, .. } = *restored;
        let [bid, ask] = [bid, ask].map(|it| Some(it).filter(|it| *it != FeedLevel::default()));
        if began_ns != self.totals.began_ns {
            self.trades.retain(|trade| trade.receive_ns >= began_ns);
        }
        self.totals = FeedTotals { began_ns, sequence, order_flow };
        (self.best, self.is_restoring) = (BestLevels { bid, ask }, false);
    }

    /// The record that gives a reader the same totals.
    pub fn totals_record(&self) -> FeedSourceRestored {
        let FeedTotals { began_ns, sequence, order_flow } = self.totals;
        let [bid, ask] = [self.best.bid, self.best.ask].map(Option::unwrap_or_default);
        FeedSourceRestored {
            source: self.definition.source,
            began_ns,
            sequence,
            order_flow,
            bid,
            ask,
        }
    }

    fn reset(&mut self) {
        (self.book, self.progress) = (FeedBook::default(), Progress::Empty);
    }

    fn is_same(&self, definition: &FeedSourceDefined) -> bool {
        let ours = &self.definition;
        (ours.venue, ours.market, ours.symbol)
            == (definition.venue, definition.market, definition.symbol)
    }
}

impl Feeds {
    pub fn new() -> Feeds {
        Feeds::default()
    }

    /// Applies one record, in log order; `stamp` is that of its frame. `touched` is called for each source
    /// whose visible state changes, or that is removed.
    ///
    /// Records of unknown sources are ignored, and so are sources that exceed the limits.
    pub fn apply(&mut self, event: &FeedEvent, stamp: Stamp, mut touched: impl FnMut(&FeedSource)) {
        match event {
            FeedEvent::FeedCheckpointBegan(began) => {
                self.sources.values_mut().for_each(|source| source.is_old = true);
                self.awaited = began.sources;
                self.end_checkpoint(touched);
            }
            FeedEvent::FeedSourceDefined(defined) => {
                let Some(source) = self.define(defined) else { return };
                touched(source);
                if self.awaited > 0 {
                    self.awaited -= 1;
                    self.end_checkpoint(touched);
                }
            }
            FeedEvent::FeedStatusChanged(status) => {
                let Some(source) = self.sources.get_mut(&status.source) else { return };
                source.set_status(status, stamp);
                touched(source);
            }
            FeedEvent::FeedBookReset(reset) => {
                if let Some(source) = self.sources.get_mut(&reset.source) {
                    source.reset();
                    touched(source);
                }
            }
            FeedEvent::FeedLevelChanged(change) => {
                if let Some(source) = self.sources.get_mut(&change.source) {
                    source.book.change(change);
                    source.progress = Progress::MidMessage;
                }
            }
            FeedEvent::FeedBookCommitted(committed) => {
                let Some(source) = self.sources.get_mut(&committed.source) else { return };
                source.commit(committed);
                touched(source);
            }
            FeedEvent::FeedChannelChanged(changed) => {
                if let Some(source) = self.sources.get_mut(&changed.source) {
                    source.channels[changed.channel as usize] = Some(*changed);
                }
            }
            FeedEvent::FeedDepthChanged(changed) => {
                if let Some(source) = self.sources.get_mut(&changed.source) {
                    source.book.depth = Some(*changed);
                }
            }
            FeedEvent::FeedTraded(trade) => {
                if let Some(source) = self.sources.get_mut(&trade.source) {
                    source.add_trade(trade);
                }
            }
            FeedEvent::FeedSourceRestored(restored) => {
                let Some(source) = self.sources.get_mut(&restored.source) else { return };
                source.restore(restored);
                touched(source);
            }
        }
    }

    fn define(&mut self, defined: &FeedSourceDefined) -> Option<&FeedSource> {
        let scales = [defined.price_scale, defined.quantity_scale];
        if defined.source >= FEED_SOURCES_MAX || scales.iter().any(|it| *it > FEED_SCALE_MAX) {
            return None;
        }
        let source = self.sources.entry(defined.source).or_insert_with(|| FeedSource::new(defined));
        if source.is_same(defined) {
            source.redefine(defined);
        } else {
            *source = FeedSource::new(defined);
        }
        source.is_restoring = self.awaited > 0;
        Some(source)
    }

    /// Once the checkpoint has defined all its sources, removes the others.
    fn end_checkpoint(&mut self, mut touched: impl FnMut(&FeedSource)) {
        if self.awaited > 0 {
            return;
        }
        self.sources.retain(|_, source| {
            if source.is_old {
                touched(source);
            }
            !source.is_old
        });
    }

    /// By rising id.
    pub fn sources(&self) -> impl Iterator<Item = &FeedSource> {
        self.sources.values()
    }

    pub fn source(&self, id: u32) -> Option<&FeedSource> {
        self.sources.get(&id)
    }

    /// Whether some source is in the middle of a message.
    pub fn is_mid_message(&self) -> bool {
        self.sources.values().any(|source| source.progress == Progress::MidMessage)
    }

    /// Emits the full state as the records of a checkpoint. They do not depend on `stamp`: a reader that
    /// applies them has the same state as this one, except for rates and older trades.
    pub fn checkpoint(&self, mut emit: impl FnMut(FeedEvent)) {
        let sources = u32::try_from(self.sources.len()).unwrap_or(u32::MAX);
        emit(FeedCheckpointBegan { sources }.into());
        for (id, kept) in &self.sources {
            let source = *id;
            emit(kept.definition.into());
            if let Some(status) = kept.status {
                emit(status.into());
            }
            emit(FeedBookReset { source }.into());
            for side in [Side::Buy, Side::Sell] {
                for (price, quantity) in kept.book.levels(side) {
                    emit(FeedLevelChanged { source, side, price, quantity }.into());
                }
            }
            kept.channels.iter().flatten().for_each(|it| emit((*it).into()));
            kept.book.depth.into_iter().for_each(|it| emit(it.into()));
            if kept.progress == Progress::Complete {
                let FeedBook { update, event_ns, receive_ns, .. } = kept.book;
                emit(FeedBookCommitted { source, update, event_ns, receive_ns }.into());
            }
            kept.trades.back().into_iter().for_each(|trade| emit((*trade).into()));
            emit(kept.totals_record().into());
        }
    }
}
