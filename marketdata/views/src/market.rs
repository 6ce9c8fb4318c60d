//! All instruments and their views.

use crate::History;
use crate::auction::Auction;
use crate::bar::Candle;
use crate::candles::Candles;
use crate::contract::{Contract, ContractPast, PriceSeries};
use crate::depth::Depth;
use crate::earlier::Earlier;
use crate::generated_bars::GeneratedBars;
use crate::interval::Interval;
use crate::past::Past;
use crate::pauses::{Pause, Pauses};
use crate::reference::{Bucket, Reference};
use crate::synthetic::SyntheticCandles;
use crate::ticker::{self, AveragePrice, DetachedTicker, Ticker};
use crate::trades::{TradeRow, Trades, push_bounded};
use generator::PricePath;
use protocol::calendar::TradingCalendar;
use protocol::event::{AssetDefined, InstrumentDefined, Trade};
use protocol::futures::ContractDefined;
use protocol::instrument::AssetName;
use protocol::price_model::{PriceModel, PriceModelSet};
use protocol::trading_day::TradingDay;
use protocol::{
    AccountId, AssetId, Event, InstrumentDefinition, InstrumentId, InstrumentStatus, Price,
    Quantity, SECOND_NS, Side, Stamp,
};
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The seconds that were summarized under an older model keep the candles of their trades.
const EARLIER_MODELS_MAX: usize = 100;

/// The public market data of all instruments.
///
/// Lookups leave out contracts and their assets unless their names say otherwise, so a spot API cannot show
/// them by mistake.
///
/// **Invariants:** the index of an id in its list is the id minus 1; `by_symbol` has every instrument.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Market {
    history: History,
    assets: Vec<AssetName>,
    pub(crate) instruments: Vec<Instrument>,
    by_symbol: FxHashMap<String, InstrumentId>,
    /// The contracts, by the symbols that the futures API shows.
    by_contract_symbol: FxHashMap<String, InstrumentId>,
    /// The contract whose `InstrumentDefined` comes next.
    next_contract: Option<Box<Contract>>,
    /// The assets that instruments use, and whether a spot symbol is among those.
    is_spot_asset: BTreeMap<AssetId, bool>,
}

/// The public market data of one instrument.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instrument {
    pub id: InstrumentId,
    pub base: AssetId,
    pub quote: AssetId,
    /// The current definition, including the current status.
    pub definition: InstrumentDefinition,
    pub depth: Depth,
    pub trades: Trades,
    pub candles: Candles,
    /// Trading rules, and the price that they refer to.
    pub reference: Reference,
    /// The running auction, or the last one. `None` before the first.
    pub auction: Option<Auction>,
    /// The time of its scheduled delisting, if it has one.
    pub delists_at: Option<Stamp>,
    /// A delisted instrument shows no prices and no candles. They return when it is listed again.
    pub is_delisted: bool,
    /// Set if its calendar has trading days.
    pub day: Option<TradingDay>,
    pub(crate) calendar: Option<Arc<TradingCalendar>>,
    /// `None` for a spot symbol.
    pub contract: Option<Box<Contract>>,
    pub price_model: Option<Box<PriceModelSet>>,
    /// The models before that one, the oldest first. Each has the tick and the step with which it was played.
    pub(crate) earlier_models: VecDeque<PriceModelSet>,
}

impl Market {
    pub fn new(history: History) -> Market {
        Market { history, ..Market::default() }
    }

    /// Returns a copy for order entry: the definitions, without books and candles. Its last price shows only that an
    /// instrument has traded. [`Market::apply_to_definitions`] keeps it up to date.
    pub fn definitions(&self) -> Market {
        let history = History { trades: 1, aggregate_trades: 1, candles: 1 };
        let copy = |it: &Instrument| Instrument {
            depth: Depth::default(),
            trades: it.trades.only_last(),
            candles: Candles::new(history.candles),
            reference: it.reference.clone(),
            contract: it.contract.clone(),
            calendar: it.calendar.clone(),
            price_model: None,
            earlier_models: VecDeque::new(),
            ..*it
        };
        Market {
            history,
            assets: self.assets.clone(),
            instruments: self.instruments.iter().map(copy).collect(),
            by_symbol: self.by_symbol.clone(),
            by_contract_symbol: self.by_contract_symbol.clone(),
            next_contract: None,
            is_spot_asset: self.is_spot_asset.clone(),
        }
    }

