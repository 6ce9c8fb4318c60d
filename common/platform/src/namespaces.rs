//! The mounts of a tested bot's view of the files, and the detection of its refused connections.
//! On other systems, `no_namespaces.rs` takes the place of this file.
#![allow(unsafe_code)]

use std::ffi::{CString, OsString};
use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use std::{io, process, ptr};

use rustix::net::{self, AddressFamily, SendFlags, SocketFlags, SocketType, ipproto};

use crate::linux::check;

/// The kernel's own packets have no IP options.
const IPV4_HEADER_BYTES: u32 = 20;
const LOOPBACK_INDEX: u32 = 1;
/// From `linux/mount.h`. `libc` lacks them for some targets.
const OPEN_TREE_CLONE: libc::c_int = 1;
const MOVE_MOUNT_F_EMPTY_PATH: libc::c_int = 4;
const MOUNT_ATTR_RDONLY: u64 = 1;
const AT_RECURSIVE: libc::c_int = 0x8000;

/// The folders through which a program uses devices, shared memory and processes.
pub const DEVICE_FOLDERS: [&str; 2] = ["/dev", "/proc"];
/// The folders that hold the state of the kernel and of its services, and no files of users.
pub const SYSTEM_FOLDERS: [&str; 5] = ["/dev", "/dev/shm", "/proc", "/sys", "/run"];

/// The user and mount namespaces of a process. They last as long as this value, even if the process ends.
pub struct Namespaces([File; 2]);

impl Namespaces {
    pub fn of(process: u32) -> io::Result<Namespaces> {
        let open = |kind| File::open(format!("/proc/{process}/ns/{kind}"));
        Ok(Namespaces([open("user")?, open("mnt")?]))
    }

    /// What another process of this user gives to [`join`], in this order.
    pub fn paths(&self) -> Vec<PathBuf> {
        let path = |file: &File| format!("/proc/{}/fd/{}", process::id(), file.as_raw_fd()).into();
        self.0.iter().map(path).collect()
    }
}

/// Moves this process into these namespaces. It must have only one thread, and its working folder becomes `/`.
pub fn join(paths: &[PathBuf]) -> io::Result<()> {
    // From the first namespace, the other paths cannot be opened any more.
    let files = paths.iter().map(File::open).collect::<io::Result<Vec<_>>>()?;
    for file in files {
        rustix::thread::move_into_link_name_space(file.as_fd(), None)?;
    }
    Ok(())
}

/// Shows the files of `lower` in the folder `upper`, which takes all changes. `work` is an empty folder on the file
/// system of `upper`. `lower` must contain no mount. It needs Linux 5.11.
pub fn mount_overlay(lower: &Path, upper: &Path, work: &Path) -> io::Result<()> {
    let target = c_path(upper)?;
    // A path may have commas and colons, which separate the options.
    let layers = [File::open(lower)?, File::open(upper)?, File::open(work)?];
    let [lower, upper, work] =
        layers.each_ref().map(|layer| format!("/proc/self/fd/{}", layer.as_raw_fd()));
    // Without `volatile`, each unmount would sync the whole file system of `upper`.
    let options = format!("lowerdir={lower},upperdir={upper},workdir={work},userxattr,volatile");
    let options = CString::new(options)?;
    let kind = c"overlay".as_ptr();
    // SAFETY: all four are C strings.
    check(unsafe { libc::mount(kind, target.as_ptr(), kind, 0, options.as_ptr().cast()) })
}

/// A file or a folder with all mounts below it, ready to be shown at another path. Later changes of the original mounts
/// do not affect it.
pub struct MountTree(OwnedFd);

impl MountTree {
    pub fn of(path: &Path) -> io::Result<MountTree> {
        let path = c_path(path)?;
        let flags = OPEN_TREE_CLONE | AT_RECURSIVE | libc::O_CLOEXEC;
        // SAFETY: the path is a C string.
        let tree =
            unsafe { libc::syscall(libc::SYS_open_tree, libc::AT_FDCWD, path.as_ptr(), flags) };
        check(tree)?;
        // SAFETY: the call has returned a new descriptor.
        Ok(MountTree(unsafe { OwnedFd::from_raw_fd(tree as libc::c_int) }))
    }

    /// It needs Linux 5.12.
    pub fn read_only(self) -> io::Result<MountTree> {
        set_read_only(&self.0)?;
        Ok(self)
    }

    pub fn show_at(self, target: &Path) -> io::Result<()> {
        let path = c_path(target)?;
        // SAFETY: both paths are C strings.
        check(unsafe {
            libc::syscall(
                libc::SYS_move_mount,
                self.0.as_raw_fd(),
                c"".as_ptr(),
                libc::AT_FDCWD,
                path.as_ptr(),
                MOVE_MOUNT_F_EMPTY_PATH,
            )
        })?;
        // A process keeps its old root when something is mounted over it.
        if target == Path::new("/") {
            rustix::process::fchdir(&self.0)?;
            rustix::process::chroot(".")?;
        }
        Ok(())
    }
}

/// Makes every mount of this process's namespace read-only. It needs Linux 5.12.
pub fn make_all_read_only() -> io::Result<()> {
    set_read_only(&File::open("/")?)
}

fn set_read_only(mount: &impl AsRawFd) -> io::Result<()> {
    // `struct mount_attr`: the attributes to set and to clear, the propagation, and a user namespace.
    let attributes = [MOUNT_ATTR_RDONLY, 0, 0, 0];
    // SAFETY: the path is a C string, and the call only reads the attributes, whose size it gets.
    check(unsafe {
        libc::syscall(
            libc::SYS_mount_setattr,
            mount.as_raw_fd(),
            c"".as_ptr(),
            libc::AT_EMPTY_PATH | AT_RECURSIVE,
            attributes.as_ptr(),
            size_of_val(&attributes),
        )
    })
}

