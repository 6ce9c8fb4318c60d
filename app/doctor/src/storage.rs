//! Storage checks: the disk of the data folder, and the limit on open files.

use std::path::Path;
use std::time::Duration;

use config::Durability;

use super::machine::{Finding, Fix, Machine};

/// A sync time that is too long if every order waits for it.
const SYNC_SLOW: Duration = Duration::from_millis(1);
/// Network file systems. On these, and on FUSE, synced data may not be on a disk yet.
const REMOTE: [&str; 6] = ["nfs", "nfs4", "cifs", "smb3", "9p", "ceph"];

pub(super) fn open_files(machine: &Machine) -> Finding {
    let (max, needed) = (machine.files_max, machine.files_needed);
    let seen = format!("{max} allowed, {needed} needed for server.sockets_max");
    if max >= needed {
        return Finding::fine(seen);
    }
    let advice =
        format!("`ulimit -n {needed}` before the start, or LimitNOFILE={needed} in its unit");
    Finding::costs(seen, "fewer clients can connect", Fix::Manual(advice))
}

/// The type of the file system that holds a path, according to this process's mounts.
fn type_of(mounts: &str, path: &Path) -> Option<String> {
    let mounts = mounts.lines().filter_map(|line| {
        let (mount, file_system) = line.split_once(" - ")?;
        // Spaces are escaped in octal.
        let mount_point = mount.split(' ').nth(4)?.replace("\\040", " ");
        path.starts_with(&mount_point).then(|| (mount_point.len(), file_system.split(' ').next()))
    });
    // Of two mounts at the same point, the later one is visible.
    mounts.max_by_key(|(length, _)| *length)?.1.map(str::to_owned)
}

pub(super) fn file_system(machine: &Machine) -> Finding {
    let mounts = machine.read("/proc/self/mountinfo").unwrap_or_default();
    let Some(name) = type_of(&mounts, &machine.data) else {
        return Finding::not_seen("no information about mounts");
    };
    let seen = format!("{name} at {}", machine.data.display());
    let cost = match name.as_str() {
        "overlay" => "the log is deleted with its container",
        "tmpfs" | "ramfs" if machine.durability != Durability::Memory => {
            "the log is lost when the machine restarts"
        }
        it if REMOTE.contains(&it) || it.starts_with("fuse") => {
            "a sync may end before the data is safe, and orders wait for a network"
        }
        _ => return Finding::fine(seen),
    };
    let advice = "set data.directory to a volume or disk of this machine, with ext4 or xfs";
    Finding::costs(seen, cost, Fix::Manual(advice.to_owned()))
}

pub(super) fn sync(machine: &Machine) -> Finding {
    let Some(times) = machine.measured.sync else {
        let advice = format!("make {} writable for this user", machine.data.display());
        let seen = "nothing can be written to the data folder";
        return Finding::costs(seen, "the exchange does not start", Fix::Manual(advice));
    };
    let seen = times.to_string();
    if machine.durability != Durability::Sync {
        return Finding::fine(seen + "; no order waits for it, as log.durability is not sync");
    }
    if times.median < SYNC_SLOW {
        return Finding::fine(seen);
    }
    let advice = "use a disk with protection against power failures, or three nodes and \
                  log.durability = \"async\"";
    Finding::costs(seen, "each order waits for it", Fix::Manual(advice.to_owned()))
}
