//! The player of a recording, which also drives the exchange's clock. For a clock request with an end time,
//! the commands that it sends depend only on the recording and the log, never on the machine's speed.

use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use feed::update::MarketUpdate;
use marketdata::mirror::{ClockCallback, ClockRequest, ClockState, Speed};
use protocol::mirror::{ClockAction, ClockMove, MoveClock};
use protocol::{Envelope, MILLISECOND_NS, SCALE, SECOND_NS, Stamp};
use tracing::info;

use crate::gauge::ENDED;
use crate::joint_steps::is_step;
use crate::mirrors::{IDLE, Mirrors, Timing};
use crate::recorded_feed::RecordedFeed;
use crate::rounds::Rounds;
use crate::status::{MirrorStatus, lock};

/// The clock stops at each multiple of this interval, so that periodic streams are sent.
const TICK_NS: u64 = 100 * MILLISECOND_NS;
/// After this many commands the player waits for the exchange to catch up, so that clients can act.
const BATCH: u64 = 256;
/// While a position is open, trades are sent at most this long before their time. They move the mark, which
/// decides when it is liquidated, together with the marks of the account's other contracts.
const POSITION_AHEAD_NS: u64 = SECOND_NS;

pub struct Player {
    mirrors: Mirrors,
    status: Arc<MirrorStatus>,
    rounds: Rounds,
    /// `None` if the recording has no books.
    feed: Option<RecordedFeed>,
    /// A recorded book has changed since the run began.
    has_book_update: bool,
    time: Stamp,
    /// The time of the last update, or the start of the last run.
    last_activity: Stamp,
    /// The speed of runs without an end time.
    speed: Speed,
    /// `None` while the clock is paused.
    run: Option<Run>,
    played: u64,
    /// The number of commands that had been sent at the last drain.
    drained: u64,
    has_ended: bool,
}

struct Run {
    speed: Speed,
    began: (Instant, Stamp),
    until: Stamp,
    /// The loop at whose end it stops, if it does.
    last_round: Option<u64>,
    stops_at_book: bool,
    stops_at_message: bool,
    /// Called when the run ends.
    callback: Option<ClockCallback>,
}

impl Player {
    /// The recording's initial state is in the book when this returns.
    pub fn new(
        mirrors: Mirrors,
        rounds: Rounds,
        feed: Option<RecordedFeed>,
        speed: Speed,
    ) -> Result<Player> {
        let time = rounds.start();
        let mut player = Player {
            status: Arc::clone(mirrors.status()),
            mirrors,
            rounds,
            feed,
            has_book_update: false,
            time,
            last_activity: time,
            speed,
            run: None,
            played: 0,
            drained: 0,
            has_ended: false,
        };
        player.advance(time)?;
        player.settle()?;
        Ok(player)
    }

    /// Runs until [`MirrorStatus::stop`] is called. With `is_paused`, the clock waits for a request to move.
    pub fn run(mut self, is_paused: bool) -> Result<()> {
        self.status.register_thread();
        let mut outcome = if is_paused { Ok(()) } else { self.run_on() };
        while outcome.is_ok() && !self.status.is_stopped() {
            outcome = self.poll();
        }
        let queued =
            lock(&self.status.clock_requests).take().into_iter().flatten().map(|request| request.1);
        for callback in self.run.and_then(|run| run.callback).into_iter().chain(queued) {
            callback(Err("the exchange stops".to_owned()));
        }
        outcome
    }

