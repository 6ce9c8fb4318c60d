//! The properties that users of generated prices rely on.

use protocol::instrument::{AssetName, Symbol};
use protocol::price_model::PriceModel;
use protocol::{InstrumentDefinition, Price, Quantity, SCALE, SECOND_NS, Stamp};

use crate::{Listing, PricePath, RECORDED_ORIGIN as ORIGIN, RECORDED_SERIES};

const HOUR: i64 = 3_600;
pub(crate) const DAY: i64 = 24 * HOUR;

pub(crate) fn at(second: i64) -> Stamp {
    Stamp(ORIGIN.0.saturating_add_signed(second * SECOND_NS.cast_signed()))
}

/// A path with the finest tick.
pub(crate) fn path_with(
    base: &str,
    quote: &str,
    change: impl FnOnce(&mut PriceModel),
) -> PricePath {
    let Listing { price, step, .. } = Listing::of(base, quote, false);
    let mut model = PriceModel {
        origin: ORIGIN,
        price,
        time: ORIGIN,
        tick: Price(1),
        step,
        volume_per_second: Quantity(step.0 * 1_000),
        volatility: SCALE,
        ..PriceModel::default()
    };
    change(&mut model);
    let model = model.in_series(RECORDED_SERIES);
    let [base, quote] = [base, quote].map(|name| AssetName::new(name).unwrap());
    PricePath::new(model, &InstrumentDefinition::open(Symbol::EMPTY, base, quote))
}

fn path(base: &str, quote: &str, seed: u64) -> PricePath {
    path_with(base, quote, |model| model.seed = seed)
}

/// The hourly returns of the three years before the origin.
fn returns(path: &PricePath) -> Vec<f64> {
    let prices =
        Vec::from_iter((-3 * 365 * 24..=0).map(|hour| path.price(at(hour * HOUR)).0 as f64));
    prices.windows(2).map(|pair| (pair[1] / pair[0]).ln()).collect()
}

fn mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len() as f64;
    values.sum::<f64>() / count
}

fn correlation(first: &[f64], second: &[f64]) -> f64 {
    let covariance = |xs: &[f64], ys: &[f64]| {
        mean(xs.iter().zip(ys).map(|(x, y)| x * y))
            - mean(xs.iter().copied()) * mean(ys.iter().copied())
    };
    covariance(first, second) / (covariance(first, first) * covariance(second, second)).sqrt()
}

fn yearly_volatility(returns: &[f64]) -> f64 {
    (mean(returns.iter().map(|change| change * change)) * 365.0 * 24.0).sqrt()
}

#[test]
fn a_candle_has_exactly_the_extremes_and_the_volume_of_its_seconds() {
    for seed in 0..24 {
        let path = path_with("SOL", "BTC", |model| {
            model.seed = seed;
            model.volatility = [SCALE, 20 * SCALE, 0][seed as usize % 3];
        });
        let trending = path_with("SOL", "USDT", |model| {
            *model = PriceModel { trend: -10_000_000, price: model.price, ..*path.model() };
        });
        // The last one crosses the end of a block.
        let from = [-30 * DAY - 777, -1_234, 22_369_000][seed as usize / 8];
        let until = from + 97 * (seed.cast_signed() + 1);
        for path in [path, trending] {
            let candle = path.candle(at(from), at(until));
            let trades = Vec::from_iter((from..=until).map(|second| path.trade(at(second))));
            let prices = (from..=until).map(|second| path.price(at(second)));
            assert_eq!(Some(candle.low), prices.clone().min(), "seed {seed}");
            assert_eq!(Some(candle.high), prices.max(), "seed {seed}");
            let volume: u64 = trades[1..].iter().map(|trade| trade.quantity.0).sum();
            assert_eq!((candle.bought + candle.sold).0, i128::from(volume));
            assert!(trades.iter().all(|trade| !trade.quantity.is_zero()));
        }
    }
}

#[test]
fn a_cross_rate_is_the_ratio_of_its_legs_at_all_times() {
    let trend = |model: &mut PriceModel| model.trend = 100_000;
    let ether = path_with("ETH", "USDT", trend);
    let bitcoin = path_with("BTC", "USDT.F", trend);
    let cross = path_with("ETH", "BTC", trend);
    for second in (-1_280 * DAY..400 * DAY).step_by(100_003) {
        let [ether, bitcoin, cross] = [ether, bitcoin, cross].map(|leg| leg.price(at(second)).0);
        let ratio = u128::from(ether) * u128::from(SCALE) / u128::from(bitcoin);
        assert!(ratio.abs_diff(cross.into()) <= 1, "{second}: {ratio} {cross}");
    }
}

#[test]
fn returns_have_the_stated_volatility_in_clusters_and_cannot_be_predicted() {
    for seed in 0..3 {
        let bitcoin = returns(&path("BTC", "USDT", seed));
        let volatility = yearly_volatility(&bitcoin);
        assert!((0.46..0.54).contains(&volatility), "{volatility}");
        let sizes = Vec::from_iter(bitcoin.iter().map(|change| change.abs()));
        let clustering = correlation(&sizes[1..], &sizes[..sizes.len() - 1]);
        assert!((0.15..0.4).contains(&clustering), "{clustering}");
        let momentum = correlation(&bitcoin[1..], &bitcoin[..bitcoin.len() - 1]);
        assert!(momentum.abs() < 0.04, "{momentum}");
        let together = correlation(&bitcoin, &returns(&path("ETH", "USDT", seed)));
        assert!((0.78..0.86).contains(&together), "{together}");
    }
}

