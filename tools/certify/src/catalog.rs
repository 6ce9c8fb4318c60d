//! The scenarios inside the binary, and the choice of those that a run uses.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use cli_support::open;
use user_input::spelling;

use crate::options::Certify;
use crate::scenario::Scenario;

/// The scenario without a fault. It always runs, and runs first.
pub(crate) const CALM: &str = "calm";
const FILE_BYTES_MAX: u64 = 1 << 20;

macro_rules! scenarios {
    ($folder:literal: $($name:literal)*) => {
        &[$(($name, include_str!(concat!("../", $folder, "/", $name, ".toml")))),*]
    };
}

const BUILT_IN: &[(&str, &str)] = scenarios!("scenarios":
    "calm" "timeout-placed" "timeout-filled" "timeout-lost" "timeout-late" "reset" "bad-gateway" "restart"
    "second-fault" "cancel-unknown" "cancel-race" "stale-read" "rate-limit" "firewall" "key-rejected" "clock-drift"
    "slow" "report-first" "reports-disordered" "fill-unreported" "sequence-gap" "fill-while-away"
    "silent-stream" "depth-gap" "maintenance" "delisting" "filter-change" "forbidden"
    "thin-book" "fee-in-base" "new-words" "large-ids" "partial-fill" "fill-while-down" "owner-closes" "owner-cancels"
);

/// With `--futures` these take the place of the scenarios with their names, or else come last.
const FUTURES: &[(&str, &str)] = scenarios!("futures-scenarios":
    "calm" "filter-change" "forbidden" "stop-gap" "liquidation" "funding-spike" "reduce-only"
    "listen-key-expired" "removed-fields" "owner-closes"
);

pub(crate) fn built_in(is_futures: bool) -> Result<Vec<Scenario>> {
    let parse = |(name, text): &(&str, &str)| Scenario::parse(name, text).context(name.to_string());
    let mut all: Vec<Scenario> = BUILT_IN.iter().map(parse).collect::<Result<_>>()?;
    if is_futures {
        for scenario in FUTURES.iter().map(parse) {
            let scenario = scenario?;
            match all.iter_mut().find(|it| it.name == scenario.name) {
                Some(of_spot) => *of_spot = scenario,
                None => all.push(scenario),
            }
        }
        all.retain(|it| !it.needs_spot());
    }
    Ok(all)
}

/// The scenarios that the options select, with `calm` first.
pub(crate) fn select(options: &Certify) -> Result<Vec<Scenario>> {
    let mut all = built_in(options.futures)?;
    for path in &options.scenario {
        if let Some(known) =
            all.iter().find(|known| *path == Path::new(&known.name) && !path.exists())
        {
            bail!("--scenario takes a file; for a built-in scenario, write --only {}", known.name);
        }
        let scenario = read(path).with_context(|| format!("scenario {}", path.display()))?;
        let name = &scenario.name;
        ensure!(
            all.iter().all(|it| it.name != *name),
            "a scenario {name} exists already: rename {}",
            path.display()
        );
        check_market(&scenario, options.futures)?;
        let has_only_own_checks = scenario.expect.or(options.expect).is_none();
        all.push(Scenario { has_only_own_checks, ..scenario });
    }
    for pattern in options.only.iter().chain(&options.skip) {
        if !all.iter().any(|it| matches(pattern, &it.name)) {
            let others = built_in(!options.futures)?;
            let mut others = others.iter().filter(|it| matches(pattern, &it.name));
            others.try_for_each(|it| check_market(it, options.futures))?;
            return unknown(pattern, &all);
        }
    }
    ensure!(
        !options.skip.iter().any(|it| it == CALM),
        "calm cannot be skipped, because the other scenarios are compared with it: remove it from --skip"
    );
    let is_in = |patterns: &[String], name: &str| patterns.iter().any(|it| matches(it, name));
    all.retain(|Scenario { name, .. }| {
        let is_wanted = options.only.is_empty() || is_in(&options.only, name);
        name == CALM || is_wanted && !is_in(&options.skip, name)
    });
    Ok(all)
}

