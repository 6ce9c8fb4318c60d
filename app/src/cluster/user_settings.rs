//! The `--set` of a drill, and the settings of a test's cluster.

use anyhow::{Result, bail};
use cli_support::text::command_line;
use config::SETTINGS;
use exchange::arguments::Settings;

/// With another value, the nodes would use folders that are not the drill's, or the drill would not reach them.
const SET_BY_DRILL: [&str; 9] = [
    "data.directory",
    "data.runtime_directory",
    "server.listen",
    "admin.token",
    "cluster.node",
    "cluster.nodes",
    "cluster.addresses",
    "standby.listen",
    "standby.of",
];

/// Fails if a node would reject one of them, or if the drill needs its own value.
pub(super) fn check(assignments: &[String]) -> Result<()> {
    if let Some(key) = reserved_key(assignments) {
        bail!("the drill sets {key} itself: leave out that --set");
    }
    exchange::settings::load(&Settings { config: None, data: None, set: assignments.to_vec() })?;
    Ok(())
}

/// The first of these keys whose value must differ between the nodes, or be known to the process that starts them.
pub(crate) fn reserved_key(assignments: &[String]) -> Option<&str> {
    assignments.iter().map(|assignment| split(assignment).0).find(|key| SET_BY_DRILL.contains(key))
}

/// An assignment as a report may show it.
pub(super) fn shown(assignment: &str) -> String {
    let (key, value) = split(assignment);
    if SETTINGS.iter().any(|setting| setting.key == key && setting.is_secret(value)) {
        return format!("{key}=…");
    }
    // A URL of any other setting may have a password too.
    command_line(&[assignment])
}

fn split(assignment: &str) -> (&str, &str) {
    let (key, value) = assignment.split_once('=').unwrap_or((assignment, ""));
    (key.trim(), value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_shows_no_secret() {
        assert_eq!(shown("log.durability=async"), "log.durability=async");
        for assignment in [
            "admin.page_token=hunter2",
            " feed.proxy =user:hunter2@proxy:3128",
            "report.url=host=db password = hunter2",
            "feed.ws_urls=binance=wss://user:hunter2@host",
            "feed.rest_urls=binance=https://host/?token=hunter2",
        ] {
            assert!(!shown(assignment).contains("hunter2"), "{assignment}");
        }
    }

    #[test]
    fn the_nodes_stay_in_the_drills_folder() {
        let error = check(&["data.directory=/var/lib/outcry".to_owned()]).unwrap_err();
        assert_eq!(error.to_string(), "the drill sets data.directory itself: leave out that --set");
    }
}
