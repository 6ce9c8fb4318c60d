//! The JSON of one book's state and signals. Prices and quantities have the decimals of their source's scale, which
//! is at least what the source sent. Ratios, the microprice and the order flow imbalance always have twelve.

use std::borrow::Cow;

use gateway_core::json::Json;
use marketdata::{
    BestLevels, FeedTotals, FeedUpdate, Instrument, LevelBook, ObiDepth, ObiDepths, RATIO_DECIMALS,
    SignalSample, Signals, UpdateDetails,
};
use protocol::feed::{FeedChannelChanged, FeedLevel, FeedTraded};
use protocol::{FeedState, Side, Stamp};

use crate::payload::head;

pub const OWN_VENUE: &str = "outcry";
pub const OWN_SCALE: u8 = protocol::number::DECIMALS as u8;

/// The venue, the market and the symbol of one of our own books.
pub fn own_names(own: &Instrument) -> [&str; 3] {
    match &own.contract {
        Some(contract) => [OWN_VENUE, "usdm", contract.symbol()],
        None => [OWN_VENUE, "spot", own.symbol()],
    }
}

/// A book of another venue or of our own.
pub struct BookRow<'a> {
    /// Venue, market and symbol.
    names: [&'a str; 3],
    state: FeedState,
    reason: Cow<'a, str>,
    /// The id, the event time and the receive time of the last update.
    last_update: Option<(u64, Stamp, Stamp)>,
    /// `None` unless it is synced.
    signals: Option<Signals>,
    order_flow: Option<i128>,
    /// `None` for our own.
    totals: Option<FeedTotals>,
    /// The best bids and asks, if they were asked for.
    levels: Option<[Vec<(u64, u128)>; 2]>,
    /// The trades since the previous update and the number of all trades, if they were asked for.
    trades: Option<(Vec<FeedTraded>, u64)>,
}

impl<'a> BookRow<'a> {
    pub fn of_update(update: &FeedUpdate<'a>, depths: &ObiDepths) -> BookRow<'a> {
        let FeedUpdate { source, state, reason, order_flow, .. } = *update;
        let (definition, signals) = (source.definition(), update.signals(depths));
        let problem =
            signals.as_ref().filter(|_| *depths != ObiDepths::default()).and_then(Signals::problem);
        BookRow {
            names: [definition.venue.as_str(), definition.market.as_str(), source.symbol()],
            state,
            reason: problem.map_or(reason.into(), Cow::Owned),
            last_update: source
                .book()
                .map(|it| (it.update, Stamp(it.event_ns), Stamp(it.receive_ns))),
            signals,
            order_flow,
            totals: Some(source.totals()),
            levels: None,
            trades: None,
        }
    }

    /// `order_flow` is in units of 10^-8.
    pub fn own(
        own: &'a Instrument,
        depths: &ObiDepths,
        order_flow: Option<i128>,
        now: Stamp,
    ) -> BookRow<'a> {
        BookRow {
            names: own_names(own),
            state: FeedState::Synced,
            reason: "".into(),
            last_update: Some((own.depth.last_update().0, now, now)),
            signals: Some(Signals::of(&own.depth, (OWN_SCALE, OWN_SCALE), depths)),
            order_flow: order_flow
                .and_then(|it| it.checked_mul(10_i128.pow(RATIO_DECIMALS - u32::from(OWN_SCALE)))),
            totals: None,
            levels: None,
            trades: None,
        }
    }

