//! The cores that the exchanges on this machine have reserved, and their hyper-threads.
//!
//! A reservation is a socket with an abstract name. So it needs no folder that all users may write, and it ends with its
//! process. Exchanges in different network namespaces do not see each other's.

use std::fs;
use std::os::unix::net::UnixDatagram;
use std::sync::{Mutex, PoisonError};

use crate::{cores, linux};

/// So many reservations of one core are counted.
const PLACES: usize = 8;
/// A hyper-thread stays idle only if the other threads keep this many cores.
pub const OTHER_CORES_MIN: usize = 2;

static HELD: Mutex<Vec<UnixDatagram>> = Mutex::new(Vec::new());

fn names(core: usize) -> impl Iterator<Item = String> {
    (0..PLACES).map(move |place| format!("outcry/core/{core}/{place}"))
}

/// Shows other exchanges that this process has reserved these cores, until it ends.
pub fn announce(reserved: &[usize]) {
    let mut held = HELD.lock().unwrap_or_else(PoisonError::into_inner);
    for &core in reserved {
        held.extend(names(core).find_map(|name| linux::bind_abstract(&name).ok()));
    }
}

/// How many exchanges have reserved this core, including this one.
pub fn count(core: usize) -> usize {
    names(core).filter(|name| linux::is_abstract_bound(name)).count()
}

/// Whether the other threads of this process have only cores that exchanges have reserved.
pub fn is_every_core_taken() -> bool {
    let others = cores::of_thread(std::process::id());
    others.is_some_and(|others| others.iter().all(|core| count(*core) > 0))
}

/// The cores that this thread may use and that an exchange has reserved.
fn taken() -> Vec<usize> {
    cores::allowed().into_iter().filter(|core| count(*core) > 0).collect()
}

/// Returns `preferred`, unless another exchange is there and a better core is free.
pub fn free_core(preferred: usize) -> usize {
    choose(preferred, &cores::allowed(), &taken(), hyper_threads)
}

fn choose(
    preferred: usize,
    allowed: &[usize],
    taken: &[usize],
    hyper_threads: impl Fn(&[usize]) -> Vec<usize>,
) -> usize {
    let free = cores::without(allowed, taken);
    let apart = cores::without(&free, &hyper_threads(taken));
    for candidates in [apart, free] {
        // One more core must stay for the other threads.
        if let [_, .., last] = candidates[..] {
            return if candidates.contains(&preferred) { preferred } else { last };
        }
    }
    // Two loops on one core are reported. A loop on the last core of another exchange's threads would not be.
    taken.last().copied().unwrap_or(preferred)
}

/// Moves the unpinned threads of this process off the cores that exchanges have reserved, and off the hyper-threads of
/// those and of `reserved`. It does each only if the machine has cores to spare.
pub fn leave_room(reserved: &[usize]) {
    let avoided = avoidable(reserved, &cores::allowed(), &taken(), hyper_threads);
    if !avoided.is_empty() {
        // Without it the loops are only slower.
        let _ = cores::keep_threads_off(&avoided);
    }
}

fn avoidable(
    reserved: &[usize],
    allowed: &[usize],
    taken: &[usize],
    hyper_threads: impl Fn(&[usize]) -> Vec<usize>,
) -> Vec<usize> {
    let polling = [reserved, taken].concat();
    let mut avoided = Vec::new();
    for (unwanted, left_min) in [
        (taken.to_vec(), 1),
        (hyper_threads(reserved), OTHER_CORES_MIN),
        (hyper_threads(&polling), OTHER_CORES_MIN),
    ] {
        let more = [&avoided[..], &unwanted].concat();
        if cores::without(allowed, &more).len() >= left_min {
            avoided = more;
        }
    }
    avoided
}

/// The other hardware threads of these cores.
fn hyper_threads(of: &[usize]) -> Vec<usize> {
    let siblings = of.iter().flat_map(|core| {
        let path = format!("/sys/devices/system/cpu/cpu{core}/topology/thread_siblings_list");
        parse_list(&fs::read_to_string(path).unwrap_or_default())
    });
    siblings.filter(|sibling| !of.contains(sibling)).collect()
}

/// Parses a list of the kernel, such as `0-2,5`.
pub fn parse_list(list: &str) -> Vec<usize> {
    let parts = list.split(',').filter_map(|part| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        Some(first.trim().parse().ok()?..=last.trim().parse().ok()?)
    });
    parts.flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Cores 0 and 1 share their hardware, and so do 2 and 3.
    fn in_pairs(of: &[usize]) -> Vec<usize> {
        of.iter().map(|core| core ^ 1).filter(|sibling| !of.contains(sibling)).collect()
    }

    #[test]
    fn an_exchange_takes_a_free_core_if_one_stays_for_its_other_threads() {
        for (count, taken, expected) in [
            (1, &[][..], 0),
            (4, &[], 3),
            (4, &[3], 1),
            (4, &[0], 3),
            (4, &[1, 3], 2),
            (3, &[2], 1),
            (2, &[1], 1),
            (2, &[0], 0),
        ] {
            let allowed = Vec::from_iter(0..count);
            assert_eq!(choose(count - 1, &allowed, taken, in_pairs), expected, "{count} {taken:?}");
        }
    }

    #[test]
    fn other_threads_leave_a_hyper_thread_only_if_two_cores_stay() {
        for (count, taken, left) in [
            (2, &[][..], &[0][..]),
            (4, &[], &[0, 1]),
            (4, &[1], &[0, 2]),
            (6, &[3], &[0, 1]),
            (2, &[0], &[0]),
        ] {
            // The last core is reserved.
            let allowed = Vec::from_iter(0..count - 1);
            let avoided = avoidable(&[count - 1], &allowed, taken, in_pairs);
            assert_eq!(cores::without(&allowed, &avoided), left, "{count} {taken:?}");
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn each_reservation_of_a_core_is_counted() {
        // No machine has this core, and no other run of this test uses it.
        let core = 10_000 + std::process::id() as usize;
        for expected in 0..3 {
            assert_eq!(count(core), expected);
            announce(&[core]);
        }
    }
}
