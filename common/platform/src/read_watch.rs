//! Notices that any process reads one of some files. On other systems, `no_read_watch.rs` takes the place of this file.

use std::io;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::PathBuf;

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};

pub struct ReadWatch(OwnedFd);

impl ReadWatch {
    pub fn of(files: &[PathBuf]) -> io::Result<ReadWatch> {
        let events = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)?;
        for file in files {
            inotify::add_watch(&events, file, WatchFlags::ACCESS)?;
        }
        Ok(ReadWatch(events))
    }

    /// Whether one was read since the last call.
    pub fn has_seen_read(&self) -> bool {
        let mut buffer = [MaybeUninit::uninit(); 1_024];
        let mut events = inotify::Reader::new(&self.0, &mut buffer);
        while let Ok(event) = events.next() {
            if event.events().contains(ReadFlags::ACCESS) {
                return true;
            }
        }
        false
    }
}
