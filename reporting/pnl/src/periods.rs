//! The result of an account by calendar month, and before and after a date.

use protocol::date::month_of_day;
use protocol::{Amount, DAY_NS, Stamp};

use crate::math::{Ratio, UNIT};

/// The result from the start up to a time.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Standing {
    /// In recorded time.
    pub(crate) time: Stamp,
    pub(crate) profit: Amount,
    pub(crate) total_return: Ratio,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    /// Its last time, in recorded time.
    pub until: Stamp,
    pub profit: Amount,
    /// `None` if the account was empty at its start.
    pub total_return: Option<Ratio>,
}

#[derive(Debug, Clone, Default)]
pub struct Periods {
    /// The last standing of each month.
    months: Vec<Standing>,
    /// The recorded time that divides the run, and the last standing before it.
    pub split: Option<Stamp>,
    before_split: Option<Standing>,
}

impl Standing {
    fn since(self, start: Standing) -> Period {
        let change = self.total_return.0 - start.total_return.0;
        Period {
            until: self.time,
            profit: self.profit - start.profit,
            total_return: Ratio::of(change, UNIT + start.total_return.0),
        }
    }
}

impl Periods {
    pub(crate) fn new(split: Option<Stamp>) -> Periods {
        Periods { split, ..Periods::default() }
    }

    pub(crate) fn add(&mut self, standing: Standing) {
        let day = standing.time.0 / DAY_NS;
        let is_same_month = |last: &&mut Standing| {
            let last_day = last.time.0 / DAY_NS;
            last_day == day
                || month_of_day(last_day.cast_signed()) == month_of_day(day.cast_signed())
        };
        match self.months.last_mut().filter(is_same_month) {
            Some(last) => *last = standing,
            None => self.months.push(standing),
        }
        if self.split.is_some_and(|split| standing.time < split) {
            self.before_split = Some(standing);
        }
    }

    pub fn months(&self) -> Vec<Period> {
        let starts = [Standing::default()].into_iter().chain(self.months.iter().copied());
        self.months.iter().zip(starts).map(|(end, start)| end.since(start)).collect()
    }

    /// The periods before and after the split, if it lies within the run.
    pub fn halves(&self) -> Option<[Period; 2]> {
        let before = self.before_split?;
        let end = self.months.last().filter(|end| Some(end.time) >= self.split)?;
        Some([before.since(Standing::default()), end.since(before)])
    }
}
