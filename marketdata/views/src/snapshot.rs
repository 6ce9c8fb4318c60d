//! Snapshots of all views of a market ([`protocol::saved`]): assets, then instruments, each followed by its
//! views. Of trades and bars the records have only the last ones, and the others are in lists of rows
//! ([`history_files::save_lists`]). Up to version 0.4 they were all among the records.

use crate::History;
use crate::auction::Auction;
use crate::bar::Bar;
use crate::candles::{Candles, EvictedBar};
use crate::contract::{Contract, Funding, PositionsSample};
use crate::earlier::Earlier;
use crate::generated_bars::GeneratedBars;
use crate::interval::Interval;
use crate::market::{Instrument, Market};
use crate::past::PastCandles;
use crate::past::saved::{PastBarState, PastSeriesState, PastState};
use crate::pauses::Pause;
use crate::reference::Bucket;
use crate::stops::Stop;
use crate::trades::{AggregateTrade, TradeRow};
use generator::PricePath;
use history_files::{FrozenLists, SavedFiles, SavedLists};
use protocol::calendar::TradingCalendarSet;
use protocol::event::{
    AssetDefined, BookChanged, DelistingScheduled, InstrumentDefined, InstrumentDelisted,
    SyntheticHistorySet, TradingRulesSet,
};
use protocol::futures::{ContractDefined, ContractPricesSet, FundingSettled, PositionSide};
use protocol::price_model::{PriceModel, PriceModelSet};
use protocol::saved::{LoadError, Writer, load};
use protocol::synthetic::SyntheticBookSet;
use protocol::trading_day::TradingDaySet;
use protocol::{
    AccountId, AggregateTradeId, Amount, Event, InstrumentId, LevelQuantity, Price, Record,
    RecordError, RecordView, Side, Stamp, UpdateId,
};

/// The version of the records.
const FORMAT: u32 = 2;

/// The interval number that marks the bar of the unfinished second.
const CURRENT_SECOND: u8 = u8::MAX;

record! { 0x0381, length 20,
    /// Begins one instrument's views, after its definition.
    pub struct ViewState {
        pub instrument: InstrumentId,
        pub last_update: UpdateId,
        pub latest: Stamp,
    }
}

record! { 0x0382, length 77,
    pub struct TradeState {
        pub instrument: InstrumentId,
        pub row: TradeRow,
    }
}

record! { 0x0383, length 61,
    pub struct AggregateState {
        pub instrument: InstrumentId,
        pub row: AggregateTrade,
    }
}

record! { 0x0384, length 133,
    pub struct BarState {
        pub instrument: InstrumentId,
        /// Number of the interval, or 255 for the unfinished second.
        pub interval: u8,
        pub bar: Bar,
    }
}

record! { 0x0385, length 21,
    /// The newest bar that was dropped from an interval.
    pub struct EvictedState {
        pub instrument: InstrumentId,
        pub interval: u8,
        pub open_stamp: Stamp,
        pub close: Price,
    }
}

record! { 0x0386, length 36,
    /// Trades that the reference price counts, after the instrument's rules.
    pub struct BucketState {
        pub instrument: InstrumentId,
        pub bucket: Bucket,
    }
}

record! { 0x0387, length 12,
    /// The trades of the last uncross.
    pub struct PrintState {
        pub instrument: InstrumentId,
        pub aggregate: AggregateTradeId,
    }
}

record! { 0x0388, length 62,
    pub struct AuctionState {
        pub instrument: InstrumentId,
        pub auction: Auction,
    }
}

record! { 0x0389, length 20,
    pub struct StopState {
        pub instrument: InstrumentId,
        pub stop: Stop,
    }
}

record! { 0x038a, length 20,
    /// Follows a contract's prices, and precedes its mark candles.
    pub struct ContractState {
        pub instrument: InstrumentId,
        pub listed: Stamp,
        /// The time of the newest mark in the candles.
        pub latest: Stamp,
    }
}

record! { 0x038b, length 25,
    /// An open position, which may also be short.
    pub struct LongState {
        pub instrument: InstrumentId,
        pub account: AccountId,
        pub position_side: PositionSide,
        pub quantity: Amount,
    }
}

record! { 0x03b8, length 93,
    /// A time whose candles are generated.
    pub struct PauseState {
        pub instrument: InstrumentId,
        pub from: Stamp,
        pub until: Stamp,
        pub model: PriceModel,
    }
}

/// The intervals of a contract's marks are numbered from this, those of its index from twice this, and those of their
/// ratio from three times this. Their unfinished seconds count down from `CURRENT_SECOND`.
const SERIES_STEP: u8 = 64;

/// The market as of one command, for another thread to serialize.
pub struct FrozenMarket {
    lists: FrozenLists,
    records: Vec<u8>,
}

