//! Wake-ups between processes: named pipes, and a word in shared memory on which one thread sleeps.
#![allow(unsafe_code)]

use std::ffi::CString;
use std::io;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering, fence};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{Mode, OFlags};

use crate::linux::{futex_wait, futex_wake};
use crate::system::is_portable;

/// The values of the word. It says how the thread sleeps, so the processes need not agree on the platform.
const AWAKE: u32 = 0;
const ON_FUTEX: u32 = 1;
const ON_PIPE: u32 = 2;
/// How long a thread sleeps if its pipe cannot be opened.
const RETRY_INTERVAL: Duration = Duration::from_millis(1);

/// Makes a named pipe, unless it exists.
pub fn make_pipe(path: &Path) -> io::Result<()> {
    let path = CString::new(path.as_os_str().as_encoded_bytes())?;
    // SAFETY: the path is a C string.
    let error = (unsafe { libc::mkfifo(path.as_ptr(), 0o600) } != 0).then(io::Error::last_os_error);
    error.filter(|it| it.kind() != io::ErrorKind::AlreadyExists).map_or(Ok(()), Err)
}

/// Opens it for reading and writing, so that neither end sees an error when the other one exits.
pub fn open_pipe(path: &Path) -> io::Result<OwnedFd> {
    Ok(rustix::fs::open(path, OFlags::RDWR | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty())?)
}

pub fn wait_on_pipe(pipe: &OwnedFd, longest: Duration) {
    if poll(&mut [PollFd::new(pipe, PollFlags::IN)], longest.try_into().ok().as_ref()) == Ok(1) {
        // Bytes that remain in the pipe only cause a spurious wake-up.
        let _ = rustix::io::read(pipe, &mut [0; 256]);
    }
}

pub fn wake_pipe(pipe: &OwnedFd) {
    // A full pipe already has a wake-up pending.
    let _ = rustix::io::write(pipe, &[1]);
}

/// Parks a thread on a futex, or else on a named pipe.
#[derive(Debug)]
pub struct Parker {
    /// How this process sleeps.
    method: u32,
    path: PathBuf,
    pipe: OnceLock<OwnedFd>,
}

impl Parker {
    /// The pipe is made only if it is needed.
    pub fn new(pipe: PathBuf) -> Parker {
        Parker {
            method: if is_portable() { ON_PIPE } else { ON_FUTEX },
            path: pipe,
            pipe: OnceLock::new(),
        }
    }

    /// Sleeps for at most `longest`, unless `has_work` reports that work has arrived in the meantime.
    pub fn park(&self, word: &AtomicU32, has_work: impl FnOnce() -> bool, longest: Duration) {
        let pipe = (self.method == ON_PIPE).then(|| self.pipe());
        word.store(self.method, Ordering::Relaxed);
        // Pairs with the fence in `unpark`: at least one side sees the other's store.
        fence(Ordering::SeqCst);
        match pipe {
            _ if has_work() => {}
            None => futex_wait(word, ON_FUTEX, longest),
            Some(Some(pipe)) => wait_on_pipe(pipe, longest),
            Some(None) => std::thread::sleep(longest.min(RETRY_INTERVAL)),
        }
        word.store(AWAKE, Ordering::Relaxed);
    }

    /// Costs only a fence and a load unless the thread sleeps. If it fails, the thread wakes at its timeout.
    #[inline]
    pub fn unpark(&self, word: &AtomicU32) {
        fence(Ordering::SeqCst);
        if word.load(Ordering::Relaxed) != AWAKE {
            match word.swap(AWAKE, Ordering::Relaxed) {
                ON_FUTEX => futex_wake(word),
                ON_PIPE => self.pipe().into_iter().for_each(wake_pipe),
                _ => {}
            }
        }
    }

    fn pipe(&self) -> Option<&OwnedFd> {
        self.pipe.get().or_else(|| {
            let pipe = make_pipe(&self.path).and_then(|()| open_pipe(&self.path)).ok()?;
            Some(self.pipe.get_or_init(|| pipe))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_wake_up_is_lost_however_the_other_side_would_sleep() {
        let folder = tempfile::tempdir().unwrap();
        let parker = || Parker::new(folder.path().join("pipe"));
        let both = [parker(), Parker { method: ON_PIPE, ..parker() }];
        for (sleeper, waker) in [(&both[0], &both[1]), (&both[1], &both[0])] {
            let [word, work] = [0, 0].map(AtomicU32::new);
            std::thread::scope(|scope| {
                scope.spawn(|| {
                    for _ in 0..2_000 {
                        while work.swap(1, Ordering::SeqCst) == 1 {
                            std::thread::yield_now();
                        }
                        waker.unpark(&word);
                    }
                });
                for _ in 0..2_000 {
                    while work.swap(0, Ordering::SeqCst) == 0 {
                        sleeper.park(
                            &word,
                            || work.load(Ordering::Relaxed) == 1,
                            Duration::from_secs(86_400),
                        );
                    }
                }
            });
            assert_eq!(word.into_inner(), AWAKE);
        }
    }
}
