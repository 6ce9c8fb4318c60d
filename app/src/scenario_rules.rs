//! The fault rules of certify's scenarios, for `serve --scenario` and `outcry fault`.

use anyhow::Result;
use exchange::arguments::Serve;
use gateway_faults::Rule;

/// Looks up the rules of `--scenario`.
pub fn apply_flag(args: &mut Serve) -> Result<()> {
    if let Some(scenario) = &args.scenario {
        args.scenario_rules = of(scenario)?;
    }
    Ok(())
}

/// Each rule with its name.
pub(crate) fn of(scenario: &str) -> Result<Vec<(String, Rule)>> {
    Ok(config::parse(&certify::scenario_rules(scenario)?, scenario)?.fault_rules)
}
