//! A comparison as a table for a terminal, and as rows for a CSV file.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bot_runner::problems::Problem;
use bot_runner::run_files::kept_text;
use cli_support::text::{count, one_line};
use pnl::Ratio;
use pnl::text::{percent, rounded, signed, time};
use protocol::{Amount, SCALE};

use super::{Comparison, Played, RunResult, SHOWN};
use crate::outcome::problem_warning;

/// The most warnings and failures that are shown. The JSON has all.
const NOTES_MAX: usize = 10;
const LINE_LENGTH_MAX: usize = 1_000;
const VALUE_LENGTH_MAX: usize = 40;
/// The columns of a CSV file after the variables, the seed and the status, with their places in `total`.
const CSV_FIGURES: [(&str, &str); 14] = [
    ("profit", "/profit"),
    ("return", "/return"),
    ("max_drawdown", "/maxDrawdown"),
    ("sharpe_ratio", "/sharpeRatio"),
    ("trades", "/trades"),
    ("win_rate", "/winRate"),
    ("fees", "/fees"),
    ("time_in_market", "/timeInMarket"),
    ("profit_before", "/before/profit"),
    ("return_before", "/before/return"),
    ("trades_before", "/before/trades"),
    ("profit_after", "/after/profit"),
    ("return_after", "/after/return"),
    ("trades_after", "/after/trades"),
];

/// The runs of one combination of values.
#[derive(Clone, Copy)]
pub(super) struct Combination<'a> {
    pub(super) first_run: usize,
    results: &'a [RunResult],
}

/// Texts that are not escaped yet.
pub(super) struct Table {
    pub(super) columns: Vec<String>,
    pub(super) rows: Vec<Vec<String>>,
}

impl Played<'_> {
    pub(super) fn title(&self) -> String {
        format!("{}, {} to {} UTC", self.symbols, time(self.from), time(self.to))
    }
}

impl Combination<'_> {
    /// A figure of its complete runs, the lowest first.
    fn figures(&self, path: &str) -> Vec<Amount> {
        let mut figures =
            Vec::from_iter(self.results.iter().filter_map(|result| result.figure(path)));
        figures.sort_unstable();
        figures
    }

    /// Of an even number of seeds, the lower of the two in the middle.
    pub(super) fn median(&self, path: &str) -> Option<Amount> {
        let figures = self.figures(path);
        figures.get(figures.len().saturating_sub(1) / 2).copied()
    }

    pub(super) fn has_impossible_data(&self) -> bool {
        self.results.iter().any(RunResult::has_impossible_data)
    }

    fn is_too_large(&self) -> bool {
        self.results.iter().any(RunResult::is_too_large)
    }

    pub(super) fn is_doubtful(&self) -> bool {
        self.has_impossible_data() || self.is_too_large()
    }

    /// That of the seed with the median profit.
    pub(super) fn equity_curve(&self) -> Option<&str> {
        let median = Some(self.median("/profit")?);
        let result = self.results.iter().find(|result| result.figure("/profit") == median)?;
        result.0[SHOWN]["equity"].as_str()
    }

    fn status(&self) -> String {
        let failed = Vec::from_iter(self.results.iter().filter(|result| !result.is_complete()));
        let status = failed.first().map(|result| result.0["status"].as_str().unwrap_or_default());
        match status {
            Some(status) if self.results.len() > 1 => {
                format!("{status} in {} of {}", failed.len(), self.results.len())
            }
            Some(status) => status.to_owned(),
            None if self.has_impossible_data() => "IMPOSSIBLE DATA".to_owned(),
            None if self.is_too_large() => "TOO LARGE".to_owned(),
            None if self.results.iter().any(|result| result.texts("warnings").next().is_some()) => {
                "warning".to_owned()
            }
            None => "complete".to_owned(),
        }
    }
}