fn c_path(path: &Path) -> io::Result<CString> {
    Ok(CString::new(path.as_os_str().as_bytes())?)
}

/// The paths at which this process sees a mount.
pub fn mount_points() -> io::Result<Vec<PathBuf>> {
    const PATH_COLUMN: usize = 4;
    let table = fs::read("/proc/self/mountinfo")?;
    let rows = table.split(|byte| *byte == b'\n');
    let paths = rows.filter_map(|row| row.split(|byte| *byte == b' ').nth(PATH_COLUMN));
    Ok(paths.map(unescape).collect())
}

/// The kernel writes a space, a tab, a line break and a backslash as a backslash and three octal digits.
fn unescape(path: &[u8]) -> PathBuf {
    let mut parts = path.split(|byte| *byte == b'\\');
    let mut bytes = parts.next().unwrap_or_default().to_vec();
    for (digits, rest) in parts.filter_map(|part| part.split_at_checked(3)) {
        bytes.extend(u8::from_str_radix(&String::from_utf8_lossy(digits), 8).ok());
        bytes.extend(rest);
    }
    OsString::from_vec(bytes).into()
}

/// Whether the namespaces that this process makes know the owner of every file. That is so only for the machine's root.
pub fn maps_all_owners() -> bool {
    let map = fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
    rustix::process::geteuid().is_root() && map.split_whitespace().eq(["0", "0", "4294967295"])
}

/// Makes every address one of loopback, as `ip route add local default dev lo` does. A connection to another machine is
/// then refused with a packet, which [`watch_refusals`] sees. Without a route it would fail without one.
pub fn route_all_to_loopback() -> io::Result<()> {
    let socket = net::socket(AddressFamily::NETLINK, SocketType::RAW, None)?;
    let device = (libc::RTA_OIF, LOOPBACK_INDEX.to_ne_bytes());
    // The source would otherwise be the destination, which a bot could take for its own address.
    let source = (libc::RTA_PREFSRC, Ipv4Addr::LOCALHOST.octets());
    net::send(&socket, &local_route(libc::AF_INET, &[device, source]), SendFlags::empty())?;
    net::send(&socket, &local_route(libc::AF_INET6, &[device]), SendFlags::empty())?;
    Ok(())
}

/// A request of rtnetlink(7): `nlmsghdr`, `rtmsg`, and an `rtattr` with each value.
fn local_route(family: i32, attributes: &[(u16, [u8; 4])]) -> Vec<u8> {
    const HEADERS_BYTES: usize = 28;
    const ATTRIBUTE_BYTES: usize = 8;
    let length = HEADERS_BYTES + attributes.len() * ATTRIBUTE_BYTES;
    let mut message = Vec::from((length as u32).to_ne_bytes());
    message.extend(libc::RTM_NEWROUTE.to_ne_bytes());
    message.extend(((libc::NLM_F_REQUEST | libc::NLM_F_CREATE) as u16).to_ne_bytes());
    // The sequence number and the sender.
    message.extend([0; 8]);
    // The lengths of both prefixes, and the type of service, are 0.
    message.extend([family as u8, 0, 0, 0]);
    message.extend([libc::RT_TABLE_LOCAL, libc::RTPROT_BOOT, libc::RT_SCOPE_HOST, libc::RTN_LOCAL]);
    // The flags.
    message.extend([0; 4]);
    for (kind, value) in attributes {
        message.extend((ATTRIBUTE_BYTES as u16).to_ne_bytes());
        message.extend(kind.to_ne_bytes());
        message.extend(value);
    }
    message
}

/// Returns a raw socket that gets each packet with which this network refuses or accepts a TCP connection. Only a packet
/// of IPv4 begins with its IP header.
pub fn watch_refusals(family: AddressFamily) -> io::Result<OwnedFd> {
    const SEQUENCE_OFFSET: u32 = 4;
    const FLAGS_OFFSET: u32 = 13;
    const RESET_AND_ACK: u32 = 0x14;
    const SYN_AND_ACK: u32 = 0x12;
    let flags = SocketFlags::NONBLOCK | SocketFlags::CLOEXEC;
    let socket = net::socket_with(family, SocketType::RAW, flags, Some(ipproto::TCP))?;
    let header = if family == AddressFamily::INET { IPV4_HEADER_BYTES } else { 0 };
    let step = |code: u32, k, jf| libc::sock_filter { code: code as u16, jt: 0, jf, k };
    let load = |size, offset| step(libc::BPF_LD | size | libc::BPF_ABS, header + offset, 0);
    let skip_unless = |value, steps| step(libc::BPF_JMP | libc::BPF_JEQ, value, steps);
    let keep = |bytes| step(libc::BPF_RET, bytes, 0);
    // The reset of an open connection has that connection's sequence number (RFC 9293, 3.10.7.1).
    let mut steps = [
        load(libc::BPF_B, FLAGS_OFFSET),
        skip_unless(SYN_AND_ACK, 1),
        keep(u32::MAX),
        skip_unless(RESET_AND_ACK, 3),
        load(libc::BPF_W, SEQUENCE_OFFSET),
        skip_unless(0, 1),
        keep(u32::MAX),
        keep(0),
    ];
    let filter = libc::sock_fprog { len: steps.len() as u16, filter: steps.as_mut_ptr() };
    // SAFETY: the call only reads the filter and its steps, which both outlive it.
    check(unsafe {
        libc::setsockopt(
            socket.as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_ATTACH_FILTER,
            ptr::from_ref(&filter).cast(),
            size_of_val(&filter) as libc::socklen_t,
        )
    })?;
    Ok(socket)
}
