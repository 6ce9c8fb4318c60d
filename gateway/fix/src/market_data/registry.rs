//! The subscriptions of all FIX sessions: their limits, and the routing of events to them.

use std::collections::BTreeMap;

use fix::{Message, Reject, msg_type};
use gateway_core::state::publishers::MarketDataPublisher;
use gateway_core::state::{ClientApi, Views};
use gateway_core::wire::fan_out::WakeList;
use marketdata::{Instrument, Market};
use protocol::event::{CommandBegan, Trade};
use protocol::{Event, InstrumentId, Stamp};

use super::entries::{SIDES, TradeEntry};
use super::instruments;
use super::rejection::{Reason, Rejection};
use super::request::{self, Content, Error, Request};
use super::session::{Dialect, Session};
use super::subscription::{Output, Recipient, SBE_INTERVAL_NS, Subscription};

/// The limit of one connection. Each symbol of a request is one subscription.
pub const SUBSCRIPTIONS_MAX: usize = 1_000;
/// The limit of one connection for one symbol in standard FIX.
pub(super) const SYMBOL_SUBSCRIPTIONS_MAX: usize = 8;
/// The levels in all snapshots of one request. They are written while the views are locked.
pub(super) const SNAPSHOT_LEVELS_MAX: usize = 50_000;

/// The state of FIX market data.
///
/// **Invariants:** no instrument has an empty list of subscriptions.
#[derive(Default)]
pub struct MarketData {
    subscriptions: BTreeMap<InstrumentId, Vec<Subscription>>,
    /// The instruments with subscriptions that this command has changed.
    touched: Vec<InstrumentId>,
    /// The log time of the newest command.
    now: Stamp,
    /// A snapshot needs the generated prices of this time. It is 0 unless this gateway plays them.
    pub(super) prices_wanted_at: Stamp,
    /// The snapshots of the last request that wait for those prices.
    pub(super) late_snapshots: Vec<DueSnapshot>,
    lists_sent: u64,
    wake_list: WakeList,
}

/// A single snapshot, or the first one of a subscription.
pub(super) struct DueSnapshot {
    pub(super) instrument: InstrumentId,
    recipient: Recipient,
    is_subscription: bool,
}

impl MarketData {
    pub(super) fn handle(
        &mut self,
        session: &Session,
        message: &Message<'_>,
        market: &Market,
    ) -> Result<(), Reject> {
        if message.msg_type() == msg_type::SECURITY_LIST_REQUEST {
            self.lists_sent += 1;
            return instruments::respond(
                session,
                message,
                market,
                self.lists_sent,
                &mut self.wake_list,
            );
        }
        let id = request::subscription_id(message, session.dialect)?;
        let rejection = match self.execute(session, id, message, market) {
            Ok(()) => return Ok(()),
            Err(Error::Malformed(reject)) => return Err(reject),
            Err(Error::Rejected(rejection)) => rejection,
        };
        if session.dialect != Dialect::Standard && rejection.reason == Some(Reason::UnknownSymbol) {
            let body = &|fields: &mut fix::Fields<'_>| rejection.write_as_reject(fields, message);
            session.sender.send(msg_type::REJECT, body, &mut self.wake_list);
            return Ok(());
        }
        let body = &|fields: &mut fix::Fields<'_>| rejection.write(fields, session.dialect, id);
        session.sender.send(msg_type::MARKET_DATA_REQUEST_REJECT, body, &mut self.wake_list);
        Ok(())
    }

    pub(super) fn disconnect(&mut self, connection: u64) {
        self.remove(connection, None);
    }

    pub(super) fn subscriptions_of(&self, connection: u64) -> impl Iterator<Item = &Recipient> {
        let recipients = self.subscriptions.values().flatten().map(|it| &it.recipient);
        recipients.filter(move |it| it.session.connection == connection)
    }

