//! Memory checks: huge pages, swap, and the size and cleanup of shared memory.

use super::machine::{Finding, Fix, Machine};

const HUGE: &str = "/sys/kernel/mm/transparent_hugepage";
/// Up to this value, the kernel swaps memory that is in use only when it must.
const SWAPPINESS: u32 = 10;
/// User ids from here on belong to regular users, and lower ones to system users.
const REGULAR_UID_MIN: u32 = 1_000;

/// A value of a file whose lines are a name and a number.
fn value(text: &str, name: &str) -> Option<u64> {
    let mut lines = text.lines().filter_map(|line| line.strip_prefix(name));
    lines.find_map(|rest| rest.trim_start_matches(':').split_whitespace().next()?.parse().ok())
}

/// With `defrag` set to `always`, a thread that allocates memory may have to compact it first.
pub(super) fn huge_pages(machine: &Machine) -> Finding {
    let chosen = |file: &str| {
        let text = machine.read(&format!("{HUGE}/{file}"))?;
        Some(text.split_once('[')?.1.split_once(']')?.0.to_owned())
    };
    let (Some(enabled), Some(defrag)) = (chosen("enabled"), chosen("defrag")) else {
        return Finding::not_seen("no information about transparent huge pages");
    };
    let stalls = machine.read("/proc/vmstat").and_then(|text| value(&text, "compact_stall"));
    let seen = format!("enabled {enabled}, defrag {defrag}");
    match (defrag.as_str(), stalls) {
        ("always", Some(stalls @ 1..)) => {
            let command = format!("echo madvise > {}", machine.path(&format!("{HUGE}/defrag")));
            let cost = format!("programs have waited {stalls} times since the start");
            Finding::costs(seen, cost, Fix::Command(command))
        }
        _ => Finding::fine(seen),
    }
}

pub(super) fn swap(machine: &Machine) -> Finding {
    let Some(memory) = machine.read("/proc/meminfo") else {
        return Finding::not_seen("no information about swap");
    };
    let total = value(&memory, "SwapTotal").unwrap_or(0);
    let used = total.saturating_sub(value(&memory, "SwapFree").unwrap_or(total)) / 1_024;
    if total == 0 {
        return Finding::fine("there is none");
    }
    let swappiness = machine.read("/proc/sys/vm/swappiness").and_then(|it| it.parse::<u32>().ok());
    let seen = format!("{used} MiB used");
    match swappiness {
        Some(swappiness) if used > 0 && swappiness > SWAPPINESS => {
            let file = machine.path("/proc/sys/vm/swappiness");
            let cost = "an order may wait until the disk has brought memory back";
            Finding::costs(seen, cost, Fix::Command(format!("echo 1 > {file}")))
        }
        _ => Finding::fine(seen),
    }
}

pub(super) fn locked(_: &Machine) -> Finding {
    Finding::fine("the exchange locks none: no limit matters")
}

/// Checks the free space for rings and cursors.
pub(super) fn shared(machine: &Machine) -> Finding {
    let (folder, needed) = (machine.shared.display(), machine.shared_needed_bytes >> 20);
    let Some(free) = machine.shared_free_bytes.map(|bytes| bytes >> 20) else {
        let advice = "mount a tmpfs there, or set data.runtime_directory to one".to_owned();
        let cost = "each change of a cursor may be written to a disk";
        return Finding::costs(format!("there is no {folder}"), cost, Fix::Manual(advice));
    };
    let seen = format!("{free} MiB free in {folder}, {needed} needed");
    if free >= needed {
        return Finding::fine(seen);
    }
    let advice = format!("`mount -o remount,size=1G {folder}`; in Docker `--shm-size 1g`");
    Finding::costs(seen, "the exchange may not start, or stop", Fix::Manual(advice))
}

/// systemd removes a regular user's files in shared memory when that user's last session ends.
pub(super) fn log_out(machine: &Machine) -> Finding {
    if !machine.exists("/run/systemd/system") {
        return Finding::fine("systemd does not run here: nothing is removed");
    }
    if machine.user < REGULAR_UID_MIN {
        return Finding::fine("files of a system user stay");
    }
    let files = machine.names("/etc/systemd/logind.conf.d", "").into_iter();
    let files = files.map(|name| format!("/etc/systemd/logind.conf.d/{name}"));
    let mut files = files.chain(["/etc/systemd/logind.conf".to_owned()]);
    let keeps = |text: String| text.lines().any(|line| line.trim() == "RemoveIPC=no");
    let is_kept = files.any(|file| machine.read(&file).is_some_and(keeps));
    let lingers = name_of(machine, machine.user)
        .is_some_and(|name| machine.exists(&format!("/var/lib/systemd/linger/{name}")));
    if is_kept || lingers {
        return Finding::fine("your files stay");
    }
    let seen = "RemoveIPC deletes your files in /dev/shm when you log out";
    let cost = "an exchange that runs on loses its rings and cursors";
    let command = format!("loginctl enable-linger {}", machine.user);
    Finding::costs(seen, cost, Fix::Command(command))
}

fn name_of(machine: &Machine, user: u32) -> Option<String> {
    let users = machine.read("/etc/passwd")?;
    let mut lines = users.lines().map(|line| line.split(':').collect::<Vec<_>>());
    let line = lines.find(|line| line.get(2) == Some(&user.to_string().as_str()))?;
    line.first().map(|name| (*name).to_owned())
}
