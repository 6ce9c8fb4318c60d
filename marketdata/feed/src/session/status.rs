//! Status changes of a source, published to the sink.

use crate::adapter::Sink;
use crate::source::Source;
use protocol::feed::{FeedEvent, FeedReason, FeedState};
use std::fmt::Display;

/// Changes the state, and says so when something is other than before.
pub(super) fn turn<S: Sink>(
    source: &mut Source,
    state: FeedState,
    reason: impl Display,
    sink: &mut S,
) {
    let reason = short(&reason.to_string());
    if (source.state, source.reason) == (state, reason) {
        return;
    }
    source.doubted_until.take_if(|_| state != FeedState::Stale);
    source.state = state;
    source.reason = reason;
    sink.change(FeedEvent::FeedStatusChanged(source.status()));
}

/// The beginning of a text, as much as a record has room for.
fn short(text: &str) -> FeedReason {
    let mut end = text.len().min(64);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    FeedReason::new(text.get(..end).unwrap_or("")).unwrap_or_default()
}
