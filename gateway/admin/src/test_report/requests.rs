//! Counts a bot's requests and their error responses, in the record of a lane.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde_json::Value;

use super::section::{LINES_SHOWN, section};

#[derive(Default)]
pub(crate) struct Requests {
    methods: BTreeMap<String, u64>,
    errors: BTreeMap<String, u64>,
    /// The method of each, by the number of its entry.
    unanswered: BTreeMap<u64, String>,
}

impl Requests {
    pub(crate) fn read(&mut self, entry: &Value) {
        if entry["kind"] == "request" {
            let method = entry["method"].as_str().unwrap_or_default();
            *self.methods.entry(method.to_owned()).or_default() += 1;
            self.unanswered.insert(entry["number"].as_u64().unwrap_or(0), method.to_owned());
        } else if entry["kind"] == "response"
            && let Some(method) = self.unanswered.remove(&entry["request"].as_u64().unwrap_or(0))
            && let Some(status @ 400..) = entry["status"].as_u64()
        {
            let mut error = format!("{method}: status {status}");
            if let Some(message) = entry["body"]["msg"].as_str() {
                error += &format!(" {} {message}", entry["body"]["code"]);
            }
            if let Some(rule) = entry["rule"].as_str() {
                error += &format!(" (rule {rule})");
            }
            *self.errors.entry(error).or_default() += 1;
        }
    }

    pub(crate) fn reads_market(&self) -> bool {
        self.methods
            .keys()
            .any(|method| method.starts_with("depth") || method.starts_with("ticker"))
    }

    /// `url` is that of the lane.
    pub(crate) fn summary(&self, url: &str, was_restarted: bool) -> String {
        if self.methods.is_empty() && was_restarted {
            return format!("no request has reached {url} since the restart");
        }
        if self.methods.is_empty() {
            return format!(
                "no request has reached {url}: check that the bot runs and uses this URL"
            );
        }
        format!("requests: {}", most_common(&self.methods, " ").join(", "))
    }

    pub(crate) fn errors(&self) -> Vec<String> {
        section("error responses", &most_common(&self.errors, " x "))
    }
}

fn most_common(counts: &BTreeMap<String, u64>, separator: &str) -> Vec<String> {
    let mut sorted = Vec::from_iter(counts);
    sorted.sort_by_key(|(_, count)| Reverse(**count));
    sorted
        .iter()
        .take(LINES_SHOWN)
        .map(|(text, count)| format!("{count}{separator}{text}"))
        .collect()
}
