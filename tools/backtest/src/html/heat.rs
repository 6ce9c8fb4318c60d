//! Tables whose cells are colored by their sign and size: the returns by month, and the heat maps of a comparison.

use std::collections::BTreeMap;

use html_page::escaped;
use pnl::mul_div;
use pnl::text::{percent, signed, time};

use crate::outcome::Outcome;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
/// The share of the color in the strongest cell, in percent. The text must stay readable.
const STRENGTH_MAX: i128 = 50;

#[derive(Debug, Clone)]
pub(crate) struct Cell {
    pub(crate) value: i128,
    pub(crate) text: String,
    /// It gets a mark in place of a color, and does not set the scale of the others.
    pub(crate) is_doubtful: bool,
}

/// A row is its name and a cell for each column. `corner` stands above the names.
pub(crate) fn heat_map(
    title: &str,
    corner: &str,
    columns: &[String],
    rows: &[(String, Vec<Option<Cell>>)],
) -> String {
    let cells = rows.iter().flat_map(|(_, cells)| cells.iter().flatten());
    let largest =
        cells.filter(|cell| !cell.is_doubtful).map(|cell| cell.value.abs()).max().unwrap_or(0);
    let title = escaped(title);
    let mut html = format!(
        "<h2>{title}</h2>\n<div class=\"heat\" tabindex=\"0\" role=\"region\" aria-label=\"{title}\"><table><thead><tr><th scope=\"col\">{}",
        escaped(corner)
    );
    html.extend(
        columns.iter().map(|column| format!("<th scope=\"col\" class=\"n\">{}", escaped(column))),
    );
    html += "</thead>\n";
    for (name, cells) in rows {
        html += &format!("<tr><th scope=\"row\">{}", escaped(name));
        html.extend(
            cells
                .iter()
                .map(|cell| cell.as_ref().map_or("<td>".to_owned(), |cell| colored(cell, largest))),
        );
        html.push('\n');
    }
    html + "</table></div>\n"
}

fn colored(cell: &Cell, largest: i128) -> String {
    if cell.is_doubtful {
        return format!("<td class=\"n doubtful\"><b>!</b> {}", escaped(&cell.text));
    }
    let color = if cell.value < 0 { "sell" } else { "buy" };
    let strength = mul_div(cell.value.abs(), STRENGTH_MAX, largest);
    format!(
        "<td class=\"n\" style=\"background: color-mix(in srgb, var(--{color}) {strength}%, transparent)\">{}",
        escaped(&cell.text)
    )
}

pub(super) fn months(outcome: &Outcome) -> String {
    let mut years = BTreeMap::<String, Vec<Option<Cell>>>::new();
    for period in outcome.periods.months() {
        let date = time(period.until);
        let mut numbers = date.split('-');
        let year = numbers.next().unwrap_or_default().to_owned();
        let month: usize = numbers.next().and_then(|month| month.parse().ok()).unwrap_or(1);
        let text = signed(percent(period.total_return));
        let cell =
            period.total_return.map(|ratio| Cell { value: ratio.0, text, is_doubtful: false });
        years.entry(year).or_insert_with(|| vec![None; MONTHS.len()])[month - 1] = cell;
    }
    if years.is_empty() {
        return String::new();
    }
    heat_map("Returns by month", "Year", &MONTHS.map(str::to_owned), &Vec::from_iter(years))
}