impl Comparison {
    pub(super) fn combinations(&self) -> Vec<Combination<'_>> {
        let chunks = self.results.chunks(self.runs.seeds).enumerate();
        chunks
            .map(|(index, results)| Combination { first_run: index * self.runs.seeds, results })
            .collect()
    }

    pub(super) fn is_divided(&self) -> bool {
        self.results.iter().any(|result| result.figure("/after/profit").is_some())
    }

    /// An amount in cents, unless the account is so small that they would hide much.
    pub(super) fn money(&self, amount: Option<Amount>) -> String {
        let start = self.results.iter().find_map(|result| result.figure("/startValue"));
        let is_small = start.is_some_and(|start| start.0 < 1_000 * i128::from(SCALE));
        amount.map_or("–".to_owned(), |amount| {
            signed(rounded(amount, if is_small { 8 } else { 2 }))
        })
    }

    pub(super) fn title(&self) -> String {
        let quote = self.results.iter().find_map(|result| result.0["total"]["quote"].as_str());
        let mut title = format!("Comparison of {}", count(self.results.len(), "backtest"));
        title.extend(quote.map(|quote| format!(", in {quote}")));
        title.extend(
            (self.runs.seeds > 1).then(|| format!(", as medians of {} seeds", self.runs.seeds)),
        );
        title
    }

    /// The best comes first. With `--test-from` that is the best before that date, so that the time after it tests the
    /// choice. A profit from impossible data comes after all others.
    pub(super) fn ranked(&self) -> Vec<Combination<'_>> {
        let path = if self.is_divided() { "/before/profit" } else { "/profit" };
        let mut combinations = self.combinations();
        combinations.sort_by_cached_key(|combination| {
            let profit = combination.median(path);
            (profit.is_none(), combination.has_impossible_data(), Reverse(profit))
        });
        combinations
    }

    /// It has a row for each of [`Comparison::ranked`].
    pub(super) fn table(&self) -> Table {
        let mut columns =
            Vec::from_iter(self.runs.variables.iter().map(|variable| variable.name.as_str()));
        columns.push("profit");
        if self.runs.seeds > 1 {
            columns.extend(["lowest", "highest"]);
        }
        if self.is_divided() {
            columns.extend(["before", "after"]);
        }
        columns.extend(["return", "drawdown", "trades", "status"]);
        Table {
            columns: columns.into_iter().map(str::to_owned).collect(),
            rows: self.ranked().iter().map(|combination| self.row(combination)).collect(),
        }
    }

    fn row(&self, combination: &Combination<'_>) -> Vec<String> {
        let values = self.runs.values(combination.first_run).into_iter();
        let mut cells = Vec::from_iter(values.map(|(_, value)| one_line(value, VALUE_LENGTH_MAX)));
        let mut amounts = vec![combination.median("/profit")];
        if self.runs.seeds > 1 {
            let profits = combination.figures("/profit");
            amounts.extend([profits.first().copied(), profits.last().copied()]);
        }
        if self.is_divided() {
            amounts
                .extend(["/before/profit", "/after/profit"].map(|path| combination.median(path)));
        }
        cells.extend(amounts.into_iter().map(|amount| self.money(amount)));
        let share = |path| percent(combination.median(path).map(|ratio| Ratio(ratio.0)));
        let trades =
            combination.median("/trades").map_or("–".to_owned(), |trades| rounded(trades, 0));
        cells.extend([
            signed(share("/return")),
            share("/maxDrawdown"),
            trades,
            combination.status(),
        ]);
        cells
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let idle = self.idle_variables().into_iter();
        let idle = idle.map(|name| format!("All values of {name} give the same result. Does the bot read this environment variable?"));
        let blocked = self.unreachable().into_iter().take(NOTES_MAX).map(|host| {
            let Problem { text, advice, .. } = Problem::of_blocked_host(host, 1);
            problem_warning(&format!("{text}: {advice}"))
        });
        idle.chain(blocked).chain(self.notes("warnings", true)).collect()
    }

    /// The hosts and ports that the bot could not reach in any of the runs, complete or not.
    pub fn unreachable(&self) -> BTreeSet<&str> {
        self.results.iter().flat_map(RunResult::unreachable).collect()
    }

    pub(super) fn kept_files(&self) -> Option<String> {
        self.changed_files.as_ref().map(|folder| kept_text(folder.as_ref()))
    }

    pub(super) fn failures(&self) -> Vec<String> {
        self.notes("problems", false)
    }

    /// The texts of a field of the complete or the failed runs, each once, with the runs that have it. The most frequent
    /// come first.
    fn notes(&self, field: &str, of_complete: bool) -> Vec<String> {
        let mut runs_by_text = BTreeMap::<&str, Vec<usize>>::new();
        let results = self.results.iter().enumerate();
        for (run, result) in results.filter(|(_, result)| result.is_complete() == of_complete) {
            for text in result.texts(field).filter(|text| !result.is_about_blocked_host(text)) {
                runs_by_text.entry(text).or_default().push(run);
            }
        }
        let mut all = Vec::from_iter(runs_by_text);
        all.sort_by_key(|(_, runs)| (Reverse(runs.len()), runs[0]));
        let notes = all.iter().take(NOTES_MAX).map(|(text, runs)| match runs.len() {
            count if count == self.results.len() => (*text).to_owned(),
            1 => format!("{}: {text}", self.runs.label(runs[0])),
            count => format!("{} and {} more: {text}", self.runs.label(runs[0]), count - 1),
        });
        let more =
            (all.len() > NOTES_MAX).then(|| format!("--json has {} more.", all.len() - NOTES_MAX));
        notes.chain(more).collect()
    }

    /// The header, and a row for each run. The first cells of a row are the values of the variables.
    pub fn csv_rows(&self) -> Vec<Vec<String>> {
        let names = self.runs.variables.iter().map(|variable| variable.name.as_str());
        let header = names.chain(["seed", "status", "warnings"]);
        let header =
            header.chain(CSV_FIGURES.map(|(name, _)| name)).chain(["impossible_data", "too_large"]);
        let rows = self.results.iter().enumerate().map(|(run, result)| {
            let mut cells = Vec::from_iter(
                self.runs.values(run).into_iter().map(|(_, value)| value.to_owned()),
            );
            cells.push(self.runs.seed(run).to_string());
            cells.push(result.0["status"].as_str().unwrap_or_default().to_owned());
            cells.push(result.texts("warnings").count().to_string());
            let plain = |figure: Amount| protocol::number::decimal(figure);
            cells.extend(
                CSV_FIGURES.map(|(_, path)| result.figure(path).map(plain).unwrap_or_default()),
            );
            cells.push(result.has_impossible_data().to_string());
            cells.push(result.is_too_large().to_string());
            cells
        });
        [header.map(str::to_owned).collect()].into_iter().chain(rows).collect()
    }
}

