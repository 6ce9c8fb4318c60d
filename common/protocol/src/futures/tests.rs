//! The formulas against figures that Binance has returned to its users, or gives in its FAQ.

use super::*;
use crate::number::{Amount, Price, Quantity};
use crate::text::Text;
use crate::words::Side;

fn amount(text: &str) -> Amount {
    match text.strip_prefix('-') {
        Some(size) => -Amount::parse(size).unwrap(),
        None => Amount::parse(text).unwrap(),
    }
}

fn price(text: &str) -> Price {
    Price::parse(text).unwrap()
}

fn position(quantity: &str, entry: &str) -> Position {
    let quantity = amount(quantity);
    Position { quantity, cost: scaled(quantity, price(entry).0), ..Position::default() }
}

/// A contract with these caps and maintenance rates.
fn contract(table: &[(&str, &str)]) -> ContractDefinition {
    let mut brackets = [Bracket::default(); BRACKETS_MAX];
    for (bracket, (cap, rate)) in brackets.iter_mut().zip(table) {
        *bracket = Bracket { cap: amount(cap), rate: price(rate).0 as u32, leverage: 1 };
    }
    ContractDefinition {
        name: Text::new("XUSDT").unwrap(),
        margin_asset: Text::new("USDT").unwrap(),
        index_symbol: Text::EMPTY,
        brackets,
        funding_interval_s: 8 * 3_600,
        funding_rate: 0,
        liquidation_fee: 0,
        take_bound: 0,
    }
}

fn with_rate(rate: &str) -> ContractDefinition {
    contract(&[("1000000000", rate)])
}

fn fill(side: Side, quantity: &str, at: &str, fee: &str) -> PositionFill {
    let (quantity, at) = (amount(quantity), price(at));
    let quote = scaled(quantity, at.0);
    PositionFill { side, price: at, quantity, quote, commission: scaled(quote, price(fee).0) }
}

fn opened(side: Side, quantity: &str, at: &str, fee: &str) -> Position {
    let mut position = Position::default();
    position.fill(&fill(side, quantity, at, fee), None);
    position
}

fn isolated_liquidation(contract: &ContractDefinition, wallet: &str, of: &Position) -> Amount {
    liquidation_price(contract, amount(wallet), [of, &Position::default()], Price(1))
}

#[test]
fn figures_equal_those_of_binance() {
    let (wld, btc) = (position("5", "2.3483"), position("-0.014", "42901.1"));
    let (eth, gas) = (position("5.737", "2614.8"), position("-1", "8.616"));
    // The entry price 0.4281605481461 has more places than a price.
    let ena =
        Position { quantity: amount("65457"), cost: amount("28026.105"), ..Position::default() };
    let ena_table = contract(&[("10000", "0.01"), ("80000", "0.015")]);
    let btc_mark = price("71055.98470333");
    let sale = fill(Side::Sell, "0.01", "47263.4", "0.0004");
    let (faq_order, faq_mark, one) =
        (price("9253.3"), price("9259.84"), Quantity::parse("1").unwrap());
    let btc_table = contract(&[
        ("300000", "0.004"),
        ("800000", "0.005"),
        ("3000000", "0.0065"),
        ("12000000", "0.01"),
    ]);
    let deduction = |at| btc_table.ranges().nth(at).unwrap().deduction;

    // The case, our figure, Binance's, and the units of 10^-8 by which they may differ.
    let cases = [
        (1, wld.notional(price("2.3956")), "11.978", 0),
        (1, wld.unrealised(price("2.3956")), "0.2365", 0),
        (2, btc.notional(btc_mark), "-994.78378584", 0),
        (2, btc.unrealised(btc_mark), "-394.16838584", 0),
        (3, eth.unrealised(price("2546.86")), "-389.77178", 0),
        (3, amount("5722.76987864") + eth.unrealised(price("2546.86")), "5332.99809864", 0),
        (4, ena.notional(price("0.3787")), "24788.5659", 0),
        // Binance first cuts the entry price to 8 places, which changes up to 10^-8 per unit of quantity.
        (4, ena.unrealised(price("0.3787")), "-3237.53856678", 65_457),
        (5, position("0.01", "44525").fill(&sale, None).realised, "27.384", 0),
        (5, sale.commission, "0.1890536", 0),
        (6, fill(Side::Sell, "0.001", "47202.4", "0.0004").commission, "0.01888095", 1),
        (7, initial_margin(amount("11.978"), 5), "2.3956", 0),
        (7, with_rate("0.006").maintenance_margin(amount("11.978")), "0.071868", 0),
        (8, initial_margin(amount("-1992.4607925"), 20), "99.62303962", 0),
        (8, with_rate("0.006").maintenance_margin(amount("-1992.4607925")), "11.95476475", 0),
        (9, initial_margin(amount("-2653.68672"), 3), "884.56225769", 0),
        (9, with_rate("0.01").maintenance_margin(amount("-2653.68672")), "26.5368672", 0),
        // The FAQ gives two places.
        (
            10,
            initial_margin(amount("9253.3"), 20) + open_loss(Side::Buy, faq_order, one, faq_mark),
            "462.66",
            999_999,
        ),
        (11, open_loss(Side::Sell, faq_order, one, faq_mark), "6.54", 0),
        (
            12,
            exposure(Amount::ZERO, [scaled(amount("0.02"), price("2313").0), Amount::ZERO]),
            "46.26",
            0,
        ),
        (13, deduction(0), "0", 0),
        (13, deduction(1), "300", 0),
        (13, deduction(2), "1500", 0),
        (13, deduction(3), "12000", 0),
        (14, opened(Side::Buy, "5.737", "2614.8", "0.0005").break_even_price(), "2616.1074", 0),
        (15, opened(Side::Sell, "1", "8.616", "0.0005").break_even_price(), "8.611692", 0),
        (16, isolated_liquidation(&with_rate("0.004"), "5722.76987864", &eth), "1623.77551366", 1),
        (17, isolated_liquidation(&ena_table, "11962.99576933", &ena), "0.24836096", 1),
        (18, isolated_liquidation(&with_rate("0.015"), "1.57109202", &gas), "10.03654386", 1),
        (19, cross_liquidation_of_the_faq(), "1153.26", 999_999),
    ];
    for (case, ours, theirs, tolerance) in cases {
        assert!((ours - amount(theirs)).abs().0 <= tolerance, "case {case}: {ours}, not {theirs}");
    }
}

