//! This process and its threads: program, priority and resource usage.
#![allow(unsafe_code)]

pub mod tcp;

use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::Duration;
use std::{env, fs};

use rustix::process::{Resource, getrlimit};

use crate::system::{is_portable, now_ns};

/// The path with which this program starts itself. On Linux it works even if the file has been replaced.
pub fn this_program() -> PathBuf {
    let found =
        env::current_exe().into_iter().chain(["/proc/self/exe".into()]).find(|it| it.exists());
    found.or_else(|| find_program(env::args_os().next()?.into())).unwrap_or_default()
}

/// The file that a shell would run for this word.
pub fn find_program(word: PathBuf) -> Option<PathBuf> {
    match word.components().count() {
        1 => {
            env::split_paths(&env::var_os("PATH")?).map(|it| it.join(&word)).find(|it| it.is_file())
        }
        _ => std::path::absolute(word).ok(),
    }
}

/// Returns the start time of a running process in clock ticks since boot, if the system has `/proc`.
pub fn start_time(pid: u32) -> Option<u64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The second field is the name in parentheses, which may hold anything.
    let (_, fields) = stat.rsplit_once(')')?;
    let mut fields = fields.split_ascii_whitespace();
    let state = fields.next()?;
    // Of the remaining fields, counted from the fourth, the start time is the 22nd.
    let start: u64 = fields.nth(18)?.parse().ok()?;
    (state != "Z" && state != "X").then_some(start)
}

/// Lowers the priority of a background thread, so that threads that serve clients win a shared core. POSIX has only one
/// priority for the whole process.
pub fn lower_thread_priority() {
    const NICE: i32 = 10;
    if !is_portable() {
        // A failure is harmless.
        let _ = rustix::process::nice(NICE);
    }
}

/// Whether this process was started with the signal ignored, as `nohup` does with SIGHUP.
pub fn is_signal_ignored(signal: i32) -> bool {
    // SAFETY: the type consists of integers, and without a new action the call only writes to it.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        libc::sigaction(signal, std::ptr::null(), &mut action) == 0
            && action.sa_sigaction == libc::SIG_IGN
    }
}

fn usage() -> libc::rusage {
    // SAFETY: the type consists of integers, and the call only writes to it.
    unsafe {
        let mut usage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_SELF, &mut usage);
        usage
    }
}

/// The CPU time of this process in user space, and in the kernel.
pub fn cpu_times() -> [Duration; 2] {
    let usage = usage();
    [usage.ru_utime, usage.ru_stime]
        .map(|it| Duration::new(it.tv_sec as u64, it.tv_usec as u32 * 1_000))
}

/// The resident memory of this process. Without `/proc` it is the most that it has had.
pub fn memory_bytes() -> u64 {
    let resident = status_field("VmRSS:");
    resident.unwrap_or(usage().ru_maxrss as u64) * if cfg!(target_os = "macos") { 1 } else { 1_024 }
}

/// The size of this process's address space. `None` without `/proc`.
pub fn virtual_memory_bytes() -> Option<u64> {
    Some(status_field("VmSize:")? * 1_024)
}

/// `None` without `/proc`.
pub fn thread_count() -> Option<u64> {
    status_field("Threads:")
}

fn status_field(name: &str) -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    status.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse().ok())
}

/// The number of open file descriptors. `None` without `/proc`.
pub fn descriptor_count() -> Option<u64> {
    const FOLDER: &str = "/proc/self/fd";
    // From Linux 6.2 on, the folder's size is that number. Listing it is slow with many clients.
    match fs::metadata(FOLDER).ok()?.len() {
        0 => Some(fs::read_dir(FOLDER).ok()?.count() as u64),
        count => Some(count),
    }
}

/// The limit of open file descriptors. `None` if there is none.
pub fn descriptors_max() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// The Unix time of the first call, which `main` makes. It stays the same when the clock is set.
pub fn started_at_ns() -> u64 {
    static STARTED_AT_NS: OnceLock<u64> = OnceLock::new();
    *STARTED_AT_NS.get_or_init(now_ns)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_counted() {
        assert!((1 << 18..1 << 30).contains(&memory_bytes()));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_killed_process_is_dead_before_its_parent_waits_for_it() {
        let mut child =
            std::process::Command::new("cat").stdin(std::process::Stdio::piped()).spawn().unwrap();
        assert!(start_time(child.id()).is_some());
        child.kill().unwrap();
        while start_time(child.id()).is_some() {
            std::thread::yield_now();
        }
        child.wait().unwrap();
        assert_eq!(start_time(child.id()), None);
    }
}
