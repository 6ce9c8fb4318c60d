//! The runs of `--vary` and `--seeds`: which there are, and their results side by side.

mod page;
mod table;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::str::FromStr;

use anyhow::{Result, ensure};
use html_page::junit::{Case, Status};
use protocol::{Amount, MILLISECOND_NS, Stamp};
use serde_json::{Map, Value, json};

use crate::html::charts::{closed_spans, equity_curve};
use crate::json;
use crate::outcome::Outcome;

const RUNS_MAX: usize = 10_000;
/// The field of a [`RunResult`] that only the page and the title use. The JSON report leaves it out.
const SHOWN: &str = "shown";
/// The beginnings of the variables that the backtest sets or reads itself, and its other variables.
const OWN_VARIABLES: [&str; 3] = ["BASE_HTTP", "BASE_WS", "OUTCRY_"];
const OWN_NAMES: &str = "SYMBOL FUTURES_SYMBOL REF_PRICE ADMIN_TOKEN BOT_DIR BACKTEST_DATA \
    KEY_A KEY_B KEY_ED PEM_ED SECRET_A SECRET_B SECRET_FILE_A FIX_OE FIX_DC FIX_MD FIX_SENDER_A";

/// One `--vary`: an environment variable of the bot, and its values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Variable {
    pub name: String,
    pub values: Vec<String>,
}

impl FromStr for Variable {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Variable, &'static str> {
        let (name, values) =
            text.split_once('=').ok_or("expected a name and its values, as in FAST=5,10,20")?;
        let name = name.trim();
        let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if !is_word || !name.starts_with(|first: char| !first.is_ascii_digit()) {
            return Err("the name must be that of an environment variable, as in FAST=5,10,20");
        }
        if OWN_NAMES.split_whitespace().any(|own| own == name)
            || OWN_VARIABLES.iter().any(|own| name.starts_with(own))
        {
            return Err("the backtest uses this variable itself: choose another name");
        }
        let values = Vec::from_iter(values.split(',').map(|value| value.trim().to_owned()));
        if values.array_windows().any(|[first, next]| is_split_number(first, next)) {
            return Err(
                "a comma separates values: write numbers without one, as in SIZE=1000,2500",
            );
        }
        if values.iter().any(String::is_empty) || BTreeSet::from_iter(&values).len() < values.len()
        {
            return Err("each value must be given once and not be empty, as in FAST=5,10,20");
        }
        Ok(Variable { name: name.to_owned(), values })
    }
}

/// Whether two values are the parts of a number such as `10,000`. `50,200` is a usual list, and `001,002` one of names.
fn is_split_number(first: &str, next: &str) -> bool {
    let are_digits = first.bytes().chain(next.bytes()).all(|byte| byte.is_ascii_digit());
    let is_start = (1..=3).contains(&first.len()) && !first.starts_with('0');
    are_digits && is_start && next.len() == 3 && next.starts_with('0')
}

/// All combinations of the variables, each with all seeds. The seed changes fastest, and then the last variable.
#[derive(Debug, Clone)]
pub struct Runs {
    pub variables: Vec<Variable>,
    first_seed: u64,
    seeds: usize,
    combinations: usize,
}

impl Runs {
    pub fn new(variables: &[Variable], first_seed: u64, seeds: usize) -> Result<Runs> {
        let names = BTreeSet::from_iter(variables.iter().map(|variable| &variable.name));
        ensure!(
            names.len() == variables.len(),
            "--vary names a variable twice: give all its values at once"
        );
        let combinations = variables
            .iter()
            .fold(1, |count: usize, variable| count.saturating_mul(variable.values.len()));
        ensure!(
            combinations.saturating_mul(seeds) <= RUNS_MAX,
            "--vary and --seeds give more than {RUNS_MAX} runs: take fewer values"
        );
        Ok(Runs { variables: variables.to_vec(), first_seed, seeds, combinations })
    }

    pub fn count(&self) -> usize {
        self.combinations * self.seeds
    }

    pub fn seed(&self, run: usize) -> u64 {
        self.first_seed.wrapping_add((run % self.seeds) as u64)
    }

    /// The name and the value of each variable in a run.
    pub fn values(&self, run: usize) -> Vec<(&str, &str)> {
        let mut stride = self.count();
        let values = self.variables.iter().map(|Variable { name, values }| {
            stride /= values.len();
            (name.as_str(), values[run / stride % values.len()].as_str())
        });
        values.collect()
    }

    /// `FAST=5 SLOW=50`, with the seed if there are several.
    fn label(&self, run: usize) -> String {
        let values = self.values(run).into_iter().map(|(name, value)| format!("{name}={value}"));
        let seed = (self.seeds > 1).then(|| format!("--seed {}", self.seed(run)));
        Vec::from_iter(values.chain(seed)).join(" ")
    }
}

/// The result of one run: the fields of a backtest's JSON about the run, and `total`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunResult(pub Value);

