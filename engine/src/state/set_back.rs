//! Copies the state with its time set back, to repair a log whose clock ran ahead. This is not a command: a
//! new log starts from the copy.

use crate::engine::Engine;
use crate::futures::records::{ContractState, PositionsState};
use crate::mirror::mirrored::SourceEntryState;
use crate::order_manager::closed_client_ids::ClosedNameState;
use crate::order_manager::risk::{DailyVolume, day_of};
use crate::state::snapshot::*;
use alloc::vec::Vec;
use protocol::record::encode;
use protocol::*;

impl Engine {
    /// Returns a copy in which all times after `now` become `now`. Average and reference prices drop those
    /// trades, an auction or a countdown keeps its remaining duration, and today's traded quantities count for the new day.
    pub fn with_time_set_back(&self, now: Stamp) -> Result<Engine, LoadError> {
        let now = now.min(self.now);
        let (mut state, mut out) = (Vec::new(), Vec::new());
        self.save(&mut state);
        self.save_times(&mut state);
        for view in Records::new(&state) {
            set_back(&view?, now, self.now.0 - now.0, &mut out)?;
        }
        let mut engine = Engine::load(&out)?;
        engine.set_trading_dates_back();
        Ok(engine)
    }
}

fn set_back(
    view: &RecordView<'_>,
    now: Stamp,
    step: u64,
    out: &mut Vec<u8>,
) -> Result<(), RecordError> {
    match view.kind {
        EngineState::KIND => {
            let state: EngineState = view.decode()?;
            encode(&EngineState { now, last_tick: state.last_tick.min(now), ..state }, out);
        }
        MinuteState::KIND if view.decode::<MinuteState>()?.minute > now.minute() => {}
        BucketState::KIND if view.decode::<BucketState>()?.open > now.0 / MILLISECOND_NS => {}
        CollectionState::KIND => {
            let mut state: CollectionState = view.decode()?;
            if state.until != Stamp(0) && state.until != Stamp::NEVER {
                state.until = Stamp(state.until.0.saturating_sub(step)).max(now);
            }
            encode(&state, out);
        }
        DayTradedState::KIND
            if view.decode::<DayTradedState>()?.day != DailyVolume::TRADING_DAY =>
        {
            encode(&DayTradedState { day: day_of(now), ..view.decode()? }, out);
        }
        ClosedNameState::KIND => {
            let state: ClosedNameState = view.decode()?;
            encode(&ClosedNameState { closed: state.closed.min(now), ..state }, out);
        }
        OrderTimesState::KIND => {
            let mut state: OrderTimesState = view.decode()?;
            for stamp in
                [&mut state.placed, &mut state.working, &mut state.updated, &mut state.trailing]
            {
                *stamp = now.min(*stamp);
            }
            encode(&state, out);
        }
        SourceEntryState::KIND => {
            let mut state: SourceEntryState = view.decode()?;
            state.entry.peak_at = state.entry.peak_at.min(now);
            encode(&state, out);
        }
        ContractState::KIND => {
            let mut state: ContractState = view.decode()?;
            let next = state.defined.contract.funding_times(now).1;
            state.prices.next_funding = state.prices.next_funding.min(next);
            state.prices.time = state.prices.time.min(now);
            encode(&ContractState { funded_until: state.funded_until.min(now), ..state }, out);
        }
        PositionsState::KIND => {
            let mut state: PositionsState = view.decode()?;
            if state.countdown != Stamp::NEVER {
                state.countdown = Stamp(state.countdown.0.saturating_sub(step)).max(now);
            }
            encode(&state, out);
        }
        _ => out.extend_from_slice(view.bytes),
    }
    Ok(())
}
