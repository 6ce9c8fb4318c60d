//! The functions of `namespaces.rs` on other systems.

use std::io;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};

use rustix::net::AddressFamily;

use crate::linux::unsupported;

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

pub fn mount_overlay(
    _folder: &Path,
    _upper: &Path,
    _work: &Path,
    _unchanged: &[PathBuf],
) -> io::Result<()> {
    unsupported()
}

pub fn route_all_to_loopback() -> io::Result<()> {
    unsupported()
}

pub fn watch_refusals(_family: AddressFamily) -> io::Result<OwnedFd> {
    unsupported()
}