#[test]
fn the_volatility_and_the_trend_can_be_set() {
    let usual = yearly_volatility(&returns(&path("BTC", "USDT", 0)));
    let tripled = path_with("BTC", "USDT", |model| model.volatility = 3 * SCALE);
    assert!((yearly_volatility(&returns(&tripled)) / usual - 3.0).abs() < 0.001);
    let rising = path_with("BTC", "USDT", |model| {
        model.volatility = 0;
        model.trend = 2_000_000;
    });
    assert_eq!(rising.price(at(DAY)), Price::parse("61200").unwrap());
    assert_eq!(rising.price(at(-30 * DAY)), rising.price(at(-1_000 * DAY)));
}

#[test]
fn a_model_for_another_time_continues_the_same_path() {
    let original = path("SOL", "USDT", 5);
    let continued = path_with("SOL", "USDT", |model| *model = original.model_at(at(DAY)));
    for second in [DAY, DAY + 1, 90 * DAY] {
        assert!(original.price(at(second)).0.abs_diff(continued.price(at(second)).0) <= 2);
    }
}

#[test]
fn a_model_of_an_earlier_release_keeps_its_prices() {
    let model = path("BTC", "USDT", 7).model().in_series(0);
    let [base, quote] = ["BTC", "USDT"].map(|name| AssetName::new(name).unwrap());
    let definition = InstrumentDefinition::open(Symbol::EMPTY, base, quote);
    let path = PricePath::new(PriceModel { tick: Price(SCALE / 100), ..model }, &definition);
    // The closes of two daily candles of `backtest generated` in release 0.5.
    let closes = [-998 * DAY, -DAY].map(|second| path.price(at(second)).to_string());
    assert_eq!(closes, ["77835.46000000", "60735.09000000"]);
}

#[test]
fn filters_are_those_of_binance() {
    for (base, quote, is_contract, expected) in [
        ("BTC", "USDC", false, ["0.01", "0.00001", "5"]),
        ("SOL", "USDT", false, ["0.01", "0.001", "5"]),
        ("XRP", "USDT", false, ["0.0001", "0.1", "5"]),
        ("DOGE", "USDT", true, ["0.00001", "1", "5"]),
        ("ETH", "USDT", true, ["0.01", "0.001", "5"]),
        ("ETH", "BTC", false, ["0.00001", "0.0001", "0.0001"]),
        ("PEPE", "USDT", false, ["0.00000001", "1", "5"]),
    ] {
        let Listing { tick, step, notional_min, .. } = Listing::of(base, quote, is_contract);
        let expected = expected.map(|text| Price::parse(text).unwrap().0);
        assert_eq!([tick.0, step.0, notional_min.0], expected, "{base}{quote}");
    }
}

/// A stock with New York's hours, whose summer time is the only change of its offset.
fn intraday_stock(seed: u64) -> PricePath {
    use protocol::InstrumentStatus::{Closed, Trading};
    use protocol::calendar::{TradingCalendar, UtcOffset};
    use protocol::command::CalendarEntry;

    let mut calendar = TradingCalendar::NONE;
    calendar.zone = protocol::Text::new("America/New_York").unwrap();
    calendar.offsets[0].minutes = -300;
    calendar.offsets[1] = UtcOffset { from: 1_741_503_600, minutes: -240 };
    for (entry, (second, status)) in
        calendar.entries.iter_mut().zip([(34_200, Trading), (57_600, Closed)])
    {
        *entry = CalendarEntry { weekdays: 0b1_1111, second, status };
    }
    let session = crate::Session::of_calendar(&calendar).unwrap();
    path_with("ACME", "USD", |model| model.seed = seed | session.seed_bits() | PriceModel::STOCK)
}

#[test]
fn an_intraday_stock_moves_most_in_its_session_and_trades_most_at_both_ends() {
    // The Mondays are 2025-01-06 and 2025-06-02. In summer the session begins an hour earlier.
    for (monday, opens) in [(5 * DAY, 14 * HOUR + 1_800), (152 * DAY, 13 * HOUR + 1_800)] {
        let closes = opens + 6 * HOUR + 1_800;
        let mut variances = [0.0; 2];
        let mut volumes = [0.0; 3];
        for path in (0..60).map(intraday_stock) {
            for day in (0..56).filter(|day| day % 7 < 4).map(|day| monday + day * DAY) {
                let prices =
                    [opens, closes, opens + DAY].map(|time| path.price(at(day + time)).0 as f64);
                variances[0] += (prices[1] / prices[0]).ln().powi(2);
                variances[1] += (prices[2] / prices[1]).ln().powi(2);
                for (volume, from) in
                    volumes.iter_mut().zip([opens, opens + 3 * HOUR, closes - 1_800])
                {
                    let candle = path.candle(at(day + from), at(day + from + 1_800));
                    *volume += (candle.bought + candle.sold).0 as f64;
                }
            }
        }
        let share = variances[0] / (variances[0] + variances[1]);
        assert!((0.74..0.86).contains(&share), "{share}");
        assert!(volumes[0] > 2.0 * volumes[1] && volumes[2] > 2.0 * volumes[1], "{volumes:?}");
    }
}

#[test]
fn the_walk_of_an_intraday_stock_never_goes_back_and_keeps_its_yearly_length() {
    let session = crate::Session::of_model(intraday_stock(1).model()).unwrap();
    let first = (ORIGIN.0 / SECOND_NS).cast_signed();
    let walked = Vec::from_iter((0..=364 * 48).map(|step| session.walked(first + step * 1_800)));
    assert!(walked.is_sorted());
    assert_eq!(walked[walked.len() - 1] - walked[0], 364 * DAY);
}