    pub(crate) fn with_details(
        self,
        update: &FeedUpdate<'_>,
        details: UpdateDetails,
    ) -> BookRow<'a> {
        let trades = details
            .has_trades
            .then(|| (update.trades().copied().collect(), update.source.trade_count()));
        BookRow { levels: update.book.and_then(|book| best_levels(book, details)), trades, ..self }
    }

    pub(crate) fn with_own_levels(self, own: &Instrument, details: UpdateDetails) -> BookRow<'a> {
        BookRow { levels: best_levels(&own.depth, details), ..self }
    }

    pub(crate) fn hidden_own(own: &'a Instrument) -> BookRow<'a> {
        BookRow {
            state: FeedState::Down,
            reason: "other venues have this symbol, and its prices here are not current".into(),
            signals: None,
            ..BookRow::own(own, &ObiDepths::default(), None, Stamp(0))
        }
    }

    /// The fields of a message of `<symbol>@obi`. A book that is not synced shows no numbers.
    pub(crate) fn write_message(&self, json: &mut Json, time: Stamp) {
        let [venue, market, symbol] = self.names;
        head(json, "obi", time, symbol);
        json.text_field("v", venue);
        json.text_field("m", market);
        json.text_field("st", self.state.as_str());
        let synced = self.signals.as_ref().zip(self.last_update);
        if synced.is_none() || !self.reason.is_empty() {
            json.text_field("rs", &self.reason);
        }
        if let Some((_, (update, event_time, _))) = synced {
            json.number_field("u", update);
            json.time_field("T", event_time);
        }
        self.write_imbalances(json, ["i", "n", "w", "B", "A", "r"]);
        if let Some((_, (.., receive_time))) = synced {
            json.time_field("R", receive_time);
            self.write_prices(json, ["b", "a", "p"]);
            twelve_decimals(json, "f", self.order_flow);
        }
        if let Some(totals) = self.totals {
            json.text_field("F", &totals.began_ns.to_string());
            json.number_field("q", totals.sequence);
        }
        self.write_details(json);
    }

    fn write_details(&self, json: &mut Json) {
        if let Some((sides, signals)) = self.levels.as_ref().zip(self.signals.as_ref()) {
            let scales = (signals.price_scale, signals.quantity_scale);
            for (name, levels) in ["bids", "asks"].into_iter().zip(sides) {
                json.array_field(name, |json| {
                    levels
                        .iter()
                        .for_each(|level| json.array(|json| write_level(json, *level, scales)))
                });
            }
        }
        if let Some((trades, count)) = &self.trades {
            json.array_field("t", |json| {
                trades.iter().for_each(|trade| json.object(|json| write_trade(json, trade)))
            });
            json.number_field("tq", *count);
        }
    }

    /// The fields with which each REST object begins.
    pub fn write_head(&self, json: &mut Json) {
        for (field, name) in ["venue", "market", "symbol"].into_iter().zip(self.names) {
            json.text_field(field, name);
        }
        json.text_field("state", self.state.as_str());
        json.text_field("reason", &self.reason);
    }

    pub fn write_obi(&self, json: &mut Json) {
        self.write_imbalances(json, ["obi", "levels", "band", "bids", "asks", "obi"]);
    }

    pub fn write_times(&self, json: &mut Json) {
        let last = self.last_update;
        json.field_or_null("lastUpdateId", last.map(|(update, ..)| update), Json::number_field);
        json.field_or_null("eventTime", last.map(|(_, event, _)| event), Json::time_field);
        json.field_or_null("receiveTime", last.map(|(.., received)| received), Json::time_field);
    }

    /// The fields of an object of `GET /feed/v1/obi`.
    pub fn write_signals(&self, json: &mut Json) {
        self.write_head(json);
        self.write_obi(json);
        self.write_times(json);
        self.write_prices(json, ["bid", "ask", "microprice"]);
        twelve_decimals(
            json,
            "ofiTotal",
            self.signals.as_ref().and(self.totals).map(|it| it.order_flow),
        );
    }

    fn write_imbalances(
        &self,
        json: &mut Json,
        [list, levels, band, bids, asks, ratio]: [&str; 6],
    ) {
        json.array_field(list, |json| {
            let Some(Signals { imbalances, quantity_scale, .. }) = &self.signals else { return };
            for &(depth, imbalance) in imbalances {
                json.object(|json| {
                    match depth {
                        ObiDepth::Levels(count) => json.number_field(levels, count),
                        ObiDepth::Band(_) => json.text_field(band, &depth.to_string()),
                    }
                    scaled(json, bids, imbalance.map(|it| it.bids), *quantity_scale);
                    scaled(json, asks, imbalance.map(|it| it.asks), *quantity_scale);
                    twelve_decimals(
                        json,
                        ratio,
                        imbalance.and_then(|it| it.ratio()).map(|it| it.0.into()),
                    );
                });
            }
        });
    }

    fn write_prices(&self, json: &mut Json, [bid, ask, microprice]: [&str; 3]) {
        let signals = self.signals.as_ref();
        let (best, scales) =
            signals.map(|it| (it.best, (it.price_scale, it.quantity_scale))).unwrap_or_default();
        write_best(json, [bid, ask], best, scales);
        scaled(json, microprice, signals.and_then(|it| it.microprice), RATIO_DECIMALS as u8);
    }
}