    /// Like [`Market::apply`], for a copy that [`Market::definitions`] has made.
    #[inline]
    pub fn apply_to_definitions(&mut self, event: &Event, stamp: Stamp) {
        let has_traded = |id| self.any_instrument(id).is_some_and(|it| it.last_trade().is_some());
        match event {
            Event::BookChanged(_) | Event::SyntheticBookSet(_) | Event::PriceModelSet(_) => {}
            Event::ContractPricesSet(set) => {
                self.contract_mut(set.instrument).into_iter().for_each(|it| it.set_prices(set));
            }
            Event::Trade(it) if has_traded(it.instrument) => {}
            Event::SourceTraded(it) if has_traded(it.instrument) => {}
            _ => self.apply(event, stamp),
        }
    }

    /// Applies one event, in the order of the event log; `stamp` is that of its command.
    ///
    /// An event that names an unknown instrument or skips an id is ignored.
    pub fn apply(&mut self, event: &Event, stamp: Stamp) {
        self.try_apply(event, stamp);
    }

    /// Returns `None` if the event's instrument is unknown.
    #[inline(always)]
    fn try_apply(&mut self, event: &Event, stamp: Stamp) -> Option<()> {
        match event {
            Event::BookChanged(change) => {
                self.instrument_mut(change.instrument)?.depth.apply(change);
            }
            Event::Trade(trade) => self.instrument_mut(trade.instrument)?.trade(trade, stamp),
            Event::SourceTraded(traded) => {
                let instrument = self.instrument_mut(traded.instrument)?;
                traded.each().for_each(|(stamp, trade)| instrument.trade(&trade, stamp));
            }
            Event::SyntheticBookSet(set) => {
                let instrument = self.instrument_mut(set.instrument)?;
                instrument.depth.set_synthetic(set);
                instrument.complete_summary();
            }
            Event::Promoted(promoted) => {
                for instrument in &mut self.instruments {
                    instrument.depth.skip_update_ids(promoted.id_gap);
                }
            }
            Event::AssetDefined(defined) => {
                self.define_asset(defined);
            }
            Event::InstrumentDefined(defined) => {
                if self.define_instrument(defined) {
                    self.instrument_mut(defined.instrument)?.enter_status(stamp);
                }
            }
            Event::InstrumentStatusSet(set) => {
                let instrument = self.instrument_mut(set.instrument)?;
                instrument.definition.status = set.status;
                instrument.enter_status(stamp);
            }
            Event::DelistingScheduled(scheduled) => {
                let instrument = self.instrument_mut(scheduled.instrument)?;
                instrument.delists_at = Some(scheduled.at).filter(|at| *at != Stamp::NEVER);
            }
            Event::InstrumentDelisted(delisted) => {
                let instrument = self.instrument_mut(delisted.instrument)?;
                (instrument.delists_at, instrument.is_delisted) = (None, true);
            }
            Event::SyntheticHistorySet(set) => {
                let instrument = self.instrument_mut(set.instrument)?;
                let candles = SyntheticCandles::of_event(*set, &instrument.definition);
                instrument.set_synthetic_history(candles);
            }
            Event::PriceModelSet(set) => {
                let instrument = self.instrument_mut(set.instrument)?;
                instrument.end_prices_before(set, stamp);
                instrument.set_price_model(set);
            }
            Event::MirrorSet(set) if set.account != AccountId::NONE => {
                let instrument = self.instrument_mut(set.instrument)?;
                if instrument.price_model.is_none() {
                    instrument.remove_synthetic_history();
                }
            }
            Event::CalendarSet(set) => {
                let calendar = TradingCalendar::weekly_in_utc(set.entries);
                self.instrument_mut(set.instrument)?.set_calendar(&calendar);
            }
            Event::TradingCalendarSet(set) => {
                self.instrument_mut(set.instrument)?.set_calendar(&set.calendar);
            }
            Event::TradingDaySet(set) => {
                self.instrument_mut(set.instrument)?.day = set.current();
            }
            Event::TradingRulesSet(set) => {
                self.instrument_mut(set.instrument)?.reference.set_rules(&set.rules);
            }
            Event::IndicativeChanged(changed) => {
                let instrument = self.instrument_mut(changed.instrument)?;
                instrument.auction = Some(Auction::indicated(changed, stamp));
            }
            Event::AuctionUncrossed(uncrossed) => {
                let instrument = self.instrument_mut(uncrossed.instrument)?;
                let before = instrument.auction.unwrap_or(Auction::begun(stamp));
                instrument.auction = Some(before.uncrossed(uncrossed, stamp));
                instrument.reference.uncrossed(uncrossed.price, stamp);
                // A break or a halt can lie between an auction and the close that ends it.
                if !uncrossed.quantity.is_zero() {
                    instrument.candles.stops.interrupt(stamp);
                }
            }
            Event::ContractDefined(defined) => self.define_contract(defined, stamp),
            Event::ContractPricesSet(set) => {
                let contract = self.contract_mut(set.instrument)?;
                contract.update_samples(set.time);
                contract.set_prices(set);
                contract.record_prices();
            }
            Event::FundingSettled(settled) => {
                self.contract_mut(settled.instrument)?.add_funding(settled);
            }
            Event::PositionChanged(changed) => {
                let contract = self.contract_mut(changed.instrument)?;
                let owner = (changed.account, changed.position_side);
                contract.update_samples(stamp);
                contract.set_position(owner, changed.position.quantity);
            }
            _ => {}
        }
        Some(())
    }

