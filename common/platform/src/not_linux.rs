//! The functions of `linux.rs` on other systems.

use std::ffi::CStr;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::sync::atomic::AtomicU32;
use std::time::Duration;

pub(crate) fn unsupported<T>() -> io::Result<T> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "that needs Linux"))
}

pub fn enter_namespaces() -> io::Result<()> {
    unsupported()
}

pub fn may_enter_namespaces() -> bool {
    false
}

pub fn give_up_file_capabilities() -> io::Result<()> {
    Ok(())
}

pub fn set_thread_name(_name: &CStr) -> io::Result<()> {
    unsupported()
}

pub fn mount_over(_source: &Path, _target: &Path) -> io::Result<()> {
    unsupported()
}

pub fn exit_descriptor(_process: u32) -> io::Result<OwnedFd> {
    unsupported()
}

pub fn disable_pacing(_socket: impl AsFd) -> io::Result<()> {
    unsupported()
}

pub fn use_real_time_priority() -> io::Result<()> {
    unsupported()
}

pub(crate) fn affinity(_id: u32) -> io::Result<Vec<usize>> {
    unsupported()
}

pub(crate) fn set_affinity(_id: u32, _cores: &[usize]) -> io::Result<()> {
    unsupported()
}

pub(crate) fn bind_abstract(_name: &str) -> io::Result<UnixDatagram> {
    unsupported()
}

pub(crate) fn is_abstract_bound(_name: &str) -> bool {
    false
}

pub(crate) fn start_writeback(_file: BorrowedFd<'_>, _length: u64) -> io::Result<()> {
    unsupported()
}

pub(crate) fn finish_writeback(_file: BorrowedFd<'_>, _length: u64) -> io::Result<()> {
    unsupported()
}

pub fn use_precise_sleeps() -> io::Result<()> {
    unsupported()
}

pub fn disable_huge_pages() -> io::Result<()> {
    unsupported()
}

pub(crate) fn adopt_orphans() -> io::Result<()> {
    unsupported()
}

pub(crate) fn signal_thread(_process: i32, _thread: i32, _signal: i32) -> io::Result<()> {
    unsupported()
}

pub(crate) fn descriptor_of(_process: i32, _descriptor: i32) -> Option<OwnedFd> {
    None
}

pub(crate) fn cpu_time_of(_process: i32) -> Option<Duration> {
    None
}

pub fn precise_timer() -> io::Result<OwnedFd> {
    unsupported()
}

pub fn set_timer(_timer: &OwnedFd, _after: Duration) -> io::Result<()> {
    unsupported()
}

pub(crate) fn futex_wait(_word: &AtomicU32, _value: u32, _longest: Duration) {}

pub(crate) fn futex_wake(_word: &AtomicU32) {}