    fn poll(&mut self) -> Result<()> {
        let request =
            lock(&self.status.clock_requests).as_mut().and_then(|queued| queued.pop_front());
        if let Some((request, callback)) = request {
            return self.handle_request(request, callback);
        }
        let Some(run) = self.run.as_ref().filter(|_| !self.status.is_disk_full()) else {
            return self.sleep(IDLE);
        };
        let Run { speed, until, last_round, stops_at_book, stops_at_message, .. } = *run;
        // When a virtual clock has jumped, the player catches up at full speed.
        let jumped_to = platform::virtual_clock::is_in_use().then(|| run.time_due());
        let jumped_to = jumped_to.filter(|due| due.0 > self.time.0 + SECOND_NS);
        let speed = if jumped_to.is_some() { Speed::MAX } else { speed };
        let follower = self.status.follower.get().filter(|_| stops_at_message);
        let next_message = follower
            .and_then(|it| it.next_message(self.rounds.next_time().unwrap_or(Stamp::NEVER)));
        let due = self.mirrors.next_due().min(next_message.unwrap_or(Stamp::NEVER));
        self.mirrors.is_batching = speed == Speed::MAX;
        let limit = self.next_boundary(speed).min(due.max(self.time)).min(until);
        let next_phase = self.mirrors.next_phase(self.time);
        let limit = limit.min(jumped_to.unwrap_or(Stamp::NEVER)).min(next_phase);
        let (ahead, timing) = match speed {
            // A trade must be played in the phase of its own time.
            Speed::MAX => self.play_ahead(limit.min(Stamp(next_phase.0 - 1)))?,
            _ => (None, Timing::OnTime),
        };
        let full = ahead.filter(|_| timing == Timing::NextCommand);
        let time = full.unwrap_or(limit.min(self.rounds.next_time().unwrap_or(Stamp::NEVER)));
        if let Some(early) = self.run.as_ref().and_then(|run| run.time_until(time)) {
            // On a virtual clock, each wake-up is a stop of the clock, with a check of all threads.
            let is_virtual = platform::virtual_clock::is_in_use();
            return self.sleep(early.min(if is_virtual {
                Duration::from_nanos(TICK_NS)
            } else {
                IDLE
            }));
        }
        let had_ended = self.has_ended;
        let has_reached_orders = match full {
            Some(_)
                if (time != until || self.rounds.next_time().is_none())
                    && time < self.mirrors.next_due()
                    && Some(time) != next_message =>
            {
                self.tick(time).map(|()| false)?
            }
            _ => self.advance(time)?,
        };
        let has_message = next_message.is_some() && self.has_message()?;
        if time == until
            || has_message
            || self.is_round_over(last_round)
            || stops_at_book && self.has_book_update
        {
            return self.finish_run(time != until);
        }
        if until == Stamp::NEVER && last_round.is_none() {
            self.mirrors.repair()?;
            if self.has_ended != had_ended {
                self.run_on()?;
            }
        }
        // A change of phase fills and expires local orders too.
        if has_reached_orders || time == next_phase || self.mirrors.sent() - self.drained >= BATCH {
            self.settle()?;
        }
        Ok(())
    }

    /// Sends the next trades up to `limit` that no local order depends on, as one command for each symbol.
    /// Returns the time of the last one, and the timing of the update after it.
    fn play_ahead(&mut self, limit: Stamp) -> Result<(Option<Stamp>, Timing)> {
        // Prices that can liquidate are played on time, so that all contracts move before each tick.
        if self.mirrors.has_several_positions()
            && (self.status.candle_ns > 0 || self.mirrors.may_liquidate_jointly(&[]))
        {
            return Ok((None, Timing::OnTime));
        }
        let limit = match self.mirrors.has_positions() {
            true => limit.min(Stamp(self.time.0.saturating_add(POSITION_AHEAD_NS))),
            false => limit,
        };
        let (mut last, round) = (None, self.rounds.round);
        let timing = loop {
            let next = self.rounds.peek().filter(|update| update.time <= limit);
            match next.map_or(Timing::OnTime, |update| self.mirrors.timing(update)) {
                Timing::Ahead => {}
                other => break other,
            }
            let update = self.rounds.next_time().and_then(|time| self.rounds.take(time));
            let Some(update) = update else { break Timing::OnTime };
            self.mirrors.queue_ahead(&update);
            (last, self.played) = (Some(update.time), self.played + 1);
            if self.is_round_over(Some(round)) {
                break Timing::NextCommand;
            }
        };
        self.mirrors.send_ahead()?;
        Ok((last, timing))
    }

    fn has_message(&mut self) -> Result<bool> {
        self.settle()?;
        Ok(self.status.follower.get().is_some_and(|it| it.has_message()))
    }

    fn is_round_over(&self, round: Option<u64>) -> bool {
        round.is_some_and(|round| round != self.rounds.round || self.rounds.next_time().is_none())
    }

    fn sleep(&mut self, span: Duration) -> Result<()> {
        if !self.mirrors.poll()? {
            self.mirrors.wake();
        }
        self.publish_state()?;
        thread::park_timeout(span);
        self.mirrors.poll().map(drop)
    }

    /// Returns the next time to stop at if no update comes first. In a quiet period, and if all books are
    /// synthetic, a higher speed makes fewer stops.
    fn next_boundary(&self, speed: Speed) -> Stamp {
        let is_active = self.time.0 - self.last_activity.0 < SECOND_NS;
        let interval = match speed {
            _ if self.rounds.next_time().is_none() && !self.has_ended => TICK_NS,
            _ if is_active && !self.mirrors.are_all_synthetic() => TICK_NS,
            Speed::MAX => u64::MAX,
            Speed(speed) => TICK_NS * speed.div_ceil(10 * SCALE),
        };
        Stamp((self.time.0 / interval + 1).saturating_mul(interval))
    }

