//! The lock on `DIR/lock`, which allows one writer per data folder. The kernel releases it when the process
//! exits for any reason. Take it before touching anything else in the folder.

use std::fs::{File, OpenOptions};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::fs::{FlockOperation, flock};
use rustix::io::Errno;

use crate::error::Error;
use crate::storage::create_directory;

/// The file's name in the data folder.
pub const LOCK_NAME: &str = "lock";

/// A process that was killed a moment ago may still be on its way out and hold the lock.
const WAIT: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Held until dropped.
#[derive(Debug)]
pub struct Lock {
    file: File,
}

impl Drop for Lock {
    /// Closing the file is not enough. A child process that another thread is starting has a copy of the
    /// descriptor until its `exec`, and that copy would keep the lock.
    fn drop(&mut self) {
        let _ = flock(&self.file, FlockOperation::Unlock);
    }
}

impl Lock {
    /// Locks a data folder, creating it if needed. If it is locked, fails at once with the holder's pid.
    ///
    /// A failed attempt changes nothing in the folder.
    pub fn acquire(directory: &Path) -> Result<Lock, Error> {
        create_directory(directory).map_err(Error::io("create", directory))?;
        let path = directory.join(LOCK_NAME);
        let mut options = OpenOptions::new();
        let file = options.read(true).write(true).create(true).truncate(false).mode(0o600);
        let file = file.open(&path).map_err(Error::io("open", &path))?;
        match flock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => {}
            Err(Errno::WOULDBLOCK) => return Err(Error::Locked { pid: holder(&file), file: path }),
            Err(error) => return Err(Error::io("lock", &path)(error.into())),
        }
        let text = format!("{}\n", std::process::id());
        file.set_len(0).map_err(Error::io("write", &path))?;
        file.write_all_at(text.as_bytes(), 0).map_err(Error::io("write", &path))?;
        Ok(Lock { file })
    }

    /// Like `acquire`, but waits briefly for a holder that is about to exit.
    pub fn acquire_soon(directory: &Path) -> Result<Lock, Error> {
        let began = Instant::now();
        loop {
            match Lock::acquire(directory) {
                Err(Error::Locked { .. }) if began.elapsed() < WAIT => {
                    std::thread::sleep(POLL_INTERVAL)
                }
                outcome => return outcome,
            }
        }
    }

    /// Keeps retention from removing anything, while a whole log is read. `log` is the folder of its segments.
    pub fn pause_retention(log: &Path) -> Result<Lock, Error> {
        let file = File::open(log).map_err(Error::io("open", log))?;
        // Some network file systems cannot lock a folder. The reader then fails if it loses a segment.
        let _ = flock(&file, FlockOperation::LockShared);
        Ok(Lock { file })
    }

    /// The lock that retention needs. `None` while it is [paused](Lock::pause_retention).
    pub fn for_retention(log: &Path) -> Result<Option<Lock>, Error> {
        let file = File::open(log).map_err(Error::io("open", log))?;
        let is_paused =
            flock(&file, FlockOperation::NonBlockingLockExclusive) == Err(Errno::WOULDBLOCK);
        Ok((!is_paused).then_some(Lock { file }))
    }

    /// Whether a running process holds the lock.
    pub fn is_held(directory: &Path) -> bool {
        // If this gets the lock, the drop releases it.
        let probe = File::open(directory.join(LOCK_NAME)).map(|file| Lock { file });
        probe.is_ok_and(|it| {
            flock(&it.file, FlockOperation::NonBlockingLockShared) == Err(Errno::WOULDBLOCK)
        })
    }
}

/// Returns the pid that the holder wrote, or 0 if it has not written it yet.
fn holder(file: &File) -> u32 {
    let mut bytes = [0; 16];
    let length = file.read_at(&mut bytes, 0).unwrap_or(0);
    let text = bytes.get(..length).and_then(|bytes| std::str::from_utf8(bytes).ok());
    text.and_then(|text| text.trim().parse().ok()).unwrap_or(0)
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader};
    use std::process::{Child, Command, Stdio};

    const HOLDER_FOLDER: &str = "STORE_LOCK_TEST_FOLDER";

    #[test]
    fn a_second_opener_learns_who_holds_the_lock() {
        let folder = tempfile::tempdir().unwrap();
        let lock = Lock::acquire(folder.path()).unwrap();
        let error = Lock::acquire(folder.path()).unwrap_err();
        assert!(matches!(error, Error::Locked { pid, .. } if pid == std::process::id()), "{error}");
        drop(lock);
        Lock::acquire(folder.path()).unwrap();
    }

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_a_dropped_lock() {
        let folder = tempfile::tempdir().unwrap();
        let lock = Lock::acquire(folder.path()).unwrap();
        let _inherited = lock.file.try_clone().unwrap();
        assert!(Lock::is_held(folder.path()) && Lock::is_held(folder.path()));
        drop(lock);
        assert!(!Lock::is_held(folder.path()));
        Lock::acquire(folder.path()).unwrap();
    }

    /// Does nothing except in the child process of the test below, where it holds the lock until killed.
    #[test]
    fn holder_process() {
        let Some(folder) = std::env::var_os(HOLDER_FOLDER) else { return };
        let _lock = Lock::acquire(Path::new(&folder)).unwrap();
        println!("held");
        // Ends when the parent closes the pipe or kills us.
        let _ = std::io::stdin().lines().next();
    }

    fn spawn_holder(folder: &Path) -> Child {
        let mut child = Command::new(platform::process::this_program())
            .args(["--exact", "lock::tests::holder_process", "--nocapture"])
            .env(HOLDER_FOLDER, folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        assert!(lines.map_while(Result::ok).any(|line| line.contains("held")));
        child
    }

    #[test]
    fn another_process_holds_the_lock_until_it_is_killed() {
        let folder = tempfile::tempdir().unwrap();
        let mut child = spawn_holder(folder.path());
        let error = Lock::acquire(folder.path()).unwrap_err();
        assert!(matches!(error, Error::Locked { pid, .. } if pid == child.id()), "{error}");
        child.kill().unwrap();
        child.wait().unwrap();
        Lock::acquire(folder.path()).unwrap();
    }
}
