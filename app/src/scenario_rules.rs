//! The fault rules of certify's scenarios, for `serve --scenario` and `outcry fault`.

use anyhow::Result;
use config::Config;

/// A configuration that has only these rules.
pub(crate) fn of(scenario: &str) -> Result<Config> {
    Ok(config::parse(&certify::scenario_rules(scenario)?, scenario)?)
}