impl RunResult {
    pub fn unreachable(&self) -> impl Iterator<Item = &str> {
        self.texts("unreachable")
    }

    /// Such a warning has the run's own count. The comparison names each host once.
    fn is_about_blocked_host(&self, warning: &str) -> bool {
        self.unreachable().any(|host| warning.contains(&Problem::of_blocked_host(host, 1).text))
    }
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "\n{}", one_line(&self.title(), LINE_LENGTH_MAX))?;
        if let Some(played) = self.played() {
            let test = played.test_from.map(|date| format!(", test from {}", time(date)));
            writeln!(
                f,
                "{}{}",
                one_line(&played.title(), LINE_LENGTH_MAX),
                test.unwrap_or_default()
            )?;
        }
        writeln!(f)?;
        let Table { columns, rows } = self.table();
        let lines = || [&columns].into_iter().chain(&rows);
        let width =
            |column: usize| lines().map(|cells| cells[column].chars().count()).max().unwrap_or(0);
        let widths = Vec::from_iter((0..columns.len()).map(width));
        for cells in lines() {
            let Some((status, numbers)) = cells.split_last() else { continue };
            numbers
                .iter()
                .zip(&widths)
                .try_for_each(|(cell, width)| write!(f, "  {cell:>width$}"))?;
            writeln!(f, "  {status}")?;
        }
        for (label, notes) in [("Warning", self.warnings()), ("Failed", self.failures())] {
            if !notes.is_empty() {
                writeln!(f)?;
            }
            notes
                .iter()
                .try_for_each(|note| writeln!(f, "{label}: {}", one_line(note, LINE_LENGTH_MAX)))?;
        }
        self.kept_files().map_or(Ok(()), |text| writeln!(f, "\n{text}"))
    }
}
