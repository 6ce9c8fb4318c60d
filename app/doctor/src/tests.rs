use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use config::Durability;

use super::machine::{Finding, Fix, Machine, State, listed, numbers};
use super::measure::{Measurements, Timings};
use super::{CHECKS, apply, costly, document, memory, network, processor, storage, table};

const CPUS: &str = "sys/devices/system/cpu";

/// A machine that has only these files.
fn machine(root: &Path, files: &[(&str, &str)]) -> Machine {
    for (path, text) in files {
        let path = root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    Machine {
        root: root.to_owned(),
        data: PathBuf::from("/data/outcry"),
        durability: Durability::Async,
        cores: Default::default(),
        reserved: Default::default(),
        shared: PathBuf::from("/dev/shm"),
        shared_needed_bytes: 1 << 20,
        shared_free_bytes: Some(1 << 30),
        files_needed: 9_000,
        files_max: 9_000,
        user: 0,
        xdp_interface: None,
        certificate: Finding::fine("tls.mode is off"),
        measured: Measurements { sync: Some(Timings::default()), ..Measurements::default() },
    }
}

/// The result of a check on a machine with these files, after a change to the machine.
fn check(
    check: fn(&Machine) -> Finding,
    files: &[(&str, &str)],
    change: impl FnOnce(&mut Machine),
    expected: State,
) -> Finding {
    let root = tempfile::tempdir().unwrap();
    let mut machine = machine(root.path(), files);
    change(&mut machine);
    let found = check(&machine);
    assert_eq!(found.state, expected, "{found:?}");
    assert_eq!(found.cost.is_empty(), expected != State::Costs, "{found:?}");
    found
}

const fn same(_: &mut Machine) {}

#[test]
fn a_machine_that_shows_nothing_has_no_finding() {
    let root = tempfile::tempdir().unwrap();
    let machine = machine(root.path(), &[]);
    for (name, check) in CHECKS {
        assert_ne!(check(&machine).state, State::Costs, "{name}");
    }
}

#[test]
fn cores_that_save_power_cost_when_they_are_slow() {
    let files = |governor, now| {
        [
            (format!("{CPUS}/cpu0/cpufreq/scaling_governor"), governor),
            (format!("{CPUS}/cpu0/cpufreq/scaling_cur_freq"), now),
            (format!("{CPUS}/cpu0/cpufreq/cpuinfo_max_freq"), "3600000"),
        ]
    };
    let of = |governor, now, expected| {
        let files = files(governor, now);
        let files: Vec<_> = files.iter().map(|(path, text)| (path.as_str(), *text)).collect();
        check(processor::governor, &files, same, expected)
    };
    assert_eq!(of("powersave", "800000", State::Costs).observed, "powersave, 800 of 3600 MHz");
    of("powersave", "3500000", State::Fine);
    of("performance", "800000", State::Fine);
}

#[test]
fn interrupts_cost_on_pinned_cores_alone() {
    let files = [("proc/irq/9/smp_affinity_list", "0-3"), (&format!("{CPUS}/online"), "0-3")];
    let pin = |cores: &'static [usize]| {
        move |machine: &mut Machine| machine.cores = cores.iter().copied().collect()
    };
    check(processor::interrupts, &files, same, State::Fine);
    let found = check(processor::interrupts, &files, pin(&[2, 3]), State::Costs);
    assert!(matches!(found.fix, Fix::Command(it) if it.contains("echo 0,1 >")));
    check(processor::interrupts, &files, pin(&[0, 1, 2, 3]), State::Costs);
    let moved = [("proc/irq/9/smp_affinity_list", "0-1"), files[1]];
    check(processor::interrupts, &moved, pin(&[2, 3]), State::Fine);
}

#[test]
fn a_core_that_two_exchanges_have_reserved_costs() {
    let reserve = |count| move |machine: &mut Machine| machine.reserved = [(3, count)].into();
    check(processor::reserved_cores, &[], reserve(1), State::Fine);
    let found = check(processor::reserved_cores, &[], reserve(2), State::Costs);
    assert_eq!(found.observed, "2 exchanges have reserved core 3");
}

#[test]
fn reservations_that_leave_no_core_for_other_threads_cost() {
    let reserve = |machine: &mut Machine| machine.reserved = [(0, 1), (1, 1)].into();
    let online = format!("{CPUS}/online");
    check(processor::reserved_cores, &[(&online, "0-2")], reserve, State::Fine);
    check(processor::reserved_cores, &[(&online, "0-1")], reserve, State::Costs);
}

