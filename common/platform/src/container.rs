//! Support for containers: lists network interfaces, detects SELinux, and acts as the init process.
#![allow(unsafe_code)]

use std::collections::BTreeSet;
use std::ffi::CStr;
use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};
use std::{mem, ptr, thread};

use libc::{SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use rustix::process::{Pid, WaitOptions, WaitStatus, wait};

/// A kernel with tunnel drivers, such as that of Docker Desktop, puts these into every container. They are down, and a
/// tunnel leads nowhere without another interface.
const KERNEL_TUNNELS: [&str; 9] =
    ["tunl0", "gre0", "gretap0", "erspan0", "ip_vti0", "ip6_vti0", "sit0", "ip6tnl0", "ip6gre0"];
const FORWARDED_SIGNALS: [i32; 6] = [SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2];
/// How long the processes that are left after the command have to print their last lines.
const ORPHAN_GRACE: Duration = Duration::from_secs(3);
const ORPHAN_POLL_INTERVAL: Duration = Duration::from_millis(10);

pub fn has_selinux() -> bool {
    std::path::Path::new("/sys/fs/selinux/enforce").exists()
}

/// The names of the network interfaces that could lead elsewhere. One that is down counts, because it may come up.
pub fn outer_interfaces() -> io::Result<BTreeSet<String>> {
    let mut first = ptr::null_mut();
    // SAFETY: it only writes the pointer.
    if unsafe { libc::getifaddrs(&mut first) } != 0 {
        return Err(io::Error::last_os_error());
    }
    let mut names = BTreeSet::new();
    let mut next = first;
    // SAFETY: the entries are valid until they are freed below.
    while let Some(interface) = unsafe { next.as_ref() } {
        // SAFETY: each entry has a name.
        let name = unsafe { CStr::from_ptr(interface.ifa_name) }.to_string_lossy();
        let has_flag = |flag: i32| interface.ifa_flags & flag.cast_unsigned() != 0;
        let is_unused_tunnel = KERNEL_TUNNELS.contains(&&*name) && !has_flag(libc::IFF_UP);
        if !has_flag(libc::IFF_LOOPBACK) && !is_unused_tunnel {
            names.insert(name.into_owned());
        }
        next = interface.ifa_next;
    }
    // SAFETY: it is the list from above, and nothing refers to it any more.
    unsafe { libc::freeifaddrs(first) };
    Ok(names)
}

/// Continues this program in a child, where it returns `None`. The parent does the work of a container's first process:
/// it forwards signals, reaps orphans, and returns the child's exit code. It must have only one thread.
///
/// A bot that is the first process would ignore SIGTERM, and its end would kill all other processes at once.
pub fn stay_as_init() -> io::Result<Option<u8>> {
    crate::linux::adopt_orphans()?;
    // SAFETY: the sets consist of integers, and the calls write only to them.
    let (awaited, earlier) = unsafe {
        let mut awaited = mem::zeroed();
        let mut earlier = mem::zeroed();
        libc::sigemptyset(&mut awaited);
        for signal in FORWARDED_SIGNALS.into_iter().chain([SIGCHLD]) {
            libc::sigaddset(&mut awaited, signal);
        }
        libc::sigprocmask(libc::SIG_BLOCK, &awaited, &mut earlier);
        (awaited, earlier)
    };
    let Some(child) = crate::detach::fork()? else {
        // SAFETY: it only reads the set.
        unsafe { libc::sigprocmask(libc::SIG_SETMASK, &earlier, ptr::null_mut()) };
        return Ok(None);
    };
    let status = forward_signals_until_exit(child, &awaited)?;
    let end = Instant::now() + ORPHAN_GRACE;
    // It fails when no child is left.
    while wait(WaitOptions::NOHANG).is_ok() && Instant::now() < end {
        thread::sleep(ORPHAN_POLL_INTERVAL);
    }
    let code = status.exit_status().or(status.terminating_signal().map(|signal| 128 + signal));
    Ok(Some(code.unwrap_or(1) as u8))
}

fn forward_signals_until_exit(child: Pid, awaited: &libc::sigset_t) -> io::Result<WaitStatus> {
    loop {
        let mut signal = 0;
        // SAFETY: it reads the set, and writes the number.
        unsafe { libc::sigwait(awaited, &mut signal) };
        // A terminal sends its signals to the child too.
        let is_of_terminal = [SIGINT, SIGQUIT].contains(&signal) && io::stdin().is_terminal();
        if signal != SIGCHLD && !is_of_terminal {
            // SAFETY: it takes no pointer.
            unsafe { libc::kill(child.as_raw_pid(), signal) };
        }
        while let Some((ended, status)) = wait(WaitOptions::NOHANG)? {
            if ended == child {
                return Ok(status);
            }
        }
    }
}
