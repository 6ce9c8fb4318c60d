//! A description of the benchmark machine, and of its other load during a run.

use std::fs;
use std::process::Command;
use std::thread::available_parallelism;
use std::time::Duration;

use cli_support::build_profile;
use load::CpuTime;
use serde_json::{Value, json};

/// `2 cores, normal priority`.
pub fn describe() -> String {
    let cores = available_parallelism().map_or(0, usize::from);
    let priority = match is_real_time() {
        Some(true) => "real-time priority",
        Some(false) => "normal priority (`chrt -f 50` gives steadier figures)",
        None => "unknown priority",
    };
    format!("{cores} cores, {priority}")
}

/// Does this process run as SCHED_FIFO or SCHED_RR?
fn is_real_time() -> Option<bool> {
    /// The field's index after the program name, which ends at the last parenthesis (proc(5)).
    const POLICY: usize = 38;
    let stat = fs::read_to_string("/proc/self/stat").ok()?;
    let (_, fields) = stat.rsplit_once(')')?;
    let policy = fields.split_whitespace().nth(POLICY)?;
    Some(matches!(policy, "1" | "2"))
}

/// Machine, commit, build and date, for a run whose results are saved.
pub fn facts() -> Value {
    let cores = available_parallelism().map_or(0, usize::from);
    let processors = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model =
        processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(": "));
    let output_of = |program: &str, arguments: &[&str]| {
        let output = Command::new(program).args(arguments).output().ok()?;
        let text = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        output.status.success().then_some(text)
    };
    let commit = output_of("git", &["rev-parse", "HEAD"]);
    let is_changed = output_of("git", &["status", "--porcelain", "--untracked-files=no"]);
    json!({
        "date": output_of("date", &["-u", "+%Y-%m-%dT%H:%M:%SZ"]),
        "commit": commit,
        "build": build_profile::NAME,
        "is_changed": is_changed.map(|files| !files.is_empty()),
        "processor": model.map(|(_, model)| model),
        "cores": cores,
        "is_real_time": is_real_time(),
    })
}

/// CPU time of the child processes that have ended and were waited for.
pub(crate) fn cpu_time_of_children() -> Duration {
    let stat = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    // `cutime` and `cstime` are the 14th and 15th fields after the program's name.
    let fields = stat.rsplit(") ").next().unwrap_or_default().split(' ').skip(13).take(2);
    Duration::from_micros(fields.filter_map(|it| it.parse::<u64>().ok()).sum::<u64>() * US_PER_TICK)
}

/// CPU time of the machine, and of this process with its ended children, since a starting point.
pub struct Load {
    machine: Option<Ticks>,
    ours: CpuTime,
    children: Duration,
}

impl Load {
    pub fn begin() -> Load {
        Load { machine: Ticks::now(), ours: CpuTime::now(), children: cpu_time_of_children() }
    }

    /// The share of all cores that other processes have used since the start, if the kernel reports it.
    pub fn of_others(&self) -> Option<f64> {
        let ours = CpuTime::now().since(self.ours);
        let children_us = cpu_time_of_children().saturating_sub(self.children).as_micros() as u64;
        let ours = (ours.user_us + ours.system_us + children_us) / US_PER_TICK;
        Some(others(self.machine?, Ticks::now()?, ours))
    }
}

/// `/proc/self/stat` counts 100 ticks per second.
const US_PER_TICK: u64 = 10_000;

/// CPU ticks, summed over all cores.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Ticks {
    busy: u64,
    idle: u64,
}

impl Ticks {
    fn now() -> Option<Ticks> {
        Ticks::parse(&fs::read_to_string("/proc/stat").ok()?)
    }

    /// The first line: user, nice, system, idle, iowait, irq, softirq, steal; guests are in user.
    fn parse(stat: &str) -> Option<Ticks> {
        let fields = stat.lines().next()?.strip_prefix("cpu ")?.split_whitespace();
        let fields: Vec<u64> = fields.take(8).map_while(|field| field.parse().ok()).collect();
        let idle = fields.get(3)? + fields.get(4)?;
        Some(Ticks { busy: fields.iter().sum::<u64>() - idle, idle })
    }
}

fn others(before: Ticks, after: Ticks, ours: u64) -> f64 {
    let busy = after.busy.saturating_sub(before.busy);
    let all = busy + after.idle.saturating_sub(before.idle);
    busy.saturating_sub(ours) as f64 / all.max(1) as f64
}

/// Returns the CPU time that a process has used so far.
pub(crate) fn cpu_time(process: u32) -> Duration {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    let fields = stat.rsplit_once(')').map_or("", |(_, fields)| fields);
    // utime and stime, in ticks of 10 ms (proc(5)).
    let ticks: u64 = fields.split_whitespace().skip(11).take(2).flat_map(str::parse::<u64>).sum();
    Duration::from_millis(ticks * 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn others_have_what_is_neither_idle_nor_ours() {
        let before = Ticks::parse("cpu  10 0 0 100 0 0 0 0 0 0\ncpu0 1").unwrap();
        let after = Ticks::parse("cpu  60 1 5 140 5 1 1 2 7 0\ncpu0 1").unwrap();
        assert_eq!((before, after), (Ticks { busy: 10, idle: 100 }, Ticks { busy: 70, idle: 145 }));
        let share = others(before, after, 39);
        assert_eq!(share, 0.2);
        assert_eq!(Ticks::parse("intr 5"), None);
    }
}