/// Fails if a scenario is only for spot or only for futures, and the run is for the other.
fn check_market(scenario: &Scenario, is_futures: bool) -> Result<()> {
    let name = &scenario.name;
    if is_futures {
        ensure!(
            !scenario.needs_spot(),
            "scenario {name} is about the base asset or FIX, which futures lack: leave out --futures"
        );
    } else {
        ensure!(!scenario.needs_futures(), "scenario {name} is for futures: add --futures");
    }
    Ok(())
}

/// The rules of a built-in scenario as `[[fault]]` tables of a configuration file. Fails if they need its steps.
pub fn scenario_rules(name: &str) -> Result<String> {
    let all = built_in(false)?;
    let Some(scenario) = all.iter().find(|it| it.name == name) else {
        return unknown(
            name,
            &Vec::from_iter(all.into_iter().filter(Scenario::works_without_steps)),
        );
    };
    ensure!(
        scenario.works_without_steps(),
        "scenario {name} needs steps that only `outcry certify --only {name}` runs; `serve` can load {}",
        all.iter()
            .filter(|it| it.works_without_steps())
            .map(|it| &*it.name)
            .collect::<Vec<_>>()
            .join(", ")
    );
    let mut rules = scenario.rules.clone();
    // No bot has named its symbol, so the rules apply to all.
    rules.iter_mut().for_each(|rule| drop(rule.remove("symbol")));
    Ok(toml::Table::from_iter([("fault".to_owned(), rules.into())]).to_string())
}

/// A `*` at the end of a pattern stands for any text.
fn matches(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start))
}

fn unknown<T>(name: &str, all: &[Scenario]) -> Result<T> {
    let longer = all.iter().map(|scenario| &*scenario.name);
    let longer = Vec::from_iter(longer.filter(|known| known.starts_with(&format!("{name}-"))));
    if !longer.is_empty() {
        bail!("there is no scenario {name}: did you mean {}?", longer.join(" or "));
    }
    match spelling::nearest(name, all.iter().map(|scenario| scenario.name.as_str())) {
        Some(near) => bail!("there is no scenario {name}: did you mean {near}?"),
        None => bail!("there is no scenario {name}: `outcry certify --list` shows them"),
    }
}

