//! Finds the levels of a feed message with `serde_json`, as a reference for the scanner.

use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The maximum nesting depth that is searched.
const NESTING_MAX: u32 = 64;

/// Bids and asks as texts.
pub(super) type Levels = Vec<[String; 2]>;

/// Returns the bids and asks of every object in the message that has them, under any of their field names.
/// `None` if the message is not JSON.
pub(super) fn depths(message: &[u8]) -> Option<Vec<(Levels, Levels)>> {
    let root: &RawValue = serde_json::from_slice(message).ok()?;
    let mut found = Vec::new();
    collect(root, NESTING_MAX, &mut found);
    Some(found)
}

fn collect(value: &RawValue, nesting: u32, found: &mut Vec<(Levels, Levels)>) {
    let Some(nesting) = nesting.checked_sub(1) else { return };
    if let Ok(fields) = serde_json::from_str::<BTreeMap<String, &RawValue>>(value.get()) {
        let sides = |names: [&str; 2]| -> Vec<Levels> {
            names.into_iter().filter_map(|name| levels(fields.get(name)?)).collect()
        };
        for bids in sides(["b", "bids"]) {
            found.extend(sides(["a", "asks"]).into_iter().map(|asks| (bids.clone(), asks)));
        }
        fields.values().for_each(|value| collect(value, nesting, found));
    } else if let Ok(elements) = serde_json::from_str::<Vec<&RawValue>>(value.get()) {
        elements.iter().for_each(|value| collect(value, nesting, found));
    }
}

/// Numbers are returned as their text.
fn levels(value: &RawValue) -> Option<Levels> {
    let rows: Vec<Vec<&RawValue>> = serde_json::from_str(value.get()).ok()?;
    let text = |value: &RawValue| value.get().trim_matches('"').to_owned();
    rows.iter().map(|row| Some([text(row.first()?), text(row.get(1)?)])).collect()
}
