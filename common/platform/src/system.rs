//! The choice between Linux and POSIX, and facts about the machine.
#![allow(unsafe_code)]

use std::os::fd::RawFd;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::{env, io};

const VARIABLE: &str = "OUTCRY_PLATFORM";
/// The number of reboots that a drill has simulated for this process. Each one changes its [`boot_id`].
pub const REBOOTS_VARIABLE: &str = "OUTCRY_SIMULATED_REBOOTS";

/// Whether this process does without the calls and files of Linux.
#[inline]
pub fn is_portable() -> bool {
    static IS_FORCED: LazyLock<bool> =
        LazyLock::new(|| env::var_os(VARIABLE).is_some_and(|it| it == "portable"));
    !cfg!(target_os = "linux") || *IS_FORCED
}

/// Fails if the variable is misspelt, so that nobody believes to have tested the portable paths.
pub fn check_choice() -> io::Result<()> {
    match env::var_os(VARIABLE).filter(|it| !it.is_empty() && it != "portable" && it != "linux") {
        Some(other) => Err(io::Error::other(format!(
            "{VARIABLE}={}: expected portable or linux",
            other.display()
        ))),
        None => Ok(()),
    }
}

pub fn require_linux(feature: &str, alternative: &str) -> io::Result<()> {
    match is_portable() {
        true => Err(io::Error::new(
            io::ErrorKind::Unsupported,
            format!("{feature} needs Linux: {alternative}"),
        )),
        false => Ok(()),
    }
}

/// The folder for files that processes share, and that need not survive a reboot.
pub fn shared_memory() -> PathBuf {
    if is_portable() { env::temp_dir() } else { "/dev/shm".into() }
}

/// The average number of runnable threads in the last minute, rounded down; 0 if the system does not tell it.
pub fn load_average() -> usize {
    let mut load = Default::default();
    // SAFETY: it writes at most one value.
    unsafe { libc::getloadavg(&mut load, 1) };
    load as usize
}

/// Returns the TCP sockets whose other end has closed the connection, even if input is still unread.
pub fn closed_by_peer(sockets: impl Iterator<Item = RawFd>) -> Vec<RawFd> {
    #[cfg(target_os = "linux")]
    const CLOSED: libc::c_short = libc::POLLRDHUP | libc::POLLHUP;
    #[cfg(not(target_os = "linux"))]
    const CLOSED: libc::c_short = libc::POLLHUP;
    let mut polled =
        Vec::from_iter(sockets.map(|fd| libc::pollfd { fd, events: CLOSED, revents: 0 }));
    // SAFETY: it writes only to the entries of the vector.
    unsafe { libc::poll(polled.as_mut_ptr(), polled.len() as libc::nfds_t, 0) };
    polled.iter().filter(|socket| socket.revents & CLOSED != 0).map(|socket| socket.fd).collect()
}

/// The wall clock, in nanoseconds since 1970.
pub fn now_ns() -> u64 {
    let elapsed = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    u64::try_from(elapsed.as_nanos()).unwrap_or(u64::MAX)
}

/// Returns the id of this boot of the machine, or 0 if the system provides none.
pub fn boot_id() -> u128 {
    let digits =
        String::from_iter(boot_name().unwrap_or_default().chars().filter(char::is_ascii_hexdigit));
    let Ok(id) = u128::from_str_radix(&digits, 16) else { return 0 };
    let reboots = env::var(REBOOTS_VARIABLE).ok().and_then(|count| count.parse().ok());
    id.wrapping_add(reboots.unwrap_or(0))
}

/// To test the portable paths without `/proc`, the second of the boot serves as its name. Setting the clock changes it.
#[cfg(target_os = "linux")]
fn boot_name() -> Option<String> {
    use rustix::time::{ClockId, clock_gettime};
    // A pause between the two readings gives too early a time.
    let second = |_| (clock_gettime(ClockId::Realtime) - clock_gettime(ClockId::Boottime)).tv_sec;
    let by_time = || Some((0..5).map(second).max().filter(|_| is_portable())?.to_string());
    std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok().or_else(by_time)
}

#[cfg(not(target_os = "linux"))]
fn boot_name() -> Option<String> {
    let (name, mut text, mut length) = (c"kern.bootsessionuuid", [0_u8; 64], 64);
    // SAFETY: the name is a C string, and it writes at most `length` bytes.
    let status = unsafe {
        libc::sysctlbyname(
            name.as_ptr(),
            text.as_mut_ptr().cast(),
            &mut length,
            std::ptr::null_mut(),
            0,
        )
    };
    (status == 0).then(|| String::from_utf8_lossy(&text).into_owned())
}
