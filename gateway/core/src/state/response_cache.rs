//! Responses to public queries, for the clients that ask the same before anything has changed.

use std::collections::HashMap;

/// What an entry takes beside its texts.
const ENTRY_BYTES: usize = 128;

/// Everything that a response depends on.
#[derive(Debug)]
pub struct ResponseKey {
    pub request: String,
    /// The position of the views in the event log.
    pub position: u64,
    /// The time, as precisely as the response shows it.
    pub time: u64,
}

/// **Invariants:** all responses are those of `position`, and `bytes` is at least their size.
#[derive(Debug, Default)]
pub struct ResponseCache {
    position: u64,
    bytes: usize,
    is_suspended: bool,
    /// By request, with their time.
    responses: HashMap<String, (u64, String)>,
}

impl ResponseCache {
    pub fn get(&mut self, key: &ResponseKey) -> Option<&str> {
        self.advance(key.position);
        let (time, response) = self.responses.get(&key.request)?;
        (*time == key.time).then_some(response)
    }

    /// Does nothing if the views have gone on since the key was looked up, or if the cache is full.
    pub fn insert(&mut self, key: ResponseKey, response: &str, bytes_max: usize) {
        let other_bytes = ENTRY_BYTES + key.request.len();
        let bytes = self.bytes + other_bytes + response.len();
        if key.position != self.position || self.is_suspended || bytes > bytes_max {
            return;
        }
        let replaced = self.responses.insert(key.request, (key.time, response.to_owned()));
        self.bytes = bytes - replaced.map_or(0, |(_, replaced)| other_bytes + replaced.len());
    }

    /// Drops all responses, and takes none until the next event, because a running query may show the earlier state.
    pub(super) fn suspend(&mut self, position: u64) {
        *self = ResponseCache { position, is_suspended: true, ..ResponseCache::default() };
    }

    /// Drops the responses of other positions.
    pub(super) fn advance(&mut self, position: u64) {
        if self.position != position {
            *self = ResponseCache { position, ..ResponseCache::default() };
        }
    }
}
