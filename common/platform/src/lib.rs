//! Everything that is specific to an operating system. Other crates use only what Linux and macOS both have.
//!
//! Where Linux has a better way than POSIX, a Linux build contains both, and `OUTCRY_PLATFORM=portable` selects the
//! one that macOS uses.

#[cfg_attr(not(target_os = "linux"), path = "no_af_xdp.rs")]
pub mod af_xdp;
pub mod container;
pub mod cores;
pub mod cpu_quota;
pub mod cpu_time;
pub mod detach;
pub mod faketime;
pub mod idle_polls;
#[cfg_attr(not(target_os = "linux"), path = "not_linux.rs")]
pub mod linux;
pub mod listeners;
pub mod machine;
#[cfg_attr(not(target_os = "linux"), path = "no_namespaces.rs")]
pub mod namespaces;
pub mod neighbors;
pub mod nss;
#[cfg_attr(not(target_os = "linux"), path = "no_own_clock.rs")]
pub mod own_clock;
pub mod paced_write;
#[cfg_attr(not(target_os = "linux"), path = "no_page_cache.rs")]
mod page_cache;
pub mod process;
pub mod process_tree;
#[cfg_attr(not(target_os = "linux"), path = "no_read_watch.rs")]
pub mod read_watch;
mod real_timeouts;
pub mod reservations;
#[path = "../preload/src/shared.rs"]
mod shared;
mod system;
pub mod temporary;
pub mod thread_names;
pub mod unsynced;
pub mod virtual_clock;
pub mod wake;
pub mod writeback;

pub use system::{
    REBOOTS_VARIABLE, boot_id, check_choice, closed_by_peer, is_portable, load_average, now_ns,
    require_linux, shared_memory,
};
pub use temporary::memory_folder;
