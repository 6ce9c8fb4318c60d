//! The thread that notices what the stages cannot report themselves: a disk that hangs, and a process without
//! file descriptors. It never touches the data folder.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use store::descriptors;
use tracing::{error, info};

use super::stage::{FULL, HUNG, Stage};
use crate::flags::Flags;

const PERIOD: Duration = Duration::from_millis(100);
/// A write or sync of the logs that takes longer counts as hung.
const HUNG_AFTER: Duration = Duration::from_secs(5);

/// Runs until the node is stopped.
pub(super) fn run(stage: &Stage, flags: &Flags) {
    while !stage.is_stopped() {
        let (is_hung, disk) = (flags.disk.longest() >= HUNG_AFTER, &stage.requests.disk);
        let before = match is_hung {
            true => disk.fetch_or(HUNG, Ordering::Relaxed),
            false => disk.fetch_and(!HUNG, Ordering::Relaxed),
        };
        flags.is_disk_full.store(before & FULL != 0, Ordering::Relaxed);
        let hangs = "a write to the disk has hung for 5 s: new requests get -1008 until it ends; check the disk";
        report(&flags.is_disk_hung, is_hung, [hangs, "the disk responds again"]);
        let lacks = !descriptors::refill();
        report(
            &flags.lacks_descriptors,
            lacks,
            [descriptors::SHORTAGE, "there are file descriptors again"],
        );
        thread::park_timeout(PERIOD);
    }
}

/// Logs each change of a flag.
fn report(flag: &AtomicBool, is_set: bool, [begins, ends]: [&str; 2]) {
    if flag.swap(is_set, Ordering::Relaxed) != is_set {
        match is_set {
            true => error!("{begins}"),
            false => info!("{ends}"),
        }
    }
}
