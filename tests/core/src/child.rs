//! A simulation in a child process, for tests that kill it. It prints its responses.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use cli_support::Signals;
use protocol::random::Random;
use replication::Durability;
use simulation::run;
use test_support::pause;

use crate::support::{fused, on_disk, small};

const FOLDER: &str = "OUTCRY_CRASH_FOLDER";
const DURABILITY: &str = "OUTCRY_CRASH_DURABILITY";
const SEED: &str = "OUTCRY_CRASH_SEED";
const RATE: &str = "OUTCRY_CRASH_RATE";

/// Does nothing except in the child process, where it simulates until it is killed.
pub fn simulate_if_child() {
    let Some(folder) = std::env::var_os(FOLDER) else { return };
    let durability = Durability::parse(&std::env::var(DURABILITY).unwrap()).unwrap();
    let seed: u64 = std::env::var(SEED).unwrap().parse().unwrap();
    let rate = std::env::var(RATE).unwrap().parse().unwrap();
    let simulation = simulation::Simulation { rate, ..small(seed, u64::MAX) };
    let signals = Signals::default();
    let snapshot = signals.snapshot.clone();
    let mut random = Random::new(seed);
    thread::spawn(move || {
        loop {
            pause(Duration::from_millis(20 + random.below(200)));
            snapshot.store(true, std::sync::atomic::Ordering::Release);
        }
    });
    let threads = node::Threads { is_fused: seed.is_multiple_of(2), ..fused() };
    let responses = Box::new(std::io::stdout());
    let options = on_disk(Path::new(&folder), durability);
    run(&simulation, &options, &threads, &signals, Some(responses)).unwrap();
}

/// `test` names a test of this program that begins with [`simulate_if_child`]. `rate` is in commands per second.
pub fn start_child(
    test: &str,
    folder: &Path,
    durability: Durability,
    seed: u64,
    rate: u64,
) -> Child {
    Command::new(std::env::current_exe().unwrap())
        .args(["--exact", test, "--nocapture", "--test-threads=1"])
        .env(FOLDER, folder)
        .env(DURABILITY, durability.as_str())
        .env(SEED, seed.to_string())
        .env(RATE, rate.to_string())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}
