//! A comparison as one HTML page without scripts.

use html_page::{escaped, html_page};

use super::Comparison;
use super::table::{Combination, Table};
use crate::html::heat::{Cell, heat_map};
use crate::html::{STYLE, notes, tables};

impl Comparison {
    pub fn html(&self) -> String {
        let (class, state) =
            if self.is_complete() { ("good", "Complete") } else { ("bad", "Incomplete") };
        let title = escaped(&self.title());
        let mut body = format!(
            "<p class=\"state {class}\">{state}</p>\n<h1>{title}</h1>\n<p class=\"command\"><code>{}</code></p>\n",
            escaped(&self.command)
        );
        body += &notes("bad", "Runs without a result", self.failures().iter());
        body += &notes("late", "Warnings", self.warnings().iter());
        if self.is_divided() {
            body += &self.heat_map("Profit before the test date", "/before/profit");
            body += &self.heat_map("Profit from the test date", "/after/profit");
        }
        body += &self.heat_map("Profit", "/profit");
        let Table { columns, rows } = self.table();
        let columns = Vec::from_iter(columns.iter().map(|name| format!(">{name}")));
        body += &tables::table(
            "Results",
            &Vec::from_iter(columns.iter().map(String::as_str)),
            &rows,
            Vec::clone,
        );
        body += "<small>The best of many settings is partly luck. Trust a region of good results more than one cell, and test \
                 your choice on later data with --test-from.</small>\n";
        html_page(&title, STYLE, &body)
    }

    /// It has a column for each value of the last variable, and a row for each combination of the others.
    fn heat_map(&self, title: &str, path: &str) -> String {
        let Some((last, others)) = self.runs.variables.split_last() else { return String::new() };
        let cell = |combination: &Combination<'_>| {
            let profit = combination.median(path);
            Some(Cell { value: profit.unwrap_or_default().0, text: self.money(profit) })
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