    /// Executes a MarketDataRequest for all its symbols, or for none.
    fn execute(
        &mut self,
        session: &Session,
        id: &str,
        message: &Message<'_>,
        market: &Market,
    ) -> Result<(), Error> {
        let request = request::parse(message, session.dialect)?;
        let is_in_use = self.subscriptions_of(session.connection).any(|it| *it.request_id == *id);
        let (content, symbols) = match &request {
            Request::Unsubscribe if is_in_use => {
                self.remove(session.connection, Some(id));
                return Ok(());
            }
            Request::Unsubscribe => return Err(Rejection::unknown_id().into()),
            _ if is_in_use => return Err(Rejection::id_in_use().into()),
            Request::Snapshot(content, symbols) | Request::Subscribe(content, symbols) => {
                (*content, symbols)
            }
        };
        let is_subscription = matches!(request, Request::Subscribe(..));
        let instruments = find_instruments(symbols, market)?;
        if is_subscription {
            self.check_limits(session, &content, &instruments)?;
        }
        check_snapshot_size(&content, &instruments)?;
        let recipient = Recipient { session: session.clone(), request_id: id.into(), content };
        // The snapshots of a request keep their order, so they wait together.
        let is_late = (content.has_book() || !is_subscription)
            && instruments
                .iter()
                .any(|instrument| instrument.lacks_prices_at(self.prices_wanted_at));
        for instrument in instruments {
            if is_subscription {
                let subscription = Subscription::waiting(recipient.clone());
                self.subscriptions.entry(instrument.id).or_default().push(subscription);
            }
            let recipient = recipient.clone();
            let snapshot = DueSnapshot { instrument: instrument.id, recipient, is_subscription };
            if is_late {
                self.late_snapshots.push(snapshot);
            } else {
                self.send_snapshot(snapshot, market);
            }
        }
        Ok(())
    }

    pub(super) fn send_snapshot(&mut self, snapshot: DueSnapshot, market: &Market) {
        let Some(instrument) = market.instrument(snapshot.instrument) else { return };
        let output = &mut Output { instrument, wake_list: &mut self.wake_list };
        let DueSnapshot { recipient, is_subscription, .. } = snapshot;
        if !is_subscription {
            return recipient.send_single_snapshot(output);
        }
        // It may have ended while it waited.
        let mut all = self.subscriptions.get_mut(&instrument.id).into_iter().flatten();
        let waiting = all.find(|subscription| {
            subscription.is_waiting
                && subscription.recipient.session.connection == recipient.session.connection
                && subscription.recipient.request_id == recipient.request_id
        });
        if let Some(waiting) = waiting {
            *waiting = Subscription::start(waiting.recipient.clone(), output);
        }
    }

    fn check_limits(
        &self,
        session: &Session,
        content: &Content,
        instruments: &[&Instrument],
    ) -> Result<(), Rejection> {
        if self.subscriptions_of(session.connection).count() + instruments.len() > SUBSCRIPTIONS_MAX
        {
            return Err(too_many_subscriptions());
        }
        for instrument in instruments {
            let all = self.subscriptions.get(&instrument.id).into_iter().flatten();
            let mut own = all
                .map(|it| &it.recipient)
                .filter(|it| it.session.connection == session.connection);
            let symbol = instrument.symbol();
            if session.dialect == Dialect::Standard {
                if own.count() >= SYMBOL_SUBSCRIPTIONS_MAX {
                    return Err(Rejection::too_many(format!(
                        "A connection may have {SYMBOL_SUBSCRIPTIONS_MAX} subscriptions to {symbol}. Unsubscribe from one first."
                    )));
                }
            } else if let Some(similar) = own.find(|it| it.content.is_similar_to(content)) {
                return Err(Rejection::too_many(format!(
                    "Similar subscription is already active on this connection. Symbol='{symbol}', active subscription id: '{}'.",
                    similar.request_id
                )));
            }
        }
        Ok(())
    }

    /// Removes a connection's subscriptions: those of one request, or all.
    fn remove(&mut self, connection: u64, request_id: Option<&str>) {
        let is_removed = |it: &Recipient| {
            it.session.connection == connection && request_id.is_none_or(|id| *it.request_id == *id)
        };
        self.subscriptions.retain(|_, subscriptions| {
            subscriptions.retain(|it| !is_removed(&it.recipient));
            !subscriptions.is_empty()
        });
    }

    /// Called when a command begins, before its events are in the market.
    fn advance(&mut self, now: Stamp, market: &Market) {
        let before = std::mem::replace(&mut self.now, now);
        if self.subscriptions.is_empty() || before.0 / SBE_INTERVAL_NS >= now.0 / SBE_INTERVAL_NS {
            return;
        }
        for (id, subscriptions) in &mut self.subscriptions {
            let Some(instrument) = market.instrument(*id) else { continue };
            let output = &mut Output { instrument, wake_list: &mut self.wake_list };
            subscriptions.iter_mut().for_each(|it| it.send_due(before.0, now.0, output));
        }
    }

