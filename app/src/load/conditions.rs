//! The line that tells two reports of `outcry load` apart: when it ran, and against what.

use cli_support::build_profile;
use cli_support::escaped::escaped;
use protocol::date::second_text;
use serde_json::Value;

/// `state` is the exchange's response to `GET state`.
pub(super) fn describe(state: &Value, unix_seconds: u64) -> String {
    let engine = &state["engine"];
    let mode = match (state["isPolling"] == true, engine["isExclusive"] == true) {
        (true, true) => "polling on a reserved core (--low-latency)",
        (true, false) => "polling without a reserved core",
        (false, true) => "reserved core without --low-latency",
        (false, false) if engine["isPinned"] == true => "pinned engine without --low-latency",
        (false, false) => "without --low-latency",
    };
    let sharing =
        if engine["isShared"] == true { ", core shared with another exchange" } else { "" };
    let version = state["version"].as_str().unwrap_or("unknown");
    let durability = state["durability"].as_str().unwrap_or("unknown");
    let date = second_text(unix_seconds);
    let mut line = format!("{date}Z, outcry {version}, {mode}{sharing}, durability {durability}");
    if state["build"] == "development" {
        line += ", started without `--release` as a development build";
    }
    escaped(&line)
}

/// The times are those of a release only if both the exchange and this program are one.
pub(super) fn build(state: &Value) -> &'static str {
    if state["build"] == "development" { "development" } else { build_profile::NAME }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_mode_is_what_the_exchange_reports_and_never_a_guess() {
        let engine = json!({ "isExclusive": true, "isShared": true });
        let state = json!({ "version": "1.2.3", "isPolling": true, "durability": "memory", "engine": engine });
        let line = describe(&state, 0);
        assert!(line.starts_with("1970-01-01"), "{line}");
        let rest = "outcry 1.2.3, polling on a reserved core (--low-latency), core shared with another exchange, durability memory";
        assert!(line.ends_with(rest), "{line}");
    }

    #[test]
    fn an_exchange_is_called_a_development_build_only_if_it_says_so() {
        for (name, is_named) in [("development", true), ("release", false)] {
            let line = describe(&json!({ "build": name }), 0);
            assert_eq!(line.contains("development build"), is_named, "{line}");
        }
    }
}
