//! Figures of small runs, computed by hand. tests/system checks random runs through the engine.

use protocol::futures::{Position, PositionCause, PositionChanged, PositionSide};
use protocol::{
    AccountId, Amount, AssetId, InstrumentId, OrderId, Price, Quantity, SECOND_NS, Side, Stamp,
};
use serde_json::{Value, json};

use crate::{Fill, History, TooLarge, Tracker, default_quote};

const ASSETS: [&str; 7] = ["USDT", "BTC", "ETH", "BNB", "XYZ", "USDT.F", "ACME"];
const SYMBOLS: [(&str, &str); 3] = [("BTC", "USDT"), ("ETH", "BTC"), ("BNB", "USDT")];
const STOCK: InstrumentId = InstrumentId(5);

fn asset(name: &str) -> AssetId {
    AssetId(ASSETS.iter().position(|it| *it == name).unwrap() as u32 + 1)
}

fn symbol(base: &str) -> InstrumentId {
    if base == "ACME" {
        return STOCK;
    }
    InstrumentId(SYMBOLS.iter().position(|it| it.0 == base).unwrap() as u32 + 1)
}

/// Runs lines such as `deposit 1 BTC`, `price BTC 100` and `buy 1 BTC 100 0.001 BTC`, the last with its fee.
fn run(quote: &str, script: &str) -> Tracker {
    let mut tracker = Tracker::new(quote, Some(History::new(0)));
    ASSETS.iter().for_each(|it| tracker.define_asset(asset(it), it));
    for (base, quote) in SYMBOLS {
        tracker.define_symbol(symbol(base), &format!("{base}{quote}"), asset(base), asset(quote));
    }
    tracker.define_symbol(STOCK, "ACME", asset("ACME"), asset("USDT"));
    let amount = |text| Amount::parse(text).unwrap();
    for (line, number) in script.split("; ").zip(1..) {
        let (time, order) = (Stamp(number * SECOND_NS), OrderId(number));
        tracker.advance(time);
        match Vec::from_iter(line.split(' '))[..] {
            ["deposit", it, name] => tracker.transfer(asset(name), amount(it)),
            ["withdraw", it, name] => tracker.transfer(asset(name), -amount(it)),
            ["loans"] => tracker.allow_loans(),
            ["borrow-fee", fee] => tracker.charge_borrow_fee(STOCK, asset("USDT"), amount(fee)),
            ["price", base, it] => tracker.set_price(symbol(base), Price::parse(it).unwrap()),
            [side, quantity, base, price, fee, fee_asset] => {
                let (instrument, price) = (symbol(base), Price::parse(price).unwrap());
                let expected = tracker.last_price(instrument);
                tracker.set_price(instrument, price);
                tracker.mark_short_sale(order, side == "marked-sell");
                tracker.fill(&Fill {
                    time,
                    instrument,
                    order,
                    side: if side.ends_with("buy") { Side::Buy } else { Side::Sell },
                    is_maker: side.starts_with("maker"),
                    price,
                    quantity: Quantity::parse(quantity).unwrap(),
                    commission: amount(fee),
                    commission_asset: asset(fee_asset),
                    expected,
                    wait: None,
                });
                tracker.close_order(order);
            }
            _ => panic!("{line}"),
        }
    }
    tracker
}

#[track_caller]
fn check(quote: &str, script: &str, expected: &Value) {
    let summary = run(quote, script).summary("a", Vec::new()).unwrap();
    let costs = summary.fees + summary.borrow_fees();
    assert_eq!(summary.realized + summary.unrealized - costs, summary.profit);
    assert_eq!(summary.wrong_sum(), None);
    let json = summary.to_json();
    for (name, expected) in expected.as_object().unwrap() {
        let found = json.pointer(&format!("/{name}")).unwrap();
        let short = found.as_str().map(|it| json!(it.trim_end_matches('0').trim_end_matches('.')));
        assert_eq!(short.as_ref().unwrap_or(found), expected, "{name}");
    }
}

#[test]
fn a_round_trip_has_its_profit_fees_drawdown_and_slippage() {
    let script = "deposit 1000 USDT; price BTC 99; buy 2 BTC 100 0.02 BTC; price BTC 50; price BTC 105; \
                  maker-sell 1 BTC 110 1.1 USDT";
    let expected = json!({
        "startValue": "1000", "realized": "10", "unrealized": "9.8", "fees": "3.1", "profit": "16.7",
        "return": "0.0167", "buyAndHoldReturn": "0.11111111", "maxDrawdown": "0.101", "slippage": "2",
        "trades": 1, "wins": 1, "makerShare": "0.3548387", "holdingsProfit": "0",
        "symbols/0/position": "0.98", "symbols/0/entryPrice": "100",
    });
    check("USDT", script, &expected);
}