#[test]
fn the_hyper_thread_of_a_reserved_core_costs_unless_it_can_stay_idle() {
    for (online, siblings, reserved, expected) in [
        ("0-1", "1", &[1][..], State::Fine),
        ("0-1", "0-1", &[1], State::Costs),
        ("0-3", "0-1", &[1], State::Fine),
        ("0-3", "0-1", &[0, 1], State::Costs),
        ("0-3", "0-1", &[2], State::NotSeen),
    ] {
        let [first, second] =
            [0, 1].map(|core| format!("{CPUS}/cpu{core}/topology/thread_siblings_list"));
        let files = [(&*format!("{CPUS}/online"), online), (&first, siblings), (&second, siblings)];
        let reserve =
            |machine: &mut Machine| machine.reserved.extend(reserved.iter().map(|core| (*core, 1)));
        check(processor::hyper_threads, &files, reserve, expected);
    }
}

#[test]
fn what_was_measured_decides() {
    let slow = |machine: &mut Machine| {
        let times = Timings { median: Duration::from_millis(2), p99: Duration::from_millis(9) };
        let clock_read = Duration::from_micros(1);
        machine.measured =
            Measurements { sync: Some(times), late: times, clock_read, round_trip: times };
    };
    let synced = |machine: &mut Machine| {
        slow(machine);
        machine.durability = Durability::Sync;
    };
    check(processor::wake_up, &[], slow, State::Costs);
    check(network::loopback, &[], slow, State::Costs);
    check(storage::sync, &[], slow, State::Fine);
    check(storage::sync, &[], synced, State::Costs);
    check(storage::sync, &[], |machine| machine.measured.sync = None, State::Costs);
    let clock = "sys/devices/system/clocksource/clocksource0";
    let (current, offered) =
        (format!("{clock}/current_clocksource"), format!("{clock}/available_clocksource"));
    let files = [(current.as_str(), "hpet"), (offered.as_str(), "tsc hpet acpi_pm")];
    let found = check(processor::clock_source, &files, slow, State::Costs);
    assert!(matches!(found.fix, Fix::Command(it) if it.starts_with("echo tsc > ")));
    let found = check(processor::clock_source, &files[..1], slow, State::Costs);
    assert!(matches!(found.fix, Fix::Manual(_)));
    let found = check(processor::clock_source, &[(current.as_str(), "tsc")], slow, State::Costs);
    assert!(matches!(found.fix, Fix::Manual(advice) if !advice.contains("use a machine")));
}

#[test]
fn memory_costs_where_somebody_waited_or_it_may_be_gone() {
    let huge = "sys/kernel/mm/transparent_hugepage";
    let (enabled, defrag) = (format!("{huge}/enabled"), format!("{huge}/defrag"));
    let pages = |stalls| {
        [(&*enabled, "[always] never"), (&*defrag, "[always] madvise"), ("proc/vmstat", stalls)]
    };
    check(memory::huge_pages, &pages("compact_stall 7"), same, State::Costs);
    check(memory::huge_pages, &pages("compact_stall 0"), same, State::Fine);
    let swap = |free| {
        let free = if free {
            "SwapTotal: 4096 kB\nSwapFree: 4096 kB"
        } else {
            "SwapTotal: 4096 kB\nSwapFree: 0 kB"
        };
        [("proc/meminfo", free), ("proc/sys/vm/swappiness", "60")]
    };
    check(memory::swap, &swap(true), same, State::Fine);
    check(memory::swap, &swap(false), same, State::Costs);
    check(memory::shared, &[], |machine| machine.shared_free_bytes = Some(1), State::Costs);
    let person = |machine: &mut Machine| machine.user = 1_000;
    let systemd = ("run/systemd/system/x", "");
    check(memory::log_out, &[systemd], person, State::Costs);
    check(memory::log_out, &[systemd], same, State::Fine);
    let users = ("etc/passwd", "root:x:0:0::/root:/bin/sh\nme:x:1000:1000::/home/me:/bin/sh\n");
    let lingers = |name| [systemd, users, (name, "")];
    check(memory::log_out, &lingers("var/lib/systemd/linger/me"), person, State::Fine);
    check(memory::log_out, &lingers("var/lib/systemd/linger/you"), person, State::Costs);
    let kept = ("etc/systemd/logind.conf", "[Login]\nRemoveIPC=no\n");
    check(memory::log_out, &[systemd, kept], person, State::Fine);
}

