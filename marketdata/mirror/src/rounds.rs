//! The updates of a recording, played once or in a loop, with times that never decrease.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::Result;
use cli_support::escaped::Escaped;
use feed::update::{Change, MarketUpdate};
use marketdata::mirror::CLOCK_MAX;
use protocol::{Command, MILLISECOND_NS, Stamp};
use tracing::warn;

/// The pause between the last update of a round and the first of the next, in a recording without candles.
const PAUSE_NS: u64 = 100 * MILLISECOND_NS;

/// The updates of a recording from its start point. An error ends the iteration.
pub type UpdateStream = Box<dyn Iterator<Item = Result<MarketUpdate>> + Send>;

/// Which part of a recording is played, and when. All stamps are recorded times.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Schedule {
    /// The start of the first round.
    pub from: Stamp,
    /// The last time that is played. `None` if that is the recording's end, and the end is not known.
    pub last: Option<Stamp>,
    /// The start of each further round, not after `from`. `None` if there is only one round.
    pub repeats_from: Option<Stamp>,
    /// Rounds are apart by a multiple of this, so that candles stay whole. 0 if there are no candles.
    pub step_ns: u64,
    /// The clock's time minus the recorded time, in the first round.
    pub shift_ns: i64,
}

pub struct Rounds {
    open: Box<dyn Fn(Stamp) -> Result<UpdateStream> + Send>,
    updates: UpdateStream,
    /// Its `from` and `shift_ns` are those of the current round.
    schedule: Schedule,
    /// The next update that has data, and the gaps that begin before it.
    next: Option<MarketUpdate>,
    gaps: VecDeque<MarketUpdate>,
    /// The recorded time of the last update that was read.
    read_until: Stamp,
    /// The instant that corresponds to the start, if the clock has to equal the system's.
    pub(crate) moved: Option<Instant>,
    pub(crate) round: u64,
    /// The error that ended the recording early.
    pub(crate) damage: Option<String>,
    /// The commands that give stocks their next calendars, in the order of their times.
    pub calendars: VecDeque<(Stamp, Command)>,
}

impl Rounds {
    /// `updates` are those of the first round. `open` returns the updates from a recorded time on.
    pub fn new(
        updates: UpdateStream,
        open: impl Fn(Stamp) -> Result<UpdateStream> + Send + 'static,
        schedule: Schedule,
    ) -> Rounds {
        let mut rounds = Rounds {
            open: Box::new(open),
            updates,
            schedule,
            next: None,
            gaps: VecDeque::new(),
            read_until: schedule.from,
            moved: None,
            round: 1,
            damage: None,
            calendars: VecDeque::new(),
        };
        rounds.next = rounds.read_data();
        rounds
    }

    /// Makes the first run catch up with the system time, which is `now`.
    pub fn keep_system_time(&mut self, now: Stamp) {
        let elapsed = Duration::from_nanos(now.0.saturating_sub(self.start().0));
        self.moved = Instant::now().checked_sub(elapsed);
    }

    /// The clock's time at the start of this round.
    pub fn start(&self) -> Stamp {
        self.shifted(self.schedule.from)
    }

    /// Returns the start of this round, and its end if that is known.
    pub(crate) fn span(&self) -> (Stamp, Option<Stamp>) {
        (self.start(), self.schedule.last.map(|last| self.shifted(last)))
    }

    /// Returns the clock's time minus the recorded time.
    pub(crate) fn shift_ms(&self) -> i64 {
        self.schedule.shift_ns / MILLISECOND_NS.cast_signed()
    }

    pub(crate) fn peek(&self) -> Option<&MarketUpdate> {
        self.gaps.front().or(self.next.as_ref())
    }

    pub(crate) fn next_time(&self) -> Option<Stamp> {
        self.peek().map(|update| update.time)
    }

    pub(crate) fn next_data(&self) -> Option<&MarketUpdate> {
        self.next.as_ref()
    }

    /// The time that clients see as the next one. The start of a gap is of no use to them.
    pub(crate) fn next_data_time(&self) -> Option<Stamp> {
        self.next.as_ref().or(self.gaps.back()).map(|update| update.time)
    }

    /// Returns the next update if it is due by `until`. Complete rounds before that time are skipped.
    pub(crate) fn take(&mut self, until: Stamp) -> Option<MarketUpdate> {
        if !self.gaps.is_empty() {
            return self.gaps.pop_front_if(|gap| gap.time <= until);
        }
        let update = self.next.take_if(|update| update.time <= until)?;
        self.next = self.read_data();
        if let Some(from) = self.schedule.repeats_from.filter(|_| self.next.is_none()) {
            self.repeat(from, until);
        }
        Some(update)
    }

    fn repeat(&mut self, from: Stamp, until: Stamp) {
        let length = self.read_until.0 - from.0;
        let period = match self.schedule.step_ns {
            0 => length + PAUSE_NS,
            step => (length + 1).next_multiple_of(step),
        };
        let rounds = (until.0.saturating_sub(self.shifted(from).0) / period).max(1);
        self.round += rounds;
        self.schedule.shift_ns = self.schedule.shift_ns.saturating_add_unsigned(rounds * period);
        (self.schedule.from, self.read_until) = (from, from);
        self.updates = (self.open)(from).unwrap_or_else(|error| Box::new([Err(error)].into_iter()));
        self.next = self.read_data();
    }

    fn read_data(&mut self) -> Option<MarketUpdate> {
        loop {
            match self.read()? {
                gap if gap.is_gap() => self.gaps.push_back(gap),
                update => return Some(update),
            }
        }
    }

    fn read(&mut self) -> Option<MarketUpdate> {
        let mut update = match self.updates.next()? {
            Ok(update) => update,
            Err(error) => {
                let damage = format!("{error:#}");
                if self.damage.as_ref() != Some(&damage) {
                    warn!("the recording is played up to here: {}", Escaped(&damage));
                }
                self.damage = Some(damage);
                return None;
            }
        };
        if let Some(last) = self.schedule.last.filter(|last| update.time > *last) {
            // An update without changes keeps the market open until the round's last moment.
            update = MarketUpdate { time: last, ..MarketUpdate::default() };
            self.updates = Box::new(std::iter::empty());
        }
        self.read_until = self.read_until.max(update.time);
        let time = self.shifted(self.read_until);
        for change in update.changes.iter_mut().filter(|_| self.schedule.shift_ns != 0) {
            if let Change::Mark { until: time, .. } | Change::FundingRate { time, .. } = change
                && time.0 > 0
            {
                *time = self.shifted(*time);
            }
        }
        (time <= CLOCK_MAX).then_some(MarketUpdate { time, ..update })
    }

    fn shifted(&self, recorded: Stamp) -> Stamp {
        Stamp(recorded.0.saturating_add_signed(self.schedule.shift_ns))
    }
}