    /// Returns a spot symbol.
    #[inline]
    pub fn instrument(&self, id: InstrumentId) -> Option<&Instrument> {
        self.any_instrument(id).filter(|it| it.contract.is_none())
    }

    /// Returns a spot symbol or a contract.
    #[inline]
    pub fn any_instrument(&self, id: InstrumentId) -> Option<&Instrument> {
        self.instruments.get(index_of(id.0)?)
    }

    /// Returns a spot symbol, by its exact text.
    pub fn by_symbol(&self, symbol: &str) -> Option<&Instrument> {
        self.instrument(*self.by_symbol.get(symbol)?)
    }

    /// Returns a spot symbol or a contract, by its stored symbol.
    pub fn any_by_symbol(&self, symbol: &str) -> Option<&Instrument> {
        self.any_instrument(*self.by_symbol.get(symbol)?)
    }

    /// The spot symbols, by rising id.
    pub fn instruments(&self) -> impl Iterator<Item = &Instrument> {
        self.instruments.iter().filter(|it| it.contract.is_none())
    }

    /// The spot symbols and the contracts, by rising id.
    pub fn all_instruments(&self) -> impl ExactSizeIterator<Item = &Instrument> {
        self.instruments.iter()
    }

    pub fn contract(&self, id: InstrumentId) -> Option<(&Instrument, &Contract)> {
        let instrument = self.any_instrument(id)?;
        Some((instrument, instrument.contract.as_deref()?))
    }

    /// By the symbol that the futures API shows.
    pub fn contract_by_symbol(&self, symbol: &str) -> Option<(&Instrument, &Contract)> {
        self.contract(*self.by_contract_symbol.get(symbol)?)
    }

    /// By rising id.
    pub fn contracts(&self) -> impl Iterator<Item = (&Instrument, &Contract)> {
        self.instruments.iter().filter_map(|it| Some((it, it.contract.as_deref()?)))
    }

    /// The futures wallets by rising id, each with the name that the futures API shows.
    pub fn wallets(&self) -> impl Iterator<Item = (AssetId, &str)> {
        let wallets = self.contracts().map(|(_, it)| (it.wallet, it.margin_asset()));
        wallets.collect::<BTreeMap<_, _>>().into_iter()
    }

    /// By the name that the futures API shows.
    pub fn wallet_by_name(&self, name: &str) -> Option<AssetId> {
        self.contracts().find(|(_, it)| it.margin_asset() == name).map(|(_, it)| it.wallet)
    }

    pub fn is_wallet(&self, asset: AssetId) -> bool {
        !self.is_spot_asset(asset) && self.contracts().any(|(_, it)| it.wallet == asset)
    }

    /// Returns `false` for an asset that only contracts use.
    #[inline]
    pub fn is_spot_asset(&self, asset: AssetId) -> bool {
        self.by_contract_symbol.is_empty() || self.is_spot_asset.get(&asset) != Some(&false)
    }

    /// Returns the name of any asset.
    #[inline]
    pub fn asset(&self, id: AssetId) -> Option<&AssetName> {
        self.assets.get(index_of(id.0)?)
    }

    /// The assets of spot, by rising id.
    pub fn assets(&self) -> impl Iterator<Item = (AssetId, &AssetName)> {
        self.all_assets().filter(|(asset, _)| self.is_spot_asset(*asset))
    }