/// Writes an update as the stream `<symbol>@obi@0ms` has it. `now` is the time of the feed.
pub fn write_update(
    json: &mut Json,
    update: &FeedUpdate<'_>,
    depths: &ObiDepths,
    details: UpdateDetails,
    now: Stamp,
) {
    let time = update.book.map_or(now, |it| Stamp(it.receive_ns));
    BookRow::of_update(update, depths).with_details(update, details).write_message(json, time);
}

fn best_levels(book: &impl LevelBook, details: UpdateDetails) -> Option<[Vec<(u64, u128)>; 2]> {
    let of_side = |side| book.known_levels(side).take(details.levels.into()).collect();
    (details.levels > 0).then(|| [Side::Buy, Side::Sell].map(of_side))
}

fn write_trade(json: &mut Json, trade: &FeedTraded) {
    json.number_field("t", trade.id);
    json.scaled_field("p", trade.price, RATIO_DECIMALS as u8);
    json.scaled_field("q", trade.quantity, RATIO_DECIMALS as u8);
    json.word_field("S", trade.taker.as_str());
    json.time_field("T", Stamp(trade.event_ns));
    json.time_field("R", Stamp(trade.receive_ns));
}

pub fn write_sample(json: &mut Json, sample: &SignalSample) {
    json.time_field("time", sample.time);
    scaled(json, "mid", sample.middle, RATIO_DECIMALS as u8);
    for (name, ratio) in ["obi5", "obi10", "obi20"].into_iter().zip(sample.imbalances) {
        twelve_decimals(json, name, ratio.map(|ratio| ratio.0.into()));
    }
}

/// Writes a field with the freshness of each channel.
pub fn write_channels(json: &mut Json, channels: impl Iterator<Item = FeedChannelChanged>) {
    for it in channels {
        json.object_field(it.channel.as_str(), |json| {
            json.text_field("state", it.state.as_str());
            json.text_field("reason", it.reason.as_str());
            if it.receive_ns == 0 {
                return ["lagMs", "delayMs", "receiveTime"]
                    .into_iter()
                    .for_each(|it| json.null_field(it));
            }
            json.fixed_field("lagMs", it.lag_ns.into(), 6);
            json.fixed_field("delayMs", it.delay_ns.into(), 6);
            json.time_field("receiveTime", Stamp(it.receive_ns));
        });
    }
}

/// Writes the best bid and ask as `["price","quantity"]`, or null for an empty side.
pub fn write_best(json: &mut Json, names: [&str; 2], best: BestLevels, scales: (u8, u8)) {
    for (name, level) in names.into_iter().zip([best.bid, best.ask]) {
        json.field_or_null(name, level, |json, name, FeedLevel { price, quantity }| {
            json.array_field(name, |json| write_level(json, (price, quantity), scales));
        });
    }
}

pub fn write_levels(json: &mut Json, book: &impl LevelBook, scales: (u8, u8), limit: usize) {
    for (name, side) in [("bids", Side::Buy), ("asks", Side::Sell)] {
        json.array_field(name, |json| {
            book.price_levels(side)
                .take(limit)
                .for_each(|it| json.array(|json| write_level(json, it, scales)));
        });
    }
}

fn write_level(json: &mut Json, (price, quantity): (u64, u128), scales: (u8, u8)) {
    json.scaled(price.into(), scales.0);
    json.scaled(quantity, scales.1);
}

fn scaled(json: &mut Json, name: &str, units: Option<u128>, places: u8) {
    json.field_or_null(name, units, |json, name, units| json.scaled_field(name, units, places));
}

fn twelve_decimals(json: &mut Json, name: &str, units: Option<i128>) {
    let places = RATIO_DECIMALS as usize;
    json.field_or_null(name, units, |json, name, units| json.fixed_field(name, units, places));
}
