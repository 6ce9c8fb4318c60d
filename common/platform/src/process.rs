//! This process and its threads: program, priority and resource usage.
#![allow(unsafe_code)]

pub mod tcp;

use std::path::PathBuf;
use std::time::Duration;
use std::{env, fs};

use crate::system::is_portable;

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
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let resident = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:")?.split_whitespace().next()?.parse().ok());
    resident.unwrap_or(usage().ru_maxrss as u64) * if cfg!(target_os = "macos") { 1 } else { 1_024 }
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