fn read(path: &Path) -> Result<Scenario> {
    let metadata = path.metadata()?;
    ensure!(
        metadata.is_file() && metadata.len() <= FILE_BYTES_MAX,
        "it must be a TOML file of at most 1 MB"
    );
    let name = path.file_stem().and_then(|it| it.to_str()).unwrap_or("");
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
    ensure!(
        (1..=64).contains(&name.len()) && name.chars().all(is_allowed),
        "the file's name is the scenario's: use up to 64 letters, digits, dots, dashes and underscores"
    );
    let scenario = Scenario::parse(name, &open::text(path, FILE_BYTES_MAX)?)?;
    Ok(Scenario { file: Some(path.display().to_string()), ..scenario })
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        options: Certify,
    }

    fn selected(arguments: &str) -> Result<String, String> {
        let line = Line::parse_from(format!("certify {arguments} -- bot").split_whitespace());
        let all = select(&line.options).map_err(|error| format!("{error:#}"))?;
        Ok(all.into_iter().map(|it| it.name).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn every_scenario_file_is_built_in_and_documented_with_its_checks() {
        for (folder, files) in [("scenarios", BUILT_IN), ("futures-scenarios", FUTURES)] {
            let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
            assert_eq!(std::fs::read_dir(folder).unwrap().count(), files.len());
        }
        let page = include_str!("../../../docs/reference/scenarios.md");
        for Scenario { name, about, correct, evidence, checks, .. } in
            [false, true].into_iter().flat_map(|it| built_in(it).unwrap())
        {
            let checks = Vec::from_iter(checks.iter().map(|check| check.name())).join(", ");
            // The page explains these two once.
            let evidence = match evidence.as_str() {
                "It learns of the order, and repeats none within the patience." => "no repeat",
                "It orders as in the control runs." => "usual orders",
                other => other,
            };
            let row = format!("| `{name}` | {about} | {correct} | {evidence} | {checks} |");
            assert!(page.contains(&row), "docs/reference/scenarios.md lacks\n{row}");
        }
    }

    #[test]
    fn options_select_scenarios_and_calm_always_runs() {
        assert_eq!(selected("").unwrap().split(' ').count(), 36);
        assert_eq!(selected("--only slow,reset").unwrap(), "calm reset slow");
        assert_eq!(selected("--only cancel-* --skip cancel-race").unwrap(), "calm cancel-unknown");
        assert!(selected("--only rate-limits").unwrap_err().contains("did you mean rate-limit?"));
        assert!(selected("--skip earthquake").unwrap_err().contains("--list"));
        assert!(selected("--skip calm").unwrap_err().contains("cannot be skipped"));
    }

    #[test]
    fn a_scenario_file_may_be_in_utf_16() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("own.toml");
        let text = format!("\u{feff}{}", include_str!("../scenarios/slow.toml"));
        std::fs::write(&path, Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)))
            .unwrap();
        assert_eq!(read(&path).unwrap().name, "own");
    }

    #[test]
    fn futures_have_their_own_scenarios_and_lack_those_about_the_base_asset_and_fix() {
        assert_eq!(selected("--futures").unwrap().split(' ').count(), 39);
        assert_eq!(
            selected("--futures --only li*,slow").unwrap(),
            "calm slow liquidation listen-key-expired"
        );
        assert!(selected("--only liquidation").unwrap_err().contains("add --futures"));
        assert!(
            selected("--futures --only thin-book").unwrap_err().contains("leave out --futures")
        );
    }

    #[test]
    fn only_rules_that_need_no_steps_can_be_loaded_alone() {
        assert!(scenario_rules("timeout-placed").unwrap().contains("[[fault]]"));
        assert!(!scenario_rules("forbidden").unwrap().contains("$SYMBOL"));
        for name in ["calm", "timeout-filled", "clock-drift"] {
            assert!(
                scenario_rules(name).unwrap_err().to_string().contains("needs steps"),
                "{name}"
            );
        }
    }

    #[test]
    fn a_wrong_scenario_file_gets_its_cause() {
        for (text, cause) in [
            ("", "nothing happens"),
            ("colour = 1", "line 3: unknown field `colour`"),
            ("[[fault]]\non = \"*\"", "has no name"),
            ("[[fault]]\nname = \"a\"\n[[fault]]\nname = \"a\"", "two rules are named a"),
            ("[[step]]\nwhen = \"noon\"", "line 4: unknown condition `noon`"),
            ("[[step]]\nwhen = \"hit:a\"", "step 1: no rule a is active"),
            ("[[step]]\n[[step]]\nadd = [\"a\"]", "step 2: no [[fault]] is named a"),
            ("[[step]]\nafter = \"99999999999999999s\"", "is not a time"),
            ("[[step]]\ndo = \"move\"", "`move` needs `by`"),
            ("[[step]]\ndo = \"fill\"\nby = \"120%\"", "a share below 100%"),
            ("[[step]]\ndo = \"fill\"\nby = \"-20%\"", "remove the sign"),
            ("[[step]]\ndo = \"move\"\nby = \"-60%\"", "of at most 50%"),
            ("[[step]]\ndo = \"status\"", "need each other"),
            ("[[step]]\ndo = \"funding\"\nby = \"4%\"", "of at most 3%"),
            ("[[step]]\nwhen = \"rejected\"", "needs `error`"),
            ("error = [\"x\"]\n[[step]]", "a list of codes"),
        ] {
            let text = format!("about = \"x\"\nchecks = [\"exit\"]\n{text}");
            let error = format!("{:#}", Scenario::parse("x", &text).unwrap_err());
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
