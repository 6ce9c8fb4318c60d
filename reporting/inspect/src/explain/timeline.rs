//! The entries of an order's timeline: position in the log, text and JSON fields.

use protocol::{Amount, Sequence, Stamp};
use serde_json::{Map, Value};

/// A command's sequence number and time in the log.
#[derive(Debug, Clone, Copy)]
pub(super) struct CommandPosition {
    pub(super) sequence: Sequence,
    pub(super) stamp: Stamp,
}

/// One entry of the timeline.
#[derive(Debug, Clone)]
pub(super) struct Step {
    pub(super) at: CommandPosition,
    /// The kind of step in the JSON output. docs/reference/diagnostics.md lists them all.
    pub(super) what: &'static str,
    pub(super) text: String,
    pub(super) fields: Map<String, Value>,
    /// For a queue change, the quantity ahead before and after it. Such steps may be summarized.
    pub(super) ahead: Option<(Amount, Amount)>,
}

/// Fields of a step.
pub(super) fn fields<const N: usize>(fields: [(&str, Value); N]) -> Map<String, Value> {
    fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// A price or quantity in JSON, which is always a string.
pub(super) fn text(number: impl ToString) -> Value {
    Value::String(number.to_string())
}
