//! Seeded simulation runs, and checks that they detect injected faults.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::host::HostBug;
use super::{Counts, Plan, run};
use crate::fault_injection::Fault;

const SEEDS: u64 = 100;

/// `OUTCRY_SOAK_SEEDS=5000..10000` runs those.
fn seeds(count: u64) -> Range<u64> {
    let Ok(asked) = std::env::var("OUTCRY_SOAK_SEEDS") else { return 0..count };
    let (from, to) = asked.split_once("..").unwrap();
    from.parse().unwrap()..to.parse().unwrap()
}

#[test]
fn no_response_is_lost_and_nothing_runs_twice_whatever_fails() {
    let (mut all, mut terms, mut responses, mut gaps) = (Counts::default(), 0, 0, 0);
    let seeds = seeds(test_support::short_or_long(SEEDS / 4, SEEDS));
    for seed in seeds.clone() {
        let world = run(Plan::new(seed)).unwrap();
        let counts = world.counts;
        all.kills += counts.kills;
        all.pauses += counts.pauses;
        all.partitions += counts.partitions;
        all.power_cuts += counts.power_cuts;
        all.new_disks += counts.new_disks;
        all.old_copies += counts.old_copies;
        all.full_disks += counts.full_disks;
        all.failed_syncs += counts.failed_syncs;
        all.moves += counts.moves;
        terms += world.oracle.leaders.len();
        responses += world.oracle.responded.len();
        gaps += world.oracle.gaps;
    }
    println!("{terms} reigns, {responses} answers, {gaps} gaps, {all:?}");
    assert!(all.power_cuts > 0 && all.new_disks > 0 && all.old_copies > 0, "{all:?}");
    assert!(all.failed_syncs > 0, "{all:?}");
    assert!(terms > 3 * seeds.count(), "{terms} reigns");
}

#[test]
fn the_same_seed_gives_the_same_run() {
    for seed in 0..4 {
        let traces = [0, 1].map(|_| run(Plan::new(seed)).unwrap().trace);
        assert_eq!(traces[0], traces[1], "seed {seed}");
    }
}

/// The violation of the first seed that fails.
fn first_violation(change: impl Fn(&mut Plan)) -> Option<String> {
    (0..300).find_map(|seed| {
        let mut plan = Plan::new(seed);
        change(&mut plan);
        match catch_unwind(AssertUnwindSafe(|| run(plan))) {
            Ok(Ok(_)) => None,
            Ok(Err(wrong)) => Some(wrong),
            Err(_) => Some(format!("seed {seed}: the process ended itself")),
        }
    })
}

#[test]
fn each_protection_is_missed_when_it_is_gone() {
    for fault in [
        Fault::CommitsWithoutQuorum,
        Fault::RespondsBeforeWriting,
        Fault::ForgetsVotes,
        Fault::KeepsTail,
        Fault::ReadsWithoutQuorum,
        Fault::KeepsId,
        Fault::AcceptsCopies,
        Fault::ForgetsMembers,
    ] {
        let wrong = first_violation(|plan| plan.fault = Some(fault));
        println!("{fault:?}: {wrong:?}");
        assert!(wrong.is_some(), "{fault:?} was not found");
    }
    for careless in [
        HostBug::ReleasesBySequence,
        HostBug::NeverRetakes,
        HostBug::RejectsOnGap,
        HostBug::ExecutesCopies,
    ] {
        let wrong = first_violation(|plan| plan.bug = Some(careless));
        println!("{careless:?}: {wrong:?}");
        assert!(wrong.is_some(), "{careless:?} was not found");
    }
}
