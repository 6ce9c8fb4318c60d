//! No simple strategy has a profit before fees on generated prices, at any tick.

use protocol::price_model::PriceModel;
use protocol::synthetic::{BookShape, SourcePoint};
use protocol::{Price, Side};

use crate::PricePath;
use crate::tests::{DAY, at, path_with};

const SEEDS: u64 = 40;
const STEPS: i64 = 1_500;
/// DOGE costs 15,000,000 units, and moves by about 2,500 in a second.
const TICKS: [u64; 4] = [1, 1_000, 10_000, 60_000];
/// Among about 100 results, chance alone puts one beyond this many standard errors once in 3,000 times.
const ERRORS_MAX: f64 = 4.0;

/// What a bot sees at the end of a step.
#[derive(Clone, Copy)]
struct Seen {
    last: SourcePoint,
    bid: f64,
    ask: f64,
    /// What takers bought in the step's candle, less what they sold.
    flow: f64,
    /// The quantity of the best five bids, less that of the asks.
    imbalance: f64,
}

type TradeSource = fn(&PricePath, i64) -> SourcePoint;
/// Returns the next position from the steps so far, and from the current position.
type Strategy = fn(&[Seen], f64) -> f64;

fn sign(number: f64) -> f64 {
    if number == 0.0 { 0.0 } else { number.signum() }
}

fn change(seen: &[Seen], steps: usize) -> f64 {
    let price = |index: usize| seen[index].last.price.0 as f64;
    price(seen.len() - 1) - price(seen.len().saturating_sub(steps + 1))
}

/// Buys after a down-tick if the ask is the last price, and sells after an up-tick if the bid is.
fn against_the_tick(seen: &[Seen], position: f64) -> f64 {
    let Seen { last, bid, ask, .. } = seen[seen.len() - 1];
    let price = last.price.0 as f64;
    match sign(change(seen, 1)) {
        ..0.0 if ask == price => 1.0,
        1.0 if bid == price => -1.0,
        _ => position,
    }
}

const STRATEGIES: [(&str, Strategy); 8] =
    [
        ("against the tick", against_the_tick),
        ("with the last taker", |seen, _| {
            if seen[seen.len() - 1].last.taker == Side::Buy { 1.0 } else { -1.0 }
        }),
        ("with the order flow", |seen, _| sign(seen[seen.len() - 1].flow)),
        ("against the order flow", |seen, _| -sign(seen[seen.len() - 1].flow)),
        ("with the imbalance", |seen, _| sign(seen[seen.len() - 1].imbalance)),
        ("against the imbalance", |seen, _| -sign(seen[seen.len() - 1].imbalance)),
        ("momentum", |seen, _| sign(change(seen, 20))),
        ("mean reversion", |seen, _| -sign(change(seen, 20))),
    ];

fn market(seed: u64, tick: u64) -> PricePath {
    path_with("DOGE", "USDT", |model| {
        *model = PriceModel { seed, tick: Price(tick), ..*model };
    })
}

/// The book has the narrowest spread that a user can set.
fn watch(path: &PricePath, step_seconds: i64, trade: TradeSource) -> Vec<Seen> {
    let shape = BookShape { spread: 0, ..BookShape::default() };
    let see = |step: i64| {
        let second = step * step_seconds;
        let last = trade(path, second);
        let book = shape.around((last.price, last.taker), path.model().tick.0, 1);
        let candle = path.candle(at(second - step_seconds), at(second));
        let flow = (candle.bought - candle.sold).0 as f64;
        let total = |side| {
            book.with_varied_sizes()
                .levels(side)
                .take(5)
                .map(|(_, size)| size.0 as f64)
                .sum::<f64>()
        };
        let imbalance = total(Side::Buy) - total(Side::Sell);
        Seen { last, bid: book.bid.0 as f64, ask: book.ask.0 as f64, flow, imbalance }
    };
    (0..STEPS).map(see).collect()
}

/// Of market orders, with the last position closed.
fn profit(seen: &[Seen], strategy: Strategy) -> f64 {
    let mut position = 0.0;
    let mut cash = 0.0;
    for (index, now) in seen.iter().enumerate() {
        let is_last = index + 1 == seen.len();
        let wanted = if is_last { 0.0 } else { strategy(&seen[..=index], position) };
        let bought = wanted - position;
        cash -= bought * if bought > 0.0 { now.ask } else { now.bid };
        position = wanted;
    }
    cash
}

/// How many standard errors the mean is above 0.
fn standard_errors(results: &[f64]) -> f64 {
    let count = results.len() as f64;
    let mean = results.iter().sum::<f64>() / count;
    let squares: f64 = results.iter().map(|result| (result - mean).powi(2)).sum();
    mean / (squares / (count - 1.0) / count).sqrt()
}

fn profitable_strategies(trade: TradeSource, steps_seconds: &[i64]) -> Vec<String> {
    let mut found = Vec::new();
    for (&step_seconds, tick) in
        steps_seconds.iter().flat_map(|step| TICKS.map(|tick| (step, tick)))
    {
        let markets = (0..SEEDS).map(|seed| watch(&market(seed, tick), step_seconds, trade));
        let markets = Vec::from_iter(markets);
        for (name, strategy) in STRATEGIES {
            let profits = Vec::from_iter(markets.iter().map(|seen| profit(seen, strategy)));
            let errors = standard_errors(&profits);
            if errors > ERRORS_MAX {
                found.push(format!("{name}, each {step_seconds} s, tick {tick}: {errors:.1}"));
            }
        }
    }
    found
}

#[test]
fn no_strategy_has_a_profit() {
    let found = profitable_strategies(|path, second| path.trade(at(second)), &[1, 5]);
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn a_planted_leak_is_found() {
    let on_the_nearest_tick: TradeSource =
        |path, second| SourcePoint { price: path.price(at(second)), ..path.trade(at(second)) };
    let found = profitable_strategies(on_the_nearest_tick, &[1]);
    assert!(found.iter().any(|line| line.starts_with("against the tick")), "{found:#?}");
}

/// The returns of 1,000 days before the start and after it, for each seed.
fn daily_returns(base: &str) -> Vec<Vec<f64>> {
    let of_seed = |seed| {
        let path = path_with(base, "USDT", |model| {
            let price = Price(1 << 40);
            *model = PriceModel { seed, price, ..*model };
        });
        let prices = Vec::from_iter((-1_000..=1_000).map(|day| path.price(at(day * DAY)).0 as f64));
        prices.windows(2).map(|pair| pair[1] / pair[0] - 1.0).collect()
    };
    (0..SEEDS).map(of_seed).collect()
}

#[test]
fn a_constant_stake_has_no_profit_and_no_loss() {
    for base in ["BTC", "PEPE"] {
        let sums = Vec::from_iter(daily_returns(base).iter().map(|days| days.iter().sum()));
        let errors = standard_errors(&sums);
        assert!(errors.abs() < 3.0, "{base}: {errors:.1}");
    }
}

#[test]
fn a_year_does_not_tell_the_next() {
    let products = daily_returns("BTC").into_iter().flat_map(|days| {
        let years =
            Vec::from_iter(days.as_chunks::<365>().0.iter().map(|year| year.iter().sum::<f64>()));
        Vec::from_iter(years.windows(2).map(|pair| pair[0] * pair[1]))
    });
    let errors = standard_errors(&Vec::from_iter(products));
    assert!(errors.abs() < 3.0, "{errors:.1}");
}
