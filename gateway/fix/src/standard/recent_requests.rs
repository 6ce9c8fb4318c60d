//! The requests of a connection that are in flight, or that the views do not have yet. A request with one of their
//! ClOrdIDs must wait, because its checks depend on the result.

use protocol::Sequence;
use rustc_hash::FxHashMap;

/// Requests that the views have are removed when the entries have doubled, and are at least this many.
const ENTRIES_MIN: usize = 64;
const IN_FLIGHT: Sequence = Sequence(u64::MAX);

/// The hashes of a request's ClOrdID and OrigClOrdID.
pub(super) type IdHashes = [Option<u64>; 2];

#[derive(Debug, Default)]
pub(super) struct RecentRequests {
    /// The command of each, by the hash of its ClOrdID.
    commands: FxHashMap<u64, Sequence>,
    /// That of the last request that has succeeded.
    pub(super) last_command: Sequence,
    entries_max: usize,
}

impl RecentRequests {
    #[inline]
    pub(super) fn begin(&mut self, id: u64) {
        self.commands.insert(id, IN_FLIGHT);
    }

    /// `is_in_views` tells whether the views have all events of a command.
    #[inline]
    pub(super) fn succeed(
        &mut self,
        id: u64,
        command: Sequence,
        is_in_views: impl Fn(Sequence) -> bool,
    ) {
        self.commands.insert(id, command);
        self.last_command = command;
        if self.commands.len() >= self.entries_max {
            self.commands.retain(|_, command| *command == IN_FLIGHT || !is_in_views(*command));
            self.entries_max = ENTRIES_MIN.max(2 * self.commands.len());
        }
    }

    /// Ends a request whose result the views have, or that has none.
    pub(super) fn remove(&mut self, id: u64) {
        self.commands.remove(&id);
    }

    #[inline]
    pub(super) fn is_in_flight(&self, ids: IdHashes) -> bool {
        self.is_after(ids, Sequence(IN_FLIGHT.0 - 1))
    }

    /// Whether a request with one of these ids is in flight, or was executed after this command.
    #[inline]
    pub(super) fn is_after(&self, ids: IdHashes, command: Sequence) -> bool {
        ids.iter().flatten().any(|id| self.commands.get(id).is_some_and(|own| *own > command))
    }
}
