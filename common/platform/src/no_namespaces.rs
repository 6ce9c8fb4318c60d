//! The functions of `namespaces.rs` on other systems.

use std::io;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};

use rustix::net::AddressFamily;

use crate::linux::unsupported;

pub const DEVICE_FOLDERS: [&str; 1] = ["/dev"];
pub const SYSTEM_FOLDERS: [&str; 1] = ["/dev"];

pub struct Namespaces;

impl Namespaces {
    pub fn of(_process: u32) -> io::Result<Namespaces> {
        unsupported()
    }

    pub fn paths(&self) -> Vec<PathBuf> {
        Vec::new()
    }
}

pub fn join(_paths: &[PathBuf]) -> io::Result<()> {
    unsupported()
}

pub fn mount_overlay(_lower: &Path, _upper: &Path, _work: &Path) -> io::Result<()> {
    unsupported()
}

pub struct MountTree;

impl MountTree {
    pub fn of(_path: &Path) -> io::Result<MountTree> {
        unsupported()
    }

    pub fn read_only(self) -> io::Result<MountTree> {
        unsupported()
    }

    pub fn show_at(self, _target: &Path) -> io::Result<()> {
        unsupported()
    }
}

pub fn make_all_read_only() -> io::Result<()> {
    unsupported()
}

pub fn mount_points() -> io::Result<Vec<PathBuf>> {
    unsupported()
}

pub fn maps_all_owners() -> bool {
    false
}

pub fn route_all_to_loopback() -> io::Result<()> {
    unsupported()
}

pub fn watch_refusals(_family: AddressFamily) -> io::Result<OwnedFd> {
    unsupported()
}