#[test]
fn a_purchase_that_counts_as_funds_and_a_wrong_part_of_the_profit_are_found() {
    let mut tracker = run("USDT", "deposit 1000 USDT");
    let price = Price::parse("50").unwrap();
    tracker.fill(&Fill {
        time: Stamp(0),
        instrument: symbol("BTC"),
        order: OrderId(1),
        side: Side::Buy,
        is_maker: true,
        price,
        quantity: Quantity::parse("2").unwrap(),
        commission: Amount::ZERO,
        commission_asset: asset("USDT"),
        expected: None,
        wait: None,
    });
    tracker.set_price(symbol("BTC"), price);
    let summary = tracker.summary("a", Vec::new()).unwrap();
    assert!(summary.wrong_sum().unwrap().contains("the funds were worth 1000"));

    let mut summary = run("USDT", "deposit 1000 USDT").summary("a", Vec::new()).unwrap();
    summary.fees = Amount(1);
    assert!(summary.wrong_sum().unwrap().contains("the end value is 1000"));
}

#[test]
fn a_gain_that_is_smaller_than_both_fees_is_no_win() {
    let script = "deposit 1000 USDT; deposit 1 BNB; price BNB 10; buy 1 BTC 100 0.01 BNB; \
                  sell 1 BTC 100.15 0.01 BNB";
    let expected =
        json!({"realized": "0.15", "fees": "0.2", "trades": 1, "wins": 0, "startValue": "1010"});
    check("USDT", script, &expected);
}

#[test]
fn starting_holdings_do_not_dilute_a_round_trip() {
    let script = "deposit 1000 USDT; deposit 100 BTC; price BTC 90; buy 1 BTC 100 0 BTC; sell 1 BTC 110 0 USDT";
    let expected = json!({"startValue": "10000", "realized": "10", "holdingsProfit": "2000", "tradingProfit": "10"});
    check("USDT", script, &expected);
}

#[test]
fn transfers_change_neither_profit_nor_return_nor_drawdown() {
    let script = "deposit 100 USDT; buy 1 BTC 100 0 BTC; price BTC 110; deposit 990 USDT; withdraw 0.5 BTC; \
                  withdraw 900 USDT";
    let expected = json!({
        "transfers": "35", "profit": "10", "realized": "5", "return": "0.1", "maxDrawdown": "0",
    });
    check("USDT", script, &expected);
}

#[test]
fn a_cross_pair_is_valued_through_its_quote_asset_and_an_asset_without_a_price_is_named() {
    let script = "deposit 1 BTC; deposit 5 XYZ; price ETH 0.05; price BTC 100; buy 10 ETH 0.05 0 ETH; \
                  price ETH 0.06; price BTC 200";
    let expected = json!({
        "startValue": "100", "endValue": "220", "tradingProfit": "20", "unpriced": ["XYZ"],
        "symbols/0/entryPrice": "5", "symbols/0/lastPrice": "12",
    });
    check("USDT", script, &expected);
}

#[test]
fn a_report_in_the_base_asset_counts_buying_back_as_the_trade() {
    let script = "deposit 1 BTC; sell 1 BTC 100 0 USDT; buy 2 BTC 50 0 BTC";
    check("BTC", script, &json!({"realized": "1", "return": "1", "trades": 1, "wins": 1}));
}

#[test]
fn an_empty_account_has_no_ratios_and_a_huge_one_is_rejected() {
    check("USDT", "price BTC 1", &json!({"return": null, "maxDrawdown": null, "winRate": null}));
    let huge = run("USDT", "deposit 99999999999999999999 BTC; price BTC 90000000000");
    assert_eq!(huge.summary("a", Vec::new()), Err(TooLarge));
}

#[test]
fn a_long_history_stays_small_and_keeps_its_extremes() {
    let prices = (0..20_000).map(|at| format!("price BTC {}", if at == 777 { 10 } else { 100 }));
    let mut tracker = run("USDT", &format!("deposit 1 BTC; {}", Vec::from_iter(prices).join("; ")));
    let history = tracker.take_history().unwrap();
    assert_eq!((history.interval_ns, history.equity.len()), (60 * SECOND_NS, 334));
    assert_eq!(history.equity.iter().map(|it| it.drawdown.0).max(), Some(90_000_000));
    assert_eq!(
        history.candles[&symbol("BTC")].iter().map(|it| it.low).min(),
        Price::parse("10").ok()
    );
}

#[test]
fn the_default_quote_asset_is_not_traded_itself() {
    assert_eq!(default_quote(&[("ETH", "BTC"), ("LTC", "BTC"), ("BTC", "USDT")]), Some("USDT"));
    assert_eq!(default_quote(&[("BTC", "EUR"), ("BTC", "USD")]), Some("EUR"));
    assert_eq!(default_quote(&[]), None);
}

