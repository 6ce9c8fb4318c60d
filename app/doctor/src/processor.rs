//! CPU checks: frequency scaling, contention, interrupts and the clock source.

use std::collections::BTreeSet;
use std::time::Duration;

use platform::reservations::OTHER_CORES_MIN;

use super::machine::{Finding, Fix, Machine, listed, numbers};

/// A thread that wakes later than this has waited for other threads.
const LATE: Duration = Duration::from_millis(1);
/// A clock read that takes longer than this makes a system call.
const CLOCK_READ_SLOW: Duration = Duration::from_nanos(200);
const CLOCK: &str = "/sys/devices/system/clocksource/clocksource0";
const CORES: &str = "/sys/devices/system/cpu";

/// Cores that save power are slow when an order comes after a pause.
pub(super) fn governor(machine: &Machine) -> Finding {
    let number = |core: &str, file: &str| {
        machine.read(&format!("{CORES}/{core}/cpufreq/{file}"))?.parse::<u64>().ok()
    };
    let cores = machine.names(CORES, "cpu");
    let slowest = cores.iter().filter_map(|core| {
        let governor = machine.read(&format!("{CORES}/{core}/cpufreq/scaling_governor"))?;
        let (now, max) = (number(core, "scaling_cur_freq")?, number(core, "cpuinfo_max_freq")?);
        Some((now * 100 / max.max(1), now / 1_000, max / 1_000, governor))
    });
    let Some((percent, now, max, governor)) = slowest.min() else {
        return Finding::not_seen("a virtual machine's host decides");
    };
    let seen = format!("{governor}, {now} of {max} MHz");
    if governor == "performance" || percent >= 90 {
        return Finding::fine(seen);
    }
    let files = machine.path(&format!("{CORES}/cpu*/cpufreq/scaling_governor"));
    let fix = Fix::Command(format!("echo performance | tee {files} > /dev/null"));
    Finding::costs(seen, "the first orders after a pause run on slow cores", fix)
}

/// Checks that a sleeping thread wakes in time. If it does not, other processes are using its core.
pub(super) fn wake_up(machine: &Machine) -> Finding {
    let (late, isolated) = (machine.measured.late, machine.read(&format!("{CORES}/isolated")));
    let isolated = isolated.map_or_else(Default::default, |list| numbers(&list));
    let whose = match isolated.is_empty() {
        true => "no core is isolated".to_owned(),
        false => format!("isolated cores: {}", listed(&isolated)),
    };
    let seen = format!("late by {late}; {whose}");
    if late.p99 < LATE {
        return Finding::fine(seen);
    }
    let online = numbers(&machine.read(&format!("{CORES}/online")).unwrap_or_default());
    // The system keeps at least one core, and the exchange needs at most two.
    let own: BTreeSet<usize> = online.iter().skip(1).rev().take(2).copied().collect();
    let mut advice = "end what else runs here".to_owned();
    if !own.is_empty() {
        let own = own.iter().map(usize::to_string).collect::<Vec<_>>().join(",");
        advice += &format!(
            ", or give the exchange cores of its own: `isolcpus={own}` on the kernel's command line and \
             `threads.cores = [{own}]`"
        );
    }
    Finding::costs(seen, "an order may wait as long", Fix::Manual(advice))
}

/// Two loops that never sleep take turns on a core, and each turn lasts milliseconds.
pub(super) fn reserved_cores(machine: &Machine) -> Finding {
    if let Some((core, count)) = machine.reserved.iter().find(|(_, count)| **count > 1) {
        let advice = "stop all but one, or give each a core with --pin if one more stays for their other threads".to_owned();
        let seen = format!("{count} exchanges have reserved core {core}");
        return Finding::costs(seen, "their orders wait for milliseconds", Fix::Manual(advice));
    }
    if machine.reserved.is_empty() {
        return Finding::fine("no exchange has reserved a core");
    }
    let reserved = listed(&machine.reserved.keys().copied().collect());
    let online = numbers(&machine.read(&format!("{CORES}/online")).unwrap_or_default());
    if !online.is_empty() && online.iter().all(|core| machine.reserved.contains_key(core)) {
        let advice = "stop an exchange, so that a core stays for the other threads".to_owned();
        let seen = format!("every core is reserved: {reserved}");
        let cost = "other threads interrupt the polling loops, and orders wait for milliseconds";
        return Finding::costs(seen, cost, Fix::Manual(advice));
    }
    Finding::fine(format!("{reserved}, each for one exchange"))
}