    fn tick(&mut self, time: Stamp) -> Result<()> {
        while let Some((from, command)) =
            self.rounds.calendars.pop_front_if(|(from, _)| *from <= time)
        {
            // A jump can pass several, and each knows only the days near its own time.
            self.time = self.time.max(from);
            self.mirrors.tick(self.time)?;
            self.mirrors.send(command)?;
        }
        self.time = time;
        self.mirrors.tick(time)
    }

    /// Returns whether a fast replay has reached local orders of a synthetic book, which may have changed them.
    fn advance(&mut self, time: Stamp) -> Result<bool> {
        self.tick(time)?;
        if self.rounds.next_time().is_none() && !std::mem::replace(&mut self.has_ended, true) {
            info!("{ENDED}; --loop repeats it");
            self.mirrors.end(ENDED, true)?;
            self.feed.iter_mut().for_each(|it| it.end(ENDED, time));
        }
        let mut updates = Vec::from_iter(std::iter::from_fn(|| self.rounds.take(time)));
        self.played += updates.len() as u64;
        if !updates.is_empty() {
            self.last_activity = time;
        }
        let may_liquidate = self.mirrors.may_liquidate_jointly(&updates);
        if may_liquidate {
            let is_joint = |update: &mut MarketUpdate| {
                is_step(update) && self.mirrors.is_contract(update.listing)
            };
            let steps = Vec::from_iter(updates.extract_if(.., is_joint));
            self.mirrors.follow_jointly(&steps, time)?;
        }
        let mut has_reached_orders = may_liquidate;
        for (index, update) in updates.iter().enumerate() {
            has_reached_orders |= self.mirrors.timing(update) == Timing::ReachesOrders;
            let next = updates.get(index + 1).or(self.rounds.peek());
            self.mirrors.follow(update, next, Instant::now())?;
            self.has_book_update |= self.feed.as_mut().is_some_and(|it| it.follow(update));
        }
        self.mirrors.pass_time(time)?;
        if may_liquidate {
            self.tick(time)?;
        }
        Ok(has_reached_orders && self.mirrors.is_batching)
    }

    fn handle_request(&mut self, request: ClockRequest, callback: ClockCallback) -> Result<()> {
        let until = match request.until(self.time) {
            Ok(until) => until,
            Err(why) => {
                callback(Err(why));
                return Ok(());
            }
        };
        let ran_on = self.run.as_ref().is_some_and(|run| run.callback.is_none());
        self.pause()?;
        match (request.action, until) {
            (ClockAction::Step, _) => {
                let until = self.rounds.next_data_time().unwrap_or(Stamp(self.time.0 + TICK_NS));
                return self.begin(request.action, Speed::MAX, until, Some(callback));
            }
            (ClockAction::Run, Some(until)) if !request.runs_to_end => {
                let speed = request.speed.unwrap_or(Speed::MAX);
                return self.begin(request.action, speed, until, Some(callback));
            }
            (ClockAction::Run, _) if request.runs_to_end => {
                if self.rounds.next_time().is_some() {
                    let speed = request.speed.unwrap_or(Speed::MAX);
                    self.begin(
                        request.action,
                        speed,
                        until.unwrap_or(Stamp::NEVER),
                        Some(callback),
                    )?;
                    if let Some(run) = &mut self.run {
                        (run.last_round, run.stops_at_book) =
                            (Some(self.rounds.round), request.stops_at_book);
                        run.stops_at_message = request.stops_at_message;
                    }
                    return Ok(());
                }
            }
            (ClockAction::Run, _) => {
                self.speed = request.speed.unwrap_or(self.speed);
                self.run_on()?;
            }
            (ClockAction::Jump, Some(until)) => {
                self.jump(until)?;
                if ran_on {
                    self.run_on()?;
                }
            }
            (ClockAction::Pause | ClockAction::Jump, _) => {}
        }
        callback(Ok(self.settle()?));
        Ok(())
    }

    /// Runs without an end time. After the recording ends, time passes at real speed for the other symbols.
    fn run_on(&mut self) -> Result<()> {
        let speed = if self.has_ended { Speed::REAL } else { self.speed };
        self.begin(ClockAction::Run, speed, Stamp::NEVER, None)
    }

    fn begin(
        &mut self,
        action: ClockAction,
        speed: Speed,
        until: Stamp,
        callback: Option<ClockCallback>,
    ) -> Result<()> {
        let began = (self.rounds.moved.take().unwrap_or_else(Instant::now), self.time);
        self.run = Some(Run {
            speed,
            began,
            until,
            last_round: None,
            stops_at_book: false,
            stops_at_message: false,
            callback,
        });
        (self.last_activity, self.has_book_update) = (self.time, false);
        self.log(action, speed, until)
    }

