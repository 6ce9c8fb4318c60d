//! How a stage that sleeps is woken.

use std::sync::atomic::{AtomicBool, Ordering, fence};
use std::sync::{Arc, OnceLock, Weak};
use std::thread::{self, Thread};
use std::time::Duration;

use store::runtime::Board;

/// Wakes a parked stage. Producers call it after a push.
#[derive(Clone, Default)]
pub struct Waker {
    parked: Arc<Parked>,
    /// Of a stage that other processes wake, too.
    board: Option<Board>,
}

#[derive(Default)]
struct Parked {
    is_parked: AtomicBool,
    thread: OnceLock<Thread>,
    /// Of a stage that waits for more than its producers.
    alarm: OnceLock<Alarm>,
    stand_in: OnceLock<Weak<dyn StandIn>>,
}

/// Lets a producer do the work of a stage that sleeps.
pub trait StandIn: Send + Sync {
    /// One turn on the caller's thread. False: somebody else is at work, or something is left to do.
    fn take_turn(&self) -> bool;
}

type Alarm = Box<dyn Fn() + Send + Sync>;

impl Waker {
    /// Of the first stage of a node that takes guests, in any process.
    pub fn of_node(board: Board) -> Waker {
        Waker { board: Some(board), ..Waker::default() }
    }

    #[inline]
    pub fn wake(&self) {
        if let Some(board) = &self.board {
            return board.wake_node();
        }
        // Orders the push before the look; pairs with the fence in `sleep`.
        fence(Ordering::SeqCst);
        if !self.parked.is_parked.load(Ordering::Relaxed) {
            return;
        }
        match (self.parked.alarm.get(), self.parked.thread.get()) {
            (Some(alarm), _) => alarm(),
            (None, Some(thread)) => thread.unpark(),
            (None, None) => {}
        }
    }

    /// Takes the stage's turn, where that is allowed and it sleeps. False: it has to be woken.
    pub(crate) fn stand_in(&self) -> bool {
        self.parked.stand_in.get().and_then(Weak::upgrade).is_some_and(|it| it.take_turn())
    }

    /// Producers of this process may stand in for the stage, as long as it lives.
    pub fn set_stand_in<S: StandIn + 'static>(&self, stand_in: &Arc<S>) {
        let _ = self.parked.stand_in.set(Arc::<S>::downgrade(stand_in));
    }

    /// The stage runs on this thread, and sleeps there by parking it.
    pub fn adopt_current_thread(&self) {
        // A waker belongs to one stage; its thread is set once.
        let _ = self.parked.thread.set(thread::current());
    }

    /// The stage sleeps in a way of its own, and this ends it.
    pub fn set_alarm(&self, alarm: impl Fn() + Send + Sync + 'static) {
        let _ = self.parked.alarm.set(Box::new(alarm));
    }

    /// Sleeps for at most so long, unless `has_work` says that something came in the meantime.
    pub fn park(&self, has_work: impl FnOnce() -> bool, longest: Duration) {
        match &self.board {
            Some(board) => board.park_node(has_work, longest),
            None => self.sleep(has_work, || thread::park_timeout(longest)).unwrap_or_default(),
        }
    }

    /// Sleeps; unless `has_work` says that something came in the meantime, then there is no answer.
    pub fn sleep<T>(
        &self,
        has_work: impl FnOnce() -> bool,
        sleep: impl FnOnce() -> T,
    ) -> Option<T> {
        self.parked.is_parked.store(true, Ordering::Relaxed);
        fence(Ordering::SeqCst);
        let slept = (!has_work()).then(sleep);
        self.parked.is_parked.store(false, Ordering::Relaxed);
        slept
    }
}
