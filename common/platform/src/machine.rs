//! A description of this machine, for reports.

use std::{fs, thread};

/// As in "host1: Linux 6.8.0 x86_64, AMD EPYC 7B13, 8 cores, 31 GiB". It leaves out what the system does not tell.
pub fn description() -> String {
    let system = rustix::system::uname();
    let mut parts = vec![format!(
        "{}: {} {} {}",
        system.nodename().to_string_lossy(),
        system.sysname().to_string_lossy(),
        system.release().to_string_lossy(),
        system.machine().to_string_lossy(),
    )];
    parts.extend(field("/proc/cpuinfo", "model name"));
    if let Ok(cores) = thread::available_parallelism() {
        parts.push(format!("{cores} {}", if cores.get() == 1 { "core" } else { "cores" }));
    }
    parts.extend(memory_kib().map(|kib| format!("{} GiB", kib.div_ceil(1 << 20))));
    parts.join(", ")
}

fn memory_kib() -> Option<u64> {
    field("/proc/meminfo", "MemTotal")?.strip_suffix(" kB")?.parse().ok()
}

/// The value of the first line `NAME: VALUE`.
fn field(file: &str, name: &str) -> Option<String> {
    let text = fs::read_to_string(file).ok()?;
    let (_, value) = text.lines().find_map(|line| line.strip_prefix(name)?.split_once(':'))?;
    Some(value.trim().to_owned())
}
