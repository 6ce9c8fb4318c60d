//! The CPU quota of this process's control group, as a container has it.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

const MOUNT: &str = "/sys/fs/cgroup";

pub struct CpuQuota {
    /// Of one core.
    pub percent: u32,
    group: PathBuf,
}

impl CpuQuota {
    /// The smallest quota of the process's group and of those above it. `None` if there is none.
    pub fn of_this_process() -> Option<CpuQuota> {
        CpuQuota::find(Path::new(MOUNT), &fs::read_to_string("/proc/self/cgroup").ok()?)
    }

    fn find(mount: &Path, memberships: &str) -> Option<CpuQuota> {
        let own_groups = memberships.lines().filter_map(|line| {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            // Version 2 has one hierarchy, whose line names no controller.
            let has_cpu = controllers.is_empty() || controllers.split(',').any(|it| it == "cpu");
            has_cpu.then(|| mount.join(controllers).join(path.trim_start_matches('/')))
        });
        let mut quotas = Vec::new();
        for own in own_groups {
            for group in own.ancestors().take_while(|group| group.starts_with(mount)) {
                let group = group.to_owned();
                quotas.extend(percent_of(&group).map(|percent| CpuQuota { percent, group }));
            }
        }
        quotas.into_iter().min_by_key(|quota| quota.percent)
    }

    /// The CPU time that the group has used so far. If it does not count that, the time of this process.
    pub fn used(&self) -> Duration {
        let statistics = read(&self.group, "cpu.stat").unwrap_or_default();
        let micros =
            statistics.lines().find_map(|line| line.strip_prefix("usage_usec ")?.parse().ok());
        let nanos = || read(&self.group, "cpuacct.usage")?.trim().parse().ok();
        let of_process = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).ok();
        let of_group = micros.map(Duration::from_micros).or(nanos().map(Duration::from_nanos));
        of_group.or_else(of_process).unwrap_or_default()
    }
}

fn read(group: &Path, name: &str) -> Option<String> {
    fs::read_to_string(group.join(name)).ok()
}

/// A group without a limit has `max` or -1 as its quota.
fn percent_of(group: &Path) -> Option<u32> {
    let of_version_1 =
        || Some(read(group, "cpu.cfs_quota_us")? + &read(group, "cpu.cfs_period_us")?);
    let text = read(group, "cpu.max").or_else(of_version_1)?;
    let mut numbers = text.split_whitespace().map(|word| word.parse::<u64>().ok());
    let quota = numbers.next()??;
    let period = numbers.next()??;
    u32::try_from(quota.checked_mul(100)?.checked_div(period)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_quota_above_the_process_counts_in_both_versions() {
        let mount = tempfile::tempdir().unwrap();
        for (file, text) in [
            ("pod/cpu.max", "40000 100000\n"),
            ("pod/cpu.stat", "usage_usec 7000\nuser_usec 1\n"),
            ("pod/app/cpu.max", "max 100000\n"),
            ("cpu,cpuacct/cpu.cfs_quota_us", "150000\n"),
            ("cpu,cpuacct/cpu.cfs_period_us", "100000\n"),
            ("cpu,cpuacct/cpuacct.usage", "9000000\n"),
        ] {
            let path = mount.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let found = |memberships| {
            CpuQuota::find(mount.path(), memberships).map(|it| (it.percent, it.used().as_millis()))
        };
        assert_eq!(found("0::/pod/app\n"), Some((40, 7)));
        assert_eq!(found("3:cpuset:/pod\n2:cpu,cpuacct:/docker/a\n"), Some((150, 9)));
        assert_eq!(found("0::/other\n"), None);
    }
}
