//! Counts the allocations of the polling loop. The exchange runs in this process, whose allocator counts those of
//! pinned threads.
#![allow(unsafe_code)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicU64, Ordering};
use std::{fs, thread};

use clap::Parser;
use cli_support::Signals;
use outcry::cli::{Cli, Command};
use sdk::Credentials;
use serde_json::{Value, json};
use test_support::until;

use super::trade;
use crate::serve::api::{logon_parameters, now_ms};
use crate::serve::child::read_env;
use crate::serve::socket::Socket;

/// The pending request, its id and the rate limits of its response are among them.
const ALLOCATIONS_PER_ORDER_MAX: u64 = 5;

static ALLOCATIONS: AtomicU64 = AtomicU64::new(0);

struct Counting;

// SAFETY: the system's allocator does all the work.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if platform::cores::pinned_core().is_some() {
            ALLOCATIONS.fetch_add(1, Ordering::Relaxed);
        }
        // SAFETY: the caller keeps the same contract.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, address: *mut u8, layout: Layout) {
        // SAFETY: the caller keeps the same contract.
        unsafe { System.dealloc(address, layout) }
    }
}

#[global_allocator]
static ALLOCATOR: Counting = Counting;

/// Stops the exchange even if the test fails.
struct Stop<'a>(&'a Signals);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.stop.store(true, Ordering::Release);
    }
}

#[test]
fn an_order_takes_few_allocations_in_the_loop() {
    const TRADES: u64 = 500;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().display();
    // Not `--low-latency`, which would take a core from all tests of this process.
    let line = format!(
        "outcry serve --demo --no-bots --pin --listen 0 --data {path}/data --ready-file {path}/ready \
         --set=data.runtime_directory={path} --set=log.segment_bytes=4194304 --set=demo.extras=none \
         --set=threads.waiting=spin --set=threads.fused=true --set=threads.orders=1 \
         --set=server.rate_limits=false --set=server.request_log=false --set=faults.enabled=false"
    );
    let Command::Serve { serve, markets } = Cli::parse_from(line.split(' ')).command else {
        panic!("not the command `serve`")
    };
    let signals = Signals::default();
    let allocations = thread::scope(|scope| {
        let _stop = Stop(&signals);
        scope.spawn(|| exchange::serve(&serve, &markets, &signals).unwrap());
        let ready: Value = until("it is ready", || {
            serde_json::from_slice(&fs::read(folder.path().join("ready")).ok()?).ok()
        });
        let env = read_env(&folder.path().join("data/demo.env"));
        let [mut seller, mut buyer] = ["A", "B"].map(|account| {
            let key = Credentials::new(
                &env[&format!("KEY_{account}")],
                &env[&format!("SECRET_{account}")],
            );
            let mut socket = Socket::open(ready["ws"].as_str().unwrap(), "/ws-api/v3");
            socket.ok("session.logon", &logon_parameters(&key, now_ms()));
            socket.ok("userDataStream.subscribe", &json!({}));
            socket
        });
        // The buffers get their sizes.
        (0..20).for_each(|_| trade(&mut seller, &mut buyer));
        let before = ALLOCATIONS.load(Ordering::Relaxed);
        (0..TRADES).for_each(|_| trade(&mut seller, &mut buyer));
        ALLOCATIONS.load(Ordering::Relaxed) - before
    });
    println!("{allocations} allocations for {} orders", 2 * TRADES);
    assert!((1..=2 * TRADES * ALLOCATIONS_PER_ORDER_MAX).contains(&allocations), "{allocations}");
}
