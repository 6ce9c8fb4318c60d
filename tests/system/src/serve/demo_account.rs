//! Tests of the demo's account `demo-a` as its owner describes it.

use std::collections::BTreeMap;
use std::fs;

use super::api::Trader;
use super::child::{Server, Setting};

const UNIT: i128 = 100_000_000;

fn owner(server: &Server) -> Trader {
    Trader::new(server, &server.demo_key("A"))
}

/// The free balances above 0, in whole units.
fn funds(trader: &mut Trader) -> BTreeMap<String, i128> {
    let balances = trader.balances().into_iter();
    balances.map(|(asset, (free, _))| (asset, free / UNIT)).filter(|(_, free)| *free > 0).collect()
}

#[test]
fn a_configuration_changes_the_account_and_its_balances_replace_those_of_the_demo() {
    for (line, assets) in [("", 5), ("balances = { USDT = \"7\" }", 1)] {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("own.toml");
        let symbol = "[[instrument]]\nsymbol = \"SOLUSDT\"\nbase = \"SOL\"\nquote = \"USDT\"";
        fs::write(
            &file,
            format!("{symbol}\n[[account]]\nname = \"demo-a\"\nbnb_burn = true\n{line}"),
        )
        .unwrap();
        let setting =
            Setting::demo(folder.path()).with(&["--no-bots", "--config", file.to_str().unwrap()]);
        let server = setting.start();
        let mut owner = owner(&server);
        assert_eq!(owner.get("/sapi/v1/bnbBurn", &[])["spotBNBBurn"], true);
        assert_eq!(funds(&mut owner).len(), assets);
    }
}

#[test]
fn chosen_funds_are_all_that_the_account_has_also_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let plain = Setting::demo(folder.path()).with(&["--no-bots"]);
    let chosen = plain.clone().with(&["--funds", "usdt=1000,ETH=2,LDBNB=3"]);
    let expected = BTreeMap::from(
        [("ETH", 2), ("LDBNB", 3), ("USDT", 1_000)].map(|(asset, free)| (asset.to_owned(), free)),
    );
    for setting in [&chosen, &chosen, &plain] {
        let server = setting.start();
        assert_eq!(funds(&mut owner(&server)), expected);
        assert_eq!(funds(&mut server.trader("demo-b"))["BTC"], 100);
        server.stop();
    }
    for (funds, message) in [
        ("USDT=1000", "already has other funds"),
        ("USDT=1000,ETH=3", "already has other funds"),
        ("EUR=1", "already has other funds"),
    ] {
        let mut process = plain.clone().with(&["--funds", funds]).spawn();
        assert!(!process.wait().success());
        let output = process.output();
        assert!(output.lines().last().unwrap().contains(message), "{output}");
    }
}

#[test]
fn the_chosen_fee_is_paid_in_bnb() {
    let folder = tempfile::tempdir().unwrap();
    let flags = ["--no-bots", "--fee", "0.1%,0.4%", "--fee-in-bnb"];
    let server = Setting::demo(folder.path()).with(&flags).start();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "6", "100").ok();
    // 600 USDT are 1 BNB, and the discount is a quarter.
    let fill = owner(&server).limit("LTCUSDT", "BUY", "6", "100").ok()["fills"][0].take();
    assert_eq!([&fill["commission"], &fill["commissionAsset"]], ["0.00300000", "BNB"]);
}
