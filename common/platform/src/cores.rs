//! The cores on which the threads of this process run.
//!
//! A thread that is not pinned runs where the main thread does. So a core is reserved by taking it from the main thread.

use std::cell::Cell;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{fs, io, thread};

use crate::linux::{affinity, set_affinity};
use crate::system::{is_portable, require_linux};

/// The ids of the threads that have pinned themselves.
static PINNED: Mutex<Vec<u32>> = Mutex::new(Vec::new());

thread_local! {
    static PINNED_CORE: Cell<Option<usize>> = const { Cell::new(None) };
}

/// In place of a thread's id.
const THIS_THREAD: u32 = 0;

fn pinned() -> MutexGuard<'static, Vec<u32>> {
    PINNED.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn pin_thread(core: usize) -> io::Result<()> {
    require_linux("pinning", "leave threads.cores empty")?;
    // Under the lock, so that `keep_threads_off` cannot move the thread before it is listed.
    let mut pinned = pinned();
    if !core_affinity::set_for_current(core_affinity::CoreId { id: core }) {
        return Err(io::Error::other(format!("choose one of the allowed cores, {:?}", allowed())));
    }
    pinned.extend(thread_id());
    PINNED_CORE.set(Some(core));
    Ok(())
}

/// The core to which this thread has pinned itself.
#[inline]
pub fn pinned_core() -> Option<usize> {
    PINNED_CORE.get()
}

/// Lets this thread run where the main thread does. A thread that a pinned one may have started must call this first,
/// because it inherits that core.
pub fn unpin_thread() {
    if pinned().is_empty() {
        return;
    }
    PINNED_CORE.set(None);
    if let Ok(cores) = affinity(std::process::id()) {
        // It can fail only if the machine has just lost those cores.
        let _ = set_affinity(THIS_THREAD, &cores);
    }
}

/// Keeps this thread off a core, unless it has no other.
pub fn avoid(core: usize) {
    // The kernel rejects an empty set.
    let _ = set_affinity(THIS_THREAD, &without(&allowed(), &[core]));
}

/// The cores on which this thread may run.
pub fn allowed() -> Vec<usize> {
    core_affinity::get_core_ids().unwrap_or_default().into_iter().map(|core| core.id).collect()
}

/// The kernel's id of this thread. `None` without `/proc`.
pub fn thread_id() -> Option<u32> {
    let path = fs::read_link("/proc/thread-self").ok().filter(|_| !is_portable())?;
    path.file_name()?.to_str()?.parse().ok()
}

/// The cores on which a thread may run, as the kernel reports them now.
pub fn of_thread(id: u32) -> Option<Vec<usize>> {
    affinity(id).ok()
}

/// Keeps these cores for threads that pin themselves to them.
///
/// Errors: a core is not available, or too little is left for the other threads. Nothing has changed then.
pub fn reserve(reserved: &[usize]) -> io::Result<()> {
    require_linux("a reserved core", "leave --low-latency and threads.exclusive out")?;
    let allowed = allowed();
    let others = without(&allowed, reserved);
    if others.is_empty() {
        return Err(io::Error::other(format!(
            "this process may use only the cores {allowed:?}, so none is left for its other threads"
        )));
    }
    // On a thread of its own, because an isolated core is available without being listed as allowed.
    let all = [reserved, &others].concat();
    let try_all = move || {
        set_affinity(THIS_THREAD, &all)?;
        io::Result::Ok((affinity(THIS_THREAD)?, thread::available_parallelism()?.get()))
    };
    let tried = thread::Builder::new().spawn(try_all)?.join();
    let (available, quota) = tried.map_err(|_| io::Error::other("a thread panicked"))??;
    if let Some(missing) = reserved.iter().find(|core| !available.contains(core)) {
        return Err(io::Error::other(format!(
            "core {missing} is not available: choose one of {allowed:?}"
        )));
    }
    let needed = reserved.len() + 1;
    if quota < needed {
        return Err(io::Error::other(format!(
            "the CPU quota of this process is below {needed} cores, so the kernel would keep pausing it"
        )));
    }
    keep_threads_off(reserved)
}

/// Moves each thread of this process off these cores, unless it has pinned itself.
///
/// Errors: the main thread has no other core.
pub fn keep_threads_off(cores: &[usize]) -> io::Result<()> {
    let others = without(&affinity(std::process::id())?, cores);
    if others.is_empty() {
        return Err(io::Error::other("this process may use no other core"));
    }
    for task in fs::read_dir("/proc/self/task")?.flatten() {
        let Ok(id) = task.file_name().to_string_lossy().parse() else { continue };
        // The thread may have ended meanwhile.
        let Ok(own) = affinity(id) else { continue };
        let pinned = pinned();
        if own.iter().any(|core| cores.contains(core)) && !pinned.contains(&id) {
            let _ = set_affinity(id, &others);
        }
    }
    Ok(())
}

pub(crate) fn without(cores: &[usize], removed: &[usize]) -> Vec<usize> {
    cores.iter().copied().filter(|core| !removed.contains(core)).collect()
}
