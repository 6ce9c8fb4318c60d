//! The calls that only Linux has. On other systems, `not_linux.rs` takes the place of this file.
#![allow(unsafe_code)]

use std::ffi::{CStr, CString, OsStr};
use std::io::{Read, Write};
use std::net::UdpSocket;
use std::ops::Range;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::Path;
use std::sync::atomic::AtomicU32;
use std::time::Duration;
use std::{env, fs, io, ptr};

use rustix::process::{
    self, DumpableBehavior, Pid, PidfdFlags, WaitOptions, getegid, geteuid, getpid, waitpid,
};
use rustix::thread::{self, CapabilitySet, CapabilitySets, CpuSet, futex};
use rustix::time::{self, Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec};

/// Settings that forbid namespaces to users: name, the value that does, and one that allows them.
const NAMESPACE_SETTINGS: [(&str, &str, &str); 3] = [
    ("user.max_user_namespaces", "0", "10000"),
    ("kernel.unprivileged_userns_clone", "0", "1"),
    ("kernel.apparmor_restrict_unprivileged_userns", "1", "0"),
];

pub(crate) fn check(result: impl Into<i64>) -> io::Result<()> {
    if result.into() < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Moves this process into new user, mount and network namespaces, in which only loopback is up. It keeps its user
/// id, and may mount and bind any port until it runs another program. It must have only one thread. The error says how
/// to allow namespaces.
pub fn enter_namespaces() -> io::Result<()> {
    let forbidding = NAMESPACE_SETTINGS.into_iter().find(|(name, forbids, _)| {
        fs::read_to_string(format!("/proc/sys/{}", name.replace('.', "/")))
            .is_ok_and(|it| it.trim() == *forbids)
    });
    let remedy = match forbidding {
        Some((name, _, allows)) => format!("allow them with `sudo sysctl {name}={allows}`"),
        None => "start a container with `--network none --dns 127.0.0.1`, which needs no namespaces, or with \
                 `--security-opt seccomp=unconfined --security-opt apparmor=unconfined`".to_owned(),
    };
    unshare().map_err(|error| {
        io::Error::other(format!("user namespaces are not allowed here ({error}): {remedy}"))
    })
}

/// Tries [`enter_namespaces`] in a child, because an attempt that fails halfway cannot be undone.
pub fn may_enter_namespaces() -> bool {
    let Ok(child) = crate::detach::fork() else { return false };
    let Some(child) = child else {
        // SAFETY: it has no precondition. The exit handlers belong to the original process.
        unsafe { libc::_exit(unshare().is_err().into()) }
    };
    let ended = waitpid(Some(child), WaitOptions::empty());
    matches!(ended, Ok(Some((_, status))) if status.exit_status() == Some(0))
}

/// Makes a program that has got capabilities from `setcap` an ordinary one. Otherwise its files in `/proc` belong to
/// root, and it lacks the variables that the C library has removed, such as `LD_PRELOAD` and `TMPDIR`. It must have
/// only one thread.
pub fn give_up_file_capabilities() -> io::Result<()> {
    let is_own_user = process::getuid() == geteuid() && process::getgid() == getegid();
    // SAFETY: it takes no pointer.
    let is_secure = unsafe { libc::getauxval(libc::AT_SECURE) } != 0;
    if !is_secure || !is_own_user || thread::capabilities(None)?.permitted.is_empty() {
        return Ok(());
    }
    let none = CapabilitySet::empty();
    thread::set_capabilities(
        None,
        CapabilitySets { effective: none, permitted: none, inheritable: none },
    )?;
    process::set_dumpable_behavior(DumpableBehavior::Dumpable)?;
    restore_environment(&fs::read("/proc/self/environ")?)
}

/// Sets variables that are separated by zero bytes. It fails if this process has a second thread.
fn restore_environment(variables: &[u8]) -> io::Result<()> {
    crate::detach::require_one_thread()?;
    for variable in variables.split(|byte| *byte == 0) {
        if let Some(end @ 1..) = variable.iter().position(|byte| *byte == b'=') {
            let [name, value] = [&variable[..end], &variable[end + 1..]].map(OsStr::from_bytes);
            // SAFETY: no other thread exists (checked above).
            unsafe { env::set_var(name, value) };
        }
    }
    Ok(())
}

pub fn set_thread_name(name: &CStr) -> io::Result<()> {
    Ok(thread::set_name(name)?)
}

fn unshare() -> io::Result<()> {
    let user = geteuid();
    let group = getegid().as_raw();
    if user.is_root() {
        unshare_with_all_ids()?;
    } else {
        unshare_without_ids()?;
    }
    // Root in a container may lack the right to map other ids.
    if fs::read("/proc/self/uid_map")?.is_empty() {
        fs::write("/proc/self/uid_map", format!("{0} {0} 1", user.as_raw()))?;
    }
    if fs::read("/proc/self/gid_map")?.is_empty() {
        fs::write("/proc/self/setgroups", "deny")?;
        fs::write("/proc/self/gid_map", format!("{group} {group} 1"))?;
    }
    start_loopback()?;
    // Some sandboxes allow the namespaces, but no mounts in them.
    mount_over(Path::new("/dev/null"), Path::new("/dev/null"))
}

fn unshare_without_ids() -> io::Result<()> {
    // SAFETY: it takes no pointer, and these flags do not affect file descriptors.
    check(unsafe { libc::unshare(libc::CLONE_NEWUSER | libc::CLONE_NEWNS | libc::CLONE_NEWNET) })
}

/// Root's rights apply only to files whose owner is mapped into the namespace. Only a process outside can map more
/// than its own id, so a child does that.
fn unshare_with_all_ids() -> io::Result<()> {
    let own_folder = fs::canonicalize("/proc/self")?;
    let (mut reader, mut writer) = io::pipe()?;
    let Some(child) = crate::detach::fork()? else {
        drop(writer);
        if reader.read_exact(&mut [0]).is_ok() {
            for name in ["uid_map", "gid_map"] {
                // The caller notices a map that stays empty.
                let _ = identity_map(name).and_then(|map| fs::write(own_folder.join(name), map));
            }
        }
        // SAFETY: it has no precondition. The exit handlers belong to the original process.
        unsafe { libc::_exit(0) }
    };
    let entered = unshare_without_ids().and_then(|()| writer.write_all(&[0]));
    drop(writer);
    waitpid(Some(child), WaitOptions::empty())?;
    entered
}

/// Maps each id of this process's own namespace to itself.
fn identity_map(name: &str) -> io::Result<String> {
    let mut map = String::new();
    for range in fs::read_to_string(format!("/proc/self/{name}"))?.lines() {
        if let [first, _, count] = Vec::from_iter(range.split_whitespace())[..] {
            map += &format!("{first} {first} {count}\n");
        }
    }
    Ok(map)
}

fn start_loopback() -> io::Result<()> {
    use libc::__c_anonymous_ifr_ifru as Value;
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    let set = |interface: &[u8], request_code: libc::c_ulong, value: Value| {
        let mut request = libc::ifreq { ifr_name: [0; _], ifr_ifru: value };
        for (to, byte) in request.ifr_name.iter_mut().zip(interface) {
            *to = *byte as _;
        }
        // SAFETY: both requests below only read an `ifreq`.
        check(unsafe { libc::ioctl(socket.as_raw_fd(), request_code as _, &request) })
    };
    set(b"lo", libc::SIOCSIFFLAGS, Value { ifru_flags: libc::IFF_UP as _ })?;
    // While 127.0.0.1 is the only address, glibc resolves no name for a client that asks for IPv4 with AI_ADDRCONFIG.
    let port_and_address = [0, 0, 127, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0];
    let address = libc::sockaddr { sa_family: libc::AF_INET as _, sa_data: port_and_address };
    // Some sandboxes allow no second address. All other clients work without it.
    let _ = set(b"lo:1", libc::SIOCSIFADDR, Value { ifru_addr: address });
    Ok(())
}

/// Shows the file or folder `source` at `target`. After [`enter_namespaces`], no other process sees that.
pub fn mount_over(source: &Path, target: &Path) -> io::Result<()> {
    let [source, target] = [source, target].map(|it| CString::new(it.as_os_str().as_bytes()));
    let (source, target) = (source?, target?);
    // SAFETY: both are C strings, and a bind mount ignores the other pointers.
    check(unsafe {
        libc::mount(source.as_ptr(), target.as_ptr(), ptr::null(), libc::MS_BIND, ptr::null())
    })
}

/// Returns a descriptor that becomes readable when the process has ended, whichever program it runs by then.
pub fn exit_descriptor(process: u32) -> io::Result<OwnedFd> {
    let process = Pid::from_raw(process.cast_signed()).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(rustix::process::pidfd_open(process, PidfdFlags::empty())?)
}

/// Makes a new TCP socket, and those that it accepts, send without the delays of BBR's pacing.
pub fn disable_pacing(socket: impl AsFd) -> io::Result<()> {
    Ok(rustix::net::sockopt::set_tcp_congestion(socket, "reno")?)
}

/// Lets this thread preempt all ordinary threads. It needs root, `CAP_SYS_NICE` or a limit `rtprio`.
pub fn use_real_time_priority() -> io::Result<()> {
    // SAFETY: the type consists of integers, and the call only reads it.
    check(unsafe {
        let mut parameters: libc::sched_param = std::mem::zeroed();
        parameters.sched_priority = 1;
        libc::sched_setscheduler(0, libc::SCHED_FIFO, &parameters)
    })
}

/// The cores on which a thread may run. The id 0 stands for the calling one.
pub(crate) fn affinity(id: u32) -> io::Result<Vec<usize>> {
    let set = thread::sched_getaffinity(Pid::from_raw(id as i32))?;
    Ok((0..CpuSet::MAX_CPU).filter(|core| set.is_set(*core)).collect())
}

pub(crate) fn set_affinity(id: u32, cores: &[usize]) -> io::Result<()> {
    let mut set = CpuSet::new();
    for core in cores.iter().filter(|core| **core < CpuSet::MAX_CPU) {
        set.set(*core);
    }
    Ok(thread::sched_setaffinity(Pid::from_raw(id as i32), &set)?)
}

/// Takes a name that no other socket of this network namespace has, until the socket is closed.
pub(crate) fn bind_abstract(name: &str) -> io::Result<UnixDatagram> {
    UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(name)?)
}

