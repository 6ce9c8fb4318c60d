//! The charts: equity beside buy-and-hold, drawdown, and the fills on the candles.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use cli_support::text::count;
use html_page::escaped;
use pnl::text::{exact, time};
use pnl::{Candle, History, Ratio, mul_div};
use protocol::{Amount, InstrumentId, SCALE, Side, Stamp};

use super::plot::Plot;
use crate::outcome::{Outcome, span_text};

/// The most symbols that get a chart.
const MARKETS_MAX: usize = 6;
const ONE: i128 = SCALE as i128;
/// Triangles whose tips are at the price.
const BUY: &str = "M0 0l4.5 8h-9z";
const SELL: &str = "M0 0l4.5 -8h-9z";

/// What the charts show of a run.
pub(super) struct View<'a> {
    pub(super) outcome: &'a Outcome,
    pub(super) history: &'a History,
    /// By the exchange's clock.
    pub(super) span: RangeInclusive<Stamp>,
    pub(super) markers_max: usize,
}

impl View<'_> {
    pub(super) fn charts(&self) -> String {
        [equity(self), drawdown(self), markets(self)].concat()
    }

    fn times(&self) -> (Stamp, Stamp) {
        (self.outcome.recorded(*self.span.start()), self.outcome.recorded(*self.span.end()))
    }

    fn point_before(&self) -> Option<&pnl::EquityPoint> {
        self.history.equity.iter().rfind(|it| it.time < *self.span.start())
    }

    fn points(&self) -> impl Iterator<Item = &pnl::EquityPoint> + Clone {
        self.history.equity.iter().filter(|it| self.span.contains(&it.time))
    }
}

fn figure(class: &str, title: &str, legend: &str, chart: &str) -> String {
    format!(
        "<figure class=\"{class}\"><figcaption><h2>{title}</h2>{legend}</figcaption>\n{chart}</figure>\n"
    )
}

/// Both curves show what the start value has become, so transfers do not appear in them.
fn equity(view: &View<'_>) -> String {
    let outcome = view.outcome;
    let (summary, history) = (&outcome.summary, view.history);
    let grown = |by: Ratio| mul_div(summary.start_value.0, ONE + by.0, ONE);
    let curve = |at: &dyn Fn(&pnl::EquityPoint) -> Option<Ratio>| {
        let first = grown(view.point_before().and_then(at).unwrap_or_default());
        let points =
            view.points().filter_map(|it| Some((outcome.recorded(it.time), grown(at(it)?))));
        Vec::from_iter([(view.times().0, first)].into_iter().chain(points))
    };
    let own = curve(&|it| Some(it.total_return));
    let held = curve(&|it| summary.buy_and_hold_at(history, it.time));
    let values = own.iter().chain(&held).map(|it| it.1);
    let plot = Plot::new(view.times(), values, (summary.start_value.0 / 100_000).max(1));
    let shapes = format!(
        "<path class=\"held\" d=\"{}\"/><path class=\"own\" d=\"{}\"/>",
        plot.line(held.into_iter()),
        plot.line(own.into_iter())
    );
    let legend =
        "<span class=\"key own\">The bot</span><span class=\"key held\">Buy and hold</span>";
    let chart = plot.draw("The value of the account, and of buy-and-hold", "", &shapes, "");
    figure("tall", &format!("Equity in {}", escaped(&summary.quote)), legend, &chart)
}

fn drawdown(view: &View<'_>) -> String {
    let outcome = view.outcome;
    let (from, to) = view.times();
    let points = view.points().map(|it| (outcome.recorded(it.time), -100 * it.drawdown.0));
    let first = view.point_before().map_or(0, |it| -100 * it.drawdown.0);
    let points = [(from, 0), (from, first)].into_iter().chain(points).chain([(to, 0)]);
    let plot = Plot::new((from, to), points.clone().map(|it| it.1), ONE / 100);
    let shape = format!("<path class=\"drawdown\" d=\"{}z\"/>", plot.line(points));
    let chart = plot.draw("The loss since the highest value so far", " %", &shape, "");
    figure("low", "Drawdown", "", &chart)
}

/// The symbols with the most fills, or without any fills that of buy-and-hold.
fn markets(view: &View<'_>) -> String {
    let outcome = view.outcome;
    let mut symbols =
        Vec::from_iter(outcome.summary.symbols.iter().map(|it| (Reverse(it.fills), it.instrument)));
    if symbols.is_empty() {
        symbols.extend(outcome.summary.benchmark.iter().map(|it| (Reverse(0), it.0)));
    }
    symbols.sort_unstable();
    let charts = symbols
        .iter()
        .take(MARKETS_MAX)
        .filter_map(|(_, id)| Some(market(view, *id, view.history.candles.get(id)?)));
    let more = symbols.len().saturating_sub(MARKETS_MAX);
    let more = (more > 0).then(|| {
        format!("<small>Without a chart: {} with fills.</small>\n", count(more, "more symbol"))
    });
    charts.chain(more).collect()
}

