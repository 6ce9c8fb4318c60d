//! Swaps on real folders, which end after each of their steps in turn.

use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Arc, Mutex};

use store::StorageFile;

use super::*;

/// Fails after some steps. It also checks that each rename is durable before the next, so that a power cut can leave
/// no other states than these.
pub(crate) struct FailingDisk {
    steps_left: AtomicI32,
    unsynced: Mutex<Vec<PathBuf>>,
}

impl FailingDisk {
    pub(crate) fn after(steps: i32) -> FailingDisk {
        FailingDisk { steps_left: steps.into(), unsynced: Mutex::default() }
    }

    fn step(&self) -> io::Result<Disk> {
        if self.steps_left.fetch_sub(1, Ordering::Relaxed) <= 0 {
            return Err(io::Error::other("the power is off"));
        }
        Ok(Disk)
    }
}

impl Storage for FailingDisk {
    fn create_directory(&self, directory: &Path) -> io::Result<()> {
        self.step()?.create_directory(directory)
    }

    fn create(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        self.step()?.create(path, length)
    }

    fn open(&self, path: &Path, write: bool) -> io::Result<Arc<dyn StorageFile>> {
        Disk.open(path, write)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut unsynced = self.unsynced.lock().unwrap();
        assert!(unsynced.is_empty(), "{from:?} is renamed before {unsynced:?} are synced");
        unsynced.extend([from, to].map(|path| path.parent().unwrap().to_owned()));
        self.step()?.rename(from, to)
    }

    fn unlink(&self, path: &Path) -> io::Result<()> {
        self.step()?.unlink(path)
    }

    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        self.unsynced.lock().unwrap().retain(|other| other != directory);
        self.step().map(drop)
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        Disk.list(directory)
    }
}

const FILES: [&str; 4] = ["log/1", "snapshots/1", "views/1", NODE_NAME];

pub(crate) fn fill(folder: &Path, text: &str) -> Result<()> {
    FOLDERS.iter().try_for_each(|name| fs::create_dir_all(folder.join(name)))?;
    Ok(FILES.iter().try_for_each(|name| fs::write(folder.join(name), text))?)
}

pub(crate) fn has(folder: &Path, text: &str) -> bool {
    FILES.iter().all(|name| fs::read_to_string(folder.join(name)).is_ok_and(|found| found == text))
}

#[test]
fn after_each_step_the_folder_is_whole_or_does_not_open() {
    for swap in Swap::ALL {
        let mut rejections = 0;
        for steps in 0.. {
            let folder = tempfile::tempdir().unwrap();
            let data = folder.path();
            fill(data, "old").unwrap();
            if swap.run_on(&FailingDisk::after(steps), data, |new| fill(new, "new")).is_ok() {
                break;
            }
            if let Err(error) = Swap::check_none_interrupted(data) {
                assert!(error.to_string().contains(swap.command));
                swap.run(data, |_| panic!("the old logs have moved")).unwrap();
                assert!(has(data, "new"), "{steps}");
                rejections += 1;
            } else if has(data, "old") {
                swap.run(data, |new| fill(new, "with later trades")).unwrap();
                assert!(has(data, "with later trades"), "{steps}");
            } else {
                assert!(has(data, "new"), "{steps}");
            }
            Swap::check_none_interrupted(data).unwrap();
            assert_eq!(has(&data.join(swap.old), "old"), swap.old == BEFORE_REPAIR_NAME);
        }
        assert!(rejections > 7);
    }
}
