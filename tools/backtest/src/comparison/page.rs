//! A comparison as one HTML page.

use html_page::chart::{self, Axis, Chart, Series, Shape};
use html_page::{escaped, notice};
use pnl::text::time;

use super::table::{Combination, Table};
use super::{Comparison, Played};
use crate::html::heat::{Cell, heat_map};
use crate::html::{STYLE, recordings_text};

/// The best rows have curves of their own colors, and the next ones are gray.
const NAMED_CURVES: usize = 3;
const CURVES_MAX: usize = 30;
const ROWS_MAX: usize = 500;

impl Comparison {
    pub fn html(&self) -> String {
        let (class, state) =
            if self.is_complete() { ("good", "Complete") } else { ("bad", "Incomplete") };
        let title = escaped(&self.title());
        let played = self.played();
        let mut body = format!("<p class=\"state {class}\">{state}</p>\n<h1>{title}</h1>\n");
        body += &self.inputs(played.as_ref());
        body += &notice("bad", "Runs without a result", self.failures().iter());
        body += &notice("late", "Warnings", self.warnings().iter());
        body.extend(played.map(|played| self.equity_curves(&played)));
        if self.is_divided() {
            body += &self.heat_map("Profit before the test date", "/before/profit");
            body += &self.heat_map("Profit from the test date", "/after/profit");
        }
        body += &self.heat_map("Profit", "/profit");
        body += &self.results_table();
        body.extend(self.kept_files().map(|text| format!("<p>{}</p>\n", escaped(&text))));
        body += &self.advice();
        chart::page("Comparison of backtests", STYLE, &body)
    }

    fn inputs(&self, played: Option<&Played<'_>>) -> String {
        let mut rows = vec![("Bot", self.command.clone())];
        let recordings = recordings_text(&self.recordings);
        if let Some(played) = played {
            rows.push(("Recording", format!("{recordings} ({})", played.kinds.join(", "))));
            rows.push(("Market", played.title()));
            rows.extend(played.test_from.map(|date| ("Test date", format!("{} UTC", time(date)))));
        } else {
            rows.push(("Recording", recordings));
        }
        let rows = rows.iter().map(|(name, text)| format!("<dt>{name}<dd>{}", escaped(text)));
        format!("<dl class=\"settings inputs\">{}</dl>\n", String::from_iter(rows))
    }

    fn equity_curves(&self, played: &Played<'_>) -> String {
        let mut ranked = self.ranked();
        // One curve across a token swap would make all others flat.
        if ranked.first().is_some_and(|best| !best.has_impossible_data()) {
            ranked.retain(|combination| !combination.has_impossible_data());
        }
        let curves = ranked.iter().filter_map(|row| Some((row, row.equity_curve()?)));
        let curves = Vec::from_iter(curves.take(CURVES_MAX));
        let mut series = Vec::new();
        for ((combination, curve), rank) in curves.iter().zip(1..) {
            let class =
                if rank <= NAMED_CURVES { format!("rank-{rank}") } else { "rank-other".into() };
            let name = if rank <= NAMED_CURVES || curves.len() == NAMED_CURVES + 1 {
                self.name_of(combination)
            } else if rank == NAMED_CURVES + 1 {
                format!("The next {} rows", curves.len() - NAMED_CURVES)
            } else {
                String::new()
            };
            series.push(Series::new(Shape::Line, &class, &name, curve));
        }
        let description = "The value of the account in the best runs";
        let equity = Chart { title: "Equity", description, series, ..Chart::default() };
        let Played { from, to, test_from, closed, .. } = *played;
        chart::group(&Axis::Dates { from, to, test_from, closed, interval_ms: 1 }, &equity.html())
    }

    /// As in `FAST=5 SLOW=50`.
    fn name_of(&self, combination: &Combination<'_>) -> String {
        let values = self.runs.values(combination.first_run).into_iter();
        let name = Vec::from_iter(values.map(|(name, value)| format!("{name}={value}"))).join(" ");
        if name.is_empty() { "The bot".to_owned() } else { name }
    }

    fn results_table(&self) -> String {
        let Table { columns, rows } = self.table();
        // One cell has the values of all variables.
        let skipped = self.runs.variables.len();
        let columns = &columns[skipped..];
        let mut html = "<h2>Results</h2>\n<div class=\"results\" tabindex=\"0\" role=\"region\" \
                        aria-label=\"Results\"><table><thead><tr><th scope=\"col\">settings"
            .to_owned();
        html.extend(columns.iter().map(|name| format!("<th scope=\"col\" class=\"n\">{name}")));
        html += "</thead>\n";
        for (combination, cells) in self.ranked().iter().zip(&rows).take(ROWS_MAX) {
            let class = if combination.is_doubtful() { " class=\"doubtful\"" } else { "" };
            html +=
                &format!("<tr{class}><th scope=\"row\">{}", escaped(&self.name_of(combination)));
            for (name, cell) in columns.iter().zip(&cells[skipped..]) {
                html += &format!("<td class=\"n\" data-label=\"{name}\">{}", escaped(cell));
            }
            html.push('\n');
        }
        html += "</table></div>\n";
        if rows.len() > ROWS_MAX {
            html +=
                &format!("<small>These are the best {ROWS_MAX} rows. --csv writes all.</small>\n");
        }
        html
    }

    fn advice(&self) -> String {
        let mut html = String::new();
        if self.results.iter().any(|result| result.has_impossible_data()) {
            html += "<small class=\"doubtful\"><b>!</b> The bot traded on impossible data, which the warnings describe. \
                     Such a profit is probably not real, so its row comes last.</small>\n";
        }
        if self.results.iter().any(|result| result.is_too_large()) {
            html += "<small class=\"doubtful\"><b>!</b> In the rows marked TOO LARGE, the bot traded more than the market \
                     would have taken at these prices. The warnings have the figures.</small>\n";
        }
        let next_step = if self.is_divided() {
            "The rows are sorted by the profit before the test date, so the profit after it tests your choice."
        } else {
            "Test your choice on later data with --test-from."
        };
        html + &format!(
            "<small>The best of many settings is partly luck. Trust a region of good results more than one cell. \
             {next_step}</small>\n"
        )
    }

    /// It has a column for each value of the last variable, and a row for each combination of the others.
    fn heat_map(&self, title: &str, path: &str) -> String {
        let Some((last, others)) = self.runs.variables.split_last() else { return String::new() };
        let cell = |combination: &Combination<'_>| {
            let profit = combination.median(path);
            let is_doubtful = combination.is_doubtful();
            Some(Cell {
                value: profit.unwrap_or_default().0,
                text: self.money(profit),
                is_doubtful,
            })
        };
        let combinations = self.combinations();
        let rows = combinations.chunks(last.values.len()).map(|row| {
            let values = self.runs.values(row[0].first_run);
            let name =
                Vec::from_iter(values[..others.len()].iter().map(|(_, value)| *value)).join(", ");
            (name, row.iter().map(cell).collect())
        });
        let corner =
            Vec::from_iter(others.iter().map(|variable| variable.name.as_str())).join(", ");
        let columns =
            Vec::from_iter(last.values.iter().map(|value| format!("{}={value}", last.name)));
        heat_map(title, &corner, &columns, &Vec::from_iter(rows))
    }
}
