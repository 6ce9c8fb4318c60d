//! Holds events back under load, so that they share a write with the connection's next response. A write to a
//! socket costs the same for one message as for ten.
//!
//! One timer of the kernel serves all connections. Tokio's timers count whole milliseconds, and would double the
//! longest delay.

use std::collections::VecDeque;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use platform::linux::{precise_timer, set_timer};
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;
use tokio::time::Instant;

use crate::wire::outbox::{Hold, Outbox};

/// Ends holds at their deadline.
#[derive(Debug)]
pub struct HoldTimer {
    longest: Duration,
    timer: OwnedFd,
    /// Nothing is held unless [`HoldTimer::run`] is there to end it.
    is_running: AtomicBool,
    /// By deadline. An entry is at most `longest` old, and a connection adds one for each write.
    held: Mutex<Held>,
}

type Held = VecDeque<(Instant, Weak<Outbox>)>;

impl HoldTimer {
    /// Returns `None` if `longest` is zero or no timer can be created.
    pub fn new(longest: Duration) -> Option<HoldTimer> {
        if longest.is_zero() || platform::is_portable() {
            return None;
        }
        let timer = precise_timer().ok()?;
        Some(HoldTimer {
            longest,
            timer,
            is_running: AtomicBool::new(false),
            held: Mutex::default(),
        })
    }

    /// Returns `true` if the outbox has only events and they are held. It becomes ready again with a response
    /// or at the deadline.
    pub(super) fn hold(&self, outbox: &Arc<Outbox>, now: Instant) -> bool {
        if !self.is_running.load(Ordering::Relaxed) {
            return false;
        }
        let deadline = now + self.longest;
        match outbox.hold(deadline) {
            Hold::Rejected => false,
            Hold::Continued => true,
            Hold::Began => {
                let mut held = self.held.lock();
                // Otherwise the timer is set for an earlier one.
                let is_set = !held.is_empty() || self.set(deadline).is_ok();
                held.extend(is_set.then(|| (deadline, Arc::downgrade(outbox))));
                is_set
            }
        }
    }

    /// Runs as long as the gateway does. If the timer fails, all holds end and no new one begins.
    pub async fn run(&self) {
        let _ = self.release_in_time().await;
        self.is_running.store(false, Ordering::Relaxed);
        let _ = self.release(Instant::now() + self.longest);
    }

    async fn release_in_time(&self) -> io::Result<()> {
        let mut timer = pipe::Receiver::from_owned_fd_unchecked(self.timer.try_clone()?)?;
        self.is_running.store(true, Ordering::Relaxed);
        loop {
            timer.read_u64().await?;
            // Holds that are nearly over end too, so that the timer fires less often.
            self.release(Instant::now() + self.longest / 4)?;
        }
    }

    /// Ends the holds with a deadline up to `limit`, and sets the timer for the next one that still lasts.
    fn release(&self, limit: Instant) -> io::Result<()> {
        let mut held = self.held.lock();
        while let Some((deadline, outbox)) = held.front() {
            match outbox.upgrade().filter(|outbox| outbox.is_held_until(*deadline)) {
                Some(_) if *deadline > limit => return self.set(*deadline),
                Some(outbox) => outbox.end_hold(),
                None => {}
            }
            held.pop_front();
        }
        Ok(())
    }

    fn set(&self, deadline: Instant) -> io::Result<()> {
        set_timer(&self.timer, deadline.saturating_duration_since(Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::options::OutboxLimits;
    use crate::testing::wire::texts_of;

    const FOR_EVER: Duration = Duration::from_secs(86_400);

    async fn running(longest: Duration) -> Arc<HoldTimer> {
        let timer = Arc::new(HoldTimer::new(longest).unwrap());
        let own = Arc::clone(&timer);
        tokio::spawn(async move { own.run().await });
        while !timer.is_running.load(Ordering::Relaxed) {
            tokio::task::yield_now().await;
        }
        timer
    }

    fn with_event() -> Arc<Outbox> {
        let outbox = Outbox::new(OutboxLimits { messages_max: 99, bytes_max: 1 << 20 });
        outbox.push_event(&[b"fill"]);
        Arc::new(outbox)
    }

    fn is_ready(outbox: &Outbox) -> bool {
        outbox.ready().now_or_never().is_some()
    }

    fn taken(outbox: &Outbox) -> Vec<String> {
        let mut bytes = Vec::new();
        outbox.take(&mut bytes);
        texts_of(&bytes)
    }

    #[tokio::test]
    async fn held_events_go_out_before_the_next_response() {
        let (timer, outbox) = (running(FOR_EVER).await, with_event());
        assert!(timer.hold(&outbox, Instant::now()));
        outbox.push_event(&[b"balance"]);
        assert!(!is_ready(&outbox) && timer.hold(&outbox, Instant::now()));
        outbox.push(&[b"response"]);
        assert!(is_ready(&outbox) && !timer.hold(&outbox, Instant::now()));
        assert_eq!(taken(&outbox), ["fill", "balance", "response"]);
    }

    #[tokio::test]
    async fn many_events_and_a_close_end_a_hold() {
        let timer = running(FOR_EVER).await;
        let (flooded, closed) = (with_event(), with_event());
        assert!(timer.hold(&flooded, Instant::now()) && timer.hold(&closed, Instant::now()));
        flooded.push_event(&[&[b'x'; 40_000]]);
        closed.close(crate::wire::outbox::Close::TooOld);
        for outbox in [flooded, closed] {
            assert!(is_ready(&outbox) && !timer.hold(&outbox, Instant::now()));
        }
    }

    #[tokio::test]
    async fn every_hold_ends_without_a_response() {
        let timer = running(Duration::from_millis(1)).await;
        for _ in 0..3 {
            let [written, dropped, first, second] = [(); 4].map(|()| with_event());
            for (outbox, later_ms) in [(&written, 0), (&dropped, 0), (&first, 2), (&second, 9)] {
                assert!(timer.hold(outbox, Instant::now() + Duration::from_millis(later_ms)));
            }
            taken(&written);
            drop(dropped);
            for outbox in [first, second] {
                tokio::time::timeout(Duration::from_secs(60), outbox.ready()).await.unwrap();
                assert!(!timer.hold(&outbox, Instant::now()));
                assert_eq!(taken(&outbox), ["fill"]);
            }
        }
    }

    #[test]
    fn nothing_is_held_when_it_is_switched_off_or_no_timer_runs() {
        assert!(HoldTimer::new(Duration::ZERO).is_none());
        assert!(!HoldTimer::new(FOR_EVER).unwrap().hold(&with_event(), Instant::now()));
    }
}
