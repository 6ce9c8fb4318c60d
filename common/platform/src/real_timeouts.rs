//! Finds out from `/proc` whether a sleeping thread waits with a timeout on the real clock. That happens if a program
//! makes its system calls without the C library, where the preloaded library cannot see them.

use std::fs::{self, File};
use std::net::TcpStream;
use std::os::unix::fs::FileExt;

use crate::linux::descriptor_of;
use crate::shared::FAR_FUTURE_S;

/// Where a system call has its timeout.
#[derive(Clone, Copy)]
#[cfg_attr(not(target_os = "linux"), allow(dead_code))]
enum Timeout {
    /// The argument with this index points to it, or is null. Its seconds come first.
    Pointer(usize),
    /// The argument with this index is negative for none.
    Milliseconds(usize),
    /// The first argument may be a socket with `SO_RCVTIMEO`.
    OfSocket,
    /// It can be among the queued requests.
    Hidden,
}

#[cfg(target_os = "linux")]
const WAITS: &[(i64, &str, Timeout)] = &[
    (libc::SYS_nanosleep, "nanosleep", Timeout::Pointer(0)),
    (libc::SYS_clock_nanosleep, "clock_nanosleep", Timeout::Pointer(2)),
    (libc::SYS_ppoll, "ppoll", Timeout::Pointer(2)),
    (libc::SYS_pselect6, "pselect6", Timeout::Pointer(4)),
    (libc::SYS_epoll_pwait, "epoll_pwait", Timeout::Milliseconds(3)),
    (libc::SYS_epoll_pwait2, "epoll_pwait2", Timeout::Pointer(3)),
    (libc::SYS_futex, "futex", Timeout::Pointer(3)),
    (libc::SYS_futex_waitv, "futex_waitv", Timeout::Pointer(3)),
    (libc::SYS_rt_sigtimedwait, "rt_sigtimedwait", Timeout::Pointer(2)),
    (libc::SYS_semtimedop, "semtimedop", Timeout::Pointer(3)),
    (libc::SYS_mq_timedreceive, "mq_timedreceive", Timeout::Pointer(4)),
    (libc::SYS_io_getevents, "io_getevents", Timeout::Pointer(4)),
    (libc::SYS_io_uring_enter, "io_uring_enter", Timeout::Hidden),
    (libc::SYS_read, "read", Timeout::OfSocket),
    (libc::SYS_readv, "readv", Timeout::OfSocket),
    (libc::SYS_recvfrom, "recvfrom", Timeout::OfSocket),
    (libc::SYS_recvmsg, "recvmsg", Timeout::OfSocket),
    (libc::SYS_accept, "accept", Timeout::OfSocket),
    (libc::SYS_accept4, "accept4", Timeout::OfSocket),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_poll, "poll", Timeout::Milliseconds(2)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_select, "select", Timeout::Pointer(4)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_epoll_wait, "epoll_wait", Timeout::Milliseconds(3)),
];
#[cfg(not(target_os = "linux"))]
const WAITS: &[(i64, &str, Timeout)] = &[];

/// Describes the system call, if it has such a timeout. `call` is the text of the thread's file `syscall`.
pub(crate) fn in_system_call(process: i32, call: &str) -> Option<String> {
    let mut words = call.split_ascii_whitespace();
    let number: i64 = words.next()?.parse().ok()?;
    let &(_, name, timeout) = WAITS.iter().find(|(known, ..)| *known == number)?;
    let mut argument = |index| u64::from_str_radix(words.nth(index)?.strip_prefix("0x")?, 16).ok();
    let has_timeout = match timeout {
        Timeout::Pointer(index) => match argument(index)? {
            0 => false,
            // The library waits until the far future, and the kernel may count that down.
            address => {
                seconds_at(process, address).is_none_or(|seconds| seconds < FAR_FUTURE_S / 2)
            }
        },
        Timeout::Milliseconds(index) => argument(index)? as i32 >= 0,
        Timeout::OfSocket => {
            let socket = TcpStream::from(descriptor_of(process, argument(0)? as i32)?);
            socket.read_timeout().ok()??;
            return Some(format!("uses {name} with a socket's timeout, which stays on real time"));
        }
        Timeout::Hidden => true,
    };
    has_timeout.then(|| without_library(name))
}

fn without_library(call: &str) -> String {
    format!("uses {call} without the C library, so its timers stay on real time")
}

fn seconds_at(process: i32, address: u64) -> Option<i64> {
    let mut bytes = [0; 8];
    File::open(format!("/proc/{process}/mem")).ok()?.read_exact_at(&mut bytes, address).ok()?;
    Some(i64::from_ne_bytes(bytes))
}

/// Describes a timer that the kernel runs for the process.
pub(crate) fn kernel_timer(process: i32) -> Option<String> {
    if has_timerfd(process) {
        return Some(without_library("timerfd"));
    }
    has_posix_timer(process).then(|| "uses timer_create, whose timers stay on real time".to_owned())
}

fn has_posix_timer(process: i32) -> bool {
    let read = |file| fs::read_to_string(format!("/proc/{process}/{file}")).unwrap_or_default();
    let timers = read("timers");
    let mut clocks = timers.lines().filter_map(|line| line.strip_prefix("ClockID: "));
    // The clocks of CPU time are negative. Whoever starts a bot with `timeout` means real time.
    clocks.any(|clock| !clock.starts_with('-')) && read("comm") != "timeout\n"
}

fn has_timerfd(process: i32) -> bool {
    let descriptors = fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten().flatten();
    let mut targets = descriptors.filter_map(|entry| fs::read_link(entry.path()).ok());
    targets.any(|target| target.as_os_str() == "anon_inode:[timerfd]")
}