    fn pause(&mut self) -> Result<()> {
        self.finish_run(true)
    }

    /// The log needs no pause after a run that has reached the time that it named.
    fn finish_run(&mut self, logs_pause: bool) -> Result<()> {
        let run = self.run.take();
        if run.is_some() && logs_pause {
            self.log(ClockAction::Pause, Speed::MAX, self.time)?;
        }
        let state = self.settle()?;
        if let Some(callback) = run.and_then(|run| run.callback) {
            callback(Ok(state));
        }
        Ok(())
    }

    fn jump(&mut self, to: Stamp) -> Result<()> {
        self.log(ClockAction::Jump, Speed::MAX, to)?;
        if !self.has_ended {
            self.mirrors.interrupt("the clock jumps")?;
        }
        self.mirrors.wake();
        // Whole rounds of a loop are skipped unread, unless they have funding to pay.
        let has_funding = self.mirrors.next_funding() != Stamp::NEVER;
        while let Some(next) = self.rounds.next_time().filter(|next| *next <= to)
            && let Some(update) = self.rounds.take(if has_funding { next } else { to })
        {
            ensure!(!self.status.is_stopped(), "the exchange stops");
            self.pay_skipped_funding(update.time)?;
            self.mirrors.follow(&update, None, Instant::now())?;
            self.feed.iter_mut().for_each(|it| _ = it.follow(&update));
        }
        self.pay_skipped_funding(to)?;
        self.advance(to)?;
        self.mirrors.resume();
        // Positions that share their margin are liquidated at a tick, once all their markets are back.
        if self.mirrors.has_several_positions() {
            self.settle()?;
            self.tick(to)?;
        }
        Ok(())
    }

    /// Stops at each funding time before `time`, and pays at the mark of that moment.
    fn pay_skipped_funding(&mut self, time: Stamp) -> Result<()> {
        while self.mirrors.next_funding() < time {
            self.tick(self.mirrors.next_funding().max(self.time))?;
            self.mirrors.pass_time(self.time)?;
        }
        Ok(())
    }

    fn log(&mut self, action: ClockAction, Speed(speed): Speed, until: Stamp) -> Result<()> {
        let movement = ClockMove { action, speed, until };
        self.mirrors.send(MoveClock { envelope: Envelope::INTERNAL, movement }.into())
    }

    /// Waits until clients can see all that was played.
    fn settle(&mut self) -> Result<ClockState> {
        self.mirrors.drain()?;
        self.mirrors.repair()?;
        self.mirrors.drain()?;
        self.drained = self.mirrors.sent();
        self.publish_state()
    }

    /// The feed is published after the commands were sent, so that no reader sees a book before the engine does.
    fn publish_state(&mut self) -> Result<ClockState> {
        self.feed.iter_mut().try_for_each(|it| it.publish(self.time))?;
        self.status.follower.get().into_iter().for_each(|it| it.clock_moved(self.time));
        let end = || self.rounds.damage.clone().unwrap_or_else(|| ENDED.to_owned());
        let (from, to) = self.rounds.span();
        let state = ClockState {
            time: self.time,
            is_running: self.run.is_some(),
            speed: self.run.as_ref().map_or(self.speed, |run| run.speed),
            next: self.rounds.next_data_time(),
            played: self.played,
            round: self.rounds.round,
            end: self.has_ended.then(end),
            damage: self.rounds.damage.clone(),
            from,
            to,
            shift_ms: self.rounds.shift_ms(),
            candle_ns: self.status.candle_ns,
            session: self.mirrors.next_session(self.time, &self.rounds),
            books: self.feed.as_ref().map(RecordedFeed::sequences).unwrap_or_default(),
        };
        *lock(&self.status.clock) = Some(state.clone());
        Ok(state)
    }
}

impl Run {
    /// Returns the wall-clock time until `time` of the recording is due, or `None` if it is due already.
    fn time_until(&self, time: Stamp) -> Option<Duration> {
        let recorded = u128::from(time.0 - self.began.1.0) * u128::from(SCALE);
        let due = Duration::from_nanos_u128(recorded.checked_div(self.speed.0.into())?);
        due.checked_sub(self.began.0.elapsed()).filter(|early| !early.is_zero())
    }

    /// The time of the recording that is due now, in whole ticks.
    fn time_due(&self) -> Stamp {
        let played = self.began.0.elapsed().as_nanos().saturating_mul(self.speed.0.into())
            / u128::from(SCALE);
        let time = self.began.1.0.saturating_add(u64::try_from(played).unwrap_or(u64::MAX));
        Stamp(time - time % TICK_NS)
    }
}
