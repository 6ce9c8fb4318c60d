//! Exclusive roles on mapped memory, within this process. Between processes, the [locks](crate::Lock) of the data
//! folder and of the slots do the same.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use crate::map::{MapMut, MemoryId};

static CLAIMS: Mutex<BTreeSet<(MemoryId, Role)>> = Mutex::new(BTreeSet::new());

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Producer,
    Consumer,
}

/// Held until dropped.
pub(crate) struct Claim {
    /// Keeps the id from being reused.
    memory: MapMut,
    role: Role,
}

impl Claim {
    /// Returns `None` if the role is taken, through this map or another one of the same file.
    pub(crate) fn take(memory: &MapMut, role: Role) -> Option<Claim> {
        let mut claims = CLAIMS.lock().unwrap_or_else(PoisonError::into_inner);
        if !claims.insert((memory.id(), role)) {
            return None;
        }
        Some(Claim { memory: memory.clone(), role })
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let mut claims = CLAIMS.lock().unwrap_or_else(PoisonError::into_inner);
        claims.remove(&(self.memory.id(), self.role));
    }
}
