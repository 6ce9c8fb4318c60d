//! Loads the state of a [`MirroredMarket`] from a snapshot.

use crate::engine::Engine;
use crate::mirror::mirrored::*;
use alloc::boxed::Box;
use alloc::vec::Vec;
use protocol::mirror::{MirrorSet, SourcePositionSet};
use protocol::*;

impl Engine {
    pub(crate) fn is_mirror_record(view: &RecordView<'_>) -> bool {
        view.is::<MirrorState>()
            || view.is::<SourceEntryState>()
            || view.is::<StagedChangeState>()
            || view.is::<SyntheticState>()
            || view.is::<FillableVolumeState>()
            || view.is::<PlayedRangeState>()
            || view.is::<SourcePositionSet>()
    }

    /// Returns `Ok(None)` if the record contradicts earlier ones.
    pub(crate) fn load_mirror(&mut self, view: &RecordView<'_>) -> Result<Option<()>, RecordError> {
        if view.is::<MirrorState>() {
            return Ok(self.restore_mirror(view.decode()?));
        }
        if view.is::<SyntheticState>() {
            let state: SyntheticState = view.decode()?;
            let mirror = self.loaded(state.instrument).filter(|_| state.is_valid());
            return Ok(mirror.map(|mirror| mirror.synthetic = Some(state)));
        }
        if view.is::<FillableVolumeState>() {
            let FillableVolumeState { instrument, quantity } = view.decode()?;
            return Ok(self.loaded(instrument).map(|mirror| mirror.fillable = Some(quantity)));
        }
        if view.is::<PlayedRangeState>() {
            let range: PlayedRangeState = view.decode()?;
            return Ok(self
                .loaded(range.instrument)
                .map(|mirror| mirror.played_range = Some(range)));
        }
        if view.is::<SourcePositionSet>() {
            let SourcePositionSet { instrument, position } = view.decode()?;
            return Ok(self.loaded(instrument).map(|mirror| mirror.position = Some(position)));
        }
        if view.is::<SourceEntryState>() {
            let SourceEntryState { instrument, side, price, order, entry } = view.decode()?;
            let mirror = self.loaded(instrument).filter(|_| is_possible(price, entry.quantity));
            return Ok(mirror.map(|mirror| {
                mirror.change(SourceKey { side, price, order }, |it| *it = entry);
            }));
        }
        let StagedChangeState { instrument, change } = view.decode()?;
        let mirror = self.loaded(instrument).filter(|_| is_possible(change.price, change.quantity));
        Ok(mirror.and_then(|mirror| mirror.staged.as_mut()).map(|staged| staged.push(change)))
    }

    fn restore_mirror(&mut self, state: MirrorState) -> Option<()> {
        let MirrorSet { instrument, account, policy } = state.set;
        self.venue.market(instrument).and(self.venue.account(account))?;
        let mut mirror = policy.is_valid().then(|| MirroredMarket::new(account, policy))?;
        (mirror.is_trusted, mirror.has_stopped) = (state.is_trusted, state.has_stopped);
        mirror.staged = state.is_staging.then(Vec::new);
        self.venue.market_mut(instrument).mirror = Some(Box::new(mirror));
        self.venue.mirrored.insert(instrument).then_some(())
    }

    fn loaded(&mut self, instrument: InstrumentId) -> Option<&mut MirroredMarket> {
        self.venue.find_market_mut(instrument)?.mirror.as_deref_mut()
    }
}
