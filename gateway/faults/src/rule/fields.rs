//! Typed access to the fields of a rule, with errors that name the field and its allowed values.

use std::time::Duration;

use protocol::number::parse_decimal;
use serde_json::{Map, Value};
use user_input::{duration, spelling};

/// Every field that any rule may have.
const FIELDS: [&str; 28] = [
    "name", "on", "account", "lane", "symbol", "via", "nth", "every", "chance", "times", "for",
    "do", "as", "status", "code", "msg", "body", "executed", "hold", "how", "before", "after",
    "pings", "by", "escalate", "api", "params", "since",
];

/// The fields that were not read yet. A field that is `null` counts as absent.
pub(super) struct Fields(Map<String, Value>);

impl Fields {
    pub(super) fn new(all: &Map<String, Value>) -> Result<Fields, String> {
        if let Some(unknown) = all.keys().find(|it| !FIELDS.contains(&it.as_str())) {
            let near = suggestion(unknown, FIELDS.into_iter());
            return Err(format!(
                "a rule has no field {unknown:?}{near}; see docs/reference/faults.md"
            ));
        }
        let mut given = all.clone();
        given.retain(|name, value| name != "name" && !value.is_null());
        Ok(Fields(given))
    }

    pub(super) fn take(&mut self, name: &str) -> Option<Value> {
        self.0.remove(name)
    }

    /// Reads a field with `parse`, which returns `None` for a value that is not `allowed`.
    pub(super) fn read<T>(
        &mut self,
        name: &str,
        allowed: &str,
        parse: impl FnOnce(&Value) -> Option<T>,
    ) -> Result<Option<T>, String> {
        let Some(value) = self.take(name) else { return Ok(None) };
        let shown: String = value.to_string().chars().take(80).collect();
        parse(&value).map(Some).ok_or_else(|| format!("`{name}` is {shown}; use {allowed}"))
    }

    pub(super) fn text(&mut self, name: &str) -> Result<Option<String>, String> {
        self.read(name, "a string", |it| it.as_str().map(str::to_owned))
    }

    pub(super) fn flag(&mut self, name: &str) -> Result<Option<bool>, String> {
        self.read(name, "true or false", Value::as_bool)
    }

    pub(super) fn count(&mut self, name: &str) -> Result<Option<u64>, String> {
        self.read(name, "a whole number from 1", |it| it.as_u64().filter(|it| *it > 0))
    }

    pub(super) fn choice<T: Copy>(
        &mut self,
        name: &str,
        choices: &[(&str, T)],
    ) -> Result<Option<T>, String> {
        let names: Vec<&str> = choices.iter().map(|it| it.0).collect();
        let allowed = format!("one of {}", names.join(", "));
        self.read(name, &allowed, |value| choices.iter().find(|it| value == it.0).map(|it| it.1))
    }

    pub(super) fn duration(
        &mut self,
        name: &str,
        max: Duration,
    ) -> Result<Option<Duration>, String> {
        let allowed = format!("a time such as \"500ms\" or \"30s\", up to {}s", max.as_secs());
        self.read(name, &allowed, |value| {
            duration::parse(value.as_str()?).filter(|time| *time <= max)
        })
    }

    /// Errors: a field is left, so it has no meaning in this rule.
    pub(super) fn finish(self, action: &str) -> Result<(), String> {
        self.0.keys().next().map_or(Ok(()), |name| {
            Err(format!("`{name}` has no effect in this rule (do = \"{action}\"): remove it"))
        })
    }
}

/// Parses a number into units of 10^-8. Further decimals are dropped, because programs compute chances as floats.
pub(super) fn decimal(text: &str) -> Option<u128> {
    let end = text.find('.').map_or(text.len(), |point| text.len().min(point + 9));
    let (kept, dropped) = text.split_at_checked(end)?;
    parse_decimal(kept).ok().filter(|_| dropped.bytes().all(|it| it.is_ascii_digit()))
}

/// Returns " (did you mean …?)" if a known name is close to the text.
pub(super) fn suggestion<'a>(text: &str, known: impl Iterator<Item = &'a str>) -> String {
    spelling::nearest(text, known)
        .map_or_else(String::new, |name| format!(" (did you mean {name}?)"))
}