    /// Like [`Market::assets`], with those that only contracts use.
    pub fn all_assets(&self) -> impl Iterator<Item = (AssetId, &AssetName)> {
        (1..).map(AssetId).zip(&self.assets)
    }

    /// Sets the history of a mirrored instrument. Its end must be no earlier than the oldest candle of one
    /// second that is kept, and its trades must have lower ids than the instrument's own. An unknown symbol is
    /// ignored.
    pub fn set_past(&mut self, symbol: &str, past: Past) {
        let id = self.by_symbol.get(symbol).copied();
        let Some(instrument) = id.and_then(|id| self.instrument_mut(id)) else { return };
        instrument.trades.prepend(&past.trades);
        instrument.candles.stops.replace_before(past.candles.end, past.stops);
        instrument.candles.set_past(past.candles);
    }

    /// Sets the recorded history of a contract's prices, after [`Market::set_past`] and before its first update.
    pub fn set_contract_past(&mut self, symbol: &str, past: ContractPast) {
        let id = self.by_symbol.get(symbol).copied();
        if let Some(instrument) = id.and_then(|id| self.instrument_mut(id)) {
            instrument.set_contract_past(past);
        }
    }

    /// Restores the inputs of an instrument's reference price, for when the earlier trades are unknown.
    /// Returns false if the buckets are not ascending.
    pub fn restore_reference(
        &mut self,
        id: InstrumentId,
        buckets: impl IntoIterator<Item = Bucket>,
    ) -> bool {
        let Some(instrument) = self.instrument_mut(id) else { return false };
        buckets.into_iter().all(|bucket| instrument.reference.restore(bucket))
    }

    pub(crate) fn instrument_mut(&mut self, id: InstrumentId) -> Option<&mut Instrument> {
        self.instruments.get_mut(index_of(id.0)?)
    }

    pub(crate) fn contract_mut(&mut self, id: InstrumentId) -> Option<&mut Contract> {
        self.instrument_mut(id)?.contract.as_deref_mut()
    }

    /// Replaces the definition of a contract, or makes the next new instrument one.
    pub(crate) fn define_contract(&mut self, defined: &ContractDefined, stamp: Stamp) {
        match self.contract_mut(defined.instrument) {
            Some(known) => {
                (known.definition, known.insurance) = (defined.contract, defined.insurance)
            }
            None => {
                let contract = Contract::new(defined, stamp, self.history.candles);
                self.next_contract = Some(Box::new(contract));
            }
        }
    }

    /// Saved views of earlier builds have no stops. There, a stop counts from the instrument's last trade.
    pub(crate) fn complete_stops(&mut self) {
        for Instrument { candles, definition, .. } in &mut self.instruments {
            let latest = candles.latest();
            candles.stops.enter(definition.status, latest);
        }
    }

    /// Returns false and changes nothing if ids were skipped.
    pub(crate) fn define_asset(&mut self, defined: &AssetDefined) -> bool {
        let Some(place) = index_of(defined.asset.0).filter(|place| *place <= self.assets.len())
        else {
            return false;
        };
        match self.assets.get_mut(place) {
            Some(name) => *name = defined.name,
            None => self.assets.push(defined.name),
        }
        true
    }

    /// Returns false and changes nothing if ids were skipped.
    pub(crate) fn define_instrument(&mut self, defined: &InstrumentDefined) -> bool {
        let place = index_of(defined.instrument.0).filter(|place| *place <= self.instruments.len());
        let Some(place) = place else {
            return false;
        };
        match self.instruments.get_mut(place) {
            Some(instrument) => {
                self.by_symbol.remove(instrument.definition.symbol.as_str());
                instrument.redefine(&defined.definition);
            }
            None => self.add_instrument(defined),
        }
        let symbol = defined.definition.symbol.as_str().to_owned();
        self.by_symbol.insert(symbol, defined.instrument);
        true
    }

    fn add_instrument(&mut self, defined: &InstrumentDefined) {
        let contract = self.next_contract.take().filter(|it| it.instrument == defined.instrument);
        for asset in [defined.base, defined.quote] {
            *self.is_spot_asset.entry(asset).or_default() |= contract.is_none();
        }
        if let Some(contract) = &contract {
            self.by_contract_symbol.insert(contract.symbol().to_owned(), defined.instrument);
        }
        self.instruments.push(Instrument { contract, ..Instrument::new(defined, &self.history) });
    }
}