impl FrozenMarket {
    /// Returns the bytes that [`Market::load`] reads.
    pub fn serialize(self) -> Vec<u8> {
        self.lists.save(self.records)
    }
}

impl Market {
    /// All views as bytes; [`Market::load`] reads them.
    pub fn save(&mut self) -> Vec<u8> {
        self.freeze().serialize()
    }

    /// Takes what [`Market::save`] would write now.
    pub fn freeze(&mut self) -> FrozenMarket {
        let mut writer = Writer::default();
        for (asset, name) in self.all_assets() {
            writer.write(&AssetDefined { asset, name: *name });
        }
        self.all_instruments().for_each(|it| instrument(&mut writer, it));
        FrozenMarket {
            lists: FrozenLists::of(self.history_lists()),
            records: writer.finish(FORMAT),
        }
    }

    /// Reads what [`Market::save`] wrote. A shorter history keeps the newest.
    pub fn load(bytes: &[u8], files: &SavedFiles, history: History) -> Result<Market, LoadError> {
        let mut market = Market::new(history);
        let saved = SavedLists::parse(bytes)?;
        load(saved.records, FORMAT, |view| restore(&mut market, view))?;
        saved.load(market.history_lists(), files)?;
        if !market.all_instruments().all(Instrument::has_sorted_history) {
            return Err(LoadError::Inconsistent { offset: 0 });
        }
        market.complete_stops();
        for instrument in &mut market.instruments {
            instrument.all_candles_mut().for_each(Candles::realign_three_days);
        }
        Ok(market)
    }
}

fn instrument(writer: &mut Writer, instrument: &Instrument) {
    let Instrument { id, base, quote, definition, .. } = *instrument;
    if let Some(it) = &instrument.contract {
        let (insurance, contract) = (it.insurance, it.definition);
        writer.write(&ContractDefined { instrument: id, wallet: it.wallet, insurance, contract });
    }
    writer.write(&InstrumentDefined { instrument: id, base, quote, definition });
    instrument.contract.iter().for_each(|it| contract(writer, it));
    for side in [Side::Buy, Side::Sell] {
        levels(writer, instrument, side);
    }
    let (books, update) = (instrument.depth.synthetic_books(), instrument.depth.last_update());
    if books.iter().any(|book| !book.is_empty()) {
        books
            .iter()
            .for_each(|&book| writer.write(&SyntheticBookSet { instrument: id, update, book }));
    }
    if let Some(row) = instrument.trades.last() {
        writer.write(&TradeState { instrument: id, row: *row });
    }
    if let Some(row) = instrument.trades.last_aggregate() {
        writer.write(&AggregateState { instrument: id, row: *row });
    }
    reference(writer, instrument);
    if let Some(auction) = instrument.auction {
        writer.write(&AuctionState { instrument: id, auction });
    }
    bars(writer, id, &instrument.candles, 0);
    listing(writer, instrument);
    let last_update = instrument.depth.last_update();
    let latest = instrument.candles.latest();
    writer.write(&ViewState { instrument: id, last_update, latest });
    if let Some(bar) = instrument.candles.current_second() {
        writer.write(&BarState { instrument: id, interval: CURRENT_SECOND, bar });
    }
}

fn contract(writer: &mut Writer, it: &Contract) {
    let Contract { instrument, index, mark, funding_rate, next_funding, is_pinned, .. } = *it;
    writer.write(&ContractPricesSet {
        instrument,
        time: it.prices_updated,
        index,
        mark,
        funding_rate,
        next_funding,
        is_pinned,
    });
    writer.write(&ContractState { instrument, listed: it.listed, latest: it.prices.0[0].latest() });
    for (number, candles) in (1..).zip(&it.prices.0) {
        bars(writer, instrument, candles, number * SERIES_STEP);
        if let Some(bar) = candles.current_second() {
            writer.write(&BarState { instrument, interval: CURRENT_SECOND - number, bar });
        }
    }
    it.samples.iter().for_each(|sample| writer.write(sample));
    for &Funding { time, rate, mark } in &it.fundings {
        writer.write(&FundingSettled { instrument, time, rate, mark });
    }
    for (&(account, position_side), &quantity) in &it.positions {
        writer.write(&LongState { instrument, account, position_side, quantity });
    }
}

/// Writes every level with the id of the depth's last update.
fn levels(writer: &mut Writer, instrument: &Instrument, side: Side) {
    for level in instrument.depth.real_levels(side) {
        writer.write(&BookChanged {
            instrument: instrument.id,
            update: instrument.depth.last_update(),
            side,
            price: level.price,
            quantity: LevelQuantity::new(level.quantity),
            orders: level.orders,
        });
    }
}

