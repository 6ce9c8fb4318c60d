//! The functions of `read_watch.rs` on other systems.

use std::io;
use std::path::PathBuf;

use crate::linux::unsupported;

pub struct ReadWatch;

impl ReadWatch {
    pub fn of(_files: &[PathBuf]) -> io::Result<ReadWatch> {
        unsupported()
    }

    pub fn has_seen_read(&self) -> bool {
        true
    }
}