    /// Handles an event that the market has applied.
    fn publish(&mut self, event: &Event, time: Stamp, market: &Market) {
        let id = match event {
            Event::Trade(trade) => trade.instrument,
            Event::BookChanged(change) => change.instrument,
            Event::SyntheticBookSet(set) => set.instrument,
            Event::TradingDaySet(set) => set.instrument,
            _ => return,
        };
        let Some(subscriptions) = self.subscriptions.get_mut(&id) else { return };
        let Some(instrument) = market.instrument(id) else { return };
        let output = &mut Output { instrument, wake_list: &mut self.wake_list };
        let mut book_changed =
            |change| subscriptions.iter_mut().for_each(|it| it.book_changed(&change, output));
        match event {
            Event::BookChanged(change) => book_changed(instrument.depth.published(change)),
            Event::SyntheticBookSet(set) => {
                instrument.depth.synthetic_changes(set).into_iter().for_each(book_changed)
            }
            Event::TradingDaySet(_) => {
                subscriptions.iter_mut().for_each(|subscription| subscription.day_changed(output));
            }
            Event::Trade(Trade { trade: id, price, quantity, taker_side, .. }) => {
                let trade = TradeEntry {
                    id: *id,
                    price: *price,
                    quantity: *quantity,
                    taker_side: *taker_side,
                    time,
                };
                subscriptions.iter_mut().for_each(|it| it.trade(&trade, output));
            }
            _ => {}
        }
        if !self.touched.contains(&id) {
            self.touched.push(id);
        }
    }

    /// Sends the messages that wait for the end of a command.
    fn end_command(&mut self, market: &Market) {
        while let Some(id) = self.touched.pop() {
            let Some(instrument) = market.instrument(id) else { continue };
            let output = &mut Output { instrument, wake_list: &mut self.wake_list };
            self.subscriptions.get_mut(&id).into_iter().flatten().for_each(|it| it.settle(output));
        }
    }
}

impl ClientApi for MarketData {
    fn is_idle(&self) -> bool {
        self.subscriptions.is_empty()
    }

    fn start(&mut self, views: &Views) {
        self.now = views.stamp;
    }

    fn began(&mut self, command: &CommandBegan, views: &Views) {
        self.advance(command.stamp, &views.market);
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        if !self.subscriptions.is_empty() {
            self.publish(event, command.stamp, &views.market);
        }
    }

    fn settle(&mut self, views: &Views) {
        self.end_command(&views.market);
    }
}

impl MarketDataPublisher for MarketData {
    fn uses_order_books(&mut self) -> bool {
        false
    }

    fn has_subscribers_of(&self, instrument: InstrumentId, _: &Market) -> bool {
        self.subscriptions.contains_key(&instrument)
    }

    fn next_message(&self, next_update: Stamp) -> Stamp {
        if self.is_idle() { Stamp::NEVER } else { next_update }
    }

    fn wake_subscribers(&mut self) {
        self.wake_list.wake_all();
    }
}

fn find_instruments<'m>(
    symbols: &[&[u8]],
    market: &'m Market,
) -> Result<Vec<&'m Instrument>, Rejection> {
    if symbols.len() > SUBSCRIPTIONS_MAX {
        return Err(too_many_subscriptions());
    }
    let mut instruments: Vec<&Instrument> = Vec::new();
    for symbol in symbols {
        let instrument = str::from_utf8(symbol).ok().and_then(|symbol| market.by_symbol(symbol));
        let instrument = instrument.ok_or_else(Rejection::unknown_symbol)?;
        if instruments.iter().any(|it| std::ptr::eq(*it, instrument)) {
            return Err(Rejection::duplicate_entries("NoRelatedSym"));
        }
        instruments.push(instrument);
    }
    Ok(instruments)
}

fn check_snapshot_size(content: &Content, instruments: &[&Instrument]) -> Result<(), Rejection> {
    let mut levels = 0;
    for instrument in instruments {
        for (side, _) in SIDES.into_iter().zip(content.sides).filter(|it| it.1) {
            levels += instrument.depth.levels_count(side).min(content.depth);
        }
    }
    if levels <= SNAPSHOT_LEVELS_MAX {
        return Ok(());
    }
    Err(Rejection::too_many(format!(
        "The snapshots would have {levels} levels, and the limit is {SNAPSHOT_LEVELS_MAX}. Request fewer symbols or a smaller MarketDepth."
    )))
}

fn too_many_subscriptions() -> Rejection {
    Rejection::too_many(format!(
        "Too many subscriptions. Connection may create up to '{SUBSCRIPTIONS_MAX}' subscriptions at a time."
    ))
}