fn reference(writer: &mut Writer, instrument: &Instrument) {
    let (id, reference) = (instrument.id, &instrument.reference);
    writer.write(&TradingRulesSet { instrument: id, rules: *reference.rules() });
    for bucket in reference.buckets() {
        writer.write(&BucketState { instrument: id, bucket: *bucket });
    }
    writer.write(&PrintState { instrument: id, aggregate: reference.print() });
}

fn listing(writer: &mut Writer, it: &Instrument) {
    let instrument = it.id;
    it.candles.stops.iter().for_each(|stop| writer.write(&StopState { instrument, stop: *stop }));
    for &Pause { from, until, ref bars } in it.candles.pauses.iter() {
        writer.write(&PauseState { instrument, from, until, model: *bars.path().model() });
    }
    match &it.candles.earlier {
        Some(Earlier::Synthetic(synthetic)) => {
            synthetic.event.iter().for_each(|set| writer.write(set))
        }
        Some(Earlier::Past(past)) => past.save(instrument, writer),
        None => {}
    }
    for set in it.earlier_models.iter().chain(it.price_model.as_deref()) {
        writer.write(set);
    }
    // It gives their hours to the pauses and the history above.
    if let Some(&calendar) = it.calendar.as_deref() {
        writer.write(&TradingCalendarSet { instrument, calendar });
    }
    if let Some(day) = it.day {
        writer.write(&TradingDaySet { instrument, day });
    }
    if it.is_delisted {
        writer.write(&InstrumentDelisted { instrument });
    }
    if let Some(at) = it.delists_at {
        writer.write(&DelistingScheduled { instrument, at });
    }
}

/// `first` is the number that the first interval is saved with.
fn bars(writer: &mut Writer, instrument: InstrumentId, candles: &Candles, first: u8) {
    for (interval, ring) in Interval::ALL.iter().zip(candles.rings()) {
        let interval = first + *interval as u8;
        if let Some(EvictedBar { open_stamp, close }) = ring.evicted() {
            writer.write(&EvictedState { instrument, interval, open_stamp, close });
        }
        if let Some(bar) = ring.last_bar() {
            writer.write(&BarState { instrument, interval, bar });
        }
    }
}

/// Restores one record.
fn restore(market: &mut Market, view: &RecordView<'_>) -> Result<bool, RecordError> {
    Ok(match view.kind {
        AssetDefined::KIND => market.define_asset(&view.decode()?),
        InstrumentDefined::KIND => market.define_instrument(&view.decode()?),
        BookChanged::KIND => {
            let change: BookChanged = view.decode()?;
            let instrument = market.instrument_mut(change.instrument);
            instrument.map(|instrument| instrument.depth.apply(&change)).is_some()
        }
        TradingRulesSet::KIND => {
            let set: TradingRulesSet = view.decode()?;
            let instrument = market.instrument_mut(set.instrument);
            instrument.map(|instrument| instrument.reference.set_rules(&set.rules)).is_some()
        }
        BucketState::KIND => {
            let state: BucketState = view.decode()?;
            market.restore_reference(state.instrument, [state.bucket])
        }
        PrintState::KIND => {
            let state: PrintState = view.decode()?;
            let instrument = market.instrument_mut(state.instrument);
            instrument.map(|it| it.reference.restore_print(state.aggregate)).is_some()
        }
        AuctionState::KIND => {
            let state: AuctionState = view.decode()?;
            let instrument = market.instrument_mut(state.instrument);
            instrument.map(|instrument| instrument.auction = Some(state.auction)).is_some()
        }
        StopState::KIND => {
            let state: StopState = view.decode()?;
            market
                .instrument_mut(state.instrument)
                .is_some_and(|it| it.candles.stops.push(state.stop))
        }
        PauseState::KIND => {
            let PauseState { instrument, from, until, model } = view.decode()?;
            market.instrument_mut(instrument).is_some_and(|instrument| {
                let path = PricePath::new(model, &instrument.definition);
                let bars = GeneratedBars::new(path, None);
                instrument.candles.pauses.push(Pause { from, until, bars })
            })
        }
        PriceModelSet::KIND => {
            let set: PriceModelSet = view.decode()?;
            let instrument = market.instrument_mut(set.instrument);
            instrument.map(|instrument| instrument.set_price_model(&set)).is_some()
        }
        SyntheticBookSet::KIND
        | SyntheticHistorySet::KIND
        | ContractDefined::KIND
        | FundingSettled::KIND
        | DelistingScheduled::KIND
        | TradingDaySet::KIND
        | TradingCalendarSet::KIND
        | InstrumentDelisted::KIND => {
            market.apply(&Event::decode(view)?, Stamp(0));
            true
        }
        PastState::KIND => {
            let state: PastState = view.decode()?;
            let past = Earlier::Past(PastCandles::restore(&state));
            market
                .instrument_mut(state.instrument)
                .map(|it| it.candles.earlier = Some(past))
                .is_some()
        }
        PastSeriesState::KIND => {
            let state: PastSeriesState = view.decode()?;
            past_of(market, state.instrument).is_some_and(|past| past.restore_series(&state))
        }
        PastBarState::KIND => {
            let state: PastBarState = view.decode()?;
            past_of(market, state.instrument).is_some_and(|past| past.restore_bar(state.bar))
        }
        TradeState::KIND => restore_trade(market, &view.decode()?),
        AggregateState::KIND => restore_aggregate(market, &view.decode()?),
        BarState::KIND => restore_bar(market, &view.decode()?),
        EvictedState::KIND => restore_evicted(market, &view.decode()?),
        ViewState::KIND => restore_view(market, &view.decode()?),
        _ => restore_contract(market, view)?,
    })
}

