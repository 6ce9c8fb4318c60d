//! Tests of `[[contract]]`.

use super::*;

const CONTRACT: &str = r#"
[[contract]]
symbol = "BTCUSDT.P"
base = "BTC"
quote = "USDT"
reference_price = 60000
index = "BTCUSDT"
funding_rate = "-0.0002"
brackets = [
    { floor = 0, cap = 50000, leverage = 50, maintenance_rate = "0.01" },
    { floor = 50000, cap = 900000, leverage = 10, maintenance_rate = "0.05" },
]
"#;

fn spot(symbol: &str, quote: &str) -> String {
    format!("[[instrument]]\nsymbol = \"{symbol}\"\nbase = \"ETH\"\nquote = \"{quote}\"\n")
}

/// The error of reading or of planning the text.
fn fault(exchange: &Exchange, text: &str) -> String {
    match parse(text, "t.toml") {
        Err(error) => error.to_string(),
        Ok(_) => exchange.plan(text).unwrap_err().to_string(),
    }
}

#[test]
fn a_contract_is_added_once_and_its_terms_can_change() {
    let (mut exchange, text) = (Exchange::started(VENUE), format!("{VENUE}{CONTRACT}"));
    let plan = exchange.plan(&text).unwrap();
    let expected = "+ account insurance [DEPOSIT WITHDRAW]\n\
                    + contract BTCUSDT.P BTC/USDT.F TRADING PERCENT_PRICE\n\
                    + fees of instrument BTCUSDT.P maker 0.0002 taker 0.0005\n";
    assert_eq!(plan.to_string(), expected);
    exchange.start(&plan);
    assert!(exchange.plan(&text).unwrap().is_empty());
    assert_eq!(VenueState::of(&exchange.engine).contracts, exchange.state.contracts);

    let changed = text.replace("\"-0.0002\"", "\"0.0003\"");
    let plan = exchange.plan(&changed).unwrap();
    assert_eq!(plan.to_string(), "~ contract BTCUSDT.P funding_rate  -0.0002 → 0.0003\n");
    exchange.start(&plan);
    assert!(exchange.plan(&changed).unwrap().is_empty());
}

#[test]
fn a_wrong_contract_is_rejected_with_the_cause() {
    let exchange = Exchange::started(VENUE);
    for (right, wrong, cause) in [
        ("floor = 50000", "floor = 60000", "the brackets have a gap from 50000 to 60000"),
        ("floor = 50000", "floor = 40000", "the brackets overlap from 40000 to 50000"),
        ("floor = 0", "floor = 1", "the brackets have a gap from 0 to 1"),
        ("cap = 900000", "cap = 50000", "is not above the bracket's floor"),
        ("\"0.05\"", "\"0.005\"", "the maintenance rates of the brackets must not fall"),
        ("price = 60000", "price = 0", "is the first mark price"),
        ("\"-0.0002\"", "\"-2\"", "is no rate"),
        ("index = \"BTCUSDT\"", "index = \"XRPUSDT\"", "XRPUSDT, which is no spot symbol"),
        ("\"BTCUSDT.P\"", "\"BTCUSDT\"", "BTCUSDT cannot be both a contract and a spot symbol"),
        ("index =", "iceberg_parts = { limit = 1 }\nindex =", "only spot symbols have"),
    ] {
        let fault = fault(&exchange, &CONTRACT.replace(right, wrong));
        assert!(fault.contains(cause) && fault.contains("t.toml:"), "{wrong}: {fault}");
    }
}

#[test]
fn spot_and_futures_share_no_name_whichever_came_first() {
    let with_contract = Exchange::started(&format!("{VENUE}{CONTRACT}"));
    for (other, cause) in [
        (spot("BTCUSDT.P", "USDT"), "spot symbol"),
        (spot("ETHF", "USDT.F"), "USDT.F cannot be both the wallet of BTCUSDT.P and an asset of"),
    ] {
        for fault in [
            fault(&with_contract, &other),
            fault(&Exchange::started(&format!("{VENUE}{other}")), CONTRACT),
            fault(&Exchange::new(), &format!("{VENUE}{other}{CONTRACT}")),
        ] {
            assert!(fault.contains(cause), "{other}: {fault}");
        }
    }
    let taken = Exchange::started(&format!("{VENUE}[[account]]\nname = \"insurance\"\n"));
    assert!(fault(&taken, CONTRACT).contains("needs the account name insurance"));
}

#[test]
fn the_demo_leaves_out_its_contracts_if_their_wallet_is_a_spot_asset() {
    let demo = parse(include_str!("../../../markets/src/demo.toml"), "demo.toml").unwrap();
    let empty = parse("", "t.toml").unwrap();
    for (quote, contracts) in [("USDT", 2), ("USDT.F", 0)] {
        let mut exchange = Exchange::started(&spot("ETHF", quote));
        let plan = plan_with_demo((&empty, &demo), &exchange.state, &sealer()).unwrap();
        assert_eq!(plan.to_string().contains("10000 USDT.F to demo-a"), contracts > 0, "{plan}");
        exchange.start(&plan);
        assert_eq!(exchange.state.contracts.len(), contracts);
    }
}
