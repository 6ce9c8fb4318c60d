//! Reads a recording of candles again after a run, to find what the result owes to generated prices.

use std::collections::{BTreeMap, VecDeque};

use crate::{Outcome, Revaluation};
use cli_support::progress::Progress;
use feed::update::{Change, Listing};
use pnl::FillRow;
use protocol::{InstrumentDefinition, InstrumentId, MILLISECOND_NS, Stamp};
use recordings::{Recording, step_time};

/// Returns `None` unless candles were played. Damage ends the reading where it has ended the run.
pub fn revalue(
    recording: &Recording,
    listings: &[Listing],
    instruments: &[InstrumentDefinition],
    outcome: &Outcome,
) -> Option<BTreeMap<InstrumentId, Revaluation>> {
    if listings.iter().all(|listing| listing.candle_ns == 0) {
        return None;
    }
    let mut fills = BTreeMap::<&str, VecDeque<&FillRow>>::new();
    for fill in &outcome.history.fills {
        fills.entry(outcome.symbol(fill.instrument)).or_default().push_back(fill);
    }
    let shift_ns = outcome.shift_ms * MILLISECOND_NS.cast_signed();
    let played = |time: Stamp| Stamp(time.0.saturating_add_signed(shift_ns));
    let last = outcome.history.fills.last().map_or(outcome.summary.from, |it| it.time);
    let updates = recording.recorded_updates().ok()?.flatten();
    let (mut all, mut progress) = (None, Progress::new("revaluing the fills", true));
    for (update, count) in updates.take_while(|it| played(it.time) <= last).zip(1..) {
        progress.count(count, "steps");
        let Some(Change::Candle(candle)) = update.changes.last() else { continue };
        let all: &mut BTreeMap<_, Revaluation> = all.get_or_insert_default();
        let Some(fills) = fills.get_mut(instruments[update.listing].symbol.as_str()) else {
            continue;
        };
        let generated = played(step_time(update.time, candle.until, 1))..=played(candle.until);
        while let Some(fill) = fills.pop_front_if(|it| it.time <= *generated.end()) {
            all.entry(fill.instrument).or_default().add(fill, &generated, candle);
        }
    }
    all
}