impl Instrument {
    fn new(defined: &InstrumentDefined, history: &History) -> Instrument {
        Instrument {
            id: defined.instrument,
            base: defined.base,
            quote: defined.quote,
            definition: defined.definition,
            depth: Depth::default(),
            trades: Trades::new(history.trades, history.aggregate_trades),
            candles: Candles::new(history.candles),
            reference: Reference::default(),
            auction: None,
            delists_at: None,
            is_delisted: false,
            day: None,
            calendar: None,
            contract: None,
            price_model: None,
            earlier_models: VecDeque::new(),
        }
    }

    pub fn symbol(&self) -> &str {
        self.definition.symbol.as_str()
    }

    fn redefine(&mut self, definition: &InstrumentDefinition) {
        let played = self.played_model_set();
        self.definition = *definition;
        if let Some(played) = played.filter(|played| Some(played.model) != self.current_model()) {
            push_bounded(&mut self.earlier_models, played, EARLIER_MODELS_MAX);
        }
    }

    fn played_model_set(&self) -> Option<PriceModelSet> {
        Some(PriceModelSet { model: self.current_model()?, ..*self.price_model.as_deref()? })
    }

    fn set_contract_past(&mut self, past: ContractPast) {
        if let Some((contract, traded)) = self.contract.as_mut().zip(self.candles.earlier.as_ref())
        {
            contract.set_past(past, traded);
        }
    }

    fn set_calendar(&mut self, calendar: &TradingCalendar) {
        self.calendar = calendar.has_day_ends().then(|| Arc::new(*calendar));
        self.candles.pauses.set_calendar(self.calendar.as_ref());
        if let Some(Earlier::Synthetic(history)) = &mut self.candles.earlier {
            Arc::make_mut(history).set_calendar(self.calendar.as_ref());
        }
    }

    fn set_synthetic_history(&mut self, mut candles: SyntheticCandles) {
        candles.set_calendar(self.calendar.as_ref());
        self.candles.earlier = Some(Earlier::Synthetic(Arc::new(candles)));
        self.set_contract_past(ContractPast { prices: None, fundings: None });
    }

    /// Call it before a model is set or removed.
    fn end_prices_before(&mut self, set: &PriceModelSet, now: Stamp) {
        self.note_pause(now);
        // It becomes an earlier model, which later filters must not change.
        self.price_model = self.played_model_set().map(Box::new);
        // The new history replaces the candles of a market that was mirrored.
        if self.price_model.is_none() && !set.history.is_none() {
            self.candles.clear(set.history.time);
            let marks = self.contract.iter_mut().flat_map(|contract| &mut contract.prices.0);
            marks.for_each(|candles| candles.clear(set.history.time));
        }
    }

    /// Gives generated candles to the time since the last trade, if the market has not been played for a while.
    #[inline]
    fn note_pause(&mut self, now: Stamp) {
        let Some(set) = &self.price_model else { return };
        let known_until =
            self.candles.latest().max(set.model.time).max(self.candles.stops.last_end());
        let from = Stamp((known_until.0 / SECOND_NS + 1).saturating_mul(SECOND_NS));
        if let Some((from, until)) = self.candles.pauses.uncovered(from, now)
            && let Some(path) = self.price_path()
        {
            let bars = GeneratedBars::new(path, self.calendar.as_ref());
            self.candles.pauses.push(Pause { from, until, bars });
        }
    }

    pub(crate) fn set_price_model(&mut self, set: &PriceModelSet) {
        if set.model.is_none() {
            self.price_model = None;
            self.earlier_models.clear();
            return self.remove_synthetic_history();
        }
        if let Some(earlier) = self.price_model.replace(Box::new(*set)) {
            push_bounded(&mut self.earlier_models, *earlier, EARLIER_MODELS_MAX);
        }
        if self.candles.earlier.is_none() && !set.history.is_none() {
            self.set_synthetic_history(SyntheticCandles::of_model(set.history, &self.definition));
        }
    }

    /// Whether its shares can be lent.
    pub fn is_stock(&self) -> bool {
        self.definition.is_stock()
    }

    /// Whether advice should treat it as a stock. Without short sales, a recorded one is a pair with trading days.
    pub fn trades_like_stock(&self) -> bool {
        self.is_stock() || self.day.is_some()
    }

