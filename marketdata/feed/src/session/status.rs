//! Status changes of a source, published to the sink.

use crate::adapter::Sink;
use crate::source::Source;
use protocol::feed::{FeedEvent, FeedReason, FeedState};
use std::fmt::Display;

pub(super) const LATE: &str = "messages arrive late";

/// Sets the state and the reason, and publishes the status if either has changed. A late book is never synced.
pub(super) fn set_state<S: Sink>(
    source: &mut Source,
    state: FeedState,
    reason: impl Display,
    sink: &mut S,
) {
    source.suspect_until.take_if(|_| state != FeedState::Stale);
    let (state, reason) = match state {
        FeedState::Synced if source.is_late => (FeedState::Stale, truncated(LATE)),
        _ => (state, truncated(&reason.to_string())),
    };
    if (source.state, source.reason) == (state, reason) {
        return;
    }
    source.state = state;
    source.reason = reason;
    sink.change(FeedEvent::FeedStatusChanged(source.status()));
}

/// Truncates a text to the length that fits into a record. A part of a word could be misread, as "error 11" for 111.
pub(super) fn truncated(text: &str) -> FeedReason {
    let mut end = text.floor_char_boundary(64);
    if end < text.len() && !text[end..].starts_with(' ') {
        end = text[..end].rfind(' ').unwrap_or(end);
    }
    FeedReason::new(text.get(..end).unwrap_or("")).unwrap_or_default()
}
