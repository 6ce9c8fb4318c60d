//! The records of a history's candles in saved views. Its trades and stops are saved with the instrument's own.

use std::sync::Arc;

use history_files::RowList;
use protocol::saved::Writer;
use protocol::{InstrumentId, Stamp};

use super::{PastCandles, Series};
use crate::bar::Bar;
use crate::interval::Interval;

record! { 0x038d, length 20,
    /// Begins an instrument's history from before it was mirrored.
    pub struct PastState {
        pub instrument: InstrumentId,
        pub end: Stamp,
        pub last_stamp: Stamp,
    }
}

record! { 0x038e, length 21,
    /// Begins the bars of one interval of that history.
    pub struct PastSeriesState {
        pub instrument: InstrumentId,
        pub interval: u8,
        pub from: Stamp,
        pub until: Stamp,
    }
}

record! { 0x038f, length 132,
    /// Written up to version 0.4.
    pub struct PastBarState {
        pub instrument: InstrumentId,
        pub bar: Bar,
    }
}

impl PastCandles {
    pub(crate) fn save(&self, instrument: InstrumentId, writer: &mut Writer) {
        writer.write(&PastState { instrument, end: self.end, last_stamp: self.last_stamp });
        for &Series { interval, from, until, .. } in &self.series {
            writer.write(&PastSeriesState { instrument, interval: interval as u8, from, until });
        }
    }

    pub(crate) fn restore(state: &PastState) -> Arc<PastCandles> {
        Arc::new(PastCandles { end: state.end, last_stamp: state.last_stamp, series: Vec::new() })
    }

    /// Returns false and changes nothing unless the interval is shorter than those before it.
    pub(crate) fn restore_series(&mut self, state: &PastSeriesState) -> bool {
        let Some(&interval) = Interval::ALL.get(usize::from(state.interval)) else { return false };
        let PastSeriesState { from, until, .. } = *state;
        let is_shorter = self.series.last().is_none_or(|last| interval < last.interval);
        let fits = is_shorter && until <= self.end;
        if fits {
            self.series.push(Series { interval, from, until, bars: RowList::new(usize::MAX) });
        }
        fits
    }

    /// Returns false and changes nothing unless the bar begins with a later period of the last series.
    pub(crate) fn restore_bar(&mut self, bar: Bar) -> bool {
        let Some(series) = self.series.last_mut() else { return false };
        let is_aligned = series.interval.fits_saved_bar(bar.open_stamp);
        let is_later = series.bars.back().is_none_or(|last| last.open_stamp < bar.open_stamp);
        let fits = is_aligned && is_later && bar.open_stamp < series.until;
        if fits {
            series.bars.push(&bar);
        }
        fits
    }
}