    /// The minutes east of UTC in which its candles begin if a client names no time zone. A stock has local days if
    /// midnight in UTC would cut its trading day in two.
    pub fn candle_offset_minutes(&self, interval: Interval, now: Stamp) -> i32 {
        match &self.calendar {
            Some(calendar)
                if interval >= Interval::Days1
                    && self.day.is_some()
                    && calendar.spans_midnight_in_utc() =>
            {
                calendar.offset_minutes_at(now).into()
            }
            _ => 0,
        }
    }

    pub fn has_generated_prices(&self) -> bool {
        self.price_model.is_some()
    }

    /// The generated prices from now on.
    pub fn price_path(&self) -> Option<PricePath> {
        Some(PricePath::new(self.current_model()?, &self.definition))
    }

    /// The price model with the tick and the step of the current filters.
    pub fn current_model(&self) -> Option<PriceModel> {
        let filters = &self.definition.filters;
        Some(PriceModel {
            tick: filters.price.tick.max(Price(1)),
            step: filters.lot_size.step.max(Quantity(1)),
            ..self.price_model.as_ref()?.model
        })
    }

    /// Whether it has a generated book that trades, and that is of an earlier second.
    pub fn lacks_prices_at(&self, now: Stamp) -> bool {
        self.has_generated_prices()
            && self.candles.latest().0 / SECOND_NS < now.0 / SECOND_NS
            && self.definition.status == InstrumentStatus::Trading
            && self.depth.has_synthetic_book()
    }

    fn remove_synthetic_history(&mut self) {
        let removed = self.candles.earlier.take_if(|earlier| earlier.past().is_none());
        if let Some((contract, removed)) = self.contract.as_mut().zip(removed) {
            contract.prices.0.iter_mut().for_each(|it| it.earlier = None);
            contract.fundings.retain(|it| it.time > removed.ends());
        }
    }

    /// When a delisted instrument stopped trading.
    pub fn delisted_since(&self) -> Option<Stamp> {
        self.candles.stops.since().filter(|_| self.is_delisted)
    }

    pub fn last_trade(&self) -> Option<&TradeRow> {
        self.trades.last()
    }

    /// Price of the newest trade.
    pub fn last_price(&self) -> Option<Price> {
        self.trades.last().map(|last| last.price)
    }

    /// The price at which the engine values a position in a stock; 0 if there is none. Before a day's first trade
    /// it is the last close, which an operator may have set.
    pub fn margin_price(&self) -> Price {
        let before_open = self.day.filter(|day| day.open.is_zero());
        let close = before_open.map(|day| day.previous.close).filter(|close| !close.is_zero());
        close.or(self.last_price()).unwrap_or(self.definition.reference_price)
    }

    /// The price that tickers show: that of the newest trade, or else the last one of the earlier history.
    pub fn ticker_price(&self) -> Option<Price> {
        self.detached_ticker_price()()
    }

    /// Like [`Instrument::ticker_price`] as of now. A generated price is computed only when the result is called.
    pub fn detached_ticker_price(&self) -> impl FnOnce() -> Option<Price> + Send + use<> {
        let traded = self.ticker_trade().map(|last| last.price);
        let earlier = self.candles.earlier.clone();
        let is_shown = !self.is_delisted;
        move || traded.or_else(|| Some(earlier?.last()?.0)).filter(|_| is_shown)
    }

    /// The newest trade, unless a venue's history is newer.
    fn ticker_trade(&self) -> Option<&TradeRow> {
        let past = self.candles.past();
        self.trades.last().filter(|last| past.is_none_or(|past| past.last_stamp <= last.stamp))
    }

    /// Statistics of the last `window_ns` nanoseconds (at most
    /// [`WINDOW_MAX_NS`](crate::WINDOW_MAX_NS)); the window begins on the minute before, as that of
    /// `GET ticker` does. A `now` before the newest trade counts as that trade's stamp.
    pub fn rolling(&self, window_ns: u64, now: Stamp) -> Ticker {
        self.detached_rolling(window_ns, now).complete()
    }

    /// Like [`Instrument::rolling`], for a caller that completes it later.
    pub fn detached_rolling(&self, window_ns: u64, now: Stamp) -> DetachedTicker {
        self.shown(ticker::rolling(&self.candles, self.ticker_trade(), window_ns, self.as_of(now)))
    }

