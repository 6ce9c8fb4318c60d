//! Crash tests: `kill -9` of a simulation at random moments, also during recovery and segment rollover.
//!
//! The child is this test binary, restarted on one test. This process is the recorder: it reads the responses
//! from a pipe, and writes each to a file before it counts it. After the last restart every response must be
//! in the log, with the same hash over all events up to it. That proves the same ids, fills and balances. A
//! replay must also reproduce the hash of every event frame.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::Child;
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

use node::Node;
use node::offline::Folder;
use protocol::event::CommandAnswered;
use protocol::random::Random;
use replication::{Durability, SystemClock};
use simulation::ResponseLine;
use store::segment::LogKind;
use test_support::{TIMEOUT, pause};

use crate::child::{simulate_if_child, start_child};
use crate::support::{for_each_event, on_disk, parse_response};

const CHILD_TEST: &str = "crash::simulate_until_killed";
const RUNS: &str = "OUTCRY_CRASH_RUNS";

/// The number of kills in the test suite. `cargo xtask crash` sets more.
const RUNS_IN_SUITE: u64 = 50;
/// Kills on one data folder before a new one is used.
const RUNS_PER_FOLDER: u64 = 10;
/// The longest time that a child runs.
const UPTIME_MS_MAX: u64 = 300;
/// Slow enough that the log still replays quickly after many kills.
const COMMANDS_PER_SECOND: u64 = 30_000;

/// Does nothing except in the child process.
#[test]
fn simulate_until_killed() {
    simulate_if_child();
}

/// Writes each response to the file, then sends it on the channel. Ends when the pipe closes.
fn record(child: &mut Child, mut file: File) -> Receiver<ResponseLine> {
    let mut lines = BufReader::new(child.stdout.take().unwrap());
    let (sender, responses) = channel();
    thread::spawn(move || {
        let mut line = String::new();
        while lines.read_line(&mut line).is_ok_and(|length| length > 0) {
            if let Some(response) = parse_response(&line) {
                file.write_all(line.as_bytes()).unwrap();
                if sender.send(response).is_err() {
                    return;
                }
            }
            line.clear();
        }
    });
    responses
}

/// Runs a child until it has sent `responses_min` responses and then for a while, and kills it. Returns its
/// responses.
fn run_and_kill(
    folder: &Path,
    durability: Durability,
    seed: u64,
    responses_min: usize,
    uptime: Duration,
) -> Vec<ResponseLine> {
    let mut child = start_child(CHILD_TEST, folder, durability, seed, COMMANDS_PER_SECOND);
    let file = File::create(folder.join(format!("answers-{seed}"))).unwrap();
    let responses = record(&mut child, file);
    let next = || responses.recv_timeout(TIMEOUT).ok();
    let mut counted: Vec<_> = std::iter::from_fn(next).take(responses_min).collect();
    pause(uptime);
    if child.try_wait().unwrap().is_some() {
        let output = child.wait_with_output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        panic!("seed {seed}: the child ended by itself: {error}");
    }
    child.kill().unwrap();
    child.wait().unwrap();
    counted.extend(responses.iter());
    counted
}

/// Starts the node one last time, and looks up every response in the log.
fn check(folder: &Path, durability: Durability, responses: &BTreeMap<u64, ResponseLine>) {
    let options = on_disk(folder, durability);
    let (mut node, _) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    node.drain().unwrap();
    node.close().unwrap();
    let opened = Folder::open(&options.data).unwrap();
    let end = opened.end(LogKind::Events).unwrap();
    let mut wanted = responses.iter().peekable();
    for_each_event(
        opened.reader(LogKind::Events, store::ReadFrom::Start, end).unwrap(),
        end,
        |view, _, hash| {
            if !view.is::<CommandAnswered>() {
                return;
            }
            let sequence = view.decode::<CommandAnswered>().unwrap().sequence.0;
            if let Some((_, response)) = wanted.next_if(|(wanted, _)| **wanted == sequence) {
                assert_eq!(hash, response.events_hash, "the answer {response} became another");
            }
        },
    );
    assert_eq!(wanted.next(), None, "an acknowledged command is gone");
    let mut story = Vec::new();
    inspect::replay::replay(&options.data, u64::MAX, true, &mut story).unwrap();
    let mut report = Vec::new();
    let is_intact = inspect::verify::verify(&options.data, &mut report).unwrap();
    assert!(is_intact, "{}", String::from_utf8_lossy(&report));
}

#[test]
fn nothing_acknowledged_is_lost_by_kill_9_at_any_moment() {
    let runs = std::env::var(RUNS)
        .map_or(test_support::short_or_long(RUNS_PER_FOLDER, RUNS_IN_SUITE), |runs| {
            runs.parse().unwrap()
        });
    let mut random = Random::new(test_support::seed());
    let (mut done, mut responded, mut placed, mut pending) = (0, 0, 0, 0);
    while done < runs {
        let all = [Durability::Async, Durability::Sync, Durability::Memory];
        let durability = all[(done / RUNS_PER_FOLDER % 3) as usize];
        let folder = tempfile::tempdir().unwrap();
        let mut responses = BTreeMap::new();
        for _ in 0..RUNS_PER_FOLDER.min(runs - done) {
            let seed = random.number() >> 1;
            // Some die while they recover.
            let uptime = random.below(UPTIME_MS_MAX) * random.below(4).min(1);
            let uptime = Duration::from_millis(uptime + random.below(20));
            // On a slow machine the others may all die before their first response.
            let responses_min = if done % 5 == 4 { 1_000 } else { 0 };
            let counted = run_and_kill(folder.path(), durability, seed, responses_min, uptime);
            pending += u64::from(counted.is_empty());
            responded += counted.len() as u64;
            placed += counted.iter().filter(|response| response.order > 0).count() as u64;
            for response in counted {
                let again = responses.insert(response.sequence, response);
                assert_eq!(again, None, "command {} was answered twice", response.sequence);
            }
            done += 1;
        }
        check(folder.path(), durability, &responses);
    }
    println!(
        "{runs} kills, {responded} answers recorded, {placed} of orders placed, {pending} lives \
         without any"
    );
    assert!(placed > responded / 4, "only {placed} of {responded} commands placed an order");
    assert!(responded > runs * 10, "only {responded} answers: nothing was tested");
}