/// A reserved core shares its execution units and caches with its hyper-thread.
pub(super) fn hyper_threads(machine: &Machine) -> Finding {
    let reserved = BTreeSet::from_iter(machine.reserved.keys().copied());
    let mut siblings = BTreeSet::new();
    for core in &reserved {
        let Some(list) = machine.read(&format!("{CORES}/cpu{core}/topology/thread_siblings_list"))
        else {
            return Finding::not_seen(format!("the machine does not show those of core {core}"));
        };
        siblings.extend(numbers(&list).into_iter().filter(|sibling| sibling != core));
    }
    if siblings.is_empty() {
        return Finding::fine("no reserved core has one");
    }
    let seen = format!(
        "the reserved cores {} share their hardware with {}",
        listed(&reserved),
        listed(&siblings)
    );
    let online = numbers(&machine.read(&format!("{CORES}/online")).unwrap_or_default());
    let others = online.iter().filter(|core| !reserved.contains(core) && !siblings.contains(core));
    if siblings.is_disjoint(&reserved) && others.count() >= OTHER_CORES_MIN {
        return Finding::fine(format!("{seen}, which can stay idle"));
    }
    let advice = format!(
        "reserve one hyper-thread of each core, on a machine that has {OTHER_CORES_MIN} more for the other threads"
    );
    Finding::costs(seen, "threads that run there slow the engine down", Fix::Manual(advice))
}

/// Interrupts belong on cores where no thread is pinned.
pub(super) fn interrupts(machine: &Machine) -> Finding {
    if machine.cores.is_empty() {
        return Finding::fine("threads.cores is empty: no core is kept free");
    }
    let (pinned, all) = (&machine.cores, machine.read(&format!("{CORES}/online")));
    let others = numbers(&all.unwrap_or_default()).difference(pinned).copied().collect();
    let lists = machine.names("/proc/irq", "").into_iter().filter_map(|number| {
        let list = machine.read(&format!("/proc/irq/{number}/smp_affinity_list"))?;
        Some(numbers(&list))
    });
    let lists: Vec<_> = lists.collect();
    if lists.is_empty() {
        return Finding::not_seen("no information about which core handles them");
    }
    let (pinned, others) = (listed(pinned), listed(&others));
    match lists.iter().filter(|list| !list.is_disjoint(&machine.cores)).count() {
        0 => Finding::fine(format!("none comes to the cores {pinned}")),
        _ if others.is_empty() => {
            let advice = "leave at least one core out of threads.cores".to_owned();
            let seen = "threads are pinned to every core";
            Finding::costs(seen, "they stop the exchange's threads", Fix::Manual(advice))
        }
        count => {
            let files = machine.path("/proc/irq/*/smp_affinity_list");
            // Some cannot be moved: those of a device with one interrupt per core.
            let move_all =
                format!("for it in {files}; do echo {others} > $it; done 2> /dev/null; :");
            let seen = format!("{count} may come to the cores {pinned}");
            let cost = "each takes the core from the exchange for some microseconds";
            Finding::costs(seen, cost, Fix::Command(move_all))
        }
    }
}

pub(super) fn clock_source(machine: &Machine) -> Finding {
    let read = machine.measured.clock_read;
    let Some(current) = machine.read(&format!("{CLOCK}/current_clocksource")) else {
        return Finding::not_seen(format!("{read:?} a read"));
    };
    let seen = format!("{current}, {read:?} a read");
    if read < CLOCK_READ_SLOW {
        return Finding::fine(seen);
    }
    let offered = machine.read(&format!("{CLOCK}/available_clocksource")).unwrap_or_default();
    let fix = if current == "tsc" {
        Fix::Manual("tsc is the fastest source, so something slows it down: measure again on an idle machine, outside any sandbox or emulator".to_owned())
    } else if offered.split(' ').any(|source| source == "tsc") {
        Fix::Command(format!("echo tsc > {}", machine.path(CLOCK) + "/current_clocksource"))
    } else {
        Fix::Manual("use a machine whose clock source is tsc".to_owned())
    };
    Finding::costs(seen, "each order reads the clock several times", fix)
}
