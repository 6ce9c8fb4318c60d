//! The data of a report's charts: equity beside buy-and-hold, drawdown, and the fills on the candles.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use cli_support::text::count;
use html_page::chart::{Axis, Chart, Series, Shape, Unit, group, list};
use pnl::{Candle, EquityPoint, History, Ratio, mul_div};
use protocol::{Amount, DAY_NS, InstrumentId, MILLISECOND_NS, SCALE, Side, Stamp};

use crate::outcome::Outcome;

/// The most symbols that get a chart.
const MARKETS_MAX: usize = 6;
const ONE: i128 = SCALE as i128;

pub(super) fn charts(outcome: &Outcome) -> String {
    let history = outcome.history.fine.as_deref().unwrap_or(&outcome.history);
    let charts = [equity(outcome, history), drawdown(outcome, history), markets(outcome, history)];
    let axis = Axis::Dates {
        from: outcome.recorded(outcome.summary.from),
        to: outcome.recorded(outcome.summary.to),
        test_from: outcome.test_date(),
        closed: &closed_spans(outcome, history),
        interval_ms: history.interval_ns / MILLISECOND_NS,
    };
    group(&axis, &charts.concat())
}

/// A time with its values, as in `[1709251200000,61130.98]`.
fn row(time: Stamp, values: &[Amount]) -> String {
    let values = values.iter().map(|value| pnl::text::exact(*value).replace(',', ""));
    list([(time.0 / MILLISECOND_NS).to_string()].into_iter().chain(values))
}

/// The times that the axis leaves out. Intervals of several days span them anyway.
pub(crate) fn closed_spans(outcome: &Outcome, history: &History) -> String {
    let closed = if history.interval_ns > DAY_NS { &[][..] } else { &outcome.closed_times };
    list(closed.iter().map(|span| list([span.start, span.end].map(|time| time.0 / MILLISECOND_NS))))
}

/// What the start value has become with these returns, so transfers do not appear in it.
pub(crate) fn equity_curve(
    outcome: &Outcome,
    history: &History,
    return_at: impl Fn(&EquityPoint) -> Option<Ratio>,
) -> String {
    let start = outcome.summary.start_value;
    let first = row(outcome.recorded(outcome.summary.from), &[start]);
    let points = history.equity.iter().filter_map(|point| {
        let value = Amount(mul_div(start.0, ONE + return_at(point)?.0, ONE));
        Some(row(outcome.recorded(point.time), &[value]))
    });
    list([first].into_iter().chain(points))
}

fn equity(outcome: &Outcome, history: &History) -> String {
    let summary = &outcome.summary;
    let own = equity_curve(outcome, history, |point| Some(point.total_return));
    let held = equity_curve(outcome, history, |point| summary.buy_and_hold_at(history, point.time));
    let chart = Chart {
        title: &format!("Equity in {}", summary.quote),
        description: "The value of the account, and of buy-and-hold",
        series: vec![
            Series::new(Shape::Line, "own", "The bot", &own),
            Series::new(Shape::Line, "held", "Buy and hold", &held),
        ],
        ..Chart::default()
    };
    chart.html()
}

fn drawdown(outcome: &Outcome, history: &History) -> String {
    let zero_at = |time: Stamp| row(outcome.recorded(time), &[Amount(0)]);
    let points = history.equity.iter();
    let points =
        points.map(|point| row(outcome.recorded(point.time), &[Amount(-100 * point.drawdown.0)]));
    let points = list([zero_at(outcome.summary.from)].into_iter().chain(points));
    let chart = Chart {
        class: "low",
        title: "Drawdown",
        description: "The loss since the highest value so far",
        unit: Unit::Percent,
        axis_values: &[0],
        series: vec![Series::new(Shape::Area, "drawdown", "", &points)],
    };
    chart.html()
}

/// The symbols with the most fills, or without any fills that of buy-and-hold.
fn markets(outcome: &Outcome, history: &History) -> String {
    let mut symbols =
        Vec::from_iter(outcome.summary.symbols.iter().map(|it| (Reverse(it.fills), it.instrument)));
    if symbols.is_empty() {
        symbols.extend(outcome.summary.benchmark.iter().map(|it| (Reverse(0), it.0)));
    }
    symbols.sort_unstable();
    let charts = symbols.iter().take(MARKETS_MAX).filter_map(|(_, id)| {
        Some(market(outcome, *id, history.candles.get(id)?, history.interval_ns))
    });
    let more = symbols.len().saturating_sub(MARKETS_MAX);
    let more = (more > 0).then(|| {
        format!("<small>Without a chart: {} with fills.</small>\n", count(more, "more symbol"))
    });
    charts.chain(more).collect()
}

fn market(outcome: &Outcome, id: InstrumentId, candles: &[Candle], interval_ns: u64) -> String {
    let candles = candles.iter().map(|candle| {
        let prices = [candle.open, candle.high, candle.low, candle.close];
        row(outcome.recorded(candle.time), &prices.map(|price| Amount(price.0.into())))
    });
    let fills = |side: Side| {
        list(fill_groups(outcome, id, side, interval_ns).into_values().map(|group| {
            let values = [group.price, group.quantity, group.fills * ONE];
            row(outcome.recorded(group.time), &values.map(Amount))
        }))
    };
    let traded = outcome.summary.symbols.iter().find(|symbol| symbol.instrument == id);
    let is_contract =
        traded.map_or(outcome.summary.futures.is_some(), |symbol| symbol.position_side.is_some());
    let name = if is_contract { "Mark price, candles" } else { "Candles" };
    let chart = Chart {
        title: outcome.symbol(id),
        description: "The candles, with the bot's fills",
        series: vec![
            Series::new(Shape::Fills, "buy", "Buy", &fills(Side::Buy)),
            Series::new(Shape::Fills, "sell", "Sell", &fills(Side::Sell)),
            Series::new(Shape::Candles, "prices", name, &list(candles)),
        ],
        ..Chart::default()
    };
    chart.html()
}

/// The fills of one side in one candle.
struct FillGroup {
    time: Stamp,
    fills: i128,
    quantity: i128,
    /// The average, weighted by quantity.
    price: i128,
}

fn fill_groups(
    outcome: &Outcome,
    id: InstrumentId,
    side: Side,
    interval_ns: u64,
) -> BTreeMap<u64, FillGroup> {
    let mut groups = BTreeMap::new();
    let fills = outcome.history.fills.iter();
    for fill in fills.filter(|fill| fill.instrument == id && fill.side == side) {
        let empty = FillGroup { time: fill.time, fills: 0, quantity: 0, price: 0 };
        let group = groups.entry(fill.time.0 / interval_ns).or_insert(empty);
        let quantity = i128::from(fill.quantity.0);
        group.fills += 1;
        group.quantity += quantity;
        group.price += mul_div(i128::from(fill.price.0) - group.price, quantity, group.quantity);
    }
    groups
}