fn cross_liquidation_of_the_faq() -> Amount {
    // Two brackets with the FAQ's rate of 10 % and its deduction of 135,365.
    let eth = contract(&[("2707300", "0.05"), ("100000000", "0.1")]);
    let (btc, mark) = (position("109.488", "32481.98"), price("31967.27"));
    let btc_margin = scaled(btc.notional(mark), price("0.025").0) - amount("16300");
    let collateral = amount("1535443.01") + btc.unrealised(mark) - btc_margin;
    let positions = [&position("3683.979", "1456.84"), &Position::default()];
    liquidation_price(&eth, collateral, positions, price("1335.18"))
}

/// Cases 20 to 22.
#[test]
fn an_isolated_position_has_the_wallets_of_binance_from_start_to_end() {
    let (mark, cross_wallet) = (price("0.07577341"), amount("316.19875733"));
    let isolated = Some(IsolatedMargin { leverage: 1, mark, cross_wallet });
    let near = |ours: Amount, theirs| {
        assert!((ours - amount(theirs)).abs().0 <= 1, "{ours}, not {theirs}")
    };
    let mut trx = Position { realised_total: amount("25.89322001"), ..Position::default() };

    let sale = fill(Side::Sell, "150", "0.07574", "0.0004");
    trx.fill(&sale, isolated);
    let total = cross_wallet - sale.commission;
    near(sale.commission, "0.00454439");
    near(trx.unrealised(mark), "-0.0050115");
    near(trx.wallet, "11.3614671");
    near(total, "316.19421294");
    near(total - trx.wallet, "304.83274584");

    let purchase = fill(Side::Buy, "150", "0.076", "0.0004");
    let result = trx.fill(&purchase, isolated);
    assert_eq!(result, FillResult { realised: amount("-0.039"), deficit: Amount::ZERO });
    near(total + result.realised - purchase.commission, "316.15065294");
    assert_eq!(trx, Position { realised_total: amount("25.85422001"), ..Position::default() });
}

/// Case 23.
#[test]
fn a_liquidation_realises_the_loss_that_binance_reported() {
    let result = position("-0.002", "70364").fill(&fill(Side::Buy, "0.002", "70814.1", "0"), None);
    assert_eq!(result.realised, amount("-0.9002"));
}

#[test]
fn equity_meets_the_maintenance_margin_at_the_liquidation_price() {
    let table = contract(&[("1000", "0.005"), ("5000", "0.02"), ("20000", "0.1")]);
    let mut found = 0;
    for (long, short) in [("10", "0"), ("0", "-49"), ("300", "0"), ("60", "-20"), ("9", "-51")] {
        for wallet in ["30", "250", "700", "2600", "9000"] {
            let positions = [&position(long, "100"), &position(short, "100")];
            let at = liquidation_price(&table, amount(wallet), positions, price("100"));
            if at.is_zero() {
                continue;
            }
            let spare = |mark: i128| {
                let mark = Price(mark as u64);
                let of = |it: &Position| {
                    it.unrealised(mark) - table.maintenance_margin(it.notional(mark))
                };
                (amount(wallet) + positions.into_iter().map(of).sum()).0.signum()
            };
            assert_eq!(spare(at.0 - 2) * spare(at.0 + 2), -1, "{long} {short} {wallet}: {at}");
            found += 1;
        }
    }
    assert!(found >= 20, "{found} prices");
}

#[test]
fn products_beyond_128_bits_are_exact() {
    let large = 10i128.pow(30) + 7;
    assert_eq!(mul_div(large, large, large), large);
    assert_eq!(mul_div(-large, 3 * 10i128.pow(20), 10i128.pow(21)), -(3 * 10i128.pow(29) + 2));
    assert_eq!(mul_div(i128::MAX, i128::MAX, i128::MAX), i128::MAX);
    assert_eq!(mul_div(large, large, -1), -i128::MAX);
    for bits in 0..100 {
        let size = (1 << bits) + 12_345;
        assert_eq!(scaled(Amount(-size), 99_999_999).0, -size * 99_999_999 / 100_000_000);
    }
}