fn market(view: &View<'_>, id: InstrumentId, candles: &[Candle]) -> String {
    let outcome = view.outcome;
    let interval_ns = view.history.interval_ns;
    let candles = Vec::from_iter(candles.iter().filter(|it| view.span.contains(&it.time)));
    let middle =
        |time: Stamp| outcome.recorded(Stamp(time.0 - time.0 % interval_ns + interval_ns / 2));
    let groups = fill_groups(view, id, interval_ns);
    let prices = candles.iter().flat_map(|it| [it.low.0, it.high.0]).map(i128::from);
    let step_min = prices.clone().max().unwrap_or(0) / 1_000_000;
    let plot =
        Plot::new(view.times(), prices.chain(groups.values().map(|it| it.price)), step_min.max(1));
    let half = (plot.x(Stamp(view.times().0.0.saturating_add(interval_ns))) * 7 / 20).clamp(1, 60);
    let [mut wicks, mut rising, mut falling] = [(); 3].map(|()| String::new());
    for it in candles {
        let x = plot.x(middle(it.time));
        let [open, high, low, close] =
            [it.open, it.high, it.low, it.close].map(|it| plot.y(it.0.into()));
        wicks += &format!("M{x} {high}V{low}");
        let bodies = if it.close >= it.open { &mut rising } else { &mut falling };
        *bodies += &format!("M{} {open}H{}V{close}H{}z", x - half, x + half, x - half);
    }
    let shapes = format!(
        "<path class=\"wick\" d=\"{wicks}\"/><path class=\"rising\" d=\"{rising}\"/>\
         <path class=\"falling\" d=\"{falling}\"/>"
    );
    let markers = groups.iter().map(|((_, is_buy), it)| {
        let (class, shape, verb) =
            if *is_buy { ("buy", BUY, "Bought") } else { ("sell", SELL, "Sold") };
        let title = format!(
            "{verb} {} at {} in {}, from {}",
            exact(Amount(it.quantity)),
            outcome.summary.price(Amount(it.price)),
            count(it.fills, "fill"),
            time(outcome.recorded(it.time))
        );
        let shape = format!("<path class=\"{class}\" d=\"{shape}\"><title>{title}</title></path>");
        plot.marker(middle(it.time), it.price, &shape)
    });
    let traded = outcome.summary.symbols.iter().find(|symbol| symbol.instrument == id);
    let is_contract =
        traded.map_or(outcome.summary.futures.is_some(), |symbol| symbol.position_side.is_some());
    let legend = format!(
        "<span class=\"key buy\">Buy</span><span class=\"key sell\">Sell</span><span>{} of {}</span>",
        if is_contract { "Mark price, candles" } else { "Candles" },
        span_text(Duration::from_nanos(interval_ns))
    );
    let chart =
        plot.draw("The candles, with the bot's fills", "", &shapes, &markers.collect::<String>());
    figure("tall", &escaped(outcome.symbol(id)), &legend, &chart)
}

/// The fills of one side in one candle.
struct FillGroup {
    time: Stamp,
    fills: usize,
    quantity: i128,
    /// The average, weighted by quantity.
    price: i128,
}

/// If there would be too many groups, each covers several candles.
fn fill_groups(
    view: &View<'_>,
    id: InstrumentId,
    interval_ns: u64,
) -> BTreeMap<(u64, bool), FillGroup> {
    let mut groups = BTreeMap::new();
    let fills = view.outcome.history.fills.iter();
    for fill in fills.filter(|it| it.instrument == id && view.span.contains(&it.time)) {
        let key = (fill.time.0 / interval_ns, fill.side == Side::Buy);
        let group = groups.entry(key).or_insert(FillGroup {
            time: fill.time,
            fills: 0,
            quantity: 0,
            price: 0,
        });
        let (price, quantity) = (i128::from(fill.price.0), i128::from(fill.quantity.0));
        (group.fills, group.quantity) = (group.fills + 1, group.quantity + quantity);
        group.price += mul_div(price - group.price, quantity, group.quantity);
    }
    if groups.len() > view.markers_max { fill_groups(view, id, 2 * interval_ns) } else { groups }
}