impl RunResult {
    pub fn of(outcome: &Outcome) -> RunResult {
        let mut json = json::run(outcome);
        json["warnings"] = outcome.all_warnings().chain(outcome.summary.caveats()).collect();
        json["total"] = json::total(outcome);
        json["hasImpossibleData"] = (!outcome.leading_warnings.is_empty()).into();
        json[SHOWN] = json!({
            "symbols": outcome.title(),
            "testFrom": outcome.test_date().map(|time| time.0 / MILLISECOND_NS),
            "closed": closed_spans(outcome, &outcome.history),
            "equity": equity_curve(outcome, &outcome.history, |point| Some(point.total_return)),
        });
        RunResult(json)
    }

    /// A run that has ended without figures.
    pub fn without_figures(status: &str, problem: &str) -> RunResult {
        RunResult(
            json!({ "complete": false, "status": status, "problems": [problem], "warnings": [], "total": null }),
        )
    }

    pub fn is_complete(&self) -> bool {
        self.0["complete"] == true
    }

    fn has_impossible_data(&self) -> bool {
        self.0["hasImpossibleData"] == true
    }

    fn is_too_large(&self) -> bool {
        self.0["total"]["sizeWarnings"].as_array().is_some_and(|warnings| !warnings.is_empty())
    }

    /// A figure of `total`, as in `/before/profit`, in units of 10^-8. An incomplete run has none.
    fn figure(&self, path: &str) -> Option<Amount> {
        let figure = self.0["total"].pointer(path).filter(|_| self.is_complete())?;
        let text = figure.as_str().map_or_else(|| figure.to_string(), str::to_owned);
        let size = Amount::parse(text.trim_start_matches('-')).ok()?;
        Some(if text.starts_with('-') { -size } else { size })
    }

    fn texts(&self, field: &str) -> impl Iterator<Item = &str> {
        self.0[field].as_array().into_iter().flatten().filter_map(Value::as_str)
    }
}

/// The market that all complete runs have played.
struct Played<'a> {
    symbols: &'a str,
    kinds: Vec<&'a str>,
    from: Stamp,
    to: Stamp,
    test_from: Option<Stamp>,
    closed: &'a str,
}

#[derive(Debug, Clone)]
pub struct Comparison {
    pub command: String,
    /// As they were named.
    pub recordings: Vec<String>,
    pub runs: Runs,
    /// One for each run.
    pub results: Vec<RunResult>,
    /// The warning about files that the runs share.
    pub changed_files: Option<String>,
}

impl Comparison {
    pub fn is_complete(&self) -> bool {
        self.results.iter().all(RunResult::is_complete)
    }

    pub fn to_json(&self) -> Value {
        let runs = self.results.iter().enumerate().map(|(run, RunResult(json))| {
            let values = self
                .runs
                .values(run)
                .into_iter()
                .map(|(name, value)| (name.to_owned(), value.into()));
            let mut json = json.clone();
            json.as_object_mut().and_then(|fields| fields.remove(SHOWN));
            json["values"] = Map::from_iter(values).into();
            json["seed"] = self.runs.seed(run).into();
            json
        });
        json!({
            "complete": self.is_complete(),
            "warnings": self.warnings(),
            "runs": Vec::from_iter(runs),
            "unreachable": self.unreachable(),
            "runFiles": self.changed_files,
        })
    }

    pub(crate) fn junit_cases(&self) -> Vec<Case> {
        let case = |(run, result): (usize, &RunResult)| {
            let problems = Vec::from_iter(result.texts("problems").map(str::to_owned));
            let name = format!("run {}", self.runs.label(run));
            Case::new(name.trim_end(), Status::of_failures(&problems))
        };
        self.results.iter().enumerate().map(case).collect()
    }

    /// `None` if no run is complete.
    fn played(&self) -> Option<Played<'_>> {
        let result = self.results.iter().find(|result| result.is_complete())?;
        let time = |ms: &Value| Some(Stamp(ms.as_u64()? * MILLISECOND_NS));
        Some(Played {
            symbols: result.0[SHOWN]["symbols"].as_str()?,
            kinds: result.texts("data").collect(),
            from: time(&result.0["recordedFrom"])?,
            to: time(&result.0["recordedTo"])?,
            test_from: time(&result.0[SHOWN]["testFrom"]),
            closed: result.0[SHOWN]["closed"].as_str().unwrap_or("[]"),
        })
    }

    /// The variables whose values have all given the same results.
    fn idle_variables(&self) -> Vec<&str> {
        let figures =
            |run: usize| ["/profit", "/turnover"].map(|path| self.results[run].figure(path));
        let mut stride = self.runs.count();
        let idle = self.runs.variables.iter().filter(|variable| {
            let count = variable.values.len();
            stride /= count;
            let with_first_value = |run: usize| run - run / stride % count * stride;
            count > 1
                && (0..self.results.len()).all(|run| {
                    figures(run)[0].is_some() && figures(run) == figures(with_first_value(run))
                })
        });
        idle.map(|variable| variable.name.as_str()).collect()
    }
}
