//! Sends a growing file to the disk in small steps.
//!
//! Linux keeps written data in memory for half a minute, and then writes all of it at once. A sync of the log would wait
//! behind that burst. Nothing here makes data durable, and on other systems nothing happens.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::AsFd;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, LazyLock};
use std::thread;

use crate::{cores, is_portable, linux};

/// No page of the page cache is larger. So a complete step shares none with the next write, which would wait for its lock.
pub const STEP_BYTES: u64 = 2 << 20;
/// For a steady flow beside syncs that responses wait for. Each of those also waits for the step before it.
pub const SMALL_STEP_BYTES: u64 = 256 << 10;
/// Requests that wait for the thread. Further ones are dropped, and the file's next request makes up for them.
const QUEUE_LENGTH_MAX: usize = 16;

/// Files, each with the length to write. If the thread cannot start, the queue has no receiver and every send fails.
static QUEUE: LazyLock<SyncSender<(Arc<File>, u64)>> = LazyLock::new(|| {
    let (sender, receiver) = sync_channel::<(Arc<File>, u64)>(QUEUE_LENGTH_MAX);
    let start_all = move || {
        cores::unpin_thread();
        for (file, length) in receiver {
            // The file's next sync reports a failure.
            let _ = linux::start_writeback(file.as_fd(), length);
        }
    };
    let _ = thread::Builder::new().name("writeback".to_owned()).spawn(start_all);
    sender
});

/// Call it after these bytes were written. If they complete a step, another thread sends that to the disk. It never waits.
#[inline]
pub fn after_write(file: &Arc<File>, written: Range<u64>) {
    if let Some(length) = completed_length(written) {
        start(file, length);
    }
}

/// Lets another thread send the first `length` bytes to the disk. It never waits.
pub fn start(file: &Arc<File>, length: u64) {
    if !is_portable() {
        let _ = QUEUE.try_send((Arc::clone(file), length));
    }
}

/// Waits until the disk has taken the first `length` bytes. It slows a writer down that is faster than the disk.
///
/// Errors: the disk has failed. A later sync does not report that again.
pub fn wait(file: impl AsFd, length: u64) -> io::Result<()> {
    if is_portable() {
        return Ok(());
    }
    match linux::finish_writeback(file.as_fd(), length) {
        Err(error) if is_unavailable(&error) => Ok(()),
        finished => finished,
    }
}

/// Some sandboxes lack or forbid the call.
fn is_unavailable(error: &io::Error) -> bool {
    use io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
    [Unsupported, PermissionDenied, InvalidInput].contains(&error.kind())
}

/// The end of the last step that these bytes complete.
fn completed_length(written: Range<u64>) -> Option<u64> {
    Some(written.end - written.end % STEP_BYTES).filter(|length| *length > written.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_write_that_completes_a_step_starts_one() {
        const STEP: u64 = STEP_BYTES;
        for (written, expected) in [
            (0..STEP - 1, None),
            (STEP - 1..STEP, Some(STEP)),
            (STEP..STEP, None),
            (STEP..2 * STEP - 1, None),
            (7..3 * STEP + 7, Some(3 * STEP)),
        ] {
            assert_eq!(completed_length(written), expected);
        }
    }
}
