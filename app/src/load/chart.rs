//! The page of `outcry load --report`: latency against rate, as two charts with a table each.

use html_page::{escaped, html_page};
use load::Percentiles;

use super::problems::problem_of;
use super::sweep::{PERCENTILES, RESPONSES, Run, TRADES, latency_cells, microseconds};

const STYLE: &str = "
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 420px), 1fr)); gap: 24px; margin: 24px 0; }
figure svg { width: 100%; font-size: 11px; fill: var(--ink3); }
.grid { stroke: var(--line); }
polyline { fill: none; stroke: var(--mark); stroke-width: 2; }
g circle { fill: var(--mark); }
.line0 { --mark: var(--buy); } .line1 { --mark: var(--warn); } .line2 { --mark: var(--sell); } .line3 { --mark: var(--ink3); }
.line1 polyline { stroke-dasharray: 8 3; } .line2 polyline { stroke-dasharray: 4 3; } .line3 polyline { stroke-dasharray: 1 3; }
table { width: 100%; border-collapse: collapse; font-size: 12px; }
th, td { padding: 4px 2px; text-align: right; border-bottom: 1px solid var(--line); }
td.state { white-space: normal; }
";

/// The edges of the plot, in a drawing of 480 by 330.
const LEFT: f64 = 56.0;
const RIGHT: f64 = 450.0;
const TOP: f64 = 30.0;
const BOTTOM: f64 = 290.0;
/// The labels of two rates are at least this far apart.
const LABEL_WIDTH: f64 = 44.0;

/// `method` is text that says how the orders were sent.
pub(super) fn page(runs: &[Run], method: &str) -> String {
    let mut sorted = Vec::from_iter(runs);
    sorted.sort_by_key(|run| run.rate);
    let axes = Axes::of(&sorted);
    let responses = figure("Responses", RESPONSES, &axes, &sorted, |run| &run.report.latency);
    let trades = figure("Trades", TRADES, &axes, &sorted, |run| &run.trades);
    let body = format!(
        "<h1>Latency against rate</h1>\n<p>{}</p>\n<div class=\"charts\">{responses}{trades}</div>\n",
        escaped(method)
    );
    html_page("Load test", STYLE, &body)
}

/// Two logarithmic axes. Both charts share them, so that they can be compared.
struct Axes {
    rates: [u64; 2],
    /// The latency goes from 10 to the first power up to 10 to the second, in microseconds.
    powers: [u32; 2],
}

impl Axes {
    fn of(runs: &[&Run]) -> Axes {
        let rate = |run: Option<&&Run>| run.map_or(1, |run| run.rate);
        let times = runs.iter().flat_map(|run| [&run.report.latency, &run.trades]);
        let values = Vec::from_iter(times.filter_map(microseconds).flatten());
        let power = |value: Option<&u64>| value.map_or(0, |value| value.ilog10());
        Axes {
            rates: [rate(runs.first()), rate(runs.last())],
            powers: [power(values.iter().min()), power(values.iter().max()) + 1],
        }
    }

    fn x(&self, rate: u64) -> f64 {
        let [first, last] = self.rates.map(|rate| (rate as f64).ln());
        let part = if first < last { ((rate as f64).ln() - first) / (last - first) } else { 0.5 };
        LEFT + part * (RIGHT - LEFT)
    }

    fn y(&self, microseconds: u64) -> f64 {
        let [low, high] = self.powers.map(f64::from);
        BOTTOM - ((microseconds as f64).log10() - low) / (high - low) * (BOTTOM - TOP)
    }

    fn draw(&self, runs: &[&Run]) -> String {
        let mut shapes = String::new();
        for power in self.powers[0]..=self.powers[1] {
            let y = self.y(10_u64.pow(power));
            let unit = ["µs", "ms", "s", "ks"][power as usize / 3];
            shapes += &format!(
                "<path class=\"grid\" d=\"M{LEFT} {y:.1}H{RIGHT}\"/>\
                 <text x=\"{}\" y=\"{y:.1}\" dy=\"4\" text-anchor=\"end\">{} {unit}</text>",
                LEFT - 8.0,
                10_u64.pow(power % 3)
            );
        }
        let mut free_from = 0.0;
        for Run { rate, .. } in runs {
            let x = self.x(*rate);
            if x >= free_from {
                free_from = x + LABEL_WIDTH;
                shapes +=
                    &format!("<text x=\"{x:.1}\" y=\"308\" text-anchor=\"middle\">{rate}</text>");
            }
        }
        shapes
            + "<text x=\"253\" y=\"326\" text-anchor=\"middle\">orders and cancels per second</text>"
    }
}

fn figure(
    title: &str,
    meaning: &str,
    axes: &Axes,
    runs: &[&Run],
    times: fn(&Run) -> &Percentiles,
) -> String {
    let measured = runs.iter().filter_map(|run| Some((run.rate, microseconds(times(run))?)));
    let measured = Vec::from_iter(measured);
    let table = table(runs, times);
    if measured.is_empty() {
        return format!("<figure><h2>{title}</h2><small>None was timed.</small>{table}</figure>\n");
    }
    let mut shapes = axes.draw(runs);
    for (index, name) in PERCENTILES.iter().enumerate() {
        let mut points = String::new();
        let mut dots = String::new();
        for (rate, values) in &measured {
            let x = axes.x(*rate);
            let y = axes.y(values[index]);
            points += &format!("{x:.1},{y:.1} ");
            dots += &format!(
                "<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"3\"><title>{name} at {rate}/s: {} µs</title></circle>",
                values[index]
            );
        }
        let legend = 56 + 90 * index;
        shapes += &format!(
            "<g class=\"line{index}\"><polyline points=\"{points}\"/>{dots}\
             <polyline points=\"{legend},10 {},10\"/><text x=\"{}\" y=\"14\">{name}</text></g>",
            legend + 24,
            legend + 30
        );
    }
    format!(
        "<figure><h2>{title}</h2><small>{meaning}</small>\n\
         <svg viewBox=\"0 0 480 330\" role=\"img\" aria-label=\"{title}: the table has the values\">{shapes}</svg>\n{table}</figure>\n"
    )
}

/// Six columns fit the screen of a phone.
fn table(runs: &[&Run], times: fn(&Run) -> &Percentiles) -> String {
    let names = ["rate", "answered"].iter().chain(&PERCENTILES);
    let heading = String::from_iter(names.map(|name| format!("<th>{name}")));
    let mut rows = String::new();
    for run in runs {
        rows += &format!("<tr><td>{}<td>{}", run.rate, run.report.throughput);
        rows.extend(latency_cells(times(run)).map(|cell| format!("<td>{cell}")));
        if let Some(problem) = problem_of(&run.report) {
            rows += &format!(
                "<tr><td colspan=\"6\" class=\"state bad\">at {}: {}",
                run.rate,
                escaped(&problem)
            );
        }
        rows += "\n";
    }
    format!(
        "<table>\n<tr><th colspan=\"2\">per second<th colspan=\"4\">microseconds\n<tr>{heading}\n{rows}</table>"
    )
}