#[test]
fn short_positions_have_their_profit_and_close_as_trades() {
    let cases = [
        (
            "sell 30 ACME 50 1 USDT; price ACME 45",
            json!({
                "trades": 0, "profit": "149", "unrealized": "150", "transfers": "0", "netBalances/USDT": "2499",
                "netBalances/ACME": "-30", "symbols/0/position": "-30", "symbols/0/entryPrice": "50",
            }),
        ),
        (
            "sell 30 ACME 50 1 USDT; price ACME 60; borrow-fee 2; buy 30 ACME 45 1 USDT",
            json!({
                "trades": 1, "wins": 1, "profit": "146", "realized": "150", "borrowFees": "2", "fees": "2",
                "maxDrawdown": "0.303", "symbols/0/position": "0", "symbols/0/borrowFees": "2",
            }),
        ),
        // The borrow fee turns the gain into a loss.
        (
            "sell 10 ACME 50 0 USDT; borrow-fee 11; buy 10 ACME 49 0 USDT",
            json!({"trades": 1, "wins": 0, "profit": "-1"}),
        ),
        // The position flips twice.
        (
            "buy 10 ACME 50 0 USDT; sell 30 ACME 55 0 USDT; buy 25 ACME 60 0 USDT",
            json!({
                "trades": 2, "wins": 1, "realized": "-50", "symbols/0/position": "5", "symbols/0/entryPrice": "60",
            }),
        ),
        // The cover borrows cash, and the loss is more than the account had.
        (
            "sell 30 ACME 50 0 USDT; buy 30 ACME 100 3 USDT",
            json!({
                "endValue": "-503", "realized": "-1500", "unrealized": "0", "return": "-1.503",
                "maxDrawdown": "1.503", "netBalances/USDT": "-503",
            }),
        ),
        // A deposit repays the loan.
        (
            "sell 30 ACME 50 0 USDT; price ACME 40; deposit 40 ACME",
            json!({"realized": "300", "transfers": "1600", "return": "0.3", "symbols/0/position": "10"}),
        ),
        // A debt that is set counts from the price of that moment.
        (
            "price ACME 50; withdraw 10 ACME; price ACME 40",
            json!({"startValue": "500", "profit": "100", "symbols/0/position": "-10"}),
        ),
    ];
    for (script, expected) in cases {
        check("USDT", &format!("loans; deposit 1000 USDT; {script}"), &expected);
    }
}

#[test]
fn only_a_marked_sale_of_a_stock_makes_deposited_shares_a_short_position() {
    let script = |sale: &str, base: &str| {
        format!(
            "deposit 1000 {base}; price {base} 40; {sale} 100 {base} 50 0 USDT; buy 100 {base} 45 0 USDT"
        )
    };
    let closed = json!({"trades": 1, "wins": 1, "realized": "500", "symbols/0/position": "0"});
    check("USDT", &script("marked-sell", "ACME"), &closed);
    let bought = json!({"realized": "1000", "symbols/0/position": "100"});
    check("USDT", &script("sell", "ACME"), &bought);
    check("USDT", &script("marked-sell", "BTC"), &bought);
}

/// A tracker with the contract 4, whose wallet is the asset 6.
fn with_contract(quote: &str, script: &str) -> Tracker {
    let mut tracker = run(quote, script);
    tracker.define_asset(AssetId(6), "USDT.F");
    tracker.define_contract(InstrumentId(4), AssetId(6));
    tracker.define_symbol(InstrumentId(4), "BTCUSDT.P", asset("BTC"), AssetId(6));
    tracker.set_mark(InstrumentId(4), Price::parse("100").unwrap(), Stamp(0));
    tracker.transfer(AssetId(6), Amount::parse("1000").unwrap());
    tracker
}

/// Books a change that leads to a position of `quantity` at `cost`.
fn change(tracker: &mut Tracker, cause: PositionCause, amounts: [i128; 4]) {
    let [quantity, cost, realised, payment] = amounts.map(|it| Amount(it * 100_000_000));
    tracker.change_position(&PositionChanged {
        account: AccountId(1),
        instrument: InstrumentId(4),
        position_side: PositionSide::Both,
        cause,
        position: Position { quantity, cost, ..Position::default() },
        realised,
        payment,
    });
}

#[test]
fn futures_change_nothing_in_the_figures_of_spot() {
    let script = "deposit 1000 USDT; buy 2 BTC 100 0.02 BTC; price BTC 105";
    let mut tracker = with_contract("USDT", script);
    change(&mut tracker, PositionCause::Fill, [1, 100, 0, -1]);
    tracker.set_price(InstrumentId(4), Price::parse("50").unwrap());
    assert_eq!(tracker.summary("a", Vec::new()), run("USDT", script).summary("a", Vec::new()));
}

#[test]
fn a_futures_position_that_an_operator_sets_counts_from_the_mark_of_that_moment() {
    let mut tracker = with_contract("USDT.F", "deposit 5 BTC; price BTC 7");
    // A short of 10 from 110 is worth 100 at the mark.
    change(&mut tracker, PositionCause::Operator, [-10, -1_100, 0, 0]);
    tracker.set_mark(InstrumentId(4), Price::parse("90").unwrap(), Stamp(0));
    change(&mut tracker, PositionCause::Funding, [-10, -1_100, 0, 3]);
    // It buys 4 back at 95.
    change(&mut tracker, PositionCause::Fill, [-6, -660, 60, -1]);
    tracker.revalue();
    let it = tracker.summary("a", Vec::new()).unwrap();
    let found = [it.start_value, it.realized, it.unrealized, it.fees, it.profit];
    assert_eq!(found.map(|it| it.0 / 100_000_000), [1_100, 20, 60, 1, 82]);
    assert_eq!((it.unpriced.len(), it.holdings_profit), (0, Amount::ZERO));
}
