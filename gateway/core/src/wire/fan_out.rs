//! The order in which the subscribers of market streams are written to.
//!
//! Connections are written in the order in which they are woken: the runtimes of the writer threads have
//! first-in, first-out queues. So the wake-ups are collected while the views are locked, and shuffled when they are
//! unlocked. A connection's place then depends neither on when it subscribed, nor on its format or its other
//! streams, and of any two subscribers each is first equally often.

use std::task::Waker;

use protocol::random::Random;

/// The wake-ups of the connections that got a message since the views were locked.
#[derive(Debug)]
pub struct WakeList {
    wakers: Vec<Waker>,
    random: Random,
}

impl Default for WakeList {
    fn default() -> WakeList {
        WakeList { wakers: Vec::new(), random: Random::new(0) }
    }
}

impl WakeList {
    #[inline]
    pub fn add(&mut self, waker: Waker) {
        self.wakers.push(waker);
    }

    /// Wakes all connections, in a new random order each time.
    #[inline]
    pub fn wake_all(&mut self) {
        while !self.wakers.is_empty() {
            let next = self.random.place(self.wakers.len());
            self.wakers.swap_remove(next).wake();
        }
    }
}
