//! The parts of a failed test's report that come from the record of its lane.

pub(crate) mod language;
pub(crate) mod requests;
pub(crate) mod section;
pub(crate) mod stream_advice;
pub(crate) mod subscriptions;
