//! Detection of damage in a running process. A block is checked before its first use in each round, and a query begins
//! a round. So a query never gets bytes that have changed since they were written, and the other readers check each block
//! only about once a second.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

/// Never 0, which marks a block that was not checked yet.
static ROUND: AtomicU32 = AtomicU32::new(1);

static HAS_MET_DAMAGE: AtomicBool = AtomicBool::new(false);

thread_local! {
    static HAS_MISSED_ROWS: Cell<bool> = const { Cell::new(false) };
}

/// Error: a result depends on rows that are damaged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DamagedHistory;

/// Makes the next use of each block check it again.
pub fn begin_round() {
    ROUND.fetch_add(2, Ordering::Relaxed);
}

/// Runs a query. A damaged block looks empty to it, so its result is then dropped.
pub fn read_checked<T>(query: impl FnOnce() -> T) -> Result<T, DamagedHistory> {
    begin_round();
    HAS_MISSED_ROWS.set(false);
    let result = query();
    if HAS_MISSED_ROWS.get() { Err(DamagedHistory) } else { Ok(result) }
}

/// Whether any reader in this process has needed rows that are damaged.
pub fn has_met_damage() -> bool {
    HAS_MET_DAMAGE.load(Ordering::Relaxed)
}

#[inline]
pub(crate) fn round() -> u32 {
    ROUND.load(Ordering::Relaxed)
}

pub(crate) fn note_missed_rows() {
    HAS_MISSED_ROWS.set(true);
    HAS_MET_DAMAGE.store(true, Ordering::Relaxed);
}
