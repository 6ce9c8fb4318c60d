//! A simulation on threads, in real time.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use anyhow::{Result, anyhow, ensure};
use bus::Slot;
use cli_support::Signals;
use cli_support::progress::Progress;
use node::{NodeOptions, RunningNode, Threads};
use random_market::Market;
use replication::SystemClock;
use store::CursorKind;

use super::check::Checker;
use super::lifecycle::{SimulationSetup, finish};
use super::options::Simulation;
use super::producer::{POLL_INTERVAL, Pace, market_of, produce};
use super::response::ResponseWriter;
use super::summary::Summary;

/// Runs on threads, in real time.
pub fn run(
    simulation: &Simulation,
    options: &NodeOptions,
    threads: &Threads,
    signals: &Signals,
    responses: Option<ResponseWriter>,
) -> Result<Summary> {
    let clock = Box::new(SystemClock::default());
    let opened = signals.recover(|| SimulationSetup::new(simulation, options, clock, responses))?;
    let SimulationSetup { node, from, admin, gateways, mut checker, venue, open_orders } = opened;
    let began = Instant::now();
    if from >= simulation.commands {
        // These slots will not be used, and would keep the runtime folder from being removed.
        drop((admin, gateways));
        return finish(node, checker, from, began.elapsed());
    }
    let running = RunningNode::start(node, threads)?;
    let is_stopped = || signals.stop.load(Ordering::Acquire);
    let traffic = match set_up(&running, signals, admin, from, &venue) {
        Ok(()) => {
            let with_markets = |mut gateway: Slot| {
                gateway.set_waker(running.waker());
                (market_of(simulation, &gateway, from, &open_orders), gateway)
            };
            let producers = gateways.into_iter().map(with_markets).collect();
            trade(simulation, &running, signals, producers, &mut checker, from)
        }
        Err(error) => {
            drop(gateways);
            if is_stopped() { Ok(()) } else { Err(error) }
        }
    };
    let elapsed = began.elapsed();
    // If a stage failed, that is the cause of any error of the producers, so it is reported first.
    let node = running.stop()?;
    traffic?;
    finish(node, checker, from, elapsed)
}

fn set_up(
    running: &RunningNode,
    signals: &Signals,
    mut admin: Slot,
    nonce: u64,
    venue: &[protocol::Command],
) -> Result<()> {
    admin.set_waker(running.waker());
    node::venue::set_up(admin, nonce, venue, || {
        thread::sleep(POLL_INTERVAL);
        ensure!(running.is_running(), "the node failed");
        ensure!(!signals.stop.load(Ordering::Acquire), "stopped while the venue was set up");
        Ok(())
    })
}

/// Runs the producers until the log is long enough, and the checker until it has read all of it.
fn trade(
    simulation: &Simulation,
    running: &RunningNode,
    signals: &Signals,
    producers: Vec<(Market, Slot)>,
    checker: &mut Checker,
    nonce: u64,
) -> Result<()> {
    let (stop, producing) = (AtomicBool::new(false), AtomicU64::new(producers.len() as u64));
    let (stop, producing) = (&stop, &producing);
    thread::scope(|scope| {
        let checking = scope.spawn(|| check_until(checker, stop, producing));
        let spawn = |(market, gateway)| {
            let pace = Pace::new(simulation.rate, simulation.producers);
            scope.spawn(move || {
                let result = produce(gateway, market, pace, nonce, stop);
                producing.fetch_sub(1, Ordering::Release);
                result
            })
        };
        let threads: Vec<_> = producers.into_iter().map(spawn).collect();
        // No thread ends before it is stopped, unless it has failed.
        let failed = || checking.is_finished() || threads.iter().any(|it| it.is_finished());
        watch(running, simulation, signals, failed);
        stop.store(true, Ordering::Release);
        for producer in threads {
            joined(producer.join())?;
        }
        joined(checking.join())
    })
}

fn joined(result: thread::Result<Result<()>>) -> Result<()> {
    result.map_err(|_| anyhow!("a thread of the simulation panicked"))?
}

/// Waits until the log is long enough, a stop is requested, or a stage has failed.
fn watch(
    running: &RunningNode,
    simulation: &Simulation,
    signals: &Signals,
    failed: impl Fn() -> bool,
) {
    let mut progress = Progress::always("simulate");
    while running.is_running() && !failed() && !signals.stop.load(Ordering::Acquire) {
        let sequence = running.cursors().load(CursorKind::Published).sequence;
        if sequence >= simulation.commands {
            break;
        }
        if signals.snapshot.swap(false, Ordering::AcqRel) {
            running.request_snapshot();
        }
        progress.show(sequence, simulation.commands, sequence);
        thread::sleep(POLL_INTERVAL);
    }
}

/// Checks until the producers have ended and all events are read.
fn check_until(checker: &mut Checker, stop: &AtomicBool, producing: &AtomicU64) -> Result<()> {
    loop {
        let is_last = producing.load(Ordering::Acquire) == 0 && stop.load(Ordering::Acquire);
        if !checker.poll()? {
            if is_last {
                return Ok(());
            }
            thread::sleep(POLL_INTERVAL);
        }
    }
}
