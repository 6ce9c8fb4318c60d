//! Moves the updates of stocks into their sessions, and leaves out those that lie in none. The candles of other
//! markets move only if they are dated by their end.

use std::collections::BTreeMap;
use std::iter::Fuse;
use std::ops::Range;

use anyhow::{Error, Result};
use feed::update::{Change, Detail, Listing, MarketUpdate, VOLUME_MAX};
use protocol::{DAY_NS, MILLISECOND_NS, SECOND_NS, Stamp};

use crate::candle_dates::{DAILY_NS_MIN, is_daily_or_longer};
use crate::end_dated::EndDated;
use crate::part::UpdateIterator;
use crate::session_fit::last_time;
use crate::sessions::Sessions;

/// The most updates that wait to be sorted.
const WAITING_MAX: usize = 1_000_000;

/// The updates of a part that lie in sessions, sorted again after its candles have moved.
pub(crate) struct InSessions {
    recorded: Fuse<UpdateIterator>,
    sessions: Vec<Option<Sessions>>,
    end_dated: Vec<Option<EndDated>>,
    /// A row moves to an earlier time, or changes an earlier candle, by less than this.
    earlier_max_ns: u64,
    /// By their times, and then in the recorded order.
    waiting: BTreeMap<(Stamp, u64), MarketUpdate>,
    read: u64,
    read_until: Stamp,
    /// The error that follows the waiting updates.
    damage: Option<Error>,
}

impl InSessions {
    pub(crate) fn wrap(
        recorded: UpdateIterator,
        listings: &[Listing],
        mut sessions: Vec<Option<Sessions>>,
        end_dated: Vec<Option<EndDated>>,
    ) -> UpdateIterator {
        for (listing, sessions) in listings.iter().zip(&mut sessions) {
            // Each update of a book builds on the one before it, so none can be left out.
            sessions.take_if(|_| listing.detail != Detail::Trades);
        }
        let moved = (0..listings.len())
            .filter(|index| sessions[*index].is_some() || end_dated[*index].is_some());
        let Some(longest_ns) = moved.map(|index| listings[index].candle_ns).max() else {
            return recorded;
        };
        Box::new(InSessions {
            recorded: recorded.fuse(),
            sessions,
            end_dated,
            earlier_max_ns: longest_ns
                + if longest_ns >= DAILY_NS_MIN { DAY_NS } else { longest_ns + SECOND_NS },
            waiting: BTreeMap::new(),
            read: 0,
            read_until: Stamp(0),
            damage: None,
        })
    }

    fn add(&mut self, mut update: MarketUpdate) {
        self.read += 1;
        self.read_until = update.time;
        if let Some(sessions) = &mut self.sessions[update.listing] {
            let Range { start: mut open, end: mut until } = sessions.times_of(&update);
            let is_intraday = !is_daily_or_longer(open, until);
            let close = sessions.official_close(open).filter(|_| is_intraday);
            if let Some(close) = close {
                // The closing auction trades at the session's last price, so the row must end the session.
                let length_ns = if until > open { until.0 - open.0 + MILLISECOND_NS } else { 1 };
                open = Stamp(close.0 - length_ns);
                until = Stamp(close.0 - MILLISECOND_NS).max(open);
            }
            let Some((first, last)) = sessions.place(open, until) else { return };
            if close.is_some() || (is_intraday && sessions.may_have_opening_row(first)) {
                let mut earlier = self.waiting.range_mut((open, 0)..).map(|(_, earlier)| earlier);
                if earlier.any(|earlier| extend_candle(earlier, &update)) {
                    return;
                }
            }
            set_times(&mut update, first..last);
        } else if let Some(end_dated) = &mut self.end_dated[update.listing]
            && !update.is_of_contract()
        {
            let Some(times) = end_dated.place(update.time..last_time(&update)) else { return };
            set_times(&mut update, times);
        }
        self.waiting.insert((update.time, self.read), update);
    }

    fn has_due_update(&self) -> bool {
        let sorted_until = self.read_until.0.saturating_sub(self.earlier_max_ns);
        let first = self.waiting.first_key_value();
        self.waiting.len() >= WAITING_MAX
            || first.is_some_and(|((time, _), _)| time.0 <= sorted_until)
    }
}

impl Iterator for InSessions {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        while self.damage.is_none() && !self.has_due_update() {
            match self.recorded.next() {
                Some(Ok(update)) => self.add(update),
                Some(Err(error)) => self.damage = Some(error),
                None => break,
            }
        }
        match self.waiting.pop_first() {
            Some((_, update)) => Some(Ok(update)),
            None => self.damage.take().map(Err),
        }
    }
}

fn set_times(update: &mut MarketUpdate, times: Range<Stamp>) {
    update.time = times.start;
    if let Some(Change::Candle(candle)) = update.changes.last_mut() {
        candle.until = times.end;
    }
}

/// Adds the candle of `later` to that of `update`. Returns false unless both are candles of one listing.
fn extend_candle(update: &mut MarketUpdate, later: &MarketUpdate) -> bool {
    let (Some(Change::Candle(candle)), Some(Change::Candle(added))) =
        (update.changes.last_mut(), later.changes.last())
    else {
        return false;
    };
    if update.listing != later.listing {
        return false;
    }
    let [open, high, low, _] = candle.prices;
    let [_, added_high, added_low, close] = added.prices;
    candle.prices = [open, high.max(added_high), low.min(added_low), close];
    candle.volume = (candle.volume + added.volume).min(VOLUME_MAX);
    candle.bought = (candle.bought + added.bought).min(VOLUME_MAX);
    true
}
