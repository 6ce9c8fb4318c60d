//! Unmaps segments on a background thread. Unmapping a full segment takes milliseconds, and the reader that
//! leaves it may be on the order path.

use std::sync::LazyLock;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use crate::map::Map;

/// A smaller map is unmapped faster than a thread is woken.
const LARGE_BYTES: usize = 4 << 20;
/// Maps that wait for the thread. Beyond that the caller unmaps.
const QUEUE_LENGTH_MAX: usize = 4;

/// If the thread cannot start, the queue has no receiver and every send fails.
static QUEUE: LazyLock<SyncSender<Map>> = LazyLock::new(|| {
    let (sender, receiver) = sync_channel(QUEUE_LENGTH_MAX);
    let unmap_all = move || {
        platform::cores::unpin_thread();
        receiver.into_iter().for_each(drop);
    };
    let _ = thread::Builder::new().name("unmap".to_owned()).spawn(unmap_all);
    sender
});

/// Drops the map, on the background thread if that is worth it and possible.
pub(crate) fn release(map: Map) {
    if map.length() >= LARGE_BYTES {
        let _ = QUEUE.try_send(map);
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::*;

    #[test]
    fn every_released_map_is_unmapped_even_when_the_queue_is_full() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().set_len(LARGE_BYTES as u64).unwrap();
        let maps = [(); 4 * QUEUE_LENGTH_MAX].map(|()| Map::of(file.as_file()).unwrap());
        let references = maps.each_ref().map(Map::downgrade);
        let is_mapped = || references.iter().any(|it| it.strong_count() > 0);
        assert!(is_mapped());
        maps.into_iter().for_each(release);
        let deadline = Instant::now() + Duration::from_secs(60);
        while is_mapped() {
            assert!(Instant::now() < deadline, "a map was kept");
            thread::yield_now();
        }
    }
}