pub(crate) fn is_abstract_bound(name: &str) -> bool {
    let connect = || UnixDatagram::unbound()?.connect_addr(&SocketAddr::from_abstract_name(name)?);
    connect().is_ok()
}

/// Begins to write the changed pages among the first `length` bytes. It leaves their errors to the file's next sync.
pub(crate) fn start_writeback(file: BorrowedFd<'_>, length: u64) -> io::Result<()> {
    sync_file_range(file, 0..length, libc::SYNC_FILE_RANGE_WRITE)
}

/// Writes the changed pages among the first `length` bytes, and waits for them.
pub(crate) fn finish_writeback(file: BorrowedFd<'_>, length: u64) -> io::Result<()> {
    sync_file_range(file, 0..length, libc::SYNC_FILE_RANGE_WRITE | libc::SYNC_FILE_RANGE_WAIT_AFTER)
}

pub(crate) fn sync_file_range(
    file: BorrowedFd<'_>,
    bytes: Range<u64>,
    flags: libc::c_uint,
) -> io::Result<()> {
    let start = bytes.start.cast_signed();
    let length = (bytes.end - bytes.start).cast_signed();
    // SAFETY: it takes no pointer.
    check(unsafe { libc::sync_file_range(file.as_raw_fd(), start, length, flags) })
}

