//! Shared test helpers: node options, a small simulation, and the hash at every command.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bus::{Slot, Waker};
use node::{Node, NodeOptions, Threads, WaitStrategy};
use protocol::{RecordView, Records, RollingHash};
use random_market::Shape;
use replication::Durability;
use simulation::{ResponseLine, Simulation};
use store::{Disk, Reader, Storage};

/// Options for a node on a real disk, with all its files under `folder`.
pub fn on_disk(folder: &Path, durability: Durability) -> NodeOptions {
    let shared_memory = folder.join("shm");
    std::fs::create_dir_all(&shared_memory).unwrap();
    NodeOptions {
        shared_memory,
        ..options(folder.join("data").as_path(), Disk::shared(), durability)
    }
}

/// A node on a simulated disk.
pub fn simulated(disk: Arc<dyn Storage>, durability: Durability) -> NodeOptions {
    NodeOptions { is_simulated: true, ..options(Path::new("/node"), disk, durability) }
}

fn options(data: &Path, storage: Arc<dyn Storage>, durability: Durability) -> NodeOptions {
    NodeOptions {
        data: data.to_owned(),
        durability,
        async_interval: Duration::from_millis(20),
        segment_bytes: 1 << 20,
        frame_bytes_max: 256 << 10,
        uncommitted_bytes_max: 4 << 20,
        snapshots_kept: 2,
        retention_bytes_max: 0,
        reader_behind_bytes_max: 1 << 30,
        archive: node::Archive::Off,
        cluster: 7,
        cluster_config: None,
        storage,
        shared_memory: "/dev/shm".into(),
        regenerates_events: false,
        is_simulated: false,
    }
}

/// All stages on one thread that sleeps when it has nothing to do.
pub fn fused() -> Threads {
    Threads {
        is_fused: true,
        waiting: WaitStrategy::Park,
        cores: Vec::new(),
        strict_pinning: false,
        on_published: None,
        on_snapshot: None,
        times: None,
    }
}

/// A producer of a node that does not run yet.
pub fn attach(node: &mut Node, slot: u8) -> Slot {
    let (slot, ring) = Slot::new(slot, 1 << 16, &node.readers(), Waker::default()).unwrap();
    node.ingest.attach(ring);
    slot
}

/// A market small enough to be set up many times.
pub fn small(seed: u64, commands: u64) -> Simulation {
    Simulation {
        seed,
        commands,
        producers: 3,
        shape: Shape { instruments: 3, accounts: 12, open_orders: 200, bad_per_mille: 20 },
        rate: 0,
        ring_bytes: 1 << 18,
        plan: None,
    }
}

/// Calls the callback for every event of a log up to `limit`, with the record and the hash before and after
/// it.
pub fn for_each_event(
    mut reader: Reader,
    limit: u64,
    mut callback: impl FnMut(&RecordView<'_>, u64, u64),
) {
    let mut hash = RollingHash(reader.tail().hash);
    while let Some(frame) = reader.next(limit).unwrap() {
        for view in Records::new(frame.payload) {
            let (view, before) = (view.unwrap(), hash.0);
            hash.add(view.bytes);
            callback(&view, before, hash.0);
        }
    }
}

/// Parses a complete line of a simulation's responses. Returns `None` for a truncated one.
pub fn parse_response(line: &str) -> Option<ResponseLine> {
    let mut words = line.strip_suffix('\n')?.split(' ');
    let response = ResponseLine {
        sequence: words.next()?.parse().ok()?,
        events_hash: u64::from_str_radix(words.next()?, 16).ok()?,
        slot: words.next()?.parse().ok()?,
        incarnation: words.next()?.parse().ok()?,
        number: words.next()?.parse().ok()?,
        order: words.next()?.parse().ok()?,
    };
    words.next().is_none().then_some(response)
}
