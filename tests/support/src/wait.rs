//! Waiting in tests. A test waits for a condition, because no fixed time is long enough on a busy machine.
//!
//! CI runs the tests on a loaded machine, where any thread can stand still for a second or more. A test must pass
//! there too:
//!
//! | instead of | write |
//! |---|---|
//! | waiting for one thing and asserting another | `test_support::until` for the asserted condition itself |
//! | an upper limit on elapsed time | a setup in which the wrong behavior never ends. Lower limits are safe |
//! | a client that must act within a short timeout of the server | `with_growing_timeout` |
//! | a count that is reached in a fixed time | a wait for that count |
//! | reading a socket until it is silent | a request whose response must follow the messages (`Socket::events_so_far`) |
//! | finding a free port and binding it later | port 0, or `ReservedPort`. `closed_address` is a port that rejects connections |
//! | assuming that a rate limit's window lasts | `avoid_end_of_window` |
//! | reading a cluster's leader once | `cluster::leader`, and the long election timeout of `cluster::setting` |

use std::fmt::Display;
use std::panic::{RefUnwindSafe, catch_unwind};
use std::thread;
use std::time::{Duration, Instant};

/// How long a test waits for anything. Only a test that fails waits this long.
pub const TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL_MIN: Duration = Duration::from_micros(200);
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(50);

/// Calls `condition` until it returns `true`, `Some` or `Ok`, and returns the value inside.
///
/// # Panics
/// After [`TIMEOUT`]. The message has `what`, and the last error if `condition` returns a `Result`.
#[track_caller]
pub fn until<C: Condition>(what: &str, mut condition: impl FnMut() -> C) -> C::Value {
    let start = Instant::now();
    loop {
        let waited = start.elapsed();
        match condition().into_result() {
            Ok(value) => return value,
            Err(state) => assert!(waited < TIMEOUT, "timed out waiting for \"{what}\": {state}"),
        }
        // A short wait ends promptly, and a long one takes little CPU time.
        thread::sleep((waited / 8).clamp(POLL_INTERVAL_MIN, POLL_INTERVAL_MAX));
    }
}

/// Lets time pass, to choose the moment of a kill or of another fault. The test must also pass if the pause
/// takes much longer, or if nothing else runs during it.
pub fn pause(duration: Duration) {
    thread::sleep(duration);
}

/// Runs a test of a server's timeout, in which a healthy client must act within that timeout. No fixed timeout is long
/// enough for that on a busy machine. So if the test fails, it runs again with a timeout that is four times as long.
///
/// # Panics
/// If the test also fails with the longest of these timeouts that is below a quarter of [`TIMEOUT`].
pub fn with_growing_timeout(first: Duration, test: impl Fn(Duration) + RefUnwindSafe) {
    let mut timeout = first;
    while timeout * 4 < TIMEOUT / 4 {
        if catch_unwind(|| test(timeout)).is_ok() {
            return;
        }
        timeout *= 4;
    }
    test(timeout);
}

/// What the condition of [`until`] may return.
pub trait Condition {
    type Value;

    /// The value if the condition holds, or else a description of the current state.
    fn into_result(self) -> Result<Self::Value, impl Display>;
}

impl Condition for bool {
    type Value = ();

    fn into_result(self) -> Result<(), impl Display> {
        self.then_some(()).ok_or("still false")
    }
}

impl<T> Condition for Option<T> {
    type Value = T;

    fn into_result(self) -> Result<T, impl Display> {
        self.ok_or("still missing")
    }
}

impl<T, E: Display> Condition for Result<T, E> {
    type Value = T;

    fn into_result(self) -> Result<T, impl Display> {
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_growing_timeout_passes_a_slow_client_and_fails_a_wrong_server() {
        let first = Duration::from_secs(1);
        with_growing_timeout(first, |timeout| assert!(timeout > Duration::from_secs(10)));
        assert!(catch_unwind(|| with_growing_timeout(first, |_| panic!("wrong"))).is_err());
    }

    #[test]
    fn waiting_ends_at_the_first_call_that_succeeds() {
        let mut numbers = 1..;
        until("the third number", || numbers.next() == Some(3));
        assert_eq!(until("a multiple of 5", || numbers.next().filter(|n| n % 5 == 0)), 5);
        let mut texts = ["", "x", "7", "8"].into_iter();
        assert_eq!(until("a number", || texts.next().unwrap().parse::<u8>()), 7);
    }
}