fn restore_contract(market: &mut Market, view: &RecordView<'_>) -> Result<bool, RecordError> {
    Ok(match view.kind {
        ContractPricesSet::KIND => {
            let set: ContractPricesSet = view.decode()?;
            market.contract_mut(set.instrument).map(|it| it.set_prices(&set)).is_some()
        }
        ContractState::KIND => {
            let ContractState { instrument, listed, latest } = view.decode()?;
            let Some(contract) = market.contract_mut(instrument) else { return Ok(false) };
            contract.listed = listed;
            contract.prices.0.iter_mut().for_each(|it| it.restore(latest, None));
            true
        }
        PositionsSample::KIND => {
            let sample: PositionsSample = view.decode()?;
            market.contract_mut(sample.instrument).map(|it| it.samples.push_back(sample)).is_some()
        }
        LongState::KIND => {
            let LongState { instrument, account, position_side, quantity } = view.decode()?;
            let contract = market.contract_mut(instrument);
            contract.map(|it| it.set_position((account, position_side), quantity)).is_some()
        }
        _ => return Err(view.unknown()),
    })
}

/// Returns the candles that a saved interval number belongs to, and the number within them.
fn candles_of(market: &mut Market, id: InstrumentId, interval: u8) -> Option<(&mut Candles, u8)> {
    let (series, interval) = match CURRENT_SECOND - interval {
        series @ 0..=3 => (series, CURRENT_SECOND),
        _ => (interval / SERIES_STEP, interval % SERIES_STEP),
    };
    Some(match usize::from(series) {
        0 => (&mut market.instrument_mut(id)?.candles, interval),
        series => (&mut market.contract_mut(id)?.prices.0[series - 1], interval),
    })
}

fn past_of(market: &mut Market, instrument: InstrumentId) -> Option<&mut PastCandles> {
    match market.instrument_mut(instrument)?.candles.earlier.as_mut()? {
        Earlier::Past(past) => std::sync::Arc::get_mut(past),
        Earlier::Synthetic(_) => None,
    }
}

fn restore_trade(market: &mut Market, state: &TradeState) -> bool {
    let Some(instrument) = market.instrument_mut(state.instrument) else {
        return false;
    };
    let last = instrument.trades.last();
    let rises = last.is_none_or(|last| last.id < state.row.id && last.stamp <= state.row.stamp);
    if rises {
        instrument.trades.rows.push(state.row);
    }
    rises
}

fn restore_aggregate(market: &mut Market, state: &AggregateState) -> bool {
    let Some(instrument) = market.instrument_mut(state.instrument) else {
        return false;
    };
    let last = instrument.trades.last_aggregate();
    let rises = last.is_none_or(|last| last.id < state.row.id && last.stamp <= state.row.stamp);
    if rises {
        instrument.trades.aggregates.push(state.row);
    }
    rises
}

fn restore_bar(market: &mut Market, state: &BarState) -> bool {
    let Some((candles, interval)) = candles_of(market, state.instrument, state.interval) else {
        return false;
    };
    match interval {
        CURRENT_SECOND => {
            let fits = state.bar.open_stamp <= candles.latest();
            candles.restore(candles.latest(), Some(state.bar));
            fits
        }
        interval => candles.restore_bar(interval, state.bar),
    }
}

fn restore_evicted(market: &mut Market, state: &EvictedState) -> bool {
    let evicted = EvictedBar { open_stamp: state.open_stamp, close: state.close };
    let candles = candles_of(market, state.instrument, state.interval);
    candles.is_some_and(|(candles, interval)| candles.restore_evicted(interval, evicted))
}

fn restore_view(market: &mut Market, state: &ViewState) -> bool {
    let Some(instrument) = market.instrument_mut(state.instrument) else {
        return false;
    };
    instrument.candles.restore(state.latest, None);
    instrument.depth.restore(state.last_update);
    true
}
