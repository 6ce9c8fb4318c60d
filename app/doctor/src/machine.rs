//! The inputs and the results of the checks.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use config::{Durability, Local};
use platform::reservations;
use rustix::process::{Resource, getrlimit, getuid};

use super::measure::Measurements;
use gateway_core::wire::listener::files_needed;

/// Shared memory must have room for this many rings and segments.
const SHARES: u64 = 4;

/// A machine, and what the exchange needs from it.
#[derive(Debug, Clone)]
pub(super) struct Machine {
    /// `/`, or a test's fake root.
    pub(super) root: PathBuf,
    pub(super) data: PathBuf,
    /// The durability at which an order is acknowledged.
    pub(super) durability: Durability,
    /// The cores to which threads are pinned.
    pub(super) cores: BTreeSet<usize>,
    /// The cores that exchanges reserve, each with the number of those that run now.
    pub(super) reserved: BTreeMap<usize, usize>,
    /// The folder of rings and cursors.
    pub(super) shared: PathBuf,
    pub(super) shared_needed_bytes: u64,
    pub(super) shared_free_bytes: Option<u64>,
    pub(super) files_needed: u64,
    pub(super) files_max: u64,
    pub(super) user: u32,
    pub(super) xdp_interface: Option<String>,
    pub(super) measured: Measurements,
    /// The result of reading the TLS certificate.
    pub(super) certificate: Finding,
}

impl Machine {
    /// Inspects this machine. It takes about half a second.
    pub(super) fn this(local: &Local, certificate: Finding) -> Result<Machine> {
        let data = std::path::absolute(&local.data_directory)?;
        // Under sudo, check for the invoking user and not for root.
        let sudo = std::env::var("SUDO_UID").ok();
        let usual = platform::shared_memory();
        let shared = local.runtime_directory.as_deref().map_or(&*usual, existing);
        let space = rustix::fs::statvfs(shared).ok();
        // With this durability the newest segments of the logs are stored there too.
        let logs = if local.durability == Durability::Memory { local.segment_bytes } else { 0 };
        Ok(Machine {
            root: PathBuf::from("/"),
            measured: Measurements::here(existing(&data))?,
            xdp_interface: local.itch.xdp_interface.clone(),
            certificate,
            data,
            durability: local.durability,
            cores: local.cores.iter().copied().collect(),
            reserved: reserved_cores(local),
            shared: shared.to_owned(),
            shared_needed_bytes: local.ring_bytes.saturating_add(logs).saturating_mul(SHARES),
            shared_free_bytes: space.map(|it| it.f_bavail.saturating_mul(it.f_frsize)),
            files_needed: files_needed(local.gateway.sockets_max) as u64,
            files_max: getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX),
            user: sudo.and_then(|id| id.parse().ok()).unwrap_or(getuid().as_raw()),
        })
    }

    /// A path under the machine's root, as commands name it.
    pub(super) fn path(&self, path: &str) -> String {
        self.root.join(path.trim_start_matches('/')).display().to_string()
    }

    pub(super) fn exists(&self, path: &str) -> bool {
        Path::new(&self.path(path)).exists()
    }

    pub(super) fn read(&self, path: &str) -> Option<String> {
        fs::read_to_string(self.path(path)).ok().map(|text| text.trim().to_owned())
    }

    /// The names in a folder that begin with `start`.
    pub(super) fn names(&self, folder: &str, start: &str) -> Vec<String> {
        let entries = fs::read_dir(self.path(folder)).into_iter().flatten().flatten();
        let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
        let mut names: Vec<String> = names.filter(|name| name.starts_with(start)).collect();
        names.sort_unstable();
        names
    }
}

/// Those of running exchanges, and those that these settings would reserve.
fn reserved_cores(local: &Local) -> BTreeMap<usize, usize> {
    let online = numbers(&fs::read_to_string("/sys/devices/system/cpu/online").unwrap_or_default());
    let counts = online.into_iter().map(|core| (core, reservations::count(core)));
    let is_configured = |core: &usize| local.is_exclusive && local.cores.contains(core);
    counts.filter(|(core, count)| *count > 0 || is_configured(core)).collect()
}

/// The folder, or its nearest existing ancestor.
fn existing(data: &Path) -> &Path {
    data.ancestors().find(|it| it.is_dir()).unwrap_or(Path::new("/"))
}

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub(super) enum State {
        /// It costs latency or safety here.
        Costs = "costs",
        Fine = "fine",
        /// Unknown: the machine does not expose it, as is common on virtual machines.
        NotSeen = "not seen",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fix {
    Nothing,
    /// A shell command to run as root. Its effect lasts until the next boot.
    Command(String),
    /// Advice for a fix that no command can apply.
    Manual(String),
}

/// The result of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) state: State,
    pub(super) observed: String,
    /// Empty if it costs nothing.
    pub(super) cost: String,
    pub(super) fix: Fix,
}

impl Finding {
    pub(super) fn costs(observed: impl Into<String>, cost: impl Into<String>, fix: Fix) -> Finding {
        Finding { state: State::Costs, observed: observed.into(), cost: cost.into(), fix }
    }

    pub(super) fn fine(observed: impl Into<String>) -> Finding {
        let (observed, cost) = (observed.into(), String::new());
        Finding { state: State::Fine, observed, cost, fix: Fix::Nothing }
    }

    pub(super) fn not_seen(why: impl Into<String>) -> Finding {
        Finding { state: State::NotSeen, ..Finding::fine(why) }
    }
}

/// Parses a kernel list such as `0-2,5`.
pub(super) fn numbers(list: &str) -> BTreeSet<usize> {
    reservations::parse_list(list).into_iter().collect()
}

/// Formats numbers as a kernel list.
pub(super) fn listed(numbers: &BTreeSet<usize>) -> String {
    numbers.iter().map(usize::to_string).collect::<Vec<_>>().join(",")
}
