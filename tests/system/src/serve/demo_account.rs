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