/// The sleeps of this thread end on time. The kernel would otherwise add up to 50 µs to each.
pub fn use_precise_sleeps() -> io::Result<()> {
    Ok(thread::set_current_timer_slack(Some(std::num::NonZeroU64::MIN))?)
}

/// From now on the kernel gives this process no transparent huge pages, and does not merge its pages into any.
pub fn disable_huge_pages() -> io::Result<()> {
    Ok(thread::disable_transparent_huge_pages(true)?)
}

/// Makes this process the parent of each descendant whose parent ends.
pub(crate) fn adopt_orphans() -> io::Result<()> {
    Ok(rustix::process::set_child_subreaper(Some(getpid()))?)
}

pub(crate) fn signal_thread(process: i32, thread: i32, signal: i32) -> io::Result<()> {
    // SAFETY: it takes no pointer.
    check(unsafe { libc::syscall(libc::SYS_tgkill, process, thread, signal) })
}

/// Gives this process a descriptor for an open file of another.
pub(crate) fn descriptor_of(process: i32, descriptor: i32) -> Option<OwnedFd> {
    let handle = process::pidfd_open(Pid::from_raw(process)?, PidfdFlags::empty()).ok()?;
    process::pidfd_getfd(handle, descriptor, process::PidfdGetfdFlags::empty()).ok()
}

pub(crate) fn cpu_time_of(process: i32) -> Option<Duration> {
    let (mut clock, mut time) = (0, libc::timespec::default());
    // SAFETY: both write only to their local variable.
    let is_read = unsafe {
        libc::clock_getcpuclockid(process, &mut clock) == 0
            && libc::clock_gettime(clock, &mut time) == 0
    };
    is_read.then(|| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
}

/// Makes a timer that is finer than a millisecond. It is read like a pipe: eight bytes each time it fires.
pub fn precise_timer() -> io::Result<OwnedFd> {
    Ok(time::timerfd_create(
        TimerfdClockId::Monotonic,
        TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC,
    )?)
}

pub fn set_timer(timer: &OwnedFd, after: Duration) -> io::Result<()> {
    // Zero would switch it off.
    let it_value =
        Timespec::try_from(after.max(Duration::from_nanos(1))).map_err(io::Error::other)?;
    let once = Itimerspec { it_interval: Timespec::default(), it_value };
    Ok(time::timerfd_settime(timer, TimerfdTimerFlags::empty(), &once).map(drop)?)
}

/// It may return early. It calls the C library, so that a virtual clock can replace the timeout.
pub(crate) fn futex_wait(word: &AtomicU32, value: u32, longest: Duration) {
    let timeout = libc::timespec {
        tv_sec: longest.as_secs().cast_signed(),
        tv_nsec: longest.subsec_nanos().into(),
    };
    let operation = i64::from(libc::FUTEX_WAIT);
    let value = i64::from(value);
    // SAFETY: both pointers are valid during the call.
    unsafe { libc::syscall(libc::SYS_futex, word.as_ptr(), operation, value, &raw const timeout) };
}

pub(crate) fn futex_wake(word: &AtomicU32) {
    let _ = futex::wake(word, futex::Flags::empty(), 1);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_environment_is_not_changed_beside_another_thread() {
        let restored = std::thread::spawn(|| restore_environment(b"")).join().unwrap();
        assert!(restored.is_err());
    }
}
