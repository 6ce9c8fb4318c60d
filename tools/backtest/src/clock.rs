//! The exchange's clock for an unmodified bot. It waits for the bot's first request, and then runs in step with
//! the bot's own clock to the end of the recording.

use std::sync::mpsc::sync_channel;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use crate::faketime::BotClock;
use anyhow::{Context, Result, anyhow};
use feed::shell::clock::now_ns;
use marketdata::mirror::{ClockCallback, ClockRequest, ClockState, Speed};
use mirror::MirrorStatus;
use protocol::{MILLISECOND_NS, SCALE, Stamp};
use tracing::warn;

/// The timeout for the player to pause or to make a step.
const PLAYER_TIMEOUT: Duration = Duration::from_secs(60);

pub struct Schedule {
    player: Arc<MirrorStatus>,
    speed: Speed,
    /// `None` if the bot has the system's clock.
    bot_clock: Option<BotClock>,
    pub bot_started: OnceLock<Instant>,
    /// When the clock began to run at its speed, and from which time.
    began: OnceLock<(Instant, Stamp)>,
}

impl Schedule {
    pub fn new(player: &Arc<MirrorStatus>, speed: Speed, bot_clock: Option<BotClock>) -> Schedule {
        let (bot_started, began) = (OnceLock::new(), OnceLock::new());
        Schedule { player: Arc::clone(player), speed, bot_clock, bot_started, began }
    }

    /// Starts both clocks. The bot must not have a response yet, or its next sleep would last at real speed.
    pub fn begin(self: &Arc<Schedule>) {
        let Some(clock) = self.player.clock() else { return };
        let elapsed = self.bot_started.get().map_or(Duration::ZERO, Instant::elapsed);
        let bot_time = match &self.bot_clock {
            Some(bot_clock) => {
                if let Err(error) = bot_clock.set_speed(self.speed.0, elapsed) {
                    warn!("the bot's clock stays at real speed: {error}");
                }
                clock.time.0 + elapsed.as_nanos() as u64
            }
            // Candles must close when the bot expects it. Other data is played from its very beginning.
            None if clock.candle_ns > 0 => now_ns(),
            None => clock.time.0,
        };
        let behind =
            Stamp(bot_time).min(clock.to.unwrap_or(Stamp::NEVER)).0.saturating_sub(clock.time.0);
        let schedule = Arc::clone(self);
        let run_on = move |caught_up: Result<ClockState, String>| {
            let Ok(ClockState { time, .. }) = caught_up else { return };
            schedule.began.get_or_init(|| (Instant::now(), time));
            schedule.run((None, Some("end")), schedule.speed, Box::new(drop));
        };
        self.run((Some(behind / MILLISECOND_NS), None), Speed::MAX, Box::new(run_on));
    }

    fn run(&self, end: (Option<u64>, Option<&str>), speed: Speed, done: ClockCallback) {
        if let Ok(mut request) = ClockRequest::new("run", None, end) {
            request.speed = Some(speed);
            self.player.move_clock(request, done);
        }
    }

    /// How far the clock is behind its schedule, in real time and in market time.
    pub fn lag(&self, clock: &ClockState) -> (Duration, Duration) {
        let Some((began, from)) = self.began.get() else { return Default::default() };
        let (speed, scale) = (u128::from(self.speed.0), u128::from(SCALE));
        // The clock is not late while nothing is due.
        let next = clock.next.unwrap_or(clock.time).0.saturating_sub(from.0);
        let real = began
            .elapsed()
            .saturating_sub(Duration::from_nanos_u128(u128::from(next) * scale / speed));
        let left = clock.to.unwrap_or(Stamp::NEVER).0.saturating_sub(clock.time.0);
        (real, Duration::from_nanos_u128((real.as_nanos() * speed / scale).min(left.into())))
    }
}

/// Sends `pause` or `step`, and waits for the clock's state after it.
pub fn request(player: &MirrorStatus, action: &str) -> Result<ClockState> {
    let (sender, response) = sync_channel(1);
    let request = ClockRequest::new(action, None, (None, None)).map_err(|why| anyhow!(why))?;
    player.move_clock(request, Box::new(move |state| drop(sender.send(state))));
    let state =
        response.recv_timeout(PLAYER_TIMEOUT).context("the exchange's clock does not respond")?;
    state.map_err(|why| anyhow!(why))
}
