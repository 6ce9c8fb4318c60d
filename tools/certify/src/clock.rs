//! The clock of a run: the system's, or a simulated one. Each run has a thread of its own, which keeps its clock here.

use std::cell::RefCell;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use anyhow::Result;
use platform::virtual_clock::VirtualClock;
use protocol::MILLISECOND_NS;

use crate::simulation::{Simulation, Stops};

/// Unix time or a duration, in milliseconds.
pub type Millis = u64;

thread_local! {
    static SIMULATION: RefCell<Option<Simulation>> = const { RefCell::new(None) };
}

/// A run's clock, for another thread to read.
#[derive(Clone)]
pub(crate) struct Clock(Option<Arc<VirtualClock>>);

impl Clock {
    pub(crate) fn of_this_thread() -> Clock {
        Clock(with_simulation(|simulation| Arc::clone(&simulation.control.clock)))
    }

    pub(crate) fn now(&self) -> Millis {
        self.0.as_ref().map_or_else(sdk::unix_ms, |clock| clock.now() / MILLISECOND_NS)
    }
}

/// The time of this thread's run, which is also the time of a lane's record.
pub fn now() -> Millis {
    Clock::of_this_thread().now()
}

/// Calls `run` on simulated time, or without a simulation on real time.
pub(crate) fn run_with<T>(simulation: Option<Simulation>, run: impl FnOnce() -> T) -> T {
    SIMULATION.set(simulation);
    let result = run();
    SIMULATION.set(None);
    result
}

/// Returns `None` on real time.
pub(crate) fn with_simulation<T>(act: impl FnOnce(&mut Simulation) -> T) -> Option<T> {
    SIMULATION.with_borrow_mut(|simulation| simulation.as_mut().map(act))
}

pub(crate) fn is_simulated() -> bool {
    with_simulation(|_| ()).is_some()
}

/// The variables with which a process gets this clock.
pub(crate) fn variables() -> Vec<(&'static str, String)> {
    with_simulation(|simulation| simulation.control.clock.variables().to_vec()).unwrap_or_default()
}

pub(crate) fn sleep(span: Millis) -> Result<()> {
    sleep_with(span, Stops::Punctual)
}

pub(crate) fn sleep_with(span: Millis, stops: Stops) -> Result<()> {
    let simulate = |simulation: &mut Simulation| {
        simulation.run_until(simulation.control.clock.now() + span * MILLISECOND_NS, stops)
    };
    with_simulation(simulate).unwrap_or_else(|| {
        thread::sleep(Duration::from_millis(span));
        Ok(())
    })
}