    /// Statistics of the day that contains `now`, in the time zone `offset_minutes` east of UTC. The close
    /// stamp is the day's last nanosecond.
    pub fn trading_day(&self, now: Stamp, offset_minutes: i32) -> Ticker {
        self.detached_trading_day(now, offset_minutes).complete()
    }

    /// Like [`Instrument::trading_day`], for a caller that completes it later.
    pub fn detached_trading_day(&self, now: Stamp, offset_minutes: i32) -> DetachedTicker {
        let now = self.as_of(now);
        self.shown(ticker::trading_day(&self.candles, self.ticker_trade(), now, offset_minutes))
    }

    /// The average price of the candles, over the minutes of the first filter that has any, or else 5.
    pub fn average_price(&self, now: Stamp) -> AveragePrice {
        let (candles, now) = ((self.candles.earlier.as_ref(), &self.candles), self.as_of(now));
        let average = ticker::average_price(&self.definition, candles, self.ticker_trade(), now);
        let is_hidden = self.is_delisted || self.awaits_recording();
        AveragePrice { price: if is_hidden { Price::ZERO } else { average.price }, ..average }
    }

    /// The candles of a contract's price, selected as in [`Candles::candles`]. The gaps of a recording have none.
    pub fn price_candles(
        &self,
        series: PriceSeries,
        interval: Interval,
        span: (Option<Stamp>, Option<Stamp>),
        limit: usize,
        now: Stamp,
    ) -> Option<impl Iterator<Item = Candle> + Send + use<>> {
        let contract = self.contract.as_ref()?;
        let is_recorded = self.candles.past().is_some_and(|it| !it.is_of_venue());
        let prices = &contract.prices.0[series as usize];
        let periods_of = if is_recorded { &self.candles } else { prices };
        let pauses = if series == PriceSeries::Ratio { Pauses::NONE } else { &self.candles.pauses };
        let candles = prices.detach(periods_of.select(interval, span, limit, now, 0), pauses);
        Some(candles.map(|mut it| {
            (it.volume, it.quote, it.taker_buy_volume, it.taker_buy_quote) = Default::default();
            it
        }))
    }

    /// Whether its recording begins later than the clock. Its reference price is then a future price.
    pub fn awaits_recording(&self) -> bool {
        let has_book = Side::ALL.iter().any(|side| self.depth.best(*side).is_some());
        self.candles.past().is_some() && !has_book && self.ticker_price().is_none()
    }

    /// The average price that the filters use. The earlier history has no part in it.
    pub fn filter_average_price(&self, now: Stamp) -> AveragePrice {
        ticker::average_price(&self.definition, (None, &self.candles), self.trades.last(), now)
    }

    /// The time up to which statistics count. It stands still while the instrument is stopped.
    fn as_of(&self, now: Stamp) -> Stamp {
        self.candles.stops.since().map_or(now, |since| since.min(now))
    }

    fn shown(&self, ticker: DetachedTicker) -> DetachedTicker {
        if self.is_delisted { ticker.emptied() } else { ticker }
    }

    /// The reference price as of `now`, if there is one.
    pub fn reference_price(&self, now: Stamp) -> Option<Price> {
        self.reference.price(now.max(self.candles.latest()))
    }

    /// Orders are collected from the start of an auction until its uncross, regardless of status changes in
    /// between.
    fn enter_status(&mut self, stamp: Stamp) {
        self.is_delisted &= self.definition.status == InstrumentStatus::Break;
        // A start closes the days that it has missed. Their sessions still get candles.
        if self.price_model.as_ref().is_some_and(|set| set.model.is_stock()) {
            self.note_pause(stamp);
        }
        self.candles.stops.enter(self.definition.status, stamp.max(self.candles.latest()));
        let is_collecting = self.auction.is_some_and(|auction| auction.is_collecting);
        if self.definition.status.is_auction() && !is_collecting {
            self.auction = Some(Auction::begun(stamp));
        }
    }

    fn trade(&mut self, trade: &Trade, stamp: Stamp) {
        let stamp = stamp.max(self.candles.latest());
        self.note_pause(stamp);
        self.reference.traded(trade.aggregate, trade.price, stamp);
        self.trades.apply(trade, stamp);
        if let Some(row) = self.trades.last() {
            self.candles.apply(row);
        }
    }
}

/// Returns the index of an id that counts from 1.
pub(crate) fn index_of(id: u32) -> Option<usize> {
    Some(id.checked_sub(1)? as usize)
}
