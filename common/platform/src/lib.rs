//! Everything that is specific to an operating system. Other crates use only what Linux and macOS both have.

pub mod detach;
#[cfg_attr(not(target_os = "linux"), path = "not_linux.rs")]
pub mod linux;
pub mod process_tree;
#[path = "../preload/src/shared.rs"]
mod shared;
pub mod virtual_clock;

pub fn memory_folder(prefix: &str) -> std::io::Result<tempfile::TempDir> {
    tempfile::TempDir::with_prefix_in(prefix, "/dev/shm")
        .or_else(|_| tempfile::TempDir::with_prefix(prefix))
}