#[test]
fn a_log_belongs_on_a_disk_of_this_machine() {
    let of = |name: &str, expected| {
        let mounts = format!(
            "1 0 8:1 / / rw - xfs /dev/a rw\n2 1 0:9 / /data rw shared:1 - {name} b rw\n\
             3 1 0:9 / /data/other rw - nfs c rw"
        );
        check(storage::file_system, &[("proc/self/mountinfo", &mounts)], same, expected)
    };
    assert_eq!(of("ext4", State::Fine).observed, "ext4 at /data/outcry");
    for name in ["overlay", "tmpfs", "nfs4", "fuse.sshfs"] {
        of(name, State::Costs);
    }
    check(storage::open_files, &[], |machine| machine.files_max = 1_024, State::Costs);
}

#[test]
fn networks_cost_behind_a_bridge_and_on_another_node() {
    let card = |link| [("sys/class/net/eth0/iflink", link), ("sys/class/net/eth0/ifindex", "2")];
    let inside = |link| [card(link)[0], card(link)[1], (".dockerenv", "")];
    check(network::container, &card("9"), same, State::Fine);
    check(network::container, &inside("2"), same, State::Fine);
    check(network::container, &inside("9"), same, State::Costs);
    let nodes = [
        ("sys/devices/system/node/node0/cpulist", "0-1"),
        ("sys/devices/system/node/node1/cpulist", "2-3"),
        ("sys/class/net/eth0/device/numa_node", "1"),
    ];
    let pin = |core| move |machine: &mut Machine| _ = machine.cores.insert(core);
    check(network::numa, &nodes, pin(2), State::Fine);
    check(network::numa, &nodes, pin(0), State::Costs);
    check(network::numa, &nodes[..2], pin(0), State::NotSeen);
}

#[test]
fn what_is_applied_is_what_was_printed() {
    let root = tempfile::tempdir().unwrap();
    let file = "proc/sys/net/core/somaxconn";
    let machine = machine(root.path(), &[(file, "128")]);
    let findings: Vec<_> = CHECKS.iter().map(|(_, check)| check(&machine)).collect();
    let command = format!("echo 4096 > {}", root.path().join(file).display());
    assert_eq!(costly(&findings), 1);
    let mut printed = Vec::new();
    table(&findings, &mut printed).unwrap();
    let printed = String::from_utf8(printed).unwrap();
    assert!(printed.contains(&format!("as root: {command}\n")), "{printed}");
    assert!(printed.ends_with("found: 1\n"), "{printed}");
    let printed = document(&findings);
    let checks = printed["checks"].as_array().unwrap();
    assert!(checks.iter().any(|it| it["command"] == *command), "{printed}");
    match apply(&findings) {
        Ok(()) => assert_eq!(network::listen_backlog(&machine).state, State::Fine),
        Err(error) => assert!(error.to_string().contains("sudo outcry doctor --apply"), "{error}"),
    }
}

#[test]
fn lists_of_the_kernel_are_read() {
    assert_eq!(listed(&numbers("0-2,5")), "0,1,2,5");
    assert!(numbers("").is_empty() && numbers("x-3").is_empty());
}

#[test]
fn a_certificate_is_found_before_it_expires_and_is_left_unchanged() {
    let (data, now) = (tempfile::tempdir().unwrap(), std::time::SystemTime::now());
    let mut local = config::load(None, [], &[]).unwrap().local;
    (local.tls.mode, local.data_directory) = (tls::Mode::Both, data.path().to_owned());
    let after =
        |days: u64| super::certificate::check(&local, now + Duration::from_secs(days * 86_400));
    assert_eq!(after(0), Finding::fine("the first start makes it"));
    let source = config::certificate::source(&local).unwrap();
    tls::Certificates::open(source).unwrap().load(now).unwrap();
    let ca = fs::read(tls::ca_file(data.path())).unwrap();
    assert_eq!(
        [0, 790, 810].map(|days| after(days).state),
        [State::Fine, State::Costs, State::Costs]
    );
    assert_eq!(fs::read(tls::ca_file(data.path())).unwrap(), ca);
}
